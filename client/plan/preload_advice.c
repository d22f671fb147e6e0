/* SPDX-License-Identifier: Apache-2.0 */
/* preload_advice.c – decides whether `run.preload` would speed up a sweep. */
#include "client/plan/preload_advice.h"

#include "base/json_reader.h"
#include "base/sys/command.h"
#include "core/spec/command.h"
#include "core/spec/python_command.h"
#include "core/spec/sweep_spec.h"
#include "package/python_code.h"

/* The key is worth a note if imports take this part of a trial. */
#define IMPORT_PART 3
/* The test delays the summary by up to that part, so there must have been more trials.
 */
#define TRIALS_MIN 5
/* Shorter trials gain too little, and imports are a small part of longer ones. */
#define TRIAL_MS_MIN 500
#define TRIAL_MS_MAX 30000

/* 0 if there are too few. */
static int64_t mean_duration_ms(const json_t *trials)
{
    int64_t sum = 0;
    int64_t count = 0;
    for (size_t i = 0; i < json_array_size(trials); i++) {
        const json_t *trial = json_array_get(trials, i);
        int64_t start = json_int(trial, "start_time");
        if (start > 0 && json_int(trial, "end_time") >= start) {
            sum += json_int(trial, "end_time") - start;
            count++;
        }
    }
    return count >= TRIALS_MIN ? sum / count : 0;
}

bool preload_would_help(const struct sweep_spec *spec,
                        const char *directory,
                        const json_t *trials)
{
    const struct command_template *words = spec->command;
    AUTO_FREE char *packages = NULL;
    struct python_command python;
    int64_t trial_ms = mean_duration_ms(trials);
    if (trial_ms < TRIAL_MS_MIN || trial_ms > TRIAL_MS_MAX
        || sweep_spec_env(spec)->kind != ENV_SYSTEM || words == NULL
        || !python_command_of(words, &python)
        || python_code_unpack(&packages, NULL) != ERR_OK) {
        return false;
    }
    AUTO_FREE char *probe = mem_printf("%s/winnow/_probe/__main__.py", packages);
    AUTO_FREE char *limit = mem_printf("%lld", (long long)trial_ms / IMPORT_PART);
    const char *interpreter = "python3";
    for (size_t i = 0; i < python.target; i++) {
        interpreter = python_is_interpreter(command_word(words, i))
                          ? command_word(words, i)
                          : interpreter;
    }
    AUTO_FREE char *of_uv = mem_printf("%s/.venv/bin/python", directory);
    const char *const argv[] = { python.uses_uv ? of_uv : interpreter,
                                 "-B",
                                 probe,
                                 "import_time",
                                 limit,
                                 directory,
                                 command_word(words, python.target),
                                 python.target + 1 < command_words_len(words)
                                     ? command_word(words, python.target + 1)
                                     : NULL,
                                 NULL };
    AUTO_STRBUF struct strbuf output = STRBUF_INIT(JSON_BYTES_MAX);
    const struct command command = { .argv = argv,
                                     .timeout_ms = trial_ms,
                                     .alone = true };
    return command_run(&command, &output, NULL) == ERR_OK;
}
