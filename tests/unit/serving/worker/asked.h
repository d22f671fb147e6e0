/* SPDX-License-Identifier: Apache-2.0 */
/* asked.h – a program (serving/worker/program.h) that a test asks and waits for. */
#ifndef TESTS_UNIT_SERVING_WORKER_ASKED_H
#define TESTS_UNIT_SERVING_WORKER_ASKED_H

#include <stddef.h>
#include <stdint.h>

#include <uv.h>

#include "serving/worker/worker.h"

struct asked {
    uv_loop_t loop;
    struct mlmodel model;
    struct program *program; /* NULL: it has ended */
    bool is_ready;
    bool has_responses;
    char *responses; /* "[1]\n" each; "! message\n" */
    char *why;       /* it ended */
};

/* Starts what answers for the model and waits until it can be asked, or has ended. */
void asked_open(struct asked *asked, const char *folder, enum model_kind kind);
/* Ends it, too. */
void asked_close(struct asked *asked);

/* The answers, "" if the program ended over it. Rows of a question per count, ends in
 * 0. */
const char *asked_ask(struct asked *asked,
                      const char *head,
                      const char *rows,
                      const uint32_t *counts);
/* Lets the loop run until the program has ended, and says why it did. */
const char *asked_wait_end(struct asked *asked);

#endif
