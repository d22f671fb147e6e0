/* SPDX-License-Identifier: Apache-2.0 */
/* batch_system.c – one child process for each call.
 * Owns the processes, their output and their time. Does not know what is said.
 *
 * A program may leave something running that keeps its output open, as ssh does with a
 * tunnel. So its end counts, not that of its output. */
#include "coordinator/batch_system.h"

#include <errno.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

#include <uv.h>

#include "base/assert.h"
#include "base/limits.h"
#include "base/list.h"
#include "base/mem.h"
#include "base/str.h"
#include "base/sys/fsx.h"
#include "proto/host.h"

/* A batch system under load may take a minute to answer. */
#define CALL_MS 120000
/* What a program says of thousands of jobs. */
#define SAID_BYTES_MAX ((size_t)4 * 1024 * 1024)

struct stream {
    uv_pipe_t pipe;
    struct strbuf text;
    char room[4096];
};

struct run {
    struct list_node node;
    struct site *site;
    struct pool_call *call;
    uv_process_t process;
    uv_timer_t limit;
    struct stream out, err;
    unsigned open; /* handles */
    bool ended, late;
    int64_t status;
    char *trouble; /* it could not be started; NULL: it was */
};

struct site {
    struct site_config config; /* texts are owned */
    struct list runs;
    void (*closed)(void *ctx);
    void *closed_ctx;
};

extern char **environ;

struct site *site_create(const struct site_config *config)
{
    struct site *site = mem_alloc(sizeof *site);
    site->config = *config;
    site->config.programs = mem_strdup(config->programs);
    site->config.folder = mem_strdup(config->folder);
    site->config.winnow = mem_strdup(config->winnow);
    site->config.connect = host_connect_address(config->connect);
    site->config.key = mem_strdup(config->key);
    site->config.access = mem_strdup(config->access);
    list_init(&site->runs);
    return site;
}

static void site_destroy(struct site *site)
{
    mem_free(mem_take(&site->config.programs));
    mem_free(mem_take(&site->config.folder));
    mem_free(mem_take(&site->config.winnow));
    mem_free(mem_take(&site->config.connect));
    mem_free(mem_take(&site->config.key));
    mem_free(mem_take(&site->config.access));
    mem_free(site);
}

/* ---- what is heard ---- */

/* The last line that is not empty: programs say what matters last. */
static char *last_line(struct str text)
{
    struct str line = { 0 };
    struct str last = STR_LIT("it said nothing");
    while (str_split_next(&text, '\n', &line)) {
        line = str_trim(line);
        last = line.len > 0 ? line : last;
    }
    last.len = last.len < CAUSE_BYTES_MAX / 2 ? last.len : CAUSE_BYTES_MAX / 2;
    return mem_strndup(last.ptr, last.len);
}

static char *describe_failure(struct run *run)
{
    AUTO_FREE char *line = last_line(strbuf_str(&run->err.text));
    if (run->trouble != NULL) {
        return mem_strdup(run->trouble);
    }
    if (run->late) {
        return mem_printf("'%s %s' took longer than %d s", run->call->program,
                          run->call->words.ptr[0], CALL_MS / 1000);
    }
    return mem_take(&line);
}

static void tell(struct run *run)
{
    const struct site *site = run->site;
    bool ok = run->trouble == NULL && !run->late && run->status == 0;
    AUTO_FREE char *failure = ok ? NULL : describe_failure(run);
    struct pool_answer answer = { .pool = run->call->pool,
                                  .call = run->call->call,
                                  .jobs = run->call->jobs.ptr,
                                  .jobs_len = run->call->jobs.len,
                                  .ok = ok,
                                  .limited =
                                      !run->late && run->status == POOL_EXIT_LIMIT,
                                  .text = ok ? strbuf_cstr(&run->out.text) : failure };
    if (site->closed == NULL) {
        site->config.said(site->config.ctx, &answer);
    }
}

static void run_destroy(struct run *run)
{
    struct site *site = run->site;
    tell(run);
    list_remove(&site->runs, &run->node);
    strbuf_fini(&run->out.text);
    strbuf_fini(&run->err.text);
    pool_call_destroy(run->call);
    mem_free(run->trouble);
    mem_free(run);
    if (site->closed != NULL && list_is_empty(&site->runs)) {
        void (*closed)(void *) = site->closed;
        void *ctx = site->closed_ctx;
        site_destroy(site);
        closed(ctx);
    }
}

static void on_closed(uv_handle_t *handle)
{
    struct run *run = handle->data;
    run->open--;
    if (run->open == 0) {
        run_destroy(run);
    }
}

static void close_all(struct run *run)
{
    uv_handle_t *handles[] = { (uv_handle_t *)&run->process, (uv_handle_t *)&run->limit,
                               (uv_handle_t *)&run->out.pipe,
                               (uv_handle_t *)&run->err.pipe };
    for (size_t i = 0; i < ARRAY_LEN(handles); i++) {
        if (!uv_is_closing(handles[i])) {
            uv_close(handles[i], on_closed);
        }
    }
}

/* ---- the process ---- */

static void on_room(uv_handle_t *handle, size_t suggested, uv_buf_t *buf)
{
    struct stream *stream = container_of((uv_pipe_t *)handle, struct stream, pipe);
    UNUSED(suggested);
    *buf = uv_buf_init(stream->room, sizeof stream->room);
}

static void on_read(uv_stream_t *handle, ssize_t len, const uv_buf_t *buf)
{
    struct stream *stream = container_of((uv_pipe_t *)handle, struct stream, pipe);
    if (len > 0) {
        strbuf_add(&stream->text, buf->base, (size_t)len);
    } else if (len < 0) {
        uv_read_stop(handle);
    }
}

/* What it wrote before its end is still in the pipes. */
static void read_rest(struct stream *stream)
{
    int fd = -1;
    ssize_t len = 0;
    if (uv_fileno((const uv_handle_t *)&stream->pipe, &fd) != 0) {
        return;
    }
    do {
        len = read(fd, stream->room, sizeof stream->room); /* it does not block */
        if (len > 0) {
            strbuf_add(&stream->text, stream->room, (size_t)len);
        }
    } while (len > 0 || (len < 0 && errno == EINTR));
}

static void on_exit(uv_process_t *process, int64_t status, int signal)
{
    struct run *run = process->data;
    run->status = signal != 0 ? 128 + signal : status;
    read_rest(&run->out);
    read_rest(&run->err);
    close_all(run);
}

static void on_late(uv_timer_t *timer)
{
    struct run *run = timer->data;
    if (!run->late) {
        run->late = true;
        uv_process_kill(&run->process, SIGTERM);
        uv_timer_start(timer, on_late, 2000, 0);
        return;
    }
    uv_process_kill(&run->process, SIGKILL);
}

typedef VEC(char *) words;

static void add(words *to, char *word_taken)
{
    vec_push(to, word_taken);
}

/* Behind those of this process, which they replace. */
static void make_env(const struct run *run, words *out)
{
    const struct site_config *config = &run->site->config;
    for (char **at = environ; *at != NULL; at++) {
        if (strncmp(*at, "WINNOW_", 7) != 0) {
            add(out, mem_strdup(*at));
        }
    }
    for (size_t i = 0; i < run->call->env.len; i++) {
        add(out, mem_strdup(run->call->env.ptr[i]));
    }
    add(out, mem_printf("WINNOW_PROGRAM=%s", config->winnow));
    if (config->connect != NULL) {
        add(out, mem_printf("WINNOW_CONNECT=%s", config->connect));
    }
    if (config->key != NULL) {
        add(out, mem_printf("WINNOW_KEY=%s", config->key));
    }
    if (config->access != NULL) {
        add(out, mem_printf("WINNOW_ACCESS=%s", config->access));
    }
    add(out, NULL);
}

static void words_free(words *list)
{
    for (size_t i = 0; i < list->len; i++) {
        mem_free(list->ptr[i]);
    }
    vec_fini(list);
}

static char *find_program(const struct site *site, const char *kind)
{
    if (strchr(kind, '/') != NULL) {
        return mem_strdup(kind);
    }
    return fsx_path_join(site->config.programs != NULL ? site->config.programs : ".",
                         kind);
}

static void spawn(struct run *run)
{
    words args = { 0 };
    words env = { 0 };
    AUTO_FREE char *program = find_program(run->site, run->call->program);
    uv_stdio_container_t stdio[] = {
        { .flags = UV_IGNORE },
        { .flags = UV_CREATE_PIPE | UV_WRITABLE_PIPE,
          .data.stream = (uv_stream_t *)&run->out.pipe },
        { .flags = UV_CREATE_PIPE | UV_WRITABLE_PIPE,
          .data.stream = (uv_stream_t *)&run->err.pipe },
    };
    add(&args, mem_strdup(program));
    for (size_t i = 0; i < run->call->words.len; i++) {
        add(&args, mem_strdup(run->call->words.ptr[i]));
    }
    add(&args, NULL);
    make_env(run, &env);
    uv_process_options_t options = { .file = program,
                                     .args = args.ptr,
                                     .env = env.ptr,
                                     .cwd = run->site->config.folder,
                                     .exit_cb = on_exit,
                                     .stdio = stdio,
                                     .stdio_count = ARRAY_LEN(stdio) };
    int rc = uv_spawn(run->site->config.loop, &run->process, &options);
    if (rc != 0) {
        run->trouble = mem_printf("'%s' cannot be run: %s", program, uv_strerror(rc));
        close_all(run);
    } else {
        uv_timer_start(&run->limit, on_late, CALL_MS, 0);
        uv_read_start((uv_stream_t *)&run->out.pipe, on_room, on_read);
        uv_read_start((uv_stream_t *)&run->err.pipe, on_room, on_read);
    }
    words_free(&args);
    words_free(&env);
}

void site_call(struct site *site, struct pool_call *call)
{
    struct run *run = mem_alloc(sizeof *run);
    uv_loop_t *loop = site->config.loop;
    run->site = site;
    run->call = call;
    run->open = 4;
    strbuf_init(&run->out.text, SAID_BYTES_MAX);
    strbuf_init(&run->err.text, SAID_BYTES_MAX);
    int rc = uv_timer_init(loop, &run->limit);
    ASSERT(rc == 0);
    rc = uv_pipe_init(loop, &run->out.pipe, 0);
    ASSERT(rc == 0);
    rc = uv_pipe_init(loop, &run->err.pipe, 0);
    ASSERT(rc == 0);
    run->process.data = run->limit.data = run->out.pipe.data = run->err.pipe.data = run;
    list_add_tail(&site->runs, &run->node);
    spawn(run);
}

void site_close(struct site *site, void (*closed)(void *ctx), void *ctx)
{
    site->closed = closed;
    site->closed_ctx = ctx;
    if (list_is_empty(&site->runs)) {
        site_destroy(site);
        closed(ctx);
        return;
    }
    LIST_FOREACH (node, &site->runs) {
        struct run *run = container_of(node, struct run, node);
        if (!uv_is_closing((uv_handle_t *)&run->process)) {
            uv_process_kill(&run->process, SIGTERM);
        }
    }
}
