/* SPDX-License-Identifier: Apache-2.0 */
/* folder_read.c – files and folders of mlruns as JSON.
 * Knows how MLflow writes: one file a value, its name the key, with folders where the
 * key has a slash. Does not know what the values mean. */
#include "client/mlflow/folder_internal.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/json_reader.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/owned.h"
#include "base/sys/beneath.h"
#include "base/sys/dir.h"
#include "base/sys/fsx.h"
#include "base/text.h"
#include "base/yaml.h"
#include "core/ids.h"

#define META "meta.yaml"

void mlflow_paths_fini(struct mlflow_paths *paths)
{
    vec_destroy_all(&paths->items, mem_free);
}

static bool is_dir(const struct mlflow_folder *self, const char *path)
{
    AUTO_FD int fd = beneath_open(self->root, path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return fd >= 0;
}

bool folder_reports_entry(const char *name, int error)
{
    return (error != ENOENT && error != ENOTDIR) || run_id_is_valid(name);
}

void folder_check_dir(const struct mlflow_folder *self,
                      const char *path,
                      const struct dir *dir)
{
    if (dir->error != 0 && dir->error != ENOENT) {
        mlflow_report(&self->source, path, "it cannot be read as a directory");
    }
}

bool folder_is_deleted(const json_t *meta)
{
    return strcmp(json_text(meta, "lifecycle_stage"), "deleted") == 0;
}

/* Why a folder without a readable meta.yaml is nothing to list, if that is news: others
 * lie between those of MLflow. */
static void report_unreadable(const struct mlflow_folder *self,
                              const char *path,
                              const char *name,
                              int error)
{
    bool none = error == ENOENT || error == ENOTDIR;
    if (folder_reports_entry(name, error)) {
        mlflow_report(&self->source, path,
                      none ? "it has no meta.yaml"
                      : error == EXDEV
                          ? "it is a symbolic link that points outside the store"
                          : "its meta.yaml cannot be read");
    }
}

void folder_list(struct mlflow_folder *self, const char *path, struct mlflow_paths *out)
{
    AUTO_DIR struct dir dir = mlflow_open_dir(self->root, path);
    folder_check_dir(self, path, &dir);
    while (dir_next(&dir)) {
        AUTO_FREE char *inner = mlflow_path_below(path, dir.name);
        AUTO_FREE char *meta = mlflow_path_below(inner, META);
        AUTO_FD int fd =
            beneath_open(self->root, meta, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
        if (fd >= 0) {
            char *name = mem_strdup(dir.name);
            vec_push(&out->items, name);
        } else {
            report_unreadable(self, inner, dir.name, errno);
        }
    }
    if (out->items.len > 0) {
        qsort(out->items.ptr, out->items.len, sizeof *out->items.ptr, compare_texts);
    }
}

void folder_names(struct mlflow_folder *self,
                  const char *path,
                  struct mlflow_paths *out)
{
    struct mlflow_paths open = {};
    char *top = mem_strdup("");
    vec_push(&open.items, top);
    while (open.items.len > 0) {
        AUTO_FREE char *folder = vec_pop(&open.items);
        AUTO_FREE char *full =
            folder[0] != '\0' ? mlflow_path_below(path, folder) : mem_strdup(path);
        AUTO_DIR struct dir dir = mlflow_open_dir(self->root, full);
        folder_check_dir(self, full, &dir);
        while (dir_next(&dir)) {
            char *name = mlflow_path_below(folder, dir.name);
            AUTO_FREE char *inner = mlflow_path_below(path, name);
            /* A key is no longer; so links in a circle end too. */
            bool deeper = strlen(name) <= METRIC_NAME_BYTES_MAX && is_dir(self, inner);
            if (deeper) {
                vec_push(&open.items, name);
            } else {
                vec_push(&out->items, name);
            }
        }
    }
    mlflow_paths_fini(&open);
    if (out->items.len > 0) {
        qsort(out->items.ptr, out->items.len, sizeof *out->items.ptr, compare_texts);
    }
}

/* The file's bytes, at most text->max. */
static enum err_code read_text(const struct mlflow_folder *self,
                               const char *path,
                               struct strbuf *text,
                               struct err *err)
{
    struct stat status;
    AUTO_FD int fd = beneath_open(self->root, path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0) {
        return errno == EXDEV
                   ? err_set(err, ERR_DENIED,
                             "'%s' is a symbolic link that points outside the store",
                             path)
                   : err_set_errno(err, errno, "cannot open '%s'", path);
    }
    if (fstat(fd, &status) != 0 || !S_ISREG(status.st_mode)) {
        return err_set(err, ERR_INVALID, "'%s' is not a regular file", path);
    }
    return fsx_read_fd(fd, path, text, err);
}

/* ---- meta.yaml ---- */

static json_t *json_of(const struct yaml_node *node)
{
    if (node->kind == YAML_SCALAR) {
        return yaml_scalar_kind(node) == YAML_NULL ? NULL : json_string(node->text);
    }
    if (node->kind != YAML_MAP) {
        return NULL;
    }
    json_t *object = json_object();
    for (size_t i = 0; i < node->len; i++) {
        json_t *value = json_of(node->items[i]);
        if (value != NULL) {
            json_put(object, node->keys[i]->text, value);
        }
    }
    return object;
}

enum err_code
folder_meta(struct mlflow_folder *self, const char *path, json_t **out, struct err *err)
{
    AUTO_FREE char *file = mlflow_path_below(path, META);
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(YAML_BYTES_MAX);
    AUTO_YAML struct yaml_node *root = NULL;
    enum err_code code = read_text(self, file, &text, err);
    if (code == ERR_OK) {
        code = yaml_parse(strbuf_cstr(&text), text.len, file, &root, err);
    }
    if (code == ERR_OK && root->kind != YAML_MAP) {
        code = err_set(err, ERR_INVALID, "'%s' is not a YAML mapping", file);
    }
    if (code == ERR_OK) {
        *out = json_of(root);
    }
    return code;
}

/* ---- values ---- */

enum err_code folder_pairs(struct mlflow_folder *self,
                           const char *path,
                           const char *name,
                           json_t **out,
                           struct err *err)
{
    struct mlflow_paths CLEANUP(mlflow_paths_fini) names = {};
    AUTO_FREE char *folder = mlflow_path_below(path, name);
    AUTO_JSON json_t *pairs = json_array();
    enum err_code code = ERR_OK;
    folder_names(self, folder, &names);
    for (size_t i = 0; i < names.items.len && code == ERR_OK; i++) {
        AUTO_STRBUF struct strbuf text = STRBUF_INIT(JSON_BYTES_MAX / 8);
        AUTO_FREE char *file = mlflow_path_below(folder, names.items.ptr[i]);
        code = read_text(self, file, &text, err);
        json_t *key = json_string(names.items.ptr[i]);
        json_t *value = json_stringn(strbuf_cstr(&text), text.len);
        if (code == ERR_OK
            && (key == NULL || value == NULL
                || strlen(text.ptr != NULL ? text.ptr : "") != text.len)) {
            code = err_set(err, ERR_INVALID, "'%s' is not valid UTF-8", file);
        }
        if (code != ERR_OK) {
            json_decref(key);
            json_decref(value);
            break;
        }
        json_t *pair = json_object();
        json_put(pair, "key", key);
        json_put(pair, "value", value);
        json_push(pairs, pair);
    }
    if (code == ERR_OK) {
        *out = mem_take(&pairs);
    }
    return code;
}

char *folder_experiment(struct mlflow_folder *self, const char *id)
{
    AUTO_FREE char *trashed = mem_printf(".trash/%s", id);
    return is_dir(self, id)        ? mem_strdup(id)
           : is_dir(self, trashed) ? mem_take(&trashed)
                                   : NULL;
}
