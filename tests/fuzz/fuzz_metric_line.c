/* SPDX-License-Identifier: Apache-2.0 */
/* fuzz_metric_line.c – any bytes as lines of a trial's output. Owns nothing. Knows what
 * must hold for every point that comes out. */
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "base/assert.h"
#include "base/limits.h"
#include "core/spec/metric_presets.h"
#include "core/spec/sweep_spec.h"
#include "metrics/metric_line.h"
#include "metrics/state/state.h"
#include "tests/fuzz/fuzz.h"

/* Every kind of source. Made once: compiling takes longer than reading. */
static struct metric_rules *all_rules(void)
{
    static struct metric_rules *rules;
    if (rules != NULL) {
        return rules;
    }
    static char pattern[] = "a(?<x>[0-9.]+)(?:s(?<step>\\d+))?";
    struct metric_source sources[METRIC_PATTERNS_MAX] = {
        { .kind = METRIC_OUTPUT }, { METRIC_PATTERN, pattern, 0.5 }
    };
    size_t len = 2;
    for (size_t i = 0; i < metric_presets_len; i++) {
        /* The text is borrowed and not changed. */
        sources[len].kind = METRIC_PRESET;
        memcpy(&sources[len++].text, &metric_presets[i].name, sizeof(char *));
    }
    enum err_code code = metric_rules_create(sources, len, &rules, NULL);
    ASSERT(code == ERR_OK);
    return rules;
}

/* Reads all lines; `shapeless` is the long way for each. */
static struct metric_names *
read_lines(struct str text, bool shapeless, struct metric_points *points)
{
    const struct metric_rules *rules = all_rules();
    struct metric_names *names = metric_names_create();
    struct str line;
    names->shapeless = shapeless;
    metric_names_want(names, "loss");
    while (str_split_next(&text, '\n', &line)) {
        metric_line(rules, names, line, 5000, points);
    }
    metric_line_end(rules, names, 5000, points);
    return names;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct str text = str_from_n((const char *)data, size);
    struct metric_points points = {};
    struct metric_points slow = {};
    struct metric_names *names = read_lines(text, false, &points);
    struct metric_names *slow_names = read_lines(text, true, &slow);
    ASSERT(points.items.len == slow.items.len);
    for (size_t i = 0; i < points.items.len; i++) {
        const struct agent_point *point = &points.items.ptr[i];
        const struct agent_point *other = &slow.items.ptr[i];
        ASSERT(metric_name_is_valid(str_from(point->name)));
        ASSERT(point->time_ms == 5000);
        ASSERT(strcmp(point->name, other->name) == 0 && point->step == other->step);
        ASSERT(memcmp(&point->value, &other->value, sizeof point->value) == 0);
    }
    vec_fini(&points.items);
    vec_fini(&slow.items);
    metric_names_destroy(names);
    metric_names_destroy(slow_names);
    return 0;
}
