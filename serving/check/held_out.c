/* SPDX-License-Identifier: Apache-2.0 */
/* held_out.c – chooses the label column and separates it from the inputs. It uses
 * the reader of `winnow score`, so both commands read a file in the same way. */
#include "serving/check/held_out.h"

#include <stdatomic.h>
#include <string.h>

#include "base/mem.h"
#include "base/str.h"
#include "serving/score/reader.h"

/* Rows per request: models predict many rows nearly as fast as one. */
#define ROWS_MAX 1000
/* More than a reader gives for one row. */
#define ROW_BYTES_MAX ((size_t)64 * 1024 * 1024)

struct held_out {
    const char *path;
    struct map_str known; /* columns of the signature, as reader.h wants them */
    atomic_bool stop;
    struct reader *reader;
    char *label;
};

/* As the model knows it. */
static const char *name_of(const struct column *column)
{
    return column->sent != NULL ? column->sent : column->name;
}

/* ---- which column ---- */

static void add_names(const struct row_columns *columns, struct strbuf *out)
{
    for (size_t i = 0; i < columns->list.len; i++) {
        strbuf_addf(out, "%s%s", i > 0 ? ", " : "", name_of(&columns->list.ptr[i]));
    }
}

static enum err_code
find_named(struct held_out *file, const char *label, struct err *err)
{
    const struct row_columns *columns = reader_columns(file->reader);
    AUTO_STRBUF struct strbuf names = STRBUF_INIT(ERR_MSG_SIZE);
    for (size_t i = 0; i < columns->list.len; i++) {
        if (strcmp(name_of(&columns->list.ptr[i]), label) == 0) {
            file->label = mem_strdup(label);
            return ERR_OK;
        }
    }
    add_names(columns, &names);
    return err_set(err, ERR_INVALID, "'%s' has no column '%.60s': it has %s",
                   file->path, label, strbuf_cstr(&names));
}

/* The only column that the model does not read. */
static enum err_code find_other(struct held_out *file, struct err *err)
{
    const struct row_columns *columns = reader_columns(file->reader);
    AUTO_STRBUF struct strbuf names = STRBUF_INIT(ERR_MSG_SIZE);
    struct row_columns others = { .list = { 0 } }; /* their texts are borrowed */
    for (size_t i = 0; i < columns->list.len; i++) {
        if (!map_str_has(&file->known, str_from(name_of(&columns->list.ptr[i])))) {
            vec_push(&others.list, columns->list.ptr[i]);
        }
    }
    add_names(&others, &names);
    size_t found = others.list.len;
    if (found == 1) {
        file->label = mem_strdup(name_of(&others.list.ptr[0]));
    }
    vec_fini(&others.list);
    if (found == 1) {
        return ERR_OK;
    }
    return found == 0
               ? err_set(err, ERR_USAGE,
                         "every column of '%s' is a model input: name the label column "
                         "with --label",
                         file->path)
               : err_set(
                   err, ERR_USAGE,
                   "the label column of '%s' is ambiguous: pass --label with one of %s",
                   file->path, strbuf_cstr(&names));
}

/* ---- opening ---- */

enum err_code held_out_open(const char *path,
                            const struct signature *signature,
                            const char *label,
                            struct held_out **out,
                            struct err *err)
{
    struct held_out *file = mem_alloc(sizeof *file);
    file->path = path;
    for (size_t i = 0; signature != NULL && i < signature->columns_len; i++) {
        const char *name = signature->columns[i].name;
        if (name != NULL) {
            bool is_text = signature_is_text(signature, str_from(name));
            map_str_set(&file->known, str_from(name), is_text ? file : NULL);
        }
    }
    struct reader_config config = {
        .path = path, .output = READER_JSON, .signature = signature, .stop = &file->stop
    };
    enum err_code code = reader_open(&config, &file->reader, err);
    if (code == ERR_OK) {
        code = label != NULL ? find_named(file, label, err) : find_other(file, err);
    }
    if (code != ERR_OK) {
        held_out_close(file);
        return code;
    }
    *out = file;
    return ERR_OK;
}

void held_out_close(struct held_out *file)
{
    if (file != NULL) {
        reader_close(file->reader);
        map_str_fini(&file->known);
        mem_free(file->label);
        mem_free(file);
    }
}

const char *held_out_label(const struct held_out *file)
{
    return file->label;
}

/* ---- rows ---- */

static void forget_rows(struct held_rows *rows)
{
    json_decref(rows->labels);
    rows->labels = NULL;
    vec_reset(&rows->at);
    lines_fini(&rows->sent);
}

void held_rows_fini(struct held_rows *rows)
{
    forget_rows(rows);
    vec_fini(&rows->at);
}

static bool is_label(const json_t *value)
{
    return json_is_number(value) || json_is_boolean(value)
           || (json_is_string(value) && json_string_length(value) > 0);
}

/* shown: the row as an object without its last bracket. */
static enum err_code take_row(const struct held_out *file,
                              struct str shown,
                              struct held_rows *rows,
                              struct err *err)
{
    const struct row_columns *columns = reader_columns(file->reader);
    const struct json_limits limits = { ROW_BYTES_MAX, JSON_DEPTH_MAX };
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(ROW_BYTES_MAX);
    AUTO_JSON json_t *row = NULL;
    AUTO_JSON json_t *sent = json_object();
    json_t *label = NULL;
    strbuf_add_str(&text, shown);
    strbuf_addc(&text, '}');
    enum err_code code = json_parse_within(strbuf_str(&text), &limits, &row, err);
    for (size_t i = 0; i < columns->list.len && code == ERR_OK; i++) {
        const struct column *column = &columns->list.ptr[i];
        json_t *value = json_object_get(row, column->name);
        if (strcmp(name_of(column), file->label) == 0) {
            label = value;
        } else if (value != NULL) {
            json_put(sent, name_of(column), json_incref(value));
        }
    }
    if (code == ERR_OK && !is_label(label)) {
        code = err_set(err, ERR_INVALID, "the label '%s' is missing", file->label);
    }
    if (code == ERR_OK) {
        json_push(rows->labels, json_incref(label));
        json_emit(sent, &rows->sent.text, false);
        lines_end(&rows->sent);
    }
    return code;
}

enum err_code
held_out_next(struct held_out *file, struct held_rows *rows, struct err *err)
{
    struct chunk *chunk = NULL;
    forget_rows(rows);
    rows->labels = json_array();
    lines_init(&rows->sent);
    enum err_code code = reader_next(file->reader, ROWS_MAX, &chunk, err);
    for (size_t i = 0; chunk != NULL && i < chunk_rows(chunk) && code == ERR_OK; i++) {
        struct err cause = { 0 };
        code = take_row(file, lines_between(&chunk->shown, i, i + 1), rows, &cause);
        vec_push(&rows->at, chunk->at.ptr[i]);
        if (code != ERR_OK) {
            err_set(err, code, "%s: line %zu: %s", file->path, chunk->at.ptr[i],
                    cause.msg);
        }
    }
    chunk_destroy(chunk);
    return code;
}
