/* SPDX-License-Identifier: Apache-2.0 */
/* local_sweep.c – begins a command's sweep, and says what that has changed. */
#include "cli/local_run.h"

#include "base/json_reader.h"
#include "cli/io/interrupted.h"
#include "cli/io/io.h"
#include "cli/io/output.h"

/* Not where the sweep is only a part of the command's work, or of a launch's. */
static bool continues_others(const struct local_run_config *config)
{
    return config->sweep_id_out == NULL && config->request.place != NULL;
}

enum err_code local_sweep_open(const struct local_run_config *config,
                               struct command_workers *command,
                               json_t **out,
                               struct err *err)
{
    AUTO_JSON json_t *earlier = NULL;
    if (start_find(&config->request, &command->workers, &earlier, err) != ERR_OK
        || (!config->workers.attachment.has_pool
            && command_workers_start_agent(command, json_str(earlier, "id"),
                                           continues_others(config), err)
                   != ERR_OK)) {
        return err->code;
    }
    return start_reach(&config->request, &command->workers, earlier, out, err);
}

void local_sweep_adopt_others(const struct local_run_config *config,
                              struct local_workers *workers,
                              const json_t *own)
{
    const json_t *sweeps = attachment_state(workers->attachment).interrupted;
    for (size_t i = 0; i < json_array_size(sweeps); i++) {
        const json_t *sweep = json_array_get(sweeps, i);
        const char *id = json_text(sweep, "id");
        const char *name = json_text(sweep, "name");
        AUTO_FREE char *obstacle = NULL;
        if (!start_may_adopt(&config->request, workers, continues_others(config), own,
                             sweep, &obstacle)) {
            continue;
        }
        if (obstacle != NULL) {
            AUTO_FREE char *next =
                interrupted_next(&(struct where){ .home = config->home }, sweep);
            output_say("the interrupted sweep %s does not continue, because %s; "
                       "continue it with %s",
                       name, obstacle, next);
        } else {
            local_workers_adopt(workers, id);
            output_say("the unfinished sweep %s also continues; to prevent that, run "
                       "winnow pause %.8s",
                       name, id);
        }
    }
}

void local_sweep_say_changes(const char *home, const json_t *sweep)
{
    const char *name = json_text(sweep, "name");
    const char *next = json_str(sweep, "add_trials");
    if (json_str(sweep, "changed") != NULL) {
        output_say("applied the file's changes to sweep %s: %s", name,
                   json_text(sweep, "changed"));
    }
    if (json_str(sweep, "kept_edit") != NULL) {
        output_say("sweep %s keeps its edit of %s, which the file does not have", name,
                   json_text(sweep, "kept_edit"));
    }
    if (json_str(sweep, "replaces") != NULL) {
        output_say("this sweep replaces %.8s, which had no results",
                   json_text(sweep, "replaces"));
    }
    if (next != NULL) {
        AUTO_STRBUF struct strbuf options = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
        if (str_starts(str_from(next), STR_LIT("winnow "))) {
            where_add_options(&(struct where){ .home = home }, &options);
        }
        output_say("nothing is left to run; add trials with %s%s", next,
                   strbuf_cstr(&options));
    }
}
