/* SPDX-License-Identifier: Apache-2.0 */
/* scorer.h – batch inference: writes a prediction for every row of a file. Runs on
 * the caller's event loop. */
#ifndef SERVING_SCORE_SCORER_H
#define SERVING_SCORE_SCORER_H

#include <stdbool.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "client/connection/where.h"
#include "serving/monitor/recorder.h"
#include "serving/score/pipeline.h"

struct scorer_callbacks {
    /* Once, when a worker is ready: how the model is run, as "NAME: reason". */
    void (*runtime)(void *ctx, const char *text);
    /* Ten times a second, once a worker is ready. */
    void (*progress)(void *ctx, struct pipeline_stats done);
    /* A worker failed and is restarting. */
    void (*worker_error)(void *ctx, const char *why);
    /* For the user, also in quiet mode. May be called from scorer_open. */
    void (*warning)(void *ctx, const char *text);
    /* Once. err->code is ERR_OK if the output is complete. */
    void (*finished)(void *ctx, const struct err *err);
};

/* Borrowed until scorer_destroy. */
struct scorer_config {
    struct uv_loop_s *loop;
    const struct where *where;
    const char *where_options;  /* for commands in messages; may be "" */
    const char *model;          /* as model_folder_open takes it */
    const char *input;          /* "-": standard input */
    const char *output;         /* as in writer_config */
    struct table_options table; /* how the input is read */
    enum reader_output format;
    const char *params; /* the model's, as a JSON object; NULL: none */
    enum batching batching;
    bool keep_going;       /* write an error for a rejected row instead of stopping */
    uint32_t replicas;     /* 0: one per slot */
    int64_t time_limit_ms; /* per request; 0: the default */
    const char *env;       /* as in workers.h */
    const char *address;   /* as in dispatcher_config */
    const struct recorder_config *watch; /* NULL: no sample is kept */
    struct scorer_callbacks cb;
    void *ctx;
};

/* Strings are borrowed from the scorer. */
struct scorer_status {
    const char *model; /* "digits/7", or a path */
    uint32_t replicas;
    uint64_t input_bytes;       /* 0: unknown */
    const char *restart_reason; /* why earlier output was discarded; NULL: none was */
    bool is_untrusted; /* all predictions so far may be wrong, and were discarded */
    struct pipeline_stats done;
};

struct scorer;

/* Opens the model and the files, and skips the rows that an earlier run has scored.
 * Blocking. */
enum err_code scorer_open(const struct scorer_config *config,
                          struct scorer **out,
                          struct err *err) MUST_USE;
/* Starts the workers, which needs a running coordinator. is_remote: its agents may be
 * on other machines. On success `finished` follows, from the loop. */
enum err_code
scorer_start(struct scorer *score, bool is_remote, struct err *err) MUST_USE;
/* Stops early; `finished` reports ERR_CLOSED. */
void scorer_interrupt(struct scorer *score);
/* Stops the sweep of the workers. Call it once the loop has run out. Blocking. */
void scorer_stop_workers(struct scorer *score);
/* With `watch`, once the output is complete. Blocking. */
enum err_code scorer_save_sample(struct scorer *score, struct err *err) MUST_USE;
struct scorer_status scorer_status(const struct scorer *score);
/* NULL allowed. */
void scorer_destroy(struct scorer *score);

#endif
