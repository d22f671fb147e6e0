/* SPDX-License-Identifier: Apache-2.0 */
/* score.h – scores a table with a model. */
#ifndef SERVING_SCORE_SCORE_H
#define SERVING_SCORE_SCORE_H

#include <stdatomic.h>

#include "base/base.h"
#include "base/map.h"
#include "client/connection/where.h"
#include "core/table/table.h"
#include "package/blob.h"
#include "serving/model/model.h"
#include "serving/monitor/monitor.h"
#include "serving/serving.h"

/* ---- chunk.c: consecutive input rows: as the model gets them, as the output shows
 * them, and their predictions. Pure. */

/* Strings stored end to end in one buffer. */
struct lines {
    struct strbuf text;
    VEC(size_t) ends; /* of each in `text` */
};
void lines_init(struct lines *lines);
void lines_fini(struct lines *lines);
/* Ends the line that has been appended to `text`. */
void lines_end(struct lines *lines);
/* Discards the text appended since the last complete line. */
void lines_undo(struct lines *lines);
/* Lines [from, to) together; borrowed. */
struct str lines_between(const struct lines *lines, size_t from, size_t to);

/* A place in the input. */
struct place {
    uint64_t rows;         /* before it, without the header */
    uint64_t line;         /* that begins there, from 1 */
    uint64_t text;         /* bytes of text before it */
    struct blob_hash hash; /* hash of that text */
};

/* The result for one row. */
struct reply {
    enum err_code code;
    struct str text; /* JSON, or why there is none */
};

struct chunk {
    struct lines sent;
    struct lines shown;
    VEC(size_t) at; /* for each row: the line of the input in which it begins */
    struct place begin;
    struct place end;
    struct reply *replies; /* one per row */
    size_t replied;
    VEC(char *) texts; /* storage of the replies; owned */
};

struct chunk *chunk_create(void) MUST_USE;
/* NULL allowed. */
void chunk_destroy(struct chunk *chunk);
size_t chunk_rows(const struct chunk *chunk);
/* Memory that it holds, about. */
size_t chunk_bytes(const struct chunk *chunk);

/* Stores the model's response to rows [from, to), one JSON value. ERR_CORRUPT: it does
 * not have a prediction per row. */
enum err_code chunk_set_response(
    struct chunk *chunk, size_t from, size_t to, struct str response, struct err *err);
/* Stores the error of a request that held only this row. The request's own "row 1" is
 * removed from the message, since it is not the row's number in the input. */
void chunk_reject(struct chunk *chunk, size_t row, enum err_code code, struct str why);
/* Every row has its reply. */
bool chunk_is_complete(const struct chunk *chunk);

/* ---- form.c: the output format of `winnow score`: a table or JSON lines. Pure. */

struct form {
    bool json; /* lines of JSON; else a table */
    char sep;  /* between cells */
    char
        decimal; /* before fractions: '.', or ',' as in the input; not between commas */
};

/* Appends a JSON value, which may contain Python's NaN and Infinity. Numbers keep all
 * their digits. False: the text is not JSON, and a missing value was appended. */
bool form_add_value(const struct form *form, struct str json, struct strbuf *out);
/* A string. */
void form_add_text(const struct form *form, struct str text, struct strbuf *out);
/* Appends what precedes a value: its key, or the separator. `out` holds the row so far,
 * which is not empty. */
void form_add_next(const struct form *form, struct str name, struct strbuf *out);

/* ---- row_columns.c: the columns of the input. Pure. */

struct column {
    char *name;    /* owned; as the input has it */
    char *sent;    /* owned; as the model knows it; NULL: it has no name of its own */
    char *key;     /* owned; in JSON output, if `name` is empty or repeated; or NULL */
    bool is_label; /* it is left out of requests */
    bool is_id;    /* it is sent, but is no input of the model */
    bool is_required; /* JSON: a row without it has a missing value */
};

struct row_columns {
    VEC(struct column) list;
    bool as_items; /* a model with type hints gets a list of values, not a table */
    struct map_str places; /* private: the index + 1 of each name */
};

void row_columns_add(struct row_columns *columns, struct str name);
/* The index of a name, or the number of columns. */
size_t row_columns_find(const struct row_columns *columns, struct str name);
bool row_columns_have(const struct row_columns *columns, struct str name);
/* Appends "a, b, c": the names without the label, in the order of requests. */
void row_columns_describe(const struct row_columns *columns, struct strbuf *out);
void row_columns_fini(struct row_columns *columns);

/* ---- reader.c: streams a file of rows in chunks, detecting whether it is a table or
 * JSON. Blocking; any thread, one at a time. */

enum reader_output {
    READER_SAME, /* as the input */
    READER_CSV,  /* with semicolons where the input has them */
    READER_TSV,
    READER_JSON /* lines */
};

/* What it points to outlives the reader. */
struct reader_config {
    const char *path; /* "-": standard input */
    enum reader_output output;
    const struct signature *signature; /* NULL: none */
    struct table_options options;
    const atomic_bool
        *stop; /* once set, a read that waits for input returns ERR_CLOSED */
};

struct reader;
/* Reads the header, and decides each column's type from the first rows. */
enum err_code
reader_open(const struct reader_config *config, struct reader **out, struct err *err);
/* NULL allowed. */
void reader_close(struct reader *reader);

const struct form *reader_form(const struct reader *reader);
const struct row_columns *reader_columns(const struct reader *reader);
/* Bytes of the text; 0: unknown, as for a pipe or a compressed file. */
uint64_t reader_size(const struct reader *reader);
/* Guesses that the user should see, each a line that ends in a newline; "": none.
 * reader_next may append lines. */
const char *reader_warnings(const struct reader *reader);
/* Appends how cells are read. Rows that were read under another description may have
 * had other values. */
void reader_describe(const struct reader *reader, struct strbuf *out);

/* Leaves a column out of requests. Call it before reader_next and reader_warnings. */
void reader_set_label(struct reader *reader, size_t column);
/* Declares mlmodel.id_column; call it as early. ERR_USAGE: the input cannot have it. */
enum err_code reader_set_id(struct reader *reader, const char *name, struct err *err);
/* The label of a row of the last chunk as a JSON value, null if it is missing. */
struct str reader_label(const struct reader *reader, size_t row);

/* Skips to that place if the text before it is unchanged; otherwise does not move. Pass
 * places in order, before reading the first chunk. */
enum err_code reader_pass(struct reader *reader,
                          const struct place *place,
                          bool *same_out,
                          struct err *err);
/* Reads up to this many rows into a chunk that the caller owns; NULL at the end. Errors
 * name the row and line. */
enum err_code
reader_next(struct reader *reader, size_t rows, struct chunk **out, struct err *err);

/* Builds the request body, a JSON object, for rows [from, to) of the chunk, and returns
 * its content type. */
const char *reader_request(const struct reader *reader,
                           const struct chunk *chunk,
                           size_t from,
                           size_t to,
                           struct strbuf *body);

/* ---- output_name.c: the format that an output file's name or --format selects. Pure.
 */

/* `format` overrides the extension; either may be NULL. ERR_USAGE: the format is
 * unknown, or the extension is that of a format that winnow cannot write. */
enum err_code output_name_format(const char *path,
                                 const char *format,
                                 enum reader_output *out,
                                 struct err *err);
/* Whether the name ends in .gz. NULL allowed. */
bool output_name_is_gzip(const char *path);

/* ---- writer.c: writes chunks in order to OUTPUT.part, which is renamed when
 * complete. A journal (journal.c) lets a later run resume. Blocking; any thread,
 * one at a time. */

/* Suffixes of the files that hold an unfinished output. */
#define WRITER_PART    ".part"
#define WRITER_JOURNAL ".journal"

/* An output is resumed only if all fields but `model` are unchanged. */
struct writer_config {
    /* NULL or "-": standard output. Devices and pipes are written to directly. A name
     * that ends in .gz is compressed. */
    const char *path;
    const char *model;      /* its name, for messages */
    const char *model_hash; /* NULL: unknown, so nothing is resumed */
    const char *params;     /* JSON; NULL: none */
    const char *env;        /* NULL: the model's own */
    bool is_unbatched;      /* the model gets one row at a time */
    bool is_watched;        /* all rows must pass, so nothing is resumed */
    bool errors;            /* add an error column for rows without a prediction */
};

struct writer;
/* Both are borrowed, the reader for the writer's lifetime. Advances the reader past the
 * rows that an earlier run has written. *why_out (owned): why some of its output was
 * discarded, or NULL. */
enum err_code writer_open(const struct writer_config *config,
                          struct reader *reader,
                          struct writer **out,
                          char **why_out,
                          struct err *err);
/* Rows that the output has. */
uint64_t writer_rows(const struct writer *writer);
/* Rows with an error among them. */
uint64_t writer_failed_rows(const struct writer *writer);
/* ERR_USAGE: a row was rejected, and there is no error column; earlier chunks are
 * kept. */
enum err_code
writer_add(struct writer *writer, const struct chunk *chunk, struct err *err);
/* Completes the output, and renames it to its final name. */
enum err_code writer_finish(struct writer *writer, struct err *err);
/* Removes the unfinished output, including the rows of earlier runs. Only writer_close
 * may follow. */
void writer_discard(struct writer *writer);
/* Unfinished output is kept so that it can be resumed. NULL allowed. */
void writer_close(struct writer *writer);

/* ---- pipeline.c: submits all rows of a reader and writes their predictions in order.
 */

/* Borrowed until it is over. */
struct pipeline_config {
    struct uv_loop_s *loop;
    struct reader *reader;
    struct writer *writer;
    const struct mlmodel *model;
    enum model_kind kind;  /* how the model is run */
    const char *params;    /* a JSON object; NULL: none */
    struct sample *sample; /* gets the predicted rows; may be NULL */
    size_t workers;
    bool is_unbatched; /* each row is a request of its own */
    bool errors;       /* a refused row does not end the pipeline */
    atomic_bool *stop; /* set when it ends: the reader's */
    /* Called once, when the output is complete or has failed. */
    void (*ended)(void *ctx, enum err_code code, const char *why);
    void *ctx;
};

struct pipeline;
struct pipeline *pipeline_create(const struct pipeline_config *config) MUST_USE;
/* NULL allowed; after `ended` only. */
void pipeline_destroy(struct pipeline *pipeline);
/* Starts submitting requests. */
void pipeline_begin(struct pipeline *pipeline, struct dispatcher *dispatcher);
/* For dispatcher_callbacks; number: of the request. */
void pipeline_completed(struct pipeline *pipeline,
                        uint64_t number,
                        enum err_code code,
                        struct str text);
/* For dispatcher_callbacks: the model's processes have exited without a surplus
 * line. */
void pipeline_model_finished(struct pipeline *pipeline);
/* Fails the pipeline with this error, once pending reads and writes finish. */
void pipeline_fail(struct pipeline *pipeline, enum err_code code, const char *why);

struct pipeline_stats {
    uint64_t rows;          /* written, by earlier processes too */
    uint64_t refused;       /* rows with an error among them */
    uint64_t bytes;         /* of input that these rows took */
    struct blob_hash input; /* of those bytes */
};
struct pipeline_stats pipeline_stats(const struct pipeline *pipeline);

/* ---- scorer.c: batch inference: writes a prediction for every row of a file. Runs on
 * the caller's event loop. */

struct scorer_callbacks {
    /* Once, when a worker is ready: how the model is run, as "NAME: reason". */
    void (*runtime)(void *ctx, const char *text);
    /* Ten times a second, once a worker is ready. */
    void (*progress)(void *ctx, struct pipeline_stats done);
    /* A worker failed and is restarting. */
    void (*worker_error)(void *ctx, const char *why);
    /* For the user, also in quiet mode. May be called from scorer_open. */
    void (*warning)(void *ctx, const char *text);
    /* Once. err->code is ERR_OK if the output is complete. */
    void (*finished)(void *ctx, const struct err *err);
};

/* Borrowed until scorer_destroy. */
struct scorer_config {
    struct uv_loop_s *loop;
    const struct where *where;
    const char *where_options;  /* for commands in messages; may be "" */
    const char *model;          /* as model_folder_open takes it */
    const char *input;          /* "-": standard input */
    const char *output;         /* as in writer_config */
    struct table_options table; /* how the input is read */
    enum reader_output format;
    const char *params; /* the model's, as a JSON object; NULL: none */
    enum batching batching;
    bool keep_going;       /* write an error for a rejected row instead of stopping */
    uint32_t replicas;     /* 0: one per slot */
    int64_t time_limit_ms; /* per request; 0: the default */
    const char *env;       /* as in workers.c */
    const char *address;   /* as in dispatcher_config */
    const struct recorder_config *watch; /* NULL: no sample is kept */
    struct scorer_callbacks cb;
    void *ctx;
};

/* Strings are borrowed from the scorer. */
struct scorer_status {
    const char *model; /* "digits/7", or a path */
    uint32_t replicas;
    uint64_t input_bytes;       /* 0: unknown */
    const char *restart_reason; /* why earlier output was discarded; NULL: none was */
    bool is_untrusted; /* all predictions so far may be wrong, and were discarded */
    struct pipeline_stats done;
};

struct scorer;

/* Opens the model and the files, and skips the rows that an earlier run has scored.
 * Blocking. */
enum err_code
scorer_open(const struct scorer_config *config, struct scorer **out, struct err *err);
/* Starts the workers, which needs a running coordinator. is_remote: its agents may be
 * on other machines. On success `finished` follows, from the loop. */
enum err_code scorer_start(struct scorer *score, bool is_remote, struct err *err);
/* Stops early; `finished` reports ERR_CLOSED. */
void scorer_interrupt(struct scorer *score);
/* Stops the sweep of the workers. Call it once the loop has run out. Blocking. */
void scorer_stop_workers(struct scorer *score);
/* With `watch`, once the output is complete. Blocking. */
enum err_code scorer_save_sample(struct scorer *score, struct err *err);
struct scorer_status scorer_status(const struct scorer *score);
/* NULL allowed. */
void scorer_destroy(struct scorer *score);

#endif
