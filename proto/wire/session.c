/* SPDX-License-Identifier: Apache-2.0 */
/* session.c – encodes and decodes session messages, and checks the limits on an agent's
 * description of itself. */
#include "proto/wire/wire.h"

#include "base/minmax.h"
#include "core/stored_rules.h"

/* Ten years; more could overflow a clock. */
#define JOB_MS_MAX     ((int64_t)10 * 365 * 24 * 3600 * 1000)
#define HOST_BYTES_MAX 255
#define HOME_ID_BYTES  32

/* ---- hello: attempts ---- */

/* One with all that it points to, so that they are one allocation. */
struct held_block {
    Winnow__Held held;
    Winnow__AttemptKey key;
};

#define HELD_FIELDS(X)                                                                 \
    X(ALWAYS, started)                                                                 \
    X(ALWAYS, ended)                                                                   \
    X(ALWAYS, next_seq)                                                                \
    X(ALWAYS, is_intact)                                                               \
    X(ALWAYS, boot)

static Winnow__Held *held_write(struct held_block *to, const struct held_attempt *from)
{
    winnow__held__init(&to->held);
    to->held.key = wire_key_write(&to->key, from->key);
    WIRE_WRITE(HELD_FIELDS, &to->held, from);
    return &to->held;
}

static enum err_code
held_read(const Winnow__Held *from, struct held_attempt *out, struct err *err)
{
    *out = (struct held_attempt){};
    WIRE_READ(HELD_FIELDS, out, from);
    return wire_key_read(from->key, &out->key, err);
}

static enum err_code
held_read_all(struct wire_memory *memory, const Winnow__Hello *from, struct err *err)
{
    if (from->n_held > WIRE_HELD_MAX) {
        return err_set(err, ERR_TOOBIG, "%zu attempts held, limit %d", from->n_held,
                       WIRE_HELD_MAX);
    }
    vec_reset(&memory->held);
    for (size_t i = 0; i < from->n_held; i++) {
        struct held_attempt held;
        enum err_code code = held_read(from->held[i], &held, err);
        if (code != ERR_OK) {
            return code;
        }
        vec_push(&memory->held, held);
    }
    return ERR_OK;
}

/* ---- hello ---- */

/* The length of an array by device index, without trailing zeros. */
static size_t mib_len(const uint32_t mib[GPUS_PER_AGENT_MAX])
{
    size_t len = GPUS_PER_AGENT_MAX;
    while (len > 0 && mib[len - 1] == 0) {
        len--;
    }
    return len;
}

static void mib_read(uint32_t to[GPUS_PER_AGENT_MAX], const uint32_t *mib, size_t len)
{
    for (size_t i = 0; i < len && i < GPUS_PER_AGENT_MAX; i++) {
        to[i] = mib[i];
    }
}

/* Hello and Heartbeat have the same fields for a struct gpu_load. */
#define MIB_WRITE(body, load, name)                                                    \
    ((body)->gpu_##name = unconst((load)->name),                                       \
     (body)->n_gpu_##name = mib_len((load)->name))
#define MIB_READ(load, body, name)                                                     \
    mib_read((load)->name, (body)->gpu_##name, (body)->n_gpu_##name)
#define GPU_LOAD_WRITE(body, load)                                                     \
    ((body)->gpus_busy = (load)->busy, (body)->has_gpus_busy = (load)->busy != 0,      \
     (body)->gpus_exclusive = (load)->exclusive,                                       \
     (body)->has_gpus_exclusive = (load)->exclusive != 0,                              \
     (body)->gpu_host_mib = (load)->host_mib,                                          \
     (body)->has_gpu_host_mib = (load)->host_mib != 0,                                 \
     MIB_WRITE(body, load, free_mib), MIB_WRITE(body, load, total_mib),                \
     MIB_WRITE(body, load, used_mib))
#define GPU_LOAD_READ(load, body)                                                      \
    ((load)->busy = (body)->gpus_busy, (load)->exclusive = (body)->gpus_exclusive,     \
     (load)->host_mib = (body)->gpu_host_mib, MIB_READ(load, body, free_mib),          \
     MIB_READ(load, body, total_mib), MIB_READ(load, body, used_mib))

#define HELLO_FIELDS(X)                                                                \
    X(IF_SET, uses_busy_gpus)                                                          \
    X(TEXT, program)                                                                   \
    X(TEXT, job)                                                                       \
    X(ALWAYS, boot)                                                                    \
    X(ALWAYS, time_ms)                                                                 \
    X(ALWAYS, pid)                                                                     \
    X(ALWAYS, slots)                                                                   \
    X(ALWAYS, cpus)                                                                    \
    X(ALWAYS, memory_bytes)                                                            \
    X(IF_SET, left_ms)                                                                 \
    X(IF_SET, job_ms)                                                                  \
    X(TEXT, holder)                                                                    \
    X(TEXT, variables)                                                                 \
    X(TEXT, home_id)

enum err_code wire_pack_hello(const struct msg_hello *hello,
                              uint8_t **data_out,
                              size_t *len_out,
                              struct err *err)
{
    Winnow__Envelope env;
    Winnow__Hello body;
    uint32_t gpus[GPUS_PER_AGENT_MAX];
    size_t len = hello->held_len;
    AUTO_FREE struct held_block *blocks = mem_alloc_array(len, sizeof *blocks);
    AUTO_FREE Winnow__Held **list = mem_alloc_array(len, sizeof(void *));
    codec_init_hello(&env, &body);
    body.agent_id =
        unconst(hello->key_name != NULL ? hello->key_name : hello->agent_id);
    body.own_id = unconst(hello->key_name != NULL ? hello->agent_id : NULL);
    body.host = unconst(hello->host);
    WIRE_WRITE(HELLO_FIELDS, &body, hello);
    body.job_id = unconst(hello->job_id);
    body.job_node = unconst(hello->job_node);
    WIRE_FLAG(&body, may_take_name, hello->may_take_name);
    WIRE_PUT(&body, rules, SWEEP_RULES);
    WIRE_FLAG(&body, sets_experiment, true);
    if (hello->nodes > 1) {
        WIRE_PUT(&body, nodes, hello->nodes);
    }
    GPU_LOAD_WRITE(&body, &hello->gpu_load);
    body.gpus = gpus;
    body.n_gpus = wire_gpus_write(hello->gpu_mask, gpus);
    for (size_t i = 0; i < len; i++) {
        list[i] = held_write(&blocks[i], &hello->held[i]);
    }
    body.held = list;
    body.n_held = len;
    return codec_pack(&env, data_out, len_out, err);
}

static enum err_code hello_check(const Winnow__Hello *hello, struct err *err)
{
    const char *own_id = hello->own_id != NULL ? hello->own_id : hello->agent_id;
    if (!wire_text_within(hello->agent_id, 1, NAME_BYTES_MAX)
        || !wire_is_plain(hello->agent_id)
        || !wire_text_within(own_id, 1, NAME_BYTES_MAX) || !wire_is_plain(own_id)) {
        return err_set(err, ERR_INVALID, "the agent's id must have 1 to %d characters",
                       NAME_BYTES_MAX);
    }
    if (hello->host != NULL
        && (!wire_text_within(hello->host, 0, HOST_BYTES_MAX)
            || !wire_is_plain(hello->host))) {
        return err_set(err, ERR_INVALID, "the host's name has more than %d characters",
                       HOST_BYTES_MAX);
    }
    if (hello->job != NULL && !wire_text_within(hello->job, 0, NAME_BYTES_MAX)) {
        return err_set(err, ERR_INVALID, "the job's name has more than %d characters",
                       NAME_BYTES_MAX);
    }
    if (hello->slots == 0 || hello->slots > SLOTS_PER_AGENT_MAX) {
        return err_set(err, ERR_INVALID, "%u slots: expected 1 to %d", hello->slots,
                       SLOTS_PER_AGENT_MAX);
    }
    if (hello->nodes > NODES_PER_AGENT_MAX) {
        return err_set(err, ERR_INVALID, "%u nodes: expected at most %d", hello->nodes,
                       NODES_PER_AGENT_MAX);
    }
    if (hello->home_id != NULL
        && !wire_text_within(hello->home_id, HOME_ID_BYTES, HOME_ID_BYTES)) {
        return err_set(err, ERR_INVALID, "the home's id must have %d digits",
                       HOME_ID_BYTES);
    }
    return ERR_OK;
}

/* For names that are only displayed: a bad one is no reason to reject the agent. */
static const char *name_or_null(const char *name)
{
    bool good = name != NULL && wire_text_within(name, 1, NAME_BYTES_MAX)
                && wire_is_plain(name);
    return good ? name : NULL;
}

enum err_code wire_read_hello(struct wire_memory *memory,
                              const Winnow__Hello *from,
                              struct msg_hello *out,
                              struct err *err)
{
    enum err_code code = hello_check(from, err);
    uint64_t gpu_mask = 0;
    if (code == ERR_OK && from->rules < AGENT_RULES_MIN) {
        return err_set(err, ERR_VERSION,
                       "this agent is too old: install the coordinator's version of "
                       "winnow on %s, and restart the agent",
                       text_or(from->host, "its machine"));
    }
    if (code == ERR_OK) {
        code = wire_gpus_read(from->gpus, from->n_gpus, &gpu_mask, err);
    }
    if (code == ERR_OK) {
        code = held_read_all(memory, from, err);
    }
    if (code != ERR_OK) {
        return code;
    }
    bool has_own = from->own_id != NULL;
    *out = (struct msg_hello){ .agent_id = has_own ? from->own_id : from->agent_id,
                               .key_name = has_own ? from->agent_id : NULL,
                               .may_take_name = has_own && from->may_take_name != 0,
                               .host = from->host != NULL ? from->host : "",
                               .job_id = name_or_null(from->job_id),
                               .job_node = name_or_null(from->job_node),
                               .gpu_mask = gpu_mask,
                               .nodes = from->nodes,
                               .held = memory->held.ptr,
                               .held_len = memory->held.len };
    WIRE_READ(HELLO_FIELDS, out, from);
    GPU_LOAD_READ(&out->gpu_load, from);
    out->job_ms = MIN_OF(MAX_OF(out->job_ms, 0), JOB_MS_MAX);
    out->left_ms = MIN_OF(MAX_OF(out->left_ms, 0), out->job_ms);
    return ERR_OK;
}

/* ---- heartbeat ---- */

#define HEARTBEAT_FIELDS(X)                                                            \
    X(ALWAYS, boot)                                                                    \
    X(ALWAYS, leaving)                                                                 \
    X(ALWAYS, time_ms)

enum err_code wire_pack_heartbeat(const struct msg_heartbeat *heartbeat,
                                  uint8_t **data_out,
                                  size_t *len_out,
                                  struct err *err)
{
    Winnow__Envelope env;
    Winnow__Heartbeat body;
    codec_init_heartbeat(&env, &body);
    WIRE_WRITE(HEARTBEAT_FIELDS, &body, heartbeat);
    GPU_LOAD_WRITE(&body, &heartbeat->gpu_load);
    return codec_pack(&env, data_out, len_out, err);
}

struct msg_heartbeat wire_read_heartbeat(const Winnow__Heartbeat *from)
{
    struct msg_heartbeat out = {};
    WIRE_READ(HEARTBEAT_FIELDS, &out, from);
    GPU_LOAD_READ(&out.gpu_load, from);
    return out;
}

/* ---- bye ---- */

enum err_code
wire_pack_bye(const char *cause, uint8_t **data_out, size_t *len_out, struct err *err)
{
    Winnow__Envelope env;
    Winnow__Bye body;
    codec_init_bye(&env, &body);
    body.cause = unconst(cause);
    return codec_pack(&env, data_out, len_out, err);
}

const char *wire_read_bye(struct wire_memory *memory, const Winnow__Bye *from)
{
    return wire_cause_read(memory, from->cause);
}

/* ---- hello wanted ---- */

enum err_code
wire_pack_hello_wanted(uint8_t **data_out, size_t *len_out, struct err *err)
{
    Winnow__Envelope env;
    Winnow__HelloWanted body;
    codec_init_hello_wanted(&env, &body);
    return codec_pack(&env, data_out, len_out, err);
}

/* ---- drain ---- */

enum err_code wire_pack_drain(uint8_t **data_out, size_t *len_out, struct err *err)
{
    Winnow__Envelope env;
    Winnow__Drain body;
    codec_init_drain(&env, &body);
    return codec_pack(&env, data_out, len_out, err);
}

/* ---- welcome ---- */

/* One with all that it points to, so that they are one allocation. */
struct verdict_block {
    Winnow__Verdict verdict;
    Winnow__AttemptKey key;
};

static Winnow__Verdict *verdict_write(struct verdict_block *to,
                                      const struct verdict *from)
{
    winnow__verdict__init(&to->verdict);
    to->verdict.key = wire_key_write(&to->key, from->key);
    WIRE_PUT(&to->verdict, verdict, (uint32_t)from->verdict);
    WIRE_PUT(&to->verdict, acked_seq, from->acked_seq);
    WIRE_PUT(&to->verdict, log_acked, from->log_acked);
    return &to->verdict;
}

static bool verdict_read(const Winnow__Verdict *from, struct verdict *out)
{
    *out = (struct verdict){ .verdict = (enum verdict_kind)from->verdict,
                             .acked_seq = from->acked_seq,
                             .log_acked = from->log_acked };
    return from->verdict >= VERDICT_KEEP && from->verdict <= VERDICT_FORGET
           && wire_key_read(from->key, &out->key, NULL) == ERR_OK;
}

#define WELCOME_FIELDS(X)                                                              \
    X(TEXT, home_id)                                                                   \
    X(ALWAYS, lease_ms)                                                                \
    X(ALWAYS, window_bytes)                                                            \
    X(ALWAYS, log_window_bytes)                                                        \
    X(IF_SET, has_key_name)

enum err_code wire_pack_welcome(const struct msg_welcome *welcome,
                                uint8_t **data_out,
                                size_t *len_out,
                                struct err *err)
{
    Winnow__Envelope env;
    Winnow__Welcome body;
    size_t len = welcome->verdicts_len;
    AUTO_FREE struct verdict_block *blocks = mem_alloc_array(len, sizeof *blocks);
    AUTO_FREE Winnow__Verdict **list = mem_alloc_array(len, sizeof(void *));
    codec_init_welcome(&env, &body);
    for (size_t i = 0; i < len; i++) {
        list[i] = verdict_write(&blocks[i], &welcome->verdicts[i]);
    }
    body.verdicts = list;
    body.n_verdicts = len;
    WIRE_WRITE(WELCOME_FIELDS, &body, welcome);
    WIRE_FLAG(&body, counts_characters, true);
    return codec_pack(&env, data_out, len_out, err);
}

enum err_code wire_read_welcome(struct wire_memory *memory,
                                const Winnow__Welcome *from,
                                struct msg_welcome *out,
                                struct err *err)
{
    vec_reset(&memory->verdicts);
    for (size_t i = 0; i < from->n_verdicts; i++) {
        struct verdict verdict;
        if (verdict_read(from->verdicts[i], &verdict)) {
            vec_push(&memory->verdicts, verdict);
        }
    }
    *out = (struct msg_welcome){ .verdicts = memory->verdicts.ptr,
                                 .verdicts_len = memory->verdicts.len };
    WIRE_READ(WELCOME_FIELDS, out, from);
    return from->home_id != NULL
               ? ERR_OK
               : err_set(err, ERR_INVALID, "a welcome without a home");
}

/* ---- refuse ---- */

enum err_code wire_pack_refuse(const struct msg_refuse *refuse,
                               uint8_t **data_out,
                               size_t *len_out,
                               struct err *err)
{
    Winnow__Envelope env;
    Winnow__Refuse body;
    codec_init_refuse(&env, &body);
    WIRE_PUT(&body, code, (uint32_t)refuse->code);
    body.text = unconst(refuse->text);
    return codec_pack(&env, data_out, len_out, err);
}

struct msg_refuse wire_read_refuse(const Winnow__Refuse *from)
{
    return (struct msg_refuse){ .code = (enum err_code)from->code,
                                .text = from->text != NULL ? from->text
                                                           : "no reason given" };
}
