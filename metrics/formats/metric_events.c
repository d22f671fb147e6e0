/* SPDX-License-Identifier: Apache-2.0 */
/* metric_events.c – the records of a TensorBoard event file.
 *
 * Knows: TFRecord's frame (length, checksum, data, checksum, all little-endian), and
 * scalars as tensorboard.proto has them: simple values, and tensors of one number, as
 * TensorFlow 2 writes them. Does not know: pictures, texts, histograms; they are passed
 * over.
 *
 * The frame is the trust: a record whose checksums are wrong ends the reading. */
#include "metrics/formats/metric_events.h"
#include "base/minmax.h"
#include "metrics/formats/internal.h"
#include "metrics/state/state.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

#include "base/bits.h"
#include "base/limits.h"
#include "base/num.h"
#include "core/entry.h"
#include "metrics/emit/emit.h"
#include "metrics/formats/tensorboard.pb-c.h"

#define HEADER_BYTES 12u
#define CRC_BYTES    4u
#define FRAME_BYTES  (HEADER_BYTES + CRC_BYTES)

struct event_reader {
    char *prefix;
    struct strbuf record;      /* its bytes so far, with the frame */
    uint64_t skip;             /* bytes of a long record to be passed over */
    struct fold_curves *folds; /* borrowed; NULL: the file is of no fold */
    uint64_t fold;
};

/* ---- bytes ------------------------------------------------------------------------
 */

/* CRC-32C, which zlib lacks, four bits at a time. */
static uint32_t crc32c(const uint8_t *bytes, size_t len)
{
    static const uint32_t table[16] = {
        0x00000000, 0x105ec76f, 0x20bd8ede, 0x30e349b1, 0x417b1dbc, 0x5125dad3,
        0x61c69362, 0x7198540d, 0x82f63b78, 0x92a8fc17, 0xa24bb5a6, 0xb21572c9,
        0xc38d26c4, 0xd3d3e1ab, 0xe330a81a, 0xf36e6f75,
    };
    uint32_t crc = UINT32_MAX;
    for (size_t i = 0; i < len; i++) {
        crc ^= bytes[i];
        crc = crc >> 4 ^ table[crc & 15];
        crc = crc >> 4 ^ table[crc & 15];
    }
    return ~crc;
}

/* The checksum behind `len` bytes is theirs. */
static bool crc_fits(const uint8_t *bytes, size_t len)
{
    uint32_t crc = crc32c(bytes, len);
    uint32_t masked = (crc >> 15 | crc << 17) + 0xa282ead8U;
    return little_endian_get(bytes + len, CRC_BYTES) == masked;
}

static double f32_of(uint64_t bits)
{
    uint32_t narrow = (uint32_t)bits;
    float value = 0;
    memcpy(&value, &narrow, sizeof value);
    return (double)value;
}

static double f64_of(uint64_t bits)
{
    double value = 0;
    memcpy(&value, &bits, sizeof value);
    return value;
}

/* The shortest decimal that is the same float, as the program had it: 0.1, not
 * 0.10000000149. */
static double f32_shortest(double value)
{
    if (!isfinite(value)) {
        return value;
    }
    for (int digits = 6; digits < 9; digits++) {
        char text[NUM_TEXT_SIZE];
        double found = 0;
        int n = snprintf(text, sizeof text, "%.*g", digits, value);
        if (num_parse_f64(str_from_n(text, (size_t)n), &found) == ERR_OK
            && (double)(float)found == value) {
            return found;
        }
    }
    return value;
}

/* ---- tensors ----------------------------------------------------------------------
 */

enum {
    DT_FLOAT = 1,
    DT_DOUBLE = 2,
    DT_INT32 = 3,
    DT_INT64 = 9
};

/* The one number of a tensor that has it as raw bytes. */
static bool content_number(const Tensorboard__Tensor *tensor, double *value_out)
{
    const uint8_t *bytes = tensor->tensor_content.data;
    size_t len = tensor->tensor_content.len;
    uint64_t bits = len == 4 || len == 8 ? little_endian_get(bytes, len) : 0;
    if (tensor->dtype == DT_FLOAT && len == 4) {
        *value_out = f32_shortest(f32_of(bits));
    } else if (tensor->dtype == DT_INT32 && len == 4) {
        *value_out = (double)(int32_t)(uint32_t)bits;
    } else if (tensor->dtype == DT_DOUBLE && len == 8) {
        *value_out = f64_of(bits);
    } else if (tensor->dtype == DT_INT64 && len == 8) {
        *value_out = (double)(int64_t)bits;
    } else {
        return false;
    }
    return true;
}

/* A tensor of one number. */
static bool tensor_number(const Tensorboard__Tensor *tensor, double *value_out)
{
    if (tensor->tensor_content.len > 0) {
        return content_number(tensor, value_out);
    }
    if (tensor->dtype == DT_FLOAT && tensor->n_float_val == 1) {
        *value_out = f32_shortest((double)tensor->float_val[0]);
    } else if (tensor->dtype == DT_DOUBLE && tensor->n_double_val == 1) {
        *value_out = tensor->double_val[0];
    } else if (tensor->dtype == DT_INT32 && tensor->n_int_val == 1) {
        *value_out = tensor->int_val[0];
    } else if (tensor->dtype == DT_INT64 && tensor->n_int64_val == 1) {
        *value_out = (double)tensor->int64_val[0];
    } else {
        return false;
    }
    return true;
}

/* ---- events -----------------------------------------------------------------------
 */

/* A folder may be named after the run: "PPO_1", "lr0.1". */
static bool is_numbered(struct str folder)
{
    size_t at = 0;
    while (at < folder.len && (folder.ptr[at] < '0' || folder.ptr[at] > '9')) {
        at++;
    }
    return at < folder.len;
}

/* The tag as the sweep file may have it, without such folders; NULL: it has no such
 * name. */
static const char *meant_name(const struct event_reader *reader,
                              struct str tag,
                              const struct metric_names *names)
{
    AUTO_STRBUF struct strbuf plain = STRBUF_INIT(2 * LINE_BYTES_MAX);
    struct str rest = str_from(reader->prefix);
    struct str folder;
    if (reader->folds == NULL && !is_numbered(rest)) {
        return NULL;
    }
    while (rest.len > 0 && str_split_next(&rest, '/', &folder)) {
        if (folder.len > 0 && !is_numbered(folder)) {
            strbuf_addf(&plain, "%.*s/", STR_ARG(folder));
        }
    }
    strbuf_add_str(&plain, tag);
    for (size_t i = 0; i < names->wanted.len; i++) {
        if (str_eq(names->wanted.ptr[i].name, strbuf_str(&plain))) {
            return names->wanted.ptr[i].name.ptr;
        }
    }
    return NULL;
}

static void read_value(const struct event_reader *reader,
                       const Tensorboard__Value *said,
                       int64_t step,
                       const struct metric_sink *sink)
{
    double value =
        said->has_simple_value ? f32_shortest((double)said->simple_value) : 0;
    bool found = said->has_simple_value != 0;
    if (said->tensor != NULL) {
        found = tensor_number(said->tensor, &value) || found;
    }
    if (!found || said->tag.len == 0) {
        return;
    }
    struct str tag = str_from_n((const char *)said->tag.data, said->tag.len);
    AUTO_FREE char *whole = mem_printf("%s%.*s", reader->prefix, STR_ARG(tag));
    AUTO_FREE char *name = entry_name_mend(ENTRY_METRIC, str_from(whole));
    const char *meant = meant_name(reader, tag, sink->names);
    struct agent_point point = { .value = value, .time_ms = sink->time_ms };
    if (meant != NULL && reader->folds != NULL) {
        fold_curves_add(reader->folds, str_from(meant), reader->fold, (double)step,
                        value);
        if (strcmp(meant, name) == 0) {
            return;
        }
        meant = NULL;
    }
    struct str key = str_from(meant != NULL ? meant : name);
    if (metric_names_has_room(sink->names, key)
        && files_first_admits(sink->names, metric_names_intern(sink->names, key), true)
        && metric_names_point(sink->names, key, &step, &point)) {
        vec_push(&sink->points->items, point);
    }
}

static void read_event(const struct event_reader *reader,
                       struct str message,
                       const struct metric_sink *sink)
{
    Tensorboard__Event *event =
        tensorboard__event__unpack(NULL, message.len, (const uint8_t *)message.ptr);
    if (event != NULL && event->summary != NULL) {
        for (size_t i = 0; i < event->summary->n_value; i++) {
            read_value(reader, event->summary->value[i], event->step, sink);
        }
    }
    tensorboard__event__free_unpacked(event, NULL);
}

/* ---- records ----------------------------------------------------------------------
 */

/* Moves up to `want` bytes in all into the record; true: it has as many. */
static bool record_fill(struct event_reader *reader, struct str *bytes, size_t want)
{
    size_t missing = want - reader->record.len;
    size_t n = MIN_OF(bytes->len, missing);
    strbuf_add(&reader->record, bytes->ptr, n);
    *bytes = str_sub(*bytes, n, bytes->len);
    return reader->record.len == want;
}

bool event_reader_feed(struct event_reader *reader,
                       struct str bytes,
                       bool muted,
                       const struct metric_sink *sink)
{
    while (bytes.len > 0) {
        size_t skipped = reader->skip < bytes.len ? (size_t)reader->skip : bytes.len;
        reader->skip -= skipped;
        bytes = str_sub(bytes, skipped, bytes.len);
        if (reader->record.len < HEADER_BYTES
            && !record_fill(reader, &bytes, HEADER_BYTES)) {
            return true;
        }
        const uint8_t *record = (const uint8_t *)reader->record.ptr;
        uint64_t len = little_endian_get(record, 8);
        if (!crc_fits(record, 8) || len > INT64_MAX) {
            return false;
        }
        if (len > EVENT_RECORD_BYTES_MAX) {
            reader->skip = len + CRC_BYTES;
            strbuf_reset(&reader->record);
            continue;
        }
        if (!record_fill(reader, &bytes, (size_t)len + FRAME_BYTES)) {
            return true;
        }
        record = (const uint8_t *)reader->record.ptr;
        if (!crc_fits(record + HEADER_BYTES, (size_t)len)) {
            return false;
        }
        if (!muted) {
            struct str message =
                str_sub(strbuf_str(&reader->record), HEADER_BYTES, (size_t)len);
            read_event(reader, message, sink);
        }
        strbuf_reset(&reader->record);
    }
    return true;
}

void event_reader_reset(struct event_reader *reader)
{
    strbuf_reset(&reader->record);
    reader->skip = 0;
}

struct event_reader *event_reader_create(const char *prefix)
{
    struct event_reader *reader = mem_alloc(sizeof *reader);
    reader->prefix = mem_strdup(prefix);
    strbuf_init(&reader->record, EVENT_RECORD_BYTES_MAX + FRAME_BYTES);
    return reader;
}

void event_reader_of_fold(struct event_reader *reader,
                          struct fold_curves *folds,
                          uint64_t fold)
{
    reader->folds = folds;
    reader->fold = fold;
}

void event_reader_destroy(struct event_reader *reader)
{
    if (reader != NULL) {
        strbuf_fini(&reader->record);
        mem_free(reader->prefix);
        mem_free(reader);
    }
}
