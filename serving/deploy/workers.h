/* SPDX-License-Identifier: Apache-2.0 */
/* workers.h – runs a model's workers as the trials of a sweep, which gives them
 * agents, slots, environments, retries and logs. Blocking. */
#ifndef SERVING_DEPLOY_WORKERS_H
#define SERVING_DEPLOY_WORKERS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "coordinator/client/where.h"
#include "serving/deploy/model_folder.h"
#include "serving/dispatcher.h"

/* Sweep tag that names the served model: "digits/7", or a directory. */
#define WORKERS_TAG_MODEL "winnow.serve.model"

/* Creates the dispatcher that workers connect to. Sets `listen` and `dir` of the
 * config. *scratch_out is that directory; remove it with fsx_remove_tree and free it,
 * also after an error. */
enum err_code workers_listen(struct dispatcher_config *config,
                             bool is_remote,
                             char **scratch_out,
                             struct dispatcher **out,
                             struct err *err) MUST_USE;

struct workers_config {
    const struct model_folder *folder;
    const char *token; /* dispatcher_token */
    uint32_t model;    /* its number there */
    uint32_t replicas;
    const char *env; /* `project.env` of the sweep file; NULL: the model's own */
    bool is_remote;  /* agents elsewhere need the directory sent */
};

/* Submits the sweep; its id is owned. A coordinator must be running. Until
 * this process ends it is watched by its number: see workers_clear. */
enum err_code workers_begin(const struct where *where,
                            const struct workers_config *config,
                            char **sweep_out,
                            struct err *err) MUST_USE;
/* ERR_STATE with the reason if the sweep has stopped because workers cannot start or
 * none is left. */
enum err_code
workers_check(const struct where *where, const char *sweep, struct err *err) MUST_USE;
/* As workers_check, but first retries failed workers and resumes a paused sweep. */
enum err_code
workers_recover(const struct where *where, const char *sweep, struct err *err) MUST_USE;
/* Ends what still runs. */
void workers_end(const struct where *where, const char *sweep);
/* Stops workers whose owning process on this machine has died, and removes all but the
 * latest finished worker sweeps. */
void workers_clear(const struct where *where);

#endif
