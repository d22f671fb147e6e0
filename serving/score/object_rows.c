/* SPDX-License-Identifier: Apache-2.0 */
/* object_rows.c – finds and formats the objects of a JSON input. Values are copied as
 * text, so that integers of any size stay exact. */
#include "serving/score/internal.h"

#include "base/json_view.h"
#include "base/loose_json.h"

#define TEXT_BYTES_MAX (SIZE_MAX / 2)

void object_rows_skip(struct object_reader *reader)
{
    while (reader->at < reader->text.len
           && strchr(" \t\r\n,[]", reader->text.ptr[reader->at]) != NULL
           && reader->text.ptr[reader->at] != '\0') {
        reader->line += reader->text.ptr[reader->at] == '\n';
        reader->at++;
    }
}

/* Takes the next object. A Python dict is converted into `converted`. */
static enum err_code take_object(struct object_reader *reader,
                                 struct strbuf *converted,
                                 struct str *out,
                                 struct err *err)
{
    struct str rest = str_sub(reader->text, reader->at, reader->text.len);
    if (rest.ptr[0] != '{') {
        return err_set(err, ERR_INVALID, "expected a JSON object");
    }
    struct str text = str_sub(rest, 0, json_view_collection_len(rest));
    if (text.len == 0) {
        return err_set(err, ERR_AGAIN, "unterminated JSON object");
    }
    enum err_code code = json_view_check(text, out, err);
    if (code != ERR_OK) {
        loose_json_add(text, converted);
        code = json_view_check(strbuf_str(converted), out, NULL);
    }
    for (size_t i = 0; i < text.len; i++) {
        reader->line += text.ptr[i] == '\n';
    }
    reader->at += text.len;
    if (code != ERR_OK) {
        (void)err_wrap(err, "within the object");
        return ERR_INVALID;
    }
    return ERR_OK;
}

bool object_rows_columns(struct object_reader reader, struct row_columns *out)
{
    bool is_ordered = true;
    AUTO_STRBUF struct strbuf unescaped = STRBUF_INIT(TEXT_BYTES_MAX);
    for (object_rows_skip(&reader); reader.at < reader.text.len;
         object_rows_skip(&reader)) {
        AUTO_STRBUF struct strbuf converted = STRBUF_INIT(TEXT_BYTES_MAX);
        struct str object = { .len = 0 };
        struct str key = { .len = 0 };
        struct str value = { .len = 0 };
        if (take_object(&reader, &converted, &object, NULL) != ERR_OK) {
            break;
        }
        struct json_items items = json_items(object);
        for (size_t previous = 0; json_items_next(&items, &key, &value);) {
            struct str name = json_view_string(key, &unescaped);
            size_t at = row_columns_find(out, name);
            if (at == out->list.len && str_chr(name, '\0') == name.len) {
                row_columns_add(out, name);
            }
            is_ordered = is_ordered && at >= previous;
            previous = at;
        }
    }
    return is_ordered;
}

static void show_cell(const struct form *form, struct str value, struct strbuf *out)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(TEXT_BYTES_MAX);
    enum json_view_kind kind = json_view_kind(value);
    if (kind == JSON_VIEW_STRING) {
        form_add_text(form, json_view_string(value, &text), out);
    } else if (kind == JSON_VIEW_OBJECT || kind == JSON_VIEW_ARRAY) {
        json_view_copy(value, CELL_INFINITY, &text);
        form_add_text(form, strbuf_str(&text), out);
    } else if (kind != JSON_VIEW_NULL && kind != JSON_VIEW_NAN) {
        strbuf_add_str(out, value);
    }
}

/* Separates the fields of the object that `out` ends in. */
static void add_comma(struct strbuf *out)
{
    if (out->len > 0 && out->ptr[out->len - 1] != '{') {
        strbuf_addc(out, ',');
    }
}

/* Copies the object without its label and closing brace, and finds the value of each
 * column. Required fields come first, in one order and even if the row lacks them:
 * otherwise the model's columns would depend on the chunk. ERR_INVALID: the output has
 * no column for a field. */
static enum err_code send_fields(const struct row_columns *columns,
                                 struct str object,
                                 const struct form *form,
                                 struct str *values,
                                 struct strbuf *sent,
                                 struct err *err)
{
    AUTO_STRBUF struct strbuf unescaped = STRBUF_INIT(TEXT_BYTES_MAX);
    struct json_items items = json_items(object);
    struct str key = { .len = 0 };
    struct str value = { .len = 0 };
    AUTO_STRBUF struct strbuf others = STRBUF_INIT(TEXT_BYTES_MAX);
    while (json_items_next(&items, &key, &value)) {
        struct str name = json_view_string(key, &unescaped);
        size_t at = row_columns_find(columns, name);
        if (at < columns->list.len) {
            values[at] = value;
        } else if (!form->json) {
            return err_set(err, ERR_INVALID,
                           "field '%.*s' has no output column, because the first rows "
                           "lack it: use --format jsonl",
                           STR_ARG(name));
        }
        if (at == columns->list.len
            || !(columns->list.ptr[at].is_label || columns->list.ptr[at].is_required)) {
            add_comma(&others);
            strbuf_add_str(&others, key);
            strbuf_addc(&others, ':');
            strbuf_add_str(&others, value);
        }
    }
    strbuf_addc(sent, '{');
    for (size_t at = 0; at < columns->list.len; at++) {
        if (columns->list.ptr[at].is_required && !columns->list.ptr[at].is_label) {
            add_comma(sent);
            json_emit_str(str_from(columns->list.ptr[at].name), sent);
            strbuf_addc(sent, ':');
            strbuf_add_str(sent, values[at].len > 0 ? values[at] : STR_LIT("NaN"));
        }
    }
    if (others.len > 0) {
        add_comma(sent);
        strbuf_add_str(sent, strbuf_str(&others));
    }
    return ERR_OK;
}

enum err_code object_rows_next(const struct row_columns *columns,
                               struct object_reader *reader,
                               const struct form *form,
                               struct chunk *chunk,
                               struct strbuf *label,
                               struct err *err)
{
    AUTO_STRBUF struct strbuf converted = STRBUF_INIT(TEXT_BYTES_MAX);
    AUTO_FREE struct str *values = mem_alloc_array(columns->list.len, sizeof *values);
    struct strbuf *sent = &chunk->sent.text;
    struct strbuf *shown = &chunk->shown.text;
    struct str object = { .len = 0 };
    enum err_code code = take_object(reader, &converted, &object, err);
    code =
        code == ERR_OK ? send_fields(columns, object, form, values, sent, err) : code;
    for (size_t i = 0; i < columns->list.len && code == ERR_OK; i++) {
        const struct column *column = &columns->list.ptr[i];
        struct str value = values[i].len > 0 ? values[i] : STR_LIT("null");
        if (column->is_label) {
            json_view_copy(value, CELL_INFINITY, label);
        }
        if (!form->json) {
            strbuf_add(shown, &form->sep, i > 0 ? 1 : 0);
            show_cell(form, value, shown);
        }
    }
    if (code == ERR_OK && form->json) {
        /* Without the closing brace, because more fields follow. */
        json_view_copy(str_sub(object, 0, object.len - 1), CELL_INFINITY, shown);
    }
    strbuf_adds(sent, "},");
    return code;
}
