/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_move_home.c – `winnow move-home`. */
#include "cli/io/io.h"

#include "base/mem.h"
#include "cli/io/output.h"
#include "client/connection/connection.h"
#include "store/move_home.h"

static int cmd_move_home(const struct opts *opts)
{
    AUTO_FREE char *retired = NULL;
    struct where where;
    struct err err = {};
    where_resolve_home(opts, &where);
    const char *to = opts->args_len > 0 ? opts->args[0] : where.home;
    AUTO_FREE char *old = default_home_old(where.home);
    where.home = text_or(old, where.home);
    if (where_check_home(&where, &err) != ERR_OK
        || home_move(where.home, to, &retired, &err) != ERR_OK) {
        return output_fail(&err);
    }
    output_say(
        "'%s' is now a shared home, which a coordinator on any machine can continue",
        to);
    if (retired != NULL) {
        output_say("the old copy is in '%s' and can be deleted", retired);
    }
    return 0;
}

/* clang-format off */
const struct verb cli_move_home = {
    .name = "move-home", .fn = cmd_move_home, .args = "[DIR]", .args_max = 1,
    .options = OPTS(OPT_HOME),
    .summary = "Convert a local home to a shared home that any node can use",
    .text = "Moves the home to DIR and converts it, with all sweeps, files and keys. Stop its\n"
            "coordinator first.\n\n"
            "Without DIR, the home is converted in place. The exception is a home that an\n"
            "earlier release put on the local disk because the project is on a network file\n"
            "system; that home moves to ./.winnow.\n",
    .example = "  winnow move-home\n  winnow move-home --home /var/tmp/lab /scratch/me/lab\n",
};
/* clang-format on */
