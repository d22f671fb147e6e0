/* SPDX-License-Identifier: Apache-2.0 */
/* tree.c – grows a regression tree.
 *
 * Rows are sorted once by each factor. A split partitions each of these lists stably,
 * so the best cut of a factor is found in one pass. */
#include "analysis/forest.h"

#include <stdlib.h>

/* Places that are nearer to each other are the same. */
#define SAME_PLACE 1e-7F
/* Rounding tolerances: relative to the sum of squares, and for values around 1. */
#define SAME_SCORE   1e-12
#define VARIANCE_MIN 1e-12

/* In a sampled table, nodes with fewer rows are not split. */
#define COARSE_LEAF 16

/* A distinct row of the bootstrap sample; `w` is its multiplicity. */
struct slot {
    double wy; /* weight × value */
    uint32_t w;
};

struct span {
    uint32_t begin, end; /* of each factor's list */
    uint32_t node, depth;
};

struct split {
    double score; /* higher means less residual variance */
    uint32_t factor, choice;
    double cut;
};

struct grower {
    const struct rows *rows;
    struct rng *rng;
    size_t slots_len;
    struct slot *slots;
    uint16_t *lists; /* for each factor the slots in its order */
    float *x;        /* for each factor the slots' values */
    double *inverse; /* table of 1 / n, up to the number of draws */
    uint32_t least;  /* slots that a node must have to be split */
    uint8_t *right;  /* whether a slot goes there */
    uint16_t *aside;
};

struct place {
    float x;
    uint32_t row;
};

static int compare_places(const void *a, const void *b)
{
    const struct place *p = a;
    const struct place *q = b;
    if (p->x != q->x) {
        return p->x < q->x ? -1 : 1;
    }
    return p->row < q->row ? -1 : p->row > q->row;
}

void rows_sort(struct rows *rows)
{
    struct place *places = mem_alloc_array(rows->len + 1, sizeof *places);
    rows->sorted =
        mem_alloc_array(rows->factors_len * rows->len + 1, sizeof *rows->sorted);
    for (size_t f = 0; f < rows->factors_len; f++) {
        for (size_t i = 0; i < rows->len; i++) {
            places[i] = (struct place){ rows->factors[f].x[i], (uint32_t)i };
        }
        qsort(places, rows->len, sizeof *places, compare_places);
        for (size_t i = 0; i < rows->len; i++) {
            rows->sorted[f * rows->len + i] = places[i].row;
        }
    }
    mem_free(places);
}

void rows_fini(struct rows *rows)
{
    mem_free(rows->sorted);
    rows->sorted = NULL;
}

static void fill_lists(struct grower *g, const uint16_t *slot_of, const uint16_t *drawn)
{
    const struct rows *rows = g->rows;
    for (size_t f = 0; f < rows->factors_len; f++) {
        const uint32_t *sorted = rows->sorted + f * rows->len;
        uint16_t *list = g->lists + f * g->slots_len;
        float *x = g->x + f * g->slots_len;
        size_t at = 0;
        /* Branch-free, since the condition is unpredictable. */
        for (size_t i = 0; i < rows->len && at < g->slots_len; i++) {
            list[at] = slot_of[sorted[i]];
            at += drawn[sorted[i]] > 0 ? 1 : 0;
        }
        for (size_t i = 0, slot = 0; slot < g->slots_len; i++) {
            x[slot] = rows->factors[f].x[i];
            slot += drawn[i] > 0 ? 1 : 0;
        }
    }
}

static void
grower_init(struct grower *g, const struct rows *rows, const uint16_t *drawn)
{
    size_t draws = 0;
    uint16_t *slot_of = mem_alloc_array(rows->len, sizeof *slot_of);
    g->least = rows->coarse ? COARSE_LEAF : 2;
    g->slots = mem_alloc_array(TREE_ROWS_MAX, sizeof *g->slots);
    for (size_t i = 0; i < rows->len; i++) {
        draws += drawn[i];
        ASSERT(draws <= TREE_ROWS_MAX);
        if (drawn[i] > 0) {
            slot_of[i] = (uint16_t)g->slots_len;
            g->slots[g->slots_len++] =
                (struct slot){ .wy = drawn[i] * rows->y[i], .w = drawn[i] };
        }
    }
    ASSERT(draws > 0);
    size_t cells = rows->factors_len * g->slots_len + 1;
    g->lists = mem_alloc_array(cells, sizeof *g->lists);
    g->x = mem_alloc_array(cells, sizeof *g->x);
    g->right = mem_alloc_array(g->slots_len, sizeof *g->right);
    g->aside = mem_alloc_array(g->slots_len, sizeof *g->aside);
    g->inverse = mem_alloc_array(draws + 1, sizeof *g->inverse);
    for (size_t i = 1; i <= draws; i++) {
        g->inverse[i] = 1.0 / (double)i;
    }
    fill_lists(g, slot_of, drawn);
    mem_free(slot_of);
}

static void grower_fini(struct grower *g)
{
    mem_free(g->slots);
    mem_free(g->lists);
    mem_free(g->x);
    mem_free(g->right);
    mem_free(g->aside);
    mem_free(g->inverse);
}

struct sums {
    double wy, squares;
    uint32_t w;
};

static struct sums sum_span(const struct grower *g, struct span span)
{
    struct sums sums = {};
    for (uint32_t i = span.begin; i < span.end; i++) {
        const struct slot *slot = &g->slots[g->lists[i]];
        sums.wy += slot->wy;
        sums.w += slot->w;
        sums.squares += slot->wy * slot->wy * g->inverse[slot->w];
    }
    return sums;
}

static struct split
best_cut(const struct grower *g, struct span span, struct sums all, uint32_t factor)
{
    const uint16_t *list = g->lists + factor * g->slots_len;
    const float *x = g->x + factor * g->slots_len;
    struct split best = { .score = -1, .factor = factor };
    uint32_t best_at = 0;
    double wy = 0;
    uint32_t w = 0;
    float here = x[list[span.begin]];
    if (x[list[span.end - 1]] - here <= SAME_PLACE) {
        return best;
    }
    for (uint32_t i = span.begin; i + 1 < span.end; i++) {
        const struct slot *slot = &g->slots[list[i]];
        float next = x[list[i + 1]];
        wy += slot->wy;
        w += slot->w;
        if (next - here > SAME_PLACE) {
            double rest = all.wy - wy;
            double score =
                wy * wy * g->inverse[w] + rest * rest * g->inverse[all.w - w];
            if (score > best.score) {
                best.score = score;
                best_at = i;
            }
        }
        here = next;
    }
    if (best.score >= 0) {
        best.cut = ((double)x[list[best_at]] + (double)x[list[best_at + 1]]) / 2;
    }
    return best;
}

/* One choice against all others. */
static struct split
best_choice(const struct grower *g, struct span span, struct sums all, uint32_t factor)
{
    const uint16_t *list = g->lists + factor * g->slots_len;
    const float *x = g->x + factor * g->slots_len;
    struct split best = { .score = -1, .factor = factor };
    uint32_t i = span.begin;
    while (i < span.end) {
        float here = x[list[i]];
        double wy = 0;
        uint32_t w = 0;
        for (; i < span.end && x[list[i]] == here; i++) {
            wy += g->slots[list[i]].wy;
            w += g->slots[list[i]].w;
        }
        if (w == all.w) {
            return best;
        }
        double rest = all.wy - wy;
        double score = wy * wy * g->inverse[w] + rest * rest * g->inverse[all.w - w];
        if (score > best.score) {
            best.score = score;
            best.choice = (uint32_t)here;
        }
    }
    return best;
}

/* Each of the factors that are equally good has the same chance. A fixed order would
 * favour the first: two rows are told apart by every factor. */
static struct split
best_split(const struct grower *g, struct span span, struct sums all)
{
    struct split best = { .score = -1 };
    double same = SAME_SCORE * all.squares;
    uint32_t equals = 0;
    for (uint32_t f = 0; f < g->rows->factors_len; f++) {
        struct split split = g->rows->factors[f].choices > 0
                                 ? best_choice(g, span, all, f)
                                 : best_cut(g, span, all, f);
        if (split.score < 0 || split.score < best.score - same) {
            continue;
        }
        equals = split.score > best.score + same ? 1 : equals + 1;
        if (equals == 1 || rng_below(g->rng, equals) == 0) {
            best = split;
        }
    }
    return best;
}

/* Partitions the span; returns the start of the right part. */
static uint32_t divide(struct grower *g, struct span span, const struct split *split)
{
    const float *by = g->x + split->factor * g->slots_len;
    bool choice = g->rows->factors[split->factor].choices > 0;
    uint32_t middle = span.begin;
    for (uint32_t i = span.begin; i < span.end; i++) {
        uint16_t slot = g->lists[i];
        g->right[slot] = choice ? (uint32_t)by[slot] == split->choice
                                : (double)by[slot] > split->cut;
        middle += 1U - g->right[slot];
    }
    /* Leaves need no sorted lists: the first one has their rows. */
    bool leaves = middle - span.begin < g->least && span.end - middle < g->least;
    size_t lists = leaves ? 1 : g->rows->factors_len;
    for (size_t f = 0; f < lists; f++) {
        uint16_t *list = g->lists + f * g->slots_len;
        uint32_t left = span.begin;
        uint32_t aside = 0;
        for (uint32_t i = span.begin; i < span.end; i++) {
            uint16_t slot = list[i];
            list[left] = slot;
            g->aside[aside] = slot;
            left += 1U - g->right[slot];
            aside += g->right[slot];
        }
        memcpy(list + middle, g->aside, aside * sizeof *list);
    }
    return middle;
}

void tree_grow(struct tree *tree,
               const struct rows *rows,
               const uint16_t *drawn,
               struct rng *rng)
{
    struct grower g = { .rows = rows, .rng = rng };
    struct span todo[TREE_DEPTH_MAX + 2];
    size_t todo_len = 1;
    grower_init(&g, rows, drawn);
    tree->nodes = mem_alloc_array(2 * g.slots_len, sizeof *tree->nodes);
    tree->len = 1;
    todo[0] = (struct span){ .end = (uint32_t)g.slots_len };
    while (todo_len > 0) {
        struct span span = todo[--todo_len];
        struct tree_node *node = &tree->nodes[span.node];
        struct sums all = sum_span(&g, span);
        double mean = all.wy * g.inverse[all.w];
        double variance = all.squares * g.inverse[all.w] - mean * mean;
        struct split split = { .score = -1 };
        if (span.end - span.begin >= g.least && span.depth < TREE_DEPTH_MAX
            && variance > VARIANCE_MIN) {
            split = best_split(&g, span, all);
        }
        *node = (struct tree_node){ .factor = TREE_LEAF, .value = mean };
        if (split.score < 0) {
            continue;
        }
        uint32_t middle = divide(&g, span, &split);
        node->factor = split.factor;
        node->choice = split.choice;
        node->cut = split.cut;
        node->left = (uint32_t)tree->len++;
        node->right = (uint32_t)tree->len++;
        todo[todo_len++] =
            (struct span){ middle, span.end, node->right, span.depth + 1 };
        todo[todo_len++] =
            (struct span){ span.begin, middle, node->left, span.depth + 1 };
    }
    grower_fini(&g);
}

void tree_fini(struct tree *tree)
{
    mem_free(tree->nodes);
    *tree = (struct tree){};
}

double tree_predict(const struct tree *tree, const struct rows *rows, size_t row)
{
    const struct tree_node *node = &tree->nodes[0];
    while (node->factor != TREE_LEAF) {
        const struct factor *factor = &rows->factors[node->factor];
        bool right = factor->choices > 0 ? (uint32_t)factor->x[row] == node->choice
                                         : (double)factor->x[row] > node->cut;
        node = &tree->nodes[right ? node->right : node->left];
    }
    return node->value;
}
