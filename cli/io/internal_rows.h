/* SPDX-License-Identifier: Apache-2.0 */
/* internal_rows.h – hides the sweeps of serve, score and check, and their runs. */
#ifndef CLI_IO_INTERNAL_ROWS_H
#define CLI_IO_INTERNAL_ROWS_H

#include <stddef.h>

#include "base/json.h"

/* Removes the rows that are marked `internal`, except the sweep with the id `shown`,
 * which may be NULL. Returns the number removed. */
size_t internal_rows_hide(json_t *rows, const char *shown);

/* Prints on stderr how to see the rows, unless `hidden` is 0. */
void internal_rows_hint(size_t hidden);

#endif
