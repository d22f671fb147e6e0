/* SPDX-License-Identifier: Apache-2.0 */
/* tls.c – loads a certificate chain and its key, and hands them to GnuTLS.
 *
 * Each handshake looks at the two files with stat(), which follows symbolic links and
 * costs far less than the handshake. So a renewal needs no signal, timer or watch. */
#include "http/http.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <sodium.h>

#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "http/libgnutls.h"
#include "http/libmicrohttpd.h"

#define CHAIN_MAX     16u
#define PEM_BYTES_MAX ((size_t)1024 * 1024)
#define PRIORITIES    "NORMAL:%SERVER_PRECEDENCE:-VERS-ALL:+VERS-TLS1.3:+VERS-TLS1.2:-RSA"

struct key_pair {
    gnutls_pcert_st chain[CHAIN_MAX];
    unsigned chain_len;
    gnutls_privkey_t key;
    /* GnuTLS borrows a pair for as long as a connection lasts, so replaced ones stay.
     */
    struct key_pair *previous;
};

struct http_tls {
    char *cert_path;
    char *key_path;
    void (*warn)(const char *fmt, ...) PRINTF_LIKE(1, 2);
    char *stamp; /* of the files when they were last read, with or without success */
    struct key_pair *pair;
};

/* libmicrohttpd passes no context to the certificate callback. */
static thread_local struct http_tls *running;

/* ---- loading ---- */

static void key_pair_destroy(struct key_pair *pair)
{
    for (unsigned i = 0; i < pair->chain_len; i++) {
        gnutls_pcert_deinit(&pair->chain[i]);
    }
    gnutls_privkey_deinit(pair->key);
    mem_free(pair);
}

static size_t count_text(const char *text, const char *wanted)
{
    size_t count = 0;
    for (const char *at = strstr(text, wanted); at; at = strstr(at + 1, wanted)) {
        count++;
    }
    return count;
}

static gnutls_datum_t datum_of(const struct strbuf *text)
{
    return (gnutls_datum_t){ (unsigned char *)text->ptr, (unsigned)text->len };
}

static enum err_code
load_chain(struct key_pair *pair, const char *path, struct err *err)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(PEM_BYTES_MAX);
    enum err_code code = fsx_read_text(path, &text, err);
    if (code != ERR_OK) {
        return code;
    }
    const char *pem = strbuf_cstr(&text);
    size_t count = count_text(pem, "-----BEGIN CERTIFICATE-----");
    if (count == 0) {
        return err_set(err, ERR_INVALID,
                       "'%s' contains no certificate: --http-cert needs a PEM file, "
                       "such as fullchain.pem",
                       path);
    }
    if (count > CHAIN_MAX) {
        return err_set(err, ERR_INVALID, "'%s' has more than %u certificates", path,
                       CHAIN_MAX);
    }
    gnutls_datum_t datum = datum_of(&text);
    unsigned len = CHAIN_MAX;
    int rc = gnutls_pcert_list_import_x509_raw(pair->chain, &len, &datum,
                                               GNUTLS_X509_FMT_PEM, 0);
    pair->chain_len = rc < 0 ? 0 : len;
    if (pair->chain_len != count
        || count_text(pem, "-----END CERTIFICATE-----") != count) {
        return err_set(err, ERR_INVALID,
                       "a certificate in '%s' is truncated or corrupt", path);
    }
    return ERR_OK;
}

/* A key that belongs to root may be shared through its group, which is how certbot and
 * Debian's ssl-cert give it to a service. */
static enum err_code read_key(const char *path, struct strbuf *text, struct err *err)
{
    struct stat status;
    AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0 || fstat(fd, &status) != 0) {
        return err_set_errno(err, errno, "cannot read the private key '%s'", path);
    }
    bool from_root = status.st_uid == 0 && geteuid() != 0;
    if ((status.st_mode & (from_root ? 027U : 077U)) != 0) {
        return err_set(err, ERR_DENIED,
                       "the private key '%s' can be read by others: chmod %s '%s'",
                       path, from_root ? "640" : "600", path);
    }
    return fsx_read_text_fd(fd, path, text, err);
}

static enum err_code load_key(struct key_pair *pair, const char *path, struct err *err)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(PEM_BYTES_MAX);
    enum err_code code = read_key(path, &text, err);
    if (code != ERR_OK) {
        return code;
    }
    if (strstr(strbuf_cstr(&text), "ENCRYPTED") != NULL) {
        return err_set(err, ERR_INVALID,
                       "the private key '%s' has a passphrase; remove it with `openssl "
                       "pkey`",
                       path);
    }
    gnutls_datum_t datum = datum_of(&text);
    bool loaded = text.len > 0 && gnutls_privkey_init(&pair->key) == 0
                  && gnutls_privkey_import_x509_raw(pair->key, &datum,
                                                    GNUTLS_X509_FMT_PEM, NULL, 0)
                         == 0;
    sodium_memzero(text.ptr, text.len);
    return loaded ? ERR_OK
                  : err_set(err, ERR_INVALID,
                            "'%s' contains no complete private key: --http-key needs a "
                            "PEM file, such as privkey.pem",
                            path);
}

static bool key_matches(const struct key_pair *pair)
{
    unsigned char ids[2][64] = {};
    size_t lens[2] = { sizeof ids[0], sizeof ids[1] };
    gnutls_pubkey_t derived = NULL;
    bool matches =
        gnutls_pubkey_init(&derived) == 0
        && gnutls_pubkey_import_privkey(derived, pair->key, 0, 0) == 0
        && gnutls_pubkey_get_key_id(derived, 0, ids[0], &lens[0]) == 0
        && gnutls_pubkey_get_key_id(pair->chain[0].pubkey, 0, ids[1], &lens[1]) == 0
        && memcmp(ids[0], ids[1], sizeof ids[0]) == 0;
    gnutls_pubkey_deinit(derived);
    return matches;
}

static bool has_expired(struct key_pair *pair)
{
    gnutls_x509_crt_t cert = NULL;
    if (gnutls_pcert_export_x509(&pair->chain[0], &cert) != 0) {
        return false;
    }
    int64_t end_s = gnutls_x509_crt_get_expiration_time(cert);
    gnutls_x509_crt_deinit(cert);
    return end_s >= 0 && end_s < clock_wall().ms / 1000;
}

/* On an error the current pair stays. */
static enum err_code load(struct http_tls *tls, struct err *err)
{
    struct key_pair *pair = mem_alloc(sizeof *pair);
    enum err_code code = load_chain(pair, tls->cert_path, err);
    if (code == ERR_OK) {
        code = load_key(pair, tls->key_path, err);
    }
    if (code == ERR_OK && !key_matches(pair)) {
        code = err_set(err, ERR_INVALID,
                       "the private key '%s' does not match the first certificate in "
                       "'%s'; the server's certificate must come before its chain",
                       tls->key_path, tls->cert_path);
    }
    if (code != ERR_OK) {
        key_pair_destroy(pair);
        return code;
    }
    if (has_expired(pair)) {
        tls->warn("warning: the certificate '%s' has expired, so clients will refuse "
                  "it; renew it",
                  tls->cert_path);
    }
    pair->previous = tls->pair;
    tls->pair = pair;
    return ERR_OK;
}

/* ---- renewal ---- */

/* Whether either file differs from the last call. */
static bool files_changed(struct http_tls *tls)
{
    const char *const paths[] = { tls->cert_path, tls->key_path };
    AUTO_STRBUF struct strbuf stamp = STRBUF_INIT(PEM_BYTES_MAX);
    for (size_t i = 0; i < ARRAY_LEN(paths); i++) {
        struct stat status = {};
        IGNORE_ERR(stat(paths[i], &status), "loading reports a missing file");
        strbuf_addf(&stamp, "%llu %lld %o %lld.%ld;", (unsigned long long)status.st_ino,
                    (long long)status.st_size, (unsigned)status.st_mode,
                    (long long)status.st_ctim.tv_sec, status.st_ctim.tv_nsec);
    }
    if (tls->stamp != NULL && strcmp(tls->stamp, strbuf_cstr(&stamp)) == 0) {
        return false;
    }
    mem_free(tls->stamp);
    tls->stamp = mem_strdup(strbuf_cstr(&stamp));
    return true;
}

/* NOLINTNEXTLINE(readability-function-size): GnuTLS prescribes the parameters. */
static int on_handshake(gnutls_session_t,
                        const struct gnutls_cert_retr_st *,
                        gnutls_pcert_st **chain,
                        unsigned *chain_len,
                        gnutls_ocsp_data_st **ocsp,
                        unsigned *ocsp_len,
                        gnutls_privkey_t *key,
                        unsigned *flags)
{
    struct err err = {};
    if (files_changed(running) && load(running, &err) != ERR_OK) {
        running->warn("warning: keeping the previous certificate: %s", err.msg);
    }
    *chain = running->pair->chain;
    *chain_len = running->pair->chain_len;
    *key = running->pair->key;
    *ocsp = NULL;
    *ocsp_len = 0;
    *flags = 0;
    return 0;
}

void http_tls_run_daemon(struct http_tls *tls, struct MHD_Daemon *daemon)
{
    running = tls;
    IGNORE_ERR(MHD_run(daemon) == MHD_YES, "fails only for a stopped daemon");
    running = NULL;
}

/* ---- life cycle ---- */

enum err_code http_tls_create(const struct http_tls_config *config,
                              struct http_tls **out,
                              struct err *err)
{
    if (MHD_is_feature_supported(MHD_FEATURE_TLS) != MHD_YES
        || MHD_is_feature_supported(MHD_FEATURE_HTTPS_CERT_CALLBACK2) != MHD_YES) {
        return err_set(err, ERR_UNSUPPORTED,
                       "--http-cert: this libmicrohttpd was built without TLS; install "
                       "one with GnuTLS, or use a reverse proxy");
    }
    struct http_tls *tls = mem_alloc(sizeof *tls);
    *tls = (struct http_tls){ .cert_path = mem_strdup(config->cert),
                              .key_path = mem_strdup(config->key),
                              .warn = config->warn };
    IGNORE_ERR(files_changed(tls), "records their first state");
    enum err_code code = load(tls, err);
    if (code != ERR_OK) {
        http_tls_destroy(tls);
        return code;
    }
    *out = tls;
    return ERR_OK;
}

void http_tls_destroy(struct http_tls *tls)
{
    if (tls == NULL) {
        return;
    }
    while (tls->pair != NULL) {
        struct key_pair *pair = tls->pair;
        tls->pair = pair->previous;
        key_pair_destroy(pair);
    }
    mem_free(tls->stamp);
    mem_free(tls->cert_path);
    mem_free(tls->key_path);
    mem_free(tls);
}

const void *http_tls_options(const struct http_tls *tls)
{
    static char priorities[] = PRIORITIES;
    /* The library takes callbacks as object pointers, as POSIX allows. */
    static struct MHD_OptionItem options[] = {
        { MHD_OPTION_HTTPS_CERT_CALLBACK2, 0, __extension__(void *) on_handshake },
        { MHD_OPTION_HTTPS_PRIORITIES, 0, priorities },
        { MHD_OPTION_END, 0, NULL },
    };
    return tls != NULL ? options : &options[ARRAY_LEN(options) - 1];
}
