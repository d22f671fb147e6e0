/* SPDX-License-Identifier: Apache-2.0 */
/* parts.h – fields that several messages share: attempt keys, strings and scratch
 * memory. Internal to proto/wire. */
#ifndef PROTO_WIRE_PARTS_H
#define PROTO_WIRE_PARTS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "core/ids.h"
#include "proto/codec.h"
#include "proto/wire/memory.h"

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
        __typeof__(to) to_ = (to);                                                     \
        __typeof__(from) from_ = (from);                                               \
        statements                                                                     \
    } while (0)
#define WIRE_READ_FIELD(how, f)  to_->f = from_->f;
#define WIRE_WRITE_FIELD(how, f) WIRE_WRITE_##how(f);
#define WIRE_WRITE_ALWAYS(f)     WIRE_PUT(to_, f, from_->f)
#define WIRE_WRITE_IF_SET(f)     (to_->has_##f = from_->f != 0, to_->f = from_->f)
#define WIRE_WRITE_TEXT(f)       (to_->f = unconst(from_->f))

/* Gives `to`, filled. */
Winnow__AttemptKey *wire_key_write(Winnow__AttemptKey *to, struct attempt_key key);
/* ERR_INVALID: it is missing, or names no attempt. */
enum err_code wire_key_read(const Winnow__AttemptKey *from,
                            struct attempt_key *out,
                            struct err *err) MUST_USE;

/* Devices are a mask in core and indexes in messages. gpus: of GPUS_PER_AGENT_MAX;
 * gives how many there are. */
size_t wire_gpus_write(uint64_t mask, uint32_t gpus[]);
enum err_code wire_gpus_read(const uint32_t *gpus,
                             size_t len,
                             uint64_t *mask_out,
                             struct err *err) MUST_USE;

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

#endif
