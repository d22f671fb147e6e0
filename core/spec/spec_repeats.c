/* SPDX-License-Identifier: Apache-2.0 */
/* spec_repeats.c – parses `repeats`: how often each point runs (core/repeat.h). */
#include "core/spec/spec_sections.h"

#include "base/compiler.h"

static const char *const stop_words[] = { "never", "clear" };
static const char *const read_words[] = { "mean", "median" };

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
        spec_u32(spec_need(&map, "max", ": the maximum number of runs per trial"), 1,
                 RUNS_MAX, &rules->most);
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
    if (rules->most > 1) {
        strbuf_addf(out, "repeats: {max: %u, stop: %s, read: %s}\n", rules->most,
                    stop_words[rules->clear], read_words[rules->median]);
    }
}
