/* SPDX-License-Identifier: Apache-2.0 */
/* forward.h – what trials ask that only the coordinator can answer.
 *
 * A question goes out when the coordinator has everything that its trial reported
 * before, so that a program finds what it has just logged. While the coordinator is
 * away questions wait for it; one that it may have carried out before it went is
 * answered ERR_AGAIN, unless asking twice does no harm.
 *
 * On the loop's thread. */
#ifndef AGENT_FORWARD_H
#define AGENT_FORWARD_H

#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/strbuf.h"

struct agent;
struct forwards;
struct Winnow__Reply;

/* The longest wait for a coordinator that is away; clients wait two minutes. */
#define FORWARD_PATIENCE_MS 60000

/* The answer, or the error's words; may be emptied with strbuf_take. After an error
 * nothing may be asked from inside this call. */
typedef void (*forward_done_fn)(void *ctx, enum err_code code, struct strbuf *answer);

struct forward_question {
    uint64_t serial;  /* of the attempt that asks */
    const char *verb; /* of coordinator/requests/requests.h; borrowed for good */
    char *args;       /* taken */
    bool repeatable;  /* it changes nothing */
    bool is_own;      /* the agent asks, and takes a response of any size */
    forward_done_fn done;
    void *ctx;
};

struct forwards *forwards_create(struct agent *agent) MUST_USE;
/* `done` comes once, perhaps at once. */
void forward_ask(struct forwards *forwards, const struct forward_question *question);

void forwards_on_reply(struct forwards *forwards, const struct Winnow__Reply *reply);
void forwards_on_peer_down(struct forwards *forwards);
/* The coordinator has said something: perhaps that it has what a question waits for. */
void forwards_go_on(struct forwards *forwards);

/* Answers what is open with ERR_CLOSED; `closed` when the memory is gone. */
void forwards_close(struct forwards *forwards, void (*closed)(void *), void *ctx);

#endif
