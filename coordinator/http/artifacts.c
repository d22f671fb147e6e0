/* SPDX-License-Identifier: Apache-2.0 */
/* artifacts.c – files of runs over HTTP.
 *
 *   PUT: body in a file ─▶ hash and sync (pool) ─▶ entry committed ─▶ file to its place
 *        (pool) ─▶ answer
 *
 * The entry comes first: bytes that no run names may be removed at any commit (see
 * store/artifacts.c). Owns files that arrive until they are in their place. Knows
 * MLflow's paths. Does not know which files there are. */
#include "coordinator/http/artifacts.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/json_reader.h"
#include "base/mem.h"
#include "base/num.h"
#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "base/text.h"
#include "coordinator/files/artifact_files.h"
#include "coordinator/http/file_links.h"
#include "coordinator/http/http_thread_internal.h"
#include "coordinator/http/internal.h"
#include "core/tracking/artifact_path.h"
#include "core/tracking/endpoint.h"
#include "core/tracking/tracking.h"
#include "http/args.h"
#include "http/file_type.h"
#include "store/offloaded.h"

/* How long a count of all artifacts is believed: agents bring some, too. */
#define COUNT_AGAIN_MS 10000
/* Of a body that does not say how long it is. */
#define UNSAID_BYTES_MAX ((uint64_t)1024 * 1024 * 1024)

struct transfer {
    uv_work_t work;
    struct http_thread *http;
    uint64_t id;
    struct principal who;
    char *run, *path; /* of the file */
    char *arrived;    /* where its bytes are; NULL: it has none */
    int fd;
    struct blob_hash hash;
    uint64_t size;
    bool reserved; /* it has a share of the quota */
    bool counted;  /* the artifacts were counted for it, … */
    struct quota_count count;
    uint64_t used_bytes; /* … with this result */
    enum err_code code;
    struct err err;
};

static void transfer_release_quota(struct transfer *transfer, bool stored)
{
    if (transfer->reserved) {
        transfer->reserved = false;
        quota_release(&transfer->http->room.quota, &transfer->hash, transfer->size,
                      stored);
    }
}

static void transfer_destroy(struct transfer *transfer)
{
    transfer_release_quota(transfer, false);
    mem_free(transfer->run);
    mem_free(transfer->path);
    mem_free(transfer->arrived);
    fsx_fd_cleanup(&transfer->fd);
    mem_free(transfer);
}

char *artifacts_incoming(const char *home)
{
    AUTO_FREE char *artifacts = artifact_files_dir(home);
    char *incoming = fsx_path_join(artifacts, "incoming");
    IGNORE_ERR(fsx_remove_tree(incoming, NULL), "what a killed process left");
    IGNORE_ERR(fsx_mkdirs(incoming, 0700, NULL), "uploads say so then");
    return incoming;
}

/* ---- paths ---- */

bool artifacts_is_asked(const struct http_request *request)
{
    return artifact_path_rest(http_request_path(request)) != NULL;
}

/* "EXPERIMENT/RUN/artifacts/PATH" as the fields of a request: {run_id, path}. Clients
 * may also keep files anywhere else, which are nobody's then. */
static json_t *fields_of(const char *text)
{
    struct artifact_place place = { .run = STR_LIT(ARTIFACT_SHARED), .path = text };
    IGNORE_ERR(artifact_place_parse(text, &place, NULL), "then it is nobody's");
    AUTO_FREE char *run = mem_strndup(place.run.ptr, place.run.len);
    json_t *fields = json_object_with("run_id", run);
    json_put_str(fields, "path", place.path);
    return fields;
}

/* ---- asking the store ---- */

static struct track_op *
op_of(struct principal who, enum endpoint_id endpoint, json_t *fields)
{
    struct track_op *op = mem_alloc(sizeof *op);
    op->endpoint = endpoint;
    op->who = who;
    op->request = json_incref(fields);
    return op;
}

void artifacts_send_fd(struct http_thread *http,
                       uint64_t id,
                       const char *name,
                       const struct blob_hash *hash,
                       int *fd)
{
    struct stat status;
    if (*fd < 0 || fstat(*fd, &status) != 0) {
        http_thread_answer_err(http, id, ERR_NOTFOUND,
                               "the file's content has not been uploaded yet");
        return;
    }
    AUTO_FREE char *attachment = http_attachment(name);
    AUTO_FREE char *etag = mem_printf("\"%s\"", hash->hex);
    const struct http_header header = { "Content-Disposition", attachment };
    struct http_answer answer = { .type = http_file_type(name),
                                  .is_file = true,
                                  .file_len = (uint64_t)status.st_size,
                                  .etag = etag,
                                  .headers = &header,
                                  .headers_len = 1 };
    answer.fd = fsx_fd_take(fd);
    http_answer(http->server, id, &answer);
}

/* A file's entry is known: its hash is the answer. */
static void send_file(void *ctx,
                      struct http_thread *http,
                      uint64_t id,
                      enum err_code code,
                      const char *text)
{
    AUTO_FREE char *name = ctx;
    struct blob_hash hash;
    if (http == NULL || code != ERR_OK || !blob_hash_parse(str_from(text), &hash)) {
        if (http != NULL) {
            http_thread_answer_err(http, id, code != ERR_OK ? code : ERR_CORRUPT, text);
        }
        return;
    }
    AUTO_FREE char *dir = artifact_files_dir(http->home);
    AUTO_FREE char *path = blob_path(dir, &hash);
    AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC);
    struct offloaded offloaded;
    if (fd < 0 && http->backend != NULL) {
        backend_download(http, id, name, &hash);
    } else if (fd < 0 && offloaded_find(http->home, hash.hex, &offloaded)) {
        s3_download_answer(http, id, name, &hash, offloaded.size);
    } else {
        artifacts_send_fd(http, id, name, &hash, &fd);
    }
}

void artifacts_send(struct http_thread *http,
                    struct http_request *request,
                    enum endpoint_id finds,
                    json_t *fields)
{
    uint64_t id = http_request_id(request);
    const char *path = json_str(fields, "path");
    http_thread_then(http, id, send_file, mem_strdup(text_base_name(path)));
    http_thread_read(http, id, op_of(auth_principal(http, request), finds, fields));
}

static void send_list(
    void *, struct http_thread *http, uint64_t id, enum err_code code, const char *text)
{
    if (http != NULL && code != ERR_OK) {
        http_thread_answer_err(http, id, code, text);
    } else if (http != NULL) {
        AUTO_FREE char *body = artifact_list_names(text);
        http_thread_answer_text(http, id, 200, NULL, body);
    }
}

/* ---- uploads ---- */

static void
transfer_next(struct transfer *transfer, uv_work_cb run, uv_after_work_cb after)
{
    int rc = uv_queue_work(&transfer->http->loop, &transfer->work, run, after);
    ASSERT(rc == 0);
}

static void place_run(uv_work_t *work)
{
    struct transfer *transfer = container_of(work, struct transfer, work);
    AUTO_FREE char *dir = artifact_files_dir(transfer->http->home);
    AUTO_FREE char *path = blob_path(dir, &transfer->hash);
    AUTO_FREE char *folder = mem_strndup(path, (size_t)(strrchr(path, '/') - path));
    transfer->code = fsx_mkdirs(folder, 0700, &transfer->err);
    if (transfer->code == ERR_OK && transfer->arrived == NULL) {
        transfer->code = fsx_write_atomic(path, "", 0, 0600, &transfer->err);
    } else if (transfer->code == ERR_OK && rename(transfer->arrived, path) != 0) {
        transfer->code = err_set_errno(&transfer->err, errno, "cannot store the file");
    } else if (transfer->code == ERR_OK) {
        transfer->code = fsx_sync_parent(path, &transfer->err);
    }
}

static void place_done(uv_work_t *work, int)
{
    struct transfer *transfer = container_of(work, struct transfer, work);
    struct http_thread *http = transfer->http;
    transfer_release_quota(transfer, transfer->code == ERR_OK);
    if (!http->stopping && transfer->code == ERR_OK) {
        http_thread_answer_text(http, transfer->id, 200, NULL, "{}");
    } else if (!http->stopping) {
        http_thread_answer_err(http, transfer->id, transfer->code, transfer->err.msg);
    }
    transfer_destroy(transfer);
}

static void entry_done(void *ctx,
                       struct http_thread *http,
                       uint64_t id,
                       enum err_code code,
                       const char *text)
{
    struct transfer *transfer = ctx;
    if (http != NULL && code == ERR_OK) {
        transfer_next(transfer, place_run, place_done);
        return;
    }
    if (http != NULL) {
        http_thread_answer_err(http, id, code, text);
    }
    transfer_destroy(transfer);
}

static void hash_run(uv_work_t *work)
{
    struct transfer *transfer = container_of(work, struct transfer, work);
    if (transfer->fd < 0) {
        blob_of_bytes("", 0, &transfer->hash);
        return;
    }
    transfer->code =
        blob_of_fd(transfer->fd, &transfer->hash, &transfer->size, &transfer->err);
    if (transfer->code == ERR_OK && fsync(transfer->fd) != 0) {
        transfer->code = err_set_errno(&transfer->err, errno, "cannot sync the file");
    }
}

static void count_run(uv_work_t *work)
{
    struct transfer *transfer = container_of(work, struct transfer, work);
    transfer->used_bytes =
        artifact_files_tidy(transfer->http->home, NULL, &transfer->count.skip);
    transfer->counted = true;
}

static bool has_bucket(const struct http_thread *http)
{
    AUTO_FREE char *address = offloaded_address(http->home);
    return address != NULL;
}

/* Whether the file fits the quota; *again_out: the artifacts must be counted first. */
static enum err_code take_room(struct transfer *transfer, bool *again_out)
{
    struct http_thread *http = transfer->http;
    char quota[NUM_TEXT_SIZE];
    if (http->room.quota_bytes == 0) {
        return ERR_OK;
    }
    struct mono now = clock_mono();
    uint64_t used = http->room.quota.stored_bytes + http->room.quota.reserved_bytes
                    + transfer->size;
    bool over = used > http->room.quota_bytes;
    bool old = http->room.counted_at.ns == 0
               || mono_diff_ms(now, http->room.counted_at) >= COUNT_AGAIN_MS;
    *again_out = !transfer->counted && (over || old);
    if (*again_out) {
        return ERR_OK;
    }
    if (!over) {
        transfer->reserved = true;
        quota_reserve(&http->room.quota, &transfer->hash, transfer->size);
        return ERR_OK;
    }
    (void)num_format_size_bytes(http->room.quota_bytes, quota);
    if (transfer->size <= http->room.quota_bytes && has_bucket(http)) {
        return err_set(&transfer->err, ERR_AGAIN,
                       "the artifact quota of %s is used up by files waiting for "
                       "upload to the bucket; try again later",
                       quota);
    }
    /* Not "try again", which clients would do for minutes. */
    return err_set(&transfer->err, ERR_DENIED,
                   "the quota of %s for artifacts is used up", quota);
}

static void hash_done(uv_work_t *work, int)
{
    struct transfer *transfer = container_of(work, struct transfer, work);
    struct http_thread *http = transfer->http;
    bool again = false;
    if (transfer->counted) {
        quota_count_end(&http->room.quota, &transfer->count, transfer->used_bytes);
        http->room.counted_at = clock_mono();
    }
    if (!http->stopping && transfer->code == ERR_OK) {
        transfer->code = take_room(transfer, &again);
    }
    if (again) {
        quota_count_begin(&http->room.quota, &transfer->count);
        transfer_next(transfer, count_run, hash_done);
        return;
    }
    if (http->stopping || transfer->code != ERR_OK) {
        if (!http->stopping) {
            http_thread_answer_err(http, transfer->id, transfer->code,
                                   transfer->err.msg);
        }
        transfer_destroy(transfer);
        return;
    }
    AUTO_JSON json_t *fields = json_object_with("run_id", transfer->run);
    json_put_str(fields, "path", transfer->path);
    json_put_str(fields, "hash", transfer->hash.hex);
    json_put_i64(fields, "size", (int64_t)transfer->size);
    http_thread_then(http, transfer->id, entry_done, transfer);
    http_thread_write(http, transfer->id,
                      op_of(transfer->who, EP_ARTIFACT_KEEP, fields));
}

void artifacts_receive(struct http_thread *http,
                       struct http_request *request,
                       const json_t *fields)
{
    const char *arrived = NULL;
    int fd = http_request_file(request, &arrived);
    struct transfer *transfer = mem_alloc(sizeof *transfer);
    transfer->http = http;
    transfer->id = http_request_id(request);
    transfer->who = auth_principal(http, request);
    transfer->run = mem_strdup(json_str(fields, "run_id"));
    transfer->path = mem_strdup(json_str(fields, "path"));
    transfer->arrived = fd >= 0 ? mem_strdup(arrived) : NULL;
    /* Its own: the request may end before the pool does. */
    transfer->fd = fd >= 0 ? fcntl(fd, F_DUPFD_CLOEXEC, 0) : -1;
    if (fd >= 0 && transfer->fd < 0) {
        http_thread_answer_err(http, transfer->id, ERR_AGAIN, "too many open files");
        transfer_destroy(transfer);
        return;
    }
    transfer_next(transfer, hash_run, hash_done);
}

void artifacts_begin(struct http_thread *http,
                     struct http_request *request,
                     struct http_body_plan *plan)
{
    struct err err = {};
    const char *said = http_request_header(request, "Content-Length");
    uint64_t bytes = UNSAID_BYTES_MAX;
    if (strcmp(http_request_method(request), "PUT") != 0
        && !file_links_brings(request)) {
        return;
    }
    if (said != NULL) {
        IGNORE_ERR(num_parse_u64(str_from(said), &bytes), "the library has read it");
    }
    enum err_code code =
        http->backend != NULL
            ? err_set(&err, ERR_DENIED,
                      "winnow ui stores no artifacts: log to winnow coordinator")
            : artifact_files_fit(http->home, bytes, &err);
    if (code != ERR_OK) {
        http_thread_answer_err(http, http_request_id(request), code, err.msg);
        return;
    }
    *plan = (struct http_body_plan){ .kind = HTTP_BODY_FILE,
                                     .bytes_max = bytes,
                                     .dir = http->incoming };
}

/* ---- the requests ---- */

static void
handle_place(struct http_thread *http, struct http_request *request, const char *place)
{
    AUTO_JSON json_t *fields = fields_of(place);
    uint64_t id = http_request_id(request);
    const char *method = http_request_method(request);
    if (strcmp(method, "GET") == 0) {
        artifacts_send(http, request, EP_ARTIFACT_FIND, fields);
    } else if (strcmp(method, "PUT") == 0) {
        artifacts_receive(http, request, fields);
    } else {
        ASSERT(strcmp(method, "DELETE") == 0);
        http_thread_write(
            http, id, op_of(auth_principal(http, request), EP_ARTIFACT_DROP, fields));
    }
}

static void handle_list(struct http_thread *http, struct http_request *request)
{
    struct err err = {};
    AUTO_JSON json_t *args = NULL;
    uint64_t id = http_request_id(request);
    enum err_code code = http_args(request, &args, &err);
    if (code != ERR_OK) {
        http_thread_answer_err(http, id, code, err.msg);
        return;
    }
    const char *place = json_str(args, "path");
    AUTO_JSON json_t *fields = fields_of(place != NULL ? place : "");
    http_thread_then(http, id, send_list, NULL);
    http_thread_read(http, id,
                     op_of(auth_principal(http, request), EP_ARTIFACT_LIST, fields));
}

void artifacts_handle(struct http_thread *http, struct http_request *request)
{
    const char *rest = artifact_path_rest(http_request_path(request));
    if (strcmp(rest, "artifacts") == 0) {
        handle_list(http, request);
    } else if (str_starts(str_from(rest), STR_LIT("artifacts/"))) {
        handle_place(http, request, rest + strlen("artifacts/"));
    } else {
        http_thread_answer_err(http, http_request_id(request), ERR_UNSUPPORTED,
                               MLFLOW_NO_MULTIPART);
    }
}
