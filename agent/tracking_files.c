/* SPDX-License-Identifier: Apache-2.0 */
/* tracking_files.c – files that a trial's MLflow client logs and reads.
 *
 *   PUT ─▶ is there such a run? ─▶ taken with the trial's other files (artifacts.c)
 *   GET ─▶ hash, from the trial's own list or the coordinator ─▶ bytes, from the depot
 *          or the coordinator, in pieces at the client's pace
 *
 * Owns: bodies until they are taken, and how far each download is. Knows: that the
 * coordinator has the bytes of what left the depot. Does not know: who may keep what.
 */
#include "agent/tracking_internal.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/json_reader.h"
#include "base/num.h"
#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "base/text.h"
#include "core/entry.h"
#include "core/tracking/artifact_path.h"
#include "core/tracking/tracking.h"
#include "http/args.h"
#include "http/file_type.h"

#define GET_ONE "/get-artifact"
/* One question for bytes; as much waits for a slow client. */
#define PIECE_BYTES ((size_t)512 * 1024)
/* Files that come from the coordinator at once; each has a piece in memory. */
#define DOWNLOADS_MAX 256u

bool tracking_is_file(const char *method, const char *path)
{
    return artifact_path_has_route(method, path)
           || (strcmp(method, "GET") == 0 && strcmp(path, GET_ONE) == 0);
}

void tracking_file_begin(const struct tracking *tracking, struct http_body_plan *plan)
{
    const struct depot *depot = tracking->agent->depot;
    *plan = (struct http_body_plan){ .kind = HTTP_BODY_FILE,
                                     .bytes_max = depot_room(depot),
                                     .dir = depot_new_dir(depot) };
}

/* {run_id, path} as the store has it. */
static json_t *fields_of(const char *run, const char *path)
{
    json_t *fields = json_object_with("run_id", run);
    json_put_str(fields, "path", path);
    return fields;
}

/* ---- taking files ---- */

/* A file whose bytes are here, in a file of its own, and that nobody has taken yet. */
struct arrival {
    struct tracking *tracking;
    uint64_t ticket;
    char *name; /* of the attempt */
    char *body, *run, *path;
};

static void arrival_free(struct arrival *arrival)
{
    mem_free(arrival->name);
    mem_free(arrival->body);
    mem_free(arrival->run);
    mem_free(arrival->path);
    mem_free(arrival);
}

/* Nobody takes it: its bytes go, too. */
static void arrival_drop(struct arrival *arrival)
{
    unlink(arrival->body);
    arrival_free(arrival);
}

static void on_taken(void *ctx, uint64_t ticket, const char *why)
{
    if (why != NULL) {
        tracking_refuse(ctx, ticket, ERR_INVALID, why);
    } else {
        tracking_answer(ctx, ticket, mem_strdup("{}"));
    }
}

/* With the attempt's other files; takes the arrival. */
static void take(struct arrival *arrival, struct trial *trial)
{
    struct taking_waiter waiter = { .taken = on_taken,
                                    .ctx = arrival->tracking,
                                    .ticket = arrival->ticket };
    struct client_file file = { .body = arrival->body,
                                .run = arrival->run,
                                .path = arrival->path };
    artifacts_take(trial, &waiter, &file);
    arrival_free(arrival);
}

static bool is_deleted(const struct strbuf *run)
{
    AUTO_JSON json_t *said = NULL;
    if (json_parse(strbuf_cstr(run), run->len, &said, NULL) != ERR_OK) {
        return false;
    }
    const json_t *info = json_object_get(json_object_get(said, "run"), "info");
    const char *stage = json_str(info, "lifecycle_stage");
    return stage != NULL && strcmp(stage, "deleted") == 0;
}

static void ask_about_holder(struct arrival *arrival,
                             const struct trial *trial,
                             bool writes,
                             forward_done_fn done)
{
    static const enum endpoint_id of_run[] = { EP_RUN_GET, EP_RUN_LOG_BATCH };
    static const enum endpoint_id of_model[] = { EP_LOGGED_MODEL_GET,
                                                 EP_LOGGED_MODEL_LOG_PARAMS };
    AUTO_JSON json_t *args = json_object();
    bool is_model = str_starts(str_from(arrival->run), STR_LIT("m-"));
    json_put_str(args, is_model ? "model_id" : "run_id", arrival->run);
    tracking_forward(arrival->tracking, trial, (is_model ? of_model : of_run)[writes],
                     args, done, arrival);
}

/* The attempt that uploads, if the coordinator's response lets it go on. Else NULL, and
 * the arrival is dropped. */
static struct trial *
uploader(struct arrival *arrival, enum err_code code, struct strbuf *answer)
{
    struct trial *trial = NULL;
    if (code != ERR_OK) {
        tracking_refuse(arrival->tracking, arrival->ticket, code, strbuf_cstr(answer));
    } else if (is_deleted(answer)) {
        tracking_refuse(arrival->tracking, arrival->ticket, ERR_INVALID,
                        "The run is deleted.");
    } else {
        trial = tracking_trial(arrival->tracking, arrival->name);
    }
    if (trial == NULL) {
        arrival_drop(arrival);
    }
    return trial;
}

static void on_writable(void *ctx, enum err_code code, struct strbuf *answer)
{
    struct arrival *arrival = ctx;
    struct trial *trial = uploader(arrival, code, answer);
    if (trial != NULL) {
        mirror_confirm(tracking_mirror(trial), str_from(arrival->run));
        take(arrival, trial);
    }
}

/* The run or model exists. The file is stored later, when the trial could not learn of
 * a refusal, so an empty write checks its permission now. */
static void on_holder(void *ctx, enum err_code code, struct strbuf *answer)
{
    const struct trial *trial = uploader(ctx, code, answer);
    if (trial != NULL) {
        ask_about_holder(ctx, trial, true, on_writable);
    }
}

static void put(struct tracking *tracking,
                struct trial *trial,
                struct http_request *request,
                const struct artifact_place *place)
{
    const char *from = NULL;
    uint64_t ticket = http_request_id(request);
    const char *fault = entry_name_fault(ENTRY_FILE, str_from(place->path));
    if (fault != NULL) {
        tracking_refuse(tracking, ticket, ERR_INVALID, fault);
        return;
    }
    AUTO_FREE char *body = mem_printf(
        "%s/body-%llu", depot_new_dir(trial->agent->depot), (unsigned long long)ticket);
    if (http_request_file(request, &from) < 0 || rename(from, body) != 0) {
        tracking_refuse(tracking, ticket, ERR_AGAIN,
                        "the agent has no space for the file");
        return;
    }
    struct arrival *arrival = mem_alloc(sizeof *arrival);
    *arrival = (struct arrival){ .tracking = tracking,
                                 .ticket = ticket,
                                 .name = mem_strdup(trial->name),
                                 .body = mem_take(&body),
                                 .run = mem_strndup(place->run.ptr, place->run.len),
                                 .path = mem_strdup(place->path) };
    if (mirror_takes_files(tracking_mirror(trial), place->run)) {
        take(arrival, trial);
    } else {
        ask_about_holder(arrival, trial, false, on_holder);
    }
}

/* ---- giving bytes ---- */

/* A file that comes from the coordinator. Lives until its request is over and no
 * question is open. */
struct download {
    struct tracking *tracking;
    uint64_t ticket;
    uint64_t serial; /* of the attempt */
    char *name;      /* for who saves it */
    struct run_file file;
    uint64_t offset;
    bool begun;  /* the answer has */
    bool asking; /* a question is open */
    bool over;   /* the request is */
};

static void download_ask(struct download *download);

static void download_end(struct download *download)
{
    download->tracking->downloads--;
    mem_free(download->name);
    mem_free(download);
}

static void on_wanted(void *ctx, uint64_t)
{
    download_ask(ctx);
}

static void on_over(void *ctx)
{
    struct download *download = ctx;
    download->over = true;
    if (!download->asking) {
        download_end(download);
    }
}

/* False: nobody waits for it any more, and the download is gone. */
static bool download_begin(struct download *download)
{
    struct http_source source = { .wanted = on_wanted,
                                  .over = on_over,
                                  .ctx = download };
    AUTO_FREE char *attachment = http_attachment(download->name);
    const struct http_header header = { "Content-Disposition", attachment };
    struct http_answer head = { .type = http_file_type(download->name),
                                .is_file = true,
                                .file_len = download->file.size,
                                .headers = &header,
                                .headers_len = 1 };
    download->begun =
        http_stream_from(download->tracking->server, download->ticket, &head, &source);
    if (!download->begun) {
        download_end(download);
        return false;
    }
    return true;
}

/* It can go no further. */
static void
download_fail(struct download *download, enum err_code code, const char *words)
{
    if (download->begun) {
        http_stream_break(download->tracking->server, download->ticket);
        return;
    }
    /* The list has the file, so its bytes are on their way. */
    tracking_refuse(download->tracking, download->ticket,
                    code == ERR_NOTFOUND ? ERR_AGAIN : code, words);
    download_end(download);
}

static void on_piece(void *ctx, enum err_code code, struct strbuf *answer)
{
    struct download *download = ctx;
    struct http_server *server = download->tracking->server;
    uint64_t ticket = download->ticket;
    bool last = answer->len < PIECE_BYTES;
    download->asking = false;
    if (download->over) {
        download_end(download);
        return;
    }
    if (code != ERR_OK) {
        download_fail(download, code, strbuf_cstr(answer));
        return;
    }
    download->offset += answer->len;
    if (download->begun || download_begin(download)) {
        bool reads = http_stream_write(server, ticket, strbuf_str(answer));
        if (reads && last) {
            http_stream_end(server, ticket);
        }
    }
}

static void download_ask(struct download *download)
{
    AUTO_JSON json_t *args = json_object_with("hash", download->file.hash.hex);
    json_put_i64(args, "offset", (int64_t)download->offset);
    json_put_i64(args, "limit", (int64_t)PIECE_BYTES);
    struct forward_question question = { .serial = download->serial,
                                         .verb = "artifact_bytes",
                                         .args = json_dump_line(args),
                                         .repeatable = true,
                                         .done = on_piece,
                                         .ctx = download };
    download->asking = true;
    forward_ask(download->tracking->forwards, &question);
}

/* Who waits for an answer about files. */
struct asker {
    struct tracking *tracking;
    uint64_t ticket;
    uint64_t serial;
    bool names_only; /* a list as the proxy gives it */
    char *name;      /* of the file that is to be read, without its folder; or NULL */
};

static void asker_destroy(struct asker **asker)
{
    if (*asker != NULL) {
        mem_free((*asker)->name);
        mem_free(*asker);
    }
}
#define AUTO_ASKER CLEANUP(asker_destroy)

/* From the depot, if they are still there. */
static bool send_own(const struct asker *asker, const struct blob_hash *hash)
{
    struct stat status;
    AUTO_FD int fd = depot_file(asker->tracking->agent->depot, hash);
    if (fd < 0 || fstat(fd, &status) != 0) {
        return false;
    }
    AUTO_FREE char *attachment = http_attachment(asker->name);
    AUTO_FREE char *etag = mem_printf("\"%s\"", hash->hex);
    const struct http_header header = { "Content-Disposition", attachment };
    struct http_answer answer = { .type = http_file_type(asker->name),
                                  .is_file = true,
                                  .file_len = (uint64_t)status.st_size,
                                  .etag = etag,
                                  .headers = &header,
                                  .headers_len = 1 };
    answer.fd = fsx_fd_take(&fd);
    http_answer(asker->tracking->server, asker->ticket, &answer);
    return true;
}

static void send_bytes(struct asker *asker, const struct run_file *file)
{
    struct tracking *tracking = asker->tracking;
    if (send_own(asker, &file->hash)) {
        return;
    }
    if (tracking->downloads >= DOWNLOADS_MAX) {
        tracking_refuse(tracking, asker->ticket, ERR_AGAIN,
                        "too many files are being read");
        return;
    }
    tracking->downloads++;
    struct download *download = mem_alloc(sizeof *download);
    *download = (struct download){ .tracking = tracking,
                                   .ticket = asker->ticket,
                                   .serial = asker->serial,
                                   .name = mem_take(&asker->name),
                                   .file = *file };
    download_ask(download);
}

static struct asker *
asker_create(struct tracking *tracking, const struct trial *trial, uint64_t ticket)
{
    struct asker *asker = mem_alloc(sizeof *asker);
    *asker = (struct asker){ .tracking = tracking,
                             .ticket = ticket,
                             .serial = trial->serial };
    return asker;
}

static void on_found(void *ctx, enum err_code code, struct strbuf *answer)
{
    AUTO_ASKER struct asker *asker = ctx;
    struct run_file file = {};
    struct str text = strbuf_str(answer);
    size_t len = str_chr(text, ' ');
    if (code == ERR_OK && blob_hash_parse(str_sub(text, 0, len), &file.hash)
        && num_parse_u64(str_sub(text, len + 1, text.len), &file.size) == ERR_OK) {
        send_bytes(asker, &file);
    } else {
        tracking_refuse(asker->tracking, asker->ticket,
                        code != ERR_OK ? code : ERR_CORRUPT, strbuf_cstr(answer));
    }
}

static void get(struct tracking *tracking,
                struct trial *trial,
                uint64_t ticket,
                const char *run,
                const char *path)
{
    const struct run_file *file = run_files_find(trial->files, run, path);
    AUTO_ASKER struct asker *asker = asker_create(tracking, trial, ticket);
    asker->name = mem_strdup(text_base_name(path));
    if (file != NULL) {
        send_bytes(asker, file);
        return;
    }
    AUTO_JSON json_t *fields = fields_of(run, path);
    json_put_bool(fields, "with_size", true);
    tracking_forward(tracking, trial, EP_ARTIFACT_FIND, fields, on_found,
                     mem_take(&asker));
}

/* ---- lists ---- */

/* Takes the text. */
static void answer_list(const struct asker *asker, char *text)
{
    tracking_answer(asker->tracking, asker->ticket,
                    asker->names_only ? artifact_list_names(text) : mem_strdup(text));
    mem_free(text);
}

static void on_listed(void *ctx, enum err_code code, struct strbuf *answer)
{
    AUTO_FREE struct asker *asker = ctx;
    if (code == ERR_OK) {
        answer_list(asker, strbuf_take(answer));
    } else {
        tracking_refuse(asker->tracking, asker->ticket, code, strbuf_cstr(answer));
    }
}

/* The coordinator knows all files, also those of earlier attempts; while it is away the
 * program sees what it has logged itself. Takes the asker. */
static void list(struct asker *asker, struct trial *trial, json_t *args)
{
    const char *run = json_str(args, "run_id");
    const char *path = json_text(args, "path");
    if (trial->agent->peer != 0
        || !mirror_takes_files(tracking_mirror(trial), str_from(run))) {
        tracking_forward(asker->tracking, trial, EP_ARTIFACT_LIST, args, on_listed,
                         asker);
        return;
    }
    size_t len = strcmp(path, ".") != 0 ? strlen(path) : 0;
    AUTO_FREE char *folder =
        mem_strndup(path, len > 0 && path[len - 1] == '/' ? len - 1 : len);
    AUTO_JSON json_t *files = run_files_list(trial->files, run, folder);
    answer_list(asker, json_dump_line(files));
    mem_free(asker);
}

void tracking_files_list(struct tracking *tracking,
                         struct trial *trial,
                         uint64_t ticket,
                         json_t *args)
{
    list(asker_create(tracking, trial, ticket), trial, args);
}

/* ---- removing ---- */

static void on_dropped(void *ctx, enum err_code code, struct strbuf *answer)
{
    AUTO_FREE struct asker *asker = ctx;
    if (code == ERR_OK) {
        tracking_answer(asker->tracking, asker->ticket, mem_strdup("{}"));
    } else {
        tracking_refuse(asker->tracking, asker->ticket, code, strbuf_cstr(answer));
    }
}

static void drop(struct tracking *tracking,
                 struct trial *trial,
                 uint64_t ticket,
                 const char *run,
                 const char *path)
{
    AUTO_JSON json_t *fields = fields_of(run, path);
    bool is_valid =
        path[0] == '\0' || entry_name_fault(ENTRY_FILE, str_from(path)) == NULL;
    if (is_valid && trial->files != NULL) { /* after a refusal, GET asks the store */
        run_files_drop(trial->files, run, path);
    }
    if (!is_valid
        || !mirror_drops_files(tracking_mirror(trial), str_from(run),
                               trial->agent->peer == 0)) {
        tracking_forward(tracking, trial, EP_ARTIFACT_DROP, fields, on_dropped,
                         asker_create(tracking, trial, ticket));
        return;
    }
    AUTO_FREE char *request = mirror_note(fields, clock_wall().ms, NULL);
    tracking_record(trial, EP_ARTIFACT_DROP, request);
    tracking_answer(tracking, ticket, mem_strdup("{}"));
}

/* ---- requests ---- */

/* EXPERIMENT/RUN/artifacts/PATH */
static void at_place(struct tracking *tracking,
                     struct trial *trial,
                     struct http_request *request,
                     const char *text)
{
    struct artifact_place place;
    struct err err = {};
    uint64_t ticket = http_request_id(request);
    const char *method = http_request_method(request);
    enum err_code code = artifact_place_parse(text, &place, &err);
    if (code != ERR_OK) {
        tracking_refuse(tracking, ticket, code, err.msg);
        return;
    }
    AUTO_FREE char *run = mem_strndup(place.run.ptr, place.run.len);
    if (strcmp(method, "PUT") == 0) {
        put(tracking, trial, request, &place);
    } else if (strcmp(method, "GET") == 0) {
        get(tracking, trial, ticket, run, place.path);
    } else {
        ASSERT(strcmp(method, "DELETE") == 0);
        drop(tracking, trial, ticket, run, place.path);
    }
}

/* ?path=EXPERIMENT/RUN/artifacts/FOLDER */
static void
list_place(struct tracking *tracking, struct trial *trial, struct http_request *request)
{
    struct artifact_place place;
    struct err err = {};
    AUTO_JSON json_t *args = NULL;
    uint64_t ticket = http_request_id(request);
    enum err_code code = http_args(request, &args, &err);
    if (code == ERR_OK) {
        const char *text = json_str(args, "path");
        code = artifact_place_parse(text != NULL ? text : "", &place, &err);
    }
    if (code != ERR_OK) {
        tracking_refuse(tracking, ticket, code, err.msg);
        return;
    }
    AUTO_FREE char *run = mem_strndup(place.run.ptr, place.run.len);
    AUTO_JSON json_t *fields = fields_of(run, place.path);
    struct asker *asker = asker_create(tracking, trial, ticket);
    asker->names_only = true;
    list(asker, trial, fields);
}

/* ?run_id=RUN&path=PATH */
static void
get_one(struct tracking *tracking, struct trial *trial, struct http_request *request)
{
    const char *run = http_request_query(request, "run_id");
    const char *path = http_request_query(request, "path");
    run = run != NULL ? run : http_request_query(request, "run_uuid");
    if (run == NULL || path == NULL) {
        tracking_refuse(tracking, http_request_id(request), ERR_INVALID,
                        "expected run_id and path");
        return;
    }
    get(tracking, trial, http_request_id(request), run, path);
}

void tracking_file(struct tracking *tracking,
                   struct trial *trial,
                   struct http_request *request)
{
    static const char top[] = "artifacts/";
    const char *rest = artifact_path_rest(http_request_path(request));
    if (rest == NULL) {
        get_one(tracking, trial, request);
    } else if (strcmp(rest, "artifacts") == 0) {
        list_place(tracking, trial, request);
    } else if (str_starts(str_from(rest), STR_LIT("artifacts/"))) {
        at_place(tracking, trial, request, rest + strlen(top));
    } else {
        tracking_refuse(tracking, http_request_id(request), ERR_UNSUPPORTED,
                        MLFLOW_NO_MULTIPART);
    }
}
