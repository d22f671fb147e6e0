/* SPDX-License-Identifier: Apache-2.0 */
/* pool_call.h – one call of a pool program, as arguments and environment variables.
 * Pure. */
#ifndef COORDINATOR_POOL_POOL_CALL_H
#define COORDINATOR_POOL_POOL_CALL_H

#include "coordinator/pool/pool.h"

/* "winnow-", digits of the home, a number. */
#define POOL_JOB_NAME_SIZE 48

/* Owns all that it points to, so that it may be carried out at any later time. */
struct pool_call {
    uint32_t pool;
    enum pool_act_kind call; /* POOL_ASK, POOL_LOOK or POOL_BACK */
    char *program;           /* a kind, or the path of a custom program */
    VEC(char *) words;       /* after the program's name */
    VEC(char *) env;         /* "WINNOW_JOB=…" */
    VEC(uint32_t) jobs;      /* that it is about */
};

/* job: POOL_ASK only. POOL_BACK sets `told` of the jobs. */
struct pool_call *pool_call_make(struct pool *pool,
                                 enum pool_act_kind call,
                                 const struct pool_job *job,
                                 const char *home_id);
void pool_call_destroy(struct pool_call *call);

void pool_job_name(const char *home_id, uint32_t number, char out[POOL_JOB_NAME_SIZE]);
/* The number of a job of that home; 0: it is none. */
uint32_t pool_job_number(const char *name, const char *home_id);

#endif
