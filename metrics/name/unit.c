/* SPDX-License-Identifier: Apache-2.0 */
/* unit.c – converts and records the unit after a result, because benchmarks print
 * "800 ms" in one trial and "1.2 s" in the next. Pure. */
#include "metrics/name/name.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

#include "base/ascii.h"
#include "core/metric_name.h"

static struct str first_word(struct str text)
{
    size_t begin = str_at(text, 0) == ' ' ? 1 : 0;
    size_t end = begin;
    while (ascii_starts_name(str_at(text, end))) {
        end++;
    }
    return str_sub(text, begin, end - begin);
}

/* `part` is inside the text. */
static struct str text_after(struct str text, struct str part)
{
    return str_sub(text, (size_t)(part.ptr - text.ptr) + part.len, SIZE_MAX);
}

static size_t prefix_len(struct str word)
{
    size_t len = word.len > 0 && strchr("kKMGT", word.ptr[0]) != nullptr ? 1 : 0;
    return len + (len > 0 && str_at(word, 1) == 'i' ? 1 : 0);
}

/* `word` is a size. */
static double prefix_factor(struct str word)
{
    static const char powers[] = "kmgt";
    size_t len = prefix_len(word);
    return len == 0
               ? 1
               : pow(len == 2 ? 1024 : 1000,
                     (double)(strchr(powers, ascii_lower(word.ptr[0])) - powers + 1));
}

static bool is_size(struct str word)
{
    static const char *const bases[] = { "b", "bps", "bit", "bits", "byte", "bytes" };
    size_t prefix = prefix_len(word);
    bool found = false;
    for (size_t i = 0; i < ARRAY_LEN(bases); i++) {
        found |= str_eq_nocase_c(str_sub(word, prefix, SIZE_MAX), bases[i]);
    }
    return found;
}

/* Programs choose only these units by the value. Other words may be any comment. */
void unit_note(struct metric_names *names,
               const struct metric_pair *pair,
               struct str after)
{
    struct str unit = first_word(after);
    if (unit.len == 0) {
        return;
    }
    struct str rest = text_after(after, unit);
    bool is_rate = str_at(rest, 0) == '/' && time_unit(str_sub(rest, 1, SIZE_MAX)) == 1;
    if (is_rate) {
        rest = text_after(rest, first_word(str_sub(rest, 1, SIZE_MAX)));
    }
    bool is_name = str_at(rest, 0) == '=' || str_at(rest, 0) == ':';
    bool is_unit = !is_name && (is_rate || time_unit(after) > 0 || is_size(unit));
    const struct wanted_name *found = is_unit ? wanted_find(names, pair) : NULL;
    if (found != NULL) {
        struct wanted_name *wanted = &names->wanted.ptr[found - names->wanted.ptr];
        unit = str_starts(unit, STR_LIT("byte")) || str_starts(unit, STR_LIT("Byte"))
                   ? STR_LIT("B")
                   : unit;
        /* "1 bit" and "2 bits" have the same unit, unlike "m" and "ms". */
        bool is_plural = unit.len > 3 && str_ends(unit, STR_LIT("s"))
                         && !str_ends(unit, STR_LIT("bps"));
        unit.len -= is_plural ? 1 : 0;
        (void)snprintf(wanted->unit, sizeof wanted->unit, "%.*s%s",
                       STR_ARG(str_head(unit, sizeof wanted->unit - sizeof "/s")),
                       is_rate ? "/s" : "");
        names->learning = false;
    }
}

/* Returns the text from the unit without its prefix on. Bits stay bits. */
static struct str convert_size(const struct metric_names *names,
                               struct metric_pair *pair,
                               struct str after)
{
    struct str unit = first_word(after);
    char next = unit.len > 0 ? str_at(text_after(after, unit), 0) : '=';
    const struct wanted_name *wanted = next != '=' && next != ':' && is_size(unit)
                                           ? wanted_find(names, pair)
                                           : nullptr;
    if (wanted == nullptr || (wanted->use & USE_BYTES) == 0) {
        return after;
    }
    pair->value *= prefix_factor(unit);
    return text_after(after, str_head(unit, prefix_len(unit)));
}

void units_read(struct line_scan *scan)
{
    struct metric_names *names = scan->names;
    for (size_t i = 0; i < names->pairs.len; i++) {
        struct metric_pair *pair = &names->pairs.ptr[i];
        struct str after = pair_text_after(scan, pair);
        double seconds = str_eq_c(first_word(after), "m") ? 0 : time_unit(after);
        const struct wanted_name *wanted =
            seconds > 0 ? wanted_find(names, pair) : NULL;
        if (wanted != NULL && (wanted->use & USE_SECONDS) != 0) {
            /* Dividing gives the closest number to 0.8 for 800 ms. */
            pair->value =
                seconds > 1 ? pair->value * seconds : pair->value / round(1 / seconds);
            after = STR_LIT("s");
        }
        unit_note(names, pair, convert_size(names, pair, after));
    }
}

void units_tag(struct metric_names *names)
{
    for (size_t i = 0; i < names->wanted.len; i++) {
        const struct wanted_name *wanted = &names->wanted.ptr[i];
        if (wanted->unit[0] != '\0') {
            struct log_hit hit = { .action = LOG_TAG,
                                   .name = mem_printf(TAG_UNIT "%.*s",
                                                      STR_ARG(wanted->name)),
                                   .text = mem_strdup(wanted->unit) };
            vec_push(&names->hits, hit);
        }
    }
}
