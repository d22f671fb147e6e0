/* SPDX-License-Identifier: Apache-2.0 */
/* args.c – see args.h. Knows the habits of MLflow's clients. Does not know what a field
 * means. */
#include "http/args.h"

#include <sodium.h>
#include <string.h>

#include "base/limits.h"
#include "base/mem.h"
#include "http/http.h"
#include "http/server.h"

/* ---- fields ---- */

static void on_field(void *ctx, const char *name, const char *value)
{
    json_t *args = ctx;
    json_t *text = json_string(value);
    json_t *old = json_object_get(args, name);
    text = text != NULL ? text : json_string("\xef\xbf\xbd");
    if (old == NULL) {
        json_put(args, name, text);
    } else if (json_is_array(old)) {
        json_push(old, text);
    } else {
        json_t *list = json_array();
        json_push(list, json_incref(old));
        json_push(list, text);
        json_put(args, name, list);
    }
}

/* Old clients encode twice: the document is a string that holds the document. */
static enum err_code parse_body(struct str body, json_t **out, struct err *err)
{
    AUTO_JSON json_t *value = NULL;
    enum err_code code = json_parse(body.ptr, body.len, &value, err);
    const char *inner = code == ERR_OK ? json_string_value(value) : NULL;
    if (inner != NULL) {
        json_t *again = NULL;
        code = json_parse(inner, strlen(inner), &again, err);
        json_decref(value);
        value = again;
    }
    if (code != ERR_OK) {
        IGNORE_ERR(err_wrap(err, "the body cannot be read as JSON"),
                   "the code is known");
        return code;
    }
    if (!json_is_object(value)) {
        return err_set(err, ERR_INVALID, "the body is not a JSON object");
    }
    *out = json_incref(value);
    return ERR_OK;
}

enum err_code http_args(struct http_request *request, json_t **out, struct err *err)
{
    return http_args_of(request, http_request_body(request), out, err);
}

enum err_code http_args_of(struct http_request *request,
                           struct str body,
                           json_t **out,
                           struct err *err)
{
    const char *type = http_request_header(request, "Content-Type");
    bool is_get = strcmp(http_request_method(request), "GET") == 0;
    AUTO_JSON json_t *query = json_object();
    if (is_get) {
        http_request_each_query(request, on_field, query);
    }
    if (json_object_size(query) > 0) {
        *out = mem_take(&query);
        return ERR_OK;
    }
    if (!is_get && type != NULL && !access_is_json(type)) {
        return err_set(err, ERR_INVALID,
                       "Bad Request. Content-Type must be 'application/json'.");
    }
    if (body.len == 0) {
        *out = json_object();
        return ERR_OK;
    }
    return parse_body(body, out, err);
}

/* ---- tokens ---- */

/* "name:password" behind `Authorization: Basic`; owned, NULL: there is none. */
static char *basic_pair(struct http_request *request)
{
    const char *given = http_request_header(request, "Authorization");
    if (!str_starts(str_from(given), STR_LIT("Basic "))) {
        return NULL;
    }
    const char *encoded = given + strlen("Basic ");
    size_t len = strlen(encoded);
    char *plain = mem_alloc(len + 1);
    if (sodium_base642bin((unsigned char *)plain, len, encoded, len, NULL, &len, NULL,
                          sodium_base64_VARIANT_ORIGINAL)
        != 0) {
        mem_free(plain);
        return NULL;
    }
    plain[len] = '\0';
    return plain;
}

char *http_token(struct http_request *request)
{
    const char *own = http_request_header(request, "X-Winnow-Token");
    if (own != NULL) {
        return mem_strdup(own);
    }
    const char *given = http_request_header(request, "Authorization");
    if (str_starts(str_from(given), STR_LIT("Bearer "))) {
        return mem_strdup(given + strlen("Bearer "));
    }
    AUTO_FREE char *pair = basic_pair(request);
    const char *colon = pair != NULL ? strchr(pair, ':') : NULL;
    return colon != NULL ? mem_strdup(colon + 1) : NULL;
}

char *http_user(struct http_request *request)
{
    AUTO_FREE char *pair = basic_pair(request);
    size_t len = pair != NULL ? str_chr(str_from(pair), ':') : 0;
    return len > 0 && len <= NAME_BYTES_MAX && str_is_utf8(str_from_n(pair, len))
               ? mem_strndup(pair, len)
               : NULL;
}

bool http_token_eq(const char *a, const char *b)
{
    size_t len = strlen(a);
    return len == strlen(b) && sodium_memcmp(a, b, len) == 0;
}
