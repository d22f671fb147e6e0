/* SPDX-License-Identifier: Apache-2.0 */
/* trial_socket.c – the socket of `winnow log`, `suggest` and `should-stop`.
 *
 * Owns: the listener, its path, connections of one request each.
 * Knows: the client section of agent/helper/protocol.h.
 * Does not know: what becomes of a point; but when it answers `ok`, the entry is in the
 * spool.
 *
 * _GNU_SOURCE for accept4. */
#define _GNU_SOURCE
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "agent/agent_internal.h"

#include "agent/helper/protocol.h"
#include "base/limits.h"
#include "base/minmax.h"
#include "base/num.h"
#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "base/sys/network_fs.h"
#include "core/entry.h"
#include "core/spec/sweep_spec.h"
#include "metrics/state/state.h"

#define CLIENTS_MAX 256
#define SOCKET_NAME "trial.sock"

/* A request taken apart; views into the received bytes. */
struct request {
    struct str field[HELPER_FIELD_NR];
    struct socket_client *client;
    int fd; /* that came with it; -1: none */
};

/* ---- requests ---------------------------------------------------------------------
 */

static bool request_split(struct str bytes, struct request *request)
{
    struct str rest = bytes;
    for (size_t i = 0; i < HELPER_FIELD_NR; i++) {
        size_t end = str_chr(rest, '\0');
        bool last = i + 1 == HELPER_FIELD_NR;
        if (last != (end == rest.len)) {
            return false;
        }
        request->field[i] = str_sub(rest, 0, end);
        rest = str_sub(rest, end + 1, rest.len);
    }
    return true;
}

static void reply_error(struct strbuf *reply, const char *what, struct str value)
{
    strbuf_addf(reply, "error: %s '%.*s'", what, (int)(MIN_OF(value.len, 100)),
                value.len > 0 ? value.ptr : "");
}

static void
log_metric(struct trial *trial, const struct request *r, struct strbuf *reply)
{
    struct agent_point point = { .time_ms = clock_wall().ms };
    struct str name = r->field[HELPER_FIELD_NAME];
    struct str step_text = r->field[HELPER_FIELD_STEP];
    int64_t step = 0;
    if (!metric_name_is_valid(name)) {
        reply_error(reply, "invalid metric name:", name);
    } else if (!metric_parse_value(r->field[HELPER_FIELD_VALUE], &point.value)) {
        reply_error(reply, "not a number:", r->field[HELPER_FIELD_VALUE]);
    } else if (step_text.len > 0 && num_parse_i64(step_text, &step) != ERR_OK) {
        reply_error(reply, "not a step:", step_text);
    } else if (!metric_names_point(trial->names, name, step_text.len > 0 ? &step : NULL,
                                   &point)) {
        strbuf_addf(reply, "error: more than %d metric names in one attempt",
                    METRIC_NAMES_LOGGED_MAX);
    } else {
        trial_record_points(trial, POINT_LOGGED, &point, 1);
        strbuf_adds(reply, "ok");
    }
}

static void log_note(struct trial *trial,
                     const struct request *r,
                     enum note_kind kind,
                     struct strbuf *reply)
{
    struct str name = r->field[HELPER_FIELD_NAME];
    struct str value = r->field[HELPER_FIELD_VALUE];
    enum entry_kind entry = kind == NOTE_TAG ? ENTRY_TAG : ENTRY_PARAM;
    if (entry_name_fault(entry, name) != NULL) {
        reply_error(reply, "not a name:", name);
    } else if (str_chars(value) > entry_limits[entry].value_max) {
        strbuf_addf(reply, "error: value longer than %zu characters",
                    entry_limits[entry].value_max);
    } else if (entry_value_fault(entry, value) != NULL) {
        strbuf_adds(reply, "error: value is not UTF-8");
    } else {
        AUTO_FREE char *name_text = mem_strndup(name.ptr, name.len);
        AUTO_FREE char *value_text = mem_strndup(value.ptr, value.len);
        struct agent_event event = { .kind = AGENT_EV_NOTE, .serial = trial->serial };
        event.as.note = (struct agent_ev_note){ kind, name_text, value_text };
        agent_feed(trial->agent, &event);
        strbuf_adds(reply, "ok");
    }
}

static void on_taken(void *ctx, uint64_t, const char *why)
{
    AUTO_STRBUF struct strbuf reply = STRBUF_INIT(HELPER_REPLY_MAX);
    strbuf_addf(&reply, "%s%s", why != NULL ? "error: " : "ok", why != NULL ? why : "");
    trial_socket_answer(ctx, strbuf_cstr(&reply));
}

/* Answered later: the file is read first. */
static void log_artifact(struct trial *trial, struct request *r, struct strbuf *reply)
{
    if (r->fd < 0) {
        strbuf_adds(reply, "error: the request contains no file");
        return;
    }
    struct taking_waiter waiter = { .taken = on_taken, .ctx = r->client };
    r->client->taking =
        artifacts_log(trial, &waiter, fsx_fd_take(&r->fd), r->field[HELPER_FIELD_NAME]);
}

static void log_state(struct trial *trial, struct str state, struct strbuf *reply)
{
    bool pruned = str_eq_c(state, "pruned");
    if (pruned || str_eq_c(state, "finished")) {
        trial->advice.logged = pruned ? END_PRUNED : END_EXITED;
        strbuf_adds(reply, "ok");
    } else {
        reply_error(reply, "unknown state", state);
    }
}

static void log_cause(char **field, struct str cause, struct strbuf *reply)
{
    mem_free(*field);
    *field = mem_strndup(cause.ptr, cause.len);
    strbuf_adds(reply, "ok");
}

static void
log_usage(struct trial *trial, const struct request *r, struct strbuf *reply)
{
    bool is_valid =
        num_parse_u64(r->field[HELPER_FIELD_NAME], &trial->delegated.user_ms) == ERR_OK
        && num_parse_u64(r->field[HELPER_FIELD_VALUE], &trial->delegated.system_ms)
               == ERR_OK
        && num_parse_u64(r->field[HELPER_FIELD_STEP], &trial->delegated.peak_bytes)
               == ERR_OK;
    strbuf_adds(reply, is_valid ? "ok" : "error: usage must be three integers");
}

static void answer_log(struct trial *trial, struct request *r, struct strbuf *reply)
{
    struct str kind = r->field[HELPER_FIELD_KIND];
    trial_speaks(trial);
    if (str_eq_c(kind, "metric")) {
        outputs_catch_up(trial); /* values that it printed before come first */
        log_metric(trial, r, reply);
    } else if (str_eq_c(kind, "param")) {
        log_note(trial, r, NOTE_PARAM, reply);
    } else if (str_eq_c(kind, "tag")) {
        log_note(trial, r, NOTE_TAG, reply);
    } else if (str_eq_c(kind, "artifact")) {
        log_artifact(trial, r, reply);
    } else if (str_eq_c(kind, "usage")) {
        log_usage(trial, r, reply);
    } else if (str_eq_c(kind, "state")) {
        log_state(trial, r->field[HELPER_FIELD_NAME], reply);
    } else if (str_eq_c(kind, "cancel")) {
        log_cause(&trial->restart, r->field[HELPER_FIELD_NAME], reply);
    } else if (str_eq_c(kind, "failure")) {
        log_cause(&trial->failure, r->field[HELPER_FIELD_NAME], reply);
    } else {
        reply_error(reply, "cannot log a", kind);
    }
}

/* In each attempt's log, and to the agent's owner once for each revision. */
static void warn_of_value(struct trial *trial, const char *warning)
{
    trial_log_note(trial, warning);
    if (!trial->sweep->suggest_warned) {
        trial->sweep->suggest_warned = true;
        agent_tell(trial->agent, AGENT_NOTICE_TRIALS, warning);
    }
}

static void
answer_suggest(struct trial *trial, const struct request *r, struct strbuf *reply)
{
    AUTO_FREE char *name = mem_printf("%.*s", STR_ARG(r->field[HELPER_FIELD_NAME]));
    AUTO_FREE char *spec = mem_printf("%.*s", STR_ARG(r->field[HELPER_FIELD_VALUE]));
    AUTO_FREE char *fixed = mem_printf("%.*s", STR_ARG(r->field[HELPER_FIELD_STEP]));
    bool as_json = str_eq_c(r->field[HELPER_FIELD_KIND], "json");
    const struct suggest_trial asker = { .spec = trial->sweep->spec,
                                         .x = trial->start.x,
                                         .number = trial->key.trial,
                                         .samplers = trial->agent->samplers,
                                         .taken = &trial->taken };
    const struct suggest_param param = { name, spec, fixed[0] != '\0' ? fixed : NULL };
    struct suggested_value value;
    struct err err = {};
    if (suggest_value(&asker, &param, &value, &err) != ERR_OK) {
        struct agent_event event = { .kind = AGENT_EV_NOTE, .serial = trial->serial };
        event.as.note =
            (struct agent_ev_note){ NOTE_TAG, "winnow.suggest_error", err.msg };
        agent_feed(trial->agent, &event);
        strbuf_addf(reply, "error: %s", err.msg);
        return;
    }
    trial_speaks(trial);
    if (value.note != NULL) {
        struct agent_event event = { .kind = AGENT_EV_NOTE, .serial = trial->serial };
        event.as.note = (struct agent_ev_note){ NOTE_TAKEN, name, value.note };
        agent_feed(trial->agent, &event);
    }
    if (value.warning != NULL) {
        warn_of_value(trial, value.warning);
    }
    strbuf_addf(reply, HELPER_REPLY_VALUE "%s", as_json ? value.json : value.text);
    suggested_value_fini(&value);
}

static const char *should_stop_reply(struct trial *trial)
{
    bool advised = agent_core_advises_stop(trial->agent->core, trial->serial);
    trial->stopping |= trial->stop != NULL;
    trial->told = trial->stopping;
    trial_advice_answered(&trial->advice, advised);
    return trial->stopping || advised ? "stop" : "go";
}

/* Sends the points so far, and waits for the pruner's decision about them. */
static void
answer_should_stop(struct trial *trial, struct request *r, struct strbuf *reply)
{
    struct agent *agent = trial->agent;
    struct agent_event flush = { .kind = AGENT_EV_POINTS,
                                 .serial = trial->serial,
                                 .as.points.flush = true };
    if (sweep_spec_stops(trial->sweep->spec)) {
        trial_speaks(trial);
        outputs_catch_up(trial);
        agent_feed(agent, &flush);
        uint64_t seq = agent_core_reported(agent->core, trial->serial);
        if (agent_core_awaits_decision(agent->core, trial->serial, seq)) {
            r->client->serial = trial->serial;
            r->client->seq = seq;
            r->client->since = clock_mono();
            return;
        }
    }
    strbuf_adds(reply, should_stop_reply(trial));
}

/* Leaves the reply empty when it comes later. */
static void answer(struct agent *agent, struct request *r, struct strbuf *reply)
{
    AUTO_FREE char *name =
        mem_printf("%.*s-%.*s", STR_ARG(r->field[HELPER_FIELD_RUN_ID]),
                   STR_ARG(r->field[HELPER_FIELD_ATTEMPT]));
    struct trial *trial = map_str_get(&agent->by_name, str_from(name));
    if (trial == NULL) {
        strbuf_adds(reply, "error: this attempt is not running on this agent");
    } else if (str_eq_c(r->field[HELPER_FIELD_VERB], "should-stop")) {
        answer_should_stop(trial, r, reply);
    } else if (str_eq_c(r->field[HELPER_FIELD_VERB], "suggest")) {
        answer_suggest(trial, r, reply);
    } else if (str_eq_c(r->field[HELPER_FIELD_VERB], "log")) {
        answer_log(trial, r, reply);
    } else {
        reply_error(reply, "unknown verb", r->field[HELPER_FIELD_VERB]);
    }
}

/* ---- connections ------------------------------------------------------------------
 */

static void client_close(struct socket_client *client)
{
    if (client->taking != NULL) {
        artifacts_let_go(client->taking);
    }
    poller_remove(client->agent->poller, &client->source);
    list_remove(&client->agent->clients, &client->node);
    mem_free(client);
}

/* One message, with the descriptor that came along in *fd, or -1 there. */
/* NOLINTNEXTLINE(readability-non-const-parameter): it is written to */
static ssize_t receive(int from, char *bytes, int *fd)
{
    union {
        struct cmsghdr head;
        char bytes[CMSG_SPACE(sizeof(int))];
    } control;
    struct iovec part = { .iov_base = bytes, .iov_len = HELPER_REQUEST_MAX };
    struct msghdr message = { .msg_iov = &part,
                              .msg_iovlen = 1,
                              .msg_control = control.bytes,
                              .msg_controllen = sizeof control.bytes };
    ssize_t n = recvmsg(from, &message, MSG_DONTWAIT | MSG_TRUNC | MSG_CMSG_CLOEXEC);
    const struct cmsghdr *rights = n > 0 ? CMSG_FIRSTHDR(&message) : NULL;
    *fd = -1;
    if (rights != NULL && rights->cmsg_level == SOL_SOCKET
        && rights->cmsg_type == SCM_RIGHTS
        && rights->cmsg_len == CMSG_LEN(sizeof(int))) {
        memcpy(fd, CMSG_DATA(rights), sizeof *fd);
    }
    return n;
}

void trial_socket_answer(struct socket_client *client, const char *reply)
{
    client->taking = NULL;
    IGNORE_ERR(
        send(client->source.fd, reply, strlen(reply), MSG_NOSIGNAL | MSG_DONTWAIT),
        "a client that left does not wait for it");
    client_close(client);
}

void trial_socket_poll(struct agent *agent)
{
    struct list_node *next = list_first(&agent->clients);
    while (next != NULL) {
        struct socket_client *client = container_of(next, struct socket_client, node);
        next = list_next(&agent->clients, next);
        bool waits =
            client->serial == 0
            || (agent_core_awaits_decision(agent->core, client->serial, client->seq)
                && mono_diff_ms(clock_mono(), client->since) < AGENT_ALONE_MS);
        if (!waits) {
            struct trial *trial = map_u64_get(&agent->trials, client->serial);
            trial_socket_answer(client,
                                trial != NULL ? should_stop_reply(trial) : "stop");
        }
    }
}

static bool client_waits(const struct socket_client *client)
{
    return client->taking != NULL || client->serial != 0;
}

static void on_client(struct poll_source *source)
{
    struct socket_client *client = container_of(source, struct socket_client, source);
    struct agent *agent = client->agent;
    struct request r = { .client = client };
    ssize_t n = receive(source->fd, agent->io_buf, &r.fd);
    if (n < 0 && (errno == EAGAIN || errno == EINTR)) {
        return;
    }
    AUTO_STRBUF struct strbuf reply = STRBUF_INIT(HELPER_REPLY_MAX);
    if (n <= 0 || client_waits(client)) { /* it left, or says more than it may */
        client_close(client);
        fsx_fd_cleanup(&r.fd);
        return;
    }
    /* Reading the trial's output uses the same buffer. */
    AUTO_FREE char *request =
        (size_t)n <= HELPER_REQUEST_MAX ? mem_dup(agent->io_buf, (size_t)n) : NULL;
    if (request == NULL) {
        strbuf_addf(&reply, "error: request larger than %u bytes", HELPER_REQUEST_MAX);
    } else if (!request_split(str_from_n(request, (size_t)n), &r)) {
        strbuf_adds(&reply, "error: malformed request");
    } else {
        answer(agent, &r, &reply);
    }
    fsx_fd_cleanup(&r.fd);
    if (!client_waits(client)) {
        trial_socket_answer(client, strbuf_cstr(&reply));
    }
}

static void on_listener(struct poll_source *source)
{
    struct agent *agent = container_of(source, struct agent, listener);
    int fd = accept4(source->fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
    if (fd < 0) {
        return;
    }
    if (agent->clients.len >= CLIENTS_MAX) {
        close(fd);
        return;
    }
    struct socket_client *client = mem_alloc(sizeof *client);
    client->agent = agent;
    client->source = (struct poll_source){ .fd = fd, .fn = on_client };
    list_add_tail(&agent->clients, &client->node);
    if (poller_add(agent->poller, &client->source, NULL) != ERR_OK) {
        client_close(client);
        return;
    }
    on_client(&client->source); /* most requests are there already */
}

/* ---- life -------------------------------------------------------------------------
 */

static enum err_code path_in_temp_dir(struct agent *agent, struct err *err)
{
    const char *runtime = getenv("XDG_RUNTIME_DIR"); // NOLINT(concurrency-mt-unsafe)
    bool usable = runtime != NULL && runtime[0] == '/' && strlen(runtime) < 60
                  && fsx_is_dir(runtime);
    char *dir = mem_printf("%s/winnow-XXXXXX", usable ? runtime : "/tmp");
    if (mkdtemp(dir) == NULL) {
        enum err_code code =
            err_set_errno(err, errno, "cannot create directory '%s'", dir);
        mem_free(dir);
        return code;
    }
    agent->socket_dir = dir;
    agent->socket_path = fsx_path_join(dir, SOCKET_NAME);
    return ERR_OK;
}

static enum err_code listener_open(struct agent *agent, struct err *err)
{
    enum err_code code = ERR_OK;
    struct sockaddr_un address = { .sun_family = AF_UNIX };
    memcpy(address.sun_path, agent->socket_path, strlen(agent->socket_path));
    /* The work-dir is locked, so a socket of that name is a dead one's. */
    unlink(agent->socket_path);
    int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0) {
        return err_set_errno(err, errno, "cannot create a socket");
    }
    agent->listener = (struct poll_source){ .fd = fd, .fn = on_listener };
    if (bind(fd, (const struct sockaddr *)&address, sizeof address) != 0
        || chmod(agent->socket_path, 0600) != 0 || listen(fd, 128) != 0) {
        code = err_set_errno(err, errno, "cannot listen on '%s'", agent->socket_path);
    } else {
        code = poller_add(agent->poller, &agent->listener, err);
    }
    if (code != ERR_OK) {
        close(fd);
        agent->listener.fd = -1;
    }
    return code;
}

/* A socket's path has little room, and many shared file systems have no sockets. */
enum err_code trial_socket_open(struct agent *agent, struct err *err)
{
    struct sockaddr_un address;
    list_init(&agent->clients);
    agent->socket_path = fsx_path_join(agent->work_dir, SOCKET_NAME);
    if (strlen(agent->socket_path) < sizeof address.sun_path
        && network_fs_of(agent->work_dir) == NULL
        && listener_open(agent, NULL) == ERR_OK) {
        return ERR_OK;
    }
    mem_free(mem_take(&agent->socket_path));
    enum err_code code = path_in_temp_dir(agent, err);
    return code == ERR_OK ? listener_open(agent, err) : code;
}

enum err_code trial_socket_renew(struct agent *agent, struct err *err)
{
    const char *dir = agent->socket_dir;
    struct stat status;
    if (agent->listener.fd >= 0 && fsx_exists(agent->socket_path)) {
        return ERR_OK;
    }
    if (dir != NULL && mkdir(dir, 0700) != 0
        && (lstat(dir, &status) != 0 || status.st_uid != geteuid())) {
        return err_set(err, ERR_DENIED, "cannot recreate directory '%s'", dir);
    }
    if (agent->listener.fd >= 0) {
        poller_remove(agent->poller, &agent->listener);
    }
    return listener_open(agent, err);
}

void trial_socket_close(struct agent *agent)
{
    while (agent->clients.head.next != NULL && !list_is_empty(&agent->clients)) {
        client_close(
            container_of(list_first(&agent->clients), struct socket_client, node));
    }
    if (agent->listener.fd >= 0) {
        poller_remove(agent->poller, &agent->listener);
        unlink(agent->socket_path);
    }
    if (agent->socket_dir != NULL) {
        IGNORE_ERR(fsx_remove_tree(agent->socket_dir, NULL), "it is temporary");
    }
    mem_free(agent->socket_path);
    mem_free(agent->socket_dir);
    agent->socket_path = NULL;
    agent->socket_dir = NULL;
}
