/* SPDX-License-Identifier: Apache-2.0 */
/* coordinator.c – life and heartbeat of a coordinator.
 *
 * Owns: engine, outbox, store thread, inbox, sessions, and every uv handle.
 * Knows: the order of a round and of closing. Does not know: what messages mean.
 *
 *     transports, timers, workers, callers ──append──▶ inbox
 *     check hook ──▶ round: step each item ▶ outbox ▶ seal to the writer ▶ run what is
 * free writer ──uv_async──▶ committed: what waited is free, next round
 *
 * While the inbox holds something the idle handle keeps the loop from blocking, so a
 * round follows in the same or the next iteration, whoever appended. */
#include "coordinator/coordinator_internal.h"
#include "coordinator/peers/peers.h"
#include "coordinator/requests/posted.h"
#include "coordinator/requests/requests.h"

#include "base/assert.h"
#include "base/mem.h"
#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "coordinator/batch_system.h"
#include "coordinator/collector.h"
#include "coordinator/engine/engine.h"
#include "coordinator/files/files.h"
#include "coordinator/files/staging.h"
#include "coordinator/hold_tasks.h"
#include "coordinator/notices.h"
#include "coordinator/notify/notify.h"
#include "coordinator/peers/links.h"
#include "coordinator/peers/replies.h"
#include "coordinator/pool_jobs.h"
#include "coordinator/requests/calls.h"
#include "coordinator/suggest.h"
#include "coordinator/webhooks/registry_webhooks.h"
#include "coordinator/wiring.h"
#include "store/home_files.h"
#include "store/home_place.h"
#include "store/offloaded.h"
#include "store/reserve.h"
#include "store/s3/s3.h"
#include "store/store.h"

/* ---- a round ---- */

static void on_idle(uv_idle_t *idle)
{
    UNUSED(idle); /* its being active is the point */
}

void coordinator_wake(struct coordinator *c)
{
    if (c->phase != PHASE_HANDLES) {
        uv_idle_start(&c->idle, on_idle);
    }
}

struct event
coordinator_event(const struct coordinator *c, enum event_kind kind, uint64_t peer)
{
    return (struct event){ .kind = kind, .now = c->now, .wall = c->wall, .peer = peer };
}

void coordinator_step(struct coordinator *c, const struct event *event)
{
    engine_step(c->engine, event, &c->effects);
    if (event->kind == EV_REPORT) {
        staging_note_report(c->staging, &event->as.report);
    }
}

static void step_disk(struct coordinator *c, bool full)
{
    struct event event = coordinator_event(c, EV_DISK, 0);
    event.as.disk_full = full;
    coordinator_step(c, &event);
}

static void step_shutdown(struct coordinator *c, bool drain)
{
    struct event event = coordinator_event(c, EV_SHUTDOWN, 0);
    coordinator_step(c, &event);
    if (!drain) {
        effects_drained(c);
    }
}

static void peer_lost(struct coordinator *c, uint64_t peer)
{
    struct event event = coordinator_event(c, EV_PEER_LOST, peer);
    coordinator_step(c, &event);
}

static void peer_down(struct coordinator *c, uint64_t peer)
{
    struct session *session = sessions_find(&c->sessions, peer);
    if (session == NULL) {
        return;
    }
    /* First, because a coordinator that exits now leaves the open trials alone. */
    holds_end(c, peer);
    study_disconnect(c, session);
    if (session->agent_id != NULL) {
        char quoted[NAME_BYTES_MAX * 2];
        peer_lost(c, peer);
        COORDINATOR_LOG(c, LOG_LEVEL_INFO, "agent_disconnected", "agent=%s",
                        log_quote(str_from(session->agent_id), quoted, sizeof quoted));
    }
    downloads_peer_lost(c->downloads, peer);
    uploads_peer_lost(c->uploads, peer);
    sessions_remove(&c->sessions, session);
}

static void item_run(struct coordinator *c, const struct item *item)
{
    switch (item->kind) {
    case ITEM_START: {
        struct event event = coordinator_event(c, EV_START, 0);
        coordinator_step(c, &event);
        holds_started(c);
        return;
    }
    case ITEM_FRAME: {
        struct session *session = sessions_find(&c->sessions, item->peer);
        if (session != NULL) {
            dispatch_frame(c, session, c->current.bytes.ptr + item->at, item->len);
        }
        return;
    }
    case ITEM_DOWN:
        peer_down(c, item->peer);
        return;
    case ITEM_GIVEN_UP:
        peer_lost(c, item->peer);
        return;
    case ITEM_SUGGESTED:
        suggestion_step(c, item->as.suggestion);
        return;
    case ITEM_CALL:
        call_run(c, item->as.call);
        return;
    case ITEM_JOBS:
        pool_jobs_step(c, item->as.jobs);
        return;
    case ITEM_POSTING:
        posting_run(c, item->as.posting);
        return;
    case ITEM_REGISTERED:
        model_registration_step(c, item->as.registered);
        return;
    case ITEM_COLLECTING:
    case ITEM_COLLECTED:
        collector_step(c->collector, item);
        return;
    case ITEM_SHUTDOWN:
        step_shutdown(c, item->flag);
        return;
    case ITEM_DISK:
        step_disk(c, item->flag);
        return;
    }
    UNREACHABLE();
}

static void item_fini(const struct item *item)
{
    if (item->kind == ITEM_SUGGESTED) {
        suggestion_destroy(item->as.suggestion);
    } else if (item->kind == ITEM_CALL) {
        call_destroy(item->as.call);
    } else if (item->kind == ITEM_JOBS) {
        pool_jobs_answer_destroy(item->as.jobs);
    } else if (item->kind == ITEM_REGISTERED) {
        registered_destroy(item->as.registered);
    }
}

static void on_failed(void *ctx, const struct err *cause);

static void load_curves(struct coordinator *c)
{
    struct err err;
    if (wiring_load_curves(c->engine, c->home, &err) != ERR_OK) {
        on_failed(c, &err);
    }
}

/* Works off what was in the inbox when it began. After a failure of the store nothing
 * is stepped any more: memory must not run ahead of what can be written. */
static void run_items(struct coordinator *c)
{
    struct inbox filled = c->inbox;
    c->inbox = c->current;
    c->current = filled;
    for (size_t i = 0; i < c->current.items.len; i++) {
        const struct item *item = &c->current.items.ptr[i];
        if (!c->failed) {
            item_run(c, item);
            load_curves(c);
        } else if (item->kind == ITEM_CALL) {
            call_refuse(item->as.call);
        } else if (item->kind == ITEM_POSTING) {
            posting_refuse(item->as.posting);
        }
        item_fini(item);
    }
    inbox_reset(&c->current);
}

static void tick(struct coordinator *c)
{
    struct mono due;
    if (!c->failed && engine_deadline(c->engine, &due) && !mono_before(c->now, due)) {
        struct event event = coordinator_event(c, EV_TICK, 0);
        coordinator_step(c, &event);
    }
}

static void commit_start(struct coordinator *c)
{
    struct store_batch batch = { .created = &c->new_experiments,
                                 .policy = &c->policy.written };
    if (c->failed || c->committing) {
        removals_unblock(c);
        return;
    }
    c->outbox_sealed = outbox_seal(c->outbox, COORDINATOR_BATCH_MAX, &batch.records,
                                   &batch.records_len);
    batch.ops_len = tracking_seal(&c->tracking, &batch.ops);
    batch.removal = removals_seal(c);
    if (c->outbox_sealed || batch.ops_len > 0 || batch.removal != NULL) {
        c->committing = true;
        c->commits++;
        c->records += batch.records_len;
        store_thread_commit(c->store, &batch);
    }
}

static void on_deadline(uv_timer_t *timer)
{
    coordinator_wake(timer->data);
}

/* The timer may be early (a lease was renewed): the round it causes sets it again. */
static void deadline_arm(struct coordinator *c)
{
    struct mono due;
    if (c->failed || c->phase != PHASE_RUN || !engine_deadline(c->engine, &due)) {
        return;
    }
    if (uv_is_active((uv_handle_t *)&c->deadline)
        && !mono_before(due, c->deadline_at)) {
        return;
    }
    int64_t ms = mono_until_ms(due, clock_mono());
    uv_update_time(c->loop);
    uv_timer_start(&c->deadline, on_deadline, ms > 0 ? (uint64_t)ms : 1, 0);
    c->deadline_at = due;
}

/* An effect wrote something after the last commit had begun, or instead of one. */
static bool has_unwritten(const struct coordinator *c)
{
    /* An effect may add another one, as the end of a sweep does for its holder. */
    return !c->failed
           && ((!c->committing && c->tracking.open.len > 0) || c->effects.list.len > 0);
}

void coordinator_round(struct coordinator *c)
{
    if (c->in_round) {
        return;
    }
    c->in_round = true;
    unsigned rounds = 0;
    do {
        c->now = clock_mono();
        c->wall = clock_wall();
        run_items(c);
        tick(c);
        outbox_add(c->outbox, &c->effects);
        commit_start(c);
        effects_run(c);
        rounds++;
    } while ((c->inbox.items.len > 0 || has_unwritten(c))
             && rounds < COORDINATOR_ROUNDS_MAX);
    deadline_arm(c);
    c->in_round = false;
}

/* ---- the store's thread ---- */

static void on_committed(void *ctx)
{
    struct coordinator *c = ctx;
    c->committing = false;
    coordinator_policy_replace(c);
    sweep_experiments_move(&c->new_experiments, &c->experiments);
    if (c->outbox_sealed) {
        outbox_committed(c->outbox);
    }
    if (c->offloader != NULL) { /* runs may have got files, or let go of some */
        offloader_kick(c->offloader);
    }
    notices_send_models(c);
    registry_webhooks_committed(c->webhooks);
    tracking_committed(&c->tracking);
    removals_committed(c);
    for (size_t i = 0; i < c->pages.len; i++) {
        c->http_ops->committed(c->pages.ptr[i]);
    }
    coordinator_wake(c);
}

static void on_disk(void *ctx, enum disk_state state, const struct err *err)
{
    struct coordinator *c = ctx;
    bool full = state != DISK_OK;
    /* Commands print the state that their polls return. */
    enum log_level level = c->holds.is_on_demand ? LOG_LEVEL_INFO
                           : full                ? LOG_LEVEL_ERROR
                                                 : LOG_LEVEL_WARN;
    char quoted[ERR_MSG_SIZE * 2];
    const char *reason = state == DISK_BLOCKED ? err->msg : FULL_CAUSE "; " FULL_REMEDY;
    if (state > c->disk) {
        COORDINATOR_LOG(c, level, "disk_full", "home=%s reason=%s", c->home,
                        log_quote(str_from(reason), quoted, sizeof quoted));
    } else if (!full) {
        COORDINATOR_LOG(c, level, "disk_ok", "home=%s", c->home);
    }
    c->disk = state;
    inbox_add(&c->inbox, (struct item){ .kind = ITEM_DISK, .flag = full });
    coordinator_wake(c);
}

/* Nothing more can be stored: the owner and the commands are notified. */
static void on_failed(void *ctx, const struct err *cause)
{
    struct coordinator *c = ctx;
    struct err err = *cause;
    char quoted[ERR_MSG_SIZE * 2];
    (void)owner_explain(c->home, HOME_NAMES, err.code, &err);
    COORDINATOR_LOG(c, LOG_LEVEL_ERROR, "store_failed", "reason=%s",
                    log_quote(str_from(err.msg), quoted, sizeof quoted));
    c->failed = true;
    holds_fail(c, &err);
    coordinator_wake(c);
    if (c->cb.on_fatal != NULL && c->phase == PHASE_RUN) {
        c->cb.on_fatal(c->ctx, &err);
    }
}

static void on_trouble(void *ctx, const struct err *err)
{
    struct coordinator *c = ctx;
    char quoted[ERR_MSG_SIZE * 2];
    COORDINATOR_LOG(c, LOG_LEVEL_WARN, "checkpoint_failed", "reason=%s",
                    log_quote(str_from(err->msg), quoted, sizeof quoted));
}

static enum err_code
open_store_thread(struct coordinator *c, struct store *store, struct err *err)
{
    struct store_thread_config config = { .loop = c->loop,
                                          .cb = { .committed = on_committed,
                                                  .disk = on_disk,
                                                  .failed = on_failed,
                                                  .trouble = on_trouble },
                                          .ctx = c };
    return store_thread_start(&config, store, &c->store, err);
}

static struct policy *current_policy(void *ctx)
{
    return coordinator_policy(ctx);
}

static void on_query_done(
    void *ctx, uint64_t peer, uint64_t id, enum err_code code, char *text, size_t len)
{
    struct coordinator *c = ctx;
    struct session *session = sessions_find(&c->sessions, peer);
    if (session != NULL) {
        session->requests_open--;
        replies_add(session, id, code, text, len);
    } else {
        mem_free(text);
    }
    coordinator_wake(c);
}

static void on_download_answer(void *ctx, uint64_t peer, uint8_t *data, size_t len)
{
    struct coordinator *c = ctx;
    struct session *session = sessions_find(&c->sessions, peer);
    if (session != NULL) {
        IGNORE_ERR(session_send(session, data, len),
                   "the agent asks again when it hears nothing");
    } else {
        mem_free(data);
    }
    if (c->phase != PHASE_RUN) {
        coordinator_wake(c);
    }
}

/* ---- files of agents ---- */

static void on_no_room(void *ctx, const char *why)
{
    struct coordinator *c = ctx;
    char quoted[ERR_MSG_SIZE * 2];
    /* Commands have reported the full disk. */
    bool is_known = c->holds.is_on_demand && c->disk != DISK_OK;
    COORDINATOR_LOG(c, is_known ? LOG_LEVEL_INFO : LOG_LEVEL_WARN, "artifact_refused",
                    "reason=%s", log_quote(str_from(why), quoted, sizeof quoted));
}

static void on_bucket(void *ctx, const char *why, uint64_t files, uint64_t bytes)
{
    struct coordinator *c = ctx;
    char quoted[ERR_MSG_SIZE * 2];
    if (why == NULL) {
        COORDINATOR_LOG(c, LOG_LEVEL_WARN, "bucket_ok", "home=%s", c->home);
        return;
    }
    COORDINATOR_LOG(c, LOG_LEVEL_WARN, "bucket_away",
                    "reason=%s waiting_files=%llu waiting_bytes=%llu",
                    log_quote(str_from(why), quoted, sizeof quoted),
                    (unsigned long long)files, (unsigned long long)bytes);
}

static void open_bucket(struct coordinator *c)
{
    AUTO_FREE char *address = offloaded_address(c->home);
    struct offloader_config config = { .loop = c->loop,
                                       .home = c->home,
                                       .home_id = c->home_id,
                                       .on_error = on_bucket,
                                       .ctx = c };
    if (address != NULL) {
        c->offloader = offloader_create(&config);
        c->s3_reads = s3_reads_create(c->loop, c->home, on_query_done, c);
    }
}

static void on_upload_ended(void *ctx)
{
    coordinator_wake(ctx);
}

static struct uploads *make_uploads(struct coordinator *c, uint64_t quota_bytes)
{
    struct uploads_config config = { .loop = c->loop,
                                     .home = c->home,
                                     .quota_bytes = quota_bytes,
                                     .quotas = holds_quotas,
                                     .drains = c->offloader != NULL,
                                     .answer = agent_claims_respond,
                                     .sender = agent_claims_sender,
                                     .no_room = on_no_room,
                                     .trial_file = staging_on_trial_file,
                                     .defers = staging_defers,
                                     .ended = on_upload_ended,
                                     .ctx = c };
    return uploads_create(&config);
}

/* ---- closing ---- */

static void coordinator_free(struct coordinator *c)
{
    tracking_fini(&c->tracking); /* the writer has ended: nobody else looks at them */
    mem_free(c->removals.removal);
    vec_destroy_all(&c->pages, c->http_ops->destroy);
    holds_fini(c);
    coordinator_policy_close(c);
    uploads_destroy(c->uploads);
    outbox_destroy(c->outbox);
    effects_fini(&c->effects);
    engine_destroy(c->engine);
    for (size_t i = 0; i < c->inbox.items.len; i++) {
        item_fini(&c->inbox.items.ptr[i]);
    }
    inbox_fini(&c->inbox);
    inbox_fini(&c->current);
    sessions_fini(&c->sessions);
    codec_decoder_destroy(c->decoder);
    downloads_destroy(c->downloads);
    wire_fini(&c->wire);
    sweep_experiments_fini(&c->experiments);
    sweep_experiments_fini(&c->new_experiments);
    map_u64_fini(&c->pending);
    map_u64_fini(&c->rejected_uids);
    mem_free(c->home);
    mem_free(c->blobs_dir);
    mem_free(c->home_id);
    mem_free(c->ipc_endpoint);
    mem_free(c->keys_dir);
    for (size_t i = 0; i < LINK_NR; i++) {
        mem_free(c->links[i].address);
    }
    join_requests_drop(c);
    mem_free(c);
}

static void handle_done(struct coordinator *c)
{
    c->handles_open--;
    if (c->handles_open > 0) {
        return;
    }
    void (*closed)(void *) = c->closed;
    void *ctx = c->closed_ctx;
    COORDINATOR_LOG(c, LOG_LEVEL_INFO, "closed",
                    "commits=%llu records=%llu sent=%llu uploaded=%llu",
                    (unsigned long long)c->commits, (unsigned long long)c->records,
                    (unsigned long long)downloads_sent_bytes(c->downloads),
                    (unsigned long long)c->uploaded_bytes);
    coordinator_free(c);
    if (closed != NULL) {
        closed(ctx);
    }
}

static void on_handle_closed(uv_handle_t *handle)
{
    handle_done(handle->data);
}

static void on_part_closed(void *ctx)
{
    handle_done(ctx);
}

static bool is_flushed(const struct coordinator *c)
{
    bool written =
        outbox_open_len(c->outbox) == 0 && !c->committing && c->tracking.open.len == 0;
    return c->inbox.items.len == 0 && (c->failed || c->disk == DISK_BLOCKED || written);
}

/* Moves closing on as far as it goes now. */
static void close_step(struct coordinator *c)
{
    if (c->phase == PHASE_FLUSH && coordinator_stop_pages(c)
        && collector_finish(c->collector) && is_flushed(c) && !holds_await_clients(c)
        && registry_webhooks_finish(c->webhooks)) {
        c->phase = PHASE_WORKERS;
        effects_drop_pending(c);
        queries_cancel(&c->queries);
        downloads_cancel(c->downloads);
        uploads_cancel(c->uploads);
        hasher_cancel(c->hasher);
        queries_cancel(&c->packages);
        dispatch_farewell(c);
        sessions_fini(&c->sessions);
        links_close(c);
    }
    if (c->phase == PHASE_WORKERS && c->links_open == 0 && c->works == 0
        && c->queries.running == 0 && c->packages.running == 0
        && downloads_running(c->downloads) == 0 && uploads_running(c->uploads) == 0) {
        c->phase = PHASE_HANDLES;
        queries_fini(&c->queries);
        queries_fini(&c->packages);
        c->uploaded_bytes = uploads_received_bytes(c->uploads);
        uploads_destroy(c->uploads);
        c->uploads = NULL;
        hasher_destroy(c->hasher);
        c->handles_open = 9;
        staging_close(c->staging, on_part_closed);
        registry_webhooks_close(c->webhooks, on_part_closed, c);
        batch_system_close(c->batch_system, on_part_closed, c);
        for (size_t i = 0; i < c->holds.list.len; i++) {
            hold_tasks_take_back(c, c->holds.list.ptr[i]);
        }
        notifier_close(c->notifier, on_part_closed, c);
        if (c->collector != NULL) {
            c->handles_open++;
            collector_close(c->collector, on_part_closed, c);
        }
        if (c->offloader != NULL) {
            c->handles_open += 2;
            offloader_close(c->offloader, on_part_closed, c);
            s3_reads_close(c->s3_reads, on_part_closed, c);
            c->offloader = NULL;
            c->s3_reads = NULL;
        }
        for (size_t i = 0; i < c->pages.len; i++) {
            c->handles_open++;
            c->http_ops->close(c->pages.ptr[i], on_part_closed, c);
        }
        uv_close((uv_handle_t *)&c->holds.timer, on_handle_closed);
        store_thread_close(c->store, on_part_closed, c);
        uv_close((uv_handle_t *)&c->idle, on_handle_closed);
        uv_close((uv_handle_t *)&c->check, on_handle_closed);
        uv_close((uv_handle_t *)&c->deadline, on_handle_closed);
    }
}

static void on_check(uv_check_t *check)
{
    struct coordinator *c = check->data;
    if (!uv_is_active((uv_handle_t *)&c->idle)) {
        return;
    }
    if (c->phase <= PHASE_FLUSH) {
        coordinator_round(c);
    }
    if ((c->inbox.items.len == 0 && !has_unwritten(c)) || c->phase > PHASE_FLUSH) {
        uv_idle_stop(&c->idle);
    }
    if (c->phase != PHASE_RUN) {
        close_step(c);
    }
}

void coordinator_close(struct coordinator *c,
                       void (*closed)(void *ctx),
                       void *closed_ctx)
{
    ASSERT(c->phase == PHASE_RUN);
    c->phase = PHASE_FLUSH;
    c->closed = closed;
    c->closed_ctx = closed_ctx;
    coordinator_wake(c);
}

/* ---- opening ---- */

static void on_replay_warning(void *ctx, const struct err *err)
{
    struct coordinator *c = ctx;
    char quoted[ERR_MSG_SIZE * 2];
    COORDINATOR_LOG(c, LOG_LEVEL_WARN, "sweep_set_aside", "reason=%s",
                    log_quote(str_from(err->msg), quoted, sizeof quoted));
}

static enum err_code open_engine(struct coordinator *c,
                                 const struct coordinator_config *config,
                                 struct store *store,
                                 struct err *err)
{
    struct wiring_options options = { .lease_ms = c->wire.lease_ms,
                                      .user_slots = config->user_slots,
                                      .is_on_demand = config->is_on_demand,
                                      .samplers = config->samplers,
                                      .warn = on_replay_warning,
                                      .warn_ctx = c };
    c->home_id = mem_strdup(store_home_id(store));
    c->wire.home_id = c->home_id;
    c->wire.home = c->home;
    c->wire.inherited_sweeps = home_inherited_sweeps(c->home);
    c->wire.experiments = &c->experiments;
    enum err_code code = sweep_experiments_load(store, &c->experiments, err);
    return code == ERR_OK ? wiring_engine(store, &options, &c->engine, err) : code;
}

static void handles_init(struct coordinator *c)
{
    int rc = uv_idle_init(c->loop, &c->idle);
    ASSERT(rc == 0);
    c->idle.data = c;
    rc = uv_timer_init(c->loop, &c->deadline);
    ASSERT(rc == 0);
    c->deadline.data = c;
    rc = uv_check_init(c->loop, &c->check);
    ASSERT(rc == 0);
    c->check.data = c;
    rc = uv_check_start(&c->check, on_check);
    ASSERT(rc == 0);
    uv_unref((uv_handle_t *)&c->check);
}

static struct coordinator *coordinator_new(const struct coordinator_config *config,
                                           char *home_taken)
{
    struct coordinator *c = mem_alloc(sizeof *c);
    int64_t lease_ms =
        config->lease_ms > 0 ? config->lease_ms : COORDINATOR_LEASE_MS_DEFAULT;
    c->loop = config->loop;
    list_init(&c->join_requests);
    c->home = home_taken;
    c->blobs_dir = fsx_path_join(home_taken, "blobs");
    c->wire.blobs_dir = c->blobs_dir;
    c->downloads = downloads_create(c->loop, c->blobs_dir, on_download_answer, c);
    c->log_level_max = config->log_level_max;
    c->holds.is_on_demand = config->is_on_demand;
    c->holds.own.warnings = json_array();
    c->http_ops = config->http_ops;
    c->artifact_quota_bytes = config->artifact_quota_bytes;
    c->cb = config->cb;
    c->ctx = config->ctx;
    c->wire.lease_ms = lease_ms > UINT32_MAX ? UINT32_MAX : (uint32_t)lease_ms;
    c->outbox = outbox_create();
    c->decoder = codec_decoder_create(MSG_FROM_AGENT | MSG_FROM_CLIENT);
    return c;
}

enum err_code coordinator_create(const struct coordinator_config *config,
                                 struct coordinator **out,
                                 struct err *err)
{
    struct store *store = NULL;
    char *home = NULL;
    enum err_code code = store_open(config->home, &store, err);
    if (code != ERR_OK) {
        return code;
    }
    store_limit_logs(store, config->log_limit_bytes);
    store_clean_logs(store, config->log_age_ms);
    code = fsx_real_path(config->home, &home, err);
    if (code != ERR_OK) {
        store_close(store);
        return code;
    }
    struct coordinator *c = coordinator_new(config, home);
    coordinator_policy_open(c, store);
    code = open_engine(c, config, store, err);
    if (code == ERR_OK && config->artifacts != NULL) {
        code = bucket_choose(c->home, c->home_id, config->artifacts, err);
    }
    if (code == ERR_OK) {
        code = links_open(c, config, store, err);
    }
    if (code == ERR_OK && config->http != NULL) {
        code = coordinator_open_page(c, config, err);
    }
    if (code == ERR_OK) {
        code = open_store_thread(c, store, err);
    }
    if (code != ERR_OK) {
        links_abandon(c);
        store_close(store);
        coordinator_free(c);
        return code;
    }
    handles_init(c);
    queries_init(&c->queries, c->loop, c->home, on_query_done, current_policy, c);
    open_bucket(c);
    c->uploads = make_uploads(c, config->artifact_quota_bytes);
    queries_init(&c->packages, c->loop, c->home, on_query_done, current_policy, c);
    c->packages.quota_bytes = config->artifact_quota_bytes;
    notices_open(c);
    c->webhooks = registry_webhooks_open(c);
    pool_jobs_open(c);
    holds_open(c, config, store_marks(store));
    c->hasher = hasher_create(c);
    c->staging = staging_open(c);
    inbox_add(&c->inbox, (struct item){ .kind = ITEM_START });
    c->collector = collector_open(c, config->pools.access);
    coordinator_wake(c);
    if (c->pages.len > 0) {
        c->http_ops->run(c->pages.ptr[0]);
    }
    *out = c;
    return ERR_OK;
}

/* ---- for the owner ---- */

void coordinator_shutdown(struct coordinator *c, bool drain)
{
    inbox_add(&c->inbox, (struct item){ .kind = ITEM_SHUTDOWN, .flag = drain });
    coordinator_wake(c);
}

const char *coordinator_home_id(const struct coordinator *c)
{
    return c->home_id;
}

enum err_code coordinator_find_sweep(const struct coordinator *c,
                                     const char *ref,
                                     uint32_t *sweep_out,
                                     struct err *err)
{
    return engine_find_sweep(c->engine, ref, sweep_out, err);
}

void coordinator_summary(const struct coordinator *c,
                         uint32_t sweep,
                         struct sweep_summary *summary_out)
{
    engine_summary(c->engine, sweep, summary_out);
}

size_t coordinator_agents_connected(const struct coordinator *c)
{
    return engine_agents_connected(c->engine);
}

size_t coordinator_attempts_live(const struct coordinator *c)
{
    return engine_attempts_live(c->engine);
}
