/* SPDX-License-Identifier: Apache-2.0 */
/* uploads.h – files of trials on their way from agents into HOME/artifacts.
 *
 * An agent offers a file by its hash and hears how much of it is there, then sends the
 * rest in pieces. Each file is written by one agent at a time, so that what several
 * have is sent once. All functions are for the loop's thread; reading and writing
 * happen on the pool. */
#ifndef COORDINATOR_FILES_UPLOADS_H
#define COORDINATOR_FILES_UPLOADS_H

#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/json.h"
#include "base/times.h"
#include "coordinator/engine/event.h"
#include "package/blob.h"

struct uv_loop_s;
struct uploads;

/* Files being written at once; each costs an agent's window of memory. Others wait. */
#define UPLOADS_OPEN_MAX 32
/* Offers that wait; more are forgotten, and made again by their agents. */
#define UPLOADS_WAITING_MAX 10000
/* An agent that has not said anything of its file for so long makes room for others. */
#define UPLOADS_SILENCE_MS 30000

struct upload_offer {
    uint64_t peer; /* 0: none, for a file that is staged in the home */
    struct blob_hash hash;
    uint64_t size;
};

/* Answer to an agent. */
struct upload_answer {
    struct blob_hash hash;
    uint64_t have;         /* bytes that are there; the size: whole and on disk */
    bool whole;            /* it has just arrived, or was there */
    bool resend;           /* go on from there */
    enum err_code refused; /* as in BlobHave of winnow.proto */
    const char *text;      /* why; may be NULL */
    const char *sender;    /* see uploads_config; NULL: none */
};

struct uploads_config {
    struct uv_loop_s *loop; /* borrowed; outlives the uploads */
    const char *home;       /* borrowed */
    uint64_t quota_bytes;   /* all artifacts together; 0: as the disk allows */
    bool drains;            /* they leave by themselves, so room will come soon */
    /* May be NULL, or return NULL. {sweep id: the quota for its files, INT64_MAX:
     * none}. It may replace *others_out, the quota for all other files. */
    json_t *(*quotas)(void *ctx, uint64_t *others_out);
    /* For a whole file also without a peer. */
    void (*answer)(void *ctx, uint64_t peer, const struct upload_answer *answer);
    /* May be NULL. True for a peer that must send each file in full, apart from all
     * other senders (store/claims.h). */
    bool (*sender)(void *ctx, uint64_t peer, char *sender_out);
    /* A file that was refused for lack of room, once until there is some again. */
    void (*no_room)(void *ctx, const char *why);
    /* May be NULL. A trial's file lacks space, or one with a provisional hash was
     * accepted. After a shortage the peer gets no answer: repeat its offer. Returns
     * whether room is being made, after which the file must fit or is refused. */
    bool (*trial_file)(void *ctx,
                       const struct upload_offer *offer,
                       const struct ev_files *files);
    /* May be NULL. Whether the peer is to send other files first. */
    bool (*defers)(void *ctx, const struct upload_offer *offer);
    /* After uploads_cancel, when something on the pool has ended. */
    void (*ended)(void *ctx);
    void *ctx;
};

struct uploads *uploads_create(const struct uploads_config *config) MUST_USE;

/* How much is there? Everything that the peer said before is on disk. */
void uploads_offer(struct uploads *uploads,
                   uint64_t peer,
                   const struct blob_hash *hash,
                   uint64_t size,
                   struct mono now);
/* If the peer's offer waits behind another sender and nothing is being written, the two
 * change places. For a peer that has the bytes at hand. */
void uploads_take_over(struct uploads *uploads,
                       uint64_t peer,
                       const struct blob_hash *hash,
                       struct mono now);
/* A piece of a file that the peer offered. Copies it. */
void uploads_piece(struct uploads *uploads,
                   uint64_t peer,
                   const struct blob_hash *hash,
                   uint64_t offset,
                   struct str data,
                   struct mono now);
void uploads_peer_lost(struct uploads *uploads, uint64_t peer);

/* Nothing new is begun or answered from now on. */
void uploads_cancel(struct uploads *uploads);
/* Bytes of files taken from agents so far. */
uint64_t uploads_received_bytes(const struct uploads *uploads);
/* Whether an agent is sending a file, or is likely to offer its next one. */
bool uploads_are_active(const struct uploads *uploads, struct mono now);
/* Jobs on the pool. */
unsigned uploads_running(const struct uploads *uploads);
/* None may be running. NULL allowed. What is not whole stays for the next time. */
void uploads_destroy(struct uploads *uploads);

#endif
