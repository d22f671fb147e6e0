/* SPDX-License-Identifier: Apache-2.0 */
/* explain.c – why a sweep or a trial is as it is.
 * Owns which reasons are looked for in which state, and the facts beside them. Knows
 * the engine's state and changes none of it. Does not know what happened before, nor
 * how the answer is shown.
 */
#include "coordinator/engine/explain/explain.h"

#include <string.h>

#include "base/assert.h"
#include "base/compiler.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "coordinator/engine/agents/agents.h"
#include "coordinator/engine/apply/apply.h"
#include "coordinator/engine/cells.h"
#include "coordinator/engine/explain/explain_internal.h"
#include "coordinator/engine/schedule/schedule.h"
#include "coordinator/engine/selection.h"
#include "coordinator/engine/trials/job_end.h"
#include "coordinator/engine/trials/trials.h"

#define NAME_CASE(suffix, name)                                                        \
    case EXPLAIN_##suffix:                                                             \
        return name;

const char *explain_code_name(enum explain_code code)
{
    switch (code) {
        EXPLAIN_REASONS(NAME_CASE)
    case EXPLAIN_CODE_NR:
        break;
    }
    UNREACHABLE();
}

/* NOLINTNEXTLINE(readability-non-const-parameter): the reason owns them */
void because(const struct asking *ask, enum explain_code code, char *text, char *change)
{
    vec_push(&ask->out->reasons, ((struct explain_reason){ code, text, change }));
}

/* ---- of sweeps ---- */

static bool why_sampler(const struct asking *ask)
{
    const struct sweep *sweep = ask->sweep;
    if (sweep->suggesting && list_is_empty(&sweep->queue)) {
        because(ask, EXPLAIN_SAMPLER,
                mem_printf("waiting for the sampler '%s'", sweep->spec->sampler->name),
                NULL);
    }
    return false;
}

/* A trial usually starts within this time of its assignment. */
#define START_MS 20000
/* Where nothing else can hold it up. Imports from a network file system are slow. */
#define PREPARE_MS 180000

/* A job's devices are its own. */
static bool may_await_gpu(const struct attempt *attempt)
{
    return attempt->gpu_mask != 0 && attempt->agent->job == 0;
}

/* An attempt of the sweep that is slow to start, if none is running or just starting.
 */
static const struct attempt *find_slow_start(const struct asking *ask)
{
    const struct attempt *found = NULL;
    size_t pos = 0;
    void *item = NULL;
    while (ask->sweep->occupying > 0 && next_agent(ask, &pos, &item)) {
        LIST_FOREACH (node, &((const struct agent *)item)->attempts) {
            const struct attempt *attempt =
                container_of(node, struct attempt, agent_node);
            if (attempt->trial->sweep != ask->sweep || attempt->prefetch) {
                continue;
            }
            if (attempt->started
                || mono_diff_ms(ask->engine->now, attempt->since)
                       < (may_await_gpu(attempt) ? START_MS : PREPARE_MS)) {
                return NULL;
            }
            found = attempt;
        }
    }
    return found;
}

static const char *start_obstacle(const struct attempt *attempt)
{
    return may_await_gpu(attempt) ? ", or waits for a GPU that another command uses"
                                  : "";
}

static bool why_not_started(const struct asking *ask)
{
    const struct attempt *attempt = find_slow_start(ask);
    if (attempt != NULL) {
        because(ask, EXPLAIN_PREPARING,
                mem_printf("no trial is running: an agent is preparing one%s",
                           start_obstacle(attempt)),
                NULL);
    }
    return attempt != NULL;
}

static bool why_working(const struct asking *ask)
{
    uint32_t n = ask->sweep->occupying;
    if (n > 0) {
        because(ask, EXPLAIN_WORKING,
                mem_printf("%u attempt%s", n, n == 1 ? " is running" : "s are running"),
                NULL);
    }
    return false;
}

static void add_gpu_sharing(const struct asking *ask)
{
    const struct run_options *run = &ask->sweep->spec->run;
    const struct packing *packing = sweep_packing(ask->sweep, &run->resources);
    if (ask->sweep->occupying == 0) {
        return;
    }
    if (run->unshared_by != nullptr) {
        because(ask, EXPLAIN_GPU_SHARING,
                mem_printf("1 trial runs on each GPU; %s", run->unshared_by), nullptr);
    }
    for (size_t i = 0; packing != nullptr && i < MAX_OF(packing->levels.len, 1); i++) {
        const struct rec_packing first = { .level = 1 };
        const struct rec_packing *state =
            i < packing->levels.len ? &packing->levels.ptr[i].state : &first;
        because(ask, EXPLAIN_GPU_SHARING, packing_describe(packing, state), nullptr);
    }
}

/* ---- of trials that were given out ---- */

static bool why_suspect(const struct asking *ask)
{
    const struct attempt *attempt = ask->trial->live;
    if (attempt != NULL) {
        because(ask, EXPLAIN_SUSPECT,
                mem_printf("agent '%s' on %s, which has attempt %u, does not respond; "
                           "the attempt continues if the agent reconnects before the "
                           "trial is reassigned, or is then further ahead",
                           attempt->agent->id, attempt->agent->host, attempt->number),
                NULL);
    }
    return false;
}

static bool why_repeating(const struct asking *ask)
{
    if (trial_awaits_runs(ask->trial)) {
        because(ask, EXPLAIN_REPEATING,
                mem_strdup("its first run has finished, and it waits for its repeats"),
                NULL);
    }
    return trial_awaits_runs(ask->trial);
}

static bool why_stop_asked(const struct asking *ask)
{
    const struct attempt *attempt = ask->trial->live;
    if (attempt->stop != STOP_NONE) {
        because(ask, EXPLAIN_STOP_ASKED,
                mem_printf("attempt %u was asked to stop: %s", attempt->number,
                           stop_reason_name(attempt->stop)),
                NULL);
    }
    return false;
}

static uint32_t slots_of_sweep(const struct agent *agent, const struct sweep *sweep)
{
    uint32_t n = 0;
    LIST_FOREACH (node, &agent->attempts) {
        const struct attempt *attempt = container_of(node, struct attempt, agent_node);
        n += attempt->trial->sweep == sweep && !attempt->suspect && !attempt->prefetch
                 ? 1u
                 : 0u;
    }
    return n;
}

static void tell_away(const struct asking *ask, const struct agent *agent)
{
    const struct pool_job *job = pools_job(&ask->engine->pools, agent->job, NULL);
    bool is_unreachable = job != NULL && job->unreachable && job->words != NULL;
    int64_t left_ms =
        mono_until_ms(agent_lost_at(ask->engine, agent), ask->engine->now);
    AUTO_FREE char *why = is_unreachable ? mem_printf(" (%s)", job->words) : NULL;
    because(ask, EXPLAIN_AWAY,
            mem_printf("agent '%s' on %s is not connected%s; its trials keep running, "
                       "and may move to another agent in %lld s",
                       agent->id, agent->host, text_or(why, ""),
                       (long long)((left_ms + MS_PER_S - 1) / MS_PER_S)),
            NULL);
}

static bool why_away(const struct asking *ask)
{
    const struct agent *agent = ask->trial->live->agent;
    if (agent->peer == 0) {
        tell_away(ask, agent);
    }
    return agent->peer == 0;
}

/* A whole cluster may be away. */
#define AWAY_AGENTS_MAX 10u

static bool why_agents_away(const struct asking *ask)
{
    const struct heap *leases = &ask->engine->leases;
    size_t told = 0;
    for (size_t i = 0; i < leases->len && told < AWAY_AGENTS_MAX; i++) {
        const struct agent *agent =
            container_of(leases->nodes[i], struct agent, lease_node);
        if (agent->peer == 0 && slots_of_sweep(agent, ask->sweep) > 0) {
            tell_away(ask, agent);
            told++;
        }
    }
    return false;
}

static bool why_prefetched(const struct asking *ask)
{
    const struct attempt *attempt = ask->trial->live;
    if (!attempt->prefetch) {
        return false;
    }
    because(ask, EXPLAIN_PREFETCHED,
            mem_printf("attempt %u is queued on agent '%s' and starts when another "
                       "attempt of this sweep finishes there",
                       attempt->number, attempt->agent->id),
            NULL);
    return true;
}

static bool why_preparing(const struct asking *ask)
{
    const struct attempt *attempt = ask->trial->live;
    if (attempt->started) {
        return false;
    }
    because(ask, EXPLAIN_PREPARING,
            mem_printf("attempt %u is being prepared on agent '%s'%s; its program has "
                       "not started yet",
                       attempt->number, attempt->agent->id, start_obstacle(attempt)),
            NULL);
    return true;
}

/* How a live attempt of a sweep with checkpoints began. */
static const char *start_of(const struct trial *trial)
{
    if (trial->resumed) {
        return ", from its checkpoint";
    }
    if (trial->joined != NULL && trial->joined->from_scratch) {
        return trial->joined->is_clean_retry ? ", from scratch, as requested"
                                             : ", from scratch: the metrics reported "
                                               "before its checkpoint were lost";
    }
    return trial->live->fresh
               ? ", from scratch: the agent that has its checkpoint was not available"
               : "";
}

static bool why_running(const struct asking *ask)
{
    const struct attempt *attempt = ask->trial->live;
    because(ask, EXPLAIN_RUNNING,
            mem_printf("attempt %u is running on agent '%s'%s", attempt->number,
                       attempt->agent->id, start_of(ask->trial)),
            NULL);
    return true;
}

/* ---- of trials that ended ---- */

/* The command that lets it run again, behind the edit without which it would come to
 * the same end. NULL for an Optuna script, whose study would not get the result. */
static char *retry_command(const struct asking *ask)
{
    const struct trial *trial = ask->trial;
    const char *edit = NULL;
    if (trial->sweep->spec->of_optuna) {
        return NULL;
    }
    if (trial->outside != 0) {
        edit = ", so that the space includes its parameters";
    } else if (trial->state == TRIAL_FAILED && trial->last_end == END_TIMEOUT
               && trial->sweep->spec->run.time_limit_ms > 0) {
        edit = " --set run.time_limit=DURATION";
    } else if (trial->state == TRIAL_FAILED && trial->last_end == END_OOM) {
        edit = " --set run.resources.memory=SIZE";
    }
    return edit == NULL ? mem_printf("winnow retry %s %u", ask->name, trial->number)
                        : mem_printf("winnow edit %s%s; then winnow retry %s %u",
                                     ask->name, edit, ask->name, trial->number);
}

/* The limit of run.retry that the end of its last attempt counts against. */
static const struct explain_retry *limit_of(const struct asking *ask)
{
    enum attempt_end end = (enum attempt_end)ask->trial->last_end;
    const char *name = attempt_end_name(end == END_EXITED ? END_FAILED : end);
    const struct explain_trial *described = &ask->out->trial;
    for (size_t i = 0; i < described->retries_len; i++) {
        if (strcmp(described->retries[i].end, name) == 0) {
            return &described->retries[i];
        }
    }
    return NULL;
}

static bool why_retry_limit(const struct asking *ask)
{
    const struct explain_retry *limit = limit_of(ask);
    if (ask->trial->state != TRIAL_FAILED || limit == NULL
        || limit->used <= limit->limit) {
        return false;
    }
    because(ask, EXPLAIN_RETRY_LIMIT,
            mem_printf("%u attempt%s counted as %s, and run.retry.%s is %u",
                       limit->used, limit->used == 1 ? "" : "s", limit->end, limit->end,
                       limit->limit),
            retry_command(ask));
    return true;
}

static bool why_not_retried(const struct asking *ask)
{
    because(ask, EXPLAIN_NOT_RETRIED,
            mem_printf("a %s trial is not retried automatically",
                       trial_state_name(ask->trial->state)),
            retry_command(ask));
    return true;
}

static bool why_standby(const struct asking *ask)
{
    const struct trial *trial = ask->trial;
    if (standby_rung(&trial->sweep->stopping.standby, trial->number) >= 0
        && !trial->excluded) {
        AUTO_STRBUF struct strbuf text = STRBUF_INIT(CAUSE_BYTES_MAX);
        standby_print(trial, &text);
        because(ask, EXPLAIN_STANDBY, strbuf_take(&text), NULL);
    }
    return true;
}

/* ---- what becomes of the model ---- */

static char *model_text(const struct sweep *sweep)
{
    const struct model_rule *model = &sweep->spec->model;
    if (!sweep_state_is_final(sweep->state)) {
        return mem_printf("when the sweep finishes, '%s' of the best trial%s is "
                          "registered as a version of '%s'",
                          model->path,
                          sweep->spec->more_len > 0 ? " by the first objective" : "",
                          model->name);
    }
    if (sweep->state == SWEEP_FAILED) {
        return mem_printf("no version of '%s' was registered, because the sweep failed",
                          model->name);
    }
    return sweep->model.known
               ? mem_strdup(sweep->model.cause)
               : mem_printf("the best trial's model is registered as a version of '%s' "
                            "as soon as a coordinator runs",
                            model->name);
}

/* Beside the reasons: nothing waits for it. */
static void tell_model(const struct asking *ask)
{
    const struct sweep_spec *spec = ask->sweep->spec;
    if (ask->trial == NULL && spec->model.path != NULL && spec->command != NULL) {
        because(ask, EXPLAIN_MODEL, model_text(ask->sweep), NULL);
    }
}

/* Beside the reasons too. A trial that has failed has the hold in its cause. */
static void tell_hold(const struct asking *ask)
{
    for (size_t i = ask->sweep->trials.len; i-- > 0;) {
        const struct trial *trial = ask->sweep->trials.ptr[i];
        const char *hold = job_end_hold(trial, nullptr);
        if (hold != nullptr && (ask->trial == nullptr || ask->trial == trial)) {
            because(ask, EXPLAIN_JOBS,
                    mem_printf("trial %u was interrupted: %s", trial->number, hold),
                    nullptr);
            return;
        }
    }
}

/* ---- which to look for ---- */

static const why_fn sweep_whys[] = {
    why_over,        why_paused,        why_ask_tell,    why_no_coordinator,
    why_disk_full,   why_shutting_down, why_not_started, why_agents_away,
    why_second_node, why_back_off,      why_under_way,   why_budget,
    why_jobs,        why_no_agent,      why_resources,   why_sampler,
    why_parallel,    why_user_slots,    why_agents_full, why_working,
};

static const why_fn queued_whys[] = {
    why_suspect,    why_over,          why_paused,   why_ask_tell,   why_no_coordinator,
    why_disk_full,  why_shutting_down, why_back_off, why_budget,     why_jobs,
    why_no_agent,   why_resources,     why_behind,   why_checkpoint, why_parallel,
    why_user_slots, why_agents_full,
};

static const why_fn running_whys[] = {
    why_repeating, why_stop_asked, why_ask_tell,  why_no_coordinator,
    why_away,      why_prefetched, why_preparing, why_running,
};

static const why_fn ended_whys[] = { why_second_node, why_retry_limit,
                                     why_not_retried };

static const why_fn pruned_whys[] = { why_standby };

static void look_for(const struct asking *ask, const why_fn *whys, size_t len)
{
    for (size_t i = 0; i < len && !whys[i](ask); i++) {
    }
}

static void find_reasons(const struct asking *ask)
{
    if (ask->trial == NULL) {
        look_for(ask, sweep_whys, ARRAY_LEN(sweep_whys));
        add_gpu_sharing(ask);
        return;
    }
    switch (ask->trial->state) {
    case TRIAL_QUEUED:
        look_for(ask, queued_whys, ARRAY_LEN(queued_whys));
        return;
    case TRIAL_RUNNING:
        look_for(ask, running_whys, ARRAY_LEN(running_whys));
        return;
    case TRIAL_FAILED:
    case TRIAL_CANCELLED:
        look_for(ask, ended_whys, ARRAY_LEN(ended_whys));
        return;
    case TRIAL_PRUNED:
        look_for(ask, pruned_whys, ARRAY_LEN(pruned_whys));
        return;
    case TRIAL_FINISHED: /* for good; the store knows how it came to it */
        return;
    case TRIAL_STATE_NR:
        break;
    }
    UNREACHABLE();
}

/* ---- facts ---- */

static void list_agents(const struct asking *ask)
{
    size_t pos = 0;
    void *item = NULL;
    while (next_agent(ask, &pos, &item)) {
        const struct agent *agent = item;
        struct explain_agent row = {
            .id = agent->id,
            .host = agent->host,
            .slots = agent->slots,
            .used_slots = agent->used_slots,
            .cpus = agent->cpus,
            .used_cpus = agent->used_cpus,
            .memory_bytes = agent->memory_bytes,
            .used_memory = agent->used_memory,
            .gpus = gpus_in(agent->gpu_mask),
            .used_gpus = gpus_in(agent->used_gpus),
            .of_sweep = slots_of_sweep(agent, ask->sweep),
            .leaving = agent->leaving,
            .drained = agent->drained,
            .quarantined = agent->quarantined,
            .quarantine_cause = agent->quarantine_cause,
        };
        if (agent->quarantined) {
            int64_t left_ms = mono_until_ms(agent->node->probe_at, ask->engine->now);
            row.probe_left_ms = MAX_OF(left_ms, 0);
        }
        vec_push(&ask->out->agents, row);
    }
}

static void describe_sweep(const struct asking *ask)
{
    struct explanation *out = ask->out;
    const struct sweep *sweep = ask->sweep;
    engine_summary(ask->engine, sweep->key, &out->sweep);
    if (!out->live && sweep->running_since_ms > 0
        && ask->engine->last.ms > sweep->running_since_ms) {
        /* The last coordinator ran it up to its last record at least. */
        out->sweep.elapsed_ms =
            sweep->elapsed_ms + ask->engine->last.ms - sweep->running_since_ms;
    }
    out->spec = sweep->spec;
    out->revision = sweep_newest(sweep)->number;
    out->queue_len = sweep->counts[TRIAL_QUEUED];
    out->prefetched = sweep->live - sweep->occupying;
    out->failed = sweep->failed_since;
    out->ended = sweep->ended_since;
}

static uint64_t queue_place(const struct trial *trial)
{
    uint64_t place = 0;
    LIST_FOREACH (node, &trial->sweep->queue) {
        place++;
        if (node == &trial->queue_node) {
            return place;
        }
    }
    return 0;
}

static void describe_attempt(const struct asking *ask,
                             const struct attempt *attempt,
                             struct explain_attempt *out)
{
    const struct agent *agent = attempt->agent;
    *out = (struct explain_attempt){ .number = attempt->number,
                                     .agent = agent->id,
                                     .host = agent->host,
                                     .revision = attempt->revision->number,
                                     .started = attempt->started,
                                     .resumed = attempt->trial->resumed,
                                     .fresh = attempt->fresh,
                                     .suspect = attempt->suspect,
                                     .prefetch = attempt->prefetch,
                                     .connected = agent->peer != 0,
                                     .leased = agent->expected,
                                     .stop = attempt->stop };
    if (out->leased) {
        out->lease_left_ms =
            mono_until_ms(agent_lost_at(ask->engine, agent), ask->engine->now);
    }
}

static void describe_retries(const struct trial *trial, struct explain_trial *out)
{
    const struct retry_limits *limits = &trial->sweep->spec->run.retry;
    const struct explain_retry rows[] = {
        { "failed", trial->retries[RETRY_FAILED], limits->failed },
        { "lost", trial->retries[RETRY_LOST], limits->lost },
        { "preempted", trial->retries[RETRY_PREEMPTED], limits->preempted },
        { "oom", trial->retries[RETRY_OOM], limits->oom },
        { "timeout", trial->retries[RETRY_TIMEOUT], limits->timeout },
    };
    static_assert(ARRAY_LEN(rows) == RETRY_CAUSE_NR
                      && ARRAY_LEN(rows) <= EXPLAIN_RETRIES_MAX,
                  "one row a cause");
    memcpy(out->retries, rows, sizeof rows);
    if (trial->state == TRIAL_FINISHED && trial->last_end == END_EXITED) {
        out->retries[0].used--; /* its last attempt ended well */
    }
    out->retries_len = ARRAY_LEN(rows);
}

/* By the sampler that was asked then, which an edit may have replaced. */
static char *how_suggested(const struct trial *trial)
{
    const struct sweep_spec *spec = trial->revision->spec;
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(CAUSE_BYTES_MAX);
    if (spec->sampler->explain != NULL) {
        spec->sampler->explain(spec->space, trial->cursor, &text);
    }
    return text.len > 0 ? strbuf_take(&text) : NULL;
}

static void describe_trial(const struct asking *ask)
{
    const struct trial *trial = ask->trial;
    struct explain_trial *out = &ask->out->trial;
    out->number = trial->number;
    out->state = trial->state;
    out->asked = trial->retried;
    out->outside = trial->outside;
    out->spec = trial->revision->spec;
    out->x = trial->x;
    out->suggested = how_suggested(trial);
    const struct agent *holder = trial_holder(trial);
    if (holder != NULL
        && (trial->state == TRIAL_QUEUED || trial->state == TRIAL_PRUNED)) {
        out->holder = holder->id;
    }
    if (trial->state == TRIAL_QUEUED) {
        out->queue_place = queue_place(trial);
    }
    if (trial->live != NULL) {
        describe_attempt(ask, trial->live, &out->attempt);
    }
    describe_retries(trial, out);
}

/* ---- asking ---- */

const char *explain_ref(const struct asking *ask, const struct sweep *sweep)
{
    return engine_sweep_by_name(ask->engine, ask->scope, sweep->spec->name) == sweep
               ? sweep->spec->name
               : sweep->run_id.hex;
}

enum err_code engine_explain(const struct engine *engine,
                             const struct sweep_scope *scope,
                             const char *ref,
                             const uint32_t *trial,
                             struct explanation *out,
                             struct err *err)
{
    *out = (struct explanation){ .live = engine->started, .is_trial = trial != NULL };
    const struct sweep *sweep = engine_sweep_by_ref(engine, scope, ref, err);
    if (sweep == NULL) {
        return ERR_NOTFOUND;
    }
    AUTO_SWEEP_SELECTION struct sweep_selection selection =
        engine_select(engine, sweep->key, ref);
    sweep = engine_sweep(engine, selection.summary.sweep);
    if (selection.is_matrix && trial != NULL) {
        return cells_refuse(sweep, err);
    }
    if (trial != NULL && *trial >= sweep->trials.len) {
        return err_set(err, ERR_NOTFOUND, "sweep '%s' has no trial %u",
                       sweep->spec->name, *trial);
    }
    struct asking ask = {
        .engine = engine,
        .scope = scope,
        .sweep = sweep,
        .trial = trial != NULL ? sweep->trials.ptr[*trial] : NULL,
        .out = out,
    };
    ask.name = explain_ref(&ask, sweep);
    describe_sweep(&ask);
    if (ask.trial != NULL) {
        describe_trial(&ask);
    } else {
        list_agents(&ask);
    }
    find_reasons(&ask);
    tell_hold(&ask);
    tell_model(&ask);
    return ERR_OK;
}

char *engine_wait_reason(const struct engine *engine,
                         const struct sweep_scope *scope,
                         uint32_t key)
{
    AUTO_EXPLANATION struct explanation found = { .live = true };
    const struct sweep *sweep = engine_sweep(engine, key);
    struct asking ask = {
        .engine = engine, .scope = scope, .sweep = sweep, .out = &found
    };
    if (!sweep_may_run(engine, sweep) || sweep->spec->command == NULL
        || (sweep->occupying > 0 && find_slow_start(&ask) == NULL)) {
        return NULL;
    }
    ask.name = explain_ref(&ask, sweep);
    find_reasons(&ask);
    const struct explain_reason *first = found.reasons.ptr;
    if (found.reasons.len == 0 || first->code == EXPLAIN_SAMPLER
        || first->code == EXPLAIN_UNDER_WAY) {
        return NULL;
    }
    return mem_printf("%s%s%s", first->text, first->change != NULL ? "; " : "",
                      first->change != NULL ? first->change : "");
}

void explanation_fini(struct explanation *explanation)
{
    mem_free(explanation->trial.suggested);
    for (size_t i = 0; i < explanation->reasons.len; i++) {
        mem_free(explanation->reasons.ptr[i].text);
        mem_free(explanation->reasons.ptr[i].change);
    }
    vec_fini(&explanation->reasons);
    vec_fini(&explanation->agents);
}
