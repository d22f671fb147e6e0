/* SPDX-License-Identifier: Apache-2.0 */
/* preload.c - keeps a waiting Python process between attempts; see preload.h. */
#include "agent/helper/preload.h"

#include "base/minmax.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

/* Long enough for a slow sampler; a finished sweep holds its memory this long. */
#define IDLE_MS 20000

static void close_fd(int *fd)
{
    if (*fd >= 0) {
        close(*fd);
        *fd = -1;
    }
}

int preload_open_link(struct preload *preload)
{
    int pair[2];
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair) != 0) {
        return -1;
    }
    preload->link_fd = pair[0];
    return pair[1];
}

void preload_close_link(struct preload *preload)
{
    close_fd(&preload->link_fd);
}

bool preload_place(const struct preload *preload, int link_fd)
{
    /* Either may have one of the two numbers now. */
    int link = fcntl(link_fd, F_DUPFD_CLOEXEC, PRELOAD_WAITING_FD + 1);
    int waiting = fcntl(preload->waiting_fd, F_DUPFD_CLOEXEC, PRELOAD_WAITING_FD + 1);
    return dup2(link, PRELOAD_LINK_FD) >= 0
           && (waiting < 0 || dup2(waiting, PRELOAD_WAITING_FD) >= 0);
}

/* Only a child may be signalled by its number, which it keeps until it is reaped. */
static pid_t read_child(char **text)
{
    siginfo_t info;
    pid_t pid = (pid_t)strtol(*text, text, 10);
    bool is_child =
        pid > 0 && waitid(P_PID, (id_t)pid, &info, WEXITED | WNOHANG | WNOWAIT) == 0;
    return is_child ? pid : 0;
}

bool preload_read_report(struct preload *preload, pid_t *trial)
{
    char text[32];
    if (preload->link_fd < 0) {
        return false;
    }
    ssize_t len = recv(preload->link_fd, text, sizeof text - 1, MSG_DONTWAIT);
    if (len < 0 && (errno == EAGAIN || errno == EINTR)) {
        return false;
    }
    text[MAX_OF(len, 0)] = '\0';
    char *rest = text;
    pid_t forked = read_child(&rest);
    pid_t waiting = read_child(&rest);
    *trial = forked > 0 ? forked : *trial;
    if (waiting != preload->waiting) {
        preload_end(preload);
        if (waiting > 0) {
            preload->waiting = waiting;
            preload->waiting_fd = preload->link_fd;
            preload->link_fd = -1;
        }
    }
    preload_close_link(preload);
    return true;
}

bool preload_forget(struct preload *preload, pid_t reaped)
{
    if (reaped != preload->waiting) {
        return false;
    }
    preload->waiting = 0;
    close_fd(&preload->waiting_fd);
    return true;
}

void preload_end(struct preload *preload)
{
    if (preload->waiting > 0) {
        kill(preload->waiting, SIGKILL);
        waitpid(preload->waiting, NULL, 0);
        preload_forget(preload, preload->waiting);
    }
}

void preload_await(const struct preload *preload)
{
    struct pollfd next = { .fd = preload->next_fd, .events = POLLIN };
    if (poll(&next, 1, IDLE_MS) <= 0) {
        shutdown(preload->next_fd, SHUT_RD);
    }
}
