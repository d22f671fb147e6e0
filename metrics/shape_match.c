/* SPDX-License-Identifier: Apache-2.0 */
/* shape_match.c – the fast path for a line that differs from an earlier one only in its
 * numbers. It gives exactly the points that the full parse would. Pure. */
#include "metrics/internal.h"

#include "base/ascii.h"
#include "base/base.h"
#include "metrics/emit/emit.h"
#include "metrics/name/name.h"
#include "metrics/tokenize/tokenize.h"

/* The number that stands where the slot is; false: it is of another kind. */
static bool read_slot(const struct line_scan *scan,
                      const struct shape_slot *slot,
                      struct str rest,
                      char *decimal,
                      struct number *out)
{
    if (slot->kind == SLOT_POINT || slot->kind == SLOT_STEP) {
        char dot = '.';
        int64_t whole = 0; /* the first fraction of a step changes what it is */
        return metric_number(rest, slot->syntax == SYNTAX_JSON ? &dot : decimal, out)
                   == NUMBER_READ
               && (slot->syntax != SYNTAX_WORD
                   || number_is_word(str_sub(rest, 0, out->len)))
               && (slot->kind == SLOT_POINT
                   || (scan->names->fractions & 1u << slot->rank) != 0
                   || (i64_from_f64(out->value, &whole) == ERR_OK
                       && !(scan->names->splits_epochs
                            && memchr(rest.ptr, '.', out->len) != NULL)));
    }
    int64_t value = 0;
    for (out->len = 0; out->len < rest.len && ascii_is_digit(rest.ptr[out->len]);
         out->len++) {
        value = value * 10 + (rest.ptr[out->len] - '0');
        if (out->len == 17) {
            return false;
        }
    }
    out->value = (double)value;
    return out->len > 0;
}

/* Whether the line is of the shape; its numbers. */
static bool has_shape(const struct line_scan *scan,
                      const struct line_shape *shape,
                      struct str line,
                      double *values)
{
    char decimal = scan->names->decimal;
    size_t from = 0; /* in the shape's text */
    size_t at = 0;
    for (size_t i = 0; i < shape->len; i++) {
        const struct shape_slot *slot = &shape->slots[i];
        size_t same = slot->at - from;
        struct number number = {};
        if (line.len - at < same
            || memcmp(line.ptr + at, shape->text + from, same) != 0) {
            return false;
        }
        at += same;
        struct str rest = str_from_n(line.ptr + at, line.len - at);
        if (!read_slot(scan, slot, rest, &decimal, &number)) {
            return false;
        }
        values[i] = number.value;
        at += number.len;
        from = slot->at + slot->len;
    }
    bool same = line.len - at == shape->text_len - from
                && memcmp(line.ptr + at, shape->text + from, line.len - at) == 0;
    if (same) {
        scan->names->decimal = decimal;
    }
    return same;
}

/* Returns whether one of them is of a series without values of its own. */
static bool
take_slots(struct line_scan *scan, const struct line_shape *shape, const double *values)
{
    bool has_new = false;
    for (size_t i = 0; i < shape->len; i++) {
        const struct shape_slot *slot = &shape->slots[i];
        if (slot->series != NULL) {
            struct observation seen = { .series = slot->series,
                                        .layout = shape->layout,
                                        .batch = -1 };
            scan_observe(scan, seen, values[i]);
            has_new |= slot->series->count == 0;
        } else if (slot->kind == SLOT_POINT) {
            scan_entry(scan, slot->entry, values[i]);
        } else if (slot->kind == SLOT_STEP) {
            scan_step_pair(scan, slot->name, slot->rank, values[i]);
        } else if (slot->kind == SLOT_STEP_BEFORE) {
            scan_step(scan, slot->rank, (int64_t)values[i]);
        }
    }
    return has_new;
}

const struct line_shape *scan_shape(struct line_scan *scan, struct str line)
{
    struct metric_names *names = scan->names;
    for (size_t i = 0; i < names->shapes_len && line.len <= SHAPE_BYTES_MAX; i++) {
        const struct line_shape *shape = &names->shapes[i];
        double values[SHAPE_SLOTS_MAX];
        if (shape->meant != names->meant || shape->printed != scan->printed
            || (shape->section_before != names->section && shape->has_pairs)
            || !has_shape(scan, shape, line, values)) {
            continue;
        }
        if (shape->has_pairs) {
            size_t from = scan->points->items.len;
            bool has_new = take_slots(scan, shape, values);
            scan_accumulate_step(scan);
            if (has_new) {
                join_outcomes(scan);
            }
            scan_settle(scan, from);
        }
        return shape;
    }
    return NULL;
}
