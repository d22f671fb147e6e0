/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_run.c – `winnow run FILE`: reads the options, the sweep file and its
 * project. */
#include "cli/io/cmd.h"

#include "base/mem.h"
#include "base/sys/fsx.h"
#include "cli/io/output.h"
#include "cli/io/where_options.h"
#include "cli/local_run.h"
#include "cli/pool/pool_options.h"
#include "cli/run/resume.h"
#include "cli/run/workflow_run.h"
#include "cli/sweep_option.h"
#include "client/launch/pool_setup.h"
#include "client/plan/parallel_warning.h"
#include "client/project/inputs.h"
#include "client/project/project_send.h"
#include "client/project/spec_warnings.h"

/* A folder is used where it lies, and packed while its trials run. What was only
 * brought here to be read must be a package before the first one, and so must what
 * other machines run, and a selection of files (`code`). */
static enum err_code pack_first(const struct spec_file *file,
                                const struct sweep_spec *spec,
                                bool elsewhere,
                                const char *home,
                                struct sent_project *sent,
                                struct err *err)
{
    if (file->project.scratch == NULL && !elsewhere && spec->code_len == 0) {
        return ERR_OK;
    }
    AUTO_FREE char *blobs = fsx_path_join(home, BLOB_FOLDER);
    return project_pack(file, spec, blobs, NULL, sent, err);
}

static enum err_code
read_limits(const struct opts *opts, struct local_run_config *config, struct err *err)
{
    struct opt_reader r = { .opts = opts, .err = err };
    opt_size_bytes(&r, OPT_ARTIFACT_QUOTA, &config->artifact_quota_bytes);
    opt_size_bytes(&r, OPT_LOG_LIMIT, &config->log_limit_bytes);
    opt_duration_ms(&r, OPT_LOG_AGE, &config->log_age_ms);
    return r.code;
}

/* What stands behind the file is for the site's own command. */
static enum err_code read_pool(const struct opts *opts, char **out, struct err *err)
{
    if (opt_given(opts, OPT_POOL)) {
        return pool_text(opts, opts->values[OPT_POOL], opts->args + 1,
                         opts->args_len - 1, out, err);
    }
    return opts->args_len == 1
               ? ERR_OK
               : err_set(err, ERR_USAGE,
                         "run: unexpected argument '%s', see winnow run --help",
                         opts->args[1]);
}

/* Two programs that write one file would give the best trial another's model. */
static void warn_shared_model_path(const struct sweep_spec *spec,
                                   const struct offer *offer)
{
    bool alone = spec->run.parallel == 1 || offer->slots == 1;
    if (spec->model.path != NULL && !alone && !project_copies(&spec->project, false)) {
        output_say(
            "concurrent trials share one directory and may overwrite each other's "
            "'%s': add project: {copy: true}, unless the model is logged with MLflow",
            spec->model.path);
    }
}

int cmd_run(const struct opts *opts)
{
    AUTO_SPEC_FILE struct spec_file file = { .text = NULL };
    AUTO_SENT_PROJECT struct sent_project sent = { .diff = { "" } };
    AUTO_SWEEP_SPEC struct sweep_spec *spec = NULL;
    struct where where;
    struct err err = { 0 };
    where_resolve_home(opts, &where);
    AUTO_FREE char *cache_dir = NULL;
    AUTO_FREE char *pool = NULL;
    struct driver_pipe driver = driver_pipe_open();
    struct local_run_config config = {
        .driver = &driver,
        .home = where.home,
        .http = opts->values[OPT_HTTP],
        .artifacts = opts->values[OPT_ARTIFACTS],
        .quiet = opt_given(opts, OPT_QUIET),
        .file = &file,
        .force_new = opt_given(opts, OPT_NEW),
    };
    /* All is read and checked before anything is made on disk. */
    if (offer_read(opts, &config.offer, &err) != ERR_OK
        || where_cache(opts, &cache_dir, &config.cache_bytes_max, &err) != ERR_OK
        || read_limits(opts, &config, &err) != ERR_OK
        || read_pool(opts, &pool, &err) != ERR_OK) {
        return output_fail(&err);
    }
    config.pool = pool;
    config.listen = opts->values[OPT_LISTEN];
    config.cache_dir = cache_dir;
    if (workflow_file_is(opts->args[0])) {
        return workflow_run(opts, &where, &config);
    }
    if (sweep_option_read(opts, &file, &err) != ERR_OK) {
        return output_fail(&err);
    }
    file.is_local = pool_text_shares_files(pool);
    if (workflow_refuse_options(opts, &err) != ERR_OK
        || spec_file_parse(&file, output_say, &spec, &err) != ERR_OK
        || spec_file_warn(&file, spec, false, output_say, &err) != ERR_OK
        || inputs_pin(&file, &spec, &where, &err) != ERR_OK
        || spec_file_read_imports(&file, spec, &where, config.force_new, &err) != ERR_OK
        || where_prepare_home(&where, &err) != ERR_OK
        || inputs_send(&where, &file, spec, &err) != ERR_OK
        || pack_first(&file, spec, pool != NULL || spec->pools_len > 0, where.home,
                      &sent, &err)
               != ERR_OK) {
        return output_fail(&err);
    }
    pool_warn_idle_gpus(spec, pool, output_say);
    config.spec = spec;
    config.origin = sent.origin.package != NULL ? &sent.origin : NULL;
    if (config.origin == NULL) {
        warn_shared_model_path(spec, &config.offer);
    }
    config.has_pool = pool != NULL || spec->pools_len > 0;
    if (config.has_pool) { /* local slots are known once the agent has started */
        parallel_warn(spec, parallel_pool_slots(spec, pool), output_say);
    }
    return resume_or_start(opts, &config);
}
