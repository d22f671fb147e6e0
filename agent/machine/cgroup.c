/* SPDX-License-Identifier: Apache-2.0 */
/* cgroup.c – the control groups that this process is in.
 * Owns nothing. Knows how both versions are mounted and nested, and the files of their
 * limits. Does not know what the limits are for. */
#include "agent/machine/cgroup.h"

#include <string.h>

#include "agent/machine/limit_text.h"
#include "base/mem.h"
#include "base/str.h"
#include "base/strbuf.h"
#include "base/sys/fsx.h"
#include "base/text.h"

/* Of one limit. */
#define LIMIT_BYTES_MAX 4096

/* ---- where ---- */

/* Our group, as a line of /proc/self/cgroup names it ("0::/a/b", "4:cpu,cpuacct:/a");
 * empty: none. */
static struct str group_of(const char *groups, const char *controller)
{
    struct str rest = str_from(groups);
    struct str line;
    while (str_split_next(&rest, '\n', &line)) {
        struct str fields = line;
        struct str number;
        struct str names;
        if (str_split_next(&fields, ':', &number)
            && str_split_next(&fields, ':', &names)
            && (controller[0] == '\0' ? names.len == 0
                                      : str_list_has(names, ',', controller))) {
            return fields;
        }
    }
    return (struct str){};
}

/* A path of mountinfo, where "\040" is a space. */
static char *path_decode(struct str text)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(text.len + 1);
    for (size_t i = 0; i < text.len; i++) {
        unsigned code = 0;
        bool escaped = text.ptr[i] == '\\' && i + 3 < text.len;
        for (size_t k = 1; escaped && k <= 3; k++) {
            char c = text.ptr[i + k];
            escaped = c >= '0' && c <= '7';
            code = code * 8 + (unsigned)(c - '0');
        }
        unsigned char byte = (unsigned char)code;
        strbuf_add(&out, escaped ? (const void *)&byte : &text.ptr[i], 1);
        i += escaped ? 3 : 0;
    }
    return strbuf_take(&out);
}

/* The fields of a line of mountinfo that matter. */
struct mount {
    struct str root;    /* folder of the hierarchy that is mounted */
    struct str point;   /* where */
    struct str type;    /* cgroup, cgroup2 */
    struct str options; /* of a cgroup: rw,memory */
};

static bool mount_parse(struct str line, struct mount *out)
{
    struct str field[5] = {};
    size_t dash = str_find(line, STR_LIT(" - "));
    struct str before = str_sub(line, 0, dash);
    struct str after = str_sub(line, dash + 3, line.len);
    struct str source;
    for (size_t i = 0; i < 5; i++) {
        if (!str_split_next(&before, ' ', &field[i])) {
            return false;
        }
    }
    out->root = field[3];
    out->point = field[4];
    return str_split_next(&after, ' ', &out->type)
           && str_split_next(&after, ' ', &source)
           && str_split_next(&after, ' ', &out->options);
}

static bool mount_find(const char *mountinfo, const char *controller, struct mount *out)
{
    struct str rest = str_from(mountinfo);
    struct str line;
    while (str_split_next(&rest, '\n', &line)) {
        if (mount_parse(line, out)
            && (controller[0] == '\0'
                    ? str_eq_c(out->type, "cgroup2")
                    : str_eq_c(out->type, "cgroup")
                          && str_list_has(out->options, ',', controller))) {
            return true;
        }
    }
    return false;
}

/* The group's path below what is mounted. One that lies elsewhere is another view of
 * the mounted folder itself, as a container without a cgroup namespace has it. */
static char *path_below(const char *root, struct str group)
{
    struct str above = str_from(strcmp(root, "/") == 0 ? "" : root);
    struct str below = str_sub(group, above.len, group.len);
    bool inside = str_starts(group, above) && (below.len == 0 || below.ptr[0] == '/')
                  && str_find(below, STR_LIT("..")) == below.len;
    if (!inside || below.len <= 1) {
        return mem_strdup("");
    }
    return mem_strndup(below.ptr, below.len);
}

bool cgroup_find(const char *mountinfo,
                 const char *groups,
                 const char *controller,
                 struct cgroup *out)
{
    struct str group = group_of(groups, controller);
    struct mount mount;
    if (group.len == 0 || !mount_find(mountinfo, controller, &mount)) {
        return false;
    }
    AUTO_FREE char *root = path_decode(mount.root);
    out->top = path_decode(mount.point);
    out->path = path_below(root, group);
    return true;
}

void cgroup_fini(struct cgroup *group)
{
    mem_free(mem_take(&group->top));
    mem_free(mem_take(&group->path));
}

/* ---- limits ---- */

uint64_t
cgroup_least(const struct cgroup *group, const char *root, cgroup_limit_fn limit)
{
    AUTO_FREE char *path = mem_strdup(group->path);
    uint64_t least = 0;
    for (;;) {
        AUTO_FREE char *dir = mem_printf("%s%s%s", root, group->top, path);
        uint64_t one = limit(dir);
        least = one != 0 && (least == 0 || one < least) ? one : least;
        char *slash = strrchr(path, '/');
        if (slash == NULL) {
            return least;
        }
        *slash = '\0';
    }
}

const char *cgroup_read(const char *dir, const char *name, struct strbuf *buf)
{
    AUTO_FREE char *path = fsx_path_join(dir, name);
    strbuf_reset(buf);
    if (fsx_read_file(path, buf, NULL) != ERR_OK) {
        strbuf_reset(buf);
    }
    return strbuf_cstr(buf);
}

uint64_t cgroup_cpus_v1(const char *dir)
{
    AUTO_STRBUF struct strbuf quota = STRBUF_INIT(LIMIT_BYTES_MAX);
    AUTO_STRBUF struct strbuf period = STRBUF_INIT(LIMIT_BYTES_MAX);
    return limit_text_cpu_quota(cgroup_read(dir, "cpu.cfs_quota_us", &quota),
                                cgroup_read(dir, "cpu.cfs_period_us", &period));
}

uint64_t cgroup_cpus_v2(const char *dir)
{
    AUTO_STRBUF struct strbuf buf = STRBUF_INIT(LIMIT_BYTES_MAX);
    return limit_text_cpu_max(cgroup_read(dir, "cpu.max", &buf));
}

uint64_t cgroup_memory_v1(const char *dir)
{
    AUTO_STRBUF struct strbuf buf = STRBUF_INIT(LIMIT_BYTES_MAX);
    return limit_text_memory(cgroup_read(dir, "memory.limit_in_bytes", &buf));
}

/* Above `memory.high` a group is slowed down until it is useless. */
uint64_t cgroup_memory_v2(const char *dir)
{
    AUTO_STRBUF struct strbuf buf = STRBUF_INIT(LIMIT_BYTES_MAX);
    uint64_t max = limit_text_memory(cgroup_read(dir, "memory.max", &buf));
    uint64_t high = limit_text_memory(cgroup_read(dir, "memory.high", &buf));
    return high != 0 && (max == 0 || high < max) ? high : max;
}
