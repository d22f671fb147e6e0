/* SPDX-License-Identifier: Apache-2.0 */
/* trial.c – one attempt's folder, process and streams.
 *
 * Owns: the order of its end (process gone, then what its pipes still hold, then the
 * core is told). Knows: the helper's news and how to say them
 * to people. Does not know: slots, stops' reasons, reports.
 *
 * Cheap on purpose: its scratch folder and its copy of the project may have served
 * others before, its log is made with the first output. A project is copied on the
 * thread pool.
 *
 * _GNU_SOURCE for pipe2. */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "agent/agent_internal.h"
#include "agent/helper/protocol.h"
#include "agent/in_place.h"
#include "agent/internal.h"
#include "agent/mirror/mirror.h"
#include "agent/prepare/environment.h"
#include "agent/usage.h"
#include "base/limits.h"
#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "core/cause.h"
#include "core/project_tags.h"
#include "core/spec/spec_seeds.h"
#include "core/spec/sweep_spec.h"
#include "core/work_files.h"

/* A program that succeeds faster has hardly handled a signal, and checking the job for
 * each of them would flood the batch system. */
#define PREEMPTION_CHECK_MS_MIN 1000

/* ---- ends -------------------------------------------------------------------------
 */

static void process_close(struct trial *trial)
{
    recovery_unmark(trial);
    helper_attempt_close(&trial->process);
    trial_gpus_release(trial);
    follow_destroy(trial->follow);
    trial->follow = NULL;
    output_fini(&trial->outputs[0]);
    output_fini(&trial->outputs[1]);
    trial_launch_fini(&trial->launch);
    trial_code_fini(&trial->code);
    in_place_close(trial);
    trial_resume_destroy(mem_take(&trial->resume));
    save_download_destroy(mem_take(&trial->download));
    mem_free(mem_take(&trial->upload));
    mem_free(mem_take(&trial->stop));
    trial_data_destroy(mem_take(&trial->data));
    trial_inputs_destroy(mem_take(&trial->inputs));
    if (trial->project != NULL) {
        work_copy_release(trial->project, trial->no_space);
        trial->project = NULL;
    }
    prepared_unref(trial->prepared);
    trial->prepared = NULL;
    if (trial->scratch != NULL) {
        scratch_release(trial->agent->scratch, trial->scratch);
        trial->scratch = NULL;
    }
}

static void name_release(struct trial *trial)
{
    struct str name = str_from(trial->name);
    if (map_str_get(&trial->agent->by_name, name) == trial) {
        map_str_del(&trial->agent->by_name, name);
    }
}

static void trial_free(struct trial *trial)
{
    process_close(trial);
    prepare_leave(&trial->wait);
    trial_log_fini(&trial->log);
    duplicates_fini(&trial->duplicates);
    metric_names_destroy(trial->names);
    mirror_destroy(trial->mirror);
    run_files_destroy(trial->files);
    taken_params_fini(&trial->taken);
    vec_fini(&trial->points.items);
    sweep_file_unref(trial->sweep);
    mem_free(trial->checkpoint_dir);
    mem_free(trial->failure);
    mem_free(trial->input_change);
    mem_free(trial->restart);
    mem_free(trial->name);
    mem_free(trial);
}

/* The start came to nothing; ERR_CLOSED: because it was stopped. The core hears it
 * after the effects that are running. After ERR_FULL it may ask for the start again,
 * after ERR_AGAIN it does. */
static void start_failed(struct trial *trial, enum err_code code, const char *cause)
{
    struct agent *agent = trial->agent;
    if (code == ERR_AGAIN && !trial->sweep->takes_turns) {
        trial->sweep->takes_turns = true;
        agent_tell(agent, AGENT_NOTICE_TRIALS, cause);
    }
    if (code != ERR_CLOSED && code != ERR_AGAIN && work_dir_spoils_start(trial)) {
        code = ERR_AGAIN;
    }
    process_close(trial);
    name_release(trial);
    struct start_failure failure = { .serial = trial->serial,
                                     .code = code,
                                     .cause = mem_strdup(cause) };
    vec_push(&agent->failures, failure);
    if (!agent->stepping) {
        struct agent_event event = { .kind = AGENT_EV_TIMER };
        agent_feed(agent, &event);
    }
}

/* One line that says what could not be done. */
static void
exec_cause(const struct trial *trial, const struct helper_news *news, struct err *err)
{
    const char *program = trial->launch.program;
    switch ((enum helper_stage)news->stage) {
    case HELPER_STAGE_EXEC:
        (void)err_set_errno(err, news->error, "cannot execute '%s'", program);
        return;
    case HELPER_STAGE_INTERPRETER:
        (void)err_set(err, ERR_NOTFOUND,
                      "cannot execute '%s': the interpreter that it names is not there",
                      program);
        return;
    case HELPER_STAGE_CHDIR:
        (void)err_set_errno(err, news->error, "cannot enter the project folder '%s'",
                            trial->launch.work_dir);
        return;
    case HELPER_STAGE_AFFINITY:
        (void)err_set_errno(err, news->error, "cannot set the CPUs of the trial");
        return;
    case HELPER_STAGE_LIMITS:
        (void)err_set_errno(err, news->error, "cannot set the limits of the trial");
        return;
    case HELPER_STAGE_REQUEST:
        if (news->error == EBADMSG) {
            (void)err_set(err, ERR_VERSION,
                          "winnow and its helper winnow-trial are not of one release: "
                          "install both together");
            return;
        }
        break;
    case HELPER_STAGE_PAYLOAD:
    case HELPER_STAGE_FORK:
    case HELPER_STAGE_STDIO:
    case HELPER_STAGE_NICE:
    case HELPER_STAGE_NR:
        break;
    }
    (void)err_set_errno(err, news->error, "cannot start a process for '%s'", program);
}

static void note_objective(struct trial *trial)
{
    struct mono before = trial->reports > 0 ? trial->reported_at : trial->started_at;
    trial->reported_at = clock_mono();
    int64_t ms = before.ns != 0 ? mono_diff_ms(trial->reported_at, before) : 0;
    /* The first step includes the program's start. */
    trial->step_ms = trial->reports <= 1 || ms > trial->step_ms ? ms : trial->step_ms;
    trial->reports++;
    trial->has_objective = true;
}

void trial_note_points(struct trial *trial, struct agent_ev_points *points)
{
    points->len = trial_resume_admits(trial, points) ? points->len : 0;
    in_place_note_points(trial, points);
    /* Until the helper reports the start, points gather in one report, whose size is
     * limited. */
    if (trial != NULL
        && (trial->points_seen += points->len) >= AGENT_REPORT_POINTS_MAX) {
        trial_speaks(trial);
    }
    if (trial != NULL && trial->sweep->spec->stop_advisory) {
        trial_advice_points(&trial->advice, trial->sweep->spec->stop_metric, points);
    }
    for (size_t i = 0; trial != NULL && i < points->len; i++) {
        const char *objective = trial->sweep->spec->objective.metric;
        const char *name = points->points[i].name;
        if (objective != NULL ? strcmp(name, objective) == 0
                              : !text_has_head(name, "system", '/')) {
            note_objective(trial);
            return;
        }
    }
}

static void on_found(void *ctx)
{
    trial_tell_found(ctx);
}

static const char *variable_of(void *ctx, struct str name)
{
    return trial_launch_variable(&((struct trial *)ctx)->launch, name);
}

/* Before its program starts: its metrics files are looked for. */
static enum err_code files_begin(struct trial *trial, struct err *err)
{
    struct follow_config config = { .spec = trial->sweep->spec,
                                    .work_dir = trial->launch.work_dir,
                                    .variable = variable_of,
                                    .found = on_found,
                                    .ctx = trial,
                                    .names = trial->names,
                                    .points = &trial->points };
    return follow_begin(trial->agent->follower, &config, &trial->follow, err);
}

/* Nothing of its program runs any more, and all metrics that it wrote were read. */
static void on_over(void *ctx)
{
    struct trial *trial = ctx;
    name_release(trial);
    trial->gone = true;
    if (trial->upload != NULL) {
        save_upload_cancel(trial->upload);
    }
    if (trial->restart == NULL) {
        trial->restart = trial_preload_restart_cause(trial);
    }
    trial->spoiled = work_dir_spoils_end(trial);
    trial->no_space = !trial->spoiled && work_dir_was_full(trial);
    if (trial->lost_files) {
        artifacts_warn(trial, STR_LIT("the agent's work-dir was removed while this "
                                      "attempt ran; files written there are lost\n"));
    }
    trial_metrics_end(trial);
    trial_libraries_report(trial);
    trial_inputs_check(trial);
    trial_gpus_check_exit(trial);
    gpu_monitor_exited(trial, artifacts_end);
}

static void preemption_check(uv_work_t *work)
{
    struct trial *trial = container_of(work, struct trial, copy);
    trial->preempted = trial->agent->is_preempted();
}

static void preemption_checked(uv_work_t *work, int)
{
    struct trial *trial = trial_work_done(work);
    if (trial == NULL) {
        return;
    }
    struct agent *agent = trial->agent;
    if (trial->preempted && !agent->preempted && !agent->leaving) {
        agent->preempted = true;
        agent_tell(agent, AGENT_NOTICE_TRIALS,
                   "this job was preempted; starting no more trials");
        /* Slurm does not requeue a job that exits by itself; a pool replaces it. */
        agent_shutdown(agent, agent->job != NULL ? AGENT_SHUTDOWN_DRAIN
                                                 : AGENT_SHUTDOWN_LINGER);
    }
    trial_report_exit(trial, &trial->end, trial->end_memory);
}

/* Slurm starts a preemption's grace time with TERM to the job's steps only. A trial
 * under srun then exits as if by itself, with status 0 if it saved its state and
 * returned. */
static bool may_be_preempted(const struct trial *trial)
{
    const struct helper_news *end = &trial->end;
    bool quick_success = end->exit_code == 0 && end->wall_ms < PREEMPTION_CHECK_MS_MIN
                         && trial->checkpoint_dir == NULL;
    return trial->agent->is_preempted != NULL && !quick_success && !trial->told
           && !end->term_sent && !end->kill_sent && !end->signalled;
}

static void trial_finish(struct trial *trial)
{
    process_close(trial);
    if (trial->end.outcome == HELPER_OUTCOME_ENDED) {
        if (trial->delegated.peak_bytes > 0) {
            trial->end.user_ms = trial->delegated.user_ms;
            trial->end.system_ms = trial->delegated.system_ms;
            trial->end.rss_bytes = trial->delegated.peak_bytes;
        }
        usage_tell_all(trial, &trial->end);
    }
    trial->copying = may_be_preempted(trial)
                     && uv_queue_work(trial->agent->loop, &trial->copy,
                                      preemption_check, preemption_checked)
                            == 0;
    if (!trial->copying) {
        trial_report_exit(trial, &trial->end, trial->end_memory);
    }
}

void trial_over(struct trial *trial)
{
    trial_data_check(trial, trial_finish);
}

/* The run's tags say in what it ran, with MLflow's names where it has some, and its
 * artifacts what was installed there; the same list is sent and kept once. */
static void tell_environment(struct trial *trial)
{
    static const char *const kinds[ENV_NR] = {
        [ENV_PYTHON] = "virtualenv",
        [ENV_CONDA] = "conda",
        [ENV_DOCKER] = "docker",
        [ENV_APPTAINER] = "apptainer",
    };
    static const struct taking_waiter nobody = { .taken = NULL };
    const struct environment *env = trial->prepared->env;
    if (env == NULL) {
        return;
    }
    bool has_list = env->list != NULL;
    const struct agent_ev_note notes[] = {
        { NOTE_TAG, "mlflow.project.env", kinds[env->kind] },
        { NOTE_TAG, "winnow.env.hash", has_list ? env->hash.hex : NULL },
        { NOTE_TAG, "winnow.env.packages", has_list ? env->packages.hex : NULL },
        { NOTE_TAG, TAG_ENV_INSTALLED_BY, env->installed_by },
        { NOTE_TAG, "mlflow.docker.image.id",
          env->kind == ENV_DOCKER ? env->image : NULL },
    };
    for (size_t i = 0; i < ARRAY_LEN(notes); i++) {
        if (notes[i].value != NULL) {
            struct agent_event event = { .kind = AGENT_EV_NOTE,
                                         .serial = trial->serial,
                                         .as.note = notes[i] };
            agent_feed(trial->agent, &event);
        }
    }
    int fd = has_list ? open(env->list, O_RDONLY | O_CLOEXEC) : -1;
    if (fd >= 0) {
        artifacts_log(trial, &nobody, fd, STR_LIT(ENV_ARTIFACT_NAME));
    }
}

void trial_abandoned(struct trial *trial)
{
    struct agent *agent = trial->agent;
    trial_free(trial);
    if (agent->closing) {
        agent_part_closed(agent);
    }
}

struct trial *trial_work_done(uv_work_t *work)
{
    struct trial *trial = container_of(work, struct trial, copy);
    trial->copying = false;
    if (trial->abandoned) {
        trial_abandoned(trial);
        return NULL;
    }
    return trial;
}

void trial_speaks(struct trial *trial)
{
    struct agent_event event = { .kind = AGENT_EV_STARTED, .serial = trial->serial };
    event.as.started.resumed = trial->curve.is_own;
    event.as.started.is_in_home = trial->is_in_home;
    if (trial->started_at.ns == 0) {
        agent_feed(trial->agent, &event);
    }
}

static void on_news(struct helper_attempt *process, const struct helper_news *news)
{
    struct trial *trial = container_of(process, struct trial, process);
    struct agent_event event = { .serial = trial->serial };
    if (news->outcome == HELPER_OUTCOME_STARTED) {
        strbuf_fini(&trial->launch.payload);
        trial->started_at = clock_mono();
        trial->gpus.subreaper = (pid_t)news->subreaper_pid;
        trial->looked_at = trial->started_at;
        event.kind = AGENT_EV_STARTED;
        event.as.started.pid = news->pid;
        event.as.started.resumed = trial->curve.is_own;
        event.as.started.is_in_home = trial->is_in_home;
        if (trial->follow != NULL) {
            follow_set_pid(trial->follow, (pid_t)news->pid);
        }
        trial_code_report(trial); /* first, so that it needs no report of its own */
        agent_feed(trial->agent, &event);
        tell_environment(trial);
        trial_preload_report(trial);
        trial_gpus_report(trial);
        trial_inputs_keep(trial);
        return;
    }
    if (news->outcome == HELPER_OUTCOME_USAGE) {
        oom_look(&trial->agent->oom_kills);
        usage_tell_now(trial, news);
        return;
    }
    enum agent_memory memory = trial_memory_end(trial, news);
    if (news->outcome == HELPER_OUTCOME_EXEC_FAILED) {
        struct err err = {};
        exec_cause(trial, news, &err);
        event.as.exec_failed.taken = work_dir_spoils_start(trial);
        process_close(trial);
        name_release(trial);
        event.kind = AGENT_EV_EXEC_FAILED;
        event.as.exec_failed.cause = err.msg;
        agent_feed(trial->agent, &event);
        return;
    }
    output_finish(&trial->outputs[0]);
    output_finish(&trial->outputs[1]);
    trial->end = *news;
    outputs_end(trial);
    trial->end_memory = memory;
    if (trial->follow != NULL) {
        follow_finish(trial->follow, on_over);
    } else {
        on_over(trial);
    }
}

/* ---- start ------------------------------------------------------------------------
 */

static void params_print(const struct trial *trial, struct strbuf *out)
{
    space_print_json(trial->sweep->spec->space, trial->start.x, out);
    strbuf_addc(out, '\n');
}

void trial_scratch_renew(struct trial *trial)
{
    AUTO_STRBUF struct strbuf params = STRBUF_INIT(JSON_BYTES_MAX);
    params_print(trial, &params);
    IGNORE_ERR(scratch_renew(trial->scratch, strbuf_str(&params), NULL),
               "if the program needs it, the attempt is lost");
}

static enum err_code
launch_prepare(struct trial *trial, const struct agent_fx_start *start, struct err *err)
{
    const struct sweep_spec *spec = trial->sweep->spec;
    if (start->x_len != spec->space->len) {
        return err_set(err, ERR_STATE, "the trial's values do not fit the sweep file");
    }
    enum err_code code = sweep_file_check(trial->sweep, trial->prepared, start->x, err);
    if (code != ERR_OK) {
        return code;
    }
    AUTO_STRBUF struct strbuf params = STRBUF_INIT(JSON_BYTES_MAX);
    params_print(trial, &params);
    code =
        scratch_take(trial->agent->scratch, strbuf_str(&params), &trial->scratch, err);
    if (code != ERR_OK) {
        return code;
    }
    const char *root = NULL;
    code = trial_work_dir_take(trial, &root, err);
    if (code != ERR_OK) {
        return code;
    }
    trial->is_bound = start->bound != NULL;
    if (trial->is_bound) {
        trial->bound = *start->bound;
    }
    AUTO_FREE char *work_dir = project_workdir(&spec->project, root);
    AUTO_FREE char *token = tracking_token(trial->agent->tracking, trial->name);
    struct trial_words words = {
        .spec = spec,
        .seed = start->has_seed ? start->seed : spec_run_seed(spec, trial->key.trial),
        .sweep_id = trial->sweep->sweep_id,
        .experiment = trial->sweep->experiment,
        .experiment_id = trial->sweep->experiment_id,
        .key = trial->key,
        .run_id = &trial->run_id,
        .tracking_token = token,
        .x = start->x,
        .member = start->member,
        .gpu_mask = trial->gpu_mask,
        .cpus = start->cpus,
        .port = trial_port_take(&trial->agent->ports),
        .work_dir = work_dir,
        .project_root = root,
        .sweep_created_ms = trial_would_replace_first_run(trial)
                                ? clock_wall().ms
                                : trial->sweep->created_ms,
        .original_root = work_copy_original(trial->project),
        .in_place_root = in_place_open(trial),
        .is_sent = prepared_is_sent(trial->prepared),
        .tmp_dir = trial->scratch->dir,
        .params_path = trial->scratch->params_path,
        .artifacts_dir = trial_artifacts_dir(trial),
        .checkpoint_dir = trial->checkpoint_dir,
        .environment = trial->prepared->env,
        .launcher = trial_preload_launcher(trial)
    };
    trial_resume_add_words(trial, &words);
    trial->data = trial_data_create(trial, &words);
    trial->inputs = trial_inputs_create(&words);
    code = trial_launch_init(&trial->launch, &trial->agent->env, &words, err);
    trial_gpus_warn_idle(trial);
    trial_metrics_resume(trial);
    return code;
}

/* Two pipes: the trial's ends are given to the helper and closed here. */
static enum err_code trial_spawn(struct trial *trial, struct err *err)
{
    int out[2];
    int err_pipe[2];
    if (code_edits_check(trial, err) != ERR_OK) {
        return err->code;
    }
    if (pipe2(out, O_CLOEXEC) != 0) {
        return err_set_errno(err, errno, "cannot make a pipe");
    }
    AUTO_FD int out_write = out[1];
    enum err_code code = ERR_OK;
    if (pipe2(err_pipe, O_CLOEXEC) != 0) {
        close(out[0]);
        return err_set_errno(err, errno, "cannot make a pipe");
    }
    AUTO_FD int err_write = err_pipe[1];
    fcntl(out[0], F_SETFL, O_NONBLOCK);
    fcntl(err_pipe[0], F_SETFL, O_NONBLOCK);
    code = output_open(&trial->outputs[0], trial, out[0], err);
    if (code == ERR_OK) {
        code = output_open(&trial->outputs[1], trial, err_pipe[0], err);
    } else {
        close(err_pipe[0]);
    }
    if (code == ERR_OK) {
        code = files_begin(trial, err);
    }
    if (code != ERR_OK) {
        return code;
    }
    attempt_files_begin(trial);
    trial_launch_name_outputs(&trial->launch, out_write, err_write);
    struct helper_request request = { .tag = trial->serial,
                                      .grace_ms = trial->grace_ms,
                                      .payload = trial->launch.payload.ptr,
                                      .payload_len = trial->launch.payload.len,
                                      .argc = trial->launch.argc,
                                      .envc = trial->launch.envc,
                                      .stdout_fd = out_write,
                                      .stderr_fd = err_write,
                                      .cpus = trial->is_bound ? &trial->bound : NULL,
                                      .group_fd = -1,
                                      .usage_ms = trial->agent->usage_ms,
                                      .preload = trial_preload_key(trial) };
    trial_memory_limit(trial, &request);
    AUTO_FD int group_fd = request.group_fd;
    code = helper_attempt_start(trial->agent->helper, &trial->process, &request,
                                on_news, err);
    if (code != ERR_OK) {
        trial_memory_end(trial,
                         &(struct helper_news){ .outcome = HELPER_OUTCOME_UNKNOWN });
    }
    return code;
}

/* Makes the copy and the input files, and lets the clock that dates files move on. */
static void copy_run(uv_work_t *work)
{
    struct trial *trial = container_of(work, struct trial, copy);
    if (trial->project != NULL && !work_copy_is_made(trial->project)) {
        IGNORE_ERR(trial_work_dir_make(trial, &trial->copy_err),
                   "looked at on the loop's thread");
    }
    if (trial->inputs != NULL && trial->copy_err.code == ERR_OK) {
        IGNORE_ERR(trial_inputs_write(trial, &trial->copy_err), "likewise");
    }
    if (trial->data != NULL && trial->copy_err.code == ERR_OK) {
        IGNORE_ERR(trial_data_ready(trial, &trial->copy_err), "likewise");
    }
    trial_code_read(&trial->code);
    attempt_files_settle(trial);
    if (trial->resume != NULL && trial->copy_err.code == ERR_OK) {
        IGNORE_ERR(trial_resume_restore(trial, &trial->copy_err), "likewise");
    }
}

static void copy_done(uv_work_t *work, int)
{
    struct trial *trial = trial_work_done(work);
    if (trial == NULL) {
        return;
    }
    struct err err = trial->copy_err;
    if (trial->stopping) {
        start_failed(trial, ERR_CLOSED, "stopped before it started");
    } else if (err.code != ERR_OK || trial_spawn(trial, &err) != ERR_OK) {
        start_failed(trial, err.code, err.msg);
    }
}

/* Makes the trial and registers it. */
static struct trial *trial_create(struct agent *agent,
                                  const struct agent_effect *effect,
                                  const struct run_id *run_id,
                                  uint32_t revision)
{
    struct sweep_file *sweep =
        map_u64_get(&agent->sweeps, sweep_file_key(effect->key.sweep, revision));
    ASSERT(sweep != NULL); /* the core asks nothing of a sweep it was not told of */
    ASSERT(sweep->error == NULL);
    struct trial *trial = mem_alloc(sizeof *trial);
    trial->agent = agent;
    trial->serial = effect->serial;
    trial->key = effect->key;
    trial->run_id = *run_id;
    trial->sweep = sweep;
    sweep->refs++;
    trial->name = attempt_name(&trial->run_id, trial->key.attempt);
    trial->names = metric_names_for_sweep(sweep->spec, sweep->rules);
    metric_names_share(trial->names, &sweep->series);
    trial_log_init(&trial->log, agent_path(agent, "logs", trial->name));
    trial->wait = (struct prepare_wait){ .sweep = sweep,
                                         .log = &trial->log,
                                         .serial = trial->serial };
    trial->outputs[0].source.fd = -1;
    trial->outputs[1].source.fd = -1;
    trial->gpu_claim = -1;
    helper_attempt_init(&trial->process);
    map_u64_set(&agent->trials, trial->serial, trial);
    return trial;
}

static void launch_with_checkpoint(struct trial *trial)
{
    struct err err = trial->copy_err;
    if (err.code != ERR_OK || launch_prepare(trial, &trial->start, &err) != ERR_OK) {
        start_failed(trial, err.code, err.msg);
        return;
    }
    bool is_made = trial->project == NULL || work_copy_is_made(trial->project);
    bool reads_code = trial_code_begin(trial);
    if (!is_made || reads_code || trial->resume != NULL || trial->inputs != NULL
        || trial->data != NULL || trial->sweep->spec->artifacts_len > 0) {
        trial->copying = true;
        int rc = uv_queue_work(trial->agent->loop, &trial->copy, copy_run, copy_done);
        if (rc != 0) {
            trial->copying = false;
            start_failed(trial, ERR_IO, uv_strerror(rc));
        }
    } else if (trial_spawn(trial, &err) != ERR_OK) {
        start_failed(trial, err.code, err.msg);
    }
}

static void trial_launch(struct trial *trial)
{
    struct err err = {};
    trial->copy_err = err;
    if (trial_gpus_claim(trial, &err) != ERR_OK) {
        start_failed(trial, err.code, err.msg);
    } else {
        trial_resume_open(trial, launch_with_checkpoint);
    }
}

void trial_prepare(struct agent *agent, const struct agent_effect *effect)
{
    const struct agent_fx_prepare *prepare = &effect->as.prepare;
    struct trial *trial = map_u64_get(&agent->trials, effect->serial);
    if (trial == NULL) { /* else what it had waited for is gone again */
        trial = trial_create(agent, effect, &prepare->run_id, prepare->revision);
    }
    prepare_join(&agent->preparer, &trial->wait);
}

void trial_leave(struct agent *agent, uint64_t serial)
{
    struct trial *trial = map_u64_get(&agent->trials, serial);
    prepare_leave(&trial->wait);
}

void trial_start(struct agent *agent, const struct agent_effect *effect)
{
    const struct agent_fx_start *start = &effect->as.start;
    struct trial *trial = map_u64_get(&agent->trials, effect->serial);
    if (trial == NULL) { /* else it waited, or there was no space for its last start */
        trial = trial_create(agent, effect, &start->run_id, start->revision);
    }
    prepare_leave(&trial->wait);
    work_dir_repair(agent);
    if (!prepare_is_there(&agent->preparer, trial->sweep)) {
        struct start_failure failure = { .serial = trial->serial, .gone = true };
        vec_push(&agent->failures, failure);
        return;
    }
    trial->grace_ms = start->grace_ms;
    trial->prepared = prepare_take(&agent->preparer, trial->sweep);
    map_str_set(&agent->by_name, str_from(trial->name), trial);
    trial->start = effect->as.start;
    if (trial->sweep->spec->run.checkpoint != CHECKPOINT_NONE
        && (agent->predecessor.fd >= 0 || agent->recovery != NULL)) {
        trial->waiting = true;
        return;
    }
    trial_launch(trial);
}

static struct trial *first_waiting(const struct agent *agent)
{
    size_t pos = 0;
    void *value = NULL;
    while (map_u64_next(&agent->trials, &pos, NULL, &value)) {
        if (((struct trial *)value)->waiting) {
            return value;
        }
    }
    return NULL;
}

void trials_go_on(struct agent *agent)
{
    struct trial *trial = NULL;
    /* From the beginning each time: a start that fails may bring others and take them.
     */
    while (agent->recovery == NULL && (trial = first_waiting(agent)) != NULL) {
        trial->waiting = false;
        trial_launch(trial);
    }
}

/* ---- stop and end -----------------------------------------------------------------
 */

static void stop_waiting(struct trial *trial)
{
    if (trial->waiting) {
        trial->waiting = false;
        start_failed(trial, ERR_CLOSED, "stopped before it started");
    }
}

void trial_term(struct agent *agent, uint64_t serial, struct agent_fx_term term)
{
    struct trial *trial = map_u64_get(&agent->trials, serial);
    if (trial != NULL) {
        stop_waiting(trial);
        trial_stop_begin(trial, term);
    }
}

void trial_kill(struct agent *agent, uint64_t serial)
{
    struct trial *trial = map_u64_get(&agent->trials, serial);
    if (trial != NULL) {
        trial->stopping = true;
        stop_waiting(trial);
        helper_attempt_kill(&trial->process);
        atomic_store(&agent->hurry, agent->leaving); /* it had its time */
    }
}

void trial_forget(struct agent *agent, const struct agent_effect *effect)
{
    struct trial *trial = map_u64_del(&agent->trials, effect->serial);
    if (effect->as.forget.drop_checkpoint) {
        checkpoint_drop(agent, trial != NULL ? trial->sweep : NULL, effect->key,
                        &effect->as.forget.run_id);
    }
    if (trial == NULL) { /* of an earlier process: its log is a file */
        AUTO_FREE char *name =
            attempt_name(&effect->as.forget.run_id, effect->key.attempt);
        AUTO_FREE char *log = agent_path(agent, "logs", name);
        unlink(log);
        return;
    }
    trial_log_remove(&trial->log);
    name_release(trial);
    if (trial->copying || trial->takings > 0) {
        trial->abandoned = true;
        return;
    }
    trial_free(trial);
}

bool trial_close(struct trial *trial)
{
    if (trial->copying || trial->takings > 0) {
        trial->abandoned = true;
        return false;
    }
    trial_free(trial);
    return true;
}
