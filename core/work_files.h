/* SPDX-License-Identifier: Apache-2.0 */
/* work_files.h – where the files that a trial leaves in its working copy and in its
 * checkpoint directory are recorded.
 *
 * They are artifacts in directories of their own, so that their name tells which
 * retention rule applies. */
#ifndef CORE_WORK_FILES_H
#define CORE_WORK_FILES_H

#include <string.h>

#include "base/text.h"
#include "core/output_names.h"

#define WORK_FILES_DIR     "winnow-files"
#define WORK_FILES_PATTERN WORK_FILES_DIR "/**"

/* Stands for "../" there. */
#define ARTIFACT_PARENT_NAME "__parent__/"

#define CHECKPOINT_FILES_DIR     "winnow-checkpoint"
#define CHECKPOINT_FILES_PATTERN CHECKPOINT_FILES_DIR "/**"

/* Archives of an unfinished trial's saves, for another machine. Their names sort by
 * age.
 */
#define RESUME_FILES_DIR     "winnow-resume"
#define RESUME_FILES_PATTERN RESUME_FILES_DIR "/**"

static inline bool artifact_is_for_resuming(const char *path)
{
    return text_has_head(path, RESUME_FILES_DIR, '/');
}

/* A link that is not stored as the file it leads to is a small file with its target. */
#define LINK_SUFFIX ".winnow-link"

static inline bool artifact_is_work_file(const char *path)
{
    return text_has_head(path, WORK_FILES_DIR, '/')
           || text_has_head(path, CHECKPOINT_FILES_DIR, '/');
}

/* What winnow itself logs for a trial. */
#define ENV_ARTIFACT_NAME    "environment/packages.txt"
#define CONFIG_ARTIFACTS_DIR "config"

/* Whether a trial that continues another gets this artifact of it. */
static inline bool artifact_is_passed_on(const char *path)
{
    return !artifact_is_for_resuming(path) && !text_has_head(path, OUTPUTS_DIR, '/')
           && !text_has_head(path, CONFIG_ARTIFACTS_DIR, '/')
           && strcmp(path, ENV_ARTIFACT_NAME) != 0;
}

/* In a home or an agent's directory: a directory SWEEP_ID for each sweep's checkpoints.
 */
#define CHECKPOINTS_NAME "checkpoints"
/* After the name of a stored model that its program had not finished writing. */
#define CUT_SUFFIX ".cut"

/* Until they are stored, an attempt's files of this size or more are staged in
 * STAGING_DIR/RUN_ID-ATTEMPT/, in the home if that is on their file system. */
#define STAGED_BYTES_MIN (1 << 20)
#define STAGING_DIR      "staging"
/* A trial's tag: HOST:PATH of a staging directory outside the home. */
#define TAG_FILES_STAGED "winnow.files.staged"
/* A trial's tag: the attempt whose large files were deleted in favour of better trials.
 */
#define TAG_FILES_TRIMMED "winnow.files.trimmed"
/* The same for a trial that is not among the best, so its model is probably gone. */
#define TAG_FILES_DROPPED "winnow.files.dropped"

/* A trial's tag, which outlasts the artifacts: how many such files it wrote. */
#define TAG_FILES_WRITTEN "winnow.files.written"
/* A trial's tag: it wrote this file, which had put an earlier result in doubt. */
#define TAG_FILES_REWRITTEN "winnow.files.rewritten"
/* A sweep's tag: whether its trials may overlap in the project directory. */
#define TAG_FILES_OVERLAP "winnow.files.overlap"
/* Warnings in tags of a trial. The first of each kind is copied to the sweep. */
#define TAG_FILES_DISCARDED "winnow.files.discarded"
#define TAG_FILES_SHARED    "winnow.files.shared"
#define TAG_FILES_REPEATED  "winnow.files.repeated"
#define TAG_FILES_REPLACED  "winnow.files.replaced"
#define WARNING_REPLACED    "replaced_files"
/* The repeats of an Optuna sweep had other data than its first runs. */
#define WARNING_CHANGED_DATA "changed_data"
#define TAG_FILES_LINKED     "winnow.files.linked"
#define TAG_FILES_CHANGED                                                              \
    "winnow.files.changed" /* set by optuna_runner/trials/reruns.py */
/* The same for `run.checkpoint`: no snapshot, a discarded save, a start from scratch.
 */
#define TAG_SAVES_UNPROTECTED "winnow.checkpoint.unprotected"
#define TAG_SAVES_CUT         "winnow.checkpoint.cut"
#define TAG_SAVES_UNUSED      "winnow.checkpoint.unused"
/* … and a resumed trial that trained too long. */
#define TAG_SAVES_OVERRUN "winnow.checkpoint.overrun"
#define WARNING_OVERRUN   "overrun"

#endif
