/* SPDX-License-Identifier: Apache-2.0 */
/* browse.h – the queries behind the web page's table of runs. docs/reference/http.md
 * describes their arguments and responses. */
#ifndef STORE_QUERY_BROWSE_BROWSE_H
#define STORE_QUERY_BROWSE_BROWSE_H

#include "store/query/reader.h"

json_t *query_bulk_plan(struct store_reader *reader, struct json_reader *args);
json_t *query_experiments(struct store_reader *reader, struct json_reader *args);
json_t *query_groups(struct store_reader *reader, struct json_reader *args);
json_t *query_keys(struct store_reader *reader, struct json_reader *args);
json_t *query_tree(struct store_reader *reader, struct json_reader *args);

#endif
