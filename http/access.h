/* SPDX-License-Identifier: Apache-2.0 */
/* access.h – decides whether a request without a token comes from the server's own
 * user, rather than from another local user or from a web page that the user has open.
 * Pure. */
#ifndef HTTP_ACCESS_H
#define HTTP_ACCESS_H

#include <stdbool.h>

struct http_request;

/* The request's headers; NULL: absent. */
struct access_head {
    const char *method;
    const char *host;       /* Host */
    const char *origin;     /* Origin */
    const char *fetch_site; /* Sec-Fetch-Site, -Mode, -Dest */
    const char *fetch_mode;
    const char *fetch_dest;
    const char *type; /* Content-Type */
    bool is_tls;
    bool has_body;
    bool takes_file; /* the path takes files, whose type may be any; else JSON */
};

/* Borrows from the request. */
struct access_head access_head_of(struct http_request *request, bool takes_file);

enum access_verdict {
    ACCESS_GIVEN,
    ACCESS_OTHER_USER,     /* the connection is not the user's, nor root's */
    ACCESS_FOREIGN_NAME,   /* Host names something else than this machine */
    ACCESS_FOREIGN_PAGE,   /* a browser asks for a page that is not of this server */
    ACCESS_FOREIGN_ORIGIN, /* the same behind a proxy */
    ACCESS_NOT_JSON,       /* a body that any page could send */
    ACCESS_NR
};

/* The first rule that the request breaks. `is_owner`: the peer is a user who can access
 * this process's files anyway. */
enum access_verdict access_check(const struct access_head *head, bool is_owner);

/* The rules for a request that a proxy has authenticated, usually by a cookie, which
 * browsers attach for any site. */
enum access_verdict access_check_proxied(const struct access_head *head);

/* A word for logs, and the message for the client. Static. */
const char *access_name(enum access_verdict verdict);
const char *access_reason(enum access_verdict verdict);

/* Content-Type says JSON, with or without parameters; NULL does not. */
bool access_is_json(const char *type);

#endif
