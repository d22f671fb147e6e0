/* SPDX-License-Identifier: Apache-2.0 */
/* spec_warnings.h – what a good sweep file says but probably does not mean. Only
 * people's files are asked: a stored sweep means what it always has. */
#ifndef CORE_SPEC_SPEC_WARNINGS_H
#define CORE_SPEC_SPEC_WARNINGS_H

#include <stddef.h>

#include "core/spec/spec_read.h"

struct spec_warnings {
    struct spec_faults slips; /* nobody means this: comments and typographic quotes */
    struct spec_faults hints; /* somebody may: $HOME, ~, 007 */
};

/* The text is one that sweep_spec_parse takes. */
void spec_find_warnings(const char *text,
                        size_t len,
                        const char *source,
                        struct spec_warnings *out);

#endif
