/* SPDX-License-Identifier: Apache-2.0 */
/* code_use.h – finds which of a project's files its sweeps may use.
 *
 * A script or text file is used if a sweep file or a used file has the words of its
 * name. Comparing words also finds names that a program puts together. */
#ifndef AGENT_PREPARE_CODE_USE_H
#define AGENT_PREPARE_CODE_USE_H

#include "agent/prepare/code_files.h"

/* Starts zeroed. */
struct code_use {
    struct map_u64 words, sweeps; /* hashes of those that were added */
    bool has_unknown_start; /* a sweep names no script, so it may run any of them */
};

bool code_use_has_sweep(const struct code_use *use, const char *sweep_text);
void code_use_add_sweep(struct code_use *use,
                        const char *sweep_text,
                        const code_paths *paths);
void code_use_add_text(struct code_use *use, struct str text);
bool code_use_covers(const struct code_use *use, const char *path);
void code_use_fini(struct code_use *use);

#endif
