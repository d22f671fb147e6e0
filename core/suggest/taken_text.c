/* SPDX-License-Identifier: Apache-2.0 */
/* taken_text.c – parses a single parameter with the sweep file's parser, and prints it
 * as canonical JSON. */
#include "core/suggest/suggest.h"

#include <math.h>

#include "core/spec/point.h"
#include "core/spec/spec_space.h"

#define SOURCE "SPEC"
/* A fixed value this many steps from the range is not checked against the step. */
#define STEPS_AWAY_MAX 1e9

static const char *const kind_keys[PARAM_KIND_NR] = { "float", "int", "choice" };

/* ---- YAML ---- */

/* NOLINTNEXTLINE(misc-no-recursion): the JSON parser limits the depth */
static void print_json(json_t *json, struct strbuf *out)
{
    if (json_is_real(json)) {
        value_print_json(
            (struct value){ .kind = VALUE_FLOAT, .as.real = json_real_value(json) },
            out);
    } else if (json_is_array(json)) {
        strbuf_addc(out, '[');
        for (size_t i = 0; i < json_array_size(json); i++) {
            strbuf_adds(out, i > 0 ? "," : "");
            print_json(json_array_get(json, i), out);
        }
        strbuf_addc(out, ']');
    } else if (json_is_object(json)) {
        const char *separator = "";
        const char *key = NULL;
        json_t *item = NULL;
        strbuf_addc(out, '{');
        json_object_foreach(json, key, item)
        {
            strbuf_adds(out, separator);
            json_emit_str(str_from(key), out);
            strbuf_addc(out, ':');
            print_json(item, out);
            separator = ",";
        }
        strbuf_addc(out, '}');
    } else {
        json_emit(json, out, false);
    }
}

char *taken_dump_json(json_t *json)
{
    struct strbuf text = STRBUF_INIT(SIZE_MAX / 2);
    print_json(json, &text);
    return strbuf_take(&text);
}

/* YAML rejects some JSON, such as the surrogate pairs that Python writes for emoji. */
static enum err_code
parse_yaml(const char *text, struct yaml_node **root_out, struct err *err)
{
    AUTO_JSON json_t *json = NULL;
    enum err_code code = yaml_parse(text, strlen(text), SOURCE, root_out, err);
    if (code == ERR_OK || json_parse(text, strlen(text), &json, NULL) != ERR_OK) {
        return code;
    }
    AUTO_FREE char *plain = taken_dump_json(json);
    return yaml_parse(plain, strlen(plain), SOURCE, root_out, err);
}

/* The messages name the parameter, so their position adds nothing. */
static enum err_code first_fault(const struct spec_faults *faults, struct err *err)
{
    const char *message = faults->list[0].msg;
    const char *after_position = strstr(message, ": ");
    return err_set(err, ERR_INVALID, "%s",
                   after_position != NULL ? after_position + 2 : message);
}

/* ---- the parameter ---- */

static enum err_code
check_keys(const char *name, const struct yaml_node *node, struct err *err)
{
    static const char *const file_only[] = { "when", "guess", "grid" };
    for (size_t i = 0; i < ARRAY_LEN(file_only); i++) {
        if (yaml_get(node, file_only[i]) != NULL) {
            return err_set(err, ERR_INVALID,
                           "'%s' of '%s' is only allowed in a sweep file; remove it",
                           file_only[i], name);
        }
    }
    return ERR_OK;
}

/* A sweep file rejects such a step as a mistake, but a computed range may well shrink
 * to a single value. */
static bool step_exceeds_range(const struct yaml_node *node)
{
    const struct yaml_node *step_node = yaml_get(node, "step");
    const struct yaml_node *range = yaml_get(node, "int");
    range = range != NULL ? range : yaml_get(node, "float");
    double low = 0.0;
    double high = 0.0;
    double step = 0.0;
    return step_node != NULL && range != NULL && range->kind == YAML_SEQ
           && range->len == 2 && yaml_as_f64(range->items[0], &low) == ERR_OK
           && yaml_as_f64(range->items[1], &high) == ERR_OK
           && yaml_as_f64(step_node, &step) == ERR_OK && step > 0.0
           && step > (high - low) * (1.0 + 1e-9);
}

/* Moves the key to the end of the map, where a shorter view of the map omits it. */
static void move_key_last(struct yaml_node *map, const char *key)
{
    size_t at = yaml_find(map, key);
    size_t last = map->len - 1;
    struct yaml_node *key_node = map->keys[at];
    struct yaml_node *item = map->items[at];
    map->keys[at] = map->keys[last];
    map->items[at] = map->items[last];
    map->keys[last] = key_node;
    map->items[last] = item;
}

static enum err_code read_space(const char *name,
                                struct yaml_node *node,
                                struct space **space_out,
                                struct err *err)
{
    struct spec_faults faults = { .len = 0 };
    const struct spec_reader reader = { .source = SOURCE,
                                        .faults = &faults,
                                        .is_request = true };
    AUTO_FREE char *key_text = mem_strdup(name);
    struct yaml_node key = { .kind = YAML_SCALAR,
                             .text = key_text,
                             .text_len = strlen(name) };
    struct yaml_node *keys[] = { &key };
    const struct yaml_node map = {
        .kind = YAML_MAP, .keys = keys, .items = &node, .len = 1
    };
    struct spec_map no_file = spec_map(spec_item(&reader, NULL, NULL));
    struct space *space = spec_read_space(spec_item(&reader, &map, "space"), &no_file);
    if (space == NULL) {
        return first_fault(&faults, err);
    }
    *space_out = space;
    return ERR_OK;
}

static enum err_code read_spec(const char *name,
                               struct yaml_node *node,
                               struct space **space_out,
                               struct err *err)
{
    enum err_code code = check_keys(name, node, err);
    if (code != ERR_OK || !step_exceeds_range(node)) {
        return code != ERR_OK ? code : read_space(name, node, space_out, err);
    }
    move_key_last(node, "step");
    struct yaml_node without_step = *node;
    without_step.len--;
    code = read_space(name, &without_step, space_out, err);
    if (code == ERR_OK) {
        (*space_out)->params[0].high = (*space_out)->params[0].low;
    }
    return code;
}

enum err_code taken_parse_spec(const char *name,
                               const char *text,
                               struct space **space_out,
                               struct err *err)
{
    AUTO_YAML struct yaml_node *node = NULL;
    struct err problem = {};
    if (parse_yaml(text, &node, &problem) != ERR_OK) {
        return err_set(err, ERR_INVALID,
                       "cannot parse the range of '%s' (%s); expected a map such as "
                       "{float: [0, 1]}",
                       name, problem.msg);
    }
    return read_spec(name, node, space_out, err);
}

/* ---- its value ---- */

/* `list` keeps the text of a list. */
static enum err_code read_value(const char *name,
                                const struct yaml_node *node,
                                struct strbuf *list,
                                struct value *out,
                                struct err *err)
{
    struct spec_faults faults = { .len = 0 };
    const struct spec_reader reader = { .source = SOURCE, .faults = &faults };
    return spec_choice(spec_item(&reader, node, name), list, out)
               ? ERR_OK
               : first_fault(&faults, err);
}

static void widen_range(struct space *space, double v)
{
    struct param *param = &space->params[0];
    double steps = param->step > 0.0 ? (v - param->low) / param->step : 0.0;
    bool on_step =
        fabs(steps) < STEPS_AWAY_MAX && fabs(steps - nearbyint(steps)) < 1e-6;
    param->low = fmin(param->low, v);
    param->high = fmax(param->high, v);
    if (!on_step || !point_value_is_legal(space, 0, v)) {
        param->step = 0.0;
        param->step_decimals = 0;
        param->decimal_point = param->kind == PARAM_FLOAT;
    }
}

static bool range_can_include(const struct param *param, double v)
{
    const double exact_max = 9007199254740992.0;
    if (param->kind == PARAM_CHOICE || (param->log && v <= 0.0)) {
        return false;
    }
    return param->kind == PARAM_FLOAT || (v == nearbyint(v) && fabs(v) <= exact_max);
}

enum err_code
taken_parse_fixed(struct space *space, const char *text, double *v_out, struct err *err)
{
    const struct param *param = &space->params[0];
    AUTO_YAML struct yaml_node *node = NULL;
    AUTO_STRBUF struct strbuf list = STRBUF_INIT((size_t)PARAM_VALUE_BYTES_MAX);
    const struct value literal = { .kind = VALUE_STR, .as.str = text };
    struct value value = literal;
    double number = 0.0;
    if (parse_yaml(text, &node, NULL) != ERR_OK
        || read_value(param->name, node, &list, &value, NULL) != ERR_OK) {
        value = literal;
    }
    if (value_number(value, &number) && range_can_include(param, number)) {
        widen_range(space, number);
    }
    enum err_code code = space_encode(space, 0, value, v_out, err);
    /* The shell has removed the quotes of a string choice such as "007". */
    return code == ERR_OK || space_encode(space, 0, literal, v_out, NULL) == ERR_OK
               ? ERR_OK
               : code;
}

/* ---- notes ---- */

static void
print_number(const struct space *space, size_t i, double v, struct strbuf *out)
{
    if (space->params[i].kind == PARAM_INT) {
        value_print(space_value(space, i, v), out);
    } else {
        space_print_bound(space, i, v, out);
    }
}

static void
print_spec(const struct space *space, size_t i, bool spelled, struct strbuf *out)
{
    const struct param *param = &space->params[i];
    strbuf_addf(out, "{\"%s\":[", kind_keys[param->kind]);
    for (size_t k = 0; k < param->items_len; k++) {
        strbuf_adds(out, k > 0 ? "," : "");
        (spelled ? value_print_source : value_print_json)(param->items[k], out);
    }
    if (param->kind != PARAM_CHOICE) {
        print_number(space, i, param->low, out);
        strbuf_addc(out, ',');
        print_number(space, i, param->high, out);
    }
    strbuf_addc(out, ']');
    strbuf_adds(out, param->log ? ",\"scale\":\"log\"" : "");
    strbuf_adds(out, param->ordered ? ",\"ordered\":true" : "");
    if (param->step > 0.0) {
        strbuf_adds(out, ",\"step\":");
        print_number(space, i, param->step, out);
    }
    strbuf_addc(out, '}');
}

void taken_print_spec(const struct space *space, size_t i, struct strbuf *out)
{
    print_spec(space, i, false, out);
}

char *taken_print(const struct space *space, size_t i, double v)
{
    struct strbuf out = STRBUF_INIT(SIZE_MAX / 2);
    strbuf_adds(&out, "{\"spec\":");
    print_spec(space, i, true, &out);
    strbuf_adds(&out, ",\"value\":");
    value_print_json(space_value(space, i, v), &out);
    strbuf_addc(&out, '}');
    return strbuf_take(&out);
}

enum err_code taken_parse(const char *name,
                          const char *text,
                          struct space **space_out,
                          double *v_out,
                          struct err *err)
{
    AUTO_YAML struct yaml_node *root = NULL;
    AUTO_STRBUF struct strbuf list = STRBUF_INIT((size_t)PARAM_VALUE_BYTES_MAX);
    struct space *space = NULL;
    struct value value = {};
    enum err_code code = yaml_parse(text, strlen(text), SOURCE, &root, err);
    if (code != ERR_OK) {
        return code;
    }
    if (yaml_get(root, "spec") == NULL || yaml_get(root, "value") == NULL) {
        return err_set(err, ERR_INVALID, "parameter '%s' has no range or no value",
                       name);
    }
    code = read_spec(name, root->items[yaml_find(root, "spec")], &space, err);
    if (code == ERR_OK) {
        code = read_value(name, yaml_get(root, "value"), &list, &value, err);
    }
    if (code == ERR_OK) {
        code = space_encode(space, 0, value, v_out, err);
    }
    if (code != ERR_OK) {
        space_destroy(space);
        return code;
    }
    *space_out = space;
    return ERR_OK;
}
