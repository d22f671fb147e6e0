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

enum err_code earlier_sweep_choose(const struct opts *opts,
                                   const struct where *where,
                                   const struct spec_file *file,
                                   const struct sweep_spec *spec,
                                   const struct origin *origin,
                                   const json_t *sweep,
                                   enum file_wish *wish,
                                   enum file_decision *out,
                                   struct err *err)
{
    (void)opts, (void)where, (void)file, (void)spec, (void)origin, (void)sweep,
        (void)err;
    *out = *wish == WISH_NEW ? FILE_NEW : FILE_RESUME;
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
