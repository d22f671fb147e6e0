/* SPDX-License-Identifier: Apache-2.0 */
/* best_params.h – decides ties as the search that logged the runs did. scikit-learn's
 * autologging records its winner in the parent's parameters `best_NAME`. */
#ifndef STORE_QUERY_LOGGED_BEST_PARAMS_H
#define STORE_QUERY_LOGGED_BEST_PARAMS_H

#include "store/stmt.h"

/* The index of the first of these children that has the parent's best parameters; 0 if
 * none has. Errors are the connection's. */
size_t
best_params_find(struct db *db, uint64_t parent, const uint64_t *runs, size_t len);

#endif
