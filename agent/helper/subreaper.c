/* SPDX-License-Identifier: Apache-2.0 */
/*
 * subreaper.c - the process that watches an attempt from its start to its last child.
 *
 *   RUN --TERM order, control closed, or leader ended with others left--> TERM
 *   RUN, TERM --KILL order, the grace is over, or too much memory--> KILL
 *   any --no child left--> answer, return
 *
 * Owns the attempt's process tree, its deadlines and the answers on its control socket.
 * Knows the protocol. Does not know the agent's reasons, or other attempts.
 *
 * All signals are blocked, and the server's session has no terminal, so there is no
 * session of its own to be made: the only way to end a subreaper early is SIGKILL, and
 * then the server sweeps what it left. Signals from outside are noted: a batch system
 * that ends a job signals all of its processes, the trial's a moment before the agent
 * or after it, and the agent must know that the trial did not end by itself. It keeps
 * no copy of the trial's stdout and stderr, so the agent sees their end as soon as the
 * tree has let go of them.
 */
#include "agent/helper/subreaper.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "agent/helper/memory.h"
#include "agent/helper/payload.h"
#include "agent/helper/spawn.h"
#include "agent/helper/srun.h"
#include "agent/helper/tree.h"
#include "agent/helper/wire.h"
#include "base/compiler.h"
#include "base/minmax.h"

#define NS_PER_MS INT64_C(1000000)

/* While killing, SIGCHLD leads to a new walk this much after the last one: orphans come
 * in swarms. */
#define SUBREAPER_KILL_PAUSE_NS (2 * NS_PER_MS)
/* While killing, a new walk is made after this even without SIGCHLD. */
#define SUBREAPER_KILL_AGAIN_NS (50 * NS_PER_MS)
/* srun gets this long to have its tasks killed, which would outlive its own death. */
#define SUBREAPER_SRUN_NS (2000 * NS_PER_MS)
/* Stack of the child until it executes: a path or two, and room. */
#define SUBREAPER_STACK_BYTES 65536
#define SUBREAPER_NEVER_NS    INT64_MAX
/* A signal from outside explains the end of a program that it had reached so long ago.
 */
#define SUBREAPER_SIGNAL_NS (60 * INT64_C(1000) * NS_PER_MS)
/* Who signals all processes of a job reaches some first. So the answer waits this long
 * for a signal of its own when the leader was ended by one … */
#define SUBREAPER_SIGNALLED_MS 200
/* … and at most this part of the time that it ran when it caught TERM. */
#define SUBREAPER_CAUGHT_PART 8
/* Shorter programs have hardly anything to save. */
#define SUBREAPER_CAUGHT_NS (100 * NS_PER_MS)
/* A launcher that has not reported by then counts as started, so that the trial's time
 * limit applies to an import that hangs. */
#define SUBREAPER_LAUNCHER_NS (60 * INT64_C(1000) * NS_PER_MS)

enum phase {
    PHASE_RUN,
    PHASE_TERM,
    PHASE_KILL
};

struct subreaper {
    const struct subreaper_job *job;
    enum phase phase;
    char *const *env; /* the trial's */
    bool has_steps;   /* tasks of srun got TERM */
    bool has_aborted; /* srun itself did */
    int control;      /* -1 once the agent closed it */
    pid_t leader;
    bool has_started; /* STARTED was sent */
    bool has_failed;  /* EXEC_FAILED was sent */
    bool has_leader_ended;
    bool has_children;
    bool has_caught;   /* the leader has ended, and had a handler of TERM */
    int leader_status; /* as of waitpid */
    uint32_t flags;    /* enum helper_ended_flags */
    uint32_t leftovers;
    int outputs[2]; /* read here once the agent is gone; -1: not */
    int64_t start_ns;
    int64_t leader_end_ns;
    int64_t signalled_ns; /* a signal came from outside; 0: none did */
    int64_t killed_ns;    /* last walk of PHASE_KILL */
    int64_t deadline_ns;  /* of the phase, or SUBREAPER_NEVER_NS */
    int64_t leftover_ns; /* an earlier one after a normal exit, or SUBREAPER_NEVER_NS */
    int64_t usage_ns;    /* HELPER_USAGE is due, or SUBREAPER_NEVER_NS */
    struct rusage reaped; /* of this attempt: the process may have watched others */
    struct memory_watch memory;
    struct tree tree;
};

/* What the trial's process needs between clone and exec; it runs on that stack. */
struct child {
    struct spawn_plan plan;
    struct wire_failure failure; /* written by the child, stage 0 if it executed */
    alignas(16) char stack[SUBREAPER_STACK_BYTES];
};

static int64_t ns_min(int64_t a, int64_t b)
{
    return MIN_OF(a, b);
}

/* A waiting process is not part of the attempt. */
static struct tree_except spared(const struct subreaper *self)
{
    return (struct tree_except){ &self->job->preload->waiting, 1 };
}

/* Gives up before anything was forked. */
NORETURN
static void give_up(const struct subreaper_job *job, struct wire_failure failure)
{
    preload_end(job->preload);
    wire_send_failure(job->fds[HELPER_FD_CONTROL], job->start.tag, failure);
    _exit(0);
}

static void tree_start_kill(struct subreaper *self)
{
    self->leftover_ns = SUBREAPER_NEVER_NS;
    if (!self->has_leader_ended) {
        self->flags |= HELPER_ENDED_KILL_SENT;
    }
    if (self->has_steps && !self->has_aborted) {
        self->has_aborted = true;
        if (tree_term_srun(&self->tree) > 0) {
            self->deadline_ns = wire_mono_ns() + SUBREAPER_SRUN_NS;
            return;
        }
    }
    self->phase = PHASE_KILL;
    tree_kill(&self->tree, spared(self));
    self->killed_ns = wire_mono_ns();
    self->deadline_ns = self->killed_ns + SUBREAPER_KILL_AGAIN_NS;
}

/* Later calls can only bring the deadline forward. */
static void tree_start_term(struct subreaper *self, uint32_t grace_ms)
{
    if (self->phase == PHASE_KILL) {
        return;
    }
    int64_t deadline_ns = wire_mono_ns() + (int64_t)grace_ms * NS_PER_MS;
    self->deadline_ns = ns_min(self->deadline_ns, deadline_ns);
    self->phase = PHASE_TERM;
    if (!self->has_leader_ended) {
        self->flags |= HELPER_ENDED_TERM_SENT;
    }
    if (!self->has_steps) { /* else it would hit the processes that signal the steps */
        tree_term(&self->tree, spared(self));
        self->has_steps = srun_signal_steps(&self->tree, self->env);
    }
}

static void
on_order(struct subreaper *self, const struct helper_term *order, size_t bytes)
{
    if (wire_head_is(&order->head, bytes, HELPER_KILL, sizeof order->head)) {
        tree_start_kill(self);
        return;
    }
    if (!wire_head_is(&order->head, bytes, HELPER_TERM, sizeof *order)) {
        return;
    }
    uint32_t grace_ms = order->grace_ms;
    if (grace_ms > HELPER_GRACE_MS_MAX) {
        grace_ms = self->job->start.grace_ms;
    }
    tree_start_term(self, grace_ms);
}

/* Nobody reads what the tree prints any more, and programs print while they save their
 * state: they would die of it. */
static void outputs_adopt(struct subreaper *self)
{
    tree_walk(&self->tree, spared(self));
    for (int i = 0; i < 2 && self->tree.n > 0; i++) {
        pid_t pid = self->has_leader_ended ? self->tree.procs[0].pid : self->leader;
        char path[64];
        struct stat status;
        (void)snprintf(path, sizeof path, "/proc/%d/fd/%d", (int)pid, i + 1);
        int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
        if (fd >= 0 && (fstat(fd, &status) != 0 || !S_ISFIFO(status.st_mode))) {
            close(fd);
            fd = -1;
        }
        self->outputs[i] = fd;
    }
}

static void output_drop(int *fd)
{
    char buf[4096];
    ssize_t n = 0;
    do {
        n = read(*fd, buf, sizeof buf);
    } while (n > 0);
    if (n == 0) { /* nobody writes any more */
        close(*fd);
        *fd = -1;
    }
}

static void outputs_close(struct subreaper *self)
{
    for (size_t i = 0; i < ARRAY_LEN(self->outputs); i++) {
        if (self->outputs[i] >= 0) {
            close(self->outputs[i]);
        }
    }
}

static void on_agent_gone(struct subreaper *self)
{
    close(self->control);
    self->control = -1;
    outputs_adopt(self);
    self->usage_ns = SUBREAPER_NEVER_NS;
    tree_start_term(self, self->job->start.grace_ms);
}

static void on_control(struct subreaper *self, short revents)
{
    for (;;) {
        struct helper_term order;
        memset(&order, 0, sizeof order);
        ssize_t n = recv(self->control, &order, sizeof order, MSG_DONTWAIT | MSG_TRUNC);
        /* ECONNRESET comes once, before what is queued: the agent left an answer
         * unread. */
        if (n < 0 && (errno == EINTR || errno == ECONNRESET)) {
            continue;
        }
        if (n <= 0) {
            /* A message of no bytes looks like the end; only the hang-up is one. */
            if ((revents & (POLLHUP | POLLERR)) != 0) {
                on_agent_gone(self);
            }
            return;
        }
        on_order(self, &order, (size_t)n);
    }
}

static void send_started(struct subreaper *self)
{
    struct helper_started message;
    if (self->has_started || self->has_failed) {
        return;
    }
    self->has_started = true;
    memset(&message, 0, sizeof message);
    wire_head_set(&message.head, HELPER_STARTED, sizeof message);
    message.tag = self->job->start.tag;
    message.start_mono_ns = self->start_ns;
    message.pid = self->leader;
    message.subreaper_pid = getpid();
    wire_send(self->control, &message, sizeof message);
}

/* The attempt starts again when its launcher reports, so that the figures of the trial
 * that starts a waiting process can be compared with the others. */
static void read_launcher_report(struct subreaper *self)
{
    pid_t launcher = self->leader;
    if (self->has_leader_ended
        || !preload_read_report(self->job->preload, &self->leader)) {
        return;
    }
    self->start_ns = wire_mono_ns();
    self->reaped = (struct rusage){};
    int group_fd = self->job->fds[HELPER_FD_GROUP];
    if (group_fd >= 0) {
        /* If this fails, START's memory_bytes still apply. */
        (void)dprintf(group_fd, "%d", (int)self->leader);
    }
    if (group_fd >= 0 && self->leader == launcher) { /* Python may be its child */
        tree_walk(&self->tree, spared(self));
        for (size_t i = 0; i < self->tree.n; i++) {
            (void)dprintf(group_fd, "%d", (int)self->tree.procs[i].pid);
        }
    }
    send_started(self);
    kill(-launcher, SIGCONT);
}

/* Others outlived the leader: they get TERM unless they had it. */
static void on_leader_left_others(struct subreaper *self)
{
    if (self->phase == PHASE_RUN) {
        self->leftover_ns = self->leader_end_ns + HELPER_LEFTOVER_MS_MAX * NS_PER_MS;
        tree_start_term(self, self->job->start.grace_ms);
    }
}

/* The leader was ended by a signal with which batch systems end jobs. */
static bool leader_was_terminated(const struct subreaper *self)
{
    sigset_t heard = subreaper_signals();
    return WIFSIGNALED(self->leader_status)
           && sigismember(&heard, WTERMSIG(self->leader_status)) == 1;
}

static bool job_was_signalled(const struct subreaper *self)
{
    return self->signalled_ns != 0
           && self->signalled_ns > self->leader_end_ns - SUBREAPER_SIGNAL_NS;
}

/* A shell exits on TERM while the program that it started is still saving, so only
 * leftovers of a normal exit get less than the grace. A batch system's signal may reach
 * this process after the leader has exited. */
static int64_t kill_due_ns(const struct subreaper *self)
{
    bool is_stopped = leader_was_terminated(self) || job_was_signalled(self);
    return is_stopped ? self->deadline_ns
                      : ns_min(self->deadline_ns, self->leftover_ns);
}

static void time_add(struct timeval *sum, struct timeval more)
{
    int64_t us = (int64_t)sum->tv_usec + more.tv_usec;
    sum->tv_sec += more.tv_sec + us / 1000000;
    sum->tv_usec = us % 1000000;
}

/* As getrusage(RUSAGE_CHILDREN) does for all who were ever waited for. */
static void usage_add(struct rusage *sum, const struct rusage *more)
{
    time_add(&sum->ru_utime, more->ru_utime);
    time_add(&sum->ru_stime, more->ru_stime);
    sum->ru_maxrss = MAX_OF(more->ru_maxrss, sum->ru_maxrss);
    sum->ru_inblock += more->ru_inblock;
    sum->ru_oublock += more->ru_oublock;
    sum->ru_nvcsw += more->ru_nvcsw;
    sum->ru_nivcsw += more->ru_nivcsw;
}

/* One wake-up may stand for many ends of children, so only other signals are noted. */
static void signals_read(struct subreaper *self)
{
    struct signalfd_siginfo info;
    while (read(self->job->signal_fd, &info, sizeof info) > 0) {
        if (info.ssi_signo != SIGCHLD) {
            self->signalled_ns = wire_mono_ns();
        }
    }
}

/* Asked of the leader while it is a zombie: only who catches TERM can end by itself
 * because of one. */
static bool leader_caught_term(const struct subreaper *self)
{
    char path[64];
    char text[4096];
    siginfo_t info = { .si_pid = 0 };
    if (self->has_leader_ended || wire_mono_ns() - self->start_ns < SUBREAPER_CAUGHT_NS
        || waitid(P_PID, (id_t)self->leader, &info, WEXITED | WNOHANG | WNOWAIT) != 0
        || info.si_pid == 0) {
        return false;
    }
    (void)snprintf(path, sizeof path, "/proc/%d/status", (int)self->leader); /* fits */
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t n = fd >= 0 ? read(fd, text, sizeof text - 1) : -1;
    if (fd >= 0) {
        close(fd);
    }
    text[MAX_OF(n, 0)] = '\0';
    const char *caught = strstr(text, "SigCgt:");
    return caught != NULL
           && (strtoull(caught + strlen("SigCgt:"), NULL, 16) >> (SIGTERM - 1) & 1)
                  != 0;
}

/* Whether the attempt has a process left, when wait4 has found some child. */
static bool has_own_children(struct subreaper *self)
{
    siginfo_t exited = { .si_pid = 0 };
    if (!self->has_leader_ended || self->job->preload->waiting == 0) {
        return true;
    }
    tree_walk(&self->tree, spared(self));
    /* The walk skips a child that has just exited, and so misses its children. */
    return self->tree.n > 0
           || (waitid(P_ALL, 0, &exited, WEXITED | WNOHANG | WNOWAIT) == 0
               && exited.si_pid != 0);
}

/* As wait4 without blocking. A launcher reports before it exits or lets the trial run,
 * so the report is read before either is reaped. */
static pid_t reap(struct subreaper *self, int *status, struct rusage *usage)
{
    siginfo_t exited = { .si_pid = 0 };
    if (self->job->preload->link_fd < 0) {
        return wait4(-1, status, WNOHANG, usage);
    }
    if (waitid(P_ALL, 0, &exited, WEXITED | WNOHANG | WNOWAIT) != 0) {
        return -1;
    }
    read_launcher_report(self);
    if (exited.si_pid == 0) {
        return 0;
    }
    pid_t pid = wait4(exited.si_pid, status, WNOHANG, usage);
    /* The report may have replaced a waiting process, which is then reaped already. */
    return pid > 0 ? pid : wait4(-1, status, WNOHANG, usage);
}

static void on_children(struct subreaper *self)
{
    bool was_leader_ended = self->has_leader_ended;
    signals_read(self);
    self->has_caught = self->has_caught || leader_caught_term(self);
    int status = 0;
    pid_t pid = 0;
    struct rusage usage;
    while ((pid = reap(self, &status, &usage)) > 0) {
        if (preload_forget(self->job->preload, pid)) {
            continue;
        }
        usage_add(&self->reaped, &usage);
        if (pid == self->leader) {
            self->has_leader_ended = true;
            self->leader_status = status;
            self->leader_end_ns = wire_mono_ns();
            preload_close_link(self->job->preload);
            send_started(self);
        } else {
            self->leftovers += was_leader_ended ? 1 : 0;
        }
    }
    self->has_children = pid == 0 && has_own_children(self);
    if (!self->has_children) {
        return;
    }
    if (self->has_leader_ended && !was_leader_ended) {
        on_leader_left_others(self);
    }
    if (self->phase == PHASE_KILL) {
        int64_t soon_ns = self->killed_ns + SUBREAPER_KILL_PAUSE_NS;
        self->deadline_ns = ns_min(self->deadline_ns, soon_ns);
    }
}

/* Nothing of the tree is left. Whether its leader was ended from outside may show only
 * now. */
static void signals_await(struct subreaper *self)
{
    int64_t ran_ms = (self->leader_end_ns - self->start_ns) / NS_PER_MS;
    int64_t wait_ms = self->has_caught ? ns_min(ran_ms / SUBREAPER_CAUGHT_PART,
                                                SUBREAPER_SIGNALLED_MS)
                                       : 0;
    if (leader_was_terminated(self)) {
        wait_ms = SUBREAPER_SIGNALLED_MS;
    }
    struct pollfd fd = { .fd = self->job->signal_fd, .events = POLLIN };
    bool ours = (self->flags & (HELPER_ENDED_TERM_SENT | HELPER_ENDED_KILL_SENT)) != 0;
    signals_read(self);
    if (!ours && self->signalled_ns == 0 && wait_ms > 0
        && poll(&fd, 1, (int)wait_ms) > 0) {
        signals_read(self);
    }
    if (job_was_signalled(self)) {
        self->flags |= HELPER_ENDED_SIGNALLED;
    }
}

static int64_t timeval_us(struct timeval t)
{
    return (int64_t)t.tv_sec * 1000000 + t.tv_usec;
}

static void usage_fill(const struct rusage *usage, struct helper_ended *message)
{
    message->user_us = timeval_us(usage->ru_utime);
    message->system_us = timeval_us(usage->ru_stime);
    message->rss_max_bytes = (int64_t)usage->ru_maxrss * 1024;
    message->blocks_in = usage->ru_inblock;
    message->blocks_out = usage->ru_oublock;
    message->switches_voluntary = usage->ru_nvcsw;
    message->switches_involuntary = usage->ru_nivcsw;
}

static void send_ended(const struct subreaper *self)
{
    struct helper_ended message;
    memset(&message, 0, sizeof message);
    wire_head_set(&message.head, HELPER_ENDED, sizeof message);
    int status = self->leader_status;
    message.tag = self->job->start.tag;
    message.exit_code = WIFEXITED(status) ? WEXITSTATUS(status) : -1;
    message.signal = WIFSIGNALED(status) ? WTERMSIG(status) : 0;
    message.flags = self->flags;
    if (WIFSIGNALED(status) && WCOREDUMP(status)) {
        message.flags |= HELPER_ENDED_CORE;
    }
    if (self->job->preload->next_fd >= 0) {
        message.flags |= HELPER_ENDED_WAITING;
    }
    message.leftovers = self->leftovers;
    message.wall_ns = self->leader_end_ns - self->start_ns;
    message.sweep_ns = wire_mono_ns() - self->leader_end_ns;
    message.memory_max_bytes = self->memory.max_bytes;
    usage_fill(&self->reaped, &message);
    wire_send(self->control, &message, sizeof message);
}

/* ---- while it runs ---- */

static void send_usage(struct subreaper *self)
{
    struct helper_usage message;
    int64_t tick_us = 1000000 / sysconf(_SC_CLK_TCK);
    int64_t held = 0;
    memset(&message, 0, sizeof message);
    wire_head_set(&message.head, HELPER_USAGE, sizeof message);
    tree_walk(&self->tree, spared(self));
    held = memory_held(&self->tree, self->job->preload->waiting);
    self->memory.max_bytes = MAX_OF(held, self->memory.max_bytes);
    message.tag = self->job->start.tag;
    message.memory_bytes = held;
    message.processes = (uint32_t)self->tree.n;
    message.user_us = timeval_us(self->reaped.ru_utime);
    message.system_us = timeval_us(self->reaped.ru_stime);
    for (size_t i = 0; i < self->tree.n; i++) {
        message.user_us += (int64_t)self->tree.procs[i].user_ticks * tick_us;
        message.system_us += (int64_t)self->tree.procs[i].system_ticks * tick_us;
    }
    wire_send(self->control, &message, sizeof message);
    self->usage_ns = wire_mono_ns() + self->job->start.usage_ms * NS_PER_MS;
}

static void memory_look(struct subreaper *self)
{
    tree_walk(&self->tree, spared(self));
    if (memory_watch_look(&self->memory, &self->tree, self->job->preload->waiting)) {
        self->flags |= HELPER_ENDED_MEMORY;
        tree_start_kill(self);
    }
}

/* Nobody is interested any more once the tree is being ended. */
static void look_after(struct subreaper *self)
{
    int64_t now_ns = wire_mono_ns();
    if (self->phase == PHASE_KILL || !self->has_children) {
        return;
    }
    if (!self->has_started && now_ns < self->start_ns + SUBREAPER_LAUNCHER_NS) {
        return;
    }
    send_started(self);
    if (self->memory.limit_bytes > 0 && now_ns >= self->memory.next_ns) {
        memory_look(self);
    }
    if (self->control >= 0 && now_ns >= self->usage_ns) {
        send_usage(self);
    }
}

static int poll_timeout_ms(const struct subreaper *self)
{
    int64_t next_ns = kill_due_ns(self);
    if (self->phase != PHASE_KILL && !self->has_started) {
        next_ns = ns_min(next_ns, self->start_ns + SUBREAPER_LAUNCHER_NS);
    } else if (self->phase != PHASE_KILL) {
        next_ns = ns_min(next_ns, self->usage_ns);
        next_ns = self->memory.limit_bytes > 0 ? ns_min(next_ns, self->memory.next_ns)
                                               : next_ns;
    }
    if (next_ns == SUBREAPER_NEVER_NS) {
        return -1;
    }
    int64_t left_ns = next_ns - wire_mono_ns();
    /* Rounded up, so that the wake-up is not just before the deadline. */
    return left_ns <= 0 ? 0 : (int)((left_ns + NS_PER_MS - 1) / NS_PER_MS);
}

static void watch_once(struct subreaper *self)
{
    struct pollfd fds[] = {
        { .fd = self->job->signal_fd, .events = POLLIN },
        { .fd = self->control, .events = POLLIN },
        { .fd = self->outputs[0], .events = POLLIN },
        { .fd = self->outputs[1], .events = POLLIN },
        { .fd = self->job->preload->link_fd, .events = POLLIN },
    };
    int n = poll(fds, ARRAY_LEN(fds), poll_timeout_ms(self));
    for (size_t i = 0; n > 0 && i < ARRAY_LEN(self->outputs); i++) {
        if (fds[i + 2].revents != 0) {
            output_drop(&self->outputs[i]);
        }
    }
    read_launcher_report(self);
    if (n > 0 && fds[0].revents != 0) {
        on_children(self);
    }
    if (n > 0 && fds[1].revents != 0 && self->has_children) {
        on_control(self, fds[1].revents);
    }
    if (self->has_children && wire_mono_ns() >= kill_due_ns(self)) {
        tree_start_kill(self);
    }
    look_after(self);
}

static int child_run(void *arg)
{
    struct child *child = arg;
    child->failure = spawn_become(&child->plan);
    _exit(127);
}

/*
 * Makes the trial's process and lets go of everything that is only the trial's. The
 * child borrows our memory until it has executed the program or failed, as vfork(2) and
 * posix_spawn(3) do; we stand still for so long. That saves a copy of the page tables
 * and a pipe to tell of failures: measured, a quarter of the cost of a short trial.
 */
static void leader_start(struct subreaper *self, const struct payload *payload)
{
    const struct subreaper_job *job = self->job;
    /* Not initialised as a whole: clearing the stack would only touch its pages. */
    struct child child;
    child.failure = (struct wire_failure){ 0, 0 };
    bool is_launcher = (job->start.flags & HELPER_START_PRELOAD) != 0;
    child.plan = (struct spawn_plan){
        .start = &job->start,
        .payload = payload,
        .stdout_fd = job->fds[HELPER_FD_STDOUT],
        .stderr_fd = job->fds[HELPER_FD_STDERR],
        /* A waiting process must not be in the group of one attempt. */
        .group_fd = is_launcher ? -1 : job->fds[HELPER_FD_GROUP],
        .preload = job->preload,
        .link_fd = is_launcher ? preload_open_link(job->preload) : -1,
    };
    if (is_launcher && child.plan.link_fd < 0) {
        give_up(job, (struct wire_failure){ HELPER_STAGE_FORK, errno });
    }
    self->start_ns = wire_mono_ns();
    self->leader = clone(child_run, child.stack + sizeof child.stack,
                         CLONE_VM | CLONE_VFORK | SIGCHLD, &child);
    if (self->leader < 0) {
        give_up(job, (struct wire_failure){ HELPER_STAGE_FORK, errno });
    }
    close(job->fds[HELPER_FD_STDOUT]);
    close(job->fds[HELPER_FD_STDERR]);
    if (is_launcher) {
        close(child.plan.link_fd);
    }
    self->has_children = true;
    self->has_failed = child.failure.stage != 0;
    if (self->has_failed) {
        wire_send_failure(self->control, job->start.tag, child.failure);
    } else if (!is_launcher) {
        send_started(self);
    }
}

/* True if the process stays for another attempt. It gets ready before the answer, on
 * which that may follow at once. */
static bool finish(struct subreaper *self)
{
    const struct subreaper_job *job = self->job;
    bool is_answered = !self->has_failed && self->control >= 0;
    bool waits = is_answered && job->preload->waiting > 0;
    if (job->fds[HELPER_FD_GROUP] >= 0) {
        close(job->fds[HELPER_FD_GROUP]);
    }
    if (waits) {
        job->preload->next_fd = self->control;
    } else {
        preload_end(job->preload);
    }
    bool stays = waits || idle_pool_join(job->idle_pool);
    if (is_answered) {
        send_ended(self);
    }
    if (!waits && self->control >= 0) {
        close(self->control);
    }
    return stays;
}

sigset_t subreaper_signals(void)
{
    static const int signals[] = { SIGCHLD, SIGTERM, SIGINT,  SIGQUIT,
                                   SIGHUP,  SIGUSR1, SIGUSR2, SIGXCPU };
    sigset_t set;
    sigemptyset(&set);
    for (size_t i = 0; i < ARRAY_LEN(signals); i++) {
        sigaddset(&set, signals[i]);
    }
    return set;
}

bool subreaper_run(const struct subreaper_job *job)
{
    if (prctl(PR_SET_CHILD_SUBREAPER, 1) != 0) {
        give_up(job, (struct wire_failure){ HELPER_STAGE_FORK, errno });
    }
    struct payload payload;
    struct wire_failure failure =
        payload_read(&job->start, job->fds[HELPER_FD_PAYLOAD], &payload);
    close(job->fds[HELPER_FD_PAYLOAD]);
    if (failure.stage != 0) {
        give_up(job, failure);
    }
    /* Not zeroed as a whole: the tree is large and mostly never touched. */
    struct subreaper self;
    memset(&self, 0, offsetof(struct subreaper, tree));
    self.job = job;
    self.env = payload.env;
    self.control = job->fds[HELPER_FD_CONTROL];
    self.outputs[0] = -1;
    self.outputs[1] = -1;
    self.deadline_ns = SUBREAPER_NEVER_NS;
    self.leftover_ns = SUBREAPER_NEVER_NS;
    self.usage_ns = job->start.usage_ms > 0
                        ? wire_mono_ns() + job->start.usage_ms * NS_PER_MS
                        : SUBREAPER_NEVER_NS;
    self.memory.limit_bytes =
        job->start.memory_bytes < INT64_MAX ? (int64_t)job->start.memory_bytes : 0;
    signals_read(&self); /* of the time between two attempts */
    self.signalled_ns = 0;
    leader_start(&self, &payload);
    while (self.has_children) {
        watch_once(&self);
    }
    payload_free(&payload);
    signals_await(&self);
    outputs_close(&self);
    return finish(&self);
}
