/* SPDX-License-Identifier: Apache-2.0 */
/* effect.h – everything the engine can ask the shell for, in order.
 *
 * An effect with `after_commit` may be carried out only once every record emitted
 * before it is on disk; coordinator/engine/outbox.h keeps that order. Strings and
 * arrays inside a message are owned by the effect (effect_fini), or borrowed from the
 * engine where said; the engine keeps what it lends as long as it lives.
 */
#ifndef COORDINATOR_ENGINE_EFFECT_H
#define COORDINATOR_ENGINE_EFFECT_H

#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/vec.h"
#include "core/ids.h"
#include "core/limit.h"
#include "core/message.h"
#include "core/record.h"
#include "core/spec/sweep_spec.h"
#include "core/states.h"

enum effect_kind {
    FX_PERSIST,     /* hand the record to the store */
    FX_SEND,        /* a message to an agent's connection */
    FX_SUGGEST,     /* run the sweep's sampler, answer with EV_SUGGESTED */
    FX_REPLY,       /* answer a request */
    FX_SWEEP_ENDED, /* the sweep came to rest: finished, stopped, failed or paused */
    FX_REGISTER,    /* make a version of a model, answer with EV_REGISTERED */
    FX_NOTIFY,      /* somebody wants to be told, as `notify` of the sweep says */
    FX_POOL,        /* call a site's program, answer with EV_POOL_SAID */
    FX_DRAINED,     /* after EV_SHUTDOWN: nothing runs any more */
    FX_WARN,        /* a line for the log */
    FX_NOTICE,      /* the same, for progress that is no warning */
    FX_HELD,        /* a sweep has lost its holder, or has one again */
    FX_OFFER,       /* of the shell, not the engine: an agent offers a file, and what it
                       said before is to be on disk when it is answered */
    FX_STAGED,      /* not from the engine: staged files have changed in the store */
    FX_KIND_NR
};

enum message_kind {
    TO_AGENT_HELLO_WANTED,
    TO_AGENT_WELCOME,
    TO_AGENT_REFUSE,
    TO_AGENT_SWEEP,
    TO_AGENT_ASSIGN,
    TO_AGENT_STOP,
    TO_AGENT_ACK,
    TO_AGENT_LOG_ACK,
    TO_AGENT_LIMITS,
    TO_AGENT_DROP,
    TO_AGENT_POSTED,
    TO_AGENT_DRAIN,
    TO_AGENT_NR
};

/* Borrowed from the engine, but for what message_fini of effect.c releases. */
struct message {
    enum message_kind kind;
    union {
        struct msg_welcome welcome;
        struct msg_refuse refuse;
        struct msg_sweep sweep;
        struct msg_assign assign;
        struct msg_stop stop;
        struct msg_ack ack;
        struct msg_log_ack log_ack;
        struct limits limits; /* items owned, texts borrowed from the engine */
        struct msg_drop drop;
        struct msg_posted posted;
    } as;
};

struct fx_suggest {
    uint32_t sweep;
    uint32_t revision; /* of the sweep's file: engine_revision_spec */
    uint32_t first;    /* number of the first trial */
    uint32_t count;
    uint64_t cursor;
    size_t history_len; /* rows of the history that count */
    double *open;       /* owned: points of the open trials, with room for `count` more;
                           NULL when the sampler does not learn */
    size_t open_len;
    struct budget_progress progress; /* for the first trial */
};

struct fx_reply {
    uint64_t token;
    enum err_code code;
    char *text; /* owned: the error's text, or JSON */
};

struct fx_sweep_ended {
    uint32_t sweep;
    enum sweep_state state;
};

/* What the trial left at `model` of the sweep's file. */
struct fx_register {
    uint32_t sweep;
    uint32_t trial;
    uint32_t run; /* the number of the trial's run that has the model */
};

struct fx_notify {
    uint32_t sweep;
    enum notify_event event;
    uint32_t trial; /* NOTIFY_BEST: the trial and its value */
    double value;
    char *agent; /* NOTIFY_ASIDE; owned */
    char *cause; /* one line; owned, may be NULL */
};

struct pool_call;

struct fx_offer {
    char hash[65]; /* SHA-256 in hex digits */
    uint64_t size;
};

struct fx_held {
    uint32_t sweep;
    bool is_held;
};

struct effect {
    enum effect_kind kind;
    bool after_commit;
    uint64_t peer;   /* FX_SEND, FX_OFFER */
    uint64_t holder; /* whom a line or FX_POOL concerns; 0: the primary holder */
    union {
        struct record *record; /* owned */
        struct message message;
        struct fx_suggest suggest;
        struct fx_reply reply;
        struct fx_sweep_ended sweep_ended;
        struct fx_notify notify;
        struct fx_register registers;
        struct pool_call *pool; /* owned */
        char *warning;          /* owned */
        struct fx_held held;
        struct fx_offer offer;
    } as;
};

/* What one or more steps asked for, in order. Zeroed is empty. */
struct effects {
    VEC(struct effect) list;
};

/* Releases what the effect owns, unless it was taken (set to NULL). */
void effect_fini(struct effect *effect);

/* Releases all effects and the list's memory. */
void effects_fini(struct effects *effects);

#endif
