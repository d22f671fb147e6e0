/* SPDX-License-Identifier: Apache-2.0 */
/* hydra_space.c – converts Hydra's sweeps to parameters whose values, as they appear on
 * a trial's command line, have the same type under Hydra's override grammar. */
#include "client/convert/internal.h"

#include <fnmatch.h>
#include <math.h>
#include <stdlib.h>

#include "base/base.h"
#include "base/sys/dir.h"

/* ---- choices ---- */

/* Whether winnow has a scalar of this type and value. */
static bool is_native(const struct hydra_value *value)
{
    return value->kind < HYDRA_LIST
           && fabs(value->number) < (value->kind == HYDRA_INT ? 9e18 : HUGE_VAL);
}

/* Whether the string can be put between quotes without escapes. */
static bool is_simple_string(const struct hydra_value *value, char quote)
{
    for (const char *at = value->text; *at != '\0'; at++) {
        if (*at == quote || *at == '\\' || (unsigned char)*at < ' ') {
            return false;
        }
    }
    return value->kind == HYDRA_STRING;
}

/* A list is passed as JSON, which Hydra reads unless it has escapes. Returns NULL for a
 * list that cannot be passed so. */
static const char *list_choice(struct conversion *c, const struct hydra_value *list)
{
    struct strbuf AUTO_STRBUF text = STRBUF_INIT(YAML_BYTES_MAX);
    for (size_t i = 0; i < list->len; i++) {
        const struct hydra_value *item = &list->items[i];
        bool string = item->kind == HYDRA_STRING;
        if (string ? !is_simple_string(item, '"') : !is_native(item)) {
            return NULL;
        }
        strbuf_addf(&text, "%s%s", i > 0 ? ", " : "",
                    string ? draft_text(&c->draft, item->text) : item->text);
    }
    return draft_keep(&c->draft, "[%s]", strbuf_cstr(&text));
}

/* A value without a counterpart becomes a string that holds it in Hydra's grammar. */
static const char *choice_text(struct conversion *c, const struct hydra_value *value)
{
    const char *text = value->kind == HYDRA_LIST ? list_choice(c, value) : NULL;
    if (value->kind != HYDRA_STRING && is_native(value)) {
        return value->text;
    }
    return text != NULL ? text : draft_text(&c->draft, hydra_text(c, value));
}

/* Whether the command quotes the values, so that the choices can stay plain strings. */
static bool is_quoted(struct conversion *c, const struct hydra_value *sweep)
{
    bool possible = sweep->kind == HYDRA_CHOICE;
    bool needed = false;
    for (size_t i = 0; possible && i < sweep->len; i++) {
        possible = is_simple_string(&sweep->items[i], '\'');
        needed = needed || hydra_needs_quotes(c, sweep->items[i].text);
    }
    return possible && needed;
}

static const char *
convert_choice(struct conversion *c, const char *name, const struct hydra_value *sweep)
{
    struct choices choices = { .list = { 0 } };
    bool quoted = is_quoted(c, sweep);
    for (size_t i = 0; i < sweep->len; i++) {
        vec_push(&choices.list, quoted ? draft_text(&c->draft, sweep->items[i].text)
                                       : choice_text(c, &sweep->items[i]));
    }
    return range_choices(c, name, &choices);
}

/* ---- glob ---- */

static bool matches_any(const struct hydra_value *patterns, const char *name)
{
    for (size_t i = 0; i < patterns->len; i++) {
        if (fnmatch(patterns->items[i].text, name, FNM_NOESCAPE) == 0) {
            return true;
        }
    }
    return false;
}

static int compare_options(const void *a, const void *b)
{
    return strcmp(((const struct hydra_value *)a)->text,
                  ((const struct hydra_value *)b)->text);
}

/* The choice of the matching options of a config group. */
static struct hydra_value
expand_glob(struct hydra *h, const char *key, const struct hydra_value *glob)
{
    const char *const roots[] = { h->app.config_root, h->app.extra_root };
    AUTO_VEC VEC(struct hydra_value) options = { 0 };
    for (size_t i = 0; i < ARRAY_LEN(roots); i++) {
        char *AUTO_FREE path =
            mem_printf("%s/%.*s", text_or(roots[i], ""), (int)strcspn(key, "@"), key);
        AUTO_DIR struct dir dir = dir_open(roots[i] != NULL ? path : "");
        while (dir_next(&dir)) {
            if (!str_ends(str_from(dir.name), STR_LIT(".yaml"))) {
                continue;
            }
            struct hydra_value option = { .kind = HYDRA_STRING };
            option.text =
                draft_keep(&h->c->draft, "%.*s", (int)strlen(dir.name) - 5, dir.name);
            if (matches_any(&glob->items[0], option.text)
                && !matches_any(&glob->items[1], option.text)) {
                vec_push(&options, option);
            }
        }
    }
    if (options.len > 0) {
        qsort(options.ptr, options.len, sizeof *options.ptr, compare_options);
    } else {
        conversion_refuse(h->c, key,
                          "glob() matches no config that winnow can find; list the "
                          "options, or add --config-dir DIR to the command");
    }
    return hydra_collection(h->c, HYDRA_CHOICE, options.ptr, options.len);
}

/* ---- ranges ---- */

static const char *
convert_range(struct hydra *h, const char *name, const struct hydra_value *sweep)
{
    struct range range = { .low = sweep->items[0].number,
                           .high = sweep->items[1].number,
                           .integer = true };
    for (size_t i = 0; i < sweep->len; i++) {
        range.integer = range.integer && sweep->items[i].kind == HYDRA_INT;
    }
    if (sweep->kind == HYDRA_INTERVAL) {
        range.log = sweep->log;
        return range_plain(h->c, name, range);
    }
    range.step = sweep->items[2].number;
    /* The Optuna sweeper makes a distribution of it, whose upper bound is inclusive,
     * unless it enumerates the range: after shuffle(), or for its grid sampler. */
    bool inclusive = h->sweeper == SWEEPER_OPTUNA && !sweep->shuffled && !h->c->grid;
    return range_steps(h->c, name, range, inclusive);
}

void hydra_add_sweep(struct hydra *h, const struct hydra_override *override)
{
    struct conversion *c = h->c;
    struct hydra_value sweep = override->value;
    /* A parameter of such a name would replace the placeholder in the run directory. */
    bool reserved = str_list_has(STR_LIT("trial run_id attempt"), ' ', override->key);
    const char *name =
        draft_keep(&c->draft, "%s%s", override->key, reserved ? "_" : "");
    if (sweep.kind == HYDRA_GLOB) {
        sweep = expand_glob(h, override->key, &sweep);
    }
    if (sweep.log && sweep.kind != HYDRA_INTERVAL) {
        conversion_warn(c, name,
                        "the tag 'log' applies only to interval(), as in Hydra");
    }
    const char *param = conversion_add_param(c, name,
                                             sweep.kind == HYDRA_CHOICE
                                                 ? convert_choice(c, name, &sweep)
                                                 : convert_range(h, name, &sweep));
    const char *quote = is_quoted(c, &sweep) ? "'" : "";
    conversion_add_word(c, draft_keep(&c->draft, "%s%s=%s{%s}%s", override->prefix,
                                      override->key, quote, param, quote));
}

/* ---- search_space ---- */

static struct hydra_value read_field(struct hydra *h,
                                     const char *key,
                                     const struct yaml_node *node,
                                     const char *field)
{
    const char *text = hydra_config_text(&h->config, node_get(node, field));
    bool integer = strcmp(node_text(node_get(node, "type"), ""), "int") == 0;
    struct hydra_value value = hydra_scalar(h->c, text_or(text, ""));
    if (!hydra_is_number(&value)) {
        conversion_refuse(h->c, key, "%s must be a number", field);
    }
    value.kind = integer ? HYDRA_INT : HYDRA_FLOAT;
    value.number = integer ? trunc(value.number) : value.number;
    return value;
}

/* The sweeper writes a choice into an override as it is, so Hydra parses it again. */
static struct hydra_value
read_choices(struct hydra *h, const char *key, const struct yaml_node *list)
{
    AUTO_VEC VEC(struct hydra_value) items = { 0 };
    for (size_t i = 0; list != NULL && i < list->len && !h->c->refused; i++) {
        struct hydra_override one;
        const char *text = text_or(hydra_config_text(&h->config, list->items[i]),
                                   literal_text(h->c, list->items[i], LITERAL_JSON));
        if (hydra_parse_override(h->c, draft_keep(&h->c->draft, "%s=%s", key, text),
                                 &one)) {
            vec_push(&items, one.value);
        }
        if (!h->c->refused && hydra_is_sweep(&one.value)) {
            conversion_refuse(h->c, key, "the choice '%.40s' is itself a sweep", text);
        }
    }
    return hydra_collection(h->c, HYDRA_CHOICE, items.ptr, items.len);
}

struct hydra_value
hydra_read_distribution(struct hydra *h, const char *key, const struct yaml_node *node)
{
    const char *type = node_text(node_get(node, "type"), "");
    conversion_warn_unknown(h->c, draft_keep(&h->c->draft, "%s.", key), node,
                            "type choices low high step log");
    if (!str_list_has(STR_LIT("int float categorical"), ' ', type)) {
        conversion_refuse(h->c, key, "its type must be int, float or categorical");
    }
    if (strcmp(type, "categorical") == 0) {
        return read_choices(h, key, node_get(node, "choices"));
    }
    bool log = strcmp(node_text(node_get(node, "log"), ""), "true") == 0;
    bool stepped =
        !log && strcmp(node_text(node_get(node, "step"), "null"), "null") != 0;
    struct hydra_value items[3] = { read_field(h, key, node, "low") };
    items[1] = read_field(h, key, node, "high");
    if (stepped) {
        items[2] = read_field(h, key, node, "step");
    }
    struct hydra_value sweep = hydra_collection(
        h->c, stepped ? HYDRA_RANGE : HYDRA_INTERVAL, items, stepped ? 3 : 2);
    sweep.log = log;
    return sweep;
}
