/* SPDX-License-Identifier: Apache-2.0 */
/* trial_preload.c – gives the attempts of a sweep with run.preload their launcher, or
 * records why they have none (docs/internals/preload.md). */
#include "agent/agent_internal.h"

#include "agent/prepare/environment.h"
#include "base/sys/fsx.h"
#include "core/spec/python_command.h"
#include "core/spec/sweep_spec.h"
#include "package/python_code.h"

/* Below WINNOW_TMP; written by python/winnow/_preload/checker.py. */
#define RESTART_FILE "winnow-restart"

static bool is_in_container(const struct trial *trial)
{
    const struct environment *env = trial->prepared->env;
    return env != NULL && env_is_container(env->kind);
}

const char *trial_preload_launcher(struct trial *trial)
{
    struct sweep_file *sweep = trial->sweep;
    if (!sweep->preload || is_in_container(trial)) {
        return NULL;
    }
    /* Each time, because the user or a cleaner of scratch space may remove the files.
     */
    AUTO_FREE char *packages = NULL;
    mem_free(mem_take(&sweep->launcher));
    if (python_code_unpack(&packages, NULL) == ERR_OK) {
        sweep->launcher = fsx_path_join(packages, "winnow/_preload");
    }
    return sweep->launcher;
}

struct preload_key trial_preload_key(const struct trial *trial)
{
    return (struct preload_key){
        .sweep = trial->launch.has_launcher ? trial->sweep->sweep : 0,
        .gpu_mask = trial->gpu_mask,
        .cpus = trial->is_bound ? trial->bound : (struct cpu_set){ { 0 } },
    };
}

void trial_preload_report(struct trial *trial)
{
    if (!trial->sweep->preload || trial->launch.has_launcher) {
        return;
    }
    const char *reason = is_in_container(trial) ? "it runs in a container"
                         : trial->sweep->launcher == NULL
                             ? "winnow's Python packages cannot be written to the cache"
                             : "the command is not 'python SCRIPT', 'python -m MODULE' "
                               "or 'winnow script', or a plain 'uv run'";
    AUTO_FREE char *text = mem_printf("new interpreter: %s", reason);
    struct agent_event event = { .kind = AGENT_EV_NOTE,
                                 .serial = trial->serial,
                                 .as.note = { NOTE_TAG, TAG_PRELOAD, text } };
    agent_feed(trial->agent, &event);
}

char *trial_preload_restart_cause(const struct trial *trial)
{
    if (!trial->sweep->preload || trial->scratch == NULL) {
        return NULL;
    }
    AUTO_STRBUF struct strbuf reason = STRBUF_INIT(CAUSE_BYTES_MAX);
    AUTO_FREE char *path = fsx_path_join(trial->scratch->dir, RESTART_FILE);
    return fsx_read_file(path, &reason, NULL) == ERR_OK
               ? mem_printf("restarted in a new interpreter: %s", strbuf_cstr(&reason))
               : NULL;
}
