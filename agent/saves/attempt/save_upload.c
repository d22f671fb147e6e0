/* SPDX-License-Identifier: Apache-2.0 */
/* save_upload.c – sends a trial's last complete save to the coordinator as an artifact,
 * if no other agent can see its files. */
#include "agent/internal.h"

#include <unistd.h>

#include "agent/agent_internal.h"
#include "agent/capture.h"
#include "agent/saves/archive.h"
#include "agent/saves/trial_saves.h"
#include "base/minmax.h"
#include "base/sys/clock.h"
#include "core/work_files.h"

/* An attempt that is over sooner sends nothing. */
#define INTERVAL_LEASES_MIN 2
/* Packing and sending take at most this part of the time. */
#define BUSY_PARTS 5

struct save_upload {
    struct trial *trial;
    int64_t interval_ms; /* since the last save was chosen */
    int64_t busy_ms;     /* of that, to pack and send it */
    bool is_sending;
    uint64_t digest; /* of the last save that was sent */
    bool has_warned;

    uv_work_t work;
    bool is_packing;
    atomic_bool cancelled;
    struct snapshot_choice choice;
    struct capture capture;
};

struct save_upload *save_upload_create(struct trial *trial)
{
    struct save_upload *self = mem_alloc(sizeof *self);
    self->trial = trial;
    return self;
}

void save_upload_capture(const struct save_upload *self,
                         const struct snapshot_choice *choice,
                         struct capture *capture)
{
    const struct trial *trial = self->trial;
    AUTO_FREE char *name =
        mem_printf(RESUME_FILES_DIR "/%04u-%06llu.tar", trial->key.attempt,
                   (unsigned long long)choice->number);
    AUTO_FREE char *path =
        mem_printf("%s/%llu.tar", capture->dir, (unsigned long long)capture->id);
    struct save_archive archive = { choice->dir, trial->checkpoint_dir, path,
                                    .cancelled = capture->cancelled };
    struct err err = {};
    if (choice->dir == NULL || choice->digest == self->digest) {
        return;
    }
    if (save_archive_pack(&archive, capture->room, &err) == ERR_OK) {
        const struct captured file = { name, archive.hash, archive.size,
                                       .time_ms = clock_wall().ms };
        IGNORE_ERR(capture_hashed(capture, path, &file, &err), "see below");
    }
    unlink(path);
    if (err.code != ERR_OK && err.code != ERR_CLOSED) {
        strbuf_addf(&capture->said, "the checkpoint stays on this machine alone: %s\n",
                    err.msg);
    }
}

static void pack_run(uv_work_t *work)
{
    struct save_upload *self = container_of(work, struct save_upload, work);
    save_upload_capture(self, &self->choice, &self->capture);
}

static void hand_over(struct save_upload *self)
{
    struct trial *trial = self->trial;
    struct agent_file file;
    struct agent_event event = { .kind = AGENT_EV_FILES, .serial = trial->serial };
    event.as.files = (struct agent_ev_files){
        .files = &file, .len = artifacts_deposit(trial->agent, &self->capture, &file)
    };
    if (event.as.files.len > 0) {
        self->digest = self->choice.digest;
        agent_feed(trial->agent, &event);
    } else if (self->capture.said.len > 0 && !self->has_warned) {
        self->has_warned = true;
        artifacts_warn(trial, strbuf_str(&self->capture.said));
    }
}

static void pack_done(uv_work_t *work, int)
{
    struct save_upload *self = container_of(work, struct save_upload, work);
    if (!self->trial->abandoned) {
        hand_over(self);
    }
    capture_fini(&self->capture);
    mem_free(mem_take(&self->choice.dir));
    self->is_packing = false;
    trial_job_done(self->trial);
}

bool save_upload_is_due(struct save_upload *self, int64_t elapsed_ms)
{
    struct agent_core_counts counts;
    agent_core_counts(self->trial->agent->core, &counts);
    bool is_busy = self->is_packing || counts.is_uploading;
    self->interval_ms += elapsed_ms;
    self->is_sending &= is_busy;
    self->busy_ms += self->is_sending && counts.ready ? elapsed_ms : 0;
    return !is_busy && counts.ready
           && self->interval_ms >= MAX_OF(INTERVAL_LEASES_MIN * counts.lease_ms,
                                          BUSY_PARTS * self->busy_ms);
}

void save_upload_start(struct save_upload *self, struct snapshot_choice choice)
{
    struct agent *agent = self->trial->agent;
    if (choice.dir == NULL || choice.digest == self->digest) {
        mem_free(choice.dir);
        return;
    }
    self->choice = choice;
    self->interval_ms = self->busy_ms = 0;
    self->is_packing = self->is_sending = true;
    capture_init(&self->capture, depot_new_dir(agent->depot), ++agent->takings,
                 depot_room(agent->depot), &self->cancelled);
    self->trial->takings++;
    int rc = uv_queue_work(agent->loop, &self->work, pack_run, pack_done);
    ASSERT(rc == 0);
}

uint64_t save_upload_snapshot(const struct save_upload *self)
{
    return self->is_packing ? self->choice.number : 0;
}

void save_upload_cancel(struct save_upload *self)
{
    atomic_store(&self->cancelled, true);
}
