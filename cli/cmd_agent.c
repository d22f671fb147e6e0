/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_agent.c – `winnow agent`: run a coordinator's trials until a signal.
 * Owns the loop, the signals and what is said about the connection. Knows agent and
 * transport as libraries. Does not know trials. */
#include "cli/io/io.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include <uv.h>

#include "agent/agent.h"
#include "agent/batch/batch.h"
#include "agent/engine/lifetime.h"
#include "agent/host_dir.h"
#include "agent/identity.h"
#include "base/assert.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "base/sys/anchor.h"
#include "base/sys/clock.h"
#include "base/sys/environ.h"
#include "base/sys/fsx.h"
#include "base/sys/network_fs.h"
#include "base/sys/owner.h"
#include "base/walltime.h"
#include "cli/cli.h"
#include "cli/io/output.h"
#include "cli/offer.h"
#include "client/chaos/chaos_trial.h"
#include "client/connection/connection.h"
#include "client/join/join.h"
#include "client/launch/launch.h"
#include "client/tunnel/route.h"
#include "proto/transport_zmq.h"
#include "pruners/registry.h"
#include "samplers/registry.h"

/* Time that closing may take to get the last frames out. */
#define LINGER_MS 1000
/* Trouble is told at once, then after this, then twice as late each time. */
#define TELL_MS_FIRST ((int64_t)10000)
#define TELL_MS_MAX   ((int64_t)600000)
/* Between two looks at how long it may go on. */
#define LIFETIME_MS 500
/* The access file is read this often without a coordinator. With one, which may hang,
 * a few times a lease: thousands of agents may share the file server. */
#define ACCESS_MS              ((int64_t)500)
#define ACCESS_READS_PER_LEASE 6
#define ACCESS_ENV             "WINNOW_ACCESS"
/* Variables instead of options, which an older winnow in an image would refuse. */
#define TUNNEL_ENV      "WINNOW_TUNNEL"
#define MAX_OFFLINE_ENV "WINNOW_MAX_OFFLINE"

struct work {
    uv_loop_t loop;
    struct end_signals signals;
    struct agent *agent;
    struct zmq_hub *hub;
    char *endpoint;
    const char *socket; /* at which a tunnel may open; NULL: none */
    struct route route;
    char *access_path; /* of the shared access file; NULL: there is none, … */
    char *access_dir;  /* … as here */
    struct access_watch *watch;
    bool other_keys_told;
    bool holding_told;
    char *used_dir; /* the work-dir that it got */
    enum agent_results results;
    bool has_keys;
    struct keys_agent keys;
    char *work_dir;       /* wanted */
    struct joined joined; /* with --join */
    bool told;            /* trouble was told since the last welcome */
    struct mono told_at;
    int64_t tell_ms; /* until it is told again */
    bool closing;
    int status;
    struct lifetime lifetime;
    enum lifetime_verdict judged; /* what was said and done already */
    uv_timer_t lifetime_timer;
};

static void on_closed(void *ctx)
{
    struct work *work = ctx;
    uv_close((uv_handle_t *)&work->lifetime_timer, NULL);
    zmq_hub_unref(work->hub);
    end_signals_close_for_exit(&work->signals);
}

static void close_once(struct work *work)
{
    if (!work->closing) {
        work->closing = true;
        access_watch_close(work->watch);
        agent_close(work->agent, on_closed, work);
    }
}

static void on_signal(void *ctx, enum end_level level)
{
    struct work *work = ctx;
    if (level == END_LEVEL_NOW) {
        close_once(work);
        return;
    }
    struct agent_status status;
    agent_status(work->agent, &status);
    if (status.running > 0) {
        output_say(
            "terminating %zu running trials; a second signal kills them immediately",
            status.running);
    }
    agent_shutdown(work->agent, AGENT_SHUTDOWN_NOW);
}

/* ---- the job's end, and idleness ---- */

/* Results that are only in the work-dir would be computed again elsewhere. */
static bool must_stay(struct work *work, const struct agent_status *status)
{
    bool holds = agent_results(work->agent) == AGENT_RESULTS_HELD;
    if (!holds || (status->ready && status->held == 0)) {
        return false; /* when connected, shutting down waits for files */
    }
    if (!work->holding_told && work->access_dir == NULL) {
        work->holding_told = true;
        output_say("idle, but staying until a coordinator has received all results");
    }
    return true;
}

static void choose_route(struct work *work, bool is_connected, int64_t now_ms);

static void on_life(uv_timer_t *timer)
{
    static const char *const said[LIFETIME_NR] = {
        [LIFETIME_EXIT] =
            "this job ends soon; signalling trials to save a checkpoint and "
            "continue elsewhere",
        [LIFETIME_IDLE] = "idle timeout reached; exiting",
        [LIFETIME_ABANDONED] = "no coordinator has come back; exiting",
    };
    struct work *work = timer->data;
    struct agent_status status;
    agent_status(work->agent, &status);
    struct lifetime_facts facts = {
        .now_ms = clock_mono().ns / NS_PER_MS,
        .running = status.running + (status.ready && status.is_uploading),
        .is_offline = !status.ready && status.programs == 0
    };
    if (work->socket != NULL && !work->closing) {
        choose_route(work, status.ready, facts.now_ms);
        facts.running += route_is_awaited(&work->route, facts.now_ms);
    }
    if (lifetime_was_suspended(&work->lifetime, facts.now_ms)) {
        lifetime_resume(&work->lifetime, facts.now_ms, job_query_left_ms());
        facts.now_ms = clock_mono().ns / NS_PER_MS; /* squeue may be slow */
    }
    enum lifetime_verdict verdict = lifetime_decide(&work->lifetime, &facts);
    if (verdict <= work->judged || work->closing
        || (verdict == LIFETIME_IDLE && must_stay(work, &status))) {
        return;
    }
    work->judged = verdict;
    output_say("%s", said[verdict]);
    if (work->socket != NULL && !work->route.has_connected) {
        output_say("%s was not reachable, and no tunnel has opened", work->endpoint);
    }
    if (verdict == LIFETIME_EXIT) {
        int64_t start_ms = lifetime_whole_job_ms(&work->lifetime);
        agent_note_time_limit(work->agent, (struct mono){ start_ms * NS_PER_MS });
    }
    agent_shutdown(work->agent, AGENT_SHUTDOWN_NOW);
}

/* --time; 0: it is not given. */
static int64_t time_option_ms(struct opt_reader *r)
{
    const char *text = r->opts->values[OPT_TIME];
    int64_t ms = text != NULL ? walltime_ms(str_from(text)) : 0;
    if (ms == 0) {
        opt_duration_ms(r, OPT_TIME, &ms);
    }
    return ms;
}

static enum err_code
lifetime_begin(struct work *work, const struct opts *opts, struct err *err)
{
    struct opt_reader r = { .opts = opts, .err = err };
    work->lifetime.begun_ms = clock_mono().ns / NS_PER_MS;
    int64_t left_ms = time_option_ms(&r);
    opt_duration_ms(&r, OPT_IDLE_EXIT, &work->lifetime.idle_exit_ms);
    left_ms = left_ms > 0 ? left_ms : job_left_ms();
    work->lifetime.ends_ms = left_ms > 0 ? work->lifetime.begun_ms + left_ms : 0;
    if (left_ms > 0 && !opt_given(opts, OPT_TIME)) {
        /* The rest of an allocation is not a whole job, which any trial may try. */
        work->lifetime.begun_ms -= job_age_in_step_ms();
    }
    opt_duration_ms(&r, OPT_LEAD_TIME, &work->lifetime.lead_ms);
    const char *offline = environ_nonempty(MAX_OFFLINE_ENV);
    if (offline != NULL
        && num_parse_duration_ms(str_from(offline), &work->lifetime.offline_exit_ms)
               != ERR_OK) {
        return err_set(err, ERR_USAGE,
                       "max_offline is '%s', expected a time such as 12h", offline);
    }
    work->socket = environ_nonempty(TUNNEL_ENV);
    work->route.since_ms = clock_mono().ns / NS_PER_MS;
    if (left_ms == 0 && r.code == ERR_OK) {
        opt_warn_unused(opts, OPTS(OPT_LEAD_TIME),
                        "without --time or a job's time limit");
    }
    if (left_ms > 0 && lifetime_lead_ms(&work->lifetime) < work->lifetime.lead_ms) {
        output_say(
            "--lead-time is more than half of this job's remaining time; using half");
    }
    if (r.code == ERR_OK && (left_ms > 0 || work->lifetime.idle_exit_ms > 0)) {
        uv_timer_start(&work->lifetime_timer, on_life, LIFETIME_MS, LIFETIME_MS);
    }
    return r.code;
}

/* Told once, then at growing intervals: the transport tries for ever. */
static void say_trouble(struct work *work, const char *text)
{
    struct mono now = clock_mono();
    if (work->told && mono_diff_ms(now, work->told_at) < work->tell_ms) {
        return;
    }
    work->tell_ms = work->told ? work->tell_ms * 2 : TELL_MS_FIRST;
    work->tell_ms = MIN_OF(TELL_MS_MAX, work->tell_ms);
    work->told = true;
    work->told_at = now;
    if (strstr(text, work->endpoint) != NULL) { /* once is enough */
        output_say("%s; retrying", text);
        return;
    }
    output_say("%s: %s; retrying", work->endpoint, text);
}

static void say_ready(struct work *work)
{
    struct agent_status status;
    agent_status(work->agent, &status);
    work->told = false;
    joined_save(&work->joined, output_say);
    output_say("connected to %s as %s, %u slots",
               work->route.uses_tunnel ? "the tunnel" : work->endpoint, status.agent_id,
               (unsigned)status.slots);
}

static void on_notice(void *ctx, enum agent_notice notice, const char *text)
{
    struct work *work = ctx;
    switch (notice) {
    case AGENT_NOTICE_READY:
        say_ready(work);
        break;
    case AGENT_NOTICE_DISCONNECTED:
        output_say("%s: connection lost; reconnecting while trials keep running",
                   work->endpoint);
        break;
    case AGENT_NOTICE_REFUSED:
    case AGENT_NOTICE_TROUBLE:
        say_trouble(work, text);
        break;
    case AGENT_NOTICE_TRIALS:
        output_say("%s", text);
        break;
    case AGENT_NOTICE_FAILED:
        output_say("%s; exiting", text);
        work->status = 1;
        close_once(work);
        break;
    case AGENT_NOTICE_EXITED:
        close_once(work);
        break;
    case AGENT_NOTICE_NR:
        break;
    }
}

/* Another agent has the folder that was wanted. */
static void say_folder(const struct work *work, const char *wanted)
{
    struct agent_status status;
    AUTO_FREE char *path = NULL;
    agent_status(work->agent, &status);
    if (fsx_real_path(wanted, &path, NULL) == ERR_OK
        && strcmp(path, status.work_dir) != 0) {
        output_say("another agent uses '%s'; using '%s' instead", wanted,
                   status.work_dir);
    }
}

static void say_offer(const struct work *work)
{
    struct agent_status status;
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    agent_status(work->agent, &status);
    resources_print_cpus(status.resources, &text);
    strbuf_adds(&text, ", ");
    resources_print_memory(status.resources, &text);
    strbuf_adds(&text, ", ");
    resources_print_gpus(status.resources, &text);
    output_say("offers %u slot%s, %s", (unsigned)status.slots,
               status.slots == 1 ? "" : "s", strbuf_cstr(&text));
    if (status.nodes != NULL) {
        output_say("multi-node trials can use the hosts %s", status.nodes);
    }
    if (status.unbound != NULL) {
        output_say("trials are not bound to CPUs: %s", status.unbound);
    }
}

static enum err_code
make_agent(struct work *work, const struct opts *opts, struct err *err)
{
    struct offer offer;
    AUTO_FREE char *cache_dir = NULL;
    AUTO_FREE char *task = task_find();
    bool in_task = task != NULL && task[0] != '\0';
    AUTO_FREE char *program =
        mem_printf("winnow " WINNOW_VERSION "%s%s", in_task ? AGENT_TASK : "",
                   in_task ? task : "");
    struct agent_config config = {
        .loop = &work->loop,
        .samplers = &sampler_registry_all,
        .pruners = &pruner_registry_all,
        .program = program,
        .key_name = work->has_keys ? work->keys.name : NULL,
        .job = getenv(JOB_ENV),
        .lifetime = &work->lifetime,
        .is_preempted = job_preemption_check(),
        .access_dir = work->access_dir,
        .results_out = &work->results,
        .notice = on_notice,
        .notice_ctx = work,
    };
    config.work_dir = work->work_dir;
    if (work->joined.work_dir != NULL) {
        config.work_dir = work->joined.work_dir;
        config.lock_fd = work->joined.lock_fd;
    }
    if (offer_read(opts, &offer, err) != ERR_OK
        || where_cache(opts, &cache_dir, &config.cache_bytes_max, err) != ERR_OK) {
        return err->code;
    }
    config.slots = offer.slots;
    config.resources = offer.resources;
    config.nodes = opts->values[OPT_NODES];
    config.no_bind = offer.no_bind;
    config.usage_ms = offer.usage_ms;
    config.cache_dir = cache_dir;
    if (environ_or(CHAOS_RECORD_ENV, NULL) != NULL) {
        config.recorder = CHAOS_TRIAL_VERB;
        config.in_place = true;
    }
    enum err_code code = agent_create(&config, &work->agent, err);
    if (code == ERR_OK) {
        say_folder(work, work->work_dir);
        say_offer(work);
        struct agent_status status;
        agent_status(work->agent, &status);
        work->used_dir = mem_strdup(status.work_dir);
        offer_say_shortage(&offer, &status, NULL);
    }
    return owner_explain(config.work_dir, "*", code, err);
}

static enum err_code transport_open(const struct work *work,
                                    const char *endpoint,
                                    struct transport **transport_out,
                                    struct err *err)
{
    struct transport_zmq_config config = {
        .hub = work->hub,
        .endpoint = endpoint,
        .cb = *agent_transport_callbacks(),
        .ctx = work->agent,
        .client_keys = work->has_keys ? &work->keys : NULL,
        .linger_ms = LINGER_MS,
    };
    return transport_zmq_connect(&config, transport_out, err);
}

static void choose_route(struct work *work, bool is_connected, int64_t now_ms)
{
    const struct route_facts facts = { now_ms, is_connected,
                                       !is_connected && fsx_exists(work->socket) };
    AUTO_FREE char *tunnel = mem_printf("ipc://%s", work->socket);
    struct transport *transport = NULL;
    struct err err = {};
    if (!route_decide(&work->route, &facts) || strcmp(tunnel, work->endpoint) == 0) {
        return;
    }
    if (transport_open(work, work->route.uses_tunnel ? tunnel : work->endpoint,
                       &transport, &err)
        != ERR_OK) {
        say_trouble(work, err.msg);
        return;
    }
    output_say("trying %s", work->route.uses_tunnel ? "the tunnel" : work->endpoint);
    agent_reconnect(work->agent, transport);
}

static void on_access_read(void *ctx, const char *endpoint)
{
    struct work *work = ctx;
    struct transport *transport = NULL;
    struct err err = {};
    if (endpoint == NULL && !work->other_keys_told) {
        output_say("'%s' now has the keys of another coordinator; staying with %s",
                   work->access_path, work->endpoint);
    }
    work->other_keys_told = endpoint == NULL;
    if (endpoint == NULL || strcmp(endpoint, work->endpoint) == 0) {
        return;
    }
    if (transport_open(work, endpoint, &transport, &err) != ERR_OK) {
        say_trouble(work, err.msg);
        return;
    }
    output_say("the coordinator has moved from %s to %s", work->endpoint, endpoint);
    mem_free(work->endpoint);
    work->endpoint = mem_strdup(endpoint);
    work->told = false;
    agent_reconnect(work->agent, transport);
}

static int64_t access_interval_ms(void *ctx)
{
    const struct work *work = ctx;
    struct agent_status status;
    agent_status(work->agent, &status);
    return status.ready ? status.lease_ms / ACCESS_READS_PER_LEASE : ACCESS_MS;
}

static enum err_code connect_agent(struct work *work, struct err *err)
{
    struct transport *transport = NULL;
    enum err_code code = zmq_hub_create(&work->loop, &work->hub, err);
    if (code == ERR_OK) {
        code = transport_open(work, work->endpoint, &transport, err);
    }
    if (code == ERR_OK) {
        agent_start(work->agent, transport);
    }
    if (code == ERR_OK && work->access_path != NULL) {
        struct access_watch_config config = { .loop = &work->loop,
                                              .path = work->access_path,
                                              .keys = &work->keys,
                                              .read = on_access_read,
                                              .interval_ms = access_interval_ms,
                                              .ctx = work };
        work->watch = access_watch_create(&config);
    }
    return code;
}

static void say_results(const struct work *work)
{
    if (work->results == AGENT_RESULTS_PUBLISHED) {
        output_say("undelivered results are in '%s/undelivered'; the next coordinator "
                   "collects them",
                   work->access_dir);
    } else if (work->results == AGENT_RESULTS_HELD && work->used_dir != NULL) {
        output_say("undelivered results are in '%s'; to deliver them, start this agent "
                   "again with that --work-dir before their trials are reassigned",
                   work->used_dir);
    }
}

static void work_init(struct work *work)
{
    int status = uv_loop_init(&work->loop);
    ASSERT(status == 0);
    IGNORE_ERR(signal(SIGPIPE, SIG_IGN) == SIG_ERR, "cannot fail");
    status = uv_timer_init(&work->loop, &work->lifetime_timer);
    ASSERT(status == 0);
    work->lifetime_timer.data = work;
    end_signals_init(&work->signals, &work->loop, false, on_signal, work);
}

static int work_run(struct work *work, const struct opts *opts)
{
    struct err err = {};
    work_init(work);
    if (lifetime_begin(work, opts, &err) != ERR_OK
        || make_agent(work, opts, &err) != ERR_OK) {
        work->status = output_fail(&err);
        on_closed(work);
    } else if (connect_agent(work, &err) != ERR_OK) {
        work->status = output_fail(&err);
        close_once(work);
    }
    int open = uv_run(&work->loop, UV_RUN_DEFAULT);
    ASSERT(open == 0);
    int closed = uv_loop_close(&work->loop);
    ASSERT(closed == 0);
    say_results(work);
    host_dir_note_exit(work->used_dir, work->results == AGENT_RESULTS_HELD);
    return work->status;
}

/* ---- which coordinator ---- */

static const char *token_given(const struct opts *opts)
{
    if (opts->values[OPT_JOIN] != NULL) {
        return opts->values[OPT_JOIN];
    }
    const char *text = environ_or("WINNOW_JOIN", NULL);
    bool other = opts->values[OPT_CONNECT] != NULL || opts->values[OPT_KEY] != NULL;
    return text != NULL && text[0] != '\0' && !other ? text : NULL;
}

/* Trials and environment builds must not inherit the token, nor find it in this
 * process's environment in /proc. Call before any thread starts. */
static void erase_token_variable(void)
{
    char *text = getenv("WINNOW_JOIN"); /* NOLINT(concurrency-mt-unsafe) */
    if (text != NULL) {
        memset(text, 0, strlen(text));
    }
}

static enum err_code
join(struct work *work, const struct opts *opts, const char *token, struct err *err)
{
    struct join_config joining = { .token = token,
                                   .connect = opts->values[OPT_CONNECT],
                                   .work_dir = work->work_dir,
                                   .warn = output_say };
    struct opt_reader r = { .opts = opts, .err = err };
    opt_duration_ms(&r, OPT_IDLE_EXIT, &joining.try_ms);
    int64_t time_ms = time_option_ms(&r);
    if (time_ms > 0 && (joining.try_ms == 0 || time_ms < joining.try_ms)) {
        joining.try_ms = time_ms;
    }
    if (r.code == ERR_OK && opts->values[OPT_KEY] != NULL) {
        return err_set(err, ERR_USAGE,
                       "--key cannot be used with --join, which creates a new key");
    }
    enum err_code code =
        r.code == ERR_OK ? join_run(&joining, &work->joined, err) : r.code;
    if (code == ERR_OK) {
        work->endpoint = mem_strdup(work->joined.endpoint);
        work->keys = work->joined.keys;
        work->has_keys = true;
    }
    return owner_explain(work->work_dir, "*", code, err);
}

static void use_shared(struct work *work, const char *path)
{
    work->access_path = mem_strdup(path);
    work->access_dir = mem_strndup(path, (size_t)(strrchr(path, '/') - path));
}

/* Pools pass an address and a key even where there is an access file for the same. */
static void find_shared(struct work *work)
{
    struct access access;
    struct keys_agent keys = { .name = "" };
    if (access_find(&access) && strcmp(access.endpoint, work->endpoint) == 0
        && keys_load_agent(access.key_path, &keys, NULL) == ERR_OK
        && strcmp(keys.public_key, work->keys.public_key) == 0) {
        use_shared(work, access.key_path);
    }
    keys_wipe_agent(&keys);
    access_fini(&access);
}

/* Without --connect: the access file that the environment names, else its address, else
 * the coordinator that this work-dir's agent has joined, else the one that shares this
 * directory. access->endpoint stays NULL unless a file is to be used. */
static enum err_code
find_access(struct work *work, struct access *access, struct err *err)
{
    AUTO_FREE char *kept = fsx_path_join(work->work_dir, JOINED_FILE);
    const char *named = environ_nonempty(ACCESS_ENV);
    if (named != NULL && named[0] == '/' && access_read(named, access)) {
        use_shared(work, named);
        return ERR_OK;
    }
    if (environ_nonempty("WINNOW_CONNECT") != NULL) {
        return ERR_OK;
    }
    if (named != NULL) {
        return err_set(err, ERR_USAGE,
                       ACCESS_ENV
                       ": cannot use '%s': expected the absolute path of an access "
                       "file that exists on this host and only you can read",
                       named);
    }
    if (!access_read(kept, access) && access_find(access)) {
        use_shared(work, access->key_path);
    }
    return ERR_OK;
}

static enum err_code find_coordinator(struct work *work,
                                      const struct opts *opts,
                                      struct access *access,
                                      struct err *err)
{
    struct where where;
    where_resolve(opts, &where);
    if (!opt_given(opts, OPT_CONNECT) && find_access(work, access, err) != ERR_OK) {
        return err->code;
    }
    if (access->endpoint != NULL) {
        opt_warn_unused(opts, OPTS(OPT_KEY),
                        "without --connect: the coordinator's access file has a key");
        where.connect = access->endpoint;
        where.key = access->key_path;
    }
    if (where.connect == NULL) {
        return err_set(
            err, ERR_USAGE,
            "agent: --join TOKEN or --connect is missing: run `winnow invite` on the "
            "coordinator's machine to get a token, or start the agent in the directory "
            "given to `winnow coordinator --share`");
    }
    work->endpoint = mem_strdup(where.connect);
    work->has_keys = where.key != NULL;
    enum err_code code =
        work->has_keys ? keys_load_agent(where.key, &work->keys, err) : ERR_OK;
    if (code == ERR_OK && work->has_keys && access->endpoint == NULL) {
        find_shared(work);
    }
    return code;
}

/* Days of short jobs would leave a work-dir for every node in the project directory.
 * With results that are not collected yet the identity goes too: a new process under
 * it would make the coordinator give up their attempts. */
static void retire_work_dir(const struct work *work)
{
    AUTO_FREE char *task = task_find();
    bool in_job = task != NULL || environ_nonempty(JOB_ENV) != NULL;
    if (in_job && work->access_dir != NULL && work->used_dir != NULL
        && work->results != AGENT_RESULTS_HELD) {
        bool delivered = work->results == AGENT_RESULTS_DELIVERED;
        identity_retire(work->used_dir, delivered ? work->access_dir : NULL);
    }
}

/* A purged work-dir is rebuilt, but not the current directory around it. NULL: the
 * work-dir is elsewhere. */
static struct anchor *anchor_project(const char *work_dir)
{
    AUTO_FREE char *here = NULL;
    bool is_inside = fsx_real_path(".", &here, NULL) == ERR_OK
                     && (work_dir[0] != '/' || text_has_head(work_dir, here, '/'));
    return is_inside ? anchor_create("directory", here, ".", NULL) : NULL;
}

static int cmd_agent(const struct opts *opts)
{
    struct work work = { .hub = NULL };
    struct err err = {};
    struct access access = { .endpoint = NULL };
    const char *folder = opts->values[OPT_WORK_DIR];
    AUTO_FREE char *token = mem_strdup(token_given(opts));
    erase_token_variable();
    struct standby standby = standby_start();
    work.work_dir =
        folder != NULL ? mem_strdup(folder) : task_work_dir(network_fs_of(".") != NULL);
    struct anchor *project = anchor_project(work.work_dir);
    enum err_code code = token != NULL ? join(&work, opts, token, &err)
                                       : find_coordinator(&work, opts, &access, &err);
    int status = code == ERR_OK ? work_run(&work, opts) : output_fail(&err);
    if (code == ERR_OK) {
        joined_save(&work.joined, output_say);
    }
    if (folder == NULL) {
        retire_work_dir(&work);
    }
    standby_finish(&standby);
    anchor_destroy(project);
    keys_wipe_agent(&work.keys);
    joined_fini(&work.joined);
    access_fini(&access);
    mem_free(work.work_dir);
    mem_free(work.used_dir);
    mem_free(work.endpoint);
    mem_free(work.access_path);
    mem_free(work.access_dir);
    return status;
}

/* clang-format off */
const struct verb cli_agent = {
    .name = "agent", .fn = cmd_agent,
    .options = OPTS(OPT_JOIN, OPT_CONNECT, OPT_KEY, OPT_WORK_DIR, OPT_TIME, OPT_LEAD_TIME,
                    OPT_IDLE_EXIT, OFFER_OPTIONS, OPT_NODES, CACHE_OPTIONS),
    .says = { { OPT_CONNECT, "address of the coordinator, tcp://HOST:PORT (default: $WINNOW_CONNECT)" },
              { OPT_TIME, "exit after this long; start no longer trial (default: the job's limit)" } },
    .summary = "Start an agent, which runs trials on this machine",
    .text = "The agent retries while the coordinator is unreachable. On SIGTERM or SIGINT it\n"
            "terminates its trials (SIGTERM, then SIGKILL after the grace period) and\n"
            "notifies the coordinator, which requeues them immediately.\n\n"
            "With --join, the agent receives its own key and saves it in its work directory.\n"
            "Restart it with the same command or with `winnow agent` alone, even after the\n"
            "token has expired.\n",
    .example = "  winnow agent --connect tcp://10.0.0.5:5570 --slots 4 --key node7.key\n",
};
/* clang-format on */
