/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_steer.c – pause, resume and stop.
 * Knows who may be asked (where.h). Does not know what the coordinator does. */
#include "base/ascii.h"
#include "base/json_reader.h"
#include "base/shell_word.h"
#include "base/sys/environ.h"
#include "cli/io/output.h"
#include "cli/io/trial_args.h"
#include "cli/offer.h"
#include "cli/run/earlier_sweep.h"
#include "cli/run/internal.h"
#include "cli/run/place.h"
#include "cli/run/resume.h"
#include "client/project/inputs.h"
#include "client/project/project.h"
#include "core/cause.h"
#include "workflow/workflow.h"

/* Prints the answer: one line for people, or the object. */
static int print_answer(const json_t *answer, enum output_format format)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    const char *name = json_str(answer, "name");
    const char *state = json_str(answer, "state");
    if (format == OUTPUT_TABLE && name != NULL && state != NULL) {
        strbuf_addf(&out, "%s %s\n", name, state);
    } else {
        output_object(answer, format, &out);
    }
    return output_flush_as(&out, format);
}

static int steer_each(const struct where *where,
                      const json_t *ids,
                      struct ev_steer steer,
                      enum output_format format)
{
    struct err err = {};
    int status = 0;
    for (size_t i = 0; i < json_array_size(ids); i++) {
        AUTO_JSON json_t *response = NULL;
        steer.sweep = json_string_value(json_array_get(ids, i));
        int result = where_steer(where, &steer, NULL, &response, &err) == ERR_OK
                         ? print_answer(response, format)
                         : output_fail(&err);
        status = status != 0 ? status : result;
    }
    return status;
}

/* A call starts no step after those that it waits for have stopped. */
static int steer_workflow(const struct where *where,
                          const json_t *call,
                          struct ev_steer steer,
                          enum output_format format)
{
    AUTO_JSON json_t *sweeps = call_run_open_sweeps(call);
    struct err err = {};
    if (json_array_size(sweeps) == 0) {
        (void)err_set(&err, ERR_STATE, "no step of workflow '%s' is running",
                      json_text(call, "name"));
        return output_fail(&err);
    }
    return steer_each(where, sweeps, steer, format);
}

/* Whether `ref` names a detached command that has not ended. */
static bool find_command(const struct where *where, const char *ref, struct launch *out)
{
    AUTO_JSON json_t *ids = where->connect == NULL ? launch_ids(where->home) : NULL;
    AUTO_JSON json_t *call =
        json_array_size(ids) > 0 ? call_run_find(where, ref) : NULL;
    for (size_t i = 0; i < json_array_size(ids); i++) {
        if (launch_read(where->home, json_string_value(json_array_get(ids, i)), out)
            && out->command != NULL && !detached_command_has_ended(where->home, out)
            && (call != NULL ? strcmp(json_text(call, "run_id"), out->sweep_id) == 0
                             : strcmp(ref, out->sweep_name) == 0)) {
            return true;
        }
        launch_fini(out);
    }
    return false;
}

static json_t *running_sweeps(const struct where *where, const struct launch *launch)
{
    AUTO_JSON json_t *sweeps = NULL;
    json_t *ids = json_array();
    IGNORE_ERR(where_call(where, "ls", NULL, &sweeps, NULL), "then there are none");
    for (size_t i = 0; i < json_array_size(sweeps); i++) {
        const json_t *sweep = json_array_get(sweeps, i);
        if (strcmp(json_text(sweep, "state"), "running") == 0
            && detached_command_owns(where->home, launch, sweep)) {
            json_push(ids, json_utf8(json_text(sweep, "id")));
        }
    }
    return ids;
}

/* It has no running sweep while its first job is queued, or a script does other work.
 */
static int stop_command(const struct where *where,
                        const struct launch *launch,
                        struct ev_steer steer,
                        enum output_format format)
{
    AUTO_JSON json_t *call = call_run_find(where, launch->sweep_id);
    AUTO_JSON json_t *sweeps =
        call != NULL ? call_run_open_sweeps(call) : running_sweeps(where, launch);
    AUTO_JSON json_t *answer = json_object_with("name", launch->sweep_name);
    json_put_str(answer, "state", "stopped");
    int status = json_array_size(sweeps) > 0 ? steer_each(where, sweeps, steer, format)
                                             : print_answer(answer, format);
    int ended = resume_to_end_command(where->home, launch);
    return status != 0 ? status : ended;
}

static int steer(const struct opts *opts, enum steer_verb verb, const char *cause)
{
    AUTO_JSON json_t *answer = NULL;
    struct where where;
    struct err err = {};
    struct ev_steer steer = { .verb = verb,
                              .sweep = opts->args[0],
                              .drain = opt_given(opts, OPT_DRAIN),
                              .cause = cause };
    enum output_format format = OUTPUT_TABLE;
    where_resolve(opts, &where);
    enum err_code code = output_format_get(opts, &format, &err);
    AUTO_LAUNCH struct launch launch = { .json = NULL };
    if (code == ERR_OK && verb == STEER_STOP && !steer.drain
        && find_command(&where, steer.sweep, &launch)) {
        return stop_command(&where, &launch, steer, format);
    }
    bool has_orphan_jobs =
        verb == STEER_STOP && !steer.drain && where_needs_workers(&where, steer.sweep);
    if (code == ERR_OK) {
        code = where_steer(&where, &steer, NULL, &answer, &err);
    }
    AUTO_JSON json_t *call =
        code == ERR_NOTFOUND ? call_run_find(&where, steer.sweep) : NULL;
    if (call != NULL) {
        return steer_workflow(&where, call, steer, format);
    }
    int status = code == ERR_OK ? print_answer(answer, format) : output_fail(&err);
    if (verb == STEER_STOP && code == ERR_STATE) {
        earlier_sweep_offer_stop(opts, &where, steer.sweep);
    }
    return status == 0 && has_orphan_jobs ? resume_to_cancel_jobs(where.home, answer)
                                          : status;
}

static int cmd_pause(const struct opts *opts)
{
    return steer(opts, STEER_PAUSE, cause_text(CAUSE_USER_PAUSE));
}

/* `winnow retry SWEEP` alone leaves cancelled trials out. */
static void
advise_retry(const struct where *where, const char *sweep, const json_t *trials)
{
    AUTO_STRBUF struct strbuf words = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    shell_word_add(sweep, " ", &words);
    if (json_array_size(trials) == 1) {
        strbuf_addf(&words, " %lld", json_integer_value(json_array_get(trials, 0)));
    } else {
        strbuf_adds(&words, " --state cancelled");
    }
    where_add_options(where, &words);
    output_say("to run %s again later: winnow retry %s",
               json_array_size(trials) == 1 ? "it" : "them", strbuf_cstr(&words));
}

/* `winnow optuna` stops sweeps for the script, and says why. */
static const char *stop_cause(void)
{
    return environ_or("WINNOW_STOP_CAUSE", "stopped from the command line");
}

static int stop_trials(const struct opts *opts)
{
    AUTO_TRIAL_ARGS struct trial_args args = { .sweep = NULL };
    AUTO_JSON json_t *response = NULL;
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    enum output_format format = OUTPUT_TABLE;
    struct where where;
    struct err err = {};
    where_resolve(opts, &where);
    opt_warn_unused(opts, OPTS(OPT_DRAIN), "on single trials");
    if (output_format_get(opts, &format, &err) != ERR_OK
        || trial_args_read(opts, &where, &args, &err) != ERR_OK) {
        return output_fail(&err);
    }
    const struct ev_steer steer = { .verb = STEER_STOP,
                                    .sweep = args.sweep,
                                    .cause = stop_cause(),
                                    .trials = args.trials };
    if (where_steer(&where, &steer, NULL, &response, &err) != ERR_OK) {
        return output_fail(&err);
    }
    size_t len = json_array_size(json_object_get(response, "trials"));
    if (len == 0) {
        (void)err_set(&err, ERR_STATE,
                      "no such trial of sweep '%s' is running or queued",
                      json_text(response, "name"));
        return output_fail(&err);
    }
    if (format == OUTPUT_TABLE) {
        strbuf_addf(&out, "%s: %zu trial%s stopped\n", json_text(response, "name"), len,
                    len == 1 ? "" : "s");
    } else {
        output_object(response, format, &out);
    }
    int status = output_flush_as(&out, format);
    advise_retry(&where, args.sweep, json_object_get(response, "trials"));
    return status;
}

static int cmd_stop(const struct opts *opts)
{
    const char *slash = strchr(opts->args[0], '/');
    if (opts->args_len > 1 || (slash != NULL && ascii_is_digit(slash[1]))) {
        return stop_trials(opts);
    }
    return steer(opts, STEER_STOP, stop_cause());
}

/* As `winnow edit --resume --set budget.trials=N`. */
static int set_trials(const struct opts *opts)
{
    struct opts edit = *opts;
    edit.args_len = 1;
    edit.repeats_len = 0;
    edit.values[OPT_RESUME] = edit.values[OPT_QUIET] = "";
    AUTO_FREE char *budget = run_expand_trials(&edit);
    edit.values[OPT_SET] = budget;
    return cli_edit.fn(&edit);
}

static int cmd_resume(const struct opts *opts)
{
    AUTO_JSON json_t *args = json_object();
    AUTO_JSON json_t *answer = NULL;
    struct where where;
    struct err err = {};
    enum output_format format = OUTPUT_TABLE;
    where_resolve(opts, &where);
    if (output_format_get(opts, &format, &err) != ERR_OK
        || place_check_options(opts, &err) != ERR_OK
        || where_check_home(&where, &err) != ERR_OK) {
        return output_fail(&err);
    }
    AUTO_JSON json_t *call = call_run_find(&where, opts->args[0]);
    if (call != NULL) {
        (void)err_set(
            &err, ERR_USAGE,
            "'%s' is a workflow: continue it by running the same command again, "
            "with the file %s",
            opts->args[0],
            json_text(json_object_get(call, "tags"), "mlflow.source.name"));
        return output_fail(&err);
    }
    if (where_request(&where, "ping", NULL, NULL, NULL) == ERR_OK
        && inputs_check_resume(&where, opts->args[0], &err) != ERR_OK) {
        return output_fail(&err);
    }
    int status = opt_given(opts, OPT_TRIALS) ? set_trials(opts) : 0;
    if (status != 0) {
        return status;
    }
    json_put_str(args, "sweep", opts->args[0]);
    json_put_str(args, "cause", "resumed from the command line");
    AUTO_JSON json_t *service = attach_find_service(&where, opts->args[0]);
    /* A program that reads the response leaves the sweep to `winnow coordinator`. */
    bool only_asks = format != OUTPUT_TABLE && !json_flag(service, "on_demand");
    if (only_asks && json_flag(service, "needs_agent")) {
        output_say("the sweep waits for an agent; without -o, this command runs it");
    }
    bool changes_pool = place_names_pool(opts) && json_flag(service, "has_command")
                        && where.connect == NULL;
    enum err_code code =
        changes_pool || (!only_asks && where_needs_workers(&where, opts->args[0]))
            ? ERR_CLOSED
            : where_request(&where, "resume", args, &answer, &err);
    if (code == ERR_CLOSED && where.connect == NULL) {
        opt_warn_unused(
            opts, OPTS(OPT_OUTPUT),
            "when resume runs the sweep itself; use winnow best -o afterwards");
        return resume_sweep(opts, &where, opts->args[0], NULL, NULL);
    }
    if (code == ERR_NOTFOUND) {
        code = where_explain_not_found(&where, opts->args[0], &err);
    }
    if (code != ERR_OK) {
        return output_fail(&err);
    }
    place_warn_unused(opts);
    if (where.connect == NULL) {
        resume_warn_of_changes(opts, where.home, opts->args[0]);
        project_warn_of_checkpoint(where.home, opts->args[0], output_say);
    }
    return print_answer(answer, format);
}

/* clang-format off */
const struct verb cli_pause = {
    .name = "pause", .fn = cmd_pause, .args = "SWEEP", .args_min = 1, .args_max = 1,
    .options = OPTS(QUERY_OPTIONS),
    .summary = "Pause a sweep; running trials continue",
    .text = REF_TEXT,
    .example = "  winnow pause last\n",
};

const struct verb cli_resume = {
    .name = "resume", .fn = cmd_resume, .args = "SWEEP [-- ARG...]", .args_min = 1,
    .args_max = OPT_ARGS_MAX,
    .options = OPTS(QUERY_OPTIONS, OPT_SLOTS, OPT_TRIALS, OPT_HTTP, OPT_QUIET),
    .groups = { PLACE_GROUPS },
    .says = { PLACE_SAYS, { OPT_TRIALS, "change the total number of trials" } },
    .summary = "Resume a paused, stopped or interrupted sweep",
    .text = "Unless another command or the agents of `winnow coordinator` run the sweep, this\n"
            "runs it, as `winnow run` does.\n"
            "Trials run where they last did: in the same pool, or with the same limits on this\n"
            "machine. Options change that, also for later commands; --slots leaves a pool.\n\n"
            REF_TEXT,
    .example = "  winnow resume last\n"
               "  winnow resume last --time 4h --detach\n",
};

const struct verb cli_stop = {
    .name = "stop", .fn = cmd_stop, .args = "SWEEP [TRIAL...]", .args_min = 1,
    .args_max = 1 + RETRY_RANGES_MAX,
    .options = OPTS(QUERY_OPTIONS, OPT_DRAIN),
    .summary = "Stop a sweep and its trials, or only some trials",
    .text = "Running trials get SIGTERM, then SIGKILL after the grace period (run.grace).\n"
            "With --drain they are allowed to finish. Their checkpoints are kept.\n\n"
            "With SWEEP/N or TRIAL (a number, or a range such as 3-9), only those trials are\n"
            "cancelled. They do not count against the budget, and the sweep goes on.\n\n"
            REF_TEXT,
    .example = "  winnow stop last --drain\n"
               "  winnow stop last/17\n",
};
/* clang-format on */
