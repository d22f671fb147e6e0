/* SPDX-License-Identifier: Apache-2.0 */
/* dense_avx2.c – the AVX2 variant of dense.h. CMakeLists.txt sets its compiler flags.
 */
#define DENSE_NAME  "avx2"
#define DENSE_OPS   dense_avx2
#define DENSE_BYTES 32

#include "samplers/gp/internal.h"

#include "samplers/gp/dense_body.inc"
