/* SPDX-License-Identifier: Apache-2.0 */
/* access.c – access rules for requests without a token.
 *
 * A browser lets any page send a GET, or a POST with a simple content type, to any
 * address (CSRF), and a page's host name may resolve to 127.0.0.1 (DNS rebinding). But
 * pages cannot set Host, Origin and Sec-Fetch-*.
 *
 * _GNU_SOURCE for the parts of an IPv6 address, on old systems. */
#define _GNU_SOURCE
#include "http/http.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <strings.h>

static bool is_word(const char *text, const char *word)
{
    return text != NULL && strcasecmp(text, word) == 0;
}

/* ---- names of this machine ---- */

/* "NAME", "NAME:80", "[V6]:80" without its port. False: a port that is none. */
static bool split_port(struct str host, struct str *name_out)
{
    bool bracketed = str_starts(host, STR_LIT("["));
    size_t len = bracketed ? str_chr(host, ']') + 1 : str_chr(host, ':');
    struct str port = str_sub(host, len, host.len);
    *name_out = bracketed ? str_sub(host, 1, len - 2) : str_sub(host, 0, len);
    for (size_t i = 1; i < port.len; i++) {
        if (port.ptr[i] < '0' || port.ptr[i] > '9') {
            return false;
        }
    }
    return port.len == 0 || port.ptr[0] == ':';
}

static bool is_loopback(const char *name)
{
    struct in_addr v4;
    struct in6_addr v6;
    if (inet_pton(AF_INET, name, &v4) == 1) {
        return ntohl(v4.s_addr) >> 24 == 127;
    }
    return inet_pton(AF_INET6, name, &v6) == 1
           && (IN6_IS_ADDR_LOOPBACK(&v6)
               || (IN6_IS_ADDR_V4MAPPED(&v6) && v6.s6_addr[12] == 127));
}

/* Names below "localhost" are this machine by their definition (RFC 6761); any other
 * name means what its owner says. */
static bool is_local_name(const char *host)
{
    static const char localhost[] = "localhost";
    struct str name = {};
    if (!split_port(str_from(host), &name)) {
        return false;
    }
    AUTO_FREE char *text = mem_strndup(name.ptr, name.len);
    if (is_loopback(text)) {
        return true;
    }
    size_t len = name.len > 0 && text[name.len - 1] == '.' ? name.len - 1 : name.len;
    text[len] = '\0';
    size_t tail = sizeof localhost - 1;
    return len >= tail && strcasecmp(text + len - tail, localhost) == 0
           && (len == tail || text[len - tail - 1] == '.');
}

/* ---- pages ---- */

/* The page came from where it now asks. */
static bool has_origin(const struct access_head *head, const char *scheme)
{
    size_t len = strlen(scheme);
    return head->host != NULL && strncasecmp(head->origin, scheme, len) == 0
           && strcasecmp(head->origin + len, head->host) == 0;
}

/* Somebody follows a link to here: the page that has it learns nothing, and a GET
 * changes nothing. */
static bool is_navigation(const struct access_head *head)
{
    return strcmp(head->method, "GET") == 0 && is_word(head->fetch_mode, "navigate")
           && (head->fetch_dest == NULL || is_word(head->fetch_dest, "document"));
}

static bool is_foreign_site(const struct access_head *head)
{
    return head->fetch_site != NULL && !is_word(head->fetch_site, "same-origin")
           && !is_word(head->fetch_site, "none") && !is_navigation(head);
}

static bool is_foreign_page(const struct access_head *head)
{
    return (head->origin != NULL
            && !has_origin(head, head->is_tls ? "https://" : "http://"))
           || is_foreign_site(head);
}

bool access_is_json(const char *type)
{
    struct str whole = str_from(type);
    struct str essence = str_trim(str_sub(whole, 0, str_chr(whole, ';')));
    static const char json[] = "application/json";
    return essence.len == sizeof json - 1
           && strncasecmp(essence.ptr, json, essence.len) == 0;
}

/* ---- the decision ---- */

static enum access_verdict check_body(const struct access_head *head)
{
    bool reads = strcmp(head->method, "GET") == 0 || strcmp(head->method, "HEAD") == 0;
    bool needs_json =
        !reads && !head->takes_file && (head->has_body || head->type != NULL);
    return needs_json && !access_is_json(head->type) ? ACCESS_NOT_JSON : ACCESS_GIVEN;
}

enum access_verdict access_check(const struct access_head *head, bool is_owner)
{
    if (!is_owner) {
        return ACCESS_OTHER_USER;
    }
    if (head->host != NULL && !is_local_name(head->host)) {
        return ACCESS_FOREIGN_NAME;
    }
    return is_foreign_page(head) ? ACCESS_FOREIGN_PAGE : check_body(head);
}

/* A proxy may change the scheme and Host, so the browser's own comparison counts too.
 */
enum access_verdict access_check_proxied(const struct access_head *head)
{
    bool is_same = head->origin == NULL || is_word(head->fetch_site, "same-origin")
                   || has_origin(head, "https://") || has_origin(head, "http://");
    return is_same && !is_foreign_site(head) ? check_body(head) : ACCESS_FOREIGN_ORIGIN;
}

/* The commands are named because `winnow run`, which also serves the page, has no
 * token. */
#define CURE                                                                           \
    "start winnow ui or winnow coordinator with --http-token-file FILE, and enter "    \
    "the token on the page or send it as MLFLOW_TRACKING_TOKEN"

static const struct {
    const char *name;
    const char *reason;
} verdicts[ACCESS_NR] = {
    [ACCESS_GIVEN] = { "given", "" },
    [ACCESS_OTHER_USER] = { "other_user", "only the user who started this server "
                                          "may use it without a token: " CURE },
    [ACCESS_FOREIGN_NAME] = { "foreign_name",
                              "without a token this server accepts only the host "
                              "names localhost and 127.0.0.1: use one of them, "
                              "or " CURE },
    [ACCESS_FOREIGN_PAGE] = { "foreign_page", "without a token this server "
                                              "rejects cross-origin requests: " CURE },
    [ACCESS_FOREIGN_ORIGIN] = { "foreign_origin",
                                "cross-origin requests need a token; if this is "
                                "winnow's "
                                "own page, make the proxy pass on the Host header" },
    /* MLflow's words. */
    [ACCESS_NOT_JSON] = { "not_json",
                          "Bad Request. Content-Type must be 'application/json'." },
};

const char *access_name(enum access_verdict verdict)
{
    ASSERT(verdict < ACCESS_NR);
    return verdicts[verdict].name;
}

const char *access_reason(enum access_verdict verdict)
{
    ASSERT(verdict < ACCESS_NR);
    return verdicts[verdict].reason;
}
