/* SPDX-License-Identifier: Apache-2.0 */
/* model_origin.c – MLflow stamps every save, so equal models can differ in bytes. */
#include "core/model_origin.h"

#include <string.h>

bool model_is_same(struct model_origin a, struct model_origin b)
{
    return (a.files[0] != '\0' && strcmp(a.files, b.files) == 0)
           || (a.step_key[0] != '\0' && strcmp(a.step_key, b.step_key) == 0);
}
