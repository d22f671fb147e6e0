/* SPDX-License-Identifier: Apache-2.0 */
/* python_command.h – recognises the commands to which `run.preload` applies. */
#ifndef CORE_SPEC_PYTHON_COMMAND_H
#define CORE_SPEC_PYTHON_COMMAND_H

#include <stddef.h>

/* How an attempt of a sweep with run.preload started, and why; a sentence. */
#define TAG_PRELOAD "winnow.preload"

/* python, python3.12, /venv/bin/pypy3 and the like. */
bool python_is_interpreter(const char *word);
bool script_is_notebook(const char *word);
/* A script or a notebook. */
bool script_is_file(const char *word);

struct python_command {
    size_t target;        /* index of the script, or of `-m` */
    bool has_interpreter; /* `winnow script` and `uv run` may leave it out */
    bool uses_uv;
};

/* True for `python SCRIPT`, `python -m MODULE`, `uv run`, `winnow script` and `winnow
 * with-python`, also after `env NAME=VALUE…`. */
bool python_command_parse(const char *const *words,
                          size_t len,
                          struct python_command *out);
/* The same for a sweep's command. */
struct command_template;
bool python_command_of(const struct command_template *command,
                       struct python_command *out);

#endif
