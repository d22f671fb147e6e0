/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_script.c – runs a Python script or notebook with other constants. */
#include "cli/io/io.h"

#include "cli/io/output.h"
#include "client/init/init.h"

static int cmd_script(const struct opts *opts)
{
    struct err err = {};
    if (opts->raw_argc == 0) {
        (void)err_set(&err, ERR_USAGE,
                      "usage: winnow script [NAME=VALUE...] [PYTHON] FILE [ARGS...]");
    } else {
        IGNORE_ERR(script_exec(opts->raw_argv, &err), "it returns only errors");
    }
    return output_fail(&err);
}

/* clang-format off */
const struct verb cli_script = {
    .name = "script", .fn = cmd_script, .raw = true,
    .args = "[NAME=VALUE...] [PYTHON] FILE [ARGS...]",
    .summary = "Run a Python script or notebook with new values for its constants",
    .text = "Sets literals in the code, or adds keywords to calls, without changing the file.\n"
            "FILE is a .py or .ipynb file, or -m MODULE. PYTHON is python3 by default.\n\n"
            "  LR=0.01                for LR = 0.1\n"
            "  params.max_depth=4     for params = {\"max_depth\": 6}\n"
            "  model.max_depth=4      for model = XGBClassifier(), with or without max_depth\n"
            "  SVC.C=10               for make_pipeline(StandardScaler(), SVC())\n",
};
/* clang-format on */
