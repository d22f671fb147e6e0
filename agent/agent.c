/* SPDX-License-Identifier: Apache-2.0 */
/* agent.c – the agent's shell: gives the core events with their time and has its
 * effects carried out.
 *
 * Owns: everything of the process's agent: core, spool, trials, helper, sockets, timer.
 * Knows: how they are wired.
 * Does not know: what to do next; the core says so. */
#include "agent/agent_internal.h"
#include "agent/process/predecessor.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/helper/stale_copies.h"
#include "agent/host_dir.h"
#include "agent/identity.h"
#include "agent/internal.h"
#include "agent/prepare/fetch.h"
#include "agent/prepare/programs.h"
#include "agent/programs.h"
#include "agent/usage.h"
#include "agent/wire.h"
#include "base/limits.h"
#include "base/minmax.h"
#include "base/owned.h"
#include "base/sys/cache_root.h"
#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "base/sys/lazy.h"
#include "base/sys/log.h"
#include "core/internal_sweep.h"
#include "core/spec/sweep_spec.h"
#include "proto/peer_version.h"
#include "proto/wire/wire.h"

#define SPOOL_BYTES_DEFAULT ((uint64_t)1024 * 1024 * 1024)

#define UPKEEP_MS           500
#define SHUTDOWN_MS_DEFAULT 5000
#define NO_TIMER            INT64_MAX

extern char **environ;

/* ---- steps ------------------------------------------------------------------------
 */

char *agent_path(const struct agent *agent, const char *folder, const char *name)
{
    return mem_printf("%s/%s/%s", agent->work_dir, folder, name);
}

char *attempt_name(const struct run_id *run_id, uint32_t attempt)
{
    return mem_printf("%s-%u", run_id->hex, attempt);
}

static void on_timer(uv_timer_t *timer)
{
    struct agent *agent = timer->data;
    agent->timer_at = NO_TIMER;
    struct agent_event event = { .kind = AGENT_EV_TIMER };
    agent_feed(agent, &event);
}

static void timer_arm(struct agent *agent, struct mono now)
{
    struct mono at;
    if (agent->exited || !agent_core_deadline(agent->core, &at)) {
        if (agent->timer_at != NO_TIMER) {
            uv_timer_stop(&agent->timer);
            agent->timer_at = NO_TIMER;
        }
        return;
    }
    if (at.ns != agent->timer_at) {
        agent->timer_at = at.ns;
        uv_timer_start(&agent->timer, on_timer, (uint64_t)mono_until_ms(at, now), 0);
    }
}

void agent_feed_one(struct agent *agent, struct agent_event *event)
{
    ASSERT(!agent->stepping);
    agent->stepping = true;
    event->now = clock_mono();
    event->wall = clock_wall();
    struct agent_event masked = *event;
    struct masked_texts texts = { .first = NULL };
    secrets_mask_event(agent, &masked, &texts);
    agent_step(agent->core, &masked, &agent->effects);
    for (size_t i = 0; i < agent->effects.items.len; i++) {
        agent_carry_out(agent, &agent->effects.items.ptr[i]);
    }
    agent_effects_reset(&agent->effects);
    masked_texts_fini(&texts);
    mem_free(mem_take(&agent->packed));
    agent->stepping = false;
}

static void on_later(uv_idle_t *idle)
{
    struct agent *agent = idle->data;
    uv_idle_stop(idle);
    agent_tell(agent,
               agent->failure.code == ERR_OK ? AGENT_NOTICE_EXITED
                                             : AGENT_NOTICE_FAILED,
               agent->failure.msg);
}

void agent_fail(struct agent *agent, const struct err *err)
{
    if (!agent->exit_told && !agent->closing) {
        agent->exit_told = true;
        agent->failure = *err;
        uv_idle_start(&agent->later, on_later);
    }
}

static void feed_failure(struct agent *agent)
{
    struct start_failure failure = vec_pop(&agent->failures);
    struct agent_event failed = { .kind = AGENT_EV_EXEC_FAILED,
                                  .serial = failure.serial };
    failed.as.exec_failed =
        (struct agent_ev_exec_failed){ .cause = failure.cause,
                                       .never = failure.code == ERR_CLOSED,
                                       .full = failure.code == ERR_FULL,
                                       .taken = failure.code == ERR_AGAIN,
                                       .gone = failure.gone };
    agent_feed_one(agent, &failed);
    mem_free(failure.cause);
}

static void on_upkeep(uv_timer_t *timer)
{
    struct agent *agent = timer->data;
    work_dir_upkeep(agent);
    gpu_claims_upkeep(&agent->gpu_claims);
    gpu_monitor_poll(agent);
    recovery_poll(agent);
    publisher_poll(agent->publisher);
    outputs_poll(agent);
    trial_resume_poll(agent);
    trial_socket_poll(agent);
}

void agent_feed(struct agent *agent, struct agent_event *event)
{
    struct agent_event news;
    if (event->kind == AGENT_EV_POINTS) {
        trial_note_points(map_u64_get(&agent->trials, event->serial),
                          &event->as.points);
    }
    if (event->kind == AGENT_EV_NOTE && event->as.note.kind == NOTE_PARAM) {
        logged_param_check(map_u64_get(&agent->trials, event->serial),
                           event->as.note.name, event->as.note.value);
    }
    agent_feed_one(agent, event);
    for (;;) {
        if (agent->failures.len > 0) {
            feed_failure(agent);
        } else if (preparations_next(&agent->preparer, &news)) {
            agent_feed_one(agent, &news);
        } else {
            break;
        }
    }
    while (agent->lost.len > 0) {
        struct blob_hash hash = vec_pop(&agent->lost);
        struct agent_event lost = { .kind = AGENT_EV_BLOB_HAVE };
        lost.as.blob_have =
            (struct msg_blob_have){ .hash = hash.hex, .refused = ERR_NOTFOUND };
        agent_feed_one(agent, &lost);
    }
    timer_arm(agent, event->now);
    if (agent->peer == 0 && event->kind == AGENT_EV_EXITED) {
        publisher_poll(agent->publisher);
    }
    if (agent->exited && !agent->exit_told) {
        agent->exit_told = true;
        uv_idle_start(&agent->later, on_later);
    }
}

/* ---- messages ---------------------------------------------------------------------
 */

static void on_sweep(struct agent *agent, const struct codec_message *message)
{
    struct msg_sweep said = wire_read_sweep(message->env->sweep);
    struct sweep_file *file = sweep_file_create(&said, agent->samplers, agent->pruners);
    sweep_file_unref(
        map_u64_set(&agent->sweeps, sweep_file_key(file->sweep, file->revision), file));
    host_dir_note_sweep(agent->work_dir, file->sweep_id);
    if (file->error != NULL) {
        log_warn("sweep.unusable", "sweep=%u reason=\"%s\"", file->sweep, file->error);
    }
    struct agent_event event = { .kind = AGENT_EV_SWEEP };
    event.as.sweep = (struct agent_ev_sweep){ .sweep = file->sweep,
                                              .revision = file->revision,
                                              .prepare = true,
                                              .error = file->error };
    if (file->error == NULL) {
        event.as.sweep.grace_ms = file->spec->run.grace_ms;
        event.as.sweep.time_limit_ms = file->spec->run.time_limit_ms;
        event.as.sweep.checkpoints = file->spec->run.checkpoint != CHECKPOINT_NONE;
        event.as.sweep.keeps_files =
            event.as.sweep.checkpoints || file->keeps_work_files
            || file->keeps_checkpoints || file->spec->artifacts_len > 0;
        event.as.sweep.advisory = file->spec->stop_advisory;
        event.as.sweep.resources = file->spec->run.resources;
        event.as.sweep.has_workers =
            internal_sweep_has_workers(file->spec->name, said.spec);
        event.as.sweep.parallel = file->spec->run.parallel;
    }
    agent_feed(agent, &event);
}

static void on_blob_data(struct agent *agent, const struct codec_message *message)
{
    struct msg_blob_data piece = wire_read_blob_data(message->env->blob_data);
    fetches_take(&agent->preparer.fetcher, piece.hash, piece.offset,
                 str_from_n((const char *)piece.data, piece.len), piece.error);
}

/* Forwarded requests are numbered from 1. */
#define VERSION_REQUEST_ID 0

static void on_reply(struct agent *agent, const struct codec_message *message)
{
    const Winnow__Reply *reply = message->env->reply;
    AUTO_JSON json_t *version = nullptr;
    struct err err = {};
    if (reply->id != VERSION_REQUEST_ID) {
        tracking_on_reply(agent->tracking, reply);
    } else if (json_parse((const char *)reply->data.data, reply->data.len, &version,
                          nullptr)
                   == ERR_OK
               && coordinator_check_version(version, &err) != ERR_OK) {
        agent_fail(agent, &err);
    }
}

static void to_core(struct agent *agent, const struct codec_message *message)
{
    struct wire_in in;
    if (wire_read(message, &in)) {
        agent_feed(agent, &in.event);
        tracking_go_on(agent->tracking);
        trial_socket_poll(agent);
    } else {
        log_warn("message.unusable", "type=%s", msg_name(message->type));
    }
    wire_in_fini(&in);
}

/* All releases up to 0.7.0 speak one protocol, so it does not tell them apart. */
static void on_welcome(struct agent *agent, const struct codec_message *message)
{
    if (message->env->version < CODEC_VERSION) {
        Winnow__Envelope env;
        Winnow__Request request;
        uint8_t *data = nullptr;
        size_t len = 0;
        codec_init_request(&env, &request);
        request.verb = unconst("version");
        if (codec_pack(&env, &data, &len, nullptr) == ERR_OK) {
            agent_send(agent, data, len);
        }
    }
    to_core(agent, message);
}

static void on_drain(struct agent *agent, const struct codec_message *)
{
    agent_tell(agent, AGENT_NOTICE_TRIALS,
               "accepting no more trials: they would not finish within this job's time "
               "limit");
    agent_feed(agent, &(struct agent_event){ .kind = AGENT_EV_SHUTDOWN });
}

#define on_hello_wanted to_core
#define on_refuse       to_core
#define on_assign       to_core
#define on_stop         to_core
#define on_ack          to_core
#define on_log_ack      to_core
#define on_limits       to_core
#define on_drop         to_core
#define on_posted       to_core
#define on_blob_have    to_core

/* A message of the coordinator without a handler does not compile. */
#define HANDLER_COORDINATOR(name) on_##name
#define HANDLER_AGENT(name)       NULL
#define HANDLER_CLIENT(name)      NULL
#define MESSAGE(name, NAME, Type, from, session, bytes_max)                            \
    [MSG_##NAME] = HANDLER_##from(name),
static void (*const HANDLERS[MSG_TYPE_NR])(struct agent *agent,
                                           const struct codec_message *message) = {
#include "proto/messages.def"
};
#undef MESSAGE

static void
on_recv(void *ctx, uint64_t peer, const uint8_t *data, size_t len, const char *)
{
    struct agent *agent = ctx;
    struct codec_message message;
    struct err err = {};
    if (peer != agent->peer) {
        return;
    }
    if (codec_decode(agent->decoder, data, len, &message, &err) != ERR_OK) {
        log_warn("message.bad", "reason=\"%s\"", err.msg);
        return;
    }
    HANDLERS[message.type](agent, &message);
}

static void on_peer_up(void *ctx, uint64_t peer)
{
    struct agent *agent = ctx;
    agent->peer = peer;
    if (!agent->gpus.delays_hello) {
        agent_feed(agent, &(struct agent_event){ .kind = AGENT_EV_PEER_UP });
    }
}

/* Nobody takes the logs any more: they must outlive this process. */
static void logs_spill(struct agent *agent)
{
    size_t pos = 0;
    void *trial = NULL;
    while (map_u64_next(&agent->trials, &pos, NULL, &trial)) {
        trial_log_spill(&((struct trial *)trial)->log);
    }
}

static void peer_forget(struct agent *agent)
{
    agent->peer = 0;
    logs_spill(agent);
    tracking_on_peer_down(agent->tracking);
    struct agent_event event = { .kind = AGENT_EV_PEER_DOWN };
    agent_feed(agent, &event);
}

static void on_peer_down(void *ctx, uint64_t peer)
{
    struct agent *agent = ctx;
    if (peer != agent->peer) {
        return;
    }
    peer_forget(agent);
    if (agent->notice != NULL) {
        agent->notice(agent->notice_ctx, AGENT_NOTICE_DISCONNECTED,
                      "connection to the coordinator lost");
    }
}

static void on_trouble(void *ctx, enum err_code, const char *text)
{
    struct agent *agent = ctx;
    if (agent->notice != NULL) {
        agent->notice(agent->notice_ctx, AGENT_NOTICE_TROUBLE, text);
    }
}

const struct transport_callbacks *agent_transport_callbacks(void)
{
    static const struct transport_callbacks callbacks = { .recv = on_recv,
                                                          .peer_up = on_peer_up,
                                                          .peer_down = on_peer_down,
                                                          .trouble = on_trouble };
    return &callbacks;
}

void agent_restrict(struct agent *agent, const char *holder)
{
    ASSERT(agent->transport == NULL && agent->holder == NULL);
    agent->holder = mem_strdup(holder);
}

void agent_start(struct agent *agent, struct transport *transport)
{
    ASSERT(agent->transport == NULL);
    agent->transport = transport;
    uv_timer_start(&agent->upkeep, on_upkeep, UPKEEP_MS, UPKEEP_MS);
}

void agent_reconnect(struct agent *agent, struct transport *transport)
{
    transport_close(agent->transport, NULL, NULL);
    agent->transport = transport;
    if (agent->peer != 0) {
        peer_forget(agent);
    }
}

void agent_shutdown(struct agent *agent, enum agent_shutdown how)
{
    struct agent_event event = { .kind = AGENT_EV_SHUTDOWN };
    agent->leaving = how == AGENT_SHUTDOWN_NOW;
    event.as.shutdown_now = how == AGENT_SHUTDOWN_NOW;
    event.linger = how == AGENT_SHUTDOWN_LINGER;
    agent_feed(agent, &event);
}

void agent_note_time_limit(struct agent *agent, struct mono start)
{
    agent->whole_job_start = start;
}

static size_t count_programs(const struct agent *agent)
{
    size_t count = 0;
    size_t pos = 0;
    for (void *item = NULL; map_u64_next(&agent->trials, &pos, NULL, &item);) {
        const struct trial *trial = item;
        count += trial->started_at.ns != 0 && !trial->gone;
    }
    return count;
}

void agent_status(const struct agent *agent, struct agent_status *status_out)
{
    struct agent_core_counts counts;
    agent_core_counts(agent->core, &counts);
    *status_out = (struct agent_status){
        .agent_id = agent_core_identity(agent->core)->agent_id,
        .work_dir = agent->work_dir,
        .boot = agent->boot,
        .slots = agent->slots,
        .resources = &agent->resources,
        .nodes = agent->nodes.names,
        .unbound = agent->unbound.code != ERR_OK ? agent->unbound.msg : NULL,
        .running = counts.occupied,
        .held = counts.held,
        .files = counts.blobs,
        .is_uploading = counts.is_uploading,
        .programs = count_programs(agent),
        .lease_ms = counts.lease_ms,
        .ready = counts.ready
    };
}

enum agent_results agent_results(const struct agent *agent)
{
    if (agent->publisher == NULL || !publisher_has_results(agent->publisher)) {
        return AGENT_RESULTS_DELIVERED;
    }
    return publisher_is_behind(agent->publisher) ? AGENT_RESULTS_HELD
                                                 : AGENT_RESULTS_PUBLISHED;
}

/* ---- end --------------------------------------------------------------------------
 */

static void agent_free(struct agent *agent)
{
    void (*closed)(void *) = agent->closed;
    void *ctx = agent->closed_ctx;
    if (agent->results_out != NULL) {
        *agent->results_out = agent_results(agent);
    }
    publisher_destroy(agent->publisher);
    size_t pos = 0;
    void *value = NULL;
    while (map_u64_next(&agent->sweeps, &pos, NULL, &value)) {
        sweep_file_unref(value);
    }
    vec_free_members(&agent->failures, cause);
    vec_fini(&agent->lost);
    map_u64_fini(&agent->sweeps);
    write_watches_fini(&agent->write_watches);
    in_place_fini(&agent->in_place);
    map_u64_fini(&agent->trials);
    map_str_fini(&agent->by_name);
    agent_effects_fini(&agent->effects);
    agent_core_destroy(agent->core);
    spool_close(agent->spool);
    depot_close(agent->depot);
    scratch_pool_destroy(agent->scratch);
    codec_decoder_destroy(agent->decoder);
    trial_env_fini(&agent->env);
    nodes_fini(&agent->nodes);
    cpu_claim_release(&agent->cpus);
    gpu_claims_fini(&agent->gpu_claims);
    mem_free(agent->variables);
    mem_free(agent->holder);
    groups_close(agent->groups);
    if (agent->lock_fd >= 0 && agent->work_dir != NULL) {
        identity_unlock(agent->work_dir, agent->lock_fd);
    }
    mem_free(agent->io_buf);
    mem_free(agent->packed);
    mem_free(agent->agent_id);
    mem_free(agent->work_dir);
    mem_free(agent->shared_dir);
    mem_free(agent->helper_path);
    preparer_fini(&agent->preparer);
    code_watches_fini(&agent->code_watches);
    mem_free(agent);
    if (closed != NULL) {
        closed(ctx);
    }
}

void agent_part_closed(void *ctx)
{
    struct agent *agent = ctx;
    ASSERT(agent->closing_parts > 0);
    if (--agent->closing_parts == 0) {
        agent_free(agent);
    }
}

static void on_handle_closed(uv_handle_t *handle)
{
    agent_part_closed(handle->data);
}

void agent_close(struct agent *agent, void (*closed)(void *), void *closed_ctx)
{
    ASSERT(!agent->closing);
    agent->closing = true;
    agent->closed = closed;
    agent->closed_ctx = closed_ctx;
    agent->closing_parts = 5;
    if (agent->publisher != NULL) {
        publisher_finish(agent->publisher);
    }
    atomic_store(&agent->hurry, true);
    size_t pos = 0;
    void *value = NULL;
    while (map_u64_next(&agent->trials, &pos, NULL, &value)) {
        agent->closing_parts += trial_close(value) ? 0 : 1;
    }
    recovery_close(agent);
    agent->closing_parts++;
    preparations_close(&agent->preparer);
    helper_link_destroy(agent->helper);
    agent->helper = NULL;
    agent->preparer.host.helper = NULL;
    trial_socket_close(agent);
    if (agent->tracking != NULL) {
        agent->closing_parts++;
        tracking_close(agent->tracking, agent_part_closed, agent);
    }
    if (agent->transport != NULL) {
        agent->closing_parts++;
        transport_close(agent->transport, agent_part_closed, agent);
        agent->transport = NULL;
    }
    if (agent->poller != NULL) {
        poller_remove(agent->poller, &agent->predecessor);
        agent->closing_parts++;
        poller_close(agent->poller, agent_part_closed, agent);
    }
    follower_close(agent->follower, agent_part_closed, agent);
    gpu_monitor_close(agent);
    uv_close((uv_handle_t *)&agent->timer, on_handle_closed);
    uv_close((uv_handle_t *)&agent->upkeep, on_handle_closed);
    uv_close((uv_handle_t *)&agent->stop_timer, on_handle_closed);
    uv_close((uv_handle_t *)&agent->later, on_handle_closed);
}

/* ---- start ------------------------------------------------------------------------
 */

static enum err_code resources_settle(struct agent *agent,
                                      const struct agent_config *config,
                                      struct err *err)
{
    struct resources_system here = { .asks_driver = !config->expects_no_gpu_trials };
    resources_find(&here, &agent->resources);
    host_dir_take_share(&agent->resources);
    enum err_code code = resources_override(&agent->resources, &config->resources, err);
    if (code == ERR_OK) {
        code = nodes_find(config->nodes, &agent->nodes, err);
    }
    agent->slots = config->slots > 0 ? config->slots : agent->resources.cpus;
    gpu_claims_init(&agent->gpu_claims, "", &agent->resources);
    if (code == ERR_OK && !config->no_bind) {
        IGNORE_ERR(cpu_claim_take(&agent->resources, &agent->cpus, &agent->unbound),
                   "then trials run on any CPU");
    }
    return code;
}

static enum err_code core_make(struct agent *agent,
                               const struct agent_config *config,
                               const char *host,
                               struct err *err)
{
    struct identity identity;
    if (config->access_dir != NULL) {
        identity_resume(agent->work_dir, config->access_dir);
        agent->shared_dir = identity_own_dir(config->access_dir);
    }
    enum err_code code = identity_open(agent->work_dir, config->key_name, host,
                                       config->in_place, &identity, err);
    if (code != ERR_OK) {
        return code;
    }
    agent->boot = identity.boot;
    agent->agent_id = mem_take(&identity.agent_id);
    struct agent_core_config core = {
        .agent_id = agent->agent_id,
        .key_name = config->key_name,
        .host = host,
        .program = config->program != NULL ? config->program : "winnow",
        .home_id = identity.home_id,
        .boot = agent->boot,
        .pid = (uint32_t)getpid(),
        .slots = agent->slots,
        .cpus = agent->resources.cpus,
        .memory_bytes = agent->resources.memory_bytes,
        .nodes = agent->nodes.len,
        .gpus = agent->resources.gpus.numbers,
        .gpus_len = agent->resources.gpus.len,
        .places = agent->cpus.places,
        .places_len = agent->cpus.len,
        .spool_bytes_max =
            config->spool_bytes_max > 0 ? config->spool_bytes_max : SPOOL_BYTES_DEFAULT,
        .publishes = config->access_dir != NULL,
        .waits_for_space = config->in_place, /* no other agent would do better */
        .shutdown_ms =
            config->shutdown_ms > 0 ? config->shutdown_ms : SHUTDOWN_MS_DEFAULT
    };
    agent->core = agent_core_create(&core);
    identity_fini(&identity);
    code = agent_restore(agent, config->depot_bytes_max, err);
    if (code == ERR_OK) {
        agent->publisher = publisher_create(agent, config->access_dir);
    }
    return code;
}

static void on_predecessor_gone(struct poll_source *source)
{
    struct agent *agent = container_of(source, struct agent, predecessor);
    poller_remove(agent->poller, source);
    recovery_poll(agent);
    trials_go_on(agent);
}

static enum err_code
processes_make(struct agent *agent, const struct programs *programs, struct err *err)
{
    enum err_code code = poller_create(agent->loop, &agent->poller, err);
    AUTO_FREE char *note = fsx_path_join(agent->work_dir, HELPER_NOTE_NAME);
    if (code == ERR_OK) {
        agent->predecessor.fn = on_predecessor_gone;
        if (predecessor_watch(agent->poller, &agent->predecessor, note)) {
            log_info("predecessor.ending", "programs of an earlier process still end");
        }
        struct err why = {};
        agent->groups = groups_open(agent->agent_id, &why); /* before any child */
        if (agent->groups == NULL) {
            log_info("memory.looked_at", "reason=\"%s\"", why.msg);
        }
        code = helper_link_create(agent->poller, programs->helper, note, &agent->helper,
                                  err);
    }
    if (code == ERR_OK) {
        code = trial_socket_open(agent, err);
    }
    if (code == ERR_OK) {
        code = tracking_open(agent, err);
    }
    AUTO_FREE char *bin = NULL;
    if (code == ERR_OK) {
        agent->helper_path = mem_strdup(programs->helper);
        code = work_dir_link(agent, &bin, err);
    }
    AUTO_FREE char *python = NULL;
    bool aliased = false;
    if (code == ERR_OK) {
        python = fsx_path_join(agent->tools_dir, "python");
        code = python_alias(getenv("PATH"), python, &aliased, err);
    }
    if (code != ERR_OK) {
        return code;
    }
    const char *const places[] = { agent->tools_dir, agent->preparer.cache_dir };
    AUTO_FREE char *flush = line_flush_open(places, ARRAY_LEN(places));
    struct trial_env_config env = { .environ = (const char *const *)environ,
                                    .bin_dir = bin,
                                    .last_dir = aliased ? python : NULL,
                                    .socket_path = agent->socket_path,
                                    .tracking_url = tracking_url(agent->tracking),
                                    .exe_path = programs->exe,
                                    .recorder = programs->recorder,
                                    .helper_path = programs->helper,
                                    .flush_library = flush,
                                    .job_threads = agent->resources.job_threads,
                                    .nodes = agent->nodes.names,
                                    .gpus = &agent->resources.gpus };
    trial_env_init(&agent->env, &env);
    agent->preparer.host = (struct tool_host){ .helper = agent->helper,
                                               .path = agent->env.path,
                                               .env = strbuf_str(&agent->env.block) };
    return ERR_OK;
}

static enum err_code
agent_open(struct agent *agent, const struct agent_config *config, struct err *err)
{
    struct programs programs = { .recorder = config->recorder };
    if (config->lock_fd > 0) {
        agent->lock_fd = config->lock_fd;
        agent->work_dir = mem_strdup(config->work_dir);
    }
    enum err_code code = programs_find(config, &programs, err);
    if (code == ERR_OK && config->lock_fd == 0) {
        code = (config->in_place ? identity_lock_in_home : identity_lock)(
            config->work_dir, &agent->work_dir, &agent->lock_fd, err);
    }
    if (code == ERR_OK) {
        code = cache_root_choose(config->cache_dir, agent->work_dir,
                                 &agent->preparer.cache_dir, err);
    }
    if (code == ERR_OK) {
        agent->preparer.cache_bytes_max =
            config->cache_bytes_max > 0 ? config->cache_bytes_max : CACHE_BYTES_DEFAULT;
        cache_root_record_limit(agent->preparer.cache_dir,
                                agent->preparer.cache_bytes_max);
        agent->preparer.in_place = config->in_place;
        agent->preparer.packaged_sweep = config->packaged_sweep;
        code = core_make(agent, config, programs.host, err);
    }
    if (code == ERR_OK) {
        code = processes_make(agent, &programs, err);
    }
    programs_fini(&programs);
    return code;
}

enum err_code agent_create(const struct agent_config *config,
                           struct agent **agent_out,
                           struct err *err)
{
    /* On first use, a missing library would terminate an agent that has trials. */
    enum err_code code = lazy_load_all(err);
    if (code != ERR_OK) {
        return code;
    }
    struct agent *agent = mem_alloc(sizeof *agent);
    agent->loop = config->loop;
    agent->samplers = config->samplers;
    agent->pruners = config->pruners;
    agent->job = config->job;
    agent->lifetime = config->lifetime;
    agent->is_preempted = config->is_preempted;
    agent->results_out = config->results_out;
    agent->observer = config->observer;
    agent->notice = config->notice;
    agent->notice_ctx = config->notice_ctx;
    agent->lock_fd = -1;
    agent->cpus.fd = -1;
    agent->listener.fd = -1;
    agent->predecessor.fd = -1;
    agent->timer_at = NO_TIMER;
    agent->usage_ms =
        config->usage_ms == 0 ? USAGE_MS_DEFAULT : MAX_OF(config->usage_ms, 0);
    agent->io_buf = mem_alloc(OUTPUT_BUF_BYTES);
    agent->variables = secrets_available((const char *const *)environ);
    agent->decoder = codec_decoder_create(MSG_FROM_COORDINATOR);
    list_init(&agent->clients);
    uv_timer_init(agent->loop, &agent->timer);
    uv_idle_init(agent->loop, &agent->later);
    uv_timer_init(agent->loop, &agent->upkeep);
    agent->upkeep.data = agent;
    uv_timer_init(agent->loop, &agent->stop_timer);
    agent->stop_timer.data = agent;
    agent->timer.data = agent;
    agent->later.data = agent;
    agent->follower = follower_create(agent->loop);
    prepare_link(agent);
    code = resources_settle(agent, config, err);
    if (code == ERR_OK) {
        code = agent_open(agent, config, err);
    }
    if (code != ERR_OK) {
        agent_close(agent, NULL, NULL);
        return code;
    }
    if (!config->expects_no_gpu_trials) {
        gpu_monitor_start(agent);
    }
    *agent_out = agent;
    return ERR_OK;
}
