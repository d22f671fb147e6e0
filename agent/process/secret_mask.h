/* SPDX-License-Identifier: Apache-2.0 */
/* secret_mask.h – replaces the values of secrets by "***" in texts and in streams. */
#ifndef AGENT_PROCESS_SECRET_MASK_H
#define AGENT_PROCESS_SECRET_MASK_H

#include <stdbool.h>
#include <stddef.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/str.h"
#include "base/strbuf.h"
#include "base/vec.h"

/* Shorter values would also match ordinary output, and corrupt its metrics. */
#define SECRET_BYTES_MIN 8

/* Zeroed, it masks nothing. */
struct secret_mask {
    VEC(char *) patterns;
    bool starts[256]; /* the first bytes of the patterns */
};

/* Adds the value, each of its lines, and its escaped forms in JSON and in URLs. Fails
 * if it is NULL, too short or a number; `name` is for that message. */
enum err_code secret_mask_add(struct secret_mask *mask,
                              const char *name,
                              const char *value,
                              struct err *err) MUST_USE;
void secret_mask_fini(struct secret_mask *mask);

/* A masked copy (mem_free); NULL stays NULL. */
char *secret_mask_text(const struct secret_mask *mask, const char *text) MUST_USE;

/* Masks values that are split across chunks. Zeroed is ready. */
struct secret_stream {
    struct strbuf held; /* the last bytes, which may be the start of a secret */
    size_t masked;      /* how many of them belong to a secret that was replaced */
    struct strbuf out;
};

/* Returns what can be passed on, valid until the next call. With `is_last`, nothing is
 * held back. */
struct str secret_stream_add(struct secret_stream *stream,
                             const struct secret_mask *mask,
                             struct str chunk,
                             bool is_last);
void secret_stream_fini(struct secret_stream *stream);

#endif
