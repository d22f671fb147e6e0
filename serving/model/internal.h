/* SPDX-License-Identifier: Apache-2.0 */
/* internal.h – declarations that only the files of serving/model/ use. */
#ifndef SERVING_MODEL_INTERNAL_H
#define SERVING_MODEL_INTERNAL_H

#include "base/base.h"
#include "base/map.h"
#include "serving/model/model.h"

/* ---- names.c: the column names of a request, in their original order. */

/* Zeroed: none. Columns without names have a length only. */
struct names {
    VEC(char *) list;      /* owned; empty when they have no names */
    size_t len;            /* columns */
    struct map_str places; /* private: name → index + 1 */
};

void names_fini(struct names *names);
#define AUTO_NAMES CLEANUP(names_fini)

/* The index of a name, or `len`. likely: the index to try first, since most rows have
 * the same order. */
size_t names_find(const struct names *names, struct str name, size_t likely);
/* ERR_USAGE: it is there already, or holds a NUL; ERR_TOOBIG: there are too many. */
enum err_code names_add(struct names *names, struct str name, struct err *err);

/* ---- tensor_item.c: nested lists as the items of a tensor, which all have one shape
 * within a request. */

struct item_shape {
    bool known;                     /* the first item has set the shape */
    size_t rank;                    /* levels of lists */
    size_t lengths[JSON_DEPTH_MAX]; /* at each level */
    bool ragged;                    /* an item, or a part of one, has another shape */
    unsigned kinds;                 /* of values, a bit each (enum json_view_kind) */
};

struct tensor_writer {
    struct cells *cells;
    const struct field *field; /* of each value; NULL: anything */
    struct item_shape *shape;
    struct strbuf *out;
    struct err *err;
};

/* Appends an item. */
enum err_code tensor_add_item(const struct tensor_writer *writer, struct str value);

/* Notes of which kind a single value is. */
void tensor_see(struct item_shape *shape, struct str value);

/* Whether the shape is that of a tensor without its first dimension. flat: items may
 * also be one list of all their values, as in tables. ERR_INVALID; ERR_USAGE for
 * different ones. */
enum err_code tensor_check_shape(const struct tensor *tensor,
                                 const struct item_shape *shape,
                                 bool flat,
                                 struct err *err);

/* `"shape":[2,3]`; nothing for a ragged one. */
void tensor_add_shape(const struct tensor *tensor,
                      const struct item_shape *shape,
                      bool flat,
                      struct strbuf *out);

/* ---- row_writer.c: writes a request's rows as lines for the model: the columns that
 * it reads, in its order and format (work.c). */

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

/* An optional column that the request omits; a CSV row still has a cell for it. */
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
                              struct err *err);
/* A cell for each of the names; without ptr: it was left out. */
enum err_code
row_writer_add(struct row_writer *writer, const struct str *cells, struct err *err);
/* Completes the request. ERR_INVALID: no rows, or tensors of the wrong shape. */
enum err_code
row_writer_close(struct row_writer *writer, struct work *out, struct err *err);
void row_writer_fini(struct row_writer *writer);
#define AUTO_ROW_WRITER CLEANUP(row_writer_fini)

/* For rows without named fields: ERR_INVALID if a command would not get the request's
 * parameters. */
enum err_code row_writer_check_unnamed(const struct request_context *context,
                                       struct err *err);
/* `,"params":{…}` of a head; nothing without parameters. */
void row_writer_add_params(const struct request_context *context, struct strbuf *out);

/* ---- rows.c: one reader for each input format of a request. JSON values must have
 * passed json_view_check. */

/* {"columns": ["sl", …], "data": [[5.1, …], …]} */
enum err_code rows_split(const struct request_context *context,
                         struct str value,
                         struct work *out,
                         struct err *err);
/* [{"sl": 5.1, …}, …] */
enum err_code rows_records(const struct request_context *context,
                           struct str value,
                           struct work *out,
                           struct err *err);
/* `inputs` and `instances`: records, {"sl": [5.1, …], …}, or a list of items. */
enum err_code rows_inputs(const struct request_context *context,
                          struct str value,
                          struct work *out,
                          struct err *err);
/* A list whose items the model gets as they are; field: NULL: anything. */
enum err_code rows_values(const struct request_context *context,
                          const struct field *field,
                          struct str list,
                          struct work *out,
                          struct err *err);
/* An object that is passed to the model unchanged, such as a chat. For Python,
 * parameters in it are passed separately. */
enum err_code rows_whole(const struct request_context *context,
                         struct str object,
                         struct work *out,
                         struct err *err);
/* A table with commas, the first line its header. */
enum err_code rows_csv(const struct request_context *context,
                       struct str text,
                       struct work *out,
                       struct err *err);
/* A file of Parquet, which only python reads, and the model checks. */
enum err_code rows_parquet(const struct request_context *context,
                           struct str file,
                           struct work *out,
                           struct err *err);

/* ---- ubjson.c: reads the structure of a Universal Binary JSON document, as XGBoost
 * writes it. */

/* Appends the document as JSON without its bulk: typed arrays become [] and
 * floating-point numbers null. False: it is malformed or truncated. */
bool ubjson_outline(struct str bytes, struct strbuf *out);

#endif
