/* SPDX-License-Identifier: Apache-2.0 */
/* filter.c – grammar of filters and orders; see filter.h.
 * Owns what it made. Knows which operator goes with which key and value. Does not know
 * how anything is searched. No recursion: the grammar is flat. */
#include "core/tracking/filter.h"

#include <string.h>

#include "base/ascii.h"
#include "base/assert.h"
#include "base/mem.h"
#include "base/num.h"
#include "base/owned.h"
#include "core/tracking/filter_internal.h"

#define NUMBER_OPS                                                                     \
    (1u << FILTER_EQ | 1u << FILTER_NE | 1u << FILTER_GT | 1u << FILTER_GE             \
     | 1u << FILTER_LT | 1u << FILTER_LE)
#define TEXT_OPS                                                                       \
    (1u << FILTER_EQ | 1u << FILTER_NE | 1u << FILTER_LIKE | 1u << FILTER_ILIKE)
#define LIST_OPS (1u << FILTER_IN | 1u << FILTER_NOT_IN)
#define NULL_OPS (1u << FILTER_IS_NULL | 1u << FILTER_IS_NOT_NULL)

static const char *const op_names[FILTER_OP_NR] = {
    [FILTER_EQ] = "=",
    [FILTER_NE] = "!=",
    [FILTER_GT] = ">",
    [FILTER_GE] = ">=",
    [FILTER_LT] = "<",
    [FILTER_LE] = "<=",
    [FILTER_LIKE] = "LIKE",
    [FILTER_ILIKE] = "ILIKE",
    [FILTER_IN] = "IN",
    [FILTER_NOT_IN] = "NOT IN",
    [FILTER_IS_NULL] = "IS NULL",
    [FILTER_IS_NOT_NULL] = "IS NOT NULL",
};

struct parser {
    struct filter_lexer lexer;
    enum filter_of of;
    struct filter_token token; /* the next one, not yet taken */
};

/* ---- memory ---- */

static void key_fini(struct filter_key *key)
{
    mem_free(key->name);
    key->name = NULL;
}

static void clause_fini(struct filter_clause *clause)
{
    key_fini(&clause->key);
    mem_free(clause->text);
    mem_free(clause->if_unknown);
    vec_destroy_all(&clause->list, mem_free);
}

void filter_fini(struct filter *filter)
{
    vec_fini_all(&filter->clauses, clause_fini);
}

void filter_order_fini(struct filter_order *order)
{
    for (size_t i = 0; i < order->keys.len; i++) {
        key_fini(&order->keys.ptr[i].key);
    }
    vec_fini(&order->keys);
}

/* ---- words ---- */

/* A bare word, in any case. */
static bool is_keyword(const struct filter_token *token, const char *keyword)
{
    size_t len = strlen(keyword);
    if (token->kind != FILTER_TOKEN_WORD || token->text.len != len) {
        return false;
    }
    for (size_t i = 0; i < len; i++) {
        if (ascii_lower(token->text.ptr[i]) != keyword[i]) {
            return false;
        }
    }
    return true;
}

static enum err_code advance(struct parser *parser)
{
    return filter_lex(&parser->lexer, &parser->token);
}

/* What stands there, for messages. */
static struct str found(const struct parser *parser)
{
    const struct filter_token *token = &parser->token;
    return token->kind == FILTER_TOKEN_END
               ? STR_LIT("the end")
               : str_sub(parser->lexer.text, token->at, token->end - token->at);
}

static enum err_code expected(const struct parser *parser, const char *what)
{
    return filter_bad(&parser->lexer, parser->token.at, "expected %s, got %.*s", what,
                      STR_ARG(str_sub(found(parser), 0, 60)));
}

static enum err_code begin(struct parser *parser,
                           enum filter_of of,
                           const char *what,
                           struct str text,
                           struct err *err)
{
    *parser = (struct parser){ .lexer = { what, text, 0, err }, .of = of };
    if (text.len > FILTER_BYTES_MAX) {
        return err_set(err, ERR_TOOBIG, "%s: more than %zu bytes", what,
                       FILTER_BYTES_MAX);
    }
    size_t nul = str_chr(text, '\0');
    return nul < text.len ? filter_bad(&parser->lexer, nul, "unexpected NUL")
                          : advance(parser);
}

/* ---- keys ---- */

/* A key as it stands there. */
struct key_words {
    size_t at;
    struct str entity;        /* empty: none */
    struct filter_token name; /* only text, quote and at are used */
};

static enum err_code unknown_attribute(const struct parser *parser,
                                       enum filter_entity entity,
                                       const struct key_words *words,
                                       unsigned flags)
{
    struct str name = words->name.text;
    size_t at = words->at;
    bool is_bare = parser->of == FILTER_WINNOW && flags == FILTER_ATTR_WHERE
                   && words->entity.len == 0;
    AUTO_STRBUF struct strbuf names = STRBUF_INIT(ERR_MSG_SIZE);
    const char *near = NULL;
    filter_attr_names(parser->of, entity, flags, name, &names, &near);
    const char *what = entity == FILTER_DATASET     ? "dataset field"
                       : flags == FILTER_ATTR_ORDER ? "attribute to order by"
                       : is_bare && near == NULL    ? "attribute, parameter or metric"
                                                    : "attribute";
    struct str cut = str_sub(name, 0, 40);
    if (near != NULL) {
        return filter_bad(&parser->lexer, at, "no %s '%.*s', did you mean '%s'?", what,
                          STR_ARG(cut), near);
    }
    if (is_bare) {
        return filter_bad(&parser->lexer, at, "no %s '%.*s': a tag would be tags.%.*s",
                          what, STR_ARG(cut), STR_ARG(cut));
    }
    if (parser->of == FILTER_WINNOW && entity == FILTER_ATTRIBUTE) {
        return filter_bad(&parser->lexer, at,
                          "no attribute '%.*s': a param would be params.%.*s, a metric "
                          "metrics.%.*s",
                          STR_ARG(cut), STR_ARG(cut), STR_ARG(cut));
    }
    return filter_bad(&parser->lexer, at, "no %s '%.*s' (%s)", what, STR_ARG(cut),
                      strbuf_cstr(&names));
}

static enum err_code make_key(const struct parser *parser,
                              const struct key_words *words,
                              unsigned flags,
                              struct filter_key *out)
{
    struct str entity = words->entity;
    enum filter_entity kind =
        entity.len == 0 ? FILTER_ATTRIBUTE : filter_entity_find(parser->of, entity);
    if (kind == FILTER_ENTITY_NR) {
        return filter_bad(&parser->lexer, words->at, "no entity '%.*s' (%s)",
                          STR_ARG(str_sub(entity, 0, 40)),
                          filter_entity_names(parser->of));
    }
    if (words->name.text.len == 0) {
        return filter_bad(&parser->lexer, words->at, "expected a name after '%.*s.'",
                          STR_ARG(entity));
    }
    *out = (struct filter_key){ .entity = kind };
    if (kind != FILTER_ATTRIBUTE && kind != FILTER_DATASET) {
        out->name = filter_token_text(&words->name);
        return ERR_OK;
    }
    const struct filter_attr *attr =
        filter_attr_find(parser->of, kind, words->name.text, flags);
    if (attr == NULL) {
        return unknown_attribute(parser, kind, words, flags);
    }
    out->field = attr->field;
    return ERR_OK;
}

static bool is_quoted(const struct filter_token *token)
{
    return token->kind == FILTER_TOKEN_TICKED || token->kind == FILTER_TOKEN_TEXT;
}

/* MLflow takes `run name` also without quotes. */
static enum err_code join_run_name(struct parser *parser, struct filter_token *name)
{
    bool run = str_eq_c(name->text, "run") || str_eq_c(name->text, "Run");
    if (run && is_keyword(&parser->token, "name")) {
        name->text = STR_LIT("run name");
        return advance(parser);
    }
    return ERR_OK;
}

/* Behind `entity` and a dot: a bare or quoted name, if it follows at once. */
static enum err_code read_name(struct parser *parser, struct key_words *words)
{
    bool name = parser->token.kind == FILTER_TOKEN_WORD || is_quoted(&parser->token);
    words->name = parser->token;
    words->name.text = name ? parser->token.text : STR_LIT("");
    return name ? advance(parser) : ERR_OK;
}

static enum err_code read_words(struct parser *parser, struct key_words *words)
{
    struct filter_token first = parser->token;
    enum err_code code = advance(parser);
    if (code != ERR_OK) {
        return code;
    }
    bool adjacent = parser->token.at == first.end;
    size_t dot = str_chr(first.text, '.');
    *words = (struct key_words){ .at = first.at, .name = first };
    if (first.kind == FILTER_TOKEN_TICKED && adjacent
        && parser->token.kind == FILTER_TOKEN_DOT) { /* `params`.key */
        words->entity = first.text;
        code = advance(parser);
        return code == ERR_OK ? read_name(parser, words) : code;
    }
    if (first.kind != FILTER_TOKEN_WORD) {
        return ERR_OK;
    }
    if (dot == first.text.len) {
        return join_run_name(parser, &words->name);
    }
    words->entity = str_sub(first.text, 0, dot);
    words->name.text = str_sub(first.text, dot + 1, SIZE_MAX);
    bool quoted = adjacent && is_quoted(&parser->token); /* params.`my key` */
    return words->name.text.len == 0 && quoted ? read_name(parser, words) : ERR_OK;
}

/* With `if_unknown_out`, a single token that is no key is a bare name: `model.lr`. */
static enum err_code read_key(struct parser *parser,
                              unsigned flags,
                              struct filter_key *out,
                              char **if_unknown_out)
{
    const struct filter_token first = parser->token;
    if (first.kind != FILTER_TOKEN_WORD && !is_quoted(&first)) {
        return expected(parser, "a key, such as metrics.loss or status");
    }
    struct key_words words;
    enum err_code code = read_words(parser, &words);
    if (code != ERR_OK) {
        return code;
    }
    if (if_unknown_out == NULL || words.name.at != first.at
        || words.name.text.len == 0) {
        return make_key(parser, &words, flags, out);
    }
    struct err unknown = {};
    struct parser probe = *parser;
    probe.lexer.err = &unknown;
    if (make_key(&probe, &words, flags, out) != ERR_OK) {
        *out = (struct filter_key){ .entity = FILTER_PARAM,
                                    .name = filter_token_text(&first) };
        *if_unknown_out = mem_strdup(unknown.msg);
    }
    return ERR_OK;
}

/* ---- operators and values ---- */

/* The word that must follow, as NULL behind IS. */
static enum err_code take(struct parser *parser, const char *keyword, const char *what)
{
    return is_keyword(&parser->token, keyword) ? advance(parser)
                                               : expected(parser, what);
}

static enum err_code read_op(struct parser *parser, enum filter_op *op_out)
{
    const struct filter_token first = parser->token;
    bool is = is_keyword(&first, "is");
    bool not = is_keyword(&first, "not");
    if (first.kind == FILTER_TOKEN_OP) {
        *op_out = first.op;
    } else if (is_keyword(&first, "like")) {
        *op_out = FILTER_LIKE;
    } else if (is_keyword(&first, "ilike")) {
        *op_out = FILTER_ILIKE;
    } else if (is || not || is_keyword(&first, "in")) {
        *op_out = is ? FILTER_IS_NULL : not ? FILTER_NOT_IN : FILTER_IN;
    } else {
        return expected(parser, "an operator (= != > >= < <= LIKE ILIKE IN IS)");
    }
    enum err_code code = advance(parser);
    if (code == ERR_OK && not ) {
        return take(parser, "in", "IN after NOT");
    }
    if (code == ERR_OK && is) {
        if (is_keyword(&parser->token, "not")) {
            *op_out = FILTER_IS_NOT_NULL;
            code = advance(parser);
        }
        return code == ERR_OK ? take(parser, "null", "NULL") : code;
    }
    return code;
}

/* The operators that the key has, whatever the value. */
static unsigned ops_of(enum filter_of of, const struct filter_key *key)
{
    bool ours = of == FILTER_WINNOW;
    bool number = key->entity == FILTER_METRIC || filter_field_is_number(key->field);
    unsigned more = ours && key->entity != FILTER_DATASET ? NULL_OPS : 0;
    if (number) {
        return NUMBER_OPS | more;
    }
    if (key->entity == FILTER_PARAM || key->entity == FILTER_TAG) {
        bool nullable = of == FILTER_RUNS || of == FILTER_EXPERIMENTS;
        more |= nullable ? NULL_OPS : 0;
        more |= of == FILTER_LOGGED_MODELS ? LIST_OPS : 0;
        return TEXT_OPS | more | (ours ? LIST_OPS | NUMBER_OPS : 0);
    }
    struct str name = str_from(filter_field_name(of, key->field));
    const struct filter_attr *attr = filter_attr_find(of, key->entity, name, 0);
    ASSERT(attr != NULL);
    more |= (attr->flags & FILTER_ATTR_IN) != 0 ? 1u << FILTER_IN : 0;
    more |= (attr->flags & FILTER_ATTR_NOT_IN) != 0 ? 1u << FILTER_NOT_IN : 0;
    return TEXT_OPS | more | (ours && key->entity == FILTER_ATTRIBUTE ? LIST_OPS : 0);
}

static enum err_code
check_op(const struct parser *parser, const struct filter_clause *clause, size_t at)
{
    unsigned ops = ops_of(parser->of, &clause->key);
    if ((ops >> clause->op & 1u) != 0) {
        return ERR_OK;
    }
    AUTO_STRBUF struct strbuf names = STRBUF_INIT(ERR_MSG_SIZE);
    for (size_t i = 0; i < FILTER_OP_NR; i++) {
        if ((ops >> i & 1u) != 0) {
            strbuf_addf(&names, "%s%s", names.len > 0 ? ", " : "", op_names[i]);
        }
    }
    const char *of = clause->key.name != NULL
                         ? filter_entity_name(clause->key.entity)
                         : filter_field_name(parser->of, clause->key.field);
    return filter_bad(&parser->lexer, at, "%s cannot be used with %s (%s)",
                      op_names[clause->op], of, strbuf_cstr(&names));
}

static bool has_upper(struct str text)
{
    for (size_t i = 0; i < text.len; i++) {
        if (text.ptr[i] >= 'A' && text.ptr[i] <= 'Z') {
            return true;
        }
    }
    return false;
}

/* ( 'a', 'b' ) */
static enum err_code read_list(struct parser *parser, struct filter_clause *clause)
{
    if (parser->token.kind != FILTER_TOKEN_LPAREN) {
        return expected(parser, "a list, such as ('a', 'b')");
    }
    enum err_code code = ERR_OK;
    bool first = true;
    bool lower = clause->key.field == FIELD_RUN_ID && parser->of != FILTER_WINNOW;
    do {
        code = advance(parser);
        if (code == ERR_OK && parser->token.kind == FILTER_TOKEN_RPAREN && !first) {
            break; /* a comma behind the last one, as Python prints tuples */
        }
        first = false;
        if (code != ERR_OK || parser->token.kind != FILTER_TOKEN_TEXT) {
            return code != ERR_OK ? code : expected(parser, "a quoted string");
        }
        if (!lower || !has_upper(parser->token.text)) {
            vec_push(&clause->list, filter_token_text(&parser->token));
        }
        code = advance(parser);
    } while (code == ERR_OK && parser->token.kind == FILTER_TOKEN_COMMA);
    if (code != ERR_OK) {
        return code;
    }
    return parser->token.kind == FILTER_TOKEN_RPAREN ? advance(parser)
                                                     : expected(parser, "',' or ')'");
}

/* Behind a key whose values are numbers. */
static enum err_code read_number(struct parser *parser, struct filter_clause *clause)
{
    const struct filter_token *token = &parser->token;
    const struct filter_key *key = &clause->key;
    if (token->kind == FILTER_TOKEN_TEXT && key->field == FIELD_VERSION_NUMBER
        && num_parse_f64(token->text, &clause->number) == ERR_OK) {
        return advance(parser);
    }
    if (token->kind != FILTER_TOKEN_NUMBER) {
        return expected(parser, "a number");
    }
    clause->number = token->number;
    return advance(parser);
}

static enum err_code read_text(struct parser *parser, struct filter_clause *clause)
{
    const struct filter_token *token = &parser->token;
    bool named = clause->key.name != NULL;
    bool takes_number =
        parser->of == FILTER_WINNOW && named && (NUMBER_OPS >> clause->op & 1u) != 0;
    if (takes_number && token->kind == FILTER_TOKEN_NUMBER) {
        clause->number = token->number;
        return advance(parser);
    }
    if (token->kind != FILTER_TOKEN_TEXT) {
        return expected(parser, takes_number ? "a number or a quoted string"
                                             : "a quoted string");
    }
    if ((TEXT_OPS >> clause->op & 1u) == 0) {
        return filter_bad(&parser->lexer, token->at,
                          "%s compares numbers: expected one without quotes",
                          op_names[clause->op]);
    }
    bool pattern = clause->op == FILTER_LIKE || clause->op == FILTER_ILIKE;
    if (pattern && token->text.len > FILTER_PATTERN_BYTES_MAX) {
        return filter_bad(&parser->lexer, token->at, "a pattern of more than %d bytes",
                          FILTER_PATTERN_BYTES_MAX);
    }
    clause->text = filter_token_text(token);
    return advance(parser);
}

static enum err_code read_clause(struct parser *parser, struct filter_clause *clause)
{
    enum err_code code =
        read_key(parser, FILTER_ATTR_WHERE, &clause->key,
                 parser->of == FILTER_WINNOW ? &clause->if_unknown : NULL);
    if (code != ERR_OK) {
        return code;
    }
    size_t at = parser->token.at;
    code = read_op(parser, &clause->op);
    if (code == ERR_OK) {
        code = check_op(parser, clause, at);
    }
    if (code != ERR_OK || (NULL_OPS >> clause->op & 1u) != 0) {
        return code;
    }
    if ((LIST_OPS >> clause->op & 1u) != 0) {
        return read_list(parser, clause);
    }
    bool number = clause->key.entity == FILTER_METRIC
                  || filter_field_is_number(clause->key.field);
    return number ? read_number(parser, clause) : read_text(parser, clause);
}

enum err_code
filter_parse(enum filter_of of, struct str text, struct filter *out, struct err *err)
{
    struct parser parser;
    struct filter filter = { .clauses = {} };
    enum err_code code = begin(&parser, of, "filter", text, err);
    bool more = code == ERR_OK && parser.token.kind != FILTER_TOKEN_END;
    while (more) {
        if (filter.clauses.len == FILTER_CLAUSES_MAX) {
            code = err_set(err, ERR_TOOBIG, "filter: more than %d conditions",
                           FILTER_CLAUSES_MAX);
            break;
        }
        struct filter_clause clause = { .number = 0 };
        code = read_clause(&parser, &clause);
        vec_push(&filter.clauses, clause);
        more = code == ERR_OK && parser.token.kind != FILTER_TOKEN_END;
        if (more) {
            code = take(&parser, "and", "AND");
            more = code == ERR_OK;
        }
    }
    if (code != ERR_OK) {
        filter_fini(&filter);
        return code;
    }
    *out = filter;
    return ERR_OK;
}

/* ---- order ---- */

static bool key_eq(const struct filter_key *a, const struct filter_key *b)
{
    if (a->entity != b->entity || a->field != b->field) {
        return false;
    }
    return str_eq(str_from(a->name), str_from(b->name));
}

/* Whether it may stand in the order: once, and not a dataset's. */
static enum err_code check_order(const struct parser *parser,
                                 const struct filter_order *order,
                                 const struct filter_key *key,
                                 size_t at)
{
    bool runs = parser->of == FILTER_RUNS || parser->of == FILTER_WINNOW;
    if (key->entity == FILTER_DATASET || (!runs && key->entity != FILTER_ATTRIBUTE)) {
        return filter_bad(&parser->lexer, at, "cannot order by %s",
                          filter_entity_name(key->entity));
    }
    if (order->keys.len == FILTER_ORDER_KEYS_MAX) {
        return filter_bad(&parser->lexer, at, "more than %d keys",
                          FILTER_ORDER_KEYS_MAX);
    }
    for (size_t i = 0; i < order->keys.len; i++) {
        if (key_eq(&order->keys.ptr[i].key, key)) {
            return filter_bad(&parser->lexer, at, "the same key twice");
        }
    }
    return ERR_OK;
}

enum err_code filter_order_parse(enum filter_of of,
                                 struct str text,
                                 struct filter_order *order,
                                 struct err *err)
{
    struct parser parser;
    enum err_code code = begin(&parser, of, "order_by", text, err);
    while (code == ERR_OK) {
        struct filter_order_key item = { .descending = false };
        size_t at = parser.token.at;
        code = read_key(&parser, FILTER_ATTR_ORDER, &item.key, NULL);
        if (code == ERR_OK) {
            code = check_order(&parser, order, &item.key, at);
        }
        if (code == ERR_OK
            && (is_keyword(&parser.token, "asc")
                || is_keyword(&parser.token, "desc"))) {
            item.descending = is_keyword(&parser.token, "desc");
            code = advance(&parser);
        }
        if (code != ERR_OK) {
            key_fini(&item.key);
            break;
        }
        vec_push(&order->keys, item);
        if (parser.token.kind == FILTER_TOKEN_END) {
            return ERR_OK;
        }
        code = parser.token.kind == FILTER_TOKEN_COMMA
                   ? advance(&parser)
                   : expected(&parser, "ASC, DESC or ','");
    }
    return code;
}

/* ---- text ---- */

static void print_quoted(const char *text, char quote, struct strbuf *out)
{
    strbuf_addc(out, quote);
    for (const char *at = text; *at != '\0'; at++) {
        strbuf_addc(out, *at);
        if (*at == quote) {
            strbuf_addc(out, quote);
        }
    }
    strbuf_addc(out, quote);
}

static void
print_key(enum filter_of of, const struct filter_key *key, struct strbuf *out)
{
    strbuf_addf(out, "%s.", filter_entity_name(key->entity));
    if (key->name != NULL) {
        print_quoted(key->name, '`', out);
    } else {
        strbuf_adds(out, filter_field_name(of, key->field));
    }
}

static void print_list(const struct filter_clause *clause, struct strbuf *out)
{
    for (size_t i = 0; i < clause->list.len; i++) {
        strbuf_adds(out, i == 0 ? "(" : ", ");
        print_quoted(clause->list.ptr[i], '\'', out);
    }
    /* Of a list of which nothing is left: no run has such an id. */
    strbuf_adds(out, clause->list.len == 0 ? "('A')" : ")");
}

void filter_print(enum filter_of of, const struct filter *filter, struct strbuf *out)
{
    for (size_t i = 0; i < filter->clauses.len; i++) {
        const struct filter_clause *clause = &filter->clauses.ptr[i];
        strbuf_adds(out, i == 0 ? "" : " AND ");
        print_key(of, &clause->key, out);
        strbuf_addf(out, " %s", op_names[clause->op]);
        if ((NULL_OPS >> clause->op & 1u) != 0) {
            continue;
        }
        strbuf_addc(out, ' ');
        if ((LIST_OPS >> clause->op & 1u) != 0) {
            print_list(clause, out);
        } else if (clause->text != NULL) {
            print_quoted(clause->text, '\'', out);
        } else {
            char number[NUM_TEXT_SIZE];
            bool infinite = clause->number > 1.7976931348623157e308
                            || clause->number < -1.7976931348623157e308;
            num_format_f64(clause->number, number);
            strbuf_adds(out, !infinite            ? number
                             : clause->number > 0 ? "1e999"
                                                  : "-1e999");
        }
    }
}

void filter_order_print(enum filter_of of,
                        const struct filter_order *order,
                        struct strbuf *out)
{
    for (size_t i = 0; i < order->keys.len; i++) {
        strbuf_adds(out, i == 0 ? "" : ", ");
        print_key(of, &order->keys.ptr[i].key, out);
        strbuf_adds(out, order->keys.ptr[i].descending ? " DESC" : "");
    }
}
