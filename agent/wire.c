/* SPDX-License-Identifier: Apache-2.0 */
/* wire.c – see wire.h.
 * Owns the table of which message becomes which event. Does not know what a message
 * looks like (proto/wire/ does), and sessions: what may be said when is the core's
 * affair. */
#include "agent/wire.h"

#include "proto/wire/wire.h"

typedef bool (*read_fn)(const Winnow__Envelope *env, struct wire_in *in);

static bool read_hello_wanted(const Winnow__Envelope *, struct wire_in *in)
{
    in->event.kind = AGENT_EV_HELLO_WANTED;
    return true;
}

static bool read_welcome(const Winnow__Envelope *env, struct wire_in *in)
{
    in->event.kind = AGENT_EV_WELCOME;
    return wire_read_welcome(&in->memory, env->welcome, &in->event.as.welcome, NULL)
           == ERR_OK;
}

static bool read_refuse(const Winnow__Envelope *env, struct wire_in *in)
{
    in->event.kind = AGENT_EV_REFUSE;
    in->event.as.refuse = wire_read_refuse(env->refuse);
    return true;
}

static bool read_assign(const Winnow__Envelope *env, struct wire_in *in)
{
    in->event.kind = AGENT_EV_ASSIGN;
    return wire_read_assign(env->assign, &in->event.as.assign, NULL) == ERR_OK;
}

static bool read_stop(const Winnow__Envelope *env, struct wire_in *in)
{
    in->event.kind = AGENT_EV_STOP;
    return wire_read_stop(env->stop, &in->event.as.stop, NULL) == ERR_OK;
}

static bool read_ack(const Winnow__Envelope *env, struct wire_in *in)
{
    in->event.kind = AGENT_EV_ACK;
    return wire_read_ack(env->ack, &in->event.as.ack, NULL) == ERR_OK;
}

static bool read_log_ack(const Winnow__Envelope *env, struct wire_in *in)
{
    in->event.kind = AGENT_EV_LOG_ACK;
    return wire_read_log_ack(env->log_ack, &in->event.as.log_ack, NULL) == ERR_OK;
}

static bool read_limits(const Winnow__Envelope *env, struct wire_in *in)
{
    in->event.kind = AGENT_EV_LIMITS;
    return wire_read_limits(&in->memory, env->limits, &in->event.as.limits, NULL)
           == ERR_OK;
}

static bool read_drop(const Winnow__Envelope *env, struct wire_in *in)
{
    in->event.kind = AGENT_EV_DROP;
    return wire_read_drop(env->drop, &in->event.as.drop, NULL) == ERR_OK;
}

static bool read_posted(const Winnow__Envelope *env, struct wire_in *in)
{
    in->event.kind = AGENT_EV_POSTED;
    return wire_read_posted(env->posted, &in->event.as.posted, NULL) == ERR_OK;
}

static bool read_blob_have(const Winnow__Envelope *env, struct wire_in *in)
{
    in->event.kind = AGENT_EV_BLOB_HAVE;
    return wire_read_blob_have(env->blob_have, &in->event.as.blob_have, NULL) == ERR_OK;
}

/* The others are no affair of the core's: agent.c. */
static const read_fn READERS[MSG_TYPE_NR] = {
    [MSG_HELLO_WANTED] = read_hello_wanted,
    [MSG_WELCOME] = read_welcome,
    [MSG_REFUSE] = read_refuse,
    [MSG_ASSIGN] = read_assign,
    [MSG_STOP] = read_stop,
    [MSG_ACK] = read_ack,
    [MSG_LOG_ACK] = read_log_ack,
    [MSG_LIMITS] = read_limits,
    [MSG_DROP] = read_drop,
    [MSG_POSTED] = read_posted,
    [MSG_BLOB_HAVE] = read_blob_have,
};

bool wire_read(const struct codec_message *message, struct wire_in *in)
{
    *in = (struct wire_in){};
    return READERS[message->type] != NULL && READERS[message->type](message->env, in);
}

void wire_in_fini(struct wire_in *in)
{
    wire_memory_fini(&in->memory);
}
