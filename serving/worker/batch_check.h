/* SPDX-License-Identifier: Apache-2.0 */
/* batch_check.h – the independence check: verifies on real batches that batching does
 * not change a model's predictions. It wraps program_predict and the `completed`
 * callback, and may call the model several times for one batch. */
#ifndef SERVING_WORKER_BATCH_CHECK_H
#define SERVING_WORKER_BATCH_CHECK_H

#include <stdbool.h>
#include <stddef.h>

#include "base/compiler.h"
#include "serving/link.h"

struct batch_check;
struct program;

/* One per model; it outlives restarts of the program. */
struct batch_check *batch_check_create(void) MUST_USE;
/* NULL allowed. */
void batch_check_destroy(struct batch_check *check);

/* Replaces program_predict. Reads head, rows, counts and check of `work`, which is
 * borrowed for the call. */
void batch_check_predict(struct batch_check *check,
                         struct program *program,
                         const struct link_frame *work);
/* Takes the arguments of the program's `completed` callback. False: another call is in
 * progress. True: they now are the batch's responses, valid until the next batch; all
 * are errors if batching may have changed them. */
bool batch_check_completed(struct batch_check *check,
                           const struct link_response **responses,
                           size_t *len);
/* The most severe result so far. */
enum batch_verdict batch_check_verdict(const struct batch_check *check);

#endif
