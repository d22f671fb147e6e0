/* SPDX-License-Identifier: Apache-2.0 */
/* cause.h – the causes that code branches on. Pure.
 *
 * The store and the protocol hold only the text of a cause. Writers therefore take the
 * wording that identifies it from this table, and readers test for its kind. */
#ifndef CORE_CAUSE_H
#define CORE_CAUSE_H

#include "base/json.h"
#include "core/record.h"

/* kind, its name in JSON, the record that has it, the position of the wording in the
 * text, the wording, and those of earlier releases, which stay in their homes.
 *
 * Of several rows that match, the first names the cause. Earlier releases replay
 * `discarded` and `submit_limit` by their wording, so keep it in the text. */
/* clang-format off */
#define CAUSE_KINDS(X) \
    X(CAUSE_USER_PAUSE, "user_pause", REC_SWEEP_STATE, WHOLE, \
      "paused from the command line") \
    X(CAUSE_CALL_INTERRUPTED, "call_interrupted", REC_SWEEP_STATE, WHOLE, \
      "the call of its workflow was interrupted") \
    X(CAUSE_DISK_FULL, "disk_full", REC_SWEEP_STATE, WHOLE, "disk full") \
    X(CAUSE_DISCARDED, "discarded", REC_ENDED, ANYWHERE, "so its result is discarded") \
    X(CAUSE_READ_BACK, "read_back", REC_ENDED, ANYWHERE, \
      "which an overlapping trial was writing") \
    X(CAUSE_CODE_EDITED, "code_edited", REC_ENDED, ANYWHERE, \
      "was edited while the sweep ran") \
    X(CAUSE_FILES_LOST, "files_lost", REC_ENDED, ANYWHERE, \
      "the trial's files may be older or missing") \
    X(CAUSE_FILES_MISSING, "files_missing", REC_ENDED, ANYWHERE, \
      "files that it wrote to $WINNOW_ARTIFACTS may be missing") \
    X(CAUSE_SELF_PRUNED, "self_pruned", REC_ENDED, START, "pruned by the program") \
    X(CAUSE_NO_SPACE, "no_space", REC_ENDED, START, \
      "it failed while the agent's disk was full or over quota") \
    X(CAUSE_JOB_PREEMPTED, "job_preempted", REC_ENDED, START, "its job was preempted") \
    X(CAUSE_JOB_TIME_LIMIT, "job_time_limit", REC_ENDED, START, \
      "its job reached its time limit") \
    X(CAUSE_JOB_MEMORY, "job_memory", REC_TRIAL_STATE, WHOLE, \
      "its job exceeded its memory limit: request more with run.resources.memory") \
    X(CAUSE_DENIED, "denied", REC_MODEL, ANYWHERE, \
      "permission denied", "you have no access") \
    X(CAUSE_NO_VERSION, "no_version", REC_MODEL, ANYWHERE, "got no version") \
    X(CAUSE_SUBMIT_LIMIT, "submit_limit", REC_JOB, START, "submit limit: ")

#define CAUSE_ENUM(kind, ...) kind,
enum cause_kind { CAUSE_KINDS(CAUSE_ENUM) CAUSE_KIND_NR };
#undef CAUSE_ENUM
/* clang-format on */

/* The wording for a writer; a static string. */
const char *cause_text(enum cause_kind kind);

/* Whether stored text, which may be NULL, has a wording of this kind. */
bool cause_is(const char *text, enum cause_kind kind);

/* Sets `cause` unless `text` is NULL, and `cause_kind` if the text has one in a record
 * of this kind. */
void cause_put(json_t *object, enum record_kind record, const char *text);

/* Tests a query's result. Without `cause_kind`, as from an older coordinator, it tests
 * the text. */
bool cause_json_is(const json_t *object, enum cause_kind kind);

#endif
