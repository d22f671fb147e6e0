/* SPDX-License-Identifier: Apache-2.0 */
/* engine_open.c – decides when an open space gets its next revision.
 *
 * When an attempt ends, the space grows by all parameters that its trial requested. So
 * a trial costs at most one revision however many names it adds, and samplers lose
 * nothing, because they learn only from trials that have ended. */
#include "coordinator/engine/trials/trials.h"

#include <math.h>

#include "base/base.h"
#include "coordinator/engine/apply/apply.h"
#include "core/spec/point.h"
#include "core/spec/space_map.h"
#include "core/suggest/suggest.h"

/* Maximum number of revisions that widen ranges. A bound that depends on the trial
 * number would otherwise use up all revisions. */
#define WIDENINGS_MAX 100u
/* Revisions that remain for the user's edits. */
#define REVISIONS_RESERVED 100u
/* The sweep's tag that the `warnings` query shows. */
#define TAG_OTHER_VALUES "winnow.other_values"

/* ---- taken parameters ---- */

/* Spells a choice as the sweep's space does, where views look it up. */
static enum value_kind print_taken(const struct space *known,
                                   const struct space *asked,
                                   double v,
                                   struct strbuf *out)
{
    struct value value = space_value(asked, 0, v);
    int32_t i = space_find(known, asked->params[0].name);
    double index = 0.0;
    if (i >= 0 && known->params[i].kind == PARAM_CHOICE
        && space_map_value(known, (size_t)i, value, &index)) {
        value = space_value(known, (size_t)i, index);
    }
    value_print(value, out);
    strbuf_addc(out, '\0');
    return value.kind;
}

void engine_take_params(struct engine *engine,
                        const struct attempt *attempt,
                        struct rec_notes notes,
                        struct effects *effects)
{
    if (!attempt->revision->spec->space->open) {
        return;
    }
    const struct space *known = attempt->trial->sweep->spec->space;
    AUTO_FREE struct rec_note *kept = mem_alloc_array(notes.len, sizeof *kept);
    AUTO_FREE struct rec_param *params = mem_alloc_array(notes.len, sizeof *params);
    AUTO_STRBUF struct strbuf texts = STRBUF_INIT(SIZE_MAX / 2);
    size_t len = 0;
    for (size_t i = 0; i < notes.len; i++) {
        const struct rec_note *note = &notes.notes[i];
        struct space *asked = NULL;
        double v = 0.0;
        if (note->kind == NOTE_TAKEN
            && taken_parse(note->name, note->value, &asked, &v, NULL) == ERR_OK) {
            kept[len] = *note;
            params[len].name = note->name;
            params[len++].kind = print_taken(known, asked, v, &texts);
            space_destroy(asked);
        }
    }
    const char *text = strbuf_cstr(&texts);
    for (size_t i = 0; i < len; i++) {
        params[i].text = text;
        text += strlen(text) + 1;
    }
    struct record record = { .kind = REC_TAKEN,
                             .key = attempt_key_of(attempt),
                             .run_key = attempt->trial->run_key,
                             .as.taken = {
                                 .notes = kept, .params = params, .len = len } };
    if (len > 0) {
        engine_emit(engine, effects, &record);
    }
}

/* ---- revisions ---- */

static enum err_code add_revision(struct engine *engine,
                                  struct sweep *sweep,
                                  const char *text,
                                  const char *keys,
                                  struct effects *effects,
                                  struct err *err)
{
    const struct revision *newest = sweep_newest(sweep);
    if (newest->number >= REVISIONS_MAX - REVISIONS_RESERVED) {
        return err_set(err, ERR_TOOBIG,
                       "cannot add %s: the space stops growing after %u revisions; use "
                       "the same parameter names in all trials",
                       keys, REVISIONS_MAX - REVISIONS_RESERVED);
    }
    AUTO_SWEEP_SPEC struct sweep_spec *checked = NULL;
    struct sweep_spec_input input =
        engine_spec_input(engine, sweep->spec->name, text, newest->mlproject);
    input.command_optional = true;
    input.rules = &sweep->rules;
    enum err_code code = sweep_spec_parse(&input, &checked, err);
    if (code != ERR_OK) {
        return code;
    }
    struct record record = {
        .kind = REC_SWEEP_EDITED,
        .key = { .sweep = sweep->key },
        .run_key = sweep->run_key,
        .cause = keys,
        .as.sweep_edited = { .revision = newest->number + 1,
                             .text = text,
                             .mlproject = newest->mlproject,
                             .cursor = sweep->cursor,
                             .enqueued_used = sweep->enqueued_used,
                             .project = newest->project,
                             .learned = true },
    };
    engine_emit(engine, effects, &record);
    return ERR_OK;
}

enum err_code engine_extend_space(struct engine *engine,
                                  struct sweep *sweep,
                                  const json_t *params,
                                  struct effects *effects,
                                  struct err *err)
{
    AUTO_FREE char *text = NULL;
    enum err_code code = open_space_extend(sweep->spec, params, &text, err);
    return code == ERR_OK && text != NULL
               ? add_revision(engine, sweep, text, "space", effects, err)
               : code;
}

/* ---- the end of an attempt ---- */

static void warn_once(struct sweep *sweep,
                      enum open_warning kind,
                      const char *text,
                      struct effects *effects)
{
    if ((sweep->open_warned & 1u << kind) == 0) {
        sweep->open_warned |= 1u << kind;
        engine_warn(effects, sweep->holder,
                    mem_printf("sweep '%s': %s", sweep->spec->name, text));
    }
}

/* Warns if a trial requested no parameters, as when it reads WINNOW_PARAMS instead. */
static void warn_of_no_params(const struct attempt *attempt, struct effects *effects)
{
    const struct sweep_spec *spec = attempt->revision->spec;
    for (size_t i = 0; i < spec->space->len; i++) {
        if (spec->space->params[i].in_command) {
            return;
        }
    }
    if (spec->command != NULL) {
        AUTO_FREE char *text = mem_printf(
            "trial %u has no parameters: in an open space, a trial has only those that "
            "it gets from winnow suggest or that the command names",
            run_of_number(attempt->trial->number).trial);
        warn_once(attempt->trial->sweep, OPEN_NO_PARAMS, text, effects);
    }
}

/* A trial that contradicts the space adds nothing to it. */
static enum err_code draft_taken(struct space_draft *draft,
                                 const struct trial *trial,
                                 struct err *left_out,
                                 struct err *conflict)
{
    size_t len = 0;
    const struct taken_value *taken = trial_taken(trial, &len);
    for (size_t i = 0; i < len; i++) {
        struct err err = {};
        enum err_code code = space_draft_add(draft, &taken[i].asked->params[0], &err);
        if (code == ERR_INVALID) {
            *conflict = err;
            return code;
        }
        *left_out = code != ERR_OK ? err : *left_out;
    }
    return ERR_OK;
}

static enum err_code grow(struct engine *engine,
                          const struct trial *trial,
                          struct effects *effects,
                          struct err *conflict)
{
    struct sweep *sweep = trial->sweep;
    AUTO_SPACE_DRAFT struct space_draft draft;
    AUTO_FREE char *text = NULL;
    struct err left_out = {};
    space_draft_init(&draft, sweep->spec);
    draft.widens = sweep->widenings < WIDENINGS_MAX;
    enum err_code code = draft_taken(&draft, trial, &left_out, conflict);
    if (code != ERR_OK) {
        return code;
    }
    if (draft.changed.len > 0
        && space_draft_print(&draft, &text, &left_out) == ERR_OK) {
        IGNORE_ERR(add_revision(engine, sweep, text, strbuf_cstr(&draft.changed),
                                effects, &left_out),
                   "the warning below reports it");
    }
    if (left_out.code != ERR_OK) {
        AUTO_FREE char *warning =
            mem_printf("some parameters are only drawn at random: %s", left_out.msg);
        warn_once(sweep, OPEN_NOT_LEARNED, warning, effects);
    }
    if (draft.widens && sweep->widenings >= WIDENINGS_MAX) {
        warn_once(sweep, OPEN_NOT_WIDENED,
                  "its ranges have been widened too often and now stay as they are; "
                  "values beyond them are only drawn at random. Use fixed bounds",
                  effects);
    }
    return ERR_OK;
}

/* Removes the parameters that only earlier attempts requested: they did not affect an
 * attempt that started from scratch. */
static void drop_unused(struct engine *engine,
                        const struct attempt *attempt,
                        struct effects *effects)
{
    const struct space *space = attempt->revision->spec->space;
    size_t taken_len = 0;
    const struct taken_value *taken = trial_taken(attempt->trial, &taken_len);
    AUTO_FREE struct rec_note *notes = mem_alloc_array(taken_len + 1, sizeof *notes);
    AUTO_FREE struct rec_param *params = mem_alloc_array(taken_len + 1, sizeof *params);
    size_t len = 0;
    for (size_t k = 0; k < taken_len; k++) {
        const char *name = taken[k].asked->params[0].name;
        int32_t i = space_find(space, name);
        if (taken[k].attempt < attempt->number
            && (i < 0 || space_is_on_request(space, (size_t)i))) {
            notes[len] =
                (struct rec_note){ .kind = NOTE_TAKEN, .name = name, .value = "" };
            params[len++] = (struct rec_param){ .name = name, .text = "" };
        }
    }
    struct record record = { .kind = REC_TAKEN,
                             .key = attempt_key_of(attempt),
                             .run_key = attempt->trial->run_key,
                             .as.taken = {
                                 .notes = notes, .params = params, .len = len } };
    if (len > 0) {
        engine_emit(engine, effects, &record);
    }
}

/* If `taken` replaces `wanted` because that is outside its range, appends
 * "x=3 instead of 20". */
static bool
print_replaced(const struct taken_value *taken, struct value wanted, struct strbuf *out)
{
    double v = 0.0;
    if (space_encode(taken->asked, 0, wanted, &v, NULL) == ERR_OK) {
        return false;
    }
    strbuf_addf(out, "%s=", taken->asked->params[0].name);
    point_print_value(taken->asked, 0, taken->v, out);
    strbuf_adds(out, " instead of ");
    value_print(wanted, out);
    strbuf_adds(out, ", which is outside the range that the program asked for");
    return true;
}

/* A tag, because the sweep's owner may never see the coordinator's log. */
static void warn_of_values(struct engine *engine,
                           const struct sweep *sweep,
                           const char *text,
                           struct effects *effects)
{
    const struct rec_note tag = { .kind = NOTE_TAG,
                                  .name = TAG_OTHER_VALUES,
                                  .value = text };
    struct record record = { .kind = REC_PROJECT,
                             .key = { .sweep = sweep->key },
                             .run_key = sweep->run_key,
                             .as.project = { .tags = &tag, .tags_len = 1 } };
    engine_emit(engine, effects, &record);
    if (sweep->spec->command == NULL) { /* ask-tell prints no final report */
        engine_warn(effects, sweep->holder,
                    mem_printf("sweep '%s': %s", sweep->spec->name, text));
    }
}

static void check_enqueued(struct engine *engine,
                           const struct trial *trial,
                           struct effects *effects)
{
    const struct space *space = trial->revision->spec->space;
    for (size_t i = 0; i < space->len; i++) {
        const struct taken_value *taken =
            trial_find_taken(trial, space->params[i].name);
        AUTO_STRBUF struct strbuf text = STRBUF_INIT(CAUSE_BYTES_MAX);
        strbuf_addf(&text, "enqueued trial %u ran with ", trial->number);
        if (taken != NULL && !isnan(trial->x[i])
            && print_replaced(taken, space_value(space, i, trial->x[i]), &text)) {
            warn_of_values(engine, trial->sweep, strbuf_cstr(&text), effects);
            return;
        }
    }
}

/* False if the repeat ran another point, so its result must not enter the mean. */
static bool check_repeat(struct engine *engine,
                         const struct trial *run,
                         struct strbuf *cause,
                         struct effects *effects)
{
    size_t len = 0;
    const struct taken_value *taken = trial_taken(run, &len);
    const char *added = NULL;
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(CAUSE_BYTES_MAX);
    strbuf_addf(&text, "a repeat of trial %u ", run->of->number);
    for (size_t k = 0; k < len; k++) {
        const char *name = taken[k].asked->params[0].name;
        const struct taken_value *first = trial_find_taken(run->of, name);
        AUTO_STRBUF struct strbuf how = STRBUF_INIT(CAUSE_BYTES_MAX);
        added = first == NULL ? name : added;
        if (first != NULL
            && print_replaced(&taken[k], space_value(first->asked, 0, first->v),
                              &how)) {
            strbuf_addf(cause, "ran with %s", strbuf_cstr(&how));
            strbuf_addf(&text, "is not counted: it ran with %s", strbuf_cstr(&how));
            warn_of_values(engine, run->sweep, strbuf_cstr(&text), effects);
            return false;
        }
    }
    if (added != NULL) {
        strbuf_addf(
            &text,
            "asked for '%s', but its first run did not: that value is not shown "
            "with the trial, and is not optimized",
            added);
        warn_of_values(engine, run->sweep, strbuf_cstr(&text), effects);
    }
    return true;
}

void engine_learn_space(struct engine *engine,
                        const struct attempt *attempt,
                        struct rec_ended *ended,
                        struct strbuf *cause,
                        struct effects *effects)
{
    const struct trial *trial = attempt->trial;
    struct err conflict = {};
    size_t taken = 0;
    if (!attempt->revision->spec->space->open) {
        return;
    }
    bool has_result = ended->end == END_EXITED || ended->end == END_PRUNED;
    if (ended->end == END_EXITED && !trial->resumed) {
        drop_unused(engine, attempt, effects);
    }
    if (trial_was_enqueued(trial)) {
        check_enqueued(engine, trial, effects);
    }
    if (has_result && trial->of != NULL
        && !check_repeat(engine, trial, cause, effects)) {
        ended->end = END_FAILED;
        return;
    }
    (void)trial_taken(trial, &taken);
    if (taken == 0 && ended->end == END_EXITED) {
        warn_of_no_params(attempt, effects);
    }
    if (taken > 0 && open_space_grows(trial->sweep->spec)
        && grow(engine, trial, effects, &conflict) != ERR_OK && has_result) {
        ended->end = END_FAILED;
        strbuf_adds(cause, conflict.msg);
    }
}

/* ---- resubmitting the original file ---- */

struct sweep_spec *sweep_keep_learned(const struct sweep *sweep,
                                      const struct sweep_spec *given,
                                      struct sweep_spec_input input)
{
    AUTO_FREE char *text =
        sweep->has_learned ? open_space_keep(given, sweep->spec->space) : NULL;
    struct sweep_spec *kept = NULL;
    if (text == NULL) {
        return NULL;
    }
    input.text = text;
    input.text_len = strlen(text);
    input.rules = &sweep->rules;
    return sweep_spec_parse(&input, &kept, NULL) == ERR_OK ? kept : NULL;
}
