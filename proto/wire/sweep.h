/* SPDX-License-Identifier: Apache-2.0 */
/* sweep.h – encodes and decodes the messages about sweeps and their trials'
 * checkpoints. The caller owns a frame (mem_free, or transport_send takes it). Decoded
 * data is valid as long as its message. */
#ifndef PROTO_WIRE_SWEEP_H
#define PROTO_WIRE_SWEEP_H

#include <stddef.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "core/message.h"
#include "proto/codec.h"

enum err_code wire_pack_kept(const struct msg_kept *kept,
                             uint8_t **data_out,
                             size_t *len_out,
                             struct err *err) MUST_USE;
enum err_code wire_read_kept(const Winnow__Kept *from,
                             struct msg_kept *out,
                             struct err *err) MUST_USE;

enum err_code wire_pack_sweep(const struct msg_sweep *sweep,
                              uint8_t **data_out,
                              size_t *len_out,
                              struct err *err) MUST_USE;
/* Nothing is checked: the texts are for parsers. */
struct msg_sweep wire_read_sweep(const Winnow__Sweep *from);

enum err_code wire_pack_drop(const struct msg_drop *drop,
                             uint8_t **data_out,
                             size_t *len_out,
                             struct err *err) MUST_USE;
/* Folders that are removed are named by it: the run's id is one, the path absolute. */
enum err_code wire_read_drop(const Winnow__Drop *from,
                             struct msg_drop *out,
                             struct err *err) MUST_USE;

#endif
