/* SPDX-License-Identifier: Apache-2.0 */
/* bits.h – the representation of values: little-endian integers of 1 to 8 bytes, the
 * bits of a double, and pointers without their const. */
#ifndef BASE_BITS_H
#define BASE_BITS_H

#include <stdint.h>
#include <string.h>

static inline void little_endian_put(uint8_t *to, size_t size, uint64_t value)
{
    for (size_t i = 0; i < size; i++, value >>= 8) {
        to[i] = (uint8_t)value;
    }
}

static inline uint64_t little_endian_get(const uint8_t *from, size_t size)
{
    uint64_t value = 0;
    for (size_t i = size; i > 0; i--) {
        value = value << 8 | from[i - 1];
    }
    return value;
}

static inline uint64_t f64_bits(double value)
{
    uint64_t bits = 0;
    memcpy(&bits, &value, sizeof bits);
    return bits;
}

/* For interfaces that take a pointer without const but do not write through it, such
 * as posix_spawn, jansson's iterators and protobuf-c's packing, and to free what a
 * struct holds as const. */
static inline void *unconst(const void *pointer)
{
    void *same = NULL;
    memcpy(&same, &pointer, sizeof same);
    return same;
}

#endif
