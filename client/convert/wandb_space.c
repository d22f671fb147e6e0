/* SPDX-License-Identifier: Apache-2.0 */
/* wandb_space.c – converts the `parameters` of a W&B sweep to a search space and to the
 * template of `wandb.config`. The distributions follow W&B's `sweeps` package. */
#include "client/convert/internal.h"

#include <math.h>

#include "base/base.h"

/* ---- distributions ---- */

enum bounds {
    BOUNDS_VALUES,     /* min and max are values */
    BOUNDS_LOG,        /* the same, on a log scale */
    BOUNDS_EXPONENTS,  /* they are logarithms of the values */
    BOUNDS_INVERSE,    /* they are logarithms of 1 / value */
    BOUNDS_NORMAL,     /* mu and sigma instead */
    BOUNDS_LOG_NORMAL, /* mu and sigma of the logarithm */
    BOUNDS_BETA        /* from 0 to 1 */
};

/* Each may have the prefix `q_`. */
static const struct {
    const char *name;
    enum bounds bounds;
    const char *keys;
} distributions[] = {
    { "uniform", BOUNDS_VALUES, "" },
    { "int_uniform", BOUNDS_VALUES, "" },
    { "log_uniform", BOUNDS_EXPONENTS, "" },
    { "log_uniform_values", BOUNDS_LOG, "" },
    { "inv_log_uniform", BOUNDS_INVERSE, "" },
    { "inv_log_uniform_values", BOUNDS_LOG, "" },
    { "normal", BOUNDS_NORMAL, " mu sigma" },
    { "log_normal", BOUNDS_LOG_NORMAL, " mu sigma" },
    { "beta", BOUNDS_BETA, " a b" },
};

/* Reads a key for which W&B has a default. */
static double optional_number(struct conversion *c,
                              const char *name,
                              const struct yaml_node *node,
                              const char *key,
                              double otherwise)
{
    const struct yaml_node *value = node_get(node, key);
    return value != NULL ? conversion_number(c, name, key, value) : otherwise;
}

/* W&B defines no min and max for these, but a user who wrote them expects them to hold.
 */
static struct range read_shape(struct conversion *c,
                               const char *name,
                               const struct yaml_node *node,
                               enum bounds bounds)
{
    struct range range = { .high = 1 };
    if (bounds == BOUNDS_BETA) {
        conversion_warn(c, name, "beta distribution replaced by a uniform range");
    } else {
        double mu = optional_number(c, name, node, "mu", 0);
        range =
            range_from_normal(c, name, mu, optional_number(c, name, node, "sigma", 1),
                              bounds == BOUNDS_LOG_NORMAL);
    }
    range.low = fmax(range.low, optional_number(c, name, node, "min", range.low));
    range.high = fmin(range.high, optional_number(c, name, node, "max", range.high));
    return range;
}

static struct range read_bounds(struct conversion *c,
                                const char *name,
                                const struct yaml_node *node,
                                enum bounds bounds)
{
    if (bounds == BOUNDS_NORMAL || bounds == BOUNDS_LOG_NORMAL
        || bounds == BOUNDS_BETA) {
        return read_shape(c, name, node, bounds);
    }
    double low = conversion_number(c, name, "min", node_get(node, "min"));
    double high = conversion_number(c, name, "max", node_get(node, "max"));
    if (bounds == BOUNDS_VALUES || bounds == BOUNDS_LOG) {
        return (struct range){ .low = low, .high = high, .log = bounds == BOUNDS_LOG };
    }
    struct range range = bounds == BOUNDS_EXPONENTS ? range_from_exponents(low, high)
                                                    : range_from_exponents(-high, -low);
    if (isinf(range.high) || range.low == 0) {
        conversion_refuse(c, name,
                          "min and max are exponents here, and out of range; use "
                          "a distribution that ends in _values");
    } else if (low > 0 && (high <= 1 || high > 30)) { /* a frequent mistake */
        conversion_warn(c, name,
                        DRAFT_CHECK
                        "min and max are exponents, as in W&B, so the values "
                        "are %g to %g; if they are meant as values, use a "
                        "distribution that ends in _values",
                        range.low, range.high);
    }
    return range;
}

static bool is_int(const struct yaml_node *node)
{
    int64_t value = 0;
    return num_parse_i64(str_trim(str_from(node_text(node, ""))), &value) == ERR_OK;
}

static const char *
infer_distribution(struct conversion *c, const char *name, const struct yaml_node *node)
{
    bool low = is_int(node_get(node, "min"));
    bool high = is_int(node_get(node, "max"));
    if (low != high) {
        conversion_warn(c, name, "only one bound is an integer; floats are searched");
    }
    return low && high ? "int_uniform" : "uniform";
}

static const char *convert_distribution(struct conversion *c,
                                        const char *name,
                                        const struct yaml_node *node)
{
    const char *given = node_text(node_get(node, "distribution"), NULL);
    const char *full = given != NULL ? given : infer_distribution(c, name, node);
    bool quantised = str_starts(str_from(full), STR_LIT("q_"));
    size_t i = 0;
    while (i < ARRAY_LEN(distributions)
           && strcmp(distributions[i].name, full + (quantised ? 2 : 0)) != 0) {
        i++;
    }
    if (i == ARRAY_LEN(distributions)) {
        return conversion_refuse(c, name,
                                 "the distribution '%.40s' is unknown, or lacks its "
                                 "`value` or `values`",
                                 full);
    }
    conversion_warn_unknown(c, draft_keep(&c->draft, "%s.", name), node,
                            draft_keep(&c->draft, "distribution min max%s%s",
                                       quantised ? " q" : "", distributions[i].keys));
    struct range range = read_bounds(c, name, node, distributions[i].bounds);
    if (!quantised) {
        range.integer = strcmp(full, "int_uniform") == 0;
        return range_plain(c, name, range);
    }
    range.step = optional_number(c, name, node, "q", 1);
    if (c->grid && strcmp(full, "q_uniform") == 0) {
        conversion_warn(c, name, "as in W&B, the grid starts at min and excludes max");
        range.integer =
            range.low == floor(range.low) && range.step == floor(range.step);
        return range_steps(c, name, range, false);
    }
    return range_multiples(c, name, range, false);
}

/* ---- choices ---- */

static void count_choice(const struct yaml_node *value, struct wandb_entry *entry)
{
    bool boolean = value->kind == YAML_SCALAR && yaml_scalar_kind(value) == YAML_BOOL;
    entry->booleans += boolean;
    entry->others += !boolean;
}

static const char *convert_values(struct conversion *c,
                                  const char *name,
                                  const struct yaml_node *node,
                                  struct wandb_entry *entry)
{
    const struct yaml_node *values = node_get(node, "values");
    const struct yaml_node *weights = node_get(node, "probabilities");
    struct choices choices = { .list = {} };
    bool as_text = false;
    if (values->kind != YAML_SEQ || (weights != NULL && weights->len != values->len)) {
        return conversion_refuse(c, name, "`values` must be a list%s",
                                 weights != NULL ? ", as long as `probabilities`" : "");
    }
    for (size_t i = 0; i < values->len; i++) {
        double weight = weights != NULL ? conversion_number(c, name, "a probability",
                                                            weights->items[i])
                                        : 1;
        if (weight == 0) {
            continue;
        }
        vec_push(&choices.weights, weight);
        bool plain = literal_is_choice(values->items[i]);
        const char *text =
            literal_text(c, values->items[i], plain ? LITERAL_YAML : LITERAL_STR);
        vec_push(&choices.list, plain ? text : draft_text(&c->draft, text));
        count_choice(values->items[i], entry);
        as_text = as_text || !plain;
    }
    if (as_text) {
        conversion_warn(c, name,
                        DRAFT_CHECK
                        "a dict, nested list or infinite number cannot be a "
                        "choice. Options are spelled as in W&B, but "
                        "wandb.config and JSON arguments have it as a string");
    }
    return range_choices(c, name, &choices);
}

/* ---- entries ---- */

static void add_parameter(struct conversion *c,
                          const char *name,
                          const struct yaml_node *node,
                          struct wandb_entry *entry)
{
    const struct yaml_node *value = node_get(node, "value");
    const char *prefix = draft_keep(&c->draft, "%s.", name);
    const char *range = NULL;
    if (value != NULL) {
        conversion_warn_unknown(c, prefix, node, "value distribution");
        if (!literal_is_choice(value)) {
            entry->constant = value;
            return;
        }
        count_choice(value, entry);
        range = draft_keep(&c->draft, "[%s]", literal_text(c, value, LITERAL_YAML));
    } else if (node_get(node, "values") != NULL) {
        conversion_warn_unknown(c, prefix, node, "values probabilities distribution");
        range = convert_values(c, name, node, entry);
    } else if (node_get(node, "distribution") != NULL || node_get(node, "min") != NULL
               || node_get(node, "max") != NULL) {
        entry->number = true;
        range = convert_distribution(c, name, node);
    } else {
        conversion_refuse(c, name,
                          "it needs one of value, values, min and max, "
                          "distribution, or parameters");
    }
    entry->param = conversion_add_param(c, name, range);
}

/* Nested as deeply as YAML_DEPTH_MAX allows. */
/* NOLINTNEXTLINE(misc-no-recursion) */
static void add_entries(struct conversion *c,
                        const char *prefix,
                        const struct yaml_node *map,
                        struct wandb_entry *dict)
{
    if (map->kind != YAML_MAP || map->len == 0) {
        conversion_refuse(c, draft_keep(&c->draft, "%sparameters", prefix),
                          "it must map names to parameters");
        return;
    }
    dict->entries = arena_alloc(&c->draft.texts, map->len * sizeof *dict->entries);
    ASSERT(dict->entries != NULL);
    for (size_t i = 0; i < map->len && !c->refused; i++) {
        struct wandb_entry *entry = &dict->entries[dict->len++];
        const struct yaml_node *inner = node_get(map->items[i], "parameters");
        const char *name = draft_keep(&c->draft, "%s%s", prefix, map->keys[i]->text);
        entry->key = map->keys[i]->text;
        if (inner == NULL) {
            add_parameter(c, name, map->items[i], entry);
        } else {
            const char *below = draft_keep(&c->draft, "%s.", name);
            conversion_warn_unknown(c, below, map->items[i], "parameters");
            add_entries(c, below, inner, entry);
        }
    }
}

/* ---- templates ---- */

static const char *placeholder(struct conversion *c,
                               const struct wandb_entry *entry,
                               enum literal_style style)
{
    if (style == LITERAL_YAML) {
        return draft_keep(&c->draft, "\"{%s}\"", entry->param);
    }
    const char *format = style == LITERAL_STR || entry->number ? ""
                         : style == LITERAL_JSON               ? ":json"
                                                               : ":repr";
    return draft_keep(&c->draft, "{%s%s}", entry->param, format);
}

static const char *
escape(struct conversion *c, const char *text, enum literal_style style)
{
    return style == LITERAL_YAML ? text : conversion_literal(c, text);
}

/* NOLINTNEXTLINE(misc-no-recursion) */
const char *wandb_template(struct conversion *c,
                           const struct wandb_entry *entry,
                           enum literal_style style)
{
    if (entry->param != NULL) {
        return placeholder(c, entry, style);
    }
    if (entry->constant != NULL) {
        return escape(c, literal_text(c, entry->constant, style), style);
    }
    struct strbuf AUTO_STRBUF text = STRBUF_INIT(YAML_BYTES_MAX);
    enum literal_style inner = style == LITERAL_STR ? LITERAL_REPR : style;
    for (size_t i = 0; i < entry->len; i++) {
        const struct wandb_entry *child = &entry->entries[i];
        strbuf_addf(&text, "%s%s: %s", i > 0 ? ", " : "",
                    escape(c, literal_string(c, child->key, inner), style),
                    wandb_template(c, child, inner));
    }
    return draft_keep(&c->draft, "%s%s%s", escape(c, "{", style), strbuf_cstr(&text),
                      escape(c, "}", style));
}

/* Whether `wandb.config` is just the parameters under their own names. */
static bool is_flat(const struct wandb_entry *config)
{
    for (size_t i = 0; i < config->len; i++) {
        if (strcmp(text_or(config->entries[i].param, ""), config->entries[i].key)
            != 0) {
            return false;
        }
    }
    return true;
}

struct wandb_entry wandb_add_space(struct conversion *c,
                                   const struct yaml_node *parameters)
{
    struct wandb_entry config = { .key = "" };
    struct strbuf AUTO_STRBUF lines = STRBUF_INIT(YAML_BYTES_MAX);
    add_entries(c, "", parameters, &config);
    if (is_flat(&config)) {
        draft_add_key(&c->draft, "wandb", "true",
                      "trials get their parameters in wandb.config");
        return config;
    }
    for (size_t i = 0; i < config.len; i++) {
        strbuf_addf(&lines, "%s\n  %s: %s", i > 0 ? "," : "",
                    draft_text(&c->draft, config.entries[i].key),
                    wandb_template(c, &config.entries[i], LITERAL_YAML));
    }
    draft_add_key(&c->draft, "wandb",
                  draft_keep(&c->draft, "{config: {%s}}", strbuf_cstr(&lines)), "");
    return config;
}
