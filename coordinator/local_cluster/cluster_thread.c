/* SPDX-License-Identifier: Apache-2.0 */
/* cluster_thread.c – finds who runs trials, or does it itself.
 *
 *   caller's thread   lab_open: asks who holds the place ─ nobody ─► starts the thread
 *   the lab's        coordinator and agent on one loop, until `ending` is sent
 *
 * Owns that thread. The rest of the program asks its coordinator as it asks any other,
 * through where.h. Does not know what for. */
#include "coordinator/local_cluster/cluster_thread.h"

#include <string.h>

#include <uv.h>

#include "base/assert.h"
#include "base/json.h"
#include "base/mem.h"
#include "base/sys/fsx.h"
#include "base/sys/log.h"
#include "cli/io/output.h"
#include "cli/io/where_options.h"
#include "coordinator/local_cluster/local_cluster.h"
#include "proto/transport.h"

struct lab {
    bool is_remote;
    bool has_thread;
    uv_thread_t thread;
    /* What the thread needs, and what it says of its beginning. */
    char *home;
    char *cache_dir;
    const char *web;
    uint64_t cache_bytes_max;
    struct offer offer;
    uv_sem_t begun;
    enum err_code code;
    struct err err;
    char *http; /* address of its page; NULL: none */
    /* Of the thread alone, but for `ending`. */
    uv_loop_t loop;
    uv_async_t ending;
    struct coordinator *coordinator;
    struct agent *agent;
    bool agent_closing;
};

/* ---- on its thread --------------------------------------------------------------- */

static void on_coordinator_closed(void *ctx)
{
    struct lab *lab = ctx;
    uv_close((uv_handle_t *)&lab->ending, NULL);
}

static void on_agent_closed(void *ctx)
{
    struct lab *lab = ctx;
    coordinator_close(lab->coordinator, on_coordinator_closed, lab);
}

static void agent_close_once(struct lab *lab)
{
    if (!lab->agent_closing) {
        lab->agent_closing = true;
        agent_close(lab->agent, on_agent_closed, lab);
    }
}

/* Nothing starts any more, and what runs is ended and told of. */
static void on_ending(uv_async_t *async)
{
    struct lab *lab = async->data;
    if (!lab->agent_closing) {
        coordinator_shutdown(lab->coordinator, true);
        agent_shutdown(lab->agent, AGENT_SHUTDOWN_NOW);
    }
}

static void on_fatal(void *ctx, const struct err *err)
{
    output_say("%s", err->msg);
    agent_close_once(ctx);
}

static void on_notice(void *ctx, enum agent_notice notice, const char *text)
{
    switch (notice) {
    case AGENT_NOTICE_READY:
    case AGENT_NOTICE_DISCONNECTED:
    case AGENT_NOTICE_NR:
        break;
    case AGENT_NOTICE_REFUSED:
    case AGENT_NOTICE_TROUBLE:
        output_say("agent: %s", text);
        break;
    case AGENT_NOTICE_TRIALS:
        output_say("%s", text);
        break;
    case AGENT_NOTICE_EXITED:
        agent_close_once(ctx);
        break;
    }
}

static enum err_code begin(struct lab *lab, struct err *err)
{
    struct coordinator_config config =
        in_process_coordinator(&lab->loop, lab->home, lab->web);
    config.cb.on_fatal = on_fatal;
    config.ctx = lab;
    enum err_code code = coordinator_create(&config, &lab->coordinator, err);
    if (code != ERR_OK) {
        on_coordinator_closed(lab);
        return code;
    }
    const struct in_process_agent wish = {
        .loop = &lab->loop,
        .home = lab->home,
        .offer = &lab->offer,
        .cache_dir = lab->cache_dir,
        .cache_bytes_max = lab->cache_bytes_max,
        .notice = on_notice,
        .ctx = lab,
    };
    code = in_process_agent(&wish, &lab->agent, err);
    if (code != ERR_OK) {
        on_agent_closed(lab);
        return code;
    }
    in_process_join(lab->coordinator, lab->agent);
    const char *http = coordinator_http_address(lab->coordinator);
    lab->http = http != NULL ? mem_strdup(http) : NULL;
    return ERR_OK;
}

static void thread_main(void *arg)
{
    struct lab *lab = arg;
    lab->code = begin(lab, &lab->err);
    uv_sem_post(&lab->begun);
    int open = uv_run(&lab->loop, UV_RUN_DEFAULT);
    ASSERT(open == 0);
}

/* ---- on the caller's ------------------------------------------------------------- */

static enum err_code start_thread(struct lab *lab, struct err *err)
{
    log_set_level(LOG_LEVEL_WARN); /* the agent's own lines too */
    int rc = uv_loop_init(&lab->loop);
    ASSERT(rc == 0);
    rc = uv_async_init(&lab->loop, &lab->ending, on_ending);
    ASSERT(rc == 0);
    lab->ending.data = lab;
    rc = uv_sem_init(&lab->begun, 0);
    ASSERT(rc == 0);
    rc = uv_thread_create(&lab->thread, thread_main, lab);
    ASSERT(rc == 0);
    lab->has_thread = true;
    uv_sem_wait(&lab->begun);
    if (lab->code != ERR_OK) {
        *err = lab->err;
    }
    return lab->code;
}

static enum err_code make_here(const struct opts *opts,
                               const struct where *where,
                               uint32_t slots,
                               struct lab *lab,
                               struct err *err)
{
    if (offer_read(opts, &lab->offer, err) != ERR_OK
        || where_cache(opts, &lab->cache_dir, &lab->cache_bytes_max, err) != ERR_OK
        || where_prepare_home(where, err) != ERR_OK
        || fsx_mkdirs(where->home, 0700, err) != ERR_OK
        || fsx_real_path(where->home, &lab->home, err) != ERR_OK) {
        return err->code;
    }
    lab->web = opts->values[opt_given(opts, OPT_WEB) ? OPT_WEB : OPT_HTTP];
    if (lab->offer.slots == 0) {
        lab->offer.slots = slots;
    }
    return start_thread(lab, err);
}

/* Its agents come over TCP from wherever that can be reached. */
static bool is_remote(const struct where *where, const json_t *ping)
{
    const char *listen = json_string_value(json_object_get(ping, "listen"));
    return (where->connect != NULL && !transport_endpoint_is_local(where->connect))
           || (listen != NULL && !transport_endpoint_is_local(listen));
}

enum err_code lab_open(const struct opts *opts,
                       const struct where *where,
                       uint32_t slots,
                       struct lab **out,
                       struct err *err)
{
    AUTO_JSON json_t *ping = NULL;
    struct lab *lab = mem_alloc(sizeof *lab);
    enum err_code code = where_request(where, "ping", NULL, &ping, err);
    if (code == ERR_OK) {
        lab->is_remote = is_remote(where, ping);
    } else if (code == ERR_CLOSED && where->connect == NULL) {
        code = make_here(opts, where, slots, lab, err);
    }
    if (code != ERR_OK) {
        lab_close(lab);
        return code;
    }
    *out = lab;
    return ERR_OK;
}

bool lab_is_remote(const struct lab *lab)
{
    return lab->is_remote;
}

const char *lab_http(const struct lab *lab)
{
    return lab->http;
}

void lab_close(struct lab *lab)
{
    if (lab == NULL) {
        return;
    }
    if (lab->has_thread) {
        if (lab->code == ERR_OK) {
            uv_async_send(&lab->ending);
        }
        uv_thread_join(&lab->thread);
        uv_sem_destroy(&lab->begun);
        int rc = uv_loop_close(&lab->loop);
        ASSERT(rc == 0);
    }
    mem_free(lab->home);
    mem_free(lab->cache_dir);
    mem_free(lab->http);
    mem_free(lab);
}
