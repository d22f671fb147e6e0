/* SPDX-License-Identifier: Apache-2.0 */
/* overrun.c – compares the steps of a resumed trial with those of finished ones. A
 * length is the distance from a first step to a last one. */
#include "coordinator/engine/curves/overrun.h"

#include <math.h>

#include "base/minmax.h"
#include "coordinator/engine/apply/apply.h"
#include "coordinator/engine/apply/seeds.h"
#include "coordinator/engine/schedule/schedule.h"
#include "coordinator/engine/trials/trials.h"
#include "core/spec/space_map.h"
#include "core/work_files.h"

#define UNDISTURBED_MIN 2u
/* Later results hardly add evidence, and each review reads all trials. */
#define REVIEWED_TRIALS 1000u

/* ---- the evidence ---- */

/* `longest` is 0 unless the program has printed its steps. */
static struct rec_steps steps_of(const struct attempt *attempt)
{
    const struct trial *trial = attempt->trial;
    const struct joined *joined = trial->joined;
    struct rec_steps steps = { .first = INT64_MAX };
    /* Continued trials and copies begin at the different steps of their sources. */
    if (trial->sweep->spec->continues != NULL || trial->sweep->spec->population != NULL
        || joined == NULL || joined->steps_counted || attempt->steps_counted) {
        return (struct rec_steps){};
    }
    for (size_t i = trial->resumed ? 0 : joined->parts.len - 1; i < joined->parts.len;
         i++) {
        const struct joined_part *part = &joined->parts.ptr[i];
        if (part->any && part->first_step >= 0 && part->top_step <= INT64_MAX / 4) {
            steps.first = MIN_OF(steps.first, part->first_step);
            steps.last = part->top_step;
            steps.stall = part->top_step - part->peak.step;
            steps.longest = MAX_OF(steps.longest, part->top_step - part->first_step);
        }
    }
    return steps.longest > 0 ? steps : (struct rec_steps){};
}

/* What finished runs of the same program show. */
struct usual {
    int64_t length;       /* of each one's longest attempt; 0: none, or they differ */
    uint32_t undisturbed; /* runs of one attempt */
    int64_t stall;        /* the same in all; else 0 */
};

static bool is_evidence(const struct trial *run)
{
    return run->steps.longest > 0 && !trial_ran_old_program(run);
}

static bool is_undisturbed(const struct trial *run)
{
    return is_evidence(run) && run->steps.last - run->steps.first == run->steps.longest;
}

/* Gives up early unless `steps` go beyond the usual length. */
static struct usual usual_of(const struct sweep *sweep, struct rec_steps steps)
{
    struct usual usual = { .length = 0 };
    for (size_t i = 0; i < sweep->trials.len; i++) {
        for (uint32_t k = 0; k < trial_run_count(sweep->trials.ptr[i]); k++) {
            const struct trial *run = trial_run_at(sweep->trials.ptr[i], k);
            int64_t length = run->steps.longest;
            if (!is_evidence(run)) {
                continue;
            }
            if ((usual.length > 0 && length != usual.length) || steps.longest > length
                || steps.last - steps.first <= length) {
                return (struct usual){ .length = 0 };
            }
            bool agrees = usual.length == 0 || usual.stall == run->steps.stall;
            usual.stall = agrees ? run->steps.stall : 0;
            usual.length = length;
            usual.undisturbed += is_undisturbed(run);
        }
    }
    return usual;
}

static bool has_undisturbed_run(const struct trial *trial)
{
    bool found = false;
    for (uint32_t k = 0; k < trial_run_count(trial) && !found; k++) {
        found = is_undisturbed(trial_run_at(trial, k));
    }
    return found;
}

static bool is_same_value(double a, double b)
{
    return a == b || (isnan(a) && isnan(b));
}

/* A parameter does not set the length if the undisturbed trials differ in it. One in
 * which they all agree must have the same value in this trial. */
static bool is_comparable(const struct trial *trial)
{
    const struct sweep *sweep = trial->sweep;
    const struct space *space = trial->revision->spec->space;
    AUTO_FREE double *first = NULL;
    AUTO_FREE double *x = mem_alloc_array(space->len, sizeof *x);
    AUTO_FREE bool *is_ruled_out = mem_alloc_array(space->len, sizeof *is_ruled_out);
    size_t open = space->len;
    for (size_t i = 0; i < sweep->trials.len && open > 0; i++) {
        const struct trial *other = sweep->trials.ptr[i];
        if (!has_undisturbed_run(other)
            || !space_map_point(other->revision->spec->space, space, other->x, x)) {
            continue;
        }
        first = first != NULL ? first : mem_dup(x, space->len * sizeof *x);
        for (size_t k = 0; k < space->len; k++) {
            if (!is_ruled_out[k]
                && (is_same_value(x[k], trial->x[k])
                    || !is_same_value(x[k], first[k]))) {
                is_ruled_out[k] = true;
                open--;
            }
        }
    }
    return open == 0;
}

/* By `run.epochs`; 0: it says nothing, or the steps are no epochs. */
static int64_t stated_length(const struct attempt *attempt, struct rec_steps steps)
{
    const struct sweep_spec *spec = attempt->revision->spec;
    double epochs = attempt->trial->sweep->spec->run.epochs;
    size_t index = spec->run.epochs_param - 1;
    bool is_known =
        spec->run.epochs_param == 0
        || value_number(
            space_value(spec->space, index, space_at(spec->space, index, attempt->x)),
            &epochs);
    if (!(is_known && epochs >= 1 && epochs <= UINT32_MAX)) {
        return 0;
    }
    int64_t length = (int64_t)epochs - MAX_OF(steps.first, 1);
    return steps.longest <= length ? length : 0;
}

/* The step at which the trial should have ended; 0: it has not passed one for sure. */
static int64_t find_last_step(const struct attempt *attempt, bool has_exited)
{
    const struct trial *trial = attempt->trial;
    struct rec_steps steps = trial->resumed ? steps_of(attempt) : (struct rec_steps){};
    if (steps.last - steps.first <= steps.longest) {
        return 0;
    }
    int64_t length = stated_length(attempt, steps);
    if (length == 0) {
        struct usual usual = usual_of(trial->sweep, steps);
        bool has_run_all = has_exited && steps.longest == usual.length;
        /* In jobs that are too short for it, no attempt exits. */
        bool is_endless = steps.last - steps.first > 2 * usual.length + 1;
        /* A program's own early stopping ends each run equally long after its best. */
        bool may_stop_early =
            usual.stall > 0 && (!has_exited || steps.stall == usual.stall);
        bool is_sure = usual.undisturbed >= UNDISTURBED_MIN && !may_stop_early
                       && (has_run_all || is_endless);
        length = is_sure && is_comparable(trial) ? usual.length : 0;
    }
    return length > 0 && steps.last > steps.first + length ? steps.first + length : 0;
}

/* ---- running trials ---- */

static void warn(struct engine *engine,
                 const struct trial *trial,
                 int64_t last_step,
                 struct effects *effects)
{
    AUTO_FREE char *text = mem_printf(
        "trial %u trained beyond its last step, %lld, because the program runs all its "
        "epochs again when it resumes; values after that step are ignored, but saved "
        "models may be from later ones; end the loop at the last epoch, as "
        "range(start_epoch, epochs) does",
        run_of_number(trial->number).trial, (long long)last_step);
    const struct rec_note note = { NOTE_TAG, TAG_SAVES_OVERRUN, .value = text };
    keep_forward_warnings(engine, trial, &(struct rec_notes){ &note, 1 }, effects);
}

bool attempt_overruns(const struct attempt *attempt)
{
    return find_last_step(attempt, false) > 0;
}

void overrun_see_points(struct engine *engine,
                        struct attempt *attempt,
                        struct effects *effects)
{
    /* Advice would be ignored, and outputs are written at the end. */
    if (attempt->stop == STOP_NONE && !attempt_gets_advice(attempt)
        && attempt->revision->spec->outputs_len == 0 && attempt_overruns(attempt)) {
        engine_stop_attempt(engine, attempt, STOP_PRUNED, "it has passed its last step",
                            effects);
    }
}

void overrun_see_end(struct engine *engine,
                     struct attempt *attempt,
                     struct rec_ended *ended,
                     struct strbuf *cause,
                     struct effects *effects)
{
    if (ended->end != END_EXITED && ended->end != END_PRUNED) {
        return;
    }
    if (ended->end == END_EXITED) {
        ended->steps = steps_of(attempt);
    }
    attempt->last_step = find_last_step(attempt, ended->end == END_EXITED);
    if (attempt->last_step > 0) {
        strbuf_addf(cause,
                    "%sresumed and trained to step %lld, but counts up to step %lld",
                    cause->len > 0 ? "; " : "", (long long)steps_of(attempt).last,
                    (long long)attempt->last_step);
        warn(engine, attempt->trial, attempt->last_step, effects);
    }
}

/* ---- finished trials ---- */

static bool has_value_of_overrun(const struct trial *trial)
{
    struct rec_steps steps = trial->steps;
    if (trial->state != TRIAL_FINISHED || trial->was_excluded || !is_evidence(trial)
        || trial->runs != NULL || trial->step <= steps.first + steps.longest) {
        return false;
    }
    struct usual usual = usual_of(trial->sweep, steps);
    return usual.undisturbed >= UNDISTURBED_MIN && usual.stall == 0
           && is_comparable(trial);
}

static void exclude(struct engine *engine, struct trial *trial, struct effects *effects)
{
    int64_t last_step = trial->steps.first + trial->steps.longest;
    AUTO_FREE char *cause =
        mem_printf("it resumed and trained to step %lld, and the others to step %lld",
                   (long long)trial->steps.last, (long long)last_step);
    struct record record = { .kind = REC_EXCLUDED,
                             .key = { trial->sweep->key, trial->number },
                             .run_key = trial->run_key,
                             .cause = cause };
    engine_emit(engine, effects, &record);
    warn(engine, trial, last_step, effects);
    engine_warn(effects, trial->sweep->holder,
                mem_printf("trial %u is excluded: %s", trial->number, cause));
}

static void
run_again(struct engine *engine, const struct trial *trial, struct effects *effects)
{
    struct sweep *sweep = trial->sweep;
    const struct space *space = sweep->spec->space;
    AUTO_FREE double *x = mem_alloc_array(space->len, sizeof *x);
    AUTO_FREE char *cause = mem_printf("replaces trial %u", trial->number);
    bool could_win = sweep->best == NULL || results_len(sweep->spec) > 1
                     || trial_is_before(trial, sweep->best);
    if (could_win && !sweep_state_is_final(sweep->state)
        && sweep->trials.len < TRIALS_MAX
        && space_map_point(trial->revision->spec->space, space, trial->x, x)) {
        struct new_trial made = { x, sweep->cursor, .enqueued = true, .by_user = true,
                                  .cause = cause };
        engine_create_trial(engine, sweep, made, effects);
    }
}

void overrun_review(struct engine *engine, struct sweep *sweep, struct effects *effects)
{
    AUTO_VEC VEC(size_t) excluded = {};
    for (size_t i = 0; sweep_done(sweep) <= REVIEWED_TRIALS && i < sweep->trials.len;
         i++) {
        if (has_value_of_overrun(sweep->trials.ptr[i])) {
            exclude(engine, sweep->trials.ptr[i], effects);
            vec_push(&excluded, i);
        }
    }
    for (size_t i = 0; i < excluded.len; i++) {
        run_again(engine, sweep->trials.ptr[excluded.ptr[i]], effects);
    }
}
