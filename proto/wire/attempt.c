/* SPDX-License-Identifier: Apache-2.0 */
/* attempt.c – encodes and decodes the messages about attempts. */
#include "proto/wire/wire.h"

/* ---- log ---- */

enum err_code wire_pack_log(const struct msg_log *log,
                            uint8_t **data_out,
                            size_t *len_out,
                            struct err *err)
{
    Winnow__Envelope env;
    Winnow__Log body;
    Winnow__AttemptKey key;
    codec_init_log(&env, &body);
    body.key = wire_key_write(&key, log->key);
    WIRE_PUT(&body, offset, log->offset);
    body.has_data = 1;
    body.data.data = unconst(log->data);
    body.data.len = log->len;
    return codec_pack(&env, data_out, len_out, err);
}

enum err_code
wire_read_log(const Winnow__Log *from, struct msg_log *out, struct err *err)
{
    *out = (struct msg_log){ .offset = from->offset,
                             .data = from->data.data,
                             .len = from->data.len };
    if (from->offset > INT64_MAX - from->data.len) {
        return err_set(err, ERR_INVALID, "log offset out of range");
    }
    return wire_key_read(from->key, &out->key, err);
}

/* ---- assign ---- */

#define ASSIGN_FIELDS(X)                                                               \
    X(IF_SET, prefetch)                                                                \
    X(IF_SET, fresh)                                                                   \
    X(IF_SET, may_download)                                                            \
    X(IF_SET, gpu_level)                                                               \
    X(IF_SET, gap_step)                                                                \
    X(ALWAYS, revision)

#define MEMBER_FIELDS(X)                                                               \
    X(IF_SET, stop_step) X(IF_SET, origin) X(IF_SET, source) X(IF_SET, source_step)

enum err_code wire_pack_assign(const struct msg_assign *assign,
                               uint8_t **data_out,
                               size_t *len_out,
                               struct err *err)
{
    Winnow__Envelope env;
    Winnow__Assign body;
    Winnow__AttemptKey key;
    uint32_t gpus[GPUS_PER_AGENT_MAX];
    codec_init_assign(&env, &body);
    body.key = wire_key_write(&key, assign->key);
    body.run_id = unconst(assign->run_id.hex);
    body.params = unconst(assign->x);
    body.n_params = assign->x_len;
    body.gpus = gpus;
    body.n_gpus = wire_gpus_write(assign->gpu_mask, gpus);
    body.has_seed = assign->has_seed;
    body.seed = assign->seed;
    WIRE_WRITE(ASSIGN_FIELDS, &body, assign);
    WIRE_WRITE(MEMBER_FIELDS, &body, &assign->member);
    return codec_pack(&env, data_out, len_out, err);
}

enum err_code
wire_read_assign(const Winnow__Assign *from, struct msg_assign *out, struct err *err)
{
    *out = (struct msg_assign){ .x = from->params,
                                .x_len = from->n_params,
                                .has_seed = from->has_seed != 0,
                                .seed = from->seed };
    WIRE_READ(ASSIGN_FIELDS, out, from);
    WIRE_READ(MEMBER_FIELDS, &out->member, from);
    enum err_code code = wire_gpus_read(from->gpus, from->n_gpus, &out->gpu_mask, err);
    if (code != ERR_OK) {
        return code;
    }
    if (from->run_id == NULL || !run_id_is_valid(from->run_id)) {
        return err_set(err, ERR_INVALID, "invalid run id");
    }
    memcpy(out->run_id.hex, from->run_id, sizeof out->run_id.hex);
    return wire_key_read(from->key, &out->key, err);
}

/* ---- stop ---- */

enum err_code wire_pack_stop(const struct msg_stop *stop,
                             uint8_t **data_out,
                             size_t *len_out,
                             struct err *err)
{
    Winnow__Envelope env;
    Winnow__Stop body;
    Winnow__AttemptKey key;
    codec_init_stop(&env, &body);
    body.key = wire_key_write(&key, stop->key);
    WIRE_PUT(&body, reason, (uint32_t)stop->reason);
    WIRE_FLAG(&body, only_unstarted, stop->only_unstarted);
    WIRE_FLAG(&body, discards_files, stop->discards_files);
    body.cause = unconst(stop->cause);
    return codec_pack(&env, data_out, len_out, err);
}

enum err_code
wire_read_stop(const Winnow__Stop *from, struct msg_stop *out, struct err *err)
{
    if (from->reason >= STOP_REASON_NR) {
        return err_set(err, ERR_INVALID, "unknown reason %u", from->reason);
    }
    *out = (struct msg_stop){ .reason = (enum stop_reason)from->reason,
                              .only_unstarted = from->only_unstarted != 0,
                              .discards_files = from->discards_files != 0,
                              .cause = from->cause };
    return wire_key_read(from->key, &out->key, err);
}

/* ---- acknowledgement of reports ---- */

#define ACK_FIELDS(X)                                                                  \
    X(ALWAYS, seq)                                                                     \
    X(IF_SET, resend)                                                                  \
    X(IF_SET, drop_checkpoint)

enum err_code wire_pack_ack(const struct msg_ack *ack,
                            uint8_t **data_out,
                            size_t *len_out,
                            struct err *err)
{
    Winnow__Envelope env;
    Winnow__Ack body;
    Winnow__AttemptKey key;
    codec_init_ack(&env, &body);
    body.key = wire_key_write(&key, ack->key);
    WIRE_WRITE(ACK_FIELDS, &body, ack);
    return codec_pack(&env, data_out, len_out, err);
}

enum err_code
wire_read_ack(const Winnow__Ack *from, struct msg_ack *out, struct err *err)
{
    *out = (struct msg_ack){};
    WIRE_READ(ACK_FIELDS, out, from);
    return wire_key_read(from->key, &out->key, err);
}

/* ---- acknowledgement of logs ---- */

enum err_code wire_pack_log_ack(const struct msg_log_ack *ack,
                                uint8_t **data_out,
                                size_t *len_out,
                                struct err *err)
{
    Winnow__Envelope env;
    Winnow__LogAck body;
    Winnow__AttemptKey key;
    codec_init_log_ack(&env, &body);
    body.key = wire_key_write(&key, ack->key);
    WIRE_PUT(&body, offset, ack->offset);
    return codec_pack(&env, data_out, len_out, err);
}

enum err_code
wire_read_log_ack(const Winnow__LogAck *from, struct msg_log_ack *out, struct err *err)
{
    *out = (struct msg_log_ack){ .offset = from->offset };
    return wire_key_read(from->key, &out->key, err);
}

/* ---- limits ---- */

#define LIMIT_FIELDS(X)                                                                \
    X(TEXT, rule)                                                                      \
    X(ALWAYS, rung)                                                                    \
    X(IF_SET, reports)                                                                 \
    X(ALWAYS, step)                                                                    \
    X(IF_SET, every)                                                                   \
    X(ALWAYS, value)

static void limit_write(Winnow__Limit *to, const struct limit *from)
{
    winnow__limit__init(to);
    WIRE_WRITE(LIMIT_FIELDS, to, from);
    WIRE_PUT(to, kind, (uint32_t)from->kind);
}

static bool limit_read(const Winnow__Limit *from, struct limit *out)
{
    *out = (struct limit){ .kind = (enum limit_kind)from->kind };
    WIRE_READ(LIMIT_FIELDS, out, from);
    return from->rule != NULL && from->kind < LIMIT_KIND_NR && from->every >= 0;
}

enum err_code wire_pack_limits(const struct limits *limits,
                               uint8_t **data_out,
                               size_t *len_out,
                               struct err *err)
{
    Winnow__Envelope env;
    Winnow__Limits body;
    Winnow__AttemptKey key;
    AUTO_FREE Winnow__Limit *items = mem_alloc_array(limits->len, sizeof *items);
    AUTO_FREE Winnow__Limit **list = mem_alloc_array(limits->len, sizeof(void *));
    codec_init_limits(&env, &body);
    for (size_t i = 0; i < limits->len; i++) {
        limit_write(&items[i], &limits->items[i]);
        list[i] = &items[i];
    }
    body.key = wire_key_write(&key, limits->key);
    body.metric = unconst(limits->metric);
    WIRE_FLAG(&body, maximize, limits->maximize);
    body.limits = list;
    body.n_limits = limits->len;
    return codec_pack(&env, data_out, len_out, err);
}

enum err_code wire_read_limits(struct wire_memory *memory,
                               const Winnow__Limits *from,
                               struct limits *out,
                               struct err *err)
{
    if (from->metric == NULL || from->n_limits > LIMITS_MAX) {
        return err_set(err, ERR_INVALID, "limits without a metric, or too many limits");
    }
    vec_reset(&memory->limits);
    for (size_t i = 0; i < from->n_limits; i++) {
        struct limit limit;
        if (!limit_read(from->limits[i], &limit)) {
            return err_set(err, ERR_INVALID, "limit %zu is invalid", i);
        }
        vec_push(&memory->limits, limit);
    }
    *out = (struct limits){ .metric = from->metric,
                            .maximize = from->maximize != 0,
                            .items = memory->limits.ptr,
                            .len = memory->limits.len };
    return wire_key_read(from->key, &out->key, err);
}

/* ---- posted ---- */

enum err_code wire_pack_posted(const struct msg_posted *posted,
                               uint8_t **data_out,
                               size_t *len_out,
                               struct err *err)
{
    const struct rec_points *points = &posted->points;
    Winnow__Envelope env;
    Winnow__Posted body;
    Winnow__AttemptKey key;
    codec_init_posted(&env, &body);
    body.key = wire_key_write(&key, posted->key);
    WIRE_PUT(&body, ticket, posted->ticket);
    body.names = unconst(points->names);
    body.n_names = points->names_len;
    body.point_name = unconst(points->name);
    body.point_step = unconst(points->step);
    body.point_time_ms = unconst(points->time_ms);
    body.point_value = unconst(points->value);
    body.n_point_name = body.n_point_step = points->len;
    body.n_point_time_ms = body.n_point_value = points->len;
    return codec_pack(&env, data_out, len_out, err);
}

enum err_code
wire_read_posted(const Winnow__Posted *from, struct msg_posted *out, struct err *err)
{
    size_t len = from->n_point_name;
    if (from->n_point_step != len || from->n_point_time_ms != len
        || from->n_point_value != len) {
        return err_set(err, ERR_INVALID, "the columns of the points differ in length");
    }
    for (size_t i = 0; i < len; i++) {
        if (from->point_name[i] >= from->n_names) {
            return err_set(err, ERR_INVALID, "point %zu has no name", i);
        }
    }
    *out = (struct msg_posted){ .ticket = from->ticket,
                                .points = { .len = len,
                                            .names = (const char *const *)from->names,
                                            .names_len = from->n_names,
                                            .name = from->point_name,
                                            .step = from->point_step,
                                            .time_ms = from->point_time_ms,
                                            .value = from->point_value } };
    return wire_key_read(from->key, &out->key, err);
}
