/* SPDX-License-Identifier: Apache-2.0 */
/* conditions.c – a greedy set cover: each clause limits one other parameter, and rules
 * out as many of the remaining trials without a value as possible.
 *
 * A clause rules out only what was observed, so an untried choice counts as active.
 * A wrong clause costs little: the parameter gets a random value, the program asks for
 * it, and that trial refutes the clause. */
#include "samplers/open/conditions.h"

#include <math.h>

#include "base/base.h"

enum {
    CLAUSES_MAX = 4,
    /* Programs branch on choices and small counts. Other numbers separate a few trials
     * by chance, so they are tried last. */
    SWITCH_VALUES_MAX = 32
};

static bool has_point(const struct history *history, size_t row)
{
    size_t i = 0;
    while (i < history->dims && isnan(history->x[i][row])) {
        i++;
    }
    return i < history->dims;
}

void evidence_init(struct evidence *evidence,
                   const struct space *space,
                   const struct history *history,
                   size_t rows)
{
    *evidence =
        (struct evidence){ .space = space,
                           .history = history,
                           .rows = mem_alloc_array(rows, sizeof(uint32_t)),
                           .asked = mem_alloc_array(space->len, sizeof(size_t)) };
    for (size_t row = 0; row < rows; row++) {
        /* A trial that failed may not have reached all its requests. */
        bool ended = history->state[row] == TRIAL_FINISHED
                     || history->state[row] == TRIAL_PRUNED;
        if (!ended || !has_point(history, row)) {
            continue;
        }
        evidence->rows[evidence->len++] = (uint32_t)row;
        for (size_t i = 0; i < space->len; i++) {
            evidence->asked[i] += isnan(history->x[i][row]) ? 0 : 1;
        }
    }
}

void evidence_fini(struct evidence *evidence)
{
    mem_free(evidence->rows);
    mem_free(evidence->asked);
}

/* The search for the condition of one parameter. */
struct cover {
    const struct evidence *evidence;
    size_t child;
    uint32_t *left; /* rows without its value that no clause rules out yet */
    size_t left_len;
    VEC(struct expr_range) ranges;
};

/* The values of a parameter in the trials that asked for the child. */
struct clause {
    size_t parent;
    double low, high;
    bool *seen; /* of a choice, by index; owned. NULL: a number */
};

/* False if one of those trials has no value of the parent. */
static bool clause_init(struct clause *clause, const struct cover *cover, size_t parent)
{
    const struct evidence *evidence = cover->evidence;
    const struct param *param = &evidence->space->params[parent];
    *clause = (struct clause){ .parent = parent, .low = HUGE_VAL, .high = -HUGE_VAL };
    if (param->kind == PARAM_CHOICE) {
        clause->seen = mem_alloc_array(param->items_len, sizeof(bool));
    }
    for (size_t k = 0; k < evidence->len; k++) {
        double v = evidence->history->x[parent][evidence->rows[k]];
        if (isnan(evidence->history->x[cover->child][evidence->rows[k]])) {
            continue;
        }
        if (isnan(v)) {
            return false;
        }
        clause->low = fmin(clause->low, v);
        clause->high = fmax(clause->high, v);
        if (clause->seen != NULL) {
            clause->seen[(size_t)v] = true;
        }
    }
    return true;
}

/* False for NaN. */
static bool clause_allows(const struct clause *clause, double v)
{
    return v >= clause->low && v <= clause->high
           && (clause->seen == NULL || clause->seen[(size_t)v]);
}

/* 0 also if only the parent's absence rules rows out: then it is no cause. */
static size_t count_ruled_out(const struct cover *cover, size_t parent)
{
    struct clause clause;
    bool possible = clause_init(&clause, cover, parent);
    bool by_value = false;
    size_t count = 0;
    for (size_t k = 0; possible && k < cover->left_len; k++) {
        double v = cover->evidence->history->x[parent][cover->left[k]];
        bool allowed = clause_allows(&clause, v);
        count += allowed ? 0 : 1;
        by_value = by_value || (!allowed && !isnan(v));
    }
    mem_free(clause.seen);
    return by_value ? count : 0;
}

/* The parent of the best next clause, or -1. Of equal ones, that with the fewest
 * values is least likely to fit by chance. */
static int32_t best_parent(const struct cover *cover, bool switches)
{
    const struct evidence *evidence = cover->evidence;
    int32_t best = -1;
    size_t most = 0;
    uint64_t fewest = 0;
    for (size_t p = 0; p < evidence->space->len; p++) {
        uint64_t values = space_cardinality(evidence->space, p);
        values = values > 0 ? values : UINT64_MAX;
        bool is_switch = values <= SWITCH_VALUES_MAX
                         || evidence->space->params[p].kind == PARAM_CHOICE;
        if (is_switch != switches
            || evidence->asked[p] <= evidence->asked[cover->child]) {
            continue;
        }
        size_t count = count_ruled_out(cover, p);
        if (count > most || (count == most && values < fewest)) {
            best = (int32_t)p;
            most = count;
            fewest = values;
        }
    }
    return best;
}

static void add_choices(struct cover *cover, const struct clause *clause)
{
    const struct evidence *evidence = cover->evidence;
    size_t len = evidence->space->params[clause->parent].items_len;
    bool *AUTO_FREE ruled_out = mem_alloc_array(len, sizeof *ruled_out);
    for (size_t k = 0; k < cover->left_len; k++) {
        double v = evidence->history->x[clause->parent][cover->left[k]];
        if (!isnan(v) && !clause_allows(clause, v)) {
            ruled_out[(size_t)v] = true;
        }
    }
    for (size_t k = 0; k < len; k++) {
        if (!ruled_out[k]) {
            struct expr_range item = { (uint32_t)clause->parent, (double)k, (double)k };
            vec_push(&cover->ranges, item);
        }
    }
}

/* It reaches up to the nearest values that are ruled out. */
static void add_interval(struct cover *cover, const struct clause *clause)
{
    struct expr_range range = { (uint32_t)clause->parent, -HUGE_VAL, HUGE_VAL };
    for (size_t k = 0; k < cover->left_len; k++) {
        double v = cover->evidence->history->x[clause->parent][cover->left[k]];
        if (v < clause->low) {
            range.low = fmax(range.low, nextafter(v, HUGE_VAL));
        } else if (v > clause->high) {
            range.high = fmin(range.high, nextafter(v, -HUGE_VAL));
        }
    }
    vec_push(&cover->ranges, range);
}

static void add_clause(struct cover *cover, size_t parent)
{
    struct clause clause;
    (void)clause_init(&clause, cover, parent);
    (clause.seen != NULL ? add_choices : add_interval)(cover, &clause);
    size_t len = 0;
    for (size_t k = 0; k < cover->left_len; k++) {
        if (clause_allows(&clause,
                          cover->evidence->history->x[parent][cover->left[k]])) {
            cover->left[len++] = cover->left[k];
        }
    }
    cover->left_len = len;
    mem_free(clause.seen);
}

struct expr *condition_infer(const struct evidence *evidence, size_t i)
{
    if (evidence->asked[i] == 0 || evidence->asked[i] == evidence->len) {
        return NULL;
    }
    uint32_t *AUTO_FREE left = mem_alloc_array(evidence->len, sizeof *left);
    struct cover cover = { .evidence = evidence, .child = i, .left = left };
    for (size_t k = 0; k < evidence->len; k++) {
        if (isnan(evidence->history->x[i][evidence->rows[k]])) {
            left[cover.left_len++] = evidence->rows[k];
        }
    }
    for (size_t clauses = 0; clauses < CLAUSES_MAX && cover.left_len > 0; clauses++) {
        int32_t parent = best_parent(&cover, true);
        parent = parent >= 0 ? parent : best_parent(&cover, false);
        if (parent < 0) {
            break;
        }
        add_clause(&cover, (size_t)parent);
    }
    struct expr *condition =
        cover.ranges.len > 0
            ? expr_of_ranges(evidence->space, cover.ranges.ptr, cover.ranges.len)
            : NULL;
    vec_fini(&cover.ranges);
    return condition;
}
