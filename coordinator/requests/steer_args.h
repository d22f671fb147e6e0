/* SPDX-License-Identifier: Apache-2.0 */
/* steer_args.h – the arguments of the requests that control a sweep. */
#ifndef COORDINATOR_REQUESTS_STEER_ARGS_H
#define COORDINATOR_REQUESTS_STEER_ARGS_H

#include "coordinator/requests/origin.h"

/* The event borrows from the JSON arguments and from the other fields. */
struct steer_args {
    struct ev_steer event;
    struct trial_range ranges[RETRY_RANGES_MAX];
    uint32_t numbers[RUNS_MAX];
    char *points;
    struct origin_args origin;
};
void steer_args_fini(struct steer_args *args);
#define AUTO_STEER_ARGS CLEANUP(steer_args_fini)

/* `name` is that of a request with the handler on_steer. *out must be zeroed. */
void steer_args_read(struct json_reader *r,
                     const char *name,
                     const struct home_caller *caller,
                     struct steer_args *out);

const char *steer_request_name(enum steer_verb verb);
json_t *steer_args_write(const struct ev_steer *steer) MUST_USE;

#endif
