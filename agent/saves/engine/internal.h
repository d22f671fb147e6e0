/* SPDX-License-Identifier: Apache-2.0 */
/* internal.h – what the parts of the engine share. */
#ifndef AGENT_SAVES_ENGINE_INTERNAL_H
#define AGENT_SAVES_ENGINE_INTERNAL_H

#include "agent/saves/engine/saves.h"

/* Without hard links, a snapshot is a copy, which must not hold the trial up. */
#define COPY_BYTES_MAX ((uint64_t)1 << 30)

/* ---- saves.c */

void saves_queue(struct saves *saves, struct saves_action action);
void saves_queue_marks(struct saves *saves);
void saves_notify(struct saves *saves, enum saves_notice notice);

/* ---- snapshots.c: the list of snapshots. Changes queue their actions. */

/* These return a zeroed snapshot if there is none. */
struct snapshot snapshot_find(const struct saves *saves, uint64_t number);
struct snapshot snapshot_before(const struct saves *saves, uint64_t number);
struct snapshot snapshot_newest(const struct saves *saves);
/* The one to resume from, after the failures so far. */
uint64_t snapshot_choose(const struct saves *saves);
/* The program has failed with each of them. */
bool snapshots_are_used_up(const struct saves *saves);

/* Of the files in `saves->rollback`. */
struct saves_action snapshot_action(const struct saves *saves, uint64_t copy_bytes_max);
/* A snapshot of the running attempt cannot be taken. */
void saves_miss_snapshot(struct saves *saves);
/* Drops those between the two numbers, apart from the trusted one. */
void snapshots_drop_between(struct saves *saves, uint64_t after, uint64_t before);
/* Drops this one and the later ones, and then the newest while its step is unfinished.
 */
void snapshots_go_back(struct saves *saves, uint64_t from);

/* ---- newest_save.c */

/* The first reported step that the newest save among the files lacks; 0: none, or the
 * times do not show it. The times are as in model_search. */
int64_t first_unsaved_step(trial_files files,
                           report_list reports,
                           int64_t since_ms,
                           struct save_lead lead);

/* ---- running.c */

void saves_on_started(struct saves *saves, const struct saves_event *event);
void saves_on_polled(struct saves *saves, const struct saves_event *event);
/* After save_watch_step. */
void saves_follow_step(struct saves *saves, int64_t elapsed_ms);
/* Drops the snapshots that were kept in case the program could not start. */
void saves_note_training(struct saves *saves);

/* ---- best_save.c */

void best_save_begin(struct saves *saves, const struct saves_event *event);
/* `room` is the space for a copy, where there are no hard links. */
void best_save_follow(struct saves *saves, trial_files live, uint64_t room);
void best_save_note_first(struct saves *saves, trial_files live);
void best_save_drop(struct saves *saves);

/* ---- settling.c */

void saves_on_opened(struct saves *saves, const struct saves_event *event);
void saves_on_exited(struct saves *saves, const struct saves_event *event);

#endif
