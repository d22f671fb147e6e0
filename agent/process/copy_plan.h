/* SPDX-License-Identifier: Apache-2.0 */
/* copy_plan.h – the entries of a working copy. Blocking; any thread. */
#ifndef AGENT_PROCESS_COPY_PLAN_H
#define AGENT_PROCESS_COPY_PLAN_H

#include "agent/process/directories.h"
#include "core/spec/sweep_spec.h"

/* All borrowed. */
struct copy_source {
    const struct sweep_spec *spec;
    const char *package;             /* unpacked; NULL: `directory` is copied */
    const char *directory;           /* the user's */
    const struct left_out *left_out; /* what the package takes from there */
    const char *growing[2]; /* directories that winnow fills, which are never copied */
};

enum copy_kind {
    COPY_DIRECTORY,
    COPY_FILE,
    COPY_LINK
};

struct copy_entry {
    enum copy_kind kind;
    char *path;         /* below the copy; "" is its top */
    char *source;       /* for a link, its target */
    struct stat status; /* of the source */
    bool may_change;    /* it is copied from the user's directory */
    struct stamp stamp; /* in the copy; zeroed: not made yet */
};

/* Starts zeroed. */
struct copy_plan {
    VEC(struct copy_entry *) entries; /* parents first */
    struct map_str by_path;
};

/* Lists the entries again if the user's directory has changed. Files and links that are
 * still the same keep their stamps. */
enum err_code copy_plan_update(struct copy_plan *plan,
                               const struct copy_source *source,
                               struct err *err) MUST_USE;
/* NULL: none. */
const struct copy_entry *copy_plan_find(const struct copy_plan *plan, const char *path);
void copy_plan_fini(struct copy_plan *plan);

#endif
