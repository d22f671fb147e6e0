/* SPDX-License-Identifier: Apache-2.0 */
/* update.h – what the view wants to know of a home, and what was found. Both own what
 * they hold, so that they can go from one thread to another. */
#ifndef CLI_TOP_UPDATE_H
#define CLI_TOP_UPDATE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/json.h"
#include "cli/top/trend.h"
#include "coordinator/engine/event.h"

#define NO_TRIAL ((int64_t)-1)

/* Something to do before looking; no verb: nothing. */
struct top_action {
    bool wanted;
    enum steer_verb verb;
    char *sweep;
    int64_t trial; /* for a retry; NO_TRIAL: all that failed */
};

struct top_request {
    struct top_action action;
    char *sweep; /* its id; NULL: the newest */
    bool force;  /* also if nothing has changed there: something else is wanted */
    bool reload; /* course, failures and total are not known there */
    /* the trials on the screen */
    char *filter, *order;
    char *token; /* NULL: the first page */
    int rows;
    /* the trial that is open, or NO_TRIAL; how much of it is known */
    int64_t trial;
    int64_t attempt; /* 0: none */
    int64_t points;
    int64_t log; /* bytes; -1: begin near its end */
};
void top_request_fini(struct top_request *request);

/* NULL stands for what is as it was. */
struct top_update {
    bool disconnected; /* nobody answers; `error` says why, and nothing else is there */
    bool has_coordinator; /* a process runs the home */
    bool rejected;        /* the filter or the order, as `error` says */
    struct err error;
    json_t *sweeps; /* of `ls` */
    char *sweep;    /* the id of the one that was meant; NULL: there is none */
    json_t *agents;
    json_t *page;     /* of `search_trials` */
    json_t *failures; /* newest first: {"number", "reason"} */
    bool has_trend;
    struct trend trend;
    bool has_total;
    uint64_t total; /* trials that the sweep will try; 0: not known */
    json_t *trial;  /* the open one */
    json_t *points; /* further ones */
    json_t *log;    /* a further piece */
    char *message;  /* what came of steering */
    bool message_is_error;
};
void top_update_fini(struct top_update *update);

#endif
