/* SPDX-License-Identifier: Apache-2.0 */
/* addresses.h – the addresses at which other machines reach a coordinator. */
#ifndef PROTO_ADDRESSES_H
#define PROTO_ADDRESSES_H

#include "base/base.h"

/* "HOST,HOST:PORT" for a token (proto/join_token.h), the likeliest first; owned.
 * endpoint: where the coordinator listens. address: "HOST" or "HOST:PORT" as others see
 * it; NULL: this machine's addresses and its name. ERR_INVALID: only this machine would
 * reach it, or `address` is none. */
enum err_code addresses_find(const char *endpoint,
                             const char *address,
                             char **out,
                             struct err *err) MUST_USE;

#endif
