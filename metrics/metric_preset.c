/* SPDX-License-Identifier: Apache-2.0 */
/* metric_preset.c – compiles the patterns of a preset (core/spec/metric_presets.h) and
 * applies them to lines. */
#include "metrics/internal.h"

#include <math.h>

#include "base/base.h"
#include "base/pattern.h"
#include "core/spec/metric_presets.h"
#include "metrics/emit/emit.h"
#include "metrics/name/name.h"

/* One sort of line. */
struct line_rule {
    struct str hint;
    struct pattern *sign; /* NULL: none */
    struct pattern *line;
    struct pattern *pair; /* NULL: none */
    char joint;
    enum preset_hold hold;
    bool fractional;
};

struct preset_rule {
    struct line_rule lines[PRESET_LINES_MAX];
    size_t len;
};

/* ---- groups ---------------------------------------------------------------------- */

/* The named groups of a match. */
struct said {
    struct str step, name, set, value, of, candidates;
    struct str folds; /* empty: the line says that there are none */
};

static const struct {
    const char *group;
    size_t offset;
} specials[] = {
    { "step", offsetof(struct said, step) },
    { "name", offsetof(struct said, name) },
    { "set", offsetof(struct said, set) },
    { "value", offsetof(struct said, value) },
    { "folds", offsetof(struct said, folds) },
    { "of", offsetof(struct said, of) },
    { "candidates", offsetof(struct said, candidates) },
};

/* Where the group's text belongs; NULL: it is a value. */
static struct str *special(struct said *said, const char *group)
{
    for (size_t i = 0; i < ARRAY_LEN(specials); i++) {
        if (strcmp(group, specials[i].group) == 0) {
            return (struct str *)(void *)((char *)said + specials[i].offset);
        }
    }
    return NULL;
}

static struct said group_text(const struct pattern *pattern,
                              const struct pattern_match *match)
{
    struct said said = {};
    for (size_t i = 0; i < pattern_groups_len(pattern); i++) {
        struct str *is = special(&said, pattern_group_name(pattern, i));
        if (is != NULL && match->groups[i].ptr != NULL) {
            *is = match->groups[i];
        } else if (is == &said.folds) {
            *is = STR_LIT(""); /* such a line may name them, and does not */
        }
    }
    return said;
}

/* False: there is none. */
static bool group_number(struct str text, int64_t *out)
{
    double number = 0;
    return text.ptr != NULL && num_parse_f64(text, &number) == ERR_OK
           && i64_from_f64(ceil(number), out) == ERR_OK;
}

/* ---- points ---------------------------------------------------------------------- */

/* What is being read. */
struct reading {
    struct line_scan *scan;
    const struct line_rule *rule;
    struct preset_memory *memory;
    struct str of; /* what its folds are of */
};

/* Of a search the best so far is the result. */
static double best_so_far(const struct reading *reading, struct str name, double value)
{
    const struct name_entry *entry = map_str_get(&reading->scan->names->entries, name);
    bool better = entry != NULL && entry->count > 0 && entry->last_value > value;
    return reading->memory->searches && better ? entry->last_value : value;
}

/* A pair called "FIRST<joint>SECOND", or just one of them when the other is empty. */
static void add_pair(struct reading *reading,
                     struct str first,
                     char joint,
                     struct str second,
                     struct str text)
{
    struct preset_memory *memory = reading->memory;
    struct str before = {};
    double value = 0;
    if (!metric_parse_value(text, &value)) {
        return;
    }
    char *name = first.len > 0 && second.len > 0
                     ? mem_printf("%.*s%c%.*s", STR_ARG(first), joint, STR_ARG(second))
                     : mem_printf("%.*s%.*s", STR_ARG(first), STR_ARG(second));
    if (first.len > 0 && second.len > 0) {
        before = str_from_n(name, first.len + 1);
    }
    int64_t step = memory->has_step ? memory->step : 0;
    if (!metric_folds_add(&memory->folds, reading->of, str_from(name), step, &value)) {
        mem_free(name);
        return;
    }
    struct metric_pair pair = {
        .name = str_from(name + before.len),
        .before = before,
        .owned = name,
        .value = best_so_far(reading, str_from(name), value),
    };
    vec_push(&reading->scan->names->pairs, pair);
}

/* Some tables cut long names, so that two may look the same. */
static bool is_cut(struct reading *reading, struct str name)
{
    struct metric_names *names = reading->scan->names;
    struct str sign = STR_LIT("\xe2\x80\xa6"); /* … */
    size_t cut = str_find(name, sign);
    for (size_t w = 0; w < names->wanted.len && cut < name.len; w++) {
        if (str_starts(names->wanted.ptr[w].name, str_sub(name, 0, cut))
            && !names->has_cut) {
            names->has_cut = true;
            metric_names_remark(
                names, mem_printf("'%.*s' is not read because the program truncated "
                                  "its name: use a shorter name, or log it to a file "
                                  "and read that (`metrics: [{csv: …}]`)",
                                  STR_ARG(name)));
        }
    }
    return cut < name.len;
}

/* A value, or a name whose value is still to come. */
static void take_value(struct reading *reading, const struct said *said)
{
    struct preset_memory *memory = reading->memory;
    struct str set = said->set.len > 0 ? said->set : str_from(memory->set);
    struct str name = said->name.len > 0 ? said->name : str_from(memory->name);
    char joint = reading->rule->joint;
    if (said->value.ptr != NULL && name.len > 0 && !is_cut(reading, name)) {
        add_pair(reading, set, joint, name, said->value);
    }
    char *next = said->value.ptr == NULL && said->name.len > 0
                     ? mem_printf("%.*s", STR_ARG(said->name))
                     : NULL;
    mem_free(memory->name);
    memory->name = next;
}

/* The points of one match. */
static void take_match(struct reading *reading,
                       const struct pattern *pattern,
                       const struct pattern_match *match)
{
    struct said said = group_text(pattern, match);
    bool has_values = false;
    for (size_t i = 0; i < pattern_groups_len(pattern); i++) {
        const char *group = pattern_group_name(pattern, i);
        if (match->groups[i].ptr != NULL && special(&said, group) == NULL) {
            const char *set = reading->memory->set;
            if (set != NULL && said.name.len == 0) {
                add_pair(reading, str_from(set), reading->rule->joint, str_from(group),
                         match->groups[i]);
            } else {
                add_pair(reading, str_from(group), '_', said.name, match->groups[i]);
            }
            has_values = true;
        }
    }
    if (!has_values && (said.value.ptr != NULL || said.name.ptr != NULL)) {
        take_value(reading, &said);
    }
}

/* What holds for the lines below too. */
static void remember(struct preset_memory *memory, const struct said *said)
{
    int64_t number = 0;
    if (group_number(said->step, &memory->step)) {
        memory->has_step = true;
    }
    if (said->folds.ptr != NULL) {
        bool several = group_number(said->folds, &number) && number > 1;
        memory->folds.len = several ? (size_t)number : 0;
    }
    if (group_number(said->candidates, &number)) {
        memory->searches = number > 1;
    }
    if (said->set.ptr != NULL && said->name.ptr == NULL) {
        mem_free(memory->set);
        memory->set = mem_printf("%.*s", STR_ARG(said->set));
    }
}

/* ---- lines ----------------------------------------------------------------------- */

static bool search(struct line_scan *scan,
                   struct pattern *pattern,
                   struct str line,
                   size_t from,
                   struct pattern_match *match)
{
    enum err_code code = pattern_match(pattern, line, from, match);
    metric_names_charge(scan->names, pattern_steps(pattern));
    return code == ERR_OK;
}

static void scan_pairs(struct reading *reading, struct str line, size_t from)
{
    struct pattern_match match;
    while (from <= line.len
           && search(reading->scan, reading->rule->pair, line, from, &match)) {
        take_match(reading, reading->rule->pair, &match);
        from = match.end;
    }
}

/* Reads a line that matched; false: it should have pairs, and has none. */
static bool read_line(struct line_scan *scan,
                      const struct line_rule *rule,
                      const struct pattern_match *match,
                      struct preset_memory *memory,
                      struct str line)
{
    struct said said = group_text(rule->line, match);
    struct reading reading = { scan, rule, memory, said.of };
    size_t from = scan->points->items.len;
    double epoch = 0;
    scan->line = line;
    scan->phase = DATA_PHASE_NONE;
    remember(memory, &said);
    if (rule->fractional && scan->names->splits_epochs
        && num_parse_f64(said.step, &epoch) == ERR_OK) {
        memory->has_step =
            epoch_clock_step(&scan->names->clock, scan->names, epoch, &memory->step);
    }
    take_match(&reading, rule->line, match);
    if (rule->pair != NULL) {
        scan_pairs(&reading, line, match->end);
    }
    bool any = scan->names->pairs.len > 0;
    name_preset_pairs(scan);
    if (memory->has_step) {
        scan_set_step(scan, memory->step);
    }
    scan->once = true;
    scan_settle(scan, from);
    scan->once = false;
    return any || rule->pair == NULL || memory->folds.len > 1;
}

/* The sort of a held line; NULL: the patterns gave up. */
static const struct line_rule *held_sort(struct line_scan *scan,
                                         const struct preset_rule *rule,
                                         struct str line,
                                         struct pattern_match *match)
{
    for (size_t i = 0; i < rule->len; i++) {
        if (rule->lines[i].hold != PRESET_HOLD_NOT
            && search(scan, rule->lines[i].line, line, 0, match)) {
            return &rule->lines[i];
        }
    }
    return NULL;
}

/* The step may stand below what it belongs to. */
void scan_preset_held(struct line_scan *scan,
                      const struct preset_rule *rule,
                      struct preset_memory *memory)
{
    for (int pass = 0; pass < 2 && memory->held.len > 0; pass++) {
        struct str rest = strbuf_str(&memory->held);
        struct str line;
        while (str_split_next(&rest, '\n', &line)) {
            struct pattern_match match;
            const struct line_rule *sort = held_sort(scan, rule, line, &match);
            if (sort == NULL) {
                continue;
            }
            if (pass == 0) {
                struct said said = group_text(sort->line, &match);
                remember(memory, &said);
            } else {
                read_line(scan, sort, &match, memory, line);
            }
        }
    }
    strbuf_reset(&memory->held);
}

static void hold(const struct line_rule *sort,
                 struct preset_memory *memory,
                 int64_t step,
                 struct str line)
{
    if (sort->hold == PRESET_HOLD_LAST) {
        strbuf_reset(&memory->held);
    } else if (memory->held.len > 0) {
        strbuf_addc(&memory->held, '\n');
    }
    strbuf_add_str(&memory->held, line);
    memory->held_step = step;
}

/* The line, which matched, or might: false if it should have pairs and has none. */
static bool take_line(struct line_scan *scan,
                      const struct preset_rule *rule,
                      const struct line_rule *sort,
                      struct preset_memory *memory,
                      struct str line)
{
    struct pattern_match match;
    if (str_find(line, sort->hint) == line.len
        || !search(scan, sort->line, line, 0, &match)) {
        return false;
    }
    struct said said = group_text(sort->line, &match);
    int64_t step = 0;
    bool stepped = group_number(said.step, &step);
    /* Lightning resets its bar after it has saved, and names the next epoch later. */
    bool is_reset = memory->held.len > 0 && str_find(line, STR_LIT(" 0%|")) < line.len;
    if (sort->hold != PRESET_HOLD_BLOCK
        && (!stepped || is_reset || step != memory->held_step)) {
        scan_preset_held(scan, rule, memory);
    }
    if (sort->hold == PRESET_HOLD_NOT) {
        return read_line(scan, sort, &match, memory, line);
    }
    hold(sort, memory, step, line);
    return true;
}

void scan_preset(struct line_scan *scan,
                 const struct preset_rule *rule,
                 struct preset_memory *memory,
                 struct str line)
{
    for (size_t i = 0; i < rule->len; i++) {
        if (take_line(scan, rule, &rule->lines[i], memory, line)) {
            return;
        }
    }
}

bool scan_preset_sort(struct line_scan *scan,
                      const struct preset_rule *rule,
                      size_t sort,
                      struct preset_memory *memory,
                      struct str line)
{
    const struct line_rule *is = &rule->lines[sort];
    struct pattern_match match;
    return (is->sign == NULL
            || (str_find(line, is->hint) < line.len
                && search(scan, is->sign, line, 0, &match)))
           && take_line(scan, rule, is, memory, line);
}

/* ---- rules ----------------------------------------------------------------------- */

enum err_code preset_rule_create(const struct metric_preset *preset,
                                 struct preset_rule **rule_out,
                                 struct err *err)
{
    ASSERT(preset->lines_len <= PRESET_LINES_MAX);
    struct preset_rule *rule = mem_alloc(sizeof *rule);
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < preset->lines_len && code == ERR_OK; i++) {
        const struct preset_line *from = &preset->lines[i];
        struct line_rule *to = &rule->lines[i];
        rule->len = i + 1;
        to->hint = str_from(from->hint);
        to->hold = from->hold;
        to->fractional = from->fractional;
        to->joint = '-';
        if (from->joint != '\0') {
            to->joint = from->joint;
        }
        code = pattern_create(str_from(from->line), &to->line, err);
        if (code == ERR_OK && from->sign != NULL) {
            code = pattern_create(str_from(from->sign), &to->sign, err);
        }
        if (code == ERR_OK && from->pair != NULL) {
            code = pattern_create(str_from(from->pair), &to->pair, err);
        }
    }
    if (code != ERR_OK) {
        preset_rule_destroy(rule);
        return code;
    }
    *rule_out = rule;
    return ERR_OK;
}

void preset_rule_destroy(struct preset_rule *rule)
{
    if (rule == NULL) {
        return;
    }
    for (size_t i = 0; i < rule->len; i++) {
        pattern_destroy(rule->lines[i].sign);
        pattern_destroy(rule->lines[i].line);
        pattern_destroy(rule->lines[i].pair);
    }
    mem_free(rule);
}
