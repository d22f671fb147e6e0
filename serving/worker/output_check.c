/* SPDX-License-Identifier: Apache-2.0 */
/* output_check.c – compares a line with the signature's outputs, and with other lines.
 */
#include "serving/worker/internal.h"

#include <math.h>
#include <strings.h>

#include "base/json_view.h"
#include "base/minmax.h"

/* ---- the signature ---- */

static bool is_one_of(struct str text, const char *words)
{
    struct str rest = str_from(words);
    struct str word;
    while (str_split_next(&rest, ' ', &word)) {
        if (word.len == text.len && strncasecmp(word.ptr, text.ptr, text.len) == 0) {
            return true;
        }
    }
    return false;
}

static bool value_fits(const struct field *field, struct str text)
{
    double x = 0;
    if (text.len >= 2 && text.ptr[0] == '"') {
        text = str_sub(text, 1, text.len - 2);
    }
    if (text.len == 0 || is_one_of(text, "null none na nan -nan")) {
        return true;
    }
    switch (field->type) {
    case FIELD_BOOLEAN:
        return is_one_of(text, "true false t f yes no 0 1");
    case FIELD_INTEGER:
        return num_parse_f64_ext(text, &x) == ERR_OK && floor(x) == x;
    case FIELD_REAL:
        return num_parse_f64_ext(text, &x) != ERR_INVALID;
    case FIELD_ARRAY:
        return text.ptr[0] == '[';
    case FIELD_OBJECT:
    case FIELD_MAP:
        return text.ptr[0] == '{';
    case FIELD_ANY:
    case FIELD_STRING:
    case FIELD_BINARY:
    case FIELD_DATETIME:
    case FIELD_TYPE_NR:
        break;
    }
    return true;
}

static size_t outputs_len(const struct signature *outputs)
{
    return outputs->columns_len + outputs->tensors_len;
}

static const struct field *field_at(const struct signature *outputs, size_t i)
{
    return outputs->columns_len > 0 ? &outputs->columns[i] : &outputs->tensors[i].field;
}

static bool output_at_fits(const struct signature *outputs, size_t i, struct str text)
{
    if (outputs->tensors_len == 0 || outputs->tensors[i].rank < 2) {
        return value_fits(field_at(outputs, i), text);
    }
    /* Its values, in any nesting and with any usual separator. */
    for (size_t from = 0, at = 0; at <= text.len; at++) {
        if (at == text.len || strchr("[],; \t", text.ptr[at]) != NULL) {
            if (!value_fits(field_at(outputs, i), str_sub(text, from, at - from))) {
                return false;
            }
            from = at + 1;
        }
    }
    return true;
}

static bool object_fits(const struct signature *outputs, struct str object)
{
    AUTO_STRBUF struct strbuf name = STRBUF_INIT(object.len);
    size_t found = 0;
    for (size_t i = 0; i < outputs_len(outputs); i++) {
        const struct field *field = field_at(outputs, i);
        struct json_items items = json_items(object);
        struct str key;
        struct str value;
        bool has = false;
        while (!has && field->name != NULL && json_items_next(&items, &key, &value)) {
            has = str_eq_c(json_view_string(key, &name), field->name);
        }
        if (has ? !output_at_fits(outputs, i, value) : field->required) {
            return false;
        }
        found += has;
    }
    return found > 0;
}

static bool array_fits(const struct signature *outputs, struct str array)
{
    struct str item;
    size_t len = 0;
    for (struct json_items items = json_items(array);
         json_items_next(&items, NULL, &item); len++) {
        if (len == outputs_len(outputs) || !output_at_fits(outputs, len, item)) {
            return false;
        }
    }
    return len == outputs_len(outputs);
}

static bool cells_fit(const struct signature *outputs, struct str line, char separator)
{
    struct str cell;
    size_t len = 0;
    for (; str_split_next(&line, separator, &cell); len++) {
        if (len == outputs_len(outputs)
            || !output_at_fits(outputs, len, str_trim(cell))) {
            return false;
        }
    }
    return len == outputs_len(outputs);
}

bool output_fits(const struct signature *outputs, struct str line)
{
    struct str json;
    line = str_trim(line);
    if (outputs_len(outputs) == 0 || str_eq_c(line, "null")
        || (outputs_len(outputs) == 1 && output_at_fits(outputs, 0, line))) {
        return true;
    }
    if (json_view_check(line, &json, NULL) == ERR_OK) {
        return (json.ptr[0] == '{' && object_fits(outputs, json))
               || (json.ptr[0] == '[' && array_fits(outputs, json));
    }
    for (const char *separator = ",;\t "; *separator != '\0'; separator++) {
        if (cells_fit(outputs, line, *separator)) {
            return true;
        }
    }
    return false;
}

/* ---- other lines ---- */

static enum line_shape shape_of(struct str line, bool is_json)
{
    if (line.len == 0) {
        return LINE_EMPTY;
    }
    if (!is_json) {
        return str_chr(line, ' ') < line.len ? LINE_SENTENCE : LINE_WORD;
    }
    return line.ptr[0] == '{'   ? LINE_OBJECT
           : line.ptr[0] == '"' ? LINE_STRING
           : line.ptr[0] == '[' ? LINE_ARRAY
                                : LINE_SCALAR;
}

void line_shapes_add(struct line_shapes *shapes, struct str line, bool is_json)
{
    enum line_shape shape = shape_of(line, is_json);
    size_t len = MIN_OF(line.len, LINE_QUOTE_BYTES);
    shapes->of[shape].count++;
    shapes->of[shape].len = len;
    memcpy(shapes->of[shape].latest, line.ptr, len);
}

bool line_shapes_is_message(const struct line_shapes *shapes,
                            struct str line,
                            bool is_json)
{
    enum line_shape shape = shape_of(line, is_json);
    for (size_t i = 0; i <= shape; i++) {
        if (shapes->of[i].count > 0) {
            return false;
        }
    }
    return shape <= LINE_EMPTY;
}

struct str line_shapes_oddest(const struct line_shapes *shapes)
{
    size_t best = 0;
    for (size_t i = 1; i < LINE_SHAPE_NR; i++) {
        uint64_t count = shapes->of[i].count;
        if (count > 0
            && (shapes->of[best].count == 0 || count < shapes->of[best].count)) {
            best = i;
        }
    }
    return str_from_n(shapes->of[best].latest, shapes->of[best].len);
}
