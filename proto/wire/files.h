/* SPDX-License-Identifier: Apache-2.0 */
/* files.h – encodes and decodes the messages that carry files. The caller owns a frame
 * (mem_free, or transport_send takes it). Decoded data is valid as long as its message.
 * Any thread. */
#ifndef PROTO_WIRE_FILES_H
#define PROTO_WIRE_FILES_H

#include <stddef.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "core/message.h"
#include "proto/codec.h"

enum err_code wire_pack_blob_get(const struct msg_blob_get *get,
                                 uint8_t **data_out,
                                 size_t *len_out,
                                 struct err *err) MUST_USE;
enum err_code wire_read_blob_get(const Winnow__BlobGet *from,
                                 struct msg_blob_get *out,
                                 struct err *err) MUST_USE;

enum err_code wire_pack_blob_data(const struct msg_blob_data *piece,
                                  uint8_t **data_out,
                                  size_t *len_out,
                                  struct err *err) MUST_USE;
/* Nothing is checked: who asked knows what it may be. */
struct msg_blob_data wire_read_blob_data(const Winnow__BlobData *from);

enum err_code wire_pack_blob_put(const struct msg_blob_put *put,
                                 uint8_t **data_out,
                                 size_t *len_out,
                                 struct err *err) MUST_USE;
enum err_code wire_read_blob_put(const Winnow__BlobPut *from,
                                 struct msg_blob_put *out,
                                 struct err *err) MUST_USE;

enum err_code wire_pack_blob_have(const struct msg_blob_have *have,
                                  uint8_t **data_out,
                                  size_t *len_out,
                                  struct err *err) MUST_USE;
enum err_code wire_read_blob_have(const Winnow__BlobHave *from,
                                  struct msg_blob_have *out,
                                  struct err *err) MUST_USE;

#endif
