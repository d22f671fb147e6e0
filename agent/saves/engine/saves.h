/* SPDX-License-Identifier: Apache-2.0 */
/* saves.h – decides which files follow a trial from one attempt to the next. Pure: it
 * takes events, and queues actions. agent/saves/README.md has the invariants.
 *
 * After each event, the caller takes the actions one by one, and reports each result.
 * Listings must stay valid until there is none left. */
#ifndef AGENT_SAVES_ENGINE_SAVES_H
#define AGENT_SAVES_ENGINE_SAVES_H

#include "agent/saves/engine/rollback.h"
#include "agent/saves/engine/timing.h"
#include "package/rules/model_choice.h"

/* ---- what is on disk ---- */

/* Where saves have had no snapshot. */
enum saves_gap {
    GAP_NONE,
    GAP_BEFORE_NEWEST,
    GAP_AFTER_NEWEST
};

struct saves_marks {
    size_t failures;  /* attempts in a row that could not start */
    size_t went_back; /* times since the last report */
    size_t gap;       /* see saves_gap */
    double best_loss; /* the least that the trial has reported; INFINITY: none */
    bool skips_steps; /* after an unfinished step, as the program's steps have shown */
    bool is_in_first_save; /* it was interrupted then, and has not trained since */
    bool is_rewinding; /* the files are being changed, so only the snapshots count */
};

struct snapshot {
    uint64_t number;
    bool is_unfinished; /* as in step_watch */
    bool was_reported;  /* its unfinished step has had its report */
    struct listing listing;
};

typedef VEC(struct snapshot) snapshot_list; /* the oldest first */

/* The save of a best report, apart from the snapshots. */
struct kept_model {
    double loss;
    int64_t step;
    int64_t time_ms; /* of its newest file */
    size_t files;    /* 0: there is none */
};

/* ---- events ---- */

enum saves_event_kind {
    SAVES_OPENED, /* is repeated, with new listings, until the phase is SAVES_READY */
    SAVES_STARTED,
    SAVES_POLLED,
    SAVES_EXITED
};

enum saves_end {
    SAVES_SUCCEEDED, /* it exited with 0, so its open files are complete */
    SAVES_PAUSED,    /* it was stopped between two saves */
    SAVES_KILLED,
    SAVES_FAILED /* perhaps because of the files that it was given */
};

/* The attempt's best report and its neighbours. Starts zeroed. */
struct best_reports {
    struct timed_report around[3], last;
    struct timed_report first;
    struct save_lead lead; /* the caller sets it for a later attempt */
    size_t len, best;
};

/* Returns whether it is the best so far, or the one after that. */
bool best_reports_add(struct best_reports *reports, struct timed_report report);

typedef VEC(struct timed_report) report_list;

/* What the attempt's output has shown so far. */
struct saves_progress {
    struct reports reports;
    struct best_reports best;
    int64_t now_ms;
    double best_loss;
    bool is_ahead;    /* its checkpoint is ahead of the trial's reports */
    bool skips_steps; /* its printed steps show that */
    bool has_started_over;
    bool was_told_to_stop;
};

struct saves_event {
    enum saves_event_kind kind;
    struct listing live; /* the attempt's files, or those that an earlier one left */
    snapshot_list snapshots; /* unless the program is running */
    struct saves_progress progress;
    /* SAVES_OPENED: */
    struct saves_marks marks;
    bool is_abandoned; /* an earlier attempt's files are still in place */
    /* SAVES_STARTED: */
    struct kept_model kept;
    struct best_reports
        earlier; /* whose attempt may have died before it kept its save */
    /* SAVES_POLLED: */
    int64_t elapsed_ms;
    uint64_t free_bytes;
    uint64_t in_use; /* a snapshot that is being read; 0: none */
    /* SAVES_EXITED: */
    enum saves_end end;
    report_list reports; /* all of the attempt, if it is a member of a population */
    bool repeats_rows;   /* a table has its first rows twice */
    bool has_new_state;  /* by content, at the top of the checkpoint directory */
};

/* ---- actions ---- */

enum saves_action_kind {
    SAVES_MARK,     /* writes `marks` */
    SAVES_SNAPSHOT, /* of `files`; ERR_AGAIN if the program has changed one */
    SAVES_FINISH,   /* the snapshot's step is over */
    SAVES_SYNC,     /* makes the snapshot survive a loss of power */
    SAVES_DROP,     /* removes the snapshot */
    SAVES_KEEP,  /* `files` as `model`, instead of the last such; without files, none */
    SAVES_RESET, /* makes the checkpoint directory match the snapshot, or empties it */
    SAVES_REMOVE,  /* `files`, the last one first */
    SAVES_RESTORE, /* `files`, which are in a snapshot */
    SAVES_CLOSE,   /* `files` no longer count as open */
    SAVES_RELEASE  /* the snapshots alone hold the working copy and the artifacts now */
};

struct saves_action {
    enum saves_action_kind kind;
    uint64_t number; /* of the snapshot */
    trial_files files;
    struct saves_marks marks;
    struct kept_model model;
    bool omits_cut; /* SAVES_RESET: see files_without_cut */
    /* SAVES_SNAPSHOT: */
    uint64_t earlier; /* the one before it; 0: none */
    bool replaces;    /* that one has the same saves */
    bool is_unfinished, is_running;
    bool may_copy; /* large files too, where there are no hard links */
};

/* ---- results ---- */

enum saves_notice {
    SAVES_NOTICE_CUT,
    SAVES_NOTICE_NO_SNAPSHOT,
    SAVES_NOTICE_UNLISTED,
    SAVES_NOTICE_NO_LATEST,
    SAVES_NOTICE_SKIPPED_STEP,
    SAVES_NOTICE_OLDER_FILES,
    SAVES_NOTICE_WITHOUT_FILES,
    SAVES_NOTICE_CANNOT_RESUME,
    SAVES_NOTICE_STARTED_OVER,
    SAVES_NOTICE_REPEATED_ROWS,
    SAVES_NOTICE_IGNORED_SOURCE,
    SAVES_NOTICE_NR
};

/* How the program is started. Constant from SAVES_READY on. */
struct saves_start {
    uint64_t snapshot; /* whose files it gets; 0: none */
    bool is_fallback;  /* the attempts before it could not start; as `omits_cut` */
    bool is_resumed;   /* it gets a checkpoint, and not only logs */
    bool uses_checkpoint_dir, adds_resume_args;
    bool was_unfinished; /* the step of that snapshot */
    bool can_go_back;    /* to an older snapshot, or to the trial's start */
    char *latest;        /* its name in `latest_place`; NULL: it is not known */
    enum file_place latest_place;
};

/* Why the trial needs another attempt. */
enum saves_restart {
    SAVES_RESTART_NONE,
    SAVES_RESTART_FALLBACK,
    SAVES_RESTART_AHEAD, /* From here on, this attempt's files are not stored. */
    SAVES_RESTART_STARTED_OVER
};

enum saves_phase {
    SAVES_OPENING,
    SAVES_READY,
    SAVES_RUNNING,
    SAVES_SETTLING, /* it stays so if the files are left in place for the next attempt
                     */
    SAVES_SETTLED
};

/* Of the trial that this one continues, if that has the best value so far. */
struct source_model {
    char *name; /* the engine frees it; nullptr: none */
    enum file_place place;
    double loss;
    int64_t step;
};

struct saves_config {
    const char *pattern; /* for latest_checkpoint */
    VEC(const char *)
    metric_files; /* patterns of their base names; the engine frees the list */
    bool needs_latest;
    bool needs_files; /* it continues another trial, so it never starts without any */
    bool has_objective, keeps_best;
    bool is_output_dir; /* the checkpoint directory also gets logs */
    struct source_model source_model;
    int64_t gap_step; /* as in msg_assign; above 0 if earlier attempts have reported */
};

struct saves {
    struct saves_config config;
    enum saves_phase phase;
    struct saves_start start;
    unsigned notices; /* bits of saves_notice; they are only added */
    struct save_watch watch;
    struct step_watch step;
    bool has_saved; /* after SAVES_EXITED, like the next fields */
    enum saves_restart restart;
    int64_t unsaved_step; /* as in rec_ended */

    /* The rest is private. */
    struct saves_marks marks;
    snapshot_list snapshots;
    uint64_t inherited; /* the last number that an earlier attempt has used */
    uint64_t trusted;   /* to resume from, or to fall back on; 0: none */
    uint64_t in_use;
    struct saves_progress progress;
    struct save_summary first; /* of the files that the program was given */
    struct kept_model kept;
    int64_t first_save_ms; /* of a model in this attempt; 0: none yet */
    uint64_t first_series;
    bool has_earlier_model;        /* `kept` is not of this attempt */
    trial_files kept_files;        /* for the last SAVES_KEEP */
    uint64_t version_at_objective; /* as in save_watch, at the first report */
    uint64_t reports_at_snapshot;  /* a later one confirms the newest snapshot */
    uint64_t before_step;          /* the last snapshot before the current early save */
    bool ends_step;                /* the last poll did */
    int64_t unchanged_ms;          /* since the files differed from that snapshot */
    bool has_trained;              /* so the files that it was given were usable */
    bool has_made_room;            /* so there may be no snapshot to go back to */
    struct rollback rollback;
    trial_files closed;
    VEC(struct saves_action) actions;
};

struct saves saves_init(struct saves_config config);
void saves_fini(struct saves *saves);
void saves_step(struct saves *saves, const struct saves_event *event);
/* False: there is none left. */
bool saves_next_action(struct saves *saves, struct saves_action *action_out);
/* Unless the program is running, an error cancels the remaining actions. */
void saves_action_done(struct saves *saves,
                       const struct saves_action *action,
                       enum err_code code);

/* The newest snapshot, if this attempt took it and its step is not over; or 0. */
uint64_t saves_unfinished(const struct saves *saves);
/* A snapshot from which another machine can resume without older ones; 0: none. */
uint64_t saves_transferable(const struct saves *saves);

struct save_lead saves_lead(const struct saves *saves);
/* Whether no report of the trial was better than that of the kept model. */
bool saves_keeps_result(const struct saves *saves);

/* For the attempt's first report: sets `is_ahead` and `skips_steps`. Returns whether a
 * step is lost without notice of the coordinator. Reads only `config` and `start`, so
 * it may run beside the other functions. */
bool saves_judge_first_report(const struct saves *saves,
                              struct first_report report,
                              struct saves_progress *progress);

#endif
