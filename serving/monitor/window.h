/* SPDX-License-Identifier: Apache-2.0 */
/* window.h – stores the samples of a model version as runs, one per window, and reads
 * them. Each process writes files of its own into the run, and readers merge them.
 * Blocking. */
#ifndef SERVING_MONITOR_WINDOW_H
#define SERVING_MONITOR_WINDOW_H

#include "base/vec.h"
#include "client/connection/where.h"
#include "package/blob.h"
#include "serving/monitor/sample.h"

#define WINDOW_TAG "winnow.window."
/* Rows are deleted this many window lengths after the end of their window. */
#define WINDOW_RETENTION 90

/* All owned. */
struct window {
    char *model;
    int64_t version;
    int64_t start_ms;  /* since the epoch */
    int64_t length_ms; /* 0: a scored file */
    char *id_column;   /* NULL: none. It is not a drift column */
    char *run;         /* NULL: not stored, as for a window without rows */
    json_t *stored;    /* the run as MLflow returns it; only from window_list */
};
void window_fini(struct window *window);

struct windows {
    VEC(struct window) all; /* by start, oldest first */
};
void windows_fini(struct windows *windows);
#define AUTO_WINDOWS CLEANUP(windows_fini)

struct window_query {
    const char *model;
    int64_t version;          /* 0: all */
    int64_t since_ms;         /* only windows that end after this time */
    const int64_t *length_ms; /* only windows of this length; NULL: all */
    size_t newest;            /* only that many of the newest; 0: all */
    bool by_end;              /* order by end: a scored file ends at its latest save */
};
/* Finds none if the version was never monitored, or the caller may not see them. */
enum err_code window_list(struct look *look,
                          const struct window_query *query,
                          struct windows *out,
                          struct err *err) MUST_USE;

/* Merges what all processes have saved; `out` needs no sample_init, and sample_fini
 * also after an error. It has no rows once they have expired. Processes that keep no
 * rows add to its counts, and push {"rows", "rate", "profile"} to `profiles`, which may
 * be NULL. */
enum err_code window_read(struct look *look,
                          const struct window *window,
                          struct sample *out,
                          json_t *profiles,
                          struct err *err) MUST_USE;

/* What one process saves. */
struct window_part {
    const char *writer; /* names the process; a later save replaces its files */
    const char *source; /* identifies a scored file; NULL: served rows */
    const struct blob_hash *files; /* of the version, as in model_identity */
    const struct sample *sample;
    bool keeps_rows;
    json_t *profile; /* stored in place of the rows; may be NULL */
    bool is_ended;
};
/* Finds or creates the run, which it sets in the window, and updates its metrics.
 * ERR_NOTFOUND: the version has been deleted. */
enum err_code window_save(const struct where *where,
                          struct window *window,
                          const struct window_part *part,
                          struct err *err) MUST_USE;
/* Stores or replaces an artifact of a run. */
enum err_code window_put_file(const struct where *where,
                              const char *run,
                              const char *path,
                              struct str content,
                              struct err *err) MUST_USE;
/* Appends an artifact's content. ERR_NOTFOUND: the run does not have it. */
enum err_code window_get_file(struct look *look,
                              const char *run,
                              const char *path,
                              struct strbuf *out,
                              struct err *err) MUST_USE;

/* A JSON artifact of a trial that evaluated a version. */
struct window_result {
    const char *model;
    int64_t version;
    const char *kind; /* "reference" or "importance" */
    const char *run;
    const char *path;
    const json_t *content;
};
/* Copies it to the monitoring experiment, where the model's editors can read it, and
 * where it outlives the trial. Returns the copy's run, or after a warning the trial's;
 * owned. */
char *window_share_result(const struct where *where,
                          const struct window_result *result) MUST_USE;

/* Deletes the expired rows of all versions of the model. Runs and metrics stay. */
enum err_code
window_expire(const struct where *where, const char *model, struct err *err) MUST_USE;

#endif
