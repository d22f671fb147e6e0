/* SPDX-License-Identifier: Apache-2.0 */
/* import_runs.c – runs of another store: what is said of them, their metrics, files.
 *
 * A run comes in pieces, its end last, and counts as whole when status and end are here
 * as they are there. Of a whole run only what is new is brought: parameters, tags, and
 * histories of metrics whose latest point is another. Does not know how the other store
 * is read, nor who writes. */
#include "client/mlflow/import/import_internal.h"

#include <float.h>
#include <math.h>
#include <string.h>

#include "base/json_reader.h"
#include "base/mem.h"
#include "core/ids.h"

/* A run of the page at hand. Borrowed from it, but for `here`. */
struct arrival {
    const char *id;
    const json_t *there;
    json_t *here; /* NULL: it is not; owned */
    bool skipped;
    bool whole;   /* all that was there once is here */
    bool changed; /* something is brought */
};

struct page {
    struct import *import;
    const char *experiment_id;
    const char *here_id;
    VEC(struct arrival) runs;
    VEC(struct mlflow_metric) metrics;
    VEC(size_t) whose; /* run of each metric */
};

static const json_t *part(const json_t *run, const char *group, const char *name)
{
    return json_object_get(json_object_get(run, group), name);
}

static bool is_deleted(const json_t *run)
{
    const char *stage = json_str(json_object_get(run, "info"), "lifecycle_stage");
    return stage != NULL && strcmp(stage, "deleted") == 0;
}

/* ---- what is here ---- */

/* The run as it is here; NULL when it is not. */
static json_t *look_up(struct import *import, const char *id)
{
    json_t *request = json_object();
    AUTO_JSON json_t *answer = NULL;
    json_put_str(request, "run_id", id);
    return tracker_read(import->tracker, EP_RUN_GET, request, &answer, NULL) == ERR_OK
               ? json_incref(json_object_get(answer, "run"))
               : NULL;
}

/* A run that is not whole has status SCHEDULED here. */
static bool is_whole(const json_t *there, const json_t *here)
{
    const json_t *a = json_object_get(there, "info");
    const json_t *b = json_object_get(here, "info");
    const char *status = json_str(a, "status");
    const char *ours = json_str(b, "status");
    return status != NULL && ours != NULL && strcmp(status, ours) == 0
           && strcmp(ours, "SCHEDULED") != 0
           && import_number(a, "end_time") == import_number(b, "end_time");
}

/* As the interface gives it, which has no infinities. */
static double value_of(const json_t *metric)
{
    double value = (double)NAN;
    IGNORE_ERR(json_f64_value(json_object_get(metric, "value"), &value),
               "then it is NaN");
    return isinf(value) ? copysign(DBL_MAX, value) : value;
}

static bool is_same_point(const json_t *a, const json_t *b)
{
    double x = value_of(a);
    double y = value_of(b);
    return b != NULL && import_number(a, "step") == import_number(b, "step")
           && import_number(a, "timestamp") == import_number(b, "timestamp")
           && (x == y || (isnan(x) && isnan(y)));
}

/* ---- the head of a run ---- */

/* Of a list of objects those whose object[name] is in no entry of `ours`; `within`: the
 * member of the entry that has it, or NULL. */
static json_t *entries_new(const json_t *theirs,
                           const json_t *ours,
                           const char *within,
                           const char *name)
{
    size_t i = 0;
    json_t *entry = NULL;
    AUTO_JSON json_t *known = json_object();
    json_t *fresh = json_array();
    json_array_foreach(ours, i, entry)
    {
        const char *text =
            json_str(within != NULL ? json_object_get(entry, within) : entry, name);
        if (text != NULL) {
            json_put(known, text, json_true());
        }
    }
    json_array_foreach(theirs, i, entry)
    {
        const char *text =
            json_str(within != NULL ? json_object_get(entry, within) : entry, name);
        if (text != NULL && json_object_get(known, text) == NULL) {
            json_push(fresh, json_incref(entry));
        }
    }
    return fresh;
}

/* Puts the list unless it is empty. */
static bool put_list(json_t *request, const char *name, json_t *list_taken)
{
    bool any = json_array_size(list_taken) > 0;
    if (any) {
        json_put(request, name, list_taken);
    } else {
        json_decref(list_taken);
    }
    return any;
}

/* Puts what is said of the run there and not here; false: nothing. */
static bool put_news(const struct arrival *run, json_t *request)
{
    static const struct {
        const char *as, *group, *list, *within, *name;
    } lists[] = { { "datasets", "inputs", "dataset_inputs", "dataset", "digest" },
                  { "models", "inputs", "model_inputs", NULL, "model_id" },
                  { "outputs", "outputs", "model_outputs", NULL, "model_id" } };
    static const char *const pairs[] = { "params", "tags" };
    bool any = false;
    for (size_t i = 0; i < ARRAY_LEN(pairs); i++) {
        json_t *fresh = import_pairs_new(part(run->there, "data", pairs[i]),
                                         part(run->here, "data", pairs[i]));
        any = put_list(request, pairs[i], fresh) || any;
    }
    for (size_t i = 0; i < ARRAY_LEN(lists); i++) {
        json_t *fresh = entries_new(part(run->there, lists[i].group, lists[i].list),
                                    part(run->here, lists[i].group, lists[i].list),
                                    lists[i].within, lists[i].name);
        any = put_list(request, lists[i].as, fresh) || any;
    }
    return any;
}

static enum err_code write_head(struct page *page, struct arrival *run, struct err *err)
{
    static const char *const names[] = { "run_id", "run_name", "user_id",
                                         "start_time" };
    const json_t *info = json_object_get(run->there, "info");
    const struct tracker_note note = { .kind = IMPORT_PIECE, .name = run->id };
    json_t *request = json_object();
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        json_copy_member(info, names[i], request, names[i]);
    }
    json_put_str(request, "experiment_id", page->here_id);
    const char *uri = json_str(info, "artifact_uri");
    if (uri != NULL && mlflow_is_elsewhere(uri)) {
        json_put_str(request, "artifact_uri", uri);
    }
    bool any = put_news(run, request);
    if (!any && run->here != NULL) {
        json_decref(request);
        return ERR_OK;
    }
    run->changed = true;
    return tracker_write(page->import->tracker, &note, EP_IMPORT_RUN, request, err);
}

/* Notes the metrics whose points are to be brought. */
static void want_metrics(struct page *page, struct arrival *run, size_t at)
{
    size_t i = 0;
    json_t *metric = NULL;
    AUTO_JSON json_t *known = json_object();
    json_array_foreach(part(run->here, "data", "metrics"), i, metric)
    {
        json_put(known, json_str(metric, "key"), json_incref(metric));
    }
    json_array_foreach(part(run->there, "data", "metrics"), i, metric)
    {
        const char *key = json_str(metric, "key");
        if (key != NULL
            && !(run->whole && is_same_point(metric, json_object_get(known, key)))) {
            const struct mlflow_metric wanted = { page->experiment_id, run->id, key };
            vec_push(&page->metrics, wanted);
            vec_push(&page->whose, at);
            run->changed = true;
        }
    }
}

/* ---- points ---- */

static enum err_code take_points(void *ctx,
                                 size_t at,
                                 const struct history_point *points,
                                 size_t len,
                                 struct err *err)
{
    struct page *page = ctx;
    struct import *import = page->import;
    const struct mlflow_metric *metric = &page->metrics.ptr[at];
    const struct tracker_note note = { .kind = IMPORT_PIECE, .name = metric->run_id };
    if (points == NULL) {
        AUTO_FREE char *what = mem_printf("run %s", metric->run_id);
        page->runs.ptr[page->whose.ptr[at]].skipped = true; /* it gets no end */
        import_left_out(import, what, err->msg);
        return ERR_OK;
    }
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(len * POINT_TEXT_LEN + 1);
    point_text_add(points, len, &text);
    json_t *request = json_object_with("run_id", metric->run_id);
    json_put_str(request, "key", metric->key);
    json_put_str(request, "points", strbuf_cstr(&text));
    import->counts.points += len;
    import_progress(import);
    return tracker_write(import->tracker, &note, EP_IMPORT_POINTS, request, err);
}

/* ---- the end of a run ---- */

static enum err_code
write_end(struct page *page, const struct arrival *run, struct err *err)
{
    const json_t *info = json_object_get(run->there, "info");
    const struct tracker_note note = { .kind =
                                           run->here == NULL ? IMPORT_NEW : IMPORT_MORE,
                                       .name = run->id };
    json_t *request = json_object_with("run_id", run->id);
    json_copy_member(info, "status", request, "status");
    json_copy_member(info, "end_time", request, "end_time");
    json_put_bool(request, "deleted", is_deleted(run->there));
    return tracker_write(page->import->tracker, &note, EP_IMPORT_RUN_END, request, err);
}

/* ---- files ---- */

static enum err_code bring_files(struct page *page, struct err *err)
{
    VEC(struct mlflow_holder) holders = {};
    for (size_t i = 0; i < page->runs.len; i++) {
        const struct arrival *run = &page->runs.ptr[i];
        const char *uri = json_str(json_object_get(run->there, "info"), "artifact_uri");
        if (!run->skipped && uri != NULL) {
            const struct mlflow_holder holder = { page->experiment_id, run->id, uri };
            vec_push(&holders, holder);
        }
    }
    enum err_code code = holders.len > 0
                             ? import_files(page->import, holders.ptr, holders.len, err)
                             : ERR_OK;
    vec_fini(&holders);
    return code;
}

/* ---- pages ---- */

/* Looks what is here of each run. */
static void meet(struct page *page, const json_t *runs)
{
    size_t i = 0;
    json_t *there = NULL;
    struct import *import = page->import;
    json_array_foreach(runs, i, there)
    {
        struct arrival run = { .there = there,
                               .id =
                                   json_str(json_object_get(there, "info"), "run_id") };
        if (run.id == NULL || !run_id_is_valid(run.id)) {
            AUTO_FREE char *what = mem_printf("run %s", run.id != NULL ? run.id : "?");
            import_left_out(import, what, "its id is not 32 hexadecimal digits");
            continue;
        }
        run.here = look_up(import, run.id);
        run.whole = run.here != NULL && is_whole(there, run.here);
        run.skipped =
            run.here != NULL
            && (is_deleted(run.here) || !tracker_is_clients(import->tracker, run.id));
        run.changed = !run.skipped && (!run.whole || is_deleted(there));
        IGNORE_ERR(map_str_set(&import->seen, str_from(run.id), import) != NULL,
                   "it may be listed twice");
        vec_push(&page->runs, run);
    }
}

/* What is said of the runs, then their points and files, then their ends. */
static enum err_code write_page(struct page *page, struct err *err)
{
    struct import *import = page->import;
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < page->runs.len && code == ERR_OK; i++) {
        if (!page->runs.ptr[i].skipped) {
            code = write_head(page, &page->runs.ptr[i], err);
            want_metrics(page, &page->runs.ptr[i], i);
        }
    }
    if (code == ERR_OK && page->metrics.len > 0 && !import->dry_run) {
        code = import->source->ops->points(import->source, page->metrics.ptr,
                                           page->metrics.len, take_points, page, err);
    }
    if (code == ERR_OK) {
        code = bring_files(page, err);
    }
    for (size_t i = 0; i < page->runs.len && code == ERR_OK; i++) {
        const struct arrival *run = &page->runs.ptr[i];
        if (run->changed && !run->skipped) {
            code = write_end(page, run, err);
        } else if (!run->changed) {
            import->counts.runs_same++;
        }
    }
    return code;
}

static enum err_code take_page(void *ctx, json_t *runs, struct err *err)
{
    const struct page *model = ctx;
    struct page page = *model;
    meet(&page, runs);
    enum err_code code = write_page(&page, err);
    for (size_t i = 0; i < page.runs.len; i++) {
        json_decref(page.runs.ptr[i].here);
    }
    vec_fini(&page.runs);
    vec_fini(&page.metrics);
    vec_fini(&page.whose);
    import_progress(page.import);
    return code;
}

enum err_code import_runs(struct import *import,
                          const char *experiment_id,
                          const char *here_id,
                          struct err *err)
{
    struct page page = { .import = import,
                         .experiment_id = experiment_id,
                         .here_id = here_id };
    return import->source->ops->list(import->source, MLFLOW_RUNS, experiment_id,
                                     take_page, &page, err);
}
