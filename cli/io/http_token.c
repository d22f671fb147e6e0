/* SPDX-License-Identifier: Apache-2.0 */
/* http_token.c – reads the options for an HTTP server's token, prefix and proxy. */
#include "cli/io/option_readers.h"

#include "base/sys/secret_file.h"
#include "cli/io/io.h"
#include "coordinator/http_ops.h"

/* A shorter proxy secret could be guessed. */
#define PROXY_SECRET_BYTES_MIN 16
#define TOKEN_BYTES_MAX        4096

/* The first line that is neither empty nor a comment; empty: there is none. */
static struct str first_line(struct str text)
{
    struct str line = {};
    while (str_split_next(&text, '\n', &line)) {
        line = str_trim(line);
        if (line.len > 0 && line.ptr[0] != '#') {
            return line;
        }
    }
    return STR_LIT("");
}

static enum err_code read_secret(const char *path, char **out, struct err *err)
{
    if (path == NULL) {
        return ERR_OK;
    }
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(TOKEN_BYTES_MAX);
    enum err_code code = secret_file_read(path, &text, err);
    if (code != ERR_OK) {
        return code;
    }
    struct str line = first_line(strbuf_str(&text));
    if (line.len == 0) {
        return err_set(err, ERR_INVALID,
                       "token file '%s' contains no token; put it on a line of its own",
                       path);
    }
    *out = mem_strndup(line.ptr, line.len);
    return ERR_OK;
}

enum err_code http_token_read(const struct opts *opts, char **out, struct err *err)
{
    return read_secret(opts->values[OPT_HTTP_TOKEN_FILE], out, err);
}

/* Paths of our own cannot be told from those behind a prefix that begins like them. */
enum err_code http_prefix_read(const struct opts *opts, char **out, struct err *err)
{
    static const char *const ours[] = { "api", "ajax-api", "assets" };
    static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
                                "0123456789-._~/";
    struct str path = str_from(opts->values[OPT_HTTP_PREFIX]);
    while (path.len > 0 && path.ptr[0] == '/') {
        path = str_sub(path, 1, path.len);
    }
    while (path.len > 0 && path.ptr[path.len - 1] == '/') {
        path.len--;
    }
    if (path.len == 0) {
        return ERR_OK;
    }
    AUTO_FREE char *text = mem_strndup(path.ptr, path.len);
    if (strspn(text, plain) != path.len || strstr(text, "//") != NULL) {
        return err_set(err, ERR_USAGE,
                       "--http-prefix: expected a path such as /lab, with only "
                       "letters, digits and -._~");
    }
    size_t first = str_chr(path, '/');
    for (size_t i = 0; i < ARRAY_LEN(ours); i++) {
        if (strlen(ours[i]) == first && strncmp(ours[i], text, first) == 0) {
            return err_set(
                err, ERR_USAGE,
                "--http-prefix: /%s is reserved by winnow; choose another path",
                ours[i]);
        }
    }
    *out = mem_printf("/%s", text);
    return ERR_OK;
}

static bool is_header_name(const char *name)
{
    static const char allowed[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
                                  "0123456789-_";
    return name[0] != '\0' && name[strspn(name, allowed)] == '\0';
}

enum err_code http_proxy_read(const struct opts *opts,
                              struct http_proxy *out,
                              char **secret_out,
                              struct err *err)
{
    const char *user = opts->values[OPT_HTTP_USER_HEADER];
    const char *groups = opts->values[OPT_HTTP_GROUPS_HEADER];
    const char *path = opts->values[OPT_HTTP_PROXY_SECRET_FILE];
    if ((user != NULL && !is_header_name(user))
        || (groups != NULL && !is_header_name(groups))) {
        return err_set(err, ERR_USAGE,
                       "--http-user-header and --http-groups-header take the name of a "
                       "header, such as X-Forwarded-User");
    }
    if ((user != NULL || groups != NULL || path != NULL)
        && (user == NULL || path == NULL)) {
        return err_set(
            err, ERR_USAGE,
            "a proxy needs both --http-user-header and --http-proxy-secret-file, "
            "since any client can send a header");
    }
    enum err_code code = read_secret(path, secret_out, err);
    if (code == ERR_OK && path != NULL
        && strlen(*secret_out) < PROXY_SECRET_BYTES_MIN) {
        return err_set(
            err, ERR_INVALID,
            "the proxy secret in '%s' has fewer than %d characters, so it can be "
            "guessed; make one with `openssl rand -hex 32`",
            path, PROXY_SECRET_BYTES_MIN);
    }
    if (code == ERR_OK) {
        *out = (struct http_proxy){ user, groups, *secret_out };
    }
    return code;
}
