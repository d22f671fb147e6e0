/* SPDX-License-Identifier: Apache-2.0 */
/* plain_text.c – removes byte-order marks and decodes UTF-16. */
#include "base/plain_text.h"

#include <stdint.h>

#include "base/minmax.h"
#include "base/text.h"

/* What is no character: half of a surrogate pair, or half a unit at the end. */
#define BROKEN      UINT32_MAX
#define REPLACEMENT 0xFFFDU

/* The bytes of UTF-16 that are left. */
struct units {
    const unsigned char *at;
    size_t len;
    size_t high; /* which byte of a unit is the high one: 0 or 1 */
};

/* The unit `at` bytes further on; BROKEN: there is none. */
static uint32_t unit_at(const struct units *units, size_t at)
{
    if (units->len < at + 2) {
        return BROKEN;
    }
    uint32_t high = units->at[at + units->high];
    uint32_t low = units->at[at + 1 - units->high];
    return high << 8 | low;
}

static uint32_t next_char(struct units *units)
{
    uint32_t first = unit_at(units, 0);
    uint32_t second = first >= 0xD800 && first < 0xDC00 ? unit_at(units, 2) : BROKEN;
    bool is_pair = second >= 0xDC00 && second <= 0xDFFF;
    size_t len = is_pair ? 4 : MIN_OF(units->len, 2);
    units->at += len;
    units->len -= len;
    if (is_pair) {
        return 0x10000 + ((first - 0xD800) << 10) + (second - 0xDC00);
    }
    return first >= 0xD800 && first <= 0xDFFF ? BROKEN : first;
}

/* A compiler may not leave this out, as it may a memset before the memory is freed. */
static void wipe(struct strbuf *text)
{
    volatile char *at = text->ptr;
    for (size_t i = 0; i < text->len; i++) {
        at[i] = 0;
    }
}

static enum err_code from_utf16(struct units units, struct strbuf *text)
{
    struct strbuf out = STRBUF_INIT(text->max);
    /* At once, so that no smaller buffer is left behind: a unit has up to 3 bytes. */
    size_t most = units.len / 2 * 3;
    bool good = strbuf_reserve(&out, MIN_OF(most, text->max)) != NULL;
    while (good && units.len > 0) {
        uint32_t c = next_char(&units);
        good = c != BROKEN;
        if (good) {
            strbuf_add_code_point(&out, c);
        }
    }
    enum err_code code = !good ? ERR_INVALID : out.toobig ? ERR_TOOBIG : ERR_OK;
    if (code == ERR_OK) {
        struct strbuf old = *text;
        *text = out;
        out = old;
    }
    wipe(&out);
    strbuf_fini(&out);
    return code;
}

enum err_code plain_text(struct strbuf *text)
{
    struct str all = strbuf_str(text);
    if (str_starts(all, STR_LIT("\xEF\xBB\xBF"))) {
        strbuf_consume(text, 3);
        return ERR_OK;
    }
    bool high_first = str_starts(all, STR_LIT("\xFE\xFF"));
    if (!high_first && !str_starts(all, STR_LIT("\xFF\xFE"))) {
        return ERR_OK;
    }
    struct units units = { .at = (const unsigned char *)all.ptr + 2,
                           .len = all.len - 2,
                           .high = high_first ? 0 : 1 };
    return from_utf16(units, text);
}

/* ---- in pieces ---- */

enum {
    FORM_OPEN, /* it may begin with a mark */
    FORM_UTF8,
    FORM_LOW_FIRST, /* UTF-16 */
    FORM_HIGH_FIRST
};

/* Detects a byte order mark of *mark_out bytes. FORM_OPEN: more bytes are needed. */
static int form_of(struct str bytes, size_t *mark_out)
{
    static const struct {
        struct str mark;
        int form;
    } marks[] = { { { "\xEF\xBB\xBF", 3 }, FORM_UTF8 },
                  { { "\xFF\xFE", 2 }, FORM_LOW_FIRST },
                  { { "\xFE\xFF", 2 }, FORM_HIGH_FIRST } };
    *mark_out = 0;
    for (size_t i = 0; i < ARRAY_LEN(marks); i++) {
        if (str_starts(bytes, marks[i].mark)) {
            *mark_out = marks[i].mark.len;
            return marks[i].form;
        }
        if (str_starts(marks[i].mark, bytes)) {
            return FORM_OPEN;
        }
    }
    return FORM_UTF8;
}

/* Bytes at the end that are half a unit or half a pair. */
static size_t half_at_end(struct str bytes, size_t high)
{
    size_t half = bytes.len % 2;
    if (bytes.len < 2 + half) {
        return half;
    }
    unsigned char top = (unsigned char)bytes.ptr[bytes.len - half - 2 + high];
    return top >= 0xD8 && top < 0xDC ? half + 2 : half;
}

/* Keeps what may be half a mark or character; the text without it. */
static struct str hold_end(struct plain_pieces *pieces, struct str rest, size_t high)
{
    pieces->held_len = pieces->form == FORM_OPEN   ? rest.len
                       : pieces->form == FORM_UTF8 ? 0
                                                   : half_at_end(rest, high);
    rest.len -= pieces->held_len;
    for (size_t i = 0; i < pieces->held_len; i++) {
        pieces->held[i] = rest.ptr[rest.len + i];
    }
    return rest;
}

struct str
plain_text_piece(struct plain_pieces *pieces, struct str bytes, struct strbuf *buf)
{
    AUTO_STRBUF struct strbuf joined = STRBUF_INIT(bytes.len + sizeof pieces->held);
    size_t mark = 0;
    strbuf_reset(buf);
    if (pieces->held_len > 0) {
        strbuf_add(&joined, pieces->held, pieces->held_len);
        strbuf_add_str(&joined, bytes);
    }
    struct str rest = joined.len > 0 ? strbuf_str(&joined) : bytes;
    if (pieces->form == FORM_OPEN) {
        pieces->form = form_of(rest, &mark);
    }
    size_t high = pieces->form == FORM_HIGH_FIRST ? 0 : 1;
    rest = hold_end(pieces, str_sub(rest, mark, rest.len), high);
    if (pieces->form == FORM_UTF8 && joined.len == 0) {
        return rest;
    }
    if (pieces->form == FORM_UTF8) {
        strbuf_add_str(buf, rest);
        return strbuf_str(buf);
    }
    struct units units = { (const unsigned char *)rest.ptr, rest.len, high };
    while (units.len > 0) {
        uint32_t c = next_char(&units);
        strbuf_add_code_point(buf, c == BROKEN ? REPLACEMENT : c);
    }
    return strbuf_str(buf);
}

/* ---- as UTF-8 in any case ---- */

static void add_mended(struct str bytes, struct strbuf *out)
{
    size_t good = 0; /* bytes that are copied at once */
    for (size_t at = 0; at < bytes.len; at = good) {
        size_t len = 1;
        while (good < bytes.len && bytes.ptr[good] != '\0' && len > 0) {
            len = str_utf8_len(str_sub(bytes, good, 4));
            good += len;
        }
        strbuf_add_str(out, str_sub(bytes, at, good - at));
        if (good < bytes.len) {
            strbuf_add_code_point(out, REPLACEMENT);
            good++;
        }
    }
}

void plain_text_add(struct str bytes, struct strbuf *out)
{
    struct plain_pieces pieces = {};
    AUTO_STRBUF struct strbuf buf = STRBUF_INIT(out->max);
    add_mended(plain_text_piece(&pieces, bytes, &buf), out);
    if (pieces.held_len > 0) {
        strbuf_add_code_point(out, REPLACEMENT);
    }
}
