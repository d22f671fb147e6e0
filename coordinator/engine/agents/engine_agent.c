/* SPDX-License-Identifier: Apache-2.0 */
/* engine_agent.c – agents: who is connected, what they hold, and when they are given
 * up. Owns sessions, leases and verdicts on held attempts. Knows attempts. Does not
 * know budgets or samplers.
 *
 * An agent is one process on a node: id (kept in its work-dir) and boot (grows with
 * every start). A key may serve many agents, whose ids begin with its name. Its lease
 * begins with each word from it and is looked at lazily: the heap holds the deadline
 * that was true when it was pushed, a tick pushes it on if the agent was heard since.
 * When the lease is over the connection is forgotten too, so that a thawed agent is
 * asked to say hello and comes back through the same door as everybody else.
 */
#include "coordinator/engine/agents/agents.h"

#include <string.h>

#include "base/assert.h"
#include "base/compiler.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "coordinator/engine/apply/apply.h"
#include "coordinator/engine/schedule/schedule.h"
#include "coordinator/engine/trials/trials.h"
#include "coordinator/pool/pool.h"

/* Takes text. */
static void
/* NOLINTNEXTLINE(readability-non-const-parameter): the effect owns it */
refuse(struct effects *effects, uint64_t peer, enum err_code code, char *text)
{
    struct message message = { .kind = TO_AGENT_REFUSE,
                               .as.refuse = { .code = code, .text = text } };
    engine_send(effects, peer, message);
}

static void agent_forget_peer(struct engine *engine, struct agent *agent)
{
    if (agent->peer != 0) {
        map_u64_del(&engine->peers, agent->peer);
        agent_index_remove(agent);
        agent->peer = 0;
        /* At once, or a command would see neither an upload nor an agent to wait for.
         */
        struct pool *pool = NULL;
        struct pool_job *job = pools_job(&engine->pools, agent->job, &pool);
        if (job != NULL && map_u64_get(&engine->job_agents, agent->job) == agent) {
            pool_job_seen(pool, job, false, false, engine->now);
        }
        engine_mark_all_dirty(engine);
    }
}

static void agent_touch(struct engine *engine, struct agent *agent)
{
    agent->seen = engine->now;
    if (!agent->expected) {
        engine_expect(engine, agent);
    }
}

void engine_expect(struct engine *engine, struct agent *agent)
{
    agent->expected = true;
    agent->seen = engine->now;
    heap_update(&engine->leases, &agent->lease_node,
                mono_add_ms(engine->now, engine->lease_ms).ns);
}

static void agent_stop_expecting(struct engine *engine, struct agent *agent)
{
    if (agent->expected) {
        agent->expected = false;
        heap_remove(&engine->leases, &agent->lease_node);
    }
}

struct agent *
engine_heard(struct engine *engine, const struct event *event, struct effects *effects)
{
    struct agent *agent = map_u64_get(&engine->peers, event->peer);
    if (agent == NULL) {
        struct message message = { .kind = TO_AGENT_HELLO_WANTED };
        engine_send(effects, event->peer, message);
        return NULL;
    }
    struct mono seen = agent->seen;
    agent_touch(engine, agent);
    engine_await_others(engine, agent, seen, effects);
    return agent;
}

/* ---- results from a shared directory ---- */

/* An earlier report is missing. Or the agent was restarted and is sending what it still
 * has, which after a power loss may be numbered differently. */
static bool must_wait(const struct attempt *attempt, const struct report *report)
{
    const struct agent *agent = attempt->agent;
    return report->first_seq > attempt->seq + 1
           || (attempt->boot < agent->boot && agent->peer != 0);
}

/* False: the report is recorded already or must wait, and has been responded to. */
static bool admit_collected(struct engine *engine,
                            struct attempt *attempt,
                            const struct report *report,
                            struct effects *effects)
{
    bool is_new = report->first_seq + report_entries(report) > attempt->seq + 1;
    if (!is_new || must_wait(attempt, report)) {
        attempt->has_uncollected |= is_new;
        struct message message = {
            .kind = TO_AGENT_ACK,
            .as.ack = { .key = report->key, .seq = attempt->seq, .resend = is_new }
        };
        engine_send(effects, engine->collector, message);
        return false;
    }
    if (attempt->suspect) {
        engine_adopt(engine, attempt, "its results were collected", effects);
    }
    agent_touch(engine, attempt->agent);
    return true;
}

/* Acknowledges a report or log like that of an attempt that does not exist. */
static void discard(const struct event *event, struct effects *effects)
{
    const struct report *report = &event->as.report;
    const struct msg_log *log = &event->as.log;
    struct message ack = { .kind = TO_AGENT_ACK };
    if (event->kind == EV_REPORT) {
        ack.as.ack =
            (struct msg_ack){ .key = report->key,
                              .seq = report->first_seq + report_entries(report) - 1 };
    } else {
        ack.kind = TO_AGENT_LOG_ACK;
        ack.as.log_ack =
            (struct msg_log_ack){ .key = log->key, .offset = log->offset + log->len };
    }
    engine_send(effects, event->peer, ack);
}

/* Only the agent that an attempt was assigned to can have written its reports, so the
 * collector needs no identity, and takes nothing away from an agent that is alive. New
 * entries count as a sign of life from that agent. */
bool engine_reporter(struct engine *engine,
                     const struct event *event,
                     struct agent **agent_out,
                     struct effects *effects)
{
    bool is_report = event->kind == EV_REPORT;
    struct attempt_key key = is_report ? event->as.report.key : event->as.log.key;
    if (engine->collector == 0 || event->peer != engine->collector) {
        *agent_out = engine_heard(engine, event, effects);
        if (*agent_out != NULL && !agent_may_report(engine, *agent_out, key)) {
            discard(event, effects);
            return false;
        }
        return *agent_out != NULL;
    }
    const struct trial *trial = engine_trial(engine, key);
    struct attempt *live = trial != NULL ? trial->live : NULL;
    *agent_out = live != NULL && live->number == key.attempt ? live->agent : NULL;
    return *agent_out == NULL || !is_report
           || admit_collected(engine, live, &event->as.report, effects);
}

void engine_after_report(const struct engine *engine,
                         const struct event *event,
                         struct effects *effects)
{
    if (engine->collector == 0 || event->peer != engine->collector
        || !event->as.report.has_ended) {
        return;
    }
    struct trial *trial = engine_trial(engine, event->as.report.key);
    if (trial != NULL && trial->sweep->spec->run.checkpoint != CHECKPOINT_LOCAL
        && checkpoint_is_over(trial, NULL)) {
        const struct sweep *sweep = trial->sweep;
        struct message message = {
            .kind = TO_AGENT_DROP,
            .as.drop = { .sweep = sweep->key,
                         .sweep_id = sweep->run_id,
                         .directory = sweep->directory,
                         .path = sweep->spec->run.checkpoint_path,
                         .trials = mem_dup(&trial->number, sizeof trial->number),
                         .len = 1 },
        };
        engine_send(effects, engine->collector, message);
    }
}

void engine_on_heartbeat(struct engine *engine,
                         const struct event *event,
                         struct effects *effects)
{
    struct agent *agent = engine_heard(engine, event, effects);
    if (agent != NULL && agent->gpu_mask != 0) {
        agent->gpu_load = event->as.heartbeat.gpu_load;
        pace_see_load(agent);
        agent_reindex(agent);
    }
    if (agent != NULL && event->as.heartbeat.leaving) {
        agent->leaving = true;
        agent_reindex(agent);
        engine_mark_all_dirty(engine);
    }
}

/* ---- the lease ---- */

/* By default five minutes, which is also how long Slurm waits for a silent node. */
#define SUSPENDED_LEASES_MAX 10

static void
requeue_all(struct engine *engine, struct agent *agent, struct effects *effects)
{
    int64_t longest_ms = SUSPENDED_LEASES_MAX * engine->lease_ms;
    bool has_waited =
        agent->job != 0 && mono_diff_ms(engine->now, agent->seen) >= longest_ms;
    AUTO_FREE char *cause = mem_printf(
        "agent '%s' silent for %lld s", agent->id,
        (long long)((has_waited ? longest_ms : engine->lease_ms) / MS_PER_S));
    LIST_FOREACH (node, &agent->attempts) {
        struct attempt *attempt = container_of(node, struct attempt, agent_node);
        if (attempt->suspect) {
            continue;
        }
        struct record record = { .kind = REC_REQUEUED,
                                 .key = attempt_key_of(attempt),
                                 .run_key = attempt->trial->run_key,
                                 .cause = cause };
        engine_emit(engine, effects, &record);
    }
}

static void expire(struct engine *engine, struct agent *agent, struct effects *effects)
{
    agent_stop_expecting(engine, agent);
    agent_forget_peer(engine, agent);
    if (!list_is_empty(&agent->attempts)) {
        engine_disconnect_overdue(engine);
        engine_warn(effects, agent->holder,
                    mem_printf("lost agent '%s'; attempts that it had: %zu", agent->id,
                               agent->attempts.len));
    }
    requeue_all(engine, agent, effects);
}

/* A lease ends with one record an attempt, and a crash can part them: no agent is left
 * with suspect attempts beside others. */
void engine_await(struct engine *engine, struct agent *agent, struct effects *effects)
{
    LIST_FOREACH (node, &agent->attempts) {
        if (container_of(node, struct attempt, agent_node)->suspect) {
            requeue_all(engine, agent, effects);
            return;
        }
    }
    engine_expect(engine, agent);
}

/* A job that is still listed as running may be suspended, or cut off. Its trials then
 * lose less by waiting than by starting again. */
static bool may_be_suspended(const struct engine *engine, const struct agent *agent)
{
    if (!agent_job_runs(engine, agent) || engine->draining
        || mono_diff_ms(engine->now, agent->seen)
               >= SUSPENDED_LEASES_MAX * engine->lease_ms) {
        return false;
    }
    LIST_FOREACH (node, &agent->attempts) {
        const struct attempt *attempt = container_of(node, struct attempt, agent_node);
        if (attempt->started && attempt->stop == STOP_NONE) {
            return true;
        }
    }
    return false;
}

struct mono agent_lost_at(const struct engine *engine, const struct agent *agent)
{
    int64_t leases = may_be_suspended(engine, agent) ? SUSPENDED_LEASES_MAX : 1;
    struct mono at = mono_add_ms(agent->seen, leases * engine->lease_ms);
    return at.ns > agent->lease_node.key ? at : (struct mono){ agent->lease_node.key };
}

/* Several scans of the collector. */
#define COLLECT_WAIT_MS 5000

/* Results that it left in a shared directory were not taken while it was connected. */
static bool kept_collector_waiting(const struct agent *agent)
{
    LIST_FOREACH (node, &agent->attempts) {
        if (agent->peer != 0
            && container_of(node, struct attempt, agent_node)->has_uncollected) {
            return true;
        }
    }
    return false;
}

void engine_expire_leases(struct engine *engine, struct effects *effects)
{
    struct heap_node *node = heap_min(&engine->leases);
    while (node != NULL && node->key <= engine->now.ns) {
        struct agent *agent = container_of(node, struct agent, lease_node);
        struct mono deadline = mono_add_ms(agent->seen, engine->lease_ms);
        if (deadline.ns > engine->now.ns) {
            heap_update(&engine->leases, node, deadline.ns);
        } else if (agent->only_sweep != 0 && agent->peer != 0) {
            engine_expect(engine,
                          agent); /* a study's client is silent while it works */
        } else if (kept_collector_waiting(agent)) {
            agent_forget_peer(engine, agent);
            heap_update(&engine->leases, node,
                        mono_add_ms(engine->now, COLLECT_WAIT_MS).ns);
        } else if (may_be_suspended(engine, agent)) {
            agent_forget_peer(engine, agent);
            heap_update(&engine->leases, node,
                        mono_add_ms(engine->now, POOL_TICK_MS).ns);
        } else {
            expire(engine, agent, effects);
        }
        node = heap_min(&engine->leases);
    }
}

/* ---- hello ---- */

#define ID_DIGITS 8
/* The pools learn of a hello 1 ms later for every so many jobs. */
#define JOBS_PER_MS 100u

/* The key's name, or that with random digits: no other key's agent has such an id. */
static bool key_speaks_for(const char *user, const char *agent_id)
{
    size_t len = strlen(user);
    if (strncmp(agent_id, user, len) != 0) {
        return false;
    }
    const char *rest = agent_id + len;
    return rest[0] == '\0'
           || (rest[0] == '-' && strlen(rest + 1) == ID_DIGITS
               && strspn(rest + 1, "0123456789abcdef") == ID_DIGITS);
}

static bool is_same_process(const struct agent *known, const struct msg_hello *hello)
{
    return hello->boot == known->boot && hello->pid == known->pid
           && strcmp(hello->host, known->host) == 0;
}

/* Each start of an agent has a boot of its own, so two processes with one boot have
 * copies of one work-dir. */
static bool is_copy(const struct agent *known, const struct msg_hello *hello)
{
    return hello->boot == known->boot && known->pid != 0 && hello->pid != 0
           && !is_same_process(known, hello);
}

/* The first agent of a key is called like it. */
static bool takes_key_name(const struct engine *engine, const struct msg_hello *hello)
{
    const struct agent *known =
        hello->may_take_name
            ? map_str_get(&engine->agents_by_id, str_from(hello->key_name))
            : NULL;
    return hello->may_take_name && (known == NULL || is_same_process(known, hello));
}

/* Why this hello cannot be accepted; NULL when it can. *code_out says of what kind. */
static char *hello_objection(const struct engine *engine,
                             const struct msg_hello *hello,
                             enum err_code *code_out)
{
    if (hello->agent_id == NULL || hello->agent_id[0] == '\0' || hello->slots == 0) {
        *code_out = ERR_INVALID;
        return mem_strdup("an agent needs an id and at least one slot");
    }
    if (hello->user != NULL && !key_speaks_for(hello->user, hello->agent_id)) {
        *code_out = ERR_DENIED;
        return mem_printf("key '%s' is not authorized for agent '%s'", hello->user,
                          hello->agent_id);
    }
    const struct agent *known =
        map_str_get(&engine->agents_by_id, str_from(hello->agent_id));
    if (known != NULL && hello_impersonates(known, hello)) {
        *code_out = ERR_DENIED;
        return mem_printf("agent '%s' belongs to another key or user: start this agent "
                          "with a new --work-dir",
                          known->id);
    }
    if (known != NULL && hello->boot < known->boot) {
        *code_out = ERR_STATE;
        return mem_printf("a newer process of agent '%s' has already connected (boot "
                          "%llu; this process has boot %llu)",
                          hello->agent_id, (unsigned long long)known->boot,
                          (unsigned long long)hello->boot);
    }
    if (known != NULL && is_copy(known, hello)) {
        *code_out = ERR_STATE;
        return mem_printf(
            "agent '%s' is already running as process %u on '%s', and this agent uses "
            "a copy of its work-dir: remove the file 'identity' from the copy",
            known->id, known->pid, known->host);
    }
    return NULL;
}

/* The new process found more of the attempt in its spool than is recorded. The last
 * entry is its end: the real one, or `lost`. */
static bool has_spooled(const struct msg_hello *hello, const struct attempt *attempt)
{
    for (size_t i = 0; i < hello->held_len; i++) {
        const struct held_attempt *held = &hello->held[i];
        if (attempt_key_eq(held->key, attempt_key_of(attempt))) {
            return held->boot == attempt->boot && held->next_seq > attempt->seq + 1;
        }
    }
    return false;
}

/* Attempts of an earlier process of this agent died with it, unless their results are
 * still to come. The newest first, so that the oldest comes to the head of the queue.
 */
static void lose_old_boots(struct engine *engine,
                           struct agent *agent,
                           const struct msg_hello *hello,
                           struct effects *effects)
{
    AUTO_VEC VEC(struct attempt *) old = {};
    LIST_FOREACH (node, &agent->attempts) {
        struct attempt *attempt = container_of(node, struct attempt, agent_node);
        if (attempt->boot < hello->boot && !has_spooled(hello, attempt)) {
            /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
            vec_push(&old, attempt);
        }
    }
    for (size_t i = old.len; i > 0; i--) {
        /* An ask-and-tell client is restarted by its user, which costs no retry. */
        engine_lose(engine, old.ptr[i - 1],
                    old.ptr[i - 1]->started && hello->only_sweep == 0,
                    "its agent was restarted", effects);
    }
}

static struct agent *
admit(struct engine *engine, const struct msg_hello *hello, struct effects *effects)
{
    struct agent *agent = map_str_get(&engine->agents_by_id, str_from(hello->agent_id));
    if (agent != NULL) {
        lose_old_boots(engine, agent, hello, effects);
    }
    if (agent != NULL && agent->boot == hello->boot) {
        return agent;
    }
    struct record record = {
        .kind = REC_AGENT,
        .as.agent = { .agent = agent != NULL ? agent->key : engine->next_agent,
                      .id = hello->agent_id,
                      .host = hello->host,
                      .boot = hello->boot,
                      .pid = hello->pid,
                      .slots = hello->slots },
    };
    engine_describe_job(engine, hello, &record.as.agent);
    engine_emit(engine, effects, &record);
    return map_str_get(&engine->agents_by_id, str_from(hello->agent_id));
}

/* The attempt that the agent holds, if it is still that trial's. */
static struct attempt *held_live(const struct engine *engine,
                                 const struct agent *agent,
                                 const struct held_attempt *held)
{
    const struct trial *trial = engine_trial(engine, held->key);
    struct attempt *live = trial != NULL ? trial->live : NULL;
    return live != NULL && live->number == held->key.attempt && live->agent == agent
                   && live->boot == held->boot
               ? live
               : NULL;
}

static struct verdict judge(struct engine *engine,
                            const struct agent *agent,
                            const struct held_attempt *held,
                            struct effects *effects)
{
    struct verdict verdict = { .key = held->key, .verdict = VERDICT_FORGET };
    const struct trial *trial = engine_trial(engine, held->key);
    if (trial == NULL || held->key.attempt == 0 || held->key.attempt > trial->attempts
        || (trial_has_attempt(trial, held->key.attempt)
            && !agent_may_report(engine, agent, held->key))) {
        return verdict;
    }
    struct attempt *live = held_live(engine, agent, held);
    live = live != NULL ? live : engine_revive(engine, agent, held, effects);
    if (live == NULL) {
        trial_bar_return(trial, held->key.attempt);
        verdict.verdict = VERDICT_STOP; /* superseded: kept as its own history */
        return verdict;
    }
    if (live->suspect) {
        engine_adopt(engine, live, "its agent came back", effects);
    }
    verdict.verdict = VERDICT_KEEP;
    verdict.acked_seq = live->seq;
    verdict.log_acked = live->log_bytes;
    return verdict;
}

static bool hello_holds(const struct msg_hello *hello, struct attempt_key key)
{
    for (size_t i = 0; i < hello->held_len; i++) {
        if (attempt_key_eq(hello->held[i].key, key)) {
            return true;
        }
    }
    return false;
}

/* Attempts the agent does not hold: the assignment never arrived, so it is repeated;
 * one that had started and is gone was lost. */
static void mend_missing(struct engine *engine,
                         struct agent *agent,
                         const struct msg_hello *hello,
                         struct effects *effects)
{
    LIST_FOREACH_SAFE (node, next, &agent->attempts) {
        struct attempt *attempt = container_of(node, struct attempt, agent_node);
        if (hello_holds(hello, attempt_key_of(attempt))) {
            continue;
        }
        if (attempt->started || attempt->suspect || attempt->stop != STOP_NONE) {
            engine_lose(engine, attempt, attempt->started, "its agent does not have it",
                        effects);
        } else {
            engine_send_assign(attempt, effects);
        }
    }
}

static void set_text(char **field, const char *text)
{
    mem_free(*field);
    *field = mem_strdup(text);
}

static void agent_set_offer(struct agent *agent, const struct msg_hello *hello)
{
    agent->pid = hello->pid;
    agent->confined = hello->confined;
    set_text(&agent->key_name, hello->user);
    set_text(&agent->owner, hello->owner);
    set_text(&agent->variables, hello->variables);
    agent->slots = hello->slots;
    agent->cpus = hello->cpus;
    agent->memory_bytes = hello->memory_bytes;
    agent->gpu_mask = hello->gpu_mask;
    agent->gpu_load = hello->gpu_load;
    agent->uses_busy_gpus = hello->uses_busy_gpus;
    agent->nodes = MAX_OF(hello->nodes, 1);
    agent->only_sweep = hello->only_sweep;
    agent->wanted = 0;
}

static void send_pending_stops(struct agent *agent, struct effects *effects)
{
    LIST_FOREACH (node, &agent->attempts) {
        const struct attempt *attempt = container_of(node, struct attempt, agent_node);
        if (attempt->stop == STOP_NONE) {
            continue;
        }
        struct message message = { .kind = TO_AGENT_STOP,
                                   .as.stop = { .key = attempt_key_of(attempt),
                                                .reason = attempt->stop,
                                                .only_unstarted =
                                                    attempt->stop == STOP_RECALLED } };
        message.as.stop.discards_files = attempt_discards_files(attempt);
        engine_send(effects, agent->peer, message);
    }
}

void agent_set_job(struct engine *engine, struct agent *agent, uint32_t job)
{
    if (agent->job != job && map_u64_get(&engine->job_agents, agent->job) == agent) {
        map_u64_del(&engine->job_agents, agent->job);
    }
    agent->job = job; /* its last one may have been queued again and run elsewhere */
    if (job != 0) {
        map_u64_set(&engine->job_agents, job, agent);
    }
}

static void note_job(struct engine *engine, struct agent *agent, const char *name)
{
    agent_set_job(engine, agent, pool_job_number(name, engine->home_id));
    if (agent->job != 0) {
        /* Running the pools visits every job, so with many it covers several hellos. */
        struct mono soon = mono_add_ms(
            engine->now, (int64_t)(map_u64_len(&engine->job_agents) / JOBS_PER_MS));
        engine->pools_at =
            mono_before(soon, engine->pools_at) ? soon : engine->pools_at;
    }
}

/* 0: this process was not heard since the coordinator began. */
static struct mono last_heard(const struct engine *engine,
                              const struct msg_hello *hello)
{
    const struct agent *known =
        map_str_get(&engine->agents_by_id, str_from(hello->agent_id));
    bool was_heard = known != NULL && known->boot == hello->boot && known->slots > 0;
    return was_heard ? known->seen : (struct mono){};
}

void engine_on_hello(struct engine *engine,
                     const struct event *event,
                     struct effects *effects)
{
    struct msg_hello said = event->as.hello;
    const struct msg_hello *hello = &said;
    if (takes_key_name(engine, hello)) {
        said.agent_id = said.key_name;
    }
    /* Its attempts of another home are not ours, even if their numbers are, as in a
     * restored copy. It forgets them when it hears whose coordinator we are. */
    if (said.home_id != NULL && strcmp(said.home_id, engine->home_id) != 0) {
        said.held_len = 0;
    }
    enum err_code code = ERR_OK;
    char *objection = hello_objection(engine, hello, &code);
    if (objection != NULL) {
        refuse(effects, event->peer, code, objection);
        return;
    }
    struct mono seen = last_heard(engine, hello);
    struct agent *agent = admit(engine, hello, effects);
    agent_forget_peer(engine, agent);
    engine_on_peer_lost(engine, event->peer); /* a connection serves one agent */
    agent->peer = event->peer;
    map_u64_set(&engine->peers, agent->peer, agent);
    map_u64_fini(&agent->sweeps_sent);
    map_u64_init(&agent->sweeps_sent);
    agent_set_offer(agent, hello);
    note_job(engine, agent, hello->job);
    agent->holder = hello->holder != NULL ? holder_id(hello->holder) : 0;
    agent_find_group(engine, agent);
    place_watch(engine, agent->node);
    agent->in_job = agent->job != 0 || hello->job_id != NULL;
    agent->job_ms = hello->job_ms;
    agent->deadline = mono_add_ms(engine->now, hello->left_ms);
    agent->is_late = false;
    agent->leaving = agent->has_left = agent->has_had_grace = false;
    agent_index_add(engine->index, agent);
    agent_touch(engine, agent);
    engine_mark_all_dirty(engine);

    struct verdict *verdicts = mem_alloc_array(hello->held_len, sizeof *verdicts);
    for (size_t i = 0; i < hello->held_len; i++) {
        verdicts[i] = judge(engine, agent, &hello->held[i], effects);
    }
    struct message welcome = {
        .kind = TO_AGENT_WELCOME,
        .as.welcome = { .verdicts = verdicts,
                        .verdicts_len = hello->held_len,
                        .has_key_name = hello->key_name != NULL
                                        && strcmp(agent->id, hello->key_name) == 0 }
    };
    engine_send(effects, agent->peer, welcome);
    mend_missing(engine, agent, hello, effects);
    engine_await_others(engine, agent, seen, effects);
    if (agent->only_sweep != 0 && hello->is_alone) {
        engine_requeue_abandoned(engine, agent->only_sweep, effects);
    }
    send_pending_stops(agent, effects);
    LIST_FOREACH (node, &agent->attempts) {
        engine_send_limits(container_of(node, struct attempt, agent_node), effects);
    }
}

bool engine_knows_peer(const struct engine *engine, uint64_t peer)
{
    return map_u64_has(&engine->peers, peer);
}

bool engine_peer_can_wait(const struct engine *engine, uint64_t peer)
{
    const struct agent *agent = map_u64_get(&engine->peers, peer);
    return agent != NULL && !agent->leaving;
}

/* ---- on demand ---- */

void engine_on_want(struct engine *engine,
                    const struct event *event,
                    struct effects *effects)
{
    struct agent *agent = engine_heard(engine, event, effects);
    if (agent != NULL) {
        agent->wanted = event->as.want;
        agent_reindex(agent);
    }
}

/* ---- goodbye ---- */

void engine_on_bye(struct engine *engine,
                   const struct event *event,
                   struct effects *effects)
{
    struct agent *agent = map_u64_get(&engine->peers, event->peer);
    if (agent == NULL) {
        return;
    }
    agent->has_left = agent->leaving && list_is_empty(&agent->attempts);
    LIST_FOREACH_SAFE (node, next, &agent->attempts) {
        struct attempt *attempt = container_of(node, struct attempt, agent_node);
        engine_lose(engine, attempt, attempt->started, "its agent said goodbye",
                    effects);
    }
    agent_stop_expecting(engine, agent);
    agent_forget_peer(engine, agent);
}

void engine_on_peer_lost(struct engine *engine, uint64_t peer)
{
    struct agent *agent = map_u64_get(&engine->peers, peer);
    if (agent != NULL) {
        agent_forget_peer(engine, agent);
    }
}
