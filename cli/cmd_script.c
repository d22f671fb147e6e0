/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_script.c – runs a Python script or notebook with other constants. */
#include "cli/io/io.h"

#include "cli/io/output.h"
#include "client/init/init.h"

static int cmd_script(const struct opts *opts)
{
    struct err err = { 0 };
    if (opts->raw_argc == 0) {
        err_set(&err, ERR_USAGE,
                "usage: winnow script [NAME=VALUE...] [PYTHON] FILE [ARGS...]");
    } else {
        IGNORE_ERR(script_exec(opts->raw_argv, &err), "it returns only errors");
    }
    return output_fail(&err);
}

/* clang-format off */
const struct verb cli_script = {
    .name = "script", .fn = cmd_script, .raw = true,
    .summary = "Run a Python script or notebook with new values for its constants",
};
/* clang-format on */
