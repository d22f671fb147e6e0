/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_import_mlflow.c – `winnow import --mlflow`. */
#include "cli/io/io.h"

#include "base/json_reader.h"
#include "base/mem.h"
#include "cli/io/output.h"
#include "client/mlflow/import/import_mlflow.h"

int cmd_import_mlflow(const struct opts *opts)
{
    struct err err = {};
    struct where where;
    enum output_format format = OUTPUT_TABLE;
    AUTO_JSON json_t *summary = NULL;
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    AUTO_FREE const char **names =
        mem_alloc_array(opts->repeats_len + 1, sizeof *names);
    for (size_t i = 0; i < opts->repeats_len; i++) {
        names[i] = opts->repeats[i].value;
    }
    for (size_t i = 0; i < opts->args_len; i++) {
        output_say(
            "the argument '%s' has no effect with --mlflow, which copies a store "
            "into the home",
            opts->args[i]);
    }
    where_resolve_home(opts, &where);
    const struct mlflow_import_config config = { .home = where.home,
                                                 .source = opts->values[OPT_MLFLOW],
                                                 .artifacts =
                                                     opts->values[OPT_ARTIFACTS],
                                                 .experiments = names,
                                                 .experiments_len = opts->repeats_len,
                                                 .dry_run =
                                                     opt_given(opts, OPT_DRY_RUN),
                                                 .quiet = opt_given(opts, OPT_QUIET),
                                                 .warn = output_say };
    enum err_code code = output_format_get(opts, &format, &err);
    if (code == ERR_OK && opt_given(opts, OPT_CONNECT)) {
        code = err_set(&err, ERR_USAGE,
                       "import --mlflow does not support --connect: run it on the "
                       "coordinator's machine with --home");
    }
    if (code != ERR_OK || mlflow_import(&config, &summary, &err) != ERR_OK) {
        return output_fail(&err);
    }
    output_object(summary, format, &out);
    int status = output_flush_as(&out, format);
    bool skipped = json_int(summary, "left_out") > 0;
    return status == 0 && skipped ? 1 : status;
}
