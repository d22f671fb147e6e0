/* SPDX-License-Identifier: Apache-2.0 */
/* file_type.c – media types by the names of files that machine learning leaves behind.
 * Sources, settings and logs are plain text, so that a browser shows them and runs
 * nothing. */
#include "http/file_type.h"

#include <string.h>
#include <strings.h>

#include "base/limits.h"
#include "base/strbuf.h"

static const struct {
    const char *ending; /* or the whole name */
    const char *type;
} types[] = {
    { "txt", "text/plain" },      { "log", "text/plain" },
    { "csv", "text/plain" },      { "tsv", "text/plain" },
    { "json", "text/plain" },     { "yaml", "text/plain" },
    { "yml", "text/plain" },      { "toml", "text/plain" },
    { "ini", "text/plain" },      { "cfg", "text/plain" },
    { "conf", "text/plain" },     { "xml", "text/plain" },
    { "md", "text/plain" },       { "rst", "text/plain" },
    { "py", "text/plain" },       { "js", "text/plain" },
    { "MLmodel", "text/plain" },  { "MLproject", "text/plain" },
    { "html", "text/html" },      { "htm", "text/html" },
    { "png", "image/png" },       { "jpg", "image/jpeg" },
    { "jpeg", "image/jpeg" },     { "gif", "image/gif" },
    { "webp", "image/webp" },     { "svg", "image/svg+xml" },
    { "pdf", "application/pdf" }, { "zip", "application/zip" },
    { "mp4", "video/mp4" },       { "wav", "audio/x-wav" },
};

const char *http_file_type(const char *name)
{
    const char *dot = strrchr(name, '.');
    const char *ending = dot != NULL ? dot + 1 : name;
    for (size_t i = 0; i < ARRAY_LEN(types); i++) {
        if (strcasecmp(types[i].ending, ending) == 0) {
            return types[i].type;
        }
    }
    return "application/octet-stream";
}

/* In quotes, with `_` for what may not stand there. */
static void add_quoted(struct strbuf *out, const char *name)
{
    strbuf_addc(out, '"');
    for (const char *c = name; *c != '\0'; c++) {
        bool plain = *c >= ' ' && *c < 127 && *c != '"' && *c != '\\';
        strbuf_addc(out, plain ? *c : '_');
    }
    strbuf_addc(out, '"');
}

char *http_attachment(const char *name)
{
    static const char token[] =
        "%'*abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
        "0123456789!#$&+-.^_`|~";
    const char *unreserved = token + strlen("%'*"); /* in RFC 5987 */
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(8 * ARTIFACT_PATH_BYTES_MAX);
    size_t ascii = 0;
    strbuf_adds(&out, "attachment; filename=");
    if (strspn(name, token) == strlen(name)) {
        strbuf_adds(&out, name);
        return strbuf_take(&out);
    }
    add_quoted(&out, name);
    while (name[ascii] != '\0' && (unsigned char)name[ascii] < 128) {
        ascii++;
    }
    if (name[ascii] != '\0') { /* in UTF-8 beside it */
        strbuf_adds(&out, "; filename*=UTF-8''");
        for (const char *c = name; *c != '\0'; c++) {
            if (strchr(unreserved, *c) != NULL) {
                strbuf_addc(&out, *c);
            } else {
                strbuf_addf(&out, "%%%02X", (unsigned)(unsigned char)*c);
            }
        }
    }
    return strbuf_take(&out);
}
