/* SPDX-License-Identifier: Apache-2.0 */
/* repeated_params.c – finds the metrics of a run that only repeat one of its
 * parameters, as when a script prints its arguments. */
#include "store/query/query.h"

#include "analysis/checks/checks.h"

struct map_u64 repeated_params(struct db *db, uint64_t run)
{
    struct map_u64 keys = {};
    struct stmt *row = stmt_of(db, SQL_METRICS_LIKE_PARAMS, run);
    while (stmt_next(row)) {
        AUTO_STRBUF struct strbuf printed = STRBUF_INIT(NUM_TEXT_SIZE);
        value_print((struct value){ .kind = VALUE_FLOAT, .as.real = col_f64(row, 1) },
                    &printed);
        if (col_i64(row, 3) != 0
            || echo_match_value(strbuf_str(&printed), str_from(col_text(row, 2)))
                   == VALUE_MATCH_SAME) {
            map_u64_set(&keys, col_u64(row, 0), map_number(1));
        }
    }
    return keys;
}
