/* SPDX-License-Identifier: Apache-2.0 */
/* option_readers.h – reads the options for the objective and for HTTP. */
#ifndef CLI_IO_OPTION_READERS_H
#define CLI_IO_OPTION_READERS_H

#include "base/base.h"
#include "base/json.h"
#include "http/http.h"

struct look;
struct opts;

/* ---- http_token.c: reads --http-token-file, --http-prefix and a proxy's options. */

/* *out is owned, and stays NULL if the option is not given. */
enum err_code http_token_read(const struct opts *opts, char **out, struct err *err);

/* "/lab" of "lab", "/lab" or "/lab/". *out is owned, and stays NULL without one. */
enum err_code http_prefix_read(const struct opts *opts, char **out, struct err *err);

struct http_proxy;

/* The options of a single sign-on proxy. *out borrows from opts and from *secret_out,
 * which is owned and stays NULL without a proxy. */
enum err_code http_proxy_read(const struct opts *opts,
                              struct http_proxy *out,
                              char **secret_out,
                              struct err *err);

/* ---- objective.c: --metric and --goal of the commands that analyse a sweep, a parent
 * run or an experiment. */

/* The arguments `sweep`, `metric` and `goal` of a query. New reference. */
json_t *objective_args(const struct opts *opts, const char *ref) MUST_USE;

/* The parts of the objective that a command's result depends on, and that it prints. */
enum objective_use {
    OBJECTIVE_VALUES,    /* the metric */
    OBJECTIVE_RANKING,   /* the metric and the goal */
    OBJECTIVE_PARAMETERS /* the metric and the inferred parameters */
};

/* Prints on standard error what was guessed or left out, and remembers --metric and
 * --goal in a parent run or experiment. Returns the response of the query `subject`;
 * NULL for a sweep without these options, and after an error, which the command's own
 * query will report. New reference. */
json_t *objective_announce(const struct opts *opts,
                           struct look *look,
                           const char *ref,
                           enum objective_use use) MUST_USE;
/* Prints the best mean on standard error, if the best trial is one seed or fold, and
 * returns whether it is. */
bool objective_say_best_mean(struct look *look, const char *ref);

/* Whether that response is about a parent run or an experiment. */
bool objective_is_of_logged_runs(const json_t *subject);

/* ---- tls_options.c: reads --http-cert and --http-key. */

/* Borrows from `opts`. ERR_USAGE: only one of the two is given. */
enum err_code
tls_options_read(const struct opts *opts, struct http_tls_config *out, struct err *err);

/* "https" or "http". */
const char *tls_options_scheme(const struct opts *opts);

/* ---- table_request.c: what `table`, `plot` and `report` are asked to compare. */

struct table_request {
    char *ref;
    json_t *options; /* arguments of a query */
};

/* A sweep file as `ref` stands for its sweep, with its `table` section as it is now. */
enum err_code table_request_read(const struct opts *opts,
                                 const char *ref,
                                 struct table_request *out,
                                 struct err *err);
void table_request_fini(struct table_request *request);
#define AUTO_TABLE_REQUEST CLEANUP(table_request_fini)

#endif
