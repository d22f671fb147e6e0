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

/* ---- write_watch.c: detects that trials which share a directory write the same path.
 *
 * The directory is scanned after some of the first trials. A file is shared if it was
 * replaced between two scans, and there are too few files like it for each trial to
 * have its own. So a download, a log that grows and the checkpoint of a trial that is
 * still running are not reported. */

/* The files of a directory that were written since some time. */
struct write_scan {
    VEC(struct written_file) files;
    size_t trials;  /* at least so many had finished */
    size_t entries; /* read so far */
    struct timespec since;
};

/* Zeroed: no trial has started. */
struct write_watch {
    struct timespec since;
    size_t trials;
    struct write_scan last;
    bool has_reported;
};

/* One for each sweep, whatever its revision. Starts zeroed. */
struct write_watches {
    struct map_u64 by_sweep;
};

/* Valid until the next call. */
struct write_watch *write_watch_of(struct write_watches *watches, uint32_t sweep);
void write_watch_trial_started(struct write_watch *watch, struct timespec now);
/* True if the caller is to run the scan and pass it to write_watch_compare. */
bool write_watch_trial_finished(struct write_watch *watch, struct write_scan *scan_out);
/* Adds a file, or those of a directory under `name`, which may be empty. A scan reads a
 * bounded number of entries, nearest to the top. Blocking; any thread. */
void write_scan_run(struct write_scan *scan, const char *path, const char *name);
/* Empties the scan. Returns the relative path of the largest shared file, at most once
 * (owned); NULL: none. */
char *write_watch_compare(struct write_watch *watch, struct write_scan *scan) MUST_USE;

void write_scan_fini(struct write_scan *scan);
void write_watches_fini(struct write_watches *watches);

#endif
