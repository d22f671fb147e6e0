/* SPDX-License-Identifier: Apache-2.0 */
/* timing.h – when a running program is between two saves, and between two steps. All
 * watches start zeroed. */
#ifndef AGENT_SAVES_ENGINE_TIMING_H
#define AGENT_SAVES_ENGINE_TIMING_H

#include "agent/saves/engine/classify.h"

/* The files of a save that is being written. */
struct open_files {
    uint64_t bytes;
    bool has_model; /* by its name */
};

/* ---- snapshots of a running attempt ---- */

struct open_file {
    uint64_t id, size;
    int64_t open_ms;
    int64_t model_ns; /* as in save_summary, when it was opened */
    int64_t given_ns; /* its time, if an earlier attempt left it open; else 0 */
    bool is_model;    /* by its name */
    bool stays_open;  /* so it is not part of a save, like a buffer or a history */
};

typedef VEC(struct open_file) open_file_list;

struct save_watch {
    struct save_summary seen;
    open_file_list files;
    bool is_writing;
    struct open_files open;
    uint64_t version; /* of the closed files, and the ids of those that stay open */
    uint64_t saved;   /* the version in the last snapshot; the caller sets it */
    int64_t unsaved_ms;
};

/* With the files that the program is given, before it starts. */
void save_watch_begin(struct save_watch *watch, trial_files files);
/* Returns whether a snapshot is due. */
bool save_watch_step(struct save_watch *watch, trial_files files, int64_t elapsed_ms);

/* ---- saves that come before their step's report ---- */

/* Of the attempt's objective. */
struct reports {
    uint64_t count;
    int64_t step_ms; /* the longest time between two */
};

/* The time after a report in which a save still belongs to it. */
int64_t save_delay_ms(struct reports reports);

/* A program that saves, evaluates and then saves its best model cannot resume from the
 * first save: it would skip the rest of that step. */
struct step_watch {
    uint64_t reports, models; /* as last seen */
    bool has_saved;
    int64_t since_report_ms, since_save_ms;
    uint32_t early_saves; /* since the last report, and too late to belong to it */
    bool is_unfinished;   /* the files have one such save, and its step is not over */
};

void step_watch_step(struct step_watch *watch,
                     const struct save_watch *files,
                     struct reports reports,
                     int64_t elapsed_ms);

/* What is known when a resumed attempt first reports its objective. */
struct first_report {
    int64_t step, gap_step; /* as in msg_assign */
    bool has_step;          /* the program printed it */
    bool was_unfinished;    /* the step of the save that it resumed from */
    uint32_t early_saves;
};

/* The printed steps can show it. */
bool first_report_is_comparable(struct first_report report);
/* Whether the step of that save will never be reported. */
bool first_report_skips_a_step(struct first_report report);

/* ---- stopping between two saves ---- */

struct stop_watch {
    /* The caller sets these at the request: */
    int64_t grace_ms;
    uint64_t reports;
    bool expects_save; /* the request came shortly after a report */
    bool has_signal;   /* `run.save_signal` */

    bool awaits_save; /* the program has got that signal … */
    uint64_t digest;  /* … when its files were these */
    uint64_t bytes;
    int64_t stalled_ms;
    int64_t paused_ms; /* since it last saved */
    bool has_saved;
};

struct stop_sample {
    struct open_files open; /* by the program's descriptors */
    uint64_t digest;        /* as in save_summary */
    struct reports reports;
    int64_t elapsed_ms;
    bool is_overdue;
};

enum stop_action {
    STOP_WAITS,
    STOP_SIGNALS, /* or terminates, if no process handles the signal */
    STOP_TERMINATES,
    STOP_CUTS_SAVE
};

enum stop_action stop_watch_step(struct stop_watch *watch, struct stop_sample now);

#endif
