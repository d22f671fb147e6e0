/* SPDX-License-Identifier: Apache-2.0 */
/* inferred.c – the copy of an open space with inferred conditions, cached with the
 * history. */
#include "samplers/open/inferred.h"

#include <math.h>

#include "base/base.h"
#include "samplers/fresh.h"
#include "samplers/open/conditions.h"

enum {
    /* Longer histories are examined again when they have grown by about 1/64. */
    EXACT_ROWS = 128
};

struct inferred {
    struct space space; /* owns `params` and `topo`, but not what parameters point to */
    struct expr **conditions; /* by parameter, owned; NULL: none was inferred */
    size_t rows;              /* that they were inferred from */
};

static void inferred_destroy(void *data)
{
    struct inferred *inferred = data;
    for (size_t i = 0; i < inferred->space.len; i++) {
        expr_destroy(inferred->conditions[i]);
    }
    mem_free(inferred->conditions);
    mem_free(inferred->space.params);
    mem_free(inferred->space.topo);
    mem_free(inferred);
}

static struct inferred *inferred_create(const struct space *space)
{
    struct inferred *inferred = mem_alloc(sizeof *inferred);
    inferred->space = *space;
    inferred->space.open = false;
    inferred->space.params = mem_dup(space->params, space->len * sizeof *space->params);
    inferred->space.topo = mem_dup(space->topo, space->len * sizeof *space->topo);
    inferred->conditions = mem_alloc_array(space->len, sizeof(struct expr *));
    return inferred;
}

/* Marks the parameters that the expression names. */
static void mark_named(const struct expr *expr, bool *named)
{
    for (int32_t i = expr_first_outside(expr, named); i >= 0;
         i = expr_first_outside(expr, named)) {
        named[i] = true;
    }
}

/* The sweep file's own `when` and `forbid` must see the values that are suggested. */
static void mark_declared(const struct space *space, bool *declared)
{
    for (size_t i = 0; i < space->len; i++) {
        if (space->params[i].when != NULL) {
            mark_named(space->params[i].when, declared);
            declared[i] = true;
        }
    }
    for (size_t k = 0; k < space->forbids_len; k++) {
        mark_named(space->forbids[k], declared);
    }
}

/* Parameters with inferred conditions come last, the most often asked for first. */
static void sort_topologically(struct inferred *inferred,
                               const struct evidence *evidence)
{
    const struct space *space = evidence->space;
    uint32_t *topo = inferred->space.topo;
    size_t len = 0;
    for (size_t k = 0; k < space->len; k++) {
        if (inferred->conditions[space->topo[k]] == NULL) {
            topo[len++] = space->topo[k];
        }
    }
    size_t first = len;
    for (uint32_t i = 0; i < space->len; i++) {
        if (inferred->conditions[i] == NULL) {
            continue;
        }
        size_t at = len++;
        for (; at > first && evidence->asked[topo[at - 1]] < evidence->asked[i]; at--) {
            topo[at] = topo[at - 1];
        }
        topo[at] = i;
    }
}

static void
infer(struct inferred *inferred, const struct suggest_request *request, size_t rows)
{
    const struct space *space = request->space;
    bool *AUTO_FREE declared = mem_alloc_array(space->len, sizeof *declared);
    struct evidence evidence;
    mark_declared(space, declared);
    evidence_init(&evidence, space, request->history, rows);
    for (size_t i = 0; i < space->len; i++) {
        if (!declared[i] && space_is_on_request(space, i)) {
            expr_destroy(inferred->conditions[i]);
            inferred->conditions[i] = condition_infer(&evidence, i);
            inferred->space.params[i].when = inferred->conditions[i];
        }
    }
    sort_topologically(inferred, &evidence);
    evidence_fini(&evidence);
    inferred->rows = rows;
}

static const struct inferred *inferred_for(const struct suggest_request *request)
{
    static const char owner;
    void **memo = history_memo(request->history, &owner, inferred_destroy);
    if (*memo == NULL) {
        *memo = inferred_create(request->space);
    }
    struct inferred *inferred = *memo;
    size_t unit = 1;
    while (request->history_len / unit > EXACT_ROWS) {
        unit *= 2;
    }
    size_t rows = request->history_len / unit * unit;
    if (rows != inferred->rows) {
        infer(inferred, request, rows);
    }
    return inferred;
}

enum err_code inferred_suggest(suggest_fn suggest,
                               const struct suggest_request *request,
                               double *x_out,
                               uint64_t *cursor_out,
                               struct err *err)
{
    const struct space *space = request->space;
    struct suggest_request closed = *request;
    if (request->history == NULL) {
        struct space same = *space;
        same.open = false;
        closed.space = &same;
        return suggest(&closed, x_out, cursor_out, err);
    }
    const struct inferred *inferred = inferred_for(request);
    double *AUTO_FREE open =
        mem_alloc_array(request->open_len * space->len, sizeof *open);
    for (size_t k = 0; k < request->open_len; k++) {
        double *x = open + k * space->len;
        memcpy(x, request->open + k * space->len, space->len * sizeof *x);
        space_prune(&inferred->space, x);
    }
    closed.space = &inferred->space;
    closed.open = open;
    enum err_code code = suggest(&closed, x_out, cursor_out, err);
    for (size_t i = 0; code == ERR_OK && i < space->len; i++) {
        if (isnan(x_out[i]) && space->params[i].when == NULL) {
            struct rng rng = rng_stream(request->seed, request->trial,
                                        str_from(space->params[i].name), RNG_SUGGEST);
            x_out[i] = fresh_value(space, i, rng_uniform(&rng));
        }
    }
    return code;
}
