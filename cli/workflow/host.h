/* SPDX-License-Identifier: Apache-2.0 */
/* host.h – runs the coordinator of `winnow run` on a thread, for the steps of a
 * workflow. While it runs, it handles the process's signals. */
#ifndef CLI_WORKFLOW_HOST_H
#define CLI_WORKFLOW_HOST_H

#include "cli/local_run.h"

struct host;

/* Returns once it accepts requests. What `config` points to is borrowed until
 * host_stop. ERR_LOCKED: another process holds the home. After other errors, the cause
 * has been printed. */
enum err_code host_start(const struct local_run_config *config,
                         struct host **out,
                         struct err *err) MUST_USE;
/* After a signal: it starts no further trial. */
bool host_is_draining(const struct host *self);
/* After a signal, or an error that it has printed. */
bool host_has_exited(const struct host *self);
/* Stops its trials and cancels its jobs. NULL allowed. */
void host_stop(struct host *self);

#endif
