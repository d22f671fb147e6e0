/* SPDX-License-Identifier: Apache-2.0 */
/* track_best.c – exposes a sweep's best trial as the tags `winnow.best.*` of the
 * sweep's run, for other MLflow tools. The tags are computed when the run is read,
 * because stored ones would need an update for every result. The choice must agree with
 * store/query/query_trials.c. */
#include "store/track/track.h"

#include "core/spec/sweep_spec.h"
#include "core/states.h"

#define BEST "winnow.best."

bool render_is_best_tag(const char *name)
{
    return str_starts(str_from(name), STR_LIT(BEST));
}

/* Whether a trial that was stopped early may be the best of its sweep although others
 * finished. */
static bool pruned_count(struct db *db, uint64_t sweep)
{
    struct objective objective = { .goal = GOAL_MIN };
    struct stmt *row = stmt_of(db, SQL_RENDER_BEST_GOAL, sweep);
    if (stmt_next(row)) {
        objective.goal = col_i64(row, 0) != 0 ? GOAL_MAX : GOAL_MIN;
        objective.read = db_sweep_facts(row->db, col_text(row, 1)).read;
        stmt_end(row);
    }
    return objective_keeps_best(&objective);
}

static void render_params(struct db *db, uint64_t trial, struct strbuf *out)
{
    struct stmt *row = stmt_of(db, SQL_RENDER_CHOSEN, trial);
    while (stmt_next(row)) {
        AUTO_FREE char *name = mem_printf(BEST "params.%s", col_text(row, 0));
        render_pair(out, name, col_text(row, 1));
    }
}

/* The key of the best trial by all results; 0: none has any. False: values alone rank
 * the trials. */
static bool best_of_several(struct db *db, uint64_t sweep, uint64_t *trial_out)
{
    AUTO_TRIAL_RANKING struct trial_ranking ranking;
    if (!trial_ranking_best(db, sweep, 1, &ranking)) {
        return false;
    }
    bool good = ranking.trials.len > 0 && ranking.trials.ptr[0].missed == 0.0;
    *trial_out = good ? ranking.trials.ptr[0].run : 0;
    return true;
}

/* The row of the best trial; NULL: there is none. */
static struct stmt *find_best(struct db *db, uint64_t sweep)
{
    uint64_t chosen = 0;
    if (best_of_several(db, sweep, &chosen)) {
        struct stmt *row = stmt_of(db, SQL_RENDER_TRIAL, chosen);
        return stmt_next(row) ? row : NULL;
    }
    bool mixed = pruned_count(db, sweep);
    struct stmt *row = stmt_of(db, SQL_RENDER_BEST, sweep);
    bind_i64(row, mixed);
    return stmt_next(row) ? row : NULL;
}

void render_best(struct db *db, uint64_t sweep, struct strbuf *out)
{
    char id[33] = "";
    char value[NUM_TEXT_SIZE];
    struct stmt *row = find_best(db, sweep);
    if (row == NULL) {
        return; /* no trial has a value yet, or none holds all constraints */
    }
    uint64_t trial = col_u64(row, 0);
    AUTO_FREE char *number = mem_printf("%lld", (long long)col_i64(row, 2));
    col_uuid(row, 1, id);
    num_format_f64(col_f64(row, 3), value);
    stmt_end(row);
    render_pair(out, BEST "value", value);
    render_pair(out, BEST "trial", number);
    render_pair(out, BEST "run_id", id);
    render_params(db, trial, out);
}
