/* SPDX-License-Identifier: Apache-2.0 */
/* http_token.h – reads the token in --http-token-file. */
#ifndef CLI_IO_HTTP_TOKEN_H
#define CLI_IO_HTTP_TOKEN_H

#include "base/compiler.h"
#include "base/err.h"
#include "cli/io/opt.h"

/* The token in it (mem_free); *out stays NULL when none is asked for. */
enum err_code
http_token_read(const struct opts *opts, char **out, struct err *err) MUST_USE;

struct http_proxy;

/* The options of a single sign-on proxy. *out borrows from opts and from *secret_out,
 * which is owned and stays NULL without a proxy. */
enum err_code http_proxy_read(const struct opts *opts,
                              struct http_proxy *out,
                              char **secret_out,
                              struct err *err) MUST_USE;

#endif
