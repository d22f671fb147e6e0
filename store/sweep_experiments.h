/* SPDX-License-Identifier: Apache-2.0 */
/* sweep_experiments.h – the experiments of sweeps, for the coordinator.
 *
 * A sweep file names its experiment, and the store's writer turns the name into an id
 * when it inserts the sweep. From then on only the id counts, so the experiment can be
 * renamed. A sweep that has not ended is always in an active experiment. */
#ifndef STORE_SWEEP_EXPERIMENTS_H
#define STORE_SWEEP_EXPERIMENTS_H

#include "base/base.h"
#include "base/map.h"

struct store;

struct sweep_experiment {
    int64_t id;
    char *location; /* of its runs' artifacts, owned; NULL: the home */
};

/* Sweeps in the default experiment have no entry. Zeroed is empty. */
struct sweep_experiments {
    struct map_u64 by_sweep; /* sweep key → struct sweep_experiment, owned */
    uint32_t last_sweep;     /* later ones are not stored yet */
};

void sweep_experiments_fini(struct sweep_experiments *experiments);
/* Moves all entries, which leaves `from` empty. */
void sweep_experiments_move(struct sweep_experiments *from,
                            struct sweep_experiments *to);

/* Adds the entries of all sweeps in the store. */
enum err_code sweep_experiments_load(struct store *store,
                                     struct sweep_experiments *experiments,
                                     struct err *err);

/* ERR_STATE if the sweep file `text` names a deleted experiment. Reads the home only if
 * the file names one. */
enum err_code
sweep_experiments_check(const char *home, const char *text, struct err *err);

#endif
