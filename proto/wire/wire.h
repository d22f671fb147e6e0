/* SPDX-License-Identifier: Apache-2.0 */
/* wire.h – encodes and decodes the messages between coordinator and agents. */
#ifndef PROTO_WIRE_WIRE_H
#define PROTO_WIRE_WIRE_H

#include "base/base.h"
#include "core/ids.h"
#include "core/limit.h"
#include "core/message.h"
#include "core/record.h"
#include "core/report.h"
#include "proto/codec.h"

/* ---- memory: scratch memory that decoded messages point into. It is reused for each
 * message, so decoding allocates nothing once it has grown. */

/* Zeroed is ready. */
struct wire_memory {
    VEC(int64_t) times;
    VEC(struct rec_note) notes;
    VEC(struct held_attempt) held;
    VEC(struct verdict) verdicts;
    VEC(struct limit) limits;
    VEC(char *) mended; /* texts that were not as they should be */
    char cause[CAUSE_BYTES_MAX + 1];
};

void wire_memory_fini(struct wire_memory *memory);

/* ---- attempt.c: encodes and decodes the messages about attempts, except reports. The
 * caller owns a frame (mem_free, or transport_send takes it). Decoded data is valid
 * until the next message is read. */

enum err_code wire_pack_log(const struct msg_log *log,
                            uint8_t **data_out,
                            size_t *len_out,
                            struct err *err);
enum err_code
wire_read_log(const Winnow__Log *from, struct msg_log *out, struct err *err);

enum err_code wire_pack_assign(const struct msg_assign *assign,
                               uint8_t **data_out,
                               size_t *len_out,
                               struct err *err);
/* Validates the run id, because it is used in directory names. */
enum err_code
wire_read_assign(const Winnow__Assign *from, struct msg_assign *out, struct err *err);

enum err_code wire_pack_stop(const struct msg_stop *stop,
                             uint8_t **data_out,
                             size_t *len_out,
                             struct err *err);
enum err_code
wire_read_stop(const Winnow__Stop *from, struct msg_stop *out, struct err *err);

enum err_code wire_pack_ack(const struct msg_ack *ack,
                            uint8_t **data_out,
                            size_t *len_out,
                            struct err *err);
enum err_code
wire_read_ack(const Winnow__Ack *from, struct msg_ack *out, struct err *err);

enum err_code wire_pack_log_ack(const struct msg_log_ack *ack,
                                uint8_t **data_out,
                                size_t *len_out,
                                struct err *err);
enum err_code
wire_read_log_ack(const Winnow__LogAck *from, struct msg_log_ack *out, struct err *err);

enum err_code wire_pack_limits(const struct limits *limits,
                               uint8_t **data_out,
                               size_t *len_out,
                               struct err *err);
enum err_code wire_read_limits(struct wire_memory *memory,
                               const Winnow__Limits *from,
                               struct limits *out,
                               struct err *err);

enum err_code wire_pack_posted(const struct msg_posted *posted,
                               uint8_t **data_out,
                               size_t *len_out,
                               struct err *err);
enum err_code
wire_read_posted(const Winnow__Posted *from, struct msg_posted *out, struct err *err);

/* ---- files.c: encodes and decodes the messages that carry files. The caller owns a
 * frame (mem_free, or transport_send takes it). Decoded data is valid as long as its
 * message. Any thread. */

enum err_code wire_pack_blob_get(const struct msg_blob_get *get,
                                 uint8_t **data_out,
                                 size_t *len_out,
                                 struct err *err);
enum err_code wire_read_blob_get(const Winnow__BlobGet *from,
                                 struct msg_blob_get *out,
                                 struct err *err);

enum err_code wire_pack_blob_data(const struct msg_blob_data *piece,
                                  uint8_t **data_out,
                                  size_t *len_out,
                                  struct err *err);
/* Validates nothing; the requester checks the data against its request. */
struct msg_blob_data wire_read_blob_data(const Winnow__BlobData *from);

enum err_code wire_pack_blob_put(const struct msg_blob_put *put,
                                 uint8_t **data_out,
                                 size_t *len_out,
                                 struct err *err);
enum err_code wire_read_blob_put(const Winnow__BlobPut *from,
                                 struct msg_blob_put *out,
                                 struct err *err);

enum err_code wire_pack_blob_have(const struct msg_blob_have *have,
                                  uint8_t **data_out,
                                  size_t *len_out,
                                  struct err *err);
enum err_code wire_read_blob_have(const Winnow__BlobHave *from,
                                  struct msg_blob_have *out,
                                  struct err *err);

/* ---- parts.c: fields that several messages share: attempt keys, strings and scratch
 * memory. Internal to proto/wire. */

/* Sets an optional scalar of a generated struct. */
#define WIRE_PUT(message, field, value_)                                               \
    ((message)->has_##field = 1, (message)->field = (value_))

/* Sets an optional flag, which is left out when it is false. */
#define WIRE_FLAG(message, field, flag)                                                \
    ((message)->has_##field = (flag), (message)->field = (flag))

/* A field list names the fields that a message and its struct share unchanged:
 *
 *     #define ACK_FIELDS(X) X(ALWAYS, seq) X(IF_SET, resend) X(TEXT, cause)
 *
 * IF_SET omits 0 and false, and TEXT omits NULL. Nothing is cast, so a field that would
 * be narrowed is a compiler warning; its decoder must check and convert it. */
#define WIRE_WRITE(FIELDS, message, object)                                            \
    WIRE_COPY(FIELDS(WIRE_WRITE_FIELD), message, object)
#define WIRE_READ(FIELDS, object, message)                                             \
    WIRE_COPY(FIELDS(WIRE_READ_FIELD), object, message)

#define WIRE_COPY(statements, to, from)                                                \
    do {                                                                               \
        typeof(to) to_ = (to);                                                         \
        typeof(from) from_ = (from);                                                   \
        statements                                                                     \
    } while (0)
#define WIRE_READ_FIELD(how, f)  to_->f = from_->f;
#define WIRE_WRITE_FIELD(how, f) WIRE_WRITE_##how(f);
#define WIRE_WRITE_ALWAYS(f)     WIRE_PUT(to_, f, from_->f)
#define WIRE_WRITE_IF_SET(f)     (to_->has_##f = from_->f != 0, to_->f = from_->f)
#define WIRE_WRITE_TEXT(f)       (to_->f = unconst(from_->f))

/* Fills and returns `to`. */
Winnow__AttemptKey *wire_key_write(Winnow__AttemptKey *to, struct attempt_key key);
/* ERR_INVALID: it is missing, or names no attempt. */
enum err_code
wire_key_read(const Winnow__AttemptKey *from, struct attempt_key *out, struct err *err);

/* Devices are a mask in core and indexes in messages. `gpus` must hold
 * GPUS_PER_AGENT_MAX entries; returns the number written. */
size_t wire_gpus_write(uint64_t mask, uint32_t gpus[]);
enum err_code
wire_gpus_read(const uint32_t *gpus, size_t len, uint64_t *mask_out, struct err *err);

/* Whether the text has min to max bytes; NULL has none. */
bool wire_text_within(const char *text, size_t min, size_t max);
/* The lower-case digits of a SHA-256, and nothing else. */
bool wire_is_hash(const char *text);
/* Names end up in file names, log lines and tables: no control characters. */
bool wire_is_plain(const char *text);

/* A cause is for people: one that is too long is cut rather than refused, between two
 * characters. NULL stays NULL. */
const char *wire_cause_read(struct wire_memory *memory, const char *cause);
/* Takes the text, which is there until the next report is read. */
const char *wire_keep(struct wire_memory *memory, char *text);
void wire_release(struct wire_memory *memory);

/* ---- report.c: converts between core/report.h and the Report message. */

/* Its frame, for the caller (mem_free, or transport_send which takes it). ERR_TOOBIG:
 * it does not fit. */
enum err_code wire_pack_report(const struct report *report,
                               uint8_t **data_out,
                               size_t *len_out,
                               struct err *err);

/* What it points to belongs to `from` (whose names may be exchanged) or memory and
 * lives until the next message is read. An agent has taken its entries already and
 * would only say them again: names and values that cannot be stored are cut, and a note
 * that cannot leaves a tag that says so. ERR_INVALID: anything else that cannot be. */
enum err_code wire_read_report(struct wire_memory *memory,
                               const Winnow__Report *from,
                               struct report *out,
                               struct err *err);

/* ---- session.c: encodes and decodes the messages that open, maintain and close a
 * session. The caller owns a frame (mem_free, or transport_send takes it). Decoded data
 * is valid until the next message is read. */

/* Attempts one Hello may present: an agent's slots, prefetched and ended ones. */
#define WIRE_HELD_MAX 20000

enum err_code wire_pack_hello(const struct msg_hello *hello,
                              uint8_t **data_out,
                              size_t *len_out,
                              struct err *err);
/* ERR_INVALID, ERR_TOOBIG: which value is wrong. */
enum err_code wire_read_hello(struct wire_memory *memory,
                              const Winnow__Hello *from,
                              struct msg_hello *out,
                              struct err *err);

enum err_code wire_pack_heartbeat(const struct msg_heartbeat *heartbeat,
                                  uint8_t **data_out,
                                  size_t *len_out,
                                  struct err *err);
struct msg_heartbeat wire_read_heartbeat(const Winnow__Heartbeat *from);

/* cause: one line for people. */
enum err_code
wire_pack_bye(const char *cause, uint8_t **data_out, size_t *len_out, struct err *err);
const char *wire_read_bye(struct wire_memory *memory, const Winnow__Bye *from);

enum err_code
wire_pack_hello_wanted(uint8_t **data_out, size_t *len_out, struct err *err);
enum err_code wire_pack_drain(uint8_t **data_out, size_t *len_out, struct err *err);

enum err_code wire_pack_welcome(const struct msg_welcome *welcome,
                                uint8_t **data_out,
                                size_t *len_out,
                                struct err *err);
/* Verdicts without sense are left out. ERR_INVALID: whose home it is is not said. */
enum err_code wire_read_welcome(struct wire_memory *memory,
                                const Winnow__Welcome *from,
                                struct msg_welcome *out,
                                struct err *err);

enum err_code wire_pack_refuse(const struct msg_refuse *refuse,
                               uint8_t **data_out,
                               size_t *len_out,
                               struct err *err);
struct msg_refuse wire_read_refuse(const Winnow__Refuse *from);

/* ---- sweep.c: encodes and decodes the messages about sweeps and their trials'
 * checkpoints. The caller owns a frame (mem_free, or transport_send takes it). Decoded
 * data is valid as long as its message. */

enum err_code wire_pack_kept(const struct msg_kept *kept,
                             uint8_t **data_out,
                             size_t *len_out,
                             struct err *err);
enum err_code
wire_read_kept(const Winnow__Kept *from, struct msg_kept *out, struct err *err);

enum err_code wire_pack_sweep(const struct msg_sweep *sweep,
                              uint8_t **data_out,
                              size_t *len_out,
                              struct err *err);
/* Nothing is checked: the texts are for parsers. */
struct msg_sweep wire_read_sweep(const Winnow__Sweep *from);

enum err_code wire_pack_drop(const struct msg_drop *drop,
                             uint8_t **data_out,
                             size_t *len_out,
                             struct err *err);
/* The message names directories to remove, so the run id and path are validated. */
enum err_code
wire_read_drop(const Winnow__Drop *from, struct msg_drop *out, struct err *err);

#endif
