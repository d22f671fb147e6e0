/* SPDX-License-Identifier: Apache-2.0 */
/* check_thread.h – runs a check step on its own thread, so that other steps continue.
 */
#ifndef WORKFLOW_CHECK_THREAD_H
#define WORKFLOW_CHECK_THREAD_H

#include "workflow/call_run.h"

struct check_thread;

/* The steps that it needs have results, and the call's run exists. */
enum err_code check_thread_start(const struct call_run *call,
                                 size_t index,
                                 struct check_thread **out,
                                 struct err *err) MUST_USE;
bool check_thread_is_done(struct check_thread *self);
/* The id of the evaluation that it is waiting for (owned); NULL: none. */
char *check_thread_sweep(struct check_thread *self) MUST_USE;
/* Interrupts the check unless it is done, and frees it. Results as of check_step_run.
 */
enum err_code
check_thread_join(struct check_thread *self, json_t **out, struct err *err) MUST_USE;

#endif
