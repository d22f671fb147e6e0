/* SPDX-License-Identifier: Apache-2.0 */
/* listen.c – from "HOST:PORT" to a listening socket.
 * Owns nothing. Knows addresses. Does not know HTTP.
 *
 * _GNU_SOURCE for the parts of an IPv6 address, on old systems. */
#define _GNU_SOURCE
#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/mem.h"
#include "base/num.h"
#include "base/sys/fsx.h"
#include "http/server_internal.h"

/* Connections that may wait to be accepted. */
#define BACKLOG 1024

/* "127.0.0.1:5000" or "[::1]:5000" to its parts. */
static enum err_code
address_split(const char *listen, char **host_out, char **port_out, struct err *err)
{
    const char *colon = strrchr(listen, ':');
    uint64_t port = 0;
    if (colon == NULL || colon == listen
        || num_parse_u64(str_from(colon + 1), &port) != ERR_OK || port > 65535) {
        return err_set(
            err, ERR_INVALID,
            "cannot listen on '%s': expected HOST:PORT, such as 127.0.0.1:5000",
            listen);
    }
    size_t len = (size_t)(colon - listen);
    bool bracketed = len > 2 && listen[0] == '[' && listen[len - 1] == ']';
    *host_out = bracketed ? mem_strndup(listen + 1, len - 2) : mem_strndup(listen, len);
    *port_out = mem_strdup(colon + 1);
    return ERR_OK;
}

static bool is_loopback(const struct sockaddr_storage *address)
{
    if (address->ss_family == AF_INET) {
        struct sockaddr_in in;
        memcpy(&in, address, sizeof in);
        return ntohl(in.sin_addr.s_addr) >> 24 == 127;
    }
    struct sockaddr_in6 in6;
    memcpy(&in6, address, sizeof in6);
    return IN6_IS_ADDR_LOOPBACK(&in6.sin6_addr);
}

/* Names the socket's real address. */
static enum err_code
address_of(int fd, char **address_out, bool *is_local_out, struct err *err)
{
    struct sockaddr_storage address = {};
    socklen_t len = sizeof address;
    char host[NI_MAXHOST];
    char port[NI_MAXSERV];
    if (getsockname(fd, (struct sockaddr *)&address, &len) != 0
        || getnameinfo((struct sockaddr *)&address, len, host, sizeof host, port,
                       sizeof port, NI_NUMERICHOST | NI_NUMERICSERV)
               != 0) {
        return err_set_errno(err, errno, "cannot get the address of a socket");
    }
    *address_out =
        mem_printf(address.ss_family == AF_INET6 ? "[%s]:%s" : "%s:%s", host, port);
    *is_local_out = is_loopback(&address);
    return ERR_OK;
}

static enum err_code
listen_on(const struct addrinfo *info, const char *name, int *fd_out, struct err *err)
{
    int on = 1;
    AUTO_FD int fd = socket(info->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK,
                            info->ai_protocol);
    if (fd < 0) {
        return err_set_errno(err, errno, "cannot create a socket");
    }
    IGNORE_ERR(setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on),
               "then a restart waits for old connections");
    if (bind(fd, info->ai_addr, info->ai_addrlen) != 0 || listen(fd, BACKLOG) != 0) {
        return errno == EADDRINUSE
                   ? err_set(
                       err, ERR_EXISTS,
                       "cannot listen on '%s': the port is in use; choose another one",
                       name)
                   : err_set_errno(err, errno, "cannot listen on '%s'", name);
    }
    *fd_out = fsx_fd_take(&fd);
    return ERR_OK;
}

enum err_code http_listen(const char *listen,
                          int *fd_out,
                          char **address_out,
                          bool *is_local_out,
                          struct err *err)
{
    char *AUTO_FREE host = NULL;
    char *AUTO_FREE port = NULL;
    enum err_code code = address_split(listen, &host, &port, err);
    if (code != ERR_OK) {
        return code;
    }
    struct addrinfo hints = { .ai_socktype = SOCK_STREAM, .ai_flags = AI_PASSIVE };
    struct addrinfo *list = NULL;
    int rc = getaddrinfo(host, port, &hints, &list);
    if (rc != 0) {
        return err_set(err, ERR_INVALID, "cannot listen on '%s': %s", listen,
                       gai_strerror(rc));
    }
    AUTO_FD int fd = -1;
    code = listen_on(list, listen, &fd, err);
    freeaddrinfo(list);
    if (code == ERR_OK) {
        code = address_of(fd, address_out, is_local_out, err);
    }
    if (code == ERR_OK) {
        *fd_out = fsx_fd_take(&fd);
    }
    return code;
}
