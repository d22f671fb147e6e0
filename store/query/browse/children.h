/* SPDX-License-Identifier: Apache-2.0 */
/* children.h – summarizes the children of the rows on a page. */
#ifndef STORE_QUERY_BROWSE_CHILDREN_H
#define STORE_QUERY_BROWSE_CHILDREN_H

#include "store/query/browse/selection.h"

/* A run on the page. */
struct tree_row {
    uint64_t run;
    enum run_kind kind;
    bool deleted;
    json_t *json; /* borrowed */
};

/* Adds `children` to each row, and `best` where one of them has a result. */
void children_summarize(struct store_reader *reader,
                        const struct selection *selection,
                        const struct tree_row *rows,
                        size_t len);

#endif
