/* SPDX-License-Identifier: Apache-2.0 */
/* keep_project.h – the project of a sweep that runs here, kept beside its results while
 * it runs, so that it can be continued elsewhere and run again later. */
#ifndef CLIENT_PROJECT_KEEP_PROJECT_H
#define CLIENT_PROJECT_KEEP_PROJECT_H

#include <uv.h>

#include "client/project/project_send.h"

/* Larger ones are not kept: nobody asked for a copy. */
#define KEEP_BYTES_MAX ((uint64_t)32 * 1024 * 1024)
#define KEEP_FILES_MAX 2000

struct keep_project {
    uv_work_t work;
    const struct spec_file *file;  /* borrowed until done */
    const struct sweep_spec *spec; /* the same */
    char *blobs;
    struct sent_project sent;
    void (*done)(void *ctx, const struct sent_project *sent);
    void *ctx;
    bool running;
};

/* Packs on the pool; then `done` hears on the loop what there is to say of the project.
 * A package that could not be made is a tag that says why. */
void keep_project_start(struct keep_project *keep,
                        uv_loop_t *loop,
                        const struct spec_file *file,
                        const struct sweep_spec *spec,
                        const char *home);

#endif
