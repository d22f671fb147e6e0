/* SPDX-License-Identifier: Apache-2.0 */
/* http.h – the coordinator's HTTP interface. */
#ifndef COORDINATOR_HTTP_HTTP_H
#define COORDINATOR_HTTP_HTTP_H

#include <stddef.h>

#include "base/json.h"
#include "coordinator/http_ops.h"

/* ---- http_thread.c: the coordinator's HTTP thread, with its own loop, server and
 * store readers. Requests to the coordinator and their responses pass through a queue;
 * the two threads share nothing else. */

/* Where it listens unless something else is said, and where if that is taken. */
#define HTTP_DEFAULT_ADDRESS  "127.0.0.1:5000"
#define HTTP_ANY_PORT_ADDRESS "127.0.0.1:0"

extern const struct http_ops http_thread_ops;

/* ---- backend.c: carries out requests in a process that has no coordinator. Such a
 * server accepts only its own account or token, stores no uploads, and needs no
 * `close`. */

/* The functions may block, and are called on several worker threads at once. */
struct http_backend {
    /* Appends the response to a request of core/requests.def. */
    enum err_code (*call)(
        void *ctx, const char *verb, json_t *args, struct strbuf *out, struct err *err);
    /* Writes the content of an artifact that is not in the home's directory. */
    enum err_code (*download)(void *ctx, const char *hash, int fd, struct err *err);
    /* Returns an owned string that differs after each change of the store. Calls do not
     * overlap. */
    char *(*stamp)(void *ctx);
    void *ctx;
};

/* ---- page.c: the files of the web page, which are embedded in the program. */

struct http_thread;
struct http_request;

/* "/" and what it asks for. Everybody may have them: they hold no results. */
bool page_has_route(const char *method, const char *path);
bool page_is_asked(const struct http_request *request);
void page_answer(struct http_thread *http, struct http_request *request);

/* False in a program that was built with WINNOW_WEB=OFF. */
bool page_is_built(void);

/* A file of the page as it is, owned; NULL: this program was built without the page. */
char *page_file(const char *name, size_t *len_out);

#endif
