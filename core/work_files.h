/* SPDX-License-Identifier: Apache-2.0 */
/* work_files.h – where the files that a trial leaves in its working copy and in its
 * checkpoint directory are recorded.
 *
 * They are artifacts in directories of their own, so that their name tells which
 * retention rule applies and that they may be discarded when space is short. */
#ifndef CORE_WORK_FILES_H
#define CORE_WORK_FILES_H

#define WORK_FILES_DIR     "winnow-files"
#define WORK_FILES_PATTERN WORK_FILES_DIR "/**"

#define CHECKPOINT_FILES_DIR     "winnow-checkpoint"
#define CHECKPOINT_FILES_PATTERN CHECKPOINT_FILES_DIR "/**"

/* A trial's tag, which outlasts the artifacts: how many such files it wrote. */
#define TAG_FILES_WRITTEN "winnow.files.written"
/* Warnings in tags of a trial. The first of each kind is copied to the sweep. */
#define TAG_FILES_DISCARDED "winnow.files.discarded"
#define TAG_FILES_SHARED    "winnow.files.shared"
#define TAG_FILES_REPEATED  "winnow.files.repeated"
/* The same, ending in a command to which a client adds its --home or --connect. */
#define TAG_FILES_REUSABLE "winnow.files.reusable"
#define WARNING_REUSABLE   "reusable_files"
/* A warning in a tag of the sweep: an agent of an earlier release keeps no files. */
#define TAG_FILES_OUTDATED_AGENT "winnow.files.outdated_agent"

#endif
