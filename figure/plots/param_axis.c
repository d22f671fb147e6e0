/* SPDX-License-Identifier: Apache-2.0 */
/* param_axis.c – builds parameter axes from the keys `params`, `about` and `x` of
 * the `columns` query. */
#include "figure/plots/plots.h"

#include <math.h>

#include "base/json_reader.h"
#include "base/minmax.h"
#include "base/printable.h"

#define LABEL_BYTES_MAX 65536

static const char *clean(struct figure *figure, const char *text)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(LABEL_BYTES_MAX);
    printable_add(str_from(text), "", &out);
    return figure_text(figure, "%s", strbuf_cstr(&out));
}

void param_axis_read_items(struct figure *figure, struct param_axis *axis)
{
    size_t len = json_array_size(axis->items);
    const char **labels = figure_items(figure, len);
    for (size_t i = 0; i < len; i++) {
        const json_t *item = json_array_get(axis->items, i);
        AUTO_FREE char *text = json_is_string(item)
                                   ? mem_strdup(json_string_value(item))
                                   : json_dump_line(item);
        labels[i] = clean(figure, text);
    }
    axis->scale = scale_items(labels, len);
}

static void read_numbers(struct param_axis *axis, const json_t *about)
{
    double low = json_num(about, "low");
    double high = json_num(about, "high");
    for (size_t i = 0; i < json_array_size(axis->x); i++) {
        double x = number_at(axis->x, i);
        low = MIN_OF(x, low);
        high = MAX_OF(x, high);
    }
    axis->scale = scale_numbers(low, high, json_flag(about, "log"));
    axis->scale.integer = strcmp(json_text(about, "kind"), "int") == 0;
}

struct param_axis
param_axis(struct figure *figure, const struct plot_trials *trials, size_t param)
{
    const json_t *about = json_array_get(json_object_get(trials->json, "about"), param);
    const json_t *names = json_object_get(trials->json, "params");
    struct param_axis axis = {
        .name = clean(figure, json_string_value(json_array_get(names, param))),
        .x = json_array_get(json_object_get(trials->json, "x"), param),
        .items = json_object_get(about, "items"),
    };
    if (axis.items != NULL) {
        param_axis_read_items(figure, &axis);
    } else {
        read_numbers(&axis, about);
    }
    for (size_t i = 0; i < trials->len; i++) {
        axis.active += isnan(param_axis_at(&axis, i)) ? 0 : 1;
    }
    return axis;
}

double param_axis_position(const struct param_axis *axis, const json_t *value)
{
    for (size_t i = 0; i < json_array_size(axis->items); i++) {
        if (json_equal(value, json_array_get(axis->items, i)) == 1) {
            return (double)i;
        }
    }
    return axis->items == NULL && json_is_number(value) ? json_number_value(value)
                                                        : (double)NAN;
}

double param_axis_at(const struct param_axis *axis, size_t trial)
{
    return param_axis_position(axis, json_array_get(axis->x, trial));
}

enum err_code param_find(const struct plot_trials *trials,
                         const char *name,
                         size_t *out,
                         struct err *err)
{
    const json_t *params = json_object_get(trials->json, "params");
    size_t len = json_array_size(params);
    AUTO_FREE const char **names = mem_alloc_array(len + 1, sizeof *names);
    for (size_t i = 0; i < len; i++) {
        names[i] = json_string_value(json_array_get(params, i));
        if (strcmp(names[i], name) == 0) {
            *out = i;
            return ERR_OK;
        }
    }
    const char *nearest = str_nearest(str_from(name), names, len);
    return err_set(
        err, ERR_USAGE, "'%s' is neither a sweep nor a parameter of '%s'%s%s%s", name,
        json_text(trials->json, "sweep"), nearest != NULL ? ", did you mean '" : "",
        nearest != NULL ? nearest : "", nearest != NULL ? "'?" : "");
}

size_t params_important(const struct plot_trials *trials, size_t *out)
{
    const json_t *names = json_object_get(trials->json, "important");
    size_t len = 0;
    for (size_t i = 0; i < json_array_size(names) && len < trials->important; i++) {
        const char *name = json_string_value(json_array_get(names, i));
        len += param_find(trials, name, &out[len], NULL) == ERR_OK ? 1 : 0;
    }
    return len;
}
