/* SPDX-License-Identifier: Apache-2.0 */
/* url_secret.c – finds and removes the user information in URLs. */
#include "base/url_secret.h"

#include <string.h>
#include <strings.h>

static size_t span_until(struct str text, const char *ends)
{
    size_t at = 0;
    while (at < text.len && strchr(ends, text.ptr[at]) == NULL) {
        at++;
    }
    return at;
}

/* Behind the last '@'; 0: there is none. */
static size_t behind_at(struct str text)
{
    size_t at = text.len;
    while (at > 0 && text.ptr[at - 1] != '@') {
        at--;
    }
    return at;
}

/* Bytes of name and password, with the '@', behind "://". A password with a bare '/' is
 * no URL, but a password: then what stands for the port is no number. */
static size_t login_len(struct str rest)
{
    struct str host = str_sub(rest, 0, span_until(rest, "/ \t\r\n\"<>"));
    size_t colon = str_chr(host, ':');
    bool has_port = colon + 1 >= host.len || strchr("0123456789", host.ptr[colon + 1]);
    size_t len = behind_at(host);
    if (len > 0 || has_port || rest.ptr[0] == '[') {
        return len;
    }
    return behind_at(str_sub(rest, 0, span_until(rest, " \t\r\n\"<>")));
}

static bool is_ssh(struct str before)
{
    return before.len >= 3 && strncasecmp(before.ptr + before.len - 3, "ssh", 3) == 0;
}

void url_hide_secrets(struct str text, struct strbuf *out)
{
    const struct str mark = STR_LIT("://");
    while (text.len > 0) {
        size_t scheme = str_find(text, mark);
        struct str rest = str_sub(text, scheme + mark.len, text.len);
        size_t login = login_len(rest);
        size_t name = is_ssh(str_sub(text, 0, scheme))
                          ? str_chr(str_sub(rest, 0, login > 0 ? login - 1 : 0), ':')
                          : 0;
        strbuf_add(out, text.ptr, text.len - rest.len);
        strbuf_add(out, rest.ptr, name);
        strbuf_adds(out, name > 0 ? "@" : "");
        text = str_sub(rest, login, rest.len);
    }
}

char *url_without_secret(const char *url)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(SIZE_MAX / 2);
    url_hide_secrets(str_from(url), &out);
    return strbuf_take(&out);
}
