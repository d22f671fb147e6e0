/* SPDX-License-Identifier: Apache-2.0 */
/* best_command.c – prints the best trial's command, or writes its source. */
#include "cli/best_command.h"

#include "base/json_reader.h"
#include "base/sys/fsx.h"
#include "cli/io/option_readers.h"
#include "cli/tables/matrix_report.h"
#include "client/init/init.h"
#include "client/project/shell_environment.h"
#include "client/reports/levels.h"

/* Whether the current directory is this one of a project, in whichever checkout. */
static bool is_in_workdir(const char *workdir)
{
    AUTO_FREE char *here = NULL;
    AUTO_FREE char *end = mem_printf("/%s", workdir);
    return !fsx_is_dir(workdir) && fsx_real_path(".", &here, NULL) == ERR_OK
           && str_ends(str_from(here), str_from(end));
}

static void adapt(const struct opts *opts, enum output_format format, json_t *trial)
{
    json_t *inner = json_object_get(trial, "in_workdir");
    if (inner != NULL && format == OUTPUT_TABLE && !opt_given(opts, OPT_SOURCE)
        && is_in_workdir(json_text(inner, "path"))) {
        IGNORE_ERR(json_object_update_existing(trial, inner), "both are objects");
    }
    json_object_del(trial, "in_workdir");
    if (format == OUTPUT_CSV || format == OUTPUT_TSV) {
        json_object_del(trial, "command");
        json_object_del(trial, "no_command");
        json_object_del(trial, "in_copy");
        json_object_del(trial, "fetch_config");
    } else if (json_str(trial, "fetch_config") != NULL) {
        AUTO_STRBUF struct strbuf fetch = STRBUF_INIT(JSON_BYTES_MAX);
        struct where where;
        where_resolve(opts, &where);
        strbuf_adds(&fetch, json_text(trial, "fetch_config"));
        where_add_options(&where, &fetch);
        json_put_str(trial, "fetch_config", strbuf_cstr(&fetch));
    }
}

void commands_adapt(const struct opts *opts, enum output_format format, json_t *trials)
{
    for (size_t i = 0; i < json_array_size(trials); i++) {
        adapt(opts, format, json_array_get(trials, i));
    }
    if (json_is_object(trials)) {
        adapt(opts, format, trials);
    }
}

static enum err_code
write_config(struct look *look, const json_t *trial, const char *path, struct err *err)
{
    AUTO_JSON json_t *files = NULL;
    AUTO_FREE char *name = mem_printf("config/%s", text_base_name(path));
    if (look_ask(look, "artifacts", "run", json_text(trial, "run_id"), &files, err)
        != ERR_OK) {
        return err->code;
    }
    for (size_t i = 0; i < json_array_size(files); i++) {
        const json_t *file = json_array_get(files, i);
        if (strcmp(json_text(file, "path"), name) == 0) {
            return look_download(look, json_text(file, "hash"), path, 0666, err);
        }
    }
    return err_set(err, ERR_NOTFOUND,
                   "cannot write '%s': the trial's config is not stored", path);
}

/* Replaces the trial's command by that of the copy. */
static enum err_code
write_source(const struct opts *opts, struct look *look, json_t *trial, struct err *err)
{
    struct where where;
    AUTO_JSON json_t *shown = NULL;
    AUTO_JSON json_t *sweep = NULL;
    AUTO_JSON json_t *copy = NULL;
    if (look_ask(look, "show", "ref", json_text(trial, "run_id"), &shown, err) != ERR_OK
        || look_ask(look, "show", "ref", json_text(shown, "sweep_id"), &sweep, err)
               != ERR_OK) {
        return err->code;
    }
    where_resolve(opts, &where);
    if (where.home != NULL) { /* the trials' Python knows what they imported */
        shell_environment_restore(where.home, json_text(sweep, "id"), output_say);
    }
    if (script_copy(sweep, trial, opts->values[OPT_SOURCE], &copy, err) != ERR_OK
        || (json_str(copy, "config") != NULL
            && write_config(look, trial, json_text(copy, "config"), err) != ERR_OK)) {
        return err->code;
    }
    if (json_str(copy, "changed") != NULL) {
        output_say("warning: '%s' was modified after the sweep started, so the result "
                   "may differ",
                   json_text(copy, "changed"));
    }
    if (json_text(copy, "linked")[0] != '\0') {
        output_say("large data is linked, so writing to it changes the original: %s",
                   json_text(copy, "linked"));
    }
    output_say("wrote '%s' with the values of trial %lld; run this whole line in the "
               "project directory, with the trials' environment active:",
               json_text(copy, "path"), (long long)json_int(trial, "number"));
    json_copy_member(copy, "command", trial, "command");
    return ERR_OK;
}

int best_command(const struct opts *opts, json_t *args)
{
    AUTO_LOOK struct look *look = NULL;
    AUTO_JSON json_t *best = NULL;
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(JSON_BYTES_MAX);
    const char *source = opts->values[OPT_SOURCE];
    enum output_format format = OUTPUT_TABLE;
    uint32_t count = 0;
    struct err err = {};
    struct opt_reader r = { .opts = opts, .err = &err };
    opt_u32(&r, OPT_TOP, 1, &count);
    json_put_i64(args, "count", count);
    opt_warn_unused(opts, OPTS(OPT_OUTPUT, OPT_COLUMNS), "with --command or --source");
    if (r.code != ERR_OK || list_open(opts, &format, &look, &err) != ERR_OK
        || matrix_report_best(look, args, &best, &err) != ERR_OK) {
        return output_fail(&err);
    }
    best = json_is_array(best) ? best : json_pack("[o]", best);
    if (source != NULL && json_array_size(best) > 1) {
        output_say(
            "--source needs a single trial: name a cell, or use --prefer or -k 1");
        return err_exit_status(ERR_USAGE);
    }
    commands_adapt(opts, OUTPUT_TABLE, best);
    for (size_t i = 0; i < json_array_size(best); i++) {
        json_t *trial = json_array_get(best, i);
        bool in_copy = json_object_get(trial, "in_copy") != NULL;
        const char *fetch = in_copy ? NULL : json_str(trial, "fetch_config");
        if (in_copy ? source == NULL : json_str(trial, "command") == NULL) {
            output_say("no command repeats this trial: %s",
                       text_or(json_str(trial, "no_command"), "none was recorded"));
            return err_exit_status(ERR_STATE);
        }
        if (json_str(trial, "continues") != NULL) {
            output_say("trial %lld continues %s; the command has neither its files nor "
                       "the arguments that resume, unlike winnow reproduce",
                       (long long)json_int(trial, "number"),
                       json_text(trial, "continues"));
        }
        if (trial_missed_fidelity(trial) != NULL) {
            output_say("trial %lld is below the full fidelity, %s",
                       (long long)json_int(trial, "number"),
                       trial_missed_fidelity(trial));
        } else if (json_object_get(trial, "missed") != NULL) {
            output_say("trial %lld misses a constraint",
                       (long long)json_int(trial, "number"));
        }
        if (source != NULL && write_source(opts, look, trial, &err) != ERR_OK) {
            return output_fail(&err);
        }
        strbuf_addf(&out, "%s%s%s\n", text_or(fetch, ""), fetch != NULL ? " && " : "",
                    json_text(trial, "command"));
    }
    return output_flush_as(&out, OUTPUT_CSV); /* verbatim */
}
