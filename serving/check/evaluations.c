/* SPDX-License-Identifier: Apache-2.0 */
/* evaluations.c – starts and awaits the trials of a check.
 *
 * Outdated agents cannot keep predictions, so they get no such trial. If there are no
 * others, the check starts again with the command that they support, which reports only
 * metrics. */
#include "serving/check/internal.h"

#include <math.h>

#include "serving/model/model.h"

enum err_code
evaluations_open_model(struct check *check, struct side *side, struct err *err)
{
    const char *params = check->config.options->params;
    if (side->folder.path != NULL) {
        return ERR_OK;
    }
    enum err_code code =
        model_folder_open(check->config.where, side->name, &side->folder, err);
    if (code == ERR_OK && params != NULL
        && request_check_params(&side->folder.model, str_from(params),
                                check->config.where->warn, err)
               != ERR_OK) {
        return err_wrap(err, "--params does not fit %s", side->name);
    }
    return code;
}

struct check_trial_config
evaluations_config(const struct check *check, const struct side *side, bool is_remote)
{
    return (struct check_trial_config){ .folder = &side->folder,
                                        .data = &check->data,
                                        .measure = &check->measure,
                                        .env = check->config.env,
                                        .is_remote = is_remote,
                                        .step = check->config.step,
                                        .experiment = check->served.experiment,
                                        .has_only_metrics = check->has_only_metrics };
}

static enum err_code
begin(struct check *check, bool is_remote, struct side *side, struct err *err)
{
    const struct check_trial_config config = evaluations_config(check, side, is_remote);
    return side->folder.path != NULL
               ? check_trial_begin(check->config.where, &config, &side->trial, err)
               : ERR_OK;
}

static enum err_code end(struct check *check, struct side *side, struct err *err)
{
    struct err cause = { 0 };
    if (side->trial.sweep == NULL) {
        return ERR_OK;
    }
    enum err_code code =
        check->config.wait(check->config.ctx, side->trial.sweep, &cause);
    if (code == ERR_OK) {
        code = check_trial_end(check->config.where, &side->trial, &cause);
    }
    if (code != ERR_OK) {
        return err_set(err, code, "%s cannot be evaluated%s: %s", side->name,
                       check->has_only_metrics ? " by an outdated agent" : "",
                       cause.msg);
    }
    side->run = mem_strdup(side->trial.run);
    return ERR_OK;
}

/* Nobody would read its result, so it must not remain to be resumed. That of a step
 * does remain, for the next call and for other callers. */
static void abandon(const struct check *check, const struct side *side)
{
    if (check->config.step == NULL && side->trial.sweep != NULL
        && side->trial.run == NULL) {
        workers_stop_sweep(check->config.where, side->trial.sweep,
                           "models check has ended");
    }
}

static enum err_code run_trials(struct check *check, bool is_remote, struct err *err)
{
    enum err_code code = begin(check, is_remote, &check->own, err);
    if (code == ERR_OK) {
        code = begin(check, is_remote, &check->other, err);
    }
    if (code == ERR_OK) {
        code = end(check, &check->own, err);
    }
    if (code == ERR_OK) {
        code = end(check, &check->other, err);
    }
    if (code != ERR_OK) {
        abandon(check, &check->own);
        abandon(check, &check->other);
    }
    return code;
}

/* ---- outdated agents ---- */

/* Whether the check needs nothing but the data and its label column. */
static bool suits_outdated_agents(const struct check *check)
{
    const struct measure_options *given = &check->config.options->measure;
    return check->config.step == NULL && check->config.served_ms == 0
           && json_array_size(check->data.options) == 0 && given->task == TASK_ANY
           && given->pos_label == NULL && given->classes == NULL
           && strcmp(check->data.label, HELD_OUT_NO_LABEL) != 0;
}

static void forget_trial(struct side *side)
{
    check_trial_fini(&side->trial);
    side->trial = (struct check_trial){ .sweep = NULL };
    mem_free(mem_take(&side->run));
}

enum err_code evaluations_run(struct check *check, bool is_remote, struct err *err)
{
    enum err_code code = run_trials(check, is_remote, err);
    if (code != ERR_VERSION || !suits_outdated_agents(check)) {
        return code;
    }
    check->has_only_metrics = true;
    forget_trial(&check->own);
    forget_trial(&check->other);
    /* Its earlier result is not comparable. */
    if (check->baseline == BASELINE_OTHER
        && evaluations_open_model(check, &check->other, err) != ERR_OK) {
        return err->code;
    }
    return run_trials(check, is_remote, err);
}

static enum err_code read_run(const struct where *where,
                              const char *run,
                              struct metrics *out,
                              struct err *err)
{
    AUTO_JSON json_t *shown = NULL;
    if (where_ask(where, "show", "ref", run, &shown, err) != ERR_OK) {
        return err->code;
    }
    const json_t *metrics = json_object_get(shown, "metrics");
    for (enum metric i = 0; i < METRIC_NR; i++) {
        if (json_f64_value(json_object_get(metrics, metric_name(i)), &out->values[i])
            != ERR_OK) {
            out->values[i] = (double)NAN;
            out->reasons[i] = "the agent is outdated; upgrade it";
        }
    }
    return ERR_OK;
}

enum err_code evaluations_read_metrics(struct check *check, struct err *err)
{
    struct measure_report *report = &check->report;
    struct side *sides[] = { &check->own, &check->other };
    report->warnings = json_array();
    json_push(report->warnings,
              json_utf8("the coordinator or its agents are outdated: each version was "
                        "measured separately, "
                        "with its own task and on the rows that it accepts, and no "
                        "reference for drift was stored; upgrade them"));
    for (size_t i = 0; i < ARRAY_LEN(sides) && sides[i]->run != NULL; i++) {
        struct metrics *metrics = &report->versions[i].metrics;
        if (read_run(check->config.where, sides[i]->run, metrics, err) != ERR_OK) {
            return err->code;
        }
        sides[i]->metrics = metrics;
        sides[i]->form = "unknown";
        if (workers_outdated_may_differ(&sides[i]->folder.model)) {
            AUTO_FREE char *text =
                mem_printf("an outdated agent may predict %s wrongly, especially from "
                           "category columns",
                           sides[i]->name);
            json_push(report->warnings, json_utf8(text));
        }
    }
    const double *own = report->versions[0].metrics.values;
    report->task = isnan(own[METRIC_ACCURACY]) ? TASK_REGRESSION : TASK_CLASSIFICATION;
    report->task_reason = "inferred by an outdated agent";
    report->measured_rows = (size_t)fmax(own[METRIC_ROWS] - own[METRIC_REJECTED], 0);
    return ERR_OK;
}
