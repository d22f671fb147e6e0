/* SPDX-License-Identifier: Apache-2.0 */
/* changes.c – decides which parameters a follow-up sweep fixes, narrows or widens,
 * and words the reasons. The ranges come from analysis/findings/. */
#include "client/follow_up/internal.h"

#include <math.h>

#include "base/json_reader.h"
#include "core/spec/expr.h"
#include "core/spec/point.h"

#define VALUE_BYTES_MAX ((size_t)64 * 1024)

/* ---- deciding ---- */

/* NaN when the best trial lacks the parameter, or an edit has excluded its value. */
static double best_value(const struct space *space, size_t param, const json_t *best)
{
    const struct param *p = &space->params[param];
    const json_t *value = json_object_get(best, p->name);
    for (size_t i = 0; i < p->items_len && value != NULL; i++) {
        AUTO_STRBUF struct strbuf text = STRBUF_INIT(VALUE_BYTES_MAX);
        AUTO_JSON json_t *item = NULL;
        value_print_json(p->items[i], &text);
        if (json_parse(strbuf_cstr(&text), text.len, &item, NULL) == ERR_OK
            && (json_equal(item, value) == 1
                || (json_is_number(item) && json_is_number(value)
                    && json_number_value(item) == json_number_value(value)))) {
            return (double)i;
        }
    }
    double x = json_number_value(value);
    bool legal = p->kind != PARAM_CHOICE && json_is_number(value)
                 && point_value_is_legal(space, param, x);
    return legal ? x : (double)NAN;
}

/* A condition, `forbid`, `order`, `sum` or a bound names the parameter. */
static bool is_named(const struct space *space, size_t param)
{
    bool *AUTO_FREE others = mem_alloc_array(space->len, sizeof *others);
    bool named = false;
    for (size_t p = 0; p < space->len; p++) {
        others[p] = p != param;
    }
    for (size_t p = 0; p < space->len; p++) {
        const struct expr *when = space->params[p].when;
        named = named || (when != NULL && expr_first_outside(when, others) >= 0);
    }
    for (size_t i = 0; i < space->forbids_len; i++) {
        named = named || expr_first_outside(space->forbids[i], others) >= 0;
    }
    return named;
}

static bool is_unimportant_in(const json_t *result, const char *name)
{
    const json_t *rows = json_object_get(result, "parameters");
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        if (strcmp(json_text(row, "parameter"), name) == 0) {
            return json_flag(row, "negligible");
        }
    }
    return false;
}

static bool is_unimportant(const json_t *importance, const char *name)
{
    const json_t *objectives = json_object_get(importance, "objectives");
    bool unimportant = is_unimportant_in(importance, name);
    for (size_t i = 0; i < json_array_size(objectives); i++) {
        unimportant =
            unimportant && is_unimportant_in(json_array_get(objectives, i), name);
    }
    return unimportant;
}

/* In a list of the findings; NULL: there is none. */
static const json_t *find_item(const json_t *list, const char *name, enum side side)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *item = json_array_get(list, i);
        if (strcmp(json_text(item, "parameter"), name) == 0
            && strcmp(json_text(item, "side"), side_name(side)) == 0) {
            return item;
        }
    }
    return NULL;
}

static bool is_on_bound(const json_t *findings, const char *name, enum side side)
{
    return find_item(json_object_get(findings, "bounds"), name, side) != NULL;
}

/* The bound itself when `range` does not narrow it. */
static double narrowed(const struct param *param, const json_t *range, enum side side)
{
    const json_t *given = json_object_get(range, side == SIDE_LOWER ? "low" : "high");
    double bound = limits_bound(param, side);
    double number = json_number_value(given);
    if (given == NULL
        || (side == SIDE_LOWER ? param->low_name : param->high_name) != NULL) {
        return bound;
    }
    if (param->kind == PARAM_FLOAT && param->step == 0) {
        number = limits_round(number, side);
    }
    return side == SIDE_LOWER ? fmax(number, bound) : fmin(number, bound);
}

static void
move_bounds(const struct param *param, const json_t *range, struct change *change)
{
    double bounds[SIDE_NR];
    for (enum side side = SIDE_LOWER; side < SIDE_NR; side++) {
        bounds[side] = change->on_bound[side] ? limits_widened(param, side)
                                              : narrowed(param, range, side);
    }
    for (enum side side = SIDE_LOWER; side < SIDE_NR; side++) {
        if (bounds[SIDE_LOWER] < bounds[SIDE_UPPER]
            && bounds[side] != limits_bound(param, side)) {
            change->bounds[side] = bounds[side];
        }
    }
}

/* A range that gets a log scale is also widened on it. */
static void change_range(const struct param *param,
                         const json_t *findings,
                         const json_t *range,
                         struct change *change)
{
    const json_t *scale =
        find_item(json_object_get(findings, "scales"), param->name, SIDE_LOWER);
    struct param scaled = *param;
    change->acts_on_log_scale =
        scale != NULL && json_number_value(json_object_get(scale, "pole")) == 0;
    scaled.log |= change->acts_on_log_scale && param->low > 0;
    move_bounds(&scaled, range, change);
    change->gets_log_scale = change->acts_on_log_scale && param->step == 0
                             && fmax(param->low, change->bounds[SIDE_LOWER]) > 0;
}

struct change change_find(const struct space *space,
                          size_t param,
                          const struct change_evidence *evidence)
{
    const struct param *p = &space->params[param];
    const json_t *range =
        json_object_get(json_object_get(evidence->findings, "ranges"), p->name);
    struct change change = {
        .guess = best_value(space, param, evidence->best),
        .bounds = { (double)NAN, (double)NAN },
        .on_bound = { is_on_bound(evidence->findings, p->name, SIDE_LOWER),
                      is_on_bound(evidence->findings, p->name, SIDE_UPPER) },
    };
    change.guess = p->is_fidelity ? (double)NAN : change.guess;
    change.fixed = json_flag(range, "flat") && !isnan(change.guess)
                   && !change.on_bound[SIDE_LOWER] && !change.on_bound[SIDE_UPPER]
                   && space_cardinality(space, param) != 1 && !is_named(space, param)
                   && is_unimportant(evidence->importance, p->name);
    if (!change.fixed && limits_apply(space, param)) {
        change_range(p, evidence->findings, range, &change);
    }
    if (json_object_get(evidence->best, p->name) == NULL && p->has_guess) {
        change.guess = p->guess;
    }
    return change;
}

struct change change_dropped(const struct change *change)
{
    return (struct change){ .guess = change->guess,
                            .bounds = { (double)NAN, (double)NAN } };
}

bool change_alters_range(const struct change *change)
{
    return change->fixed || change->gets_log_scale || !isnan(change->bounds[SIDE_LOWER])
           || !isnan(change->bounds[SIDE_UPPER]);
}

/* ---- printing ---- */

static void print_number(double number, bool integer, struct strbuf *out)
{
    struct value value = { .kind = VALUE_FLOAT, .as.real = number };
    if (integer && fabs(number) < 9e18 && number == nearbyint(number)) {
        value = (struct value){ .kind = VALUE_INT, .as.integer = llround(number) };
    }
    value_print_json(value, out);
}

/* A float range such as {float: [16, 128], step: 16} passes integers to the program,
 * and must continue to. */
static bool passes_integers(const struct space *space, size_t param)
{
    const struct param *p = &space->params[param];
    return p->kind == PARAM_INT
           || (!p->decimal_point && space_is_integral(space, param));
}

static void
print_guess(const struct space *space, size_t param, double guess, struct strbuf *out)
{
    if (passes_integers(space, param)) {
        print_number(guess, true, out);
    } else {
        value_print_source(space_value(space, param, guess), out);
    }
}

static bool holds(const struct change *change, double number)
{
    return !(number < change->bounds[SIDE_LOWER])
           && !(number > change->bounds[SIDE_UPPER]);
}

/* A new item is placed next to the end that it extends, with the same type if
 * possible. */
static void print_item(const struct param *param,
                       const struct change *change,
                       size_t i,
                       struct strbuf *out)
{
    enum side side = limits_number(param, (double)i) == limits_bound(param, SIDE_LOWER)
                         ? SIDE_LOWER
                         : SIDE_UPPER;
    double added = change->bounds[side];
    bool extends = change->on_bound[side] && !isnan(added)
                   && limits_number(param, (double)i) == limits_bound(param, side);
    bool integer = param->items[i].kind == VALUE_INT && added == floor(added);
    if (extends && i == 0) {
        print_number(added, integer, out);
        strbuf_adds(out, ", ");
    }
    value_print_source(param->items[i], out);
    if (extends && i > 0) {
        strbuf_adds(out, ", ");
        print_number(added, integer, out);
    }
}

static void
print_list(const struct param *param, const struct change *change, struct strbuf *out)
{
    const char *separator = "";
    strbuf_adds(out, "choice: [");
    for (size_t i = 0; i < param->items_len; i++) {
        if (holds(change, limits_number(param, (double)i))) {
            strbuf_adds(out, separator);
            print_item(param, change, i, out);
            separator = ", ";
        }
    }
    strbuf_adds(out, param->ordered && param->items_len > 1 ? "], ordered: true" : "]");
}

static void print_range(const struct param *param,
                        const struct change *change,
                        bool integer,
                        struct strbuf *out)
{
    const char *names[SIDE_NR] = { param->low_name, param->high_name };
    strbuf_adds(out, param->kind == PARAM_INT ? "int: [" : "float: [");
    for (enum side side = SIDE_LOWER; side < SIDE_NR; side++) {
        double bound = change->bounds[side];
        if (names[side] != NULL) {
            json_emit_str(str_from(names[side]), out);
        } else {
            print_number(isnan(bound) ? limits_bound(param, side) : bound, integer,
                         out);
        }
        strbuf_adds(out, side == SIDE_LOWER ? ", " : "]");
    }
    strbuf_adds(out, param->log || change->gets_log_scale ? ", scale: log" : "");
    if (param->step > 0) {
        strbuf_adds(out, ", step: ");
        print_number(param->step, integer, out);
    }
    if (param->grid > 0) {
        strbuf_addf(out, ", grid: %u", param->grid);
    }
    strbuf_adds(out, param->is_fidelity ? ", fidelity: true" : "");
}

void change_print(const struct space *space,
                  size_t param,
                  const struct change *change,
                  struct strbuf *out)
{
    const struct param *p = &space->params[param];
    strbuf_addc(out, '{');
    if (change->fixed) {
        strbuf_adds(out, "choice: [");
        print_guess(space, param, change->guess, out);
        strbuf_addc(out, ']');
    } else if (p->kind == PARAM_CHOICE) {
        print_list(p, change, out);
    } else {
        print_range(p, change, passes_integers(space, param), out);
    }
    if (p->when != NULL) {
        strbuf_adds(out, ", when: ");
        json_emit_str(str_from(expr_text(p->when)), out);
    }
    if (!change->fixed && !isnan(change->guess) && space_cardinality(space, param) != 1
        && holds(change, limits_number(p, change->guess))) {
        strbuf_adds(out, ", guess: ");
        print_guess(space, param, change->guess, out);
    }
    strbuf_addc(out, '}');
}

static void explain_side(const struct param *param,
                         const struct change *change,
                         enum side side,
                         const char *sweep,
                         struct strbuf *out)
{
    const char *name = side_name(side);
    double old = limits_bound(param, side);
    bool moved = !isnan(change->bounds[side]);
    if (change->on_bound[side] && moved) {
        strbuf_addf(out, "widened: the best trials of %s were at the %s bound, %g\n",
                    sweep, name, old);
        if (side == SIDE_UPPER && old == 1) {
            strbuf_adds(out, "CHECK that the program accepts values above 1\n");
        }
    } else if (change->on_bound[side]) {
        strbuf_addf(out, "the best trials of %s were at the %s bound, %g, %s\n", sweep,
                    name, old,
                    limits_is_natural(param, side) ? "which is a natural limit"
                                                   : "but no further step fits");
    } else if (moved) {
        strbuf_addf(out, "narrowed: in %s, values %s %g were clearly worse\n", sweep,
                    side == SIDE_LOWER ? "below" : "above", change->bounds[side]);
    }
}

void change_explain(const struct param *param,
                    const struct change *change,
                    const char *sweep,
                    struct strbuf *out)
{
    if (change->fixed) {
        strbuf_addf(out,
                    "fixed at its value in the best trial: it had no effect in %s\n",
                    sweep);
        return;
    }
    explain_side(param, change, SIDE_LOWER, sweep, out);
    explain_side(param, change, SIDE_UPPER, sweep, out);
    if (change->acts_on_log_scale) {
        strbuf_addf(out, "it acted on a log scale in %s%s\n", sweep,
                    change->gets_log_scale
                        ? ""
                        : "; `scale: log` needs a lower bound above 0, and no step");
    }
}
