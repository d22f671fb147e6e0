/* SPDX-License-Identifier: Apache-2.0 */
/* save_plan.h – what a trial's files show about its checkpoints, and when to act. Pure.
 *
 * No snapshot is due while a file is half written, and no stop while one is growing.
 * Logs are written all the time, so they delay neither. */
#ifndef AGENT_FILES_SAVE_PLAN_H
#define AGENT_FILES_SAVE_PLAN_H

#include "agent/files/trial_manifest.h"

/* Files that are written closer together belong to one save. */
#define SAME_SAVE_S 10

/* Both by the path below the trial's directory, or by the name alone. */
bool path_is_log(const char *path);
bool path_is_model(const char *path);

/* Of a manifest's files, without logs. */
struct save_summary {
    uint64_t digest;      /* of names, sizes and times; 0: there are none */
    uint64_t models;      /* the same of large files and those named like a model */
    uint64_t best_models; /* … and of those with "best" in their names */
    bool is_writing, has_open_model;
    uint64_t open_bytes;
};

bool trial_file_is_state(const struct trial_file *file);
struct save_summary save_summary_of(const struct trial_manifest *manifest);

/* Whether the program ended between two files of a save: it has rewritten one since the
 * snapshot, but not another that followed it closely then. */
bool save_is_partial(const struct trial_manifest *snapshot,
                     const struct trial_manifest *now);

/* The newest entry whose path ends with the pattern. Without one, the newest of the
 * files that look most like a checkpoint. NULL: there is none. */
const struct trial_file *latest_checkpoint(const struct trial_manifest *manifest,
                                           const char *pattern);

/* ---- snapshots of a running attempt ---- */

struct save_watch {
    uint64_t saved; /* the digest of the last snapshot; the caller sets it */
    struct save_summary seen;
    int64_t unsaved_ms, open_ms;
};

enum save_action {
    SAVE_WAIT,
    SAVE_SNAPSHOT,
    SAVE_IGNORE_OPEN /* the open files grow too slowly to be a save */
};

enum save_action
save_watch_step(struct save_watch *watch, struct save_summary now, int64_t elapsed_ms);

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
    bool is_saving;
    int64_t since_report_ms, since_save_ms;
    uint32_t early_saves; /* since the last report, and too late to belong to it */
    bool is_unfinished;   /* the files have one such save, and its step is not over */
};

void step_watch_step(struct step_watch *watch,
                     struct save_summary now,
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

/* The files that an attempt's processes have open for writing, without logs. */
struct open_files {
    uint64_t bytes;
    bool has_model;
};

/* Starts zeroed. */
struct pause_watch {
    uint64_t bytes;
    int64_t stalled_ms;
    int64_t paused_ms; /* since it last saved */
    bool has_saved;
};

/* Returns whether the program is saving. */
bool pause_watch_step(struct pause_watch *watch,
                      struct open_files now,
                      int64_t elapsed_ms);

#endif
