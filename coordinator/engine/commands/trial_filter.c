/* SPDX-License-Identifier: Apache-2.0 */
/* trial_filter.c – selects trials by number and by an expression.
 *
 * The expression has the grammar of `when` (core/spec/expr.h). Its variables are the
 * sweep's parameters and the "words" `state`, `end`, `number` and `value`. */
#include "coordinator/engine/commands/trial_filter.h"

#include <float.h>
#include <math.h>

#include "base/json_reader.h"
#include "coordinator/engine/apply/apply.h"
#include "core/spec/expr.h"

#define WORDS_MAX 4u

typedef double (*word_fn)(const struct trial *trial);

struct filter {
    struct space space;       /* borrows the sweep's parameters, and owns the words */
    word_fn words[WORDS_MAX]; /* getters for the words */
    size_t own_len;           /* parameters of the sweep */
    struct expr *expr;        /* NULL: everything passes */
    double *x;
};

static double word_state(const struct trial *trial)
{
    return (double)trial->state;
}

static double word_end(const struct trial *trial)
{
    return trial->last_end == END_NONE ? (double)NAN : (double)(trial->last_end - 1);
}

static double word_number(const struct trial *trial)
{
    return (double)trial->number;
}

static double word_value(const struct trial *trial)
{
    return trial->has_value ? trial->value : (double)NAN;
}

/* Adds a word as a variable; NULL if a parameter already has that name. */
static struct param *filter_word(struct filter *filter, const char *name, word_fn fn)
{
    if (space_find(&filter->space, name) >= 0) {
        return NULL;
    }
    struct param *param = &filter->space.params[filter->space.len];
    *param = (struct param){ .name = mem_strdup(name),
                             .kind = PARAM_INT,
                             .high = TRIALS_MAX };
    filter->words[filter->space.len - filter->own_len] = fn;
    filter->space.len++;
    return param;
}

/* Makes it a choice among `len` names. */
static void
param_set_names(struct param *param, const char *(*name_of)(unsigned), size_t len)
{
    param->kind = PARAM_CHOICE;
    param->items = mem_alloc_array(len, sizeof *param->items);
    param->items_len = len;
    param->high = (double)(len - 1);
    for (size_t i = 0; i < len; i++) {
        param->items[i] =
            (struct value){ .kind = VALUE_STR, .as.str = name_of((unsigned)i) };
    }
}

static const char *state_name_of(unsigned i)
{
    return trial_state_name((enum trial_state)i);
}

static const char *end_name_of(unsigned i)
{
    return attempt_end_name((enum attempt_end)(i + 1)); /* without END_NONE */
}

static void filter_fini(struct filter *filter)
{
    for (size_t i = filter->own_len; i < filter->space.len; i++) {
        mem_free(filter->space.params[i].items);
        mem_free(filter->space.params[i].name);
    }
    mem_free(filter->space.params);
    mem_free(filter->x);
    expr_destroy(filter->expr);
}

static enum err_code filter_init(struct filter *filter,
                                 const struct space *space,
                                 const char *where,
                                 struct err *err)
{
    size_t len = space_len_all(space) + WORDS_MAX;
    *filter = (struct filter){ .own_len = space->len };
    if (where == NULL) {
        return ERR_OK;
    }
    filter->space.params = mem_alloc_array(len, sizeof *filter->space.params);
    filter->space.len = space->len;
    filter->x = mem_alloc_array(len, sizeof *filter->x);
    memcpy(filter->space.params, space->params, space->len * sizeof *space->params);
    struct param *state = filter_word(filter, "state", word_state);
    if (state != NULL) {
        param_set_names(state, state_name_of, TRIAL_STATE_NR);
    }
    struct param *end = filter_word(filter, "end", word_end);
    if (end != NULL) {
        param_set_names(end, end_name_of, ATTEMPT_END_NR - 1);
    }
    IGNORE_ERR(filter_word(filter, "number", word_number) == NULL, "a parameter name");
    struct param *value = filter_word(filter, "value", word_value);
    if (value != NULL) {
        value->kind = PARAM_FLOAT;
        value->low = -DBL_MAX;
        value->high = DBL_MAX;
    }
    filter->space.computed_len = space->computed_len;
    memcpy(filter->space.params + filter->space.len, space->params + space->len,
           space->computed_len * sizeof *space->params);
    size_t at = 0;
    struct err problem = {};
    enum err_code code =
        expr_parse(str_from(where), &filter->space, &filter->expr, &at, &problem);
    return code == ERR_OK ? ERR_OK
                          : err_set(err, code, "where:%zu: %s", at + 1, problem.msg);
}

static bool filter_passes(const struct filter *filter, const struct trial *trial)
{
    if (filter->expr == NULL) {
        return true;
    }
    const struct space *own = trial->sweep->spec->space;
    if (!trial_used_point(trial, own, filter->x)) {
        return false; /* the point is outside the current space */
    }
    for (size_t i = filter->own_len; i < filter->space.len; i++) {
        filter->x[i] = filter->words[i - filter->own_len](trial);
    }
    return expr_eval(filter->expr, &filter->space, filter->x) == TRUTH_TRUE;
}

static bool is_named(const struct steer_trials *wanted, uint32_t number)
{
    for (size_t i = 0; i < wanted->ranges_len; i++) {
        if (number >= wanted->ranges[i].first && number <= wanted->ranges[i].last) {
            return true;
        }
    }
    return wanted->ranges_len == 0;
}

static enum err_code check_ranges(const struct sweep *sweep,
                                  const struct steer_trials *wanted,
                                  struct err *err)
{
    if (sweep->misfit) {
        return err_set(err, ERR_STATE,
                       "the stored events of sweep '%s' are inconsistent",
                       sweep->spec->name);
    }
    for (size_t i = 0; i < wanted->ranges_len; i++) {
        struct trial_range range = wanted->ranges[i];
        if (range.last < range.first || range.last >= sweep->trials.len) {
            return err_set(err, ERR_NOTFOUND, "sweep '%s' has no trial %u",
                           sweep->spec->name, range.last);
        }
    }
    return ERR_OK;
}

enum err_code trials_select(const struct sweep *sweep,
                            const struct steer_trials *wanted,
                            struct trial_list *out,
                            struct err *err)
{
    struct filter filter = { .expr = NULL };
    enum err_code code = check_ranges(sweep, wanted, err);
    if (code == ERR_OK) {
        code = filter_init(&filter, sweep->spec->space, wanted->where, err);
    }
    for (size_t i = 0; i < sweep->trials.len && code == ERR_OK; i++) {
        struct trial *trial = sweep->trials.ptr[i];
        if (is_named(wanted, trial->number) && filter_passes(&filter, trial)) {
            /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
            vec_push(out, trial);
        }
    }
    filter_fini(&filter);
    return code;
}

json_t *trials_response(const struct sweep *sweep,
                        const struct trial_list *trials,
                        const char *count_name,
                        bool dry_run)
{
    json_t *response = json_object_with("id", sweep->run_id.hex);
    json_t *numbers = json_array();
    json_put_str(response, "name", sweep->spec->name);
    json_put_str(response, "status", dry_run ? "dry run" : "ok");
    json_put_str(response, "state", sweep_state_name(sweep->state));
    json_put_i64(response, count_name, (int64_t)trials->len);
    for (size_t i = 0; i < trials->len; i++) {
        json_push(numbers, json_integer(trials->ptr[i]->number));
    }
    json_put(response, "trials", numbers);
    return response;
}
