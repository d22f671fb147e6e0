/* SPDX-License-Identifier: Apache-2.0 */
/* programs.h – the paths of winnow's own programs and the host's name, where an agent's
 * configuration leaves them open. */
#ifndef AGENT_PROGRAMS_H
#define AGENT_PROGRAMS_H

#include "agent/agent.h"

struct programs {
    char *exe;
    char *helper;
    char *host;
    const char *recorder; /* borrowed; see agent_config */
};

/* Needs programs_fini, also after an error. */
enum err_code programs_find(const struct agent_config *config,
                            struct programs *programs,
                            struct err *err);
void programs_fini(struct programs *programs);

#endif
