/* SPDX-License-Identifier: Apache-2.0 */
/* staging.h – takes staged files (store/staged.h) into the store, also when their agent
 * is gone. All of its state is on disk, so a new coordinator continues the work. */
#ifndef COORDINATOR_FILES_STAGING_H
#define COORDINATOR_FILES_STAGING_H

#include "coordinator/files/uploads.h"

struct coordinator;
struct hasher;
struct hold;
struct staging;

/* ---- staging.c: finds the files, and reports on them to the engine and to commands.
 */

struct staging *staging_open(struct coordinator *c) MUST_USE;
/* After its work on the thread pool, which counts in coordinator.works. */
void staging_close(struct staging *self, void (*closed)(void *coordinator));

/* Continues where earlier coordinators stopped, and retries refused files. */
void staging_resume(struct staging *self);
/* The engine has taken the report. */
void staging_note_report(struct staging *self, const struct report *report);
/* The records before an FX_STAGED are committed. */
void staging_committed(struct staging *self);
/* The hasher has finished a file. `files` is NULL unless that was the last of a trial.
 */
void staging_hashed(struct staging *self, const struct ev_files *files);
/* See uploads_config. */
bool staging_on_trial_file(void *coordinator,
                           const struct upload_offer *offer,
                           const struct ev_files *files);
bool staging_defers(void *coordinator, const struct upload_offer *offer);
/* Adds `storing` to a response if the command should wait for its sweeps' files.
 * With `expects_agents`, also for those that nobody is sending now. */
void staging_put_progress(const struct staging *self,
                          const struct hold *hold,
                          bool expects_agents,
                          json_t *out);

/* ---- hasher.c: replaces provisional hashes, one file at a time. */

struct hasher *hasher_create(struct coordinator *c) MUST_USE;
void hasher_add(struct hasher *self, const struct blob_hash *provisional);
/* The bytes of that file that have been read. */
uint64_t hasher_progress(const struct hasher *self, const char *provisional);
/* A file may have its final hash in the database, but not yet as its name. */
bool hasher_is_renaming(const struct hasher *self);
bool hasher_is_idle(const struct hasher *self);
void hasher_cancel(struct hasher *self);
void hasher_destroy(struct hasher *self);

#endif
