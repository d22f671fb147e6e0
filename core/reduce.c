/* SPDX-License-Identifier: Apache-2.0 */
/* reduce.c – the names and the arithmetic of `read`. */
#include "core/reduce.h"

#include <math.h>
#include <stdio.h>

#include "base/minmax.h"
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

/* Clients log step 0 if they are given none. Other equal steps are a file that repeats
 * what was printed, with its own times. */
bool report_is_late(struct report_point report, struct report_point arrived)
{
    return report.time_ms < arrived.time_ms
           && (report.step < arrived.step || (report.step == 0 && arrived.step == 0));
}

void reports_settle_last(struct report_point *reports, size_t len)
{
    const struct report_point last = reports[len - 1];
    size_t at = len - 1;
    for (;
         at > 0 && len - at <= READ_WINDOW_MAX && report_is_late(last, reports[at - 1]);
         at--) {
        reports[at] = reports[at - 1];
    }
    reports[at] = last;
}

void reducer_add(struct reducer *reducer, struct report_point report)
{
    int64_t step = report.step;
    double value = report.value;
    if (reducer->recent_len == ARRAY_LEN(reducer->recent)) {
        memmove(reducer->recent,
                reducer->recent + reducer->recent_len - READ_WINDOW_MAX,
                READ_WINDOW_MAX * sizeof *reducer->recent);
        reducer->recent_len = READ_WINDOW_MAX;
    }
    reducer->len++;
    reducer->recent[reducer->recent_len++] = report;
    reports_settle_last(reducer->recent, reducer->recent_len);
    reducer->last_step = reducer->recent[reducer->recent_len - 1].step;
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
    double values[READ_WINDOW_MAX] = {};
    size_t len = MIN_OF(window, reducer->len);
    for (size_t i = 0; i < len; i++) {
        values[i] = reducer->recent[reducer->recent_len - len + i].value;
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
        reducer_add(&reducer, (struct report_point){ .value = values[i] });
    }
    return reducer_value(&reducer, read, NULL);
}
