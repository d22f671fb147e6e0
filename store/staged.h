/* SPDX-License-Identifier: Apache-2.0 */
/* staged.h – artifacts that still have a provisional hash (base/provisional_hash.h).
 *
 *   a staging directory ─▶ HOME/artifacts/…/PROVISIONAL ─▶ HOME/artifacts/…/SHA256
 *                rename or upload                     hashing
 *
 * Blocking; any thread. After an error of the database, the functions find nothing. */
#ifndef STORE_STAGED_H
#define STORE_STAGED_H

#include "base/base.h"
#include "base/provisional_hash.h"
#include "core/ids.h"

struct store_reader;

/* A file of a trial or repeat. */
struct trial_file {
    char hash[65];
    uint64_t size, run;
    uint32_t sweep, trial;
    struct run_id run_id;
    char *staged_path; /* where it is if it was staged in the home; owned */
    bool is_kept;      /* by `keep_files` */
    bool has_ended;    /* the attempt that wrote it */
};

struct trial_file_list {
    VEC(struct trial_file) items;
};

/* The files whose hash begins with these digits, of which there is an even number. */
struct trial_file_list trial_files_find(struct store_reader *reader,
                                        const char *prefix) MUST_USE;
void trial_files_fini(struct trial_file_list *list);
#define AUTO_TRIAL_FILES CLEANUP(trial_files_fini)

/* The sizes of a run's artifacts. */
struct run_bytes {
    uint64_t all;
    uint64_t kept;   /* by `keep_files` */
    uint64_t staged; /* with a provisional hash … */
    uint64_t absent; /* … and not yet in HOME/artifacts; only if `counts_absent` */
};
struct run_bytes
staged_measure(struct store_reader *reader, uint64_t run, bool counts_absent);

/* Where an attempt stages that artifact in the home. Owned. */
char *staged_path(const char *home,
                  const char *run_id,
                  int64_t attempt,
                  const char *path) MUST_USE;
/* The directory that has the file, for messages. Owned; NULL: unknown. */
char *staged_place(struct store_reader *reader, const struct trial_file *file) MUST_USE;
/* Whether the home has files that wait to be moved into the store or hashed. */
bool staged_exist(const char *home);
/* Of HOME/artifacts/…/HASH with that suffix; -1: there is no such file. */
int64_t staged_size(const char *home, const char *hash, const char *suffix);
/* Whether the file was refused for lack of space. */
bool staged_is_refused(const char *home, const char *hash);
/* The bytes of it that are in HOME/artifacts. */
uint64_t staged_arrived(const char *home, const char *hash);

struct staged_removal {
    uint64_t files, bytes;
};
/* Removes the files in the home's staging directory that no run has or can still get.
 */
struct staged_removal staged_collect(struct store_reader *reader, bool dry_run);
void staged_collect_in(const char *home);

#endif
