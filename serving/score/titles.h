/* SPDX-License-Identifier: Apache-2.0 */
/* titles.h – skips title lines above a table. Pure. */
#ifndef SERVING_SCORE_TITLES_H
#define SERVING_SCORE_TITLES_H

#include "core/table/cell_reader.h"

/* For a header that has no known names: moves from the presumed header to the first row
 * that is as wide as those below it. */
void titles_skip(struct cell_reader *csv);

#endif
