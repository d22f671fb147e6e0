/* SPDX-License-Identifier: Apache-2.0 */
/* ignored_data.h – finds the entries of a project that git ignores, and tells data that
 * is too large to copy for each trial from the rest. Blocking. */
#ifndef PACKAGE_IGNORED_DATA_H
#define PACKAGE_IGNORED_DATA_H

#include <stdbool.h>
#include <stdint.h>

#include "base/vec.h"

struct gitignore_file {
    char *dir; /* absolute */
    struct ignore *rules;
};

/* The cost of copying an entry. */
struct weight {
    uint64_t value;
    size_t entries;
    bool has_model;
};

struct ignored_entry {
    char *path;  /* relative to the project */
    bool by_git; /* else by .winnowignore */
    bool is_small;
    struct weight weight;
};

struct ignored_data {
    const char *root;                      /* the project's real path; borrowed */
    VEC(struct gitignore_file) gitignores; /* each after those of its parents */
    VEC(struct ignored_entry) entries;
    uint64_t small_weight; /* of all small entries so far */
};

/* Reads .gitignore of a directory of the project. For "", also those above it, up to
 * the top of the repository. */
void ignored_data_read_rules(struct ignored_data *data, const char *dir);
bool ignored_data_git_ignores(const struct ignored_data *data,
                              const char *path,
                              bool is_dir);
/* Sets is_small of the entries from this index on, the lightest first, as long as all
 * small ones together are quickly copied. */
void ignored_data_weigh(struct ignored_data *data, size_t from);

/* How a working copy gets an entry of the user's directory. */
enum entry_placement {
    ENTRY_COPIED,
    ENTRY_LINKED,
    ENTRY_SPLIT /* a large directory with saved models, whose entries are placed singly
                 */
};
/* `copied` starts at 0, and adds up the weight of the copied entries. */
enum entry_placement
ignored_data_place(const char *root, const char *path, uint64_t *copied);
void ignored_data_fini(struct ignored_data *data);

#endif
