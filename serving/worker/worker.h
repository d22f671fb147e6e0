/* SPDX-License-Identifier: Apache-2.0 */
/* worker.h – a model's worker: connects to the dispatcher (serving/dispatcher.h) and
 * predicts until it receives BYE or the dispatcher has been gone for a while. */
#ifndef SERVING_WORKER_WORKER_H
#define SERVING_WORKER_WORKER_H

#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"

struct worker_config {
    const char *token;  /* dispatcher_token */
    uint32_t model;     /* its number there */
    const char *folder; /* of the model */
    /* Reports the totals periodically and at exit. */
    void (*counted)(uint64_t completed, uint64_t rows, uint64_t errors);
};

/* Blocks. ERR_OK: it received BYE, or the dispatcher is gone. Otherwise it could not
 * start: an invalid token, no model in the directory, or an unreachable dispatcher. */
enum err_code worker_run(const struct worker_config *config, struct err *err) MUST_USE;

#endif
