/* SPDX-License-Identifier: Apache-2.0 */
/* agree.h – whether two responses of a model are equivalent. Pure. */
#ifndef SERVING_ENGINE_AGREE_H
#define SERVING_ENGINE_AGREE_H

#include <stdbool.h>

#include "base/str.h"

/* Texts of JSON. Numbers may differ in their last digits: sums of many products do,
 * when a library computes them for more rows at once. */
bool responses_agree(struct str a, struct str b);

#endif
