/* SPDX-License-Identifier: Apache-2.0 */
/* verbs.c – the names, permissions and routes of core/requests.def. */
#include "coordinator/requests/requests.h"

/* clang-format off */
#define GET(path, summary)  { "GET", path, summary }
#define POST(path, summary) { "POST", path, summary }
#define ROUTES(...)         .routes = { __VA_ARGS__, { NULL } }
#define NO_ROUTE            .routes = { { NULL } }
#define FIELDS(names)       .fields = (names)
#define STREAMED            .is_streamed = true
#define REQUEST(verb, handler, offline, may, on, ...) \
    { .name = #verb, .action = MAY_##may, .object = VERB_ON_##on, __VA_ARGS__ },
/* clang-format on */
static const struct request_row VERBS[] = {
#include "core/requests.def"
};

const struct request_row *verb_get(enum verb_id id)
{
    ASSERT((unsigned)id < VERB_NR);
    return &VERBS[id];
}

enum err_code verb_find(const char *name, enum verb_id *id_out, struct err *err)
{
    const char *names[VERB_NR];
    for (enum verb_id id = 0; id < VERB_NR; id++) {
        names[id] = VERBS[id].name;
        if (strcmp(names[id], name) == 0) {
            *id_out = id;
            return ERR_OK;
        }
    }
    const char *near = str_nearest(str_from(name), names, VERB_NR);
    return near == NULL
               ? err_set(err, ERR_UNSUPPORTED, "unknown verb '%.64s'", name)
               : err_set(err, ERR_UNSUPPORTED,
                         "unknown verb '%.64s', did you mean '%s'?", name, near);
}

enum verb_id verb_id_of(const char *name)
{
    enum verb_id id = VERB_NR;
    enum err_code code = verb_find(name, &id, NULL);
    ASSERT(code == ERR_OK);
    return id;
}
