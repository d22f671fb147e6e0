/* SPDX-License-Identifier: Apache-2.0 */
/* batch_system.h – runs the pool programs that submit, poll and cancel jobs, on the
 * loop of a coordinator or a command. */
#ifndef COORDINATOR_BATCH_SYSTEM_H
#define COORDINATOR_BATCH_SYSTEM_H

#include "base/json.h"
#include "coordinator/pool/pool.h"

struct batch_system;
struct uv_loop_s;

/* The location and environment of the pool programs. */
struct pool_setting {
    struct str shell;      /* see base/sys/shell_state.h; empty: that of this process */
    const char *programs;  /* directory with one program per kind; NULL: none */
    const char *folder;    /* shared directory in which they run; NULL: the shell's */
    const char *winnow;    /* the program for agents */
    const char *connect;   /* for agents; NULL: they read it from `folder` */
    const char *key;       /* … file; NULL: none */
    const char *access;    /* absolute path of this coordinator's access file; NULL:
                              none */
    const char *job_lines; /* come first in WINNOW_BEFORE; NULL: none */
};

/* From members with the names of its strings, which it borrows. */
struct pool_setting pool_setting_read(const json_t *strings);

struct batch_system_config {
    struct uv_loop_s *loop; /* borrowed */
    /* A call has ended; borrowed for the call. */
    void (*on_response)(void *ctx, const struct pool_answer *answer);
    void *ctx;
    bool own_session; /* Ctrl-C does not reach the programs */
};
struct batch_system *batch_system_create(const struct batch_system_config *config);

/* Takes the call. `on_response` is called later, never from inside this function. */
void batch_system_call(struct batch_system *batch_system,
                       const struct pool_setting *setting,
                       struct pool_call *call);

/* Terminates running calls without a response, then calls `closed` once. A job that was
 * submitted meanwhile is found by the next coordinator. */
void batch_system_close(struct batch_system *batch_system,
                        void (*closed)(void *ctx),
                        void *ctx);

#endif
