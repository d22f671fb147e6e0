/* SPDX-License-Identifier: Apache-2.0 */
/* metric_rows.c – turns rows into points: finds their step and fold, and handles gaps.
 *
 * Programs either append to a metrics file or rewrite it, possibly with more data. So
 * each row is remembered: an unchanged row emits nothing, and one that gained cells
 * emits only those.
 *
 * The last value of a column is often the trial's result. So an unreadable cell counts
 * as NaN; otherwise an older, better value would take its place. */
#include "metrics/formats/internal.h"

#include <math.h>
#include <strings.h>

#include "base/base.h"
#include "core/entry.h"
#include "metrics/emit/emit.h"
#include "metrics/name/name.h"

/* Columns of a file whose numbers are said to be missing. */
#define REASONS_MAX 8
/* Of a cell or name, as much is shown. */
#define SHOWN_MAX 40
/* Hash of what stands instead of a step or fold in rows that sum up the others; some
 * programs write them below. */
#define SUM_HASH UINT64_C(1)

enum column_kind {
    COLUMN_METRIC,
    COLUMN_STEP,
    COLUMN_FOLD
};

struct row_column {
    char *name; /* as it is stored */
    enum column_kind kind;
    bool whole;   /* by its name it is no metric */
    size_t rank;  /* COLUMN_STEP: the least is the best */
    bool numbers; /* it has had some */
    bool decimal; /* COLUMN_STEP: it had a number like 1.0 */
    bool told;    /* why one is missing */
    /* Cells of rows in a row that had a number, up to 2; gaps are none of its habits
     * until one is filled again. */
    unsigned run;
    bool gaps;
    bool ends; /* the last rows have nothing in it … */
    int64_t end_step;
    double step;  /* of its last number, as the row says it … */
    uint64_t lap; /* … in that lap */
};

struct row_cell {
    struct row_column *column;
    enum cell_kind is;
    double value;
    uint64_t hash; /* of its text */
};

/* A row as it was read last. */
struct row_past {
    uint32_t whole; /* hash of its cells … */
    uint32_t first; /* … and of the step and its first number */
    int64_t step;
};

struct metric_rows {
    struct map_str columns; /* by name, as the file has it */
    VEC(struct row_cell) cells;
    VEC(struct row_past) past;
    size_t reasons;
    bool stepped;              /* rows have told steps */
    bool fractions;            /* … with fractions, so they are counted */
    bool numbered;             /* the steps are not positions in the trial */
    struct epoch_clock clock;  /* begun: steps are thousandths of epochs */
    enum data_phase phase;     /* that a cell of the row names */
    bool rises;                /* within this lap */
    uint64_t lap;              /* steps began anew so often */
    double step;               /* the last one that a row told */
    int64_t given;             /* for it */
    int64_t before;            /* steps of earlier laps */
    int64_t top;               /* the greatest one given; -1: none */
    struct fold_curves *folds; /* of several files, borrowed; or NULL */
    uint64_t fold;
    struct fold_curves *own_folds; /* of a column; or NULL */
    struct strbuf label;           /* the row's words, such as a method's name */
    struct named_rows named;
};

/* ---- columns --------------------------------------------------------------------- */

static bool is_one_of(struct str name, const char *const *words, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        if (name.len == strlen(words[i])
            && strncasecmp(name.ptr, words[i], name.len) == 0) {
            return true;
        }
    }
    return false;
}

bool metric_rows_is_fold(struct str name)
{
    static const char *const folds[] = { "fold",    "cv",      "kfold",   "k_fold",
                                         "cv_fold", "fold_id", "fold_no", "fold_idx" };
    return is_one_of(name, folds, ARRAY_LEN(folds));
}

static void classify(struct row_column *column, struct str name)
{
    column->rank = metric_step_rank(name);
    if (metric_is_step(name)) {
        column->kind = COLUMN_STEP;
    } else if (metric_rows_is_fold(name)) {
        column->kind = COLUMN_FOLD;
    }
    column->whole = column->kind != COLUMN_METRIC;
}

struct row_column *metric_rows_column(struct metric_rows *rows, struct str name)
{
    AUTO_FREE char *key = entry_name_mend(ENTRY_METRIC, name);
    struct row_column *column = map_str_get(&rows->columns, str_from(key));
    if (column != NULL || map_str_len(&rows->columns) >= METRIC_COLUMNS_MAX) {
        return column;
    }
    column = mem_alloc(sizeof *column);
    column->name = mem_take(&key);
    classify(column, str_from(column->name));
    map_str_set(&rows->columns, str_from(column->name), column);
    return column;
}

const char *row_column_name(const struct row_column *column)
{
    return column->name;
}

bool row_column_is_integer(const struct row_column *column)
{
    return column->whole;
}

/* ---- cells ----------------------------------------------------------------------- */

static bool is_decimal(struct str text)
{
    size_t dot = 0;
    while (dot < text.len && ascii_is_digit(text.ptr[dot])) {
        dot++;
    }
    return dot > 0 && dot + 1 < text.len && text.ptr[dot] == '.'
           && ascii_is_digit(text.ptr[dot + 1]);
}

/* Dates, and words such as `epoch3` or `val`, belong to a curve. */
static void add_to_label(struct metric_rows *rows, struct str text)
{
    if (metric_word_char(text) > 0 && !ascii_is_digit(text.ptr[0])
        && !names_phase_or_step(text)) {
        strbuf_adds(&rows->label, rows->label.len > 0 ? " " : "");
        strbuf_add_str(&rows->label, text);
    }
}

void metric_rows_cell(struct metric_rows *rows,
                      struct row_column *column,
                      enum cell_kind is,
                      double value,
                      struct str text)
{
    static const char *const sums[] = { "mean",  "avg",   "average", "std",
                                        "sd",    "stdev", "min",     "max",
                                        "total", "best",  "test",    "all" };
    struct row_cell cell = { column, is, value, str_hash64(text) };
    int64_t whole = 0;
    char dot = '.';
    if (column->kind == COLUMN_FOLD && is == CELL_NUMBER
        && i64_from_f64(value, &whole) != ERR_OK) {
        column->kind = COLUMN_METRIC; /* "cv" may be a score */
    } else if (column->kind == COLUMN_STEP && is == CELL_AMBIGUOUS) {
        cell.is = cell_parse(text, &dot, &cell.value); /* steps are whole */
    } else if (column->kind != COLUMN_METRIC
               && is_one_of(text, sums, ARRAY_LEN(sums))) {
        cell.hash = SUM_HASH;
    } else if (column->kind == COLUMN_STEP && is == CELL_NUMBER) {
        column->decimal |= is_decimal(text);
    } else if (is == CELL_TEXT && rows->phase == DATA_PHASE_NONE) {
        rows->phase = word_kind_phase(word_kind_of(text));
    }
    if (is == CELL_TEXT && !column->numbers) {
        add_to_label(rows, text);
    }
    vec_push(&rows->cells, cell);
}

/* Says once a column why a number is missing. */
static void add_remark(struct metric_rows *rows,
                       struct row_column *column,
                       const struct metric_sink *sink,
                       const char *why)
{
    if (column->told || sink->file == NULL || rows->reasons >= REASONS_MAX) {
        return;
    }
    column->told = true;
    rows->reasons++;
    metric_names_remark(sink->names, mem_printf("%s: '%.*s' %s", sink->file, SHOWN_MAX,
                                                column->name, why));
}

/* Whether the row is of another kind than the last: it fills a column that was empty
 * there. Training and validation often have rows of their own. */
static bool is_of_other_kind(const struct metric_rows *rows)
{
    for (size_t i = 0; i < rows->cells.len; i++) {
        const struct row_cell *cell = &rows->cells.ptr[i];
        if (cell->column->kind == COLUMN_METRIC && cell->is == CELL_NUMBER
            && cell->column->run == 0) {
            return true;
        }
    }
    return false;
}

static bool has_numbers(const struct metric_rows *rows)
{
    for (size_t i = 0; i < rows->cells.len; i++) {
        const struct row_cell *cell = &rows->cells.ptr[i];
        if (cell->column->kind == COLUMN_METRIC && cell->is != CELL_EMPTY) {
            return true;
        }
    }
    return false;
}

/* An empty cell is a gap, or a NaN: some programs write nothing for it. It is one if
 * the column never had a gap, and nothing follows. */
static void look_at_gaps(struct metric_rows *rows, int64_t step)
{
    bool other = is_of_other_kind(rows);
    bool any = has_numbers(rows);
    for (size_t i = 0; i < rows->cells.len; i++) {
        struct row_column *column = rows->cells.ptr[i].column;
        if (rows->cells.ptr[i].is != CELL_EMPTY) {
            column->gaps = column->gaps || column->ends;
            column->ends = false;
            column->run += column->run < 2;
        } else if (column->ends || column->run == 2 || (column->run == 1 && !any)) {
            column->gaps = column->gaps || other;
            column->ends = !column->gaps;
            column->end_step = step;
            column->run = 0;
        } else {
            column->gaps = column->gaps || column->run > 0;
            column->run = 0;
        }
    }
}

/* ---- steps ----------------------------------------------------------------------- */

/* The cell with the row's best step; NULL: none. */
static const struct row_cell *step_cell(const struct metric_rows *rows)
{
    size_t best = STEP_NONE + 1;
    const struct row_cell *step = NULL;
    for (size_t i = 0; i < rows->cells.len; i++) {
        const struct row_cell *cell = &rows->cells.ptr[i];
        if (cell->column->kind == COLUMN_STEP && cell->column->rank < best
            && cell->is == CELL_NUMBER && isfinite(cell->value)) {
            best = cell->column->rank;
            step = cell;
        }
    }
    return step;
}

/* Whether a column has had a later step in this lap. A table may also be sorted from
 * its end, so steps must have risen before. */
static bool restarts(const struct metric_rows *rows, double step)
{
    for (size_t i = 0; i < rows->cells.len && rows->rises; i++) {
        const struct row_cell *cell = &rows->cells.ptr[i];
        if (cell->column->kind == COLUMN_METRIC && cell->is == CELL_NUMBER
            && cell->column->numbers && cell->column->lap == rows->lap
            && step < cell->column->step) {
            return true;
        }
    }
    return false;
}

/* Maps a row's step to the stored step, so that the curve continues when steps restart
 * and fractional epochs are counted. */
static int64_t give_step(struct metric_rows *rows,
                         struct metric_names *names,
                         const struct row_cell *cell)
{
    double told = cell->value;
    int64_t step = 0;
    bool whole = i64_from_f64(told, &step) == ERR_OK;
    if (names->splits_epochs && cell->column->rank == STEP_EPOCH
        && (!whole || cell->column->decimal || rows->clock.begun)) {
        rows->numbered |= !rows->clock.begun && rows->top > 0;
        if (told < rows->clock.epoch) {
            rows->clock.begun = false; /* restarts are handled below */
        }
        whole = epoch_clock_step(&rows->clock, names, told, &step);
    }
    rows->fractions = rows->fractions || !whole;
    bool restarted = restarts(rows, told);
    if (rows->fractions) {
        bool same =
            rows->stepped && !restarted && !(told > rows->step || told < rows->step);
        step = same ? rows->given : num_add_sat_i64(rows->top, 1);
    } else if (restarted) {
        rows->before = num_add_sat_i64(rows->top, step <= 0 ? 1 - step : 0);
    }
    rows->lap += restarted;
    rows->rises = !restarted && (rows->rises || (rows->stepped && told > rows->step));
    rows->stepped = true;
    rows->step = told;
    rows->given = rows->fractions ? step : num_add_sat_i64(rows->before, step);
    return rows->given;
}

/* ---- rows ------------------------------------------------------------------------ */

static uint64_t mix(uint64_t a, uint64_t b)
{
    a = (a ^ b) * UINT64_C(0x9E3779B97F4A7C15);
    return a ^ a >> 32;
}

/* Columns may be added and change places. */
static struct row_past past_of(const struct metric_rows *rows, double step)
{
    uint64_t whole = 0;
    uint64_t first = 0;
    for (size_t i = 0; i < rows->cells.len; i++) {
        const struct row_cell *cell = &rows->cells.ptr[i];
        uint64_t hash = mix(str_hash64(str_from(cell->column->name)), cell->hash);
        whole += cell->is != CELL_EMPTY ? hash : 0;
        if (first == 0 && cell->is == CELL_NUMBER
            && cell->column->kind == COLUMN_METRIC) {
            first = mix(hash, str_hash64(str_from_n((const char *)&step, sizeof step)));
        }
    }
    return (struct row_past){ .whole = (uint32_t)whole, .first = (uint32_t)first };
}

/* What the cells give, at the scan's step. */
static void emit_points(struct metric_rows *rows,
                        struct line_scan *scan,
                        const struct metric_sink *sink)
{
    size_t from = sink->points->items.len;
    for (size_t i = 0; i < rows->cells.len; i++) {
        const struct row_cell *cell = &rows->cells.ptr[i];
        struct row_column *column = cell->column;
        struct metric_pair pair = { .name = str_from(column->name),
                                    .before = STR_LIT(""),
                                    .value = cell->value };
        if (column->kind != COLUMN_METRIC || cell->is == CELL_EMPTY) {
            continue;
        }
        if (cell->is != CELL_NUMBER && !column->numbers && cell->is != CELL_AMBIGUOUS) {
            continue; /* a column of texts */
        }
        if (cell->is != CELL_NUMBER) {
            pair.value = (double)NAN;
            add_remark(rows, column, sink,
                       cell->is == CELL_AMBIGUOUS
                           ? "counts as NaN where a comma could be a decimal or a "
                             "thousands separator"
                           : "counts as NaN where it is not a number");
        }
        vec_push(&sink->names->pairs, pair);
    }
    if (sink->names->pairs.len > 0) {
        name_pairs(scan);
        scan_settle(scan, from);
    }
}

/* Whether the row sums up others: "mean" instead of an epoch or fold. */
static bool is_summary(const struct metric_rows *rows)
{
    for (size_t i = 0; i < rows->cells.len; i++) {
        if (rows->cells.ptr[i].hash == SUM_HASH) {
            return true;
        }
    }
    return false;
}

/* The fold that the row belongs to; 0: none. */
static uint64_t row_fold(const struct metric_rows *rows)
{
    uint64_t fold = 0;
    for (size_t i = 0; i < rows->cells.len; i++) {
        const struct row_cell *cell = &rows->cells.ptr[i];
        if (cell->column->kind == COLUMN_FOLD && cell->is != CELL_EMPTY) {
            fold = mix(fold, cell->hash) | 1;
        }
    }
    return fold;
}

static void keep_fold(struct metric_rows *rows,
                      struct fold_curves *folds,
                      uint64_t fold,
                      double step)
{
    for (size_t i = 0; i < rows->cells.len; i++) {
        const struct row_cell *cell = &rows->cells.ptr[i];
        struct row_column *column = cell->column;
        if (column->kind == COLUMN_METRIC
            && (cell->is == CELL_NUMBER
                || (cell->is == CELL_TEXT && column->numbers))) {
            fold_curves_add(folds, str_from(column->name), fold, step,
                            cell->is == CELL_NUMBER ? cell->value : (double)NAN);
        }
    }
}

/* A row of a fold waits for the others. */
static bool is_of_fold(struct metric_rows *rows, double step)
{
    uint64_t fold = row_fold(rows);
    if (rows->folds != NULL) {
        keep_fold(rows, rows->folds, mix(rows->fold, fold) | 1, step);
    } else if (fold != 0) {
        rows->own_folds =
            rows->own_folds != NULL ? rows->own_folds : fold_curves_create();
        keep_fold(rows, rows->own_folds, fold, step);
    }
    return rows->folds != NULL || fold != 0;
}

/* The step that the row gets; false: its points are counted. */
static bool find_step(struct metric_rows *rows,
                      struct row_place place,
                      struct metric_names *names,
                      int64_t *step_out)
{
    const struct row_cell *cell = step_cell(rows);
    if (cell != NULL) {
        *step_out = give_step(rows, names, cell);
    } else if (rows->stepped) {
        *step_out = rows->top; /* behind the last epoch: what a test gave */
    } else {
        *step_out = (int64_t)place.number;
        return place.counted;
    }
    return true;
}

/* Columns that got a number know it, and when. */
static void remember_numbers(struct metric_rows *rows, double step)
{
    for (size_t i = 0; i < rows->cells.len; i++) {
        struct row_column *column = rows->cells.ptr[i].column;
        if (rows->cells.ptr[i].is == CELL_NUMBER) {
            column->numbers = true;
            column->step = step;
            column->lap = rows->lap;
        }
    }
}

static void
name_cells(struct metric_rows *rows, size_t row, const struct metric_names *names)
{
    for (size_t i = 0; i < rows->cells.len && !rows->stepped; i++) {
        const struct row_cell *cell = &rows->cells.ptr[i];
        if (cell->column->kind == COLUMN_METRIC && cell->is == CELL_NUMBER) {
            named_rows_add(
                &rows->named, names,
                (struct named_cell){ cell->column->name, row, cell->value, NULL },
                strbuf_str(&rows->label));
        }
    }
}

/* The row's memory, made if it is within reach. */
static struct row_past *past_at(struct metric_rows *rows, size_t number, bool *old_out)
{
    *old_out = number < rows->past.len;
    while (rows->past.len <= number && number < METRIC_FILE_LINES_MAX) {
        vec_push(&rows->past, ((struct row_past){}));
    }
    return number < rows->past.len ? &rows->past.ptr[number] : NULL;
}

static void read_row(struct metric_rows *rows,
                     struct row_place place,
                     const struct metric_sink *sink)
{
    const struct row_cell *cell = step_cell(rows);
    double told = cell != NULL ? cell->value : (double)NAN;
    struct row_past now = past_of(rows, told);
    struct row_past none = {};
    bool old = false;
    struct row_past *past = past_at(rows, place.number, &old);
    past = past != NULL ? past : &none;
    if (old && past->whole == now.whole) {
        return;
    }
    struct line_scan scan = scan_begin(sink->names, sink->points, sink->time_ms);
    bool stepped = true;
    scan.phase = rows->phase;
    scan.rereads = old && past->first == now.first && !(isnan(told) && !place.counted);
    now.step = past->step;
    *past = now;
    past->first = place.muted ? ~now.first : now.first; /* it has no step to reuse */
    if (place.muted || is_summary(rows) || is_of_fold(rows, told)) {
        remember_numbers(rows, -(double)INFINITY);
        return;
    }
    if (!scan.rereads) {
        stepped = find_step(rows, place, sink->names, &now.step);
        rows->top = stepped && now.step > rows->top ? now.step : rows->top;
        past->step = now.step;
        look_at_gaps(rows, now.step);
    }
    if (stepped) {
        scan_set_step(&scan, now.step);
        scan.numbered =
            !rows->stepped || rows->fractions || rows->numbered || rows->lap > 0;
    }
    emit_points(rows, &scan, sink);
    name_cells(rows, place.number, sink->names);
    remember_numbers(rows, told);
}

void metric_rows_end(struct metric_rows *rows,
                     struct row_place place,
                     const struct metric_sink *sink)
{
    if (rows->cells.len > 0) {
        read_row(rows, place, sink);
        rows->phase = DATA_PHASE_NONE;
        strbuf_reset(&rows->label);
        vec_reset(&rows->cells);
    }
}

void metric_rows_finish(struct metric_rows *rows, const struct metric_sink *sink)
{
    size_t pos = 0;
    void *value = NULL;
    while (map_str_next(&rows->columns, &pos, NULL, &value)) {
        struct row_column *column = value;
        if (!column->ends || column->kind != COLUMN_METRIC || !column->numbers) {
            continue;
        }
        struct line_scan scan = scan_begin(sink->names, sink->points, sink->time_ms);
        column->ends = false;
        vec_reset(&rows->cells);
        metric_rows_cell(rows, column, CELL_NUMBER, (double)NAN, STR_LIT(""));
        scan_set_step(&scan, column->end_step);
        emit_points(rows, &scan, sink);
        vec_reset(&rows->cells);
        add_remark(rows, column, sink, "counts as NaN: its last cell is empty");
    }
    if (rows->own_folds != NULL) {
        fold_curves_emit(rows->own_folds, sink);
    }
    named_rows_emit(&rows->named, sink);
}

/* ---- creation and destruction ---- */

struct metric_rows *metric_rows_create(void)
{
    struct metric_rows *rows = mem_alloc(sizeof *rows);
    rows->top = -1;
    strbuf_init(&rows->label, LABEL_BYTES_MAX);
    return rows;
}

void metric_rows_of_fold(struct metric_rows *rows,
                         struct fold_curves *folds,
                         uint64_t fold)
{
    rows->folds = folds;
    rows->fold = fold;
}

void metric_rows_destroy(struct metric_rows *rows)
{
    size_t pos = 0;
    void *value = NULL;
    if (rows == NULL) {
        return;
    }
    while (map_str_next(&rows->columns, &pos, NULL, &value)) {
        mem_free(((struct row_column *)value)->name);
        mem_free(value);
    }
    map_str_fini(&rows->columns);
    vec_fini(&rows->cells);
    vec_fini(&rows->past);
    fold_curves_destroy(rows->own_folds);
    strbuf_fini(&rows->label);
    named_rows_fini(&rows->named);
    mem_free(rows);
}
