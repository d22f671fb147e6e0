/* SPDX-License-Identifier: Apache-2.0 */
/* headers.c – counts the occurrences of a request header. */
#include "http/http.h"

#include <strings.h>

#include "http/server_internal.h"

struct header_count {
    const char *name;
    size_t count;
};

static enum MHD_Result
count_header(void *ctx, enum MHD_ValueKind, const char *name, const char *)
{
    struct header_count *wanted = ctx;
    wanted->count += strcasecmp(name, wanted->name) == 0;
    return MHD_YES;
}

const char *http_request_only_header(struct http_request *request, const char *name)
{
    struct header_count wanted = { .name = name };
    MHD_get_connection_values(request->connection, MHD_HEADER_KIND, count_header,
                              &wanted);
    return wanted.count == 1 ? http_request_header(request, name) : NULL;
}
