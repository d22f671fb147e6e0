/* SPDX-License-Identifier: Apache-2.0 */
/* label.c – text widths from a table of characters, and line breaking. */
#include "figure/internal.h"

#include "base/minmax.h"

#define ELLIPSIS "\xe2\x80\xa6"

/* In hundredths of the font size, from the space to the tilde: the larger of Helvetica
 * and DejaVu Sans, which is the usual substitute on Linux. */
static const uint8_t ascii_widths[] = {
    32, 41, 46, 84, 64, 96, 78, 28, 40, 40, 50, 84, 32, 37,  32, 34, 64, 64, 64,
    64, 64, 64, 64, 64, 64, 64, 34, 34, 84, 84, 84, 56, 102, 69, 69, 73, 78, 67,
    62, 78, 76, 30, 50, 67, 56, 87, 75, 79, 67, 79, 73, 67,  62, 74, 69, 99, 69,
    67, 69, 40, 34, 40, 84, 56, 50, 62, 64, 55, 64, 62, 36,  64, 64, 28, 28, 58,
    28, 98, 64, 62, 64, 64, 42, 53, 40, 64, 60, 82, 60, 60,  53, 64, 34, 64, 84,
};

/* The widths of all other characters, by the last code point of each range. */
static const struct {
    uint32_t last;
    double width;
} other_widths[] = {
    { 0x02FF, 0.84 },   /* Latin */
    { 0x036F, 0.05 },   /* combining marks; not 0, so that a line has a bounded size */
    { 0x10FF, 0.9 },    /* other alphabets */
    { 0x2211, 1.05 },   /* Hangul Jamo, punctuation, arrows */
    { 0x2212, 0.84 },   /* the minus sign */
    { 0xFFFF, 1.05 },   /* CJK and symbols */
    { UINT32_MAX, 1.3 } /* emoji */
};

/* The first character. An invalid byte counts as one and is drawn as U+FFFD. */
static struct str first_char(struct str text)
{
    size_t len = str_utf8_len(text);
    return str_sub(text, 0, len > 0 ? len : 1);
}

/* In multiples of the font size. */
static double char_width(struct str one)
{
    uint32_t c = str_utf8_len(one) > 0 ? str_code_point(one) : 0xFFFD;
    if (c <= '~') {
        return ascii_widths[c < ' ' ? 0 : c - ' '] / 100.0;
    }
    size_t i = 0;
    while (c > other_widths[i].last) {
        i++;
    }
    return other_widths[i].width;
}

static struct str without_head(struct str text, size_t bytes)
{
    return str_sub(text, bytes, text.len);
}

static double text_width(struct str text)
{
    double width = 0;
    while (text.len > 0) {
        struct str one = first_char(text);
        width += char_width(one);
        text = without_head(text, one.len);
    }
    return width;
}

double label_width(const char *text, double font_size)
{
    return text_width(str_from(text)) * font_size;
}

/* The number of bytes in the longest prefix that fits. */
static size_t fitting_bytes(struct str text, double width)
{
    size_t bytes = 0;
    while (bytes < text.len) {
        struct str one = first_char(without_head(text, bytes));
        width -= char_width(one);
        if (width < -1e-9) {
            break;
        }
        bytes += one.len;
    }
    return bytes;
}

static char *shorten(struct str text, double width)
{
    if (fitting_bytes(text, width) == text.len) {
        return mem_strndup(text.ptr, text.len);
    }
    width -= text_width(STR_LIT(ELLIPSIS));
    struct str head = str_sub(text, 0, fitting_bytes(text, width / 2));
    struct str tail = without_head(text, head.len);
    double excess = text_width(text) - width;
    while (excess > 0 && tail.len > 0) {
        struct str one = first_char(tail);
        excess -= char_width(one);
        tail = without_head(tail, one.len);
    }
    return mem_printf("%.*s" ELLIPSIS "%.*s", STR_ARG(head), STR_ARG(tail));
}

static bool is_separator(char c)
{
    return c != '\0' && strchr(" _./-,:", c) != NULL;
}

/* The number of bytes in the first line; at least one character. */
static size_t line_bytes(struct str text, double width)
{
    size_t fit = fitting_bytes(text, width);
    if (fit == text.len || fit == 0) {
        return fit > 0 ? fit : first_char(text).len;
    }
    for (size_t i = fit; i > fit / 2; i--) {
        if (text.ptr[i] == ' ') {
            return i;
        }
    }
    for (size_t i = fit; i > fit / 2; i--) {
        if (is_separator(text.ptr[i - 1])) {
            return i;
        }
    }
    return fit;
}

struct label
label_wrap(const char *text, double font_size, double width, size_t lines_max)
{
    struct label label = { .font_size = font_size };
    struct str rest = str_trim(str_from(text));
    width /= font_size;
    while (rest.len > 0) {
        bool last = label.lines.len + 1 >= lines_max;
        size_t bytes = last ? rest.len : line_bytes(rest, width);
        char *line = last ? shorten(rest, width) : mem_strndup(rest.ptr, bytes);
        label.shortened = last && !str_eq_c(rest, line);
        vec_push(&label.lines, line);
        label.width = MAX_OF(label.width, label_width(line, font_size));
        rest = str_trim(without_head(rest, bytes));
    }
    return label;
}

static struct label wrap_as(const struct label_names *names, const char *text)
{
    return label_wrap(text, names->font_size, names->width, names->lines_max);
}

/* Numbers of bytes at the start and the end of a name. */
struct affixes {
    size_t prefix, suffix;
};

static void keep_shared(struct affixes *shared, struct str a, struct str b)
{
    size_t len = (size_t)MIN_OF(a.len, b.len);
    size_t prefix = 0;
    size_t suffix = 0;
    while (prefix < len && a.ptr[prefix] == b.ptr[prefix]) {
        prefix++;
    }
    while (suffix < len && a.ptr[a.len - 1 - suffix] == b.ptr[b.len - 1 - suffix]) {
        suffix++;
    }
    shared->prefix = (size_t)MIN_OF(shared->prefix, prefix);
    shared->suffix = (size_t)MIN_OF(shared->suffix, suffix);
}

/* The whole words that a name shares with all others that need more than one line. */
static struct affixes shared_affixes(const struct label_names *names, struct str name)
{
    struct affixes shared = { name.len, name.len };
    for (size_t i = 0; i < names->len; i++) {
        if (label_width(names->items[i], names->font_size) > names->width) {
            keep_shared(&shared, name, str_from(names->items[i]));
        }
    }
    if (shared.prefix == name.len) { /* there is no other */
        return (struct affixes){ 0, 0 };
    }
    while (shared.prefix > 0 && !is_separator(name.ptr[shared.prefix - 1])) {
        shared.prefix--;
    }
    shared.suffix = (size_t)MIN_OF(shared.suffix, name.len - shared.prefix - 1);
    while (shared.suffix > 0 && !is_separator(name.ptr[name.len - shared.suffix])) {
        shared.suffix--;
    }
    return shared;
}

static struct label
wrap_without(const struct label_names *names, struct str name, struct affixes omitted)
{
    struct str rest =
        str_sub(name, omitted.prefix, name.len - omitted.prefix - omitted.suffix);
    AUTO_FREE char *text =
        mem_printf("%s%.*s%s", omitted.prefix > 0 ? ELLIPSIS : "", STR_ARG(rest),
                   omitted.suffix > 0 ? ELLIPSIS : "");
    return wrap_as(names, text);
}

struct label label_wrap_among(const struct label_names *names, size_t index)
{
    struct str name = str_from(names->items[index]);
    struct label label = wrap_as(names, names->items[index]);
    if (!label.shortened) {
        return label;
    }
    struct affixes shared = shared_affixes(names, name);
    label_fini(&label);
    label = wrap_without(names, name, shared);
    /* Restores words of the prefix while they fit. */
    while (shared.prefix > 0) {
        do {
            shared.prefix--;
        } while (shared.prefix > 0 && !is_separator(name.ptr[shared.prefix - 1]));
        struct label longer = wrap_without(names, name, shared);
        if (longer.shortened) {
            label_fini(&longer);
            break;
        }
        label_fini(&label);
        label = longer;
    }
    return label;
}

void label_fini(struct label *label)
{
    vec_destroy_all(&label->lines, mem_free);
}
