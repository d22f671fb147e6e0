/* SPDX-License-Identifier: Apache-2.0 */
/* help_text.c – splits --help output into options. tests/fixtures/help has samples
 * from the common argument parsers.
 *
 * An entry is a line that begins with an option, and the indented lines below it:
 *
 *     -l LR, --lr LR   initial learning rate (default: 0.1)
 *     ^^^^^^^^^^^^^^   its head: flags and metavar
 *                      ^^^^ its description */
#include "client/init/init.h"

#include "base/minmax.h"

#include <ctype.h>

/* ---- cleaning ---- */

/* Length of the escape sequence at the start of the text, or 0. */
static size_t escape_len(struct str text)
{
    struct pattern_match match;
    return text.ptr[0] == '\033'
                   && find(
                       "^\\x1b(?:\\[[0-?]*[ -/]*[@-~]|\\][^\\x07\\x1b]*(?:\\x07|\\x1b"
                       "\\\\)|.)",
                       str_sub(text, 0, 256), &match)
               ? match.whole.len
               : 0;
}

/* Box-drawing characters: U+2500 to U+257F. */
static bool is_box(struct str text)
{
    return text.len > 2 && text.ptr[0] == '\xE2'
           && (text.ptr[1] == '\x94' || text.ptr[1] == '\x95');
}

void help_clean(struct str text, struct strbuf *out)
{
    size_t column = 0;
    while (text.len > 0) {
        char c = text.ptr[0];
        size_t escape = escape_len(text);
        size_t len = str_utf8_len(text);
        size_t used = escape > 0 ? escape : len > 0 ? len : 1;
        if (c == '\n') {
            strbuf_addc(out, '\n');
            column = 0;
        } else if (c == '\t') {
            size_t width = 8 - column % 8;
            strbuf_addf(out, "%*s", (int)width, "");
            column += width;
        } else if (escape == 0 && !iscntrl((unsigned char)c)) {
            if (is_box(text) || len == 0) { /* or invalid UTF-8 */
                strbuf_addc(out, len == 0 ? '?' : ' ');
            } else {
                strbuf_add(out, text.ptr, len);
            }
            column++;
        }
        text = str_sub(text, used, SIZE_MAX);
    }
}

/* ---- heads ---- */

static size_t spaces_at(struct str line, size_t at)
{
    size_t n = 0;
    while (at + n < line.len && line.ptr[at + n] == ' ') {
        n++;
    }
    return n;
}

/* Wide gaps separate a head from its description, but also occur within a head: "-h,
 * --help", "--lr       <float>". */
static bool head_continues(struct str line, size_t at)
{
    return str_at(line, at) == '<'
           || (str_at(line, at) == '-' && finds("^--?[A-Za-z]", str_sub(line, at, 8)));
}

/* Length of the head that the line begins with. */
static size_t head_len(struct str line)
{
    size_t i = 0;
    while (i < line.len) {
        char c = line.ptr[i];
        size_t blanks = spaces_at(line, i);
        if (c == '(' && str_at(line, i + 1) != '=') {
            return i; /* gflags: "-lr (learning rate)" */
        }
        if (c == ':' && (i + 1 == line.len || line.ptr[i + 1] == ' ')) {
            return i;
        }
        if (blanks > 1 && !head_continues(line, i + blanks)) {
            return i;
        }
        if (strchr("[{<(", c) != NULL) {
            i = find_closing(line, i) + 1;
            i = MIN_OF(i, line.len);
            if (c == '(') {
                return i; /* boost: "arg (=64) units" */
            }
            continue;
        }
        i += blanks > 0 ? blanks : 1;
    }
    return line.len;
}

/* "--[no]nesterov" is --nesterov=true or =false. */
static const char *expand_negatable(struct str flag, struct settings *owner)
{
    char *AUTO_FREE text =
        mem_printf("--%.*s", STR_ARG(str_sub(flag, str_chr(flag, ']') + 1, SIZE_MAX)));
    return settings_keep(owner, str_from(text));
}

static bool negates(struct str flag, const char *other)
{
    return str_starts(flag, STR_LIT("--no")) && strncmp(other, "--", 2) == 0
           && str_ends(flag, str_from(other + 2));
}

/* Reads the flags of a head and uses the first long one, or else the first. Returns
 * the text after the last flag. */
static struct str
read_flags(struct str head, struct settings *owner, struct setting *out)
{
    static const char pattern[] =
        "(?:^|(?<=[ ,/\\[|]))(?<flag>--\\[no-?\\][\\w.-]+|--?[A-Za-z][\\w.-]*|-\\?)";
    struct pattern_match match = { .end = 0 };
    struct str rest = {};
    for (size_t from = 0; find_from(pattern, head, from, &match); from = match.end) {
        struct str flag = match.groups[0];
        rest = str_sub(head, (size_t)(flag.ptr - head.ptr) + flag.len, SIZE_MAX);
        if (str_starts(flag, STR_LIT("--["))) {
            out->flag = expand_negatable(flag, owner);
            out->type = SETTING_BOOL;
        } else if (negates(flag, out->flag)) {
            out->off = settings_keep(owner, flag);
        } else if (out->flag[0] == '\0'
                   || (out->flag[1] != '-' && str_starts(flag, STR_LIT("--")))) {
            out->flag = settings_keep(owner, flag);
        }
    }
    while (rest.len > 0 && strchr(" =,]", rest.ptr[0]) != NULL) {
        rest = str_sub(rest, 1, SIZE_MAX);
    }
    return str_trim(rest);
}

/* ---- entries ---- */

/* Lines of one entry, joined. */
struct entry {
    struct strbuf description;
    struct str head; /* view into the text */
    size_t indent;
    bool open;
    bool touching; /* "--lr: …": absl's options all take a value */
};

static void end_entry(struct entry *entry, struct settings *out)
{
    struct str description = str_trim(strbuf_str(&entry->description));
    if (entry->open && entry->head.len > 0) {
        struct setting setting = setting_named(out, STR_LIT(""));
        struct str metavar = read_flags(entry->head, out, &setting);
        setting.metavar = settings_keep(out, metavar);
        setting.description = settings_keep(out, description);
        help_describe(out, &setting, entry->touching);
        settings_add(out, &setting);
    }
    strbuf_reset(&entry->description);
    entry->open = false;
}

/* Whether the line begins a new option. An indented "-s 0 and 2" continues a
 * description. */
static bool is_option(struct str line, size_t indent, size_t least)
{
    return finds("^--?[A-Za-z?\\[]", str_sub(line, indent, 8))
           && (indent <= least || str_at(line, indent + 1) == '-');
}

static void begin_entry(struct entry *entry, struct str line, size_t indent)
{
    struct str text = str_sub(line, indent, SIZE_MAX);
    size_t len = head_len(text);
    bool colon = str_at(text, len) == ':';
    entry->head = str_trim(str_sub(text, 0, len));
    entry->touching =
        colon && entry->head.len == len && str_chr(entry->head, ' ') == len;
    entry->indent = indent;
    entry->open = true;
    strbuf_add_str(&entry->description,
                   str_trim(str_sub(text, colon ? len + 1 : len, SIZE_MAX)));
}

static void read_entries(struct str text, struct settings *out)
{
    struct entry entry = { .description = STRBUF_INIT(HELP_BYTES_MAX) };
    size_t least = SIZE_MAX; /* indentation of the first option with one dash */
    struct str line = {};
    while (str_split_next(&text, '\n', &line)) {
        size_t indent = spaces_at(line, 0);
        if (str_starts(str_sub(line, indent, 2), STR_LIT("* "))) {
            indent += 1 + spaces_at(line, indent + 1); /* typer: it is required */
        }
        if (is_option(line, indent, least)) {
            end_entry(&entry, out);
            begin_entry(&entry, line, indent);
            least = MIN_OF(indent, least);
        } else if (entry.open && (indent == line.len || indent <= entry.indent)) {
            end_entry(&entry, out);
        } else if (entry.open) {
            strbuf_addc(&entry.description, ' ');
            strbuf_add_str(&entry.description, str_trim(line));
        }
    }
    end_entry(&entry, out);
    strbuf_fini(&entry.description);
}

void help_read(struct str text, struct settings *out)
{
    /* The usage line names options too, and may be wrapped before one. */
    struct str usage = help_usage_line(text);
    size_t behind = usage.len > 0 ? (size_t)(usage.ptr - text.ptr) + usage.len : 0;
    read_entries(str_sub(text, behind, SIZE_MAX), out);
    if (out->list.len == 0) {
        read_entries(text, out);
    }
}
