/* SPDX-License-Identifier: Apache-2.0 */
/* publisher.c – writes unacknowledged reports, logs and files to the shared directory.
 *
 * Each bundle holds only what is new since the previous one. Reports must not wait for
 * large files, so a job writes its bundle first, and the next job may start while it
 * copies files. The shared file system is accessed only on the thread pool. */
#include "agent/internal.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include "agent/agent_internal.h"
#include "base/minmax.h"
#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "base/sys/log.h"
#include "proto/bundle.h"
#include "proto/wire/wire.h"

/* The end of an attempt is published immediately. Progress is published at intervals
 * that grow with the outage, so that a long one leaves hundreds of bundles at most. */
#define INTERVAL_MS_MIN   ((int64_t)1000)
#define INTERVAL_MS_MAX   ((int64_t)300000)
#define INTERVAL_FRACTION 20
#define COPY_BYTES        ((size_t)1024 * 1024)

struct publisher {
    struct agent *agent;
    char *access_dir;
    uint64_t bundles;         /* numbers them */
    uint64_t report_mark;     /* spool id */
    uint64_t file_mark;       /* see depot_each */
    struct map_u64 log_marks; /* attempt's serial → uint64_t offset */
    unsigned writing;         /* jobs whose bundle is not written yet */
    unsigned copying;         /* jobs that copy files */
    struct mono alone_since;  /* without a coordinator; 0: it has one */
    struct mono last;         /* start of the newest job */
    bool failing;             /* the newest job failed, and that was logged */
};

struct report_copy {
    uint8_t *data;
    size_t len;
};

struct log_range {
    struct agent_log log;
    uint64_t from;
    int fd;
};

struct file_copy {
    struct blob_hash hash;
    char *path;
};

struct job {
    uv_work_t work;
    struct publisher *publisher;
    char *home_id, *dir, *stem;
    VEC(struct report_copy) reports;
    VEC(struct log_range) logs;
    VEC(struct file_copy) files;
    uint64_t report_mark, file_mark;
    struct err err;
};

/* ---- on the pool ---- */

static enum err_code temp_open(const char *temp, FILE **file_out, struct err *err)
{
    AUTO_FD int fd = open(temp, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    *file_out = fd >= 0 ? fdopen(fd, "wb") : NULL;
    if (*file_out == NULL) {
        return err_set_errno(err, errno, "cannot write '%s'", temp);
    }
    IGNORE_ERR(fsx_fd_take(&fd) < 0, "the stream owns it");
    return ERR_OK;
}

/* Closes the file, and gives it its name if it is complete and on disk. */
static enum err_code
temp_commit(FILE *file, const char *temp, const char *path, struct err *err)
{
    bool ok = fflush(file) == 0 && ferror(file) == 0 && fsync(fileno(file)) == 0;
    ok = fclose(file) == 0 && ok;
    if (err->code == ERR_OK && (!ok || rename(temp, path) != 0)) {
        (void)err_set_errno(err, errno, "cannot write '%s'", path);
    }
    if (err->code != ERR_OK) {
        unlink(temp);
        return err->code;
    }
    return fsx_sync_parent(path, err);
}

static void write_log(FILE *file, const struct log_range *range)
{
    AUTO_FREE uint8_t *bytes = mem_alloc(AGENT_LOG_PIECE_MAX);
    uint64_t at = range->from;
    while (at < range->log.size) {
        uint64_t want = range->log.size - at;
        want = MIN_OF(want, AGENT_LOG_PIECE_MAX);
        ssize_t n = pread(range->fd, bytes, (size_t)want, (off_t)at);
        AUTO_FREE uint8_t *data = NULL;
        size_t len = 0;
        struct msg_log log = { range->log.key, at, bytes, n > 0 ? (size_t)n : 0 };
        if (n <= 0 || wire_pack_log(&log, &data, &len, NULL) != ERR_OK) {
            return;
        }
        bundle_write_frame(file, data, len);
        at += (uint64_t)n;
    }
}

static void run_bundle(uv_work_t *work)
{
    struct job *job = container_of(work, struct job, work);
    AUTO_FREE char *path = mem_printf("%s." BUNDLE_SUFFIX, job->stem);
    AUTO_FREE char *temp = mem_printf("%s." BUNDLE_TEMP_SUFFIX, job->stem);
    FILE *file = NULL;
    if (fsx_mkdirs(job->dir, 0700, &job->err) != ERR_OK
        || job->reports.len + job->logs.len == 0
        || temp_open(temp, &file, &job->err) != ERR_OK) {
        return;
    }
    bundle_write_header(file, job->home_id);
    for (size_t i = 0; i < job->reports.len; i++) {
        bundle_write_frame(file, job->reports.ptr[i].data, job->reports.ptr[i].len);
    }
    for (size_t i = 0; i < job->logs.len; i++) {
        write_log(file, &job->logs.ptr[i]);
    }
    bundle_write_end(file);
    IGNORE_ERR(temp_commit(file, temp, path, &job->err), "it is in job->err");
}

static enum err_code copy_file(struct job *job, const struct file_copy *copy)
{
    AUTO_FREE char *path = mem_printf("%s.%s", job->stem, copy->hash.hex);
    AUTO_FREE char *temp = mem_printf("%s." BUNDLE_TEMP_SUFFIX, job->stem);
    AUTO_FD int from = open(copy->path, O_RDONLY | O_CLOEXEC);
    FILE *file = NULL;
    if (from < 0) {
        return errno == ENOENT /* delivered meanwhile */
                   ? ERR_OK
                   : err_set_errno(&job->err, errno, "cannot read '%s'", copy->path);
    }
    if (linkat(AT_FDCWD, copy->path, AT_FDCWD, path, AT_SYMLINK_FOLLOW) == 0) {
        return fsync(from) == 0
                   ? fsx_sync_parent(path, &job->err)
                   : err_set_errno(&job->err, errno, "cannot write '%s'", path);
    }
    if (temp_open(temp, &file, &job->err) != ERR_OK) {
        return job->err.code;
    }
    AUTO_FREE char *bytes = mem_alloc(COPY_BYTES);
    ssize_t n = 0;
    do {
        n = read(from, bytes, COPY_BYTES);
    } while (n > 0 && fwrite(bytes, 1, (size_t)n, file) == (size_t)n);
    if (n < 0) {
        (void)err_set_errno(&job->err, errno, "cannot read '%s'", copy->path);
    }
    return temp_commit(file, temp, path, &job->err);
}

static void run_files(uv_work_t *work)
{
    struct job *job = container_of(work, struct job, work);
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < job->files.len && code == ERR_OK; i++) {
        code = copy_file(job, &job->files.ptr[i]);
    }
}

/* ---- what is new ---- */

static uint64_t log_from(const struct publisher *publisher, const struct agent_log *log)
{
    const uint64_t *mark = map_u64_get(&publisher->log_marks, log->serial);
    return mark != NULL && *mark > log->acked ? *mark : log->acked;
}

static void add_report(void *ctx, uint64_t id)
{
    struct job *job = ctx;
    struct report_copy copy = { .data = NULL };
    struct err err = {};
    if (spool_read(job->publisher->agent->spool, id, &copy.data, &copy.len, &err)
        == ERR_OK) {
        vec_push(&job->reports, copy);
    } else {
        log_error("spool.read_failed", "reason=\"%s\"", err.msg);
    }
    job->report_mark = id;
}

static void add_log(void *ctx, const struct agent_log *log)
{
    struct job *job = ctx;
    struct agent *agent = job->publisher->agent;
    struct log_range range = { .log = *log, .from = log_from(job->publisher, log) };
    if (range.from >= log->size) {
        return;
    }
    struct trial *trial = map_u64_get(&agent->trials, log->serial);
    if (trial != NULL) {
        range.fd = trial_log_dup(&trial->log);
    } else {
        AUTO_FREE char *name = attempt_name(&log->run_id, log->key.attempt);
        AUTO_FREE char *path = agent_path(agent, "logs", name);
        range.fd = open(path, O_RDONLY | O_CLOEXEC);
    }
    vec_push(&job->logs, range);
}

static void add_file(void *ctx, const struct blob_hash *hash, const char *path)
{
    struct job *job = ctx;
    struct file_copy copy = { .hash = *hash, .path = mem_strdup(path) };
    vec_push(&job->files, copy);
}

struct log_search {
    const struct publisher *publisher;
    bool found;
};

static void find_new_log(void *ctx, const struct agent_log *log)
{
    struct log_search *search = ctx;
    search->found = search->found || log_from(search->publisher, log) < log->size;
}

static bool has_unpublished(const struct publisher *publisher)
{
    const struct agent *agent = publisher->agent;
    struct log_search search = { .publisher = publisher };
    agent_core_each_log(agent->core, find_new_log, &search);
    return search.found || spool_newest(agent->spool) > publisher->report_mark
           || depot_newest(agent->depot) > publisher->file_mark;
}

/* ---- jobs ---- */

static void log_marks_clear(struct publisher *publisher)
{
    map_u64_destroy_all(&publisher->log_marks, mem_free);
    map_u64_init(&publisher->log_marks);
}

static void job_end(struct job *job)
{
    struct publisher *publisher = job->publisher;
    struct agent *agent = publisher->agent;
    if (job->err.code != ERR_OK && !publisher->failing) {
        log_warn("results.not_published", "reason=\"%s\"", job->err.msg);
    }
    publisher->failing = job->err.code != ERR_OK;
    for (size_t i = 0; i < job->reports.len; i++) {
        mem_free(job->reports.ptr[i].data);
    }
    for (size_t i = 0; i < job->logs.len; i++) {
        fsx_fd_cleanup(&job->logs.ptr[i].fd);
    }
    for (size_t i = 0; i < job->files.len; i++) {
        mem_free(job->files.ptr[i].path);
    }
    vec_fini(&job->reports);
    vec_fini(&job->logs);
    vec_fini(&job->files);
    mem_free(job->home_id);
    mem_free(job->dir);
    mem_free(job->stem);
    mem_free(job);
    if (agent->closing) {
        agent_part_closed(agent);
    }
}

static void after_files(uv_work_t *work, int)
{
    struct job *job = container_of(work, struct job, work);
    job->publisher->copying--;
    if (job->err.code != ERR_OK) {
        job->publisher->file_mark = 0;
    }
    job_end(job);
}

static void mark_raise(uint64_t *mark, uint64_t to)
{
    *mark = MAX_OF(to, *mark);
}

static void after_bundle(uv_work_t *work, int)
{
    struct job *job = container_of(work, struct job, work);
    struct publisher *publisher = job->publisher;
    publisher->writing--;
    if (job->err.code != ERR_OK) {
        job_end(job);
        return;
    }
    mark_raise(&publisher->report_mark, job->report_mark);
    mark_raise(&publisher->file_mark, job->file_mark);
    for (size_t i = 0; i < job->logs.len; i++) {
        const struct agent_log *log = &job->logs.ptr[i].log;
        if (!map_u64_has(&publisher->log_marks, log->serial)) {
            map_u64_set(&publisher->log_marks, log->serial,
                        mem_alloc(sizeof(uint64_t)));
        }
        mark_raise(map_u64_get(&publisher->log_marks, log->serial), log->size);
    }
    publisher->copying++;
    int rc = uv_queue_work(publisher->agent->loop, work, run_files, after_files);
    ASSERT(rc == 0); /* only a missing callback makes it fail */
}

/* At most one job copies files while the agent runs: the pool has few threads. */
static void job_start(struct publisher *publisher)
{
    struct agent *agent = publisher->agent;
    const struct agent_core_config *identity = agent_core_identity(agent->core);
    if (publisher->access_dir == NULL || identity->home_id == NULL
        || !run_id_is_valid(identity->home_id)) { /* it names a directory */
        return;
    }
    struct job *job = mem_alloc(sizeof *job);
    job->publisher = publisher;
    job->home_id = mem_strdup(identity->home_id);
    job->dir = bundle_dir(publisher->access_dir, job->home_id);
    job->stem =
        bundle_stem(job->dir, identity->agent_id, agent->boot, ++publisher->bundles);
    spool_each(agent->spool, publisher->report_mark, add_report, job);
    agent_core_each_log(agent->core, add_log, job);
    if (publisher->copying == 0 || agent->closing) {
        depot_each(agent->depot, publisher->file_mark, add_file, job);
        job->file_mark = depot_newest(agent->depot);
    }
    publisher->last = clock_mono();
    publisher->writing++;
    int rc = uv_queue_work(agent->loop, &job->work, run_bundle, after_bundle);
    ASSERT(rc == 0); /* only a missing callback makes it fail */
}

static bool is_due(const struct publisher *publisher, struct mono now)
{
    const struct agent *agent = publisher->agent;
    int64_t interval_ms = mono_diff_ms(now, publisher->alone_since) / INTERVAL_FRACTION;
    interval_ms = MAX_OF(INTERVAL_MS_MIN, interval_ms);
    interval_ms = MIN_OF(INTERVAL_MS_MAX, interval_ms);
    bool ended = agent->ended_report > publisher->report_mark && !publisher->failing;
    return ended || mono_diff_ms(now, publisher->last) >= interval_ms;
}

void publisher_poll(struct publisher *publisher)
{
    struct agent *agent = publisher->agent;
    struct agent_core_counts counts;
    struct mono now = clock_mono();
    agent_core_counts(agent->core, &counts);
    /* After TERM there is no time to find out that a connection is dead. */
    if (counts.ready && !agent->leaving) {
        publisher->alone_since.ns = 0;
        if (counts.held == 0) {
            log_marks_clear(publisher);
        }
        return;
    }
    if (publisher->alone_since.ns == 0) {
        publisher->alone_since = now;
    }
    bool waited = !counts.ready || mono_before(publisher->alone_since, now);
    if (waited && !agent->closing && publisher->writing == 0 && is_due(publisher, now)
        && has_unpublished(publisher)) {
        job_start(publisher);
    }
}

void publisher_finish(struct publisher *publisher)
{
    if (has_unpublished(publisher)) {
        job_start(publisher);
    }
    publisher->agent->closing_parts += publisher->writing + publisher->copying;
}

bool publisher_has_results(const struct publisher *publisher)
{
    const struct publisher unmarked = { .agent = publisher->agent };
    return has_unpublished(&unmarked);
}

bool publisher_is_behind(const struct publisher *publisher)
{
    return has_unpublished(publisher)
           || (publisher->copying > 0 && publisher_has_results(publisher));
}

struct publisher *publisher_create(struct agent *agent, const char *access_dir)
{
    struct publisher *publisher = mem_alloc(sizeof *publisher);
    publisher->agent = agent;
    publisher->access_dir = mem_strdup(access_dir);
    return publisher;
}

void publisher_destroy(struct publisher *publisher)
{
    if (publisher != NULL) {
        log_marks_clear(publisher);
        map_u64_fini(&publisher->log_marks);
        mem_free(publisher->access_dir);
        mem_free(publisher);
    }
}
