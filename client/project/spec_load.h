/* SPDX-License-Identifier: Apache-2.0 */
/* spec_load.h – loads a sweep file with its base file and overrides, and warns about
 * it. */
#ifndef CLIENT_PROJECT_SPEC_LOAD_H
#define CLIENT_PROJECT_SPEC_LOAD_H

#include "base/base.h"
#include "client/project/spec_file.h"

/* ---- spec_config_file.c: a sweep file and the base file that its `config` names. */

/* Records the hash of the base file in file->text, so that a changed base file is a
 * changed sweep. Errors are left to spec_config_check. */
void spec_config_record_hash(struct spec_file *file);

/* Checks the parameters against the base file, if the sweep has one and its project is
 * on this machine. `warn` may be NULL, here and below. */
enum err_code spec_config_check(const struct spec_file *file,
                                const struct sweep_spec *spec,
                                warn_fn *warn,
                                struct err *err);

/* The same for `winnow edit SWEEP FILE`. Errors in the sweep file itself are left to
 * the coordinator, which knows the sweep's rules. */
enum err_code
spec_config_check_file(const struct spec_file *file, warn_fn *warn, struct err *err);
/* … and for an edit of the stored text `before`. *text (owned) is the new one, and gets
 * the hash if it names another base file. */
enum err_code spec_config_check_edit(const char *before,
                                     char **text,
                                     const char *directory,
                                     warn_fn *warn,
                                     struct err *err);

/* ---- spec_overrides.c: reads a sweep file with some of its keys overridden.
 *
 * The overrides are written into the text before anything else reads it, so that the
 * stored sweep, its agents and later commands all see one ordinary sweep file. */

struct spec_overrides {
    const char *const *items; /* KEY=VALUE, applied in order; see spec_text_set */
    size_t len;
    warn_fn *warn;
};

/* Applies one KEY=VALUE to the text of a sweep or workflow file; *text is owned.
 * inputs.NAME=PATH must name an existing input, and keeps its `package`. */
enum err_code spec_override_apply(char **text, const char *item, struct err *err);

/* As spec_file_read. If an override makes the file invalid, the error names that
 * override instead of a line. The file on disk is not written. */
enum err_code spec_file_read_with(const char *path,
                                  const struct spec_overrides *overrides,
                                  struct spec_file *out,
                                  struct err *err);

/* ---- spec_warnings.c: warnings about a sweep file that is valid but probably wrong.
 */

/* Passes each warning to `warn`. With `strict`, certain mistakes are errors, and *err
 * is the last of them. */
enum err_code spec_file_warn(const struct spec_file *file,
                             const struct sweep_spec *spec,
                             bool strict,
                             warn_fn *warn,
                             struct err *err);

/* Warns of a checkpoint that all trials would load, and of epochs that they would
 * repeat. Separate, because it is only for a sweep with trials to start. Those that ran
 * since `first_start_ms` (0: none) may have written it. */
void spec_file_warn_of_checkpoint(const struct spec_file *file,
                                  const struct sweep_spec *spec,
                                  int64_t first_start_ms,
                                  warn_fn *warn);

/* Changes the current directory meanwhile, so other threads must not run. */
struct resume_faults spec_resume_faults(const struct command_template *command,
                                        const char *directory);

/* Sets `project.freeze` if the file leaves open where trials run, and they would take
 * each other's models in one directory. Reports that to `say`, which may be NULL. */
void spec_file_isolate(struct spec_file *file, warn_fn *say);

/* Fails if a searched parameter cannot reach the program: the file does not pass it on,
 * and the program is shell text or a script, in a project that does not refer to
 * winnow. */
enum err_code spec_file_check_params(const struct spec_file *file,
                                     const struct sweep_spec *spec,
                                     struct err *err);

/* Whether the parameter can reach the program, which has a command. */
bool spec_file_passes_param(const struct spec_file *file,
                            const struct sweep_spec *spec,
                            const char *name);

#endif
