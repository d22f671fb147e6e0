/* SPDX-License-Identifier: Apache-2.0 */
/* explain_room.c – why no agent takes a trial that waits.
 * Owns the words of these reasons. Knows the rules of sched.c: what an agent has room
 * for, whose turn it is, who waits for a checkpoint; and of quarantine.c. Does not
 * decide anything.
 */
#include "coordinator/engine/explain/explain_internal.h"

#include <stdio.h>

#include "base/assert.h"
#include "base/compiler.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "base/num.h"
#include "base/strbuf.h"
#include "coordinator/engine/agents/agents.h"
#include "coordinator/engine/apply/apply.h"
#include "coordinator/engine/schedule/schedule.h"
#include "coordinator/engine/trials/in_place.h"
#include "coordinator/engine/trials/trials.h"
#include "core/spec/pool_spec.h"

/* One line. */
#define TEXT_BYTES_MAX 1024u
#define ANOTHER_AGENT  "start another agent: winnow agent --connect tcp://HOST:PORT"

static void tell_drained(const struct asking *ask, const struct resources *need);

/* ---- agents at all ---- */

/* A job that runs for longer without an agent is no longer just starting. */
#define JOB_START_MS ((int64_t)60 * MS_PER_S)

static bool job_is_awaited(const struct engine *engine,
                           const struct pool *pool,
                           const struct pool_job *job)
{
    const struct agent *agent = map_u64_get(&engine->job_agents, job->number);
    bool is_ending = job->started && agent != NULL && !agent->expected;
    bool refused = job->state == JOB_ASKED && (pool->fails > 0 || pool->limit != NULL);
    return !job->connected && !job->leaving && !refused && !is_ending
           && !pool_job_is_lost(job, engine->now);
}

static bool has_usable_agent(const struct asking *ask)
{
    size_t pos = 0;
    void *item = NULL;
    while (next_agent(ask, &pos, &item)) {
        const struct agent *agent = item;
        if (agent_is_usable(agent)) {
            return true;
        }
    }
    return false;
}

/* NULL if the pool has no job whose agent is yet to come. */
static char *describe_awaited_jobs(const struct asking *ask, const struct pool *pool)
{
    const char *words = NULL;
    const char *id = NULL;
    size_t waiting = 0;
    size_t running = 0;
    bool is_overdue = false;
    for (size_t i = 0; i < pool->jobs.len; i++) {
        const struct pool_job *job = pool->jobs.ptr[i];
        if (job_is_awaited(ask->engine, pool, job)) {
            waiting++;
            running += job->state == JOB_RUNS;
            is_overdue |=
                job->started
                || mono_diff_ms(ask->engine->now, job->silent_since) > JOB_START_MS;
            words = job->words != NULL ? job->words : words;
            id = job->id != NULL ? job->id : id;
        }
    }
    if (waiting == 0) {
        return NULL;
    }
    return mem_printf("%zu job%s of pool '%s' %s %s%s%s%s%s", waiting,
                      waiting == 1 ? "" : "s", pool->spec->name,
                      waiting == 1 ? "is" : "are",
                      running < waiting ? "pending"
                      : is_overdue      ? "running, but not connected"
                                        : "starting",
                      id != NULL ? ", latest id " : "", id != NULL ? id : "",
                      words != NULL ? ": " : "", words != NULL ? words : "");
}

/* One reason for each pool that might bring agents. */
static void tell_pool(const struct asking *ask, const struct pool *pool)
{
    AUTO_FREE char *awaited = describe_awaited_jobs(ask, pool);
    if (pool->stopped != NULL) {
        because(ask, EXPLAIN_JOBS,
                mem_printf("pool '%s' has stopped submitting jobs: %s",
                           pool->spec->name, pool->stopped),
                mem_printf("winnow pool start %s", pool->spec->name));
    } else if (pool->poll_error != NULL) {
        because(ask, EXPLAIN_JOBS,
                mem_printf("pool '%s' cannot poll its jobs: %s", pool->spec->name,
                           pool->poll_error),
                NULL);
    } else if (awaited != NULL) {
        because(ask, EXPLAIN_JOBS, mem_strdup(awaited), NULL);
    } else if (pool->limit != NULL && pool_submit_limit(pool) == NULL) {
        because(
            ask, EXPLAIN_JOBS,
            mem_printf("pool '%s' waits for hosts that are unreachable or drained: %s",
                       pool->spec->name, pool->limit),
            mem_strdup(pool->avoids_drained ? "winnow drain HOST --undo" : NULL));
    } else if (pool->limit != NULL) {
        because(ask, EXPLAIN_JOBS,
                mem_printf("pool '%s' has reached a submit limit: %s", pool->spec->name,
                           pool->limit),
                NULL);
    } else if (pool->fails > 0) {
        because(ask, EXPLAIN_JOBS,
                mem_printf(
                    "pool '%s' will submit another job soon; the last one failed: %s",
                    pool->spec->name, pool->last_words),
                NULL);
    } else if (!pool->leaving && !pool->unused && !has_usable_agent(ask)) {
        because(ask, EXPLAIN_JOBS,
                mem_printf("pool '%s' will submit a job soon", pool->spec->name), NULL);
    }
}

/* Decides only where no agent is at work. */
bool why_jobs(const struct asking *ask)
{
    const struct sweep_spec *spec = ask->sweep->spec;
    size_t before = ask->out->reasons.len;
    for (size_t i = 0; i < ask->engine->pools.list.len; i++) {
        const struct pool *pool = ask->engine->pools.list.ptr[i];
        const char *name = pool_missing_secret(pool, spec->secrets, spec->secrets_len);
        if (!engine_pool_serves(ask->engine, pool, ask->sweep->key)) {
            continue;
        }
        if (name == NULL) {
            tell_pool(ask, pool);
        } else {
            because(ask, EXPLAIN_SECRETS,
                    mem_printf("the jobs of pool '%s' lack the secret %s",
                               pool->spec->name, name),
                    pool_secret_advice(pool, name));
        }
    }
    return ask->out->reasons.len > before
           && engine_holder_status(ask->engine, ask->sweep->holder).agents == 0;
}

bool why_no_agent(const struct asking *ask)
{
    size_t connected = engine_holder_status(ask->engine, ask->sweep->holder).agents;
    if (has_usable_agent(ask)) {
        return false;
    }
    size_t before = ask->out->reasons.len;
    tell_drained(ask, &(struct resources){});
    if (ask->out->reasons.len > before) {
        return true;
    }
    because(ask, EXPLAIN_NO_AGENT,
            connected == 0 ? mem_strdup("no agent is connected")
                           : mem_printf("%zu agent%s connected, but shutting down",
                                        connected, connected == 1 ? " is" : "s are"),
            mem_strdup(ANOTHER_AGENT));
    return true;
}

/* ---- resources ---- */

enum resource {
    RESOURCE_CPUS,
    RESOURCE_GPUS,
    RESOURCE_MEMORY,
    RESOURCE_NODES,
    RESOURCE_NR
};

static uint64_t offered(const struct agent *agent, enum resource resource)
{
    switch (resource) {
    case RESOURCE_CPUS:
        return agent->cpus;
    case RESOURCE_GPUS:
        return gpus_in(agent->gpu_mask);
    case RESOURCE_MEMORY:
        return agent->memory_bytes;
    case RESOURCE_NODES:
        return agent->nodes;
    case RESOURCE_NR:
        break;
    }
    UNREACHABLE();
}

static uint64_t needed(const struct resources *need, enum resource resource)
{
    switch (resource) {
    case RESOURCE_CPUS:
        return need->cpus;
    case RESOURCE_GPUS:
        return need->gpus;
    case RESOURCE_MEMORY:
        return need->memory_bytes;
    case RESOURCE_NODES: /* every machine is one */
        return need->nodes > 1 ? need->nodes : 0;
    case RESOURCE_NR:
        break;
    }
    UNREACHABLE();
}

static const char *const resource_names[RESOURCE_NR] = { [RESOURCE_CPUS] = "cpu",
                                                         [RESOURCE_GPUS] = "gpu",
                                                         [RESOURCE_MEMORY] = "memory",
                                                         [RESOURCE_NODES] = "node" };

/* "2 gpus", "4GiB of memory" */
static void print_amount(enum resource resource, uint64_t amount, struct strbuf *out)
{
    char text[NUM_TEXT_SIZE];
    if (resource == RESOURCE_MEMORY) {
        num_format_size_about(amount, text);
        strbuf_addf(out, "%s of memory", text);
    } else {
        strbuf_addf(out, "%llu %s%s", (unsigned long long)amount,
                    resource_names[resource], plural(amount));
    }
}

/* The usable agent that offers most of it; there is one. */
static const struct agent *biggest(const struct engine *engine, enum resource resource)
{
    const struct agent *best = NULL;
    size_t pos = 0;
    void *item = NULL;
    while (map_u64_next(&engine->peers, &pos, NULL, &item)) {
        if (agent_is_usable(item)
            && (best == NULL || offered(item, resource) > offered(best, resource))) {
            best = item;
        }
    }
    return best;
}

static void print_needs(const struct resources *need, struct strbuf *out)
{
    for (enum resource i = 0; i < RESOURCE_NR; i++) {
        if (needed(need, i) > 0) {
            strbuf_adds(out, out->len > 0 ? ", " : "");
            print_amount(i, needed(need, i), out);
        }
    }
}

/* What no agent has enough of, with the biggest offer; empty when each is there, but
 * not all at one agent. */
static void print_lacks(const struct engine *engine,
                        const struct resources *need,
                        struct strbuf *out)
{
    for (enum resource i = 0; i < RESOURCE_NR; i++) {
        const struct agent *best = biggest(engine, i);
        if (offered(best, i) < needed(need, i)) {
            strbuf_adds(out, out->len > 0 ? "; " : "");
            print_amount(i, needed(need, i), out);
            strbuf_adds(out, " requested, but the most available is ");
            print_amount(i, offered(best, i), out);
            strbuf_addf(out, " on agent '%s'", best->id);
        }
    }
}

/* Which trial's needs are meant: the one asked about, or what the sweep gives out next;
 * and the file they are from. */
struct job {
    const struct trial *trial; /* NULL: one that is not suggested yet */
    const struct revision *file;
    const struct resources *need;
};

static struct job job_of(const struct sweep *sweep, const struct trial *trial)
{
    const struct revision *file =
        trial != NULL ? trial_file(trial) : sweep_newest(sweep);
    return (struct job){ trial, file, &file->spec->run.resources };
}

static struct job next_job(const struct sweep *sweep)
{
    struct list_node *head = list_first(&sweep->queue);
    return job_of(sweep,
                  head != NULL ? container_of(head, struct trial, queue_node) : NULL);
}

static bool anybody_could(const struct engine *engine, const struct resources *need)
{
    size_t pos = 0;
    void *item = NULL;
    while (map_u64_next(&engine->peers, &pos, NULL, &item)) {
        if (agent_could(item, need)) {
            return true;
        }
    }
    return false;
}

/* The edit after which the biggest agent could; a file that is not the newest one is
 * not changed by an edit. */
static char *print_way_out(const struct asking *ask, const struct job *job)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(TEXT_BYTES_MAX);
    const struct agent *widest = biggest(ask->engine, RESOURCE_NODES);
    strbuf_adds(&text, widest->holder != 0 && !widest->in_job
                           ? "run it on a cluster with --pool"
                       : widest->nodes < job->need->nodes
                           ? "start an agent in a job with more nodes"
                           : "start an agent on a larger machine");
    if (job->file != sweep_newest(ask->sweep)) {
        return strbuf_take(&text);
    }
    strbuf_addf(&text, ", or winnow edit %s", ask->name);
    for (enum resource i = 0; i < RESOURCE_NR; i++) {
        uint64_t most = offered(biggest(ask->engine, i), i);
        char size[NUM_TEXT_SIZE];
        num_format_size_about(most, size);
        if (most < needed(job->need, i) && i == RESOURCE_MEMORY) {
            strbuf_addf(&text, " --set run.resources.memory=%s", size);
        } else if (most < needed(job->need, i)) {
            strbuf_addf(&text, " --set run.resources.%ss=%llu", resource_names[i],
                        (unsigned long long)most);
        }
    }
    return strbuf_take(&text);
}

/* It could run it, if its user had not said that it gets nothing. */
static bool could_but_drained(const struct agent *agent, const struct resources *need)
{
    bool could = agent->drained && !agent->leaving && agent->only_sweep == 0;
    for (enum resource i = 0; i < RESOURCE_NR; i++) {
        could = could && offered(agent, i) >= needed(need, i);
    }
    return could;
}

static void tell_drained(const struct asking *ask, const struct resources *need)
{
    const struct agent *first = NULL;
    size_t n = 0;
    size_t pos = 0;
    void *item = NULL;
    while (next_agent(ask, &pos, &item)) {
        if (could_but_drained(item, need)) {
            first = first == NULL ? item : first;
            n++;
        }
    }
    if (first == NULL) {
        return;
    }
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(TEXT_BYTES_MAX);
    strbuf_addf(&text, "agent '%s'", first->id);
    if (n > 1) {
        strbuf_addf(&text, " (and %zu more)", n - 1);
    }
    strbuf_adds(&text, " is drained and receives no new trials");
    because(ask, EXPLAIN_DRAINED, strbuf_take(&text),
            mem_printf("winnow drain %s --undo", first->id));
}

static void tell_resources(const struct asking *ask, const struct job *job)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(TEXT_BYTES_MAX);
    AUTO_STRBUF struct strbuf lacks = STRBUF_INIT(TEXT_BYTES_MAX);
    strbuf_adds(&text, "no connected agent can run ");
    if (job->trial != NULL && job->trial != ask->trial) {
        strbuf_addf(&text, "trial %u, which is next: ", job->trial->number);
    } else {
        strbuf_adds(&text, "it: ");
    }
    print_lacks(ask->engine, job->need, &lacks);
    if (lacks.len == 0) {
        print_needs(job->need, &lacks);
        strbuf_adds(&lacks, " are not available together on any one agent");
    }
    strbuf_adds(&text, strbuf_cstr(&lacks));
    because(ask, EXPLAIN_RESOURCES, strbuf_take(&text), print_way_out(ask, job));
}

bool why_resources(const struct asking *ask)
{
    struct job job =
        ask->trial != NULL ? job_of(ask->sweep, ask->trial) : next_job(ask->sweep);
    if (anybody_could(ask->engine, job.need)) {
        return false;
    }
    tell_resources(ask, &job);
    tell_drained(ask, job.need);
    return true;
}

/* An edit of run.resources can leave trials in one queue that need different room. */
bool why_behind(const struct asking *ask)
{
    struct job mine = job_of(ask->sweep, ask->trial);
    struct job next = next_job(ask->sweep);
    if (same_needs(mine.need, next.need)) {
        return false;
    }
    ASSERT(next.trial != NULL); /* the one asked about is in the queue */
    AUTO_STRBUF struct strbuf needs = STRBUF_INIT(TEXT_BYTES_MAX);
    print_needs(next.need, &needs);
    because(
        ask, EXPLAIN_BEHIND,
        mem_printf(
            "trial %u is ahead of it in the queue and needs different resources: %s",
            next.trial->number, needs.len > 0 ? strbuf_cstr(&needs) : "only a slot"),
        NULL);
    if (anybody_could(ask->engine, next.need)) {
        return false;
    }
    tell_resources(ask, &next);
    return true;
}

bool why_parallel(const struct asking *ask)
{
    if (sweep_below_parallel(ask->sweep)) {
        return false;
    }
    if (sweep_awaits_turn(ask->sweep)) {
        because(
            ask, EXPLAIN_PARALLEL,
            mem_strdup(
                "trials run one at a time, because they write and read the same file"),
            mem_printf("winnow edit %s --set keep_files=true", ask->name));
        return true;
    }
    because(ask, EXPLAIN_PARALLEL,
            mem_printf("%u attempt%s, the maximum that run.parallel allows",
                       ask->sweep->occupying,
                       ask->sweep->occupying == 1 ? " is running" : "s are running"),
            mem_printf(
                "wait for an attempt to finish, or winnow edit %s --set run.parallel=N",
                ask->name));
    return true;
}

bool why_user_slots(const struct asking *ask)
{
    const struct user *user = ask->sweep->user;
    bool own = user->name[0] == '\0';
    if (user_slots_left(ask->engine, user) > 0) {
        return false;
    }
    because(ask, EXPLAIN_USER_SLOTS,
            mem_printf("sweeps of %s%s%s use %u slots, the limit per user",
                       own ? "the coordinator's own user" : "user '", user->name,
                       own ? "" : "'", user->load),
            mem_strdup("wait for one of that user's attempts to finish, or raise the "
                       "limit: winnow coordinator --user-slots N"));
    return true;
}

/* ---- slots ---- */

/* The sweep that sched.c would give the next free slot. */
static const struct sweep *next_in_turn(const struct engine *engine)
{
    struct chance best = {};
    for (size_t i = 0; i < engine->active.len; i++) {
        if (engine->active.ptr[i]->waits) {
            engine_consider(engine, engine->active.ptr[i], &best);
        }
    }
    return best.sweep;
}

/* Why it is the other one's turn. */
static char *print_turn(const struct sweep *next, const struct sweep *mine)
{
    const struct run_options *a = &next->spec->run;
    const struct run_options *b = &mine->spec->run;
    if (a->priority != b->priority) {
        return mem_printf(
            "the next free slot goes to sweep '%s', whose run.priority is "
            "%d; this one's is %d",
            next->spec->name, a->priority, b->priority);
    }
    if (next->share == mine->share) {
        return mem_printf("the next free slot goes to cell '%s', because the cells of "
                          "a matrix take turns",
                          next->spec->name);
    }
    if (next->load * b->weight >= mine->load * a->weight) {
        return mem_printf("the next free slot goes to sweep '%s', which has used less "
                          "of its fair share",
                          next->spec->name);
    }
    char weights[2][NUM_TEXT_SIZE + 16] = { "", "" };
    if (a->weight != b->weight) {
        (void)snprintf(weights[0], sizeof weights[0], " at weight %g", a->weight);
        (void)snprintf(weights[1], sizeof weights[1], " at weight %g", b->weight);
    }
    return mem_printf(
        "the next free slot goes to sweep '%s', which uses %u%s; this one uses %u%s",
        next->spec->name, next->load, weights[0], mine->load, weights[1]);
}

static void tell_turn(const struct asking *ask)
{
    const struct sweep *next = next_in_turn(ask->engine);
    if (next != NULL && sweep_scope_hides(ask->scope, next->key)) {
        because(
            ask, EXPLAIN_OTHER_SWEEP,
            mem_strdup("the next free slot goes to another sweep"),
            mem_printf("raise run.weight or run.priority: winnow edit %s", ask->name));
    } else if (next != NULL && next != ask->sweep) {
        because(
            ask, EXPLAIN_OTHER_SWEEP, print_turn(next, ask->sweep),
            mem_printf(
                "winnow pause %s, or raise run.weight or run.priority: winnow edit %s",
                explain_ref(ask, next), ask->name));
    }
}

/* Slots of agents that could run it. */
struct taken {
    size_t agents;
    uint64_t slots, used;
};

static void
tell_full(const struct asking *ask, const struct resources *need, struct taken taken)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(TEXT_BYTES_MAX);
    strbuf_addf(&text, "%llu of %llu slot%s on %zu agent%s %s in use, %u by this sweep",
                (unsigned long long)taken.used, (unsigned long long)taken.slots,
                plural(taken.slots), taken.agents, plural(taken.agents),
                taken.used == 1 ? "is" : "are", ask->sweep->occupying);
    bool lacks = taken.used < taken.slots;
    if (lacks) {
        AUTO_STRBUF struct strbuf needs = STRBUF_INIT(TEXT_BYTES_MAX);
        print_needs(need, &needs);
        strbuf_addf(&text, ", and no agent with a free slot has %s available",
                    strbuf_cstr(&needs));
    }
    because(ask, EXPLAIN_AGENTS_FULL, strbuf_take(&text),
            lacks ? mem_printf("wait for an attempt to finish, reduce run.resources "
                               "with winnow edit %s, or " ANOTHER_AGENT,
                               ask->name)
                  : mem_strdup("wait for an attempt to finish, or " ANOTHER_AGENT));
}

/* Agents that could run it, but get nothing of it, because all failed there. */
static void tell_aside(const struct asking *ask, const struct resources *need)
{
    const struct agent *first = NULL;
    size_t n = 0;
    size_t pos = 0;
    void *item = NULL;
    while (next_agent(ask, &pos, &item)) {
        const struct agent *agent = item;
        if (agent_could(agent, need) && agent_rests(ask->engine, agent, ask->sweep)
            && agent_lacks(ask->engine, agent, ask->sweep) == NULL
            && agent_is_eligible(agent, ask->sweep) && agent_is_avoided(agent)) {
            first = first == NULL ? agent : first;
            n++;
        }
    }
    if (first == NULL) {
        return;
    }
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(TEXT_BYTES_MAX);
    strbuf_addf(&text, "agent '%s'", first->id);
    if (n > 1) {
        strbuf_addf(&text, " (and %zu more)", n - 1);
    }
    int64_t left_ms = mono_until_ms(first->node->probe_at, ask->engine->now);
    char left[NUM_TEXT_SIZE];
    times_format_span(MAX_OF(left_ms, 0), left);
    strbuf_addf(&text,
                " is %s: %s; it receives only trials that no other agent can "
                "run, and %s%s",
                first->quarantined ? "quarantined" : "suspected",
                text_or(first->quarantine_cause,
                        "its failed trials are to be tried on a second node"),
                left_ms > 0 ? "one test attempt in " : "one test attempt at a time",
                left_ms > 0 ? left : "");
    because(ask, EXPLAIN_ASIDE, strbuf_take(&text),
            mem_printf("wait for an attempt to succeed there%s",
                       first->in_job ? "" : ", or restart that agent"));
}

/* Only other users' agents are large enough: says what one of the rest lacks. */
static void tell_too_small(const struct asking *ask, const struct resources *need)
{
    const struct agent *small = NULL;
    size_t pos = 0;
    void *item = NULL;
    while (next_agent(ask, &pos, &item)) {
        if (agent_is_usable(item) && agent_serves_owner(item, ask->sweep)) {
            if (agent_could(item, need)) {
                return;
            }
            small = item;
        }
    }
    for (enum resource i = 0; small != NULL && i < RESOURCE_NR; i++) {
        if (offered(small, i) < needed(need, i)) {
            struct strbuf text = STRBUF_INIT(TEXT_BYTES_MAX);
            print_amount(i, needed(need, i), &text);
            strbuf_addf(&text, " requested, but agent '%s' has ", small->id);
            print_amount(i, offered(small, i), &text);
            because(ask, EXPLAIN_RESOURCES, strbuf_take(&text),
                    mem_strdup("start an agent on a larger machine"));
        }
    }
}

static void tell_ineligible(const struct asking *ask, const struct resources *need)
{
    const struct agent *lacking = NULL;
    size_t private_agents = 0;
    size_t pos = 0;
    void *item = NULL;
    while (next_agent(ask, &pos, &item)) {
        const struct agent *agent = item;
        if (!agent_could(agent, need)) {
            continue;
        }
        if (!agent_serves_owner(agent, ask->sweep)) {
            private_agents++;
        } else if (agent_missing_secret(agent, ask->sweep) != NULL) {
            lacking = agent;
        }
    }
    if (lacking != NULL) {
        const char *name = agent_missing_secret(lacking, ask->sweep);
        struct pool *pool = NULL;
        because(ask, EXPLAIN_SECRETS,
                mem_printf("agent '%s' does not have the secret %s", lacking->id, name),
                pools_job(&ask->engine->pools, lacking->job, &pool) != NULL
                    ? pool_secret_advice(pool, name)
                    : mem_printf("export %s and restart the agent", name));
    }
    if (private_agents > 0) {
        tell_too_small(ask, need);
        because(
            ask, EXPLAIN_OTHER_USER,
            mem_printf("%zu agent%s only the sweeps of other users", private_agents,
                       private_agents == 1 ? " runs" : "s run"),
            mem_strdup("start an agent of your own or a shared one: winnow invite"));
    }
}

/* Room that is kept: for this sweep, or at its cost (see placement.c). */
static void tell_kept(const struct asking *ask, const struct resources *need)
{
    const struct sweep *sweep = ask->sweep;
    if (sweep->keeper != NULL) {
        because(
            ask, EXPLAIN_KEPT,
            mem_printf("agent '%s' is reserving resources for it as they become free",
                       sweep->keeper->id),
            NULL);
        return;
    }
    if (sweep->is_short) {
        int64_t left_ms = mono_until_ms(sweep->short_until, ask->engine->now);
        char left[NUM_TEXT_SIZE];
        times_format_span(MAX_OF(left_ms, 0), left);
        because(ask, EXPLAIN_KEPT,
                mem_printf("other sweeps leave too few resources for it; in %s an "
                           "agent starts to reserve them",
                           left),
                NULL);
    }
    size_t pos = 0;
    void *item = NULL;
    while (next_agent(ask, &pos, &item)) {
        const struct agent *agent = item;
        bool reserves = agent->keeps_for != NULL && agent_could(agent, need);
        if (reserves && sweep_scope_hides(ask->scope, agent->keeps_for->key)) {
            because(ask, EXPLAIN_KEPT,
                    mem_printf("agent '%s' is reserving resources for another sweep",
                               agent->id),
                    mem_strdup("wait for that sweep's trial to start"));
        } else if (reserves) {
            AUTO_STRBUF struct strbuf kept = STRBUF_INIT(TEXT_BYTES_MAX);
            print_needs(sweep_next_needs(agent->keeps_for), &kept);
            because(
                ask, EXPLAIN_KEPT,
                mem_printf("agent '%s' is reserving %s for sweep '%s', which could not "
                           "get enough resources",
                           agent->id, strbuf_cstr(&kept), agent->keeps_for->spec->name),
                mem_printf("wait for that sweep's trial to start, or winnow pause %s",
                           explain_ref(ask, agent->keeps_for)));
        }
    }
}

/* Agents that could run it, but have not what its programs need. */
static void tell_unprepared(const struct asking *ask)
{
    for (size_t i = 0; i < ask->sweep->unprepared.len; i++) {
        const struct unprepared *lacks = &ask->sweep->unprepared.ptr[i];
        const struct agent *agent = lacks->agent;
        if (agent_is_usable(agent) && lacks->excluded) {
            because(ask, EXPLAIN_EXCLUDED,
                    mem_printf("agent '%s' was excluded from this sweep by on_log: %s",
                               agent->id,
                               lacks->cause != NULL ? lacks->cause
                                                    : "the matching line is unknown"),
                    mem_printf("winnow pause %s, then winnow resume %s", ask->name,
                               ask->name));
        } else if (agent_is_usable(agent) && agent_rests(ask->engine, agent, ask->sweep)
                   && agent_lacks(ask->engine, agent, ask->sweep) == lacks) {
            because(ask, EXPLAIN_UNPREPARED,
                    mem_printf("agent '%s' could not prepare it: %s; that agent "
                               "receives no trials of this sweep that others can run",
                               agent->id,
                               lacks->cause != NULL ? lacks->cause : "no reason given"),
                    mem_strdup("restart that agent, or wait ten minutes"));
        }
    }
}

bool why_agents_full(const struct asking *ask)
{
    const struct resources *need = sweep_next_needs(ask->sweep);
    uint64_t slots = 0;
    uint64_t used = 0;
    size_t agents = 0;
    size_t pos = 0;
    void *item = NULL;
    while (next_agent(ask, &pos, &item)) {
        const struct agent *agent = item;
        if (agent_room(ask->engine, agent, ask->sweep) > 0) {
            return false;
        }
        if (agent_could(agent, need) && !agent_rests(ask->engine, agent, ask->sweep)) {
            agents++;
            slots += agent->slots;
            used += agent->used_whole > 0 ? agent->slots : agent->used_slots;
        }
    }
    if (agents > 0) {
        tell_full(ask, need, (struct taken){ agents, slots, used });
    }
    tell_aside(ask, need);
    tell_ineligible(ask, need);
    tell_drained(ask, need);
    tell_kept(ask, need);
    tell_unprepared(ask);
    tell_turn(ask);
    return true;
}

/* ---- checkpoints ---- */

bool why_checkpoint(const struct asking *ask)
{
    const struct joined *joined = ask->trial->joined;
    if (joined == NULL || !joined->waits) {
        return false;
    }
    const char *holder = joined->holder->id;
    bool usable = agent_is_usable(joined->holder);
    bool drained = joined->holder->drained && joined->holder->peer != 0;
    const char *is = usable ? "busy" : drained ? "drained" : "not connected";
    int64_t left_ms = mono_until_ms(joined->waits_until, ask->engine->now);
    char left[NUM_TEXT_SIZE];
    num_format_duration_ms(MAX_OF(left_ms, 0), left);
    const char *then = trial_may_download(ask->trial)
                           ? "continues from the last save that was sent, if any,"
                           : "restarts from scratch";
    because(ask, EXPLAIN_CHECKPOINT,
            left_ms > 0
                ? mem_printf("agent '%s' has its checkpoint and is %s; in %s the trial "
                             "%s on another agent",
                             holder, is, left, then)
                : mem_printf("agent '%s' has its checkpoint and is %s; the trial "
                             "%s on the first free agent",
                             holder, is, then),
            mem_strdup(usable ? "wait for an attempt to finish on that agent"
                              : "make that agent available again"));
    return false;
}
