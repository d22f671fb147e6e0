/* SPDX-License-Identifier: Apache-2.0 */
/* spec_overrides.h – reads a sweep file with some of its keys overridden.
 *
 * The overrides are written into the text before anything else reads it, so that the
 * stored sweep, its agents and later commands all see one ordinary sweep file. */
#ifndef CLIENT_PROJECT_SPEC_OVERRIDES_H
#define CLIENT_PROJECT_SPEC_OVERRIDES_H

#include <stddef.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/warn.h"
#include "client/project/spec_file.h"

struct spec_overrides {
    const char *const *items; /* KEY=VALUE, applied in order; see spec_text_set */
    size_t len;
    warn_fn *warn;
};

/* Applies one KEY=VALUE to the text of a sweep or workflow file; *text is owned.
 * inputs.NAME=PATH must name an existing input, and keeps its `package`. */
enum err_code
spec_override_apply(char **text, const char *item, struct err *err) MUST_USE;

/* As spec_file_read. If an override makes the file invalid, the error names that
 * override instead of a line. The file on disk is not written. */
enum err_code spec_file_read_with(const char *path,
                                  const struct spec_overrides *overrides,
                                  struct spec_file *out,
                                  struct err *err) MUST_USE;

#endif
