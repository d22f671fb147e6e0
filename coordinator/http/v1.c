/* SPDX-License-Identifier: Apache-2.0 */
/* v1.c – the table of winnow's own interface.
 * Owns paths. Knows which verb answers. Does not know what verbs do: their arguments
 * are the query's fields, or the body's members. */
#include "coordinator/http/v1.h"

#include <string.h>

#include "base/json_reader.h"
#include "base/mem.h"
#include "base/num.h"
#include "core/tracking/path_form.h"

/* clang-format off */
/* A route needs the permission of its verb, so the verb must be in verbs.def. */
#define ROUTE(method, path, verb, summary) { method, path, #verb, VERB_##verb, summary }
static const struct v1_route routes[] = {
    ROUTE("GET", "ping", ping, "identify the coordinator and report its load"),
    ROUTE("GET", "sweeps", ls, "list all sweeps, newest first"),
    ROUTE("POST", "sweeps", submit, "submit a sweep file"),
    ROUTE("GET", "sweeps/{ref}", show, "get a sweep"),
    ROUTE("GET", "sweeps/{sweep}/trials", trials, "list the trials of a sweep"),
    ROUTE("GET", "sweeps/{sweep}/columns", columns, "get the numbers, states, values and parameters of all trials as arrays"),
    ROUTE("GET", "sweeps/{sweep}/curves", curves, "get the learning curves of the best trials and a sample of the others"),
    ROUTE("GET", "sweeps/{sweep}/timeline", timeline, "get agent utilization over time, and the attempts of a small sweep"),
    ROUTE("GET", "sweeps/{sweep}/order", order, "list the numbers of the trials that match `filter`, sorted by `order_by`, or best first with `best`"),
    ROUTE("GET", "sweeps/{sweep}/rows", rows, "get the trials in `numbers` (such as 3,17), with their last log line and number of child runs"),
    ROUTE("GET", "sweeps/{sweep}/best", best, "get the best trial"),
    ROUTE("GET", "sweeps/{sweep}/importance", importance, "get parameter importances"),
    ROUTE("GET", "sweeps/{sweep}/results", results,
      "get all objectives of all trials, Pareto front first"),
    ROUTE("GET", "sweeps/{sweep}/effects", effects, "get the effect of one or two parameters on the objective"),
    ROUTE("GET", "sweeps/{sweep}/failures", failures, "group failed trials by cause, with the parameters that they share"),
    ROUTE("GET", "sweeps/{sweep}/findings", findings, "get findings about bounds, noise, the gain over the guess, and the forecast"),
    ROUTE("GET", "sweeps/{sweep}/summary", summary, "get the state, trial counts and best value of a sweep, a parent run or experiment:ID; cheap enough for polling"),
    ROUTE("GET", "sweeps/{sweep}/progress", progress, "get the progress of a sweep and its running trials"),
    ROUTE("GET", "sweeps/{sweep}/revisions", revisions, "list the revisions of the sweep file"),
    ROUTE("GET", "sweeps/{sweep}/explain", explain, "explain the state of a sweep"),
    ROUTE("GET", "sweeps/{ref}/trials/{number}", show, "get a trial"),
    ROUTE("GET", "sweeps/{run}/trials/{number}/metrics", metrics,
      "get the latest metrics of a trial, or the history of the metric `key`"),
    ROUTE("GET", "sweeps/{run}/trials/{number}/log", log, "get a chunk of the captured output"),
    ROUTE("GET", "sweeps/{ref}/trials/{number}/history", history, "get the event history"),
    ROUTE("GET", "sweeps/{sweep}/trials/{trial}/explain", explain, "explain the state of a trial"),
    ROUTE("POST", "sweeps/{sweep}/trials/{trial}/reproduce", reproduce, "rerun a trial as a new sweep"),
    ROUTE("POST", "sweeps/{sweep}/pause", pause, "pause a sweep, so that it starts no new trials"),
    ROUTE("POST", "sweeps/{sweep}/resume", resume, "resume a sweep"),
    ROUTE("POST", "sweeps/{sweep}/stop", stop, "stop a sweep"),
    ROUTE("POST", "sweeps/{sweep}/retry", retry, "retry failed trials"),
    ROUTE("POST", "sweeps/{sweep}/confirm", confirm, "repeat the best trials"),
    ROUTE("POST", "sweeps/{sweep}/enqueue", enqueue, "enqueue parameter sets to try next"),
    ROUTE("POST", "sweeps/{sweep}/import", import, "import external results"),
    ROUTE("POST", "sweeps/{sweep}/edit", edit, "submit a new revision of the sweep file"),
    ROUTE("GET", "runs", runs, "list runs with their parameters, metrics and tags"),
    ROUTE("GET", "experiments", experiments, "list experiments with their number of runs"),
    ROUTE("GET", "tree", tree, "get a page of top-level runs, of a run's children, or of matching runs"),
    ROUTE("GET", "groups", groups, "group runs by a parameter or tag, with statistics of their metrics"),
    ROUTE("GET", "keys", keys, "list the names of parameters, metrics and tags, most useful first"),
    ROUTE("POST", "runs/bulk", bulk, "tag, untag, delete or restore several runs"),
    ROUTE("GET", "runs/{ref}", show, "get a sweep or trial by its run id"),
    ROUTE("GET", "runs/{run}/metrics", metrics, "get the latest metrics of a run, or the history of the metric `key`"),
    ROUTE("GET", "runs/{run}/log", log, "get a chunk of the captured output"),
    ROUTE("GET", "runs/{ref}/history", history, "get the event history"),
    ROUTE("GET", "lineage", lineage, "get what a run, model version or data version was made from, and what was made from it"),
    ROUTE("GET", "agents", agents, "list agents with their resources and running trials"),
    ROUTE("POST", "agents/{agent}/drain", drain, "stop assigning trials to an agent, or start again with `undo`"),
};

#define SELECTION_FIELDS "experiments filter view internal parent"
static const struct {
    const char *verb, *fields;
} verb_fields[] = {
    { "experiments", "view internal" },
    { "tree", SELECTION_FIELDS " flat parents group_by group order_by offset limit columns" },
    { "groups", SELECTION_FIELDS " group_by order_by offset limit columns" },
    { "keys", SELECTION_FIELDS " q limit" },
    { "lineage", "run model version data" },
    { "bulk", "action run_ids key value dry_run" },
};
/* clang-format on */

const char *v1_fields(const struct v1_route *route)
{
    for (size_t i = 0; i < ARRAY_LEN(verb_fields); i++) {
        if (strcmp(verb_fields[i].verb, route->verb) == 0) {
            return verb_fields[i].fields;
        }
    }
    return NULL;
}

const struct v1_route *v1_routes(size_t *len_out)
{
    *len_out = ARRAY_LEN(routes);
    return routes;
}

bool v1_gives_list(const struct v1_route *route)
{
    static const char *const lists[] = { "runs",    "trials",     "metrics",
                                         "effects", "importance", "failures" };
    size_t i = 0;
    while (i < ARRAY_LEN(lists) && strcmp(lists[i], route->verb) != 0) {
        i++;
    }
    return i < ARRAY_LEN(lists);
}

/* A number stays a number where verbs expect one. */
static void type_trial(json_t *args)
{
    int64_t number = 0;
    const char *text = json_str(args, "trial");
    if (text != NULL && num_parse_i64(str_from(text), &number) == ERR_OK) {
        json_put_i64(args, "trial", number);
    }
}

/* A trial is named by its sweep and number: "svm/17". */
static void join_number(json_t *args)
{
    static const char *const names[] = { "ref", "run" };
    const char *number = json_str(args, "number");
    for (size_t i = 0; number != NULL && i < ARRAY_LEN(names); i++) {
        const char *sweep = json_str(args, names[i]);
        if (sweep != NULL) {
            AUTO_FREE char *both = mem_printf("%s/%s", sweep, number);
            json_put_str(args, names[i], both);
        }
    }
    IGNORE_ERR(json_object_del(args, "number"), "mostly there is none");
}

const struct v1_route *v1_find(const char *method, struct str path, json_t *args)
{
    for (size_t i = 0; i < ARRAY_LEN(routes); i++) {
        if (strcmp(routes[i].method, method) == 0
            && path_form_fits(routes[i].path, path, NULL)) {
            IGNORE_ERR(!path_form_fits(routes[i].path, path, args),
                       "it was just seen to fit");
            type_trial(args);
            join_number(args);
            return &routes[i];
        }
    }
    return NULL;
}
