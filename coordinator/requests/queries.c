/* SPDX-License-Identifier: Apache-2.0 */
/* queries.c – a pool of readers, and of writers of packages.
 *
 * Owns: the readers and the queries until they are done. Knows: that a reader belongs
 * to one query at a time. Does not know: verbs and JSON shapes.
 *
 * Parsing, looking up and printing all happen on the pool's thread; the loop only moves
 * pointers.
 *
 * An answer may be long and its reader slow. One that waits as a file costs disk, and
 * the store's state need not be held for it, as it would be if it were read bit by bit.
 */
#include "coordinator/requests/queries.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>
#include <uv.h>

#include "base/assert.h"
#include "base/json_reader.h"
#include "base/mem.h"
#include "base/strbuf.h"
#include "base/sys/fsx.h"
#include "coordinator/files/artifact_files.h"
#include "coordinator/files/files.h"
#include "coordinator/files/packages.h"
#include "store/rights.h"
#include "store/store.h"
#include "store/visibility.h"

struct query {
    struct list_node node;
    uv_work_t work;
    struct queries *owner;
    queries_done_fn done;
    struct store_reader *reader; /* NULL until opened */
    struct principal who;
    struct policy *policy; /* as it was when the query started */
    bool restricted;
    uint64_t peer, id;
    struct track_op *op; /* NULL: a verb */
    char *verb, *args;
    char *data; /* of the request, data_len bytes */
    size_t data_len;
    enum err_code code;
    struct err err;
    struct strbuf text;
    int fd; /* of the answer's file, which has lost its name; -1: none */
    uint64_t file_len;
};

/* ---- answers that become files ---- */

static enum err_code open_file(struct query *query, struct err *err)
{
    AUTO_FREE char *path =
        mem_printf("%s/answer-%llu", query->owner->dir, (unsigned long long)query->id);
    query->fd = open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (query->fd < 0) {
        return err_set_errno(err, errno, "cannot create '%s'", path);
    }
    unlink(path);
    return ERR_OK;
}

/* Moves what there is of the answer to its file. */
static enum err_code take_text(void *ctx, struct strbuf *text, struct err *err)
{
    struct query *query = ctx;
    enum err_code code = query->fd < 0 ? open_file(query, err) : ERR_OK;
    query->file_len += text->len;
    if (code == ERR_OK && query->file_len > REQUESTS_ANSWER_BYTES_MAX) {
        return err_set(err, ERR_TOOBIG,
                       "the response exceeds %zu bytes: request less at a time",
                       REQUESTS_ANSWER_BYTES_MAX);
    }
    if (code == ERR_OK) {
        code = fsx_write_all(query->fd, text->ptr, text->len, err);
    }
    strbuf_reset(text);
    return code;
}

static enum err_code
answer_verb(struct query *query, const json_t *args, struct err *err)
{
    const struct store_text to = { .out = &query->text,
                                   .take = query->owner->dir != NULL ? take_text : NULL,
                                   .ctx = query };
    enum err_code code = store_query_text(query->reader, query->verb, args, &to, err);
    return code == ERR_OK && query->fd >= 0 ? take_text(query, &query->text, err)
                                            : code;
}

/* ---- answering ---- */

static enum err_code collect_packages(const char *home,
                                      const json_t *args,
                                      struct strbuf *out,
                                      struct err *err)
{
    AUTO_JSON json_t *answer = NULL;
    bool dry_run = false;
    enum err_code code = json_opt_bool(args, "dry_run", "", &dry_run, err);
    if (code == ERR_OK) {
        code = package_collect(home, dry_run, &answer, err);
    }
    if (code == ERR_OK) {
        json_emit(answer, out, false);
    }
    return code;
}

static enum err_code prepare_reader(struct query *query, struct err *err)
{
    enum err_code code =
        query->reader != NULL
            ? ERR_OK
            : store_reader_open_as(query->owner->home, query->restricted,
                                   &query->reader, err);
    if (code == ERR_OK) {
        store_reader_set_caller(query->reader, query->policy, &query->who);
    }
    return code;
}

/* Knowing a hash gives no right to the content. Packages contain their sweep file with
 * its webhook URLs, so they are only for those who could run them. */
static enum err_code
check_hash(const struct query *query, const char *hash, struct err *err)
{
    const struct policy_target home = { .scope = SCOPE_HOME };
    bool found =
        !query->restricted && policy_may(query->policy, &query->who, MAY_RUN, home);
    enum err_code code =
        found ? ERR_OK : store_artifact_wanted(query->reader, hash, &found, err);
    if (code != ERR_OK || found) {
        return code;
    }
    bool is_withheld = false;
    code = store_hash_is_visible(query->reader, hash, &found, err);
    if (code == ERR_OK && found) {
        code = store_package_is_withheld(query->reader, hash, &is_withheld, err);
    }
    if (code != ERR_OK) {
        return code;
    }
    if (!found) {
        return err_set(err, ERR_NOTFOUND,
                       "the file's content is missing or has not been uploaded yet");
    }
    code = policy_check(query->policy, &query->who, MAY_RUN, home, NULL, err);
    return code == ERR_OK && is_withheld ? package_refuse(err) : code;
}

static enum err_code
answer_hash(struct query *query, const json_t *args, struct err *err)
{
    struct artifact_piece piece;
    enum err_code code = artifact_piece_parse(args, &piece, err);
    code = code == ERR_OK ? check_hash(query, piece.hash.hex, err) : code;
    if (code != ERR_OK) {
        return code;
    }
    if (strcmp(query->verb, QUERY_HASH_CHECK) == 0) {
        strbuf_adds(&query->text, query->args);
        return ERR_OK;
    }
    return artifact_read(query->owner->home, &piece, &query->text, err);
}

static enum err_code
answer_op(struct query *query, struct track_op *op, struct err *err)
{
    enum err_code code = prepare_reader(query, err);
    op->who = query->who;
    return code == ERR_OK ? store_read(query->reader, op, &query->text, err) : code;
}

static enum err_code query_answer(struct query *query, struct err *err)
{
    if (query->op != NULL) {
        return answer_op(query, query->op, err);
    }
    const char *home = query->owner->home;
    AUTO_JSON json_t *args = NULL;
    enum err_code code = json_parse(query->args, strlen(query->args), &args, err);
    if (json_int(args, ARTIFACT_ROOM_ARG) > 0
        && strcmp(query->verb, ARTIFACT_PUT_VERB) == 0) {
        strbuf_adds(&query->text, "{}");
        return artifact_files_fit_quota(home, query->owner->quota_bytes,
                                        (uint64_t)json_int(args, ARTIFACT_ROOM_ARG),
                                        err);
    }
    if (code == ERR_OK
        && (strcmp(query->verb, PACKAGE_PUT_VERB) == 0
            || strcmp(query->verb, ARTIFACT_PUT_VERB) == 0)) {
        const struct home_caller caller = { home, query->policy, &query->who };
        struct str piece = str_from_n(query->data, query->data_len);
        return package_put_as(&caller, query->verb, args, piece, &query->text, err);
    }
    if (code == ERR_OK && strcmp(query->verb, PACKAGE_COLLECT_VERB) == 0) {
        return collect_packages(home, args, &query->text, err);
    }
    if (code == ERR_OK && strcmp(query->verb, QUERY_TRACK) == 0) {
        struct track_op *op = NULL;
        code = track_op_parse(args, &op, err);
        code = code == ERR_OK ? answer_op(query, op, err) : code;
        track_op_destroy(op);
        return code;
    }
    code = code == ERR_OK ? prepare_reader(query, err) : code;
    if (code != ERR_OK) {
        return code;
    }
    store_reader_keep(query->reader);
    if (strcmp(query->verb, ARTIFACT_READ_VERB) == 0
        || strcmp(query->verb, QUERY_HASH_CHECK) == 0) {
        return answer_hash(query, args, err);
    }
    return answer_verb(query, args, err);
}

static void query_run(uv_work_t *work)
{
    struct query *query = container_of(work, struct query, work);
    query->code = query_answer(query, &query->err);
    if (query->code != ERR_OK) {
        strbuf_fini(&query->text);
        query->text = STRBUF_INIT(ERR_MSG_SIZE);
        strbuf_adds(&query->text, query->err.msg);
    }
}

static void query_destroy(struct query *query)
{
    if (query->fd >= 0) {
        close(query->fd);
    }
    strbuf_fini(&query->text);
    policy_unref(query->policy);
    track_op_destroy(query->op);
    mem_free(query->verb);
    mem_free(query->args);
    mem_free(query->data);
    mem_free(query);
}

static void query_done(uv_work_t *work, int status);

/* Even those who may read every run do not get every file. Trials without a name belong
 * to the home's owner. */
static bool needs_views(const struct policy *policy, const struct principal *who)
{
    const struct policy_target home = { .scope = SCOPE_HOME };
    return !policy_reads_all(policy, who)
           || !(policy_may(policy, who, MAY_OPERATE, home)
                || (who->kind == PRINCIPAL_TRIAL && who->name[0] == '\0'));
}

static struct idle_readers *idle_readers_for(const struct query *query)
{
    return query->restricted ? &query->owner->idle_restricted : &query->owner->idle;
}

static void queries_start(struct queries *queries)
{
    struct list_node *node = NULL;
    while (queries->running < REQUESTS_READERS
           && (node = list_pop_head(&queries->waiting)) != NULL) {
        struct query *query = container_of(node, struct query, node);
        query->policy = policy_ref(queries->policy(queries->ctx));
        query->restricted = needs_views(query->policy, &query->who);
        struct idle_readers *idle = idle_readers_for(query);
        if (idle->len > 0) {
            query->reader = idle->ptr[--idle->len];
        }
        int rc = uv_queue_work(queries->loop, &query->work, query_run, query_done);
        ASSERT(rc == 0);
        queries->running++;
    }
}

static void query_done(uv_work_t *work, int)
{
    struct query *query = container_of(work, struct query, work);
    struct queries *queries = query->owner;
    queries->running--;
    if (query->reader != NULL) {
        struct idle_readers *idle = idle_readers_for(query);
        ASSERT(idle->len < REQUESTS_READERS);
        idle->ptr[idle->len++] = query->reader;
    }
    size_t len = query->text.len;
    if (query->code == ERR_OK && query->fd >= 0) {
        queries->done_file(queries->ctx, query->id, query->fd, query->file_len);
        query->fd = -1;
    } else {
        query->done(queries->ctx, query->peer, query->id, query->code,
                    strbuf_take(&query->text), len);
    }
    query_destroy(query);
    queries_start(queries);
}

void queries_init(struct queries *queries,
                  struct uv_loop_s *loop,
                  const char *home,
                  queries_done_fn done,
                  queries_policy_fn policy,
                  void *ctx)
{
    *queries = (struct queries){
        .loop = loop, .home = home, .done = done, .policy = policy, .ctx = ctx
    };
    list_init(&queries->waiting);
}

void queries_to_files(struct queries *queries,
                      const char *dir,
                      queries_file_fn done_file)
{
    queries->dir = dir;
    queries->done_file = done_file;
}

static struct query *query_create(struct queries *queries, struct query_caller caller)
{
    struct query *query = mem_alloc(sizeof *query);
    query->owner = queries;
    query->done = queries->done;
    query->who = *caller.who;
    query->peer = caller.peer;
    query->id = caller.id;
    query->fd = -1;
    query->text = STRBUF_INIT(REQUESTS_ANSWER_BYTES_MAX);
    return query;
}

static void query_wait(struct query *query)
{
    list_add_tail(&query->owner->waiting, &query->node);
    queries_start(query->owner);
}

static bool is_full(const struct queries *queries)
{
    return queries->waiting.len >= REQUESTS_QUERIES_MAX;
}

enum err_code queries_add(struct queries *queries,
                          struct query_caller caller,
                          const char *verb,
                          const char *args,
                          struct str data)
{
    if (is_full(queries)) {
        return ERR_AGAIN;
    }
    struct query *query = query_create(queries, caller);
    query->verb = mem_strdup(verb);
    query->args = mem_strdup(args);
    query->data = mem_dup(data.ptr, data.len);
    query->data_len = data.len;
    query_wait(query);
    return ERR_OK;
}

enum err_code queries_add_then(struct queries *queries,
                               struct query_caller caller,
                               const char *verb,
                               const char *args,
                               queries_done_fn done)
{
    if (is_full(queries)) {
        return ERR_AGAIN;
    }
    struct query *query = query_create(queries, caller);
    query->verb = mem_strdup(verb);
    query->args = mem_strdup(args);
    query->done = done;
    query_wait(query);
    return ERR_OK;
}

void queries_add_op(struct queries *queries, uint64_t id, struct track_op *op)
{
    struct query *query =
        query_create(queries, (struct query_caller){ .who = &op->who, .id = id });
    query->op = op;
    query_wait(query);
}

void queries_cancel(struct queries *queries)
{
    for (;;) {
        struct list_node *node = list_pop_head(&queries->waiting);
        if (node == NULL) {
            return;
        }
        query_destroy(container_of(node, struct query, node));
    }
}

void queries_fini(struct queries *queries)
{
    ASSERT(queries->running == 0);
    while (queries->idle.len > 0) {
        store_reader_close(queries->idle.ptr[--queries->idle.len]);
    }
    while (queries->idle_restricted.len > 0) {
        store_reader_close(
            queries->idle_restricted.ptr[--queries->idle_restricted.len]);
    }
}
