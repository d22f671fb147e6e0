/* SPDX-License-Identifier: Apache-2.0 */
/* outdated.c – agents that predate SWEEP_RULES 4 pass 1.0 as 1, and parse steps and
 * series by older rules; those that predate rules 5 pass 2.5e5 as typed and keep
 * no files of working copies. They still get
 * such trials, because a cluster must keep working while it is upgraded. Some kinds of
 * sweeps they cannot run at all (outdated_needs). */
#include "coordinator/engine/agents/agents.h"

#include <math.h>

#include "base/base.h"
#include "coordinator/engine/apply/apply.h"
#include "coordinator/engine/schedule/schedule.h"
#include "coordinator/engine/trials/trials.h"
#include "core/internal_sweep.h"
#include "core/spec/spec_sections.h"
#include "core/work_files.h"

#define QUOTE_BYTES_MAX 40

/* Appends "passes share=1.0 as 1" for the first such value; false: there is none. */
static bool
describe_respelled(const struct space *space, const double *x, struct strbuf *out)
{
    for (size_t i = 0; i < space->len; i++) {
        AUTO_STRBUF struct strbuf typed = STRBUF_INIT((size_t)PARAM_VALUE_BYTES_MAX);
        AUTO_STRBUF struct strbuf passed = STRBUF_INIT((size_t)PARAM_VALUE_BYTES_MAX);
        struct value value = space_value(space, i, x[i]);
        value_print(value, &typed);
        value_print((struct value){ .kind = value.kind, .as = value.as }, &passed);
        if (!str_eq(strbuf_str(&typed), strbuf_str(&passed))) {
            strbuf_addf(out, "passes %s=%.*s as %.*s", space->params[i].name,
                        STR_ARG(str_head(strbuf_str(&typed), QUOTE_BYTES_MAX)),
                        STR_ARG(str_head(strbuf_str(&passed), QUOTE_BYTES_MAX)));
            return true;
        }
    }
    return false;
}

/* The tag reaches the sweep's owner, who may never see the coordinator's log. */
static void warn_of_agent(struct engine *engine,
                          struct sweep *sweep,
                          const char *name,
                          const char *warning,
                          struct effects *effects)
{
    const struct rec_note tag = { .kind = NOTE_TAG, .name = name, .value = warning };
    struct record record = { .kind = REC_PROJECT,
                             .key = { .sweep = sweep->key },
                             .run_key = sweep->run_key,
                             .as.project = { .tags = &tag, .tags_len = 1 } };
    engine_emit(engine, effects, &record);
    engine_warn(effects, sweep->holder,
                mem_printf("sweep '%s': %s", sweep->spec->name, warning));
}

/* Appends what an agent with rules 4 would do differently, and returns the remedy;
 * NULL: nothing. */
static const char *describe_rules_4(const struct trial *trial, struct strbuf *out)
{
    const struct space *space = trial->revision->spec->space;
    for (size_t i = 0; i < space->len; i++) {
        if (space->params[i].typed_before_rules_5 && !isnan(trial->x[i])) {
            strbuf_addf(out, "passes the choices of %s as typed, not as digits",
                        space->params[i].name);
            return "upgrade it, or write them as digits";
        }
    }
    return NULL;
}

/* The same for an older agent. */
static const char *describe_rules_3(const struct trial *trial, struct strbuf *out)
{
    const struct sweep_spec *spec = trial->revision->spec;
    if (describe_respelled(spec->space, trial->x, out)) {
        return "upgrade it, or quote such choices";
    }
    if (sweep_spec_splits_epochs(spec)) {
        strbuf_adds(out, "does not count fractional epochs in thousandths");
    } else if (spec->rules >= 4 && sweep_spec_stops(spec)) {
        strbuf_adds(out, "does not separate training and validation values");
    } else {
        return NULL;
    }
    return "upgrade it, or early stopping may compare unrelated values";
}

/* A separate tag, so as not to replace a warning about results or shift CSV columns. */
static void warn_of_unkept_files(struct engine *engine,
                                 const struct agent *agent,
                                 const struct trial *trial,
                                 struct effects *effects)
{
    struct sweep *sweep = trial->sweep;
    if (agent->rules >= 5 || sweep->unkept_warned
        || !keeps_work_files(trial_file(trial))) {
        return;
    }
    AUTO_FREE char *warning = mem_printf(
        "the agent on %s is outdated and deletes the files that trials write in "
        "their working directory; upgrade it, or list them in 'artifacts'",
        agent->host);
    warn_of_agent(engine, sweep, TAG_FILES_OUTDATED_AGENT, warning, effects);
    sweep->unkept_warned = true;
}

void outdated_check(struct engine *engine,
                    const struct agent *agent,
                    const struct trial *trial,
                    struct strbuf *cause,
                    struct effects *effects)
{
    AUTO_STRBUF struct strbuf value = STRBUF_INIT(CAUSE_BYTES_MAX);
    const char *remedy = agent->rules < 4    ? describe_rules_3(trial, &value)
                         : agent->rules == 4 ? describe_rules_4(trial, &value)
                                             : NULL;
    warn_of_unkept_files(engine, agent, trial, effects);
    if (remedy == NULL) {
        return;
    }
    strbuf_addf(cause, "%sthe agent is outdated and %s", cause->len > 0 ? "; " : "",
                strbuf_cstr(&value));
    if (!trial->sweep->spelling_warned) {
        AUTO_FREE char *warning = mem_printf("the agent on %s is outdated and %s; %s",
                                             agent->host, strbuf_cstr(&value), remedy);
        warn_of_agent(engine, trial->sweep, TAG_OUTDATED_AGENT, warning, effects);
        trial->sweep->spelling_warned = true;
    }
}

static struct agent_need file_needs(const struct sweep_spec *spec)
{
    if (spec->command == NULL) {
        return (struct agent_need){ .rules = 0 };
    }
    bool is_check = strcmp(spec->name, INTERNAL_CHECK_NAME) == 0
                    && strstr(spec->text, INTERNAL_CHECK_RESULTS) != NULL;
    if (spec->agent_need.rules <= 4
        && (spec->space->open || spec->stop_advisory || is_check)) {
        return (struct agent_need){ 4, "open or advisory sweeps or of model checks" };
    }
    return spec->agent_need;
}

/* After an edit of the space, earlier trials still run with an earlier file. */
struct agent_need outdated_needs(const struct sweep *sweep)
{
    struct agent_need most = { .rules = 0 };
    if (sweep->has_moved_seeds) {
        most =
            (struct agent_need){ 9, "sweeps whose seeds were replaced or reordered" };
    }
    for (size_t i = sweep->revisions.len; i > 0; i--) {
        struct agent_need need = file_needs(sweep->revisions.ptr[i - 1]->runs_as->spec);
        most = need.rules > most.rules ? need : most;
    }
    return most;
}

bool outdated_cannot_run(const struct agent *agent, const struct sweep *sweep)
{
    return agent->rules < SWEEP_RULES && agent->rules < outdated_needs(sweep).rules;
}

const struct agent *outdated_find(const struct engine *engine,
                                  const struct sweep *sweep)
{
    bool any_outdated = engine_agent_before(engine, SWEEP_RULES) != NULL;
    return any_outdated ? engine_agent_before(engine, outdated_needs(sweep).rules)
                        : NULL;
}

void outdated_warn_unused(struct engine *engine,
                          struct sweep *sweep,
                          struct effects *effects)
{
    const struct agent *agent =
        sweep->spelling_warned ? NULL : outdated_find(engine, sweep);
    if (agent != NULL) {
        AUTO_FREE char *warning = mem_printf(
            "the agent on %s is outdated and gets no trials of %s; upgrade it",
            agent->host, outdated_needs(sweep).sweeps);
        warn_of_agent(engine, sweep, TAG_OUTDATED_AGENT, warning, effects);
        sweep->spelling_warned = true;
    }
}
