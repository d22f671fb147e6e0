/* SPDX-License-Identifier: Apache-2.0 */
/* page.c – serves the files that web/build.mjs produces. The content security policy
 * forbids resources from other origins, so that injected text is never executed. */
#include "coordinator/http/http.h"

#define ZLIB_CONST /* it only reads what goes in */
#include <zlib.h>

#include "base/base.h"
#include "coordinator/http/http_thread_internal.h"

#define FILE_BYTES_MAX ((size_t)16 * 1024 * 1024)

/* Of the one script in web/src/page.html. */
#define SCRIPT_HASH "'sha256-BZ5LxSIfwfwGj4ilFLsRX8NUHC2AiS0yNY+tPKcgTlU='"

static const struct http_header policy[] = {
    { "Content-Security-Policy",
      "default-src 'none'; script-src 'self' " SCRIPT_HASH "; "
      "style-src 'self' 'unsafe-inline'; "
      "img-src 'self' data: blob:; connect-src 'self'; base-uri 'none'; "
      "form-action 'none'; frame-src 'self'; frame-ancestors 'none'" },
    { "X-Content-Type-Options", "nosniff" },
    { "Referrer-Policy", "no-referrer" },
    { "Cache-Control", "no-cache" },
    { "Vary", "Accept-Encoding" },
    { "Content-Encoding",
      "gzip" }, /* last: omitted for clients that do not accept it */
};

#define X(name)                                                                        \
    extern const unsigned char web_##name[];                                           \
    extern const size_t web_##name##_len;
X(page)
X(app)
X(plots)
X(style)
#undef X

static const struct file {
    const char *path;
    const char *type;
    const unsigned char *bytes; /* compressed; none: built without the page */
    const size_t *len;
} files[] = {
    { "/", "text/html; charset=utf-8", web_page, &web_page_len },
    { "/assets/app.js", "text/javascript; charset=utf-8", web_app, &web_app_len },
    { "/assets/plots.js", "text/javascript; charset=utf-8", web_plots, &web_plots_len },
    { "/assets/style.css", "text/css; charset=utf-8", web_style, &web_style_len },
};

static const char missing[] =
    "<!doctype html><title>winnow</title><p>This winnow was built without its web "
    "page. Rebuild it without WINNOW_WEB=OFF, or install a release package.";

/* Shows the HTML artifact that the page posts to it. The sandbox gives it an origin of
 * its own, and the policy allows no request. A document can always navigate itself, so
 * the artifact goes into a second frame, whose navigation this policy forbids. */
#define FRAME_PATH "/assets/frame.html"
static const char frame[] =
    "<!doctype html><html lang=\"en\"><title>artifact</title>"
    "<style>html,body,iframe{display:block;width:100%;height:100%;margin:0;border:0}"
    "</style><iframe title=\"content\" sandbox=\"allow-scripts\"></iframe><script>"
    "onmessage=e=>{if(e.source===parent)document.querySelector('iframe').srcdoc=e.data}"
    "</script>";

static void answer_frame(struct http_thread *http, const struct http_request *request)
{
    static const struct http_header header = {
        "Content-Security-Policy",
        "sandbox allow-scripts; default-src 'none'; "
        "script-src 'unsafe-inline' 'unsafe-eval' data: blob:; "
        "style-src 'unsafe-inline' data:; img-src data: blob:; font-src data:; "
        "media-src data: blob:; base-uri 'none'; form-action 'none'; "
        "frame-ancestors 'self'"
    };
    struct http_answer answer = { .type = files[0].type,
                                  .headers = &header,
                                  .headers_len = 1,
                                  .body = mem_strdup(frame),
                                  .body_len = sizeof frame - 1 };
    http_answer(http->server, http_request_id(request), &answer);
}

static const struct file *find(const char *path)
{
    for (size_t i = 0; i < ARRAY_LEN(files); i++) {
        if (strcmp(files[i].path, path) == 0) {
            return &files[i];
        }
    }
    return NULL;
}

static char *inflated(const struct file *file, size_t *len_out)
{
    struct strbuf out = STRBUF_INIT(FILE_BYTES_MAX);
    z_stream stream = { .next_in = file->bytes, .avail_in = (uInt)*file->len };
    int rc = inflateInit2(&stream, 15 + 16); /* gzip */
    while (rc == Z_OK) {
        char piece[16384];
        stream.next_out = (Bytef *)piece;
        stream.avail_out = sizeof piece;
        rc = inflate(&stream, Z_NO_FLUSH);
        strbuf_add(&out, piece, sizeof piece - stream.avail_out);
    }
    inflateEnd(&stream);
    *len_out = out.len;
    return strbuf_take(&out);
}

/* All of the path was the prefix: without a slash at its end, a browser would look for
 * the page's files beside it. */
static bool is_bare(const char *path)
{
    return path[0] == '\0';
}

bool page_has_route(const char *method, const char *path)
{
    return strcmp(method, "GET") == 0
           && (is_bare(path) || find(path) != NULL || strcmp(path, FRAME_PATH) == 0);
}

bool page_is_asked(const struct http_request *request)
{
    return page_has_route(http_request_method(request), http_request_path(request));
}

static void add_slash(struct http_thread *http, const struct http_request *request)
{
    const char *last = strrchr(http->prefix, '/');
    AUTO_FREE char *to = mem_printf("%s/", last + 1);
    const struct http_header header = { "Location", to };
    struct http_answer answer = { .status = 308, .headers = &header, .headers_len = 1 };
    http_answer(http->server, http_request_id(request), &answer);
}

void page_answer(struct http_thread *http, struct http_request *request)
{
    if (is_bare(http_request_path(request))) {
        add_slash(http, request);
        return;
    }
    if (strcmp(http_request_path(request), FRAME_PATH) == 0) {
        answer_frame(http, request);
        return;
    }
    const struct file *file = find(http_request_path(request));
    const char *takes = http_request_header(request, "Accept-Encoding");
    bool packed = takes != NULL && strstr(takes, "gzip") != NULL;
    struct http_answer answer = { .type = file->type,
                                  .headers = policy,
                                  .headers_len = ARRAY_LEN(policy) - (packed ? 0 : 1) };
    if (*file->len == 0) {
        answer.status = 404;
        answer.type = files[0].type;
        answer.body = mem_strdup(missing);
        answer.body_len = sizeof missing - 1;
        answer.headers_len = 0;
    } else if (packed) {
        answer.body = mem_dup(file->bytes, *file->len);
        answer.body_len = *file->len;
    } else {
        answer.body = inflated(file, &answer.body_len);
    }
    http_answer(http->server, http_request_id(request), &answer);
}

bool page_is_built(void)
{
    return web_page_len > 0;
}

char *page_file(const char *name, size_t *len_out)
{
    const struct file *file = find(name);
    return file != NULL && *file->len > 0 ? inflated(file, len_out) : NULL;
}
