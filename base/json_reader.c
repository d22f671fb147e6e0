/* SPDX-License-Identifier: Apache-2.0 */
/* json_reader.c – typed access to an object's fields, with a record of the keys that
 * were read. */
#include "base/json_reader.h"

#include <stdarg.h>

#include "base/base.h"

struct json_reader json_reader(const json_t *object, struct err *err)
{
    struct json_reader r = { .object = object, .err = err };
    if (!json_is_object(object)) {
        r.code = err_set(err, ERR_INVALID, "expected an object");
    }
    return r;
}

void json_reader_fail(struct json_reader *r, enum err_code code, const char *fmt, ...)
{
    if (r->code != ERR_OK) {
        return;
    }
    char text[ERR_MSG_SIZE];
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(text, sizeof text, fmt, args);
    va_end(args);
    r->code = err_set(r->err, code, "%s", text);
}

static bool was_asked(const struct json_reader *r, const char *key)
{
    for (size_t i = 0; i < r->keys_len; i++) {
        if (strcmp(r->keys[i], key) == 0) {
            return true;
        }
    }
    return false;
}

/* Records the key as known; true if its value can be read. */
static bool mark_read(struct json_reader *r, const char *key)
{
    if (!was_asked(r, key)) {
        ASSERT(r->keys_len < JSON_READER_KEYS_MAX);
        r->keys[r->keys_len++] = key;
    }
    return r->code == ERR_OK;
}

enum err_code json_reader_end(struct json_reader *r)
{
    const char *key = NULL;
    const json_t *value = NULL;
    if (!json_is_object(r->object)) {
        return r->code;
    }
    /* The macro wants an object that may be changed, and changes nothing. */
    /* NOLINTNEXTLINE(performance-no-int-to-ptr) */
    json_object_foreach((json_t *)(uintptr_t)r->object, key, value)
    {
        if (was_asked(r, key)) {
            continue;
        }
        const char *near = str_nearest(str_from(key), r->keys, r->keys_len);
        r->code =
            near == NULL
                ? err_set(r->err, ERR_USAGE, "unknown argument '%.64s'", key)
                : err_set(r->err, ERR_USAGE,
                          "unknown argument '%.64s', did you mean '%s'?", key, near);
        break;
    }
    return r->code;
}

const char *json_read_str(struct json_reader *r, const char *key)
{
    const char *text = "";
    if (mark_read(r, key)) {
        r->code = json_get_str(r->object, key, "", &text, r->err);
    }
    return text;
}

int64_t json_read_i64(struct json_reader *r, const char *key)
{
    int64_t value = 0;
    if (mark_read(r, key)) {
        r->code = json_get_i64(r->object, key, "", &value, r->err);
    }
    return value;
}

bool json_read_bool(struct json_reader *r, const char *key)
{
    bool value = false;
    if (mark_read(r, key)) {
        r->code = json_get_bool(r->object, key, "", &value, r->err);
    }
    return value;
}

const json_t *json_read_array(struct json_reader *r, const char *key)
{
    const json_t *array = NULL;
    if (mark_read(r, key)) {
        r->code = json_get_array(r->object, key, "", &array, r->err);
    }
    return array;
}

void json_read_opt_str(struct json_reader *r, const char *key, const char **out)
{
    if (mark_read(r, key)) {
        r->code = json_opt_str(r->object, key, "", out, r->err);
    }
}

void json_read_opt_i64(struct json_reader *r, const char *key, int64_t *out)
{
    if (mark_read(r, key)) {
        r->code = json_opt_i64(r->object, key, "", out, r->err);
    }
}

void json_read_opt_u32(struct json_reader *r, const char *key, uint32_t *out)
{
    int64_t value = *out;
    json_read_opt_i64(r, key, &value);
    if (u32_from_i64(value, out) != ERR_OK) {
        json_reader_fail(r, ERR_INVALID, "%s: expected a non-negative number", key);
    }
}

void json_read_opt_bool(struct json_reader *r, const char *key, bool *out)
{
    if (mark_read(r, key)) {
        r->code = json_opt_bool(r->object, key, "", out, r->err);
    }
}

void json_read_opt_array(struct json_reader *r, const char *key, const json_t **out)
{
    if (mark_read(r, key)) {
        r->code = json_opt_array(r->object, key, "", out, r->err);
    }
}

void json_read_opt_object(struct json_reader *r, const char *key, const json_t **out)
{
    if (mark_read(r, key)) {
        r->code = json_opt_object(r->object, key, "", out, r->err);
    }
}

const char *json_text(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text != NULL ? text : "";
}

const char *json_str(const json_t *object, const char *key)
{
    return json_string_value(json_object_get(object, key));
}

json_int_t json_int(const json_t *object, const char *key)
{
    return json_integer_value(json_object_get(object, key));
}

double json_num(const json_t *object, const char *key)
{
    return json_number_value(json_object_get(object, key));
}

bool json_flag(const json_t *object, const char *key)
{
    return json_is_true(json_object_get(object, key));
}

void json_put_optional(json_t *object, const char *key, const char *text)
{
    if (text != NULL) {
        json_put_str(object, key, text);
    }
}

void json_copy_member(const json_t *from, const char *key, json_t *to, const char *as)
{
    json_t *value = json_object_get(from, key);
    if (value != NULL && !json_is_null(value)) {
        json_put(to, as, json_incref(value));
    }
}

json_t *json_object_with(const char *key, const char *text)
{
    json_t *object = json_object();
    json_put_str(object, key, text);
    return object;
}

json_t *json_pairs(json_t *object, const char *key_name, const char *value_name)
{
    const char *key = NULL;
    json_t *value = NULL;
    json_t *pairs = json_array();
    json_object_foreach(object, key, value)
    {
        json_t *pair = json_object_with(key_name, key);
        json_put(pair, value_name, json_incref(value));
        json_push(pairs, pair);
    }
    return pairs;
}
