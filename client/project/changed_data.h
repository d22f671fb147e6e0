/* SPDX-License-Identifier: Apache-2.0 */
/* changed_data.h – finds the data that was changed after a sweep's last trial.
 * Blocking. */
#ifndef CLIENT_PROJECT_CHANGED_DATA_H
#define CLIENT_PROJECT_CHANGED_DATA_H

#include "agent/prepare/code_use.h"
#include "package/manifest.h"

/* All borrowed. */
struct data_search {
    const char *root, *workdir;
    const struct code_use *use;
    const struct manifest *manifest; /* of the sweep's package; empty: it has none */
    int64_t since_ms;
    bool writes_elsewhere; /* no attempt can have written to the project since then */
};

/* Adds their paths to the keys of `changed`. */
void changed_data_find(const struct data_search *search, json_t *changed);

#endif
