/* SPDX-License-Identifier: Apache-2.0 */
/* hydra_override.c – a recursive descent parser and a printer for Hydra's override
 * grammar. Functions are evaluated as soon as they are parsed. */
#include "client/convert/internal.h"

#include <math.h>

#include "base/ascii.h"
#include "base/base.h"

/* Characters besides letters, digits and `_` that a string may have without quotes. */
#define UNQUOTED "/-+.$%*@?|:"
/* Characters that a backslash escapes there. */
#define ESCAPED "\\()[]{}:=, \t"

static bool is_one_of(char c, const char *set)
{
    return c != '\0' && strchr(set, c) != NULL;
}

/* ---- values ---- */

/* Skips digits that single underscores may separate. */
static const char *skip_digits(const char *at)
{
    for (const char *start = at;
         ascii_is_digit(at[0])
         || (at > start && at[0] == '_' && ascii_is_digit(at[1]));) {
        at++;
    }
    return at;
}

/* HYDRA_STRING if the word is no finite number; 007 is none. */
static enum hydra_kind number_kind(const char *word)
{
    const char *start = word + is_one_of(word[0], "+-");
    const char *whole_end = start[0] == '0' ? start + 1 : skip_digits(start);
    const char *at = *whole_end == '.' ? skip_digits(whole_end + 1) : whole_end;
    if (whole_end == start && at <= start + 1) {
        return HYDRA_STRING;
    }
    if (is_one_of(*at, "eE")) {
        const char *exponent = at + 1 + is_one_of(at[1], "+-");
        at = ascii_is_digit(*exponent) ? skip_digits(exponent) : at;
    }
    return *at != '\0' ? HYDRA_STRING : at == whole_end ? HYDRA_INT : HYDRA_FLOAT;
}

static struct hydra_value
read_number(struct conversion *c, const char *word, enum hydra_kind kind)
{
    struct strbuf AUTO_STRBUF digits = STRBUF_INIT(YAML_BYTES_MAX);
    struct hydra_value value = { .kind = kind,
                                 .number = word[0] == '-' ? -(double)INFINITY
                                                          : (double)INFINITY };
    for (const char *at = word + (word[0] == '+'); *at != '\0'; at++) {
        strbuf_add(&digits, at, *at != '_');
    }
    IGNORE_ERR(num_parse_f64(strbuf_str(&digits), &value.number),
               "then it is infinite");
    value.text = draft_keep(&c->draft, "%s", strbuf_cstr(&digits));
    return value;
}

struct hydra_value hydra_scalar(struct conversion *c, const char *word)
{
    struct str text = str_from(word);
    struct str magnitude = str_from(word + is_one_of(word[0], "+-"));
    enum hydra_kind kind = number_kind(word);
    if (kind != HYDRA_STRING || str_eq_nocase_c(magnitude, "inf")) {
        return read_number(c, word, kind == HYDRA_INT ? kind : HYDRA_FLOAT);
    }
    if (str_eq_nocase_c(magnitude, "nan")) {
        return (struct hydra_value){ .kind = HYDRA_FLOAT,
                                     .text = "nan",
                                     .number = (double)NAN };
    }
    if (str_eq_nocase_c(text, "true") || str_eq_nocase_c(text, "false")) {
        bool value = ascii_lower(word[0]) == 't';
        return (struct hydra_value){ .kind = HYDRA_BOOL,
                                     .text = value ? "true" : "false",
                                     .number = value };
    }
    if (str_eq_nocase_c(text, "null")) {
        return (struct hydra_value){ .kind = HYDRA_NULL, .text = "null" };
    }
    return (struct hydra_value){ .kind = HYDRA_STRING,
                                 .text = draft_keep(&c->draft, "%s", word) };
}

struct hydra_value hydra_collection(struct conversion *c,
                                    enum hydra_kind kind,
                                    const struct hydra_value *items,
                                    size_t len)
{
    struct hydra_value value = { .kind = kind, .text = "", .len = len };
    value.items = arena_alloc(&c->draft.texts, len * sizeof *items);
    ASSERT(value.items != NULL);
    if (len > 0) {
        memcpy(value.items, items, len * sizeof *items);
    }
    return value;
}

/* ---- parsing ---- */

struct parser {
    struct conversion *c;
    const char *key; /* the subject of refusals */
    const char *at;
    size_t depth;
};

static void skip_spaces(struct parser *p)
{
    p->at += strspn(p->at, " \t");
}

static bool accept(struct parser *p, char c)
{
    skip_spaces(p);
    bool found = *p->at == c;
    p->at += found;
    return found;
}

static void fail_syntax(struct parser *p)
{
    if (*p->at == '\0') {
        conversion_refuse(p->c, p->key,
                          "the value ends too early for Hydra's override grammar");
    } else {
        conversion_refuse(p->c, p->key,
                          "Hydra's override grammar does not allow '%.*s' here; put a "
                          "string in quotes",
                          STR_ARG(str_head(str_from(p->at), 20)));
    }
}

/* Backslashes escape only where they precede the quote. */
static struct hydra_value parse_quoted(struct parser *p)
{
    struct strbuf AUTO_STRBUF text = STRBUF_INIT(YAML_BYTES_MAX);
    char quote = *p->at++;
    for (bool closed = false; !closed; p->at++) {
        size_t slashes = strspn(p->at, "\\");
        char next = p->at[slashes];
        strbuf_add(&text, p->at, next == quote ? slashes / 2 : slashes);
        p->at += slashes;
        if (next == '\0') {
            fail_syntax(p);
            break;
        }
        closed = next == quote && slashes % 2 == 0;
        strbuf_add(&text, &next, !closed);
    }
    return (struct hydra_value){
        .kind = HYDRA_STRING, .text = draft_keep(&p->c->draft, "%s", strbuf_cstr(&text))
    };
}

/* Bytes of the next token of a string without quotes; 0 where the string ends. */
static size_t token_len(const char *at, bool is_key)
{
    if (at[0] == '\\') {
        return is_one_of(at[1], ESCAPED) ? 2 : 1;
    }
    if (!is_key && at[0] == '$' && at[1] == '{' && strchr(at, '}') != NULL) {
        return (size_t)(strchr(at, '}') - at) + 1;
    }
    return ascii_is_word(*at) || ascii_is_blank(*at)
           || (is_one_of(*at, UNQUOTED) && !(is_key && *at == ':'));
}

/* Returns the string without trailing spaces. A dict's key keeps its escapes, because
 * it cannot be printed in quotes. */
static const char *parse_word(struct parser *p, bool is_key)
{
    struct strbuf AUTO_STRBUF text = STRBUF_INIT(YAML_BYTES_MAX);
    size_t kept = 0;
    skip_spaces(p);
    for (size_t len = token_len(p->at, is_key); len > 0;
         len = token_len(p->at, is_key)) {
        bool unescape = !is_key && p->at[0] == '\\' && len == 2;
        strbuf_add(&text, p->at + unescape, len - unescape);
        kept = ascii_is_blank(*p->at) ? kept : text.len;
        p->at += len;
    }
    if (kept == 0) {
        fail_syntax(p);
    }
    return draft_keep(&p->c->draft, "%.*s", (int)kept, strbuf_cstr(&text));
}

/* The name of an argument with its `=`, or of a dict entry with its `:`; else NULL. */
static const char *parse_name(struct parser *p, char closing)
{
    if (closing == '}') {
        const char *key = parse_word(p, true);
        if (!accept(p, ':')) {
            fail_syntax(p);
        }
        return key;
    }
    skip_spaces(p);
    const char *start = p->at;
    while (closing == ')' && ascii_is_word(*p->at)) {
        p->at++;
    }
    int len = (int)(p->at - start);
    if (len > 0 && accept(p, '=')) {
        return draft_keep(&p->c->draft, "%.*s", len, start);
    }
    p->at = start;
    return NULL;
}

static struct hydra_value parse_element(struct parser *p);

/* Elements separated by commas, up to and including `closing`, which may be '\0'. */
static struct hydra_value
/* NOLINTNEXTLINE(misc-no-recursion) */
parse_items(struct parser *p, enum hydra_kind kind, char closing)
{
    AUTO_VEC VEC(struct hydra_value) items = { 0 };
    skip_spaces(p);
    if (++p->depth > YAML_DEPTH_MAX) {
        conversion_refuse(p->c, p->key, "nested deeper than %d levels", YAML_DEPTH_MAX);
    }
    for (bool more = *p->at != closing; more && !p->c->refused; more = accept(p, ',')) {
        const char *name = parse_name(p, closing);
        struct hydra_value item = parse_element(p);
        item.key = name;
        vec_push(&items, item);
    }
    if (*p->at != closing) {
        fail_syntax(p);
    }
    p->at += *p->at != '\0';
    p->depth--;
    return hydra_collection(p->c, kind, items.ptr, items.len);
}

static void refuse_nested_sweeps(struct parser *p, const struct hydra_value *value)
{
    bool holds_values = value->kind == HYDRA_LIST || value->kind == HYDRA_DICT
                        || value->kind == HYDRA_CHOICE;
    for (size_t i = 0; holds_values && i < value->len; i++) {
        if (hydra_is_sweep(&value->items[i])) {
            conversion_refuse(p->c, p->key,
                              "a sweep cannot be part of a list, dict or choice");
        }
    }
}

/* NOLINTNEXTLINE(misc-no-recursion) */
static struct hydra_value parse_element(struct parser *p)
{
    struct hydra_value value;
    if (accept(p, '[')) {
        value = parse_items(p, HYDRA_LIST, ']');
    } else if (accept(p, '{')) {
        value = parse_items(p, HYDRA_DICT, '}');
    } else if (is_one_of(*p->at, "'\"")) {
        value = parse_quoted(p);
    } else {
        const char *word = parse_word(p, false);
        value = hydra_scalar(p->c, word);
        if (accept(p, '(')) {
            value = parse_items(p, HYDRA_LIST, ')');
            value = p->c->refused ? value : hydra_call(p->c, p->key, word, &value);
        }
    }
    refuse_nested_sweeps(p, &value);
    return value;
}

static size_t prefix_len(const char *word)
{
    return word[0] == '+' && word[1] == '+' ? 2 : is_one_of(word[0], "+~");
}

static size_t key_len(const char *key)
{
    size_t len = 0;
    while (ascii_is_word(key[len]) || is_one_of(key[len], len > 0 ? "-$./@" : "$")) {
        len++;
    }
    return len;
}

bool hydra_is_override(const char *word)
{
    const char *key = word + prefix_len(word);
    size_t len = key_len(key);
    return len > 0 && (key[len] == '=' || (key[len] == '\0' && word[0] == '~'));
}

bool hydra_parse_override(struct conversion *c,
                          const char *word,
                          struct hydra_override *out)
{
    if (!hydra_is_override(word)) {
        conversion_refuse(c, word, "it is not a Hydra override of the form key=value");
        return false;
    }
    const char *key = word + prefix_len(word);
    const char *rest = key + key_len(key);
    *out = (struct hydra_override){
        .prefix = draft_keep(&c->draft, "%.*s", (int)(key - word), word),
        .key = draft_keep(&c->draft, "%.*s", (int)(rest - key), key),
        .text = *rest == '=' ? draft_keep(&c->draft, "%s", rest + 1) : NULL,
        .value = { .kind = HYDRA_STRING, .text = "" },
    };
    struct parser p = { .c = c, .key = out->key, .at = text_or(out->text, "") };
    struct hydra_value all = parse_items(&p, HYDRA_CHOICE, '\0');
    if (all.len > 1) {
        refuse_nested_sweeps(&p, &all);
    }
    if (all.len > 0) {
        out->value = all.len == 1 ? all.items[0] : all;
    }
    return !c->refused;
}

/* ---- printing ---- */

bool hydra_needs_quotes(struct conversion *c, const char *text)
{
    for (const char *at = text; *at != '\0'; at++) {
        if (!ascii_is_word(*at) && !is_one_of(*at, UNQUOTED)) {
            return true;
        }
    }
    return text[0] == '\0' || hydra_scalar(c, text).kind != HYDRA_STRING;
}

static void print_quoted(const char *text, struct strbuf *out)
{
    strbuf_addc(out, '\'');
    while (*text != '\0') {
        size_t slashes = strspn(text, "\\");
        char next = text[slashes];
        strbuf_add(out, text, slashes);
        strbuf_add(out, text, next == '\'' || next == '\0' ? slashes : 0);
        strbuf_adds(out, next == '\'' ? "\\" : "");
        strbuf_add(out, &next, next != '\0');
        text += slashes + (next != '\0');
    }
    strbuf_addc(out, '\'');
}

static void
/* NOLINTNEXTLINE(misc-no-recursion) */
print_value(struct conversion *c, const struct hydra_value *value, struct strbuf *out)
{
    bool dict = value->kind == HYDRA_DICT;
    if (value->kind == HYDRA_STRING && hydra_needs_quotes(c, value->text)) {
        print_quoted(value->text, out);
        return;
    }
    if (!dict && value->kind != HYDRA_LIST) {
        strbuf_adds(out, value->text);
        return;
    }
    strbuf_addc(out, dict ? '{' : '[');
    for (size_t i = 0; i < value->len; i++) {
        strbuf_addf(out, "%s%s%s", i > 0 ? "," : "", dict ? value->items[i].key : "",
                    dict ? ":" : "");
        print_value(c, &value->items[i], out);
    }
    strbuf_addc(out, dict ? '}' : ']');
}

const char *hydra_text(struct conversion *c, const struct hydra_value *value)
{
    struct strbuf AUTO_STRBUF text = STRBUF_INIT(YAML_BYTES_MAX);
    print_value(c, value, &text);
    return draft_keep(&c->draft, "%s", strbuf_cstr(&text));
}
