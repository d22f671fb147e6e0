/* SPDX-License-Identifier: Apache-2.0 */
/* glob.c – patterns for paths.
 * Owns nothing. Knows characters within a part and `**` between parts. Does not know
 * files.
 *
 * A path is taken in part by part. What remains to be matched is a set of places in the
 * pattern, one bit a part, so the cost is bounded whatever the pattern is. */
#include "base/glob.h"

#include "base/assert.h"

#include <stdint.h>

/* Bit i: the parts from i on are still to be matched. */
typedef uint64_t places;
static_assert(GLOB_PARTS_MAX < 64, "one bit a part, and one for the end");

struct parts {
    struct str part[GLOB_PARTS_MAX];
    size_t len;
};

static bool parts_split(struct str pattern, struct parts *parts)
{
    struct str rest = pattern;
    struct str part;
    parts->len = 0;
    while (str_split_next(&rest, '/', &part)) {
        if (parts->len == GLOB_PARTS_MAX) {
            return false;
        }
        parts->part[parts->len++] = part;
    }
    return true;
}

/* ---- one part ---- */

/* One character of the pattern, a backslash before it removed; *at is moved behind it.
 */
static char char_next(struct str pattern, size_t *at)
{
    if (pattern.ptr[*at] == '\\' && *at + 1 < pattern.len) {
        (*at)++;
    }
    return pattern.ptr[(*at)++];
}

/* Index behind the set that begins at `at`, or 0 when it has no end. */
static size_t set_end(struct str pattern, size_t at)
{
    size_t i = at + 1;
    i += i < pattern.len && (pattern.ptr[i] == '!' || pattern.ptr[i] == '^') ? 1 : 0;
    i += i < pattern.len && pattern.ptr[i] == ']' ? 1 : 0; /* a bracket as a member */
    while (i < pattern.len && pattern.ptr[i] != ']') {
        i += pattern.ptr[i] == '\\' ? 2 : 1;
    }
    return i < pattern.len ? i + 1 : 0;
}

/* The set in [at, end) has c. */
static bool set_has(struct str pattern, size_t at, size_t end, char c)
{
    size_t i = at + 1;
    bool negated = pattern.ptr[i] == '!' || pattern.ptr[i] == '^';
    bool found = false;
    i += negated ? 1 : 0;
    while (i < end - 1) {
        unsigned char low = (unsigned char)char_next(pattern, &i);
        unsigned char high = low;
        if (i + 1 < end - 1 && pattern.ptr[i] == '-') {
            i++;
            high = (unsigned char)char_next(pattern, &i);
        }
        found = found || ((unsigned char)c >= low && (unsigned char)c <= high);
    }
    return found != negated;
}

/* Whether the element at *at matches c; *at is moved behind it. */
static bool element_takes(struct str pattern, size_t *at, char c)
{
    size_t from = *at;
    size_t end = pattern.ptr[from] == '[' ? set_end(pattern, from) : 0;
    if (end > 0) {
        *at = end;
        return set_has(pattern, from, end, c);
    }
    if (pattern.ptr[from] == '?') {
        (*at)++;
        return true;
    }
    return char_next(pattern, at) == c;
}

/* The last star may take one character more: that is all the going back there is. */
bool glob_part_match(struct str pattern, struct str name)
{
    size_t p = 0;
    size_t n = 0;
    size_t star = SIZE_MAX; /* behind the last one … */
    size_t star_name = 0;   /* … and where it stopped taking */
    while (n < name.len) {
        if (p < pattern.len && pattern.ptr[p] == '*') {
            star = ++p;
            star_name = n;
        } else if (p < pattern.len && element_takes(pattern, &p, name.ptr[n])) {
            n++;
        } else if (star != SIZE_MAX) {
            p = star;
            n = ++star_name;
        } else {
            return false;
        }
    }
    while (p < pattern.len && pattern.ptr[p] == '*') {
        p++;
    }
    return p == pattern.len;
}

/* As in a shell, a name that begins with a dot is only matched by a part that does. */
static bool part_match(struct str pattern, struct str name)
{
    bool hidden = name.len > 0 && name.ptr[0] == '.'
                  && (pattern.len == 0 || pattern.ptr[0] != '.');
    return !hidden && glob_part_match(pattern, name);
}

/* ---- all parts ---- */

static bool is_any_folders(struct str part)
{
    return str_eq(part, STR_LIT("**"));
}

/* `**` may also stand for nothing. */
static places skip_any(const struct parts *parts, places at)
{
    for (size_t i = 0; i < parts->len; i++) {
        if ((at >> i & 1) != 0 && is_any_folders(parts->part[i])) {
            at |= (places)1 << (i + 1);
        }
    }
    return at;
}

/* What is still to be matched once the path is taken in. */
static places take_path(const struct parts *parts, struct str path)
{
    places at = skip_any(parts, 1);
    struct str rest = path;
    struct str name;
    while (at != 0 && path.len > 0 && str_split_next(&rest, '/', &name)) {
        places next = 0;
        for (size_t i = 0; i < parts->len; i++) {
            if ((at >> i & 1) == 0) {
                continue;
            }
            if (is_any_folders(parts->part[i])) {
                next |= name.len > 0 && name.ptr[0] != '.' ? (places)1 << i : 0;
            } else if (part_match(parts->part[i], name)) {
                next |= (places)1 << (i + 1);
            }
        }
        at = skip_any(parts, next);
    }
    return at;
}

bool glob_match(struct str pattern, struct str path)
{
    struct parts parts;
    return path.len > 0 && parts_split(pattern, &parts)
           && (take_path(&parts, path) >> parts.len & 1) != 0;
}

bool glob_reaches(struct str pattern, struct str folder)
{
    struct parts parts;
    return parts_split(pattern, &parts)
           && (take_path(&parts, folder) & (((places)1 << parts.len) - 1)) != 0;
}

static enum err_code part_check(struct str part, struct err *err)
{
    if (part.len == 0) {
        return err_set(err, ERR_INVALID, "it has an empty component");
    }
    if (str_eq_c(part, ".") || str_eq_c(part, "..")) {
        return err_set(err, ERR_INVALID, "it must not contain '%.*s'", STR_ARG(part));
    }
    for (size_t i = 0; i < part.len; i++) {
        if (part.ptr[i] == '\\') {
            i++;
        } else if (part.ptr[i] == '[') {
            i = set_end(part, i);
            if (i == 0) {
                return err_set(err, ERR_INVALID, "a '[' has no ']'");
            }
            i--;
        }
    }
    return ERR_OK;
}

enum err_code glob_check(struct str pattern, struct err *err)
{
    struct parts parts;
    if (pattern.len > 0 && pattern.ptr[0] == '/') {
        return err_set(err, ERR_INVALID, "it must be relative");
    }
    if (!parts_split(pattern, &parts)) {
        return err_set(err, ERR_INVALID, "more than %d components", GLOB_PARTS_MAX);
    }
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < parts.len && code == ERR_OK; i++) {
        code = part_check(parts.part[i], err);
    }
    return code;
}

bool glob_match_any(const char *patterns, const char *path)
{
    struct str rest = str_from(patterns);
    struct str pattern;
    while (str_split_next(&rest, ' ', &pattern)) {
        if (glob_match(pattern, str_from(path))) {
            return true;
        }
    }
    return false;
}
