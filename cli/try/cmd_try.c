/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_try.c – `winnow plan --try`: runs one trial of a sweep in a temporary home, and
 * prints whether its parameters arrived and which metrics were found. */
#include "cli/gpu_request.h"
#include "cli/io/io.h"

#include <unistd.h>

#include "base/base.h"
#include "base/json_reader.h"
#include "base/times.h"
#include "cli/cli.h"
#include "cli/io/output.h"
#include "cli/try/try_run.h"
#include "cli/try/try_text.h"
#include "client/project/inputs.h"
#include "client/project/matrix_file.h"
#include "client/project/project_send.h"
#include "client/project/sources.h"
#include "client/project/spec_load.h"
#include "core/spec/spec_continue.h"

static enum err_code
read_file(struct try_sweep *sweep, const struct opts *opts, struct err *err)
{
    where_resolve(opts, &sweep->where);
    if (sweep_option_read(opts, &sweep->file, err) != ERR_OK
        || matrix_file_use_first(&sweep->file, output_say, err) != ERR_OK) {
        return err->code;
    }
    gpu_request_add(&sweep->file,
                    (struct gpu_wish){ .is_local = true, .say = output_say });
    if (sources_pin(&sweep->file, &sweep->where, false, err) != ERR_OK
        || spec_file_parse(&sweep->file, output_say, &sweep->spec, err) != ERR_OK
        || spec_file_warn(&sweep->file, sweep->spec, true, output_say, err) != ERR_OK
        || inputs_pin(&sweep->file, &sweep->spec, &sweep->where, err) != ERR_OK) {
        return err->code;
    }
    if (spec_source_of_files(sweep->spec, 0) != NULL) {
        return err_set(
            err, ERR_USAGE,
            "a trial that continues another needs its stored files, so it cannot be "
            "tried outside a sweep; run the file with --set continue.best=1");
    }
    spec_file_warn_of_checkpoint(&sweep->file, sweep->spec, 0, output_say);
    sweep->x = mem_alloc_array(sweep->spec->space->len, sizeof *sweep->x);
    sweep->defaults = try_defaults(sweep->spec, sweep->file.project.folder);
    return try_point(sweep->spec, sweep->defaults, sweep->x, err);
}

/* Sets *status to that of the second trial, if one is needed. */
static bool is_scaled(const struct try_sweep *sweep, const json_t *row, int *status)
{
    const char *name = json_text(row, "parameter");
    AUTO_FREE double *x = mem_dup(sweep->x, sweep->spec->space->len * sizeof *x);
    AUTO_JSON json_t *second = NULL;
    if (!try_point_move(sweep->spec, name, x)) {
        return try_evidence_is_multiple(row);
    }
    output_say("the program reports another value for '%s'; checking whether that "
               "depends on the given one",
               name);
    *status = try_run_point(sweep, x, &second);
    return try_evidence_changed(row, json_object_get(second, "delivery"));
}

/* Each check may take a trial, so it stops at the first parameter that does not arrive.
 * Returns the exit status of the last trial. */
static int mark_scaled(const struct try_sweep *sweep, json_t *delivery, int status)
{
    for (size_t i = 0; i < json_array_size(delivery) && status <= 1; i++) {
        json_t *row = json_array_get(delivery, i);
        if (try_may_be_scaled(row)) {
            if (!is_scaled(sweep, row, &status)) {
                break;
            }
            json_put_str(row, "status", "scaled");
        }
    }
    return status;
}

static bool has_contradiction(const json_t *report)
{
    const json_t *delivery = json_object_get(report, "delivery");
    for (size_t i = 0; i < json_array_size(delivery); i++) {
        if (strcmp(json_text(json_array_get(delivery, i), "status"), "contradicted")
            == 0) {
            return true;
        }
    }
    return json_object_get(json_object_get(report, "warnings"), "config") != NULL;
}

static int print_report(json_t *report, enum output_format format, int status)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    if (format == OUTPUT_TABLE) {
        try_print(report, &out);
    } else {
        output_object(report, format, &out);
    }
    const json_t *objective = json_object_get(report, "objective");
    bool good = json_flag(objective, "found")
                && strcmp(json_text(report, "end"), "failed") != 0
                && !has_contradiction(report);
    int written = output_flush_as(&out, format);
    return status > 1 ? status : good ? written : 1;
}

/* Without a terminal, nobody is there to stop a long trial. */
static const char *choose_limit(const struct opts *opts, const struct sweep_spec *spec)
{
    if (opt_given(opts, OPT_TIMEOUT)) {
        return opts->values[OPT_TIMEOUT];
    }
    int64_t own = spec->run.time_limit_ms;
    return isatty(STDERR_FILENO) || (own > 0 && own < 60 * MS_PER_S) ? NULL : "60s";
}

int cmd_try(const struct opts *opts)
{
    CLEANUP(try_sweep_fini) struct try_sweep sweep = { .http = opts->values[OPT_HTTP] };
    AUTO_JSON json_t *report = NULL;
    enum output_format format = OUTPUT_TABLE;
    struct err err = {};
    if (output_format_get(opts, &format, &err) != ERR_OK
        || read_file(&sweep, opts, &err) != ERR_OK) {
        return output_fail(&err);
    }
    sweep.options.limit = choose_limit(opts, sweep.spec);
    int status = try_run_point(&sweep, sweep.x, &report);
    if (report == NULL) {
        return status;
    }
    status = mark_scaled(&sweep, json_object_get(report, "delivery"), status);
    return print_report(report, format, status);
}
