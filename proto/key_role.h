/* SPDX-License-Identifier: Apache-2.0 */
/* key_role.h – how an authorized key was obtained, and whose it is. Blocking. */
#ifndef PROTO_KEY_ROLE_H
#define PROTO_KEY_ROLE_H

#include "base/base.h"

/* How the comment of a joined key's file starts, in all releases. */
#define KEY_JOINED_COMMENT "joined with a token"
/* The key in access files, which pools give to their agents. */
#define KEY_OF_POOLS "agents"

struct key_role {
    bool joined;
    char user[NAME_BYTES_MAX + 1]; /* "": none */
};

/* Reads KEYS_DIR/agents/NAME.pub. False: it is missing or corrupt. */
bool key_role_read(const char *keys_dir, const char *name, struct key_role *out);

#endif
