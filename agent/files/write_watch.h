/* SPDX-License-Identifier: Apache-2.0 */
/* write_watch.h – files that trials share. */
#ifndef AGENT_FILES_WRITE_WATCH_H
#define AGENT_FILES_WRITE_WATCH_H

#include "agent/files/trial_manifest.h"

/* Then each time that the number of trials has doubled. */
#define FIRST_SCANS 8

/* ---- write_compare.c: compares the files that different trials wrote. */

/* A file, or a directory's new files, at the end of the trial that wrote them. */
struct file_version {
    uint32_t trial;
    uint64_t size;
    uint64_t hash;
    struct timespec modified;
    char name[];
};

/* Starts zeroed. */
struct file_versions {
    uint32_t trial; /* whose files are being added; for a scan, how many had finished */
    bool is_scan;   /* only the ends of its files are read */
    struct map_str by_name;
};

/* The largest entry that two trials made alike, then such entries beside it: a program
 * that finds one of its files expects the others too. */
struct repeated_files {
    const char *names[12]; /* borrowed from the set */
    size_t len;
    uint64_t size; /* including those for which `names` has no room */
};

/* A relative `name` also counts towards its directories. Blocking; any thread. */
void file_versions_add(struct file_versions *set, const char *path, const char *name);
/* The largest file that replaced another trial's; NULL: none. */
const char *file_versions_collision(const struct file_versions *set,
                                    const struct file_versions *earlier);
/* False if there are none, or they are small. */
bool file_versions_repeated(const struct file_versions *set,
                            const struct file_versions *earlier,
                            struct repeated_files *out);
void file_versions_merge(struct file_versions *into, const struct file_versions *set);
void file_versions_fini(struct file_versions *set);

/* ---- write_watch.c: what is known of a sweep's writes, and a scan for programs that
 * do not load the library, such as static ones and those in containers. */

/* Zeroed: no trial has started. */
struct write_watch {
    struct timespec since;
    size_t trials;
    size_t ended;                         /* watched trials, with any result */
    struct file_versions shared, scanned; /* by real path */
    struct file_versions created;         /* in copies, by path below the top */
    bool has_reported;
    bool has_reported_repeat;
};

/* What is compared of one attempt. Starts zeroed. */
struct trial_writes {
    struct timespec scan_since;
    struct file_versions shared, scanned, created;
};

/* `watches` has one for each sweep, whatever its revision. Valid until the next call.
 */
struct write_watch *write_watch_of(struct map_u64 *watches, uint32_t sweep);
/* True if the trial's writes are to be logged and compared. */
bool write_watch_trial_started(struct write_watch *watch, struct timespec now);
/* True if the caller is to run the scan. */
bool write_watch_trial_finished(struct write_watch *watch, struct trial_writes *writes);
/* A file of the set that a trial of another sweep has left since then; NULL: none. */
const char *write_watches_overlap(const struct map_u64 *watches,
                                  uint32_t sweep,
                                  const struct file_versions *set,
                                  struct timespec since);
/* Reads a bounded number of entries, nearest to the top. The last two arguments are the
 * paths of OPTUNA_CALLBACK_TIMES and OPTUNA_CHECKED_FILES, or empty. Blocking; any
 * thread. */
void write_scan_run(struct trial_writes *writes,
                    const char *path,
                    const char *callback_times,
                    const char *checked_files);

void trial_writes_fini(struct trial_writes *writes);
void write_watches_fini(struct map_u64 *watches);

#endif
