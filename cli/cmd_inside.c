/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_inside.c – `winnow log`, `suggest` and `should-stop` when winnow is called by its
 * full path. Inside a trial PATH finds the helper first, which answers these verbs
 * itself; here the same helper is executed, so that there is one implementation. Knows
 * where the helper lies. Does not know the agent's socket. */
#include "cli/io/io.h"

#include <errno.h>
#include <unistd.h>

#include "agent/process/helper_path.h"
#include "base/mem.h"
#include "cli/io/output.h"

static int exec_helper(const char *verb, const struct opts *opts)
{
    AUTO_FREE char *path = NULL;
    struct err err = {};
    if (helper_path(&path, &err) != ERR_OK) {
        return output_fail(&err);
    }
    AUTO_FREE char **words = mem_alloc_array((size_t)opts->raw_argc + 3, sizeof *words);
    AUTO_FREE char *name = mem_strdup("winnow"); /* says that it is to be the verbs */
    AUTO_FREE char *verb_word = mem_strdup(verb);
    words[0] = name;
    words[1] = verb_word;
    for (int i = 0; i < opts->raw_argc; i++) {
        words[i + 2] = opts->raw_argv[i];
    }
    execv(path, words);
    (void)err_set_errno(&err, errno, "cannot execute '%s'", path);
    return output_fail(&err);
}

static int cmd_log(const struct opts *opts)
{
    return exec_helper("log", opts);
}

static int cmd_suggest(const struct opts *opts)
{
    return exec_helper("suggest", opts);
}

static int cmd_should_stop(const struct opts *opts)
{
    return exec_helper("should-stop", opts);
}

/* clang-format off */
const struct verb cli_log = {
    .name = "log", .fn = cmd_log, .raw = true,
    .summary = "Log a metric, param, tag or artifact from inside a trial",
};

const struct verb cli_suggest = {
    .name = "suggest", .fn = cmd_suggest, .raw = true,
    .summary = "Get a parameter's value from inside a trial",
};

const struct verb cli_should_stop = {
    .name = "should-stop", .fn = cmd_should_stop, .raw = true,
    .summary = "Check from inside a trial whether it should stop early",
};
/* clang-format on */
