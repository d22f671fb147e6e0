/* SPDX-License-Identifier: Apache-2.0 */
/* v1.c – the table of winnow's own interface.
 * Owns paths. Knows which verb answers. Does not know what verbs do: their arguments
 * are the query's fields, or the body's members. */
#include "coordinator/http/v1.h"

#include <string.h>

#include "base/mem.h"
#include "base/num.h"
#include "core/tracking/path_form.h"

/* clang-format off */
static const struct v1_route routes[] = {
    { "GET", "ping", "ping", "who serves, and how much runs" },
    { "GET", "sweeps", "ls", "all sweeps, newest first" },
    { "POST", "sweeps", "submit", "submit a sweep file" },
    { "GET", "sweeps/{ref}", "show", "one sweep" },
    { "GET", "sweeps/{sweep}/trials", "trials", "its trials" },
    { "GET", "sweeps/{sweep}/columns", "columns", "numbers, states, values and points of all of them as arrays" },
    { "GET", "sweeps/{sweep}/curves", "curves", "learning curves of the best trials and of some others" },
    { "GET", "sweeps/{sweep}/timeline", "timeline", "how busy its agents were, and its attempts if they are few" },
    { "GET", "sweeps/{sweep}/order", "order", "the numbers of the trials that fit `filter`, as `order_by` says; with `best` the best first" },
    { "GET", "sweeps/{sweep}/rows", "rows", "the trials of `numbers`, as 3,17, with their last line and number of children" },
    { "GET", "sweeps/{sweep}/best", "best", "its best trial" },
    { "GET", "sweeps/{sweep}/importance", "importance", "which parameters matter" },
    { "GET", "sweeps/{sweep}/results", "results",
      "several objectives of all trials, the front first" },
    { "GET", "sweeps/{sweep}/effects", "effects", "what one or two parameters do" },
    { "GET", "sweeps/{sweep}/failures", "failures", "what failed trials have in common" },
    { "GET", "sweeps/{sweep}/findings", "findings", "bounds, noise, the gain over the guess, and the forecast" },
    { "GET", "sweeps/{sweep}/summary", "summary", "its state, counts of trials and best value: cheap to ask often" },
    { "GET", "sweeps/{sweep}/progress", "progress", "how far it is, with running trials" },
    { "GET", "sweeps/{sweep}/revisions", "revisions", "the versions of its file" },
    { "GET", "sweeps/{sweep}/explain", "explain", "why it is as it is" },
    { "GET", "sweeps/{ref}/trials/{number}", "show", "one trial" },
    { "GET", "sweeps/{run}/trials/{number}/metrics", "metrics",
      "its latest values, or with `key` all points" },
    { "GET", "sweeps/{run}/trials/{number}/log", "log", "a piece of its output" },
    { "GET", "sweeps/{ref}/trials/{number}/history", "history", "what happened to it" },
    { "GET", "sweeps/{sweep}/trials/{trial}/explain", "explain", "why a trial is as it is" },
    { "POST", "sweeps/{sweep}/trials/{trial}/reproduce", "reproduce", "run a trial once more, as a new sweep" },
    { "POST", "sweeps/{sweep}/pause", "pause", "start nothing new" },
    { "POST", "sweeps/{sweep}/resume", "resume", "go on" },
    { "POST", "sweeps/{sweep}/stop", "stop", "end it" },
    { "POST", "sweeps/{sweep}/retry", "retry", "run failed trials again" },
    { "POST", "sweeps/{sweep}/confirm", "confirm", "run the best trials again" },
    { "POST", "sweeps/{sweep}/enqueue", "enqueue", "points to try next" },
    { "POST", "sweeps/{sweep}/import", "import", "results from elsewhere" },
    { "POST", "sweeps/{sweep}/edit", "edit", "a new version of its file" },
    { "GET", "runs", "runs", "runs with parameters, metrics and tags" },
    { "GET", "runs/{ref}", "show", "a sweep or trial by its run id" },
    { "GET", "runs/{run}/metrics", "metrics", "latest values, or with `key` all points" },
    { "GET", "runs/{run}/log", "log", "a piece of its output" },
    { "GET", "runs/{ref}/history", "history", "what happened to it" },
    { "GET", "agents", "agents", "agents, with what they offer and run" },
    { "POST", "agents/{agent}/drain", "drain", "give it nothing new, or with `undo` work again" },
};
/* clang-format on */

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
    const char *text = json_string_value(json_object_get(args, "trial"));
    if (text != NULL && num_parse_i64(str_from(text), &number) == ERR_OK) {
        json_put_i64(args, "trial", number);
    }
}

/* A trial is named by its sweep and number: "svm/17". */
static void join_number(json_t *args)
{
    static const char *const names[] = { "ref", "run" };
    const char *number = json_string_value(json_object_get(args, "number"));
    for (size_t i = 0; number != NULL && i < ARRAY_LEN(names); i++) {
        const char *sweep = json_string_value(json_object_get(args, names[i]));
        if (sweep != NULL) {
            AUTO_FREE char *both = mem_printf("%s/%s", sweep, number);
            json_put_str(args, names[i], both);
        }
    }
    IGNORE_ERR(json_object_del(args, "number"), "mostly there is none");
}

const struct v1_route *
v1_find(const char *method, struct str path, json_t *args, bool *known_out)
{
    *known_out = false;
    for (size_t i = 0; i < ARRAY_LEN(routes); i++) {
        if (!path_form_fits(routes[i].path, path, NULL)) {
            continue;
        }
        *known_out = true;
        if (strcmp(routes[i].method, method) == 0) {
            IGNORE_ERR(!path_form_fits(routes[i].path, path, args),
                       "it was just seen to fit");
            type_trial(args);
            join_number(args);
            return &routes[i];
        }
    }
    return NULL;
}
