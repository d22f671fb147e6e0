/* SPDX-License-Identifier: Apache-2.0 */
/* query_warnings.c – the `warnings` query: signs that a sweep does not measure what its
 * file describes. `show` and `findings` include them, and `winnow run` polls them, so
 * only the first and the latest trials are read. */
#include "store/query/query.h"

#include "analysis/checks/checks.h"
#include "base/minmax.h"
#include "base/yaml.h"
#include "core/gpu_share.h"
#include "core/logged_param.h"
#include "core/metric_name.h"
#include "core/spec/population.h"
#include "core/spec/project_path.h"
#include "core/spec/spec_keys.h"
#include "core/states.h"
#include "core/work_files.h"
#include "store/query/code_versions.h"
#include "store/query/internal.h"
#include "store/query/query_matrix.h"
#include "store/query/restored_params.h"

/* Trials that are read from each end of the sweep. */
#define WINDOW_TRIALS 50
/* Autologging adds hundreds of parameters to a run, so they are read for fewer. */
#define WINDOW_LOGGED 4u
/* Cells of a matrix that are read. */
#define WINDOW_CELLS 20
/* Followed by a metric; the value is the phase of the series that it was read from. */
#define SERIES_TAG "winnow.series."

/* Columns of SQL_WARNINGS_SWEEP. */
enum {
    COL_METRIC,
    COL_STATE,
    COL_TEXT,
    COL_INTERNAL,
    COL_LAST_TRIAL,
};

struct sample {
    struct store_reader *reader;
    uint64_t sweep;
    int64_t last_trial;
    int64_t since_ms; /* earlier trials ran another program */
    const char *text; /* of the sweep file */
    char *command;    /* read from it on demand */
    json_t *units;    /* by TAG_UNIT: the first finished trial that has it */
    json_t *finished; /* the first such trial, as {number, tags}; NULL: none yet */
};

/* Whether the trials' code versions show what the edit of these keys has changed. */
static bool
is_observed(struct db *db, uint64_t sweep, struct str keys, const char *sweep_text)
{
    if (str_eq_c(keys, CHANGED_PROJECT_FILES)) {
        return project_is_frozen(sweep_text);
    }
    bool has_environment = false;
    for (struct str key; str_split_next(&keys, ',', &key);) {
        if (str_starts(str_trim(key), STR_LIT("project.env"))) {
            has_environment = true;
        } else if (spec_key_change(str_trim(key)).kind == CHANGE_PROGRAM) {
            return false;
        }
    }
    return has_environment && libraries_are_recorded(db, sweep);
}

static int64_t
edit_time(struct store_reader *reader, uint64_t sweep, bool with_observed)
{
    AUTO_FREE char *package = NULL;
    int64_t time = 0;
    struct stmt *row = stmt_of(&reader->db, SQL_SWEEP_REVISIONS, sweep);
    while (stmt_next(row)) {
        const char *changed = col_text(row, 2);
        const char *next = col_text(row, 4);
        if ((changed != NULL
             && (spec_keys_changes(changed) & 1u << CHANGE_PROGRAM) != 0)
            || (package != NULL && next != NULL && strcmp(package, next) != 0)) {
            bool is_skipped =
                !with_observed
                && is_observed(&reader->db, sweep, str_from(changed), col_text(row, 3));
            time = is_skipped ? time : col_i64(row, 1);
        }
        mem_free(package);
        package = mem_strdup(next);
    }
    return time;
}

int64_t program_edit_time(struct store_reader *reader, uint64_t sweep)
{
    return edit_time(reader, sweep, true);
}

int64_t user_edit_time(struct store_reader *reader, uint64_t sweep)
{
    return edit_time(reader, sweep, false);
}

static json_t *read_trials(const struct sample *sample, bool with_metrics)
{
    int64_t latest = sample->last_trial + 1 - WINDOW_TRIALS;
    const int64_t starts[] = { 0, MAX_OF(latest, WINDOW_TRIALS) };
    json_t *trials = json_array();
    for (size_t i = 0; i < ARRAY_LEN(starts); i++) {
        struct stmt *row =
            stmt_of(&sample->reader->db, SQL_TRIALS_STARTED, sample->sweep);
        bind_i64(row, starts[i]);
        bind_i64(row, WINDOW_TRIALS);
        bind_i64(row, sample->since_ms);
        (with_metrics ? push_trials_measured : push_trials)(sample->reader, row,
                                                            trials);
    }
    return trials;
}

/* ---- what trials report ---- */

/* Empty for an MLproject entry point. */
static struct str command_of(struct sample *sample)
{
    AUTO_YAML struct yaml_node *root = NULL;
    AUTO_STRBUF struct strbuf words = STRBUF_INIT(YAML_BYTES_MAX);
    if (sample->command != NULL) {
        return str_from(sample->command);
    }
    IGNORE_ERR(yaml_parse(sample->text, strlen(sample->text), "", &root, NULL),
               "it was valid when it was stored");
    const struct yaml_node *command = root != NULL ? yaml_get(root, "command") : NULL;
    if (command != NULL) {
        strbuf_add_str(&words, str_from(command->text));
        for (size_t i = 0; i < command->len; i++) {
            strbuf_addf(&words, "%.*s ", STR_ARG(str_from(command->items[i]->text)));
        }
    }
    sample->command = strbuf_take(&words);
    return str_from(sample->command);
}

static bool has_logged_tag(const json_t *run)
{
    const char *key = NULL;
    json_t *value = NULL;
    json_object_foreach(json_object_get(run, "tags"), key, value)
    {
        if (str_starts(str_from(key), STR_LIT(LOGGED_PARAM_TAG))) {
            return true;
        }
    }
    return false;
}

/* `run` has the trial's tags and all its parameters. Owned; NULL: no warning. */
static char *
warn_of_logged(struct sample *sample, const json_t *trial, const json_t *run)
{
    json_t *given = json_object_get(trial, "params");
    if (!has_logged_tag(run)
        && json_object_size(json_object_get(run, "params"))
               <= json_object_size(given)) {
        return NULL;
    }
    AUTO_DELIVERY struct delivery *delivery =
        delivery_create(command_of(sample), STR_LIT(""));
    struct delivery_param param = { .name = NULL };
    json_object_foreach(given, param.name, param.given)
    {
        delivery_expect(delivery, &param);
    }
    delivery_read_logged(delivery, run, false);
    AUTO_JSON json_t *rows = delivery_report(delivery);
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        if (strcmp(json_text(row, "status"), "contradicted") == 0) {
            AUTO_FREE char *value = json_dump_line(json_object_get(row, "given"));
            return mem_printf(
                "trial %lld was given %s = %s, but its program logged %s = "
                "%s: it may ignore or override the parameter; check with "
                "`winnow plan FILE --try`",
                (long long)json_int(trial, "number"), json_text(row, "parameter"),
                value, json_text(row, "key"), json_text(row, "value"));
        }
    }
    return NULL;
}

static void put_first(json_t *warnings, const char *kind, const char *text)
{
    if (json_object_get(warnings, kind) == NULL) {
        json_put_optional(warnings, kind, text);
    }
}

/* Warns if `run` has a metric from another phase than `other`. */
static void compare_series(const json_t *run, const json_t *other, json_t *warnings)
{
    const char *key = NULL;
    json_t *phase = NULL;
    json_object_foreach(json_object_get(run, "tags"), key, phase)
    {
        const json_t *others = json_object_get(json_object_get(other, "tags"), key);
        if (str_starts(str_from(key), STR_LIT(SERIES_TAG))
            && !json_equal(phase, others)) {
            AUTO_FREE char *text = mem_printf(
                "trials are ranked on different series: '%s' is a %s value in trial "
                "%lld, "
                "but %s%s value in trial %lld, so the best trial may be wrong; use the "
                "full name of one series in the sweep file, and print it in every "
                "trial",
                key + strlen(SERIES_TAG), json_string_value(phase),
                (long long)json_int(run, "number"), others != NULL ? "a " : "another",
                others != NULL ? json_string_value(others) : "",
                (long long)json_int(other, "number"));
            put_first(warnings, "mixed", text);
        }
    }
}

static void check_series(struct sample *sample, json_t *run, json_t *warnings)
{
    if (sample->finished == NULL) {
        sample->finished = json_incref(run);
    }
    compare_series(sample->finished, run, warnings);
    compare_series(run, sample->finished, warnings);
}

static void check_units(struct sample *sample, json_t *run, json_t *warnings)
{
    const char *key = NULL;
    json_t *unit = NULL;
    json_object_foreach(json_object_get(run, "tags"), key, unit)
    {
        const json_t *first = json_object_get(sample->units, key);
        const json_t *other = json_object_get(json_object_get(first, "tags"), key);
        if (first == NULL && str_starts(str_from(key), STR_LIT(TAG_UNIT))) {
            json_put(sample->units, key, json_incref(run));
        } else if (first != NULL && !json_equal(unit, other)) {
            AUTO_FREE char *text = mem_printf(
                "'%s' is in %s in trial %lld, but in %s in trial %lld, so the best "
                "trial may be wrong; make the program print one unit, or read each "
                "with a `pattern` and a `scale` (see `winnow docs reference/metrics`), "
                "and run the sweep again with --new",
                key + strlen(TAG_UNIT), json_string_value(other),
                (long long)json_int(first, "number"), json_string_value(unit),
                (long long)json_int(run, "number"));
            put_first(warnings, WARNING_UNITS, text);
        }
    }
}

/* A shell script without `set -e` continues with an empty value. */
static void check_suggest(const json_t *run, json_t *warnings)
{
    const char *error = json_str(json_object_get(run, "tags"), "winnow.suggest_error");
    if (error != NULL) {
        AUTO_FREE char *text =
            mem_printf("trial %lld finished although winnow suggest failed: %s",
                       (long long)json_int(run, "number"), error);
        put_first(warnings, "suggest", text);
    }
}

static void check_experiment(const json_t *tags, json_t *warnings)
{
    const char *name = json_str(tags, "winnow.set_experiment");
    if (name != NULL) {
        AUTO_FREE char *text = mem_printf(
            "the program selects the MLflow experiment '%s', but its trials stay in "
            "the "
            "sweep's; for a new sweep, set `experiment` to that name in the sweep file",
            name);
        put_first(warnings, "experiment", text);
    }
}

static void check_trial(struct sample *sample,
                        const json_t *trial,
                        bool all_params,
                        json_t *warnings)
{
    struct stmt *row = stmt_of(&sample->reader->db, SQL_REF_NUMBER, sample->sweep);
    bind_i64(row, json_int(trial, "number"));
    if (!stmt_next(row)) {
        return;
    }
    uint64_t key = col_u64(row, 0);
    stmt_end(row);
    AUTO_JSON json_t *run = json_object();
    put_tags(sample->reader, run, key);
    if (all_params) {
        put_params(sample->reader, run, key);
    }
    const json_t *tags = json_object_get(run, "tags");
    AUTO_FREE char *logged = warn_of_logged(sample, trial, run);
    put_first(warnings, "logged", logged);
    put_first(warnings, "series", json_str(tags, "winnow.metric_note"));
    put_first(warnings, "unassigned_gpu", json_str(tags, TAG_GPUS_UNASSIGNED));
    check_experiment(tags, warnings);
    if (strcmp(json_text(trial, "state"), "finished") == 0) {
        json_put_i64(run, "number", json_int(trial, "number"));
        if (!json_flag(trial, "excluded")) {
            check_series(sample, run, warnings);
        }
        check_units(sample, run, warnings);
        check_suggest(run, warnings);
    }
    if (json_object_get(tags, "winnow.config.unread") != NULL) {
        put_first(
            warnings, "config",
            "the program did not read the config file with the trial's parameters; "
            "pass {config} to it, or correct the path in `config`");
    }
}

/* ---- all warnings ---- */

static json_t *sweep_warnings(struct store_reader *reader, uint64_t sweep)
{
    json_t *warnings = json_object();
    struct stmt *row = stmt_of(&reader->db, SQL_WARNINGS_SWEEP, sweep);
    if (!stmt_next(row)) {
        return warnings;
    }
    AUTO_FREE char *metric = mem_strdup(col_text(row, COL_METRIC));
    AUTO_FREE char *text = mem_strdup(col_text(row, COL_TEXT));
    bool final = col_u32(row, COL_STATE) == SWEEP_FINISHED;
    bool internal = col_i64(row, COL_INTERNAL) != 0;
    struct sample sample = { .reader = reader,
                             .sweep = sweep,
                             .last_trial = col_i64(row, COL_LAST_TRIAL),
                             .text = text };
    stmt_end(row);
    AUTO_JSON json_t *run = json_object();
    put_tags(reader, run, sweep);
    const json_t *tags = json_object_get(run, "tags");
    put_first(warnings, "no_snapshots", json_str(tags, TAG_SAVES_UNPROTECTED));
    put_first(warnings, "cut_save", json_str(tags, TAG_SAVES_CUT));
    put_first(warnings, "unused_checkpoint", json_str(tags, TAG_SAVES_UNUSED));
    put_first(warnings, WARNING_OVERRUN, json_str(tags, TAG_SAVES_OVERRUN));
    put_first(warnings, "population_saves", json_str(tags, TAG_POPULATION_SAVES));
    put_first(warnings, "population_pace", json_str(tags, TAG_POPULATION_PACE));
    if (internal || metric == NULL || text == NULL) {
        return warnings;
    }
    put_first(warnings, "values", json_str(tags, "winnow.other_values"));
    put_first(warnings, "files", json_str(tags, TAG_FILES_SHARED));
    put_first(warnings, WARNING_REPLACED, json_str(tags, TAG_FILES_REPLACED));
    put_first(warnings, WARNING_CHANGED_DATA, json_str(tags, TAG_FILES_CHANGED));
    put_first(warnings, "linked_data", json_str(tags, TAG_FILES_LINKED));
    put_first(warnings, "repeated_files", json_str(tags, TAG_FILES_REPEATED));
    AUTO_JSON json_t *versions = code_versions_compare(&reader->db, &sweep, 1);
    put_first(warnings, WARNING_CODE_CHANGE, json_str(versions, "text"));
    AUTO_FREE char *thinned = thinning_warning(&reader->db, sweep);
    put_first(warnings, "thinned", thinned);
    AUTO_FREE char *restored = restored_param_warning(reader, sweep, text);
    put_first(warnings, "restored_param", restored);
    sample.since_ms = program_edit_time(reader, sweep);
    sample.units = json_object();
    AUTO_JSON json_t *trials = read_trials(&sample, false);
    size_t len = json_array_size(trials);
    for (size_t i = 0; i < len; i++) {
        check_trial(&sample, json_array_get(trials, i),
                    i < WINDOW_LOGGED || i + WINDOW_LOGGED >= len, warnings);
    }
    mem_free(sample.command);
    json_decref(sample.finished);
    json_decref(sample.units);
    if (identical_is_possible(trials)) {
        AUTO_JSON json_t *measured = read_trials(&sample, true);
        AUTO_FREE char *identical = identical_warning(measured, metric, final);
        json_put_optional(warnings, "identical", identical);
    }
    return warnings;
}

void put_warnings(struct store_reader *reader, json_t *object, uint64_t sweep)
{
    AUTO_JSON json_t *warnings = sweep_warnings(reader, sweep);
    if (json_object_size(warnings) > 0) {
        json_put(object, "warnings", json_incref(warnings));
    }
}

static json_t *matrix_warnings(struct store_reader *reader, uint64_t matrix)
{
    json_t *warnings = json_object();
    struct stmt *cell = stmt_of(&reader->db, SQL_CELLS_CURRENT, matrix);
    VEC(uint64_t) cells = {};
    while (stmt_next(cell)) {
        vec_push(&cells, col_u64(cell, CELL_RUN));
        AUTO_JSON json_t *own = cells.len <= WINDOW_CELLS
                                    ? sweep_warnings(reader, col_u64(cell, CELL_RUN))
                                    : NULL;
        const char *kind = NULL;
        json_t *text = NULL;
        json_object_foreach(own, kind, text)
        {
            AUTO_FREE char *named = mem_printf("%s: %s", col_text(cell, CELL_NAME),
                                               json_string_value(text));
            put_first(warnings, kind, named);
        }
    }
    AUTO_JSON json_t *versions =
        code_versions_compare(&reader->db, cells.ptr, cells.len);
    json_put_optional(warnings, WARNING_CODE_CHANGE, json_str(versions, "text"));
    vec_fini(&cells);
    return warnings;
}

json_t *query_warnings(struct store_reader *reader, struct json_reader *args)
{
    const char *text = json_read_str(args, "sweep");
    uint64_t matrix = ref_find_matrix(reader, text);
    if (matrix != 0) {
        return matrix_warnings(reader, matrix);
    }
    AUTO_REF struct ref ref = ref_find_sweep(reader, text);
    return sweep_warnings(reader, ref.run);
}

char *thinning_warning(struct db *db, uint64_t sweep)
{
    int64_t trial = stmt_i64(stmt_of(db, SQL_THINNED_TRIAL, sweep), -1);
    return trial < 0
               ? NULL
               : mem_printf("trial %lld logged more points than can be stored, so its "
                            "curves were thinned; means and the other metrics at its "
                            "best step may be inexact; log less often",
                            (long long)trial);
}
