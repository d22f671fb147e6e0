/* SPDX-License-Identifier: Apache-2.0 */
/* wanted.c – matches printed names against the metric names in the sweep file. Pure. */
#include "metrics/state/state.h"

/* Separators between the words of a name; they are interchangeable. */
static bool is_separator(char c)
{
    return ascii_is_blank(c) || c == '_' || c == '-' || c == '.' || c == '/'
           || c == ':';
}

struct str pair_with_prefix(const struct metric_pair *pair)
{
    return pair->before.len > 0
               ? str_from_n(pair->before.ptr, pair->before.len + pair->name.len)
               : pair->name;
}

size_t wanted_suffix_len(struct str text, struct str name)
{
    size_t at = text.len;
    size_t left = name.len;
    while (left > 0) {
        if (at == 0) {
            return 0;
        }
        char is = text.ptr[at - 1];
        char wanted = name.ptr[left - 1];
        if (!is_separator(wanted)) {
            if (ascii_lower(is) != ascii_lower(wanted)) {
                return 0;
            }
            at--;
            left--;
            continue;
        }
        if (!is_separator(is)) {
            return 0;
        }
        while (left > 0 && is_separator(name.ptr[left - 1])) {
            left--;
        }
        while (at > 0 && is_separator(text.ptr[at - 1])) {
            at--;
        }
    }
    return at == 0 || !metric_is_name_char(text.ptr[at - 1]) ? text.len - at : 0;
}

struct str wanted_spelling(const struct metric_names *names, struct str name)
{
    for (size_t w = 0; w < names->wanted.len; w++) {
        struct str wanted = names->wanted.ptr[w].name;
        if (wanted_suffix_len(name, wanted) == name.len) {
            return wanted;
        }
    }
    return name;
}

void wanted_find_base(struct wanted_name *wanted)
{
    struct str name = wanted->name;
    size_t label = str_find(name, STR_LIT(" ["));
    wanted->has_label = label < name.len && name.ptr[name.len - 1] == ']';
    name.len = wanted->has_label ? label : name.len;
    wanted->phase = name_phase(name);
    size_t first = 0;
    while (first < name.len && !is_separator(name.ptr[first])) {
        first++;
    }
    size_t rest = first;
    while (rest < name.len && is_separator(name.ptr[rest])) {
        rest++;
    }
    if (rest < name.len && name_phase(str_sub(name, 0, first)) != DATA_PHASE_NONE) {
        wanted->base = str_sub(name, rest, name.len);
    } else if (wanted->has_label) {
        wanted->base = name;
    }
}

bool wanted_has_base(const struct wanted_name *wanted, const struct metric_pair *pair)
{
    if (wanted->has_label) {
        return str_find(wanted->name, pair->name) < wanted->name.len;
    }
    return wanted->base.len > 0
           && wanted_suffix_len(pair_with_prefix(pair), wanted->base) >= pair->name.len;
}

const struct wanted_name *wanted_find(const struct metric_names *names,
                                      const struct metric_pair *pair)
{
    for (size_t w = 0; w < names->wanted.len; w++) {
        const struct wanted_name *wanted = &names->wanted.ptr[w];
        if (wanted_suffix_len(pair_with_prefix(pair), wanted->name) >= pair->name.len
            || wanted_has_base(wanted, pair)) {
            return wanted;
        }
    }
    return NULL;
}

bool metric_is_wanted(const struct metric_names *names, const struct metric_pair *pair)
{
    return wanted_find(names, pair) != NULL;
}
