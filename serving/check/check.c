/* SPDX-License-Identifier: Apache-2.0 */
/* check.c – the steps of a model check. The alias moves last, and only if nobody else
 * has moved it in the meantime. */
#include "serving/check/check.h"

#include <math.h>

#include "base/json_reader.h"
#include "core/spec/input_spec.h"
#include "core/tracking/tracking.h"
#include "serving/check/internal.h"
#include "serving/model/booster.h"
#include "serving/model/model.h"

/* The last evaluation as a baseline, of a version that has a result of its own. */
#define CHECK_TAG_BASELINE CHECK_TAG "baseline"
/* The key of the check that stored the reference for drift. */
#define CHECK_TAG_PROFILED CHECK_TAG "profiled"
#define TEXT_BYTES_MAX     ((size_t)1024 * 1024)

static void side_fini(struct side *side)
{
    check_trial_fini(&side->trial);
    model_folder_close(&side->folder);
    json_decref(side->version);
    model_ref_fini(&side->ref);
    mem_free(side->run);
    mem_free(side->name);
    json_decref(side->summary);
}

void check_fini(struct check *check)
{
    for (size_t i = 0; i < check->conditions.len; i++) {
        requirement_destroy(check->conditions.ptr[i].requirement);
    }
    vec_fini(&check->conditions);
    side_fini(&check->own);
    side_fini(&check->other);
    served_fini(&check->served);
    mem_free(check->label);
    mem_free(check->rollback);
    json_decref(check->request);
    measure_report_fini(&check->report);
    measure_report_fini(&check->all_rows);
}

/* ---- versions and requirements ---- */

static enum err_code
find_side(struct look *look, const char *text, struct side *side, struct err *err)
{
    AUTO_JSON json_t *response = NULL;
    enum err_code code = model_find_version(look, text, &side->ref, err);
    if (code == ERR_OK) {
        side->name =
            mem_printf("%s/%lld", side->ref.name, (long long)side->ref.version);
        AUTO_JSON json_t *request = model_ref_args(&side->ref);
        code = look_track(look, EP_VERSION_GET, request, &response, err);
    }
    side->version = json_incref(json_object_get(response, "model_version"));
    return code;
}

static bool is_alias(const char *against)
{
    return against != NULL && strpbrk(against, "/@") == NULL
           && against[strspn(against, "0123456789")] != '\0';
}

static void choose_names(struct check *check)
{
    const char *against = check->config.against;
    check->alias = check->config.alias;
    if (against != NULL) {
        check->other_name = is_alias(against) ? against : "other";
    }
    if (is_alias(against) && check->alias == NULL && check->config.served_ms == 0
        && check->config.requirements_len > 0) {
        check->alias = against;
    }
}

/* Whether the alias to be moved is also the baseline. */
static bool replaces_baseline(const struct check *check)
{
    return check->alias != NULL && check->config.against != NULL
           && strcmp(check->config.against, check->alias) == 0;
}

/* Any editor can write tags, so a check for a protected alias does not rely on them. */
static bool is_protected(const struct check *check)
{
    return check->alias != NULL
           && model_protected_name(&check->own.ref, check->alias) != NULL;
}

/* `--against champion` is an alias of the same model, `5` a version of it. */
static enum err_code find_other(struct check *check, struct look *look, struct err *err)
{
    const struct model_ref *own = &check->own.ref;
    const char *text = check->config.against;
    if (text == NULL) {
        return ERR_OK;
    }
    if (check->config.step != NULL && is_alias(text) && alias_holder(own, text) == 0) {
        check->baseline = BASELINE_VACANT;
        return alias_check_spelling(own, text, err);
    }
    AUTO_FREE char *name =
        strpbrk(text, "/@") != NULL
            ? mem_strdup(text)
            : mem_printf("%s%c%s", own->name, is_alias(text) ? '@' : '/', text);
    enum err_code code = find_side(look, name, &check->other, err);
    if (code == ERR_OK) {
        bool is_itself = strcmp(check->other.name, check->own.name) == 0;
        check->baseline = is_itself ? BASELINE_ITSELF : BASELINE_OTHER;
    }
    return code;
}

static enum err_code require(struct check *check, const char *text, struct err *err)
{
    struct condition condition = { .holds = false };
    enum err_code code =
        requirement_parse(text, check->other_name, &condition.requirement, err);
    if (code == ERR_OK) {
        vec_push(&check->conditions, condition);
    }
    return code;
}

/* Metrics ignore rejected rows, so by default their number must not increase. */
static enum err_code read_requirements(struct check *check, struct err *err)
{
    const struct check_config *config = &check->config;
    enum err_code code = ERR_OK;
    bool named = config->requirements_len == 0;
    for (size_t i = 0; i < config->requirements_len && code == ERR_OK; i++) {
        code = require(check, config->requirements[i], err);
    }
    for (size_t i = 0; i < check->conditions.len; i++) {
        named =
            named
            || requirement_names(check->conditions.ptr[i].requirement, METRIC_REJECTED);
    }
    if (code != ERR_OK || named) {
        return code;
    }
    AUTO_FREE char *usual =
        check->other_name != NULL && check->baseline != BASELINE_VACANT
            ? mem_printf("rejected <= %s.rejected", check->other_name)
            : mem_strdup("rejected == 0");
    return require(check, usual, err);
}

static bool is_required(const struct check *check, enum metric metric)
{
    bool found = false;
    for (size_t i = 0; i < check->conditions.len; i++) {
        found = found || requirement_uses(check->conditions.ptr[i].requirement, metric);
    }
    return found;
}

/* --task, the required metrics, --pos-label and --classes must agree on the task. */
static enum err_code choose_task(struct check *check, struct err *err)
{
    struct measure_options *measure = &check->measure;
    *measure = check->config.options->measure;
    check->task_metric = METRIC_NR;
    for (enum metric i = 0; i < METRIC_NR; i++) {
        enum task task = metric_task(i);
        if (task == TASK_ANY || task == measure->task || !is_required(check, i)) {
            continue;
        }
        if (measure->task != TASK_ANY) {
            return err_set(
                err, ERR_USAGE,
                "--require names %s, a metric of %s, but %s implies %s: run a "
                "separate check for each task",
                metric_name(i), task_name(task),
                check->task_metric < METRIC_NR ? metric_name(check->task_metric)
                                               : "--task",
                task_name(measure->task));
        }
        measure->task = task;
        check->task_metric = i;
    }
    if (measure->pos_label == NULL && measure->classes == NULL) {
        return ERR_OK;
    }
    if (measure->task == TASK_REGRESSION) {
        return err_set(err, ERR_USAGE,
                       "%s applies to classification, but the task is regression",
                       measure->pos_label != NULL ? "--pos-label" : "--classes");
    }
    measure->task = TASK_CLASSIFICATION;
    return ERR_OK;
}

static enum err_code find_versions(struct check *check, struct err *err)
{
    AUTO_LOOK struct look *look = NULL;
    if (look_open(check->config.where, &look, err) != ERR_OK
        || find_side(look, check->config.version, &check->own, err) != ERR_OK
        || find_other(check, look, err) != ERR_OK) {
        return err->code;
    }
    if (check->config.served_ms == 0 && model_is_read_only(look, check->own.ref.name)) {
        return err_set(err, ERR_DENIED,
                       "permission denied: a check stores its result in the version, "
                       "which needs EDIT on model '%.60s'; ask for a grant, or use "
                       "`winnow score`",
                       check->own.ref.name);
    }
    if (check->alias != NULL) {
        check->holder = replaces_baseline(check)
                            ? check->other.ref.version
                            : alias_holder(&check->own.ref, check->alias);
    }
    return ERR_OK;
}

/* ---- evaluating ---- */

/* Finds the label column and hashes the file. */
static enum err_code read_data(struct check *check, struct err *err)
{
    AUTO_HELD_OUT struct held_out file = { .may_lack_label = true };
    uint64_t size = 0;
    enum err_code code =
        held_out_open(check->data.path, check->own.folder.model.signature,
                      &check->config.options->table, check->config.label, &file, err);
    if (code == ERR_OK) {
        check->label = mem_strdup(text_or(file.label, HELD_OUT_NO_LABEL));
        check->data.label = check->label;
        code = blob_of_file(check->data.path, &check->data.hash, &size, err);
    }
    return code;
}

/* A step evaluates a version only if no earlier evaluation can be reused. */
static enum err_code
prepare_in_step(struct check *check, struct side *side, struct err *err)
{
    const struct where *where = check->config.where;
    const struct check_trial_config config = evaluations_config(check, side, true);
    if (check_trial_find(where, side->name, &config, &side->trial, err) != ERR_OK) {
        return err->code;
    }
    if (side->trial.run != NULL) {
        side->run = mem_strdup(side->trial.run);
        return ERR_OK;
    }
    AUTO_JSON json_t *response = NULL;
    enum err_code code = where_request(where, "ping", NULL, &response, err);
    return code == ERR_OK ? evaluations_open_model(check, side, err) : code;
}

/* The command always evaluates the checked version. */
static enum err_code prepare_own(struct check *check, struct err *err)
{
    if (check->config.step != NULL) {
        check->data.label = check->config.label;
        return prepare_in_step(check, &check->own, err);
    }
    enum err_code code = evaluations_open_model(check, &check->own, err);
    return code == ERR_OK ? read_data(check, err) : code;
}

/* The baseline is evaluated only if its last evaluation cannot be reused. */
static enum err_code prepare_other(struct check *check, struct err *err)
{
    struct side *other = &check->other;
    static const char *const tags[] = { CHECK_TAG_RUN, CHECK_TAG_BASELINE };
    if (check->baseline != BASELINE_OTHER) {
        return ERR_OK;
    }
    if (check->config.step != NULL) {
        return prepare_in_step(check, other, err);
    }
    /* Only its files show whether the tag changes its predictions. */
    if (version_tag(other->version, OUTPUT_TAG)[0] != '\0'
        && evaluations_open_model(check, other, err) != ERR_OK) {
        return err->code;
    }
    for (size_t i = 0; i < ARRAY_LEN(tags) && !is_protected(check); i++) {
        const char *run = version_tag(other->version, tags[i]);
        if (check_trial_cached(check->config.where, run, &check->data,
                               other->folder.has_base_class)) {
            model_folder_close(&other->folder);
            other->run = mem_strdup(run);
            return ERR_OK;
        }
    }
    return evaluations_open_model(check, other, err);
}

/* The served version is not run again, and the baseline always is. */
static enum err_code prepare_served(struct check *check, struct err *err)
{
    enum err_code code = check->baseline == BASELINE_OTHER
                             ? evaluations_open_model(check, &check->other, err)
                             : ERR_OK;
    return code == ERR_OK ? served_prepare(check, err) : code;
}

enum err_code check_validate(struct check *check, struct err *err)
{
    choose_names(check);
    if (read_requirements(check, err) != ERR_OK || choose_task(check, err) != ERR_OK) {
        return err->code;
    }
    return check->alias != NULL ? alias_validate(check->alias, err) : ERR_OK;
}

enum err_code check_prepare(struct check *check, struct err *err)
{
    check->data.path = check->config.data;
    check->data.options = check->config.forwarded;
    choose_names(check);
    if (find_versions(check, err) != ERR_OK || read_requirements(check, err) != ERR_OK
        || choose_task(check, err) != ERR_OK) {
        return err->code;
    }
    if (check->config.served_ms > 0) {
        return prepare_served(check, err);
    }
    return prepare_own(check, err) == ERR_OK ? prepare_other(check, err) : err->code;
}

/* Adds a trial's warnings, except those that the other trial has too. */
static void add_warnings(const struct side *side, json_t *all)
{
    const json_t *warnings = json_object_get(side->summary, "warnings");
    for (size_t i = 0; i < json_array_size(warnings); i++) {
        json_t *warning = json_array_get(warnings, i);
        bool is_new = json_is_string(warning);
        for (size_t k = 0; k < json_array_size(all); k++) {
            is_new = is_new && !json_equal(warning, json_array_get(all, k));
        }
        if (is_new) {
            json_push(all, json_incref(warning));
        }
    }
}

static enum column_matching matching(const struct side *side)
{
    return booster_matching_of(json_text(side->summary, "runtime"));
}

/* Warns if a version without input names may get its columns in the wrong order: the
 * data may suit only a peer that matches by name, and served rows have no set order. */
static void
warn_by_position(struct check *check, const struct side *side, const struct side *peer)
{
    const struct signature *signature = side->folder.model.signature;
    bool is_in_doubt = check->config.served_ms > 0
                           ? side == &check->other && matching(side) != MATCHING_BY_NAME
                           : matching(side) == MATCHING_BY_POSITION
                                 && matching(peer) != MATCHING_BY_POSITION;
    AUTO_HELD_OUT struct held_out file = { .reader = NULL };
    AUTO_STRBUF struct strbuf names = STRBUF_INIT(TEXT_BYTES_MAX);
    struct err err = {};
    CLEANUP(map_str_fini) struct map_str inputs = {};
    table_inputs_index(signature, &inputs);
    if (!is_in_doubt || map_str_len(&inputs) > 0) {
        return;
    }
    if (check->config.step == NULL
        && held_out_open(check->data.path, signature, &check->config.options->table,
                         check->data.label, &file, &err)
               == ERR_OK) {
        row_columns_describe(reader_columns(file.reader), &names);
    }
    if (file.reader == NULL || reader_columns(file.reader)->list.len > 2) {
        AUTO_FREE char *text = mem_printf(
            "%s has no input names, and gets the columns in the order of the "
            "data%s%.400s; "
            "if it was trained with another order, its metrics are wrong: give it a "
            "signature with names",
            side->name, names.len > 0 ? ": " : "", strbuf_cstr(&names));
        json_push(check->report.warnings, json_utf8(text));
    }
}

/* In a step without a label, each evaluation has chosen the column itself. */
static enum err_code read_label(struct check *check, struct err *err)
{
    const char *other = json_str(check->other.summary, "label");
    if (check->data.label != NULL) {
        return ERR_OK;
    }
    check->data.label = json_text(check->own.summary, "label");
    return other == NULL || strcmp(other, check->data.label) == 0
               ? ERR_OK
               : err_set(
                   err, ERR_USAGE,
                   "the label column is '%s' for %s, but '%s' for %s: set --label",
                   check->data.label, check->own.name, other, check->other.name);
}

/* Rows without labels have no metrics but their counts. */
static enum err_code count_unlabelled(struct check *check, struct err *err)
{
    struct measure_report *report = &check->report;
    if (check->conditions.len > 0 || check->config.against != NULL) {
        return err_set(
            err, ERR_USAGE,
            "--require and --against need labels: name their column with --label");
    }
    json_array_clear(report->warnings);
    report->task_reason = "no labels: only the reference for drift is stored";
    report->task = TASK_ANY;
    report->versions[0].form = mem_strdup("not measured");
    report->versions[0].metrics.values[METRIC_REJECTED] =
        json_num(check->own.summary, "rejected");
    return ERR_OK;
}

/* Absolute requirements also cover the rows that only the baseline rejects. */
static enum err_code
measure_all_rows(struct check *check, struct look *look, struct err *err)
{
    const double *shared = check->own.metrics->values;
    if ((double)check->report.measured_rows
        >= shared[METRIC_ROWS] - shared[METRIC_REJECTED]) {
        return ERR_OK;
    }
    const char *name = check->own.name;
    AUTO_JSON json_t *summary = NULL;
    struct measure *measure = measure_create(&name, 1);
    struct measure_options options = check->measure;
    options.task = check->report.task;
    served_measure(&check->served, measure);
    enum err_code code =
        check->config.served_ms > 0
            ? ERR_OK
            : result_files_read(look, check->own.run, measure, 0, &summary, err);
    code =
        code == ERR_OK ? measure_end(measure, &options, &check->all_rows, err) : code;
    check->all_rows.versions[0].metrics.values[METRIC_LABEL_COVERAGE] =
        shared[METRIC_LABEL_COVERAGE];
    measure_destroy(measure);
    return code;
}

static enum err_code compute_metrics(struct check *check, struct err *err)
{
    AUTO_LOOK struct look *look = NULL;
    struct side *sides[] = { &check->own, &check->other };
    const char *names[] = { check->own.name, check->other.name };
    size_t len = check->baseline == BASELINE_OTHER ? 2 : 1;
    struct measure *measure = measure_create(names, len);
    enum err_code code = look_open(check->config.where, &look, err);
    bool is_served = check->config.served_ms > 0;
    served_measure(&check->served, measure);
    for (size_t i = is_served ? 1 : 0; i < len && code == ERR_OK; i++) {
        code =
            result_files_read(look, sides[i]->run, measure, i, &sides[i]->summary, err);
        if (code != ERR_OK) {
            (void)err_wrap(err, "%s cannot be evaluated", names[i]);
        }
    }
    code = code == ERR_OK ? read_label(check, err) : code;
    if (code == ERR_OK) {
        code = measure_end(measure, &check->measure, &check->report, err);
        if (json_flag(check->own.summary, "unlabelled")) {
            code = count_unlabelled(check, err);
        } else if (code == ERR_INVALID && check->task_metric < METRIC_NR) {
            (void)err_wrap(err, "%s was not measured", metric_name(check->task_metric));
        } else if (code != ERR_OK && !is_served && check->conditions.len == 0) {
            AUTO_FREE char *cause = mem_strdup(err->msg);
            (void)err_set(err, code,
                          "%s; to store only a reference for drift, pass --label none",
                          cause);
        }
    }
    for (size_t i = 0; i < len && code == ERR_OK; i++) {
        if (is_served) {
            check->report.versions[i].metrics.values[METRIC_LABEL_COVERAGE] =
                check->served.labels.coverage;
        }
        sides[i]->metrics = &check->report.versions[i].metrics;
        sides[i]->form = check->report.versions[i].form;
        add_warnings(sides[i], check->report.warnings);
        if (len == 2) {
            warn_by_position(check, sides[i], sides[1 - i]);
        }
    }
    measure_destroy(measure);
    return code == ERR_OK && len == 2 ? measure_all_rows(check, look, err) : code;
}

enum err_code check_evaluate(struct check *check, bool is_remote, struct err *err)
{
    if (evaluations_run(check, is_remote, err) != ERR_OK) {
        return err->code;
    }
    return compute_metrics(check, err);
}

/* ---- keeping ---- */

static enum err_code set_tag(const struct check *check,
                             const struct side *side,
                             const char *key,
                             const char *value,
                             struct err *err)
{
    AUTO_JSON json_t *request = model_ref_args(&side->ref);
    AUTO_JSON json_t *response = NULL;
    if (strcmp(version_tag(side->version, key), value) == 0) {
        return ERR_OK;
    }
    json_put_str(request, "key", key);
    json_put_str(request, "value", value);
    return where_track(check->config.where, EP_VERSION_SET_TAG, request, &response,
                       err);
}

/* Rounded, for people. */
static void add_metrics(const struct metrics *metrics, struct strbuf *out)
{
    for (enum metric i = 0; i < METRIC_NR; i++) {
        char number[NUM_TEXT_SIZE];
        if (!isnan(metrics->values[i])) {
            num_format_f64_about(metrics->values[i], number);
            strbuf_addf(out, "%s%s=%s", out->len > 0 ? " " : "", metric_name(i),
                        number);
        }
    }
}

/* Identifies `subject` together with what was required of it. */
static struct blob_hash hash_terms(const struct check *check, const char *subject)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(TEXT_BYTES_MAX);
    struct blob_hash hash;
    strbuf_addf(&text, "%s\n%s\n%s", subject, text_or(check->measure.pos_label, ""),
                text_or(check->measure.classes, ""));
    for (size_t i = 0; i < check->config.requirements_len; i++) {
        strbuf_addf(&text, "\n%s",
                    requirement_text(check->conditions.ptr[i].requirement));
    }
    blob_of_bytes(strbuf_cstr(&text), text.len, &hash);
    return hash;
}

/* A version keeps one result for each key. */
static struct blob_hash check_key(const struct check *check)
{
    const struct check_trial_step *step = check->config.step;
    AUTO_FREE char *data = mem_printf(
        "%s\n%s\n%s", step != NULL ? step->input->hash : check->data.hash.hex,
        check->data.label, text_or(check->config.against, ""));
    return hash_terms(check, data);
}

/* Whether the version's reference for drift is missing, or is from the same check. */
static bool owns_reference(const struct check *check)
{
    const struct blob_hash key = check_key(check);
    return version_tag(check->own.version, CHECK_TAG_REFERENCE)[0] == '\0'
           || strcmp(version_tag(check->own.version, CHECK_TAG_PROFILED), key.hex) == 0;
}

static enum err_code keep_reference(const struct check *check, struct err *err)
{
    const struct side *own = &check->own;
    json_t *reference = json_object_get(own->summary, "reference");
    if (reference == NULL) {
        return ERR_OK;
    }
    AUTO_JSON json_t *file = json_pack("{sO}", "reference", reference);
    const struct window_result result = { own->ref.name, own->ref.version, "reference",
                                          own->run,      REFERENCE_FILE,   file };
    AUTO_FREE char *run = window_share_result(check->config.where, &result);
    const struct blob_hash key = check_key(check);
    enum err_code code = set_tag(check, own, CHECK_TAG_PROFILED, key.hex, err);
    return code == ERR_OK ? set_tag(check, own, CHECK_TAG_REFERENCE, run, err) : code;
}

static enum err_code
keep(const struct check *check, const struct side *side, struct err *err)
{
    AUTO_STRBUF struct strbuf metrics = STRBUF_INIT(TEXT_BYTES_MAX);
    const char *slash = strrchr(check->data.path, '/');
    /* The result, data and metrics that a version shows must be of one check. */
    if (side == &check->other
        && version_tag(side->version, CHECK_TAG_RESULT)[0] != '\0') {
        return set_tag(check, side, CHECK_TAG_BASELINE, side->run, err);
    }
    add_metrics(side == &check->own ? check_own_metrics(check) : side->metrics,
                &metrics);
    enum err_code code = set_tag(check, side, CHECK_TAG_DATA,
                                 slash != NULL ? slash + 1 : check->data.path, err);
    if (code == ERR_OK) {
        code = set_tag(check, side, CHECK_TAG_METRICS, strbuf_cstr(&metrics), err);
    }
    if (code == ERR_OK && side == &check->own && owns_reference(check)) {
        code = keep_reference(check, err);
    }
    return code == ERR_OK ? set_tag(check, side, CHECK_TAG_RUN, side->run, err) : code;
}

/* ---- the gate ---- */

char *check_verdict(const struct check *check)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(TEXT_BYTES_MAX);
    const char *before = check->passed ? "passed: " : "failed: ";
    if (check->conditions.len == 0) {
        return mem_strdup("evaluated without requirements");
    }
    for (size_t i = 0; i < check->conditions.len; i++) {
        const struct condition *condition = &check->conditions.ptr[i];
        if (condition->holds == check->passed) {
            strbuf_addf(&text, "%s%s%s", before,
                        requirement_text(condition->requirement),
                        condition->is_waived ? " [waived]" : "");
            before = "; ";
        }
    }
    if (check->other_name != NULL) {
        strbuf_addf(&text, " (%s: %s)", check->other_name,
                    text_or(check->other.name, "no version"));
    }
    return mem_strdup(strbuf_cstr(&text));
}

static enum err_code apply_requirements(struct check *check, struct err *err)
{
    check->passed = check->conditions.len > 0;
    for (size_t i = 0; i < check->conditions.len; i++) {
        struct condition *condition = &check->conditions.ptr[i];
        enum err_code code = requirement_holds(
            condition->requirement, check_own_metrics(check), check->own.metrics,
            check->other.metrics, &condition->holds, err);
        if (code != ERR_OK) {
            return code;
        }
        condition->is_waived = condition->holds && check->baseline != BASELINE_OTHER
                               && requirement_compares(condition->requirement);
        check->passed = check->passed && condition->holds;
    }
    return ERR_OK;
}

static enum err_code judge(struct check *check, struct err *err)
{
    const struct blob_hash terms = hash_terms(check, check->own.run);
    bool has_passed =
        check->baseline == BASELINE_ITSELF
        && (!is_protected(check) || check->holder == check->own.ref.version)
        && strcmp(version_tag(check->own.version, CHECK_TAG_PASSED), terms.hex) == 0;
    if (apply_requirements(check, err) != ERR_OK) {
        return err->code;
    }
    /* A repetition keeps the record of the comparison that the version has won. */
    if ((has_passed && check->passed)
        || (check->conditions.len == 0
            && version_tag(check->own.version, CHECK_TAG_RESULT)[0] == '\0')) {
        return ERR_OK;
    }
    AUTO_FREE char *result = check_verdict(check);
    enum err_code code = set_tag(check, &check->own, CHECK_TAG_RESULT, result, err);
    return code == ERR_OK && check->conditions.len > 0
               ? set_tag(check, &check->own, CHECK_TAG_PASSED,
                         check->passed && check->config.step != NULL ? terms.hex : "",
                         err)
               : code;
}

static const char *checked_files(const struct side *side)
{
    return side->folder.path != NULL ? side->folder.files.hex : side->trial.files.hex;
}

/* Stores the result that requests show to approvers. */
static enum err_code report_result(const struct check *check, struct err *err)
{
    AUTO_JSON json_t *request = model_ref_args(&check->own.ref);
    AUTO_JSON json_t *response = NULL;
    AUTO_JSON json_t *result = check_json(check);
    AUTO_FREE char *verdict = check_verdict(check);
    const struct blob_hash key = check_key(check);
    const char *metrics = check->all_rows.measured_rows > 0 ? "all_rows" : "metrics";
    json_put_str(request, "check_key", key.hex);
    json_put(request, "result", json_utf8(verdict));
    json_put(request, "data", json_utf8(text_base_name(check->data.path)));
    json_put_str(request, "files", checked_files(&check->own));
    json_put(request, "metrics",
             json_pairs(json_object_get(result, metrics), "key", "value"));
    json_copy_member(result, "passed", request, "passed");
    json_copy_member(result, "run_id", request, "run_id");
    return where_track(check->config.where, EP_VERSION_CHECK, request, &response, err);
}

static void warn_not_compared(struct check *check)
{
    AUTO_FREE char *text =
        mem_printf("%s got the alias '%s' without a comparison, because %s '%s'",
                   check->own.name, check->alias,
                   check->baseline == BASELINE_VACANT ? "no version had the alias"
                                                      : "it is itself the baseline",
                   check->config.against);
    json_push(check->report.warnings, json_utf8(text));
}

static enum err_code move_alias(struct check *check, struct err *err)
{
    const struct where *where = check->config.where;
    const struct check_trial_step *step = check->config.step;
    bool is_guarded = step != NULL || replaces_baseline(check);
    if (!check->passed || check->alias == NULL
        || ((is_guarded || is_protected(check))
            && check->holder == check->own.ref.version)) {
        return ERR_OK;
    }
    if (check->config.defers_alias) {
        check->is_deferred = true;
        return ERR_OK;
    }
    if (step != NULL && !check->config.overrides_rollback) {
        enum err_code code = alias_find_rollback(where, check->own.version,
                                                 check->alias, &check->rollback, err);
        if (code != ERR_OK || check->rollback != NULL) {
            return code;
        }
    }
    /* Before the move, so that a server that follows the alias finds it. */
    if (!owns_reference(check) && keep_reference(check, err) != ERR_OK) {
        return err->code;
    }
    const struct alias_change change = {
        .ref = &check->own.ref,
        .alias = check->alias,
        .holder = is_guarded ? check->holder : ALIAS_ANY_HOLDER,
        .files = is_protected(check) ? checked_files(&check->own) : NULL,
    };
    enum err_code code = alias_move(where, &change, &check->request, err);
    check->moved = code == ERR_OK && check->request == NULL;
    check->is_overtaken = code == ERR_STATE;
    if (check->moved
        && (check->baseline == BASELINE_VACANT || check->baseline == BASELINE_ITSELF)) {
        warn_not_compared(check);
    }
    return code;
}

enum err_code check_record(struct check *check, struct err *err)
{
    if (check->config.served_ms > 0) {
        return apply_requirements(check, err) == ERR_OK ? served_record(check, err)
                                                        : err->code;
    }
    if (json_flag(check->own.summary, "unlabelled")) {
        return keep_reference(check, err);
    }
    /* The baseline may belong to a model that the caller can only read. */
    if (keep(check, &check->own, err) != ERR_OK
        || (check->other.trial.sweep != NULL
            && keep(check, &check->other, err) != ERR_OK && err->code != ERR_DENIED)
        || judge(check, err) != ERR_OK || report_result(check, err) != ERR_OK) {
        return err->code;
    }
    return move_alias(check, err);
}
