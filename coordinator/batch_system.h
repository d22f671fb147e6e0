/* SPDX-License-Identifier: Apache-2.0 */
/* batch_system.h – runs the programs that ask a site for jobs, on the coordinator's
 * loop. */
#ifndef COORDINATOR_BATCH_SYSTEM_H
#define COORDINATOR_BATCH_SYSTEM_H

#include "base/compiler.h"
#include "coordinator/pool/pool_call.h"

struct batch_system;
struct uv_loop_s;

/* What the programs are told beside the call, and where they are. Texts are copied. */
struct batch_system_config {
    struct uv_loop_s *loop; /* borrowed */
    const char *programs;   /* folder of those for each kind; NULL: there are none */
    const char *folder;     /* that the site's machines share, where they are run; NULL:
                               the working directory */
    const char *winnow;     /* the program for agents */
    const char *connect;    /* for agents; NULL: they find it in `folder` */
    const char *key;        /* … file; NULL: none */
    const char *access;     /* absolute path of this coordinator's access file; NULL:
                               none */
    /* A call has ended; borrowed for the call. */
    void (*on_response)(void *ctx, const struct pool_answer *answer);
    void *ctx;
};

struct batch_system *batch_system_create(const struct batch_system_config *config);
/* Takes it; `said` comes later, never from inside. */
void batch_system_call(struct batch_system *batch_system, struct pool_call *call);
/* Calls under way are ended and nothing more is said; `closed` once. A job that was
 * asked for meanwhile is found by the next coordinator. */
void batch_system_close(struct batch_system *batch_system,
                        void (*closed)(void *ctx),
                        void *ctx);

#endif
