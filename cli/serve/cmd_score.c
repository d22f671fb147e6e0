/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_score.c – `winnow score MODEL FILE`: what a model says of each row of a file.
 *
 *   begin: model, reader, writer (which passes what is done) ─► lab, front, workers
 *        ─► flow, until all is written, a row is wrong, or Ctrl-C
 *        ─► front ─► workers ─► lab
 *
 * Owns that order. Does not know rows or answers. */
#include "cli/io/cmd.h"

#include <signal.h>
#include <string.h>

#include <uv.h>

#include "base/assert.h"
#include "base/mem.h"
#include "base/sys/fsx.h"
#include "cli/end_signals.h"
#include "cli/io/output.h"
#include "cli/io/where_options.h"
#include "cli/project_source.h"
#include "cli/serve/score_progress.h"
#include "coordinator/local_cluster/cluster_thread.h"
#include "project/package/seal.h"
#include "serving/deploy/workers.h"
#include "serving/score/flow.h"
#include "serving/worker/program.h"

#define EXIT_INTERRUPTED 130
/* The only version that this front has. */
#define MODEL 1u
/* Below the redraw time of progress, so that it is the one that decides. */
#define TICK_MS 100
/* Between two looks whether workers can start at all. */
#define CHECK_TICKS 20u
/* So often may the first worker fail before its user hears that it will not start. */
#define TROUBLES_MAX 3u
/* Nobody waits for a single answer, but a program that hangs is ended some time. */
#define TIME_LIMIT_MS ((int64_t)10 * 60 * 1000)
/* Without --replicas: each needs memory, whatever the number of slots. */
#define REPLICAS_MAX 256u
/* The flow keeps less than this on its way. */
#define WAITING_MAX       ((size_t)1024 * 1024)
#define WAITING_BYTES_MAX ((uint64_t)1024 * 1024 * 1024)

struct score {
    const struct opts *opts;
    struct where where;
    uint32_t replicas;
    int64_t time_limit_ms;
    enum reader_output output;
    struct model_folder folder;
    char *model; /* which it is, for people and for the journal */
    atomic_bool stop;
    struct reader *reader;
    struct writer *writer;
    char *scratch; /* the front's folder */
    uv_loop_t loop;
    struct end_signals signals;
    uv_timer_t timer;
    uint32_t ticks;
    struct course course;
    struct lab *lab;
    struct front *front;
    struct flow *flow;
    char *sweep;
    uv_work_t check;
    bool checking;
    struct err check_err;
    char *trouble; /* the latest of the workers */
    uint32_t troubles;
    bool ready;
    bool interrupted;
    bool ending;
    enum err_code code;
    struct err err;
};

/* ---- the end --------------------------------------------------------------------- */

static void on_front_closed(void *ctx)
{
    struct score *score = ctx;
    end_signals_close(&score->signals);
    uv_close((uv_handle_t *)&score->timer, NULL);
}

static void on_ended(void *ctx, enum err_code code, const char *why)
{
    struct score *score = ctx;
    score->ending = true;
    score->code = code;
    if (code != ERR_OK) {
        IGNORE_ERR(err_set(&score->err, code, "%s", why), "told at the end");
    }
    progress_clear(&score->course.line);
    front_close(score->front, on_front_closed, score);
}

static void on_signal(void *ctx, enum end_level level)
{
    struct score *score = ctx;
    UNUSED(level);
    score->interrupted = true;
    if (!score->ending) {
        flow_fail(score->flow, ERR_CLOSED, "interrupted");
    }
}

/* ---- what the front says --------------------------------------------------------- */

static void
on_answered(void *ctx, uint64_t question, enum err_code code, struct str text)
{
    struct score *score = ctx;
    flow_answered(score->flow, question, code, text);
}

static void on_ready(void *ctx, uint32_t model, size_t workers)
{
    struct score *score = ctx;
    UNUSED(workers);
    score->ready = true;
    front_use(score->front, model);
    flow_begin(score->flow, score->front);
}

/* Workers try again by themselves; before the first answer it is the model that is
 * wrong. */
static void on_trouble(void *ctx, uint32_t model, const char *why)
{
    struct score *score = ctx;
    UNUSED(model);
    if (score->ending) {
        return;
    }
    if (!score->ready && ++score->troubles >= TROUBLES_MAX) {
        flow_fail(score->flow, ERR_STATE, why);
    } else if (score->trouble == NULL || strcmp(score->trouble, why) != 0) {
        mem_free(score->trouble);
        score->trouble = mem_strdup(why);
        progress_clear(&score->course.line);
        output_say("%s: %s", score->model, why);
    }
}

static void on_idle(void *ctx, uint32_t model)
{
    UNUSED(ctx);
    UNUSED(model);
}

/* ---- meanwhile ------------------------------------------------------------------- */

static void check_workers(uv_work_t *work)
{
    struct score *score = container_of(work, struct score, check);
    score->check_err = (struct err){ 0 };
    IGNORE_ERR(workers_check(&score->where, score->sweep, &score->check_err),
               "on_checked looks");
}

static void on_checked(uv_work_t *work, int status)
{
    struct score *score = container_of(work, struct score, check);
    UNUSED(status);
    score->checking = false;
    /* Any other error: whoever holds the place may be starting again. */
    if (score->check_err.code == ERR_STATE && !score->ending) {
        flow_fail(score->flow, ERR_STATE, score->check_err.msg);
    }
}

static void on_tick(uv_timer_t *timer)
{
    struct score *score = timer->data;
    if (score->ending) {
        return;
    }
    if (score->ready) {
        course_show(&score->course, flow_figures(score->flow));
    }
    if (++score->ticks % CHECK_TICKS == 0 && !score->checking) {
        score->checking = true;
        int rc = uv_queue_work(&score->loop, &score->check, check_workers, on_checked);
        ASSERT(rc == 0);
    }
}

/* ---- the beginning --------------------------------------------------------------- */

static enum err_code
read_output(const struct opts *opts, enum reader_output *out, struct err *err)
{
    static const struct {
        const char *name;
        enum reader_output output;
    } formats[] = { { "csv", READER_CSV },     { "tsv", READER_TSV },
                    { "tab", READER_TSV },     { "jsonl", READER_JSON },
                    { "ndjson", READER_JSON }, { "json", READER_JSON } };
    const char *path = opts->values[OPT_OUTPUT];
    const char *dot = path != NULL ? strrchr(path, '.') : NULL;
    const char *said = opts->values[OPT_FORMAT];
    const char *name = said != NULL ? said : dot != NULL ? dot + 1 : "";
    for (size_t i = 0; i < ARRAY_LEN(formats); i++) {
        if (strcmp(name, formats[i].name) == 0) {
            *out = formats[i].output;
            return ERR_OK;
        }
    }
    return said == NULL ? ERR_OK
                        : err_set(err, ERR_USAGE,
                                  "--format is '%s', expected csv, tsv or jsonl", said);
}

/* A worker in each slot, of this machine or of those who run trials now. */
static uint32_t replicas_for(const struct where *where)
{
    AUTO_JSON json_t *agents = NULL;
    int64_t slots = 0;
    if (where_request(where, "agents", NULL, &agents, NULL) != ERR_OK) {
        slots = uv_available_parallelism();
    }
    for (size_t i = 0; i < json_array_size(agents); i++) {
        const json_t *agent = json_array_get(agents, i);
        if (json_is_true(json_object_get(agent, "connected"))) {
            slots += json_integer_value(json_object_get(agent, "slots"));
        }
    }
    return slots < 1 ? 1 : slots < REPLICAS_MAX ? (uint32_t)slots : REPLICAS_MAX;
}

static enum err_code read_options(struct score *score, struct err *err)
{
    struct opt_reader r = { .opts = score->opts, .err = err };
    opt_u32(&r, OPT_REPLICAS, 1, &score->replicas);
    opt_duration_ms(&r, OPT_TIMEOUT, &score->time_limit_ms);
    return r.code == ERR_OK ? read_output(score->opts, &score->output, err) : r.code;
}

/* A registered version never changes; of a folder the files tell. */
static enum err_code open_model(struct score *score, struct err *err)
{
    struct model_folder *folder = &score->folder;
    struct blob_hash seal;
    uint64_t bytes = 0;
    enum err_code code =
        model_folder_open(&score->where, score->opts->args[0], folder, err);
    if (code == ERR_OK && folder->version > 0) {
        score->model = mem_printf("%s/%lld", folder->name, (long long)folder->version);
    } else if (code == ERR_OK) {
        code = package_seal(folder->path, &seal, &bytes, err);
        score->model = mem_printf("%s (%.8s)", folder->path, seal.hex);
    }
    return code;
}

/* The model's columns, with a value for those that are text. */
static void add_columns(const struct signature *signature, struct map_str *known)
{
    for (size_t i = 0; signature != NULL && i < signature->columns_len; i++) {
        const char *name = signature->columns[i].name;
        if (name != NULL) {
            struct str column = str_from(name);
            bool is_text = signature_is_text(signature, column);
            (void)map_str_set(known, column, is_text ? known : NULL);
        }
    }
}

static void say_begin(const struct score *score, const char *why)
{
    uint64_t rows = writer_rows(score->writer);
    if (opt_given(score->opts, OPT_QUIET)) {
        return;
    }
    if (why != NULL && rows == 0) {
        output_say("%s: all rows are scored anew", why);
    } else if (rows > 0) {
        output_say("%s%sgoing on behind row %llu, which is scored",
                   why != NULL ? why : "", why != NULL ? ": " : "",
                   (unsigned long long)rows);
    }
}

static enum err_code open_files(struct score *score, struct err *err)
{
    const struct opts *opts = score->opts;
    struct map_str known = { 0 };
    AUTO_FREE char *why = NULL;
    const struct reader_config input = { .path =
                                             opts->args_len > 1 ? opts->args[1] : "-",
                                         .output = score->output,
                                         .known = &known,
                                         .stop = &score->stop };
    const struct writer_config output = { .path = opts->values[OPT_OUTPUT],
                                          .model = score->model,
                                          .errors = opt_given(opts, OPT_KEEP_GOING) };
    add_columns(score->folder.model.signature, &known);
    enum err_code code = reader_open(&input, &score->reader, err);
    if (code == ERR_OK) {
        code = writer_open(&output, score->reader, &score->writer, &why, err);
    }
    map_str_fini(&known);
    if (code == ERR_OK) {
        say_begin(score, why);
    }
    return code;
}

static enum err_code open_front(struct score *score, struct err *err)
{
    bool is_remote = lab_is_remote(score->lab);
    enum err_code code = project_make_scratch(&score->scratch, err);
    const struct front_config config = {
        .loop = &score->loop,
        .listen = is_remote ? "tcp://*:*" : "tcp://127.0.0.1:*",
        .address = score->opts->values[OPT_ADDRESS],
        .dir = score->scratch,
        .waiting_max = WAITING_MAX,
        .waiting_bytes_max = WAITING_BYTES_MAX,
        .time_limit_ms = score->time_limit_ms,
        .cb = { .answered = on_answered,
                .model_ready = on_ready,
                .model_trouble = on_trouble,
                .model_idle = on_idle },
        .ctx = score,
    };
    return code == ERR_OK ? front_create(&config, &score->front, err) : code;
}

static enum err_code begin_workers(struct score *score, struct err *err)
{
    const struct workers_wish wish = { .folder = &score->folder,
                                       .token = front_token(score->front),
                                       .model = MODEL,
                                       .replicas = score->replicas,
                                       .env = score->opts->values[OPT_ENV],
                                       .is_remote = lab_is_remote(score->lab) };
    struct work nothing = { .count = 0 };
    front_add(score->front, MODEL, &nothing);
    workers_clear(&score->where);
    return workers_begin(&score->where, &wish, &score->sweep, err);
}

static void make_flow(struct score *score)
{
    const char *input = score->opts->args_len > 1 ? score->opts->args[1] : "-";
    const struct flow_config config = {
        .loop = &score->loop,
        .reader = score->reader,
        .writer = score->writer,
        .model = &score->folder.model,
        .kind = program_kind(&score->folder.model),
        .workers = score->replicas,
        .errors = opt_given(score->opts, OPT_KEEP_GOING),
        .stop = &score->stop,
        .ended = on_ended,
        .ctx = score,
    };
    score->flow = flow_create(&config);
    course_init(&score->course, strcmp(input, "-") == 0 ? "rows" : input,
                reader_size(score->reader), opt_given(score->opts, OPT_QUIET),
                flow_figures(score->flow));
}

static enum err_code score_open(struct score *score, struct err *err)
{
    enum err_code code = read_options(score, err);
    code = code == ERR_OK ? open_model(score, err) : code;
    code = code == ERR_OK ? open_files(score, err) : code;
    if (code == ERR_OK && score->replicas == 0) {
        score->replicas = replicas_for(&score->where);
    }
    code = code == ERR_OK
               ? lab_open(score->opts, &score->where, score->replicas, &score->lab, err)
               : code;
    return code == ERR_OK ? open_front(score, err) : code;
}

/* ---- all ------------------------------------------------------------------------- */

static void score_run(struct score *score)
{
    struct err err = { 0 };
    int rc = uv_timer_init(&score->loop, &score->timer);
    ASSERT(rc == 0);
    score->timer.data = score;
    end_signals_init(&score->signals, &score->loop, false, on_signal, score);
    make_flow(score);
    rc = uv_timer_start(&score->timer, on_tick, TICK_MS, TICK_MS);
    ASSERT(rc == 0);
    if (begin_workers(score, &err) != ERR_OK) {
        flow_fail(score->flow, err.code, err.msg);
    }
    int open = uv_run(&score->loop, UV_RUN_DEFAULT);
    ASSERT(open == 0);
    if (score->sweep != NULL) {
        workers_end(&score->where, score->sweep);
    }
}

static int say_end(const struct score *score)
{
    const char *path = score->opts->values[OPT_OUTPUT];
    struct flow_figures figures = flow_figures(score->flow);
    bool resumes = path != NULL && strcmp(path, "-") != 0 && figures.rows > 0;
    const char *next = resumes ? "; the same command goes on behind them" : "";
    unsigned long long rows = figures.rows;
    if (score->code != ERR_OK) {
        int status = score->interrupted ? EXIT_INTERRUPTED : output_fail(&score->err);
        if (rows > 0) {
            output_say("%llu rows are scored%s", rows, next);
        }
        return status;
    }
    if (figures.refused > 0) {
        output_say("%llu of %llu rows have no prediction, but an error",
                   (unsigned long long)figures.refused, rows);
    }
    if (!opt_given(score->opts, OPT_QUIET)) {
        output_say("%s scored %llu rows", score->model, rows);
    }
    return 0;
}

static void score_fini(struct score *score)
{
    lab_close(score->lab);
    flow_destroy(score->flow);
    writer_close(score->writer);
    reader_close(score->reader);
    model_folder_close(&score->folder);
    if (score->scratch != NULL) {
        IGNORE_ERR(fsx_remove_tree(score->scratch, NULL), "the system removes it");
    }
    mem_free(score->scratch);
    mem_free(score->trouble);
    mem_free(score->sweep);
    mem_free(score->model);
}

int cmd_score(const struct opts *opts)
{
    struct score score = { .opts = opts, .time_limit_ms = TIME_LIMIT_MS };
    struct err err = { 0 };
    int status = 0;
    atomic_init(&score.stop, false);
    where_resolve(opts, &score.where);
    int rc = uv_loop_init(&score.loop);
    ASSERT(rc == 0);
    IGNORE_ERR(signal(SIGPIPE, SIG_IGN) == SIG_ERR, "cannot fail");
    if (score_open(&score, &err) == ERR_OK) {
        score_run(&score);
        status = say_end(&score);
    } else {
        status = output_fail(&err);
    }
    score_fini(&score);
    int closed = uv_loop_close(&score.loop);
    ASSERT(closed == 0);
    return status;
}
