/* SPDX-License-Identifier: Apache-2.0 */
/* labels.h – joins labels to sampled predictions by id. Only labels of sampled ids are
 * kept, so there may be any number of others. Pure.
 *
 * Zero a struct labels, add all windows, then all labels, and call labels_end. */
#ifndef SERVING_MONITOR_LABELS_H
#define SERVING_MONITOR_LABELS_H

#include "base/vec.h"
#include "serving/monitor/sample.h"

/* A sampled id. All owned. */
struct labels_id {
    char *label; /* JSON; NULL: none */
    size_t line; /* of the label */
    bool has_conflict;
    char *similar; /* an unknown id that differs only in case or leading zeros */
};

struct labels_row {
    const struct labels_id *id;
    char *prediction; /* JSON; owned */
    char *input;      /* likewise; NULL without `keeps_inputs` */
    double weight;    /* the number of served rows that it stands for */
    json_t *window;   /* borrowed */
};

struct labels {
    bool keeps_inputs;
    VEC(struct labels_row) rows; /* after labels_end, only those with a label */
    double served;               /* estimated rows of all windows */
    double coverage;             /* after labels_end: the share of them with a label */
    json_t *warnings;            /* strings; NULL: none */
    /* Of the labels. */
    size_t read, empty, unknown, duplicate, conflicting;
    /* Private. */
    struct map_str ids;
    struct map_u64 similar;
    char *first_unknown;
    size_t repeated;       /* rows whose id is in an earlier window too */
    bool has_long_ids;     /* a spreadsheet would round them */
    size_t rounded, exact; /* long ids of the labels */
};
void labels_fini(struct labels *labels);
void labels_warn(struct labels *labels, const char *fmt, ...) PRINTF_LIKE(2, 3);

/* Adds the rows from since_ms on. The window gets "sampling_rate" and "rows_sampled",
 * and from labels_end "rows_labelled". Returns how many of these rows have no id. */
size_t labels_add_window(struct labels *labels,
                         const struct sample *sample,
                         int64_t since_ms,
                         json_t *window);
/* id and label are JSON values. */
void labels_add(struct labels *labels, struct str id, struct str label, size_t line);
void labels_end(struct labels *labels);

#endif
