/* SPDX-License-Identifier: Apache-2.0 */
/* earlier_sweep.c – asks before `winnow run` computes again. The engine decides what a
 * file can do (engine_submit.c). */
#include "cli/run/earlier_sweep.h"

#include <strings.h>

#include "base/json_reader.h"
#include "cli/io/output.h"
#include "cli/io/prompt.h"

static bool may_ask(const struct opts *opts)
{
    return prompt_is_typed() && !opt_given(opts, OPT_SET);
}

static bool abbreviates(const char *answer, const char *word)
{
    return strncasecmp(answer, word, strlen(answer)) == 0;
}

/* Returns 0 for the word `usual` or Enter, 1 for `other`, and -1 at the end of input.
 */
static int ask(const char *question, const char *usual, const char *other)
{
    for (;;) {
        AUTO_FREE char *answer = prompt_ask(question);
        if (answer == NULL) {
            return -1;
        }
        if (abbreviates(answer, usual) || abbreviates(answer, other)) {
            return abbreviates(answer, usual) ? 0 : 1;
        }
    }
}

static enum err_code
ask_to_continue(struct local_run_config *config, const json_t *earlier, struct err *err)
{
    const char *line = json_text(earlier, "values");
    output_say("sweep %s (%.8s) is %s%s", config->spec->name, json_text(earlier, "id"),
               json_text(earlier, "state"),
               line[0] != '\0' ? ", and the file has changed:" : "");
    while (line[0] != '\0') {
        size_t len = strcspn(line, "\n");
        output_say("  %.*s", (int)len, line);
        line += len + (line[len] != '\0');
    }
    if (!json_flag(earlier, "has_work")) {
        output_say("continuing leaves nothing to run, until you raise the budget or "
                   "add points to a grid");
    }
    int answer = ask("Continue it and keep its results, or start a new sweep? [C/n] ",
                     "continue", "new");
    config->continues = answer == 0;
    config->force_new = answer == 1;
    return answer >= 0 ? ERR_OK
                       : err_set(err, ERR_USAGE, "no answer; pass --continue or --new");
}

/* The response to a dry run of the file as an edit; NULL: it was refused. */
static json_t *
try_edit(const struct local_run_config *config, const json_t *sweep, struct err *err)
{
    const struct ev_steer steer = { .verb = STEER_EDIT,
                                    .sweep = json_text(sweep, "id"),
                                    .cause = "edited from the command line",
                                    .edit = { .text = config->file->text,
                                              .source = config->file->source,
                                              .mlproject = config->file->mlproject,
                                              .resume = true,
                                              .dry_run = true } };
    const struct where where = { .home = config->home };
    json_t *response = NULL;
    return where_steer(&where, &steer, NULL, &response, err) == ERR_OK ? response
                                                                       : NULL;
}

enum err_code earlier_sweep_choose(const struct opts *opts,
                                   struct local_run_config *config,
                                   const json_t *sweep,
                                   enum file_effect *effect_out,
                                   struct err *err)
{
    struct err refusal = {
        .msg = "the home's coordinator is of an earlier release; use winnow edit"
    };
    AUTO_JSON json_t *response = try_edit(config, sweep, &refusal);
    const json_t *earlier = json_object_get(response, "earlier");
    /* The coordinator of an earlier release only says whether the file differs. */
    bool is_done = strcmp(json_text(response, "status"), "unchanged") == 0
                   && strcmp(json_text(response, "state"), "finished") == 0;
    const char *effect =
        text_or(json_str(earlier, "effect"), is_done ? "shows" : "new");
    if (strcmp(effect, "may_continue") == 0) {
        config->continues = opt_given(opts, OPT_CONTINUE);
        if (!config->continues && may_ask(opts)
            && ask_to_continue(config, earlier, err) != ERR_OK) {
            return err->code;
        }
    }
    *effect_out = config->continues || strcmp(effect, "continues") == 0 ? FILE_CONTINUES
                  : strcmp(effect, "shows") == 0 ? FILE_ADDS_NOTHING
                                                 : FILE_STARTS_NEW;
    if (*effect_out == FILE_STARTS_NEW && opt_given(opts, OPT_CONTINUE)
        && !json_flag(earlier, "is_empty")) {
        return err_set(err, ERR_STATE,
                       "sweep '%s' cannot continue with this file%s%s: %s",
                       config->spec->name, earlier != NULL ? ", which differs in " : "",
                       json_text(earlier, "differs"),
                       text_or(json_str(earlier, "refusal"), refusal.msg));
    }
    return ERR_OK;
}

static void
offer_stop(const struct opts *opts, const struct where *where, const json_t *sweep)
{
    const struct ev_steer stop = { .verb = STEER_STOP,
                                   .sweep = json_text(sweep, "id"),
                                   .cause = "stopped for a new sweep of its name" };
    AUTO_STRBUF struct strbuf options = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    AUTO_JSON json_t *response = NULL;
    struct err err = { 0 };
    where_add_options(where, &options);
    output_say(
        "an older sweep named %s is still running; stop it with winnow stop %.8s%s",
        json_text(sweep, "name"), stop.sweep, strbuf_cstr(&options));
    if (may_ask(opts) && ask("Stop it now? [y/N] ", "no", "yes") == 1
        && where_steer(where, &stop, NULL, &response, &err) != ERR_OK) {
        output_say("it was not stopped: %s", err.msg);
    }
}

void earlier_sweep_offer_stop(const struct opts *opts,
                              const struct where *where,
                              const char *name)
{
    AUTO_JSON json_t *sweeps = NULL;
    IGNORE_ERR(where_call(where, "ls", NULL, &sweeps, NULL), "then there are none");
    for (size_t i = 0; i < json_array_size(sweeps); i++) {
        const json_t *sweep = json_array_get(sweeps, i);
        if (strcmp(json_text(sweep, "name"), name) == 0
            && strcmp(json_text(sweep, "state"), "running") == 0
            && !json_flag(sweep, "interrupted") && json_str(sweep, "owner") == NULL) {
            offer_stop(opts, where, sweep);
        }
    }
}
