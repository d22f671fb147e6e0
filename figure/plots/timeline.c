/* SPDX-License-Identifier: Apache-2.0 */
/* timeline.c – a row for each agent. It has a bar for each attempt, in as many
 * lanes as ran concurrently, or the agent's load if the attempts are too many to list.
 * A few logged runs, which have names but no agents, get a row each. */
#include "figure/plots/plots.h"

#include <stdlib.h>

#include "base/json_reader.h"
#include "base/minmax.h"

/* The fraction of a row, and of a lane, that bars may fill. */
#define ROW_FILL  0.86
#define LANE_FILL 0.8
/* The height of a row that shows load, in lanes. */
#define LOAD_LANES 6
/* More logged runs share one row. */
#define NAMED_ROWS_MAX 24

struct timeline {
    struct figure_panel *panel;
    const json_t *agents;
    int64_t from_ms;
    double unit_ms;
};

struct attempt {
    int64_t start_ms, end_ms;
    int64_t trial;
    size_t index; /* in the response */
    enum fill fill;
    size_t lane;
};

static enum fill fill_of(const char *end)
{
    if (end[0] == '\0') {
        return FILL_OPEN;
    }
    if (strcmp(end, "exited") == 0) {
        return FILL_STRONG;
    }
    bool stopped = strcmp(end, "pruned") == 0 || strcmp(end, "cancelled") == 0
                   || strcmp(end, "preempted") == 0;
    return stopped ? FILL_LIGHT : FILL_BAD;
}

static int by_start(const void *a, const void *b)
{
    const struct attempt *x = a;
    const struct attempt *y = b;
    if (x->start_ms != y->start_ms) {
        return x->start_ms < y->start_ms ? -1 : 1;
    }
    return (x->index > y->index) - (x->index < y->index);
}

/* Puts each attempt into the first free lane, and returns the number of lanes. */
static size_t assign_lanes(struct attempt *attempts, size_t len)
{
    AUTO_FREE int64_t *free_from = mem_alloc_array(len, sizeof *free_from);
    size_t lanes = 0;
    qsort(attempts, len, sizeof *attempts, by_start);
    for (size_t i = 0; i < len; i++) {
        size_t lane = 0;
        while (lane < lanes && free_from[lane] > attempts[i].start_ms) {
            lane++;
        }
        lanes += lane == lanes ? 1 : 0;
        free_from[lane] = attempts[i].end_ms;
        attempts[i].lane = lane;
    }
    return lanes;
}

static double time_of(const struct timeline *t, int64_t ms)
{
    return (double)(ms - t->from_ms) / t->unit_ms;
}

static void add_attempt(const struct timeline *t,
                        const struct attempt *attempt,
                        size_t row,
                        size_t lanes)
{
    double lane = ROW_FILL / (double)lanes;
    double y = (double)row - ROW_FILL / 2 + ((double)attempt->lane + 0.5) * lane;
    struct figure_bar bar = { { time_of(t, attempt->start_ms),
                                y - lane * LANE_FILL / 2 },
                              { time_of(t, attempt->end_ms), y + lane * LANE_FILL / 2 },
                              attempt->fill,
                              attempt->trial };
    vec_push(&t->panel->bars, bar);
}

static struct attempt attempt_at(const json_t *all, size_t index)
{
    const json_t *one = json_array_get(all, index);
    return (struct attempt){ .start_ms = json_int(one, "start_time"),
                             .end_ms = json_int(one, "end_time"),
                             .trial = json_int(one, "trial"),
                             .index = index,
                             .fill = fill_of(json_text(one, "end")) };
}

/* Returns the number of the agent's attempts. */
static size_t add_attempts(const struct timeline *t, size_t row, const json_t *all)
{
    const char *agent = json_text(json_array_get(t->agents, row), "agent");
    AUTO_FREE struct attempt *attempts =
        mem_alloc_array(json_array_size(all), sizeof *attempts);
    size_t len = 0;
    for (size_t i = 0; i < json_array_size(all); i++) {
        if (strcmp(json_text(json_array_get(all, i), "agent"), agent) == 0) {
            attempts[len++] = attempt_at(all, i);
        }
    }
    size_t lanes = assign_lanes(attempts, len);
    t->panel->lanes = MAX_OF(lanes, t->panel->lanes);
    for (size_t i = 0; i < len; i++) {
        add_attempt(t, &attempts[i], row, lanes);
    }
    return len;
}

static double highest_load(const json_t *agents)
{
    double most = 0;
    for (size_t row = 0; row < json_array_size(agents); row++) {
        const json_t *busy = json_object_get(json_array_get(agents, row), "busy");
        for (size_t i = 0; i < json_array_size(busy); i++) {
            most = MAX_OF(number_at(busy, i), most);
        }
    }
    return most;
}

static void add_load(const struct timeline *t, size_t row, double most)
{
    const json_t *agent = json_array_get(t->agents, row);
    const json_t *busy = json_object_get(agent, "busy");
    double bottom = (double)row + ROW_FILL / 2;
    for (size_t i = 0; i < json_array_size(busy); i++) {
        double bucket = t->panel->x.scale.high / (double)json_array_size(busy);
        bool failing = 2 * number_at(json_object_get(agent, "failed"), i)
                       > number_at(json_object_get(agent, "ended"), i);
        if (number_at(busy, i) > 0) {
            struct figure_bar bar = {
                { (double)i * bucket, bottom },
                { (double)(i + 1) * bucket,
                  bottom - ROW_FILL * number_at(busy, i) / most },
                failing ? FILL_BAD : FILL_STRONG,
                FIGURE_NO_TRIAL,
            };
            vec_push(&t->panel->bars, bar);
        }
    }
}

static void describe_load(struct figure *figure, const struct timeline *t)
{
    double most = highest_load(t->agents);
    t->panel->lanes = LOAD_LANES;
    for (size_t row = 0; row < json_array_size(t->agents); row++) {
        add_load(t, row, most);
    }
    figure->fill_labels[FILL_STRONG] = "busy";
    figure->fill_labels[FILL_BAD] = "mostly failing";
    figure_note(figure, "Bar height: mean concurrency, from 0 to %.3g.", most);
}

/* Agents that rejoined may share a name, and then have their attempts in one row. */
static bool is_first_with_name(const json_t *agents, size_t row)
{
    const char *name = json_text(json_array_get(agents, row), "agent");
    size_t first = 0;
    while (strcmp(json_text(json_array_get(agents, first), "agent"), name) != 0) {
        first++;
    }
    return first == row;
}

static void describe_attempts(struct figure *figure,
                              const struct timeline *t,
                              const json_t *attempts)
{
    size_t omitted = json_array_size(attempts);
    for (size_t row = 0; row < json_array_size(t->agents); row++) {
        omitted -=
            is_first_with_name(t->agents, row) ? add_attempts(t, row, attempts) : 0;
    }
    if (omitted > 0) {
        figure_note(figure, "Not shown: %zu attempts on further agents.", omitted);
    }
}

static struct figure_axis
rows_axis(struct figure *figure, const json_t *rows, const char *key, const char *title)
{
    size_t len = json_array_size(rows);
    const char **names = figure_items(figure, len);
    for (size_t row = 0; row < len; row++) {
        names[row] =
            figure_text(figure, "%s", json_text(json_array_get(rows, row), key));
    }
    return (struct figure_axis){ scale_items(names, len), title };
}

double timeline_figure(struct figure *figure,
                       const struct plot_subject *subject,
                       const json_t *response)
{
    static const struct {
        const char *title;
        double ms;
    } units[] = { { "time (s)", 1e3 },
                  { "time (min)", 6e4 },
                  { "time (h)", 3.6e6 },
                  { "time (days)", 8.64e7 } };
    struct timeline t = { .agents = json_object_get(response, "agents"),
                          .from_ms = json_int(response, "from_time") };
    double span_ms = MAX_OF((double)(json_int(response, "to_time") - t.from_ms), 1);
    size_t unit = 0;
    while (unit + 1 < ARRAY_LEN(units) && span_ms >= 3 * units[unit + 1].ms) {
        unit++;
    }
    t.unit_ms = units[unit].ms;
    const json_t *attempts = json_object_get(response, "attempts");
    bool named = json_array_size(attempts) <= NAMED_ROWS_MAX
                 && json_str(json_array_get(attempts, 0), "name") != NULL;
    struct figure_axis x = { scale_numbers(0, span_ms / t.unit_ms, false),
                             units[unit].title };
    t.panel = figure_add_panel(
        figure, x,
        named ? rows_axis(figure, attempts, "name", "run")
              : rows_axis(figure, t.agents, "agent", subject->logged ? NULL : "agent"));
    t.panel->lanes = 1;
    figure->title = figure_text(figure, "%s: timeline", subject->name);
    figure->description = figure_text(
        figure, "When the %ss ran, since the start of the first.", subject->noun);
    figure->fill_labels[FILL_STRONG] = "finished";
    figure->fill_labels[FILL_LIGHT] = "stopped early";
    figure->fill_labels[FILL_OPEN] = "running";
    figure->fill_labels[FILL_BAD] = "failed";
    if (named) {
        for (size_t row = 0; row < json_array_size(attempts); row++) {
            struct attempt attempt = attempt_at(attempts, row);
            add_attempt(&t, &attempt, row, 1);
        }
    } else if (attempts != NULL) {
        describe_attempts(figure, &t, attempts);
    } else {
        describe_load(figure, &t);
    }
    return t.unit_ms;
}

void timeline_add_names(struct figure *figure,
                        const struct plot_trials *runs,
                        const json_t *attempts)
{
    size_t run = 0;
    for (size_t i = 0; i < json_array_size(attempts); i++) {
        json_t *attempt = json_array_get(attempts, i);
        while (number_at(runs->number, run) < json_num(attempt, "trial")) {
            run++;
        }
        if (number_at(runs->number, run) == json_num(attempt, "trial")) {
            json_put_str(attempt, "name", trials_name(figure, runs, run));
        }
    }
}
