/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_retry.c – retry: run failed or cancelled trials again.
 * Owns the lines printed. Knows who may be asked
 * (where.h). Does not know which trials can be retried. */
#include "cli/io/io.h"

#include <string.h>

#include "base/json_reader.h"
#include "base/limits.h"
#include "base/mem.h"
#include "cli/io/interrupted.h"
#include "cli/io/output.h"
#include "cli/io/trial_args.h"
#include "cli/run/failed_trials.h"
#include "client/project/project.h"

/* "failed,cancelled" as bits. */
static enum err_code states_parse(const char *text, unsigned *states, struct err *err)
{
    struct str rest = str_from(text);
    enum err_code code = ERR_OK;
    while (code == ERR_OK) {
        size_t comma = str_chr(rest, ',');
        AUTO_FREE char *name = mem_strndup(rest.ptr, comma);
        enum trial_state state = TRIAL_STATE_NR;
        code = trial_state_parse(name, &state, err);
        *states |= code == ERR_OK ? 1u << state : 0;
        if (comma >= rest.len) {
            break;
        }
        rest = str_sub(rest, comma + 1, rest.len);
    }
    if (code != ERR_OK) {
        (void)err_wrap(err, "--state");
    }
    return code;
}

static void print_table(const json_t *answer, bool dry_run, struct strbuf *out)
{
    const char *name = json_str(answer, "name");
    const char *state = json_str(answer, "state");
    const json_t *trials = json_object_get(answer, "trials");
    size_t len = json_array_size(trials);
    if (dry_run) {
        trial_args_print_numbers(answer, out);
        output_say("%zu trial%s would be retried", len, len == 1 ? "" : "s");
    } else if (len == 0) {
        strbuf_addf(out, "%s %s: no trial to retry\n", name, state);
    } else {
        strbuf_addf(out, "%s %s: %zu trial%s queued again\n", name, state, len,
                    len == 1 ? "" : "s");
    }
    if (json_object_get(answer, "first_new") != NULL) {
        strbuf_addf(out, "excluded trials get new numbers, from %lld\n",
                    json_int(answer, "first_new"));
    }
}

static int
print_answer(const struct opts *opts, const json_t *answer, enum output_format format)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    if (format == OUTPUT_TABLE) {
        print_table(answer, opt_given(opts, OPT_DRY_RUN), &out);
    } else {
        output_object(answer, format, &out);
    }
    return output_flush_as(&out, format);
}

/* A running sweep starts the retried trials at once, so they need the fix first. */
static void update_running_snapshot(const struct opts *opts,
                                    const struct where *where,
                                    struct ev_steer steer)
{
    AUTO_JSON json_t *preview = NULL;
    struct err ignored = {};
    bool held = false;
    if (steer.trials.dry_run || where->connect != NULL
        || !project_sweep_is_frozen(where->home, steer.sweep)) {
        return;
    }
    steer.trials.dry_run = true;
    if (where_steer(where, &steer, &held, &preview, &ignored) == ERR_OK && held
        && json_int(preview, "retried") > 0) {
        failed_trials_update_snapshot(opts, where, json_text(preview, "id"));
    }
}

static int cmd_retry(const struct opts *opts)
{
    AUTO_TRIAL_ARGS struct trial_args args = { .sweep = NULL };
    AUTO_JSON json_t *answer = NULL;
    struct where where;
    struct err err = {};
    bool held = true;
    enum output_format format = OUTPUT_TABLE;
    where_resolve(opts, &where);
    enum err_code code = output_format_get(opts, &format, &err);
    if (code == ERR_OK) {
        code = trial_args_read(opts, &where, &args, &err);
    }
    if (code == ERR_OK && opt_given(opts, OPT_STATE)) {
        code = states_parse(opts->values[OPT_STATE], &args.trials.states, &err);
    }
    args.trials.clean = opt_given(opts, OPT_CLEAN);
    const struct ev_steer steer = { .verb = STEER_RETRY,
                                    .sweep = args.sweep,
                                    .cause = "retried from the command line",
                                    .trials = args.trials };
    if (code == ERR_OK) {
        update_running_snapshot(opts, &where, steer);
        code = where_steer(&where, &steer, &held, &answer, &err);
    }
    if (code != ERR_OK) {
        return output_fail(&err);
    }
    int status = print_answer(opts, answer, format);
    if (where.connect == NULL && json_int(answer, "retried") > 0) {
        project_warn_of_checkpoint(where.home, args.sweep, output_say);
    }
    if (!held && !args.trials.dry_run && json_int(answer, "retried") > 0) {
        failed_trials_update_snapshot(opts, &where, json_text(answer, "id"));
        interrupted_say(&where, args.sweep);
    }
    return status;
}

/* clang-format off */
const struct verb cli_retry = {
    .name = "retry", .fn = cmd_retry, .args = "SWEEP [TRIAL...]", .args_min = 1,
    .args_max = 1 + RETRY_RANGES_MAX,
    .options = OPTS(QUERY_OPTIONS, OPT_STATE, OPT_WHERE, OPT_CLEAN, OPT_DRY_RUN),
    .summary = "Retry failed or cancelled trials",
    .text = "Requeues trials as new attempts with the same numbers and parameters, and resets\n"
            "their run.retry counts. By default it retries all failed trials. TRIAL is a\n"
            "number or a range, such as 7 or 3-9, and may name cancelled trials. --state is\n"
            "failed, cancelled or failed,cancelled. Naming an excluded trial runs its\n"
            "parameters again as a new trial. Failed repeats of finished trials run too.\n\n"
            "A sweep that has ended runs again until these trials are done, even if its\n"
            "budget is exhausted; it starts no others. A paused sweep stays paused. If no\n"
            "command is running the sweep, start the trials with `winnow resume`. If that\n"
            "sweep runs a snapshot of its code, as in a pool, changed files are adopted.\n\n"
            "EXPR has the syntax of `when` in a sweep file. It can use the parameters,\n"
            "`state`, `number`, `value` and `end`. `end` is the outcome of the last attempt:\n"
            "exited (status 0 without the objective), failed, cancelled, lost, preempted,\n"
            "timeout or oom.\n\n"
            REF_TEXT,
    .example = "  winnow retry last\n"
               "  winnow retry last/3\n"
               "  winnow retry last 3 7-9\n"
               "  winnow retry svm --where 'end in [lost, oom] and C > 10' --dry-run\n",
};
/* clang-format on */
