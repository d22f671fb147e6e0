/* SPDX-License-Identifier: Apache-2.0 */
/* metric_json.c – finds the end of each JSON document in a file and extracts its
 * rows. */
#include "metrics/formats/internal.h"

#include "base/base.h"
#include "base/json.h"
#include "base/loose_json.h"
#include "metrics/state/state.h"

struct metric_json {
    struct metric_rows *rows; /* borrowed */
    struct strbuf text;       /* of the open document */
    size_t depth;             /* of open brackets */
    char quote;               /* the open one, or '\0' */
    bool escaped;             /* behind a backslash in it */
    size_t whole; /* so much of the text are whole items of the outermost list */
    size_t next;  /* row */
    bool told;    /* that one cannot be read */
};

/* A part of a document that is still to be looked at. */
struct part {
    const json_t *value;
    bool inner;       /* the value of a member: only its lists count */
    const char *key;  /* its number among others; or NULL */
    const char *fold; /* its name, if it is one of a fold; or NULL */
};

/* A member that is a list of numbers. */
struct json_curve {
    const char *name;
    json_t *values; /* owned */
};

/* What an object holds. */
struct members {
    bool numbers; /* beside a step */
    bool step;
    bool texts;
    bool rows;          /* a list of objects */
    const json_t *fold; /* that it belongs to; or NULL */
    VEC(struct json_curve) curves;
};

/* ---- reading --------------------------------------------------------------------- */

static json_t *parse(struct str text)
{
    static const struct json_limits limits = { 2 * METRIC_JSON_BYTES_MAX,
                                               JSON_DEPTH_MAX };
    AUTO_STRBUF struct strbuf strict = STRBUF_INIT(limits.bytes);
    json_t *document = NULL;
    if (json_parse_within(text, &limits, &document, NULL) == ERR_OK) {
        return document;
    }
    loose_json_add(text, &strict);
    return json_parse_within(strbuf_str(&strict), &limits, &document, NULL) == ERR_OK
               ? document
               : NULL;
}

/* ---- rows ------------------------------------------------------------------------ */

/* Classifies a value; numbers may be quoted. */
static enum cell_kind classify_value(const json_t *value, double *out, struct str *text)
{
    char dot = '.';
    *text = STR_LIT("");
    if (json_is_number(value)) {
        *out = json_number_value(value);
        *text = str_from_n((const char *)out, sizeof *out);
        return CELL_NUMBER;
    }
    if (json_is_string(value)) {
        *text = str_from_n(json_string_value(value), json_string_length(value));
        return cell_parse(*text, &dot, out);
    }
    return json_is_null(value) ? CELL_EMPTY : CELL_TEXT;
}

static void add_cell(struct metric_json *json, const char *name, const json_t *value)
{
    struct row_column *column = metric_rows_column(json->rows, str_from(name));
    double number = 0;
    struct str text;
    enum cell_kind is = classify_value(value, &number, &text);
    /* It matters whether an epoch is written as 1 or as 1.0. */
    AUTO_FREE char *digits =
        column != NULL && row_column_is_integer(column) && json_is_real(value)
            ? mem_printf("%.17f", number)
            : NULL;
    if (column != NULL) {
        metric_rows_cell(json->rows, column, is, number,
                         digits != NULL ? str_from(digits) : text);
    }
}

static void end_row(struct metric_json *json,
                    bool counted,
                    bool muted,
                    const struct metric_sink *sink)
{
    struct row_place place = { json->next++, counted, muted };
    metric_rows_end(json->rows, place, sink);
}

/* Whether the text is a whole number, as keys of rows are. */
static bool is_index(const char *key)
{
    return key[0] != '\0' && key[strspn(key, "0123456789")] == '\0';
}

/* The numbers of a list, or of an object that numbers them, as pandas writes columns;
 * NULL: it is neither. New reference. */
static json_t *curve_of(const json_t *value)
{
    AUTO_JSON json_t *list = json_array();
    size_t numbers = 0;
    const char *key = NULL;
    json_t *item = NULL;
    for (size_t i = 0; i < json_array_size(value); i++) {
        json_push(list, json_incref(json_array_get(value, i)));
    }
    /* It is not changed. NOLINTNEXTLINE(performance-no-int-to-ptr) */
    json_object_foreach((json_t *)(uintptr_t)value, key, item)
    {
        if (!is_index(key)) {
            return NULL;
        }
        json_push(list, json_incref(item));
    }
    for (size_t i = 0; i < json_array_size(list); i++) {
        double number = 0;
        struct str text;
        enum cell_kind is = classify_value(json_array_get(list, i), &number, &text);
        if (is != CELL_NUMBER && is != CELL_EMPTY) {
            return NULL;
        }
        numbers += is == CELL_NUMBER;
    }
    return numbers > 0 ? mem_take(&list) : NULL;
}

/* What a program was started with is no result of it. */
static bool is_config(const char *name)
{
    static const char *const words[] = { "config", "params", "hparams", "args" };
    return text_is_one_of(name, words, ARRAY_LEN(words));
}

static struct members look_at(const json_t *object)
{
    struct members members = {};
    const char *name = NULL;
    json_t *value = NULL;
    /* It is not changed. NOLINTNEXTLINE(performance-no-int-to-ptr) */
    json_object_foreach((json_t *)(uintptr_t)object, name, value)
    {
        bool step = metric_is_step(str_from(name));
        double number = 0;
        struct str text;
        enum cell_kind is = classify_value(value, &number, &text);
        members.step |= is == CELL_NUMBER && step;
        members.numbers |= (is == CELL_NUMBER || is == CELL_EMPTY) && !step;
        members.texts |= is == CELL_TEXT && json_is_string(value);
        members.rows |= json_is_object(json_array_get(value, 0));
        members.fold = metric_rows_is_fold(str_from(name)) ? value : members.fold;
        json_t *curve = is_config(name) ? NULL : curve_of(value);
        if (curve != NULL) {
            vec_push(&members.curves, ((struct json_curve){ name, curve }));
        }
    }
    return members;
}

static void members_fini(struct members *members)
{
    for (size_t i = 0; i < members->curves.len; i++) {
        json_decref(members->curves.ptr[i].values);
    }
    vec_fini(&members->curves);
}

static void add_curves(struct metric_json *json,
                       const struct members *members,
                       const json_t *fold,
                       bool muted,
                       const struct metric_sink *sink)
{
    for (size_t i = 0, left = members->curves.len; left > 0; i++) {
        left = 0;
        for (size_t c = 0; c < members->curves.len; c++) {
            const struct json_curve *curve = &members->curves.ptr[c];
            if (i < json_array_size(curve->values)) {
                add_cell(json, curve->name, json_array_get(curve->values, i));
                left++;
            }
        }
        if (left > 0 && fold != NULL) {
            add_cell(json, "fold", fold);
        }
        if (left > 0) {
            end_row(json, true, muted, sink);
        }
    }
}

/* Adds the object's scalar fields. With `beside` (next to a list of rows), omits
 * steps. */
static void add_scalars(struct metric_json *json,
                        struct part part,
                        bool beside,
                        bool muted,
                        const struct metric_sink *sink)
{
    const char *name = NULL;
    json_t *value = NULL;
    /* It is not changed. NOLINTNEXTLINE(performance-no-int-to-ptr) */
    json_object_foreach((json_t *)(uintptr_t)part.value, name, value)
    {
        if (!json_is_array(value) && !json_is_object(value)
            && !(beside && metric_is_step(str_from(name)))) {
            add_cell(json, name, value);
        }
    }
    if (part.key != NULL || part.fold != NULL) {
        AUTO_JSON json_t *key = json_string(part.key != NULL ? part.key : part.fold);
        add_cell(json, part.key != NULL ? "epoch" : "fold", key);
    }
    end_row(json, false, muted, sink);
}

/* Whether it is a row by itself, whose members are of no interest. */
static bool add_object(struct metric_json *json,
                       struct part part,
                       bool muted,
                       const struct metric_sink *sink)
{
    struct members members = look_at(part.value);
    bool row = members.step && members.numbers && !members.rows;
    if (!row && members.curves.len > 0) {
        AUTO_JSON json_t *fold = part.fold != NULL ? json_string(part.fold) : NULL;
        add_curves(json, &members, fold != NULL ? fold : members.fold, muted, sink);
    }
    if ((members.numbers || (members.step && members.texts)) && !part.inner) {
        bool beside = members.rows || members.curves.len > 0;
        add_scalars(json, part, beside && !row, muted, sink);
    }
    members_fini(&members);
    return row;
}

static void add_document(struct metric_json *json,
                         const json_t *document,
                         bool muted,
                         const struct metric_sink *sink)
{
    VEC(struct part) parts = {};
    vec_push(&parts, ((struct part){ .value = document }));
    for (size_t at = 0; at < parts.len; at++) {
        struct part part = parts.ptr[at];
        const char *name = NULL;
        json_t *value = NULL;
        for (size_t i = 0; i < json_array_size(part.value); i++) {
            vec_push(&parts, ((struct part){ .value = json_array_get(part.value, i) }));
        }
        if (!json_is_object(part.value) || add_object(json, part, muted, sink)) {
            continue;
        }
        /* It is not changed. NOLINTNEXTLINE(performance-no-int-to-ptr) */
        json_object_foreach((json_t *)(uintptr_t)part.value, name, value)
        {
            bool row = json_is_object(value) && is_index(name);
            bool fold = json_is_object(value) && fold_of_path(name, "") != 0;
            if (!is_config(name) && (json_is_object(value) || json_is_array(value))) {
                struct part inner = { value, !row && !fold, row ? name : NULL,
                                      fold ? name : NULL };
                vec_push(&parts, inner);
            }
        }
    }
    vec_fini(&parts);
}

/* ---- documents ------------------------------------------------------------------- */

bool metric_json_takes(const struct metric_json *json, struct str line)
{
    if (json->depth > 0 || line.len == 0) {
        return json->depth > 0;
    }
    struct str rest = str_trim(str_sub(line, 1, line.len));
    char next = (char)(rest.len > 0 ? rest.ptr[0] : '\0');
    return line.ptr[0] == '{' ? next == '\0' || strchr("\"'}", next) != NULL
                              : line.ptr[0] == '[' && (next == '\0' || next == '{');
}

/* Follows the brackets up to the end of the text or document; where it got to. */
static size_t follow_brackets(struct metric_json *json, size_t at)
{
    for (; at < json->text.len; at++) {
        char c = json->text.ptr[at];
        if (json->quote != '\0') {
            if (c == json->quote && !json->escaped) {
                json->quote = '\0';
            }
            json->escaped = !json->escaped && c == '\\';
            continue;
        }
        if (c == '"' || c == '\'') {
            json->quote = c;
        }
        json->depth += c == '{' || c == '[';
        if ((c == '}' || c == ']') && json->depth > 0) {
            json->depth--;
            json->whole = json->depth == 1 ? at + 1 : json->whole;
            if (json->depth == 0) {
                return at + 1;
            }
        }
    }
    return at;
}

static bool read_document(struct metric_json *json,
                          struct str text,
                          bool muted,
                          const struct metric_sink *sink)
{
    AUTO_JSON json_t *document = parse(text);
    if (document != NULL) {
        add_document(json, document, muted, sink);
    } else if (str_chr(text, '\n') + 1 < text.len && sink->file != NULL
               && !json->told) {
        json->told = true;
        metric_names_remark(sink->names, mem_printf("%s: invalid JSON", sink->file));
    }
    return document != NULL;
}

static void text_reset(struct metric_json *json)
{
    strbuf_reset(&json->text);
    json->depth = 0;
    json->whole = 0;
    json->quote = '\0';
    json->escaped = false;
}

bool metric_json_line(struct metric_json *json,
                      struct str line,
                      bool muted,
                      const struct metric_sink *sink)
{
    size_t at = json->text.len;
    bool alone = at == 0;
    bool good = true;
    strbuf_add_str(&json->text, line);
    strbuf_addc(&json->text, '\n');
    if (json->text.toobig) {
        text_reset(json);
        return true;
    }
    at = follow_brackets(json, at);
    while (json->depth == 0 && at > 0) { /* several may stand on a line */
        good =
            read_document(json, str_sub(strbuf_str(&json->text), 0, at), muted, sink);
        strbuf_consume(&json->text, at);
        json->whole = 0;
        at = str_chr(strbuf_str(&json->text), '{');
        strbuf_consume(&json->text, at);
        at = json->text.len > 0 ? follow_brackets(json, 0) : 0;
    }
    return good || !alone;
}

void metric_json_rewind(struct metric_json *json)
{
    text_reset(json);
    json->next = 0;
}

void metric_json_finish(struct metric_json *json, const struct metric_sink *sink)
{
    if (json->whole > 0 && json->text.ptr[0] == '[') {
        strbuf_truncate(&json->text, json->whole);
        strbuf_addc(&json->text, ']');
        read_document(json, strbuf_str(&json->text), false, sink);
    }
    text_reset(json);
}

/* ---- creation and destruction ---- */

struct metric_json *metric_json_create(struct metric_rows *rows)
{
    struct metric_json *json = mem_alloc(sizeof *json);
    json->rows = rows;
    strbuf_init(&json->text, METRIC_JSON_BYTES_MAX);
    return json;
}

void metric_json_destroy(struct metric_json *json)
{
    if (json != NULL) {
        strbuf_fini(&json->text);
        mem_free(json);
    }
}
