/* SPDX-License-Identifier: Apache-2.0 */
/* command.c – command templates: building them from words.
 * Owns a template's memory. Knows {name}, {{, }} and groups in brackets. Does not know
 * files (command_parse.c, mlproject.c) or points (command_expand.c). */
#include "core/spec/command.h"

#include "base/assert.h"
#include "base/mem.h"
#include "base/strbuf.h"
#include "core/spec/command_internal.h"
#include "core/spec/expr.h"
#include "core/spec/input_spec.h"
#include "core/spec/sweep_spec.h"

#include <string.h>

struct command_template *command_create(void)
{
    return mem_alloc(sizeof(struct command_template));
}

void command_destroy(struct command_template *command)
{
    if (command == NULL) {
        return;
    }
    for (size_t i = 0; i < command->pieces.len; i++) {
        mem_free(command->pieces.ptr[i].literal);
    }
    for (size_t i = 0; i < command->words.len; i++) {
        mem_free(command->words.ptr[i].raw);
    }
    vec_fini(&command->pieces);
    vec_fini(&command->words);
    mem_free(command->script);
    mem_free(command);
}

#define PLACEHOLDER_NAME(suffix, name) [PLACEHOLDER_##suffix] = (name),
static const char *const placeholder_names[] = { PLACEHOLDERS(PLACEHOLDER_NAME) };

enum placeholder placeholder_find(struct str name)
{
    for (size_t i = PLACEHOLDER_NONE + 1; i < PLACEHOLDER_NR; i++) {
        if (str_eq_c(name, placeholder_names[i])) {
            return (enum placeholder)i;
        }
    }
    return PLACEHOLDER_NONE;
}

/* ---- building ---- */

/* One word while it is read. */
struct builder {
    struct command_template *command;
    const struct command_names *names;
    int32_t group;
    struct shell_scan scan; /* of the word, when a shell reads it */
    struct strbuf literal;
    struct err *err;
};

static void flush_literal(struct builder *b)
{
    if (b->literal.len > 0) {
        struct piece piece = { .literal = mem_strndup(b->literal.ptr, b->literal.len),
                               .param = -1 };
        vec_push(&b->command->pieces, piece);
        shell_scan_text(&b->scan, strbuf_str(&b->literal));
    }
    strbuf_reset(&b->literal);
}

static enum err_code unknown_name(const struct builder *b, struct str name)
{
    const struct command_names *names = b->names;
    AUTO_VEC VEC(const char *) known = {};
    for (size_t i = 0; names->declared != NULL && i < names->declared_len; i++) {
        vec_push(&known, names->declared[i].name);
    }
    for (size_t i = 0; names->declared == NULL && i < space_len_all(names->space);
         i++) {
        vec_push(&known, names->space->params[i].name);
    }
    for (size_t i = 0; names->inputs != NULL && i < names->inputs->len; i++) {
        vec_push(&known, names->inputs->ptr[i].name);
    }
    for (size_t i = PLACEHOLDER_NONE + 1; i < PLACEHOLDER_NR; i++) {
        vec_push(&known, placeholder_names[i]);
    }
    const char *nearest = str_nearest(name, known.ptr, known.len);
    if (nearest != NULL) {
        return err_set(b->err, ERR_INVALID,
                       "unknown parameter '{%.*s}', did you mean '%s'?", STR_ARG(name),
                       nearest);
    }
    return err_set(b->err, ERR_INVALID,
                   "unknown parameter '{%.*s}' (a literal brace is written '{{')",
                   STR_ARG(name));
}

/* The first text that the piece may become and that a shell could take for code. */
static const char *find_code(const struct piece *piece, const struct space *space)
{
    struct strbuf AUTO_STRBUF quoted = STRBUF_INIT((size_t)2 * PARAM_VALUE_BYTES_MAX);
    if (piece->literal != NULL && piece->placeholder == PLACEHOLDER_NONE
        && piece->input == 0
        && !shell_quote(piece->place, str_from(piece->literal), &quoted)) {
        return piece->literal;
    }
    const struct param *param = piece->param >= 0 ? &space->params[piece->param] : NULL;
    for (size_t i = 0; param != NULL && i < param->items_len; i++) {
        struct value value = param->items[i];
        if (value_has_str(value)
            && !shell_quote(piece->place, str_from(value.as.str), &quoted)) {
            return value.as.str;
        }
    }
    return NULL;
}

/* A parameter whose only value is "{INPUT}" stands for that input. This connects an
 * MLproject entry point, whose command cannot be changed. */
static void bind_input(const struct command_names *names, struct piece *piece)
{
    const struct param *param =
        piece->param >= 0 ? &names->space->params[piece->param] : NULL;
    if (param == NULL || param->kind != PARAM_CHOICE || param->items_len != 1
        || param->when != NULL || param->items[0].kind != VALUE_STR) {
        return;
    }
    struct str text = str_from(param->items[0].as.str);
    const struct input_spec *input =
        str_starts(text, STR_LIT("{")) && str_ends(text, STR_LIT("}"))
            ? input_list_find(names->inputs, str_sub(text, 1, text.len - 2))
            : NULL;
    if (input != NULL) {
        mem_free(piece->literal);
        *piece = (struct piece){ .param = -1,
                                 .literal = mem_strdup(text.ptr),
                                 .input = (size_t)(input - names->inputs->ptr) + 1 };
    }
}

/* Takes the literal. */
static enum err_code add_value(struct builder *b, struct piece piece, struct str name)
{
    bind_input(b->names, &piece);
    piece.place = shell_scan_value(&b->scan);
    vec_push(&b->command->pieces, piece);
    if (piece.place == SHELL_DOLLAR) {
        return err_set(b->err, ERR_INVALID,
                       "'$' before '{%.*s}' is ambiguous: write '{%.*s}' for the "
                       "parameter, or '${{%.*s}}' for a shell variable",
                       STR_ARG(name), STR_ARG(name), STR_ARG(name));
    }
    const char *code =
        piece.place == SHELL_CODE ? find_code(&piece, b->names->space) : NULL;
    if (code != NULL) {
        return err_set(b->err, ERR_INVALID,
                       "a shell could read the value '%.60s' of '{%.*s}' as code here: "
                       "it cannot be quoted after a nested shell, a backquote, "
                       "arithmetic or a here-document",
                       code, STR_ARG(name));
    }
    return ERR_OK;
}

static enum err_code add_placeholder(struct builder *b, struct str name)
{
    struct piece piece = { .param = -1, .placeholder = placeholder_find(name) };
    const struct input_spec *input = input_list_find(b->names->inputs, name);
    if (input != NULL) {
        piece.input = (size_t)(input - b->names->inputs->ptr) + 1;
    } else if (piece.placeholder == PLACEHOLDER_NONE) {
        return unknown_name(b, name);
    }
    piece.literal = mem_printf("{%.*s}", STR_ARG(name));
    return add_value(b, piece, name);
}

static enum err_code add_space_param(struct builder *b, struct str whole)
{
    enum piece_format format = str_ends(whole, STR_LIT(":json"))   ? PIECE_JSON
                               : str_ends(whole, STR_LIT(":repr")) ? PIECE_REPR
                               : str_ends(whole, STR_LIT(":args")) ? PIECE_ARGS
                                                                   : PIECE_TEXT;
    struct str name =
        format == PIECE_TEXT ? whole : str_sub(whole, 0, whole.len - strlen(":json"));
    for (size_t i = 0; i < space_len_all(b->names->space); i++) {
        const struct param *param = &b->names->space->params[i];
        if (!str_eq_c(name, param->name)) {
            continue;
        }
        const struct expr *when = space_condition(b->names->space, i);
        if (when != NULL && b->group < 0) {
            return err_set(b->err, ERR_INVALID,
                           "'{%s}' is not always active (when: %s); put it in an "
                           "optional group: [ … {%s} … ]",
                           param->name, expr_text(when), param->name);
        }
        return add_value(b, (struct piece){ .param = (int32_t)i, .format = format },
                         whole);
    }
    return add_placeholder(b, whole);
}

static enum err_code add_declared(struct builder *b, struct str name)
{
    for (size_t i = 0; i < b->names->declared_len; i++) {
        const struct declared *declared = &b->names->declared[i];
        if (str_eq_c(name, declared->name)) {
            const char *preset = declared->preset;
            struct piece piece = { .literal =
                                       preset != NULL ? mem_strdup(preset) : NULL,
                                   .param = declared->param,
                                   .declared = true,
                                   .path = declared->path };
            return add_value(b, piece, name);
        }
    }
    AUTO_FREE char *text = mem_strndup(name.ptr, name.len);
    return space_find_all(b->names->space, text) >= 0 ? unknown_name(b, name)
                                                      : add_placeholder(b, name);
}

/* rest begins behind a '{'; *used_out counts the bytes up to and with '}'. */
static enum err_code add_name(struct builder *b, struct str rest, size_t *used_out)
{
    size_t len = str_chr(rest, '}');
    if (len == rest.len) {
        return err_set(b->err, ERR_INVALID,
                       "'{' is not closed (a literal brace is written '{{')");
    }
    struct str name = str_sub(rest, 0, len);
    *used_out = len + 1;
    if (input_list_find(b->names->inputs, name) != NULL) {
        return add_placeholder(b, name);
    }
    if (b->names->declared == NULL) {
        return add_space_param(b, name);
    }
    if (str_chr(name, ':') < name.len || str_chr(name, '!') < name.len) {
        return err_set(b->err, ERR_INVALID,
                       "format specifications as in '{%.*s}' are not supported",
                       STR_ARG(name));
    }
    return add_declared(b, name);
}

static enum err_code add_pieces(struct builder *b, struct str text)
{
    for (size_t i = 0; i < text.len; i++) {
        char c = text.ptr[i];
        bool twice = i + 1 < text.len && text.ptr[i + 1] == c;
        if ((c != '{' && c != '}') || twice) {
            strbuf_addc(&b->literal, c);
            i += (c == '{' || c == '}') ? 1 : 0;
            continue;
        }
        if (c == '}') {
            return err_set(b->err, ERR_INVALID,
                           "unmatched '}' (a literal brace is written '}}')");
        }
        size_t used = 0;
        flush_literal(b);
        enum err_code code = add_name(b, str_sub(text, i + 1, SIZE_MAX), &used);
        if (code != ERR_OK) {
            return code;
        }
        i += used;
    }
    flush_literal(b);
    return ERR_OK;
}

/* The parameter of the flag `--use-x`: `use-x` or `use_x`; -1: none. */
static int32_t find_flag(const struct space *space, struct str flag)
{
    while (str_starts(flag, STR_LIT("-"))) {
        flag = str_sub(flag, 1, SIZE_MAX);
    }
    char *AUTO_FREE name = mem_strndup(flag.ptr, flag.len);
    int32_t found = space_find(space, name);
    for (char *at = name; *at != '\0'; at++) {
        if (*at == '-') {
            *at = '_';
        }
    }
    return found >= 0 ? found : space_find(space, name);
}

static bool is_boolean(const struct param *param)
{
    bool all = param->kind == PARAM_CHOICE;
    for (size_t i = 0; i < param->items_len && all; i++) {
        all = param->items[i].kind == VALUE_BOOL;
    }
    return all;
}

/* "{--flag}" as a whole word. */
static bool is_flag(const struct command_names *names, struct str text)
{
    return names->declared == NULL && str_starts(text, STR_LIT("{-"))
           && str_chr(text, '}') == text.len - 1;
}

static enum err_code add_flag(struct builder *b, struct str text)
{
    struct str flag = str_sub(text, 1, text.len - 2);
    int32_t param = find_flag(b->names->space, flag);
    if (param < 0 || !is_boolean(&b->names->space->params[param])) {
        return err_set(b->err, ERR_INVALID,
                       "'{%.*s}' needs a parameter of that name whose choices are true "
                       "and false",
                       STR_ARG(flag));
    }
    struct piece piece = { .literal = mem_strndup(flag.ptr, flag.len), .param = param };
    vec_push(&b->command->pieces, piece);
    return ERR_OK;
}

enum err_code command_add_word(struct command_template *command,
                               const struct command_names *names,
                               const char *text,
                               int32_t group,
                               struct err *err)
{
    bool shell = command->next == SHELL_NEXT_TEXT && text[0] != '-';
    struct builder b = { .command = command,
                         .names = names,
                         .group = group,
                         .scan = { .at = shell ? SHELL_BARE : SHELL_NOT },
                         .literal = STRBUF_INIT(COMMAND_BYTES_MAX),
                         .err = err };
    struct word word = { .raw = mem_strdup(text),
                         .first = command->pieces.len,
                         .group = group,
                         .flag = is_flag(names, str_from(text)) };
    enum err_code code =
        word.flag ? add_flag(&b, str_from(text)) : add_pieces(&b, str_from(text));
    if (code == ERR_OK && (b.scan.at == SHELL_SINGLE || b.scan.at == SHELL_DOUBLE)) {
        code = err_set(err, ERR_INVALID, "the quote %c is not closed",
                       b.scan.at == SHELL_SINGLE ? '\'' : '"');
    }
    strbuf_fini(&b.literal);
    word.len = command->pieces.len - word.first;
    for (size_t k = 0; k < word.len && code == ERR_OK; k++) {
        if (command->pieces.ptr[word.first + k].format == PIECE_ARGS && word.len > 1
            && !shell) {
            code = err_set(err, ERR_INVALID,
                           "'{NAME:args}' must be an argument of its own, as in "
                           "'--hidden {hidden:args}'");
        }
    }
    vec_push(&command->words, word);
    command->next = shell_next(command->next, text);
    if (group >= command->groups) {
        command->groups = group + 1;
    }
    return code;
}

enum err_code command_add_text(struct command_template *command,
                               const struct command_names *names,
                               struct str text,
                               struct err *err)
{
    struct builder b = { .command = command,
                         .names = names,
                         .scan = { .at = SHELL_NOT },
                         .literal = STRBUF_INIT(text.len),
                         .err = err };
    struct word word = { .first = command->pieces.len };
    enum err_code code = add_pieces(&b, text);
    strbuf_fini(&b.literal);
    word.len = command->pieces.len - word.first;
    vec_push(&command->words, word);
    return code;
}

static bool ends_with_appended(const struct command_template *command)
{
    const struct piece *last =
        command->pieces.len > 0 ? &command->pieces.ptr[command->pieces.len - 1] : NULL;
    return last != NULL && last->param >= 0 && !last->declared;
}

void command_drop_appended(struct command_template *command)
{
    while (ends_with_appended(command)) {
        for (size_t i = 0; i < 2; i++) {
            struct word word = vec_pop(&command->words);
            mem_free(word.raw);
            while (command->pieces.len > word.first) {
                mem_free(vec_pop(&command->pieces).literal);
            }
        }
    }
}

/* ---- looking ---- */

bool command_uses_param(const struct command_template *command, size_t param)
{
    for (size_t i = 0; i < command->pieces.len; i++) {
        if (command->pieces.ptr[i].param == (int32_t)param) {
            return true;
        }
    }
    return false;
}

bool command_uses_input(const struct command_template *command, size_t input)
{
    for (size_t i = 0; i < command->pieces.len; i++) {
        if (command->pieces.ptr[i].input == input + 1) {
            return true;
        }
    }
    return false;
}

bool command_uses(const struct command_template *command, enum placeholder placeholder)
{
    for (size_t i = 0; i < command->pieces.len; i++) {
        if (command->pieces.ptr[i].placeholder == placeholder) {
            return true;
        }
    }
    return false;
}

size_t command_words_len(const struct command_template *command)
{
    return command->words.len;
}

const char *command_word(const struct command_template *command, size_t i)
{
    ASSERT(i < command->words.len);
    return command->words.ptr[i].raw;
}

static bool piece_eq(const struct piece *a, const struct piece *b)
{
    bool texts = a->literal != NULL && b->literal != NULL;
    return a->param == b->param && a->path == b->path
           && a->placeholder == b->placeholder
           && (texts ? strcmp(a->literal, b->literal) == 0 : a->literal == b->literal);
}

bool command_eq(const struct command_template *a, const struct command_template *b)
{
    if (a->words.len != b->words.len || a->pieces.len != b->pieces.len) {
        return false;
    }
    for (size_t i = 0; i < a->words.len; i++) {
        const struct word *x = &a->words.ptr[i];
        const struct word *y = &b->words.ptr[i];
        if (strcmp(x->raw, y->raw) != 0 || x->group != y->group || x->len != y->len) {
            return false;
        }
    }
    for (size_t i = 0; i < a->pieces.len; i++) {
        if (!piece_eq(&a->pieces.ptr[i], &b->pieces.ptr[i])) {
            return false;
        }
    }
    return true;
}
