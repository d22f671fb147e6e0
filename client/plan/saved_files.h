/* SPDX-License-Identifier: Apache-2.0 */
/* saved_files.h – collects the settings files that a tried trial writes. */
#ifndef CLIENT_PLAN_SAVED_FILES_H
#define CLIENT_PLAN_SAVED_FILES_H

#include "agent/observer.h"
#include "analysis/checks/delivery.h"
#include "base/compiler.h"
#include "base/json.h"
#include "core/spec/sweep_spec.h"

struct saved_files;

/* Borrows the spec. */
struct saved_files *saved_files_create(const struct sweep_spec *spec) MUST_USE;
/* Accepts NULL. */
void saved_files_destroy(struct saved_files *files);

/* For the agent that runs the trial. Borrowed. */
const struct trial_observer *saved_files_observer(const struct saved_files *files);

/* Passes each collected file to delivery_read_file. */
void saved_files_deliver(const struct saved_files *files, struct delivery *delivery);

/* The paths of the settings files that the program may read: `config`, and those that
 * the command names. Some may not exist. A new array. */
json_t *input_files(const struct sweep_spec *spec) MUST_USE;
/* Reads a regular file as text; `out` is empty before. False on any error. */
bool input_file_read(const char *directory, const char *path, struct strbuf *out);

/* Appends the output without verbatim copies of the trial's merged config file. */
void saved_files_omit_config(const struct saved_files *files,
                             struct str output,
                             struct strbuf *out);

#endif
