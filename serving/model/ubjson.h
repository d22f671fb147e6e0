/* SPDX-License-Identifier: Apache-2.0 */
/* ubjson.h – reads the structure of a Universal Binary JSON document, as XGBoost writes
 * it. */
#ifndef SERVING_MODEL_UBJSON_H
#define SERVING_MODEL_UBJSON_H

#include <stdbool.h>

#include "base/str.h"
#include "base/strbuf.h"

/* Appends the document as JSON without its bulk: typed arrays become [] and
 * floating-point numbers null. False: it is malformed or truncated. */
bool ubjson_outline(struct str bytes, struct strbuf *out);

#endif
