/* SPDX-License-Identifier: Apache-2.0 */
/* attempt.h – encodes and decodes the messages about attempts, except reports. The
 * caller owns a frame (mem_free, or transport_send takes it). Decoded data is valid
 * until the next message is read. */
#ifndef PROTO_WIRE_ATTEMPT_H
#define PROTO_WIRE_ATTEMPT_H

#include <stddef.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "core/limit.h"
#include "core/message.h"
#include "proto/codec.h"
#include "proto/wire/memory.h"

enum err_code wire_pack_log(const struct msg_log *log,
                            uint8_t **data_out,
                            size_t *len_out,
                            struct err *err) MUST_USE;
enum err_code
wire_read_log(const Winnow__Log *from, struct msg_log *out, struct err *err) MUST_USE;

enum err_code wire_pack_assign(const struct msg_assign *assign,
                               uint8_t **data_out,
                               size_t *len_out,
                               struct err *err) MUST_USE;
/* The run's id names folders, so it is what it is said to be. */
enum err_code wire_read_assign(const Winnow__Assign *from,
                               struct msg_assign *out,
                               struct err *err) MUST_USE;

enum err_code wire_pack_stop(const struct msg_stop *stop,
                             uint8_t **data_out,
                             size_t *len_out,
                             struct err *err) MUST_USE;
enum err_code wire_read_stop(const Winnow__Stop *from,
                             struct msg_stop *out,
                             struct err *err) MUST_USE;

enum err_code wire_pack_ack(const struct msg_ack *ack,
                            uint8_t **data_out,
                            size_t *len_out,
                            struct err *err) MUST_USE;
enum err_code
wire_read_ack(const Winnow__Ack *from, struct msg_ack *out, struct err *err) MUST_USE;

enum err_code wire_pack_log_ack(const struct msg_log_ack *ack,
                                uint8_t **data_out,
                                size_t *len_out,
                                struct err *err) MUST_USE;
enum err_code wire_read_log_ack(const Winnow__LogAck *from,
                                struct msg_log_ack *out,
                                struct err *err) MUST_USE;

enum err_code wire_pack_limits(const struct limits *limits,
                               uint8_t **data_out,
                               size_t *len_out,
                               struct err *err) MUST_USE;
enum err_code wire_read_limits(struct wire_memory *memory,
                               const Winnow__Limits *from,
                               struct limits *out,
                               struct err *err) MUST_USE;

enum err_code wire_pack_posted(const struct msg_posted *posted,
                               uint8_t **data_out,
                               size_t *len_out,
                               struct err *err) MUST_USE;
enum err_code wire_read_posted(const Winnow__Posted *from,
                               struct msg_posted *out,
                               struct err *err) MUST_USE;

#endif
