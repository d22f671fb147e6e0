/* SPDX-License-Identifier: Apache-2.0 */
/* spec_warnings.h – warnings about a sweep file that is valid but probably wrong. */
#ifndef CLIENT_PROJECT_SPEC_WARNINGS_H
#define CLIENT_PROJECT_SPEC_WARNINGS_H

#include <stdbool.h>

#include "client/project/spec_file.h"

/* Passes each warning to `warn`. With `strict`, certain mistakes are errors, and *err
 * is the last of them. */
enum err_code spec_file_warn(const struct spec_file *file,
                             const struct sweep_spec *spec,
                             bool strict,
                             warn_fn *warn,
                             struct err *err) MUST_USE;

/* Only the warning about a guess that adds a trial to a grid. */
void spec_file_warn_guess_off_grid(const struct spec_file *file,
                                   const struct sweep_spec *spec,
                                   warn_fn *warn);

/* Whether the parameter can reach the program, which has a command. */
bool spec_file_passes_param(const struct spec_file *file,
                            const struct sweep_spec *spec,
                            const char *name);

#endif
