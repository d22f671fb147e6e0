/* SPDX-License-Identifier: Apache-2.0 */
/* env_manager.c – the table of managers, and finding one in a command. */
#include "agent/prepare/env_manager.h"

#include "base/limits.h"
#include "base/sys/fsx.h"
#include "core/spec/project_path.h"
#include "core/spec/python_command.h"
#include "package/blob.h"
#include "package/package.h"

#define SCRIPT_BYTES_MAX ((size_t)1 << 20)
/* Scripts may name each other, and themselves. */
#define SCRIPTS_MAX 16
#define SEPARATORS  " \t\r\\\"';&|()"

/* A task may belong to any environment, and depend on tasks of others. Only a dry run
 * names them, in its messages, and it installs nothing. It fails without the arguments
 * that the task requires. */
static const char pixi_install_tasks[] =
    "set -f; export PIXI_FROZEN=true PIXI_COLOR=never\n"
    "dry_run() {\n"
    "  case $call in *[{$]*) return 1 ;; esac\n"
    "  until plan=$(\"$0\" run --dry-run $call \"$@\" 2>&1); do\n"
    "    [ $# -lt 8 ] && set -- \"$@\" 1 || return\n"
    "  done\n"
    "}\n"
    "for call; do\n"
    "  dry_run || [ -n \"$PIXI_NO_INSTALL\" ] || exec \"$0\" install --all\n"
    "  for name in $(printf '%s\\n' \"$plan\" |\n"
    "      sed -n 's/^[^(]*Pixi task ([^)]* in \\([a-z0-9-]*\\)).*/\\1/p' | sort -u); "
    "do\n"
    "    \"$0\" run -e \"$name\" printenv PATH >/dev/null || exit\n"
    "  done\n"
    "done";

static const struct env_manager managers[] = {
    { "uv", "pyproject.toml", "uv.lock", ".venv",
      .valued =
          "--extra --no-extra --group --no-group --only-group --package -p --python "
          "--env-file -w --with --with-editable --with-requirements --index "
          "--default-index -i --index-url --extra-index-url -f --find-links "
          "--index-strategy --keyring-provider -P --upgrade-package --resolution "
          "--prerelease --exclude-newer --reinstall-package --refresh-package "
          "--link-mode -C --config-setting --no-build-isolation-package "
          "--no-build-package --no-binary-package --cache-dir --config-file "
          "--color --allow-insecure-host --python-platform --no-install-package",
      .moving = "--project --directory",
      .unrelated =
          "-m --module --env-file -w --with --with-editable --with-requirements",
      .unmanaged = "-s --script --isolated --no-project --no-sync",
      .build = "UV_PROJECT_ENVIRONMENT=.venv", .chosen = "UV_NO_SYNC",
      .no_sync = "UV_NO_SYNC=1", .selects = "UV_PROJECT_ENVIRONMENT" },
    { "poetry", "pyproject.toml", "poetry.lock", ".venv",
      .moving = "-C --directory -P --project",
      /* The first fails for a project that is no package. */
      .install = "\"$0\" install -n || \"$0\" install -n --no-root",
      .build = "POETRY_VIRTUALENVS_IN_PROJECT=true",
      .chosen = "VIRTUAL_ENV CONDA_DEFAULT_ENV POETRY_VIRTUALENVS_CREATE",
      .selects = "VIRTUAL_ENV" },
    { "pixi", "pixi.toml pyproject.toml", "pixi.lock", ".pixi", .needs_link = true,
      .valued = "-e --environment --color --auth-file --concurrent-downloads "
                "--concurrent-solves --pypi-keyring-provider",
      .moving = "-m --manifest-path", .unrelated = "--clean-env -q --quiet",
      .install_tasks = pixi_install_tasks,
      .unmanaged = "--no-install --as-is -w --workspace", .chosen = "PIXI_NO_INSTALL",
      .no_sync = "PIXI_NO_INSTALL=true PIXI_FROZEN=true" },
    { "pdm", "pyproject.toml", "pdm.lock", ".venv",
      .valued = "--venv -k --skip -c --config", .moving = "-p --project",
      .unmanaged = "-g --global", .install = "\"$0\" install",
      .build = "PDM_VENV_IN_PROJECT=true PDM_IGNORE_SAVED_PYTHON=true",
      .chosen = "VIRTUAL_ENV CONDA_DEFAULT_ENV PDM_PYTHON", .selects = "PDM_PYTHON",
      .suffix = "/bin/python" },
};

static bool list_has(const char *list, const char *word)
{
    return list != NULL && str_list_has(str_from(list), ' ', word);
}

void env_manager_add_list(const char *list, struct env_texts *out)
{
    struct str rest = str_from(list);
    for (struct str word; str_split_next(&rest, ' ', &word);) {
        AUTO_FREE char *text = mem_strndup(word.ptr, word.len);
        env_texts_add(out, text);
    }
}

static bool has_entry(const char *top, const char *dir, const char *name)
{
    AUTO_FREE char *path = mem_printf("%s/%s/%s", top, dir, name);
    return fsx_exists(path);
}

bool script_may_have_metadata(const char *path)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(SCRIPT_BYTES_MAX);
    return fsx_read_file(path, &text, NULL) != ERR_OK
           || strstr(strbuf_cstr(&text), "# /// script") != NULL;
}

/* ---- one call of a manager ---- */

struct call {
    const struct env_texts *words;
    size_t at;
    const char *top;
    char *dir; /* where the project is looked for; may leave `top` */
    struct managed_project found;
};

static void move_to(struct call *call, const char *path)
{
    AUTO_FREE char *from = call->dir;
    AUTO_FREE char *to = mem_printf("%s/", path);
    call->dir = project_path_from_top(from, to);
    for (size_t len = strlen(call->dir); len > 1 && call->dir[len - 1] == '/'; len--) {
        call->dir[len - 1] = '\0';
    }
}

/* False if the call leaves the project's environment alone, or only a trial knows
 * which it is. */
static bool read_options(struct call *call)
{
    const struct env_manager *manager = call->found.manager;
    char *const *words = call->words->items;
    for (; call->at < call->words->len && words[call->at][0] == '-'; call->at++) {
        const char *word = words[call->at];
        AUTO_FREE char *name = mem_strndup(word, strcspn(word, "="));
        bool moves = list_has(manager->moving, name);
        bool takes_next = (moves || list_has(manager->valued, name))
                          && strchr(word, '=') == NULL
                          && call->at + 1 < call->words->len;
        const char *value = takes_next ? words[++call->at] : strchr(word, '=');
        value += value != NULL && !takes_next ? 1 : 0;
        if (list_has(manager->unrelated, name) || strcmp(word, "--") == 0) {
            continue;
        }
        if (list_has(manager->unmanaged, name)
            || strpbrk(text_or(value, ""), "{$") != NULL) {
            return false;
        }
        if (moves) {
            move_to(call, text_or(value, "."));
            continue;
        }
        env_texts_add(&call->found.query, word);
        if (takes_next) {
            env_texts_add(&call->found.query, value);
        }
    }
    return true;
}

/* Managers look upwards. So does this, but only within the project. */
static bool find_manifest(struct call *call)
{
    struct env_texts names = {};
    bool found = false;
    env_manager_add_list(call->found.manager->manifests, &names);
    while (!found && (call->dir[0] == '\0' || str_is_inner_path(str_from(call->dir)))) {
        for (size_t i = 0; i < names.len; i++) {
            found |= has_entry(call->top, call->dir, names.items[i]);
        }
        if (found || call->dir[0] == '\0') {
            break;
        }
        call->dir[text_or(strrchr(call->dir, '/'), call->dir) - call->dir] = '\0';
    }
    env_texts_fini(&names);
    return found;
}

/* Each trial then installs for itself, so nothing is prepared. */
static bool read_install(struct call *call)
{
    call->found.installs = true;
    call->at++;
    IGNORE_ERR(read_options(call), "only those that move it matter");
    env_texts_fini(&call->found.query);
    env_texts_add(&call->found.query, "--version");
    return find_manifest(call);
}

static void add_task(struct managed_project *found, const char *task)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(SCRIPT_BYTES_MAX);
    for (size_t i = 0; i < found->query.len; i++) {
        if (strcmp(found->query.items[i], "run") != 0) {
            strbuf_addf(&text, "%s ", found->query.items[i]);
        }
    }
    strbuf_adds(&text, task);
    env_texts_add(&found->tasks, strbuf_cstr(&text));
}

static bool read_call(struct call *call)
{
    char *const *words = call->words->items;
    AUTO_FREE char *start = fsx_path_join(call->top, call->dir);
    if (!read_options(call) || call->at == call->words->len) {
        return false;
    }
    if (list_has("sync install", words[call->at])) {
        return read_install(call);
    }
    if (strcmp(words[call->at], "run") != 0) {
        return false;
    }
    call->at++;
    env_texts_add(&call->found.query, "run");
    if (!read_options(call) || call->at == call->words->len) {
        return false;
    }
    if (call->found.manager->install_tasks != NULL) {
        add_task(&call->found, words[call->at]);
    }
    env_manager_add_list("printenv PATH", &call->found.query);
    AUTO_FREE char *script = fsx_path_join(start, words[call->at]);
    if (script_is_file(script) && fsx_exists(script)
        && script_may_have_metadata(script)) {
        return false;
    }
    return find_manifest(call);
}

/* Also by a variable of that name, as in `$(UV) run`. */
static const struct env_manager *manager_named(const char *word)
{
    const char *name = text_base_name(word + strspn(word, "@${"));
    for (size_t i = 0; i < ARRAY_LEN(managers); i++) {
        if (str_eq_nocase_c(str_from_n(name, strcspn(name, "}")),
                            managers[i].program)) {
            return &managers[i];
        }
    }
    return NULL;
}

/* Of the manager that the word at `at` names, if that call uses a project's
 * environment. */
static struct managed_project
call_at(const char *top, const char *workdir, const struct env_texts *words, size_t at)
{
    struct call call = { words, at + 1, top, mem_strdup(""),
                         .found.manager = manager_named(words->items[at]) };
    move_to(&call, text_or(workdir, "."));
    if (at >= 2 && strcmp(words->items[at - 2], "cd") == 0) {
        move_to(&call, words->items[at - 1]);
    }
    bool is_found = read_call(&call);
    call.found.dir = call.dir;
    if (!is_found) {
        managed_project_fini(&call.found);
    }
    return call.found;
}

static bool is_same_call(const struct managed_project *a,
                         const struct managed_project *b)
{
    bool is_same = a->manager == b->manager && a->query.len == b->query.len
                   && strcmp(a->dir, b->dir) == 0;
    for (size_t i = 0; is_same && i < a->query.len; i++) {
        is_same = strcmp(a->query.items[i], b->query.items[i]) == 0;
    }
    return is_same;
}

static void add_tasks(struct managed_project *to, const struct managed_project *from)
{
    for (size_t i = 0; i < from->tasks.len && to->manager == from->manager
                       && strcmp(to->dir, from->dir) == 0;
         i++) {
        env_texts_add(&to->tasks, from->tasks.items[i]);
    }
}

/* A call that installs, or else the one with most options, such as extras. */
static struct managed_project
find_call(const char *top, const char *workdir, const struct env_texts *words)
{
    struct managed_project chosen = { .manager = NULL };
    bool has_others = false;
    for (size_t i = 0; i < words->len && !chosen.installs; i++) {
        if (manager_named(words->items[i]) == NULL) {
            continue;
        }
        struct managed_project next = call_at(top, workdir, words, i);
        has_others |=
            next.manager == NULL
                ? i + 1 < words->len && strcmp(words->items[i + 1], "run") == 0
                : chosen.manager != NULL && !is_same_call(&chosen, &next);
        if (next.query.len > chosen.query.len || next.installs) {
            if (!next.installs) {
                add_tasks(&next, &chosen);
            }
            managed_project_fini(&chosen);
            chosen = next;
        } else {
            add_tasks(&chosen, &next);
            managed_project_fini(&next);
        }
    }
    chosen.needs_more = has_others || chosen.installs;
    return chosen;
}

/* ---- commands ---- */

static void add_shell_words(struct str text, struct env_texts *out)
{
    for (struct str line; str_split_next(&text, '\n', &line);) {
        AUTO_FREE char *copy = mem_strndup(line.ptr, line.len);
        const char *at = copy + strspn(copy, SEPARATORS);
        for (; *at != '\0' && *at != '#'; at += strspn(at, SEPARATORS)) {
            AUTO_FREE char *word = mem_strndup(at, strcspn(at, SEPARATORS));
            env_texts_add(out, word);
            at += strlen(word);
        }
    }
}

static bool add_script_words(const char *dir, const char *word, struct env_texts *out)
{
    bool is_make = strcmp(word, "make") == 0;
    AUTO_FREE char *path = fsx_path_join(dir, is_make ? "Makefile" : word);
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(SCRIPT_BYTES_MAX);
    bool is_read = (is_make || str_ends(str_from(word), STR_LIT(".sh")))
                   && fsx_read_file(path, &text, NULL) == ERR_OK;
    add_shell_words(strbuf_str(&text), out);
    return is_read;
}

struct managed_project managed_project_find(const char *top,
                                            const char *workdir,
                                            const struct env_texts *command)
{
    struct managed_project found = find_call(top, workdir, command);
    if (found.manager != NULL) {
        return found;
    }
    AUTO_FREE char *dir = fsx_path_join(top, text_or(workdir, "."));
    CLEANUP(env_texts_fini) struct env_texts words = {};
    for (size_t i = 0; i < command->len; i++) {
        add_shell_words(str_from(command->items[i]), &words);
    }
    for (size_t i = 0, scripts = 0; i < words.len && scripts < SCRIPTS_MAX; i++) {
        scripts += add_script_words(dir, words.items[i], &words) ? 1 : 0;
    }
    return find_call(top, workdir, &words);
}

void managed_project_fini(struct managed_project *project)
{
    mem_free(project->dir);
    env_texts_fini(&project->query);
    env_texts_fini(&project->tasks);
    *project = (struct managed_project){ .manager = NULL };
}

static struct blob_hash hash_of(const char *top, const char *dir, const char *name)
{
    AUTO_FREE char *path = mem_printf("%s/%s/%s", top, dir, name);
    struct blob_hash hash = { "" };
    uint64_t size = 0;
    IGNORE_ERR(blob_of_file(path, &hash, &size, NULL), "a missing file has none");
    return hash;
}

bool managed_project_is_same(const struct managed_project *project,
                             const char *top,
                             const char *other)
{
    CLEANUP(env_texts_fini) struct env_texts names = {};
    bool is_same = true;
    env_manager_add_list(project->manager->manifests, &names);
    env_texts_add(&names, project->manager->lock);
    for (size_t i = 0; i < names.len && is_same; i++) {
        struct blob_hash ours = hash_of(top, project->dir, names.items[i]);
        struct blob_hash theirs = hash_of(other, project->dir, names.items[i]);
        is_same = ours.hex[0] == '\0' || blob_hash_eq(&ours, &theirs);
    }
    return is_same;
}

/* ---- variables ---- */

/* Of the first environment in PATH, which is the last line. Owned; NULL: none. */
static char *find_prefix(struct str output, const char *base)
{
    struct str path = { .len = 0 };
    output = str_trim(output);
    while (str_split_next(&output, '\n', &path)) {
    }
    for (struct str bin; str_split_next(&path, ':', &bin);) {
        AUTO_FREE char *text = mem_strndup(bin.ptr, bin.len);
        char *prefix = fsx_path_join(base, text);
        *strrchr(prefix, '/') = '\0';
        if (entry_is_environment(prefix)) {
            return prefix;
        }
        mem_free(prefix);
    }
    return NULL;
}

void managed_project_add_variables(const struct managed_project *project,
                                   struct str output,
                                   const char *base,
                                   struct env_texts *out)
{
    const struct env_manager *manager = project->manager;
    AUTO_FREE char *prefix = project->installs ? NULL : find_prefix(output, base);
    env_manager_add_list(project->installs ? manager->build : manager->no_sync, out);
    if (prefix != NULL && manager->selects != NULL) {
        AUTO_FREE char *entry = mem_printf("%s=%s%s", manager->selects, prefix,
                                           text_or(manager->suffix, ""));
        env_texts_set(out, entry);
    }
}

void env_managers_protect(const char *dir, struct env_texts *out)
{
    for (size_t i = 0; i < ARRAY_LEN(managers); i++) {
        CLEANUP(env_texts_fini) struct env_texts entries = {};
        if (managers[i].no_sync != NULL && has_entry(dir, ".", managers[i].directory)) {
            env_manager_add_list(managers[i].no_sync, &entries);
        }
        for (size_t k = 0; k < entries.len; k++) {
            env_texts_set(out, entries.items[k]);
        }
    }
}
