/* SPDX-License-Identifier: Apache-2.0 */
/* socket_owner.c – looks up a connection with sock_diag(7).
 *
 * Kernels without it list all connections in /proc/net/tcp and tcp6, which takes
 * milliseconds if the table is large. A closed socket shows uid 0 and no inode, and
 * must not be taken for root's. */
#include "base/sys/socket_owner.h"

#include <inttypes.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/base.h"
#include "base/sys/fsx.h"

/* One end, IPv4 as ::ffff:a.b.c.d: a client's socket may be of either family. */
struct end {
    uint32_t address[4]; /* network order */
    uint16_t port;       /* network order */
};

static bool end_from(const struct sockaddr *address, struct end *out)
{
    struct end end = { .address = { 0, 0, htonl(0xffff), 0 } };
    if (address->sa_family == AF_INET) {
        struct sockaddr_in in;
        memcpy(&in, address, sizeof in);
        end.address[3] = in.sin_addr.s_addr;
        end.port = in.sin_port;
    } else if (address->sa_family == AF_INET6) {
        struct sockaddr_in6 in6;
        memcpy(&in6, address, sizeof in6);
        memcpy(end.address, &in6.sin6_addr, sizeof end.address);
        end.port = in6.sin6_port;
    } else {
        return false;
    }
    *out = end;
    return true;
}

/* ---- one connection, by sock_diag ---- */

static bool diag_ask(int fd, const struct end *peer, const struct end *here)
{
    struct {
        struct nlmsghdr head;
        struct inet_diag_req_v2 body;
    } request = {
        .head = { .nlmsg_len = sizeof request,
                  .nlmsg_type = SOCK_DIAG_BY_FAMILY,
                  .nlmsg_flags = NLM_F_REQUEST },
        .body = { .sdiag_family = AF_INET6,
                  .sdiag_protocol = IPPROTO_TCP,
                  .idiag_states = UINT32_MAX,
                  .id = { .idiag_sport = peer->port,
                          .idiag_dport = here->port,
                          .idiag_cookie = { INET_DIAG_NOCOOKIE,
                                            INET_DIAG_NOCOOKIE } } },
    };
    memcpy(request.body.id.idiag_src, peer->address, sizeof peer->address);
    memcpy(request.body.id.idiag_dst, here->address, sizeof here->address);
    return send(fd, &request, sizeof request, 0) == (ssize_t)sizeof request;
}

static enum err_code
diag_owner(const struct end *peer, const struct end *here, uid_t *uid_out)
{
    struct {
        struct nlmsghdr head;
        struct inet_diag_msg found;
        char attributes[1024]; /* cut if longer */
    } answer;
    AUTO_FD int fd = socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);
    if (fd < 0 || !diag_ask(fd, peer, here)) {
        return ERR_UNSUPPORTED;
    }
    ssize_t n = recv(fd, &answer, sizeof answer, 0);
    if (n < (ssize_t)(sizeof answer.head + sizeof answer.found)
        || answer.head.nlmsg_type != SOCK_DIAG_BY_FAMILY) {
        return ERR_UNSUPPORTED; /* "none" and "not built in" are the same answer */
    }
    if (answer.found.idiag_inode == 0) {
        return ERR_NOTFOUND;
    }
    *uid_out = answer.found.idiag_uid;
    return ERR_OK;
}

/* ---- all connections, from /proc ---- */

/* As the files have it: "0100007F:1F90", words in the host's order. */
static void end_add(const struct end *end, bool v6, struct strbuf *out)
{
    for (size_t i = v6 ? 0 : 3; i < 4; i++) {
        strbuf_addf(out, "%08" PRIX32, end->address[i]);
    }
    strbuf_addf(out, ":%04X", (unsigned)ntohs(end->port));
}

/* The numeric field at index `wanted` of `rest`; runs of spaces separate fields. */
static uint64_t field(struct str rest, unsigned wanted)
{
    struct str word = {};
    uint64_t number = 0;
    while (str_split_next(&rest, ' ', &word)) {
        if (word.len > 0 && wanted-- == 0) {
            return num_parse_u64(str_trim(word), &number) == ERR_OK ? number : 0;
        }
    }
    return 0;
}

/* Behind the addresses: state, queues, timer, retransmits, uid, timeout, inode. */
#define FIELD_UID   4
#define FIELD_INODE 6

static enum err_code
listed_owner(bool v6, const struct end *peer, const struct end *here, uid_t *uid_out)
{
    AUTO_STRBUF struct strbuf wanted = STRBUF_INIT(128);
    end_add(peer, v6, &wanted);
    strbuf_addc(&wanted, ' ');
    end_add(here, v6, &wanted);
    FILE *file = fopen(v6 ? "/proc/net/tcp6" : "/proc/net/tcp", "re");
    enum err_code code = ERR_NOTFOUND;
    char line[512];
    while (file != NULL && code != ERR_OK && fgets(line, sizeof line, file) != NULL) {
        const char *found = strstr(line, strbuf_cstr(&wanted));
        struct str rest = str_from(found != NULL ? found + wanted.len : "");
        if (field(rest, FIELD_INODE) != 0) {
            *uid_out = (uid_t)field(rest, FIELD_UID);
            code = ERR_OK;
        }
    }
    if (file != NULL) {
        IGNORE_ERR(fclose(file), "it was only read");
    }
    return code;
}

/* ---- either ---- */

enum err_code
socket_owner(const struct sockaddr *peer, const struct sockaddr *here, uid_t *uid_out)
{
    struct end ends[2];
    if (!end_from(peer, &ends[0]) || !end_from(here, &ends[1])) {
        return ERR_NOTFOUND;
    }
    uid_t ours = 0;
    enum err_code code = diag_owner(&ends[0], &ends[1], uid_out);
    if (code == ERR_UNSUPPORTED && diag_owner(&ends[1], &ends[0], &ours) == ERR_OK) {
        return ERR_NOTFOUND; /* our own end was found, so there is no other */
    }
    if (code == ERR_UNSUPPORTED) {
        code = listed_owner(false, &ends[0], &ends[1], uid_out);
        if (code == ERR_NOTFOUND) {
            code = listed_owner(true, &ends[0], &ends[1], uid_out);
        }
    }
    return code;
}

enum err_code socket_owner_of_fd(int fd, uid_t *uid_out)
{
    struct sockaddr_storage peer = {};
    struct sockaddr_storage here = {};
    socklen_t peer_len = sizeof peer;
    socklen_t here_len = sizeof here;
    if (getpeername(fd, (struct sockaddr *)&peer, &peer_len) != 0
        || getsockname(fd, (struct sockaddr *)&here, &here_len) != 0) {
        return ERR_NOTFOUND;
    }
    return socket_owner((struct sockaddr *)&peer, (struct sockaddr *)&here, uid_out);
}

bool socket_owner_is_trusted(uid_t uid)
{
    return uid == 0 || uid == geteuid();
}
