/* SPDX-License-Identifier: Apache-2.0 */
/* cell.c – converts cells to the type of their column.
 *
 * It accepts what MLflow accepts as a number, boolean or datetime, except where
 * MLflow would silently change the value: 1.5 or 2^40 in a 32-bit integer column
 * is rejected, and "no" is false. Plain numbers, the common case, are copied
 * unchanged. */
#include "serving/model/model.h"

#include <float.h>
#include <math.h>
#include <strings.h>

#include "base/json_view.h"
#include "base/minmax.h"

/* A number of up to this many characters, without exponent, fits into 32 bits. */
#define PLAIN_BYTES_MAX 38u
/* Integers are nanoseconds since 1970. Smaller ones, within four months of that, are
 * far more likely to be years, days, seconds, milliseconds or microseconds. */
#define EPOCH_NS_MIN INT64_C(10000000000000000)

/* ---- errors ---- */

static const char *kind_text(struct str value)
{
    switch (json_view_kind(value)) {
    case JSON_VIEW_OBJECT:
        return "an object";
    case JSON_VIEW_ARRAY:
        return "a list";
    case JSON_VIEW_STRING:
        return "a string";
    case JSON_VIEW_NUMBER:
    case JSON_VIEW_INFINITY:
        return "a number";
    case JSON_VIEW_BOOL:
        return "a boolean";
    case JSON_VIEW_NULL:
    case JSON_VIEW_NAN:
        return "nothing";
    case JSON_VIEW_KIND_NR:
        break;
    }
    UNREACHABLE();
}

static const char *wanted_text(const struct field *field)
{
    switch (field->type) {
    case FIELD_BOOLEAN:
        return "true or false";
    case FIELD_INTEGER:
        return "an integer";
    case FIELD_REAL:
        return "a number";
    case FIELD_STRING:
        return "a string";
    case FIELD_BINARY:
        return "base64";
    case FIELD_DATETIME:
        return "a datetime such as 2026-01-02T03:04:05";
    case FIELD_ARRAY:
        return "a list";
    case FIELD_OBJECT:
    case FIELD_MAP:
        return "an object";
    case FIELD_ANY:
    case FIELD_TYPE_NR:
        break;
    }
    UNREACHABLE();
}

static enum err_code misfit(const struct field *field, const char *got, struct err *err)
{
    return err_set(err, ERR_USAGE, "%s where %s is expected", got, wanted_text(field));
}

static enum err_code too_large(const struct field *field, struct err *err)
{
    return err_set(err, ERR_USAGE, "a number that %s%u bits cannot hold",
                   field->is_unsigned ? "unsigned " : "", field->bits);
}

/* ---- numbers ---- */

/* As JSON writes it, without an exponent. */
static bool is_plain(struct str text)
{
    size_t at = text.len > 0 && text.ptr[0] == '-' ? 1 : 0;
    size_t begin = at;
    size_t dot = 0;
    for (; at < text.len; at++) {
        char c = text.ptr[at];
        if (c == '.' && dot == 0 && at > begin) {
            dot = at;
        } else if (c < '0' || c > '9') {
            return false;
        }
    }
    bool zeros = text.len > begin + 1 && text.ptr[begin] == '0' && dot != begin + 1;
    return text.len > begin && dot + 1 != text.len && !zeros;
}

static double real_max(unsigned bits)
{
    return bits == 16 ? 65504.0 : bits == 32 ? (double)FLT_MAX : DBL_MAX;
}

static void add_real(double value, struct strbuf *out)
{
    char text[NUM_TEXT_SIZE];
    if (isnan(value)) {
        strbuf_adds(out, "null");
    } else if (isinf(value)) {
        strbuf_adds(out, value < 0 ? "-" : "");
        strbuf_add_str(out, CELL_INFINITY);
    } else {
        strbuf_add(out, text, num_format_f64(value, text));
    }
}

/* text: a JSON number, or another common spelling of one. */
static enum err_code add_real_text(const struct field *field,
                                   struct str text,
                                   struct strbuf *out,
                                   struct err *err)
{
    if (text.len <= PLAIN_BYTES_MAX && field->bits >= 32 && is_plain(text)) {
        strbuf_add_str(out, text);
        return ERR_OK;
    }
    double value = 0;
    enum err_code code = num_parse_f64_ext(str_trim(text), &value);
    if (code == ERR_TOOBIG
        || (isfinite(value) && fabs(value) > real_max(field->bits))) {
        return too_large(field, err);
    }
    if (code != ERR_OK) {
        return misfit(field, "a string", err);
    }
    add_real(value, out);
    return ERR_OK;
}

static bool integer_fits(const struct field *field, int64_t value)
{
    if (field->is_unsigned) {
        return value >= 0 && (field->bits == 64 || value >> field->bits == 0);
    }
    int64_t half =
        field->bits == 64 ? INT64_MAX : (INT64_C(1) << (field->bits - 1)) - 1;
    return value <= half && value >= -half - 1;
}

static enum err_code add_integer_text(const struct field *field,
                                      struct str text,
                                      struct strbuf *out,
                                      struct err *err)
{
    char digits[NUM_TEXT_SIZE];
    int64_t value = 0;
    uint64_t large = 0;
    text = str_trim(text);
    enum err_code code = num_parse_i64(text, &value);
    if (code == ERR_TOOBIG && field->is_unsigned && field->bits == 64
        && num_parse_u64(text, &large) == ERR_OK) {
        strbuf_add_str(out, text);
        return ERR_OK;
    }
    if (code == ERR_INVALID) {
        double real = 0; /* 5.0 and 1e3 are whole too */
        code = num_parse_f64(text, &real);
        if (code == ERR_INVALID) {
            return misfit(field, "a string", err);
        }
        if (code == ERR_OK && fabs(real) >= 0x1p53 && fabs(real) < 0x1p63
            && field->bits == 64) {
            return misfit(field, "a rounded floating-point number", err);
        }
        code = code == ERR_OK ? i64_from_f64(real, &value) : code;
        if (code == ERR_INVALID) {
            return misfit(field, "a number with a fraction", err);
        }
    }
    if (code != ERR_OK || !integer_fits(field, value)) {
        return too_large(field, err);
    }
    strbuf_add(out, digits, num_format_i64(value, digits));
    return ERR_OK;
}

/* ---- other scalars ---- */

static enum err_code add_boolean_text(const struct field *field,
                                      struct str text,
                                      struct strbuf *out,
                                      struct err *err)
{
    static const char *const words[] = { "true",  "yes", "on",  "1", "1.0", "t", "y",
                                         "false", "no",  "off", "0", "0.0", "f", "n" };
    text = str_trim(text);
    for (size_t i = 0; i < ARRAY_LEN(words); i++) {
        if (text.len == strlen(words[i])
            && strncasecmp(text.ptr, words[i], text.len) == 0) {
            strbuf_adds(out, i < ARRAY_LEN(words) / 2 ? "true" : "false");
            return ERR_OK;
        }
    }
    return misfit(field, "an invalid value", err);
}

static enum err_code add_datetime_text(struct cells *cells,
                                       const struct field *field,
                                       struct str text,
                                       struct strbuf *out,
                                       struct err *err)
{
    int64_t ns = 0;
    strbuf_addc(out, '"');
    if (!datetime_add_text(text, &cells->shifted, out)) {
        if (num_parse_i64(text, &ns) != ERR_OK) {
            return misfit(field, "an invalid value", err);
        }
        if (ns != 0 && ns > -EPOCH_NS_MIN && ns < EPOCH_NS_MIN) {
            return misfit(field, "a number of unknown unit", err);
        }
        datetime_add_ns(ns, out);
    }
    strbuf_addc(out, '"');
    return ERR_OK;
}

static const char base64_digits[] =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

/* Bytes as base64. */
static void add_bytes(struct str bytes, struct strbuf *out)
{
    for (size_t at = 0; at < bytes.len; at += 3) {
        uint32_t group = 0;
        size_t len = MIN_OF(bytes.len - at, 3);
        for (size_t i = 0; i < 3; i++) {
            group = group << 8 | (i < len ? (unsigned char)bytes.ptr[at + i] : 0u);
        }
        for (size_t i = 0; i < 4; i++) {
            strbuf_addc(
                out,
                (char)(i <= len ? base64_digits[group >> (18 - 6 * i) & 63u] : '='));
        }
    }
}

/* Copies base64 without the line breaks that encoders insert. */
static enum err_code add_base64_text(const struct field *field,
                                     struct str text,
                                     struct strbuf *out,
                                     struct err *err)
{
    size_t digits = 0;
    size_t padding = 0;
    strbuf_addc(out, '"');
    for (size_t i = 0; i < text.len; i++) {
        char c = text.ptr[i];
        if (c == '\n' || c == '\r') {
            continue;
        }
        if (c == '\0'
            || (c != '=' && (padding > 0 || strchr(base64_digits, c) == NULL))) {
            return misfit(field, "an invalid value", err);
        }
        padding += c == '=' ? 1u : 0u;
        digits++;
        strbuf_addc(out, c);
    }
    strbuf_addc(out, '"');
    return digits % 4 == 0 && padding <= 2 ? ERR_OK
                                           : misfit(field, "an invalid value", err);
}

/* Converts a string for a column of another type. */
static enum err_code add_scalar_text(struct cells *cells,
                                     const struct field *field,
                                     struct str text,
                                     struct strbuf *out,
                                     struct err *err)
{
    switch (field->type) {
    case FIELD_BOOLEAN:
        return add_boolean_text(field, text, out, err);
    case FIELD_INTEGER:
        return add_integer_text(field, text, out, err);
    case FIELD_REAL:
        return add_real_text(field, text, out, err);
    case FIELD_BINARY:
        return add_base64_text(field, text, out, err);
    case FIELD_DATETIME:
        return add_datetime_text(cells, field, text, out, err);
    case FIELD_ARRAY:
    case FIELD_OBJECT:
    case FIELD_MAP:
        return misfit(field, "a string", err);
    case FIELD_ANY:
    case FIELD_STRING:
    case FIELD_TYPE_NR:
        break;
    }
    UNREACHABLE();
}

/* Appends a missing value. Reals, strings and times accept one; integers and booleans
 * only if they are optional, which is how MLflow declares a column that had missing
 * values in training. */
static enum err_code add_nothing(const struct cells *cells,
                                 const struct field *field,
                                 struct strbuf *out,
                                 struct err *err)
{
    bool optional = !field->required
                    && ((cells->rules & CELL_INNER) != 0 || field->type == FIELD_INTEGER
                        || field->type == FIELD_BOOLEAN);
    if (!optional && field->type != FIELD_REAL && field->type != FIELD_STRING
        && field->type != FIELD_DATETIME && field->type != FIELD_ANY) {
        return misfit(field, "nothing", err);
    }
    strbuf_adds(out, "null");
    return ERR_OK;
}

/* ---- values of JSON ---- */

static enum err_code add_string(struct cells *cells,
                                const struct field *field,
                                struct str value,
                                struct strbuf *out,
                                struct err *err)
{
    if (field->type == FIELD_STRING) {
        strbuf_add_str(out, value);
        return ERR_OK;
    }
    struct str text = json_view_string(value, &cells->room);
    if (field->type == FIELD_BINARY && (cells->rules & CELL_TEXTS) != 0) {
        strbuf_addc(out, '"');
        add_bytes(text, out);
        strbuf_addc(out, '"');
        return ERR_OK;
    }
    if ((cells->rules & CELL_STRICT) != 0 && field->type != FIELD_DATETIME
        && field->type != FIELD_BINARY) {
        return misfit(field, "a string", err);
    }
    return add_scalar_text(cells, field, text, out, err);
}

/* Numbers and booleans. */
static enum err_code add_scalar(struct cells *cells,
                                const struct field *field,
                                struct str value,
                                struct strbuf *out,
                                struct err *err)
{
    bool truth = json_view_kind(value) == JSON_VIEW_BOOL;
    bool strict = (cells->rules & CELL_STRICT) != 0;
    bool table = (cells->rules & (CELL_STRICT | CELL_INNER)) == 0;
    if (field->type == FIELD_STRING && table) {
        const char *quote = (cells->rules & CELL_TEXTS) != 0 ? "\"" : "";
        if (truth && quote[0] != '\0') {
            value = value.ptr[0] == 't' ? STR_LIT("True") : STR_LIT("False");
        }
        strbuf_addf(out, "%s%.*s%s", quote, STR_ARG(value), quote);
        return ERR_OK;
    }
    if (field->type == FIELD_STRING || field->type == FIELD_BINARY
        || field->type == FIELD_ARRAY || field->type == FIELD_OBJECT
        || field->type == FIELD_MAP || (truth && field->type == FIELD_DATETIME)
        || (strict && truth != (field->type == FIELD_BOOLEAN))) {
        return misfit(field, kind_text(value), err);
    }
    if (truth && field->type != FIELD_BOOLEAN) {
        value = value.ptr[0] == 't' ? STR_LIT("1") : STR_LIT("0");
    }
    return add_scalar_text(cells, field, value, out, err);
}

/* NOLINTBEGIN(misc-no-recursion): as deep as JSON may be */

static enum err_code add_items(struct cells *cells,
                               const struct field *field,
                               struct str value,
                               struct strbuf *out,
                               struct err *err)
{
    struct json_items items = json_items(value);
    struct str key = { .len = 0 };
    struct str item = { .len = 0 };
    const char *comma = "";
    strbuf_addc(out, value.ptr[0]);
    while (json_items_next(&items, &key, &item)) {
        strbuf_adds(out, comma);
        comma = ",";
        if (field->type == FIELD_MAP) {
            strbuf_add_str(out, key);
            strbuf_addc(out, ':');
        }
        enum err_code code = cell_add_json(cells, field->parts, item, out, err);
        if (code != ERR_OK) {
            return code;
        }
    }
    strbuf_addc(out, value.ptr[value.len - 1]);
    return ERR_OK;
}

static size_t find_part(const struct field *field, struct str name)
{
    size_t at = 0;
    while (at < field->parts_len && !str_eq_c(name, field->parts[at].name)) {
        at++;
    }
    return at;
}

static enum err_code check_parts(struct cells *cells,
                                 const struct field *field,
                                 struct str value,
                                 struct err *err)
{
    for (size_t i = 0; i < field->parts_len; i++) {
        bool found = !field->parts[i].required;
        struct json_items items = json_items(value);
        struct str key = { .len = 0 };
        struct str item = { .len = 0 };
        while (!found && json_items_next(&items, &key, &item)) {
            found = str_eq_c(json_view_string(key, &cells->room), field->parts[i].name);
        }
        if (!found) {
            return err_set(err, ERR_USAGE, "an object without '%s'",
                           field->parts[i].name);
        }
    }
    return ERR_OK;
}

static enum err_code add_object(struct cells *cells,
                                const struct field *field,
                                struct str value,
                                struct strbuf *out,
                                struct err *err)
{
    enum err_code code = check_parts(cells, field, value, err);
    struct json_items items = json_items(value);
    struct str key = { .len = 0 };
    struct str item = { .len = 0 };
    const char *comma = "{";
    while (code == ERR_OK && json_items_next(&items, &key, &item)) {
        size_t at = find_part(field, json_view_string(key, &cells->room));
        if (at == field->parts_len) {
            return err_set(err, ERR_USAGE,
                           "an object with a field that is not in the signature");
        }
        strbuf_adds(out, comma);
        strbuf_add_str(out, key);
        strbuf_addc(out, ':');
        comma = ",";
        code = cell_add_json(cells, &field->parts[at], item, out, err);
        if (code != ERR_OK) {
            return err_wrap(err, "'%s'", field->parts[at].name);
        }
    }
    strbuf_adds(out, comma[0] == '{' ? "{}" : "}");
    return code;
}

static enum err_code add_collection(struct cells *cells,
                                    const struct field *field,
                                    struct str value,
                                    struct strbuf *out,
                                    struct err *err)
{
    bool object = value.ptr[0] == '{';
    bool fits = object ? field->type == FIELD_OBJECT || field->type == FIELD_MAP
                       : field->type == FIELD_ARRAY;
    if (!fits) {
        return misfit(field, kind_text(value), err);
    }
    unsigned rules = cells->rules;
    cells->rules |= CELL_INNER;
    enum err_code code = field->type == FIELD_OBJECT
                             ? add_object(cells, field, value, out, err)
                             : add_items(cells, field, value, out, err);
    cells->rules = rules;
    return code;
}

enum err_code cell_add_json(struct cells *cells,
                            const struct field *field,
                            struct str value,
                            struct strbuf *out,
                            struct err *err)
{
    if (field == NULL || field->type == FIELD_ANY) {
        json_view_copy(value, CELL_INFINITY, out);
        return ERR_OK;
    }
    switch (json_view_kind(value)) {
    case JSON_VIEW_OBJECT:
    case JSON_VIEW_ARRAY:
        return add_collection(cells, field, value, out, err);
    case JSON_VIEW_STRING:
        return add_string(cells, field, value, out, err);
    case JSON_VIEW_NUMBER:
    case JSON_VIEW_BOOL:
        return add_scalar(cells, field, value, out, err);
    case JSON_VIEW_NULL:
    case JSON_VIEW_NAN:
        return add_nothing(cells, field, out, err);
    case JSON_VIEW_INFINITY:
        if (field->type != FIELD_REAL) {
            return misfit(field, "infinity", err);
        }
        json_view_copy(value, CELL_INFINITY, out);
        return ERR_OK;
    case JSON_VIEW_KIND_NR:
        break;
    }
    UNREACHABLE();
}

/* NOLINTEND(misc-no-recursion) */
