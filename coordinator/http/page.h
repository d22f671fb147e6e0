/* SPDX-License-Identifier: Apache-2.0 */
/* page.h – the files of the web page, which are embedded in the program. */
#ifndef COORDINATOR_HTTP_PAGE_H
#define COORDINATOR_HTTP_PAGE_H

#include <stdbool.h>
#include <stddef.h>

struct http_thread;
struct http_request;

/* "/" and what it asks for. Everybody may have them: they hold no results. */
bool page_has_route(const char *method, const char *path);
bool page_is_asked(const struct http_request *request);
void page_answer(struct http_thread *http, struct http_request *request);

/* A file of the page as it is, owned; NULL: this program was built without the page. */
char *page_file(const char *name, size_t *len_out);

#endif
