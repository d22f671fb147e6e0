/* SPDX-License-Identifier: Apache-2.0 */
/* json_view.h – reads JSON in place. A tree takes ten times the memory of its text,
 * which is too much for a body of a hundred megabytes.
 *
 * json_view_check validates the whole text once. All other functions take values from a
 * validated text, and return views into it. */
#ifndef BASE_JSON_VIEW_H
#define BASE_JSON_VIEW_H

#include "base/compiler.h"
#include "base/err.h"
#include "base/str.h"
#include "base/strbuf.h"

enum json_view_kind {
    JSON_VIEW_OBJECT,
    JSON_VIEW_ARRAY,
    JSON_VIEW_STRING,
    JSON_VIEW_NUMBER,
    JSON_VIEW_BOOL,
    JSON_VIEW_NULL,
    JSON_VIEW_NAN,      /* as Python writes them: NaN, … */
    JSON_VIEW_INFINITY, /* … Infinity and -Infinity */
    JSON_VIEW_KIND_NR
};

/* One value, with what Python adds to JSON. Errors say line and column. Refuses depth >
 * JSON_DEPTH_MAX, invalid UTF-8, half a surrogate pair. Of equal keys the last one
 * counts, which is for the caller to see. *value_out: without space around it. */
enum err_code json_view_check(struct str text, struct str *value_out, struct err *err);

enum json_view_kind json_view_kind(struct str value);

/* The length of the object or array that starts at text[0], which must be its opening
 * bracket; 0 if it is not closed. The text need not be valid JSON. */
size_t json_view_collection_len(struct str text);

/* The items of an array, or the members of an object, in their order:
 *     struct json_items items = json_items(value);
 *     while (json_items_next(&items, &key, &item)) … */
struct json_items {
    struct str text;
    size_t at;
    bool keyed;
};
struct json_items json_items(struct str collection);
/* key_out: a string with its quotes; NULL for arrays. */
bool json_items_next(struct json_items *items,
                     struct str *key_out,
                     struct str *value_out);

/* The decoded string. Points into the text, or into `room` if it has escapes. */
struct str json_view_string(struct str value, struct strbuf *room);

/* Appends the value in one line, without space between its parts. NaN becomes null, and
 * infinity what is given for it, with its sign if it is a number. Safe for any text. */
void json_view_copy(struct str value, struct str infinity, struct strbuf *out);

#endif
