/* SPDX-License-Identifier: Apache-2.0 */
/* progress.h – how far a sweep is, on stderr: one line redrawn on a terminal, else a
 * line an improvement and about every tenth of the way. */
#ifndef CLI_TERM_PROGRESS_H
#define CLI_TERM_PROGRESS_H

#include <stddef.h>
#include <stdint.h>

#include "base/json.h"
#include "base/strbuf.h"
#include "base/times.h"
#include "core/states.h"

struct where;

/* Writes a line to show instead of the counts, or nothing. */
typedef void
progress_describe_fn(const struct where *where, const char *id, struct strbuf *line);

/* What is shown; name is borrowed. */
struct progress_view {
    const char *name;
    uint32_t counts[TRIAL_STATE_NR];
    uint64_t total;     /* 0: not known */
    bool is_population; /* so `total` counts steps, and … */
    uint64_t step;      /* … this is the one that all members have passed */
    bool has_best;
    double best;
    bool has_best_trial;
    uint32_t best_trial;
    bool paused;
    const char *waiting; /* why nothing is running; NULL: something is */
    /* Asks for the time left, with the arguments below; NULL: it is not shown. */
    int64_t (*left_ms)(const struct where *where, const char *id);
    progress_describe_fn *describe; /* may be NULL */
    const struct where *where;
    const char *id;
};

struct progress {
    bool quiet;
    bool tty;
    bool is_shared; /* another thread draws the status line */
    bool begun;
    struct mono start;   /* of this process's share */
    uint64_t done_start; /* done before it */
    uint64_t done_said;  /* plain lines: done at the last one */
    double best_said;
    bool has_best_said, has_said_failure;
    size_t drawn; /* a status line stands on the terminal: its characters */
    struct mono drawn_at;
    struct mono
        reason_at; /* when a reason to wait may be printed; 0: it does not wait */
    uint64_t reasons_said[8]; /* hashes of the last ones */
    unsigned reasons;         /* printed so far */
    struct mono ends_at;      /* as estimated last */
    struct mono estimate_at;  /* when to ask again */
};

/* The columns of standard error; 80 if it has none. */
size_t progress_width(void);

/* Whether a script of `winnow optuna` runs the trials in its own process, and prints
 * here too. */
bool progress_shares_terminal(void);

void progress_init(struct progress *progress, bool quiet);
/* Shows the view if it is time to. */
void progress_show(struct progress *progress,
                   const struct progress_view *view,
                   struct mono now);
/* The same for a line of the caller's own, which is cut to the terminal's width; never
 * plain. */
void progress_draw(struct progress *progress, struct strbuf *line, struct mono now);
/* Removes the status line, so that other text can be printed. */
void progress_clear(struct progress *progress);

/* One line without newline: "12/50 done, 2 running, best 0.93 (trial 7), …". */
void progress_line(const struct progress *progress,
                   const struct progress_view *view,
                   struct mono now,
                   struct strbuf *out);

/* From a sweep in the response to a poll (coordinator/requests/hold.c); borrows. */
void progress_from_status(const json_t *sweep, struct progress_view *out);
/* From the answer to the look-up `progress`; borrows the name from it. It knows neither
 * the total nor which trial is best. */
void progress_from_json(const json_t *response, struct progress_view *out);

#endif
