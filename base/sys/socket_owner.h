/* SPDX-License-Identifier: Apache-2.0 */
/* socket_owner.h – finds the local user who owns the other end of a TCP connection.
 * Thread-safe; takes about 10 us. */
#ifndef BASE_SYS_SOCKET_OWNER_H
#define BASE_SYS_SOCKET_OWNER_H

#include "base/compiler.h"
#include "base/err.h"

#include <sys/types.h>

struct sockaddr;

/* `peer` comes from getpeername, `here` from getsockname. ERR_NOTFOUND: the peer's
 * socket is already closed, or on another machine. */
enum err_code
socket_owner(const struct sockaddr *peer, const struct sockaddr *here, uid_t *uid_out);
/* The same for an accepted connection. */
enum err_code socket_owner_of_fd(int fd, uid_t *uid_out);
/* Whether that user may do here what this process may: it is the same one, or root. */
bool socket_owner_is_trusted(uid_t uid);

#endif
