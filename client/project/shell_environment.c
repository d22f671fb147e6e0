/* SPDX-License-Identifier: Apache-2.0 */
/* shell_environment.c – records, compares and restores the user's environment. */
#include "client/project/shell_environment.h"

#include <unistd.h>

#include "agent/prepare/programs.h"
#include "base/json_reader.h"
#include "base/sys/environ.h"
#include "base/sys/fsx.h"
#include "core/spec/pool_spec.h"
#include "core/spec/sweep_spec.h"
#include "package/python_code.h"
#include "store/home_place.h"

#define RECORDS_DIR "environments"

/* The variable that names the active environment; a venv may be active inside conda. */
static const char *prefix_variable(void)
{
    return environ_nonempty("VIRTUAL_ENV") != NULL ? "VIRTUAL_ENV" : "CONDA_PREFIX";
}

static const char *active_prefix(void)
{
    return environ_nonempty(prefix_variable());
}

/* Conda activates its base environment at every login, and the `activate` script of a
 * moved venv still names its old directory. */
const char *shell_environment_chosen(void)
{
    bool is_chosen = active_prefix() != NULL && fsx_is_dir(active_prefix())
                     && (environ_nonempty("VIRTUAL_ENV") != NULL
                         || strcmp(environ_or("CONDA_DEFAULT_ENV", ""), "base") != 0);
    return is_chosen ? active_prefix() : NULL;
}

/* Owned; NULL unless the word is found in PATH. */
static char *resolve_program(const char *word)
{
    return word != NULL && strchr(word, '/') == NULL
               ? program_find(environ_or("PATH", NULL), word)
               : NULL;
}

/* ---- the record ---- */

static char *record_path(const char *home, const char *key)
{
    return mem_printf("%s/" RECORDS_DIR "/%s", home, key);
}

/* Replaces the field's paths, separated by colons, that have moved with the project. */
static void follow_project(json_t *record, const char *field, const char *root)
{
    AUTO_STRBUF struct strbuf paths = STRBUF_INIT(JSON_BYTES_MAX);
    const char *former = json_str(record, "root");
    if (former == NULL || root == NULL || json_str(record, field) == NULL) {
        return;
    }
    struct str rest = str_from(json_str(record, field));
    for (struct str part; str_split_next(&rest, ':', &part);) {
        AUTO_FREE char *path = mem_strndup(part.ptr, part.len);
        bool is_inside = strcmp(path, former) == 0 || text_has_head(path, former, '/');
        bool has_moved = is_inside && !fsx_exists(path);
        strbuf_addf(&paths, "%s%s%s", has_moved ? root : "",
                    has_moved ? path + strlen(former) : path,
                    rest.ptr != NULL ? ":" : "");
    }
    json_put_str(record, field, strbuf_cstr(&paths));
}

static json_t *read_record(const char *home, const char *key)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(JSON_BYTES_MAX);
    AUTO_FREE char *path = record_path(home, key);
    AUTO_FREE char *root = home_project_root(home);
    json_t *record = NULL;
    if (fsx_read_file(path, &text, NULL) != ERR_OK
        || json_parse(strbuf_cstr(&text), text.len, &record, NULL) != ERR_OK) {
        return NULL;
    }
    follow_project(record, "prefix", root);
    follow_project(record, "program", root);
    follow_project(record, "python_path", root);
    return record;
}

static bool sets_up_environment(const struct sweep_spec *spec, const char *pool_text)
{
    AUTO_POOL_SPEC struct pool_spec *pool = NULL;
    bool has_before = pool_text != NULL
                      && pool_spec_parse(pool_text, "pool", &pool, NULL) == ERR_OK
                      && pool->before != NULL;
    if (spec == NULL) {
        return has_before;
    }
    for (size_t i = 0; i < spec->pools_len; i++) {
        has_before = has_before || spec->pools[i]->before != NULL;
    }
    enum env_kind kind = sweep_spec_env(spec)->kind;
    return has_before || (kind != ENV_AUTO && kind != ENV_SYSTEM);
}

void shell_environment_record(const char *home,
                              const char *key,
                              const struct sweep_spec *spec,
                              const char *pool)
{
    AUTO_FREE char *dir = fsx_path_join(home, RECORDS_DIR);
    AUTO_FREE char *path = record_path(home, key);
    if (fsx_exists(path) || sets_up_environment(spec, pool)
        || fsx_mkdirs(dir, 0700, NULL) != ERR_OK) {
        return;
    }
    const char *word =
        spec != NULL && spec->command != NULL ? command_word(spec->command, 0) : NULL;
    AUTO_FREE char *program = resolve_program(word);
    AUTO_FREE char *root = home_project_root(home);
    AUTO_JSON json_t *record = json_object_with("variable", prefix_variable());
    json_put_optional(record, "root", root);
    json_put_optional(record, "prefix", active_prefix());
    json_put_optional(record, "word", word);
    json_put_optional(record, "program", program);
    json_put_optional(record, "python_path", environ_nonempty("PYTHONPATH"));
    AUTO_FREE char *text = json_dump_line(record);
    IGNORE_ERR(fsx_write_atomic(path, text, strlen(text), 0600, NULL),
               "then nothing is compared");
}

void shell_environment_forget(const char *home, const char *key)
{
    AUTO_FREE char *path = record_path(home, key);
    unlink(path);
}

/* ---- continuing ---- */

static void set_variable(const char *name, const char *value)
{
    /* No other thread is running. NOLINTNEXTLINE(concurrency-mt-unsafe) */
    IGNORE_ERR(setenv(name, value, 1), "the comparison then reports the difference");
}

void shell_environment_restore(const char *home, const char *key, warn_fn *warn)
{
    AUTO_JSON json_t *record = read_record(home, key);
    const char *prefix = json_str(record, "prefix");
    const char *python_path = json_str(record, "python_path");
    if (python_path != NULL && environ_nonempty("PYTHONPATH") == NULL) {
        set_variable("PYTHONPATH", python_path);
        const char *own = python_code_user_path(python_path);
        if (own[0] != '\0') {
            warn("using PYTHONPATH=%s, as the earlier trials did", own);
        }
    }
    if (prefix == NULL || shell_environment_chosen() != NULL
        || strcmp(prefix, text_or(active_prefix(), "")) == 0) {
        return;
    }
    AUTO_FREE char *bin = fsx_path_join(prefix, "bin");
    if (fsx_is_dir(bin)) {
        AUTO_FREE char *path = mem_printf("%s:%s", bin, environ_or("PATH", "/usr/bin"));
        set_variable("PATH", path);
        set_variable(json_text(record, "variable"), prefix);
        warn("using the environment '%s', as the earlier trials did", prefix);
    }
}

char *shell_environment_warning(const char *home, const char *key)
{
    AUTO_JSON json_t *record = read_record(home, key);
    AUTO_FREE char *program = resolve_program(json_str(record, "word"));
    const char *then = json_str(record, "program");
    const char *now = program;
    const char *kind = "program";
    if (then == NULL || strcmp(then, text_or(now, "")) == 0) {
        then = json_str(record, "prefix");
        now = active_prefix();
        kind = "environment";
    }
    if (then == NULL || strcmp(then, text_or(now, "")) == 0) {
        return NULL;
    }
    return mem_printf("earlier trials used the %s '%s', but later ones get %s%s%s; "
                      "activate the earlier one to keep the results comparable",
                      kind, then, now != NULL ? "'" : "", text_or(now, "none"),
                      now != NULL ? "'" : "");
}
