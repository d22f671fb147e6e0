/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_tunnel.c – `winnow tunnel`, which pool programs run (docs/reference/pools.md). */
#include "cli/io/io.h"

#include <signal.h>
#include <unistd.h>

#include "cli/io/output.h"
#include "client/tunnel/tunnel.h"
#include "serving/image/image.h"

static enum err_code run_step(const struct opts *opts, struct err *err)
{
    uint64_t pid = 0;
    if (strcmp(opts->args[0], "pack") == 0) {
        return image_write_winnow(STDOUT_FILENO, err);
    }
    if (strcmp(opts->args[0], "accept") == 0 && opts->args_len == 3
        && num_parse_u64(str_from(opts->args[2]), &pid) == ERR_OK) {
        return tunnel_accept(opts->args[1], (pid_t)pid, err);
    }
    if (strcmp(opts->args[0], "maintain") != 0 || opts->args_len < 3) {
        return err_set(
            err, ERR_USAGE,
            "tunnel: expected pack, accept SOCKET PID, or maintain ADDRESS COMMAND…");
    }
    const char *argv[OPT_ARGS_MAX] = { NULL };
    memcpy(argv, opts->args + 2, (opts->args_len - 2) * sizeof *argv);
    return tunnel_maintain(opts->args[1], argv, err);
}

static int cmd_tunnel(const struct opts *opts)
{
    struct err err = {};
    IGNORE_ERR(signal(SIGPIPE, SIG_IGN) == SIG_ERR, "cannot fail");
    enum err_code code = run_step(opts, &err);
    return code == ERR_OK       ? 0
           : code == ERR_CLOSED ? TUNNEL_EXIT_ENDED
                                : output_fail(&err);
}

/* clang-format off */
const struct verb cli_tunnel = {
    .name = "tunnel", .fn = cmd_tunnel, .args = "STEP [ARG …]", .args_min = 1, .args_max = OPT_ARGS_MAX,
    .summary = "Bring an agent and its connection through another command",
};
/* clang-format on */
