/* SPDX-License-Identifier: Apache-2.0 */
/* workload.c – users, simulated.
 * Owns the sweep files and what their submitter has heard. Knows the sweep-file format,
 * steering and editing. Does not know what happens inside. */
#include "tests/sim/workload.h"

#include <string.h>

#include "base/mem.h"
#include "base/strbuf.h"
#include "coordinator/engine/engine.h"
#include "coordinator/engine/engine_state.h"
#include "coordinator/engine/explain/explain.h"
#include "core/gpu_share.h"
#include "tests/sim/coord.h"
#include "tests/sim/matrix.h"
#include "tests/sim/oracle.h"
#include "tests/sim/site.h"
#include "tests/sim/trial_model.h"

/* A submitter that hears nothing sends again. */
#define SUBMIT_AGAIN_MS 10000
/* A sweep that pauses itself is resumed so often before that counts as rest. */
/* So many failures make a person look at a sweep. */
#define FAILED_MANY  300
#define RESUMES_MAX  20u
#define CALM_LOOK_MS 30000

/* What of a sweep file an edit may change. */
struct knobs {
    double a_low, a_high; /* of the float; not of a grid */
    int b_low, b_high;
    bool e;           /* one more parameter */
    int trials;       /* budget; 0: none */
    int grace, limit; /* seconds */
    int parallel;     /* 0: all */
    int gpus;
    int limit_percent; /* of the second metric; 0: results have no limit */
};

struct sweep_file {
    char name[16];
    bool packs;   /* one GPU is `auto`, without a time limit */
    char *text;   /* as it was sent first, or edited last */
    bool grid, c; /* c: the grid's third parameter */
    int time_s;   /* of the budget; 0: none */
    bool enqueues;
    bool has_fidelity;    /* the last parameter */
    bool registers;       /* the best model */
    char *head;           /* everything else */
    char *budget, *retry; /* the rest of these sections */
    struct knobs knobs;
    bool wide;              /* trials span two machines */
    int weight, priority;   /* of `run`; weight 0: not said */
    const char *checkpoint; /* of `run`; NULL: none */
    const char *stop;       /* NULL: none */
    int population, every;  /* of the pruner `pbt`, which replaces it; or 0 */
    char *objective;        /* the first one */
    const char *second;     /* another one; NULL: none */
    const char *repeats;    /* NULL: none */
    const char *pools;      /* the section, or "" */
    uint64_t token;         /* of the newest submission */
    bool answered;
    uint32_t resumes;
};

struct workload {
    size_t len;
    struct sweep_file files[SWEEPS_MAX];
};

/* ---- sweep files ---- */

static void add_space(const struct sweep_file *file, struct strbuf *text)
{
    const struct knobs *knobs = &file->knobs;
    if (file->grid) {
        strbuf_adds(text, "space:\n  a: [1, 3, 5, 7]\n");
    } else {
        strbuf_addf(text, "space:\n  a: {float: [%g, %g]}\n", knobs->a_low,
                    knobs->a_high);
    }
    strbuf_addf(text, "  b: {int: [%d, %d]}\n", knobs->b_low, knobs->b_high);
    if (file->c) {
        strbuf_adds(text, "  c: {choice: [x, y], when: a > 3}\n");
    }
    if (knobs->e) {
        strbuf_adds(text, "  e: {int: [1, 3]}\n");
    }
    if (file->has_fidelity) {
        strbuf_adds(text, "  f: {int: [1, 9], fidelity: true}\n");
    }
}

/* What is wanted of the trials' results. */
static void add_results(const struct sweep_file *file, struct strbuf *text)
{
    int limit = file->knobs.limit_percent;
    if (file->second == NULL) {
        strbuf_addf(text, "objective: %s\n", file->objective);
        if (limit > 0) {
            strbuf_addf(text, "constraints: [loss < 0.%02d]\n", limit);
        }
        return;
    }
    strbuf_addf(text, "objectives:\n  - %s\n  - {%s", file->objective, file->second);
    if (limit > 0) {
        strbuf_addf(text, ", limit: 0.%02d", limit);
    }
    strbuf_adds(text, "}\n");
}

/* The file as the knobs stand. */
static char *file_text(const struct sweep_file *file)
{
    const struct knobs *knobs = &file->knobs;
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(4096);
    strbuf_adds(&text, file->head);
    add_results(file, &text);
    add_space(file, &text);
    strbuf_adds(&text, "artifacts: [{path: m, keep: best 3}]\n");
    strbuf_adds(&text, file->registers ? "model: m\n" : "");
    strbuf_adds(&text, file->pools);
    strbuf_addf(&text, "budget: {%s", file->budget);
    if (knobs->trials > 0) {
        strbuf_addf(&text, ", trials: %d", knobs->trials);
    }
    strbuf_addf(&text, "}\nrun:\n  grace: %ds\n  retry: {%s}\n", knobs->grace,
                file->retry);
    bool packs = file->packs && knobs->gpus == 1 && !file->wide;
    if (!packs) {
        strbuf_addf(&text, "  time_limit: %ds\n", knobs->limit);
    }
    if (file->weight > 0) {
        strbuf_addf(&text, "  weight: %d\n  priority: %d\n", file->weight,
                    file->priority);
    }
    if (knobs->parallel > 0) {
        strbuf_addf(&text, "  parallel: %d\n", knobs->parallel);
    }
    if (packs) {
        strbuf_adds(&text, "  resources: {gpus: auto}\n");
    } else if (knobs->gpus > 0 || file->wide) {
        double gpus = knobs->gpus == 1 && knobs->limit % 3 == 0 ? 0.4 : knobs->gpus;
        strbuf_addf(&text, "  resources: {cpus: 1, gpus: %g, nodes: %d}\n", gpus,
                    file->wide ? 2 : 1);
    }
    if (file->checkpoint != NULL) {
        strbuf_addf(&text, "  checkpoint: %s\n", file->checkpoint);
    }
    if (file->population > 0) {
        strbuf_addf(
            &text,
            "stop: {pruner: pbt, population: %d, every: %d, max: %d, mutate: [%s]}\n",
            file->population, file->every, POPULATION_STEPS,
            file->enqueues ? "a, b" : "b");
    } else if (file->stop != NULL) {
        strbuf_addf(&text, "stop: %s\n", file->stop);
    }
    if (file->repeats != NULL) {
        strbuf_addf(&text, "repeats: %s\n", file->repeats);
    }
    bool fits = knobs->a_high == 1.0 && knobs->b_low <= 1 && !knobs->e;
    if (file->enqueues && fits) {
        strbuf_addf(&text, "enqueue: [{a: 1, b: 1%s}]\n",
                    file->has_fidelity ? ", f: 2" : "");
    }
    return strbuf_take(&text);
}

static void make_budget(const struct sim *sim, struct sweep_file *file, struct rng *rng)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(256);
    strbuf_adds(&text, "failures: {max: 100%, first: ");
    strbuf_adds(&text,
                rng_chance(rng, 0.15) || sim->plan.always_fails ? "3}" : "1000}");
    bool trials = !file->grid || rng_chance(rng, 0.3);
    bool timed = !trials && rng_chance(rng, 0.2);
    if (trials) {
        file->knobs.trials = (int)rng_between(rng, 1, 60);
    }
    file->time_s = timed ? (int)rng_between(rng, 30, 900) : file->time_s;
    if (file->time_s > 0) {
        strbuf_addf(&text, ", time: %ds", file->time_s);
    }
    if (rng_chance(rng, 0.15) && file->second == NULL) {
        strbuf_adds(&text, ", target: 0.97");
    }
    file->budget = strbuf_take(&text);
}

/* From a stream of its own, so that the rest of a file does not depend on it. */
static void make_patience(struct sim *sim, struct sweep_file *file, size_t number)
{
    struct rng rng = sim_stream(sim, "patience", number);
    if (rng_chance(&rng, 0.2)) {
        char *budget = file->budget;
        file->budget = mem_printf(
            "%s, patience: %d%s", budget, (int)rng_between(&rng, 1, 12),
            rng_chance(&rng, 0.3) && file->second == NULL ? ", gain: 5%" : "");
        mem_free(budget);
    }
}

static void make_run(const struct sim *sim, struct sweep_file *file, struct rng *rng)
{
    file->knobs.grace = (int)rng_between(rng, 1, 5);
    file->knobs.limit = (int)rng_between(rng, 20, 60);
    if (rng_chance(rng, 0.5)) {
        file->knobs.parallel = (int)rng_between(rng, 1, 6);
    }
    if (rng_chance(rng, sim->plan.is_quiet ? 0.8 : 0.4)) {
        file->knobs.gpus = (int)rng_between(rng, 1, 2);
    }
    file->retry = mem_printf("failed: %d, lost: %d, timeout: %d, backoff: %ds",
                             (int)rng_between(rng, 0, 2), (int)rng_between(rng, 2, 10),
                             (int)rng_between(rng, 0, 1),
                             rng_chance(rng, 0.5) ? 0 : (int)rng_between(rng, 1, 40));
}

/* Likewise. */
static void make_checkpoint(struct sim *sim, struct sweep_file *file, size_t number)
{
    struct rng rng = sim_stream(sim, "checkpoint", number);
    if (rng_chance(&rng, 0.4)) {
        file->checkpoint = rng_chance(&rng, 0.7) ? "local" : "{path: /shared}";
    }
}

/* From a stream of its own too. */
static const char *
make_sampler(struct sim *sim, const struct sweep_file *file, size_t number)
{
    static const char *const names[] = { "random", "random", "qmc", "tpe", "auto" };
    struct rng rng = sim_stream(sim, "sampler", number);
    size_t len =
        ARRAY_LEN(names) - (sim->plan.handed_on ? 2 : 0); /* those that learn */
    return file->grid           ? "grid"
           : file->has_fidelity ? "auto"
                                : names[rng_below(&rng, len)];
}

static const char *draw_stop(struct rng *rng)
{
    static const char *const rules[] = {
        "{pruner: asha, min: 1, eta: 2}",
        "{pruner: asha, min: 0, eta: 3}",
        "{pruner: asha, min: 2, eta: 2, max: 8, bootstrap: 1, metric: loss, goal: min}",
        "{pruner: median, startup_trials: 2}",
        "{pruner: percentile, percentile: 80, startup_trials: 1, metric: loss, goal: "
        "max}",
        "{pruner: patience, patience: 2}",
        "{pruner: patience, patience: 1, then: {pruner: median, startup_trials: 1}}",
        "{pruner: hyperband, min: 1, max: 12, eta: 2}",
        "{pruner: any, of: [{pruner: threshold, lower: 0.1}, {pruner: asha, eta: 3}]}",
        "{pruner: threshold, lower: 0.15, upper: 0.9, warmup: 2}",
        "{pruner: any, of: [{pruner: patience, patience: 3}, {pruner: "
        "median, startup_trials: 2}]}",
    };
    return rules[rng_below(rng, ARRAY_LEN(rules))];
}

static const char *draw_promotion(struct rng *rng)
{
    static const char *const rules[] = {
        "{pruner: asha, min: 1, eta: 2, mode: promote}",
        "{pruner: asha, min: 2, eta: 3, max: 10, mode: promote, metric: loss, goal: "
        "min}",
        "{pruner: any, of: [{pruner: asha, eta: 2, bootstrap: 3, mode: promote}, "
        "{pruner: threshold, upper: 0.95}]}",
    };
    return rules[rng_below(rng, ARRAY_LEN(rules))];
}

/* From a stream of its own too. Who has checkpoints may let stopped trials go on. */
static void make_stop(struct sim *sim, struct sweep_file *file, size_t number)
{
    struct rng rng = sim_stream(sim, "stop", number);
    if (rng_chance(&rng, 0.4)) {
        file->stop = draw_stop(&rng);
    }
    if (file->checkpoint != NULL && rng_chance(&rng, 0.5)) {
        file->stop = draw_promotion(&rng);
    }
}

static void make_repeats(struct sim *sim, struct sweep_file *file, size_t number)
{
    static const char *const rules[] = { "3", "{max: 6, stop: clear}",
                                         "{max: 4, read: median}" };
    struct rng rng = sim_stream(sim, "repeats", number);
    if (rng_chance(&rng, 0.25)) {
        file->repeats = rules[rng_below(&rng, ARRAY_LEN(rules))];
    }
}

static void make_model(struct sim *sim, struct sweep_file *file, size_t number)
{
    struct rng rng = sim_stream(sim, "model", number);
    file->registers = rng_chance(&rng, 0.3);
}

static void make_share(struct sim *sim, struct sweep_file *file, size_t number)
{
    struct rng rng = sim_stream(sim, "share", number);
    if (rng_chance(&rng, 0.4)) {
        file->weight = (int)rng_between(&rng, 1, 9);
        file->priority = (int)rng_between(&rng, -1, 1);
    }
    file->wide = !sim->plan.handed_on && rng_chance(&rng, 0.15);
}

/* From a stream of its own too. */
static void make_results(struct sim *sim, struct sweep_file *file, size_t number)
{
    static const char *const second[] = {
        "metric: loss, goal: min, read: last",
        "metric: loss, goal: min, read: best",
        "metric: loss, goal: max, read: max",
    };
    struct rng rng = sim_stream(sim, "results", number);
    if (rng_chance(&rng, 0.25)) {
        file->second = second[rng_below(&rng, ARRAY_LEN(second))];
    }
    if (rng_chance(&rng, 0.2)) {
        file->knobs.limit_percent = (int)rng_between(&rng, 10, 90);
    }
}

/* From a stream of its own too. `auto` then also weighs durations against the time. */
static void make_fidelity(struct sim *sim, struct sweep_file *file, size_t number)
{
    struct rng rng = sim_stream(sim, "fidelity", number);
    file->has_fidelity = !file->grid && !sim->plan.populations && !sim->plan.handed_on
                         && file->second == NULL && file->knobs.limit_percent == 0
                         && rng_chance(&rng, 0.2);
    if (file->has_fidelity && rng_chance(&rng, 0.6)) {
        file->time_s = (int)rng_between(&rng, 30, 400);
    }
}

static void draw_population(struct sweep_file *file, struct rng *rng)
{
    file->population = (int)rng_between(rng, 1, 12);
    file->every = (int)rng_between(rng, 1, 5);
    file->checkpoint =
        text_or(file->checkpoint, rng_chance(rng, 0.5) ? "local" : "{path: /shared}");
    file->repeats = NULL;
}

static void file_make(struct sim *sim, struct sweep_file *file, size_t number)
{
    static const char *const reads[] = { "last", "best", "min", "max" };
    struct rng rng = sim_stream(sim, "sweep", number);
    int len = snprintf(file->name, sizeof file->name, "sweep-%zu", number);
    ASSERT(len > 0);
    file->grid = rng_chance(&rng, 0.5);
    file->knobs = (struct knobs){ .a_high = 1, .b_high = 9 };
    if (file->grid) {
        file->knobs.b_high = (int)rng_between(&rng, 1, 6);
        file->c = rng_chance(&rng, 0.5);
    }
    int seed = (int)rng_between(&rng, 0, 99);
    const char *read = reads[rng_below(&rng, 4)];
    const char *goal = rng_chance(&rng, 0.5) ? "max" : "min";
    file->objective = mem_printf("{metric: acc, goal: %s, read: %s}", goal, read);
    make_results(sim, file, number);
    make_fidelity(sim, file, number);
    file->head = mem_printf("sweep: 1\nname: %s\ncommand: 'true {a}'\n"
                            "search: {sampler: %s, seed: %d}\n",
                            file->name, make_sampler(sim, file, number), seed);
    make_budget(sim, file, &rng);
    make_run(sim, file, &rng);
    if (sim->plan.handed_on) {
        file->knobs.parallel = (int)rng_between(&rng, 4, 7);
        file->knobs.gpus = 0;
        file->knobs.limit = 600;
    }
    file->packs = sim->plan.packs;
    file->knobs.gpus = file->packs ? 1 : file->knobs.gpus;
    make_patience(sim, file, number);
    make_checkpoint(sim, file, number);
    make_stop(sim, file, number);
    make_share(sim, file, number);
    make_model(sim, file, number);
    make_repeats(sim, file, number);
    file->enqueues = rng_chance(&rng, 0.2);
    if (sim->plan.populations) {
        draw_population(file, &rng);
    }
    file->pools = sim_site_section(sim);
    file->text = file_text(file);
}

struct workload *workload_create(struct sim *sim)
{
    struct workload *workload = mem_alloc(sizeof *workload);
    workload->len = sim->plan.sweeps;
    for (size_t i = 0; i < workload->len; i++) {
        file_make(sim, &workload->files[i], i);
    }
    return workload;
}

void workload_destroy(struct workload *workload)
{
    for (size_t i = 0; i < workload->len; i++) {
        mem_free(workload->files[i].text);
        mem_free(workload->files[i].head);
        mem_free(workload->files[i].objective);
        mem_free(workload->files[i].budget);
        mem_free(workload->files[i].retry);
    }
    mem_free(workload);
}

/* "…KEY: 7s…" as 7000. */
static int64_t seconds_after(const char *text, const char *key)
{
    const char *at = strstr(text, key);
    ASSERT(at != NULL);
    int64_t seconds = 0;
    for (at += strlen(key); *at >= '0' && *at <= '9'; at++) {
        seconds = 10 * seconds + (*at - '0');
    }
    return seconds * MS_PER_S;
}

struct agent_ev_sweep workload_sweep_event(const struct msg_sweep *message)
{
    bool packs = strstr(message->spec, "gpus: auto") != NULL;
    return (struct agent_ev_sweep){
        .resources.gpu_share = packs ? GPU_SHARE_AUTO : 0,
        .sweep = message->sweep,
        .revision = message->revision,
        .grace_ms = seconds_after(message->spec, "grace: "),
        .time_limit_ms = packs ? 0 : seconds_after(message->spec, "time_limit: "),
        .checkpoints = strstr(message->spec, "checkpoint: ") != NULL,
        .resources.nodes = strstr(message->spec, "nodes: 2") != NULL ? 2 : 1,
    };
}

/* ---- submitting ---- */

static void on_submit(struct sim *sim, uint64_t index, uint64_t unused)
{
    struct sweep_file *file = &sim->workload->files[index];
    if (file->answered) {
        return;
    }
    file->token = file->token + 1;
    TRACE(sim, "sweep file %llu is submitted, time %llu", index, file->token);
    coord_submit(sim, (index + 1) << 8 | file->token, file->text, (uint8_t)index + 1);
    struct rng rng = sim_stream(sim, "impatience", index << 8 | file->token);
    sim_in_ms(sim, rng_chance(&rng, 0.2) ? 5 : SUBMIT_AGAIN_MS, on_submit, index,
              unused);
}

void workload_start(struct sim *sim)
{
    struct rng rng = sim_stream(sim, "submit", 0);
    for (size_t i = 0; i < sim->workload->len; i++) {
        sim->workload->files[i].answered = sim->plan.commands; /* they submit it */
        sim_in_ms(sim, rng_between(&rng, 0, i == 0 ? 2000 : 60000), on_submit, i, 0);
    }
}

const char *workload_text(const struct sim *sim, size_t index)
{
    return sim->workload->files[index].text;
}

void workload_reply(struct sim *sim,
                    uint64_t token,
                    enum err_code code,
                    const char *text)
{
    struct sweep_file *file = &sim->workload->files[(token >> 8) - 1];
    TRACE(sim, "submission %llx is answered, code %llu", token, code);
    SIM_CHECK(sim, code == ERR_OK, "submission refused: %s", text);
    file->answered = true;
}

/* ---- steering ---- */

/* Turns one knob, or two. */
static void turn(struct sweep_file *file, struct rng *rng)
{
    struct knobs *knobs = &file->knobs;
    switch (rng_below(rng, 7)) {
    case 0:
    case 1:
        if (knobs->trials > 0) {
            knobs->trials = (int)rng_between(rng, 1, 60);
        }
        return;
    case 2:
        knobs->parallel = (int)rng_between(rng, 0, 6);
        return;
    case 3:
        knobs->grace = (int)rng_between(rng, 1, 5);
        knobs->limit = (int)rng_between(rng, 20, 60);
        return;
    case 4:
        knobs->a_low = (double)rng_between(rng, 0, 5) / 10;
        knobs->a_high = (double)rng_between(rng, 6, 10) / 10;
        knobs->b_low = (int)rng_between(rng, 0, 3);
        knobs->b_high = (int)rng_between(rng, 4, 9);
        return;
    case 5:
        knobs->e = !knobs->e;
        return;
    default:
        knobs->gpus = (int)rng_between(rng, 0, 2);
        return;
    }
}

static void edit(struct sim *sim, struct sweep_file *file, struct rng *rng)
{
    struct knobs before = file->knobs;
    bool resume = rng_chance(rng, 0.3);
    turn(file, rng);
    if (rng_chance(rng, 0.3)) {
        turn(file, rng);
    }
    struct rng other = sim_stream(sim, "stop edited", (uint64_t)sim->now_ns);
    if (rng_chance(&other, 0.2)) {
        file->stop = rng_chance(&other, 0.3) ? NULL : draw_stop(&other);
    }
    if (file->checkpoint != NULL && rng_chance(&other, 0.1)) {
        file->stop = draw_promotion(&other);
    }
    if (file->population > 0 && rng_chance(&other, 0.3)) {
        draw_population(file, &other);
    }
    if (file->knobs.limit_percent > 0 && rng_chance(&other, 0.3)) {
        file->knobs.limit_percent = (int)rng_between(&other, 10, 90);
    }
    if (file->grid) { /* the oracle counts the cells of one grid only */
        file->knobs.b_low = before.b_low;
        file->knobs.b_high = before.b_high;
        file->knobs.e = before.e;
    }
    char *text = file_text(file);
    coord_edit(sim, file->name, text, resume);
    mem_free(file->text);
    file->text = text;
}

void workload_steer(struct sim *sim, struct rng *rng)
{
    size_t index = (size_t)rng_below(rng, sim->workload->len);
    double draw = rng_uniform(rng);
    bool drain = rng_chance(rng, 0.5);
    enum steer_verb verb = draw < 0.5   ? STEER_PAUSE
                           : draw < 0.8 ? STEER_RESUME
                           : draw < 0.9 ? STEER_RETRY
                                        : STEER_STOP;
    bool answered = sim->workload->files[index].answered;
    if (answered && rng_chance(rng, 0.4)) {
        TRACE(sim, "sweep file %llu is edited", index);
        edit(sim, &sim->workload->files[index], rng);
    } else if (answered) {
        TRACE(sim, "sweep file %llu is steered, verb %llu, drain %llu", index, verb,
              drain);
        coord_steer(sim, verb, sim->workload->files[index].name,
                    drain && (verb == STEER_STOP || verb == STEER_RETRY));
    }
}

bool workload_find(const struct sim *sim, size_t index, struct sweep_summary *summary)
{
    const struct engine *engine = coord_engine(sim->coord);
    uint32_t key = 0;
    if (engine == NULL
        || engine_find_sweep(engine, sim->workload->files[index].name, &key, NULL)
               != ERR_OK) {
        return false;
    }
    engine_summary(engine, key, summary);
    return true;
}

/* Its rules have excluded every agent that fits, or all but the bad one. Whatever else
 * keeps a sweep from its end is a fault of the engine's. Where others may only come in
 * jobs, nothing need be queued: the pool has stopped when they got nothing. Neither
 * need it be for a command, whose agent may be the only one. */
static bool needs_agents(struct sim *sim, const struct sweep_summary *summary)
{
    /* A trial that awaits its further runs counts as running. */
    const struct sweep *sweep = engine_sweep(coord_engine(sim->coord), summary->sweep);
    bool has_queue = summary->counts[TRIAL_QUEUED] + sweep->queue.len > 0;
    bool stands =
        sweep->live == 0 && (has_queue || sim->plan.jobs || sim->plan.commands);
    return summary->state == SWEEP_RUNNING && oracle_excludes(sim, summary->sweep)
           && (stands || summary->counts[TRIAL_FAILED] > FAILED_MANY);
}

void workload_resume(struct sim *sim,
                     const struct sweep_summary *sweep,
                     uint32_t *resumes)
{
    if (sweep->state == SWEEP_PAUSED && *resumes < RESUMES_MAX) {
        (*resumes)++;
        coord_steer(sim, STEER_RESUME, sweep->run_id.hex, false);
    } else if (needs_agents(sim, sweep)) {
        coord_steer(sim, STEER_PAUSE, sweep->run_id.hex, false);
        coord_steer(sim, STEER_RESUME, sweep->run_id.hex, false);
    }
}

static void on_calm_look(struct sim *sim, uint64_t a, uint64_t b)
{
    for (size_t node = 0; node < sim->nodes.len; node++) {
        if (coord_is_drained(sim, node)) {
            coord_drain(sim, node, true);
        }
    }
    for (size_t i = 0; i < sim->workload->len; i++) {
        struct sweep_file *file = &sim->workload->files[i];
        struct sweep_summary summary;
        if (workload_find(sim, i, &summary)) {
            workload_resume(sim, &summary, &file->resumes);
        }
    }
    sim_matrix_resume(sim);
    sim_in_ms(sim, CALM_LOOK_MS, on_calm_look, a, b);
}

void workload_calm(struct sim *sim)
{
    on_calm_look(sim, 0, 0);
}

bool workload_at_rest(struct sim *sim)
{
    for (size_t i = 0; i < sim->workload->len; i++) {
        const struct sweep_file *file = &sim->workload->files[i];
        struct sweep_summary summary;
        if (!file->answered || !workload_find(sim, i, &summary)) {
            return false;
        }
        bool given_up = summary.state == SWEEP_PAUSED && file->resumes == RESUMES_MAX;
        if ((!sweep_state_is_final(summary.state) || summary.registers) && !given_up) {
            return false;
        }
    }
    return sim_matrix_at_rest(sim);
}

/* As `winnow explain` would. */
static void say_why(const struct sim *sim, const char *name)
{
    struct explanation why;
    struct err err = {};
    if (engine_explain(coord_engine(sim->coord), NULL, name, NULL, &why, &err)
        == ERR_OK) {
        for (size_t i = 0; i < why.reasons.len; i++) {
            fprintf(stderr, "  %s\n", why.reasons.ptr[i].text);
        }
    }
    explanation_fini(&why);
}

void workload_explain(struct sim *sim)
{
    for (size_t i = 0; i < sim->workload->len; i++) {
        struct sweep_summary summary;
        if (!workload_find(sim, i, &summary)) {
            fprintf(stderr, "%s: unknown\n", sim->workload->files[i].name);
            continue;
        }
        fprintf(stderr, "%s: %s (%s), %u queued, %u running, %u finished, %u failed\n",
                summary.name, sweep_state_name(summary.state),
                summary.cause != NULL ? summary.cause : "-",
                summary.counts[TRIAL_QUEUED], summary.counts[TRIAL_RUNNING],
                summary.counts[TRIAL_FINISHED], summary.counts[TRIAL_FAILED]);
        say_why(sim, summary.name);
    }
}
