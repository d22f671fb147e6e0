/* SPDX-License-Identifier: Apache-2.0 */
/* unauthenticated.c – sends the rejection with its remedy, and logs each rejected user
 * once. */
#include "coordinator/peers/unauthenticated.h"

#include <unistd.h>

#include "base/mem.h"
#include "base/sys/log.h"
#include "base/sys/user.h"
#include "coordinator/access/current.h"
#include "coordinator/coordinator_internal.h"
#include "proto/transport.h"

static void log_once(struct coordinator *c, uint32_t uid)
{
    char quoted[ERR_MSG_SIZE];
    if (map_u64_has(&c->rejected_uids, uid)) {
        return;
    }
    map_u64_set(&c->rejected_uids, uid, NULL);
    AUTO_FREE char *name =
        uid != TRANSPORT_UID_UNKNOWN ? user_name(uid) : mem_strdup("unknown");
    COORDINATOR_LOG(c, LOG_LEVEL_WARN, "stranger_refused", "user=%s reason=%s",
                    log_quote(str_from(name), quoted, sizeof quoted),
                    "\"users other than the coordinator's own and root need a key; "
                    "logged once per user\"");
}

static void send_refusal(struct coordinator *c,
                         struct transport *transport,
                         uint64_t peer,
                         const char *text)
{
    uint8_t *data = NULL;
    size_t len = 0;
    struct message message = { .kind = TO_AGENT_REFUSE,
                               .as.refuse = { .code = ERR_DENIED, .text = text } };
    if (wire_pack(&c->wire, &message, &data, &len, NULL) == ERR_OK) {
        IGNORE_ERR(transport_send(transport, peer, data, len), "it may be gone");
    }
}

void unauthenticated_reject(struct coordinator *c,
                            struct transport *transport,
                            uint64_t peer,
                            uint32_t uid)
{
    log_once(c, uid);
    AUTO_FREE char *owner = user_name(geteuid());
    AUTO_FREE char *text = mem_printf(
        "this coordinator belongs to user %s: ask for a key (winnow keygen NAME) and "
        "connect with --key%s",
        owner,
        policy_has_users(coordinator_policy(c))
            ? ", or to be added (winnow users add NAME --account ACCOUNT)"
            : "");
    send_refusal(c, transport, peer, text);
}

void unauthenticated_revoke(struct coordinator *c,
                            struct transport *transport,
                            uint64_t peer)
{
    send_refusal(c, transport, peer,
                 "access was revoked: this key, user or Unix account was removed from "
                 "the coordinator; ask an admin for new credentials");
}
