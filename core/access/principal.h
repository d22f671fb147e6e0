/* SPDX-License-Identifier: Apache-2.0 */
/* principal.h – the verified identity of a caller. It is a plain value that can be
 * copied between threads, and it holds no rights: those are looked up in the current
 * policy (core/access/policy.h) for each request. */
#ifndef CORE_ACCESS_PRINCIPAL_H
#define CORE_ACCESS_PRINCIPAL_H

#include <stdbool.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/limits.h"

/* Groups that a proxy reports are kept only if the home knows them. */
#define PRINCIPAL_GROUPS_MAX 32

enum principal_kind {
    PRINCIPAL_NONE,   /* not authenticated, and refused everything */
    PRINCIPAL_OWNER,  /* the Unix account that can open the home's files */
    PRINCIPAL_KEY,    /* a hand-made key without a user, or the HTTP token */
    PRINCIPAL_USER,   /* by token, key, Unix account or proxy */
    PRINCIPAL_READER, /* a read-only token without a user */
    PRINCIPAL_AGENT,  /* a key that was obtained by joining */
    PRINCIPAL_TRIAL,
    PRINCIPAL_KIND_NR
};

struct principal {
    enum principal_kind kind;
    /* The user, the key, or the owner's Unix account; "token:ID" for a reader; the
     * sweep's owner for a trial. Empty for the HTTP token and for trials of the home's
     * owner. */
    char name[NAME_BYTES_MAX + 1];
    int64_t token;   /* id of the token that it presented; 0: none */
    bool read_only;  /* it presented a read-only token */
    bool by_account; /* it was identified by the Unix account `uid` */
    uint32_t uid;
    uint32_t groups[PRINCIPAL_GROUPS_MAX]; /* ids of groups from a proxy; 0 ends them */
    uint64_t run_key;                      /* a trial's own run; 0: unknown */
};

/* `name` may be NULL. A name that is too long gives PRINCIPAL_NONE. */
struct principal principal_make(enum principal_kind kind, const char *name) MUST_USE;

/* The owner to record for a sweep that it submits: the name of a user or key, or NULL
 * for the home's owner and the HTTP token. Borrowed from `who`. */
const char *principal_sweep_owner(const struct principal *who);

/* "owner", "key", "user", "reader", "agent", "trial" or "none". */
const char *principal_kind_name(enum principal_kind kind);

#endif
