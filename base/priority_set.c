/* SPDX-License-Identifier: Apache-2.0 */
/* priority_set.c – each item has one entry, which is both in a heap and in a map by id.
 */
#include "base/priority_set.h"

#include "base/base.h"

struct priority_set_entry {
    struct heap_node node;
    void *item;
    uint64_t weight;
};

void priority_set_fini(struct priority_set *set)
{
    heap_fini(&set->heap);
    map_u64_destroy_all(&set->entries, mem_free);
    set->weight = 0;
}

void priority_set_put(
    struct priority_set *set, uint64_t id, void *item, int64_t key, uint64_t weight)
{
    struct priority_set_entry *entry = map_u64_get(&set->entries, id);
    if (entry == NULL) {
        entry = mem_alloc(sizeof *entry);
        entry->node.tie = id;
        map_u64_set(&set->entries, id, entry);
    }
    set->weight += weight - entry->weight;
    entry->item = item;
    entry->weight = weight;
    heap_update(&set->heap, &entry->node, key);
}

void priority_set_remove(struct priority_set *set, uint64_t id)
{
    struct priority_set_entry *entry = map_u64_del(&set->entries, id);
    if (entry != NULL) {
        set->weight -= entry->weight;
        heap_remove(&set->heap, &entry->node);
        mem_free(entry);
    }
}

void *priority_set_first(const struct priority_set *set)
{
    struct heap_node *node = heap_min(&set->heap);
    return node != NULL ? container_of(node, struct priority_set_entry, node)->item
                        : NULL;
}
