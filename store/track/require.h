/* SPDX-License-Identifier: Apache-2.0 */
/* require.h – finds an object in the store and asks the policy about it.
 *
 * A refusal is the connection's error: ERR_DENIED if the caller can read the object,
 * and otherwise the same ERR_NOTFOUND as for an object that does not exist. */
#ifndef STORE_TRACK_REQUIRE_H
#define STORE_TRACK_REQUIRE_H

#include <stdbool.h>

#include "core/access/access.h"
#include "store/track/track.h"

struct db_caller {
    struct db *db; /* unrestricted */
    const struct policy *policy;
    const struct principal *who;
    /* Objects that do not exist pass, as references do in MLflow. That would reveal
     * hidden ones, so it is only for callers who can read everything. */
    bool allows_absent;
};

/* Returns false, without an error, if the object is hidden. */
bool require_target(const struct db_caller *by,
                    enum policy_action action,
                    struct policy_target target);

/* NULL stands for the default experiment. */
void require_experiment(const struct db_caller *by,
                        enum policy_action action,
                        const char *id);
struct track_run
require_run(const struct db_caller *by, enum policy_action action, const char *id);
/* NULL, and strings that cannot be a run's id, pass. */
void require_referenced_run(const struct db_caller *by,
                            enum policy_action action,
                            const char *id);
void require_logged_model(const struct db_caller *by,
                          enum policy_action action,
                          const char *id);
/* A run, a logged model, the pinned files of a version, or ARTIFACT_SHARED, which
 * belongs to the default experiment. */
void require_files(const struct db_caller *by,
                   enum policy_action action,
                   const char *id);
void require_model(const struct db_caller *by,
                   enum policy_action action,
                   const char *name);
/* If no model has the name, the caller must be allowed to create it. */
void require_model_or_create(const struct db_caller *by,
                             enum policy_action action,
                             const char *name);

/* Whether the caller created the run or its sweep, manages its experiment, or is the
 * trial to which it belongs. */
bool caller_controls_run(const struct db_caller *by, const struct track_run *run);

#endif
