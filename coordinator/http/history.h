/* SPDX-License-Identifier: Apache-2.0 */
/* history.h – a metric's whole history for clients that do not ask for pages (Java's,
 * R's): in one answer of any length, read in pages at the client's pace. On the HTTP
 * thread. */
#ifndef COORDINATOR_HTTP_HISTORY_H
#define COORDINATOR_HTTP_HISTORY_H

#include <stdint.h>

struct http_thread;
struct track_op;

/* Whether the request is of that kind. */
bool history_is_whole(const struct track_op *op);
/* Answers it; takes op. */
void history_answer(struct http_thread *http, uint64_t id, struct track_op *op);

#endif
