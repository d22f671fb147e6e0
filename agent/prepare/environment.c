/* SPDX-License-Identifier: Apache-2.0 */
/* environment.c – what a ready environment means for the programs that run in it.
 * Owns its memory and its hold on the cache. Knows what the activation scripts of venv
 * and conda do. Does not know how it was built. */
#include "agent/prepare/environment.h"

#include "base/mem.h"

void environment_destroy(struct environment *env)
{
    if (env == NULL) {
        return;
    }
    cache_close(&env->entry);
    env_texts_fini(&env->variables);
    env_texts_fini(&env->link_targets);
    mem_free(env->prefix);
    mem_free(env->list);
    mem_free(env->program);
    mem_free(env->image);
    mem_free(env->path);
    mem_free(env->link_path);
    mem_free(env->link_target);
    mem_free(env);
}

static void set(struct env_texts *out, const char *name, const char *value)
{
    AUTO_FREE char *text = mem_printf("%s=%s", name, value);
    env_texts_add(out, text);
}

static void add_own(const struct environment *env, struct env_texts *out)
{
    for (size_t i = 0; i < env->variables.len; i++) {
        env_texts_add(out, env->variables.items[i]);
    }
}

void environment_variables(const struct environment *env,
                           const char *bin,
                           const char *path,
                           struct env_texts *out)
{
    AUTO_FREE char *full = env->kind == ENV_SYSTEM
                               ? mem_printf("%s:%s", bin, path)
                               : mem_printf("%s:%s/bin:%s", bin, env->prefix, path);
    set(out, "PATH", full);
    if (env->kind == ENV_SYSTEM) { /* the command's manager activates it */
        add_own(env, out);
        return;
    }
    env_texts_add(out, "PYTHONHOME");
    if (env->kind == ENV_CONDA) {
        set(out, "CONDA_PREFIX", env->prefix);
        set(out, "CONDA_DEFAULT_ENV", env->prefix);
        set(out, "CONDA_SHLVL", "1");
        env_texts_add(out, "VIRTUAL_ENV");
        add_own(env, out);
    } else {
        set(out, "VIRTUAL_ENV", env->prefix);
        env_texts_add(out, "CONDA_PREFIX");
        env_texts_add(out, "CONDA_DEFAULT_ENV");
        env_texts_add(out, "CONDA_SHLVL");
    }
}
