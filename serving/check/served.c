/* SPDX-License-Identifier: Apache-2.0 */
/* served.c – reads the windows and the labels, and stores the result. The baseline is
 * evaluated like any version, on a temporary file of the labelled rows. */
#include "serving/check/check.h"

#include "base/json_reader.h"
#include "base/json_view.h"
#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "client/project/project_source.h"
#include "core/access/access.h"
#include "serving/check/internal.h"

#define TEXT_BYTES_MAX (SIZE_MAX / 2)
#define CHUNK_ROWS     10000
/* With fewer labels, the check warns that they may be a biased part. */
#define COVERAGE_MIN 0.9

void served_fini(struct served *served)
{
    if (served->scratch != NULL) {
        IGNORE_ERR(fsx_remove_tree(served->scratch, NULL), "the system removes it");
    }
    labels_fini(&served->labels);
    json_decref(served->report);
    json_decref(served->options);
    mem_free(served->experiment);
    mem_free(served->experiment_id);
    mem_free(served->scratch);
    mem_free(served->path);
}

/* ---- windows ---- */

/* The metric outlives the rows. */
static double rows_seen(const struct window *window)
{
    json_t *metrics =
        json_object_get(json_object_get(window->stored, "data"), "metrics");
    for (size_t i = 0; i < json_array_size(metrics); i++) {
        if (strcmp(json_text(json_array_get(metrics, i), "key"), "rows_seen") == 0) {
            return json_num(json_array_get(metrics, i), "value");
        }
    }
    return 0.0;
}

/* Rows that cannot be joined lower the coverage, and are added to *unusable. */
static enum err_code add_window(struct served *served,
                                struct look *look,
                                const struct window *window,
                                double *unusable,
                                struct err *err)
{
    AUTO_SAMPLE struct sample sample = { .seen = 0 };
    AUTO_JSON json_t *profiles = json_array();
    if (window_read(look, window, &sample, profiles, err) != ERR_OK) {
        return err_wrap(err, "cannot read the window %.8s", window->run);
    }
    json_t *shown =
        json_pack("{sssIsIsI}", "run_id", window->run, "start",
                  (json_int_t)window->start_ms, "length", (json_int_t)window->length_ms,
                  "rows_seen", (json_int_t)rows_seen(window));
    json_push(json_object_get(served->report, "windows"), shown);
    size_t without_id = labels_add_window(&served->labels, &sample,
                                          json_int(served->report, "since"), shown);
    double unkept = 0.0;
    for (size_t i = 0; i < json_array_size(profiles); i++) {
        const json_t *profile = json_array_get(profiles, i);
        unkept += json_num(profile, "rows") / json_num(profile, "rate");
    }
    if (map_u64_len(&sample.rows) == 0) {
        unkept = rows_seen(window);
        json_put(shown, "sampling_rate", json_null());
    }
    served->labels.served += unkept;
    *unusable += unkept + (double)without_id / sample_rate(&sample);
    return ERR_OK;
}

/* Ids from different columns may be equal by chance. */
static enum err_code choose_id(struct check *check, const char *column, struct err *err)
{
    const char *chosen = json_str(check->served.report, "id");
    if (chosen == NULL) {
        json_put_optional(check->served.report, "id", column);
    } else if (column != NULL && check->config.id == NULL
               && strcmp(chosen, column) != 0) {
        return err_set(
            err, ERR_USAGE,
            "the windows have ids from the columns '%.40s' and '%.40s': shorten "
            "--served, or if they are the same ids, name the labels' column with --id",
            chosen, column);
    }
    return ERR_OK;
}

static enum err_code read_windows(struct check *check, struct err *err)
{
    struct served *served = &check->served;
    const struct model_ref *ref = &check->own.ref;
    const struct window_query query = { .model = ref->name,
                                        .since_ms = json_int(served->report, "since") };
    AUTO_LOOK struct look *look = NULL;
    AUTO_WINDOWS struct windows windows = { .all = {} };
    long long other = 0;
    double unusable = 0.0;
    if (look_open(check->config.where, &look, err) != ERR_OK
        || window_list(look, &query, &windows, err) != ERR_OK) {
        return err->code;
    }
    for (size_t i = 0; i < windows.all.len; i++) {
        const struct window *window = &windows.all.ptr[i];
        if (window->version != ref->version) {
            other = window->version;
        } else if (choose_id(check, window->id_column, err) != ERR_OK
                   || add_window(served, look, window, &unusable, err) != ERR_OK) {
            return err->code;
        } else if (served->experiment_id == NULL) {
            served->experiment_id = mem_strdup(
                json_text(json_object_get(window->stored, "info"), "experiment_id"));
        }
    }
    if (other != 0) {
        labels_warn(&served->labels,
                    "only the predictions of %s are measured, but other versions "
                    "served in this period too: check them by number, such as %s/%lld",
                    check->own.name, ref->name, other);
    }
    if (served->labels.served == 0.0) {
        return err_set(
            err, ERR_NOTFOUND,
            "found no monitored predictions of %s in this period: lengthen --served, "
            "serve it with --watch and --id, or ask for READ on the experiment '%s'",
            check->own.name, served->experiment);
    }
    if (unusable > 0.0) {
        labels_warn(&served->labels,
                    "about %.0f of %.0f served rows count as unlabelled, because they "
                    "had no id, were served with --keep profile, or have expired",
                    unusable, served->labels.served);
    }
    return served->labels.rows.len > 0
               ? ERR_OK
               : err_set(err, ERR_STATE,
                         "no sampled row of %s in this period has an id: serve it with "
                         "--id COLUMN and without --keep profile",
                         check->own.name);
}

/* ---- labels ---- */

/* row: an object, or the cells of a table, of which the id is the one at `position`. */
static struct str find_id(struct str row, const char *column, size_t position)
{
    AUTO_STRBUF struct strbuf room = STRBUF_INIT(TEXT_BYTES_MAX);
    struct json_items items =
        json_items(str_sub(row, 0, row.len - 1)); /* without its comma */
    struct str key = { .len = 0 };
    struct str value = { .len = 0 };
    for (size_t i = 0; json_items_next(&items, &key, &value); i++) {
        if (items.keyed ? str_eq_c(json_view_string(key, &room), column)
                        : i == position) {
            return value;
        }
    }
    return STR_LIT("null");
}

/* The file is read as for a model whose only input is the id, as a string. */
static enum err_code read_labels(struct check *check, struct err *err)
{
    AUTO_FREE char *id = mem_strdup(json_text(check->served.report, "id"));
    struct field field = { .name = id, .type = FIELD_STRING };
    const struct signature signature = { .columns = &field, .columns_len = 1 };
    AUTO_HELD_OUT struct held_out file = { .reader = NULL };
    enum err_code code =
        held_out_open(check->config.data, &signature, &check->config.options->table,
                      check->config.label, &file, err);
    if (file.reader == NULL) {
        return code;
    }
    const struct row_columns *columns = reader_columns(file.reader);
    size_t at = row_columns_find(columns, str_from(id));
    size_t position = 0;
    if (columns->list.len < 2 || at == columns->list.len
        || columns->list.ptr[at].is_label) {
        AUTO_STRBUF struct strbuf names = STRBUF_INIT(TEXT_BYTES_MAX);
        row_columns_describe(columns, &names);
        return err_set(
            err, ERR_INVALID,
            "'%s' needs the ids in a column '%.60s', and the labels in another: "
            "pass the ids' column to --id (its other columns are: %.100s)",
            check->config.data, id, strbuf_cstr(&names));
    }
    for (size_t i = 0; i < at; i++) {
        position += columns->list.ptr[i].sent != NULL && !columns->list.ptr[i].is_label;
    }
    for (bool has_more = true; has_more && code == ERR_OK;) {
        struct chunk *chunk = NULL;
        code = reader_next(file.reader, CHUNK_ROWS, &chunk, err);
        has_more = chunk != NULL;
        for (size_t i = 0; has_more && i < chunk_rows(chunk); i++) {
            labels_add(&check->served.labels,
                       find_id(lines_between(&chunk->sent, i, i + 1), id, position),
                       reader_label(file.reader, i), chunk->at.ptr[i]);
        }
        chunk_destroy(chunk);
    }
    struct str rest = str_from(reader_warnings(file.reader));
    for (struct str line; str_split_next(&rest, '\n', &line) && line.len > 0;) {
        labels_warn(&check->served.labels, "%.*s", STR_ARG(line));
    }
    check->label = mem_strdup(file.label);
    check->data.label = check->label;
    return code;
}

static enum err_code end_labels(struct check *check, struct err *err)
{
    struct labels *labels = &check->served.labels;
    const json_t *windows = json_object_get(check->served.report, "windows");
    labels_end(labels);
    for (size_t i = 0; i < json_array_size(windows); i++) {
        json_t *window = json_array_get(windows, i);
        double labelled = json_num(window, "rows_labelled");
        json_put_f64(window, "label_coverage",
                     labelled > 0.0 ? labelled / json_num(window, "rows_sampled")
                                    : 0.0);
    }
    json_put(check->served.report, "labels",
             json_pack("{sIsIsIsIsI}", "rows", (json_int_t)labels->read, "empty",
                       (json_int_t)labels->empty, "unknown",
                       (json_int_t)labels->unknown, "duplicate",
                       (json_int_t)labels->duplicate, "conflicting",
                       (json_int_t)labels->conflicting));
    if (labels->rows.len == 0) {
        return err_set(err, ERR_STATE,
                       "no sampled prediction of %s has a label in '%s' (%zu rows, %zu "
                       "of them empty): check the ids, the version and --served",
                       check->own.name, check->config.data, labels->read,
                       labels->empty);
    }
    if (labels->coverage < COVERAGE_MIN) {
        labels_warn(labels,
                    "only %.3g %% of the served rows have a label, and they may not be "
                    "typical: early labels often favour one outcome",
                    100.0 * labels->coverage);
    }
    return ERR_OK;
}

/* ---- the baseline ---- */

/* A missing required input rejects each row, but an optional one or a param would go
 * unnoticed. */
static void warn_new_inputs(struct check *check, struct str rows)
{
    const struct signature *signature = check->other.folder.model.signature;
    if (signature != NULL && signature->params_len > 0
        && check->config.options->params == NULL) {
        labels_warn(
            &check->served.labels,
            "%s runs with its default params, because those of requests are not "
            "sampled: if %s was served with others, pass them to --params",
            check->other.name, check->own.name);
    }
    for (size_t i = 0; signature != NULL && i < signature->columns_len; i++) {
        const char *name = signature->columns[i].name;
        AUTO_STRBUF struct strbuf key = STRBUF_INIT(TEXT_BYTES_MAX);
        json_emit_str(str_from(name), &key);
        strbuf_addc(&key, ':');
        if (name != NULL && str_find(rows, strbuf_str(&key)) == rows.len) {
            labels_warn(&check->served.labels,
                        "%s has the input '%s', which the sampled rows of %s lack",
                        check->other.name, name, check->own.name);
        }
    }
}

static enum err_code write_rows(struct check *check, struct err *err)
{
    struct served *served = &check->served;
    const struct signature *signature = check->other.folder.model.signature;
    bool is_tensor = signature != NULL && signature->tensors_len == 1
                     && signature->tensors[0].field.name == NULL;
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(TEXT_BYTES_MAX);
    for (size_t i = 0; i < served->labels.rows.len; i++) {
        const struct labels_row *row = &served->labels.rows.ptr[i];
        if (row->input[0] == '{') {
            strbuf_add(&text, row->input, strlen(row->input) - 1);
        } else if (is_tensor) {
            strbuf_addf(&text, "{\"input\":%s", row->input);
        } else {
            return err_set(err, ERR_UNSUPPORTED,
                           "the rows of %s have no column names, so --against needs a "
                           "version whose signature is one unnamed tensor",
                           check->own.name);
        }
        strbuf_adds(&text, strcmp(row->input, "{}") != 0 ? "," : "");
        json_emit_str(str_from(check->label), &text);
        strbuf_addf(&text, ":%s}\n", row->id->label);
    }
    warn_new_inputs(check, strbuf_str(&text));
    /* The other options are about the labels' file. */
    served->options = json_array();
    for (size_t i = 0; i < json_array_size(check->config.forwarded); i++) {
        json_t *option = json_array_get(check->config.forwarded, i);
        if (text_has_head(json_string_value(option), "--params", '=')
            || text_has_head(json_string_value(option), "--batch", '=')) {
            json_push(served->options, json_incref(option));
        }
    }
    if (project_make_scratch(&served->scratch, err) != ERR_OK) {
        return err->code;
    }
    served->path = fsx_path_join(served->scratch, "served.jsonl");
    check->data.path = served->path;
    check->data.options = served->options;
    blob_of_bytes(text.ptr, text.len, &check->data.hash);
    return fsx_write_atomic(served->path, text.ptr, text.len, 0600, err);
}

enum err_code served_prepare(struct check *check, struct err *err)
{
    struct served *served = &check->served;
    served->labels.keeps_inputs = check->baseline == BASELINE_OTHER;
    served->experiment =
        mem_printf(MONITORING_EXPERIMENT_PREFIX "%s", check->own.ref.name);
    served->report =
        json_pack("{sIs[]}", "since",
                  (json_int_t)(clock_wall().ms - check->config.served_ms), "windows");
    json_put_optional(served->report, "id", check->config.id);
    if (read_windows(check, err) != ERR_OK || read_labels(check, err) != ERR_OK
        || end_labels(check, err) != ERR_OK) {
        return err->code;
    }
    return served->labels.keeps_inputs ? write_rows(check, err) : ERR_OK;
}

/* ---- results ---- */

void served_measure(const struct served *served, struct measure *measure)
{
    for (size_t i = 0; i < served->labels.rows.len; i++) {
        const struct labels_row *kept = &served->labels.rows.ptr[i];
        AUTO_JSON json_t *label = evaluate_parse_label(str_from(kept->id->label));
        AUTO_JSON json_t *prediction = NULL;
        IGNORE_ERR(
            json_parse(kept->prediction, strlen(kept->prediction), &prediction, NULL),
            "the row is rejected");
        const struct measure_row row = { .line = kept->id->line,
                                         .label = label,
                                         .prediction = prediction,
                                         .error = "the prediction is not finite" };
        IGNORE_ERR(measure_add(measure, 0, &row, NULL), "the report counts it");
        measure_set_weight(measure, kept->weight);
    }
}

/* Takes the request. */
static enum err_code
track(const struct check *check, enum endpoint_id id, json_t *request, struct err *err)
{
    AUTO_JSON json_t *owned = request;
    AUTO_JSON json_t *response = NULL;
    return where_track(check->config.where, id, owned, &response, err);
}

static enum err_code store(struct check *check, struct err *err)
{
    json_int_t now = clock_wall().ms;
    AUTO_FREE char *name = mem_printf("%s labels", check->own.name);
    AUTO_JSON json_t *request =
        json_pack("{sssssI}", "experiment_id", check->served.experiment_id, "run_name",
                  name, "start_time", now);
    AUTO_JSON json_t *response = NULL;
    if (where_track(check->config.where, EP_RUN_CREATE, request, &response, err)
        != ERR_OK) {
        return err->code;
    }
    const char *run =
        json_text(json_object_get(json_object_get(response, "run"), "info"), "run_id");
    check->own.run = mem_strdup(run);
    AUTO_JSON json_t *result = check_json(check);
    AUTO_FREE char *text = json_dump_line(result);
    json_t *metrics = json_pairs(json_object_get(result, "metrics"), "key", "value");
    for (size_t i = 0; i < json_array_size(metrics); i++) {
        json_put_i64(json_array_get(metrics, i), "timestamp", now);
    }
    if (track(check, EP_RUN_LOG_BATCH,
              json_pack("{ssso}", "run_id", run, "metrics", metrics), err)
            != ERR_OK
        || window_put_file(check->config.where, run, "labels.json", str_from(text), err)
               != ERR_OK
        || track(check, EP_RUN_UPDATE,
                 json_pack("{sssssI}", "run_id", run, "status", "FINISHED", "end_time",
                           now),
                 err)
               != ERR_OK) {
        return err->code;
    }
    json_t *tag = model_ref_args(&check->own.ref);
    json_put_str(tag, "key", SERVED_TAG_RUN);
    json_put_str(tag, "value", run);
    return track(check, EP_VERSION_SET_TAG, tag, err);
}

/* With a label for every served row, the metrics are exact for the period. */
static void withdraw_unsupported_verdicts(struct check *check)
{
    const struct labels *labels = &check->served.labels;
    bool is_sample = (double)labels->rows.len < labels->served;
    for (size_t i = 0; is_sample && i < check->conditions.len; i++) {
        struct condition *condition = &check->conditions.ptr[i];
        if (!requirement_is_conclusive(condition->requirement, check->own.metrics)) {
            condition->is_inconclusive = true;
            condition->holds = condition->is_waived = check->passed = false;
            labels_warn(&check->served.labels,
                        "too few labelled rows to decide '%s': lengthen --served, or "
                        "serve with a shorter --watch to sample more rows",
                        requirement_text(condition->requirement));
        }
    }
}

enum err_code served_record(struct check *check, struct err *err)
{
    withdraw_unsupported_verdicts(check);
    const char *sweep = check->other.trial.sweep;
    AUTO_JSON json_t *args = json_object_with("run", text_or(sweep, ""));
    /* Its copy of the rows would outlive their retention. */
    if (sweep != NULL
        && where_request(check->config.where, "remove", args, NULL, err) != ERR_OK) {
        labels_warn(&check->served.labels,
                    "the sweep %s keeps a copy of the sampled rows until `winnow rm` "
                    "removes it: %s",
                    sweep, err->msg);
    } else {
        mem_free(mem_take(&check->other.run));
    }
    enum err_code code = store(check, err);
    if (code == ERR_DENIED) {
        labels_warn(&check->served.labels,
                    "the result is not stored with the version: %s", err->msg);
    }
    return code == ERR_DENIED ? ERR_OK : code;
}
