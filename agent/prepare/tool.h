/* SPDX-License-Identifier: Apache-2.0 */
/* tool.h – a program that the agent runs for itself, as for building an environment.
 * Like trials it is started by the helper, so that its whole tree ends with the agent.
 *
 * Its output goes to a descriptor, not to us: the caller reads that. */
#ifndef AGENT_PREPARE_TOOL_H
#define AGENT_PREPARE_TOOL_H

#include <stddef.h>
#include <stdint.h>

#include "agent/process/helper_link.h"
#include "base/compiler.h"
#include "base/err.h"
#include "base/str.h"

struct env_texts;
struct tool;

/* What programs of the agent are started with; borrowed, for the agent's life. */
struct tool_host {
    struct helper_link *helper;
    const char *path; /* PATH, where programs are looked for */
    struct str env;   /* the agent's own: NAME=VALUE, each ended by a NUL */
};

/* code is ERR_OK when it ended with status 0; else err says how it ended. */
typedef void (*tool_done_fn)(struct tool *tool,
                             enum err_code code,
                             const struct err *err);

/* Member of its owner; begin with tool_init. */
struct tool {
    struct helper_attempt process;
    char *name; /* for messages */
    tool_done_fn done;
};

struct tool_command {
    const char *name;         /* for messages */
    const char *dir;          /* working directory */
    const char *const *words; /* words[0] is the program, absolute */
    size_t len;
    const struct env_texts *env; /* NAME=VALUE, before the agent's own; may be NULL */
    int stdout_fd;               /* borrowed */
    int stderr_fd;
};

void tool_init(struct tool *tool);
/* `done` comes from the loop, also when the program could not be executed. */
enum err_code tool_start(struct tool *tool,
                         const struct tool_host *host,
                         const struct tool_command *command,
                         tool_done_fn done,
                         struct err *err);
bool tool_is_running(const struct tool *tool);
/* KILL to its tree; `done` still comes. */
void tool_kill(struct tool *tool);
/* Lets go at once: the tree is killed, `done` does not come. */
void tool_close(struct tool *tool);

#endif
