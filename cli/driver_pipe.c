/* SPDX-License-Identifier: Apache-2.0 */
/* driver_pipe.c – the pipe from `winnow run` to its driver. WINNOW_DRIVER starts with
 * "DESCRIPTOR:INODE:". Trials inherit the variable but not the pipe, so the inode keeps
 * a nested `winnow run` from writing to an unrelated descriptor. */
#include "cli/cli.h"

#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/sys/environ.h"

static bool next_number(struct str *rest, uint64_t *out)
{
    struct str field;
    return str_split_next(rest, ':', &field) && num_parse_u64(field, out) == ERR_OK;
}

struct driver_pipe driver_pipe_open(void)
{
    struct str rest = str_from(environ_or("WINNOW_DRIVER", ""));
    uint64_t fd = 0;
    uint64_t inode = 0;
    struct stat status;
    if (!next_number(&rest, &fd) || !next_number(&rest, &inode) || fd > INT_MAX
        || fstat((int)fd, &status) != 0 || !S_ISFIFO(status.st_mode)
        || status.st_ino != inode || fcntl((int)fd, F_SETFD, FD_CLOEXEC) != 0
        || fcntl((int)fd, F_SETFL, O_NONBLOCK) != 0) {
        return (struct driver_pipe){ .fd = -1 };
    }
    prctl(PR_SET_PDEATHSIG, SIGTERM);
    /* The driver may have died before that call; its end of the pipe is then closed. */
    struct pollfd reader = { .fd = (int)fd };
    if (poll(&reader, 1, 0) > 0) {
        IGNORE_ERR(raise(SIGTERM), "cannot fail");
    }
    return (struct driver_pipe){ .fd = (int)fd };
}

void driver_pipe_report(struct driver_pipe *self,
                        const char *sweep_id,
                        uint64_t trials_ended)
{
    if (self == NULL || self->fd < 0
        || (self->reported && self->trials_ended == trials_ended)) {
        return;
    }
    AUTO_FREE char *line =
        mem_printf("%s %llu\n", sweep_id, (unsigned long long)trials_ended);
    /* A short line is written whole or not at all. If the pipe is full, the next report
     * tries again. */
    if (write(self->fd, line, strlen(line)) > 0) {
        self->reported = true;
        self->trials_ended = trials_ended;
    }
}
