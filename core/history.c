/* SPDX-License-Identifier: Apache-2.0 */
/* history.c – rows of ended trials as columns.
 * Owns the columns, what waits while a sampler reads them, and what samplers keep.
 * Knows rows. Does not know sweeps or samplers. */
#include "core/history.h"

#include <string.h>

#include "base/assert.h"
#include "base/mem.h"

struct history_memo {
    struct history_memo *next;
    const void *owner;
    void *data;
    void (*destroy)(void *data);
};

void history_init(struct history *history, size_t dims)
{
    history_init_more(history, dims, (struct history_more){});
}

void history_init_more(struct history *history, size_t dims, struct history_more more)
{
    *history = (struct history){ .dims = dims,
                                 .more = more,
                                 .width = dims + more.objectives + more.constraints };
    history->x = mem_alloc_array(history->width, sizeof *history->x);
    /* The first is always there, so that a sampler can add to a history that it may
     * only read. */
    history->memos = mem_alloc(sizeof *history->memos);
}

static void forget_memos(struct history *history)
{
    while (history->memos != NULL) {
        struct history_memo *memo = history->memos;
        history->memos = memo->next;
        if (memo->data != NULL) {
            memo->destroy(memo->data);
        }
        mem_free(memo);
    }
}

void history_fini(struct history *history)
{
    forget_memos(history);
    for (size_t i = 0; i < history->width; i++) {
        mem_free(history->x[i]);
    }
    mem_free(history->x);
    mem_free(history->trial);
    mem_free(history->state);
    mem_free(history->loss);
    mem_free(history->step);
    mem_free(history->seconds);
    mem_free(history->next);
    mem_free(history->newest);
    mem_free(history->waiting);
    mem_free(history->waiting_x);
    *history = (struct history){};
}

static void grow(struct history *h)
{
    if (h->len < h->cap) {
        return;
    }
    h->cap = h->cap < 64 ? 64 : h->cap + h->cap / 2;
    h->trial = mem_realloc_array(h->trial, h->cap, sizeof *h->trial);
    h->state = mem_realloc_array(h->state, h->cap, sizeof *h->state);
    h->loss = mem_realloc_array(h->loss, h->cap, sizeof *h->loss);
    h->step = mem_realloc_array(h->step, h->cap, sizeof *h->step);
    h->seconds = mem_realloc_array(h->seconds, h->cap, sizeof *h->seconds);
    h->next = mem_realloc_array(h->next, h->cap, sizeof *h->next);
    for (size_t i = 0; i < h->width; i++) {
        h->x[i] = mem_realloc_array(h->x[i], h->cap, sizeof *h->x[i]);
    }
}

/* Links the row that is added to the one before of its trial. */
static void link(struct history *h, uint32_t trial)
{
    h->next[h->len] = UINT32_MAX;
    if (trial == HISTORY_PRIOR) {
        return;
    }
    if (trial >= h->newest_len) {
        size_t len = trial < 64 ? 64 : (size_t)trial + trial / 2;
        h->newest = mem_realloc_array(h->newest, len, sizeof *h->newest);
        memset(h->newest + h->newest_len, 0, (len - h->newest_len) * sizeof *h->newest);
        h->newest_len = len;
    }
    if (h->newest[trial] != 0) {
        h->next[h->newest[trial] - 1] = (uint32_t)h->len;
    }
    h->newest[trial] = (uint32_t)h->len + 1;
}

static void append(struct history *h, struct history_row row, const double *x)
{
    grow(h);
    link(h, row.trial);
    h->trial[h->len] = row.trial;
    h->state[h->len] = (uint8_t)row.state;
    h->loss[h->len] = row.loss;
    h->step[h->len] = row.step;
    h->seconds[h->len] = row.seconds;
    for (size_t i = 0; i < h->width; i++) {
        h->x[i][h->len] = x[i];
    }
    h->len++;
}

static void wait(struct history *h, struct history_row row, const double *x)
{
    if (h->waiting_len == h->waiting_cap) {
        h->waiting_cap = h->waiting_cap < 16 ? 16 : 2 * h->waiting_cap;
        h->waiting = mem_realloc_array(h->waiting, h->waiting_cap, sizeof *h->waiting);
        h->waiting_x = mem_realloc_array(h->waiting_x, h->waiting_cap,
                                         h->width * sizeof *h->waiting_x);
    }
    h->waiting[h->waiting_len] = row;
    memcpy(h->waiting_x + h->waiting_len * h->width, x, h->width * sizeof *x);
    h->waiting_len++;
}

void history_add(struct history *history, struct history_row row, const double *x)
{
    if (history->frozen) {
        wait(history, row, x);
    } else {
        append(history, row, x);
    }
}

void history_freeze(struct history *history)
{
    ASSERT(!history->frozen);
    history->frozen = true;
}

void history_thaw(struct history *history)
{
    ASSERT(history->frozen);
    history->frozen = false;
    for (size_t i = 0; i < history->waiting_len; i++) {
        append(history, history->waiting[i], history->waiting_x + i * history->width);
    }
    history->waiting_len = 0;
}

struct history_row
history_row_at(const struct history *history, size_t i, double *x_out)
{
    const struct history *h = history;
    ASSERT(i < history_total(h));
    if (i >= h->len) {
        size_t at = i - h->len;
        memcpy(x_out, h->waiting_x + at * h->width, h->width * sizeof *x_out);
        return h->waiting[at];
    }
    for (size_t dim = 0; dim < h->width; dim++) {
        x_out[dim] = h->x[dim][i];
    }
    return (struct history_row){ .trial = h->trial[i],
                                 .state = (enum trial_state)h->state[i],
                                 .loss = h->loss[i],
                                 .step = h->step[i],
                                 .seconds = h->seconds[i] };
}

size_t history_total(const struct history *history)
{
    return history->len + history->waiting_len;
}

void **history_memo(const struct history *history,
                    const void *owner,
                    void (*destroy)(void *data))
{
    struct history_memo *memo = history->memos;
    while (memo->owner != owner && memo->next != NULL) {
        memo = memo->next;
    }
    if (memo->owner != owner) {
        memo->next = mem_alloc(sizeof *memo);
        memo = memo->next;
        *memo = (struct history_memo){ .owner = owner, .destroy = destroy };
    }
    return &memo->data;
}
