/* SPDX-License-Identifier: Apache-2.0 */
/* engine_submit.c – a submitted file continues the sweep of its name, or starts one. */
#include "coordinator/engine/commands/commands.h"

#include "base/json.h"
#include "base/shell_word.h"
#include "coordinator/engine/apply/apply.h"
#include "coordinator/engine/cells.h"
#include "coordinator/engine/engine_project.h"
#include "coordinator/engine/engine_sweep.h"
#include "coordinator/engine/schedule/schedule.h"
#include "coordinator/engine/trials/trials.h"
#include "core/internal_sweep.h"
#include "core/spec/next_command.h"

static struct sweep *create_sweep(struct engine *engine,
                                  const struct ev_submit *submit,
                                  const struct sweep_spec *spec,
                                  struct effects *effects)
{
    AUTO_FREE struct rec_note *tags =
        mem_alloc_array(spec->tags_len + submit->origin.tags_len, sizeof *tags);
    for (size_t i = 0; i < spec->tags_len; i++) {
        tags[i] = (struct rec_note){ .kind = NOTE_TAG,
                                     .name = spec->tags[i].key,
                                     .value = spec->tags[i].value };
    }
    size_t more = origin_add_tags(spec, &submit->origin, tags + spec->tags_len);
    struct record record = {
        .kind = REC_SWEEP_CREATED,
        .key = { .sweep = engine->next_sweep },
        .run_key = engine->next_run_key,
        .as.sweep_created = { .run_id = submit->run_id,
                              .name = spec->name,
                              .metric = spec->objective.metric,
                              .maximize = spec->objective.goal == GOAL_MAX,
                              .tags = tags,
                              .tags_len = spec->tags_len + more,
                              .text = spec->text,
                              .mlproject = submit->mlproject,
                              .directory = submit->directory,
                              .project = submit->origin.package,
                              .rules = spec->rules,
                              .user = submit->user },
    };
    engine_emit(engine, effects, &record);
    return engine_sweep(engine, record.key.sweep);
}

/* ---- what a file does to the sweep of its name ---- */

enum file_age {
    FILE_IS_NEW,
    FILE_IS_CURRENT,
    FILE_PRECEDES_EDIT, /* only edit requests have changed the sweep since */
    FILE_CHANGED_BACK,  /* another version of the file was run in between */
};

static enum file_age age_of(const struct sweep *sweep, const struct sweep_spec *spec)
{
    enum file_age age = FILE_IS_CURRENT;
    /* A study's program edits it, and means each of its versions. */
    size_t oldest = spec->command != NULL ? 0 : sweep->revisions.len - 1;
    for (size_t i = sweep->revisions.len; i > oldest; i--) {
        const struct revision *revision = sweep->revisions.ptr[i - 1];
        if (sweep_spec_differs_only_in(revision->spec, spec, NULL, 0)) {
            return age;
        }
        age = revision->submitted || age == FILE_CHANGED_BACK ? FILE_CHANGED_BACK
                                                              : FILE_PRECEDES_EDIT;
    }
    return FILE_IS_NEW;
}

struct file_plan {
    struct file_facts facts;
    struct sweep_spec *spec; /* with which the sweep would continue */
    struct err refusal;
};

static struct file_plan plan_file(const struct engine *engine,
                                  struct sweep *sweep,
                                  struct sweep_spec *spec,
                                  const struct ev_submit *submit)
{
    enum file_age age =
        step_is_submitted(submit, spec) ? FILE_IS_NEW : age_of(sweep, spec);
    struct file_plan plan = { .spec = age == FILE_PRECEDES_EDIT ? unconst(sweep->spec)
                                                                : spec };
    plan.facts = engine_file_facts(engine, sweep, plan.spec, submit, &plan.refusal);
    plan.facts.changed_back = age == FILE_CHANGED_BACK;
    return plan;
}

static void add_field(const char *name, const char *value, struct strbuf *out)
{
    strbuf_addf(out, ",\"%s\":", name);
    json_emit_str(str_from(value), out);
}

static void add_keys(const char *name,
                     const struct sweep *sweep,
                     const struct sweep_spec *spec,
                     struct strbuf *out)
{
    AUTO_STRBUF struct strbuf keys = STRBUF_INIT(CAUSE_BYTES_MAX);
    IGNORE_ERR(sweep_spec_diff(sweep->spec, spec, &keys), "`keys` says it");
    add_field(name, strbuf_cstr(&keys), out);
}

void engine_describe_earlier(const struct engine *engine,
                             struct sweep *earlier,
                             struct sweep_spec *spec,
                             struct strbuf *out)
{
    struct file_plan plan =
        plan_file(engine, earlier, spec, &(struct ev_submit){ .edits = true });
    plan.facts.is_held = false;
    enum file_decision decision = file_decide(&plan.facts);
    bool is_comparable = !plan.facts.is_refused && plan.facts.change < CHANGE_PROGRAM;
    AUTO_STRBUF struct strbuf values = STRBUF_INIT(SIZE_MAX / 2);
    sweep_spec_diff_values(earlier->spec, plan.spec, &values);
    strbuf_addf(out, ",\"earlier\":{\"editable\":%s,\"has_work\":%s,\"is_empty\":%s",
                is_comparable ? "true" : "false",
                plan.facts.has_work ? "true" : "false",
                plan.facts.is_empty ? "true" : "false");
    add_field("id", earlier->run_id.hex, out);
    add_field("state", sweep_state_name(earlier->state), out);
    add_field("decision", file_decision_name(decision), out);
    add_field("refusal", plan.refusal.msg, out);
    add_field("values", strbuf_cstr(&values), out);
    add_keys("differs", earlier, plan.spec, out);
    strbuf_addc(out, '}');
}

/* Owned. */
static char *describe_refusal(const struct ev_submit *submit,
                              const struct sweep *sweep,
                              const struct sweep_spec *spec,
                              const struct err *refusal)
{
    const char *name = spec->name;
    AUTO_STRBUF struct strbuf keys = STRBUF_INIT(CAUSE_BYTES_MAX);
    AUTO_STRBUF struct strbuf file = STRBUF_INIT(CAUSE_BYTES_MAX);
    IGNORE_ERR(sweep_spec_diff(sweep->spec, spec, &keys), "`keys` says it");
    if (refusal->code != ERR_OK) {
        return mem_printf("sweep '%s' is unfinished and its file differs in %s: %s",
                          name, strbuf_cstr(&keys), refusal->msg);
    }
    if (str_ends(str_from(submit->source), STR_LIT(SOURCE_AFTER_SET))) {
        strbuf_adds(&file, "--set KEY=VALUE"); /* `edit` does not take both */
    } else {
        shell_word_add(text_or(submit->source, "FILE"), " ", &file);
    }
    return mem_printf("sweep '%s' is unfinished and its file differs in %s; start over "
                      "with --new, apply the change with %swinnow edit %s %s, or "
                      "restore the old values and --set options",
                      name, strbuf_cstr(&keys), submit->edits ? "--continue or " : "",
                      name, strbuf_cstr(&file));
}

/* For a sweep that an edit has left with nothing to run. */
static void add_next_command(const struct engine *engine,
                             const struct sweep *sweep,
                             struct strbuf *out)
{
    struct sweep_standing standing = { .ref = sweep->spec->name,
                                       .text = sweep->spec->text,
                                       .state = sweep->state,
                                       .spec = sweep->spec };
    IGNORE_ERR(sweep_has_used_up(engine, sweep, &sweep->spec->budget, &standing.end),
               "`end` says it");
    AUTO_FREE char *next = sweep_next_command(&standing);
    add_field("add_trials", next, out);
}

static void refuse_file(const struct sweep *sweep,
                        const struct file_plan *plan,
                        const struct event *event,
                        struct effects *effects)
{
    struct err err = plan->refusal;
    if (plan->facts.route == ROUTE_STEP || sweep_state_is_final(sweep->state)) {
        engine_reply(effects, event->token, err.code, mem_strdup(err.msg));
        return;
    }
    engine_reply(effects, event->token, ERR_EXISTS,
                 data_check_same(sweep->spec, plan->spec, &err) != ERR_OK
                     ? mem_strdup(err.msg)
                     : describe_refusal(&event->as.submit, sweep, plan->spec, &err));
}

/* Carries out the decision. Returns false if the file needs a new sweep. */
static bool submit_to(struct engine *engine,
                      struct sweep *sweep,
                      struct sweep_spec *spec,
                      const struct event *event,
                      struct strbuf *more,
                      struct effects *effects)
{
    const struct ev_submit *submit = &event->as.submit;
    struct file_plan plan = plan_file(engine, sweep, spec, submit);
    enum file_decision decision = file_decide(&plan.facts);
    bool had_ended = sweep_state_is_final(sweep->state);
    if (decision == FILE_ASK) { /* and nobody has answered */
        decision = had_ended ? FILE_NEW : FILE_REFUSE;
    }
    if (decision == FILE_REFUSE
        || (plan.facts.route == ROUTE_STEP
            && data_check_same(sweep->spec, spec, &plan.refusal) != ERR_OK)) {
        refuse_file(sweep, &plan, event, effects);
        return true;
    }
    if (decision == FILE_REPLACE) {
        add_field("replaces", sweep->run_id.hex, more);
    } else if (decision == FILE_NEW && submit->edits) {
        engine_describe_earlier(engine, sweep, spec, more);
    }
    if (decision == FILE_NEW || decision == FILE_REPLACE) {
        return false;
    }
    add_field("decision", file_decision_name(decision), more);
    if (decision == FILE_EDIT || plan.spec != spec) {
        add_keys(decision == FILE_EDIT ? "changed" : "kept_edit", sweep, spec, more);
    }
    if (decision == FILE_EDIT || (decision == FILE_RESUME && had_ended)) {
        engine_edit_submitted(engine, sweep, plan.spec, submit, effects);
    }
    engine_resume_submitted(engine, sweep, effects);
    bool ended = sweep_state_is_final(sweep->state);
    if (ended && decision != FILE_NOTHING) {
        add_next_command(engine, sweep, more);
    }
    ended = plan.facts.route == ROUTE_STEP ? sweep->state == SWEEP_FINISHED : ended;
    engine_reply_sweep(engine, effects, event, sweep, ended ? "finished" : "resumed",
                       strbuf_cstr(more));
    return true;
}

static struct sweep_spec_input submitted_input(const struct engine *engine,
                                               const struct ev_submit *submit)
{
    return (struct sweep_spec_input){
        .text = submit->text,
        .text_len = submit->text_len,
        .source = submit->source,
        .mlproject = submit->mlproject,
        .mlproject_len = submit->mlproject != NULL ? strlen(submit->mlproject) : 0,
        .mlproject_source = "MLproject",
        .samplers = engine->samplers,
        .pruners = engine->pruners,
        .command_optional = submit->command_optional,
    };
}

/* A cell is found by its values, and any other sweep by its name. */
static struct sweep *
find_same(const struct engine *engine, const struct ev_submit *submit, const char *name)
{
    struct sweep *cell = NULL;
    return cell_find(engine, &submit->origin, &cell)
               ? cell
               : engine_sweep_by_name(engine, submit->scope, name);
}

/* Continues the sweep of the file's name or step key, if it can; false: a new one is
 * needed, its reply gets `more`, and *earlier_out may be the sweep that it follows. */
static bool submit_to_existing(struct engine *engine,
                               const struct event *event,
                               struct sweep_spec *spec,
                               struct strbuf *more,
                               struct sweep **earlier_out,
                               struct effects *effects)
{
    const struct ev_submit *submit = &event->as.submit;
    bool is_step = step_is_submitted(submit, spec);
    struct sweep *same = is_step             ? step_find_sweep(engine, submit, spec)
                         : submit->force_new ? NULL
                                             : find_same(engine, submit, spec->name);
    if (same == NULL || !sweep_is_own(engine, same, submit->user)
        || (!is_step && internal_sweep_matches(spec->name, same->spec->text))) {
        return false; /* an internal sweep does not reserve its name */
    }
    AUTO_SWEEP_SPEC struct sweep_spec *as_stored = NULL;
    if (!rules_are_current(same->rules)
        && sweep_parse_file(same, submitted_input(engine, submit), &as_stored, NULL)
               == ERR_OK) {
        spec = as_stored;
    }
    AUTO_SWEEP_SPEC struct sweep_spec *grown =
        sweep_keep_learned(same, spec, submitted_input(engine, submit));
    spec = grown != NULL ? grown : spec;
    *earlier_out = same;
    return submit_to(engine, same, spec, event, more, effects);
}

static enum err_code submit_new(struct engine *engine,
                                const struct event *event,
                                const struct sweep_spec *spec,
                                const char *more,
                                struct effects *effects,
                                struct err *err)
{
    const struct ev_submit *submit = &event->as.submit;
    AUTO_JSON json_t *imports = NULL;
    enum err_code code = engine_read_imports(submit, spec, &imports, err);
    if (code == ERR_OK) {
        struct sweep *sweep = create_sweep(engine, submit, spec, effects);
        engine_start_sweep(engine, sweep, imports, effects);
        engine_reply_sweep(engine, effects, event, sweep, "created", more);
    }
    return code;
}

/* Afterwards, find_same finds the cell that the submission names. */
static enum err_code relabel_cell(struct engine *engine,
                                  const struct ev_submit *submit,
                                  const char *name,
                                  struct effects *effects,
                                  struct err *err)
{
    const char *id = text_or(submit->cell, "");
    struct sweep *cell = cell_find_by_id(engine, &submit->origin, id);
    if (cell == NULL || !sweep_is_own(engine, cell, submit->user)) {
        return err_set(err, ERR_NOTFOUND,
                       "its stored sweep %.8s was deleted or belongs to someone else; "
                       "start over with --new",
                       id);
    }
    if (strcmp(cell->spec->name, name) != 0
        && engine_rename_cell(engine, cell, name, effects, err) != ERR_OK) {
        return err->code;
    }
    cell_make_current(engine, cell, &submit->origin, effects);
    return ERR_OK;
}

void engine_on_submit(struct engine *engine,
                      const struct event *event,
                      struct effects *effects)
{
    const struct ev_submit *submit = &event->as.submit;
    struct err err = {};
    AUTO_STRBUF struct strbuf more = STRBUF_INIT(SIZE_MAX / 2);
    AUTO_SWEEP_SPEC struct sweep_spec *spec = NULL;
    const struct sweep_spec_input input = submitted_input(engine, submit);
    enum err_code code = sweep_spec_parse(&input, &spec, &err);
    code = code == ERR_OK ? data_check_pinned(spec, &err) : code;
    if (code == ERR_OK && (submit->cell != NULL || submit->only_relabels)) {
        code = relabel_cell(engine, submit, spec->name, effects, &err);
    }
    if (code == ERR_OK && submit->only_relabels) {
        engine_reply(effects, event->token, ERR_OK,
                     mem_printf("{\"id\":\"%s\",\"status\":\"ok\"}", submit->cell));
        return;
    }
    struct sweep *earlier = NULL;
    if (code == ERR_OK
        && !submit_to_existing(engine, event, spec, &more, &earlier, effects)) {
        bool replaces = earlier != NULL && !sweep_state_is_final(earlier->state);
        add_field("decision", file_decision_name(replaces ? FILE_REPLACE : FILE_NEW),
                  &more);
        code = submit_new(engine, event, spec, strbuf_cstr(&more), effects, &err);
        if (code == ERR_OK && replaces) {
            engine_retire_sweep(engine, earlier, effects);
        }
    }
    if (code != ERR_OK) {
        engine_reply(effects, event->token, code, mem_strdup(err.msg));
    }
}
