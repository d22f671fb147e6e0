/* SPDX-License-Identifier: Apache-2.0 */
/* in_place.c – limits the overlap of trials in the project directory, and moves them
 * into frozen copies after an edit.
 *
 *              a result is in doubt            a lone trial writes the file again
 *   ALLOWED ─────────────────────────▶ CHECKING ─────────────────────────▶ FORBIDDEN
 *      ▲                                  │
 *      └───── it does not: a download ────┘
 *
 * A wrong ALLOWED corrects itself, because the next result in doubt is discarded too.
 */
#include "coordinator/engine/trials/in_place.h"

#include "coordinator/engine/apply/apply.h"
#include "coordinator/engine/cells.h"
#include "coordinator/engine/engine_sweep.h"
#include "coordinator/engine/schedule/schedule.h"
#include "coordinator/engine/trials/trials.h"
#include "core/cause.h"
#include "core/spec/spec_set.h"
#include "core/work_files.h"

/* Stored as values of TAG_FILES_OVERLAP. */
static const char *const overlap_names[] = { [OVERLAP_ALLOWED] = "allowed",
                                             [OVERLAP_CHECKING] = "checking",
                                             [OVERLAP_FORBIDDEN] = "forbidden" };

/* ---- overlap ---- */

enum overlap sweep_overlap(const struct sweep *sweep)
{
    enum overlap overlap = sweep_representative(sweep)->overlap;
    return overlap != OVERLAP_ALLOWED && project_copies(&sweep->spec->project, false)
               ? OVERLAP_ALLOWED
               : overlap;
}

bool sweep_awaits_turn(const struct sweep *sweep)
{
    if (sweep_overlap(sweep) == OVERLAP_ALLOWED) {
        return false;
    }
    bool is_taken = sweep->occupying > 0;
    for (size_t i = 0; sweep->matrix != nullptr && i < sweep->matrix->all.len; i++) {
        is_taken |= sweep->matrix->all.ptr[i]->occupying > 0;
    }
    return is_taken;
}

uint32_t sweep_parallel(const struct sweep *sweep)
{
    return sweep_overlap(sweep) == OVERLAP_ALLOWED ? sweep->spec->run.parallel : 1;
}

void in_place_apply_tag(struct sweep *sweep, const struct rec_note *tag)
{
    for (size_t i = 0;
         strcmp(tag->name, TAG_FILES_OVERLAP) == 0 && i < ARRAY_LEN(overlap_names);
         i++) {
        if (strcmp(text_or(tag->value, ""), overlap_names[i]) == 0) {
            sweep->overlap = (enum overlap)i;
        }
    }
}

static void set_overlap(struct engine *engine,
                        struct sweep *sweep,
                        enum overlap overlap,
                        char *cause_taken,
                        struct effects *effects)
{
    const struct sweep *first = sweep_representative(sweep);
    const struct rec_note tag = { NOTE_TAG, TAG_FILES_OVERLAP,
                                  .value = overlap_names[overlap] };
    struct record record = { .kind = REC_PROJECT,
                             .key.sweep = first->key,
                             .run_key = first->run_key,
                             .cause = cause_taken,
                             .as.project = { .tags = &tag, .tags_len = 1 } };
    engine_emit(engine, effects, &record);
    engine_warn(effects, sweep->holder, cause_taken);
    if (overlap == OVERLAP_CHECKING) {
        engine_recall_sweep(engine, sweep, "a trial must run alone", effects);
    }
}

static void judge_overlap(struct engine *engine,
                          const struct attempt *attempt,
                          const struct report *report,
                          struct effects *effects)
{
    struct sweep *sweep = attempt->trial->sweep;
    enum overlap overlap = sweep_overlap(sweep);
    bool is_in_doubt = cause_is(report->cause, CAUSE_READ_BACK);
    bool has_exited = report->ended.end == END_EXITED;
    if (overlap == OVERLAP_ALLOWED && is_in_doubt) {
        set_overlap(engine, sweep, OVERLAP_CHECKING,
                    mem_printf("trial %u %s; it runs again, alone",
                               run_of_number(attempt->trial->number).trial,
                               report->cause),
                    effects);
    } else if (overlap == OVERLAP_CHECKING && attempt->runs_alone && has_exited) {
        set_overlap(
            engine, sweep, OVERLAP_ALLOWED,
            mem_strdup("that file was not written again, so trials overlap again"),
            effects);
    } else if (overlap == OVERLAP_FORBIDDEN && attempt->agent->job != 0
               && project_copies(&sweep->spec->project,
                                 attempt->revision->project != nullptr)) {
        set_overlap(engine, sweep, OVERLAP_ALLOWED,
                    mem_strdup("a pool's trials run in copies, so they overlap again"),
                    effects);
    }
}

/* ---- edits ---- */

/* False if there is no package to fall back on. */
static bool freeze(struct engine *engine, struct sweep *sweep, struct effects *effects)
{
    const struct revision *newest = sweep_newest(sweep);
    AUTO_FREE char *text = mem_strdup(sweep->spec->text);
    AUTO_SWEEP_SPEC struct sweep_spec *spec = nullptr;
    struct err err = {};
    if (newest->project == nullptr || sweep->spec->project.freeze
        || sweep->revisions.len >= REVISIONS_MAX
        || spec_text_replace(&text, "project.freeze", "true", &err) != ERR_OK
        || sweep_parse_file(sweep,
                            engine_spec_input(engine, "", text, newest->mlproject),
                            &spec, &err)
               != ERR_OK) {
        return false;
    }
    struct record record = { .kind = REC_SWEEP_EDITED,
                             .key.sweep = sweep->key,
                             .run_key = sweep->run_key,
                             .cause = "project.freeze",
                             .as.sweep_edited = { .revision = newest->number + 1,
                                                  .text = spec->text,
                                                  .mlproject = newest->mlproject,
                                                  .cursor = sweep->cursor,
                                                  .enqueued_used = sweep->enqueued_used,
                                                  .project = newest->project } };
    engine_emit(engine, effects, &record);
    return true;
}

/* A trial that is only requeued gets the edit. That is right for a fix: the user has
 * asked for a retry, or all trials have failed. */
static void judge_edit(struct engine *engine,
                       const struct attempt *attempt,
                       const char *cause,
                       struct effects *effects)
{
    struct sweep *sweep = attempt->trial->sweep;
    const uint32_t *counts = sweep->counts;
    bool is_fix = attempt->trial->retried
                  || (counts[TRIAL_FAILED] > 0
                      && counts[TRIAL_FINISHED] + counts[TRIAL_PRUNED] == 0);
    if (is_fix || sweep->state != SWEEP_RUNNING
        || attempt->revision->spec->project.freeze != sweep->spec->project.freeze) {
        return;
    }
    if (freeze(engine, sweep, effects)) {
        engine_warn(
            effects, sweep->holder,
            mem_printf("%s; later trials run the earlier code, in copies of the "
                       "project",
                       cause));
        return;
    }
    AUTO_FREE char *why = mem_printf(
        "%s, and its earlier version is not stored; undo the edit, or resume "
        "to continue with it",
        cause);
    engine_set_sweep_state(engine, sweep, SWEEP_PAUSED, why, effects);
}

void in_place_see_report(struct engine *engine,
                         const struct attempt *attempt,
                         const struct report *report,
                         struct effects *effects)
{
    struct sweep *sweep = attempt->trial->sweep;
    for (size_t i = 0; i < report->notes.len; i++) {
        const struct rec_note *note = &report->notes.notes[i];
        const char *tag = note->kind == NOTE_TAG ? note->name : "";
        sweep->writes_files |= strcmp(tag, TAG_FILES_WRITTEN) == 0;
        if (attempt->runs_alone && sweep_overlap(sweep) == OVERLAP_CHECKING
            && strcmp(tag, TAG_FILES_REWRITTEN) == 0) {
            set_overlap(
                engine, sweep, OVERLAP_FORBIDDEN,
                mem_printf("every trial writes '%.200s', so they run one at a time; "
                           "`keep_files: true` gives each a copy of the project, "
                           "and allows more",
                           note->value),
                effects);
        }
    }
    if (report->has_ended && cause_is(report->cause, CAUSE_CODE_EDITED)) {
        judge_edit(engine, attempt, report->cause, effects);
    } else if (report->has_ended) {
        judge_overlap(engine, attempt, report, effects);
    }
}
