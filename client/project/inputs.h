/* SPDX-License-Identifier: Apache-2.0 */
/* inputs.h – pins a sweep's inputs to the hashes of their content, brings their
 * bytes to the home, and compares pinned inputs with the data as it is now. Blocking.
 * `err` is required; notes go to where->warn. */
#ifndef CLIENT_PROJECT_INPUTS_H
#define CLIENT_PROJECT_INPUTS_H

#include "base/base.h"
#include "client/project/spec_file.h"

struct input_spec;

/* `path` with `~` expanded, and else relative to `directory`; owned. */
char *input_full_path(const char *directory, const char *path) MUST_USE;
/* The directory for remembered hashes; owned. NULL: there is none. */
char *inputs_cache_dir(void) MUST_USE;

/* Hashes the input's path, or finds the version that `hash` begins among the sweeps of
 * `where` (may be NULL). An input that is pinned already is checked as by inputs_check.
 * Stores nothing. */
enum err_code input_pin(struct input_spec *input,
                        const char *directory,
                        const struct where *where,
                        struct err *err);
/* Pins all inputs in the text of a sweep file. *text is owned, and may be replaced. */
enum err_code inputs_pin_text(char **text,
                              const char *directory,
                              const struct where *where,
                              struct err *err);
/* The same for file->text; replaces *spec by the parse of the new text. */
enum err_code inputs_pin(struct spec_file *file,
                         struct sweep_spec **spec,
                         const struct where *where,
                         struct err *err);

/* Packs and sends a pinned input, unless the home has it or it has `package: false`. */
enum err_code input_send(const struct input_spec *input,
                         const char *directory,
                         const struct where *where,
                         struct err *err);
/* The same for all inputs of a sweep. */
enum err_code inputs_send(const struct where *where,
                          const struct spec_file *file,
                          const struct sweep_spec *spec,
                          struct err *err);

/* Compares the inputs of a stored sweep text with their paths. A change is a note if
 * the recorded version was stored, and ERR_STATE with `package: false`. */
enum err_code inputs_check(const char *text,
                           const char *directory,
                           const struct where *where,
                           struct err *err);
/* The same for a sweep that is about to run more trials. */
enum err_code
inputs_check_resume(const struct where *where, const char *sweep, struct err *err);
/* Pins the inputs of a stored sweep text to the data as it is now, and reports those
 * that change. Outputs of other steps stay as they are. */
enum err_code inputs_renew(char **text,
                           const char *directory,
                           const struct where *where,
                           struct err *err);

#endif
