/* SPDX-License-Identifier: Apache-2.0 */
/* dense_plain.c – the portable variant of dense.h. */
#define DENSE_NAME  "plain"
#define DENSE_OPS   dense_plain
#define DENSE_BYTES 16

#include "samplers/gp/internal.h"

#include "samplers/gp/dense_body.inc"
