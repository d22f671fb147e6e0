/* SPDX-License-Identifier: Apache-2.0 */
/* shared_files.c – warns of files that several trials write. */
#include "agent/internal.h"

#include "agent/agent_internal.h"
#include "core/work_files.h"
#include "package/show.h"

static bool runs_optuna_script(const struct trial *trial)
{
    const struct command_template *command = trial->sweep->spec->command;
    bool found = false;
    for (size_t i = 0; i < command_words_len(command) && !found; i++) {
        found = strcmp(command_word(command, i), "winnow.optuna_runner") == 0;
    }
    return found;
}

bool work_files_need_scan(const struct trial *trial, struct write_scan *scan_out)
{
    /* Other attempts may have written nothing, or to the paths of their first run. */
    bool counts = trial->end.outcome == HELPER_OUTCOME_ENDED
                  && trial->end.exit_code == 0 && !trial->stopping
                  && run_of_number(trial->key.trial).run == 1;
    bool is_as_by_hand = trial->agent->slots == 1 && trial->agent->job == NULL
                         && runs_optuna_script(trial);
    return counts && !is_as_by_hand
           && (trial->prepared->shared_dir != NULL || trial->project != NULL)
           && trial->sweep->spec->keep_files.best > 0
           && write_watch_trial_finished(
               write_watch_of(&trial->agent->write_watches, trial->key.sweep),
               scan_out);
}

void work_files_scan(const struct trial *trial, struct write_scan *scan)
{
    if (trial->prepared->shared_dir != NULL) {
        scan->entries = 0; /* data beside the project must not use up its share */
        write_scan_run(scan, trial->prepared->shared_dir, "");
    }
}

static const char *remedy(const struct trial *trial, const char *path)
{
    if (runs_optuna_script(trial)) {
        return "put trial.number in its name, or pass --slots 1";
    }
    if (text_has_head(path, "..", '/')) {
        return "write to {artifacts}, or to a path inside the project";
    }
    return trial->project == NULL
               ? "write to {artifacts}, or add `keep_files: true` to run trials in "
                 "copies of the project"
               : "write to {artifacts}, or add `project: {copy: true}`";
}

/* An agent's log is rarely read, so the warning goes to the sweep. */
void work_files_report_shared(struct trial *trial, struct write_scan *scan)
{
    AUTO_FREE char *path = write_watch_compare(
        write_watch_of(&trial->agent->write_watches, trial->key.sweep), scan);
    if (path != NULL) {
        AUTO_FREE char *text =
            mem_printf("'%s' was overwritten by several trials, so it may not be the "
                       "best trial's, and concurrent trials may read each other's; %s",
                       show_path(path).text, remedy(trial, path));
        trial_set_tag(trial, TAG_FILES_SHARED, text);
    }
}
