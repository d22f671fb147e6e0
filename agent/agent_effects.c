/* SPDX-License-Identifier: Apache-2.0 */
/* agent_effects.c – carries out what the core asks for.
 *
 * Owns nothing. Knows wire, spool, trials and transport by their calls. Decides
 * nothing: what goes wrong here is said in the log, and the core's own rules (sending
 * again, limits) deal with it. */
#include "agent/agent_internal.h"

#include <fcntl.h>
#include <unistd.h>

#include "agent/engine/lifetime.h"
#include "agent/identity.h"
#include "agent/internal.h"
#include "agent/prepare/fetch.h"
#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "base/sys/log.h"
#include "base/sys/read_at.h"
#include "proto/wire/wire.h"

/* Points are thinned beyond this when the disk takes no more: reports live in memory.
 */
#define SPOOL_MEMORY_BYTES_MAX ((uint64_t)64 * 1024 * 1024)

void agent_send(struct agent *agent, uint8_t *data, size_t len)
{
    if (agent->peer == 0 || agent->transport == NULL) {
        mem_free(data);
        return;
    }
    enum err_code code = transport_send(agent->transport, agent->peer, data, len);
    /* The transport itself reports a peer that has gone, and reports are sent again. */
    if (code != ERR_OK && code != ERR_NOTFOUND) {
        log_warn("send.failed", "reason=\"%s\"", err_text(code));
    }
}

/* Takes data if code is ERR_OK. */
static void
send_packed(struct agent *agent, enum err_code code, uint8_t *data, size_t len)
{
    if (code == ERR_OK) {
        agent_send(agent, data, len);
    } else {
        log_error("pack.failed", "reason=\"%s\"", err_text(code));
    }
}

static void fx_hello(struct agent *agent, const struct agent_effect *effect)
{
    struct msg_hello hello =
        agent_hello(agent_core_identity(agent->core), effect->as.hello.held,
                    effect->as.hello.held_len);
    hello.time_ms = clock_wall().ms;
    hello.job = agent->job;
    hello.job_id = agent->resources.job_id;
    hello.job_node = agent->resources.job_node;
    hello.variables = agent->variables;
    hello.holder = agent->holder;
    hello.gpu_load = agent->gpus.load;
    agent->gpus.sent = hello.gpu_load;
    hello.uses_busy_gpus = agent->resources.gpus_by == RESOURCES_BY_OPTION;
    if (agent->lifetime != NULL && agent->lifetime->ends_ms != 0) {
        int64_t deadline_ms = lifetime_deadline_ms(agent->lifetime);
        hello.left_ms = deadline_ms - clock_mono().ns / NS_PER_MS;
        hello.job_ms = deadline_ms - agent->lifetime->begun_ms;
    }
    uint8_t *data = NULL;
    size_t len = 0;
    enum err_code code = wire_pack_hello(&hello, &data, &len, NULL);
    send_packed(agent, code, data, len);
}

static void send_kept(struct agent *agent,
                      const char *sweep_id,
                      const uint32_t *trials,
                      size_t trials_len)
{
    uint8_t *data = NULL;
    size_t len = 0;
    struct msg_kept kept = { sweep_id, trials, trials_len };
    enum err_code code = wire_pack_kept(&kept, &data, &len, NULL);
    send_packed(agent, code, data, len);
}

static void fx_spool_append(struct agent *agent, const struct agent_effect *effect)
{
    const struct agent_report *report = effect->as.report;
    const struct report *said = &report->said;
    struct err err = {};
    mem_free(mem_take(&agent->packed));
    if (wire_pack_report(said, &agent->packed, &agent->packed_len, &err) != ERR_OK) {
        log_error("report.pack_failed", "reason=\"%s\"", err.msg);
        return;
    }
    agent->packed_id = effect->id;
    agent->ended_report = said->has_ended ? effect->id : agent->ended_report;
    struct spool_meta meta = { .key = said->key,
                               .run_id = report->run_id,
                               .boot = report->boot,
                               .first_seq = said->first_seq,
                               .last_seq = said->first_seq + report_entries(said) - 1,
                               .has_started = said->has_started,
                               .has_ended = said->has_ended,
                               .has_result =
                                   said->has_ended && end_is_result(said->ended.end) };
    if (spool_append(agent->spool, effect->id, &meta, agent->packed, agent->packed_len,
                     &err)
            != ERR_OK
        && !agent->spool_failed) {
        agent->spool_failed = true;
        agent_core_limit_spool(agent->core, SPOOL_MEMORY_BYTES_MAX);
        log_warn("spool.write_failed", "reason=\"%s\" kept=memory", err.msg);
    }
}

static void fx_report_send(struct agent *agent, uint64_t id)
{
    if (agent->packed != NULL && agent->packed_id == id) {
        agent_send(agent, mem_take(&agent->packed), agent->packed_len);
        return;
    }
    uint8_t *data = NULL;
    size_t len = 0;
    struct err err = {};
    if (spool_read(agent->spool, id, &data, &len, &err) != ERR_OK) {
        log_error("spool.read_failed", "reason=\"%s\"", err.msg);
        return;
    }
    agent_send(agent, data, len);
}

/* The log of an attempt that an earlier process of this agent ran. */
static ssize_t old_log_read(struct agent *agent,
                            const struct agent_effect *effect,
                            char *bytes,
                            size_t n)
{
    AUTO_FREE char *name =
        attempt_name(&effect->as.log_send.run_id, effect->key.attempt);
    AUTO_FREE char *path = agent_path(agent, "logs", name);
    AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC);
    return fd < 0 ? -1 : read_some_at(fd, bytes, n, effect->as.log_send.offset);
}

static void fx_log_send(struct agent *agent, const struct agent_effect *effect)
{
    const struct trial *trial = map_u64_get(&agent->trials, effect->serial);
    uint64_t offset = effect->as.log_send.offset;
    size_t want = effect->as.log_send.len;
    AUTO_FREE uint8_t *bytes = mem_alloc(want);
    char *buf = (char *)bytes;
    ssize_t n = trial != NULL ? trial_log_read(&trial->log, offset, buf, want)
                              : old_log_read(agent, effect, buf, want);
    if (n > 0) {
        uint8_t *data = NULL;
        size_t len = 0;
        struct msg_log log = { effect->key, offset, bytes, (size_t)n };
        enum err_code code = wire_pack_log(&log, &data, &len, NULL);
        send_packed(agent, code, data, len);
    }
}

/* A file that somebody removed: the core hears of it after the running effects. */
static void blob_lost(struct agent *agent, const struct blob_hash *hash)
{
    log_warn("file.lost", "hash=%s", hash->hex);
    vec_push(&agent->lost, *hash);
}

static void fx_blob_send(struct agent *agent, const struct agent_fx_blob *fx)
{
    struct blob_hash hash;
    bool valid = blob_hash_parse(str_from(fx->hash), &hash);
    ASSERT(valid);
    AUTO_FREE uint8_t *bytes = mem_alloc(fx->len);
    ssize_t n = fx->len > 0 ? depot_read(agent->depot, &hash, fx->offset, (char *)bytes,
                                         fx->len)
                            : 0;
    if (n < 0 || (size_t)n != fx->len) {
        blob_lost(agent, &hash);
        return;
    }
    uint8_t *data = NULL;
    size_t len = 0;
    struct msg_blob_put put = { fx->hash, fx->size, fx->offset, bytes, fx->len };
    enum err_code code = wire_pack_blob_put(&put, &data, &len, NULL);
    send_packed(agent, code, data, len);
}

static void fx_blob_drop(struct agent *agent, const struct agent_fx_blob *fx)
{
    struct blob_hash hash;
    if (blob_hash_parse(str_from(fx->hash), &hash)) {
        depot_drop(agent->depot, &hash);
    }
}

static void fx_heartbeat(struct agent *agent, bool leaving)
{
    struct msg_heartbeat heartbeat = { agent->boot, leaving, clock_wall().ms,
                                       agent->gpus.load };
    agent->gpus.sent = heartbeat.gpu_load;
    uint8_t *data = NULL;
    size_t len = 0;
    enum err_code code = wire_pack_heartbeat(&heartbeat, &data, &len, NULL);
    send_packed(agent, code, data, len);
}

static void fx_bye(struct agent *agent, const char *cause)
{
    uint8_t *data = NULL;
    size_t len = 0;
    enum err_code code = wire_pack_bye(cause, &data, &len, NULL);
    send_packed(agent, code, data, len);
}

static void fx_home(struct agent *agent, const char *home_id)
{
    struct err err = {};
    preparations_drop(&agent->preparer);
    /* The id first: with a home it is settled. */
    if (identity_set_id(agent->work_dir, agent_core_identity(agent->core)->agent_id,
                        agent->boot, &err)
            != ERR_OK
        || identity_set_home(agent->work_dir, home_id, &err) != ERR_OK) {
        log_warn("home.write_failed", "reason=\"%s\"", err.msg);
    }
}

void agent_tell(struct agent *agent, enum agent_notice notice, const char *text)
{
    if (agent->notice != NULL) {
        agent->notice(agent->notice_ctx, notice, text);
    }
}

static void fx_session(struct agent *agent, const struct agent_effect *effect)
{
    if (effect->kind == AGENT_FX_REFUSED) {
        log_warn("session.refused", "reason=\"%s\"", effect->as.text);
        agent_tell(agent, AGENT_NOTICE_REFUSED, effect->as.text);
        return;
    }
    log_info("session.ready", "home=%s", effect->as.text);
    fetches_resume(&agent->preparer.fetcher);
    agent_tell(agent, AGENT_NOTICE_READY, effect->as.text);
}

static void fx_message(struct agent *agent, const struct agent_effect *effect)
{
    if (effect->kind == AGENT_FX_NOTE) {
        log_info("agent.note", "text=\"%s\"", effect->as.text);
    } else if (effect->kind == AGENT_FX_WARNING) {
        agent_tell(agent, AGENT_NOTICE_TRIALS, effect->as.text);
    } else {
        fx_session(agent, effect);
    }
}

void agent_carry_out(struct agent *agent, struct agent_effect *effect)
{
    switch (effect->kind) {
    case AGENT_FX_HELLO:
        fx_hello(agent, effect);
        return;
    case AGENT_FX_HEARTBEAT:
        fx_heartbeat(agent, effect->as.leaving);
        return;
    case AGENT_FX_BYE:
        fx_bye(agent, effect->as.text);
        return;
    case AGENT_FX_PREPARE:
        trial_prepare(agent, effect);
        return;
    case AGENT_FX_LEAVE:
        trial_leave(agent, effect->serial);
        return;
    case AGENT_FX_START:
        trial_start(agent, effect);
        return;
    case AGENT_FX_TERM:
        trial_term(agent, effect->serial, effect->as.term);
        return;
    case AGENT_FX_KILL:
        trial_kill(agent, effect->serial);
        return;
    case AGENT_FX_SPOOL_APPEND:
        fx_spool_append(agent, effect);
        return;
    case AGENT_FX_REPORT_SEND:
        fx_report_send(agent, effect->id);
        return;
    case AGENT_FX_SPOOL_TRIM:
        spool_trim(agent->spool, effect->id);
        return;
    case AGENT_FX_LOG_SEND:
        fx_log_send(agent, effect);
        return;
    case AGENT_FX_BLOB_SEND:
        fx_blob_send(agent, &effect->as.blob);
        return;
    case AGENT_FX_BLOB_DROP:
        fx_blob_drop(agent, &effect->as.blob);
        return;
    case AGENT_FX_FORGET:
        trial_forget(agent, effect);
        return;
    case AGENT_FX_DROP:
        checkpoint_remove(agent, effect->as.drop.path, &effect->as.drop.sweep_id,
                          effect->key.trial);
        return;
    case AGENT_FX_HOME:
        fx_home(agent, effect->as.text);
        return;
    case AGENT_FX_READY:
    case AGENT_FX_REFUSED:
    case AGENT_FX_NOTE:
    case AGENT_FX_WARNING:
        fx_message(agent, effect);
        return;
    case AGENT_FX_KEPT:
        checkpoints_each(agent, send_kept);
        return;
    case AGENT_FX_EXIT:
        agent->exited = true;
        return;
    case AGENT_FX_NR:
        break;
    }
    UNREACHABLE();
}
