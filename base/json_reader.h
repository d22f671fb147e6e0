/* SPDX-License-Identifier: Apache-2.0 */
/* json_reader.h – reads the fields of a JSON object, with one error check at the end.
 *
 * The first error is kept, and later reads return empty values:
 *
 *     struct json_reader r = json_reader(args, err);
 *     submit.text = json_read_str(&r, "text");
 *     json_read_opt_str(&r, "source", &submit.source);
 *     if (json_reader_end(&r) != ERR_OK) …
 *
 * Errors name the field. json_reader_end also rejects unknown keys; to allow them, as
 * in a response, check `code` instead. */
#ifndef BASE_JSON_READER_H
#define BASE_JSON_READER_H

#include <stddef.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/json.h"

#define JSON_READER_KEYS_MAX 32

struct json_reader {
    const json_t *object; /* borrowed */
    struct err *err;
    enum err_code code; /* of the first error */
    /* private: the keys read so far, NULL-terminated */
    const char *keys[JSON_READER_KEYS_MAX + 1];
    size_t keys_len;
};

/* `object` need not be one: that is the first error. */
struct json_reader json_reader(const json_t *object, struct err *err);
/* An error of the caller's own, unless there is one already. */
void json_reader_fail(struct json_reader *r, enum err_code code, const char *fmt, ...)
    PRINTF_LIKE(3, 4);
/* Returns the first error. An unknown key takes precedence, since it may be the
 * misspelling of a missing one. */
enum err_code json_reader_end(struct json_reader *r);

/* Required fields. Borrowed from the object; "", 0 or NULL after an error. */
const char *json_read_str(struct json_reader *r, const char *key);
int64_t json_read_i64(struct json_reader *r, const char *key);
bool json_read_bool(struct json_reader *r, const char *key);
const json_t *json_read_array(struct json_reader *r, const char *key);
/* Others leave *out as it is when they are absent or null. */
void json_read_opt_str(struct json_reader *r, const char *key, const char **out);
void json_read_opt_i64(struct json_reader *r, const char *key, int64_t *out);
void json_read_opt_u32(struct json_reader *r, const char *key, uint32_t *out);
void json_read_opt_bool(struct json_reader *r, const char *key, bool *out);
void json_read_opt_array(struct json_reader *r, const char *key, const json_t **out);
void json_read_opt_object(struct json_reader *r, const char *key, const json_t **out);

/* Members without a reader. If one is absent or of another type, or `object` is no
 * object, the result is "", NULL, 0, 0.0 and false, in this order. */
const char *json_text(const json_t *object, const char *key);
const char *json_str(const json_t *object, const char *key);
json_int_t json_int(const json_t *object, const char *key);
double json_num(const json_t *object, const char *key);
bool json_flag(const json_t *object, const char *key);

/* As json_put_str, but does nothing if the text is NULL. */
void json_put_optional(json_t *object, const char *key, const char *text);
/* Sets to[as] to from[key], unless that is absent or null. */
void json_copy_member(const json_t *from, const char *key, json_t *to, const char *as);
/* A new object with one text member. */
json_t *json_object_with(const char *key, const char *text);
/* A new array with one object {key_name: key, value_name: value} for each member. */
json_t *json_pairs(json_t *object, const char *key_name, const char *value_name);

#endif
