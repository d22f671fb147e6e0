/* SPDX-License-Identifier: Apache-2.0 */
/* trial_saves.h – the files that follow a trial from one attempt to the next. They are
 * beside its checkpoint directory, in TRIAL.files/:
 *
 *   project/, artifacts/   the running attempt's working copy and $WINNOW_ARTIFACTS
 *   running-ATTEMPT        says that those are newer than any snapshot
 *   save-N/                snapshots (snapshot.h), the newest with the highest number
 *   save-N/unfinished      its step was not over; not empty after the step's report
 *   skips                  the program's steps have shown that it skips such a step
 *   went-back              one byte for each time since the last report
 *   best                   the least loss that the trial has reported, as a double
 *   failures               one byte for each attempt in a row that could not start
 *
 * A snapshot is removed only once the program has trained on from a later one, or from
 * scratch. Between attempts, the checkpoint directory matches the one to resume from.
 * Blocking; any thread, one at a time. */
#ifndef AGENT_FILES_TRIAL_SAVES_H
#define AGENT_FILES_TRIAL_SAVES_H

#include "agent/files/save_archive.h"
#include "agent/files/save_plan.h"
#include "agent/files/work_copy.h"

struct trial_saves {
    char *dir, *checkpoint_dir, *artifacts_dir, *project_top, *marker;
    struct work_copy *copy; /* borrowed; NULL: the trial has none */
    VEC(uint64_t) numbers;  /* of the snapshots, ascending */
    uint64_t inherited;     /* the last of them that an earlier attempt took */
    uint64_t trusted;       /* to resume from, or to fall back on; 0: none */
    uint64_t in_use;        /* is being read elsewhere; the caller sets it; 0: none */
    int64_t unchanged_ms;   /* since the files differed from the newest snapshot */
    size_t failures;
    struct save_watch watch;
    struct step_watch step;
    struct reports reports;       /* of the attempt; the caller keeps them current */
    uint64_t reports_at_snapshot; /* a later one confirms the newest snapshot */
    bool has_earlier_reports;     /* of earlier attempts; the caller sets it */
    bool was_unfinished;          /* the step of the snapshot to resume from */
    size_t went_back;             /* as the file */
    bool skips_steps; /* as the file; the caller sets it before SAVES_AHEAD */
    double best_loss, earlier_best_loss; /* the caller keeps the first current */
    double stored_best_loss;
    uint64_t first_best_models;
    bool can_go_back;      /* from that snapshot, with SAVES_AHEAD */
    uint64_t first_models; /* as in save_summary, when the attempt began */
    bool has_trained;    /* the attempt has reported its objective, or saved a model */
    bool was_cut;        /* the last attempt ended in the middle of a save */
    bool has_checkpoint; /* of any kind, to resume from */
    char *latest;        /* its name in `latest_place`; NULL: it is not known */
    enum file_place latest_place;
};

/* Touches no file. */
void trial_saves_init(struct trial_saves *saves,
                      const char *checkpoint_dir,
                      uint32_t attempt);
void trial_saves_fini(struct trial_saves *saves);

/* Takes over from earlier attempts, also one whose agent has died, and chooses the
 * snapshot to resume from. `pattern` is for latest_checkpoint. */
enum err_code trial_saves_recover(struct trial_saves *saves,
                                  const char *pattern,
                                  struct err *err) MUST_USE;
/* Once the copy is made, and the clock has ticked. Restores the snapshot if it
 * `resumes`. */
enum err_code
trial_saves_begin(struct trial_saves *saves, bool resumes, struct err *err) MUST_USE;
/* False once a later attempt has taken the directory. */
bool trial_saves_are_own(const struct trial_saves *saves);

/* While the program runs: takes a snapshot if one is due. */
void trial_saves_poll(struct trial_saves *saves, int64_t elapsed_ms);
/* The path of the newest snapshot's mark, if its step is not over. Owned. */
char *trial_saves_unfinished_mark(const struct trial_saves *saves) MUST_USE;
/* Whether the attempt has written a best model, although an earlier one did better. */
bool trial_saves_lost_best(const struct trial_saves *saves);
/* Trusts the newest snapshot if a report has shown that it was not within a save. */
void trial_saves_confirm(struct trial_saves *saves);

/* A snapshot from which another machine can resume, without older ones to go back to.
 */
struct snapshot_choice {
    char *dir; /* owned; NULL: there is none */
    uint64_t number;
    uint64_t digest; /* as in save_summary */
};

/* During an attempt, a save counts once its program has paused or reported after it. */
struct snapshot_choice trial_saves_choose(const struct trial_saves *saves,
                                          bool is_running);
/* Before trial_saves_recover, in an empty directory: makes an archive's files the first
 * snapshot. Sets the archive's directories. */
enum err_code trial_saves_import(struct trial_saves *saves,
                                 struct save_archive *archive,
                                 struct err *err) MUST_USE;

enum saves_end {
    SAVES_EXITED, /* by itself and successfully, so open files are complete */
    SAVES_PAUSED, /* stopped between two saves, so other open files are logs */
    SAVES_KILLED,
    SAVES_FAILED, /* perhaps because of the files that it was given */
    SAVES_AHEAD,  /* the snapshot is ahead of the reports, so it is dropped */
    SAVES_DISCARDED
};

/* After the exit. Returns whether the attempt's directories may be emptied. */
bool trial_saves_end(struct trial_saves *saves, enum saves_end end);
/* So that names in snapshots do not keep files from being moved into the store. */
void trial_saves_discount_links(const struct trial_saves *saves,
                                struct trial_manifest *manifest);

#endif
