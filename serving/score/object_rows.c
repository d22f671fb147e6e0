/* SPDX-License-Identifier: Apache-2.0 */
/* object_rows.c – finds, parses and formats the objects of a JSON input. */
#include "serving/score/object_rows.h"

#include <string.h>

#include "base/json.h"
#include "base/json_view.h"
#include "base/loose_json.h"

#define OBJECT_BYTES_MAX ((size_t)64 * 1024 * 1024)

static const struct json_limits limits = { OBJECT_BYTES_MAX, JSON_DEPTH_MAX };

void object_rows_skip(struct object_reader *reader)
{
    while (reader->at < reader->text.len
           && strchr(" \t\r\n,[]", reader->text.ptr[reader->at]) != NULL
           && reader->text.ptr[reader->at] != '\0') {
        reader->line += reader->text.ptr[reader->at] == '\n';
        reader->at++;
    }
}

/* Takes the next object. NaN is no JSON, but what Python writes. */
static enum err_code
take_object(struct object_reader *reader, json_t **out, struct err *err)
{
    if (reader->text.ptr[reader->at] != '{') {
        return err_set(err, ERR_INVALID, "expected a JSON object");
    }
    size_t len =
        json_view_collection_len(str_sub(reader->text, reader->at, reader->text.len));
    size_t end = reader->at + len;
    if (len == 0) {
        return err_set(err, ERR_AGAIN, "unterminated JSON object");
    }
    struct str text = str_sub(reader->text, reader->at, end - reader->at);
    enum err_code code = json_parse_within(text, &limits, out, err);
    if (code != ERR_OK) {
        AUTO_STRBUF struct strbuf strict = STRBUF_INIT(OBJECT_BYTES_MAX);
        loose_json_add(text, &strict);
        code = json_parse_within(strbuf_str(&strict), &limits, out, NULL);
    }
    for (size_t at = reader->at; at < end; at++) {
        reader->line += reader->text.ptr[at] == '\n';
    }
    reader->at = end;
    return code != ERR_OK ? ERR_INVALID : ERR_OK;
}

void object_rows_columns(struct object_reader reader, struct row_columns *out)
{
    for (object_rows_skip(&reader); reader.at < reader.text.len;
         object_rows_skip(&reader)) {
        AUTO_JSON json_t *object = NULL;
        const char *name = NULL;
        json_t *value = NULL;
        if (take_object(&reader, &object, NULL) != ERR_OK) {
            return;
        }
        json_object_foreach(object, name, value)
        {
            if (!row_columns_have(out, str_from(name))) {
                row_columns_add(out, str_from(name));
            }
        }
    }
}

/* The object's fields as cells; ERR_INVALID: it has others. */
static enum err_code show_cells(const struct row_columns *columns,
                                json_t *object,
                                const struct form *form,
                                struct strbuf *out,
                                struct err *err)
{
    size_t found = 0;
    for (size_t i = 0; i < columns->list.len; i++) {
        const json_t *value = json_object_get(object, columns->list.ptr[i].name);
        if (i > 0) {
            form_add_next(form, str_from(columns->list.ptr[i].name), out);
        }
        if (value != NULL) {
            AUTO_STRBUF struct strbuf text = STRBUF_INIT(OBJECT_BYTES_MAX);
            json_emit(value, &text, false);
            form_add_value(form, strbuf_str(&text), out);
            found++;
        }
    }
    const char *name = NULL;
    json_t *value = NULL;
    json_object_foreach(object, name, value)
    {
        if (found < json_object_size(object)
            && !row_columns_have(columns, str_from(name))) {
            return err_set(err, ERR_INVALID,
                           "field '%s' has no output column, because the first rows "
                           "lack it: use --format jsonl",
                           name);
        }
    }
    return ERR_OK;
}

enum err_code object_rows_next(const struct row_columns *columns,
                               struct object_reader *reader,
                               const struct form *form,
                               struct chunk *chunk,
                               struct err *err)
{
    AUTO_JSON json_t *object = NULL;
    enum err_code code = take_object(reader, &object, err);
    if (code != ERR_OK) {
        return code;
    }
    json_emit(object, &chunk->sent.text, false);
    if (form->json) {
        /* Without the closing brace, because more fields follow. */
        struct str text = lines_open(&chunk->sent);
        strbuf_add_str(&chunk->shown.text, str_sub(text, 0, text.len - 1));
    } else {
        code = show_cells(columns, object, form, &chunk->shown.text, err);
    }
    strbuf_addc(&chunk->sent.text, ',');
    return code;
}
