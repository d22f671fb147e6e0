/* SPDX-License-Identifier: Apache-2.0 */
/* row_writer.h – writes a request's rows as lines for the model: the columns that it
 * reads, in its order and format (work.h). */
#ifndef SERVING_MODEL_ROW_WRITER_H
#define SERVING_MODEL_ROW_WRITER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/strbuf.h"
#include "serving/model/cell.h"
#include "serving/model/mlmodel.h"
#include "serving/model/names.h"
#include "serving/model/tensor_item.h"
#include "serving/model/work.h"

/* The format of a request and the model that it is for. All borrowed. */
struct request_context {
    const struct mlmodel *model;
    enum model_kind kind;
    const char *const *params; /* a value of JSON for each of the signature's */
    bool has_params;           /* the request specifies some of them */
    size_t bytes;              /* of the body; limits the size of the output */
    bool table;                /* `dataframe_*` or CSV: python gets a DataFrame */
    bool list;                 /* `inputs`: python gets a list as a list */
};

/* An optional column that was left out; CSV has a place for it all the same. */
#define ROW_WRITER_ABSENT SIZE_MAX

struct row_writer_column {
    const struct field *field;   /* NULL: anything */
    const struct tensor *tensor; /* NULL: none */
    size_t from;                 /* its index in the request's rows */
    char *key;                   /* `"sl":`; NULL: it has no name */
    struct item_shape shape;     /* of its values */
};

struct row_writer {
    const struct request_context *context;
    struct cells cells;
    struct row_writer_column *columns;
    size_t columns_len;
    bool objects; /* a line is an object, for commands */
    bool csv;
    bool items;         /* a line is its only cell */
    struct strbuf tail; /* parameters, in each row of a command */
    struct strbuf cell; /* a CSV cell converted to JSON */
    struct strbuf lines;
    size_t id_from; /* the index of the id column, or ROW_WRITER_ABSENT */
    struct strbuf ids;
    uint32_t count;
};

/* Chooses the columns. ERR_INVALID names those that are missing. items: a row is one
 * cell, which is the model's only tensor or column. */
enum err_code row_writer_open(struct row_writer *writer,
                              const struct request_context *context,
                              const struct names *names,
                              bool items,
                              struct err *err) MUST_USE;
/* A cell for each of the names; without ptr: it was left out. */
enum err_code row_writer_add(struct row_writer *writer,
                             const struct str *cells,
                             struct err *err) MUST_USE;
/* Gives the request. ERR_INVALID: no rows, or tensors of another shape. */
enum err_code
row_writer_close(struct row_writer *writer, struct work *out, struct err *err) MUST_USE;
void row_writer_fini(struct row_writer *writer);
#define AUTO_ROW_WRITER CLEANUP(row_writer_fini)

/* For rows without named fields: ERR_INVALID if a command would not get the request's
 * parameters. */
enum err_code row_writer_check_unnamed(const struct request_context *context,
                                       struct err *err) MUST_USE;
/* `,"params":{…}` of a head; nothing without parameters. */
void row_writer_add_params(const struct request_context *context, struct strbuf *out);

#endif
