/* SPDX-License-Identifier: Apache-2.0 */
/* abbreviations.c – add a row when a new option makes a released abbreviation
 * ambiguous. */
#include "cli/io/abbreviations.h"

#include "base/base.h"

static const struct abbreviation {
    const char *command;
    const char *option;
    const char *shortest;
} abbreviations[] = {
    { "agent", "--no-bind", "--n" },
    { "best", "--connect", "--c" },
    { "compare", "--connect", "--c" },
    { "confirm", "--connect", "--co" },
    { "confirm", "--gpus", "--g" },
    { "confirm", "--home", "--ho" },
    { "confirm", "--memory", "--m" },
    { "confirm", "--top", "--t" },
    { "coordinator", "--artifact-quota", "--a" },
    { "coordinator", "--http-prefix", "--http-p" },
    { "coordinator", "--http-token-file", "--http-" },
    { "coordinator", "--share", "--s" },
    { "export", "--format", "--fo" },
    { "gc", "--dry-run", "--d" },
    { "import", "--dry-run", "--d" },
    { "import", "--mlflow", "--m" },
    { "invite", "--uses", "--u" },
    { "ls", "--connect", "--c" },
    { "models", "--alias", "--al" },
    { "models", "--archive", "--a" },
    { "models", "--connect", "--c" },
    { "models", "--data", "--d" },
    { "models", "--label", "--la" },
    { "models", "--limit", "--l" },
    { "models", "--message", "--m" },
    { "models", "--page", "--p" },
    { "models", "--require", "--r" },
    { "optuna", "--time", "--t" },
    { "plan", "--rules", "--r" },
    { "plan", "--seeds", "--se" },
    { "plan", "--trials", "--t" },
    { "plot", "--output", "--o" },
    { "plot", "--show", "--s" },
    { "pool", "--max-jobs", "--m" },
    { "report", "--by", "--b" },
    { "report", "--output", "--o" },
    { "report", "--show", "--s" },
    { "reproduce", "--connect", "--co" },
    { "reproduce", "--home", "--ho" },
    { "reproduce", "--memory", "--m" },
    { "resume", "--connect", "--co" },
    { "resume", "--home", "--ho" },
    { "resume", "--memory", "--m" },
    { "resume", "--time", "--t" },
    { "retry", "--connect", "--c" },
    { "run", "--artifact-quota", "--a" },
    { "run", "--home", "--ho" },
    { "run", "--max-jobs", "--ma" },
    { "run", "--memory", "--m" },
    { "run", "--time", "--t" },
    { "runs", "--connect", "--c" },
    { "runs", "--depth", "--d" },
    { "runs", "--page", "--p" },
    { "score", "--connect", "--co" },
    { "score", "--keep-going", "--kee" },
    { "score", "--no-bind", "--n" },
    { "score", "--output", "--o" },
    { "score", "--replicas", "--r" },
    { "serve", "--http-token-file", "--http-" },
    { "serve", "--key", "--k" },
    { "serve", "--no-bind", "--n" },
    { "serve", "--replicas", "--r" },
    { "trials", "--connect", "--c" },
    { "table", "--by", "--b" },
    { "table", "--show", "--s" },
    { "ui", "--http", "--ht" },
};

const char *abbreviation_expand(const char *command, const char *word)
{
    struct str given = str_from_n(word, strcspn(word, "="));
    for (size_t i = 0; i < ARRAY_LEN(abbreviations); i++) {
        const struct abbreviation *row = &abbreviations[i];
        if (strcmp(row->command, command) == 0
            && str_starts(given, str_from(row->shortest))
            && str_starts(str_from(row->option), given)) {
            return row->option;
        }
    }
    return NULL;
}
