/* SPDX-License-Identifier: Apache-2.0 */
/* files.c – encodes and decodes the messages that carry files. */
#include "proto/wire/wire.h"

/* ---- an agent asks for a piece ---- */

#define BLOB_GET_FIELDS(X)                                                             \
    X(TEXT, hash)                                                                      \
    X(ALWAYS, offset)                                                                  \
    X(ALWAYS, window)

enum err_code wire_pack_blob_get(const struct msg_blob_get *get,
                                 uint8_t **data_out,
                                 size_t *len_out,
                                 struct err *err)
{
    Winnow__Envelope env;
    Winnow__BlobGet body;
    codec_init_blob_get(&env, &body);
    WIRE_WRITE(BLOB_GET_FIELDS, &body, get);
    return codec_pack(&env, data_out, len_out, err);
}

enum err_code wire_read_blob_get(const Winnow__BlobGet *from,
                                 struct msg_blob_get *out,
                                 struct err *err)
{
    *out = (struct msg_blob_get){};
    WIRE_READ(BLOB_GET_FIELDS, out, from);
    return wire_is_hash(from->hash) && from->offset <= INT64_MAX && from->window != 0
               ? ERR_OK
               : err_set(err, ERR_INVALID, "invalid file chunk");
}

/* ---- and gets it ---- */

#define BLOB_DATA_FIELDS(X)                                                            \
    X(ALWAYS, offset)                                                                  \
    X(ALWAYS, size)                                                                    \
    X(TEXT, error)

enum err_code wire_pack_blob_data(const struct msg_blob_data *piece,
                                  uint8_t **data_out,
                                  size_t *len_out,
                                  struct err *err)
{
    Winnow__Envelope env;
    Winnow__BlobData body;
    codec_init_blob_data(&env, &body);
    body.hash = unconst(piece->hash);
    WIRE_WRITE(BLOB_DATA_FIELDS, &body, piece);
    body.has_data = piece->len > 0;
    body.data.data = unconst(piece->data);
    body.data.len = piece->len;
    return codec_pack(&env, data_out, len_out, err);
}

struct msg_blob_data wire_read_blob_data(const Winnow__BlobData *from)
{
    struct msg_blob_data out = { .hash = from->hash != NULL ? from->hash : "",
                                 .data = from->data.data,
                                 .len = from->data.len };
    WIRE_READ(BLOB_DATA_FIELDS, &out, from);
    return out;
}

/* ---- an agent offers a file, or sends a piece ---- */

enum err_code wire_pack_blob_put(const struct msg_blob_put *put,
                                 uint8_t **data_out,
                                 size_t *len_out,
                                 struct err *err)
{
    Winnow__Envelope env;
    Winnow__BlobPut body;
    codec_init_blob_put(&env, &body);
    body.hash = unconst(put->hash);
    WIRE_PUT(&body, size, put->size);
    if (put->len > 0) {
        WIRE_PUT(&body, offset, put->offset);
        body.has_data = 1;
        body.data.data = unconst(put->data);
        body.data.len = put->len;
    }
    return codec_pack(&env, data_out, len_out, err);
}

enum err_code wire_read_blob_put(const Winnow__BlobPut *from,
                                 struct msg_blob_put *out,
                                 struct err *err)
{
    *out = (struct msg_blob_put){ .hash = from->hash,
                                  .size = from->size,
                                  .offset = from->offset,
                                  .data = from->data.data,
                                  .len = from->data.len };
    return wire_is_hash(from->hash) && from->size <= INT64_MAX
               ? ERR_OK
               : err_set(err, ERR_INVALID, "invalid file hash or size");
}

/* ---- and hears how much is there ---- */

#define BLOB_HAVE_FIELDS(X)                                                            \
    X(TEXT, hash)                                                                      \
    X(ALWAYS, have)                                                                    \
    X(IF_SET, resend)                                                                  \
    X(TEXT, text)

enum err_code wire_pack_blob_have(const struct msg_blob_have *have,
                                  uint8_t **data_out,
                                  size_t *len_out,
                                  struct err *err)
{
    Winnow__Envelope env;
    Winnow__BlobHave body;
    codec_init_blob_have(&env, &body);
    WIRE_WRITE(BLOB_HAVE_FIELDS, &body, have);
    body.has_refused = have->refused != ERR_OK;
    body.refused = (uint32_t)have->refused;
    return codec_pack(&env, data_out, len_out, err);
}

enum err_code wire_read_blob_have(const Winnow__BlobHave *from,
                                  struct msg_blob_have *out,
                                  struct err *err)
{
    *out = (struct msg_blob_have){ .refused = (enum err_code)from->refused };
    WIRE_READ(BLOB_HAVE_FIELDS, out, from);
    return from->hash != NULL
               ? ERR_OK
               : err_set(err, ERR_INVALID, "invalid file hash in a response");
}
