/* SPDX-License-Identifier: Apache-2.0 */
/* gpu_monitor.c – samples the agent's GPUs, and finds those that other people use.
 *
 * Two things wait for a sample: the first Hello, so that no trial is assigned to a busy
 * device, and for at most WAIT_MS the end of an attempt that ran out of GPU memory,
 * since the other program may have started a moment ago. */
#include "agent/agent_internal.h"

#include <math.h>

#include "base/ascii.h"
#include "base/minmax.h"
#include "base/sys/clock.h"
#include "base/sys/process.h"
#include "core/gpu_share.h"
#include "core/spec/sweep_spec.h"

#define INTERVAL_MS      5000
#define IDLE_INTERVAL_MS 30000
#define WAIT_MS          5000
/* Time for the driver to free the memory of a program that has exited. */
#define RELEASE_MS  300
#define PARENTS_MAX 32

/* ---- interpreting a sample ---- */

/* A batch job's devices are its own. */
static bool may_have_busy_gpus(const struct resources_found *found)
{
    return found->gpus.len > 0 && found->job_id == NULL

           && found->gpus_by != RESOURCES_BY_SLURM;
}

/* The next trial that holds GPUs, or NULL. */
static struct trial *next_trial(const struct agent *agent, size_t *pos)
{
    void *value = NULL;
    while (map_u64_next(&agent->trials, pos, NULL, &value)) {
        if (((struct trial *)value)->gpus.is_active) {
            return value;
        }
    }
    return NULL;
}

static uint64_t trial_of_process(const struct agent *agent, pid_t pid)
{
    for (int i = 0; i < PARENTS_MAX && (pid = process_parent(pid)) > 1; i++) {
        size_t pos = 0;
        for (struct trial *trial; (trial = next_trial(agent, &pos)) != NULL;) {
            if (trial->gpus.subreaper == pid) {
                return trial->serial;
            }
        }
    }
    return 0;
}

/* Devices that other agents on this machine have claimed. */
static uint64_t claimed_by_others(const struct agent *agent)
{
    uint64_t mask = gpu_claims_held(&agent->gpu_claims);
    size_t pos = 0;
    for (struct trial *trial; (trial = next_trial(agent, &pos)) != NULL;) {
        mask &= ~trial->gpu_mask;
    }
    return mask;
}

static bool is_sample_after_exit(const struct gpu_monitor *self, struct mono exited_at)
{
    return mono_diff_ms(self->started_at, exited_at) >= RELEASE_MS;
}

static enum gpu_trials
trials_on(const struct agent *agent, const struct gpu_device *device, uint32_t number)
{
    const struct gpu_monitor *self = &agent->gpus;
    if ((self->claimed_by_others >> number & 1) != 0
        || !is_sample_after_exit(self, self->exited_at[number])) {
        return GPU_TRIALS_UNLISTED;
    }
    enum gpu_trials trials = GPU_TRIALS_NONE;
    size_t pos = 0;
    for (struct trial *trial; (trial = next_trial(agent, &pos)) != NULL;) {
        if (gpu_trial_mib(&self->sample, device, trial->serial) > 0) {
            trials = GPU_TRIALS_LISTED;
        } else if (trial->gpus.subreaper != 0 && (trial->gpu_mask >> number & 1) != 0) {
            return GPU_TRIALS_UNLISTED;
        }
    }
    return trials;
}

/* Returns the devices of the trials with `gpus: auto`. Only their memory is reported,
 * because each change costs a message. */
static uint64_t measure_packed_trials(const struct agent *agent, struct gpu_load *load)
{
    uint64_t devices = 0;
    size_t pos = 0;
    for (struct trial *trial; (trial = next_trial(agent, &pos)) != NULL;) {
        if (trial->sweep->spec->run.resources.gpu_share == GPU_SHARE_AUTO) {
            devices |= trial->gpu_mask;
            load->host_mib = MAX_OF(load->host_mib, trial->gpus.host_mib);
        }
    }
    return devices;
}

static void read_sample(struct agent *agent, struct str text)
{
    struct gpu_monitor *self = &agent->gpus;
    gpu_sample_parse(&self->sample, text, uv_get_total_memory());
    for (size_t i = 0; i < self->sample.processes.len; i++) {
        struct gpu_process *process = &self->sample.processes.ptr[i];
        process->trial = trial_of_process(agent, process->pid);
    }
    self->claimed_by_others |= claimed_by_others(agent);
    self->load = (struct gpu_load){};
    uint64_t packed = measure_packed_trials(agent, &self->load);
    for (size_t i = 0; i < agent->resources.gpus.len; i++) {
        const struct gpu_device *device =
            gpu_sample_device(&self->sample, &agent->resources.gpus, i);
        uint32_t number = agent->resources.gpus.numbers[i];
        self->load.exclusive |= (uint64_t)(device != NULL && device->is_exclusive)
                                << number;
        if (device == NULL || isnan(device->total_mib)) {
            continue;
        }
        double others =
            gpu_others_mib(&self->sample, device, trials_on(agent, device, number),
                           self->others_mib[number]);
        self->others_mib[number] = others;
        self->load.free_mib[number] = (uint32_t)MAX_OF(device->total_mib - others, 0);
        self->load.total_mib[number] = (uint32_t)device->total_mib;
        if ((packed >> number & 1) != 0 && device->used_mib > others) {
            self->load.used_mib[number] = (uint32_t)(device->used_mib - others);
        }
        if (may_have_busy_gpus(&agent->resources) && gpu_is_busy(device, others)) {
            self->load.busy |= (uint64_t)1 << number;
        }
    }
    agent->gpu_claims.busy =
        agent->resources.gpus_by == RESOURCES_BY_OPTION ? 0 : self->load.busy;
}

/* ---- taking samples ---- */

/* Passes on a new sample, and ends the waits that are over. */
static void notify(struct agent *agent, bool is_new)
{
    struct gpu_monitor *self = &agent->gpus;
    struct mono now = clock_mono();
    if (self->delays_hello
        && (is_new || mono_diff_ms(now, self->started_at) > GPU_ANSWER_MS)) {
        self->delays_hello = false;
        if (agent->peer != 0) {
            agent_feed(agent, &(struct agent_event){ .kind = AGENT_EV_PEER_UP });
        }
    }
    if (memcmp(&self->load, &self->sent, sizeof self->load) != 0) {
        agent_feed(agent, &(struct agent_event){ .kind = AGENT_EV_GPU_LOAD });
    }
    /* Reporting may add and remove trials, so they are collected first. */
    AUTO_VEC VEC(uint64_t) serials = {};
    size_t pos = 0;
    for (struct trial *trial; (trial = next_trial(agent, &pos)) != NULL;) {
        vec_push(&serials, trial->serial);
    }
    for (size_t i = 0; i < serials.len; i++) {
        struct trial *trial = map_u64_get(&agent->trials, serials.ptr[i]);
        if (trial == NULL) {
            continue;
        }
        if (is_new && trial->gpus.subreaper != 0) {
            trial_gpus_sampled(trial);
        } else if (trial->gpus.on_sampled != NULL
                   && ((is_new && is_sample_after_exit(self, trial->gpus.exited_at))
                       || mono_diff_ms(now, trial->gpus.exited_at) > WAIT_MS)) {
            void (*on_sampled)(struct trial *) = trial->gpus.on_sampled;
            trial->gpus.on_sampled = NULL;
            trial->gpus.was_busy |= (self->load.busy & trial->gpu_mask) != 0;
            on_sampled(trial);
        }
    }
}

static void on_sample(void *ctx, struct str text)
{
    read_sample(ctx, text);
    notify(ctx, true);
}

static void start_sample(struct agent *agent)
{
    struct gpu_monitor *self = &agent->gpus;
    if (self->watch == NULL) {
        self->watch = gpu_watch_create(agent->loop, on_sample, agent);
    }
    self->started_at = clock_mono();
    self->claimed_by_others = claimed_by_others(agent);
    gpu_watch_sample(self->watch);
}

static int64_t interval_ms(const struct agent *agent)
{
    const struct gpu_monitor *self = &agent->gpus;
    /* A trial may be waiting at the coordinator for a busy device. */
    bool is_needed = self->has_run_trials && self->load.busy != 0;
    size_t pos = 0;
    for (struct trial *trial; (trial = next_trial(agent, &pos)) != NULL;) {
        if (trial->gpus.on_sampled != NULL) {
            return mono_diff_ms(trial->gpus.exited_at, self->started_at) + RELEASE_MS;
        }
        is_needed = true;
    }
    if (is_needed) {
        return agent->usage_ms > 0 ? MIN_OF(agent->usage_ms, INTERVAL_MS) : INTERVAL_MS;
    }
    return self->watch != NULL && may_have_busy_gpus(&agent->resources)
               ? IDLE_INTERVAL_MS
               : INT64_MAX;
}

void gpu_monitor_start(struct agent *agent)
{
    if (may_have_busy_gpus(&agent->resources)) {
        agent->gpus.delays_hello = true;
        start_sample(agent);
    }
}

void gpu_monitor_poll(struct agent *agent)
{
    struct gpu_monitor *self = &agent->gpus;
    int64_t age_ms = mono_diff_ms(clock_mono(), self->started_at);
    bool is_sampling = self->watch != NULL && gpu_watch_is_sampling(self->watch);
    if (!is_sampling && age_ms >= interval_ms(agent)) {
        start_sample(agent);
    } else if (is_sampling && age_ms > GPU_ANSWER_MS) {
        read_sample(agent, STR_LIT(""));
    }
    notify(agent, false);
}

void gpu_monitor_exited(struct trial *trial, void (*done)(struct trial *trial))
{
    struct gpu_monitor *self = &trial->agent->gpus;
    trial->gpus.subreaper = 0;
    trial->gpus.exited_at = clock_mono();
    trial->gpus.was_busy = (self->load.busy & trial->gpu_mask) != 0;
    self->has_run_trials |= trial->gpu_mask != 0;
    for (uint32_t i = 0; i < GPUS_PER_AGENT_MAX; i++) {
        if ((trial->gpu_mask >> i & 1) != 0 || trial->sweep->uses_unassigned_gpu) {
            self->exited_at[i] = trial->gpus.exited_at;
        }
    }
    if (trial->gpus.out_of_memory && self->sample.len > 0
        && may_have_busy_gpus(&trial->agent->resources)) {
        trial->gpus.on_sampled = done;
    } else {
        done(trial);
    }
}

void gpu_monitor_close(struct agent *agent)
{
    vec_fini(&agent->gpus.sample.processes);
    if (agent->gpus.watch != NULL) {
        agent->closing_parts++;
        gpu_watch_close(agent->gpus.watch, agent_part_closed);
    }
}
