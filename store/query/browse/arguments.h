/* SPDX-License-Identifier: Apache-2.0 */
/* arguments.h – reads the arguments that the browsing queries share. In a query string,
 * all of them are strings. */
#ifndef STORE_QUERY_BROWSE_ARGUMENTS_H
#define STORE_QUERY_BROWSE_ARGUMENTS_H

#include "core/tracking/filter.h"
#include "store/query/query.h"

/* true, false, 1 or 0, also as a string. Default: false. */
bool browse_read_flag(struct json_reader *args, const char *name);

/* `offset`, and `limit` with its default and maximum. */
struct page browse_read_page(struct json_reader *args);

/* `group_by`; its name is owned, and NULL without the argument. */
struct filter_key browse_read_group_key(struct json_reader *args);

/* The number by which a value of that key is grouped, so that 0.001 and 1e-3 are one
 * group; NaN if it is grouped by its text, or is NULL. */
double browse_group_number(const struct filter_key *key, const char *text);

struct browse_columns {
    bool given;
    VEC(struct filter_key) keys;
};

/* `columns`: an array of keys, or its JSON text. */
struct browse_columns browse_read_columns(struct json_reader *args);
void browse_columns_fini(struct browse_columns *columns);
#define AUTO_BROWSE_COLUMNS CLEANUP(browse_columns_fini)

/* "metrics", "params" or "tags". */
const char *browse_entity_name(enum filter_entity entity);

#endif
