/* SPDX-License-Identifier: Apache-2.0 */
/* metric_table.c – reads tables that grow line by line; core/table splits the cells.
 *
 * A header is recognised by the row below it, so the last lines of text are held until
 * a line with numbers arrives. A file may therefore have titles at the top, and a
 * second header with other metrics further down.
 *
 * The comma of 1,234 may be a decimal or a thousands separator. Such rows are held
 * until another number in the file decides it. */
#include "metrics/formats/internal.h"

#include "base/base.h"
#include "metrics/state/state.h"

/* Lines of words that may be the header of the next row. */
#define WAITING_MAX 4u
/* Rows that wait for a clear number. */
#define UNCLEAR_MAX 1000u

/* A line that waits. */
struct waiting {
    char *text;
    size_t len;
    bool apart; /* an empty line stands before it */
    bool muted;
    bool meant; /* with blanks between names, it has one that is asked for */
};

struct table_column {
    struct row_column *to; /* NULL: gives nothing */
    bool numbers;          /* a row had one */
};

struct metric_table {
    struct metric_rows *rows; /* borrowed */
    bool any;
    char sep;
    bool index; /* the first cell of a row has no name */
    VEC(struct table_column) columns;
    bool named;
    VEC(struct waiting) words;
    bool apart; /* the last line was empty */
    VEC(struct waiting) unclear;
    char decimal; /* the mark before fractions; '\0': not known yet */
    size_t next;  /* row */
    struct strbuf cell;
};

static bool is_number(enum cell_kind is)
{
    return is == CELL_NUMBER || is == CELL_AMBIGUOUS;
}

/* ---- cells ----------------------------------------------------------------------- */

static struct cell_reader reader_of(struct str line, char sep, struct strbuf *cell)
{
    strbuf_reset(cell);
    return (struct cell_reader){ .text = line, .line = 1, .sep = sep, .cell = *cell };
}

/* The next cell, trimmed; false: there is none. A quote without its end is text. */
static bool next_cell(struct cell_reader *reader, struct str *out)
{
    if (reader->row_ends) {
        return false;
    }
    IGNORE_ERR(cell_reader_next(reader, NULL), "it is read to the end of the line");
    *out = str_trim(strbuf_str(&reader->cell));
    return true;
}

static struct waiting wait_with(struct str line, bool apart, bool muted)
{
    return (struct waiting){ .text = mem_dup(line.ptr, line.len),
                             .len = line.len,
                             .apart = apart,
                             .muted = muted };
}

static struct str text_of(const struct waiting *line)
{
    return str_from_n(line->text, line->len);
}

static void waiting_reset(struct waiting *lines, size_t *len)
{
    for (size_t i = 0; i < *len; i++) {
        mem_free(lines[i].text);
    }
    *len = 0;
}

/* ---- names ----------------------------------------------------------------------- */

/* Names of metrics often have one of these signs, words of a sentence do not. */
static bool has_mark(struct str text)
{
    return str_chr(text, '_') < text.len || str_chr(text, '/') < text.len;
}

/* Whether the cell names a step or a wanted metric. */
static bool is_wanted_column(const struct metric_names *names, struct str cell)
{
    bool meant = metric_step_rank(cell) < STEP_NONE;
    for (size_t i = 0; i < names->wanted.len && !meant; i++) {
        meant = str_eq_nocase(names->wanted.ptr[i].name, cell);
    }
    return meant;
}

static bool has_wanted(struct metric_table *table,
                       struct str line,
                       char sep,
                       const struct metric_names *names)
{
    struct cell_reader reader = reader_of(line, sep, &table->cell);
    struct str cell;
    bool meant = false;
    while (!meant && next_cell(&reader, &cell)) {
        meant = is_wanted_column(names, cell);
    }
    table->cell = reader.cell;
    return meant;
}

/* Two columns of one name: neither is it. */
static bool drop_duplicate(struct metric_table *table, const struct row_column *column)
{
    for (size_t i = 0; i < table->columns.len; i++) {
        if (table->columns.ptr[i].to == column) {
            table->columns.ptr[i].to = NULL;
            return true;
        }
    }
    return false;
}

static void read_names(struct metric_table *table,
                       struct str line,
                       struct table_fit fit,
                       struct metric_names *names)
{
    struct cell_reader reader = reader_of(line, fit.sep, &table->cell);
    struct str cell;
    table->named = true;
    table->sep = fit.sep;
    table->index = fit.shape == SHAPE_INDEX;
    table->columns.len = 0;
    while (next_cell(&reader, &cell) && table->columns.len < METRIC_COLUMNS_MAX) {
        char decimal = '\0';
        double number = 0;
        struct row_column *column = cell_parse(cell, &decimal, &number) == CELL_TEXT
                                        ? metric_rows_column(table->rows, cell)
                                        : NULL;
        if (column != NULL && drop_duplicate(table, column)) {
            metric_names_remark(
                names, mem_printf("two columns are named '%s', so neither is read",
                                  row_column_name(column)));
            column = NULL;
        }
        vec_push(&table->columns, ((struct table_column){ .to = column }));
    }
    table->cell = reader.cell;
}

/* Whether the words may be names with blanks between them, and no sentence. */
static bool may_be_blanks(const struct metric_table *table, const struct waiting *words)
{
    bool sure = table->named ? words->apart || has_mark(text_of(words)) : table->any;
    return sure || words->meant;
}

/* Looks for the header of the row among the words that wait: the nearest one, but
 * rather one with a name that is meant. */
static void
find_names(struct metric_table *table, struct str row, struct metric_names *names)
{
    struct table_fit best = {};
    struct str line = {};
    bool meant = false;
    for (size_t i = table->words.len; i > 0 && !meant; i--) {
        const struct waiting *words = &table->words.ptr[i - 1];
        struct table_fit fit =
            table_fit(text_of(words), row, may_be_blanks(table, words));
        if (fit.score == 0) {
            continue;
        }
        meant = has_wanted(table, text_of(words), fit.sep, names);
        if (best.score == 0 || meant) {
            best = fit;
            line = text_of(words);
        }
    }
    if (best.score > 0) {
        read_names(table, line, best, names);
    }
}

/* ---- rows ------------------------------------------------------------------------ */

static size_t count_cells(struct metric_table *table, struct str line)
{
    struct cell_reader reader = reader_of(line, table->sep, &table->cell);
    struct str cell;
    size_t count = 0;
    size_t full = 0;
    while (next_cell(&reader, &cell)) {
        count++;
        full = cell.len > 0 ? count : full;
    }
    table->cell = reader.cell;
    return full;
}

/* In how many pieces commas have cut the cells of a column, where they also stand
 * before fractions: 1,0,75 are two cells. 0: it cannot be told. */
static size_t parts_of(const struct metric_table *table, size_t column, size_t cells)
{
    size_t columns = table->columns.len + (table->index ? 1 : 0);
    size_t more = cells > columns ? cells - columns : 0;
    size_t metrics = 0;
    for (size_t i = 0; i < table->columns.len; i++) {
        const struct row_column *one = table->columns.ptr[i].to;
        metrics += one != NULL && !row_column_is_integer(one);
    }
    const struct row_column *this = table->columns.ptr[column].to;
    bool whole = this == NULL || row_column_is_integer(this);
    if (more == 0 || table->sep != ',') {
        return 1;
    }
    return more == metrics ? (whole ? 1 : 2) : (more == columns ? 2 : 0);
}

/* A parsed cell; its text is valid until the next cell is read. */
struct read_cell {
    enum cell_kind is;
    double value;
    struct str text;
};

/* The column's cell, joined again if it was cut. */
static bool column_cell(struct metric_table *table,
                        struct cell_reader *reader,
                        size_t pieces,
                        struct strbuf *joined,
                        struct read_cell *out)
{
    *out = (struct read_cell){ .is = CELL_AMBIGUOUS };
    if (!next_cell(reader, &out->text)) {
        return false;
    }
    if (pieces == 2) {
        strbuf_reset(joined);
        strbuf_add_str(joined, out->text);
        strbuf_addc(joined, ',');
        if (next_cell(reader, &out->text)) {
            strbuf_add_str(joined, out->text);
        }
        out->text = strbuf_str(joined);
    }
    if (pieces > 0) {
        out->is = cell_parse(out->text, &table->decimal, &out->value);
    }
    return true;
}

/* Passes the row's cells on, or only looks at them: whether a number is unclear. */
static bool read_cells(struct metric_table *table, struct str line, bool look)
{
    AUTO_STRBUF struct strbuf joined = STRBUF_INIT(LINE_BYTES_MAX);
    size_t cells = count_cells(table, line);
    struct cell_reader reader = reader_of(line, table->sep, &table->cell);
    struct read_cell cell;
    bool unclear = false;
    if (table->index) {
        next_cell(&reader, &cell.text);
    }
    for (size_t i = 0; i < table->columns.len; i++) {
        struct row_column *column = table->columns.ptr[i].to;
        if (!column_cell(table, &reader, parts_of(table, i, cells), &joined, &cell)) {
            break;
        }
        if (column != NULL && !look) {
            metric_rows_cell(table->rows, column, cell.is, cell.value, cell.text);
        }
        table->columns.ptr[i].numbers |= is_number(cell.is);
        unclear |= cell.is == CELL_AMBIGUOUS && column != NULL
                   && !row_column_is_integer(column);
    }
    table->cell = reader.cell;
    return unclear;
}

static void emit_row(struct metric_table *table,
                     struct str line,
                     bool muted,
                     const struct metric_sink *sink)
{
    struct row_place place = { table->next++, .counted = true, .muted = muted };
    read_cells(table, line, false);
    metric_rows_end(table->rows, place, sink);
}

static void emit_unclear(struct metric_table *table, const struct metric_sink *sink)
{
    for (size_t i = 0; i < table->unclear.len; i++) {
        const struct waiting *row = &table->unclear.ptr[i];
        emit_row(table, text_of(row), row->muted, sink);
    }
    waiting_reset(table->unclear.ptr, &table->unclear.len);
}

static void read_row(struct metric_table *table,
                     struct str line,
                     bool muted,
                     const struct metric_sink *sink)
{
    if (table->decimal == '\0') {
        bool unclear = read_cells(table, line, true) || table->unclear.len > 0;
        if (unclear && table->decimal == '\0' && table->unclear.len < UNCLEAR_MAX) {
            vec_push(&table->unclear, wait_with(line, false, muted));
            return;
        }
    }
    emit_unclear(table, sink);
    emit_row(table, line, muted, sink);
}

/* ---- lines ----------------------------------------------------------------------- */

/* What a line is beneath the names. */
struct look {
    bool numbers, texts;
    bool same;    /* as many cells as names */
    bool row;     /* its words stand where others did: it is a row without a number */
    bool renames; /* there is a name among them: one of the header, or like one */
};

static struct look look_at(struct metric_table *table, struct str line)
{
    struct look look = {};
    struct cell_reader reader = reader_of(line, table->sep, &table->cell);
    struct str cell;
    size_t at = 0;
    for (; next_cell(&reader, &cell); at++) {
        char decimal = table->decimal;
        double value = 0;
        enum cell_kind is = cell_parse(cell, &decimal, &value);
        size_t place = at - (table->index ? 1 : 0);
        struct table_column under = {};
        if (place < table->columns.len) {
            under = table->columns.ptr[place];
        }
        const struct row_column *column = under.to;
        bool words = column != NULL && !row_column_is_integer(column) && !under.numbers;
        look.numbers |= is_number(is);
        look.texts |= is == CELL_TEXT;
        look.row |= is == CELL_TEXT && words;
        look.renames |= is == CELL_TEXT && column != NULL
                        && (str_eq_nocase(str_from(row_column_name(column)), cell)
                            || (!words && has_mark(cell)));
    }
    look.same = at == table->columns.len + (table->index ? 1 : 0);
    table->cell = reader.cell;
    return look;
}

static void keep_words(struct metric_table *table,
                       struct str line,
                       bool muted,
                       const struct metric_names *names)
{
    /* Comments name the columns in some programs. */
    while (line.len > 0 && strchr("#% \t", line.ptr[0]) != NULL) {
        line = str_sub(line, 1, line.len);
    }
    if (table->words.len == WAITING_MAX) {
        mem_free(table->words.ptr[0].text);
        vec_remove_at(&table->words, 0);
    }
    struct waiting words = wait_with(line, table->apart, muted);
    words.meant = has_wanted(table, line, SEP_BLANKS, names)
                  || has_wanted(table, line, SEP_NONE, names);
    vec_push(&table->words, words);
}

/* Whether the line only rules off, or separates nothing from nothing: spreadsheets save
 * empty rows as ";;;". */
static bool is_blank(struct str line)
{
    struct cell_reader reader = { .text = line };
    size_t at = 0;
    cell_reader_skip_rules(&reader);
    while (at < line.len && memchr(table_separators, line.ptr[at], SEPARATORS_LEN)) {
        at++;
    }
    return reader.at == line.len || at == line.len;
}

void metric_table_line(struct metric_table *table,
                       struct str line,
                       bool muted,
                       const struct metric_sink *sink)
{
    if (is_blank(line)) {
        /* A grid has rules between its rows. */
        table->apart |= line.len == 0 || strchr("|+", line.ptr[0]) == NULL;
        return;
    }
    bool comment = line.ptr[0] == '#' || line.ptr[0] == '%';
    struct look look = { .numbers = true };
    if (table->named && !comment) {
        look = look_at(table, line);
    }
    if (!comment && look.numbers && table->words.len > 0) {
        find_names(table, line, sink->names);
    }
    bool row = look.numbers || !look.texts
               || (look.row && look.same && !look.renames && !table->apart);
    if (!table->named || comment || !row) {
        keep_words(table, line, muted, sink->names);
    } else {
        read_row(table, line, muted, sink);
        waiting_reset(table->words.ptr, &table->words.len);
    }
    table->apart = false;
}

bool metric_table_takes(struct metric_table *table,
                        struct str line,
                        struct metric_names *names)
{
    if (line.len > 0 && !table->named) {
        find_names(table, line, names);
    }
    if (!table->named || line.len == 0) {
        return false;
    }
    struct look look = look_at(table, line);
    return look.numbers && look.same;
}

enum row_quotes metric_table_quotes(struct metric_table *table, struct str row)
{
    if (str_chr(row, '"') == row.len || (!table->named && table->words.len == 0)) {
        return QUOTES_CLOSED;
    }
    char sep = table->sep;
    if (!table->named) {
        struct str header = text_of(&table->words.ptr[table->words.len - 1]);
        size_t at = 0;
        while (at < SEPARATORS_LEN - 1
               && str_chr(header, table_separators[at]) == header.len) {
            at++;
        }
        sep = table_separators[at];
    }
    struct cell_reader reader = reader_of(row, sep, &table->cell);
    enum row_quotes quotes = QUOTES_CLOSED;
    while (sep != SEP_BLANKS && quotes == QUOTES_CLOSED && !reader.row_ends) {
        bool is_open =
            cell_reader_next(&reader, nullptr) != ERR_OK || reader.open_quote;
        bool is_stray = reader.stray_quote || (reader.row_ends && reader.at < row.len);
        quotes = is_open ? QUOTES_OPEN : is_stray ? QUOTES_STRAY : QUOTES_CLOSED;
    }
    table->cell = reader.cell;
    return quotes;
}

void metric_table_rewind(struct metric_table *table)
{
    waiting_reset(table->words.ptr, &table->words.len);
    waiting_reset(table->unclear.ptr, &table->unclear.len);
    table->named = false;
    table->apart = false;
    table->decimal = '\0';
    table->next = 0;
}

/* A last line of words is no header of anything. It is a row that cannot be read, if it
 * has as many cells. */
void metric_table_finish(struct metric_table *table, const struct metric_sink *sink)
{
    size_t last = table->words.len;
    if (table->named && last > 0 && !table->words.ptr[last - 1].apart) {
        struct str line = text_of(&table->words.ptr[last - 1]);
        if (look_at(table, line).same) {
            read_row(table, line, table->words.ptr[last - 1].muted, sink);
        }
    }
    if (!table->named && table->any && last > 0 && !table->words.ptr[last - 1].muted) {
        metric_names_remark(
            sink->names,
            mem_printf("%s: found no header line followed by a row of numbers",
                       sink->file != NULL ? sink->file : "a table"));
    }
    emit_unclear(table, sink);
    waiting_reset(table->words.ptr, &table->words.len);
}

/* ---- creation and destruction ---- */

struct metric_table *metric_table_create(struct metric_rows *rows, bool any)
{
    struct metric_table *table = mem_alloc(sizeof *table);
    table->rows = rows;
    table->any = any;
    strbuf_init(&table->cell, LINE_BYTES_MAX);
    return table;
}

void metric_table_destroy(struct metric_table *table)
{
    if (table != NULL) {
        waiting_reset(table->words.ptr, &table->words.len);
        waiting_reset(table->unclear.ptr, &table->unclear.len);
        vec_fini(&table->words);
        vec_fini(&table->unclear);
        vec_fini(&table->columns);
        strbuf_fini(&table->cell);
        mem_free(table);
    }
}
