/* SPDX-License-Identifier: Apache-2.0 */
/* sweep.c – encodes and decodes the messages about sweeps and checkpoints. */
#include "proto/wire/wire.h"

/* ---- kept ---- */

enum err_code wire_pack_kept(const struct msg_kept *kept,
                             uint8_t **data_out,
                             size_t *len_out,
                             struct err *err)
{
    Winnow__Envelope env;
    Winnow__Kept body;
    codec_init_kept(&env, &body);
    body.sweep_id = unconst(kept->sweep_id);
    body.trials = unconst(kept->trials);
    body.n_trials = kept->len;
    return codec_pack(&env, data_out, len_out, err);
}

enum err_code
wire_read_kept(const Winnow__Kept *from, struct msg_kept *out, struct err *err)
{
    *out = (struct msg_kept){ .sweep_id = from->sweep_id,
                              .trials = from->trials,
                              .len = from->n_trials };
    return from->sweep_id != NULL
               ? ERR_OK
               : err_set(err, ERR_INVALID, "checkpoints without a sweep");
}

/* ---- sweep ---- */

#define SWEEP_FIELDS(X)                                                                \
    X(ALWAYS, sweep)                                                                   \
    X(ALWAYS, revision)                                                                \
    X(TEXT, sweep_id)                                                                  \
    X(TEXT, name)                                                                      \
    X(TEXT, spec)                                                                      \
    X(TEXT, mlproject)                                                                 \
    X(TEXT, directory)                                                                 \
    X(TEXT, project)                                                                   \
    X(IF_SET, project_bytes)                                                           \
    X(ALWAYS, rules)                                                                   \
    X(IF_SET, created_ms)                                                              \
    X(IF_SET, kept_bytes)                                                              \
    X(IF_SET, checkpoint_bytes)                                                        \
    X(IF_SET, preload)                                                                 \
    X(TEXT, experiment)                                                                \
    X(IF_SET, experiment_id)                                                           \
    X(TEXT, experiment_location)

enum err_code wire_pack_sweep(const struct msg_sweep *sweep,
                              uint8_t **data_out,
                              size_t *len_out,
                              struct err *err)
{
    Winnow__Envelope env;
    Winnow__Sweep body;
    codec_init_sweep(&env, &body);
    WIRE_WRITE(SWEEP_FIELDS, &body, sweep);
    WIRE_FLAG(&body, hashes_files, true);
    return codec_pack(&env, data_out, len_out, err);
}

struct msg_sweep wire_read_sweep(const Winnow__Sweep *from)
{
    struct msg_sweep out = {};
    WIRE_READ(SWEEP_FIELDS, &out, from);
    return out;
}

/* ---- drop ---- */

enum err_code wire_pack_drop(const struct msg_drop *drop,
                             uint8_t **data_out,
                             size_t *len_out,
                             struct err *err)
{
    Winnow__Envelope env;
    Winnow__Drop body;
    codec_init_drop(&env, &body);
    WIRE_PUT(&body, sweep, drop->sweep);
    body.sweep_id = unconst(drop->sweep_id.hex);
    body.path = unconst(drop->path);
    body.trials = unconst(drop->trials);
    body.n_trials = drop->len;
    return codec_pack(&env, data_out, len_out, err);
}

enum err_code
wire_read_drop(const Winnow__Drop *from, struct msg_drop *out, struct err *err)
{
    *out = (struct msg_drop){ .sweep = from->sweep,
                              .path = from->path,
                              .trials = from->trials,
                              .len = from->n_trials };
    if (from->sweep_id == NULL || !run_id_is_valid(from->sweep_id)
        || (from->path != NULL && from->path[0] != '/')) {
        return err_set(err, ERR_INVALID, "invalid name of a checkpoint directory");
    }
    memcpy(out->sweep_id.hex, from->sweep_id, sizeof out->sweep_id.hex);
    return ERR_OK;
}
