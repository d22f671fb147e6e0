/* SPDX-License-Identifier: Apache-2.0 */
/* model_access.h – what model commands do differently in a home with users. */
#ifndef SERVING_REGISTRY_MODEL_ACCESS_H
#define SERVING_REGISTRY_MODEL_ACCESS_H

#include "base/compiler.h"
#include "base/err.h"
#include "client/connection/where.h"

/* Both owned; NULL in a home without users. */
struct private_experiment {
    char *name;
    char *id;
};
void private_experiment_fini(struct private_experiment *experiment);
#define AUTO_PRIVATE_EXPERIMENT CLEANUP(private_experiment_fini)

/* Finds or creates the caller's private experiment. It holds a model's files, workers
 * and evaluations, which the readers of Default may have no right to see. */
enum err_code private_experiment_open(const struct where *where,
                                      struct private_experiment *out,
                                      struct err *err) MUST_USE;

/* Whether the caller is known to have no more than READ on the registered model. */
bool model_is_read_only(struct look *look, const char *name);

#endif
