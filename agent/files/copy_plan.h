/* SPDX-License-Identifier: Apache-2.0 */
/* copy_plan.h – the entries of a working copy. Blocking; any thread. */
#ifndef AGENT_FILES_COPY_PLAN_H
#define AGENT_FILES_COPY_PLAN_H

#include "agent/files/work_copy.h"
#include "core/spec/sweep_spec.h"

/* All borrowed. */
struct copy_source {
    const struct sweep_spec *spec;
    const char *package;             /* unpacked; NULL: `directory` is copied */
    const char *directory;           /* the user's */
    const struct left_out *left_out; /* what the package takes from there */
    const char *link_path;           /* of an environment; NULL: none */
    const char *link_target;         /* NULL: the trial installs its own there */
    const char *growing[2]; /* directories that winnow fills, which are never copied */
    const char
        *destination; /* a directory on the copy's file system; NULL: a local disk */
    bool takes_new; /* also what trials have added to `directory` since it was packed */
    bool is_export; /* no library protects the user's files there, so links are symbolic
                     */
};

enum copy_kind {
    COPY_DIRECTORY,
    COPY_FILE,
    COPY_LINK,
    COPY_HARD_LINK,
    COPY_REPOSITORY
};

struct copy_entry {
    enum copy_kind kind;
    char *path;                  /* below the copy; "" is its top */
    char *source;                /* for a link, its target */
    struct stat status;          /* of the source */
    bool may_change;             /* it is copied from the user's directory */
    struct stamp stamp;          /* in the copy; zeroed: not made yet */
    struct copy_entry *parent;   /* NULL for the top */
    uint64_t children;           /* a digest of their paths */
    bool is_replaced;            /* by work_copy_replace */
    bool needs_stamp;            /* while the copy is made */
    bool is_searched;            /* for the files that an attempt wrote */
    struct dataset_dir *dataset; /* its files have no entries; owned; NULL: they do */
    VEC(char *) added;           /* see copy_entry_list_added */
    bool is_listed;              /* that is still valid */
};

/* Starts zeroed. */
struct copy_plan {
    VEC(struct copy_entry *) entries; /* parents first */
    struct map_str by_path;
    const char
        *too_large; /* a directory that is a link only because of its size, or NULL */

    char *repository;    /* the top of the working tree whose `.git` it borrows */
    bool has_hard_links; /* otherwise symbolic ones replace them */
    bool has_dataset;
    bool is_outdated; /* set it if the source is another one */
};

/* Lists the entries again if the user's directory has changed. Files and links that are
 * still the same keep their stamps. */
enum err_code copy_plan_update(struct copy_plan *plan,
                               const struct copy_source *source,
                               struct err *err);
/* NULL: none. */
const struct copy_entry *copy_plan_find(const struct copy_plan *plan, const char *path);
void copy_plan_fini(struct copy_plan *plan);

/* ---- dataset_dir.c: one directory of links to data files. Checking each file after
 * each attempt would take seconds, so it is listed only if its own times have changed.
 */

struct dataset_dir {
    VEC(uint64_t) links; /* sorted digests of their names and inodes */
    bool is_complete;
};

/* For any directory: lists the paths that it was not given. `dir` is its place in the
 * copy. Returns an errno. */
int copy_entry_list_added(const struct copy_plan *plan,
                          struct copy_entry *entry,
                          const char *dir);
enum err_code dataset_dir_link_missing(const struct copy_plan *plan,
                                       const struct copy_entry *entry,
                                       const char *dir,
                                       struct err *err);
void dataset_dir_destroy(struct dataset_dir *dataset);
/* A hard link if possible, or else a symbolic one with the file's times. */
enum err_code link_file(const struct copy_plan *plan,
                        const char *from,
                        int at,
                        const char *to,
                        struct err *err);

/* In work_copy.c: a copy for the user at `dir`, whose links are all symbolic. */
enum err_code work_copy_export(const struct copy_source *source,
                               const char *dir,
                               struct copy_plan *plan_out,
                               struct err *err);

#endif
