/* SPDX-License-Identifier: Apache-2.0 */
/* webhook.c – sends the request with libcurl, and classifies its errors. */
#include "coordinator/notify/notify.h"

#include "base/sys/libcurl.h"
#include "core/notify/notify.h"

#define REDIRECTS_MAX 3L
/* For status 429 without Retry-After. ntfy, which sends none, allows a request every
 * five seconds. */
#define RETRY_AFTER_S_DEFAULT 5
/* Keeps an absurd value from overflowing a time. */
#define RETRY_AFTER_S_MAX 86400

/* Gives it as taken. */
/* NOLINTNEXTLINE(readability-non-const-parameter): libcurl's type */
static size_t drop(char *data, size_t size, size_t len, void *ctx)
{
    UNUSED(data);
    UNUSED(ctx);
    return size * len;
}

/* 0: the server requests no delay. libcurl converts a date to seconds from now. */
static int64_t retry_after_s(const struct libcurl *lib, CURL *curl, long status)
{
    curl_off_t seconds = 0;
    lib->get(curl, CURLINFO_RETRY_AFTER, &seconds);
    if (seconds <= 0) {
        return status == 429 ? RETRY_AFTER_S_DEFAULT : 0;
    }
    return seconds < RETRY_AFTER_S_MAX ? seconds : RETRY_AFTER_S_MAX;
}

static enum err_code judge(const struct libcurl *lib,
                           CURL *curl,
                           CURLcode done,
                           const char *words,
                           int64_t *retry_after_ms,
                           struct err *err)
{
    long status = 0;
    if (done != CURLE_OK) {
        bool hopeless =
            done == CURLE_UNSUPPORTED_PROTOCOL || done == CURLE_URL_MALFORMAT;
        return err_set(err, hopeless ? ERR_INVALID : ERR_CLOSED, "%s",
                       words[0] != '\0' ? words : lib->words(done));
    }
    lib->get(curl, CURLINFO_RESPONSE_CODE, &status);
    if (status < 400) {
        return ERR_OK;
    }
    bool later = status >= 500 || status == 408 || status == 425 || status == 429;
    int64_t after_s = later ? retry_after_s(lib, curl, status) : 0;
    AUTO_FREE char *delay =
        mem_printf(" and accepts no retry for %lld s", (long long)after_s);
    *retry_after_ms = after_s * MS_PER_S;
    return err_set(err, later ? ERR_AGAIN : ERR_INVALID,
                   "the server responded with status %ld%s", status,
                   after_s > 0 ? delay : "");
}

enum err_code webhook_post(const char *url,
                           const char *payload,
                           const char *const *extra_headers,
                           struct send_times *times,
                           struct err *err)
{
    struct libcurl lib = { .init = NULL };
    char words[CURL_ERROR_SIZE] = "";
    enum err_code code = libcurl_load(&lib, err);
    if (code != ERR_OK) {
        return code;
    }
    /* NOLINTNEXTLINE(clang-analyzer-core.CallAndMessage): it is loaded */
    CURL *curl = lib.init();
    if (curl == NULL || !libcurl_prepare(&lib, curl, NULL)) {
        lib.cleanup(curl);
        return err_set(err, ERR_INVALID, "cannot initialize libcurl");
    }
    struct curl_slist *headers = lib.append(
        NULL, chat_takes_plain_text(url) ? "Content-Type: text/plain; charset=utf-8"
                                         : "Content-Type: application/json");
    for (size_t i = 0; extra_headers != NULL && extra_headers[i] != NULL; i++) {
        headers = lib.append(headers, extra_headers[i]);
    }
    lib.set(curl, CURLOPT_URL, url);
    lib.set(curl, CURLOPT_HTTPHEADER, headers);
    lib.set(curl, CURLOPT_POSTFIELDS, payload);
    lib.set(curl, CURLOPT_FOLLOWLOCATION, 1L);
    lib.set(curl, CURLOPT_MAXREDIRS, REDIRECTS_MAX);
    lib.set(curl, CURLOPT_POSTREDIR, (long)CURL_REDIR_POST_ALL);
    lib.set(curl, CURLOPT_TIMEOUT_MS, (long)times->limit_ms);
    lib.set(curl, CURLOPT_ERRORBUFFER, words);
    lib.set(curl, CURLOPT_WRITEFUNCTION, drop);
    code = judge(&lib, curl, lib.perform(curl), words, &times->retry_after_ms, err);
    lib.free_list(headers);
    lib.cleanup(curl);
    return code;
}
