/* SPDX-License-Identifier: Apache-2.0 */
/* trials.c – fetches a sweep's trials with the `columns` query, and has the characters
 * and the legend for their marks. */
#include "cli/plot/internal.h"

#include <math.h>

#include "base/json_reader.h"

enum err_code trials_fetch(const struct plot *plot,
                           bool points,
                           struct plot_trials *out,
                           struct err *err)
{
    AUTO_JSON json_t *args = json_object();
    if (!out->complete) {
        json_put_i64(args, "limit", PLOT_TRIALS_MAX);
    }
    json_put_i64(args, "points", points ? 1 : 0);
    bool named = plot->args_len > 1; /* all but the first name parameters, … */
    bool important = points && !named && out->important > 0;
    if (important) {
        json_put_i64(args, "important", (int64_t)out->important);
    }
    if (points && (named || important)) { /* … or the first does too */
        json_t *names = json_array();
        json_put(args, "params", names);
        for (size_t i = 0; i < plot->args_len; i++) {
            json_push(names, json_string(plot->args[i]));
        }
    }
    if (points) {
        json_put_i64(args, "forecast", 1);
    }
    enum err_code code =
        subject_query(plot, &out->subject, "columns", args, &out->json, err);
    if (code == ERR_OK) {
        trials_read(out);
    }
    return code;
}

static enum err_code
fetch_points(const struct plot *plot, struct plot_trials *trials, struct err *err)
{
    subject_announce(plot, &trials->subject, OBJECTIVE_RANKING);
    return trials_fetch(plot, true, trials, err);
}

enum err_code params_fetch(const struct plot *plot,
                           struct plot_trials *trials,
                           size_t *first_param_out,
                           struct err *err)
{
    enum err_code code = subject_find(plot, plot_sweep(plot, 0), &trials->subject, err);
    *first_param_out = plot->args_len > 0 && code == ERR_OK ? 1 : 0;
    if (code == ERR_OK) {
        return fetch_points(plot, trials, err);
    }
    struct err ignored;
    if (plot->args_len == 0 || (code != ERR_NOTFOUND && code != ERR_INVALID)
        || subject_find(plot, "last", &trials->subject, &ignored) != ERR_OK) {
        return code;
    }
    if (fetch_points(plot, trials, err) != ERR_OK) {
        return err->code;
    }
    /* The name is that of a run without children, but may be a parameter's too. */
    size_t param = 0;
    return code == ERR_INVALID
                   && param_find(trials, plot->args[0], &param, NULL) != ERR_OK
               ? code
               : ERR_OK;
}

const struct chart_glyph trial_glyphs[MARKER_NR] = {
    [MARKER_FINISHED] = { 'o', INK_PLAIN },   [MARKER_STOPPED] = { '.', INK_FAINT },
    [MARKER_INFEASIBLE] = { '!', INK_FAINT }, [MARKER_FAILED] = { 'x', INK_BAD },
    [MARKER_ABOVE] = { '^', INK_FAINT },      [MARKER_BELOW] = { 'v', INK_FAINT },
};

void plot_legend(const struct plot *plot,
                 const struct plot_trials *trials,
                 const struct scale *y,
                 const char *more)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(1024);
    size_t failed = 0;
    size_t open = 0;
    bool above = false;
    bool below = false;
    bool missed = false;
    bool forecasts = false;
    for (size_t i = 0; i < trials->len; i++) {
        bool ended = trials_is(trials, i, "finished");
        double value = trials_value(trials, i);
        above = above || value > y->high;
        below = below || value < y->low;
        missed = missed || (ended && trials_misses(trials, i));
        forecasts = forecasts || trials_has_forecast(trials, i);
        failed += trials_is(trials, i, "failed") ? 1 : 0;
        open += !ended && !isnan(trials_value(trials, i)) ? 1 : 0;
    }
    strbuf_adds(&text, "o finished");
    strbuf_adds(&text, open > 0 ? "  . pruned or running" : "");
    strbuf_adds(&text, forecasts ? " (forecast)" : "");
    if (missed) {
        strbuf_addf(&text, "  ! %s",
                    text_or(trials->lower_fidelity, "violates a constraint"));
    }
    strbuf_adds(&text, failed > 0 ? "  x failed" : "");
    strbuf_adds(&text, above ? trials->maximize ? "  ^ higher" : "  ^ worse" : "");
    strbuf_adds(&text, below ? trials->maximize ? "  v worse" : "  v lower" : "");
    plot_caption(plot, INK_FAINT, "%s%s", strbuf_cstr(&text), more);
}
