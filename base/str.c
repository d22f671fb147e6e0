/* SPDX-License-Identifier: Apache-2.0 */
/* str.c – views of text: compare, cut, search, nearest spelling, hash.
 * Owns nothing. Knows ASCII. Does not know locales. The hash is part of stored sweeps
 * (it names rng streams): it must never change. */
#include "base/str.h"

#include "base/ascii.h"
#include "base/assert.h"
#include "base/minmax.h"

#include <string.h>
#include <strings.h>

struct str str_from(const char *s)
{
    return (struct str){ s, s != NULL ? strlen(s) : 0 };
}

struct str str_from_n(const char *s, size_t n)
{
    return (struct str){ s, n };
}

bool str_eq(struct str a, struct str b)
{
    return a.len == b.len && (a.len == 0 || memcmp(a.ptr, b.ptr, a.len) == 0);
}

bool str_eq_c(struct str a, const char *b)
{
    return str_eq(a, str_from(b));
}

bool str_starts(struct str s, struct str prefix)
{
    return s.len >= prefix.len && str_eq(str_sub(s, 0, prefix.len), prefix);
}

bool str_ends(struct str s, struct str suffix)
{
    return s.len >= suffix.len
           && str_eq(str_sub(s, s.len - suffix.len, suffix.len), suffix);
}

struct str str_trim(struct str s)
{
    while (s.len > 0 && ascii_is_space(s.ptr[s.len - 1])) {
        s.len--;
    }
    while (s.len > 0 && ascii_is_space(s.ptr[0])) {
        s.ptr++;
        s.len--;
    }
    return s;
}

struct str str_sub(struct str s, size_t from, size_t n)
{
    ASSERT(s.ptr != NULL || s.len == 0);
    if (from > s.len) {
        from = s.len;
    }
    if (n > s.len - from) {
        n = s.len - from;
    }
    return (struct str){ s.ptr != NULL ? s.ptr + from : NULL, n };
}

size_t str_chr(struct str s, char c)
{
    const char *at = s.len == 0 ? NULL : memchr(s.ptr, c, s.len);
    return at == NULL ? s.len : (size_t)(at - s.ptr);
}

size_t str_find(struct str s, struct str needle)
{
    if (needle.len == 0) {
        return 0;
    }
    for (size_t i = 0; i + needle.len <= s.len; i++) {
        const char *at = memchr(s.ptr + i, needle.ptr[0], s.len - needle.len - i + 1);
        if (at == NULL) {
            break;
        }
        i = (size_t)(at - s.ptr);
        if (memcmp(at, needle.ptr, needle.len) == 0) {
            return i;
        }
    }
    return s.len;
}

bool str_split_next(struct str *rest, char sep, struct str *part_out)
{
    if (rest->ptr == NULL) {
        return false;
    }
    size_t at = str_chr(*rest, sep);
    struct str part = str_sub(*rest, 0, at);
    if (at < rest->len) {
        *rest = str_sub(*rest, at + 1, rest->len);
    } else {
        *rest = (struct str){ NULL, 0 };
    }
    *part_out = part;
    return true;
}

static size_t min3(size_t a, size_t b, size_t c)
{
    size_t ab = MIN_OF(a, b);
    return MIN_OF(ab, c);
}

enum {
    DISTANCE_LEN_MAX = 256
};

size_t str_distance(struct str a, struct str b)
{
    /* Spellings are short; what is longer is compared by its beginning. */
    a = str_sub(a, 0, DISTANCE_LEN_MAX);
    b = str_sub(b, 0, DISTANCE_LEN_MAX);
    size_t rows[3][DISTANCE_LEN_MAX + 1];
    for (size_t j = 0; j <= b.len; j++) {
        rows[0][j] = j;
    }
    for (size_t i = 1; i <= a.len; i++) {
        size_t *row = rows[i % 3];
        const size_t *above = rows[(i - 1) % 3];
        const size_t *above2 = rows[(i + 1) % 3]; /* i - 2, valid from i = 2 on */
        row[0] = i;
        for (size_t j = 1; j <= b.len; j++) {
            size_t replace = above[j - 1] + (a.ptr[i - 1] != b.ptr[j - 1] ? 1 : 0);
            row[j] = min3(above[j] + 1, row[j - 1] + 1, replace);
            if (i > 1 && j > 1 && a.ptr[i - 1] == b.ptr[j - 2]
                && a.ptr[i - 2] == b.ptr[j - 1] && above2[j - 2] + 1 < row[j]) {
                row[j] = above2[j - 2] + 1;
            }
        }
    }
    return rows[a.len % 3][b.len];
}

const char *
str_nearest(struct str name, const char *const *candidates, size_t candidates_len)
{
    size_t best = MAX_OF(name.len / 3, 1);
    const char *nearest = NULL;
    for (size_t i = 0; i < candidates_len; i++) {
        struct str candidate = str_from(candidates[i]);
        if (candidate.len == name.len
            && strncasecmp(name.ptr, candidate.ptr, name.len) == 0) {
            return candidates[i];
        }
        size_t gap = candidate.len > name.len ? candidate.len - name.len
                                              : name.len - candidate.len;
        if (gap > best) {
            continue; /* the distance is at least the difference in length */
        }
        size_t distance = str_distance(name, candidate);
        if (distance < best || (distance == best && nearest == NULL)) {
            best = distance;
            nearest = candidates[i];
        }
    }
    return nearest;
}

bool str_is_inner_path(struct str path)
{
    struct str rest = path;
    struct str part;
    while (str_split_next(&rest, '/', &part)) {
        if (part.len == 0 || str_eq_c(part, ".") || str_eq_c(part, "..")) {
            return false;
        }
    }
    return path.len > 0;
}

bool str_is_utf8(struct str text)
{
    size_t at = 0;
    while (at < text.len) {
        size_t len = str_utf8_len(str_sub(text, at, text.len));
        if (len == 0) {
            return false;
        }
        at += len;
    }
    return true;
}

static bool begins_char(char byte)
{
    return ((unsigned char)byte & 0xC0U) != 0x80U;
}

size_t str_chars(struct str s)
{
    size_t chars = 0;
    for (size_t i = 0; i < s.len; i++) {
        chars += begins_char(s.ptr[i]);
    }
    return chars;
}

struct str str_head(struct str s, size_t max)
{
    size_t chars = 0;
    for (size_t i = 0; i < s.len; i++) {
        if (begins_char(s.ptr[i]) && chars++ == max) {
            return str_sub(s, 0, i);
        }
    }
    return s;
}

uint64_t str_hash64(struct str s)
{
    /* FNV-1a, then the 64-bit finaliser of MurmurHash3 so that all bits depend on all
     * bytes (open addressing uses the low ones). */
    uint64_t h = UINT64_C(0xcbf29ce484222325);
    for (size_t i = 0; i < s.len; i++) {
        h ^= (unsigned char)s.ptr[i];
        h *= UINT64_C(0x100000001b3);
    }
    h ^= h >> 33;
    h *= UINT64_C(0xff51afd7ed558ccd);
    h ^= h >> 33;
    h *= UINT64_C(0xc4ceb9fe1a85ec53);
    h ^= h >> 33;
    return h;
}

size_t str_utf8_len(struct str s)
{
    static const struct {
        unsigned char lead_min;
        unsigned char lead_max;
        unsigned char second_min;
        unsigned char second_max;
        size_t len;
    } forms[] = {
        { 0x00, 0x7F, 0x00, 0x00, 1 }, { 0xC2, 0xDF, 0x80, 0xBF, 2 },
        { 0xE0, 0xE0, 0xA0, 0xBF, 3 }, { 0xE1, 0xEC, 0x80, 0xBF, 3 },
        { 0xED, 0xED, 0x80, 0x9F, 3 }, { 0xEE, 0xEF, 0x80, 0xBF, 3 },
        { 0xF0, 0xF0, 0x90, 0xBF, 4 }, { 0xF1, 0xF3, 0x80, 0xBF, 4 },
        { 0xF4, 0xF4, 0x80, 0x8F, 4 },
    };
    const unsigned char *bytes = (const unsigned char *)s.ptr;
    for (size_t f = 0; s.len > 0 && f < ARRAY_LEN(forms); f++) {
        if (bytes[0] < forms[f].lead_min || bytes[0] > forms[f].lead_max) {
            continue;
        }
        size_t len = forms[f].len;
        if (len > s.len
            || (len > 1
                && (bytes[1] < forms[f].second_min
                    || bytes[1] > forms[f].second_max))) {
            return 0;
        }
        for (size_t i = 2; i < len; i++) {
            if ((bytes[i] & 0xC0U) != 0x80U) {
                return 0;
            }
        }
        return len;
    }
    return 0;
}
