/* SPDX-License-Identifier: Apache-2.0 */
/* column.c – infers a column's type and decimal mark, and converts its cells.
 *
 * Numbers are rewritten as text and never pass through a double, so that no digit of a
 * long id is lost. */
#include "core/table/table.h"

#include <math.h>

#include "base/ascii.h"

/* Characters of a value or name in a message. */
#define SHOWN_CHARS 24
/* A plus sign before this many digits marks a telephone number. */
#define PHONE_DIGITS_MIN 8
/* Larger integers can differ although they are the same double. */
#define EXACT_INTEGER_MAX 9007199254740992.0

/* ---- cells ---- */

static bool has(struct str text, char c)
{
    return str_chr(text, c) < text.len;
}

/* The spellings that pandas reads as missing, and German Excel's #N/A. */
static bool is_na_word(struct str text)
{
    static const char *const words[] = { "NA",   "NaN",  "nan", "null", "NULL",
                                         "None", "N/A",  "n/a", "#N/A", "<NA>",
                                         "-nan", "-NaN", "#NA", "#NV" };
    for (size_t i = 0; i < ARRAY_LEN(words) && text.len > 0; i++) {
        if (text.ptr[0] == words[i][0] && str_eq_c(text, words[i])) {
            return true;
        }
    }
    return false;
}

static bool is_infinity(struct str text)
{
    double value = 0;
    return text.len > 0 && ascii_is_letter(text.ptr[text.len - 1])
           && num_parse_f64_ext(text, &value) == ERR_OK && isinf(value);
}

/* Whether a valid number is more likely a postal code, a telephone number or an IP
 * address. */
static bool is_code(struct str text)
{
    size_t digits = 0;
    size_t dots = 0;
    size_t spaces = 0;
    for (size_t i = 0; i < text.len; i++) {
        digits += ascii_is_digit(text.ptr[i]);
        dots += text.ptr[i] == '.';
        spaces += text.ptr[i] == ' ';
    }
    return (digits == text.len && digits > 1 && text.ptr[0] == '0')
           || (digits + 1 == text.len && digits >= PHONE_DIGITS_MIN
               && text.ptr[0] == '+')
           || (digits + dots == text.len && dots == 3)
           || (digits + spaces == text.len && spaces > 0);
}

/* The decimal marks with which a text is a number. */
struct readings {
    bool point;
    bool comma;
};

static struct readings readings_of(struct str text)
{
    char number[NUMBER_TEXT_SIZE];
    size_t dot = str_chr(text, '.');
    bool json = number_is_json(text);
    if (json && dot + 4 != text.len) { /* its point cannot separate thousands */
        return (struct readings){ .point = true, .comma = dot == text.len };
    }
    return (struct readings){ .point = json || number_to_json(text, '.', number) > 0,
                              .comma = number_to_json(text, ',', number) > 0 };
}

/* ---- the sample ---- */

static bool
observe_number(struct column_sample *sample, char decimal, struct str text, bool quoted)
{
    struct readings can = readings_of(text);
    if (!(can.point && decimal != ',') && !(can.comma && decimal != '.')
        && !is_infinity(text)) {
        return false;
    }
    sample->numbers++;
    sample->points += can.point && !can.comma;
    sample->commas += can.comma && !can.point;
    if (can.point && can.comma && has(text, '.')) {
        sample->dotted++;
        sample->dotted_zero += str_ends(text, STR_LIT("0"));
    } else if (can.point && can.comma && !has(text, ',')) {
        sample->plain += !str_eq_c(text, "0");
    }
    if (!number_is_json(text)) {
        sample->with_comma += has(text, ',');
        sample->quoted_comma += quoted && has(text, ',');
        sample->codes += is_code(text);
    }
    return true;
}

void column_observe(struct typed_column *column,
                    const struct table_options *options,
                    const struct table_cell *cell,
                    size_t row)
{
    struct column_sample *sample = &column->sample;
    struct str text = str_trim(cell->raw);
    bool truth = false;
    sample->unpadded += cell->raw.len > 0 && (cell->quoted || cell->raw.ptr[0] != ' ');
    if (text.len == 0 || table_options_is_na(options, text)
        || observe_number(sample, options->decimal, text, cell->quoted)) {
        return;
    }
    if (is_na_word(text)) {
        sample->na_words += !cell->quoted;
    } else if (cell_is_missing(text)) {
        sample->odd_na++;
    } else if (cell_bool(text, &truth)) {
        sample->booleans++;
    } else if (sample->strings++ == 0) {
        sample->first_string_row = row;
    }
}

bool column_lacks_sample(const struct typed_column *column)
{
    const struct column_sample *sample = &column->sample;
    return column->declared == TABLE_AUTO && !column->unused
           && sample->numbers + sample->booleans + sample->odd_na + sample->strings
                  == 0;
}

/* ---- the decision ---- */

static enum table_type infer_type(const struct column_sample *sample)
{
    if (sample->strings > 0 || sample->codes > 0
        || (sample->numbers > 0 && sample->booleans > 0)) {
        return TABLE_STRING;
    }
    if (sample->booleans > 0) {
        return TABLE_BOOLEAN;
    }
    return sample->numbers == 0 && sample->odd_na > 0 ? TABLE_STRING : TABLE_NUMBER;
}

/* The majority decides, so that an error names the odd row. '\0': no cell tells. */
static char own_decimal(const struct column_sample *sample)
{
    return (char)(sample->commas > sample->points ? ','
                  : sample->points > 0            ? '.'
                                                  : '\0');
}

/* Where commas separate cells, a quoted "3,17" is as likely a list as a number. */
static bool may_be_list(const struct typed_column *column,
                        const struct column_context *context)
{
    return column->declared == TABLE_AUTO && context->options->decimal == '\0'
           && column->sample.commas > 0
           && (context->delimiter == ','
               || (context->delimiter == '\0' && column->sample.quoted_comma > 0));
}

/* MLflow's server reads numbers with commas as strings unless the signature has a type.
 * Only 1,234.5 is certainly a number. */
static bool is_string_in_request(const struct typed_column *column)
{
    const struct column_sample *sample = &column->sample;
    return column->declared == TABLE_AUTO
           && (sample->commas > 0 || (sample->with_comma > 0 && sample->points == 0));
}

/* Whether 1.200 is likely to be 1200: in a column of integers, or next to 850, since a
 * program that pads fractions with zeros would have written 850.000. */
static bool may_have_thousands(const struct typed_column *column,
                               const struct column_context *context)
{
    return !context->points && !context->is_request && !column->unused
           && (column->integers
               || (column->sample.dotted_zero > 0 && column->sample.plain > 0));
}

/* Other columns never decide that 1.234 is 1234. They only make it ambiguous, or tell
 * what the comma in 1,234 is. */
static void decide_decimal(struct typed_column *column,
                           const struct column_context *context)
{
    char delimiter = context->delimiter;
    column->decimal = context->options->decimal;
    if (column->decimal == '\0') {
        column->decimal = own_decimal(&column->sample);
    }
    column->thousands = column->decimal != '\0';
    if (column->decimal != '\0') {
        return;
    }
    if (context->points != context->commas) {
        column->decimal = (char)(context->commas ? ',' : '.');
        column->thousands = context->points && (delimiter == ',' || delimiter == '\t');
    } else if ((delimiter == ',' || (delimiter != ';' && !context->commas))
               && !may_have_thousands(column, context)) {
        column->decimal = '.';
    }
}

/* Notes the column's decimal mark in the context. An unused column counts only between
 * semicolons, which spreadsheets write because they use decimal commas. */
static void add_to_context(const struct typed_column *column,
                           struct column_context *context)
{
    char decimal = own_decimal(&column->sample);
    if (column->type != TABLE_NUMBER) {
        return;
    }
    context->points = context->points || decimal == '.';
    context->unused_commas =
        context->unused_commas || (column->unused && decimal == ',');
    if (decimal == ',' && (!column->unused || context->delimiter == ';')
        && !may_be_list(column, context)) {
        context->commas = true;
        context->known_commas = context->known_commas || column->declared != TABLE_AUTO;
    }
}

void column_decide(struct typed_column *columns,
                   size_t len,
                   struct column_context *context)
{
    context->points = context->commas = context->known_commas = false;
    context->unused_commas = false;
    for (size_t i = 0; i < len; i++) {
        struct typed_column *column = &columns[i];
        column->type = column->declared != TABLE_AUTO ? column->declared
                                                      : infer_type(&column->sample);
        if (context->is_request && is_string_in_request(column)) {
            column->type = TABLE_STRING;
        }
        column->padded = context->padded || (i > 0 && column->sample.unpadded == 0);
        add_to_context(column, context);
    }
    for (size_t i = 0; i < len; i++) {
        struct typed_column *column = &columns[i];
        column->may_be_list = may_be_list(column, context) && !context->known_commas;
        if (column->may_be_list && context->points && column->sample.points == 0) {
            column->type = TABLE_STRING;
        }
        decide_decimal(column, context);
    }
}

static void add_na_warning(const char *name, struct strbuf *out)
{
    strbuf_addf(out,
                "words such as NA or None in column '%s' are read as missing "
                "values; to keep them, pass --column-type '%s=string'\n",
                name, name);
}

/* Whether 1.234 is read with a decimal point although only commas were seen. Between
 * commas "3,17" is usually a list, so the column itself must suggest thousands too. */
static bool has_doubtful_points(const struct typed_column *column,
                                const struct column_context *context)
{
    const struct column_sample *sample = &column->sample;
    return column->type == TABLE_NUMBER && !column->unused && column->decimal == '.'
           && !column->thousands && sample->dotted > 0 && context->unused_commas
           && !context->points
           && (context->delimiter != ',' || sample->dotted_zero + sample->plain > 0);
}

void column_add_warning(const struct typed_column *column,
                        const struct column_context *context,
                        struct strbuf *out)
{
    const struct column_sample *sample = &column->sample;
    const char *name = column->name;
    bool string = column->type == TABLE_STRING;
    if (has_doubtful_points(column, context)) {
        strbuf_addf(out,
                    "numbers such as 1.234 in column '%s' are read with a decimal "
                    "point, although another column seems to have decimal commas; pass "
                    "--decimal point or --decimal comma\n",
                    name);
    }
    if (column->declared != TABLE_AUTO || column->unused) {
        return;
    }
    if (string && sample->strings == 0 && sample->numbers > 0) {
        strbuf_addf(out,
                    "column '%s' is read as strings, because it has %s; if it holds "
                    "numbers, pass --column-type '%s=number'\n",
                    name,
                    sample->codes > 0      ? "codes such as 007"
                    : sample->booleans > 0 ? "both numbers and booleans"
                                           : "lists such as 3,17",
                    name);
    } else if (string && sample->numbers + sample->booleans >= sample->strings
               && sample->strings > 0) {
        strbuf_addf(out,
                    "column '%s' is read as strings because of row %zu; if that value "
                    "means missing, pass it with --na, or set --column-type\n",
                    name, sample->first_string_row);
    }
    if (string ? sample->na_words > 0 : sample->odd_na > 0) {
        add_na_warning(name, out);
    }
}

void column_add_late_warning(struct typed_column *column,
                             const struct table_cell *cell,
                             struct strbuf *out)
{
    if (cell->kind == TABLE_CELL_MISSING && column->type == TABLE_STRING
        && column->declared == TABLE_AUTO && !column->unused
        && is_na_word(str_trim(cell->raw)) && column->sample.na_words++ == 0) {
        add_na_warning(column->name, out);
    }
}

/* ---- errors ---- */

static enum err_code reject(const struct typed_column *column,
                            const struct column_context *context,
                            const struct table_cell *cell,
                            const char *problem,
                            const char *remedy,
                            struct err *err)
{
    if (context->is_request) {
        return err_set(err, ERR_INVALID,
                       "the value in column '%.40s' %s: use decimal points without "
                       "thousands separators, or send JSON",
                       column->name, problem);
    }
    return err_set(err, ERR_INVALID, "'%.*s' in column '%.*s' %s: %s",
                   STR_ARG(str_head(str_trim(cell->raw), SHOWN_CHARS)),
                   STR_ARG(str_head(str_from(column->name), SHOWN_CHARS)), problem,
                   remedy);
}

/* ---- reading ---- */

static enum err_code
set(struct table_cell *cell, enum table_cell_kind kind, struct str value)
{
    cell->kind = kind;
    cell->value = value;
    return ERR_OK;
}

static enum err_code set_missing(struct table_cell *cell)
{
    return set(cell, TABLE_CELL_MISSING, STR_LIT("NaN"));
}

/* --na -999 also means -999.0, as a column of floats is written. */
static enum err_code set_number(const struct table_options *options,
                                struct table_cell *cell,
                                struct str json)
{
    for (size_t i = 0; i < options->na_len; i++) {
        double na = 0;
        double value = 0;
        if (num_parse_f64(str_from(options->na[i]), &na) == ERR_OK
            && num_parse_f64(json, &value) == ERR_OK && value == na
            && (fabs(na) < EXACT_INTEGER_MAX || has(json, '.') || has(json, 'e'))) {
            return set_missing(cell);
        }
    }
    return set(cell, TABLE_CELL_NUMBER, json);
}

static enum err_code read_string(const struct typed_column *column,
                                 const struct column_context *context,
                                 struct table_cell *cell,
                                 struct err *err)
{
    struct str text = column->padded && !cell->quoted ? str_trim(cell->raw) : cell->raw;
    /* R quotes every string, so only its missing value is a bare NA. */
    bool is_na = !cell->quoted
                 && (column->declared == TABLE_AUTO && !column->unused
                         ? is_na_word(text)
                         : context->quoted && str_eq_c(text, "NA"));
    if (text.len == 0 || is_na) {
        return set_missing(cell);
    }
    return column->unused || str_is_utf8(text)
               ? set(cell, TABLE_CELL_STRING, text)
               : err_set(err, ERR_INVALID,
                         "column '%.40s' is not UTF-8: save the file as \"CSV UTF-8\", "
                         "or convert it with iconv",
                         column->name);
}

/* For a cell that does not have the column's type. */
static enum err_code read_misfit(const struct typed_column *column,
                                 const struct column_context *context,
                                 struct table_cell *cell,
                                 struct err *err)
{
    bool truth = false;
    /* As in a JSON request; pandas.get_dummies writes such columns. */
    if (column->validated && cell_bool(str_trim(cell->raw), &truth)) {
        return set(cell, TABLE_CELL_BOOLEAN, str_from(truth ? "true" : "false"));
    }
    if (column->unused || column->validated) {
        return set(cell, TABLE_CELL_STRING, str_trim(cell->raw));
    }
    if (column->declared != TABLE_AUTO) {
        return reject(column, context, cell, "does not match its --column-type",
                      "fix it, or pass it with --na if it means missing", err);
    }
    return reject(column, context, cell,
                  column->type == TABLE_NUMBER
                      ? "does not match the type inferred from the first rows, number"
                      : "does not match the type inferred from the first rows, boolean",
                  "pass --column-type NAME=string, or --na", err);
}

/* Why a number with these readings cannot be read; NULL: it can. */
static const char *
number_problem(const struct typed_column *column, struct str text, struct readings can)
{
    if (can.point && can.comma) {
        bool marked = has(text, '.') || has(text, ',');
        bool fraction = column->decimal != '\0' && has(text, column->decimal);
        return marked && !fraction && !column->thousands
                   ? "is ambiguous between a decimal point or comma and a thousands "
                     "separator"
                   : NULL;
    }
    if (column->decimal == '.' && !can.point) {
        return "contradicts the decimal point of other values";
    }
    return column->decimal == ',' && !can.comma
               ? "contradicts the decimal comma of other values"
               : NULL;
}

static enum err_code read_marked_number(const struct typed_column *column,
                                        const struct column_context *context,
                                        struct table_cell *cell,
                                        struct err *err)
{
    struct str text = str_trim(cell->raw);
    struct readings can = readings_of(text);
    if ((!can.point && !can.comma)
        || (column->declared == TABLE_AUTO && is_code(text))) {
        return read_misfit(column, context, cell, err);
    }
    bool list = column->may_be_list && has(text, ',');
    const char *problem = list ? "is either a number with a decimal comma or a list"
                               : number_problem(column, text, can);
    if (problem == NULL) {
        bool comma = column->decimal == ',' || !can.point;
        size_t len = number_to_json(text, (char)(comma ? ',' : '.'), cell->number);
        return set_number(context->options, cell, str_from_n(cell->number, len));
    }
    if (column->unused) {
        return set(cell, TABLE_CELL_STRING, text);
    }
    const char *remedy = list ? "pass --decimal comma, or --column-type NAME=string"
                         : can.point && can.comma
                             ? "pass --decimal point or --decimal comma"
                             : "fix the value, or set the mark with --decimal";
    return reject(column, context, cell, problem, remedy, err);
}

static bool parse_boolean(const struct typed_column *column, struct str text, bool *out)
{
    if (cell_bool(text, out)) {
        return true;
    }
    *out = str_eq_c(text, "1") || cell_is_word(text, "yes");
    return column->declared == TABLE_BOOLEAN
           && (*out || str_eq_c(text, "0") || cell_is_word(text, "no"));
}

enum err_code column_read(const struct typed_column *column,
                          const struct column_context *context,
                          struct table_cell *cell,
                          struct err *err)
{
    struct str text = str_trim(cell->raw);
    bool truth = false;
    if (context->options->na_len > 0 && table_options_is_na(context->options, text)) {
        return set_missing(cell);
    }
    if (column->type == TABLE_STRING) {
        return read_string(column, context, cell, err);
    }
    if (column->type == TABLE_NUMBER && number_is_json(text)
        && (column->decimal == '.' || !has(text, '.'))) {
        return set_number(context->options, cell, text);
    }
    if (is_na_word(text) || cell_is_missing(text)) {
        return set_missing(cell);
    }
    if (column->type == TABLE_ENCODED) {
        return set(cell, TABLE_CELL_STRING, text);
    }
    if (column->type == TABLE_BOOLEAN) {
        return parse_boolean(column, text, &truth)
                   ? set(cell, TABLE_CELL_BOOLEAN, str_from(truth ? "true" : "false"))
                   : read_misfit(column, context, cell, err);
    }
    if (is_infinity(text)) {
        return set(cell, TABLE_CELL_NUMBER,
                   str_from(text.ptr[0] == '-' ? "-Infinity" : "Infinity"));
    }
    return read_marked_number(column, context, cell, err);
}

void table_cell_add_json(const struct table_cell *cell, struct strbuf *out)
{
    if (cell->kind == TABLE_CELL_STRING) {
        json_emit_str(cell->value, out);
    } else {
        strbuf_add_str(out, cell->value);
    }
}
