/* SPDX-License-Identifier: Apache-2.0 */
/* suggest_value.c – checks a requested parameter against the known ones, and chooses
 * its value. */
#include "core/suggest/suggest.h"

#include <math.h>

#include "core/repeat.h"
#include "core/sampler.h"
#include "core/spec/point.h"

/* Selects other random streams for replacing an assigned value. If `random` assigned
 * it, its own stream would favour the end of the range that it fell beyond. */
#define REDRAW_SEED_MASK 0x9e3779b97f4a7c15u

/* ---- taken parameters ---- */

void taken_params_fini(struct taken_params *taken)
{
    for (size_t i = 0; i < taken->items.len; i++) {
        space_destroy(taken->items.ptr[i].space);
    }
    vec_fini(&taken->items);
}

const struct taken_param *taken_params_find(const struct taken_params *taken,
                                            const char *name)
{
    for (size_t i = 0; i < taken->items.len; i++) {
        if (strcmp(taken->items.ptr[i].space->params[0].name, name) == 0) {
            return &taken->items.ptr[i];
        }
    }
    return NULL;
}

void suggested_value_fini(struct suggested_value *value)
{
    mem_free(value->text);
    mem_free(value->json);
    mem_free(value->note);
    mem_free(value->warning);
}

/* ---- checks ---- */

static bool same_choices(const struct param *a, const struct param *b)
{
    bool same = a->items_len == b->items_len;
    for (size_t k = 0; same && k < a->items_len; k++) {
        same = value_eq(a->items[k], b->items[k]);
    }
    return same;
}

enum err_code suggest_check_same(const struct param *known,
                                 const struct param *asked,
                                 struct err *err)
{
    static const char *const kinds[PARAM_KIND_NR] = { "a float", "an int", "a choice" };
    if (known->kind != asked->kind) {
        return err_set(
            err, ERR_INVALID,
            "'%s' is %s in this sweep and cannot become %s; use another name",
            known->name, kinds[known->kind], kinds[asked->kind]);
    }
    if (known->log != asked->log) {
        return err_set(err, ERR_INVALID,
                       "'%s' has a %s scale in this sweep, which cannot change; use "
                       "another name",
                       known->name, known->log ? "log" : "linear");
    }
    if (!same_choices(known, asked)) {
        return err_set(err, ERR_INVALID,
                       "'%s' has other choices in this sweep, which cannot change; use "
                       "the same list in the same order, or another name",
                       known->name);
    }
    return ERR_OK;
}

/* ERR_EXISTS lets a client tell a conflict from a malformed request. */
static enum err_code
check_conflict(const struct param *known, const struct param *asked, struct err *err)
{
    struct err why = {};
    return suggest_check_same(known, asked, &why) == ERR_OK
               ? ERR_OK
               : err_set(err, ERR_EXISTS, "%s", why.msg);
}

static enum err_code
check_capacity(const struct suggest_trial *trial, const char *name, struct err *err)
{
    size_t count = trial->spec->space->len + trial->taken->new_len;
    return count < PARAMS_MAX
               ? ERR_OK
               : err_set(err, ERR_TOOBIG,
                         "cannot add '%s': a sweep has at most %d parameters", name,
                         PARAMS_MAX);
}

/* A note that the coordinator cannot parse would silently drop the parameter. */
static enum err_code
check_note(const struct param *param, const char *note, struct err *err)
{
    struct space *parsed = NULL;
    double v = 0.0;
    bool good = taken_parse(param->name, note, &parsed, &v, NULL) == ERR_OK
                && same_choices(param, &parsed->params[0]);
    space_destroy(parsed);
    return good ? ERR_OK
                : err_set(err, ERR_INVALID,
                          "cannot store '%s' in a sweep file: a choice has a control "
                          "character, or the range is too wide for its step",
                          param->name);
}

/* ---- values ---- */

static void
print_value(const struct space *space, size_t i, double v, struct suggested_value *out)
{
    struct strbuf text = STRBUF_INIT(SIZE_MAX / 2);
    struct strbuf json = STRBUF_INIT(SIZE_MAX / 2);
    point_print_value(space, i, v, &text);
    value_print_json(space_value(space, i, v), &json);
    *out = (struct suggested_value){ .text = strbuf_take(&text),
                                     .json = strbuf_take(&json) };
}

/* A value that is settled already: declared in a closed sweep, or taken before. */
struct settled {
    const struct space *space;
    size_t i;
    double v;
    const char *origin; /* for messages */
};

static enum err_code return_settled(const struct settled *settled,
                                    struct space *asked,
                                    const char *fixed,
                                    struct suggested_value *out,
                                    struct err *err)
{
    const char *name = asked->params[0].name;
    struct value value = space_value(settled->space, settled->i, settled->v);
    double v = 0.0;
    enum err_code code =
        fixed != NULL ? taken_parse_fixed(asked, fixed, &v, err) : ERR_OK;
    if (code != ERR_OK) {
        return code;
    }
    if (fixed != NULL && !value_eq(value, space_value(asked, 0, v))) {
        return err_set(err, ERR_INVALID,
                       "cannot set '%s' to %s: it already has another value from %s",
                       name, fixed, settled->origin);
    }
    print_value(settled->space, settled->i, settled->v, out);
    if (space_encode(asked, 0, value, &v, NULL) != ERR_OK) {
        out->warning = mem_printf("'%s' keeps the value %s from %s, which is outside "
                                  "the range that the program asked for",
                                  name, out->text, settled->origin);
    }
    return ERR_OK;
}

static enum err_code return_declared(const struct suggest_trial *trial,
                                     struct space *asked,
                                     const char *fixed,
                                     struct suggested_value *out,
                                     struct err *err)
{
    const struct space *space = trial->spec->space;
    const char *name = asked->params[0].name;
    int32_t i = space_find_all(space, name);
    if (i < 0) {
        return err_set(err, ERR_NOTFOUND,
                       "the sweep has no parameter '%s'; add it to 'space', or set "
                       "'open: true' in the sweep file",
                       name);
    }
    double v = space_at(space, (size_t)i, trial->x);
    if (isnan(v)) {
        return err_set(
            err, ERR_STATE,
            "'%s' has no value in this trial because its 'when' condition is "
            "false",
            name);
    }
    const struct settled declared = { space, (size_t)i, v, "the sweep file" };
    return return_settled(&declared, asked, fixed, out, err);
}

/* `known`: the parameter's index in the trial's space, or -1. */
static enum err_code fit_or_draw(const struct suggest_trial *trial,
                                 int32_t known,
                                 const struct space *asked,
                                 double *v_out,
                                 struct err *err)
{
    struct suggest_request request = { .space = asked,
                                       .seed = trial->spec->seed,
                                       .trial = run_of_number(trial->number).trial };
    if (known >= 0 && !isnan(trial->x[known])) {
        struct value assigned =
            space_value(trial->spec->space, (size_t)known, trial->x[known]);
        if (space_encode(asked, 0, assigned, v_out, NULL) == ERR_OK) {
            return ERR_OK;
        }
        request.seed ^= REDRAW_SEED_MASK;
    }
    const struct sampler_ops *sampler = sampler_find(trial->samplers, "random");
    uint64_t cursor = 0;
    ASSERT(sampler != NULL);
    return sampler->suggest(&request, v_out, &cursor, err);
}

/* Takes *asked on success. */
static enum err_code take_param(const struct suggest_trial *trial,
                                struct space **asked,
                                const char *fixed,
                                struct suggested_value *out,
                                struct err *err)
{
    const struct space *space = trial->spec->space;
    const struct param *param = &(*asked)->params[0];
    int32_t known = space_find(space, param->name);
    double v = 0.0;
    enum err_code code = known >= 0 ? check_conflict(&space->params[known], param, err)
                                    : check_capacity(trial, param->name, err);
    if (code == ERR_OK) {
        code = fixed != NULL ? taken_parse_fixed(*asked, fixed, &v, err)
                             : fit_or_draw(trial, known, *asked, &v, err);
    }
    if (code != ERR_OK) {
        return code;
    }
    AUTO_FREE char *note = taken_print(*asked, 0, v);
    code = check_note(param, note, err);
    if (code == ERR_OK) {
        print_value(*asked, 0, v, out);
        out->note = mem_take(&note);
        struct taken_param taken = { .space = mem_take(asked), .v = v };
        vec_push(&trial->taken->items, taken);
        trial->taken->new_len += known < 0;
    }
    return code;
}

/* The index of a parameter whose value no request can change, because it is a cell of a
 * grid or the command has passed it already; else -1. */
static int32_t find_pinned(const struct suggest_trial *trial, const char *name)
{
    const struct space *space = trial->spec->space;
    int32_t i = space_find(space, name);
    bool pinned =
        i >= 0 && !isnan(trial->x[i])
        && (space->params[i].in_command || trial->spec->sampler->count != NULL);
    return pinned ? i : -1;
}

/* Reports it with its declared range, so that the space stays as it is. */
static void
take_pinned(const struct suggest_trial *trial, size_t i, struct suggested_value *out)
{
    const struct space *space = trial->spec->space;
    AUTO_FREE char *note = taken_print(space, i, trial->x[i]);
    struct taken_param taken = { .space = NULL };
    if (taken_parse(space->params[i].name, note, &taken.space, &taken.v, NULL)
        == ERR_OK) {
        vec_push(&trial->taken->items, taken);
        out->note = mem_take(&note);
    }
}

enum err_code suggest_value(const struct suggest_trial *trial,
                            const struct suggest_param *request,
                            struct suggested_value *out,
                            struct err *err)
{
    struct space *asked = NULL;
    enum err_code code = taken_parse_spec(request->name, request->spec, &asked, err);
    if (code != ERR_OK) {
        return code;
    }
    asked->python_spelling = trial->spec->space->python_spelling;
    const struct taken_param *taken = taken_params_find(trial->taken, request->name);
    int32_t pinned = trial->spec->space->open ? find_pinned(trial, request->name) : -1;
    if (!trial->spec->space->open || pinned >= 0) {
        code = return_declared(trial, asked, request->fixed, out, err);
        if (code == ERR_OK && pinned >= 0 && taken == NULL) {
            take_pinned(trial, (size_t)pinned, out);
        }
    } else if (taken == NULL) {
        code = take_param(trial, &asked, request->fixed, out, err);
    } else {
        const struct settled first = { taken->space, 0, taken->v,
                                       "an earlier request" };
        code = check_conflict(&taken->space->params[0], &asked->params[0], err);
        if (code == ERR_OK) {
            code = return_settled(&first, asked, request->fixed, out, err);
        }
    }
    space_destroy(asked);
    return code;
}
