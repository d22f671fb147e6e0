/* SPDX-License-Identifier: Apache-2.0 */
/* cell_labels.h – the values of a matrix's cell as parameters of its trials. They are
 * read from TAG_CELL each time, because an edit may rename them. `cell` is the key of
 * any run; only a cell has labels. */
#ifndef STORE_QUERY_CELL_LABELS_H
#define STORE_QUERY_CELL_LABELS_H

#include "store/track/search.h"

/* Adds those that each trial lacks to its `params`, and lists their keys in `labels`.
 */
void cell_labels_put(struct db *db, uint64_t cell, json_t *trials);
/* Whether a parameter with this value meets the clause. */
bool cell_label_matches(struct db *db,
                        const char *label,
                        const struct filter_clause *clause);
/* For a search below the cell: replaces each clause about a label by its result. */
void cell_labels_apply(struct db *db, uint64_t cell, struct filter *filter);

#endif
