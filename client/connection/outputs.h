/* SPDX-License-Identifier: Apache-2.0 */
/* outputs.h – requests the result of a sweep that has ended: its best trial, and that
 * trial's outputs and model version. Nothing is downloaded to the caller.
 *
 *   state    ready: everything has arrived
 *            pending: files or the model's registration are on their way; ask again
 *            missing: no trial has a result, or it lacks an output or its model
 *            removed: something existed and is gone, so the sweep must run again
 *            refused: the home's disk is full or its quota is exceeded
 *   reason   names the output, unless the state is ready
 *   trial    as in `best`, with `spelled`: the text of each parameter as the command
 *            received it. Absent if no trial has a result
 *   warning  if the best trial was pruned and another one provides the outputs
 *   model    {name, version}, if the sweep registered one
 *   outputs  by declared path, each with the keys of a pinned input
 *   files    the artifacts that hold them, as in `artifacts` */
#ifndef CLIENT_CONNECTION_OUTPUTS_H
#define CLIENT_CONNECTION_OUTPUTS_H

#include "client/connection/where.h"

/* Works on a home and through a coordinator. With `stage`, outputs that are ready also
 * become available to agents as inputs; gc spares them for an hour, and after that for
 * as long as a sweep names them. */
enum err_code where_outputs(const struct where *where,
                            const char *sweep,
                            bool stage,
                            json_t **out,
                            struct err *err) MUST_USE;

#endif
