/* SPDX-License-Identifier: Apache-2.0 */
/* model.h – the state of `winnow top` and its key bindings. The model does no I/O:
 * it produces requests and consumes updates. */
#ifndef CLI_TOP_MODEL_H
#define CLI_TOP_MODEL_H

#include <stdbool.h>
#include <stdint.h>

#include "base/strbuf.h"
#include "cli/top/layout.h"
#include "cli/top/update.h"

/* A key is a Unicode code point or one of these. */
enum top_key {
    TOP_KEY_UP = 0x110000,
    TOP_KEY_DOWN,
    TOP_KEY_LEFT,
    TOP_KEY_RIGHT,
    TOP_KEY_PAGE_UP,
    TOP_KEY_PAGE_DOWN,
    TOP_KEY_HOME,
    TOP_KEY_END,
    TOP_KEY_ENTER,
    TOP_KEY_ERASE,
    TOP_KEY_ESCAPE,
    TOP_KEY_TAB
};

enum top_effect {
    TOP_REDRAW, /* redraw only */
    TOP_FETCH,  /* the request has changed: fetch now */
    TOP_QUIT
};

enum top_mode {
    TOP_SWEEP, /* sweeps, and the trials of one */
    TOP_TRIAL, /* curve and log of one trial */
    TOP_HELP
};

/* The prompt in the footer. */
enum top_prompt {
    TOP_PROMPT_NONE,
    TOP_PROMPT_FILTER,
    TOP_PROMPT_ORDER,
    TOP_PROMPT_CONFIRM /* y or n */
};

/* The trial that is open. */
struct top_open {
    int64_t number; /* NO_TRIAL: none */
    int64_t attempt;
    json_t *trial; /* as `show` has it; NULL: not read yet */
    struct points points;
    int64_t points_read;
    struct strbuf log; /* the unprocessed tail of the log */
    int64_t log_read;  /* -1: nothing yet */
    size_t above;      /* lines of the log below the screen; 0: it is followed */
};

struct top_model {
    const char *place; /* the home or the coordinator; borrowed */
    int rows, cols;
    bool disconnected; /* no response; the data shown is stale */
    bool has_coordinator;
    char *error; /* why it is disconnected */
    json_t *sweeps, *agents, *trials, *failures;
    char *sweep; /* the chosen one's id; NULL: there is none */
    struct trend trend;
    uint64_t total;
    /* the table of trials: pages follow each other by tokens */
    char *filter, *order; /* NULL: none, and as `sort` says */
    char *filter_before, *order_before;
    unsigned sort;
    struct top_tokens {
        char **ptr;
        size_t len, cap;
    } tokens;       /* page tokens, from the second page to the current one */
    char *next;     /* token of the next page; NULL: there is none */
    int64_t chosen; /* number of the trial that keys act on, or NO_TRIAL */
    size_t row;     /* its place on the page */

    enum top_mode mode;
    enum top_mode previous_mode; /* restored when the help closes */
    struct top_open open;
    enum top_prompt prompt;
    struct strbuf typed;
    struct top_action action; /* being confirmed; sent once it is `wanted` */
    char *message;            /* shown in the footer until the next key */
    bool message_is_error;
    bool force;  /* the request has changed */
    bool reload; /* the selected sweep has not been read yet */
};

/* `sweep`: the id of the one to begin with, or NULL. */
void top_model_init(struct top_model *model, const char *place, const char *sweep);
void top_model_fini(struct top_model *model);

void top_model_resize(struct top_model *model, int rows, int cols);
enum top_effect top_model_key(struct top_model *model, uint32_t key);

/* Builds the next request; release it with top_request_fini. */
void top_model_request(struct top_model *model, struct top_request *out);
/* Moves the data of an update into the model. */
void top_model_take(struct top_model *model, struct top_update *update);

/* ---- for drawing ---- */

/* The chosen sweep as `ls` has it, and its place there; NULL: there is none. */
const json_t *top_model_sweep(const struct top_model *model, size_t *at);
int64_t top_sweep_count(const json_t *sweep, const char *state);
/* How the table is sorted, in words. */
const char *top_model_sorted(const struct top_model *model);
/* The text of TOP_PROMPT_CONFIRM; the caller frees it. */
char *top_model_confirmation(const struct top_model *model) MUST_USE;

#endif
