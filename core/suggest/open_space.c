/* SPDX-License-Identifier: Apache-2.0 */
/* open_space.c – merges parameters into an open space, and prints the sweep file that
 * has the result. */
#include "core/suggest/suggest.h"

#include <math.h>

#include "core/spec/expr.h"
#include "core/spec/spec_set.h"

/* Integers are exact in a double up to here. */
#define EXACT_MAX 9007199254740992.0

/* ---- the hull of two ranges ---- */

static double gcd(double a, double b)
{
    while (b != 0.0) {
        double rest = fmod(a, b);
        a = b;
        b = rest;
    }
    return a;
}

static bool is_single(const struct param *range)
{
    return range->low == range->high;
}

static bool is_continuous(const struct param *range)
{
    return range->kind == PARAM_FLOAT && range->step == 0.0;
}

/* The distance between its values, times `scale`. 0 for a single value, which fits any
 * step. */
static double scaled_step(const struct param *range, double scale)
{
    if (is_single(range)) {
        return 0.0;
    }
    return range->step > 0.0 ? nearbyint(range->step * scale) : scale;
}

/* The largest step on which all values of a and b lie; 0 if there is none. */
static double common_step(const struct param *a, const struct param *b, int decimals)
{
    double scale = 1.0;
    for (int i = 0; i < decimals; i++) {
        scale *= 10.0;
    }
    double largest = fmax(fmax(-a->low, a->high), fmax(-b->low, b->high));
    double low_a = nearbyint(a->low * scale);
    double low_b = nearbyint(b->low * scale);
    if (largest * scale > EXACT_MAX / 2 || low_a / scale != a->low
        || low_b / scale != b->low) {
        return 0.0;
    }
    double step = gcd(scaled_step(a, scale), scaled_step(b, scale));
    return gcd(step, fabs(low_a - low_b)) / scale;
}

/* The smallest range that has all values of both. */
static struct param hull_of(const struct param *known, const struct param *asked)
{
    struct param hull = *known;
    hull.low = fmin(known->low, asked->low);
    hull.high = fmax(known->high, asked->high);
    if (is_single(&hull)) {
        return hull;
    }
    /* Two single values say nothing about a step. */
    bool stepped = !(is_single(known) && is_single(asked))
                   && (is_single(known) || !is_continuous(known))
                   && (is_single(asked) || !is_continuous(asked));
    if (asked->step_decimals > hull.step_decimals) {
        hull.step_decimals = asked->step_decimals;
    }
    hull.step = stepped ? common_step(known, asked, hull.step_decimals) : 0.0;
    if (hull.kind == PARAM_INT && hull.step == 1.0 && known->step != 1.0) {
        hull.step = 0.0; /* the default */
    }
    hull.step_decimals = hull.step > 0.0 ? hull.step_decimals : 0;
    hull.grid = hull.step > 0.0 ? 0 : hull.grid;
    return hull;
}

/* True if *hull_out has values that `known` lacks. Both have the same kind. */
static bool
widen(const struct param *known, const struct param *asked, struct param *hull_out)
{
    if (known->kind == PARAM_CHOICE || known->low_name != NULL
        || known->high_name != NULL) {
        return false;
    }
    *hull_out = hull_of(known, asked);
    return hull_out->low != known->low || hull_out->high != known->high
           || hull_out->step != known->step;
}

/* ---- drafts ---- */

static void append_param(struct space *space, const struct param *param)
{
    space->params =
        mem_realloc_array(space->params, space->len + 1, sizeof *space->params);
    space->params[space->len++] = *param;
}

static void draft_start(struct space_draft *draft,
                        const struct sweep_spec *spec,
                        const struct space *from)
{
    *draft = (struct space_draft){
        .spec = spec,
        .space = { .params = mem_dup(from->params, from->len * sizeof *from->params),
                   .len = from->len,
                   .open = true },
        .widens = true,
        .changed = STRBUF_INIT(CAUSE_BYTES_MAX),
    };
}

void space_draft_init(struct space_draft *draft, const struct sweep_spec *spec)
{
    draft_start(draft, spec, spec->space);
}

void space_draft_fini(struct space_draft *draft)
{
    mem_free(draft->space.params);
    strbuf_fini(&draft->changed);
}

static void note_change(struct space_draft *draft, const char *name)
{
    strbuf_addf(&draft->changed, "%sspace.%s", draft->changed.len > 0 ? ", " : "",
                name);
}

static enum err_code
add_new(struct space_draft *draft, const struct param *asked, struct err *err)
{
    const struct command_template *command = draft->spec->command;
    enum placeholder placeholder = placeholder_find(str_from(asked->name));
    if (draft->space.len >= PARAMS_MAX) {
        return err_set(err, ERR_UNSUPPORTED,
                       "cannot add '%s': a sweep has at most %d parameters",
                       asked->name, PARAMS_MAX);
    }
    if (placeholder != PLACEHOLDER_NONE && command != NULL
        && command_uses(command, placeholder)) {
        return err_set(err, ERR_UNSUPPORTED,
                       "cannot add '%s', because it would replace the placeholder {%s} "
                       "in the command; rename the parameter",
                       asked->name, asked->name);
    }
    append_param(&draft->space, asked);
    note_change(draft, asked->name);
    return ERR_OK;
}

enum err_code
space_draft_add(struct space_draft *draft, const struct param *asked, struct err *err)
{
    int32_t at = space_find(&draft->space, asked->name);
    if (at < 0) {
        return add_new(draft, asked, err);
    }
    struct param *known = &draft->space.params[at];
    struct param hull;
    enum err_code code = suggest_check_same(known, asked, err);
    if (code == ERR_OK && draft->widens && !known->in_command
        && widen(known, asked, &hull)) {
        *known = hull;
        note_change(draft, asked->name);
    }
    return code;
}

enum err_code
space_draft_print(const struct space_draft *draft, char **text_out, struct err *err)
{
    AUTO_STRBUF struct strbuf params = STRBUF_INIT(YAML_BYTES_MAX);
    AUTO_FREE char *text = mem_strdup(draft->spec->text);
    strbuf_addc(&params, '{');
    for (size_t i = 0; i < draft->space.len; i++) {
        strbuf_addf(&params, "%s\"%s\": ", i > 0 ? ", " : "",
                    draft->space.params[i].name);
        sweep_spec_print_param(&draft->space, i, &params);
    }
    strbuf_addc(&params, '}');
    if (params.toobig) {
        return err_set(err, ERR_TOOBIG, "the sweep file would be too large");
    }
    enum err_code code = spec_text_replace(&text, "space", strbuf_cstr(&params), err);
    if (code == ERR_OK) {
        code = spec_text_replace(&text, "open", "true", err);
    }
    if (code == ERR_OK) {
        *text_out = mem_take(&text);
    }
    return code;
}

bool open_space_grows(const struct sweep_spec *spec)
{
    return spec->space->open && spec->sampler->count == NULL;
}

/* ---- parameters from an import ---- */

enum err_code open_space_extend(const struct sweep_spec *spec,
                                const json_t *params,
                                char **text_out,
                                struct err *err)
{
    AUTO_SPACE_DRAFT struct space_draft draft;
    struct taken_params parsed = {};
    const char *name = NULL;
    json_t *param = NULL;
    enum err_code code = ERR_OK;
    space_draft_init(&draft, spec);
    /* It is not changed. NOLINTNEXTLINE(performance-no-int-to-ptr) */
    json_t *object = open_space_grows(spec) ? (json_t *)(uintptr_t)params : NULL;
    json_object_foreach(object, name, param)
    {
        AUTO_FREE char *text = taken_dump_json(param);
        struct taken_param one = { .space = NULL };
        code = taken_parse_spec(name, text, &one.space, err);
        if (code == ERR_OK) {
            vec_push(&parsed.items, one);
            code = space_draft_add(&draft, &one.space->params[0], err);
        }
        if (code != ERR_OK) {
            break;
        }
    }
    *text_out = NULL;
    if (code == ERR_OK && draft.changed.len > 0) {
        code = space_draft_print(&draft, text_out, err);
    }
    taken_params_fini(&parsed);
    return code;
}

/* ---- the original file again ---- */

static bool same_condition(const struct expr *a, const struct expr *b)
{
    return a == NULL || b == NULL ? a == b : strcmp(expr_text(a), expr_text(b)) == 0;
}

/* Whether trials can have turned `given` into `learned`. */
static bool grew_from(const struct param *learned, const struct param *given)
{
    struct param hull;
    return given->kind != PARAM_CHOICE && !given->in_command && given->low_name == NULL
           && given->high_name == NULL && learned->low_name == NULL
           && learned->high_name == NULL && same_condition(learned->when, given->when)
           && learned->has_guess == given->has_guess && learned->guess == given->guess
           && learned->center == given->center && learned->sigma == given->sigma
           && suggest_check_same(learned, given, NULL) == ERR_OK
           && !widen(learned, given, &hull);
}

char *open_space_keep(const struct sweep_spec *given, const struct space *learned)
{
    if (!given->space->open || !learned->open || learned->len == 0) {
        return NULL;
    }
    AUTO_SPACE_DRAFT struct space_draft draft;
    char *text = NULL;
    draft_start(&draft, given, learned);
    for (size_t i = 0; i < given->space->len; i++) {
        const struct param *param = &given->space->params[i];
        int32_t at = space_find(learned, param->name);
        if (at < 0) {
            append_param(&draft.space, param);
        } else if (!grew_from(&learned->params[at], param)) {
            draft.space.params[at] = *param;
        }
    }
    return space_draft_print(&draft, &text, NULL) == ERR_OK ? text : NULL;
}
