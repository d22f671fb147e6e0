/* SPDX-License-Identifier: Apache-2.0 */
/* sample.c – selects, prints and merges the rows with the smallest keys. */
#include "serving/monitor/monitor.h"

#include <inttypes.h>

#include "base/json_reader.h"
#include "base/json_view.h"

/* Keys have 53 bits, which every reader of JSON keeps exact. */
#define KEY_BITS       53
#define KEY_END        ((int64_t)1 << KEY_BITS)
#define TEXT_BYTES_MAX (SIZE_MAX / 2)

void sample_init(struct sample *sample, uint64_t seed)
{
    *sample = (struct sample){ .limit = KEY_END, .counter = seed };
}

static void row_unref(struct sample_row *row)
{
    if (--row->refs == 0) {
        mem_free(row);
    }
}

void sample_fini(struct sample *sample)
{
    heap_fini(&sample->largest);
    map_u64_destroy_all(&sample->rows, row_unref);
    mem_free(sample->head);
    json_decref(sample->format);
    sample_init(sample, 0);
}

double sample_rate(const struct sample *sample)
{
    return (double)sample->limit / (double)KEY_END;
}

void sample_share(const struct sample *sample, struct sample *out)
{
    void *value = NULL;
    *out = (struct sample){ .seen = sample->seen,
                            .skipped = sample->skipped,
                            .repeated = sample->repeated,
                            .without_id = sample->without_id,
                            .limit = sample->limit,
                            .bytes = sample->bytes };
    for (size_t pos = 0; map_u64_next(&sample->rows, &pos, NULL, &value);) {
        struct sample_row *row = value;
        row->refs++;
        (void)map_u64_set(&out->rows, (uint64_t)row->key, row);
    }
}

/* ---- selection ---- */

/* The finalizer of SplitMix64: consecutive numbers get unrelated keys. */
static uint64_t mix(uint64_t x)
{
    x *= 0x9e3779b97f4a7c15u;
    x = (x ^ (x >> 30)) * 0xbf58476d1ce4e5b9u;
    x = (x ^ (x >> 27)) * 0x94d049bb133111ebu;
    return x ^ (x >> 31);
}

/* Every row pays for this, so it takes eight bytes at a time. */
static uint64_t hash_id(struct str id)
{
    uint64_t hash = mix(id.len);
    uint64_t word = 0;
    size_t at = 0;
    for (; at + sizeof word <= id.len; at += sizeof word) {
        memcpy(&word, id.ptr + at, sizeof word);
        hash = mix(hash ^ word);
    }
    for (word = 0; at < id.len; at++) {
        word = word << 8 | (unsigned char)id.ptr[at];
    }
    return mix(hash ^ word);
}

static void drop(struct sample *sample, struct sample_row *row)
{
    heap_remove(&sample->largest, &row->node);
    (void)map_u64_del(&sample->rows, (uint64_t)row->key);
    sample->bytes -= row->len;
    row_unref(row);
}

static void trim(struct sample *sample)
{
    for (struct heap_node *node; (node = heap_min(&sample->largest)) != NULL;) {
        struct sample_row *row = container_of(node, struct sample_row, node);
        if (row->key < sample->limit) {
            if (map_u64_len(&sample->rows) <= SAMPLE_ROWS_MAX
                && sample->bytes <= SAMPLE_BYTES_MAX) {
                return;
            }
            sample->limit = row->key;
        }
        drop(sample, row);
    }
}

/* The same text within the row's copy of the line. */
static struct str moved(struct str text, struct str line, const struct sample_row *row)
{
    return text.len > 0 ? str_from_n(row->line + (text.ptr - line.ptr), text.len)
                        : text;
}

/* Adds a copy of a row whose texts point into `line`. */
static void keep(struct sample *sample, const struct sample_row *from, struct str line)
{
    struct sample_row *row = mem_alloc(sizeof *row + line.len);
    *row = (struct sample_row){ .refs = 1,
                                .key = from->key,
                                .time_ms = from->time_ms,
                                .id = moved(from->id, line, row),
                                .input = moved(from->input, line, row),
                                .prediction = moved(from->prediction, line, row),
                                .len = line.len };
    memcpy(row->line, line.ptr, line.len);
    struct sample_row *other = map_u64_get(&sample->rows, (uint64_t)row->key);
    if (row->key < 0 || (other != NULL && other->time_ms <= row->time_ms)) {
        row_unref(row);
        return;
    }
    if (other != NULL) {
        drop(sample, other);
    }
    (void)map_u64_set(&sample->rows, (uint64_t)row->key, row);
    heap_push(&sample->largest, &row->node, -row->key);
    sample->bytes += row->len;
    trim(sample);
}

/* ---- requests ---- */

/* A request while its rows are offered. It is taken apart only if one is kept. */
struct offer {
    const struct signature *signature;
    const struct work *work;
    struct str response;
    int64_t time_ms;
    struct response_rows predictions;
    struct str lines; /* from row `at` on */
    size_t at;
    struct strbuf text;
};

static bool take_apart(struct sample *sample, struct offer *offer)
{
    const struct work *work = offer->work;
    if (sample->head == NULL || strcmp(sample->head, work->head) != 0) {
        mem_free(sample->head);
        json_decref(sample->format);
        sample->head = mem_strdup(work->head);
        sample->format = row_format(offer->signature, work->head);
    }
    return sample->format != NULL
           && response_split(offer->response, work->count, &offer->predictions, NULL)
                  == ERR_OK;
}

static void keep_row(
    struct sample *sample, struct offer *offer, size_t at, int64_t key, struct str id)
{
    struct strbuf *text = &offer->text;
    struct str line = { .len = 0 };
    struct str prediction = { .len = 0 };
    while (offer->at <= at && str_split_next(&offer->lines, '\n', &line)) {
        offer->at++;
    }
    if (json_view_check(offer->predictions.values.ptr[at], &prediction, NULL)
        != ERR_OK) {
        sample->skipped++;
        return;
    }
    strbuf_reset(text);
    strbuf_addf(text, "{\"key\":%" PRId64 ",\"time\":%" PRId64, key, offer->time_ms);
    strbuf_adds(text, id.len > 0 ? ",\"id\":" : "");
    size_t id_at = text->len;
    if (id.len > 0) {
        json_emit_str(id, text);
    }
    size_t id_len = text->len - id_at;
    strbuf_adds(text, ",\"input\":");
    size_t input_at = text->len;
    row_add_input(sample->format, line, text);
    size_t input_len = text->len - input_at;
    strbuf_adds(text, ",\"prediction\":");
    size_t prediction_at = text->len;
    json_view_copy(prediction, CELL_INFINITY, text);
    strbuf_addc(text, '}');
    const struct sample_row row = { .key = key,
                                    .time_ms = offer->time_ms,
                                    .id = { text->ptr + id_at, id_len },
                                    .input = { text->ptr + input_at, input_len },
                                    .prediction = { text->ptr + prediction_at,
                                                    text->len - prediction_at - 1 } };
    keep(sample, &row, strbuf_str(text));
}

void sample_add(struct sample *sample,
                const struct signature *signature,
                const struct work *work,
                struct str response,
                int64_t time_ms)
{
    struct offer offer = { signature,
                           work,
                           response,
                           time_ms,
                           .lines = str_from_n(work->rows, work->rows_len),
                           .text = STRBUF_INIT(TEXT_BYTES_MAX) };
    AUTO_STRBUF struct strbuf room = STRBUF_INIT(TEXT_BYTES_MAX);
    struct str ids = str_from(work->ids);
    sample->seen += work->count;
    for (size_t i = 0; i < work->count; i++) {
        struct str id = { .len = 0 };
        if (ids.len > 0 && str_split_next(&ids, '\n', &id)) {
            id = row_id(id, &room);
        }
        uint64_t hash = id.len > 0 ? hash_id(id) : mix(++sample->counter);
        int64_t key = (int64_t)(hash >> (64 - KEY_BITS));
        sample->without_id += id.len == 0 ? 1 : 0;
        if (key >= sample->limit) {
            continue;
        }
        if (map_u64_has(&sample->rows, (uint64_t)key)) {
            sample->repeated++;
        } else if (offer.predictions.values.len > 0 || take_apart(sample, &offer)) {
            keep_row(sample, &offer, i, key, id);
        } else {
            sample->skipped += work->count;
            break;
        }
    }
    vec_fini(&offer.predictions.values);
    mem_free(offer.predictions.text);
    strbuf_fini(&offer.text);
}

/* ---- the stored form ---- */

void sample_print(const struct sample *sample, bool with_rows, struct strbuf *out)
{
    void *value = NULL;
    strbuf_addf(
        out, "{\"seen\":%" PRIu64 ",\"skipped\":%" PRIu64 ",\"limit\":%" PRId64 "}\n",
        sample->seen, sample->skipped, sample->limit);
    for (size_t pos = 0;
         with_rows && map_u64_next(&sample->rows, &pos, NULL, &value);) {
        const struct sample_row *row = value;
        strbuf_add(out, row->line, row->len);
        strbuf_addc(out, '\n');
    }
}

static void keep_stored(struct sample *sample, struct str line)
{
    struct sample_row row = { .key = -1 };
    struct str key = { .len = 0 };
    struct str value = { .len = 0 };
    struct json_items items = json_items(line);
    while (json_items_next(&items, &key, &value)) {
        if (str_eq_c(key, "\"key\"") || str_eq_c(key, "\"time\"")) {
            IGNORE_ERR(
                num_parse_i64(value, key.ptr[1] == 'k' ? &row.key : &row.time_ms),
                "a row without a key is dropped");
        }
        row.id = str_eq_c(key, "\"id\"") ? value : row.id;
        row.input = str_eq_c(key, "\"input\"") ? value : row.input;
        row.prediction = str_eq_c(key, "\"prediction\"") ? value : row.prediction;
    }
    keep(sample, &row, line);
}

enum err_code sample_merge(struct sample *sample, struct str text, struct err *err)
{
    AUTO_JSON json_t *counts = NULL;
    struct str line = { .len = 0 };
    if (!str_split_next(&text, '\n', &line)
        || json_parse(line.ptr, line.len, &counts, NULL) != ERR_OK
        || json_int(counts, "limit") <= 0) {
        return err_set(err, ERR_CORRUPT, "not a sample of rows");
    }
    sample->seen += (uint64_t)json_int(counts, "seen");
    sample->skipped += (uint64_t)json_int(counts, "skipped");
    if (json_int(counts, "limit") < sample->limit) {
        sample->limit = json_int(counts, "limit");
        trim(sample);
    }
    while (str_split_next(&text, '\n', &line) && line.len > 0) {
        if (line.ptr[0] == '{' && json_view_check(line, &line, NULL) == ERR_OK) {
            keep_stored(sample, line);
        } else {
            sample->skipped++;
        }
    }
    return ERR_OK;
}
