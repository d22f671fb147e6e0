/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_project.c – `winnow project`: the files that a sweep's trials run with; how they
 * differ from another sweep's or from a folder; a copy of them. Owns: the packages
 * while it looks at them. Knows: the look-up `show` and manifests. Does not know: how
 * packages are made. */
#include "cli/io/cmd.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>

#include "base/json.h"
#include "base/mem.h"
#include "base/sys/fsx.h"
#include "cli/io/output.h"
#include "cli/io/where_options.h"
#include "project/package/blob.h"
#include "project/package/manifest.h"
#include "project/package/text_diff.h"
#include "project/package/unpack.h"
#include "project/project_source.h"

/* Larger files are said to differ, not how. */
#define TEXT_BYTES_MAX ((size_t)256 * 1024)
/* As in cmd_look.c. */
#define ANSWER_BYTES_MAX ((size_t)512 * 1024 * 1024)

static const struct output_column columns[] = { { "path", "path", OUTPUT_TEXT },
                                                { "size", "size", OUTPUT_SIZE },
                                                { "executable", "runs", OUTPUT_TEXT },
                                                { "target", "link to", OUTPUT_TEXT },
                                                { "hash", "hash", OUTPUT_ID } };

struct viewer {
    const struct where *where;
    struct look *look;
    char *scratch; /* for packages that come from elsewhere, and for unpacking */
};

/* ---- getting a package ---- */

/* Brings a package from a coordinator to the scratch folder. */
static enum err_code download(struct viewer *viewer,
                              const struct blob_hash *hash,
                              char **path_out,
                              struct err *err)
{
    AUTO_FREE char *path = mem_printf("%s/%s.tar", viewer->scratch, hash->hex);
    AUTO_FD int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    if (fd < 0) {
        return err_set_errno(err, errno, "cannot write '%s'", path);
    }
    enum err_code code = look_receive(viewer->look, hash->hex, fd, err);
    *path_out = code == ERR_OK ? mem_take(&path) : NULL;
    return code;
}

/* Path of the sweep's package on this machine; mem_free. */
static enum err_code
find_package(struct viewer *viewer, const char *ref, char **path_out, struct err *err)
{
    AUTO_JSON json_t *args = json_object();
    AUTO_JSON json_t *shown = NULL;
    struct blob_hash hash;
    json_put_str(args, "ref", ref);
    enum err_code code = look_query(viewer->look, "show", args, &shown, err);
    if (code != ERR_OK) {
        return code;
    }
    const char *text = json_string_value(json_object_get(shown, "project"));
    const char *why = json_string_value(
        json_object_get(json_object_get(shown, "tags"), "winnow.project.not_packed"));
    if (text == NULL || !blob_hash_parse(str_from(text), &hash)) {
        return err_set(err, ERR_NOTFOUND, "'%s' has no package of its project%s%s", ref,
                       why != NULL ? ": " : ", it runs in its folder",
                       why != NULL ? why : "");
    }
    if (viewer->where->connect != NULL) {
        return download(viewer, &hash, path_out, err);
    }
    AUTO_FREE char *blobs = fsx_path_join(viewer->where->home, BLOB_FOLDER);
    *path_out = blob_path(blobs, &hash);
    return ERR_OK;
}

/* OTHER is a folder if there is one, else a sweep. */
static enum err_code read_manifest(struct viewer *viewer,
                                   const char *name,
                                   bool may_be_folder,
                                   struct manifest *out,
                                   struct err *err)
{
    if (may_be_folder && fsx_is_dir(name)) {
        return manifest_read_folder(name, out, err);
    }
    AUTO_FREE char *path = NULL;
    enum err_code code = find_package(viewer, name, &path, err);
    return code == ERR_OK ? manifest_read_package(path, out, err) : code;
}

/* ---- listing ---- */

static json_t *entry_json(const struct manifest_entry *entry)
{
    json_t *row = json_object();
    AUTO_STRBUF struct strbuf path = STRBUF_INIT(PATH_BYTES_MAX);
    strbuf_addf(&path, "%s%s", entry->path, entry->kind == PACKAGE_FOLDER ? "/" : "");
    json_put_str(row, "path", strbuf_cstr(&path));
    if (entry->kind == PACKAGE_FILE) {
        json_put_i64(row, "size", (int64_t)entry->size);
        json_put_bool(row, "executable", entry->executable);
        json_put_str(row, "hash", entry->hash.hex);
    }
    if (entry->target != NULL) {
        json_put_str(row, "target", entry->target);
    }
    return row;
}

static void
list(const struct manifest *manifest, enum output_format format, struct strbuf *out)
{
    AUTO_JSON json_t *rows = json_array();
    for (size_t i = 0; i < manifest->entries.len; i++) {
        json_push(rows, entry_json(&manifest->entries.ptr[i]));
    }
    output_rows(rows, columns, ARRAY_LEN(columns), format, output_width(), out);
}

/* ---- comparing ---- */

/* Text of one side; false when it is none, or too long. An absent file is empty. */
static bool read_text(const struct manifest *manifest,
                      const struct manifest_entry *entry,
                      struct strbuf *buf)
{
    if (entry == NULL) {
        return true;
    }
    return entry->kind == PACKAGE_FILE
           && manifest_read_file(manifest, entry, buf, NULL) == ERR_OK
           && text_diff_is_text(strbuf_str(buf));
}

static const char *change_name(const struct manifest_change *change)
{
    return change->was == NULL ? "added" : change->is == NULL ? "removed" : "changed";
}

/* {path, change, was, is, diff}; diff: the lines, if both are text and `diff` is here.
 */
static json_t *change_json(const char *scratch,
                           const struct manifest *was,
                           const struct manifest *is,
                           const struct manifest_change *change)
{
    AUTO_STRBUF struct strbuf old = STRBUF_INIT(TEXT_BYTES_MAX);
    AUTO_STRBUF struct strbuf new = STRBUF_INIT(TEXT_BYTES_MAX);
    AUTO_STRBUF struct strbuf diff = STRBUF_INIT(4 * TEXT_BYTES_MAX);
    json_t *row = json_object();
    json_put_str(row, "path",
                 change->is != NULL ? change->is->path : change->was->path);
    json_put_str(row, "change", change_name(change));
    if (change->was != NULL) {
        json_put(row, "was", entry_json(change->was));
    }
    if (change->is != NULL) {
        json_put(row, "is", entry_json(change->is));
    }
    if (read_text(was, change->was, &old) && read_text(is, change->is, &new)) {
        IGNORE_ERR(text_diff(scratch, strbuf_str(&old), strbuf_str(&new), &diff, NULL),
                   "that the file differs is said anyway");
    }
    if (diff.len > 0 && !diff.toobig) {
        json_put_str(row, "diff", strbuf_cstr(&diff));
    }
    return row;
}

/* As `diff -ru` does; what is no text is one line. */
static void print_change(const json_t *row, struct strbuf *out)
{
    const char *path = json_string_value(json_object_get(row, "path"));
    const char *diff = json_string_value(json_object_get(row, "diff"));
    strbuf_addf(out, "%s ", json_string_value(json_object_get(row, "change")));
    output_clean(path != NULL ? path : "?", out);
    strbuf_addc(out, '\n');
    struct str rest = str_from(diff);
    struct str line;
    while (str_split_next(&rest, '\n', &line) && rest.ptr != NULL) {
        AUTO_FREE char *text = mem_strndup(line.ptr, line.len);
        output_clean(text, out);
        strbuf_addc(out, '\n');
    }
}

static size_t compare(const char *scratch,
                      const struct manifest *was,
                      const struct manifest *is,
                      enum output_format format,
                      struct strbuf *out)
{
    static const struct output_column changed[] = {
        { "path", "path", OUTPUT_TEXT }, { "change", "change", OUTPUT_TEXT }
    };
    struct manifest_changes changes = { 0 };
    AUTO_JSON json_t *rows = json_array();
    manifest_compare(was, is, &changes);
    for (size_t i = 0; i < changes.all.len; i++) {
        json_push(rows, change_json(scratch, was, is, &changes.all.ptr[i]));
    }
    for (size_t i = 0; format == OUTPUT_TABLE && i < changes.all.len; i++) {
        print_change(json_array_get(rows, i), out);
    }
    if (format != OUTPUT_TABLE) {
        output_rows(rows, changed, ARRAY_LEN(changed), format, 0, out);
    }
    vec_fini(&changes.all);
    return json_array_size(rows);
}

/* ---- the verb ---- */

/* A copy that may be changed. */
static enum err_code
copy_to(struct viewer *viewer, const char *sweep, const char *dir, struct err *err)
{
    AUTO_FREE char *package = NULL;
    AUTO_FREE char *files = fsx_path_join(viewer->scratch, "files");
    enum err_code code = find_package(viewer, sweep, &package, err);
    if (code == ERR_OK) {
        code = package_unpack(package, files, NULL, err);
    }
    return code == ERR_OK ? fsx_copy_tree(files, dir, NULL, 0, err) : code;
}

static enum err_code view(struct viewer *viewer,
                          const struct opts *opts,
                          enum output_format format,
                          int *status_out,
                          struct err *err)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(ANSWER_BYTES_MAX);
    struct manifest was = { .place = NULL };
    struct manifest is = { .place = NULL };
    bool two = opts->args_len > 1;
    size_t differences = 0;
    enum err_code code = read_manifest(viewer, opts->args[0], false, &was, err);
    if (code == ERR_OK && two) {
        code = read_manifest(viewer, opts->args[1], true, &is, err);
    }
    if (code == ERR_OK && two) {
        differences = compare(viewer->scratch, &was, &is, format, &out);
    } else if (code == ERR_OK) {
        list(&was, format, &out);
    }
    manifest_fini(&was);
    manifest_fini(&is);
    int status = code == ERR_OK ? output_flush_as(&out, format) : 0;
    *status_out = status == 0 && differences > 0 ? 1 : status;
    return code;
}

int cmd_project(const struct opts *opts)
{
    enum output_format format = OUTPUT_TABLE;
    struct where where;
    struct err err = { 0 };
    const char *dir = opts->values[OPT_TO];
    int status = 0;
    where_resolve(opts, &where);
    struct viewer viewer = { .where = &where };
    enum err_code code = output_format_get(opts, &format, &err);
    if (code == ERR_OK && dir != NULL && opts->args_len > 1) {
        code = err_set(&err, ERR_USAGE, "project: give OTHER or --to, not both");
    }
    if (code == ERR_OK) {
        code = look_open(&where, &viewer.look, &err);
    }
    if (code == ERR_OK) {
        code = project_make_scratch(&viewer.scratch, &err);
    }
    if (code == ERR_OK) {
        code = dir != NULL ? copy_to(&viewer, opts->args[0], dir, &err)
                           : view(&viewer, opts, format, &status, &err);
    }
    if (viewer.scratch != NULL) {
        IGNORE_ERR(fsx_remove_tree(viewer.scratch, NULL), "it is only left over");
    }
    mem_free(viewer.scratch);
    look_close(viewer.look);
    return code == ERR_OK ? status : output_fail(&err);
}
