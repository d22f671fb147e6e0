/* SPDX-License-Identifier: Apache-2.0 */
/* identical.c – compares the results of trials with different parameters.
 *
 * Equal results are normal for a coarse metric, such as an accuracy at chance level. So
 * a warning needs more trials unless the value has many digits, and still more if
 * another metric shows that the trials differ. */
#include "analysis/checks/checks.h"

#include <math.h>

#include "base/json_reader.h"
#include "core/metric_name.h"

/* Trials with different parameters and one result that a warning needs. */
#define TRIALS_PRECISE       3u
#define TRIALS_COARSE        8u
#define TRIALS_COARSE_FINAL  4u
#define TRIALS_OTHERS_DIFFER 12u
/* Trials that repeat an earlier result although they differ in the suspected
 * parameters. */
#define REPETITIONS_MIN 3u

#define PRECISE_DIGITS 5u
/* An accuracy on a small test set is a fraction with such a denominator. */
#define DENOMINATOR_MAX 1000
#define FRACTION_ERROR  6e-8
#define NAMES_BYTES_MAX ((size_t)1024)
/* Parameters that are tested alone; each test compares all pairs of trials. */
#define SUSPECTS_MAX 16u

#define REMEDY "if you use a sweep file, check with `winnow plan FILE --try`"

static bool has_state(const json_t *trial, const char *state)
{
    return strcmp(json_text(trial, "state"), state) == 0;
}

static bool has_result(const json_t *trial)
{
    return has_state(trial, "finished")
           && json_is_number(json_object_get(trial, "value"));
}

static bool same_value(const json_t *a, const json_t *b)
{
    return json_num(a, "value") == json_num(b, "value");
}

bool identical_is_possible(const json_t *trials)
{
    for (size_t j = 1; j < json_array_size(trials); j++) {
        const json_t *b = json_array_get(trials, j);
        for (size_t i = 0; i < j && has_result(b); i++) {
            const json_t *a = json_array_get(trials, i);
            if (same_value(a, b) && has_result(a)) {
                return true;
            }
        }
    }
    return false;
}

static bool is_precise(double value)
{
    char text[NUM_TEXT_SIZE];
    for (int denominator = 1; denominator <= DENOMINATOR_MAX; denominator++) {
        double numerator = value * denominator;
        if (fabs(numerator - round(numerator)) <= FRACTION_ERROR * fabs(numerator)) {
            return false;
        }
    }
    return echo_digits(str_from_n(text, num_format_f64(value, text))) >= PRECISE_DIGITS;
}

/* A metric that differs between the trials; NULL: none. Times and metrics of unknown
 * meaning do not count, unless they are objectives or constraints. */
static const char *find_other_result(const json_t *a, const json_t *b)
{
    const char *key = NULL;
    json_t *value = NULL;
    json_object_foreach(json_object_get(a, "metrics"), key, value)
    {
        const json_t *other = json_object_get(json_object_get(b, "metrics"), key);
        if (other == NULL || json_equal(value, other)
            || json_object_get(json_object_get(a, "params"), key) != NULL) {
            continue;
        }
        enum metric_role role = metric_role_of(str_from(key));
        bool is_result = json_object_get(json_object_get(a, "values"), key) != NULL;
        if (role != METRIC_ROLE_AUXILIARY
            && (role != METRIC_ROLE_UNKNOWN || is_result)) {
            return key;
        }
    }
    return NULL;
}

/* ---- all trials ---- */

static bool is_new_point(const json_t *trials, size_t index)
{
    const json_t *params = json_object_get(json_array_get(trials, index), "params");
    for (size_t i = 0; i < index; i++) {
        if (json_equal(json_object_get(json_array_get(trials, i), "params"), params)) {
            return false;
        }
    }
    return true;
}

/* A trial that was stopped early with another value, or that diverged, shows that the
 * parameters matter. */
static bool differs_without_result(const json_t *trial, const json_t *first)
{
    const json_t *value = json_object_get(trial, "value");
    return value != NULL
           && (!json_is_number(value)
               || (has_state(trial, "pruned") && !same_value(trial, first)));
}

static char *
warn_of_all(const json_t *trials, const json_t *results, const char *metric, bool final)
{
    const json_t *first = json_array_get(results, 0);
    const char *other = NULL;
    bool some_differ = false;
    size_t points = 0;
    for (size_t i = 0; i < json_array_size(results); i++) {
        const json_t *trial = json_array_get(results, i);
        if (!same_value(trial, first)) {
            return NULL;
        }
        other = other != NULL ? other : find_other_result(first, trial);
        points += is_new_point(results, i);
    }
    for (size_t i = 0; i < json_array_size(trials); i++) {
        some_differ =
            some_differ || differs_without_result(json_array_get(trials, i), first);
    }
    double value = json_num(first, "value");
    if (other != NULL) {
        return points < TRIALS_OTHERS_DIFFER || some_differ
                   ? NULL
                   : mem_printf(
                       "%zu trials with different parameters gave the identical "
                       "%s, %g, although their '%s' differs: the objective may "
                       "be too coarse, or read from the wrong line; " REMEDY,
                       points, metric, value, other);
    }
    bool precise = is_precise(value);
    size_t needed = precise ? TRIALS_PRECISE
                    : final ? TRIALS_COARSE_FINAL
                            : TRIALS_COARSE;
    return points < needed || (some_differ && !precise)
               ? NULL
               : mem_printf(
                   "%zu trials with different parameters gave the identical %s, "
                   "%g: the program may not receive the parameters; " REMEDY,
                   points, metric, value);
}

/* ---- single parameters ---- */

/* Adds the parameters in which the trials differ to `names`, as keys. */
static void add_differences(const json_t *a, const json_t *b, json_t *names)
{
    json_t *params[] = { json_object_get(a, "params"), json_object_get(b, "params") };
    for (size_t i = 0; i < ARRAY_LEN(params); i++) {
        const char *key = NULL;
        json_t *value = NULL;
        json_object_foreach(params[i], key, value)
        {
            if (!json_equal(value, json_object_get(params[1 - i], key))) {
                json_put_bool(names, key, true);
            }
        }
    }
}

static bool differ_only_in(const json_t *a, const json_t *b, const json_t *names)
{
    json_t *params[] = { json_object_get(a, "params"), json_object_get(b, "params") };
    for (size_t i = 0; i < ARRAY_LEN(params); i++) {
        const char *key = NULL;
        json_t *value = NULL;
        json_object_foreach(params[i], key, value)
        {
            if (json_object_get(names, key) == NULL
                && !json_equal(value, json_object_get(params[1 - i], key))) {
                return false;
            }
        }
    }
    return !json_equal(params[0], params[1]);
}

static bool same_result(const json_t *a, const json_t *b)
{
    return same_value(a, b) && find_other_result(a, b) == NULL;
}

/* Whether changing only these parameters repeatedly kept a result, and never changed
 * one. */
static bool have_no_effect(const json_t *results, const json_t *names)
{
    size_t repetitions = 0;
    for (size_t j = 1; j < json_array_size(results); j++) {
        const json_t *b = json_array_get(results, j);
        bool repeats = false;
        for (size_t i = 0; i < j; i++) {
            const json_t *a = json_array_get(results, i);
            if (!differ_only_in(a, b, names)) {
                continue;
            }
            if (!same_result(a, b)) {
                return false;
            }
            repeats = true;
        }
        repetitions += repeats && is_precise(json_num(b, "value"));
    }
    return repetitions >= REPETITIONS_MIN;
}

/* The parameters in which trials with the same precise result differ, as keys. */
static json_t *find_suspects(const json_t *results)
{
    json_t *names = json_object();
    for (size_t j = 1; j < json_array_size(results); j++) {
        const json_t *b = json_array_get(results, j);
        size_t i = 0;
        while (i < j && !same_result(json_array_get(results, i), b)) {
            i++;
        }
        if (i < j && is_precise(json_num(b, "value"))) {
            add_differences(json_array_get(results, i), b, names);
        }
    }
    return names;
}

static char *warn_of_some(const json_t *results, const char *metric)
{
    AUTO_JSON json_t *suspects = find_suspects(results);
    AUTO_STRBUF struct strbuf names = STRBUF_INIT(NAMES_BYTES_MAX);
    bool together = json_object_size(suspects) > 0 && have_no_effect(results, suspects);
    size_t tested = 0;
    const char *key = NULL;
    json_t *value = NULL;
    json_object_foreach(suspects, key, value)
    {
        AUTO_JSON json_t *one = json_object_with(key, "");
        if (tested++ < SUSPECTS_MAX && (together || have_no_effect(results, one))) {
            strbuf_addf(&names, "%s'%s'", names.len > 0 ? " or " : "", key);
        }
    }
    return names.len == 0
               ? NULL
               : mem_printf("trials that differ only in %s gave the identical %s: the "
                            "program may not receive or use that parameter; " REMEDY,
                            strbuf_cstr(&names), metric);
}

char *identical_warning(const json_t *trials, const char *metric, bool final)
{
    AUTO_JSON json_t *results = json_array();
    for (size_t i = 0; i < json_array_size(trials); i++) {
        if (has_result(json_array_get(trials, i))) {
            json_push(results, json_incref(json_array_get(trials, i)));
        }
    }
    char *warning = warn_of_all(trials, results, metric, final);
    return warning != NULL ? warning : warn_of_some(results, metric);
}
