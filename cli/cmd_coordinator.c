/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_coordinator.c – `winnow coordinator`: serve a home until a signal.
 * Owns the loop, the signals and the line that says it is ready. Knows the coordinator
 * as a library. Does not know sweeps. */
#include "cli/io/io.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include <uv.h>

#include "base/assert.h"
#include "base/json_reader.h"
#include "base/mem.h"
#include "base/sys/clock.h"
#include "base/sys/dir.h"
#include "base/sys/fsx.h"
#include "base/sys/lazy.h"
#include "cli/cli.h"
#include "cli/io/option_readers.h"
#include "cli/io/output.h"
#include "client/connection/connection.h"
#include "client/connection/where.h"
#include "client/launch/attachment.h"
#include "client/launch/launch.h"
#include "coordinator/coordinator.h"
#include "coordinator/http/http.h"
#include "proto/invites.h"
#include "proto/keys.h"
#include "store/home_files.h"

#define LISTEN_DEFAULT  "tcp://127.0.0.1:5570"
#define LISTEN_INVITE   "tcp://*:5570"
#define STANDBY_POLL_MS 500
/* The commands of a coordinator on demand compete for the home that it leaves. */
#define TAKE_OVER_MS      30000
#define TAKE_OVER_POLL_MS 1

struct serve {
    uv_loop_t loop;
    struct end_signals signals;
    struct coordinator *coordinator;
    const char *share; /* folder that gets address and key; NULL: none */
    char *key;         /* … the file of the key; owned */
    bool invites;      /* prints a line that starts agents elsewhere */
    struct http_tls_config tls;
    bool closing;
    int status;
};

static void on_closed(void *ctx)
{
    struct serve *serve = ctx;
    end_signals_close_for_exit(&serve->signals);
}

static void serve_end(struct serve *serve, int status)
{
    if (!serve->closing) {
        serve->closing = true;
        serve->status = status;
        if (serve->coordinator != NULL) {
            coordinator_close(serve->coordinator, on_closed, serve);
        }
    }
}

static void on_signal(void *ctx, enum end_level)
{
    serve_end(ctx, 0);
}

static void on_fatal(void *ctx, const struct err *err)
{
    bool is_home_gone = err->code == ERR_STATE;
    output_say("%s%s", err->msg,
               is_home_gone ? "" : "; restart the coordinator to resume");
    serve_end(ctx, 1);
}

/* Each agent costs a descriptor. The programs for pools and notifications inherit the
 * limit; they are short. */
static void raise_open_files(void)
{
    struct rlimit limit;
    if (getrlimit(RLIMIT_NOFILE, &limit) == 0 && limit.rlim_cur < limit.rlim_max) {
        limit.rlim_cur = limit.rlim_max;
        IGNORE_ERR(setrlimit(RLIMIT_NOFILE, &limit), "doctor says when it is low");
    }
}

static void serve_init(struct serve *serve)
{
    raise_open_files();
    int status = uv_loop_init(&serve->loop);
    ASSERT(status == 0);
    IGNORE_ERR(signal(SIGPIPE, SIG_IGN) == SIG_ERR, "cannot fail");
    end_signals_init(&serve->signals, &serve->loop, false, on_signal, serve);
}

/* ---- sharing address and key ---- */

static enum err_code share(const struct serve *serve, const char *home, struct err *err)
{
    const struct access_share share = { .home = home,
                                        .dir = serve->share,
                                        .key_path = serve->key };
    const char *endpoint = coordinator_endpoint(serve->coordinator);
    enum err_code code = launch_record_listen(home, endpoint, err);
    return code != ERR_OK || serve->share == NULL
               ? code
               : access_write(&share, endpoint, true, err);
}

/* Makes what others need to reach it, at the first start: its key, and one for the
 * agents that it starts or shares it with. */
static enum err_code
prepare_keys(struct serve *serve, const char *home, struct err *err)
{
    AUTO_FREE char *keys = fsx_path_join(home, "keys");
    enum err_code code = serve->invites ? keys_generate(keys, NULL, err) : ERR_OK;
    bool wanted = serve->share != NULL || keys_have_coordinator(keys);
    return code == ERR_OK && wanted ? access_key(home, &serve->key, err) : code;
}

static int say_ready(const struct serve *serve, const char *home)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    AUTO_FREE char *keys = fsx_path_join(home, "keys");
    const char *http = coordinator_http_address(serve->coordinator);
    const char *scheme = serve->tls.cert != NULL ? ", https://" : ", http://";
    strbuf_addf(&out, "ready: %s, home %s, keys %s%s%s\n",
                coordinator_endpoint(serve->coordinator), home,
                keys_have_coordinator(keys) ? "yes" : "no", http != NULL ? scheme : "",
                http != NULL ? http : "");
    return output_flush(&out);
}

/* The line that starts agents elsewhere. */
static int print_invite(const struct serve *serve, const char *home)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    struct err err = {};
    struct invite_request wish = { .home = home,
                                   .endpoint =
                                       coordinator_endpoint(serve->coordinator) };
    AUTO_STRBUF struct strbuf note = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    if (invite_create(&wish, &out, &note, &err) != ERR_OK) {
        return output_fail(&err);
    }
    output_say("%s", strbuf_cstr(&note));
    return output_flush(&out);
}

/* Tells everybody where it is; gives an exit status. */
static int announce(const struct serve *serve, const char *home)
{
    struct err err = {};
    if (share(serve, home, &err) != ERR_OK) {
        return output_fail(&err);
    }
    int status = say_ready(serve, home);
    return status == 0 && serve->invites ? print_invite(serve, home) : status;
}

/* NULL: no HTTP. */
static const char *http_of(const struct opts *opts)
{
    const char *given = opts->values[OPT_HTTP];
    if (given == NULL) {
        return HTTP_DEFAULT_ADDRESS;
    }
    return strcmp(given, "none") == 0 ? NULL : given;
}

static void read_limits(struct opt_reader *r, struct coordinator_config *config)
{
    opt_size_bytes(r, OPT_ARTIFACT_QUOTA, &config->artifact_quota_bytes);
    opt_size_bytes(r, OPT_LOG_LIMIT, &config->log_limit_bytes);
    opt_duration_ms(r, OPT_LOG_AGE, &config->log_age_ms);
}

/* A coordinator on demand gives way, and its commands connect to this one. */
static enum err_code take_home(const struct coordinator_config *config,
                               struct coordinator **out,
                               struct err *err)
{
    const struct where where = { .home = config->home };
    struct mono deadline = clock_mono();
    AUTO_JSON json_t *args = json_object_with("do", "release");
    json_put_bool(args, "yield", true);
    for (bool is_first = true;; is_first = false) {
        enum err_code code = coordinator_create(config, out, err);
        AUTO_JSON json_t *response = NULL;
        enum err_code asked = code == ERR_LOCKED
                                  ? where_request(&where, "hold", args, &response, NULL)
                                  : code;
        if (json_flag(response, "last") || (is_first && asked == ERR_CLOSED)) {
            deadline = mono_add_ms(clock_mono(),
                                   response != NULL ? TAKE_OVER_MS : STANDBY_POLL_MS);
        } else if (code != ERR_LOCKED || asked != ERR_CLOSED
                   || mono_before(deadline, clock_mono())) {
            return code;
        }
        clock_sleep_ms(TAKE_OVER_POLL_MS);
    }
}

static enum err_code serve_open(struct serve *serve,
                                const struct opts *opts,
                                const char *home,
                                struct err *err)
{
    AUTO_FREE char *token = NULL;
    AUTO_FREE char *proxy_secret = NULL;
    struct http_proxy proxy = { .secret = NULL };
    const struct access_share share = { .home = home,
                                        .dir = serve->share,
                                        .key_path = serve->key };
    AUTO_FREE char *shared = serve->share != NULL ? access_listen(&share) : NULL;
    AUTO_FREE char *access = serve->share != NULL ? access_own_file(&share) : NULL;
    AUTO_FREE char *prefix = NULL;
    struct coordinator_config config = {
        .loop = &serve->loop,
        .home = home,
        .listen = opt_given(opts, OPT_LISTEN) ? opts->values[OPT_LISTEN]
                  : shared != NULL            ? shared
                  : serve->invites            ? LISTEN_INVITE
                                              : LISTEN_DEFAULT,
        .control_like = opts->values[OPT_LISTEN],
        .http_ops = &http_thread_ops,
        .http = http_of(opts),
        .http_proxy = &proxy,
        .http_tls = &serve->tls,
        .http_optional = !opt_given(opts, OPT_HTTP) && serve->tls.cert == NULL,
        .log_level_max = LOG_LEVEL_INFO,
        .cb = { .on_fatal = on_fatal },
        .ctx = serve,
    };
    AUTO_FREE char *programs = pool_programs();
    AUTO_FREE char *exe = NULL;
    IGNORE_ERR(fsx_real_path("/proc/self/exe", &exe, NULL), "pools say so");
    config.pools.programs = programs;
    config.pools.winnow = exe;
    config.pools.folder = serve->share;
    config.pools.key = serve->key;
    config.pools.access = access;
    config.listen_else =
        shared != NULL && !opt_given(opts, OPT_LISTEN) ? ACCESS_LISTEN_ANY : NULL;
    struct opt_reader r = { .opts = opts, .err = err };
    opt_duration_ms(&r, OPT_LEASE, &config.lease_ms);
    if (r.code == ERR_OK) {
        r.code = http_token_read(opts, &token, err);
    }
    if (r.code == ERR_OK) {
        r.code = http_prefix_read(opts, &prefix, err);
    }
    if (r.code == ERR_OK) {
        r.code = http_proxy_read(opts, &proxy, &proxy_secret, err);
    }
    config.http_token = token;
    config.artifacts = opts->values[OPT_ARTIFACTS];
    config.http_prefix = prefix;
    read_limits(&r, &config);
    opt_u32(&r, OPT_USER_SLOTS, 1, &config.user_slots);
    return r.code == ERR_OK ? take_home(&config, &serve->coordinator, err) : r.code;
}

/* A standby tries again until the home is free or a signal arrives. */
static enum err_code open_when_free(struct serve *serve,
                                    const struct opts *opts,
                                    const char *home,
                                    struct err *err)
{
    enum err_code code = serve_open(serve, opts, home, err);
    if (code != ERR_LOCKED || !opt_given(opts, OPT_STANDBY)) {
        return code;
    }
    output_say("standing by: %s", err->msg);
    while (code == ERR_LOCKED && !serve->closing) {
        clock_sleep_ms(STANDBY_POLL_MS);
        (void)uv_run(&serve->loop, UV_RUN_NOWAIT);
        code = serve->closing ? code : serve_open(serve, opts, home, err);
    }
    return code;
}

static int serve_run(struct serve *serve)
{
    int open = uv_run(&serve->loop, UV_RUN_DEFAULT);
    ASSERT(open == 0);
    int closed = uv_loop_close(&serve->loop);
    ASSERT(closed == 0);
    mem_free(serve->key);
    return serve->status;
}

static int cmd_coordinator(const struct opts *opts)
{
    struct serve serve = { .status = 0 };
    struct where where;
    struct err err = {};
    where_resolve_home(opts, &where);
    serve_init(&serve);
    serve.share = opts->values[OPT_SHARE];
    serve.invites = opt_given(opts, OPT_INVITE);
    if (tls_options_read(opts, &serve.tls, &err) != ERR_OK
        || where_prepare_home(&where, &err) != ERR_OK
        || prepare_keys(&serve, where.home, &err) != ERR_OK
        || open_when_free(&serve, opts, where.home, &err) != ERR_OK) {
        (void)owner_explain(where.home, HOME_NAMES, err.code, &err);
        serve.status = serve.closing ? 0 : output_fail(&err);
        on_closed(&serve);
    } else {
        int status = announce(&serve, where.home);
        if (status != 0) {
            serve_end(&serve, status);
        }
    }
    return serve_run(&serve);
}

/* ---- on demand; see client/launch/coordinator_process.c ---- */

static void on_unneeded(void *ctx)
{
    serve_end(ctx, 0);
}

/* Its commands are sent the error. */
static void on_fatal_quietly(void *ctx, const struct err *)
{
    serve_end(ctx, 0);
}

/* The wheel's glibc has no closefrom. */
static void close_inherited_files(void)
{
    AUTO_DIR struct dir dir = dir_open("/proc/self/fd");
    while (dir_next(&dir)) {
        int fd = (int)strtol(dir.name, NULL, 10);
        if (fd > STDERR_FILENO && fd != dir.fd) {
            close(fd);
        }
    }
}

/* A command is waiting, so ZeroMQ is loaded while the store is being opened. */
static void preload_zmq(void *unused)
{
    (void)unused;
    lazy_preload(LAZY_ZMQ);
}

static int cmd_on_demand(const struct opts *opts)
{
    struct serve serve = { .status = 0 };
    struct err err = {};
    close_inherited_files();
    IGNORE_ERR(chdir("/"), "it only frees the directory");
    serve_init(&serve);
    struct coordinator_config config = {
        .loop = &serve.loop,
        .home = opts->values[OPT_HOME],
        .is_on_demand = true,
        .control_like = opts->values[OPT_LISTEN],
        .http_ops = &http_thread_ops,
        .artifacts = opts->values[OPT_ARTIFACTS],
        .log_level_max = LOG_LEVEL_WARN,
        .cb = { .on_unneeded = on_unneeded, .on_fatal = on_fatal_quietly },
        .ctx = &serve,
    };
    struct opt_reader r = { .opts = opts, .err = &err };
    read_limits(&r, &config);
    if (config.home == NULL) {
        return output_fail(
            &(struct err){ .code = ERR_USAGE, .msg = "expected --home" });
    }
    uv_thread_t loader;
    bool is_loading = uv_thread_create(&loader, preload_zmq, NULL) == 0;
    if (r.code == ERR_OK
        && coordinator_create(&config, &serve.coordinator, &err) == ERR_OK) {
        err.code = ERR_OK;
    } else {
        on_closed(&serve);
    }
    if (is_loading) {
        (void)uv_thread_join(&loader);
    }
    coordinator_process_report(config.home, &err);
    return serve_run(&serve);
}

/* clang-format off */
const struct verb cli_coordinator = {
    .name = "coordinator", .fn = cmd_coordinator,
    .options = OPTS(OPT_HOME, OPT_LISTEN, OPT_INVITE, OPT_SHARE, OPT_LEASE, OPT_HTTP,
                    OPT_HTTP_CERT, OPT_HTTP_KEY, OPT_STANDBY,
                    OPT_HTTP_TOKEN_FILE, OPT_HTTP_PREFIX, OPT_HTTP_USER_HEADER,
                    OPT_HTTP_GROUPS_HEADER, OPT_HTTP_PROXY_SECRET_FILE,
                    OPT_USER_SLOTS, OPT_ARTIFACTS,
                    OPT_ARTIFACT_QUOTA, OPT_LOG_LIMIT, OPT_LOG_AGE),
    .says = { { OPT_HTTP, "address of the web page and MLflow API (default 127.0.0.1:5000), or none" } },
    .summary = "Start a coordinator, which schedules trials and stores results",
    .text = "Prints one line to stdout when it is ready. It also serves the web page and is\n"
            "an MLflow tracking server (MLFLOW_TRACKING_URI=http://127.0.0.1:5000).\n\n"
            "Authentication: without keys it listens on loopback only, and accepts only you,\n"
            "root and the accounts of `winnow users`. With keys it accepts their holders; see\n"
            "`winnow keygen`. --invite creates its key if needed, listens on all addresses,\n"
            "and prints the command to run on other machines; see `winnow invite`.\n\n"
            "It exits on SIGTERM or SIGINT. Agents keep running their trials and reconnect\n"
            "when it restarts. It replaces a coordinator that other commands have started.\n",
    .example = "  winnow coordinator --home lab --listen tcp://127.0.0.1:5570\n",
};

const struct verb cli_coordinator_on_demand = {
    .name = "coordinator-on-demand", .fn = cmd_on_demand,
    .options = OPTS(OPT_HOME, OPT_LISTEN, OPT_ARTIFACTS, OPT_LOG_LIMIT, OPT_LOG_AGE),
    .summary = "Coordinate for as long as other commands need it",
};
/* clang-format on */
