/* SPDX-License-Identifier: Apache-2.0 */
/* libcurl.h – the functions of libcurl, which is loaded on first use. Thread-safe. */
#ifndef BASE_SYS_LIBCURL_H
#define BASE_SYS_LIBCURL_H

/* Its checks of types are macros in place of the functions. */
#define CURL_DISABLE_TYPECHECK
#include <curl/curl.h>

#include "base/sys/lazy.h"

#undef curl_easy_getinfo
#undef curl_easy_setopt
/* clang-format off */
#define curl_easy_cleanup LAZY(CURL, curl_easy_cleanup)
#define curl_easy_getinfo LAZY(CURL, curl_easy_getinfo)
#define curl_easy_init LAZY(CURL, curl_easy_init)
#define curl_easy_perform LAZY(CURL, curl_easy_perform)
#define curl_easy_reset LAZY(CURL, curl_easy_reset)
#define curl_easy_setopt LAZY(CURL, curl_easy_setopt)
#define curl_easy_strerror LAZY(CURL, curl_easy_strerror)
#define curl_multi_add_handle LAZY(CURL, curl_multi_add_handle)
#define curl_multi_cleanup LAZY(CURL, curl_multi_cleanup)
#define curl_multi_info_read LAZY(CURL, curl_multi_info_read)
#define curl_multi_init LAZY(CURL, curl_multi_init)
#define curl_multi_perform LAZY(CURL, curl_multi_perform)
#define curl_multi_remove_handle LAZY(CURL, curl_multi_remove_handle)
#define curl_multi_wait LAZY(CURL, curl_multi_wait)
#define curl_slist_append LAZY(CURL, curl_slist_append)
#define curl_slist_free_all LAZY(CURL, curl_slist_free_all)
#define curl_version_info LAZY(CURL, curl_version_info)
/* clang-format on */

/* Sets the options that all requests share. `authorities` is a CA bundle, or NULL for
 * the one that curl would use. Returns false if the request and its redirects cannot be
 * restricted to HTTP and HTTPS. */
bool libcurl_prepare(CURL *curl, const char *authorities);

#endif
