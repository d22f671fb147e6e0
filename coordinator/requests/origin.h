/* SPDX-License-Identifier: Apache-2.0 */
/* origin.h – where a sweep's program comes from, as a client says it. */
#ifndef COORDINATOR_REQUESTS_ORIGIN_H
#define COORDINATOR_REQUESTS_ORIGIN_H

#include "base/compiler.h"
#include "base/json_reader.h"
#include "coordinator/engine/event.h"
#include "store/rights.h"

/* What a `struct origin` borrows beside the arguments themselves. */
struct origin_args {
    struct rec_note *tags;
};
void origin_args_fini(struct origin_args *held);
#define AUTO_ORIGIN_ARGS CLEANUP(origin_args_fini)

/* "project" and "tags" of `submit` and `edit`. ERR_NOTFOUND: the package is not in
 * home/blobs, so no agent could get it. */
void origin_read(struct json_reader *r,
                 const struct home_caller *caller,
                 struct origin_args *held,
                 struct origin *out);

/* Puts "project" and "tags" into the arguments of a request. */
void origin_write(const struct origin *origin, json_t *args);

#endif
