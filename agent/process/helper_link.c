/* SPDX-License-Identifier: Apache-2.0 */
/* helper_link.c – starts winnow-trial and talks to it.
 *
 * Owns: the helper's process and server socket, control sockets, a pool of memfds for
 * payloads (a memfd is free again once the program was executed).
 * Knows: agent/helper/protocol.h.
 * Does not know: what runs, or why it is stopped.
 *
 * _GNU_SOURCE for memfd_create. */
#define _GNU_SOURCE
#include "agent/process/helper_link.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "agent/helper/protocol.h"
#include "agent/process/predecessor.h"
#include "base/mem.h"
#include "base/owned.h"
#include "base/sys/fsx.h"
#include "base/sys/memory_file.h"
#include "base/vec.h"

/* Free memfds that are kept. */
#define PAYLOAD_POOL_MAX 64u
/* Unit of rusage. */
#define BLOCK_BYTES 512
/* Number of the server socket in the helper. */
#define HELPER_SERVE_FD 3

extern char **environ;

/* A subreaper with a waiting process, between two attempts. */
struct idle_preload {
    struct preload_key key;
    int fd;
};

struct helper_link {
    struct poller *poller;
    struct poll_source server; /* fd -1: the helper does not run */
    pid_t pid;
    char *path;
    char *note_path;
    VEC(int) payloads;
    VEC(struct idle_preload) preloads;
};

/* ---- the helper's process ---------------------------------------------------------
 */

static void helper_reap(struct helper_link *link)
{
    poller_remove(link->poller, &link->server);
    if (link->pid > 0) {
        while (waitpid(link->pid, NULL, 0) < 0 && errno == EINTR) {
        }
        link->pid = 0;
    }
}

static void on_server(struct poll_source *source)
{
    struct helper_link *link = container_of(source, struct helper_link, server);
    char buf[256];
    ssize_t n = recv(source->fd, buf, sizeof buf, MSG_DONTWAIT);
    if (n == 0 || (n < 0 && errno != EAGAIN && errno != EINTR)) {
        /* It died. Its attempts have their own sockets and are heard to the end. */
        helper_reap(link);
    }
}

static int spawn_with(struct helper_link *link, int fd)
{
    posix_spawn_file_actions_t actions;
    posix_spawnattr_t attr;
    posix_spawn_file_actions_init(&actions);
    posix_spawnattr_init(&attr);
    posix_spawn_file_actions_adddup2(&actions, fd, HELPER_SERVE_FD);
    /* A group of its own: Ctrl-C at the terminal is for the agent alone. */
    sigset_t none;
    sigset_t all;
    sigemptyset(&none);
    sigemptyset(&all);
    /* Not sigfillset: glibc before 2.24 fails at the first that cannot be set, which
     * its own signals below SIGRTMIN are among. */
    for (int number = 1; number <= SIGRTMAX; number++) {
        bool own = number > SIGSYS && number < SIGRTMIN;
        if (number != SIGKILL && number != SIGSTOP && !own) {
            sigaddset(&all, number);
        }
    }
    posix_spawnattr_setflags(&attr, POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGMASK
                                        | POSIX_SPAWN_SETSIGDEF);
    posix_spawnattr_setpgroup(&attr, 0);
    posix_spawnattr_setsigmask(&attr, &none);
    posix_spawnattr_setsigdefault(&attr, &all);
    char serve[] = "--serve";
    char number[] = { '0' + HELPER_SERVE_FD, '\0' };
    char *argv[] = { link->path, serve, number, link->note_path, NULL };
    int rc = posix_spawn(&link->pid, link->path, &actions, &attr, argv, environ);
    posix_spawnattr_destroy(&attr);
    posix_spawn_file_actions_destroy(&actions);
    return rc;
}

static enum err_code helper_spawn(struct helper_link *link, struct err *err)
{
    int pair[2];
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair) != 0) {
        return err_set_errno(err, errno, "cannot make a socket pair");
    }
    /* Another number than in the helper, so that dup2 clears close-on-exec. */
    int theirs = fcntl(pair[1], F_DUPFD_CLOEXEC, HELPER_SERVE_FD + 1);
    close(pair[1]);
    int rc = theirs < 0 ? errno : spawn_with(link, theirs);
    if (theirs >= 0) {
        close(theirs);
    }
    if (rc != 0) {
        close(pair[0]);
        link->pid = 0;
        return err_set_errno(err, rc, "cannot start '%s'", link->path);
    }
    predecessor_note(link->note_path, link->pid);
    link->server = (struct poll_source){ .fd = pair[0], .fn = on_server };
    enum err_code code = poller_add(link->poller, &link->server, err);
    if (code != ERR_OK) {
        helper_reap(link);
    }
    return code;
}

enum err_code helper_link_create(struct poller *poller,
                                 const char *path,
                                 const char *note_path,
                                 struct helper_link **link_out,
                                 struct err *err)
{
    if (access(path, X_OK) != 0) {
        return err_set_errno(err, errno, "cannot execute the helper '%s'", path);
    }
    struct helper_link *link = mem_alloc(sizeof *link);
    link->poller = poller;
    link->path = mem_strdup(path);
    link->note_path = mem_strdup(note_path);
    link->server.fd = -1;
    enum err_code code = helper_spawn(link, err);
    if (code != ERR_OK) {
        helper_link_destroy(link);
        return code;
    }
    *link_out = link;
    return ERR_OK;
}

void helper_link_destroy(struct helper_link *link)
{
    if (link == NULL) {
        return;
    }
    vec_destroy_all(&link->payloads, close);
    for (size_t i = 0; i < link->preloads.len; i++) {
        close(link->preloads.ptr[i].fd);
    }
    vec_fini(&link->preloads);
    /* Not waited for when attempts of a hurried end still get their grace. */
    poller_remove(link->poller, &link->server);
    if (link->pid > 0) {
        waitpid(link->pid, NULL, WNOHANG);
    }
    mem_free(link->path);
    mem_free(link->note_path);
    mem_free(link);
}

/* ---- payloads ---------------------------------------------------------------------
 */

static enum err_code payload_make(struct helper_link *link,
                                  const struct helper_request *request,
                                  int *fd_out,
                                  struct err *err)
{
    int fd = link->payloads.len > 0 ? vec_pop(&link->payloads)
                                    : memory_file_open("winnow-payload");
    if (fd < 0) {
        return err_set_errno(err, errno, "cannot make memory for the trial's words");
    }
    ssize_t n = pwrite(fd, request->payload, request->payload_len, 0);
    if (n != (ssize_t)request->payload_len) {
        close(fd);
        return err_set(err, ERR_NOMEM, "cannot write the trial's words");
    }
    *fd_out = fd;
    return ERR_OK;
}

/* The helper has read it: it can carry another. */
static void payload_free(struct helper_attempt *attempt)
{
    if (attempt->payload_fd < 0) {
        return;
    }
    if (attempt->link->payloads.len < PAYLOAD_POOL_MAX) {
        vec_push(&attempt->link->payloads, attempt->payload_fd);
    } else {
        close(attempt->payload_fd);
    }
    attempt->payload_fd = -1;
}

/* ---- waiting processes ---- */

static void preload_keep(const struct helper_attempt *attempt)
{
    struct idle_preload idle = { attempt->preload,
                                 fcntl(attempt->control.fd, F_DUPFD_CLOEXEC, 0) };
    if (idle.fd >= 0) {
        vec_push(&attempt->link->preloads, idle);
    }
}

static void preloads_drop_ended(struct helper_link *link)
{
    for (size_t i = link->preloads.len; i-- > 0;) {
        char byte = 0;
        if (recv(link->preloads.ptr[i].fd, &byte, 1, MSG_DONTWAIT) == 0) {
            close(link->preloads.ptr[i].fd);
            vec_remove_at(&link->preloads, i);
        }
    }
}

/* Returns -1 if the sweep has none. One of another slot is taken too, so that a sweep
 * never has more of them than slots. */
static int preload_take(struct helper_link *link, const struct preload_key *key)
{
    size_t best = SIZE_MAX;
    preloads_drop_ended(link);
    for (size_t i = 0; i < link->preloads.len; i++) {
        const struct preload_key *other = &link->preloads.ptr[i].key;
        bool is_same_slot = other->gpu_mask == key->gpu_mask
                            && memcmp(&other->cpus, &key->cpus, sizeof key->cpus) == 0;
        if (other->sweep == key->sweep && (best == SIZE_MAX || is_same_slot)) {
            best = i;
        }
    }
    if (best == SIZE_MAX) {
        return -1;
    }
    int fd = link->preloads.ptr[best].fd;
    vec_remove_at(&link->preloads, best);
    return fd;
}

/* ---- attempts ---------------------------------------------------------------------
 */

void helper_attempt_init(struct helper_attempt *attempt)
{
    *attempt = (struct helper_attempt){ .control = { .fd = -1 }, .payload_fd = -1 };
}

bool helper_attempt_is_open(const struct helper_attempt *attempt)
{
    return attempt->control.fd >= 0;
}

void helper_attempt_close(struct helper_attempt *attempt)
{
    if (!helper_attempt_is_open(attempt)) {
        return;
    }
    if (attempt->payload_fd >= 0) {
        close(attempt->payload_fd); /* perhaps still being read: not for another */
        attempt->payload_fd = -1;
    }
    poller_remove(attempt->link->poller, &attempt->control);
}

static struct helper_head head_of(uint16_t type, size_t size)
{
    return (struct helper_head){ .magic = HELPER_MAGIC,
                                 .version = HELPER_VERSION,
                                 .type = type,
                                 .size = (uint32_t)size };
}

static bool
head_is(const struct helper_head *head, ssize_t got, uint16_t type, size_t size)
{
    return got == (ssize_t)size && head->magic == HELPER_MAGIC
           && head->version == HELPER_VERSION && head->type == type;
}

static uint64_t non_negative(int64_t value)
{
    return value > 0 ? (uint64_t)value : 0;
}

static void news_ended(struct helper_news *news, const struct helper_ended *ended)
{
    news->outcome = HELPER_OUTCOME_ENDED;
    news->term_sent = (ended->flags & HELPER_ENDED_TERM_SENT) != 0;
    news->kill_sent = (ended->flags & HELPER_ENDED_KILL_SENT) != 0;
    news->signalled = (ended->flags & HELPER_ENDED_SIGNALLED) != 0;
    news->exit_code = ended->exit_code;
    news->signal = (uint32_t)ended->signal;
    news->too_much = (ended->flags & HELPER_ENDED_MEMORY) != 0;
    news->wall_ms = non_negative(ended->wall_ns) / 1000000;
    news->user_ms = non_negative(ended->user_us) / 1000;
    news->system_ms = non_negative(ended->system_us) / 1000;
    news->rss_bytes = non_negative(ended->rss_max_bytes);
    news->held_bytes = non_negative(ended->memory_max_bytes);
    news->read_bytes = non_negative(ended->blocks_in) * BLOCK_BYTES;
    news->written_bytes = non_negative(ended->blocks_out) * BLOCK_BYTES;
}

static void news_usage(struct helper_news *news, const struct helper_usage *usage)
{
    news->outcome = HELPER_OUTCOME_USAGE;
    news->user_ms = non_negative(usage->user_us) / 1000;
    news->system_ms = non_negative(usage->system_us) / 1000;
    news->held_bytes = non_negative(usage->memory_bytes);
}

union control_message {
    struct helper_head head;
    struct helper_started started;
    struct helper_exec_failed exec_failed;
    struct helper_ended ended;
    struct helper_usage usage;
};

static struct helper_news news_read(const union control_message *message, ssize_t got)
{
    struct helper_news news = { .outcome = HELPER_OUTCOME_UNKNOWN };
    if (got < (ssize_t)sizeof message->head) {
        return news;
    }
    const struct helper_head *head = &message->head;
    if (head->magic == HELPER_MAGIC && head->version != HELPER_VERSION) {
        news.outcome = HELPER_OUTCOME_EXEC_FAILED;
        news.stage = HELPER_STAGE_REQUEST;
        news.error = EBADMSG;
    } else if (head_is(head, got, HELPER_STARTED, sizeof message->started)) {
        news.outcome = HELPER_OUTCOME_STARTED;
        news.pid = (uint32_t)message->started.pid;
        news.subreaper_pid = (uint32_t)message->started.subreaper_pid;
    } else if (head_is(head, got, HELPER_EXEC_FAILED, sizeof message->exec_failed)) {
        news.outcome = HELPER_OUTCOME_EXEC_FAILED;
        news.stage = message->exec_failed.stage;
        news.error = message->exec_failed.error;
    } else if (head_is(head, got, HELPER_ENDED, sizeof message->ended)) {
        news_ended(&news, &message->ended);
    } else if (head_is(head, got, HELPER_USAGE, sizeof message->usage)) {
        news_usage(&news, &message->usage);
    }
    return news;
}

static void on_control(struct poll_source *source)
{
    struct helper_attempt *attempt =
        container_of(source, struct helper_attempt, control);
    union control_message message;
    ssize_t n = recv(source->fd, &message, sizeof message, MSG_DONTWAIT);
    if (n < 0 && (errno == EAGAIN || errno == EINTR)) {
        return;
    }
    struct helper_news news = news_read(&message, n);
    if (news.outcome != HELPER_OUTCOME_UNKNOWN) {
        payload_free(attempt);
    }
    if (news.outcome == HELPER_OUTCOME_ENDED
        && (message.ended.flags & HELPER_ENDED_WAITING) != 0) {
        preload_keep(attempt);
    }
    if (news.outcome != HELPER_OUTCOME_STARTED
        && news.outcome != HELPER_OUTCOME_USAGE) {
        helper_attempt_close(attempt);
    }
    attempt->fn(attempt, &news);
}

static bool
start_send(int socket, const struct helper_start *start, const int fds[HELPER_FDS_MAX])
{
    size_t fds_len = HELPER_FD_NR + ((start->flags & HELPER_START_GROUP) != 0 ? 1 : 0);
    union {
        struct cmsghdr head;
        char bytes[CMSG_SPACE(sizeof(int) * HELPER_FDS_MAX)];
    } control;
    memset(&control, 0, sizeof control);
    struct iovec part = { .iov_len = sizeof *start };
    memcpy(&part.iov_base, &start, sizeof(void *));
    struct msghdr message = { .msg_iov = &part,
                              .msg_iovlen = 1,
                              .msg_control = control.bytes,
                              .msg_controllen = CMSG_SPACE(sizeof(int) * fds_len) };
    struct cmsghdr *rights = CMSG_FIRSTHDR(&message);
    rights->cmsg_level = SOL_SOCKET;
    rights->cmsg_type = SCM_RIGHTS;
    rights->cmsg_len = CMSG_LEN(sizeof(int) * fds_len);
    memcpy(CMSG_DATA(rights), fds, sizeof(int) * fds_len);
    ssize_t n = -1;
    do {
        n = socket < 0 ? 0 : sendmsg(socket, &message, MSG_NOSIGNAL);
    } while (n < 0 && errno == EINTR);
    return n == (ssize_t)sizeof *start;
}

/* Sends START; a helper that has just died is started again once. */
static enum err_code start_ask(struct helper_link *link,
                               const struct helper_start *start,
                               const int fds[HELPER_FDS_MAX],
                               struct err *err)
{
    for (int tries = 0; tries < 2; tries++) {
        if (link->server.fd < 0) {
            enum err_code code = helper_spawn(link, err);
            if (code != ERR_OK) {
                return code;
            }
        }
        if (start_send(link->server.fd, start, fds)) {
            return ERR_OK;
        }
        helper_reap(link);
    }
    return err_set(err, ERR_IO, "the helper '%s' does not take orders", link->path);
}

static struct helper_start start_of(const struct helper_request *request)
{
    int64_t grace_ms = request->grace_ms;
    struct helper_start start = {
        .head = head_of(HELPER_START, sizeof start),
        .tag = request->tag,
        .grace_ms = grace_ms < (int64_t)HELPER_GRACE_MS_MAX ? (uint32_t)grace_ms
                                                            : HELPER_GRACE_MS_MAX,
        .payload_bytes = (uint32_t)request->payload_len,
        .argc = request->argc,
        .envc = request->envc,
        .memory_bytes = request->memory_bytes,
        .usage_ms = request->usage_ms < UINT32_MAX ? (uint32_t)request->usage_ms : 0,
        .flags = request->group_fd >= 0 ? HELPER_START_GROUP : 0,
    };
    static_assert(sizeof start.cpus == sizeof *request->cpus, "the same CPUs");
    if (request->preload.sweep != 0) {
        start.flags |= HELPER_START_PRELOAD;
    }
    if (request->cpus != NULL) {
        start.flags |= HELPER_START_CPUS;
        memcpy(start.cpus, request->cpus, sizeof start.cpus);
    }
    return start;
}

enum err_code helper_attempt_start(struct helper_link *link,
                                   struct helper_attempt *attempt,
                                   const struct helper_request *request,
                                   helper_news_fn fn,
                                   struct err *err)
{
    ASSERT(!helper_attempt_is_open(attempt));
    int pair[2];
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair) != 0) {
        return err_set_errno(err, errno, "cannot make a socket pair");
    }
    AUTO_FD int theirs = pair[1];
    attempt->link = link;
    attempt->fn = fn;
    attempt->preload = request->preload;
    attempt->control = (struct poll_source){ .fd = pair[0], .fn = on_control };
    enum err_code code = payload_make(link, request, &attempt->payload_fd, err);
    if (code == ERR_OK) {
        struct helper_start start = start_of(request);
        const int fds[HELPER_FDS_MAX] = { [HELPER_FD_STDOUT] = request->stdout_fd,
                                          [HELPER_FD_STDERR] = request->stderr_fd,
                                          [HELPER_FD_CONTROL] = theirs,
                                          [HELPER_FD_PAYLOAD] = attempt->payload_fd,
                                          [HELPER_FD_GROUP] = request->group_fd };
        AUTO_FD int waiting = preload_take(link, &request->preload);
        if (!start_send(waiting, &start, fds)) {
            code = start_ask(link, &start, fds, err);
        }
    }
    if (code == ERR_OK) {
        code = poller_add(link->poller, &attempt->control, err);
    }
    if (code != ERR_OK) {
        helper_attempt_close(attempt);
    }
    return code;
}

void helper_attempt_term(struct helper_attempt *attempt, int64_t grace_ms)
{
    if (!helper_attempt_is_open(attempt)) {
        return;
    }
    struct helper_term term = { .head = head_of(HELPER_TERM, sizeof term),
                                .grace_ms = grace_ms < (int64_t)HELPER_GRACE_MS_MAX
                                                ? (uint32_t)grace_ms
                                                : HELPER_GRACE_MS_MAX };
    IGNORE_ERR(
        send(attempt->control.fd, &term, sizeof term, MSG_NOSIGNAL | MSG_DONTWAIT),
        "a control socket that is gone is heard of by its end of file");
}

void helper_attempt_kill(struct helper_attempt *attempt)
{
    if (!helper_attempt_is_open(attempt)) {
        return;
    }
    struct helper_head head = head_of(HELPER_KILL, sizeof head);
    IGNORE_ERR(
        send(attempt->control.fd, &head, sizeof head, MSG_NOSIGNAL | MSG_DONTWAIT),
        "a control socket that is gone is heard of by its end of file");
}
