/* SPDX-License-Identifier: Apache-2.0 */
/* labels.c – ids match exactly, after row_id. Near misses are reported but not joined,
 * because 007 and 7 may be different orders. */
#include "serving/monitor/monitor.h"

#include <math.h>

#include "base/ascii.h"
#include "base/json_reader.h"

#define TEXT_BYTES_MAX (SIZE_MAX / 2)
/* Excel saves 12 digits or more as 1.23457E+11, or as text with zeros after the 15th.
 */
#define LONG_DIGITS  12
#define EXACT_DIGITS 15

static void id_destroy(struct labels_id *id)
{
    mem_free(id->label);
    mem_free(id->similar);
    mem_free(id);
}

static void row_fini(struct labels_row *row)
{
    mem_free(row->prediction);
    mem_free(row->input);
}

void labels_fini(struct labels *labels)
{
    vec_fini_all(&labels->rows, row_fini);
    map_str_destroy_all(&labels->ids, id_destroy);
    map_u64_fini(&labels->similar);
    mem_free(labels->first_unknown);
    json_decref(labels->warnings);
}

void labels_warn(struct labels *labels, const char *fmt, ...)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(TEXT_BYTES_MAX);
    va_list args;
    va_start(args, fmt);
    strbuf_addv(&text, fmt, args);
    va_end(args);
    labels->warnings = labels->warnings != NULL ? labels->warnings : json_array();
    json_push(labels->warnings, json_utf8(strbuf_cstr(&text)));
}

/* The length of the prefix that has only these characters. */
static size_t span(struct str text, const char *characters)
{
    size_t len = 0;
    while (len < text.len && strchr(characters, text.ptr[len]) != NULL) {
        len++;
    }
    return len;
}

/* Ignores case, leading zeros, and the separators of formatted numbers. */
static uint64_t hash_loosely(struct str id)
{
    uint64_t hash = 0;
    id.len -= str_ends(id, STR_LIT(",00")) ? 3 : str_ends(id, STR_LIT(",0")) ? 2 : 0;
    for (size_t i = span(id, "0"); i < id.len; i++) {
        if (strchr(",.' ", id.ptr[i]) == NULL) {
            hash = hash * 0x100000001b3u + (uint8_t)ascii_lower(id.ptr[i]);
        }
    }
    return hash;
}

static bool is_long(struct str id)
{
    return id.len >= LONG_DIGITS && span(id, "0123456789") == id.len;
}

static bool looks_rounded(struct str id)
{
    struct str tail = str_sub(id, EXACT_DIGITS, id.len);
    return is_long(id) ? tail.len > 0 && span(tail, "0") == tail.len
                       : span(id, "0123456789.,eE+") == id.len && str_chr(id, '+') > 0
                             && str_chr(id, '+') < id.len;
}

size_t labels_add_window(struct labels *labels,
                         const struct sample *sample,
                         int64_t since_ms,
                         json_t *window)
{
    AUTO_STRBUF struct strbuf room = STRBUF_INIT(TEXT_BYTES_MAX);
    size_t first = labels->rows.len;
    size_t sampled = 0;
    double weight = 1.0 / sample_rate(sample);
    void *value = NULL;
    for (size_t pos = 0; map_u64_next(&sample->rows, &pos, NULL, &value);) {
        const struct sample_row *kept = value;
        struct str text = row_id(kept->id, &room);
        if (kept->time_ms < since_ms) {
            continue;
        }
        sampled++;
        labels->served +=
            weight; /* as in labels_end, so that full coverage is exactly 1 */
        if (text.len == 0) {
            continue;
        }
        struct labels_id *id = map_str_get(&labels->ids, text);
        labels->repeated += id != NULL;
        labels->has_long_ids |= is_long(text) && !looks_rounded(text);
        if (id == NULL) {
            id = mem_alloc(sizeof *id);
            (void)map_str_set(&labels->ids, text, id);
            (void)map_u64_set(&labels->similar, hash_loosely(text), id);
        }
        const struct labels_row row = {
            .id = id,
            .prediction = mem_strndup(kept->prediction.ptr, kept->prediction.len),
            .input = labels->keeps_inputs
                         ? mem_strndup(kept->input.ptr, kept->input.len)
                         : NULL,
            .weight = weight,
            .window = window,
        };
        vec_push(&labels->rows, row);
    }
    json_put_f64(window, "sampling_rate", sample_rate(sample));
    json_put_i64(window, "rows_sampled", (int64_t)sampled);
    json_put_i64(window, "rows_labelled", 0);
    return sampled - (labels->rows.len - first);
}

static void add_unknown(struct labels *labels, struct str text)
{
    struct labels_id *id = map_u64_get(&labels->similar, hash_loosely(text));
    if (labels->unknown++ == 0) {
        labels->first_unknown = mem_strndup(text.ptr, text.len);
    }
    if (id != NULL && id->similar == NULL) {
        id->similar = mem_strndup(text.ptr, text.len);
    }
}

void labels_add(struct labels *labels, struct str id, struct str label, size_t line)
{
    AUTO_STRBUF struct strbuf id_room = STRBUF_INIT(TEXT_BYTES_MAX);
    AUTO_STRBUF struct strbuf label_room = STRBUF_INIT(TEXT_BYTES_MAX);
    struct str text = row_id(id, &id_room);
    struct str value = row_id(label, &label_room); /* 1, 1.0 and "1" do not conflict */
    labels->read++;
    if (text.len == 0 || value.len == 0) {
        labels->empty++;
        return;
    }
    struct labels_id *found = map_str_get(&labels->ids, text);
    labels->rounded += looks_rounded(text);
    labels->exact += text.len > EXACT_DIGITS && is_long(text) && !looks_rounded(text);
    if (found == NULL) {
        add_unknown(labels, text);
    } else if (found->label == NULL) {
        found->label = mem_strndup(label.ptr, label.len);
        found->line = line;
    } else if (str_eq(value, row_id(str_from(found->label), &id_room))) {
        labels->duplicate++;
    } else if (!found->has_conflict) {
        found->has_conflict = true;
        labels->conflicting++;
    }
}

/* Names an example of each kind of sampled id that has no label. */
static void warn_ids(struct labels *labels)
{
    const char *text = NULL;
    const char *unlabelled = NULL;
    const char *conflict = NULL;
    const char *similar[2] = { NULL };
    size_t similar_len = 0;
    void *value = NULL;
    for (size_t pos = 0; map_str_next(&labels->ids, &pos, &text, &value);) {
        const struct labels_id *id = value;
        unlabelled = id->label == NULL ? text : unlabelled;
        conflict = id->has_conflict ? text : conflict;
        if (id->label == NULL && id->similar != NULL && similar_len++ == 0) {
            similar[0] = text;
            similar[1] = id->similar;
        }
    }
    if (conflict != NULL) {
        labels_warn(labels,
                    "%zu sampled ids, such as '%.60s', have conflicting labels and "
                    "count as unlabelled: keep one label for each id",
                    labels->conflicting, conflict);
    }
    /* Labels for every row, or a file of only served rows, would match this many. */
    double possible = fmin(labels->served, (double)(labels->read - labels->empty));
    if (similar_len > 0) {
        labels_warn(
            labels,
            "%zu sampled ids have no label because of case, leading zeros or "
            "separators, such as "
            "'%.60s', which is '%.60s' in the labels: write them as in the requests",
            similar_len, similar[0], similar[1]);
    } else if (labels->has_long_ids && labels->rounded > labels->exact) {
        labels_warn(labels,
                    "%zu ids of the labels look rounded, as by a spreadsheet, and may "
                    "match no row or the wrong one: export the ids as text",
                    labels->rounded);
    } else if (unlabelled != NULL && labels->unknown > 0
               && labels->coverage * labels->served < possible / 2.0) {
        labels_warn(
            labels,
            "most labels match no served row: check that they are of this period, and "
            "that their ids ('%.60s') are written like the served ones ('%.60s')",
            labels->first_unknown, unlabelled);
    }
}

void labels_end(struct labels *labels)
{
    size_t len = 0;
    double labelled = 0.0;
    for (size_t i = 0; i < labels->rows.len; i++) {
        struct labels_row *row = &labels->rows.ptr[i];
        if (row->id->label == NULL || row->id->has_conflict) {
            row_fini(row);
            continue;
        }
        json_put_i64(row->window, "rows_labelled",
                     json_int(row->window, "rows_labelled") + 1);
        labelled += row->weight;
        labels->rows.ptr[len++] = *row;
    }
    labels->rows.len = len;
    labels->coverage = len > 0 ? labelled / labels->served : 0.0;
    warn_ids(labels);
    if (labels->repeated > 0) {
        labels_warn(
            labels,
            "%zu sampled rows have an id that was also served in an earlier window: "
            "each window's prediction is measured against the id's one label",
            labels->repeated);
    }
}
