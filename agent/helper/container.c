/* SPDX-License-Identifier: Apache-2.0 */
/*
 * container.c - stands between a subreaper and `docker run`, or inside `apptainer exec`
 * (HELPER_INIT).
 *
 * The processes of a container belong to the engine's daemon, not to the attempt's
 * tree. TERM reaches them, because the client passes it on; KILL would end the client
 * only and leave the container running. So shortly before the grace of a TERM is over,
 * this process has the engine kill the container by its name.
 *
 *   RUN --TERM--> STOPPING --client ended--> exit
 *                    `--most of the grace is over--> PROGRAM kill NAME, go on waiting
 *
 * Owns the client and that moment. Does not know engines beyond `kill NAME`.
 */
#include "agent/helper/container.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "agent/helper/protocol.h"
#include "agent/helper/wire.h"
#include "base/minmax.h"

#define NS_PER_MS INT64_C(1000000)
/* What `PROGRAM kill` gets of the grace, at most half of it. */
#define CONTAINER_KILL_MS 2000
/* Shells say so of a program that a signal ended. */
#define CONTAINER_SIGNAL_BASE 128

struct container {
    const char *name;
    char **client; /* PROGRAM ARGS… */
    int64_t grace_ms;
    int64_t kill_ns; /* 0: no TERM yet; INT64_MAX: done */
};

static int64_t grace_parse(const char *text)
{
    int64_t ms = 0;
    for (; *text >= '0' && *text <= '9' && ms <= (int64_t)HELPER_GRACE_MS_MAX; text++) {
        ms = ms * 10 + (*text - '0');
    }
    return *text == '\0' && ms <= (int64_t)HELPER_GRACE_MS_MAX ? ms : -1;
}

static pid_t start(char *const *argv, const sigset_t *mask)
{
    pid_t pid = fork();
    if (pid == 0) {
        sigprocmask(SIG_SETMASK, mask, NULL);
        execvp(argv[0], argv);
        int error = errno;
        perror(argv[0]);
        _exit(error == ENOENT ? 127 : 126);
    }
    return pid;
}

static int exit_status_of(int status)
{
    return WIFEXITED(status) ? WEXITSTATUS(status)
                             : CONTAINER_SIGNAL_BASE + WTERMSIG(status);
}

static void kill_container(struct container *self, const sigset_t *mask)
{
    char verb[] = "kill";
    char name[256];
    size_t len = strlen(self->name);
    if (len < sizeof name) {
        memcpy(name, self->name, len + 1);
        char *argv[] = { self->client[0], verb, name, NULL };
        start(argv, mask);
    }
    self->kill_ns = INT64_MAX;
}

static void on_term(struct container *self)
{
    if (self->kill_ns != 0) {
        return;
    }
    int64_t room_ms = self->grace_ms / 2;
    room_ms = MIN_OF(room_ms, CONTAINER_KILL_MS);
    self->kill_ns = wire_mono_ns() + (self->grace_ms - room_ms) * NS_PER_MS;
}

/* The next signal of the set, or 0 when the container is to be killed. */
static int wait_signal(const struct container *self, const sigset_t *set)
{
    int signal = -1;
    while (signal < 0) {
        int64_t left = self->kill_ns - wire_mono_ns();
        left = MAX_OF(left, 0);
        struct timespec timeout = { .tv_sec = (time_t)(left / (1000 * NS_PER_MS)),
                                    .tv_nsec = (long)(left % (1000 * NS_PER_MS)) };
        bool timed = self->kill_ns != 0 && self->kill_ns != INT64_MAX;
        signal = sigtimedwait(set, NULL, timed ? &timeout : NULL);
        if (signal < 0 && errno == EAGAIN) {
            return 0;
        }
    }
    return signal;
}

static int
watch(struct container *self, pid_t client, const sigset_t *set, const sigset_t *old)
{
    for (;;) {
        int signal = wait_signal(self, set);
        int status = 0;
        pid_t pid = 0;
        if (signal == 0) {
            kill_container(self, old);
        } else if (signal != SIGCHLD) {
            on_term(self);
        }
        while ((pid = waitpid(-1, &status, WNOHANG)) > 0) {
            if (pid == client) {
                return exit_status_of(status);
            }
        }
    }
}

int container_main(int argc, char **argv)
{
    struct container self = { .grace_ms = argc >= 3 ? grace_parse(argv[0]) : -1 };
    if (self.grace_ms < 0) {
        return 2;
    }
    self.name = argv[1];
    self.client = argv + 2;
    sigset_t set;
    sigset_t old;
    sigemptyset(&set);
    sigaddset(&set, SIGCHLD);
    sigaddset(&set, SIGTERM);
    sigaddset(&set, SIGINT);
    sigprocmask(SIG_BLOCK, &set, &old);
    pid_t client = start(self.client, &old);
    return client < 0 ? 126 : watch(&self, client, &set, &old);
}

/* The subreaper signals every process itself, so nothing is passed on. */
int container_init_main(char **argv)
{
    sigset_t all;
    sigset_t old;
    sigfillset(&all);
    sigprocmask(SIG_BLOCK, &all, &old);
    pid_t program = prctl(PR_SET_CHILD_SUBREAPER, 1) == 0 ? start(argv, &old) : -1;
    if (program < 0) {
        perror(argv[0]);
        return 126;
    }
    int status = 0;
    pid_t pid = 0;
    do {
        pid = wait(&status);
    } while (pid > 0 && pid != program);
    sigset_t pending;
    bool is_stopped = sigpending(&pending) == 0 && sigismember(&pending, SIGTERM) == 1;
    while (is_stopped && pid > 0) {
        pid = wait(NULL);
    }
    return exit_status_of(status);
}
