/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_try.c – `winnow plan --try`: runs one trial of a sweep in a temporary home, and
 * prints whether its parameters arrived and which metrics were found. */
#include "cli/io/io.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/base.h"
#include "base/json_reader.h"
#include "base/sys/fsx.h"
#include "base/times.h"
#include "cli/cli.h"
#include "cli/io/output.h"
#include "cli/local_run.h"
#include "cli/try/try_text.h"
#include "client/plan/plan.h"
#include "client/project/project.h"
#include "client/project/project_send.h"
#include "package/package.h"

struct try_sweep {
    struct where where;      /* the user's home, for earlier versions of inputs */
    const char *http;        /* --http; NULL: the default */
    struct spec_file file;   /* as the user wrote it */
    struct sweep_spec *spec; /* of that */
    struct try_options options;
    json_t *defaults;
    double *x; /* the point to try */
};

struct try_run {
    const struct try_sweep *sweep;
    struct spec_file single; /* with one trial */
    struct sweep_spec *spec; /* of that */
    struct saved_files *files;
    char *home;
    char *sweep_id;
};

static void try_sweep_fini(struct try_sweep *sweep)
{
    spec_file_fini(&sweep->file);
    sweep_spec_destroy(sweep->spec);
    json_decref(sweep->defaults);
    mem_free(sweep->x);
}

static void try_run_fini(struct try_run *run)
{
    if (run->home != NULL) {
        IGNORE_ERR(fsx_remove_tree(run->home, NULL), "it is a temporary directory");
    }
    saved_files_destroy(run->files);
    spec_file_fini(&run->single);
    sweep_spec_destroy(run->spec);
    mem_free(run->home);
    mem_free(run->sweep_id);
}

static enum err_code
read_file(struct try_sweep *sweep, const struct opts *opts, struct err *err)
{
    where_resolve(opts, &sweep->where);
    if (sweep_option_read(opts, &sweep->file, err) != ERR_OK
        || spec_file_parse(&sweep->file, output_say, &sweep->spec, err) != ERR_OK
        || spec_file_warn(&sweep->file, sweep->spec, true, output_say, err) != ERR_OK
        || inputs_pin(&sweep->file, &sweep->spec, &sweep->where, err) != ERR_OK) {
        return err->code;
    }
    sweep->x = mem_alloc_array(sweep->spec->space->len, sizeof *sweep->x);
    sweep->defaults = try_defaults(sweep->spec, sweep->file.project.folder);
    return try_point(sweep->spec, sweep->defaults, sweep->x, err);
}

static enum err_code make_file(struct try_run *run, const double *x, struct err *err)
{
    const struct spec_file *file = &run->sweep->file;
    AUTO_FREE char *text = NULL;
    run->files = saved_files_create(run->sweep->spec, run->sweep->options.copy);
    if (try_sweep_text(str_from_n(file->text, file->text_len), run->sweep->spec, x,
                       &run->sweep->options, &text, err)
            != ERR_OK
        || spec_file_from_text(text, file->source, file->directory, &run->single, err)
               != ERR_OK) {
        return err->code;
    }
    return spec_file_parse(&run->single, output_say, &run->spec, err);
}

static enum err_code make_home(struct try_run *run, struct err *err)
{
    /* One thread. NOLINTNEXTLINE(concurrency-mt-unsafe) */
    const char *tmp = getenv("TMPDIR");
    AUTO_FREE char *home =
        fsx_path_join(tmp != NULL && tmp[0] == '/' ? tmp : "/tmp", "winnow-try-XXXXXX");
    if (mkdtemp(home) == NULL) {
        return err_set_errno(err, errno, "cannot create the directory '%s'", home);
    }
    run->home = mem_take(&home);
    return option_reads_watch(run->home, err);
}

/* An earlier version of an input exists only in the user's home. */
static enum err_code
bring_inputs(struct try_run *run, const char *blobs, struct err *err)
{
    const struct where temporary = { .home = run->home };
    AUTO_FREE char *stored = fsx_path_join(run->sweep->where.home, BLOB_FOLDER);
    for (size_t i = 0; i < run->spec->inputs.len; i++) {
        const char *hash = run->spec->inputs.ptr[i].blob;
        struct blob_hash blob;
        struct data_version copy;
        if (hash != NULL && blob_hash_parse(str_from(hash), &blob)) {
            AUTO_FREE char *from = blob_path(stored, &blob);
            IGNORE_ERR(data_store(from, blobs, &copy, err), "then its path is packed");
        }
    }
    return inputs_send(&temporary, &run->single, run->spec, err);
}

/* Returns the exit status. There is a trial to report if `sweep_id` is set afterwards.
 */
static int run_trial(struct try_run *run, struct err *err)
{
    AUTO_SENT_PROJECT struct sent_project sent = { .diff = { "" } };
    AUTO_FREE char *blobs = fsx_path_join(run->home, BLOB_FOLDER);
    struct local_run_config config = {
        .home = run->home,
        .http = run->sweep->http,
        .quiet = true,
        .file = &run->single,
        .spec = run->spec,
        .origin = &sent.origin,
        .once = true,
        .observer = saved_files_observer(run->files),
        .sweep_id_out = &run->sweep_id,
    };
    /* As in `run`, a project from git or an archive, or a part of one, is packaged. */
    run->single.is_local = true;
    bool packs = run->single.project.scratch != NULL || run->spec->code_len > 0;
    if (bring_inputs(run, blobs, err) != ERR_OK
        || (packs
            && project_pack(&run->single, run->spec, blobs, NULL, &sent, err)
                   != ERR_OK)) {
        return output_fail(err);
    }
    const char *limit = run->sweep->options.limit;
    output_say("running one trial%s%s; press Ctrl-C to stop it",
               limit != NULL ? " for at most " : "", limit != NULL ? limit : "");
    return local_run(&config);
}

/* Runs the point x, and returns the exit status. *report_out is set if the trial ran.
 */
static int
run_point(const struct try_sweep *sweep, const double *x, json_t **report_out)
{
    CLEANUP(try_run_fini) struct try_run run = { .sweep = sweep };
    struct err err = { 0 };
    if (make_file(&run, x, &err) != ERR_OK || make_home(&run, &err) != ERR_OK) {
        return output_fail(&err);
    }
    int status = run_trial(&run, &err);
    if (run.sweep_id == NULL) {
        return status;
    }
    AUTO_JSON json_t *report = json_object();
    const struct try_source source = { .original = sweep->spec,
                                       .spec = run.spec,
                                       .home = run.home,
                                       .sweep_id = run.sweep_id,
                                       .defaults = sweep->defaults,
                                       .files = run.files };
    if (try_report(&source, report, &err) != ERR_OK) {
        return output_fail(&err);
    }
    *report_out = mem_take(&report);
    return status;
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
    *status = run_point(sweep, x, &second);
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

enum err_code
try_draft(const char *text, const char *limit, json_t **report_out, struct err *err)
{
    CLEANUP(try_sweep_fini)
    struct try_sweep sweep = { .http = "127.0.0.1:0",
                               .options = { .limit = limit, .copy = true } };
    AUTO_FREE char *here = NULL;
    AUTO_JSON json_t *report = NULL;
    where_resolve(&(struct opts){ .args_len = 0 }, &sweep.where);
    if (fsx_real_path(".", &here, err) != ERR_OK
        || spec_file_from_text(text, "sweep.yaml", here, &sweep.file, err) != ERR_OK
        || spec_file_parse(&sweep.file, output_say, &sweep.spec, err) != ERR_OK) {
        return err->code;
    }
    sweep.x = mem_alloc_array(sweep.spec->space->len, sizeof *sweep.x);
    if (try_point(sweep.spec, NULL, sweep.x, err) != ERR_OK) {
        return err->code;
    }
    (void)run_point(&sweep, sweep.x, &report);
    if (report == NULL || strcmp(json_text(report, "end"), "failed") == 0) {
        if (report != NULL) {
            AUTO_STRBUF struct strbuf out = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
            try_print(report, &out);
            (void)fputs(strbuf_cstr(&out), stderr);
        }
        return err_set(err, ERR_STATE,
                       "the trial failed in a copy of this directory; if the command "
                       "works here, omit --try");
    }
    if (strcmp(json_text(report, "end"), "ended") == 0) {
        *report_out = mem_take(&report);
    }
    return ERR_OK;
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
    struct err err = { 0 };
    if (output_format_get(opts, &format, &err) != ERR_OK
        || read_file(&sweep, opts, &err) != ERR_OK) {
        return output_fail(&err);
    }
    sweep.options.limit = choose_limit(opts, sweep.spec);
    int status = run_point(&sweep, sweep.x, &report);
    if (report == NULL) {
        return status;
    }
    status = mark_scaled(&sweep, json_object_get(report, "delivery"), status);
    return print_report(report, format, status);
}
