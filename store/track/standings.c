/* SPDX-License-Identifier: Apache-2.0 */
/* standings.c – ranks trials by a single objective, keeping only as many as needed. */
#include "store/track/standings.h"

#include <math.h>
#include <stdlib.h>

#include "core/spec/population.h"
#include "core/states.h"

/* ---- confirmed trials ---- */

uint32_t sweep_rules_read(struct db *db, uint64_t sweep_run)
{
    struct stmt *row = stmt_of(db, SQL_SWEEP_REVISIONS, sweep_run);
    uint32_t rules = stmt_next(row) ? col_u32(row, 5) : 0;
    stmt_end(row);
    return rules;
}

confirmed_list confirmed_read(struct db *db, uint64_t sweep_run)
{
    confirmed_list all = {};
    if (stmt_u64(stmt_of(db, SQL_REPEATED_ANY, sweep_run)) == 0
        || !rules_rank_by_repeats(sweep_rules_read(db, sweep_run))) {
        return all;
    }
    struct stmt *row = stmt_of(db, SQL_RENDER_BEST_GOAL, sweep_run);
    if (!stmt_next(row)) {
        return all;
    }
    double sign = col_i64(row, 0) != 0 ? -1 : 1;
    uint32_t usual_runs = db_sweep_facts(row->db, col_text(row, 1)).usual_runs;
    stmt_end(row);
    row = stmt_of(db, SQL_CONFIRMED_RUNS, sweep_run);
    bind_i64(row, usual_runs);
    for (bool more = stmt_next(row); more;) {
        struct confirmed one = { .trial = col_u32(row, 0) };
        bool has_first = col_u32(row, 2) != 0;
        for (; more && col_u32(row, 0) == one.trial; more = stmt_next(row)) {
            if (!has_first && !col_is_null(row, 1)) {
                has_first = true; /* in place of the trial's own, removed seed */
            } else {
                confirmed_add(&one, sign * col_f64(row, 1));
            }
        }
        if (has_first + one.len + one.failed > usual_runs) {
            vec_push(&all, one);
        }
    }
    confirmed_rank(all.ptr, all.len, usual_runs);
    return all;
}

static int by_trial(const void *number, const void *confirmed)
{
    uint32_t a = *(const uint32_t *)number;
    uint32_t b = ((const struct confirmed *)confirmed)->trial;
    return (a > b) - (a < b);
}

const struct confirmed *confirmed_find(const confirmed_list *all, uint32_t number)
{
    return all->len > 0
               ? bsearch(&number, all->ptr, all->len, sizeof *all->ptr, by_trial)
               : NULL;
}

struct map_u64
lost_runs_read(struct db *db, uint64_t sweep_run, const confirmed_list *confirmed)
{
    struct map_u64 lost = {};
    struct stmt *row = stmt_of(db, SQL_FAILED_REPEATS, sweep_run);
    while (stmt_next(row)) {
        if (confirmed_find(confirmed, col_u32(row, 0)) == NULL) {
            map_u64_set(&lost, col_u32(row, 0), map_number(col_u32(row, 1)));
        }
    }
    return lost;
}

/* ---- populations ---- */

struct map_u64 replaced_members_read(struct db *db,
                                     uint64_t sweep_run,
                                     const struct objective *objective)
{
    struct map_u64 replaced = {};
    if (objective_keeps_best(objective)
        && !rules_rank_only_members(sweep_rules_read(db, sweep_run))) {
        return replaced;
    }
    struct stmt *row = stmt_of(db, SQL_REPLACED_MEMBERS, sweep_run);
    bind_i64(row, TRIAL_PRUNED);
    bind_i64(row, PHASE_STANDBY);
    while (stmt_next(row)) {
        map_u64_set(&replaced, col_u32(row, 0), map_number(1));
    }
    return replaced;
}

/* ---- the order ---- */

struct standings standings_begin(const struct objective *objective, size_t count)
{
    return (struct standings){ .objective = { .goal = objective->goal,
                                              .read = objective->read },
                               .count = count };
}

struct standings standings_begin_sweep(struct db *db, uint64_t sweep_run, size_t count)
{
    struct objective objective = { .goal = GOAL_MIN };
    bool has_population = false;
    struct stmt *row = stmt_of(db, SQL_RENDER_BEST_GOAL, sweep_run);
    if (stmt_next(row)) {
        const char *text = text_or(col_text(row, 1), "");
        objective.goal = col_i64(row, 0) != 0 ? GOAL_MAX : GOAL_MIN;
        /* Parsing every file would double the cost of listing sweeps. */
        objective.read =
            strstr(text, "read") != NULL ? db_sweep_facts(db, text).read : READ_LAST;
        has_population = spec_text_has_population(text);
        stmt_end(row);
    }
    struct standings standings = standings_begin(&objective, count);
    standings.confirmed = confirmed_read(db, sweep_run);
    standings.lost_runs = lost_runs_read(db, sweep_run, &standings.confirmed);
    if (has_population) {
        standings.replaced = replaced_members_read(db, sweep_run, &objective);
    }
    return standings;
}

struct standings standings_begin_other(struct db *db,
                                       uint64_t sweep_run,
                                       const struct objective *objective,
                                       const struct trial_ranking *limits,
                                       size_t count)
{
    struct standings standings = standings_begin(objective, count);
    AUTO_VEC confirmed_list confirmed = confirmed_read(db, sweep_run);
    standings.lost_runs = lost_runs_read(db, sweep_run, &confirmed);
    standings.has_limits = limits != nullptr
                           && (limits->spec->constraints_len > 0
                               || limits->spec->fidelity.name != nullptr);
    for (size_t i = 0; standings.has_limits && i < limits->trials.len; i++) {
        struct ranked_trial *trial = &limits->trials.ptr[i];
        map_u64_set(&standings.judged, (uint64_t)trial->number, trial);
    }
    return standings;
}

/* A trial without the sweep's own results is not known to be within its limits. */
static double missed_by(const struct standings *standings, uint32_t number)
{
    if (!standings->has_limits) {
        return 0;
    }
    const struct ranked_trial *trial = map_u64_get(&standings->judged, number);
    return trial != nullptr ? trial->missed : HUGE_VAL;
}

static int by_standing(const void *left, const void *right)
{
    const struct standing *a = left;
    const struct standing *b = right;
    int order = merit_cmp(&a->merit, &b->merit);
    return order != 0 ? order : (a->number > b->number) - (a->number < b->number);
}

static void keep_best(struct standings *standings)
{
    if (standings->trials.len > 0) {
        qsort(standings->trials.ptr, standings->trials.len, sizeof(struct standing),
              by_standing);
    }
    standings->is_full = standings->trials.len >= standings->count;
    standings->trials.len =
        standings->is_full ? standings->count : standings->trials.len;
}

void standings_add(struct standings *standings,
                   uint64_t run,
                   uint32_t number,
                   unsigned state,
                   double value)
{
    const struct objective *objective = &standings->objective;
    if ((state != TRIAL_FINISHED && state != TRIAL_PRUNED) || isnan(value)
        || objective_diverged(objective, value) || standings->count == 0) {
        return;
    }
    const struct confirmed *confirmed = confirmed_find(&standings->confirmed, number);
    const struct standing trial = {
        .run = run,
        .number = number,
        .pruned = state == TRIAL_PRUNED,
        .confirmed = confirmed != NULL,
        .value = value,
        .merit = {
            .replaced = map_u64_has(&standings->replaced, number),
            .partial = state == TRIAL_PRUNED && !objective_keeps_best(objective),
            .missed = missed_by(standings, number),
            .lost_runs = (uint32_t)(uintptr_t)map_u64_get(&standings->lost_runs, number),
            .loss = confirmed != NULL ? confirmed->rank : objective_loss(objective, value),
        },
    };
    if (!standings->is_full
        || by_standing(&trial, &standings->trials.ptr[standings->count - 1]) < 0) {
        vec_push(&standings->trials, trial);
    }
    if (standings->trials.len / 2 > standings->count) {
        keep_best(standings);
    }
}

void standings_add_rows(struct standings *standings, struct stmt *row)
{
    while (stmt_next(row)) {
        standings_add(standings, col_u64(row, 0), col_u32(row, 1), col_u32(row, 2),
                      col_f64(row, 3));
    }
}

void standings_sort(struct standings *standings)
{
    keep_best(standings);
    const struct standing *trials = standings->trials.ptr;
    standings->ranked = 0;
    while (standings->ranked < standings->trials.len
           && !trials[standings->ranked].merit.replaced
           && trials[standings->ranked].merit.partial == trials[0].merit.partial) {
        standings->ranked++;
    }
}

struct standings standings_of_ranking(const struct trial_ranking *ranking, size_t count)
{
    struct standings standings = standings_begin(&ranking->spec->objective, count);
    for (size_t i = 0; i < ranking->trials.len && i < count; i++) {
        const struct ranked_trial *trial = &ranking->trials.ptr[i];
        vec_push(&standings.trials,
                 ((struct standing){ .run = trial->run,
                                     .number = (uint32_t)trial->number,
                                     .pruned = trial->pruned,
                                     .confirmed = trial->confirmed,
                                     .value = trial->results[0],
                                     .merit = ranked_trial_merit(trial) }));
    }
    standings.ranked = standings.trials.len;
    return standings;
}

const struct standing *standings_best(const struct standings *standings)
{
    return standings->ranked > 0 && standings->trials.ptr[0].merit.missed == 0
               ? standings->trials.ptr
               : NULL;
}

void standings_fini(struct standings *standings)
{
    vec_fini(&standings->trials);
    vec_fini(&standings->confirmed);
    map_u64_fini(&standings->lost_runs);
    map_u64_fini(&standings->replaced);
    map_u64_fini(&standings->judged);
}
