/* SPDX-License-Identifier: Apache-2.0 */
/* entry.c – the limits of names and values, their validation and their repair. */
#include "core/entry.h"

const struct entry_limit entry_limits[ENTRY_KIND_NR] = {
    [ENTRY_METRIC] = { METRIC_NAME_CHARS_MAX, 0, false },
    [ENTRY_PARAM] = { METRIC_NAME_CHARS_MAX, PARAM_VALUE_CHARS_MAX, false },
    [ENTRY_TAG] = { METRIC_NAME_CHARS_MAX, TAG_VALUE_CHARS_MAX, false },
    [ENTRY_FILE] = { ARTIFACT_PATH_BYTES_MAX, 0, true },
};

/* Bytes of the character at the text's beginning that a name may hold; 0: none. The
 * control characters are C0, DEL and, in two bytes, C1. */
static size_t name_char(struct str text)
{
    size_t len = str_utf8_len(text);
    unsigned char first = len > 0 ? (unsigned char)text.ptr[0] : 0;
    bool control = first < 0x20 || first == 0x7F
                   || (first == 0xC2 && (unsigned char)text.ptr[1] < 0xA0);
    return control ? 0 : len;
}

static bool has_name_chars(struct str name)
{
    size_t at = 0;
    size_t len = 1;
    while (at < name.len && len > 0) {
        len = name_char(str_sub(name, at, name.len));
        at += len;
    }
    return len > 0;
}

const char *entry_name_fault(enum entry_kind kind, struct str name)
{
    const struct entry_limit *limit = &entry_limits[kind];
    if (name.len == 0) {
        return "is empty";
    }
    if ((limit->in_bytes ? name.len : str_chars(name)) > limit->name_max) {
        return "has a name that is too long";
    }
    if (!str_is_utf8(name)) {
        return "has a name that is not UTF-8";
    }
    if (!has_name_chars(name)) {
        return "has a control character in its name";
    }
    return kind != ENTRY_FILE || str_is_inner_path(name)
               ? NULL
               : "has a name that leads elsewhere";
}

/* Messages carry no NUL. */
static bool is_text(struct str value)
{
    return str_is_utf8(value) && str_chr(value, '\0') == value.len;
}

const char *entry_value_fault(enum entry_kind kind, struct str value)
{
    ASSERT(entry_limits[kind].value_max > 0);
    if (str_chars(value) > entry_limits[kind].value_max) {
        return "has a value that is too long";
    }
    return is_text(value) ? NULL : "has a value that is not UTF-8";
}

/* Truncates to `max` characters. Call it after repairing, which may turn invalid bytes
 * into characters. */
static char *cut(char *text, size_t max)
{
    text[str_head(str_from(text), max).len] = '\0';
    return text;
}

char *entry_name_mend(enum entry_kind kind, struct str name)
{
    ASSERT(kind != ENTRY_FILE);
    char *text = name.len > 0 ? mem_strndup(name.ptr, name.len) : mem_strdup("_");
    for (size_t at = 0; at < name.len;) {
        size_t len = name_char(str_sub(name, at, name.len));
        if (len == 0) {
            text[at] = '_';
        }
        at += len > 0 ? len : 1;
    }
    return cut(text, entry_limits[kind].name_max);
}

char *entry_value_mend(enum entry_kind kind, struct str value)
{
    ASSERT(entry_limits[kind].value_max > 0);
    char *text = mem_strndup(value.ptr, value.len);
    for (size_t at = 0; at < value.len;) {
        size_t len = str_utf8_len(str_sub(value, at, value.len));
        bool good = len > 0 && text[at] != '\0';
        if (!good) {
            text[at] = '?';
        }
        at += good ? len : 1;
    }
    return cut(text, entry_limits[kind].value_max);
}
