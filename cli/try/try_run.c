/* SPDX-License-Identifier: Apache-2.0 */
/* try_run.c – runs one point of a sweep in a temporary home, and reports on it. */
#include "cli/try/try_run.h"

#include "base/base.h"
#include "base/json_reader.h"
#include "base/sys/fsx.h"
#include "cli/io/output.h"
#include "cli/local_run.h"
#include "client/init/init.h"
#include "client/project/inputs.h"
#include "client/project/project_send.h"
#include "core/metric_name.h"
#include "core/spec/input_spec.h"
#include "package/data_hash.h"

#define GPU_SAMPLE_MS 500

struct try_run {
    const struct try_sweep *sweep;
    struct spec_file single; /* with one trial */
    struct sweep_spec *spec; /* of that */
    struct saved_files *files;
    char *home;
    char *sweep_id;
};

void try_sweep_fini(struct try_sweep *sweep)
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

static enum err_code make_file(struct try_run *run, const double *x, struct err *err)
{
    const struct spec_file *file = &run->sweep->file;
    AUTO_FREE char *text = NULL;
    run->files = saved_files_create(run->sweep->spec);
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
    if (try_directory_create(&run->home, err) != ERR_OK) {
        return err->code;
    }
    saved_files_watch(run->files, run->sweep->writes, run->home);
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

/* Likely objectives come first, because the line is cut to the terminal's width. */
static void
describe_progress(const struct where *where, const char *sweep_id, struct strbuf *line)
{
    AUTO_JSON json_t *trials = NULL;
    AUTO_JSON json_t *metrics = NULL;
    struct err err = {};
    if (where_ask(where, "trials", "sweep", sweep_id, &trials, &err) != ERR_OK
        || where_ask(where, "metrics", "run",
                     json_text(json_array_get(trials, 0), "run_id"), &metrics, &err)
               != ERR_OK) {
        return;
    }
    for (int role = METRIC_ROLE_OBJECTIVE; role >= 0; role--) {
        for (size_t i = 0; i < json_array_size(metrics); i++) {
            const json_t *metric = json_array_get(metrics, i);
            const char *key = json_text(metric, "key");
            if (output_is_for_tables(key)
                && (int)metric_role_of(str_from(key)) == role) {
                strbuf_adds(line, line->len > 0 ? ", " : "Ctrl-C continues with: ");
                output_clean(key, line);
                strbuf_addc(line, ' ');
                output_cell(json_object_get(metric, "value"), line);
            }
        }
    }
}

/* Returns the exit status. There is a trial to report if `sweep_id` is set afterwards.
 */
static int run_trial(struct try_run *run, struct err *err)
{
    AUTO_SENT_PROJECT struct sent_project sent = { .diff = { "" } };
    AUTO_FREE char *blobs = fsx_path_join(run->home, BLOB_FOLDER);
    struct local_run_config config = {
        .home = run->home,
        .workers.attachment.http = run->sweep->http,
        .quiet = true,
        .request.file = &run->single,
        .request.spec = run->spec,
        .request.origin = &sent.origin,
        .once = true,
        .describe_progress = describe_progress,
        .workers.attachment.has_pool = run->spec->pools_len > 0,
        .workers.observer = saved_files_observer(run->files),
        .workers.offer.resources.gpus = run->sweep->options.gpu,
        .workers.offer.usage_ms = run->sweep->options.gpu != NULL ? GPU_SAMPLE_MS : 0,
        .sweep_id_out = &run->sweep_id,
    };
    /* As in `run`, a frozen or fetched project, or a part of one, is packaged. */
    run->single.is_local = true;
    bool packs = run->single.project.scratch != NULL || run->spec->code_len > 0
                 || run->spec->project.freeze;
    if (bring_inputs(run, blobs, err) != ERR_OK
        || (packs
            && project_pack(&run->single, run->spec, blobs, NULL, &sent, err)
                   != ERR_OK)) {
        return output_fail(err);
    }
    const char *limit = run->sweep->options.limit;
    output_say("running one trial%s%s; Ctrl-C continues with its metrics so far",
               limit != NULL ? " for at most " : "", limit != NULL ? limit : "");
    return local_run(&config);
}

int try_run_point(const struct try_sweep *sweep, const double *x, json_t **report_out)
{
    CLEANUP(try_run_fini) struct try_run run = { .sweep = sweep };
    struct err err = {};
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
                                       .files = run.files,
                                       .options = &sweep->options };
    if (try_report(&source, report, &err) != ERR_OK) {
        return output_fail(&err);
    }
    *report_out = mem_take(&report);
    return status;
}
