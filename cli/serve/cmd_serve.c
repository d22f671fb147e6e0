/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_serve.c – `winnow serve MODEL`: one address that answers for a model.
 *
 *   begin: address, lab, front, keeper ─► announce ─► Ctrl-C: drain
 *        ─► keeper (with the front) ─► service ─► lab
 *
 * Owns that order. Does not know questions, versions or sweeps. */
#include "cli/io/cmd.h"

#include <signal.h>
#include <string.h>

#include <uv.h>

#include "base/assert.h"
#include "base/mem.h"
#include "base/shell_word.h"
#include "base/sys/fsx.h"
#include "cli/end_signals.h"
#include "cli/io/http_token.h"
#include "cli/io/output.h"
#include "cli/io/where_options.h"
#include "cli/project_source.h"
#include "coordinator/local_cluster/cluster_thread.h"
#include "serving/front.h"
#include "serving/server/example.h"
#include "serving/server/keeper.h"
#include "serving/server/service.h"

#define LISTEN_DEFAULT "127.0.0.1:5001"
#define REPLICAS_MAX   1024u
/* An example that a terminal can show; of a longer one its file is named. */
#define EXAMPLE_SHOWN_MAX 600u

struct serve {
    const struct opts *opts;
    struct where where;
    uint32_t replicas;
    int64_t time_limit_ms;
    char *token;   /* asked of clients; NULL: none */
    char *scratch; /* the front's folder */
    uv_loop_t loop;
    struct end_signals signals;
    struct lab *lab;
    struct service *service;
    struct front *front;
    struct keeper *keeper;
    bool announced;
    bool ending;
    int status;
};

/* ---- the end --------------------------------------------------------------------- */

static void on_service_closed(void *ctx)
{
    struct serve *serve = ctx;
    end_signals_close(&serve->signals);
}

static void on_keeper_closed(void *ctx)
{
    struct serve *serve = ctx;
    service_close(serve->service, on_service_closed, serve);
}

static void on_drained(void *ctx)
{
    struct serve *serve = ctx;
    service_start(serve->service, NULL, NULL);
    keeper_close(serve->keeper, on_keeper_closed, serve);
}

static void serve_end(struct serve *serve, int status)
{
    if (!serve->ending) {
        serve->ending = true;
        serve->status = status;
        service_drain(serve->service, on_drained, serve);
    }
}

static void on_signal(void *ctx, enum end_level level)
{
    struct serve *serve = ctx;
    UNUSED(level);
    if (serve->ending) {
        service_hurry(serve->service);
        return;
    }
    if (!opt_given(serve->opts, OPT_QUIET)) {
        output_say(
            "open requests are answered, then it ends; Ctrl-C again ends it now");
    }
    serve_end(serve, 0);
}

/* ---- what is said ---------------------------------------------------------------- */

/* A line that can be pasted, with the model's own example. */
static void
add_curl(const struct serve *serve, const struct kept *kept, struct strbuf *out)
{
    strbuf_addf(out, "  curl http://%s/invocations ", service_address(serve->service));
    if (serve->token != NULL) {
        strbuf_adds(out, "-H \"Authorization: Bearer $(cat ");
        shell_word_add(serve->opts->values[OPT_HTTP_TOKEN_FILE], " ", out);
        strbuf_adds(out, ")\" ");
    }
    strbuf_adds(out, "-H 'Content-Type: application/json' -d ");
    AUTO_FREE char *body = kept->example != NULL
                               ? mem_strdup(kept->example)
                               : example_make(kept->folder.model.signature);
    if (kept->example != NULL && strlen(body) > EXAMPLE_SHOWN_MAX) {
        mem_free(body);
        body = mem_printf("@%s/%s", kept->folder.path, kept->folder.model.example);
    }
    shell_word_add(body, " ", out);
    strbuf_addc(out, '\n');
}

static void announce(const struct serve *serve, const struct kept *kept, size_t workers)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    const char *page = lab_http(serve->lab);
    if (page != NULL && !opt_given(serve->opts, OPT_QUIET)) {
        output_say("watch it at http://%s/#/models", page);
    }
    strbuf_addf(&out, "%s answers at http://%s with %zu worker%s\n", kept->label,
                service_address(serve->service), workers, workers == 1 ? "" : "s");
    add_curl(serve, kept, &out);
    IGNORE_ERR(output_flush(&out) != 0, "it serves all the same");
}

static void on_used(void *ctx, const struct kept *kept, size_t workers)
{
    struct serve *serve = ctx;
    if (!serve->announced) {
        serve->announced = true;
        announce(serve, kept, workers);
    } else if (!opt_given(serve->opts, OPT_QUIET)) {
        output_say("%s answers from now on", kept->label);
    }
}

static void on_failed(void *ctx, const struct err *err)
{
    struct serve *serve = ctx;
    if (!serve->ending) {
        serve_end(serve, output_fail(err));
    }
}

/* ---- what the front says --------------------------------------------------------- */

static void
on_answered(void *ctx, uint64_t question, enum err_code code, struct str text)
{
    struct serve *serve = ctx;
    service_answered(serve->service, question, code, text);
}

static void on_ready(void *ctx, uint32_t model, size_t workers)
{
    struct serve *serve = ctx;
    keeper_ready(serve->keeper, model, workers);
}

static void on_trouble(void *ctx, uint32_t model, const char *why)
{
    struct serve *serve = ctx;
    keeper_trouble(serve->keeper, model, why);
}

static void on_idle(void *ctx, uint32_t model)
{
    struct serve *serve = ctx;
    keeper_idle(serve->keeper, model);
}

/* ---- the beginning --------------------------------------------------------------- */

static enum err_code read_options(struct serve *serve, struct err *err)
{
    struct opt_reader r = { .opts = serve->opts, .err = err };
    serve->replicas = 1;
    opt_u32(&r, OPT_REPLICAS, 1, &serve->replicas);
    opt_duration_ms(&r, OPT_TIMEOUT, &serve->time_limit_ms);
    if (r.code == ERR_OK && serve->replicas > REPLICAS_MAX) {
        return err_set(err, ERR_USAGE, "--replicas: at most %u", REPLICAS_MAX);
    }
    return r.code == ERR_OK ? http_token_read(serve->opts, &serve->token, err) : r.code;
}

static enum err_code open_front(struct serve *serve, struct err *err)
{
    bool is_remote = lab_is_remote(serve->lab);
    enum err_code code = project_make_scratch(&serve->scratch, err);
    const struct front_config config = {
        .loop = &serve->loop,
        .listen = is_remote ? "tcp://*:*" : "tcp://127.0.0.1:*",
        .address = serve->opts->values[OPT_ADDRESS],
        .dir = serve->scratch,
        .time_limit_ms = serve->time_limit_ms,
        .cb = { .answered = on_answered,
                .model_ready = on_ready,
                .model_trouble = on_trouble,
                .model_idle = on_idle },
        .ctx = serve,
    };
    return code == ERR_OK ? front_create(&config, &serve->front, err) : code;
}

static void start_keeper(struct serve *serve)
{
    const struct keeper_config config = {
        .loop = &serve->loop,
        .where = &serve->where,
        .text = serve->opts->args[0],
        .replicas = serve->replicas,
        .env = serve->opts->values[OPT_ENV],
        .is_remote = lab_is_remote(serve->lab),
        .cb = { .used = on_used, .failed = on_failed },
        .ctx = serve,
    };
    serve->keeper = keeper_create(&config);
    keeper_start(serve->keeper, serve->front);
    service_start(serve->service, serve->keeper, serve->front);
}

/* The address first: when it is taken, nothing has begun. While a version takes over,
 * there are twice as many workers. */
static enum err_code serve_open(struct serve *serve, struct err *err)
{
    const struct opts *opts = serve->opts;
    const char *listen =
        opt_given(opts, OPT_HTTP) ? opts->values[OPT_HTTP] : LISTEN_DEFAULT;
    enum err_code code =
        service_create(&serve->loop, listen, serve->token, &serve->service, err);
    if (code == ERR_OK) {
        struct opts cluster = *opts;
        cluster.values[OPT_HTTP] = NULL; /* it is the prediction address */
        code = lab_open(&cluster, &serve->where, 2 * serve->replicas, &serve->lab, err);
    }
    if (code == ERR_OK) {
        code = open_front(serve, err);
    }
    if (code == ERR_OK) {
        start_keeper(serve);
    }
    return code;
}

static void serve_fini(struct serve *serve)
{
    lab_close(serve->lab);
    if (serve->scratch != NULL) {
        IGNORE_ERR(fsx_remove_tree(serve->scratch, NULL), "the system removes it");
    }
    mem_free(serve->scratch);
    mem_free(serve->token);
}

int cmd_serve(const struct opts *opts)
{
    struct serve serve = { .opts = opts };
    struct err err = { 0 };
    where_resolve(opts, &serve.where);
    if (read_options(&serve, &err) != ERR_OK) {
        return output_fail(&err);
    }
    int rc = uv_loop_init(&serve.loop);
    ASSERT(rc == 0);
    IGNORE_ERR(signal(SIGPIPE, SIG_IGN) == SIG_ERR, "cannot fail");
    end_signals_init(&serve.signals, &serve.loop, true, on_signal, &serve);
    if (serve_open(&serve, &err) != ERR_OK) {
        serve.status = output_fail(&err);
        if (serve.service != NULL) {
            on_keeper_closed(&serve);
        } else {
            on_service_closed(&serve);
        }
    }
    int open = uv_run(&serve.loop, UV_RUN_DEFAULT);
    ASSERT(open == 0);
    int closed = uv_loop_close(&serve.loop);
    ASSERT(closed == 0);
    serve_fini(&serve);
    return serve.status;
}
