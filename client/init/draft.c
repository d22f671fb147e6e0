/* SPDX-License-Identifier: Apache-2.0 */
/* draft.c – lays out a drafted sweep file: quotes values, wraps the command and
 * aligns comments. */
#include "client/init/init.h"

#include <ctype.h>
#include <stdarg.h>

#include "base/ascii.h"
#include "base/json.h"
#include "core/spec/spec_sections.h"

enum {
    LINE_MAX_CHARS = 100,
    NOTE_CHARS_MIN = 40,
    NOTE_COLUMN_MAX = 56, /* comments are aligned up to this column */
};

void draft_init(struct draft *draft)
{
    *draft = (struct draft){
        .name = "sweep", .metric = "loss", .goal = "min", .read = "last"
    };
    arena_init(&draft->texts, SIZE_MAX); /* the inputs are bounded */
}

void draft_fini(struct draft *draft)
{
    arena_fini(&draft->texts);
    vec_fini(&draft->title);
    vec_fini(&draft->command_notes);
    vec_fini(&draft->words);
    vec_fini(&draft->objective_notes);
    vec_fini(&draft->space);
    vec_fini(&draft->after_space);
    vec_fini(&draft->before_command);
}

static const char *keep(struct draft *draft, const char *text, size_t len)
{
    const char *kept = arena_strndup(&draft->texts, text, len);
    ASSERT(kept != NULL);
    return kept;
}

const char *draft_keep(struct draft *draft, const char *fmt, ...)
{
    struct strbuf AUTO_STRBUF text = STRBUF_INIT(YAML_BYTES_MAX);
    va_list args;
    va_start(args, fmt);
    strbuf_addv(&text, fmt, args);
    va_end(args);
    return keep(draft, strbuf_cstr(&text), text.len);
}

const char *draft_text(struct draft *draft, const char *text)
{
    struct strbuf AUTO_STRBUF yaml = STRBUF_INIT(YAML_BYTES_MAX);
    spec_print_text(text, &yaml);
    return keep(draft, strbuf_cstr(&yaml), yaml.len);
}

/* ---- names ---- */

/* Replaces each character that is not a letter, a digit or in `allowed` with `_`. */
static char *clean_name(struct str text, const char *allowed)
{
    char *name = mem_strndup(text.ptr, text.len);
    for (char *at = name; *at != '\0'; at++) {
        if (!ascii_is_alnum(*at) && strchr(allowed, *at) == NULL) {
            *at = '_';
        }
    }
    return name;
}

void draft_set_name(struct draft *draft, const char *text)
{
    struct str base = str_from(text_base_name(text));
    const char *point = strrchr(base.ptr, '.');
    base.len =
        point != NULL && point != base.ptr ? (size_t)(point - base.ptr) : base.len;
    base = str_sub(base, 0, 64);
    char *AUTO_FREE name = clean_name(base, "._-");
    bool good = ascii_is_alnum(name[0]) && strcmp(name, "last") != 0;
    draft->name = draft_keep(draft, "%s%s", good ? "" : "sweep-", name);
}

/* As in WINNOW_PARAM_<NAME>. */
static int variable_char(char c)
{
    return ascii_is_alnum(c) ? toupper((unsigned char)c) : '_';
}

/* Whether both names map to the same environment variable. */
static bool share_variable(const char *a, const char *b)
{
    while (*a != '\0' && *b != '\0' && variable_char(*a) == variable_char(*b)) {
        a++;
        b++;
    }
    return *a == '\0' && *b == '\0';
}

bool draft_is_taken(const struct draft *draft, const char *name)
{
    static const char *const reserved[] = { "and", "or", "not", "in", "true", "false" };
    if (text_is_one_of(name, reserved, ARRAY_LEN(reserved))) {
        return true;
    }
    for (size_t i = 0; i < draft->space.len; i++) {
        if (share_variable(draft->space.ptr[i].name, name)) {
            return true;
        }
    }
    return false;
}

const char *draft_add_param(struct draft *draft,
                            struct str name,
                            const char *value,
                            const char *note)
{
    char *AUTO_FREE clean = clean_name(str_sub(name, 0, 100), "_./-");
    const char *prefix =
        isdigit((unsigned char)clean[0]) || strchr("./-", clean[0]) ? "_" : "";
    const char *chosen = draft_keep(draft, "%s%s", prefix, clean);
    for (int i = 2; draft_is_taken(draft, chosen); i++) {
        chosen = draft_keep(draft, "%s%s_%d", prefix, clean, i);
    }
    struct draft_row row = { .name = chosen,
                             .value = draft_keep(draft, "%s", value),
                             .note = draft_keep(draft, "%s", note) };
    vec_push(&draft->space, row);
    return chosen;
}

void draft_add_key(struct draft *draft,
                   const char *name,
                   const char *value,
                   const char *note)
{
    struct draft_row row = { .name = name, .value = value, .note = note };
    vec_push(&draft->after_space, row);
}

void draft_add_project(struct draft *draft, const char *keys, bool is_isolated)
{
    /* With a package, a pool's agents would not run trials in place. */
    const char *mode = is_isolated ? "freeze: true" : "copy: false, package: false";
    struct draft_row row = {
        .name = "project",
        .value = draft_keep(draft, "{%s%s}", keys, mode),
        .note = is_isolated ? "edits do not affect a running sweep" : "",
    };
    vec_push(&draft->before_command, row);
    if (is_isolated) {
        draft_add_key(draft, "keep_files",
                      draft->keeps_all ? "{best: 100, others: 20GiB}" : "true",
                      draft->keeps_all
                          ? "trials run in copies, and keep all files that fit"
                          : "trials run in copies; the best five keep their files");
    }
}

/* ---- the command ---- */

void draft_add_template(struct draft *draft, const char *word)
{
    vec_push(&draft->words, draft_keep(draft, "%s", word));
}

static void add_quoted(struct draft *draft, struct str word, bool placeholders)
{
    static const char plain[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
                                "0123456789_-./:=,+@%^";
    struct strbuf AUTO_STRBUF quoted = STRBUF_INIT(YAML_BYTES_MAX);
    bool bare = word.len > 0;
    for (size_t i = 0; i < word.len; i++) {
        char c = word.ptr[i];
        bool brace = c == '{' || c == '}';
        bare = bare && (brace ? placeholders : c != '\0' && strchr(plain, c) != NULL);
        if (c == '\'') {
            strbuf_adds(&quoted, "'\\''");
        } else {
            strbuf_addc(&quoted, c);
        }
        if (brace && !placeholders) {
            strbuf_addc(&quoted, c); /* a single brace begins a placeholder */
        }
    }
    const char *mark = bare ? "" : "'";
    vec_push(&draft->words,
             draft_keep(draft, "%s%s%s", mark, strbuf_cstr(&quoted), mark));
}

void draft_add_word(struct draft *draft, struct str word)
{
    add_quoted(draft, word, false);
}

void draft_add_pattern(struct draft *draft, const char *word)
{
    add_quoted(draft, str_from(word), true);
}

/* Prints a folded scalar, or a quoted one if the command has control characters. */
static void print_command(const struct draft *draft, struct strbuf *out)
{
    struct strbuf AUTO_STRBUF line = STRBUF_INIT(YAML_BYTES_MAX);
    size_t column = 0;
    for (size_t i = 0; i < draft->words.len; i++) {
        const char *word = draft->words.ptr[i];
        size_t len = str_chars(str_from(word));
        bool wraps = column > 0 && column + 1 + len > LINE_MAX_CHARS - 2;
        strbuf_adds(&line, column == 0 ? "" : wraps ? "\n  " : " ");
        strbuf_adds(&line, word);
        column = wraps || column == 0 ? len : column + 1 + len;
    }
    bool controls = false;
    for (size_t i = 0; i < draft->words.len; i++) {
        for (const char *at = draft->words.ptr[i]; *at != '\0'; at++) {
            controls = controls || iscntrl((unsigned char)*at);
        }
    }
    if (controls) {
        strbuf_adds(out, "command: ");
        json_emit_str(strbuf_str(&line), out);
    } else {
        strbuf_addf(out, "command: >-\n  %s", strbuf_cstr(&line));
    }
    strbuf_addc(out, '\n');
}

/* ---- comments ---- */

/* Prints a wrapped comment. */
static void print_comment(struct str text, struct strbuf *out)
{
    struct str word = {};
    size_t column = 0;
    bool is_item = str_starts(text, STR_LIT("- "));
    while (str_split_next(&text, ' ', &word)) {
        size_t len = str_chars(word);
        if (word.len == 0) {
            continue;
        }
        if (column == 0 || column + 1 + len > LINE_MAX_CHARS) {
            bool hangs = is_item && column > 0;
            strbuf_adds(out, column == 0 ? "#" : hangs ? "\n#  " : "\n#");
            column = hangs ? 3 : 1;
        }
        strbuf_addc(out, ' ');
        for (size_t i = 0; i < word.len; i++) {
            strbuf_addc(out, iscntrl((unsigned char)word.ptr[i]) ? ' ' : word.ptr[i]);
        }
        column += 1 + len;
    }
    strbuf_addc(out, '\n');
}

/* Prints a trailing comment, truncated to `room`. */
static void print_note(const char *note, size_t room, struct strbuf *out)
{
    struct str text = str_from(note);
    struct str head = str_head(text, room);
    for (size_t i = 0; i < head.len; i++) {
        strbuf_addc(out, iscntrl((unsigned char)head.ptr[i]) ? ' ' : head.ptr[i]);
    }
    strbuf_adds(out, head.len < text.len ? "…" : "");
}

static size_t row_len(const struct draft_row *row)
{
    const char *last_line = strrchr(row->value, '\n');
    if (last_line != NULL && row->note[0] != '\0') {
        return strlen(last_line + 1);
    }
    return strlen(row->name) + strlen(row->value) + (row->value[0] != '\0' ? 2 : 0);
}

/* Rows with their notes in one column. */
static void print_rows(const struct draft_row *rows,
                       size_t len,
                       const char *indent,
                       struct strbuf *out)
{
    size_t column = 0;
    for (size_t i = 0; i < len; i++) {
        size_t need = row_len(&rows[i]);
        column = need > column && need <= NOTE_COLUMN_MAX ? need : column;
    }
    for (size_t i = 0; i < len; i++) {
        const struct draft_row *row = &rows[i];
        size_t used = row_len(row);
        strbuf_addf(out, "%s%s%s%s", indent, row->name,
                    row->value[0] != '\0' ? ": " : "", row->value);
        if (row->note[0] != '\0') {
            size_t gap = used < column ? column - used : 0;
            strbuf_addf(out, "%*s  # ", (int)gap, "");
            size_t left = used + gap + NOTE_CHARS_MIN < LINE_MAX_CHARS
                              ? LINE_MAX_CHARS - used - gap
                              : NOTE_CHARS_MIN;
            print_note(row->note, left, out);
        }
        strbuf_addc(out, '\n');
    }
}

/* ---- the file ---- */

bool draft_has_title(struct str text, const char *title)
{
    AUTO_STRBUF struct strbuf comment = STRBUF_INIT(YAML_BYTES_MAX);
    print_comment(str_from(title), &comment);
    AUTO_STRBUF struct strbuf plain = STRBUF_INIT(YAML_BYTES_MAX);
    for (size_t i = 0; i < text.len; i++) {
        if (text.ptr[i] != '\r') {
            strbuf_addc(&plain, text.ptr[i]);
        }
    }
    return str_contains(strbuf_str(&plain), strbuf_cstr(&comment));
}

void draft_make_matrix(struct draft *draft)
{
    AUTO_STRBUF struct strbuf axes = STRBUF_INIT(YAML_BYTES_MAX);
    size_t kept = 0;
    for (size_t i = 0; i < draft->space.len; i++) {
        struct draft_row row = draft->space.ptr[i];
        if (row.axis == NULL) {
            draft->space.ptr[kept++] = row;
        } else {
            strbuf_addf(&axes, "%s%s: %s", axes.len > 0 ? ", " : "", row.name,
                        row.axis);
        }
    }
    draft->space.len = kept;
    if (axes.len > 0) {
        draft_add_key(draft, "matrix", draft_keep(draft, "{%s}", strbuf_cstr(&axes)),
                      "each gets its own sweep and best trial");
    }
}

void draft_print(const struct draft *draft, struct strbuf *out)
{
    for (size_t i = 0; i < draft->title.len; i++) {
        print_comment(str_from(draft->title.ptr[i]), out);
    }
    strbuf_addf(out, "sweep: 1\nname: ");
    spec_print_text(draft->name, out);
    strbuf_addc(out, '\n');
    print_rows(draft->before_command.ptr, draft->before_command.len, "", out);
    for (size_t i = 0; i < draft->command_notes.len; i++) {
        print_comment(str_from(draft->command_notes.ptr[i]), out);
    }
    if (draft->words.len > 0) {
        print_command(draft, out);
    }
    strbuf_addc(out, '\n');
    for (size_t i = 0; i < draft->objective_notes.len; i++) {
        print_comment(str_from(draft->objective_notes.ptr[i]), out);
    }
    if (draft->metric != NULL) {
        strbuf_adds(out, "objective: {metric: ");
        spec_print_text(draft->metric, out);
        strbuf_addf(out, ", goal: %s, read: %s}\n\n", draft->goal, draft->read);
    }
    if (draft->space.len > 0 || !draft->is_fixed) {
        strbuf_adds(out, draft->space.len > 0 ? "space:\n" : "space: open\n");
        print_rows(draft->space.ptr, draft->space.len, "  ", out);
        strbuf_addc(out, '\n');
    }
    print_rows(draft->after_space.ptr, draft->after_space.len, "", out);
}
