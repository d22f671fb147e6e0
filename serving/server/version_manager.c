/* SPDX-License-Identifier: Apache-2.0 */
/* version_manager.c – the life cycle of served versions.
 *
 *   opened ──sweep submitted──► starting ──ready──► active ──successor ready──► retired
 *      │                           │                                              │
 *      └──── the alias moved, or it cannot start ────► over ◄────── idle ─────────┘
 *
 * Blocking calls to the registry and the coordinator run on the thread pool, one
 * at a time, so they stay in order. */
#include "serving/server/server.h"

#include <uv.h>

#include "base/sys/fsx.h"
#include "serving/monitor/monitor.h"
#include "serving/server/internal.h"
#include "serving/worker/worker.h"

/* Interval between polls of the alias. */
#define TICK_MS 1000
/* Ticks between checks of the worker sweeps, and between reports of statistics. */
#define CHECK_TICKS  5u
#define REPORT_TICKS 10u
/* Ticks before a version that failed to download or start is retried. */
#define RETRY_TICKS 60u
/* Minimum ticks between warnings about a version's workers. */
#define QUIET_TICKS 60u
/* Versions that are kept for /metrics. */
#define VERSIONS_MAX 16u
/* Worker failures after which the first version is given up. */
#define FAILURES_MAX      3u
#define EXAMPLE_BYTES_MAX ((size_t)1024 * 1024)

enum job_kind {
    JOB_NONE,
    JOB_POLL,   /* resolves the reference */
    JOB_OPEN,   /* its files, and the example */
    JOB_BEGIN,  /* its workers */
    JOB_CHECK,  /* whether they can continue */
    JOB_REPORT, /* statistics, logged to their sweep */
    JOB_END     /* of the workers and the files */
};

/* The job on the thread pool. The loop reads its results when it is done. */
struct job {
    uv_work_t work;
    enum job_kind kind;
    struct served_version *served;
    bool recovers;    /* CHECK: the version is active, so failed workers are retried */
    size_t connected; /* CHECK: its workers */
    bool should_move; /* CHECK: see workers_should_move */
    struct work example;
    struct run_report report;
    struct model_identity identity;
    enum err_code code;
    struct err err;
};

struct version_manager {
    struct version_manager_config config;
    struct dispatcher *dispatcher;
    uv_timer_t timer;
    VEC(struct served_version *) versions; /* oldest first */
    struct served_version *used;
    struct job job;
    uint32_t model_last;
    struct model_identity tried; /* last resolved; version -1: none */
    uint32_t ticks;
    uint32_t retry_at; /* at which a version that failed is tried again */
    uint32_t failures; /* before any version became active */
    bool poll_due;
    bool open_due;
    bool closing;
    bool dispatcher_closing;
    char *said; /* the latest registry or coordinator error */
    void (*closed)(void *ctx);
    void *closed_ctx;
};

/* ---- versions -------------------------------------------------------------------- */

static struct served_version *newest(const struct version_manager *manager)
{
    size_t len = manager->versions.len;
    return len > 0 ? manager->versions.ptr[len - 1] : NULL;
}

static struct served_version *find(const struct version_manager *manager,
                                   uint32_t model)
{
    for (size_t i = 0; i < manager->versions.len; i++) {
        if (manager->versions.ptr[i]->model == model) {
            return manager->versions.ptr[i];
        }
    }
    return NULL;
}

/* Whether it is on its way to becoming the active version. */
static bool is_coming(const struct served_version *served)
{
    return served->state == SERVED_OPENED || served->state == SERVED_STARTING;
}

static bool is_to_end(const struct served_version *served)
{
    return served->state == SERVED_OVER && served->readers == 0
           && served->folder.path != NULL;
}

static void served_version_destroy(struct served_version *served)
{
    ASSERT(served->folder.path == NULL);
    mem_free(served->label);
    mem_free(served->example);
    mem_free(served->error);
    mem_free(served);
}

/* Versions that are over are remembered for a while. */
static void forget_oldest(struct version_manager *manager)
{
    struct served_version *oldest = manager->versions.ptr[0];
    if (manager->versions.len > VERSIONS_MAX && oldest->folder.path == NULL) {
        /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
        vec_remove_at(&manager->versions, 0);
        served_version_destroy(oldest);
    }
}

struct served_version *version_manager_active(struct version_manager *manager)
{
    return manager->used;
}

const struct served_version *version_manager_at(const struct version_manager *manager,
                                                size_t i)
{
    return i < manager->versions.len ? manager->versions.ptr[i] : NULL;
}

/* ---- messages -------------------------------------------------------------------- */

/* A persistent error is reported once. */
static bool is_new_error(char **said, const char *text)
{
    if (*said != NULL && strcmp(*said, text) == 0) {
        return false;
    }
    mem_free(*said);
    *said = mem_strdup(text);
    return true;
}

static void warn_still_serving(const struct version_manager *manager,
                               const char *what,
                               const char *why)
{
    if (manager->used != NULL) {
        const struct served_version *latest = newest(manager);
        bool is_replaced = latest != NULL && latest != manager->used
                           && strcmp(latest->label, manager->used->label) == 0;
        manager->config.warn("%s: %s; still serving %s%s", what, why,
                             manager->used->label,
                             is_replaced ? " with its previous files" : "");
    } else {
        manager->config.warn("%s: %s", what, why);
    }
}

/* An error is fatal as long as no version is active. */
static void
fail_first(struct version_manager *manager, enum err_code code, const char *text)
{
    struct err err = {};
    if (manager->used == NULL && !manager->closing) {
        IGNORE_ERR(err_set(&err, code, "%s", text), "passed on");
        manager->config.cb.failed(manager->config.ctx, &err);
    }
}

/* After a registry or coordinator error the active version keeps serving, and the call
 * is retried. */
static void poll_failed(struct version_manager *manager, const struct err *err)
{
    if (manager->used == NULL) {
        fail_first(manager, err->code, err->msg);
    } else if (is_new_error(&manager->said, err->msg)) {
        warn_still_serving(manager, manager->config.text, err->msg);
    }
}

/* Abandons a version that cannot start. */
static void give_up(struct version_manager *manager,
                    struct served_version *served,
                    const struct err *err)
{
    AUTO_FREE char *what = mem_printf("%s cannot start", served->label);
    AUTO_FREE char *text = mem_printf("%s: %s", what, err->msg);
    if (manager->closing) {
        return;
    }
    if (is_new_error(&served->error, err->msg) && manager->used != NULL) {
        warn_still_serving(manager, what, err->msg);
    }
    served->report_due = true;
    served->state = SERVED_OVER;
    dispatcher_retire(manager->dispatcher, served->model);
    manager->retry_at = manager->ticks + RETRY_TICKS;
    fail_first(manager, ERR_STATE, text);
}

/* ---- jobs: on the pool ----------------------------------------------------------- */

/* Loads the model's input example. An invalid example is ignored. */
static void read_example(struct served_version *served, struct work *out)
{
    const struct mlmodel *model = &served->folder.model;
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(EXAMPLE_BYTES_MAX);
    if (model->example == NULL) {
        return;
    }
    AUTO_FREE char *path = fsx_path_join(served->folder.path, model->example);
    if (fsx_read_file(path, &text, NULL) == ERR_OK
        && request_read(model, served->kind, "application/json", strbuf_str(&text), out,
                        NULL)
               == ERR_OK) {
        /* JSON has no line break inside a string, so this changes no value. */
        AUTO_STRBUF struct strbuf body = STRBUF_INIT(EXAMPLE_BYTES_MAX);
        struct str rest = strbuf_str(&text);
        struct str line;
        while (str_split_next(&rest, '\n', &line)) {
            strbuf_addf(&body, "%.*s", STR_ARG(str_trim(line)));
        }
        served->example = strbuf_take(&body);
    }
}

static void do_open(struct version_manager *manager, struct job *job)
{
    struct served_version *served = job->served;
    job->code = model_folder_open(manager->config.where, manager->config.text,
                                  &served->folder, &job->err);
    if (job->code == ERR_OK && manager->config.recorder != NULL) {
        job->code =
            recorder_prepare(&served->folder, manager->config.id_column, &job->err);
    }
    if (job->code != ERR_OK) {
        return;
    }
    const struct model_folder *folder = &served->folder;
    served->label = folder->version > 0 ? mem_printf("%s/%lld", folder->name,
                                                     (long long)folder->version)
                                        : mem_strdup(manager->config.text);
    served->kind = program_kind(&folder->model);
    read_example(served, &job->example);
}

static void do_begin(struct version_manager *manager, struct job *job)
{
    const struct version_manager_config *config = &manager->config;
    struct served_version *served = job->served;
    served->workers.config =
        (struct workers_config){ .where = config->where,
                                 .folder = &served->folder,
                                 .token = dispatcher_token(manager->dispatcher),
                                 .keys_dir = config->keys_dir,
                                 .model = served->model,
                                 .replicas = config->replicas,
                                 .env = config->env,
                                 .where_options = config->where_options,
                                 .is_remote = config->is_remote };
    job->code = workers_begin(&served->workers, &job->err);
}

static void do_check(struct job *job)
{
    if (job->recovers) {
        workers_recover(&job->served->workers);
        job->should_move = workers_should_move(&job->served->workers);
    }
    job->code = workers_check(&job->served->workers, job->connected, &job->err);
}

static void job_run(uv_work_t *work)
{
    struct job *job = container_of(work, struct job, work);
    struct version_manager *manager = container_of(job, struct version_manager, job);
    const struct where *where = manager->config.where;
    switch (job->kind) {
    case JOB_POLL:
        job->code = model_folder_identify(where, manager->config.text, &job->identity,
                                          &job->err);
        break;
    case JOB_OPEN:
        do_open(manager, job);
        break;
    case JOB_BEGIN:
        do_begin(manager, job);
        break;
    case JOB_CHECK:
        do_check(job);
        break;
    case JOB_REPORT:
        run_report_write(&job->report, where, job->served->workers.sweep);
        break;
    case JOB_END:
        workers_end(&job->served->workers);
        model_folder_close(&job->served->folder);
        break;
    case JOB_NONE:
        UNREACHABLE();
    }
}

/* ---- job results ----------------------------------------------------------------- */

static bool is_active(const struct version_manager *manager,
                      const struct model_identity *identity)
{
    if (manager->used == NULL) {
        return false;
    }
    const struct model_folder *folder = &manager->used->folder;
    const struct model_identity active = { .version = folder->version,
                                           .files = folder->files };
    return model_identity_eq(&active, identity);
}

/* The alias may have moved back to the active version. */
static void polled(struct version_manager *manager, const struct job *job)
{
    struct served_version *coming = newest(manager);
    if (job->code != ERR_OK) {
        poll_failed(manager, &job->err);
        return;
    }
    mem_free(mem_take(&manager->said));
    if (model_identity_eq(&job->identity, &manager->tried)) {
        return;
    }
    if (coming != NULL && is_coming(coming)) {
        coming->state = SERVED_OVER;
        dispatcher_retire(manager->dispatcher, coming->model);
    }
    if (coming != NULL) {
        coming->is_wanted = false;
    }
    manager->tried = job->identity;
    manager->open_due = !is_active(manager, &job->identity);
}

static void opened(struct version_manager *manager, struct job *job)
{
    struct served_version *served = job->served;
    if (job->code != ERR_OK) {
        served_version_destroy(served);
        manager->retry_at = manager->ticks + RETRY_TICKS;
        poll_failed(manager, &job->err);
        return;
    }
    if (newest(manager) != NULL) {
        newest(manager)->is_wanted = false;
    }
    served->is_wanted = true;
    served->model = ++manager->model_last;
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
    vec_push(&manager->versions, served);
    forget_oldest(manager);
    if (manager->closing) {
        served->state = SERVED_OVER;
        work_fini(&job->example);
    } else {
        dispatcher_add(manager->dispatcher, served->model, &job->example);
        served->begin_due = true;
    }
}

/* Its workers may be ready already. The active version is never given up: the next
 * check tries again. */
static void begun(struct version_manager *manager, struct job *job)
{
    struct served_version *served = job->served;
    if (job->code != ERR_OK && served == manager->used) {
        manager->config.warn("cannot start the workers of %s: %s", served->label,
                             job->err.msg);
    } else if (job->code != ERR_OK) {
        give_up(manager, served, &job->err);
    } else if (served->state == SERVED_OPENED) {
        served->state = SERVED_STARTING;
    }
}

/* Includes the cause if the user has to act. Otherwise the slots are only busy for a
 * while, or an environment is being built. */
static void warn_no_worker(struct version_manager *manager,
                           struct served_version *served)
{
    const struct stall *stall = &served->workers.stall;
    const char *cause = stall_text(stall->kind);
    bool is_used = served == manager->used;
    bool is_new = cause != NULL
                      ? stall->kind != served->stall
                      : !is_used && served->is_full_check && served->error == NULL
                            && stall->last == STALL_NONE;
    served->stall = stall->kind;
    if (!is_new || workers_connected(manager->dispatcher, served->model) > 0) {
        return;
    }
    mem_free(served->error);
    served->error = mem_printf("no worker %s, see winnow explain %.8s%s%s%s",
                               is_used ? "is running" : "has started",
                               served->workers.sweep, manager->config.where_options,
                               cause != NULL ? "; " : "", cause != NULL ? cause : "");
    served->report_due = true;
    if (is_used) {
        manager->config.warn("%s: %s", served->label, served->error);
    } else {
        warn_still_serving(manager, served->label, served->error);
    }
}

/* Restarts the active version's workers if all are gone, as after `winnow stop`. */
static void checked(struct version_manager *manager, const struct job *job)
{
    struct served_version *served = job->served;
    if (job->code == ERR_OK && (is_coming(served) || served == manager->used)
        && !manager->closing) {
        warn_no_worker(manager, served);
    }
    /* A rolling update to the same version empties a drained agent. */
    const struct served_version *last = newest(manager);
    if (job->should_move && served == manager->used && last != NULL && !is_coming(last)
        && manager->retry_at < manager->ticks) {
        manager->config.warn("%s: moving its workers off a drained agent",
                             served->label);
        manager->open_due = true;
    }
    if (job->code == ERR_OK || manager->closing) {
        return;
    }
    if (served == manager->used && job->code != ERR_CLOSED && job->recovers) {
        manager->config.warn("the workers of %s have exited (%s); restarting them",
                             served->label, job->err.msg);
        served->begin_due = true;
    } else if (is_coming(served)) {
        give_up(manager, served, &job->err);
    }
}

static void next(struct version_manager *manager);

static void job_done(uv_work_t *work, int)
{
    struct job *job = container_of(work, struct job, work);
    struct version_manager *manager = container_of(job, struct version_manager, job);
    enum job_kind kind = job->kind;
    job->kind = JOB_NONE;
    switch (kind) {
    case JOB_POLL:
        polled(manager, job);
        break;
    case JOB_OPEN:
        opened(manager, job);
        break;
    case JOB_BEGIN:
        begun(manager, job);
        break;
    case JOB_CHECK:
        checked(manager, job);
        break;
    case JOB_REPORT:
    case JOB_END:
        break;
    case JOB_NONE:
        UNREACHABLE();
    }
    next(manager);
}

/* ---- scheduling ------------------------------------------------------------------ */

static void start(struct version_manager *manager,
                  enum job_kind kind,
                  struct served_version *served)
{
    struct job *job = &manager->job;
    *job = (struct job){ .kind = kind, .served = served };
    if (kind == JOB_CHECK) {
        job->recovers = served->state == SERVED_ACTIVE && served->is_full_check;
        job->connected = workers_connected(manager->dispatcher, served->model);
    }
    if (kind == JOB_REPORT) {
        run_report_take(&job->report, manager->dispatcher, served);
    }
    int rc = uv_queue_work(manager->config.loop, &job->work, job_run, job_done);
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
static enum job_kind due_for(struct served_version *served)
{
    bool has_sweep = served->workers.sweep != NULL;
    if (has_sweep && is_due(&served->report_due)) {
        return JOB_REPORT;
    }
    if (is_to_end(served)) {
        return JOB_END;
    }
    if (served->state != SERVED_OVER && is_due(&served->begin_due)) {
        return JOB_BEGIN;
    }
    return has_sweep && is_due(&served->check_due) ? JOB_CHECK : JOB_NONE;
}

static void on_timer_closed(uv_handle_t *handle)
{
    struct version_manager *manager = handle->data;
    void (*closed)(void *) = manager->closed;
    void *ctx = manager->closed_ctx;
    vec_destroy_all(&manager->versions, served_version_destroy);
    mem_free(manager->said);
    mem_free(manager);
    closed(ctx);
}

static void on_dispatcher_closed(void *ctx)
{
    struct version_manager *manager = ctx;
    manager->dispatcher = NULL;
    for (size_t i = 0; i < manager->versions.len; i++) {
        manager->versions.ptr[i]->state = SERVED_OVER;
    }
    next(manager);
}

/* After the last report: closes the dispatcher, then stops the sweeps and removes the
 * files. */
static void close_next(struct version_manager *manager)
{
    if (manager->dispatcher != NULL && !manager->dispatcher_closing) {
        manager->dispatcher_closing = true;
        dispatcher_close(manager->dispatcher, on_dispatcher_closed, manager);
    } else if (manager->dispatcher == NULL
               && !uv_is_closing((uv_handle_t *)&manager->timer)) {
        uv_close((uv_handle_t *)&manager->timer, on_timer_closed);
    }
}

static void next(struct version_manager *manager)
{
    if (manager->job.kind != JOB_NONE) {
        return;
    }
    for (size_t i = 0; i < manager->versions.len; i++) {
        struct served_version *served = manager->versions.ptr[i];
        enum job_kind kind = due_for(served);
        if (kind != JOB_NONE) {
            start(manager, kind, served);
            return;
        }
    }
    if (manager->closing) {
        close_next(manager);
    } else if (is_due(&manager->open_due)) {
        start(manager, JOB_OPEN, mem_alloc(sizeof(struct served_version)));
    } else if (is_due(&manager->poll_due)) {
        start(manager, JOB_POLL, NULL);
    }
}

static bool has_new_stats(const struct version_manager *manager,
                          struct served_version *served)
{
    struct model_stats stats;
    uint64_t requests = 0;
    if (dispatcher_stats(manager->dispatcher, served->model, &stats)) {
        requests = stats.completed + stats_errors(&stats);
    }
    bool is_new = requests != served->reported;
    served->reported = requests;
    return is_new;
}

/* Logs when the active version loses its last ready worker, and when it recovers. */
static void report_outage(struct version_manager *manager)
{
    struct served_version *served = manager->used;
    struct model_stats stats;
    if (served == NULL || !dispatcher_stats(manager->dispatcher, served->model, &stats)
        || served->is_down == (stats.workers == 0)) {
        return;
    }
    served->is_down = stats.workers == 0;
    manager->config.warn("%s: %s", served->label,
                         served->is_down ? "no worker is ready, so requests are queued"
                                         : "a worker is ready again");
}

static void on_tick(uv_timer_t *timer)
{
    struct version_manager *manager = timer->data;
    manager->ticks++;
    manager->poll_due = true;
    if (manager->retry_at == manager->ticks) {
        manager->tried.version = -1;
    }
    for (size_t i = 0; i < manager->versions.len; i++) {
        struct served_version *served = manager->versions.ptr[i];
        bool works = served == manager->used || is_coming(served);
        /* Missing workers may be waiting to be admitted. */
        bool lacks_workers = workers_connected(manager->dispatcher, served->model)
                             < manager->config.replicas;
        served->is_full_check = manager->ticks % CHECK_TICKS == 0;
        served->check_due = works && (served->is_full_check || lacks_workers);
        served->report_due = served->report_due
                             || (works && manager->ticks % REPORT_TICKS == 0
                                 && has_new_stats(manager, served));
    }
    report_outage(manager);
    next(manager);
}

/* ---- dispatcher callbacks -------------------------------------------------------- */

void version_manager_ready(struct version_manager *manager,
                           uint32_t model,
                           size_t workers)
{
    struct served_version *served = find(manager, model);
    struct served_version *before = manager->used;
    if (served == NULL || !is_coming(served) || manager->closing) {
        return;
    }
    dispatcher_activate(manager->dispatcher, model);
    manager->used = served;
    if (manager->config.recorder != NULL) {
        recorder_activate(manager->config.recorder, &served->folder);
    }
    served->state = SERVED_ACTIVE;
    served->report_due = true;
    mem_free(mem_take(&served->error));
    if (before != NULL) {
        before->state = SERVED_RETIRED;
        dispatcher_retire(manager->dispatcher, before->model);
    }
    manager->config.cb.used(manager->config.ctx, served, workers,
                            dispatcher_runtime(manager->dispatcher, model));
}

/* Every worker may report errors, and repeatedly. */
static void warn_worker_error(const struct version_manager *manager,
                              const struct served_version *served)
{
    if (is_coming(served)) {
        AUTO_FREE char *what = mem_printf("%s has not started yet", served->label);
        warn_still_serving(manager, what, served->error);
    } else {
        manager->config.warn("a worker of %s: %s", served->label, served->error);
    }
}

void version_manager_error(struct version_manager *manager,
                           uint32_t model,
                           const char *why)
{
    struct served_version *served = find(manager, model);
    if (served == NULL || manager->closing) {
        return;
    }
    bool is_new = is_new_error(&served->error, why);
    served->report_due = served->report_due || is_new;
    if (manager->used == NULL) {
        if (++manager->failures >= FAILURES_MAX) {
            AUTO_FREE char *text =
                mem_printf("%s failed to start: %s", served->label, why);
            fail_first(manager, ERR_STATE, text);
        }
    } else if (is_new && served->quiet_until <= manager->ticks) {
        served->quiet_until = manager->ticks + QUIET_TICKS;
        warn_worker_error(manager, served);
    }
}

void version_manager_notice(struct version_manager *manager,
                            uint32_t model,
                            const char *text)
{
    const struct served_version *served = find(manager, model);
    if (served != NULL) {
        manager->config.warn("%s: %s", served->label, text);
    }
}

void version_manager_idle(struct version_manager *manager, uint32_t model)
{
    struct served_version *served = find(manager, model);
    if (served != NULL && served->state == SERVED_RETIRED) {
        served->state = SERVED_OVER;
        served->report_due = true;
        next(manager);
    }
}

/* ---- life ------------------------------------------------------------------------ */

struct version_manager *
version_manager_create(const struct version_manager_config *config,
                       struct dispatcher *dispatcher)
{
    struct version_manager *manager = mem_alloc(sizeof *manager);
    manager->config = *config;
    manager->dispatcher = dispatcher;
    manager->tried.version = -1;
    int rc = uv_timer_init(config->loop, &manager->timer);
    ASSERT(rc == 0);
    manager->timer.data = manager;
    uv_timer_start(&manager->timer, on_tick, 0, TICK_MS);
    return manager;
}

void version_manager_close(struct version_manager *manager,
                           void (*closed)(void *ctx),
                           void *ctx)
{
    manager->closing = true;
    manager->closed = closed;
    manager->closed_ctx = ctx;
    uv_timer_stop(&manager->timer);
    for (size_t i = 0; i < manager->versions.len; i++) {
        struct served_version *served = manager->versions.ptr[i];
        served->report_due = served->state != SERVED_OVER;
        served->begin_due = false;
        served->check_due = false;
    }
    next(manager);
}
