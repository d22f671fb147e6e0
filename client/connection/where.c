/* SPDX-License-Identifier: Apache-2.0 */
/* where.c – finds the place a verb is about and asks it.
 * Knows the store's reader, the client, and
 * what can be done with a home that nobody holds. Does not know what the questions
 * mean. */
#include "client/connection/where.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/json_reader.h"
#include "base/mem.h"
#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "base/sys/user.h"
#include "client/connection/client.h"
#include "client/connection/connection.h"
#include "client/connection/launch_file.h"
#include "coordinator/coordinator.h"
#include "coordinator/files/artifact_files.h"
#include "coordinator/files/files.h"
#include "coordinator/requests/requests.h"
#include "package/blob.h"
#include "store/access/access.h"
#include "store/home_files.h"
#include "store/reserve.h"
#include "store/s3/s3.h"
#include "store/shared_home.h"
#include "store/store.h"

/* As what a coordinator answers at most. */
#define ANSWER_BYTES_MAX ((size_t)256 * 1024 * 1024)

/* A coordinator that is slower than this to accept a connection is passed over, and its
 * shared home is read directly. */
#define LOOK_CONNECT_MS 3000
/* A copy of a shared or older home is checked for being outdated this often, unless
 * this process may have changed the home. Copying gets at most a fifth of the time. */
#define LOOK_REFRESH_MS           1000
#define LOOK_REFRESH_PAUSE_FACTOR 4
/* A home is locked without responding while its coordinator starts or exits. */
#define LOCKED_MS      5000
#define LOCKED_POLL_MS 50

struct look {
    bool is_shared;         /* opened by a shared home, whose coordinator may move */
    struct mono opened;     /* when the reader or client was */
    struct mono next_check; /* whether the reader is outdated */
    uint64_t activity;      /* client_activity at the last check */
    const char *home;       /* borrowed */
    bool keeps_spelling;    /* see look_keep_spelling */
    struct store_reader *reader; /* of a home */
    struct client *client;       /* of a coordinator */
    struct client *holder; /* of who holds the home, for files in its bucket … */
    struct bucket_source source;                  /* … else that itself */
    void (*on_received)(void *ctx, size_t bytes); /* NULL: nobody */
    void *ctx;
};

/* A new home would run the directory's sweeps a second time. */
static enum err_code check_old_home(const struct where *where, struct err *err)
{
    AUTO_FREE char *old = default_home_old(where->home);
    return old == nullptr
               ? ERR_OK
               : err_set(err, ERR_STATE,
                         "winnow 0.1.0 left this directory's sweeps on this machine's "
                         "disk: run winnow move-home, which moves them here from '%s'",
                         old);
}

enum err_code where_prepare_home(const struct where *where, struct err *err)
{
    enum err_code code = check_old_home(where, err);
    return code == ERR_OK ? home_check_owner(where->home, err) : code;
}

/* ERR_DENIED where another user's home does not let us at its file `name`. */
static enum err_code
home_lets(const struct where *where, const char *name, int how, struct err *err)
{
    struct stat home;
    AUTO_FREE char *path = fsx_path_join(where->home, name);
    if (access(path, how) == 0 || errno != EACCES || stat(where->home, &home) != 0) {
        return ERR_OK;
    }
    AUTO_FREE char *owner = user_name(home.st_uid);
    (void)err_set(err, ERR_DENIED,
                  "the home '%s' belongs to user %s: ask for a key (winnow keygen "
                  "NAME), then use --connect and --key",
                  where->home, owner);
    return owner_explain(where->home, HOME_NAMES, ERR_DENIED, err);
}

enum err_code where_check_home(const struct where *where, struct err *err)
{
    if (where->connect != NULL) {
        return ERR_OK;
    }
    AUTO_FREE char *db = fsx_path_join(where->home, "store.db");
    enum err_code code = home_lets(where, "store.db", R_OK, err);
    if (code != ERR_OK || fsx_exists(db) || home_is_shared(where->home)) {
        return code;
    }
    if (check_old_home(where, err) != ERR_OK) {
        return ERR_STATE;
    }
    return err_set(err, ERR_NOTFOUND,
                   "no winnow home at '%s': pass --home or --connect, or start a sweep "
                   "here with winnow run",
                   where->home);
}

enum err_code
where_open_client(const struct where *where, struct client **out, struct err *err)
{
    struct client_config config = {
        .endpoint = where->connect,
        .home = where->home,
        .key_file = where->connect != NULL ? where->key : NULL,
    };
    enum err_code code = where->connect == NULL
                             ? home_lets(where, "winnow.sock", R_OK | W_OK, err)
                             : ERR_OK;
    return code == ERR_OK ? client_open(&config, out, err) : code;
}

/* The coordinator's working copy if it is on this machine, else the coordinator, else
 * the journal, which has everything that was acknowledged. */
static enum err_code open_shared(struct look *look, struct err *err)
{
    AUTO_HOLDER struct holder holder;
    struct client_config config = { .home = look->home, .connect_ms = LOOK_CONNECT_MS };
    enum err_code code = home_holder(look->home, &holder, err);
    look->is_shared = true;
    if (code == ERR_OK
        && (holder.state == HOLDER_NONE || holder.work_dir != NULL
            || client_open(&config, &look->client, NULL) != ERR_OK)) {
        code = store_reader_open(look->home, &look->reader, err);
    }
    return code;
}

static enum err_code open_home(struct look *look, struct err *err)
{
    struct mono begun = clock_mono();
    enum err_code code = home_is_shared(look->home)
                             ? open_shared(look, err)
                             : store_reader_open(look->home, &look->reader, err);
    int64_t pause_ms = LOOK_REFRESH_PAUSE_FACTOR * mono_diff_ms(clock_mono(), begun);
    look->next_check = mono_add_ms(clock_mono(), LOOK_REFRESH_MS + pause_ms);
    look->activity = client_activity();
    return code;
}

/* After an error the look is as it was. */
static enum err_code reopen_home(struct look *look, struct err *err)
{
    struct look fresh = { .home = look->home };
    enum err_code code = open_home(&fresh, err);
    if (code == ERR_OK) {
        store_reader_close(look->reader);
        client_close(look->client);
        client_close(mem_take(&look->holder));
        look->reader = fresh.reader;
        look->client = fresh.client;
        look->is_shared = fresh.is_shared;
        look->opened = clock_mono();
        look->next_check = fresh.next_check;
        look->activity = fresh.activity;
    }
    return code;
}

static bool is_outdated(struct look *look)
{
    if (look->reader == NULL
        || (look->activity == client_activity()
            && mono_before(clock_mono(), look->next_check))) {
        return false;
    }
    look->next_check = mono_add_ms(clock_mono(), LOOK_REFRESH_MS);
    look->activity = client_activity();
    return store_reader_is_outdated(look->reader);
}

enum err_code look_open(const struct where *where, struct look **out, struct err *err)
{
    struct look *look = mem_alloc(sizeof *look);
    look->home = where->home;
    look->opened = clock_mono();
    look->source.home = where->home;
    enum err_code code = ERR_OK;
    if (where->connect != NULL) {
        code = where_open_client(where, &look->client, err);
    } else {
        code = where_check_home(where, err);
        code = code == ERR_OK ? open_home(look, err) : code;
    }
    if (code != ERR_OK) {
        look_close(look);
        return code;
    }
    *out = look;
    return ERR_OK;
}

enum err_code look_home_id(struct look *look, char **out, struct err *err)
{
    AUTO_JSON json_t *answer = NULL;
    const char *id = NULL;
    if (look->client == NULL) {
        return store_reader_home_id(look->reader, out, err);
    }
    if (client_request(look->client, "ping", NULL, &answer, err) != ERR_OK
        || json_get_str(answer, "home_id", "", &id, err) != ERR_OK) {
        return err->code;
    }
    *out = mem_strdup(id);
    return ERR_OK;
}

enum err_code look_stamp(struct look *look, char **out, struct err *err)
{
    AUTO_JSON json_t *response = nullptr;
    int64_t version = 0;
    enum err_code code = is_outdated(look) ? reopen_home(look, err) : ERR_OK;
    if (code == ERR_OK && look->client != nullptr) {
        code = client_request(look->client, "ping", nullptr, &response, err);
        version = json_int(response, "commits");
    } else if (code == ERR_OK) {
        code = store_reader_data_version(look->reader, &version, err);
    }
    if (code == ERR_OK) {
        *out = mem_printf("%lld %lld %d", (long long)look->opened.ns,
                          (long long)version, look_is_held(look));
    }
    return code;
}

void look_keep_spelling(struct look *look)
{
    look->keeps_spelling = true;
}

static enum err_code send_query(struct look *look,
                                const char *verb,
                                const json_t *args,
                                json_t **out,
                                struct err *err)
{
    return look->client != NULL ? client_request(look->client, verb, args, out, err)
                                : store_query(look->reader, verb, args, out, err);
}

static enum err_code query_once(struct look *look,
                                const char *verb,
                                const json_t *args,
                                json_t **out,
                                struct err *err)
{
    if (!look->keeps_spelling || args == NULL) {
        return send_query(look, verb, args, out, err);
    }
    AUTO_JSON json_t *extended = json_deep_copy(args);
    json_put_bool(extended, "as_typed", true);
    return send_query(look, verb, extended, out, err);
}

enum err_code look_query(struct look *look,
                         const char *verb,
                         const json_t *args,
                         json_t **out,
                         struct err *err)
{
    enum err_code code = is_outdated(look) ? reopen_home(look, err) : ERR_OK;
    code = code == ERR_OK ? query_once(look, verb, args, out, err) : code;
    if (look->is_shared && look->client != NULL
        && (code == ERR_CLOSED || code == ERR_TIMEOUT)) {
        code = reopen_home(look, err);
        code = code == ERR_OK ? query_once(look, verb, args, out, err) : code;
    }
    return code;
}

enum err_code look_ask(struct look *look,
                       const char *verb,
                       const char *arg,
                       const char *value,
                       json_t **out,
                       struct err *err)
{
    AUTO_JSON json_t *args = json_object_with(arg, value);
    return look_query(look, verb, args, out, err);
}

/* ---- the tracking interface ---- */

/* Our own answers may be longer than documents from outside, so not json_parse. */
static enum err_code answer_parse(struct str text, json_t **out, struct err *err)
{
    json_t *answer = json_loadb(text.ptr, text.len, JSON_DECODE_ANY, NULL);
    if (answer == NULL) {
        return err_set(err, ERR_INTERNAL, "the response is not valid JSON");
    }
    *out = answer;
    return ERR_OK;
}

static json_t *track_args(enum endpoint_id id, json_t *request)
{
    json_t *args = json_object_with("endpoint", endpoint_get(id)->name);
    json_put(args, "request", json_incref(request));
    return args;
}

enum err_code look_text(struct look *look,
                        const char *verb,
                        json_t *args,
                        struct strbuf *out,
                        struct err *err)
{
    struct track_op *op = NULL;
    enum err_code code = is_outdated(look) ? reopen_home(look, err) : ERR_OK;
    if (code != ERR_OK) {
        return code;
    }
    if (look->client != NULL) {
        return client_request_bytes(look->client, verb, args, out, err);
    }
    if (verb_get(verb_id_of(verb))->is_query) {
        const struct store_text text = { .out = out };
        store_reader_keep(look->reader);
        return store_query_text(look->reader, verb, args, &text, err);
    }
    code = track_op_parse(args, &op, err);
    if (code == ERR_OK) {
        op->who = store_owner();
        code = store_read(look->reader, op, out, err);
    }
    track_op_destroy(op);
    return code;
}

enum err_code look_track(struct look *look,
                         enum endpoint_id id,
                         json_t *request,
                         json_t **out,
                         struct err *err)
{
    AUTO_JSON json_t *args = track_args(id, request);
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(ANSWER_BYTES_MAX);
    enum err_code code = look_text(look, "track", args, &text, err);
    return code == ERR_OK ? answer_parse(strbuf_str(&text), out, err) : code;
}

char *where_user(void)
{
    return user_name(getuid());
}

enum err_code where_track(const struct where *where,
                          enum endpoint_id id,
                          json_t *request,
                          json_t **out,
                          struct err *err)
{
    AUTO_JSON json_t *args = track_args(id, request);
    AUTO_FREE char *user = where_user();
    json_put_str(args, "user", user);
    return where_call(where, "track", args, out, err);
}

/* ---- files ---- */

/* From the home's bucket: whoever holds the home has keys for it, which this process
 * may not have. */
static enum err_code read_from_s3(struct look *look,
                                  const struct artifact_piece *piece,
                                  const json_t *args,
                                  struct strbuf *out,
                                  struct err *err)
{
    const struct where where = { .home = look->home };
    if (look->holder == NULL && look->source.bucket == NULL
        && store_reader_is_held(look->reader)
        && where_open_client(&where, &look->holder, NULL) != ERR_OK) {
        look->holder = NULL;
    }
    return look->holder != NULL
               ? client_request_bytes(look->holder, ARTIFACT_READ_VERB, args, out, err)
               : s3_read(&look->source, piece, out, err);
}

/* Appends up to ARTIFACT_READ_MAX bytes from offset on; none: it ends there. */
static enum err_code read_piece(struct look *look,
                                const char *hash,
                                uint64_t offset,
                                struct strbuf *out,
                                struct err *err)
{
    AUTO_JSON json_t *args = json_object_with("hash", hash);
    json_put_i64(args, "offset", (int64_t)offset);
    if (look->client != NULL) {
        return client_request_bytes(look->client, ARTIFACT_READ_VERB, args, out, err);
    }
    struct artifact_piece piece;
    enum err_code code = artifact_piece_parse(args, &piece, err);
    code = code == ERR_OK ? artifact_read(look->home, &piece, out, err) : code;
    return code == ERR_NOTFOUND ? read_from_s3(look, &piece, args, out, err)
                                : owner_explain(look->home, HOME_NAMES, code, err);
}

void look_on_received(struct look *look, void (*fn)(void *ctx, size_t bytes), void *ctx)
{
    look->on_received = fn;
    look->ctx = ctx;
}

enum err_code look_receive(struct look *look, const char *hash, int fd, struct err *err)
{
    if (hash[0] == '\0') {
        return err_set(err, ERR_NOTFOUND, "the file has not been stored yet");
    }
    AUTO_STRBUF struct strbuf piece = STRBUF_INIT(ARTIFACT_READ_MAX);
    struct blob_sum *sum = blob_sum_create();
    struct blob_hash found;
    uint64_t at = 0;
    enum err_code code = ERR_OK;
    do {
        strbuf_reset(&piece);
        code = read_piece(look, hash, at, &piece, err);
        if (code == ERR_OK && piece.len > 0) {
            code = fsx_write_all(fd, piece.ptr, piece.len, err);
            blob_sum_add(sum, piece.ptr, piece.len);
            at += piece.len;
        }
        if (look->on_received != NULL) {
            look->on_received(look->ctx, piece.len);
        }
    } while (code == ERR_OK && piece.len > 0);
    blob_sum_end(sum, &found);
    blob_sum_destroy(sum);
    return code == ERR_OK && strcmp(found.hex, hash) != 0
               ? err_set(err, ERR_CORRUPT,
                         "the stored file is damaged: it does not match its hash")
               : code;
}

enum err_code look_download(
    struct look *look, const char *hash, const char *path, mode_t mode, struct err *err)
{
    AUTO_FD int fd =
        open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, mode);
    if (fd < 0) {
        return err_set_errno(err, errno, "cannot write '%s'", path);
    }
    enum err_code code = look_receive(look, hash, fd, err);
    if (code != ERR_OK) {
        unlink(path);
    }
    return code;
}

bool look_is_held(const struct look *look)
{
    return look->client != NULL || store_reader_is_held(look->reader);
}

void look_close(struct look *look)
{
    if (look == NULL) {
        return;
    }
    if (look->reader != NULL) {
        store_reader_close(look->reader);
    }
    client_close(look->client);
    client_close(look->holder);
    bucket_close(look->source.bucket);
    mem_free(look);
}

void look_cleanup(struct look **look)
{
    look_close(*look);
}

enum err_code where_request(const struct where *where,
                            const char *verb,
                            const json_t *args,
                            json_t **out,
                            struct err *err)
{
    struct client *client = NULL;
    enum err_code code = where_open_client(where, &client, err);
    if (code == ERR_OK) {
        code = client_request(client, verb, args, out, err);
    }
    client_close(client);
    return code;
}

static enum err_code dispatch_once(const struct where *where,
                                   const char *verb,
                                   const json_t *args,
                                   bool *held_out,
                                   json_t **out,
                                   struct err *err)
{
    enum err_code code = where_check_home(where, err);
    if (code != ERR_OK) {
        return code;
    }
    struct client *client = NULL;
    struct err why = {};
    code = where_open_client(where, &client, &why);
    bool is_absent = code == ERR_CLOSED;
    if (code == ERR_OK) {
        code = client_request(client, verb, args, out, &why);
        while (code == ERR_TIMEOUT && verb_get(verb_id_of(verb))->is_slow) {
            code = client_keep_waiting(client, out, &why);
        }
        is_absent = code == ERR_CLOSED && client_was_missed(client);
    }
    client_close(client);
    /* Only reads are repeated: a write without a response may have been carried out. */
    if (verb_get(verb_id_of(verb))->object == VERB_ON_VISIBLE) {
        is_absent =
            code == ERR_CLOSED || (code == ERR_TIMEOUT && home_is_shared(where->home));
    }
    bool is_offline = is_absent && where->connect == NULL;
    if (held_out != NULL) {
        *held_out = !is_offline;
    }
    if (is_offline && coordinator_has_offline(verb)) {
        return coordinator_offline(where->home, verb, args, out, err);
    }
    if (code == ERR_TIMEOUT && where->connect == NULL
        && reserve_is_in_use(where->home)) {
        return err_set(
            err, ERR_FULL,
            "the request waits in the coordinator of '%s', because " FULL_CAUSE
            "; " FULL_REMEDY,
            where->home);
    }
    return code == ERR_OK ? code : err_set(err, code, "%s", why.msg);
}

/* To the coordinator, or else to the offline handler. */
static enum err_code dispatch(const struct where *where,
                              const char *verb,
                              const json_t *args,
                              bool *held_out,
                              json_t **out,
                              struct err *err)
{
    struct mono deadline = mono_add_ms(clock_mono(), LOCKED_MS);
    enum err_code code = dispatch_once(where, verb, args, held_out, out, err);
    while (code == ERR_LOCKED && mono_before(clock_mono(), deadline)) {
        clock_sleep_ms(LOCKED_POLL_MS);
        code = dispatch_once(where, verb, args, held_out, out, err);
    }
    return code;
}

enum err_code where_call(const struct where *where,
                         const char *verb,
                         const json_t *args,
                         json_t **out,
                         struct err *err)
{
    AUTO_JSON json_t *unused = NULL;
    AUTO_LOOK struct look *look = NULL;
    out = out != NULL ? out : &unused;
    if (!verb_get(verb_id_of(verb))->is_query) {
        return dispatch(where, verb, args, NULL, out, err);
    }
    enum err_code code = look_open(where, &look, err);
    return code == ERR_OK ? look_query(look, verb, args, out, err) : code;
}

enum err_code where_ask(const struct where *where,
                        const char *verb,
                        const char *arg,
                        const char *value,
                        json_t **out,
                        struct err *err)
{
    AUTO_JSON json_t *args = json_object_with(arg, value);
    return where_call(where, verb, args, out, err);
}

json_t *where_submit_args(const struct ev_submit *submit)
{
    json_t *args = json_object();
    json_put_optional(args, "text", submit->text);
    json_put_optional(args, "source", submit->source);
    json_put_optional(args, "mlproject", submit->mlproject);
    json_put_optional(args, "directory", submit->directory);
    json_put_optional(args, "imports", submit->imports);
    json_put_optional(args, "imports_error", submit->imports_error);
    json_put_optional(args, "cell", submit->cell);
    json_put_bool(args, "new", submit->force_new);
    if (submit->only_relabels) {
        json_put_bool(args, "only_relabel", true);
    }
    if (submit->reserve) {
        json_put_bool(args, "reserve", true);
    }
    if (submit->edits) {
        json_put_bool(args, "edit", true);
    }
    if (submit->continues) {
        json_put_bool(args, "continue", true);
    }
    if (submit->command_optional) {
        json_put_bool(args, "study", true);
    }
    origin_write(&submit->origin, args);
    return args;
}

/* For the commands that continue the sweep once its workers have exited. */
static enum err_code
store_place(const struct where *where, const json_t *sweep, struct err *err)
{
    if (held_sweeps_place(where->held) != NULL) {
        return launch_store(where->home, held_sweeps_place(where->held), sweep, err);
    }
    AUTO_JSON json_t *service = where_service(where, json_text(sweep, "id"));
    AUTO_FREE char *here = NULL;
    if (service != NULL && !json_flag(service, "on_demand")
        && !json_flag(service, "has_command")
        && fsx_real_path(".", &here, NULL) == ERR_OK) {
        const struct launch place = { .directory = here, .is_submitted = true };
        IGNORE_ERR(launch_store(where->home, &place, sweep, NULL),
                   "other users can neither write to the home nor run those commands");
    }
    return ERR_OK;
}

enum err_code where_submit(const struct where *where,
                           const struct ev_submit *submit,
                           json_t **out,
                           struct err *err)
{
    AUTO_JSON json_t *args = where_submit_args(submit);
    AUTO_JSON json_t *response = NULL;
    json_put_optional(args, "holder", held_sweeps_holder(where->held));
    enum err_code code = where_request(where, "submit", args, &response, err);
    if (code == ERR_OK && where->held != NULL) {
        held_sweeps_add(where->held, json_text(response, "id"));
    }
    if (code == ERR_OK && where->connect == NULL && !submit->command_optional) {
        code = store_place(where, response, err);
    }
    if (code == ERR_OK && out != NULL) {
        *out = mem_take(&response);
    }
    return code;
}

json_t *where_service(const struct where *where, const char *sweep)
{
    AUTO_JSON json_t *args = json_object();
    json_t *response = NULL;
    json_put_optional(args, "sweep", sweep);
    enum err_code code = where_request(where, "guest", args, &response, NULL);
    return code == ERR_OK ? response : code == ERR_CLOSED ? NULL : json_object();
}

bool where_needs_workers(const struct where *where, const char *sweep)
{
    if (where->connect != NULL) {
        return false;
    }
    AUTO_JSON json_t *service = where_service(where, sweep);
    /* A team's coordinator runs everything on the agents that it was given. */
    return service == NULL
           || (json_flag(service, "needs_agent")
               && (json_flag(service, "on_demand") || !json_flag(service, "users")));
}

enum err_code
where_explain_not_found(const struct where *where, const char *ref, struct err *err)
{
    AUTO_JSON json_t *found = NULL;
    if (where_ask(where, "subject", "sweep", ref, &found, NULL) != ERR_OK
        || strcmp(json_text(found, "kind"), "sweep") == 0) {
        return ERR_NOTFOUND;
    }
    return err_set(
        err, ERR_NOTFOUND,
        "'%s' is %s, not a sweep: winnow can analyse its runs, but not control "
        "them",
        ref,
        strcmp(json_text(found, "kind"), "run") == 0 ? "a logged run"
                                                     : "an experiment");
}

enum err_code where_steer(const struct where *where,
                          const struct ev_steer *steer,
                          bool *held_out,
                          json_t **out,
                          struct err *err)
{
    AUTO_JSON json_t *args = steer_args_write(steer);
    enum err_code code =
        dispatch(where, steer_request_name(steer->verb), args, held_out, out, err);
    if (code == ERR_OK && held_out != NULL && *held_out) {
        *held_out = !where_needs_workers(where, steer->sweep);
    }
    /* An edit may replace the sweep with one that runs in the same place. */
    AUTO_LAUNCH struct launch place = { .json = NULL };
    if (code == ERR_OK && steer->verb == STEER_EDIT && where->connect == NULL
        && strcmp(json_text(*out, "id"), steer->sweep) != 0
        && launch_read_sweep(where->home, steer->sweep, &place)) {
        place.sweep_id = place.halted = NULL;
        return launch_store(where->home, &place, *out, err);
    }
    return code == ERR_NOTFOUND ? where_explain_not_found(where, steer->sweep, err)
                                : code;
}

enum err_code where_explain(const struct where *where,
                            const char *sweep,
                            const uint32_t *trial,
                            json_t **out,
                            struct err *err)
{
    AUTO_JSON json_t *args = json_object_with("sweep", sweep);
    if (trial != NULL) {
        json_put_i64(args, "trial", *trial);
    }
    return where_call(where, "explain", args, out, err);
}
