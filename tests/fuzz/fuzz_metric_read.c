/* SPDX-License-Identifier: Apache-2.0 */
/* fuzz_metric_read.c – any bytes as the body of a log-batch request: whatever the quick
 * reader of its metrics takes means the same when the body is read as any other. */
#include <math.h>
#include <string.h>

#include "base/assert.h"
#include "base/json.h"
#include "core/tracking/endpoint.h"
#include "core/tracking/metric_read.h"
#include "tests/fuzz/fuzz.h"

/* The request, NULL when the text is none. */
static json_t *parse(struct str text)
{
    json_t *request = NULL;
    return json_parse(text.ptr, text.len, &request, NULL) == ERR_OK ? request : NULL;
}

static void compare_points(const struct metric_batch *quick, const json_t *metrics)
{
    struct metric_batch *slow = mem_alloc(sizeof *slow);
    for (size_t i = 0; i < json_array_size(metrics); i++) {
        metric_batch_add(slow, json_array_get(metrics, i));
    }
    ASSERT(quick->points.len == slow->points.len);
    ASSERT(quick->names.len == slow->names.len);
    for (size_t i = 0; i < slow->names.len; i++) {
        ASSERT(strcmp(quick->names.ptr[i], slow->names.ptr[i]) == 0);
    }
    for (size_t i = 0; i < slow->points.len; i++) {
        const struct metric_point *a = &quick->points.ptr[i];
        const struct metric_point *b = &slow->points.ptr[i];
        ASSERT(a->name == b->name);
        ASSERT(a->step == b->step);
        ASSERT(a->time_ms == b->time_ms);
        ASSERT(a->value == b->value); /* the quick one takes no NaN */
        ASSERT(signbit(a->value) == signbit(b->value));
    }
    metric_batch_destroy(slow);
}

/* `rest` is the request without its metrics. */
static void compare(const struct metric_batch *quick, json_t *rest, json_t *whole)
{
    struct err err_rest = {};
    struct err err_whole = {};
    enum err_code code = endpoint_check(EP_RUN_LOG_BATCH, rest, &err_rest);
    if (code == ERR_OK) {
        code = endpoint_check_batch(rest, quick->points.len, &err_rest);
    }
    ASSERT(code == endpoint_check(EP_RUN_LOG_BATCH, whole, &err_whole));
    ASSERT(strcmp(err_rest.msg, err_whole.msg) == 0);
    if (code == ERR_OK) {
        compare_points(quick, json_object_get(whole, "metrics"));
        ASSERT(json_array_size(json_object_get(rest, "metrics")) == 0);
        json_object_del(rest, "metrics");
        json_object_del(whole, "metrics");
        ASSERT(json_equal(rest, whole));
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(JSON_BYTES_MAX);
    struct str body = str_from_n((const char *)data, size);
    struct metric_batch *quick = metric_read(body, &text);
    if (quick != NULL) {
        AUTO_JSON json_t *rest = parse(strbuf_str(&text));
        AUTO_JSON json_t *whole = parse(body);
        ASSERT((rest == NULL) == (whole == NULL));
        if (rest != NULL) {
            compare(quick, rest, whole);
        }
    }
    metric_batch_destroy(quick);
    return 0;
}
