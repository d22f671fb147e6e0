/* SPDX-License-Identifier: Apache-2.0 */
/* spec_param.c – parses one parameter: a list of choices, or a map with float, int or
 * choice. Conditions are in spec_space.c, and bounds in spec_bounds.c. */
#include "core/spec/spec_space.h"

#include "base/map.h"
#include "base/minmax.h"
#include "core/spec/internal.h"
#include "core/spec/prior.h"
#include "core/spec/range_text.h"

#include <math.h>

/* Scaled bounds stay exact in a double up to here. */
#define EXACT_MAX 9007199254740992.0
/* With less of a normal distribution in the range, rounding would distort the draws. */
#define NORMAL_MASS_MIN 1e-9
enum {
    DECIMALS_MAX = 22
};

static const char *const kinds[] = { "float", "int", "choice" };
static const char *const param_keys[] = { "float",  "int",      "choice",  "scale",
                                          "step",   "grid",     "ordered", "when",
                                          "guess",  "fidelity", "value",   "normal",
                                          "weights" };

/* Which keys go with which kind, in the order of enum param_kind. */
static const char *const kind_keys[PARAM_KIND_NR][8] = {
    [PARAM_FLOAT] = { "float", "scale", "step", "grid", "when", "guess", "fidelity",
                      "normal" },
    [PARAM_INT] = { "int", "scale", "step", "when", "guess", "fidelity", "normal" },
    [PARAM_CHOICE] = { "choice", "ordered", "when", "guess", "weights" },
};

/* ---- choices ---- */

static bool is_number(const struct value *value)
{
    return value->kind == VALUE_INT || value->kind == VALUE_FLOAT;
}

/* Keeps the text "1" apart from the number 1. */
static const char *kind_mark(const struct value *value)
{
    if (is_number(value)) {
        return "n";
    }
    return value->kind == VALUE_STR ? "s" : "o";
}

/* A list of two numbers may be meant as a range. */
static void refuse_pair(struct spec_item item, const struct param *param)
{
    const struct value *a = &param->items[0];
    const struct value *b = &param->items[1];
    if (param->items_len != 2 || !is_number(a) || !is_number(b)) {
        return;
    }
    struct strbuf AUTO_STRBUF text = STRBUF_INIT((size_t)2 * NUM_TEXT_SIZE);
    value_print(*a, &text);
    strbuf_adds(&text, ", ");
    value_print(*b, &text);
    const char *pair = strbuf_cstr(&text);
    if (a->kind == VALUE_INT && b->kind == VALUE_INT) {
        spec_fail(item,
                  "[%s] could be a range or two choices; write {int: [%s]}, {float: "
                  "[%s]} or {choice: [%s]}",
                  pair, pair, pair, pair);
    } else {
        spec_fail(item,
                  "[%s] could be a range or two choices; write {float: [%s]} or "
                  "{choice: [%s]}",
                  pair, pair, pair);
    }
}

static bool check_distinct(struct spec_item item, const struct param *param)
{
    struct map_str seen = {};
    bool distinct = true;
    for (size_t i = 0; i < param->items_len && distinct; i++) {
        struct strbuf AUTO_STRBUF key = STRBUF_INIT(PARAM_VALUE_BYTES_MAX + 2);
        strbuf_adds(&key, kind_mark(&param->items[i]));
        value_print(param->items[i], &key);
        const struct yaml_node *node = item.node->items[i];
        const struct yaml_node *first =
            map_str_set(&seen, strbuf_str(&key), item.node->items[i]);
        if (first != NULL) {
            bool respelled =
                is_number(&param->items[i]) && strcmp(first->text, node->text) != 0;
            const char *advice =
                respelled ? ", in two spellings; quote them to pass each as typed" : "";
            distinct =
                spec_fail(spec_at(item, node), "'%s' has the choice '%s' twice%s",
                          item.name, strbuf_cstr(&key) + 1, advice);
        }
    }
    map_str_fini(&seen);
    return distinct;
}

static bool read_items(struct spec_item item, struct param *param)
{
    const struct yaml_node *node = item.node;
    if (!spec_list(item, CHOICES_MAX)) {
        return false;
    }
    if (node->len == 0) {
        return spec_fail(item, "'%s' needs at least one choice", item.name);
    }
    param->kind = PARAM_CHOICE;
    param->items = mem_alloc_array(node->len, sizeof *param->items);
    param->ordered = true;
    for (size_t i = 0; i < node->len; i++) {
        struct value value = {};
        struct strbuf AUTO_STRBUF list = STRBUF_INIT((size_t)PARAM_VALUE_BYTES_MAX);
        if (!spec_choice(spec_at(item, node->items[i]), &list, &value)) {
            return false;
        }
        if (value_has_str(value)) {
            value.as.str = mem_strdup(value.as.str);
        }
        param->items[param->items_len++] = value;
        param->ordered = param->ordered && is_number(&value);
    }
    param->high = (double)(param->items_len - 1);
    return check_distinct(item, param);
}

static void read_choice(struct spec_item item, struct param *param)
{
    struct spec_item ordered = spec_get(item, "ordered");
    bool wanted = false;
    if (!read_items(spec_at(item, yaml_get(item.node, "choice")), param)
        || !spec_bool(ordered, &wanted)) {
        return;
    }
    if (wanted && !param->ordered) {
        spec_fail(ordered, "'ordered' needs choices that are all numbers");
    }
    param->ordered = wanted;
}

/* ---- ranges ---- */

static bool read_scale(struct spec_item item, const char *name, struct param *param)
{
    static const char *const scales[] = { "linear", "log" };
    char low[NUM_TEXT_SIZE];
    param->log = spec_word(item, scales, ARRAY_LEN(scales), 0) == 1;
    if (param->log && param->low <= 0.0) {
        (void)num_format_f64(param->low, low);
        return spec_fail(
            item, "a log range must be above 0, but the lower bound of '%s' is %s",
            name, low);
    }
    return true;
}

/* Digits behind the point in the shortest decimal text of v. */
static int decimals_of(double v)
{
    char text[NUM_TEXT_SIZE];
    struct str rest = str_from_n(text, num_format_f64(v, text));
    size_t mark = str_chr(rest, 'e');
    int64_t exponent = 0;
    if (mark < rest.len) {
        struct str digits = str_sub(rest, mark + 1, SIZE_MAX);
        IGNORE_ERR(num_parse_i64(digits, &exponent), "num_format_f64 wrote it");
        rest = str_sub(rest, 0, mark);
    }
    size_t point = str_chr(rest, '.');
    int64_t digits = point < rest.len ? (int64_t)(rest.len - point - 1) : 0;
    digits -= exponent;
    return digits > 0 ? (int)digits : 0;
}

static void check_step(struct spec_item item, const char *name, struct param *param)
{
    char found[SPEC_DESCRIBE_SIZE];
    spec_describe(item.node, found);
    if (param->kind == PARAM_INT && param->step != nearbyint(param->step)) {
        spec_fail(item, "the step of the int '%s' must be an integer, not %s", name,
                  found);
        return;
    }
    /* In doubles, 0.3 - 0.2 is less than 0.1. */
    if (param->step <= 0.0 || param->step > (param->high - param->low) * (1.0 + 1e-9)) {
        spec_fail(item,
                  "the step of '%s' must be above 0 and at most the width of the "
                  "range, not %s",
                  name, found);
        return;
    }
    if (param->log) {
        spec_fail(item, "'step' and 'scale: log' cannot be combined in '%s'", name);
        return;
    }
    int decimals = MAX_OF(decimals_of(param->step),
                          MAX_OF(decimals_of(param->low), decimals_of(param->high)));
    double largest = fmax(fabs(param->low), fabs(param->high));
    if (decimals > DECIMALS_MAX || largest * pow(10.0, decimals) > EXACT_MAX) {
        spec_fail(
            item,
            "the step of '%s' is too small: its values would need more than 15 digits",
            name);
    }
    param->step_decimals = decimals;
}

static void
read_range(struct spec_item item, const struct space *space, struct param *param)
{
    struct spec_item step = spec_get(item, "step");
    struct spec_item grid = spec_get(item, "grid");
    struct spec_item bounds = spec_at(item, yaml_get(item.node, kinds[param->kind]));
    if (!spec_read_bounds(bounds, space, param)
        || !read_scale(spec_get(item, "scale"), item.name, param)) {
        return;
    }
    if (spec_f64(step, &param->step)) {
        check_step(step, item.name, param);
    }
    if (step.node != NULL && grid.node != NULL) {
        spec_fail(grid, "'%s' has both 'step' and 'grid'; remove one", item.name);
    }
    spec_u32(grid, 2, GRID_CELLS_MAX, &param->grid);
    (void)spec_bool(spec_get(item, "fidelity"), &param->is_fidelity);
}

/* ---- priors ---- */

static void read_weights(struct spec_item item, const char *name, struct param *param)
{
    double total = 0;
    if (!spec_list(item, CHOICES_MAX)) {
        return;
    }
    param->weights = mem_alloc_array(item.node->len, sizeof *param->weights);
    for (size_t k = 0; k < item.node->len; k++) {
        struct spec_item weight = spec_at(item, item.node->items[k]);
        bool is_number = spec_f64(weight, &param->weights[k]);
        total += param->weights[k];
        if (is_number && !(param->weights[k] > 0 && isfinite(total))) {
            spec_fail(weight, "the weights of '%s' must be above 0, with a finite sum",
                      name);
        }
    }
    if (item.node->len != param->items_len) {
        spec_fail(item, "'%s' has %zu choices, but %zu weights", name, param->items_len,
                  item.node->len);
    }
}

/* `has_range`: the bounds and the scale are valid. */
static void read_normal(struct spec_item item,
                        const char *name,
                        bool has_range,
                        struct param *param)
{
    if (!spec_list(item, CHOICES_MAX)) {
        return;
    }
    double *const numbers[] = { &param->center, &param->sigma };
    for (size_t k = 0; k < item.node->len && k < ARRAY_LEN(numbers); k++) {
        has_range =
            spec_f64(spec_at(item, item.node->items[k]), numbers[k]) && has_range;
    }
    if (!has_range) {
        return;
    }
    if (item.node->len != 2 || param->sigma <= 0) {
        spec_fail(item, "'normal' of '%s' needs [center, sigma], with sigma above 0",
                  name);
    } else if (param->log && param->center <= 0) {
        spec_fail(
            item,
            "the center of '%s' is a value, not its logarithm, and must be above 0",
            name);
    } else if (param->low < param->high
               && prior_cdf(param, param->high) - prior_cdf(param, param->low)
                      < NORMAL_MASS_MIN) {
        spec_fail(item, "the normal distribution of '%s' lies outside its range", name);
    }
}

/* ---- the whole ---- */

/* Exactly one of float, int, choice, and only keys that go with it. */
static bool read_kind(struct spec_item item, enum param_kind *kind_out)
{
    size_t given = 0;
    for (size_t k = 0; k < ARRAY_LEN(kinds); k++) {
        if (yaml_get(item.node, kinds[k]) != NULL) {
            *kind_out = (enum param_kind)k;
            given++;
        }
    }
    if (given != 1) {
        return spec_fail(item, "'%s' needs %s of 'float', 'int', 'choice' and 'value'",
                         item.name, given == 0 ? "one" : "exactly one");
    }
    for (size_t i = 0; i < item.node->len; i++) {
        const struct yaml_node *key = item.node->keys[i];
        bool fits = false;
        for (size_t k = 0; k < ARRAY_LEN(kind_keys[0]); k++) {
            const char *known = kind_keys[*kind_out][k];
            fits = fits || (known != NULL && strcmp(known, key->text) == 0);
        }
        if (!fits) {
            return spec_fail(spec_at(item, key),
                             "'%s' cannot be combined with '%s' in '%s'", key->text,
                             kinds[*kind_out], item.name);
        }
    }
    return true;
}

/* It may be a range as `winnow init` takes it. */
static void refuse_scalar(struct spec_item item)
{
    char found[SPEC_DESCRIBE_SIZE];
    AUTO_RANGE_TEXT struct range_text range =
        range_text_parse(str_from(item.node->text));
    AUTO_STRBUF struct strbuf map = STRBUF_INIT(ERR_MSG_SIZE);
    if (range.kind == RANGE_INTERVAL) {
        bool is_int = range.is_whole && (range.low != 0 || range.high != 1);
        range_print_interval(is_int ? "int" : "float", range.low, range.high,
                             range.is_log, &map);
    }
    spec_fail(item, "'%s' must be a list of choices or a map such as %s, not %s",
              item.name, map.len > 0 ? strbuf_cstr(&map) : "{float: [0, 1]}",
              spec_describe(item.node, found));
}

void spec_read_param(struct spec_item item,
                     const struct space *space,
                     struct param *param)
{
    if (item.node->kind == YAML_SEQ) {
        if (read_items(item, param)) {
            refuse_pair(item, param);
        }
        return;
    }
    if (item.node->kind == YAML_SCALAR) {
        refuse_scalar(item);
        return;
    }
    if (!spec_known_keys(item, param_keys, ARRAY_LEN(param_keys))
        || !read_kind(item, &param->kind)) {
        return;
    }
    size_t faults = item.r->faults->len;
    if (param->kind == PARAM_CHOICE) {
        read_choice(item, param);
        read_weights(spec_get(item, "weights"), item.name, param);
    } else {
        read_range(item, space, param);
        read_normal(spec_get(item, "normal"), item.name, item.r->faults->len == faults,
                    param);
    }
}

/* ---- spelling ---- */

/* A float with an exponent whose value is an integer, unless it looks like a hash. */
static bool is_count(const struct yaml_node *node)
{
    double number = 0.0;
    return strpbrk(node->text, "eE") != NULL
           && (node->text_len < HASH_CHARS_MIN || strpbrk(node->text, ".+-") != NULL)
           && yaml_as_f64(node, &number) == ERR_OK && fabs(number) <= EXACT_MAX
           && number == nearbyint(number);
}

static bool lists_counts(const struct yaml_node *list, bool only_short)
{
    bool all_short = true; /* the floats are like 1e5; strings may be among them */
    bool all_integers = !only_short;
    for (size_t k = 0; k < list->len; k++) {
        const struct yaml_node *node = list->items[k];
        bool is_scalar = node->kind == YAML_SCALAR;
        if (is_scalar && yaml_scalar_kind(node) == YAML_FLOAT) {
            if (!is_count(node)) {
                return false;
            }
            all_short = all_short && node->text_len < HASH_CHARS_MIN
                        && strpbrk(node->text, ".-") == NULL;
        } else if (!is_scalar || yaml_scalar_kind(node) != YAML_INT) {
            all_integers = false;
        }
    }
    return all_short || all_integers;
}

bool spec_lists_counts(const struct yaml_node *list)
{
    return lists_counts(list, false);
}

static void spell_choices(struct spec_item list, struct param *param)
{
    bool counts = lists_counts(list.node, list.r->is_request);
    for (size_t k = 0; k < param->items_len; k++) {
        struct value *value = &param->items[k];
        struct strbuf AUTO_STRBUF canonical =
            STRBUF_INIT((size_t)PARAM_VALUE_BYTES_MAX);
        struct strbuf AUTO_STRBUF typed = STRBUF_INIT((size_t)PARAM_VALUE_BYTES_MAX);
        if (value->kind == VALUE_STR) {
            continue;
        }
        if (counts && value->kind == VALUE_FLOAT) {
            int64_t count = (int64_t)value->as.real;
            *value = (struct value){ .kind = VALUE_INT, .as.integer = count };
            continue;
        }
        struct spec_item item = spec_at(list, list.node->items[k]);
        value_print(*value, &canonical);
        spec_print_spelling(item, &typed);
        if (typed.toobig || str_chars(strbuf_str(&typed)) > PARAM_VALUE_CHARS_MAX) {
            spec_fail(item, "'%s' is longer than %d characters", item.name,
                      PARAM_VALUE_CHARS_MAX);
        } else if (!str_eq(strbuf_str(&typed), strbuf_str(&canonical))) {
            value->spelling = strbuf_take(&typed);
        }
        value->decimal_point = value->kind == VALUE_FLOAT;
    }
}

/* False for a missing step and for a bound that names a parameter. */
static bool is_typed_as_float(const struct yaml_node *node)
{
    double number = 0.0;
    return node != NULL && yaml_as_f64(node, &number) == ERR_OK
           && (strchr(node->text, '.') != NULL || number != nearbyint(number));
}

void spec_read_spelling(struct spec_item item, struct space *space, size_t i)
{
    struct param *param = &space->params[i];
    const struct yaml_node *list = item.node->kind == YAML_SEQ
                                       ? item.node
                                       : yaml_get(item.node, kinds[param->kind]);
    if (param->kind == PARAM_CHOICE) {
        spell_choices(spec_at(item, list), param);
    } else if (param->kind == PARAM_FLOAT) {
        /* {float: [16, 128], step: 16} may feed an option that takes only integers. */
        param->decimal_point = !space_is_integral(space, i)
                               || is_typed_as_float(list->items[0])
                               || is_typed_as_float(list->items[1])
                               || is_typed_as_float(yaml_get(item.node, "step"));
    }
}
