/* SPDX-License-Identifier: Apache-2.0 */
/* best_params.c – compares children with their parent's `best_NAME` parameters. */
#include "store/query/logged/logged.h"

#include <string.h>

#include "base/json.h"

#define PREFIX "best_"

/* The values by NAME; new reference. */
static json_t *read_best_params(struct db *db, uint64_t parent)
{
    json_t *params = json_object();
    struct stmt *row = stmt_of(db, SQL_PARAMS_OF, parent);
    while (stmt_next(row)) {
        struct str name = str_from(col_text(row, 0));
        if (str_starts(name, STR_LIT(PREFIX)) && str_is_utf8(name)) {
            json_put(params, name.ptr + strlen(PREFIX), json_utf8(col_text(row, 2)));
        }
    }
    return params;
}

/* Names that the run lacks, such as that of `best_score`, are no parameters. */
static bool has_params(struct db *db, uint64_t run, const json_t *params)
{
    size_t equal = 0;
    size_t different = 0;
    struct stmt *row = stmt_of(db, SQL_PARAMS_OF, run);
    while (stmt_next(row)) {
        const char *best = json_string_value(json_object_get(params, col_text(row, 0)));
        if (best != NULL && strcmp(best, col_text(row, 2)) == 0) {
            equal++;
        } else if (best != NULL) {
            different++;
        }
    }
    return equal > 0 && different == 0;
}

size_t
best_params_find(struct db *db, uint64_t parent, const uint64_t *runs, size_t len)
{
    AUTO_JSON json_t *params = len > 1 ? read_best_params(db, parent) : NULL;
    for (size_t i = 0; i < len && json_object_size(params) > 0; i++) {
        if (has_params(db, runs[i], params)) {
            return i;
        }
    }
    return 0;
}
