/* SPDX-License-Identifier: Apache-2.0 */
/* command_value.c – templates of typed values, for config files. A template is a flat
 * list of tokens, and its strings with placeholders are the words of a command. */
#include "core/spec/spec_config.h"

#include <math.h>

#include "base/base.h"
#include "base/json.h"
#include "core/spec/command_internal.h"
#include "core/spec/input_spec.h"

enum token_kind {
    TOKEN_OPEN,
    TOKEN_CLOSE,
    TOKEN_CONSTANT,
    TOKEN_WORD
};

struct token {
    enum token_kind kind;
    char *key;   /* in a map; else NULL */
    char *text;  /* as printed in a sweep file: a bracket or a JSON scalar */
    size_t word; /* TOKEN_WORD: index in `words` */
};

struct value_template {
    VEC(struct token) tokens;
    struct command_template *words;
};

void value_template_destroy(struct value_template *value)
{
    if (value == NULL) {
        return;
    }
    for (size_t i = 0; i < value->tokens.len; i++) {
        mem_free(value->tokens.ptr[i].key);
        mem_free(value->tokens.ptr[i].text);
    }
    vec_fini(&value->tokens);
    command_destroy(value->words);
    mem_free(value);
}

const struct command_template *value_template_words(const struct value_template *value)
{
    return value->words;
}

void value_print_config(struct value value, struct strbuf *out)
{
    bool is_float = value.kind == VALUE_FLOAT;
    if (is_float && !isfinite(value.as.real)) {
        strbuf_adds(out, isnan(value.as.real) ? ".nan"
                         : value.as.real > 0  ? ".inf"
                                              : "-.inf");
    } else if (is_float && !value.decimal_point) {
        value_print(value, out); /* 16 of {float: [16, 128], step: 16} */
    } else {
        value_print_json(value, out);
    }
}

/* ---- parsing ---- */

struct parser {
    struct value_template *value;
    struct command_names names;
    bool whole_only;
};

static char *constant_text(const struct yaml_node *node)
{
    struct strbuf text = STRBUF_INIT(SIZE_MAX / 2);
    struct value value = { .kind = VALUE_STR, .as.str = node->text };
    int64_t integer = 0;
    double real = 0;
    bool boolean = false;
    if (yaml_scalar_kind(node) == YAML_NULL) {
        value.kind = VALUE_NULL;
    } else if (yaml_as_bool(node, &boolean) == ERR_OK) {
        value = (struct value){ .kind = VALUE_BOOL, .as.boolean = boolean };
    } else if (yaml_as_i64(node, &integer) == ERR_OK) {
        value = (struct value){ .kind = VALUE_INT, .as.integer = integer };
    } else if (yaml_as_f64(node, &real) == ERR_OK) {
        value = (struct value){ .kind = VALUE_FLOAT,
                                .as.real = real,
                                .decimal_point = true };
    }
    value_print_config(value, &text);
    return strbuf_take(&text);
}

/* Doubles the braces of ${…}, which belongs to the program (OmegaConf's interpolation).
 * ${{…}} is escaped already. */
static void escape_interpolations(struct str text, struct strbuf *out)
{
    size_t depth = 0;
    for (size_t i = 0; i < text.len; i++) {
        char c = text.ptr[i];
        bool starts =
            c == '{' && i > 0 && text.ptr[i - 1] == '$' && str_at(text, i + 1) != '{';
        strbuf_addc(out, c);
        if (starts || (depth > 0 && (c == '{' || c == '}'))) {
            strbuf_addc(out, c);
            depth = c == '{' ? depth + 1 : depth - 1;
        }
    }
}

/* "{name}" of a parameter or placeholder, or a likely misspelling of a parameter. */
static bool is_reference(const struct command_names *names, struct str text)
{
    const struct space *space = names->space;
    if (!str_starts(text, STR_LIT("{")) || str_chr(text, '}') != text.len - 1) {
        return false;
    }
    struct str name = str_sub(text, 1, text.len - 2);
    bool found = placeholder_find(name) != PLACEHOLDER_NONE
                 || input_list_find(names->inputs, name) != NULL;
    for (size_t i = 0; i < space_len_all(space) && !found; i++) {
        const char *known = space->params[i].name;
        found = str_eq_c(name, known)
                || (name.len > 2 && str_nearest(name, &known, 1) != NULL);
    }
    return found;
}

static bool add_scalar(const struct parser *p, struct spec_item item, const char *key)
{
    struct str text = str_from_n(item.node->text, item.node->text_len);
    bool has_names = p->whole_only ? is_reference(&p->names, text)
                                   : str_contains(text, "{") || str_contains(text, "}");
    struct token token = { .kind = has_names ? TOKEN_WORD : TOKEN_CONSTANT,
                           .key = mem_strdup(key),
                           .text = constant_text(item.node),
                           .word = p->value->words->words.len };
    vec_push(&p->value->tokens, token);
    if (!has_names) {
        return true;
    }
    AUTO_STRBUF struct strbuf escaped = STRBUF_INIT(2 * text.len);
    struct err problem = {};
    escape_interpolations(text, &escaped);
    return command_add_text(p->value->words, &p->names, strbuf_str(&escaped), &problem)
               == ERR_OK
           || spec_fail(item, "%s", problem.msg);
}

static void add_bracket(const struct parser *p,
                        enum token_kind kind,
                        const struct yaml_node *node,
                        const char *key)
{
    const char *pair = node->kind == YAML_MAP ? "{}" : "[]";
    struct token token = { .kind = kind,
                           .key = mem_strdup(key),
                           .text = mem_strndup(pair + (kind == TOKEN_CLOSE), 1) };
    vec_push(&p->value->tokens, token);
}

static bool add_tree(const struct parser *p, struct spec_item item)
{
    struct {
        const struct yaml_node *node;
        size_t next;
    } open[YAML_DEPTH_MAX];
    size_t depth = 0;
    const struct yaml_node *node = item.node;
    const char *key = NULL;
    for (;;) {
        if (node->kind != YAML_SCALAR) {
            add_bracket(p, TOKEN_OPEN, node, key);
            open[depth].node = node;
            open[depth++].next = 0;
        } else if (!add_scalar(p, spec_at(item, node), key)) {
            return false;
        }
        while (depth > 0 && open[depth - 1].next == open[depth - 1].node->len) {
            add_bracket(p, TOKEN_CLOSE, open[--depth].node, NULL);
        }
        if (depth == 0) {
            return true;
        }
        const struct yaml_node *parent = open[depth - 1].node;
        size_t next = open[depth - 1].next++;
        key = parent->kind == YAML_MAP ? parent->keys[next]->text : NULL;
        node = parent->items[next];
    }
}

struct value_template *
value_template_parse(struct spec_item item, const struct space *space, bool whole_only)
{
    struct value_template *value = mem_alloc(sizeof *value);
    const struct parser p = { value,
                              { .space = space, .inputs = item.r->inputs },
                              whole_only };
    value->words = command_create();
    if (!add_tree(&p, item)) {
        value_template_destroy(value);
        return NULL;
    }
    return value;
}

/* ---- printing and expanding ---- */

static bool names_inactive(const struct piece *pieces,
                           size_t len,
                           const struct command_place *place)
{
    for (size_t i = 0; i < len; i++) {
        if (pieces[i].param >= 0
            && isnan(space_at(place->space, (size_t)pieces[i].param, place->x))) {
            return true;
        }
    }
    return false;
}

static bool is_number(enum placeholder placeholder)
{
    return placeholder == PLACEHOLDER_SEED || placeholder == PLACEHOLDER_TRIAL
           || placeholder == PLACEHOLDER_REPEAT || placeholder == PLACEHOLDER_ATTEMPT
           || placeholder == PLACEHOLDER_PORT;
}

static void expand_word(const struct piece *pieces,
                        size_t len,
                        const struct command_place *place,
                        struct strbuf *out)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(SIZE_MAX / 2);
    bool known = true;
    if (len == 1 && pieces->param >= 0 && pieces->format == PIECE_TEXT) {
        size_t i = (size_t)pieces->param;
        value_print_config(
            space_value(place->space, i, space_at(place->space, i, place->x)), out);
        return;
    }
    for (size_t i = 0; i < len; i++) {
        known = command_piece_text(&pieces[i], place, &text) && known;
    }
    if (len == 1 && known && is_number(pieces->placeholder)) {
        strbuf_add_str(out, strbuf_str(&text));
    } else {
        json_emit_str(strbuf_str(&text), out);
    }
}

/* Without a place, prints the template itself. False if nothing was appended. */
static bool print_tokens(const struct value_template *value,
                         const struct command_place *place,
                         struct strbuf *out)
{
    bool after_item = false;
    for (size_t i = 0; i < value->tokens.len; i++) {
        const struct token *token = &value->tokens.ptr[i];
        const struct word *word = token->kind == TOKEN_WORD && place != NULL
                                      ? &value->words->words.ptr[token->word]
                                      : NULL;
        const struct piece *pieces =
            word != NULL ? &value->words->pieces.ptr[word->first] : NULL;
        if (word != NULL && names_inactive(pieces, word->len, place)) {
            continue;
        }
        strbuf_adds(out, after_item && token->kind != TOKEN_CLOSE ? ", " : "");
        if (token->key != NULL) {
            json_emit_str(str_from(token->key), out);
            strbuf_adds(out, ": ");
        }
        if (word != NULL) {
            expand_word(pieces, word->len, place, out);
        } else {
            strbuf_adds(out, token->text);
        }
        after_item = token->kind != TOKEN_OPEN;
    }
    return after_item;
}

void value_template_print(const struct value_template *value, struct strbuf *out)
{
    print_tokens(value, NULL, out);
}

bool value_template_expand(const struct value_template *value,
                           const struct space *space,
                           const double *x,
                           const struct command_setting *setting,
                           struct strbuf *out)
{
    const struct command_place place = { space, x, *setting };
    return print_tokens(value, &place, out);
}
