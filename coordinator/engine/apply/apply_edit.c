/* SPDX-License-Identifier: Apache-2.0 */
/* apply_edit.c – revisions of a sweep's file, and the records that concern a sweep as a
 * whole: an edit, a late package, a result from elsewhere.
 * Owns the list of revisions and which trials the newest space allows. Part of
 * apply.c's door: called from engine_apply only. Does not know who may edit what
 * (engine_edit.c) or what becomes of trials that are outside.
 *
 * A trial's point is never rewritten: it stays in the layout of the revision it was
 * created under. Attempts are given out with the newest revision of that layout,
 * to which an open space may have appended parameters. */
#include "coordinator/engine/apply/apply.h"

#include <string.h>

#include "base/assert.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "base/num.h"
#include "coordinator/engine/agents/agents.h"
#include "coordinator/engine/apply/apply_internal.h"
#include "coordinator/engine/apply/seeds.h"
#include "coordinator/engine/cells.h"
#include "coordinator/engine/schedule/schedule.h"
#include "coordinator/engine/trials/in_place.h"
#include "coordinator/engine/trials/trials.h"
#include "core/project_tags.h"
#include "core/repeat.h"
#include "core/spec/fidelity.h"
#include "core/spec/former_defaults.h"
#include "core/spec/guess.h"
#include "core/spec/space_map.h"
#include "core/spec/spec_keys.h"
#include "core/spec/spec_sections.h"
#include "core/spec/spec_set.h"
#include "core/step_tags.h"

struct sweep_spec_input engine_spec_input(const struct engine *engine,
                                          const char *source,
                                          const char *text,
                                          const char *mlproject)
{
    return (struct sweep_spec_input){
        .text = text,
        .text_len = strlen(text),
        .source = source,
        .mlproject = mlproject,
        .mlproject_len = mlproject != NULL ? strlen(mlproject) : 0,
        .mlproject_source = "MLproject",
        .samplers = engine->samplers,
        .pruners = engine->pruners,
    };
}

enum err_code sweep_parse_file(const struct sweep *sweep,
                               struct sweep_spec_input input,
                               struct sweep_spec **spec_out,
                               struct err *err)
{
    AUTO_FREE char *given = mem_strndup(input.text, input.text_len);
    AUTO_FREE char *text = former_defaults_add(given, sweep->rules);
    if (strcmp(text, given) != 0) {
        input.text = text;
        input.text_len = strlen(text);
    }
    input.rules = &sweep->rules;
    return sweep_spec_parse(&input, spec_out, err);
}

const struct revision *sweep_newest(const struct sweep *sweep)
{
    ASSERT(sweep->revisions.len > 0);
    return sweep->revisions.ptr[sweep->revisions.len - 1];
}

/* The runs of a trial are averaged, so all must be of one program. But a fix must reach
 * the repeats of a frozen sweep, as it does those that run in the directory. */
static const struct revision *revision_of_repeat(const struct revision *first,
                                                 const struct revision *newest,
                                                 bool takes_edits)
{
    if (takes_edits && (first->spec->project.freeze || newest->spec->project.freeze)) {
        return first->program_keys == newest->program_keys ? newest : first;
    }
    return first->program == newest->program ? newest : first;
}

const struct revision *trial_file(const struct trial *trial)
{
    const struct revision *file = trial->revision->runs_as;
    if (trial->of == NULL || trial->of->ran_as == 0) {
        return file;
    }

    const struct revision *first = trial->sweep->revisions.ptr[trial->of->ran_as - 1];
    bool confirms = !file_has_seed(trial, trial->sweep->spec, trial->seed);
    return revision_of_repeat(first, file, !confirms || trial->takes_edits);
}

static bool is_old_program(const struct sweep *sweep, const struct revision *revision)
{
    return rules_notice_program_edits(sweep->rules)
           && revision->program != sweep_newest(sweep)->program;
}

bool trial_ran_old_program(const struct trial *trial)
{
    const struct sweep *sweep = trial->sweep;
    return trial->ran_as != 0
           && (trial->assigned_ms < sweep->code_changed_ms
               || is_old_program(sweep, sweep->revisions.ptr[trial->ran_as - 1]));
}

static bool same_program_keys(const struct revision *a, const struct revision *b)
{
    AUTO_STRBUF struct strbuf keys = STRBUF_INIT(YAML_BYTES_MAX);
    (void)sweep_spec_diff(a->spec, b->spec, &keys);
    struct str rest = strbuf_str(&keys);
    struct str key;
    while (str_split_next(&rest, ',', &key)) {
        key = str_trim(key);
        if (spec_key_change(key).kind == CHANGE_PROGRAM
            && (rules_count_params_as_program(a->spec->rules)
                || !str_starts(key, STR_LIT("params.")))) {
            return false;
        }
    }
    return true;
}

static void revision_set_program(const struct sweep *sweep, struct revision *next)
{
    const struct revision *last = sweep->revisions.len > 0 ? sweep_newest(sweep) : NULL;
    next->program = next->program_keys = (uint32_t)sweep->revisions.len + 1;
    if (last == NULL || !same_program_keys(last, next)) {
        return;
    }
    next->program_keys = last->program_keys;
    if (last->project == NULL || next->project == NULL
        || strcmp(last->project, next->project) == 0) {
        next->program = last->program;
    }
}

bool spec_same_rules(const struct sweep_spec *a, const struct sweep_spec *b)
{
    if (a->population != NULL && b->population != NULL) {
        return true; /* its members keep waiting */
    }
    AUTO_STRBUF struct strbuf text_a = STRBUF_INIT(YAML_BYTES_MAX);
    AUTO_STRBUF struct strbuf text_b = STRBUF_INIT(YAML_BYTES_MAX);
    spec_print_stop(a, &text_a);
    spec_print_stop(b, &text_b);
    return strcmp(strbuf_cstr(&text_a), strbuf_cstr(&text_b)) == 0;
}

/* Without the keys that agents do not need, some of which hold secrets, and with the
 * goals, whose default depends on an agent's release. Owned; NULL: the text as it is.
 */
static char *text_for_agents(const char *text, uint32_t rules)
{
    AUTO_YAML struct yaml_node *root = NULL;
    IGNORE_ERR(yaml_parse(text, strlen(text), "", &root, NULL), "it gave the spec");
    const struct spec_key_names hidden = spec_keys_with(KEY_NOT_SENT);
    AUTO_FREE char *sent = mem_strdup(text);
    former_defaults_state_goals(&sent, rules);
    for (size_t i = 0; i < hidden.len; i++) {
        if (spec_find(root, hidden.ptr[i]) != NULL) {
            IGNORE_ERR(spec_text_replace(&sent, hidden.ptr[i], NULL, NULL),
                       "it has the key");
        }
    }
    return strcmp(sent, text) != 0 ? mem_take(&sent) : nullptr;
}

/* Which of the gathered results are those of the revision; false: one is not. */
static bool find_gathered(const struct sweep_spec *gathers,
                          const struct sweep_spec *spec,
                          uint8_t *from)
{
    for (size_t i = 0; i < results_len(spec); i++) {
        const struct objective *result = results_at(spec, i);
        int32_t at = results_find(
            gathers, (struct result_of){ result->metric, objective_reads(result) });
        if (at < 0) {
            return false;
        }
        from[i] = (uint8_t)at;
    }
    return true;
}

bool sweep_gathers(const struct sweep *sweep, const struct sweep_spec *spec)
{
    uint8_t from[RESULTS_MAX];
    return find_gathered(sweep->gathers->spec, spec, from);
}

/* An edit adds results only while there are no values (engine_edit.c). */
static void gather(struct sweep *sweep, struct revision *revision)
{
    if (sweep->gathers == NULL
        || !find_gathered(sweep->gathers->spec, revision->spec, revision->from)) {
        sweep->gathers = revision;
        bool found = find_gathered(revision->spec, revision->spec, revision->from);
        ASSERT(found);
        for (size_t i = 0; i < sweep->trials.len; i++) { /* theirs lack that result */
            joined_destroy(mem_take(&sweep->trials.ptr[i]->joined));
        }
    }
}

static void count_cheap_trials(struct sweep *sweep)
{
    sweep->cheap_done = 0;
    for (size_t i = 0; i < sweep->trials.len; i++) {
        const struct trial *trial = sweep->trials.ptr[i];
        sweep->cheap_done += trial_has_result(trial) && trial_shortfall(trial) > 0;
    }
}

void sweep_add_revision(struct sweep *sweep,
                        const char *text,
                        const char *mlproject,
                        const char *project,
                        struct sweep_spec *spec)
{
    struct revision *revision = mem_alloc(sizeof *revision);
    revision->number = (uint32_t)sweep->revisions.len + 1;
    revision->text = mem_strdup(text);
    revision->sent = text_for_agents(text, spec->rules);
    revision->mlproject = mem_strdup(mlproject);
    revision->project = mem_strdup(project);
    revision->spec = spec;
    revision_set_program(sweep, revision);
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
    vec_push(&sweep->revisions, revision);
    const struct sweep_spec *before = sweep->spec;
    sweep->spec = spec;
    gather(sweep, revision);
    if (before != NULL && !spec_same_fidelity(before, spec)) {
        count_cheap_trials(sweep);
    }
    if (before != NULL
        && !(spec_same_rules(before, spec) && spec_same_fidelity(before, spec))) {
        stopping_rules_changed(sweep, before);
    }
    sweep->trials_total = sweep_spec_trials(spec);
    for (size_t i = 0; i < sweep->revisions.len; i++) {
        struct revision *older = sweep->revisions.ptr[i];
        if (space_extends_layout(older->spec->space, spec->space)) {
            older->runs_as = revision;
        }
    }
    ASSERT(revision->runs_as == revision);
    sweep_learn_again(sweep);
}

void sweep_free_revisions(struct sweep *sweep)
{
    for (size_t i = 0; i < sweep->revisions.len; i++) {
        struct revision *revision = sweep->revisions.ptr[i];
        sweep_spec_destroy(revision->spec);
        mem_free(revision->text);
        mem_free(revision->sent);
        mem_free(revision->mlproject);
        mem_free(revision->project);
        mem_free(revision);
    }
    vec_fini(&sweep->revisions);
}

static bool is_cell(const struct trial *trial, const struct space *space)
{
    AUTO_FREE double *x = mem_alloc_array(space->len, sizeof *x);
    return space_map_point(trial->revision->spec->space, space, trial->x, x)
           && point_off_grid(space, x) < 0;
}

bool trial_is_allowed(const struct trial *trial, const struct sweep_spec *spec)
{
    /* Between the values of `grid: N` lie legal points, which only a user may ask for.
     */
    bool from_grid = spec->sampler->count != NULL && trial->cursor != 0;
    return space_allows_point(trial->revision->spec->space, spec->space, trial->x)
           && (!from_grid || is_cell(trial, spec->space));
}

/* Which trials the newest space allows, whatever state they are in: one that has ended
 * may be tried again.
 *
 * A new grid is walked from its start and gives cancelled points new trials. Which ones
 * is settled here, not when the sampler asks, so that a replay finds the same. */
static void mark_trials(struct sweep *sweep, const struct sweep_spec *before)
{
    const struct revision *newest = sweep_newest(sweep);
    const struct space *space = newest->spec->space;
    bool new_grid = newest->spec->sampler->count != NULL
                    && !space_same_points(before->space, space);
    sweep->queue_outside = 0;
    sweep->outside_kept = 0;
    sweep->without_point = 0;
    for (size_t i = 0; i < sweep->trials.len; i++) {
        struct trial *trial = sweep->trials.ptr[i];
        if (trial_is_allowed(trial, newest->spec)) {
            trial->outside = 0;
        } else if (trial->outside == 0) {
            trial->outside = newest->number;
        }
        bool outside = trial->outside != 0;
        bool cancelled = trial->state == TRIAL_CANCELLED;
        if (new_grid && cancelled && !outside && is_cell(trial, space)) {
            trial->replaced = true;
        }
        sweep->queue_outside += outside && trial->state == TRIAL_QUEUED;
        sweep->outside_kept += trial_is_kept_outside(trial);
        sweep->without_point += outside || trial->replaced;
    }
}

uint64_t sweep_total(const struct sweep *sweep)
{
    if (sweep->spec->sampler->count == NULL) {
        return sweep->trials_total;
    }
    /* Trials of values that were removed from a grid still count as done. */
    uint64_t total = num_add_sat_u64(sweep->trials_total, sweep->outside_kept);
    uint64_t budget = sweep->spec->budget.trials;
    return budget != 0 && budget < total ? budget : total;
}

static bool same_model(const struct model_rule *a, const struct model_rule *b)
{
    return str_eq(str_from(a->path), str_from(b->path))
           && str_eq(str_from(a->name), str_from(b->name));
}

void sweep_read_step_key(struct sweep *sweep, const struct rec_note *tags, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        if (strcmp(tags[i].name, TAG_STEP_KEY) == 0) {
            mem_free(sweep->step_key);
            sweep->step_key = mem_strdup(tags[i].value);
        }
    }
}

static enum err_code apply_edited(const struct engine *engine,
                                  struct sweep *sweep,
                                  const struct record *record,
                                  struct err *err)
{
    const struct rec_sweep_edited *edited = &record->as.sweep_edited;
    struct sweep_spec *spec = NULL;
    if (edited->revision != sweep->revisions.len + 1) {
        return err_set(err, ERR_CORRUPT, "revision %u of sweep '%s' is out of order",
                       edited->revision, sweep->spec->name);
    }
    struct sweep_spec_input input =
        engine_spec_input(engine, sweep->spec->name, edited->text, edited->mlproject);
    input.command_optional = true; /* it was checked when it was edited */
    input.rules = &sweep->rules;
    enum err_code code = sweep_spec_parse(&input, &spec, err);
    if (code != ERR_OK) {
        return code;
    }
    if (edited->enqueued_used > spec->enqueued_len) {
        sweep_spec_destroy(spec);
        return err_set(err, ERR_CORRUPT, "revision %u of sweep '%s' lists too little",
                       edited->revision, sweep->spec->name);
    }
    const struct sweep_spec *before = sweep->spec;
    const struct revision *previous = sweep_newest(sweep);
    sweep_add_revision(sweep, edited->text, edited->mlproject, edited->project, spec);
    sweep->revisions.ptr[sweep->revisions.len - 1]->submitted = edited->submitted;
    /* The results of an ended sweep say little about where and how it continues. */
    if (is_old_program(sweep, previous) || sweep_state_is_final(sweep->state)) {
        sweep->failed_since = sweep->too_large_since = sweep->ended_since = 0;
    }
    sweep_read_step_key(sweep, edited->tags, edited->tags_len);
    sweep->cursor = edited->cursor;
    sweep->enqueued_used = edited->enqueued_used;
    sweep->exhausted = false;
    mark_trials(sweep, before);
    if (edited->learned) { /* patience and excluded agents stay as they are */
        sweep->has_learned = true;
        sweep->widenings += spec->space->len == before->space->len;
        return ERR_OK;
    }
    unprepared_forget(sweep);
    if (spec->repeats.most != before->repeats.most) {
        sweep_rank_confirmed(sweep);
    }
    if (spec->constraints_len + before->constraints_len > 0
        || !spec_same_fidelity(before, spec)) {
        sweep_rank_again(sweep);
    }
    sweep->model.known = sweep->model.known && same_model(&before->model, &spec->model);
    return ERR_OK;
}

static void give_edits_to_repeats(const struct sweep *sweep)
{
    for (size_t i = 0; i < sweep->trials.len; i++) {
        const struct runs *runs = sweep->trials.ptr[i]->runs;
        for (size_t k = 0; runs != NULL && k < runs->more.len; k++) {
            runs->more.ptr[k]->takes_edits = true;
        }
    }
}

static void apply_code_change(struct sweep *sweep, const struct record *record)
{
    const struct rec_project *said = &record->as.project;
    for (size_t i = 0; i < said->tags_len; i++) {
        int64_t ms = 0;
        in_place_apply_tag(sweep, &said->tags[i]);
        if (strcmp(said->tags[i].name, TAG_PROJECT_CHANGED) == 0) {
            give_edits_to_repeats(sweep);
        }
        if (strcmp(said->tags[i].name, TAG_PROJECT_CHANGED_AT) == 0
            && num_parse_i64(str_from(said->tags[i].value), &ms) == ERR_OK) {
            /* A file server's clock may be ahead. */
            sweep->code_changed_ms = MIN_OF(ms, record->time.ms);
            sweep->failed_since = sweep->too_large_since = sweep->ended_since = 0;
            sweep_learn_again(sweep);
        }
    }
}

static enum err_code
apply_project(struct sweep *sweep, const struct rec_project *said, struct err *err)
{
    struct revision *newest = sweep->revisions.ptr[sweep->revisions.len - 1];
    if (said->project == NULL) {
        return ERR_OK; /* only tags */
    }
    if (newest->project != NULL) {
        return err_set(err, ERR_CORRUPT, "a package of sweep '%s' is out of order",
                       sweep->spec->name);
    }
    /* An open space may have grown while the project was being packaged. */
    for (size_t i = sweep->revisions.len;
         i > 0 && sweep->revisions.ptr[i - 1]->project == NULL; i--) {
        sweep->revisions.ptr[i - 1]->project = mem_strdup(said->project);
    }
    return ERR_OK;
}

static enum err_code
apply_prior(struct sweep *sweep, const struct rec_prior *prior, struct err *err)
{
    if (prior->x_len != sweep->spec->space->len) {
        return err_set(err, ERR_CORRUPT, "an imported point of sweep '%s' does not fit",
                       sweep->spec->name);
    }
    sweep_learn_prior(sweep, prior);
    return ERR_OK;
}

enum err_code apply_to_sweep(const struct engine *engine,
                             struct sweep *sweep,
                             const struct record *record,
                             struct err *err)
{
    if (record->kind == REC_SWEEP_EDITED) {
        return apply_edited(engine, sweep, record, err);
    }
    if (record->kind == REC_PROJECT) {
        apply_code_change(sweep, record);
        cell_read_tags(sweep, record->as.project.tags, record->as.project.tags_len);
        return apply_project(sweep, &record->as.project, err);
    }
    if (record->kind == REC_MODEL) {
        sweep->model.known = true;
        sweep->model.trial = record->as.model.trial;
        mem_free(sweep->model.cause);
        sweep->model.cause = mem_strdup(record->cause);
        return ERR_OK;
    }
    if (record->kind == REC_PACKING) {
        packing_apply(sweep, &record->as.packing);
        return ERR_OK;
    }
    ASSERT(record->kind == REC_PRIOR);
    return apply_prior(sweep, &record->as.prior, err);
}
