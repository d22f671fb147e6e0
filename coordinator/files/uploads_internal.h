/* SPDX-License-Identifier: Apache-2.0 */
/* uploads_internal.h – one file under way, shared by uploads.c (the loop's side) and
 * upload_steps.c (the pool's side). */
#ifndef COORDINATOR_FILES_UPLOADS_INTERNAL_H
#define COORDINATOR_FILES_UPLOADS_INTERNAL_H

#include <uv.h>

#include "base/list.h"
#include "base/vec.h"
#include "coordinator/files/files.h"
#include "coordinator/files/uploads.h"

struct store_reader;

enum step {
    STEP_OPEN,   /* asks the store, opens the part */
    STEP_WRITE,  /* writes what came, finishes the file */
    STEP_REVIEW, /* asks the store whether the rest is still wanted */
    STEP_CHECK   /* asks the store again: it may have lost its last name meanwhile */
};

struct piece {
    char *data; /* owned */
    size_t len;
};

struct pieces {
    VEC(struct piece) items;
};

/* What a step may know of the others. */
struct room {
    json_t *quotas; /* see uploads_config; owned, may be NULL */
    uint64_t
        quota_bytes;     /* 0: none. The step replaces it by that of the file's sweep */
    bool count;          /* count the directory first */
    uint64_t used_bytes; /* whole files, as counted last */
    uint64_t open_bytes; /* reserved by accepted files, plus this one's size */
    struct quota_count recount; /* if `count` */
};

/* What a step found out. */
struct outcome {
    enum err_code code;
    struct err err;
    bool unwanted, whole;
    uint64_t have;
    struct ev_files files; /* run 0: there is nothing to report */
};

struct upload {
    struct uploads *owner;
    const struct uploads_config *config; /* the owner's */
    struct store_reader **reader; /* the owner's; of the step that asks the store, one
                                     at a time; NULL until the first */
    struct list_node node; /* in one of the owner's queues, or nowhere while it runs */
    struct blob_hash hash;
    char *sender; /* owned; NULL: any trusted peer may send it */
    uint64_t size;
    uint64_t peer; /* that sends it; 0: nobody */
    struct mono heard, reviewed;
    VEC(uint64_t) others; /* have it too and wait for how it ends */
    uint64_t next;        /* byte behind the last piece taken */
    struct pieces pieces; /* taken, not yet given to a step */
    enum step step;
    bool may_make_room; /* if it does not fit, before it is refused */
    char *refusal;      /* owned; for `outcome` */
    bool reserved;      /* it has a share of the quota */
    bool busy;          /* a step runs or waits for its turn */
    /* of the running step */
    bool has_later_offer; /* the store that it asked may be older than that */
    uv_work_t work;
    struct blob_part *part;
    struct pieces writing;
    struct room room;
    struct outcome outcome;
};

/* Carries out upload->step, on the pool: reads `room`, fills in `outcome`. */
void upload_step_run(struct upload *upload);
/* The files there and those that are open are more than the quota (0: none) allows. */
bool upload_is_over(const struct room *room, uint64_t quota);
void pieces_fini(struct pieces *pieces);

#endif
