/* SPDX-License-Identifier: Apache-2.0 */
/* try_point.c – moves a point away from the defaults, and gives similar parameters
 * different values. It stays close to the defaults, because far away a program may
 * diverge or run out of memory. */
#include "client/plan/plan.h"

#include <math.h>
#include <stdio.h>

#include "core/spec/guess.h"
#include "core/spec/point.h"
#include "samplers/fresh.h"

/* A value moves by multiples of this share of its range. The odd number avoids round
 * values.
 */
#define SHARE_STEP 0.0873
#define MOVES_MAX  11
/* Under `forbid`, parameters are moved one at a time, and each move may search for
 * long. */
#define SINGLE_MOVES_MAX 32u

json_t *try_value_json(const struct space *space, size_t i, double x)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(JSON_BYTES_MAX);
    json_t *value = NULL;
    value_print_json(space_value(space, i, x), &text);
    return json_parse(strbuf_cstr(&text), text.len, &value, NULL) == ERR_OK
               ? value
               : json_null();
}

/* ---- defaults ---- */

struct default_reader {
    json_t *names; /* normalized → as in the space */
    json_t *defaults;
};

static void on_setting(void *ctx, const struct echo *echo)
{
    struct default_reader *reader = ctx;
    AUTO_STRBUF struct strbuf key = STRBUF_INIT(LINE_BYTES_MAX);
    echo_normalize_name(echo->key, &key);
    const char *name =
        json_string_value(json_object_get(reader->names, strbuf_cstr(&key)));
    if (name != NULL && echo->kind != ECHO_LOOSE) {
        AUTO_FREE char *text = mem_printf("%.*s", STR_ARG(echo->value));
        json_t *value = NULL;
        bool is_json =
            !echo->quoted && json_parse(text, strlen(text), &value, NULL) == ERR_OK;
        json_put(reader->defaults, name, is_json ? value : json_utf8(text));
    }
}

json_t *try_defaults(const struct sweep_spec *spec, const char *directory)
{
    const struct space *space = spec->space;
    AUTO_JSON json_t *names = json_object();
    AUTO_JSON json_t *paths = input_files(spec);
    struct default_reader reader = { .names = names, .defaults = json_object() };
    for (size_t i = 0; i < space->len; i++) {
        const struct param *param = &space->params[i];
        AUTO_STRBUF struct strbuf name = STRBUF_INIT(LINE_BYTES_MAX);
        echo_normalize_name(str_from(param->name), &name);
        json_put_str(names, strbuf_cstr(&name), param->name);
        if (param->has_guess) {
            json_put(reader.defaults, param->name,
                     try_value_json(space, i, param->guess));
        }
    }
    for (size_t i = 0; directory != NULL && i < json_array_size(paths); i++) {
        AUTO_STRBUF struct strbuf text = STRBUF_INIT(YAML_BYTES_MAX);
        if (input_file_read(directory, json_string_value(json_array_get(paths, i)),
                            &text)) {
            echo_scan_text(strbuf_str(&text), on_setting, &reader);
        }
    }
    return reader.defaults;
}

/* ---- the point ---- */

struct mover {
    const struct sweep_spec *spec;
    const json_t *defaults;
    bool avoids_guess;
};

/* Whether an echo of the default could be taken for one of this value. */
static bool looks_like_default(const struct mover *m, size_t i, double x)
{
    const struct space *space = m->spec->space;
    const struct param *param = &space->params[i];
    const json_t *fallback = json_object_get(m->defaults, param->name);
    if (isnan(x) || fallback == NULL) {
        return false;
    }
    AUTO_JSON json_t *value = try_value_json(space, i, x);
    AUTO_FREE char *given = echo_value_text(value);
    AUTO_FREE char *echoed = echo_value_text(fallback);
    enum value_match match = echo_match_value(str_from(echoed), str_from(given));
    return match == VALUE_MATCH_SAME
           || (m->avoids_guess && param->has_guess && x == param->guess)
           || (match == VALUE_MATCH_UNKNOWN && json_is_number(value)
               && json_is_number(fallback));
}

static const char *leaf_of(const char *name)
{
    const char *dot = strrchr(name, '.');
    return dot != NULL ? dot + 1 : name;
}

/* Whether an echo of an earlier parameter could be taken for one of this value. */
static bool
repeats_value(const struct mover *m, const double *x, size_t i, double value)
{
    const struct space *space = m->spec->space;
    const struct param *param = &space->params[i];
    for (size_t k = 0; k < i && !isnan(value); k++) {
        const struct param *other = &space->params[k];
        if (param->kind == PARAM_FLOAT && other->kind == PARAM_FLOAT) {
            if (x[k] == value) {
                return true;
            }
        } else if (!isnan(x[k])
                   && strcmp(leaf_of(param->name), leaf_of(other->name)) == 0) {
            AUTO_JSON json_t *own = try_value_json(space, i, value);
            AUTO_JSON json_t *earlier = try_value_json(space, k, x[k]);
            if (json_equal(own, earlier)) {
                return true;
            }
        }
    }
    return false;
}

/* How badly the value suits parameter i of the point; 0: its echo is unmistakable. One
 * default outweighs all repetitions, which other parents' names can still tell apart.
 */
static size_t ambiguity(const struct mover *m, const double *x, size_t i, double value)
{
    return looks_like_default(m, i, value) ? m->spec->space->len
                                           : repeats_value(m, x, i, value);
}

/* Three digits survive most formats, and do not occur by chance. */
static double round_value(const struct space *space, size_t i, double x)
{
    char text[NUM_TEXT_SIZE];
    double rounded = x;
    if (space->params[i].kind == PARAM_FLOAT
        && snprintf(text, sizeof text, "%.2e", x) > 0) {
        IGNORE_ERR(num_parse_f64(str_from(text), &rounded), "then it keeps its digits");
    }
    return space_snap(space, i, rounded);
}

/* Smaller values come first, because they usually cost less. Returns x[i] if none is
 * better. */
static double move_value(const struct mover *m, const double *x, size_t i)
{
    const struct space *space = m->spec->space;
    double best = x[i];
    size_t least = ambiguity(m, x, i, best);
    for (int k = 0; k < 2 * MOVES_MAX && least > 0; k++) {
        int steps = k / 2 + 1;
        double u = fresh_share(space, i, x[i])
                   + (k % 2 == 0 ? -SHARE_STEP : SHARE_STEP) * steps;
        double moved =
            u >= 0 && u < 1 ? round_value(space, i, fresh_value(space, i, u)) : best;
        size_t found = ambiguity(m, x, i, moved);
        if (found < least) {
            best = moved;
            least = found;
        }
    }
    return best;
}

static size_t total_ambiguity(const struct mover *m, const double *x)
{
    size_t count = 0;
    for (size_t i = 0; i < m->spec->space->len; i++) {
        count += ambiguity(m, x, i, x[i]);
    }
    return count;
}

/* Replaces x by the completion of `given`, if that is allowed and less ambiguous.
 */
static bool improve(const struct mover *m, const double *given, double *x)
{
    const struct space *space = m->spec->space;
    AUTO_FREE double *found = mem_alloc_array(space->len, sizeof *found);
    const struct point_draw draw = { .seed = m->spec->seed };
    if (!point_complete(space, given, draw, found)
        || total_ambiguity(m, found) >= total_ambiguity(m, x)) {
        return false;
    }
    memcpy(x, found, space->len * sizeof *x);
    return true;
}

/* Inactive parameters get values too, since a move may activate them. */
static void move_all(const struct mover *m, double *x)
{
    const struct space *space = m->spec->space;
    AUTO_FREE double *given = mem_alloc_array(space->len, sizeof *given);
    for (size_t i = 0; i < space->len; i++) {
        given[i] =
            isnan(x[i]) && space->params[i].has_guess ? space->params[i].guess : x[i];
        given[i] = move_value(m, given, i);
    }
    improve(m, given, x);
}

/* If the move alone is forbidden, as under `sum`, the other parameters are drawn again.
 */
static void move_one(const struct mover *m, size_t moved, double *x)
{
    size_t len = m->spec->space->len;
    AUTO_FREE double *given = mem_dup(x, len * sizeof *given);
    given[moved] = move_value(m, x, moved);
    if (given[moved] == x[moved] || improve(m, given, x)) {
        return;
    }
    for (size_t i = 0; i < len; i++) {
        given[i] = i == moved ? given[i] : (double)NAN;
    }
    improve(m, given, x);
}

enum err_code try_point(const struct sweep_spec *spec,
                        const json_t *defaults,
                        double *x_out,
                        struct err *err)
{
    const struct mover m = { spec, defaults, .avoids_guess = true };
    AUTO_JSON json_t *samples = json_array();
    if (preview_samples(NULL, spec, samples, err) != ERR_OK
        || point_from_json(spec->space,
                           json_object_get(json_array_get(samples, 0), "params"), x_out,
                           err)
               != ERR_OK) {
        return err->code;
    }
    if (defaults == NULL) {
        return ERR_OK; /* the caller wants the unchanged program's result */
    }
    if (total_ambiguity(&m, x_out) > 0) {
        move_all(&m, x_out);
    }
    size_t moves = 0;
    for (size_t i = 0; i < spec->space->len && moves < SINGLE_MOVES_MAX; i++) {
        if (ambiguity(&m, x_out, i, x_out[i]) > 0) {
            move_one(&m, i, x_out);
            moves++;
        }
    }
    return ERR_OK;
}

bool try_point_move(const struct sweep_spec *spec, const char *name, double *x)
{
    size_t i = (size_t)space_find_all(spec->space, name);
    double before = i < spec->space->len ? x[i] : (double)NAN;
    if (isnan(before)) { /* it is computed, or the trial asked for it */
        return false;
    }
    AUTO_JSON json_t *avoided = json_object();
    json_put(avoided, name, try_value_json(spec->space, i, before));
    move_one(&(struct mover){ spec, avoided, .avoids_guess = false }, i, x);
    return islessgreater(x[i], before);
}
