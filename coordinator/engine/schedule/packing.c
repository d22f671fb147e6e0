/* SPDX-License-Identifier: Apache-2.0 */
/* packing.c – chooses how many trials of a sweep with `gpus: auto` share a GPU.
 *
 * The level starts at 1, and doubles while that raises the throughput and the
 * resources allow it. Then it settles. The sampler moves on to other parameters, so
 * from time to time a higher or a lower level is tried again. No trial is stopped for
 * a lower level: none starts until enough have ended. */
#include "coordinator/engine/schedule/packing.h"

#include "base/minmax.h"
#include "coordinator/engine/agents/agents.h"
#include "coordinator/engine/apply/apply.h"
#include "coordinator/engine/cells.h"
#include "coordinator/engine/schedule/schedule.h"
#include "core/gpu_share.h"
#include "core/parallel.h"

/* A higher level delays each result and risks failures, so it must gain this much … */
#define RAISE_RATIO 1.15
/* … and a lower one may lose a little. */
#define LOWER_RATIO 0.95
/* Samples miss peaks, so only this part of the memory is planned. */
#define MEMORY_PERCENT 90u
/* Results whose mean memory replaces the largest. */
#define MEAN_TRIALS 4u
/* Results until another level is tried; twice as many after each rejected one. */
#define RECHECK_TRIALS 16u
#define REJECTIONS_MAX 3u
/* Results before a level is tried again that lost against too few trials. */
#define BASELINE_TRIALS 6u
/* Results after which a level that could not be measured is given up. */
#define GIVE_UP_TRIALS 64u

/* ---- levels ---- */

static struct packing *packing_of(struct sweep *sweep)
{
    return sweep->matrix != nullptr ? &sweep->matrix->packing : &sweep->packing;
}

struct packing *sweep_packing(const struct sweep *sweep, const struct resources *need)
{
    return need->gpu_share == GPU_SHARE_AUTO ? packing_of(unconst(sweep)) : nullptr;
}

static uint32_t kind_of(const struct agent *agent, unsigned device)
{
    return (uint32_t)(((uint64_t)agent->gpu_load.total_mib[device] + 512) / 1024);
}

static struct gpu_level *find_kind(const struct packing *packing, uint32_t gpu_gib)
{
    for (size_t i = 0; i < packing->levels.len; i++) {
        if (packing->levels.ptr[i].state.gpu_gib == gpu_gib) {
            return &packing->levels.ptr[i];
        }
    }
    return nullptr;
}

static struct gpu_level *need_kind(struct packing *packing, uint32_t gpu_gib)
{
    if (find_kind(packing, gpu_gib) == nullptr) {
        struct gpu_level first = {
            .state = { .gpu_gib = gpu_gib, .level = 1, .gain = 1 },
            .now.number = ++packing->periods
        };
        vec_push(&packing->levels, first);
    }
    return find_kind(packing, gpu_gib);
}

struct gpu_level *
packing_find(const struct packing *packing, const struct agent *agent, unsigned device)
{
    return find_kind(packing, kind_of(agent, device));
}

void packing_apply(struct sweep *sweep, const struct rec_packing *state)
{
    need_kind(packing_of(sweep), state->gpu_gib)->state = *state;
}

/* ---- bounds ---- */

struct bound {
    uint64_t level;
    enum packing_limit limit;
};

static void tighten(struct bound *bound, uint64_t level, enum packing_limit limit)
{
    level = MAX_OF(level, 1);
    if (level < bound->level) {
        *bound = (struct bound){ level, limit };
    }
}

/* What the device and the memory of its host allow. */
static struct bound
device_bound(const struct packing *packing, const struct agent *agent, unsigned device)
{
    const struct gpu_load *load = &agent->gpu_load;
    struct bound bound = { GPU_LEVEL_MAX, PACKING_MAXIMUM };
    if (((load->busy | load->exclusive) >> device & 1) != 0) {
        tighten(&bound, 1, PACKING_DEVICE);
    }
    if (packing->host_mib > 0 && agent->memory_bytes > 0) {
        uint64_t mib = (agent->memory_bytes >> 20) * MEMORY_PERCENT / 100;
        uint32_t devices = gpus_in(agent->gpu_mask & ~load->busy);
        tighten(&bound, mib / packing->host_mib / MAX_OF(devices, 1),
                PACKING_HOST_MEMORY);
    }
    return bound;
}

uint32_t
packing_level(const struct packing *packing, const struct agent *agent, unsigned device)
{
    const struct gpu_level *level = packing_find(packing, agent, device);
    uint64_t most = device_bound(packing, agent, device).level;
    return level != nullptr ? (uint32_t)MIN_OF(level->state.level, most) : 1;
}

static uint64_t spread(uint64_t trials, uint64_t devices)
{
    return devices > 0 ? (trials + devices - 1) / devices : trials;
}

/* Adds what the sweep requests for each trial. `trial_mib`: 0, or a trial's GPU memory.
 */
static struct bound agent_bound(const struct attempt *attempt,
                                const struct agent *agent,
                                unsigned device,
                                uint64_t trial_mib)
{
    const struct resources *need = &attempt->revision->spec->run.resources;
    struct bound bound = device_bound(attempt->packing, agent, device);
    uint32_t devices = gpus_in(agent_open_gpus(agent, 1, 0));
    uint64_t free_mib = agent->gpu_load.free_mib[device];
    if (need->cpus > 0) {
        tighten(&bound, spread(agent->cpus / need->cpus, devices), PACKING_CPUS);
    }
    tighten(&bound, spread(agent->slots, devices), PACKING_SLOTS);
    if (need->memory_bytes > 0) {
        tighten(&bound, spread(agent->memory_bytes / need->memory_bytes, devices),
                PACKING_HOST_MEMORY);
    }
    if (trial_mib > 0 && free_mib > 0) {
        tighten(&bound, free_mib * MEMORY_PERCENT / 100 / trial_mib,
                PACKING_GPU_MEMORY);
    }
    return bound;
}

/* The level that the best GPU of the attempt's kind allows. */
static struct bound find_bound(const struct engine *engine,
                               const struct attempt *attempt,
                               uint64_t trial_mib)
{
    const struct sweep *sweep = attempt->trial->sweep;
    unsigned own = attempt_device(attempt);
    struct bound best = agent_bound(attempt, attempt->agent, own, trial_mib);
    uint64_t devices = 0;
    for (size_t i = 0; i < engine->leases.len; i++) {
        const struct agent *agent =
            container_of(engine->leases.nodes[i], struct agent, lease_node);
        uint64_t rest =
            agent_can_run(engine, agent, sweep) ? agent_open_gpus(agent, 1, 0) : 0;
        for (; rest != 0; rest &= rest - 1, devices++) {
            unsigned device = (unsigned)__builtin_ctzll(rest);
            struct bound bound = agent_bound(attempt, agent, device, trial_mib);
            if (bound.level > best.level
                && kind_of(agent, device) == kind_of(attempt->agent, own)) {
                best = bound;
            }
        }
    }
    const struct sweep_spec *spec = sweep->spec;
    uint64_t cells = sweep->matrix != nullptr ? sweep->matrix->all.len : 1;
    uint32_t advised = parallel_auto_limit(spec->sampler->learns, spec->budget.trials);
    if (spec->run.parallel > 0) {
        tighten(&best, spread(spec->run.parallel * cells, devices), PACKING_PARALLEL);
    } else if (advised > 0) {
        tighten(&best, advised * cells / MAX_OF(devices, 1), PACKING_SAMPLER);
    }
    return best;
}

/* The mean, once there are enough: a few large trials are better run again alone. */
static uint64_t trial_mib_of(const struct gpu_level *level)
{
    const struct period *now = &level->now;
    return now->ended >= MEAN_TRIALS ? now->peak_mib_sum / now->ended
                                     : MAX_OF(now->peak_mib, level->before.peak_mib);
}

/* ---- decisions ---- */

char *packing_describe(const struct packing *packing, const struct rec_packing *state)
{
    static const char *const limits[PACKING_LIMIT_NR] = {
        [PACKING_MEASURING] = "still measuring",
        [PACKING_THROUGHPUT] = "more gain too little",
        [PACKING_GPU_MEMORY] = "limited by GPU memory",
        [PACKING_HOST_MEMORY] = "limited by host memory",
        [PACKING_CPUS] = "limited by CPUs",
        [PACKING_SLOTS] = "limited by --slots",
        [PACKING_PARALLEL] = "limited by run.parallel",
        [PACKING_SAMPLER] = "the sampler needs results to learn from",
        [PACKING_FAILURES] = "more made trials fail",
        [PACKING_DEVICE] = "it is in exclusive mode, or other programs use it",
        [PACKING_MAXIMUM] = "that is the maximum",
    };
    struct strbuf text = STRBUF_INIT(CAUSE_BYTES_MAX);
    strbuf_addf(&text, "%u %s each GPU", state->level,
                state->level == 1 ? "trial runs on" : "trials share");
    if (packing->levels.len > 1 && state->gpu_gib > 0) {
        strbuf_addf(&text, " of %u GiB", state->gpu_gib);
    }
    if (state->level > 1 && state->from == 0 && state->gain > 0) {
        strbuf_addf(&text, ": %.1f times the throughput", state->gain);
    }
    strbuf_addf(&text, "; %s", limits[state->limit]);
    return strbuf_take(&text);
}

struct review {
    struct engine *engine;
    const struct attempt *attempt; /* whose report is the occasion */
    struct gpu_level *level;
    struct effects *effects;
};

/* Also begins a new period. */
static void set_level(const struct review *review, struct rec_packing state)
{
    struct gpu_level *level = review->level;
    struct packing *packing = review->attempt->packing;
    const struct sweep *sweep = review->attempt->trial->sweep;
    level->before = level->now;
    level->now = (struct period){ .number = ++packing->periods };
    if (state.level == level->state.level && state.from == level->state.from
        && state.limit == level->state.limit) {
        return;
    }
    state.gpu_gib = level->state.gpu_gib;
    uint32_t most = state.from > 0 ? state.from : state.level; /* the rest is noise */
    state.gain = most == 1 ? 1 : MIN_OF(state.gain, (double)most);
    AUTO_FREE char *text = packing_describe(packing, &state);
    const struct sweep *first = sweep_representative(sweep);
    struct record record = { .kind = REC_PACKING,
                             .key.sweep = first->key,
                             .run_key = first->run_key,
                             .cause = text,
                             .as.packing = state };
    engine_emit(review->engine, review->effects, &record);
    if (state.limit != PACKING_MEASURING && state.level != level->announced) {
        level->announced = state.level;
        struct effect effect = { .kind = FX_NOTICE,
                                 .holder = sweep->holder,
                                 .as.warning = mem_take(&text) };
        vec_push(&review->effects->list, effect);
    }
}

static void settle(const struct review *review,
                   uint64_t level,
                   double gain,
                   enum packing_limit limit)
{
    set_level(review, (struct rec_packing){
                          .level = (uint32_t)level, .gain = gain, .limit = limit });
}

/* These two leave the present level, which has that gain, if there is another to try.
 */
static void try_more(const struct review *review, double gain)
{
    uint32_t from = review->level->state.level;
    struct bound bound =
        find_bound(review->engine, review->attempt, trial_mib_of(review->level));
    uint32_t next = (uint32_t)MIN_OF(bound.level, (uint64_t)2 * from);
    review->level->tries_fewer = from > 1;
    if (next > RAISE_RATIO * from) {
        set_level(review,
                  (struct rec_packing){ .level = next, .from = from, .gain = gain });
    } else {
        settle(review, from, gain, bound.limit);
    }
}

static void try_fewer(const struct review *review, double gain)
{
    uint32_t from = review->level->state.level;
    review->level->tries_fewer = false;
    if (from > 1) {
        set_level(review, (struct rec_packing){
                              .level = (from + 1) / 2, .from = from, .gain = gain });
    } else {
        settle(review, 1, 1, PACKING_THROUGHPUT);
    }
}

static void reject(const struct review *review, enum packing_limit limit)
{
    struct gpu_level *level = review->level;
    const struct rec_packing *state = &level->state;
    bool was_raised = state->from > 0 && state->from < state->level;
    bool halves = limit == PACKING_FAILURES && !was_raised;
    uint32_t to = halves ? (state->level + 1) / 2 : state->from;
    level->rejections = MIN_OF(level->rejections + 1, REJECTIONS_MAX);
    level->tries_fewer = was_raised && to > 1;
    if (!halves
        && !was_raised) { /* fewer were slower, so only a bound may keep it there */
        struct bound bound =
            find_bound(review->engine, review->attempt, trial_mib_of(level));
        limit = (double)bound.level > RAISE_RATIO * to ? limit : bound.limit;
    }
    settle(review, to, halves ? 0 : state->gain, limit);
}

static void judge_tried_level(const struct review *review)
{
    struct gpu_level *level = review->level;
    const struct rec_packing *state = &level->state;
    bool is_higher = state->level > state->from;
    double threshold = is_higher ? RAISE_RATIO : LOWER_RATIO;
    double ratio = level_ratio(review->attempt->packing, level, threshold);
    if (level->before.number == 0) { /* a restart has lost what it is compared with */
        settle(review, state->from, state->gain, PACKING_MEASURING);
    } else if (ratio >= threshold) {
        level->rejections = 0;
        (is_higher ? try_more : try_fewer)(review, state->gain * ratio);
    } else if (ratio > 0 && is_higher && level->rejections == 0
               && level_lacks_baseline(level)) {
        level->rejections = 1;
        settle(review, state->from, state->gain, PACKING_MEASURING);
    } else if (ratio > 0 || level->now.ended >= GIVE_UP_TRIALS) {
        reject(review, PACKING_THROUGHPUT);
    }
}

/* The first trials may have been the large ones. */
static bool has_more_memory(const struct review *review)
{
    const struct gpu_level *level = review->level;
    return level->state.limit == PACKING_GPU_MEMORY && level->now.ended >= MEAN_TRIALS
           && level_is_measured(level)
           && (double)find_bound(review->engine, review->attempt, trial_mib_of(level))
                      .level
                  > RAISE_RATIO * level->state.level;
}

static void review_level(const struct review *review)
{
    const struct gpu_level *level = review->level;
    const struct rec_packing *state = &level->state;
    const struct period *now = &level->now;
    /* Each failure empties a GPU for the length of a trial, so it costs about two
     * rounds of the level. */
    if (now->failed > 1 && (uint64_t)now->failed * 2 * state->level > now->ended) {
        reject(review, PACKING_FAILURES);
    } else if (state->gpu_gib > 0 && now->peak_mib == 0 && now->ended == 0) {
        return; /* the agent has not sampled the GPU's memory yet */
    } else if (state->from > 0) {
        judge_tried_level(review);
    } else if (state->limit == PACKING_MEASURING) {
        if (level_is_measured(level)
            && (level->rejections == 0 || now->ended >= BASELINE_TRIALS)) {
            try_more(review, state->gain);
        }
    } else if (has_more_memory(review)) {
        try_more(review, state->gain);
    } else if (now->ended >= RECHECK_TRIALS << level->rejections
               && level_is_measured(level)) {
        (level->tries_fewer ? try_fewer : try_more)(review, state->gain);
    }
}

static struct review begin_review(struct engine *engine,
                                  const struct attempt *attempt,
                                  struct effects *effects)
{
    uint32_t gpu_gib = kind_of(attempt->agent, attempt_device(attempt));
    return (struct review){ engine, attempt, need_kind(attempt->packing, gpu_gib),
                            effects };
}

void packing_see_report(struct engine *engine,
                        struct attempt *attempt,
                        struct effects *effects)
{
    if (attempt->packing != nullptr) {
        struct review review = begin_review(engine, attempt, effects);
        pace_see_report(review.level, attempt);
        review_level(&review);
    }
}

void packing_see_end(struct engine *engine,
                     struct attempt *attempt,
                     const struct rec_ended *ended,
                     struct effects *effects)
{
    if (attempt->packing == nullptr || (!ended->has_value && !ended->gpu_was_shared)) {
        return;
    }
    struct review review = begin_review(engine, attempt, effects);
    pace_see_end(review.level, attempt, ended);
    /* More GPUs have joined, a colleague has come, or trials hold more host memory. */
    struct bound bound = find_bound(engine, attempt, 0);
    if (bound.level < review.level->state.level) {
        review.level->tries_fewer = false;
        settle(&review, bound.level, 0, bound.limit);
    } else {
        review_level(&review);
    }
}
