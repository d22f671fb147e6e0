/* SPDX-License-Identifier: Apache-2.0 */
/* meta.c – see meta.h. Knows which characters YAML's readers refuse or change. */
#include "client/mlflow/meta.h"

#include "base/json_reader.h"
#include "base/text.h"

/* Stands in quotes as it is: no control, no end of line, no mark of byte order. */
static bool is_plain(uint32_t code)
{
    return (code >= 0x20 && code < 0x7F && code != '"' && code != '\\')
           || (code >= 0xA0 && code != 0x2028 && code != 0x2029 && code != 0xFEFF
               && code != 0xFFFE && code != 0xFFFF);
}

/* Appends "text" with YAML's escapes; text is UTF-8. */
static void meta_quote(struct str text, struct strbuf *out)
{
    strbuf_addc(out, '"');
    while (text.len > 0) {
        size_t len = str_utf8_len(text);
        len = len > 0 ? len : 1;
        uint32_t code = str_code_point(str_sub(text, 0, len));
        if (is_plain(code)) {
            strbuf_add(out, text.ptr, len);
        } else {
            strbuf_addf(out, "\\u%04x", code); /* none is beyond 16 bits */
        }
        text = str_sub(text, len, text.len);
    }
    strbuf_addc(out, '"');
}

void meta_text(struct strbuf *out, const char *name, const char *text)
{
    strbuf_addf(out, "%s: ", name);
    if (text != NULL) {
        meta_quote(str_from(text), out);
    } else {
        strbuf_adds(out, "null");
    }
    strbuf_addc(out, '\n');
}

void meta_number(struct strbuf *out, const char *name, int64_t number)
{
    strbuf_addf(out, "%s: %lld\n", name, (long long)number);
}

void meta_member(struct strbuf *out, const json_t *object, const char *name)
{
    const json_t *value = json_object_get(object, name);
    if (json_is_integer(value)) {
        meta_number(out, name, json_integer_value(value));
    } else {
        meta_text(out, name, json_string_value(value));
    }
}

void meta_pairs_of(struct strbuf *out,
                   const char *name,
                   const json_t *pairs,
                   const char *key,
                   const char *value)
{
    strbuf_addf(out, "%s: {", name);
    for (size_t i = 0; i < json_array_size(pairs); i++) {
        const json_t *pair = json_array_get(pairs, i);
        strbuf_adds(out, i > 0 ? ", " : "");
        meta_quote(str_from(json_str(pair, key)), out);
        strbuf_adds(out, ": ");
        meta_quote(str_from(json_str(pair, value)), out);
    }
    strbuf_adds(out, "}\n");
}

void meta_pairs(struct strbuf *out, const char *name, const json_t *pairs)
{
    meta_pairs_of(out, name, pairs, "key", "value");
}
