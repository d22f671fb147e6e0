/* SPDX-License-Identifier: Apache-2.0 */
/* attachment.c – connects to the home's coordinator, starts one if there is none, and
 * does the same again if it disappears. coordinator/requests/hold.c is the other side.
 *
 * Commands that start one at the same moment compete for the home's lock, and the
 * losers connect to the winner. */
#include "client/launch/attachment.h"

#include <signal.h>
#include <stdatomic.h>
#include <sys/wait.h>
#include <uv.h>

#include "base/json_reader.h"
#include "base/minmax.h"
#include "base/sys/clock.h"
#include "base/sys/environ.h"
#include "base/sys/fsx.h"
#include "base/sys/log.h"
#include "base/sys/shell_state.h"
#include "client/connection/client.h"
#include "client/launch/launch.h"
#include "client/ui/ui.h"
#include "coordinator/peers/peers.h"
#include "store/home_files.h"
#include "store/reserve.h"
#include "store/shared_home.h"

#define RETRY_MS_MIN 2
#define RETRY_MS_MAX 100
/* A home is locked without responding while a coordinator starts or exits, during an
 * import, and for up to a lease after its coordinator's machine has failed. */
#define LOCKED_NOTE_MS 5000
#define LOCKED_MS_MAX  120000
#define REMIND_MS      60000
/* Coordinators of this command that crash before it gives up. */
#define CRASHES_MAX 3

struct attachment {
    struct attachment_config config;
    struct attachment_state state;
    uv_mutex_t mutex; /* guards changes of `client` against attachment_interrupt */
    struct client *client;
    struct anchor *home; /* the directory; from the first connection on, its store */
    json_t *response;    /* to `attach` */
    pid_t child;         /* the last coordinator that it started; 0: none is left */
    bool has_tried;      /* to start one */
    unsigned crashes;
    struct ui *page; /* NULL: the command does not serve one itself */
    atomic_bool is_cancelled;
};

struct attachment *attachment_create(const struct attachment_config *config)
{
    struct attachment *self = mem_alloc(sizeof *self);
    int rc = uv_mutex_init(&self->mutex);
    ASSERT(rc == 0);
    self->config = *config;
    self->home = anchor_create("home", config->home, ".", NULL);
    clock_entropy(&self->state.command, sizeof self->state.command);
    self->state.command =
        self->state.command >> 16 | 1; /* positive, and exact in JSON */
    return self;
}

static void set_client(struct attachment *self, struct client *client)
{
    uv_mutex_lock(&self->mutex);
    struct client *before = self->client;
    self->client = client;
    uv_mutex_unlock(&self->mutex);
    self->state.address = client != NULL ? client_address(client) : NULL;
    client_close(before);
}

void attachment_interrupt(struct attachment *self)
{
    uv_mutex_lock(&self->mutex);
    if (self->client != NULL) {
        client_interrupt(self->client);
    }
    uv_mutex_unlock(&self->mutex);
}

void attachment_cancel(struct attachment *self)
{
    self->is_cancelled = true;
    attachment_interrupt(self);
}

struct attachment_state attachment_state(const struct attachment *self)
{
    return self->state;
}

void attachment_print_warnings(const json_t *response, warn_fn *warn)
{
    const json_t *lines = json_object_get(response, "warnings");
    const json_t *texts = json_object_get(response, "warning_texts");
    for (size_t i = 0; i < json_array_size(lines); i++) {
        const json_t *text = json_array_get(texts, i);
        if (json_string_length(text) > 0) {
            warn("%s", json_string_value(text));
        } else {
            log_warn(json_string_value(json_array_get(lines, i)), "%s", "");
        }
    }
}

void attachment_report_disk(struct attachment *self, bool is_full)
{
    if (is_full && !self->state.is_disk_full) {
        self->config.warn("no new trials start in the home '%s', because " FULL_CAUSE
                          "; to continue, " FULL_REMEDY,
                          self->config.home);
    } else if (!is_full && self->state.is_disk_full) {
        self->config.warn("the disk has free space again; continuing");
    }
    self->state.is_disk_full = is_full;
}

/* ---- connecting ---- */

/* Jobs run this program, and read address and key from the access file. */
static void put_pool(const struct attachment_config *config,
                     const struct access_share *share,
                     json_t *args)
{
    AUTO_FREE char *winnow = NULL;
    AUTO_FREE char *programs = pool_programs();
    IGNORE_ERR(fsx_real_path("/proc/self/exe", &winnow, NULL), "then jobs fail");
    json_put_optional(args, "programs", programs);
    json_put_optional(args, "winnow", winnow);
    if (config->has_pool) {
        AUTO_FREE char *access = access_own_file(share);
        AUTO_FREE char *listen = access_listen(share);
        json_put_str(args, "key", share->key_path);
        json_put_str(args, "access", access);
        json_put_str(args, "listen", text_or(config->listen, listen));
        json_put_bool(args, "any_port", config->listen == NULL);
        json_put_optional(args, "job_lines", config->job_lines);
    }
}

static enum err_code send_attach(struct attachment *self,
                                 struct client *client,
                                 const char *http,
                                 uint64_t quota,
                                 struct err *err)
{
    const struct attachment_config *config = &self->config;
    AUTO_STRBUF struct strbuf shell = STRBUF_INIT(MESSAGE_BYTES_MAX);
    AUTO_JSON json_t *args = json_object_with("do", "attach");
    AUTO_FREE char *key = NULL;
    if (config->has_pool && access_key(config->home, &key, err) != ERR_OK) {
        return err->code;
    }
    const struct access_share share = { config->home, ".", key, .is_command = true };
    json_put_i64(args, "command", (int64_t)self->state.command);
    json_put_optional(args, "http", http);
    if (quota > 0) {
        json_put_i64(args, "quota", (int64_t)quota);
    }
    put_pool(config, &share, args);
    shell_state_capture(&shell);
    json_cleanup(&self->response);
    self->response = NULL;
    enum err_code code = client_send_piece(client, "hold", args, strbuf_str(&shell),
                                           &self->response, err);
    return code == ERR_OK && config->has_pool
               ? access_write(&share, json_text(self->response, "connect"), false, err)
               : code;
}

static bool is_transient(enum err_code code)
{
    return code == ERR_CLOSED || code == ERR_TIMEOUT || code == ERR_LOCKED;
}

/* The address of a coordinator's page is useless on another machine, so the command
 * serves one itself, and keeps it when the coordinator moves. */
static enum err_code open_page(struct attachment *self, struct err *err)
{
    const struct attachment_config *config = &self->config;
    const struct ui_config ui = { .where.home = config->home, .listen = config->http };
    if (self->page != NULL || !self->state.is_remote || config->is_detached
        || strcmp(text_or(config->http, ""), "none") == 0) {
        return ERR_OK;
    }
    enum err_code code = ui_start(&ui, &self->page, err);
    if (code == ERR_OK && self->state.connections > 0) {
        config->warn("the web page is now at http://%s/", ui_address(self->page));
    }
    /* Only the coordinator can authenticate users at a public address. */
    return code == ERR_DENIED ? ERR_OK : code;
}

/* Takes the client. */
static enum err_code
attach(struct attachment *self, struct client *client, struct err *err)
{
    struct attachment_state *state = &self->state;
    uint64_t quota = self->config.options.artifact_quota_bytes;
    state->is_remote = client_address(client)->socket_name == NULL;
    enum err_code code = open_page(self, err);
    const char *http = self->page != NULL ? "none" : self->config.http;
    code = code == ERR_OK ? send_attach(self, client, http, quota, err) : code;
    if (code == ERR_EXISTS
        && state->connections > 0) { /* the page's port is taken now */
        self->config.warn("%s; continuing without the web page", err->msg);
        code = send_attach(self, client, "none", quota, err);
    }
    if (code != ERR_OK) {
        if (is_transient(code)) {
            client_close(client);
        } else {
            set_client(self, client); /* for attachment_close */
        }
        return code;
    }
    set_client(self, client);
    if (state->connections == 0) {
        anchor_destroy(self->home);
        self->home = home_anchor(self->config.home);
    }
    state->connections++;
    state->has_started =
        self->child != 0 && self->child == json_int(self->response, "pid");
    state->is_on_demand = json_flag(self->response, "on_demand");
    state->has_shared_pools = json_flag(self->response, "shared_pools");
    state->http =
        self->page != NULL ? ui_address(self->page) : json_str(self->response, "http");
    state->interrupted = json_object_get(self->response, "interrupted");
    return ERR_OK;
}

static bool is_locked(const char *home)
{
    AUTO_FREE char *lock = fsx_path_join(home, "lock");
    return home_is_shared(home) ? home_is_held(home) : fsx_is_locked(lock);
}

/* SIGKILL does not count as a crash: it is deliberate, whereas a crash would recur. */
static void note_exit(struct attachment *self, int options)
{
    int status = 0;
    if (self->child == 0 || waitpid(self->child, &status, options) == 0) {
        return;
    }
    self->child = 0;
    self->crashes += WIFSIGNALED(status) ? WTERMSIG(status) != SIGKILL : status != 0;
    coordinator_process_print_errors(self->config.home);
}

static enum err_code start_coordinator(struct attachment *self, struct err *err)
{
    const char *home = self->config.home;
    /* Start a coordinator at least once, since only it can report why locking fails. */
    if (self->has_tried && is_locked(home)) {
        return err_set(err, ERR_LOCKED,
                       "a process that does not respond holds the home '%s'", home);
    }
    self->has_tried = true;
    note_exit(self, WNOHANG);
    if (self->crashes >= CRASHES_MAX) {
        return err_set(
            err, ERR_IO,
            "the coordinator failed %d times; run the same command again to resume",
            CRASHES_MAX);
    }
    return coordinator_process_start(&self->config, &self->is_cancelled, &self->child,
                                     err);
}

static enum err_code try_connect(struct attachment *self, struct err *err)
{
    const struct where where = { .home = self->config.home };
    struct client *client = NULL;
    enum err_code code = where_open_client(&where, &client, err);
    if (code == ERR_CLOSED) {
        code = start_coordinator(self, err);
        code = code == ERR_OK ? where_open_client(&where, &client, err) : code;
    }
    return code == ERR_OK ? attach(self, client, err) : code;
}

enum err_code attachment_connect(struct attachment *self, struct err *err)
{
    struct mono begun = clock_mono();
    int64_t note_ms = LOCKED_NOTE_MS;
    int64_t pause_ms = RETRY_MS_MIN;
    while (anchor_check(self->home, err) == ERR_OK) {
        if (self->client != NULL) {
            return ERR_OK;
        }
        if (self->is_cancelled) {
            return err_set(err, ERR_STATE, "interrupted");
        }
        enum err_code code = try_connect(self, err);
        int64_t waited_ms = mono_diff_ms(clock_mono(), begun);
        if (!is_transient(code)) {
            return owner_explain(self->config.home, HOME_NAMES, code, err);
        }
        if (self->state.connections == 0 && waited_ms > LOCKED_MS_MAX) {
            return err_set(err, ERR_LOCKED, "%s", err->msg);
        }
        if (waited_ms >= note_ms) {
            self->config.warn("%s; trying again", err->msg);
            note_ms = waited_ms + REMIND_MS;
        }
        clock_sleep_ms(pause_ms);
        pause_ms = MIN_OF(2 * pause_ms, RETRY_MS_MAX);
    }
    return err->code;
}

/* ---- requests ---- */

/* Closing the connection would end the hold, so a slow coordinator keeps it. */
static bool is_still_coordinator(const struct attachment *self)
{
    struct control_address now;
    bool is_same = control_find(self->config.home, &now, NULL) == ERR_OK && !now.expired
                   && now.socket_name != NULL && self->state.address != NULL
                   && strcmp(now.endpoint, self->state.address->endpoint) == 0;
    control_address_fini(&now);
    return is_same;
}

enum err_code attachment_send(struct attachment *self,
                              const char *verb,
                              const json_t *args,
                              struct str data,
                              json_t **out,
                              struct err *err)
{
    if (attachment_connect(self, err) != ERR_OK) {
        return err->code;
    }
    enum err_code code = client_send_piece(self->client, verb, args, data, out, err);
    if (self->page != NULL) {
        ui_poll(self->page); /* commands poll several times a second */
    }
    while (code == ERR_TIMEOUT && is_still_coordinator(self)) {
        if (reserve_is_in_use(self->config.home)) {
            attachment_report_disk(self, true);
        }
        code = client_keep_waiting(self->client, out, err);
    }
    if (code == ERR_CLOSED || code == ERR_TIMEOUT) {
        set_client(self, NULL);
        code = err_set(err, ERR_CLOSED, "%s", err->msg);
    }
    return code != ERR_OK && anchor_check(self->home, err) != ERR_OK ? err->code : code;
}

enum err_code attachment_request(struct attachment *self,
                                 const char *verb,
                                 const json_t *args,
                                 json_t **out,
                                 struct err *err)
{
    enum err_code code = ERR_CLOSED;
    while (code == ERR_CLOSED || (code == ERR_AGAIN && !self->is_cancelled)) {
        code = attachment_send(self, verb, args, STR_LIT(""), out, err);
    }
    return code;
}

/* ---- leaving ---- */

/* The batch system would kill a coordinator that stays, and others would have to wait
 * for its lease to expire. */
static bool is_in_batch_job(void)
{
    return environ_nonempty("SLURM_JOB_ID") != NULL
           || environ_nonempty("PBS_JOBID") != NULL
           || environ_nonempty("LSB_JOBID") != NULL
           || environ_nonempty("SGE_TASK_ID") != NULL
           || environ_nonempty("_CONDOR_JOB_AD") != NULL;
}

enum err_code
attachment_send_last(struct attachment *self, const json_t *args, json_t **out)
{
    if (self->client == NULL) {
        return ERR_CLOSED;
    }
    /* An interruption may be left over from the last wait. */
    enum err_code code = client_request(self->client, "hold", args, out, NULL);
    return code == ERR_AGAIN ? client_keep_waiting(self->client, out, NULL) : code;
}

/* Returns whether the coordinator is exiting. */
static bool release(struct attachment *self)
{
    AUTO_JSON json_t *args = json_object_with("do", "release");
    AUTO_JSON json_t *response = NULL;
    json_put_bool(args, "yield", self->state.has_started && is_in_batch_job());
    enum err_code code = attachment_send_last(self, args, &response);
    attachment_print_warnings(response, self->config.warn);
    return code == ERR_OK ? json_flag(response, "last")
                          : code != ERR_TIMEOUT && self->state.is_on_demand;
}

static void await_exit(struct attachment *self)
{
    const struct where where = { .home = self->config.home };
    struct mono deadline = mono_add_ms(clock_mono(), LOCKED_MS_MAX);
    if (self->child != 0 && (self->state.has_started || self->state.connections == 0)) {
        note_exit(self, 0);
        return;
    }
    while (is_locked(where.home) && mono_before(clock_mono(), deadline)) {
        if (where_request(&where, "ping", NULL, NULL, NULL) == ERR_OK) {
            return; /* that is the next one */
        }
        clock_sleep_ms(RETRY_MS_MIN);
    }
    coordinator_process_print_errors(where.home);
}

bool attachment_close(struct attachment *self)
{
    if (self == NULL) {
        return false;
    }
    if (self->page != NULL) {
        ui_stop(
            self->page); /* first, because the coordinator waits for its connections */
    }
    bool is_last = self->client != NULL && release(self);
    set_client(self, NULL);
    if (is_last) {
        await_exit(self);
    }
    /* Otherwise it stays, so that the rest of the command does not create the home. */
    if (anchor_check(self->home, NULL) == ERR_OK) {
        anchor_destroy(self->home);
    }
    uv_mutex_destroy(&self->mutex);
    json_decref(self->response);
    mem_free(self);
    return is_last;
}
