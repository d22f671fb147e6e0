/* SPDX-License-Identifier: Apache-2.0 */
/* log_rule.c – rules of `on_log`, applied to a line.
 * Owns which rules have matched in an attempt, and how a line looks in a message. Knows
 * what named groups mean for a tag. Does not know what an action does.
 *
 * A rule acts once in an attempt, on the first line that matches, so that a program
 * that prints the same line without end sets nothing off again, and is cheap. */
#include "metrics/internal.h"

#include "base/limits.h"
#include "base/pattern.h"
#include "core/spec/sweep_spec.h"

struct log_rule_set {
    size_t len;
    struct {
        enum log_action action;
        struct pattern *pattern;
    } rules[];
};

/* The text as people can read it and every message can carry it. */
static char *printable(struct str text, size_t bytes_max)
{
    struct strbuf out = STRBUF_INIT(bytes_max);
    for (size_t at = 0; at < text.len;) {
        struct str rest = str_sub(text, at, text.len);
        size_t len = str_utf8_len(rest);
        bool plain =
            len > 0 && (unsigned char)rest.ptr[0] >= ' ' && rest.ptr[0] != 0x7f;
        size_t needs = plain ? len : 1;
        if (out.len + needs > bytes_max) {
            break;
        }
        strbuf_add(&out, plain ? rest.ptr : " ", needs);
        at += len > 0 ? len : 1;
    }
    return strbuf_take(&out);
}

static void
hit(struct metric_names *names, enum log_action action, char *name, char *text)
{
    vec_push(&names->hits, ((struct log_hit){ action, name, text }));
}

static void tag(struct metric_names *names,
                const struct pattern *pattern,
                const struct pattern_match *match)
{
    for (size_t i = 0; i < pattern_groups_len(pattern); i++) {
        if (match->groups[i].ptr != NULL) {
            hit(names, LOG_TAG, mem_strdup(pattern_group_name(pattern, i)),
                printable(match->groups[i], TAG_VALUE_BYTES_MAX));
        }
    }
}

void scan_log_rules(struct metric_names *names,
                    const struct log_rule_set *set,
                    struct str line)
{
    for (size_t i = 0; i < set->len; i++) {
        uint64_t bit = (uint64_t)1 << i;
        struct pattern_match match;
        if ((names->rules_done & bit) != 0) {
            continue;
        }
        enum err_code code = pattern_match(set->rules[i].pattern, line, 0, &match);
        metric_names_charge(names, pattern_steps(set->rules[i].pattern));
        if (code != ERR_OK) {
            continue;
        }
        names->rules_done |= bit;
        if (set->rules[i].action == LOG_TAG) {
            tag(names, set->rules[i].pattern, &match);
        } else {
            hit(names, set->rules[i].action, NULL,
                printable(str_trim(line), LOG_LINE_SHOWN_MAX));
        }
    }
}

enum err_code log_rule_set_create(const struct log_rule *rules,
                                  size_t len,
                                  struct log_rule_set **set_out,
                                  struct err *err)
{
    ASSERT(len <= LOG_RULES_MAX);
    struct log_rule_set *set = mem_alloc(sizeof *set + len * sizeof set->rules[0]);
    for (size_t i = 0; i < len; i++) {
        set->len = i + 1;
        set->rules[i].action = rules[i].action;
        enum err_code code =
            pattern_create(str_from(rules[i].match), &set->rules[i].pattern, err);
        if (code != ERR_OK) {
            log_rule_set_destroy(set);
            return code;
        }
    }
    *set_out = set;
    return ERR_OK;
}

void log_rule_set_destroy(struct log_rule_set *set)
{
    if (set == NULL) {
        return;
    }
    for (size_t i = 0; i < set->len; i++) {
        pattern_destroy(set->rules[i].pattern);
    }
    mem_free(set);
}
