/* SPDX-License-Identifier: Apache-2.0 */
/* matrix_join.h – writes a file with `matrix` that expands to given files. Pure. */
#ifndef CORE_SPEC_MATRIX_JOIN_H
#define CORE_SPEC_MATRIX_JOIN_H

#include "base/err.h"
#include "base/json.h"

/* `keys` is TAG_MATRIX. `cells` is not empty, and each has its file in "text" and its
 * TAG_CELL in "cell". Differences between the files become overrides of the labels.
 * Combinations that `cells` lacks are not forbidden. */
enum err_code matrix_join(const json_t *keys,
                          const json_t *cells,
                          struct strbuf *out,
                          struct err *err);

#endif
