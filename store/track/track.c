/* SPDX-License-Identifier: Apache-2.0 */
/* track.c – requests of the tracking interface, carried out one by one.
 *
 * Writes run inside the writer's transaction, behind the records of the batch, each
 * with an outcome of its own; reads run on any connection. Owns who carries out which
 * endpoint, and what is a request's fault and what the store's. Does not know HTTP. */
#include "store/track/track.h"

#include <string.h>

#include "base/json_reader.h"
#include "base/limits.h"
#include "base/mem.h"
#include "core/tracking/metric_batch.h"
#include "store/track/audit/audit.h"
#include "store/track/registry.h"

/* One answer: a run may have many tags of 8,000 characters. */
#define ANSWER_BYTES_MAX ((size_t)64 * 1024 * 1024)

static track_fn fn_of(enum endpoint_id id)
{
    track_fn fn = track_experiments_fn(id);
    fn = fn != NULL ? fn : track_runs_fn(id);
    fn = fn != NULL ? fn : track_data_fn(id);
    fn = fn != NULL ? fn : track_history_fn(id);
    fn = fn != NULL ? fn : track_search_fn(id);
    fn = fn != NULL ? fn : track_inputs_fn(id);
    fn = fn != NULL ? fn : track_artifacts_fn(id);
    fn = fn != NULL ? fn : logged_models_fn(id);
    fn = fn != NULL ? fn : registry_models_fn(id);
    fn = fn != NULL ? fn : registry_versions_fn(id);
    fn = fn != NULL ? fn : registry_best_fn(id);
    fn = fn != NULL ? fn : audit_fn(id);
    fn = fn != NULL ? fn : registry_requests_fn(id);
    fn = fn != NULL ? fn : registry_protections_fn(id);
    fn = fn != NULL ? fn : track_import_fn(id);
    fn = fn != NULL ? fn : registry_import_fn(id);
    fn = fn != NULL ? fn : access_fn(id);
    return fn != NULL ? fn : track_run_search_fn(id);
}

/* The whole transaction is in doubt, not just this request. */
static bool is_of_the_store(enum err_code code)
{
    return code == ERR_IO || code == ERR_FULL || code == ERR_CORRUPT
           || code == ERR_NOMEM || code == ERR_LOCKED;
}

static void run_fn(struct track *t)
{
    track_fn fn = fn_of(t->op->endpoint);
    if (fn == NULL) {
        db_fail(t->db, ERR_UNSUPPORTED, "'%s' is not available",
                endpoint_get(t->op->endpoint)->path);
        return;
    }
    fn(t);
    if (t->out->len == 0) {
        strbuf_adds(t->out, "{}");
    }
    if (t->out->toobig) {
        db_fail(t->db, ERR_TOOBIG, "the response exceeds %zu bytes", t->out->max);
    }
}

/* A request has an outcome of its own; what is the store's fault ends the batch. */
static void write_op(struct store *store, struct track_op *op)
{
    struct db *db = &store->db;
    struct err own = {};
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(ANSWER_BYTES_MAX);
    struct track t = {
        .db = db, .store = store, .op = op, .request = op->request, .out = &out
    };
    if (!db_ok(db)) {
        return;
    }
    track_authorize(&t);
    if (db_ok(db)) {
        run_fn(&t);
    }
    if (db_ok(db)) {
        audit_request(&t);
    }
    op->code = db_end(db, &own);
    if (op->code != ERR_OK) {
        db_reset(db); /* what was being read when the error was found */
    }
    mem_free(op->text); /* of an earlier try, when the disk was full */
    op->text = op->code == ERR_OK ? strbuf_take(&out) : mem_strdup(own.msg);
    if (is_of_the_store(op->code)) {
        db_fail(db, op->code, "%s", own.msg);
    }
}

void track_write(struct store *store, struct track_op *const *ops, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        write_op(store, ops[i]);
    }
}

/* {"time", "request", "run_id"?}, see agent/mirror/mirror.h; NULL: it is not in order.
 */
static struct track_op *op_of_note(const struct rec_note *note)
{
    AUTO_JSON json_t *said = NULL;
    if (json_parse(note->value, strlen(note->value), &said, NULL) != ERR_OK) {
        return NULL;
    }
    const char *id = json_str(said, "run_id");
    struct track_op *op = mem_alloc(sizeof *op);
    op->endpoint = endpoint_named(note->name);
    op->request = json_incref(json_object_get(said, "request"));
    op->time_ms = json_int(said, "time");
    op->run_key = note->run_key;
    bool good = json_is_object(op->request) && op->endpoint != EP_NR
                && endpoint_get(op->endpoint)->writes
                && !endpoint_get(op->endpoint)->imports
                && endpoint_check(op->endpoint, op->request, NULL) == ERR_OK;
    if (good && endpoint_makes_run(op->endpoint)) {
        good = id != NULL && run_id_is_valid(id) && op->run_key != 0;
        memcpy(op->run_id.hex, good ? id : "", good ? sizeof op->run_id.hex : 1);
    }
    if (!good) {
        track_op_destroy(op);
        return NULL;
    }
    return op;
}

/* "runs/log-inputs: Run with id=… not found" */
static char *refusal_of(const struct rec_note *note, const struct track_op *op)
{
    enum endpoint_id id = endpoint_named(note->name);
    return mem_printf("%s: %s", id != EP_NR ? endpoint_get(id)->path : note->name,
                      op != NULL ? op->text : "the request is not in order");
}

static struct principal trial_principal(struct db *db, uint64_t sweep_run, uint64_t run)
{
    struct stmt *row = stmt_of(db, SQL_REQUIRE_SWEEP_OWNER, sweep_run);
    struct principal who = stmt_next(row)
                               ? principal_make(PRINCIPAL_TRIAL, col_text(row, 0))
                               : principal_make(PRINCIPAL_NONE, NULL);
    stmt_end(row);
    who.run_key = run;
    return who;
}

char *track_note(struct store *store,
                 const struct record *record,
                 const struct rec_note *note)
{
    struct track_op *op = op_of_note(note);
    if (op != NULL) {
        struct sweep_ref sweep = sweeps_ref(store, record->key.sweep);
        op->who = trial_principal(&store->db, sweep.run, record->run_key);
        write_op(store, op);
    }
    bool refused = op == NULL || (db_ok(&store->db) && op->code != ERR_OK);
    char *refusal = refused ? refusal_of(note, op) : NULL;
    track_op_destroy(op);
    return refusal;
}

enum err_code
track_read(struct db *db, struct track_op *op, struct strbuf *out, struct err *err)
{
    struct track t = { .db = db, .op = op, .request = op->request, .out = out };
    run_fn(&t);
    if (!db_ok(db)) {
        strbuf_truncate(out, 0);
    }
    return db_end(db, err);
}

enum err_code track_op_parse(json_t *args, struct track_op **out, struct err *err)
{
    const char *name = NULL;
    const char *user = NULL;
    const json_t *request = NULL;
    enum err_code code = json_get_str(args, "endpoint", "", &name, err);
    if (code == ERR_OK) {
        code = json_get_object(args, "request", "", &request, err);
    }
    if (code == ERR_OK) {
        code = json_opt_str(args, "user", "", &user, err);
    }
    if (code == ERR_OK && user != NULL && strlen(user) > NAME_BYTES_MAX) {
        code = err_set(err, ERR_TOOBIG, "user: more than %d bytes", NAME_BYTES_MAX);
    }
    if (code != ERR_OK) {
        return code;
    }
    enum endpoint_id id = endpoint_named(name);
    if (id == EP_NR) {
        return err_set(err, ERR_UNSUPPORTED, "no endpoint '%.60s'", name);
    }
    struct track_op *op = mem_alloc(sizeof *op);
    op->endpoint = id;
    op->request = json_deep_copy(request);
    op->user = mem_strdup(user);
    code = endpoint_check(id, op->request, err);
    if (code != ERR_OK) {
        track_op_destroy(op);
        return code;
    }
    *out = op;
    return ERR_OK;
}

const struct metric_batch *track_op_metrics(struct track_op *op)
{
    if (op->metrics != NULL) {
        return op->metrics;
    }
    op->metrics = mem_alloc(sizeof *op->metrics);
    const json_t *list = json_object_get(op->request, "metrics");
    if (op->endpoint == EP_RUN_LOG_METRIC) {
        metric_batch_add(op->metrics, op->request);
    }
    for (size_t i = 0; i < json_array_size(list); i++) {
        metric_batch_add(op->metrics, json_array_get(list, i));
    }
    return op->metrics;
}

void track_op_destroy(struct track_op *op)
{
    if (op != NULL) {
        json_decref(op->request);
        metric_batch_destroy(op->metrics);
        mem_free(op->text);
        mem_free(op->user);
        mem_free(op);
    }
}

/* ---- what many endpoints need ---- */

const char *track_text(const struct track *t, const char *name)
{
    return json_str(t->request, name);
}

int64_t track_i64(const struct track *t, const char *name)
{
    return json_int(t->request, name);
}

static void read_run(struct stmt *row, struct track_run *out)
{
    if (stmt_next(row)) {
        out->run = col_u64(row, 0);
        out->kind = (enum run_kind)col_u32(row, 1);
        out->deleted = col_i64(row, 2) != 0;
        out->experiment = col_i64(row, 3);
        out->attempts = col_u32(row, 4);
        stmt_end(row);
    }
}

/* Trials have no index by id: their number is computed from it, for each sweep. */
static void
read_trial(struct db *db, int64_t first, int64_t last, struct track_run *out)
{
    struct stmt *sweeps = stmt_use(db, SQL_TRACK_SWEEPS);
    bind_i64(sweeps, first);
    bind_i64(sweeps, last);
    while (stmt_next(sweeps)) {
        struct run_id sweep = { { 0 } };
        uint32_t number = 0;
        if (col_uuid(sweeps, 1, sweep.hex)
            && run_id_is_trial_of(&out->run_id, &sweep, &number)) {
            struct stmt *row = stmt_of(db, SQL_TRACK_TRIAL, col_u64(sweeps, 0));
            bind_i64(row, number);
            db->recent_sweep = col_i64(sweeps, 2);
            stmt_end(sweeps);
            read_run(row, out);
            return;
        }
    }
}

struct track_run track_find_run(struct db *db, const char *id)
{
    uint8_t uuid[16];
    struct track_run run = {};
    if (!run_id_is_valid(id)) {
        return run;
    }
    memcpy(run.run_id.hex, id, sizeof run.run_id.hex);
    uuid_from_hex(id, uuid);
    struct stmt *row = stmt_use(db, SQL_TRACK_RUN);
    bind_blob(row, uuid, sizeof uuid);
    read_run(row, &run);
    if (run.run == 0) {
        /* callers tend to go through sweeps in order */
        read_trial(db, db->recent_sweep - 1, db->recent_sweep + 1, &run);
    }
    if (run.run == 0) {
        read_trial(db, 0, INT64_MAX, &run);
    }
    return run;
}

struct track_run track_run(struct track *t)
{
    const char *id = track_text(t, "run_id");
    struct track_run run = t->run.run != 0 ? t->run : track_find_run(t->db, id);
    t->run.run = 0; /* the handler may change it */
    if (run.run == 0) {
        db_fail(t->db, ERR_NOTFOUND, "Run with id=%.64s not found", id);
    }
    return run;
}

struct track_run track_active_run(struct track *t)
{
    struct track_run run = track_run(t);
    if (run.deleted) {
        db_fail(t->db, ERR_INVALID,
                "The run %s must be in the 'active' state. Current state is deleted.",
                run.run_id.hex);
    }
    return run;
}
