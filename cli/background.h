/* SPDX-License-Identifier: Apache-2.0 */
/* background.h – a child process that outlives the terminal. Until it reports that it
 * has started, it prints to the terminal and its parent waits, so errors are seen as
 * usual. */
#ifndef CLI_BACKGROUND_H
#define CLI_BACKGROUND_H

#include "base/base.h"

struct background {
    int started_fd; /* in the child: a pipe to the parent */
};

/* Call while the process has one thread. True in the child. False in the parent, with
 * its exit status: 0 once the child has left the terminal, else the child's own. */
bool background_fork(struct background *background, int *status_out);

/* In the child: sends its output to the end of the file, and lets the parent exit. */
enum err_code background_leave_terminal(struct background *background,
                                        const char *log_path,
                                        struct err *err) MUST_USE;

#endif
