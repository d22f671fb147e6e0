/* SPDX-License-Identifier: Apache-2.0 */
/* request_parse.c – parses one request line of `winnow ask-tell`. */
#include "coordinator/study/internal.h"

#include <ctype.h>
#include <math.h>

#include "metrics/state/state.h"

/* Length of a number at `at` that JSON has no sign for: NaN, -nan, Infinity, inf;
 * 0: there is none. */
static size_t odd_number_len(struct str line, size_t at, double *value_out)
{
    bool has_sign = line.ptr[at] == '-';
    size_t end = at + (has_sign ? 1 : 0);
    while (end < line.len && isalpha((unsigned char)line.ptr[end])) {
        end++;
    }
    struct str word = str_sub(line, at, end - at);
    return metric_parse_value(word, value_out) && !isfinite(*value_out) ? word.len : 0;
}

/* Python and others write such numbers into what they call JSON. As texts they are
 * JSON, and read_value takes them. */
static void quote_odd_numbers(struct str line, struct strbuf *out)
{
    char text[NUM_TEXT_SIZE];
    double value = 0;
    bool in_text = false;
    for (size_t at = 0; at < line.len;) {
        size_t odd = in_text ? 0 : odd_number_len(line, at, &value);
        if (odd > 0) {
            num_format_f64(value, text);
            strbuf_addf(out, "\"%s\"", text);
            at += odd;
            continue;
        }
        size_t len = in_text && line.ptr[at] == '\\' && at + 1 < line.len ? 2 : 1;
        in_text = in_text != (line.ptr[at] == '"');
        strbuf_add(out, line.ptr + at, len);
        at += len;
    }
}

enum err_code study_parse(const char *line, size_t len, json_t **out, struct err *err)
{
    enum err_code code = json_parse(line, len, out, err);
    if (code != ERR_OK) {
        AUTO_STRBUF struct strbuf quoted = STRBUF_INIT(SIZE_MAX / 2);
        quote_odd_numbers((struct str){ line, len }, &quoted);
        if (json_parse(strbuf_cstr(&quoted), quoted.len, out, NULL) == ERR_OK) {
            code = ERR_OK;
        }
    }
    return code;
}

enum err_code study_read_seconds(const json_t *request,
                                 const char *key,
                                 int64_t *ms_out,
                                 struct err *err)
{
    const json_t *given = json_object_get(request, key);
    double seconds = json_number_value(given);
    if (given != NULL && !(json_is_number(given) && seconds >= 0 && seconds <= 1e9)) {
        return err_set(err, ERR_INVALID, "%s: expected seconds from 0 to 1e9", key);
    }
    *ms_out = given != NULL ? (int64_t)ceil(seconds * 1000) : -1;
    return ERR_OK;
}
