/* SPDX-License-Identifier: Apache-2.0 */
/* source_files.h – makes a snapshot from the files that another trial has left.
 * Blocking; any thread. */
#ifndef AGENT_SAVES_SOURCE_FILES_H
#define AGENT_SAVES_SOURCE_FILES_H

#include "agent/engine/trial_file.h"
#include "base/json.h"
#include "core/spec/spec_continue.h"

struct source_files {
    const struct sweep_spec *spec; /* of the trial that gets them */
    const struct trial_source *source;
    const json_t *artifacts; /* [{path, size, time, content}]; that is a local path */
};

bool source_files_include(const struct sweep_spec *spec, const char *artifact);

/* Large files become hard links. A program gets a copy or reflink of one that is still
 * stored under another name (snapshot_restore), so the source never changes. */
enum err_code source_files_snapshot(const struct source_files *files,
                                    const char *snapshot,
                                    struct err *err);

/* The name and place of the source's model in the trial; owned; nullptr: none. */
char *source_files_model(const struct sweep_spec *spec,
                         const struct trial_source *source,
                         enum file_place *place_out) MUST_USE;

#endif
