/* SPDX-License-Identifier: Apache-2.0 */
/* wire_send.c – converts the coordinator's messages to frames.
 * Adds the data that the pure engine lacks: the home, the lease, file sizes, absolute
 * paths and experiment ids. The messages themselves are encoded in proto/wire/. */

#include "base/base.h"
#include "base/json.h"
#include "base/sys/fsx.h"
#include "base/yaml.h"
#include "coordinator/peers/wire.h"
#include "core/spec/spec_set.h"
#include "package/blob.h"
#include "proto/wire/wire.h"
#include "store/home_place.h"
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
    return wire_pack_welcome(&welcome, data_out, len_out, err);
}

/* A sweep that came with a copied home has the original's id, so both would use the
 * same checkpoints, unless those were copied too. Returns its own directory for them
 * (owned); NULL: `path` will do. */
static char *separate_checkpoints(const struct wire *wire,
                                  uint32_t sweep,
                                  const char *directory,
                                  const char *path)
{
    if (sweep >= wire->inherited_sweeps || path == NULL || directory == NULL) {
        return NULL;
    }
    AUTO_FREE char *full = fsx_path_join(directory, path);
    AUTO_FREE char *root = home_project_root(wire->home);
    AUTO_FREE char *real = NULL;
    if (fsx_real_path(full, &real, NULL) != ERR_OK
        || (root != NULL
            && (strcmp(real, root) == 0 || text_has_head(real, root, '/')))) {
        return NULL;
    }
    char *own = mem_printf("%s/copy-%.8s", real, wire->home_id);
    IGNORE_ERR(fsx_mkdirs(own, 0777, NULL), "the agent reports that it is missing");
    return own;
}

/* The sweep's file with that directory (owned); NULL: it needs no change. */
static char *file_with_separate_checkpoints(const struct wire *wire,
                                            const struct msg_sweep *sweep)
{
    AUTO_YAML struct yaml_node *root = NULL;
    if (sweep->sweep >= wire->inherited_sweeps
        || yaml_parse(sweep->spec, strlen(sweep->spec), "", &root, NULL) != ERR_OK) {
        return NULL;
    }
    const struct yaml_node *path =
        yaml_get(yaml_get(yaml_get(root, "run"), "checkpoint"), "path");
    AUTO_FREE char *own = separate_checkpoints(wire, sweep->sweep, sweep->directory,
                                               path != NULL ? path->text : NULL);
    if (own == NULL) {
        return NULL;
    }
    AUTO_JSON json_t *value = json_string_nocheck(own);
    AUTO_FREE char *quoted = json_dump_line(value);
    char *text = mem_strdup(sweep->spec);
    IGNORE_ERR(spec_text_replace(&text, "run.checkpoint.path", quoted, NULL),
               "the key was just read");
    return text;
}

/* The project's size is missing when its file is: the agent then says so. */
static enum err_code pack_sweep(const struct wire *wire,
                                struct msg_sweep sweep,
                                uint8_t **data_out,
                                size_t *len_out,
                                struct err *err)
{
    struct blob_hash hash;
    AUTO_FREE char *file = file_with_separate_checkpoints(wire, &sweep);
    sweep.spec = text_or(file, sweep.spec);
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

static enum err_code pack_drop(const struct wire *wire,
                               struct msg_drop drop,
                               uint8_t **data_out,
                               size_t *len_out,
                               struct err *err)
{
    AUTO_FREE char *path =
        drop.path != NULL ? fsx_path_join(drop.directory, drop.path) : NULL;
    AUTO_FREE char *own =
        separate_checkpoints(wire, drop.sweep, drop.directory, drop.path);
    drop.path = text_or(own, path);
    return wire_pack_drop(&drop, data_out, len_out, err);
}

enum err_code wire_pack(const struct wire *wire,
                        const struct message *message,
                        uint8_t **data_out,
                        size_t *len_out,
                        struct err *err)
{
    switch (message->kind) {
    case TO_AGENT_DRAIN:
        return wire_pack_drain(data_out, len_out, err);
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
        return pack_drop(wire, message->as.drop, data_out, len_out, err);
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
