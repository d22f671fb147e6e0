/* SPDX-License-Identifier: Apache-2.0 */
/* sample.h – a bounded uniform sample: all rows whose key is below a limit. A key is
 * the hash of a row's id, or a random number. The limit falls to the key of each
 * evicted row and never rises, so short rows are no likelier to be kept than long ones.
 * Pure. */
#ifndef SERVING_MONITOR_SAMPLE_H
#define SERVING_MONITOR_SAMPLE_H

#include "base/heap.h"
#include "base/map.h"
#include "serving/model/work.h"
#include "serving/monitor/row.h"

#define SAMPLE_ROWS_MAX  10000u
#define SAMPLE_BYTES_MAX ((size_t)64 * 1024 * 1024)

/* The texts are JSON, for base/json_view.h, and point into `line`. */
struct sample_row {
    struct heap_node node; /* private, like `refs` */
    size_t refs;
    int64_t key;
    int64_t time_ms;
    struct str id; /* from row_add_id, with its quotes; empty: none */
    struct str input;
    struct str prediction;
    size_t len;
    char line[]; /* as stored, without its newline */
};

struct sample {
    struct map_u64 rows; /* struct sample_row by key; iterate with map_u64_next */
    uint64_t seen;       /* predicted rows, also those with a repeated id */
    uint64_t skipped;    /* rows that could not be matched with a prediction */
    uint64_t repeated;   /* rows below the limit whose id was in the sample already */
    uint64_t without_id; /* rows that had no id */
    int64_t limit;
    size_t bytes;
    uint64_t counter;    /* the key of the next row without an id derives from it */
    struct heap largest; /* private, like the rest */
    char *head;          /* of the latest request with a kept row, and its row_format */
    json_t *format;
};

/* The seed determines the keys of rows without an id. */
void sample_init(struct sample *sample, uint64_t seed);
void sample_fini(struct sample *sample);
#define AUTO_SAMPLE CLEANUP(sample_fini)
/* The probability with which a row was kept. */
double sample_rate(const struct sample *sample);

/* Offers the rows of a request with the model's response. */
void sample_add(struct sample *sample,
                const struct signature *signature,
                const struct work *work,
                struct str response,
                int64_t time_ms);
/* A copy that shares the rows. Another thread may read it, but only this one may free
 * it. */
void sample_share(const struct sample *sample, struct sample *out);

/* Appends the stored form: a line of counts, and then, if `with_rows`, a line per row.
 */
void sample_print(const struct sample *sample, bool with_rows, struct strbuf *out);
/* Merges a stored sample into this one. Of rows with one id the earliest stays. */
enum err_code
sample_merge(struct sample *sample, struct str text, struct err *err) MUST_USE;

#endif
