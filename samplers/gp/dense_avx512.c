/* SPDX-License-Identifier: Apache-2.0 */
/* dense_avx512.c – the AVX-512 variant of dense.h. CMakeLists.txt sets its compiler
 * flags. */
#define DENSE_NAME  "avx512"
#define DENSE_OPS   dense_avx512
#define DENSE_BYTES 64

#include "samplers/gp/internal.h"

#include "samplers/gp/dense_body.inc"
