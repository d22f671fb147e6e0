/* SPDX-License-Identifier: Apache-2.0 */
/* link.c – encodes, decodes and validates the frames of serving/scoring.proto.
 *
 * Responses travel as one string with a list of lengths, so the number of
 * allocations does not depend on the size of a batch. */
#include "serving/serving.h"

#include "proto/codec_wire.h"
#include "serving/scoring.pb-c.h"

#define LINK_VERSION 1u

/* Wire values of a response's code, since enum err_code may differ between releases. */
enum outcome {
    OUTCOME_OK,
    OUTCOME_REFUSED,
    OUTCOME_TOOBIG,
    OUTCOME_BROKEN
};

struct link_read {
    Winnow__Scoring *message;
    struct link_response *responses;
};

/* ---- writing ---- */

static uint32_t outcome_of(enum err_code code)
{
    return code == ERR_OK       ? OUTCOME_OK
           : code == ERR_USAGE  ? OUTCOME_REFUSED
           : code == ERR_TOOBIG ? OUTCOME_TOOBIG
                                : OUTCOME_BROKEN;
}

static enum err_code code_of(uint32_t outcome)
{
    return outcome == OUTCOME_OK        ? ERR_OK
           : outcome == OUTCOME_REFUSED ? ERR_USAGE
           : outcome == OUTCOME_TOOBIG  ? ERR_TOOBIG
                                        : ERR_INTERNAL;
}

/* protobuf-c only reads what it packs, though its fields are not const. */
static ProtobufCBinaryData lend_bytes(struct str bytes)
{
    ProtobufCBinaryData lent = { .len = bytes.len };
    memcpy(&lent.data, &bytes.ptr, sizeof lent.data);
    return lent;
}

static size_t responses_bytes(const struct link_frame *frame)
{
    size_t bytes = 0;
    for (size_t i = 0; i < frame->responses_len; i++) {
        bytes += frame->responses[i].text.len;
    }
    return bytes;
}

/* columns: room for two numbers per response. */
static void
fill_responses(const struct link_frame *frame, uint32_t *columns, Winnow__Scoring *out)
{
    size_t len = frame->responses_len;
    uint8_t *to = out->responses.data;
    if (len == 0) {
        return;
    }
    out->outcomes = columns;
    out->lengths = columns + len;
    out->n_outcomes = len;
    out->n_lengths = len;
    for (size_t i = 0; i < len; i++) {
        struct str text = frame->responses[i].text;
        out->outcomes[i] = outcome_of(frame->responses[i].code);
        out->lengths[i] = (uint32_t)text.len;
        if (to != NULL && text.len > 0) {
            memcpy(to, text.ptr, text.len);
            to += text.len;
        }
    }
}

static enum err_code too_big(size_t bytes, struct err *err)
{
    return err_set(err, ERR_TOOBIG, "the message has %zu bytes; the limit is %zu",
                   bytes, MESSAGE_BYTES_MAX);
}

static enum err_code pack(const Winnow__Scoring *message,
                          uint8_t **data_out,
                          size_t *len_out,
                          struct err *err)
{
    size_t len = winnow__scoring__get_packed_size(message);
    if (len > MESSAGE_BYTES_MAX) {
        return too_big(len, err);
    }
    uint8_t *data = mem_alloc(len);
    size_t packed = winnow__scoring__pack(message, data);
    ASSERT(packed == len);
    wire_mend(&winnow__scoring__descriptor, data, len);
    *data_out = data;
    *len_out = len;
    return ERR_OK;
}

enum err_code link_pack(const struct link_frame *frame,
                        uint8_t **data_out,
                        size_t *len_out,
                        struct err *err)
{
    ASSERT(frame->kind < LINK_KIND_NR);
    Winnow__Scoring message = WINNOW__SCORING__INIT;
    size_t bytes = responses_bytes(frame);
    if (bytes > MESSAGE_BYTES_MAX) {
        return too_big(bytes, err);
    }
    AUTO_FREE uint32_t *columns =
        frame->responses_len > 0
            ? mem_alloc_array(2 * frame->responses_len, sizeof *columns)
            : NULL;
    AUTO_FREE uint8_t *texts = bytes > 0 ? mem_alloc(bytes) : NULL;
    message.has_version = 1;
    message.version = LINK_VERSION;
    message.has_kind = 1;
    message.kind = (uint32_t)frame->kind + 1;
    message.has_model = frame->model != 0;
    message.model = frame->model;
    message.text = unconst(frame->text);
    message.warning = unconst(frame->warning);
    message.has_batch = frame->batch != 0;
    message.batch = frame->batch;
    message.head = unconst(frame->head);
    message.has_rows = frame->rows.len > 0;
    message.rows = lend_bytes(frame->rows);
    message.counts = unconst(frame->counts);
    message.n_counts = frame->counts_len;
    message.has_responses = bytes > 0;
    message.responses = (ProtobufCBinaryData){ .len = bytes, .data = texts };
    message.has_check = frame->check != BATCH_CHECK_NONE;
    message.check = (uint32_t)frame->check;
    message.has_verdict = frame->verdict != BATCH_INDEPENDENT;
    message.verdict = (uint32_t)frame->verdict;
    message.has_stray = frame->is_stray;
    message.stray = 1;
    fill_responses(frame, columns, &message);
    return pack(&message, data_out, len_out, err);
}

/* ---- reading ---- */

static enum err_code corrupt(struct err *err, const char *problem)
{
    return err_set(err, ERR_CORRUPT, "malformed worker message: %s", problem);
}

static enum err_code check(const Winnow__Scoring *message, struct err *err)
{
    if (!message->has_version || message->version != LINK_VERSION) {
        return err_set(err, ERR_VERSION,
                       "the peer runs another release of winnow (worker protocol "
                       "version %u, expected %u)",
                       message->version, LINK_VERSION);
    }
    if (message->kind == 0 || message->kind > LINK_KIND_NR) {
        return corrupt(err, "unknown kind");
    }
    if (message->check > BATCH_CHECK_ROWS || message->verdict > BATCH_DEPENDENT) {
        return corrupt(err, "unknown independence check");
    }
    if (message->n_outcomes != message->n_lengths) {
        return corrupt(err, "responses without a length");
    }
    return ERR_OK;
}

/* Splits the text into the responses. */
static enum err_code read_responses(struct link_read *hold, struct err *err)
{
    const Winnow__Scoring *message = hold->message;
    const char *next = (const char *)message->responses.data;
    size_t left = message->responses.len;
    if (message->n_lengths == 0) {
        return ERR_OK;
    }
    hold->responses = mem_alloc_array(message->n_lengths, sizeof *hold->responses);
    for (size_t i = 0; i < message->n_lengths; i++) {
        size_t len = message->lengths[i];
        if (len > left) {
            return corrupt(err, "response lengths exceed the data");
        }
        hold->responses[i] = (struct link_response){
            .code = code_of(message->outcomes[i]),
            .text = str_from_n(next, len),
        };
        next = len > 0 ? next + len : next;
        left -= len;
    }
    return ERR_OK;
}

static void show(const struct link_read *hold, struct link_frame *out)
{
    const Winnow__Scoring *message = hold->message;
    *out = (struct link_frame){
        .kind = (enum link_kind)(message->kind - 1),
        .model = message->model,
        .text = text_or(message->text, ""),
        .warning = message->warning,
        .batch = message->batch,
        .head = text_or(message->head, ""),
        .rows = str_from_n((const char *)message->rows.data, message->rows.len),
        .counts = message->counts,
        .counts_len = message->n_counts,
        .responses = hold->responses,
        .responses_len = message->n_lengths,
        .check = (enum batch_check_kind)message->check,
        .verdict = (enum batch_verdict)message->verdict,
        .is_stray = message->stray != 0,
    };
}

enum err_code link_read(const uint8_t *data,
                        size_t len,
                        struct link_frame *out,
                        struct link_read **hold_out,
                        struct err *err)
{
    enum err_code code = wire_check(&winnow__scoring__descriptor, data, len, err);
    if (code != ERR_OK) {
        return code;
    }
    Winnow__Scoring *message = winnow__scoring__unpack(NULL, len, data);
    if (message == NULL) {
        return corrupt(err, "a field has a wrong type or length");
    }
    struct link_read *hold = mem_alloc(sizeof *hold);
    hold->message = message;
    code = check(message, err);
    if (code == ERR_OK) {
        code = read_responses(hold, err);
    }
    if (code != ERR_OK) {
        link_release(hold);
        return code;
    }
    show(hold, out);
    *hold_out = hold;
    return ERR_OK;
}

void link_release(struct link_read *hold)
{
    if (hold == NULL) {
        return;
    }
    winnow__scoring__free_unpacked(hold->message, NULL);
    mem_free(hold->responses);
    mem_free(hold);
}
