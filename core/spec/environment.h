/* SPDX-License-Identifier: Apache-2.0 */
/* environment.h – what a trial's program needs around it: Python packages, a conda
 * environment, a container image, or nothing but the agent's own environment.
 *
 * Said by `project.env` of a sweep file or by the keys `python_env`, `conda_env` and
 * `docker_env` of an MLproject file. This is what was asked for; how it is built is the
 * agent's business (agent/prepare/environment.h). */
#ifndef CORE_SPEC_ENVIRONMENT_H
#define CORE_SPEC_ENVIRONMENT_H

#include <stddef.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/strbuf.h"

struct spec_item;

enum env_kind {
    ENV_AUTO,   /* what the project says, else what lies in it */
    ENV_SYSTEM, /* the agent's own */
    ENV_PYTHON,
    ENV_CONDA,
    ENV_DOCKER,
    ENV_APPTAINER,
    ENV_NR
};

/* The key of an MLproject file for it: "python_env", …; "auto", "system". */
const char *env_kind_name(enum env_kind kind);

static inline bool env_is_container(enum env_kind kind)
{
    return kind == ENV_DOCKER || kind == ENV_APPTAINER;
}

struct env_texts {
    char **items;
    size_t len;
};

/* The content of a python_env.yaml. */
struct env_python {
    char *version;           /* "3", "3.11" or "3.11.4"; NULL: any */
    struct env_texts build;  /* requirements that are installed first */
    struct env_texts needed; /* requirements; a line may be an option, as `-r FILE` */
};

struct env_mount {
    char *from; /* on the agent's machine; relative: to the project */
    char *to;   /* in the container; relative: to its working directory */
    bool read_only;
};

struct env_variable {
    char *name;
    char *value; /* NULL: that of the agent */
};

struct env_docker {
    char *image;
    struct env_mount *mounts;
    size_t mounts_len;
    struct env_variable *variables;
    size_t variables_len;
};

struct env_source {
    enum env_kind kind;
    char *file; /* PYTHON, CONDA: path in the project; NULL: `python` holds it */
    struct env_python python;
    struct env_docker docker; /* of either kind of container */
};

struct env_options {
    bool system_packages;        /* PYTHON: packages of the machine are seen too */
    bool offline;                /* nothing is fetched */
    struct env_texts find_links; /* PYTHON: folders of the project, or URLs */
    char *install; /* a shell command for uv and its like; NULL: their default */
    int64_t time_limit_ms; /* for building it */
};
#define ENV_TIME_LIMIT_MS_DEFAULT ((int64_t)30 * 60 * 1000)

/* Zeroed structs are allowed everywhere. */
void env_source_fini(struct env_source *source);
void env_python_fini(struct env_python *python);
void env_options_fini(struct env_options *options);
void env_texts_add(struct env_texts *texts, const char *text);
/* Adds NAME=VALUE, or replaces the entry with that name. */
void env_texts_set(struct env_texts *texts, const char *entry);
void env_texts_fini(struct env_texts *texts);

/* ---- reading; errors carry file:line:col ---- */

/* `project.env` of a sweep file. Fills in the defaults first. */
void env_read(struct spec_item item,
              struct env_source *source,
              struct env_options *options);

/* The keys of an MLproject file; ENV_AUTO when it has none of them. */
void env_read_mlproject(struct spec_item root, struct env_source *source);

/* A python_env.yaml. */
enum err_code env_parse_python(const char *text,
                               size_t len,
                               const char *source,
                               struct env_python *out,
                               struct err *err);

/* A conda.yaml: checks that it is one, and adds the lines of its pip section to `pip`,
 * which may be NULL. conda reads the rest. */
enum err_code env_parse_conda(const char *text,
                              size_t len,
                              const char *source,
                              struct env_texts *pip,
                              struct err *err);

/* ---- writing ---- */

/* Appends the value of `project.env`, on one line of YAML. */
void env_print(const struct env_source *source,
               const struct env_options *options,
               struct strbuf *out);

bool env_source_eq(const struct env_source *a, const struct env_source *b);

#endif
