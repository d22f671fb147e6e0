/* SPDX-License-Identifier: Apache-2.0 */
/* fetch.c – polls a home or a coordinator for changes.
 *
 * The number of the last event shows whether anything has changed. The full trial
 * history is read only after more trials have ended, and after a pause proportional
 * to the duration of the previous read. */
#include "cli/top/internal.h"

#include "base/json_reader.h"
#include "base/minmax.h"
#include "base/sys/clock.h"
#include "cli/io/interrupted.h"
#include "cli/io/listing.h"
#include "cli/io/pages.h"
#include "client/connection/client.h"
#include "client/launch/launch.h"
#include "core/cause.h"

/* After reading a trend, wait this many times as long as the read took. */
#define TREND_PAUSE 300

/* While a coordinator runs, a sweep can become interrupted without an event. */
#define REFRESH_MS 3000

/* How much of a log is shown at first. */
#define LOG_BYTES_FIRST 65536
#define POINTS_MAX      20000

struct top_fetch {
    const struct where *where;
    struct look *look;     /* NULL: disconnected */
    struct client *client; /* to the coordinator of a local home; NULL: none */
    int64_t last_event;
    bool has_coordinator;
    struct mono refresh_at;
    struct wait_reasons reasons;
    /* the displayed sweep, as of the last `ls` */
    char *sweep;  /* its id; NULL: none */
    char *metric; /* of its objective */
    int64_t running, ended, failed;
    /* progress of reading that sweep */
    int64_t ended_read, failed_read;
    struct mono trend_at, budget_at; /* earliest times of the next reads */
};

enum err_code
top_fetch_open(const struct where *where, struct top_fetch **out, struct err *err)
{
    struct top_fetch *fetch = mem_alloc(sizeof *fetch);
    fetch->where = where;
    fetch->last_event = -1;
    enum err_code code = look_open(where, &fetch->look, err);
    if (code != ERR_OK) {
        top_fetch_close(fetch);
        return code;
    }
    *out = fetch;
    return ERR_OK;
}

static void disconnect(struct top_fetch *fetch)
{
    look_close(fetch->look);
    client_close(fetch->client);
    fetch->look = NULL;
    fetch->client = NULL;
    fetch->last_event = -1;
}

void top_fetch_close(struct top_fetch *fetch)
{
    if (fetch != NULL) {
        disconnect(fetch);
        wait_reasons_fini(&fetch->reasons);
        mem_free(fetch->sweep);
        mem_free(fetch->metric);
        mem_free(fetch);
    }
}

/* ---- actions ---- */

static void run_action(struct top_fetch *fetch,
                       const struct top_action *request,
                       struct top_update *out)
{
    AUTO_JSON json_t *response = NULL;
    struct err err = {};
    struct trial_range range = {};
    const char *cause = request->verb == STEER_PAUSE ? cause_text(CAUSE_USER_PAUSE)
                        : request->verb == STEER_RESUME
                            ? "resumed from the command line"
                        : request->verb == STEER_STOP ? "stopped from the command line"
                                                      : "retried from the command line";
    struct ev_steer event = { .verb = request->verb,
                              .sweep = request->sweep,
                              .cause = cause };
    if (request->trial != NO_TRIAL) {
        range =
            (struct trial_range){ (uint32_t)request->trial, (uint32_t)request->trial };
        event.trials =
            (struct steer_trials){ .ranges = &range, .ranges_len = 1, .states = 0 };
    }
    bool is_held = true;
    out->message_is_error =
        where_steer(fetch->where, &event, &is_held, &response, &err) != ERR_OK;
    out->message =
        out->message_is_error ? mem_strdup(err.msg)
        : !is_held && request->verb == STEER_RESUME
            ? mem_strdup("no command is running the sweep; use `winnow resume`")
        : request->verb == STEER_RETRY
            ? mem_printf("%s: %lld requeued", json_text(response, "name"),
                         (long long)json_int(response, "retried"))
            : mem_printf("%s is now %s", json_text(response, "name"),
                         json_text(response, "state"));
}

/* ---- the sweep ---- */

static const json_t *find_sweep(const json_t *sweeps, const char *id)
{
    size_t i = 0;
    const json_t *sweep = NULL;
    json_array_foreach(sweeps, i, sweep)
    {
        if (id == NULL || strcmp(json_text(sweep, "id"), id) == 0) {
            return sweep;
        }
    }
    return NULL;
}

/* The number of trials and the time left, as the page shows them. */
static void read_budget(struct top_fetch *fetch, struct top_update *out)
{
    AUTO_JSON json_t *summary = NULL;
    struct mono start = clock_mono();
    if (mono_before(start, fetch->budget_at)
        || look_ask(fetch->look, "summary", "sweep", fetch->sweep, &summary, NULL)
               != ERR_OK) {
        return;
    }
    out->total = (uint64_t)json_int(summary, "total");
    out->ends_ms = clock_wall().ms + json_int(summary, "left_ms");
    out->has_total = true;
    struct mono end = clock_mono();
    fetch->budget_at = mono_add_ms(end, mono_until_ms(end, start) * TREND_PAUSE);
}

static void read_trend(struct top_fetch *fetch, struct top_update *out)
{
    AUTO_JSON json_t *args = json_object();
    AUTO_JSON json_t *columns = NULL;
    struct mono start = clock_mono();
    json_put_str(args, "sweep", fetch->sweep);
    json_put_i64(args, "points", 0);
    if (mono_before(start, fetch->trend_at)
        || look_query(fetch->look, "columns", args, &columns, NULL) != ERR_OK) {
        return;
    }
    trend_read(columns, &out->trend);
    out->has_trend = true;
    struct mono end = clock_mono();
    fetch->trend_at = mono_add_ms(end, mono_until_ms(end, start) * TREND_PAUSE);
}

/* Failures and the trend change only when trials end. */
static void fetch_sweep(struct top_fetch *fetch, struct top_update *out)
{
    read_budget(fetch, out);
    if (fetch->failed != fetch->failed_read) {
        out->failures = top_failures(fetch->look, fetch->sweep);
        fetch->failed_read = fetch->failed;
    }
    if (fetch->ended != fetch->ended_read) {
        read_trend(fetch, out);
        fetch->ended_read = out->has_trend ? fetch->ended : fetch->ended_read;
    }
}

/* Selects the sweep, and resets the cached state if it is a different one. */
static void choose(struct top_fetch *fetch, const json_t *sweep)
{
    const char *id = json_text(sweep, "id");
    if (fetch->sweep == NULL || strcmp(fetch->sweep, id) != 0) {
        mem_free(fetch->sweep);
        mem_free(fetch->metric);
        fetch->sweep = mem_strdup(id);
        fetch->metric = mem_strdup(json_text(sweep, "metric"));
        fetch->ended_read = fetch->failed_read = -1;
        fetch->trend_at = fetch->budget_at = (struct mono){};
    }
    fetch->running = top_sweep_count(sweep, "running");
    fetch->failed = top_sweep_count(sweep, "failed");
    fetch->ended = fetch->failed + top_sweep_count(sweep, "finished")
                   + top_sweep_count(sweep, "pruned")
                   + top_sweep_count(sweep, "cancelled");
}

/* ---- trials ---- */

static enum err_code search(struct top_fetch *fetch,
                            const struct top_request *request,
                            struct top_update *out)
{
    AUTO_JSON json_t *args = json_object_with("sweep", fetch->sweep);
    json_put_i64(args, "max_results", request->rows);
    json_put_optional(args, "filter", request->filter);
    json_put_optional(args, "order_by", request->order);
    json_put_optional(args, "page_token", request->token);
    return look_query(fetch->look, "search_trials", args, &out->page, &out->error);
}

static void read_log(struct top_fetch *fetch,
                     const struct top_request *request,
                     json_t *args,
                     json_t **out)
{
    int64_t offset = request->log;
    if (offset < 0) {
        AUTO_JSON json_t *size = NULL;
        json_put_i64(args, "limit", 0);
        if (look_query(fetch->look, "log", args, &size, NULL) != ERR_OK) {
            return;
        }
        offset = json_int(size, "size") - LOG_BYTES_FIRST;
    }
    json_put_i64(args, "offset", MAX_OF(offset, 0));
    json_put_i64(args, "limit", LOG_BYTES_FIRST);
    IGNORE_ERR(look_query(fetch->look, "log", args, out, NULL), "it has none yet");
}

/* Fetches the open trial's row, and the new parts of its curve and log. */
static void open_trial(struct top_fetch *fetch,
                       const struct top_request *request,
                       struct top_update *out)
{
    AUTO_FREE char *run =
        mem_printf("%s/%lld", fetch->sweep, (long long)request->trial);
    AUTO_JSON json_t *log_args = json_object();
    AUTO_JSON json_t *args = json_object();
    if (look_ask(fetch->look, "show", "ref", run, &out->trial, NULL) != ERR_OK) {
        return;
    }
    json_put_str(log_args, "run", run);
    json_put_str(args, "run", run);
    json_put_str(args, "key", fetch->metric);
    int64_t attempt = json_int(out->trial, "attempts");
    struct top_request from = { .log = request->log, .points = request->points };
    if (attempt != request->attempt) {
        from = (struct top_request){ .log = -1, .points = 0 };
    }
    json_put_i64(args, "offset", from.points);
    json_put_i64(args, "limit", POINTS_MAX);
    IGNORE_ERR(look_query(fetch->look, "metrics", args, &out->points, NULL),
               "it has none yet");
    read_log(fetch, &from, log_args, &out->log);
}

/* ---- polling ---- */

/* Only a running coordinator has the list of agents. */
static void fetch_agents(struct top_fetch *fetch, struct top_update *out)
{
    enum err_code code = ERR_OK;
    if (fetch->where->connect != NULL) {
        code = look_query(fetch->look, "agents", NULL, &out->agents, NULL);
    } else if (out->has_coordinator) {
        if (fetch->client == NULL) {
            code = where_open_client(fetch->where, &fetch->client, NULL);
        }
        if (code == ERR_OK) {
            code = client_request(fetch->client, "agents", NULL, &out->agents, NULL);
        }
    }
    if (code != ERR_OK || !out->has_coordinator) {
        client_close(fetch->client);
        fetch->client = NULL;
    }
    if (out->agents == NULL) {
        out->agents = json_array();
    }
}

/* Whether an event was written, or a coordinator started or exited, since the last
 * call, or a refresh is due. */
static enum err_code
find_change(struct top_fetch *fetch, bool *changed, struct err *err)
{
    AUTO_JSON json_t *events = NULL;
    enum err_code code = look_query(fetch->look, "events", NULL, &events, err);
    int64_t last = json_int(events, "last");
    bool has_coordinator = look_is_held(fetch->look);
    struct mono now = clock_mono();
    bool may_change = has_coordinator || fetch->reasons.of_jobs != NULL;
    *changed = last != fetch->last_event || has_coordinator != fetch->has_coordinator
               || (may_change && mono_before(fetch->refresh_at, now));
    fetch->refresh_at = *changed ? mono_add_ms(now, REFRESH_MS) : fetch->refresh_at;
    fetch->last_event = last;
    fetch->has_coordinator = has_coordinator;
    return code;
}

/* The user's own newest sweep, or else anybody's. */
static const json_t *default_sweep(struct top_fetch *fetch, const json_t *sweeps)
{
    AUTO_JSON json_t *last = NULL;
    struct err err = {};
    const json_t *own =
        look_ask(fetch->look, "resolve", "ref", "last", &last, &err) == ERR_OK
            ? find_sweep(sweeps, json_text(last, "run_id"))
            : NULL;
    return own != NULL ? own : find_sweep(sweeps, NULL);
}

/* Lists all sweeps and selects the requested one. */
static enum err_code fetch_sweeps(struct top_fetch *fetch,
                                  const struct top_request *request,
                                  struct top_update *out)
{
    enum err_code code = look_query(fetch->look, "ls", NULL, &out->sweeps, &out->error);
    if (code != ERR_OK) {
        return code;
    }
    internal_rows_hide(out->sweeps, request->sweep);
    wait_reasons_add(&fetch->reasons, fetch->where, out->sweeps);
    if (request->reload) {
        mem_free(fetch->sweep);
        fetch->sweep = NULL;
    }
    const json_t *sweep = find_sweep(out->sweeps, request->sweep);
    if (sweep == NULL || request->sweep == NULL) {
        sweep = default_sweep(fetch, out->sweeps);
    }
    if (sweep != NULL) {
        choose(fetch, sweep);
    }
    return ERR_OK;
}

static enum err_code fetch_home(struct top_fetch *fetch,
                                const struct top_request *request,
                                struct top_update *out)
{
    bool changed = false;
    enum err_code code = ERR_OK;
    if (fetch->look == NULL) {
        code = look_open(fetch->where, &fetch->look, &out->error);
    }
    if (code == ERR_OK) {
        look_keep_spelling(fetch->look);
        code = find_change(fetch, &changed, &out->error);
    }
    if (code == ERR_OK && (changed || request->force)) {
        code = fetch_sweeps(fetch, request, out);
    }
    if (code != ERR_OK || fetch->sweep == NULL) {
        return code;
    }
    out->sweep = mem_strdup(fetch->sweep);
    fetch_sweep(fetch, out);
    /* The points and the log of a trial that runs come without events. */
    if (request->trial != NO_TRIAL
        && (changed || request->force || fetch->running > 0)) {
        open_trial(fetch, request, out);
    }
    return changed || request->force ? search(fetch, request, out) : ERR_OK;
}

void top_fetch(struct top_fetch *fetch,
               const struct top_request *request,
               struct top_update *out)
{
    *out = (struct top_update){ .disconnected = false };
    if (request->action.wanted) {
        run_action(fetch, &request->action, out);
    }
    enum err_code code = fetch_home(fetch, request, out);
    interrupted_show(out->sweeps);
    interrupted_show(json_object_get(out->page, "trials"));
    interrupted_show(out->trial);
    out->rejected = code == ERR_INVALID || code == ERR_USAGE;
    out->disconnected = code != ERR_OK && !out->rejected;
    out->has_coordinator = fetch->has_coordinator;
    if (out->disconnected) {
        disconnect(fetch);
    } else {
        fetch_agents(fetch, out);
    }
}
