/* SPDX-License-Identifier: Apache-2.0 */
/* results.c – compares trial results by objectives and constraints. */
#include "core/spec/results.h"

#include <float.h>
#include <math.h>

#include "base/base.h"
#include "base/minmax.h"

const struct objective *results_at(const struct sweep_spec *spec, size_t i)
{
    ASSERT(i < results_len(spec));
    if (i == 0) {
        return &spec->objective;
    }
    return i <= spec->more_len ? &spec->more[i - 1]
                               : &spec->constraints[i - 1 - spec->more_len].of;
}

enum objective_read objective_reads(const struct objective *objective)
{
    if (objective->read == READ_BEST) {
        return objective->goal == GOAL_MAX ? READ_MAX : READ_MIN;
    }
    return objective->read;
}

int32_t results_find(const struct sweep_spec *spec, struct result_of of)
{
    for (size_t i = 0; i < results_len(spec); i++) {
        const struct objective *result = results_at(spec, i);
        if (objective_reads(result) == of.read
            && strcmp(result->metric, of.metric) == 0) {
            return (int32_t)i;
        }
    }
    return -1;
}

void results_from_record(const struct sweep_spec *spec,
                         const struct rec_result *list,
                         size_t len,
                         double *out)
{
    for (size_t i = 1; i < results_len(spec); i++) {
        const struct objective *result = results_at(spec, i);
        out[i - 1] = (double)NAN;
        for (size_t k = 0; k < len; k++) {
            if (list[k].read == (uint32_t)objective_reads(result)
                && strcmp(list[k].metric, result->metric) == 0) {
                out[i - 1] = list[k].value;
            }
        }
    }
}

double objective_loss(const struct objective *objective, double value)
{
    return objective->goal == GOAL_MAX ? -value : value;
}

bool objective_diverged(const struct objective *objective, double value)
{
    return objective_loss(objective, value) == -HUGE_VAL;
}

double constraint_missed(const struct constraint *constraint, double value)
{
    double bound = objective_loss(&constraint->of, constraint->bound);
    double loss = objective_loss(&constraint->of, value);
    double unit = bound != 0.0 ? fabs(bound) : 1.0;
    double missed = (loss - bound) / unit;
    bool wrong = loss > bound || (constraint->strict && loss == bound);
    if (wrong && !(missed > 0.0)) {
        return DBL_MIN; /* at the bound, or too little to be seen */
    }
    return missed;
}

double results_missed(const struct sweep_spec *spec, const double *results)
{
    double sum = 0.0;
    for (size_t i = 0; i < spec->constraints_len; i++) {
        double missed =
            constraint_missed(&spec->constraints[i], results[1 + spec->more_len + i]);
        if (isnan(missed)) {
            return HUGE_VAL;
        }
        sum += MAX_OF(missed, 0.0);
    }
    return sum;
}

bool results_beat(const struct sweep_spec *spec, const double *a, const double *b)
{
    double missed_a = results_missed(spec, a);
    double missed_b = results_missed(spec, b);
    bool better = false;
    if (missed_a != missed_b) {
        return missed_a < missed_b;
    }
    for (size_t i = 0; i < objectives_len(spec); i++) {
        const struct objective *objective = results_at(spec, i);
        if (objective_better(objective, b[i], a[i])) {
            return false;
        }
        better = better || objective_better(objective, a[i], b[i]);
    }
    return better;
}

bool results_before(const struct sweep_spec *spec, const double *a, const double *b)
{
    double missed_a = results_missed(spec, a);
    double missed_b = results_missed(spec, b);
    if (missed_a != missed_b) {
        return missed_a < missed_b;
    }
    for (size_t i = 0; i < objectives_len(spec); i++) {
        const struct objective *objective = results_at(spec, i);
        if (objective_better(objective, a[i], b[i])) {
            return true;
        }
        if (objective_better(objective, b[i], a[i])) {
            return false;
        }
    }
    return false;
}

void constraint_print(const struct constraint *constraint, struct strbuf *out)
{
    char bound[NUM_TEXT_SIZE];
    num_format_f64(constraint->bound, bound);
    strbuf_addf(out, "%s %s%s %s", constraint->of.metric,
                constraint->of.goal == GOAL_MIN ? "<" : ">",
                constraint->strict ? "" : "=", bound);
}
