/* SPDX-License-Identifier: Apache-2.0 */
/* trial_port.h – a free TCP port for each attempt, and how launchers receive it. */
#ifndef AGENT_TRIAL_PORT_H
#define AGENT_TRIAL_PORT_H

#include "core/spec/command.h"

#define PORT_VARIABLE "WINNOW_PORT"

/* A program binds its port only after its imports, so the kernel alone could offer that
 * port to another attempt. Zeroed at first. */
struct recent_ports {
    uint16_t ports[1024];
    size_t next;
};

/* 0: the system has none. */
uint16_t trial_port_take(struct recent_ports *recent);

/* The variables that libraries read; ends in nullptr. */
extern const char *const trial_port_variables[];
/* True if the NAME=VALUE sets one of them. */
bool trial_port_is_variable(const char *entry);

/* The launchers of Accelerate and DeepSpeed read no variable. Returns the option for
 * the port if word `at` ends the name of one, and otherwise nullptr. Put there, it
 * yields to the same option of the user. */
const char *trial_port_option(const struct argv *argv, size_t at);

#endif
