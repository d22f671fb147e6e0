/* SPDX-License-Identifier: Apache-2.0 */
/* directory.h – TRIAL.files/, which is beside a trial's checkpoint directory:
 *
 *   project/, artifacts/   the running attempt's working copy and $WINNOW_ARTIFACTS
 *   running-ATTEMPT        says that those are newer than any snapshot
 *   save-N/                snapshots (snapshot.h), the newest with the highest number
 *   save-N/unfinished      its step was not over; not empty after the step's report
 *   model/                 as a snapshot, the save of the best report
 *   model/about            its kept_model
 *   reports                the last attempt's best_reports
 *   failures, went-back, gap   the counts of saves_marks, as their sizes
 *   skips, rewinding, first-save   its flags
 *   best                   its loss, as a double
 *
 * Blocking; any thread, one at a time. */
#ifndef AGENT_SAVES_DIRECTORY_H
#define AGENT_SAVES_DIRECTORY_H

#include "agent/files/trial_manifest.h"
#include "agent/saves/engine/saves.h"

#define SAVES_MARKER_PREFIX "running-"
#define KEPT_MODEL_NOTE     "about"

struct saves_dir {
    char *path;
    char *roots[PLACE_OUTSIDE]; /* of the attempt's places; NULL: it has no copy */
    char *marker;               /* the one that SAVES_RELEASE removes; NULL: none */
    struct saves_marks marks;   /* as they are on disk */
};

/* The directory as it was at one moment. Starts zeroed. */
struct saves_contents {
    snapshot_list snapshots; /* their listings are in … */
    VEC(struct trial_manifest) manifests;
    VEC(char *) paths;
    char *marker; /* of any attempt; NULL: none */
    struct saves_marks marks;
};

enum err_code saves_dir_read(const struct saves_dir *dir,
                             struct saves_contents *out,
                             struct err *err);
void saves_contents_fini(struct saves_contents *contents);
#define AUTO_SAVES_CONTENTS CLEANUP(saves_contents_fini)

bool saves_dir_has_snapshot(const struct saves_dir *dir);
/* Writes those that differ from `dir->marks`. */
enum err_code
saves_dir_write_marks(struct saves_dir *dir, struct saves_marks marks, struct err *err);
/* Owned. */
char *saves_dir_snapshot(const struct saves_dir *dir, uint64_t number) MUST_USE;
char *saves_dir_unfinished(const struct saves_dir *dir, uint64_t number) MUST_USE;
char *saves_dir_model(const struct saves_dir *dir) MUST_USE;
/* Sets `kept` and `earlier`. */
void saves_dir_read_best(const struct saves_dir *dir, struct saves_event *event);
/* May run beside the other functions. */
void saves_dir_write_best(const struct saves_dir *dir,
                          const struct best_reports *reports);
/* As snapshot_count_links, for all snapshots and the model. */
struct map_u64 saves_dir_count_links(const struct saves_dir *dir) MUST_USE;
void saves_links_fini(struct map_u64 *links);

/* ---- perform.c */

enum err_code saves_perform(struct saves_dir *dir,
                            const struct saves_action *action,
                            struct err *err);
/* Puts a snapshot's files into the places whose bits are set. */
enum err_code saves_restore(const struct saves_dir *dir,
                            const struct saves_action *snapshot,
                            unsigned places,
                            struct err *err);

#endif
