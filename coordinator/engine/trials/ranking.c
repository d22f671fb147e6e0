/* SPDX-License-Identifier: Apache-2.0 */
/* ranking.c – ranks the members of a population at a rung, and replaces the worst. */
#include "coordinator/engine/trials/population.h"

#include <math.h>
#include <stdlib.h>

#include "base/minmax.h"
#include "base/num.h"
#include "base/rng.h"
#include "coordinator/engine/apply/apply.h"
#include "coordinator/engine/schedule/schedule.h"
#include "coordinator/engine/trials/trials.h"
#include "core/spec/space_map.h"

/* A small space may have too few values for all copies to differ. */
#define TWIN_TRIES 20

/* HUGE_VAL: it must not continue. */
static double loss_of(const struct trial *trial)
{
    return trial->excluded || !trial_fits_sweep(trial)
               ? HUGE_VAL
               : objective_loss(&trial->sweep->spec->objective,
                                trial->member->last.value);
}

static int best_first(const void *a, const void *b)
{
    const struct trial *x = *(const struct trial *const *)a;
    const struct trial *y = *(const struct trial *const *)b;
    if (loss_of(x) != loss_of(y)) {
        return loss_of(x) < loss_of(y) ? -1 : 1;
    }
    return (x->number > y->number) - (x->number < y->number);
}

/* False if an edit of the space has ruled its point out. */
static bool map_point(const struct trial *trial, double *x)
{
    return space_map_point(trial->revision->spec->space, trial->sweep->spec->space,
                           trial->x, x);
}

/* The entry for a copy of this trial; NULL: there is none left. */
static const struct schedule_entry *next_entry(const struct trial *trial)
{
    const struct population *population = trial->sweep->spec->population;
    size_t ancestors = 0;
    while ((trial = trial_source_of(trial)) != NULL) {
        ancestors++;
    }
    return ancestors < population->schedule.len ? &population->schedule.ptr[ancestors]
                                                : NULL;
}

/* Two such copies have the same seed too, so one would repeat the other's work. */
static bool has_twin(const struct trial *source, uint32_t number, const double *x)
{
    const struct sweep *sweep = source->sweep;
    bool found = false;
    for (size_t i = sweep->stopping.first_copy; i < number && !found; i++) {
        const struct trial *copy = sweep->trials.ptr[i];
        found = trial_source_of(copy) == source
                && memcmp(copy->x, x, sweep->spec->space->len * sizeof *x) == 0;
    }
    return found;
}

void population_copy_point(const struct trial *source, uint32_t number, double *x)
{
    const struct sweep_spec *spec = source->sweep->spec;
    const struct schedule_entry *entry = next_entry(source);
    if (entry != NULL) {
        memcpy(x, entry->x, spec->space->len * sizeof *x);
        return;
    }
    for (uint64_t tries = 0; tries < TWIN_TRIES && map_point(source, x); tries++) {
        population_mutate(spec, tries << 32 | number, x);
        if (!has_twin(source, number, x)) {
            return;
        }
    }
}

/* Each copy gets a random one of the best `most` members. */
static void choose_sources(const struct sweep *sweep,
                           size_t copies,
                           size_t most,
                           struct member_ranking *ranking)
{
    AUTO_FREE double *x = mem_alloc_array(sweep->spec->space->len, sizeof *x);
    AUTO_VEC VEC(size_t) places = {};
    for (size_t i = 0; i < ranking->kept && i < most; i++) {
        /* One that was stopped late may have no step left for a copy. */
        const struct trial *trial = ranking->members.ptr[i];
        if (trial->member->last.step < sweep->spec->population->max - 1
            && map_point(trial, x)) {
            vec_push(&places, i);
        }
    }
    for (size_t i = 0; i < copies && places.len > 0; i++) {
        struct rng rng = rng_stream(sweep->spec->seed, sweep->trials.len + i,
                                    STR_LIT(""), RNG_ORDER);
        /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
        vec_push(&ranking->sources,
                 ranking->members.ptr[places.ptr[rng_below(&rng, places.len)]]);
    }
    if (places.len == 0) {
        ranking->kept = ranking->members.len; /* nothing could take their places */
    }
}

/* Members that failed or diverged are the worst. Those that finished stay members. */
static void
select_members(const struct sweep *sweep, size_t usable, struct member_ranking *ranking)
{
    const struct trial *best = ranking->members.ptr[0];
    const struct schedule_entry *entry = next_entry(best);
    uint32_t size = sweep->spec->population->size;
    if (entry != NULL && entry->step <= best->member->last.step) {
        /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
        vec_push(&ranking->sources, best);
        return;
    }
    size -= (uint32_t)MIN_OF(sweep->counts[TRIAL_FINISHED], size - 1);
    uint32_t quarter = population_quarter(size);
    ranking->kept = MIN_OF(usable, size - quarter);
    if (sweep->trials.len + size <= TRIALS_MAX) {
        choose_sources(sweep, size - ranking->kept, quarter > 0 ? quarter : 1, ranking);
    }
    ranking->kept = MIN_OF(ranking->kept, usable);
}

struct member_ranking population_rank(const struct sweep *sweep)
{
    int64_t rung = population_rung(sweep);
    struct member_ranking ranking = { .step = rung > 0 ? rung
                                                       : sweep->stopping.ranked_step };
    size_t usable = 0;
    for (size_t i = 0; i < sweep->trials.len; i++) {
        if (standby_rung(&sweep->stopping.standby, (uint32_t)i) >= 0) {
            /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
            vec_push(&ranking.members, sweep->trials.ptr[i]);
            usable += loss_of(sweep->trials.ptr[i]) < HUGE_VAL;
        }
    }
    if (usable > 0 && rung > 0) {
        qsort(ranking.members.ptr, ranking.members.len, sizeof(struct trial *),
              best_first);
        select_members(sweep, usable, &ranking);
    }
    return ranking;
}

void member_ranking_fini(struct member_ranking *ranking)
{
    vec_fini(&ranking->members);
    vec_fini(&ranking->sources);
}

/* ---- carrying it out ---- */

static void create_copy(struct engine *engine,
                        struct sweep *sweep,
                        const struct trial *source,
                        struct effects *effects)
{
    AUTO_FREE double *x = mem_alloc_array(sweep->spec->space->len, sizeof *x);
    AUTO_FREE char *cause =
        mem_printf("a copy of trial %u at step %lld", source->number,
                   (long long)source->member->last.step);
    population_copy_point(source, (uint32_t)sweep->trials.len, x);
    struct new_trial made = { x, sweep->cursor, .enqueued = true, .source = source,
                              .cause = cause };
    engine_create_trial(engine, sweep, made, effects);
}

static void replace_member(struct engine *engine,
                           const struct member_ranking *ranking,
                           size_t place,
                           struct effects *effects)
{
    const struct trial *trial = ranking->members.ptr[place];
    char value[NUM_TEXT_SIZE];
    num_format_f64_about(trial->member->last.value, value);
    AUTO_FREE char *cause =
        mem_printf("pbt: replaced at step %lld, where %s %s ranked %zu of %zu",
                   (long long)trial->member->last.step, trial->sweep->spec->stop_metric,
                   value, place + 1, ranking->members.len);
    struct record record = { .kind = REC_POPULATION,
                             .key = { trial->sweep->key, trial->number },
                             .run_key = trial->run_key,
                             .cause = cause,
                             .as.population = { POPULATION_REPLACED, ranking->step } };
    engine_emit(engine, effects, &record);
    keep_decide(engine, trial, effects);
}

static bool is_ranking_due(const struct engine *engine, const struct sweep *sweep)
{
    return sweep->spec->population != NULL && sweep->stopping.standby.len > 0
           && sweep->counts[TRIAL_QUEUED] + sweep->counts[TRIAL_RUNNING] == 0
           && sweep->moves_waiting == 0 && sweep_wants(engine, sweep) == 0
           && !sweep_goes_on(sweep);
}

void population_reconcile(struct engine *engine,
                          struct sweep *sweep,
                          struct effects *effects)
{
    while (is_ranking_due(engine, sweep)) {
        CLEANUP(member_ranking_fini)
        struct member_ranking ranking = population_rank(sweep);
        AUTO_FREE char *cause =
            mem_printf("%zu members were ranked at step %lld", ranking.members.len,
                       (long long)ranking.step);
        struct record record = { .kind = REC_POPULATION,
                                 .key.sweep = sweep->key,
                                 .run_key = sweep->run_key,
                                 .cause = cause,
                                 .as.population = { POPULATION_RANKED, ranking.step } };
        engine_emit(engine, effects, &record);
        for (size_t i = 0; i < ranking.sources.len; i++) {
            create_copy(engine, sweep, ranking.sources.ptr[i], effects);
        }
        for (size_t i = ranking.kept; i < ranking.members.len; i++) {
            replace_member(engine, &ranking, i, effects);
        }
    }
}
