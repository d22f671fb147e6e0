/* SPDX-License-Identifier: Apache-2.0 */
/* model.h – model descriptions, and the requests and responses of inference. Pure. */
#ifndef SERVING_MODEL_MODEL_H
#define SERVING_MODEL_MODEL_H

#include "base/base.h"
#include "base/json.h"
#include "base/map.h"
#include "base/warn.h"
#include "core/table/table.h"

/* ---- signature.c: a model's inputs (columns or tensors) and parameters, as MLflow
 * writes them into MLmodel. */

enum field_type {
    FIELD_ANY,
    FIELD_BOOLEAN,
    FIELD_INTEGER, /* integer, long, and the integers of tensors */
    FIELD_REAL,    /* float, double */
    FIELD_STRING,
    FIELD_BINARY,
    FIELD_DATETIME,
    FIELD_ARRAY,
    FIELD_OBJECT,
    FIELD_MAP,
    FIELD_TYPE_NR
};

/* Describes a column, a parameter, an object's property, or the elements of an array, a
 * map or a tensor. All owned. */
struct field {
    char *name; /* NULL: none */
    enum field_type type;
    unsigned bits;       /* INTEGER, REAL */
    bool is_unsigned;    /* INTEGER */
    bool required;       /* it may neither be left out nor be null */
    struct field *parts; /* ARRAY, MAP: what they hold; OBJECT: its properties */
    size_t parts_len;
    char *head; /* column, tensor: its entry in a request's head, without braces;
                   parameter: its default as JSON */
};

/* -1 in a shape: any length. */
struct tensor {
    struct field field; /* of each number in it */
    int64_t *shape;
    size_t rank;
};

struct signature {
    struct field *columns;
    size_t columns_len;
    struct tensor *tensors; /* in place of columns */
    size_t tensors_len;
    struct field *params; /* ARRAY: a list of any length */
    size_t params_len;
    bool hinted; /* derived from type hints: the model gets a list */
};

/* inputs, params: lists in MLflow's format; NULL or null: none. Errors name the part.
 * *out is NULL if both are absent. */
enum err_code signature_read(const json_t *inputs,
                             const json_t *params,
                             struct signature **out,
                             struct err *err);
/* NULL allowed. */
void signature_destroy(struct signature *signature);

/* ---- mlmodel.c: a model's MLmodel file, as MLflow writes it, with winnow's own
 * flavor `command`. */

#define MLMODEL_FILE "MLmodel"

/* The ways to run a model. */
enum model_kind {
    MODEL_COMMAND, /* a program that reads and writes lines */
    MODEL_PYTHON,  /* MLflow's python_function */
    MODEL_XGBOOST, /* files that the C libraries read */
    MODEL_LIGHTGBM,
    MODEL_CATBOOST,
    MODEL_KIND_NR
};

/* All owned. */
struct mlmodel {
    bool has[MODEL_KIND_NR]; /* flavours that are there */
    char *run;               /* COMMAND: its command line, started in the directory */
    bool csv;                /* COMMAND: it wants rows as CSV, not as JSON */
    bool row_ids;            /* COMMAND: input and output lines start with an id */
    /* The flavour's file or directory, from the model's directory. */
    char *data[MODEL_KIND_NR];
    char *loader;     /* PYTHON: the module that loads it, "mlflow.sklearn" */
    char *code;       /* PYTHON: a directory of modules that it needs; NULL: none */
    char *class_name; /* of a library's model: "xgboost.sklearn.XGBClassifier" */
    char *release;    /* of the library that wrote it, "3.4.2"; NULL: unknown */
    char *categories; /* `metadata.categories` as JSON: {"column": [value, …]} */
    char *unknown;    /* a key that only Python's loader may understand; NULL: none */
    bool is_single_file; /* generated (native_file.c): the file determines the class */
    char *example;       /* a file with a body for its first request; NULL: none */
    struct signature *signature; /* its inputs; NULL: any */
    struct signature *outputs;   /* COMMAND: its predictions; NULL: any */
    /* Borrowed, and set by the caller: the column of requests that goes to work.ids.
     * The model gets it only if its signature names it. NULL: none. */
    const char *id_column;
};

/* `source` names the file in messages. Unknown flavors are skipped; ERR_UNSUPPORTED if
 * there are no others. */
enum err_code mlmodel_parse(struct str text,
                            const char *source,
                            struct mlmodel *out,
                            struct err *err);
/* The library that saved the model in its own format; MODEL_PYTHON: none. */
enum model_kind mlmodel_library(const struct mlmodel *model);
/* If the model's file decides its class: `text`, from which `model` was parsed, changed
 * to specify the library's base class, in a form that workers of all releases honour.
 * Owned. NULL: the class would stay the same. */
char *mlmodel_with_base_class(const struct mlmodel *model, struct str text) MUST_USE;
void mlmodel_fini(struct mlmodel *model);
#define AUTO_MLMODEL CLEANUP(mlmodel_fini)

/* ---- cell.c: validates a cell against its column and writes it for the model
 * (work.c). */

/* JSON has no infinity; all parsers read this number as it. */
#define CELL_INFINITY STR_LIT("1e999")

enum cell_rules {
    CELL_STRICT = 1u << 0, /* of parameters and type hints: "5" is no number */
    CELL_TEXTS = 1u << 1,  /* of `inputs`: binary is the text itself, not base64, and in
                              a column of texts 5 is "5" */
    CELL_INNER = 1u << 2   /* within an object: null is allowed if not required */
};

struct cells {
    unsigned rules;     /* of enum cell_rules */
    struct strbuf room; /* for texts with escapes */
    bool shifted;       /* a datetime had an offset from UTC */
};

/* Appends a value of JSON (base/json_view.h). field: NULL: anything. ERR_USAGE without
 * the place, which the caller knows, and without the value, which may be private. */
enum err_code cell_add_json(struct cells *cells,
                            const struct field *field,
                            struct str value,
                            struct strbuf *out,
                            struct err *err);

/* ---- datetime.c: normalises datetime cells to "2026-01-02T03:04:05" in UTC, keeping
 * any fractional seconds. */

/* Appends an ISO 8601 time: a date, or date and time separated by 'T' or a space, with
 * optional fraction and zone. Appends nothing and returns false for other text. Sets
 * `shifted` if the conversion to UTC changed the time of day. */
bool datetime_add_text(struct str text, bool *shifted, struct strbuf *out);
/* The seconds since 1970 of such a text. */
bool datetime_parse(struct str text, double *out);
/* As datetime_add_text, from nanoseconds since 1970. */
void datetime_add_ns(int64_t ns, struct strbuf *out);

/* ---- native_file.c: generates an MLmodel for a single XGBoost, LightGBM or CatBoost
 * file. Pure. */

/* Bytes at the start of a file that identify its library. */
#define NATIVE_FILE_HEAD_BYTES ((size_t)4096)

/* Returns an MLmodel (mem_free) for the file `name`, which starts with `head`. NULL:
 * the format is unknown. */
char *native_file_mlmodel(const char *name, struct str head) MUST_USE;

/* ---- work.c: a parsed request, in the form that the model's program reads: rows as
 * lines.
 *
 * `head` is a JSON object on one line. Its `form` specifies what a line of `rows` is,
 * and which other fields describe it:
 *
 *   form      a line                               fields of the head
 *   columns   an array, a cell for each column     "columns": [{"name": "sl",
 *                                                  "type": "double"}, …]
 *   tensor    an item of the first axis            "dtype": "float64", "shape": [4]
 *   tensors   an array, such an item of each       "tensors": [{"name": "x", "dtype":
 *             tensor                               "float64", "shape": [4]}, …]
 *   values    an item of a list
 *   lines     a command's input line, verbatim     "header": "sl,sw", only for CSV
 *   whole     the whole input as one object;
 *             there is one line
 *   parquet   no lines: the bytes of a file, which
 *             count as one
 *
 * A command gets `lines` and `whole`, a C library `columns` and `tensor`, and Python
 * all but `lines`. If the model has parameters, the head holds their values:
 * {"params": {"add": 10.0}}. For a command they are additional cells of each row.
 *
 * `columns` has "shifted": true if a datetime had an offset from UTC.
 *
 * Cells match their column's type, so readers need not check them:
 *
 *   boolean        true, false
 *   integer, long  an integer within their range
 *   float, double  a number; infinity is 1e999
 *   string         a string, or a number or boolean if the request had one
 *   datetime       "2026-01-02T03:04:05" in UTC, with up to 9 fractional digits
 *   binary         base64
 *   array, object, map   of such cells (`items`, `properties`, `values` next to `type`)
 *   any            whatever the request had
 *
 * null is a missing value: NaN for float and double. Integer and boolean columns have
 * it only if they are optional. For Python an empty CSV cell in a
 * string column is NaN, as in pandas. A column or tensor without `type`, `dtype` or
 * `name` has none in the signature either, and its values are passed unchanged; its
 * `seen` only distinguishes heads. `shape` is that of an item, which may also be a flat
 * list of its values; a tensor without it has items of different shapes.
 *
 * A program's response is one JSON value for the whole request, usually an array with
 * an item per line. */

struct work {
    char *head;      /* as above; requests with equal heads can be batched */
    char *rows;      /* lines, each with its newline */
    char *ids;       /* a line of JSON per row (mlmodel.id_column); NULL: none */
    size_t rows_len; /* bytes */
    uint32_t count;  /* lines */
    bool alone;      /* never batch it with others */
    bool bare;       /* clients expect the response without "predictions" around it */

    bool ignores_params; /* the request has some, and the model declares none */
};

/* Appends a JSON value as a line of `ids`. */
void work_add_id(struct str value, struct strbuf *ids);
/* A copy, for work_fini. The ids move to it, because workers do not need them. */
struct work work_for_sample(struct work *work);
/* Zeroed structs are allowed. */
void work_fini(struct work *work);

/* ---- request.c: MLflow's scoring protocol: converts a request body to rows for a
 * model, and its predictions to a response body. */

/* type: the Content-Type, or NULL. kind selects the row format: objects or CSV for a
 * command, columns for Python. ERR_UNSUPPORTED: unknown content type (415). ERR_TOOBIG:
 * the rows would be far larger than the body (413). ERR_USAGE and ERR_INVALID are
 * MLflow's BAD_REQUEST and INVALID_PARAMETER_VALUE. Messages name columns and rows,
 * never values. */
enum err_code request_read(const struct mlmodel *model,
                           enum model_kind kind,
                           const char *type,
                           struct str body,
                           struct work *out,
                           struct err *err);

/* Checks the `params` of future requests. ERR_INVALID: not a JSON object, a name that
 * the signature lacks, or a value of the wrong type. If it declares none, they only
 * cause a warning; `warn` may be NULL. */
enum err_code request_check_params(const struct mlmodel *model,
                                   struct str json,
                                   warn_fn *warn,
                                   struct err *err);

/* Builds the response body from the model's output, one JSON value. Python's NaN and
 * infinities become null. bare: as in the request's work. */
void response_print(bool bare, struct str response, struct strbuf *out);
/* Appends a command's output line for one row, given without its newline. Text that is
 * not JSON becomes a JSON string. */
void response_add_line(struct str line, struct strbuf *out);

/* ---- response_rows.c: splits a model's response into one prediction per row. Pure. */

struct response_rows {
    VEC(struct str)
    values;     /* JSON, one per row; points into the response or into `text` */
    char *text; /* owned; may be NULL */
};

/* The response is a list with a value per row, an object of such lists or, for a single
 * row, any value. Otherwise ERR_CORRUPT. */
enum err_code response_split(struct str response,
                             size_t rows,
                             struct response_rows *out,
                             struct err *err);

/* ---- table_inputs.c: applies a model's signature to the columns of a table, for files
 * and request bodies alike. A signature may be NULL. */

/* Maps the name of each input to its `struct field`. */
void table_inputs_index(const struct signature *signature, struct map_str *out);

/* Declares the column's type. `position` counts the columns that the model gets, for
 * signatures without names. */
void table_inputs_declare(const struct signature *signature,
                          const struct map_str *index,
                          struct str name,
                          size_t position,
                          struct typed_column *column);

#endif
