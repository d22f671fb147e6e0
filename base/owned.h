/* SPDX-License-Identifier: Apache-2.0 */
/* owned.h – frees an array or a map together with the items that it owns. */
#ifndef BASE_OWNED_H
#define BASE_OWNED_H

#include "base/map.h"
#include "base/vec.h"

/* Calls destroy(item) for each item in order, then vec_fini. */
#define vec_destroy_all(v, destroy)                                                    \
    do {                                                                               \
        for (size_t item_ = 0; item_ < (v)->len; item_++) {                            \
            destroy((v)->ptr[item_]);                                                  \
        }                                                                              \
        vec_fini(v);                                                                   \
    } while (0)

/* The same with fini(&item). */
#define vec_fini_all(v, fini)                                                          \
    do {                                                                               \
        for (size_t item_ = 0; item_ < (v)->len; item_++) {                            \
            fini(&(v)->ptr[item_]);                                                    \
        }                                                                              \
        vec_fini(v);                                                                   \
    } while (0)

/* The same with mem_free(item.member). */
#define vec_free_members(v, member)                                                    \
    do {                                                                               \
        for (size_t item_ = 0; item_ < (v)->len; item_++) {                            \
            mem_free((v)->ptr[item_].member);                                          \
        }                                                                              \
        vec_fini(v);                                                                   \
    } while (0)

/* Calls destroy(value) for each value in order, then map_*_fini. */
#define map_str_destroy_all(map, destroy) MAP_DESTROY_ALL(map_str, map, destroy)
#define map_u64_destroy_all(map, destroy) MAP_DESTROY_ALL(map_u64, map, destroy)
#define MAP_DESTROY_ALL(type, map, destroy)                                            \
    do {                                                                               \
        void *value_ = NULL;                                                           \
        for (size_t pos_ = 0; type##_next((map), &pos_, NULL, &value_);) {             \
            destroy(value_);                                                           \
        }                                                                              \
        type##_fini(map);                                                              \
    } while (0)

#endif
