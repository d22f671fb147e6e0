/* SPDX-License-Identifier: Apache-2.0 */
/* sim_search.c – builds a sampler's requests from the trials of a simulated sweep. */
#include "pruners/sim_search.h"

#include "core/spec/space.h"

void sim_search_init(struct sim_search *search,
                     const struct sim_sampler *sampler,
                     uint64_t seed)
{
    *search = (struct sim_search){ .sampler = sampler, .seed = seed };
    history_init(&search->history, sampler->space->len);
    tried_init(&search->tried, sampler->space->len);
}

void sim_search_fini(struct sim_search *search)
{
    vec_fini(&search->points);
    open_trials_fini(&search->open);
    history_fini(&search->history);
    tried_fini(&search->tried);
}

const double *sim_search_point(const struct sim_search *search, uint32_t trial)
{
    return search->points.ptr + (size_t)trial * search->history.dims;
}

bool sim_search_suggest(struct sim_search *search, double *x_out)
{
    const struct sim_sampler *sampler = search->sampler;
    size_t dims = sampler->space->len;
    if (search->trials < sampler->enqueued_len) {
        memcpy(x_out, sampler->enqueued + search->trials * dims, dims * sizeof *x_out);
        return true;
    }
    open_trials_at(&search->open, &search->history, search->history.len,
                   search->trials);
    size_t open_len = search->open.list.len;
    double *AUTO_FREE open = mem_alloc_array(open_len * dims, sizeof *open);
    for (size_t i = 0; i < open_len; i++) {
        memcpy(open + i * dims, sim_search_point(search, search->open.list.ptr[i]),
               dims * sizeof *open);
    }
    const struct suggest_request request = {
        .space = sampler->space,
        .options = sampler->options,
        .seed = search->seed,
        .trial = search->trials,
        .cursor = search->cursor,
        .history = &search->history,
        .history_len = search->history.len,
        .open = open,
        .open_len = open_len,
        .tried = sampler->allow_duplicates ? NULL : &search->tried,
    };
    struct err err = {};
    return sampler->ops->suggest(&request, x_out, &search->cursor, &err) == ERR_OK;
}

void sim_search_start(struct sim_search *search, const double *x)
{
    tried_add(&search->tried, x, search->trials++);
    for (size_t i = 0; i < search->history.dims; i++) {
        vec_push(&search->points, x[i]);
    }
}

void sim_search_learn(struct sim_search *search, struct history_row row)
{
    history_add(&search->history, row, sim_search_point(search, row.trial));
}
