/* SPDX-License-Identifier: Apache-2.0 */
/* agent_claims.c – turns the hashes in agents' reports into claims, and back. */
#include "coordinator/peers/peers.h"

#include "base/json_reader.h"
#include "coordinator/access/current.h"
#include "coordinator/coordinator_internal.h"
#include "coordinator/files/files.h"
#include "coordinator/files/staging.h"
#include "proto/invites.h"
#include "proto/wire/wire.h"
#include "store/store.h"

/* Other agents may read everything, or run as the coordinator's account. */
bool agent_claims_sender(void *ctx, uint64_t peer, char out[CLAIM_SENDER_LEN + 1])
{
    const struct coordinator *c = ctx;
    const struct session *session = sessions_find(&c->sessions, peer);
    if (session == NULL || !policy_has_users(coordinator_policy(c))) {
        return false;
    }
    const struct principal *who = &session->who;
    if (who->kind != PRINCIPAL_USER
        && (who->kind != PRINCIPAL_AGENT || strcmp(who->name, KEY_OF_POOLS) == 0)) {
        return false;
    }
    struct blob_hash hash;
    AUTO_FREE char *name =
        mem_printf("%s/%s", principal_kind_name(who->kind), who->name);
    blob_of_bytes(name, strlen(name), &hash);
    memcpy(out, hash.hex, CLAIM_SENDER_LEN);
    out[CLAIM_SENDER_LEN] = '\0';
    return true;
}

/* The note's new value, or NULL if it names no file. */
static char *claim_in_note(const struct rec_note *note, const char *sender)
{
    AUTO_JSON json_t *value = NULL;
    if (note->kind == NOTE_FILE && !hash_is_provisional(note->value)) {
        return mem_printf("%s:%s", note->value, sender);
    }
    if (note->kind != NOTE_REQUEST || endpoint_named(note->name) != EP_ARTIFACT_KEEP
        || json_parse(note->value, strlen(note->value), &value, NULL) != ERR_OK
        || !json_is_object(json_object_get(value, "request"))) {
        return NULL;
    }
    json_t *request = json_object_get(value, "request");
    AUTO_FREE char *claim = mem_printf("%s:%s", json_text(request, "hash"), sender);
    json_put_str(request, "hash", claim);
    return json_dump_line(value);
}

void agent_claims_report(struct coordinator *c, struct event *event)
{
    char sender[CLAIM_SENDER_LEN + 1];
    struct rec_notes *notes = &event->as.report.notes;
    if (notes->len == 0 || !agent_claims_sender(c, event->peer, sender)) {
        coordinator_step(c, event);
        return;
    }
    size_t len = notes->len;
    AUTO_FREE struct rec_note *copy = mem_dup(notes->notes, len * sizeof *copy);
    AUTO_FREE char **values = mem_alloc_array(len, sizeof *values);
    for (size_t i = 0; i < len; i++) {
        values[i] = claim_in_note(&copy[i], sender);
        copy[i].value = values[i] != NULL ? values[i] : copy[i].value;
    }
    notes->notes = copy;
    coordinator_step(c, event);
    for (size_t i = 0; i < len; i++) {
        mem_free(values[i]);
    }
}

static void respond(struct coordinator *c, uint64_t peer, struct msg_blob_have have)
{
    struct session *session = sessions_find(&c->sessions, peer);
    uint8_t *data = NULL;
    size_t len = 0;
    if (session != NULL && wire_pack_blob_have(&have, &data, &len, NULL) == ERR_OK) {
        IGNORE_ERR(session_send(session, data, len),
                   "the agent offers it again when it hears nothing");
    }
}

static void on_confirmed(void *ctx, uint64_t peer, struct track_op *op)
{
    if (op->code == ERR_OK) {
        respond(
            ctx, peer,
            (struct msg_blob_have){ .hash = json_text(op->request, "hash"),
                                    .have = (uint64_t)json_int(op->request, "size") });
    }
    track_op_destroy(op);
}

void agent_claims_respond(void *ctx, uint64_t peer, const struct upload_answer *answer)
{
    struct coordinator *c = ctx;
    if (answer->whole && hash_is_provisional(answer->hash.hex)) {
        hasher_add(c->hasher, &answer->hash);
    } else if (answer->whole && c->offloader != NULL) {
        offloader_kick(c->offloader);
    }
    if (!answer->whole || answer->sender == NULL) {
        respond(c, peer,
                (struct msg_blob_have){ .hash = answer->hash.hex,
                                        .have = answer->have,
                                        .resend = answer->resend,
                                        .refused = answer->refused,
                                        .text = answer->text });
        return;
    }
    AUTO_FREE char *claim = mem_printf("%s:%s", answer->hash.hex, answer->sender);
    struct track_op *op = mem_alloc(sizeof *op);
    *op = (struct track_op){ .endpoint = EP_ARTIFACT_KEEP,
                             .request = json_object_with("hash", answer->hash.hex),
                             .who = c->owner };
    json_put_str(op->request, CLAIM_CONFIRM_FIELD, claim);
    json_put_i64(op->request, "size", (int64_t)answer->have);
    tracking_write(
        c, (struct tracked){ .op = op, .done = on_confirmed, .ctx = c, .id = peer });
}
