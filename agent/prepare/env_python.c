/* SPDX-License-Identifier: Apache-2.0 */
/* env_python.c – finds an interpreter and says how a virtual environment is built.
 *
 * Every interpreter on PATH is asked for its version, the likely ones first. The last
 * number need not match (3.11.2 serves where 3.11.4 was asked for, and the log says
 * so): packages are made for 3.11, and few machines have more than one of them.
 *
 * Owns nothing; all is in the work. Knows venv and pip. Does not know the cache.
 *
 * _GNU_SOURCE for memfd_create. */
#define _GNU_SOURCE
#include <string.h>
#include <unistd.h>

#include "agent/prepare/env_work.h"
#include "agent/prepare/environment.h"
#include "agent/prepare/prepare.h"
#include "agent/prepare/programs.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/sys/dir.h"
#include "base/sys/memory_file.h"
#include "core/spec/sweep_spec.h"

/* Each is started once. */
#define CANDIDATES_MAX 32u
#define PROBE_BYTES    ((size_t)4096)

static const char probe_script[] =
    "import sys\n"
    "print('%d.%d.%d' % sys.version_info[:3])\n"
    "print(getattr(sys, '_base_executable', None) or sys.executable)\n";

/* ---- candidates ---- */

static void add_candidate(struct env_work *work, const char *path)
{
    for (size_t i = 0; i < work->candidates.len; i++) {
        if (strcmp(work->candidates.items[i], path) == 0) {
            return;
        }
    }
    if (work->candidates.len < CANDIDATES_MAX) {
        env_texts_add(&work->candidates, path);
    }
}

static void add_named(struct env_work *work, const char *path, const char *name)
{
    struct str rest = str_from(path);
    struct str dir;
    while (str_split_next(&rest, ':', &dir)) {
        AUTO_FREE char *one = mem_strndup(dir.ptr, dir.len);
        AUTO_FREE char *found = one[0] != '\0' ? program_find(one, name) : NULL;
        if (found != NULL) {
            add_candidate(work, found);
        }
    }
}

/* "python3.9" */
static bool is_versioned(const char *name)
{
    static const char prefix[] = "python3.";
    size_t len = sizeof prefix - 1;
    return strncmp(name, prefix, len) == 0 && name[len] != '\0'
           && name[len + strspn(name + len, "0123456789")] == '\0';
}

static void add_versioned_of(struct env_work *work, const char *folder)
{
    AUTO_DIR struct dir dir = dir_open(folder);
    while (dir_next(&dir)) {
        if (is_versioned(dir.name)) {
            add_named(work, folder, dir.name);
        }
    }
}

static void add_versioned(struct env_work *work, const char *path)
{
    struct str rest = str_from(path);
    struct str part;
    while (str_split_next(&rest, ':', &part)) {
        AUTO_FREE char *folder = mem_strndup(part.ptr, part.len);
        add_versioned_of(work, folder);
    }
}

static void find_candidates(struct env_work *work)
{
    const char *path = work->prep->preparer->host.path;
    if (work->recipe.version != NULL) {
        struct str version = str_from(work->recipe.version);
        struct str major;
        struct str minor;
        str_split_next(&version, '.', &major);
        if (str_split_next(&version, '.', &minor)) {
            AUTO_FREE char *name =
                mem_printf("python%.*s.%.*s", STR_ARG(major), STR_ARG(minor));
            add_named(work, path, name);
        }
    }
    add_named(work, path, "python3");
    add_named(work, path, "python");
    add_versioned(work, path);
}

/* ---- asking them ---- */

enum match {
    MATCH_NO,
    MATCH_NEAR, /* but for the third number */
    MATCH_ALL
};

static enum match compare(const char *asked, const char *found)
{
    struct str left = str_from(asked);
    struct str right = str_from(found);
    struct str a;
    struct str b;
    for (size_t i = 0; str_split_next(&left, '.', &a); i++) {
        if (!str_split_next(&right, '.', &b) || !str_eq(a, b)) {
            return i == 2 ? MATCH_NEAR : MATCH_NO;
        }
    }
    return MATCH_ALL;
}

static void probe_next(struct env_work *work);

static void take(struct env_work *work, const char *program, const char *version)
{
    struct err none = {};
    work->program = mem_strdup(program);
    work->program_note = mem_strdup(version);
    env_program_found(work, ERR_OK, &none);
}

static void consider(struct env_work *work, struct str answer)
{
    struct str version;
    struct str path;
    if (!str_split_next(&answer, '\n', &version) || version.len == 0
        || !str_split_next(&answer, '\n', &path) || path.len == 0) {
        probe_next(work);
        return;
    }
    AUTO_FREE char *number = mem_strndup(version.ptr, version.len);
    AUTO_FREE char *program = mem_strndup(path.ptr, path.len);
    const char *asked = work->recipe.version != NULL ? work->recipe.version : "3";
    enum match match = compare(asked, number);
    if (match == MATCH_ALL) {
        take(work, program, number);
        return;
    }
    if (match == MATCH_NEAR && work->second_best == NULL) {
        work->second_best = mem_take(&program);
        work->second_best_note = mem_take(&number);
    } else if (str_find(strbuf_str(&work->found), version) == work->found.len) {
        strbuf_addf(&work->found, "%s%s", work->found.len > 0 ? ", " : "", number);
    }
    probe_next(work);
}

static void on_probed(struct tool *tool, enum err_code code, const struct err *err)
{
    UNUSED(err); /* one that does not run is none */
    struct env_work *work = container_of(tool, struct env_work, tool);
    char answer[PROBE_BYTES];
    ssize_t n = code == ERR_OK ? pread(work->probe_fd, answer, sizeof answer, 0) : 0;
    close(work->probe_fd);
    work->probe_fd = -1;
    consider(work, str_from_n(answer, n > 0 ? (size_t)n : 0));
}

/* All were asked. */
static void settle(struct env_work *work)
{
    struct err err = {};
    if (work->second_best != NULL) {
        prepare_say(work->prep, "python %s was requested; using the compatible %s",
                    work->recipe.version, work->second_best_note);
        take(work, work->second_best, work->second_best_note);
        return;
    }
    const char *from = work->recipe.from != NULL ? work->recipe.from : "project.env";
    const char *asked = work->recipe.version != NULL ? work->recipe.version : "3";
    if (work->found.len == 0) {
        (void)err_set(&err, ERR_NOTFOUND,
                      "%s asks for python %s, but there is none on PATH", from, asked);
    } else {
        (void)err_set(&err, ERR_NOTFOUND,
                      "%s asks for python %s, but only %s is on PATH", from, asked,
                      strbuf_cstr(&work->found));
    }
    env_program_found(work, err.code, &err);
}

static void probe_next(struct env_work *work)
{
    struct err err = {};
    if (work->candidate == work->candidates.len) {
        settle(work);
        return;
    }
    const char *words[] = { work->candidates.items[work->candidate++], "-I", "-c",
                            probe_script };
    work->probe_fd = memory_file_open("winnow-probe");
    struct tool_command command = { .name = words[0],
                                    .dir = "/",
                                    .words = words,
                                    .len = ARRAY_LEN(words),
                                    .stdout_fd = work->probe_fd,
                                    .stderr_fd = work->probe_fd };
    if (work->probe_fd < 0
        || tool_start(&work->tool, &work->prep->preparer->host, &command, on_probed,
                      &err)
               != ERR_OK) {
        env_program_found(work, ERR_IO, &err);
    }
}

static void python_find(struct env_work *work)
{
    work->found = STRBUF_INIT(ERR_MSG_SIZE);
    find_candidates(work);
    probe_next(work);
}

/* ---- commands ---- */

/* `pip install` with what holds for both lists. */
static void add_install(struct env_work *work, const char *python, const char *file)
{
    const char *words[] = { python, "-I", "-m", "pip", "install", "-r", file, NULL };
    struct env_command *command = env_command_add(work, "pip install", words);
    if (work->prep->sweep->spec->project.env_options.offline) {
        /* Sources are built with what `build_dependencies` installed. */
        env_texts_add(&command->words, "--no-index");
        env_texts_add(&command->words, "--no-build-isolation");
    }
    for (size_t i = 0; i < work->recipe.links.len; i++) {
        env_texts_add(&command->words, "--find-links");
        env_texts_add(&command->words, work->recipe.links.items[i]);
    }
    if (work->recipe.constraints.len > 0) {
        env_texts_add(&command->words, "-c");
        env_texts_add(&command->words, "constraints.txt");
    }
}

static void python_commands(struct env_work *work)
{
    AUTO_FREE char *python = mem_printf("%s/bin/python", work->prefix);
    const char *venv[] = { work->program, "-I", "-m", "venv", work->prefix, NULL };
    const char *list[] = { python, "-I", "-m", "pip", "freeze", "--all", NULL };
    struct env_command *make = env_command_add(work, "python -m venv", venv);
    if (work->prep->sweep->spec->project.env_options.system_packages) {
        env_texts_add(&make->words, "--system-site-packages");
    }
    if (work->recipe.build.len > 0) {
        add_install(work, python, "build.txt");
    }
    if (work->recipe.needed.len > 0) {
        add_install(work, python, "requirements.txt");
    }
    env_command_add(work, "pip freeze", list)->output = ENV_PACKAGES_NAME;
}

const struct env_ops env_python = { .find = python_find,
                                    .commands = python_commands,
                                    .needed_file = "bin" };
