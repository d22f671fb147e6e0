/* SPDX-License-Identifier: Apache-2.0 */
/* driver_pipe.h – reports the progress of `winnow run` to the program that started it
 * (python/winnow/_sweep_driver.py), which then needs neither to guess which sweep is
 * running nor to poll it. */
#ifndef CLI_DRIVER_PIPE_H
#define CLI_DRIVER_PIPE_H

#include <stdbool.h>
#include <stdint.h>

struct driver_pipe {
    int fd; /* -1: there is no driver */
    bool reported;
    uint64_t trials_ended; /* in the last report */
};

/* Takes the pipe that WINNOW_DRIVER names, if any. From then on, this process gets
 * SIGTERM when the driver dies. */
struct driver_pipe driver_pipe_open(void);

/* Writes the line "SWEEP_ID TRIALS_ENDED" unless it equals the last one. Never blocks.
 * `self` may be NULL. */
void driver_pipe_report(struct driver_pipe *self,
                        const char *sweep_id,
                        uint64_t trials_ended);

#endif
