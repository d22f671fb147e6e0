/* SPDX-License-Identifier: Apache-2.0 */
/* track_history.c – the points of a metric: of one run in pages, of several in one
 * answer, thinned where there are too many for a plot. Knows the order that makes pages
 * stable. Does not know how points came here. */
#include <stdlib.h>
#include <string.h>

#include "base/json_reader.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "base/num.h"
#include "base/sort.h"
#include "core/tracking/downsample.h"
#include "store/track/track.h"

/* Points that a plot can use, and more. */
#define SHAPE_POINTS_MAX 100000

static void render_sample(struct strbuf *out, const char *key, struct sample sample)
{
    strbuf_adds(out, out->ptr[out->len - 1] == '[' ? "{" : ", {");
    render_member(out, "key", key);
    strbuf_adds(out, ", \"value\": ");
    render_f64(sample.value, out);
    render_number(out, "timestamp", sample.time_ms);
    render_number(out, "step", sample.step);
    strbuf_addc(out, '}');
}

/* ---- a run's history of one metric ---- */

/* Of a trial: what its newest attempt said and, where that went on from a checkpoint,
 * what earlier ones said below its first step. */
enum history_order {
    BY_PLACE, /* as page tokens count */
    BY_STEP,
    BY_TIME
};

struct part {
    enum history_order order;
    int64_t step, attempt, seq; /* points behind this one */
    int64_t to_step;
    int64_t max;
};
#define PART_ALL                                                                       \
    {                                                                                  \
        .step = INT64_MIN, .attempt = -1, .to_step = INT64_MAX, .max = INT64_MAX       \
    }

/* With the columns value, time, step, attempt, seq. */
static struct stmt *
history_open(struct track *t, const struct track_run *run, const struct part *part)
{
    static const enum sql_id how[][2] = {
        [BY_PLACE] = { SQL_HISTORY, SQL_HISTORY_JOINED },
        [BY_STEP] = { SQL_HISTORY_BY_STEP, SQL_HISTORY_JOINED_BY_STEP },
        [BY_TIME] = { SQL_HISTORY_BY_TIME, SQL_HISTORY_JOINED_BY_TIME },
    };
    struct joined_range range = {};
    if (run->attempts > 1) {
        range = joined_range(t->db, run->run);
    }
    bool joined = range.from < range.newest;
    struct stmt *row = stmt_of(t->db, how[part->order][joined], run->run);
    bind_text(row, track_text(t, "metric_key"));
    bind_i64(row, part->step);
    bind_i64(row, part->attempt);
    bind_i64(row, part->seq);
    bind_i64(row, part->to_step);
    bind_i64(row, joined ? range.from : run->attempts);
    bind_i64(row, part->max);
    return row;
}

static struct sample sample_of(struct stmt *row)
{
    return (struct sample){ .value = col_f64(row, 0),
                            .time_ms = col_i64(row, 1),
                            .step = col_i64(row, 2) };
}

static void read_place(struct track *t, const char *token, struct part *out)
{
    struct str rest = str_from(token);
    struct str part;
    int64_t *const parts[] = { &out->step, &out->attempt, &out->seq };
    for (size_t i = 0; i < ARRAY_LEN(parts); i++) {
        if (!str_split_next(&rest, '.', &part)
            || num_parse_i64(part, parts[i]) != ERR_OK) {
            db_fail(t->db, ERR_INVALID, "Invalid page token '%.60s'", token);
        }
    }
}

static void history_page(struct track *t, const struct track_run *run, struct part part)
{
    int64_t count = 0;
    struct stmt *row = history_open(t, run, &part);
    for (; stmt_next(row); count++) {
        strbuf_adds(t->out, count == 0 ? "{\"metrics\": [" : "");
        render_sample(t->out, track_text(t, "metric_key"), sample_of(row));
        part.step = col_i64(row, 2);
        part.attempt = col_i64(row, 3);
        part.seq = col_i64(row, 4);
    }
    strbuf_adds(t->out, count > 0 ? "]" : "");
    if (count > 0 && count == part.max) {
        strbuf_addf(t->out, ", \"next_page_token\": \"%lld.%lld.%lld\"",
                    (long long)part.step, (long long)part.attempt, (long long)part.seq);
    }
    strbuf_adds(t->out, count > 0 ? "}" : "");
}

/* ---- thinned by shape ---- */

static void history_shape(struct track *t, const struct track_run *run, int64_t max)
{
    struct part part = PART_ALL;
    struct downsample down;
    if (max < DOWNSAMPLE_MIN || max > SHAPE_POINTS_MAX) {
        db_fail(t->db, ERR_INVALID, "max_points must be between %d and %d.",
                DOWNSAMPLE_MIN, SHAPE_POINTS_MAX);
        return;
    }
    /* How many points there are, as the summary of the metric says. */
    struct stmt *count = stmt_of(t->db, SQL_HISTORY_COUNT, run->run);
    bind_text(count, track_text(t, "metric_key"));
    downsample_init(&down, stmt_u64(count), (size_t)max);
    struct stmt *row = history_open(t, run, &part);
    while (stmt_next(row)) {
        downsample_add(&down, sample_of(row));
    }
    downsample_end(&down);
    strbuf_adds(t->out, "{\"metrics\": [");
    for (size_t i = 0; i < down.kept.len; i++) {
        render_sample(t->out, track_text(t, "metric_key"), down.kept.ptr[i]);
    }
    strbuf_adds(t->out, "]}");
    downsample_fini(&down);
}

static void history(struct track *t)
{
    struct part part = PART_ALL;
    const char *token = json_text(t->request, "page_token");
    const json_t *max = json_object_get(t->request, "max_results");
    const json_t *shape = json_object_get(t->request, "max_points");
    struct track_run run = track_find_run(t->db, track_text(t, "run_id"));
    if (token[0] != '\0') {
        read_place(t, token, &part);
    }
    part.max = max != NULL ? json_integer_value(max) : part.max;
    if (run.run == 0 || part.max <= 0) {
        return;
    }
    if (shape != NULL) {
        history_shape(t, &run, json_integer_value(shape));
    } else {
        history_page(t, &run, part);
    }
}

/* ---- several runs ---- */

#define BULK_RUNS_MAX      100
#define BULK_POINTS_MAX    INT64_C(25000)
#define INTERVAL_STEPS_MAX 2500

/* The runs that a list names; unknown ones are left out, as MLflow does. */
struct asked_runs {
    struct track_run runs[BULK_RUNS_MAX];
    size_t len;
};

static void read_runs(struct track *t, const char *field, struct asked_runs *out)
{
    const json_t *ids = json_object_get(t->request, field);
    size_t len = json_array_size(ids);
    out->len = 0;
    if (len > BULK_RUNS_MAX && t->op->endpoint == EP_METRIC_HISTORY_BULK) {
        db_fail(t->db, ERR_INVALID,
                "GetMetricHistoryBulk request cannot specify more than %d "
                "run_ids. Received %zu run_ids.",
                BULK_RUNS_MAX, len);
    } else if (len > BULK_RUNS_MAX) {
        db_fail(t->db, ERR_INVALID,
                "GetMetricHistoryBulkInterval request must specify at "
                "most %d run_ids. Received %zu run_ids.",
                BULK_RUNS_MAX, len);
    }
    for (size_t i = 0; i < len && db_ok(t->db); i++) {
        struct track_run *run = &out->runs[out->len];
        *run = track_find_run(t->db, json_string_value(json_array_get(ids, i)));
        out->len += run->run != 0 ? 1 : 0;
    }
}

/* The steps that are wanted of every run. */
struct wanted {
    const int64_t *steps; /* sorted; NULL: all */
    size_t len;
};

static bool is_wanted(const struct wanted *wanted, int64_t step)
{
    return wanted->steps == NULL
           || bsearch(&step, wanted->steps, wanted->len, sizeof step, compare_i64)
                  != NULL;
}

/* Appends the run's points, each with its run. part->max goes down by their number. */
static void render_run_points(struct track *t,
                              const struct track_run *run,
                              struct part *part,
                              const struct wanted *wanted)
{
    struct stmt *row = history_open(t, run, part);
    while (stmt_next(row)) {
        if (is_wanted(wanted, col_i64(row, 2))) {
            render_sample(t->out, track_text(t, "metric_key"), sample_of(row));
            strbuf_truncate(t->out, t->out->len - 1);
            render_member(t->out, "run_id", run->run_id.hex);
            strbuf_addc(t->out, '}');
            part->max--;
        }
    }
}

static int compare_runs(const void *a, const void *b)
{
    const struct track_run *x = a;
    const struct track_run *y = b;
    return strcmp(x->run_id.hex, y->run_id.hex);
}

/* By run, then time. */
static void bulk(struct track *t)
{
    struct asked_runs *AUTO_FREE asked = mem_alloc(sizeof *asked);
    const json_t *max = json_object_get(t->request, "max_results");
    struct part part = PART_ALL;
    struct wanted all = { .steps = NULL };
    part.order = BY_TIME;
    read_runs(t, "run_id", asked);
    qsort(asked->runs, asked->len, sizeof *asked->runs, compare_runs);
    part.max = max != NULL && json_integer_value(max) < BULK_POINTS_MAX
                   ? json_integer_value(max)
                   : BULK_POINTS_MAX;
    strbuf_adds(t->out, "{\"metrics\": [");
    for (size_t i = 0; i < asked->len && part.max > 0; i++) {
        render_run_points(t, &asked->runs[i], &part, &all);
    }
    strbuf_adds(t->out, "]}");
}

/* ---- thinned for plots ---- */

struct steps {
    VEC(int64_t) all;  /* distinct steps of all runs, sorted in the end */
    VEC(int64_t) ends; /* first and last of each run, and its extremes */
    size_t extremes;   /* wanted of each run */
};

typedef VEC(struct sample) sample_list;

static void keep_extremes(const sample_list *samples, struct steps *steps)
{
    struct downsample down;
    downsample_init(&down, samples->len, DOWNSAMPLE_MIN + steps->extremes);
    for (size_t i = 0; i < samples->len; i++) {
        downsample_add(&down, samples->ptr[i]);
    }
    downsample_end(&down);
    for (size_t i = 0; i < down.kept.len; i++) {
        vec_push(&steps->ends, down.kept.ptr[i].step);
    }
    downsample_fini(&down);
}

static void collect_steps(struct track *t,
                          const struct track_run *run,
                          const struct part *part,
                          struct steps *steps)
{
    size_t before = steps->all.len;
    AUTO_VEC sample_list samples = {};
    struct stmt *row = history_open(t, run, part);
    while (stmt_next(row)) {
        int64_t step = col_i64(row, 2);
        if (steps->all.len == before || steps->all.ptr[steps->all.len - 1] != step) {
            vec_push(&steps->all, step);
        }
        if (steps->extremes > 0) {
            vec_push(&samples, sample_of(row));
        }
    }
    keep_extremes(&samples, steps);
    if (steps->all.len > before) {
        vec_push(&steps->ends, steps->all.ptr[before]);
        vec_push(&steps->ends, steps->all.ptr[steps->all.len - 1]);
    }
}

static size_t sort_distinct(int64_t *steps, size_t len)
{
    size_t kept = len > 0 ? 1 : 0;
    if (len > 1) {
        sort_i64(steps, len);
    }
    for (size_t i = 1; i < len; i++) {
        if (steps[i] != steps[kept - 1]) {
            steps[kept++] = steps[i];
        }
    }
    return kept;
}

/* Every so many of the steps, and the ends of each run. */
static void thin_steps(struct steps *steps, size_t max)
{
    steps->all.len = sort_distinct(steps->all.ptr, steps->all.len);
    size_t len = steps->all.len;
    if (len <= max) {
        return;
    }
    for (size_t i = 0; i < max; i++) {
        steps->all.ptr[i] = steps->all.ptr[i * len / max];
    }
    steps->all.len = max;
    for (size_t i = 0; i < steps->ends.len; i++) {
        vec_push(&steps->all, steps->ends.ptr[i]);
    }
    steps->all.len = sort_distinct(steps->all.ptr, steps->all.len);
}

/* Gives how many steps are wanted. */
static size_t read_interval(struct track *t, struct part *part)
{
    const json_t *from = json_object_get(t->request, "start_step");
    const json_t *to = json_object_get(t->request, "end_step");
    const json_t *max = json_object_get(t->request, "max_results");
    int64_t steps = max != NULL ? json_integer_value(max) : INTERVAL_STEPS_MAX;
    if ((from == NULL) != (to == NULL)) {
        db_fail(t->db, ERR_INVALID,
                "If either start step or end step are specified, both must be "
                "specified.");
    }
    part->order = BY_STEP;
    if (from != NULL) {
        part->step = json_integer_value(from); /* with all attempts: see PART_ALL */
        part->to_step = json_integer_value(to);
    }
    if (part->step > part->to_step) {
        db_fail(t->db, ERR_INVALID,
                "end_step must be greater than start_step. Found start_step=%lld "
                "and end_step=%lld.",
                (long long)part->step, (long long)part->to_step);
    }
    if (steps < 1 || steps > INTERVAL_STEPS_MAX) {
        db_fail(t->db, ERR_INVALID, "max_results must be between 1 and %d.",
                INTERVAL_STEPS_MAX);
    }
    return (size_t)steps;
}

static void interval(struct track *t)
{
    struct part part = PART_ALL;
    struct steps steps = { .all = { .len = 0 } };
    struct asked_runs *AUTO_FREE asked = mem_alloc(sizeof *asked);
    read_runs(t, "run_ids", asked);
    size_t steps_max = read_interval(t, &part);
    for (size_t i = 0; i < asked->len; i++) {
        steps.extremes =
            MIN_OF((uint64_t)json_int(t->request, "extremes"), INTERVAL_STEPS_MAX)
            / asked->len;
        collect_steps(t, &asked->runs[i], &part, &steps);
    }
    if (db_ok(t->db)) {
        thin_steps(&steps, steps_max);
    }
    strbuf_adds(t->out, "{\"metrics\": [");
    struct wanted wanted = { steps.all.ptr, steps.all.len };
    for (size_t i = 0; i < asked->len && wanted.len > 0; i++) {
        render_run_points(t, &asked->runs[i], &part, &wanted);
    }
    strbuf_adds(t->out, "]}");
    vec_fini(&steps.all);
    vec_fini(&steps.ends);
}

track_fn track_history_fn(enum endpoint_id id)
{
    static const track_fn fns[EP_NR] = {
        [EP_METRIC_HISTORY] = history,
        [EP_METRIC_HISTORY_BULK] = bulk,
        [EP_METRIC_HISTORY_INTERVAL] = interval,
    };
    return fns[id];
}
