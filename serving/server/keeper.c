/* SPDX-License-Identifier: Apache-2.0 */
/* keeper.c – the life cycle of served versions.
 *
 *   opened ──sweep submitted──► starting ──ready──► active ──successor ready──► retired
 *      │                           │                                              │
 *      └──── the alias moved, or it cannot start ────► over ◄────── idle ─────────┘
 *
 * Blocking calls to the registry and the coordinator run on the thread pool, one
 * at a time, so they stay in order. */
#include "serving/server/keeper.h"

#include <inttypes.h>
#include <string.h>

#include <uv.h>

#include "base/assert.h"
#include "base/mem.h"
#include "base/sys/fsx.h"
#include "base/vec.h"
#include "serving/deploy/workers.h"
#include "serving/model/question.h"
#include "serving/server/note.h"
#include "serving/worker/program.h"

/* Interval between polls of the alias. */
#define TICK_MS 1000
/* Ticks between checks of the worker sweeps, and between reports of statistics. */
#define CHECK_TICKS 5u
#define NOTE_TICKS  10u
/* Ticks before a version that failed to download or start is retried. */
#define AGAIN_TICKS 60u
/* Minimum ticks between warnings about a version's workers. */
#define QUIET_TICKS 60u
/* Versions that are kept for /metrics. */
#define KEPT_MAX 16u
/* Worker failures after which the first version is given up. */
#define TROUBLES_MAX      3u
#define EXAMPLE_BYTES_MAX ((size_t)1024 * 1024)

enum job_kind {
    JOB_NONE,
    JOB_LOOK,  /* which version is meant */
    JOB_OPEN,  /* its files, and the example */
    JOB_BEGIN, /* its workers */
    JOB_CHECK, /* whether they can continue */
    JOB_NOTE,  /* statistics, logged to their sweep */
    JOB_END    /* of the workers and the files */
};

/* The job on the thread pool. The loop reads its results when it is done. */
struct job {
    uv_work_t work;
    enum job_kind kind;
    struct kept *kept;
    bool mends; /* CHECK: the version is active, so failed workers are retried */
    struct work example;
    struct note note;
    char *sweep;
    int64_t version;
    enum err_code code;
    struct err err;
};

struct keeper {
    struct keeper_config config;
    struct front *front;
    uv_timer_t timer;
    VEC(struct kept *) versions; /* oldest first */
    struct kept *used;
    struct job job;
    uint32_t model_last;
    int64_t version_tried; /* the one that was meant last; -1: none */
    uint32_t ticks;
    uint32_t again_at; /* at which a version that failed is tried again */
    uint32_t troubles; /* before any version became active */
    bool look_due;
    bool open_due;
    bool closing;
    bool front_closing;
    char *said; /* the latest registry or coordinator error */
    void (*closed)(void *ctx);
    void *closed_ctx;
};

/* ---- versions -------------------------------------------------------------------- */

static struct kept *newest(const struct keeper *keeper)
{
    size_t len = keeper->versions.len;
    return len > 0 ? keeper->versions.ptr[len - 1] : NULL;
}

static struct kept *find(const struct keeper *keeper, uint32_t model)
{
    for (size_t i = 0; i < keeper->versions.len; i++) {
        if (keeper->versions.ptr[i]->model == model) {
            return keeper->versions.ptr[i];
        }
    }
    return NULL;
}

/* Whether it is on its way to becoming the active version. */
static bool is_coming(const struct kept *kept)
{
    return kept->state == KEPT_OPENED || kept->state == KEPT_STARTING;
}

static bool is_to_end(const struct kept *kept)
{
    return kept->state == KEPT_OVER && kept->readers == 0 && kept->folder.path != NULL;
}

static void kept_destroy(struct kept *kept)
{
    ASSERT(kept->folder.path == NULL);
    mem_free(kept->label);
    mem_free(kept->example);
    mem_free(kept->trouble);
    mem_free(kept->sweep);
    mem_free(kept);
}

/* Versions that are over are remembered for a while. */
static void forget_oldest(struct keeper *keeper)
{
    struct kept *oldest = keeper->versions.ptr[0];
    if (keeper->versions.len > KEPT_MAX && oldest->folder.path == NULL) {
        /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
        vec_remove_at(&keeper->versions, 0);
        kept_destroy(oldest);
    }
}

struct kept *keeper_used(struct keeper *keeper)
{
    return keeper->used;
}

const struct kept *keeper_at(const struct keeper *keeper, size_t i)
{
    return i < keeper->versions.len ? keeper->versions.ptr[i] : NULL;
}

/* ---- messages -------------------------------------------------------------------- */

/* A persistent error is reported once. */
static bool is_news(char **said, const char *text)
{
    if (*said != NULL && strcmp(*said, text) == 0) {
        return false;
    }
    mem_free(*said);
    *said = mem_strdup(text);
    return true;
}

static void say_goes_on(const struct keeper *keeper, const char *what, const char *why)
{
    if (keeper->used != NULL) {
        keeper->config.warn("%s: %s; still serving %s", what, why, keeper->used->label);
    } else {
        keeper->config.warn("%s: %s", what, why);
    }
}

/* An error is fatal as long as no version is active. */
static void fail_first(struct keeper *keeper, enum err_code code, const char *text)
{
    struct err err = { 0 };
    if (keeper->used == NULL && !keeper->closing) {
        IGNORE_ERR(err_set(&err, code, "%s", text), "passed on");
        keeper->config.cb.failed(keeper->config.ctx, &err);
    }
}

/* After a registry or coordinator error the active version keeps serving, and the call
 * is retried. */
static void cannot_look(struct keeper *keeper, const struct err *err)
{
    if (keeper->used == NULL) {
        fail_first(keeper, err->code, err->msg);
    } else if (is_news(&keeper->said, err->msg)) {
        say_goes_on(keeper, keeper->config.text, err->msg);
    }
}

/* Abandons a version that cannot start. */
static void give_up(struct keeper *keeper, struct kept *kept, const struct err *err)
{
    AUTO_FREE char *what = mem_printf("%s cannot start", kept->label);
    AUTO_FREE char *text = mem_printf("%s: %s", what, err->msg);
    if (keeper->closing) {
        return;
    }
    if (is_news(&kept->trouble, err->msg) && keeper->used != NULL) {
        say_goes_on(keeper, what, err->msg);
    }
    kept->note_due = true;
    kept->state = KEPT_OVER;
    front_leave(keeper->front, kept->model);
    keeper->again_at = keeper->ticks + AGAIN_TICKS;
    fail_first(keeper, ERR_STATE, text);
}

/* ---- jobs: on the pool ----------------------------------------------------------- */

/* Loads the model's input example. An invalid example is ignored. */
static void read_example(struct kept *kept, struct work *out)
{
    const struct mlmodel *model = &kept->folder.model;
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(EXAMPLE_BYTES_MAX);
    if (model->example == NULL) {
        return;
    }
    AUTO_FREE char *path = fsx_path_join(kept->folder.path, model->example);
    if (fsx_read_file(path, &text, NULL) == ERR_OK
        && question_read(model, kept->kind, "application/json", strbuf_str(&text), out,
                         NULL)
               == ERR_OK) {
        struct str body = str_trim(strbuf_str(&text));
        kept->example = mem_strndup(body.ptr, body.len);
    }
}

static void do_open(struct keeper *keeper, struct job *job)
{
    struct kept *kept = job->kept;
    job->code = model_folder_open(keeper->config.where, keeper->config.text,
                                  &kept->folder, &job->err);
    if (job->code != ERR_OK) {
        return;
    }
    const struct model_folder *folder = &kept->folder;
    kept->label = folder->version > 0
                      ? mem_printf("%s/%lld", folder->name, (long long)folder->version)
                      : mem_strdup(keeper->config.text);
    kept->kind = program_kind(&folder->model);
    read_example(kept, &job->example);
}

static void do_begin(struct keeper *keeper, struct job *job)
{
    const struct keeper_config *config = &keeper->config;
    const struct workers_wish wish = { .folder = &job->kept->folder,
                                       .token = front_token(keeper->front),
                                       .model = job->kept->model,
                                       .replicas = config->replicas,
                                       .env = config->env,
                                       .is_remote = config->is_remote };
    workers_clear(config->where);
    job->code = workers_begin(config->where, &wish, &job->sweep, &job->err);
}

static void do_end(struct keeper *keeper, struct job *job)
{
    if (job->kept->sweep != NULL) {
        workers_end(keeper->config.where, job->kept->sweep);
    }
    model_folder_close(&job->kept->folder);
}

static void job_run(uv_work_t *work)
{
    struct job *job = container_of(work, struct job, work);
    struct keeper *keeper = container_of(job, struct keeper, job);
    const struct where *where = keeper->config.where;
    switch (job->kind) {
    case JOB_LOOK:
        job->code =
            model_folder_version(where, keeper->config.text, &job->version, &job->err);
        break;
    case JOB_OPEN:
        do_open(keeper, job);
        break;
    case JOB_BEGIN:
        do_begin(keeper, job);
        break;
    case JOB_CHECK:
        job->code = job->mends ? workers_mend(where, job->kept->sweep, &job->err)
                               : workers_check(where, job->kept->sweep, &job->err);
        break;
    case JOB_NOTE:
        note_write(&job->note, where, job->kept->sweep);
        break;
    case JOB_END:
        do_end(keeper, job);
        break;
    case JOB_NONE:
        UNREACHABLE();
    }
}

/* ---- job results ----------------------------------------------------------------- */

/* The alias may have moved back to the active version. */
static void looked(struct keeper *keeper, const struct job *job)
{
    struct kept *coming = newest(keeper);
    if (job->code != ERR_OK) {
        cannot_look(keeper, &job->err);
        return;
    }
    mem_free(mem_take(&keeper->said));
    if (job->version == keeper->version_tried) {
        return;
    }
    if (coming != NULL && is_coming(coming)) {
        coming->state = KEPT_OVER;
        front_leave(keeper->front, coming->model);
    }
    keeper->version_tried = job->version;
    keeper->open_due =
        keeper->used == NULL || keeper->used->folder.version != job->version;
}

static void opened(struct keeper *keeper, struct job *job)
{
    struct kept *kept = job->kept;
    if (job->code != ERR_OK) {
        kept_destroy(kept);
        keeper->again_at = keeper->ticks + AGAIN_TICKS;
        cannot_look(keeper, &job->err);
        return;
    }
    kept->model = ++keeper->model_last;
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
    vec_push(&keeper->versions, kept);
    forget_oldest(keeper);
    if (keeper->closing) {
        kept->state = KEPT_OVER;
        work_fini(&job->example);
    } else {
        front_add(keeper->front, kept->model, &job->example);
        kept->begin_due = true;
    }
}

/* Its workers may be ready already. */
static void begun(struct keeper *keeper, struct job *job)
{
    struct kept *kept = job->kept;
    if (job->code != ERR_OK) {
        give_up(keeper, kept, &job->err);
        return;
    }
    mem_free(kept->sweep);
    kept->sweep = mem_take(&job->sweep);
    if (kept->state == KEPT_OPENED) {
        kept->state = KEPT_STARTING;
    }
}

/* Slots are taken, there is no agent, or an environment is built: the coordinator
 * knows.
 */
static void say_waits(struct keeper *keeper, struct kept *kept)
{
    struct front_figures figures;
    if (!front_figures(keeper->front, kept->model, &figures) || figures.loading > 0
        || figures.workers > 0 || kept->trouble != NULL) {
        return;
    }
    kept->trouble = mem_printf("no worker has started, see winnow explain %.8s%s",
                               kept->sweep, keeper->config.where_options);
    say_goes_on(keeper, kept->label, kept->trouble);
}

/* Restarts the active version's workers if all are gone, as after `winnow stop`. */
static void checked(struct keeper *keeper, const struct job *job)
{
    struct kept *kept = job->kept;
    if (job->code == ERR_OK && is_coming(kept) && !keeper->closing) {
        say_waits(keeper, kept);
    }
    if ((job->code != ERR_STATE && job->code != ERR_NOTFOUND) || keeper->closing) {
        return; /* the coordinator may be restarting */
    }
    if (kept == keeper->used) {
        keeper->config.warn("the workers of %s have exited (%s); restarting them",
                            kept->label, job->err.msg);
        kept->begin_due = true;
    } else if (is_coming(kept)) {
        give_up(keeper, kept, &job->err);
    }
}

static void next(struct keeper *keeper);

static void job_done(uv_work_t *work, int status)
{
    struct job *job = container_of(work, struct job, work);
    struct keeper *keeper = container_of(job, struct keeper, job);
    enum job_kind kind = job->kind;
    UNUSED(status);
    job->kind = JOB_NONE;
    switch (kind) {
    case JOB_LOOK:
        looked(keeper, job);
        break;
    case JOB_OPEN:
        opened(keeper, job);
        break;
    case JOB_BEGIN:
        begun(keeper, job);
        break;
    case JOB_CHECK:
        checked(keeper, job);
        break;
    case JOB_NOTE:
    case JOB_END:
        break;
    case JOB_NONE:
        UNREACHABLE();
    }
    next(keeper);
}

/* ---- scheduling ------------------------------------------------------------------ */

static void start(struct keeper *keeper, enum job_kind kind, struct kept *kept)
{
    struct job *job = &keeper->job;
    *job = (struct job){ .kind = kind,
                         .kept = kept,
                         .mends = kept != NULL && kept->state == KEPT_USED };
    if (kind == JOB_NOTE) {
        note_take(&job->note, keeper->front, kept);
    }
    int rc = uv_queue_work(keeper->config.loop, &job->work, job_run, job_done);
    ASSERT(rc == 0);
}

/* Takes the flag. */
static bool is_due(bool *flag)
{
    bool was = *flag;
    *flag = false;
    return was;
}

/* The next job for one version. */
static enum job_kind due_for(struct kept *kept)
{
    if (kept->sweep != NULL && is_due(&kept->note_due)) {
        return JOB_NOTE;
    }
    if (is_to_end(kept)) {
        return JOB_END;
    }
    if (kept->state != KEPT_OVER && is_due(&kept->begin_due)) {
        return JOB_BEGIN;
    }
    return kept->sweep != NULL && is_due(&kept->check_due) ? JOB_CHECK : JOB_NONE;
}

static void on_timer_closed(uv_handle_t *handle)
{
    struct keeper *keeper = handle->data;
    void (*closed)(void *) = keeper->closed;
    void *ctx = keeper->closed_ctx;
    for (size_t i = 0; i < keeper->versions.len; i++) {
        kept_destroy(keeper->versions.ptr[i]);
    }
    vec_fini(&keeper->versions);
    mem_free(keeper->said);
    mem_free(keeper);
    closed(ctx);
}

static void on_front_closed(void *ctx)
{
    struct keeper *keeper = ctx;
    keeper->front = NULL;
    for (size_t i = 0; i < keeper->versions.len; i++) {
        keeper->versions.ptr[i]->state = KEPT_OVER;
    }
    next(keeper);
}

/* After the last report: closes the dispatcher, then stops the sweeps and removes the
 * files. */
static void close_next(struct keeper *keeper)
{
    if (keeper->front != NULL && !keeper->front_closing) {
        keeper->front_closing = true;
        front_close(keeper->front, on_front_closed, keeper);
    } else if (keeper->front == NULL && !uv_is_closing((uv_handle_t *)&keeper->timer)) {
        uv_close((uv_handle_t *)&keeper->timer, on_timer_closed);
    }
}

static void next(struct keeper *keeper)
{
    if (keeper->job.kind != JOB_NONE) {
        return;
    }
    for (size_t i = 0; i < keeper->versions.len; i++) {
        struct kept *kept = keeper->versions.ptr[i];
        enum job_kind kind = due_for(kept);
        if (kind != JOB_NONE) {
            start(keeper, kind, kept);
            return;
        }
    }
    if (keeper->closing) {
        close_next(keeper);
    } else if (is_due(&keeper->open_due)) {
        start(keeper, JOB_OPEN, mem_alloc(sizeof(struct kept)));
    } else if (is_due(&keeper->look_due)) {
        start(keeper, JOB_LOOK, NULL);
    }
}

static bool has_new_figures(const struct keeper *keeper, struct kept *kept)
{
    struct front_figures figures;
    uint64_t questions = 0;
    if (front_figures(keeper->front, kept->model, &figures)) {
        questions = figures.answered + figures_errors(&figures);
    }
    bool is_new = questions != kept->noted;
    kept->noted = questions;
    return is_new;
}

static void on_tick(uv_timer_t *timer)
{
    struct keeper *keeper = timer->data;
    keeper->ticks++;
    keeper->look_due = true;
    if (keeper->again_at == keeper->ticks) {
        keeper->version_tried = -1;
    }
    for (size_t i = 0; i < keeper->versions.len; i++) {
        struct kept *kept = keeper->versions.ptr[i];
        bool works = kept == keeper->used || is_coming(kept);
        kept->check_due = works && keeper->ticks % CHECK_TICKS == 0;
        kept->note_due = kept->note_due
                         || (works && keeper->ticks % NOTE_TICKS == 0
                             && has_new_figures(keeper, kept));
    }
    next(keeper);
}

/* ---- dispatcher callbacks -------------------------------------------------------- */

void keeper_ready(struct keeper *keeper, uint32_t model, size_t workers)
{
    struct kept *kept = find(keeper, model);
    struct kept *before = keeper->used;
    if (kept == NULL || !is_coming(kept) || keeper->closing) {
        return;
    }
    front_use(keeper->front, model);
    keeper->used = kept;
    kept->state = KEPT_USED;
    kept->note_due = true;
    mem_free(mem_take(&kept->trouble));
    if (before != NULL) {
        before->state = KEPT_LEFT;
        front_leave(keeper->front, before->model);
    }
    keeper->config.cb.used(keeper->config.ctx, kept, workers);
}

/* Each of its workers may have some, and again and again. */
static void say_trouble(const struct keeper *keeper, const struct kept *kept)
{
    if (is_coming(kept)) {
        AUTO_FREE char *what = mem_printf("%s has not started yet", kept->label);
        say_goes_on(keeper, what, kept->trouble);
    } else {
        keeper->config.warn("a worker of %s: %s", kept->label, kept->trouble);
    }
}

void keeper_trouble(struct keeper *keeper, uint32_t model, const char *why)
{
    struct kept *kept = find(keeper, model);
    if (kept == NULL || keeper->closing) {
        return;
    }
    bool is_new = is_news(&kept->trouble, why);
    kept->note_due = kept->note_due || is_new;
    if (keeper->used == NULL) {
        if (++keeper->troubles >= TROUBLES_MAX) {
            AUTO_FREE char *text =
                mem_printf("%s failed to start: %s", kept->label, why);
            fail_first(keeper, ERR_STATE, text);
        }
    } else if (is_new && kept->quiet_until <= keeper->ticks) {
        kept->quiet_until = keeper->ticks + QUIET_TICKS;
        say_trouble(keeper, kept);
    }
}

void keeper_idle(struct keeper *keeper, uint32_t model)
{
    struct kept *kept = find(keeper, model);
    if (kept != NULL && kept->state == KEPT_LEFT) {
        kept->state = KEPT_OVER;
        kept->note_due = true;
        next(keeper);
    }
}

/* ---- life ------------------------------------------------------------------------ */

struct keeper *keeper_create(const struct keeper_config *config, struct front *front)
{
    struct keeper *keeper = mem_alloc(sizeof *keeper);
    keeper->config = *config;
    keeper->front = front;
    keeper->version_tried = -1;
    int rc = uv_timer_init(config->loop, &keeper->timer);
    ASSERT(rc == 0);
    keeper->timer.data = keeper;
    uv_timer_start(&keeper->timer, on_tick, 0, TICK_MS);
    return keeper;
}

void keeper_close(struct keeper *keeper, void (*closed)(void *ctx), void *ctx)
{
    keeper->closing = true;
    keeper->closed = closed;
    keeper->closed_ctx = ctx;
    uv_timer_stop(&keeper->timer);
    for (size_t i = 0; i < keeper->versions.len; i++) {
        struct kept *kept = keeper->versions.ptr[i];
        kept->note_due = kept->state != KEPT_OVER;
        kept->begin_due = false;
        kept->check_due = false;
    }
    next(keeper);
}
