/* SPDX-License-Identifier: Apache-2.0 */
/* spec_space.c – parses the search space: names, conditions and forbidden regions.
 * Single parameters are in spec_param.c, and expressions in expr_parse.c. */
#include "core/spec/spec_space.h"

#include "base/ascii.h"
#include "base/map.h"
#include "core/spec/expr.h"
#include "core/spec/internal.h"
#include "core/spec/linear.h"
#include "core/spec/spec_sections.h"

#include <math.h>

static const char *const reserved[] = { "and", "or", "not", "in", "true", "false" };

static const struct yaml_node no_params = { .kind = YAML_MAP };

/* ---- names ---- */

static bool name_is_valid(const char *name)
{
    static const char letters[] =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz_";
    static const char rest[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz_"
                               "0123456789.-/";
    return name[0] != '\0' && strchr(letters, name[0]) != NULL
           && strspn(name, rest) == strlen(name);
}

static bool check_name(struct spec_item key)
{
    const char *name = key.node->text;
    if (key.node->text_len > NAME_BYTES_MAX) {
        return spec_fail(key, "a parameter's name is longer than %d bytes",
                         NAME_BYTES_MAX);
    }
    if (!name_is_valid(name)) {
        return spec_fail(key,
                         "invalid parameter name '%s': expected a letter or '_', then "
                         "letters, digits and _ . - /",
                         name);
    }
    for (size_t i = 0; i < ARRAY_LEN(reserved); i++) {
        if (strcmp(name, reserved[i]) == 0) {
            return spec_fail(
                key, "'%s' is a reserved word in expressions; rename the parameter",
                name);
        }
    }
    return true;
}

/* The trial finds each value in WINNOW_PARAM_<NAME>; two names must not meet there. */
static void check_env_name(struct spec_item key, struct map_str *seen)
{
    struct strbuf AUTO_STRBUF env = STRBUF_INIT(NAME_BYTES_MAX);
    for (size_t i = 0; i < key.node->text_len; i++) {
        strbuf_addc(&env, ascii_env_char(key.node->text[i]));
    }
    const char *other = map_str_set(seen, strbuf_str(&env), key.node->text);
    if (other != NULL) {
        spec_fail(key,
                  "'%s' and '%s' would share the environment variable WINNOW_PARAM_%s; "
                  "rename one",
                  other, key.node->text, strbuf_cstr(&env));
    }
}

static void read_params(struct spec_item item, bool in_env, struct space *space)
{
    struct map_str seen = {};
    uint32_t *AUTO_FREE order = mem_alloc_array(item.node->len, sizeof *order);
    space->len = item.node->len;
    for (size_t i = 0; i < space_len_all(space); i++) {
        const struct yaml_node *key = item.node->keys[i];
        if (check_name(spec_at(item, key)) && in_env) {
            check_env_name(spec_at(item, key), &seen);
        }
        space->params[i].name = mem_strdup(key->text);
        space->params[i].line = key->line;
    }
    map_str_fini(&seen);
    size_t len = spec_order_bounds(item, space, order) ? space->len : 0;
    for (size_t k = 0; k < len; k++) {
        struct param *param = &space->params[order[k]];
        const struct yaml_node *node = item.node->items[order[k]];
        spec_read_param(spec_item(item.r, node, param->name), space, param);
    }
}

static void
read_spellings(struct spec_item item, struct spec_item key, struct space *space)
{
    static const char *const words[] = { "canonical", "typed" };
    space->keeps_spelling = spec_word(key, words, ARRAY_LEN(words), 1) == 1;
    for (size_t i = 0; i < item.node->len && space->keeps_spelling; i++) {
        spec_read_spelling(
            spec_item(item.r, item.node->items[i], space->params[i].name), space, i);
    }
}

static void read_guesses(struct spec_item item, struct space *space)
{
    for (size_t i = 0; i < item.node->len; i++) {
        struct param *param = &space->params[i];
        struct spec_item guess = spec_get(spec_at(item, item.node->items[i]), "guess");
        struct strbuf AUTO_STRBUF list = STRBUF_INIT((size_t)PARAM_VALUE_BYTES_MAX);
        struct value value = {};
        struct err problem = {};
        if (!spec_choice(guess, &list, &value)) {
            continue;
        }
        param->has_guess =
            space_encode(space, i, value, &param->guess, &problem) == ERR_OK;
        if (!param->has_guess) {
            spec_fail(guess, "invalid guess: %s", problem.msg);
        }
    }
}

/* ---- expressions ---- */

/* With `may_wait`, naming a computed parameter that is not read yet is no fault. */
static struct expr *read_with(typeof(expr_parse) *parse,
                              struct spec_item item,
                              const struct space *space,
                              bool may_wait)
{
    char found[SPEC_DESCRIBE_SIZE];
    struct err problem = {};
    struct expr *expr = NULL;
    size_t at = 0;
    if (item.node->kind != YAML_SCALAR || !spec_has_value(item)) {
        spec_fail(item, "'%s' must be an expression, not %s", item.name,
                  spec_describe(item.node, found));
        return NULL;
    }
    struct str text = str_from_n(item.node->text, item.node->text_len);
    enum err_code code = parse(text, space, &expr, &at, &problem);
    if (code != ERR_OK && !(may_wait && code == ERR_STATE)) {
        spec_fail_at(item, at, problem.msg);
    }
    return expr;
}

static struct expr *read_expr(struct spec_item item, const struct space *space)
{
    return read_with(expr_parse, item, space, false);
}

static bool
read_computed(struct spec_item item, struct space *space, size_t i, bool may_wait)
{
    static const char *const keys[] = { "value", "when" };
    struct param *param = &space->params[i];
    if (space->open) {
        return spec_fail(item,
                         "an open space cannot have the computed parameter '%s'; "
                         "compute it in the program",
                         param->name);
    }
    if (!spec_known_keys(item, keys, ARRAY_LEN(keys))) {
        return false;
    }
    struct spec_item when = spec_get(item, "when");
    if (when.node != nullptr && param->when == nullptr) {
        param->when = read_with(expr_parse, when, space, may_wait);
    }
    if (when.node == nullptr || param->when != nullptr) {
        param->computed =
            read_with(expr_parse_number, spec_get(item, "value"), space, may_wait);
    }
    if (param->computed == nullptr) {
        return false;
    }
    param->kind = expr_is_integer(param->computed) ? PARAM_INT : PARAM_FLOAT;
    param->decimal_point = true;
    param->low = -HUGE_VAL;
    param->high = HUGE_VAL;
    return true;
}

/* They may name each other in any order. A round without progress has met a cycle. */
static void read_all_computed(struct spec_item item, struct space *space)
{
    size_t faults = item.r->faults->len;
    size_t left = space->computed_len;
    for (bool may_wait = true; left > 0 && item.r->faults->len == faults;) {
        size_t before = left;
        for (size_t i = space->len; i < space_len_all(space); i++) {
            const struct param *param = &space->params[i];
            left -=
                param->computed == nullptr
                && read_computed(spec_item(item.r, item.node->items[i], param->name),
                                 space, i, may_wait);
        }
        may_wait = left < before;
    }
}

static void read_conditions(struct spec_item item, struct space *space)
{
    for (size_t i = 0; i < item.node->len; i++) {
        struct spec_item when = spec_get(spec_at(item, item.node->items[i]), "when");
        if (when.node != NULL) {
            space->params[i].when = read_expr(when, space);
        }
    }
}

/* A parameter could not be ordered: follows its dependencies until one repeats. */
static void
fail_cycle(struct spec_item item, const struct space *space, const bool *placed)
{
    size_t at = 0;
    while (placed[at]) {
        at++;
    }
    for (size_t i = 0; i < space->len; i++) {
        at = (size_t)expr_first_outside(space->params[at].when, placed);
    }
    size_t first = at;
    struct strbuf AUTO_STRBUF path = STRBUF_INIT(ERR_MSG_SIZE);
    strbuf_adds(&path, space->params[first].name);
    do {
        at = (size_t)expr_first_outside(space->params[at].when, placed);
        strbuf_addf(&path, " -> %s", space->params[at].name);
    } while (at != first && !path.toobig);
    spec_fail(spec_get(spec_at(item, item.node->items[first]), "when"),
              "'when' of '%s' has a circular dependency: %s", space->params[first].name,
              strbuf_cstr(&path));
}

/* Orders conditions before what they guard, else in file order. */
static void order_params(struct spec_item item, struct space *space)
{
    bool *AUTO_FREE placed = mem_alloc_array(space->len, sizeof *placed);
    size_t done = 0;
    space->topo = mem_alloc_array(space->len, sizeof *space->topo);
    while (done < space->len) {
        size_t before = done;
        for (size_t i = 0; i < space->len; i++) {
            const struct expr *when = space->params[i].when;
            if (!placed[i] && (when == NULL || expr_first_outside(when, placed) < 0)) {
                placed[i] = true;
                space->topo[done++] = (uint32_t)i;
            }
        }
        if (done == before) {
            fail_cycle(item, space, placed);
            return;
        }
    }
}

static void read_forbids(struct spec_item item, struct space *space)
{
    if (!spec_list(item, FORBID_MAX)) {
        return;
    }
    size_t len = space->forbids_len;
    space->forbids =
        mem_realloc_array(space->forbids, len + item.node->len, sizeof(void *));
    for (size_t i = 0; i < item.node->len; i++) {
        space->forbids[len + i] = read_expr(spec_at(item, item.node->items[i]), space);
    }
    space->forbids_len += item.node->len;
}

/* Of all that is forbidden, `order`, `sum` and bounds among it. */
static void find_relations(struct space *space)
{
    bool *AUTO_FREE free = mem_alloc_array(space->len, sizeof *free);
    memset(free, true, space->len * sizeof *free);
    space->relations = mem_alloc_array(space->forbids_len, sizeof *space->relations);
    for (size_t i = 0; i < space->forbids_len; i++) {
        struct linear *relation = &space->relations[space->relations_len];
        if (linear_read(space->forbids[i], space, relation)) {
            space->relations_len++;
            for (size_t k = 0; k < relation->len; k++) {
                free[relation->terms[k].param] = false;
            }
        }
    }
    for (size_t i = 0; i < space->len; i++) {
        const struct expr *when = space->params[i].when;
        space->relations_steer =
            space->relations_steer
            || (when != NULL && expr_first_outside(when, free) >= 0);
    }
}

static bool check_node(struct spec_item item, bool may_be_empty)
{
    const struct yaml_node *node = item.node;
    char found[SPEC_DESCRIBE_SIZE];
    if (node == NULL) {
        return false;
    }
    if (node->kind != YAML_MAP) {
        return spec_fail(item, "'space' must be a map of parameters or 'open', not %s",
                         spec_describe(node, found));
    }
    if (node->len == 0 && !may_be_empty) {
        return spec_fail(item, "'space' needs at least one parameter");
    }
    if (node->len > PARAMS_MAX) {
        return spec_fail(item, "'space' has %zu parameters, at most %d are allowed",
                         node->len, PARAMS_MAX);
    }
    return true;
}

/* `space: open` is short for an empty map and `open: true`. */
static bool read_open(struct spec_item *item, struct spec_item key)
{
    bool open = false;
    bool given = spec_bool(key, &open);
    if (!spec_is(*item, "open")) {
        return open;
    }
    if (given && !open) {
        spec_fail(key, "'open: false' contradicts 'space: open'; remove one");
    }
    item->node = &no_params;
    return true;
}

/* The nodes of `space`, followed by a list of one choice for each of `params`. Computed
 * parameters are moved to the end, past `map.len`. */
struct merged_space {
    struct yaml_node map;
    size_t computed_len;
    struct yaml_node *lists;
};

static void merged_space_fini(struct merged_space *merged)
{
    mem_free(merged->map.keys);
    mem_free(merged->map.items);
    mem_free(merged->lists);
}

/* A name in `space` wins, so a second search can vary some of the fixed parameters. */
static void merge_fixed(const struct yaml_node *space,
                        const struct yaml_node *fixed,
                        struct merged_space *out)
{
    struct yaml_node *map = &out->map;
    *map = *space;
    map->keys = mem_alloc_array(space->len + fixed->len, sizeof(void *));
    map->items = mem_alloc_array(space->len + fixed->len, sizeof(void *));
    out->lists = mem_alloc_array(fixed->len, sizeof *out->lists);
    for (size_t i = 0; i < space->len; i++) {
        map->keys[i] = space->keys[i];
        map->items[i] = space->items[i];
    }
    for (size_t i = 0; i < fixed->len; i++) {
        if (yaml_get(space, fixed->keys[i]->text) == NULL) {
            out->lists[i] = (struct yaml_node){ .kind = YAML_SEQ,
                                                .line = fixed->items[i]->line,
                                                .col = fixed->items[i]->col,
                                                .items = &fixed->items[i],
                                                .len = 1 };
            map->keys[map->len] = fixed->keys[i];
            bool is_definition = fixed->items[i]->kind == YAML_MAP;
            map->items[map->len++] = is_definition ? fixed->items[i] : &out->lists[i];
        }
    }
}

static void set_computed_apart(struct spec_item *space, struct merged_space *merged)
{
    struct yaml_node *map = &merged->map;
    if (space->node == nullptr || space->node->kind != YAML_MAP
        || space->node->len > PARAMS_MAX) {
        return;
    }
    if (space->node != map) {
        merge_fixed(space->node, &no_params, merged);
        space->node = map;
    }
    for (size_t i = map->len; i-- > 0;) {
        if (yaml_get(map->items[i], "value") == nullptr) {
            continue;
        }
        struct yaml_node *key = map->keys[i];
        struct yaml_node *definition = map->items[i];
        map->len--;
        memmove(map->keys + i, map->keys + i + 1, (map->len - i) * sizeof(void *));
        memmove(map->items + i, map->items + i + 1, (map->len - i) * sizeof(void *));
        map->keys[map->len] = key;
        map->items[map->len] = definition;
        merged->computed_len++;
    }
}

static void
add_fixed(struct spec_item *space, struct spec_item fixed, struct merged_space *merged)
{
    if (!spec_has_value(fixed) || space->node == NULL
        || space->node->kind != YAML_MAP) {
        return;
    }
    if (fixed.node->kind != YAML_MAP || fixed.node->len > PARAMS_MAX) {
        spec_fail(fixed,
                  "'params' must be a map of at most %d values, such as {lr: 0.01}; "
                  "only a step of a workflow can name another step here",
                  PARAMS_MAX);
        return;
    }
    /* The long form can make a parameter inactive: {choice: [1], when: false}. */
    for (size_t i = 0; i < fixed.node->len; i++) {
        const struct yaml_node *value = fixed.node->items[i];
        const struct yaml_node *choices = yaml_get(value, "choice");
        if (value->kind == YAML_MAP && yaml_get(value, "value") == nullptr
            && (choices == NULL || choices->len != 1)) {
            spec_fail(
                spec_at(fixed, value),
                "'params.%s' must be one value; a range or choices belong in 'space'",
                fixed.node->keys[i]->text);
        }
    }
    merge_fixed(space->node, fixed.node, merged);
    space->node = &merged->map;
}

struct space *spec_read_space(struct spec_item item, struct spec_map *file)
{
    CLEANUP(merged_space_fini) struct merged_space merged = { .lists = NULL };
    bool once = item.node == NULL && spec_runs_once(file->item);
    const struct spec_item forbid = spec_key(file, "forbid");
    const struct spec_item order = spec_key(file, "order");
    const struct spec_item sum = spec_key(file, "sum");
    const struct spec_faults *faults = item.r->faults;
    size_t before = faults->len;
    bool open = read_open(&item, spec_get(file->item, "open"));
    item.node = once ? &no_params : item.node;
    add_fixed(&item, spec_get(file->item, "params"), &merged);
    set_computed_apart(&item, &merged);
    if (!check_node(item, open || once)) {
        return NULL;
    }
    struct space *space = mem_alloc(sizeof *space);
    space->params =
        mem_alloc_array(item.node->len + merged.computed_len, sizeof *space->params);
    space->computed_len = merged.computed_len;
    space->open = open;
    /* Programs that ask for their parameters may use both `C` and `c`. */
    bool starts_programs = spec_get(file->item, "command").node != NULL
                           || spec_get(file->item, "project").node != NULL;
    read_params(item, starts_programs && !open, space);
    if (faults->len == before) { /* expressions need parameters that are good */
        read_spellings(item, spec_get(file->item, "spelling"), space);
        read_guesses(item, space);
        read_all_computed(item, space);
        read_conditions(item, space);
        order_params(item, space);
        spec_relate_bounds(item, space);
        read_forbids(forbid, space);
        spec_read_relations(order, sum, space);
    }
    if (faults->len == before) {
        find_relations(space);
    }
    if (faults->len != before) {
        space_destroy(space);
        return NULL;
    }
    return space;
}
