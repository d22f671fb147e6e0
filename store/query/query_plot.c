/* SPDX-License-Identifier: Apache-2.0 */
/* query_plot.c – the `plot` query: a plot as the web page draws it. It runs the queries
 * that `winnow plot` sends, and passes their responses to the same code. */
#include "store/query/subject.h"

#include "figure/plots/plots.h"
#include "store/query/query_matrix.h"
#include "store/query/results/series.h"

/* Sweeps in one optimization history. */
#define HISTORIES_MAX 50

struct request {
    struct store_reader *reader;
    struct json_reader *args;
    struct subject_args given;
    struct plot_subject subject;
    const char *parameter, *with, *key, *numbers, *others; /* NULL: not given */
    int64_t limit, points;                                 /* 0: the default */
    struct figure *figure;
    json_t *more; /* members that the response has besides the figure */
};

/* Takes `args`. After an error the store has the cause, and the result may be NULL. */
static json_t *run_query(const struct request *r, query_fn query, json_t *args)
{
    AUTO_JSON json_t *owned = args;
    struct json_reader given = json_reader(owned, &r->reader->db.failure);
    return db_ok(&r->reader->db) ? query(r->reader, &given) : NULL;
}

static json_t *subject_args(const struct request *r, const char *ref)
{
    json_t *args = json_object_with("sweep", ref);
    json_put_optional(args, "metric", r->given.metric);
    json_put_optional(args, "goal", r->given.goal);
    return args;
}

/* `params`: an array of the names to fetch; taken. NULL: none, and no forecasts. */
static void read_trials(const struct request *r,
                        const char *ref,
                        json_t *params,
                        struct plot_trials *out)
{
    json_t *args = subject_args(r, ref);
    json_put_i64(args, "limit", r->limit > 0 ? r->limit : PLOT_TRIALS_MAX);
    json_put_i64(args, "points", params != NULL);
    json_put_i64(args, "forecast", params != NULL);
    if (params != NULL) {
        json_put(args, "params", params);
    }
    *out = (struct plot_trials){ .subject = r->subject,
                                 .json = run_query(r, query_columns, args) };
    out->subject.name = figure_text(r->figure, "%s", json_text(out->json, "sweep"));
    trials_read(out);
}

static void plot_history(const struct request *r)
{
    struct history_plot all[HISTORIES_MAX] = {};
    struct str others = str_from(r->others);
    struct str ref = str_from(r->given.text);
    size_t len = 0;
    do {
        read_trials(r, figure_text(r->figure, "%.*s", STR_ARG(ref)), NULL,
                    &all[len].trials);
        history_plot_read(&all[len++]);
    } while (len < HISTORIES_MAX && others.len > 0
             && str_split_next(&others, ',', &ref));
    history_figure(r->figure, all, len);
    for (size_t i = 0; i < len; i++) {
        history_plot_fini(&all[i]);
    }
}

/* Reads the trials with `len` parameters, and finds these. */
static bool
read_params(const struct request *r, size_t len, size_t *found, struct plot_trials *out)
{
    const char *names[] = { text_or(r->parameter, ""), text_or(r->with, "") };
    json_t *params = json_array();
    for (size_t i = 0; i < len; i++) {
        json_push(params, json_string(names[i]));
    }
    read_trials(r, r->given.text, params, out);
    for (size_t i = 0; i < len; i++) {
        if (param_find(out, names[i], &found[i], NULL) != ERR_OK) {
            db_fail(&r->reader->db, ERR_USAGE, "'%s' has no parameter '%s'",
                    r->subject.name, names[i]);
        }
    }
    return db_ok(&r->reader->db);
}

static void plot_slice(const struct request *r)
{
    AUTO_TRIALS struct plot_trials trials;
    size_t param = 0;
    if (read_params(r, 1, &param, &trials)) {
        (void)slice_figure(r->figure, &trials, &param, 1);
        json_t *args = subject_args(r, r->given.text);
        json_put_str(args, "parameter", r->parameter);
        AUTO_JSON json_t *effects = run_query(r, query_effects, args);
        struct param_axis axis = param_axis(r->figure, &trials, param);
        slice_add_mean(r->figure->panels.ptr[0], &axis, effects);
    }
}

static void plot_contour(const struct request *r)
{
    AUTO_TRIALS struct plot_trials trials;
    size_t params[2] = {};
    if (read_params(r, 2, params, &trials)) {
        (void)contour_figure(r->figure, &trials, params[0], params[1]);
    }
}

static void plot_parallel(const struct request *r)
{
    AUTO_TRIALS struct plot_trials trials;
    json_t *args = subject_args(r, r->given.text);
    json_put_i64(args, "limit", r->limit > 0 ? r->limit : PLOT_TRIALS_MAX);
    json_put_i64(args, "forecast", 1);
    trials = (struct plot_trials){ .subject = r->subject,
                                   .json = run_query(r, query_columns, args) };
    trials_read(&trials);
    parallel_figure(r->figure, &trials);
    json_copy_member(trials.json, "params", r->more, "params");
}

static void plot_front(const struct request *r)
{
    AUTO_JSON json_t *found =
        run_query(r, query_results, json_object_with("sweep", r->given.text));
    struct front_side x = front_side_of(found, 1);
    struct front_side y = front_side_of(found, 0);
    (void)front_figure(r->figure, &r->subject, found, &x, &y);
}

static void plot_curves(const struct request *r)
{
    json_t *args = subject_args(r, r->given.text);
    json_put_optional(args, "key", r->key);
    json_put_optional(args, "numbers", r->numbers);
    if (r->limit > 0) {
        json_put_i64(args, "limit", r->limit);
    }
    if (r->points > 0) {
        json_put_i64(args, "points", r->points);
    }
    AUTO_JSON json_t *response = run_query(r, query_curves, args);
    (void)curves_figure(r->figure, &r->subject, response);
}

static void plot_means(const struct request *r)
{
    AUTO_JSON json_t *series =
        result_series_read(r->reader, r->args, r->parameter, MEANS_POINTS_MAX);
    if (series != NULL) {
        means_figure(r->figure, &r->subject, series);
        json_copy_member(series, "params", r->more, "params");
        json_copy_member(series, "numeric_keys", r->more, "numeric_keys");
    }
}

static void plot_timeline(const struct request *r)
{
    json_t *args = subject_args(r, r->given.text);
    json_put_i64(args, "buckets", TIMELINE_BUCKETS);
    if (r->limit > 0) {
        json_put_i64(args, "limit", r->limit);
    }
    AUTO_JSON json_t *response = run_query(r, query_timeline, args);
    if (r->subject.logged) {
        AUTO_TRIALS struct plot_trials runs;
        read_trials(r, r->given.text, NULL, &runs);
        timeline_add_names(r->figure, &runs, json_object_get(response, "attempts"));
    }
    json_put_f64(r->more, "unit_ms", timeline_figure(r->figure, &r->subject, response));
    json_put_i64(r->more, "from_time", json_int(response, "from_time"));
}

static const struct kind {
    const char *name;
    void (*describe)(const struct request *r);
} kinds[] = { { "history", plot_history },   { "parallel", plot_parallel },
              { "slice", plot_slice },       { "contour", plot_contour },
              { "front", plot_front },       { "curves", plot_curves },
              { "timeline", plot_timeline }, { "means", plot_means } };

static struct plot_subject describe_subject(const struct request *r)
{
    uint64_t matrix = ref_find_matrix(r->reader, r->given.text);
    if (matrix != 0) {
        AUTO_REF struct ref ref = ref_load(r->reader, matrix);
        return (struct plot_subject){
            .name = figure_text(r->figure, "%s", text_or(ref.name, "")), .noun = "trial"
        };
    }
    AUTO_SUBJECT struct subject subject;
    subject_open(r->reader, &r->given, &subject);
    bool logged = subject_is_logged(&subject);
    return (struct plot_subject){ .name = figure_text(r->figure, "%s",
                                                      text_or(subject.name, "")),
                                  .logged = logged,
                                  .noun = logged ? "run" : "trial" };
}

json_t *query_plot(struct store_reader *reader, struct json_reader *args)
{
    AUTO_FIGURE struct figure figure = { .title = NULL };
    AUTO_JSON json_t *more = json_object();
    struct request r = { .reader = reader,
                         .args = args,
                         .given = subject_read_args(args),
                         .figure = &figure,
                         .more = more };
    const char *name = json_read_str(args, "kind");
    json_read_opt_str(args, "parameter", &r.parameter);
    json_read_opt_str(args, "with", &r.with);
    json_read_opt_str(args, "key", &r.key);
    json_read_opt_str(args, "numbers", &r.numbers);
    json_read_opt_str(args, "others", &r.others);
    json_read_opt_i64(args, "limit", &r.limit);
    json_read_opt_i64(args, "points", &r.points);
    if (db_ok(&reader->db) && strcmp(name, "series") == 0) {
        return result_series_read(reader, args, r.parameter, r.points);
    }
    r.subject = describe_subject(&r);
    for (size_t i = 0; i < ARRAY_LEN(kinds) && db_ok(&reader->db); i++) {
        if (strcmp(name, kinds[i].name) == 0) {
            kinds[i].describe(&r);
            json_t *result = figure_json(&figure);
            IGNORE_ERR(json_object_update(result, more), "both are objects");
            return result;
        }
    }
    db_fail(&reader->db, ERR_USAGE, "unknown kind of plot '%s'", name);
    return NULL;
}
