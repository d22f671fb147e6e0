/* SPDX-License-Identifier: Apache-2.0 */
/* plan_simulate.c – `winnow plan --simulate`: reads the options and prints the
 * comparison of pruners. */
#include "cli/plan_simulate.h"

#include "base/json.h"
#include "cli/explain_text.h"
#include "cli/io/io.h"
#include "client/plan/plan.h"
#include "pruners/pruners.h"

#define PARALLEL_MAX 100000u
#define SEEDS_MAX    10000u

static void print_outlook(const struct contest *contest, struct strbuf *out)
{
    AUTO_JSON json_t *best = NULL;
    AUTO_JSON json_t *forecast = contest_outlook(contest, &best);
    if (forecast != NULL) {
        strbuf_adds(out, "# forecast: ");
        explain_forecast(forecast, best, out);
    }
}

static bool has_auto(const struct contest *contest)
{
    for (size_t i = 0; i < contest->rules.len; i++) {
        if (contest->rules.ptr[i].rules->rules[0].ops == &pruner_auto) {
            return true;
        }
    }
    return false;
}

static void print(const struct contest *contest,
                  const json_t *rows,
                  enum output_format format,
                  struct strbuf *out)
{
    static const struct output_column columns[] = {
        { "rule", "rule", OUTPUT_TEXT },
        { "order", "order", OUTPUT_TEXT },
        { "steps_percent", "steps %", OUTPUT_TEXT },
        { "time_percent", "time %", OUTPUT_TEXT },
        { "stopped_percent", "stopped %", OUTPUT_TEXT },
        { "best", "best", OUTPUT_TEXT },
        { "gap_median_percent", "median gap %", OUTPUT_TEXT },
        { "gap_worst_percent", "worst gap %", OUTPUT_TEXT },
        { "gap_mean_percent", "mean gap %", OUTPUT_TEXT },
    };
    if (format == OUTPUT_TABLE) {
        strbuf_addf(out, "# %zu curves; %u trials, %u in parallel, %u seeds; %s %s\n",
                    contest->file.curves.len, contest->trials, contest->parallel,
                    contest->seeds, contest->spec->stop_metric,
                    contest->spec->stop_goal == GOAL_MAX ? "maximized" : "minimized");
        if (contest->file.gaps > 0) {
            strbuf_addf(out, "# skipped: %zu rows without a value\n",
                        contest->file.gaps);
        }
        print_outlook(contest, out);
        if (contest->spec->sampler->learns && has_auto(contest)) {
            strbuf_addf(
                out,
                "# in shuffled rows `auto` prunes at rungs; with the sampler '%s' this "
                "sweep prunes by extrapolating curves, which saves less\n",
                contest->sampler.ops->name);
        }
        if (contest->file.no_points != NULL) {
            strbuf_addf(out, "# the sampler '%s' is not simulated: %s\n",
                        contest->sampler.ops->name, contest->file.no_points);
        }
    }
    output_rows(rows, columns, ARRAY_LEN(columns), format, output_width(), out);
}

static enum err_code
read_curves(struct contest *contest, const struct opts *opts, struct err *err)
{
    struct where where;
    if (opt_given(opts, OPT_SIMULATE)) {
        return curves_file_read(opts->values[OPT_SIMULATE], contest->spec,
                                &contest->file, err);
    }
    where_resolve(opts, &where);
    return curves_file_ask(&where, opts->values[OPT_FROM], contest->spec,
                           &contest->file, err);
}

static enum err_code
read_contest(struct contest *contest, const struct opts *opts, struct err *err)
{
    struct opt_reader r = { .opts = opts, .err = err };
    opt_u32(&r, OPT_TRIALS, 1, &contest->trials);
    opt_u32(&r, OPT_PARALLEL, 1, &contest->parallel);
    opt_u32(&r, OPT_SEEDS, 1, &contest->seeds);
    if (r.code != ERR_OK) {
        return r.code;
    }
    if (contest->parallel > PARALLEL_MAX || contest->seeds > SEEDS_MAX) {
        return err_set(err, ERR_USAGE,
                       "--parallel can be at most %u, and --seeds at most %u",
                       PARALLEL_MAX, SEEDS_MAX);
    }
    enum err_code code = contest_add_rules(contest, opts->values[OPT_RULES], err);
    return code == ERR_OK ? read_curves(contest, opts, err) : code;
}

enum err_code plan_simulate(const struct opts *opts,
                            const struct sweep_spec *spec,
                            enum output_format format,
                            struct strbuf *out,
                            struct err *err)
{
    struct contest contest = {
        .spec = spec,
        .trials = 200,
        .parallel = 8,
        .seeds = 20,
        .sampler = { .ops = spec->sampler,
                     .options = spec->sampler_options,
                     .space = spec->space },
    };
    AUTO_JSON json_t *rows = json_array();
    enum err_code code = read_contest(&contest, opts, err);
    if (code == ERR_OK) {
        contest_run(&contest, rows);
        print(&contest, rows, format, out);
    }
    contest_fini(&contest);
    return code;
}
