/* SPDX-License-Identifier: Apache-2.0 */
/* env_recipe.h – what an environment is made of: the files that a project names, read
 * and hashed. Two recipes with the same text give the same environment, on whatever
 * machine and from whatever folder. */
#ifndef AGENT_PREPARE_ENV_RECIPE_H
#define AGENT_PREPARE_ENV_RECIPE_H

#include "base/compiler.h"
#include "base/err.h"
#include "base/strbuf.h"
#include "core/spec/environment.h"

struct sweep_spec;

struct env_recipe {
    enum env_kind kind; /* never ENV_AUTO */
    char *from;         /* the file that says so, for people; NULL: the sweep file */
    struct strbuf text; /* everything that matters, without the machine's paths */
    char *version;      /* PYTHON: as asked for, or NULL */
    /* PYTHON: files for pip, to be read in the folder of the environment. */
    struct strbuf build;
    struct strbuf needed;
    struct strbuf constraints;
    struct env_texts sources; /* PYTHON: folders that stand there as src-0, src-1, … */
    struct env_texts links;   /* PYTHON: folders (absolute) and URLs of wheels */
    char *file;               /* CONDA, and an image file of APPTAINER: absolute */
    struct env_texts paths;   /* all files and directories that were read */
    bool is_external; /* it is outside the cache and may change, so it is inspected each
                         time */
    bool installs_project; /* it may lead to the project's directory, which it needs */
};

/* Name of the i-th source in the environment's folder. */
#define ENV_SOURCE_FORMAT "src-%zu"

/* Reads the project in `folder`. Errors name the file. Blocking; any thread. */
enum err_code env_recipe_read(const struct sweep_spec *spec,
                              const char *folder,
                              struct env_recipe *out,
                              struct err *err);
/* Zeroed structs are allowed. */
void env_recipe_fini(struct env_recipe *recipe);

#endif
