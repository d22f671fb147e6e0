/* SPDX-License-Identifier: Apache-2.0 */
/* backend.c – runs the blocking functions of an http_backend on the thread pool. */
#include "coordinator/http/internal.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/json_reader.h"
#include "base/sys/environ.h"
#include "base/sys/fsx.h"
#include "coordinator/http/artifacts.h"
#include "coordinator/http/http_thread_internal.h"

struct task {
    uv_work_t work;
    struct http_thread *http;
    uint64_t id;
    char *name; /* of the request, or of the file */
    char *args;
    struct strbuf response;
    struct blob_hash hash;
    int fd; /* of a downloaded file, or -1 */
    enum err_code code;
    struct err err;
};

static void run_call(uv_work_t *work)
{
    struct task *task = container_of(work, struct task, work);
    const struct http_backend *backend = task->http->backend;
    AUTO_JSON json_t *args = NULL;
    task->code = json_parse(task->args, strlen(task->args), &args, &task->err);
    if (task->code == ERR_OK) {
        task->code =
            backend->call(backend->ctx, task->name, args, &task->response, &task->err);
    }
}

static void run_download(uv_work_t *work)
{
    struct task *task = container_of(work, struct task, work);
    const struct http_backend *backend = task->http->backend;
    AUTO_FREE char *path = fsx_path_join(environ_or("TMPDIR", "/tmp"), "winnow-XXXXXX");
    task->fd = mkstemp(path);
    if (task->fd < 0) {
        task->code = err_set_errno(&task->err, errno, "cannot create '%s'", path);
        return;
    }
    unlink(path);
    task->code = backend->download(backend->ctx, task->hash.hex, task->fd, &task->err);
}

static void on_done(uv_work_t *work, int)
{
    struct task *task = container_of(work, struct task, work);
    size_t len = task->response.len;
    if (task->code != ERR_OK) {
        http_thread_finish(task->http, task->id, task->code, mem_strdup(task->err.msg),
                           0);
    } else if (task->fd < 0) {
        http_thread_finish(task->http, task->id, ERR_OK, strbuf_take(&task->response),
                           len);
    } else if (!task->http->stopping) {
        artifacts_send_fd(task->http, task->id, task->name, &task->hash, &task->fd);
    }
    fsx_fd_cleanup(&task->fd);
    strbuf_fini(&task->response);
    mem_free(task->name);
    mem_free(task->args);
    mem_free(task);
}

static void start(struct task fields, uv_work_cb run)
{
    struct task *task = mem_dup(&fields, sizeof fields);
    task->response = STRBUF_INIT(REQUESTS_ANSWER_BYTES_MAX);
    task->fd = -1;
    int rc = uv_queue_work(&task->http->loop, &task->work, run, on_done);
    ASSERT(rc == 0);
}

void backend_call(struct http_thread *http,
                  uint64_t id,
                  const char *verb,
                  const char *args)
{
    struct task task = {
        .http = http, .id = id, .name = mem_strdup(verb), .args = mem_strdup(args)
    };
    start(task, run_call);
}

void backend_track(struct http_thread *http, uint64_t id, const struct track_op *op)
{
    AUTO_JSON json_t *args =
        json_object_with("endpoint", endpoint_get(op->endpoint)->name);
    json_put(args, "request", json_incref(op->request));
    AUTO_FREE char *text = json_dump_line(args);
    backend_call(http, id, QUERY_TRACK, text);
}

void backend_download(struct http_thread *http,
                      uint64_t id,
                      const char *name,
                      const struct blob_hash *hash)
{
    struct task task = {
        .http = http, .id = id, .name = mem_strdup(name), .hash = *hash
    };
    start(task, run_download);
}
