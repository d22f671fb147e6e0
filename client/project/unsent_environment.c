/* SPDX-License-Identifier: Apache-2.0 */
/* unsent_environment.c – warns that a pool's hosts will not get the active environment.
 */
#include "client/project/shell_environment.h"

#include "agent/prepare/env_recipe.h"
#include "agent/prepare/programs.h"
#include "analysis/checks/checks.h"
#include "base/sys/fsx.h"
#include "client/project/spec_file.h"
#include "coordinator/pool_program.h"
#include "core/spec/pool_spec.h"
#include "core/spec/python_command.h"

/* Of the command together with its scripts, which may name each other. */
#define TEXT_BYTES_MAX ((size_t)256 * 1024)

/* ---- the command ---- */

static bool is_in_environment(const char *word, const char *prefix)
{
    AUTO_FREE char *bin = fsx_path_join(prefix, "bin");
    AUTO_FREE char *program =
        strchr(word, '/') == NULL ? program_find(bin, word) : NULL;
    return program != NULL;
}

/* A shell script, or the first line of another executable. */
static void add_script(const char *directory, const char *word, struct strbuf *text)
{
    AUTO_FREE char *path = fsx_path_join(directory, word);
    AUTO_STRBUF struct strbuf script = STRBUF_INIT(TEXT_BYTES_MAX);
    bool is_shell = str_ends(str_from(word), STR_LIT(".sh"));
    bool is_run = str_starts(str_from(word), STR_LIT("./"));
    if ((is_shell || is_run) && fsx_read_file(path, &script, NULL) == ERR_OK) {
        const char *lines = strbuf_cstr(&script);
        size_t len = is_shell ? script.len : lines[0] == '#' ? strcspn(lines, "\n") : 0;
        strbuf_addf(text, "\n%.*s", (int)len, lines);
    }
}

/* Whether it runs a program of the environment, and does not choose one itself. Any
 * other program than Python counts only at the start of a line, since arguments may
 * have the same names. */
static bool uses_environment(const struct command_template *command,
                             const char *directory,
                             const char *prefix)
{
    static const char managers[] = "uv poetry pixi pdm pipenv hatch conda mamba "
                                   "micromamba docker apptainer singularity activate";
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(TEXT_BYTES_MAX);
    AUTO_FREE char *words = command_usage_text(command);
    bool uses = false;
    strbuf_adds(&text, words);
    for (size_t at = 0; at < text.len;) {
        AUTO_FREE char *line = mem_strndup(text.ptr + at, strcspn(text.ptr + at, "\n"));
        bool is_comment = line[strspn(line, " \t")] == '#' && line[1] != '!';
        struct str rest = str_from(is_comment ? "" : line);
        struct str token;
        at += strlen(line) + 1;
        for (size_t i = 0; command_usage_next_token(&rest, &token); i++) {
            AUTO_FREE char *word = mem_strndup(token.ptr, token.len);
            if (str_list_has(str_from(managers), ' ', text_base_name(word))) {
                return false;
            }
            uses |= (i == 0 || python_is_interpreter(word))
                    && is_in_environment(word, prefix);
            add_script(directory, word, &text);
        }
    }
    return uses;
}

static bool declares_environment(const struct sweep_spec *spec, const char *directory)
{
    struct env_recipe recipe;
    if (spec->project.env.kind != ENV_AUTO
        || env_recipe_read(spec, directory, &recipe, NULL) != ERR_OK) {
        return true;
    }
    bool declares = recipe.kind != ENV_SYSTEM;
    env_recipe_fini(&recipe);
    return declares;
}

/* ---- the warning ---- */

static bool needs_environment(const struct pool_spec *pool)
{
    bool has_own = pool->before != NULL;
    for (size_t i = 0; i < pool->options_len; i++) {
        has_own |= str_eq_nocase_c(str_from(pool->options[i].name), "image");
    }
    return !has_own && !pool_program_has(pool, POOL_SHARES_FILES);
}

static char *find_remedy(const struct project_source *project, const char *prefix)
{
    static const char *const managers[] = { "uv", "poetry", "pixi", "pdm" };
    static const char *const conda_files[] = { "environment.yml", "environment.yaml",
                                               "conda.yaml" };
    for (size_t i = 0; i < ARRAY_LEN(managers); i++) {
        AUTO_FREE char *here = mem_printf("%s/%s.lock", project->folder, managers[i]);
        AUTO_FREE char *top = mem_printf("%s/%s.lock", project->root, managers[i]);
        if (fsx_exists(here) || fsx_exists(top)) {
            return mem_printf("start the command with `%s run`", managers[i]);
        }
    }
    AUTO_FREE char *conda_meta = fsx_path_join(prefix, "conda-meta");
    AUTO_FREE char *requirements = fsx_path_join(project->folder, "requirements.txt");
    bool is_listed = fsx_exists(requirements);
    for (size_t i = 0; i < ARRAY_LEN(conda_files); i++) {
        AUTO_FREE char *path = fsx_path_join(project->folder, conda_files[i]);
        if (fsx_exists(path) && (!is_listed || fsx_exists(conda_meta))) {
            return mem_printf("set project.env to `{conda_env: %s}`", conda_files[i]);
        }
    }
    return mem_printf(
        "%sset project.env to `{python_env: {dependencies: [-r requirements.txt]}}`",
        is_listed ? "" : "list its packages in requirements.txt, and ");
}

bool shell_environment_warn_unsent(const struct spec_file *file,
                                   const struct sweep_spec *spec,
                                   const char *pool_text,
                                   warn_fn *warn)
{
    const char *prefix = shell_environment_chosen();
    const char *directory = file->project.folder;
    AUTO_POOL_SPEC struct pool_spec *given = NULL;
    const struct pool_spec *pool = NULL;
    if (prefix == NULL || directory == NULL || spec->command == NULL) {
        return false;
    }
    if (pool_text != NULL && pool_spec_parse(pool_text, "pool", &given, NULL) == ERR_OK
        && needs_environment(given)) {
        pool = given;
    }
    for (size_t i = 0; pool == NULL && i < spec->pools_len; i++) {
        pool = needs_environment(spec->pools[i]) ? spec->pools[i] : NULL;
    }
    if (pool != NULL && uses_environment(spec->command, directory, prefix)
        && !declares_environment(spec, directory)) {
        AUTO_FREE char *remedy = find_remedy(&file->project, prefix);
        warn("warning: the hosts of pool '%s' do not get the active environment '%s': "
             "%s; if they have the packages, set project.env to `system`",
             pool->name, prefix, remedy);
        return true;
    }
    return false;
}
