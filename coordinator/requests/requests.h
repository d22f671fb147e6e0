/* SPDX-License-Identifier: Apache-2.0 */
/* requests.h – what clients may ask a coordinator, as verb and JSON arguments.
 *
 *   ping     {}                     {"home_id", "agents": connected, "attempts": live,
 *                                   "exiting"?: it accepts no more work,
 *                                   "listen"?: endpoint on TCP, "keys"?: it asks for
 * them} version  {}                     {"program", "protocol": "1.1"} submit {"text":
 * the sweep file, "source"?: its name for messages, "mlproject"?: text of the project's
 * MLproject, "directory": absolute folder of the sweep file, "new"?: bool, "project"?,
 * "tags"?} project: hash of the project's package, which must be in HOME/blobs; tags:
 * {NAME: text}, for the sweep's run, those of the file come first. An answer with
 * "project_changed": true goes on with another package. "imports"?, "imports_error"?:
 * strings, see struct ev_submit. gc       {"dry_run"?: bool}
 * removes packages that no sweep names blob     {"hash", "size", "offset"?} and data:
 * see coordinator/files/packages.h pause    {"sweep": REF, "cause"?} resume   {"sweep":
 * REF, "cause"?} stop     {"sweep": REF, "cause"?, "drain"?: bool} enqueue  {"sweep":
 * REF, "cause"?, "points": [{NAME: VALUE, …}, …]} import   {"sweep": REF, "cause"?,
 * "points": [{"params": {…}, "value", "state"?, "step"?}, …]}  answered with the counts
 * imported, outside, no_value retry    {"sweep": REF, "cause"?, "trials"?: [[first,
 * last], …], "states"?: ["failed", …], "where"?: expression, "dry_run"?: bool}
 *   reproduce  {"sweep": REF, "trial": number}   as `submit` of a new sweep with that
 *            one point, the file and the package that the trial had
 *   edit     {"sweep": REF, "text": the whole new file, "source"?, "mlproject"?:
 *             (absent: as it is), "project"?, "tags"?: as in submit,
 *             "revision"?: that the text was made from, "resume"?: bool,
 *             "dry_run"?: bool}
 *   drain    {"agent": its id or how that begins, "undo"?: bool, "cause"?}
 *            {"agent", "drained", "running": attempts that end there by themselves}
 *   explain  {"sweep": REF, "trial"?: number}   see coordinator/requests/explain.h
 *   track    {"endpoint": its name in core/tracking/endpoints.def, "request": {…},
 *            "user"?: who asks, for the record}  answered as MLflow's server answers
 *   track_many  {"requests": [as in track, …]}   see coordinator/requests/track_many.c
 *   agents, gauges  {}   see coordinator/requests/look.h
 *   artifact_bytes  {"hash", "offset", "limit"?}   see artifact_files.h
 *   ls show revisions trials best runs metrics log artifacts progress resolve history
 *   events search search_trials names   the look-ups of store/store.h, with its
 *            arguments and answers
 *
 * submit and the steering verbs are answered after the commit with
 * {"id": run id of the sweep, "name", "status", "state"}; status is "created",
 * "resumed" or "finished" for submit, else "ok" ("dry run" for such a retry). A retry's
 * answer also has "retried", a count, and "trials", their numbers. Unknown members are
 * errors. A client has at most REQUESTS_PER_CLIENT_MAX requests open; more are answered
 * ERR_AGAIN.
 */
#ifndef COORDINATOR_REQUESTS_REQUESTS_H
#define COORDINATOR_REQUESTS_REQUESTS_H

#include "base/err.h"
#include "base/str.h"

#include <stddef.h>
#include <stdint.h>

struct coordinator;
struct principal;
struct session;

/* Open requests of one client: a pipeline, not a flood. */
#define REQUESTS_PER_CLIENT_MAX 64
/* Look-ups waiting for a reader, of all clients together. */
#define REQUESTS_QUERIES_MAX 1024
/* Readers working at once; they share the cores with the engine and the writer. */
#define REQUESTS_READERS 2
/* One answer; a million trials as JSON would pass it and must be asked for in pages. */
#define REQUESTS_ANSWER_BYTES_MAX ((size_t)256 * 1024 * 1024)

/* Packages waiting to be written, of all clients together; each piece takes memory. */
#define REQUESTS_PIECES_MAX 16

/* One Request of a client; all borrowed. */
struct request_words {
    const char *verb, *args; /* NULL when absent */
    struct str data;
    const struct principal *who;
};

/* It is answered through replies.h, now or later. */
void requests_handle(struct coordinator *c,
                     struct session *session,
                     uint64_t id,
                     struct request_words words);

#endif
