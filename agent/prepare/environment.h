/* SPDX-License-Identifier: Apache-2.0 */
/* environment.h – an environment on this machine, ready for trials.
 *
 * Made by prepare_environment.c (a step of agent/prepare/prepare.h): once per machine
 * and content, in CACHE/envs/<half of its hash>. Whoever holds it keeps the cache from
 * removing it. */
#ifndef AGENT_PREPARE_ENVIRONMENT_H
#define AGENT_PREPARE_ENVIRONMENT_H

#include "base/sys/cache.h"
#include "core/spec/environment.h"
#include "package/blob.h"

/* Folder of the cache, and what lies in that of an environment. */
#define ENV_CACHE_KIND    "envs"
#define ENV_PREFIX_NAME   "env"
#define ENV_PROJECT_NAME  "project" /* a copy of the package that it has installed */
#define ENV_PACKAGES_NAME "packages.txt"
/* What the packages' own activation scripts set: NAME=VALUE, each with a NUL behind it.
 */
#define ENV_VARIABLES_NAME "variables"

/* As whom a container works, so that what it writes to folders of this machine is the
 * agent's user's. */
enum container_user {
    CONTAINER_USER_SAME,     /* who we are here is who we are there */
    CONTAINER_USER_ROOT,     /* Docker without root: its root is who runs it */
    CONTAINER_USER_REMAPPED, /* Docker maps users, unless the container has it not */
    CONTAINER_USER_KEPT      /* podman without root maps us to ourselves if asked */
};

struct environment {
    enum env_kind kind;    /* never AUTO; SYSTEM: that of a manager (env_manager.h) */
    struct blob_hash hash; /* of all that it is made of */
    struct blob_hash packages; /* of the list of what was installed */
    char *list;   /* that list: a file, which may go with the cache; or NULL */
    char *prefix; /* its directory in the cache, as VIRTUAL_ENV or CONDA_PREFIX say;
                     NULL: an image that is kept elsewhere */
    struct env_texts variables;    /* of conda packages, the image or the manager */
    struct cache_entry entry;      /* holds it */
    bool has_project_copy;         /* editable installs lead to ENV_PROJECT_NAME */
    char *link_path, *link_target; /* as in copy_source */
    const char *installed_by;      /* a manager, unless it is the user's own; static */
    /* Containers: */
    char *program; /* of the engine's client */
    bool podman;   /* the engine, whatever the name of its client */
    enum container_user user;
    char *image;                   /* DOCKER: its id; APPTAINER: its path */
    char *path;                    /* DOCKER: PATH in it */
    struct env_texts link_targets; /* APPTAINER: of links that leave the project */
};

/* NULL allowed. */
void environment_destroy(struct environment *env);

/* Except for containers: what activating it does to variables: `NAME=VALUE` sets,
 * `NAME` unsets. The winnow folder `bin` stays first in PATH. */
void environment_variables(const struct environment *env,
                           const char *bin,
                           const char *path,
                           struct env_texts *out);

#endif
