/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_check.c – `winnow models check`: evaluates a model version and prints its metrics
 * and which requirements hold. */

#include <math.h>

#include "base/json.h"
#include "base/json_reader.h"
#include "base/printable.h"
#include "cli/io/output.h"
#include "cli/serve/internal.h"
#include "serving/check/check.h"

/* Both versions are evaluated concurrently. */
#define SLOTS 2
/* All conditions hold, but the alias is protected and a request for it is open. */
#define EXIT_AWAITS_APPROVAL 3
#define EXIT_INCONCLUSIVE    3 /* only with --served, which asks for no approval */

/* ---- for people ---- */

static void print_metrics(const struct check *check, struct strbuf *out)
{
    const char *other = check->baseline == BASELINE_OTHER ? check->other.name : "";
    AUTO_FREE char *all = mem_printf("%s on all rows", check->own.name);
    const struct output_column columns[] = { { "metric", "metric", OUTPUT_TEXT },
                                             { "own", check->own.name, OUTPUT_TEXT },
                                             { "interval", "95 % interval",
                                               OUTPUT_TEXT },
                                             { "other", other, OUTPUT_TEXT },
                                             { "all", all, OUTPUT_TEXT } };
    AUTO_JSON json_t *rows = json_array();
    for (enum metric i = 0; i < METRIC_NR; i++) {
        double values[] = { check->own.metrics->values[i],
                            check->baseline == BASELINE_OTHER
                                ? check->other.metrics->values[i]
                                : (double)NAN };
        json_t *row = json_object_with("metric", metric_name(i));
        if (!isnan(values[0])) {
            json_put_f64(row, "own", values[0]);
        }
        const struct metric_interval *interval = &check->own.metrics->intervals[i];
        if (check->served.report != NULL && interval->low < interval->high) {
            AUTO_FREE char *text =
                mem_printf("%.3f to %.3f", interval->low, interval->high);
            json_put_str(row, "interval", text);
        }
        if (!isnan(values[1])) {
            json_put_f64(row, "other", values[1]);
        }
        double alone = check_own_metrics(check)->values[i];
        if (check->all_rows.measured_rows > 0 && !isnan(alone)) {
            json_put_f64(row, "all", alone);
        }
        if (json_object_size(row) > 1) {
            json_push(rows, row);
        } else {
            json_decref(row);
        }
    }
    output_rows(rows, columns, ARRAY_LEN(columns), OUTPUT_TABLE, output_width(), out);
}

/* What was inferred, so that a wrong guess is noticed. */
static void print_task(const struct check *check, struct strbuf *out)
{
    const struct measure_report *report = &check->report;
    AUTO_FREE char *reason = check_task_reason(check);
    strbuf_addf(out, "\ntask: %s (%s)\n", task_name(report->task), reason);
    if (report->task == TASK_CLASSIFICATION) {
        strbuf_addf(out, "%s predicts %s\n", check->own.name, check->own.form);
        if (check->baseline == BASELINE_OTHER) {
            strbuf_addf(out, "%s predicts %s\n", check->other.name, check->other.form);
        }
        strbuf_adds(out, "positive class: ");
        if (report->pos_label != NULL) {
            printable_add(str_from(report->pos_label), "", out);
            strbuf_adds(out, " (f1 is the macro average over all classes)\n");
        } else {
            strbuf_adds(out,
                        report->is_macro
                            ? "none (macro averages over the classes)\n"
                            : "unknown (for precision and recall, pass --pos-label)\n");
        }
    }
    if (report->task != TASK_ANY
        && (double)report->measured_rows < check->own.metrics->values[METRIC_ROWS]) {
        strbuf_addf(out, "measured rows: %zu (%s)\n", report->measured_rows,
                    check->baseline == BASELINE_OTHER
                        ? "those that neither version rejects"
                        : "without the rejected ones");
    }
}

static void print_windows(const struct check *check, struct strbuf *out)
{
    static const struct output_column columns[] = {
        { "start", "window", OUTPUT_TIME },
        { "length", "length", OUTPUT_SPAN },
        { "rows_seen", "rows", OUTPUT_TEXT },
        { "rows_sampled", "sampled", OUTPUT_TEXT },
        { "rows_labelled", "labelled", OUTPUT_TEXT },
        { "label_coverage", "coverage", OUTPUT_TEXT },
    };
    const struct labels *labels = &check->served.labels;
    output_rows(json_object_get(check->served.report, "windows"), columns,
                ARRAY_LEN(columns), OUTPUT_TABLE, output_width(), out);
    strbuf_addf(out,
                "\nlabels: %zu rows, %zu not in the sample, %zu empty, %zu duplicate, "
                "%zu conflicting\n\n",
                labels->read, labels->unknown, labels->empty, labels->duplicate,
                labels->conflicting);
}

static void print_warnings(const json_t *warnings)
{
    for (size_t i = 0; i < json_array_size(warnings); i++) {
        output_say("%s", json_string_value(json_array_get(warnings, i)));
    }
}

static void print_notes(const struct check *check, bool quiet)
{
    const char *runtime = json_text(check->own.summary, "runtime");
    const char *other = json_text(check->other.summary, "runtime");
    if (!quiet && check->own.summary != NULL) {
        output_say("runtime: %s", runtime);
    }
    if (!quiet && check->baseline == BASELINE_OTHER && strcmp(runtime, other) != 0) {
        output_say("runtime of %s: %s", check->other.name, other);
    }
    print_warnings(check->report.warnings);
}

static void print_text(const struct check *check, struct strbuf *out)
{
    if (check->served.report != NULL) {
        print_windows(check, out);
    }
    print_metrics(check, out);
    print_task(check, out);
    if (check->conditions.len > 0) {
        strbuf_addc(out, '\n');
    }
    for (size_t i = 0; i < check->conditions.len; i++) {
        const struct condition *condition = &check->conditions.ptr[i];
        const char *result = condition->is_inconclusive ? "inconclusive"
                             : condition->holds         ? "passed"
                                                        : "failed";
        strbuf_addf(out, "%s  %s\n", condition->is_waived ? "waived" : result,
                    requirement_text(condition->requirement));
    }
    if (check->baseline == BASELINE_ITSELF) {
        strbuf_addf(out, "comparisons with '%s' are waived, because it is %s itself\n",
                    check->other_name, check->own.name);
    }
    AUTO_FREE char *alias = check_alias_text(check);
    if (alias != NULL) {
        strbuf_addf(out, "%s\n", alias);
    }
}

/* ---- for programs ---- */

/* Scripts select the first release's CSV columns by position, so these follow them. */
static void move_new_columns_last(json_t *object)
{
    static const char *const paths[][2] = {
        { "metrics", "precision" },   { "metrics", "recall" },
        { "metrics", "roc_auc" },     { "metrics", "average_precision" },
        { NULL, "predictions" },      { NULL, "runtime" },
        { "against", "predictions" }, { "against", "runtime" },
        { NULL, "intervals" },
    };
    for (size_t i = 0; i < ARRAY_LEN(paths); i++) {
        const char *head = paths[i][0];
        const char *key = paths[i][1];
        json_t *parent = head != NULL ? json_object_get(object, head) : object;
        json_t *value = json_incref(json_object_get(parent, key));
        AUTO_FREE char *column =
            head != NULL ? mem_printf("%s.%s", head, key) : mem_strdup(key);
        if (value != NULL) {
            IGNORE_ERR(json_object_del(parent, key), "the key exists");
            json_put(object, column, value);
        }
    }
}

static void
print_object(const struct check *check, enum output_format format, struct strbuf *out)
{
    AUTO_JSON json_t *object = check_json(check);
    if (format != OUTPUT_JSON) {
        move_new_columns_last(object);
    }
    output_object(object, format, out);
}

/* ---- the command ---- */

static enum err_code
read_served(const struct opts *opts, struct check_config *config, struct err *err)
{
    if (opt_given(opts, OPT_DATA) || opt_given(opts, OPT_ALIAS)) {
        return err_set(err, ERR_USAGE,
                       "models check: --data and --alias belong to a check on held-out "
                       "data; --served takes --labels and --id, and moves no alias");
    }
    config->data = opts->values[OPT_LABELS];
    config->id = opts->values[OPT_ID];
    if (config->data == NULL
        || num_parse_duration_ms(str_from(opts->values[OPT_SERVED]), &config->served_ms)
               != ERR_OK
        || config->served_ms == 0) {
        return err_set(err, ERR_USAGE,
                       "models check: late labels need --served with a period, such as "
                       "30d, and --labels FILE");
    }
    return ERR_OK;
}

static enum err_code
require_options(const struct opts *opts, struct check_config *config, struct err *err)
{
    if (opt_given(opts, OPT_SERVED) || opt_given(opts, OPT_LABELS)
        || opt_given(opts, OPT_ID)) {
        return read_served(opts, config, err);
    }
    if (!opt_given(opts, OPT_DATA)) {
        return err_set(err, ERR_USAGE,
                       "models check: expected --data FILE with labelled rows");
    }
    if (opt_given(opts, OPT_ALIAS) && !opt_given(opts, OPT_REQUIRE)) {
        return err_set(err, ERR_USAGE,
                       "models check: --alias needs --require, the condition for "
                       "moving the alias");
    }
    return ERR_OK;
}

static enum err_code
run_check(struct check *check, const struct opts *opts, struct err *err)
{
    struct check_waiter *waiter = check->config.ctx;
    struct cluster cluster = { .slots = SLOTS, .web = OPT_HTTP };
    enum err_code code = require_options(opts, &check->config, err);
    code = code == ERR_OK ? check_prepare(check, err) : code;
    if (code == ERR_OK
        && (check->config.served_ms == 0 || check->baseline == BASELINE_OTHER)) {
        code = cluster_open(&cluster, opts, &waiter->where, err);
    }
    if (code == ERR_OK) {
        check_wait_defer_signals();
        code = check_evaluate(check, cluster.is_remote, err);
    }
    /* An interrupted check must not move the alias. */
    if (code == ERR_OK && check_wait_is_interrupted()) {
        code = err_set(err, ERR_STATE, "interrupted");
    }
    code = code == ERR_OK ? check_record(check, err) : code;
    cluster_close(&cluster);
    return code;
}

static int exit_status(const struct check *check)
{
    if (check->request != NULL) {
        return strcmp(json_text(check->request, "state"), "open") == 0
                   ? EXIT_AWAITS_APPROVAL
                   : 1;
    }
    bool is_inconclusive = false;
    for (size_t i = 0; i < check->conditions.len; i++) {
        const struct condition *condition = &check->conditions.ptr[i];
        if (!condition->holds && !condition->is_inconclusive) {
            return 1;
        }
        is_inconclusive |= condition->is_inconclusive;
    }
    if (is_inconclusive) {
        return EXIT_INCONCLUSIVE;
    }
    return check->conditions.len > 0 && !check->passed ? 1 : 0;
}

int cmd_check(const struct opts *opts)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    AUTO_JSON json_t *forwarded = check_options_forward(opts);
    struct evaluate_options options = { .params = NULL };
    const char *requirements[OPT_REPEATS_MAX] = { NULL };
    struct check_waiter waiter = { .quiet = opt_given(opts, OPT_QUIET) };
    struct check check = { .config = { .where = &waiter.where,
                                       .version = opts->args[1],
                                       .against = opts->values[OPT_AGAINST],
                                       .alias = opts->values[OPT_ALIAS],
                                       .data = opts->values[OPT_DATA],
                                       .label = opts->values[OPT_LABEL],
                                       .env = opts->values[OPT_ENV],
                                       .requirements = requirements,
                                       .options = &options,
                                       .forwarded = forwarded,
                                       .wait = check_wait,
                                       .ctx = &waiter } };
    enum output_format format = OUTPUT_TABLE;
    struct err err = {};
    where_resolve(opts, &waiter.where);
    for (size_t i = 0; i < opts->repeats_len; i++) {
        if (opts->repeats[i].id == OPT_REQUIRE) {
            requirements[check.config.requirements_len++] = opts->repeats[i].value;
        }
    }
    enum err_code code = output_format_get(opts, &format, &err);
    code = code == ERR_OK ? check_options_read(opts, &options, &err) : code;
    code = code == ERR_OK ? run_check(&check, opts, &err) : code;
    print_warnings(check.served.labels.warnings); /* they may explain an error */
    if (code == ERR_OK) {
        print_notes(&check, opt_given(opts, OPT_QUIET));
    }
    if (code == ERR_OK && format == OUTPUT_TABLE) {
        print_text(&check, &out);
    } else if (code == ERR_OK) {
        print_object(&check, format, &out);
    }
    int status = code == ERR_OK ? output_flush_as(&out, format) : output_fail(&err);
    status = status == 0 ? exit_status(&check) : status;
    check_fini(&check);
    check_wait_raise_signal();
    return status;
}
