/* SPDX-License-Identifier: Apache-2.0 */
/* form.c – formats values as table cells or JSON fields. */
#include "serving/score/form.h"

#include "base/json.h"
#include "core/table/csv_cell.h"

#define VALUE_BYTES_MAX ((size_t)256 * 1024 * 1024)

static const struct json_limits limits = { VALUE_BYTES_MAX, JSON_DEPTH_MAX };

static size_t digits_at(struct str text, size_t at)
{
    size_t end = at;
    while (end < text.len && text.ptr[end] >= '0' && text.ptr[end] <= '9') {
        end++;
    }
    return end - at;
}

static bool is_at(struct str text, size_t at, const char *either)
{
    return at < text.len && (text.ptr[at] == either[0] || text.ptr[at] == either[1]);
}

bool form_is_number(struct str text)
{
    size_t at = is_at(text, 0, "--") ? 1 : 0;
    size_t whole = digits_at(text, at);
    if (whole == 0 || (whole > 1 && text.ptr[at] == '0')) {
        return false;
    }
    at += whole;
    if (is_at(text, at, "..")) {
        size_t part = digits_at(text, at + 1);
        if (part == 0) {
            return false;
        }
        at += 1 + part;
    }
    if (is_at(text, at, "eE")) {
        at += is_at(text, at + 1, "+-") ? 2 : 1;
        size_t power = digits_at(text, at);
        if (power == 0) {
            return false;
        }
        at += power;
    }
    return at == text.len;
}

static void add_number(const struct form *form, struct str number, struct strbuf *out)
{
    size_t dot = form->decimal == ',' ? str_chr(number, '.') : number.len;
    if (form->json || dot == number.len) {
        strbuf_add_str(out, number);
        return;
    }
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(number.len);
    strbuf_add_str(&text, number);
    text.ptr[dot] = ',';
    csv_cell_add(strbuf_str(&text), form->sep, out);
}

void form_add_text(const struct form *form, struct str text, struct strbuf *out)
{
    if (form->json) {
        json_emit_str(text, out);
    } else {
        csv_cell_add_marked(text, form->sep, out);
    }
}

void form_add_value(const struct form *form, struct str json, struct strbuf *out)
{
    if (form_is_number(json)) {
        add_number(form, json, out);
        return;
    }
    AUTO_JSON json_t *value = NULL;
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(VALUE_BYTES_MAX);
    enum err_code code = json_parse_within(json, &limits, &value, NULL);
    if (form->json) {
        json_emit(code == ERR_OK ? value : json_null(), out, false);
    } else if (json_is_string(value)) {
        struct str string = { json_string_value(value), json_string_length(value) };
        form_add_text(form, string, out);
    } else if (code == ERR_OK && !json_is_null(value)) {
        json_emit(value, &text, false);
        form_add_text(form, strbuf_str(&text), out);
    }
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
