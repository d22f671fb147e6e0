/* SPDX-License-Identifier: Apache-2.0 */
/* population.c – decides when a member has reached its rung, and when it continues. */
#include "coordinator/engine/trials/population.h"

#include <math.h>

#include "base/minmax.h"
#include "coordinator/engine/apply/apply.h"
#include "coordinator/engine/trials/trials.h"

/* Restarts are judged after so many, and only if each costs at least this time. */
#define RESTARTS_MIN   4
#define RESTART_MS_MIN 1000

const struct trial *trial_source_of(const struct trial *trial)
{
    return trial != NULL && trial->member != NULL ? trial->member->source : NULL;
}

const struct trial *trial_origin(const struct trial *trial)
{
    while (trial->member != NULL && trial->member->source != NULL) {
        trial = trial->member->source;
    }
    return trial;
}

int64_t population_rung(const struct sweep *sweep)
{
    const struct population *population = sweep->spec->population;
    return population != NULL
               ? population_next_rung(population, sweep->stopping.ranked_step)
               : 0;
}

/* The member whose stored files it starts from if it has no others; NULL: none. A copy
 * that has lost its first attempt may find its source at a later rung. */
static const struct trial *holder_of_files(const struct trial *trial)
{
    const struct member *member = trial->member;
    return member == NULL ? NULL : member->rung > 0 ? trial : member->source;
}

struct member_start member_start_of(const struct attempt *attempt)
{
    const struct trial *trial = attempt->trial;
    const struct trial *holder = holder_of_files(trial);
    const struct population *population = attempt->revision->spec->population;
    if (population == NULL) {
        return (struct member_start){ 0 };
    }
    struct member_start start = { attempt->pause_step > 0 ? attempt->pause_step
                                                          : population->max,
                                  .origin = trial_origin(trial)->number };
    if (holder != NULL) {
        start.source = holder->number + 1;
        start.source_step = holder->member->last.step;
    }
    return start;
}

/* ---- waiting ---- */

static bool is_waiting(const struct trial *trial)
{
    return standby_rung(&trial->sweep->stopping.standby, trial->number) >= 0;
}

static bool may_train(const struct trial *trial)
{
    return !trial_state_is_final(trial->state) || is_waiting(trial)
           || (trial->cut_by_stop && !trial->stopped_alone);
}

static bool is_new_copy(const struct trial *copy, const struct trial *of)
{
    return trial_source_of(copy) == of && copy->member->rung == 0 && may_train(copy);
}

bool member_needs_files(const struct trial *trial)
{
    const struct sweep *sweep = trial->sweep;
    if (sweep->spec->population == NULL) {
        return false;
    }
    bool is_needed = may_train(trial);
    for (size_t i = sweep->stopping.first_copy; i < sweep->trials.len && !is_needed;
         i++) {
        is_needed = is_new_copy(sweep->trials.ptr[i], trial);
    }
    return is_needed;
}

static bool has_unstarted_copy(const struct trial *trial)
{
    const struct sweep *sweep = trial->sweep;
    bool found = false;
    for (size_t i = sweep->stopping.first_copy; i < sweep->trials.len && !found; i++) {
        const struct trial *copy = sweep->trials.ptr[i];
        found = is_new_copy(copy, trial) && !trial_state_is_final(copy->state)
                && (copy->joined == NULL || copy->joined->holder == NULL);
    }
    return found;
}

/* A member that was stopped beyond the next rung has arrived there too. */
void population_promotions(const struct sweep *sweep, struct promotions *out)
{
    int64_t rung = population_rung(sweep);
    vec_reset(&out->now);
    for (size_t i = 0; i < sweep->trials.len; i++) {
        const struct trial *trial = sweep->trials.ptr[i];
        if (is_waiting(trial)
            && (rung == 0
                || max_i64(trial->member->last.step, trial->member->rung) < rung)
            && !trial->excluded && trial_fits_sweep(trial)
            && !has_unstarted_copy(trial)) {
            const struct promotion promotion = {
                trial->number,
                objective_loss(&sweep->spec->objective, trial->member->last.value),
                { .step = trial->member->last.step, .places = 1, .now = (double)NAN }
            };
            vec_push(&out->now, promotion);
        }
    }
}

/* ---- warnings ---- */

static void warn(struct engine *engine,
                 const struct attempt *attempt,
                 const char *tag,
                 char *text_taken,
                 struct effects *effects)
{
    AUTO_FREE char *text = text_taken;
    const struct rec_note note = { NOTE_TAG, tag, .value = text };
    keep_forward_warnings(engine, attempt->trial, &(struct rec_notes){ &note, 1 },
                          effects);
}

/* The time between an attempt's reports is that of training. */
static void check_restarts(struct engine *engine,
                           const struct attempt *attempt,
                           const struct rec_ended *ended,
                           struct effects *effects)
{
    struct restart_costs *costs = &attempt->trial->sweep->stopping.restarts;
    double reports = (double)attempt->seen.len;
    if (reports < 2 || attempt->start_ms == 0) {
        return;
    }
    double training_ms =
        ((double)attempt->last_report_ms - (double)attempt->first_report_ms) * reports
        / (reports - 1);
    costs->count++;
    costs->training_ms += training_ms;
    costs->other_ms += (double)ended->end_ms - (double)attempt->start_ms - training_ms;
    if (costs->count >= RESTARTS_MIN && costs->other_ms > costs->training_ms
        && costs->other_ms >= RESTART_MS_MIN * costs->count) {
        double scale = MS_PER_S * costs->count;
        warn(engine, attempt, TAG_POPULATION_PACE,
             mem_printf(
                 "restarts take most of the time: at each rung, the program needs "
                 "%.1f s to start and stop, and trains for %.1f s; raise "
                 "stop.every, or set run.preload to import Python's libraries once",
                 costs->other_ms / scale, costs->training_ms / scale),
             effects);
    }
}

static void check_pause(struct engine *engine,
                        const struct attempt *attempt,
                        const struct rec_ended *ended,
                        struct effects *effects)
{
    /* A save before the only report cannot be told from the program's settings. */
    if (!ended->checkpoint_changed && attempt->seen.len > 1) {
        warn(engine, attempt, TAG_POPULATION_SAVES,
             mem_printf(
                 "trial %u reached step %lld without saving a checkpoint, so it "
                 "and its copies repeat steps; the program must save at least "
                 "every %lld steps, in its working directory or {checkpoint_dir}",
                 attempt->trial->number, (long long)attempt->trial->member->last.step,
                 (long long)attempt->revision->spec->population->every),
             effects);
    }
    check_restarts(engine, attempt, ended, effects);
}

static void check_overshoot(struct engine *engine,
                            const struct attempt *attempt,
                            int64_t step,
                            struct effects *effects)
{
    const struct trial *trial = attempt->trial;
    /* A restart of the coordinator may have delayed the request. */
    if (attempt->pause_step > 0 && attempt->stop == STOP_PRUNED && attempt->since.ns > 0
        && step - attempt->stop_step >= attempt->revision->spec->population->every) {
        warn(engine, attempt, TAG_POPULATION_PACE,
             mem_printf("trial %u was to wait at step %lld, but ran on to step %lld, "
                        "so it is ranked and copied at that step; raise stop.every, or "
                        "let the program exit after step $WINNOW_STOP_STEP",
                        trial->number, (long long)attempt->stop_step, (long long)step),
             effects);
    }
}

static void check_unit(struct engine *engine,
                       const struct attempt *attempt,
                       struct effects *effects)
{
    const struct trial *trial = attempt->trial;
    if (attempt->pause_step > 0 && trial->sweep->stopping.ranked_step == 0
        && attempt->stop == STOP_PRUNED
        && attempt->stop_step > attempt->revision->spec->population->max) {
        warn(engine, attempt, TAG_POPULATION_PACE,
             mem_printf("trial %u went straight to step %lld, beyond stop.max, so it "
                        "ends without a ranking; 'every' and 'max' count the steps "
                        "that the program reports, which may be batches",
                        trial->number, (long long)attempt->stop_step),
             effects);
    }
}

/* ---- the end of an attempt ---- */

struct member_report member_last_report(const struct trial *trial)
{
    const struct curve *curve = trial->curve;
    if (curve != NULL && curve->len > 0) {
        return (struct member_report){ curve->steps[curve->len - 1],
                                       objective_loss(&trial->sweep->spec->objective,
                                                      curve->losses[curve->len - 1]) };
    }
    const struct trial *holder = holder_of_files(trial);
    return holder != NULL ? holder->member->last
                          : (struct member_report){ .value = (double)NAN };
}

/* A program that exits at the rung may have obeyed WINNOW_STOP_STEP. If it counts from
 * 0, it does so one step earlier. */
static bool
has_arrived(const struct attempt *attempt, struct member_report last, bool has_exited)
{
    int64_t max = attempt->revision->spec->population->max;
    return attempt->pause_step > 0 && !isnan(last.value)
           && (has_exited ? last.step >= attempt->pause_step - 1 && last.step < max - 1
                          : last.step >= attempt->pause_step);
}

/* The last report counts instead of the one at the rung: the last save belongs to it.
 */
void population_see_end(struct engine *engine,
                        struct attempt *attempt,
                        struct rec_ended *ended,
                        struct effects *effects)
{
    const struct trial *trial = attempt->trial;
    const struct population *population = attempt->revision->spec->population;
    bool has_exited = ended->end == END_EXITED;
    if (population == NULL
        || !(has_exited
             || (ended->end == END_PRUNED && attempt->stop == STOP_PRUNED))) {
        return;
    }
    struct member_report last = member_last_report(trial);
    check_unit(engine, attempt, effects);
    check_overshoot(engine, attempt, last.step, effects);
    if (last.step > population->max) {
        ended->end = END_EXITED;
    } else if (has_arrived(attempt, last, has_exited)) {
        AUTO_FREE char *cause = mem_printf(
            "waits for the other members after step %lld", (long long)last.step);
        struct record record = { .kind = REC_POPULATION,
                                 .key = attempt_key_of(attempt),
                                 .run_key = trial->run_key,
                                 .seq = attempt->seq,
                                 .cause = cause,
                                 .as.population = { POPULATION_ARRIVED, last.step,
                                                    last.value } };
        engine_emit(engine, effects, &record);
        ended->end = END_PRUNED;
        check_pause(engine, attempt, ended, effects);
    }
}

/* ---- the schedule ---- */

void member_print_schedule(const struct trial *trial, struct strbuf *out)
{
    AUTO_VEC VEC(const struct trial *) copies = { 0 };
    for (; trial_source_of(trial) != NULL; trial = trial_source_of(trial)) {
        /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
        vec_push(&copies, trial);
    }
    strbuf_addc(out, '[');
    for (size_t i = copies.len; i-- > 0;) {
        const struct trial *copy = copies.ptr[i];
        strbuf_addf(out, "{step: %lld, params: ", (long long)copy->member->source_step);
        sweep_spec_print_point(copy->revision->spec->space, copy->x, out);
        strbuf_adds(out, i > 0 ? "}, " : "}");
    }
    strbuf_addc(out, ']');
}
