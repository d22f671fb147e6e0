/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_import_study.c – `winnow import` of an Optuna storage without a sweep. */
#include "cli/io/io.h"

#include "base/json_reader.h"
#include "cli/io/output.h"
#include "client/mlflow/optuna/copy_study.h"

static enum err_code
check_options(const struct opts *opts, const struct where *where, struct err *err)
{
    if (opt_given(opts, OPT_RELATED) || opt_given(opts, OPT_METRIC)
        || opt_given(opts, OPT_GOAL)) {
        return err_set(err, ERR_USAGE,
                       "import: --related, --metric and --goal need a sweep, as in "
                       "winnow import SWEEP FILE");
    }
    if (opt_given(opts, OPT_EXPERIMENT) || opt_given(opts, OPT_ARTIFACTS)) {
        return err_set(err, ERR_USAGE,
                       "import: --experiment and --artifacts require --mlflow");
    }
    return where->connect != NULL ? err_set(
               err, ERR_USAGE,
               "import: a study cannot be copied over --connect or "
               "WINNOW_CONNECT: run this on the coordinator's machine with --home")
                                  : ERR_OK;
}

static void print_summary(const json_t *summary,
                          const struct where *where,
                          bool dry_run,
                          struct strbuf *out)
{
    const json_t *notes = json_object_get(summary, "notes");
    const char *id = json_text(summary, "id");
    for (size_t i = 0; i < json_array_size(notes); i++) {
        output_say("%s", json_string_value(json_array_get(notes, i)));
    }
    output_clean(json_text(summary, "name"), out);
    strbuf_addf(
        out,
        ": %lld new runs, %lld updated, %lld unchanged (the study and its trials)\n",
        json_int(summary, "runs_new"), json_int(summary, "runs_updated"),
        json_int(summary, "runs_unchanged"));
    if (dry_run) {
        output_say("nothing was written, because of --dry-run");
    } else {
        AUTO_STRBUF struct strbuf options = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
        where_add_options(where, &options);
        output_say("next: winnow best %.8s%s, or trials, importance, plot or report",
                   id, strbuf_cstr(&options));
    }
}

int cmd_import_study(const struct opts *opts)
{
    struct err err = {};
    struct where where;
    enum output_format format = OUTPUT_TABLE;
    AUTO_JSON json_t *summary = NULL;
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    where_resolve(opts, &where);
    const struct mlflow_import_config config = { .home = where.home,
                                                 .source = opts->args[0],
                                                 .dry_run =
                                                     opt_given(opts, OPT_DRY_RUN),
                                                 .quiet = opt_given(opts, OPT_QUIET),
                                                 .warn = output_say };
    if (check_options(opts, &where, &err) != ERR_OK
        || output_format_get(opts, &format, &err) != ERR_OK
        || copy_study(&config, opts->values[OPT_STUDY], &summary, &err) != ERR_OK) {
        return output_fail(&err);
    }
    if (format == OUTPUT_TABLE) {
        print_summary(summary, &where, config.dry_run, &out);
    } else {
        output_object(summary, format, &out);
    }
    int status = output_flush_as(&out, format);
    return status == 0 && json_int(summary, "left_out") > 0 ? 1 : status;
}
