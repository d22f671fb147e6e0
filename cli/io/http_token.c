/* SPDX-License-Identifier: Apache-2.0 */
/* http_token.c – reads an authentication token from a private file. */
#include "cli/io/http_token.h"

#include "base/mem.h"
#include "base/strbuf.h"
#include "base/sys/secret_file.h"

/* It is typed or made by a tool; nobody needs more. */
#define TOKEN_BYTES_MAX 4096

/* The first line that is neither empty nor a comment; empty: there is none. */
static struct str first_line(struct str text)
{
    struct str line = { 0 };
    while (str_split_next(&text, '\n', &line)) {
        line = str_trim(line);
        if (line.len > 0 && line.ptr[0] != '#') {
            return line;
        }
    }
    return STR_LIT("");
}

enum err_code http_token_read(const struct opts *opts, char **out, struct err *err)
{
    const char *path = opts->values[OPT_HTTP_TOKEN_FILE];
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
