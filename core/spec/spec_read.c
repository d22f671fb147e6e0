/* SPDX-License-Identifier: Apache-2.0 */
/* spec_read.c – typed reading of YAML nodes, and the wording and positions of its
 * errors. */
#include "core/spec/spec_read.h"

#include "base/json.h"
#include "base/pattern.h"
#include "core/spec/spec_schema.h"

#include <inttypes.h>
#include <math.h>
#include <stdarg.h>
#include <stdio.h>

enum {
    QUOTE_BYTES_MAX = 40,
    LIST_BYTES_MAX = 120
};

/* ---- the trace, from which the JSON Schema is made ---- */

static bool is_traced(struct spec_item item)
{
    return item.node != NULL && item.r->trace != NULL
           && item.node->line == item.r->trace->line && item.node->col == 1;
}

static void trace_type(struct spec_item item, unsigned types)
{
    if (is_traced(item)) {
        item.r->trace->types |= types;
    }
}

static void
trace_keys(struct spec_item map, const char *const *keys, size_t len, bool are_all)
{
    for (size_t i = 0; is_traced(map) && i < len; i++) {
        json_put_bool(map.r->trace->keys, keys[i], true);
        map.r->trace->has_all_keys |= are_all;
    }
}

static void
trace_words(struct spec_item item, const char *const *words, size_t len, bool are_all)
{
    for (size_t i = 0; is_traced(item) && i < len; i++) {
        json_put_bool(item.r->trace->words, words[i], true);
        item.r->trace->has_all_words |= are_all;
    }
}

/* ---- faults ---- */

/* Before the one at `at`; what is too much goes at the end. */
static void insert_fault(struct spec_faults *faults, size_t at, const struct err *fault)
{
    size_t kept = faults->len < SPEC_FAULTS_MAX ? faults->len : SPEC_FAULTS_MAX - 1;
    faults->len++;
    if (at <= kept) {
        memmove(&faults->list[at + 1], &faults->list[at], (kept - at) * sizeof *fault);
        faults->list[at] = *fault;
    }
}

/* Takes back the one at `at`, if no other was lost meanwhile. */
static void drop_fault(struct spec_faults *faults, size_t at)
{
    if (faults->len <= SPEC_FAULTS_MAX && at < faults->len) {
        faults->len--;
        memmove(&faults->list[at], &faults->list[at + 1],
                (faults->len - at) * sizeof faults->list[0]);
    }
}

bool spec_fail_as(const struct spec_reader *r, const struct err *fault)
{
    ASSERT(fault->code != ERR_OK);
    insert_fault(r->faults, r->faults->len, fault);
    return false;
}

enum err_code spec_faults_first(const struct spec_faults *faults, struct err *err)
{
    const struct err *first = &faults->list[0];
    return faults->len == 0 ? ERR_OK : err_set(err, first->code, "%s", first->msg);
}

bool spec_fail(struct spec_item item, const char *fmt, ...)
{
    char text[ERR_MSG_SIZE];
    struct err fault = {};
    va_list args;
    va_start(args, fmt);
    int len = vsnprintf(text, sizeof text, fmt, args);
    va_end(args);
    ASSERT(len >= 0);
    if (is_traced(item)) {
        item.r->trace->is_refused = true;
    }
    (void)yaml_err(&fault, item.r->source, item.node, "%s", text);
    return spec_fail_as(item.r, &fault);
}

/* ---- places inside a scalar ---- */

/* The source text from the node's first character to the end of that line. */
static struct str source_line(const struct spec_reader *r, const struct yaml_node *node)
{
    struct str rest = r->text;
    struct str line = {};
    for (uint32_t i = 0; i < node->line; i++) {
        if (!str_split_next(&rest, '\n', &line)) {
            return (struct str){};
        }
    }
    size_t at = 0;
    for (uint32_t col = 1; col < node->col && at < line.len; col++) {
        at++;
        while (at < line.len && ((unsigned char)line.ptr[at] & 0xC0U) == 0x80U) {
            at++;
        }
    }
    return str_sub(line, at, SIZE_MAX);
}

/* The file position of a byte in a block scalar, whose lines follow its `|`. */
static void
place_in_block(struct spec_item item, size_t offset, struct yaml_node *place)
{
    struct str rest = str_from_n(item.node->text, item.node->text_len);
    struct str part = {};
    uint32_t below = 0;
    while (str_split_next(&rest, '\n', &part) && offset > part.len) {
        offset -= part.len + 1;
        below++;
    }
    struct yaml_node start = { .line = item.node->line + 1 + below, .col = 1 };
    struct str line = source_line(item.r, &start);
    size_t indent = str_find(line, part);
    if (indent < line.len) {
        place->line = start.line;
        place->col = (uint32_t)(1 + indent + str_chars(str_sub(part, 0, offset)));
    }
}

bool spec_fail_at(struct spec_item item, size_t offset, const char *msg)
{
    const struct yaml_node *node = item.node;
    ASSERT(node->kind == YAML_SCALAR && offset <= node->text_len);
    struct yaml_node place = { .line = node->line, .col = node->col };
    struct str line = source_line(item.r, node);
    uint32_t quote = 0;
    if (line.len > 0 && node->quoted && (line.ptr[0] == '"' || line.ptr[0] == '\'')) {
        quote = 1;
        line = str_sub(line, 1, SIZE_MAX);
    }
    /* Escapes and folding make the text differ from the file. */
    if (str_starts(line, str_from_n(node->text, node->text_len))) {
        place.col += quote + (uint32_t)str_chars(str_from_n(node->text, offset));
    } else if (node->quoted && str_starts(line, STR_LIT("|"))) {
        place_in_block(item, offset, &place);
    }
    return spec_fail(spec_at(item, &place), "%s", msg);
}

/* ---- items ---- */

struct spec_item spec_get(struct spec_item map, const char *key)
{
    return spec_item(map.r, map.node != NULL ? yaml_get(map.node, key) : NULL, key);
}

const struct yaml_node *spec_find(const struct yaml_node *root, const char *path)
{
    const struct yaml_node *node = root;
    struct str rest = str_from(path);
    struct str part;
    while (node != NULL && str_split_next(&rest, '.', &part)) {
        AUTO_FREE char *key = mem_strndup(part.ptr, part.len);
        node = yaml_get(node, key);
    }
    return node;
}

bool spec_has_value(struct spec_item item)
{
    return item.node != NULL
           && (item.node->kind != YAML_SCALAR
               || yaml_scalar_kind(item.node) != YAML_NULL);
}

bool spec_is(struct spec_item item, const char *word)
{
    trace_words(item, &word, 1, false);
    return item.node != NULL && item.node->kind == YAML_SCALAR
           && strcmp(item.node->text, word) == 0;
}

const char *spec_name(struct spec_item item, char buf[ERR_MSG_SIZE])
{
    int len = snprintf(buf, ERR_MSG_SIZE, "%s%s%s", item.in != NULL ? item.in : "",
                       item.in != NULL ? "." : "", item.name);
    ASSERT(len >= 0);
    return buf;
}

const char *spec_describe(const struct yaml_node *node, char buf[SPEC_DESCRIBE_SIZE])
{
    int len = 0;
    if (node->kind != YAML_SCALAR) {
        len = snprintf(buf, SPEC_DESCRIBE_SIZE, "a %s", yaml_kind_text(node->kind));
    } else if (yaml_scalar_kind(node) == YAML_NULL) {
        len = snprintf(buf, SPEC_DESCRIBE_SIZE, "nothing");
    } else if (node->text_len > QUOTE_BYTES_MAX) {
        len = snprintf(buf, SPEC_DESCRIBE_SIZE, "'%.*s…'", QUOTE_BYTES_MAX, node->text);
    } else {
        len = snprintf(buf, SPEC_DESCRIBE_SIZE, "'%s'", node->text);
    }
    ASSERT(len > 0);
    return buf;
}

/* ---- words ---- */

/* The shortest useful advice: the nearest spelling, else what there is. */
static void advise(struct str name,
                   const char *const *candidates,
                   size_t candidates_len,
                   struct strbuf *out)
{
    const char *nearest = str_nearest(name, candidates, candidates_len);
    if (nearest != NULL) {
        strbuf_addf(out, ", did you mean '%s'?", nearest);
        return;
    }
    strbuf_adds(out, " (known: ");
    for (size_t i = 0; i < candidates_len; i++) {
        if (out->len > LIST_BYTES_MAX) {
            strbuf_adds(out, ", …");
            break;
        }
        strbuf_addf(out, "%s%s", i > 0 ? ", " : "", candidates[i]);
    }
    strbuf_addc(out, ')');
}

/* Where a key of sweep files belongs that people look for at another level; or NULL.
 * `known` are the keys of the level at which it stands. */
static const char *
proper_place(const char *key, const char *const *known, size_t known_len)
{
    static const struct {
        const char *key, *place;
    } table[] = {
        { "trials", "budget: {trials: …}" },
        { "n_trials", "budget: {trials: …}" },
        { "sampler", "search: {sampler: …}" },
        { "pruner", "stop: {pruner: …}" },
        { "gpus", "run: {resources: {gpus: …}}" },
        { "cpus", "run: {resources: {cpus: …}}" },
        { "memory", "run: {resources: {memory: …}}" },
        { "parallel", "run: {parallel: …}" },
    };
    const char *place = NULL;
    bool is_sweep_level = text_is_one_of("budget", known, known_len);
    for (size_t i = 0; i < ARRAY_LEN(table); i++) {
        place = strcmp(table[i].key, key) == 0 ? table[i].place : place;
        is_sweep_level |= text_is_one_of(table[i].key, known, known_len);
    }
    return is_sweep_level ? place : NULL;
}

/* place: " in …" or "". */
static bool fail_unknown(struct spec_item item,
                         const char *kind,
                         const char *place,
                         const char *const *candidates,
                         size_t candidates_len)
{
    char found[SPEC_DESCRIBE_SIZE];
    struct strbuf AUTO_STRBUF advice = STRBUF_INIT(ERR_MSG_SIZE);
    const char *proper = place[0] != '\0'
                             ? proper_place(item.node->text, candidates, candidates_len)
                             : NULL;
    if (proper != NULL) {
        strbuf_addf(&advice, "; it belongs in '%s'", proper);
    } else {
        advise(str_from(item.node->text), candidates, candidates_len, &advice);
    }
    return spec_fail(item, "unknown %s %s%s%s", kind, spec_describe(item.node, found),
                     place, strbuf_cstr(&advice));
}

bool spec_unknown(struct spec_item item,
                  const char *kind,
                  const char *const *candidates,
                  size_t candidates_len)
{
    trace_words(item, candidates, candidates_len, true);
    return fail_unknown(item, kind, "", candidates, candidates_len);
}

static size_t
find_word(const char *text, const char *const *words, size_t words_len, size_t preset)
{
    for (size_t i = 0; i < words_len; i++) {
        if (strcmp(words[i], text) == 0) {
            return i;
        }
    }
    return preset;
}

/* ---- maps ---- */

/* "'budget'" or "the sweep file", with `before` in front. */
static const char *
place_name(struct spec_item map, const char *before, char buf[ERR_MSG_SIZE])
{
    char name[ERR_MSG_SIZE];
    int len = map.name != NULL
                  ? snprintf(buf, ERR_MSG_SIZE, "%s'%s'", before, spec_name(map, name))
                  : snprintf(buf, ERR_MSG_SIZE, "%sthe sweep file", before);
    ASSERT(len > 0);
    return buf;
}

static bool is_map(struct spec_item item)
{
    trace_type(item, SPEC_MAP);
    char place[ERR_MSG_SIZE];
    char found[SPEC_DESCRIBE_SIZE];
    if (item.node == NULL || item.node->kind == YAML_MAP) {
        return item.node != NULL;
    }
    return spec_fail(item, "%s must be a map, not %s", place_name(item, "", place),
                     spec_describe(item.node, found));
}

bool spec_known_keys(struct spec_item item, const char *const *keys, size_t keys_len)
{
    trace_keys(item, keys, keys_len, true);
    char place[ERR_MSG_SIZE];
    if (!is_map(item)) {
        return false;
    }
    bool known = true;
    for (size_t i = 0; i < item.node->len; i++) {
        const struct yaml_node *key = item.node->keys[i];
        if (find_word(key->text, keys, keys_len, keys_len) == keys_len) {
            known = fail_unknown(spec_at(item, key), "key",
                                 place_name(item, " in ", place), keys, keys_len);
        }
    }
    return known;
}

struct spec_map spec_map(struct spec_item item)
{
    struct spec_map map = { .item = item, .faults_before = item.r->faults->len };
    if (!is_map(item)) {
        map.item.node = NULL;
    }
    if (item.name != NULL) {
        spec_name(item, map.name);
    }
    return map;
}

struct spec_item spec_key(struct spec_map *map, const char *key)
{
    trace_keys(map->item, &key, 1, false);
    struct spec_item item = spec_get(map->item, key);
    if (find_word(key, map->keys, map->keys_len, SIZE_MAX) == SIZE_MAX) {
        ASSERT(map->keys_len < SPEC_KEYS_MAX);
        map->keys[map->keys_len++] = key;
    }
    item.in = map->plain || map->name[0] == '\0' ? NULL : map->name;
    return item;
}

struct spec_item spec_need(struct spec_map *map, const char *key, const char *hint)
{
    char name[ERR_MSG_SIZE];
    struct spec_item item = spec_key(map, key);
    if (item.node == NULL && map->item.node != NULL) {
        ASSERT(map->missing_len < SPEC_NEEDED_MAX);
        map->missing[map->missing_len].key = key;
        map->missing[map->missing_len++].fault = map->item.r->faults->len;
        spec_fail(map->item, "'%s' is missing%s", spec_name(item, name), hint);
    }
    return item;
}

bool spec_map_is_good(const struct spec_map *map)
{
    return map->item.r->faults->len == map->faults_before;
}

/* A misspelled key is not also reported as missing. */
static void forgive_missing(struct spec_map *map)
{
    const struct yaml_node *node = map->item.node;
    for (size_t m = map->missing_len; m > 0; m--) {
        const char *key = map->missing[m - 1].key;
        bool found = false;
        for (size_t i = 0; i < node->len && !found; i++) {
            const char *text = node->keys[i]->text;
            const char *nearest = str_nearest(str_from(text), map->keys, map->keys_len);
            found = nearest != NULL && strcmp(nearest, key) == 0;
        }
        if (found) {
            drop_fault(map->item.r->faults, map->missing[m - 1].fault);
        }
    }
}

bool spec_map_end(struct spec_map *map)
{
    struct spec_faults unknown = { .len = 0 };
    struct spec_reader r = *map->item.r;
    struct spec_item item = map->item;
    r.faults = &unknown;
    item.r = &r;
    if (item.node != NULL && !spec_known_keys(item, map->keys, map->keys_len)) {
        forgive_missing(map);
        for (size_t i = 0; i < unknown.len && i < SPEC_FAULTS_MAX; i++) {
            insert_fault(map->item.r->faults, map->faults_before + i, &unknown.list[i]);
        }
    }
    return spec_map_is_good(map);
}

/* ---- lists and texts ---- */

static bool expected(struct spec_item item, const char *wanted)
{
    char name[ERR_MSG_SIZE];
    char found[SPEC_DESCRIBE_SIZE];
    return spec_fail(item, "'%s' must be %s, not %s", spec_name(item, name), wanted,
                     spec_describe(item.node, found));
}

bool spec_list(struct spec_item item, size_t len_max)
{
    trace_type(item, SPEC_LIST);
    char name[ERR_MSG_SIZE];
    if (item.node == NULL) {
        return false;
    }
    if (item.node->kind != YAML_SEQ) {
        return expected(item, "a list");
    }
    if (item.node->len > len_max) {
        return spec_fail(item, "'%s' has %zu items, at most %zu are allowed",
                         spec_name(item, name), item.node->len, len_max);
    }
    return true;
}

bool spec_text(struct spec_item item, const char **out)
{
    trace_type(item, SPEC_STRING | SPEC_NUMBER);
    if (item.node == NULL) {
        return false;
    }
    if (item.node->kind != YAML_SCALAR || !spec_has_value(item)) {
        return expected(item, "a string");
    }
    *out = item.node->text;
    return true;
}

size_t spec_word(struct spec_item item,
                 const char *const *words,
                 size_t words_len,
                 size_t preset)
{
    char name[ERR_MSG_SIZE];
    const char *text = "";
    if (!spec_text(item, &text)) {
        return preset;
    }
    size_t word = find_word(text, words, words_len, words_len);
    if (word == words_len) {
        spec_unknown(item, spec_name(item, name), words, words_len);
        return preset;
    }
    return word;
}

bool spec_pattern(struct spec_item item, struct pattern **out)
{
    struct err problem = {};
    struct str text = str_from_n(item.node->text, item.node->text_len);
    return pattern_create(text, out, &problem) == ERR_OK
           || spec_fail(item, "invalid regular expression: %s", problem.msg);
}

bool spec_path_climbs(const char *path)
{
    struct str rest = str_from(path);
    struct str part;
    while (str_split_next(&rest, '/', &part)) {
        if (str_eq_c(part, "..")) {
            return true;
        }
    }
    return false;
}

/* ---- numbers ---- */

bool spec_f64(struct spec_item item, double *out)
{
    trace_type(item, SPEC_NUMBER);
    double value = 0.0;
    if (item.node == NULL) {
        return false;
    }
    if (yaml_as_f64(item.node, &value) != ERR_OK) {
        return expected(item, "a number");
    }
    if (!isfinite(value)) {
        return expected(item, "finite");
    }
    *out = value;
    return true;
}

bool spec_u32(struct spec_item item, uint32_t min, uint32_t max, uint32_t *out)
{
    trace_type(item, SPEC_INTEGER);
    int64_t value = 0;
    char wanted[64];
    if (item.node == NULL) {
        return false;
    }
    if (yaml_as_i64(item.node, &value) != ERR_OK || value < min || value > max) {
        int len = snprintf(wanted, sizeof wanted,
                           "an integer from %" PRIu32 " to %" PRIu32, min, max);
        ASSERT(len > 0 && (size_t)len < sizeof wanted);
        return expected(item, wanted);
    }
    *out = (uint32_t)value;
    return true;
}

bool spec_bool(struct spec_item item, bool *out)
{
    trace_type(item, SPEC_BOOLEAN);
    return item.node != NULL
           && (yaml_as_bool(item.node, out) == ERR_OK
               || expected(item, "true or false"));
}

void spec_size(struct spec_item item, uint64_t *bytes_out)
{
    trace_type(item, SPEC_STRING);
    const struct yaml_node *node = item.node;
    char name[ERR_MSG_SIZE];
    char found[SPEC_DESCRIBE_SIZE];
    if (node != NULL
        && (node->kind != YAML_SCALAR
            || num_parse_size_bytes(str_from_n(node->text, node->text_len), bytes_out)
                   != ERR_OK)) {
        spec_fail(item,
                  "'%s' must be a size with a unit, such as 512MiB or 2GiB, not %s",
                  spec_name(item, name), spec_describe(node, found));
    }
}

bool spec_duration(struct spec_item item, int64_t *ms_out)
{
    trace_type(item, SPEC_STRING);
    const struct yaml_node *node = item.node;
    int64_t ms = 0;
    if (node == NULL) {
        return false;
    }
    if (node->kind != YAML_SCALAR
        || num_parse_duration_ms(str_from_n(node->text, node->text_len), &ms) != ERR_OK
        || ms <= 0) {
        return expected(
            item,
            "a positive duration with a unit, such as 500ms, 10s, 30m, 12h or 2d");
    }
    *ms_out = ms;
    return true;
}

bool spec_value(struct spec_item item, struct value *out)
{
    trace_type(item, SPEC_SCALAR);
    char name[ERR_MSG_SIZE];
    const struct yaml_node *node = item.node;
    struct value value = { .kind = VALUE_NONE };
    if (node == NULL) {
        return false;
    }
    if (node->kind != YAML_SCALAR || !spec_has_value(item)) {
        return expected(item, "a number, a string, true or false");
    }
    if (str_chars(str_from(node->text)) > PARAM_VALUE_CHARS_MAX) {
        return spec_fail(item, "'%s' is longer than %d characters",
                         spec_name(item, name), PARAM_VALUE_CHARS_MAX);
    }
    if (yaml_as_i64(node, &value.as.integer) == ERR_OK) {
        value.kind = VALUE_INT;
    } else if (yaml_as_bool(node, &value.as.boolean) == ERR_OK) {
        value.kind = VALUE_BOOL;
    } else if (yaml_as_f64(node, &value.as.real) == ERR_OK) {
        value.kind = VALUE_FLOAT;
    } else {
        value.kind = VALUE_STR;
        value.as.str = node->text;
    }
    if (value.kind == VALUE_FLOAT && !isfinite(value.as.real)) {
        return expected(item, "finite");
    }
    *out = value;
    return true;
}

static bool is_json(const struct yaml_node *node)
{
    AUTO_JSON json_t *json = NULL;
    return json_parse(node->text, node->text_len, &json, NULL) == ERR_OK;
}

/* As JSON; a float keeps its point. */
static bool print_list(struct spec_item item, bool as_typed, struct strbuf *out)
{
    const struct yaml_node *list = item.node;
    strbuf_addc(out, '[');
    for (size_t i = 0; i < list->len; i++) {
        struct value value = { .kind = VALUE_NULL };
        struct spec_item part = spec_at(item, list->items[i]);
        if (spec_has_value(part) && !spec_value(part, &value)) {
            return false;
        }
        strbuf_adds(out, i > 0 ? "," : "");
        if (as_typed && value.kind != VALUE_STR && is_json(part.node)) {
            value.spelling = part.node->text;
        }
        value_print_source(value, out);
    }
    strbuf_addc(out, ']');
    return true;
}

bool spec_choice(struct spec_item item, struct strbuf *list, struct value *out)
{
    char name[ERR_MSG_SIZE];
    const struct yaml_node *node = item.node;
    if (node != NULL && node->kind == YAML_SCALAR && !spec_has_value(item)) {
        *out = (struct value){ .kind = VALUE_NULL };
        /* An empty place may be an empty text, and ~ the home folder. */
        return node->text_len > 1
               || spec_fail(item,
                            "'%s' has the ambiguous value '%s'; write null for no "
                            "value, or \"%s\" for the string",
                            spec_name(item, name), node->text, node->text);
    }
    if (node == NULL || node->kind != YAML_SEQ) {
        return spec_value(item, out);
    }
    strbuf_reset(list);
    if (!print_list(item, false, list)) {
        return false;
    }
    if (list->toobig || str_chars(strbuf_str(list)) > PARAM_VALUE_CHARS_MAX) {
        return spec_fail(item, "'%s' is longer than %d characters",
                         spec_name(item, name), PARAM_VALUE_CHARS_MAX);
    }
    *out = (struct value){ .kind = VALUE_LIST, .as.str = strbuf_cstr(list) };
    return true;
}

void spec_print_spelling(struct spec_item item, struct strbuf *out)
{
    if (item.node->kind == YAML_SEQ) {
        print_list(item, true, out);
    } else {
        strbuf_adds(out, item.node->text);
    }
}
