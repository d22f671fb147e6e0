/* SPDX-License-Identifier: Apache-2.0 */
/* titles.h – lines above a table that are no part of it. Pure. */
#ifndef SERVING_SCORE_TITLES_H
#define SERVING_SCORE_TITLES_H

#include "core/table/cell_reader.h"

/* `csv` stands where the header seems to be, and nobody knows the names in it. Moves on
 * to the first row that is as wide as those below, if that is another one. */
void titles_skip(struct cell_reader *csv);

#endif
