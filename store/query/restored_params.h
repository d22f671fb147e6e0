/* SPDX-License-Identifier: Apache-2.0 */
/* restored_params.h – finds parameters that a checkpoint has overridden. */
#ifndef STORE_QUERY_RESTORED_PARAMS_H
#define STORE_QUERY_RESTORED_PARAMS_H

#include "store/query/internal.h"

/* Of a population, or of a sweep that continues trials; `text` is its file. Owned, or
 * NULL. */
char *
restored_param_warning(struct store_reader *reader, uint64_t sweep, const char *text);

#endif
