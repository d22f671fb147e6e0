/* SPDX-License-Identifier: Apache-2.0 */
/* evaluations.c – starts and awaits the trials of a check. */
#include "serving/check/internal.h"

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
                                        .experiment = check->served.experiment };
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
    struct err cause = {};
    if (side->trial.sweep == NULL) {
        return ERR_OK;
    }
    enum err_code code =
        check->config.wait(check->config.ctx, side->trial.sweep, &cause);
    if (code == ERR_OK) {
        code = check_trial_end(check->config.where, &side->trial, &cause);
    }
    if (code != ERR_OK) {
        return err_set(err, code, "%s cannot be evaluated: %s", side->name, cause.msg);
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

enum err_code evaluations_run(struct check *check, bool is_remote, struct err *err)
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
