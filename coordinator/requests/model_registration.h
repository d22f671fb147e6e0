/* SPDX-License-Identifier: Apache-2.0 */
/* model_registration.h – registers a sweep's best model through the same write path as
 * client requests. Runs on the loop's thread. */
#ifndef COORDINATOR_REQUESTS_MODEL_REGISTRATION_H
#define COORDINATOR_REQUESTS_MODEL_REGISTRATION_H

struct coordinator;
struct fx_register;
struct registered;

void model_registration_start(struct coordinator *c, const struct fx_register *fx);
/* Passes an inbox item to the engine. */
void model_registration_step(struct coordinator *c,
                             const struct registered *registered);
void registered_destroy(struct registered *registered);

#endif
