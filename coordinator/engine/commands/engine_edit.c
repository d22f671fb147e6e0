/* SPDX-License-Identifier: Apache-2.0 */
/* engine_edit.c – changing the file of a sweep that exists.
 * Owns what may be edited and what follows from it at once: whether the sweep runs
 * again, what is called back. Knows specs and their differences. What becomes of
 * queued trials follows from state (cancel_outside in engine_sweep.c).
 *
 * An edit is a whole new file. A refused one changes nothing. */
#include "coordinator/engine/commands/commands.h"

#include <string.h>

#include "base/assert.h"
#include "base/json.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/strbuf.h"
#include "base/text.h"
#include "coordinator/engine/apply/apply.h"
#include "coordinator/engine/engine_model.h"
#include "coordinator/engine/engine_project.h"
#include "coordinator/engine/engine_sweep.h"
#include "coordinator/engine/schedule/schedule.h"
#include "coordinator/engine/trials/trials.h"
#include "core/internal_sweep.h"
#include "core/project_tags.h"
#include "core/spec/guess.h"
#include "core/spec/next_command.h"
#include "core/spec/space_map.h"
#include "core/spec/spec_keys.h"
#include "core/spec/spec_sections.h"
#include "core/spec/spec_set.h"
#include "core/step_tags.h"

/* An edit under way. */
struct edit {
    struct sweep *sweep;
    const struct sweep_spec *was;
    struct sweep_spec *spec; /* owned until the record is applied */
    const char *mlproject;
    struct origin origin;
    struct spec_change change;
    const char *project;                  /* hash of the package; NULL: none */
    bool space, sampler, enqueue, budget; /* what differs */
    bool adds_runs;                       /* finished trials get more repeats */
    bool step_unit;      /* a pruner would compare steps of different units */
    bool drops_step_key; /* its results are no longer those of its workflow's step */
    bool submitted;      /* see struct rec_sweep_edited */
    bool replaces;       /* a new sweep takes the place of this one */
    size_t differing;    /* keys */
    struct strbuf keys;  /* their names, as many as fit */
};

/* ---- what may be edited ---- */

static bool same_prints(const struct edit *edit,
                        void (*print)(const struct sweep_spec *, struct strbuf *))
{
    struct strbuf AUTO_STRBUF was = STRBUF_INIT(SIZE_MAX / 2);
    struct strbuf AUTO_STRBUF is = STRBUF_INIT(SIZE_MAX / 2);
    print(edit->was, &was);
    print(edit->spec, &is);
    return strcmp(strbuf_cstr(&was), strbuf_cstr(&is)) == 0;
}

static bool changes_only(const struct edit *edit, unsigned flags)
{
    const struct spec_key_names keys = spec_keys_with(flags);
    return sweep_spec_differs_only_in(edit->was, edit->spec, keys.ptr, keys.len);
}

static void find_differences(struct edit *edit)
{
    const struct budget *a = &edit->was->budget;
    const struct budget *b = &edit->spec->budget;
    edit->change = sweep_spec_change(edit->was, edit->spec);
    edit->differing = sweep_spec_diff(edit->was, edit->spec, &edit->keys);
    edit->project = origin_package(edit->sweep, edit->spec, &edit->origin);
    edit->space = !space_same_points(edit->was->space, edit->spec->space);
    edit->step_unit =
        edit->sweep->trials.len > 0 && sweep_spec_stops(edit->was)
        && sweep_spec_stops(edit->spec)
        && sweep_spec_splits_epochs(edit->was) != sweep_spec_splits_epochs(edit->spec);
    edit->adds_runs = sweep_lacks_runs(edit->sweep, edit->was, edit->spec);
    edit->sampler = edit->was->sampler != edit->spec->sampler;
    edit->enqueue = !same_prints(edit, sweep_spec_print_enqueue);
    edit->budget = a->trials != b->trials || a->count_failed != b->count_failed
                   || a->time_ms != b->time_ms || a->has_target != b->has_target
                   || a->patience.trials != b->patience.trials
                   || a->patience.gain != b->patience.gain
                   || a->patience.relative != b->patience.relative
                   || (a->has_target && a->target != b->target);
}

static enum err_code refuse_key(const char *key, const char *reason, struct err *err)
{
    return err_set(err, ERR_STATE,
                   "'%s' cannot be edited, because %s; submit the file with --new", key,
                   reason);
}

static enum err_code check_objectives(const struct edit *edit, struct err *err)
{
    bool same = edit->was->more_len == edit->spec->more_len;
    for (size_t i = 0; same && i < objectives_len(edit->spec); i++) {
        const struct objective *was = results_at(edit->was, i);
        const struct objective *is = results_at(edit->spec, i);
        same = strcmp(was->metric, is->metric) == 0 && was->goal == is->goal
               && was->read == is->read;
    }
    if (!same) {
        return refuse_key("objectives", NOT_COMPARABLE, err);
    }
    if (sweep_gathers(edit->sweep, edit->spec) || sweep_has_no_results(edit->sweep)) {
        return ERR_OK;
    }
    return err_set(err, ERR_STATE,
                   "'constraints' cannot use a new metric, because earlier trials "
                   "did not record it as a result; submit the file with --new");
}

static bool enumerates(const struct sweep_spec *spec)
{
    return spec->sampler->count != NULL;
}

static enum err_code check_data(const struct edit *edit, struct err *err)
{
    const struct sweep_spec *was = edit->was;
    const struct sweep_spec *spec = edit->spec;
    bool same = was->outputs_len == spec->outputs_len;
    for (size_t i = 0; same && i < was->outputs_len; i++) {
        same = strcmp(was->outputs[i].path, spec->outputs[i].path) == 0;
    }
    if (!same) {
        return refuse_key("outputs", "earlier trials did not keep them", err);
    }
    if (was->once != spec->once || was->no_objective != spec->no_objective) {
        return err_set(err, ERR_STATE,
                       "'space' and 'objective' cannot be added or removed; submit the "
                       "file with --new");
    }
    if (was->once && edit->space) {
        return err_set(
            err, ERR_STATE,
            "'params' of a single command cannot be edited, because its trial "
            "keeps its values; submit the file with --new");
    }
    enum err_code code = data_check_pinned(spec, err);
    return code == ERR_OK ? data_check_same(was, spec, err) : code;
}

/* With this edit or an earlier one, since the sweep's first trial. */
static bool space_has_changed(const struct edit *edit)
{
    const struct sweep *sweep = edit->sweep;
    size_t first = sweep->trials.ptr[0]->revision->number - 1;
    for (size_t i = first; i < sweep->revisions.len; i++) {
        if (!space_same_points(sweep->revisions.ptr[i]->spec->space,
                               edit->spec->space)) {
            return true;
        }
    }
    return false;
}

static enum err_code check_grid(const struct edit *edit, struct err *err)
{
    if (edit->sweep->trials.len == 0
        || !(enumerates(edit->was) || enumerates(edit->spec))) {
        return ERR_OK;
    }
    if (edit->sampler) {
        return err_set(err, ERR_STATE,
                       "'search.sampler' cannot be changed to or from 'grid' once the "
                       "sweep has trials; submit the file with --new");
    }
    if (!edit->spec->avoid_duplicates && space_has_changed(edit)) {
        return err_set(err, ERR_STATE,
                       "a grid whose space is edited cannot have 'duplicates: allow', "
                       "because its points would run twice; remove that key, or submit "
                       "the file with --new");
    }
    return ERR_OK;
}

static enum err_code check_changes(const struct edit *edit, struct err *err)
{
    if (edit->change.kind == CHANGE_FIXED) {
        return refuse_key(edit->change.key, edit->change.reason, err);
    }
    if ((edit->was->population == NULL) != (edit->spec->population == NULL)) {
        return refuse_key("stop.pruner", "only 'pbt' has a population", err);
    }
    enum err_code code = check_data(edit, err);
    code = code == ERR_OK ? check_objectives(edit, err) : code;
    code = code == ERR_OK ? sweep_check_seeds(edit->sweep, edit->spec, err) : code;
    return code == ERR_OK ? check_grid(edit, err) : code;
}

static enum err_code
check_state(const struct sweep *sweep, const struct steer_edit *ev, struct err *err)
{
    if (sweep->misfit) {
        return err_set(err, ERR_STATE, "sweep '%s' cannot be edited: %s",
                       sweep->spec->name, sweep->cause);
    }
    if ((sweep->state == SWEEP_STOPPED || sweep->state == SWEEP_FAILED)
        && !ev->resume) {
        return err_set(err, ERR_STATE,
                       "sweep '%s' is %s; pass --resume to edit and resume it",
                       sweep->spec->name, sweep_state_name(sweep->state));
    }
    if (ev->revision != 0 && ev->revision != sweep->revisions.len) {
        return err_set(err, ERR_STATE,
                       "sweep '%s' was edited concurrently: it is at revision %zu, but "
                       "this edit is based on revision %u; repeat the edit",
                       sweep->spec->name, sweep->revisions.len, ev->revision);
    }
    if (sweep->revisions.len >= REVISIONS_MAX) {
        return err_set(err, ERR_TOOBIG,
                       "sweep '%s' has reached the limit of %d revisions; submit the "
                       "file with --new",
                       sweep->spec->name, REVISIONS_MAX);
    }
    return ERR_OK;
}

/* ---- sweeps without results ---- */

/* Trials have failed for lack of the metric, and the edit may change that. */
static bool may_find_metric(const struct edit *edit)
{
    return sweep_lacks_metric(edit->sweep)
           && !changes_only(edit, KEY_LIMIT | KEY_RESUMES);
}

/* An edit request has neither the rows of an `import`, nor the permission to use
 * another experiment. */
static bool edit_may_replace(const struct edit *edit, const struct ev_steer *steer)
{
    const struct sweep_spec *spec = edit->spec;
    /* The command that sends a snapshot is about to run this very sweep. */
    bool is_snapshot = spec->project.freeze && steer->edit.revision != 0
                       && edit->origin.package != NULL;
    return steer->run_id.hex[0] != '\0' && !is_snapshot && !steer->edit.keeps_program
           && sweep_is_replaceable(edit->sweep)
           && strcmp(edit->was->name, spec->name) == 0
           && str_eq(str_from(edit->was->experiment), str_from(spec->experiment))
           && spec->imports_len == 0 && data_check_pinned(spec, NULL) == ERR_OK;
}

/* ---- what follows ---- */

static const double *enqueued_at(const struct sweep_spec *spec, size_t i)
{
    return spec->enqueued + i * spec->space->len;
}

static bool same_point(const struct edit *edit, size_t old, size_t new)
{
    AUTO_FREE double *x = mem_alloc_array(edit->spec->space->len, sizeof *x);
    size_t bytes = edit->spec->space->len * sizeof *x;
    /* Inactive parameters are the same NaN in both. */
    return space_map_point(edit->was->space, edit->spec->space,
                           enqueued_at(edit->was, old), x)
           && memcmp(x, enqueued_at(edit->spec, new), bytes) == 0;
}

/* Points of the new list that were created already: those of the old list stand first
 * and in order, but some may be missing. */
static uint32_t enqueued_used(const struct edit *edit)
{
    uint32_t kept = 0;
    for (size_t old = 0; old < edit->sweep->enqueued_used; old++) {
        if (kept < edit->spec->enqueued_len && same_point(edit, old, kept)) {
            kept++;
        }
    }
    return kept;
}

static const char *tag_value(const struct sweep_spec *spec, const char *key)
{
    for (size_t i = 0; i < spec->tags_len; i++) {
        if (strcmp(spec->tags[i].key, key) == 0) {
            return spec->tags[i].value;
        }
    }
    return NULL;
}

/* Tags of the old file that are not among the `len` that are set now. */
static size_t removed_tags(const struct edit *edit, struct rec_note *tags, size_t len)
{
    size_t set = len;
    for (size_t i = 0; i < edit->was->tags_len; i++) {
        const char *key = edit->was->tags[i].key;
        bool stays = tag_value(edit->spec, key) != NULL;
        for (size_t k = 0; k < set && !stays; k++) {
            stays = strcmp(tags[k].name, key) == 0;
        }
        if (!stays) {
            tags[len++] = (struct rec_note){ .kind = NOTE_TAG, .name = key };
        }
    }
    return len;
}

/* tags has room for those of both files and of the origin, and one more. */
static size_t changed_tags(const struct edit *edit, struct rec_note *tags)
{
    size_t len = 0;
    for (size_t i = 0; i < edit->spec->tags_len; i++) {
        const struct tag *tag = &edit->spec->tags[i];
        const char *was = tag_value(edit->was, tag->key);
        if (was == NULL || strcmp(was, tag->value) != 0) {
            tags[len++] = (struct rec_note){ .kind = NOTE_TAG,
                                             .name = tag->key,
                                             .value = tag->value };
        }
    }
    len += origin_add_tags(edit->spec, &edit->origin, tags + len);
    if (edit->drops_step_key) {
        tags[len++] = (struct rec_note){ .kind = NOTE_TAG, .name = TAG_STEP_KEY };
    }
    return removed_tags(edit, tags, len);
}

static void
emit_edited(struct engine *engine, const struct edit *edit, struct effects *effects)
{
    struct sweep *sweep = edit->sweep;
    size_t tags_max =
        edit->was->tags_len + edit->spec->tags_len + edit->origin.tags_len + 1;
    AUTO_FREE struct rec_note *tags = mem_alloc_array(tags_max, sizeof *tags);
    /* A cursor means nothing to another sampler, or in another grid. */
    bool starts_over = edit->sampler || (edit->space && enumerates(edit->spec));
    struct record record = {
        .kind = REC_SWEEP_EDITED,
        .key = { .sweep = sweep->key },
        .run_key = sweep->run_key,
        .cause = strbuf_cstr(&edit->keys),
        .as.sweep_edited = { .revision = (uint32_t)sweep->revisions.len + 1,
                             .text = edit->spec->text,
                             .mlproject = edit->mlproject,
                             .cursor = starts_over ? 0 : sweep->cursor,
                             .enqueued_used = enqueued_used(edit),
                             .tags = tags,
                             .tags_len = changed_tags(edit, tags),
                             .project = edit->project,
                             .submitted = edit->submitted,
                             .ends_standby =
                                 sweep->stopping.standby.len > 0
                                 && !spec_same_rules(edit->was, edit->spec) },
    };
    size_t len = 0;
    AUTO_FREE struct trial **best = keep_best_now(sweep, &len);
    engine_emit(engine, effects, &record);
    keep_decide_again(engine, sweep, best, len, effects);
    kept_files_edited(engine, sweep, &edit->was->keep_files, effects);
    if (sweep_registers(sweep)) { /* one that is over has another best model */
        sweep_activate(engine, sweep);
    }
}

/* What waits at agents takes over the room of one that ends: that must be enough. */
static void recall_if_needs_differ(struct engine *engine,
                                   const struct edit *edit,
                                   struct effects *effects)
{
    const struct resources *a = &edit->was->run.resources;
    const struct resources *b = &edit->spec->run.resources;
    if (a->cpus != b->cpus || a->gpus != b->gpus || a->gpu_share != b->gpu_share
        || a->memory_bytes != b->memory_bytes) {
        engine_recall_sweep(engine, edit->sweep, "run.resources was edited", effects);
    }
}

static bool
runs_again(const struct engine *engine, const struct edit *edit, bool resumes)
{
    const struct sweep *sweep = edit->sweep;
    enum sweep_end end = SWEEP_END_NONE;
    if (sweep->state == SWEEP_RUNNING
        || (!edit->adds_runs
            && sweep_has_used_up(engine, sweep, &edit->spec->budget, &end))) {
        return false;
    }
    if (sweep->state != SWEEP_FINISHED) {
        return resumes;
    }
    bool tried = sweep->end == SWEEP_END_TRIED;
    return edit->adds_runs || edit->space || edit->sampler || edit->enqueue
           || (edit->budget && !tried);
}

/* Cells of a grid and trials with a source would never come again once cancelled,
 * trials with a checkpoint would lose their progress, and a sweep of a matrix would
 * have other points than its rivals. */
static void requeue_cancelled(struct engine *engine,
                              struct sweep *sweep,
                              const char *cause,
                              struct effects *effects)
{
    bool has_sources = sweep->spec->continues != NULL;
    bool has_members = sweep->spec->population != NULL;
    for (size_t i = 0;
         i < sweep->trials.len
         && (has_members
             || (has_sources ? sweep_budget_left(sweep) : sweep_wants(engine, sweep))
                    > 0);
         i++) {
        const struct trial *trial = sweep->trials.ptr[i];
        bool continues = trial->cut_by_stop && trial->of == NULL
                         && (trial_has_checkpoint(trial) || sweep->matrix != NULL);
        if (trial->state == TRIAL_CANCELLED && trial->outside == 0 && !trial->replaced
            && !trial->stopped_alone
            && (enumerates(sweep->spec) || has_sources || has_members || continues)) {
            engine_queue_again(engine, trial, REQUEUE_AUTOMATIC, cause, effects);
        }
    }
}

static void reopen(struct engine *engine,
                   struct sweep *sweep,
                   const char *cause,
                   struct effects *effects)
{
    bool ended = sweep_state_is_final(sweep->state);
    sweep->exhausted = false; /* found out again */
    engine_reopen_sweep(engine, sweep, cause, effects);
    if (ended) {
        requeue_cancelled(engine, sweep, cause, effects);
    }
}

static void apply_edit(struct engine *engine,
                       const struct edit *edit,
                       bool resumes,
                       struct effects *effects)
{
    struct sweep *sweep = edit->sweep;
    bool new_guess = guess_is_new(edit->was->space, edit->spec->space);
    if (edit->differing > 0) {
        emit_edited(engine, edit, effects);
        recall_if_needs_differ(engine, edit, effects);
    }
    if (runs_again(engine, edit, resumes)) {
        AUTO_FREE char *cause =
            mem_printf("edited, revision %zu", sweep->revisions.len);
        reopen(engine, sweep, cause, effects);
    }
    engine_follow_seeds(engine, sweep, edit->was, effects);
    if (new_guess) {
        engine_queue_guess(engine, sweep, effects);
    }
}

bool engine_restart_stopped(struct engine *engine,
                            struct sweep *sweep,
                            const char *cause,
                            struct effects *effects)
{
    enum sweep_end end = SWEEP_END_NONE;
    if (sweep->state != SWEEP_STOPPED || sweep->misfit
        || internal_sweep_matches(sweep->spec->name, sweep->spec->text)
        || sweep_has_used_up(engine, sweep, &sweep->spec->budget, &end)) {
        return false;
    }
    reopen(engine, sweep, cause, effects);
    return true;
}

char *engine_next_command(const struct engine *engine,
                          const struct sweep *sweep,
                          const char *ref)
{
    struct sweep_standing standing = { .ref = ref,
                                       .text = sweep->spec->text,
                                       .state = sweep->state,
                                       .end = sweep->end,
                                       .spec = sweep->spec };
    if (sweep->state != SWEEP_FINISHED && sweep->state != SWEEP_FAILED) {
        IGNORE_ERR(
            sweep_has_used_up(engine, sweep, &sweep->spec->budget, &standing.end),
            "`end` says it");
    }
    return sweep_next_command(&standing);
}

/* ---- answers ---- */

static size_t list_outside(const struct edit *edit, const struct list *list)
{
    size_t outside = 0;
    LIST_FOREACH (node, list) {
        const struct trial *trial = container_of(node, struct trial, queue_node);
        outside += !trial_is_allowed(trial, edit->spec);
    }
    return outside;
}

/* Queued trials that the new space does not allow. */
static size_t count_outside(const struct edit *edit)
{
    return list_outside(edit, &edit->sweep->queue)
           + list_outside(edit, &edit->sweep->held);
}

static void answer(struct effects *effects,
                   uint64_t token,
                   const struct edit *edit,
                   const char *status,
                   size_t outside,
                   const char *more)
{
    const struct sweep *sweep = edit->sweep;
    struct strbuf AUTO_STRBUF text = STRBUF_INIT(SIZE_MAX / 2);
    strbuf_addf(&text,
                "{\"id\":\"%s\",\"name\":\"%s\",\"status\":\"%s\",\"state\":\"%s\","
                "\"revision\":%zu,\"queued\":%u,\"cancelled\":%zu,\"changed\":",
                sweep->run_id.hex, sweep->spec->name, status,
                sweep_state_name(sweep->state), sweep->revisions.len,
                sweep->counts[TRIAL_QUEUED], outside);
    json_emit_str(strbuf_str(&edit->keys), &text);
    if (edit->step_unit) {
        strbuf_adds(&text,
                    ",\"warning\":\"this edit changes the unit of steps if the "
                    "program reports fractional epochs: only `pruner: auto` "
                    "without `max` counts them in thousandths. Earlier and later "
                    "trials are then not comparable; undo the edit, or submit the "
                    "file with --new\"");
    }
    strbuf_addf(&text, "%s}", more);
    engine_reply(effects, token, ERR_OK, strbuf_take(&text));
}

/* ---- the edit ---- */

static void carry_out(struct engine *engine,
                      struct edit *edit,
                      const struct event *event,
                      struct effects *effects)
{
    const struct steer_edit *ev = &event->as.steer.edit;
    struct sweep *sweep = edit->sweep;
    bool differs = edit->differing > 0;
    size_t outside = count_outside(edit);
    AUTO_STRBUF struct strbuf more = STRBUF_INIT(SIZE_MAX / 2);
    if (edit->replaces) {
        strbuf_addf(&more, ",\"replaces\":\"%s\"", sweep->run_id.hex);
    }
    if (ev->dry_run) {
        engine_describe_earlier(engine, sweep, edit->spec, &more);
        answer(effects, event->token, edit, differs ? "would change" : "unchanged",
               outside, strbuf_cstr(&more));
        return;
    }
    if (edit->replaces) {
        edit->sweep = engine_replace_sweep(engine, sweep, edit->mlproject,
                                           edit->project, event, effects);
        edit->step_unit = false;
        if (edit->sweep != NULL) {
            answer(effects, event->token, edit, "edited", 0, strbuf_cstr(&more));
        } else {
            engine_reply(effects, event->token, ERR_INVALID,
                         mem_strdup("the edit needs a new sweep, for which the file is "
                                    "not valid; check it with winnow plan"));
        }
        return;
    }
    apply_edit(engine, edit, ev->resume, effects);
    answer(effects, event->token, edit, differs ? "edited" : "unchanged", outside, "");
}

/* Trials run with the rights, agents and secrets of the sweep's owner. */
static enum err_code check_same_program(const struct edit *edit, struct err *err)
{
    if (!origin_differs(edit->sweep, &edit->origin) && changes_only(edit, KEY_LIMIT)) {
        return ERR_OK;
    }
    return err_set(
        err, ERR_DENIED,
        "sweep '%s' belongs to someone else, so you can edit only budget, search, "
        "stop and the limits in run; submit the file as your own sweep instead",
        edit->was->name);
}

static enum err_code edit_prepare(struct engine *engine,
                                  const struct ev_steer *steer,
                                  struct edit *edit,
                                  struct err *err)
{
    const struct steer_edit *ev = &steer->edit;
    enum err_code code = check_state(edit->sweep, ev, err);
    if (code != ERR_OK) {
        return code;
    }
    edit->was = edit->sweep->spec;
    edit->mlproject =
        ev->mlproject != NULL ? ev->mlproject : sweep_newest(edit->sweep)->mlproject;
    struct sweep_spec_input input =
        engine_spec_input(engine, ev->source, ev->text, edit->mlproject);
    input.command_optional = edit->was->command == NULL;
    code = sweep_parse_file(edit->sweep, input, &edit->spec, err);
    if (code != ERR_OK) {
        return code;
    }
    /* Text that was made from the stored file has the learned space, or drops it on
     * purpose. */
    struct sweep_spec *kept =
        ev->revision == 0 ? sweep_keep_learned(edit->sweep, edit->spec, input) : NULL;
    if (kept != NULL) {
        sweep_spec_destroy(edit->spec);
        edit->spec = kept;
    }
    edit->origin = ev->origin;
    find_differences(edit);
    if (origin_differs(edit->sweep, &edit->origin)) {
        strbuf_adds(&edit->keys, edit->differing > 0 ? ", " : "");
        strbuf_adds(&edit->keys, CHANGED_PROJECT_FILES);
        edit->differing++;
    }
    edit->drops_step_key = edit->sweep->step_key != NULL
                           && (origin_differs(edit->sweep, &edit->origin)
                               || !changes_only(edit, KEY_SAME_STEP));
    code = ev->keeps_program ? check_same_program(edit, err) : ERR_OK;
    code = code == ERR_OK ? check_changes(edit, err) : code;
    const struct file_facts facts = { .route = ROUTE_EDIT,
                                      .change = edit->change.kind,
                                      .is_refused = code != ERR_OK,
                                      .is_empty = edit_may_replace(edit, steer),
                                      .may_find_metric = may_find_metric(edit) };
    edit->replaces = file_decide(&facts) == FILE_REPLACE;
    return edit->replaces ? ERR_OK : code;
}

void engine_on_edit(struct engine *engine,
                    struct sweep *sweep,
                    const struct event *event,
                    struct effects *effects)
{
    struct err err = {};
    struct edit edit = { .sweep = sweep, .keys = STRBUF_INIT(CAUSE_BYTES_MAX) };
    enum err_code code = edit_prepare(engine, &event->as.steer, &edit, &err);
    if (code == ERR_OK) {
        carry_out(engine, &edit, event, effects);
    } else {
        engine_reply(effects, event->token, code, mem_strdup(err.msg));
    }
    sweep_spec_destroy(edit.spec);
    strbuf_fini(&edit.keys);
}

/* ---- a submitted file ---- */

/* The caller frees `keys`. */
static struct edit submitted_edit(struct sweep *sweep,
                                  struct sweep_spec *spec,
                                  const struct ev_submit *submit)
{
    bool is_step = step_is_submitted(submit, spec);
    bool takes_package =
        is_step || (spec->project.freeze && sweep_newest(sweep)->project == NULL);
    /* Without the request's tags, so that a step keeps its first parent. */
    struct edit edit = { .sweep = sweep,
                         .was = sweep->spec,
                         .spec = spec,
                         .mlproject = submit->mlproject,
                         .origin.package =
                             takes_package ? submit->origin.package : NULL,
                         .submitted = !is_step,
                         .keys = STRBUF_INIT(CAUSE_BYTES_MAX) };
    find_differences(&edit);
    edit.drops_step_key =
        !is_step && sweep->step_key != NULL && !changes_only(&edit, KEY_SAME_STEP);
    return edit;
}

void engine_edit_submitted(struct engine *engine,
                           struct sweep *sweep,
                           struct sweep_spec *spec,
                           const struct ev_submit *submit,
                           struct effects *effects)
{
    struct edit edit = submitted_edit(sweep, spec, submit);
    apply_edit(engine, &edit, sweep_state_is_final(sweep->state), effects);
    strbuf_fini(&edit.keys);
}

enum err_code engine_rename_cell(struct engine *engine,
                                 struct sweep *cell,
                                 const char *name,
                                 struct effects *effects,
                                 struct err *err)
{
    AUTO_FREE char *text = mem_strdup(cell->spec->text);
    AUTO_SWEEP_SPEC struct sweep_spec *spec = NULL;
    if (check_state(cell, &(struct steer_edit){ .resume = true }, err) != ERR_OK
        || spec_text_replace(&text, "name", name, err) != ERR_OK) {
        return err->code;
    }
    struct sweep_spec_input input =
        engine_spec_input(engine, name, text, sweep_newest(cell)->mlproject);
    input.rules = &cell->rules;
    if (sweep_spec_parse(&input, &spec, err) != ERR_OK) {
        return err->code;
    }
    struct edit edit =
        submitted_edit(cell, spec, &(struct ev_submit){ .mlproject = input.mlproject });
    emit_edited(engine, &edit, effects);
    strbuf_fini(&edit.keys);
    return ERR_OK;
}

/* Whether the new budget could end a sweep earlier than the old one. 0 is no limit. */
static bool may_end_earlier(const struct budget *was, const struct budget *is)
{
    return (is->trials != 0 && (was->trials == 0 || is->trials < was->trials))
           || (is->time_ms != 0 && (was->time_ms == 0 || is->time_ms < was->time_ms))
           || (is->count_failed && !was->count_failed)
           || (is->has_target && (!was->has_target || is->target != was->target))
           || (is->patience.trials != 0
               && (is->patience.trials != was->patience.trials
                   || is->patience.gain != was->patience.gain
                   || is->patience.relative != was->patience.relative));
}

struct file_facts engine_file_facts(const struct engine *engine,
                                    struct sweep *sweep,
                                    struct sweep_spec *spec,
                                    const struct ev_submit *submit,
                                    struct err *refusal)
{
    struct edit edit = submitted_edit(sweep, spec, submit);
    struct file_facts facts = {
        .route = !edit.submitted ? ROUTE_STEP
                 : submit->edits ? ROUTE_RUN
                                 : ROUTE_SUBMIT,
        .wish = submit->continues ? WISH_CONTINUE : WISH_NONE,
        .state = sweep->state,
        .change = edit.step_unit ? CHANGE_PROGRAM : edit.change.kind,
        .is_held = sweep->state == SWEEP_RUNNING && !sweep->is_unheld,
        .is_empty = sweep_is_replaceable(sweep),
        .may_find_metric = may_find_metric(&edit),
        .has_work = runs_again(engine, &edit, true),
        .lowers_budget = may_end_earlier(&edit.was->budget, &spec->budget),
    };
    bool edits_seeds =
        spec->seeds_len != edit.was->seeds_len
        || memcmp(spec->seeds, edit.was->seeds, spec->seeds_len * sizeof *spec->seeds)
               != 0;
    facts.extends =
        edit.adds_runs || edits_seeds
            ? facts.change <= CHANGE_REPEATS && check_changes(&edit, NULL) == ERR_OK
            : facts.change <= CHANGE_OPERATION && edit.budget && facts.has_work;
    facts.extends |=
        facts.change <= CHANGE_BUDGET
        && strcmp(text_or(spec->table, ""), text_or(edit.was->table, "")) != 0;
    facts.is_refused =
        check_state(sweep, &(struct steer_edit){ .resume = true }, refusal) != ERR_OK
        || (!facts.extends && check_changes(&edit, refusal) != ERR_OK);
    strbuf_fini(&edit.keys);
    return facts;
}
