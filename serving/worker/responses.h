/* SPDX-License-Identifier: Apache-2.0 */
/* responses.h – collects the responses to a batch, in order. */
#ifndef SERVING_WORKER_RESPONSES_H
#define SERVING_WORKER_RESPONSES_H

#include <stddef.h>

#include "base/strbuf.h"
#include "base/vec.h"
#include "serving/link.h"

struct responses {
    struct strbuf text; /* append the next response here, then call responses_next */
    size_t from;        /* where that one begins */
    VEC(struct link_response) list;
};

void responses_init(struct responses *responses);
void responses_fini(struct responses *responses);
/* None yet; memory is kept. */
void responses_reset(struct responses *responses);
/* Completes the next response. If it exceeds a frame, it becomes ERR_TOOBIG. */
void responses_next(struct responses *responses, enum err_code code);
/* Completes the next response as this error, discarding what was appended. */
void responses_reject(struct responses *responses, enum err_code code, const char *why);
/* All of them; valid until the next change. */
const struct link_response *responses_list(struct responses *responses);

#endif
