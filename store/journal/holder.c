/* SPDX-License-Identifier: Apache-2.0 */
/* holder.c – creates, reads and removes the directory that describes the lease holder.
 */
#include "store/journal/journal.h"

#include <inttypes.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/json.h"
#include "base/json_reader.h"
#include "base/sys/fsx.h"
#include "base/sys/network_fs.h"
#include "base/sys/process.h"

#define PROCESS_BYTES_MAX ((size_t)16 * 1024)

char *holder_dir(const char *journal, uint64_t epoch, uint64_t token)
{
    return mem_printf("%s/holder-%" PRIu64 "-%" PRIu64, journal, epoch, token);
}

/* With the work directory, this tells a process from all others. Owned. */
static char *process_identity(void)
{
    struct stat namespace = { .st_ino = 0 };
    IGNORE_ERR(stat("/proc/self/ns/pid", &namespace), "then there is only one");
    return mem_printf("%llu:%ld", (unsigned long long)namespace.st_ino, (long)getpid());
}

enum err_code holder_write(const char *dir, const char *work_dir, struct err *err)
{
    AUTO_FREE char *name = process_describe_self();
    AUTO_FREE char *identity = process_identity();
    AUTO_JSON json_t *process = json_object_with("name", name);
    json_put_str(process, "identity", identity);
    json_put_str(process, "work_dir", work_dir);
    AUTO_FREE char *text = json_dump_line(process);
    AUTO_FREE char *path = fsx_path_join(dir, "process");
    AUTO_FREE char *trash = fsx_path_join(dir, "trash");
    enum err_code code = fsx_mkdirs(trash, 0700, err);
    return code == ERR_OK ? fsx_write_atomic(path, text, strlen(text), 0600, err)
                          : code;
}

/* NULL if it cannot be read. */
static json_t *read_process(const char *dir)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(PROCESS_BYTES_MAX);
    AUTO_FREE char *path = fsx_path_join(dir, "process");
    json_t *process = NULL;
    return fsx_read_file(path, &text, NULL) == ERR_OK
                   && json_parse(strbuf_cstr(&text), text.len, &process, NULL) == ERR_OK
               ? process
               : NULL;
}

void holder_read(const char *journal,
                 const struct lease_state *lease,
                 struct holder *out)
{
    *out = (struct holder){ .state = HOLDER_NONE, .lease = *lease };
    if (lease->duration_ms == 0) {
        return;
    }
    AUTO_FREE char *dir = holder_dir(journal, lease->epoch, lease->token);
    AUTO_JSON json_t *process = read_process(dir);
    /* The name of a work directory is random, so it exists on one machine only. */
    const char *work_dir = json_text(process, "work_dir");
    AUTO_FREE char *lock = fsx_path_join(work_dir, "lock");
    bool is_local = work_dir[0] == '/' && fsx_exists(lock);
    if (is_local && !fsx_is_locked(lock)) {
        return;
    }
    AUTO_FREE char *identity = process_identity();
    out->is_this_process =
        is_local && strcmp(json_text(process, "identity"), identity) == 0;
    out->state = out->is_this_process || lease_is_current(lease) ? HOLDER_CURRENT
                                                                 : HOLDER_EXPIRED;
    out->dir = mem_take(&dir);
    out->name =
        mem_strdup(process != NULL ? json_text(process, "name") : "another process");
    out->work_dir = is_local ? mem_strdup(work_dir) : NULL;
}

void holder_fini(struct holder *holder)
{
    mem_free(holder->dir);
    mem_free(holder->name);
    mem_free(holder->work_dir);
    *holder = (struct holder){ .state = HOLDER_NONE };
}

struct cleanup {
    const char *journal;
    uint64_t last_epoch;
    struct err failure;
};

/* Only the trash matters for safety; a frozen process may keep other files open. */
static void remove_holder(struct cleanup *cleanup, uint64_t epoch, uint64_t token)
{
    AUTO_FREE char *dir = holder_dir(cleanup->journal, epoch, token);
    AUTO_FREE char *trash = fsx_path_join(dir, "trash");
    struct err why = {};
    network_fs_refresh(trash);
    if (fsx_remove_tree(trash, &why) != ERR_OK && fsx_exists(trash)) {
        cleanup->failure = why;
    }
    network_fs_refresh(dir);
    IGNORE_ERR(fsx_remove_tree(dir, NULL), "the next holder tries again");
}

static void remove_if_earlier(void *ctx, const char *, const char *name)
{
    struct cleanup *cleanup = ctx;
    uint64_t n[2];
    if (directory_name_numbers(name, "holder", n, 2) && n[0] <= cleanup->last_epoch) {
        remove_holder(cleanup, n[0], n[1]);
    }
}

enum err_code holder_remove_earlier(const char *journal,
                                    const struct lease_state *previous,
                                    struct err *err)
{
    struct cleanup cleanup = { .journal = journal, .last_epoch = previous->epoch };
    network_fs_refresh(journal);
    remove_holder(&cleanup, previous->epoch, previous->token);
    enum err_code code = directory_each(journal, remove_if_earlier, &cleanup, err);
    return code == ERR_OK && cleanup.failure.code != ERR_OK
               ? err_set(err, cleanup.failure.code, "%s", cleanup.failure.msg)
               : code;
}
