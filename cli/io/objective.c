/* SPDX-License-Identifier: Apache-2.0 */
/* objective.c – shows the objective that a command uses, and stores the user's choice
 * in tags. */
#include "cli/io/option_readers.h"

#include "base/json_reader.h"
#include "cli/io/output.h"
#include "core/tracking/tracking.h"

#define OTHER_METRICS_SHOWN 4
#define MESSAGE_LINE_MAX    ((size_t)16 * 1024)

json_t *objective_args(const struct opts *opts, const char *ref)
{
    json_t *args = json_object_with("sweep", ref);
    json_put_optional(args, "metric", opts->values[OPT_METRIC]);
    json_put_optional(args, "goal", opts->values[OPT_GOAL]);
    return args;
}

static bool has_text(const json_t *object, const char *key, const char *text)
{
    return strcmp(json_text(object, key), text) == 0;
}

bool objective_is_of_logged_runs(const json_t *subject)
{
    return subject != NULL && !has_text(subject, "kind", "sweep");
}

/* ---- printing the objective ---- */

static bool is_implicit(const json_t *subject, const char *source)
{
    return has_text(subject, source, "guessed")
           || has_text(subject, source, "remembered");
}

static void add_other_metrics(const json_t *subject, struct strbuf *line)
{
    const json_t *names = json_object_get(subject, "metrics");
    size_t len = json_array_size(names);
    for (size_t i = 1; i < len && i <= OTHER_METRICS_SHOWN; i++) {
        strbuf_addf(line, "%s%s", i == 1 ? " (others: " : ", ",
                    json_string_value(json_array_get(names, i)));
    }
    strbuf_adds(line, len <= 1 ? "" : len - 1 > OTHER_METRICS_SHOWN ? ", …)" : ")");
}

static void print_choice(const json_t *subject, enum objective_use use)
{
    bool metric = is_implicit(subject, "metric_source");
    bool goal = use == OBJECTIVE_RANKING && is_implicit(subject, "goal_source");
    if (!metric && !goal) {
        return;
    }
    AUTO_STRBUF struct strbuf line = STRBUF_INIT(MESSAGE_LINE_MAX);
    strbuf_addf(&line, "%s: metric '%s'", json_text(subject, "name"),
                json_text(subject, "metric"));
    if (metric) {
        strbuf_addf(&line, " (%s)", json_text(subject, "metric_source"));
    }
    if (goal) {
        strbuf_addf(&line, ", goal %s (%s)", json_text(subject, "goal"),
                    json_text(subject, "goal_source"));
    }
    strbuf_addf(&line, "; change with %s",
                !metric ? "--goal"
                : goal  ? "--goal and --metric"
                        : "--metric");
    if (has_text(subject, "metric_source", "guessed")) {
        add_other_metrics(subject, &line);
    }
    output_say("%s", strbuf_cstr(&line));
}

static void print_notes(const json_t *subject)
{
    const json_t *notes = json_object_get(subject, "notes");
    for (size_t i = 0; i < json_array_size(notes); i++) {
        output_say("%s", json_string_value(json_array_get(notes, i)));
    }
}

/* ---- storing the objective ---- */

static enum err_code set_tag(const struct where *where,
                             const json_t *subject,
                             const char *key,
                             const char *value,
                             struct err *err)
{
    bool run = has_text(subject, "kind", "run");
    AUTO_JSON json_t *response = NULL;
    AUTO_JSON json_t *request = json_object_with("key", key);
    json_put_str(request, "value", value);
    json_copy_member(subject, run ? "id" : "experiment_id", request,
                     run ? "run_id" : "experiment_id");
    return where_track(where, run ? EP_RUN_SET_TAG : EP_EXPERIMENT_SET_TAG, request,
                       &response, err);
}

/* The old goal is cleared before the metric changes, so that an interruption cannot
 * pair it with the new metric. */
static void remember(const struct opts *opts, struct look *look, const json_t *subject)
{
    const char *metric = json_text(subject, "metric");
    const char *goal = opts->values[OPT_GOAL];
    AUTO_JSON json_t *before = NULL;
    struct err err = {};
    struct where where;
    enum err_code code =
        look_ask(look, "subject", "sweep", json_text(subject, "id"), &before, &err);
    bool new_metric = !has_text(before, "metric_source", "remembered")
                      || !has_text(before, "metric", metric);
    bool had_goal = has_text(before, "goal_source", "remembered");
    bool new_goal =
        goal != NULL && (new_metric || !had_goal || !has_text(before, "goal", goal));
    where_resolve(opts, &where);
    if (code == ERR_OK && new_metric && had_goal) {
        code = set_tag(&where, subject, TAG_OBJECTIVE_GOAL, "", &err);
    }
    if (code == ERR_OK && new_metric) {
        code = set_tag(&where, subject, TAG_OBJECTIVE_METRIC, metric, &err);
    }
    if (code == ERR_OK && new_goal) {
        code = set_tag(&where, subject, TAG_OBJECTIVE_GOAL, goal, &err);
    }
    if (code != ERR_OK) {
        output_say("the metric and goal are not remembered: %s", err.msg);
    } else if (new_metric || new_goal) {
        output_say("%s: remembering the metric '%s'%s%s", json_text(subject, "name"),
                   metric, goal != NULL ? " and the goal " : "", text_or(goal, ""));
    }
}

/* Cheaper than `subject`, which ranks the trials of a sweep with several objectives. */
static bool is_sweep(struct look *look, const char *ref)
{
    AUTO_JSON json_t *found = NULL;
    return look_ask(look, "resolve", "ref", ref, &found, NULL) == ERR_OK
           && has_text(found, "kind", "sweep");
}

json_t *objective_announce(const struct opts *opts,
                           struct look *look,
                           const char *ref,
                           enum objective_use use)
{
    bool chosen = opt_given(opts, OPT_METRIC) || opt_given(opts, OPT_GOAL);
    AUTO_JSON json_t *args = objective_args(opts, ref);
    json_t *subject = NULL;
    json_put_bool(args, "params", use == OBJECTIVE_PARAMETERS);
    if ((!chosen && is_sweep(look, ref))
        || look_query(look, "subject", args, &subject, NULL) != ERR_OK) {
        return NULL;
    }
    bool logged = objective_is_of_logged_runs(subject);
    print_choice(subject, use);
    if (logged || use == OBJECTIVE_RANKING) {
        print_notes(subject);
    }
    /* A choice for which the command is about to fail must not replace a good one. */
    bool usable =
        use != OBJECTIVE_RANKING || !has_text(subject, "goal_source", "unknown");
    if (logged && chosen && usable && json_str(subject, "metric") != NULL) {
        remember(opts, look, subject);
    }
    return subject;
}

bool objective_say_best_mean(struct look *look, const char *ref)
{
    AUTO_JSON json_t *subject = NULL;
    if (look_ask(look, "subject", "sweep", ref, &subject, NULL) == ERR_OK
        && json_str(subject, "best_mean") != NULL) {
        output_say("%s: %s; its best below is a single run", ref,
                   json_text(subject, "best_mean"));
    }
    return json_str(subject, "best_mean") != NULL;
}
