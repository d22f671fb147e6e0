/* SPDX-License-Identifier: Apache-2.0 */
/* write_log.c – reads the log of agent/helper/writes.c. */
#include "agent/process/write_watch.h"

#include <fcntl.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <unistd.h>

#include "agent/helper/writes.h"
#include "base/sys/fsx.h"
#include "package/package.h"

/* Stores and logs that are made to be shared, and libraries' scratch files. */
static const char *const harmless[] = {
    "/proc/*",
    "/sys/*",
    "*.lock",
    "*.log",
    "*.pyc",
    "*.db",
    "*.sqlite",
    "*.sqlite3",
    "*.*-wal",
    "*.*-shm",
    "*.*-journal",
    "*/mlruns/",
    "*/mlartifacts/",
    "*/wandb/",
    "*/site-packages/",
    "*/torchinductor_*",
    "*/torch_extensions/",
    "*/hsperfdata_*",
    "*/pymp-*",
    "*/joblib_memmapping_*",
    "*/__autograph_generated_*",
    "*/__KMP_*",
    "*/fontlist-*.json",
    "*/catboost_info/",
    "*/ray/session_*",
    "*/Rtmp*/",
};

bool write_is_harmless(const char *path, const char *project)
{
    size_t end = strlen(path);
    bool found = false;
    /* The project itself may be below a hidden directory. */
    for (size_t len = 2; len <= end && !found; len++) {
        bool is_dir = path[len] == '/';
        if (is_dir || len == end) {
            AUTO_FREE char *entry = mem_strndup(path, len);
            AUTO_FREE char *marked = mem_strndup(path, len + is_dir);
            found = entry_is_incidental(entry, is_dir);
            for (size_t i = 0; i < ARRAY_LEN(harmless) && !found; i++) {
                found = fnmatch(harmless[i], marked, 0) == 0;
            }
            found &= strcmp(project, entry) != 0 && !text_has_head(project, entry, '/');
        }
    }
    return found;
}

void write_log_begin(const char *tmp_dir)
{
    AUTO_FREE char *path = mem_printf("%s" WRITES_SUFFIX, tmp_dir);
    unlink(path); /* not truncated, since a process may have it mapped */
    AUTO_FD int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
}

static bool is_private(const char *path, const struct write_scope *scope)
{
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): an agent sets no variables */
    const char *cache = getenv("XDG_CACHE_HOME");
    bool found = false;
    for (size_t i = 0; i <= ARRAY_LEN(scope->private_dirs) && !found; i++) {
        const char *dir = i > 0 ? scope->private_dirs[i - 1] : cache;
        AUTO_FREE char *real = NULL;
        found = dir != NULL && fsx_real_path(dir, &real, NULL) == ERR_OK
                && text_has_head(path, real, '/')
                && !text_has_head(scope->project, real, '/');
    }
    return found;
}

static void add_record(struct write_log *log, const char *head, const char *given)
{
    size_t i = 0;
    while (i < log->files.len && strcmp(log->files.ptr[i].real, head + 2) != 0) {
        i++;
    }
    if (i == log->files.len) {
        struct shared_write file = { WRITE_UPDATED, head[1] == WRITES_EXISTED,
                                     mem_strdup(given), mem_strdup(head + 2) };
        vec_push(&log->files, file);
    }
    struct shared_write *file = &log->files.ptr[i];
    if (!fsx_exists(file->real)) {
        file->kind = WRITE_REMOVED;
    } else if (head[0] != WRITES_UPDATE) {
        file->kind = file->existed ? WRITE_REPLACED : WRITE_CREATED;
    }
}

void write_log_read(const char *tmp_dir,
                    const struct write_scope *scope,
                    struct write_log *log)
{
    AUTO_FREE char *path = mem_printf("%s" WRITES_SUFFIX, tmp_dir);
    AUTO_STRBUF struct strbuf bytes = STRBUF_INIT(2 * WRITES_BYTES_MAX);
    IGNORE_ERR(fsx_read_file(path, &bytes, NULL), "the trial was not watched");
    struct str rest = { strbuf_cstr(&bytes), bytes.len };
    struct str head;
    struct str given;
    while (str_split_next(&rest, '\0', &head) && head.len > 2
           && str_split_next(&rest, '\0', &given)) {
        const char *real = head.ptr + 2;
        if ((head.ptr[1] == WRITES_EXISTED || fsx_exists(real))
            && !write_is_harmless(real, scope->project) && !is_private(real, scope)) {
            add_record(log, head.ptr, given.ptr);
        }
    }
}

void write_log_end(const char *tmp_dir)
{
    AUTO_FREE char *path = mem_printf("%s" WRITES_SUFFIX, tmp_dir);
    unlink(path);
}

void write_log_fini(struct write_log *log)
{
    for (size_t i = 0; i < log->files.len; i++) {
        mem_free(log->files.ptr[i].given);
    }
    vec_free_members(&log->files, real);
}
