/* SPDX-License-Identifier: Apache-2.0 */
/* surrogate.c – the newest trials and what was guessed of them.
 * Owns both. Knows how guesses are judged. Does not know how they are made (guess.c).
 */
#include "samplers/cma/surrogate.h"

#include <math.h>
#include <string.h>

#include "base/mem.h"

enum {
    JUDGED_LEAST = 5 /* fewer pairs say nothing */
};

void advice_init(struct advice *advice, const struct evolution *evolution, size_t marks)
{
    *advice = (struct advice){ .len = 0 };
    guess_init(&advice->guess, evolution, marks);
    advice->cap = guess_trials(&advice->guess);
    advice->points =
        mem_alloc_array(advice->cap * (evolution->dims + marks), sizeof(double));
    advice->values = mem_alloc_array(advice->cap, sizeof(double));
}

void advice_fini(struct advice *advice)
{
    guess_fini(&advice->guess);
    mem_free(advice->points);
    mem_free(advice->values);
}

void advice_reset(struct advice *advice)
{
    advice->len = 0;
    advice->judged_len = 0;
    advice->trust = 0;
    advice->guess.kind = GUESS_NONE;
}

static double sign(double v)
{
    return (double)((v > 0) - (v < 0));
}

static double correlation(const struct judged *judged, size_t len)
{
    double sum = 0;
    for (size_t i = 0; i < len; i++) {
        for (size_t j = 0; j < i; j++) {
            sum += sign(judged[i].guessed - judged[j].guessed)
                   * sign(judged[i].was - judged[j].was);
        }
    }
    return 2 * sum / (double)(len * (len - 1));
}

static void judge(struct advice *advice, const double *at, double value)
{
    if (isnan(value) || advice->guess.kind == GUESS_NONE) {
        return;
    }
    if (advice->judged_len == ADVICE_JUDGED) {
        advice->judged_len--;
        memmove(advice->judged, advice->judged + 1,
                advice->judged_len * sizeof(struct judged));
    }
    advice->judged[advice->judged_len++] =
        (struct judged){ .guessed =
                             guess_value(&advice->guess, at, at + advice->guess.dims),
                         .was = value };
    if (advice->judged_len >= JUDGED_LEAST) {
        advice->trust = correlation(advice->judged, advice->judged_len);
    }
}

static void keep(struct advice *advice, size_t dims, const double *at, double value)
{
    if (advice->len == advice->cap) {
        advice->len--;
        memmove(advice->points, advice->points + dims,
                advice->len * dims * sizeof(double));
        memmove(advice->values, advice->values + 1, advice->len * sizeof(double));
    }
    memcpy(advice->points + advice->len * dims, at, dims * sizeof *at);
    advice->values[advice->len++] = value;
}

void advice_add(struct advice *advice,
                const struct evolution *evolution,
                const double *at,
                double value)
{
    judge(advice, at, value);
    keep(advice, evolution->dims + advice->guess.marks, at, value);
    double *AUTO_FREE values =
        mem_dup(advice->values, advice->len * sizeof *advice->values);
    double worst = -HUGE_VAL;
    for (size_t i = 0; i < advice->len; i++) {
        worst = values[i] > worst ? values[i] : worst;
    }
    for (size_t i = 0; i < advice->len; i++) {
        values[i] = isnan(values[i]) ? worst : values[i];
    }
    guess_learn(&advice->guess, evolution, advice->points, values, advice->len);
}
