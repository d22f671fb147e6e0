/* SPDX-License-Identifier: Apache-2.0 */
/* search_rows.c – the best rows seen so far, and page tokens.
 *
 * Rows arrive in any order and are gathered; whenever twice as many as wanted are
 * there, they are sorted and the worse half is dropped. From then on a row that is
 * worse than the worst kept is dropped at once. A token holds the last row's values,
 * not a count of rows, so runs that come or go meanwhile shift nothing. Does not know
 * SQL.
 */
#include "store/track/search.h"

#include <math.h>
#include <string.h>

#include "base/ascii.h"
#include "base/assert.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "store/blob.h"

/* A token's bytes: a few texts of TAG_VALUE_BYTES_MAX. */
#define TOKEN_BYTES_MAX ((size_t)256 * 1024)

void search_row_fini(struct search_row *row, size_t values_len)
{
    for (size_t i = 0; row->values != NULL && i < values_len; i++) {
        mem_free(row->values[i].text);
    }
    mem_free(row->values);
    row->values = NULL;
}

static void cut(struct search_rows *rows, size_t len)
{
    while (rows->items.len > len) {
        search_row_fini(&rows->items.ptr[--rows->items.len], rows->order->keys.len);
    }
}

void search_rows_reset(struct search_rows *rows)
{
    cut(rows, 0);
    rows->full = false;
}

void search_rows_fini(struct search_rows *rows)
{
    cut(rows, 0);
    vec_fini(&rows->items);
}

/* What has no number or text comes last, whatever the direction. */
int search_value_cmp(const struct search_value *a,
                     const struct search_value *b,
                     bool descending)
{
    if (a->rank != b->rank) {
        return a->rank < b->rank ? -1 : 1;
    }
    int cmp = a->number < b->number ? -1 : a->number > b->number;
    if (cmp == 0 && a->text != NULL && b->text != NULL) {
        cmp = strcmp(a->text, b->text);
    }
    return descending ? -cmp : cmp;
}

/* <0, 0, >0 as a stands before b. */
static int search_row_cmp(const struct filter_order *order,
                          const struct search_row *a,
                          const struct search_row *b)
{
    for (size_t i = 0; i < order->keys.len; i++) {
        int cmp = search_value_cmp(&a->values[i], &b->values[i],
                                   order->keys.ptr[i].descending);
        if (cmp != 0) {
            return cmp;
        }
    }
    return memcmp(a->uuid, b->uuid, sizeof a->uuid);
}

/* ---- the best ---- */

/* Merge sort, because qsort passes no order to its comparison. */
static void sort(const struct filter_order *order, struct search_row *rows, size_t len)
{
    struct search_row *other = mem_alloc_array(len, sizeof *other);
    struct search_row *from = rows;
    struct search_row *to = other;
    for (size_t width = 1; width < len; width *= 2) {
        for (size_t at = 0; at < len; at += 2 * width) {
            size_t middle = MIN_OF(at + width, len);
            size_t end = MIN_OF(at + 2 * width, len);
            size_t i = at;
            size_t k = middle;
            for (size_t out = at; out < end; out++) {
                bool left =
                    k == end
                    || (i < middle && search_row_cmp(order, &from[i], &from[k]) <= 0);
                to[out] = left ? from[i++] : from[k++];
            }
        }
        struct search_row *swap = from;
        from = to;
        to = swap;
    }
    if (from != rows) {
        memcpy(rows, from, len * sizeof *rows);
    }
    mem_free(other);
}

void search_rows_finish(struct search_rows *rows)
{
    sort(rows->order, rows->items.ptr, rows->items.len);
    cut(rows, rows->want);
    rows->full = rows->items.len == rows->want;
}

/* By the first `len` values. */
static int cmp_first(const struct search_rows *rows,
                     const struct search_row *a,
                     const struct search_row *b,
                     size_t len)
{
    int cmp = 0;
    for (size_t i = 0; i < len && cmp == 0; i++) {
        cmp = search_value_cmp(&a->values[i], &b->values[i],
                               rows->order->keys.ptr[i].descending);
    }
    return cmp;
}

bool search_rows_may_want(const struct search_rows *rows,
                          const struct search_value *first)
{
    bool descending = rows->order->keys.ptr[0].descending;
    return (!rows->full
            || search_value_cmp(first, &rows->items.ptr[rows->want - 1].values[0],
                                descending)
                   <= 0)
           && (rows->after == NULL
               || search_value_cmp(&rows->after->values[0], first, descending) <= 0);
}

void search_rows_add(struct search_rows *rows,
                     struct search_row row,
                     size_t ordered,
                     bool *done_out)
{
    size_t len = rows->items.len;
    *done_out = false;
    bool complete = ordered > 0 && len >= rows->want && !rows->full
                    && cmp_first(rows, &row, &rows->items.ptr[len - 1], ordered) != 0;
    if (complete || len >= 2 * rows->want + 16) {
        search_rows_finish(rows);
    }
    const struct search_row *worst =
        rows->full ? &rows->items.ptr[rows->want - 1] : NULL;
    bool behind =
        rows->after == NULL || search_row_cmp(rows->order, rows->after, &row) < 0;
    if (worst != NULL && ordered > 0 && cmp_first(rows, worst, &row, ordered) < 0) {
        *done_out = true;
        behind = false;
    }
    if (!behind || (worst != NULL && search_row_cmp(rows->order, worst, &row) <= 0)) {
        search_row_fini(&row, rows->order->keys.len);
        return;
    }
    vec_push(&rows->items, row);
}

/* ---- tokens ---- */

static uint64_t checksum(uint64_t check, const uint8_t *bytes, size_t len)
{
    return str_hash64(str_from_n((const char *)bytes, len)) ^ check;
}

char *search_token(const struct search_row *row, size_t values_len, uint64_t check)
{
    AUTO_STRBUF struct strbuf bytes = STRBUF_INIT(TOKEN_BYTES_MAX);
    strbuf_add(&bytes, row->uuid, sizeof row->uuid);
    for (size_t i = 0; i < values_len; i++) {
        const struct search_value *value = &row->values[i];
        bool text = value->text != NULL;
        blob_put_u64(&bytes, (uint64_t)value->rank * 2 + (text ? 1 : 0));
        if (text) {
            blob_put_str(&bytes, value->text);
        }
        if (value->rank == SEARCH_VALUE) {
            blob_put_f64s(&bytes, &value->number, 1);
        }
    }
    uint64_t sum = checksum(check, (const uint8_t *)bytes.ptr, bytes.len);
    AUTO_STRBUF struct strbuf token = STRBUF_INIT(2 * TOKEN_BYTES_MAX + 32);
    strbuf_addf(&token, "%016llx", (unsigned long long)sum);
    for (size_t i = 0; i < bytes.len; i++) {
        strbuf_addf(&token, "%02x", (unsigned)(uint8_t)bytes.ptr[i]);
    }
    return strbuf_take(&token);
}

static struct search_value read_value(struct blob_reader *in)
{
    uint64_t head = blob_get_u64(in);
    struct search_value value = { .rank = (enum search_rank)(head / 2) };
    in->bad = in->bad || head > (uint64_t)2 * SEARCH_MISSING;
    if (head % 2 != 0) {
        value.text = mem_strdup(blob_get_str(in));
        in->bad = in->bad || value.text == NULL;
    }
    if (value.rank == SEARCH_VALUE) {
        value.number = blob_get_f64(in);
        in->bad = in->bad || isnan(value.number);
    }
    return value;
}

static bool
read_row(const uint8_t *bytes, size_t len, size_t values_len, struct search_row *row)
{
    struct blob_reader in = { .ptr = bytes, .len = len };
    row->values = mem_alloc_array(values_len, sizeof *row->values);
    in.at = sizeof row->uuid;
    in.bad = len < sizeof row->uuid;
    if (!in.bad) {
        memcpy(row->uuid, bytes, sizeof row->uuid);
    }
    for (size_t i = 0; i < values_len && !in.bad; i++) {
        row->values[i] = read_value(&in);
    }
    return !in.bad && in.at == len;
}

enum err_code search_token_parse(const char *text,
                                 size_t values_len,
                                 uint64_t check,
                                 struct search_row *row_out,
                                 struct err *err)
{
    size_t digits = strlen(text);
    struct search_row row = { .run = 0 };
    bool good = digits >= 16 && digits % 2 == 0 && digits <= 2 * TOKEN_BYTES_MAX
                && strspn(text, "0123456789abcdef") == digits;
    size_t len = good ? digits / 2 : 0;
    AUTO_FREE uint8_t *bytes = mem_alloc(len + 1);
    uint64_t sum = 0;
    for (size_t i = 0; i < len; i++) {
        bytes[i] =
            (uint8_t)(ascii_nibble(text[2 * i]) << 4 | ascii_nibble(text[2 * i + 1]));
        sum = i < 8 ? sum << 8 | bytes[i] : sum;
    }
    good = good && sum == checksum(check, bytes + 8, len - 8)
           && read_row(bytes + 8, len - 8, values_len, &row);
    if (!good) {
        search_row_fini(&row, values_len);
        return err_set(err, ERR_INVALID,
                       "page_token: not from this search; use the same filter, order "
                       "and runs for every page");
    }
    *row_out = row;
    return ERR_OK;
}
