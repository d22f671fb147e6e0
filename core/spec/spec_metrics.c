/* SPDX-License-Identifier: Apache-2.0 */
/* spec_metrics.c – parses `metrics` and `tags`, and checks that the patterns compile.
 */
#include "core/spec/spec_sections.h"

#include "base/base.h"
#include "base/pattern.h"
#include "core/spec/metric_presets.h"
#include "core/spec/project_path.h"

/* ---- metrics ---- */

/* The values of the key that names a source's kind, and of its `scale`. */
struct source_item {
    struct spec_item value, scale;
    struct sweep_spec *spec;
};

static void check_pattern(struct spec_item item)
{
    struct pattern *pattern = NULL;
    size_t metrics = 0;
    if (!spec_pattern(item, &pattern)) {
        return;
    }
    for (size_t i = 0; i < pattern_groups_len(pattern); i++) {
        metrics += strcmp(pattern_group_name(pattern, i), "step") != 0;
    }
    pattern_destroy(pattern);
    if (metrics == 0) {
        spec_fail(item, "the pattern needs a named group for a metric, such as "
                        "(?<accuracy>\\S+)");
    }
}

static void read_pattern(struct source_item item, struct metric_source *source)
{
    check_pattern(item.value);
    if (spec_f64(item.scale, &source->scale) && source->scale == 0.0) {
        spec_fail(item.scale, "'metrics.scale' must not be 0");
    }
}

static void read_preset(struct source_item item, struct metric_source *source)
{
    AUTO_VEC VEC(const char *) known = {};
    if (metric_preset_find(source->text) != NULL) {
        return;
    }
    for (size_t i = 0; i < metric_presets_len; i++) {
        /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
        vec_push(&known, metric_presets[i].name);
    }
    spec_unknown(item.value, "preset", known.ptr, known.len);
}

static void read_path(struct source_item item, struct metric_source *source)
{
    struct str path = str_from(source->text);
    if (path.len == 0 || path.len >= PATH_BYTES_MAX) {
        spec_fail(item.value, "expected a path of 1 to %d bytes", PATH_BYTES_MAX - 1);
        return;
    }
    AUTO_FREE char *inner =
        project_path_inside(item.spec->project.workdir, source->text);
    if (inner == NULL && !str_contains(path, "{run_id}")) {
        spec_fail(item.value, "the path must be inside the trial's working directory, "
                              "begin with $WINNOW_TMP, or contain {run_id}");
        return;
    }
    for (size_t at = str_chr(path, '$'); at < path.len;) {
        struct str rest = str_sub(path, at, path.len);
        if (!str_starts(rest, STR_LIT("$WINNOW_"))) {
            spec_fail(item.value, "the path can only use the trial's own variables, "
                                  "such as $WINNOW_TRIAL");
            return;
        }
        at += 1 + str_chr(str_sub(rest, 1, rest.len), '$');
    }
}

/* The kinds of sources that are maps; the key that names one holds its text. */
static const struct source_kind {
    const char *key;
    enum metric_source_kind kind;
    bool scaled; /* `scale` may stand beside it */
    void (*read)(struct source_item item, struct metric_source *source);
} source_kinds[] = {
    { "pattern", METRIC_PATTERN, true, read_pattern },
    { "preset", METRIC_PRESET, false, read_preset },
    { "file", METRIC_FILE, false, read_path },
    { "csv", METRIC_CSV, false, read_path },
    { "tensorboard", METRIC_TENSORBOARD, false, read_path },
};

/* Gives the one kind that the map names, or NULL. */
static const struct source_kind *find_kind(struct spec_map *map,
                                           struct source_item *found)
{
    const struct source_kind *kind = NULL;
    size_t named = 0;
    for (size_t i = 0; i < ARRAY_LEN(source_kinds); i++) {
        struct spec_item value = spec_key(map, source_kinds[i].key);
        if (value.node != NULL) {
            kind = &source_kinds[i];
            found->value = value;
            named++;
        }
    }
    found->scale = spec_key(map, "scale");
    if (!spec_map_end(map)) {
        return NULL;
    }
    if (named != 1) {
        spec_fail(map->item,
                  "an item of 'metrics' must be output, wandb, {pattern: …}, "
                  "{preset: …}, {file: …}, {csv: …} or {tensorboard: …}");
        return NULL;
    }
    /* Names the key that does not belong there. */
    return kind->scaled || spec_known_keys(map->item, &kind->key, 1) ? kind : NULL;
}

static void read_source(struct spec_item item,
                        struct sweep_spec *spec,
                        struct metric_source *source)
{
    static const char *const words[] = { "output", "wandb" };
    const char *text = NULL;
    struct source_item found;
    *source = (struct metric_source){ .kind = METRIC_OUTPUT, .scale = 1.0 };
    if (item.node->kind == YAML_SCALAR) {
        if (spec_word(item, words, ARRAY_LEN(words), 0) == 1) {
            source->kind = METRIC_WANDB;
        }
        return;
    }
    struct spec_map map = spec_map(item);
    const struct source_kind *kind = find_kind(&map, &found);
    if (kind != NULL && spec_text(found.value, &text)) {
        source->kind = kind->kind;
        source->text = mem_strdup(text);
        found.spec = spec;
        kind->read(found, source);
    }
}

void spec_read_metrics(struct spec_item item, struct sweep_spec *spec)
{
    if (item.node == NULL) {
        spec->metrics = mem_alloc_array(2, sizeof *spec->metrics);
        if (spec->wandb != NULL) {
            spec->metrics[spec->metrics_len++] =
                (struct metric_source){ .kind = METRIC_WANDB, .scale = 1.0 };
        }
        spec->metrics[spec->metrics_len++] =
            (struct metric_source){ .kind = METRIC_OUTPUT, .scale = 1.0 };
        return;
    }
    if (!spec_list(item, METRIC_PATTERNS_MAX)) {
        return;
    }
    if (item.node->len == 0) {
        spec_fail(item,
                  "'metrics' is empty; add a source such as output, or remove the key");
        return;
    }
    spec->metrics_len = item.node->len;
    spec->metrics = mem_alloc_array(item.node->len, sizeof *spec->metrics);
    for (size_t i = 0; i < item.node->len; i++) {
        read_source(spec_at(item, item.node->items[i]), spec, &spec->metrics[i]);
    }
}

/* ---- tags ---- */

static void
read_tag(struct spec_item item, const struct yaml_node *key, struct tag *tag)
{
    const char *value = NULL;
    if (!spec_text(item, &value)) {
        return;
    }
    if (key->text_len == 0 || str_chars(str_from(key->text)) > METRIC_NAME_CHARS_MAX
        || str_chars(str_from(value)) > TAG_VALUE_CHARS_MAX) {
        spec_fail(
            spec_at(item, key),
            "a tag must have a key of 1 to %d characters and a value of at most %d",
            METRIC_NAME_CHARS_MAX, TAG_VALUE_CHARS_MAX);
        return;
    }
    *tag = (struct tag){ mem_strdup(key->text), mem_strdup(value) };
}

void spec_read_tags(struct spec_item item, struct sweep_spec *spec)
{
    const struct yaml_node *node = item.node;
    if (node == NULL) {
        return;
    }
    if (node->kind != YAML_MAP) {
        spec_fail(item, "'tags' must be a map of key: value");
        return;
    }
    if (node->len > TAGS_MAX) {
        spec_fail(item, "more than %d tags", TAGS_MAX);
        return;
    }
    spec->tags_len = node->len;
    spec->tags = mem_alloc_array(node->len, sizeof *spec->tags);
    for (size_t i = 0; i < node->len; i++) {
        const struct yaml_node *key = node->keys[i];
        read_tag(spec_item(item.r, node->items[i], key->text), key, &spec->tags[i]);
    }
}
