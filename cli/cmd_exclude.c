/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_exclude.c – `winnow exclude`: has the results of some trials ignored. */
#include "base/base.h"
#include "base/json_reader.h"
#include "cli/io/interrupted.h"
#include "cli/io/output.h"
#include "cli/io/trial_args.h"
#include "cli/tables/tables.h"

static void
print_change(const struct ev_steer *steer, const json_t *response, struct strbuf *out)
{
    size_t len = json_array_size(json_object_get(response, "trials"));
    const char *name = json_text(response, "name");
    const char *plural = len == 1 ? "" : "s";
    const char *change = steer->exclude.undo ? "included again" : "excluded";
    if (steer->trials.dry_run) {
        trial_args_print_numbers(response, out);
        output_say("%zu trial%s would be %s", len, plural, change);
    } else if (len > 0) {
        strbuf_addf(out, "%s: %zu trial%s %s\n", name, len, plural, change);
    } else {
        strbuf_addf(out, "%s: no %s\n", name,
                    steer->exclude.undo ? "such trial is excluded"
                                        : "further trial to exclude");
    }
}

static void
say_best(const struct where *where, const char *sweep, const json_t *response)
{
    AUTO_LOOK struct look *look = NULL;
    AUTO_JSON json_t *found = NULL;
    if (look_open(where, &look, NULL) != ERR_OK
        || look_ask(look, "best", "sweep", json_text(response, "id"), &found, NULL)
               != ERR_OK) {
        return;
    }
    const json_t *best = json_is_array(found) ? json_array_get(found, 0) : found;
    output_say("the best is trial %lld, with %g", json_int(best, "number"),
               json_num(best, "value"));
    kept_files_warn_gone(look, where, best, sweep);
}

/* Reports what the exclusion leaves pending if no process is running the sweep. */
static void
say_pending(const struct where *where, const char *sweep, const json_t *response)
{
    if (strcmp(json_text(response, "state"), "running") == 0) {
        interrupted_say(where, sweep);
    } else if (json_flag(response, "registers_model")) {
        output_say(
            "the registered model is still that of the previous best trial; running "
            "the sweep file again registers the new one, if its files were kept");
    }
}

static int cmd_exclude(const struct opts *opts)
{
    AUTO_TRIAL_ARGS struct trial_args args = { .sweep = NULL };
    AUTO_JSON json_t *response = NULL;
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(SIZE_MAX / 2);
    enum output_format format = OUTPUT_TABLE;
    struct where where;
    bool held = true;
    struct err err = {};
    where_resolve(opts, &where);
    if (output_format_get(opts, &format, &err) != ERR_OK
        || trial_args_read(opts, &where, &args, &err) != ERR_OK) {
        return output_fail(&err);
    }
    const struct ev_steer steer = {
        .verb = STEER_EXCLUDE,
        .sweep = args.sweep,
        .cause = "by user",
        .trials = args.trials,
        .exclude = { .undo = opt_given(opts, OPT_UNDO),
                     .reason = opts->values[OPT_REASON] },
    };
    if (where_steer(&where, &steer, &held, &response, &err) != ERR_OK) {
        return output_fail(&err);
    }
    if (format != OUTPUT_TABLE) {
        output_object(response, format, &out);
        return output_flush_as(&out, format);
    }
    print_change(&steer, response, &out);
    int status = output_flush_as(&out, format);
    if (!args.trials.dry_run
        && json_array_size(json_object_get(response, "trials")) > 0) {
        say_best(&where, args.sweep, response);
        if (!held) {
            say_pending(&where, args.sweep, response);
        }
    }
    return status;
}

/* clang-format off */
const struct verb cli_exclude = {
    .name = "exclude", .fn = cmd_exclude, .args = "SWEEP [TRIAL...]", .args_min = 1,
    .args_max = 1 + RETRY_RANGES_MAX,
    .options = OPTS(QUERY_OPTIONS, OPT_WHERE, OPT_REASON, OPT_UNDO, OPT_DRY_RUN),
    .says = { { OPT_UNDO, "let the trials count again; without TRIAL or --where, all of them" } },
    .summary = "Ignore the results of trials, such as bogus ones",
    .text = "An excluded trial stays listed, with its files, and counts against the budget.\n"
            "The sampler, the pruner, `best`, `confirm`, importance, plots and `import` ignore\n"
            "it. This works while the sweep runs. `winnow retry SWEEP TRIAL` runs the same\n"
            "parameters again as a new trial.\n\n"
            "TRIAL is a number, a range such as 3-9, or best. Only finished and pruned trials\n"
            "have a result to exclude. EXPR has the syntax of `when` in a sweep file, and can\n"
            "use the parameters, `value`, `number` and `state`. It applies to the trials that\n"
            "have ended so far.\n\n"
            REF_TEXT,
    .example = "  winnow exclude last 17 --reason 'the validation set was empty'\n"
               "  winnow exclude last --where 'value <= 0' --dry-run\n"
               "  winnow exclude last 17 --undo\n",
};
/* clang-format on */
