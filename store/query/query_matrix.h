/* SPDX-License-Identifier: Apache-2.0 */
/* query_matrix.h – what queries read of a matrix. JSON results are new references. */
#ifndef STORE_QUERY_QUERY_MATRIX_H
#define STORE_QUERY_QUERY_MATRIX_H

#include "store/matrix.h"
#include "store/query/query.h"

/* In the order of the file; NULL: the run is no matrix. */
json_t *matrix_keys(struct db *db, uint64_t run) MUST_USE;
/* Like sweep_summary, over the current cells. */
json_t *matrix_summary(struct store_reader *reader, uint64_t run) MUST_USE;
/* VALUE_STR, unless a number or boolean would be printed as this text. */
enum value_kind cell_value_kind(const char *text);
/* For queries about a single sweep: fails with the names of cells if `ref` is a matrix.
 */
void matrix_refuse(struct db *db, const struct ref *ref);

/* ---- ref.c ---- */

struct ref ref_load(struct store_reader *reader, uint64_t run);
/* The run of the matrix that `text` names; 0: it names something else. */
uint64_t ref_find_matrix(struct store_reader *reader, const char *text);

#endif
