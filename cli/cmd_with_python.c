/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_with_python.c – runs a Python that imports this program's packages.
 *
 * A sweep's command starts with `winnow with-python` to get the copy of the agent that
 * runs the trial. Other trials keep whatever `winnow` module the user has installed. */
#include "cli/io/io.h"

#include "cli/io/output.h"
#include "package/python_code.h"

static int cmd_with_python(const struct opts *opts)
{
    struct err err = {};
    if (opts->raw_argc == 0) {
        (void)err_set(&err, ERR_USAGE, "usage: winnow with-python PYTHON [ARGS...]");
    } else {
        IGNORE_ERR(python_code_exec(opts->raw_argv, &err), "it returns only errors");
    }
    return output_fail(&err);
}

/* clang-format off */
const struct verb cli_with_python = {
    .name = "with-python", .fn = cmd_with_python, .raw = true,
    .summary = "Run a Python interpreter that imports this program's Python packages",
};
/* clang-format on */
