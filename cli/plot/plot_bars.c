/* SPDX-License-Identifier: Apache-2.0 */
/* plot_bars.c – bar charts: parameter importance, rungs and the timeline. */
#include "cli/plot/plot.h"

#include <math.h>
#include <string.h>

#include "base/json_reader.h"
#include "base/mem.h"
#include "base/num.h"
#include "cli/term/display.h"

#define NAME_CELLS_MAX 24
#define TEXT_CELLS     14

static size_t names_width(const json_t *rows, const char *member)
{
    size_t width = 1;
    for (size_t i = 0; i < json_array_size(rows); i++) {
        size_t cells =
            display_width(str_from(json_text(json_array_get(rows, i), member)));
        width = cells > width ? cells : width;
    }
    return width > NAME_CELLS_MAX ? NAME_CELLS_MAX : width;
}

static void plot_bar(const struct plot *plot, const struct bar *bar)
{
    AUTO_STRBUF struct strbuf name = STRBUF_INIT(4096);
    size_t taken = bar->name_cells + bar->text_cells + 4;
    size_t width = plot->width > taken + 8 ? plot->width - taken : 8;
    size_t full = (size_t)lround(bar->full * (double)width);
    size_t light = (size_t)lround(bar->light * (double)width);
    output_clean(bar->name, &name);
    display_pad(strbuf_str(&name), bar->name_cells, DISPLAY_ASCII, plot->out);
    strbuf_adds(plot->out, "  ");
    for (size_t i = 0; i < width; i++) {
        unsigned shade = i < full ? CHART_SHADES : i < light ? 1 : 0;
        strbuf_adds(plot->out, shade_text(plot->style, shade));
    }
    strbuf_addf(plot->out, "  %s\n", bar->text);
}

/* ---- importance ---- */

/* A share that may be chance gets a light bar and a question mark. */
static void draw_share(const struct plot *plot, const json_t *row, size_t name_cells)
{
    const json_t *estimate = json_object_get(row, "importance");
    double share = fmin(fmax(json_number_value(estimate), 0), 1);
    bool important = json_flag(row, "important");
    AUTO_FREE char *text = json_is_number(estimate)
                               ? mem_printf("%5.1f %%%s", 100 * share,
                                            important || share < 0.01 ? "" : " ?")
                               : mem_strdup(json_text(row, "reason"));
    plot_bar(plot,
             &(struct bar){ .name = json_text(row, "parameter"),
                            .name_cells = name_cells,
                            .full = important ? share : 0,
                            .light = share,
                            .text = text,
                            .text_cells =
                                json_is_number(estimate) ? TEXT_CELLS : strlen(text) });
}

static void draw_shares(const struct plot *plot, const json_t *result)
{
    const json_t *rows = json_object_get(result, "parameters");
    size_t width = names_width(rows, "parameter");
    plot_caption(plot, INK_STRONG, "importance of each parameter for %s",
                 json_text(result, "metric"));
    for (size_t i = 0; i < json_array_size(rows); i++) {
        draw_share(plot, json_array_get(rows, i), width);
    }
}

enum err_code plot_importance(struct plot *plot, struct err *err)
{
    AUTO_JSON json_t *args = json_object();
    AUTO_JSON json_t *response = NULL;
    json_put_str(args, "sweep", plot_sweep(plot, 0));
    json_put_optional(args, "metric", plot->metric);
    enum err_code code = look_query(plot->look, "importance", args, &response, err);
    if (code != ERR_OK) {
        return code;
    }
    const json_t *results = json_object_get(response, "objectives");
    if (results == NULL) {
        draw_shares(plot, response);
    }
    for (size_t i = 0; i < json_array_size(results); i++) {
        draw_shares(plot, json_array_get(results, i));
    }
    plot_caption(plot, INK_FAINT, "? uncertain: may have no effect");
    const json_t *rows = json_object_get(response, "parameters");
    for (size_t i = 0; i < json_array_size(rows); i++) {
        json_push(plot->rows, json_deep_copy(json_array_get(rows, i)));
    }
    return ERR_OK;
}

/* ---- rungs ---- */

static void draw_rung(const struct plot *plot, const json_t *rung, double most)
{
    double reached = json_num(rung, "reached");
    double went_on = json_num(rung, "went_on");
    long long bracket = json_int(rung, "bracket");
    AUTO_FREE char *name =
        mem_printf("%sstep %lld", bracket > 0 ? "later bracket, " : "",
                   (long long)json_int(rung, "step"));
    AUTO_FREE char *text = mem_printf("%.0f of %.0f", went_on, reached);
    plot_bar(plot, &(struct bar){ .name = name,
                                  .name_cells = bracket > 0 ? 24 : 12,
                                  .full = went_on / most,
                                  .light = reached / most,
                                  .text = text,
                                  .text_cells = TEXT_CELLS });
}

enum err_code plot_rungs(struct plot *plot, struct err *err)
{
    AUTO_JSON json_t *response = NULL;
    enum err_code code =
        look_ask(plot->look, "show", "ref", plot_sweep(plot, 0), &response, err);
    if (code != ERR_OK) {
        return code;
    }
    const json_t *rungs = json_object_get(response, "rungs");
    double most = 1;
    for (size_t i = 0; i < json_array_size(rungs); i++) {
        const json_t *rung = json_array_get(rungs, i);
        double reached = json_num(rung, "reached");
        most = reached > most ? reached : most;
        json_push(plot->rows, json_deep_copy(rung));
    }
    plot_caption(plot, INK_STRONG,
                 json_array_size(rungs) > 0
                     ? "%s: trials promoted at each rung, of those that reached it"
                     : "%s: no trial was pruned at a rung; winnow trials lists those "
                       "pruned otherwise",
                 json_text(response, "name"));
    for (size_t i = 0; i < json_array_size(rungs); i++) {
        draw_rung(plot, json_array_get(rungs, i), most);
    }
    return ERR_OK;
}

/* ---- timeline ---- */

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
    AUTO_FREE char *name = mem_printf("%lld %s", (long long)json_int(attempt, "trial"),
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
        most = number_at(busy, i) > most ? number_at(busy, i) : most;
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

enum err_code plot_timeline(struct plot *plot, struct err *err)
{
    AUTO_JSON json_t *response = NULL;
    AUTO_JSON json_t *args = json_object();
    struct span all = { .name_cells = plot->width < 60 ? 10 : 18 };
    all.width = plot->width - all.name_cells - 2 - (plot->width < 60 ? 8 : 10);
    json_put_str(args, "sweep", plot_sweep(plot, 0));
    json_put_i64(args, "buckets", (int64_t)all.width);
    enum err_code code = look_query(plot->look, "timeline", args, &response, err);
    if (code != ERR_OK) {
        return code;
    }
    all.from = json_int(response, "from_time");
    all.to = json_int(response, "to_time");
    const json_t *agents = json_object_get(response, "agents");
    const json_t *attempts = json_object_get(response, "attempts");
    const json_t *rows = attempts != NULL ? attempts : agents;
    for (size_t i = 0; i < json_array_size(rows); i++) {
        json_push(plot->rows, json_deep_copy(json_array_get(rows, i)));
    }
    if (json_array_size(agents) == 0) {
        plot_caption(plot, INK_PLAIN, "%s: no agent has run a trial yet",
                     json_text(response, "sweep"));
    } else {
        draw_timeline(plot, response, all);
    }
    return ERR_OK;
}
