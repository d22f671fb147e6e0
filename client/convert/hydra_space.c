/* SPDX-License-Identifier: Apache-2.0 */
/* hydra_space.c – converts the sweeps that Hydra has parsed to parameters. */
#include "client/convert/internal.h"

#include "base/base.h"

static const char *scalar_text(struct conversion *c, const json_t *value)
{
    return json_is_string(value) ? draft_text(&c->draft, json_string_value(value))
                                 : json_text(value, "yaml");
}

static const char *list_text(struct conversion *c, const json_t *list)
{
    struct strbuf AUTO_STRBUF text = STRBUF_INIT(YAML_BYTES_MAX);
    for (size_t i = 0; i < json_array_size(list); i++) {
        strbuf_addf(&text, "%s%s", i > 0 ? ", " : "",
                    scalar_text(c, json_array_get(list, i)));
    }
    return draft_keep(&c->draft, "[%s]", strbuf_cstr(&text));
}

static const char *
convert_choices(struct conversion *c, const char *name, const json_t *values)
{
    struct choices choices = {};
    for (size_t i = 0; i < json_array_size(values); i++) {
        const json_t *value = json_array_get(values, i);
        vec_push(&choices.list,
                 json_is_array(value) ? list_text(c, value) : scalar_text(c, value));
    }
    return range_choices(c, name, &choices);
}

bool hydra_is_interval(const json_t *override)
{
    return json_object_get(override, "low") != nullptr
           && json_object_get(override, "step") == nullptr;
}

static const char *convert_range(struct hydra *h, const char *name, const json_t *sweep)
{
    struct range range = { .low = json_number_value(json_object_get(sweep, "low")),
                           .high = json_number_value(json_object_get(sweep, "high")),
                           .integer = json_flag(sweep, "integer") };
    if (hydra_is_interval(sweep)) {
        range.log = json_flag(sweep, "log");
        return range_plain(h->c, name, range);
    }
    range.step = json_number_value(json_object_get(sweep, "step"));
    /* The Optuna sweeper makes a distribution of it, whose upper bound is inclusive,
     * unless it enumerates the range: after shuffle(), or for its grid sampler. */
    bool inclusive =
        h->sweeper == SWEEPER_OPTUNA && !json_flag(sweep, "shuffled") && !h->c->grid;
    return range_steps(h->c, name, range, inclusive);
}

void hydra_add_sweep(struct hydra *h, const json_t *sweep)
{
    struct conversion *c = h->c;
    const char *key = json_text(sweep, "key");
    const json_t *choices = json_object_get(sweep, "choices");
    /* A parameter of such a name would replace the placeholder in the run directory. */
    bool reserved = str_list_has(STR_LIT("trial run_id attempt"), ' ', key);
    const char *name = draft_keep(&c->draft, "%s%s", key, reserved ? "_" : "");
    if (json_flag(sweep, "log") && !hydra_is_interval(sweep)) {
        conversion_warn(c, name,
                        "the tag 'log' applies only to interval(), as in Hydra");
    }
    const char *param =
        conversion_add_param(c, name,
                             choices != nullptr ? convert_choices(c, name, choices)
                                                : convert_range(h, name, sweep));
    const char *quote = json_flag(sweep, "quoted") ? "'" : "";
    conversion_add_word(c,
                        draft_keep(&c->draft, "%s=%s{%s}%s",
                                   json_text(sweep, "prefixed"), quote, param, quote));
}
