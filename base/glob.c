/* SPDX-License-Identifier: Apache-2.0 */
/* glob.c – patterns for paths.
 * Owns nothing. Knows characters within a part and `**` between parts. Does not know
 * files.
 *
 * Going back to the last `**` is enough, so a match compares at most each part with
 * each name, whatever the pattern is. */
#include "base/glob.h"

#include <fnmatch.h>
#include <limits.h>
#include <string.h>

/* ---- one part ---- */

size_t glob_set_end(struct str pattern, size_t at)
{
    size_t i = at + 1;
    i += i < pattern.len && (pattern.ptr[i] == '!' || pattern.ptr[i] == '^') ? 1 : 0;
    i += i < pattern.len && pattern.ptr[i] == ']' ? 1 : 0; /* a bracket as a member */
    while (i < pattern.len && pattern.ptr[i] != ']') {
        i += pattern.ptr[i] == '\\' ? 2 : 1;
    }
    return i < pattern.len ? i + 1 : 0;
}

static bool terminate(struct str text, char copy[PATH_MAX])
{
    if (text.len >= PATH_MAX) {
        return false;
    }
    memcpy(copy, text.len > 0 ? text.ptr : "", text.len);
    copy[text.len] = '\0';
    return true;
}

/* The program stays in the C locale, so fnmatch compares bytes, as git does. */
bool glob_part_match(struct str pattern, struct str name)
{
    char pattern_text[PATH_MAX];
    char name_text[PATH_MAX];
    return terminate(pattern, pattern_text) && terminate(name, name_text)
           && fnmatch(pattern_text, name_text, 0) == 0;
}

/* ---- all parts ---- */

enum walk {
    WALK_SHELL,
    WALK_SHELL_BELOW, /* the path is a folder, and the match is something in it */
    WALK_GIT
};

static bool is_hidden(struct str name, enum walk kind)
{
    return kind != WALK_GIT && str_starts(name, STR_LIT("."));
}

/* A view without a pointer has no parts left. */
static bool walk(struct str pattern, struct str path, enum walk kind)
{
    bool has_star = false;
    struct str star_pattern = {}; /* behind the last `**` … */
    struct str star_path = {};    /* … and what that has taken */
    struct str part = {};
    struct str name = {};
    for (;;) {
        bool has_part = str_split_next(&pattern, '/', &part);
        if (has_part && str_eq_c(part, "**")) {
            if (kind == WALK_GIT && pattern.ptr == nullptr) {
                return path.ptr != nullptr;
            }
            if (kind == WALK_SHELL_BELOW && path.ptr == nullptr) {
                return true;
            }
            has_star = true;
            star_pattern = pattern;
            star_path = path;
            continue;
        }
        bool has_name = str_split_next(&path, '/', &name);
        if (!has_name && has_part == (kind == WALK_SHELL_BELOW)) {
            return true;
        }
        if (has_name && has_part && (!is_hidden(name, kind) || is_hidden(part, kind))
            && glob_part_match(part, name)) {
            continue;
        }
        if (!has_star || !str_split_next(&star_path, '/', &name) || name.len == 0
            || is_hidden(name, kind)) {
            return false;
        }
        if (kind == WALK_SHELL_BELOW && star_path.ptr == nullptr) {
            return true;
        }
        pattern = star_pattern;
        path = star_path;
    }
}

bool glob_match(struct str pattern, struct str path)
{
    return path.len > 0 && walk(pattern, path, WALK_SHELL);
}

bool glob_match_git(struct str pattern, struct str path)
{
    return walk(pattern, path, WALK_GIT);
}

bool glob_reaches(struct str pattern, struct str folder)
{
    return walk(pattern, folder.len > 0 ? folder : (struct str){}, WALK_SHELL_BELOW);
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
            i = glob_set_end(part, i);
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
    if (pattern.len > 0 && pattern.ptr[0] == '/') {
        return err_set(err, ERR_INVALID, "it must be relative");
    }
    enum err_code code = ERR_OK;
    struct str part;
    for (int i = 0; code == ERR_OK && str_split_next(&pattern, '/', &part); i++) {
        code = i < GLOB_PARTS_MAX ? part_check(part, err)
                                  : err_set(err, ERR_INVALID, "more than %d components",
                                            GLOB_PARTS_MAX);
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
