/* SPDX-License-Identifier: Apache-2.0 */
/* core_blobs.c – the bytes of files, on their way from the depot to the coordinator.
 *
 *   waiting ──offer──▶ open ──all of it is there, or nobody wants it──▶ gone
 *      ▲                │ │
 *      │  session over, │ └──no room──▶ held
 *      │  or silence    │                │ next session, shutdown,
 *      │                │                │ or AGENT_BLOB_HELD_MS
 *      └────────────────┴────────────────┘
 *
 * An open file is deferred, and waits again a moment later, while the coordinator
 * receives those of a better trial.
 *
 * Owns: which file is offered, which piece is out, when it is tried again.
 * Knows: that a report names a file before its bytes are offered, so that the
 * coordinator can tell whether anybody wants them.
 * Does not know: attempts, files, how many runs share one hash.
 *
 * Everything else goes first: nothing is sent here while a report waits, and little is
 * ever out. */
#include "agent/engine/agent_core_internal.h"

#include "base/minmax.h"
#include "base/owned.h"
#include "base/provisional_hash.h"
#include "base/str.h"
#include "core/work_files.h"

#include <string.h>

static struct blob *blob_of(struct list_node *node)
{
    return container_of(node, struct blob, node);
}

static struct blob *blob_find(const struct agent_core *core, const char *hash)
{
    return map_str_get(&core->blobs, str_from(hash));
}

static struct agent_fx_blob *
blob_effect(struct agent_core *core, enum agent_effect_kind kind, const char *hash)
{
    struct agent_fx_blob *fx = &core_effect(core, kind)->as.blob;
    memcpy(fx->hash, hash, sizeof fx->hash);
    return fx;
}

/* ---- lists ------------------------------------------------------------------------
 */

/* Nothing of it is out any more. */
static void blob_rewind(struct agent_core *core, struct blob *blob)
{
    ASSERT(core->blob_inflight_bytes >= blob->sent - blob->have);
    core->blob_inflight_bytes -= blob->sent - blob->have;
    blob->sent = blob->have;
}

static void blob_close(struct agent_core *core, struct blob *blob)
{
    blob_rewind(core, blob);
    blob->answered = false;
    blob->silent_at = NEVER;
    list_remove(&core->blobs_open, &blob->node);
}

static void blob_free(struct agent_core *core, struct blob *blob)
{
    map_str_del(&core->blobs, str_from(blob->hash));
    mem_free(blob);
}

void blob_add(struct agent_core *core, const struct agent_file *file, uint64_t serial)
{
    const struct agent_blob *from = &file->blob;
    ASSERT(strlen(from->hash) == AGENT_HASH_LEN);
    struct blob *blob = blob_find(core, from->hash);
    if (blob != NULL) {
        blob->again = true;
        return;
    }
    blob = mem_alloc(sizeof *blob);
    memcpy(blob->hash, from->hash, sizeof blob->hash);
    blob->size = from->size;
    blob->is_save = artifact_is_for_resuming(file->path);
    blob->after_serial = hash_is_provisional(from->hash) ? serial : 0;
    blob->silent_at = NEVER;
    map_str_set(&core->blobs, str_from(blob->hash), blob);
    list_add_tail(&core->blobs_waiting, &blob->node);
}

static void blob_refuse(struct agent_core *core, const struct agent_blob *blob)
{
    if (blob_find(core, blob->hash) == NULL) {
        blob_effect(core, AGENT_FX_BLOB_DROP, blob->hash);
    }
}

void files_refuse(struct agent_core *core, const struct agent_event *event)
{
    for (size_t i = 0; event->kind == AGENT_EV_FILES && i < event->as.files.len; i++) {
        blob_refuse(core, &event->as.files.files[i].blob);
    }
}

void blobs_unsent(struct agent_core *core)
{
    for (struct list_node *node = core->blobs_open.head.prev;
         node != &core->blobs_open.head; node = core->blobs_open.head.prev) {
        blob_close(core, blob_of(node));
        list_add_head(&core->blobs_waiting, node);
    }
    core->held_until = core->now.ns; /* the next coordinator may have room */
}

/* ---- answers ----------------------------------------------------------------------
 */

/* Its fate is known. If another run got the same bytes meanwhile, the answer may be
 * older than that: it is asked again. */
static void blob_done(struct agent_core *core, struct blob *blob)
{
    blob_close(core, blob);
    if (blob->again) {
        blob->again = false;
        blob->have = 0;
        blob->sent = 0;
        list_add_tail(&core->blobs_waiting, &blob->node);
        return;
    }
    blob_effect(core, AGENT_FX_BLOB_DROP, blob->hash);
    blob_free(core, blob);
}

static void blob_hold(struct agent_core *core, struct blob *blob, const char *why)
{
    if (list_is_empty(&core->blobs_held)) {
        core_note(
            core,
            "files stay on this agent until the coordinator has space for them: %s",
            why != NULL ? why : "no reason given");
        core->held_until = core_in(core, AGENT_BLOB_HELD_MS);
    }
    if (blob->after_serial != 0) {
        blob->after_serial = 0;
        /* It may have displaced the large files that were held before. */
        core->held_until = core_in(core, AGENT_BLOB_SILENCE_MS);
    }
    blob_close(core, blob);
    list_add_tail(&core->blobs_held, &blob->node);
}

static void blob_defer(struct agent_core *core, struct blob *blob)
{
    if (list_is_empty(&core->blobs_deferred)) {
        core->deferred_until = core_in(core, AGENT_BLOB_DEFERRED_MS);
    }
    blob_close(core, blob);
    list_add_tail(&core->blobs_deferred, &blob->node);
}

/* As much is there as was said, which may be less than before: it arrived damaged, or
 * the disk there is another one. */
static void blob_has(struct agent_core *core, struct blob *blob, uint64_t have)
{
    blob_rewind(core, blob);
    blob->have = have;
    blob->sent = have;
}

static void blob_progress(struct agent_core *core,
                          struct blob *blob,
                          const struct msg_blob_have *ev)
{
    if (!blob->answered || ev->resend) {
        blob->damaged += ev->refused == ERR_CORRUPT;
        blob_has(core, blob, ev->have);
    } else if (ev->have > blob->have && ev->have <= blob->sent) {
        core->blob_inflight_bytes -= ev->have - blob->have;
        blob->have = ev->have;
    }
    blob->answered = true;
    blob->silent_at = core_in(core, AGENT_BLOB_SILENCE_MS);
}

static void on_blob_have(struct agent_core *core, const struct msg_blob_have *ev)
{
    struct blob *blob = blob_find(core, ev->hash);
    if (core->session != SESSION_READY || blob == NULL || blob->silent_at == NEVER) {
        return; /* not open: an answer to what was given up */
    }
    if (core->exit_at != NEVER) {
        core->exit_at = core_in(core, core->config.shutdown_ms);
    }
    if (ev->refused == ERR_AGAIN) {
        blob_defer(core, blob);
    } else if (ev->refused != ERR_OK && ev->refused != ERR_NOTFOUND
               && ev->refused != ERR_CORRUPT) {
        blob_hold(core, blob, ev->text);
    } else if (ev->refused == ERR_NOTFOUND || ev->have >= blob->size) {
        blob_done(core, blob);
    } else {
        blob_progress(core, blob, ev);
        if (blob->damaged >= AGENT_BLOB_DAMAGED_MAX) {
            core_note(core, "file %s is corrupt on this agent and will not be uploaded",
                      blob->hash);
            blob_done(core, blob);
        }
    }
}

void blobs_step(struct agent_core *core, const struct agent_event *event)
{
    if (event->kind == AGENT_EV_BLOB) {
        blob_add(core, &(struct agent_file){ event->as.blob, .path = "" }, 0);
    } else {
        on_blob_have(core, &event->as.blob_have);
    }
}

/* ---- sending ----------------------------------------------------------------------
 */

static void blob_offer(struct agent_core *core, struct blob *blob)
{
    blob_effect(core, AGENT_FX_BLOB_SEND, blob->hash)->size = blob->size;
    blob->silent_at = core_in(core, AGENT_BLOB_SILENCE_MS);
}

static void blob_send(struct agent_core *core, struct blob *blob, uint64_t room)
{
    uint64_t len = blob->size - blob->sent;
    len = MIN_OF(len, AGENT_BLOB_PIECE_MAX);
    len = MIN_OF(len, room);
    struct agent_fx_blob *fx = blob_effect(core, AGENT_FX_BLOB_SEND, blob->hash);
    fx->size = blob->size;
    fx->offset = blob->sent;
    fx->len = (size_t)len;
    blob->sent += len;
    core->blob_inflight_bytes += len;
}

/* The first open file with something to send, or NULL: one after the other, so that
 * each is whole soon. Saves come last. */
static struct blob *blob_next(const struct agent_core *core)
{
    struct blob *next = NULL;
    LIST_FOREACH (node, &core->blobs_open) {
        struct blob *blob = blob_of(node);
        if (blob->answered && blob->sent < blob->size
            && (next == NULL || (next->is_save && !blob->is_save))) {
            next = blob;
        }
    }
    return next;
}

/* Only the attempt's result shows whether its staged files are wanted. */
static bool awaits_result(const struct agent_core *core, const struct blob *blob)
{
    const struct attempt *attempt = map_u64_get(&core->by_serial, blob->after_serial);
    return attempt != NULL && attempt->state != ATTEMPT_ENDED;
}

void blobs_pump(struct agent_core *core)
{
    if (core->session != SESSION_READY || !list_is_empty(&core->senders)) {
        return;
    }
    for (struct list_node *node = list_first(&core->blobs_waiting);
         node != NULL && core->blobs_open.len < AGENT_BLOBS_OPEN_MAX
         && !awaits_result(core, blob_of(node));
         node = list_first(&core->blobs_waiting)) {
        list_remove(&core->blobs_waiting, node);
        list_add_tail(&core->blobs_open, node);
        blob_offer(core, blob_of(node));
    }
    for (struct blob *blob = blob_next(core); blob != NULL; blob = blob_next(core)) {
        if (core->blob_inflight_bytes >= AGENT_BLOB_WINDOW_BYTES) {
            return;
        }
        blob_send(core, blob, AGENT_BLOB_WINDOW_BYTES - core->blob_inflight_bytes);
    }
}

/* ---- time -------------------------------------------------------------------------
 */

static void offer_again(struct agent_core *core, struct list *blobs)
{
    for (struct list_node *node = list_pop_head(blobs); node != NULL;
         node = list_pop_head(blobs)) {
        list_add_tail(&core->blobs_waiting, node);
    }
}

void blobs_retry(struct agent_core *core)
{
    core->held_until = NEVER;
    offer_again(core, &core->blobs_held);
}

void blobs_on_timer(struct agent_core *core)
{
    LIST_FOREACH (node, &core->blobs_open) {
        struct blob *blob = blob_of(node);
        if (blob->silent_at <= core->now.ns) {
            blob_rewind(core, blob);
            blob->answered = false;
            blob_offer(core, blob);
        }
    }
    if (core->held_until <= core->now.ns) {
        blobs_retry(core);
    }
    if (core->deferred_until <= core->now.ns) {
        offer_again(core, &core->blobs_deferred);
    }
}

int64_t blobs_deadline(const struct agent_core *core)
{
    int64_t at = NEVER;
    if (core->session != SESSION_READY) {
        return at;
    }
    LIST_FOREACH (node, &core->blobs_open) {
        const struct blob *blob = container_of(node, struct blob, node);
        at = MIN_OF(blob->silent_at, at);
    }
    if (!list_is_empty(&core->blobs_deferred) && core->deferred_until < at) {
        at = core->deferred_until;
    }
    bool held = !list_is_empty(&core->blobs_held);
    return held && core->held_until < at ? core->held_until : at;
}

/* ---- life -------------------------------------------------------------------------
 */

void blobs_init(struct agent_core *core)
{
    list_init(&core->blobs_waiting);
    list_init(&core->blobs_open);
    list_init(&core->blobs_deferred);
    list_init(&core->blobs_held);
    core->held_until = NEVER;
}

void blobs_fini(struct agent_core *core)
{
    map_str_destroy_all(&core->blobs, mem_free);
}

bool blobs_are_sent(const struct agent_core *core)
{
    return list_is_empty(&core->blobs_waiting) && list_is_empty(&core->blobs_open)
           && list_is_empty(&core->blobs_deferred);
}

void blobs_check(const struct agent_core *core, uint64_t inflight_bytes)
{
    uint64_t sum = 0;
    size_t pos = 0;
    void *value = NULL;
    while (map_str_next(&core->blobs, &pos, NULL, &value)) {
        const struct blob *blob = value;
        ASSERT(list_node_is_linked(&blob->node));
        ASSERT(blob->have <= blob->sent);
        ASSERT(blob->sent <= blob->size);
        sum += blob->sent - blob->have;
    }
    ASSERT(sum == inflight_bytes);
    ASSERT(map_str_len(&core->blobs)
           == core->blobs_waiting.len + core->blobs_open.len + core->blobs_deferred.len
                  + core->blobs_held.len);
}
