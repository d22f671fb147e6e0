/* SPDX-License-Identifier: Apache-2.0 */
/* link.h – the messages between the dispatcher and its workers, one frame of
 * proto/transport.h each (serving/scoring.proto).
 *
 * From a worker:
 *   HELLO    first on every connection; names its model version
 *   READY    the model is loaded, and no batch is in progress. Names the runtime,
 *            except in released workers, which know neither checks nor FINISH
 *   DONE     responses to the next requests of a batch, in order; a batch may take
 *            several frames
 *   FAILED   the model process exited or cannot start; the worker retries
 *   BEAT     a heartbeat, every LINK_BEAT_MS
 *   FINISH   the model process has exited after FINISH, without a stray line
 *
 * From the dispatcher:
 *   WORK     a batch. Up to two are in flight, and they complete in order. A batch
 *            that arrives while the model is not ready is dropped
 *   RESTART  drop all batches and restart the model process
 *   FINISH   end the model process by closing its input; FINISH or FAILED follows
 *   BYE      exit */
#ifndef SERVING_LINK_H
#define SERVING_LINK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/str.h"
#include "serving/engine/batching.h"

#define LINK_BEAT_MS 1000

enum link_kind {
    LINK_HELLO,
    LINK_READY,
    LINK_DONE,
    LINK_FAILED,
    LINK_WORK,
    LINK_RESTART,
    LINK_BYE,
    LINK_BEAT,
    LINK_FINISH,
    LINK_KIND_NR
};

/* To one request: JSON, or a message for people. */
struct link_response {
    enum err_code code; /* ERR_OK; ERR_USAGE: the model rejected these rows or others in
                           the batch; ERR_TOOBIG: the response exceeds a frame; any
                           other code arrives as ERR_INTERNAL */
    struct str text;
};

/* All borrowed. */
struct link_frame {
    enum link_kind kind;
    uint32_t model;         /* HELLO */
    const char *text;       /* HELLO: where it runs; READY: the runtime; FAILED: why */
    uint64_t batch;         /* WORK, DONE; FAILED: which the program had when
                               it ended, 0: none */
    const char *head;       /* WORK: as in struct work */
    struct str rows;        /* WORK: of all requests, one after the other */
    const uint32_t *counts; /* WORK: rows of each request */
    size_t counts_len;      /* requests */
    const struct link_response *responses; /* DONE */
    size_t responses_len;
    enum batch_check_kind check; /* WORK */
    enum batch_verdict verdict;  /* DONE */
    bool is_stray;               /* FAILED: because of a stray line */
};

/* Bytes of rows, or of responses, that surely fit into a frame with up to
 * LINK_PARTS_MAX requests, and a head of LINK_HEAD_BYTES_MAX. */
#define LINK_BYTES_MAX      ((size_t)7 * 1024 * 1024)
#define LINK_PARTS_MAX      4096u
#define LINK_HEAD_BYTES_MAX ((size_t)512 * 1024)

/* A new buffer for transport_send. ERR_TOOBIG: more than a frame holds. */
enum err_code link_pack(const struct link_frame *frame,
                        uint8_t **data_out,
                        size_t *len_out,
                        struct err *err) MUST_USE;

/* Nothing in a frame is trusted. What *out points to lives until link_release; texts
 * that are absent are "". ERR_VERSION: the other side is of a release with other rules;
 * ERR_CORRUPT: it is no such frame. */
struct link_read;
enum err_code link_read(const uint8_t *data,
                        size_t len,
                        struct link_frame *out,
                        struct link_read **hold_out,
                        struct err *err) MUST_USE;
/* NULL allowed. */
void link_release(struct link_read *hold);

#endif
