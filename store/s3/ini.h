/* SPDX-License-Identifier: Apache-2.0 */
/* ini.h – the syntax of ~/.aws/config and ~/.aws/credentials, which is that of Python's
 * configparser and shlex, as botocore uses them. Pure. */
#ifndef STORE_S3_INI_H
#define STORE_S3_INI_H

#include "base/compiler.h"
#include "base/err.h"
#include "base/json.h"
#include "base/str.h"

/* Gives {section: {key: value}}, in the file's order, with keys in lower case. The
 * lines of a value are joined with '\n'. ERR_INVALID: the message has the line's number
 * but not its text, which may be a secret. */
enum err_code ini_parse(struct str text, json_t **out, struct err *err) MUST_USE;

/* The value of `key` in a value that consists of indented `key = value` lines; empty if
 * there is none. Borrowed from `value`, which may be NULL. */
struct str ini_nested(const char *value, const char *key);

/* Splits at spaces, with the quotes and backslashes of a POSIX shell; nothing is
 * expanded. Gives an array of strings, or NULL if a quote is not closed. */
json_t *ini_split_words(struct str text) MUST_USE;

#endif
