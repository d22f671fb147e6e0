/* SPDX-License-Identifier: Apache-2.0 */
/* form.c – formats values as table cells or JSON fields. */
#include "serving/score/score.h"

#include "base/json.h"
#include "base/json_view.h"
#include "base/printable.h"

#define VALUE_BYTES_MAX ((size_t)256 * 1024 * 1024)

static const struct json_limits limits = { VALUE_BYTES_MAX, JSON_DEPTH_MAX };

static void add_number(const struct form *form, struct str number, struct strbuf *out)
{
    /* Programs that read comma-separated files expect decimal points. */
    bool has_comma = form->decimal == ',' && form->sep != ',';
    size_t dot = has_comma ? str_chr(number, '.') : number.len;
    if (form->json || dot == number.len) {
        strbuf_add_str(out, number);
        return;
    }
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(number.len);
    strbuf_add_str(&text, number);
    text.ptr[dot] = ',';
    csv_cell_add(strbuf_str(&text), form->sep, out);
}

/* Whether a TSV cell would be read back differently without quotes. */
static bool tsv_needs_quotes(struct str text)
{
    for (size_t i = 0; i < text.len; i++) {
        if (text.ptr[i] == '\t' || text.ptr[i] == '\n' || text.ptr[i] == '\r') {
            return true;
        }
    }
    return str_starts(str_trim(text), STR_LIT("\""));
}

/* Quotes as pandas and spreadsheets do. */
static void add_quoted_tsv(struct str text, struct strbuf *out)
{
    struct str part;
    strbuf_adds(out, cell_text_needs_mark(text) ? "\"'" : "\"");
    while (str_split_next(&text, '"', &part)) {
        printable_add(part, "\t\n\r", out);
        strbuf_adds(out, text.ptr != NULL ? "\"\"" : "\"");
    }
}

void form_add_text(const struct form *form, struct str text, struct strbuf *out)
{
    if (form->json) {
        json_emit_str(text, out);
    } else if (form->sep == '\t' && tsv_needs_quotes(text)) {
        add_quoted_tsv(text, out);
    } else {
        csv_cell_add_marked(text, form->sep, out);
    }
}

/* Appends the value as strict JSON on one line. 1e999 is read back as infinity. */
static void add_compact(struct str json, struct strbuf *out)
{
    AUTO_JSON json_t *value = NULL;
    /* Python escapes all non-ASCII characters; emitting them again makes them legible.
     */
    if (str_chr(json, '\\') < json.len
        && json_parse_within(json, &limits, &value, NULL) == ERR_OK) {
        json_emit(value, out, false);
    } else {
        json_view_copy(json, STR_LIT("1e999"), out);
    }
}

bool form_add_value(const struct form *form, struct str json, struct strbuf *out)
{
    if (number_is_json(json)) {
        add_number(form, json, out);
        return true;
    }
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(VALUE_BYTES_MAX);
    struct str value = STR_LIT("null");
    bool is_json = json_view_check(json, &value, NULL) == ERR_OK;
    enum json_view_kind kind = json_view_kind(value);
    if (kind == JSON_VIEW_STRING) {
        form_add_text(form, json_view_string(value, &text), out);
    } else if (form->json) {
        add_compact(value, out);
    } else if (kind == JSON_VIEW_INFINITY) {
        strbuf_adds(out, value.ptr[0] == '-' ? "-inf" : "inf");
    } else if (kind != JSON_VIEW_NULL && kind != JSON_VIEW_NAN) {
        add_compact(value, &text);
        form_add_text(form, strbuf_str(&text), out);
    }
    return is_json;
}

void form_add_next(const struct form *form, struct str name, struct strbuf *out)
{
    if (!form->json) {
        strbuf_addc(out, form->sep);
        return;
    }
    if (out->len > 0 && out->ptr[out->len - 1] != '{') {
        strbuf_addc(out, ',');
    }
    json_emit_str(name, out);
    strbuf_addc(out, ':');
}
