/* SPDX-License-Identifier: Apache-2.0 */
/* continuation.c – decides by its steps whether an attempt continues its trial's curve,
 * and whether a gap in that curve matters.
 *
 * A program may resume from a directory of its own, or ignore the files that it is
 * given. Counted steps begin at 0 without such files, so they never seem to continue.
 * The decision is recorded (core/continuation.h), because a restart replays points only
 * after all other records. */
#include "coordinator/engine/curves/continuation.h"

#include <math.h>
#include <string.h>

#include "base/minmax.h"
#include "coordinator/engine/apply/apply.h"
#include "coordinator/engine/trials/population.h"
#include "coordinator/engine/trials/trials.h"

/* The steps of the objective before the live attempt. */
struct earlier_steps {
    bool any;
    int64_t first, second, top; /* as in joined_part */
};

static struct earlier_steps earlier_steps_of(const struct joined *joined)
{
    struct earlier_steps steps = { .any = false };
    for (size_t i = 0; i + 1 < joined->parts.len; i++) {
        const struct joined_part *part = &joined->parts.ptr[i];
        if (part->any && (!steps.any || part->first_step < steps.first)) {
            steps.first = part->first_step;
            steps.second = part->second_step;
        }
        steps.top =
            part->any && part->top_step > steps.top ? part->top_step : steps.top;
        steps.any |= part->any;
    }
    return steps;
}

static bool continues_at(struct earlier_steps earlier, int64_t step)
{
    /* A program that reports by the clock does not begin at the same step twice. */
    return earlier.any && step > earlier.first && step >= earlier.second;
}

/* How far apart the reports of the first `count` attempts are. */
struct report_spacing {
    int64_t last;      /* step; -1: there is none */
    int64_t widest;    /* interval within an attempt; 0: none had two reports */
    int64_t last_span; /* the steps that the last attempt added */
};

static struct report_spacing spacing_of(const struct joined *joined, size_t count)
{
    struct report_spacing spacing = { .last = -1 };
    for (size_t i = 0; i < count; i++) {
        const struct joined_part *part = &joined->parts.ptr[i];
        if (part->any && part->first_step >= 0 && part->top_step <= INT64_MAX / 4) {
            int64_t widest = MAX_OF(part->second_step - part->first_step,
                                    part->top_step - part->below_top);
            int64_t span = part->top_step - MAX_OF(spacing.last, 0);
            spacing.widest = MAX_OF(spacing.widest, widest);
            spacing.last_span = MAX_OF(span, 1);
            spacing.last = part->top_step;
        }
    }
    return spacing;
}

int64_t continuation_gap_step(const struct trial *trial)
{
    if (!trial_has_checkpoint(trial)) {
        return 0;
    }
    struct report_spacing known = spacing_of(trial->joined, trial->joined->parts.len);
    int64_t interval = known.widest > 0 ? known.widest : known.last_span;
    return known.last >= 0 ? known.last + 2 * interval : 0;
}

/* The agent could not go back a save. Reports that were lost are judge_gap's subject.
 */
static void warn_of_skipped_step(const struct trial *trial, struct effects *effects)
{
    const struct joined *joined = trial->joined;
    const struct sweep_spec *spec = trial->sweep->gathers->spec;
    const struct joined_part *own = &joined->parts.ptr[joined->parts.len - 1];
    int64_t last = spacing_of(joined, joined->parts.len - 1).last;
    int64_t interval = spacing_of(joined, joined->parts.len).widest;
    struct joined_gap lost;
    if (own->any && last >= 0 && interval > 0 && own->first_step >= last + 2 * interval
        && objective_keeps_best(&spec->objective)
        && !joined_gap(joined, spec, false, &lost)) {
        AUTO_FREE char *more =
            mem_printf(" and the others before %lld", (long long)own->first_step);
        engine_warn(
            effects, trial->sweep->holder,
            mem_printf("trial %u was interrupted between a save and its report, "
                       "so its curve lacks step %lld%s",
                       run_of_number(trial->number).trial, (long long)last + interval,
                       own->first_step > last + 2 * interval ? more : ""));
    }
}

enum continuation continuation_at_start(const struct attempt *attempt,
                                        const struct rec_started *started)
{
    const struct trial *trial = attempt->trial;
    const struct joined *joined = trial->joined;
    if (joined != nullptr && joined->has_directory && started->resumed) {
        return CONTINUATION_JOINED;
    }
    /* A member may have its source's files. */
    return joined != nullptr && joined->parts.len > 1 && !joined->from_scratch
                   && !trial->sweep->spec->no_objective && trial->member == nullptr
               ? CONTINUATION_SILENT
               : CONTINUATION_NONE;
}

static void amend_start(struct engine *engine,
                        const struct attempt *attempt,
                        bool resumed,
                        const char *cause,
                        struct effects *effects)
{
    struct record record = { .kind = REC_STARTED,
                             .key = attempt_key_of(attempt),
                             .run_key = attempt->trial->run_key,
                             .cause = cause,
                             .as.started.resumed = resumed };
    engine_emit(engine, effects, &record);
}

/* Returns the cause for the trial's history (mem_free), or NULL if it repeats no more
 * than the one step that a resume may repeat too. */
static char *report_restart(const struct attempt *attempt, struct effects *effects)
{
    const struct trial *trial = attempt->trial;
    struct sweep *sweep = trial->sweep;
    struct earlier_steps earlier = earlier_steps_of(trial->joined);
    if (earlier.top <= earlier.first) {
        return NULL;
    }
    char *cause =
        mem_printf("trained again from the start, although it had reached step %lld",
                   (long long)earlier.top);
    bool had_failed = trial->last_end == END_FAILED || trial->last_end == END_EXITED
                      || trial->last_end == END_OOM;
    if (!sweep->restart_warned && !had_failed && !attempt->is_first_with_files) {
        const char *advice =
            !trial_has_checkpoint(trial)
                ? "if the program can resume, add 'checkpoint: auto' to 'run'"
            : attempt->fresh ? "keep checkpoints in a directory that all agents share"
                             : "if it had saved a checkpoint, add the option that "
                               "loads it to 'run.resume'";
        sweep->restart_warned = true;
        engine_warn(
            effects, sweep->holder,
            mem_printf(
                "trial %u of sweep '%s' %s: %s (see `winnow docs guides/checkpoints`)",
                run_of_number(trial->number).trial, sweep->spec->name, cause, advice));
    }
    return cause;
}

void continuation_see_points(struct engine *engine,
                             const struct attempt *attempt,
                             const struct rec_points *points,
                             struct effects *effects)
{
    const char *metric = attempt->trial->sweep->gathers->spec->objective.metric;
    for (size_t i = 0; attempt->may_continue && i < points->len; i++) {
        if (strcmp(points->names[points->name[i]], metric) == 0) {
            int64_t step = points->step[i];
            bool continues =
                continues_at(earlier_steps_of(attempt->trial->joined), step);
            AUTO_FREE char *cause =
                continues ? mem_printf("resumed from files of its own, at step %lld",
                                       (long long)step)
                          : report_restart(attempt, effects);
            amend_start(engine, attempt, continues, cause, effects);
        }
    }
}

void continuation_see_end(struct engine *engine,
                          const struct attempt *attempt,
                          const struct rec_ended *ended,
                          struct effects *effects)
{
    const struct trial *trial = attempt->trial;
    const struct joined *joined = trial->joined;
    if (!(attempt->may_continue || trial->resumed)) {
        return;
    }
    struct earlier_steps earlier = earlier_steps_of(joined);
    const struct joined_part *own = &joined->parts.ptr[joined->parts.len - 1];
    /* A copy that goes back to its source's files has resumed. */
    int64_t start = trial_source_of(trial) != NULL ? 1 : earlier.first;
    if (attempt->may_continue) {
        amend_start(engine, attempt, earlier.any, NULL, effects);
    } else if (own->any && own->first_step <= start
               && own->second_step <= earlier.second && own->top_step > own->first_step
               && ended->end != END_LOST && ended->end != END_CANCELLED
               && !ended->steps_counted && !joined->steps_counted) {
        /* Its points have replaced the earlier ones. Only its last report shows that
         * their steps were not counted. */
        AUTO_FREE char *cause = report_restart(attempt, effects);
        if (cause != NULL) {
            amend_start(engine, attempt, true, cause, effects);
        }
    } else if (!ended->steps_counted && !joined->steps_counted) {
        warn_of_skipped_step(trial, effects);
    }
}

bool attempt_result(const struct attempt *attempt,
                    size_t i,
                    double *value_out,
                    int64_t *step_out)
{
    const struct trial *trial = attempt->trial;
    const struct objective *of = results_at(trial->sweep->gathers->spec, i);
    const struct joined *joined = trial->joined;
    if (i == 0 && trial->sweep->spec->no_objective) {
        *value_out = 0;
        *step_out = 0;
        return true;
    }
    if (joined != NULL && (joined->has_directory || trial->resumed)) {
        const struct joined *result = i == 0 ? joined : &joined->more[i - 1];
        /* Another result may have been reported only at the end. */
        return (attempt->last_step > 0
                && joined_value_at(result, of, attempt->last_step, value_out, step_out))
               || joined_value(result, of,
                               joined->steps_counted || attempt->steps_counted,
                               value_out, step_out);
    }
    return attempt_told(attempt, i, value_out, step_out);
}

/* Missing values are assumed to beat the trial's best one by no more than the values
 * around them differ from it. */
static bool could_win(const struct attempt *attempt, const struct joined_gap *gap)
{
    const struct sweep *sweep = attempt->trial->sweep;
    const struct objective *objective = &sweep->spec->objective;
    const struct joined *joined = attempt->trial->joined;
    double value = 0;
    int64_t step = 0;
    if (sweep->best == NULL || results_len(sweep->spec) > 1
        || attempt->trial->of != NULL || !gap->has_from || !gap->has_to
        || !attempt_result(attempt, 0, &value, &step)) {
        return true;
    }
    double margin = 0;
    for (size_t i = 0; i < joined->parts.len; i++) {
        const struct joined_part *part = &joined->parts.ptr[i];
        margin = part->any ? fmax(margin, fabs(part->last - value)) : margin;
        if (part->first_step >= gap->to && part->best.len > 0) {
            margin = fmax(margin, fabs(part->best.ptr[0].value - value));
        }
    }
    return !(objective_loss(objective, value) - margin
             > objective_loss(objective, sweep->best->value));
}

void judge_gap(const struct attempt *attempt,
               struct rec_ended *ended,
               struct strbuf *cause,
               struct strbuf *warning)
{
    const struct sweep *sweep = attempt->trial->sweep;
    const struct joined *joined = attempt->trial->joined;
    struct joined_gap gap;
    if (joined == NULL || (ended->end != END_EXITED && ended->end != END_PRUNED)
        || !joined_gap(joined, sweep->gathers->spec,
                       joined->steps_counted || attempt->steps_counted, &gap)) {
        return;
    }
    /* A program with a directory of its own cannot be made to start over. */
    if (gap.is_suspected || !joined->has_directory || !could_win(attempt, &gap)) {
        joined_gap_print(&gap, warning);
        strbuf_adds(warning, ", so the value is that of the other reports");
        return;
    }
    ended->end = END_LOST;
    ended->from_scratch = true;
    joined_gap_print(&gap, cause);
    strbuf_adds(cause, ", so the trial cannot continue from its checkpoint");
}
