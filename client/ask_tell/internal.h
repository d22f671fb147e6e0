/* SPDX-License-Identifier: Apache-2.0 */
/* internal.h – declarations that only the files of client/ask_tell/ use. */
#ifndef CLIENT_ASK_TELL_INTERNAL_H
#define CLIENT_ASK_TELL_INTERNAL_H

#include "client/ask_tell/ask_tell.h"
#include "coordinator/study/study.h"

/* ---- local_study.c: a study in memory. */

struct local_study {
    warn_fn *warn;
    struct engine *engine;  /* NULL: closed */
    struct effects effects; /* since the last flush */
    struct mono now;
    struct wall wall;
    struct study_session *session;
};

/* *out: the response to `submit`. Close it after an error too. */
enum err_code local_study_open(struct local_study *study,
                               const struct ev_submit *submit,
                               json_t **out,
                               struct err *err);
/* As ask_tell_request. */
void local_study_request(struct local_study *study,
                         const struct str *line,
                         struct strbuf *answers);
/* Prints the warnings, and drops the other effects. */
void local_study_flush(struct local_study *study);
void local_study_close(struct local_study *study);

#endif
