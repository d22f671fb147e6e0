/* SPDX-License-Identifier: Apache-2.0 */
/* authorize.h – checks that the caller of a verb has the permissions that requests.def
 * declares. On the loop's thread. The errors are those of policy_check. */
#ifndef COORDINATOR_REQUESTS_AUTHORIZE_H
#define COORDINATOR_REQUESTS_AUTHORIZE_H

#include "base/compiler.h"
#include "base/err.h"
#include "coordinator/requests/request.h"
#include "coordinator/requests/verbs.h"
#include "store/rights.h"

/* Replaces the argument `sweep` by the id of the sweep that was checked. */
enum err_code request_authorize(const struct request *request,
                                enum verb_id id,
                                struct err *err) MUST_USE;

/* Checks what a submitted sweep file refers to: its experiment, parent run, model and
 * files, and whether it would run anything on the coordinator's machine. */
enum err_code request_authorize_submit(const struct request *request,
                                       const struct ev_submit *submit,
                                       struct err *err) MUST_USE;

/* The same for the new file of a sweep, which keeps its experiment. Sets the limits of
 * a caller who is not the sweep's owner. */
enum err_code request_authorize_edit(const struct request *request,
                                     struct ev_steer *steer,
                                     struct err *err) MUST_USE;

/* Sets the caller of a tracking request. The store's writer checks the object of a
 * write, and its readers hide what the caller may not read; this checks the rest. */
enum err_code request_authorize_op(const struct request *request,
                                   struct track_op *op,
                                   struct err *err) MUST_USE;

struct home_caller request_caller(const struct request *request);

/* Whether the caller is the owner, an admin, or has a key that belongs to no user. */
bool request_is_operator(const struct request *request);

#endif
