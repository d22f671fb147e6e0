/* SPDX-License-Identifier: Apache-2.0 */
/* matrix.c – builds each cell's tree from the file and the overrides of its values.
 * Axes are applied in alphabetical order, so that reordering them changes no cell. */
#include "core/spec/matrix.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/ascii.h"
#include "core/record.h"
#include "core/spec/cell_identity.h"
#include "core/spec/expr_fold.h"
#include "core/spec/spec_config.h"
#include "core/spec/spec_sections.h"
#include "core/spec/spec_set.h"
#include "core/spec/spec_space.h"
#include "core/spec/table_options.h"

#define NAME_HASH_BYTES (sizeof "-0123456789" - 1)

struct axis {
    const char *name;       /* first, for compare_texts */
    struct yaml_node *node; /* a list of values, or a map of labels to overrides */
    size_t stride;
    size_t at; /* in the current cell */
};

struct expansion {
    const struct matrix_input *input;
    struct spec_item item; /* `matrix` */
    struct sweep_matrix *matrix;
    VEC(struct axis) axes;
    struct space *space;     /* a parameter for each axis */
    double *x;               /* the current cell in that space */
    struct map_str optional; /* parameters that some override declares */
    struct map_str names;    /* of the cells so far */
    bool searches;           /* some cell has a space */
};

/* ---- trees that share nodes with the file ---- */

static bool is_map(const struct yaml_node *node)
{
    return node != NULL && node->kind == YAML_MAP;
}

static size_t count_keys(const struct yaml_node *node)
{
    return is_map(node) ? node->len : 0;
}

static struct yaml_node *get_key(const struct yaml_node *map, const char *key)
{
    if (map == NULL || map->len == 0 || yaml_get(map, key) == NULL) {
        return NULL;
    }
    return map->items[yaml_find(map, key)];
}

static struct yaml_node *
new_node(struct expansion *e, enum yaml_kind kind, const struct yaml_node *place)
{
    struct yaml_node *node = mem_alloc(sizeof *node);
    place = place != NULL ? place : e->item.node;
    *node = (struct yaml_node){ .kind = kind, .line = place->line, .col = place->col };
    vec_push(&e->matrix->nodes, node);
    return node;
}

static struct yaml_node *
new_scalar(struct expansion *e, const char *text, const struct yaml_node *place)
{
    struct yaml_node *node = new_node(e, YAML_SCALAR, place);
    node->text = mem_strdup(text);
    node->text_len = strlen(text);
    return node;
}

static void
append_entry(struct yaml_node *node, struct yaml_node *key, struct yaml_node *value)
{
    node->keys = mem_realloc_array(node->keys, node->len + 1, sizeof(void *));
    node->items = mem_realloc_array(node->items, node->len + 1, sizeof(void *));
    node->keys[node->len] = key;
    node->items[node->len++] = value;
}

/* A copy of the map (NULL: empty) with the key set, or removed if value is NULL. Other
 * nodes are returned unchanged, for the sweep parser to judge. */
static struct yaml_node *with_key(struct expansion *e,
                                  struct yaml_node *map,
                                  const char *key,
                                  struct yaml_node *value)
{
    if ((map != NULL && !is_map(map)) || get_key(map, key) == value) {
        return map;
    }
    struct yaml_node *copy = new_node(e, YAML_MAP, map);
    for (size_t i = 0; map != NULL && i < map->len; i++) {
        struct yaml_node *item =
            strcmp(map->keys[i]->text, key) == 0 ? value : map->items[i];
        if (item != NULL) {
            append_entry(copy, map->keys[i], item);
        }
    }
    if (get_key(map, key) == NULL) {
        append_entry(copy, new_scalar(e, key, value), value);
    }
    return copy;
}

static void set_in(struct expansion *e,
                   struct yaml_node **tree,
                   const char *section,
                   const char *key,
                   struct yaml_node *value)
{
    *tree =
        with_key(e, *tree, section, with_key(e, get_key(*tree, section), key, value));
}

static bool has_in(const struct yaml_node *tree, const char *section, const char *key)
{
    return yaml_get(yaml_get(tree, section), key) != NULL;
}

/* ---- overrides ---- */

/* The options of one pruner or type of parameter do not fit another. */
static bool changes_type(const struct yaml_node *base, const struct yaml_node *over)
{
    static const char *const types[] = { "float", "int", "choice", "value" };
    for (size_t i = 0; i < ARRAY_LEN(types); i++) {
        if (yaml_get(over, types[i]) != NULL && yaml_get(base, types[i]) == NULL) {
            return true;
        }
    }
    const struct yaml_node *was = yaml_get(base, "pruner");
    const struct yaml_node *is = yaml_get(over, "pruner");
    return was != NULL && is != NULL && !yaml_equal(was, is);
}

/* `path` is "" or starts with a dot. If `cell` is given, both sides are overrides of
 * that cell and must agree. */
/* NOLINTNEXTLINE(misc-no-recursion): the depth is at most YAML_DEPTH_MAX */
static struct yaml_node *merge_trees(struct expansion *e,
                                     struct yaml_node *base,
                                     struct yaml_node *over,
                                     const char *path,
                                     const char *cell)
{
    if (strcmp(path, ".config") == 0 && base != NULL && is_map(base) != is_map(over)) {
        base = is_map(base) ? base : with_key(e, NULL, "path", base);
        over = is_map(over) ? over : with_key(e, NULL, "path", over);
    }
    bool has_type = strcmp(path, ".stop") == 0 || text_has_head(path, ".space", '.');
    if (!is_map(base) || !is_map(over) || (has_type && changes_type(base, over))) {
        if (cell != NULL && base != NULL && !yaml_equal(base, over)) {
            spec_fail(spec_at(e->item, over),
                      "cell '%s': two keys of 'matrix' set '%s' differently, here and "
                      "on line %u; remove one",
                      cell, path + 1, base->line);
        }
        return over;
    }
    if (has_type && cell == nullptr && yaml_get(over, "choice") != nullptr) {
        base =
            with_key(e, base, "weights", nullptr); /* they belong to the old choices */
    }
    for (size_t i = 0; i < over->len; i++) {
        const char *key = over->keys[i]->text;
        AUTO_FREE char *inner = mem_printf("%s.%s", path, key);
        base =
            with_key(e, base, key,
                     merge_trees(e, get_key(base, key), over->items[i], inner, cell));
    }
    return base;
}

static struct yaml_node *axis_value(const struct axis *axis, size_t i)
{
    return is_map(axis->node) ? axis->node->keys[i] : axis->node->items[i];
}

static void
apply_overrides(struct expansion *e, struct yaml_node **tree, const char *cell)
{
    struct yaml_node *all = new_node(e, YAML_MAP, NULL);
    for (size_t i = 0; i < e->axes.len; i++) {
        const struct axis *axis = &e->axes.ptr[i];
        struct yaml_node *over = axis->node->items[axis->at];
        if (!is_map(axis->node)) {
            over = with_key(e, NULL, "params", with_key(e, NULL, axis->name, over));
        }
        all = is_map(over) ? merge_trees(e, all, over, "", cell) : all;
    }
    *tree = merge_trees(e, *tree, all, "", NULL);
    const struct yaml_node *fixed = yaml_get(all, "params");
    for (size_t i = 0; i < count_keys(fixed); i++) {
        const char *name = fixed->keys[i]->text;
        if (has_in(all, "space", name)) {
            spec_fail(spec_at(e->item, fixed->items[i]),
                      "cell '%s': 'matrix' both fixes and searches '%s'; remove one",
                      cell, name);
        }
        set_in(e, tree, "space", name, NULL);
    }
}

/* ---- expressions ----
 * A cell has one value of each key, so its parser would reject a comparison with
 * another. The remaining words go to `uses` as placeholders. */

static struct yaml_node *
fold_node(struct expansion *e, struct yaml_node *node, struct strbuf *uses)
{
    if (node->kind != YAML_SCALAR) {
        return node;
    }
    AUTO_FREE char *text = expr_fold(str_from(node->text), e->space, e->x);
    for (const char *word = text; *word != '\0';) {
        size_t len = strcspn(word, " ()=!<>+*%");
        strbuf_addf(uses, "{%.*s}", (int)len, word);
        word += len > 0 ? len : 1;
    }
    return strcmp(text, node->text) == 0 ? node : new_scalar(e, text, node);
}

static struct yaml_node *
with_condition(struct expansion *e, struct yaml_node *param, struct yaml_node *when)
{
    /* An unused range would make a finite space look infinite, and its points repeat.
     */
    if (spec_is(spec_at(e->item, when), "false") && yaml_get(param, "float") != NULL) {
        param = with_key(e, NULL, "choice", get_key(param, "float"));
    }
    return with_key(e, param, "when",
                    spec_is(spec_at(e->item, when), "true") ? NULL : when);
}

/* False if the whole cell is forbidden. */
static bool
fold_forbids(struct expansion *e, struct yaml_node **tree, struct strbuf *uses)
{
    const struct yaml_node *list = yaml_get(*tree, "forbid");
    if (list == NULL || list->kind != YAML_SEQ) {
        return true;
    }
    struct yaml_node *rest = new_node(e, YAML_SEQ, list);
    for (size_t i = 0; i < list->len; i++) {
        struct yaml_node *folded = fold_node(e, list->items[i], uses);
        if (spec_is(spec_at(e->item, folded), "true")) {
            return false;
        }
        if (!spec_is(spec_at(e->item, folded), "false")) {
            append_entry(rest, NULL, folded);
        }
    }
    *tree = with_key(e, *tree, "forbid", rest->len > 0 ? rest : NULL);
    return true;
}

static void
fold_conditions(struct expansion *e, struct yaml_node **tree, struct strbuf *uses)
{
    const struct yaml_node *space = yaml_get(*tree, "space");
    for (size_t i = 0; i < count_keys(space); i++) {
        struct yaml_node *when = get_key(space->items[i], "when");
        if (when == NULL) {
            continue;
        }
        for (size_t k = 0; k < e->axes.len; k++) {
            if (str_contains(str_from(when->text), e->axes.ptr[k].name)) {
                json_object_del(e->matrix->must_pass, e->axes.ptr[k].name);
            }
        }
        set_in(e, tree, "space", space->keys[i]->text,
               with_condition(e, space->items[i], fold_node(e, when, uses)));
    }
}

/* ---- parameters that a cell has only if it uses them ---- */

static bool uses_value(struct str uses, const char *name)
{
    AUTO_FREE char *plain = mem_printf("{%s}", name);
    AUTO_FREE char *json = mem_printf("{%s:json}", name);
    AUTO_FREE char *repr = mem_printf("{%s:repr}", name);
    AUTO_FREE char *args = mem_printf("{%s:args}", name);
    return str_contains(uses, plain) || str_contains(uses, args)
           || str_contains(uses, json) || str_contains(uses, repr);
}

static bool uses_flag(struct str uses, const char *name)
{
    AUTO_FREE char *flag = mem_printf("{--%s}", name);
    bool is_exact = str_contains(uses, flag);
    for (char *at = strchr(flag, '_'); at != NULL; at = strchr(at, '_')) {
        *at = '-';
    }
    return is_exact || str_contains(uses, flag);
}

static void add_labels(struct expansion *e, struct yaml_node **tree, struct str uses)
{
    const struct matrix_input *input = e->input;
    const struct yaml_node *shared = yaml_get(e->matrix->root, "params");
    bool reads_all = strstr(input->text, "WINNOW_PARAM") != NULL
                     && yaml_get(*tree, "config") == NULL;
    for (size_t i = 0; i < e->axes.len; i++) {
        const struct axis *axis = &e->axes.ptr[i];
        const char *name = axis->name;
        const struct yaml_node *value = yaml_get(yaml_get(*tree, "params"), name);
        bool is_used = value != NULL || reads_all || uses_value(uses, name)
                       || uses_flag(uses, name)
                       || (yaml_get(*tree, "command") == NULL
                           && uses_value(input->mlproject, name))
                       || (str_list_has(input->config_names, '\0', name)
                           && spec_config_path(axis->node->items[axis->at]) == NULL);
        if (is_used && value == yaml_get(shared, name)) {
            set_in(e, tree, "params", name, axis_value(axis, axis->at));
        }
    }
}

/* A shared command may have [ --heads {heads} ] for a parameter of other cells. */
static void add_inactive(struct expansion *e, struct yaml_node **tree, struct str uses)
{
    AUTO_VEC VEC(const char *) names = {};
    const char *name = NULL;
    for (size_t pos = 0; map_str_next(&e->optional, &pos, &name, NULL);) {
        if (!has_in(*tree, "space", name) && !has_in(*tree, "params", name)
            && (placeholder_find(str_from(name)) == PLACEHOLDER_NONE
                || placeholder_find(str_from(name)) == PLACEHOLDER_MODEL_FILE)
            && (uses_value(uses, name) || uses_flag(uses, name))) {
            vec_push(&names, name);
        }
    }
    if (names.len > 1) {
        qsort(names.ptr, names.len, sizeof *names.ptr, compare_texts);
    }
    for (size_t i = 0; i < names.len; i++) {
        struct yaml_node *no = new_scalar(e, "false", NULL);
        struct yaml_node *choices = new_node(e, YAML_SEQ, NULL);
        append_entry(choices, NULL,
                     uses_flag(uses, names.ptr[i]) ? no : new_scalar(e, "0", NULL));
        set_in(e, tree, "params", names.ptr[i],
               with_key(e, with_key(e, NULL, "choice", choices), "when", no));
    }
}

/* ---- cells ---- */

static void adapt_search(struct expansion *e, struct yaml_node **tree)
{
    const struct yaml_node *space = yaml_get(*tree, "space");
    struct yaml_node *seed = get_key(yaml_get(*tree, "search"), "seed");
    bool is_empty = space == NULL || (is_map(space) && space->len == 0);
    if (is_empty && yaml_get(*tree, "open") == NULL) {
        *tree = with_key(e, *tree, "space", NULL);
        *tree = with_key(e, *tree, "search", NULL);
        if (e->searches) { /* otherwise a budget suggests that `space` was forgotten */
            set_in(e, tree, "budget", "trials", NULL);
            *tree = with_key(e, *tree, "stop", NULL);
        }
    }
    AUTO_FREE char *shared = mem_printf("%" PRIu64, spec_default_seed(e->matrix->name));
    set_in(e, tree, "search", "seed",
           seed != NULL ? seed : new_scalar(e, shared, NULL));
}

/* Enqueued points must list fixed parameters too. One with another value is meant for
 * other cells. */
static void adapt_enqueued(struct expansion *e, struct yaml_node **tree)
{
    const struct yaml_node *list = yaml_get(*tree, "enqueue");
    const struct yaml_node *fixed = yaml_get(*tree, "params");
    if (list == NULL || list->kind != YAML_SEQ) {
        return;
    }
    struct yaml_node *own = new_node(e, YAML_SEQ, list);
    for (size_t i = 0; i < list->len && yaml_get(*tree, "space") != NULL; i++) {
        struct yaml_node *point = list->items[i];
        for (size_t k = 0; k < count_keys(fixed) && point != NULL; k++) {
            const char *name = fixed->keys[k]->text;
            const struct yaml_node *given = yaml_get(point, name);
            if (!is_map(fixed->items[k]) && !has_in(*tree, "space", name)) {
                bool fits = given == NULL || yaml_equal(given, fixed->items[k]);
                point = fits ? with_key(e, point, name, fixed->items[k]) : NULL;
            }
        }
        if (point != NULL) {
            append_entry(own, NULL, point);
        }
    }
    *tree = with_key(e, *tree, "enqueue", own->len > 0 ? own : NULL);
}

/* Appends a value to a cell's name. False if other values could give the same name. */
static bool add_name_part(const char *value, bool is_last, struct strbuf *name)
{
    bool is_exact = true;
    strbuf_addc(name, '.');
    for (const char *c = value; *c != '\0'; c++) {
        bool is_valid = ascii_is_alnum(*c) || strchr("._-", *c) != NULL;
        is_exact = is_exact && is_valid && (*c != '.' || is_last);
        if (is_valid) {
            strbuf_addc(name, *c);
        } else if (ascii_is_alnum(name->ptr[name->len - 1])) {
            strbuf_addc(name, '-');
        }
    }
    return is_exact;
}

static void print_label(const struct expansion *e,
                        const struct yaml_node *value,
                        struct strbuf *out)
{
    if (value->kind == YAML_SCALAR) {
        strbuf_adds(out, yaml_scalar_kind(value) == YAML_NULL ? "null" : value->text);
    } else {
        spec_print_spelling(spec_at(e->item, value), out);
    }
}

static bool is_selected(const struct expansion *e, const struct axis *axis)
{
    const struct yaml_node *list = yaml_get(e->matrix->root, MATRIX_SELECTION_KEY);
    for (size_t i = 0; list != NULL && i < list->len; i++) {
        const struct yaml_node *pair = list->items[i];
        bool fits = pair->len != 2
                    || strcmp(text_or(pair->items[0]->text, ""), axis->name) != 0;
        for (size_t k = 0; !fits && k < pair->items[1]->len; k++) {
            fits = yaml_equal(pair->items[1]->items[k], axis_value(axis, axis->at));
        }
        if (!fits) {
            return false;
        }
    }
    return true;
}

static void identify_cell(struct expansion *e, struct matrix_cell *cell)
{
    AUTO_STRBUF struct strbuf name = STRBUF_INIT(SIZE_MAX / 2);
    AUTO_JSON json_t *values = json_object();
    bool is_exact = true;
    cell->is_selected = true;
    strbuf_adds(&name, e->matrix->name);
    for (size_t i = 0; i < e->axes.len; i++) {
        const struct axis *axis = &e->axes.ptr[i];
        AUTO_STRBUF struct strbuf text = STRBUF_INIT(SIZE_MAX / 2);
        print_label(e, axis_value(axis, axis->at), &text);
        cell->is_selected = cell->is_selected && is_selected(e, axis);
        json_put_str(values, axis->name, strbuf_cstr(&text));
        is_exact =
            add_name_part(strbuf_cstr(&text), i + 1 == e->axes.len, &name) && is_exact;
        cell->variant += is_map(axis->node) ? axis->at * axis->stride : 0;
    }
    cell->values = json_dump_line(values);
    uint64_t hash = str_hash64(str_from(cell->values)) & UINT64_C(0xffffffffff);
    cell->name =
        is_exact && name.len <= NAME_BYTES_MAX
            ? strbuf_take(&name)
            : mem_printf("%.*s-%010" PRIx64, (int)(NAME_BYTES_MAX - NAME_HASH_BYTES),
                         name.ptr, hash);
    if (map_str_set(&e->names, str_from(cell->name), cell) != NULL) {
        spec_fail(e->item, "'matrix' has the cell %s twice; remove one of its values",
                  cell->values);
    } else if (strlen(cell->values) > TAG_VALUE_CHARS_MAX) {
        spec_fail(e->item,
                  "a cell's values exceed %d bytes; give them names, as in {NAME: "
                  "{params: {KEY: VALUE}}}",
                  TAG_VALUE_CHARS_MAX);
    }
}

static char *print_cell(const struct expansion *e, const struct yaml_node *tree)
{
    /* Comments with these words turn warnings off. */
    static const char *const words[] = { "WINNOW_PARAM", "WINNOW_INPUT" };
    struct strbuf out = STRBUF_INIT(SIZE_MAX / 2);
    spec_print_sections(tree, &out);
    for (size_t i = 0; i < ARRAY_LEN(words); i++) {
        if (strstr(e->input->text, words[i]) != NULL) {
            strbuf_addf(&out, "# The program reads %s*.\n", words[i]);
        }
    }
    return strbuf_take(&out);
}

static void add_cell(struct expansion *e, struct yaml_node *tree, size_t number)
{
    AUTO_STRBUF struct strbuf uses = STRBUF_INIT(SIZE_MAX / 2);
    for (size_t i = 0; i < e->axes.len; i++) {
        struct axis *axis = &e->axes.ptr[i];
        axis->at = number / axis->stride % axis->node->len;
        e->x[space_find(e->space, axis->name)] = (double)axis->at;
    }
    if (!fold_forbids(e, &tree, &uses)) {
        return;
    }
    struct matrix_cell *cell = &e->matrix->cells[e->matrix->len++];
    identify_cell(e, cell);
    e->matrix->selected += cell->is_selected;
    tree = with_key(e, tree, "name", new_scalar(e, cell->name, NULL));
    apply_overrides(e, &tree, cell->name);
    fold_conditions(e, &tree, &uses);
    spec_print_flow(tree, &uses);
    if (yaml_get(tree, "continue") == nullptr) { /* otherwise its source has them */
        add_labels(e, &tree, strbuf_str(&uses));
        add_inactive(e, &tree, strbuf_str(&uses));
    }
    adapt_search(e, &tree);
    adapt_enqueued(e, &tree);
    cell->tree = tree;
    cell->text = print_cell(e, tree);
}

/* ---- continuing a stored cell ---- */

/* Undoes adapt_enqueued. */
static void strip_enqueued(struct expansion *e, struct yaml_node **tree)
{
    const struct yaml_node *list = yaml_get(*tree, "enqueue");
    const struct yaml_node *fixed = yaml_get(*tree, "params");
    struct yaml_node *own = new_node(e, YAML_SEQ, list);
    for (size_t i = 0; list != NULL && i < list->len; i++) {
        struct yaml_node *point = list->items[i];
        for (size_t k = 0; k < count_keys(fixed); k++) {
            if (!has_in(*tree, "space", fixed->keys[k]->text)) {
                point = with_key(e, point, fixed->keys[k]->text, NULL);
            }
        }
        append_entry(own, NULL, point);
    }
    *tree = with_key(e, *tree, "enqueue", own);
}

char *matrix_cell_rebase(const struct matrix_cell *cell,
                         const struct sweep_spec *stored)
{
    AUTO_MATRIX struct sweep_matrix old = { .len = 0 };
    struct expansion e = { .input = &(struct matrix_input){ .text = cell->text },
                           .item.node = cell->tree,
                           .matrix = &old };
    struct yaml_node *tree = unconst(cell->tree);
    IGNORE_ERR(yaml_parse(stored->text, strlen(stored->text), "", &old.root, NULL),
               "it gave the spec");
    strip_enqueued(&e, &tree);
    tree = with_key(&e, tree, "command", get_key(old.root, "command"));
    tree = with_key(&e, tree, "params", get_key(old.root, "params"));
    tree = with_key(&e, tree, CONFIG_HASH_KEY, get_key(old.root, CONFIG_HASH_KEY));
    if (!stored->space->open) {
        tree = with_key(&e, tree, "space", get_key(old.root, "space"));
    }
    for (size_t i = 0; i < space_len_all(stored->space); i++) {
        const struct param *param = &stored->space->params[i];
        const char *section =
            has_in(cell->tree, "space", param->name) ? "space" : "params";
        if (param_varies(param)) {
            set_in(&e, &tree, section, param->name,
                   get_key(yaml_get(cell->tree, section), param->name));
        }
    }
    adapt_enqueued(&e, &tree);
    return print_cell(&e, tree);
}

/* ---- the file ---- */

static void read_override(struct expansion *e, struct spec_item over)
{
    static const char *const keys[] = { "params",    "space", "command", "config",
                                        "objective", "stop",  "budget",  "run" };
    if (!spec_has_value(over) || !spec_known_keys(over, keys, ARRAY_LEN(keys))) {
        return;
    }
    const struct yaml_node *maps[] = { yaml_get(over.node, "space"),
                                       yaml_get(over.node, "params") };
    e->searches = e->searches || maps[0] != NULL;
    for (size_t i = 0; i < ARRAY_LEN(maps); i++) {
        for (size_t k = 0; maps[i] != NULL && k < count_keys(maps[i]); k++) {
            map_str_set(&e->optional, str_from(maps[i]->keys[k]->text), NULL);
        }
    }
}

/* Returns the axis as the definition of a parameter. */
static struct yaml_node *read_axis(struct expansion *e, const struct axis *axis)
{
    struct spec_item item = spec_at(e->item, axis->node);
    struct yaml_node *choices = new_node(e, YAML_SEQ, axis->node);
    size_t without_overrides = 0;
    if (axis->node->len == 0) {
        spec_fail(item,
                  "'matrix.%s' must be a list of values or a map of names to "
                  "overrides, with at least one entry",
                  axis->name);
    } else if (has_in(e->matrix->root, "space", axis->name)) {
        spec_fail(item, "'%s' is in both 'matrix' and 'space'; remove one", axis->name);
    }
    for (size_t i = 0; i < axis->node->len; i++) {
        const struct yaml_node *over = axis->node->items[i];
        append_entry(choices, NULL, axis_value(axis, i));
        without_overrides += count_keys(over) == 0;
        if (is_map(axis->node)) {
            read_override(e, (struct spec_item){ item.r, over, axis->name,
                                                 axis->node->keys[i]->text });
        }
    }
    if (without_overrides > 1 && yaml_get(e->matrix->root, "continue") == nullptr) {
        json_put_bool(e->matrix->must_pass, axis->name, true);
    }
    return with_key(e, NULL, "choice", choices);
}

/* Returns the number of combinations; 0 after an error. */
static size_t read_axes(struct expansion *e)
{
    const struct yaml_node *map = e->item.node;
    struct yaml_node *space = new_node(e, YAML_MAP, NULL);
    size_t count = 1;
    if (count_keys(map) == 0) {
        spec_fail(e->item, "'matrix' must be a map such as {dataset: [cora, pubmed]}");
    }
    for (size_t i = count_keys(map); i-- > 0 && count <= MATRIX_CELLS_MAX;) {
        struct axis axis = { .name = map->keys[i]->text,
                             .node = map->items[i],
                             .stride = count };
        vec_push(&e->axes, axis);
        json_array_insert_new(e->matrix->keys, 0, json_string(axis.name));
        append_entry(space, map->keys[i], read_axis(e, &axis));
        count *= axis.node->len;
    }
    if (count > MATRIX_CELLS_MAX) {
        spec_fail(e->item,
                  "'matrix' has more than %d cells; move tuned parameters to 'space', "
                  "and seeds to 'repeats'",
                  MATRIX_CELLS_MAX);
    }
    if (e->axes.len == 0 || e->item.r->faults->len > 0) {
        return 0;
    }
    struct spec_map no_file = spec_map(spec_at(e->item, NULL));
    qsort(e->axes.ptr, e->axes.len, sizeof *e->axes.ptr, compare_texts);
    e->space = spec_read_space(spec_at(e->item, space), &no_file);
    return e->space != NULL ? count : 0;
}

static json_t *list_labels(const struct expansion *e)
{
    const struct yaml_node *map = e->item.node;
    json_t *order = json_object();
    for (size_t i = 0; i < map->len; i++) {
        const struct axis axis = { .node = map->items[i] };
        json_t *labels = json_array();
        for (size_t k = 0; k < axis.node->len; k++) {
            AUTO_STRBUF struct strbuf text = STRBUF_INIT(SIZE_MAX / 2);
            print_label(e, axis_value(&axis, k), &text);
            json_push(labels, json_utf8(strbuf_cstr(&text)));
        }
        json_put(order, map->keys[i]->text, labels);
    }
    return order;
}

static void expand_cells(struct expansion *e)
{
    struct sweep_matrix *matrix = e->matrix;
    struct spec_map file = spec_map(spec_item(e->item.r, matrix->root, NULL));
    struct sweep_spec named = { .name = NULL };
    spec_read_name(&(struct spec_context){ .map = &file }, &named);
    matrix->name = named.name;
    matrix->keys = json_array();
    matrix->must_pass = json_object();
    e->searches = yaml_get(matrix->root, "space") != NULL;
    size_t count = read_axes(e);
    struct yaml_node *shared = with_key(e, matrix->root, "matrix", NULL);
    matrix->has_selection = yaml_get(shared, MATRIX_SELECTION_KEY) != NULL;
    shared = with_key(e, shared, MATRIX_SELECTION_KEY, NULL);
    shared = with_key(e, shared, "table", NULL);
    matrix->table = table_options_read(spec_get(file.item, "table"));
    matrix->order = count > 0 ? list_labels(e) : NULL;
    e->x = mem_alloc_array(e->axes.len, sizeof *e->x);
    matrix->cells = mem_alloc_array(count, sizeof *matrix->cells);
    for (size_t i = 0; i < count && spec_map_is_good(&file); i++) {
        add_cell(e, shared, i);
    }
    if (count > 0 && matrix->selected == 0 && spec_map_is_good(&file)) {
        spec_fail(spec_get(file.item, "forbid"),
                  "'forbid' excludes every %scell of 'matrix'",
                  matrix->len > 0 ? "selected " : "");
    }
}

enum err_code matrix_expand(const struct matrix_input *input,
                            struct sweep_matrix *out,
                            struct err *err)
{
    struct spec_faults faults = { .len = 0 };
    const struct spec_reader r = { .source = input->source,
                                   .text = str_from(input->text),
                                   .faults = &faults };
    *out = (struct sweep_matrix){ .len = 0 };
    enum err_code code = yaml_parse(r.text.ptr, r.text.len, r.source, &out->root, err);
    struct expansion e = { .input = input,
                           .item =
                               spec_item(&r, yaml_get(out->root, "matrix"), "matrix"),
                           .matrix = out };
    if (e.item.node == NULL) {
        return code;
    }
    expand_cells(&e);
    vec_fini(&e.axes);
    space_destroy(e.space);
    mem_free(e.x);
    map_str_fini(&e.optional);
    map_str_fini(&e.names);
    return spec_faults_first(&faults, err);
}

static void free_node(struct yaml_node *node)
{
    mem_free(node->text);
    mem_free(node->keys);
    mem_free(node->items);
    mem_free(node);
}

void matrix_cell_fini(struct matrix_cell *cell)
{
    mem_free(cell->name);
    mem_free(cell->values);
    mem_free(cell->text);
    yaml_free(cell->own_tree);
}

void matrix_fini(struct sweep_matrix *matrix)
{
    for (size_t i = 0; i < matrix->len; i++) {
        matrix_cell_fini(&matrix->cells[i]);
    }
    mem_free(matrix->cells);
    mem_free(matrix->name);
    json_decref(matrix->keys);
    json_decref(matrix->order);
    json_decref(matrix->table);
    json_decref(matrix->must_pass);
    yaml_free(matrix->root);
    vec_destroy_all(&matrix->nodes, free_node);
}
