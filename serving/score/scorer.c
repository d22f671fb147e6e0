/* SPDX-License-Identifier: Apache-2.0 */
/* scorer.c – opens the model and the files, starts the workers, and runs the pipeline
 * (pipeline.c) until all rows are written, a row is rejected, or the caller
 * interrupts. */
#include "serving/score/score.h"

#include <uv.h>

#include "base/json_reader.h"
#include "base/json_view.h"
#include "base/sys/fsx.h"
#include "serving/deploy/deploy.h"
#include "serving/score/internal.h"
#include "serving/worker/worker.h"

/* The number of the dispatcher's only version. */
#define MODEL 1u
/* Shorter than the redraw interval of a progress line. */
#define TICK_MS 100
/* Interval between checks that the workers can start at all. */
#define CHECK_TICKS 20u
/* The same while workers are missing, which may be waiting to be admitted. */
#define ADMIT_TICKS 4u
/* Time without any worker after which the user is told where to find the reason. */
#define NO_WORKER_TICKS   100u
#define WARNING_BYTES_MAX ((size_t)16 * 1024)
/* Worker failures after which a model that has never been ready is given up. */
#define FAILURES_MAX 3u
/* Generous, because it only has to catch a model that hangs. */
#define TIME_LIMIT_MS ((int64_t)10 * 60 * 1000)
/* Limits the default number of workers, since each one loads the model. */
#define REPLICAS_MAX 256u
/* More than the pipeline ever has in flight. */
#define WAITING_MAX       ((size_t)1024 * 1024)
#define WAITING_BYTES_MAX ((uint64_t)1024 * 1024 * 1024)

struct scorer {
    struct scorer_config config;
    struct model_folder folder;
    char *model;  /* its name in messages */
    char *params; /* without white space */
    char *restart_reason;
    atomic_bool stop;
    struct reader *reader;
    size_t reported; /* bytes of the reader's warnings */
    struct writer *writer;
    char *scratch; /* the dispatcher's directory */
    uv_timer_t timer;
    uint32_t ticks;
    struct dispatcher *dispatcher;
    struct pipeline *pipeline;
    struct sample sample;
    struct workers workers;
    size_t connected; /* at the last check */
    uint32_t warn_at; /* the tick of the warning that there is no worker */
    uv_work_t check;
    bool checking;
    struct err check_err;
    char *error; /* the latest worker error */
    uint32_t failures;
    bool ready;
    bool ending;
    bool is_untrusted;
    struct err err;
};

/* Reports those that the reader has added since the last call. It must be idle. */
static void report_warnings(struct scorer *score)
{
    struct str all = str_from(reader_warnings(score->reader));
    struct str rest = str_sub(all, score->reported, all.len);
    struct str line;
    while (str_split_next(&rest, '\n', &line) && line.len > 0) {
        AUTO_FREE char *text = mem_strndup(line.ptr, line.len);
        score->config.cb.warning(score->config.ctx, text);
    }
    score->reported = all.len;
}

/* ---- shutdown -------------------------------------------------------------------- */

static void on_dispatcher_closed(void *ctx)
{
    struct scorer *score = ctx;
    uv_close((uv_handle_t *)&score->timer, NULL);
    score->config.cb.finished(score->config.ctx, &score->err);
}

static void on_ended(void *ctx, enum err_code code, const char *why)
{
    struct scorer *score = ctx;
    score->ending = true;
    report_warnings(score);
    if (score->is_untrusted) {
        writer_discard(score->writer);
    } else if (code != ERR_OK) {
        IGNORE_ERR(err_set(&score->err, code, "%s", why), "passed to `finished`");
    }
    dispatcher_close(score->dispatcher, on_dispatcher_closed, score);
}

void scorer_interrupt(struct scorer *score)
{
    if (!score->ending) {
        pipeline_fail(score->pipeline, ERR_CLOSED, "interrupted");
    }
}

void scorer_stop_workers(struct scorer *score)
{
    workers_end(&score->workers);
}

enum err_code scorer_save_sample(struct scorer *score, struct err *err)
{
    if (score->sample.seen == 0) {
        score->config.cb.warning(score->config.ctx,
                                 "no row was predicted, so there is no new window, and "
                                 "`winnow models drift` shows an earlier one");
        return ERR_OK;
    }
    AUTO_FREE char *source =
        mem_printf("%s %llx", pipeline_stats(score->pipeline).input.hex,
                   (unsigned long long)str_hash64(str_from(score->params)));
    return recorder_save_file(score->config.watch, &score->folder, &score->sample,
                              source, err)
                   == ERR_OK
               ? ERR_OK
               : err_wrap(err, "the output is complete, but monitoring failed");
}

void scorer_destroy(struct scorer *score)
{
    if (score == NULL) {
        return;
    }
    pipeline_destroy(score->pipeline);
    sample_fini(&score->sample);
    writer_close(score->writer);
    reader_close(score->reader);
    model_folder_close(&score->folder);
    if (score->scratch != NULL) {
        IGNORE_ERR(fsx_remove_tree(score->scratch, NULL), "the system removes it");
    }
    mem_free(score->scratch);
    mem_free(score->error);
    mem_free(score->model);
    mem_free(score->params);
    mem_free(score->restart_reason);
    mem_free(score);
}

/* ---- dispatcher callbacks -------------------------------------------------------- */

static void
on_completed(void *ctx, uint64_t request, enum err_code code, struct str text)
{
    struct scorer *score = ctx;
    pipeline_completed(score->pipeline, request, code, text);
}

static void on_ready(void *ctx, uint32_t model, size_t)
{
    struct scorer *score = ctx;
    score->ready = true;
    const char *runtime = dispatcher_runtime(score->dispatcher, model);
    if (runtime[0] != '\0') {
        score->config.cb.runtime(score->config.ctx, runtime);
    }
    dispatcher_activate(score->dispatcher, model);
    pipeline_begin(score->pipeline, score->dispatcher);
}

/* Workers restart automatically. Repeated failures before any is ready mean that the
 * model is broken. */
static void on_error(void *ctx, uint32_t, const char *why)
{
    struct scorer *score = ctx;
    if (score->ending) {
        return;
    }
    if (!score->ready && ++score->failures >= FAILURES_MAX) {
        pipeline_fail(score->pipeline, ERR_STATE, why);
    } else if (score->error == NULL || strcmp(score->error, why) != 0) {
        mem_free(score->error);
        score->error = mem_strdup(why);
        score->config.cb.worker_error(score->config.ctx, why);
    }
}

static void on_idle(void *, uint32_t) {}

static void on_notice(void *ctx, uint32_t, const char *text)
{
    struct scorer *score = ctx;
    score->config.cb.warning(score->config.ctx, text);
}

/* Where the wrong predictions begin is unknown, so on_ended discards all of them. */
static void on_untrusted(void *ctx, uint32_t, const char *why)
{
    struct scorer *score = ctx;
    if (!score->ending && !score->is_untrusted) {
        score->is_untrusted = true;
        pipeline_fail(score->pipeline, err_set(&score->err, ERR_CORRUPT, "%s", why),
                      why);
    }
}

static void on_model_finished(void *ctx)
{
    struct scorer *score = ctx;
    pipeline_model_finished(score->pipeline);
}

/* ---- meanwhile ------------------------------------------------------------------- */

static void check_workers(uv_work_t *work)
{
    struct scorer *score = container_of(work, struct scorer, check);
    score->check_err = (struct err){};
    IGNORE_ERR(workers_check(&score->workers, score->connected, &score->check_err),
               "on_checked looks");
}

static void on_checked(uv_work_t *work, int)
{
    struct scorer *score = container_of(work, struct scorer, check);
    score->checking = false;
    if (score->ending) {
        return;
    }
    if (score->check_err.code != ERR_OK) {
        pipeline_fail(score->pipeline, ERR_STATE, score->check_err.msg);
    } else if (score->connected > 0) {
        score->warn_at = score->ticks + NO_WORKER_TICKS;
    } else if (score->workers.stall.kind == STALL_NO_SLOT) {
        pipeline_fail(score->pipeline, ERR_STATE, stall_text(STALL_NO_SLOT));
    } else if (score->ticks >= score->warn_at) {
        const char *cause = stall_text(score->workers.stall.kind);
        AUTO_STRBUF struct strbuf why = STRBUF_INIT(WARNING_BYTES_MAX);
        strbuf_addf(&why, "no worker is running, see winnow explain %.8s",
                    score->workers.sweep);
        strbuf_adds(&why, score->config.where_options);
        if (cause != NULL) {
            strbuf_addf(&why, "; %s", cause);
        }
        score->warn_at = UINT32_MAX;
        score->config.cb.worker_error(score->config.ctx, strbuf_cstr(&why));
    }
}

static void on_tick(uv_timer_t *timer)
{
    struct scorer *score = timer->data;
    if (score->ending) {
        return;
    }
    if (score->ready) {
        score->config.cb.progress(score->config.ctx, pipeline_stats(score->pipeline));
    }
    size_t connected = workers_connected(score->dispatcher, MODEL);
    uint32_t interval = connected < score->config.replicas ? ADMIT_TICKS : CHECK_TICKS;
    if (++score->ticks % interval == 0 && !score->checking
        && score->workers.sweep != NULL) {
        score->connected = connected;
        score->checking = true;
        int rc =
            uv_queue_work(score->config.loop, &score->check, check_workers, on_checked);
        ASSERT(rc == 0);
    }
}

/* ---- start ----------------------------------------------------------------------- */

/* One worker per slot of the connected agents, or per CPU if no coordinator runs. */
static uint32_t replicas_for(const struct where *where)
{
    AUTO_JSON json_t *agents = NULL;
    int64_t slots = 0;
    if (where_request(where, "agents", NULL, &agents, NULL) != ERR_OK) {
        slots = uv_available_parallelism();
    }
    for (size_t i = 0; i < json_array_size(agents); i++) {
        const json_t *agent = json_array_get(agents, i);
        if (json_flag(agent, "connected")) {
            slots += json_int(agent, "slots");
        }
    }
    return slots < 1 ? 1 : slots < REPLICAS_MAX ? (uint32_t)slots : REPLICAS_MAX;
}

static enum err_code open_model(struct scorer *score, struct err *err)
{
    struct model_folder *folder = &score->folder;
    enum err_code code =
        model_folder_open(score->config.where, score->config.model, folder, err);
    if (code == ERR_OK && score->config.watch != NULL) {
        code = recorder_prepare(folder, score->config.watch->id_column, err);
    }
    if (code == ERR_OK && folder->version > 0) {
        score->model = mem_printf("%s/%lld", folder->name, (long long)folder->version);
    } else if (code == ERR_OK) {
        score->model = mem_strdup(score->config.model);
    }
    return code;
}

static enum err_code read_params(struct scorer *score, struct err *err)
{
    if (score->config.params == NULL) {
        return ERR_OK;
    }
    struct str json = str_from(score->config.params);
    AUTO_STRBUF struct strbuf compact = STRBUF_INIT(2 * json.len);
    if (request_check_params(&score->folder.model, json, score->config.where->warn, err)
        != ERR_OK) {
        return err_wrap(err, "--params");
    }
    json_view_copy(json, STR_LIT("1e999"), &compact);
    score->params = strbuf_take(&compact);
    return ERR_OK;
}

/* A name does not identify a model: a version can be deleted and registered again. */
static enum err_code open_output(struct scorer *score, struct err *err)
{
    const struct scorer_config *config = &score->config;
    struct blob_hash hash;
    struct err cause = {};
    bool is_hashed =
        config->output != NULL && strcmp(config->output, "-") != 0
        && model_hash(score->folder.path, config->output, &hash, &cause) == ERR_OK;
    const struct writer_config output = { .path = config->output,
                                          .model = score->model,
                                          .model_hash = is_hashed ? hash.hex : NULL,
                                          .params = score->params,
                                          .env = config->env,
                                          .is_unbatched =
                                              config->batching == BATCHING_OFF,
                                          .is_watched = config->watch != NULL,
                                          .errors = config->keep_going };
    if (cause.code != ERR_OK) {
        (void)err_wrap(&cause,
                       "this run cannot be resumed, because hashing the model failed");
        config->cb.warning(config->ctx, cause.msg);
    }
    return writer_open(&output, score->reader, &score->writer, &score->restart_reason,
                       err);
}

static enum err_code open_files(struct scorer *score, struct err *err)
{
    const struct reader_config input = { .path = score->config.input,
                                         .output = score->config.format,
                                         .signature = score->folder.model.signature,
                                         .options = score->config.table,
                                         .stop = &score->stop };
    enum err_code code = reader_open(&input, &score->reader, err);
    if (code == ERR_OK && score->folder.model.id_column != NULL) {
        code = reader_set_id(score->reader, score->folder.model.id_column, err);
    }
    if (code != ERR_OK) {
        return code;
    }
    report_warnings(score);
    return open_output(score, err);
}

enum err_code
scorer_open(const struct scorer_config *config, struct scorer **out, struct err *err)
{
    struct scorer *score = mem_alloc(sizeof *score);
    score->config = *config;
    atomic_init(&score->stop, false);
    sample_init(&score->sample, 0);
    enum err_code code = open_model(score, err);
    code = code == ERR_OK ? read_params(score, err) : code;
    code = code == ERR_OK ? open_files(score, err) : code;
    if (code != ERR_OK) {
        scorer_destroy(score);
        return code;
    }
    if (config->replicas == 0) {
        score->config.replicas = replicas_for(config->where);
    }
    const struct pipeline_config pipeline = {
        .loop = config->loop,
        .reader = score->reader,
        .writer = score->writer,
        .model = &score->folder.model,
        .kind = program_kind(&score->folder.model),
        .params = score->params,
        .workers = score->config.replicas,
        .is_unbatched = config->batching == BATCHING_OFF,
        .errors = config->keep_going,
        .sample = config->watch != NULL ? &score->sample : NULL,
        .stop = &score->stop,
        .ended = on_ended,
        .ctx = score,
    };
    score->pipeline = pipeline_create(&pipeline);
    *out = score;
    return ERR_OK;
}

static enum err_code
begin_workers(struct scorer *score, bool is_remote, struct err *err)
{
    score->workers.config =
        (struct workers_config){ .where = score->config.where,
                                 .folder = &score->folder,
                                 .token = dispatcher_token(score->dispatcher),
                                 .keys_dir = score->scratch,
                                 .model = MODEL,
                                 .replicas = score->config.replicas,
                                 .env = score->config.env,
                                 .where_options = score->config.where_options,
                                 .is_remote = is_remote,
                                 .is_batch = true };
    score->warn_at = NO_WORKER_TICKS;
    struct work nothing = { .count = 0 };
    dispatcher_add(score->dispatcher, MODEL, &nothing);
    return workers_begin(&score->workers, err);
}

enum err_code scorer_start(struct scorer *score, bool is_remote, struct err *err)
{
    int64_t time_limit_ms = score->config.time_limit_ms;
    struct err cause = {};
    struct dispatcher_config config = {
        .loop = score->config.loop,
        .address = score->config.address,
        .waiting_max = WAITING_MAX,
        .waiting_bytes_max = WAITING_BYTES_MAX,
        .time_limit_ms = time_limit_ms > 0 ? time_limit_ms : TIME_LIMIT_MS,
        .batching = score->config.batching,
        .is_table = true,
        .cb = { .completed = on_completed,
                .model_ready = on_ready,
                .model_error = on_error,
                .model_idle = on_idle,
                .notice = on_notice,
                .untrusted = on_untrusted,
                .finished = on_model_finished },
        .ctx = score,
    };
    enum err_code code =
        workers_listen(&config, is_remote, &score->scratch, &score->dispatcher, err);
    if (code != ERR_OK) {
        return code;
    }
    int rc = uv_timer_init(score->config.loop, &score->timer);
    ASSERT(rc == 0);
    score->timer.data = score;
    rc = uv_timer_start(&score->timer, on_tick, TICK_MS, TICK_MS);
    ASSERT(rc == 0);
    if (begin_workers(score, is_remote, &cause) != ERR_OK) {
        pipeline_fail(score->pipeline, cause.code, cause.msg);
    }
    return ERR_OK;
}

struct scorer_status scorer_status(const struct scorer *score)
{
    return (struct scorer_status){ .model = score->model,
                                   .replicas = score->config.replicas,
                                   .input_bytes = reader_size(score->reader),
                                   .restart_reason = score->restart_reason,
                                   .is_untrusted = score->is_untrusted,
                                   .done = pipeline_stats(score->pipeline) };
}
