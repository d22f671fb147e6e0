/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_with_python.h – the hidden command `winnow with-python PYTHON [ARGS…]`. */
#ifndef CLI_CMD_WITH_PYTHON_H
#define CLI_CMD_WITH_PYTHON_H

#include "cli/io/opt.h"

/* Returns only on failure, with the exit status. */
int cmd_with_python(const struct opts *opts);

#endif
