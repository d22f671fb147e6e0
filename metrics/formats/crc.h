/* SPDX-License-Identifier: Apache-2.0 */
/* crc.h – the checksums in TensorBoard's and W&B's files. */
#ifndef METRICS_FORMATS_CRC_H
#define METRICS_FORMATS_CRC_H

#include <stddef.h>
#include <stdint.h>

/* A reflected CRC-32, four bits at a time. `table` determines the polynomial. */
static inline uint32_t
crc_compute(const uint32_t table[16], const uint8_t *bytes, size_t len)
{
    uint32_t crc = UINT32_MAX;
    for (size_t i = 0; i < len; i++) {
        crc ^= bytes[i];
        crc = crc >> 4 ^ table[crc & 15];
        crc = crc >> 4 ^ table[crc & 15];
    }
    return ~crc;
}

#endif
