/* SPDX-License-Identifier: Apache-2.0 */
/* spec_config.c – parses and prints `config` and `wandb`. It does not see the base
 * file; core/config/config_check.c compares the two. */
#include "core/spec/spec_config.h"

#include "base/ascii.h"
#include "base/base.h"
#include "core/spec/project_path.h"
#include "core/spec/spec_sections.h"

#define SHA256_HEX_LEN 64
/* A dotted name in `set` or `new`. */
#define CONFIG_NAME_BYTES_MAX 512

/* ---- entries ---- */

static void entries_fini(struct config_entries *entries)
{
    for (size_t i = 0; i < entries->list.len; i++) {
        mem_free(entries->list.ptr[i].name);
        value_template_destroy(entries->list.ptr[i].value);
    }
    vec_fini(&entries->list);
}

bool config_entries_have(const struct config_entries *entries, const char *name)
{
    for (size_t i = 0; i < entries->list.len; i++) {
        if (strcmp(entries->list.ptr[i].name, name) == 0) {
            return true;
        }
    }
    return false;
}

static bool add_entry(struct config_entries *entries,
                      const char *name,
                      struct spec_item item,
                      const struct space *space,
                      bool whole_only)
{
    if (entries->list.len == CONFIG_ENTRIES_MAX) {
        return spec_fail(item, "more than %d values are set", CONFIG_ENTRIES_MAX);
    }
    if (strlen(name) > CONFIG_NAME_BYTES_MAX) {
        return spec_fail(item, "the name '%.60s…' is longer than %d bytes", name,
                         CONFIG_NAME_BYTES_MAX);
    }
    if (config_entries_have(entries, name)) {
        return spec_fail(item, "'%s' is set twice", name);
    }
    struct config_entry entry = { .value =
                                      value_template_parse(item, space, whole_only) };
    if (entry.value != NULL) {
        entry.name = mem_strdup(name);
        vec_push(&entries->list, entry);
    }
    return entry.value != NULL;
}

static void print_entries(const struct config_entries *entries, struct strbuf *out)
{
    strbuf_addc(out, '{');
    for (size_t i = 0; i < entries->list.len; i++) {
        strbuf_adds(out, i > 0 ? ", " : "");
        spec_print_text(entries->list.ptr[i].name, out);
        strbuf_adds(out, ": ");
        value_template_print(entries->list.ptr[i].value, out);
    }
    strbuf_addc(out, '}');
}

bool config_entries_use_param(const struct config_entries *entries, size_t param)
{
    for (size_t i = 0; i < entries->list.len; i++) {
        if (command_uses_param(value_template_words(entries->list.ptr[i].value),
                               param)) {
            return true;
        }
    }
    return false;
}

static bool entries_use(const struct config_entries *entries,
                        enum placeholder placeholder)
{
    for (size_t i = 0; i < entries->list.len; i++) {
        if (command_uses(value_template_words(entries->list.ptr[i].value),
                         placeholder)) {
            return true;
        }
    }
    return false;
}

bool spec_uses(const struct sweep_spec *spec, enum placeholder placeholder)
{
    return (spec->command != NULL && command_uses(spec->command, placeholder))
           || (spec->config != NULL && entries_use(&spec->config->set, placeholder))
           || (spec->wandb != NULL && entries_use(&spec->wandb->config, placeholder));
}

/* ---- config ---- */

/* `{lr}` without quotes, which YAML reads as a map. */
static bool is_unquoted_name(const struct yaml_node *node, const struct space *space)
{
    if (node->kind != YAML_MAP || node->len != 1 || node->items[0]->kind != YAML_SCALAR
        || node->items[0]->text_len > 0 || node->items[0]->quoted) {
        return false;
    }
    const char *name = node->keys[0]->text;
    return space_find_all(space, name) >= 0
           || placeholder_find(str_from(name)) != PLACEHOLDER_NONE;
}

static bool check_quotes(struct spec_item item, const struct space *space)
{
    return !is_unquoted_name(item.node, space)
           || spec_fail(item, "YAML reads {%s} as a map; put it in quotes: \"{%s}\"",
                        item.node->keys[0]->text, item.node->keys[0]->text);
}

/* Nested maps are the same as dotted names. */
static void read_set(struct spec_item item, struct sweep_spec *spec)
{
    struct {
        const struct yaml_node *map;
        size_t next, prefix_len;
    } open[YAML_DEPTH_MAX] = { { .map = spec_map(item).item.node } };
    AUTO_STRBUF struct strbuf name = STRBUF_INIT(YAML_BYTES_MAX);
    size_t depth = open[0].map != NULL ? 1 : 0;
    while (depth > 0) {
        const struct yaml_node *map = open[depth - 1].map;
        size_t next = open[depth - 1].next++;
        if (next == map->len) {
            depth--;
            continue;
        }
        struct spec_item value = spec_at(item, map->items[next]);
        strbuf_truncate(&name, open[depth - 1].prefix_len);
        strbuf_addf(&name, "%s%s", depth > 1 ? "." : "", map->keys[next]->text);
        if (!check_quotes(value, spec->space)) {
            return;
        }
        if (value.node->kind == YAML_MAP && value.node->len > 0) {
            open[depth].map = value.node;
            open[depth].next = 0;
            open[depth++].prefix_len = name.len;
        } else if (!add_entry(&spec->config->set, strbuf_cstr(&name), value,
                              spec->space, false)) {
            return;
        }
    }
}

static void read_new_name(struct spec_item item, struct sweep_spec *spec)
{
    struct config_spec *config = spec->config;
    AUTO_VEC VEC(const char *) known = {};
    const char *name = NULL;
    if (!spec_text(item, &name)) {
        return;
    }
    if (space_find_all(spec->space, name) >= 0
        || config_entries_have(&config->set, name)) {
        vec_push(&config->new_names, mem_strdup(name));
        return;
    }
    for (size_t i = 0; i < spec->space->len; i++) {
        vec_push(&known, spec->space->params[i].name);
    }
    for (size_t i = 0; i < config->set.list.len; i++) {
        vec_push(&known, config->set.list.ptr[i].name);
    }
    spec_unknown(item, "parameter", known.ptr, known.len);
}

static void read_new(struct spec_item item, struct sweep_spec *spec)
{
    if (item.node == NULL) {
        return;
    }
    if (item.node->kind == YAML_SCALAR) {
        read_new_name(item, spec);
        return;
    }
    size_t len = spec_list(item, PARAMS_MAX + CONFIG_ENTRIES_MAX) ? item.node->len : 0;
    for (size_t i = 0; i < len; i++) {
        read_new_name(spec_at(item, item.node->items[i]), spec);
    }
}

/* Without "." and empty parts. */
static char *clean_path(const char *path)
{
    struct strbuf out = STRBUF_INIT(PATH_BYTES_MAX);
    struct str rest = str_from(path);
    struct str part;
    while (str_split_next(&rest, '/', &part)) {
        if (part.len > 0 && !str_eq_c(part, ".")) {
            strbuf_addf(&out, "%s%.*s", out.len > 0 || path[0] == '/' ? "/" : "",
                        STR_ARG(part));
        }
    }
    return strbuf_take(&out);
}

static void read_path(struct spec_item item, struct config_spec *config)
{
    const char *text = NULL;
    if (!spec_text(item, &text)) {
        return;
    }
    config->path = clean_path(text);
    if (config->path[0] == '\0' || strlen(text) >= PATH_BYTES_MAX) {
        spec_fail(item, "'config' needs the path of a YAML, JSON or TOML file");
    }
}

const char *spec_config_path(const struct yaml_node *root)
{
    const struct yaml_node *node = yaml_get(root, "config");
    if (node != NULL && node->kind == YAML_MAP) {
        node = yaml_get(node, "path");
    }
    return node != NULL ? node->text : NULL;
}

char *spec_config_hash(const struct yaml_node *root)
{
    const struct yaml_node *node = yaml_get(root, CONFIG_HASH_KEY);
    const char *path = spec_config_path(root);
    bool fits = path != NULL && node != NULL && node->text_len > SHA256_HEX_LEN
                && strcmp(node->text + SHA256_HEX_LEN + 1, path) == 0;
    return fits ? mem_strndup(node->text, SHA256_HEX_LEN) : NULL;
}

/* A program that is not given {config} reads the file at its usual path, in a copy of
 * the project. */
static void require_copy(struct spec_item item, struct sweep_spec *spec)
{
    const char *path = spec->config->path;
    AUTO_FREE char *from_top = project_path_from_top(spec->project.workdir, path);
    spec->project.needs_copy = true;
    if (!str_is_inner_path(str_from(from_top))) {
        spec_fail(item,
                  "'%s' must be a relative path inside the project, so that each trial "
                  "can replace it in its own copy; or pass {config} in the command",
                  path);
    } else if (spec->project.copying == PROJECT_COPYING_OFF) {
        spec_fail(item,
                  "with 'project.copy: false' trials would overwrite '%s'; remove that "
                  "key, or pass {config} in the command",
                  path);
    }
}

static void check_set_keeps_params(struct spec_item item, const struct sweep_spec *spec)
{
    const struct config_entries *set = &spec->config->set;
    for (size_t i = 0; i < set->list.len; i++) {
        const struct config_entry *entry = &set->list.ptr[i];
        int32_t param = space_find_all(spec->space, entry->name);
        if (param >= 0
            && !command_uses_param(value_template_words(entry->value), (size_t)param)) {
            spec_fail(item,
                      "'%s' is both searched and given a value in 'config.set'; remove "
                      "one",
                      entry->name);
        }
    }
}

static bool read_config_keys(struct spec_item item, struct sweep_spec *spec)
{
    size_t faults = item.r->faults->len;
    if (item.node->kind != YAML_MAP) {
        read_path(item, spec->config);
        return item.r->faults->len == faults;
    }
    struct spec_map map = spec_map(item);
    read_path(spec_need(&map, "path", ", such as 'path: config.yaml'"), spec->config);
    struct spec_item set = spec_key(&map, "set");
    struct spec_item new_names = spec_key(&map, "new");
    read_set(set, spec);
    if (spec_map_is_good(&map)) {
        read_new(new_names, spec);
        check_set_keeps_params(set, spec);
    }
    return spec_map_end(&map);
}

void spec_read_config(struct spec_item file, struct sweep_spec *spec)
{
    struct spec_item item = spec_get(file, "config");
    const char *hash = NULL;
    bool passed =
        spec->command != NULL && command_uses(spec->command, PLACEHOLDER_CONFIG);
    spec_text(spec_get(file, CONFIG_HASH_KEY), &hash);
    if (item.node == NULL && passed) {
        struct spec_item command = spec_get(file, "command");
        spec_fail(command.node != NULL ? command : file,
                  "'{config}' needs a base file; add one, such as 'config: base.yaml'");
    }
    if (item.node == NULL || spec->space == NULL) {
        return;
    }
    spec->config = mem_alloc(sizeof *spec->config);
    spec->config->sha256 = spec_config_hash(file.node);
    if (!read_config_keys(item, spec) || spec->command == NULL) {
        return;
    }
    if (spec->command_from_entry) {
        command_drop_appended(spec->command);
    }
    if (!passed) {
        require_copy(item, spec);
    }
}

bool config_spec_is_new(const struct config_spec *config, const char *name)
{
    for (size_t i = 0; i < config->new_names.len; i++) {
        if (strcmp(config->new_names.ptr[i], name) == 0) {
            return true;
        }
    }
    return false;
}

bool config_spec_base_differs(const struct config_spec *a, const struct config_spec *b)
{
    return a != NULL && b != NULL && a->sha256 != NULL && b->sha256 != NULL
           && strcmp(a->sha256, b->sha256) != 0;
}

void spec_print_config(const struct sweep_spec *spec, struct strbuf *out)
{
    const struct config_spec *config = spec->config;
    if (config == NULL) {
        return;
    }
    strbuf_adds(out, "config: {path: ");
    spec_print_text(config->path, out);
    for (size_t i = 0; i < config->new_names.len; i++) {
        strbuf_adds(out, i == 0 ? ", new: [" : ", ");
        spec_print_text(config->new_names.ptr[i], out);
    }
    strbuf_adds(out, config->new_names.len > 0 ? "]" : "");
    if (config->set.list.len > 0) {
        strbuf_adds(out, ", set: ");
        print_entries(&config->set, out);
    }
    strbuf_adds(out, "}\n");
}

void config_spec_destroy(struct config_spec *config)
{
    if (config == NULL) {
        return;
    }
    mem_free(config->path);
    mem_free(config->sha256);
    vec_destroy_all(&config->new_names, mem_free);
    entries_fini(&config->set);
    mem_free(config);
}

/* ---- wandb ---- */

static void read_wandb_config(struct spec_item item, struct sweep_spec *spec)
{
    const struct yaml_node *map = spec_map(item).item.node;
    bool good = true;
    spec->wandb->has_config = map != NULL;
    for (size_t i = 0; map != NULL && i < map->len && good; i++) {
        struct spec_item value = spec_at(item, map->items[i]);
        good = check_quotes(value, spec->space)
               && add_entry(&spec->wandb->config, map->keys[i]->text, value,
                            spec->space, true);
    }
    if (spec->config == NULL && entries_use(&spec->wandb->config, PLACEHOLDER_CONFIG)) {
        spec_fail(item,
                  "'{config}' needs a base file; add one, such as 'config: base.yaml'");
    }
}

void spec_read_wandb(struct spec_item item, struct sweep_spec *spec)
{
    bool is_map = item.node != NULL && item.node->kind == YAML_MAP;
    bool on = is_map;
    if (!on) {
        spec_bool(item, &on);
    }
    if (!on || spec->space == NULL) {
        return;
    }
    spec->wandb = mem_alloc(sizeof *spec->wandb);
    spec->space->python_spelling = true;
    if (is_map) {
        struct spec_map map = spec_map(item);
        read_wandb_config(spec_key(&map, "config"), spec);
        spec_map_end(&map);
    }
}

bool wandb_spec_uses_param(const struct wandb_spec *wandb, size_t param)
{
    return !wandb->has_config || config_entries_use_param(&wandb->config, param);
}

void spec_print_wandb(const struct sweep_spec *spec, struct strbuf *out)
{
    if (spec->wandb != NULL && spec->wandb->has_config) {
        strbuf_adds(out, "wandb: {config: ");
        print_entries(&spec->wandb->config, out);
        strbuf_adds(out, "}\n");
    } else if (spec->wandb != NULL) {
        strbuf_adds(out, "wandb: true\n");
    }
}

void wandb_spec_destroy(struct wandb_spec *wandb)
{
    if (wandb != NULL) {
        entries_fini(&wandb->config);
        mem_free(wandb);
    }
}

/* ---- placeholders in the paths of metrics files ---- */

/* Appends the variable that has the value of {name}; false if there is none. */
static bool
print_variable(const struct sweep_spec *spec, struct str name, struct strbuf *out)
{
    AUTO_FREE char *text = mem_strndup(name.ptr, name.len);
    enum placeholder placeholder = placeholder_find(name);
    if (space_find_all(spec->space, text) >= 0) {
        strbuf_adds(out, "$WINNOW_PARAM_");
    } else if (placeholder == PLACEHOLDER_NONE || placeholder == PLACEHOLDER_CONFIG
               || placeholder == PLACEHOLDER_ARGS_JSON_FILE
               || placeholder == PLACEHOLDER_MODEL_FILE
               || placeholder == PLACEHOLDER_LATEST_CHECKPOINT) {
        return false;
    } else if (placeholder == PLACEHOLDER_CHECKPOINT_DIR
               && spec->run.checkpoint == CHECKPOINT_NONE) {
        strbuf_adds(out, "$WINNOW_TMP/" SCRATCH_CHECKPOINT_NAME);
        return true;
    } else {
        strbuf_adds(out, "$WINNOW_");
    }
    for (size_t i = 0; i < name.len; i++) {
        strbuf_addc(out, ascii_env_char(name.ptr[i]));
    }
    return true;
}

static void
expand_metric_path(struct spec_item item, const struct sweep_spec *spec, char **path)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(SIZE_MAX / 2);
    struct str rest = str_from(*path);
    while (rest.len > 0) {
        size_t close = rest.ptr[0] == '{' ? str_chr(rest, '}') : rest.len;
        char next = str_at(rest, close + 1);
        if (close == rest.len
            || !print_variable(spec, str_sub(rest, 1, close - 1), &out)) {
            strbuf_addc(&out, rest.ptr[0]);
            close = 0;
        } else if (ascii_is_word(next) && !ascii_is_lower(next)) {
            /* It would continue the variable's name; a set of one character does not.
             */
            strbuf_addf(&out, "[%c]", next);
            close++;
        }
        rest = str_sub(rest, close + 1, rest.len);
    }
    if (out.len >= PATH_BYTES_MAX) {
        spec_fail(item, "a path in 'metrics' is longer than %d bytes",
                  PATH_BYTES_MAX - 1);
    }
    mem_free(*path);
    *path = strbuf_take(&out);
}

void spec_expand_metric_paths(struct spec_item item, struct sweep_spec *spec)
{
    for (size_t i = 0; spec->space != NULL && i < spec->metrics_len; i++) {
        struct metric_source *source = &spec->metrics[i];
        bool has_path = source->kind != METRIC_PATTERN && source->kind != METRIC_PRESET;
        if (has_path && source->text != NULL) {
            expand_metric_path(item, spec, &source->text);
        }
    }
}
