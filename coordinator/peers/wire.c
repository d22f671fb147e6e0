/* SPDX-License-Identifier: Apache-2.0 */
/* wire.c – converts messages from agents to engine events.
 * The messages themselves are decoded in proto/wire/. */
#include "coordinator/peers/wire.h"

#include "base/base.h"

void wire_fini(struct wire *wire)
{
    wire_memory_fini(&wire->memory);
}

typedef enum err_code (*read_fn)(struct wire_memory *memory,
                                 const Winnow__Envelope *env,
                                 struct event *event,
                                 struct err *err);

static enum err_code read_hello(struct wire_memory *memory,
                                const Winnow__Envelope *env,
                                struct event *event,
                                struct err *err)
{
    event->kind = EV_HELLO;
    return wire_read_hello(memory, env->hello, &event->as.hello, err);
}

static enum err_code read_report(struct wire_memory *memory,
                                 const Winnow__Envelope *env,
                                 struct event *event,
                                 struct err *err)
{
    event->kind = EV_REPORT;
    return wire_read_report(memory, env->report, &event->as.report, err);
}

static enum err_code read_log(struct wire_memory *,
                              const Winnow__Envelope *env,
                              struct event *event,
                              struct err *err)
{
    event->kind = EV_LOG;
    return wire_read_log(env->log, &event->as.log, err);
}

static enum err_code read_heartbeat(struct wire_memory *,
                                    const Winnow__Envelope *env,
                                    struct event *event,
                                    struct err *)
{
    event->kind = EV_HEARTBEAT;
    event->as.heartbeat = wire_read_heartbeat(env->heartbeat);
    return ERR_OK;
}

static enum err_code read_bye(struct wire_memory *memory,
                              const Winnow__Envelope *env,
                              struct event *event,
                              struct err *)
{
    event->kind = EV_BYE;
    event->as.bye_cause = wire_read_bye(memory, env->bye);
    return ERR_OK;
}

static enum err_code read_kept(struct wire_memory *,
                               const Winnow__Envelope *env,
                               struct event *event,
                               struct err *err)
{
    event->kind = EV_KEPT;
    return wire_read_kept(env->kept, &event->as.kept, err);
}

/* Files and requests are no affair of the engine's: dispatch.c. */
static const read_fn READERS[MSG_TYPE_NR] = {
    [MSG_HELLO] = read_hello, [MSG_REPORT] = read_report,
    [MSG_LOG] = read_log,     [MSG_HEARTBEAT] = read_heartbeat,
    [MSG_BYE] = read_bye,     [MSG_KEPT] = read_kept,
};

enum err_code wire_event(struct wire *wire,
                         const struct codec_message *msg,
                         const char *user,
                         struct event *event,
                         struct err *err)
{
    ASSERT(READERS[msg->type] != NULL);
    enum err_code code = READERS[msg->type](&wire->memory, msg->env, event, err);
    if (code == ERR_OK && event->kind == EV_HELLO) {
        event->as.hello.user = user;
    }
    return code;
}

/* 0 stands for a time that was not said. */
static void mend(int64_t *time_ms, int64_t ahead_ms)
{
    *time_ms = *time_ms != 0 ? num_add_sat_i64(*time_ms, -ahead_ms) : 0;
}

void wire_mend_times(struct wire *wire, struct event *event, int64_t ahead_ms)
{
    struct report *report = &event->as.report;
    ASSERT(event->kind == EV_REPORT);
    mend(&report->started.time_ms, ahead_ms);
    mend(&report->ended.start_ms, ahead_ms);
    mend(&report->ended.end_ms, ahead_ms);
    for (size_t i = 0; i < wire->memory.times.len; i++) {
        mend(&wire->memory.times.ptr[i], ahead_ms);
    }
}
