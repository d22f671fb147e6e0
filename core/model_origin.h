/* SPDX-License-Identifier: Apache-2.0 */
/* model_origin.h – whether two versions are the same model. Pure. */
#ifndef CORE_MODEL_ORIGIN_H
#define CORE_MODEL_ORIGIN_H

#include "base/base.h"

/* Borrowed; empty if unknown. */
struct model_origin {
    const char *files;    /* their digest */
    const char *step_key; /* of the cacheable step that made it */
};

bool model_is_same(struct model_origin a, struct model_origin b);

#endif
