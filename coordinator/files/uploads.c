/* SPDX-License-Identifier: Apache-2.0 */
/* uploads.c – files on their way into HOME/artifacts.
 *
 *   offer ─▶ opened ─▶ written … ─▶ whole ─▶ wanted still? ─▶ answered
 *              │ nobody wants it, it is there, no room: answered
 *
 * Owns: the files that are open, who sends each, what waits to be written, the quota.
 * Knows: package/blob.h, and that the store removes bytes that lost their last
 * name. Does not know: runs, messages.
 *
 * Steps that ask the store come one after the other, each on the pool; writing happens
 * beside them, a few files at a time. */
#include "coordinator/files/uploads_internal.h"

#include "base/assert.h"
#include "base/map.h"
#include "base/mem.h"
#include "base/num.h"
#include "base/owned.h"
#include "base/str.h"
#include "core/work_files.h"
#include "store/claims.h"
#include "store/store.h"

/* Files written at once: more would only move the disk's head. */
#define WRITERS_MAX 2
/* For this long after a refusal, small files are refused without a new count of the
 * quota, and without making room: thousands of them may follow. */
#define COUNT_AGAIN_MS 10000
/* An agent offers its next file within this time of the last answer. */
#define NEXT_OFFER_MS 200
/* A file may be discarded while it is sent. */
#define REVIEW_MS 1000

struct uploads {
    struct uploads_config config;
    struct map_str open; /* hash and sender → struct upload */
    VEC(struct upload_offer) waiting;
    struct list askers;  /* uploads whose step asks the store */
    struct list writers; /* … writes */
    bool asking;
    unsigned writing;
    bool cancelled, no_room_told;
    struct mono now; /* of the last call from outside */
    uint64_t received_bytes;
    bool counted;
    struct mono refused_at;     /* after a new count */
    struct map_str making_room; /* hashes whose offer is to be repeated */
    struct quota quota;
    struct store_reader *reader; /* of the step that asks, one at a time */
};

/* ---- answers ----------------------------------------------------------------------
 */

static void answer_one(struct upload *upload, uint64_t peer, struct upload_answer what)
{
    const struct uploads *uploads = upload->owner;
    what.hash = upload->hash;
    what.sender = upload->sender;
    if ((peer != 0 || what.whole) && !uploads->cancelled) {
        uploads->config.answer(uploads->config.ctx, peer, &what);
    }
}

/* Its fate is the same for all who have it. */
static void answer_all(struct upload *upload, struct upload_answer what)
{
    answer_one(upload, upload->peer, what);
    for (size_t i = 0; i < upload->others.len; i++) {
        answer_one(upload, upload->others.ptr[i], what);
    }
}

/* ---- life of an upload -------------------------------------------------------------
 */

static char *
sender_of(const struct uploads *uploads, uint64_t peer, const struct blob_hash *hash)
{
    const struct uploads_config *config = &uploads->config;
    char sender[CLAIM_SENDER_LEN + 1];
    /* A provisional hash gives no access to the files of others. */
    return config->sender != NULL && !hash_is_provisional(hash->hex)
                   && config->sender(config->ctx, peer, sender)
               ? mem_strdup(sender)
               : NULL;
}

static char *key_of(const struct blob_hash *hash, const char *sender)
{
    return mem_printf("%s%s", hash->hex, sender != NULL ? sender : "");
}

static struct upload *
upload_find(const struct uploads *uploads, uint64_t peer, const struct blob_hash *hash)
{
    AUTO_FREE char *sender = sender_of(uploads, peer, hash);
    AUTO_FREE char *key = key_of(hash, sender);
    return map_str_get(&uploads->open, str_from(key));
}

static void upload_free(struct upload *upload)
{
    blob_part_close(upload->part);
    pieces_fini(&upload->pieces);
    pieces_fini(&upload->writing);
    vec_fini(&upload->others);
    mem_free(upload->sender);
    mem_free(upload->refusal);
    json_decref(upload->room.quotas);
    mem_free(upload);
}

/* It gets its turn for the step at the end of the call from outside. */
static void upload_queue(struct upload *upload, enum step step)
{
    struct uploads *uploads = upload->owner;
    upload->busy = true;
    upload->step = step;
    list_add_tail(step == STEP_WRITE ? &uploads->writers : &uploads->askers,
                  &upload->node);
}

static void upload_open(struct uploads *uploads, const struct upload_offer *offer)
{
    ASSERT(upload_find(uploads, offer->peer, &offer->hash) == NULL);
    struct upload *upload = mem_alloc(sizeof *upload);
    upload->owner = uploads;
    upload->config = &uploads->config;
    upload->reader = &uploads->reader;
    upload->hash = offer->hash;
    upload->size = offer->size;
    upload->peer = offer->peer;
    upload->heard = upload->reviewed = uploads->now;
    upload->sender = sender_of(uploads, offer->peer, &offer->hash);
    AUTO_FREE char *key = key_of(&upload->hash, upload->sender);
    map_str_set(&uploads->open, str_from(key), upload);
    upload_queue(upload, STEP_OPEN);
}

static void upload_release_quota(struct upload *upload, bool stored)
{
    if (upload->reserved) {
        upload->reserved = false;
        quota_release(&upload->owner->quota, &upload->hash, upload->size, stored);
    }
}

static void upload_close(struct upload *upload)
{
    struct uploads *uploads = upload->owner;
    ASSERT(!upload->busy);
    AUTO_FREE char *key = key_of(&upload->hash, upload->sender);
    map_str_del(&uploads->open, str_from(key));
    upload_release_quota(upload, false);
    upload_free(upload);
}

static void upload_refuse(struct upload *upload, const struct err *err)
{
    struct uploads *uploads = upload->owner;
    if (upload->outcome.files.shortage > 0) {
        upload_close(upload);
        return;
    }
    if (upload->room.count || upload->room.quota_bytes == 0) {
        uploads->refused_at = uploads->now;
    }
    if (!uploads->no_room_told && upload->refusal == NULL) {
        uploads->no_room_told = true;
        uploads->config.no_room(uploads->config.ctx, err->msg);
    }
    uint64_t quota = upload->room.quota_bytes;
    bool soon = uploads->config.drains && err->code == ERR_FULL
                && (quota == 0 || upload->size <= quota);
    if (!soon) { /* else agents offer it again when they hear nothing */
        answer_all(upload,
                   (struct upload_answer){ .refused = ERR_FULL, .text = err->msg });
    }
    upload_close(upload);
}

static void offer_wait(struct uploads *uploads, const struct upload_offer *offer)
{
    for (size_t i = 0; i < uploads->waiting.len; i++) {
        const struct upload_offer *known = &uploads->waiting.ptr[i];
        if (known->peer == offer->peer && blob_hash_eq(&known->hash, &offer->hash)) {
            return;
        }
    }
    if (uploads->waiting.len < UPLOADS_WAITING_MAX) {
        vec_push(&uploads->waiting, *offer);
    }
}

static void repeat_offers(struct upload *upload)
{
    struct upload_offer offer = { upload->peer, upload->hash, upload->size };
    offer_wait(upload->owner, &offer);
    for (size_t i = 0; i < upload->others.len; i++) {
        offer.peer = upload->others.ptr[i];
        offer_wait(upload->owner, &offer);
    }
}

/* It is there, or nobody wants it. */
static void upload_done(struct upload *upload, bool unwanted)
{
    if (!unwanted) {
        answer_all(upload,
                   (struct upload_answer){ .have = upload->size, .whole = true });
    } else if (upload->has_later_offer) {
        repeat_offers(upload);
    } else {
        answer_all(upload, (struct upload_answer){ .refused = ERR_NOTFOUND });
    }
    upload_close(upload);
}

/* Tells the peer if other files go first. */
static bool defer_offer(const struct uploads *uploads, const struct upload_offer *offer)
{
    const struct uploads_config *config = &uploads->config;
    bool defers = offer->peer != 0 && config->defers != NULL
                  && config->defers(config->ctx, offer);
    if (defers) {
        config->answer(config->ctx, offer->peer,
                       &(struct upload_answer){ offer->hash, .refused = ERR_AGAIN });
    }
    return defers;
}

/* Goes on with what came meanwhile, or lets go of a file that nobody sends. */
static void upload_go_on(struct upload *upload)
{
    if (mono_diff_ms(upload->owner->now, upload->reviewed) >= REVIEW_MS) {
        upload->reviewed = upload->owner->now;
        upload_queue(upload, STEP_REVIEW);
    } else if (upload->pieces.items.len > 0) {
        upload_queue(upload, STEP_WRITE);
    } else if (upload->peer == 0) {
        upload_close(upload);
    }
}

static void on_reviewed(struct upload *upload, const struct outcome *outcome)
{
    const struct upload_offer offer = { upload->peer, upload->hash, upload->size };
    if (outcome->unwanted) {
        upload_done(upload, true);
    } else if (defer_offer(upload->owner, &offer)) {
        upload_close(upload);
    } else {
        upload_go_on(upload);
    }
}

static void on_opened(struct upload *upload, const struct outcome *outcome)
{
    upload->owner->no_room_told &= outcome->unwanted || outcome->whole;
    if (outcome->files.is_on_home_disk) {
        quota_reserve(&upload->owner->quota, &upload->hash, upload->size);
        quota_release(&upload->owner->quota, &upload->hash, upload->size, true);
    }
    if (outcome->unwanted || outcome->whole) {
        upload_done(upload, outcome->unwanted);
        return;
    }
    upload->reserved = true;
    quota_reserve(&upload->owner->quota, &upload->hash, upload->size);
    upload->next = outcome->have;
    if (outcome->have == upload->size) {
        upload_queue(upload, STEP_WRITE); /* nothing is missing but its end */
        return;
    }
    answer_one(upload, upload->peer, (struct upload_answer){ .have = outcome->have });
    upload_go_on(upload);
}

static void on_written(struct upload *upload, const struct outcome *outcome)
{
    if (outcome->whole) {
        upload_release_quota(upload, true);
        upload_queue(upload, STEP_CHECK);
        return;
    }
    if (outcome->code == ERR_CORRUPT) {
        pieces_fini(&upload->pieces);
        upload->next = 0;
        answer_one(upload, upload->peer,
                   (struct upload_answer){ .resend = true,
                                           .refused = ERR_CORRUPT,
                                           .text = outcome->err.msg });
    } else {
        answer_one(upload, upload->peer,
                   (struct upload_answer){ .have = outcome->have });
    }
    upload_go_on(upload);
}

/* ---- offers ------------------------------------------------------------------------
 */

static bool is_silent(const struct upload *upload, struct mono now)
{
    return upload->peer == 0 || mono_diff_ms(now, upload->heard) >= UPLOADS_SILENCE_MS;
}

/* A file that nobody sends and that does nothing, or NULL. */
static struct upload *find_silent(const struct uploads *uploads)
{
    size_t pos = 0;
    void *value = NULL;
    while (map_str_next(&uploads->open, &pos, NULL, &value)) {
        struct upload *upload = value;
        if (!upload->busy && is_silent(upload, uploads->now)) {
            return upload;
        }
    }
    return NULL;
}

/* Of a file that is open: from the one who sends it, or from somebody else. */
static void offer_again(struct upload *upload, uint64_t peer)
{
    struct mono now = upload->owner->now;
    if (peer == 0) {
        return;
    }
    upload->has_later_offer = true;
    if (upload->peer == peer || is_silent(upload, now)) {
        upload->peer = peer;
        upload->heard = now;
        if (!upload->busy) {
            answer_one(upload, peer, (struct upload_answer){ .have = upload->next });
        }
        return;
    }
    for (size_t i = 0; i < upload->others.len; i++) {
        if (upload->others.ptr[i] == peer) {
            return;
        }
    }
    vec_push(&upload->others, peer);
}

/* Opens the file, or joins those who have it. */
static void offer_take(struct uploads *uploads, const struct upload_offer *offer)
{
    struct upload *upload = upload_find(uploads, offer->peer, &offer->hash);
    if (upload != NULL) {
        offer_again(upload, offer->peer);
    } else {
        upload_open(uploads, offer);
    }
}

/* Those that waited, as far as there is a place; silent files give theirs up. */
static void offers_take(struct uploads *uploads)
{
    while (uploads->waiting.len > 0 && !uploads->cancelled) {
        struct upload *silent = map_str_len(&uploads->open) < UPLOADS_OPEN_MAX
                                    ? NULL
                                    : find_silent(uploads);
        if (silent != NULL) {
            upload_close(silent);
        }
        if (map_str_len(&uploads->open) >= UPLOADS_OPEN_MAX) {
            return;
        }
        struct upload_offer offer = uploads->waiting.ptr[0];
        vec_remove_at(&uploads->waiting, 0);
        offer_take(uploads, &offer);
    }
}

/* ---- turns -------------------------------------------------------------------------
 */

/* The first time the folder is counted; counted again when the quota seems
 * to be used up, as runs may have let go of files. */
static struct room
room_now(const struct uploads *uploads, const struct upload *upload, bool again)
{
    const struct uploads_config *config = &uploads->config;
    struct room room = { .quota_bytes = config->quota_bytes,
                         .used_bytes = uploads->quota.stored_bytes,
                         .open_bytes = num_add_sat_u64(uploads->quota.reserved_bytes,
                                                       upload->size) };
    room.quotas =
        config->quotas != NULL ? config->quotas(config->ctx, &room.quota_bytes) : NULL;
    uint64_t least = room.quota_bytes;
    const char *sweep = NULL;
    json_t *quota = NULL;
    json_object_foreach(room.quotas, sweep, quota)
    {
        least = quota_smaller(least, (uint64_t)json_integer_value(quota));
    }
    room.count = !uploads->counted
                 || ((again || config->drains) && upload_is_over(&room, least))
                 || (least != 0 && hash_is_provisional(upload->hash.hex));
    if (room.count) {
        quota_count_begin(&uploads->quota, &room.recount);
    }
    return room;
}

static void prepare_open(struct upload *upload)
{
    struct uploads *uploads = upload->owner;
    bool is_repeated =
        map_str_del(&uploads->making_room, str_from(upload->hash.hex)) != NULL;
    bool may_fit = upload->size >= STAGED_BYTES_MIN || uploads->refused_at.ns == 0
                   || mono_diff_ms(uploads->now, uploads->refused_at) >= COUNT_AGAIN_MS;
    upload->may_make_room = may_fit && !is_repeated && !uploads->config.drains
                            && uploads->config.trial_file != NULL;
    upload->room = room_now(uploads, upload, may_fit || is_repeated);
}

static void upload_run(uv_work_t *work)
{
    upload_step_run(container_of(work, struct upload, work));
}

static void upload_ran(uv_work_t *work, int status);

static void upload_start(struct upload *upload)
{
    upload->outcome = (struct outcome){ .code = ERR_OK };
    upload->has_later_offer = false;
    if (upload->step == STEP_OPEN) {
        prepare_open(upload);
    } else if (upload->step == STEP_WRITE) {
        upload->writing = upload->pieces;
        upload->pieces = (struct pieces){};
    }
    int rc = uv_queue_work(upload->config->loop, &upload->work, upload_run, upload_ran);
    ASSERT(rc == 0);
}

/* Begins what may begin. */
static void turns_take(struct uploads *uploads)
{
    struct list_node *node = list_first(&uploads->askers);
    if (!uploads->asking && node != NULL) {
        uploads->asking = true;
        list_remove(&uploads->askers, node);
        upload_start(container_of(node, struct upload, node));
    }
    for (node = list_first(&uploads->writers);
         node != NULL && uploads->writing < WRITERS_MAX;
         node = list_first(&uploads->writers)) {
        uploads->writing++;
        list_remove(&uploads->writers, node);
        upload_start(container_of(node, struct upload, node));
    }
}

/* The step's turn is over; what it counted is known to all. */
static void turn_end(struct uploads *uploads, struct upload *upload)
{
    if (upload->step == STEP_WRITE) {
        uploads->writing--;
        return;
    }
    uploads->asking = false;
    if (upload->step == STEP_OPEN && upload->room.count) {
        uploads->counted = true;

        quota_count_end(&uploads->quota, &upload->room.recount,
                        upload->room.used_bytes);
    }
}

static void upload_ran(uv_work_t *work, int)
{
    struct upload *upload = container_of(work, struct upload, work);
    struct uploads *uploads = upload->owner;
    const struct outcome outcome = upload->outcome;
    enum step step = upload->step;
    bool failed = outcome.code != ERR_OK && outcome.code != ERR_CORRUPT;
    turn_end(uploads, upload);
    upload->busy = false;
    if (outcome.files.run != 0 && !uploads->cancelled
        && uploads->config.trial_file != NULL) {
        const struct upload_offer offer = { upload->peer, upload->hash, upload->size };
        if (uploads->config.trial_file(uploads->config.ctx, &offer, &outcome.files)) {
            map_str_set(&uploads->making_room, str_from(upload->hash.hex), uploads);
        }
    }
    if (uploads->cancelled) {
        upload_close(upload);
        uploads->config.ended(uploads->config.ctx);
    } else if (step == STEP_REVIEW) {
        on_reviewed(upload, &outcome);
    } else if (failed && step != STEP_CHECK) {
        upload_refuse(upload, &outcome.err);
    } else if (step == STEP_OPEN) {
        on_opened(upload, &outcome);
    } else if (step == STEP_WRITE) {
        on_written(upload, &outcome);
    } else {
        upload_done(upload, outcome.unwanted);
    }
    offers_take(uploads);
    turns_take(uploads);
}

void uploads_offer(struct uploads *uploads,
                   uint64_t peer,
                   const struct blob_hash *hash,
                   uint64_t size,
                   struct mono now)
{
    struct upload_offer offer = { .peer = peer, .hash = *hash, .size = size };
    uploads->now = now;
    if (uploads->cancelled) {
        return;
    }
    if (upload_find(uploads, peer, hash) != NULL) {
        offer_take(uploads, &offer);
    } else if (!defer_offer(uploads, &offer)) {
        offer_wait(uploads, &offer);
        offers_take(uploads);
    }
    turns_take(uploads);
}

void uploads_take_over(struct uploads *uploads,
                       uint64_t peer,
                       const struct blob_hash *hash,
                       struct mono now)
{
    struct upload *upload = upload_find(uploads, peer, hash);
    if (upload == NULL || upload->busy) {
        return;
    }
    for (size_t i = 0; i < upload->others.len; i++) {
        if (upload->others.ptr[i] == peer) {
            upload->others.ptr[i] = upload->peer;
            upload->peer = peer;
            upload->heard = now;
            answer_one(upload, peer, (struct upload_answer){ .have = upload->next });
            return;
        }
    }
}

void uploads_piece(struct uploads *uploads,
                   uint64_t peer,
                   const struct blob_hash *hash,
                   uint64_t offset,
                   struct str data,
                   struct mono now)
{
    struct upload *upload = upload_find(uploads, peer, hash);
    uploads->now = now;
    if (uploads->cancelled || upload == NULL || upload->peer != peer
        || offset > upload->size || data.len > upload->size - offset) {
        return; /* given up; its agent offers it again */
    }
    upload->heard = now;
    if (offset > upload->next) {
        answer_one(upload, peer,
                   (struct upload_answer){ .have = upload->next, .resend = true });
        return;
    }
    struct str fresh = str_sub(data, (size_t)(upload->next - offset), data.len);
    if (fresh.len == 0) {
        return;
    }
    struct piece piece = { .data = mem_dup(fresh.ptr, fresh.len), .len = fresh.len };
    vec_push(&upload->pieces.items, piece);
    upload->next += fresh.len;
    uploads->received_bytes += fresh.len;
    if (!upload->busy) {
        upload_queue(upload, STEP_WRITE);
        turns_take(uploads);
    }
}

/* Its place goes to the next who has the file. */
static void upload_orphan(struct upload *upload, uint64_t peer)
{
    for (size_t i = 0; i < upload->others.len; i++) {
        if (upload->others.ptr[i] == peer) {
            vec_remove_at(&upload->others, i);
            break;
        }
    }
    if (upload->peer != peer) {
        return;
    }
    upload->peer = 0;
    if (upload->others.len > 0) {
        upload->peer = upload->others.ptr[0];
        upload->heard = upload->owner->now;
        vec_remove_at(&upload->others, 0);
    }
    if (!upload->busy && upload->peer != 0) {
        answer_one(upload, upload->peer,
                   (struct upload_answer){ .have = upload->next });
    }
}

void uploads_peer_lost(struct uploads *uploads, uint64_t peer)
{
    size_t pos = 0;
    void *value = NULL;
    for (size_t i = uploads->waiting.len; i > 0; i--) {
        if (uploads->waiting.ptr[i - 1].peer == peer) {
            size_t at = i - 1;
            vec_remove_at(&uploads->waiting, at);
        }
    }
    while (map_str_next(&uploads->open, &pos, NULL, &value)) {
        struct upload *upload = value;
        upload_orphan(upload, peer);
        if (upload->peer == 0 && !upload->busy) {
            upload_close(upload);
        }
    }
    offers_take(uploads);
    turns_take(uploads);
}

/* ---- life --------------------------------------------------------------------------
 */

struct uploads *uploads_create(const struct uploads_config *config)
{
    struct uploads *uploads = mem_alloc(sizeof *uploads);
    uploads->config = *config;
    list_init(&uploads->askers);
    list_init(&uploads->writers);
    return uploads;
}

/* Steps that have not begun do not begin. */
static void turns_drop(struct list *queue)
{
    for (struct list_node *node = list_first(queue); node != NULL;
         node = list_first(queue)) {
        struct upload *upload = container_of(node, struct upload, node);
        list_remove(queue, node);
        upload->busy = false;
    }
}

void uploads_cancel(struct uploads *uploads)
{
    uploads->cancelled = true;
    turns_drop(&uploads->askers);
    turns_drop(&uploads->writers);
}

uint64_t uploads_received_bytes(const struct uploads *uploads)
{
    return uploads->received_bytes;
}

bool uploads_are_active(const struct uploads *uploads, struct mono now)
{
    bool is_open = map_str_len(&uploads->open) > 0;
    return uploads->now.ns != 0
           && mono_diff_ms(now, uploads->now)
                  < (is_open ? UPLOADS_SILENCE_MS : NEXT_OFFER_MS);
}

unsigned uploads_running(const struct uploads *uploads)
{
    return uploads->writing + (uploads->asking ? 1u : 0u);
}

void uploads_destroy(struct uploads *uploads)
{
    if (uploads == NULL) {
        return;
    }
    ASSERT(uploads_running(uploads) == 0);
    map_str_destroy_all(&uploads->open, upload_free);
    vec_fini(&uploads->waiting);
    quota_fini(&uploads->quota);
    map_str_fini(&uploads->making_room);
    if (uploads->reader != NULL) {
        store_reader_close(uploads->reader);
    }
    mem_free(uploads);
}
