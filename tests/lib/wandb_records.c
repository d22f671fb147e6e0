/* SPDX-License-Identifier: Apache-2.0 */
/* wandb_records.c – protobuf fields and LevelDB's log format, for tests. */
#include "tests/lib/wandb_records.h"

#include "base/bits.h"

#define BLOCK_BYTES  32768u
#define HEADER_BYTES 7u

static void put_varint(struct strbuf *out, uint64_t number)
{
    for (; number > 127; number >>= 7) {
        strbuf_addc(out, (char)(number | 128));
    }
    strbuf_addc(out, (char)number);
}

void wandb_put_bytes(struct strbuf *out, unsigned field, struct str bytes)
{
    put_varint(out, field << 3 | 2);
    put_varint(out, bytes.len);
    strbuf_add_str(out, bytes);
}

void wandb_put_number(struct strbuf *out, unsigned field, uint64_t number)
{
    put_varint(out, field << 3);
    put_varint(out, number);
}

static uint32_t crc_add(uint32_t crc, uint8_t byte)
{
    crc ^= byte;
    for (int bit = 0; bit < 8; bit++) {
        crc = crc >> 1 ^ ((crc & 1) != 0 ? 0xedb88320U : 0);
    }
    return crc;
}

static void put_chunk(struct strbuf *file, uint8_t type, struct str data)
{
    uint8_t header[HEADER_BYTES] = { [HEADER_BYTES - 1] = type };
    uint32_t crc = crc_add(UINT32_MAX, type);
    for (size_t i = 0; i < data.len; i++) {
        crc = crc_add(crc, (uint8_t)data.ptr[i]);
    }
    little_endian_put(header, 4, ~crc);
    little_endian_put(header + 4, 2, data.len);
    strbuf_add(file, header, sizeof header);
    strbuf_add_str(file, data);
}

void wandb_put_record(struct strbuf *file, struct str record, bool blocks)
{
    static const uint8_t types[2][2] = { { 3, 4 }, { 2, 1 } }; /* [first][last] */
    if (blocks && file->len == 0) {
        strbuf_add_str(file, STR_LIT(":W&B\xe1\xbe\0"));
    }
    for (bool first = true; first || record.len > 0; first = false) {
        while (blocks && BLOCK_BYTES - file->len % BLOCK_BYTES < HEADER_BYTES) {
            strbuf_add(file, "", 1);
        }
        size_t space =
            blocks ? BLOCK_BYTES - file->len % BLOCK_BYTES - HEADER_BYTES : UINT16_MAX;
        put_chunk(file, types[first][record.len <= space], str_sub(record, 0, space));
        record = str_sub(record, space, record.len);
    }
}
