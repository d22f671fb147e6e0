/* SPDX-License-Identifier: Apache-2.0 */
/* libcurl.c – sets up libcurl's requests. */
#include "base/sys/libcurl.h"

#include <unistd.h>

#include "base/sys/environ.h"

/* This system's CA bundle if the library's default path does not exist, as with a
 * library built for another distribution; NULL if the default is right. */
static const char *system_authorities(void)
{
    static const char *const files[] = {
        "/etc/ssl/certs/ca-certificates.crt", /* Debian, Arch, Alpine */
        "/etc/pki/tls/certs/ca-bundle.crt",   /* Fedora, Red Hat */
        "/etc/ssl/ca-bundle.pem",             /* SUSE */
    };
    const curl_version_info_data *info = curl_version_info(CURLVERSION_SEVENTH);
    if (info->cainfo == NULL || access(info->cainfo, R_OK) == 0) {
        return NULL;
    }
    for (size_t i = 0; i < ARRAY_LEN(files); i++) {
        if (access(files[i], R_OK) == 0) {
            return files[i];
        }
    }
    return NULL;
}

/* The program curl reads CURL_CA_BUNDLE and SSL_CERT_*; the library does not. */
static void set_authorities(CURL *curl, const char *file)
{
    file = file != NULL ? file : environ_nonempty("CURL_CA_BUNDLE");
    if (file == NULL && environ_nonempty("SSL_CERT_DIR") != NULL) {
        curl_easy_setopt(curl, CURLOPT_CAPATH, environ_nonempty("SSL_CERT_DIR"));
        curl_easy_setopt(curl, CURLOPT_PROXY_CAPATH, environ_nonempty("SSL_CERT_DIR"));
    }
    file = file != NULL ? file : environ_nonempty("SSL_CERT_FILE");
    file = file != NULL ? file : system_authorities();
    if (file != NULL) {
        curl_easy_setopt(curl, CURLOPT_CAINFO, file);
    }
}

bool libcurl_prepare(CURL *curl, const char *authorities)
{
    curl_easy_setopt(curl, CURLOPT_USERAGENT, "winnow");
    curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
    set_authorities(curl, authorities);
    return curl_easy_setopt(curl, CURLOPT_PROTOCOLS_STR, "http,https") == CURLE_OK
           && curl_easy_setopt(curl, CURLOPT_REDIR_PROTOCOLS_STR, "http,https")
                  == CURLE_OK;
}
