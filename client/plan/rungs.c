/* SPDX-License-Identifier: Apache-2.0 */
/* rungs.c – the rung table of `winnow plan`.
 * Owns how it is shown. Knows that a rule's rungs may depend on the length of trials,
 * which nobody knows before one has finished. Does not know any rule. */
#include "client/plan/rungs.h"

#include "base/compiler.h"
#include "base/json_reader.h"
#include "core/pruner.h"
#include "core/sampler.h"
#include "pruners/pruners.h"

/* Rungs shown of a rule that has no last one. */
#define RUNGS_SHOWN 8
/* More brackets than any rule has. */
#define BRACKETS_MAX 64
/* Two lengths of trials: what is the same for both does not depend on it. */
#define SHORT_TRIAL ((int64_t)1000)
#define LONG_TRIAL  ((int64_t)1000000000)

/* Up to so many times the trials that always finish, a sweep is too small to save much.
 */
#define FEW_TIMES 3
/* With a greater `explore` the typical savings do not apply. */
#define EXPLORE_USUAL_MAX 0.1

struct rungs {
    int64_t steps[RUNGS_SHOWN + 1];
    size_t len;
};

static struct rungs
rungs_of(const struct stop_rule *rule, uint16_t bracket, int64_t longest)
{
    struct rungs rungs;
    rungs.len =
        rule->ops->rungs(rule, bracket, longest, rungs.steps, ARRAY_LEN(rungs.steps));
    return rungs;
}

static bool depends_on_length(const struct stop_rule *rule)
{
    for (uint16_t bracket = 0; bracket < BRACKETS_MAX; bracket++) {
        struct rungs a = rungs_of(rule, bracket, SHORT_TRIAL);
        struct rungs b = rungs_of(rule, bracket, LONG_TRIAL);
        if (b.len == 0) {
            return bracket == 0 || a.len != 0;
        }
        /* A rung may simply lie behind the end of short trials. */
        bool behind = a.len == 0 && bracket == 0 && b.steps[0] > SHORT_TRIAL;
        if (!behind && (a.len == 0 || a.steps[0] != b.steps[0])) {
            return true;
        }
    }
    return false;
}

static json_t *row_of(const struct stop_rule *rule, uint16_t bracket)
{
    json_t *row = json_object_with("rule", rule->ops->name);
    json_put_i64(row, "bracket", bracket);
    return row;
}

static void add_brackets(const struct stop_rule *rule, json_t *rows)
{
    for (uint16_t bracket = 0; bracket < BRACKETS_MAX; bracket++) {
        struct rungs rungs = rungs_of(rule, bracket, LONG_TRIAL);
        if (rungs.len == 0) {
            return;
        }
        json_t *row = row_of(rule, bracket);
        json_t *steps = json_array();
        for (size_t i = 0; i < rungs.len && i < RUNGS_SHOWN; i++) {
            json_push(steps, json_integer(rungs.steps[i]));
        }
        json_put(row, "steps", steps);
        json_put_bool(row, "more", rungs.len > RUNGS_SHOWN);
        if (asha_counts_reports(rule)) {
            json_put_bool(row, "counts_reports", true);
        }
        json_push(rows, row);
    }
}

json_t *plan_rungs(const struct sweep_spec *spec)
{
    json_t *rows = json_array();
    for (size_t i = 0; i < spec->stop.len; i++) {
        const struct stop_rule *rule = &spec->stop.rules[i];
        if (rule->ops->rungs == NULL
            || (rule->ops == &pruner_auto && spec->sampler->learns)) {
            continue;
        }
        if (depends_on_length(rule)) {
            json_t *row = row_of(rule, 0);
            json_put_optional(row, "length", rule->length);
            json_push(rows, row);
        } else {
            add_brackets(rule, rows);
        }
    }
    return rows;
}

static double option_of(const struct stop_rule *rule, const char *name)
{
    return rule->options[option_find(rule->ops->options, rule->ops->options_len, name)];
}

/* `trials`: 0 if the number is not bounded. */
static void
print_estimate(const struct sweep_spec *spec, uint64_t trials, struct strbuf *out)
{
    bool learns = spec->sampler->learns;
    unsigned whole = learns ? AUTO_FINISHED_MIN : AUTO_PIONEERS;
    double explore = option_of(&spec->stop.rules[0], "explore");
    if (explore >= 1) {
        strbuf_adds(out, "saves nothing, as `explore: 1` lets every trial finish");
    } else if (trials > 0 && trials <= (uint64_t)FEW_TIMES * whole) {
        strbuf_addf(out,
                    "saves little, as the first %u trials run to their end unless they "
                    "are hopeless",
                    whole);
    } else if (explore > EXPLORE_USUAL_MAX) {
        strbuf_addf(out,
                    "only %.0f %% of the trials can be stopped, because of `explore`",
                    100 * (1 - explore));
    } else if (spec->more_len > 0) {
        strbuf_adds(out, "saves little with several objectives, and needs intermediate "
                         "values of all of them");
    } else if (learns) {
        strbuf_addf(out,
                    "by forecast, once %u trials have finished; may prune a good trial",
                    whole);
    } else {
        strbuf_adds(
            out,
            "with 200 trials it typically saves four fifths of the steps, less if "
            "learning curves cross, and may prune the best trial if it starts slowly");
    }
}

void plan_print_savings(const struct sweep_spec *spec, struct strbuf *out)
{
    if (!sweep_spec_stops(spec) || spec->stop.rules[0].ops != &pruner_auto) {
        return;
    }
    strbuf_adds(out, "# early stopping: ");
    print_estimate(spec, sweep_spec_trials(spec), out);
    strbuf_addc(out, '\n');
    if (spec->sampler->learns && option_of(&spec->stop.rules[0], "max") > 0) {
        strbuf_adds(out, "# stop.max has no effect: it is for rungs, and this sweep "
                         "stops by forecast\n");
    }
}

static int64_t bracket_at(const json_t *rungs, size_t i)
{
    return json_int(json_array_get(rungs, i), "bracket");
}

static void print_steps(const json_t *row, struct strbuf *out)
{
    const json_t *steps = json_object_get(row, "steps");
    if (json_str(row, "length") != nullptr) {
        strbuf_addf(out, "shares of each trial's '%s'\n", json_str(row, "length"));
        return;
    }
    if (steps == NULL) {
        strbuf_adds(out, "known when the first trial has finished\n");
        return;
    }
    const char *unit = json_flag(row, "counts_reports") ? "report " : "step ";
    for (size_t i = 0; i < json_array_size(steps); i++) {
        strbuf_addf(out, "%s%lld", i > 0 ? ", " : unit,
                    (long long)json_integer_value(json_array_get(steps, i)));
    }
    strbuf_adds(out, json_flag(row, "more") ? ", …\n" : "\n");
}

void plan_print_rungs(const json_t *rungs, struct strbuf *out)
{
    for (size_t i = 0; i < json_array_size(rungs); i++) {
        const json_t *row = json_array_get(rungs, i);
        strbuf_addf(out, "# rungs of %s", json_str(row, "rule"));
        if (bracket_at(rungs, i) > 0 || bracket_at(rungs, i + 1) > 0) {
            strbuf_addf(out, ", bracket %lld", (long long)bracket_at(rungs, i));
        }
        strbuf_adds(out, ": ");
        print_steps(row, out);
    }
}
