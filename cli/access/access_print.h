/* SPDX-License-Identifier: Apache-2.0 */
/* access_print.h – prints the responses of the endpoints below access/. */
#ifndef CLI_ACCESS_ACCESS_PRINT_H
#define CLI_ACCESS_ACCESS_PRINT_H

#include "cli/term/term.h"
#include "core/tracking/endpoint.h"

/* `done` describes a change, such as "removed", and is NULL for a list. May modify the
 * response. Returns the exit status. */
int access_print(enum endpoint_id id,
                 const char *done,
                 json_t *response,
                 enum output_format format);

#endif
