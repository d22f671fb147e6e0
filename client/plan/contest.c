/* SPDX-License-Identifier: Apache-2.0 */
/* contest.c – simulates each pruner with several seeds and summarises the savings and
 * losses. */
#include "client/plan/plan.h"

#include <math.h>

#include "analysis/forecast.h"
#include "base/sort.h"
#include "pruners/registry.h"
#include "samplers/registry.h"

void contest_fini(struct contest *contest)
{
    for (size_t i = 0; i < contest->rules.len; i++) {
        mem_free(contest->rules.ptr[i].label);
        sweep_spec_destroy(contest->rules.ptr[i].spec);
    }
    vec_fini(&contest->rules);
    mem_free(contest->full[ORDER_RANDOM]);
    mem_free(contest->full[ORDER_SAMPLER]);
    curves_file_fini(&contest->file);
}

/* ---- rules ---- */

/* Parses a pruner as written in `stop`, without the braces and `pruner:`. */
static enum err_code add_rule(struct contest *contest, struct str rule, struct err *err)
{
    AUTO_FREE char *text = mem_printf("sweep: 1\n"
                                      "name: rules\n"
                                      "command: 'true'\n"
                                      "run: {checkpoint: local}\n"
                                      "objective: {metric: value, goal: max}\n"
                                      "space: {x: [1]}\n"
                                      "stop: {pruner: %.*s}\n",
                                      STR_ARG(rule));
    struct sweep_spec_input input = { .text = text,
                                      .text_len = strlen(text),
                                      .source = "--rules",
                                      .samplers = &sampler_registry_all,
                                      .pruners = &pruner_registry_all,
                                      .command_optional = true };
    struct sweep_spec *spec = NULL;
    enum err_code code = sweep_spec_parse(&input, &spec, err);
    if (code == ERR_OK) {
        vec_push(&contest->rules,
                 ((struct contestant){ .label = mem_strndup(rule.ptr, rule.len),
                                       .rules = &spec->stop,
                                       .spec = spec }));
    }
    return code;
}

/* Adds every pruner that can be simulated without options. */
static enum err_code add_all(struct contest *contest, struct err *err)
{
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < pruner_registry_all.len && code == ERR_OK; i++) {
        const struct pruner_ops *ops = pruner_registry_all.ops[i];
        if (ops->children_min == 0 && !ops->trains_population && !ops->has_length) {
            code = add_rule(contest, str_from(ops->name), err);
        }
    }
    return code;
}

enum err_code
contest_add_rules(struct contest *contest, const char *list, struct err *err)
{
    enum err_code code = ERR_OK;
    if (sweep_spec_stops(contest->spec)) {
        const char *name = contest->spec->stop.rules[0].ops->name;
        vec_push(&contest->rules,
                 ((struct contestant){ .label = mem_printf("%s of the file", name),
                                       .rules = &contest->spec->stop }));
    } else if (list == NULL) {
        list = "all";
    }
    struct str rest = str_from(list);
    struct str part;
    while (list != NULL && code == ERR_OK && str_split_next(&rest, ';', &part)) {
        part = str_trim(part);
        if (str_eq_c(part, "all")) {
            code = add_all(contest, err);
        } else if (part.len > 0) {
            code = add_rule(contest, part, err);
        }
    }
    for (size_t i = 0; i < contest->rules.len && code == ERR_OK; i++) {
        if (contest->rules.ptr[i].rules->rules[0].ops->trains_population) {
            code = err_set(err, ERR_USAGE,
                           "plan: recorded curves cannot simulate the pruner 'pbt', "
                           "because its trials change their parameters");
        }
    }
    return code;
}

/* ---- the table ---- */

/* A share as a percentage, rounded to two decimals. */
static double percent(double share)
{
    return isfinite(share) ? round(share * 1e4) / 100 : share;
}

static struct sim_request
request_of(const struct contest *contest, enum order order, uint32_t seed)
{
    return (struct sim_request){
        .curves = contest->file.curves.ptr,
        .curves_len = contest->file.curves.len,
        .maximize = contest->spec->stop_goal == GOAL_MAX,
        .read = contest->spec->objective.read,
        .trials = contest->trials,
        .parallel = contest->parallel,
        .seed = seed,
        .sampler = order == ORDER_SAMPLER ? &contest->sampler : NULL,
    };
}

/* Simulates the searches without pruning, as the baseline for all pruners. */
static void search_whole(struct contest *contest, enum order order)
{
    static const struct stop_rules nothing = { .len = 0 };
    contest->full[order] =
        mem_alloc_array(contest->seeds, sizeof *contest->full[order]);
    for (uint32_t seed = 0; seed < contest->seeds; seed++) {
        struct sim_request request = request_of(contest, order, seed);
        request.rules = &nothing;
        simulate_run(&request, &contest->full[order][seed]);
    }
}

static json_t *
row_of(const struct contest *contest, const struct contestant *rule, enum order order)
{
    AUTO_FREE double *gaps = mem_alloc_array(contest->seeds, sizeof *gaps);
    AUTO_FREE double *bests = mem_alloc_array(contest->seeds, sizeof *bests);
    double steps = 0;
    double seconds = 0;
    double stopped = 0;
    double gap = 0;
    double seeds = contest->seeds;
    double sign = contest->spec->stop_goal == GOAL_MAX ? -1 : 1;
    for (uint32_t seed = 0; seed < contest->seeds; seed++) {
        struct sim_request request = request_of(contest, order, seed);
        request.rules = rule->rules;
        request.full = &contest->full[order][seed];
        struct sim_outcome outcome;
        simulate_run(&request, &outcome);
        gaps[seed] = sim_outcome_gap(&outcome);
        gap += gaps[seed] / seeds;
        bests[seed] = isnan(outcome.best) ? HUGE_VAL : outcome.best;
        steps += outcome.steps / outcome.steps_full / seeds;
        seconds += outcome.seconds / outcome.seconds_full / seeds;
        stopped += (double)outcome.stopped / outcome.trials / seeds;
    }
    sort_doubles(gaps, contest->seeds);
    json_t *row = json_object();
    json_put_str(row, "rule", rule->label);
    json_put_str(row, "order",
                 order == ORDER_SAMPLER ? contest->sampler.ops->name : "shuffled");
    json_put_f64(row, "steps_percent", percent(steps));
    json_put_f64(row, "time_percent", percent(seconds));
    json_put_f64(row, "stopped_percent", percent(stopped));
    json_put_f64(row, "best", sign * median_of(bests, contest->seeds));
    json_put_f64(row, "gap_median_percent", percent(median_of(gaps, contest->seeds)));
    json_put_f64(row, "gap_worst_percent", percent(gaps[contest->seeds - 1]));
    json_put_f64(row, "gap_mean_percent", percent(gap));
    return row;
}

json_t *contest_outlook(const struct contest *contest, json_t **best_out)
{
    struct forecast_basis basis = { .done = 0 };
    bool maximize = contest->spec->stop_goal == GOAL_MAX;
    for (size_t i = 0; i < contest->file.curves.len; i++) {
        forecast_add(&basis, sim_objective(&contest->file.curves.ptr[i].curve,
                                           contest->spec->objective.read, maximize));
    }
    json_t *forecast = forecast_json(&basis, maximize);
    if (forecast != NULL) {
        *best_out = json_real(maximize ? -basis.best[0].loss : basis.best[0].loss);
    }
    return forecast;
}

void contest_run(struct contest *contest, json_t *rows)
{
    if (contest->trials > contest->file.curves.len) {
        contest->trials = (uint32_t)contest->file.curves.len;
    }
    enum order last = contest->file.no_points == NULL ? ORDER_SAMPLER : ORDER_RANDOM;
    for (enum order order = ORDER_RANDOM; order <= last; order++) {
        search_whole(contest, order);
        for (size_t i = 0; i < contest->rules.len; i++) {
            json_push(rows, row_of(contest, &contest->rules.ptr[i], order));
        }
    }
}
