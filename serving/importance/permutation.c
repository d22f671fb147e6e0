/* SPDX-License-Identifier: Apache-2.0 */
/* permutation.c – feeds an evaluation with passes over a sample of the rows: first
 * unchanged, then `repeats` times for each group and each other input, shuffled.
 *
 * A shuffled pass is compared with the first like two versions in a check, so both are
 * measured on the same rows even if the model rejects some. */
#include "serving/importance/importance.h"

#include <math.h>
#include <stdlib.h>

#include "base/base.h"
#include "base/rng.h"
#include "base/sys/fsx.h"
#include "serving/importance/features.h"

#define SAMPLED_BYTES_MAX ((size_t)512 * 1024 * 1024)
#define CHUNK_BYTES_MAX   ((size_t)1024 * 1024)

/* All owned. */
struct row {
    char *text;
    size_t line;
    json_t *label;
    json_t *prediction; /* without shuffling; NULL: rejected */
};

/* The features that are shuffled together, and their result. */
struct entry {
    char *name; /* owned */
    VEC(size_t) members;
    uint32_t repeats; /* finished */
    double mean;      /* of the losses; NaN: unknown */
    double squares;   /* sum of their squared deviations */
    size_t rejected;
};

struct permutation {
    const struct evaluate_config *config;
    const struct permutation_options *options;
    json_t *result;
    struct metrics *baseline;
    struct measure_options measure_options;
    enum metric metric;
    VEC(struct row) rows;
    struct features features;
    VEC(struct entry) entries;
    struct entry *entry;     /* of this pass; NULL: the first pass */
    struct measure *measure; /* of this pass */
    VEC(uint32_t) order;     /* the donor of each row */
    size_t recorded;         /* rows of this pass */
};

enum err_code permutation_parse_metric(const char *name,
                                       enum metric *out,
                                       enum task *task,
                                       struct err *err)
{
    AUTO_STRBUF struct strbuf names = STRBUF_INIT(ERR_MSG_SIZE);
    *out = METRIC_NR;
    for (enum metric i = 0; i < METRIC_NR && name != NULL; i++) {
        if (metric_task(i) == TASK_ANY
            || (*task != TASK_ANY && *task != metric_task(i))) {
            continue;
        }
        if (strcmp(name, metric_name(i)) == 0) {
            *out = i;
            *task = metric_task(i);
            return ERR_OK;
        }
        strbuf_addf(&names, "%s%s", names.len > 0 ? ", " : "", metric_name(i));
    }
    return name == NULL
               ? ERR_OK
               : err_set(err, ERR_USAGE, "--metric is '%.40s': expected one of %s",
                         name, strbuf_cstr(&names));
}

static bool is_lower_better(enum metric metric)
{
    return metric == METRIC_LOG_LOSS || metric == METRIC_RMSE || metric == METRIC_MAE;
}

/* Takes the text. */
static void warn(struct permutation *p, char *text)
{
    p->config->log("%s", text);
    json_push(json_object_get(p->result, "warnings"), json_utf8(text));
    mem_free(text);
}

/* ---- the rows ---- */

static void row_fini(struct row *row)
{
    mem_free(row->text);
    json_decref(row->label);
    json_decref(row->prediction);
}

/* Returns the bytes of text in the sample. */
static size_t keep_row(struct permutation *p, size_t at, struct row row, size_t bytes)
{
    if (at == p->rows.len) {
        vec_push(&p->rows, row);
    } else {
        bytes -= strlen(p->rows.ptr[at].text);
        row_fini(&p->rows.ptr[at]);
        p->rows.ptr[at] = row;
    }
    return bytes + strlen(row.text);
}

/* A reservoir sample of the labelled rows. */
static enum err_code
sample_rows(struct permutation *p, struct reader *reader, struct err *err)
{
    struct rng rng = rng_stream(p->options->seed, 0, STR_LIT("sample"), RNG_ORDER);
    size_t all = 0;
    size_t labelled = 0;
    size_t bytes = 0;
    struct chunk *chunk = NULL;
    enum err_code code = ERR_OK;
    while (bytes <= SAMPLED_BYTES_MAX
           && (code = reader_next(reader, SIZE_MAX, &chunk, err)) == ERR_OK
           && chunk != NULL) {
        for (size_t i = 0; i < chunk_rows(chunk); i++, all++) {
            struct str label = reader_label(reader, i);
            struct str text = lines_between(&chunk->sent, i, i + 1);
            if (str_eq_c(label, "null") || str_eq_c(label, "\"\"")) {
                continue;
            }
            size_t at = labelled++;
            at = at < p->options->rows_max ? at : rng_below(&rng, labelled);
            if (at < p->options->rows_max) {
                struct row row = { .text = mem_strndup(text.ptr, text.len - 1),
                                   .line = chunk->at.ptr[i],
                                   .label = evaluate_parse_label(label) };
                bytes = keep_row(p, at, row, bytes);
            }
        }
        chunk_destroy(chunk);
    }
    json_put_i64(p->result, "file_rows", (int64_t)all);
    json_put_bool(p->result, "sampled", labelled > p->rows.len);
    if (code == ERR_OK && labelled == 0) {
        return err_set(err, ERR_INVALID,
                       "the file has no row with a label: check --data and --label");
    }
    if (labelled < all) {
        warn(p,
             mem_printf("the label is missing in %zu of %zu rows, which are left out",
                        all - labelled, all));
    }
    return bytes > SAMPLED_BYTES_MAX
               ? err_set(err, ERR_INVALID, "%zu rows exceed 512 MiB: lower --max-rows",
                         p->rows.len)
               : code;
}

static enum err_code
cut_rows(struct permutation *p, const struct reader *reader, struct err *err)
{
    AUTO_FREE struct str *texts = mem_alloc_array(p->rows.len, sizeof *texts);
    for (size_t i = 0; i < p->rows.len; i++) {
        texts[i] = str_from(p->rows.ptr[i].text);
    }
    features_fini(&p->features);
    return features_cut(reader, p->config->folder->model.signature, texts, p->rows.len,
                        &p->features, err);
}

/* Their values could be the reason, and must not be shuffled into other rows. */
static void drop_rejected(struct permutation *p)
{
    size_t kept = 0;
    for (size_t i = 0; i < p->rows.len; i++) {
        if (p->rows.ptr[i].prediction != NULL) {
            p->rows.ptr[kept++] = p->rows.ptr[i];
        } else {
            row_fini(&p->rows.ptr[i]);
        }
    }
    p->rows.len = kept;
}

/* ---- the entries ---- */

static void entry_fini(struct entry *entry)
{
    mem_free(entry->name);
    vec_fini(&entry->members);
}

static struct entry *add_entry(struct permutation *p, struct str name)
{
    struct entry entry = { .name = mem_strndup(name.ptr, name.len), .mean = NAN };
    vec_push(&p->entries, entry);
    return &p->entries.ptr[p->entries.len - 1];
}

/* An entry's mean stays NaN if all its members are constant. */
static void add_member(struct permutation *p, struct entry *entry, size_t at)
{
    struct shuffled_feature *feature = &p->features.list.ptr[at];
    vec_push(&entry->members, at);
    feature->is_shuffled = true;
    for (size_t row = 1; row < p->rows.len && isnan(entry->mean); row++) {
        entry->mean =
            str_eq(feature->cells[row], feature->cells[0]) ? (double)NAN : 0.0;
    }
}

static bool matches(const struct shuffled_feature *feature, struct str pattern)
{
    return feature->is_input
           && (str_eq_c(pattern, feature->name) || str_eq_c(pattern, feature->column)
               || (str_ends(pattern, STR_LIT("*"))
                   && str_starts(str_from(feature->name),
                                 str_sub(pattern, 0, pattern.len - 1))));
}

static enum err_code add_group(struct permutation *p, struct str rest, struct err *err)
{
    struct str name = { .len = 0 };
    struct str pattern = { .len = 0 };
    str_split_next(&rest, '=', &name);
    struct entry *entry = add_entry(p, name);
    while (str_split_next(&rest, ',', &pattern)) {
        size_t before = entry->members.len;
        for (size_t i = 0; i < p->features.list.len; i++) {
            if (matches(&p->features.list.ptr[i], pattern)) {
                add_member(p, entry, i);
            }
        }
        if (entry->members.len == before) {
            return err_set(err, ERR_INVALID,
                           "--group %.*s: '%.*s' is not among the file's columns that "
                           "the model reads",
                           STR_ARG(str_head(name, 40)), STR_ARG(str_head(pattern, 40)));
        }
    }
    return ERR_OK;
}

static enum err_code add_entries(struct permutation *p, struct err *err)
{
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < p->options->groups_len && code == ERR_OK; i++) {
        code = add_group(p, str_from(p->options->groups[i]), err);
    }
    for (size_t i = 0; i < p->features.list.len; i++) {
        struct shuffled_feature *feature = &p->features.list.ptr[i];
        if (feature->is_input && !feature->is_shuffled) {
            add_member(p, add_entry(p, str_from(feature->name)), i);
        }
        feature->is_shuffled = false;
    }
    for (size_t i = 0; i < p->options->groups_len && code == ERR_OK; i++) {
        for (size_t k = i + 1; k < p->entries.len; k++) {
            if (strcmp(p->entries.ptr[i].name, p->entries.ptr[k].name) == 0) {
                return err_set(err, ERR_INVALID,
                               "--group %.40s: another group or column has this name; "
                               "choose a different one",
                               p->entries.ptr[i].name);
            }
        }
    }
    return code;
}

/* The largest first, then the unknown ones; ties keep their order. */
static int compare_entries(const void *a, const void *b)
{
    const struct entry *x = a;
    const struct entry *y = b;
    double left = isnan(x->mean) ? -HUGE_VAL : x->mean;
    double right = isnan(y->mean) ? -HUGE_VAL : y->mean;
    if (left != right) {
        return left > right ? -1 : 1;
    }
    return (x->members.ptr[0] > y->members.ptr[0])
           - (x->members.ptr[0] < y->members.ptr[0]);
}

static json_t *entry_json(const struct permutation *p, const struct entry *entry)
{
    double n = entry->repeats;
    bool is_known = !isnan(entry->mean);
    const char *note = entry->rejected > 0 ? "without the rejected rows" : NULL;
    if (!is_known) {
        note = n > 0 ? "not measurable when shuffled" : "constant in these rows";
    }
    json_t *json = json_object();
    json_t *members = json_array();
    json_put(json, "name", json_utf8(entry->name));
    for (size_t i = 0; i < entry->members.len; i++) {
        json_push(members, json_utf8(p->features.list.ptr[entry->members.ptr[i]].name));
    }
    json_put(json, "importance", is_known ? json_f64(entry->mean) : json_null());
    json_put(json, "standard_error",
             is_known && n > 1 ? json_f64(sqrt(entry->squares / (n - 1) / n))
                               : json_null());
    json_put_i64(json, "rejected", (int64_t)entry->rejected);
    json_put(json, "note", note != NULL ? json_utf8(note) : json_null());
    json_put(json, "members", members);
    return json;
}

/* ---- the passes ---- */

/* All entries get the same permutations, so no result depends on the other entries. */
static void begin_pass(struct permutation *p)
{
    static const char *const names[] = { "the model", "the model" };
    size_t repeat = p->entry != NULL ? p->entry->repeats : 0;
    const uint32_t *orders = p->options->orders;
    struct rng rng = rng_stream(p->options->seed, repeat, STR_LIT("order"), RNG_ORDER);
    measure_destroy(p->measure);
    p->measure = measure_create(names, p->entry != NULL ? 2 : 1);
    p->recorded = 0;
    vec_reset(&p->order);
    for (uint32_t i = 0; i < p->rows.len; i++) {
        vec_push(&p->order, orders != NULL ? orders[repeat * p->rows.len + i] : i);
    }
    if (orders == NULL) {
        rng_shuffle_u32(&rng, p->order.ptr, p->order.len);
    }
}

static void record(void *ctx, const struct measure_row *predicted)
{
    struct permutation *p = ctx;
    struct row *row = &p->rows.ptr[p->recorded++];
    struct measure_row labelled = *predicted;
    struct err why = {};
    labelled.label = row->label;
    bool is_usable = measure_add(p->measure, 0, &labelled, &why) == ERR_OK;
    if (p->entry == NULL) {
        row->prediction = is_usable ? json_incref(predicted->prediction) : NULL;
    } else if (!is_usable && p->entry->rejected++ == 0) {
        warn(p,
             mem_printf("with '%s' shuffled, the model rejects rows, so its importance "
                        "may be biased; first line %zu: %s",
                        p->entry->name, row->line, why.msg));
    }
}

static enum err_code check_defined(const struct permutation *p,
                                   const struct metrics *metrics,
                                   struct err *err)
{
    return isfinite(metrics->values[p->metric])
               ? ERR_OK
               : err_set(err, ERR_INVALID, "%s cannot be measured: %s",
                         metric_name(p->metric),
                         text_or(metrics->reasons[p->metric], "it is not finite"));
}

static enum err_code end_first_pass(struct permutation *p, struct err *err)
{
    AUTO_MEASURE_REPORT struct measure_report report = { .warnings = NULL };
    const struct metrics *metrics = &report.versions[0].metrics;
    if (measure_end(p->measure, &p->measure_options, &report, err) != ERR_OK) {
        return err->code;
    }
    /* Accuracy moves only when a prediction crosses a threshold. */
    if (p->metric == METRIC_NR) {
        p->metric = report.task == TASK_REGRESSION             ? METRIC_RMSE
                    : !isnan(metrics->values[METRIC_LOG_LOSS]) ? METRIC_LOG_LOSS
                    : !isnan(metrics->values[METRIC_ACCURACY]) ? METRIC_ACCURACY
                                                               : METRIC_ROC_AUC;
    }
    p->measure_options.task = report.task;
    for (size_t i = 0; i < json_array_size(report.warnings); i++) {
        warn(p, mem_strdup(json_string_value(json_array_get(report.warnings, i))));
    }
    drop_rejected(p);
    *p->baseline = *metrics;
    json_put_str(p->result, "metric", metric_name(p->metric));
    json_put_bool(p->result, "lower_is_better", is_lower_better(p->metric));
    json_put_f64(p->result, "baseline", metrics->values[p->metric]);
    json_put_str(p->result, "task", task_name(report.task));
    json_put_str(p->result, "task_reason",
                 text_or(report.task_reason, "from the options"));
    json_put(p->result, "predictions", json_utf8(report.versions[0].form));
    json_put_i64(p->result, "rows", (int64_t)p->rows.len);
    return check_defined(p, metrics, err);
}

/* Adds the loss to the entry by Welford's method. */
static void end_shuffled_pass(struct permutation *p)
{
    AUTO_MEASURE_REPORT struct measure_report report = { .warnings = NULL };
    struct entry *entry = p->entry;
    struct err why = {};
    for (size_t i = 0; i < p->rows.len; i++) {
        const struct row *row = &p->rows.ptr[i];
        const struct measure_row first = { .label = row->label,
                                           .prediction = row->prediction };
        IGNORE_ERR(measure_add(p->measure, 1, &first, NULL), "it was usable before");
    }
    entry->repeats++;
    if (measure_end(p->measure, &p->measure_options, &report, &why) != ERR_OK
        || check_defined(p, &report.versions[0].metrics, &why) != ERR_OK
        || check_defined(p, &report.versions[1].metrics, &why) != ERR_OK) {
        warn(p, mem_printf("the importance of '%s' is unknown: with it shuffled, %s",
                           entry->name, why.msg));
        entry->mean = NAN;
        return;
    }
    double after = report.versions[0].metrics.values[p->metric];
    double before = report.versions[1].metrics.values[p->metric];
    double loss = is_lower_better(p->metric) ? after - before : before - after;
    double deviation = loss - entry->mean;
    entry->mean += deviation / entry->repeats;
    entry->squares += deviation * (loss - entry->mean);
}

static void set_shuffled(struct permutation *p, bool is_shuffled)
{
    for (size_t i = 0; i < p->entry->members.len; i++) {
        p->features.list.ptr[p->entry->members.ptr[i]].is_shuffled = is_shuffled;
    }
}

/* Begins no pass after the last. */
static enum err_code
next_pass(struct permutation *p, struct reader *reader, struct err *err)
{
    if (p->measure == NULL) {
        if (sample_rows(p, reader, err) != ERR_OK) {
            return err->code;
        }
        begin_pass(p);
        return cut_rows(p, reader, err);
    }
    if (p->entry != NULL) {
        end_shuffled_pass(p);
        set_shuffled(p, false);
    } else if (end_first_pass(p, err) != ERR_OK || cut_rows(p, reader, err) != ERR_OK
               || add_entries(p, err) != ERR_OK) {
        return err->code;
    }
    size_t at = p->entry != NULL ? (size_t)(p->entry - p->entries.ptr) : 0;
    for (; at < p->entries.len; at++) {
        p->entry = &p->entries.ptr[at];
        if (!isnan(p->entry->mean) && p->entry->repeats < p->options->repeats) {
            set_shuffled(p, true);
            begin_pass(p);
            break;
        }
    }
    return ERR_OK;
}

static enum err_code
next(void *ctx, struct reader *reader, size_t rows, struct chunk **out, struct err *err)
{
    struct permutation *p = ctx;
    enum err_code code =
        p->recorded == p->rows.len ? next_pass(p, reader, err) : ERR_OK;
    if (code != ERR_OK || p->recorded >= p->rows.len) {
        return code;
    }
    struct chunk *chunk = chunk_create();
    for (size_t i = p->recorded; i < p->rows.len && chunk_rows(chunk) < rows
                                 && chunk->sent.text.len < CHUNK_BYTES_MAX;
         i++) {
        features_join(&p->features, i, p->order.ptr[i], &chunk->sent.text);
        lines_end(&chunk->sent);
        lines_end(&chunk->shown);
        vec_push(&chunk->at, p->rows.ptr[i].line);
    }
    *out = chunk;
    return ERR_OK;
}

static enum err_code finish(struct permutation *p, struct err *err)
{
    json_t *columns = json_array();
    if (p->entries.len > 0) {
        qsort(p->entries.ptr, p->entries.len, sizeof *p->entries.ptr, compare_entries);
    }
    for (size_t i = 0; i < p->entries.len; i++) {
        json_push(columns, entry_json(p, &p->entries.ptr[i]));
    }
    json_put(p->result, "data", json_utf8(text_base_name(p->config->data)));
    json_put_i64(p->result, "repeats", p->options->repeats);
    json_put_i64(p->result, "seed", p->options->seed);
    json_put(p->result, "columns", columns);
    if (p->config->results == NULL) {
        return ERR_OK;
    }
    AUTO_FREE char *path = fsx_path_join(p->config->results, PERMUTATION_FILE);
    AUTO_FREE char *text = json_dump_line(p->result);
    return fsx_write_atomic(path, text, strlen(text), 0600, err);
}

enum err_code permutation_compute(const struct evaluate_config *config,
                                  const struct permutation_options *options,
                                  struct metrics *out,
                                  struct err *err)
{
    AUTO_JSON json_t *result = json_object();
    struct permutation p = { .config = config,
                             .options = options,
                             .result = result,
                             .baseline = out,
                             .measure_options = config->options->measure,
                             .metric = options->metric };
    const struct evaluate_feed feed = { next, record, &p, result };
    struct evaluate_config fed = *config;
    fed.results = NULL;
    fed.feed = &feed;
    enum err_code code = evaluate(&fed, out, err);
    code = code == ERR_OK ? finish(&p, err) : code;
    vec_fini_all(&p.rows, row_fini);
    vec_fini_all(&p.entries, entry_fini);
    vec_fini(&p.order);
    features_fini(&p.features);
    measure_destroy(p.measure);
    return code;
}
