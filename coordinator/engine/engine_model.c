/* SPDX-License-Identifier: Apache-2.0 */
/* engine_model.c – registers the best trial's model as a model version, as configured
 * by `model` in the sweep file.
 *
 *   sweep ends ─▶ FX_REGISTER ─▶ EV_REGISTERED ─▶ REC_MODEL ─▶ its end is announced
 *
 * Registration happens exactly once. Until the outcome is recorded, each restart
 * repeats the request, which then finds the version that was already created. A sweep
 * that is resumed and finishes again gets another version only if its best trial has
 * changed. This file also tracks the files of lost attempts, without which the model
 * may be out of date. */
#include "coordinator/engine/engine_model.h"

#include <inttypes.h>

#include "base/base.h"
#include "coordinator/engine/apply/apply.h"
#include "coordinator/engine/apply/seeds.h"
#include "coordinator/engine/trials/trials.h"
#include "core/cause.h"
#include "core/work_files.h"

/* With several objectives, the best is the Pareto trial that leads in the first. */
static const struct trial *best_of(const struct sweep *sweep)
{
    const struct trial *best = sweep->best;
    if (sweep->spec->more_len > 0) {
        best = sweep->pareto.len > 0 ? sweep->pareto.ptr[0] : NULL;
    }
    return best != NULL && trial_missed(best) == 0.0 ? best : NULL;
}

bool sweep_registers(const struct sweep *sweep)
{
    const struct trial *best = best_of(sweep);
    uint32_t number = best != NULL ? best->number : MODEL_NO_TRIAL;
    bool over = sweep->state == SWEEP_FINISHED || sweep->state == SWEEP_STOPPED;
    return over && sweep->live == 0 && sweep->spec->model.path != NULL
           && sweep->spec->command != NULL
           && (!sweep->model.known || sweep->model.trial != number);
}

static void note(struct engine *engine,
                 const struct sweep *sweep,
                 struct rec_model model,
                 const char *cause,
                 struct effects *effects)
{
    struct record record = { .kind = REC_MODEL,
                             .key = { .sweep = sweep->key },
                             .run_key = sweep->run_key,
                             .cause = cause,
                             .as.model = model };
    engine_emit(engine, effects, &record);
}

void engine_register(struct engine *engine,
                     struct sweep *sweep,
                     struct effects *effects)
{
    const struct trial *best = best_of(sweep);
    if (best == NULL) {
        AUTO_FREE char *cause = mem_printf(
            "'%s' %s: %s", sweep->spec->model.name, cause_text(CAUSE_NO_VERSION),
            sweep->best == NULL                  ? "no trial has a result"
            : sweep->spec->fidelity.name != NULL ? "no trial has the full fidelity"
                                                 : "no trial keeps to the constraints");
        note(engine, sweep, (struct rec_model){ .trial = MODEL_NO_TRIAL }, cause,
             effects);
    } else if (!sweep->registering) {
        sweep->registering = true;
        struct effect effect = { .kind = FX_REGISTER,
                                 .after_commit = true,
                                 .as.registers = {
                                     .sweep = sweep->key,
                                     .trial = best->number,
                                     .run = trial_model_run(best)->number } };
        vec_push(&effects->list, effect);
    }
}

void engine_on_registered(struct engine *engine,
                          const struct event *event,
                          struct effects *effects)
{
    const struct ev_registered *said = &event->as.registered;
    struct sweep *sweep = engine_sweep(engine, said->sweep);
    if (sweep == NULL) {
        return; /* removed meanwhile */
    }
    const char *name = sweep->spec->model.name;
    AUTO_FREE char *cause =
        said->version > 0
            ? mem_printf("the model of its best trial %u is %s/%lld", said->trial, name,
                         (long long)said->version)
            : mem_printf("'%s' %s of trial %u, the best: %s", name,
                         cause_text(CAUSE_NO_VERSION), said->trial, said->why);
    sweep->registering = false;
    note(engine, sweep, (struct rec_model){ said->trial, said->version }, cause,
         effects);
}

/* ---- files of lost attempts ---- */

void trial_note_files(struct engine *engine,
                      const struct trial *trial,
                      const struct rec_notes *notes,
                      struct effects *effects)
{
    for (size_t i = 0; trial->joined != NULL && i < notes->len; i++) {
        trial->joined->has_files |= notes->notes[i].kind == NOTE_FILE;
    }
    keep_forward_warnings(engine, trial, notes, effects);
}

/* A save is of no use once its attempt is lost. */
static bool may_come_late(const struct rec_note *note)
{
    return note->kind == NOTE_FILE && !artifact_is_for_resuming(note->name);
}

/* The number alone does not identify a report: an agent that recovers files no longer
 * knows which numbers their attempt has used. A claim's sender is left out. */
uint64_t report_receipt(const struct trial *trial, const struct report *report)
{
    uint64_t receipt = 0;
    for (size_t i = 0; trial_has_checkpoint(trial) && i < report->notes.len; i++) {
        const struct rec_note *note = &report->notes.notes[i];
        if (may_come_late(note)) {
            AUTO_FREE char *text = mem_printf(
                "%" PRIu64 " %u %" PRIu64 " %.64s %s", receipt, report->key.attempt,
                report->first_seq, note->value, note->name);
            receipt = str_hash64(str_from(text));
        }
    }
    return receipt;
}

void engine_take_late_files(struct engine *engine,
                            const struct trial *trial,
                            const struct report *report,
                            struct effects *effects)
{
    uint32_t attempt = report->key.attempt;
    if (!trial_has_checkpoint(trial) || !joined_awaits(trial->joined, attempt)) {
        return;
    }
    AUTO_FREE struct rec_note *files =
        mem_alloc_array(report->notes.len, sizeof *files);
    size_t len = 0;
    bool recovered = false;
    for (size_t i = 0; i < report->notes.len; i++) {
        const struct rec_note *one = &report->notes.notes[i];
        recovered |=
            one->kind == NOTE_TAG && strcmp(one->name, TAG_FILES_RECOVERED) == 0;
        if (may_come_late(one)) {
            files[len++] = *one;
        }
    }
    struct record record = { .key = report->key,
                             .run_key = trial->run_key,
                             .receipt = report_receipt(trial, report) };
    if (len > 0) {
        record.kind = REC_NOTES;
        record.as.notes = (struct rec_notes){ files, len };
        trial->joined->has_files = true;
        engine_emit(engine, effects, &record);
    }
    if (len > 0 && trial->state == TRIAL_FAILED) {
        keep_decide(engine, trial, effects);
    }
    if (recovered) {
        record.kind = REC_LATE_END;
        record.as.ended = (struct rec_ended){ .end = END_LOST, .files_only = true };
        engine_emit(engine, effects, &record);
    }
}

void warn_of_lost_files(const struct trial *trial,
                        const struct rec_ended *ended,
                        struct strbuf *cause)
{
    const struct joined *joined = trial->joined;
    const struct revision *file = trial->live->revision;
    bool files_followed =
        file->spec->artifacts_len == 0
        || project_copies(&file->spec->project, file->project != NULL);
    if (trial_has_checkpoint(trial) && !files_followed && ended->has_value
        && (joined->has_files || trial->sweep->spec->artifacts_len > 0)) {
        joined_print_lost_files(joined, cause);
    }
}
