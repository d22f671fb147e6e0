/* SPDX-License-Identifier: Apache-2.0 */
/* tunnel.c – both ends of a tunnel, and the relay between two streams. */
#include "client/tunnel/tunnel.h"

#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/sys/clock.h"
#include "base/sys/fsx.h"

/* A login may print other text first. */
#define GREETING     "@winnow-tunnel\n"
#define BUFFER_BYTES ((size_t)256 * 1024)
/* Both sides send a heartbeat every five seconds, and a cut link reports no error. */
#define SILENCE_MS_MAX 20000
/* The agent may still be running its setup commands. */
#define ACCEPT_S_MAX    30
#define GREETING_MS_MAX 45000
#define EXIT_WAIT_MS    2000
#define RETRY_MS        1000
#define POLL_MS         50

extern char **environ;

/* ---- relaying ---- */

struct direction {
    int from, to;
    char *bytes;
    size_t len, written;
};

static bool is_empty(const struct direction *way)
{
    return way->written == way->len;
}

/* Reads or writes once. False: the stream has ended. */
static bool advance(struct direction *way)
{
    bool reads = is_empty(way);
    ssize_t n =
        reads ? read(way->from, way->bytes, BUFFER_BYTES)
              : write(way->to, way->bytes + way->written, way->len - way->written);
    if (n <= 0) {
        return n < 0 && (errno == EAGAIN || errno == EINTR);
    }
    way->len = reads ? (size_t)n : way->len;
    way->written = reads ? 0 : way->written + (size_t)n;
    return true;
}

/* Until either side ends, or the link is silent. */
static void relay(int link_in, int link_out, int peer)
{
    AUTO_FREE char *bytes = mem_alloc(2 * BUFFER_BYTES);
    struct direction ways[] = { { link_in, peer, .bytes = bytes },
                                { peer, link_out, .bytes = bytes + BUFFER_BYTES } };
    const int all[] = { link_in, link_out, peer };
    for (size_t i = 0; i < ARRAY_LEN(all); i++) {
        fcntl(all[i], F_SETFL, fcntl(all[i], F_GETFL) | O_NONBLOCK);
    }
    struct mono heard = clock_mono();
    bool is_open = true;
    while (is_open && mono_diff_ms(clock_mono(), heard) < SILENCE_MS_MAX) {
        struct pollfd waits[ARRAY_LEN(ways)];
        for (size_t i = 0; i < ARRAY_LEN(ways); i++) {
            waits[i] = is_empty(&ways[i]) ? (struct pollfd){ ways[i].from, POLLIN, 0 }
                                          : (struct pollfd){ ways[i].to, POLLOUT, 0 };
        }
        IGNORE_ERR(poll(waits, ARRAY_LEN(waits), RETRY_MS), "then nothing is ready");
        heard = waits[0].revents != 0 ? clock_mono() : heard;
        for (size_t i = 0; i < ARRAY_LEN(ways); i++) {
            is_open &= waits[i].revents == 0 || advance(&ways[i]);
        }
    }
}

/* ---- the agent's end ---- */

enum err_code tunnel_accept(const char *path, pid_t agent, struct err *err)
{
    struct sockaddr_un address = { .sun_family = AF_UNIX };
    AUTO_FD int server = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (strlen(path) >= sizeof address.sun_path) {
        return err_set(err, ERR_USAGE, "'%s' is too long for a socket", path);
    }
    memcpy(address.sun_path, path, strlen(path) + 1);
    unlink(path);
    if (server < 0 || bind(server, (struct sockaddr *)&address, sizeof address) != 0
        || listen(server, 0) != 0) {
        return err_set_errno(err, errno, "cannot listen at '%s'", path);
    }
    struct pollfd wait = { server, POLLIN, 0 };
    for (int i = 0; i < ACCEPT_S_MAX && poll(&wait, 1, MS_PER_S) <= 0; i++) {
        if (kill(agent, 0) != 0) {
            return err_set(err, ERR_CLOSED, "the agent has exited");
        }
    }
    AUTO_FD int peer = wait.revents != 0 ? accept(server, NULL, NULL) : -1;
    close(fsx_fd_take(&server));
    unlink(path); /* see is_tunnel_open in route.h */
    if (peer >= 0
        && fsx_write_all(STDOUT_FILENO, GREETING, strlen(GREETING), err) == ERR_OK) {
        relay(STDIN_FILENO, STDOUT_FILENO, peer);
    }
    return err->code;
}

/* ---- the coordinator's end ---- */

/* -1: nothing listens there. */
static int connect_to(const char *endpoint)
{
    const char *name = endpoint + strlen("tcp://");
    const char *port = strrchr(endpoint, ':') + 1;
    name += strspn(name, "[");
    AUTO_FREE char *host = mem_strndup(name, (size_t)(port - 1 - name));
    host[strcspn(host, "]")] = '\0';
    const struct addrinfo hints = { .ai_socktype = SOCK_STREAM };
    struct addrinfo *all = NULL;
    /* A laptop without a network may not know its own name. */
    if (getaddrinfo(host, port, &hints, &all) != 0
        && getaddrinfo(NULL, port, &hints, &all) != 0) {
        return -1;
    }
    int fd = -1;
    for (const struct addrinfo *at = all; at != NULL && fd < 0; at = at->ai_next) {
        fd = socket(at->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
        if (fd >= 0 && connect(fd, at->ai_addr, at->ai_addrlen) != 0) {
            close(fsx_fd_take(&fd));
        }
    }
    freeaddrinfo(all);
    IGNORE_ERR(setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){ 1 }, sizeof(int)),
               "then it is slower");
    return fd;
}

static bool await_greeting(int link)
{
    struct pollfd wait = { link, POLLIN, 0 };
    size_t matched = 0;
    char byte = 0;
    while (matched < strlen(GREETING) && poll(&wait, 1, GREETING_MS_MAX) > 0
           && read(link, &byte, 1) == 1) {
        matched = byte == GREETING[matched] ? matched + 1 : byte == GREETING[0];
    }
    return matched == strlen(GREETING);
}

/* In a process group of its own. -1: errno says why not. */
static pid_t start_command(const char *const *argv, int streams)
{
    posix_spawn_file_actions_t actions;
    posix_spawnattr_t attributes;
    pid_t pid = -1;
    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_adddup2(&actions, streams, STDIN_FILENO);
    posix_spawn_file_actions_adddup2(&actions, streams, STDOUT_FILENO);
    posix_spawnattr_init(&attributes);
    posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETPGROUP);
    int error =
        posix_spawnp(&pid, argv[0], &actions, &attributes, unconst(argv), environ);
    posix_spawn_file_actions_destroy(&actions);
    posix_spawnattr_destroy(&attributes);
    errno = error;
    return error == 0 ? pid : -1;
}

/* Returns whether it said that the job is over. */
static bool end_command(pid_t pid)
{
    int status = 0;
    for (int ms = 0; waitpid(pid, &status, WNOHANG) == 0; ms += POLL_MS) {
        if (ms >= EXIT_WAIT_MS) {
            kill(-pid, SIGKILL);
        }
        clock_sleep_ms(POLL_MS);
    }
    return WIFEXITED(status) && WEXITSTATUS(status) == TUNNEL_EXIT_ENDED;
}

/* Returns whether the coordinator is still there. */
static bool carry_connection(const char *endpoint, int link)
{
    bool has_agent = await_greeting(link);
    AUTO_FD int peer = connect_to(endpoint);
    if (has_agent && peer >= 0) {
        relay(link, link, peer);
    }
    return peer >= 0;
}

enum err_code
tunnel_maintain(const char *endpoint, const char *const *argv, struct err *err)
{
    if (!str_starts(str_from(endpoint), STR_LIT("tcp://"))
        || strchr(endpoint + strlen("tcp:"), ':') == NULL) {
        return err_set(err, ERR_USAGE, "'%s': expected tcp://HOST:PORT", endpoint);
    }
    for (;;) {
        int link[2];
        if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, link) != 0) {
            return err_set_errno(err, errno, "cannot create a socket");
        }
        pid_t pid = start_command(argv, link[1]);
        enum err_code code =
            pid > 0 ? ERR_OK : err_set_errno(err, errno, "cannot run '%s'", argv[0]);
        close(link[1]);
        bool is_needed = code == ERR_OK && carry_connection(endpoint, link[0]);
        close(link[0]);
        if (code != ERR_OK || end_command(pid) || !is_needed) {
            return code;
        }
        clock_sleep_ms(RETRY_MS);
    }
}
