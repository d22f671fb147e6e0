/* SPDX-License-Identifier: Apache-2.0 */
/* open_trials.c – updates a sorted list of open trials row by row. */
#include "core/open_trials.h"

void open_trials_fini(struct open_trials *open)
{
    vec_fini(&open->list);
    vec_fini(&open->ended);
    *open = (struct open_trials){};
}

/* The trial's index in the list, or its insertion point. Searches from the end, since
 * the newest trials are the most likely to be looked up. */
static size_t place_of(const struct open_trials *open, uint32_t trial)
{
    size_t at = open->list.len;
    while (at > 0 && open->list.ptr[at - 1] >= trial) {
        at--;
    }
    return at;
}

static void add(struct open_trials *open, uint32_t trial)
{
    size_t at = place_of(open, trial);
    vec_push(&open->list, trial);
    memmove(open->list.ptr + at + 1, open->list.ptr + at,
            (open->list.len - 1 - at) * sizeof trial);
    open->list.ptr[at] = trial;
}

static void see_row(struct open_trials *open, uint32_t trial, enum trial_state state)
{
    while (open->ended.len <= trial) {
        vec_push(&open->ended, false);
    }
    bool ended = trial_state_is_final(state);
    bool changes = ended != (open->ended.ptr[trial] != 0);
    open->ended.ptr[trial] = ended;
    if (!changes || trial >= open->before) {
        return;
    }
    if (ended) {
        vec_remove_at(&open->list, place_of(open, trial));
    } else {
        add(open, trial);
    }
}

void open_trials_at(struct open_trials *open,
                    const struct history *history,
                    size_t rows,
                    uint32_t before)
{
    ASSERT(rows <= history->len);
    if (rows < open->rows || before < open->before) {
        open_trials_fini(open);
    }
    for (; open->rows < rows; open->rows++) {
        uint32_t trial = history->trial[open->rows];
        if (trial != HISTORY_PRIOR) {
            see_row(open, trial, (enum trial_state)history->state[open->rows]);
        }
    }
    for (; open->before < before; open->before++) {
        if (open->before >= open->ended.len || !open->ended.ptr[open->before]) {
            vec_push(&open->list, open->before);
        }
    }
}
