/* SPDX-License-Identifier: Apache-2.0 */
/* libcurl.h – loads libcurl on first use. Linking it would add 50 % to the startup time
 * of `winnow`, including `winnow log` in trials. Thread-safe. */
#ifndef BASE_SYS_LIBCURL_H
#define BASE_SYS_LIBCURL_H

/* Its checks of types are macros in place of the functions. */
#define CURL_DISABLE_TYPECHECK
#include <curl/curl.h>

#include "base/compiler.h"
#include "base/err.h"

struct libcurl {
    CURL *(*init)(void);
    CURLcode (*set)(CURL *curl, CURLoption option, ...);
    CURLcode (*perform)(CURL *curl);
    CURLcode (*get)(CURL *curl, CURLINFO info, ...);
    const char *(*words)(CURLcode code);
    void (*cleanup)(CURL *curl);
    void (*reset)(CURL *curl);
    struct curl_slist *(*append)(struct curl_slist *list, const char *text);
    void (*free_list)(struct curl_slist *list);
    curl_version_info_data *(*version)(CURLversion age);
    CURLM *(*multi_init)(void);
    CURLMcode (*multi_add)(CURLM *multi, CURL *curl);
    CURLMcode (*multi_remove)(CURLM *multi, CURL *curl);
    CURLMcode (*multi_perform)(CURLM *multi, int *running);
    CURLMcode (*multi_wait)(CURLM *multi,
                            struct curl_waitfd *more,
                            unsigned more_len,
                            int timeout_ms,
                            int *ready);
    CURLMsg *(*multi_read)(CURLM *multi, int *left);
    CURLMcode (*multi_cleanup)(CURLM *multi);
};

/* It stays loaded. ERR_INVALID: it is missing; the message names the package. */
enum err_code libcurl_load(struct libcurl *out, struct err *err) MUST_USE;

/* Sets the options that all requests share. `authorities` is a CA bundle, or NULL for
 * the one that curl would use. Returns false if the request and its redirects cannot be
 * restricted to HTTP and HTTPS. */
bool libcurl_prepare(const struct libcurl *lib, CURL *curl, const char *authorities);

#endif
