/* SPDX-License-Identifier: Apache-2.0 */
/* search_outline.h – the trial counts and the space of a search, for comparisons. */
#ifndef CLIENT_REPORTS_SEARCH_OUTLINE_H
#define CLIENT_REPORTS_SEARCH_OUTLINE_H

#include "base/base.h"
#include "base/json.h"

struct look;

/* Adds `trials` ({"trials.finished": 8, …}) and `space` ({"space.lr": "0.1 to 1", …})
 * to `object`. `summary` is the response of that query. */
enum err_code search_outline_put(struct look *look,
                                 const json_t *summary,
                                 json_t *object,
                                 struct err *err);

#endif
