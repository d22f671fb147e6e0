/* SPDX-License-Identifier: Apache-2.0 */
/* server.c – carries out the page's requests as the commands do. */
#include "client/ui/internal.h"

#include <errno.h>
#include <unistd.h>
#include <uv.h>

#include "base/json_reader.h"
#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "coordinator/coordinator.h"
#include "coordinator/http/http.h"
#include "coordinator/requests/requests.h"

#define NO_COORDINATOR  "no coordinator is running in this home"
#define RELEASE_POLL_MS 20

struct ui {
    struct ui_config config;
    struct readers *readers;
    struct readers *watcher; /* only for stamps, which belong to one connection */
    uv_mutex_t writing; /* offline writes would find the home locked by each other */
    struct http_backend backend;
    struct http_thread *http;
};

/* ---- what is unavailable ---- */

/* NULL: it is not. */
static const char *why_read_only(const struct ui *ui)
{
    const struct where *where = &ui->config.where;
    if (ui->config.is_imported) {
        return "this is a read-only copy: winnow import makes a writable one";
    }
    return where->connect == NULL && access(where->home, W_OK) != 0 && errno != ENOENT
               ? "the home is read-only"
               : NULL;
}

static bool may_write(const struct request_row *row)
{
    return row->object != VERB_ON_VISIBLE && row->action != MAY_CONNECT;
}

/* {request: reason} */
static json_t *list_unavailable(const struct ui *ui, bool has_coordinator)
{
    json_t *reasons = json_object();
    const char *read_only = why_read_only(ui);
    for (enum verb_id id = 0; id < VERB_NR; id++) {
        const struct request_row *row = verb_get(id);
        if (read_only != NULL && may_write(row)) {
            json_put_str(reasons, row->name, read_only);
        } else if (!has_coordinator && !row->is_query
                   && !coordinator_has_offline(row->name)) {
            json_put_str(reasons, row->name, NO_COORDINATOR);
        }
    }
    return reasons;
}

/* ---- the backend ---- */

static enum err_code read_identity(const struct ui *ui,
                                   struct look *look,
                                   json_t *request,
                                   struct strbuf *out,
                                   struct err *err)
{
    AUTO_JSON json_t *identity = NULL;
    enum err_code code = look_track(look, EP_WHOAMI, request, &identity, err);
    if (code == ERR_OK) {
        bool has_coordinator = look_is_held(look);
        AUTO_FREE char *home = NULL;
        json_put(identity, "unavailable", list_unavailable(ui, has_coordinator));
        if (!has_coordinator && why_read_only(ui) == NULL
            && fsx_real_path(ui->config.where.home, &home, NULL) == ERR_OK) {
            json_put_str(identity, "idle_home", home);
        }
        json_emit(identity, out, false);
    }
    return code;
}

/* EP_NR: it is not a request of MLflow's API. */
static enum endpoint_id endpoint_of(const char *verb, const json_t *args)
{
    return strcmp(verb, "track") == 0 ? endpoint_named(json_text(args, "endpoint"))
                                      : EP_NR;
}

/* Tries twice, because an idle connection may lead to a coordinator that is gone. */
static enum err_code query(
    struct ui *ui, const char *verb, json_t *args, struct strbuf *out, struct err *err)
{
    for (bool is_retry = false;; is_retry = true) {
        struct reader reader;
        enum err_code code = readers_take(ui->readers, &reader, err);
        if (code != ERR_OK) {
            return code;
        }
        code = endpoint_of(verb, args) == EP_WHOAMI
                   ? read_identity(ui, reader.look, json_object_get(args, "request"),
                                   out, err)
                   : look_text(reader.look, verb, args, out, err);
        if (readers_return(ui->readers, reader, code) || is_retry) {
            return code;
        }
        strbuf_reset(out);
    }
}

static enum err_code
change(struct ui *ui, const char *verb, json_t *args, json_t **out, struct err *err)
{
    const struct where *where = &ui->config.where;
    const char *read_only = why_read_only(ui);
    enum endpoint_id endpoint = endpoint_of(verb, args);
    if (read_only != NULL) {
        return err_set(err, ERR_DENIED, "%s", read_only);
    }
    uv_mutex_lock(&ui->writing);
    enum err_code code =
        endpoint != EP_NR
            ? where_track(where, endpoint, json_object_get(args, "request"), out, err)
            : where_call(where, verb, args, out, err);
    uv_mutex_unlock(&ui->writing);
    return code;
}

/* Unlike a coordinator, this server may have none to ask. */
static enum err_code list_waiting(struct ui *ui, struct strbuf *out, struct err *err)
{
    AUTO_JSON json_t *sweeps = NULL;
    AUTO_JSON json_t *reasons = json_object();
    if (where_call(&ui->config.where, "ls", NULL, &sweeps, err) == ERR_OK) {
        uv_mutex_lock(&ui->writing);
        ui->config.add_wait_reasons(ui->config.ctx, sweeps);
        uv_mutex_unlock(&ui->writing);
    }
    for (size_t i = 0; i < json_array_size(sweeps); i++) {
        const json_t *sweep = json_array_get(sweeps, i);
        if (json_str(sweep, "next") == NULL) {
            json_put_optional(reasons, json_text(sweep, "id"),
                              json_str(sweep, "waiting"));
        }
    }
    json_emit(reasons, out, false);
    return ERR_OK;
}

static enum err_code
call(void *ctx, const char *verb, json_t *args, struct strbuf *out, struct err *err)
{
    struct ui *ui = ctx;
    const struct request_row *row = verb_get(verb_id_of(verb));
    enum endpoint_id endpoint = endpoint_of(verb, args);
    if (row->is_query || (endpoint != EP_NR && !endpoint_get(endpoint)->writes)) {
        return query(ui, verb, args, out, err);
    }
    if (strcmp(verb, "waiting") == 0 && ui->config.add_wait_reasons != NULL) {
        return list_waiting(ui, out, err);
    }
    AUTO_JSON json_t *response = NULL;
    enum err_code code =
        may_write(row) ? change(ui, verb, args, &response, err)
                       : where_call(&ui->config.where, verb, args, &response, err);
    if (code == ERR_OK) {
        json_emit(response, out, false);
    }
    return code;
}

static enum err_code download(void *ctx, const char *hash, int fd, struct err *err)
{
    const struct ui *ui = ctx;
    AUTO_LOOK struct look *look = NULL;
    enum err_code code = look_open(&ui->config.where, &look, err);
    return code == ERR_OK ? look_receive(look, hash, fd, err) : code;
}

static char *stamp(void *ctx)
{
    const struct ui *ui = ctx;
    struct err err = {};
    struct reader reader;
    char *text = nullptr;
    if (readers_take(ui->watcher, &reader, &err) == ERR_OK) {
        (void)readers_return(ui->watcher, reader, look_stamp(reader.look, &text, &err));
    }
    return text != nullptr ? text : mem_strdup("");
}

/* ---- lifecycle ---- */

static enum err_code open_server(struct ui *ui, struct err *err)
{
    const char *chosen = ui->config.listen;
    struct http_thread_config config = { .backend = &ui->backend,
                                         .home = ui->config.where.home,
                                         .token = ui->config.token,
                                         .prefix = ui->config.prefix,
                                         .listen = chosen != NULL
                                                       ? chosen
                                                       : UI_DEFAULT_ADDRESS };
    enum err_code code = http_thread_ops.create(&config, &ui->http, err);
    if (code == ERR_EXISTS && chosen == NULL) {
        config.listen = HTTP_ANY_PORT_ADDRESS;
        code = http_thread_ops.create(&config, &ui->http, err);
    }
    return code;
}

enum err_code ui_start(const struct ui_config *config, struct ui **out, struct err *err)
{
    struct ui *ui = mem_alloc(sizeof *ui);
    ui->config = *config;
    ui->readers = readers_create(&ui->config.where);
    ui->watcher = readers_create(&ui->config.where);
    ui->backend = (struct http_backend){
        .call = call, .download = download, .stamp = stamp, .ctx = ui
    };
    int rc = uv_mutex_init(&ui->writing);
    ASSERT(rc == 0);
    /* A wrong address or an unreadable home is reported here, not on the page. */
    AUTO_JSON json_t *args = json_object();
    AUTO_STRBUF struct strbuf unused = STRBUF_INIT(JSON_BYTES_MAX);
    enum err_code code = query(ui, "events", args, &unused, err);
    code = code == ERR_OK ? open_server(ui, err) : code;
    if (code != ERR_OK) {
        ui_stop(ui);
        return code;
    }
    http_thread_ops.run(ui->http);
    *out = ui;
    return ERR_OK;
}

const char *ui_address(const struct ui *ui)
{
    return http_thread_ops.address(ui->http);
}

void ui_poll(struct ui *ui)
{
    http_thread_ops.committed(ui->http);
}

void ui_stop(struct ui *ui)
{
    if (ui->http != NULL) {
        while (!http_thread_ops.release_pages(ui->http)) {
            clock_sleep_ms(RELEASE_POLL_MS);
        }
        http_thread_ops.stop(ui->http);
        http_thread_ops.destroy(ui->http);
    }
    readers_destroy(ui->readers);
    readers_destroy(ui->watcher);
    uv_mutex_destroy(&ui->writing);
    mem_free(ui);
}
