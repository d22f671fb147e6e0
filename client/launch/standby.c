/* SPDX-License-Identifier: Apache-2.0 */
/* standby.c – starts and ends the standby process of a pool's job. */
#include "client/launch/launch.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/sys/environ.h"
#include "base/sys/fsx.h"

static void become_standby(const char *winnow, const char *home, int input)
{
    AUTO_FREE char *path = fsx_path_join(home, COORDINATOR_LOG_FILE);
    int log = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0666);
    if (log >= 0 && dup2(input, STDIN_FILENO) >= 0 && dup2(log, STDOUT_FILENO) >= 0
        && dup2(log, STDERR_FILENO) >= 0) {
        execl(winnow, winnow, "coordinator-job", "--home", home, "standby",
              (char *)NULL);
    }
    _exit(1);
}

struct standby standby_start(void)
{
    AUTO_FREE char *home = mem_strdup(environ_nonempty(STANDBY_ENV));
    AUTO_FREE char *winnow = NULL;
    int ends[2];
    if (home == NULL || fsx_real_path("/proc/self/exe", &winnow, NULL) != ERR_OK
        || pipe(ends) != 0) {
        return (struct standby){ .pid = 0 };
    }
    unsetenv(STANDBY_ENV); /* NOLINT(concurrency-mt-unsafe): there are no threads yet */
    IGNORE_ERR(fcntl(ends[1], F_SETFD, FD_CLOEXEC), "the descriptor is valid");
    pid_t pid = fork();
    if (pid == 0) {
        become_standby(winnow, home, ends[0]);
    }
    close(ends[0]);
    if (pid < 0) {
        close(ends[1]);
        return (struct standby){ .pid = 0 };
    }
    return (struct standby){ .pid = pid, .input = ends[1] };
}

void standby_finish(struct standby *standby)
{
    if (standby->pid == 0) {
        return;
    }
    close(standby->input);
    while (waitpid(standby->pid, NULL, 0) < 0 && errno == EINTR) {
    }
    standby->pid = 0;
}

bool standby_agent_is_done(int wait_ms)
{
    struct pollfd input = { .fd = STDIN_FILENO, .events = POLLIN };
    return poll(&input, 1, wait_ms) > 0;
}
