/* SPDX-License-Identifier: Apache-2.0 */
/* spec_repeats.c – parses `repeats`: how often each point runs (core/repeat.h). */
#include "core/spec/spec_sections.h"

#include "base/compiler.h"
#include "base/minmax.h"
#include "core/spec/spec_continue.h"
#include "core/spec/spec_facts.h"
#include "core/spec/spec_seeds.h"

static const char *const stop_words[] = { "never", "clear" };
static const char *const read_words[] = { "mean", "median" };

static bool is_listed(const struct sweep_spec *spec, uint32_t seed)
{
    for (uint32_t i = 0; i < spec->seeds_len; i++) {
        if (spec->seeds[i] == seed) {
            return true;
        }
    }
    return false;
}

static void read_seeds(struct spec_item list, struct sweep_spec *spec)
{
    if (!spec_list(list, RUNS_MAX)) {
        return;
    }
    if (list.node->len == 0) {
        spec_fail(list, "'repeats.seeds' must list at least one seed");
    }
    for (size_t i = 0; i < list.node->len; i++) {
        struct spec_item item = spec_at(list, list.node->items[i]);
        uint32_t seed = 0;
        if (!spec_u32(item, 0, INT32_MAX, &seed)) {
            return;
        }
        if (is_listed(spec, seed)) {
            spec_fail(item, "'repeats.seeds' lists %u twice", seed);
        }
        spec->seeds[spec->seeds_len++] = seed;
        spec->repeats.most = spec->seeds_len;
    }
}

void spec_read_repeats(struct spec_item item, struct sweep_spec *spec)
{
    struct repeat_rules *rules = &spec->repeats;
    *rules = (struct repeat_rules){ .most = 1 };
    if (item.node == NULL) {
        return;
    }
    if (item.node->kind == YAML_SCALAR) {
        spec_u32(item, 1, RUNS_MAX, &rules->most);
    } else {
        struct spec_map map = spec_map(item);
        struct spec_item seeds = spec_key(&map, "seeds");
        if (seeds.node == NULL) {
            spec_u32(spec_need(&map, "max", ": the maximum number of runs per trial"),
                     1, RUNS_MAX, &rules->most);
        } else if (spec_key(&map, "max").node != NULL) {
            spec_fail(seeds, "'repeats' can have 'max' or 'seeds', but not both");
        }
        read_seeds(seeds, spec);
        rules->clear =
            spec_word(spec_key(&map, "stop"), stop_words, ARRAY_LEN(stop_words), 0)
            == 1;
        rules->median =
            spec_word(spec_key(&map, "read"), read_words, ARRAY_LEN(read_words), 0)
            == 1;
        spec_map_end(&map);
    }
    if (rules->most > 1 && spec->budget.trials > RUNS_TRIALS_MAX) {
        spec_fail(item, "a sweep with 'repeats' can have at most %u trials",
                  RUNS_TRIALS_MAX);
    }
}

void spec_print_repeats(const struct sweep_spec *spec, struct strbuf *out)
{
    const struct repeat_rules *rules = &spec->repeats;
    if (spec->seeds_len > 0) {
        strbuf_adds(out, "repeats: {seeds: [");
        for (uint32_t i = 0; i < spec->seeds_len; i++) {
            strbuf_addf(out, "%s%u", i > 0 ? ", " : "", spec->seeds[i]);
        }
        strbuf_addc(out, ']');
    } else if (rules->most > 1) {
        strbuf_addf(out, "repeats: {max: %u", rules->most);
    } else {
        return;
    }
    strbuf_addf(out, ", stop: %s, read: %s}\n", stop_words[rules->clear],
                read_words[rules->median]);
}

uint32_t spec_run_seed(const struct sweep_spec *spec, uint32_t number)
{
    uint32_t run = run_of_number(number).run;
    if (spec->seeds_len == 0) {
        return spec_inherits_seed(spec, number) ? spec_source(spec, number)->seed
                                                : seed_of_run(spec->seed, number);
    }
    uint32_t at = MIN_OF(run, spec->seeds_len);
    uint32_t seed = spec->seeds[at - 1];
    while (at < run) {
        seed = (seed + 1) & INT32_MAX;
        at += is_listed(spec, seed) ? 0 : 1;
    }
    return seed;
}

uint32_t seed_from_tag(const char *tag, uint32_t usual)
{
    uint64_t seed = 0;
    return tag != NULL && num_parse_u64(str_from(tag), &seed) == ERR_OK ? (uint32_t)seed
                                                                        : usual;
}

uint32_t spec_text_run_seed(const char *text, uint32_t number, bool *listed_out)
{
    AUTO_YAML struct yaml_node *root = NULL;
    struct spec_faults faults = { .len = 0 };
    const struct spec_reader reader = { .source = "", .faults = &faults };
    AUTO_CONTINUE_SPEC struct continue_spec *continues = continue_spec_stored(text);
    struct sweep_spec spec = { .seed = sweep_facts_of(text).seed,
                               .continues = continues };
    if (yaml_parse_aliases(text, strlen(text), "", &root, NULL) == ERR_OK) {
        read_seeds(spec_item(&reader, spec_find(root, "repeats.seeds"), "seeds"),
                   &spec);
    }
    *listed_out = spec.seeds_len > 0;
    return spec_run_seed(&spec, number);
}
