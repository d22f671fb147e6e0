/* SPDX-License-Identifier: Apache-2.0 */
/* principal.c – constructs principals and names their kinds. */
#include "core/access/access.h"

struct principal principal_make(enum principal_kind kind, const char *name)
{
    struct principal who = { .kind = kind };
    size_t len = str_from(name).len;
    if (len >= sizeof who.name) {
        who.kind = PRINCIPAL_NONE;
    } else if (len > 0) {
        memcpy(who.name, name, len);
    }
    return who;
}

const char *principal_sweep_owner(const struct principal *who)
{
    bool owns = who->kind == PRINCIPAL_USER || who->kind == PRINCIPAL_KEY
                || who->kind == PRINCIPAL_TRIAL;
    return owns && who->name[0] != '\0' ? who->name : NULL;
}

const char *principal_kind_name(enum principal_kind kind)
{
    static const char *const names[PRINCIPAL_KIND_NR] = {
        [PRINCIPAL_NONE] = "none",     [PRINCIPAL_OWNER] = "owner",
        [PRINCIPAL_KEY] = "key",       [PRINCIPAL_USER] = "user",
        [PRINCIPAL_READER] = "reader", [PRINCIPAL_AGENT] = "agent",
        [PRINCIPAL_TRIAL] = "trial",
    };
    return names[kind];
}
