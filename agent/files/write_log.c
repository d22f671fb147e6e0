/* SPDX-License-Identifier: Apache-2.0 */
/* write_log.c – reads the log of agent/helper/writes.c into a manifest. */
#include "agent/files/trial_manifest.h"

#include <fcntl.h>
#include <unistd.h>

#include "agent/helper/writes.h"
#include "base/sys/environ.h"
#include "base/sys/fsx.h"
#include "package/rules/entry_names.h"

void write_log_begin(const char *tmp_dir)
{
    AUTO_FREE char *path = mem_printf("%s" WRITES_SUFFIX, tmp_dir);
    unlink(path); /* not truncated, since a process may have it mapped */
    AUTO_FD int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
}

static bool is_below(const char *path, const char *dir, const char *project)
{
    AUTO_FREE char *real = NULL;
    return dir != NULL && fsx_real_path(dir, &real, NULL) == ERR_OK
           && text_has_head(path, real, '/') && !text_has_head(project, real, '/');
}

static bool may_collide(struct trial_manifest *manifest,
                        const char *path,
                        const struct write_scope *scope)
{
    const char *rest = path_after_project(path, scope->project);
    bool is_safe =
        path_kind_of(rest) >= NAME_SHARED || text_has_head(path, "/proc", '/')
        || text_has_head(path, "/sys", '/')
        || manifest_is_in_cache(manifest, path, rest)
        || is_below(path, environ_nonempty("XDG_CACHE_HOME"), scope->project);
    for (size_t i = 0; i < ARRAY_LEN(scope->private_dirs) && !is_safe; i++) {
        is_safe = is_below(path, scope->private_dirs[i], scope->project);
    }
    return !is_safe;
}

/* Only a file's first record shows whether it existed. */
static void
add_record(struct trial_manifest *manifest, const char *head, const char *given)
{
    struct trial_file *file =
        manifest_add_file(manifest, PLACE_OUTSIDE, head + 2, given, FILE_UPDATED);
    file->existed |= head[1] == WRITES_EXISTED;
    file->is_exclusive |= head[0] == WRITES_TEMPORARY && !file->existed;
    if (!fsx_exists(file->path)) {
        file->change = FILE_REMOVED;
    } else if (head[0] != WRITES_UPDATE) {
        file->change = file->existed ? FILE_REPLACED : FILE_CREATED;
    }
}

bool write_log_read(const char *tmp_dir, const char *project, struct logged_paths *out)
{
    AUTO_FREE char *path = mem_printf("%s" WRITES_SUFFIX, tmp_dir);
    AUTO_STRBUF struct strbuf bytes = STRBUF_INIT(2 * WRITES_BYTES_MAX);
    bool exists = fsx_read_file(path, &bytes, nullptr) != ERR_NOTFOUND;
    struct str rest = { strbuf_cstr(&bytes), bytes.len };
    struct str head;
    struct str given;
    while (str_split_next(&rest, '\0', &head) && head.len > 2
           && str_split_next(&rest, '\0', &given)) {
        struct str real = str_from(head.ptr + 2);
        char action = head.ptr[0];
        if (action == WRITES_READ_BACK && map_str_has(&out->written, real)) {
            map_str_set(&out->read_back, real, nullptr);
        } else if (action == WRITES_READ) {
            int64_t size = strtoll(given.ptr, nullptr, 10);
            mem_free(map_str_set(&out->read, real, mem_dup(&size, sizeof size)));
        } else if ((action == WRITES_TRUNCATE || action == WRITES_TEMPORARY
                    || action == WRITES_RENAME_TO)
                   && path_kind_of(path_after_project(real.ptr, project))
                          < NAME_SHARED) {
            map_str_set(&out->written, real, nullptr);
        }
    }
    return exists;
}

void logged_paths_fini(struct logged_paths *paths)
{
    map_str_fini(&paths->written);
    map_str_fini(&paths->read_back);
    map_str_destroy_all(&paths->read, mem_free);
}

void manifest_add_logged(struct trial_manifest *manifest,
                         const char *tmp_dir,
                         const struct write_scope *scope)
{
    AUTO_FREE char *path = mem_printf("%s" WRITES_SUFFIX, tmp_dir);
    AUTO_STRBUF struct strbuf bytes = STRBUF_INIT(2 * WRITES_BYTES_MAX);
    IGNORE_ERR(fsx_read_file(path, &bytes, NULL), "the trial was not watched");
    unlink(path);
    struct str rest = { strbuf_cstr(&bytes), bytes.len };
    struct str head;
    struct str given;
    while (str_split_next(&rest, '\0', &head) && head.len > 2
           && str_split_next(&rest, '\0', &given)) {
        const char *real = head.ptr + 2;
        if (real[0] == '/' && head.ptr[0] != WRITES_READ_BACK
            && head.ptr[0] != WRITES_READ
            && (head.ptr[1] == WRITES_EXISTED || fsx_exists(real))
            && may_collide(manifest, real, scope)) {
            add_record(manifest, head.ptr, given.ptr);
        }
    }
}
