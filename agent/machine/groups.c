/* SPDX-License-Identifier: Apache-2.0 */
/* groups.c – a control group for each attempt that asked for memory.
 *
 * Made below our own group and nowhere else: what is above belongs to systemd, a
 * container's runtime or a batch system. With version 1 that needs the right to write
 * there. With version 2 a group has either processes or controllers for its children,
 * so this process first moves to a child; that works where the group is ours alone, as
 * a service or scope with `Delegate=yes` is, or the only process of a container.
 *
 * Owns the groups. Knows the files of both versions. Does not know processes: the
 * helper lets a trial join. */
#include "agent/machine/groups.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/machine/cgroup.h"
#include "base/mem.h"
#include "base/num.h"
#include "base/str.h"
#include "base/sys/dir.h"
#include "base/sys/fsx.h"
#include "base/text.h"

#define TEXT_BYTES_MAX ((size_t)1024 * 1024)

struct groups {
    int version;
    char *dir;    /* our own group's folder: parent of all */
    char *prefix; /* of every name made here */
    char *self;   /* version 2: where this process is now; NULL: still in dir */
};

/* ---- files ------------------------------------------------------------------------
 */

static enum err_code
file_write(const char *dir, const char *name, const char *text, struct err *err)
{
    AUTO_FREE char *path = fsx_path_join(dir, name);
    AUTO_FD int fd = open(path, O_WRONLY | O_CLOEXEC);
    size_t len = strlen(text);
    return fd >= 0 && write(fd, text, len) == (ssize_t)len
               ? ERR_OK
               : err_set_errno(err, errno, "cannot write '%s'", path);
}

static enum err_code
number_write(const char *dir, const char *name, uint64_t value, struct err *err)
{
    AUTO_FREE char *text = mem_printf("%llu", (unsigned long long)value);
    return file_write(dir, name, text, err);
}

/* A line "name 12" gives 12. */
static uint64_t counter_read(const char *dir, const char *file, const char *name)
{
    AUTO_STRBUF struct strbuf buf = STRBUF_INIT(TEXT_BYTES_MAX);
    struct str rest = str_from(cgroup_read(dir, file, &buf));
    struct str line;
    struct str word;
    uint64_t value = 0;
    while (str_split_next(&rest, '\n', &line)) {
        if (str_split_next(&line, ' ', &word) && str_eq_c(word, name)
            && num_parse_u64(line, &value) == ERR_OK) {
            return value;
        }
    }
    return 0;
}

static uint64_t number_read(const char *dir, const char *file)
{
    AUTO_STRBUF struct strbuf buf = STRBUF_INIT(TEXT_BYTES_MAX);
    uint64_t value = 0;
    struct str text = str_trim(str_from(cgroup_read(dir, file, &buf)));
    return num_parse_u64(text, &value) == ERR_OK ? value : 0;
}

static char *group_dir(const struct groups *groups, const char *attempt)
{
    return mem_printf("%s/%s%s", groups->dir, groups->prefix, attempt);
}

/* ---- where ------------------------------------------------------------------------
 */

/* Folder of our group in the hierarchy of the controller (NULL: none). */
static char *own_dir(const char *controller)
{
    AUTO_STRBUF struct strbuf mounts = STRBUF_INIT(TEXT_BYTES_MAX);
    AUTO_STRBUF struct strbuf names = STRBUF_INIT(TEXT_BYTES_MAX);
    struct cgroup group = {};
    char *dir = NULL;
    if (cgroup_find(cgroup_read("/proc/self", "mountinfo", &mounts),
                    cgroup_read("/proc/self", "cgroup", &names), controller, &group)) {
        dir = mem_printf("%s%s", group.top, group.path);
    }
    cgroup_fini(&group);
    return dir;
}

/* Groups that an earlier process left: those with processes in them stay, which end by
 * themselves. */
static void leftovers_remove(const struct groups *groups)
{
    AUTO_DIR struct dir dir = dir_open(groups->dir);
    while (dir_next(&dir)) {
        if (str_starts(str_from(dir.name), str_from(groups->prefix))) {
            AUTO_FREE char *path = fsx_path_join(groups->dir, dir.name);
            IGNORE_ERR(rmdir(path), "the next process tries again");
        }
    }
}

/* Moves this process to a child of its group and hands the memory controller to the
 * others; undone when that is not possible. */
static enum err_code children_enable(struct groups *groups, struct err *err)
{
    AUTO_STRBUF struct strbuf buf = STRBUF_INIT(TEXT_BYTES_MAX);
    if (!str_list_has(
            str_trim(str_from(cgroup_read(groups->dir, "cgroup.controllers", &buf))),
            ' ', "memory")) {
        return err_set(err, ERR_UNSUPPORTED,
                       "the memory controller is not delegated to cgroup '%s'",
                       groups->dir);
    }
    if (str_list_has(str_trim(str_from(
                         cgroup_read(groups->dir, "cgroup.subtree_control", &buf))),
                     ' ', "memory")) {
        return ERR_OK; /* the root, which may have both */
    }
    AUTO_FREE char *self = group_dir(groups, "self");
    if (mkdir(self, 0755) != 0 && errno != EEXIST) {
        return err_set_errno(err, errno, "cannot create cgroup '%s'", self);
    }
    enum err_code code = file_write(self, "cgroup.procs", "0", err);
    if (code == ERR_OK) {
        code = file_write(groups->dir, "cgroup.subtree_control", "+memory", err);
        if (code != ERR_OK && errno == EBUSY) {
            (void)err_set(err, code, "cgroup '%s' is shared with other processes",
                          groups->dir);
        }
    }
    if (code == ERR_OK) {
        groups->self = mem_take(&self);
        return ERR_OK;
    }
    IGNORE_ERR(file_write(groups->dir, "cgroup.procs", "0", NULL), "then it stays");
    IGNORE_ERR(rmdir(self), "only an empty folder");
    return code;
}

/* Whether a group can really be made and limited. */
static enum err_code groups_try(struct groups *groups, struct err *err)
{
    struct group_end end;
    int fd = -1;
    enum err_code code = groups_make(groups, "try", (uint64_t)1 << 30, &fd, err);
    if (code == ERR_OK) {
        close(fd);
        groups_end(groups, "try", &end);
    }
    return code;
}

static struct groups *groups_open_as(int version, const char *name, struct err *err)
{
    AUTO_FREE char *dir = own_dir(version == 2 ? "" : "memory");
    if (dir == NULL) {
        (void)err_set(err, ERR_NOTFOUND, "no memory cgroup is available");
        return NULL;
    }
    struct groups *groups = mem_alloc(sizeof *groups);
    groups->version = version;
    groups->dir = mem_take(&dir);
    groups->prefix = mem_printf("winnow.%s.", name);
    enum err_code code = version == 2 ? children_enable(groups, err) : ERR_OK;
    if (code == ERR_OK) {
        leftovers_remove(groups);
        code = groups_try(groups, err);
    }
    if (code != ERR_OK) {
        groups_close(groups);
        return NULL;
    }
    return groups;
}

struct groups *groups_open(const char *name, struct err *err)
{
    struct groups *groups = groups_open_as(2, name, err);
    if (groups != NULL) {
        return groups;
    }
    struct err first = {};
    groups = groups_open_as(1, name, &first);
    if (groups != NULL || first.code != ERR_NOTFOUND) {
        *err = first; /* says more than that version 2 has no such controller */
    }
    return groups;
}

void groups_close(struct groups *groups)
{
    if (groups == NULL) {
        return;
    }
    if (groups->self != NULL) {
        IGNORE_ERR(file_write(groups->dir, "cgroup.subtree_control", "-memory", NULL),
                   "others may use it too");
        IGNORE_ERR(file_write(groups->dir, "cgroup.procs", "0", NULL), "then it stays");
        IGNORE_ERR(rmdir(groups->self), "the next process removes it");
    }
    mem_free(groups->dir);
    mem_free(groups->prefix);
    mem_free(groups->self);
    mem_free(groups);
}

int groups_version(const struct groups *groups)
{
    return groups->version;
}

/* ---- one attempt ------------------------------------------------------------------
 */

/* Swapping instead of ending would only be slower, but not every kernel can tell. */
static enum err_code
limit_write(int version, const char *dir, uint64_t bytes, struct err *err)
{
    if (version == 1) {
        enum err_code code = number_write(dir, "memory.limit_in_bytes", bytes, err);
        IGNORE_ERR(number_write(dir, "memory.memsw.limit_in_bytes", bytes, NULL),
                   "without swap accounting");
        return code;
    }
    enum err_code code = number_write(dir, "memory.max", bytes, err);
    IGNORE_ERR(number_write(dir, "memory.swap.max", 0, NULL), "without swap");
    IGNORE_ERR(number_write(dir, "memory.oom.group", 1, NULL),
               "then one process ends at a time");
    return code;
}

enum err_code groups_make(struct groups *groups,
                          const char *attempt,
                          uint64_t memory_bytes,
                          int *fd_out,
                          struct err *err)
{
    AUTO_FREE char *dir = group_dir(groups, attempt);
    AUTO_FREE char *procs = fsx_path_join(dir, "cgroup.procs");
    if (mkdir(dir, 0755) != 0 && errno != EEXIST) {
        return err_set_errno(err, errno, "cannot create cgroup '%s'", dir);
    }
    enum err_code code = limit_write(groups->version, dir, memory_bytes, err);
    int fd = code == ERR_OK ? open(procs, O_WRONLY | O_CLOEXEC) : -1;
    if (fd >= 0) {
        *fd_out = fd;
        return ERR_OK;
    }
    if (code == ERR_OK) {
        code = err_set_errno(err, errno, "cannot open '%s'", procs);
    }
    IGNORE_ERR(rmdir(dir), "only an empty folder");
    return code;
}

void groups_end(struct groups *groups, const char *attempt, struct group_end *end_out)
{
    AUTO_FREE char *dir = group_dir(groups, attempt);
    bool second = groups->version == 2;
    *end_out = (struct group_end){
        .out_of_memory =
            counter_read(dir, second ? "memory.events" : "memory.oom_control",
                         "oom_kill")
            > 0,
        .memory_bytes =
            number_read(dir, second ? "memory.peak" : "memory.max_usage_in_bytes"),
    };
    if (rmdir(dir) == 0 || errno != EBUSY) {
        return;
    }
    /* Somebody put a process there that is none of the trial's. */
    IGNORE_ERR(file_write(dir, "cgroup.kill", "1", NULL), "not there in version 1");
    IGNORE_ERR(rmdir(dir), "the next process removes it");
}
