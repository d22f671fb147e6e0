/* SPDX-License-Identifier: Apache-2.0 */
/* update.h – the model's request for data, and the update that it gets back. Both
 * own their contents, so that they can move between threads. */
#ifndef CLI_TOP_UPDATE_H
#define CLI_TOP_UPDATE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "base/json.h"
#include "cli/top/trend.h"
#include "coordinator/engine/event.h"

#define NO_TRIAL ((int64_t)-1)

/* An action to carry out before fetching, if `wanted`. */
struct top_action {
    bool wanted;
    enum steer_verb verb;
    char *sweep;
    int64_t trial; /* for a retry; NO_TRIAL: all failed trials */
};

struct top_request {
    struct top_action action;
    char *sweep; /* its id; NULL: the newest */
    bool force;  /* fetch even if the home has not changed */
    bool reload; /* fetch the trend, failures and total again */
    /* the trials on the screen */
    char *filter, *order;
    char *token; /* NULL: the first page */
    int rows;
    /* the open trial or NO_TRIAL, and how much of it has been read */
    int64_t trial;
    int64_t attempt; /* 0: none */
    int64_t points;
    int64_t log; /* bytes; -1: begin near its end */
};
void top_request_fini(struct top_request *request);

/* A NULL field is unchanged. */
struct top_update {
    bool disconnected;    /* no response; only `error` is set */
    bool has_coordinator; /* a coordinator is running */
    bool rejected;        /* the filter or the order is invalid; see `error` */
    struct err error;
    json_t *sweeps; /* of `ls` */
    char *sweep;    /* the selected sweep's id; NULL: there is none */
    json_t *agents;
    json_t *page;     /* of `search_trials` */
    json_t *failures; /* newest first: {"number", "reason"} */
    bool has_trend;
    struct trend trend;
    bool has_total;
    uint64_t total; /* trials that the sweep will try; 0: not known */
    json_t *trial;  /* the open one */
    json_t *points; /* new points of its curve */
    json_t *log;    /* a new chunk of its log */
    char *message;  /* the result of the action */
    bool message_is_error;
};
void top_update_fini(struct top_update *update);

#endif
