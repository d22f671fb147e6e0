/* SPDX-License-Identifier: Apache-2.0 */
/* wandb_file.c – splits a file into W&B's records, and extracts their numbers.
 *
 * A run file is a LevelDB log behind a 7-byte signature. A record is split into chunks:
 *
 *   CRC-32 of type and data (4) | length of data (2) | type (1) | data
 *
 * Chunks do not cross 32 KiB blocks, and the rest of a block that is too short for a
 * chunk's header is padding. The hook's file has the same chunks, but no signature and
 * no blocks, so that several processes can append to it without a lock. */
#include "metrics/formats/formats.h"

#include <zlib.h>

#include "base/base.h"
#include "base/json.h"
#include "base/loose_json.h"
#include "core/entry.h"
#include "metrics/formats/internal.h"
#include "metrics/formats/wandb.pb-c.h"

#define BLOCK_BYTES  32768u
#define HEADER_BYTES 7u
/* Followed by one byte for the version. */
#define SIGNATURE ":W&B\xe1\xbe"

enum chunk_type {
    CHUNK_FULL = 1,
    CHUNK_FIRST,
    CHUNK_MIDDLE,
    CHUNK_LAST
};

enum destination {
    TO_ROW,
    TO_SUMMARY,
    TO_CONFIG
};

typedef VEC(Wandb__Item *) item_list;

struct wandb_file {
    enum wandb_file_kind kind;
    struct wandb_curves *curves;
    wandb_config_fn on_config;
    void *ctx;
    uint64_t offset;      /* of the first byte in `chunk` */
    struct strbuf chunk;  /* incomplete, with its header */
    struct strbuf record; /* data of the chunks so far */
    bool in_record;       /* after CHUNK_FIRST */
    int64_t rows;         /* complete rows so far */
    bool has_failed_run;
    bool has_own_steps; /* the program passes `step=` */
};

/* ---- values ---- */

static struct str bytes_str(ProtobufCBinaryData bytes)
{
    return str_from_n((const char *)bytes.data, bytes.len);
}

static void
read_config_value(const struct wandb_file *file, const char *name, const json_t *value)
{
    AUTO_FREE char *text = json_is_string(value) ? mem_strdup(json_string_value(value))
                                                 : json_dump_line(value);
    file->on_config(file->ctx, name, text);
}

static void read_metric_value(const struct wandb_file *file,
                              enum destination to,
                              const char *name,
                              const json_t *value,
                              const struct metric_sink *sink)
{
    double number = 0;
    bool is_number =
        json_f64_value(value, &number) == ERR_OK
        || (json_is_string(value)
            && num_parse_f64_ext(str_from(json_string_value(value)), &number)
                   == ERR_OK);
    if (json_is_real(value)) {
        wandb_curves_note_float(file->curves, str_from(name));
    }
    if (json_is_null(value) || (is_number && to == TO_ROW)) {
        wandb_curves_add(file->curves, str_from(name), is_number ? &number : NULL);
    } else if (is_number) {
        wandb_curves_summary(file->curves, str_from(name), number, sink);
    }
}

/* Nested dicts get dotted names, as in W&B. Those with `_type` are images, tables and
 * histograms. NOLINTNEXTLINE(misc-no-recursion): the depth is at most JSON_DEPTH_MAX */
static void read_value(const struct wandb_file *file,
                       enum destination to,
                       struct str path,
                       json_t *value,
                       const struct metric_sink *sink)
{
    const char *key = NULL;
    json_t *member = NULL;
    AUTO_FREE char *name = entry_name_mend(ENTRY_METRIC, path);
    if (!json_is_object(value) && to == TO_CONFIG) {
        read_config_value(file, name, value);
    } else if (!json_is_object(value)) {
        read_metric_value(file, to, name, value, sink);
    } else if (json_object_get(value, "_type") == NULL) {
        json_object_foreach(value, key, member)
        {
            AUTO_FREE char *inner = mem_printf("%s.%s", name, key);
            read_value(file, to, str_from(inner), member, sink);
        }
    }
}

static void item_path(const Wandb__Item *item, struct strbuf *out)
{
    strbuf_add_str(out, bytes_str(item->key));
    for (size_t i = 0; i < item->n_nested_key; i++) {
        strbuf_adds(out, out->len > 0 ? "." : "");
        strbuf_add_str(out, bytes_str(item->nested_key[i]));
    }
}

/* NULL: the text is no JSON, even with Python's NaN and Infinity. */
static json_t *parse_value(struct str text)
{
    json_t *value = NULL;
    if (text.len == 0 || json_parse(text.ptr, text.len, &value, NULL) == ERR_OK) {
        return value;
    }
    AUTO_STRBUF struct strbuf strict = STRBUF_INIT(JSON_BYTES_MAX);
    loose_json_add(text, &strict);
    return json_parse(strbuf_cstr(&strict), strict.len, &value, NULL) == ERR_OK ? value
                                                                                : NULL;
}

/* In run files, an image or table is flattened into items that follow no order. */
static void find_media(Wandb__Item *const *items, size_t len, struct map_str *media)
{
    for (size_t i = 0; i < len; i++) {
        AUTO_STRBUF struct strbuf path = STRBUF_INIT(LINE_BYTES_MAX);
        item_path(items[i], &path);
        struct str name = str_from(strbuf_cstr(&path));
        if (str_ends(name, STR_LIT("._type"))
            && name.len <= (size_t)METRIC_NAME_BYTES_MAX) {
            map_str_set(media, str_sub(name, 0, name.len - strlen("._type")), NULL);
        }
    }
}

static bool is_in_media(const struct map_str *media, struct str name)
{
    for (size_t i = 0; i < name.len && i < (size_t)METRIC_NAME_BYTES_MAX; i++) {
        if (name.ptr[i] == '.' && map_str_has(media, str_sub(name, 0, i))) {
            return true;
        }
    }
    return false;
}

static void read_items(const struct wandb_file *file,
                       enum destination to,
                       Wandb__Item *const *items,
                       size_t len,
                       const struct metric_sink *sink)
{
    struct map_str media = {};
    find_media(items, len, &media);
    for (size_t i = 0; i < len; i++) {
        AUTO_STRBUF struct strbuf path = STRBUF_INIT(LINE_BYTES_MAX);
        item_path(items[i], &path);
        struct str name = str_from(strbuf_cstr(&path));
        /* Names such as _runtime and _step are W&B's own. */
        if (name.len == 0 || name.ptr[0] == '_' || is_in_media(&media, name)) {
            continue;
        }
        AUTO_JSON json_t *value = parse_value(bytes_str(items[i]->value_json));
        if (value != NULL) {
            read_value(file, to, name, value, sink);
        }
    }
    map_str_fini(&media);
}

/* ---- records ---- */

/* One call of wandb.log. With `step=`, W&B keeps the row open until a later step is
 * logged; pruning cannot wait that long, and the step is known already. */
static void read_call(const struct wandb_file *file,
                      const Wandb__History *call,
                      const struct metric_sink *sink)
{
    if (call->step != NULL) {
        wandb_curves_commit(file->curves, NULL, sink);
    }
    read_items(file, TO_ROW, call->item, call->n_item, sink);
    if (call->step != NULL) {
        wandb_curves_commit(file->curves, &call->step->num, sink);
    } else if (call->action == NULL || call->action->flush) {
        wandb_curves_commit(file->curves, NULL, sink);
    }
}

/* A complete row always has a step, which without `step=` is the row's number. */
static void read_row(struct wandb_file *file,
                     const Wandb__History *row,
                     const struct metric_sink *sink)
{
    int64_t step = row->step != NULL ? row->step->num : file->rows;
    file->has_own_steps |= step != file->rows;
    file->rows++;
    read_items(file, TO_ROW, row->item, row->n_item, sink);
    wandb_curves_commit(file->curves, file->has_own_steps ? &step : NULL, sink);
}

/* A sweep's `opt.lr` or `weight-decay` does not replace the program's {"opt": {"lr":
 * …}} or `weight_decay`. The program's spelling is read last, because it is the one in
 * use. */
static void read_config(const struct wandb_file *file,
                        const Wandb__Update *config,
                        const struct metric_sink *sink)
{
    for (int pass = 0; pass < 2; pass++) {
        AUTO_VEC item_list items = {};
        for (size_t i = 0; i < config->n_item; i++) {
            struct str key = bytes_str(config->item[i]->key);
            if ((str_contains(key, ".") || str_contains(key, "-")) == (pass == 0)) {
                /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
                vec_push(&items, config->item[i]);
            }
        }
        read_items(file, TO_CONFIG, items.ptr, items.len, sink);
    }
}

static void read_definition(const struct wandb_file *file, const Wandb__Metric *metric)
{
    struct str name =
        bytes_str(metric->name.len > 0 ? metric->name : metric->glob_name);
    struct str step_metric = bytes_str(metric->step_metric);
    if (metric_name_is_valid(name) && metric_name_is_valid(step_metric)) {
        wandb_curves_define(file->curves, name, step_metric);
    }
}

static void read_record(struct wandb_file *file, const struct metric_sink *sink)
{
    Wandb__Record *record = wandb__record__unpack(
        NULL, file->record.len, (const uint8_t *)strbuf_cstr(&file->record));
    if (record == NULL) {
        return;
    }
    /* Only the program's records name their run. The service adds summaries of its own,
     * which repeat the rows. */
    if (record->info != NULL) {
        wandb_curves_select_run(file->curves, bytes_str(record->info->stream_id), sink);
    }
    const Wandb__Update *summary = record->info != NULL ? record->summary : NULL;
    const Wandb__Update *config =
        record->run != NULL ? record->run->config : record->config;
    if (record->request != NULL && record->request->partial_history != NULL) {
        read_call(file, record->request->partial_history, sink);
    } else if (record->history != NULL) {
        read_row(file, record->history, sink);
    } else if (record->metric != NULL) {
        read_definition(file, record->metric);
    } else if (summary != NULL) {
        read_items(file, TO_SUMMARY, summary->item, summary->n_item, sink);
    } else if (config != NULL) {
        read_config(file, config, sink);
    }
    file->has_failed_run |= record->exit != NULL && record->exit->exit_code != 0;
    wandb__record__free_unpacked(record, NULL);
}

/* ---- chunks ---- */

/* False: it is damaged. */
static bool read_chunk(struct wandb_file *file, const struct metric_sink *sink)
{
    const uint8_t *chunk = (const uint8_t *)file->chunk.ptr;
    size_t len = file->chunk.len - HEADER_BYTES;
    const uint8_t *type = chunk + HEADER_BYTES - 1;
    bool starts = *type == CHUNK_FULL || *type == CHUNK_FIRST;
    bool ends = *type == CHUNK_FULL || *type == CHUNK_LAST;
    if (little_endian_get(chunk, 4) != crc32(0, type, (uInt)(1 + len))
        || *type < CHUNK_FULL || *type > CHUNK_LAST || starts == file->in_record
        || file->record.len + len > WANDB_RECORD_BYTES_MAX) {
        return false;
    }
    strbuf_add(&file->record, type + 1, len);
    file->in_record = !ends;
    if (ends) {
        read_record(file, sink);
        strbuf_reset(&file->record);
    }
    return true;
}

/* Moves bytes into the chunk until it has `want`; false: they do not suffice. */
static bool chunk_fill(struct wandb_file *file, struct str *bytes, size_t want)
{
    size_t missing = want > file->chunk.len ? want - file->chunk.len : 0;
    struct str taken = str_sub(*bytes, 0, missing);
    strbuf_add_str(&file->chunk, taken);
    *bytes = str_sub(*bytes, taken.len, bytes->len);
    return taken.len == missing;
}

bool wandb_file_feed(struct wandb_file *file,
                     struct str bytes,
                     const struct metric_sink *sink)
{
    bool has_blocks = file->kind == WANDB_FILE_RUN;
    for (;;) {
        size_t block_rest = BLOCK_BYTES - (size_t)(file->offset % BLOCK_BYTES);
        bool is_padding = has_blocks && block_rest < HEADER_BYTES;
        if (!chunk_fill(file, &bytes, is_padding ? block_rest : HEADER_BYTES)) {
            return true;
        }
        if (has_blocks && file->offset == 0) {
            if (!str_starts(strbuf_str(&file->chunk), STR_LIT(SIGNATURE))) {
                return false;
            }
        } else if (!is_padding) {
            uint64_t len = little_endian_get((const uint8_t *)file->chunk.ptr + 4, 2);
            if (!chunk_fill(file, &bytes, HEADER_BYTES + (size_t)len)) {
                return true;
            }
            if (!read_chunk(file, sink)) {
                return false;
            }
        }
        file->offset += file->chunk.len;
        strbuf_reset(&file->chunk);
    }
}

bool wandb_file_has_failed_run(const struct wandb_file *file)
{
    return file->has_failed_run;
}

struct wandb_file *wandb_file_create(enum wandb_file_kind kind,
                                     struct wandb_curves *curves,
                                     wandb_config_fn on_config,
                                     void *ctx)
{
    struct wandb_file *file = mem_alloc(sizeof *file);
    *file = (struct wandb_file){ .kind = kind,
                                 .curves = curves,
                                 .on_config = on_config,
                                 .ctx = ctx,
                                 .chunk = STRBUF_INIT(HEADER_BYTES + UINT16_MAX),
                                 .record = STRBUF_INIT(WANDB_RECORD_BYTES_MAX) };
    return file;
}

void wandb_file_destroy(struct wandb_file *file)
{
    if (file != NULL) {
        strbuf_fini(&file->chunk);
        strbuf_fini(&file->record);
        mem_free(file);
    }
}
