/* SPDX-License-Identifier: Apache-2.0 */
/* model_registration.h – a sweep's best model on its way into the registry: it is
 * written as what clients ask for, and the engine hears what came of it. On the loop's
 * thread. */
#ifndef COORDINATOR_REQUESTS_MODEL_REGISTRATION_H
#define COORDINATOR_REQUESTS_MODEL_REGISTRATION_H

struct coordinator;
struct fx_register;
struct registered;

void model_registration_start(struct coordinator *c, const struct fx_register *fx);
/* Of the inbox: tells the engine. */
void model_registration_step(struct coordinator *c,
                             const struct registered *registered);
void registered_destroy(struct registered *registered);

#endif
