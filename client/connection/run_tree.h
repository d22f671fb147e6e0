/* SPDX-License-Identifier: Apache-2.0 */
/* run_tree.h – lists nested runs below their parents. Collapsed levels are never
 * queried. */
#ifndef CLIENT_CONNECTION_RUN_TREE_H
#define CLIENT_CONNECTION_RUN_TREE_H

#include <stdint.h>

#include "base/compiler.h"
#include "base/vec.h"
#include "client/connection/where.h"

struct run_tree_level; /* children of one run, as far as they have been read */

struct run_tree {
    struct look *look;   /* borrowed */
    const char *root;    /* only this run and what is below it; NULL: all; borrowed */
    size_t depth;        /* levels below the first that are opened */
    uint64_t left;       /* rows still wanted */
    bool hides_internal; /* the sweeps of serve, score and check; … */
    size_t hidden;       /* … the runs left out so far */
    /* private */
    VEC(struct run_tree_level *) open;
    bool begun;
};

void run_tree_fini(struct run_tree *tree);
#define AUTO_RUN_TREE CLEANUP(run_tree_fini)

/* The next page of rows; ctx: struct run_tree. Names are indented; a run with children
 * has `children`, their number, and a sweep the value of its `best` trial. */
enum err_code
run_tree_next(void *ctx, json_t **rows_out, bool *more_out, struct err *err) MUST_USE;

/* The run with its name indented. */
json_t *run_tree_indented(json_t *run, size_t depth);

#endif
