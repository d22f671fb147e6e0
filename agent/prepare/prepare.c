/* SPDX-License-Identifier: Apache-2.0 */
/* prepare.c – the steps of a preparation, and who waits for it.
 *
 *            first to join          last step done
 *   nothing ───────────────▶ busy ──────────────────▶ ready
 *      ▲                     │  │                       │
 *      ├──── a step failed ──┘  │ all left: hurried     │
 *      ├──── step ended ◀───────┘                       │
 *      └──── nobody used it for PREPARE_KEEP_MS ────────┘
 *
 * Owns: the table of preparations, their order of steps, their logs, one timer.
 * Knows: the core must hear of each change, but never from inside its own effects.
 * Does not know: what a step does. */
#include "agent/prepare/prepare.h"

#include <stdarg.h>

#include "agent/engine/agent_core.h"
#include "agent/files/work_copy.h"
#include "agent/prepare/environment.h"
#include "agent/process/trial_log.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "base/strbuf.h"
#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "base/sys/log.h"

#define NOT_DUE INT64_MAX
#define NO_NEWS (-1)

static const struct prepare_step *const STEPS[] = { &prepare_project, &prepare_config,
                                                    &prepare_inputs,
                                                    &prepare_environment };

/* ---- what was made ----------------------------------------------------------------
 */

void prepared_set_root(struct prepared *prepared,
                       const struct sweep_file *sweep,
                       const char *root)
{
    mem_free(prepared->root);
    mem_free(prepared->directory);
    prepared->root = mem_strdup(root);
    prepared->directory = project_workdir(&sweep->spec->project, root);
}

bool prepared_is_sent(const struct prepared *prepared)
{
    return (prepared->project.fd >= 0 && prepared->left_out.directory == NULL)
           || (prepared->env != NULL && prepared->env->has_project_copy);
}

struct prepared *prepared_ref(struct prepared *prepared)
{
    prepared->refs++;
    return prepared;
}

void prepared_unref(struct prepared *prepared)
{
    if (prepared == NULL || --prepared->refs > 0) {
        return;
    }
    work_copies_close(prepared->copies);
    environment_destroy(prepared->env);
    cache_close(&prepared->project);
    left_out_fini(&prepared->left_out);
    prepared_inputs_fini(&prepared->inputs);
    strbuf_fini(&prepared->config);
    mem_free(prepared->root);
    mem_free(prepared->directory);
    mem_free(prepared);
}

static struct prepared *prepared_create(void)
{
    struct prepared *prepared = mem_alloc(sizeof *prepared);
    prepared->refs = prepared->owners = 1;
    prepared->project.fd = -1;
    return prepared;
}

/* ---- telling the core -------------------------------------------------------------
 */

static void timer_set(struct preparer *preparer);

/* The core hears the news soon: never from inside a step, which may have more to do. */
static void kick(struct preparer *preparer)
{
    preparer->has_news = true;
    timer_set(preparer);
}

static bool next_log(const struct preparation *prep, struct agent_event *event)
{
    LIST_FOREACH (node, &prep->waits) {
        struct prepare_wait *wait = container_of(node, struct prepare_wait, node);
        if (wait->log->size > wait->log_told) {
            wait->log_told = wait->log->size;
            *event = (struct agent_event){ .kind = AGENT_EV_LOG_GREW,
                                           .serial = wait->serial,
                                           .as.log_size = wait->log->size };
            return true;
        }
    }
    return false;
}

static bool next_news(struct preparation *prep, struct agent_event *event)
{
    if (prep->news == NO_NEWS) {
        return false;
    }
    *event = (struct agent_event){ .kind = AGENT_EV_PREPARATION };
    event->as.preparation =
        (struct agent_ev_preparation){ .sweep = prep->sweep->sweep,
                                       .revision = prep->sweep->revision,
                                       .what = (enum agent_preparation)prep->news,
                                       .cause = prep->cause.msg };
    prep->news = NO_NEWS;
    return true;
}

bool preparations_next(struct preparer *preparer, struct agent_event *event)
{
    size_t pos = 0;
    void *item = NULL;
    while (preparer->has_news && map_u64_next(&preparer->table, &pos, NULL, &item)) {
        if (next_log(item, event) || next_news(item, event)) {
            return true;
        }
    }
    preparer->has_news = false;
    return false;
}

/* ---- logs -------------------------------------------------------------------------
 */

static void log_give(const struct preparer *preparer,
                     const struct prepare_wait *wait,
                     struct str bytes)
{
    trial_log_append(wait->log, bytes.ptr, bytes.len,
                     preparer->ops->is_away(preparer->ctx));
}

/* Keeps the newest part, from a line's beginning on. */
static void log_keep(struct strbuf *log, const char *bytes, size_t n)
{
    if (log->len + n > PREPARE_LOG_BYTES) {
        struct str all = strbuf_str(log);
        struct str rest = str_sub(all, all.len / 2, all.len);
        rest = str_sub(rest, str_chr(rest, '\n') + 1, rest.len);
        AUTO_FREE char *copy = mem_strndup(rest.ptr, rest.len);
        strbuf_reset(log);
        strbuf_add(log, copy, rest.len);
    }
    strbuf_add(log, bytes, n);
}

void prepare_log(struct preparation *prep, const char *bytes, size_t n)
{
    struct str text = secret_stream_add(&prep->unmasked, &prep->sweep->secrets,
                                        str_from_n(bytes, n), false);
    LIST_FOREACH (node, &prep->waits) {
        log_give(prep->preparer, container_of(node, struct prepare_wait, node), text);
    }
    size_t rest =
        text.len < PREPARE_LOG_BYTES / 2 ? 0 : text.len - PREPARE_LOG_BYTES / 2;
    log_keep(&prep->log, text.ptr + rest, text.len - rest);
    kick(prep->preparer);
}

void prepare_say(struct preparation *prep, const char *fmt, ...)
{
    AUTO_STRBUF struct strbuf line = STRBUF_INIT(LINE_BYTES_MAX);
    va_list args;
    va_start(args, fmt);
    strbuf_adds(&line, "winnow: ");
    strbuf_addv(&line, fmt, args);
    va_end(args);
    log_info("prepare", "sweep=%u revision=%u text=\"%s\"", prep->sweep->sweep,
             prep->sweep->revision, strbuf_cstr(&line) + strlen("winnow: "));
    strbuf_addc(&line, '\n');
    prepare_log(prep, line.ptr, line.len);
}

/* ---- the timer --------------------------------------------------------------------
 */

static void on_timer(uv_timer_t *timer)
{
    struct preparer *preparer = timer->data;
    int64_t now = clock_mono().ns;
    if (preparer->has_news) {
        preparer->ops->news(preparer->ctx);
    }
    size_t pos = 0;
    void *item = NULL;
    while (map_u64_next(&preparer->table, &pos, NULL, &item)) {
        struct preparation *prep = item;
        if (prep->wake_at <= now) {
            prep->wake_at = NOT_DUE;
            prep->wake(prep);
        }
    }
    timer_set(preparer);
}

static void timer_set(struct preparer *preparer)
{
    int64_t at = preparer->has_news ? 0 : NOT_DUE;
    size_t pos = 0;
    void *item = NULL;
    while (at > 0 && map_u64_next(&preparer->table, &pos, NULL, &item)) {
        const struct preparation *prep = item;
        at = MIN_OF(prep->wake_at, at);
    }
    if (preparer->closing) {
        return;
    }
    if (at == NOT_DUE) {
        uv_timer_stop(&preparer->timer);
    } else {
        uint64_t ms = (uint64_t)mono_until_ms((struct mono){ at }, clock_mono());
        uv_timer_start(&preparer->timer, on_timer, ms, 0);
    }
}

static void
wake_set(struct preparation *prep, int64_t ms, void (*fn)(struct preparation *prep))
{
    prep->wake_at = mono_add_ms(clock_mono(), ms).ns;
    prep->wake = fn;
    timer_set(prep->preparer);
}

void prepare_wake(struct preparation *prep,
                  int64_t ms,
                  void (*fn)(struct preparation *prep))
{
    ASSERT(prep->busy);
    wake_set(prep, ms, fn);
}

/* ---- life -------------------------------------------------------------------------
 */

static void let_go(struct preparation *prep)
{
    prep->ready = false;
    if (prep->made != NULL) {
        prep->made->owners--;
    }
    prepared_unref(mem_take(&prep->made));
}

static void prep_free(struct preparation *prep)
{
    ASSERT(!prep->busy && list_is_empty(&prep->waits));
    let_go(prep);
    sweep_file_unref(prep->sweep);
    strbuf_fini(&prep->log);
    secret_stream_fini(&prep->unmasked);
    mem_free(prep);
}

static struct preparation *prep_create(struct preparer *preparer,
                                       struct sweep_file *sweep)
{
    struct preparation *prep = mem_alloc(sizeof *prep);
    prep->preparer = preparer;
    prep->sweep = sweep;
    sweep->refs++;
    prep->key = sweep_file_key(sweep->sweep, sweep->revision);
    prep->news = NO_NEWS;
    prep->wake_at = NOT_DUE;
    list_init(&prep->waits);
    strbuf_init(&prep->log, PREPARE_LOG_BYTES);
    map_u64_set(&preparer->table, prep->key, prep);
    return prep;
}

static void step_begin(struct preparation *prep)
{
    prep->busy = true;
    STEPS[prep->step]->begin(prep);
}

/* The coordinator may have sent the sweep again, and know more of its project now. */
static void take_newest(struct preparation *prep)
{
    const struct preparer *preparer = prep->preparer;
    struct sweep_file *sweep = preparer->ops->newest(preparer->ctx, prep->key);
    if (sweep != NULL) {
        sweep->refs++;
        sweep_file_unref(prep->sweep);
        prep->sweep = sweep;
    }
}

/* Programs may come and go in quick succession: only what stays unused is let go. */
static void look_at_use(struct preparation *prep)
{
    bool used = prep->made->refs > prep->made->owners;
    if (!used && prep->unused) {
        let_go(prep);
        prep->news = AGENT_PREPARATION_GONE;
        kick(prep->preparer);
        return;
    }
    prep->unused = !used;
    wake_set(prep, PREPARE_KEEP_MS, look_at_use);
}

static void become_ready(struct preparation *prep)
{
    prep->ready = true;
    prep->unused = false;
    prep->news = AGENT_PREPARATION_READY;
    wake_set(prep, PREPARE_KEEP_MS, look_at_use);
}

/* As most cells of a matrix do. Only a package is sure to be the same for both. */
static bool needs_the_same(const struct preparation *a, const struct preparation *b)
{
    static const char *const keys[] = { "name",      "params", "space",
                                        "objective", "stop",   "budget",
                                        "tags",      "search", "experiment" };
    return a->sweep->package.hex[0] != '\0'
           && strcmp(a->sweep->package.hex, b->sweep->package.hex) == 0
           && strcmp(a->sweep->root, b->sweep->root) == 0
           && strcmp(a->sweep->spec->name, b->sweep->spec->name) != 0
           && !prepare_is_in_place(a) && !prepare_is_in_place(b)
           && sweep_spec_differs_only_in(a->sweep->spec, b->sweep->spec, keys,
                                         ARRAY_LEN(keys));
}

/* Each result holds descriptors and working copies, which a thousand cells would
 * exhaust. */
static struct prepared *find_shared(const struct preparation *prep)
{
    struct preparer *preparer = prep->preparer;
    for (size_t i = 1; i <= PREPARE_SHARED; i++) {
        const struct preparation *other = map_u64_get(
            &preparer->table,
            preparer->recent[(preparer->recent_count - i) % PREPARE_RECENT]);
        if (other != NULL && other->ready && needs_the_same(prep, other)
            && prepare_is_there(preparer, other->sweep)) {
            return other->made;
        }
    }
    return NULL;
}

/* The one that it displaces gives up its descriptors now, unless it is in use. */
static void add_recent(struct preparer *preparer, uint64_t key)
{
    uint64_t *slot = &preparer->recent[preparer->recent_count++ % PREPARE_RECENT];
    struct preparation *oldest = map_u64_get(&preparer->table, *slot);
    *slot = key;
    if (oldest != NULL && oldest->ready && list_is_empty(&oldest->waits)
        && (oldest->made->project.fd >= 0 || oldest->made->env != NULL
            || oldest->made->inputs.len > 0)) {
        oldest->unused = true;
        wake_set(oldest, 0, look_at_use);
    }
}

static void begin(struct preparation *prep)
{
    struct preparer *preparer = prep->preparer;
    take_newest(prep);
    strbuf_reset(&prep->log);
    struct prepared *shared = find_shared(prep);
    if (shared != NULL) {
        prep->made = prepared_ref(shared);
        shared->owners++;
        become_ready(prep);
        kick(preparer);
        return;
    }
    add_recent(preparer, prep->key);
    prep->step = 0;
    prep->made = prepared_create();
    step_begin(prep);
}

static void fail(struct preparation *prep, const struct err *err)
{
    let_go(prep);
    prep->cause = *err;
    prep->news = AGENT_PREPARATION_FAILED;
    prepare_say(prep, "%s", err->msg);
}

static void part_closed(struct preparer *preparer)
{
    if (--preparer->open == 0) { /* so the timer is among them */
        preparer->ops->closed(preparer->ctx);
    }
}

/* The step that nobody waited for is over; somebody may have come since. */
static void after_hurry(struct preparation *prep)
{
    struct preparer *preparer = prep->preparer;
    let_go(prep);
    prep->hurried = false;
    if (prep->dropped) {
        prep_free(prep);
        part_closed(preparer);
    } else if (!list_is_empty(&prep->waits)) {
        begin(prep);
    }
}

void prepare_done(struct preparation *prep, enum err_code code, const struct err *err)
{
    ASSERT(prep->busy);
    prep->busy = false;
    prep->wake_at = NOT_DUE;
    if (prep->hurried) {
        after_hurry(prep);
        return;
    }
    if (code != ERR_OK) {
        fail(prep, err);
    } else if (++prep->step < ARRAY_LEN(STEPS)) {
        step_begin(prep);
        return;
    } else {
        become_ready(prep);
    }
    kick(prep->preparer);
}

bool prepare_is_wanted(const struct preparation *prep)
{
    return !prep->hurried;
}

/* ---- who waits --------------------------------------------------------------------
 */

static void hurry(struct preparation *prep)
{
    if (prep->busy && !prep->hurried) {
        prep->hurried = true;
        if (STEPS[prep->step]->hurry != NULL) {
            STEPS[prep->step]->hurry(prep);
        }
    }
}

void prepare_join(struct preparer *preparer, struct prepare_wait *wait)
{
    uint64_t key = sweep_file_key(wait->sweep->sweep, wait->sweep->revision);
    struct preparation *prep = map_u64_get(&preparer->table, key);
    if (prep == NULL) {
        prep = prep_create(preparer, wait->sweep);
    }
    wait->prep = prep;
    list_add_tail(&prep->waits, &wait->node);
    if (!prep->busy && !prep->ready) {
        begin(prep);
    } else if (!prep->hurried) {
        log_give(preparer, wait, strbuf_str(&prep->log));
        kick(preparer);
    }
}

void prepare_leave(struct prepare_wait *wait)
{
    struct preparation *prep = wait->prep;
    if (prep == NULL) {
        return;
    }
    wait->prep = NULL;
    list_remove(&prep->waits, &wait->node);
    if (list_is_empty(&prep->waits)) {
        hurry(prep);
    }
}

bool prepare_is_there(struct preparer *preparer, const struct sweep_file *sweep)
{
    uint64_t key = sweep_file_key(sweep->sweep, sweep->revision);
    struct preparation *prep = map_u64_get(&preparer->table, key);
    if (prep == NULL || !prep->ready) {
        return false;
    }
    const struct environment *env = prep->made->env;
    bool input_changed = prepared_inputs_have_changed(&prep->made->inputs);
    if (!input_changed && fsx_is_dir(prep->made->directory)
        && (env == NULL || env->prefix == NULL || fsx_is_dir(env->prefix))) {
        return true;
    }
    if (!input_changed) { /* else the next preparation reports it */
        log_warn("prepared.gone", "sweep=%u revision=%u directory=%s", sweep->sweep,
                 sweep->revision, prep->made->directory);
    }
    prep->wake_at = NOT_DUE;
    let_go(prep);
    return false;
}

struct prepared *prepare_take(struct preparer *preparer, const struct sweep_file *sweep)
{
    uint64_t key = sweep_file_key(sweep->sweep, sweep->revision);
    struct preparation *prep = map_u64_get(&preparer->table, key);
    ASSERT(prep != NULL && prep->ready); /* the core starts nothing before */
    prep->unused = false;
    return prepared_ref(prep->made);
}

/* ---- for the agent ----------------------------------------------------------------
 */

void preparations_refresh(const struct preparer *preparer)
{
    size_t pos = 0;
    void *value = NULL;
    while (map_u64_next(&preparer->table, &pos, NULL, &value)) {
        const struct preparation *prep = value;
        if (prep->busy) {
            cache_refresh_claims(preparer->cache_dir);
        }
        if (prep->made != NULL) {
            cache_refresh_use(&prep->made->project);
        }
        for (size_t i = 0; prep->made != NULL && i < prep->made->inputs.len; i++) {
            cache_refresh_use(&prep->made->inputs.ptr[i].entry);
        }
        work_copies_trim(prep->made != NULL ? prep->made->copies : NULL);
        if (prep->made != NULL && prep->made->env != NULL) {
            cache_refresh_use(&prep->made->env->entry);
        }
    }
}

struct work_copies *preparations_share_copies(const struct preparer *preparer,
                                              const char *original)
{
    struct work_copies *copies = NULL;
    size_t pos = 0;
    void *value = NULL;
    while (copies == NULL && map_u64_next(&preparer->table, &pos, NULL, &value)) {
        const struct preparation *prep = value;
        copies =
            prep->made != NULL ? work_copies_share(prep->made->copies, original) : NULL;
    }
    return copies;
}

void preparations_drop_copies(const struct preparer *preparer)
{
    size_t pos = 0;
    void *value = NULL;
    while (map_u64_next(&preparer->table, &pos, NULL, &value)) {
        const struct preparation *prep = value;
        if (prep->made != NULL) {
            work_copies_close(mem_take(&prep->made->copies));
        }
    }
}

void preparer_init(struct preparer *preparer)
{
    map_u64_init(&preparer->table);
    uv_timer_init(preparer->loop, &preparer->timer);
    preparer->timer.data = preparer;
    preparer->open = 1;
    preparer->fetcher.loop = preparer->loop;
    list_init(&preparer->fetcher.list);
}

void preparations_drop(struct preparer *preparer)
{
    size_t pos = 0;
    void *item = NULL;
    while (map_u64_next(&preparer->table, &pos, NULL, &item)) {
        struct preparation *prep = item;
        map_u64_del(&preparer->table, prep->key);
        if (prep->busy) {
            prep->dropped = true;
            preparer->open++;
            hurry(prep);
        } else {
            prep_free(prep);
        }
    }
}

static void on_timer_closed(uv_handle_t *handle)
{
    part_closed(handle->data);
}

void preparations_close(struct preparer *preparer)
{
    preparer->closing = true;
    preparations_drop(preparer);
    uv_close((uv_handle_t *)&preparer->timer, on_timer_closed);
}

void preparer_fini(struct preparer *preparer)
{
    map_u64_fini(&preparer->table);
    mem_free(preparer->cache_dir);
}
