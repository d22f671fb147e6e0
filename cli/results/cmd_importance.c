/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_importance.c – `winnow importance`: prints the results of the queries
 * `importance` and `effects`. */
#include <math.h>

#include "base/base.h"
#include "base/json_reader.h"
#include "cli/io/io.h"
#include "cli/io/option_readers.h"
#include "cli/results/query.h"

/* Weaker interactions appear only in -o json. */
#define PAIR_SHARE_MIN 0.02
/* Smaller shares are not marked as uncertain. */
#define UNCERTAIN_SHARE_MIN 0.1
/* With fewer trials the best tenth, which --fast describes, is mostly chance. */
#define FAST_TRIALS_MIN 200

static const struct output_column share_columns[] = {
    { "parameter", "parameter", OUTPUT_TEXT },
    { "share", "importance", OUTPUT_TEXT },
    { "about", "90 % interval", OUTPUT_TEXT },
    { "note", "", OUTPUT_TEXT },
};

static const struct output_column row_columns[] = {
    { "parameter", "parameter", OUTPUT_TEXT },
    { "importance", "importance", OUTPUT_TEXT },
    { "by_objective.*", "", OUTPUT_TEXT },
};

static int percent(double share)
{
    return (int)lrint(fmax(share, 0) * 100);
}

static void put_share(json_t *row, double share)
{
    AUTO_FREE char *text = share > 0 && share < 0.01
                               ? mem_strdup("<1 %")
                               : mem_printf("%d %%", percent(share));
    json_put_str(row, "share", text);
}

/* Notes the condition of a parameter, its uncertainty, or why it has no share. */
static void put_note(json_t *row, const json_t *from)
{
    const char *when = json_text(from, "when");
    const char *reason = json_text(from, "reason");
    bool uncertain = json_object_get(from, "low") != NULL
                     && json_object_get(from, "important") == NULL
                     && json_num(from, "importance") >= UNCERTAIN_SHARE_MIN;
    AUTO_FREE char *some =
        when[0] != '\0'
            ? mem_printf("%sof the %d trials when %s", uncertain ? "uncertain; " : "",
                         (int)json_num(from, "trials"), when)
            : NULL;
    if (reason[0] != '\0') {
        json_put_str(row, "note", reason);
    } else if (some != NULL) {
        json_put_str(row, "note", some);
    } else if (json_flag(from, "negligible")) {
        json_put_str(row, "note", "little or no effect");
    } else if (uncertain) {
        json_put_str(row, "note",
                     json_num(from, "low") >= UNCERTAIN_SHARE_MIN
                         ? "uncertain: based on few trials"
                         : "uncertain: may have no effect");
    }
}

/* A table row for each parameter. */
static json_t *rows_of(const json_t *response)
{
    json_t *rows = json_array();
    size_t i = 0;
    const json_t *from = NULL;
    json_array_foreach(json_object_get(response, "parameters"), i, from)
    {
        json_t *row = json_object_with("parameter", json_text(from, "parameter"));
        if (json_is_number(json_object_get(from, "importance"))) {
            put_share(row, json_num(from, "importance"));
        }
        if (json_object_get(from, "high") != NULL) {
            AUTO_FREE char *about =
                mem_printf("%d to %d %%", percent(json_num(from, "low")),
                           percent(json_num(from, "high")));
            json_put_str(row, "about", about);
        }
        put_note(row, from);
        json_push(rows, row);
    }
    return rows;
}

/* The response lists an interaction under both parameters; the table has it once. */
static void add_pairs(json_t *rows, const json_t *response)
{
    const json_t *params = json_object_get(response, "parameters");
    for (size_t i = 0; i < json_array_size(params); i++) {
        const json_t *a = json_array_get(params, i);
        const json_t *with = json_object_get(a, "with");
        for (size_t j = i + 1; j < json_array_size(params); j++) {
            const char *b = json_text(json_array_get(params, j), "parameter");
            double share = json_num(with, b);
            if (share >= PAIR_SHARE_MIN) {
                AUTO_FREE char *name =
                    mem_printf("%s with %s", json_text(a, "parameter"), b);
                json_t *row = json_object_with("parameter", name);
                put_share(row, share);
                json_put_str(row, "note", "interaction");
                json_push(rows, row);
            }
        }
    }
}

static void add_rest(json_t *rows, const json_t *response)
{
    double rest = json_num(response, "rest");
    if (rest >= PAIR_SHARE_MIN) {
        json_t *row = json_object_with("parameter", "the rest");
        put_share(row, rest);
        json_put_str(row, "note", "other interactions");
        json_push(rows, row);
    }
}

static void print_counts(const json_t *response, struct strbuf *out)
{
    int counted = (int)json_num(response, "counted");
    int diverged = (int)json_num(response, "diverged");
    int missing = (int)json_num(response, "missing");
    int unfinished = (int)json_num(response, "unfinished") - missing;
    int sample = (int)json_num(response, "sample");
    strbuf_addf(out,
                "\n"
                "based on %d of %d trials",
                counted, (int)json_num(response, "trials"));
    if (sample > 0) {
        strbuf_addf(out, ", of which %d were sampled", sample);
    }
    if (json_num(response, "stopped") > 0) {
        strbuf_addf(out, "; %d were pruned and use a forecast",
                    (int)json_num(response, "stopped"));
    }
    if (unfinished > 0) {
        strbuf_addf(out, "; %d did not finish", unfinished);
    }
    if (json_int(response, "excluded") > 0) {
        strbuf_addf(out, "; %lld excluded", json_int(response, "excluded"));
    }
    if (json_int(response, "copies") > 0) {
        strbuf_addf(out, "; %lld are copies", json_int(response, "copies"));
    }
    if (missing > 0) {
        strbuf_addf(out, "; %d without a value", missing);
    }
    if (diverged > 0) {
        strbuf_addf(out, "; %d diverged or far off the others (winnow failures)",
                    diverged);
    }
    strbuf_addc(out, '\n');
    if (strcmp(json_text(response, "method"), "fast") == 0) {
        strbuf_adds(out, "--fast shows what the best tenth of the trials have in "
                         "common; omit it to measure effects on the objective.\n");
    }
}

static void print_grid(const json_t *response, struct strbuf *out)
{
    AUTO_JSON json_t *rows = json_array();
    const char *name = NULL;
    json_t *share = NULL;
    json_object_foreach(json_object_get(response, "grid"), name, share)
    {
        json_t *row = json_object_with("parameter", name);
        put_share(row, json_number_value(share));
        json_push(rows, row);
    }
    if (json_array_size(rows) > 0) {
        strbuf_adds(out,
                    "\nThe trials form a complete grid. These are the shares of the "
                    "variance in its results,\nwhich are too few to rule out noise:\n");
        output_rows(rows, share_columns, ARRAY_LEN(share_columns), OUTPUT_TABLE,
                    output_width(), out);
    }
}

static void print_shares(const json_t *response, bool named, struct strbuf *out)
{
    AUTO_JSON json_t *rows = rows_of(response);
    add_pairs(rows, response);
    add_rest(rows, response);
    if (named) {
        strbuf_adds(out, "objective ");
        output_clean(json_text(response, "metric"), out);
        strbuf_adds(out, ":\n");
    }
    output_rows(rows, share_columns, ARRAY_LEN(share_columns), OUTPUT_TABLE,
                output_width(), out);
    print_counts(response, out);
    print_grid(response, out);
}

static int
print_importance(const json_t *response, bool named, enum output_format format)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(RESULT_BYTES_MAX);
    if (format != OUTPUT_TABLE) {
        output_rows(json_object_get(response, "parameters"), row_columns,
                    ARRAY_LEN(row_columns), format, 0, &out);
        return output_flush_as(&out, format);
    }
    const json_t *results = json_object_get(response, "objectives");
    if (results == NULL) {
        print_shares(response, named, &out);
    }
    for (size_t i = 0; i < json_array_size(results); i++) {
        strbuf_adds(&out, i > 0 ? "\n" : "");
        print_shares(json_array_get(results, i), true, &out);
    }
    return output_flush(&out);
}

/* A row for each cell of a curve or a map. */
static json_t *cells_of(const json_t *response)
{
    const json_t *axes = json_object_get(response, "axes");
    const json_t *means = json_object_get(response, "mean");
    const json_t *counts = json_object_get(response, "count");
    const json_t *last = json_array_get(axes, json_array_size(axes) - 1);
    size_t width = json_array_size(json_object_get(last, "values"));
    json_t *rows = json_array();
    for (size_t i = 0; i < json_array_size(means); i++) {
        json_t *row = json_object();
        json_t *params = json_object();
        for (size_t a = 0; a < json_array_size(axes); a++) {
            const json_t *axis = json_array_get(axes, a);
            size_t at = a + 1 < json_array_size(axes) ? i / width : i % width;
            json_t *value = json_array_get(json_object_get(axis, "values"), at);
            json_put(params, json_text(axis, "parameter"), json_incref(value));
        }
        json_put(row, "params", params);
        json_put(row, "mean", json_incref(json_array_get(means, i)));
        json_put(row, "trials", json_incref(json_array_get(counts, i)));
        json_put_bool(row, "observed", json_flag(response, "observed"));
        json_push(rows, row);
    }
    return rows;
}

static int print_effects(const json_t *response, enum output_format format)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(RESULT_BYTES_MAX);
    AUTO_JSON json_t *rows = cells_of(response);
    const struct output_column columns[] = {
        { "params.*", "", OUTPUT_TEXT },
        { "mean", json_flag(response, "observed") ? "mean result" : "estimated mean",
          OUTPUT_TEXT },
        { "trials", "trials", OUTPUT_TEXT },
    };
    const char *reason = json_text(response, "reason");
    if (reason[0] != '\0') {
        output_say("%s (%d trials)", reason, (int)json_num(response, "trials"));
    }
    if (json_num(response, "objective_count") > 1) {
        output_say("means of '%s'; --metric selects another objective",
                   json_text(response, "metric"));
    }
    if (json_num(response, "stopped") > 0) {
        output_say("%d of the %d trials were pruned and use a forecast",
                   (int)json_num(response, "stopped"),
                   (int)json_num(response, "trials"));
    }
    output_rows(rows, columns, ARRAY_LEN(columns), format, output_width(), &out);
    return output_flush_as(&out, format);
}

static int cmd_importance(const struct opts *opts)
{
    AUTO_JSON json_t *response = NULL;
    enum output_format format = OUTPUT_TABLE;
    struct err err = {};
    bool effects = opts->args_len > 1;
    json_t *args = objective_args(opts, results_sweep_arg(opts));
    if (effects) {
        json_put_str(args, "parameter", opts->args[1]);
    }
    if (opts->args_len > 2) {
        json_put_str(args, "with", opts->args[2]);
    }
    bool named = opt_given(opts, OPT_METRIC);
    if (!effects && opt_given(opts, OPT_FAST)) {
        json_put_str(args, "method", "fast");
    }
    if (results_query(opts, effects ? "effects" : "importance", args, &format,
                      &response, &err)
        != ERR_OK) {
        return output_fail(&err);
    }
    if (strcmp(json_text(response, "method"), "fast") == 0
        && json_num(response, "counted") < FAST_TRIALS_MIN) {
        output_say(
            "--fast often misses the dominant parameter with fewer than %d trials; "
            "run winnow importance without it",
            FAST_TRIALS_MIN);
    }
    return effects ? print_effects(response, format)
                   : print_importance(response, named, format);
}

/* clang-format off */
const struct verb cli_importance = {
    .name = "importance", .fn = cmd_importance, .args = "[SWEEP [PARAMETER [PARAMETER]]]",
    .args_max = 3, .options = OPTS(QUERY_OPTIONS, OPT_FAST, OPT_METRIC, OPT_GOAL),
    .says = { GOAL_HELP },
    .summary = "Show parameter importance, or the effect of a parameter",
    .text = "A parameter's importance is its share of the variation of the objective,\n"
            "averaged over the other parameters. It is shown with a 90 % interval, and\n"
            "interactions of two parameters are listed below. A conditional parameter is\n"
            "assessed among the trials that have it. Pruned trials count with a forecast of\n"
            "their final value. Each objective gets its own table; --metric selects one.\n\n"
            "With one or two PARAMETERs, it lists the mean result for their values. Unless the\n"
            "trials form a complete grid, it is a model's estimate (partial dependence).\n\n"
            LOGGED_TEXT REF_TEXT,
    .example = "  winnow importance last\n"
               "  winnow importance last lr\n"
               "  winnow importance experiment:churn --metric auc\n",
};
/* clang-format on */
