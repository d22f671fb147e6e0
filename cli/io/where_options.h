/* SPDX-License-Identifier: Apache-2.0 */
/* where_options.h – finds the home or coordinator of a command from its options:
 * --connect, then WINNOW_CONNECT, then --home, WINNOW_HOME and ./.winnow. */
#ifndef CLI_IO_WHERE_OPTIONS_H
#define CLI_IO_WHERE_OPTIONS_H

#include "cli/io/opt.h"
#include "client/connection/where.h"

void where_resolve(const struct opts *opts, struct where *out);
/* As above for commands that only work on homes: --connect and its variable are not
 * read. */
void where_resolve_home(const struct opts *opts, struct where *out);

/* Appends the options, each with a space in front, that lead a later command there. */
void where_add_options(const struct where *where, struct strbuf *out);

/* The options that where_cache reads. */
#define CACHE_OPTIONS OPT_CACHE, OPT_CACHE_SIZE
/* --cache, made and absolute (mem_free; NULL: not given), and --cache-size (left alone
 * when not given). */
enum err_code where_cache(const struct opts *opts,
                          char **dir_out,
                          uint64_t *bytes_max,
                          struct err *err) MUST_USE;

/* A request that only a running coordinator can serve. `without` completes the error
 * message for the case that none is running. */
enum err_code where_ask_running(const struct opts *opts,
                                const char *verb,
                                const json_t *args,
                                const char *without,
                                json_t **out,
                                struct err *err) MUST_USE;

#endif
