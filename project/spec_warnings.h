/* SPDX-License-Identifier: Apache-2.0 */
/* spec_warnings.h – says what a sweep file probably does not mean. */
#ifndef PROJECT_SPEC_WARNINGS_H
#define PROJECT_SPEC_WARNINGS_H

#include <stdbool.h>

#include "project/spec_file.h"

/* Each doubt is a line on stderr. strict: slips that nobody can mean are errors, of
 * which *err is the last; otherwise the sweep runs as it always has. */
enum err_code file_doubts(const struct spec_file *file,
                          const struct sweep_spec *spec,
                          bool strict,
                          struct err *err) MUST_USE;

/* One of these: a guess that adds a trial to a grid. */
void file_warn_guess_off_grid(const struct spec_file *file,
                              const struct sweep_spec *spec);

#endif
