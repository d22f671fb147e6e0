/* SPDX-License-Identifier: Apache-2.0 */
/* common_values.h – one line with the values that all rows share: "batch = 64, gamma
 * = 1 in all 20". */
#ifndef CLI_TERM_COMMON_VALUES_H
#define CLI_TERM_COMMON_VALUES_H

#include <stddef.h>

#include "base/json.h"
#include "base/strbuf.h"
#include "cli/term/print.h"

struct common_values {
    size_t width;    /* of the screen; 0: there is none */
    const char *end; /* " in all 20"; borrowed */
    struct strbuf line;
    size_t left; /* values that did not fit */
};

void common_values_init(struct common_values *common, size_t width, const char *end);
void common_values_add(struct common_values *common,
                       const char *name,
                       const json_t *value,
                       enum output_kind kind);
/* Appends the line unless it is empty, and frees it. */
void common_values_end(struct common_values *common, struct strbuf *out);

#endif
