/* SPDX-License-Identifier: Apache-2.0 */
/* tls_options.h – reads --http-cert and --http-key. */
#ifndef CLI_IO_TLS_OPTIONS_H
#define CLI_IO_TLS_OPTIONS_H

#include "cli/io/opt.h"
#include "http/tls.h"

/* Borrows from `opts`. ERR_USAGE: only one of the two is given. */
enum err_code tls_options_read(const struct opts *opts,
                               struct http_tls_config *out,
                               struct err *err) MUST_USE;

/* "https" or "http". */
const char *tls_options_scheme(const struct opts *opts);

#endif
