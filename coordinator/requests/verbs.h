/* SPDX-License-Identifier: Apache-2.0 */
/* verbs.h – the rows of core/requests.def. */
#ifndef COORDINATOR_REQUESTS_VERBS_H
#define COORDINATOR_REQUESTS_VERBS_H

#include "base/err.h"
#include "core/access/access.h"

enum verb_id {
#define REQUEST(name, ...) VERB_##name,
#include "core/requests.def"
    VERB_NR
};

/* What a verb's action applies to. */
enum verb_object {
    VERB_ON_HOME,
    VERB_ON_VISIBLE,          /* the home; the response omits what is hidden */
    VERB_ON_ENDPOINTS,        /* the home; its tracking requests have their own rows */
    VERB_ON_SWEEP,            /* the argument `sweep` */
    VERB_ON_CONTROLLED_SWEEP, /* likewise, and it needs MAY_CONTROL too */
    VERB_ON_SWEEP_FILE,       /* the experiment that the argument `text` names */
    VERB_ON_RUN /* the argument `run`; without it, MAY_OPERATE is needed */
};

/* The path is below V1_PREFIX. Words in braces become arguments of that name. */
struct verb_route {
    const char *method;
    const char *path;
    const char *summary; /* for the OpenAPI description */
};
#define VERB_ROUTES_MAX 3

struct request_row {
    const char *name;
    enum policy_action action;
    enum verb_object object;
    bool is_query;
    bool is_streamed; /* over HTTP, because the response may be a list of any length */
    const char *fields; /* for the OpenAPI description, separated by spaces; or NULL */
    struct verb_route routes[VERB_ROUTES_MAX + 1]; /* up to one without a path */
};

const struct request_row *verb_get(enum verb_id id);

/* ERR_UNSUPPORTED: there is no such verb. */
enum err_code
verb_find(const char *name, enum verb_id *id_out, struct err *err) MUST_USE;
/* For a name that must be in the table. */
enum verb_id verb_id_of(const char *name);

#endif
