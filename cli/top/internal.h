/* SPDX-License-Identifier: Apache-2.0 */
/* internal.h – declarations that only the files of cli/top/ use. */
#ifndef CLI_TOP_INTERNAL_H
#define CLI_TOP_INTERNAL_H

#include "analysis/pace.h"
#include "base/base.h"
#include "base/json.h"
#include "cli/term/canvas.h"
#include "cli/term/term.h"
#include "client/connection/where.h"
#include "coordinator/engine/event.h"
#include "core/spec/sweep_spec.h"

/* ---- failures.c: the most recent failed trials and their errors. */

/* Returns {"number", "reason"} for each, newest first. The reason includes the last
 * error line of the log, if there is one. New reference. */
json_t *top_failures(struct look *look, const char *sweep);

/* ---- trend.c: the best value after each trial of a sweep, and the rate at which
 * trials end. */

struct trend {
    struct points best; /* each improvement and the last trial; x counts ended trials */
    struct pace pace;
};

/* Reads the response to `columns`. */
void trend_read(const json_t *columns, struct trend *out);
void trend_fini(struct trend *trend);

/* ---- update.c: the model's request for data, and the update that it gets back. Both
 * own their contents, so that they can move between threads. */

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
    uint64_t total;  /* trials that the sweep will try; 0: not known */
    int64_t ends_ms; /* estimated, on the wall clock; in the past: not known */
    json_t *trial;   /* the open one */
    json_t *points;  /* new points of its curve */
    json_t *log;     /* a new chunk of its log */
    char *message;   /* the result of the action */
    bool message_is_error;
};
void top_update_fini(struct top_update *update);

/* ---- fetch.c: fetches the data for `winnow top` and carries out the user's actions.
 * Calls may block on a coordinator; make one at a time, from any thread. */

struct top_fetch;

/* `where` is borrowed. Errors are those of look_open. */
enum err_code
top_fetch_open(const struct where *where, struct top_fetch **out, struct err *err);
/* NULL is fine. */
void top_fetch_close(struct top_fetch *fetch);

/* Fetches whatever may have changed since the last call. */
void top_fetch(struct top_fetch *fetch,
               const struct top_request *request,
               struct top_update *out);

/* ---- layout.c: divides the terminal's rows between the parts of the view. */

/* Heights of the parts below the header, from top to bottom. 0 hides a part. */
struct top_layout {
    int sweeps;   /* rows of the list, without its titles */
    int headline; /* 1: the selected sweep's progress */
    int panel;    /* the curve and the sidebar */
    int sidebar;  /* width of the sidebar with agents and failures; 0: none */
    int caption;  /* 1: how the table of trials is sorted and filtered */
    int trials;   /* its rows, without titles; at least 1 */
};

struct top_layout top_layout(int rows, int cols, size_t sweeps);

/* ---- model.c: the state of `winnow top` and its key bindings. The model does no I/O:
 * it produces requests and consumes updates. */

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
    int64_t ends_ms;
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

/* ---- screen.c: draws a canvas on the terminal and reads keys. Only one screen can be
 * open. */

/* Returns false, with nothing changed, unless stdin and stdout are a terminal with
 * cursor addressing. The terminal is restored on any exit except SIGKILL. */
bool screen_open(void);
void screen_close(void);

/* The current size of the terminal. */
void screen_size(int *rows, int *cols);
/* Sends the changes since the last call, or with `force` the entire canvas. */
void screen_draw(const struct canvas *canvas, bool force);
/* A code point or an enum top_key; 0: no key is pending. */
uint32_t screen_key(void);

/* ---- view.c: renders the model on a canvas. */

void top_view(const struct top_model *model, int64_t now_ms, struct canvas *out);

/* ---- its parts ---- */

/* Draws the table of trials, with titles, in `rows` rows starting at `at`. */
void top_view_trials(const struct top_model *model,
                     int64_t now_ms,
                     struct strip at,
                     int rows,
                     struct canvas *out);
/* Everything between the first and the last line, for an open trial. */
void top_view_trial(const struct top_model *model, int64_t now_ms, struct canvas *out);

enum style top_state_style(const char *state);
/* How long it ran or runs; "" for one that did not begin. */
void top_time_text(const json_t *trial, int64_t now_ms, struct strbuf *out);

#endif
