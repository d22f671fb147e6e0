/* SPDX-License-Identifier: Apache-2.0 */
/* holds.c – keeps the holds of connections, and ends a coordinator that has none. */
#include "coordinator/holds.h"

#include <stdarg.h>

#include "base/json_reader.h"
#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "coordinator/coordinator_internal.h"
#include "coordinator/engine/selection.h"
#include "coordinator/files/files.h"
#include "coordinator/files/staging.h"
#include "coordinator/hold_tasks.h"
#include "coordinator/peers/sessions.h"
#include "proto/addresses.h"
#include "store/sweep_marks.h"

/* Waiting requests are answered this often. It is below the redraw time of progress. */
#define TICK_MS 100
/* For the command that started the coordinator to connect. */
#define FIRST_HOLD_MS 5000
/* For a client to read its response and disconnect. */
#define LAST_RESPONSE_MS 2000
/* That wait for a command which is suspended; later ones are dropped. */
#define WARNINGS_MAX 1000

static void hold_fini(struct hold *hold)
{
    json_decref(hold->strings);
    json_decref(hold->sweeps);
    json_decref(hold->cells);
    json_decref(hold->warnings);
    json_decref(hold->tasks);
    vec_destroy_all(&hold->calls, pool_call_destroy);
    mem_free(hold->shell);
    mem_free(hold->name);
}

static void hold_destroy(struct hold *hold)
{
    hold_fini(hold);
    mem_free(hold);
}

void hold_set_strings(struct hold *hold, json_t *strings_taken)
{
    struct str shell = hold->setting.shell;
    json_decref(hold->strings);
    hold->strings = strings_taken;
    hold->setting = pool_setting_read(strings_taken);
    hold->setting.shell = shell;
}

struct hold *holds_find(const struct coordinator *c, uint64_t peer)
{
    for (size_t i = 0; i < c->holds.list.len; i++) {
        if (c->holds.list.ptr[i]->peer == peer) {
            return c->holds.list.ptr[i];
        }
    }
    return NULL;
}

static uint64_t holder_or_primary(const struct coordinator *c, uint64_t holder)
{
    return holder != 0 ? holder : engine_primary(c->engine);
}

const char *holds_primary_name(const struct coordinator *c)
{
    for (size_t i = 0; i < c->holds.list.len; i++) {
        if (c->holds.list.ptr[i]->holder == engine_primary(c->engine)) {
            return c->holds.list.ptr[i]->name;
        }
    }
    return NULL;
}

/* The newest, because a command that has reconnected may have left one behind. */
static struct hold *attached_hold(const struct coordinator *c, uint64_t holder)
{
    for (size_t i = c->holds.list.len; i-- > 0;) {
        struct hold *hold = c->holds.list.ptr[i];
        if (hold->shell != NULL && hold->holder == holder) {
            return hold;
        }
    }
    return NULL;
}

struct hold *holds_acting_for(struct coordinator *c, uint64_t holder)
{
    struct hold *hold = attached_hold(c, holder);
    hold = hold != NULL ? hold : attached_hold(c, engine_primary(c->engine));
    return hold != NULL ? hold : &c->holds.own;
}

struct hold *holds_take(struct coordinator *c,
                        const struct session *session,
                        const struct ev_hold *ev)
{
    struct hold *hold = holds_find(c, session->peer);
    if (hold == NULL) {
        hold = mem_alloc(sizeof *hold);
        hold->peer = session->peer;
        hold->warnings = json_array();
        json_array_extend(hold->warnings, c->holds.own.warnings);
        json_array_clear(c->holds.own.warnings);
        /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
        vec_push(&c->holds.list, hold);
        staging_resume(c->staging);
        IGNORE_ERR(uv_timer_again(&c->holds.timer), "it has been started before");
    }
    hold->holder = ev->holder;
    hold->heard = c->now;
    c->holds.idle_at = c->now;
    struct event event = coordinator_event(c, EV_HOLD, session->peer);
    event.as.hold = *ev;
    coordinator_step(c, &event);
    return hold;
}

void holds_give_up_home(struct coordinator *c)
{
    if (c->holds.is_on_demand && c->phase == PHASE_RUN) {
        c->holds.closing_since = clock_mono();
        c->cb.on_unneeded(c->ctx);
    }
}

bool holds_await_clients(const struct coordinator *c)
{
    size_t pos = 0;
    void *item = NULL;
    bool found = false;
    while (!found && map_u64_next(&c->sessions.by_peer, &pos, NULL, &item)) {
        const struct session *session = item;
        found = session->is_client && session->agent_id == NULL
                && session->transport != NULL
                && (session->transport == c->links[LINK_CONTROL].transport
                    || session->transport == c->links[LINK_TCP].transport);
    }
    return found
           && mono_diff_ms(clock_mono(), c->holds.closing_since) < LAST_RESPONSE_MS;
}

void holds_end(struct coordinator *c, uint64_t peer)
{
    for (size_t i = 0; i < c->holds.list.len; i++) {
        if (c->holds.list.ptr[i]->peer == peer) {
            struct hold *hold = c->holds.list.ptr[i];
            /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
            vec_remove_at(&c->holds.list, i);
            struct event event = coordinator_event(c, EV_PEER_LOST, peer);
            coordinator_step(c, &event);
            hold_tasks_end_calls(c, hold);
            hold_tasks_take_back(c, hold);
            hold_destroy(hold);
            if (c->holds.list.len == 0) {
                holds_give_up_home(c);
            }
            return;
        }
    }
}

/* Commands replace a coordinator that the user started, or that has lost its lease. */
void holds_fail(struct coordinator *c, const struct err *err)
{
    if (c->holds.is_on_demand && err->code != ERR_LOCKED) {
        (void)err_set(&c->holds.farewell, ERR_IO,
                      "%s; run the same command again to resume", err->msg);
    }
}

void holds_publish(const struct coordinator *c, const struct fx_held *held)
{
    sweep_mark_interrupted(c->holds.marks, held->sweep, !held->is_held);
}

void holds_respond(struct coordinator *c, const uint64_t *holder)
{
    for (size_t i = 0; i < c->holds.list.len; i++) {
        struct hold *hold = c->holds.list.ptr[i];
        if (hold->is_waiting && (holder == NULL || hold->holder == *holder)) {
            hold_respond(c, hold);
            coordinator_wake(c);
        }
    }
}

/* ---- quotas ---- */

uint64_t holds_quota(const struct coordinator *c, const struct hold *hold)
{
    return quota_smaller(hold->quota_bytes, c->artifact_quota_bytes);
}

/* A command names its own sweeps, whose files may arrive after they have ended. The
 * engine knows the adopted ones. */
static void
put_quotas(const struct coordinator *c, const struct hold *hold, json_t *out)
{
    int64_t quota = (int64_t)quota_smaller(holds_quota(c, hold), INT64_MAX);
    size_t len = engine_sweeps_active(c->engine, NULL, 0);
    AUTO_FREE uint32_t *keys = mem_alloc_array(len, sizeof *keys);
    engine_sweeps_active(c->engine, keys, len);
    for (size_t i = 0; i < len; i++) {
        struct sweep_summary sweep;
        engine_summary(c->engine, keys[i], &sweep);
        if (sweep.holder == hold->holder) {
            json_put_i64(out, sweep.run_id.hex, quota);
        }
    }
    for (size_t i = 0; i < json_array_size(hold->sweeps); i++) {
        const char *id = json_string_value(json_array_get(hold->sweeps, i));
        json_put_i64(out, text_or(id, ""), quota);
    }
}

json_t *holds_quotas(void *ctx, uint64_t *others_out)
{
    const struct coordinator *c = ctx;
    bool has_quota = false;
    for (size_t i = 0; i < c->holds.list.len; i++) {
        has_quota = has_quota || c->holds.list.ptr[i]->quota_bytes != 0;
    }
    if (!has_quota) {
        return NULL;
    }
    json_t *quotas = json_object();
    for (size_t i = 0; i < c->holds.list.len; i++) {
        put_quotas(c, c->holds.list.ptr[i], quotas);
    }
    /* Files that a pool's jobs have left arrive before the command holds their sweep.
     */
    if (c->holds.is_on_demand) {
        *others_out = holds_quota(c, c->holds.list.ptr[0]);
    }
    return quotas;
}

/* ---- the log ---- */

void hold_put_warnings(struct hold *hold, json_t *response)
{
    json_t *lines = json_array();
    json_t *texts = json_array();
    json_t *notices = json_array();
    for (size_t i = 0; i < json_array_size(hold->warnings); i++) {
        const json_t *warning = json_array_get(hold->warnings, i);
        if (json_str(warning, "line") == NULL) {
            json_push(notices, json_utf8(json_text(warning, "text")));
            continue;
        }
        json_push(lines, json_utf8(json_text(warning, "line")));
        json_push(texts, json_utf8(json_text(warning, "text")));
    }
    json_put(response, "warnings", lines);
    json_put(response, "warning_texts", texts);
    json_put(response, "notices", notices);
    json_array_clear(hold->warnings);
}

/* A notice has no `line`. */
static void add_warning(const struct hold *hold, const char *line, const char *text)
{
    if (json_array_size(hold->warnings) < WARNINGS_MAX) {
        json_t *warning = json_object();
        json_put_optional(warning, "line", line);
        json_put_optional(warning, "text", text);
        json_push(hold->warnings, warning);
    }
}

/* What concerns no holder is in the terminal of a coordinator that the user started. */
static void pass_on_warning(const struct coordinator *c,
                            const uint64_t *holder,
                            const char *line,
                            const char *text)
{
    for (size_t i = 0; i < c->holds.list.len; i++) {
        const struct hold *hold = c->holds.list.ptr[i];
        if (holder != NULL ? hold->holder == holder_or_primary(c, *holder)
                           : c->holds.is_on_demand) {
            add_warning(hold, line, text);
        }
    }
    if (c->holds.list.len == 0 && holder == NULL && c->holds.is_on_demand) {
        add_warning(&c->holds.own, line, text);
    }
}

static void
write_line(const struct coordinator *c, enum log_level level, const char *line)
{
    if (!c->holds.is_on_demand || c->phase != PHASE_RUN) {
        log_line(level, line, "%s", "");
    }
}

void coordinator_log(const struct coordinator *c,
                     enum log_level level,
                     const char *event,
                     const char *fmt,
                     ...)
{
    if (level > c->log_level_max) {
        return;
    }
    AUTO_STRBUF struct strbuf line = STRBUF_INIT(LINE_BYTES_MAX);
    strbuf_addf(&line, "%s ", event);
    va_list args;
    va_start(args, fmt);
    strbuf_addv(&line, fmt, args);
    va_end(args);
    if (level <= LOG_LEVEL_WARN) {
        pass_on_warning(c, NULL, strbuf_cstr(&line), NULL);
    }
    write_line(c, level, strbuf_cstr(&line));
}

void coordinator_warn(const struct coordinator *c, uint64_t holder, const char *text)
{
    if (c->log_level_max < LOG_LEVEL_WARN) {
        return;
    }
    char quoted[1024];
    AUTO_FREE char *line =
        mem_printf("warning text=%s", log_quote(str_from(text), quoted, sizeof quoted));
    pass_on_warning(c, &holder, line, text);
    write_line(c, LOG_LEVEL_WARN, line);
}

void coordinator_notice(const struct coordinator *c, uint64_t holder, const char *text)
{
    char quoted[1024];
    pass_on_warning(c, &holder, NULL, text);
    COORDINATOR_LOG(c, LOG_LEVEL_INFO, "notice", "text=%s",
                    log_quote(str_from(text), quoted, sizeof quoted));
}

/* ---- time ---- */

/* The command is suspended, or its machine has failed without closing the connection.
 */
static void end_silent_holds(struct coordinator *c)
{
    /* The command may be waiting for a response, or its poll may still be unread. */
    bool is_slow =
        c->disk == DISK_BLOCKED || c->removals.removal != NULL
        || mono_diff_ms(c->now, c->holds.checked_at) > TICK_MS + c->wire.lease_ms / 4;
    c->holds.checked_at = c->now;
    for (size_t i = c->holds.list.len; i-- > 0;) {
        struct hold *hold = c->holds.list.ptr[i];
        if (is_slow) {
            hold->heard = c->now;
        }
        if (mono_diff_ms(c->now, hold->heard) > c->wire.lease_ms) {
            holds_end(c, hold->peer);
            coordinator_wake(c);
        }
    }
}

static void on_tick(uv_timer_t *timer)
{
    struct coordinator *c = timer->data;
    if (c->phase == PHASE_FLUSH) {
        coordinator_wake(c); /* see holds_await_clients */
    }
    if (c->phase != PHASE_RUN || c->failed) {
        return;
    }
    c->now = clock_mono();
    c->wall = clock_wall();
    holds_respond(c, NULL);
    end_silent_holds(c);
    if (c->holds.list.len == 0 && !c->holds.is_on_demand) {
        uv_timer_stop(timer);
    } else if (c->holds.list.len == 0 && mono_before(c->holds.idle_at, c->now)) {
        holds_give_up_home(c);
    }
}

/* ---- opening ---- */

/* A coordinator that the user started continues the other sweeps. */
static void reserve_claimed_sweeps(struct coordinator *c)
{
    AUTO_FD int claims = sweep_marks_open(c->home);
    size_t len = engine_sweeps_active(c->engine, NULL, 0);
    AUTO_FREE uint32_t *keys = mem_alloc_array(len, sizeof *keys);
    engine_sweeps_active(c->engine, keys, len);
    for (size_t i = 0; i < len; i++) {
        struct sweep_summary sweep;
        engine_summary(c->engine, keys[i], &sweep);
        const char *matrix = engine_matrix_id(c->engine, keys[i]);
        if (engine_spec(c->engine, keys[i])->command == NULL
            || sweep_is_claimed(claims, sweep.run_id.hex)
            || (matrix != NULL && sweep_is_claimed(claims, matrix))) {
            engine_reserve(c->engine, keys[i]);
        }
    }
}

void holds_open(struct coordinator *c,
                const struct coordinator_config *config,
                int marks)
{
    struct holds *holds = &c->holds;
    AUTO_FREE char *connect = host_connect_address(coordinator_endpoint(c));
    json_t *strings = json_object();
    json_put_optional(strings, "programs", config->pools.programs);
    json_put_optional(strings, "folder", config->pools.folder);
    json_put_optional(strings, "winnow", config->pools.winnow);
    json_put_optional(strings, "connect", connect);
    json_put_optional(strings, "key", config->pools.key);
    json_put_optional(strings, "access", config->pools.access);
    hold_set_strings(&holds->own, strings);
    holds->marks = marks;
    holds->idle_at = mono_add_ms(clock_mono(), FIRST_HOLD_MS);
    (void)err_set(&holds->farewell, ERR_CLOSED, "the coordinator is shutting down");
    if (!holds->is_on_demand) {
        reserve_claimed_sweeps(c);
    }
    uv_timer_init(c->loop, &holds->timer);
    holds->timer.data = c;
    uv_timer_start(&holds->timer, on_tick, TICK_MS, TICK_MS);
    uv_unref((uv_handle_t *)&holds->timer);
}

/* The effects of the first step wait for its commit, but readers do not. */
void holds_started(struct coordinator *c)
{
    for (size_t i = 0; i < c->effects.list.len; i++) {
        if (c->effects.list.ptr[i].kind == FX_HELD) {
            holds_publish(c, &c->effects.list.ptr[i].as.held);
        }
    }
    sweep_mark_interrupted(c->holds.marks, SWEEP_MARKS_ALL, false);
}

void holds_fini(struct coordinator *c)
{
    vec_destroy_all(&c->holds.list, hold_destroy);
    hold_fini(&c->holds.own);
}
