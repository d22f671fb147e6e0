/* SPDX-License-Identifier: Apache-2.0 */
/* notices.c – the texts of the engine's notices, and where each is shown. */
#include "agent/saves/attempt/notices.h"

#include "agent/agent_internal.h"
#include "agent/internal.h"
#include "core/work_files.h"

/* All go to the attempt's log. `run` prints the urgent ones of its own agent, and
 * otherwise a sweep's first one with each tag. */
static const struct {
    const char *tag, *text; /* the text follows the trial's number */
    bool is_urgent;
} notices[SAVES_NOTICE_NR] = {
    /* clang-format off */
    [SAVES_NOTICE_CUT] = { TAG_SAVES_CUT,
        "ended during a save, which is discarded; it keeps an earlier save" },
    [SAVES_NOTICE_NO_SNAPSHOT] = { TAG_SAVES_UNPROTECTED,
        "has no snapshot of its last save, so a crash while it overwrites a checkpoint "
        "loses that; a program that writes a new file and renames it is safe" },
    [SAVES_NOTICE_UNLISTED] = { TAG_SAVES_UNPROTECTED,
        "has files that cannot be listed, so it may continue without some; they stay "
        "beside its checkpoint directory until it finishes" },
    [SAVES_NOTICE_NO_LATEST] = { NULL,
        "has no checkpoint among its files; if it had saved one, name it in "
        "run.resume_from" },
    [SAVES_NOTICE_SKIPPED_STEP] = { NULL,
        "was interrupted between a save and its report, so its curve may lack a step",
        .is_urgent = true },
    [SAVES_NOTICE_OLDER_FILES] = { TAG_SAVES_CUT,
        "could not start from its last save, and tries an older one" },
    [SAVES_NOTICE_WITHOUT_FILES] = { TAG_SAVES_UNUSED,
        "failed each time that it was given its earlier files, and starts without them",
        .is_urgent = true },
    [SAVES_NOTICE_CANNOT_RESUME] = { TAG_SAVES_UNUSED,
        "failed each time that it resumed, and keeps its checkpoint; if that is the "
        "cause, winnow retry --clean starts it from scratch", .is_urgent = true },
    [SAVES_NOTICE_STARTED_OVER] = { NULL,
        "did not continue from its earlier files, and starts again without them; if "
        "the program needs an option to resume, add it as run.resume",
        .is_urgent = true },
    [SAVES_NOTICE_REPEATED_ROWS] = { TAG_SAVES_UNUSED,
        "appended the same rows again to a table of its earlier attempt, so its value "
        "may count them twice; the program must skip them, or overwrite the file" },
    [SAVES_NOTICE_IGNORED_SOURCE] = { TAG_SAVES_UNUSED,
        "starts at the first step again, so it may not use the checkpoint of the trial "
        "that it continues; if the program needs an option to resume, add it with "
        "--set 'run.resume=--resume {latest_checkpoint}'", .is_urgent = true },
    /* clang-format on */
};

static char *about_trial(const struct trial *trial, const char *what)
{
    return mem_printf("trial %u %s", run_of_number(trial->key.trial).trial, what);
}

void saves_warn_user(struct trial *trial, const char *what)
{
    AUTO_FREE char *text = about_trial(trial, what);
    agent_tell(trial->agent, AGENT_NOTICE_TRIALS, text);
    artifacts_warn(trial, str_from(text));
}

void saves_report_notice(struct trial *trial,
                         enum saves_notice notice,
                         const struct err *failure)
{
    AUTO_FREE char *what = about_trial(trial, notices[notice].text);
    AUTO_FREE char *text = notice == SAVES_NOTICE_NO_SNAPSHOT
                               ? mem_printf("%s (%s)", what, failure->msg)
                               : mem_strdup(what);
    bool is_printed = notices[notice].is_urgent && trial->agent->preparer.in_place;
    artifacts_warn(trial, str_from(text));
    if (notices[notice].is_urgent) {
        agent_tell(trial->agent, AGENT_NOTICE_TRIALS, text);
    }
    if (notices[notice].tag != NULL && !is_printed) {
        trial_set_tag(trial, notices[notice].tag, text);
    }
}
