/* SPDX-License-Identifier: Apache-2.0 */
/* program.h – a loaded model that predicts batches. Runs on the caller's loop.
 *
 * Callbacks come only from the loop, never from inside these functions, and may
 * call them. */
#ifndef SERVING_WORKER_PROGRAM_H
#define SERVING_WORKER_PROGRAM_H

#include <stddef.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/json.h"
#include "base/str.h"
#include "serving/link.h"
#include "serving/model/mlmodel.h"

struct program;
struct uv_loop_s;

struct program_callbacks {
    /* The model is loaded. */
    void (*ready)(void *ctx);
    /* One response per request of the last batch. Borrowed for the call. */
    void (*completed)(void *ctx, const struct link_response *responses, size_t len);
    /* The program has exited, and the last batch gets no response. why: the reason,
     * without a subject. Called once, also after program_end; the program is freed
     * afterwards. */
    void (*ended)(void *ctx, const char *why);
    /* A command printed a line that is not the prediction for a row, so its earlier
     * responses are in doubt too. why quotes the line. `ended` follows. May be NULL. */
    void (*stray)(void *ctx, const char *why);
};

struct program_config {
    struct uv_loop_s *loop;
    const struct mlmodel *model; /* outlives it */
    enum model_kind kind;        /* program_kind() */
    const char *folder;          /* of the model; outlives it */
    struct program_callbacks cb;
    void *ctx;
};

/* The kind to write rows for: a command, an installed C library, or else Python. If the
 * model's file rules out the library, program_start runs Python with the same rows. */
enum model_kind program_kind(const struct mlmodel *model);

/* Starts to load it. */
enum err_code program_start(const struct program_config *config,
                            struct program **out,
                            struct err *err) MUST_USE;
/* What runs the model and why, as "NAME: reason". NAME is command, python, libxgboost
 * or lib_lightgbm. Valid until `ended` returns. */
const char *program_runtime(const struct program *program);
/* One batch at a time, and not before `ready`. Fields as in struct link_frame; borrowed
 * for the call. */
void program_predict(struct program *program,
                     const char *head,
                     struct str rows,
                     const uint32_t *counts,
                     size_t counts_len);
/* During `completed`: adds what is known of how the model matches the batch's columns
 * to a layout of serving/monitor/row.h. */
void program_describe_inputs(struct program *program, json_t *layout);
/* Ends it, whatever it does. */
void program_end(struct program *program);
/* Ends an idle program by closing its input. `stray` may precede `ended`. */
void program_finish(struct program *program);

#endif
