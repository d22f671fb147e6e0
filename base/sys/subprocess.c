/* SPDX-License-Identifier: Apache-2.0 */
/* subprocess.c – runs a program on a libuv loop and streams its output.
 *
 * The standard streams are pipes, not the sockets that libuv would create, because the
 * library that makes stdio line-buffered (agent/helper/flush.c) looks for pipes. */
#include "base/sys/subprocess.h"

#include <errno.h>
#include <signal.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <uv.h>

#include "base/base.h"
#include "base/bits.h"
#include "base/minmax.h"
#include "base/sys/command.h"
#include "base/sys/fsx.h"

#define READ_BYTES    ((size_t)64 * 1024)
#define PARTS_MAX     4u
#define KILL_AFTER_MS 2000
#define STREAMS       3

extern char **environ;

struct subprocess {
    struct subprocess_config config;
    struct subprocess_result result;
    uv_process_t process;
    uv_timer_t timer;
    uv_pipe_t pipes[STREAMS]; /* by the program's descriptor */
    unsigned closing;         /* handles whose close callback is pending */
    bool is_over;
    char buffer[READ_BYTES];
};

/* ---- output ---- */

static void deliver(struct subprocess *self, const uv_pipe_t *pipe, size_t len)
{
    struct str bytes = str_from_n(self->buffer, len);
    if (pipe == &self->pipes[STDOUT_FILENO]) {
        self->config.on_stdout(self->config.ctx, bytes);
    } else {
        self->config.on_stderr(self->config.ctx, bytes);
    }
}

static void on_alloc(uv_handle_t *handle, size_t, uv_buf_t *buf)
{
    struct subprocess *self = handle->data;
    *buf = uv_buf_init(self->buffer, sizeof self->buffer);
}

static void on_read(uv_stream_t *stream, ssize_t len, const uv_buf_t *)
{
    struct subprocess *self = stream->data;
    const uv_pipe_t *pipe = (const uv_pipe_t *)stream;
    if (len > 0) {
        deliver(self, pipe, (size_t)len);
    } else if (len < 0) {
        uv_read_stop(stream);
        if (self->config.own_group && pipe == &self->pipes[STDOUT_FILENO]) {
            subprocess_kill(self, SIGKILL);
        }
    }
}

/* Delivers what the program left in the pipe, which does not block. */
static void drain(struct subprocess *self, const uv_pipe_t *pipe)
{
    int fd = -1;
    ssize_t len = 0;
    if (uv_fileno((const uv_handle_t *)pipe, &fd) != 0) {
        return;
    }
    do {
        len = read(fd, self->buffer, sizeof self->buffer);
        if (len > 0) {
            deliver(self, pipe, (size_t)len);
        }
    } while (len > 0 || (len < 0 && errno == EINTR));
}

void subprocess_poll(struct subprocess *self)
{
    drain(self, &self->pipes[STDOUT_FILENO]);
}

/* ---- input ---- */

struct queued_write {
    uv_write_t request;
    char *bytes;
};

static void on_written(uv_write_t *request, int status)
{
    struct queued_write *queued = container_of(request, struct queued_write, request);
    UNUSED(status); /* a program that stops reading exits or is killed */
    mem_free(queued->bytes);
    mem_free(queued);
}

/* Queues a copy of all but the first `done` bytes. */
static void queue_rest(uv_stream_t *in, const uv_buf_t *bufs, size_t len, size_t done)
{
    struct queued_write *queued = mem_alloc(sizeof *queued);
    AUTO_STRBUF struct strbuf rest = STRBUF_INIT(SIZE_MAX / 2);
    for (size_t i = 0; i < len; i++) {
        size_t skip = MIN_OF(done, bufs[i].len);
        strbuf_add(&rest, bufs[i].base + skip, bufs[i].len - skip);
        done -= skip;
    }
    uv_buf_t buf = { .len = rest.len };
    queued->bytes = strbuf_take(&rest);
    buf.base = queued->bytes;
    int rc = uv_write(&queued->request, in, &buf, 1, on_written);
    if (rc != 0) {
        on_written(&queued->request, rc);
    }
}

void subprocess_write(struct subprocess *self, const struct str *parts, size_t len)
{
    uv_stream_t *in = (uv_stream_t *)&self->pipes[STDIN_FILENO];
    uv_buf_t bufs[PARTS_MAX] = {};
    size_t all = 0;
    ASSERT(len <= PARTS_MAX);
    if (uv_is_closing((uv_handle_t *)in)) {
        return;
    }
    for (size_t i = 0; i < len; i++) {
        /* libuv only reads it. NOLINTNEXTLINE(performance-no-int-to-ptr) */
        bufs[i].base = (char *)(uintptr_t)parts[i].ptr;
        bufs[i].len = parts[i].len;
        all += parts[i].len;
    }
    int written = uv_try_write(in, bufs, (unsigned)len);
    size_t done = written > 0 ? (size_t)written : 0;
    if (done < all) {
        queue_rest(in, bufs, len, done);
    }
}

bool subprocess_has_unread_input(const struct subprocess *self)
{
    const uv_pipe_t *in = &self->pipes[STDIN_FILENO];
    int fd = -1;
    int bytes = 0;
    return in->write_queue_size > 0
           || (uv_fileno((const uv_handle_t *)in, &fd) == 0
               && ioctl(fd, FIONREAD, &bytes) == 0 && bytes > 0);
}

/* ---- termination ---- */

static void on_closed(uv_handle_t *handle)
{
    struct subprocess *self = handle->data;
    if (--self->closing == 0 && self->is_over) {
        self->config.on_end(self->config.ctx, &self->result);
        mem_free(self);
    }
}

static void close_handle(struct subprocess *self, uv_handle_t *handle)
{
    /* The process has no loop before uv_spawn. */
    if (handle->loop != NULL && !uv_is_closing(handle)) {
        self->closing++;
        uv_close(handle, on_closed);
    }
}

void subprocess_close_input(struct subprocess *self)
{
    close_handle(self, (uv_handle_t *)&self->pipes[STDIN_FILENO]);
}

static void close_handles(struct subprocess *self)
{
    self->is_over = true;
    close_handle(self, (uv_handle_t *)&self->process);
    close_handle(self, (uv_handle_t *)&self->timer);
    for (size_t i = 0; i < STREAMS; i++) {
        close_handle(self, (uv_handle_t *)&self->pipes[i]);
    }
}

static void on_process_exit(uv_process_t *process, int64_t status, int signal)
{
    struct subprocess *self = process->data;
    self->result.status = (int)status;
    self->result.signal = signal;
    if (self->config.own_group) {
        kill(-process->pid, SIGKILL);
    }
    drain(self, &self->pipes[STDERR_FILENO]);
    drain(self, &self->pipes[STDOUT_FILENO]);
    close_handles(self);
}

int subprocess_pid(const struct subprocess *self)
{
    return self->process.pid;
}

void subprocess_kill(struct subprocess *self, int signal)
{
    if (uv_is_active((uv_handle_t *)&self->process)) {
        kill(self->config.own_group ? -self->process.pid : self->process.pid, signal);
    }
}

void subprocess_abandon(struct subprocess *self)
{
    subprocess_kill(self, SIGKILL);
    close_handles(self);
}

static void on_timeout(uv_timer_t *timer)
{
    struct subprocess *self = timer->data;
    subprocess_kill(self, self->result.timed_out ? SIGKILL : SIGTERM);
    self->result.timed_out = true;
}

/* ---- start ---- */

/* The new entry for `stdout_variable`, or nullptr. */
static char *stdout_entry(const struct subprocess_config *config, int out)
{
    const char *name = config->stdout_variable;
    if (name == nullptr) {
        return nullptr;
    }
    size_t len = strlen(name);
    const char *before = "";
    for (char **at = config->env != NULL ? config->env : environ; *at != NULL; at++) {
        before =
            strncmp(*at, name, len) == 0 && (*at)[len] == '=' ? *at + len + 1 : before;
    }
    struct stat pipe = {};
    IGNORE_ERR(fstat(out, &pipe), "then its output is block-buffered");
    return mem_printf("%s=%s%spipe:[%llu]", name, before, before[0] != '\0' ? " " : "",
                      (unsigned long long)pipe.st_ino);
}

/* Gives our end to the handle and the program's end to `stdio`. */
static int open_pipe(uv_pipe_t *handle, bool we_write, uv_stdio_container_t *stdio)
{
    uv_file ends[2];
    int rc =
        uv_pipe(ends, we_write ? 0 : UV_NONBLOCK_PIPE, we_write ? UV_NONBLOCK_PIPE : 0);
    if (rc == 0) {
        stdio->flags = UV_INHERIT_FD;
        stdio->data.fd = ends[we_write ? 0 : 1];
        int opened = uv_pipe_open(handle, ends[we_write ? 1 : 0]);
        ASSERT(opened == 0);
    }
    return rc;
}

static int spawn(struct subprocess *self)
{
    const struct subprocess_config *config = &self->config;
    const bool piped[STREAMS] = { config->has_stdin, true, config->on_stderr != NULL };
    uv_stdio_container_t stdio[STREAMS];
    int rc = 0;
    for (size_t i = 0; i < STREAMS; i++) {
        stdio[i] = (uv_stdio_container_t){ .flags = UV_IGNORE, .data.fd = -1 };
        if (rc == 0 && piped[i]) {
            rc = open_pipe(&self->pipes[i], i == STDIN_FILENO, &stdio[i]);
        }
    }
    AUTO_FREE char *added = stdout_entry(config, stdio[STDOUT_FILENO].data.fd);
    AUTO_FREE const char **env = command_environment(
        (const char *const *)config->env, (const char *[]){ added, nullptr });
    uv_process_options_t options = {
        .file = config->argv[0],
        .args = config->argv,
        .env = unconst(env),
        .cwd = config->cwd,
        .flags = config->own_group || config->own_session ? UV_PROCESS_DETACHED : 0,
        .exit_cb = on_process_exit,
        .stdio = stdio,
        .stdio_count = STREAMS,
    };
    rc = rc != 0 ? rc : uv_spawn(config->loop, &self->process, &options);
    for (size_t i = 0; i < STREAMS; i++) {
        fsx_fd_cleanup(&stdio[i].data.fd);
        if (rc == 0 && piped[i] && i != STDIN_FILENO) {
            uv_read_start((uv_stream_t *)&self->pipes[i], on_alloc, on_read);
        }
    }
    return rc;
}

const char *subprocess_start(const struct subprocess_config *config,
                             struct subprocess **out)
{
    struct subprocess *self = mem_alloc(sizeof *self);
    self->config = *config;
    uv_timer_init(config->loop, &self->timer);
    self->process.data = self->timer.data = self;
    for (size_t i = 0; i < STREAMS; i++) {
        uv_pipe_init(config->loop, &self->pipes[i], 0);
        self->pipes[i].data = self;
    }
    *out = self;
    int rc = spawn(self);
    if (rc != 0) {
        self->result.start_error = uv_strerror(rc);
        close_handles(self);
    } else if (config->timeout_ms > 0) {
        uv_timer_start(&self->timer, on_timeout, (uint64_t)config->timeout_ms,
                       KILL_AFTER_MS);
    }
    return self->result.start_error;
}
