/* SPDX-License-Identifier: Apache-2.0 */
/* apply_taken.c – applies REC_TAKEN: the values that a trial requested at run time.
 *
 * trial->x remains the sampler's suggestion. Samplers see it while the trial runs,
 * because a replay cannot know which values had been requested by then. */
#include "coordinator/engine/apply/apply.h"

#include <math.h>

#include "base/base.h"
#include "core/spec/space_map.h"
#include "core/suggest/suggest.h"

struct taken {
    VEC(struct taken_value) values;
    VEC(double *)
    points; /* of its attempts; messages borrow them until they are sent */
    bool enqueued;
};

static struct taken *taken_of(struct trial *trial)
{
    if (trial->taken == NULL) {
        trial->taken = mem_alloc(sizeof *trial->taken);
    }
    return trial->taken;
}

void taken_destroy(struct taken *taken)
{
    if (taken != NULL) {
        vec_fini(&taken->values);
        vec_destroy_all(&taken->points, mem_free);
        mem_free(taken);
    }
}

void sweep_free_asked(struct sweep *sweep)
{
    size_t pos = 0;
    void *space = NULL;
    while (map_str_next(&sweep->asked, &pos, NULL, &space)) {
        space_destroy(space);
    }
    map_str_fini(&sweep->asked);
}

const struct taken_value *trial_taken(const struct trial *trial, size_t *len_out)
{
    *len_out = trial->taken != NULL ? trial->taken->values.len : 0;
    return trial->taken != NULL ? trial->taken->values.ptr : NULL;
}

const struct taken_value *trial_find_taken(const struct trial *trial, const char *name)
{
    size_t len = 0;
    const struct taken_value *taken = trial_taken(trial, &len);
    for (size_t i = 0; i < len; i++) {
        if (strcmp(taken[i].asked->params[0].name, name) == 0) {
            return &taken[i];
        }
    }
    return NULL;
}

void trial_mark_enqueued(struct trial *trial)
{
    taken_of(trial)->enqueued = true;
}

bool trial_was_enqueued(const struct trial *trial)
{
    return trial->taken != NULL && trial->taken->enqueued;
}

/* ---- the record ---- */

/* Takes ownership of `asked`. Equal definitions share one copy. */
static const struct space *share_asked(struct sweep *sweep, struct space *asked)
{
    AUTO_STRBUF struct strbuf key = STRBUF_INIT(SIZE_MAX / 2);
    strbuf_adds(&key, asked->params[0].name);
    sweep_spec_print_param(asked, 0, &key);
    const struct space *shared = map_str_get(&sweep->asked, strbuf_str(&key));
    if (shared != NULL) {
        space_destroy(asked);
        return shared;
    }
    map_str_set(&sweep->asked, strbuf_str(&key), asked);
    return asked;
}

static void set_value(struct taken *taken, struct taken_value value)
{
    const char *name = value.asked->params[0].name;
    for (size_t i = 0; i < taken->values.len; i++) {
        if (strcmp(taken->values.ptr[i].asked->params[0].name, name) == 0) {
            taken->values.ptr[i] = value;
            return;
        }
    }
    if (taken->values.len < PARAMS_MAX) {
        vec_push(&taken->values, value);
    }
}

static void remove_value(struct taken *taken, const char *name)
{
    size_t len = 0;
    for (size_t i = 0; i < taken->values.len; i++) {
        if (strcmp(taken->values.ptr[i].asked->params[0].name, name) != 0) {
            taken->values.ptr[len++] = taken->values.ptr[i];
        }
    }
    taken->values.len = len;
}

enum err_code
apply_taken(struct trial *trial, const struct rec_taken *taken, struct err *err)
{
    for (size_t i = 0; i < taken->len; i++) {
        const struct rec_note *note = &taken->notes[i];
        struct space *asked = NULL;
        double v = 0.0;
        if (note->value[0] == '\0') {
            remove_value(taken_of(trial), note->name);
            continue;
        }
        if (taken_parse(note->name, note->value, &asked, &v, NULL) != ERR_OK) {
            return err_set(err, ERR_CORRUPT, "parameter '%s' of trial %u is unreadable",
                           note->name, trial->number);
        }
        set_value(
            taken_of(trial),
            (struct taken_value){ share_asked(trial->sweep, asked), v, trial->newest });
    }
    return ERR_OK;
}

/* ---- points ---- */

/* Writes the requested values into x, skipping those outside the space `to`. */
static void put_taken(const struct trial *trial, const struct space *to, double *x)
{
    size_t len = 0;
    const struct taken_value *taken = trial_taken(trial, &len);
    for (size_t k = 0; k < len; k++) {
        const struct space *asked = taken[k].asked;
        int32_t i = space_find(to, asked->params[0].name);
        double v = 0.0;
        if (i >= 0
            && space_map_value(to, (size_t)i, space_value(asked, 0, taken[k].v), &v)) {
            x[i] = v;
        }
    }
}

bool trial_used_point(const struct trial *trial, const struct space *to, double *x_out)
{
    const struct space *from = trial->revision->spec->space;
    if (!from->open) {
        return space_map_point(from, to, trial->x, x_out);
    }
    AUTO_FREE double *passed = mem_alloc_array(from->len, sizeof *passed);
    for (size_t i = 0; i < from->len; i++) {
        passed[i] = space_is_on_request(from, i) ? (double)NAN : trial->x[i];
    }
    if (!space_map_point(from, to, passed, x_out)) {
        return false;
    }
    put_taken(trial, to, x_out);
    return true;
}

void trial_next_point(const struct trial *trial, const struct space *to, double *x_out)
{
    size_t own = trial->revision->spec->space->len;
    for (size_t i = 0; i < to->len; i++) {
        x_out[i] = i < own ? trial->x[i] : (double)NAN;
    }
    if (trial->of != NULL) {
        put_taken(trial->of, to, x_out);
    }
    put_taken(trial, to, x_out);
}

const double *trial_keep_point(struct trial *trial, const struct space *to)
{
    bool as_created = to->len == trial->revision->spec->space->len
                      && trial->taken == NULL && trial->of == NULL;
    if (!to->open || as_created) {
        return trial->x;
    }
    double *x = mem_alloc_array(to->len, sizeof *x);
    trial_next_point(trial, to, x);
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
    vec_push(&taken_of(trial)->points, x);
    return x;
}
