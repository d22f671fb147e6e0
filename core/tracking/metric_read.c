/* SPDX-License-Identifier: Apache-2.0 */
/* metric_read.c – see metric_read.h.
 *
 * A batch of a thousand metrics makes four thousand JSON values that live for a moment;
 * making them cost more than storing the points. This reader knows one form, the one
 * that clients send: objects of `key`, `value`, `timestamp` and perhaps `step`, in any
 * order, with plain text and plain numbers. It accepts nothing that json_parse and
 * endpoint_check would refuse or read otherwise (tests/fuzz/fuzz_metric_read.c compares
 * them), and has no errors of its own. */
#include "core/tracking/metric_read.h"

#include <string.h>

#include "base/limits.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "base/num.h"
#include "core/tracking/endpoint.h"

/* About the shortest text of a metric; only a guess at how many there are. */
#define METRIC_BYTES_LEAST 48
/* So many digits always fit an int64_t. */
#define INTEGER_DIGITS_MAX 18

/* What is left of the text. */
struct scan {
    const char *at, *end;
};

static char peek(const struct scan *scan)
{
    if (scan->at == scan->end) {
        return '\0';
    }
    return *scan->at;
}

static void skip_space(struct scan *scan)
{
    while (peek(scan) == ' ' || peek(scan) == '\n' || peek(scan) == '\t'
           || peek(scan) == '\r') {
        scan->at++;
    }
}

/* Takes the character and the space around it. */
static bool take(struct scan *scan, char c)
{
    skip_space(scan);
    if (peek(scan) != c || c == '\0') {
        return false;
    }
    scan->at++;
    skip_space(scan);
    return true;
}

/* A quoted text as it stands there; escapes are not looked at. */
static bool take_text(struct scan *scan, struct str *out)
{
    if (peek(scan) != '"') {
        return false;
    }
    const char *from = scan->at + 1;
    const char *to = memchr(from, '"', (size_t)(scan->end - from));
    *out = str_from_n(from, to != NULL ? (size_t)(to - from) : 0);
    scan->at = to != NULL ? to + 1 : scan->end;
    return to != NULL;
}

/* ---- numbers ---- */

static size_t take_digits(struct scan *scan)
{
    const char *from = scan->at;
    while (peek(scan) >= '0' && peek(scan) <= '9') {
        scan->at++;
    }
    return (size_t)(scan->at - from);
}

/* A number as JSON writes it; *is_whole_out: without fraction and exponent. */
static bool take_number(struct scan *scan, struct str *out, bool *is_whole_out)
{
    const char *from = scan->at;
    scan->at += peek(scan) == '-' ? 1 : 0;
    bool zero_first = peek(scan) == '0';
    size_t digits = take_digits(scan);
    bool good = digits == 1 || (digits > 1 && !zero_first);
    *is_whole_out = true;
    if (peek(scan) == '.') {
        scan->at++;
        *is_whole_out = false;
        good = good && take_digits(scan) > 0;
    }
    if (peek(scan) == 'e' || peek(scan) == 'E') {
        scan->at++;
        *is_whole_out = false;
        scan->at += peek(scan) == '-' || peek(scan) == '+' ? 1 : 0;
        good = good && take_digits(scan) > 0;
    }
    *out = str_from_n(from, (size_t)(scan->at - from));
    return good;
}

static bool take_integer(struct scan *scan, int64_t *out)
{
    struct str text;
    bool is_whole = false;
    return take_number(scan, &text, &is_whole) && is_whole
           && text.len <= INTEGER_DIGITS_MAX && num_parse_i64(text, out) == ERR_OK;
}

static bool take_real(struct scan *scan, double *out)
{
    struct str text;
    bool is_whole = false;
    int64_t whole = 0;
    if (!take_number(scan, &text, &is_whole)) {
        return false;
    }
    if (!is_whole) {
        return num_parse_f64(text, out) == ERR_OK;
    }
    /* As everywhere, -0 is 0 when it is written as an integer. */
    bool good = text.len <= INTEGER_DIGITS_MAX && num_parse_i64(text, &whole) == ERR_OK;
    *out = (double)whole;
    return good;
}

/* ---- metrics ---- */

/* A new name is looked at, one that is known was. */
static bool take_name(struct scan *scan, struct metric_batch *batch, uint32_t *out)
{
    struct str name;
    size_t known = batch->names.len;
    if (!take_text(scan, &name) || name.len > METRIC_NAME_CHARS_MAX) {
        return false;
    }
    for (size_t i = 0; i < name.len; i++) {
        if ((unsigned char)name.ptr[i] >= 0x80 || name.ptr[i] == '\0') {
            return false;
        }
    }
    *out = metric_batch_name(batch, name);
    return *out < known || tracking_key_is_valid(name);
}

enum member {
    MEMBER_KEY = 1u << 0,
    MEMBER_VALUE = 1u << 1,
    MEMBER_TIMESTAMP = 1u << 2,
    MEMBER_STEP = 1u << 3,
    MEMBERS_NEEDED = MEMBER_KEY | MEMBER_VALUE | MEMBER_TIMESTAMP
};

/* One member with its value; its bit, 0 when it is not one of ours. */
static unsigned
take_member(struct scan *scan, struct metric_batch *batch, struct metric_point *point)
{
    struct str name;
    if (!take_text(scan, &name) || !take(scan, ':')) {
        return 0;
    }
    if (str_eq(name, STR_LIT("key"))) {
        return take_name(scan, batch, &point->name) ? MEMBER_KEY : 0;
    }
    if (str_eq(name, STR_LIT("value"))) {
        return take_real(scan, &point->value) ? MEMBER_VALUE : 0;
    }
    if (str_eq(name, STR_LIT("timestamp"))) {
        return take_integer(scan, &point->time_ms) && point->time_ms >= 0
                   ? MEMBER_TIMESTAMP
                   : 0;
    }
    return str_eq(name, STR_LIT("step")) && take_integer(scan, &point->step)
               ? MEMBER_STEP
               : 0;
}

static bool take_metric(struct scan *scan, struct metric_batch *batch)
{
    struct metric_point point = { .step = 0 };
    unsigned seen = 0;
    if (!take(scan, '{')) {
        return false;
    }
    do {
        unsigned member = take_member(scan, batch, &point);
        if (member == 0 || (seen & member) != 0) {
            return false;
        }
        seen |= member;
    } while (take(scan, ','));
    vec_push(&batch->points, point);
    return take(scan, '}') && (seen & MEMBERS_NEEDED) == MEMBERS_NEEDED;
}

static bool take_metrics(struct scan *scan, struct metric_batch *batch)
{
    bool good = take(scan, '[');
    while (good) {
        good = batch->points.len < BATCH_METRICS_MAX && take_metric(scan, batch);
        if (good && !take(scan, ',')) {
            return take(scan, ']');
        }
    }
    return false;
}

/* ---- the body around them ---- */

/* Goes to the comma behind a value of any kind, or to the end of what holds it. Whether
 * the value is well-formed is seen by who reads the rest. */
static void skip_value(struct scan *scan)
{
    size_t depth = 0;
    bool in_text = false;
    for (; scan->at < scan->end; scan->at++) {
        char c = *scan->at;
        if (in_text) {
            scan->at += c == '\\' && scan->at + 1 < scan->end ? 1 : 0;
            in_text = c != '"';
        } else if (c == '"') {
            in_text = true;
        } else if (c == '{' || c == '[') {
            depth++;
        } else if (depth == 0 && (c == ',' || c == '}' || c == ']')) {
            return;
        } else if (c == '}' || c == ']') {
            depth--;
        }
    }
}

/* Goes to the value of the body's member `metrics`. */
static bool find_metrics(struct scan *scan)
{
    struct str name = { NULL, 0 };
    bool more = take(scan, '{');
    while (more) {
        if (!take_text(scan, &name) || str_chr(name, '\\') < name.len
            || !take(scan, ':')) {
            return false;
        }
        if (str_eq(name, STR_LIT("metrics"))) {
            return true;
        }
        skip_value(scan);
        more = take(scan, ',');
    }
    return false;
}

struct metric_batch *metric_read(struct str body, struct strbuf *rest)
{
    struct scan scan = { body.ptr, body.ptr + body.len };
    if (body.len == 0 || !find_metrics(&scan)) {
        return NULL;
    }
    const char *from = scan.at;
    size_t guess = body.len / METRIC_BYTES_LEAST;
    struct metric_batch *batch = mem_alloc(sizeof *batch);
    vec_reserve(&batch->points, MIN_OF(guess, BATCH_METRICS_MAX));
    if (!take_metrics(&scan, batch)) {
        metric_batch_destroy(batch);
        return NULL;
    }
    strbuf_add(rest, body.ptr, (size_t)(from - body.ptr));
    strbuf_adds(rest, "[]");
    strbuf_add(rest, scan.at, (size_t)(scan.end - scan.at));
    return batch;
}
