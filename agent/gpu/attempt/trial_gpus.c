/* SPDX-License-Identifier: Apache-2.0 */
/* trial_gpus.c – the GPUs of an attempt. The coordinator chooses them for each agent
 * separately, so the agent substitutes others if they are in use on this machine. It
 * also checks how the attempt uses them. */
#include <unistd.h>

#include "agent/agent_internal.h"
#include "base/limits.h"
#include "base/minmax.h"
#include "base/sys/clock.h"
#include "core/gpu_share.h"
#include "core/spec/pool_spec.h"
#include "core/spec/sweep_spec.h"

/* Enough for the tracebacks of a launcher and its other ranks after an error. */
#define ERROR_TAIL_BYTES ((uint64_t)128 * 1024)
/* A program that reports metrics for this long after an error has survived it. */
#define SURVIVED_MS 10000

/* A trial that the coordinator has put on the same device, and that has claimed it or a
 * substitute; NULL: none. */
static const struct trial *find_sharer(const struct trial *trial)
{
    size_t pos = 0;
    void *value = NULL;
    while (trial->sweep->spec->run.resources.gpu_share > 0
           && map_u64_next(&trial->agent->trials, &pos, NULL, &value)) {
        const struct trial *other = value;
        if (other->gpu_claim >= 0 && other->start.gpu_mask == trial->start.gpu_mask) {
            return other;
        }
    }
    return NULL;
}

enum err_code trial_gpus_claim(struct trial *trial, struct err *err)
{
    struct agent *agent = trial->agent;
    trial->gpu_mask = trial->start.gpu_mask;
    if (trial->gpu_mask == 0) {
        return ERR_OK;
    }
    trial->gpus.is_active = true;
    struct err why = {};
    const struct trial *sharer = find_sharer(trial);
    trial->gpu_mask = sharer != NULL ? sharer->gpu_mask : trial->gpu_mask;
    enum err_code code = gpu_claims_take(&agent->gpu_claims, &trial->gpu_mask,
                                         sharer != NULL ? sharer->gpu_claim : -1,
                                         &trial->gpu_claim, &why);
    if (code == ERR_AGAIN) {
        return err_set(err, code, "%s", why.msg);
    }
    if (code != ERR_OK && !agent->gpu_locks_warned) {
        agent->gpu_locks_warned = true;
        agent_tell(agent, AGENT_NOTICE_TRIALS, why.msg);
    }
    return ERR_OK;
}

void trial_gpus_report(struct trial *trial)
{
    const struct gpus *gpus = &trial->agent->resources.gpus;
    AUTO_STRBUF struct strbuf names = STRBUF_INIT(LINE_BYTES_MAX);
    if (trial->gpu_mask == trial->start.gpu_mask) {
        return;
    }
    for (size_t i = 0; i < gpus->len; i++) {
        if ((trial->gpu_mask >> gpus->numbers[i] & 1) != 0) {
            strbuf_addf(&names, "%s%s", names.len > 0 ? "," : "", gpus->names[i]);
        }
    }
    struct agent_event event = {
        .kind = AGENT_EV_NOTE,
        .serial = trial->serial,
        .as.note = { NOTE_TAG, "winnow.gpus", strbuf_cstr(&names) },
    };
    agent_feed(trial->agent, &event);
}

void trial_gpus_release(struct trial *trial)
{
    if (trial->gpu_claim >= 0) {
        close(trial->gpu_claim);
    }
    trial->gpu_claim = -1;
    trial->gpus.is_active = false;
}

void trial_gpus_warn_idle(const struct trial *trial)
{
    struct agent *agent = trial->agent;
    const struct resources *need = &trial->sweep->spec->run.resources;
    bool in_job = agent->job != NULL || agent->resources.job_id != NULL;
    if (!in_job || agent->idle_gpus_told) {
        return;
    }
    AUTO_FREE char *why = pool_idle_gpus((uint32_t)agent->resources.gpus.len,
                                         agent->slots, need->gpus, need->gpu_share);
    if (why != NULL) {
        AUTO_FREE char *text = mem_printf("this job has GPUs, but %s", why);
        agent->idle_gpus_told = true;
        agent_tell(agent, AGENT_NOTICE_TRIALS, text);
    }
}

/* `assigned` has a bit for each of the sample's devices. */
static void warn_of_unassigned(struct trial *trial, uint64_t assigned)
{
    const struct gpu_sample *sample = &trial->agent->gpus.sample;
    for (size_t i = 0; i < sample->len; i++) {
        if ((assigned >> i & 1) == 0
            && gpu_trial_mib(sample, &sample->devices[i], trial->serial) > 0) {
            AUTO_FREE char *text =
                mem_printf("trial %u used GPU %s, which was not assigned to it; the "
                           "program probably sets " GPUS_BY_CUDA
                           " itself: remove that, and use the device \"cuda\"",
                           trial->key.trial, sample->devices[i].index);
            trial->sweep->uses_unassigned_gpu = true;
            trial_set_tag(trial, TAG_GPUS_UNASSIGNED, text);
            return;
        }
    }
}

void trial_gpus_sampled(struct trial *trial)
{
    const struct agent *agent = trial->agent;
    uint64_t assigned = 0;
    for (size_t i = 0; i < agent->resources.gpus.len; i++) {
        uint32_t number = agent->resources.gpus.numbers[i];
        if ((trial->gpu_mask >> number & 1) == 0) {
            continue;
        }
        const struct gpu_device *device =
            gpu_sample_device(&agent->gpus.sample, &agent->resources.gpus, i);
        if (device == NULL) {
            return;
        }
        assigned |= (uint64_t)1 << (device - agent->gpus.sample.devices);
    }
    if (!trial->sweep->uses_unassigned_gpu) {
        warn_of_unassigned(trial, assigned);
    }
}

void trial_gpus_note_progress(struct trial *trial)
{
    struct trial_gpus *gpus = &trial->gpus;
    if (gpus->is_active
        && mono_diff_ms(clock_mono(), gpus->progress_at) > SURVIVED_MS) {
        gpus->survived_bytes = gpus->progress_bytes;
        gpus->progress_bytes = trial->log.size;
        gpus->progress_at = clock_mono();
    }
}

void trial_gpus_check_exit(struct trial *trial)
{
    if (trial->gpu_mask == 0 || trial->stopping) {
        return;
    }
    if (trial->end.exit_code != 0 || !trial->has_objective) {
        size_t len =
            MIN_OF(trial->log.size - trial->gpus.survived_bytes, ERROR_TAIL_BYTES);
        AUTO_FREE char *tail = mem_alloc(len + 1);
        ssize_t got = trial_log_read(&trial->log, trial->log.size - len, tail, len);
        trial->gpus.out_of_memory =
            got > 0 && gpu_error_is_out_of_memory(str_from_n(tail, (size_t)got));
    }
}
