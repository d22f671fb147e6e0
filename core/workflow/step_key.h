/* SPDX-License-Identifier: Apache-2.0 */
/* step_key.h – everything that determines a step's result, and how it differs between
 * two runs of the step. */
#ifndef CORE_WORKFLOW_STEP_KEY_H
#define CORE_WORKFLOW_STEP_KEY_H

#include "base/json.h"
#include "core/spec/sweep_spec.h"

struct step_facts {
    const struct sweep_spec *spec; /* with pinned inputs */
    const char *code;              /* hash of all its files */
    const char *environment;       /* hash of the recipe */
    const json_t *files;           /* {path: hash} of its code */
    const char *mlproject;         /* content of that file; NULL: none */
    const char *imports;           /* the imported results; NULL: none */
};

struct step_key {
    char *text;  /* the key is the SHA-256 of this */
    char *parts; /* short hashes as JSON, for step_key_reason; fits in a tag */
};

void step_key_make(const struct step_facts *facts, struct step_key *out);
void step_key_fini(struct step_key *key);

/* Why a step runs, such as "lib/net.py changed"; owned. `old_parts` is NULL if the step
 * has no earlier result. Returns NULL if the parts are equal. */
char *step_key_reason(const char *old_parts, const char *new_parts);

#endif
