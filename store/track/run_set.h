/* SPDX-License-Identifier: Apache-2.0 */
/* run_set.h – a set of run keys, in which each run has a position. */
#ifndef STORE_TRACK_RUN_SET_H
#define STORE_TRACK_RUN_SET_H

#include "base/base.h"

#define RUN_SET_ABSENT SIZE_MAX

/* Zeroed, it is empty. */
struct run_set {
    VEC(uint64_t) runs; /* ascending; the index of a run is its position */
    /* Private. Keys are consecutive numbers, so an array can map them. */
    uint64_t first;
    size_t span;
    uint32_t *slots; /* position + 1 of the key `first` + index; 0: absent */
};

/* To be called after pushing to `runs`, in any order. Sorts and removes duplicates. */
void run_set_seal(struct run_set *set);
void run_set_fini(struct run_set *set);
#define AUTO_RUN_SET CLEANUP(run_set_fini)

/* Keeps the runs at whose position `marks` equals `wanted`. */
void run_set_keep(struct run_set *set, const bool *marks, bool wanted);

/* The position of a run, or RUN_SET_ABSENT. */
static inline size_t run_set_find(const struct run_set *set, uint64_t run)
{
    uint64_t index = run - set->first;
    return index < set->span ? (size_t)set->slots[index] - 1 : RUN_SET_ABSENT;
}

static inline bool run_set_has(const struct run_set *set, uint64_t run)
{
    return run_set_find(set, run) != RUN_SET_ABSENT;
}

#endif
