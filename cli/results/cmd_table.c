/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_table.c – `winnow table`: prints means and spreads by methods and datasets. */
#include "base/json_reader.h"
#include "base/sys/environ.h"
#include "cli/io/option_readers.h"
#include "cli/results/query.h"
#include "client/connection/where.h"
#include "core/table/table_text.h"

static json_t *table_args(const struct opts *opts,
                          const struct table_request *request,
                          enum output_format format)
{
    json_t *refs = json_pack("[o]", json_utf8(request->ref));
    json_t *args = json_copy(request->options);
    for (size_t i = 1; i < opts->args_len; i++) {
        json_push(refs, json_utf8(opts->args[i]));
    }
    json_put(args, "of", refs);
    json_put_optional(args, "metric", opts->values[OPT_METRIC]);
    json_put_optional(args, "goal", opts->values[OPT_GOAL]);
    json_put_optional(args, "read", opts->values[OPT_READ]);
    json_put_optional(args, "filter", opts->values[OPT_FILTER]);
    if (format != OUTPUT_TABLE) { /* the caption must describe the exact values */
        json_put_str(args, "percent", "false");
        json_put_str(args, "spread", "std");
    }
    return args;
}

static int print_cells(const json_t *table, enum output_format format)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(SIZE_MAX / 2);
    const json_t *cells = json_object_get(table, "cells");
    const json_t *notes = json_object_get(table, "notes");
    output_say("%s", json_text(table, "caption"));
    for (size_t i = 0; i < json_array_size(notes); i++) {
        output_say("%s", json_string_value(json_array_get(notes, i)));
    }
    if (format == OUTPUT_JSON) {
        output_rows(cells, NULL, 0, format, 0, &out);
    } else {
        table_text_cells(table, format == OUTPUT_CSV ? ',' : '\t', &out);
    }
    return output_flush_as(&out, format);
}

static int cmd_table(const struct opts *opts)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(SIZE_MAX / 2);
    AUTO_TABLE_REQUEST struct table_request request = { .ref = NULL };
    AUTO_JSON json_t *table = NULL;
    AUTO_LOOK struct look *look = NULL;
    const char *name = text_or(opts->values[OPT_OUTPUT], "table");
    bool is_latex = str_list_has(STR_LIT("latex tex"), ' ', name);
    bool is_markdown = str_list_has(STR_LIT("markdown md"), ' ', name);
    enum output_format format = OUTPUT_TABLE;
    struct err err = {};
    struct where where;
    where_resolve(opts, &where);
    if (!is_latex && !is_markdown && output_format_get(opts, &format, NULL) != ERR_OK) {
        (void)err_set(
            &err, ERR_USAGE,
            "--output is '%s', expected table, json, csv, tsv, markdown or latex",
            name);
    }
    if (err.code != ERR_OK
        || table_request_read(opts, results_sweep_arg(opts), &request, &err) != ERR_OK
        || look_open(&where, &look, &err) != ERR_OK) {
        return output_fail(&err);
    }
    AUTO_JSON json_t *args = table_args(opts, &request, format);
    if (look_query(look, "groups", args, &table, &err) != ERR_OK) {
        return output_fail(&err);
    }
    if (format != OUTPUT_TABLE) {
        opt_warn_unused(opts, OPTS(OPT_AVERAGE), "on data; --over averages its rows");
        return print_cells(table, format);
    }
    if (is_latex || is_markdown) {
        (is_latex ? table_text_latex : table_text_markdown)(table, &out);
        return output_flush(&out);
    }
    table_text_plain(table,
                     output_stdout_is_tty() && environ_nonempty("NO_COLOR") == NULL,
                     output_width(), &out);
    return output_flush_colours(&out);
}

/* clang-format off */
const struct verb cli_table = {
    .name = "table", .fn = cmd_table, .args = "[REF...]", .args_max = OPT_ARGS_MAX,
    .options = OPTS(QUERY_OPTIONS, OPT_BY, OPT_OVER, OPT_SHOW, OPT_METRIC, OPT_GOAL, OPT_READ,
                    OPT_FILTER, OPT_AVERAGE, OPT_BOLD, OPT_DECIMALS, OPT_PERCENT, OPT_SPREAD,
                    OPT_NAMES),
    .says = { { OPT_OUTPUT, "table (default), json, csv, tsv, markdown or latex" },
              { OPT_BY, "parameters to compare; the last gives the columns" }, GOAL_HELP },
    .summary = "Compare methods and datasets by their mean and spread",
    .text = "REF is a sweep, a logged parent or an experiment; the default is the last sweep.\n"
            "Seeds and folds are averaged. In each cell of --by, the other parameters are\n"
            "selected by the objective's mean. Without --by, each configuration is a row.\n"
            "For a matrix, --by defaults to its keys. The `table` section of a sweep file\n"
            "stores these options. With that file as REF, it applies without `winnow run`.\n",
    .example = "  winnow table last --by method,dataset\n"
               "  winnow table paper --average --percent --decimals 1\n"
               "  winnow table last --by method --show test_acc,lr -o latex\n",
};
/* clang-format on */
