/* SPDX-License-Identifier: Apache-2.0 */
/* confirm.c – the queries behind `winnow confirm`. */
#include "client/reports/confirm.h"

#include <math.h>
#include <time.h>

#include "base/json_reader.h"
#include "client/points/points.h"
#include "client/reports/levels.h"
#include "core/spec/results.h"
#include "core/spec/spec_continue.h"

#define POLL_MS 300

/* The item of `runs_list` that counts as the trial's first run. */
static const json_t *trial_first_run(const json_t *trial)
{
    const json_t *runs = json_object_get(trial, "runs_list");
    const json_t *own = json_array_get(runs, 0);
    size_t repeat = (size_t)json_int(json_object_get(trial, "stand_in"), "repeat");
    return json_flag(own, "removed") && repeat > 0 ? json_array_get(runs, repeat - 1)
                                                   : own;
}

/* Summarises the finished runs. Returns whether a run is still queued or running. */
static bool read_finalist(struct finalist *finalist)
{
    const json_t *list = json_object_get(finalist->trial, "runs_list");
    const json_t *first = trial_first_run(finalist->trial);
    size_t len = 0;
    bool open = false;
    finalist->lost = 0;
    finalist->first = json_num(finalist->trial, "value");
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *run = json_array_get(list, i);
        if (json_flag(run, "removed")) {
            continue;
        }
        const char *state = json_text(run, "state");
        bool finished = strcmp(state, "finished") == 0;
        double value = (double)NAN;
        IGNORE_ERR(json_f64_value(json_object_get(run, "value"), &value),
                   "then it has none");
        open = open || strcmp(state, "queued") == 0 || strcmp(state, "running") == 0;
        if (run == first) {
            finalist->first = value;
        } else if (finished && isfinite(value) && len < RUNS_MAX) {
            finalist->values[len++] = value;
        } else if (finished || strcmp(state, "failed") == 0) {
            finalist->lost++;
        }
    }
    const struct repeat_rules mean = { .most = RUNS_MAX };
    finalist->runs = runs_summarize(&mean, finalist->values, len);
    return open;
}

/* Reads each trial once. *open_out: some runs have not finished. */
static enum err_code poll_trials(struct look *look,
                                 const json_t *response,
                                 struct confirm *confirm,
                                 bool *open_out,
                                 struct err *err)
{
    const json_t *numbers = json_object_get(response, "trials");
    *open_out = false;
    confirm->leaderboard.len = json_array_size(numbers);
    for (size_t i = 0; i < confirm->leaderboard.len; i++) {
        struct finalist *finalist = &confirm->leaderboard.finalists[i];
        AUTO_FREE char *ref =
            mem_printf("%s/%lld", json_text(response, "id"),
                       (long long)json_integer_value(json_array_get(numbers, i)));
        json_decref(finalist->trial);
        finalist->trial = NULL;
        enum err_code code = look_ask(look, "show", "ref", ref, &finalist->trial, err);
        if (code != ERR_OK) {
            return code;
        }
        *open_out = read_finalist(finalist) || *open_out;
    }
    return ERR_OK;
}

/* `shown` is `show` of a trial or of one run. */
static double missed_by(const struct sweep_spec *spec, const json_t *shown)
{
    double results[RESULTS_MAX] = {};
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
                                 struct finalist *finalist,
                                 struct err *err)
{
    const json_t *list = json_object_get(finalist->trial, "runs_list");
    finalist->missed = missed_by(spec, finalist->trial);
    for (size_t i = 1; i < json_array_size(list) && spec->constraints_len > 0; i++) {
        const json_t *run = json_array_get(list, i);
        AUTO_JSON json_t *shown = NULL;
        if (strcmp(json_text(run, "state"), "finished") != 0
            || json_flag(run, "removed") || run == trial_first_run(finalist->trial)) {
            continue;
        }
        enum err_code code =
            look_ask(look, "show", "ref", json_text(run, "run_id"), &shown, err);
        if (code != ERR_OK) {
            return code;
        }
        finalist->runs_missed += missed_by(spec, shown) > 0;
    }
    return ERR_OK;
}

/* Reads the caveats of the comparison: an edit, `repeats`, and pruned trials among the
 * best. */
static enum err_code read_context(const struct where *where,
                                  struct look *look,
                                  const char *sweep,
                                  struct confirm *confirm,
                                  struct err *err)
{
    AUTO_JSON json_t *findings = NULL;
    AUTO_JSON json_t *args = json_object_with("sweep", sweep);
    json_put_i64(args, "count", (int64_t)confirm->leaderboard.len);
    AUTO_SWEEP_SPEC struct sweep_spec *spec = NULL;
    AUTO_FREE char *id = NULL;
    if (stored_sweep_read(where, sweep, &spec, &id, NULL) == ERR_OK
        && spec->repeats.most > 1) {
        confirm->repeats = spec->repeats.most - 1;
    }
    enum err_code code = look_ask(look, "findings", "sweep", sweep, &findings, err);
    confirm->edit_time = json_int(json_object_get(findings, "edit"), "time");
    return code == ERR_OK ? look_query(look, "best", args, &confirm->best, err) : code;
}

enum err_code confirm_read(const struct where *where,
                           const json_t *response,
                           struct confirm *confirm,
                           struct err *err)
{
    const struct timespec pause = { .tv_nsec = POLL_MS * 1000000L };
    AUTO_LOOK struct look *look = NULL;
    AUTO_JSON json_t *sweep = NULL;
    bool open = true;
    enum err_code code = look_open(where, &look, err);
    if (code == ERR_OK) {
        code = look_ask(look, "show", "ref", json_text(response, "id"), &sweep, err);
    }
    confirm->stopped = json_int(json_object_get(sweep, "trials"), "pruned");
    confirm->spec = sweep_spec_results(json_text(sweep, "text"));
    AUTO_CONTINUE_SPEC struct continue_spec *continues =
        continue_spec_stored(json_text(sweep, "text"));
    confirm->shares_checkpoint = continues != NULL && continues->takes_files;
    confirm->leaderboard.maximize = strcmp(json_text(sweep, "goal"), "max") == 0;
    for (bool waits = code == ERR_OK; waits;) {
        code = poll_trials(look, response, confirm, &open, err);
        waits = code == ERR_OK && open
                && !where_needs_workers(where, json_text(response, "id"));
        if (waits) {
            nanosleep(&pause, NULL);
        }
    }
    if (code == ERR_OK && open) {
        confirm->unfinished = mem_printf(
            "the sweep is %s (%s); see winnow explain, then run winnow resume %s",
            json_text(sweep, "state"), json_text(sweep, "cause"),
            json_text(sweep, "name"));
    }
    for (size_t i = 0;
         code == ERR_OK && confirm->spec != NULL && i < confirm->leaderboard.len; i++) {
        code =
            read_misses(look, confirm->spec, &confirm->leaderboard.finalists[i], err);
    }
    return code == ERR_OK
               ? read_context(where, look, json_text(response, "id"), confirm, err)
               : code;
}

void confirm_fini(struct confirm *confirm)
{
    for (size_t i = 0; i < confirm->leaderboard.len; i++) {
        json_decref(confirm->leaderboard.finalists[i].trial);
    }
    json_decref(confirm->best);
    json_decref(confirm->guess);
    mem_free(confirm->unfinished);
    sweep_spec_destroy(confirm->spec);
}

/* Appends the finished trials among the first `count`, without duplicates, until there
 * are `most`. Returns the new length. */
static size_t add_trials(
    const json_t *trials, size_t count, uint32_t *numbers, size_t len, size_t most)
{
    for (size_t i = 0; i < count && i < json_array_size(trials) && len < most; i++) {
        const json_t *trial = json_array_get(trials, i);
        size_t at = 0;
        numbers[len] = (uint32_t)json_int(trial, "number");
        while (numbers[at] != numbers[len]) {
            at++;
        }
        len += at == len && strcmp(json_text(trial, "state"), "finished") == 0
               && trials_have_same_level(trial, json_array_get(trials, 0));
    }
    return len;
}

static size_t count_artifacts(struct look *look, const json_t *trial)
{
    AUTO_JSON json_t *files = NULL;
    IGNORE_ERR(
        look_ask(look, "artifacts", "run", json_text(trial, "run_id"), &files, NULL),
        "then it has none");
    return json_array_size(files);
}

/* Only the trials with the best values keep their files, and a winner needs its model.
 */
static bool have_lost_files(struct look *look, const json_t *trials, const json_t *best)
{
    size_t expected = count_artifacts(look, best);
    bool found = false;
    for (size_t i = 0; expected > 0 && i < json_array_size(trials) && !found; i++) {
        found = count_artifacts(look, json_array_get(trials, i)) < expected;
    }
    return found;
}

size_t confirm_choose(const struct where *where,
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
        || look_query(look, "best", args, &best, NULL) != ERR_OK
        || json_flag(json_array_get(best, 0), "confirmed")) {
        return 0;
    }
    json_put_bool(args, "expected", true);
    if (look_query(look, "best", args, &expected, NULL) != ERR_OK
        || json_object_get(json_array_get(expected, 0), "expected") == NULL
        || have_lost_files(look, expected, json_array_get(best, 0))) {
        return 0;
    }
    size_t len = add_trials(expected, 1, numbers, 0, most);
    bool means = json_int(json_array_get(best, 0), "runs") > 1;
    len = add_trials(best, means || most > 3 ? 2 : 1, numbers, len, most);
    return add_trials(expected, most, numbers, len, most);
}

enum err_code confirm_add_guess(const struct where *where,
                                struct ev_steer *steer,
                                uint32_t numbers[RUNS_MAX],
                                struct confirm *confirm,
                                struct err *err)
{
    AUTO_LOOK struct look *look = NULL;
    AUTO_JSON json_t *findings = NULL;
    AUTO_JSON json_t *best = NULL;
    AUTO_JSON json_t *args = json_object_with("sweep", steer->sweep);
    json_put_i64(args, "count", RUNS_MAX);
    if (look_open(where, &look, err) != ERR_OK
        || look_query(look, "best", args, &best, err) != ERR_OK
        || look_ask(look, "findings", "sweep", steer->sweep, &findings, err)
               != ERR_OK) {
        return err->code;
    }
    confirm->guess = json_incref(json_object_get(findings, "guess"));
    if (json_object_get(confirm->guess, "value") == NULL) {
        return err_set(
            err, ERR_STATE, "%s; leave out --guess",
            confirm->guess == NULL
                ? "the sweep has no trial of a guess"
                : "the trial of the guess did not finish, so it cannot be repeated");
    }
    if (strcmp(json_text(confirm->guess, "outcome"), "lower_fidelity") == 0) {
        return err_set(err, ERR_STATE,
                       "the guess ran at a lower fidelity; leave out --guess");
    }
    uint32_t guess = (uint32_t)json_int(confirm->guess, "trial");
    size_t len = add_trials(best, RUNS_MAX, numbers, steer->confirm.trials_len,
                            steer->confirm.best);
    size_t at = 0;
    while (at < len && at < RUNS_MAX - 1 && numbers[at] != guess) {
        at++;
    }
    numbers[at] = guess;
    steer->confirm.trials_len = at == len ? len + 1 : len;
    return ERR_OK;
}

bool confirm_runs_here(const struct where *where,
                       const struct ev_steer *steer,
                       int64_t *since_ms_out)
{
    AUTO_LOOK struct look *look = NULL;
    AUTO_JSON json_t *args = json_object_with("sweep", steer->sweep);
    AUTO_JSON json_t *best = NULL;
    json_put_i64(args, "count", steer->confirm.best);
    if (!where_needs_workers(where, steer->sweep)
        || look_open(where, &look, NULL) != ERR_OK
        || look_query(look, "best", args, &best, NULL) != ERR_OK) {
        return false;
    }
    *since_ms_out = INT64_MAX;
    for (size_t i = 0; i < json_array_size(best); i++) {
        int64_t start = json_int(json_array_get(best, i), "start_time");
        *since_ms_out = start > 0 && start < *since_ms_out ? start : *since_ms_out;
    }
    return json_array_size(best) > 0;
}
