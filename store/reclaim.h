/* SPDX-License-Identifier: Apache-2.0 */
/* reclaim.h – returns the space of removed runs to the file system. */
#ifndef STORE_RECLAIM_H
#define STORE_RECLAIM_H

#include "store/store.h"

/* Call after the removal's commit. An error means that the store is unusable; lesser
 * ones are the outcome of a removal that only `reclaims`. */
enum err_code
reclaim_after(struct store *store, struct removal *removal, struct err *err);

#endif
