/* SPDX-License-Identifier: Apache-2.0 */
/* plot_timeline.c – attempts over time. The terminal has a line for each attempt or
 * agent; the figure has space for concurrent attempts in lanes (figure/plots/). */
#include "cli/plot/internal.h"

#include <math.h>

#include "base/json_reader.h"
#include "base/minmax.h"

/* More are drawn agent by agent. */
#define ATTEMPTS_DRAWN 30

struct span {
    int64_t from, to; /* ms */
    size_t width, name_cells;
};

static void
draw_attempt(const struct plot *plot, const json_t *attempt, struct span all)
{
    double ms = all.to > all.from ? (double)(all.to - all.from) : 1;
    int64_t start = json_int(attempt, "start_time") - all.from;
    int64_t end = json_int(attempt, "end_time") - all.from;
    size_t from = (size_t)((double)start / ms * (double)(all.width - 1));
    size_t to = (size_t)((double)end / ms * (double)(all.width - 1));
    const char *how = json_text(attempt, "end");
    bool well = strcmp(how, "exited") == 0 || how[0] == '\0';
    bool stopped = strcmp(how, "pruned") == 0;
    AUTO_FREE char *name =
        json_str(attempt, "name") != NULL
            ? mem_strdup(json_str(attempt, "name"))
            : mem_printf("%lld %s", (long long)json_int(attempt, "trial"),
                         json_text(attempt, "agent"));
    AUTO_STRBUF struct strbuf clean = STRBUF_INIT(4096);
    output_clean(name, &clean);
    display_pad(strbuf_str(&clean), all.name_cells, DISPLAY_ASCII, plot->out);
    strbuf_adds(plot->out, "  ");
    for (size_t i = 0; i <= to; i++) {
        unsigned shade = i < from ? 0 : well ? CHART_SHADES : stopped ? 2 : 1;
        strbuf_adds(plot->out, shade_text(plot->style, shade));
    }
    strbuf_addf(plot->out, "%s%s\n", well ? "" : " ", well ? "" : how);
}

/* Full where the agent was busiest; x where most attempts failed. */
static void draw_agent(const struct plot *plot, const json_t *agent, struct span all)
{
    const json_t *busy = json_object_get(agent, "busy");
    const json_t *failed = json_object_get(agent, "failed");
    const json_t *ended = json_object_get(agent, "ended");
    double most = 0;
    for (size_t i = 0; i < json_array_size(busy); i++) {
        most = MAX_OF(number_at(busy, i), most);
    }
    AUTO_STRBUF struct strbuf clean = STRBUF_INIT(4096);
    output_clean(json_text(agent, "agent"), &clean);
    display_pad(strbuf_str(&clean), all.name_cells, DISPLAY_ASCII, plot->out);
    strbuf_adds(plot->out, "  ");
    for (size_t i = 0; i < json_array_size(busy); i++) {
        double part = most > 0 ? number_at(busy, i) / most : 0;
        if (2 * number_at(failed, i) > number_at(ended, i)) {
            ink_put(plot->style, INK_BAD, "x", plot->out);
        } else {
            strbuf_adds(
                plot->out,
                shade_text(plot->style, (unsigned)ceil(part * CHART_SHADES - 0.05)));
        }
    }
    strbuf_addc(plot->out, '\n');
}

static void
draw_timeline(const struct plot *plot, const json_t *response, struct span all)
{
    char text[NUM_TEXT_SIZE];
    const json_t *attempts = json_object_get(response, "attempts");
    const json_t *agents = json_object_get(response, "agents");
    size_t len = json_array_size(attempts);
    int64_t ms = all.to - all.from;
    num_format_duration_ms(ms > 3000 ? ms / 1000 * 1000 : ms, text);
    plot_caption(plot, INK_STRONG, "%s: %s from first start to last finish",
                 json_text(response, "sweep"), text);
    for (size_t i = 0; len <= ATTEMPTS_DRAWN && i < len; i++) {
        draw_attempt(plot, json_array_get(attempts, i), all);
    }
    bool by_agent = attempts == NULL || len > ATTEMPTS_DRAWN;
    for (size_t i = 0; by_agent && i < json_array_size(agents); i++) {
        draw_agent(plot, json_array_get(agents, i), all);
    }
    if (by_agent) {
        plot_caption(plot, INK_FAINT,
                     "denser: more concurrent attempts  x most failed");
    }
}

/* Adds `name` to the attempts of logged runs. Without it they keep their numbers. */
static void add_names(const struct plot *plot,
                      const struct plot_subject *subject,
                      const json_t *attempts)
{
    AUTO_TRIALS struct plot_trials runs = { .subject = *subject, .complete = true };
    struct err ignored;
    if (trials_fetch(plot, false, &runs, &ignored) == ERR_OK) {
        timeline_add_names(plot->figure, &runs, attempts);
    }
}

enum err_code plot_timeline(struct plot *plot, struct err *err)
{
    AUTO_JSON json_t *response = NULL;
    AUTO_JSON json_t *args = json_object();
    struct span all = { .name_cells = plot->width < 60 ? 10 : 18 };
    all.width = plot->width - all.name_cells - 2 - (plot->width < 60 ? 8 : 10);
    json_put_i64(args, "buckets", plot->svg ? TIMELINE_BUCKETS : (int64_t)all.width);
    struct plot_subject subject;
    if (subject_find(plot, plot_sweep(plot, 0), &subject, err) != ERR_OK
        || subject_refuse_metric(plot, &subject, err) != ERR_OK
        || subject_query(plot, &subject, "timeline", args, &response, err) != ERR_OK) {
        return err->code;
    }
    all.from = json_int(response, "from_time");
    all.to = json_int(response, "to_time");
    const json_t *agents = json_object_get(response, "agents");
    const json_t *attempts = json_object_get(response, "attempts");
    if (subject.logged && attempts != NULL) {
        add_names(plot, &subject, attempts);
    }
    const json_t *rows = attempts != NULL ? attempts : agents;
    for (size_t i = 0; i < json_array_size(rows); i++) {
        json_push(plot->rows, json_deep_copy(json_array_get(rows, i)));
    }
    if (plot->svg) {
        timeline_figure(plot->figure, &subject, response);
    } else if (json_array_size(agents) == 0) {
        plot_caption(plot, INK_PLAIN, "%s: no agent has run a trial yet",
                     json_text(response, "sweep"));
    } else {
        draw_timeline(plot, response, all);
    }
    return ERR_OK;
}
