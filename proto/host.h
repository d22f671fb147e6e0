/* SPDX-License-Identifier: Apache-2.0 */
/* host.h – resolves host names in endpoints, because libzmq listens only on addresses
 * and interfaces, and connects to only one address family. */
#ifndef PROTO_HOST_H
#define PROTO_HOST_H

#include "base/base.h"

/* The host of a tcp:// endpoint if it is a name (mem_free), NULL if it is an address.
 */
char *host_name_of(const char *endpoint) MUST_USE;

/* The endpoint with the address of its host in place of a name; looks it up, which may
 * take seconds. Names of interfaces stay. ERR_INVALID: nobody can listen there, or only
 * this machine could connect though the name does not say so. */
enum err_code
host_listen_address(const char *endpoint, char **address_out, struct err *err) MUST_USE;

/* The endpoint to which other machines connect: one that listens on all addresses gets
 * this machine's name. Owned; NULL gives NULL. */
char *host_connect_address(const char *endpoint) MUST_USE;

#endif
