/* SPDX-License-Identifier: Apache-2.0 */
/* fuzz_wandb_file.c – any bytes as a W&B file of each kind, and as records with correct
 * checksums. Names must be valid, and no metric's steps may decrease. */
#include <stddef.h>
#include <stdint.h>

#include "base/assert.h"
#include "base/map.h"
#include "metrics/formats/formats.h"
#include "tests/fuzz/fuzz.h"
#include "tests/lib/wandb_records.h"

/* Separates the records of an input. */
#define SEPARATOR '\xff'

static void on_config(void *, const char *name, const char *value)
{
    ASSERT(metric_name_is_valid(str_from(name)));
    ASSERT(value != NULL);
}

static void check_points(struct metric_points *points)
{
    struct map_str newest = {};
    for (size_t i = 0; i < points->items.len; i++) {
        struct agent_point *point = &points->items.ptr[i];
        const struct agent_point *before =
            map_str_set(&newest, str_from(point->name), point);
        ASSERT(metric_name_is_valid(str_from(point->name)));
        ASSERT(point->step >= (before != NULL ? before->step : 0));
    }
    map_str_fini(&newest);
}

/* False: it is damaged. */
static bool read_as(enum wandb_file_kind kind, struct str bytes)
{
    struct wandb_curves *curves = wandb_curves_create();
    struct wandb_file *file = wandb_file_create(kind, curves, on_config, NULL);
    struct metric_points points = {};
    struct metric_sink sink = { .names = metric_names_create(), .points = &points };
    size_t half = bytes.len / 2;
    bool intact = wandb_file_feed(file, str_sub(bytes, 0, half), &sink)
                  && wandb_file_feed(file, str_sub(bytes, half, bytes.len), &sink);
    wandb_curves_end(curves, &sink);
    check_points(&points);
    vec_fini(&points.items);
    metric_names_destroy(sink.names);
    wandb_file_destroy(file);
    wandb_curves_destroy(curves);
    return intact;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct str bytes = str_from_n((const char *)data, size);
    IGNORE_ERR(read_as(WANDB_FILE_RUN, bytes), "may be damaged");
    IGNORE_ERR(read_as(WANDB_FILE_HOOK, bytes), "may be damaged");
    AUTO_STRBUF struct strbuf file = STRBUF_INIT(16 * size + 64);
    struct str record;
    while (str_split_next(&bytes, SEPARATOR, &record)) {
        wandb_put_record(&file, record, true);
    }
    bool intact = read_as(WANDB_FILE_RUN, strbuf_str(&file));
    ASSERT(intact || size > WANDB_RECORD_BYTES_MAX);
    return 0;
}
