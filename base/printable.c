/* SPDX-License-Identifier: Apache-2.0 */
/* printable.c – filters control characters and escape sequences from UTF-8 text. */
#include "base/printable.h"

#include "base/base.h"

#define ESCAPE      '\x1b'
#define COLOURS_END "\x1b[0m"
#define REPLACEMENT "\xef\xbf\xbd"

static bool is_hidden(uint32_t c)
{
    return c < 0x20 || (c >= 0x7F && c < 0xA0) || (c >= 0x202A && c <= 0x202E)
           || (c >= 0x2066 && c <= 0x2069);
}

/* Bytes of the first character; 0: no UTF-8. */
static size_t next(struct str text, bool *hidden_out, uint32_t *c_out)
{
    size_t len = str_utf8_len(text);
    *c_out = len > 0 ? str_code_point(str_sub(text, 0, len)) : 0;
    *hidden_out = len > 0 && is_hidden(*c_out);
    return len;
}

void printable_add(struct str text, const char *kept, struct strbuf *out)
{
    size_t plain = 0; /* start of the run that stays as it is */
    for (size_t i = 0; i < text.len;) {
        bool hidden = false;
        uint32_t c = 0;
        size_t len = next(str_sub(text, i, text.len), &hidden, &c);
        bool stays = !hidden || (c > 0 && c < 0x80 && strchr(kept, (int)c) != NULL);
        if (len > 0 && stays) {
            i += len;
            continue;
        }
        strbuf_add(out, text.ptr + plain, i - plain);
        strbuf_adds(out, len > 0 ? " " : REPLACEMENT);
        i += len > 0 ? len : 1;
        plain = i;
    }
    strbuf_add(out, text.ptr + plain, text.len - plain);
}

void printable_add_json(struct str json, struct strbuf *out)
{
    size_t plain = 0;
    for (size_t i = 0; i < json.len;) {
        bool hidden = false;
        uint32_t c = 0;
        size_t len = next(str_sub(json, i, json.len), &hidden, &c);
        if (hidden && c != '\n' && c != '\t') { /* these stand between values */
            strbuf_add(out, json.ptr + plain, i - plain);
            strbuf_addf(out, "\\u%04x", (unsigned)c);
            plain = i + len;
        }
        i += len > 0 ? len : 1;
    }
    strbuf_add(out, json.ptr + plain, json.len - plain);
}

/* ---- lines of programs ---- */

/* Bytes of the control sequence ("ESC [ parameters letter") that the text begins with;
 * 0: none. */
static size_t sequence_len(struct str text, bool *colour_out)
{
    size_t at = 2;
    if (text.len < 3 || text.ptr[0] != ESCAPE || text.ptr[1] != '[') {
        return 0;
    }
    while (at < text.len && strchr("0123456789;:", text.ptr[at]) != NULL
           && text.ptr[at] != '\0') {
        at++;
    }
    *colour_out = at < text.len && text.ptr[at] == 'm';
    while (at < text.len && text.ptr[at] >= 0x20 && text.ptr[at] < 0x40) {
        at++;
    }
    return at < text.len && text.ptr[at] >= 0x40 && text.ptr[at] < 0x7F ? at + 1 : 0;
}

/* What is left of it on the screen when it was drawn several times. */
static struct str last_drawn(struct str line)
{
    while (line.len > 0 && line.ptr[line.len - 1] == '\r') {
        line.len--;
    }
    size_t at = line.len;
    while (at > 0 && line.ptr[at - 1] != '\r') {
        at--;
    }
    return str_sub(line, at, line.len);
}

static void add_line(struct str line, struct strbuf *out)
{
    bool coloured = false;
    while (line.len > 0) {
        bool colour = false;
        size_t plain = str_chr(line, ESCAPE);
        printable_add(str_sub(line, 0, plain), "\t", out);
        line = str_sub(line, plain, line.len);
        size_t len = sequence_len(line, &colour);
        if (len > 0 && colour) {
            strbuf_add(out, line.ptr, len);
            coloured = true;
        } else if (len == 0 && line.len > 0) {
            strbuf_addc(out, ' ');
            len = 1;
        }
        line = str_sub(line, len, line.len);
    }
    strbuf_adds(out, coloured ? COLOURS_END : "");
}

void printable_add_lines(struct str lines, struct strbuf *out)
{
    while (lines.len > 0) {
        size_t end = str_chr(lines, '\n');
        add_line(last_drawn(str_sub(lines, 0, end)), out);
        strbuf_adds(out, end < lines.len ? "\n" : "");
        lines = str_sub(lines, end + 1, lines.len);
    }
}

void printable_add_plain(struct str lines, struct strbuf *out)
{
    AUTO_STRBUF struct strbuf shown = STRBUF_INIT(SIZE_MAX / 2);
    printable_add_lines(lines, &shown);
    struct str rest = strbuf_str(&shown);
    while (rest.len > 0) {
        /* Colours are the only sequences left: "ESC [ 1 ; 31 m". */
        size_t text = str_chr(rest, '\x1b');
        strbuf_add(out, rest.ptr, text);
        rest = str_sub(rest, text, rest.len);
        rest = str_sub(rest, rest.len > 0 ? str_chr(rest, 'm') + 1 : 0, rest.len);
    }
}
