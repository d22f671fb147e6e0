/* SPDX-License-Identifier: Apache-2.0 */
/* changes.h – notifies open web pages that the store has changed, and that the server
 * is about to exit. A page's request waits for the next change: unlike a stream, that
 * also passes proxies that buffer responses. */
#ifndef COORDINATOR_HTTP_CHANGES_H
#define COORDINATOR_HTTP_CHANGES_H

struct changes;
struct http_request;
struct http_thread;

struct changes *changes_create(struct http_thread *http);
/* Closes its handles. `changes_destroy` follows when the loop has ended. */
void changes_stop(struct changes *changes);
void changes_destroy(struct changes *changes);

/* GET changes; see docs/reference/http.md. */
void changes_answer(struct http_thread *http, struct http_request *request);

/* The following two may be called on any thread. */

/* Something was committed. */
void changes_notify(struct changes *changes);
/* Announces the exit. False while pages load the final state; the coordinator's loop is
 * woken when they have, or after a timeout. */
bool changes_finish(struct changes *changes);

#endif
