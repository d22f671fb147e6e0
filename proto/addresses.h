/* SPDX-License-Identifier: Apache-2.0 */
/* addresses.h – a coordinator's host names and addresses. */
#ifndef PROTO_ADDRESSES_H
#define PROTO_ADDRESSES_H

#include <stdio.h>

#include "base/base.h"

/* ---- addresses.c: the addresses at which other machines reach a coordinator. */

/* "HOST,HOST:PORT" for a token (proto/join_token.c), the likeliest first; owned.
 * endpoint: where the coordinator listens. address: "HOST" or "HOST:PORT" as others see
 * it; NULL: this machine's addresses and its name. ERR_INVALID: only this machine would
 * reach it, or `address` is none. */
enum err_code
addresses_find(const char *endpoint, const char *address, char **out, struct err *err);

/* ---- host.c: resolves host names in endpoints, because libzmq listens only on
 * addresses and interfaces, and connects to only one address family. */

/* The host name of a tcp:// endpoint (mem_free); NULL if the host is an address. */
char *host_name_of(const char *endpoint) MUST_USE;

/* Resolves the endpoint's host name to an address, which may take seconds. Interface
 * names are kept. ERR_INVALID: the address cannot be listened on, or the name
 * unexpectedly resolves to one that only this machine can reach. */
enum err_code
host_listen_address(const char *endpoint, char **address_out, struct err *err);

/* The endpoint to which other machines connect: a wildcard address is replaced by this
 * machine's name. Owned; returns NULL for NULL. */
char *host_connect_address(const char *endpoint) MUST_USE;

#endif
