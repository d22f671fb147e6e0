/* SPDX-License-Identifier: Apache-2.0 */
/* metric_batch.c – see metric_batch.h. Does not know what a valid name is. */
#include "core/tracking/metric_batch.h"

#include <math.h>
#include <string.h>

#include "base/assert.h"
#include "base/json_reader.h"
#include "base/mem.h"
#include "base/owned.h"

void metric_batch_destroy(struct metric_batch *batch)
{
    if (batch == NULL) {
        return;
    }
    vec_destroy_all(&batch->names, mem_free);
    map_str_fini(&batch->index);
    vec_fini(&batch->points);
    mem_free(batch);
}

static bool name_is(const struct metric_batch *batch, uint32_t at, struct str name)
{
    const char *known = batch->names.ptr[at];
    return strncmp(known, name.ptr, name.len) == 0 && known[name.len] == '\0';
}

/* Most points have the name of the one before them or, when several metrics are logged
 * a step, the one that came after it the first time. */
uint32_t metric_batch_name(struct metric_batch *batch, struct str name)
{
    uint32_t names = (uint32_t)batch->names.len;
    if (batch->points.len > 0) {
        uint32_t last = batch->points.ptr[batch->points.len - 1].name;
        uint32_t next = last + 1 < names ? last + 1 : 0;
        if (name_is(batch, last, name) || name_is(batch, next, name)) {
            return name_is(batch, last, name) ? last : next;
        }
    }
    uintptr_t place = (uintptr_t)map_str_get(&batch->index, name);
    if (place != 0) {
        return (uint32_t)place - 1;
    }
    vec_push(&batch->names, mem_strndup(name.ptr, name.len));
    void *value = (void *)batch->names.len; /* NOLINT(performance-no-int-to-ptr) */
    IGNORE_ERR(map_str_set(&batch->index, name, value) != NULL, "it was not there");
    return names;
}

void metric_batch_add(struct metric_batch *batch, const json_t *metric)
{
    double value = 0.0;
    enum err_code code = json_f64_value(json_object_get(metric, "value"), &value);
    ASSERT(code == ERR_OK); /* the request was checked */
    const char *key = json_str(metric, "key");
    struct metric_point point = {
        .name = metric_batch_name(batch, str_from(key)),
        .step = json_int(metric, "step"),
        .time_ms = json_int(metric, "timestamp"),
        .value = isnan(value) ? (double)NAN : value,
    };
    vec_push(&batch->points, point);
}
