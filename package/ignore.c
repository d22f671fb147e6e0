/* SPDX-License-Identifier: Apache-2.0 */
/* ignore.c – patterns of `.winnowignore`.
 * Owns: the parsed lines. Knows: how patterns are written and matched. Does not know:
 * files; it is asked about each path.
 *
 * A double star is the one wildcard that may stand for many segments. Going back to the
 * last one seen is then enough, so matching takes at most pattern times path, whatever
 * somebody writes. */
#include "package/ignore.h"

#include "base/glob.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/text.h"
#include "base/vec.h"

#include <string.h>

/* Left out at any depth, whatever the file says: history, our own home, compiled
 * Python. */
static const char *const always[] = { ".git", ".winnow", "__pycache__" };

struct rule {
    struct str pattern; /* without '!', and without '/' at either end; in `text` */
    bool back;          /* '!': takes back */
    bool folders;       /* '/' at the end */
    bool rooted; /* a '/' elsewhere: the whole path, else only the last segment */
};

struct ignore {
    char *text;
    VEC(struct rule) rules;
};

/* ---- whole paths ---- */

static bool path_matches(struct str pattern, struct str path)
{
    struct str star_pattern = { 0 }; /* behind the last double star, ptr NULL: none */
    struct str star_path = { 0 };
    struct str segment = { 0 };
    struct str name = { 0 };
    while (path.ptr != NULL) {
        struct str rest = pattern;
        bool more = rest.ptr != NULL && str_split_next(&rest, '/', &segment);
        if (more && str_eq_c(segment, "**")) {
            if (rest.ptr == NULL) {
                return true;
            }
            pattern = rest;
            star_pattern = rest;
            star_path = path;
            continue;
        }
        IGNORE_ERR(!str_split_next(&path, '/', &name), "there is one");
        if (more && glob_part_match(segment, name)) {
            pattern = rest;
            continue;
        }
        if (star_pattern.ptr == NULL) {
            return false;
        }
        IGNORE_ERR(!str_split_next(&star_path, '/', &name), "it takes one more");
        pattern = star_pattern;
        path = star_path;
    }
    return pattern.ptr == NULL;
}

static struct str last_segment(struct str path)
{
    struct str rest = path;
    struct str name = path;
    while (str_split_next(&rest, '/', &name)) {
    }
    return name;
}

enum ignore_verdict
ignore_verdict(const struct ignore *ignore, const char *path, bool is_folder)
{
    struct str whole = str_from(path);
    struct str name = last_segment(whole);
    for (size_t i = ignore == NULL ? 0 : ignore->rules.len; i > 0; i--) {
        const struct rule *rule = &ignore->rules.ptr[i - 1];
        if ((is_folder || !rule->folders)
            && (rule->rooted ? path_matches(rule->pattern, whole)
                             : glob_part_match(rule->pattern, name))) {
            return rule->back ? IGNORE_INCLUDED : IGNORE_EXCLUDED;
        }
    }
    return IGNORE_UNNAMED;
}

bool ignore_is_job_output(const char *path)
{
    const char *name = text_base_name(path);
    /* PBS and LSF: NAME.o123 and NAME.e123, followed by the index in a job array. */
    for (const char *dot = strchr(name, '.'); dot != NULL; dot = strchr(dot + 1, '.')) {
        if ((dot[1] == 'o' || dot[1] == 'e') && dot[2] >= '1' && dot[2] <= '9'
            && dot[2 + strspn(dot + 2, "0123456789.-")] == '\0') {
            return true;
        }
    }
    return glob_part_match(STR_LIT("slurm-[0-9]*.out"), str_from(name))
           || glob_part_match(STR_LIT("[0-9]*.*.OU"), str_from(name))
           || glob_part_match(STR_LIT("[0-9]*.*.ER"), str_from(name));
}

bool ignore_matches(const struct ignore *ignore, const char *path, bool is_folder)
{
    if (str_is_one_of(last_segment(str_from(path)), always, ARRAY_LEN(always))) {
        return true;
    }
    enum ignore_verdict verdict = ignore_verdict(ignore, path, is_folder);
    return verdict == IGNORE_UNNAMED ? !is_folder && ignore_is_job_output(path)
                                     : verdict == IGNORE_EXCLUDED;
}

/* ---- reading ---- */

/* Moves *at behind the set that begins there; the problem, or NULL. */
static const char *check_set(struct str pattern, size_t *at)
{
    size_t i = *at + 1;
    if (i < pattern.len && (pattern.ptr[i] == '!' || pattern.ptr[i] == '^')) {
        i++;
    }
    for (size_t first = i; i < pattern.len; i++) {
        if (pattern.ptr[i] == ']' && i > first) {
            *at = i + 1;
            return NULL;
        }
        if (pattern.ptr[i] == '[' && i + 1 < pattern.len && pattern.ptr[i + 1] == ':') {
            return "character classes such as [:alpha:] are not supported";
        }
        if (pattern.ptr[i] == '/') {
            break;
        }
        i += pattern.ptr[i] == '\\' ? 1 : 0;
    }
    return "'[' without ']'; write '\\[' for a literal bracket";
}

static const char *check_pattern(struct str pattern)
{
    for (size_t i = 0; i < pattern.len;) {
        if (pattern.ptr[i] == '[') {
            const char *problem = check_set(pattern, &i);
            if (problem != NULL) {
                return problem;
            }
        } else if (pattern.ptr[i] == '\\') {
            if (i + 1 == pattern.len) {
                return "'\\' at the end of the line";
            }
            i += 2;
        } else {
            i++;
        }
    }
    return NULL;
}

/* Spaces at the end do not count, unless '\' stands before the last of them. */
static struct str trim_end(struct str line)
{
    while (line.len > 0 && strchr(" \t\r", line.ptr[line.len - 1]) != NULL) {
        if (line.len > 1 && line.ptr[line.len - 2] == '\\') {
            break;
        }
        line.len--;
    }
    return line;
}

static struct rule parse_rule(struct str line)
{
    struct rule rule = { .pattern = line };
    if (line.ptr[0] == '!') {
        rule.back = true;
        rule.pattern = str_sub(line, 1, line.len);
    }
    while (str_ends(rule.pattern, STR_LIT("/"))) {
        rule.folders = true;
        rule.pattern.len--;
    }
    rule.rooted = str_chr(rule.pattern, '/') < rule.pattern.len;
    if (str_starts(rule.pattern, STR_LIT("/"))) {
        rule.pattern = str_sub(rule.pattern, 1, rule.pattern.len);
    }
    return rule;
}

static enum err_code add_line(struct ignore *ignore, struct str line, struct err *err)
{
    line = trim_end(line);
    if (line.len == 0 || line.ptr[0] == '#') {
        return ERR_OK;
    }
    struct rule rule = parse_rule(line);
    const char *problem = check_pattern(rule.pattern);
    if (problem != NULL) {
        return err_set(err, ERR_INVALID, "%s", problem);
    }
    if (ignore->rules.len == IGNORE_PATTERNS_MAX) {
        return err_set(err, ERR_TOOBIG, "more than %d patterns", IGNORE_PATTERNS_MAX);
    }
    if (rule.pattern.len > 0) {
        vec_push(&ignore->rules, rule);
    }
    return ERR_OK;
}

enum err_code ignore_parse(struct str text, struct ignore **ignore_out, struct err *err)
{
    struct ignore *ignore = mem_alloc(sizeof *ignore);
    ignore->text = mem_strndup(text.ptr, text.len);
    struct str rest = str_from_n(ignore->text, text.len);
    struct str line;
    for (int number = 1; str_split_next(&rest, '\n', &line); number++) {
        struct err problem = { 0 };
        if (add_line(ignore, line, &problem) != ERR_OK) {
            ignore_destroy(ignore);
            return err_set(err, problem.code, "line %d: %s", number, problem.msg);
        }
    }
    *ignore_out = ignore;
    return ERR_OK;
}

void ignore_destroy(struct ignore *ignore)
{
    if (ignore == NULL) {
        return;
    }
    mem_free(ignore->text);
    vec_fini(&ignore->rules);
    mem_free(ignore);
}
