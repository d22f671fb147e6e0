/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_confirm.c – `winnow confirm SWEEP`: the best trials several times more, and
 * whether the winner can be told apart from the others.
 * Owns the judgement. Knows what runs tell together (core/repeat.h). Does not know
 * what is expected of trials, nor how they run.
 *
 * A trial is judged by its further runs only: its own one may have made it one of the
 * best by luck. */
#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "analysis/findings/noise.h"
#include "base/json_reader.h"
#include "base/mem.h"
#include "cli/io/cmd.h"
#include "cli/io/output.h"
#include "cli/io/where_options.h"
#include "cli/run/resume.h"
#include "core/repeat.h"
#include "core/spec/results.h"
#include "project/points/points_for.h"

#define TEXT_BYTES_MAX ((size_t)1024 * 1024)
#define LOOK_AGAIN_MS  300
/* A run has diverged when it is worse than its trial's first by so many times the
 * largest first value of all trials, and the median size of their further values. */
#define DIVERGED_FACTOR 20.0

static const struct output_column columns[] = {
    { "trial", "trial", OUTPUT_TEXT },     { "value", "value", OUTPUT_TEXT },
    { "interval", "±", OUTPUT_TEXT },      { "runs", "runs", OUTPUT_TEXT },
    { "first", "first run", OUTPUT_TEXT }, { "params.*", "", OUTPUT_TEXT },
    { "verdict", "", OUTPUT_TEXT },        { "failed", "failed", OUTPUT_RARE },
};

/* One of the best trials. */
struct rival {
    json_t *trial; /* `show` of it, owned */
    double first;
    double values[RUNS_MAX]; /* of the further runs with a finite result */
    struct run_summary runs; /* of these */
    uint32_t lost;     /* further runs that failed, or whose result is not finite */
    uint32_t diverged; /* of `values`; they stay in the mean */
    double missed; /* results_missed of the trial, by which `winnow best` ranks it */
    uint32_t runs_missed; /* further runs that miss a constraint */
};

struct confirm {
    struct rival rivals[RUNS_MAX];
    size_t len;
    struct noise_pool pool;  /* of those without a diverged run */
    struct sweep_spec *spec; /* owned; NULL: one objective and no constraint */
    json_int_t edit_time;    /* of the last edit of the program; 0: none */
    json_t *best;            /* owned; the first trials of `winnow best` */
    json_int_t stopped;      /* pruned trials of the sweep */
    uint32_t wanted;         /* trials to compare */
    uint32_t repeats;        /* further runs that the sweep itself gives a trial */
    bool maximize;
};

/* Whether a run of the trial is still to end; adds up those that finished. */
static bool read_rival(struct rival *rival)
{
    const json_t *list = json_object_get(rival->trial, "runs_list");
    size_t len = 0;
    bool open = false;
    rival->lost = 0;
    rival->first = json_number_value(json_object_get(rival->trial, "value"));
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *run = json_array_get(list, i);
        const char *state = json_text(run, "state");
        bool finished = strcmp(state, "finished") == 0;
        double value = (double)NAN;
        IGNORE_ERR(json_f64_value(json_object_get(run, "value"), &value),
                   "then it has none");
        open = open || strcmp(state, "queued") == 0 || strcmp(state, "running") == 0;
        if (i == 0) {
            rival->first = value;
        } else if (finished && isfinite(value) && len < RUNS_MAX) {
            rival->values[len++] = value;
        } else if (finished || strcmp(state, "failed") == 0) {
            rival->lost++;
        }
    }
    const struct repeat_rules mean = { .most = RUNS_MAX };
    rival->runs = runs_summarize(&mean, rival->values, len);
    return open;
}

/* Looks at each trial once; *open_out: some still run. */
static enum err_code look_at(struct look *look,
                             const json_t *answer,
                             struct confirm *confirm,
                             bool *open_out,
                             struct err *err)
{
    const json_t *numbers = json_object_get(answer, "trials");
    *open_out = false;
    confirm->len = json_array_size(numbers);
    for (size_t i = 0; i < confirm->len; i++) {
        struct rival *rival = &confirm->rivals[i];
        AUTO_FREE char *ref =
            mem_printf("%s/%lld", json_text(answer, "id"),
                       (long long)json_integer_value(json_array_get(numbers, i)));
        json_decref(rival->trial);
        rival->trial = NULL;
        enum err_code code = look_ask(look, "show", "ref", ref, &rival->trial, err);
        if (code != ERR_OK) {
            return code;
        }
        *open_out = read_rival(rival) || *open_out;
    }
    return ERR_OK;
}

/* `shown` is `show` of a trial or of one run. */
static double missed_by(const struct sweep_spec *spec, const json_t *shown)
{
    double results[RESULTS_MAX] = { 0 };
    for (size_t i = objectives_len(spec); i < results_len(spec); i++) {
        const struct objective *of = results_at(spec, i);
        bool first =
            results_find(spec, (struct result_of){ of->metric, objective_reads(of) })
            == 0;
        const json_t *value =
            first ? json_object_get(shown, "value")
                  : json_object_get(json_object_get(shown, "values"), of->metric);
        results[i] = (double)NAN;
        IGNORE_ERR(json_f64_value(value, &results[i]), "then it is not known");
    }
    return results_missed(spec, results);
}

static enum err_code read_misses(struct look *look,
                                 const struct sweep_spec *spec,
                                 struct rival *rival,
                                 struct err *err)
{
    const json_t *list = json_object_get(rival->trial, "runs_list");
    rival->missed = missed_by(spec, rival->trial);
    for (size_t i = 1; i < json_array_size(list) && spec->constraints_len > 0; i++) {
        const json_t *run = json_array_get(list, i);
        AUTO_JSON json_t *shown = NULL;
        if (strcmp(json_text(run, "state"), "finished") != 0) {
            continue;
        }
        enum err_code code =
            look_ask(look, "show", "ref", json_text(run, "run_id"), &shown, err);
        if (code != ERR_OK) {
            return code;
        }
        rival->runs_missed += missed_by(spec, shown) > 0;
    }
    return ERR_OK;
}

/* What limits the comparison: an edit, `repeats`, and stopped trials among the best. */
static enum err_code read_context(const struct where *where,
                                  struct look *look,
                                  const char *sweep,
                                  struct confirm *confirm,
                                  struct err *err)
{
    AUTO_JSON json_t *findings = NULL;
    AUTO_JSON json_t *args = json_object();
    json_put_str(args, "sweep", sweep);
    json_put_i64(args, "count", (int64_t)confirm->len);
    AUTO_SWEEP_SPEC struct sweep_spec *spec = NULL;
    AUTO_FREE char *id = NULL;
    if (stored_sweep_read(where, sweep, &spec, &id, NULL) == ERR_OK
        && spec->repeats.most > 1) {
        confirm->repeats = spec->repeats.most - 1;
    }
    enum err_code code = look_ask(look, "findings", "sweep", sweep, &findings, err);
    confirm->edit_time =
        json_integer_value(json_object_get(json_object_get(findings, "edit"), "time"));
    return code == ERR_OK ? look_query(look, "best", args, &confirm->best, err) : code;
}

static enum err_code read_all(const struct where *where,
                              const json_t *answer,
                              struct confirm *confirm,
                              struct err *err)
{
    const struct timespec pause = { .tv_nsec = LOOK_AGAIN_MS * 1000000L };
    AUTO_LOOK struct look *look = NULL;
    AUTO_JSON json_t *sweep = NULL;
    bool open = true;
    enum err_code code = look_open(where, &look, err);
    if (code == ERR_OK) {
        code = look_ask(look, "show", "ref", json_text(answer, "id"), &sweep, err);
    }
    confirm->stopped =
        json_integer_value(json_object_get(json_object_get(sweep, "trials"), "pruned"));
    confirm->spec = sweep_spec_results(json_text(sweep, "text"));
    confirm->maximize = strcmp(json_text(sweep, "goal"), "max") == 0;
    while (code == ERR_OK && open) {
        code = look_at(look, answer, confirm, &open, err);
        open = open && look_is_held(look); /* else nobody runs them */
        if (code == ERR_OK && open) {
            nanosleep(&pause, NULL);
        }
    }
    for (size_t i = 0; code == ERR_OK && confirm->spec != NULL && i < confirm->len;
         i++) {
        code = read_misses(look, confirm->spec, &confirm->rivals[i], err);
    }
    return code == ERR_OK
               ? read_context(where, look, json_text(answer, "id"), confirm, err)
               : code;
}

/* ---- the judgement ---- */

static double loss_of(const struct confirm *confirm, const struct rival *rival)
{
    double value = rival->runs.value;
    return isnan(value) ? (double)INFINITY : confirm->maximize ? -value : value;
}

static uint32_t failed_of(const struct rival *rival)
{
    return rival->lost + rival->diverged;
}

/* As for `repeats`: more of its runs failed than gave a result. */
static bool is_unreliable(const struct rival *rival)
{
    return failed_of(rival) > rival->runs.len - rival->diverged;
}

static bool has_identical_runs(const struct rival *rival)
{
    bool identical = rival->runs.len > 1;
    for (size_t i = 1; i < rival->runs.len; i++) {
        identical = identical && rival->values[i] == rival->values[0];
    }
    return identical;
}

/* The size of a healthy value. First values alone may all be near 0 by luck. */
static double scale_of(const struct confirm *confirm)
{
    const struct repeat_rules median = { .most = RUNS_MAX, .median = true };
    double sizes[RUNS_MAX * RUNS_MAX + 1] = { 0 };
    size_t len = 1; /* the 0 keeps the median low when exactly half have diverged */
    double first = 0;
    for (size_t i = 0; i < confirm->len; i++) {
        const struct rival *rival = &confirm->rivals[i];
        first = isfinite(rival->first) ? fmax(first, fabs(rival->first)) : first;
        for (size_t k = 0; k < rival->runs.len; k++) {
            sizes[len++] = fabs(rival->values[k]);
        }
    }
    return fmax(first, runs_summarize(&median, sizes, len).value);
}

static void count_diverged(struct confirm *confirm)
{
    double scale = scale_of(confirm);
    for (size_t i = 0; i < confirm->len && scale > 0; i++) {
        struct rival *rival = &confirm->rivals[i];
        for (size_t k = 0; k < rival->runs.len; k++) {
            double worse =
                (confirm->maximize ? -1 : 1) * (rival->values[k] - rival->first);
            rival->diverged += isfinite(worse) && worse > DIVERGED_FACTOR * scale;
        }
    }
}

static bool ranks_before(const struct confirm *confirm,
                         const struct rival *a,
                         const struct rival *b)
{
    return is_unreliable(a) != is_unreliable(b) ? is_unreliable(b)
           : a->missed != b->missed             ? a->missed < b->missed
                                    : loss_of(confirm, a) < loss_of(confirm, b);
}

static void rank(struct confirm *confirm)
{
    struct run_summary pooled[RUNS_MAX] = { { .len = 0 } };
    count_diverged(confirm);
    for (size_t i = 0; i < confirm->len; i++) {
        struct rival rival = confirm->rivals[i];
        size_t at = i;
        if (has_identical_runs(&rival)) { /* without the rounding error of a mean */
            rival.runs.value = rival.values[0];
            rival.runs.spread = 0;
        }
        if (rival.diverged == 0) {
            pooled[i] = rival.runs;
        }
        for (; at > 0 && ranks_before(confirm, &rival, &confirm->rivals[at - 1]);
             at--) {
            confirm->rivals[at] = confirm->rivals[at - 1];
        }
        confirm->rivals[at] = rival;
    }
    confirm->pool = noise_pool_make(pooled, confirm->len);
}

static bool is_erratic(const struct confirm *confirm, const struct rival *rival)
{
    return rival->diverged == 0 && noise_is_erratic(&confirm->pool, &rival->runs);
}

/* The noise of a trial's runs: that of all, unless it is erratic. */
static struct run_noise noise_of(const struct confirm *confirm,
                                 const struct rival *rival)
{
    struct run_noise own = { .freedom = 0 };
    run_noise_add(&own, &rival->runs);
    return is_erratic(confirm, rival) ? own : confirm->pool.steady;
}

/* The winner is better, and luck does not explain it. One run tells nothing of that. */
static bool is_beaten(const struct confirm *confirm, const struct rival *rival)
{
    const struct rival *winner = &confirm->rivals[0];
    const struct run_noise of_winner = noise_of(confirm, winner);
    const struct run_noise of_rival = noise_of(confirm, rival);
    double margin = hypot(run_noise_interval(&of_winner, winner->runs.len),
                          run_noise_interval(&of_rival, rival->runs.len));
    return winner->runs.len > 1 && rival->runs.len > 1
           && loss_of(confirm, rival) - loss_of(confirm, winner) > margin;
}

static const char *verdict_of(const struct confirm *confirm, size_t i)
{
    const struct rival *rival = &confirm->rivals[i];
    return is_unreliable(rival)        ? "mostly fails"
           : rival->missed > 0         ? "misses a constraint"
           : i == 0                    ? "best"
           : is_beaten(confirm, rival) ? "worse"
                                       : "not told apart";
}

static json_t *make_row(const struct confirm *confirm, size_t i)
{
    const struct rival *rival = &confirm->rivals[i];
    const struct run_noise noise = noise_of(confirm, rival);
    double interval = run_noise_interval(&noise, rival->runs.len);
    json_t *row = json_object();
    json_put(row, "trial", json_incref(json_object_get(rival->trial, "number")));
    if (rival->runs.len > 0) {
        json_put_f64(row, "value", rival->runs.value);
    }
    if (isfinite(interval) && rival->diverged == 0) {
        json_put_f64(row, "interval", interval);
    }
    json_put_i64(row, "runs", rival->runs.len);
    json_put_f64(row, "first", rival->first);
    json_put(row, "params", json_incref(json_object_get(rival->trial, "params")));
    json_put_str(row, "verdict", verdict_of(confirm, i));
    json_put_i64(row, "failed", failed_of(rival));
    return row;
}

static uint32_t number_of(const json_t *trial)
{
    return (uint32_t)json_integer_value(json_object_get(trial, "number"));
}

static void say_doubts(const struct confirm *confirm, const struct rival *rival)
{
    uint32_t number = number_of(rival->trial);
    if (rival->runs_missed > 0) {
        output_say("trial %u: %u of %u further runs miss a constraint", number,
                   rival->runs_missed, rival->runs.len + rival->lost);
    }
    if (is_erratic(confirm, rival)) {
        double low = HUGE_VAL;
        double high = -HUGE_VAL;
        for (size_t k = 0; k < rival->runs.len; k++) {
            low = fmin(low, rival->values[k]);
            high = fmax(high, rival->values[k]);
        }
        output_say("trial %u: its runs range from %g to %g, far more than those of "
                   "other trials",
                   number, low, high);
    }
    if (json_integer_value(json_object_get(rival->trial, "start_time"))
        < confirm->edit_time) {
        output_say(
            "trial %u first ran before an edit of the command or project, so its "
            "further runs use the earlier ones; to test the edited program, start a "
            "new "
            "sweep (winnow init --from)",
            number);
    }
}

/* Only finished trials can run again, but with `read: best` stopped ones rank too. */
static void say_left_out(const struct confirm *confirm)
{
    for (size_t i = 0; i < json_array_size(confirm->best); i++) {
        const json_t *trial = json_array_get(confirm->best, i);
        if (strcmp(json_text(trial, "state"), "pruned") == 0) {
            output_say(
                "trial %u is number %zu in `winnow best`, but was stopped early and is "
                "not compared; `winnow reproduce` runs it to its end",
                number_of(trial), i + 1);
        }
    }
    if (confirm->len < confirm->wanted && confirm->stopped > 0) {
        output_say(
            "only %zu trial%s finished; those that were stopped early are not compared",
            confirm->len, confirm->len == 1 ? "" : "s");
    }
}

/* The runs of `repeats` helped to choose the trials, so they are no independent test.
 */
static bool is_biased(const struct confirm *confirm)
{
    return 2 * confirm->repeats > confirm->rivals[0].runs.len + confirm->rivals[0].lost;
}

static void say_warnings(const struct confirm *confirm)
{
    size_t identical = 0;
    size_t repeated = 0;
    for (size_t i = 0; i < confirm->len; i++) {
        const struct rival *rival = &confirm->rivals[i];
        identical += has_identical_runs(rival);
        repeated += rival->runs.len > 1;
        say_doubts(confirm, rival);
        if (failed_of(rival) > 0) {
            output_say("trial %u: %u of %u further runs failed or diverged (winnow "
                       "show %.8s/%u)",
                       number_of(rival->trial), failed_of(rival),
                       rival->runs.len + rival->lost,
                       json_text(rival->trial, "sweep_id"), number_of(rival->trial));
        }
    }
    if (is_biased(confirm)) {
        output_say(
            "most of these runs are those of 'repeats', by which the trials were "
            "chosen: raise --repeats for an independent test");
    }
    if (confirm->spec != NULL && objectives_len(confirm->spec) > 1) {
        output_say("the trials are compared in the first objective only");
    }
    if (identical > 0 && identical == repeated) {
        output_say(
            "all runs of each trial gave the same value. If the program uses random "
            "numbers, its seed is fixed and this does not test luck: pass it "
            "$WINNOW_SEED, or {seed} if no parameter has that name");
    } else if (confirm->len > 0 && has_identical_runs(&confirm->rivals[0])) {
        output_say(
            "all runs of trial %u gave the same value, so its own noise is unknown",
            number_of(confirm->rivals[0].trial));
    }
}

static void say_winner(const struct confirm *confirm)
{
    const struct rival *winner = &confirm->rivals[0];
    uint32_t number = number_of(winner->trial);
    size_t open = 0;
    size_t unreliable = 0;
    size_t infeasible = 0;
    for (size_t i = 1; i < confirm->len; i++) {
        const struct rival *rival = &confirm->rivals[i];
        unreliable += is_unreliable(rival);
        infeasible += rival->missed > 0;
        open +=
            !is_unreliable(rival) && rival->missed == 0 && !is_beaten(confirm, rival);
    }
    bool identical = has_identical_runs(winner);
    if (is_unreliable(winner) || winner->runs.len == 0) {
        output_say("no trial is confirmed: most runs of each failed or diverged");
    } else if (winner->missed > 0) {
        output_say("no trial is confirmed: each misses a constraint%s",
                   unreliable > 0 ? " or mostly fails" : "");
    } else if (open > 0 && !identical) {
        output_say("trial %u leads, but %zu other%s may be as good: more --repeats "
                   "tell, or choose among them by something else",
                   number, open, open == 1 ? "" : "s");
    } else if (failed_of(winner) > 0) {
        output_say("trial %u leads, but only in the runs that gave a result", number);
    } else if (winner->runs_missed > 0) {
        output_say("trial %u leads, but meets the constraints only on average", number);
    } else if (infeasible > 0) {
        output_say("trial %u leads among the trials that meet the constraints", number);
    } else if (unreliable > 0) {
        output_say("trial %u leads among the trials whose runs mostly succeed", number);
    } else if (identical || is_biased(confirm)) {
        output_say("trial %u leads in these runs", number);
    } else {
        output_say("trial %u is the best of them, beyond luck", number);
    }
}

static int print(struct confirm *confirm, enum output_format format)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(TEXT_BYTES_MAX);
    AUTO_JSON json_t *rows = json_array();
    rank(confirm);
    for (size_t i = 0; i < confirm->len; i++) {
        json_push(rows, make_row(confirm, i));
    }
    output_rows(rows, columns, ARRAY_LEN(columns), format, 0, &out);
    int status = output_flush_as(&out, format);
    say_warnings(confirm);
    say_left_out(confirm);
    if (format == OUTPUT_TABLE && confirm->len > 1) {
        say_winner(confirm);
    }
    return status;
}

/* Appends the first `count` of `trials` that finished and are not there yet, up to
 * `most`. */
static size_t add_trials(
    const json_t *trials, size_t count, uint32_t *numbers, size_t len, size_t most)
{
    for (size_t i = 0; i < count && i < json_array_size(trials) && len < most; i++) {
        const json_t *trial = json_array_get(trials, i);
        size_t at = 0;
        numbers[len] = number_of(trial);
        while (numbers[at] != numbers[len]) {
            at++;
        }
        len += at == len && strcmp(json_text(trial, "state"), "finished") == 0;
    }
    return len;
}

/* Where results are noisy, the best values are partly luck: then writes the trials that
 * a model of all expects to be the best. The best value comes after the first of them,
 * because what looks like noise may only be rough; so does the second best if there is
 * room, or the values are means. Else, and when nothing can be read, 0: the coordinator
 * knows the best values, and reports what is wrong. */
static size_t choose(const struct where *where,
                     const struct ev_steer *steer,
                     uint32_t numbers[RUNS_MAX])
{
    AUTO_LOOK struct look *look = NULL;
    AUTO_JSON json_t *args = json_object();
    AUTO_JSON json_t *best = NULL;
    AUTO_JSON json_t *expected = NULL;
    size_t most = steer->confirm.best;
    json_put_str(args, "sweep", steer->sweep);
    json_put_i64(args, "count", steer->confirm.best);
    if (look_open(where, &look, NULL) != ERR_OK
        || look_query(look, "best", args, &best, NULL) != ERR_OK) {
        return 0;
    }
    json_put_bool(args, "expected", true);
    if (look_query(look, "best", args, &expected, NULL) != ERR_OK
        || json_object_get(json_array_get(expected, 0), "expected") == NULL) {
        return 0;
    }
    size_t len = add_trials(expected, 1, numbers, 0, most);
    bool means =
        json_integer_value(json_object_get(json_array_get(best, 0), "runs")) > 1;
    len = add_trials(best, means || most > 3 ? 2 : 1, numbers, len, most);
    return add_trials(expected, most, numbers, len, most);
}

int cmd_confirm(const struct opts *opts)
{
    uint32_t numbers[RUNS_MAX];
    AUTO_JSON json_t *answer = NULL;
    struct where where;
    struct err err = { 0 };
    struct confirm confirm = { .len = 0 };
    enum output_format format = OUTPUT_TABLE;
    struct ev_steer steer = { .verb = STEER_CONFIRM,
                              .sweep = opts->args[0],
                              .cause = "confirmed from the command line",
                              .confirm = { .trials = numbers, .best = 5, .runs = 5 } };
    bool held = true;
    int status = 0;
    struct opt_reader r = { .opts = opts, .err = &err };
    opt_u32(&r, OPT_TOP, 1, &steer.confirm.best);
    opt_u32(&r, OPT_REPEATS, 2, &steer.confirm.runs);
    enum err_code code = r.code;
    if (code == ERR_OK
        && (steer.confirm.best > RUNS_MAX || steer.confirm.runs >= RUNS_MAX)) {
        code = err_set(&err, ERR_USAGE, "at most %u trials, and %u repeats", RUNS_MAX,
                       RUNS_MAX - 1);
    }
    if (code == ERR_OK) {
        code = output_format_get(opts, &format, &err);
    }
    if (code == ERR_OK) {
        where_resolve(opts, &where);
        confirm.wanted = steer.confirm.best;
        steer.confirm.trials_len = choose(&where, &steer, numbers);
        code = where_steer(&where, &steer, &held, &answer, &err);
    }
    if (code == ERR_OK && !held && strcmp(json_text(answer, "state"), "running") == 0) {
        AUTO_FREE char *id = NULL;
        status = resume_sweep(opts, &where, json_text(answer, "id"), &id);
    }
    if (code == ERR_OK && status == 0) {
        code = read_all(&where, answer, &confirm, &err);
    }
    if (code == ERR_OK && status == 0) {
        status = print(&confirm, format);
    }
    for (size_t i = 0; i < confirm.len; i++) {
        json_decref(confirm.rivals[i].trial);
    }
    json_decref(confirm.best);
    sweep_spec_destroy(confirm.spec);
    return code == ERR_OK ? status : output_fail(&err);
}
