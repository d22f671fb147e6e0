/* SPDX-License-Identifier: Apache-2.0 */
/* big_endian.h – unsigned integers of 1 to 8 bytes, most significant byte first. */
#ifndef BASE_BIG_ENDIAN_H
#define BASE_BIG_ENDIAN_H

#include <stddef.h>
#include <stdint.h>

static inline void big_endian_put(uint8_t *to, size_t size, uint64_t value)
{
    for (size_t i = size; i > 0; i--, value >>= 8) {
        to[i - 1] = (uint8_t)value;
    }
}

static inline uint64_t big_endian_get(const uint8_t *from, size_t size)
{
    uint64_t value = 0;
    for (size_t i = 0; i < size; i++) {
        value = value << 8 | from[i];
    }
    return value;
}

#endif
