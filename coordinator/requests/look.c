/* SPDX-License-Identifier: Apache-2.0 */
/* look.c – see look.h. Owns the shapes. */
#include "coordinator/requests/look.h"

#include "base/json_reader.h"
#include "base/mem.h"
#include "coordinator/access/current.h"
#include "coordinator/coordinator_internal.h"
#include "coordinator/engine/engine.h"
#include "coordinator/files/files.h"
#include "coordinator/requests/requests.h"

/* Sweeps that are not over; a home with more is not watched sweep by sweep. */
#define SWEEPS_MAX 256

static int64_t bits_in(uint64_t mask)
{
    int64_t count = 0;
    for (; mask != 0; mask &= mask - 1) {
        count++;
    }
    return count;
}

static void push_trial(void *ctx, const char *sweep, uint32_t trial)
{
    AUTO_FREE char *name = mem_printf("%s/%u", sweep, trial);
    json_push(ctx, json_string(name));
}

struct agent_list {
    const struct engine *engine;
    const struct sweep_scope *scope;
    struct map_str programs; /* of those that are connected, by id */
    json_t *agents;
};

static void push_agent(void *ctx, const struct agent_summary *agent)
{
    const struct agent_list *list = ctx;
    json_t *object = json_object();
    json_t *trials = json_array();
    json_push(list->agents, object);
    json_put_str(object, "id", agent->id);
    json_put_str(object, "host", agent->host != NULL ? agent->host : "");
    const char *program = map_str_get(&list->programs, str_from(agent->id));
    json_put_optional(object, "program", program);
    json_put_bool(object, "connected", agent->connected);
    json_put_bool(object, "leaving", agent->leaving);
    json_put_bool(object, "drained", agent->drained);
    json_put_i64(object, "slots", agent->slots);
    json_put_i64(object, "running", (int64_t)agent->attempts);
    json_put_i64(object, "cpus", agent->cpus);
    json_put_i64(object, "used_cpus", agent->used_cpus);
    json_put_i64(object, "memory", (int64_t)agent->memory_bytes);
    json_put_i64(object, "used_memory", (int64_t)agent->used_memory);
    json_put_i64(object, "gpus", bits_in(agent->gpu_mask));
    json_put_i64(object, "used_gpus", bits_in(agent->used_gpus));
    json_put_optional(object, "aside", agent->quarantine_cause);
    json_put(object, "trials", trials);
    engine_each_run_at(list->engine, list->scope, agent->id, push_trial, trials);
}

json_t *look_agents(const struct coordinator *c, const struct principal *who)
{
    AUTO_SWEEP_SCOPE struct sweep_scope scope = sweep_scope_of(c, who);
    json_t *agents = json_array();
    struct agent_list list = { .engine = c->engine, .scope = &scope, .agents = agents };
    size_t pos = 0;
    void *next = NULL;
    while (map_u64_next(&c->sessions.by_peer, &pos, NULL, &next)) {
        const struct session *session = next;
        if (session->ready) {
            map_str_set(&list.programs, str_from(session->agent_id), session->program);
        }
    }
    engine_each_agent(c->engine, push_agent, &list);
    map_str_fini(&list.programs);
    return agents;
}

/* ---- gauges ---- */

struct agent_sums {
    int64_t connected, quarantined, slots, running;
};

static void sum_agent(void *ctx, const struct agent_summary *agent)
{
    struct agent_sums *sums = ctx;
    sums->connected += agent->connected ? 1 : 0;
    sums->quarantined += agent->quarantine_cause != NULL ? 1 : 0;
    sums->slots += agent->connected ? agent->slots : 0;
    sums->running += (int64_t)agent->attempts;
}

static void put_sweep(json_t *gauges, const struct coordinator *c, uint32_t key)
{
    struct sweep_summary summary;
    engine_summary(c->engine, key, &summary);
    for (size_t i = 0; i < TRIAL_STATE_NR; i++) {
        /* Names of sweeps hold nothing that would need escaping; several may have the
         * same. */
        AUTO_FREE char *name =
            mem_printf("trials{sweep=\"%s\",state=\"%s\",id=\"%s\"}", summary.name,
                       trial_state_name((enum trial_state)i), summary.run_id.hex);
        json_put_i64(gauges, name, summary.counts[i]);
    }
    if (summary.has_best) {
        AUTO_FREE char *name = mem_printf("best{sweep=\"%s\",id=\"%s\"}", summary.name,
                                          summary.run_id.hex);
        json_put_f64(gauges, name, summary.best_value);
    }
}

static int64_t running_trials(const struct coordinator *c, uint32_t key)
{
    struct sweep_summary summary;
    engine_summary(c->engine, key, &summary);
    return summary.counts[TRIAL_RUNNING];
}

static void put_bucket(json_t *gauges, const struct coordinator *c)
{
    if (c->offloader != NULL) {
        struct offloader_stats sums = offloader_stats(c->offloader);
        json_put_i64(gauges, "bucket_failing", sums.failing ? 1 : 0);
        json_put_i64(gauges, "bucket_waiting_files", (int64_t)sums.waiting_files);
        json_put_i64(gauges, "bucket_waiting_bytes", (int64_t)sums.waiting_bytes);
        json_put_i64(gauges, "bucket_files_total", (int64_t)sums.files);
        json_put_i64(gauges, "bucket_bytes_total", (int64_t)sums.bytes);
    }
}

json_t *look_gauges(const struct coordinator *c, const struct principal *who)
{
    AUTO_SWEEP_SCOPE struct sweep_scope scope = sweep_scope_of(c, who);
    bool reads_all = policy_reads_all(coordinator_policy(c), who);
    size_t active = engine_sweeps_active(c->engine, NULL, 0);
    AUTO_FREE uint32_t *keys = mem_alloc_array(active, sizeof *keys);
    size_t sweeps = 0;
    int64_t running = 0;
    engine_sweeps_active(c->engine, keys, active);
    for (size_t i = 0; i < active; i++) {
        if (!sweep_scope_hides(&scope, keys[i])) {
            running += reads_all ? 0 : running_trials(c, keys[i]);
            keys[sweeps++] = keys[i];
        }
    }
    struct agent_sums sums = {};
    json_t *gauges = json_object();
    engine_each_agent(c->engine, sum_agent, &sums);
    json_put_i64(gauges, "agents", sums.connected);
    json_put_i64(gauges, "agents_aside", sums.quarantined);
    json_put_i64(gauges, "slots", sums.slots);
    json_put_i64(gauges, "attempts", reads_all ? sums.running : running);
    json_put_i64(gauges, "sweeps_active", (int64_t)sweeps);
    if (reads_all) { /* totals include the work in hidden experiments */
        json_put_i64(gauges, "commits_total", (int64_t)c->commits);
        json_put_i64(gauges, "records_total", (int64_t)c->records);
    }
    json_put_i64(gauges, "disk_full", c->disk != DISK_OK ? 1 : 0);
    if (reads_all) {
        put_bucket(gauges, c);
    }
    for (size_t i = 0; i < sweeps && i < SWEEPS_MAX; i++) {
        put_sweep(gauges, c, keys[i]);
    }
    return gauges;
}
