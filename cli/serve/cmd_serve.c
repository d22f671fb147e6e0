/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_serve.c – `winnow serve MODEL`: runs a model server until it is interrupted. */

#include <signal.h>
#include <stdlib.h>

#include <uv.h>

#include "base/shell_word.h"
#include "base/sys/environ.h"
#include "cli/cli.h"
#include "cli/io/option_readers.h"
#include "cli/io/output.h"
#include "cli/offer.h"
#include "cli/serve/internal.h"
#include "serving/server/server.h"

#define LISTEN_DEFAULT "127.0.0.1:5001"
#define TOKEN_VARIABLE "WINNOW_SERVE_TOKEN"
#define REPLICAS_MAX   1024u
/* A longer example is shown as the name of its file. */
#define EXAMPLE_SHOWN_MAX 600u

struct serve {
    const struct opts *opts;
    struct where where;
    char *token; /* required of clients; NULL: none */
    uv_loop_t loop;
    struct end_signals signals;
    struct cluster cluster;
    struct model_server *server;
    struct recorder_config watch;
    struct recorder *recorder; /* NULL: without --watch */
    uint32_t replicas;
    bool announced;
    bool ending;
    int status;
};

/* A line that can be pasted, with the model's own example. */
static void add_curl(const struct serve *serve,
                     const struct served_version *served,
                     struct strbuf *out)
{
    strbuf_addf(out, "  curl %s://%s/invocations ", tls_options_scheme(serve->opts),
                model_server_address(serve->server));
    if (serve->token != NULL && !opt_given(serve->opts, OPT_HTTP_TOKEN_FILE)) {
        strbuf_adds(out, "-H \"Authorization: Bearer $" TOKEN_VARIABLE "\" ");
    } else if (serve->token != NULL) {
        strbuf_adds(out, "-H \"Authorization: Bearer $(cat ");
        shell_word_add(serve->opts->values[OPT_HTTP_TOKEN_FILE], " ", out);
        strbuf_adds(out, ")\" ");
    }
    strbuf_adds(out, "-H 'Content-Type: application/json' -d ");
    AUTO_FREE char *body = served->example != NULL
                               ? mem_strdup(served->example)
                               : example_make(served->folder.model.signature);
    if (served->example != NULL && strlen(body) > EXAMPLE_SHOWN_MAX) {
        mem_free(body);
        body = mem_printf("@%s/%s", served->folder.path, served->folder.model.example);
    }
    shell_word_add(body, " ", out);
    strbuf_addc(out, '\n');
}

static void
announce(const struct serve *serve, const struct served_version *served, size_t workers)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    const char *page = serve->cluster.page;
    if (page != NULL && !opt_given(serve->opts, OPT_QUIET)) {
        output_say("watch it at http://%s/#/models", page);
    }
    strbuf_addf(&out, "serving %s at %s://%s with %zu worker%s", served->label,
                tls_options_scheme(serve->opts), model_server_address(serve->server),
                workers, workers == 1 ? "" : "s");
    if (workers < serve->replicas) {
        strbuf_addf(&out, " so far, of %u", (unsigned)serve->replicas);
    }
    strbuf_addc(&out, '\n');
    add_curl(serve, served, &out);
    IGNORE_ERR(output_flush(&out) != 0, "it serves all the same");
}

static void on_used(void *ctx,
                    const struct served_version *served,
                    size_t workers,
                    const char *runtime)
{
    struct serve *serve = ctx;
    if (runtime[0] != '\0' && !opt_given(serve->opts, OPT_QUIET)) {
        output_say("runtime: %s", runtime);
    }
    if (!serve->announced) {
        serve->announced = true;
        announce(serve, served, workers);
    } else if (!opt_given(serve->opts, OPT_QUIET)) {
        output_say("now serving %s", served->label);
    }
}

static void serve_end(struct serve *serve, int status)
{
    serve->ending = true;
    serve->status = status;
    model_server_close(serve->server);
}

static void on_failed(void *ctx, const struct err *err)
{
    struct serve *serve = ctx;
    if (!serve->ending) {
        serve_end(serve, output_fail(err));
    }
}

static void on_signal(void *ctx, enum end_level)
{
    struct serve *serve = ctx;
    if (!serve->ending && !opt_given(serve->opts, OPT_QUIET)) {
        output_say("finishing open requests before exiting; press Ctrl-C again to exit "
                   "immediately");
    }
    serve_end(serve, serve->status);
}

static void on_closed(void *ctx)
{
    struct serve *serve = ctx;
    if (serve->recorder != NULL) {
        recorder_close(serve->recorder);
    }
    end_signals_close_for_exit(&serve->signals);
}

/* The variable is unset, so that the model's process does not inherit it. */
static enum err_code read_token(struct serve *serve, struct err *err)
{
    const char *variable = environ_or(TOKEN_VARIABLE, NULL);
    struct str token = str_trim(str_from(variable));
    if (variable != NULL && !opt_given(serve->opts, OPT_HTTP_TOKEN_FILE)) {
        if (token.len == 0) {
            return err_set(err, ERR_USAGE,
                           TOKEN_VARIABLE " is empty: set it to a token, or unset it");
        }
        serve->token = mem_strndup(token.ptr, token.len);
    }
    (void)unsetenv(TOKEN_VARIABLE); /* NOLINT(concurrency-mt-unsafe): no threads yet */
    return http_token_read(serve->opts, &serve->token, err);
}

static enum err_code read_watch(struct serve *serve, struct err *err)
{
    struct opt_reader r = { .opts = serve->opts, .err = err };
    serve->watch = (struct recorder_config){
        .loop = &serve->loop,
        .where = &serve->where,
        .id_column = serve->opts->values[OPT_ID],
    };
    opt_duration_ms(&r, OPT_WATCH, &serve->watch.length_ms);
    if (serve->watch.length_ms > 0 && serve->watch.length_ms < MS_PER_S) {
        return err_set(err, ERR_USAGE, "--watch must be at least 1s");
    }
    return r.code == ERR_OK
               ? recorder_set_keep(&serve->watch, serve->opts->values[OPT_KEEP], err)
               : r.code;
}

static enum err_code
read_options(struct serve *serve, struct model_server_config *out, struct err *err)
{
    const struct opts *opts = serve->opts;
    struct opt_reader r = { .opts = opts, .err = err };
    where_resolve(opts, &serve->where);
    *out = (struct model_server_config){
        .versions = { .loop = &serve->loop,
                      .where = &serve->where,
                      .text = opts->args[0],
                      .replicas = 1,
                      .env = opts->values[OPT_ENV],
                      .id_column = opts->values[OPT_ID],
                      .warn = output_say,
                      .cb = { .used = on_used, .failed = on_failed },
                      .ctx = serve },
        .listen = opt_given(opts, OPT_HTTP) ? opts->values[OPT_HTTP] : LISTEN_DEFAULT,
        .address = opts->values[OPT_ADDRESS],
        .is_public = opt_given(opts, OPT_NO_AUTH),
        .closed = on_closed,
    };
    opt_u32(&r, OPT_REPLICAS, 1, &out->versions.replicas);
    opt_duration_ms(&r, OPT_TIMEOUT, &out->time_limit_ms);
    if (r.code == ERR_OK && out->versions.replicas > REPLICAS_MAX) {
        return err_set(err, ERR_USAGE, "--replicas must be at most %u", REPLICAS_MAX);
    }
    if (r.code == ERR_OK) {
        r.code = batching_parse(opts->values[OPT_BATCH], &out->batching, err);
    }
    if (r.code == ERR_OK) {
        r.code = tls_options_read(opts, &out->tls, err);
    }
    enum err_code code = r.code == ERR_OK ? read_watch(serve, err) : r.code;
    code = code == ERR_OK ? read_token(serve, err) : code;
    out->token = serve->token;
    return code == ERR_OK ? alert_options_open(opts, &serve->watch, err) : code;
}

/* The address is bound first, so that nothing has started if it is taken. */
static void serve_start(struct serve *serve, const struct model_server_config *config)
{
    struct err err = {};
    if (model_server_create(config, &serve->server, &err) != ERR_OK) {
        serve->ending = true;
        serve->status = output_fail(&err);
        on_closed(serve);
        return;
    }
    /* During a rollover the workers of two versions run. Other commands may attach. */
    serve->cluster.slots = 2 * config->versions.replicas + CLUSTER_SPARE_SLOTS;
    serve->cluster.web = OPT_WEB;
    serve->replicas = config->versions.replicas;
    if (cluster_open(&serve->cluster, serve->opts, &serve->where, &err) != ERR_OK
        || model_server_start(serve->server, serve->cluster.is_remote, &err)
               != ERR_OK) {
        on_failed(serve, &err);
    }
}

static int cmd_serve(const struct opts *opts)
{
    AUTO_STRBUF struct strbuf where_options = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    struct serve serve = { .opts = opts };
    struct model_server_config config;
    struct err err = {};
    if (read_options(&serve, &config, &err) != ERR_OK) {
        return output_fail(&err);
    }
    where_add_options(&serve.where, &where_options);
    config.versions.where_options = strbuf_cstr(&where_options);
    int rc = uv_loop_init(&serve.loop);
    ASSERT(rc == 0);
    IGNORE_ERR(signal(SIGPIPE, SIG_IGN) == SIG_ERR, "cannot fail");
    end_signals_init(&serve.signals, &serve.loop, true, on_signal, &serve);
    serve.recorder = serve.watch.length_ms > 0 ? recorder_create(&serve.watch) : NULL;
    config.versions.recorder = serve.recorder;
    serve_start(&serve, &config);
    int open = uv_run(&serve.loop, UV_RUN_DEFAULT);
    ASSERT(open == 0);
    int closed = uv_loop_close(&serve.loop);
    ASSERT(closed == 0);
    recorder_destroy(serve.recorder);
    alerts_destroy(serve.watch.hooks);
    cluster_close(&serve.cluster);
    model_server_destroy(serve.server);
    mem_free(serve.token);
    return serve.status;
}

/* clang-format off */
const struct verb cli_serve = {
    .name = "serve", .fn = cmd_serve, .args = "MODEL", .args_min = 1, .args_max = 1,
    .options = OPTS(TARGET_OPTIONS, OPT_HTTP, OPT_HTTP_CERT, OPT_HTTP_KEY,
                    OPT_HTTP_TOKEN_FILE, OPT_NO_AUTH, OPT_REPLICAS, OPT_TIMEOUT, OPT_ENV,
                    OPT_WATCH, OPT_ID, OPT_KEEP, ALERT_OPTIONS,
                    OPT_BATCH, OPT_WEB, OPT_ADDRESS, OFFER_OPTIONS, CACHE_OPTIONS, OPT_QUIET),
    .says = { { OPT_HTTP, "address for prediction requests (default 127.0.0.1:5001)" },
              { OPT_SLOTS, "slots of the coordinator, if serve starts it (default: 2 per replica + 2)" },
              ALERT_REQUIRE_HELP },
    .summary = "Serve a model over HTTP for online inference",
    .text = "The API is that of MLflow's scoring server: POST /invocations returns\n"
            "predictions, and /ping, /version and /metrics report on the server. On Ctrl-C,\n"
            "open requests are completed first.\n\n"
            "MODEL is a registered model, such as digits@champion, digits/3 or\n"
            "models:/digits/3, or a directory with an MLmodel file. The workers are trials of\n"
            "a sweep named `serve-MODEL`. They run on the agents of `winnow coordinator` if\n"
            "it has any, or else on this machine. When an alias moves, the new\n"
            "version takes over once it has predicted its input example, without failing any\n"
            "request.\n",
    .example = "  winnow serve digits@champion\n"
               "  winnow serve digits@champion --http 0.0.0.0:5001 --http-token-file token \\\n"
               "               --replicas 4\n"
               "  winnow serve digits@champion --watch 1d --id order\n"
               "  winnow serve ./model\n",
};
/* clang-format on */
