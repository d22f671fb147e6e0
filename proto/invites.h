/* SPDX-License-Identifier: Apache-2.0 */
/* invites.h – the join tokens of a home, with their expiry and use limits.
 *
 *   HOME/keys/invites/ID.invite   a token's public key, creation and expiry times,
 *                                 use limit and use count
 *
 * An agent that joins gets a file in HOME/keys/agents like any other key
 * (proto/keys.h), which remains after the invite expires. Blocking. Only the process
 * that holds the home admits agents. */
#ifndef PROTO_INVITES_H
#define PROTO_INVITES_H

#include "base/base.h"
#include "proto/keys.h"

/* 12 hexadecimal digits with their NUL. */
#define INVITE_ID_SIZE 13

struct invite {
    char id[INVITE_ID_SIZE];
    char public_key[KEYS_TEXT_SIZE];
    int64_t made_ms, ends_ms; /* by the clock of the coordinator's machine */
    uint64_t uses, used;
    char user[NAME_BYTES_MAX + 1]; /* whose agents it admits; "": shared ones */
};

/* Writes an invite; its id is made from the key. Removes those that ended a month ago.
 */
enum err_code
invites_add(const char *keys_dir, struct invite *invite, struct err *err) MUST_USE;

/* Finds the invite of a token's key, even an expired one, so that its holder can learn
 * why it is rejected. False: it is missing or corrupt. */
bool invites_find(const char *keys_dir, const char *public_key, struct invite *out);

/* An agent that asks to join. */
struct invite_applicant {
    const char *name;       /* that it would like: its host's */
    const char *public_key; /* made by itself */
    int64_t time_ms;        /* its wall clock; 0: unknown */
};

/* Admits it by invite `id`, and gives the name of its key, which differs from the
 * requested one if that is taken. Idempotent. ERR_DENIED: the invite has expired or is
 * used up; ERR_INVALID: malformed key. */
enum err_code invites_admit(const char *keys_dir,
                            const char *id,
                            const struct invite_applicant *applicant,
                            int64_t now_ms,
                            char name_out[NAME_BYTES_MAX + 1],
                            struct err *err) MUST_USE;

#endif
