/* SPDX-License-Identifier: Apache-2.0 */
/* earlier_sweep.c – asks before `winnow run` computes again. The engine decides what a
 * file can do (file_decision.c). */
#include "cli/run/earlier_sweep.h"

#include <strings.h>

#include "base/json_reader.h"
#include "base/shell_word.h"
#include "cli/io/output.h"
#include "cli/io/prompt.h"
#include "client/project/inputs.h"
#include "client/project/project.h"
#include "client/project/sources.h"
#include "client/project/spec_load.h"
#include "client/start/decide.h"

#define QUESTION    "Continue it and keep its results, or start a new sweep?"
#define IMPORT_BEST " --new --set 'import={sweep: \"%.8s\", related: true}'"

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

/* WISH_NONE: the input has ended. */
static enum file_wish ask_to_continue(const char *name, const json_t *earlier)
{
    const char *line = json_text(earlier, "values");
    bool has_ended = start_has_ended(earlier);
    output_say("sweep %s (%.8s) is %s%s", name, json_text(earlier, "id"),
               has_ended ? json_text(earlier, "state") : "unfinished",
               line[0] != '\0' ? ", and the file has changed:" : "");
    while (line[0] != '\0') {
        size_t len = strcspn(line, "\n");
        output_say("  %.*s", (int)len, line);
        line += len + (line[len] != '\0');
    }
    bool is_exhausted = has_ended && !json_flag(earlier, "has_work");
    if (is_exhausted) {
        output_say("continuing leaves nothing to run, until you raise the budget, add "
                   "points to a grid or retry failed trials");
    }
    if (!json_flag(earlier, "editable")) {
        output_say("its results may not be comparable with new ones");
    }
    /* After an edit such as `run.parallel`, a new sweep would repeat the same trials.
     */
    bool is_same_search =
        spec_keys_changes(json_text(earlier, "differs")) < 1u << CHANGE_REPEATS;
    if ((is_exhausted && !is_same_search) || !json_flag(earlier, "editable")) {
        int answer = ask(QUESTION " [c/N] ", "new", "continue");
        return answer < 0 ? WISH_NONE : answer == 0 ? WISH_NEW : WISH_CONTINUE;
    }
    int answer = ask(QUESTION " [C/n] ", "continue", "new");
    return answer < 0 ? WISH_NONE : answer == 0 ? WISH_CONTINUE : WISH_NEW;
}

/* Says how to get back to the work of the sweep before the new one. */
static void say_why_new(const struct opts *opts,
                        const struct where *where,
                        const struct start_request *request,
                        const json_t *sweep,
                        const json_t *earlier)
{
    const char *source = request->file->source;
    const char *id = json_text(sweep, "id");
    const char *state = json_text(sweep, "state");
    const char *keys = json_text(earlier, "differs");
    const char *refusal = json_text(earlier, "refusal");
    AUTO_STRBUF struct strbuf next = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    if (opt_given(opts, OPT_QUIET) || strcmp(state, "failed") == 0
        || json_flag(earlier, "is_guess")) {
        return; /* running a failed command again needs no comment */
    }
    if (request->spec->continues != NULL
        && keys[0] != '\0') { /* it has no search to go on */
        output_say("this is a new sweep, because the last one differs in %s", keys);
        return;
    }
    if (refusal[0] == '\0') {
        strbuf_adds(&next, "pass --continue next time to keep its results; ");
    }
    if (keys[0] == '\0') {
        strbuf_addf(&next, "to continue that one now: winnow resume %.8s", id);
    } else if (opt_given(opts, OPT_SET)) {
        strbuf_addf(&next,
                    "to start from its best points, add to this command:" IMPORT_BEST,
                    id);
    } else if (json_flag(earlier, "editable")) {
        strbuf_addf(&next, "to continue that one now: winnow edit %.8s ", id);
        shell_word_add(source, " ", &next);
        strbuf_adds(&next, strcmp(state, "stopped") == 0 ? " --resume" : "");
    } else {
        strbuf_adds(&next, "to start from its best points: winnow run ");
        shell_word_add(source, " ", &next);
        strbuf_addf(&next, IMPORT_BEST, id);
    }
    where_add_options(where, &next);
    output_say("this is a new sweep, because the last one %s%s; %s",
               keys[0] == '\0' ? "was stopped" : "has ended and differs in ", keys,
               strbuf_cstr(&next));
    if (refusal[0] != '\0') {
        output_say(
            "that one can continue only with another file (winnow edit %.8s FILE): %s",
            id, refusal);
    }
}

static enum err_code
ask_to_start_over(bool may_continue, enum file_wish *wish, struct err *err)
{
    for (;;) {
        AUTO_FREE char *answer = prompt_ask(
            may_continue ? "Start those cells over (y), continue them with their "
                           "results (c), or cancel (n)? [y/c/N] "
                         : "Start those cells over (y), or cancel (n)? [y/N] ");
        if (answer == NULL || abbreviates(answer, "no")
            || strcasecmp(answer, "cancel") == 0) {
            return err_set(err, ERR_USAGE, "nothing was started");
        }
        if (abbreviates(answer, "yes")) {
            return ERR_OK;
        }
        if (may_continue && abbreviates(answer, "continue")) {
            *wish = WISH_CONTINUE;
            return ERR_OK;
        }
    }
}

static enum err_code choose_for_cells(struct matrix_start *start, struct err *err)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    if (start->refusal.code != ERR_OK) {
        return err_set(err, start->refusal.code, "%s", start->refusal.msg);
    }
    struct matrix_cost cost = matrix_start_cost(start, &text);
    if (text.len > 0) {
        output_say("%s", strbuf_cstr(&text));
    }
    if (cost.outdated == 0) {
        return ERR_OK;
    }
    output_say(
        "the earlier results may not be comparable with new ones; they stay stored"
        ", and return if you undo the change");
    if (prompt_is_typed()) {
        return ask_to_start_over(cost.may_continue, &start->wish, err);
    }
    if (cost.may_continue) {
        output_say("to keep results across such a change, pass --continue when you "
                   "first run it");
    }
    return ERR_OK;
}

enum file_wish sweep_file_wish(const struct opts *opts)
{
    return opt_given(opts, OPT_NEW)        ? WISH_NEW
           : opt_given(opts, OPT_CONTINUE) ? WISH_CONTINUE
                                           : WISH_NONE;
}

/* A stored sweep that has the same fault must still resume. */
static enum err_code check_params(const struct opts *opts,
                                  const struct where *where,
                                  const struct spec_file *file,
                                  const struct sweep_spec *spec,
                                  struct err *err)
{
    AUTO_JSON json_t *sweep = nullptr;
    struct err fault = {};
    if (spec_file_check_params(file, spec, &fault) == ERR_OK) {
        return ERR_OK;
    }
    AUTO_SWEEP_SPEC struct sweep_spec *stored =
        !opt_given(opts, OPT_NEW)
                && where_ask(where, "show", "ref", spec->name, &sweep, nullptr)
                       == ERR_OK
            ? edited_file_parse(file, json_text(sweep, "text"))
            : nullptr;
    return stored != nullptr && spec_file_check_params(file, stored, nullptr) != ERR_OK
               ? ERR_OK
               : err_set(err, fault.code, "%s", fault.msg);
}

enum err_code sweep_file_load(const struct opts *opts,
                              const struct where *where,
                              struct spec_file *file,
                              struct sweep_spec **spec_out,
                              struct matrix_start *matrix_out,
                              struct err *err)
{
    if (matrix_start_load(file, where, sweep_file_wish(opts), matrix_out, err)
        != ERR_OK) {
        return err->code;
    }
    if (matrix_out->matrix.len > 0) {
        return choose_for_cells(matrix_out, err);
    }
    if (sources_pin(file, where, opt_given(opts, OPT_NEW), err) != ERR_OK
        || spec_file_parse(file, output_say, spec_out, err) != ERR_OK
        || spec_file_warn(file, *spec_out, false, output_say, err) != ERR_OK
        || check_params(opts, where, file, *spec_out, err) != ERR_OK
        || inputs_pin(file, spec_out, where, err) != ERR_OK) {
        return err->code;
    }
    return spec_file_read_imports(file, *spec_out, where, opt_given(opts, OPT_NEW),
                                  err);
}

static bool keeps_a_cell(const struct matrix_start *start)
{
    bool found = start->matrix.has_selection;
    for (size_t i = 0; i < start->matrix.len && !found; i++) {
        enum file_decision decision = matrix_start_decide(start, i);
        found = decision != FILE_NEW && decision != FILE_REPLACE;
    }
    return found;
}

/* Whether the file alone would let the earlier results count. */
static bool keeps_results(const struct opts *opts,
                          const struct local_run_config *config,
                          const json_t *sweep,
                          json_t **earlier_out)
{
    const struct start_request *request = &config->request;
    if (request->matrix != nullptr) {
        return keeps_a_cell(request->matrix);
    }
    enum file_decision decision =
        start_decide(&(struct where){ .home = config->home }, request->file,
                     request->spec, sweep, earlier_out);
    return decision == FILE_ASK ? may_ask(opts) || request->wish == WISH_CONTINUE
                                : file_decision_keeps_results(decision);
}

enum err_code earlier_sweep_check_project(const struct opts *opts,
                                          struct local_run_config *config,
                                          const json_t *sweep,
                                          struct err *err)
{
    struct start_request *request = &config->request;
    /* A driver compares the files that its program has read. */
    bool has_driver = config->driver != nullptr && config->driver->fd >= 0;
    if (request->wish == WISH_NEW || has_driver || request->spec->of_optuna
        || start_is_held(sweep)) {
        return ERR_OK;
    }
    AUTO_FREE char *files =
        project_changed_since_results(config->home, json_text(sweep, "id"));
    AUTO_JSON json_t *earlier = nullptr;
    if (files == nullptr || !keeps_results(opts, config, sweep, &earlier)) {
        return ERR_OK;
    }
    const char *name = start_request_ref(request);
    if (request->wish == WISH_NONE && may_ask(opts)) {
        output_say("the project has changed (%s)", files);
        if (request->matrix == nullptr) {
            json_put_bool(earlier, "editable", false);
            request->wish = ask_to_continue(name, earlier);
        } else if (ask("Continue the matrix and keep its results? [y/N] ", "no", "yes")
                   == 1) {
            request->wish = WISH_CONTINUE;
        }
    }
    config->takes_changes = request->wish == WISH_CONTINUE;
    return request->wish != WISH_NONE
               ? ERR_OK
               : err_set(
                   err, ERR_STATE,
                   "the project has changed since '%s' got its results (%s); pass "
                   "--continue to keep them, or --new to start over",
                   name, files);
}

/* Whether --continue would change nothing for the sweep as it is now. */
static bool continues_anyway(enum file_decision decision,
                             const json_t *sweep,
                             const json_t *earlier)
{
    return json_str(earlier, "decision") != NULL && !start_has_ended(sweep)
           && (decision == FILE_RESUME
               || (decision == FILE_EDIT && !start_is_held(sweep)));
}

enum err_code earlier_sweep_choose(const struct opts *opts,
                                   const struct where *where,
                                   struct start_request *request,
                                   const json_t *sweep,
                                   enum file_decision *out,
                                   struct err *err)
{
    const struct spec_file *file = request->file;
    const struct sweep_spec *spec = request->spec;
    enum file_wish *wish = &request->wish;
    AUTO_JSON json_t *earlier = NULL;
    enum file_decision decision =
        *wish == WISH_NEW ? FILE_NEW : start_decide(where, file, spec, sweep, &earlier);
    const char *keys = json_text(earlier, "differs");
    /* The submission may wait for space or a lock. If the sweep ends meanwhile, the
     * file must not start a new one. */
    if (continues_anyway(decision, sweep, earlier)) {
        *wish = WISH_CONTINUE;
    }
    if (decision == FILE_ASK && *wish == WISH_NONE && may_ask(opts)) {
        *wish = ask_to_continue(spec->name, earlier);
        if (*wish == WISH_NONE) {
            return err_set(err, ERR_USAGE, "no answer; pass --continue or --new");
        }
    }
    bool leaves_results = decision == FILE_ASK
                              ? *wish == WISH_NONE && start_has_ended(sweep)
                              : decision == FILE_NEW && !json_flag(earlier, "is_empty");
    if (leaves_results && *wish == WISH_CONTINUE) {
        return err_set(err, ERR_STATE,
                       "sweep '%s' cannot continue with this file%s%s: %s", spec->name,
                       keys[0] != '\0' ? ", which differs in " : "", keys,
                       json_text(earlier, "refusal"));
    }
    /* Without its imports, no new sweep is going to start. */
    if (leaves_results && *wish == WISH_NONE && file->imports_error == NULL) {
        say_why_new(opts, where, request, sweep, earlier);
    }
    /* The submission reports refusals: only it knows who owns and runs the sweep. */
    bool tries_edit = decision == FILE_ASK || decision == FILE_REFUSE;
    *out = leaves_results || *wish == WISH_NEW ? FILE_NEW
           : tries_edit                        ? FILE_EDIT
                                               : decision;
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
    struct err err = {};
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
        if (strcmp(json_text(sweep, "name"), name) == 0 && start_is_held(sweep)
            && json_str(sweep, "owner") == NULL) {
            offer_stop(opts, where, sweep);
        }
    }
}
