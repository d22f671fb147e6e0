/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_compare.c – `winnow compare`: runs side by side.
 *
 * A column a run, a row for each param whose value is not the same in all of them and
 * for each metric; people are told of metrics, too, only where they differ. Owns the
 * table. Knows the JSON of `show`.
 *
 * A sweep, an experiment or another search is represented by its best run, and a parent
 * of folds by their mean. */
#include "cli/io/io.h"

#include <limits.h>
#include <math.h>
#include <string.h>

#include "analysis/infer_space.h"
#include "base/json.h"
#include "base/json_reader.h"
#include "base/mem.h"
#include "base/str.h"
#include "base/text.h"
#include "cli/io/interrupted.h"
#include "cli/io/option_readers.h"
#include "cli/io/output.h"
#include "cli/tables/tables.h"
#include "cli/term/term.h"
#include "client/reports/levels.h"
#include "client/reports/search_outline.h"

/* Text of one table. */
#define TABLE_BYTES_MAX ((size_t)16 * 1024 * 1024)

/* The members of the query `setup`. */
#define SETUP_PARTS "arguments config code libraries"

struct compare {
    const struct opts *opts;
    struct look *look;
    const json_t *runs[COMPARE_RUNS_MAX]; /* borrowed from `answers` */
    char *titles[COMPARE_RUNS_MAX];       /* owned: how each was called, or its name */
    size_t len;
    json_t *answers;
    json_t *rows;
    bool for_people; /* the output is a table */
    json_t *same;    /* rows of what all have alike, with the value as `same` */
    json_t *parents; /* responses of `subject`, by the id of a run's parent */
    char *metric;    /* the objective that all share, owned; NULL: none */
    bool maximize;
    bool
        has_lucky_run; /* the best of several seeds stands for a search, so none wins */
};

static void compare_fini(struct compare *compare)
{
    for (size_t i = 0; i < compare->len; i++) {
        mem_free(compare->titles[i]);
    }
    json_decref(compare->answers);
    json_decref(compare->rows);
    json_decref(compare->same);
    json_decref(compare->parents);
    mem_free(compare->metric);
    look_close(compare->look);
}

/* ---- the runs ---- */

static bool is_objective_given(const struct compare *compare)
{
    return opt_given(compare->opts, OPT_METRIC) || opt_given(compare->opts, OPT_GOAL);
}

/* A trial has a result of its own, whatever it logs below itself. So has a logged
 * parent with the metric of its children, unless an option asks for these. `run` is the
 * response of `show`, if there is one. */
static bool is_search(struct compare *compare, const char *text, const json_t *run)
{
    AUTO_JSON json_t *found = NULL;
    AUTO_JSON json_t *subject = NULL;
    bool is_trial =
        look_ask(compare->look, "resolve", "ref", text, &found, NULL) == ERR_OK
        && json_object_get(found, "number") != NULL;
    if (is_trial
        || look_ask(compare->look, "subject", "sweep", text, &subject, NULL) != ERR_OK
        || !json_flag(subject, "search")) {
        return false;
    }
    compare->has_lucky_run |= objective_say_best_mean(compare->look, text);
    if (strcmp(json_text(subject, "kind"), "run") != 0 || is_objective_given(compare)) {
        return true;
    }
    const char *metric = json_str(subject, "metric");
    if (json_object_get(run, "best") != NULL
        && json_object_get(json_object_get(run, "metrics"), metric) == NULL) {
        return true;
    }
    if (metric != NULL) {
        output_say("showing the run '%s' itself; for its best child, add --metric '%s'",
                   text, metric);
    }
    return false;
}

/* The best run of a search under the name and id of the search, with the `subject`
 * that selected it. */
static enum err_code read_best(const struct compare *compare,
                               const char *text,
                               json_t **out,
                               struct err *err)
{
    AUTO_JSON json_t *args = objective_args(compare->opts, text);
    AUTO_JSON json_t *subject = NULL;
    AUTO_JSON json_t *best = NULL;
    json_decref(
        objective_announce(compare->opts, compare->look, text, OBJECTIVE_RANKING));
    if (look_query(compare->look, "summary", args, &subject, err) != ERR_OK) {
        return err->code;
    }
    json_put_i64(args, "count", 1);
    if (look_query(compare->look, "best", args, &best, err) != ERR_OK) {
        return err->code;
    }
    json_t *trial = json_array_get(best, 0);
    if (look_ask(compare->look, "show", "ref", json_text(trial, "run_id"), out, err)
        != ERR_OK) {
        return err->code;
    }
    if (trial_missed_fidelity(trial) != NULL) {
        output_say("%s: " NO_FULL_TRIAL, text, trial_missed_fidelity(trial),
                   json_num(trial, "level"));
    } else if (json_object_get(trial, "missed") != NULL) {
        output_say("no trial of '%s' meets all constraints; using the closest one",
                   text);
    } else if (json_flag(trial, "front")) {
        output_say("'%s' has several objectives; using its best trial in '%s'", text,
                   json_text(subject, "metric"));
    }
    json_copy_member(*out, "name", *out, "best run");
    json_copy_member(*out, "run_id", *out, "best_id");
    json_copy_member(subject, "name", *out, "name");
    json_copy_member(subject, "id", *out, "run_id");
    json_copy_member(trial, "params", *out, "params");
    json_copy_member(trial, "value", json_object_get(*out, "metrics"),
                     json_text(subject, "metric"));
    json_put(*out, "subject", json_incref(subject));
    return search_outline_put(compare->look, subject, *out, err);
}

/* Without options, a logged parent keeps its own parameters and metrics. */
static enum err_code
read_run(struct compare *compare, const char *text, json_t **out, struct err *err)
{
    AUTO_JSON json_t *own = NULL;
    enum err_code code = look_ask(compare->look, "show", "ref", text, &own, err);
    if (!is_search(compare, text, own)) {
        *out = mem_take(&own);
        return code;
    }
    code = read_best(compare, text, out, err);
    if (code == ERR_OK && json_str(own, "run_id") != NULL
        && !is_objective_given(compare)) {
        json_object_update(json_object_get(*out, "params"),
                           json_object_get(own, "params"));
        json_object_update(json_object_get(*out, "metrics"),
                           json_object_get(own, "metrics"));
        json_copy_member(own, "status", *out, "status");
    }
    return code;
}

/* Titles are keys of the rows, so they must differ from each other and the other keys.
 */
static char *
title_of(const struct compare *compare, const json_t *run, const char *text)
{
    static const char *const keys[] = { "what", "name", "same" };
    const char *name =
        json_text(run, "name")[0] != '\0' ? json_text(run, "name") : text;
    const char *id = json_text(run, "run_id");
    bool taken = text_is_one_of(name, keys, ARRAY_LEN(keys));
    for (size_t i = 0; i < compare->len; i++) {
        taken = taken
                || (compare->runs[i] != run
                    && strcmp(json_text(compare->runs[i], "name"), name) == 0);
    }
    return taken ? mem_printf("%s (%.*s)", name, strchr(id, ':') != NULL ? INT_MAX : 8,
                              id)
                 : mem_strdup(name);
}

static enum err_code add_run(struct compare *compare, const char *text, struct err *err)
{
    json_t *run = NULL;
    enum err_code code = read_run(compare, text, &run, err);
    if (code != ERR_OK) {
        return code;
    }
    json_push(compare->answers, run);
    if (json_object_get(run, "params") == NULL) {
        return err_set(err, ERR_INVALID,
                       json_object_get(run, "matrix") != NULL
                           ? "'%s' is a matrix: compare its cells, or use winnow table"
                           : "'%s' is a sweep: compare its trials",
                       text);
    }
    for (size_t i = 0; i < compare->len; i++) {
        if (strcmp(json_text(compare->runs[i], "run_id"), json_text(run, "run_id"))
            == 0) {
            return err_set(err, ERR_USAGE, "'%s' is given twice", text);
        }
    }
    compare->runs[compare->len++] = run;
    return ERR_OK;
}

/* ---- the objective ---- */

/* That of the search or parent to which the run belongs, or else that of its folds;
 * borrowed. NULL: unknown. */
static const json_t *objective_of(struct compare *compare, const json_t *run)
{
    const char *parent = text_or(json_str(run, "sweep_id"), json_str(run, "parent_id"));
    const json_t *own = json_object_get(run, "subject");
    if (own != NULL || parent == NULL) {
        return own != NULL ? own : json_object_get(run, "folds");
    }
    if (json_object_get(compare->parents, parent) == NULL) {
        AUTO_JSON json_t *args = objective_args(compare->opts, parent);
        json_t *subject = NULL;
        if (look_query(compare->look, "summary", args, &subject, NULL) == ERR_OK) {
            json_put(compare->parents, parent, subject);
        }
    }
    return json_object_get(compare->parents, parent);
}

/* A run that lacks the objective metric gets the mean of its folds, as in `best`, and
 * their summary as `folds`. */
static void add_mean(struct compare *compare, json_t *run)
{
    json_object_del(run, "folds");
    if (json_object_get(run, "children") == NULL) {
        return;
    }
    const char *id = text_or(json_str(run, "best_id"), json_text(run, "run_id"));
    AUTO_JSON json_t *args = objective_args(compare->opts, id);
    AUTO_JSON json_t *summary = NULL;
    json_put_optional(args, "metric", json_str(objective_of(compare, run), "metric"));
    if (look_query(compare->look, "summary", args, &summary, NULL) != ERR_OK
        || json_str(summary, "mean_of") == NULL) {
        return;
    }
    json_t *metrics = json_object_get(run, "metrics");
    const json_t *own = json_object_get(metrics, json_text(summary, "mean_of"));
    if (own == NULL || json_equal(own, json_object_get(summary, "mean"))) {
        json_copy_member(summary, "mean", metrics, json_text(summary, "mean_of"));
        json_put(run, "folds", json_incref(summary));
    }
}

static bool is_guessed(const json_t *objective)
{
    return strcmp(json_text(objective, "metric_source"), "guessed") == 0
           || strcmp(json_text(objective, "goal_source"), "guessed") == 0;
}

static bool any_has_metric(const struct compare *compare, const char *metric)
{
    bool any = false;
    for (size_t i = 0; i < compare->len && !any; i++) {
        any = json_object_get(json_object_get(compare->runs[i], "metrics"), metric)
              != NULL;
    }
    return any;
}

/* The objective of the runs' parents, if it is the same for all. */
static void find_shared_objective(struct compare *compare)
{
    const json_t *first = objective_of(compare, compare->runs[0]);
    bool guessed = false;
    for (size_t i = 0; i < compare->len; i++) {
        const json_t *objective = objective_of(compare, compare->runs[i]);
        if (json_str(objective, "metric") == NULL
            || strcmp(json_text(objective, "goal_source"), "unknown") == 0
            || strcmp(json_text(objective, "metric"), json_text(first, "metric")) != 0
            || strcmp(json_text(objective, "goal"), json_text(first, "goal")) != 0) {
            return;
        }
        /* The guesses about a search have been printed already. */
        guessed = guessed
                  || (is_guessed(objective)
                      && json_object_get(compare->runs[i], "subject") == NULL);
    }
    compare->metric = mem_strdup(json_text(first, "metric"));
    compare->maximize = strcmp(json_text(first, "goal"), "max") == 0;
    if (guessed && any_has_metric(compare, compare->metric)) {
        output_say("* marks the %s '%s' (guessed); change with --goal and --metric",
                   compare->maximize ? "highest" : "lowest", compare->metric);
    }
}

static enum err_code find_objective(struct compare *compare, struct err *err)
{
    const char *metric = compare->opts->values[OPT_METRIC];
    const char *goal = compare->opts->values[OPT_GOAL];
    if (metric != NULL && !any_has_metric(compare, metric)) {
        return err_set(err, ERR_NOTFOUND, "none of the runs has the metric '%s'",
                       metric);
    }
    if (goal != NULL && strcmp(goal, "min") != 0 && strcmp(goal, "max") != 0) {
        return err_set(err, ERR_USAGE, "--goal is '%s', expected min or max", goal);
    }
    if (metric != NULL && goal != NULL) {
        compare->metric = mem_strdup(metric);
        compare->maximize = strcmp(goal, "max") == 0;
        return ERR_OK;
    }
    find_shared_objective(compare);
    if (compare->metric == NULL && (metric != NULL || goal != NULL)) {
        output_say("no value is marked as the best; specify both --metric and --goal");
    }
    return ERR_OK;
}

/* ---- the table ---- */

static bool can_win(const json_t *run)
{
    return !str_list_has(STR_LIT("excluded failed cancelled FAILED KILLED"), ' ',
                         text_or(json_str(run, "state"), json_text(run, "status")));
}

/* Index of the best value; compare->len when there is none. */
static size_t best_of(const struct compare *compare, const char *metric)
{
    size_t best = compare->len;
    double value = 0;
    for (size_t i = 0; i < compare->len; i++) {
        const json_t *metrics = json_object_get(compare->runs[i], "metrics");
        const json_t *item = json_object_get(metrics, metric);
        double here = 0;
        if (item == NULL || json_f64_value(item, &here) != ERR_OK || !isfinite(here)
            || !can_win(compare->runs[i])) {
            continue;
        }
        bool better = compare->maximize ? here > value : here < value;
        if (best == compare->len || better) {
            best = i;
            value = here;
        }
    }
    return best;
}

/* Logged parameters are text, but those of a trial or a best child have types. */
static bool is_same_param(const char *name, const json_t *a, const json_t *b)
{
    AUTO_STRBUF struct strbuf typed = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    const char *text = json_string_value(json_is_string(a) ? a : b);
    const json_t *other = json_is_string(a) ? b : a;
    if (text == NULL) {
        return false;
    }
    json_emit(other, &typed, false);
    struct value x = logged_value_of(name, text);
    struct value y =
        logged_value_of(name, text_or(json_string_value(other), strbuf_cstr(&typed)));
    /* To scikit-learn, 1 is a count and 1.0 a fraction. */
    return value_eq(x, y) && (x.kind == y.kind || !json_is_string(other));
}

/* The row of one name, unless it is a param that is the same everywhere. `mark` is a
 * run whose value is marked. */
static void add_row(struct compare *compare,
                    const char *group,
                    const char *name,
                    bool always,
                    size_t mark)
{
    AUTO_JSON json_t *row = json_object();
    bool differs = always;
    json_t *first = NULL;
    json_put_str(row, "what", group);
    json_put_str(row, "name", name);
    for (size_t i = 0; i < compare->len; i++) {
        const json_t *object = group[0] == '\0'
                                   ? compare->runs[i]
                                   : json_object_get(compare->runs[i], group);
        json_t *value = json_object_get(object, name);
        first = i == 0 ? value : first;
        differs = differs || (value == NULL) != (first == NULL)
                  || (value != NULL && json_equal(value, first) == 0
                      && !(strcmp(group, "params") == 0
                           && is_same_param(name, value, first)));
        const json_t *folds = json_object_get(compare->runs[i], "folds");
        bool is_mean = compare->for_people && strcmp(group, "metrics") == 0
                       && strcmp(json_text(folds, "mean_of"), name) == 0;
        if (value != NULL && (i == mark || is_mean)) {
            AUTO_STRBUF struct strbuf text = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
            if (is_mean) {
                output_mean(folds, &text);
            } else {
                output_cell(value, &text);
            }
            strbuf_adds(&text, i == mark ? "*" : "");
            json_put_str(row, compare->titles[i], strbuf_cstr(&text));
            differs = differs || is_mean;
        } else if (value != NULL) {
            json_put(row, compare->titles[i], json_incref(value));
        }
    }
    if (differs) {
        json_push(compare->rows, json_incref(row));
    } else if (first != NULL
               && !str_list_has(STR_LIT("space " SETUP_PARTS), ' ', group)) {
        json_put(row, "same", json_incref(first));
        json_push(compare->same, json_incref(row));
    }
}

/* System metrics, and repeated parameters that --columns does not name. */
static bool
is_hidden(const struct compare *compare, const json_t *run, const char *metric)
{
    return compare->for_people
           && (!output_is_for_tables(metric)
               || (output_repeats_param(run, metric)
                   && !opt_given(compare->opts, OPT_COLUMNS)));
}

/* A row for every name that any run has in this member, and that is not in `seen`. */
static void add_group(struct compare *compare, const char *group, json_t *seen)
{
    bool metrics = strcmp(group, "metrics") == 0;
    for (size_t i = 0; i < compare->len; i++) {
        const char *name = NULL;
        json_t *value = NULL;
        json_object_foreach(json_object_get(compare->runs[i], group), name, value)
        {
            if (json_object_get(seen, name) == NULL
                && !(metrics && is_hidden(compare, compare->runs[i], name))) {
                json_put_bool(seen, name, true);
                add_row(compare, group, name, metrics && !compare->for_people,
                        compare->len);
            }
        }
    }
}

/* The row of that name, whether it differs or not; borrowed, NULL: none. */
static json_t *find_row(const struct compare *compare, struct str name)
{
    const json_t *lists[] = { compare->rows, compare->same };
    for (size_t l = 0; l < ARRAY_LEN(lists); l++) {
        for (size_t i = 0; i < json_array_size(lists[l]); i++) {
            json_t *row = json_array_get(lists[l], i);
            if (str_eq_c(name, json_text(row, "name"))) {
                return row;
            }
        }
    }
    return NULL;
}

static enum err_code
no_row(const struct compare *compare, struct str name, struct err *err)
{
    size_t rows = json_array_size(compare->rows);
    size_t len = rows + json_array_size(compare->same);
    AUTO_FREE const char **names = mem_alloc_array(len + 1, sizeof *names);
    for (size_t i = 0; i < len; i++) {
        names[i] = json_text(i < rows ? json_array_get(compare->rows, i)
                                      : json_array_get(compare->same, i - rows),
                             "name");
    }
    const char *nearest = str_nearest(name, names, len);
    return err_set(err, ERR_USAGE, "the runs have no '%.*s'%s%s%s", STR_ARG(name),
                   nearest != NULL ? ", did you mean '" : "",
                   nearest != NULL ? nearest : "", nearest != NULL ? "'?" : "");
}

/* What --columns names are rows here: runs stand side by side. */
static enum err_code choose_rows(const struct compare *compare,
                                 const char *wanted,
                                 json_t *rows,
                                 struct err *err)
{
    struct str rest = str_from(wanted);
    struct str name;
    while (str_split_next(&rest, ',', &name)) {
        json_t *row = find_row(compare, str_trim(name));
        if (row == NULL) {
            return no_row(compare, str_trim(name), err);
        }
        json_push(rows, json_incref(row));
    }
    return ERR_OK;
}

static void add_same(const struct compare *compare, struct strbuf *out)
{
    AUTO_FREE char *end = mem_printf(" in all %zu", compare->len);
    struct common_values common;
    common_values_init(&common, output_width(), end);
    for (size_t i = 0; i < json_array_size(compare->same); i++) {
        const json_t *row = json_array_get(compare->same, i);
        common_values_add(&common, json_text(row, "name"), json_object_get(row, "same"),
                          OUTPUT_TEXT);
    }
    common_values_end(&common, out);
}

static enum err_code print_table(const struct compare *compare,
                                 const json_t *rows,
                                 struct strbuf *out,
                                 struct err *err)
{
    struct table_column columns[COMPARE_RUNS_MAX + 1] = { { "name", "", OUTPUT_TEXT,
                                                            TABLE_KEY } };
    AUTO_TABLE struct table table = { .columns = columns,
                                      .columns_len = compare->len + 1,
                                      .width = output_width(),
                                      .omitted_label = "not shown" };
    for (size_t i = 0; i < compare->len; i++) {
        columns[i + 1] = (struct table_column){ compare->titles[i], compare->titles[i],
                                                OUTPUT_TEXT, TABLE_KEY };
    }
    return table_print(&table, rows, out, err);
}

static size_t count_with(const struct compare *compare, const char *key)
{
    size_t count = 0;
    for (size_t i = 0; i < compare->len; i++) {
        count += json_object_get(compare->runs[i], key) != NULL ? 1 : 0;
    }
    return count;
}

/* The shared objective with its best value marked, or else that of each run. */
static void add_objectives(struct compare *compare, json_t *seen)
{
    for (size_t i = 0; i < compare->len; i++) {
        const char *metric =
            text_or(compare->metric,
                    json_str(objective_of(compare, compare->runs[i]), "metric"));
        if (metric != NULL && any_has_metric(compare, metric)
            && json_object_get(seen, metric) == NULL) {
            json_put_bool(seen, metric, true);
            add_row(compare, "metrics", metric, count_with(compare, "subject") > 0,
                    compare->metric != NULL && !compare->has_lucky_run
                        ? best_of(compare, metric)
                        : compare->len);
        }
    }
}

/* Only if all runs have one, since logged runs do not. */
static void add_setups(struct compare *compare)
{
    for (size_t i = 0; i < compare->len; i++) {
        json_t *run = json_array_get(compare->answers, i);
        AUTO_JSON json_t *setup = NULL;
        const char *id = text_or(json_str(run, "best_id"), json_text(run, "run_id"));
        IGNORE_ERR(look_ask(compare->look, "setup", "run", id, &setup, NULL),
                   "then the table has no such rows");
        if (json_object_size(setup) == 0) {
            return;
        }
        json_object_update(run, setup);
    }
    struct str rest = STR_LIT(SETUP_PARTS);
    for (struct str part; str_split_next(&rest, ' ', &part);) {
        AUTO_FREE char *group = mem_strndup(part.ptr, part.len);
        AUTO_JSON json_t *seen = json_object();
        add_group(compare, group, seen);
    }
}

/* People see the objective first, what differs, metrics too, and why a run ended beside
 * how. */
static void add_rows(struct compare *compare)
{
    AUTO_JSON json_t *params = json_object();
    AUTO_JSON json_t *metrics = json_object();
    AUTO_JSON json_t *outline = json_object();
    if (compare->for_people) {
        add_objectives(compare, metrics);
    }
    add_row(compare, "", "best run", false, compare->len);
    add_row(compare, "", "state", false, compare->len);
    if (compare->for_people) {
        add_row(compare, "", "cause", false, compare->len);
    }
    add_row(compare, "", "status", false, compare->len);
    add_row(compare, "", "excluded", false, compare->len);
    add_group(compare, "params", params);
    add_group(compare, "metrics", metrics);
    if (!compare->for_people && count_with(compare, "folds") > 0) {
        add_row(compare, "folds", "folds", true, compare->len);
        add_row(compare, "folds", "spread", true, compare->len);
    }
    if (count_with(compare, "subject") == compare->len) {
        add_group(compare, "trials", outline);
        add_group(compare, "space", outline);
    }
    add_setups(compare);
}

static enum err_code print(const struct compare *compare,
                           const struct opts *opts,
                           enum output_format format,
                           int *status_out,
                           struct err *err)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(TABLE_BYTES_MAX);
    const char *wanted = opts->values[OPT_COLUMNS];
    AUTO_JSON json_t *rows = wanted == NULL ? json_incref(compare->rows) : json_array();
    if (wanted != NULL && choose_rows(compare, wanted, rows, err) != ERR_OK) {
        return err->code;
    }
    if (format != OUTPUT_TABLE) {
        struct output_column columns[COMPARE_RUNS_MAX + 1] = { { "name", "",
                                                                 OUTPUT_TEXT } };
        for (size_t i = 0; i < compare->len; i++) {
            columns[i + 1].path = compare->titles[i];
            columns[i + 1].title = compare->titles[i];
        }
        output_rows(rows, columns, compare->len + 1, format, 0, &out);
        *status_out = output_flush_as(&out, format);
        return ERR_OK;
    }
    if (wanted == NULL) {
        add_same(compare, &out);
    }
    if (print_table(compare, rows, &out, err) != ERR_OK) {
        return err->code;
    }
    struct pager pager;
    pager_init(&pager, opt_given(opts, OPT_QUIET));
    IGNORE_ERR(pager_add(&pager, &out), "it is all there is");
    *status_out = pager_end(&pager);
    return ERR_OK;
}

/* A better value on other data says nothing about the parameters. */
static void warn_of_other_data(const struct compare *compare)
{
    AUTO_JSON json_t *hashes = json_object();
    for (size_t i = 0; i < compare->len; i++) {
        AUTO_JSON json_t *found = NULL;
        struct err ignored = {};
        IGNORE_ERR(look_ask(compare->look, "lineage", "run",
                            json_text(compare->runs[i], "run_id"), &found, &ignored),
                   "then no data is known");
        const json_t *rows = json_object_get(
            json_array_get(json_object_get(found, "subjects"), 0), "upstream");
        for (size_t k = 0; k < json_array_size(rows); k++) {
            const json_t *row = json_array_get(rows, k);
            const char *name = json_text(row, "name");
            const char *hash = json_str(row, "hash");
            if (hash == NULL || json_int(row, "depth") != 1) {
                continue;
            }
            if (strcmp(text_or(json_str(hashes, name), hash), hash) != 0) {
                output_say("warning: the runs used different versions of input '%s' "
                           "(%.8s and %.8s)",
                           name, json_text(hashes, name), hash);
                return;
            }
            json_put_str(hashes, name, hash);
        }
    }
}

static int cmd_compare(const struct opts *opts)
{
    struct compare compare = { .opts = opts,
                               .parents = json_object(),
                               .answers = json_array(),
                               .rows = json_array(),
                               .same = json_array() };
    enum output_format format = OUTPUT_TABLE;
    int status = 0;
    struct err err = {};
    enum err_code code = list_open(opts, &format, &compare.look, &err);
    for (size_t i = 0; i < opts->args_len && code == ERR_OK; i++) {
        code = add_run(&compare, opts->args[i], &err);
    }
    for (size_t i = 0; i < compare.len; i++) {
        compare.titles[i] = title_of(&compare, compare.runs[i], opts->args[i]);
        add_mean(&compare, json_array_get(compare.answers, i));
    }
    compare.for_people = format == OUTPUT_TABLE;
    if (code == ERR_OK && compare.for_people) {
        interrupted_show(compare.answers);
        code = find_objective(&compare, &err);
    } else if (code == ERR_OK
               && count_with(&compare, "subject") + count_with(&compare, "folds")
                      == 0) {
        opt_warn_unused(
            opts, OPTS(OPT_METRIC, OPT_GOAL),
            "on single runs in JSON, CSV and TSV, which mark no best value");
    }
    if (code == ERR_OK) {
        warn_of_other_data(&compare);
        add_rows(&compare);
        code = print(&compare, opts, format, &status, &err);
    }
    compare_fini(&compare);
    return code == ERR_OK ? status : output_fail(&err);
}

/* clang-format off */
const struct verb cli_compare = {
    .name = "compare", .fn = cmd_compare, .args = "RUN RUN…", .args_min = 2,
    .args_max = COMPARE_RUNS_MAX, .options = OPTS(QUERY_OPTIONS, OPT_METRIC, OPT_GOAL, LIST_OPTIONS),
    .says = { { OPT_QUIET, LIST_QUIET }, GOAL_HELP },
    .summary = "Compare the parameters and metrics of runs side by side",
    .text = "The objective comes first, and its best value is marked with *. A sweep, an\n"
            "experiment or a parent whose children vary parameters is represented by its best\n"
            "run; trial counts and search spaces follow where they differ. A parent of folds\n"
            "is represented by their mean and standard deviation. Metrics are read as in\n"
            "`winnow table`. Arguments, config values, files and libraries that differ come last.\n\n"
            REF_TEXT,
    .example = "  winnow compare last/3 last/17\n"
               "  winnow compare study-a study-b --metric auc --goal max\n",
};
/* clang-format on */
