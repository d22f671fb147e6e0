/* SPDX-License-Identifier: Apache-2.0 */
/* sweep_experiments.c – chooses the experiment of a new sweep, and reads it back. */
#include "store/sweep_experiments.h"

#include "base/minmax.h"
#include "store/access/access.h"
#include "store/query/query.h"
#include "store/track/track.h"

/* ---- choosing ---- */

/* The experiment of the trial that the sweep reproduces, which may have been renamed
 * since; -1 if there is no such trial, or its file names another experiment. */
static int64_t original_experiment(struct db *db,
                                   const struct rec_sweep_created *sweep,
                                   const char *name)
{
    struct track_run trial = { .run = 0 };
    for (size_t i = 0; i < sweep->tags_len; i++) {
        if (strcmp(sweep->tags[i].name, TAG_REPRODUCES) == 0) {
            trial = track_find_run(db, sweep->tags[i].value);
        }
    }
    struct stmt *row = stmt_of(db, SQL_SWEEP_TEXT_ABOVE, trial.run);
    AUTO_FREE char *named =
        stmt_next(row) ? spec_experiment_of(col_text(row, 0)) : NULL;
    stmt_end(row);
    return named != NULL && strcmp(named, name) == 0 ? trial.experiment : -1;
}

int64_t sweep_experiments_choose(struct store *store, const struct record *created)
{
    struct db *db = &store->db;
    const struct rec_sweep_created *sweep = &created->as.sweep_created;
    AUTO_FREE char *name = sweep->text != NULL ? spec_experiment_of(sweep->text) : NULL;
    if (name == NULL) {
        return EXPERIMENT_DEFAULT;
    }
    int64_t id = original_experiment(db, sweep, name);
    id = id >= 0 ? id : track_experiment_named(db, name);
    if (id >= 0) {
        return id;
    }
    id = track_experiment_next(db);
    struct stmt *stmt = stmt_of(db, SQL_EXPERIMENT_INSERT, (uint64_t)id);
    bind_text(stmt, name);
    bind_null(stmt);
    bind_i64(stmt, created->time.ms);
    stmt_do(stmt);
    store_grant_creator(store, sweep->user, SCOPE_EXPERIMENT, id);
    return id;
}

enum err_code
sweep_experiments_check(const char *home, const char *text, struct err *err)
{
    struct store_reader *reader = NULL;
    AUTO_FREE char *name = spec_experiment_of(text);
    if (name == NULL) {
        return ERR_OK;
    }
    enum err_code code = store_reader_open(home, &reader, err);
    if (code != ERR_OK) {
        return code;
    }
    struct db *db = &reader->db;
    int64_t id = track_experiment_named(db, name);
    if (stmt_i64(stmt_of(db, SQL_TRACK_EXPERIMENT, (uint64_t)id), 0) != 0) {
        db_fail(db, ERR_STATE,
                "experiment '%.60s' is deleted: restore it, purge it with `winnow gc "
                "--deleted 1s`, or name another one in the sweep file",
                name);
    }
    code = db_end(db, err);
    store_reader_close(reader);
    return code;
}

/* ---- the coordinator's copy ---- */

static void experiment_destroy(struct sweep_experiment *experiment)
{
    if (experiment != NULL) {
        mem_free(experiment->location);
        mem_free(experiment);
    }
}

void sweep_experiments_fini(struct sweep_experiments *experiments)
{
    map_u64_destroy_all(&experiments->by_sweep, experiment_destroy);
}

void sweep_experiments_move(struct sweep_experiments *from,
                            struct sweep_experiments *to)
{
    size_t pos = 0;
    uint64_t sweep = 0;
    void *experiment = NULL;
    to->last_sweep = MAX_OF(from->last_sweep, to->last_sweep);
    while (map_u64_next(&from->by_sweep, &pos, &sweep, &experiment)) {
        experiment_destroy(map_u64_set(&to->by_sweep, sweep, experiment));
        map_u64_del(&from->by_sweep, sweep);
    }
}

void sweep_experiments_read(struct db *db,
                            uint32_t first,
                            struct sweep_experiments *out)
{
    out->last_sweep = (uint32_t)(stmt_i64(stmt_use(db, SQL_SWEEP_NEXT), 1) - 1);
    struct stmt *row = stmt_of(db, SQL_SWEEP_EXPERIMENTS, first);
    while (stmt_next(row)) {
        struct sweep_experiment *experiment = mem_alloc(sizeof *experiment);
        experiment->id = col_i64(row, 1);
        experiment->location = mem_strdup(col_text(row, 2));
        experiment_destroy(map_u64_set(&out->by_sweep, col_u64(row, 0), experiment));
    }
}

enum err_code sweep_experiments_load(struct store *store,
                                     struct sweep_experiments *experiments,
                                     struct err *err)
{
    sweep_experiments_read(&store->db, 0, experiments);
    return db_end(&store->db, err);
}
