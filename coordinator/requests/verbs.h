/* SPDX-License-Identifier: Apache-2.0 */
/* verbs.h – the verbs of verbs.def and the permissions that they need. */
#ifndef COORDINATOR_REQUESTS_VERBS_H
#define COORDINATOR_REQUESTS_VERBS_H

#include "core/access/policy.h"

enum verb_id {
#define VERB(name, ...) VERB_##name,
#include "coordinator/requests/verbs.def"
#undef VERB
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

struct verb {
    enum policy_action action;
    enum verb_object object;
};

const struct verb *verb_get(enum verb_id id);

#endif
