/* SPDX-License-Identifier: Apache-2.0 */
/* results.h – requests that assemble a sweep's outputs, and the origins and nesting of
 * runs. */
#ifndef CLIENT_CONNECTION_RESULTS_H
#define CLIENT_CONNECTION_RESULTS_H

#include "base/base.h"
#include "base/json.h"
#include "client/connection/where.h"

struct look;

/* ---- outputs.c: requests the result of a sweep that has ended: its best trial, and
 * that trial's outputs and model version. Nothing is downloaded to the caller.
 *
 *   state    ready: everything has arrived
 *            pending: files or the model's registration are on their way; ask again
 *            missing: no trial has a result, or it lacks an output or its model
 *            removed: something existed and is gone, so the sweep must run again
 *            refused: the home's disk is full or its quota is exceeded
 *   reason   names the output, unless the state is ready
 *   trial    as in `best`, with `spelled`: the text of each parameter as the command
 *            received it. Absent if no trial has a result
 *   warning  if the best trial was pruned and another one provides the outputs
 *   model    {name, version}, if the sweep registered one
 *   outputs  by declared path, each with the keys of a pinned input
 *   files    the artifacts that hold them, as in `artifacts` */

/* Works on a home and through a coordinator. With `stage`, outputs that are ready also
 * become available to agents as inputs; gc spares them for an hour, and after that for
 * as long as a sweep names them. */
enum err_code where_outputs(const struct where *where,
                            const char *sweep,
                            bool stage,
                            json_t **out,
                            struct err *err);

/* ---- run_origins.c: finds the sweeps that the runs in a table belong to, for those
 * runs that exist in the home. */

/* The sweep's objective metric, borrowed from `known`, a cache keyed by sweep id. */
enum err_code run_origins_metric(struct look *look,
                                 const char *sweep,
                                 json_t *known,
                                 const char **out,
                                 struct err *err);

/* Looks up the runs named by the field `member` of the rows. *out maps the id of each
 * that is a trial in this home to {"sweep": id, "metric": its objective}. */
enum err_code run_origins_find(struct look *look,
                               const json_t *rows,
                               const char *member,
                               json_t **out,
                               struct err *err);

/* Of a response of `show`. Borrowed; NULL if the trial has not run. */
const json_t *trial_last_attempt(const json_t *trial);

/* Its `params` without those that the program has logged. Owned. */
json_t *trial_chosen_params(const json_t *trial);

/* The revision of the sweep file that the trial's last attempt ran with. Owned. */
json_t *trial_revision(const json_t *revisions, const json_t *trial);

/* ---- run_tree.c: lists nested runs below their parents. Collapsed levels are never
 * queried. */

struct run_tree_level; /* children of one run, as far as they have been read */

struct run_tree {
    struct look *look;   /* borrowed */
    const char *root;    /* only this run and what is below it; NULL: all; borrowed */
    const char *filter;  /* only its matches and their ancestors; NULL: all; borrowed */
    const char *order;   /* among siblings; NULL: the default; borrowed */
    bool plain;          /* names are not indented */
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
run_tree_next(void *ctx, json_t **rows_out, bool *more_out, struct err *err);

/* The run with its name indented, and with .1 if it is the first of several. */
json_t *run_tree_indented(json_t *run, size_t depth);

#endif
