/* SPDX-License-Identifier: Apache-2.0 */
/* experiment_members.c – selects the runs that represent an experiment: its top-level
 * runs, with each search replaced by its children, at any depth.
 *
 * Deleted runs take part, so that deleting a run does not renumber the others. */
#include "store/query/logged/logged.h"

#include <stdlib.h>

#include "base/base.h"
#include "core/internal_sweep.h"
#include "store/query/results/results.h"

#define NO_NODE SIZE_MAX

/* Indexes into the list of runs, which form a forest (store/track/nesting.c). */
struct node {
    size_t parent, first_child, next_sibling;
    bool member, workflow;
};

static int compare_runs(const void *key, const void *item)
{
    uint64_t a = *(const uint64_t *)key;
    uint64_t b = ((const struct member *)item)->run;
    return (a > b) - (a < b);
}

static struct node *build_tree(const member_list *runs)
{
    struct node *nodes = mem_alloc_array(runs->len + 1, sizeof *nodes);
    for (size_t i = 0; i < runs->len; i++) {
        const struct member *parent =
            bsearch(&runs->ptr[i].parent, runs->ptr, runs->len, sizeof *runs->ptr,
                    compare_runs);
        nodes[i] = (struct node){
            .parent = parent != NULL ? (size_t)(parent - runs->ptr) : NO_NODE,
            .first_child = NO_NODE,
            .next_sibling = NO_NODE,
        };
    }
    for (size_t i = runs->len; i-- > 0;) {
        if (nodes[i].parent != NO_NODE) {
            nodes[i].next_sibling = nodes[nodes[i].parent].first_child;
            nodes[nodes[i].parent].first_child = i;
        }
    }
    return nodes;
}

/* A workflow's run only groups the sweeps of its steps. */
static void mark_workflows(struct db *db, const member_list *runs, struct node *nodes)
{
    struct stmt *row = stmt_use(db, SQL_WORKFLOW_RUNS);
    while (runs->len > 0 && stmt_next(row)) {
        uint64_t key = col_u64(row, 0);
        const struct member *run =
            bsearch(&key, runs->ptr, runs->len, sizeof *runs->ptr, compare_runs);
        if (run != NULL) {
            nodes[run - runs->ptr].workflow = true;
        }
    }
}

static bool children_differ(struct db *db,
                            const member_list *runs,
                            const struct node *nodes,
                            size_t at)
{
    AUTO_VEC VEC(uint64_t) children = {};
    for (size_t i = nodes[at].first_child; i != NO_NODE; i = nodes[i].next_sibling) {
        vec_push(&children, runs->ptr[i].run);
    }
    return siblings_are_rivals(db, children.ptr, children.len);
}

static bool has_params(struct db *db, uint64_t run)
{
    return stmt_u64(stmt_of(db, SQL_POINT_OF, run)) != 0;
}

/* A run without parameters that only groups searches is one itself. */
static bool
is_search(struct db *db, const member_list *runs, const struct node *nodes, size_t at)
{
    size_t child = nodes[at].first_child;
    if (runs->ptr[at].kind != RUN_CLIENT || child == NO_NODE || nodes[at].workflow) {
        return runs->ptr[at].kind == RUN_SWEEP || nodes[at].workflow;
    }
    return children_differ(db, runs, nodes, at)
           || (!has_params(db, runs->ptr[at].run)
               && children_differ(db, runs, nodes, child));
}

static bool is_internal(struct db *db, const struct member *run)
{
    bool internal = false;
    struct stmt *row =
        run->kind == RUN_SWEEP ? stmt_of(db, SQL_SWEEP_NAME_AND_TEXT, run->run) : NULL;
    if (row != NULL && stmt_next(row)) {
        internal = internal_sweep_matches(col_text(row, 0), col_text(row, 1));
        stmt_end(row);
    }
    return internal;
}

void experiment_select_members(struct db *db,
                               member_list *runs,
                               struct members *members)
{
    AUTO_FREE struct node *nodes = build_tree(runs);
    AUTO_VEC VEC(size_t) pending = {};
    mark_workflows(db, runs, nodes);
    for (size_t i = 0; i < runs->len; i++) {
        if (nodes[i].parent == NO_NODE) {
            vec_push(&pending, i);
        }
    }
    while (pending.len > 0) {
        size_t at = vec_pop(&pending);
        size_t active = runs->ptr[at].deleted ? 0 : 1;
        if (is_internal(db, &runs->ptr[at])) {
            members->internal += active;
            continue;
        }
        nodes[at].member = !is_search(db, runs, nodes, at);
        members->searches += nodes[at].member ? 0 : active;
        for (size_t i = nodes[at].first_child; i != NO_NODE && !nodes[at].member;
             i = nodes[i].next_sibling) {
            vec_push(&pending, i);
        }
    }
    size_t len = 0;
    for (size_t i = 0; i < runs->len; i++) {
        runs->ptr[len] = runs->ptr[i];
        len += nodes[i].member ? 1 : 0;
    }
    runs->len = len;
}
