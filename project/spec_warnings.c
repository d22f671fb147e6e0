/* SPDX-License-Identifier: Apache-2.0 */
/* spec_warnings.c – doubts about a sweep file and its project's folder, on stderr.
 * Owns nothing. Knows which are errors for whom. Does not know how texts are doubted
 * (core/spec/spec_doubts.h). */
#include "project/spec_warnings.h"

#include <string.h>

#include "cli/io/output.h"
#include "core/spec/command.h"
#include "core/spec/guess.h"
#include "core/spec/spec_doubts.h"
#include "project/infer/source.h"

/* As GitHub and `tar czf lab.tar.gz lab` pack it. A command that names the folder knows
 * that. */
static void doubt_archive(const struct spec_file *file, const struct sweep_spec *spec)
{
    const char *name = file->project.lone;
    bool named = name == NULL;
    size_t len = spec->command != NULL ? command_words_len(spec->command) : 0;
    for (size_t i = 0; i < len && !named; i++) {
        named = strstr(command_word(spec->command, i), name) != NULL;
    }
    if (!named) {
        project_source_say_lone(&file->project, file->source);
    }
}

void file_warn_guess_off_grid(const struct spec_file *file,
                              const struct sweep_spec *spec)
{
    const double *guess = sweep_spec_unlisted_guess(spec);
    int32_t i = guess != NULL && spec->sampler->count != NULL
                    ? point_off_grid(spec->space, guess)
                    : -1;
    if (i >= 0) {
        output_say(
            "%s:%u: the guess of '%s' is not on its grid, so it runs as one more "
            "trial before the cells",
            file->source, spec->space->params[i].line, spec->space->params[i].name);
    }
}

/* stop.goal defaults to the objective's goal, which is wrong for a loss beside an
 * accuracy: the pruner would keep the worst trials. */
static void warn_of_stop_goal(const struct spec_file *file,
                              const struct sweep_spec *spec)
{
    if (!sweep_spec_stops(spec) || spec->stop_goal != spec->objective.goal
        || strcmp(spec->stop_metric, spec->objective.metric) == 0) {
        return;
    }
    bool known = false;
    bool max = metric_is_max(str_from(spec->stop_metric), &known);
    if (known && max != (spec->stop_goal == GOAL_MAX)) {
        output_say("%s: early stopping keeps the trials with the %s '%s'; if these are "
                   "the worst ones, set stop.goal to %s",
                   file->source, max ? "lowest" : "highest", spec->stop_metric,
                   max ? "max" : "min");
    }
}

static void say(const struct spec_faults *faults, size_t len)
{
    for (size_t i = 0; i < len && i < SPEC_FAULTS_MAX; i++) {
        output_say("%s", faults->list[i].msg);
    }
}

enum err_code file_doubts(const struct spec_file *file,
                          const struct sweep_spec *spec,
                          bool strict,
                          struct err *err)
{
    struct spec_doubts doubts;
    spec_find_doubts(file->text, file->text_len, file->source, &doubts);
    doubt_archive(file, spec);
    file_warn_guess_off_grid(file, spec);
    warn_of_stop_goal(file, spec);
    say(&doubts.hints, doubts.hints.len);
    size_t slips =
        doubts.slips.len < SPEC_FAULTS_MAX ? doubts.slips.len : SPEC_FAULTS_MAX;
    if (!strict || slips == 0) {
        say(&doubts.slips, slips);
        return ERR_OK;
    }
    say(&doubts.slips, slips - 1);
    *err = doubts.slips.list[slips - 1];
    return err->code;
}
