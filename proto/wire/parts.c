/* SPDX-License-Identifier: Apache-2.0 */
/* parts.c – encodes, decodes and validates the fields that several messages share. */
#include "proto/wire/wire.h"

/* Hex digits of a SHA-256. */
#define HASH_LEN 64

void wire_release(struct wire_memory *memory)
{
    for (size_t i = 0; i < memory->mended.len; i++) {
        mem_free(memory->mended.ptr[i]);
    }
    vec_reset(&memory->mended);
}

void wire_memory_fini(struct wire_memory *memory)
{
    wire_release(memory);
    vec_fini(&memory->mended);
    vec_fini(&memory->times);
    vec_fini(&memory->notes);
    vec_fini(&memory->held);
    vec_fini(&memory->verdicts);
    vec_fini(&memory->limits);
}

const char *wire_keep(struct wire_memory *memory, char *text)
{
    vec_push(&memory->mended, text);
    return text;
}

Winnow__AttemptKey *wire_key_write(Winnow__AttemptKey *to, struct attempt_key key)
{
    winnow__attempt_key__init(to);
    WIRE_PUT(to, sweep, key.sweep);
    WIRE_PUT(to, trial, key.trial);
    WIRE_PUT(to, attempt, key.attempt);
    return to;
}

enum err_code
wire_key_read(const Winnow__AttemptKey *from, struct attempt_key *out, struct err *err)
{
    if (from == NULL) {
        return err_set(err, ERR_INVALID, "the attempt is missing");
    }
    if (from->sweep == 0 || from->attempt == 0 || from->trial > TRIALS_MAX) {
        return err_set(err, ERR_INVALID, "invalid attempt %u/%u/%u", from->sweep,
                       from->trial, from->attempt);
    }
    *out = (struct attempt_key){ .sweep = from->sweep,
                                 .trial = from->trial,
                                 .attempt = from->attempt };
    return ERR_OK;
}

size_t wire_gpus_write(uint64_t mask, uint32_t gpus[])
{
    size_t len = 0;
    for (uint32_t i = 0; i < GPUS_PER_AGENT_MAX; i++) {
        if ((mask >> i & 1u) != 0) {
            gpus[len++] = i;
        }
    }
    return len;
}

enum err_code
wire_gpus_read(const uint32_t *gpus, size_t len, uint64_t *mask_out, struct err *err)
{
    uint64_t mask = 0;
    for (size_t i = 0; i < len; i++) {
        if (gpus[i] >= GPUS_PER_AGENT_MAX) {
            return err_set(err, ERR_INVALID, "device %u: the highest index is %d",
                           gpus[i], GPUS_PER_AGENT_MAX - 1);
        }
        mask |= (uint64_t)1 << gpus[i];
    }
    *mask_out = mask;
    return ERR_OK;
}

bool wire_text_within(const char *text, size_t min, size_t max)
{
    size_t len = text == NULL ? 0 : strnlen(text, max + 1);
    return len >= min && len <= max;
}

bool wire_is_hash(const char *text)
{
    return wire_text_within(text, HASH_LEN, HASH_LEN)
           && strspn(text, "0123456789abcdef") == HASH_LEN;
}

bool wire_is_plain(const char *text)
{
    for (const char *p = text; *p != '\0'; p++) {
        unsigned char c = (unsigned char)*p;
        if (c < 0x20 || c == 0x7f) {
            return false;
        }
    }
    return true;
}

const char *wire_cause_read(struct wire_memory *memory, const char *cause)
{
    if (cause == NULL || strnlen(cause, sizeof memory->cause) < sizeof memory->cause) {
        return cause;
    }
    size_t len = CAUSE_BYTES_MAX;
    while (len > 0 && ((unsigned char)cause[len] & 0xc0u) == 0x80u) {
        len--;
    }
    memcpy(memory->cause, cause, len);
    memory->cause[len] = '\0';
    return memory->cause;
}
