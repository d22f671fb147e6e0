/* SPDX-License-Identifier: Apache-2.0 */
/* internal.h – declarations that only the files of client/ask_tell/ use. */
#ifndef CLIENT_ASK_TELL_INTERNAL_H
#define CLIENT_ASK_TELL_INTERNAL_H

#include "client/ask_tell/ask_tell.h"
#include "coordinator/study/study.h"

/* ---- local_study.c: a study on an engine of this process. */

struct local_study {
    warn_fn *warn;
    struct store *store;    /* NULL: in memory */
    struct engine *engine;  /* NULL: closed */
    struct effects effects; /* since the last commit */
    struct mono now;
    struct wall wall;
    struct study_session *session;
};

/* `home` NULL: in memory. Close it after an error too. */
enum err_code
local_study_open(struct local_study *study, const char *home, struct err *err) MUST_USE;
enum err_code local_study_submit(struct local_study *study,
                                 const struct ev_submit *submit,
                                 json_t **out,
                                 struct err *err) MUST_USE;
/* Creates the session. */
enum err_code local_study_join(struct local_study *study,
                               const char *sweep,
                               uint64_t client,
                               const json_t *open,
                               struct err *err) MUST_USE;
/* As ask_tell_request. */
void local_study_request(struct local_study *study,
                         const struct str *line,
                         struct strbuf *answers);
enum err_code local_study_commit(struct local_study *study, struct err *err) MUST_USE;
void local_study_close(struct local_study *study);

#endif
