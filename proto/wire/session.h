/* SPDX-License-Identifier: Apache-2.0 */
/* session.h – encodes and decodes the messages that open, maintain and close a session.
 * The caller owns a frame (mem_free, or transport_send takes it). Decoded data is valid
 * until the next message is read. */
#ifndef PROTO_WIRE_SESSION_H
#define PROTO_WIRE_SESSION_H

#include <stddef.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "core/message.h"
#include "proto/codec.h"
#include "proto/wire/memory.h"

/* Attempts one Hello may present: an agent's slots, prefetched and ended ones. */
#define WIRE_HELD_MAX 20000

enum err_code wire_pack_hello(const struct msg_hello *hello,
                              uint8_t **data_out,
                              size_t *len_out,
                              struct err *err) MUST_USE;
/* ERR_INVALID, ERR_TOOBIG: which value is wrong. */
enum err_code wire_read_hello(struct wire_memory *memory,
                              const Winnow__Hello *from,
                              struct msg_hello *out,
                              struct err *err) MUST_USE;

enum err_code wire_pack_heartbeat(const struct msg_heartbeat *heartbeat,
                                  uint8_t **data_out,
                                  size_t *len_out,
                                  struct err *err) MUST_USE;
struct msg_heartbeat wire_read_heartbeat(const Winnow__Heartbeat *from);

/* cause: one line for people. */
enum err_code wire_pack_bye(const char *cause,
                            uint8_t **data_out,
                            size_t *len_out,
                            struct err *err) MUST_USE;
const char *wire_read_bye(struct wire_memory *memory, const Winnow__Bye *from);

enum err_code
wire_pack_hello_wanted(uint8_t **data_out, size_t *len_out, struct err *err) MUST_USE;

enum err_code wire_pack_welcome(const struct msg_welcome *welcome,
                                uint8_t **data_out,
                                size_t *len_out,
                                struct err *err) MUST_USE;
/* Verdicts without sense are left out. ERR_INVALID: whose home it is is not said. */
enum err_code wire_read_welcome(struct wire_memory *memory,
                                const Winnow__Welcome *from,
                                struct msg_welcome *out,
                                struct err *err) MUST_USE;

enum err_code wire_pack_refuse(const struct msg_refuse *refuse,
                               uint8_t **data_out,
                               size_t *len_out,
                               struct err *err) MUST_USE;
struct msg_refuse wire_read_refuse(const Winnow__Refuse *from);

#endif
