/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_confirm.c – `winnow confirm`: repeats the best trials with new seeds, and prints
 * whether the leader is significantly better. */
#include <math.h>

#include "base/base.h"
#include "base/json_reader.h"
#include "base/minmax.h"
#include "cli/io/io.h"
#include "cli/io/output.h"
#include "cli/offer.h"
#include "cli/run/internal.h"
#include "cli/run/place.h"
#include "cli/run/resume.h"
#include "cli/tables/tables.h"
#include "client/connection/sweep_list.h"
#include "client/project/inputs.h"
#include "client/project/project.h"
#include "client/project/sources.h"
#include "client/reports/confirm.h"
#include "core/project_tags.h"
#include "core/spec/results.h"
#include "core/work_files.h"

#define TEXT_BYTES_MAX ((size_t)1024 * 1024)

#define IDENTICAL_RUNS                                                                 \
    "all repeats of each trial gave the same value. If the program uses random "       \
    "numbers, its seed is fixed and this does not test luck: pass it "                 \
    "$WINNOW_SEED, or {seed} if no parameter has that name. With Optuna, create "      \
    "generators inside the objective"

/* Only a matrix has the first one. */
static const struct output_column columns[] = {
    { "cell", "cell", OUTPUT_TEXT },
    { "trial", "trial", OUTPUT_TEXT },
    { "study_number", "in study", OUTPUT_RARE },
    { "value", "value", OUTPUT_TEXT },
    { "interval", "±", OUTPUT_TEXT },
    { "runs", "runs", OUTPUT_TEXT },
    { "first", "first run", OUTPUT_TEXT },
    { "params.*", "", OUTPUT_TEXT },
    { "verdict", "", OUTPUT_TEXT },
    { "failed", "failed", OUTPUT_RARE },
};

static const char *verdict_of(const struct confirm *confirm, size_t i)
{
    const struct finalist *finalist = &confirm->leaderboard.finalists[i];
    return finalist_is_unreliable(finalist) ? "mostly fails"
           : finalist->runs.len == 0        ? "not run"
           : finalist->missed > 0           ? "misses a constraint"
           : i == 0                         ? "best"
           : leaderboard_is_beaten(&confirm->leaderboard, finalist) ? "worse"
                                                                    : "not told apart";
}

static json_t *make_row(const struct confirm *confirm, size_t i)
{
    const struct finalist *finalist = &confirm->leaderboard.finalists[i];
    const struct run_noise noise = leaderboard_noise(&confirm->leaderboard, finalist);
    double interval = run_noise_interval(&noise, finalist->runs.len);
    json_t *row = json_object();
    json_put(row, "trial", json_incref(json_object_get(finalist->trial, "number")));
    if (finalist->runs.len > 0) {
        json_put_f64(row, "value", finalist->runs.value);
    }
    if (isfinite(interval) && finalist->diverged == 0) {
        json_put_f64(row, "interval", interval);
    }
    json_put_i64(row, "runs", finalist->runs.len);
    json_put_f64(row, "first", finalist->first);
    json_put(row, "params", json_incref(json_object_get(finalist->trial, "params")));
    json_put_str(row, "verdict", verdict_of(confirm, i));
    json_put_i64(row, "failed", finalist_failures(finalist));
    json_copy_member(finalist->trial, "study_number", row, "study_number");
    return row;
}

static uint32_t number_of(const json_t *trial)
{
    return (uint32_t)json_int(trial, "number");
}

static void warn_of_trial(const struct confirm *confirm,
                          const struct finalist *finalist)
{
    uint32_t number = number_of(finalist->trial);
    if (finalist->runs_missed > 0) {
        output_say("trial %u: %u of %u repeats violate a constraint", number,
                   finalist->runs_missed, finalist->runs.len + finalist->lost);
    }
    if (leaderboard_is_erratic(&confirm->leaderboard, finalist)) {
        double low = HUGE_VAL;
        double high = -HUGE_VAL;
        for (size_t k = 0; k < finalist->runs.len; k++) {
            low = fmin(low, finalist->values[k]);
            high = fmax(high, finalist->values[k]);
        }
        output_say("trial %u: its runs range from %g to %g, far more than those of "
                   "other trials",
                   number, low, high);
    }
    if (json_int(finalist->trial, "start_time") < confirm->edit_time) {
        output_say(
            "trial %u first ran before an edit of the command or project, so "
            "its repeats use the old sweep file; to test the edited program, start "
            "a new sweep (winnow init --from)",
            number);
    }
}

/* Only finished trials can run again, but with `read: best` stopped ones rank too. */
static void warn_of_pruned(const struct confirm *confirm)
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
    if (confirm->leaderboard.len < confirm->wanted && confirm->stopped > 0) {
        output_say("only %zu trial%s finished; pruned trials are not compared",
                   confirm->leaderboard.len, confirm->leaderboard.len == 1 ? "" : "s");
    }
}

/* The runs of `repeats` helped to choose the trials, so they are no independent test.
 */
static bool is_biased(const struct confirm *confirm)
{
    return 2 * confirm->repeats > confirm->leaderboard.finalists[0].runs.len
                                      + confirm->leaderboard.finalists[0].lost;
}

/* Without noise, a repeat should also equal its trial's first run. */
static void warn_of_identical_runs(const struct leaderboard *leaderboard)
{
    const double rounding = 1e-5;
    for (size_t i = 0; i < leaderboard->len; i++) {
        const struct finalist *one = &leaderboard->finalists[i];
        if (finalist_has_identical_runs(one)
            && fabs(one->values[0] - one->first) > rounding * fabs(one->first)) {
            output_say("trial %u: all repeats gave %g, but its first run %g; check "
                       "whether its data or settings have changed since",
                       number_of(one->trial), one->values[0], one->first);
            break;
        }
    }
    output_say(IDENTICAL_RUNS);
}

static void print_warnings(const struct confirm *confirm)
{
    size_t identical = 0;
    size_t repeated = 0;
    for (size_t i = 0; i < confirm->leaderboard.len; i++) {
        const struct finalist *finalist = &confirm->leaderboard.finalists[i];
        identical +=
            finalist_has_identical_runs(finalist) && !confirm->shares_checkpoint;
        repeated += finalist->runs.len > 1;
        warn_of_trial(confirm, finalist);
        if (finalist_failures(finalist) > 0) {
            output_say(
                "trial %u: %u of %u repeats failed or diverged (winnow show %.8s/%u)",
                number_of(finalist->trial), finalist_failures(finalist),
                finalist->runs.len + finalist->lost,
                json_text(finalist->trial, "sweep_id"), number_of(finalist->trial));
        }
    }
    if (confirm->shares_checkpoint) {
        output_say(ONE_CHECKPOINT_NOTE);
    }
    if (is_biased(confirm)) {
        output_say("most of these runs come from the sweep's 'repeats' and were used "
                   "to choose the trials: raise --repeats for an independent test");
    }
    if (confirm->spec != NULL && objectives_len(confirm->spec) > 1) {
        output_say("the trials are compared in the first objective only");
    }
    if (identical > 0 && identical == repeated) {
        warn_of_identical_runs(&confirm->leaderboard);
    } else if (confirm->leaderboard.len > 0
               && finalist_has_identical_runs(&confirm->leaderboard.finalists[0])) {
        output_say(
            "all runs of trial %u gave the same value, so its own noise is unknown",
            number_of(confirm->leaderboard.finalists[0].trial));
    }
}

static void print_conclusion(const struct confirm *confirm)
{
    const struct finalist *winner = &confirm->leaderboard.finalists[0];
    uint32_t number = number_of(winner->trial);
    size_t open = 0;
    size_t unreliable = 0;
    size_t infeasible = 0;
    for (size_t i = 1; i < confirm->leaderboard.len; i++) {
        const struct finalist *finalist = &confirm->leaderboard.finalists[i];
        unreliable += finalist_is_unreliable(finalist);
        infeasible += finalist->missed > 0;
        open += !finalist_is_unreliable(finalist) && finalist->missed == 0
                && !leaderboard_is_beaten(&confirm->leaderboard, finalist);
    }
    bool identical = finalist_has_identical_runs(winner);
    if (finalist_is_unreliable(winner) || winner->runs.len == 0) {
        output_say("no trial is confirmed: most runs of each failed or diverged");
    } else if (winner->missed > 0) {
        output_say("no trial is confirmed: each misses a constraint%s",
                   unreliable > 0 ? " or mostly fails" : "");
    } else if (open > 0 && !identical) {
        output_say("trial %u leads, but %zu other%s may be as good: raise --repeats, "
                   "or choose by another criterion",
                   number, open, open == 1 ? "" : "s");
    } else if (finalist_failures(winner) > 0) {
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
        output_say("trial %u is significantly better than the others", number);
    }
    if (json_object_get(winner->trial, "study_number") != NULL) {
        output_say("trial %u is number %lld in the study", number,
                   (long long)json_int(winner->trial, "study_number"));
    }
}

static void print_guess(const struct confirm *confirm, const struct finalist *guess)
{
    const struct finalist *winner = &confirm->leaderboard.finalists[0];
    bool partial = json_array_size(json_object_get(confirm->guess, "drawn")) > 0;
    AUTO_FREE char *name = mem_printf("the guess (trial %u%s)", number_of(guess->trial),
                                      partial ? ", with some sampled parameters" : "");
    double gain = fabs(guess->runs.value - winner->runs.value);
    if (guess == winner || finalist_is_unreliable(winner) || winner->missed > 0) {
        output_say("tuning did not beat %s", name);
    } else if (finalist_is_unreliable(guess) || guess->missed > 0) {
        output_say("tuning beat %s, which %s", name,
                   verdict_of(confirm, (size_t)(guess - winner)));
    } else if (leaderboard_is_beaten(&confirm->leaderboard, guess)) {
        output_say("tuning beat %s by %.3g", name, gain);
    } else {
        output_say(
            "tuning did not clearly beat %s: the gain, %.3g, is within the noise", name,
            gain);
    }
}

/* How the result relates to the guess and to the trials that were not compared. */
static void print_context(const struct confirm *confirm)
{
    const json_t *best = json_array_get(confirm->best, 0);
    bool compared = false;
    for (size_t i = 0; i < confirm->leaderboard.len; i++) {
        const struct finalist *finalist = &confirm->leaderboard.finalists[i];
        uint32_t number = number_of(finalist->trial);
        compared = compared || number == number_of(best);
        if (confirm->guess != NULL && number == json_int(confirm->guess, "trial")) {
            print_guess(confirm, finalist);
        }
    }
    if (!compared && strcmp(json_text(best, "state"), "finished") == 0) {
        output_say("`winnow best` now names trial %u, which was not compared; run "
                   "`winnow confirm` again to include it",
                   number_of(best));
    }
}

static int print(struct confirm *confirm, enum output_format format)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(TEXT_BYTES_MAX);
    AUTO_JSON json_t *rows = json_array();
    leaderboard_sort(&confirm->leaderboard);
    for (size_t i = 0; i < confirm->leaderboard.len; i++) {
        json_push(rows, make_row(confirm, i));
    }
    output_rows(rows, columns + 1, ARRAY_LEN(columns) - 1, format, 0, &out);
    int status = output_flush_as(&out, format);
    print_warnings(confirm);
    warn_of_pruned(confirm);
    if (confirm->unfinished != NULL) {
        output_say("no trial is confirmed, because some repeats have not run: %s",
                   confirm->unfinished);
        return 1;
    }
    if (format == OUTPUT_TABLE && confirm->leaderboard.len > 1) {
        print_conclusion(confirm);
    }
    print_context(confirm);
    return status;
}

/* Repeats are averaged with the first runs
 * permanently, so they must run the same program. */
static enum err_code check_project(const struct opts *opts,
                                   const struct where *where,
                                   const struct ev_steer *steer,
                                   bool *runs_package_out,
                                   struct err *err)
{
    int64_t since_ms = 0;
    /* Before any repeat is queued. Notes are left to resume_sweep. */
    const struct where silent = { .connect = where->connect,
                                  .home = where->home,
                                  .key = where->key };
    bool has_texts = false;
    if (inputs_check_resume(&silent, steer->sweep, err) != ERR_OK
        || project_select_texts(where, steer->sweep, opt_given(opts, OPT_CURRENT),
                                &has_texts, err)
               != ERR_OK) {
        return err->code;
    }
    bool runs_here = confirm_runs_here(where, steer, &since_ms);
    bool is_frozen = runs_here && project_sweep_is_frozen(where->home, steer->sweep);
    *runs_package_out = is_frozen && !opt_given(opts, OPT_CURRENT);
    if (!runs_here || (!is_frozen && place_is_pool(opts, where->home, steer->sweep))) {
        if (!has_texts) {
            opt_warn_unused(opts, OPTS(OPT_CURRENT),
                            "unless the repeats run in the project directory");
        }
        return ERR_OK;
    }
    AUTO_FREE char *files =
        opt_given(opts, OPT_CURRENT)
            ? NULL
            : project_changed_files(where->home, steer->sweep, since_ms);
    if (files != NULL
        && (is_frozen
            || project_package_is_complete(where->home, steer->sweep, since_ms))) {
        output_say(
            "the project has changed since the best trials ran (%s), so the "
            "repeats run the sweep's stored files; --current runs the changed ones",
            files);
        *runs_package_out = true;
        return ERR_OK;
    }
    /* Other changes may be unrelated, and get resume_sweep's warning. */
    AUTO_FREE char *scripts =
        files != NULL ? project_changed_scripts(where->home, steer->sweep, since_ms)
                      : NULL;
    if (scripts != NULL) {
        return err_set(err, ERR_STATE,
                       "the program has changed since the best trials ran (%s), and "
                       "the sweep has no complete copy of its files; restore them, or "
                       "pass --current if the results are not affected",
                       scripts);
    }
    return project_check_config(where->home, steer->sweep, since_ms, err);
}

/* The winner may have changed, and with it the files and the model to register. */
static void report_files(const struct where *where, const char *name)
{
    AUTO_LOOK struct look *look = NULL;
    AUTO_JSON json_t *sweep = NULL;
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(TEXT_BYTES_MAX);
    if (look_open(where, &look, NULL) == ERR_OK
        && look_ask(look, "show", "ref", name, &sweep, NULL) == ERR_OK) {
        const struct final_report report = { .look = look,
                                             .where = where,
                                             .sweep = sweep };
        const char *const kinds[] = { WARNING_CODE_CHANGE, WARNING_CHANGED_DATA };
        for (size_t i = 0; i < ARRAY_LEN(kinds); i++) {
            const char *text = json_str(json_object_get(sweep, "warnings"), kinds[i]);
            if (text != NULL) {
                output_say("%s", text);
            }
        }
        kept_files_warn_replaced(sweep);
        sweep_warn_of_study(look, name, output_say);
        final_report_files(&report, &out);
        kept_files_of_repeats(look, where, sweep, &out);
        output_chatter(strbuf_cstr(&out));

        IGNORE_ERR(final_report_warn(&report), "the trials are confirmed anyway");
    }
}

/* If this command is to run the repeats, it reserves the sweep. Otherwise an agent that
 * joins before the command holds the sweep would start them. */
static enum err_code queue_repeats(const struct where *where,
                                   struct ev_steer steer,
                                   bool runs_here,
                                   json_t **out,
                                   struct err *err)
{
    steer.reserve = runs_here;
    return where_steer(where, &steer, NULL, out, err);
}

/* A sweep, or a cell of a matrix. */
struct target {
    struct ev_steer steer;
    uint32_t numbers[RUNS_MAX];
    struct confirm confirm;
    json_t *response;
};

struct confirmation {
    const struct opts *opts;
    struct where where;
    json_t *cells; /* NULL: it is one sweep */
    VEC(struct target) targets;
    bool runs_package, runs_here;
};

static void confirmation_fini(struct confirmation *self)
{
    for (size_t i = 0; i < self->targets.len; i++) {
        confirm_fini(&self->targets.ptr[i].confirm);
        json_decref(self->targets.ptr[i].response);
    }
    vec_fini(&self->targets);
    json_decref(self->cells);
}

static enum err_code find_targets(struct confirmation *self, struct err *err)
{
    const struct opts *opts = self->opts;
    struct target target = { .steer = { .verb = STEER_CONFIRM,
                                        .sweep = opts->args[0],
                                        .cause = "confirmed from the command line",
                                        .confirm = { .best = 5, .runs = 5 } } };
    struct opt_reader r = { .opts = opts, .err = err };
    opt_u32(&r, OPT_TOP, 1, &target.steer.confirm.best);
    opt_u32(&r, OPT_REPEATS, 2, &target.steer.confirm.runs);
    if (r.code != ERR_OK || place_check_options(opts, err) != ERR_OK) {
        return err->code;
    }
    if (target.steer.confirm.best > RUNS_MAX || target.steer.confirm.runs >= RUNS_MAX) {
        return err_set(err, ERR_USAGE, "-k can be at most %u, and --repeats at most %u",
                       RUNS_MAX, RUNS_MAX - 1);
    }
    target.confirm.wanted = target.steer.confirm.best;
    json_decref(attach_find_service(&self->where, opts->args[0]));
    if (where_ask(&self->where, "cells", "ref", opts->args[0], &self->cells, NULL)
            != ERR_OK
        || json_array_size(self->cells) == 0) {
        json_decref(mem_take(&self->cells));
        vec_push(&self->targets, target);
    }
    for (size_t i = 0; i < json_array_size(self->cells); i++) {
        const json_t *cell = json_array_get(self->cells, i);
        bool has_result = json_int(json_object_get(cell, "trials"), "finished") > 0;
        if (strcmp(json_text(cell, "state"), has_result ? "stopped" : "running") == 0) {
            return err_set(err, ERR_STATE,
                           "cell %s has not finished its search; let it finish first, "
                           "if need be with winnow resume %s",
                           json_text(cell, "name"), opts->args[0]);
        }
        if (has_result) {
            target.steer.sweep = json_text(cell, "id");
            vec_push(&self->targets, target);
        }
    }
    return self->targets.len > 0
               ? ERR_OK
               : err_set(err, ERR_STATE, "no cell has a finished trial");
}

static enum err_code choose_trials(struct confirmation *self, struct err *err)
{
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < self->targets.len && code == ERR_OK; i++) {
        struct target *target = &self->targets.ptr[i];
        struct ev_steer *steer = &target->steer;
        steer->confirm.trials = target->numbers;
        steer->confirm.trials_len =
            confirm_choose(&self->where, steer, target->numbers);
        if (opt_given(self->opts, OPT_GUESS)) {
            code = confirm_add_guess(&self->where, steer, target->numbers,
                                     &target->confirm, err);
        }
        if (code == ERR_OK && !self->runs_package) {
            code = check_project(self->opts, &self->where, steer, &self->runs_package,
                                 err);
        }
    }
    return code;
}

/* Returns an exit status. Leaves runs_here set if it has started the repeats. */
static int run_repeats(struct confirmation *self)
{
    AUTO_STRBUF struct strbuf ids = STRBUF_INIT(SIZE_MAX / 2);
    AUTO_FREE char *unused = NULL;
    struct err err = {};
    bool needs_workers = where_needs_workers(&self->where, self->opts->args[0]);
    for (size_t i = 0; i < self->targets.len; i++) {
        struct target *target = &self->targets.ptr[i];
        if (queue_repeats(&self->where, target->steer, needs_workers, &target->response,
                          &err)
            != ERR_OK) {
            return output_fail(&err);
        }
        strbuf_addf(&ids, "%s%s", i > 0 ? " " : "", json_text(target->response, "id"));
        self->runs_here |=
            needs_workers
            && strcmp(json_text(target->response, "state"), "running") == 0;
    }
    if (!needs_workers) {
        place_warn_unused(self->opts);
    } else if (!self->runs_here) {
        opt_warn_unused(self->opts, OPTS(OPT_CURRENT),
                        "on repeats that have already run");
    }
    const char *ref = self->cells != NULL ? self->opts->args[0] : strbuf_cstr(&ids);
    return self->runs_here
               ? resume_sweep(self->opts, &self->where, ref,
                              self->runs_package ? strbuf_cstr(&ids) : NULL, &unused)
               : 0;
}

/* People get the matrix's table, and programs the trials of each cell. */
static int print_cells(struct confirmation *self, enum output_format format)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    AUTO_JSON json_t *rows = json_array();
    const char *unfinished = NULL;
    bool are_identical = true;
    uint32_t reused = 0;
    for (size_t i = 0; i < self->targets.len; i++) {
        struct confirm *confirm = &self->targets.ptr[i].confirm;
        leaderboard_sort(&confirm->leaderboard);
        unfinished = text_or(unfinished, confirm->unfinished);
        reused = MAX_OF(confirm->repeats, reused);
        for (size_t k = 0; k < confirm->leaderboard.len; k++) {
            json_t *row = make_row(confirm, k);
            json_copy_member(self->targets.ptr[i].response, "name", row, "cell");
            json_push(rows, row);
            are_identical &=
                finalist_has_identical_runs(&confirm->leaderboard.finalists[k]);
        }
    }
    output_rows(rows, columns, ARRAY_LEN(columns), format, 0, &out);
    int status = format == OUTPUT_TABLE
                     ? local_run_result(&self->where, self->opts->args[0], true, true)
                     : output_flush_as(&out, format);
    if (reused > 0) {
        output_say("--repeats includes %u run%s from the file's 'repeats', which also "
                   "chose the winners; raise it for more new seeds",
                   reused, reused == 1 ? "" : "s");
    }
    if (are_identical) {
        output_say(IDENTICAL_RUNS);
    }
    if (unfinished != NULL) {
        output_say("some repeats have not run: %s", unfinished);
    }
    return unfinished != NULL ? 1 : status;
}

static int cmd_confirm(const struct opts *opts)
{
    CLEANUP(confirmation_fini) struct confirmation self = { .opts = opts };
    enum output_format format = OUTPUT_TABLE;
    struct err err = {};
    where_resolve(opts, &self.where);
    if (output_format_get(opts, &format, &err) != ERR_OK
        || find_targets(&self, &err) != ERR_OK
        || choose_trials(&self, &err) != ERR_OK) {
        return output_fail(&err);
    }
    int status = run_repeats(&self);
    if (status != 0) {
        return status;
    }
    if (self.runs_here && opt_given(opts, OPT_DETACH)) {
        output_say(
            "once the repeats have finished, the same command prints the result");
        return 0;
    }
    for (size_t i = 0; i < self.targets.len; i++) {
        struct target *target = &self.targets.ptr[i];
        if (confirm_read(&self.where, target->response, &target->confirm, &err)
            != ERR_OK) {
            return output_fail(&err);
        }
    }
    if (self.cells != NULL) {
        return print_cells(&self, format);
    }
    struct confirm *confirm = &self.targets.ptr[0].confirm;
    status = print(confirm, format);
    report_files(&self.where, opts->args[0]);
    return status;
}

/* clang-format off */
const struct verb cli_confirm = {
    .name = "confirm", .fn = cmd_confirm, .args = "SWEEP [-- ARG...]", .args_min = 1,
    .args_max = OPT_ARGS_MAX,
    .options = OPTS(QUERY_OPTIONS, OPT_TOP, OPT_REPEATS, OPT_SLOTS, OPT_CURRENT, OPT_GUESS, OPT_HTTP,
                    OPT_QUIET),
    .groups = { PLACE_GROUPS },
    .says = { PLACE_SAYS,
              { OPT_TOP, "number of trials to compare (default 5)" },
              { OPT_CURRENT, "run the current project files, not the stored ones" } },
    .summary = "Repeat the best trials to test whether the winner is significant",
    .text = "Runs each of the best trials with new seeds until it has --repeats additional\n"
            "runs. Trials are ranked by these runs only, because the first run may have been\n"
            "lucky. Unless another process runs the sweep, they run as with `winnow resume`.\n"
            "For a matrix, this is done in each cell.\n\n"
            REF_TEXT,
    .example = "  winnow confirm last -k 5 --repeats 5\n",
};
/* clang-format on */
