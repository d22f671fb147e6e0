/* SPDX-License-Identifier: Apache-2.0 */
/* sources.c – selects the sources of `continue`, and writes what their trials need. */
#include "client/project/sources.h"

#include <math.h>

#include "base/json_reader.h"
#include "client/connection/results.h"
#include "client/init/init.h"
#include "core/seed_tags.h"
#include "core/spec/spec_continue.h"
#include "core/spec/spec_seeds.h"
#include "core/spec/spec_set.h"
#include "core/work_files.h"

/* Of all curves together, so that the file stays small. */
#define STEPS_IN_FILE_MAX 8192u

struct pinning {
    const struct where *where;
    struct look *look;
    struct continue_spec *request;
    struct continue_spec *earlier; /* of the last sweep with the name and request */
    bool is_resumed;               /* that sweep has not finished */
    char *earlier_text;
    struct yaml_node *own;  /* the file as it was given */
    json_t *sweep, *trials; /* the sources, from `show` */
    struct yaml_node *source_file;
    struct continue_spec *source_pins; /* NULL: the sources have none themselves */
    size_t branches;                   /* trials for each source */
};

static void pinning_fini(struct pinning *self)
{
    look_close(self->look);
    continue_spec_cleanup(&self->request);
    continue_spec_cleanup(&self->earlier);
    continue_spec_cleanup(&self->source_pins);
    mem_free(self->earlier_text);
    yaml_free(self->own);
    yaml_free(self->source_file);
    json_decref(self->sweep);
    json_decref(self->trials);
}

/* ---- selecting ---- */

static bool is_same_request(const struct continue_spec *a,
                            const struct continue_spec *b)
{
    bool is_same = strcmp(a->sweep, b->sweep) == 0 && a->best == b->best
                   && a->takes_files == b->takes_files
                   && a->trials.len == b->trials.len;
    for (size_t i = 0; is_same && i < a->trials.len; i++) {
        is_same = strcmp(a->trials.ptr[i], b->trials.ptr[i]) == 0;
    }
    return is_same;
}

static void find_earlier(struct pinning *self)
{
    AUTO_JSON json_t *sweep = NULL;
    const char *name = node_text(yaml_get(self->own, "name"), "");
    IGNORE_ERR(look_ask(self->look, "show", "ref", name, &sweep, NULL),
               "then there is none");
    self->earlier = continue_spec_stored(json_text(sweep, "text"));
    if (self->earlier != NULL && !is_same_request(self->request, self->earlier)) {
        continue_spec_cleanup(&self->earlier);
    }
    self->earlier_text =
        self->earlier != NULL ? mem_strdup(json_text(sweep, "text")) : NULL;
    self->is_resumed =
        self->earlier != NULL && strcmp(json_text(sweep, "state"), "finished") != 0;
}

static enum err_code add_source(struct pinning *self, const char *ref, struct err *err)
{
    AUTO_JSON json_t *trial = NULL;
    if (look_ask(self->look, "show", "ref", ref, &trial, err) != ERR_OK) {
        return err->code;
    }
    const char *state = json_text(trial, "state");
    if (strcmp(state, "finished") != 0 && strcmp(state, "pruned") != 0
        && self->request->takes_files) {
        return err_set(
            err, ERR_STATE,
            "%s is %s, and only finished and pruned trials can be continued; "
            "see winnow resume and winnow retry",
            json_text(trial, "name"), state);
    }
    for (size_t i = 0; i < json_array_size(self->trials); i++) {
        if (json_equal(json_object_get(trial, "run_id"),
                       json_object_get(json_array_get(self->trials, i), "run_id"))) {
            return ERR_OK;
        }
    }
    json_push(self->trials, json_incref(trial));
    return ERR_OK;
}

static enum err_code add_best(struct pinning *self, struct err *err)
{
    const struct continue_spec *request = self->request;
    AUTO_JSON json_t *args = json_object_with("sweep", request->sweep);
    AUTO_JSON json_t *best = NULL;
    json_put_i64(args, "count", request->best);
    enum err_code code = look_query(self->look, "best", args, &best, err);
    for (size_t i = 0; code == ERR_OK && i < json_array_size(best); i++) {
        code = add_source(self, json_text(json_array_get(best, i), "run_id"), err);
    }
    if (code == ERR_OK && json_array_size(best) < request->best && self->earlier == NULL
        && self->where->warn != NULL) {
        self->where->warn("only %zu of the trials of '%s' can be ranked, instead of %u",
                          json_array_size(best), request->sweep, request->best);
    }
    return code;
}

static enum err_code select_sources(struct pinning *self, struct err *err)
{
    const struct continue_spec *request = self->request;
    enum err_code code =
        !self->is_resumed && request->best > 0 ? add_best(self, err) : ERR_OK;
    size_t len = self->is_resumed ? self->earlier->sources.len : request->trials.len;
    for (size_t i = 0; code == ERR_OK && i < len; i++) {
        AUTO_FREE char *ref =
            self->is_resumed
                ? mem_strdup(self->earlier->sources.ptr[i].run)
                : mem_printf("%s/%s", request->sweep, request->trials.ptr[i]);
        code = add_source(self, ref, err);
    }
    const char *id = json_text(json_array_get(self->trials, 0), "sweep_id");
    if (code != ERR_OK
        || look_ask(self->look, "show", "ref", id, &self->sweep, err) != ERR_OK) {
        return err->code;
    }
    const char *text = json_str(self->sweep, "text");
    if (text == NULL) {
        return err_set(err, ERR_INVALID, "'%s' is not a sweep", request->sweep);
    }
    self->source_pins = continue_spec_stored(text);
    return yaml_parse(text, strlen(text), request->sweep, &self->source_file, err);
}

/* ---- files ---- */

enum err_code source_check_files(struct look *look,
                                 const json_t *trial,
                                 warn_fn *warn,
                                 struct err *err)
{
    AUTO_JSON json_t *files = NULL;
    const json_t *tags = json_object_get(trial, "tags");
    const char *name = json_text(trial, "name");
    bool has_files = json_str(trial, "output_dir") != NULL;
    bool has_work_files = false;
    if (look_ask(look, "artifacts", "run", json_text(trial, "run_id"), &files, err)
        != ERR_OK) {
        return err->code;
    }
    for (size_t i = 0; i < json_array_size(files); i++) {
        const json_t *file = json_array_get(files, i);
        if (strcmp(json_text(file, "state"), "refused") == 0) {
            return err_set(err, ERR_STATE, "the files of %s are not stored: %s", name,
                           json_text(file, "cause"));
        }
        has_files |= artifact_is_passed_on(json_text(file, "path"));
        has_work_files |= artifact_is_work_file(json_text(file, "path"));
    }
    bool were_deleted =
        json_str(tags, TAG_FILES_TRIMMED) != NULL
        || (!has_work_files
            && strtoull(json_text(tags, TAG_FILES_WRITTEN), NULL, 10) > 0);
    if (!has_files) {
        return err_set(
            err, ERR_STATE,
            "%s has no stored files, because %s; to take only its parameters, "
            "pass --from-scratch ('files: false')",
            name,
            json_int(trial, "repeat") > 1 ? "further seeds keep none, except those of "
                                            "winnow confirm for its winner"
            : were_deleted ? "only the best trials keep theirs (keep_files)"
                           : "it wrote none, or did not run in a copy of the project "
                             "(keep_files)");
    }
    if (were_deleted && warn != NULL) {
        warn("warning: %s has lost files to better trials (keep_files), perhaps its "
             "model",
             name);
    }
    return ERR_OK;
}

static bool was_source(const struct pinning *self, const json_t *trial)
{
    bool found = false;
    for (size_t i = 0; self->earlier != NULL && i < self->earlier->sources.len; i++) {
        found |=
            strcmp(self->earlier->sources.ptr[i].run, json_text(trial, "run_id")) == 0;
    }
    return found;
}

static void warn_of_seeds(const struct pinning *self)
{
    warn_fn *warn = self->where->warn;
    if (warn == NULL || self->earlier != NULL || !self->request->takes_files) {
        return;
    }
    if (yaml_get(self->own, "repeats") != NULL) {
        warn(ONE_CHECKPOINT_NOTE);
    } else if (json_int(json_array_get(self->trials, 0), "runs") > 1) {
        warn("only the first seed of each trial is continued; --from-scratch runs all "
             "seeds of 'repeats' again");
    }
}

/* ---- curves ---- */

static const char *metric_of(const struct yaml_node *file)
{
    const struct yaml_node *list = yaml_get(file, "objectives");
    const struct yaml_node *first =
        list != NULL && list->len > 0 ? list->items[0] : yaml_get(file, "objective");
    return node_text(node_get(first, "metric"), node_text(first, ""));
}

/* Whether the trials run their source's command, perhaps with more arguments. */
static bool goes_on_training(const struct pinning *self)
{
    AUTO_STRBUF struct strbuf own = STRBUF_INIT(SIZE_MAX / 2);
    AUTO_STRBUF struct strbuf source = STRBUF_INIT(SIZE_MAX / 2);
    command_text_of(yaml_get(self->own, "command"), &own);
    command_text_of(yaml_get(self->source_file, "command"), &source);
    return self->request->takes_files
           && str_starts(strbuf_str(&own), strbuf_str(&source))
           && strcmp(metric_of(self->own), metric_of(self->source_file)) == 0;
}

/* A long curve is thinned, but keeps its ends and extremes. */
static void put_curve(struct pinning *self, const json_t *trial, struct strbuf *out)
{
    AUTO_JSON json_t *args = json_object_with("run", json_text(trial, "run_id"));
    AUTO_JSON json_t *points = NULL;
    AUTO_VEC VEC(struct source_step) curve = { 0 };
    json_put_str(args, "key", metric_of(self->own));
    IGNORE_ERR(look_query(self->look, "metrics", args, &points, NULL),
               "it has no curve");
    size_t least = 0;
    size_t greatest = 0;
    for (size_t i = 0; i < json_array_size(points); i++) {
        const json_t *value = json_object_get(json_array_get(points, i), "value");
        struct source_step point = { json_int(json_array_get(points, i), "step"),
                                     json_number_value(value) };
        if (json_is_number(value)) {
            vec_push(&curve, point);
            least = point.value < curve.ptr[least].value ? curve.len - 1 : least;
            greatest =
                point.value > curve.ptr[greatest].value ? curve.len - 1 : greatest;
        }
    }
    size_t share = STEPS_IN_FILE_MAX / (json_array_size(self->trials) * self->branches);
    size_t stride =
        curve.len / ((share < SOURCE_STEPS_MAX ? share : SOURCE_STEPS_MAX) - 4) + 1;
    strbuf_adds(out, ", curve: [");
    for (size_t i = 0; i < curve.len; i++) {
        char value[NUM_TEXT_SIZE];
        if (i % stride == 0 || i == least || i == greatest || i + 1 == curve.len) {
            (void)num_format_f64(curve.ptr[i].value, value);
            strbuf_addf(out, "%s[%lld, %s]", i > 0 ? ", " : "",
                        (long long)curve.ptr[i].step, value);
        }
    }
    strbuf_addc(out, ']');
}

/* ---- points ---- */

/* Of a parameter in the file's own `space`; NULL: it is a single value. */
static const struct yaml_node *choices_of(const struct yaml_node *param)
{
    return param->kind == YAML_SCALAR ? NULL
           : param->kind == YAML_SEQ  ? param
                                      : yaml_get(param, "choice");
}

static enum err_code count_branches(struct pinning *self, struct err *err)
{
    const struct yaml_node *space = yaml_get(self->own, "space");
    self->branches = 1;
    for (size_t i = 0; space != NULL && space->kind == YAML_MAP && i < space->len;
         i++) {
        const struct yaml_node *choices = choices_of(space->items[i]);
        if (space->items[i]->kind != YAML_SCALAR
            && (choices == NULL || choices->len == 0)) {
            return err_set(
                err, ERR_INVALID,
                "'%s' needs a value or a list of values, because each continued "
                "trial runs with all of them; a range is for a search (winnow init "
                "--from)",
                space->keys[i]->text);
        }
        self->branches =
            num_mul_sat_u64(self->branches, choices != NULL ? choices->len : 1);
    }
    return self->branches <= CONTINUED_TRIALS_MAX / json_array_size(self->trials)
               ? ERR_OK
               : err_set(err, ERR_TOOBIG, "it would give more than %u trials",
                         CONTINUED_TRIALS_MAX);
}

static void put_params(const struct pinning *self,
                       const json_t *trial,
                       size_t branch,
                       struct strbuf *out)
{
    static const char *const sections[] = { "space", "params" };
    AUTO_JSON json_t *params = trial_chosen_params(trial);
    strbuf_adds(out, ", params: {");
    for (size_t s = 0; s < ARRAY_LEN(sections); s++) {
        const struct yaml_node *own = yaml_get(self->own, sections[s]);
        for (size_t i = own != NULL && own->kind == YAML_MAP ? own->len : 0; i-- > 0;) {
            const struct yaml_node *choices = s == 0 ? choices_of(own->items[i]) : NULL;
            spec_print_key(own->keys[i]->text, out);
            spec_print_flow(choices != NULL ? choices->items[branch % choices->len]
                                            : own->items[i],
                            out);
            branch /= choices != NULL ? choices->len : 1;
            json_object_del(params, own->keys[i]->text);
        }
    }
    const char *name = NULL;
    json_t *value = NULL;
    json_object_foreach(params, name, value)
    {
        spec_print_key(name, out);
        json_emit(value, out, false);
    }
    strbuf_addc(out, '}');
}

/* All of an entry of `points` but its parameters. */
static void put_source(struct pinning *self, const json_t *trial, struct strbuf *out)
{
    const struct continue_spec *pins = self->source_pins;
    uint32_t number = (uint32_t)json_int(trial, "number");
    uint32_t repeat = (uint32_t)json_int(trial, "repeat");
    bool is_listed = false;
    uint32_t seed = seed_from_tag(
        json_str(json_object_get(trial, "tags"), TAG_SEED),
        spec_text_run_seed(json_text(self->sweep, "text"),
                           run_number(number, repeat > 0 ? repeat : 1), &is_listed));
    if (pins != NULL && pins->takes_files && number < pins->sources.len) {
        number = pins->sources.ptr[number].number;
    }
    strbuf_adds(out, "{trial: ");
    json_emit_str(str_from(json_text(trial, "name")), out);
    strbuf_addf(out, ", run: \"%s\", number: %u, seed: %u", json_text(trial, "run_id"),
                number, seed);
    if (self->request->takes_files && json_str(trial, "output_dir") != NULL) {
        strbuf_adds(out, ", output_dir: ");
        json_emit_str(str_from(json_text(trial, "output_dir")), out);
    }
    if (goes_on_training(self)) {
        put_curve(self, trial, out);
    }
}

/* A new value replaces the parameter's definition, and so its condition. */
static enum err_code
check_active(const struct pinning *self, const json_t *trial, struct err *err)
{
    const struct yaml_node *space = yaml_get(self->source_file, "space");
    for (size_t i = 0; space != NULL && space->kind == YAML_MAP && i < space->len;
         i++) {
        const char *name = space->keys[i]->text;
        if (yaml_get(space->items[i], "when") != NULL
            && yaml_get(yaml_get(self->own, "space"), name) != NULL
            && json_object_get(json_object_get(trial, "params"), name) == NULL) {
            return err_set(err, ERR_INVALID,
                           "'%s' is not active in %s; name only trials in which it is",
                           name, json_text(trial, "name"));
        }
    }
    return ERR_OK;
}

static enum err_code write_points(struct pinning *self, char **text, struct err *err)
{
    AUTO_STRBUF struct strbuf list = STRBUF_INIT(SIZE_MAX / 2);
    for (size_t i = 0; i < json_array_size(self->trials); i++) {
        const json_t *trial = json_array_get(self->trials, i);
        AUTO_STRBUF struct strbuf source = STRBUF_INIT(SIZE_MAX / 2);
        if (self->request->takes_files && !was_source(self, trial)
            && source_check_files(self->look, trial, self->where->warn, err)
                   != ERR_OK) {
            return err->code;
        }
        if (check_active(self, trial, err) != ERR_OK) {
            return err->code;
        }
        put_source(self, trial, &source);
        for (size_t k = 0; k < self->branches; k++) {
            strbuf_addf(&list, "%s%s", list.len > 0 ? ", " : "[", strbuf_cstr(&source));
            put_params(self, trial, k, &list);
            strbuf_addc(&list, '}');
        }
    }
    strbuf_addc(&list, ']');
    return spec_text_replace(text, "continue.points", strbuf_cstr(&list), err);
}

/* Those of `artifacts` and `model`, which name files by their paths in the project. */
static enum err_code
write_patterns(const struct pinning *self, char **text, struct err *err)
{
    AUTO_JSON json_t *patterns = json_array();
    const struct yaml_node *rules = yaml_get(self->source_file, "artifacts");
    const struct yaml_node *model = yaml_get(self->source_file, "model");
    for (size_t i = 0; rules != NULL && i < (rules->kind == YAML_SEQ ? rules->len : 1);
         i++) {
        const struct yaml_node *rule =
            rules->kind == YAML_SEQ ? rules->items[i] : rules;
        json_push(patterns,
                  json_string(node_text(node_get(rule, "path"), node_text(rule, ""))));
    }
    if (model != NULL) {
        const char *path = node_text(node_get(model, "path"), node_text(model, ""));
        json_push(patterns, json_string(path));
        json_push(patterns, json_sprintf("%s/**", path));
    }
    AUTO_FREE char *list = json_dump_line(patterns);
    return json_array_size(patterns) > 0
               ? spec_text_replace(text, "continue.patterns", list, err)
               : ERR_OK;
}

enum err_code sources_pin(struct spec_file *file,
                          const struct where *where,
                          bool is_new,
                          struct err *err)
{
    CLEANUP(pinning_fini) struct pinning self = { where, .trials = json_array() };
    enum err_code code =
        continue_spec_of_text(file->text, file->source, &self.request, err);
    if (self.request == NULL || self.request->sources.len > 0) {
        return code;
    }
    if (yaml_parse(file->text, strlen(file->text), file->source, &self.own, err)
            != ERR_OK
        || look_open(where, &self.look, err) != ERR_OK) {
        return err->code;
    }
    if (!is_new) {
        find_earlier(&self);
    }
    struct err why = { 0 };
    code = select_sources(&self, &why);
    if (code == ERR_NOTFOUND
        && self.earlier != NULL) { /* the results outlive their sources */
        mem_free(file->text);
        file->text = mem_take(&self.earlier_text);
        file->text_len = strlen(file->text);
        return ERR_OK;
    }
    if (code != ERR_OK) {
        return err_set(err, code, "cannot continue '%s': %s", self.request->sweep,
                       why.msg);
    }
    warn_of_seeds(&self);
    bool is_done =
        count_branches(&self, err) == ERR_OK
        && continue_text_inherit(&file->text, json_text(self.sweep, "text"), err)
               == ERR_OK
        && write_patterns(&self, &file->text, err) == ERR_OK
        && write_points(&self, &file->text, err) == ERR_OK;
    file->text_len = strlen(file->text);
    return is_done ? ERR_OK
                   : err_wrap(err, "cannot continue '%s'", self.request->sweep);
}
