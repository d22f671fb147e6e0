/* SPDX-License-Identifier: Apache-2.0 */
/* script.c – runs and checks `winnow script NAME=VALUE… [PYTHON…] FILE ARGS…`. */
#include "client/init/internal.h"

#include <errno.h>
#include <unistd.h>

#include "agent/files/copy_plan.h"
#include "base/json_reader.h"
#include "base/sys/fsx.h"
#include "core/spec/sweep_spec.h"
#include "package/package.h"

/* Whether the word starts `FILE` or `-m MODULE`. A launcher such as `-m
 * torch.distributed.run` is part of PYTHON. */
static bool is_target(char *const *word)
{
    char python[] = "python";
    char *const words[] = { python, word[0], word[1], NULL };
    return script_is_file(*word)
           || (strcmp(*word, "-m") == 0 && program_len(words) == 3);
}

enum err_code script_exec(char *const *words, struct err *err)
{
    char *AUTO_FREE directory = NULL;
    size_t assignments = 0;
    while (words[assignments] != NULL && strchr(words[assignments], '=') != NULL) {
        assignments++;
    }
    AUTO_VEC VEC(char *) argv = {};
    char *const *word = words + assignments;
    for (; *word != NULL && !is_target(word); word++) {
        vec_push(&argv, *word);
    }
    if (*word == NULL) {
        return err_set(err, ERR_USAGE, "expected a .py or .ipynb file, or -m MODULE");
    }
    if (python_code_unpack(&directory, err) != ERR_OK) {
        return err->code;
    }
    char *AUTO_FREE entry = mem_printf("%s/winnow/_probe/__main__.py", directory);
    char python[] = "python3";
    char module[] = "script";
    char separator[] = "--";
    if (argv.len == 0) {
        vec_push(&argv, python);
    }
    vec_push(&argv, entry);
    vec_push(&argv, module);
    for (size_t i = 0; i < assignments; i++) {
        vec_push(&argv, words[i]);
    }
    vec_push(&argv, separator);
    for (; *word != NULL; word++) {
        vec_push(&argv, *word);
    }
    vec_push(&argv, NULL);
    execvp(argv.ptr[0], argv.ptr);
    if (errno == ENOENT && strcmp(argv.ptr[0], "python") == 0) {
        argv.ptr[0] = python;
        execvp(python, argv.ptr);
    }
    return err_set_errno(err, errno, "cannot run '%s'", argv.ptr[0]);
}

enum err_code script_check(const struct command_template *command,
                           const char *folder,
                           struct err *err)
{
    size_t len = command != NULL && folder != NULL ? command_words_len(command) : 0;
    size_t at = len > 0 && strcmp(text_base_name(command_word(command, 0)), "env") == 0;
    while (at > 0 && at < len && strchr(command_word(command, at), '=') != NULL) {
        at++;
    }
    if (len < at + 3 || strcmp(text_base_name(command_word(command, at)), "winnow") != 0
        || strcmp(command_word(command, at + 1), "script") != 0) {
        return ERR_OK;
    }
    AUTO_VEC VEC(const char *) arguments = {};
    vec_push(&arguments, "constants");
    vec_push(&arguments, NULL); /* the path */
    for (at += 2;
         at + 1 < len && finds("=|^[][]$", str_from(command_word(command, at))); at++) {
        if (finds("^[^{=]+=", str_from(command_word(command, at)))) {
            vec_push(&arguments, command_word(command, at));
        }
    }
    vec_push(&arguments, NULL);
    AUTO_VEC VEC(char *) words = {};
    for (; at < len; at++) {
        vec_push(&words, unconst(command_word(command, at)));
    }
    vec_push(&words, NULL);
    const struct program program = { .words = words.ptr,
                                     .len = program_len(words.ptr) };
    char *AUTO_FREE file = program_python_file(&program);
    if (file == NULL) {
        return ERR_OK;
    }
    char *AUTO_FREE path =
        file[0] == '/' ? mem_strdup(file) : fsx_path_join(folder, file);
    arguments.ptr[1] = path;
    AUTO_JSON json_t *result = NULL;
    struct err ignored = {};
    /* The interpreter or the file may exist only on agents, where trials check again.
     */
    if (probe_run(&program, arguments.ptr, STR_LIT(""), &result, &ignored) != ERR_OK
        || json_str(result, "bad_name") == NULL) {
        return ERR_OK;
    }
    return err_set(err, ERR_INVALID, "%s: %s", file, json_str(result, "bad_name"));
}

/* `step` is "plan" or "write"; see source_copy.py. */
static enum err_code run_copy_step(const char *const *arguments,
                                   const char *step,
                                   json_t **out,
                                   struct err *err)
{
    char python[] = "python3";
    char *words[] = { python, NULL };
    const struct program program = { .words = words, .len = 1 };
    if (probe_run(&program, arguments, str_from(step), out, err) != ERR_OK) {
        return err->code;
    }
    const char *error = json_str(*out, "error");
    return error == NULL ? ERR_OK : err_set(err, ERR_STATE, "%s", error);
}

/* Copies `root` to `path` so that `files` are not links, and adds `linked`. */
static enum err_code copy_directory(json_t *copy, struct err *err)
{
    AUTO_VEC VEC(char *) files = {};
    for (size_t i = 0; facts_item(copy, "files", i) != NULL; i++) {
        vec_push(&files, unconst(facts_item(copy, "files", i)));
    }
    const struct sweep_spec spec = { .project = { .writes = files.ptr,
                                                  .writes_len = files.len } };
    const struct copy_source source = { .spec = &spec,
                                        .directory = json_text(copy, "root") };
    CLEANUP(copy_plan_fini) struct copy_plan plan = { .entries = {} };
    AUTO_STRBUF struct strbuf linked = STRBUF_INIT(YAML_BYTES_MAX);
    if (work_copy_export(&source, json_text(copy, "path"), &plan, err) != ERR_OK) {
        return err->code;
    }
    for (size_t i = 0; i < plan.entries.len; i++) {
        const struct copy_entry *entry = plan.entries.ptr[i];
        if (entry->kind == COPY_LINK && entry->source[0] == '/'
            && !text_has_head(entry->path, ".git", '/')
            && !entry_is_environment(entry->source) && !entry_is_home(entry->source)) {
            strbuf_addf(&linked, "%s%s", linked.len > 0 ? ", " : "", entry->path);
        }
    }
    json_put(copy, "linked", json_utf8(strbuf_cstr(&linked)));
    return ERR_OK;
}

enum err_code script_copy(const json_t *sweep,
                          const json_t *trial,
                          const char *path,
                          json_t **out,
                          struct err *err)
{
    CLEANUP(project_fini) struct project project = { .path = NULL };
    const char *text = json_text(sweep, "text");
    if (sweep_spec_parse_project(text, strlen(text), "sweep.yaml", &project, err)
        != ERR_OK) {
        return err->code;
    }
    AUTO_FREE char *start =
        mem_printf("%lld", (long long)json_int(sweep, "start_time"));
    const json_t *in_copy = json_object_get(trial, "in_copy");
    const char *const arguments[] = { "source_copy",
                                      json_text(in_copy != NULL ? in_copy : trial,
                                                "command"),
                                      json_text(in_copy, "config"),
                                      path,
                                      start,
                                      json_text(sweep, "directory"),
                                      text_or(project.path, "."),
                                      text_or(project.workdir, "."),
                                      NULL };
    AUTO_JSON json_t *written = NULL;
    if (run_copy_step(arguments, "plan", out, err) != ERR_OK
        || (fsx_is_dir(json_text(*out, "root"))
            && copy_directory(*out, err) != ERR_OK)) {
        return err->code;
    }
    return run_copy_step(arguments, "write", &written, err);
}
