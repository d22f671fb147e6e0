/* SPDX-License-Identifier: Apache-2.0 */
/* staging.c – scans the store for staged files while there are any. */
#include "coordinator/files/staging.h"

#include "base/sys/clock.h"
#include "base/sys/dir.h"
#include "base/sys/fsx.h"
#include "coordinator/coordinator_internal.h"
#include "coordinator/engine/selection.h"
#include "coordinator/files/artifact_files.h"
#include "coordinator/files/files.h"
#include "coordinator/files/upload_order.h"
#include "store/staged.h"
#include "store/store.h"

#define SCAN_MS 1000
/* An agent offers a deferred file again within this time. */
#define REPEATED_OFFER_MS 3000

/* A staged file that has not been refused. */
struct pending_file {
    struct upload_offer offer;
    uint32_t sweep, trial;
    uint64_t run, arrived;
    bool is_in_home; /* in its staging directory */
};

struct scan {
    bool resumes;
    bool found_any;
    VEC(struct pending_file) files;
    struct blob_hashes unhashed; /* if it resumes */
};

struct staging {
    struct coordinator *c;
    uv_timer_t timer;
    uv_work_t work;
    struct store_reader *reader;
    struct scan running, last;
    trial_uploads order;     /* of `last` */
    struct mono deferred_at; /* when an agent was last told to wait */
    bool is_scanning;
    bool resumes;                        /* the next scan does */
    unsigned uncommitted;                /* FX_STAGED effects */
    uint64_t changes, scanning, scanned; /* how many there were, and which scans saw */
    struct ev_files admitted;            /* the newest file */
    struct map_u64 unended;              /* attempts that have reported staged files */
    VEC(struct upload_offer) postponed;  /* until a file has been hashed */
    void (*closed)(void *coordinator);
};

/* ---- on the thread pool ---- */

static void list_unhashed(const char *artifacts, struct blob_hashes *out)
{
    AUTO_FREE char *path = mem_printf("%s/%.2s", artifacts, PROVISIONAL_HASH_PREFIX);
    AUTO_DIR struct dir dir = dir_open(path);
    struct blob_hash hash;
    while (dir_next(&dir)) {
        if (hash_is_provisional(dir.name)
            && blob_hash_parse(str_from(dir.name), &hash)) {
            vec_push(&out->items, hash);
        }
    }
}

static void run_scan(uv_work_t *work)
{
    struct staging *self = work->data;
    struct scan *scan = &self->running;
    const char *home = self->c->home;
    AUTO_FREE char *artifacts = artifact_files_dir(home);

    if (scan->resumes) {
        list_unhashed(artifacts, &scan->unhashed);
    }
    if (self->reader == NULL
        && store_reader_open(home, &self->reader, NULL) != ERR_OK) {
        return;
    }
    (void)staged_collect(self->reader, false);
    AUTO_TRIAL_FILES struct trial_file_list all =
        trial_files_find(self->reader, PROVISIONAL_HASH_PREFIX);
    scan->found_any = all.items.len > 0;
    for (size_t i = 0; i < all.items.len; i++) {
        const struct trial_file *file = &all.items.ptr[i];
        struct pending_file pending = { .offer.size = file->size,
                                        .sweep = file->sweep,
                                        .trial = file->trial,
                                        .run = file->run,
                                        .is_in_home = fsx_exists(file->staged_path) };
        pending.arrived = staged_arrived(home, file->hash);
        (void)blob_hash_parse(str_from(file->hash), &pending.offer.hash);
        if (scan->resumes && (pending.is_in_home || pending.arrived == file->size)) {
            artifact_files_refuse(artifacts, &pending.offer.hash, NULL);
        }
        if (file->has_ended && !staged_is_refused(home, file->hash)) {
            vec_push(&scan->files, pending);
        }
    }
}

/* ---- scans ---- */

static void scan_fini(struct scan *scan)
{
    vec_fini(&scan->files);
    vec_fini(&scan->unhashed.items);
}

static void order_uploads(struct staging *self)
{
    trial_uploads order = {};
    for (size_t i = 0; i < self->last.files.len; i++) {
        const struct pending_file *file = &self->last.files.ptr[i];
        if (file->is_in_home || file->arrived >= file->offer.size) {
            continue;
        }
        if (trial_upload_find(&order, file->run) == NULL) {
            uint32_t rank =
                engine_trial_rank(self->c->engine, file->sweep, file->trial);
            vec_push(&order,
                     ((struct trial_upload){ file->run, file->sweep, .rank = rank }));
        }
        trial_upload_find(&order, file->run)->missing_bytes +=
            file->offer.size - file->arrived;
    }
    upload_order_decide(&order, &self->order, clock_mono());
    vec_fini(&self->order);
    self->order = order;
}

bool staging_defers(void *coordinator, const struct upload_offer *offer)
{
    const struct coordinator *c = coordinator;
    struct staging *self = c->staging;
    if (self->order.len < 2 || !hash_is_provisional(offer->hash.hex)
        || !engine_peer_can_wait(c->engine, offer->peer)) {
        return false;
    }
    for (size_t i = 0; i < self->last.files.len; i++) {
        const struct pending_file *file = &self->last.files.ptr[i];
        const struct trial_upload *trial =
            blob_hash_eq(&file->offer.hash, &offer->hash)
                ? trial_upload_find(&self->order, file->run)
                : NULL;
        if (trial != NULL && trial->is_deferred) {
            self->deferred_at = clock_mono();
            return true;
        }
    }
    return false;
}

static void on_timer(uv_timer_t *timer);

static void on_scanned(uv_work_t *work, int)
{
    struct staging *self = work->data;
    struct coordinator *c = self->c;
    bool has_changed = self->scanned != self->scanning;
    c->works--;
    coordinator_wake(c);
    scan_fini(&self->last);
    self->last = self->running;
    self->scanned = self->scanning;
    self->is_scanning = false;
    if (c->phase != PHASE_RUN) {
        return;
    }
    order_uploads(self);
    for (size_t i = 0; i < self->last.unhashed.items.len; i++) {
        hasher_add(c->hasher, &self->last.unhashed.items.ptr[i]);
    }
    for (size_t i = 0; i < self->last.files.len && self->uncommitted == 0; i++) {
        const struct pending_file *file = &self->last.files.ptr[i];
        if (file->is_in_home) {
            uploads_offer(c->uploads, 0, &file->offer.hash, file->offer.size,
                          clock_mono());
        }
    }
    if (self->changes != self->scanned || self->last.found_any) {
        uv_timer_start(&self->timer, on_timer,
                       self->changes != self->scanned ? 0 : SCAN_MS, 0);
    }
    if (has_changed && self->last.files.len == 0) {
        holds_respond(c, NULL);
    }
}

static void on_timer(uv_timer_t *timer)
{
    struct staging *self = timer->data;
    if (self->is_scanning || self->c->phase != PHASE_RUN) {
        return;
    }
    self->is_scanning = true;
    self->scanning = self->changes;
    self->running = (struct scan){ .resumes = self->resumes };
    self->resumes = false;
    self->c->works++;
    int rc = uv_queue_work(self->c->loop, &self->work, run_scan, on_scanned);
    ASSERT(rc == 0);
}

static void note_change(struct staging *self)
{
    self->changes++;
    uv_timer_start(&self->timer, on_timer, 0, 0);
}

static void scan_after_commit(struct staging *self)
{
    struct effect effect = { .kind = FX_STAGED, .after_commit = true };
    self->uncommitted++;
    vec_push(&self->c->effects.list, effect);
    coordinator_wake(self->c);
}

void staging_committed(struct staging *self)
{
    self->uncommitted--;
    note_change(self);
}

void staging_resume(struct staging *self)
{
    if (staged_exist(self->c->home)) {
        self->resumes = true;
        note_change(self);
    }
}

/* ---- events ---- */

void staging_note_report(struct staging *self, const struct report *report)
{
    uint64_t key = (uint64_t)report->key.sweep << 32 | report->key.trial;
    for (size_t i = 0; i < report->notes.len; i++) {
        const struct rec_note *note = &report->notes.notes[i];
        if (note->kind == NOTE_FILE && hash_is_provisional(note->value)) {
            map_u64_set(&self->unended, key, self);
        }
    }
    if (report->has_ended && map_u64_del(&self->unended, key) != NULL) {
        scan_after_commit(self);
    }
}

static void step_engine(struct staging *self, struct ev_files files)
{
    struct coordinator *c = self->c;
    if (c->phase == PHASE_RUN && !c->failed) {
        c->now = clock_mono();
        c->wall = clock_wall();
        struct event event = coordinator_event(c, EV_FILES, 0);
        event.as.files = files;
        coordinator_step(c, &event);
        scan_after_commit(self);
    }
}

static void offer_after_commit(struct coordinator *c, struct upload_offer offer)
{
    struct effect effect = { .kind = FX_OFFER,
                             .after_commit = true,
                             .peer = offer.peer,
                             .as.offer.size = offer.size };
    memcpy(effect.as.offer.hash, offer.hash.hex, sizeof offer.hash.hex);
    vec_push(&c->effects.list, effect);
}

bool staging_on_trial_file(void *coordinator,
                           const struct upload_offer *offer,
                           const struct ev_files *files)
{
    struct coordinator *c = coordinator;
    if (files->shortage == 0 && files->refusal == NULL) {
        c->staging->admitted = *files;
        note_change(c->staging);
        return false;
    }
    /* Only stored files give way, and the worst may be those that are being hashed. */
    if (files->shortage > 0 && !hasher_is_idle(c->hasher)) {
        vec_push(&c->staging->postponed, *offer);
        return false;
    }
    step_engine(c->staging, *files);
    if (files->shortage > 0) {
        offer_after_commit(c, *offer);
    }
    return files->shortage > 0;
}

void staging_hashed(struct staging *self, const struct ev_files *files)
{
    note_change(self);
    if (self->c->offloader != NULL) {
        offloader_kick(self->c->offloader);
    }
    if (files != NULL) {
        struct ev_files stored = *files;
        bool is_known = self->admitted.sweep == files->sweep;
        stored.quota_free = is_known ? self->admitted.quota_free : UINT64_MAX;
        stored.is_on_home_disk = is_known && self->admitted.is_on_home_disk;
        stored.disk_free = self->c->offloader != NULL ? UINT64_MAX : stored.disk_free;
        step_engine(self, stored);
    }
    while (self->postponed.len > 0) {
        offer_after_commit(self->c, vec_pop(&self->postponed));
    }
}

/* ---- progress ---- */

/* The coordinator exits with its last command, so that one waits for all files. */
static bool
is_awaited(const struct coordinator *c, const struct hold *hold, uint32_t key)
{
    struct sweep_summary sweep;
    if (!engine_has_sweep(c->engine, key)) {
        return false;
    }
    engine_summary(c->engine, key, &sweep);
    const char *id = text_or(engine_matrix_id(c->engine, key), sweep.run_id.hex);
    bool found = sweep.holder == hold->holder
                 || (c->holds.is_on_demand && c->holds.list.len == 1);
    for (size_t i = 0; i < json_array_size(hold->sweeps) && !found; i++) {
        found =
            strcmp(text_or(json_string_value(json_array_get(hold->sweeps, i)), ""), id)
            == 0;
    }
    return found;
}

void staging_put_progress(const struct staging *self,
                          const struct hold *hold,
                          bool expects_agents,
                          json_t *out)
{
    const struct coordinator *c = self->c;
    bool is_hashing = !hasher_is_idle(c->hasher);
    bool is_receiving =
        expects_agents || uploads_are_active(c->uploads, clock_mono())
        || (self->deferred_at.ns != 0
            && mono_diff_ms(clock_mono(), self->deferred_at) < REPEATED_OFFER_MS);
    bool waits = self->uncommitted > 0 || self->scanned != self->changes
                 || hasher_is_renaming(c->hasher)
                 || (is_hashing && !self->last.found_any);
    uint64_t to_receive = 0;
    uint64_t to_hash = 0;
    for (size_t i = 0; i < self->last.files.len; i++) {
        const struct pending_file *file = &self->last.files.ptr[i];
        uint64_t size = file->offer.size;
        uint64_t hashed = hasher_progress(c->hasher, file->offer.hash.hex);
        if ((file->is_in_home || is_hashing || is_receiving)
            && is_awaited(c, hold, file->sweep)) {
            waits = true;
            to_receive +=
                file->is_in_home || file->arrived > size ? 0 : size - file->arrived;
            to_hash += hashed < size ? size - hashed : 0;
        }
    }
    if (waits && c->disk != DISK_BLOCKED) {
        json_put(out, "storing",
                 json_pack("{sIsI}", "receive", (json_int_t)to_receive, "hash",
                           (json_int_t)to_hash));
    }
}

/* ---- life ---- */

struct staging *staging_open(struct coordinator *c)
{
    struct staging *self = mem_alloc(sizeof *self);
    self->c = c;
    uv_timer_init(c->loop, &self->timer);
    self->timer.data = self->work.data = self;
    /* A command's quota is known only once it holds its sweep. */
    if (!c->holds.is_on_demand) {
        staging_resume(self);
    }
    return self;
}

static void on_closed(uv_handle_t *timer)
{
    AUTO_FREE struct staging *self = timer->data;
    scan_fini(&self->last);
    vec_fini(&self->order);
    map_u64_fini(&self->unended);
    vec_fini(&self->postponed);
    self->closed(self->c);
}

void staging_close(struct staging *self, void (*closed)(void *coordinator))
{
    store_reader_close(self->reader);
    self->closed = closed;
    uv_close((uv_handle_t *)&self->timer, on_closed);
}
