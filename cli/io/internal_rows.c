/* SPDX-License-Identifier: Apache-2.0 */
/* internal_rows.c – hides the rows of winnow's own sweeps. */
#include "cli/io/listing.h"

#include "base/json_reader.h"
#include "cli/io/output.h"

size_t internal_rows_hide(json_t *rows, const char *shown)
{
    size_t len = json_array_size(rows);
    for (size_t i = len; i > 0; i--) {
        const json_t *row = json_array_get(rows, i - 1);
        if (json_flag(row, "internal")
            && (shown == NULL || strcmp(json_text(row, "id"), shown) != 0)) {
            IGNORE_ERR(json_array_remove(rows, i - 1), "the index is valid");
        }
    }
    return len - json_array_size(rows);
}

void internal_rows_hint(size_t hidden)
{
    if (hidden > 0) {
        output_say(
            "the sweeps of serve, score and check are hidden; --internal shows them");
    }
}
