/* SPDX-License-Identifier: Apache-2.0 */
/* libcurl.c – loads libcurl with dlopen, and sets up its requests. */
#include "base/sys/libcurl.h"

#include <assert.h>
#include <dlfcn.h>
#include <string.h>
#include <unistd.h>

#include "base/sys/environ.h"

#define LIBRARY "libcurl.so.4"
/* CURLOPT_PROTOCOLS_STR and CURLOPT_REDIR_PROTOCOLS_STR, since 7.85, … */
#define OPT_SCHEMES       ((CURLoption)(CURLOPTTYPE_STRINGPOINT + 318))
#define OPT_REDIR_SCHEMES ((CURLoption)(CURLOPTTYPE_STRINGPOINT + 319))
/* … and what was there before, CURLOPT_PROTOCOLS and CURLOPT_REDIR_PROTOCOLS. */
#define OPT_OLD_SCHEMES       ((CURLoption)(CURLOPTTYPE_LONG + 181))
#define OPT_OLD_REDIR_SCHEMES ((CURLoption)(CURLOPTTYPE_LONG + 182))

enum err_code libcurl_load(struct libcurl *out, struct err *err)
{
    static const char *const names[] = {
        "curl_easy_init",           "curl_easy_setopt",   "curl_easy_perform",
        "curl_easy_getinfo",        "curl_easy_strerror", "curl_easy_cleanup",
        "curl_easy_reset",          "curl_slist_append",  "curl_slist_free_all",
        "curl_version_info",        "curl_multi_init",    "curl_multi_add_handle",
        "curl_multi_remove_handle", "curl_multi_perform", "curl_multi_wait",
        "curl_multi_info_read",     "curl_multi_cleanup",
    };
    void *functions[ARRAY_LEN(names)];
    static_assert(sizeof functions == sizeof *out, "one name a member");
    void *library = dlopen(LIBRARY, RTLD_NOW | RTLD_LOCAL);
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        functions[i] = library != NULL ? dlsym(library, names[i]) : NULL;
        if (functions[i] == NULL) {
            return err_set(err, ERR_INVALID, "%s is missing: apt-get install libcurl4",
                           LIBRARY);
        }
    }
    memcpy(out, functions, sizeof *out);
    return ERR_OK;
}

/* This system's CA bundle if the library's default path does not exist, as with a
 * library built for another distribution; NULL if the default is right. */
static const char *system_authorities(const struct libcurl *lib)
{
    static const char *const files[] = {
        "/etc/ssl/certs/ca-certificates.crt", /* Debian, Arch, Alpine */
        "/etc/pki/tls/certs/ca-bundle.crt",   /* Fedora, Red Hat */
        "/etc/ssl/ca-bundle.pem",             /* SUSE */
    };
    const curl_version_info_data *info = lib->version(CURLVERSION_SEVENTH);
    if (info->age < CURLVERSION_SEVENTH || info->cainfo == NULL
        || access(info->cainfo, R_OK) == 0) {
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
static void set_authorities(const struct libcurl *lib, CURL *curl, const char *file)
{
    file = file != NULL ? file : environ_nonempty("CURL_CA_BUNDLE");
    if (file == NULL && environ_nonempty("SSL_CERT_DIR") != NULL) {
        lib->set(curl, CURLOPT_CAPATH, environ_nonempty("SSL_CERT_DIR"));
        lib->set(curl, CURLOPT_PROXY_CAPATH, environ_nonempty("SSL_CERT_DIR"));
    }
    file = file != NULL ? file : environ_nonempty("SSL_CERT_FILE");
    file = file != NULL ? file : system_authorities(lib);
    if (file != NULL) {
        lib->set(curl, CURLOPT_CAINFO, file);
    }
}

static bool allow_only_http(const struct libcurl *lib, CURL *curl)
{
    static const char schemes[] = "http,https";
    const long old = CURLPROTO_HTTP | CURLPROTO_HTTPS;
    return (lib->set(curl, OPT_SCHEMES, schemes) == CURLE_OK
            || lib->set(curl, OPT_OLD_SCHEMES, old) == CURLE_OK)
           && (lib->set(curl, OPT_REDIR_SCHEMES, schemes) == CURLE_OK
               || lib->set(curl, OPT_OLD_REDIR_SCHEMES, old) == CURLE_OK);
}

bool libcurl_prepare(const struct libcurl *lib, CURL *curl, const char *authorities)
{
    lib->set(curl, CURLOPT_USERAGENT, "winnow");
    lib->set(curl, CURLOPT_NOSIGNAL, 1L);
    set_authorities(lib, curl, authorities);
    return allow_only_http(lib, curl);
}
