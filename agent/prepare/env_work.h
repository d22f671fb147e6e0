/* SPDX-License-Identifier: Apache-2.0 */
/* env_work.h – an environment while it is looked for and built; shared by
 * prepare_environment.c and the kinds of environments. */
#ifndef AGENT_PREPARE_ENV_WORK_H
#define AGENT_PREPARE_ENV_WORK_H

#include <uv.h>

#include "agent/prepare/env_manager.h"
#include "agent/prepare/env_recipe.h"
#include "agent/prepare/tool.h"
#include "base/sys/cache.h"
#include "base/vec.h"

struct environment;
struct preparation;

/* One program of the build. */
struct env_command {
    const char *name; /* for messages; static */
    struct env_texts words;
    const char *output; /* file for its output; NULL: the log */
};

struct env_work {
    struct preparation *prep;
    struct env_recipe recipe;
    char *program;            /* absolute: the interpreter, or conda */
    char *program_note;       /* its version, for people and the hash */
    struct cache_entry entry; /* fd -1: not open */
    char *prefix;             /* where the environment itself goes */
    struct tool tool;
    VEC(struct env_command) commands;
    size_t at;                     /* the running command */
    struct env_texts link_targets; /* APPTAINER: see env_apptainer_locate */
    char *command_dir;             /* NULL: that of the entry */
    struct env_texts variables;    /* for the commands */
    struct managed_project managed;
    /* private to env_managed.c: */
    char *original; /* the user's project, whose environment is used; NULL: none */
    bool may_sync;  /* it asks for the same as the trials' project */
    /* private to prepare_environment.c: */
    uv_work_t job; /* on the thread pool */
    void (*job_run)(struct env_work *work);
    void (*job_done)(struct env_work *work);
    bool in_job;
    struct err job_err;
    uint64_t bytes;     /* size of what was built */
    uint64_t log_given; /* of the build's log, to those who wait */
    int64_t deadline_ns;
    bool waited; /* for another agent that builds it */
    bool late;   /* killed at the deadline */
    /* private to env_python.c: */
    struct env_texts candidates;
    size_t candidate;
    int probe_fd;
    char *second_best; /* right but for the last number of its version */
    char *second_best_note;
    struct strbuf found; /* versions that are here, for the error */
};

/* One kind of environment. */
struct env_ops {
    /* Looks for the program that builds it; ends by env_program_found, perhaps at once.
     */
    void (*find)(struct env_work *work);
    /* Fills in the commands. */
    void (*commands)(struct env_work *work);
    /* Reads what the commands found out; NULL: nothing. */
    enum err_code (*take)(const struct env_work *work,
                          struct environment *env,
                          struct err *err);
    /* Is in the prefix of an intact environment in the cache. */
    const char *needed_file;
};
extern const struct env_ops env_python;
extern const struct env_ops env_conda;
extern const struct env_ops env_docker;
extern const struct env_ops env_apptainer;
extern const struct env_ops env_managed;

/* Takes nothing: program and program_note are set when code is ERR_OK. */
void env_program_found(struct env_work *work,
                       enum err_code code,
                       const struct err *err);

/* Reads ENV_VARIABLES_NAME, except for PATH. */
enum err_code env_take_variables(const struct env_work *work,
                                 struct environment *env,
                                 struct err *err);

/* APPTAINER: finds the image file and the targets of the project's links. Blocking. */
void env_apptainer_locate(struct env_work *work);

bool env_managed_may_apply(const struct preparation *prep);
/* Sets `managed` if the command's manager needs an environment prepared. Blocking. */
void env_managed_locate(struct env_work *work);

/* Adds a command of these words (NULL ends them) and gives it for more. */
struct env_command *
env_command_add(struct env_work *work, const char *name, const char *const *words);

#endif
