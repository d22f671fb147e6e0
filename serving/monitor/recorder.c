/* SPDX-License-Identifier: Apache-2.0 */
/* recorder.c – opens, saves and ends a server's windows. A save works on a copy that
 * shares the rows, so requests never wait for it. */
#include "serving/monitor/monitor.h"

#include <inttypes.h>
#include <malloc.h>

#include <uv.h>

#include "base/sys/clock.h"

#define TICK_MS 100
#define SAVE_MS 60000
/* Before the first save, which shows early whether saving works, and before a retry. */
#define SOON_MS 5000
/* Ended windows that wait for their save. */
#define UNSAVED_MAX       90u
#define UNSAVED_BYTES_MAX (2 * SAMPLE_BYTES_MAX)
/* Versions that are shown in /metrics. */
#define VERSIONS_SHOWN 16u

struct open_window {
    struct recorder_version *version;
    struct window window;   /* a running job changes its `run` */
    struct blob_hash files; /* a deleted version's number can be used again */
    int64_t start_ms;
    struct sample sample;
    char *writer;
    uint64_t saved; /* rows seen at the last save */
    struct mono save_at;
    bool is_ended;
    bool is_first; /* evaluated even without rows, to warn early if that fails */
};

struct job {
    uv_work_t work;
    struct open_window *open; /* NULL: no job is running */
    struct sample sample;
    bool is_ended;
    json_t *result;
    enum err_code code;
    struct err err;
};

struct recorder {
    struct recorder_config config;
    uv_timer_t timer;
    VEC(struct recorder_version *) versions;
    struct recorder_version *active;
    struct blob_hash active_files;
    VEC(struct open_window *) windows; /* oldest first */
    struct job job;
    struct mono expire_at; /* the job's, like `warned` */
    unsigned warned;       /* of warn_of_sample */
    bool is_failing;
    bool closing;
};

/* ---- windows ---- */

static struct recorder_version *version_for(struct recorder *recorder,
                                            const struct model_folder *folder)
{
    for (size_t i = recorder->versions.len; i > 0; i--) {
        struct recorder_version *version = recorder->versions.ptr[i - 1];
        if (version->version == folder->version) {
            return version;
        }
    }
    struct recorder_version *version = mem_alloc(sizeof *version);
    version->model = mem_strdup(folder->name);
    version->version = folder->version;
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
    vec_push(&recorder->versions, version);
    return version;
}

static struct open_window *window_for(struct recorder *recorder,
                                      struct recorder_version *version,
                                      const struct blob_hash *files,
                                      int64_t now_ms)
{
    int64_t start_ms = now_ms - now_ms % recorder->config.length_ms;
    for (size_t i = recorder->windows.len; i > 0; i--) {
        struct open_window *open = recorder->windows.ptr[i - 1];
        if (open->version == version && open->start_ms == start_ms && !open->is_ended
            && blob_hash_eq(&open->files, files)) {
            return open;
        }
    }
    uint64_t random[2];
    struct open_window *open = mem_alloc(sizeof *open);
    clock_entropy(random, sizeof random);
    *open = (struct open_window){
        .version = version,
        .window = { .model = mem_strdup(version->model),
                    .version = version->version,
                    .start_ms = start_ms,
                    .length_ms = recorder->config.length_ms,
                    .id_column = mem_strdup(recorder->config.id_column) },
        .files = *files,
        .start_ms = start_ms,
        .writer = mem_printf("%016" PRIx64, random[0]),
        .save_at = mono_add_ms(clock_mono(), SOON_MS),
    };
    sample_init(&open->sample, random[1]);
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
    vec_push(&recorder->windows, open);
    return open;
}

/* Removes a window, and counts it if it has unsaved rows. */
static void remove_window(struct recorder *recorder, struct open_window *open)
{
    size_t at = 0;
    while (recorder->windows.ptr[at] != open) {
        at++;
    }
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
    vec_remove_at(&recorder->windows, at);
    if (open->saved < open->sample.seen && open->version->lost_windows++ == 0) {
        recorder->config.where->warn("monitoring: dropped unsaved rows of %s/%" PRId64,
                                     open->version->model, open->version->version);
    }
    window_fini(&open->window);
    sample_fini(&open->sample);
    mem_free(open->writer);
    mem_free(open);
}

static void next(struct recorder *recorder);

void recorder_activate(struct recorder *recorder, const struct model_folder *folder)
{
    recorder->active = version_for(recorder, folder);
    recorder->active_files = folder->files;
    struct open_window *open =
        window_for(recorder, recorder->active, &folder->files, clock_wall().ms);
    open->is_first = true;
    open->save_at = clock_mono();
    next(recorder);
}

void recorder_add(struct recorder *recorder,
                  const struct model_folder *folder,
                  const struct work *work,
                  struct str response)
{
    int64_t now_ms = clock_wall().ms;
    struct recorder_version *version = version_for(recorder, folder);
    struct sample *sample =
        &window_for(recorder, version, &folder->files, now_ms)->sample;
    uint64_t skipped = sample->skipped;
    sample_add(sample, folder->model.signature, work, response, now_ms);
    version->seen += work->count;
    version->skipped += sample->skipped - skipped;
}

const struct recorder_version *recorder_version_at(const struct recorder *recorder,
                                                   size_t i)
{
    size_t len = recorder->versions.len;
    i += len > VERSIONS_SHOWN ? len - VERSIONS_SHOWN : 0;
    return i < len ? recorder->versions.ptr[i] : NULL;
}

/* ---- saving ---- */

static void warn_of_sample(const struct recorder_config *config,
                           const struct sample *sample,
                           unsigned *warned)
{
    const char *const texts[] = {
        sample->skipped > 0
            ? "some rows are not sampled, because they came as Parquet or "
              "the model did not return one prediction per row"
            : NULL,
        config->id_column != NULL && sample->without_id > 0
            ? "some rows have no value in the --id column, so labels cannot be joined "
              "to them"
            : NULL,
        sample->repeated > map_u64_len(&sample->rows)
            ? "most rows repeat an id, and only the first row of each id is sampled: "
              "pass a unique --id column"
            : NULL,
    };
    for (unsigned i = 0; i < ARRAY_LEN(texts); i++) {
        if (texts[i] != NULL && (*warned & 1u << i) == 0) {
            *warned |= 1u << i;
            config->where->warn("monitoring: %s", texts[i]);
        }
    }
}

static enum err_code save(const struct recorder_config *config,
                          struct window *window,
                          struct window_part part,
                          json_t **result_out,
                          struct err *err)
{
    const struct recorder_hooks *hooks = &config->hooks;
    enum err_code code = ERR_OK;
    part.keeps_rows = config->keeps_rows;
    if (part.sample->seen > 0 && !part.keeps_rows && hooks->profile != NULL) {
        code = hooks->profile(hooks->ctx, window, part.sample, &part.profile, err);
    }
    if (code == ERR_OK && part.sample->seen > 0) {
        code = window_save(config->where, window, &part, err);
    }
    json_decref(part.profile);
    if (code == ERR_OK && hooks->saved != NULL) {
        code = hooks->saved(hooks->ctx, window, part.is_ended, result_out, err);
    }
    return code == ERR_OK ? code : window_explain_error(config->where, window, err);
}

enum err_code recorder_save_file(const struct recorder_config *config,
                                 const struct model_folder *folder,
                                 const struct sample *sample,
                                 const char *source,
                                 struct err *err)
{
    CLEANUP(window_fini)
    struct window window = {
        .model = mem_strdup(folder->name),
        .version = folder->version,
        .start_ms = clock_wall().ms,
        .id_column = mem_strdup(config->id_column),
    };
    const struct window_part part = { "score", source, &folder->files, sample,
                                      .is_ended = true };
    AUTO_JSON json_t *result = NULL;
    unsigned warned = 0;
    warn_of_sample(config, sample, &warned);
    enum err_code code = save(config, &window, part, &result, err);
    return code == ERR_OK ? window_expire(config->where, window.model, err) : code;
}

static void job_save(void *arg)
{
    uv_work_t *work = arg;
    struct recorder *recorder = container_of(work, struct recorder, job.work);
    const struct recorder_config *config = &recorder->config;
    struct job *job = &recorder->job;
    struct window *window = &job->open->window;
    const struct window_part part = { job->open->writer, NULL, &job->open->files,
                                      &job->sample, .is_ended = job->is_ended };
    struct err why = {};
    /* First, because it may make room on a full disk. */
    if (!mono_before(clock_mono(), recorder->expire_at)) {
        bool is_done = window_expire(config->where, window->model, &why) == ERR_OK;
        recorder->expire_at = mono_add_ms(clock_mono(), is_done ? SAVE_MS : 0);
        why.code = is_done ? ERR_OK : why.code;
    }
    warn_of_sample(config, &job->sample, &recorder->warned);
    job->code = save(config, window, part, &job->result, &job->err);
    job->err = job->code == ERR_OK ? why : job->err;
}

/* malloc keeps an arena per thread, so every thread of the pool would in time hold on
 * to the buffers of a save. Short-lived threads pass one arena on. */
static void job_run(uv_work_t *work)
{
    uv_thread_t thread;
    if (uv_thread_create(&thread, job_save, work) == 0) {
        (void)uv_thread_join(&thread);
    } else {
        job_save(work);
    }
#ifdef M_MMAP_THRESHOLD
    (void)malloc_trim(0); /* a save leaves megabytes of small free blocks */
#endif
}

static void job_done(uv_work_t *work, int)
{
    struct recorder *recorder = container_of(work, struct recorder, job.work);
    struct job *job = &recorder->job;
    struct open_window *open = mem_take(&job->open);
    bool is_saved = job->code == ERR_OK;
    if (job->err.code != ERR_OK && !recorder->is_failing) {
        recorder->config.where->warn(
            "monitoring of %s/%" PRId64 ": %s%s%s", open->version->model,
            open->version->version, job->err.msg,
            recorder->closing ? "" : "; serving continues",
            recorder->closing || is_saved ? "" : ", without drift alerts");
    }
    /* A window without rows does not show that saving rows works again. */
    recorder->is_failing =
        job->err.code != ERR_OK || (recorder->is_failing && job->sample.seen == 0);
    json_decref(open->version->result);
    open->version->result = job->result;
    open->is_first = open->is_first && !is_saved;
    open->version->failed_saves += is_saved ? 0 : 1;
    open->saved = is_saved ? job->sample.seen : open->saved;
    open->save_at = mono_add_ms(clock_mono(), is_saved && open->is_ended    ? 0
                                              : is_saved && open->saved > 0 ? SAVE_MS
                                                                            : SOON_MS);
    sample_fini(&job->sample);
    if (job->is_ended && (is_saved || job->code == ERR_NOTFOUND)) {
        remove_window(recorder, open);
    }
    /* At shutdown one failure is enough: each attempt may wait for a timeout. */
    while (recorder->closing && !is_saved && recorder->windows.len > 0) {
        remove_window(recorder, recorder->windows.ptr[0]);
    }
    next(recorder);
}

/* The alert rule needs the windows of a version in order, also after an outage. */
static bool is_behind(const struct recorder *recorder, size_t at)
{
    for (size_t i = 0; i < at; i++) {
        const struct open_window *older = recorder->windows.ptr[i];
        if (older->is_ended && older->version == recorder->windows.ptr[at]->version) {
            return true;
        }
    }
    return false;
}

static void next(struct recorder *recorder)
{
    for (size_t i = 0; i < recorder->windows.len && recorder->job.open == NULL; i++) {
        struct open_window *open = recorder->windows.ptr[i];
        if ((open->is_ended || open->saved < open->sample.seen
             || (open->is_first && !recorder->closing))
            && (recorder->closing || !mono_before(clock_mono(), open->save_at))
            && !is_behind(recorder, i)) {
            struct job *job = &recorder->job;
            *job = (struct job){ .open = open, .is_ended = open->is_ended };
            sample_share(&open->sample, &job->sample);
            int rc =
                uv_queue_work(recorder->config.loop, &job->work, job_run, job_done);
            ASSERT(rc == 0);
        }
    }
}

/* Ends the windows whose time is over, and drops the oldest if too many are unsaved. */
static void on_tick(uv_timer_t *timer)
{
    struct recorder *recorder = timer->data;
    int64_t now_ms = clock_wall().ms;
    size_t ended = 0;
    size_t bytes = 0;
    for (size_t i = recorder->windows.len; i > 0; i--) {
        struct open_window *open = recorder->windows.ptr[i - 1];
        if (!open->is_ended && now_ms - open->start_ms >= recorder->config.length_ms) {
            open->is_ended = true;
            open->save_at = clock_mono();
        }
        if (open->is_ended && open != recorder->job.open) {
            bytes += open->sample.bytes;
            if (++ended > UNSAVED_MAX || bytes > UNSAVED_BYTES_MAX) {
                remove_window(recorder, open);
            }
        }
    }
    if (recorder->active != NULL) {
        (void)window_for(recorder, recorder->active, &recorder->active_files, now_ms);
    }
    next(recorder);
}

/* ---- life ---- */

enum err_code
recorder_set_keep(struct recorder_config *config, const char *keep, struct err *err)
{
    config->keeps_rows = keep == NULL || strcmp(keep, "rows") == 0;
    return config->keeps_rows || strcmp(keep, "profile") == 0
               ? ERR_OK
               : err_set(err, ERR_USAGE, "--keep is '%s', expected rows or profile",
                         keep);
}

enum err_code
recorder_prepare(struct model_folder *folder, const char *id_column, struct err *err)
{
    if (folder->version == 0 || folder->is_in_image) {
        const char *remedy = folder->is_in_image
                                 ? "an image has no registry"
                                 : "register this one with winnow models add";
        model_folder_close(folder);
        return err_set(err, ERR_USAGE,
                       "--watch needs a registered model, such as NAME@ALIAS: %s",
                       remedy);
    }
    folder->model.id_column = id_column;
    return ERR_OK;
}

struct recorder *recorder_create(const struct recorder_config *config)
{
    struct recorder *recorder = mem_alloc(sizeof *recorder);
    recorder->config = *config;
#ifdef M_MMAP_THRESHOLD
    /* glibc's default. Left alone, it rises after the first save, and the buffers of
     * later ones are never returned. */
    (void)mallopt(M_MMAP_THRESHOLD, 128 * 1024); /* NOLINT(concurrency-mt-unsafe) */
#endif
    int rc = uv_timer_init(config->loop, &recorder->timer);
    ASSERT(rc == 0);
    recorder->timer.data = recorder;
    uv_timer_start(&recorder->timer, on_tick, TICK_MS, TICK_MS);
    return recorder;
}

void recorder_close(struct recorder *recorder)
{
    recorder->closing = true;
    on_tick(&recorder->timer);
    uv_close((uv_handle_t *)&recorder->timer, NULL);
}

static void version_destroy(struct recorder_version *version)
{
    mem_free(version->model);
    json_decref(version->result);
    mem_free(version);
}

void recorder_destroy(struct recorder *recorder)
{
    if (recorder == NULL) {
        return;
    }
    while (recorder->windows.len > 0) {
        remove_window(recorder, recorder->windows.ptr[0]);
    }
    vec_fini(&recorder->windows);
    vec_destroy_all(&recorder->versions, version_destroy);
    mem_free(recorder);
}
