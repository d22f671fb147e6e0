/* SPDX-License-Identifier: Apache-2.0 */
/* env_conda.c – builds an environment with whichever of conda's programs is here.
 * Owns nothing. Knows their command lines. Does not know what is in a conda.yaml. */
#include <string.h>

#include "agent/prepare/env_work.h"
#include "agent/prepare/environment.h"
#include "agent/prepare/prepare.h"
#include "agent/prepare/programs.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/sys/fsx.h"

static const char *const programs[] = { "mamba", "conda", "micromamba" };

/* Packages may set variables when their environment is activated, in scripts for a
 * shell. They run once, here; what is new afterwards is printed. */
static const char activate[] =
    "export CONDA_PREFIX=\"$1\" PATH=\"$1/bin:$PATH\"\n"
    "declare -A before\n"
    "while IFS= read -r -d '' one; do before[$one]=1; done < <(env -0)\n"
    "for script in \"$1\"/etc/conda/activate.d/*.sh; do\n"
    "    [ -e \"$script\" ] && . \"$script\" >&2\n"
    "done\n"
    "while IFS= read -r -d '' one; do\n"
    "    [ -n \"${before[$one]}\" ] || printf '%s\\0' \"$one\"\n"
    "done < <(env -0)\n";

static void conda_find(struct env_work *work)
{
    struct err err = {};
    const char *path = work->prep->preparer->host.path;
    for (size_t i = 0; i < ARRAY_LEN(programs); i++) {
        work->program = program_find(path, programs[i]);
        if (work->program != NULL) {
            work->program_note = mem_strdup("conda");
            env_program_found(work, ERR_OK, &err);
            return;
        }
    }
    (void)err_set(&err, ERR_NOTFOUND,
                  "%s needs conda, mamba or micromamba, but none of them is on PATH "
                  "(project.env: system does without)",
                  work->recipe.from);
    env_program_found(work, err.code, &err);
}

static void conda_commands(struct env_work *work)
{
    bool micro = strstr(work->program, "micromamba") != NULL;
    const char *large_words[] = { work->program,     "env",        "create",
                                  "--prefix",        work->prefix, "--file",
                                  work->recipe.file, NULL };
    const char *micro_words[] = { work->program,     "create",     "--yes",
                                  "--prefix",        work->prefix, "--file",
                                  work->recipe.file, NULL };
    const char *list[] = { work->program, "list", "--prefix", work->prefix, NULL };
    env_command_add(work, "conda env create", micro ? micro_words : large_words);
    const char *variables[] = {
        "/bin/bash", "-c", activate, "bash", work->prefix, NULL
    };
    env_command_add(work, "conda list", list)->output = ENV_PACKAGES_NAME;
    env_command_add(work, "conda activate", variables)->output = ENV_VARIABLES_NAME;
}

enum err_code env_take_variables(const struct env_work *work,
                                 struct environment *env,
                                 struct err *err)
{
    AUTO_FREE char *path = fsx_path_join(work->entry.dir, ENV_VARIABLES_NAME);
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(YAML_BYTES_MAX);
    enum err_code code = fsx_read_file(path, &text, err);
    for (size_t at = 0; code == ERR_OK && at < text.len;
         at += strlen(text.ptr + at) + 1) {
        const char *entry = text.ptr + at;
        bool own = strncmp(entry, "PATH=", 5) == 0 || strncmp(entry, "_=", 2) == 0;
        if (!own && strchr(entry, '=') != NULL) {
            env_texts_add(&env->variables, entry);
        }
    }
    return code;
}

const struct env_ops env_conda = { .find = conda_find,
                                   .commands = conda_commands,
                                   .take = env_take_variables,
                                   .needed_file = "bin" };
