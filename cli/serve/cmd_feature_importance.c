/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_feature_importance.c – `winnow models importance`. */

#include "base/json_reader.h"
#include "cli/io/output.h"
#include "cli/serve/internal.h"

static void
print_rows(const json_t *result, enum output_format format, struct strbuf *out)
{
    static const struct output_column columns[] = {
        { "name", "column", OUTPUT_TEXT },
        { "importance", "importance", OUTPUT_TEXT },
        { "standard_error", "standard error", OUTPUT_TEXT },
        { "rejected", "rejected", OUTPUT_RARE },
        { "note", "note", OUTPUT_TEXT },
    };
    const json_t *rows = json_object_get(result, "columns");
    AUTO_JSON json_t *shown = json_array(); /* without nulls */
    for (size_t i = 0; i < json_array_size(rows); i++) {
        json_t *row = json_object();
        for (size_t k = 0; k < ARRAY_LEN(columns); k++) {
            json_copy_member(json_array_get(rows, i), columns[k].path, row,
                             columns[k].path);
        }
        json_push(shown, row);
    }
    output_rows(format == OUTPUT_TABLE ? shown : rows, columns, ARRAY_LEN(columns),
                format, output_width(), out);
    if (format != OUTPUT_TABLE) {
        return;
    }
    strbuf_addf(
        out,
        "\nimportance: mean %s of %s (%.6g unshuffled) in %lld shuffles\n"
        "task: %s (%s); the model predicts %s\nlabel: %s\nrows: %lld of %lld%s\n",
        json_flag(result, "lower_is_better") ? "increase" : "decrease",
        json_text(result, "metric"), json_num(result, "baseline"),
        json_int(result, "repeats"), json_text(result, "task"),
        json_text(result, "task_reason"), json_text(result, "predictions"),
        json_text(result, "label"), json_int(result, "rows"),
        json_int(result, "file_rows"),
        json_flag(result, "sampled") ? " (a random sample; see --max-rows)" : "");
}

static enum err_code
run(struct check *check, const struct opts *opts, json_t **out, struct err *err)
{
    struct check_waiter *waiter = check->config.ctx;
    struct cluster cluster = { .slots = 1, .web = OPT_HTTP };
    if (!opt_given(opts, OPT_DATA)) {
        return err_set(err, ERR_USAGE,
                       "models importance: expected --data FILE with labelled rows");
    }
    enum err_code code = check_prepare(check, err);
    code = code == ERR_OK ? cluster_open(&cluster, opts, &waiter->where, err) : code;
    if (code == ERR_OK) {
        check_wait_defer_signals();
        code = importance_run(check, cluster.is_remote, out, err);
    }
    cluster_close(&cluster);
    return code;
}

int cmd_feature_importance(const struct opts *opts)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(SIZE_MAX / 2);
    AUTO_JSON json_t *forwarded = check_options_forward(opts);
    AUTO_JSON json_t *result = NULL;
    struct evaluate_options options = { .params = NULL };
    struct permutation_options permutation;
    struct check_waiter waiter = { .quiet = opt_given(opts, OPT_QUIET) };
    struct check check = { .config = { .where = &waiter.where,
                                       .version = opts->args[1],
                                       .data = opts->values[OPT_DATA],
                                       .label = opts->values[OPT_LABEL],
                                       .env = opts->values[OPT_ENV],
                                       .options = &options,
                                       .forwarded = forwarded,
                                       .wait = check_wait,
                                       .ctx = &waiter } };
    enum output_format format = OUTPUT_TABLE;
    struct err err = {};
    where_resolve(opts, &waiter.where);
    if (!opt_given(opts, OPT_REPEATS)) { /* it tells the trial what to compute */
        json_push(forwarded, json_utf8("--repeats=5"));
    }
    enum err_code code = output_format_get(opts, &format, &err);
    code = code == ERR_OK
               ? check_options_permutation(opts, &options, &permutation, &err)
               : code;
    code = code == ERR_OK ? run(&check, opts, &result, &err) : code;
    const json_t *warnings = json_object_get(result, "warnings");
    for (size_t i = 0; i < json_array_size(warnings); i++) {
        output_say("%s", json_string_value(json_array_get(warnings, i)));
    }
    if (code == ERR_OK && format == OUTPUT_JSON) {
        output_object(result, format, &out);
    } else if (code == ERR_OK) {
        print_rows(result, format, &out);
    }
    int status = code == ERR_OK ? output_flush_as(&out, format) : output_fail(&err);
    check_fini(&check);
    check_wait_raise_signal();
    return status;
}
