/* SPDX-License-Identifier: Apache-2.0 */
/* recorder.h – samples a server's predictions by version and window. Runs on the
 * caller's loop, and saves on its thread pool, one window at a time and oldest first.
 */
#ifndef SERVING_MONITOR_RECORDER_H
#define SERVING_MONITOR_RECORDER_H

#include "serving/deploy/model_folder.h"
#include "serving/monitor/window.h"

struct recorder;
struct uv_loop_s;

/* Called on the thread pool, one at a time; they may block. Each may be NULL. After an
 * error the window is saved again, so they must be idempotent. */
struct recorder_hooks {
    /* Without keeps_rows: what is stored in place of the rows; *out may stay NULL. */
    enum err_code (*profile)(void *ctx,
                             const struct window *window,
                             const struct sample *sample,
                             json_t **out,
                             struct err *err);
    /* After each save. A window without rows has no run, and gets one call at its end,
     * and one when its version becomes active. *result_out, which may stay NULL,
     * replaces the version's recorder_version.result. */
    enum err_code (*saved)(void *ctx,
                           const struct window *window,
                           bool is_ended,
                           json_t **result_out,
                           struct err *err);
    void *ctx;
};

/* Borrowed until recorder_destroy. */
struct recorder_config {
    struct uv_loop_s *loop;
    const struct where *where; /* its `warn` must be set */
    int64_t length_ms;         /* of a window */
    const char *id_column;     /* NULL: none */
    bool keeps_rows;
    struct recorder_hooks hooks;
};

/* Totals since the server started. */
struct recorder_version {
    char *model;
    int64_t version;
    uint64_t seen;
    uint64_t skipped;      /* rows that could not be matched with a prediction */
    uint64_t failed_saves; /* each is retried */
    uint64_t lost_windows; /* dropped unsaved, to bound memory */
    json_t *result;        /* of the `saved` hook; NULL: drift is not evaluated */
};

/* keep: the value of --keep; may be NULL. */
enum err_code recorder_set_keep(struct recorder_config *config,
                                const char *keep,
                                struct err *err) MUST_USE;
/* Makes requests to the model yield their ids. ERR_USAGE: it is not registered; the
 * folder is then closed. */
enum err_code recorder_prepare(struct model_folder *folder,
                               const char *id_column,
                               struct err *err) MUST_USE;

struct recorder *recorder_create(const struct recorder_config *config) MUST_USE;
/* A registered version becomes active. */
void recorder_activate(struct recorder *recorder, const struct model_folder *folder);
/* Offers a completed request to the window of the version that predicted it. */
void recorder_add(struct recorder *recorder,
                  const struct model_folder *folder,
                  const struct work *work,
                  struct str response);
/* The latest versions, oldest first; NULL beyond them. */
const struct recorder_version *recorder_version_at(const struct recorder *recorder,
                                                   size_t i);
/* Saves what is left. The loop runs until that is done. */
void recorder_close(struct recorder *recorder);
/* After the loop has ended. NULL allowed. */
void recorder_destroy(struct recorder *recorder);

/* Saves the sample of a scored file as one ended window, and calls the `saved` hook.
 * An earlier window with the same `source` is replaced. Blocking. */
enum err_code recorder_save_file(const struct recorder_config *config,
                                 const struct model_folder *folder,
                                 const struct sample *sample,
                                 const char *source,
                                 struct err *err) MUST_USE;

#endif
