/* SPDX-License-Identifier: Apache-2.0 */
/* common_values.h – what is the same everywhere, in one line: "batch = 64, gamma = 1 in
 * all 20".
 */
#ifndef CLI_TERM_COMMON_VALUES_H
#define CLI_TERM_COMMON_VALUES_H

#include <stddef.h>

#include "base/json.h"
#include "base/strbuf.h"
#include "cli/io/output.h"

struct note {
    size_t width;    /* of the screen; 0: there is none */
    const char *end; /* " in all 20"; borrowed */
    struct strbuf line;
    size_t left; /* what had no room, of which only the number is told */
};

void note_init(struct note *note, size_t width, const char *end);
void note_add(struct note *note,
              const char *name,
              const json_t *value,
              enum output_kind kind);
/* Appends the line unless there is nothing to say, and frees it. */
void note_end(struct note *note, struct strbuf *out);

#endif
