/* SPDX-License-Identifier: Apache-2.0 */
/* reader.c – buffers the input, cuts it into chunks, and hashes the consumed text.
 *
 *     hashed     │ text: at ──► parsed rows │ rest
 *     ───────────┴──────────────────────────┴─────
 *                base
 *
 * A row is complete if text follows it or the file has ended. Otherwise more is
 * read, and the row is parsed again. */
#include "serving/score/score.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/ascii.h"
#include "base/minmax.h"
#include "base/sys/fsx.h"
#include "client/points/points.h"
#include "serving/score/internal.h"

/* Size of the sample from which columns are decided. It grows up to ROW_BYTES_MAX while
 * it lacks a whole row, or a value of a column whose type must be inferred. */
#define SAMPLE_BYTES ((size_t)1024 * 1024)
#define READ_BYTES   ((size_t)256 * 1024)
/* Deflate expands data up to a thousand times. */
#define READ_COMPRESSED_BYTES ((size_t)32 * 1024)
/* A longer row is almost certainly an unclosed quote. */
#define ROW_BYTES_MAX ((size_t)16 * 1024 * 1024)
/* More is read ahead only to compare it with an earlier run. */
#define TEXT_BYTES_MAX ((size_t)1024 * 1024 * 1024)
/* Maximum size of a chunk, however few rows it has. */
#define CHUNK_BYTES_MAX ((size_t)1024 * 1024)
#define STOP_POLL_MS    100

struct reader {
    const char *path; /* for messages */
    const atomic_bool *stop;
    int fd;
    uint64_t size;            /* of a regular file; otherwise 0 */
    struct timespec modified; /* likewise */
    bool ended;
    struct table_file *file;
    struct err failure; /* a read error, which every later read repeats */
    struct strbuf text;
    uint64_t base;
    size_t at;
    struct blob_sum *sum;
    uint64_t rows; /* before `at` */
    size_t line;   /* that begins there */
    bool is_json;
    const struct signature *signature;
    struct map_str inputs; /* the signature's, by name */
    struct table_options options;
    struct table_reader table; /* empty for JSON */
    struct row_columns columns;
    struct lines labels; /* of the last chunk */
    struct strbuf head;  /* a request body up to its first row */
    struct strbuf warnings;
    struct form form;
};

/* ---- text ---- */

static enum err_code wait_for_input(const struct reader *reader, struct err *err)
{
    struct pollfd input = { .fd = reader->fd, .events = POLLIN };
    while (!atomic_load(reader->stop)) {
        if (poll(&input, 1, STOP_POLL_MS) != 0) {
            return ERR_OK; /* an error shows when it is read */
        }
    }
    return err_set(err, ERR_CLOSED, "interrupted");
}

/* Reading on after a file was rewritten in place would mix its old and new rows. */
static bool has_changed(const struct reader *reader)
{
    struct stat st;
    return fstat(reader->fd, &st) == 0 && S_ISREG(st.st_mode)
           && ((uint64_t)st.st_size != reader->size
               || st.st_mtim.tv_sec != reader->modified.tv_sec
               || st.st_mtim.tv_nsec != reader->modified.tv_nsec);
}

/* Appends the text of the next bytes, which may be none, or sets `ended`. */
static enum err_code read_more(struct reader *reader, struct err *err)
{
    /* Doubles the buffer, so that a long row is not parsed again too often. */
    size_t want = MAX_OF(reader->text.len, READ_BYTES);
    size_t had = reader->text.len;
    if (reader->base + had == 0 || table_file_is_compressed(reader->file)) {
        want = READ_COMPRESSED_BYTES;
    }
    AUTO_FREE char *bytes = mem_alloc(want);
    struct err *failure = &reader->failure;
    enum err_code code = failure->code == ERR_OK ? wait_for_input(reader, err) : ERR_OK;
    if (code != ERR_OK) {
        return code;
    }
    ssize_t n = failure->code == ERR_OK ? read(reader->fd, bytes, want) : -1;
    if (n < 0 && failure->code == ERR_OK && errno != EINTR) {
        (void)err_set_errno(failure, errno, "cannot read the file");
    }
    if (n >= 0 && has_changed(reader)) {
        (void)err_set(
            failure, ERR_INVALID,
            "the file changed while it was being read; run the command again");
    } else if (n >= 0
               && table_file_feed(reader->file, str_from_n(bytes, (size_t)n),
                                  &reader->text, failure)
                      == ERR_OK
               && memchr(strbuf_cstr(&reader->text) + had, '\0', reader->text.len - had)
                      != NULL) {
        (void)err_set(failure, ERR_INVALID, "not a text file: it contains NUL bytes");
    }
    if (failure->code != ERR_OK) {
        strbuf_truncate(&reader->text, had);
        return err_set(err, failure->code, "%s", failure->msg);
    }
    reader->ended = n == 0;
    return ERR_OK;
}

static enum err_code fill(struct reader *reader, size_t len, struct err *err)
{
    enum err_code code = ERR_OK;
    while (code == ERR_OK && !reader->ended && reader->text.len < len) {
        code = read_more(reader, err);
    }
    return code;
}

/* Hashes and discards the consumed text. */
static void settle(struct reader *reader)
{
    if (reader->at > 0) {
        blob_sum_add(reader->sum, reader->text.ptr, reader->at);
        strbuf_consume(&reader->text, reader->at);
        reader->base += reader->at;
        reader->at = 0;
    }
}

static void hash_of(const struct blob_sum *sum, struct blob_hash *out)
{
    struct blob_sum *copy = blob_sum_copy(sum);
    blob_sum_end(copy, out);
    blob_sum_destroy(copy);
}

/* ---- the beginning ---- */

/* A header may begin with a name such as [id]. */
static bool is_json(struct str text)
{
    return text.ptr[0] == '{'
           || (text.ptr[0] == '[' && !(text.len > 1 && ascii_starts_name(text.ptr[1])));
}

static enum err_code
begin_json(struct reader *reader, struct str sample, bool *enough_out, struct err *err)
{
    const struct table_options *options = &reader->options;
    struct row_columns *columns = &reader->columns;
    bool is_ordered =
        object_rows_columns((struct object_reader){ sample, 0, 1 }, columns);
    *enough_out = columns->list.len > 0;
    if (columns->list.len == 0) {
        return err_set(err, ERR_INVALID,
                       "line 1: expected JSON objects with at least one field");
    }
    for (size_t i = 0; i < columns->list.len; i++) {
        const struct field *field =
            map_str_get(&reader->inputs, str_from(columns->list.ptr[i].name));
        columns->list.ptr[i].is_required =
            !columns->as_items
            && (field != NULL ? field->required : map_str_len(&reader->inputs) == 0);
    }
    strbuf_adds(&reader->head,
                columns->as_items ? "{\"inputs\":[" : "{\"dataframe_records\":[");
    if (!is_ordered && !columns->as_items && map_str_len(&reader->inputs) == 0) {
        strbuf_adds(
            &reader->warnings,
            "the rows have their fields in different orders, and a model that takes "
            "columns by position gets them as they first appear: give the first row "
            "all fields in the model's order, with null for missing ones\n");
    }
    if (options->delimiter != '\0' || options->decimal != '\0'
        || options->types_len + options->na_len > 0) {
        strbuf_adds(
            &reader->warnings,
            "--delimiter, --decimal, --column-type and --na have no effect on JSON\n");
    }
    return ERR_OK;
}

/* Decides the columns of a table, and everything that depends on the decision. */
static enum err_code decide_table(struct reader *reader, struct err *err)
{
    struct table_reader *table = &reader->table;
    table_rows_declare(table, &reader->columns, reader->signature, &reader->inputs);
    enum err_code code = table_reader_decide(table, err);
    strbuf_reset(&reader->head);
    if (reader->columns.as_items) {
        strbuf_adds(&reader->head, "{\"inputs\":[");
    } else {
        table_rows_add_head(&reader->columns, &reader->head);
    }
    strbuf_reset(&reader->warnings);
    table_reader_add_warnings(table, &reader->warnings);
    return code;
}

static enum err_code
begin_table(struct reader *reader, struct str sample, bool *enough_out, struct err *err)
{
    struct table_reader *table = &reader->table;
    const struct table_config config = { &reader->options, &reader->inputs, false };
    enum err_code code = table_reader_open(table, &config, sample, err);
    if (code == ERR_OK
        && str_starts(str_from(table->columns.ptr[0].name), STR_LIT("{\""))) {
        return err_set(err, ERR_INVALID,
                       "line %zu looks like JSON: remove the lines above it",
                       table->header_line);
    }
    if (code == ERR_OK) {
        code = table_rows_columns(table, &reader->inputs, &reader->columns, err);
    }
    if (code != ERR_OK) {
        return code;
    }
    *enough_out = table_reader_sample(table, sample.len < reader->text.len) > 0;
    code = decide_table(reader, err);
    for (size_t i = 0; i < table->columns.len; i++) {
        *enough_out = *enough_out && !column_lacks_sample(&table->columns.ptr[i]);
    }
    reader->at = table->csv.at;
    reader->line = table->csv.line;
    return code;
}

/* The sample does not depend on how the reads were split, so a run that resumes comes
 * to the same decisions. */
static enum err_code
begin_with(struct reader *reader, size_t bytes, bool *enough_out, struct err *err)
{
    const struct signature *signature = reader->signature;
    struct str sample = str_sub(strbuf_str(&reader->text), 0, bytes);
    table_reader_fini(&reader->table);
    row_columns_fini(&reader->columns);
    reader->columns.as_items =
        signature != NULL && signature->hinted && signature->columns_len == 1;
    if (str_trim(sample).len == 0) {
        return err_set(err, ERR_INVALID, "the file is empty");
    }
    reader->is_json = is_json(str_trim(sample));
    return reader->is_json ? begin_json(reader, sample, enough_out, err)
                           : begin_table(reader, sample, enough_out, err);
}

static struct form form_of(const struct reader *reader, enum reader_output output)
{
    const struct column_context *context = &reader->table.context;
    struct form form = { .sep = ',', .decimal = '.' };
    bool same = output == READER_SAME;
    form.json = output == READER_JSON || (same && reader->is_json);
    if (output == READER_TSV || (same && context->delimiter == '\t')) {
        form.sep = '\t';
    } else if (context->delimiter == ';') {
        form.sep = ';';
    }
    bool commas = context->known_commas
                  || (!context->points && (context->commas || form.sep == ';'));
    if (reader->options.decimal != '\0') {
        commas = reader->options.decimal == ',';
    }
    form.decimal = (char)(commas && !form.json && !reader->is_json ? ',' : '.');
    return form;
}

static enum err_code
begin(struct reader *reader, const struct reader_config *config, struct err *err)
{
    enum err_code code = ERR_OK;
    bool enough = false;
    for (size_t bytes = SAMPLE_BYTES; !enough; bytes *= 4) {
        code = fill(reader, bytes + 1, err);
        if (code != ERR_OK) {
            break;
        }
        code = begin_with(reader, bytes, &enough, err);
        enough = enough || reader->text.len <= bytes || bytes >= ROW_BYTES_MAX;
    }
    reader->form = form_of(reader, config->output);
    return code == ERR_OK ? code : ((void)err_wrap(err, "%s", reader->path), code);
}

enum err_code
reader_open(const struct reader_config *config, struct reader **out, struct err *err)
{
    bool is_stdin = strcmp(config->path, "-") == 0;
    int fd = is_stdin ? dup(STDIN_FILENO) : open(config->path, O_RDONLY | O_CLOEXEC);
    struct stat st;
    if (fd < 0) {
        return err_set_errno(err, errno, "cannot open '%s'", config->path);
    }
    struct reader *reader = mem_alloc(sizeof *reader);
    *reader = (struct reader){ .path = is_stdin ? "standard input" : config->path,
                               .stop = config->stop,
                               .fd = fd,
                               .text = STRBUF_INIT(TEXT_BYTES_MAX),
                               .sum = blob_sum_create(),
                               .line = 1,
                               .file = table_file_create(),
                               .signature = config->signature,
                               .options = config->options,
                               .head = STRBUF_INIT(TEXT_BYTES_MAX),
                               .warnings = STRBUF_INIT(TEXT_BYTES_MAX) };
    lines_init(&reader->labels);
    table_inputs_index(reader->signature, &reader->inputs);
    if (fstat(fd, &st) == 0 && S_ISREG(st.st_mode)) {
        reader->size = (uint64_t)st.st_size;
        reader->modified = st.st_mtim;
    }
    enum err_code code = begin(reader, config, err);
    if (code != ERR_OK) {
        reader_close(reader);
        return code;
    }
    *out = reader;
    return ERR_OK;
}

void reader_close(struct reader *reader)
{
    if (reader == NULL) {
        return;
    }
    row_columns_fini(&reader->columns);
    table_reader_fini(&reader->table);
    map_str_fini(&reader->inputs);
    table_file_destroy(reader->file);
    lines_fini(&reader->labels);
    strbuf_fini(&reader->warnings);
    strbuf_fini(&reader->head);
    strbuf_fini(&reader->text);
    blob_sum_destroy(reader->sum);
    fsx_fd_cleanup(&reader->fd);
    mem_free(reader);
}

const struct form *reader_form(const struct reader *reader)
{
    return &reader->form;
}

const struct row_columns *reader_columns(const struct reader *reader)
{
    return &reader->columns;
}

uint64_t reader_size(const struct reader *reader)
{
    return table_file_is_compressed(reader->file) ? 0 : reader->size;
}

const char *reader_warnings(const struct reader *reader)
{
    return strbuf_cstr(&reader->warnings);
}

void reader_describe(const struct reader *reader, struct strbuf *out)
{
    for (size_t i = 0; i < reader->table.columns.len; i++) {
        const struct typed_column *column = &reader->table.columns.ptr[i];
        bool number = column->type == TABLE_NUMBER;
        if (!column->unused) {
            strbuf_addf(out, "%s%s%s ", table_type_name(column->type),
                        number && column->decimal == ',' ? "-comma" : "",
                        column->type == TABLE_STRING && column->declared != TABLE_AUTO
                            ? "-declared"
                            : "");
        }
    }
    for (size_t i = 0; i < reader->options.na_len && !reader->is_json; i++) {
        strbuf_addf(out, "na=%s ", reader->options.na[i]);
    }
}

void reader_set_label(struct reader *reader, size_t column)
{
    ASSERT(column < reader->columns.list.len);
    reader->columns.list.ptr[column].is_label = true;
    if (!reader->is_json) {
        IGNORE_ERR(decide_table(reader, NULL), "reader_open has checked the options");
    }
}

enum err_code reader_set_id(struct reader *reader, const char *name, struct err *err)
{
    size_t column = row_columns_find(&reader->columns, str_from(name));
    if (column == reader->columns.list.len) {
        return err_set(err, ERR_USAGE, "--id: the input has no column '%s'", name);
    }
    if (reader->columns.as_items && !reader->is_json) {
        return err_set(
            err, ERR_USAGE,
            "--id: the model takes a list of values, which have no ids: omit --id");
    }
    struct column *id = &reader->columns.list.ptr[column];
    id->is_id = !map_str_has(&reader->inputs, str_from(text_or(id->sent, name)));
    return reader->is_json ? ERR_OK : decide_table(reader, err);
}

struct str reader_label(const struct reader *reader, size_t row)
{
    return lines_between(&reader->labels, row, row + 1);
}

/* ---- rows ---- */

enum err_code reader_pass(struct reader *reader,
                          const struct place *place,
                          bool *same_out,
                          struct err *err)
{
    struct blob_hash hash;
    size_t len = (size_t)(place->text - reader->base);
    enum err_code code = fill(reader, len + 1, err);
    *same_out = false;
    if (code != ERR_OK) {
        (void)err_wrap(err, "%s", reader->path);
        return code;
    }
    if (place->text < reader->base || reader->text.len < len) {
        return ERR_OK;
    }
    /* The file ended there without a line break, and its last row has grown since. */
    if (!reader->is_json && len > 0 && reader->text.len > len
        && strchr("\r\n", reader->text.ptr[len - 1]) == NULL) {
        return ERR_OK;
    }
    struct blob_sum *sum = blob_sum_copy(reader->sum);
    blob_sum_add(sum, reader->text.ptr, len);
    hash_of(sum, &hash);
    *same_out = blob_hash_eq(&hash, &place->hash);
    if (*same_out) {
        reader->at = len;
        reader->rows = place->rows;
        reader->line = (size_t)place->line;
        settle(reader);
    }
    blob_sum_destroy(sum);
    return ERR_OK;
}

/* The outcome of reading a row from text that may be cut. */
struct attempt {
    bool found;
    bool cut;    /* it may continue after the text */
    size_t line; /* where it begins */
    size_t end;
    size_t end_line;
};

static enum err_code try_object(struct reader *reader,
                                struct chunk *chunk,
                                struct attempt *out,
                                struct err *err)
{
    struct object_reader objects = { strbuf_str(&reader->text), reader->at,
                                     reader->line };
    enum err_code code = ERR_OK;
    object_rows_skip(&objects);
    out->found = objects.at < objects.text.len;
    out->line = objects.line;
    if (out->found) {
        code = object_rows_next(&reader->columns, &objects, &reader->form, chunk,
                                &reader->labels.text, err);
    }
    out->cut = code == ERR_AGAIN || objects.at >= objects.text.len;
    out->end = objects.at;
    out->end_line = objects.line;
    return code == ERR_AGAIN ? ERR_INVALID : code;
}

/* An empty row is a row of missing values if the model can take those. Required
 * integers and booleans cannot be missing, so then it only separates other rows. */
static bool is_separator(const struct reader *reader)
{
    bool needs_value = false;
    for (size_t i = 0; i < reader->table.columns.len; i++) {
        if (str_trim(reader->table.cells[i].raw).len > 0) {
            return false;
        }
        const struct field *field = map_str_get(
            &reader->inputs, str_from(text_or(reader->columns.list.ptr[i].sent, "")));
        needs_value =
            needs_value
            || (field != NULL && field->required
                && (field->type == FIELD_INTEGER || field->type == FIELD_BOOLEAN));
    }
    return needs_value && reader->table.columns.len > 1;
}

static enum err_code try_row(struct reader *reader,
                             struct chunk *chunk,
                             struct attempt *out,
                             struct err *err)
{
    struct table_reader *table = &reader->table;
    struct cell_reader *csv = &table->csv;
    csv->text = strbuf_str(&reader->text);
    csv->at = reader->at;
    csv->line = reader->line;
    csv->open_quote = false;
    enum err_code code = table_reader_next(table, &out->found, err);
    if (code == ERR_OK && out->found && is_separator(reader)) {
        out->found = false;
    }
    if (code == ERR_OK && out->found && reader->form.json) {
        code = table_rows_check_utf8(table, err);
    }
    if (code == ERR_OK && out->found) {
        table_rows_add(table, &reader->columns, &reader->form, chunk,
                       &reader->labels.text);
    }
    out->cut = csv->at >= csv->text.len
               || (csv->open_quote && csv->text.len - reader->at < SAMPLE_BYTES);
    out->line = out->found ? table->row_line : csv->line;
    out->end = csv->at;
    out->end_line = csv->line;
    return code;
}

/* Reads more input, because the current row continues past the buffer. */
static enum err_code
more_of_row(struct reader *reader, enum err_code code, struct err *err)
{
    if (reader->text.len - reader->at < ROW_BYTES_MAX) {
        settle(reader);
        return read_more(reader, err);
    }
    return code != ERR_OK ? code
                          : err_set(err, ERR_TOOBIG, "the row is longer than 16 MiB");
}

/* Adds the next row, if any is left. */
static enum err_code
next_row(struct reader *reader, struct chunk *chunk, struct err *err)
{
    enum err_code code = ERR_OK;
    struct attempt row = { .found = false };
    while (code == ERR_OK && !row.found
           && (reader->at < reader->text.len || !reader->ended)) {
        code = reader->is_json ? try_object(reader, chunk, &row, err)
                               : try_row(reader, chunk, &row, err);
        if (row.cut && !reader->ended) {
            row.found = false;
            code = more_of_row(reader, code, err);
        } else if (code == ERR_OK) {
            reader->at = row.end;
            reader->line = row.end_line;
        }
        bool keep = code == ERR_OK && row.found;
        struct lines *texts[] = { &chunk->sent, &chunk->shown, &reader->labels };
        for (size_t i = 0; i < ARRAY_LEN(texts); i++) {
            (keep ? lines_end : lines_undo)(texts[i]);
        }
    }
    if (code == ERR_OK && row.found) {
        vec_push(&chunk->at, row.line);
        reader->rows++;
        for (size_t i = 0; i < reader->table.columns.len; i++) {
            column_add_late_warning(&reader->table.columns.ptr[i],
                                    &reader->table.cells[i], &reader->warnings);
        }
    } else if (code != ERR_OK && code != ERR_CLOSED) {
        (void)err_wrap(err, "%s: row %llu, line %zu", reader->path,
                       (unsigned long long)reader->rows + 1, row.line);
    }
    return code;
}

static struct place place_of(struct reader *reader)
{
    struct place place = { .rows = reader->rows, .line = reader->line };
    settle(reader);
    place.text = reader->base;
    hash_of(reader->sum, &place.hash);
    return place;
}

enum err_code
reader_next(struct reader *reader, size_t rows, struct chunk **out, struct err *err)
{
    struct chunk *chunk = chunk_create();
    enum err_code code = ERR_OK;
    chunk->begin = place_of(reader);
    lines_fini(&reader->labels);
    lines_init(&reader->labels);
    for (size_t had = 0;
         code == ERR_OK && had < rows && chunk->sent.text.len < CHUNK_BYTES_MAX;) {
        code = next_row(reader, chunk, err);
        if (chunk_rows(chunk) == had) {
            break;
        }
        had++;
    }
    /* Returns the rows before a bad one; the next call reports its error. */
    code = chunk_rows(chunk) > 0 && code != ERR_CLOSED ? ERR_OK : code;
    if (code != ERR_OK || chunk_rows(chunk) == 0) {
        chunk_destroy(chunk);
        *out = NULL;
        return code;
    }
    chunk->end = place_of(reader);
    *out = chunk;
    return ERR_OK;
}

const char *reader_request(const struct reader *reader,
                           const struct chunk *chunk,
                           size_t from,
                           size_t to,
                           struct strbuf *body)
{
    struct str rows = lines_between(&chunk->sent, from, to);
    strbuf_add_str(body, strbuf_str(&reader->head));
    strbuf_add_str(body, str_sub(rows, 0, rows.len - 1)); /* without the last comma */
    strbuf_adds(body, reader->is_json || reader->columns.as_items ? "]}" : "]}}");
    return "application/json";
}
