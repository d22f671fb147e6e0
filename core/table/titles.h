/* SPDX-License-Identifier: Apache-2.0 */
/* titles.h – skips title lines above a table. */
#ifndef CORE_TABLE_TITLES_H
#define CORE_TABLE_TITLES_H

#include "core/table/cell_reader.h"

/* For a header that has no known names: moves from the presumed header to the first row
 * that is as wide as those below it. delimiter: '\0' to try all. */
void titles_skip(struct cell_reader *csv, char delimiter);

#endif
