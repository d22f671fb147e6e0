/* SPDX-License-Identifier: Apache-2.0 */
/* query.h – what the verbs share that tell what a sweep found. */
#ifndef CLI_RESULTS_QUERY_H
#define CLI_RESULTS_QUERY_H

#include "base/json.h"
#include "cli/io/opt.h"
#include "cli/io/output.h"

/* Text of one answer. */
#define ANSWER_BYTES_MAX ((size_t)64 * 1024 * 1024)

/* The sweep that is meant: the first argument, or the newest. */
const char *answers_sweep(const struct opts *opts);

/* Reads --output, asks whoever holds the place, or the home itself; takes args. */
enum err_code answers_ask(const struct opts *opts,
                          const char *verb,
                          json_t *args,
                          enum output_format *format_out,
                          json_t **answer_out,
                          struct err *err) MUST_USE;

#endif
