/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_artifacts.c – `winnow artifacts`: lists the files that runs left, and fetches
 * them.
 * Owns the choice among them and what is written where. Knows the `artifacts` look-up.
 * Does not know where the bytes come from. */
#include "cli/io/io.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/glob.h"
#include "base/json_reader.h"
#include "base/mem.h"
#include "base/str.h"
#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "cli/io/output.h"
#include "cli/tables/tables.h"
#include "client/connection/sweep_list.h"
#include "core/work_files.h"
#include "package/link.h"
#include "package/rules/model_choice.h"

/* As in cmd_look.c. */
#define ANSWER_BYTES_MAX ((size_t)512 * 1024 * 1024)
#define STDOUT_NAME      "-"
#define PROGRESS_MS      5000
#define POLL_MS          100
/* An agent that has not sent anything for this long may be gone. */
#define STALL_MS 2000

static const struct output_column columns[] = {
    { "cell", "cell", OUTPUT_TEXT },    { "trial", "trial", OUTPUT_TEXT },
    { "path", "path", OUTPUT_PATH },    { "size", "bytes", OUTPUT_TEXT },
    { "time", "changed", OUTPUT_TIME }, { "attempt", "attempt", OUTPUT_TEXT },
    { "hash", "hash", OUTPUT_ID },      { "state", "state", OUTPUT_TEXT },
    { "place", "place", OUTPUT_TEXT },  { "cause", "cause", OUTPUT_TEXT },
};

/* ---- which ------------------------------------------------------------------------
 */

/* A path names itself, its link, all below it, and what it matches as a pattern. */
static bool is_named(const char *path, const char *by)
{
    struct str whole = str_from(path);
    struct str name = str_from(by);
    bool below =
        str_starts(whole, name)
        && (path[name.len] == '/' || strcmp(path + name.len, LINK_SUFFIX) == 0);
    return str_eq(whole, name) || below || glob_match(name, whole);
}

/* The files named on the command line, in their order; without names, all that
 * the command applies to. */
static enum err_code
choose(const json_t *files, const struct opts *opts, json_t *chosen, struct err *err)
{
    size_t len = json_array_size(files);
    for (size_t k = 1; k < opts->args_len; k++) {
        bool found = false;
        for (size_t i = 0; i < len && !found; i++) {
            found =
                is_named(json_text(json_array_get(files, i), "path"), opts->args[k]);
        }
        if (!found) {
            return err_set(
                err, ERR_NOTFOUND,
                "'%s' has no artifact '%s'; list the paths with winnow artifacts %s",
                opts->args[0], opts->args[k], opts->args[0]);
        }
    }
    for (size_t i = 0; i < len; i++) {
        json_t *file = json_array_get(files, i);
        bool wanted =
            opts->args_len == 1
            && (!opt_given(opts, OPT_INTO)
                || text_has_head(json_text(file, "path"), WORK_FILES_DIR, '/'));
        for (size_t k = 1; k < opts->args_len && !wanted; k++) {
            wanted = is_named(json_text(file, "path"), opts->args[k]);
        }
        if (wanted) {
            json_push(chosen, json_incref(file));
        }
    }
    return ERR_OK;
}

/* ---- fetching ---------------------------------------------------------------------
 */

/* To a file beside it first, so that `path` is whole or as before. */
static enum err_code
write_file(struct look *look, const json_t *file, const char *path, struct err *err)
{
    AUTO_FREE char *dir = mem_strndup(path, (size_t)(strrchr(path, '/') - path));
    AUTO_FREE char *part = mem_printf("%s.%ld.part", path, (long)getpid());
    enum err_code code = fsx_mkdirs(dir, 0777, err);
    if (code != ERR_OK) {
        return code;
    }
    const char *staged = json_str(file, "staged");
    code = staged != NULL
               ? fsx_copy_file(staged, part, err)
               : look_download(look, json_text(file, "hash"), part, 0666, err);
    if (code == ERR_OK && rename(part, path) != 0) {
        code = err_set_errno(err, errno, "cannot write '%s'", path);
    }
    unlink(part);
    return code;
}

enum layout {
    LAYOUT_PLAIN,    /* DIR/[CELL/]PATH */
    LAYOUT_BY_TRIAL, /* DIR/[CELL/]TRIAL/PATH */
    LAYOUT_PROJECT,  /* where the trial had it in its copy of DIR */
};

/* Owned. NULL and err: it is skipped. */
static char *project_place(const char *path, const char *dir, struct err *err)
{
    if (!text_has_head(path, WORK_FILES_DIR, '/')) {
        (void)err_set(err, ERR_INVALID,
                      "skipped, because it is not in " WORK_FILES_DIR "; use --to");
        return NULL;
    }
    AUTO_FREE char *to = fsx_path_join(dir, path + sizeof WORK_FILES_DIR);
    struct stat status;
    if (lstat(to, &status) == 0) {
        (void)err_set(err, ERR_EXISTS, "skipped, because '%s' exists", to);
        return NULL;
    }
    return mem_take(&to);
}

/* Returns where it was written; owned. NULL and err: nowhere. */
static char *fetch_one(struct look *look,
                       const json_t *file,
                       const char *dir,
                       enum layout layout,
                       struct err *err)
{
    const char *path = json_text(file, "path");
    const char *cell = json_str(file, "cell");
    if (!str_is_inner_path(str_from(path))
        || (cell != NULL && !str_is_inner_path(str_from(cell)))) {
        (void)err_set(err, ERR_INVALID,
                      "skipped, because its path points outside the target directory");
        return NULL;
    }
    if (strcmp(dir, STDOUT_NAME) == 0) {
        return look_receive(look, json_text(file, "hash"), STDOUT_FILENO, err) == ERR_OK
                   ? mem_strdup(dir)
                   : NULL;
    }
    AUTO_FREE char *base = cell != NULL ? fsx_path_join(dir, cell) : mem_strdup(dir);
    AUTO_FREE char *to =
        layout == LAYOUT_PROJECT ? project_place(path, dir, err)
        : layout == LAYOUT_BY_TRIAL && json_object_get(file, "trial") != NULL
            ? mem_printf("%s/%lld/%s", base, (long long)json_int(file, "trial"), path)
            : mem_printf("%s/%s", base, path);
    /* Another trial's download may have left a link where this one has a directory. */
    const char *rest = path;
    while (layout != LAYOUT_PROJECT && (rest = strchr(rest + 1, '/')) != NULL) {
        AUTO_FREE char *parent = mem_strndup(to, strlen(to) - strlen(rest));
        link_remove_restored(parent);
    }
    return to != NULL && write_file(look, file, to, err) == ERR_OK ? mem_take(&to)
                                                                   : NULL;
}

struct download {
    uint64_t done, total;
    struct mono reported_at;
};

static void report_download(void *ctx, size_t bytes)
{
    struct download *download = ctx;
    download->done += bytes;
    if (mono_diff_ms(clock_mono(), download->reported_at) >= PROGRESS_MS) {
        char done[NUM_TEXT_SIZE];
        char total[NUM_TEXT_SIZE];
        num_format_size_about(download->done, done);
        num_format_size_about(download->total, total);
        output_say("fetched %s of %s", done, total);
        download->reported_at = clock_mono();
    }
}

/* All that can be had; tells of the others. */
static int
fetch(struct look *look, const json_t *files, const char *dir, enum layout layout)
{
    int status = 0;
    VEC(char *) links = {};
    struct download download = { .reported_at = clock_mono() };
    for (size_t i = 0; i < json_array_size(files); i++) {
        download.total += (uint64_t)json_int(json_array_get(files, i), "size");
    }
    look_on_received(look, report_download, &download);
    for (size_t i = 0; i < json_array_size(files); i++) {
        const json_t *file = json_array_get(files, i);
        struct err err = {};
        AUTO_FREE char *written = fetch_one(look, file, dir, layout, &err);
        if (written == NULL) {
            output_say("%s: %s", json_text(file, "path"), err.msg);
            status = 1;
        } else if (str_ends(str_from(written), STR_LIT(LINK_SUFFIX))) {
            vec_push(&links, mem_take(&written));
        }
    }
    /* Last, so that nothing is written through one. */
    for (size_t i = 0; i < links.len; i++) {
        struct err err = {};
        if (link_restore(dir, links.ptr[i], strlen(LINK_SUFFIX), &err) != ERR_OK) {
            output_say("%s", err.msg);
        }
    }
    vec_destroy_all(&links, mem_free);
    look_on_received(look, NULL, NULL);
    return status;
}

/* ---- the verb ---------------------------------------------------------------------
 */

static enum err_code
keep_model(struct look *look, const char *run, json_t *files, struct err *err)
{
    AUTO_JSON json_t *trial = nullptr;
    AUTO_JSON json_t *all = json_copy(files);
    if (look_ask(look, "show", "ref", run, &trial, err) != ERR_OK) {
        return err->code;
    }
    const char *name = json_text(trial, "name");
    const char *model = json_str(json_object_get(trial, "model"), "path");
    if (json_str(trial, "sweep_id") == nullptr) {
        return err_set(err, ERR_USAGE, "--model needs a trial, such as last/best");
    }
    if (model == nullptr) {
        return err_set(
            err, ERR_NOTFOUND,
            "%s has no stored model; list its files with winnow artifacts %s", name,
            name);
    }
    if (model[0] == '/') {
        return err_set(err, ERR_NOTFOUND,
                       "the model of %s is not an artifact, but stays at '%s'", name,
                       model);
    }
    json_array_clear(files);
    for (size_t i = 0; i < json_array_size(all); i++) {
        json_t *file = json_array_get(all, i);
        if (model_includes(str_from(model), json_text(file, "path"))) {
            json_push(files, json_incref(file));
        }
    }
    return ERR_OK;
}

static enum err_code find_files(struct look *look,
                                const struct opts *opts,
                                const json_t *runs,
                                json_t *chosen,
                                struct err *err)
{
    AUTO_JSON json_t *files = NULL;
    /* An MLflow client may have attached files to the matrix itself. */
    if (json_str(json_array_get(runs, 0), "name") == NULL
        || opt_given(opts, OPT_ONLY_MODEL)
        || look_ask(look, "artifacts", "run", opts->args[0], &files, NULL) != ERR_OK) {
        files = json_array();
    }
    for (size_t i = 0; i < json_array_size(runs); i++) {
        AUTO_JSON json_t *own = NULL;
        const json_t *run = json_array_get(runs, i);
        if (look_ask(look, "artifacts", "run", json_text(run, "id"), &own, err)
                != ERR_OK
            || (opt_given(opts, OPT_ONLY_MODEL)
                && keep_model(look, json_text(run, "id"), own, err) != ERR_OK)) {
            return err->code;
        }
        sweep_list_add_rows(run, own, files);
    }
    return choose(files, opts, chosen, err);
}

/* The bytes that are still to be uploaded or hashed. *is_hashing: some have arrived. */
static int64_t count_coming(const json_t *files, bool *is_hashing)
{
    int64_t bytes = 0;
    for (size_t i = 0; i < json_array_size(files); i++) {
        const json_t *file = json_array_get(files, i);
        int64_t size = json_int(file, "size");
        if (strcmp(json_text(file, "state"), "coming") == 0) {
            *is_hashing |=
                json_str(file, "staged") != NULL && json_int(file, "have") == size;
            bytes +=
                json_int(file, "have") < size ? size - json_int(file, "have") : size;
        }
    }
    return bytes;
}

/* A trial ends before its files are stored. Updates the list. */
static enum err_code await_files(struct look *look,
                                 const struct opts *opts,
                                 const json_t *runs,
                                 json_t *files,
                                 struct err *err)
{
    int64_t before = 0;
    for (int64_t waited_ms = POLL_MS, stalled_ms = 0;; waited_ms += POLL_MS) {
        bool is_hashing = false;
        int64_t left = count_coming(files, &is_hashing);
        stalled_ms = is_hashing || left != before ? 0 : stalled_ms + POLL_MS;
        before = left;
        if (left == 0 || stalled_ms >= STALL_MS || !look_is_held(look)) {
            return ERR_OK;
        }
        if (waited_ms % PROGRESS_MS == 0) {
            char size[NUM_TEXT_SIZE];
            num_format_size_about((uint64_t)left, size);
            output_say("waiting for the coordinator to store %s (%lld s)", size,
                       (long long)(waited_ms / MS_PER_S));
        }
        clock_sleep_ms(POLL_MS);
        json_array_clear(files);
        if (find_files(look, opts, runs, files, err) != ERR_OK) {
            return err->code;
        }
    }
}

static void
warn_of_missing(struct look *look, const struct where *where, const json_t *run)
{
    AUTO_FREE char *id = mem_printf("%.8s", json_text(run, "sweep_id"));
    AUTO_JSON json_t *sweep = json_object_with("id", json_text(run, "sweep_id"));
    if (strcmp(json_text(run, "kind"), "sweep") == 0) {
        kept_files_warn(look, where, sweep);
    } else if (strcmp(json_text(run, "kind"), "trial") == 0) {
        kept_files_warn_gone(look, where, run, id);
    }
}

static void
warn_of_other_value(struct look *look, const struct opts *opts, const json_t *run)
{
    AUTO_JSON json_t *trial = nullptr;
    if (!opt_given(opts, OPT_ONLY_MODEL)
        || look_ask(look, "show", "ref", json_text(run, "id"), &trial, nullptr)
               != ERR_OK) {
        return;
    }
    const json_t *model = json_object_get(trial, "model");
    if (json_is_false(json_object_get(model, "is_result"))) {
        output_say("warning: no save has the value of %s; its model is that of step "
                   "%lld, where the value was %.6g",
                   json_text(trial, "name"), (long long)json_int(model, "step"),
                   json_num(model, "value"));
    }
}

static int cmd_artifacts(const struct opts *opts)
{
    AUTO_LOOK struct look *look = NULL;
    AUTO_JSON json_t *files = json_array();
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(ANSWER_BYTES_MAX);
    enum output_format format = OUTPUT_TABLE;
    struct where where;
    struct err err = {};
    AUTO_JSON json_t *runs = NULL;
    const char *into = opts->values[OPT_INTO];
    const char *dir = text_or(opts->values[OPT_TO], into);
    where_resolve(opts, &where);
    if (output_format_get(opts, &format, &err) != ERR_OK
        || look_open(&where, &look, &err) != ERR_OK
        || sweep_list_runs(look, opts->args[0], output_say, &runs, &err) != ERR_OK
        || find_files(look, opts, runs, files, &err) != ERR_OK
        || (dir != NULL && await_files(look, opts, runs, files, &err) != ERR_OK)) {
        return output_fail(&err);
    }
    bool is_sweep = false;
    for (size_t i = 0; i < json_array_size(runs); i++) {
        AUTO_JSON json_t *run = NULL;
        if (look_ask(look, "resolve", "ref", json_text(json_array_get(runs, i), "id"),
                     &run, &err)
            != ERR_OK) {
            return output_fail(&err);
        }
        warn_of_missing(look, &where, run);
        warn_of_other_value(look, opts, json_array_get(runs, i));
        is_sweep = strcmp(json_text(run, "kind"), "sweep") == 0;
    }
    if (into != NULL
        && (is_sweep || json_array_size(runs) > 1 || opt_given(opts, OPT_TO))) {
        (void)err_set(&err, ERR_USAGE,
                      "--into needs one trial, such as last/best, and no --to");
        return output_fail(&err);
    }
    bool to_stdout = dir != NULL && strcmp(dir, STDOUT_NAME) == 0;
    if (to_stdout && json_array_size(files) != 1) {
        (void)err_set(&err, ERR_USAGE, "--to - needs exactly one file, but %zu match",
                      json_array_size(files));
        return output_fail(&err);
    }
    if (dir != NULL && json_array_size(files) == 0) {
        output_say("'%s' has no artifacts%s; nothing was written to '%s'",
                   opts->args[0], into != NULL ? " in " WORK_FILES_DIR : "", dir);
    }
    /* Another machine's coordinator must not choose which local file is read. */
    for (size_t i = 0;
         where.connect != NULL && dir != NULL && i < json_array_size(files); i++) {
        json_object_del(json_array_get(files, i), "staged");
    }
    if (dir != NULL) {
        return fetch(look, files, dir,
                     into != NULL ? LAYOUT_PROJECT
                     : is_sweep   ? LAYOUT_BY_TRIAL
                                  : LAYOUT_PLAIN);
    }
    size_t first = json_array_size(files) == 0; /* an empty list has no `cell` */
    output_rows(files, columns + first, ARRAY_LEN(columns) - first, format,
                output_width(), &out);
    return output_flush_as(&out, format);
}

/* clang-format off */
const struct verb cli_artifacts = {
    .name = "artifacts", .fn = cmd_artifacts, .args = "RUN [PATH...]", .args_min = 1,
    .args_max = OPT_ARGS_MAX, .options = OPTS(QUERY_OPTIONS, OPT_TO, OPT_INTO, OPT_ONLY_MODEL),
    .summary = "List or download the artifacts of a run",
    .text = "PATH is a file, a directory or a pattern such as 'models/e*.pt'; the default is\n"
            "all files. If RUN is a sweep, this covers all its trials, and --to creates one\n"
            "directory per trial. The state of a file is `here` (stored), `coming` (still on\n"
            "the agent) or `refused` (not enough space).\n\n"
            "For a matrix, --to creates one directory per cell. MATRIX/best is the best trial\n"
            "of each cell.\n\n"
            REF_TEXT,
    .example = "  winnow artifacts last/17\n"
               "  winnow artifacts last/best --to out\n"
               "  winnow artifacts last/best --model --to out\n"
               "  winnow artifacts last/17 model.pt --to out\n"
               "  winnow artifacts last/17 report.txt --to - | less\n",
};
/* clang-format on */
