/* SPDX-License-Identifier: Apache-2.0 */
/* streams.h – the output streams of an attempt's processes: buffering and secrets. */
#ifndef AGENT_PROCESS_STREAMS_H
#define AGENT_PROCESS_STREAMS_H

#include <sys/stat.h>
#include <time.h>

#include "base/base.h"

/* ---- buffer_detect.c: detects from the timing of a program's output that the program
 * buffers it. Pure. */

struct agent_point;

/* State of one stream of an attempt; starts zeroed. Times are in ms since then. */
struct buffer_detect {
    int64_t bytes_ms; /* when output came last */
    uint64_t burst;   /* bytes that came without a pause until then … */
    bool is_open;     /* … and they end within a line */
    int64_t first_ms; /* when the first metric came */
    char *name;       /* of that metric, owned */
    uint32_t values;  /* that it had so far */
};
void buffer_detect_fini(struct buffer_detect *held);

/* Call after each read. True if the previous output looks block-buffered. */
bool buffer_detect_read(struct buffer_detect *held,
                        struct str bytes,
                        int64_t now_ms) MUST_USE;
/* Metrics were found in it. */
void buffer_detect_points(struct buffer_detect *held,
                          const struct agent_point *points,
                          size_t len,
                          int64_t now_ms);
/* The program has ended. True: a whole curve came only then, though it ran for long. */
bool buffer_detect_until_end(const struct buffer_detect *held, int64_t now_ms) MUST_USE;

/* ---- line_flush.c: makes the output of a trial's programs line-buffered on a pipe. */

/* Installs the library agent/helper/flush.c under the first of `places` that LD_PRELOAD
 * can name, and returns the LD_PRELOAD entry (mem_free). NULL if it is unusable on this
 * machine, which is not an error. Blocking; called once when an agent starts. */
char *line_flush_open(const char *const *places, size_t len) MUST_USE;

/* ---- secret_mask.c: replaces the values of secrets by "***" in texts and in streams.
 */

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
                              struct err *err);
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
