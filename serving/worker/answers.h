/* SPDX-License-Identifier: Apache-2.0 */
/* answers.h – collects the responses to a batch, in order. */
#ifndef SERVING_WORKER_ANSWERS_H
#define SERVING_WORKER_ANSWERS_H

#include <stddef.h>

#include "base/compiler.h"
#include "base/strbuf.h"
#include "base/vec.h"
#include "serving/link.h"

struct answers {
    struct strbuf text; /* append the next response here, then call answers_next */
    size_t from;        /* where that one begins */
    VEC(struct link_answer) list;
};

void answers_init(struct answers *answers);
void answers_fini(struct answers *answers);
/* None yet; memory is kept. */
void answers_reset(struct answers *answers);
/* Completes the next response. If it exceeds a frame, it becomes ERR_TOOBIG. */
void answers_next(struct answers *answers, enum err_code code);
/* Completes the next response as this error, discarding what was appended. */
void answers_refuse(struct answers *answers, enum err_code code, const char *why);
/* All of them; valid until the next change. */
const struct link_answer *answers_list(struct answers *answers);

#endif
