/* SPDX-License-Identifier: Apache-2.0 */
/* echo_text.c – finds names with values in text. Brackets and indentation give a name
 * its parents. */
#include "analysis/checks/checks.h"

#include "base/ascii.h"
#include "base/minmax.h"
#include "base/printable.h"
#include "core/vocabulary.h"

#define DEPTH_MAX 32u
/* Longer names and values are no parameters. */
#define KEY_BYTES_MAX   ((size_t)1024)
#define VALUE_BYTES_MAX ((size_t)1024)
/* Words of an unquoted name, as in "Learning rate: 0.1". */
#define NAME_WORDS_MAX 4
/* A line with more values lists settings, even if one of them is called "epoch". */
#define PROGRESS_VALUES_MAX 12u

/* These introduce settings, and do not change the meaning of a name after them. */
static const char introductions[] =
    "with using use and set got config configuration args arguments params parameter "
    "parameters hyperparameters hparams settings options info debug run running "
    "training";

struct parent {
    size_t path_len; /* of the path without it */
    size_t indent;
    bool bracket; /* a bracket closes it, not the indentation */
    bool loose;   /* it is a layer or the like, whose arguments are its own */
};

struct scanner {
    echo_fn *found;
    void *ctx;
    struct parent parents[DEPTH_MAX];
    size_t depth;
    struct strbuf path;   /* the parents' names, each followed by a dot */
    struct strbuf key;    /* of the current echo */
    struct strbuf items;  /* of an unfinished YAML list */
    struct strbuf header; /* the last line that may be a table's header */
    struct strbuf plain;
    struct strbuf text; /* the bytes of `line` */
    struct str line;
    size_t indent;
    bool progress;
    bool branch; /* the line is a node of a drawn tree */
};

/* ---- parents ---- */

static bool is_in_loose_parent(const struct scanner *s)
{
    return s->depth > 0 && s->parents[s->depth - 1].loose;
}

static void push_parent(struct scanner *s, struct str name, bool bracket, bool loose)
{
    if (s->depth == DEPTH_MAX) {
        return;
    }
    s->parents[s->depth] = (struct parent){ .path_len = s->path.len,
                                            .indent = s->indent,
                                            .bracket = bracket,
                                            .loose = loose || is_in_loose_parent(s) };
    s->depth++;
    if (name.len > 0 && s->path.len + name.len < KEY_BYTES_MAX) {
        strbuf_addf(&s->path, "%.*s.", STR_ARG(name));
    }
}

static void pop_parent(struct scanner *s)
{
    strbuf_truncate(&s->path, s->parents[--s->depth].path_len);
}

static void close_bracket(struct scanner *s)
{
    size_t open = s->depth;
    while (open > 0 && !s->parents[open - 1].bracket) {
        open--;
    }
    while (open > 0 && s->depth >= open) {
        pop_parent(s);
    }
}

/* Prose leaves brackets open, so an unindented line closes them too. */
static void leave_parents(struct scanner *s)
{
    while (s->depth > 0) {
        const struct parent *top = &s->parents[s->depth - 1];
        if (s->indent > 0 && (top->bracket || top->indent < s->indent)) {
            return;
        }
        pop_parent(s);
    }
}

/* `Namespace(lr=0.1)` has settings, but `BatchNorm2d(momentum=0.1)` does not. */
static bool is_loose_call(struct str callee)
{
    static const char *const parts[] = { "namespace", "conf",    "cfg",  "arg", "param",
                                         "option",    "setting", "dict", "flag" };
    for (size_t at = 0; at < callee.len; at++) {
        for (size_t i = 0; i < ARRAY_LEN(parts); i++) {
            if (str_eq_nocase_c(str_sub(callee, at, strlen(parts[i])), parts[i])) {
                return false;
            }
        }
    }
    return callee.len > 0;
}

/* ---- echoes ---- */

static void emit_as(struct scanner *s, struct str name, struct echo echo)
{
    strbuf_reset(&s->key);
    strbuf_add_str(&s->key, strbuf_str(&s->path));
    strbuf_add_str(&s->key, name);
    echo.key = strbuf_str(&s->key);
    if (is_in_loose_parent(s)) {
        echo.kind = ECHO_LOOSE;
    } else if (s->progress && echo.kind == ECHO_SETTING) {
        echo.kind = ECHO_PROGRESS;
    }
    if (!s->key.toobig && name.len > 0) {
        s->found(s->ctx, &echo);
    }
}

static struct str last_word(struct str phrase)
{
    size_t at = phrase.len;
    while (at > 0 && phrase.ptr[at - 1] != ' ') {
        at--;
    }
    return str_sub(phrase, at, phrase.len);
}

static bool qualifies_name(struct str word)
{
    for (size_t i = 0; i < word.len; i++) {
        if (!ascii_is_letter(word.ptr[i])) {
            return false;
        }
    }
    return word.len > 0 && !words_has(introductions, word);
}

/* From the start of `first` to the end of `last`, extended to the nearest spaces. */
static struct str printed_text(struct str line, struct str first, struct str last)
{
    size_t begin = (size_t)(first.ptr - line.ptr);
    size_t end = (size_t)(last.ptr - line.ptr) + last.len;
    size_t least = begin > KEY_BYTES_MAX ? begin - KEY_BYTES_MAX : 0;
    size_t most = end + VALUE_BYTES_MAX;
    while (begin > least && !ascii_is_blank(line.ptr[begin - 1])) {
        begin--;
    }
    while (end < line.len && end < most && !ascii_is_blank(line.ptr[end])) {
        end++;
    }
    return str_sub(line, begin, end - begin);
}

/* It is unknown where the name starts in "with learning rate", so each ending is tried.
 */
static void emit_phrase(struct scanner *s, struct str phrase, struct echo echo)
{
    struct str before = phrase;
    enum echo_kind kind = echo.kind;
    echo.text = printed_text(s->line, last_word(phrase), echo.value);
    for (int words = 0; words < NAME_WORDS_MAX && before.len > 0; words++) {
        struct str first = last_word(before);
        if (!ascii_starts_name(first.ptr[0])) {
            return; /* such as the option `--lr` of a command line */
        }
        struct str name = str_sub(phrase, before.len - first.len, phrase.len);
        before = str_trim(str_sub(before, 0, before.len - first.len));
        echo.kind = qualifies_name(last_word(before)) ? ECHO_LOOSE : kind;
        emit_as(s, name, echo);
    }
}

/* ---- names and values on a line ---- */

static size_t skip_blanks(struct str line, size_t at)
{
    while (ascii_is_blank(str_at(line, at))) {
        at++;
    }
    return at;
}

static bool is_one_of(char c, const char *set)
{
    return c != '\0' && strchr(set, c) != NULL;
}

/* The position of the closing quote; line.len: there is none. */
static size_t find_quote_end(struct str line, size_t at)
{
    size_t end = at + 1;
    while (end < line.len && line.ptr[end] != line.ptr[at]) {
        end += line.ptr[end] == '\\' ? 2 : 1;
    }
    return MIN_OF(end, line.len);
}

static size_t find_token_end(struct str line, size_t at)
{
    size_t end = at;
    while (end < line.len && !is_one_of(line.ptr[end], " \t;:=()[]{}|'\"")
           && (line.ptr[end] != ','
               || (end > at && ascii_is_digit(line.ptr[end - 1])
                   && ascii_is_digit(str_at(line, end + 1))))) {
        end++;
    }
    return end;
}

/* The end of a list of plain values, or of the argument of `tensor(0.1)`; 0: it is
 * neither. */
static size_t find_list_end(struct str line, size_t at)
{
    for (size_t end = at + 1; end < line.len && end - at < VALUE_BYTES_MAX; end++) {
        if (is_one_of(line.ptr[end], "])")) {
            return end + 1;
        }
        if (is_one_of(line.ptr[end], "[({:=")) {
            break;
        }
    }
    return 0;
}

struct name {
    struct str text;
    bool quoted;
};

static void
emit_value(struct scanner *s, struct name name, struct str value, bool quoted)
{
    const struct echo echo = { .value = value, .quoted = quoted };
    if (name.quoted) {
        emit_as(s, name.text, echo);
    } else {
        emit_phrase(s, name.text, echo);
    }
}

/* A value that starts with a word or number. Returns where scanning continues. */
static size_t scan_token(struct scanner *s, struct name name, size_t at)
{
    struct str line = s->line;
    size_t end = find_token_end(line, at);
    struct str token = str_sub(line, at, end - at);
    if (str_at(line, end) == '(' && words_number_len(token) == 0) {
        size_t close = find_list_end(line, end);
        struct str inner = str_sub(line, end + 1, close > 0 ? close - end - 2 : 0);
        if (inner.len > 0 && words_number_len(inner) == inner.len) {
            emit_value(s, name, inner, false);
            return close;
        }
        emit_value(s, name, token, false);
        push_parent(s, last_word(name.text), true, is_loose_call(token));
        return end + 1;
    }
    /* In "INFO:root:lr: 0.1", "Overriding: lr = 0.1" and "Config: batch size = 8", a
     * name follows. */
    if (token.len == 0 || is_one_of(str_at(line, end), ":=")
        || (words_number_len(token) == 0
            && str_starts(str_sub(line, end, 3), STR_LIT(" = ")))
        || words_has(introductions, last_word(name.text))) {
        return at;
    }
    token.len -= token.len > 1 && token.ptr[token.len - 1] == '.' ? 1 : 0;
    emit_value(s, name, token, false);
    return end;
}

/* Reads what follows a name's separator. Returns where scanning continues. */
static size_t scan_value(struct scanner *s, struct name name, size_t at)
{
    struct str line = s->line;
    struct str parent = name.quoted ? name.text : last_word(name.text);
    at = skip_blanks(line, at);
    if (str_at(line, at) == '&' || str_starts(str_sub(line, at, 2), STR_LIT("!!"))) {
        at = skip_blanks(line, at + str_chr(str_sub(line, at, line.len), ' '));
    }
    char first = str_at(line, at);
    if (at >= line.len) {
        push_parent(s, parent, false, false);
        return line.len;
    }
    if (is_one_of(first, "'\"")) {
        size_t end = find_quote_end(line, at);
        if (str_at(line, end + 1) == ':') {
            return at;
        }
        emit_value(s, name, str_sub(line, at + 1, end - at - 1), end < line.len);
        return end + 1;
    }
    if (!is_one_of(first, "[({")) {
        return scan_token(s, name, at);
    }
    size_t end = first != '{' ? find_list_end(line, at) : 0;
    if (end > 0) {
        emit_value(s, name, str_sub(line, at, end - at), false);
        return end;
    }
    push_parent(s, parent, true, false);
    return at + 1;
}

/* A string is a name or a value. Nothing inside it counts: it may be a command line. */
static size_t scan_string(struct scanner *s, size_t at)
{
    size_t end = find_quote_end(s->line, at);
    size_t next = skip_blanks(s->line, end + 1);
    const struct name name = { str_sub(s->line, at + 1, end - at - 1), true };
    return is_one_of(str_at(s->line, next), ":=") ? scan_value(s, name, next + 1)
                                                  : end + 1;
}

/* "lr 0.1" is a setting only if the line has nothing else. */
static size_t scan_bare_number(struct scanner *s, struct str phrase, size_t at)
{
    size_t end = find_token_end(s->line, at);
    bool alone = end == s->line.len && phrase.ptr == s->line.ptr + s->indent;
    if (phrase.len > 0 && !is_one_of(str_at(s->line, end), ":=")) {
        emit_phrase(
            s, phrase,
            (struct echo){ .value = str_sub(s->line, at, end - at),
                           .kind = alone || s->progress ? ECHO_SETTING : ECHO_LOOSE });
    }
    return end;
}

static bool continues_phrase(struct str line, size_t at)
{
    char c = line.ptr[at];
    if (c == ' ') {
        return str_at(line, at + 1) != ' ';
    }
    return words_is_word_byte(line, at) || is_one_of(c, "_-./");
}

static bool starts_number(struct str line, size_t at)
{
    return at > 0 && line.ptr[at - 1] == ' '
           && words_number_len(str_sub(line, at, line.len)) > 0;
}

/* Handles the character that ends a phrase. Returns where the next phrase starts. */
static size_t scan_after_phrase(struct scanner *s, struct str phrase, size_t at)
{
    struct str line = s->line;
    size_t next = skip_blanks(line, at);
    char c = str_at(line, next);
    bool touches = next > 0 && ascii_is_word(line.ptr[next - 1]);
    if (is_one_of(c, ":=") && phrase.len > 0) {
        /* "runs/lr=0.1" is a path, often made from the command line. */
        bool is_path = c == '=' && touches && str_contains(last_word(phrase), "/");
        return is_path ? find_token_end(line, next + 1)
                       : scan_value(s, (struct name){ phrase, false }, next + 1);
    }
    if (starts_number(line, next)) {
        return scan_bare_number(s, phrase, next);
    }
    if (next > at) {
        return next;
    }
    if (is_one_of(c, "'\"") && !touches) {
        return scan_string(s, at);
    }
    if (is_one_of(c, "[({")) {
        /* Transformers prints a pretrained model's own settings as `BertConfig {`. */
        struct str word = last_word(phrase);
        bool is_model =
            word.len > strlen("Config") && str_ends(word, STR_LIT("Config"));
        push_parent(s, STR_LIT(""), true,
                    c == '{' ? is_model : c == '(' && touches && is_loose_call(word));
    } else if (is_one_of(c, "])}")) {
        close_bracket(s);
    }
    return at + 1;
}

static void scan_pairs(struct scanner *s)
{
    struct str line = s->line;
    size_t at = s->indent;
    while (at < line.len) {
        size_t begin = at;
        while (at < line.len && continues_phrase(line, at)
               && !starts_number(line, at)) {
            at++;
        }
        if (at < line.len) {
            at = scan_after_phrase(s, str_trim(str_sub(line, begin, at - begin)), at);
        }
    }
}

/* ---- tables and lists ---- */

static void scan_row_below_header(struct scanner *s,
                                  const struct line_cells *names,
                                  const struct line_cells *row)
{
    enum echo_kind kind = words_number_len(row->at[0]) > 0 ? ECHO_SETTING : ECHO_LOOSE;
    for (size_t i = 0; i < names->len; i++) {
        kind = word_is_counter(names->at[i]) ? ECHO_PROGRESS : kind;
    }
    for (size_t i = 0; i < names->len; i++) {
        emit_as(s, names->at[i], (struct echo){ .value = row->at[i], .kind = kind });
    }
}

/* A row has a name and its value, or the values for the names in a header. */
static bool scan_row(struct scanner *s)
{
    enum cell_separator by = words_has_bar(s->line) ? CELLS_BY_BAR : CELLS_BY_GAP;
    struct line_cells row;
    struct line_cells names;
    words_split_cells(s->line, by, &row);
    words_split_cells(strbuf_str(&s->header), by, &names);
    bool has_number = false;
    for (size_t i = 0; i < row.len; i++) {
        has_number = has_number || words_number_len(row.at[i]) > 0;
    }
    if (!has_number || names.len != row.len) {
        strbuf_reset(&s->header);
        strbuf_add_str(&s->header, has_number ? STR_LIT("") : s->line);
    } else if (row.len > 1) {
        scan_row_below_header(s, &names, &row);
    }
    if (row.len != 2 || row.at[0].len == 0 || str_chr(row.at[1], ' ') < row.at[1].len) {
        return false;
    }
    emit_phrase(s, row.at[0], (struct echo){ .value = row.at[1] });
    return true;
}

static void end_list(struct scanner *s)
{
    if (s->items.len > 0 && s->path.len > 0) {
        strbuf_addc(&s->items, ']');
        const struct echo echo = { .key = str_from_n(s->path.ptr, s->path.len - 1),
                                   .value = strbuf_str(&s->items),
                                   .kind = is_in_loose_parent(s) ? ECHO_LOOSE
                                                                 : ECHO_SETTING };
        s->found(s->ctx, &echo);
    }
    strbuf_reset(&s->items);
}

/* Collects the items of a list that has one per line, as in YAML and indented JSON. */
static bool scan_item(struct scanner *s, bool dashed)
{
    struct str item = str_sub(s->line, s->indent, s->line.len);
    if (s->depth == 0 || s->parents[s->depth - 1].bracket == dashed) {
        return false;
    }
    for (size_t i = 0; i < item.len; i++) {
        if (is_one_of(item.ptr[i], " :=()[]{}")) {
            return false;
        }
    }
    item.len -= str_ends(item, STR_LIT(",")) ? 1 : 0;
    strbuf_addf(&s->items, "%c%.*s", s->items.len > 0 ? ',' : '[', STR_ARG(item));
    return true;
}

/* ---- lines ---- */

/* Whether a counter and its number are on the line, as in "Epoch [3/10]". */
static bool is_progress(struct str line)
{
    size_t values = 0;
    bool counts = str_contains(line, "%|");
    for (size_t at = 0; at < line.len; at++) {
        values +=
            is_one_of(line.ptr[at], ":=") && !ascii_is_digit(str_at(line, at - 1));
    }
    for (size_t at = 0; at < line.len && !counts;) {
        size_t begin = at;
        while (ascii_is_word(str_at(line, at))) {
            at++;
        }
        struct str word = str_sub(line, begin, at - begin);
        while (is_one_of(str_at(line, at), " :=[(#'\"")) {
            at++;
        }
        counts = ascii_is_digit(str_at(line, at)) && word_is_counter(word);
        at += at == begin ? 1 : 0;
    }
    return counts && values <= PROGRESS_VALUES_MAX && !str_contains(line, "Namespace(");
}

/* Replaces the lines of trees and boxes, and rows of dots, by spaces. */
static void clean_line(struct scanner *s, struct str raw)
{
    strbuf_reset(&s->plain);
    strbuf_reset(&s->text);
    printable_add_plain(raw, &s->plain);
    struct str line = strbuf_str(&s->plain);
    struct str trimmed = str_trim(line);
    bool boxed = str_ends(trimmed, STR_LIT("│")) || str_ends(trimmed, STR_LIT("┃"));
    s->branch = str_contains(line, "├── ") || str_contains(line, "└── ");
    for (size_t at = 0; at < line.len; at++) {
        if (str_starts(str_sub(line, at, 3), STR_LIT("\xe2\x94"))) {
            strbuf_addc(&s->text, boxed && words_bar_len(line, at) > 0 ? '|' : ' ');
            at += 2;
        } else if (str_starts(str_sub(line, at, 3), STR_LIT("..."))) {
            strbuf_adds(&s->text, "  ");
            while (str_at(line, at + 1) == '.') {
                at++;
            }
        } else {
            strbuf_addc(&s->text, line.ptr[at]);
        }
    }
    s->line = strbuf_str(&s->text);
    while (s->line.len > 0 && ascii_is_blank(s->line.ptr[s->line.len - 1])) {
        s->line.len--;
    }
    s->indent = skip_blanks(s->line, 0);
}

static void scan_line(struct scanner *s, struct str raw)
{
    clean_line(s, raw);
    struct str content = str_trim(s->line);
    bool dashed = str_starts(content, STR_LIT("- "));
    s->indent += dashed ? 2 : 0;
    /* `set -x` prints commands and assignments after a plus. */
    if (content.len == 0 || str_starts(s->line, STR_LIT("+ "))
        || scan_item(s, dashed)) {
        return;
    }
    end_list(s);
    leave_parents(s);
    s->progress = is_progress(content);
    size_t at = 0;
    struct str word;
    bool has_pairs = str_contains(content, ":") || str_contains(content, "=");
    if (str_starts(content, STR_LIT("Parameter Group "))) {
        push_parent(s, STR_LIT(""), false, true); /* an optimizer's current state */
    } else if (s->branch && !has_pairs) {
        push_parent(s, content, false, false);
    } else if (has_pairs || !words_next(content, &at, &word) || !scan_row(s)) {
        scan_pairs(s);
    }
}

void echo_scan_text(struct str text, echo_fn *found, void *ctx)
{
    struct scanner s = { .found = found,
                         .ctx = ctx,
                         .path = STRBUF_INIT(KEY_BYTES_MAX),
                         .key = STRBUF_INIT(KEY_BYTES_MAX),
                         .items = STRBUF_INIT(VALUE_BYTES_MAX),
                         .header = STRBUF_INIT(LINE_BYTES_MAX),
                         .plain = STRBUF_INIT(4 * LINE_BYTES_MAX),
                         .text = STRBUF_INIT(4 * LINE_BYTES_MAX) };
    struct str line;
    while (words_next_line(&text, &line)) {
        if (!str_starts(line, STR_LIT("winnow: "))) {
            scan_line(&s, str_sub(line, 0, LINE_BYTES_MAX));
        }
    }
    end_list(&s);
    struct strbuf *buffers[] = {
        &s.path, &s.key, &s.items, &s.header, &s.plain, &s.text
    };
    for (size_t i = 0; i < ARRAY_LEN(buffers); i++) {
        strbuf_fini(buffers[i]);
    }
}
