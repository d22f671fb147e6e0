/* SPDX-License-Identifier: Apache-2.0 */
/* hydra_objective.c – finds the objectives of a Hydra sweep. A sweeper optimises the
 * return value of the main function, which a single run does not print. A printed
 * metric is better if it is known to be that value, because its curve allows early
 * stopping. Otherwise one of Hydra's callbacks is made to log the return value. */
#include "client/convert/internal.h"

#include <strings.h>

#include "base/ascii.h"
#include "base/base.h"
#include "core/metric_name.h"

#define RETURN_CALLBACK                                                                \
    "++hydra.callbacks.winnow._target_=hydra.experimental.callbacks."                  \
    "LogJobReturnCallback"

/* A setting that is one scalar or a list of them. */
static size_t count_items(const json_t *setting)
{
    return json_is_array(setting) ? json_array_size(setting) : setting != nullptr;
}

static const char *item_text(const json_t *setting, size_t i)
{
    return json_string_value(json_is_array(setting) ? json_array_get(setting, i)
                                                    : setting);
}

/* One objective for each direction, named by `optimized_metric` if the config has it.
 */
static void read_directions(struct hydra *h)
{
    const json_t *directions = json_object_get(h->settings, "hydra.sweeper.direction");
    const json_t *names = json_object_get(h->settings, "optimized_metric");
    size_t len = directions != NULL ? count_items(directions) : 1;
    if (len == 0 || len > CONVERT_OBJECTIVES_MAX) {
        conversion_refuse(h->c, "direction", "it must have 1 to %d items",
                          CONVERT_OBJECTIVES_MAX);
        return;
    }
    for (size_t i = 0; i < len; i++) {
        const char *direction = text_or(item_text(directions, i), "minimize");
        const char *name = count_items(names) == len ? item_text(names, i) : NULL;
        name = name != nullptr ? draft_keep(&h->c->draft, "%s", name) : nullptr;
        bool max = strcasecmp(direction, "maximize") == 0;
        if (!max && strcasecmp(direction, "minimize") != 0) {
            conversion_refuse(h->c, "direction",
                              "it must be minimize or maximize, not '%.40s'",
                              direction);
        }
        bool known = directions != NULL || h->sweeper == SWEEPER_OPTUNA;
        conversion_add_objective(
            h->c, name != NULL && strstr(name, "${") == NULL ? name : NULL,
            !known ? NULL
            : max  ? "max"
                   : "min");
    }
}

/* Whether the expression is just that metric: `val_loss`, `float(val_loss)`,
 * `val_loss.item()` or `metrics["val_loss"]`. */
static bool returns_metric(struct str returned, struct str metric)
{
    if (str_starts(returned, STR_LIT("float(")) && str_ends(returned, STR_LIT(")"))) {
        returned = str_sub(returned, 6, returned.len - 7);
    }
    if (str_ends(returned, STR_LIT(".item()"))) {
        returned.len -= 7;
    }
    size_t open = str_chr(returned, '[');
    if (open + 4 < returned.len && ascii_is_word(returned.ptr[0])
        && str_chr(returned, ' ') > open
        && str_chr(returned, ']') == returned.len - 1) {
        returned = str_sub(returned, open + 2, returned.len - open - 4);
    }
    return metric.len > 0 && str_eq(returned, metric);
}

/* The printed metric that the function returns, or NULL. */
static const char *find_returned_metric(struct hydra *h,
                                        const struct inferred_objective *found)
{
    struct str rest =
        str_from(draft_keep(&h->c->draft, "%s,%s", found->metric, found->others));
    struct str name = {};
    while (str_split_next(&rest, ',', &name)) {
        if (returns_metric(str_from(h->app.returned), str_trim(name))) {
            return draft_keep(&h->c->draft, "%.*s", STR_ARG(str_trim(name)));
        }
    }
    return NULL;
}

enum printing {
    PRINTED_ELSEWHERE, /* not by the main function */
    PRINTED_BEFORE,    /* the variable changes afterwards */
    PRINTED_ROUNDED,
    PRINTED_EXACTLY
};

/* Whether a statement assigns to the name, or to an item of that name. */
static bool assigns(struct str code, struct str name)
{
    AUTO_COMPILED struct pattern *targets = find_compile(
        "(?m)(?:^|;)[ \\t]*(?<targets>[\\w.,'\"/\\[\\] ]+)(?::[\\w .]+|[-+*])?=(?!=)");
    struct pattern_match match = { .end = 0 };
    while (find_next(targets, code, &match)) {
        if (find_word(match.groups[0], name, 0) < match.groups[0].len) {
            return true;
        }
    }
    return false;
}

/* Judges the last call in the main function that prints or logs the metric. */
static enum printing judge_printing(struct str body, struct str name)
{
    AUTO_COMPILED struct pattern *calls =
        find_compile("\\b(?:print|info|warning|log\\w*|(?:tqdm|stdout)\\.write)\\(");
    struct pattern_match match = { .end = 0 };
    struct str last = {};
    size_t end = 0;
    while (find_next(calls, body, &match)) {
        size_t close = find_closing(body, match.end - 1);
        struct str call = str_sub(body, match.end, close - match.end);
        if (find_word(call, name, 0) < call.len) {
            last = str_sub(call, find_word(call, name, 0), call.len);
            end = close;
        }
        match.end = close;
    }
    if (last.len == 0) {
        return PRINTED_ELSEWHERE;
    }
    if (assigns(str_sub(body, end, body.len), name)) {
        return PRINTED_BEFORE;
    }
    return finds("^[^{%]*(?:\\{[^}]*:[^}]*|%\\d*)\\.\\d|round\\(", last)
               ? PRINTED_ROUNDED
               : PRINTED_EXACTLY;
}

/* False if the printed metric is known to differ from the return value. */
static bool use_printed_metric(struct hydra *h, const char *metric)
{
    enum printing printing = judge_printing(h->app.body, str_from(metric));
    if (printing == PRINTED_BEFORE) {
        return false;
    }
    h->c->objectives.ptr[0].metric = metric;
    if (printing == PRINTED_EXACTLY) {
        vec_push(&h->c->draft.objective_notes,
                 "The program prints this metric and returns it.");
    } else {
        conversion_warn(h->c, "objective",
                        DRAFT_CHECK "the program returns '%s', but %s", metric,
                        printing == PRINTED_ROUNDED
                            ? "prints it rounded; print all digits if trials may tie"
                            : "winnow reads the last printed value; if the best one is "
                              "returned, add `read: best`");
    }
    return true;
}

/* The callback logs `0.5`, or for several objectives `(0.5, np.float64(2.0))`. */
static void use_return_value(struct hydra *h)
{
    struct conversion *c = h->c;
    struct strbuf AUTO_STRBUF pattern = STRBUF_INIT(YAML_BYTES_MAX);
    size_t len = c->objectives.len;
    strbuf_adds(&pattern,
                len > 1 ? "with return value: [\\[(]" : "with return value: ");
    for (size_t i = 0; i < len; i++) {
        const char *name =
            len > 1 ? draft_keep(&c->draft, "return_value_%zu", i + 1) : "return_value";
        c->objectives.ptr[i].metric = name;
        strbuf_addf(&pattern, "%s%s(?<%s>-?inf|nan|[-+.\\de]+)", i > 0 ? ".*?, " : "",
                    len > 1 ? "(?:[\\w.]+\\()?" : "", name);
    }
    /* The invented name says nothing about the goal. */
    if (c->objectives.ptr[0].goal == NULL && c->request->goals_len == 0) {
        bool known = false;
        bool max = metric_is_max(str_from(h->app.returned), &known);
        c->objectives.ptr[0].goal = known && max ? "max" : "min";
        conversion_warn(c, "objective",
                        DRAFT_CHECK "the goal is assumed to be %s; set it with --goal",
                        c->objectives.ptr[0].goal);
    }
    conversion_add_word(c, RETURN_CALLBACK);
    draft_add_key(
        &c->draft, "metrics",
        draft_keep(&c->draft, "[{pattern: '%s'}, output]", strbuf_cstr(&pattern)), "");
    conversion_warn(
        c, "objective",
        "the main function's return value, which a callback of Hydra 1.2 or "
        "later logs. For early stopping, name a printed metric with --metric");
}

void hydra_add_objectives(struct hydra *h)
{
    struct conversion *c = h->c;
    read_directions(h);
    if (c->refused || !conversion_lacks_metric(c)) {
        return;
    }
    struct inferred_objective found = h->app.objective;
    struct converted_objective *first = &c->objectives.ptr[0];
    bool optimised = first->goal != NULL;
    const char *returned = find_returned_metric(h, &found);
    /* A sweeper's direction says nothing about a metric that the function does not
     * return. */
    bool may_guess = found.metric[0] != '\0'
                     && (!optimised
                         || (h->app.returned == NULL
                             && strcmp(first->goal, found.max ? "max" : "min") == 0));
    if (c->objectives.len == 1 && returned != NULL) {
        if (!use_printed_metric(h, returned)) {
            use_return_value(h);
        }
    } else if (c->objectives.len == 1 && may_guess) {
        first->metric = draft_keep(&c->draft, "%s", found.metric);
        conversion_warn(
            c, "objective",
            DRAFT_CHECK "'%s' is a guess from the program's source%s%s; choose "
                        "another metric with --metric",
            found.metric, found.others[0] != '\0' ? ", which also has " : "",
            found.others);
    } else if (optimised || h->app.returned != NULL) {
        use_return_value(h);
    }
}
