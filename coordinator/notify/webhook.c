/* SPDX-License-Identifier: Apache-2.0 */
/* webhook.c – sends the request with libcurl, and classifies its errors. */
#include "coordinator/notify/notify.h"

#include "base/minmax.h"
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
static size_t drop(char *, size_t size, size_t len, void *)
{
    return size * len;
}

/* 0: the server requests no delay. libcurl converts a date to seconds from now. */
static int64_t retry_after_s(CURL *curl, long status)
{
    curl_off_t seconds = 0;
    curl_easy_getinfo(curl, CURLINFO_RETRY_AFTER, &seconds);
    if (seconds <= 0) {
        return status == 429 ? RETRY_AFTER_S_DEFAULT : 0;
    }
    return MIN_OF(seconds, RETRY_AFTER_S_MAX);
}

static enum err_code judge(CURL *curl,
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
                       words[0] != '\0' ? words : curl_easy_strerror(done));
    }
    curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &status);
    if (status < 400) {
        return ERR_OK;
    }
    bool later = status >= 500 || status == 408 || status == 425 || status == 429;
    int64_t after_s = later ? retry_after_s(curl, status) : 0;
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
    char words[CURL_ERROR_SIZE] = "";
    enum err_code code = lazy_load(LAZY_CURL, err);
    if (code != ERR_OK) {
        return code;
    }
    CURL *curl = curl_easy_init();
    if (curl == NULL || !libcurl_prepare(curl, NULL)) {
        curl_easy_cleanup(curl);
        return err_set(err, ERR_INVALID, "cannot initialize libcurl");
    }
    struct curl_slist *headers = curl_slist_append(
        NULL, chat_takes_plain_text(url) ? "Content-Type: text/plain; charset=utf-8"
                                         : "Content-Type: application/json");
    for (size_t i = 0; extra_headers != NULL && extra_headers[i] != NULL; i++) {
        headers = curl_slist_append(headers, extra_headers[i]);
    }
    curl_easy_setopt(curl, CURLOPT_URL, url);
    curl_easy_setopt(curl, CURLOPT_HTTPHEADER, headers);
    curl_easy_setopt(curl, CURLOPT_POSTFIELDS, payload);
    curl_easy_setopt(curl, CURLOPT_FOLLOWLOCATION, 1L);
    curl_easy_setopt(curl, CURLOPT_MAXREDIRS, REDIRECTS_MAX);
    curl_easy_setopt(curl, CURLOPT_POSTREDIR, (long)CURL_REDIR_POST_ALL);
    curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS, (long)times->limit_ms);
    curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, words);
    curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, drop);
    code = judge(curl, curl_easy_perform(curl), words, &times->retry_after_ms, err);
    curl_slist_free_all(headers);
    curl_easy_cleanup(curl);
    return code;
}
