/* SPDX-License-Identifier: Apache-2.0 */
/* spec_warnings.c – finds text that a program would receive differently than its author
 * expects: shell syntax without a shell, typographic characters, and names that YAML
 * reads as numbers. */
#include "core/spec/spec_warnings.h"

#include "base/ascii.h"
#include "core/record.h"

#include "core/spec/spec_space.h"

enum {
    QUOTE_BYTES_MAX = 40
};

/* A command that is read character by character. */
struct scan {
    struct spec_item slip; /* the command, with the list that gets its slips */
    struct spec_item hint;
    struct str text;
    size_t at;
    char quote;     /* the open one, or 0 */
    bool at_start;  /* of a word, or of what follows its '=' */
    bool has_shell; /* `sh -c "…"`: quoted variables are meant for that */
};

static char char_at(const struct scan *s, size_t at)
{
    if (at >= s->text.len) {
        return ' ';
    }
    return s->text.ptr[at];
}

/* The word, or the rest of the line, from here on. */
static struct str rest_of(const struct scan *s, bool line)
{
    size_t end = s->at;
    while (end < s->text.len
           && (line ? s->text.ptr[end] != '\n' : !ascii_is_space(s->text.ptr[end]))) {
        end++;
    }
    return str_head(str_sub(s->text, s->at, end - s->at), QUOTE_BYTES_MAX);
}

static void
add_warning(struct spec_item item, size_t at, struct str found, const char *why)
{
    struct strbuf AUTO_STRBUF msg = STRBUF_INIT(ERR_MSG_SIZE);
    strbuf_addf(&msg, "'%.*s' %s", STR_ARG(found), why);
    spec_fail_at(item, at, strbuf_cstr(&msg));
}

/* ---- characters of word processors ---- */

/* Describes a typographic character that begins the text, or returns NULL. at_start:
 * the text begins a word. */
static const char *find_typography(struct str text, bool at_start)
{
    static const struct {
        const char *bytes;
        bool anywhere;
        const char *why;
    } table[] = {
        { "“", false, "begins with a typographic quote; write \" or '" },
        { "”", false, "begins with a typographic quote; write \" or '" },
        { "„", false, "begins with a typographic quote; write \" or '" },
        { "‘", false, "begins with a typographic quote; write \" or '" },
        { "’", false, "begins with a typographic quote; write \" or '" },
        { "–", false, "begins with a typographic dash; write - or --" },
        { "—", false, "begins with a typographic dash; write - or --" },
        { "−", false, "begins with a Unicode minus sign; write - or --" },
        { "\xC2\xA0", true,
          "begins with a no-break space; replace it with an ordinary space" },
    };
    for (size_t i = 0; i < ARRAY_LEN(table); i++) {
        if ((at_start || table[i].anywhere)
            && str_starts(text, str_from(table[i].bytes))) {
            return table[i].why;
        }
    }
    return NULL;
}

/* ---- the command ---- */

/* `~` alone or `~/…`. */
static bool is_home(const struct scan *s)
{
    return char_at(s, s->at) == '~'
           && (char_at(s, s->at + 1) == '/' || ascii_is_space(char_at(s, s->at + 1)));
}

static bool is_variable(const struct scan *s)
{
    char next = char_at(s, s->at + 1);
    return char_at(s, s->at) == '$'
           && ((next >= 'A' && next <= 'Z') || (next >= 'a' && next <= 'z')
               || next == '_' || next == '{');
}

/* Whether an unindented line follows that starts like a command: with the first line's
 * program, a usual one, or a path to one. */
static bool precedes_command(const struct scan *s)
{
    static const char *const programs[] = {
        "python", "python3", "Rscript", "bash",   "sh",   "cd",
        "source", "export",  "conda",   "module", "echo", "torchrun"
    };
    struct scan next = { .text = s->text, .at = s->at + 1 };
    struct str word = rest_of(&next, false);
    return char_at(s, s->at) == '\n' && word.len > 0
           && (str_eq(word, rest_of(&(struct scan){ .text = s->text }, false))
               || str_is_one_of(word, programs, ARRAY_LEN(programs))
               || str_starts(word, STR_LIT("./")));
}

static void look_at_bare(struct scan *s)
{
    const char *why = find_typography(str_sub(s->text, s->at, SIZE_MAX), s->at_start);
    if (why != NULL) {
        add_warning(s->slip, s->at, rest_of(s, false), why);
    } else if (char_at(s, s->at) == '#'
               && (s->at == 0 || ascii_is_space(char_at(s, s->at - 1)))) {
        struct str comment = rest_of(s, true);
        add_warning(s->slip, s->at, comment,
                    "looks like a shell comment, but would be passed to the program; "
                    "remove it, or quote the #");
        while (char_at(s, s->at + 1) != '\n' && s->at + 1 < s->text.len) {
            s->at++;
        }
    } else if (precedes_command(s)) {
        const struct scan next = { .text = s->text, .at = s->at + 1 };
        add_warning(s->hint, next.at, rest_of(&next, true),
                    "becomes arguments of the line above; for two commands write sh -c "
                    "'A && B', or else end that line with \\");
    } else if (s->at_start && is_home(s)) {
        add_warning(
            s->hint, s->at, rest_of(s, false),
            "is passed literally, since no shell expands ~; write the full path");
    }
}

static void look_at(struct scan *s)
{
    char c = s->text.ptr[s->at];
    if (s->quote != '\'' && is_variable(s) && (s->quote == 0 || !s->has_shell)) {
        add_warning(s->hint, s->at, rest_of(s, false),
                    "is passed literally, since no shell expands variables; write the "
                    "value, or use bash -c '…'");
    }
    if (s->quote != '\'' && c == '\\') {
        s->at++;
    } else if (c == s->quote) {
        s->quote = 0;
    } else if (s->quote == 0 && (c == '"' || c == '\'')) {
        s->quote = c;
    } else if (s->quote == 0) {
        look_at_bare(s);
    }
    s->at_start = s->quote == 0 && (ascii_is_space(c) || c == '=');
}

static void look_at_command(struct spec_item slip, struct spec_item hint)
{
    if (slip.node == NULL || slip.node->kind != YAML_SCALAR) {
        return; /* a list says exactly what is meant */
    }
    struct str text = str_from_n(slip.node->text, slip.node->text_len);
    struct scan s = { .slip = slip,
                      .hint = hint,
                      .text = text,
                      .at_start = true,
                      .has_shell = str_find(text, STR_LIT(" -c ")) < text.len };
    for (; s.at < text.len; s.at++) {
        look_at(&s);
    }
}

/* `{{lr}}` of other tools' templates is the text {lr} here. `${{lr}}` is meant. */
static void look_at_braces(struct spec_item text, const struct yaml_node *space)
{
    struct str rest = str_from_n(text.node->text, text.node->text_len);
    size_t open = str_find(rest, STR_LIT("{{"));
    while (open < rest.len) {
        bool variable = open > 0 && rest.ptr[open - 1] == '$';
        rest = str_sub(rest, open, SIZE_MAX);
        size_t close = str_find(rest, STR_LIT("}}"));
        if (close == rest.len) {
            return;
        }
        struct str inside = str_trim(str_sub(rest, 2, close - 2));
        AUTO_FREE char *name = mem_strndup(inside.ptr, inside.len);
        if (!variable && yaml_get(space, name) != NULL) {
            add_warning(text, (size_t)(rest.ptr - text.node->text),
                        str_head(rest, close + 2),
                        "is not substituted, since double braces are literal; write "
                        "{NAME} for the value");
        }
        rest = str_sub(rest, close + 2, SIZE_MAX);
        open = str_find(rest, STR_LIT("{{"));
    }
}

static void look_at_words(struct spec_item command, const struct yaml_node *space)
{
    if (command.node == NULL || space == NULL) {
        return;
    }
    if (command.node->kind == YAML_SCALAR) {
        look_at_braces(command, space);
    }
    for (size_t i = 0; command.node->kind == YAML_SEQ && i < command.node->len; i++) {
        if (command.node->items[i]->kind == YAML_SCALAR) {
            look_at_braces(spec_at(command, command.node->items[i]), space);
        }
    }
}

/* ---- choices ---- */

static const char digits[] = "0123456789";

/* 3.10 after 3.9. */
static bool is_version(const struct yaml_node *list, size_t k)
{
    const char *text = list->items[k]->text;
    const char *before = k > 0 ? list->items[k - 1]->text : NULL;
    size_t major = strspn(text, digits);
    return before != NULL && text[0] != '0' && strcmp(text + major, ".10") == 0
           && strlen(before) == major + 2 && strncmp(before, text, major + 1) == 0
           && before[major + 1] > '1';
}

/* The number does not show what item k says: 007, 0x1F, 12345e6, 3.10, or more digits
 * than an integer holds. */
static bool loses_meaning(const struct yaml_node *list, size_t k, struct value value)
{
    const char *text = list->items[k]->text;
    char canonical[NUM_TEXT_SIZE];
    if (value.kind == VALUE_INT) {
        (void)num_format_i64(value.as.integer, canonical);
        return strcmp(text, canonical) != 0;
    }
    const char *rest = text + strspn(text, digits);
    bool is_hash = (*rest == 'e' || *rest == 'E') && strlen(text) >= HASH_CHARS_MIN
                   && rest[1 + strspn(rest + 1, digits)] == '\0';
    return value.kind == VALUE_FLOAT
           && (*rest == '\0' || is_hash || is_version(list, k));
}

/* False unless the item is an unquoted scalar other than null. */
static bool read_plain(struct spec_item item, struct value *out)
{
    return item.node->kind == YAML_SCALAR && !item.node->quoted && spec_has_value(item)
           && spec_value(item, out);
}

/* `python`: booleans are passed as True and False in any case. */
static void look_at_list_choice(struct spec_item list, bool python)
{
    for (size_t k = 0; k < list.node->len; k++) {
        struct spec_item item = spec_at(list, list.node->items[k]);
        struct strbuf AUTO_STRBUF json = STRBUF_INIT(NUM_TEXT_SIZE);
        struct value value = {};
        if (!read_plain(item, &value) || value.kind == VALUE_STR) {
            continue;
        }
        value_print_json(value, &json);
        bool respelled = value.kind == VALUE_BOOL && !python
                         && strcmp(item.node->text, strbuf_cstr(&json)) != 0;
        if (respelled || loses_meaning(list.node, k, value)) {
            spec_fail(item,
                      "'%.*s' is read as %s, since a list is passed as JSON; quote the "
                      "item for a string, or the whole list to pass it as typed",
                      QUOTE_BYTES_MAX, item.node->text, strbuf_cstr(&json));
        }
    }
}

/* Item k of a list of choices. */
static void look_at_choice(struct spec_item slips, struct spec_item hints, size_t k)
{
    const struct yaml_node *node = slips.node->items[k];
    struct strbuf AUTO_STRBUF number = STRBUF_INIT(NUM_TEXT_SIZE);
    struct value value = {};
    if (!read_plain(spec_at(slips, node), &value)) {
        return;
    }
    struct str text = str_from_n(node->text, node->text_len);
    const char *typography = find_typography(text, true);
    if (typography != NULL) {
        add_warning(spec_at(slips, node), 0, text, typography);
    } else if (loses_meaning(slips.node, k, value)) {
        value_print_json(value, &number);
        spec_fail(spec_at(hints, node),
                  "'%.*s' is the number %s in JSON, config files and W&B programs; "
                  "write it in quotes to keep the spelling everywhere",
                  QUOTE_BYTES_MAX, node->text, strbuf_cstr(&number));
    }
}

/* The list of a parameter's choices; NULL: it is a range. */
static const struct yaml_node *choices_of(const struct yaml_node *param)
{
    return param->kind == YAML_SEQ ? param : yaml_get(param, "choice");
}

static bool uses_wandb(struct spec_item root)
{
    struct spec_item wandb = spec_get(root, "wandb");
    return spec_has_value(wandb) && !spec_is(wandb, "false");
}

static void look_at_space(struct spec_item slip, struct spec_item hint, bool python)
{
    for (size_t i = 0; slip.node != NULL && i < slip.node->len; i++) {
        const struct yaml_node *list = choices_of(slip.node->items[i]);
        for (size_t k = 0; list != NULL && k < list->len; k++) {
            if (list->items[k]->kind == YAML_SEQ) {
                look_at_list_choice(spec_at(hint, list->items[k]), python);
            } else {
                look_at_choice(spec_at(slip, list), spec_at(hint, list), k);
            }
        }
    }
}

void spec_find_warnings(const char *text,
                        size_t len,
                        const char *source,
                        struct spec_warnings *out)
{
    struct yaml_node *AUTO_YAML root = NULL;
    *out = (struct spec_warnings){ .slips = { .len = 0 } };
    struct spec_reader slips = { .source = source,
                                 .text = str_from_n(text, len),
                                 .faults = &out->slips };
    struct spec_reader hints = slips;
    hints.faults = &out->hints;
    if (yaml_parse(text, len, source, &root, NULL) != ERR_OK) {
        return;
    }
    struct spec_item slip = spec_item(&slips, root, NULL);
    struct spec_item hint = spec_item(&hints, root, NULL);
    look_at_command(spec_get(slip, "command"), spec_get(hint, "command"));
    look_at_words(spec_get(hint, "command"), spec_get(hint, "space").node);
    look_at_space(spec_get(slip, "space"), spec_get(hint, "space"), uses_wandb(hint));
}
