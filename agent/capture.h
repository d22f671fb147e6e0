/* SPDX-License-Identifier: Apache-2.0 */
/* capture.h – takes over files that an attempt leaves: their bytes come to lie in a
 * folder of the agent's, where nobody changes them, and get their hash. Large ones
 * may be staged instead (core/work_files.h), which does not read them.
 *
 * Blocking; any thread, one at a time for a capture. Names and contents are the trial's
 * and may be anything. What is not taken is said in words, and nothing of it fails. */
#ifndef AGENT_CAPTURE_H
#define AGENT_CAPTURE_H

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

#include "agent/files/artifact_plan.h"
#include "base/map.h"
#include "base/strbuf.h"
#include "base/vec.h"
#include "package/blob.h"
#include "package/show.h"

struct captured {
    char *path; /* below the run's artifacts */
    struct blob_hash hash;
    uint64_t size;
    int64_t time_ms; /* when it was last changed */
    char *kept;      /* the file that has the bytes; NULL: somebody took it over */
};

struct capture {
    const char *dir;              /* for the bytes; borrowed */
    uint64_t id;                  /* names files there; no other capture has it */
    uint64_t room;                /* bytes that may come there */
    const atomic_bool *cancelled; /* true: end soon */
    VEC(struct captured) files;
    struct strbuf said; /* lines for people: what was left out, and why */
    size_t left_out;
    struct err no_space; /* names the first file that was left out for lack of space */
    size_t made;         /* files begun in dir */
    /* Staging directories in order of preference, absolute or relative to `dir`; owned.
     * Without any, all files are hashed. */
    VEC(char *) staging;
    bool stages_in_home;   /* the first one is there */
    bool is_deduplicated;  /* the next files are hashed unless they are staged there */
    const char *staged_in; /* the least preferred one that was used; NULL: none */
};

void capture_init(struct capture *capture,
                  const char *dir,
                  uint64_t id,
                  uint64_t room,
                  const atomic_bool *cancelled);
/* Notes why the file with that path is not stored. */
void capture_fail(struct capture *capture, const char *path, const struct err *err);
/* Removes all files but the first `len`. */
void capture_truncate(struct capture *capture, size_t len);
/* Removes what nobody took over. */
void capture_fini(struct capture *capture);

/* What became of the files in a working copy and a checkpoint directory. */
struct kept_files {
    size_t planned, lost;
    struct shown first_lost;
    bool lost_checkpoint;
};

/* Carries out artifact_plan_make. */
struct kept_files capture_manifest(struct capture *capture,
                                   const struct trial_manifest *manifest,
                                   const struct sweep_spec *keeping);

/* A file, or a folder with everything below, open for reading, under the name `as`
 * (which may be "" for a folder). It may change meanwhile. */
void capture_open(struct capture *capture, int fd, const char *as);

/* A file of the agent's own, which is moved, under the name `as`. */
void capture_own(struct capture *capture, const char *path, const char *as);

/* Moves a file of the agent's own, whose name, hash, size and time are in `file`. */
enum err_code capture_hashed(struct capture *capture,
                             const char *path,
                             const struct captured *file,
                             struct err *err);

#endif
