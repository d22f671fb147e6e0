/* SPDX-License-Identifier: Apache-2.0 */
/* model_add.h – adds a version to a registered model. */
#ifndef SERVING_REGISTRY_MODEL_ADD_H
#define SERVING_REGISTRY_MODEL_ADD_H

#include <stdint.h>

#include "client/connection/where.h"

struct model_add {
    const struct where *where; /* its `warn` must be set */
    struct look *look;         /* opened on `where` */
    const char *name;          /* of the model, which is created if needed */
    const char *from;        /* a run, a local path, or an address such as runs:/… */
    const char *path;        /* of an artifact of the run; NULL: its only model */
    const char *description; /* may be NULL */
};

enum err_code model_add_version(const struct model_add *add,
                                int64_t *version_out,
                                struct err *err) MUST_USE;

#endif
