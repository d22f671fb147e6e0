/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_report.c – `winnow report`: saves a sweep as one HTML file that works offline. */
#include "cli/io/io.h"

#include <string.h>
#include <unistd.h>

#include "base/sys/fsx.h"
#include "cli/io/option_readers.h"
#include "cli/io/output.h"
#include "cli/results/query.h"
#include "client/reports/html_report.h"

static int cmd_report(const struct opts *opts)
{
    AUTO_TABLE_REQUEST struct table_request table = { .ref = NULL };
    const char *path =
        opt_given(opts, OPT_OUTPUT) ? opts->values[OPT_OUTPUT] : "report.html";
    bool to_stdout = strcmp(path, "-") == 0;
    AUTO_STRBUF struct strbuf page = STRBUF_INIT(HTML_REPORT_BYTES_MAX);
    AUTO_LOOK struct look *look = NULL;
    struct where where;
    struct err err = {};
    where_resolve(opts, &where);
    if (table_request_read(opts, results_sweep_arg(opts), &table, &err) != ERR_OK
        || look_open(&where, &look, &err) != ERR_OK) {
        return output_fail(&err);
    }
    AUTO_JSON json_t *args = objective_args(opts, table.ref);
    json_decref(objective_announce(opts, look, table.ref, OBJECTIVE_RANKING));
    if (html_report(look, args, table.options, &page, &err) != ERR_OK) {
        return output_fail(&err);
    }
    enum err_code code = to_stdout
                             ? fsx_write_all(STDOUT_FILENO, page.ptr, page.len, &err)
                             : fsx_write_output(path, page.ptr, page.len, &err);
    if (code != ERR_OK) {
        return output_fail(&err);
    }
    enum output_format format = OUTPUT_TABLE;
    if (opt_given(opts, OPT_OUTPUT)
        && output_format_get(opts, &format, NULL) == ERR_OK) {
        output_say(
            "wrote HTML to a file named '%s': here -o is the file, not a format; for "
            "data, use `winnow export` or `winnow trials -o %s`",
            path, path);
    } else if (!to_stdout) {
        output_say("wrote %s, which opens in any browser", path);
    }
    return 0;
}

/* clang-format off */
const struct verb cli_report = {
    .name = "report", .fn = cmd_report, .args = "[SWEEP]", .args_max = 1,
    .options = OPTS(QUERY_OPTIONS, OPT_METRIC, OPT_GOAL, OPT_BY, OPT_OVER, OPT_SHOW,
                    OPT_AVERAGE, OPT_BOLD, OPT_DECIMALS, OPT_PERCENT, OPT_SPREAD, OPT_NAMES),
    .says = { { OPT_OUTPUT, "output file (default report.html); - is stdout", "FILE" },
              { OPT_BY, "parameters to compare in the table" }, GOAL_HELP },
    .summary = "Save a sweep as a self-contained HTML report",
    .text = "The report is the sweep's web page, and works offline. It contains up to 20,000\n"
            "trials, the best first, with curves and logs for the best 50 and for 10 failed\n"
            "trials. The options of `winnow table` choose its table and figures.\n\n"
            LOGGED_TEXT REF_TEXT,
    .example = "  winnow report last -o digits.html\n",
};
/* clang-format on */
