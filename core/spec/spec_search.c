/* SPDX-License-Identifier: Apache-2.0 */
/* spec_search.c – parses `search` and `enqueue`, and chooses the default sampler. */
#include "core/spec/spec_sections.h"

#include "base/base.h"
#include "core/spec/expr.h"
#include "core/spec/point.h"
#include "core/spec/spec_option.h"
#include "core/stored_rules.h"

#include <math.h>

/* ---- search ---- */

static const struct sampler_ops *find_sampler(struct spec_item item,
                                              const struct sampler_registry *samplers)
{
    const char *name = NULL;
    if (!spec_text(item, &name)) {
        return NULL;
    }
    const struct sampler_ops *ops = sampler_find(samplers, name);
    if (ops == NULL) {
        AUTO_VEC VEC(const char *) known = {};
        for (size_t i = 0; i < samplers->len; i++) {
            vec_push(&known, samplers->ops[i]->name);
        }
        spec_unknown(item, "sampler", known.ptr, known.len);
    }
    return ops;
}

static void check_sampler(struct spec_item item, const struct sweep_spec *spec)
{
    struct err problem = {};
    const struct sampler_ops *ops = spec->sampler;
    if (ops->count != NULL && spec->space->len == 0) {
        spec_fail(item,
                  "sampler '%s' needs its parameters in advance: list them in 'space' "
                  "and add 'open: true', or choose another sampler",
                  ops->name);
    } else if (ops->check != NULL && ops->check(spec->space, &problem) != ERR_OK) {
        spec_fail(item, "sampler '%s' cannot search this space: %s", ops->name,
                  problem.msg);
    }
}

/* 53 bits, so that every reader of JSON keeps it exactly. */
uint64_t spec_default_seed(const char *name)
{
    return str_hash64(str_from(name)) >> 11;
}

static void read_seed(struct spec_item item, uint64_t *seed)
{
    int64_t value = 0;
    char found[SPEC_DESCRIBE_SIZE];
    if (item.node == NULL) {
        return;
    }
    if (yaml_as_i64(item.node, &value) != ERR_OK || value < 0) {
        spec_fail(item, "'search.seed' must be an integer from 0 to 2^63 - 1, not %s",
                  spec_describe(item.node, found));
        return;
    }
    *seed = (uint64_t)value;
}

/* Presets that depend on the rest of the file. */
static void preset_search(struct sweep_spec *spec, const struct sampler_ops *ops)
{
    spec->sampler = ops;
    mem_free(spec->sampler_options);
    spec->sampler_options =
        mem_alloc_array(ops->options_len, sizeof *spec->sampler_options);
    option_presets(ops->options, ops->options_len, spec->sampler_options);
    /* A sampler that counts its points gives each of them once. */
    spec->avoid_duplicates =
        (space_size(spec->space) != 0 && !spec->space->open && !spec->once)
        || ops->count != NULL;
}

static bool has_options_of(struct spec_item search, const struct sampler_ops *ops)
{
    for (size_t i = 0; i < ops->options_len; i++) {
        if (search.node != NULL && search.node->kind == YAML_MAP
            && yaml_get(search.node, ops->options[i].name) != NULL) {
            return true;
        }
    }
    return false;
}

/* The default sampler is `auto` if it is registered. Files that set
 * TPE's options, get `tpe`. */
static const struct sampler_ops *preset_sampler(struct spec_item search,
                                                const struct sampler_registry *samplers)
{
    const struct sampler_ops *chooses = sampler_find(samplers, "auto");
    const struct sampler_ops *tpe = sampler_find(samplers, "tpe");
    if (tpe != NULL && has_options_of(search, tpe)) {
        return tpe;
    }
    return chooses != NULL ? chooses : sampler_find(samplers, "random");
}

void spec_read_search(struct spec_item item,
                      const struct sampler_registry *samplers,
                      struct sweep_spec *spec)
{
    static const char *const duplicates_words[] = { "allow", "avoid" };
    const struct sampler_ops *ops =
        spec->once ? sampler_find(samplers, "random") : preset_sampler(item, samplers);
    struct spec_map map = spec_map(item);
    struct spec_item sampler = spec_key(&map, "sampler");
    struct spec_item seed = spec_key(&map, "seed");
    struct spec_item duplicates = spec_key(&map, "duplicates");
    /* The sampler first: options of one we do not know are not the mistake. */
    if (sampler.node != NULL) {
        ops = find_sampler(sampler, samplers);
    }
    if (ops == NULL || spec->space == NULL) {
        return;
    }
    preset_search(spec, ops);
    spec->seed = spec_default_seed(spec->name != NULL ? spec->name : "");
    spec_read_options(
        &map, (struct option_list){ .defs = ops->options, .len = ops->options_len },
        spec->sampler_options);
    if (sampler.node != NULL) {
        check_sampler(sampler, spec);
    }
    read_seed(seed, &spec->seed);
    spec->avoid_duplicates =
        spec_word(duplicates, duplicates_words, ARRAY_LEN(duplicates_words),
                  spec->avoid_duplicates ? 1 : 0)
        == 1;
    if (spec->avoid_duplicates && spec->space->open && ops->count == NULL) {
        spec_fail(duplicates,
                  "'duplicates: avoid' cannot be combined with an open space, where a "
                  "point is known only after its trial has run; remove that key");
    }
    spec_map_end(&map);
}

/* ---- enqueue ---- */

static void
read_coordinate(struct spec_item item, const struct space *space, size_t i, double *x)
{
    struct value value = {};
    struct err problem = {};
    struct strbuf AUTO_STRBUF list = STRBUF_INIT((size_t)PARAM_VALUE_BYTES_MAX);
    if (spec_choice(item, &list, &value)
        && space_encode(space, i, value, &x[i], &problem) != ERR_OK) {
        spec_fail(item, "%s", problem.msg);
    }
}

/* Exactly the active parameters are given, and the point is allowed. */
static void
check_point(struct spec_item item, const struct space *space, const double *x)
{
    const struct yaml_node *node = item.node;
    size_t i = 0;
    switch (point_fault(space, x, &i)) {
    case POINT_GOOD:
        return;
    case POINT_MISSING:
        spec_fail(item, "this point needs a value for '%s'", space->params[i].name);
        return;
    case POINT_INACTIVE:
        item.node = node->keys[yaml_find(node, space->params[i].name)];
        spec_fail(item, "'%s' is not active in this point (when: %s)",
                  space->params[i].name, expr_text(space->params[i].when));
        return;
    case POINT_FORBIDDEN:
        spec_fail(item,
                  i < space->bounds_len ? "this point is out of bounds: %s"
                                        : "this point is forbidden by '%s'",
                  expr_text(space->forbids[i]));
        return;
    }
    UNREACHABLE();
}

void spec_read_point(struct spec_item item, const struct space *space, double *x)
{
    AUTO_VEC VEC(const char *) names = {};
    size_t faults = item.r->faults->len;
    for (size_t i = 0; i < space_len_all(space); i++) {
        vec_push(&names, space->params[i].name);
    }
    for (size_t i = 0; i < space->len; i++) {
        x[i] = (double)NAN;
    }
    if (space->len == 0 && item.node->kind == YAML_MAP && item.node->len > 0) {
        spec_fail(item,
                  "'enqueue' can set only listed parameters: list them in 'space' "
                  "and add 'open: true'");
        return;
    }
    if (!spec_known_keys(item, names.ptr, names.len)) {
        return;
    }
    for (size_t k = 0; k < item.node->len; k++) {
        size_t i = (size_t)space_find_all(space, item.node->keys[k]->text);
        if (i < space->len) { /* the others are computed again */
            read_coordinate(spec_get(item, space->params[i].name), space, i, x);
        }
    }
    if (item.r->faults->len == faults) {
        check_point(item, space, x);
    }
}

void spec_read_enqueue(struct spec_item item, struct sweep_spec *spec)
{
    const struct space *space = spec->space;
    if (space == NULL || !spec_list(item, ENQUEUE_MAX)) {
        return;
    }
    struct space unchecked = *space;
    if (!rules_forbid_exactly(spec->rules)) { /* its points were checked then */
        unchecked.forbids_len = 0;
        space = &unchecked;
    }
    spec->enqueued_len = item.node->len;
    spec->enqueued = mem_alloc_array(item.node->len * space->len, sizeof(double));
    for (size_t i = 0; i < item.node->len; i++) {
        spec_read_point(spec_at(item, item.node->items[i]), space,
                        &spec->enqueued[i * space->len]);
    }
}
