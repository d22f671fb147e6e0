/* SPDX-License-Identifier: Apache-2.0 */
/* requirements.c – which lines of a requirements file name files.
 * Owns nothing. Knows pip's syntax for options and local paths. Does not know packages,
 * nor whether a file exists. */
#include "core/spec/requirements.h"

#include <string.h>

#include "base/compiler.h"

struct option {
    const char *name;
    enum requirement_kind kind;
};

/* `-e PATH` installs a link to the path; here it is one more way to name it. */
static const struct option options[] = {
    { "-r", REQUIREMENT_FILE },       { "--requirement", REQUIREMENT_FILE },
    { "-c", REQUIREMENT_CONSTRAINT }, { "--constraint", REQUIREMENT_CONSTRAINT },
    { "-f", REQUIREMENT_LINKS },      { "--find-links", REQUIREMENT_LINKS },
    { "-e", REQUIREMENT_LOCAL },      { "--editable", REQUIREMENT_LOCAL },
};

bool requirement_is_url(struct str text)
{
    return str_find(text, STR_LIT("://")) < text.len;
}

static struct str unquote(struct str text)
{
    bool quoted = text.len >= 2 && (text.ptr[0] == '"' || text.ptr[0] == '\'')
                  && text.ptr[text.len - 1] == text.ptr[0];
    return quoted ? str_sub(text, 1, text.len - 2) : text;
}

/* "-rFILE", "-r FILE", "--requirement FILE", "--requirement=FILE" */
static bool option_value(struct str line, const struct option *option, struct str *out)
{
    struct str name = str_from(option->name);
    struct str rest = str_sub(line, name.len, line.len);
    bool is_long = str_starts(name, STR_LIT("--"));
    if (!str_starts(line, name) || rest.len == 0
        || (is_long && strchr("= \t", rest.ptr[0]) == NULL)) {
        return false;
    }
    if (rest.ptr[0] == '=') {
        rest = str_sub(rest, 1, rest.len);
    }
    *out = unquote(str_trim(rest));
    return true;
}

static bool is_archive(struct str path)
{
    static const char *const ends[] = { ".whl", ".zip",    ".tar.gz",
                                        ".tgz", ".tar.xz", ".tar.bz2" };
    for (size_t i = 0; i < ARRAY_LEN(ends); i++) {
        if (str_ends(path, str_from(ends[i]))) {
            return true;
        }
    }
    return false;
}

/* The part before extras, markers and options. */
static struct requirement read_local(struct str text)
{
    size_t len = 0;
    while (len < text.len && strchr("[; \t", text.ptr[len]) == NULL) {
        len++;
    }
    return (struct requirement){ .kind = REQUIREMENT_LOCAL,
                                 .path = str_sub(text, 0, len),
                                 .rest = str_sub(text, len, text.len) };
}

/* As pip tells a path from a package's name. */
static bool names_file(struct str path)
{
    return path.len > 0 && !requirement_is_url(path)
           && (path.ptr[0] == '.' || str_chr(path, '/') < path.len || is_archive(path));
}

struct requirement requirement_read(struct str line)
{
    struct requirement other = { .kind = REQUIREMENT_OTHER };
    struct str text = str_trim(line);
    enum requirement_kind kind = REQUIREMENT_OTHER;
    struct str value = text;
    for (size_t i = 0; i < ARRAY_LEN(options) && kind == REQUIREMENT_OTHER; i++) {
        if (option_value(text, &options[i], &value)) {
            kind = options[i].kind;
        }
    }
    if (kind == REQUIREMENT_OTHER && (text.len == 0 || text.ptr[0] == '-')) {
        return other;
    }
    if (kind == REQUIREMENT_OTHER || kind == REQUIREMENT_LOCAL) {
        struct requirement local = read_local(value);
        bool named = str_starts(str_trim(local.rest), STR_LIT("@")); /* name @ URL */
        local.is_editable = kind == REQUIREMENT_LOCAL;
        return names_file(local.path) && !named ? local : other;
    }
    /* As conda's manual once recommended. */
    if (str_starts(value, STR_LIT("file:")) && !requirement_is_url(value)) {
        value = str_sub(value, strlen("file:"), value.len);
    }
    return (struct requirement){ .kind = kind, .path = value };
}

/* Where a comment begins: at '#' in front or behind a blank. */
static size_t comment_at(struct str line)
{
    for (size_t i = 0; i < line.len; i++) {
        if (line.ptr[i] == '#' && (i == 0 || strchr(" \t", line.ptr[i - 1]) != NULL)) {
            return i;
        }
    }
    return line.len;
}

bool requirement_next(struct str *text, struct strbuf *line)
{
    struct str part;
    strbuf_reset(line);
    while (str_split_next(text, '\n', &part)) {
        part = str_sub(part, 0, comment_at(part));
        struct str trimmed = str_trim(part);
        if (str_ends(trimmed, STR_LIT("\\"))) {
            strbuf_add(line, trimmed.ptr, trimmed.len - 1);
            strbuf_addc(line, ' ');
            continue;
        }
        strbuf_add_str(line, trimmed);
        if (str_trim(strbuf_str(line)).len > 0) {
            return true;
        }
        strbuf_reset(line);
    }
    return str_trim(strbuf_str(line)).len > 0;
}
