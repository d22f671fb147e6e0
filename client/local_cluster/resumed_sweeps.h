/* SPDX-License-Identifier: Apache-2.0 */
/* resumed_sweeps.h – reports the sweeps that a command's coordinator continues. */
#ifndef CLIENT_LOCAL_CLUSTER_RESUMED_SWEEPS_H
#define CLIENT_LOCAL_CLUSTER_RESUMED_SWEEPS_H

#include "base/json.h"
#include "coordinator/coordinator.h"

/* Records that the sweep's later trials run other files than its earlier ones. */
void resumed_sweep_tag_changed(struct coordinator *coordinator, const char *id);

/* A coordinator also continues the interrupted sweeps other than `own`. Returns an
 * array with a warning for each. If trials run `in_place`, in their project directory,
 * it also tags the sweeps whose files have changed. */
json_t *resumed_sweeps_check_others(struct coordinator *coordinator,
                                    uint32_t own,
                                    const char *home,
                                    bool in_place) MUST_USE;

#endif
