/* SPDX-License-Identifier: Apache-2.0 */
/* trial_code.h – reports the version of the code that an attempt runs. */
#ifndef AGENT_TRIAL_CODE_H
#define AGENT_TRIAL_CODE_H

#include "base/base.h"
#include "base/json.h"

struct trial;
struct trial_manifest;
struct work_copy;

/* An agent's watches, one for each directory or package. */
typedef VEC(struct code_watch *) code_watches;
void code_watches_fini(code_watches *watches);

struct trial_code {
    struct code_watch *watch;
    const char *sweep_text;
    json_t *files; /* hashes by path; shared, so never modified */
    uint64_t digest;
    uint64_t scan;    /* the number of the scan that found them */
    bool needs_check; /* some of them may be written by trials */
};

/* Before the attempt starts. Returns whether trial_code_read must follow. */
bool trial_code_begin(struct trial *trial) MUST_USE;
/* On the thread pool. */
void trial_code_read(struct trial_code *code);
/* On the thread pool, after the program has exited, if `needs_check` is set. `copy` is
 * NULL for a trial in place. */
void trial_code_check(struct trial_code *code,
                      const struct trial_manifest *manifest,
                      const struct work_copy *copy,
                      bool has_succeeded);
/* Sets the trial's tag, unless it still needs that check. */
void trial_code_report(struct trial *trial);
/* After the exit: sets the tag for the libraries that import_hook.py has recorded. */
void trial_libraries_report(struct trial *trial);
void trial_code_fini(struct trial_code *code);

#endif
