/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_run.c – `winnow run FILE`: reads the options, the sweep file and its
 * project. */
#include "base/json_reader.h"
#include "base/sys/fsx.h"
#include "cli/cli.h"
#include "cli/gpu_request.h"
#include "cli/offer.h"
#include "cli/pool/pool_options.h"
#include "cli/run/earlier_sweep.h"
#include "cli/run/internal.h"
#include "cli/run/place.h"
#include "cli/run/resume.h"
#include "client/plan/plan.h"
#include "client/project/inputs.h"
#include "client/project/project_send.h"
#include "client/project/spec_load.h"
#include "core/spec/spec_continue.h"

/* A local directory is normally used in place, and packed only if it is small. It must
 * be packed if it is a temporary copy, if other machines run the trials, if it is
 * frozen, or if `code` selects files. */
static enum err_code pack_first(const struct spec_file *file,
                                const struct sweep_spec *spec,
                                bool elsewhere,
                                const char *home,
                                struct sent_project *sent,
                                struct err *err)
{
    if (file->project.scratch == NULL && !elsewhere && spec->code_len == 0
        && !spec->project.freeze) {
        return ERR_OK;
    }
    AUTO_FREE char *blobs = fsx_path_join(home, BLOB_FOLDER);
    enum err_code code = project_pack(file, spec, blobs, NULL, sent, err);
    if (sent->problem != NULL) {
        output_say("%s", sent->problem);
    }
    return code;
}

static enum err_code
read_limits(const struct opts *opts, struct coordinator_options *out, struct err *err)
{
    struct opt_reader r = { .opts = opts, .err = err };
    opt_size_bytes(&r, OPT_ARTIFACT_QUOTA, &out->artifact_quota_bytes);
    opt_size_bytes(&r, OPT_LOG_LIMIT, &out->log_limit_bytes);
    opt_duration_ms(&r, OPT_LOG_AGE, &out->log_age_ms);
    return r.code;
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

static int run_sweep(const struct opts *opts,
                     const struct where *where,
                     struct local_run_config config)
{
    AUTO_SENT_PROJECT struct sent_project sent = { .diff = { "" } };
    const struct sweep_spec *spec = config.request.spec;
    const struct matrix_start *matrix = config.request.matrix;
    const char *pool = config.workers.pool;
    struct err err = {};
    bool has_pool = pool != NULL || spec->pools_len > 0;
    /* New cells may join a matrix that runs elsewhere, and trials follow their sources.
     */
    const char *earlier = matrix != NULL && matrix->parent != nullptr
                              ? json_str(matrix->parent, "id")
                          : spec->continues != NULL ? spec->continues->sweep
                                                    : NULL;
    bool elsewhere =
        has_pool || (earlier != NULL && place_is_pool(opts, where->home, earlier));
    if (where_prepare_home(where, &err) != ERR_OK
        || inputs_send(where, config.request.file, spec, &err) != ERR_OK
        || pack_first(config.request.file, spec, elsewhere, where->home, &sent, &err)
               != ERR_OK) {
        return output_fail(&err);
    }
    pool_warn_of_settings(spec, pool, output_say);
    config.request.origin = sent.origin.package != NULL ? &sent.origin : NULL;
    if (config.request.origin == NULL) {
        warn_shared_model_path(spec, &config.workers.offer);
    }
    config.workers.attachment.has_pool = has_pool;
    /* Local slots are known once the agent has started. */
    if (has_pool && matrix == NULL) {
        parallel_warn(spec, parallel_pool_slots(spec, pool), output_say);
    }
    return resume_or_start(opts, &config);
}

static int run_file(const struct opts *opts)
{
    AUTO_SPEC_FILE struct spec_file file = { .text = NULL };
    AUTO_MATRIX_START struct matrix_start matrix = { .cells = NULL };
    AUTO_SWEEP_SPEC struct sweep_spec *spec = NULL;
    struct where where;
    struct err err = {};
    where_resolve_home(opts, &where);
    AUTO_FREE char *cache_dir = NULL;
    AUTO_FREE char *pool = NULL;
    struct driver_pipe driver = driver_pipe_open();
    struct local_run_config config = {
        .driver = &driver,
        .home = where.home,
        .workers.attachment.http = opts->values[OPT_HTTP],
        .workers.attachment.options.artifacts = opts->values[OPT_ARTIFACTS],
        .quiet = opt_given(opts, OPT_QUIET),

    };
    if (opt_given(opts, OPT_NEW) && opt_given(opts, OPT_CONTINUE)) {
        (void)err_set(&err, ERR_USAGE, "run: give --continue or --new, not both");
        return output_fail(&err);
    }
    /* Everything is read and validated before anything is created on disk. */
    if (offer_read(opts, &config.workers.offer, &err) != ERR_OK
        || where_cache(opts, &cache_dir, &config.workers.cache_bytes_max, &err)
               != ERR_OK
        || read_limits(opts, &config.workers.attachment.options, &err) != ERR_OK
        || place_read_pool(opts, &pool, &err) != ERR_OK) {
        return output_fail(&err);
    }
    config.workers.pool = pool;
    config.workers.attachment.listen = opts->values[OPT_LISTEN];
    config.workers.cache_dir = cache_dir;
    if (workflow_file_is(opts->args[0])) {
        opt_warn_unused(opts, OPTS(OPT_CONTINUE), "for a workflow");
        return workflow_run(opts, &where, &config);
    }
    if (sweep_option_read(opts, &file, &err) != ERR_OK) {
        return output_fail(&err);
    }
    file.is_local = pool_text_shares_files(pool);
    if (pool == NULL) {
        spec_file_isolate(&file, config.quiet ? NULL : output_say);
    }
    gpu_request_add(&file, (struct gpu_wish){
                               .home = opt_given(opts, OPT_NEW) ? nullptr : where.home,
                               .list = opts->values[OPT_GPUS],
                               .is_remote = pool != nullptr,
                               .leaves_pool = opt_given(opts, OPT_SLOTS),
                               .is_quiet = config.quiet,
                               .say = output_say });
    if (workflow_refuse_options(opts, &err) != ERR_OK
        || sweep_file_load(opts, &where, &file, &spec, &matrix, &err) != ERR_OK) {
        return output_fail(&err);
    }
    config.request = start_request_of(&file, spec, &matrix);
    config.request.wish = sweep_file_wish(opts);
    return run_sweep(opts, &where, config);
}

char *run_expand_trials(struct opts *opts)
{
    if (!opt_given(opts, OPT_TRIALS) || opts->repeats_len == OPT_REPEATS_MAX) {
        return NULL;
    }
    char *item = mem_printf("budget.trials=%s", opts->values[OPT_TRIALS]);
    opts->repeats[opts->repeats_len].id = OPT_SET;
    opts->repeats[opts->repeats_len++].value = item;
    return item;
}

static int cmd_run(const struct opts *typed)
{
    struct opts opts = *typed;
    AUTO_FREE char *budget = run_expand_trials(&opts);
    return run_file(&opts);
}

/* clang-format off */
#define SET_TEXT \
    "--set overrides a key of FILE for this sweep; VALUE is YAML, and FILE is not\n" \
    "changed. Pass the same --set options to resume the sweep, or use `winnow resume`.\n\n"

const struct verb cli_run = {
    .name = "run", .fn = cmd_run, .args = "FILE [-- ARG...]", .args_min = 1,
    .args_max = OPT_ARGS_MAX,
    .options = OPTS(RUN_OPTIONS, OPT_TRIALS),
    .groups = { { "background options", OPTS(START_OPTIONS) },
                { "resource options", OPTS(RESOURCE_OPTIONS) },
                { "pool options", OPTS(OPT_POOL, OPT_LISTEN, POOL_KEY_OPTIONS) },
                { "workflow options", OPTS(OPT_AGAIN, OPT_REUSE, OPT_OUTPUT) },
                { "storage options", OPTS(CACHE_OPTIONS, OPT_ARTIFACTS, OPT_ARTIFACT_QUOTA,
                                          OPT_LOG_LIMIT, OPT_LOG_AGE) } },
    .says = { { OPT_LISTEN, "with --pool, the address for its agents" }, WORKFLOW_OUTPUT_HELP,
              { OPT_TRIALS, "total number of trials; short for --set budget.trials=N" } },
    .summary = "Run a sweep or a workflow, or resume it",
    .text = "Runs the trials on this machine, shows progress, and prints the\n"
            "best trial. If the home has a sweep of the same name, it is resumed with the\n"
            "file's changes and in its last place, or shown if it has finished. If the file\n"
            "could continue a finished or stopped sweep, run asks first; --continue and --new\n"
            "answer in advance. In a script, or with --set, it starts a new sweep.\n"
            "If code or data has changed since a trial got its result, run asks too, and in\n"
            "a script it needs one of the two options.\n"
            "Sweeps with different names can run at once in one directory; --slots limits\n"
            "each of them.\n\n"
            "The first Ctrl-C lets running trials finish, and a second one stops them.\n"
            "The sweep can be resumed in both cases.\n\n"
            SET_TEXT
            "With --pool, trials run in batch jobs that share this directory instead of on\n"
            "this machine. Arguments after -- are passed to the submit command, such as\n"
            "sbatch. The jobs are cancelled when the sweep ends or on a second Ctrl-C. After\n"
            "SIGTERM or a lost terminal they keep running, and the same command reconnects to\n"
            "them. --set then also takes the keys of a pool, such as queue=short.\n"
            "--set name=X names the pool, and --set .name=X names the sweep. On Kubernetes,\n"
            "`secrets` works in the same way.\n\n"
            "With --detach, the sweep or workflow continues without a terminal. With a batch\n"
            "system's pool, the coordinator runs as a one-CPU job that resubmits itself\n"
            "before its time limit and after a crash. Otherwise it runs in the background on\n"
            "this machine. Run the same command again to attach to it.\n\n"
            "A FILE with `matrix` runs a sweep for each cell, and prints their table. Running\n"
            "it again runs only what is missing. --slots and --max-jobs are totals.\n"
            "--set matrix.KEY=VALUE selects the cells to run, and --new then reruns those.\n\n"
            "A FILE with `steps` is a workflow. Each step that has changed runs as soon as\n"
            "the steps that it refers to have finished, and a failure stops only the steps\n"
            "that depend on it. Without --pool, the agents of `winnow coordinator` are used\n"
            "if it has any. After an interruption, the same command continues.\n\n"
            "Exit status: 0 finished; 1 all trials failed, or the sweep failed, was stopped\n"
            "or paused automatically; 2 invalid file; 99 a workflow's check refused the\n"
            "model; 130 interrupted.\n",
    .example = "  winnow run examples/xgboost-digits/sweep.yaml --slots 2\n"
               "  winnow run sweep.yaml --set budget.trials=6 --set space.epochs=1\n"
               "  winnow run sweep.yaml --pool slurm -- --account=lab\n"
               "  winnow run sweep.yaml --pool slurm --time 4h --detach\n",
};
/* clang-format on */
