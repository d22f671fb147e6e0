/* SPDX-License-Identifier: Apache-2.0 */
/* blame.h – the table that decides whose fault a failed attempt is. Pure. */
#ifndef COORDINATOR_ENGINE_AGENTS_BLAME_H
#define COORDINATOR_ENGINE_AGENTS_BLAME_H

enum blame {
    BLAME_UNKNOWN, /* an attempt at another place may tell */
    BLAME_POINT,
    BLAME_NEIGHBOR, /* its GPU had too little room for it */
    BLAME_GPU,
    BLAME_NODE
};

/* Bits: how the attempt ended, and what was observed. */
enum evidence {
    SEEN_OVER_LIMIT = 1u << 0, /* of time or memory */
    SEEN_GPU_OUT_OF_MEMORY = 1u << 1,
    SEEN_SHARED_GPU = 1u << 2, /* with another trial */
    SEEN_BUSY_GPU = 1u << 3,   /* used by other people */
    SEEN_FAULTY_GPU = 1u << 4,
    SEEN_FAULTY_NODE = 1u << 5,
    SEEN_FAILED_ELSEWHERE = 1u << 6,
    SEEN_PLACE_WORKS = 1u << 7, /* a trial succeeded here, and none has failed since */
    SEEN_FULL_DISK = 1u << 8,
    SEEN_FULL_DISK_ELSEWHERE = 1u << 9,
    SEEN_SMALL_GPU = 1u << 10 /* a larger one exists */
};

enum blame blame_for(unsigned evidence);

#endif
