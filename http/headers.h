/* SPDX-License-Identifier: Apache-2.0 */
/* headers.h – reads a request header that must be unambiguous. */
#ifndef HTTP_HEADERS_H
#define HTTP_HEADERS_H

struct http_request;

/* NULL if the header is absent or repeated, as it is when a proxy appends its own value
 * to the client's. Borrowed from the request. */
const char *http_request_only_header(struct http_request *request, const char *name);

#endif
