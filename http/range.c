/* SPDX-License-Identifier: Apache-2.0 */
/* range.c – evaluates a single byte range and its preconditions (RFC 9110). */
#include "http/range.h"

/* One of a list of tags, or "*". A tag behind W/ is as good for this. */
static bool has_tag(const char *list, const char *tag)
{
    struct str rest = str_from(list);
    struct str one;
    while (str_split_next(&rest, ',', &one)) {
        one = str_trim(one);
        one = str_starts(one, STR_LIT("W/")) ? str_sub(one, 2, one.len) : one;
        if (str_eq_c(one, tag) || str_eq_c(one, "*")) {
            return true;
        }
    }
    return false;
}

/* "FROM-TO", "FROM-" or "-LAST" within len bytes. False: it is none of these. */
static bool read_range(struct str text, uint64_t len, struct part *out)
{
    size_t dash = str_chr(text, '-');
    struct str left = str_sub(text, 0, dash);
    struct str right = str_sub(text, dash + 1, text.len);
    uint64_t from = 0;
    uint64_t to = UINT64_MAX;
    if (dash == text.len || (left.len == 0 && right.len == 0)
        || (left.len > 0 && num_parse_u64(left, &from) != ERR_OK)
        || (right.len > 0 && num_parse_u64(right, &to) != ERR_OK) || from > to) {
        return false;
    }
    if (left.len == 0) {
        from = to < len ? len - to : 0;
        from = to == 0 ? len : from;
        to = UINT64_MAX;
    }
    if (from >= len) {
        *out = (struct part){ .status = 416 };
        return true;
    }
    to = to < len ? to : len - 1;
    *out = (struct part){ .status = 206, .offset = from, .len = to - from + 1 };
    return true;
}

struct part
range_select(const struct range_headers *head, const char *tag, uint64_t len)
{
    static const char unit[] = "bytes=";
    struct part part = { .status = 200, .len = len };
    struct str range = str_from(head->range);
    if (head->if_none_match != NULL && has_tag(head->if_none_match, tag)) {
        return (struct part){ .status = 304 };
    }
    /* Another file than the one that was begun: all of it. */
    bool other = head->if_range != NULL && strcmp(head->if_range, tag) != 0;
    if (!other && str_starts(range, str_from(unit))) {
        struct part wanted;
        range = str_sub(range, strlen(unit), range.len);
        part = read_range(range, len, &wanted) ? wanted : part;
    }
    return part;
}
