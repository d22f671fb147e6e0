/* SPDX-License-Identifier: Apache-2.0 */
/* spec_warnings.h – warnings about a valid sweep file. Only newly submitted files
 * are checked, so stored sweeps keep their meaning. */
#ifndef CORE_SPEC_SPEC_WARNINGS_H
#define CORE_SPEC_SPEC_WARNINGS_H

#include "base/base.h"
#include "core/spec/spec_read.h"

struct spec_warnings {
    struct spec_faults slips; /* certainly unintended: comments, typographic quotes */
    struct spec_faults hints; /* possibly intended: $HOME, ~, 007 */
};

/* The text must be valid for sweep_spec_parse. */
void spec_find_warnings(const char *text,
                        size_t len,
                        const char *source,
                        struct spec_warnings *out);

#endif
