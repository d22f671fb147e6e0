/* SPDX-License-Identifier: Apache-2.0 */
/* suggestions.c – see stored.h.
 * Knows the JSON of store_query and the sections of a sweep file. Does not know shells.
 */
#include "cli/complete/suggestions.h"

#include <string.h>

#include "base/json.h"
#include "base/json_reader.h"
#include "base/mem.h"
#include "base/yaml.h"
#include "cli/io/output.h"
#include "cli/io/where_options.h"

/* More than anybody reads. */
#define TRIALS_SHOWN 500
/* Of a sweep so many trials are asked which metrics they have. */
#define TRIALS_ASKED 100

/* Keys that people change while a sweep runs; `space.NAME` comes from its file. */
static const char *const settings[] = {
    "budget.trials=",         "budget.time=",          "budget.target=",
    "budget.patience=",       "budget.gain=",          "budget.failures.max=",
    "budget.failures.first=", "run.parallel=",         "run.weight=",
    "run.priority=",          "run.time_limit=",       "run.grace=",
    "run.retry.failed=",      "run.retry.oom=",        "run.retry.timeout=",
    "run.resources.cpus=",    "run.resources.memory=", "run.resources.gpus=",
    "run.checkpoint=",
};

static bool is_plain(const char *name)
{
    for (; *name != '\0'; name++) {
        if ((unsigned char)*name <= ' '
            || strchr("'\"\\`$&|;<>()*?#!\x7f", *name) != NULL) {
            return false;
        }
    }
    return true;
}

void proposals_add(struct proposals *to, const char *name, const char *about)
{
    if (name == NULL || name[0] == '\0' || !is_plain(name)
        || !str_starts(str_from(name), to->typed)) {
        return;
    }
    strbuf_add_str(&to->out, to->lead);
    output_clean(name, &to->out);
    if (about != NULL && about[0] != '\0') {
        strbuf_addc(&to->out, '\t');
        output_clean(about, &to->out);
    }
    strbuf_addc(&to->out, '\n');
}

/* The answer, or NULL. */
static json_t *
ask(struct look *look, const char *verb, const char *arg, const char *value)
{
    json_t *answer = NULL;
    struct err err = { 0 };
    enum err_code code = arg != NULL ? look_ask(look, verb, arg, value, &answer, &err)
                                     : look_query(look, verb, NULL, &answer, &err);
    return code == ERR_OK ? answer : NULL;
}

static void sweeps(struct look *look, struct proposals *to)
{
    AUTO_JSON json_t *answer = ask(look, "ls", NULL, NULL);
    AUTO_JSON json_t *seen = json_object();
    size_t i = 0;
    json_t *sweep = NULL;
    proposals_add(to, "last", "the newest sweep");
    json_array_foreach(answer, i, sweep)
    {
        const char *name = json_text(sweep, "name");
        if (name != NULL && json_object_get(seen, name) == NULL) {
            proposals_add(to, name, json_text(sweep, "state"));
            json_put_bool(seen, name, true);
        }
    }
}

/* `lead` stands before the number. */
static void
trials(struct look *look, const char *sweep, const char *lead, struct proposals *to)
{
    AUTO_JSON json_t *args = json_object();
    AUTO_JSON json_t *answer = NULL;
    struct err err = { 0 };
    size_t i = 0;
    json_t *trial = NULL;
    json_put_str(args, "sweep", sweep);
    json_put_i64(args, "max_results", TRIALS_SHOWN);
    if (look_query(look, "search_trials", args, &answer, &err) != ERR_OK) {
        return;
    }
    json_array_foreach(json_object_get(answer, "trials"), i, trial)
    {
        AUTO_FREE char *name = mem_printf(
            "%s%lld", lead, json_integer_value(json_object_get(trial, "number")));
        struct strbuf about = STRBUF_INIT(256);
        strbuf_adds(&about, json_text(trial, "state"));
        if (json_is_number(json_object_get(trial, "value"))) {
            strbuf_addf(&about, " %.6g",
                        json_number_value(json_object_get(trial, "value")));
        }
        proposals_add(to, name, strbuf_cstr(&about));
        strbuf_fini(&about);
    }
}

static void runs(struct look *look, struct proposals *to)
{
    size_t slash = str_chr(to->typed, '/');
    if (slash == to->typed.len) {
        sweeps(look, to);
        return;
    }
    AUTO_FREE char *sweep = mem_strndup(to->typed.ptr, slash);
    AUTO_FREE char *lead = mem_strndup(to->typed.ptr, slash + 1);
    trials(look, sweep, lead, to);
}

/* The choices of a parameter, as `opt=adam`. */
static void
choices(const char *name, const struct yaml_node *param, struct proposals *to)
{
    const struct yaml_node *list =
        param->kind == YAML_MAP ? yaml_get(param, "choice") : param;
    for (size_t i = 0; list != NULL && list->kind == YAML_SEQ && i < list->len; i++) {
        if (list->items[i]->kind == YAML_SCALAR) {
            AUTO_FREE char *word = mem_printf("%s=%s", name, list->items[i]->text);
            proposals_add(to, word, NULL);
        }
    }
}

/* The section `space` of a sweep's file, within *root; NULL: there is none. */
static const struct yaml_node *
space_of(struct look *look, const char *of, struct yaml_node **root)
{
    AUTO_JSON json_t *sweep = ask(look, "show", "ref", of);
    const char *text = json_text(sweep, "text");
    if (text == NULL || yaml_parse(text, strlen(text), "", root, NULL) != ERR_OK) {
        return NULL;
    }
    const struct yaml_node *space = yaml_get(*root, "space");
    return space != NULL && space->kind == YAML_MAP ? space : NULL;
}

/* The parameters of a sweep: `prefix` before each name. */
static void
params(struct look *look, const char *of, const char *prefix, struct proposals *to)
{
    AUTO_YAML struct yaml_node *root = NULL;
    const struct yaml_node *space = space_of(look, of, &root);
    for (size_t i = 0; space != NULL && i < space->len; i++) {
        AUTO_FREE char *name = mem_printf("%s%s", prefix, space->keys[i]->text);
        AUTO_FREE char *word = mem_printf("%s=", name);
        if (str_chr(to->typed, '=') < to->typed.len) {
            choices(name, space->items[i], to);
        } else {
            proposals_add(to, word, NULL);
        }
    }
}

/* Their names alone. Where a sweep may be left out, `of` may be a parameter: then they
 * are those of the newest. */
static void names(struct look *look, const char *of, struct proposals *to)
{
    AUTO_YAML struct yaml_node *root = NULL;
    AUTO_YAML struct yaml_node *newest = NULL;
    const struct yaml_node *space = space_of(look, of, &root);
    if (space == NULL) {
        space = space_of(look, "last", &newest);
    }
    for (size_t i = 0; space != NULL && i < space->len; i++) {
        proposals_add(to, space->keys[i]->text, "a parameter");
    }
}

/* Of a run, or of the trials of a sweep. */
static void metrics(struct look *look, const char *of, struct proposals *to)
{
    AUTO_JSON json_t *args = json_object();
    AUTO_JSON json_t *names = NULL;
    struct err err = { 0 };
    json_put_str(args, "of", of);
    json_put_i64(args, "some", TRIALS_ASKED);
    if (look_query(look, "names", args, &names, &err) != ERR_OK) {
        return;
    }
    const json_t *found = json_object_get(names, "metrics");
    for (size_t i = 0; i < json_array_size(found); i++) {
        proposals_add(to, json_string_value(json_array_get(found, i)), NULL);
    }
}

static void models(struct look *look, struct proposals *to)
{
    AUTO_JSON json_t *request = json_object();
    AUTO_JSON json_t *answer = NULL;
    struct err err = { 0 };
    size_t i = 0;
    json_t *model = NULL;
    if (look_track(look, EP_MODEL_SEARCH, request, &answer, &err) != ERR_OK) {
        return;
    }
    json_array_foreach(json_object_get(answer, "registered_models"), i, model)
    {
        proposals_add(to, json_text(model, "name"), NULL);
    }
}

void stored_propose(const struct place *place, struct proposals *to)
{
    struct opts opts = { .values = { [OPT_HOME] = place->home,
                                     [OPT_CONNECT] = place->connect,
                                     [OPT_KEY] = place->key } };
    const char *of = place->of != NULL ? place->of : "last";
    AUTO_LOOK struct look *look = NULL;
    struct where where;
    struct err err = { 0 };
    where_resolve(&opts, &where);
    if (look_open(&where, &look, &err) != ERR_OK) {
        return;
    }
    if (place->kind == PLACE_SWEEP) {
        sweeps(look, to);
    } else if (place->kind == PLACE_RUN) {
        runs(look, to);
    } else if (place->kind == PLACE_TRIAL) {
        trials(look, of, "", to);
    } else if (place->kind == PLACE_PARAM) {
        params(look, of, "", to);
    } else if (place->kind == PLACE_NAME) {
        names(look, of, to);
    } else if (place->kind == PLACE_DRAWN) {
        sweeps(look, to);
        names(look, "last", to);
    } else if (place->kind == PLACE_METRIC) {
        metrics(look, of, to);
    } else if (place->kind == PLACE_MODEL) {
        models(look, to);
    } else if (place->kind == PLACE_SETTING) {
        for (size_t i = 0; i < ARRAY_LEN(settings); i++) {
            proposals_add(to, settings[i], NULL);
        }
        params(look, of, "space.", to);
    }
}
