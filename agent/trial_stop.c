/* SPDX-License-Identifier: Apache-2.0 */
/* trial_stop.c – delays SIGTERM until the program is not saving. */
#include "agent/internal.h"

#include <signal.h>
#include <unistd.h>

#include "agent/agent_internal.h"
#include "agent/helper/tree.h"
#include "agent/saves/engine/timing.h"
#include "base/sys/clock.h"
#include "base/sys/dir.h"
#include "base/sys/fsx.h"
#include "core/spec/save_signals.h"
#include "core/work_files.h"

#define SAMPLE_MS 20

#define SIGNAL_NUMBER(name) name,
static const int save_signals[] = { 0, SAVE_SIGNALS(SIGNAL_NUMBER) };

struct trial_stop {
    struct trial *trial;
    struct agent_fx_term term;
    struct mono deadline, sampled_at;
    struct stop_watch watch;
    bool is_over;

    uv_work_t work;
    bool is_sampling;
    pid_t subreaper;
    struct tree tree;
    struct open_files open;
    bool has_tasks; /* of srun, which are not in the tree */
};

/* ---- processes ---- */

/* A descriptor's link in /proc has the permissions with which it was opened. */
static void add_open_files(pid_t pid, struct open_files *open)
{
    AUTO_FREE char *dir = mem_printf("/proc/%d/fd", (int)pid);
    AUTO_DIR struct dir descriptors = dir_open(dir);
    while (dir_next(&descriptors)) {
        AUTO_FREE char *link = fsx_path_join(dir, descriptors.name);
        char path[PATH_BYTES_MAX + 1] = "";
        struct stat status;
        if (lstat(link, &status) == 0 && (status.st_mode & S_IWUSR) != 0
            && readlink(link, path, sizeof path - 1) > 0 && path[0] == '/'
            && !path_is_log(text_base_name(path)) && stat(link, &status) == 0
            && S_ISREG(status.st_mode) && status.st_nlink > 0) {
            open->bytes += (uint64_t)status.st_blocks * 512;
            open->has_model |= path_is_model(path);
        }
    }
}

static void sample_run(uv_work_t *work)
{
    struct trial_stop *self = container_of(work, struct trial_stop, work);
    self->open = (struct open_files){ .bytes = 0 };
    tree_walk_below(&self->tree, self->subreaper, (struct tree_except){ NULL, 0 });
    for (size_t i = 0; i < self->tree.n; i++) {
        add_open_files(self->tree.procs[i].pid, &self->open);
        self->has_tasks |= self->tree.procs[i].is_srun;
    }
}

/* ---- stopping ---- */

static void terminate(struct trial *trial, int64_t grace_ms)
{
    trial->stopping = true;
    helper_attempt_term(&trial->process, grace_ms);
}

static void warn_of_cut_save(struct trial *trial)
{
    AUTO_FREE char *text = mem_printf(
        "trial %u was still writing when it had to be stopped, so its newest file may "
        "be incomplete; a longer run.grace gives it more time",
        run_of_number(trial->key.trial).trial);
    trial_log_note(trial, text);
    if (trial->is_pruned) {
        trial_set_tag(trial, TAG_FILES_DISCARDED, text);
    }
}

static void judge_sample(struct trial_stop *self)
{
    struct trial *trial = self->trial;
    struct mono now = clock_mono();
    struct stop_sample sample = trial_resume_sample(trial);
    sample.open = self->has_tasks && sample.open.has_model ? sample.open : self->open;
    sample.elapsed_ms = mono_diff_ms(now, self->sampled_at);
    sample.is_overdue = !mono_before(now, self->deadline);
    self->sampled_at = now;
    enum stop_action action = stop_watch_step(&self->watch, sample);
    int signal = save_signals[trial->sweep->spec->run.save_signal];
    if (action == STOP_WAITS
        || (action == STOP_SIGNALS && tree_signal_handlers(&self->tree, signal))) {
        return;
    }
    self->is_over = true;
    trial->is_paused = action != STOP_CUTS_SAVE;
    terminate(trial, self->term.grace_ms);
    if (action == STOP_CUTS_SAVE) {
        warn_of_cut_save(trial);
    }
}

static bool is_waiting(const struct trial *trial)
{
    return trial->stop != NULL && !trial->stop->is_over && !trial->gone
           && !trial->abandoned;
}

static void sample_done(uv_work_t *work, int)
{
    struct trial_stop *self = container_of(work, struct trial_stop, work);
    self->is_sampling = false;
    if (is_waiting(self->trial)) {
        judge_sample(self);
    }
    trial_job_done(self->trial);
}

static void start_sample(struct trial_stop *self)
{
    struct agent *agent = self->trial->agent;
    struct mono limit = mono_add_ms(clock_mono(), AGENT_SAVE_WAIT_MS);
    if (agent->leaving && self->term.follows_report
        && mono_before(limit, self->deadline)) {
        self->deadline = limit;
    }
    if (!self->is_sampling) {
        self->is_sampling = true;
        self->trial->takings++;
        int rc = uv_queue_work(agent->loop, &self->work, sample_run, sample_done);
        ASSERT(rc == 0);
    }
}

static void on_timer(uv_timer_t *timer)
{
    const struct agent *agent = timer->data;
    size_t pos = 0;
    void *item = NULL;
    while (map_u64_next(&agent->trials, &pos, NULL, &item)) {
        struct trial *trial = item;
        if (is_waiting(trial)) {
            start_sample(trial->stop);
            uv_timer_start(timer, on_timer, SAMPLE_MS, 0);
        }
    }
}

void trial_stop_begin(struct trial *trial, struct agent_fx_term term)
{
    trial->is_pruned = term.follows_report;
    if (term.save_ms == 0 || trial->gpus.subreaper == 0) {
        terminate(trial, term.grace_ms);
        return;
    }
    struct trial_stop *self = mem_alloc(sizeof *self);
    self->trial = trial;
    self->term = term;
    self->sampled_at = clock_mono();
    self->deadline = mono_add_ms(self->sampled_at, term.save_ms);
    self->subreaper = trial->gpus.subreaper;
    struct reports reports = trial_resume_sample(trial).reports;
    bool follows_report =
        trial->resume != NULL && trial->has_objective
        && mono_diff_ms(self->sampled_at, trial->reported_at) < save_delay_ms(reports);
    self->watch =
        (struct stop_watch){ term.grace_ms, reports.count,
                             term.follows_report || follows_report,
                             .has_signal = trial->sweep->spec->run.save_signal != 0 };
    trial->stop = self;
    uv_timer_start(&trial->agent->stop_timer, on_timer, 0, 0);
}
