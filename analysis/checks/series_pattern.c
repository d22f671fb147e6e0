/* SPDX-License-Identifier: Apache-2.0 */
/* series_pattern.c – builds a pattern from the text around the last value of a series.
 */
#include "analysis/checks/series_pattern.h"

#include "base/ascii.h"
#include "base/base.h"
#include "base/minmax.h"

/* With NaN, so that a diverged trial does not keep its last finite value. */
#define NUMBER "[-+]?(?:\\d*\\.?\\d+(?:[eE][-+]?\\d+)?|(?i:nan|inf)\\b)"
#define STEP   "(?<step>\\d+)"

/* ---- literal text ---- */

/* Terminals and YAML do not keep these, and a backquote would end the quoted advice. */
static bool needs_escape(uint32_t code)
{
    return code < ' ' || code == '`' || (code >= 0x7F && code <= 0xA0)
           || (code >= 0x2000 && code <= 0x206F) || code == 0xFEFF || code >= 0xFFFD;
}

/* Returns the bytes that it took. */
static size_t add_character(struct str text, struct strbuf *out)
{
    struct str one = str_sub(text, 0, str_utf8_len(text));
    if (one.len == 0) {
        strbuf_addc(out, '.');
        return 1;
    }
    if (needs_escape(str_code_point(one))) {
        strbuf_addf(out, "\\x{%X}", (unsigned)str_code_point(one));
    } else {
        strbuf_adds(out, strchr("\\^$.[]|()?*+{}", one.ptr[0]) != NULL ? "\\" : "");
        strbuf_add_str(out, one);
    }
    return one.len;
}

struct writer {
    struct str line;
    const char *step; /* where the step is in the line; NULL: it is not captured */
    struct strbuf *out;
};

/* Appends a part of the line. Spaces and steps may vary; with `any_number` all numbers
 * may.
 */
static void add_text(const struct writer *w, struct str part, bool any_number)
{
    size_t at = (size_t)(part.ptr - w->line.ptr);
    size_t end = at + part.len;
    while (at < end) {
        struct str counter;
        struct str rest = str_sub(w->line, at, end - at);
        size_t number = ascii_is_digit(rest.ptr[0]) ? words_number_len(rest) : 0;
        if (ascii_is_blank(rest.ptr[0])) {
            strbuf_adds(w->out,
                        at > 0 && ascii_is_blank(w->line.ptr[at - 1]) ? "" : "\\s*");
            at++;
        } else if (number > 0
                   && (any_number || series_is_step(w->line, at, &counter))) {
            strbuf_adds(w->out, rest.ptr == w->step
                                    ? STEP
                                    : "(?:[-+]?(?i:nan|inf)|[-+.\\deE]+)");
            at += number;
        } else {
            at += add_character(rest, w->out);
        }
    }
}

/* ---- steps ---- */

/* The first integer on the line that this word counts; empty: there is none. */
static struct str find_step(struct str line, struct str counter)
{
    for (size_t at = 0; at < line.len; at++) {
        struct str word;
        if (series_is_step(line, at, &word) && str_eq(word, counter)) {
            return str_sub(line, at, words_number_len(str_sub(line, at, line.len)));
        }
    }
    return STR_LIT("");
}

static struct str first_cell_number(struct str line)
{
    size_t at = 0;
    while (at < line.len && !ascii_is_digit(line.ptr[at])) {
        at++;
    }
    return str_sub(line, at, words_number_len(str_sub(line, at, line.len)));
}

/* An empty `counter` stands for the first column of a table. */
static bool steps_increase(const series_values *values, struct str counter)
{
    int64_t previous = -1;
    for (size_t i = 0; i < values->len; i++) {
        struct str line = values->ptr[i].line;
        int64_t step = 0;
        if (num_parse_i64(counter.len > 0 ? find_step(line, counter)
                                          : first_cell_number(line),
                          &step)
                != ERR_OK
            || step <= previous) {
            return false;
        }
        previous = step;
    }
    return true;
}

struct step {
    struct str number; /* empty: the series has no usable step */
    struct str whole;  /* with its counter */
};

static struct step choose_step(const series_values *values, struct str line)
{
    for (size_t at = 0; at < line.len; at++) {
        struct str counter;
        if (series_is_step(line, at, &counter) && steps_increase(values, counter)) {
            struct str number = find_step(line, counter);
            const char *begin = MIN_OF(counter.ptr, number.ptr);
            const char *end = counter.ptr < number.ptr ? number.ptr + number.len
                                                       : counter.ptr + counter.len;
            return (struct step){ number, str_from_n(begin, (size_t)(end - begin)) };
        }
    }
    return (struct step){ .number = { NULL, 0 } };
}

/* ---- a name and a number ---- */

static void add_word_start(const struct writer *w, struct str part)
{
    strbuf_adds(w->out, ascii_is_word(part.ptr[0]) ? "\\b" : "");
    add_text(w, part, false);
}

/* What precedes the name: the step and the phase, in the order of the line. */
static void add_lead(const struct writer *w, struct str step, struct str context)
{
    bool step_first = step.len > 0 && (context.len == 0 || step.ptr < context.ptr);
    const struct str parts[] = { step_first ? step : context,
                                 step_first ? context : step };
    for (size_t i = 0; i < ARRAY_LEN(parts); i++) {
        if (parts[i].len > 0) {
            add_word_start(w, parts[i]);
            strbuf_adds(w->out,
                        ascii_is_word(parts[i].ptr[parts[i].len - 1]) ? "\\b" : "");
            strbuf_adds(w->out, ".*?");
        }
    }
}

static void add_labelled(const series_values *values,
                         const char *group,
                         enum pattern_scope scope,
                         struct strbuf *out)
{
    const struct series_value *value = &values->ptr[values->len - 1];
    struct step step = choose_step(values, value->line);
    const struct writer w = { value->line, step.number.ptr, out };
    bool qualified = scope == SCOPE_QUALIFIER && value->before.len > 0;
    const char *begin = qualified ? value->before.ptr : value->label.ptr;
    bool step_leads = step.number.len > 0 && step.whole.ptr < begin;
    if (scope == SCOPE_LINE) {
        strbuf_addc(out, '^');
        add_text(&w, str_from_n(w.line.ptr, (size_t)(begin - w.line.ptr)), true);
    } else {
        add_lead(&w, step_leads ? step.whole : STR_LIT(""), value->context);
        strbuf_adds(out,
                    scope == SCOPE_QUALIFIER && !qualified ? "(?<![A-Za-z] )" : "");
        strbuf_adds(out, "(?<![\\w/-])");
    }
    struct str name = str_trim(str_from_n(begin, (size_t)(value->number.ptr - begin)));
    add_text(&w, name, false);
    strbuf_addf(out, "\\s*(?<%s>" NUMBER ")", group);
    if (step.number.len > 0 && step.whole.ptr > value->number.ptr) {
        strbuf_adds(out, ".*?");
        add_word_start(&w, step.whole);
    }
}

/* ---- a row of a table ---- */

static void
add_cells(size_t count, const char *separator, const char *cell, struct strbuf *out)
{
    if (count > 0) {
        strbuf_addf(out, "(?:%s%s){%zu}", separator, cell, count);
    }
}

static void add_row(const series_values *values, const char *group, struct strbuf *out)
{
    static const struct {
        const char *border, *separator, *cell;
    } layouts[] = {
        [CELLS_BY_BAR] = { "[\\s|│┃]*", "\\s*[|│┃]\\s*", "[^|│┃]*?" },
        [CELLS_BY_COMMA] = { "\\s*", "\\s*,\\s*", "[^,]*?" },
        [CELLS_BY_GAP] = { "\\s*", "\\s+", "\\S+" },
        [CELLS_BY_SPACE] = { "\\s*", "\\s+", "\\S+" },
    };
    const struct series_value *value = &values->ptr[values->len - 1];
    const struct writer w = { value->line, NULL, out };
    const char *border = layouts[value->separator].border;
    const char *separator = layouts[value->separator].separator;
    const char *cell = layouts[value->separator].cell;
    strbuf_addf(out, "^%s", border);
    if (value->row_name.len > 0) {
        add_text(&w, value->row_name, false);
    } else if (value->first_is_step && steps_increase(values, STR_LIT(""))) {
        strbuf_adds(out, STEP "(?:/\\d+)?");
    } else if (value->column > 0) {
        strbuf_addf(out, "(?=[-+.\\d])%s", cell);
    }
    if (value->column > 0) {
        add_cells(value->column - 1, separator, cell, out);
        strbuf_adds(out, separator);
    }
    strbuf_addf(out, "(?<%s>" NUMBER ")[%%a-z]*", group);
    add_cells(value->columns - value->column - 1, separator, cell, out);
    strbuf_addf(out, "%s%s$",
                str_contains(value->line, "%|") ? "(?::?\\s+\\d+%\\|.*)?" : "", border);
}

void series_pattern(const series_values *values,
                    const char *group,
                    enum pattern_scope scope,
                    struct strbuf *out)
{
    if (values->ptr[0].label.len > 0) {
        add_labelled(values, group, scope, out);
    } else {
        add_row(values, group, out);
    }
}
