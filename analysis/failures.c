/* SPDX-License-Identifier: Apache-2.0 */
/* failures.c – searches for the rule that best explains failures.
 *
 * A rule's score is its gain in log likelihood, which weighs its failure rate against
 * its number of trials. Thousands of rules are tried, so a permutation test repeats the
 * search with shuffled failures, and only a significant score is reported. */
#include "analysis/failures.h"

#include <math.h>
#include <stdlib.h>

#include "base/minmax.h"
#include "base/rng.h"
#include "base/sort.h"
#include "core/spec/logscale.h"

#define SHUFFLES    99
#define REACHED_MAX 4
/* With at most this many conditions, the counts of pairs are cached (2 MiB). */
#define BOTH_MAX 1024
/* exp(-NEVER) does not happen. */
#define NEVER 30
/* Maximum number of trials in the search; see take_trials. */
#define LOOKED_MAX 2048
/* Values of one trait that conditions are made of. */
#define NUMBERS_MAX          20
#define CHOICES_MAX_OF_TRAIT 64
/* Bit-set words that one search may compare for pairs; 100 searches take 0.5 s. */
#define PAIR_WORDS_MAX 1500000

struct search {
    const struct trait *traits;
    uint32_t *trials; /* the sample that is searched */
    size_t len, words, failed_len;
    VEC(struct condition) conditions;
    uint64_t *bits; /* of each condition: where it holds */
    uint64_t *failed;
    double *x_log_x; /* table for the integers up to len */
    /* For each pair of conditions, 1 + the number of trials where both hold; 0: not
     * computed yet. NULL: too many conditions. */
    uint16_t *both;
    size_t paired; /* conditions that pairs are made of */
};

struct found {
    double score;
    size_t conditions[2];
    size_t len;
};

static bool condition_holds(const struct condition *condition,
                            const struct trait *traits,
                            size_t trial)
{
    double x = traits[condition->trait].x[trial];
    switch (condition->kind) {
    case CONDITION_HAS:
        return !isnan(x);
    case CONDITION_AT_LEAST:
        return x >= condition->value;
    case CONDITION_BELOW:
        return x < condition->value;
    case CONDITION_IS:
        return x == condition->value;
    case CONDITION_IS_NOT:
        return !isnan(x) && x != condition->value;
    case CONDITION_KIND_NR:
        break;
    }
    return false;
}

static size_t count_bits(uint64_t word)
{
    word -= word >> 1 & 0x5555555555555555U;
    word = (word & 0x3333333333333333U) + (word >> 2 & 0x3333333333333333U);
    word = (word + (word >> 4)) & 0x0f0f0f0f0f0f0f0fU;
    return word * 0x0101010101010101U >> 56;
}

/* ---- conditions ---- */

/* Adds the condition unless it holds for all trials or for none. */
static void
add_condition(struct search *s, enum condition_kind kind, uint32_t trait, double value)
{
    struct condition condition = { kind, trait, value };
    size_t holds = 0;
    for (size_t i = 0; i < s->len; i++) {
        holds += condition_holds(&condition, s->traits, s->trials[i]) ? 1 : 0;
    }
    if (holds > 0 && holds < s->len) {
        vec_push(&s->conditions, condition);
    }
}

struct often {
    double value;
    size_t count;
};

static int compare_often(const void *a, const void *b)
{
    const struct often *p = a;
    const struct often *q = b;
    if (p->count != q->count) {
        return p->count > q->count ? -1 : 1;
    }
    return p->value < q->value ? -1 : p->value > q->value;
}

static void add_trait(struct search *s, uint32_t trait)
{
    AUTO_FREE double *sorted = mem_alloc_array(s->len + 1, sizeof *sorted);
    AUTO_FREE struct often *values = mem_alloc_array(s->len + 1, sizeof *values);
    size_t sorted_len = 0;
    size_t len = 0;
    for (size_t i = 0; i < s->len; i++) {
        double x = s->traits[trait].x[s->trials[i]];
        if (!isnan(x)) {
            sorted[sorted_len++] = x;
        }
    }
    sort_doubles(sorted, sorted_len);
    for (size_t i = 0; i < sorted_len; i++) {
        len += i == 0 || sorted[i] != sorted[i - 1] ? 1 : 0;
        values[len - 1].value = sorted[i];
        values[len - 1].count++;
    }
    add_condition(s, CONDITION_HAS, trait, 0);
    if (s->traits[trait].choice) {
        qsort(values, len, sizeof *values, compare_often);
        for (size_t i = 0; i < len && i < CHOICES_MAX_OF_TRAIT && len > 1; i++) {
            add_condition(s, CONDITION_IS, trait, values[i].value);
            add_condition(s, CONDITION_IS_NOT, trait, values[i].value);
        }
        return;
    }
    double last = len > 0 ? values[0].value : 0;
    size_t cuts = MIN_OF(len, NUMBERS_MAX);
    for (size_t i = 1; i < cuts; i++) {
        double cut =
            len <= NUMBERS_MAX ? values[i].value : sorted[i * sorted_len / cuts];
        if (cut > last) {
            add_condition(s, CONDITION_AT_LEAST, trait, cut);
            add_condition(s, CONDITION_BELOW, trait, cut);
            last = cut;
        }
    }
}

/* ---- scores ---- */

/* Log-likelihood of k failures among n trials. */
static double likelihood(const struct search *s, size_t k, size_t n)
{
    return s->x_log_x[k] + s->x_log_x[n - k] - s->x_log_x[n];
}

/* The gain from separating n trials, k of them failed, from the others; 0 if their
 * failure rate is lower. */
static double score_of(const struct search *s, size_t k, size_t n)
{
    if (k * s->len <= s->failed_len * n) {
        return 0;
    }
    return likelihood(s, k, n) + likelihood(s, s->failed_len - k, s->len - n)
           - likelihood(s, s->failed_len, s->len);
}

struct ranked {
    double score;
    size_t condition;
};

static int compare_ranked(const void *a, const void *b)
{
    const struct ranked *p = a;
    const struct ranked *q = b;
    if (p->score != q->score) {
        return p->score > q->score ? -1 : 1;
    }
    return p->condition < q->condition ? -1 : p->condition > q->condition;
}

static void rank_conditions(const struct search *s, struct ranked *ranked)
{
    for (size_t c = 0; c < s->conditions.len; c++) {
        const uint64_t *bits = s->bits + c * s->words;
        size_t n = 0;
        size_t k = 0;
        for (size_t w = 0; w < s->words; w++) {
            n += count_bits(bits[w]);
            k += count_bits(bits[w] & s->failed[w]);
        }
        ranked[c] = (struct ranked){ score_of(s, k, n), c };
    }
    qsort(ranked, s->conditions.len, sizeof *ranked, compare_ranked);
}

/* Trials where both hold. Cached, since shuffling the failures does not change it. */
static size_t count_both(const struct search *s, size_t a, size_t b)
{
    uint16_t *known = s->both != NULL ? &s->both[a * s->conditions.len + b] : NULL;
    static_assert(LOOKED_MAX < UINT16_MAX, "a count has room");
    if (known != NULL && *known > 0) {
        return *known - 1u;
    }
    size_t n = 0;
    for (size_t w = 0; w < s->words; w++) {
        n += count_bits(s->bits[a * s->words + w] & s->bits[b * s->words + w]);
    }
    if (known != NULL) {
        *known = (uint16_t)(n + 1);
    }
    return n;
}

static double score_of_pair(const struct search *s, size_t a, size_t b)
{
    const uint64_t *p = s->bits + a * s->words;
    const uint64_t *q = s->bits + b * s->words;
    size_t k = 0;
    for (size_t w = 0; w < s->words; w++) {
        k += count_bits(p[w] & q[w] & s->failed[w]);
    }
    return score_of(s, k, a < b ? count_both(s, a, b) : count_both(s, b, a));
}

/* The best condition, or the best pair after a penalty for multiple comparisons. Stops
 * early at a score of `enough`. */
static struct found
find_best(const struct search *s, struct ranked *ranked, double enough)
{
    rank_conditions(s, ranked);
    struct found best = { .score = ranked[0].score,
                          .conditions = { ranked[0].condition },
                          .len = 1 };
    double price = logscale_log((double)s->conditions.len);
    for (size_t i = 0; i < s->paired; i++) {
        for (size_t j = i + 1; j < s->paired && best.score < enough; j++) {
            size_t a = ranked[i].condition;
            size_t b = ranked[j].condition;
            double score = score_of_pair(s, a, b) - price;
            const struct found pair = { score, { MIN_OF(a, b), MAX_OF(b, a) }, 2 };
            best = score > best.score ? pair : best;
        }
    }
    return best;
}

/* ---- the search ---- */

static void mark_failed(struct search *s, const uint32_t *order, size_t len)
{
    memset(s->failed, 0, s->words * sizeof *s->failed);
    for (size_t i = 0; i < len; i++) {
        s->failed[order[i] / 64] |= (uint64_t)1 << order[i] % 64;
    }
}

/* Takes all trials, or a random sample stratified by outcome to keep rare failures. */
static void take_trials(struct search *s, const bool *failed, size_t len)
{
    struct rng rng = rng_stream(0, 0, str_from("failures"), RNG_ORDER);
    AUTO_FREE uint32_t *order = mem_alloc_array(len + 1, sizeof *order);
    size_t taken[2] = { 0, 0 };
    for (size_t i = 0; i < len; i++) {
        order[i] = (uint32_t)i;
    }
    if (len > LOOKED_MAX) {
        rng_shuffle_u32(&rng, order, len);
    }
    s->trials = mem_alloc_array(LOOKED_MAX, sizeof *s->trials);
    for (size_t i = 0; i < len; i++) {
        if (len <= LOOKED_MAX || taken[failed[order[i]]] < LOOKED_MAX / 2) {
            taken[failed[order[i]]]++;
            s->trials[s->len++] = order[i];
        }
    }
    s->failed_len = taken[1];
}

static void search_init(struct search *s, size_t traits_len)
{
    for (size_t t = 0; t < traits_len; t++) {
        add_trait(s, (uint32_t)t);
    }
    s->words = (s->len + 63) / 64;
    s->failed = mem_alloc_array(s->words, sizeof *s->failed);
    s->bits = mem_alloc_array(s->conditions.len * s->words + 1, sizeof *s->bits);
    for (size_t c = 0; c < s->conditions.len; c++) {
        for (size_t i = 0; i < s->len; i++) {
            if (condition_holds(&s->conditions.ptr[c], s->traits, s->trials[i])) {
                s->bits[c * s->words + i / 64] |= (uint64_t)1 << i % 64;
            }
        }
    }
    if (s->conditions.len <= BOTH_MAX) {
        s->both =
            mem_alloc_array(s->conditions.len * s->conditions.len + 1, sizeof *s->both);
    }
    s->x_log_x = mem_alloc_array(s->len + 1, sizeof *s->x_log_x);
    for (size_t i = 1; i <= s->len; i++) {
        s->x_log_x[i] = (double)i * logscale_log((double)i);
    }
    s->paired = s->conditions.len;
    while (s->paired * s->paired / 2 * s->words > PAIR_WORDS_MAX) {
        s->paired -= s->paired / 8;
    }
}

static void search_fini(struct search *s)
{
    mem_free(s->trials);
    vec_fini(&s->conditions);
    mem_free(s->bits);
    mem_free(s->failed);
    mem_free(s->x_log_x);
    mem_free(s->both);
}

/* Whether a union bound makes the permutation test unnecessary. One condition and
 * failure count reach the score by chance with a probability of at most (len + 1) *
 * exp(-score). Pairs are more numerous, but their penalty offsets that. */
static bool is_beyond_chance(const struct search *s, double score)
{
    double len = (double)s->len + 1;
    return score > logscale_log(2 * (double)s->conditions.len * len * len) + NEVER;
}

/* Permutation test: whether shuffled failures reach this score too often. */
static bool is_chance(struct search *s, double score, struct ranked *ranked)
{
    if (is_beyond_chance(s, score)) {
        return false;
    }
    struct rng rng = rng_stream(0, 1, str_from("failures"), RNG_ORDER);
    AUTO_FREE uint32_t *order = mem_alloc_array(s->len, sizeof *order);
    size_t reached = 0;
    for (size_t i = 0; i < s->len; i++) {
        order[i] = (uint32_t)i;
    }
    for (size_t n = 0; n < SHUFFLES && reached <= REACHED_MAX; n++) {
        rng_shuffle_u32(&rng, order, s->len);
        mark_failed(s, order, s->failed_len);
        reached += find_best(s, ranked, score).score >= score ? 1 : 0;
    }
    return reached > REACHED_MAX;
}

static void count_rule(struct rule *rule,
                       const struct trait *traits,
                       const bool *failed,
                       size_t len)
{
    for (size_t i = 0; i < len; i++) {
        bool holds =
            condition_holds(&rule->conditions[0], traits, i)
            && (rule->len < 2 || condition_holds(&rule->conditions[1], traits, i));
        rule->inside += holds ? 1 : 0;
        rule->inside_failed += holds && failed[i] ? 1 : 0;
    }
}

struct rule failures_rule(const struct trait *traits,
                          size_t traits_len,
                          const bool *failed,
                          size_t len)
{
    struct search s = { .traits = traits };
    struct rule rule = { .len = 0 };
    take_trials(&s, failed, len);
    if (s.failed_len >= FAILURES_MIN && s.failed_len < s.len) {
        search_init(&s, traits_len);
    }
    if (s.conditions.len > 0) {
        AUTO_FREE uint32_t *order = mem_alloc_array(s.len, sizeof *order);
        AUTO_FREE struct ranked *ranked =
            mem_alloc_array(s.conditions.len, sizeof *ranked);
        size_t order_len = 0;
        for (size_t i = 0; i < s.len; i++) {
            if (failed[s.trials[i]]) {
                order[order_len++] = (uint32_t)i;
            }
        }
        mark_failed(&s, order, order_len);
        struct found best = find_best(&s, ranked, HUGE_VAL);
        if (best.score > 0 && !is_chance(&s, best.score, ranked)) {
            rule.len = best.len;
            for (size_t i = 0; i < best.len; i++) {
                rule.conditions[i] = s.conditions.ptr[best.conditions[i]];
            }
            count_rule(&rule, traits, failed, len);
        }
    }
    search_fini(&s);
    return rule;
}
