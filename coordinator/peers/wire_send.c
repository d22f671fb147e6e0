/* SPDX-License-Identifier: Apache-2.0 */
/* wire_send.c – what the coordinator says, as frames.
 * Owns nothing. Knows what the engine cannot say, being pure: the home, the lease,
 * sizes and whole paths of files, ids of experiments. Does not know what a message
 * looks like (proto/wire/ does), and who gets it. */
#include "base/assert.h"
#include "base/bits.h"
#include "base/mem.h"
#include "base/sys/fsx.h"
#include "coordinator/peers/wire.h"
#include "project/package/blob.h"
#include "proto/wire/attempt.h"
#include "proto/wire/parts.h"
#include "proto/wire/session.h"
#include "proto/wire/sweep.h"
#include "store/sweep_experiments.h"

static enum err_code pack_welcome(const struct wire *wire,
                                  struct msg_welcome welcome,
                                  uint8_t **data_out,
                                  size_t *len_out,
                                  struct err *err)
{
    welcome.home_id = wire->home_id;
    welcome.lease_ms = wire->lease_ms;
    welcome.window_bytes = WIRE_WINDOW_BYTES;
    welcome.log_window_bytes = WIRE_LOG_WINDOW_BYTES;
    welcome.counts_characters = true;
    return wire_pack_welcome(&welcome, data_out, len_out, err);
}

/* The project's size is missing when its file is: the agent then says so. */
static enum err_code pack_sweep(const struct wire *wire,
                                struct msg_sweep sweep,
                                uint8_t **data_out,
                                size_t *len_out,
                                struct err *err)
{
    struct blob_hash hash;
    if (sweep.project != NULL && !blob_hash_parse(str_from(sweep.project), &hash)) {
        sweep.project = NULL;
    }
    if (sweep.project != NULL && wire->blobs_dir != NULL
        && blob_size(wire->blobs_dir, &hash, &sweep.project_bytes, NULL) != ERR_OK) {
        sweep.project_bytes = 0;
    }
    const struct sweep_experiment *experiment =
        wire->experiments != NULL
            ? map_u64_get(&wire->experiments->by_sweep, sweep.sweep)
            : NULL;
    if (experiment != NULL) {
        sweep.experiment_id = experiment->id;
        sweep.experiment_location = experiment->location;
    }
    return wire_pack_sweep(&sweep, data_out, len_out, err);
}

static enum err_code
pack_drop(struct msg_drop drop, uint8_t **data_out, size_t *len_out, struct err *err)
{
    AUTO_FREE char *path =
        drop.path != NULL ? fsx_path_join(drop.directory, drop.path) : NULL;
    drop.path = path;
    return wire_pack_drop(&drop, data_out, len_out, err);
}

enum err_code wire_pack(const struct wire *wire,
                        const struct message *message,
                        uint8_t **data_out,
                        size_t *len_out,
                        struct err *err)
{
    switch (message->kind) {
    case TO_AGENT_HELLO_WANTED:
        return wire_pack_hello_wanted(data_out, len_out, err);
    case TO_AGENT_WELCOME:
        return pack_welcome(wire, message->as.welcome, data_out, len_out, err);
    case TO_AGENT_REFUSE:
        return wire_pack_refuse(&message->as.refuse, data_out, len_out, err);
    case TO_AGENT_SWEEP:
        return pack_sweep(wire, message->as.sweep, data_out, len_out, err);
    case TO_AGENT_ASSIGN:
        return wire_pack_assign(&message->as.assign, data_out, len_out, err);
    case TO_AGENT_STOP:
        return wire_pack_stop(&message->as.stop, data_out, len_out, err);
    case TO_AGENT_ACK:
        return wire_pack_ack(&message->as.ack, data_out, len_out, err);
    case TO_AGENT_LOG_ACK:
        return wire_pack_log_ack(&message->as.log_ack, data_out, len_out, err);
    case TO_AGENT_DROP:
        return pack_drop(message->as.drop, data_out, len_out, err);
    case TO_AGENT_POSTED:
        return wire_pack_posted(&message->as.posted, data_out, len_out, err);
    case TO_AGENT_LIMITS:
        return wire_pack_limits(&message->as.limits, data_out, len_out, err);
    case TO_AGENT_NR:
        break;
    }
    UNREACHABLE();
}

enum err_code
wire_pack_reply(const struct wire_reply *reply, uint8_t **data_out, size_t *len_out)
{
    Winnow__Envelope env;
    Winnow__Reply body;
    codec_init_reply(&env, &body);
    WIRE_PUT(&body, id, reply->id);
    WIRE_PUT(&body, code, (uint32_t)reply->code);
    body.has_data = 1;
    body.data.data = unconst(reply->data);
    body.data.len = reply->len;
    WIRE_FLAG(&body, more, reply->more);
    return codec_pack(&env, data_out, len_out, NULL);
}
