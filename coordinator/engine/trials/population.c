/* SPDX-License-Identifier: Apache-2.0 */
/* population.c – decides when a member has reached its rung, and when it continues. */
#include "coordinator/engine/trials/population.h"

#include <math.h>

#include "base/minmax.h"
#include "base/sort.h"
#include "coordinator/engine/apply/apply.h"
#include "coordinator/engine/engine_sweep.h"
#include "coordinator/engine/trials/trials.h"
#include "core/spec/results.h"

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
    return member == NULL ? NULL : member->has_waited ? trial : member->source;
}

struct member_start member_start_of(const struct attempt *attempt)
{
    const struct trial *trial = attempt->trial;
    const struct trial *holder = holder_of_files(trial);
    const struct population *population = attempt->revision->spec->population;
    if (population == NULL) {
        return (struct member_start){};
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
    return trial_source_of(copy) == of && !copy->member->has_waited && may_train(copy);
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
                || MAX_OF(trial->member->last.step, trial->member->rung) < rung)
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
                 "stop.every%s",
                 costs->other_ms / scale, costs->training_ms / scale,
                 attempt->trial->sweep->spec->run.preload
                     ? ""
                     : ", or set run.preload to import Python's libraries once"),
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
                 attempt->trial->number, (long long)trial_last_step(attempt->trial),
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
             mem_printf(
                 "trial %u was to wait at step %lld, but ran on to step %lld, "
                 "so it is ranked and copied with more training; raise stop.every, or "
                 "let the program exit after step $WINNOW_STOP_STEP",
                 trial->number, (long long)attempt->stop_step, (long long)step),
             effects);
    }
}

/* ---- the end of an attempt ---- */

static bool is_same(struct member_report a, struct member_report b)
{
    return a.step == b.step && a.value == b.value;
}

/* On its own curve. The value is NaN if there is none. */
static struct member_report report_before(const struct trial *trial, int64_t step)
{
    const struct curve *curve = trial->curve;
    size_t len = curve != nullptr ? lower_bound_i64(curve->steps, curve->len, step) : 0;
    return len > 0
               ? (struct member_report){ curve->steps[len - 1],
                                         objective_loss(&trial->sweep->spec->objective,
                                                        curve->losses[len - 1]) }
               : (struct member_report){ -1, (double)NAN };
}

/* A copy may have none of its own yet, and its source may have moved on since. */
static struct member_report last_report(const struct trial *trial, int64_t before)
{
    struct member_report own = report_before(trial, before);
    const struct trial *holder = holder_of_files(trial);
    if (own.step >= 0 || holder == nullptr) {
        return own;
    }
    return holder->member->last.step < before ? holder->member->last
                                              : trial->member->last;
}

bool member_has_report(const struct trial *trial, struct member_report report)
{
    return is_same(last_report(trial, MIN_OF(report.step, INT64_MAX - 1) + 1), report)
           || (trial->member != nullptr && is_same(trial->member->last, report));
}

/* The report that its newest save belongs to, or else its last one. */
static struct member_report saved_report(const struct attempt *attempt,
                                         const struct rec_ended *ended)
{
    const struct trial *trial = attempt->trial;
    int64_t unsaved = ended->unsaved_step > 0 ? ended->unsaved_step : INT64_MAX;
    /* Its curve may still have steps that were lost when it began to wait. */
    if (holder_of_files(trial) == trial && trial->last_end == END_PRUNED
        && (attempt->seen.len == 0 || unsaved <= trial->curve_from)) {
        return trial->member->last;
    }
    struct member_report saved = last_report(trial, unsaved);
    return isnan(saved.value) ? last_report(trial, INT64_MAX) : saved;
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

/* A copy without a step of its own has nothing that its source lacks. */
static bool is_cut_by_end(const struct engine *engine,
                          const struct attempt *attempt,
                          const struct rec_ended *ended)
{
    const struct trial *trial = attempt->trial;
    return ended->end == END_CANCELLED && !trial->stopped_alone
           && sweep_is_over(engine, trial->sweep, nullptr)
           && (attempt->stop == STOP_CANCELLED || attempt->stop == STOP_RECALLED)
           && !isnan(report_before(trial, INT64_MAX).value)
           && (attempt->seen.len > 0 || trial->last_end == END_PRUNED
               || trial->resumed);
}

static void begin_waiting(struct engine *engine,
                          const struct attempt *attempt,
                          enum population_event event,
                          struct rec_ended *ended,
                          struct effects *effects)
{
    struct member_report saved = saved_report(attempt, ended);
    AUTO_FREE char *cause =
        mem_printf(event == POPULATION_ARRIVED
                       ? "waits for the other members after step %lld"
                       : "waits after step %lld, since its sweep has ended",
                   (long long)saved.step);
    struct record record = { .kind = REC_POPULATION,
                             .key = attempt_key_of(attempt),
                             .run_key = attempt->trial->run_key,
                             .seq = attempt->seq,
                             .cause = cause,
                             .as.population = { event, saved.step, saved.value } };
    engine_emit(engine, effects, &record);
    ended->end = END_PRUNED;
}

/* Its reports decide whether it has arrived, so a program that saves rarely is still
 * ranked at each rung. */
void population_see_end(struct engine *engine,
                        struct attempt *attempt,
                        struct rec_ended *ended,
                        struct effects *effects)
{
    const struct population *population = attempt->revision->spec->population;
    bool has_exited = ended->end == END_EXITED;
    if (population != nullptr && is_cut_by_end(engine, attempt, ended)) {
        begin_waiting(engine, attempt, POPULATION_PAUSED, ended, effects);
        return;
    }
    if (population == NULL
        || !(has_exited
             || (ended->end == END_PRUNED && attempt->stop == STOP_PRUNED))) {
        return;
    }
    struct member_report last = last_report(attempt->trial, INT64_MAX);
    check_overshoot(engine, attempt, last.step, effects);
    if (last.step > population->max) {
        ended->end = END_EXITED;
    } else if (has_arrived(attempt, last, has_exited)) {
        begin_waiting(engine, attempt, POPULATION_ARRIVED, ended, effects);
        check_pause(engine, attempt, ended, effects);
    }
}

void population_set_result(const struct attempt *attempt, struct rec_ended *ended)
{
    const struct sweep_spec *spec = attempt->trial->sweep->spec;
    if (spec->population == nullptr || !ended->has_value
        || objective_reads(&spec->objective) != READ_LAST
        || (!ended->standby && ended->unsaved_step <= 0)) {
        return;
    }
    struct member_report saved =
        ended->standby ? attempt->trial->member->last : saved_report(attempt, ended);
    if (!isnan(saved.value) && !objective_diverged(&spec->objective, saved.value)) {
        ended->value = saved.value;
        ended->step = saved.step;
    }
}

/* ---- the end of the sweep ---- */

/* " at steps 1 to 6", as the first finished member has reported. */
static void print_steps(const struct sweep *sweep, struct strbuf *out)
{
    const struct stopping *stopping = &sweep->stopping;
    const struct curve *curve =
        stopping->finished.len > 0 ? stopping->finished.ptr[0] : nullptr;
    if (curve != nullptr && curve->len > 1) {
        strbuf_addf(out, " at steps %lld to %lld", (long long)curve->steps[0],
                    (long long)curve->steps[curve->len - 1]);
    } else if (curve != nullptr && curve->len == 1) {
        strbuf_addf(out, " only at step %lld", (long long)curve->steps[0]);
    }
}

char *population_failure(const struct sweep *sweep)
{
    const struct population *population = sweep->spec->population;
    if (population == nullptr) {
        return nullptr;
    }
    if (sweep->counts[TRIAL_FINISHED] == 0) {
        return mem_strdup("no member of its population is left");
    }
    if (population->size == 1 || sweep->stopping.ranked_step > 0) {
        return nullptr;
    }
    AUTO_STRBUF struct strbuf steps = STRBUF_INIT(CAUSE_BYTES_MAX);
    print_steps(sweep, &steps);
    return mem_printf(
        "no member was ranked: the program reports '%s'%s, but stop.every "
        "is %lld and stop.max is %lld; give both in the unit of those "
        "steps, epochs or batches",
        sweep->spec->objective.metric, strbuf_cstr(&steps),
        (long long)population->every, (long long)population->max);
}

/* ---- the schedule ---- */

void member_print_schedule(const struct trial *trial, struct strbuf *out)
{
    AUTO_VEC VEC(const struct trial *) copies = {};
    for (; trial_source_of(trial) != NULL; trial = trial_source_of(trial)) {
        /* An ancestor that never saved has left nothing in the model. */
        if (copies.len == 0
            || trial->member->source_step
                   < copies.ptr[copies.len - 1]->member->source_step) {
            /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
            vec_push(&copies, trial);
        }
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
