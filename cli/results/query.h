/* SPDX-License-Identifier: Apache-2.0 */
/* query.h – helpers shared by `winnow importance` and `winnow failures`. */
#ifndef CLI_RESULTS_QUERY_H
#define CLI_RESULTS_QUERY_H

#include "base/json.h"
#include "cli/io/io.h"
#include "cli/io/output.h"

/* Maximum size of the output. */
#define RESULT_BYTES_MAX ((size_t)64 * 1024 * 1024)

/* The first argument, or "last". */
const char *results_sweep_arg(const struct opts *opts);

/* Reads --output, announces the objective, and queries the coordinator or the home.
 * Takes `args`. */
enum err_code results_query(const struct opts *opts,
                            const char *query,
                            json_t *args,
                            enum output_format *format_out,
                            json_t **response_out,
                            struct err *err);

#endif
