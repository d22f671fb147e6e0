/* SPDX-License-Identifier: Apache-2.0 */
/* saved_files.c – reads the settings and results among the files that a tried program
 * wrote. A copy of an input file is left out, because it shows nothing about the values
 * that the program used.
 *
 * _GNU_SOURCE for O_NOATIME, memmem and memrchr. */
#define _GNU_SOURCE
#include "client/plan/plan.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/files/trial_manifest.h"
#include "base/glob.h"
#include "base/json_reader.h"
#include "base/sys/fsx.h"
#include "core/spec/project_path.h"
#include "core/spec/spec_config.h"

#define FILE_BYTES_MAX ((size_t)1024 * 1024)
#define FILES_MAX      64u

struct saved_file {
    char *path; /* relative to its directory */
    struct strbuf bytes;
};

struct saved_files {
    bool wrote; /* in the working directory */
    struct trial_observer observer;
    const struct sweep_spec *spec;
    struct map_u64 inputs; /* hashes of the input files */
    char *merged;          /* text of the trial's `config` file; NULL: none */
    VEC(struct saved_file) saved;
    json_t *results; /* see result_files_add */
    struct outside_writes writes;
    struct fetched_data fetched;
};

json_t *input_files(const struct sweep_spec *spec)
{
    AUTO_FREE char *command = command_usage_text(spec->command);
    struct str rest = str_from(command);
    struct str token;
    json_t *paths = json_array();
    if (spec->config != NULL) {
        json_push(paths, json_utf8(spec->config->path));
    }
    while (command_usage_next_token(&rest, &token)) {
        AUTO_FREE char *path = mem_strndup(token.ptr, token.len);
        if (glob_match_any("*.yaml *.yml *.json *.toml", text_base_name(path))) {
            json_push(paths, json_utf8(path));
        }
    }
    return paths;
}

bool input_file_read(const char *directory, const char *path, struct strbuf *out)
{
    AUTO_FREE char *full = fsx_path_join(directory, path);
    struct stat status;
    if (stat(full, &status) != 0 || !S_ISREG(status.st_mode)) {
        return false;
    }
    /* The agent detects by the access time whether the program reads its config file.
     */
    int flags = O_RDONLY | O_CLOEXEC | (status.st_uid == geteuid() ? O_NOATIME : 0);
    AUTO_FD int fd = open(full, flags);
    return fd >= 0 && fsx_read_text_fd(fd, full, out, NULL) == ERR_OK;
}

static void
add_input(struct saved_files *files, const char *directory, const char *path)
{
    AUTO_STRBUF struct strbuf bytes = STRBUF_INIT(FILE_BYTES_MAX);
    if (!input_file_read(directory, path, &bytes)) {
        return;
    }
    map_u64_set(&files->inputs, str_hash64(strbuf_str(&bytes)), files);
    /* With {config}, the base file is found first, and then the merged one. */
    const struct config_spec *config = files->spec->config;
    if (config != NULL
        && strcmp(text_base_name(path), text_base_name(config->path)) == 0) {
        mem_free(files->merged);
        files->merged = strbuf_take(&bytes);
    }
}

/* ---- the observer ---- */

static bool is_readable(const struct trial_file *file)
{
    return file->content != NULL && !file->is_link && !file->is_in_cache
           && str_is_utf8(str_from(file->path));
}

static void collect_file(struct saved_files *files, const struct trial_file *found)
{
    struct saved_file file = { .bytes = STRBUF_INIT(FILE_BYTES_MAX) };
    if (files->saved.len < FILES_MAX && delivery_wants_file(found->name)
        && input_file_read("", found->path, &file.bytes)
        && !map_u64_has(&files->inputs, str_hash64(strbuf_str(&file.bytes)))) {
        file.path = mem_strdup(found->name);
        vec_push(&files->saved, file);
    } else {
        strbuf_fini(&file.bytes);
    }
}

static void collect_checkpoint_file(struct saved_files *files,
                                    const struct trial_file *found)
{
    collect_file(files, found);
    result_files_add(files->results, found->path, "{checkpoint_dir}", found->name);
}

/* Outside the project, only a directory with the run's id is surely the trial's. */
static void
add_outside_result(struct saved_files *files, const char *path, const char *run_id)
{
    const char *id = strstr(path, run_id);
    const char *below = id != NULL ? strchr(id, '/') : NULL;
    if (below != NULL && str_is_utf8(str_from(path))) {
        const char *parent = memrchr(path, '/', (size_t)(id - path));
        AUTO_FREE char *head =
            mem_printf("%.*s/*{run_id}*", (int)(parent - path), path);
        result_files_add(files->results, path, head, below + 1);
    }
}

static void add_as_input(struct saved_files *files, const struct trial_file *found)
{
    add_input(files, found->root, found->name);
}

/* For a directory of the trial's own; may be NULL. */
static void visit_files(struct saved_files *files,
                        const char *dir,
                        void (*visit)(struct saved_files *, const struct trial_file *))
{
    CLEANUP(trial_manifest_fini) struct trial_manifest all = { .workdir = NULL };
    if (dir != NULL) {
        manifest_add_tree(
            &all, (struct file_search){ PLACE_PROJECT, FILE_CREATED, .dir = dir });
    }
    for (size_t i = 0; i < all.files.len; i++) {
        if (is_readable(all.files.ptr[i])) {
            visit(files, all.files.ptr[i]);
        }
    }
}

static void on_starting(void *ctx, const struct trial_directories *directories)
{
    struct saved_files *files = ctx;
    AUTO_JSON json_t *paths = input_files(files->spec);
    for (size_t i = 0; i < json_array_size(paths); i++) {
        add_input(files, directories->work,
                  json_string_value(json_array_get(paths, i)));
    }
    visit_files(files, directories->scratch, add_as_input);
}

static void on_exited(void *ctx, const struct trial_directories *directories)
{
    struct saved_files *files = ctx;
    const struct trial_manifest *manifest = directories->manifest;
    if (files->writes.found != NULL) {
        outside_writes_read(files->writes, directories);
    }
    for (size_t i = 0; i < manifest->files.len; i++) {
        const struct trial_file *file = manifest->files.ptr[i];
        if (file->place == PLACE_PROJECT && file->change != FILE_UNCHANGED
            && is_readable(file) && !text_has_head(file->name, "..", '/')) {
            AUTO_FREE char *given =
                project_path_relative(manifest->workdir, file->name);
            files->wrote = true;
            collect_file(files, file);
            result_files_add(files->results, file->path, "", given);
        } else if (file->place == PLACE_ARTIFACTS && is_readable(file)) {
            result_files_add(files->results, file->path, "{artifacts}", file->name);
        } else if (file->place == PLACE_OUTSIDE) {
            add_outside_result(files, file->path, directories->run_id);
        }
    }
    visit_files(files, directories->scratch, collect_file);
    visit_files(files, directories->checkpoint, collect_checkpoint_file);
    if (files->writes.found != NULL) {
        fetched_data_take(&files->fetched, files->writes.home, directories);
    }
}

struct saved_files *saved_files_create(const struct sweep_spec *spec)
{
    struct saved_files *files = mem_alloc(sizeof *files);
    files->observer = (struct trial_observer){ on_starting, on_exited, files };
    files->spec = spec;
    files->results = json_array();
    return files;
}

void saved_files_destroy(struct saved_files *files)
{
    if (files == NULL) {
        return;
    }
    for (size_t i = 0; i < files->saved.len; i++) {
        mem_free(files->saved.ptr[i].path);
        strbuf_fini(&files->saved.ptr[i].bytes);
    }
    vec_fini(&files->saved);
    map_u64_fini(&files->inputs);
    mem_free(files->merged);
    json_decref(files->results);
    fetched_data_fini(&files->fetched);
    mem_free(files);
}

void saved_files_watch(struct saved_files *files, json_t *found, const char *home)
{
    files->writes = (struct outside_writes){ .found = found, .home = home };
}

const struct trial_observer *saved_files_observer(const struct saved_files *files)
{
    return &files->observer;
}

void saved_files_report(const struct saved_files *files, json_t *report)
{
    json_put_bool(report, "wrote_files", files->wrote);
    if (json_array_size(files->results) > 0) {
        json_put(report, "result_files", json_incref(files->results));
    }
}

const struct fetched_data *saved_files_fetched(const struct saved_files *files)
{
    return &files->fetched;
}

static void add_lines(struct str text, struct strbuf *out)
{
    struct str line;
    while (words_next_line(&text, &line)) {
        strbuf_add_str(out, line);
        strbuf_addc(out, '\n');
    }
}

void saved_files_omit_config(const struct saved_files *files,
                             struct str output,
                             struct strbuf *out)
{
    /* Output from a terminal, and files from Windows, have CRLF. */
    AUTO_STRBUF struct strbuf config = STRBUF_INIT(FILE_BYTES_MAX + 1);
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(output.len + 1);
    add_lines(str_trim(str_from(files->merged)), &config);
    add_lines(output, &text);
    struct str rest = strbuf_str(&text);
    const char *found = NULL;
    while (config.len > 0
           && (found = memmem(rest.ptr, rest.len, config.ptr, config.len)) != NULL) {
        size_t at = (size_t)(found - rest.ptr);
        strbuf_add_str(out, str_sub(rest, 0, at));
        strbuf_addc(out, '\n');
        rest = str_sub(rest, at + config.len, rest.len);
    }
    strbuf_add_str(out, rest);
}

void saved_files_deliver(const struct saved_files *files, struct delivery *delivery)
{
    for (size_t i = 0; i < files->saved.len; i++) {
        const struct saved_file *file = &files->saved.ptr[i];
        delivery_read_file(delivery, file->path, strbuf_str(&file->bytes));
    }
}
