/* SPDX-License-Identifier: Apache-2.0 */
/* reduce.c – the names and the arithmetic of `read`. */
#include "core/reduce.h"

#include <math.h>
#include <stdio.h>

#include "core/repeat.h"

struct read_name objective_read_name(enum objective_read read)
{
    static const struct read_name names[READ_MEAN] = {
        [READ_LAST] = { "last" },
        [READ_BEST] = { "best" },
        [READ_MIN] = { "min" },
        [READ_MAX] = { "max" },
    };
    if (read < READ_MEAN) {
        return names[read];
    }
    struct read_name name;
    (void)snprintf(name.text, sizeof name.text, "mean%u", (unsigned)(read - READ_MEAN));
    return name;
}

bool objective_read_parse(const char *text, enum objective_read *out)
{
    for (enum objective_read read = READ_LAST; read < READ_NR; read++) {
        if ((read < READ_MEAN || objective_read_window(read) > 1)
            && strcmp(text, objective_read_name(read).text) == 0) {
            *out = read;
            return true;
        }
    }
    return false;
}

size_t objective_read_window(enum objective_read read)
{
    return read > READ_MEAN ? (size_t)(read - READ_MEAN) : read == READ_LAST ? 1 : 0;
}

/* The last report is the one that came last: steps may restart in each epoch. */
void reducer_add(struct reducer *reducer, int64_t step, double value)
{
    reducer->recent[reducer->len++ % READ_WINDOW_MAX] = value;
    reducer->last_step = step;
    if (isnan(value)) {
        return;
    }
    if (!reducer->any_number || value < reducer->min) {
        reducer->min = value;
        reducer->min_step = step;
    }
    if (!reducer->any_number || value > reducer->max) {
        reducer->max = value;
        reducer->max_step = step;
    }
    reducer->any_number = true;
}

static double trailing_mean(const struct reducer *reducer, size_t window)
{
    const struct repeat_rules mean = { .median = false };
    double values[READ_WINDOW_MAX] = { 0 };
    size_t len = window < reducer->len ? window : reducer->len;
    for (size_t i = 0; i < len; i++) {
        values[i] = reducer->recent[(reducer->len - len + i) % READ_WINDOW_MAX];
    }
    return runs_summarize(&mean, values, len).value;
}

double reducer_value(const struct reducer *reducer,
                     enum objective_read read,
                     int64_t *step_out)
{
    size_t window = reducer->any_number ? objective_read_window(read) : 1;
    if (step_out != NULL) {
        *step_out = window > 0         ? reducer->last_step
                    : read == READ_MAX ? reducer->max_step
                                       : reducer->min_step;
    }
    return window > 0         ? trailing_mean(reducer, window)
           : read == READ_MAX ? reducer->max
                              : reducer->min;
}

double reduce_curve(const double *values, size_t len, enum objective_read read)
{
    struct reducer reducer = { .len = 0 };
    for (size_t i = 0; i < len; i++) {
        reducer_add(&reducer, 0, values[i]);
    }
    return reducer_value(&reducer, read, NULL);
}
