/* SPDX-License-Identifier: Apache-2.0 */
/* observer.h – lets the owner of an in-process agent inspect a trial's directories
 * before the agent reuses or removes them. An observed agent also reports the searched
 * parameters that a program logs correctly (core/logged_param.h). */
#ifndef AGENT_OBSERVER_H
#define AGENT_OBSERVER_H

#include <time.h>

struct trial_manifest;

/* Borrowed for the call. */
struct trial_directories {
    const char *work;
    const char *scratch;    /* $WINNOW_TMP, with the directory for artifacts */
    const char *checkpoint; /* NULL: none */
    const char *top;        /* of the project, as the trial sees it */
    const char *original;   /* the same, or the directory that it is a copy of */
    const char *run_id;
    /* After the exit: */
    const struct trial_manifest *manifest;
    struct timespec since; /* its start, by the clock that dates files */
};

/* The callbacks run on the agent's loop. */
struct trial_observer {
    void (*starting)(void *ctx, const struct trial_directories *directories);
    void (*exited)(void *ctx, const struct trial_directories *directories);
    void *ctx;
};

#endif
