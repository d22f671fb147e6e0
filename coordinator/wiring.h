/* SPDX-License-Identifier: Apache-2.0 */
/* wiring.h – puts store, samplers, rules of early stopping and engine together. */
#ifndef COORDINATOR_WIRING_H
#define COORDINATOR_WIRING_H

#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"

struct engine;
struct sampler_registry;
struct store;
struct store_reader;

/* Every sampler of the program; static. */
const struct sampler_registry *wiring_samplers(void);
/* Every rule of early stopping; static. */
const struct pruner_registry *wiring_pruners(void);

/* Hears of a sweep that could not be replayed; it was set aside. */
typedef void (*wiring_warn_fn)(void *ctx, const struct err *err);

struct wiring_options {
    int64_t lease_ms;
    uint32_t user_slots;                     /* as in engine_config */
    bool is_on_demand;                       /* as in engine_config */
    bool no_jobs;                            /* as in engine_config */
    const struct sampler_registry *samplers; /* NULL: wiring_samplers() */
    wiring_warn_fn warn;
    void *warn_ctx;
    bool trial_alone; /* wiring_engine_of_few does not count the other trials */
};

/* Makes an engine with everything that the store holds replayed into it; not started.
 * Errors of the store. */
enum err_code wiring_engine(struct store *store,
                            const struct wiring_options *options,
                            struct engine **out,
                            struct err *err);

/* As above from a reader: to be asked, not to go on with, so its effects are dropped
 * and its run keys mean nothing. */
enum err_code wiring_engine_to_ask(struct store_reader *reader,
                                   const struct wiring_options *options,
                                   struct engine **out,
                                   struct err *err);

/* The same, but of the sweep's trials it has only this one and those that matter to it,
 * and counts of the others: enough to explain the trial, and soon there. *trial is its
 * number, and becomes the one to ask this engine about. NULL: it has none, to explain
 * the sweep. ERR_UNSUPPORTED: all others matter to it. */
enum err_code wiring_engine_of_few(struct store_reader *reader,
                                   const struct wiring_options *options,
                                   const char *sweep,
                                   uint32_t *trial,
                                   struct engine **out,
                                   struct err *err);

/* Gives a started engine the curves of sweeps that have just been continued. */
enum err_code
wiring_load_curves(struct engine *engine, const char *home, struct err *err);

#endif
