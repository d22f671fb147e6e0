/* SPDX-License-Identifier: Apache-2.0 */
/* trial_exit.c – reports to the agent's core how an attempt's program ended. */
#include "agent/agent_internal.h"

#include "agent/internal.h"
#include "agent/mirror/mirror.h"
#include "agent/usage.h"
#include "base/minmax.h"
#include "core/cause.h"
#include "core/spec/results.h"
#include "core/spec/sweep_spec.h"

/* The objective's steps show progress; those of other results matter only to the least
 * and greatest value. */
static bool steps_were_counted(const struct trial *trial)
{
    const struct sweep_spec *spec = trial->sweep->spec;
    bool counted = false;
    for (size_t i = 0; i < results_len(spec) && trial->checkpoint_dir != NULL; i++) {
        const struct objective *of = results_at(spec, i);
        counted = counted
                  || ((i == 0 || objective_reads(of) != READ_LAST)
                      && metric_names_counted(trial->names, of->metric));
    }
    return counted;
}

void trial_report_exit(struct trial *trial,
                       const struct helper_news *news,
                       enum agent_memory memory)
{
    bool interrupted = trial->stopping || news->signalled || trial->preempted
                       || news->outcome == HELPER_OUTCOME_UNKNOWN;
    AUTO_FREE char *no_space =
        trial->no_space ? mem_printf("%s, in '%s'", cause_text(CAUSE_NO_SPACE),
                                     trial->agent->work_dir)
                        : NULL;
    enum data_phase phase =
        metric_names_phase(trial->names, trial->sweep->spec->objective.metric);
    struct agent_event event = { .kind = AGENT_EV_EXITED, .serial = trial->serial };
    event.as.exited = (struct agent_ev_exited){
        .unknown = news->outcome == HELPER_OUTCOME_UNKNOWN,
        .term_sent = news->term_sent || trial->told,
        .kill_sent = news->kill_sent,
        .signalled = news->signalled || trial->preempted,
        .preempted = trial->preempted,
        .job_ends = trial->agent->whole_job_start.ns != 0,
        .self_pruned = trial_advice_is_pruned(&trial->advice),
        .wall_ms = news->wall_ms,
        .memory = memory,
        .restart = trial->restart,
        .spoiled = trial->spoiled
                       ? "the agent's work-dir or cache was removed while it ran"
                       : no_space,
        .failure = trial->failure == NULL && mirror_has_failed(trial->mirror)
                       ? "the program ended its MLflow run as FAILED"
                       : trial->failure,
        .input_change = trial->input_change,
        .input_was_shared = trial->input_was_shared,
        .files_lost = trial->lost_files || trial->files_cut,
        .resumable = trial->checkpoint_dir != NULL,
        .ended = { .exit_status = news->exit_code,
                   .signal = news->signal,
                   .checkpoint_changed =
                       (interrupted || trial->sweep->spec->population != NULL)
                       && trial->has_saved,
                   .unsaved_step = trial->unsaved_step,
                   .whole_job =
                       mono_before(trial->started_at, trial->agent->whole_job_start),
                   .steps_counted = steps_were_counted(trial),
                   .validated = phase > DATA_PHASE_TRAIN,
                   .unvalidated = phase == DATA_PHASE_TRAIN,
                   .gpu_out_of_memory = trial->gpus.out_of_memory,
                   /* The trial of --try fails at once, instead of waiting for a free
                      GPU. */
                   .gpu_was_busy =
                       trial->gpus.was_busy && trial->agent->observer == NULL,
                   .gpu_mask = trial->gpu_mask,
                   .user_cpu_ms = news->user_ms,
                   .system_cpu_ms = news->system_ms,
                   .max_rss_bytes = MAX_OF(news->held_bytes, news->rss_bytes),
                   .names_refused = metric_names_refused(trial->names) },
    };
    agent_feed(trial->agent, &event);
}
