/* SPDX-License-Identifier: Apache-2.0 */
/* track_import.c – imports experiments and runs from another store, with their ids and
 * times. Requests are idempotent: existing data stays or takes the new value, so an
 * interrupted import can simply be repeated.
 *
 * An imported run is complete once its end has been written. Sweeps and trials are
 * never overwritten, even if an id matches. */
#include "store/track/track.h"

#include <math.h>

#include "core/point_text.h"
#include "core/tracking/metric_batch.h"

/* ---- experiments ---- */

/* The id that it had, or the next one when another has that now. */
static int64_t choose_id(struct track *t)
{
    int64_t id = 0;
    const char *text = track_text(t, "experiment_id");
    bool good = text != NULL && num_parse_i64(str_from(text), &id) == ERR_OK && id > 0
                && id < INT64_MAX / 2; /* later ones count on from there */
    struct stmt *row = stmt_of(t->db, SQL_EXPERIMENT_ID_TAKEN, (uint64_t)id);
    bool taken = !good || stmt_next(row);
    stmt_end(row);
    return taken ? track_experiment_next(t->db) : id;
}

static int64_t make_experiment(struct track *t)
{
    int64_t id = choose_id(t);
    track_experiment_insert(t, id);
    struct stmt *stmt = stmt_of(t->db, SQL_EXPERIMENT_TIMES, (uint64_t)id);
    bind_i64(stmt, json_flag(t->request, "deleted") ? 1 : 0);
    bind_i64(stmt, track_i64(t, "creation_time"));
    bind_i64(stmt, track_i64(t, "last_update_time"));
    stmt_do(stmt);
    return id;
}

/* An earlier copy, if one side has renamed it since; the later name wins. -1: none. */
static int64_t follow_rename(struct track *t)
{
    int64_t updated_ms = track_i64(t, "last_update_time");
    struct stmt *row = stmt_use(t->db, SQL_EXPERIMENT_COPIED);
    bind_text(row, track_text(t, "experiment_id"));
    bind_i64(row, track_i64(t, "creation_time"));
    int64_t id = stmt_next(row) ? col_i64(row, 0) : -1;
    bool renames = id >= 0 && col_i64(row, 1) < updated_ms;
    stmt_end(row);
    if (renames) {
        struct stmt *stmt = stmt_of(t->db, SQL_EXPERIMENT_RENAME, (uint64_t)id);
        bind_text(stmt, track_text(t, "name"));
        bind_i64(stmt, updated_ms);
        stmt_do(stmt);
    }
    return id;
}

/* One whose name is here is the same. */
static void import_experiment(struct track *t)
{
    int64_t known = track_experiment_named(t->db, track_text(t, "name"));
    known = known >= 0 ? known : follow_rename(t);
    int64_t id = known >= 0 ? known : make_experiment(t);
    track_put_experiment_tags(t, id);
    strbuf_addf(t->out, "{\"experiment_id\": \"%lld\"}", (long long)id);
}

/* ---- runs ---- */

static void check_is_clients(struct track *t, const struct track_run *run)
{
    if (run->kind != RUN_CLIENT) {
        db_fail(t->db, ERR_EXISTS, "run %s is a sweep or trial of this home",
                run->run_id.hex);
    }
}

static void put_end(struct track *t, uint64_t run, int64_t status, int64_t end_ms)
{
    struct stmt *stmt = stmt_of(t->db, SQL_RUN_CLIENT_UPDATE, run);
    bind_i64(stmt, status);
    bind_i64(stmt, end_ms);
    stmt_do(stmt);
}

static void insert_run(struct track *t, int64_t experiment)
{
    uint8_t uuid[16];
    const char *name = track_text(t, "run_name");
    const char *uri = track_text(t, "artifact_uri");
    int64_t start_ms = track_i64(t, "start_time");
    struct stmt *stmt = stmt_of(t->db, SQL_RUN_CLIENT_INSERT, t->op->run_key);
    uuid_from_hex(track_text(t, "run_id"), uuid);
    bind_blob(stmt, uuid, sizeof uuid);
    bind_i64(stmt, experiment);
    bind_text(stmt, name != NULL && name[0] != '\0' ? name : NULL);
    bind_text(stmt, track_text(t, "user_id"));
    bind_i64(stmt, start_ms != 0 ? start_ms : t->op->time_ms);
    bind_i64(stmt, start_ms);
    bind_null(stmt); /* the home's owner imports */
    stmt_do(stmt);
    nesting_adopt(t->db, t->op->run_key, track_text(t, "run_id"));
    put_end(t, t->op->run_key, STATUS_SCHEDULED, 0); /* until its end is imported */
    if (uri != NULL) {
        stmt = stmt_of(t->db, SQL_RUN_FILES, t->op->run_key);
        bind_text(stmt, uri);
        stmt_do(stmt);
    }
}

static void make_run(struct track *t)
{
    const char *id = track_text(t, "run_id");
    if (!run_id_is_valid(id)) {
        db_fail(t->db, ERR_INVALID, "run id '%.64s' must be 32 hexadecimal digits", id);
        return;
    }
    struct track_run run = track_find_run(t->db, id);
    if (run.run != 0) {
        check_is_clients(t, &run);
    } else {
        insert_run(t, track_experiment(t).id);
    }
}

static struct stmt *lifecycle(struct track *t, uint64_t run, bool deleted)
{
    struct stmt *stmt = stmt_of(t->db, SQL_RUN_LIFECYCLE, run);
    bind_i64(stmt, deleted ? 1 : 0);
    return stmt;
}

/* The endpoints of clients have the same fields, but refuse runs that are deleted. */
static void import_run(struct track *t)
{
    make_run(t);
    struct track_run run = track_run(t);
    if (run.deleted) {
        stmt_do(lifecycle(t, run.run, false));
    }
    track_data_fn(EP_RUN_LOG_BATCH)(t);
    track_inputs_fn(EP_RUN_LOG_INPUTS)(t);
    json_t *outputs = json_object_get(t->request, "outputs");
    if (db_ok(t->db) && outputs != NULL) { /* there both are called models */
        json_put(t->request, "models", json_incref(outputs));
        track_inputs_fn(EP_RUN_OUTPUTS)(t);
    }
    strbuf_reset(t->out);
    if (run.deleted) { /* again, also after a failure, which leaves no trace */
        db_note(t->db, stmt_run(lifecycle(t, run.run, true), NULL));
    }
}

/* The request's run, which a client made. */
static struct track_run clients_run(struct track *t)
{
    struct track_run run = track_run(t);
    check_is_clients(t, &run);
    return run;
}

static void import_points(struct track *t)
{
    struct str text = str_from(track_text(t, "points"));
    size_t len = text.len / POINT_TEXT_LEN;
    struct metric_batch *batch = mem_alloc(sizeof *batch);
    AUTO_FREE struct history_point *points = mem_alloc_array(len + 1, sizeof *points);
    uint32_t name = metric_batch_name(batch, str_from(track_text(t, "key")));
    DB_TRY(t->db, point_text_read(text, points, &t->db->failure));
    struct track_run run = clients_run(t);
    for (size_t i = 0; i < len; i++) {
        double value = isnan(points[i].value) ? (double)NAN : points[i].value;
        const struct metric_point point = { name, points[i].step, points[i].time_ms,
                                            value };
        vec_push(&batch->points, point);
    }
    track_log_points(t, &run, batch);
    metric_batch_destroy(batch);
}

static void import_run_end(struct track *t)
{
    struct track_run run = clients_run(t);
    put_end(t, run.run, track_i64(t, "status"), track_i64(t, "end_time"));
    if (json_flag(t->request, "deleted")) {
        stmt_do(lifecycle(t, run.run, true));
    }
}

track_fn track_import_fn(enum endpoint_id id)
{
    static const track_fn fns[EP_NR] = {
        [EP_IMPORT_EXPERIMENT] = import_experiment,
        [EP_IMPORT_RUN] = import_run,
        [EP_IMPORT_POINTS] = import_points,
        [EP_IMPORT_RUN_END] = import_run_end,
    };
    return fns[id];
}
