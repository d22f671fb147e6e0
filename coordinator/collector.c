/* SPDX-License-Identifier: Apache-2.0 */
/* collector.c – imports the bundles and files that agents left in a shared directory.
 *
 *   scan ─▶ each bundle: read a chunk, step the engine, wait for the commit ─▶ remove
 *        ─▶ each file:   offer it, read a chunk, wait until it is written   ─▶ remove
 *
 * The collector has one session, through which the engine and the uploads respond as
 * they do to an agent, and runs one job on the thread pool at a time. Reports are
 * numbered and files are named by their hash, so collecting twice, or while the agent
 * sends the same data, changes nothing. An entry is removed only after its commit, so
 * there is no state to recover after a crash. */
#include "coordinator/collector.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/sys/clock.h"
#include "base/sys/dir.h"
#include "base/sys/fsx.h"
#include "base/sys/network_fs.h"
#include "coordinator/coordinator_internal.h"
#include "package/rules/entry_names.h"
#include "proto/bundle.h"
#include "proto/transport.h"
#include "proto/wire/wire.h"
#include "store/shared_home.h"
#include "store/store.h"

/* In the home: the directories of its access files, one a line, the newest first. */
#define SHARED_NAME     "shared"
#define SHARED_DIRS_MAX ((size_t)4)
#define DAMAGED_SUFFIX  "damaged"
#define SCAN_MS         1000
/* An entry that could not be collected is tried again after so many scans. */
#define RETRY_SCANS 5u
/* An offer waits while there is no room for it; then other files go first. */
#define UPLOAD_TIMEOUT_MS 10000
/* A temporary file of this age belongs to an agent that was killed. */
#define TEMP_AGE_S  ((int64_t)24 * 3600)
#define CHUNK_BYTES ((size_t)1024 * 1024)
/* Above the links to agents and clients. */
#define LINK_COLLECTOR 253u

struct entry {
    char *path;
    bool is_file; /* else a bundle */
    struct blob_hash hash;
    uint64_t size;
};

struct frame {
    uint8_t *data;
    size_t len;
};

typedef void (*collector_fn)(struct collector *collector);

struct collector {
    struct transport transport; /* of its session */
    struct coordinator *c;
    uint64_t peer;
    struct codec_decoder *decoder;
    VEC(char *) dirs;
    VEC(char *) new_dirs; /* for the next scan, because the job reads `dirs` */
    uv_timer_t timer;
    void (*closed)(void *);
    void *closed_ctx;

    bool busy;      /* between a scan and its last entry */
    bool finishing; /* the coordinator is closing … */
    bool last_scan; /* … and a scan began after that */
    bool holding;   /* the engine is to assign nothing */
    unsigned scans;
    struct map_str postponed; /* paths that scans skip for now */
    struct map_str unwanted;  /* paths of files that no run named at the last offer */
    bool bundle_postponed;
    bool has_entry; /* `busy`, and the scan is over */

    /* The job on the pool owns all of these while it runs. */
    uv_work_t job;
    collector_fn run, after;
    VEC(struct entry) entries;
    size_t at; /* the current one */
    FILE *file;
    VEC(struct frame) frames;
    uint64_t offset; /* in a file */
    bool at_end;
    VEC(char *) checkpoints; /* of trials that the bundle has finished */
    struct err err;

    size_t responses_due;
    bool uploading;
    struct mono upload_until;
};

static void entry_begin(struct collector *collector);

static struct entry *current(const struct collector *collector)
{
    return &collector->entries.ptr[collector->at];
}

static void frames_clear(struct collector *collector)
{
    while (collector->frames.len > 0) {
        mem_free(vec_pop(&collector->frames).data);
    }
}

static void file_close(struct collector *collector)
{
    if (collector->file != NULL) {
        IGNORE_ERR(fclose(collector->file), "it was only read");
        collector->file = NULL;
    }
}

static void entries_clear(struct collector *collector)
{
    while (collector->entries.len > 0) {
        mem_free(vec_pop(&collector->entries).path);
    }
    collector->at = 0;
}

/* ---- on the pool ---- */

/* As for access files, only regular files of our own user count. */
static void scan_name(struct collector *collector, const char *dir, const char *name)
{
    AUTO_FREE char *path = fsx_path_join(dir, name);
    const char *dot = strrchr(name, '.');
    struct stat status;
    if (dot == NULL || map_str_has(&collector->postponed, str_from(path))
        || lstat(path, &status) != 0 || !S_ISREG(status.st_mode)
        || status.st_uid != geteuid()) {
        return;
    }
    struct entry entry = { .size = (uint64_t)status.st_size };
    entry.is_file = blob_hash_parse(str_from(dot + 1), &entry.hash);
    if (entry.is_file || strcmp(dot + 1, BUNDLE_SUFFIX) == 0) {
        entry.path = mem_take(&path);
        vec_push(&collector->entries, entry);
    } else if (strcmp(dot + 1, BUNDLE_TEMP_SUFFIX) == 0
               && clock_wall().ms / MS_PER_S - status.st_mtim.tv_sec > TEMP_AGE_S) {
        unlink(path);
    }
}

/* Bundles first: a file is accepted only after the report that names it. */
static int compare_entries(const void *a, const void *b)
{
    const struct entry *x = a;
    const struct entry *y = b;
    return x->is_file != y->is_file ? x->is_file - y->is_file
                                    : strcmp(x->path, y->path);
}

static void run_scan(struct collector *collector)
{
    for (size_t i = 0; i < collector->dirs.len; i++) {
        const char *path = collector->dirs.ptr[i];
        network_fs_refresh(path);
        AUTO_DIR struct dir dir = dir_open(path);
        while (dir_next(&dir)) {
            scan_name(collector, path, dir.name);
        }
    }
    if (collector->entries.len > 0) {
        qsort(collector->entries.ptr, collector->entries.len, sizeof(struct entry),
              compare_entries);
    }
}

static enum err_code file_open(struct collector *collector)
{
    const struct entry *entry = current(collector);
    if (collector->file != NULL) {
        return ERR_OK;
    }
    collector->file = fopen(entry->path, "rbe");
    if (collector->file == NULL) {
        return err_set_errno(&collector->err, errno, "cannot open it");
    }
    return entry->is_file ? ERR_OK
                          : bundle_read_header(collector->file, collector->c->home_id,
                                               &collector->err);
}

static void run_read_frames(struct collector *collector)
{
    enum err_code code = file_open(collector);
    size_t bytes = 0;
    while (code == ERR_OK && !collector->at_end && bytes < CHUNK_BYTES) {
        struct frame frame = { .data = NULL };
        code = bundle_read_frame(collector->file, &frame.data, &frame.len,
                                 &collector->err);
        collector->at_end = frame.data == NULL;
        if (frame.data != NULL) {
            bytes += frame.len;
            vec_push(&collector->frames, frame);
        }
    }
}

static void run_read_chunk(struct collector *collector)
{
    if (file_open(collector) != ERR_OK) {
        return;
    }
    struct frame chunk = { .data = mem_alloc(CHUNK_BYTES) };
    ssize_t n = pread(fileno(collector->file), chunk.data, CHUNK_BYTES,
                      (off_t)collector->offset);
    if (n <= 0) {
        (void)err_set_errno(&collector->err, n < 0 ? errno : EIO, "cannot read it");
    }
    chunk.len = n > 0 ? (size_t)n : 0;
    vec_push(&collector->frames, chunk);
}

/* A collected entry is removed, a damaged one renamed, any other left for later. */
static void run_dispose(struct collector *collector)
{
    const char *path = current(collector)->path;
    file_close(collector);
    while (collector->checkpoints.len > 0) {
        AUTO_FREE char *dir = vec_pop(&collector->checkpoints);
        AUTO_FREE char *steps = mem_printf("%s.steps", dir); /* see checkpoint.h */
        AUTO_FREE char *times = mem_printf("%s.times", dir);
        AUTO_FREE char *files = mem_printf("%s" TRIAL_FILES_SUFFIX, dir);
        IGNORE_ERR(fsx_remove_tree(dir, NULL), "it only takes space");
        IGNORE_ERR(fsx_remove_tree(files, NULL), "likewise");
        unlink(steps);
        unlink(times);
    }
    if (collector->err.code == ERR_CORRUPT) {
        AUTO_FREE char *damaged = mem_printf("%s." DAMAGED_SUFFIX, path);
        IGNORE_ERR(rename(path, damaged), "then it is reported again");
    } else if (collector->err.code == ERR_OK) {
        /* A replaced coordinator acknowledges attempts that it has no record of. */
        IGNORE_ERR(home_remove_file(collector->c->home, path, &collector->err),
                   "it is in collector->err");
    }
}

/* ---- on the loop ---- */

static void on_job(uv_work_t *job)
{
    struct collector *collector = container_of(job, struct collector, job);
    collector->run(collector);
}

static void on_job_done(uv_work_t *job, int)
{
    struct collector *collector = container_of(job, struct collector, job);
    struct coordinator *c = collector->c;
    c->works--;
    if (c->phase <= PHASE_FLUSH) {
        collector->after(collector);
    }
    if (c->phase != PHASE_RUN) {
        coordinator_wake(c);
    }
}

static void job_start(struct collector *collector, collector_fn run, collector_fn after)
{
    collector->run = run;
    collector->after = after;
    collector->c->works++;
    int rc = uv_queue_work(collector->c->loop, &collector->job, on_job, on_job_done);
    ASSERT(rc == 0); /* only a missing callback makes it fail */
}

static void hold(struct collector *collector, bool holding)
{
    if (collector->holding != holding) {
        collector->holding = holding;
        inbox_add(&collector->c->inbox, (struct item){ .kind = ITEM_COLLECTING,
                                                       .peer = collector->peer,
                                                       .flag = holding });
        coordinator_wake(collector->c);
    }
}

static void after_dispose(struct collector *collector)
{
    const struct entry *entry = current(collector);
    enum err_code code = collector->err.code;
    char path[PATH_BYTES_MAX];
    log_quote(str_from(entry->path), path, sizeof path);
    if (code == ERR_OK) {
        COORDINATOR_LOG(collector->c, LOG_LEVEL_INFO, "results_collected", "path=%s",
                        path);
    } else if (code != ERR_AGAIN && code != ERR_NOTFOUND) {
        COORDINATOR_LOG(collector->c, LOG_LEVEL_WARN, "results_not_collected",
                        "path=%s reason=\"%s\" action=%s", path, collector->err.msg,
                        code == ERR_CORRUPT ? "renamed" : "retry");
    }
    if (code != ERR_OK) {
        map_str_set(&collector->postponed, str_from(entry->path), NULL);
        collector->bundle_postponed = collector->bundle_postponed || !entry->is_file;
    }
    collector->at++;
    entry_begin(collector);
}

/* The outcome is in collector->err; ERR_AGAIN: retry later, without a warning. */
static void entry_end(struct collector *collector)
{
    frames_clear(collector);
    if (current(collector)->is_file) {
        collector->uploading = false;
        uploads_peer_lost(collector->c->uploads, collector->peer);
    }
    job_start(collector, run_dispose, after_dispose);
}

static void after_read_frames(struct collector *collector)
{
    inbox_add(&collector->c->inbox, (struct item){ .kind = ITEM_COLLECTED });
    coordinator_wake(collector->c);
}

/* Everything read from the bundle so far is committed. */
static void bundle_continue(struct collector *collector)
{
    if (collector->at_end || collector->err.code != ERR_OK) {
        entry_end(collector);
    } else {
        job_start(collector, run_read_frames, after_read_frames);
    }
}

static enum err_code step_frame(struct collector *collector, const struct frame *frame)
{
    struct coordinator *c = collector->c;
    struct codec_message msg;
    struct event event = coordinator_event(c, EV_REPORT, collector->peer);
    if (codec_decode(c->decoder, frame->data, frame->len, &msg, NULL) != ERR_OK
        || (msg.type != MSG_REPORT && msg.type != MSG_LOG)
        || wire_event(&c->wire, &msg, NULL, &event, NULL) != ERR_OK) {
        return err_set(&collector->err, ERR_CORRUPT, "it contains an invalid report");
    }
    size_t from = c->effects.list.len;
    coordinator_step(c, &event);
    for (size_t i = from; i < c->effects.list.len; i++) {
        const struct effect *effect = &c->effects.list.ptr[i];
        collector->responses_due +=
            effect->kind == FX_SEND && effect->peer == event.peer;
    }
    return ERR_OK;
}

void collector_step(struct collector *collector, const struct item *item)
{
    if (item->kind == ITEM_COLLECTING) {
        struct event event = coordinator_event(collector->c, EV_COLLECTING, item->peer);
        event.as.collecting = item->flag;
        coordinator_step(collector->c, &event);
        return;
    }
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < collector->frames.len && code == ERR_OK; i++) {
        code = step_frame(collector, &collector->frames.ptr[i]);
    }
    frames_clear(collector);
    if (collector->responses_due == 0) {
        bundle_continue(collector);
    }
}

static void on_engine_response(struct collector *collector,
                               const struct codec_message *msg)
{
    struct msg_ack ack;
    struct msg_drop drop;
    if (msg->type == MSG_DROP
        && wire_read_drop(msg->env->drop, &drop, NULL) == ERR_OK) {
        AUTO_FREE char *in_home = fsx_path_join(collector->c->home, "checkpoints");
        vec_push(&collector->checkpoints, /* as the agent's checkpoint.h names it */
                 mem_printf("%s/%s/%u", text_or(drop.path, in_home), drop.sweep_id.hex,
                            drop.trials[0]));
    }
    if (msg->type == MSG_ACK && wire_read_ack(msg->env->ack, &ack, NULL) == ERR_OK
        && ack.resend && collector->err.code == ERR_OK) {
        (void)err_set(&collector->err, ERR_AGAIN, "an earlier bundle is missing");
    }
    if (--collector->responses_due == 0) {
        bundle_continue(collector);
    }
}

static void upload_await(struct collector *collector)
{
    collector->uploading = true;
    collector->upload_until = mono_add_ms(clock_mono(), UPLOAD_TIMEOUT_MS);
}

static void after_read_chunk(struct collector *collector)
{
    if (collector->err.code != ERR_OK) {
        entry_end(collector);
        return;
    }
    struct frame chunk = vec_pop(&collector->frames);
    upload_await(collector);
    uploads_piece(collector->c->uploads, collector->peer, &current(collector)->hash,
                  collector->offset, str_from_n((const char *)chunk.data, chunk.len),
                  clock_mono());
    mem_free(chunk.data);
}

/* The report that names a file may be in a bundle that the scan missed, or with a newer
 * coordinator. So a file is given up only when a later scan finds it unwanted again. */
static bool is_unwanted_again(struct collector *collector)
{
    struct str path = str_from(current(collector)->path);
    bool again = map_str_has(&collector->unwanted, path);
    if (again && !collector->bundle_postponed) {
        map_str_del(&collector->unwanted, path);
        return true;
    }
    map_str_set(&collector->unwanted, path, NULL);
    return false;
}

static void run_nothing(struct collector *) {}

static void on_blob_have(struct collector *collector, const struct msg_blob_have *have)
{
    const struct entry *entry = current(collector);
    if (strcmp(have->hash, entry->hash.hex) != 0) {
        return;
    }
    collector->uploading = false;
    if (have->refused == ERR_OK && have->have < entry->size) {
        collector->offset = have->have;
        job_start(collector, run_read_chunk, after_read_chunk);
        return;
    }
    if (have->refused == ERR_CORRUPT) {
        (void)err_set(&collector->err, ERR_CORRUPT, "it does not match its hash");
    } else if (have->refused != ERR_OK
               && (have->refused != ERR_NOTFOUND || !is_unwanted_again(collector))) {
        (void)err_set(&collector->err, ERR_AGAIN, "it cannot be stored at the moment");
    }
    job_start(collector, run_nothing, entry_end); /* not from inside the uploads */
}

static enum err_code
on_response(struct transport *t, uint64_t, uint8_t *data, size_t len)
{
    struct collector *collector = container_of(t, struct collector, transport);
    struct codec_message msg;
    struct msg_blob_have have;
    enum err_code code = codec_decode(collector->decoder, data, len, &msg, NULL);
    ASSERT(code == ERR_OK); /* this process packed it */
    mem_free(data);
    if (msg.type != MSG_BLOB_HAVE) {
        on_engine_response(collector, &msg);
    } else if (collector->uploading
               && wire_read_blob_have(msg.env->blob_have, &have, NULL) == ERR_OK) {
        on_blob_have(collector, &have);
    }
    return ERR_OK;
}

/* An agent that left a file here has given up sending it, though its connection may
 * still look alive. */
static void upload_take_over(struct collector *collector)
{
    uploads_take_over(collector->c->uploads, collector->peer, &current(collector)->hash,
                      clock_mono());
}

static void entry_begin(struct collector *collector)
{
    collector->err = (struct err){};
    collector->at_end = false;
    collector->has_entry = collector->at < collector->entries.len;
    if (!collector->has_entry) {
        entries_clear(collector);
        hold(collector, false);
        collector->busy = false;
        return;
    }
    const struct entry *entry = current(collector);
    hold(collector, !entry->is_file);
    if (entry->is_file) {
        upload_await(collector);
        uploads_offer(collector->c->uploads, collector->peer, &entry->hash, entry->size,
                      clock_mono());
        upload_take_over(collector);
    } else {
        bundle_continue(collector);
    }
}

static void scan_start(struct collector *collector)
{
    while (collector->new_dirs.len > 0) {
        vec_push(&collector->dirs, vec_pop(&collector->new_dirs));
    }
    if (++collector->scans % RETRY_SCANS == 0) {
        map_str_fini(&collector->postponed);
        map_str_init(&collector->postponed);
        collector->bundle_postponed = false;
    }
    collector->busy = true;
    collector->last_scan = collector->finishing;
    job_start(collector, run_scan, entry_begin);
}

static void on_timer(uv_timer_t *timer)
{
    struct collector *collector = timer->data;
    if (collector->c->phase > PHASE_FLUSH) {
        return;
    }
    if (collector->uploading && !mono_before(clock_mono(), collector->upload_until)) {
        (void)err_set(&collector->err, ERR_AGAIN, "the upload timed out");
        entry_end(collector);
    } else if (collector->uploading) {
        upload_take_over(collector);
    } else if (!collector->busy && !collector->finishing) {
        scan_start(collector);
    }
}

bool collector_is_collecting(const struct collector *collector)
{
    return collector != NULL && collector->has_entry;
}

bool collector_finish(struct collector *collector)
{
    if (collector == NULL || collector->c->failed
        || collector->c->disk == DISK_BLOCKED) {
        return true;
    }
    collector->finishing = true;
    if (!collector->busy && !collector->last_scan) {
        scan_start(collector);
    }
    return !collector->busy;
}

/* ---- opening and closing ---- */

/* Appends `dir` and those that earlier coordinators shared; a later `winnow resume`
 * finds them from wherever it is started. */
static void
shared_dirs(const struct coordinator *c, const char *dir, struct strbuf *lines)
{
    AUTO_FREE char *path = fsx_path_join(c->home, SHARED_NAME);
    AUTO_STRBUF struct strbuf before = STRBUF_INIT(lines->max);
    struct err err = {};
    IGNORE_ERR(fsx_read_file(path, &before, NULL), "most homes have none");
    unsigned len = 0;
    if (dir != NULL) {
        strbuf_addf(lines, "%s\n", dir);
        len++;
    }
    struct str rest = strbuf_str(&before);
    struct str line;
    while (len < SHARED_DIRS_MAX && str_split_next(&rest, '\n', &line)) {
        if (line.len > 0 && (dir == NULL || !str_eq_c(line, dir))) {
            strbuf_addf(lines, "%.*s\n", STR_ARG(line));
            len++;
        }
    }
    if (dir != NULL && !str_eq(strbuf_str(lines), strbuf_str(&before))
        && fsx_write_atomic(path, lines->ptr, lines->len, 0600, &err) != ERR_OK) {
        COORDINATOR_LOG(c, LOG_LEVEL_WARN, "share_not_recorded", "reason=\"%s\"",
                        err.msg);
    }
}

/* Returns the directory of the access file. Makes the one for bundles in it now: if an
 * agent did, this host might not see it for a while. */
static char *share_prepare(const struct coordinator *c, const char *access)
{
    char *access_dir = mem_strndup(access, (size_t)(strrchr(access, '/') - access));
    AUTO_FREE char *dir = bundle_dir(access_dir, c->home_id);
    IGNORE_ERR(fsx_mkdirs(dir, 0700, NULL), "writing the access file fails likewise");
    return access_dir;
}

struct collector *collector_open(struct coordinator *c, const char *access)
{
    static const struct transport_ops ops = { .send = on_response };
    AUTO_FREE char *own = access != NULL ? share_prepare(c, access) : NULL;
    AUTO_STRBUF struct strbuf lines = STRBUF_INIT(SHARED_DIRS_MAX * PATH_BYTES_MAX);
    shared_dirs(c, own, &lines);
    if (lines.len == 0) {
        return NULL;
    }
    struct collector *collector = mem_alloc(sizeof *collector);
    struct str rest = str_trim(strbuf_str(&lines));
    struct str line;
    while (str_split_next(&rest, '\n', &line)) {
        AUTO_FREE char *dir = mem_strndup(line.ptr, line.len);
        vec_push(&collector->dirs, bundle_dir(dir, c->home_id));
    }
    collector->transport.ops = &ops;
    collector->c = c;
    collector->peer = sessions_peer(LINK_COLLECTOR, 1);
    collector->decoder = codec_decoder_create(MSG_FROM_COORDINATOR);
    sessions_add(&c->sessions, collector->peer, &collector->transport, 1);
    uv_timer_init(c->loop, &collector->timer);
    collector->timer.data = collector;
    uv_timer_start(&collector->timer, on_timer, SCAN_MS, SCAN_MS);
    hold(collector, true); /* until the first scan shows what there is */
    scan_start(collector);
    return collector;
}

static bool has_dir(char *const *dirs, size_t len, const char *dir)
{
    bool found = false;
    for (size_t i = 0; i < len && !found; i++) {
        found = strcmp(dirs[i], dir) == 0;
    }
    return found;
}

void collector_add(struct coordinator *c, const char *access)
{
    struct collector *collector = c->collector;
    if (collector == NULL) {
        c->collector = collector_open(c, access);
        return;
    }
    AUTO_FREE char *own = share_prepare(c, access);
    AUTO_FREE char *dir = bundle_dir(own, c->home_id);
    AUTO_STRBUF struct strbuf lines = STRBUF_INIT(SHARED_DIRS_MAX * PATH_BYTES_MAX);
    shared_dirs(c, own, &lines);
    if (!has_dir(collector->dirs.ptr, collector->dirs.len, dir)
        && !has_dir(collector->new_dirs.ptr, collector->new_dirs.len, dir)) {
        vec_push(&collector->new_dirs, mem_take(&dir));
    }
}

static void on_timer_closed(uv_handle_t *handle)
{
    struct collector *collector = handle->data;
    void (*closed)(void *) = collector->closed;
    void *ctx = collector->closed_ctx;
    file_close(collector);
    frames_clear(collector);
    entries_clear(collector);
    while (collector->dirs.len > 0) {
        mem_free(vec_pop(&collector->dirs));
    }
    while (collector->checkpoints.len > 0) {
        mem_free(vec_pop(&collector->checkpoints));
    }
    vec_fini(&collector->checkpoints);
    vec_fini(&collector->frames);
    vec_fini(&collector->entries);
    vec_fini(&collector->dirs);
    vec_destroy_all(&collector->new_dirs, mem_free);
    map_str_fini(&collector->postponed);
    map_str_fini(&collector->unwanted);
    codec_decoder_destroy(collector->decoder);
    mem_free(collector);
    closed(ctx);
}

void collector_close(struct collector *collector, void (*closed)(void *), void *ctx)
{
    collector->closed = closed;
    collector->closed_ctx = ctx;
    uv_close((uv_handle_t *)&collector->timer, on_timer_closed);
}

/* ---- without a coordinator ---- */

static size_t count_waiting(const char *path)
{
    struct blob_hash hash;
    size_t count = 0;
    network_fs_refresh(path);
    AUTO_DIR struct dir dir = dir_open(path);
    while (dir_next(&dir)) {
        const char *dot = strrchr(dir.name, '.');
        count += dot != NULL
                 && (strcmp(dot + 1, BUNDLE_SUFFIX) == 0
                     || blob_hash_parse(str_from(dot + 1), &hash));
    }
    return count;
}

char *collector_describe_waiting(const char *home)
{
    AUTO_FREE char *path = fsx_path_join(home, SHARED_NAME);
    AUTO_STRBUF struct strbuf lines = STRBUF_INIT(SHARED_DIRS_MAX * PATH_BYTES_MAX);
    AUTO_STRBUF struct strbuf dirs = STRBUF_INIT(2 * lines.max);
    AUTO_FREE char *home_id = NULL;
    struct store_reader *reader = NULL;
    enum err_code code = fsx_read_file(path, &lines, NULL);
    code = code == ERR_OK ? store_reader_open(home, &reader, NULL) : code;
    code = code == ERR_OK ? store_reader_home_id(reader, &home_id, NULL) : code;
    store_reader_close(reader);
    struct str rest = str_trim(strbuf_str(&lines));
    struct str line;
    size_t total = 0;
    while (code == ERR_OK && str_split_next(&rest, '\n', &line)) {
        AUTO_FREE char *shared = mem_strndup(line.ptr, line.len);
        AUTO_FREE char *dir = bundle_dir(shared, home_id);
        size_t count = count_waiting(dir);
        if (count > 0) {
            strbuf_addf(&dirs, "%s%s", total > 0 ? ", " : "", dir);
        }
        total += count;
    }
    if (total == 0) {
        return NULL;
    }
    return mem_printf(
        "agents left results that winnow resume collects: %zu file%s in %s", total,
        total == 1 ? "" : "s", strbuf_cstr(&dirs));
}
