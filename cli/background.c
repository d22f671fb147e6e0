/* SPDX-License-Identifier: Apache-2.0 */
/* background.c – forks a detached child that reports its start-up through a pipe.
 *
 * _GNU_SOURCE for pipe2. */
#define _GNU_SOURCE
#include "cli/cli.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/sys/fsx.h"
#include "cli/io/output.h"

static int await_child(pid_t child, int started_fd)
{
    char byte = 0;
    int status = 0;
    ssize_t n = 0;
    do {
        n = read(started_fd, &byte, 1);
    } while (n < 0 && errno == EINTR);
    if (n == 1) {
        return 0;
    }
    while (waitpid(child, &status, 0) < 0 && errno == EINTR) {
    }
    return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

bool background_fork(struct background *background, int *status_out)
{
    int ends[2] = { -1, -1 };
    pid_t child = pipe2(ends, O_CLOEXEC) == 0 ? fork() : -1;
    int error = errno;
    AUTO_FD int read_end = ends[0];
    AUTO_FD int write_end = ends[1];
    if (child < 0) {
        struct err err = {};
        (void)err_set_errno(&err, error, "cannot start the background process");
        *status_out = output_fail(&err);
        return false;
    }
    if (child == 0) {
        IGNORE_ERR(setsid(), "fails only for the leader of a process group");
        background->started_fd = fsx_fd_take(&write_end);
        return true;
    }
    fsx_fd_cleanup(&write_end);
    *status_out = await_child(child, read_end);
    return false;
}

enum err_code background_leave_terminal(struct background *background,
                                        const char *log_path,
                                        struct err *err)
{
    AUTO_FD int nothing = open("/dev/null", O_RDONLY | O_CLOEXEC);
    AUTO_FD int log = open(log_path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    if (nothing < 0 || log < 0 || dup2(nothing, STDIN_FILENO) < 0
        || dup2(log, STDOUT_FILENO) < 0 || dup2(log, STDERR_FILENO) < 0) {
        return err_set_errno(err, errno, "cannot write to '%s'", log_path);
    }
    IGNORE_ERR(fsx_write_all(background->started_fd, "", 1, NULL),
               "the parent may be gone");
    fsx_fd_cleanup(&background->started_fd);
    return ERR_OK;
}
