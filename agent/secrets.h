/* SPDX-License-Identifier: Apache-2.0 */
/* secrets.h – an agent's part in `secrets`: it tells which variables it has, and masks
 * their values in what its trials report. Their output is masked in output.c. */
#ifndef AGENT_SECRETS_H
#define AGENT_SECRETS_H

#include "agent/engine/agent_core.h"
#include "base/compiler.h"
#include "base/json.h"

struct agent;
struct secret_mask;

/* The names of the variables that have a value, as ",A,B," (mem_free). */
char *secrets_available(const char *const *environment) MUST_USE;

/* The strings of a masked event. Zeroed is ready. */
struct masked_texts {
    char *first, *second;
};

/* Points the event's free-form strings to masked copies in `texts`. */
void secrets_mask_event(const struct agent *agent,
                        struct agent_event *event,
                        struct masked_texts *texts);
void masked_texts_fini(struct masked_texts *texts);

/* Replaces the arguments of an MLflow request by a masked copy. */
enum err_code secrets_mask_request(const struct secret_mask *mask,
                                   json_t **args,
                                   struct err *err) MUST_USE;

#endif
