/* SPDX-License-Identifier: Apache-2.0 */
/* spec_facts.c – reads a few typed facts from a stored sweep file. */
#include "core/spec/spec_facts.h"

#include "core/spec/spec_sections.h"

/* "" unless the node is a scalar. */
static const char *text_of(const struct yaml_node *node)
{
    return node != NULL && node->kind == YAML_SCALAR ? node->text : "";
}

static size_t list_len(const struct yaml_node *node)
{
    return node != NULL && node->kind == YAML_SEQ ? node->len : 0;
}

static uint64_t seed_of(const struct yaml_node *root)
{
    const struct yaml_node *given = spec_find(root, "search.seed");
    int64_t seed = 0;
    return given != NULL && yaml_as_i64(given, &seed) == ERR_OK
               ? (uint64_t)seed
               : spec_default_seed(text_of(yaml_get(root, "name")));
}

static uint32_t runs_of(const struct yaml_node *repeats)
{
    size_t seeds = list_len(yaml_get(repeats, "seeds"));
    if (seeds > 0) {
        return (uint32_t)seeds;
    }
    const struct yaml_node *max = yaml_get(repeats, "max");
    struct str text = str_from(text_of(max != NULL ? max : repeats));
    uint64_t runs = 0;
    return num_parse_u64(text, &runs) == ERR_OK ? (uint32_t)runs : 1;
}

static bool has_keep_rule(const struct yaml_node *root)
{
    const struct yaml_node *rules = yaml_get(root, "artifacts");
    for (size_t i = 0; i < list_len(rules); i++) {
        if (yaml_get(rules->items[i], "keep") != NULL) {
            return true;
        }
    }
    return yaml_get(root, "keep_files") != NULL;
}

struct sweep_facts sweep_facts_of(const char *text)
{
    AUTO_YAML struct yaml_node *root = NULL;
    if (text == NULL
        || yaml_parse_aliases(text, strlen(text), "", &root, NULL) != ERR_OK) {
        return (struct sweep_facts){ .read = READ_LAST, .usual_runs = 1 };
    }
    const struct yaml_node *list = yaml_get(root, "objectives");
    const struct yaml_node *first =
        list_len(list) > 0 ? list->items[0] : yaml_get(root, "objective");
    enum objective_read read = READ_LAST;
    bool has_read = objective_read_parse(text_of(yaml_get(first, "read")), &read);
    return (struct sweep_facts){
        .has_objective = first != NULL,
        .read = has_read ? read : READ_LAST,
        .seed = seed_of(root),
        .is_grid = strcmp(text_of(spec_find(root, "search.sampler")), "grid") == 0,
        .usual_runs = runs_of(yaml_get(root, "repeats")),
        .uses_median = strcmp(text_of(spec_find(root, "repeats.read")), "median") == 0,
        .has_keep_rule = has_keep_rule(root),
    };
}
