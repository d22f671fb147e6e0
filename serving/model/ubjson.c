/* SPDX-License-Identifier: Apache-2.0 */
/* ubjson.c – converts UBJSON to JSON. A value is a one-byte marker and a big-endian
 * payload. A container may announce its item type ($) and its count (#). */
#include "serving/model/internal.h"

#include <inttypes.h>

/* Payload bytes of a number; 0: the marker is not a number's. */
static size_t number_size(char marker)
{
    static const size_t sizes[] = { 1, 1, 2, 4, 8, 4, 8, 0 };
    return sizes[str_chr(STR_LIT("iUIlLdD"), marker)];
}

static bool take(struct str *rest, size_t len, struct str *out)
{
    *out = str_sub(*rest, 0, len);
    *rest = str_sub(*rest, out->len, rest->len);
    return out->len == len;
}

/* '\0' at the end. */
static char take_marker(struct str *rest)
{
    struct str marker;
    return (char)(take(rest, 1, &marker) ? marker.ptr[0] : '\0');
}

static bool take_if(struct str *rest, char marker)
{
    return str_at(*rest, 0) == marker && take_marker(rest) == marker;
}

static bool take_integer(struct str *rest, char marker, int64_t *out)
{
    struct str bytes;
    size_t size = marker == 'd' || marker == 'D' ? 0 : number_size(marker);
    if (size == 0 || !take(rest, size, &bytes)) {
        return false;
    }
    uint64_t bits = marker != 'U' && (uint8_t)bytes.ptr[0] >= 0x80 ? UINT64_MAX : 0;
    for (size_t i = 0; i < size; i++) {
        bits = bits << 8 | (uint8_t)bytes.ptr[i];
    }
    *out = (int64_t)bits;
    return true;
}

/* No length or count can exceed the remaining bytes. */
static bool take_length(struct str *rest, size_t *out)
{
    int64_t length = 0;
    bool ok = take_integer(rest, take_marker(rest), &length);
    *out = (size_t)length;
    return ok && length >= 0 && *out <= rest->len;
}

static bool copy_string(struct str *rest, struct strbuf *out)
{
    size_t len = 0;
    struct str text;
    if (!take_length(rest, &len) || !take(rest, len, &text)) {
        return false;
    }
    json_emit_str(text, out);
    return true;
}

static bool skip_typed_array(struct str *rest)
{
    size_t size = number_size(take_marker(rest));
    size_t count = 0;
    struct str bytes;
    return size > 0 && take_if(rest, '#') && take_length(rest, &count)
           && take(rest, count * size, &bytes);
}

/* NOLINTBEGIN(misc-no-recursion): limited to JSON_DEPTH_MAX */
static bool copy_value(struct str *rest, size_t depth, struct strbuf *out);

static bool copy_items(struct str *rest, char end, size_t depth, struct strbuf *out)
{
    size_t count = 0;
    if (end == ']' && take_if(rest, '$')) {
        return skip_typed_array(rest);
    }
    bool is_counted = take_if(rest, '#');
    bool ok = depth < JSON_DEPTH_MAX && (!is_counted || take_length(rest, &count));
    for (size_t i = 0; ok && (is_counted ? i < count : !take_if(rest, end)); i++) {
        strbuf_adds(out, i > 0 ? "," : "");
        if (end == '}') {
            ok = copy_string(rest, out);
            strbuf_addc(out, ':');
        }
        ok = ok && copy_value(rest, depth + 1, out);
    }
    return ok;
}

static bool copy_value(struct str *rest, size_t depth, struct strbuf *out)
{
    char marker = take_marker(rest);
    int64_t integer = 0;
    struct str bytes;
    bool ok = true;
    if (marker == '{' || marker == '[') {
        char end = (char)(marker == '{' ? '}' : ']');
        strbuf_addc(out, marker);
        ok = copy_items(rest, end, depth, out);
        strbuf_addc(out, end);
    } else if (marker == 'S') {
        ok = copy_string(rest, out);
    } else if (marker == 'T' || marker == 'F') {
        strbuf_adds(out, marker == 'T' ? "true" : "false");
    } else if (marker == 'Z' || marker == 'd' || marker == 'D') {
        ok = take(rest, number_size(marker), &bytes);
        strbuf_adds(out, "null");
    } else {
        ok = take_integer(rest, marker, &integer);
        strbuf_addf(out, "%" PRId64, integer);
    }
    return ok;
}

/* NOLINTEND(misc-no-recursion) */

bool ubjson_outline(struct str bytes, struct strbuf *out)
{
    return copy_value(&bytes, 0, out) && !out->toobig;
}
