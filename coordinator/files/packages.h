/* SPDX-License-Identifier: Apache-2.0 */
/* packages.h – files on their way from clients: packages of projects into HOME/blobs,
 * and files of models into HOME/artifacts. Blocking; for the pool. */
#ifndef COORDINATOR_FILES_PACKAGES_H
#define COORDINATOR_FILES_PACKAGES_H

#include "base/compiler.h"
#include "base/err.h"
#include "base/json.h"
#include "base/str.h"
#include "base/strbuf.h"

struct home_caller;

/* The verb of clients for it. */
#define PACKAGE_PUT_VERB "blob"
/* Bytes of one piece; what a message holds, with room for the rest of it. */
#define PACKAGE_PIECE_MAX ((size_t)2 * 1024 * 1024)

/* {"hash", "size", "offset"?} and a piece of the file from offset on, or none to ask
 * how much is there. Appends {"have": bytes that need not be sent, "whole": bool};
 * whole: it is on disk, and its hash was right. ERR_LOCKED   another client sends it,
 * or it is being finished: ask again ERR_CORRUPT  the bytes have another hash: begin
 * again ERR_FULL     there is no room for it beside the store
 *
 * With "from_artifact": true the bytes come from the home's artifact with that hash.
 * Repeat the request until it is whole. */
enum err_code package_put(const char *home,
                          const json_t *args,
                          struct str piece,
                          struct strbuf *out,
                          struct err *err);

/* The same for a file that some run or logged model has by then: one that none has is
 * removed at any time. */
#define ARTIFACT_PUT_VERB "artifact_put"
/* With only this argument, a number of bytes, it asks whether they fit the quota. */
#define ARTIFACT_ROOM_ARG "room_for"
enum err_code artifact_put(const char *home,
                           const json_t *args,
                           struct str piece,
                           struct strbuf *out,
                           struct err *err);

/* One of the two verbs above for a client, who may have to upload bytes that the home
 * already has: see receipts.c. */
enum err_code package_put_as(const struct home_caller *caller,
                             const char *verb,
                             const json_t *args,
                             struct str piece,
                             struct strbuf *out,
                             struct err *err);

/* The verb of clients for it, with {"dry_run"?}. */
#define PACKAGE_COLLECT_VERB "gc"

/* Removes unreferenced packages and artifacts, unless they came or were asked for in
 * the last hour. Gives {"files", "bytes"}, of dry_run what would go. The caller sees to
 * it that nobody else writes the home. */
enum err_code
package_collect(const char *home, bool dry_run, json_t **answer_out, struct err *err);

#endif
