/* SPDX-License-Identifier: Apache-2.0 */
/* secret_mask.c – finds the values of secrets in bytes. Overlapping matches become one
 * replacement, so that no part of either value remains. */
#include "agent/process/streams.h"

#include "base/ascii.h"
#include "base/json.h"
#include "base/minmax.h"

/* Far above any chunk, and any value that an environment can hold. */
#define BUFFER_BYTES_MAX ((size_t)1 << 30)
/* A double with all its digits. */
#define NUMBER_BYTES_MAX 24

static void add_pattern(struct secret_mask *mask, struct str text)
{
    if (text.len < SECRET_BYTES_MIN) {
        return;
    }
    for (size_t i = 0; i < mask->patterns.len; i++) {
        if (str_eq_c(text, mask->patterns.ptr[i])) {
            return;
        }
    }
    vec_push(&mask->patterns, mem_strndup(text.ptr, text.len));
    mask->starts[(unsigned char)text.ptr[0]] = true;
}

/* URL encoders differ in the characters that they keep, and in how they write a space.
 */
static void add_url_form(struct secret_mask *mask,
                         struct str value,
                         const char *kept,
                         const char *space)
{
    AUTO_STRBUF struct strbuf url = STRBUF_INIT(BUFFER_BYTES_MAX);
    for (size_t i = 0; i < value.len; i++) {
        char c = value.ptr[i];
        if (ascii_is_alnum(c) || strchr(kept, c) != NULL) {
            strbuf_addc(&url, c);
        } else if (c == ' ') {
            strbuf_adds(&url, space);
        } else {
            strbuf_addf(&url, "%%%02X", (unsigned char)c);
        }
    }
    add_pattern(mask, strbuf_str(&url));
}

/* Writes other characters than ASCII as \uXXXX, like Python's json.dumps. */
static void escape_unicode(struct str text, struct strbuf *out)
{
    for (size_t i = 0; i < text.len;) {
        size_t len = str_utf8_len(str_sub(text, i, 4));
        if (len <= 1) {
            strbuf_addc(out, text.ptr[i++]);
            continue;
        }
        unsigned point = str_code_point(str_sub(text, i, len));
        i += len;
        if (point > 0xFFFF) {
            strbuf_addf(out, "\\u%04x", 0xD7C0 + (point >> 10));
            point = 0xDC00 + (point & 0x3FF);
        }
        strbuf_addf(out, "\\u%04x", point);
    }
}

/* The contents of a JSON string with this text; `json` holds them. */
static struct str json_form(struct str text, struct strbuf *json)
{
    strbuf_reset(json);
    json_emit_str(text, json);
    return str_sub(strbuf_str(json), 1, json->len - 2);
}

static void add_escaped(struct secret_mask *mask, struct str value)
{
    static const char *const kept[] = { "-._~", "-._~/", "-._~!*'()" };
    AUTO_STRBUF struct strbuf json = STRBUF_INIT(BUFFER_BYTES_MAX);
    AUTO_STRBUF struct strbuf ascii = STRBUF_INIT(BUFFER_BYTES_MAX);
    AUTO_STRBUF struct strbuf nested = STRBUF_INIT(BUFFER_BYTES_MAX);
    struct str plain = json_form(value, &json);
    escape_unicode(plain, &ascii);
    const struct str forms[] = { plain, strbuf_str(&ascii) };
    for (size_t i = 0; i < ARRAY_LEN(forms); i++) {
        add_pattern(mask, forms[i]);
        /* A tag that holds JSON is escaped again in its request. */
        add_pattern(mask, json_form(forms[i], &nested));
    }
    for (size_t i = 0; i < ARRAY_LEN(kept); i++) {
        add_url_form(mask, value, kept[i], "%20");
        add_url_form(mask, value, kept[i], "+");
    }
}

static bool fits_in_number(struct str value)
{
    return value.len <= NUMBER_BYTES_MAX
           && strspn(value.ptr, "0123456789.+-") >= value.len;
}

enum err_code secret_mask_add(struct secret_mask *mask,
                              const char *name,
                              const char *value,
                              struct err *err)
{
    if (value == NULL) {
        return err_set(err, ERR_NOTFOUND,
                       "secret '%s' is not set; export it and restart the agent", name);
    }
    struct str rest = str_trim(str_from(value));
    struct str line;
    if (rest.len < SECRET_BYTES_MIN) {
        return err_set(err, ERR_INVALID,
                       "secret '%s' has fewer than %d characters, so masking it would "
                       "corrupt other output; use a longer value, or remove it from "
                       "'secrets'",
                       name, SECRET_BYTES_MIN);
    }
    if (fits_in_number(rest)) {
        return err_set(err, ERR_INVALID,
                       "secret '%s' is a number, so masking it could corrupt metrics; "
                       "use a value with letters, or remove it from 'secrets'",
                       name);
    }
    add_pattern(mask, rest);
    add_escaped(mask, rest);
    while (str_split_next(&rest, '\n', &line)) {
        add_pattern(mask, str_trim(line));
    }
    return ERR_OK;
}

void secret_mask_fini(struct secret_mask *mask)
{
    for (size_t i = 0; i < mask->patterns.len; i++) {
        mem_free(mask->patterns.ptr[i]);
    }
    vec_fini(&mask->patterns);
}

/* The length of the longest pattern that `rest` starts with; SIZE_MAX if that depends
 * on bytes that are still to come. */
static size_t match(const struct secret_mask *mask, struct str rest, bool is_last)
{
    size_t longest = 0;
    for (size_t i = 0; i < mask->patterns.len; i++) {
        const char *pattern = mask->patterns.ptr[i];
        size_t n = 0;
        while (n < rest.len && pattern[n] != '\0' && pattern[n] == rest.ptr[n]) {
            n++;
        }
        if (pattern[n] == '\0') {
            longest = MAX_OF(n, longest);
        } else if (n == rest.len && !is_last) {
            return SIZE_MAX;
        }
    }
    return longest;
}

struct str secret_stream_add(struct secret_stream *stream,
                             const struct secret_mask *mask,
                             struct str chunk,
                             bool is_last)
{
    if (mask->patterns.len == 0) {
        return chunk;
    }
    if (stream->out.max == 0) {
        strbuf_init(&stream->held, BUFFER_BYTES_MAX);
        strbuf_init(&stream->out, BUFFER_BYTES_MAX);
    }
    strbuf_reset(&stream->out);
    strbuf_add_str(&stream->held, chunk);
    struct str text = strbuf_str(&stream->held);
    size_t done = stream->masked; /* bytes that were copied or replaced */
    size_t at = 0;
    for (; at < text.len; at++) {
        size_t len = mask->starts[(unsigned char)text.ptr[at]]
                         ? match(mask, str_sub(text, at, text.len), is_last)
                         : 0;
        if (len == SIZE_MAX) {
            break;
        }
        if (len > 0 && at >= done) {
            strbuf_add_str(&stream->out, str_sub(text, done, at - done));
            strbuf_adds(&stream->out, "***");
        }
        done = len > 0 && at + len > done ? at + len : done;
    }
    strbuf_add_str(&stream->out, str_sub(text, done, at > done ? at - done : 0));
    stream->masked = done > at ? done - at : 0;
    strbuf_consume(&stream->held, at);
    return str_from_n(strbuf_cstr(&stream->out), stream->out.len);
}

void secret_stream_fini(struct secret_stream *stream)
{
    strbuf_fini(&stream->held);
    strbuf_fini(&stream->out);
    stream->masked = 0;
}

char *secret_mask_text(const struct secret_mask *mask, const char *text)
{
    if (text == NULL) {
        return NULL;
    }
    struct secret_stream stream = { .masked = 0 };
    struct str masked = secret_stream_add(&stream, mask, str_from(text), true);
    char *copy = mem_strndup(masked.ptr, masked.len);
    secret_stream_fini(&stream);
    return copy;
}
