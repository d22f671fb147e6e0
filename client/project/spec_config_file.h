/* SPDX-License-Identifier: Apache-2.0 */
/* spec_config_file.h – a sweep file and the base file that its `config` names. */
#ifndef CLIENT_PROJECT_SPEC_CONFIG_FILE_H
#define CLIENT_PROJECT_SPEC_CONFIG_FILE_H

#include "client/project/spec_file.h"

/* Records the hash of the base file in file->text, so that a changed base file is a
 * changed sweep. Errors are left to spec_config_check. */
void spec_config_record_hash(struct spec_file *file);

/* Checks the parameters against the base file, if the sweep has one and its project is
 * on this machine. `warn` may be NULL, here and below. */
enum err_code spec_config_check(const struct spec_file *file,
                                const struct sweep_spec *spec,
                                warn_fn *warn,
                                struct err *err) MUST_USE;

/* The same for `winnow edit SWEEP FILE`. Errors in the sweep file itself are left to
 * the coordinator, which knows the sweep's rules. */
enum err_code spec_config_check_file(const struct spec_file *file,
                                     warn_fn *warn,
                                     struct err *err) MUST_USE;
/* … and for an edit of the stored text `before`. *text (owned) is the new one, and gets
 * the hash if it names another base file. */
enum err_code spec_config_check_edit(const char *before,
                                     char **text,
                                     const char *directory,
                                     warn_fn *warn,
                                     struct err *err) MUST_USE;

#endif
