/* SPDX-License-Identifier: Apache-2.0 */
/* artifact_plan.h – decides which files of a manifest become artifacts, under which
 * names, and how their content gets to the agent's depot. Pure.
 *
 * Every file or link that the rules cover is stored exactly once, whatever its
 * name, size or age. A file is moved only if nothing else can reach it, and after all
 * links to it have been read. */
#ifndef AGENT_FILES_ARTIFACT_PLAN_H
#define AGENT_FILES_ARTIFACT_PLAN_H

#include "agent/files/trial_manifest.h"
#include "core/spec/sweep_spec.h"

enum artifact_group {
    GROUP_NAMED, /* by the program or by a pattern */
    GROUP_CHECKPOINT,
    GROUP_PROJECT,
    GROUP_NR
};

/* In the order in which they are carried out. */
enum artifact_method {
    METHOD_COPY,
    METHOD_HARD_LINK,
    METHOD_MOVE
};

struct planned_artifact {
    const struct trial_file *file;
    enum artifact_group group;
    enum artifact_method method;
    char *name; /* among the artifacts; owned */
    char *link; /* the target that is stored instead of content, or NULL; owned */
    const char *fault; /* why it cannot be one; NULL: it can */
};

typedef VEC(struct planned_artifact) artifact_plan;

/* With the spec of a sweep that keeps a working copy's changes, those are included.
 * Sorted by method and group. Borrows from the manifest. */
artifact_plan artifact_plan_make(const struct trial_manifest *manifest,
                                 const struct sweep_spec *keeping) MUST_USE;
void artifact_plan_fini(artifact_plan *plan);

#endif
