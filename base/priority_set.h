/* SPDX-License-Identifier: Apache-2.0 */
/* priority_set.h – a set of items ordered by a key, with the sum of their weights.
 * Changing an item costs O(log n); the first item and the sum cost O(1). Unlike heap.h
 * it is not intrusive, so an item may be in any number of sets. */
#ifndef BASE_PRIORITY_SET_H
#define BASE_PRIORITY_SET_H

#include <stdint.h>

#include "base/heap.h"
#include "base/map.h"

/* A zeroed struct is a valid empty set. Items are not owned. */
struct priority_set {
    struct heap heap;       /* private */
    struct map_u64 entries; /* private */
    uint64_t weight;        /* sum over all items */
};

void priority_set_fini(struct priority_set *set);
/* Inserts the item with that id, or changes its key and weight. */
void priority_set_put(
    struct priority_set *set, uint64_t id, void *item, int64_t key, uint64_t weight);
/* Does nothing if there is no such item. */
void priority_set_remove(struct priority_set *set, uint64_t id);
/* The item with the smallest key, and among those the smallest id; NULL if empty. */
void *priority_set_first(const struct priority_set *set);

#endif
