/* SPDX-License-Identifier: Apache-2.0 */
/* saved_files.c – compares a trial's directories before and after its program ran. That
 * needs no clock, and leaves out what winnow itself prepared. A copy of an input file
 * is left out too, because it shows nothing about the values that the program used.
 *
 * _GNU_SOURCE for O_NOATIME and memmem. */
#define _GNU_SOURCE
#include "client/plan/plan.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/process/write_watch.h"
#include "base/json_reader.h"
#include "base/sys/fsx.h"
#include "base/sys/walk.h"
#include "core/spec/spec_config.h"
#include "package/package.h"

#define FILE_BYTES_MAX ((size_t)1024 * 1024)
#define FILES_MAX      64u
#define DEPTH_MAX      10u
/* A larger directory holds data, and the rest of it is skipped. */
#define DIRECTORY_ENTRIES_MAX 5000u
#define ENTRIES_MAX           200000u

struct saved_file {
    char *path; /* relative to its directory */
    struct strbuf bytes;
};

struct saved_files {
    size_t changed; /* files, in all directories */
    bool wrote;     /* in the working directory */
    struct trial_observer observer;
    const struct sweep_spec *spec;
    json_t *stamps;       /* absolute path → its state before the program started */
    VEC(uint64_t) inputs; /* hashes of the input files */
    char *merged;         /* text of the trial's `config` file; NULL: none */
    VEC(struct saved_file) saved;
    json_t *results; /* see result_files_add */
    struct outside_writes writes;
};

static bool is_settings_path(struct str path)
{
    size_t dot = path.len;
    while (dot > 0 && path.ptr[dot - 1] != '.') {
        dot--;
    }
    return dot > 0 && words_has("yaml yml json toml", str_sub(path, dot, path.len));
}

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
        if (is_settings_path(token)) {
            AUTO_FREE char *path = mem_strndup(token.ptr, token.len);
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
    vec_push(&files->inputs, str_hash64(strbuf_str(&bytes)));
    /* With {config}, the base file is found first, and then the merged one. */
    const struct config_spec *config = files->spec->config;
    if (config != NULL
        && strcmp(text_base_name(path), text_base_name(config->path)) == 0) {
        mem_free(files->merged);
        files->merged = strbuf_take(&bytes);
    }
}

static bool is_input(const struct saved_files *files, struct str bytes)
{
    uint64_t hash = str_hash64(bytes);
    for (size_t i = 0; i < files->inputs.len; i++) {
        if (files->inputs.ptr[i] == hash) {
            return true;
        }
    }
    return false;
}

/* ---- searching a directory ---- */

enum pass {
    PASS_INPUTS, /* before the start, where all files are winnow's */
    PASS_STAMPS, /* before the start */
    PASS_COLLECT,
    PASS_RESULTS /* also collects; in the project */
};

struct search {
    struct saved_files *files;
    const char *root;
    enum pass pass;
};

/* Without the ctime, which changes when a working copy makes a hard link. */
static char *stamp_of(const struct stat *status)
{
    return mem_printf("%llu %lld %lld.%ld", (unsigned long long)status->st_ino,
                      (long long)status->st_size, (long long)status->st_mtim.tv_sec,
                      status->st_mtim.tv_nsec);
}

static void collect_file(struct search *search, const char *path)
{
    struct saved_files *files = search->files;
    struct saved_file file = { .bytes = STRBUF_INIT(FILE_BYTES_MAX) };
    if (files->saved.len < FILES_MAX && input_file_read(search->root, path, &file.bytes)
        && !is_input(files, strbuf_str(&file.bytes))) {
        file.path = mem_strdup(path);
        vec_push(&files->saved, file);
    } else {
        strbuf_fini(&file.bytes);
    }
}

/* A path below the project's top, as trials name it. */
static char *path_from_workdir(const char *workdir, const char *path)
{
    AUTO_STRBUF struct strbuf up = STRBUF_INIT(2 * (size_t)PATH_BYTES_MAX);
    struct str rest = str_from(workdir);
    struct str part;
    while (workdir != NULL && str_split_next(&rest, '/', &part)) {
        if (up.len == 0 && str_starts(str_from(path), part) && path[part.len] == '/') {
            path += part.len + 1;
        } else {
            strbuf_adds(&up, "../");
        }
    }
    return mem_printf("%s%s", strbuf_cstr(&up), path);
}

static void
visit_file(struct search *search, const char *path, const struct stat *status)
{
    if (search->pass == PASS_INPUTS) {
        add_input(search->files, search->root, path);
    }
    AUTO_FREE char *full = fsx_path_join(search->root, path);
    AUTO_FREE char *stamp = stamp_of(status);
    if (search->pass < PASS_COLLECT) {
        json_put_str(search->files->stamps, full, stamp);
    } else if (strcmp(json_text(search->files->stamps, full), stamp) != 0) {
        search->files->changed++;
        if (delivery_wants_file(path)) {
            collect_file(search, path);
        }
        if (search->pass == PASS_RESULTS) {
            const struct project *project = &search->files->spec->project;
            AUTO_FREE char *work = project_workdir(project, search->root);
            AUTO_FREE char *given = path_from_workdir(project->workdir, path);
            result_files_add(search->files->results, work, given);
        }
    }
}

/* Homes hold the files of other trials, and environments those of packages. */
static bool is_skipped(const struct walk *walk)
{
    return entry_is_home(walk->path) || entry_is_environment(walk->path)
           || words_has(".git .winnow __pycache__ node_modules site-packages",
                        str_from(walk->name));
}

/* Breadth first, so that a large data set does not use up the limit before the results.
 */
static void search_tree(struct saved_files *files, const char *root, enum pass pass)
{
    if (root == NULL) {
        return;
    }
    struct search search = { .files = files, .root = root, .pass = pass };
    AUTO_WALK struct walk walk = walk_open(root);
    for (size_t n = 0; n < ENTRIES_MAX && walk_next(&walk) && walk.depth <= DEPTH_MAX;
         n++) {
        if (walk.index == DIRECTORY_ENTRIES_MAX) {
            walk_skip_siblings(&walk);
        }
        bool is_file = S_ISREG(walk.status.st_mode)
                       || (pass == PASS_STAMPS && S_ISLNK(walk.status.st_mode));
        if (is_file && str_is_utf8(str_from(walk.path))) {
            visit_file(&search, walk.relative, &walk.status);
        } else if (S_ISDIR(walk.status.st_mode) && is_skipped(&walk)) {
            walk_prune(&walk);
        }
    }
}

/* ---- the observer ---- */

static void on_starting(void *ctx, const struct trial_directories *directories)
{
    struct saved_files *files = ctx;
    AUTO_JSON json_t *paths = input_files(files->spec);
    for (size_t i = 0; i < json_array_size(paths); i++) {
        add_input(files, directories->work,
                  json_string_value(json_array_get(paths, i)));
    }
    search_tree(files, directories->scratch, PASS_INPUTS);
    search_tree(files, directories->top, PASS_STAMPS);
    search_tree(files, directories->checkpoint, PASS_STAMPS);
    if (files->writes.found != NULL) {
        IGNORE_ERR(clock_gettime(CLOCK_REALTIME_COARSE, &files->writes.since),
                   "the clock of files is there");
        write_log_begin(directories->scratch);
    }
}

static void read_writes(const struct saved_files *files,
                        const struct trial_directories *directories)
{
    AUTO_FREE char *project = NULL;
    AUTO_FREE char *copy = NULL;
    if (fsx_real_path(directories->original, &project, NULL) != ERR_OK
        || fsx_real_path(directories->top, &copy, NULL) != ERR_OK) {
        return;
    }
    struct outside_writes writes = files->writes;
    writes.project = project;
    writes.copy = copy;
    outside_writes_read(&writes, directories);
    const char *path = NULL;
    json_t *before = NULL;
    json_object_foreach(files->stamps, path, before)
    {
        struct stat status;
        AUTO_FREE char *now = lstat(path, &status) == 0 ? stamp_of(&status) : NULL;
        if (text_has_head(path, directories->top, '/')
            && strcmp(text_or(now, ""), json_string_value(before)) != 0) {
            AUTO_FREE char *original =
                mem_printf("%s%s", project, path + strlen(directories->top));
            outside_writes_add_replaced(&writes, original);
        }
    }
}

static void on_exited(void *ctx, const struct trial_directories *directories)
{
    struct saved_files *files = ctx;
    if (files->writes.found != NULL) {
        read_writes(files, directories);
    }
    search_tree(ctx, directories->top, PASS_RESULTS);
    files->wrote = files->changed > 0;
    search_tree(ctx, directories->scratch, PASS_COLLECT);
    search_tree(ctx, directories->checkpoint, PASS_COLLECT);
}

struct saved_files *saved_files_create(const struct sweep_spec *spec)
{
    struct saved_files *files = mem_alloc(sizeof *files);
    files->observer = (struct trial_observer){ on_starting, on_exited, files };
    files->spec = spec;
    files->stamps = json_object();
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
    vec_fini(&files->inputs);
    mem_free(files->merged);
    json_decref(files->stamps);
    json_decref(files->results);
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
