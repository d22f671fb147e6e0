/* SPDX-License-Identifier: Apache-2.0 */
/* track_inputs.c – what runs were given and what they made, besides numbers: datasets,
 * and the descriptions of models. Knows that a dataset is one by name and digest within
 * an experiment. Does not know the registry. */
#include <string.h>

#include "base/json_reader.h"
#include "base/mem.h"
#include "core/tracking/tracking.h"
#include "store/track/track.h"

/* Tag in which MLflow keeps the models that a run logged, as a JSON list. */
#define MODELS_TAG "mlflow.log-model.history"
/* Summaries of an experiment's datasets. */
#define SUMMARIES_MAX   1000
#define EXPERIMENTS_MAX 20

/* ---- lists of logged models ---- */

/* The JSON list that a statement's only row holds, or an empty one; new reference. */
static json_t *read_list(struct stmt *row)
{
    json_t *list = NULL;
    if (stmt_next(row)) {
        const char *text = col_text(row, 0);
        IGNORE_ERR(json_parse(text, strlen(text), &list, NULL),
                   "a client wrote something else there: it begins anew");
        stmt_end(row);
    }
    if (!json_is_array(list)) {
        json_decref(list);
        list = json_array();
    }
    return list;
}

/* What of a run is such a list. */
struct model_list {
    enum sql_id read, write;
};
static const struct model_list input_models = { SQL_INPUT_MODELS_OF,
                                                SQL_INPUT_MODELS_PUT };
static const struct model_list output_models = { SQL_OUTPUTS_OF, SQL_OUTPUTS_PUT };

/* Adds `models` of the request. */
static void
add_models(struct track *t, const struct track_run *run, const struct model_list *kind)
{
    const json_t *models = json_object_get(t->request, "models");
    if (json_array_size(models) == 0) {
        return;
    }
    AUTO_JSON json_t *list = read_list(stmt_of(t->db, kind->read, run->run));
    for (size_t i = 0; i < json_array_size(models); i++) {
        listed_put(list, json_array_get(models, i));
    }
    AUTO_FREE char *all = json_dump_line(list);
    struct stmt *stmt = stmt_of(t->db, kind->write, run->run);
    bind_text(stmt, all);
    stmt_do(stmt);
}

/* ---- datasets ---- */

/* The statement about a dataset, which is one by these. */
static struct stmt *
dataset_stmt(struct db *db, enum sql_id id, int64_t experiment, const json_t *dataset)
{
    struct stmt *stmt = stmt_of(db, id, (uint64_t)experiment);
    bind_text(stmt, json_str(dataset, "name"));
    bind_text(stmt, json_str(dataset, "digest"));
    return stmt;
}

/* Its key, made if it is new. */
static int64_t put_dataset(struct db *db, int64_t experiment, const json_t *dataset)
{
    int64_t id = stmt_i64(dataset_stmt(db, SQL_DATASET_ONE, experiment, dataset), 0);
    if (id != 0) {
        return id;
    }
    struct stmt *stmt = dataset_stmt(db, SQL_DATASET_INSERT, experiment, dataset);
    bind_text(stmt, json_str(dataset, "source_type"));
    bind_text(stmt, json_str(dataset, "source"));
    bind_text(stmt, json_str(dataset, "schema"));
    bind_text(stmt, json_str(dataset, "profile"));
    stmt_do(stmt);
    id = stmt_i64(dataset_stmt(db, SQL_DATASET_ONE, experiment, dataset), 0);
    if (id == 0) {
        db_fail(db, ERR_CORRUPT,
                "a dataset is missing from the store after it was written");
    }
    return id;
}

static void log_inputs(struct track *t)
{
    const json_t *datasets = json_object_get(t->request, "datasets");
    struct track_run run = track_active_run(t);
    for (size_t i = 0; i < json_array_size(datasets); i++) {
        const json_t *input = json_array_get(datasets, i);
        const json_t *tags = json_object_get(input, "tags");
        int64_t id =
            put_dataset(t->db, run.experiment, json_object_get(input, "dataset"));
        AUTO_FREE char *text = tags != NULL ? json_dump_line(tags) : mem_strdup("[]");
        struct stmt *stmt = stmt_of(t->db, SQL_INPUT_INSERT, run.run);
        bind_i64(stmt, id);
        bind_text(stmt, text);
        /* This tag says what the dataset was for: "training". */
        bind_text(stmt, track_tag_value(tags, "mlflow.data.context"));
        stmt_do(stmt);
    }
    add_models(t, &run, &input_models);
}

static void render_summary(struct strbuf *out, struct stmt *row)
{
    strbuf_addc(out, '{');
    render_member(out, "experiment_id", col_text(row, 0));
    render_member(out, "name", col_text(row, 1));
    render_member(out, "digest", col_text(row, 2));
    render_if(out, "context", row, 3);
    strbuf_addc(out, '}');
}

static void search_datasets(struct track *t)
{
    const json_t *ids = json_object_get(t->request, "experiment_ids");
    size_t len = json_array_size(ids);
    if (len > EXPERIMENTS_MAX) {
        db_fail(t->db, ERR_INVALID,
                "SearchDatasets request cannot specify more than %d "
                "experiment_ids. Received %zu experiment_ids.",
                EXPERIMENTS_MAX, len);
    }
    strbuf_adds(t->out, "{\"dataset_summaries\": [");
    size_t start = t->out->len;
    for (size_t i = 0; i < len; i++) {
        struct stmt *row = stmt_use(t->db, SQL_DATASETS_OF);
        bind_text(row, json_string_value(json_array_get(ids, i)));
        bind_i64(row, SUMMARIES_MAX);
        while (stmt_next(row)) {
            strbuf_adds(t->out, t->out->len > start ? ", " : "");
            render_summary(t->out, row);
        }
    }
    strbuf_adds(t->out, "]}");
}

/* ---- models ---- */

static void log_model(struct track *t)
{
    static const char *const needed[] = { "artifact_path", "flavors",
                                          "utc_time_created", "run_id" };
    const char *text = track_text(t, "model_json");
    AUTO_JSON json_t *model = NULL;
    if (json_parse(text, strlen(text), &model, NULL) != ERR_OK
        || !json_is_object(model)) {
        db_fail(t->db, ERR_INVALID,
                "Malformed model info. \n %.60s \n is not valid JSON", text);
        return;
    }
    for (size_t i = 0; i < ARRAY_LEN(needed); i++) {
        if (json_object_get(model, needed[i]) == NULL) {
            db_fail(t->db, ERR_INVALID, "Model json is missing mandatory fields: %s",
                    needed[i]);
        }
    }
    struct track_run run = track_active_run(t);
    struct stmt *row = stmt_of(t->db, SQL_TAG_ONE, run.run);
    bind_text(row, MODELS_TAG);
    AUTO_JSON json_t *list = read_list(row);
    json_push(list, json_incref(model));
    AUTO_FREE char *all = json_dump_line(list);
    track_put_tag(t, &run, MODELS_TAG, all);
}

static void log_outputs(struct track *t)
{
    struct track_run run = track_active_run(t);
    add_models(t, &run, &output_models);
}

/* ---- as part of a run ---- */

static void render_input(struct strbuf *out, struct stmt *row)
{
    strbuf_addf(out, "{\"tags\": %s, \"dataset\": {", col_text(row, 0));
    render_member(out, "name", col_text(row, 1));
    render_member(out, "digest", col_text(row, 2));
    render_member(out, "source_type", col_text(row, 3));
    render_member(out, "source", col_text(row, 4));
    render_if(out, "schema", row, 5);
    render_if(out, "profile", row, 6);
    strbuf_adds(out, "}}");
}

/* Ends the member `inputs` that datasets have begun, or is the whole of it. */
static void
render_input_models(struct db *db, uint64_t run, bool begun, struct strbuf *out)
{
    struct stmt *row = stmt_of(db, SQL_INPUT_MODELS_OF, run);
    bool found = stmt_next(row);
    if (found) {
        strbuf_addf(out, "%s\"model_inputs\": %s", begun ? ", " : ", \"inputs\": {",
                    col_text(row, 0));
        stmt_end(row);
    }
    strbuf_adds(out, begun || found ? "}" : "");
}

void render_inputs(struct db *db, uint64_t run, struct strbuf *out)
{
    bool datasets = false;
    struct stmt *row = stmt_of(db, SQL_INPUTS_OF, run);
    for (; stmt_next(row); datasets = true) {
        strbuf_adds(out, datasets ? ", " : ", \"inputs\": {\"dataset_inputs\": [");
        render_input(out, row);
    }
    strbuf_adds(out, datasets ? "]" : "");
    render_input_models(db, run, datasets, out);
    row = stmt_of(db, SQL_OUTPUTS_OF, run);
    if (stmt_next(row)) {
        strbuf_addf(out, ", \"outputs\": {\"model_outputs\": %s}", col_text(row, 0));
        stmt_end(row);
    }
}

track_fn track_inputs_fn(enum endpoint_id id)
{
    static const track_fn fns[EP_NR] = {
        [EP_RUN_LOG_INPUTS] = log_inputs,
        [EP_RUN_LOG_MODEL] = log_model,
        [EP_RUN_OUTPUTS] = log_outputs,
        [EP_EXPERIMENT_SEARCH_DATASETS] = search_datasets,
    };
    return fns[id];
}
