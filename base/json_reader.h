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

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/json.h"

#define JSON_READER_KEYS_MAX 24

struct json_reader {
    const json_t *object; /* borrowed */
    struct err *err;
    enum err_code code; /* of the first error */
    /* private: what was asked for, NULL behind the last */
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
enum err_code json_reader_end(struct json_reader *r) MUST_USE;

/* Members that must be there. Borrowed from the object; "", 0 or NULL after an error.
 */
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

/* A text member without a reader; "" when it is no text, or `object` no object. */
const char *json_text(const json_t *object, const char *key);

#endif
