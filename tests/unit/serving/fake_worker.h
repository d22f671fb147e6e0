/* SPDX-License-Identifier: Apache-2.0 */
/* fake_worker.h – a worker without a model, on any loop: it answers each question with
 * the list of its rows as they came. */
#ifndef TESTS_UNIT_SERVING_FAKE_WORKER_H
#define TESTS_UNIT_SERVING_FAKE_WORKER_H

#include <stddef.h>
#include <stdint.h>

#include "base/compiler.h"

struct fake_worker;
struct uv_loop_s;

/* For the front that made the token. */
struct fake_worker *
fake_worker_start(struct uv_loop_s *loop, const char *token, uint32_t model) MUST_USE;
/* Does as if its program ended with the next batch that it gets. */
void fake_worker_fail_next(struct fake_worker *worker);
/* Questions that it answered; the largest number of them in a batch. */
size_t fake_worker_completed(const struct fake_worker *worker);
size_t fake_worker_most(const struct fake_worker *worker);
/* BYE was said. */
bool fake_worker_is_done(const struct fake_worker *worker);
/* The loop must run until it has no handles. */
void fake_worker_end(struct fake_worker *worker);

#endif
