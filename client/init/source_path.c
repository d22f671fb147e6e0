/* SPDX-License-Identifier: Apache-2.0 */
/* source_path.c – evaluates literals, f-strings, `+`, `/`, os.path.join(), variables
 * and settings. */
#include "client/init/internal.h"

#include "base/ascii.h"

enum {
    STEPS_MAX = 64 /* variables may refer to each other */
};

struct evaluation {
    struct str source;
    const struct settings *settings;
    struct strbuf out;
    int steps;
};

static void evaluate(struct evaluation *e, struct str expression);

static void add_unknown(struct evaluation *e)
{
    if (!str_ends(strbuf_str(&e->out), STR_LIT("*"))) {
        strbuf_addc(&e->out, '*');
    }
}

/* NOLINTNEXTLINE(misc-no-recursion): bounded by STEPS_MAX */
static void add_string(struct evaluation *e, struct str text)
{
    for (size_t i = 0; i < text.len; i++) {
        if (text.ptr[i] == '{') {
            struct str field = python_inside(text, i);
            evaluate(e, field);
            i += field.len + 1;
        } else if (text.ptr[i] == '%') {
            add_unknown(e);
            while (i < text.len && !ascii_is_letter(text.ptr[i])) {
                i++;
            }
        } else {
            strbuf_addc(&e->out, text.ptr[i]);
        }
    }
}

/* NOLINTNEXTLINE(misc-no-recursion): bounded by STEPS_MAX */
static void add_joined(struct evaluation *e, struct str items, char separator)
{
    struct str item = { 0 };
    for (bool first = true; python_next_item(&items, separator, &item); first = false) {
        if (!first && separator != '+'
            && !str_ends(strbuf_str(&e->out), STR_LIT("/"))) {
            strbuf_addc(&e->out, '/');
        }
        evaluate(e, item);
    }
}

/* `args.log_dir` or `cfg["log_dir"]`. */
static void add_setting(struct evaluation *e, struct str expression)
{
    struct pattern_match match = { .end = 0 };
    bool is_named = find("(?<name>\\w+)(?:[\"']\\])?$", expression, &match);
    for (size_t i = 0; is_named && i < e->settings->list.len; i++) {
        const struct setting *setting = &e->settings->list.ptr[i];
        char *AUTO_FREE identifier = setting_identifier(setting);
        const char *value = text_or(setting->assigned, setting->default_value);
        bool is_text = setting->type == SETTING_ANY || setting->type >= SETTING_TEXT;
        if (str_eq_c(match.groups[0], identifier) && value != NULL && is_text
            && setting->choices_len == 0 && strchr(value, '$') == NULL) {
            strbuf_adds(&e->out, value);
            return;
        }
    }
    add_unknown(e);
}

/* NOLINTNEXTLINE(misc-no-recursion): bounded by STEPS_MAX */
static void evaluate(struct evaluation *e, struct str expression)
{
    struct str head = str_trim(str_sub(expression, 0, python_find(expression, '%')));
    head = str_sub(head, 0, str_find(head, STR_LIT(".format(")));
    struct str callee = str_sub(expression, 0, str_chr(expression, '('));
    if (++e->steps > STEPS_MAX || expression.len == 0) {
        add_unknown(e);
    } else if (python_find(expression, '+') < expression.len) {
        add_joined(e, expression, '+');
    } else if (python_find(expression, '/') < expression.len) {
        add_joined(e, expression, '/');
    } else if (python_string(head).ptr != NULL) {
        add_string(e, python_string(head));
    } else if (callee.len < expression.len) {
        if (finds("^(?:|str|(?:\\w+\\.)*(?:join|Path))$", callee)) {
            add_joined(e, python_inside(expression, callee.len), ',');
        } else {
            add_unknown(e);
        }
    } else {
        struct str assigned = contains_any(expression, "args.|opt.|cfg.")
                                  ? STR_LIT("")
                                  : python_assigned(e->source, expression);
        if (assigned.len > 0) {
            evaluate(e, assigned);
        } else {
            add_setting(e, expression);
        }
    }
}

char *
source_path(struct str source, const struct settings *settings, struct str expression)
{
    struct evaluation e = { .source = source,
                            .settings = settings,
                            .out = STRBUF_INIT(PATH_BYTES_MAX) };
    evaluate(&e, expression);
    while (str_starts(strbuf_str(&e.out), STR_LIT("./"))) {
        strbuf_consume(&e.out, 2);
    }
    return strbuf_take(&e.out);
}
