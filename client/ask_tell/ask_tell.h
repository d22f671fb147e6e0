/* SPDX-License-Identifier: Apache-2.0 */
/* ask_tell.h – a sweep whose trials somebody else evaluates: one JSON object in, one
 * out (docs/commands.md).
 *
 * The protocol (coordinator/study/) runs in the coordinator, or else in this process.
 */
#ifndef CLIENT_ASK_TELL_ASK_TELL_H
#define CLIENT_ASK_TELL_ASK_TELL_H

#include <stddef.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/strbuf.h"
#include "base/warn.h"
#include "client/connection/where.h"
#include "coordinator/engine/event.h"

struct ask_tell;

/* Submits the file, or resumes the study of that name. Without `home` and `connect` in
 * `where`, it is kept in memory. `has_command`: agents could run the file, so it
 * must be kept from them. `submit` is not needed afterwards. */
enum err_code ask_tell_open(const struct where *where,
                            bool has_command,
                            const struct ev_submit *submit,
                            struct ask_tell **out,
                            struct err *err);

/* "created", "resumed" or "finished": what opening it did. Borrowed. */
const char *ask_tell_status(const struct ask_tell *study);

/* Takes one request and appends its answer as one line. ask_tell_check
 * reports failures. NULL is the end
 * of the input: open trials are requeued without counting a retry. */
void ask_tell_request(struct ask_tell *study,
                      const struct str *line,
                      struct strbuf *answers);

/* Call after each ASK_TELL_IDLE_MS without a request, so that a restarted coordinator
 * hears from this client before its lease ends. */
#define ASK_TELL_IDLE_MS 250
void ask_tell_idle(struct ask_tell *study);

/* Errors are fatal: answers not yet given must not be given. */
enum err_code ask_tell_check(struct ask_tell *study, struct err *err);

/* Open trials stay open: the next process hands them out again. NULL is fine. */
void ask_tell_close(struct ask_tell *study);

#endif
