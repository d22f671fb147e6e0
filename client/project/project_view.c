/* SPDX-License-Identifier: Apache-2.0 */
/* project_view.c – reads the stored package of a sweep's project, downloading it from
 * the coordinator if necessary. */
#include "client/project/project.h"

#include "base/json_reader.h"
#include "base/sys/fsx.h"
#include "client/connection/results.h"
#include "client/project/project_source.h"
#include "package/blob.h"
#include "package/manifest.h"
#include "package/text_diff.h"
#include "package/unpack.h"

/* Larger files are reported as changed, without a diff. */
#define TEXT_BYTES_MAX ((size_t)256 * 1024)

struct viewer {
    const struct where *where;
    struct look *look;
    char *scratch; /* for packages that come from elsewhere, and for unpacking */
};

static enum err_code viewer_open(struct viewer *viewer, struct err *err)
{
    enum err_code code = look_open(viewer->where, &viewer->look, err);
    return code == ERR_OK ? project_make_scratch(&viewer->scratch, err) : code;
}

static void viewer_fini(struct viewer *viewer)
{
    if (viewer->scratch != NULL) {
        IGNORE_ERR(fsx_remove_tree(viewer->scratch, NULL), "it is only left over");
    }
    mem_free(viewer->scratch);
    look_close(viewer->look);
}

/* ---- getting a package ---- */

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
    if (json_object_get(shown, "matrix") != NULL) {
        return err_set(
            err, ERR_USAGE,
            "'%s' is a matrix; specify one of the cells that winnow show lists", ref);
    }
    AUTO_JSON json_t *revisions = NULL;
    const char *sweep = json_str(shown, "sweep_id");
    if (sweep != NULL
        && look_ask(viewer->look, "revisions", "sweep", sweep, &revisions, err)
               != ERR_OK) {
        return err->code;
    }
    AUTO_JSON json_t *revision = trial_revision(revisions, shown);
    const char *text = json_str(sweep != NULL ? revision : shown, "project");
    const char *why =
        json_str(json_object_get(shown, "tags"), "winnow.project.not_packed");
    if (text == NULL || !blob_hash_parse(str_from(text), &hash)) {
        return err_set(err, ERR_NOTFOUND, "the project of '%s' was not packaged%s%s",
                       ref,
                       why != NULL ? ": " : ": trials run directly in its directory",
                       why != NULL ? why : "");
    }
    if (viewer->where->connect != NULL) {
        *path_out = mem_printf("%s/%s.tar", viewer->scratch, hash.hex);
        return look_download(viewer->look, hash.hex, *path_out, 0600, err);
    }
    AUTO_FREE char *blobs = fsx_path_join(viewer->where->home, BLOB_FOLDER);
    *path_out = blob_path(blobs, &hash);
    return ERR_OK;
}

/* With `compared`, `name` is a directory if one exists; otherwise it is a sweep. */
static enum err_code read_manifest(struct viewer *viewer,
                                   const char *name,
                                   const struct manifest *compared,
                                   struct manifest *out,
                                   struct err *err)
{
    if (compared != NULL && fsx_is_dir(name)) {
        const struct package_filter filter = { .compared = &compared->left_out };
        return manifest_read_folder(name, &filter, out, err);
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
    json_put_optional(row, "target", entry->target);
    return row;
}

/* ---- comparing ---- */

/* Reads one side of a diff; false if it is not text or too long. Absent is empty. */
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

/* {path, change, was, is, diff}; `diff` needs two text files and the diff program. */
static json_t *change_json(const char *scratch,
                           const struct manifest *was,
                           const struct manifest *is,
                           const struct manifest_change *change)
{
    AUTO_STRBUF struct strbuf old = STRBUF_INIT(TEXT_BYTES_MAX);
    AUTO_STRBUF struct strbuf new = STRBUF_INIT(TEXT_BYTES_MAX);
    AUTO_STRBUF struct strbuf diff = STRBUF_INIT(4 * TEXT_BYTES_MAX);
    json_t *row = json_object_with("path", change->is != NULL ? change->is->path
                                                              : change->was->path);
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

enum err_code project_view(const struct where *where,
                           const char *sweep,
                           const char *other,
                           json_t *rows,
                           struct err *err)
{
    struct viewer CLEANUP(viewer_fini) viewer = { .where = where };
    struct manifest CLEANUP(manifest_fini) was = { .place = NULL };
    struct manifest CLEANUP(manifest_fini) is = { .place = NULL };
    struct manifest_changes changes = {};
    if (viewer_open(&viewer, err) != ERR_OK
        || read_manifest(&viewer, sweep, NULL, &was, err) != ERR_OK
        || (other != NULL && read_manifest(&viewer, other, &was, &is, err) != ERR_OK)) {
        return err->code;
    }
    if (other == NULL) {
        for (size_t i = 0; i < was.entries.len; i++) {
            json_push(rows, entry_json(&was.entries.ptr[i]));
        }
        return ERR_OK;
    }
    manifest_compare(&was, &is, &changes);
    for (size_t i = 0; i < changes.all.len; i++) {
        json_push(rows, change_json(viewer.scratch, &was, &is, &changes.all.ptr[i]));
    }
    vec_fini(&changes.all);
    return ERR_OK;
}

enum err_code project_copy(const struct where *where,
                           const char *sweep,
                           const char *dir,
                           struct err *err)
{
    struct viewer CLEANUP(viewer_fini) viewer = { .where = where };
    AUTO_FREE char *package = NULL;
    if (viewer_open(&viewer, err) != ERR_OK
        || find_package(&viewer, sweep, &package, err) != ERR_OK) {
        return err->code;
    }
    AUTO_FREE char *files = fsx_path_join(viewer.scratch, "files");
    enum err_code code = package_unpack(package, files, NULL, err);
    static const char *const own[] = { PACKAGE_OWN_DIR };
    file_status_apply(files);
    return code == ERR_OK ? fsx_copy_tree(files, dir, own, ARRAY_LEN(own), err) : code;
}
