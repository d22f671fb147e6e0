/* SPDX-License-Identifier: Apache-2.0 */
/* suggestions.c – completes the names of sweeps, trials, parameters, metrics and models
 * from a home. */
#include "cli/complete/internal.h"

#include "base/json.h"
#include "base/json_reader.h"
#include "base/yaml.h"
#include "cli/io/listing.h"
#include "cli/io/output.h"
#include "core/spec/spec_keys.h"

/* Maximum number of trials suggested. */
#define TRIALS_SHOWN 500
/* Metric names are collected from this many trials of a sweep. */
#define TRIALS_SAMPLED 100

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

void suggestions_add(struct suggestions *to, const char *name, const char *about)
{
    if (name == NULL || name[0] == '\0' || !is_plain(name)
        || !str_starts(str_from(name), to->typed)) {
        return;
    }
    strbuf_add_str(&to->out, to->word_prefix);
    output_clean(name, &to->out);
    if (about != NULL && about[0] != '\0') {
        strbuf_addc(&to->out, '\t');
        output_clean(about, &to->out);
    }
    strbuf_addc(&to->out, '\n');
}

/* `arg` is NULL for a query without arguments. */
static json_t *
query_or_null(struct look *look, const char *verb, const char *arg, const char *value)
{
    json_t *response = NULL;
    struct err err = {};
    enum err_code code = arg != NULL ? look_ask(look, verb, arg, value, &response, &err)
                                     : look_query(look, verb, NULL, &response, &err);
    return code == ERR_OK ? response : NULL;
}

static void sweeps(struct look *look, struct suggestions *to)
{
    AUTO_JSON json_t *response = query_or_null(look, "ls", NULL, NULL);
    AUTO_JSON json_t *seen = json_object();
    size_t i = 0;
    json_t *sweep = NULL;
    internal_rows_hide(response, NULL);
    suggestions_add(to, "last", "the newest sweep");
    json_array_foreach(response, i, sweep)
    {
        const char *name = json_text(sweep, "name");
        if (name != NULL && json_object_get(seen, name) == NULL) {
            suggestions_add(to, name, json_text(sweep, "state"));
            json_put_bool(seen, name, true);
        }
    }
}

/* Suggests trial numbers, each after the prefix. */
static void trials(struct look *look,
                   const char *sweep,
                   const char *word_prefix,
                   struct suggestions *to)
{
    AUTO_JSON json_t *args = json_object();
    AUTO_JSON json_t *response = NULL;
    struct err err = {};
    size_t i = 0;
    json_t *trial = NULL;
    json_put_str(args, "sweep", sweep);
    json_put_i64(args, "max_results", TRIALS_SHOWN);
    if (look_query(look, "search_trials", args, &response, &err) != ERR_OK) {
        return;
    }
    json_array_foreach(json_object_get(response, "trials"), i, trial)
    {
        AUTO_FREE char *name =
            mem_printf("%s%lld", word_prefix, json_int(trial, "number"));
        struct strbuf about = STRBUF_INIT(256);
        strbuf_adds(&about, json_text(trial, "state"));
        if (json_is_number(json_object_get(trial, "value"))) {
            strbuf_addf(&about, " %.6g", json_num(trial, "value"));
        }
        suggestions_add(to, name, strbuf_cstr(&about));
        strbuf_fini(&about);
    }
}

static void runs(struct look *look, struct suggestions *to)
{
    size_t slash = str_chr(to->typed, '/');
    if (slash == to->typed.len) {
        sweeps(look, to);
        return;
    }
    AUTO_FREE char *sweep = mem_strndup(to->typed.ptr, slash);
    AUTO_FREE char *word_prefix = mem_strndup(to->typed.ptr, slash + 1);
    trials(look, sweep, word_prefix, to);
}

/* The choices of a parameter, as `opt=adam`. */
static void
choices(const char *name, const struct yaml_node *param, struct suggestions *to)
{
    const struct yaml_node *list =
        param->kind == YAML_MAP ? yaml_get(param, "choice") : param;
    for (size_t i = 0; list != NULL && list->kind == YAML_SEQ && i < list->len; i++) {
        if (list->items[i]->kind == YAML_SCALAR) {
            AUTO_FREE char *word = mem_printf("%s=%s", name, list->items[i]->text);
            suggestions_add(to, word, NULL);
        }
    }
}

/* The section `space` of a sweep's file, within *root; NULL: there is none. */
static const struct yaml_node *
space_of(struct look *look, const char *of, struct yaml_node **root)
{
    AUTO_JSON json_t *sweep = query_or_null(look, "show", "ref", of);
    const char *text = json_text(sweep, "text");
    if (text == NULL || yaml_parse(text, strlen(text), "", root, NULL) != ERR_OK) {
        return NULL;
    }
    const struct yaml_node *space = yaml_get(*root, "space");
    return space != NULL && space->kind == YAML_MAP ? space : NULL;
}

/* The parameters of a sweep: `prefix` before each name. */
static void
params(struct look *look, const char *of, const char *prefix, struct suggestions *to)
{
    AUTO_YAML struct yaml_node *root = NULL;
    const struct yaml_node *space = space_of(look, of, &root);
    for (size_t i = 0; space != NULL && i < space->len; i++) {
        AUTO_FREE char *name = mem_printf("%s%s", prefix, space->keys[i]->text);
        AUTO_FREE char *word = mem_printf("%s=", name);
        if (str_chr(to->typed, '=') < to->typed.len) {
            choices(name, space->items[i], to);
        } else {
            suggestions_add(to, word, NULL);
        }
    }
}

/* Suggests parameter names. If the sweep was omitted, `of` is a parameter, and the
 * newest sweep is used. */
static void names(struct look *look, const char *of, struct suggestions *to)
{
    AUTO_YAML struct yaml_node *root = NULL;
    AUTO_YAML struct yaml_node *newest = NULL;
    const struct yaml_node *space = space_of(look, of, &root);
    if (space == NULL) {
        space = space_of(look, "last", &newest);
    }
    for (size_t i = 0; space != NULL && i < space->len; i++) {
        suggestions_add(to, space->keys[i]->text, "a parameter");
    }
}

/* Of a run, or of the trials of a sweep. */
static void metrics(struct look *look, const char *of, struct suggestions *to)
{
    AUTO_JSON json_t *args = json_object();
    AUTO_JSON json_t *names = NULL;
    struct err err = {};
    json_put_str(args, "of", of);
    json_put_i64(args, "some", TRIALS_SAMPLED);
    if (look_query(look, "names", args, &names, &err) != ERR_OK) {
        return;
    }
    const json_t *found = json_object_get(names, "metrics");
    for (size_t i = 0; i < json_array_size(found); i++) {
        suggestions_add(to, json_string_value(json_array_get(found, i)), NULL);
    }
}

static void models(struct look *look, struct suggestions *to)
{
    AUTO_JSON json_t *request = json_object();
    AUTO_JSON json_t *response = NULL;
    struct err err = {};
    size_t i = 0;
    json_t *model = NULL;
    if (look_track(look, EP_MODEL_SEARCH, request, &response, &err) != ERR_OK) {
        return;
    }
    json_array_foreach(json_object_get(response, "registered_models"), i, model)
    {
        suggestions_add(to, json_text(model, "name"), NULL);
    }
}

void suggest_from_home(const struct cursor *cursor, struct suggestions *to)
{
    struct opts opts = { .values = { [OPT_HOME] = cursor->home,
                                     [OPT_CONNECT] = cursor->connect,
                                     [OPT_KEY] = cursor->key } };
    const char *of = cursor->of != NULL ? cursor->of : "last";
    AUTO_LOOK struct look *look = NULL;
    struct where where;
    struct err err = {};
    where_resolve(&opts, &where);
    if (look_open(&where, &look, &err) != ERR_OK) {
        return;
    }
    if (cursor->kind == EXPECT_SWEEP) {
        sweeps(look, to);
    } else if (cursor->kind == EXPECT_RUN) {
        runs(look, to);
    } else if (cursor->kind == EXPECT_TRIAL) {
        trials(look, of, "", to);
    } else if (cursor->kind == EXPECT_PARAM) {
        params(look, of, "", to);
    } else if (cursor->kind == EXPECT_NAME) {
        names(look, of, to);
    } else if (cursor->kind == EXPECT_SWEEP_OR_NAME) {
        sweeps(look, to);
        names(look, "last", to);
    } else if (cursor->kind == EXPECT_METRIC) {
        metrics(look, of, to);
    } else if (cursor->kind == EXPECT_MODEL) {
        models(look, to);
    } else if (cursor->kind == EXPECT_SETTING) {
        const struct spec_key_names keys = spec_keys_with(KEY_COMPLETED);
        for (size_t i = 0; i < keys.len; i++) {
            AUTO_FREE char *word = mem_printf("%s=", keys.ptr[i]);
            suggestions_add(to, word, NULL);
        }
        params(look, of, "space.", to);
    }
}
