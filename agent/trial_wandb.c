/* SPDX-License-Identifier: Apache-2.0 */
/* trial_wandb.c – sets W&B's variables for a trial, and warns if its metrics could not
 * be read completely or in time. agent/follow/wandb_source.c reads them. */
#include "agent/internal.h"

#include "agent/agent_internal.h"
#include "agent/follow/follow.h"
#include "agent/prepare/environment.h"
#include "base/sys/fsx.h"
#include "core/spec/sweep_spec.h"
#include "metrics/state/state.h"

#define GUIDE " (see `winnow docs guides/frameworks`)"

enum wandb_warning {
    WARNING_NO_RUN,
    WARNING_BUFFERED,
    WARNING_DAMAGED,
    WARNING_FAILED,
    WARNING_WENT_BACK,
    WARNING_SEVERAL_RUNS,
    WARNING_ONLY_PRINTED
};

/* ---- variables ---- */

static const char *value_in_texts(const struct env_texts *entries, const char *name)
{
    for (size_t i = 0; i < entries->len; i++) {
        if (text_has_head(entries->items[i], name, '=')) {
            return entries->items[i] + strlen(name) + 1;
        }
    }
    return NULL;
}

static const char *value_of_agent(const struct trial_env *env, const char *name)
{
    for (size_t at = 0; at < env->block.len; at += strlen(env->block.ptr + at) + 1) {
        if (text_has_head(env->block.ptr + at, name, '=')) {
            return env->block.ptr + at + strlen(name) + 1;
        }
    }
    return NULL;
}

/* The value that the program would get without winnow's changes; NULL: none. */
static const char *user_value(const struct trial_env *env,
                              const struct trial_words *words,
                              const char *name)
{
    const struct environment *environment = words->environment;
    const char *own =
        environment != NULL ? value_in_texts(&environment->variables, name) : NULL;
    if (environment == NULL || !env_is_container(environment->kind)) {
        return own != NULL ? own : value_of_agent(env, name);
    }
    const struct env_docker *docker = &sweep_spec_env(words->spec)->docker;
    for (size_t i = 0; i < docker->variables_len; i++) {
        const struct env_variable *variable = &docker->variables[i];
        if (strcmp(variable->name, name) == 0) {
            own = variable->value != NULL ? variable->value : value_of_agent(env, name);
        }
    }
    return own;
}

static bool is_set(const char *value)
{
    return value != NULL && value[0] != '\0';
}

/* Replaces an earlier change of the variable, since getenv finds the first entry. */
static void set_variable(struct env_texts *changes, const char *name, const char *value)
{
    AUTO_FREE char *entry = mem_printf("%s=%s", name, value);
    env_texts_set(changes, entry);
}

void trial_add_python_hook(const struct trial_env *env,
                           const struct trial_words *words,
                           const char *dir,
                           struct env_texts *changes)
{
    const char *changed = value_in_texts(changes, "PYTHONPATH");
    const char *path = changed != NULL ? changed : user_value(env, words, "PYTHONPATH");
    AUTO_FREE char *both = is_set(path) ? mem_printf("%s:%s", dir, path) : NULL;
    set_variable(changes, "PYTHONPATH", both != NULL ? both : dir);
}

void trial_wandb_variables(const struct trial_env *env,
                           const struct trial_words *words,
                           struct env_texts *changes)
{
    bool reads = wandb_source_is_used(words->spec);
    if ((reads || words->spec->wandb != NULL)
        && !is_set(user_value(env, words, "WANDB_MODE"))) {
        set_variable(changes, "WANDB_MODE", "offline");
    }
    if (!reads) {
        return;
    }
    AUTO_FREE char *dir = fsx_path_join(words->tmp_dir, WANDB_SOURCE_DIR);
    if (!is_set(user_value(env, words, "WANDB_DIR"))) {
        set_variable(changes, "WANDB_DIR", dir);
    }
    trial_add_python_hook(env, words, dir, changes);
}

/* ---- reports ---- */

/* Warns in each attempt's log, and the agent's user once per sweep. Takes the text. */
static void warn_user(struct trial *trial, enum wandb_warning warning, char *text)
{
    unsigned bit = 1u << warning;
    if ((trial->sweep->wandb_warnings & bit) == 0) {
        trial->sweep->wandb_warnings |= bit;
        agent_tell(trial->agent, AGENT_NOTICE_TRIALS, text);
    }
    metric_names_remark(trial->names, text);
}

static void report_outcome(struct trial *trial, const struct wandb_outcome *outcome)
{
    /* A program that failed or was stopped may not have reached wandb.init. */
    bool succeeded = trial->end.exit_code == 0 && trial->end.signal == 0;
    if (!outcome->has_run && succeeded && !trial->stopping) {
        warn_user(
            trial, WARNING_NO_RUN,
            mem_strdup("no W&B run was found, so wandb.log was not read, and "
                       "wandb.config may have had its defaults: check that the program "
                       "calls wandb.init, that W&B is not disabled, and that the "
                       "command keeps $PYTHONPATH" GUIDE));
    }
    if (outcome->buffered) {
        warn_user(
            trial, WARNING_BUFFERED,
            mem_strdup("values of wandb.log were read from W&B's buffered files, "
                       "which delays early stopping and loses the last values of "
                       "a killed program: keep $PYTHONPATH in the command" GUIDE));
    }
    if (outcome->damaged) {
        warn_user(trial, WARNING_DAMAGED,
                  mem_strdup("later values of wandb.log are missing: a W&B record is "
                             "damaged or larger than 16 MiB"));
    }
    if (outcome->failed && succeeded && !trial->stopping) {
        warn_user(
            trial, WARNING_FAILED,
            mem_strdup("a W&B run ended as failed, but its trial counts as finished "
                       "because the program exited with status 0: call sys.exit(1) "
                       "after wandb.finish(exit_code=1)"));
    }
    if (outcome->went_back != NULL) {
        warn_user(
            trial, WARNING_WENT_BACK,
            mem_printf("'%s' was logged with a lower step= than before; W&B drops "
                       "such values, but winnow continues the curve with them: "
                       "log increasing steps",
                       outcome->went_back));
    }
    if (outcome->of_several_runs != NULL) {
        warn_user(trial, WARNING_SEVERAL_RUNS,
                  mem_printf("several W&B runs of one trial log '%s', and are joined "
                             "into one curve: to optimise their mean, log it under a "
                             "name of its own",
                             outcome->of_several_runs));
    }
    if (outcome->only_printed != NULL) {
        warn_user(
            trial, WARNING_ONLY_PRINTED,
            mem_printf("'%s' is printed but not logged to W&B, so it was read too "
                       "late for early stopping: use the name in wandb.log, or "
                       "set metrics: [output]",
                       outcome->only_printed));
    }
}

void trial_wandb_report(struct trial *trial)
{
    struct wandb_source *source = follow_wandb(trial->follow);
    struct wandb_param param;
    struct wandb_outcome outcome;
    while (source != NULL && wandb_source_take_param(source, &param)) {
        logged_param_check(trial, param.name, param.value);
        mem_free(param.name);
        mem_free(param.value);
    }
    if (source != NULL && wandb_source_take_outcome(source, &outcome)) {
        report_outcome(trial, &outcome);
    }
}
