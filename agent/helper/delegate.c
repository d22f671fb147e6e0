/* SPDX-License-Identifier: Apache-2.0 */
/* delegate.c – relays the output and the exit status of a delegated trial. */
#include "agent/helper/delegate.h"

#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#define STREAMS    2
#define PIPE_BYTES 65536
/* When the server dies, its sweep is interrupted. Exiting first would fail the trial.
 */
#define INTERRUPT_WAIT_S 30

struct streams {
    int pipes[STREAMS];
    int copies[STREAMS]; /* -1: none */
};

/* Returns the connection, or -1. */
static int ask_server(const char *link, struct streams *out)
{
    struct sockaddr_un address = { .sun_family = AF_UNIX };
    alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof *out)] = {};
    struct msghdr message = { .msg_control = control,
                              .msg_controllen = sizeof control };
    int server = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
    if (server < 0 || readlink(link, address.sun_path, sizeof address.sun_path - 1) < 0
        || connect(server, (struct sockaddr *)&address, sizeof address) != 0
        || recvmsg(server, &message, 0) < 0) {
        return -1;
    }
    struct cmsghdr *header = CMSG_FIRSTHDR(&message);
    if (header == NULL) {
        return -1;
    }
    memcpy(out, CMSG_DATA(header), header->cmsg_len - CMSG_LEN(0));
    return server;
}

static void write_all(int fd, const char *data, ssize_t len)
{
    for (ssize_t done = 0; len > 0 && (done = write(fd, data, (size_t)len)) > 0;) {
        data += done;
        len -= done;
    }
}

/* The server is polled first, so all that it wrote before its status is seen. */
static void relay_output(int server, const struct streams *streams)
{
    static char data[PIPE_BYTES];
    struct pollfd all[] = { { server, POLLIN, 0 },
                            { streams->pipes[0], POLLIN, 0 },
                            { streams->pipes[1], POLLIN, 0 } };
    while (all[0].revents == 0 && poll(all, 1 + STREAMS, -1) > 0) {
        for (int i = 0; i < STREAMS; i++) {
            ssize_t len = all[1 + i].revents != 0
                              ? read(streams->pipes[i], data, sizeof data)
                              : -1;
            all[1 + i].fd = len == 0 ? -1 : all[1 + i].fd;
            write_all(STDOUT_FILENO + i, data, len);
            write_all(streams->copies[i], data, len);
        }
    }
}

int delegate_main(const char *link, char **command)
{
    struct streams streams = { { -1, -1 }, { -1, -1 } };
    char text[16] = "";
    int server = ask_server(link, &streams);
    if (server < 0) {
        execvp(command[0], command);
        perror(command[0]);
        return 127;
    }
    (void)signal(SIGPIPE, SIG_IGN);
    relay_output(server, &streams);
    if (recv(server, text, sizeof text - 1, 0) <= 0) {
        (void)poll(NULL, 0, INTERRUPT_WAIT_S * 1000);
        return 1;
    }
    int status = (int)strtol(text, NULL, 10);
    if (status < 0) {
        (void)raise(-status);
    }
    return abs(status);
}
