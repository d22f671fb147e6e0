/* SPDX-License-Identifier: Apache-2.0 */
/* ignore.c – patterns of `.winnowignore`.
 * Owns: the parsed lines. Knows: how patterns are written and matched. Does not know:
 * files; it is asked about each path. */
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
            && (rule->rooted ? glob_match_git(rule->pattern, whole)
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
    size_t end = glob_set_end(pattern, *at);
    struct str set = str_sub(pattern, *at + 1, end > 0 ? end - *at - 1 : pattern.len);
    *at = end;
    return str_contains(set, "[:")
               ? "character classes such as [:alpha:] are not supported"
           : end == 0 || str_contains(set, "/")
               ? "'[' without ']'; write '\\[' for a literal bracket"
               : nullptr;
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
        struct err problem = {};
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
