/* SPDX-License-Identifier: Apache-2.0 */
/* point_text.c – see point_text.h. Knows that 24 bytes are 32 characters without a
 * rest, so that every point stands for itself. */
#include "core/point_text.h"

#include <string.h>

#include "base/assert.h"
#include "base/bits.h"

#define WORDS 3 /* of 64 bits, in a point */

static const char digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
                             "0123456789+/";

/* ---- writing ---- */

static void write_point(const struct history_point *point, char text[POINT_TEXT_LEN])
{
    uint8_t bytes[WORDS * sizeof(uint64_t)];
    uint64_t value = 0;
    memcpy(&value, &point->value, sizeof value);
    little_endian_put(bytes, sizeof(uint64_t), (uint64_t)point->step);
    little_endian_put(bytes + 8, sizeof(uint64_t), (uint64_t)point->time_ms);
    little_endian_put(bytes + 16, sizeof(uint64_t), value);
    for (size_t i = 0; i < sizeof bytes; i += 3) {
        uint32_t three = (uint32_t)bytes[i] << 16 | (uint32_t)bytes[i + 1] << 8
                         | (uint32_t)bytes[i + 2];
        for (size_t k = 0; k < 4; k++) {
            *text++ = digits[three >> (18 - 6 * k) & 63];
        }
    }
}

void point_text_add(const struct history_point *points, size_t len, struct strbuf *out)
{
    char text[POINT_TEXT_LEN];
    for (size_t i = 0; i < len; i++) {
        write_point(&points[i], text);
        strbuf_add(out, text, sizeof text);
    }
}

/* ---- reading ---- */

/* 64: it is none. */
static uint32_t digit_value(char c)
{
    return c >= 'A' && c <= 'Z'   ? (uint32_t)(c - 'A')
           : c >= 'a' && c <= 'z' ? (uint32_t)(c - 'a') + 26
           : c >= '0' && c <= '9' ? (uint32_t)(c - '0') + 52
           : c == '+'             ? 62
           : c == '/'             ? 63
                                  : 64;
}

static bool read_point(const char text[POINT_TEXT_LEN], struct history_point *out)
{
    uint8_t bytes[WORDS * sizeof(uint64_t)];
    uint32_t seen = 0;
    for (size_t i = 0; i < sizeof bytes; i += 3) {
        uint32_t three = 0;
        for (size_t k = 0; k < 4; k++) {
            uint32_t digit = digit_value(*text++);
            seen |= digit;
            three = three << 6 | (digit & 63);
        }
        bytes[i] = (uint8_t)(three >> 16);
        bytes[i + 1] = (uint8_t)(three >> 8);
        bytes[i + 2] = (uint8_t)three;
    }
    uint64_t value = little_endian_get(bytes + 16, sizeof(uint64_t));
    out->step = (int64_t)little_endian_get(bytes, sizeof(uint64_t));
    out->time_ms = (int64_t)little_endian_get(bytes + 8, sizeof(uint64_t));
    memcpy(&out->value, &value, sizeof value);
    return seen < 64;
}

enum err_code
point_text_read(struct str text, struct history_point *points, struct err *err)
{
    bool good = text.len % POINT_TEXT_LEN == 0;
    for (size_t i = 0; good && i < text.len / POINT_TEXT_LEN; i++) {
        good = read_point(text.ptr + i * POINT_TEXT_LEN, &points[i]);
    }
    return good ? ERR_OK : err_set(err, ERR_INVALID, "points: not in their form");
}
