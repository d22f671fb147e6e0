/* SPDX-License-Identifier: Apache-2.0 */
/* env_manager.h – uv, Poetry, pixi and PDM: programs that run a command in the
 * environment of the project around it. Each would take a working copy for a new
 * project. So the environment is prepared once elsewhere, and copies only use it.
 * Blocking; any thread. */
#ifndef AGENT_PREPARE_ENV_MANAGER_H
#define AGENT_PREPARE_ENV_MANAGER_H

#include "base/base.h"
#include "core/spec/environment.h"

/* Lists are separated by spaces. */
struct env_manager {
    const char *program;
    const char *manifests; /* one of them marks a project */
    const char *lock;
    const char *directory; /* in the project, with its environment */
    bool needs_link;       /* it looks nowhere else */

    /* Options of its command `run`: */
    const char *valued;    /* those with a value */
    const char *moving;    /* … that is the project, its manifest, or a place in it */
    const char *unrelated; /* those that do not choose the environment */
    const char *unmanaged; /* those with which it changes no project's environment */

    const char *install; /* a shell command; NULL: `run` installs */
    /* A shell command that installs the environments of the tasks in its arguments. */
    const char *install_tasks;
    const char *build;  /* NAME=VALUE, so that the environment is made in `directory` */
    const char *chosen; /* variables with which a user names another environment */
    const char *no_sync; /* NAME=VALUE, so that `run` changes nothing */
    const char *selects; /* a variable for the environment; may be NULL */
    const char *suffix;  /* of its value, after the environment's path */
};

/* A command's use of a manager. Zeroed: none. */
struct managed_project {
    const struct env_manager *manager;
    char *dir;              /* with the manifest; starts at the top, which is "" */
    struct env_texts query; /* arguments, with which it prints the PATH of a command */
    struct env_texts tasks; /* for install_tasks: each call's options and task */
    bool installs;          /* as `uv sync` does; the query then prints no PATH */
    bool needs_more;        /* the command may install more than the query does */
};

/* Looks in the command, and in the shell scripts or the Makefile that it names.
 * `workdir` may be NULL. */
struct managed_project managed_project_find(const char *top,
                                            const char *workdir,
                                            const struct env_texts *command);
void managed_project_fini(struct managed_project *project);
/* Whether it has the same manifest and lock file below both directories. */
bool managed_project_is_same(const struct managed_project *project,
                             const char *top,
                             const char *other);
/* Whether the file has inline metadata (PEP 723), or cannot be read. */
bool script_may_have_metadata(const char *path);

/* Splits a list of the table. */
void env_manager_add_list(const char *list, struct env_texts *out);
/* Adds what a copy's commands need, from the output of the query. `base` is the place
 * of relative paths there. */
void managed_project_add_variables(const struct managed_project *project,
                                   struct str output,
                                   const char *base,
                                   struct env_texts *out);
/* For a command whose use of a manager is unknown: keeps each from installing the copy
 * into an environment of this directory of the user's. */
void env_managers_protect(const char *dir, struct env_texts *out);

#endif
