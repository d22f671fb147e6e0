/* SPDX-License-Identifier: Apache-2.0 */
/* wanted.c – matches printed names against the metric names in the sweep file. Pure. */
#include "agent/metrics/state/wanted.h"

#include "base/ascii.h"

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

bool metric_is_wanted(const struct metric_names *names, const struct metric_pair *pair)
{
    for (size_t w = 0; w < names->wanted.len; w++) {
        struct str wanted = names->wanted.ptr[w].name;
        if (wanted_suffix_len(pair_with_prefix(pair), wanted) >= pair->name.len) {
            return true;
        }
    }
    return false;
}
