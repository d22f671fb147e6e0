/* SPDX-License-Identifier: Apache-2.0 */
/* tracker.c – see tracker.h.
 * Owns requests until they are written, and the home if nobody else holds it. Knows the
 * two ways to write; reading is the same in both. Does not know what requests mean. */
#include "client/mlflow/import/tracker.h"

#include <string.h>

#include "base/json_reader.h"
#include "base/mem.h"
#include "base/sys/clock.h"
#include "base/vec.h"
#include "client/connection/client.h"
#include "store/access/access.h"
#include "store/store.h"

/* Of one commit, whose wait for the disk should not count: as a message to a
 * coordinator so small that its other clients do not notice, else larger. */
#define MESSAGE_BYTES  ((size_t)1024 * 1024)
#define BATCH_BYTES    ((size_t)8 * 1024 * 1024)
#define BATCH_REQUESTS 4000
/* A slow disk, and others who write. */
#define TIMEOUT_MS 120000

struct waiting {
    int kind;
    char *name; /* of the note; NULL: the answer is wanted */
    enum endpoint_id endpoint;
    json_t *request;
};

struct tracker {
    struct principal owner;
    tracker_done_fn done;
    void *ctx;
    struct client *client;       /* of the process that holds the home, or … */
    struct store *store;         /* … the home itself */
    uint64_t run_key;            /* of the store: the next one */
    struct store_reader *reader; /* NULL: there is no home */
    VEC(struct waiting) waiting;
    size_t bytes;     /* about so much text is waiting */
    json_t *answer;   /* of the last request */
    struct err error; /* of it */
};

/* ---- life ---- */

static enum err_code
open_writer(struct tracker *tracker, const char *home, struct err *err)
{
    const struct client_config client = { .home = home, .timeout_ms = TIMEOUT_MS };
    enum err_code code = client_open(&client, &tracker->client, err);
    if (code != ERR_CLOSED) {
        return code;
    }
    code = store_open(home, &tracker->store, err);
    return code == ERR_OK ? store_next_run_key(tracker->store, &tracker->run_key, err)
                          : code;
}

enum err_code
tracker_open(const struct tracker_config *config, struct tracker **out, struct err *err)
{
    struct tracker *tracker = mem_alloc(sizeof *tracker);
    tracker->owner = store_owner();
    tracker->done = config->done;
    tracker->ctx = config->ctx;
    enum err_code code =
        config->only_read ? ERR_OK : open_writer(tracker, config->home, err);
    if (code == ERR_OK) {
        code = store_reader_open(config->home, &tracker->reader, err);
        code = code == ERR_NOTFOUND && config->only_read ? ERR_OK : code;
    }
    if (code != ERR_OK) {
        tracker_close(tracker);
        return code;
    }
    *out = tracker;
    return ERR_OK;
}

static void drop_waiting(struct tracker *tracker)
{
    for (size_t i = 0; i < tracker->waiting.len; i++) {
        mem_free(tracker->waiting.ptr[i].name);
        json_decref(tracker->waiting.ptr[i].request);
    }
    vec_reset(&tracker->waiting);
    tracker->bytes = 0;
}

void tracker_close(struct tracker *tracker)
{
    if (tracker == NULL) {
        return;
    }
    drop_waiting(tracker);
    vec_fini(&tracker->waiting);
    json_decref(tracker->answer);
    if (tracker->reader != NULL) {
        store_reader_close(tracker->reader);
    }
    client_close(tracker->client);
    store_close(tracker->store);
    mem_free(tracker);
}

/* ---- reading ---- */

static struct track_op *
op_of(const struct tracker *tracker, enum endpoint_id endpoint, json_t *request_taken)
{
    struct track_op *op = mem_alloc(sizeof *op);
    op->endpoint = endpoint;
    op->who = tracker->owner;
    op->request = request_taken;
    op->time_ms = clock_wall().ms;
    return op;
}

/* The reader of an older home does not see what its coordinator has stored since. */
static bool must_ask_coordinator(const struct tracker *tracker)
{
    return tracker->client != NULL && store_reader_is_outdated(tracker->reader);
}

static enum err_code read_from_coordinator(struct tracker *tracker,
                                           const struct track_op *op,
                                           struct strbuf *out,
                                           struct err *err)
{
    AUTO_JSON json_t *args =
        json_object_with("endpoint", endpoint_get(op->endpoint)->name);
    AUTO_JSON json_t *response = NULL;
    json_put(args, "request", json_incref(op->request));
    enum err_code code = client_request(tracker->client, "track", args, &response, err);
    if (code == ERR_OK) {
        AUTO_FREE char *text = json_dump_line(response);
        strbuf_adds(out, text);
    }
    return code;
}

static enum err_code read_text(struct tracker *tracker,
                               enum endpoint_id endpoint,
                               json_t *request_taken,
                               struct strbuf *out,
                               struct err *err)
{
    struct track_op *op = op_of(tracker, endpoint, request_taken);
    enum err_code code = tracker->reader != NULL
                             ? endpoint_check(endpoint, op->request, err)
                             : err_set(err, ERR_NOTFOUND, "there is no home yet");
    if (code == ERR_OK) {
        code = must_ask_coordinator(tracker)
                   ? read_from_coordinator(tracker, op, out, err)
                   : store_read(tracker->reader, op, out, err);
    }
    track_op_destroy(op);
    return code;
}

enum err_code tracker_read(struct tracker *tracker,
                           enum endpoint_id endpoint,
                           json_t *request,
                           json_t **out,
                           struct err *err)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(JSON_BYTES_MAX * 8);
    enum err_code code = read_text(tracker, endpoint, request, &text, err);
    if (code == ERR_OK) {
        json_error_t error;
        *out = json_loadb(text.ptr, text.len, JSON_DECODE_ANY, &error);
        code = *out != NULL ? ERR_OK : err_set(err, ERR_CORRUPT, "%s", error.text);
    }
    return code;
}

enum err_code tracker_find_file(struct tracker *tracker,
                                const char *holder,
                                const char *path,
                                char **text_out)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(JSON_BYTES_MAX);
    json_t *request = json_object_with("run_id", holder);
    json_put_str(request, "path", path);
    json_put_bool(request, "with_size", true);
    enum err_code code = read_text(tracker, EP_ARTIFACT_FIND, request, &text, NULL);
    if (code == ERR_OK) {
        *text_out = strbuf_take(&text);
    }
    return code;
}

bool tracker_is_alone(const struct tracker *tracker)
{
    return tracker->store != NULL;
}

bool tracker_is_clients(struct tracker *tracker, const char *run_id)
{
    AUTO_JSON json_t *args = json_object();
    AUTO_JSON json_t *found = NULL;
    json_put_str(args, "ref", run_id);
    if (tracker->reader == NULL
        || store_query(tracker->reader, "resolve", args, &found, NULL) != ERR_OK) {
        return false;
    }
    const char *kind = json_str(found, "kind");
    return kind != NULL && strcmp(kind, "run") == 0;
}

/* ---- writing ---- */

/* What came of one; `said` is its answer or the words of its error. */
static void take_outcome(struct tracker *tracker,
                         const struct waiting *waiting,
                         enum err_code code,
                         json_t *said)
{
    const char *words = json_is_string(said) ? json_string_value(said) : "";
    const struct tracker_note note = { .kind = waiting->kind, .name = waiting->name };
    if (waiting->name == NULL) {
        json_decref(tracker->answer);
        tracker->answer = json_incref(said);
        tracker->error = (struct err){};
        IGNORE_ERR(err_set(&tracker->error, code, "%s", words), "kept for its asker");
    } else {
        tracker->done(tracker->ctx, &note, code, words);
    }
}

static void refuse_all(struct tracker *tracker, enum err_code code, const char *why)
{
    AUTO_JSON json_t *said = json_string(why);
    for (size_t i = 0; i < tracker->waiting.len; i++) {
        take_outcome(tracker, &tracker->waiting.ptr[i], code, said);
    }
}

static enum err_code write_through_client(struct tracker *tracker, struct err *err)
{
    AUTO_JSON json_t *args = json_object();
    AUTO_JSON json_t *answers = NULL;
    json_t *requests = json_array();
    json_put(args, "requests", requests);
    for (size_t i = 0; i < tracker->waiting.len; i++) {
        const struct waiting *waiting = &tracker->waiting.ptr[i];
        json_t *request =
            json_object_with("endpoint", endpoint_get(waiting->endpoint)->name);
        json_put(request, "request", json_incref(waiting->request));
        json_push(requests, request);
    }
    enum err_code code =
        client_request(tracker->client, "track_many", args, &answers, err);
    if (code == ERR_TOOBIG) { /* only one that stands alone is larger than a batch */
        refuse_all(tracker, code, "it is too large to send to the running coordinator");
        return ERR_OK;
    }
    for (size_t i = 0; i < tracker->waiting.len && code == ERR_OK; i++) {
        const json_t *answer = json_array_get(answers, i);
        json_int_t said = json_integer_value(json_array_get(answer, 0));
        take_outcome(tracker, &tracker->waiting.ptr[i],
                     said >= 0 && said < ERR_NR ? (enum err_code)said : ERR_INTERNAL,
                     json_array_get(answer, 1));
    }
    return code;
}

static json_t *said_by(const struct track_op *op)
{
    json_t *said = NULL;
    if (op->code == ERR_OK) {
        IGNORE_ERR(json_parse(op->text, strlen(op->text), &said, NULL),
                   "it is our own");
        return said;
    }
    said = json_string(op->text);
    return said != NULL ? said : json_string(err_text(op->code));
}

static enum err_code write_to_store(struct tracker *tracker, struct err *err)
{
    size_t len = tracker->waiting.len;
    size_t good = 0;
    enum err_code code = ERR_OK;
    AUTO_FREE struct track_op **ops = mem_alloc_array(len, sizeof *ops);
    AUTO_FREE size_t *whose = mem_alloc_array(len, sizeof *whose);
    for (size_t i = 0; i < len; i++) {
        struct err own = {};
        struct waiting *waiting = &tracker->waiting.ptr[i];
        if (endpoint_check(waiting->endpoint, waiting->request, &own) != ERR_OK) {
            AUTO_JSON json_t *said = json_string(own.msg);
            take_outcome(tracker, waiting, own.code, said);
            continue;
        }
        whose[good] = i;
        ops[good] = op_of(tracker, waiting->endpoint, json_incref(waiting->request));
        if (endpoint_takes_run_key(waiting->endpoint)) {
            ops[good]->run_key = tracker->run_key++;
        }
        good++;
    }
    const struct store_batch batch = { .ops = ops, .ops_len = good };
    code = good > 0 ? store_write(tracker->store, &batch, err) : ERR_OK;
    for (size_t i = 0; i < good; i++) {
        AUTO_JSON json_t *said = code == ERR_OK ? said_by(ops[i]) : NULL;
        if (code == ERR_OK) {
            take_outcome(tracker, &tracker->waiting.ptr[whose[i]], ops[i]->code, said);
        }
        track_op_destroy(ops[i]);
    }
    return code;
}

/* As if all had been written. */
static void write_nothing(struct tracker *tracker)
{
    for (size_t i = 0; i < tracker->waiting.len; i++) {
        take_outcome(tracker, &tracker->waiting.ptr[i], ERR_OK, NULL);
    }
}

enum err_code tracker_flush(struct tracker *tracker, struct err *err)
{
    enum err_code code = ERR_OK;
    if (tracker->client != NULL && tracker->waiting.len > 0) {
        code = write_through_client(tracker, err);
    } else if (tracker->store != NULL && tracker->waiting.len > 0) {
        code = write_to_store(tracker, err);
    } else {
        write_nothing(tracker);
    }
    drop_waiting(tracker);
    return code;
}

/* About so many bytes as text. */
static size_t weight_of(const json_t *value)
{
    size_t weight = 8 + (json_is_string(value) ? json_string_length(value) : 0);
    const char *key = NULL;
    json_t *member = NULL;
    size_t i = 0;
    json_object_foreach((json_t *)(uintptr_t)value, key, member)
    {
        weight += strlen(key) + weight_of(member);
    }
    json_array_foreach(value, i, member)
    {
        weight += weight_of(member);
    }
    return weight;
}

enum err_code tracker_write(struct tracker *tracker,
                            const struct tracker_note *note,
                            enum endpoint_id endpoint,
                            json_t *request,
                            struct err *err)
{
    struct waiting waiting = { .kind = note != NULL ? note->kind : 0,
                               .name = note != NULL ? mem_strdup(note->name) : NULL,
                               .endpoint = endpoint,
                               .request = request };
    size_t weight = weight_of(request);
    size_t most = tracker->client != NULL ? MESSAGE_BYTES : BATCH_BYTES;
    enum err_code code = tracker->bytes > 0 && tracker->bytes + weight > most
                             ? tracker_flush(tracker, err)
                             : ERR_OK;
    vec_push(&tracker->waiting, waiting);
    tracker->bytes += weight;
    return code == ERR_OK && tracker->waiting.len >= BATCH_REQUESTS
               ? tracker_flush(tracker, err)
               : code;
}

enum err_code tracker_ask(struct tracker *tracker,
                          enum endpoint_id endpoint,
                          json_t *request,
                          json_t **out,
                          struct err *err)
{
    enum err_code code = tracker_write(tracker, NULL, endpoint, request, err);
    if (code == ERR_OK) {
        code = tracker_flush(tracker, err);
    }
    if (code == ERR_OK && tracker->error.code != ERR_OK) {
        return err_set(err, tracker->error.code, "%s", tracker->error.msg);
    }
    if (code == ERR_OK) {
        *out = mem_take(&tracker->answer);
    }
    return code;
}
