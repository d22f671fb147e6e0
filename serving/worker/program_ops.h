/* SPDX-License-Identifier: Apache-2.0 */
/* program_ops.h – the operations of each kind of program.h. Only for their
 * implementations. */
#ifndef SERVING_WORKER_PROGRAM_OPS_H
#define SERVING_WORKER_PROGRAM_OPS_H

#include <stdbool.h>

#include <uv.h>

#include "serving/worker/program.h"

/* All borrowed for the call. */
struct batch {
    const char *head;
    struct str rows;
    const uint32_t *counts;
    size_t counts_len;
};

struct program_ops {
    void (*submit)(struct program *program, const struct batch *batch);
    void (*end)(struct program *program);
    void (*finish)(struct program *program); /* NULL: the same as `end` */
    void (*describe_inputs)(struct program *program, json_t *layout); /* may be NULL */
    void (*free)(struct program *program);
};

/* First member of every implementation. */
struct program {
    const struct program_ops *ops;
    struct program_config config;
    uv_timer_t soon; /* defers callbacks to the loop */
    char *runtime;   /* program_runtime() */
    char *fallback;  /* why Python runs a model of a C library; NULL: it does not */
    char *why;       /* it ended */
};

void program_init(struct program *program,
                  const struct program_config *config,
                  const struct program_ops *ops);
/* Schedules `ready` on the loop. */
void program_is_ready(struct program *program);
/* Schedules `ended` and frees the program. No other work may be pending. */
void program_is_over(struct program *program, const char *why);
/* Frees a program that failed to start, without callbacks. */
void program_was_nothing(struct program *program);

/* Whether a C library is installed that supports the model, as far as MLmodel shows. */
bool library_is_here(const struct mlmodel *model);

enum err_code command_start(const struct program_config *config,
                            struct program **out,
                            struct err *err) MUST_USE;
enum err_code python_start(const struct program_config *config,
                           struct program **out,
                           struct err *err) MUST_USE;
/* ERR_UNSUPPORTED: Python must run the model. err must not be NULL. */
enum err_code library_start(const struct program_config *config,
                            struct program **out,
                            struct err *err) MUST_USE;

#endif
