/* SPDX-License-Identifier: Apache-2.0 */
/* columns.c – reads the trials of a sweep into arrays. A trial's parameters come from
 * its creation event, in the space of the revision that was current then. If that space
 * was open, they come from the table of params, which has what the trial asked for. */
#include "store/query/query.h"

#include <math.h>

#include "base/yaml.h"
#include "core/spec/spec_space.h"
#include "core/states.h"
#include "store/blob.h"
#include "store/track/trial_ranking.h"

/* Columns of SQL_COLUMNS_RUNS and SQL_COLUMNS_POINTS. */
enum {
    COL_RUN,
    COL_NUMBER,
    COL_STATE,
    COL_VALUE,
    COL_START,
    COL_END,
    COL_AGENT,
    COL_ATTEMPTS,
};
enum {
    COL_KIND,
    COL_TRIAL,
    COL_DATA,
};

/* Of a choice, as text. */
#define ITEM_BYTES_MAX ((size_t)64 * 1024)

/* How the values of one revision's space are those of the newest. */
struct mapping {
    struct space *space; /* of the revision; NULL: unreadable */
    int32_t *to;         /* parameter there → parameter of the newest, or -1; owned */
};

struct space *columns_space_of(const char *text)
{
    AUTO_YAML struct yaml_node *root = NULL;
    size_t len = text != NULL ? strlen(text) : 0;
    if (len == 0 || yaml_parse(text, len, "", &root, NULL) != ERR_OK) {
        return NULL;
    }
    struct spec_faults faults = { .len = 0 };
    const struct spec_reader r = { .source = "",
                                   .text = str_from_n(text, len),
                                   .faults = &faults };
    struct spec_item item = spec_item(&r, root, NULL);
    if (item.node->kind != YAML_MAP) {
        return NULL;
    }
    struct spec_map map = spec_map(item);
    struct space *space = spec_read_space(spec_key(&map, "space"), &map);
    struct err err;
    if (spec_faults_first(&faults, &err) != ERR_OK) {
        space_destroy(space);
        return NULL;
    }
    return space;
}

static void map_to(struct mapping *mapping, const struct space *newest)
{
    if (mapping->space == NULL || newest == NULL) {
        return;
    }
    mapping->to = mem_alloc_array(mapping->space->len + 1, sizeof *mapping->to);
    for (size_t i = 0; i < mapping->space->len; i++) {
        mapping->to[i] = space_find(newest, mapping->space->params[i].name);
    }
}

/* The same value in the newest space; NaN when it has none such. */
static double map_value(const struct mapping *mapping,
                        size_t i,
                        double value,
                        const struct space *newest)
{
    size_t to = (size_t)mapping->to[i];
    const struct param *param = &newest->params[to];
    double mapped = (double)NAN;
    if (isnan(value) || param->kind != PARAM_CHOICE) {
        return value; /* a bound that was drawn in later does not make it less true */
    }
    struct value typed = space_value(mapping->space, i, value);
    return space_encode(newest, to, typed, &mapped, NULL) == ERR_OK ? mapped
                                                                    : (double)NAN;
}

typedef VEC(struct mapping) mappings;

static void read_revisions(struct store_reader *reader,
                           uint64_t sweep_run,
                           mappings *revisions,
                           struct columns *out)
{
    struct stmt *row = stmt_of(&reader->db, SQL_SWEEP_REVISIONS, sweep_run);
    while (stmt_next(row)) {
        struct space *space = columns_space_of(col_text(row, 3));
        vec_push(revisions, ((struct mapping){ .space = space }));
    }
    if (revisions->len > 0) {
        out->space = revisions->ptr[revisions->len - 1].space;
        out->edited = revisions->len > 1;
    }
    for (size_t i = 0; i < revisions->len; i++) {
        map_to(&revisions->ptr[i], out->space);
    }
}

void columns_reserve(struct columns *columns, size_t room)
{
    size_t width = columns->space != NULL ? columns->space->len : 0;
    columns->room = room;
    columns->numbers =
        mem_realloc_array(columns->numbers, room, sizeof *columns->numbers);
    columns->states = mem_realloc_array(columns->states, room, sizeof *columns->states);
    columns->values = mem_realloc_array(columns->values, room, sizeof *columns->values);
    columns->starts = mem_realloc_array(columns->starts, room, sizeof *columns->starts);
    columns->ends = mem_realloc_array(columns->ends, room, sizeof *columns->ends);
    columns->runs = mem_realloc_array(columns->runs, room, sizeof *columns->runs);
    columns->agents = mem_realloc_array(columns->agents, room, sizeof *columns->agents);
    columns->attempts =
        mem_realloc_array(columns->attempts, room, sizeof *columns->attempts);
    columns->x = mem_realloc_array(columns->x, room * width + 1, sizeof *columns->x);
}

static void take_light(struct stmt *row, struct columns *out, size_t i)
{
    out->runs[i] = col_u64(row, COL_RUN);
    out->numbers[i] = col_u32(row, COL_NUMBER);
    out->states[i] = (uint8_t)col_u32(row, COL_STATE);
    out->values[i] = col_f64(row, COL_VALUE);
}

static void take_run(struct stmt *row, struct columns *out, size_t i)
{
    take_light(row, out, i);
    out->starts[i] = col_i64(row, COL_START);
    out->ends[i] = col_i64(row, COL_END);
    out->agents[i] = col_u64(row, COL_AGENT);
    out->attempts[i] = col_u32(row, COL_ATTEMPTS);
}

static void
read_runs(struct store_reader *reader, uint64_t sweep_run, struct columns *out)
{
    struct stmt *last = stmt_of(&reader->db, SQL_TRIAL_LAST, sweep_run);
    columns_reserve(out, (size_t)stmt_i64(last, 0) + 2);
    struct stmt *row =
        trials_of(&reader->db, SQL_COLUMNS_RUNS, SQL_COLUMNS_RUNS_PASSED, sweep_run);
    out->rows = 0;
    while (stmt_next(row)) {
        take_run(row, out, out->rows++);
    }
}

/* Numbers are ascending and mostly without gaps. */
size_t columns_row(const struct columns *columns, uint32_t number)
{
    size_t low = 0;
    size_t high = columns->rows;
    if (number < columns->rows && columns->numbers[number] == number) {
        return number;
    }
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (columns->numbers[middle] < number) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low < columns->rows && columns->numbers[low] == number ? low : columns->rows;
}

static size_t row_by_run(const struct columns *columns, size_t place)
{
    return columns->by_run != NULL ? columns->by_run[place] : place;
}

/* Keys are often consecutive. */
size_t columns_row_of_run(const struct columns *columns, uint64_t run)
{
    size_t low = 0;
    size_t high = columns->rows;
    uint64_t offset = high > 0 ? run - columns->runs[0] : 0;
    if (offset < high && columns->runs[offset] == run) {
        return (size_t)offset;
    }
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (columns->runs[row_by_run(columns, middle)] < run) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    bool found = low < columns->rows && columns->runs[row_by_run(columns, low)] == run;
    return found ? row_by_run(columns, low) : columns->rows;
}

static_assert(COLUMNS_EXCLUDED == 6 && PHASE_EXCLUDED == 4, "see SQL_COUNTED_STATE");

const char *columns_state_name(uint8_t state)
{
    return state == COLUMNS_EXCLUDED ? trial_phase_name(PHASE_EXCLUDED)
                                     : trial_state_name((enum trial_state)state);
}

bool columns_have_excluded(const struct columns *columns)
{
    return columns->rows > 0
           && memchr(columns->states, COLUMNS_EXCLUDED, columns->rows) != NULL;
}

/* Multiples of the golden ratio do not fall in step with the period of a grid. */
void columns_want_evenly(const struct columns *columns, size_t count, bool *wanted_out)
{
    size_t rows = columns->rows;
    for (size_t i = 0; i < count && i < rows; i++) {
        double place = fmod((double)i * 0.6180339887498949, 1);
        wanted_out[rows <= count ? i : (size_t)(place * (double)rows)] = true;
    }
}

char *columns_runs_json(const struct columns *columns, const bool *rows)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(SIZE_MAX / 2);
    char key[NUM_TEXT_SIZE];
    strbuf_addc(&text, '[');
    for (size_t i = 0; i < columns->rows; i++) {
        if (rows == NULL || rows[i]) {
            strbuf_adds(&text, text.len > 1 ? "," : "");
            strbuf_add(&text, key, num_format_i64((int64_t)columns->runs[i], key));
        }
    }
    strbuf_addc(&text, ']');
    return strbuf_take(&text);
}

static void
take_point(struct stmt *row, const struct mapping *mapping, const struct columns *out)
{
    size_t len = 0;
    const void *data = col_blob(row, COL_DATA, &len);
    struct blob_reader in = { .ptr = data, .len = len };
    size_t at = columns_row(out, col_u32(row, COL_TRIAL));
    if (mapping->to == NULL || at == out->rows) {
        return;
    }
    double *x = out->x + at * out->space->len;
    for (size_t i = 0; i < mapping->space->len; i++) {
        double value = blob_get_f64(&in);
        if (mapping->to[i] >= 0 && !in.bad) {
            x[mapping->to[i]] = mapping->space == out->space
                                    ? value
                                    : map_value(mapping, i, value, out->space);
        }
    }
}

/* From that row on no parameter has a value yet. */
static void clear_points(const struct columns *out, size_t from)
{
    size_t width = out->space->len;
    for (size_t i = from * width; i < out->rows * width; i++) {
        out->x[i] = (double)NAN;
    }
}

/* ---- points one by one ---- */

/* All points of a sweep take as long as those of so many in a hundred of its trials. */
#define FEW_PERCENT 15
/* Below it all points are there at once. */
#define LONG_SWEEP 10000

/* How a parameter's values are written in the table of params. */
struct told {
    int64_t key;  /* of its name; 0: no trial has it */
    char **items; /* of a choice, owned */
};

static struct told *told_of(struct store_reader *reader, const struct space *space)
{
    struct told *told = mem_alloc_array(space->len + 1, sizeof *told);
    for (size_t i = 0; i < space->len; i++) {
        const struct param *param = &space->params[i];
        size_t items = param->kind == PARAM_CHOICE ? param->items_len : 0;
        told[i].key = search_name(&reader->db, param->name);
        told[i].items = mem_alloc_array(items + 1, sizeof *told[i].items);
        for (size_t k = 0; k < items; k++) {
            struct strbuf text = STRBUF_INIT(ITEM_BYTES_MAX);
            value_print(param->items[k], &text);
            told[i].items[k] = strbuf_take(&text);
        }
    }
    return told;
}

static void told_destroy(struct told *told, size_t len)
{
    for (size_t i = 0; told != NULL && i < len; i++) {
        for (size_t k = 0; told[i].items[k] != NULL; k++) {
            mem_free(told[i].items[k]);
        }
        mem_free(told[i].items);
    }
    mem_free(told);
}

/* The internal value; NaN when it is none. */
static double told_value(const struct told *told,
                         const struct param *param,
                         int64_t kind,
                         const char *text)
{
    double value = (double)NAN;
    if (param->kind != PARAM_CHOICE) {
        IGNORE_ERR(num_parse_f64_ext(str_from(text), &value), "then it is none");
        return value;
    }
    for (size_t k = 0; told->items[k] != NULL; k++) {
        if (param->items[k].kind == (enum value_kind)kind
            && strcmp(told->items[k], text) == 0) {
            return (double)k;
        }
    }
    return value;
}

static void read_point(struct store_reader *reader,
                       const struct told *told,
                       const struct columns *out,
                       size_t row)
{
    const struct space *space = out->space;
    if (row == out->rows) {
        return;
    }
    struct stmt *param = stmt_of(&reader->db, SQL_POINT_OF, out->runs[row]);
    for (size_t i = 0; i < space->len; i++) {
        out->x[row * space->len + i] = (double)NAN;
    }
    while (stmt_next(param)) {
        int64_t key = col_i64(param, 0);
        size_t i = 0;
        while (i < space->len && told[i].key != key) {
            i++;
        }
        if (i < space->len) {
            out->x[row * space->len + i] = told_value(
                &told[i], &space->params[i], col_i64(param, 1), col_text(param, 2));
        }
    }
}

static void read_points(struct store_reader *reader,
                        uint64_t sweep_run,
                        const mappings *revisions,
                        struct columns *out)
{
    clear_points(out, 0);
    struct stmt *sweep = stmt_of(&reader->db, SQL_COLUMNS_SWEEP, sweep_run);
    if (!stmt_next(sweep)) {
        return;
    }
    int64_t key = col_i64(sweep, 0);
    int64_t created_ms = col_i64(sweep, 1);
    stmt_end(sweep);
    int64_t first = event_first_since(&reader->db, created_ms);
    struct stmt *row = stmt_use(&reader->db, SQL_COLUMNS_POINTS);
    bind_i64(row, first);
    bind_i64(row, key);
    struct told *told = NULL;
    size_t revision = 0;
    while (revisions->len > 0 && stmt_next(row)) {
        const struct mapping *then = &revisions->ptr[revision];
        if (col_i64(row, COL_KIND) != REC_TRIAL_CREATED) {
            revision += revision + 1 < revisions->len ? 1 : 0;
        } else if (then->space == NULL || !then->space->open) {
            take_point(row, then, out);
        } else {
            told = told != NULL ? told : told_of(reader, out->space);
            read_point(reader, told, out, columns_row(out, col_u32(row, COL_TRIAL)));
        }
    }
    told_destroy(told, out->space->len);
}

/* The wanted trials of a long sweep that was never edited: of all others only number,
 * state and value are read. False: all of them are read as quickly. */
static bool read_few(struct store_reader *reader,
                     uint64_t sweep_run,
                     columns_wanted_fn wanted,
                     void *ctx,
                     struct columns *out)
{
    size_t few = 0;
    size_t all = (size_t)stmt_i64(stmt_of(&reader->db, SQL_TRIAL_LAST, sweep_run), 0);
    if (out->space == NULL || out->edited || all < LONG_SWEEP) {
        return false;
    }
    columns_reserve(out, all + 2);
    struct stmt *row =
        trials_of(&reader->db, SQL_COLUMNS_LIGHT, SQL_COLUMNS_LIGHT_PASSED, sweep_run);
    while (stmt_next(row)) {
        take_light(row, out, out->rows++);
    }
    AUTO_FREE bool *some = mem_alloc_array(out->rows + 1, sizeof *some);
    wanted(ctx, out, some);
    for (size_t i = 0; i < out->rows; i++) {
        few += some[i] ? 1 : 0;
    }
    if (100 * few > FEW_PERCENT * out->rows) {
        return false;
    }
    struct told *told = told_of(reader, out->space);
    for (size_t i = 0; i < out->rows; i++) {
        struct stmt *run =
            some[i] ? stmt_of(&reader->db, SQL_COLUMNS_RUN, out->runs[i]) : NULL;
        if (run != NULL && stmt_next(run)) {
            take_run(run, out, i);
            stmt_end(run);
            read_point(reader, told, out, i);
        }
    }
    told_destroy(told, out->space->len);
    return true;
}

struct columns columns_read(struct store_reader *reader, uint64_t sweep_run)
{
    return columns_read_some(reader, sweep_run, NULL, NULL);
}

struct columns columns_read_some(struct store_reader *reader,
                                 uint64_t sweep_run,
                                 columns_wanted_fn wanted,
                                 void *ctx)
{
    struct columns out = { .rows = 0 };
    mappings revisions = {};
    read_revisions(reader, sweep_run, &revisions, &out);
    if (wanted == NULL || !read_few(reader, sweep_run, wanted, ctx, &out)) {
        read_runs(reader, sweep_run, &out);
        if (out.space != NULL) {
            read_points(reader, sweep_run, &revisions, &out);
        }
    }
    for (size_t i = 0; i < revisions.len; i++) {
        mem_free(revisions.ptr[i].to);
        if (revisions.ptr[i].space != out.space) {
            space_destroy(revisions.ptr[i].space);
        }
    }
    vec_fini(&revisions);
    return out;
}

struct columns columns_read_runs(struct store_reader *reader, uint64_t sweep_run)
{
    struct columns out = { .rows = 0 };
    read_runs(reader, sweep_run, &out);
    return out;
}

/* The trials that were touched, and how many rows there were before the new ones. */
static void
follow_runs(struct store_reader *reader, struct stmt *changed, struct columns *columns)
{
    const struct space *space = columns->space;
    struct told *told = space->open ? told_of(reader, space) : NULL;
    while (stmt_next(changed)) {
        struct stmt *row = stmt_of(&reader->db, SQL_COLUMNS_RUN, col_u64(changed, 0));
        if (!stmt_next(row)) { /* an event of the sweep itself */
            continue;
        }
        size_t at = columns_row(columns, col_u32(row, COL_NUMBER));
        if (at == columns->rows) {
            if (columns->rows == columns->room) {
                columns_reserve(columns, 2 * columns->room);
            }
            columns->rows++;
        }
        take_run(row, columns, at);
        stmt_end(row);
        if (told != NULL) {
            read_point(reader, told, columns, at);
        }
    }
    told_destroy(told, space->len);
}

bool columns_follow(struct store_reader *reader,
                    uint64_t sweep_run,
                    int64_t event,
                    struct columns *columns)
{
    size_t before = columns->rows;
    bool edited = false;
    int64_t key = stmt_i64(stmt_of(&reader->db, SQL_COLUMNS_SWEEP, sweep_run), 0);
    struct stmt *changed = stmt_use(&reader->db, SQL_COLUMNS_CHANGED);
    bind_i64(changed, event);
    bind_i64(changed, key);
    follow_runs(reader, changed, columns);
    struct mapping same = { .space = columns->space };
    map_to(&same, columns->space);
    bool open = columns->space->open;
    clear_points(columns, open ? columns->rows : before);
    struct stmt *row = stmt_use(&reader->db, SQL_COLUMNS_POINTS);
    bind_i64(row, event + 1);
    bind_i64(row, key);
    while (stmt_next(row)) {
        if (col_i64(row, COL_KIND) != REC_TRIAL_CREATED) {
            edited = true;
        } else if (!open) {
            take_point(row, &same, columns);
        }
    }
    mem_free(same.to);
    return !edited;
}

void columns_fini(struct columns *columns)
{
    space_destroy(columns->space);
    mem_free(columns->numbers);
    mem_free(columns->states);
    mem_free(columns->values);
    mem_free(columns->starts);
    mem_free(columns->ends);
    mem_free(columns->runs);
    mem_free(columns->by_run);
    mem_free(columns->agents);
    mem_free(columns->attempts);
    mem_free(columns->x);
    *columns = (struct columns){ .rows = 0 };
}
