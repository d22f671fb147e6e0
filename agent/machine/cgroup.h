/* SPDX-License-Identifier: Apache-2.0 */
/* cgroup.h – the control groups that this process is in, of version 1 and 2. */
#ifndef AGENT_MACHINE_CGROUP_H
#define AGENT_MACHINE_CGROUP_H

#include <stdint.h>

#include "base/strbuf.h"

/* One hierarchy, and where we are in it. */
struct cgroup {
    char *top;  /* where it is mounted */
    char *path; /* our group below that: "" or "/a/b" */
};

/* Finds the hierarchy of a controller ("cpu", "memory"; "" is version 2, which has all)
 * in the texts of /proc/self/mountinfo and /proc/self/cgroup. False: there is none.
 * In a container the group's own folder is mounted, and may have another name there. */
bool cgroup_find(const char *mountinfo,
                 const char *groups,
                 const char *controller,
                 struct cgroup *out);
/* Zeroed structs are allowed. */
void cgroup_fini(struct cgroup *group);

/* Reads a limit from a group's folder; 0: none. */
typedef uint64_t (*cgroup_limit_fn)(const char *dir);
/* The least limit of our group and all above it: each holds. `root` stands before all
 * paths, "" outside of tests. */
uint64_t
cgroup_least(const struct cgroup *group, const char *root, cgroup_limit_fn limit);

/* Limits for cgroup_least. */
uint64_t cgroup_cpus_v1(const char *dir);
uint64_t cgroup_cpus_v2(const char *dir);
uint64_t cgroup_memory_v1(const char *dir);
uint64_t cgroup_memory_v2(const char *dir);

/* The text of a file; empty when it cannot be read. */
const char *cgroup_read(const char *dir, const char *name, struct strbuf *buf);

#endif
