/* SPDX-License-Identifier: Apache-2.0 */
/* spec_results.c – parses `objective`, `objectives` and `constraints`, including their
 * short forms. */
#include "core/spec/spec_sections.h"

#include "base/base.h"
#include "base/minmax.h"
#include "core/metric_name.h"
#include "core/spec/results.h"
#include "core/stored_rules.h"

#include <math.h>
#include <strings.h>

static const char *const goal_words[GOAL_NR] = { "min", "max" };

/* ---- an objective ---- */

const char *goal_name(enum goal goal)
{
    return goal_words[goal];
}

enum goal spec_read_goal(struct spec_item item, enum goal preset)
{
    /* As other tools write it. */
    static const char *const others[] = { "minimize", "maximize", "minimise",
                                          "maximise" };
    for (size_t i = 0; i < ARRAY_LEN(others); i++) {
        /* spec_is also lists the word in the JSON Schema. */
        if (spec_is(item, others[i])
            || (item.node != NULL && item.node->kind == YAML_SCALAR
                && strcasecmp(item.node->text, others[i]) == 0)) {
            return i % 2 == 0 ? GOAL_MIN : GOAL_MAX;
        }
    }
    return (enum goal)spec_word(item, goal_words, GOAL_NR, preset);
}

static void read_metric_name(struct spec_item item, char **name)
{
    const char *text = NULL;
    char key[ERR_MSG_SIZE];
    if (!spec_text(item, &text)) {
        return;
    }
    if (text[0] == '\0' || str_chars(str_from(text)) > METRIC_NAME_CHARS_MAX) {
        spec_fail(item, "'%s' must have 1 to %d characters", spec_name(item, key),
                  METRIC_NAME_CHARS_MAX);
        return;
    }
    *name = mem_strdup(text);
}

static enum objective_read read_reading(struct spec_item item,
                                        enum objective_read preset)
{
    static const char *const examples[] = { "last", "best", "min", "max", "mean10" };
    char name[ERR_MSG_SIZE];
    const char *text = "";
    enum objective_read read = preset;
    if (!spec_text(item, &text) || objective_read_parse(text, &read)) {
        return read;
    }
    if (str_starts(str_from(text), STR_LIT("mean"))) {
        spec_fail(item, "'read' must be " READ_CHOICES);
    } else {
        spec_unknown(item, spec_name(item, name), examples, ARRAY_LEN(examples));
    }
    return preset;
}

/* Room for one more; its metric is owned by the spec from now on. */
static struct constraint *add_constraint(struct sweep_spec *spec)
{
    spec->constraints = mem_realloc_array(spec->constraints, spec->constraints_len + 1,
                                          sizeof *spec->constraints);
    struct constraint *added = &spec->constraints[spec->constraints_len++];
    *added = (struct constraint){ .limits = -1 };
    return added;
}

static void read_limit(struct spec_item item,
                       const struct objective *objective,
                       size_t index,
                       struct sweep_spec *spec)
{
    double bound = 0.0;
    if (spec_f64(item, &bound) && objective->metric != NULL) {
        struct constraint *limit = add_constraint(spec);
        limit->of = *objective;
        limit->of.metric = mem_strdup(objective->metric);
        limit->bound = bound;
        limit->limits = (int32_t)index;
    }
}

/* People write a metric's name alone, or a list of them. It is not guessed whether more
 * of it is better. */
static bool is_objective(struct spec_item item, bool among_others)
{
    char found[SPEC_DESCRIBE_SIZE];
    if (item.node == NULL || item.node->kind == YAML_MAP) {
        return true;
    }
    return spec_fail(
        item,
        item.node->kind == YAML_SEQ && !among_others
            ? "for several objectives, write 'objectives: [{metric: loss, goal: min}, "
              "…]'; 'objective' must be a map, not %s"
            : "an objective must be a map such as {metric: loss, goal: min}, not %s",
        spec_describe(item.node, found));
}

static void read_objective(struct spec_item item, size_t index, struct sweep_spec *spec)
{
    struct objective *objective =
        index == 0 ? &spec->objective : &spec->more[index - 1];
    *objective = (struct objective){ .metric = NULL };
    if (!is_objective(item, spec->more != NULL)) {
        return;
    }
    struct spec_map map = spec_map(item);
    read_metric_name(spec_need(&map, "metric", ": the metric to optimise"),
                     &objective->metric);
    bool known = false;
    bool is_max = rules_infer_goals(spec->rules)
                  && metric_is_max(str_from(objective->metric), &known) && known;
    objective->goal =
        spec_read_goal(spec_key(&map, "goal"), is_max ? GOAL_MAX : GOAL_MIN);
    objective->read = read_reading(spec_key(&map, "read"), READ_LAST);
    read_limit(spec_key(&map, "limit"), objective, index, spec);
    spec_map_end(&map);
}

/* ---- several ---- */

static void check_metrics_differ(struct spec_item item, const struct sweep_spec *spec)
{
    for (size_t i = 0; i < objectives_len(spec); i++) {
        const char *metric = results_at(spec, i)->metric;
        for (size_t k = 0; k < i && metric != NULL; k++) {
            const char *before = results_at(spec, k)->metric;
            if (before != NULL && strcmp(metric, before) == 0) {
                spec_fail(spec_at(item, item.node->items[i]),
                          "'%s' is already an objective", metric);
                return;
            }
        }
    }
}

static void read_list(struct spec_item item, struct sweep_spec *spec)
{
    if (!spec_list(item, OBJECTIVES_MAX)) {
        return;
    }
    if (item.node->len == 0) {
        spec_fail(
            item,
            "'objectives' needs at least one item, such as {metric: loss, goal: min}");
        return;
    }
    spec->more_len = item.node->len - 1;
    spec->more = mem_alloc_array(spec->more_len, sizeof *spec->more);
    for (size_t i = 0; i < item.node->len; i++) {
        read_objective(spec_at(item, item.node->items[i]), i, spec);
    }
    check_metrics_differ(item, spec);
}

void spec_read_objectives(struct spec_map *file, struct sweep_spec *spec)
{
    bool several = spec_get(file->item, "objectives").node != NULL;
    struct spec_item one =
        several || spec->no_objective
            ? spec_key(file, "objective")
            : spec_need(file, "objective",
                        ", such as 'objective: {metric: loss, goal: min}'");
    struct spec_item list = spec_key(file, "objectives");
    if (spec->no_objective) {
        spec->objective.metric = mem_strdup(NO_OBJECTIVE_METRIC);
        return;
    }
    if (!several) {
        read_objective(one, 0, spec);
        return;
    }
    if (one.node != NULL) {
        spec_fail(one, "both 'objective' and 'objectives' are given; remove one");
    }
    read_list(list, spec);
}

/* ---- constraints ---- */

/* "size < 20e3", or "20e3 > size". */
static bool parse_relation(struct str text, struct constraint *constraint)
{
    size_t at = 0;
    double bound = 0.0;
    while (at < text.len && text.ptr[at] != '<' && text.ptr[at] != '>') {
        at++;
    }
    bool strict = at + 1 >= text.len || text.ptr[at + 1] != '=';
    struct str name = str_trim(str_sub(text, 0, at));
    struct str number = str_trim(str_sub(text, at + (strict ? 1 : 2), SIZE_MAX));
    bool turned = num_parse_f64(name, &bound) == ERR_OK;
    if (turned) {
        name = number;
    }
    if (at == text.len || name.len == 0 || str_chars(name) > METRIC_NAME_CHARS_MAX
        || (!turned && num_parse_f64(number, &bound) != ERR_OK) || !isfinite(bound)
        || str_chr(name, '<') < name.len || str_chr(name, '>') < name.len) {
        return false;
    }
    constraint->strict = strict;
    constraint->bound = bound;
    constraint->of.goal = (text.ptr[at] == '<') != turned ? GOAL_MIN : GOAL_MAX;
    constraint->of.metric = mem_strndup(name.ptr, name.len);
    return true;
}

/* The first of "a < 1, b < 2 and c < 3", which is cut off the rest. */
static struct str take_relation(struct str *rest)
{
    static const char *const marks[] = { ",", " and " };
    size_t end = rest->len;
    size_t skip = 0;
    for (size_t i = 0; i < ARRAY_LEN(marks); i++) {
        size_t at = str_find(*rest, str_from(marks[i]));
        skip = at < end ? strlen(marks[i]) : skip;
        end = MIN_OF(at, end);
    }
    struct str first = str_sub(*rest, 0, end);
    *rest = str_sub(*rest, end + skip, SIZE_MAX);
    return first;
}

/* One relation, whose metric may have "and" in its name, or several. */
static bool
read_relations(struct str text, enum objective_read read, struct sweep_spec *spec)
{
    struct constraint one = { .of.read = read, .limits = -1 };
    if (parse_relation(text, &one)) {
        *add_constraint(spec) = one;
        return true;
    }
    bool good = text.len > 0;
    while (good && text.len > 0) {
        good = spec->constraints_len < CONSTRAINTS_MAX
               && parse_relation(take_relation(&text), &one);
        if (good) {
            *add_constraint(spec) = one;
        }
    }
    return good;
}

static void read_constraint_text(struct spec_item item,
                                 enum objective_read read,
                                 struct sweep_spec *spec)
{
    const char *text = NULL;
    char found[SPEC_DESCRIBE_SIZE];
    if (spec_text(item, &text) && !read_relations(str_from(text), read, spec)) {
        spec_fail(
            item,
            "'constraints' needs a metric, one of < <= > >= and a number, such as "
            "'size < 20e3', not %s",
            spec_describe(item.node, found));
    }
}

static void read_constraint(struct spec_item item, struct sweep_spec *spec)
{
    bool best = objective_keeps_best(&spec->objective);
    enum objective_read read = best ? READ_BEST : READ_LAST;
    if (item.node->kind != YAML_MAP) {
        read_constraint_text(item, read, spec);
        return;
    }
    struct spec_map map = spec_map(item);
    struct spec_item is = spec_need(&map, "is", ", such as 'is: size < 20e3'");
    read = read_reading(spec_key(&map, "read"), read);
    read_constraint_text(is, read, spec);
    spec_map_end(&map);
}

void spec_read_constraints(struct spec_item item, struct sweep_spec *spec)
{
    if (item.node == NULL) {
        return;
    }
    if (item.node->kind != YAML_SEQ) {
        read_constraint(item, spec); /* a single one needs no list */
    } else if (spec_list(item, CONSTRAINTS_MAX)) {
        for (size_t i = 0; i < item.node->len; i++) {
            read_constraint(spec_at(item, item.node->items[i]), spec);
        }
    }
}

/* ---- without the rest of the file ---- */

/* `limit` of an objective, not `time_limit`. */
static bool may_have_limit(const char *text)
{
    const char *at = strstr(text, "limit");
    while (at != NULL && at > text && at[-1] == '_') {
        at = strstr(at + 1, "limit");
    }
    return at != NULL;
}

/* Most files need not be parsed to know it. */
static bool may_have_more(const char *text)
{
    return strstr(text, "objectives") != NULL || strstr(text, "constraints") != NULL
           || strstr(text, "fidelity") != NULL || may_have_limit(text);
}

struct sweep_spec *sweep_spec_results(const char *text)
{
    AUTO_YAML struct yaml_node *root = NULL;
    if (text == NULL || !may_have_more(text)
        || yaml_parse(text, strlen(text), "", &root, NULL) != ERR_OK
        || root->kind != YAML_MAP) {
        return NULL;
    }
    struct spec_faults faults = { .len = 0 };
    const struct spec_reader r = { .source = "",
                                   .text = str_from(text),
                                   .faults = &faults };
    struct spec_map file = spec_map(spec_item(&r, root, NULL));
    struct sweep_spec *spec = mem_alloc(sizeof *spec);
    spec_read_objectives(&file, spec);
    spec_read_constraints(spec_key(&file, "constraints"), spec);
    spec_read_fidelity_alone(spec_get(file.item, "space"), spec);
    if (faults.len > 0 || (results_len(spec) == 1 && spec->fidelity.name == NULL)) {
        sweep_spec_destroy(spec);
        return NULL;
    }
    return spec;
}

struct sweep_spec *sweep_spec_conditions(const char *text, struct err *err)
{
    struct sweep_spec *spec = mem_alloc(sizeof *spec);
    if (!read_relations(str_from(text), READ_LAST, spec)) {
        IGNORE_ERR(err_set(err, ERR_INVALID,
                           "expected conditions such as 'latency < 20', not '%s'",
                           text),
                   "NULL says it");
        sweep_spec_destroy(spec);
        return NULL;
    }
    return spec;
}

/* ---- printing ---- */

static void put_objective(const struct sweep_spec *spec, size_t i, struct strbuf *out)
{
    const struct objective *objective = results_at(spec, i);
    strbuf_adds(out, "{metric: ");
    spec_print_text(objective->metric, out);
    strbuf_addf(out, ", goal: %s, read: %s", goal_name(objective->goal),
                objective_read_name(objective->read).text);
    for (size_t k = 0; k < spec->constraints_len; k++) {
        if (spec->constraints[k].limits == (int32_t)i) {
            char bound[NUM_TEXT_SIZE];
            num_format_f64(spec->constraints[k].bound, bound);
            strbuf_addf(out, ", limit: %s", bound);
        }
    }
    strbuf_adds(out, "}\n");
}

void spec_print_objectives(const struct sweep_spec *spec, struct strbuf *out)
{
    if (spec->no_objective) {
        return;
    }
    if (spec->more_len == 0) {
        strbuf_adds(out, "objective: ");
        put_objective(spec, 0, out);
        return;
    }
    strbuf_adds(out, "objectives:\n");
    for (size_t i = 0; i < objectives_len(spec); i++) {
        strbuf_adds(out, "  - ");
        put_objective(spec, i, out);
    }
}

void spec_print_constraints(const struct sweep_spec *spec, struct strbuf *out)
{
    bool any = false;
    for (size_t i = 0; i < spec->constraints_len; i++) {
        const struct constraint *constraint = &spec->constraints[i];
        if (constraint->limits >= 0) {
            continue;
        }
        AUTO_STRBUF struct strbuf text = STRBUF_INIT(SIZE_MAX / 2);
        constraint_print(constraint, &text);
        strbuf_adds(out, any ? "  - {is: " : "constraints:\n  - {is: ");
        spec_print_text(strbuf_cstr(&text), out);
        strbuf_addf(out, ", read: %s}\n",
                    objective_read_name(constraint->of.read).text);
        any = true;
    }
}
