/* SPDX-License-Identifier: Apache-2.0 */
/* declared_outputs.c – turns a trial's outputs into pinned inputs.
 *
 * An output is stored in the form in which inputs travel, so the coordinator passes it
 * to the next step without repacking it. */
#include "agent/internal.h"

#include <errno.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/agent_internal.h"
#include "agent/capture.h"
#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "core/output_names.h"
#include "package/data_hash.h"

/* ---- before the start ---- */

/* A copy may contain links to the user's directories, where nothing must be removed. */
static enum err_code
make_parents(const char *work_dir, const char *name, struct err *err)
{
    for (const char *end = strchr(name, '/'); end != NULL; end = strchr(end + 1, '/')) {
        AUTO_FREE char *dir = mem_printf("%s/%.*s", work_dir, (int)(end - name), name);
        struct stat status;
        if ((mkdir(dir, 0777) != 0 && errno != EEXIST) || lstat(dir, &status) != 0) {
            return err_set_errno(err, errno, "cannot create '%s'", dir);
        }
        if (!S_ISDIR(status.st_mode)) {
            return err_set(err, ERR_INVALID,
                           "'%.*s' is a file, or a link to a directory that trials "
                           "share: write the output somewhere else",
                           (int)(end - name), name);
        }
    }
    return ERR_OK;
}

enum err_code declared_outputs_clear(const struct trial *trial, struct err *err)
{
    const struct sweep_spec *spec = trial->sweep->spec;
    for (size_t i = 0; i < spec->outputs_len; i++) {
        const char *name = spec->outputs[i].path;
        AUTO_FREE char *path = fsx_path_join(trial->launch.work_dir, name);
        enum err_code code =
            trial->project != NULL
                ? make_parents(trial->launch.work_dir, name, err)
                : err_set(err, ERR_INVALID,
                          "the trial has no working copy: set project.copy to true");
        code = code == ERR_OK ? fsx_remove_tree(path, err) : code;
        if (code != ERR_OK) {
            (void)err_wrap(err, "output '%s'", name);
            return code;
        }
    }
    return ERR_OK;
}

/* ---- as an artifact ---- */

static enum err_code add_artifact(struct capture *capture,
                                  const char *name,
                                  const char *blobs,
                                  const struct data_version *version,
                                  json_t *pin,
                                  struct err *err)
{
    AUTO_FREE char *blob = blob_path(blobs, &version->blob);
    AUTO_FREE char *as =
        mem_printf(OUTPUTS_DIR "/%s%s", name, version->is_directory ? ".tar" : "");
    uint64_t size = 0;
    enum err_code code = blob_size(blobs, &version->blob, &size, err);
    json_put_str(pin, "blob", version->blob.hex);
    json_put_i64(pin, "blob_size", (int64_t)size);
    struct captured file = {
        .path = as, .hash = version->blob, .size = size, .time_ms = clock_wall().ms
    };
    return code == ERR_OK ? capture_hashed(capture, blob, &file, err) : code;
}

/* ---- in a shared directory ---- */

static bool is_link(const char *path)
{
    struct stat status;
    return lstat(path, &status) == 0 && S_ISLNK(status.st_mode);
}

/* Renames it if possible. Links are resolved, because their targets may not last. */
static enum err_code move_or_copy(const char *from, const char *to, struct err *err)
{
    AUTO_DATA_LIST struct data_list list = { .root = from };
    enum err_code code = data_list_read(&list, err);
    bool has_links = is_link(from);
    for (size_t i = 0; i < list.entries.len && !has_links; i++) {
        AUTO_FREE char *path = data_list_path(&list, list.entries.ptr[i].path);
        has_links = is_link(path);
    }
    if (code != ERR_OK || (!has_links && rename(from, to) == 0)) {
        return code;
    }
    if (!list.is_directory) {
        return fsx_copy_file(from, to, err);
    }
    code = fsx_mkdirs(to, 0777, err);
    for (size_t i = 0; i < list.entries.len && code == ERR_OK; i++) {
        const struct data_entry *entry = &list.entries.ptr[i];
        AUTO_FREE char *source = fsx_path_join(from, entry->path);
        AUTO_FREE char *target = fsx_path_join(to, entry->path);
        code = entry->is_directory ? fsx_mkdirs(target, 0777, err)
                                   : fsx_copy_file(source, target, err);
    }
    return code;
}

/* Moves it by way of `temp` to SHARED/NAME-HASH/NAME, which is complete or absent. */
static enum err_code publish_shared(const struct output_spec *output,
                                    const char *path,
                                    const char *temp,
                                    struct data_version *version,
                                    json_t *pin,
                                    struct err *err)
{
    const char *name = text_base_name(output->path);
    AUTO_FREE char *moved = fsx_path_join(temp, name);
    if (fsx_mkdirs(temp, 0777, err) != ERR_OK
        || move_or_copy(path, moved, err) != ERR_OK
        || data_hash(moved, NULL, version, err) != ERR_OK) {
        return err->code;
    }
    AUTO_FREE char *dir =
        mem_printf("%s/%s-%s", output->shared, name, version->hash.hex);
    AUTO_FREE char *target = fsx_path_join(dir, name);
    struct data_version there;
    json_put_str(pin, "path", target);
    json_put_bool(pin, "package", false);
    if (data_hash(target, NULL, &there, NULL) == ERR_OK
        && blob_hash_eq(&there.hash, &version->hash)) {
        return ERR_OK;
    }
    enum err_code code = fsx_remove_tree(dir, err);
    return code == ERR_OK ? fsx_publish_tree(temp, dir, err) : code;
}

/* ---- after the exit ---- */

static enum err_code store_output(const struct trial *trial,
                                  const struct output_spec *output,
                                  struct capture *capture,
                                  json_t *pin,
                                  struct err *err)
{
    AUTO_FREE char *path = fsx_path_join(trial->launch.work_dir, output->path);
    AUTO_FREE char *temp =
        mem_printf("%s/.output-%s",
                   output->shared != NULL ? output->shared : capture->dir, trial->name);
    struct data_version version = { .bytes = 0 };
    enum err_code code = ERR_OK;
    json_put_str(pin, "path", output->path);
    if (output->shared != NULL) {
        code = publish_shared(output, path, temp, &version, pin, err);
    } else if ((code = data_store(path, temp, &version, err)) == ERR_OK) {
        code = add_artifact(capture, output->path, temp, &version, pin, err);
    } else if (code == ERR_TOOBIG) {
        (void)err_set(err, code,
                      "it is too large for a package: declare it as {path: %s, shared: "
                      "DIRECTORY}, with a directory that all machines can access",
                      output->path);
    }
    IGNORE_ERR(fsx_remove_tree(temp, NULL), "it only takes space");
    json_put_str(pin, "hash", version.hash.hex);
    json_put_str(pin, "kind", version.is_directory ? "directory" : "file");
    json_put_i64(pin, "size", (int64_t)version.bytes);
    json_put_i64(pin, "files", (int64_t)version.files);
    json_put_str(pin, "run", trial->run_id.hex);
    return code;
}

enum err_code declared_outputs_take(const struct trial *trial,
                                    struct capture *capture,
                                    json_t *pins,
                                    struct err *err)
{
    const struct sweep_spec *spec = trial->sweep->spec;
    for (size_t i = 0; i < spec->outputs_len; i++) {
        const char *name = spec->outputs[i].path;
        AUTO_FREE char *path = fsx_path_join(trial->launch.work_dir, name);
        if (!fsx_exists(path)) {
            return err_set(err, ERR_NOTFOUND,
                           "the program did not write the output '%s': write it in the "
                           "working directory, or remove it from 'outputs'",
                           name);
        }
    }
    for (size_t i = 0; i < spec->outputs_len; i++) {
        json_t *pin = json_object();
        json_push(pins, pin);
        enum err_code code = store_output(trial, &spec->outputs[i], capture, pin, err);
        if (code != ERR_OK) {
            (void)err_wrap(err, "cannot store the output '%s'", spec->outputs[i].path);
            return code;
        }
    }
    return ERR_OK;
}
