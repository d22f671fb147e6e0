/* SPDX-License-Identifier: Apache-2.0 */
/* gpu_request.h – the GPUs of a sweep whose file does not mention them. */
#ifndef CLI_GPU_REQUEST_H
#define CLI_GPU_REQUEST_H

#include "client/project/spec_file.h"

struct gpu_wish {
    const char *home;   /* where the sweep may exist already; nullptr: it is new */
    const char *list;   /* of --gpus; may be nullptr */
    bool is_remote;     /* other machines run the trials */
    bool is_local;      /* even if the file has pools */
    bool leaves_pool;   /* in which the sweep may have run */
    const char *edited; /* the stored text that the file replaces, or nullptr */
    bool is_quiet;
    warn_fn *say;
};

/* Writes the request that the program needs into the file's text, so that it is stored
 * with the sweep. For other machines it only warns. Other threads must not run. */
void gpu_request_add(struct spec_file *file, struct gpu_wish wish);

#endif
