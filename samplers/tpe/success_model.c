/* SPDX-License-Identifier: Apache-2.0 */
/* success_model.c – grows a decision tree that separates failed trials from successful
 * ones.
 *
 * Cuts are chosen by minimum description length. A cut gains the entropy that it
 * removes, in nats, and costs the description of the cut and of one more rate.
 * Histograms find the best parameter, and only its values are sorted. */
#include "samplers/tpe/success_model.h"

#include <math.h>
#include <stdlib.h>

#include "base/mem.h"
#include "base/minmax.h"
#include "core/spec/logscale.h"
#include "samplers/tpe/internal.h"

enum {
    SAMPLE = 512, /* so many trials are looked at, spread over all */
    ROWS_MAX = SAMPLE + SPLIT_BELOW_MAX + 2,
    BINS = 64,
    RETEST_FROM = 4, /* trials, times two for each in a part, until that is doubted */
    RETEST_MAX = 16, /* more trials in it leave no doubt */
    TOGETHER = 32    /* points that are asked about at once */
};

/* A chance that nothing outweighs. */
#define HOPELESS 1e-9
/* Trials that all fail by chance are that unlikely at most. */
#define SIGNIFICANCE 0.1
/* Where an inactive parameter stands: below every number and choice. */
#define NOWHERE (-2.0 * SCORE_FAR)

/* ---- places ---- */

/* Writes where n internal values stand; both have room for score_pad(n), `in` is used
 * up. */
static void places_of(const struct axis *axis, size_t n, double *in, double *out)
{
    bool unknown[ROWS_MAX];
    size_t padded = score_pad(n);
    for (size_t i = 0; i < padded; i++) {
        bool known = i < n && axis_knows(axis, in[i]);
        if (i < n) {
            unknown[i] = !known;
        }
        in[i] = known ? in[i] : axis->space->params[axis->param].low;
    }
    axis_coordinates(axis, score_best(), padded, in, out);
    for (size_t i = 0; i < n; i++) {
        out[i] = unknown[i] ? NOWHERE : out[i];
    }
}

static uint8_t bin_of(const struct axis *axis, double place)
{
    if (place == NOWHERE) {
        return 0;
    }
    double most = BINS - 1;
    double bin = 1 + (axis->kind == AXIS_CHOICE ? place : place * most);
    bin = MAX_OF(1, bin);
    return (uint8_t)(MIN_OF(bin, most));
}

/* ---- trials ---- */

struct growth {
    struct success_model *success;
    const struct axis *axes;
    size_t axes_len;
    size_t len;     /* trials looked at */
    size_t stride;  /* of the places of a parameter */
    double *places; /* by parameter, then trial */
    uint8_t *bins;  /* the same */
    bool failed[ROWS_MAX];
    double n_log_n[ROWS_MAX + 1 + SCORE_LANES];
    uint16_t order[ROWS_MAX]; /* trials; those of a node stand together */
};

/* Trials of a node: order[from … to). */
struct part {
    uint32_t node;
    size_t from, to;
    size_t depth;
};

bool row_has_point(const struct history *history, size_t row)
{
    for (size_t p = 0; p < history->dims; p++) {
        if (!isnan(history->x[p][row])) {
            return true;
        }
    }
    return false;
}

static size_t sample(struct growth *growth,
                     const struct history *history,
                     const struct split *split,
                     uint32_t *rows)
{
    size_t all = split->above_len + split->failed_len;
    size_t step = all / SAMPLE + 1;
    size_t len = 0;
    for (size_t i = 0; i < split->below_len; i++) {
        rows[len] = split->below[i];
        growth->failed[len] = split_misses(history, rows[len]);
        len += row_has_point(history, rows[len]);
    }
    for (size_t i = 0; i < split->above_len; i += step) {
        rows[len] = split->above[i];
        growth->failed[len] = split_misses(history, rows[len]);
        len += row_has_point(history, rows[len]);
    }
    for (size_t i = 0; i < split->failed_len; i += step) {
        rows[len] = split->failed[i];
        growth->failed[len] = true;
        len += row_has_point(history, rows[len]);
    }
    return len;
}

static void
bin_trials(struct growth *growth, const struct history *history, const uint32_t *rows)
{
    double in[ROWS_MAX + SCORE_LANES];
    for (size_t p = 0; p < growth->axes_len; p++) {
        const struct axis *axis = &growth->axes[p];
        double *places = growth->places + p * growth->stride;
        uint8_t *bins = growth->bins + p * growth->stride;
        if (axis->kind == AXIS_FIXED) {
            continue;
        }
        for (size_t i = 0; i < growth->len; i++) {
            in[i] = history->x[p][rows[i]];
        }
        places_of(axis, growth->len, in, places);
        for (size_t i = 0; i < growth->len; i++) {
            bins[i] = bin_of(axis, places[i]);
        }
    }
}

static void tabulate(struct growth *growth)
{
    size_t len = score_pad(growth->len + 1);
    for (size_t n = 0; n < len; n++) {
        growth->n_log_n[n] = n > 0 ? (double)n : 1;
    }
    score_best()->log(len, growth->n_log_n, growth->n_log_n);
    for (size_t n = 0; n < len; n++) {
        growth->n_log_n[n] *= (double)n;
    }
}

/* ---- cuts ---- */

struct tally {
    size_t all, failed;
};

struct cut {
    size_t param;
    double gain;     /* nats */
    double last;     /* place on the left: the choice, or the greatest number */
    double from, to; /* where a number's two sides mix */
    size_t choices;  /* that there were */
};

static struct tally count(const struct growth *growth, const struct part *part)
{
    struct tally tally = { .all = part->to - part->from };
    for (size_t i = part->from; i < part->to; i++) {
        tally.failed += growth->failed[growth->order[i]];
    }
    return tally;
}

/* The entropy of the outcomes, in nats, times their number. */
static double entropy(const struct growth *growth, struct tally t)
{
    return growth->n_log_n[t.all] - growth->n_log_n[t.failed]
           - growth->n_log_n[t.all - t.failed];
}

/* The same when it is known which of them are on the left. */
static double
entropy_after_cut(const struct growth *growth, struct tally total, struct tally left)
{
    const struct tally right = { total.all - left.all, total.failed - left.failed };
    return entropy(growth, left) + entropy(growth, right);
}

/* The most that a cut of this parameter gains, as far as bins tell. */
static double gain_by_bins(const struct growth *growth,
                           const struct part *part,
                           struct tally total,
                           size_t param)
{
    uint32_t all[BINS] = {};
    uint32_t failed[BINS] = {};
    const uint8_t *bin = growth->bins + param * growth->stride;
    for (size_t i = part->from; i < part->to; i++) {
        uint16_t row = growth->order[i];
        all[bin[row]]++;
        failed[bin[row]] += growth->failed[row];
    }
    bool choice = growth->axes[param].kind == AXIS_CHOICE;
    double least = entropy(growth, total);
    struct tally left = {};
    for (size_t b = 0; b < BINS; b++) {
        if (all[b] == 0) {
            continue;
        }
        left.all = choice ? all[b] : left.all + all[b];
        left.failed = choice ? failed[b] : left.failed + failed[b];
        double rest = entropy_after_cut(growth, total, left);
        least = MIN_OF(rest, least);
    }
    return entropy(growth, total) - least;
}

struct placed {
    double place;
    bool failed;
};

static int by_place(const void *a, const void *b)
{
    double x = ((const struct placed *)a)->place;
    double y = ((const struct placed *)b)->place;
    return (x > y) - (x < y);
}

/* The better side reaches to the middle of the gap. From there its chances fade until
 * so many trials of the other side stand behind that they hardly failed by chance. */
static void mix(struct cut *cut,
                const struct placed *rows,
                size_t at,
                struct tally total,
                struct tally left)
{
    const struct tally right = { total.all - left.all, total.failed - left.failed };
    double left_fails = (double)left.failed / (double)left.all;
    double right_fails = (double)right.failed / (double)right.all;
    bool left_better = left_fails < right_fails;
    double by_chance = left_better ? left_fails : right_fails;
    double all = by_chance;
    size_t further = 0;
    while (all > SIGNIFICANCE && further + 1 < (left_better ? right.all : left.all)) {
        further++;
        all *= by_chance;
    }
    double middle = rows[at].place + 0.5 * (rows[at + 1].place - rows[at].place);
    cut->from = left_better ? middle : rows[at - further].place;
    cut->to = left_better ? rows[at + 1 + further].place : middle;
}

/* The best cut of one parameter, exactly. */
static struct cut
cut_of(const struct growth *growth, const struct part *part, size_t param)
{
    struct placed rows[ROWS_MAX];
    size_t len = part->to - part->from;
    const double *places = growth->places + param * growth->stride;
    for (size_t i = 0; i < len; i++) {
        uint16_t row = growth->order[part->from + i];
        rows[i] = (struct placed){ places[row], growth->failed[row] };
    }
    qsort(rows, len, sizeof *rows, by_place);
    const struct tally total = count(growth, part);
    bool choice = growth->axes[param].kind == AXIS_CHOICE;
    struct cut best = { .param = param };
    struct tally left = {};
    struct tally left_of = {}; /* the best cut, behind row `at` */
    size_t at = 0;
    for (size_t i = 0; i < len; i++) {
        left.all++;
        left.failed += rows[i].failed;
        if (i + 1 < len && rows[i + 1].place == rows[i].place) {
            continue;
        }
        best.choices++;
        double gain = entropy(growth, total) - entropy_after_cut(growth, total, left);
        if (left.all < len && gain > best.gain) {
            best.gain = gain;
            best.last = rows[i].place;
            at = i;
            left_of = left;
        }
        left = choice ? (struct tally){} : left;
    }
    if (best.gain > 0 && !choice) {
        mix(&best, rows, at, total, left_of);
    }
    return best;
}

/* The description length of a cut. */
static double price(const struct growth *growth, size_t len, size_t choices)
{
    double ways = (double)growth->axes_len * (double)choices;
    return logscale_log(ways) + 0.5 * logscale_log((double)len);
}

/* False: no cut is worth it. */
static bool
find_cut(const struct growth *growth, const struct part *part, struct cut *cut_out)
{
    size_t len = part->to - part->from;
    double most = price(growth, len, 1);
    size_t best = growth->axes_len;
    const struct tally total = count(growth, part);
    if (entropy(growth, total) <= most) {
        return false;
    }
    for (size_t p = 0; p < growth->axes_len; p++) {
        if (growth->axes[p].kind != AXIS_FIXED) {
            double gain = gain_by_bins(growth, part, total, p);
            best = gain > most ? p : best;
            most = MAX_OF(gain, most);
        }
    }
    if (best == growth->axes_len) {
        return false;
    }
    *cut_out = cut_of(growth, part, best);
    return cut_out->gain > price(growth, len, cut_out->choices);
}

/* ---- the tree ---- */

/* Puts those that go left in front; returns where the others begin. */
static size_t
part_rows(struct growth *growth, const struct part *part, const struct cut *cut)
{
    const double *places = growth->places + cut->param * growth->stride;
    bool choice = growth->axes[cut->param].kind == AXIS_CHOICE;
    size_t middle = part->from;
    for (size_t i = part->from; i < part->to; i++) {
        uint16_t row = growth->order[i];
        if (choice ? places[row] == cut->last : places[row] <= cut->last) {
            growth->order[i] = growth->order[middle];
            growth->order[middle++] = row;
        }
    }
    return middle;
}

/* Smooths small samples: the surrounding success rate counts as one more trial. */
static void
add_leaf(struct growth *growth, const struct part *part, double share_around)
{
    struct tally tally = count(growth, part);
    double well = (double)(tally.all - tally.failed);
    growth->success->nodes[part->node] =
        (struct success_node){ .share = (well + share_around) / ((double)tally.all + 1),
                               .tried = (uint32_t)tally.all };
}

static uint64_t seen_in(const struct growth *growth, const struct part *part, size_t p)
{
    uint64_t seen = 0;
    for (size_t i = part->from; i < part->to; i++) {
        seen |= (uint64_t)1 << growth->bins[p * growth->stride + growth->order[i]];
    }
    return seen;
}

static void grow(struct growth *growth)
{
    struct success_model *success = growth->success;
    struct part parts[SUCCESS_NODES_MAX] = { { .to = growth->len } };
    add_leaf(growth, &parts[0], 0.5);
    success->len = 1;
    for (size_t i = 0; i < success->len && success->len + 2 <= SUCCESS_NODES_MAX; i++) {
        struct cut cut = {};
        if (parts[i].depth == SUCCESS_DEPTH_MAX || !find_cut(growth, &parts[i], &cut)) {
            continue;
        }
        struct success_node *node = &success->nodes[i];
        node->param = (uint32_t)cut.param;
        node->choice = growth->axes[cut.param].kind == AXIS_CHOICE;
        node->from = node->choice ? cut.last : cut.from;
        node->to = cut.to;
        node->left = (uint32_t)success->len;
        node->seen = seen_in(growth, &parts[i], cut.param);
        size_t middle = part_rows(growth, &parts[i], &cut);
        for (uint32_t side = 0; side < 2; side++) {
            parts[success->len] =
                (struct part){ .node = node->left + side,
                               .from = side == 0 ? parts[i].from : middle,
                               .to = side == 0 ? middle : parts[i].to,
                               .depth = parts[i].depth + 1 };
            add_leaf(growth, &parts[success->len], node->share);
            success->len++;
        }
    }
}

void success_model_init(struct success_model *success,
                        const struct axis *axes,
                        const struct history *history,
                        const struct split *split)
{
    *success = (struct success_model){ .len = 1 };
    success->nodes[0].share = 1;
    if (split->failed_len == 0 && history->more.constraints == 0) {
        return;
    }
    uint32_t rows[ROWS_MAX];
    struct growth *AUTO_FREE growth = mem_alloc(sizeof *growth);
    growth->success = success;
    growth->axes = axes;
    growth->axes_len = history->dims;
    growth->len = sample(growth, history, split, rows);
    growth->stride = score_pad(growth->len);
    double *AUTO_FREE places =
        mem_alloc_array(history->dims * growth->stride, sizeof *places);
    uint8_t *AUTO_FREE bins =
        mem_alloc_array(history->dims * growth->stride, sizeof *bins);
    growth->places = places;
    growth->bins = bins;
    bin_trials(growth, history, rows);
    for (size_t i = 0; i < growth->len; i++) {
        growth->order[i] = (uint16_t)i;
    }
    tabulate(growth);
    if (growth->len > 0) {
        grow(growth);
    }
}

/* ---- retesting ---- */

void success_model_retest(struct success_model *success)
{
    size_t retested = 0; /* the leaf where the fewest were tried */
    for (size_t i = 1; i < success->len; i++) {
        const struct success_node *node = &success->nodes[i];
        bool fewer = retested == 0 || node->tried < success->nodes[retested].tried;
        if (node->left == 0 && node->share < 0.5 && fewer) {
            retested = i;
        }
    }
    uint32_t tried = success->nodes[retested].tried;
    if (retested == 0 || tried > RETEST_MAX
        || success->nodes[0].tried >> tried < RETEST_FROM) {
        return;
    }
    for (size_t i = 0; i < success->len; i++) {
        success->nodes[i].share = i == retested ? 1 : HOPELESS;
    }
}

/* ---- prediction ---- */

static double share_right(const struct success_node *node, double place)
{
    if (node->choice) {
        return place == node->from ? 0 : 1;
    }
    if (place <= node->from || place >= node->to) {
        return place <= node->from ? 0 : 1;
    }
    return (place - node->from) / (node->to - node->from);
}

/* Nothing like it was tried there. */
static bool
is_new(const struct success_node *node, const struct axis *axis, double place)
{
    return node->choice && (node->seen >> bin_of(axis, place) & 1) == 0;
}

/* The points part at each cut; `part` says how much of each is in a node. */
static void predict_batch(const struct success_model *success,
                          const struct axis *axes,
                          size_t dims,
                          size_t n,
                          const double *points,
                          double *out)
{
    double part[SUCCESS_NODES_MAX][TOGETHER] = { { 0 } };
    double sum[TOGETHER] = {};
    for (size_t i = 0; i < n; i++) {
        part[0][i] = 1;
    }
    for (size_t k = 0; k < success->len; k++) {
        const struct success_node *node = &success->nodes[k];
        if (node->left == 0) {
            for (size_t i = 0; i < n; i++) {
                sum[i] += part[k][i] * node->share;
            }
            continue;
        }
        double in[TOGETHER];
        double places[TOGETHER];
        for (size_t i = 0; i < n; i++) {
            in[i] = points[i * dims + node->param];
        }
        places_of(&axes[node->param], n, in, places);
        for (size_t i = 0; i < n; i++) {
            if (is_new(node, &axes[node->param], places[i])) {
                sum[i] += part[k][i] * node->share;
                part[k][i] = 0;
            }
            double right = share_right(node, places[i]);
            part[node->left][i] = part[k][i] * (1 - right);
            part[node->left + 1][i] = part[k][i] * right;
        }
    }
    for (size_t i = 0; i < n; i++) {
        out[i] = logscale_log(sum[i]);
    }
}

void success_log_probability(const struct success_model *success,
                             const struct axis *axes,
                             size_t dims,
                             size_t n,
                             const double *points,
                             double *out)
{
    for (size_t i = 0; i < n; i += TOGETHER) {
        size_t some = MIN_OF(n - i, TOGETHER);
        predict_batch(success, axes, dims, some, points + i * dims, out + i);
    }
}
