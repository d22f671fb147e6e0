/* SPDX-License-Identifier: Apache-2.0 */
/* fuzz_metric_file.c – any bytes as a metrics file of each kind, and as the event
 * inside a right TensorBoard record. Owns nothing. Knows what must hold for every
 * point. */
#include <stddef.h>
#include <stdint.h>

#include "base/assert.h"
#include "base/strbuf.h"
#include "metrics/formats/metric_file.h"
#include "tests/fuzz/fuzz.h"
#include "tests/lib/event_file.h"

#define TIME_MS 5

static void read_as(enum metric_file_kind kind, struct str bytes)
{
    struct metric_file *file = metric_file_create(kind, "x/");
    struct metric_names *names = metric_names_create();
    struct metric_points points = {};
    struct metric_sink sink = { .names = names, .points = &points, .time_ms = TIME_MS };
    size_t half = bytes.len / 2;
    for (int round = 0; round < 2; round++) {
        if (metric_file_feed(file, str_sub(bytes, 0, half), &sink)) {
            metric_file_rest(file, &sink);
            IGNORE_ERR(metric_file_feed(file, str_sub(bytes, half, bytes.len), &sink),
                       "may be damaged");
        }
        metric_file_end(file, &sink);
        metric_file_again(file);
    }
    for (size_t i = 0; i < points.items.len; i++) {
        ASSERT(metric_name_is_valid(str_from(points.items.ptr[i].name)));
        ASSERT(points.items.ptr[i].time_ms == TIME_MS);
    }
    vec_fini(&points.items);
    metric_names_destroy(names);
    metric_file_destroy(file);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct str bytes = str_from_n((const char *)data, size);
    for (unsigned kind = 0; kind < METRIC_FILE_KIND_NR; kind++) {
        read_as((enum metric_file_kind)kind, bytes);
    }
    AUTO_STRBUF struct strbuf record = STRBUF_INIT(size + 64);
    event_file_record(&record, bytes);
    read_as(METRIC_FILE_EVENTS, strbuf_str(&record));
    return 0;
}
