/* SPDX-License-Identifier: Apache-2.0 */
/* write_watch.h – files that trials share. */
#ifndef AGENT_PROCESS_WRITE_WATCH_H
#define AGENT_PROCESS_WRITE_WATCH_H

#include <time.h>

#include "base/base.h"

/* ---- write_log.c: the files that a trial changed outside its copy and $WINNOW_TMP, as
 * the preloaded library saw them. Blocking; any thread. */

enum write_kind {
    WRITE_CREATED,
    WRITE_REPLACED,
    WRITE_UPDATED, /* only opened to append or to update */
    WRITE_REMOVED,
};

struct shared_write {
    enum write_kind kind;
    bool existed; /* before the trial first changed it */
    char *given;  /* absolute, but with the program's ".." and links */
    char *real;
};

/* Starts zeroed. */
struct write_log {
    VEC(struct shared_write) files; /* distinct, in the order of their first change */
};

struct write_scope {
    const char *project; /* real path of the user's directory */
    /* The tree above the copy, the checkpoint directory and the like; or NULL. */
    const char *private_dirs[3];
};

/* Has the trial with this $WINNOW_TMP watched, until write_log_end. */
void write_log_begin(const char *tmp_dir);
/* After the trial. Leaves out private, harmless and temporary files. */
void write_log_read(const char *tmp_dir,
                    const struct write_scope *scope,
                    struct write_log *log);
void write_log_end(const char *tmp_dir);
void write_log_fini(struct write_log *log);
/* Whether it is a library's cache, a lock, a log, or a store that is made for sharing.
 */
bool write_is_harmless(const char *path, const char *project);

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
    uint32_t trial; /* whose files are being added */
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
 * do not load the library, such as static ones and those in containers.
 *
 * The directory is scanned after some of the first trials. A file is shared if it was
 * replaced between two scans, and there are too few files like it for each trial to
 * have its own. So a download, a log that grows and the checkpoint of a trial that is
 * still running are not reported. */

/* The files of a directory that were written since some time. */
struct write_scan {
    VEC(struct written_file) files;
    size_t trials; /* at least so many had finished */
    struct timespec since;
};

/* Zeroed: no trial has started. */
struct write_watch {
    struct timespec since;
    size_t trials;
    struct write_scan last;
    size_t ended;                 /* watched trials, with any result */
    struct file_versions shared;  /* by real path */
    struct file_versions created; /* in copies, by path below the top */
    bool has_reported;
    bool has_reported_repeat;
};

/* One for each sweep, whatever its revision. Starts zeroed. */
struct write_watches {
    struct map_u64 by_sweep;
    struct map_str last_writers; /* by real path */
};

/* What one attempt wrote. Starts zeroed. */
struct trial_writes {
    struct write_scan scan;
    struct write_log log;
    struct file_versions shared;
    struct file_versions created;
};

/* Valid until the next call. */
struct write_watch *write_watch_of(struct write_watches *watches, uint32_t sweep);
/* True if the trial's writes are to be logged and compared. */
bool write_watch_trial_started(struct write_watch *watch, struct timespec now);
/* True if the caller is to run the scan and pass it to write_watch_compare. */
bool write_watch_trial_finished(struct write_watch *watch, struct write_scan *scan_out);
/* Records the files of a trial that ran from `since` to `now`. Returns one that a trial
 * of another sweep wrote during that time, borrowed from the log; NULL: none. */
const char *write_watches_overlap(struct write_watches *watches,
                                  uint32_t sweep,
                                  const struct write_log *log,
                                  struct timespec since,
                                  struct timespec now);
/* Reads a bounded number of entries, nearest to the top. Blocking; any thread. */
void write_scan_run(struct write_scan *scan, const char *path);
/* Empties the scan. Returns the relative path of the largest shared file, at most once
 * (owned); NULL: none. */
char *write_watch_compare(struct write_watch *watch, struct write_scan *scan) MUST_USE;

void write_scan_fini(struct write_scan *scan);
void trial_writes_fini(struct trial_writes *writes);
void write_watches_fini(struct write_watches *watches);

#endif
