/* SPDX-License-Identifier: Apache-2.0 */
/* notices.h – warnings about an attempt's saves. */
#ifndef AGENT_SAVES_ATTEMPT_NOTICES_H
#define AGENT_SAVES_ATTEMPT_NOTICES_H

#include "agent/saves/engine/saves.h"

struct trial;

/* To the attempt's log, and to the user of this agent. `what` follows the trial's
 * number. */
void saves_warn_user(struct trial *trial, const char *what);
/* `failure` is that of the last snapshot. */
void saves_report_notice(struct trial *trial,
                         enum saves_notice notice,
                         const struct err *failure);

#endif
