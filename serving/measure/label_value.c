/* SPDX-License-Identifier: Apache-2.0 */
/* label_value.c – normalises, interns and sorts labels and predictions. */
#include "serving/measure/internal.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#include "base/printable.h"

/* Characters of a string in a message. */
#define QUOTE_CHARS_MAX 16

void label_value_texts_fini(struct label_value_texts *texts)
{
    map_str_destroy_all(&texts->map, mem_free);
}

static const char *intern(struct label_value_texts *texts, const char *text)
{
    char *copy = map_str_get(&texts->map, str_from(text));
    if (copy == NULL) {
        copy = mem_strdup(text);
        map_str_set(&texts->map, str_from(text), copy);
    }
    return copy;
}

static struct label_value from_integer(int64_t integer)
{
    double number = (double)integer;
    return (struct label_value){ .number = number,
                                 .exact = fabs(number) >= 0x1p53 ? integer : 0 };
}

static struct label_value from_real(double number)
{
    return fabs(number) >= 0x1p53 && fabs(number) < 0x1p63
               ? from_integer((int64_t)number)
               : (struct label_value){ .number = number };
}

/* False: the text is neither a number nor a boolean. */
static bool parse_number(const char *text, struct label_value *out)
{
    int64_t integer = 0;
    double number = 0.0;
    if (num_parse_i64(str_from(text), &integer) == ERR_OK) {
        *out = from_integer(integer);
    } else if (num_parse_f64(str_from(text), &number) == ERR_OK) {
        *out = from_real(number);
    } else if (strcasecmp(text, "true") == 0 || strcasecmp(text, "false") == 0) {
        *out = from_integer(strcasecmp(text, "true") == 0);
    } else {
        return false;
    }
    return true;
}

struct label_value label_value_text(struct label_value_texts *texts, const char *text)
{
    struct label_value value = { .text = NULL };
    bool is_number = !texts->is_verbatim && parse_number(text, &value);
    value.spelling = intern(texts, text);
    value.text = is_number ? NULL : value.spelling;
    return value;
}

struct label_value label_value_verbatim(struct label_value_texts *texts,
                                        struct label_value value)
{
    AUTO_FREE char *digits = value.spelling == NULL ? label_value_print(value) : NULL;
    const char *text = digits != NULL ? intern(texts, digits) : value.spelling;
    return (struct label_value){ .text = text, .spelling = text };
}

bool label_value_read(struct label_value_texts *texts,
                      const json_t *value,
                      struct label_value *out)
{
    if (json_is_string(value)) {
        *out = label_value_text(texts, json_string_value(value));
        return true;
    }
    if (json_is_boolean(value)) {
        *out = (struct label_value){ .number = json_is_true(value) ? 1.0 : 0.0 };
        return true;
    }
    *out = json_is_integer(value) ? from_integer(json_integer_value(value))
                                  : from_real(json_number_value(value));
    return json_is_number(value);
}

static int compare(const void *left, const void *right)
{
    const struct label_value *a = left;
    const struct label_value *b = right;
    if (a->text != NULL && b->text != NULL) {
        return strcmp(a->text, b->text);
    }
    if (a->text != NULL || b->text != NULL) {
        return a->text != NULL ? 1 : -1;
    }
    if (a->number == b->number) {
        return (a->exact > b->exact) - (a->exact < b->exact);
    }
    return (a->number > b->number) - (a->number < b->number);
}

bool label_value_eq(struct label_value a, struct label_value b)
{
    return a.text == b.text
           && (a.text != NULL || (a.number == b.number && a.exact == b.exact));
}

char *label_value_print(struct label_value value)
{
    char number[NUM_TEXT_SIZE];
    num_format_f64(value.number, number);
    if (value.exact != 0) {
        num_format_i64(value.exact, number);
    }
    return mem_strdup(value.text != NULL ? value.text : number);
}

struct label_quote label_value_quote(struct label_value value)
{
    struct label_quote quote = { "" };
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(sizeof quote.text);
    if (value.exact != 0) {
        num_format_i64(value.exact, quote.text);
        return quote;
    }
    if (value.text == NULL) {
        num_format_f64_about(value.number, quote.text);
        return quote;
    }
    struct str head = str_head(str_from(value.text), QUOTE_CHARS_MAX);
    printable_add(head, "", &text);
    IGNORE_ERR(snprintf(quote.text, sizeof quote.text, "'%.64s%s'", strbuf_cstr(&text),
                        value.text[head.len] != '\0' ? "…" : ""),
               "it fits");
    return quote;
}

bool label_value_is_text(struct label_value value)
{
    return value.text != NULL;
}

bool label_value_is_unquoted(struct label_value value)
{
    return value.spelling == NULL;
}

bool label_value_is_fraction(struct label_value value)
{
    return value.text == NULL && value.number != nearbyint(value.number);
}

bool label_value_is_no_probability(struct label_value value)
{
    return value.text != NULL || value.number < 0.0 || value.number > 1.0;
}

size_t
label_value_find(const struct label_value *list, size_t len, label_value_test_fn *test)
{
    size_t i = 0;
    while (i < len && !test(list[i])) {
        i++;
    }
    return i;
}

bool label_value_any(const struct label_value *list,
                     size_t len,
                     label_value_test_fn *test)
{
    return label_value_find(list, len, test) < len;
}

void label_value_set_add(struct label_value_set *set,
                         const struct label_value *list,
                         size_t len)
{
    vec_reserve(&set->list, set->list.len + len);
    for (size_t i = 0; i < len; i++) {
        vec_push(&set->list, list[i]);
    }
}

void label_value_set_sort(struct label_value_set *set)
{
    size_t served = 0;
    if (set->list.len > 0) {
        qsort(set->list.ptr, set->list.len, sizeof *set->list.ptr, compare);
    }
    for (size_t i = 0; i < set->list.len; i++) {
        struct label_value value = set->list.ptr[i];
        struct label_value *last = served > 0 ? &set->list.ptr[served - 1] : NULL;
        if (last == NULL || !label_value_eq(value, *last)) {
            set->list.ptr[served++] = value;
        } else if (last->spelling == NULL) {
            last->spelling = value.spelling;
        } else if (value.spelling != NULL && value.spelling != last->spelling) {
            set->merged[0] = last->spelling;
            set->merged[1] = value.spelling;
        }
    }
    set->list.len = served;
}

size_t label_value_set_find(const struct label_value_set *set, struct label_value value)
{
    const struct label_value *found =
        set->list.len == 0 ? NULL
                           : bsearch(&value, set->list.ptr, set->list.len,
                                     sizeof *set->list.ptr, compare);
    return found != NULL ? (size_t)(found - set->list.ptr) : set->list.len;
}

bool label_value_set_has(const struct label_value_set *set, struct label_value value)
{
    return label_value_set_find(set, value) < set->list.len;
}

/* Replaces *value with the member that equals it, ignoring case. False: there is none.
 */
static bool find_any_case(const struct label_value_set *set, struct label_value *value)
{
    for (size_t i = 0; i < set->list.len; i++) {
        struct label_value member = set->list.ptr[i];
        if (label_value_eq(member, *value)
            || (member.text != NULL && strcasecmp(member.text, value->spelling) == 0)) {
            *value = member;
            return true;
        }
    }
    return false;
}

bool label_value_set_as_binary(const struct label_value_set *set,
                               struct label_value_texts *texts,
                               struct label_value pair_out[2])
{
    static const char *const pairs[][2] = {
        { "0", "1" }, { "-1", "1" }, { "no", "yes" }, { "negative", "positive" }
    };
    for (size_t i = 0; i < ARRAY_LEN(pairs) && set->list.len <= 2; i++) {
        size_t matched = 0;
        for (size_t side = 0; side < 2; side++) {
            pair_out[side] = label_value_text(texts, pairs[i][side]);
            matched += find_any_case(set, &pair_out[side]);
        }
        if (matched == set->list.len) {
            return true;
        }
    }
    return false;
}

void label_value_set_fini(struct label_value_set *set)
{
    vec_fini(&set->list);
}
