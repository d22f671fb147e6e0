/* SPDX-License-Identifier: Apache-2.0 */
/* point_numbers.h – normalises the numbers of a table of points, column by column. */
#ifndef CLIENT_POINTS_POINT_NUMBERS_H
#define CLIENT_POINTS_POINT_NUMBERS_H

#include "client/points/points_file.h"

/* Rewrites the file's numbers with decimal points and no thousands separators, and
 * removes the cells that --na names. `used` has the columns that matter, with their
 * `struct param` or NULL. ERR_INVALID, with the line: a number in one of them is
 * ambiguous or contradicts its column. */
enum err_code point_numbers_convert(const struct points_file *file,
                                    const struct map_str *used,
                                    struct err *err) MUST_USE;

#endif
