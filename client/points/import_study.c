/* SPDX-License-Identifier: Apache-2.0 */
/* import_study.c – finds each of a sweep's metrics in an Optuna study.
 *
 * An objective is matched with the study's objectives by name, or else by position.
 * Other metrics are found by name, also among constraints and user attributes. */
#include "client/points/internal.h"

#include <math.h>

#include "base/json_reader.h"

enum field_kind {
    FIELD_NONE,
    FIELD_OBJECTIVE,
    FIELD_CONSTRAINT,
    FIELD_ATTRIBUTE
};

/* Where a trial has the value of a metric. */
struct field {
    enum field_kind kind;
    size_t index;     /* of an objective or constraint */
    const char *name; /* borrowed */
};

static const json_t *list_item(const json_t *object, const char *key, size_t i)
{
    return json_array_get(json_object_get(object, key), i);
}

static size_t list_len(const json_t *object, const char *key)
{
    return json_array_size(json_object_get(object, key));
}

static const char *objective_name(const json_t *study, size_t i)
{
    return json_text(list_item(study, "objectives", i), "metric");
}

static enum goal objective_goal(const json_t *study, size_t i)
{
    const char *goal = json_text(list_item(study, "objectives", i), "goal");
    return strcmp(goal, "max") == 0 ? GOAL_MAX : GOAL_MIN;
}

static const char *goal_verb(enum goal goal)
{
    return goal == GOAL_MAX ? "maximizes" : "minimizes";
}

/* ---- fields ---- */

static double field_value(const json_t *study, const json_t *trial, struct field field)
{
    double value = (double)NAN;
    if (field.kind == FIELD_OBJECTIVE) {
        return optuna_trial_value(study, trial, field.index);
    }
    const json_t *cell =
        field.kind == FIELD_CONSTRAINT ? list_item(trial, "constraints", field.index)
        : field.kind == FIELD_ATTRIBUTE
            ? json_object_get(json_object_get(trial, "attributes"), field.name)
            : NULL;
    return json_f64_value(cell, &value) == ERR_OK ? value : (double)NAN;
}

static struct field find_field(const json_t *study, const char *name)
{
    const struct field attribute = { FIELD_ATTRIBUTE, 0, name };
    for (size_t i = 0; i < list_len(study, "objectives"); i++) {
        if (strcmp(objective_name(study, i), name) == 0) {
            return (struct field){ FIELD_OBJECTIVE, i, name };
        }
    }
    for (size_t i = 0; i < list_len(study, "constraints"); i++) {
        if (strcmp(json_string_value(list_item(study, "constraints", i)), name) == 0) {
            return (struct field){ FIELD_CONSTRAINT, i, name };
        }
    }
    for (size_t i = 0; i < list_len(study, "trials"); i++) {
        if (!isnan(field_value(study, list_item(study, "trials", i), attribute))) {
            return attribute;
        }
    }
    return (struct field){ FIELD_NONE, 0, name };
}

/* The index of the sweep's objective with that name; SIZE_MAX: none. */
static size_t find_objective(const struct sweep_spec *spec, const char *name)
{
    for (size_t i = 0; i < objectives_len(spec); i++) {
        if (strcmp(results_at(spec, i)->metric, name) == 0) {
            return i;
        }
    }
    return SIZE_MAX;
}

/* ---- objectives ---- */

static enum err_code
explain_mismatch(const struct sweep_spec *spec, const json_t *study, struct err *err)
{
    AUTO_STRBUF struct strbuf names = STRBUF_INIT(ERR_MSG_SIZE);
    for (size_t i = 0; i < list_len(study, "objectives"); i++) {
        strbuf_addf(&names, "%s'%s'", i > 0 ? ", " : "", objective_name(study, i));
    }
    return err_set(err, ERR_INVALID,
                   "the study's objectives (%s) do not match the sweep's %zu: %s, or "
                   "import it with --related",
                   strbuf_cstr(&names), objectives_len(spec),
                   objectives_len(spec) == 1 ? "choose one with --metric"
                                             : "give them the same names");
}

static enum err_code match_objective(const struct sweep_spec *spec,
                                     const json_t *study,
                                     const char *chosen,
                                     size_t i,
                                     struct field *out,
                                     struct err *err)
{
    *out = find_field(study, chosen != NULL ? chosen : results_at(spec, i)->metric);
    if (chosen != NULL && out->kind == FIELD_NONE) {
        return err_set(err, ERR_INVALID,
                       "the study has no objective or numeric user attribute '%s'; its "
                       "first objective is '%s'",
                       chosen, objective_name(study, 0));
    }
    if (chosen != NULL || out->kind == FIELD_OBJECTIVE) {
        return ERR_OK;
    }
    if (list_len(study, "objectives") == objectives_len(spec)
        && find_objective(spec, objective_name(study, i)) == SIZE_MAX) {
        *out = (struct field){ FIELD_OBJECTIVE, i, objective_name(study, i) };
    }
    return out->kind != FIELD_NONE ? ERR_OK : explain_mismatch(spec, study, err);
}

/* The directions must match, unless the user specified a goal for this source. */
static enum err_code check_direction(const json_t *study,
                                     const struct import_source *source,
                                     const struct objective *objective,
                                     struct field field,
                                     json_t *report,
                                     struct err *err)
{
    enum goal goal = objective_goal(study, field.index);
    if (field.kind != FIELD_OBJECTIVE || goal == objective->goal) {
        return ERR_OK;
    }
    if (source->has_goal) {
        import_report_note(report, "warning: the goal is %s, but the study %s '%s'",
                           goal_name(objective->goal), goal_verb(goal), field.name);
        return ERR_OK;
    }
    return err_set(err, ERR_INVALID,
                   "the directions differ: the study %s '%s', but the sweep %s '%s'; "
                   "correct its goal, or "
                   "use --related ('related: true')",
                   goal_verb(goal), field.name, goal_verb(objective->goal),
                   objective->metric);
}

static void
note_match(const json_t *study, const char *metric, struct field field, json_t *report)
{
    if (field.kind == FIELD_NONE) {
        import_report_note(report,
                           "warning: the study has no values of '%s', so its trials "
                           "count as violating that constraint",
                           metric);
    } else if (field.kind == FIELD_ATTRIBUTE || strcmp(field.name, metric) != 0) {
        import_report_note(report, "the study's %s'%s' is read as '%s'",
                           field.kind == FIELD_ATTRIBUTE ? "user attribute " : "",
                           field.name, metric);
    }
    if (field.kind == FIELD_OBJECTIVE
        && find_field(study, metric).kind == FIELD_ATTRIBUTE) {
        import_report_note(
            report,
            "warning: the study also has a user attribute '%s', which is "
            "ignored unless --metric ('metric') names it",
            metric);
    }
}

/* ---- constraints ---- */

/* Warns of trials that are infeasible in Optuna but feasible in this sweep. */
static void warn_of_infeasible(const struct sweep_spec *spec,
                               const json_t *study,
                               const struct field *fields,
                               json_t *report)
{
    size_t count = 0;
    for (size_t t = 0; t < list_len(study, "trials"); t++) {
        const json_t *trial = list_item(study, "trials", t);
        double results[RESULTS_MAX] = {};
        for (size_t i = 0; i < results_len(spec); i++) {
            results[i] = field_value(study, trial, fields[i]);
        }
        count += optuna_trial_is_infeasible(trial) && !isnan(results[0])
                 && !(results_missed(spec, results) > 0);
    }
    if (count > 0) {
        import_report_note(report,
                           "warning: %zu trial%s the study's constraints, but no "
                           "constraint of this sweep, so %s as feasible",
                           count, count == 1 ? " violates" : "s violate",
                           count == 1 ? "it counts" : "they count");
    }
}

/* ---- rows ---- */

/* Hydra's Optuna sweeper names parameters as in overrides: `+drop` is the sweep's
 * `drop`. python/winnow/_names.py escapes the `+`. */
static void strip_override_signs(const struct space *space, json_t *params)
{
    static const char *const heads[] = { "_--2B", "_--2B-2B" };
    for (size_t i = 0; i < space->len * ARRAY_LEN(heads); i++) {
        const char *name = space->params[i / ARRAY_LEN(heads)].name;
        AUTO_FREE char *key = mem_printf("%s%s", heads[i % ARRAY_LEN(heads)], name);
        json_t *value = json_object_get(params, key);
        if (value != NULL && json_object_get(params, name) == NULL
            && space_find(space, key) < 0) {
            json_put(params, name, json_incref(value));
            json_object_del(params, key);
        }
    }
}

static void add_results(const struct sweep_spec *spec,
                        const struct field *fields,
                        struct points_file *file)
{
    for (size_t t = 0; t < list_len(file->study, "trials"); t++) {
        const json_t *trial = list_item(file->study, "trials", t);
        json_t *row = json_array_get(file->table.rows, t);
        json_t *metrics = json_object_get(row, "metrics");
        strip_override_signs(spec->space, json_object_get(row, "params"));
        for (size_t i = 0; i < results_len(spec); i++) {
            json_put_f64(metrics, results_at(spec, i)->metric,
                         field_value(file->study, trial, fields[i]));
        }
        json_put_f64(row, "value", field_value(file->study, trial, fields[0]));
    }
}

enum err_code import_study_results(const struct sweep_spec *spec,
                                   const struct import_source *source,
                                   struct points_file *file,
                                   json_t *report,
                                   struct err *err)
{
    const json_t *study = file->study;
    struct field fields[RESULTS_MAX] = { { .kind = FIELD_NONE } };
    for (size_t i = 0; i < list_len(study, "notes"); i++) {
        import_report_note(report, "%s",
                           json_string_value(list_item(study, "notes", i)));
    }
    for (size_t i = 0; i < objectives_len(spec); i++) {
        const struct objective *objective = results_at(spec, i);
        const char *chosen = i == 0 ? source->metric : NULL;
        if (match_objective(spec, study, chosen, i, &fields[i], err) != ERR_OK
            || check_direction(study, source, objective, fields[i], report, err)
                   != ERR_OK) {
            return ERR_INVALID;
        }
        note_match(study, objective->metric, fields[i], report);
    }
    for (size_t i = objectives_len(spec); i < results_len(spec); i++) {
        const char *metric = results_at(spec, i)->metric;
        size_t objective = find_objective(spec, metric);
        fields[i] =
            objective != SIZE_MAX ? fields[objective] : find_field(study, metric);
        if (objective == SIZE_MAX) {
            note_match(study, metric, fields[i], report);
        }
    }
    warn_of_infeasible(spec, study, fields, report);
    add_results(spec, fields, file);
    return ERR_OK;
}

/* ---- related tasks ---- */

void study_ranking_fini(struct study_ranking *ranking)
{
    for (size_t i = 0; i < ranking->names_len; i++) {
        mem_free(ranking->names[i]);
    }
}

static struct objective
ranked_by(struct study_ranking *ranking, const char *metric, enum goal goal)
{
    char *name = mem_strdup(metric);
    ranking->names[ranking->names_len++] = name;
    return (struct objective){ .metric = name, .goal = goal, .read = READ_LAST };
}

enum err_code import_study_ranking(const json_t *study,
                                   const struct import_source *source,
                                   struct study_ranking *ranking,
                                   struct sweep_spec *view,
                                   struct err *err)
{
    size_t objectives = source->has_goal ? 1 : list_len(study, "objectives");
    size_t constraints = list_len(study, "constraints");
    if (objectives > OBJECTIVES_MAX || constraints > CONSTRAINTS_MAX) {
        return err_set(
            err, ERR_TOOBIG,
            "the study has %zu objectives and %zu constraints; at most %u and "
            "%u can be ranked",
            objectives, constraints, OBJECTIVES_MAX, CONSTRAINTS_MAX);
    }
    view->objective = ranked_by(
        ranking, source->metric != NULL ? source->metric : objective_name(study, 0),
        source->has_goal ? source->goal : objective_goal(study, 0));
    for (size_t i = 1; i < objectives; i++) {
        ranking->more[i - 1] =
            ranked_by(ranking, objective_name(study, i), objective_goal(study, i));
    }
    for (size_t i = 0; i < constraints; i++) {
        const char *name = json_string_value(list_item(study, "constraints", i));
        ranking->constraints[i] =
            (struct constraint){ .of = ranked_by(ranking, name, GOAL_MIN),
                                 .limits = -1 };
    }
    view->more = ranking->more;
    view->more_len = objectives - 1;
    view->constraints = ranking->constraints;
    view->constraints_len = constraints;
    return ERR_OK;
}
