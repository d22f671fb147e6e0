/* SPDX-License-Identifier: Apache-2.0 */
/* subject.c – finds the sweep, parent run or experiment of a plot, and queries it. */
#include "cli/plot/internal.h"

#include "base/json_reader.h"

static bool is_sweep(const json_t *found)
{
    return strcmp(json_text(found, "kind"), "sweep") == 0;
}

enum err_code subject_find(const struct plot *plot,
                           const char *ref,
                           struct plot_subject *out,
                           struct err *err)
{
    AUTO_JSON json_t *run = NULL;
    AUTO_JSON json_t *summary = NULL;
    /* This spares a large sweep the pass over its trials that the summary needs. */
    bool sweep = look_ask(plot->look, "resolve", "ref", ref, &run, NULL) == ERR_OK
                 && is_sweep(run);
    if (!sweep
        && look_ask(plot->look, "summary", "sweep", ref, &summary, err) != ERR_OK) {
        return err->code;
    }
    const json_t *found = sweep ? run : summary;
    *out = (struct plot_subject){
        .ref = ref,
        .name = figure_text(plot->figure, "%s", json_text(found, "name")),
        .logged = !is_sweep(found),
        .noun = is_sweep(found) ? "trial" : "run",
    };
    return ERR_OK;
}

void subject_announce(const struct plot *plot,
                      const struct plot_subject *subject,
                      enum objective_use use)
{
    json_decref(objective_announce(plot->opts, plot->look, subject->ref, use));
}

static bool is_implicit(const char *source)
{
    return strcmp(source, "guessed") == 0 || strcmp(source, "remembered") == 0;
}

void subject_report_choice(const json_t *response)
{
    const char *metric = json_text(response, "metric_source");
    const char *goal = json_text(response, "goal_source");
    if (is_implicit(metric) || is_implicit(goal)) {
        output_say(
            "%s: metric '%s' (%s), goal %s (%s); change with --metric and --goal",
            json_text(response, "sweep"), json_text(response, "metric"), metric,
            json_text(response, "goal"), goal);
    }
}

enum err_code subject_refuse_metric(const struct plot *plot,
                                    const struct plot_subject *subject,
                                    struct err *err)
{
    /* One pair of options works for all plots of logged runs, which have no objective
     * of their own. */
    if (subject->logged || (plot->metric == NULL && plot->goal == NULL)) {
        opt_warn_unused(plot->opts, OPTS(OPT_METRIC, OPT_GOAL), "on this kind of plot");
        return ERR_OK;
    }
    return err_set(err, ERR_USAGE, "plot %s does not take %s", plot->opts->args[0],
                   opt_name(plot->metric != NULL ? OPT_METRIC : OPT_GOAL));
}

enum err_code subject_query(const struct plot *plot,
                            const struct plot_subject *subject,
                            const char *query,
                            json_t *args,
                            json_t **out,
                            struct err *err)
{
    json_put_str(args, "sweep", subject->ref);
    json_put_optional(args, "metric", plot->metric);
    json_put_optional(args, "goal", plot->goal);
    return look_query(plot->look, query, args, out, err);
}
