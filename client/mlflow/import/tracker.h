/* SPDX-License-Identifier: Apache-2.0 */
/* tracker.h – asks and writes what a home tracks (core/tracking/endpoints.def), whether
 * some process holds the home or nobody does. Writes are gathered, because each commit
 * waits for the disk. Blocking; one thread. */
#ifndef CLIENT_MLFLOW_IMPORT_TRACKER_H
#define CLIENT_MLFLOW_IMPORT_TRACKER_H

#include "base/compiler.h"
#include "base/err.h"
#include "base/json.h"
#include "core/tracking/endpoint.h"

struct tracker;

/* What a request is about, in words of the caller. */
struct tracker_note {
    int kind;
    const char *name;
};
/* What came of it: it is on disk, or it was refused and changed nothing. In the order
 * of writing. Must not write. */
typedef void (*tracker_done_fn)(void *ctx,
                                const struct tracker_note *note,
                                enum err_code code,
                                const char *why);

struct tracker_config {
    const char *home; /* made if it is not there, unless only_read */
    bool only_read;   /* writes only seem to be done */
    tracker_done_fn done;
    void *ctx;
};

/* Through the coordinator that holds the home, else it holds the home itself until it
 * is closed. Errors as store_open and client_open. */
enum err_code tracker_open(const struct tracker_config *config,
                           struct tracker **out,
                           struct err *err);
/* What is not flushed is lost. NULL is fine. */
void tracker_close(struct tracker *tracker);

/* Looks up, as of the last flush; takes request. *out: a new reference. ERR_NOTFOUND
 * also when there is no home yet. */
enum err_code tracker_read(struct tracker *tracker,
                           enum endpoint_id endpoint,
                           json_t *request,
                           json_t **out,
                           struct err *err);

/* "HASH SIZE" of a file of a run or logged model (owned); ERR_NOTFOUND. */
enum err_code tracker_find_file(struct tracker *tracker,
                                const char *holder,
                                const char *path,
                                char **text_out);
/* It holds the home itself: nobody else writes there. */
bool tracker_is_alone(const struct tracker *tracker);
/* False for sweeps and trials of this home, and for what is not here. */
bool tracker_is_clients(struct tracker *tracker, const char *run_id);

/* Writes, soon and in order; takes request, copies the note. An error is none of this
 * request: nothing can be written any more. */
enum err_code tracker_write(struct tracker *tracker,
                            const struct tracker_note *note,
                            enum endpoint_id endpoint,
                            json_t *request,
                            struct err *err);
/* All is on disk when this returns. */
enum err_code tracker_flush(struct tracker *tracker, struct err *err);
/* Writes at once and gives the answer (a new reference) or the request's own error. */
enum err_code tracker_ask(struct tracker *tracker,
                          enum endpoint_id endpoint,
                          json_t *request,
                          json_t **out,
                          struct err *err);

#endif
