/* SPDX-License-Identifier: Apache-2.0 */
/* metric_front.c – joins two responses of the query `columns` by trial number, and
 * ranks the trials that have both values. */
#include "cli/plot/internal.h"

#include <math.h>

#include "base/json_reader.h"
#include "core/pareto.h"

/* The two parts of an option's value, owned. NULL: not given. */
struct option_pair {
    char *first, *second;
};

static struct option_pair split_option(const char *value)
{
    const char *comma = value != NULL ? strchr(value, ',') : NULL;
    if (comma == NULL) {
        return (struct option_pair){ NULL, mem_strdup(value) };
    }
    return (struct option_pair){ mem_strndup(value, (size_t)(comma - value)),
                                 mem_strdup(comma + 1) };
}

static void option_pair_fini(struct option_pair *pair)
{
    mem_free(pair->first);
    mem_free(pair->second);
}

static enum err_code fetch_metric(const struct plot *plot,
                                  const char *metric,
                                  const char *goal,
                                  struct plot_trials *trials,
                                  struct err *err)
{
    struct plot one = *plot;
    one.metric = metric;
    one.goal = goal;
    trials->complete = true;
    enum err_code code = trials_fetch(&one, false, trials, err);
    if (code == ERR_OK && trials->goal_unknown) {
        return err_set(err, ERR_USAGE,
                       "a Pareto front needs the goal of '%s'; give both metrics and "
                       "goals, as in --metric accuracy,latency --goal max,min",
                       json_text(trials->json, "metric"));
    }
    subject_report_choice(trials->json);
    return code;
}

/* A trial with both values, by its index in each response. */
struct match {
    size_t at[2];
};
typedef VEC(struct match) matches;

/* Both lists ascend by number, but may differ if runs were added in between. */
static void match_trials(const struct plot_trials *both[2], matches *out)
{
    size_t k = 0;
    for (size_t i = 0; i < both[0]->len; i++) {
        double number = number_at(both[0]->number, i);
        while (k < both[1]->len && number_at(both[1]->number, k) < number) {
            k++;
        }
        if (number_at(both[1]->number, k) == number && trials_is_ranked(both[0], i)
            && trials_is_ranked(both[1], k)) {
            vec_push(out, ((struct match){ { i, k } }));
        }
    }
}

static void
push_match(json_t *found, const struct plot_trials *both[2], struct match match)
{
    json_t *name = json_array_get(both[0]->name, match.at[0]);
    json_push(json_object_get(found, "numbers"),
              json_incref(json_array_get(both[0]->number, match.at[0])));
    json_push(json_object_get(found, "names"),
              name != NULL ? json_incref(name) : json_null());
    for (size_t k = 0; k < 2; k++) {
        json_push(json_array_get(json_object_get(found, "values"), k),
                  json_incref(json_array_get(both[k]->value, match.at[k])));
    }
}

static json_t *empty_results(const struct plot_trials *both[2])
{
    json_t *found = json_object();
    json_t *objectives = json_array();
    json_t *values = json_array();
    for (size_t k = 0; k < 2; k++) {
        json_t *objective =
            json_object_with("metric", json_text(both[k]->json, "metric"));
        json_put_str(objective, "goal", json_text(both[k]->json, "goal"));
        json_push(objectives, objective);
        json_push(values, json_array());
    }
    json_put(found, "objectives", objectives);
    json_put(found, "values", values);
    json_put(found, "numbers", json_array());
    json_put(found, "names", json_array());
    return found;
}

static json_t *rank_trials(const struct plot_trials *both[2])
{
    AUTO_VEC matches all = {};
    match_trials(both, &all);
    AUTO_FREE double *losses = mem_alloc_array(2 * all.len, sizeof *losses);
    AUTO_FREE uint32_t *ranks = mem_alloc_array(all.len, sizeof *ranks);
    for (size_t i = 0; i < 2 * all.len; i++) {
        double value = number_at(both[i % 2]->value, all.ptr[i / 2].at[i % 2]);
        losses[i] = both[i % 2]->maximize ? -value : value;
    }
    pareto_ranks((struct results){ losses, all.len, 2 }, ranks);
    json_t *found = empty_results(both);
    for (size_t i = 0; i < all.len; i++) {
        if (ranks[i] == 0) {
            push_match(found, both, all.ptr[i]);
        }
    }
    json_put_i64(found, "front",
                 (int64_t)json_array_size(json_object_get(found, "numbers")));
    for (size_t i = 0; i < all.len; i++) {
        if (ranks[i] > 0) {
            push_match(found, both, all.ptr[i]);
        }
    }
    return found;
}

enum err_code metric_front(const struct plot *plot,
                           const struct plot_subject *subject,
                           json_t **out,
                           struct err *err)
{
    CLEANUP(option_pair_fini) struct option_pair metrics = split_option(plot->metric);
    CLEANUP(option_pair_fini) struct option_pair goals = split_option(plot->goal);
    AUTO_TRIALS struct plot_trials y = { .subject = *subject };
    AUTO_TRIALS struct plot_trials x = { .subject = *subject };
    if (metrics.second == NULL) {
        return err_set(err, ERR_USAGE,
                       "a Pareto front of '%s' needs two metrics, as in --metric "
                       "accuracy,latency --goal max,min",
                       subject->name);
    }
    if (goals.second != NULL && (metrics.first == NULL) != (goals.first == NULL)) {
        return err_set(err, ERR_USAGE,
                       "--goal is '%s', expected one goal for each metric in '%s'",
                       plot->goal, plot->metric);
    }
    if (fetch_metric(plot, metrics.first, goals.first, &y, err) != ERR_OK
        || fetch_metric(plot, metrics.second, goals.second, &x, err) != ERR_OK) {
        return err->code;
    }
    if (strcmp(json_text(y.json, "metric"), json_text(x.json, "metric")) == 0) {
        return err_set(err, ERR_USAGE,
                       "cannot plot '%s' against itself; give two metrics, as in "
                       "--metric accuracy,latency",
                       metrics.second);
    }
    *out = rank_trials((const struct plot_trials *[]){ &y, &x });
    return ERR_OK;
}
