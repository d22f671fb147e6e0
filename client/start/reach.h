/* SPDX-License-Identifier: Apache-2.0 */
/* reach.h – the second step of a start: gives a sweep to the coordinator and to the
 * workers that will run it, and stores its place. */
#ifndef CLIENT_START_REACH_H
#define CLIENT_START_REACH_H

#include "client/connection/launch_file.h"
#include "client/local_cluster/local_cluster.h"
#include "client/project/spec_file.h"
#include "client/start/matrix_start.h"
#include "core/spec/file_decision.h"

/* All borrowed. */
struct start_request {
    const struct spec_file *file;  /* to submit; NULL: resume `sweep` */
    const struct sweep_spec *spec; /* parsed from it */
    const struct origin *origin;   /* of its project; NULL: found out while it runs */
    /* NULL: it is one sweep. Else `file` and `spec` are those of its first cell. */
    const struct matrix_start *matrix;
    enum file_wish wish;
    const char *sweep;
    bool was_running;  /* `sweep` was interrupted, so late results may finish it */
    bool only_running; /* of a matrix: its paused and stopped cells stay so */
    /* The detached launch that this command is part of; NULL: none. Without `file` and
     * `sweep`, it does what is left of that sweep and leaves its state alone. */
    const char *launch_id;
    const struct launch *place; /* NULL: the stored one stays */
    /* Called before a sweep or matrix that existed already can start trials; may be
     * NULL. */
    void (*continuing)(void *ctx, const char *id);
    void *ctx;
};

/* For the matrix if it has cells, and else for the file. */
struct start_request start_request_of(const struct spec_file *file,
                                      const struct sweep_spec *spec,
                                      const struct matrix_start *matrix);
/* 0: not known. */
uint64_t start_request_trials(const struct start_request *request);
/* The name or id of the sweep or matrix that it may continue. */
const char *start_request_ref(const struct start_request *request);

/* Before the workers' agent starts: finds the sweep that the request may continue, if
 * any, and checks that they may run it. Free *earlier_out after an error too. */
enum err_code start_find(const struct start_request *request,
                         struct local_workers *workers,
                         json_t **earlier_out,
                         struct err *err);
/* Submits or resumes the sweep, and holds it. *out: the response, and the sweep as a
 * poll describes it. */
enum err_code start_reach(const struct start_request *request,
                          struct local_workers *workers,
                          const json_t *earlier,
                          json_t **out,
                          struct err *err);
/* The same for workers that another process opens. */
enum err_code start_record(const struct start_request *request,
                           const char *home,
                           const struct local_workers_config *workers,
                           warn_fn *warn,
                           json_t **out,
                           struct err *err);

/* Whether the workers of `own` should also run the interrupted `sweep`: it is part of
 * their launch or, with `takes_any`, has their place. If something prevents that,
 * *obstacle_out says what; owned. */
bool start_may_adopt(const struct start_request *request,
                     const struct local_workers *workers,
                     bool takes_any,
                     const json_t *own,
                     const json_t *sweep,
                     char **obstacle_out);

#endif
