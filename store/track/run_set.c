/* SPDX-License-Identifier: Apache-2.0 */
/* run_set.c – sets of run keys. Does not know SQL. */
#include "store/track/run_set.h"

#include "base/minmax.h"

void run_set_seal(struct run_set *set)
{
    uint64_t first = UINT64_MAX;
    uint64_t last = 0;
    for (size_t i = 0; i < set->runs.len; i++) {
        first = MIN_OF(set->runs.ptr[i], first);
        last = MAX_OF(set->runs.ptr[i], last);
    }
    mem_free(set->slots);
    set->first = first;
    set->span = set->runs.len > 0 ? (size_t)(last - first) + 1 : 0;
    set->slots = mem_alloc_array(set->span, sizeof *set->slots);
    for (size_t i = 0; i < set->runs.len; i++) {
        set->slots[set->runs.ptr[i] - first] = 1;
    }
    vec_reset(&set->runs);
    for (size_t i = 0; i < set->span; i++) {
        if (set->slots[i] != 0) {
            vec_push(&set->runs, first + i);
            set->slots[i] = (uint32_t)set->runs.len;
        }
    }
}

void run_set_fini(struct run_set *set)
{
    vec_fini(&set->runs);
    mem_free(set->slots);
    *set = (struct run_set){ .span = 0 };
}

void run_set_keep(struct run_set *set, const bool *marks, bool wanted)
{
    size_t len = 0;
    for (size_t i = 0; i < set->runs.len; i++) {
        uint64_t run = set->runs.ptr[i];
        set->slots[run - set->first] = 0;
        if (marks[i] == wanted) {
            set->runs.ptr[len++] = run;
            set->slots[run - set->first] = (uint32_t)len;
        }
    }
    set->runs.len = len;
}
