/* SPDX-License-Identifier: Apache-2.0 */
/* sources.c – selects the sources of `continue`, and writes what their trials need. */
#include "client/project/sources.h"

#include <math.h>

#include "base/glob.h"
#include "base/json_reader.h"
#include "base/minmax.h"
#include "client/connection/results.h"
#include "client/connection/sweep_list.h"
#include "client/init/init.h"
#include "core/seed_tags.h"
#include "core/spec/spec_continue.h"
#include "core/spec/spec_locate.h"
#include "core/spec/spec_seeds.h"
#include "core/spec/spec_set.h"

/* Of all curves together, so that the file stays small. */
#define STEPS_IN_FILE_MAX 8192u

struct pinning {
    const struct where *where;
    struct look *look;
    json_t *cell;    /* its values; empty if the sweep is no cell */
    char *sweep_ref; /* of the sources */
    struct continue_spec *request;
    struct continue_spec *earlier; /* of the last sweep with the name and request */
    bool is_resumed;               /* that sweep has not finished */
    bool uses_model;               /* the file has {model_file} */
    char *earlier_text;
    struct yaml_node *own;  /* the file as it was given */
    json_t *sweep, *trials; /* the sources, from `show`; further runs in "seeds" */
    size_t runs;            /* the most that one of them has */
    struct yaml_node *source_file;
    struct continue_spec *source_pins; /* NULL: the sources have none themselves */
    size_t branches;                   /* trials for each source */
};

static void pinning_fini(struct pinning *self)
{
    look_close(self->look);
    json_decref(self->cell);
    mem_free(self->sweep_ref);
    continue_spec_cleanup(&self->request);
    continue_spec_cleanup(&self->earlier);
    continue_spec_cleanup(&self->source_pins);
    mem_free(self->earlier_text);
    yaml_free(self->own);
    yaml_free(self->source_file);
    json_decref(self->sweep);
    json_decref(self->trials);
}

/* ---- seeds ---- */

/* The earlier sweep's source that has this run, also as a further seed; or NULL. */
static const struct trial_source *earlier_source(const struct pinning *self,
                                                 const json_t *run)
{
    const char *id = json_text(run, "run_id");
    for (size_t i = 0; self->earlier != nullptr && i < self->earlier->sources.len;
         i++) {
        const struct trial_source *source = &self->earlier->sources.ptr[i];
        bool found = strcmp(source->run, id) == 0;
        for (size_t k = 0; k < source->seeds.len; k++) {
            found |= strcmp(source->seeds.ptr[k].run, id) == 0;
        }
        if (found) {
            return source;
        }
    }
    return nullptr;
}

/* The ids of the runs that the trial's value is made of. A sweep keeps those that it
 * began with, and a finished one stays finished if it took only first seeds. */
static json_t *list_seeds(const struct pinning *self, const json_t *trial)
{
    const struct trial_source *earlier = earlier_source(self, trial);
    const json_t *runs = json_object_get(trial, "runs_list");
    json_t *ids = json_array();
    if (earlier != nullptr && (self->is_resumed || !self->earlier->has_seeds)) {
        json_push(ids, json_string(earlier->run));
        for (size_t i = 0; i < earlier->seeds.len; i++) {
            json_push(ids, json_string(earlier->seeds.ptr[i].run));
        }
        return ids;
    }
    for (size_t i = 0; i < json_array_size(runs); i++) {
        const json_t *run = json_array_get(runs, i);
        if (strcmp(json_text(run, "state"), "finished") == 0
            && !json_flag(run, "removed")) {
            json_push(ids, json_string(json_text(run, "run_id")));
        }
    }
    return ids;
}

/* `first` may be NULL. */
static bool
has_its_model(const struct pinning *self, const json_t *run, const json_t *first)
{
    bool were_deleted = false;
    struct err ignored = {};
    return earlier_source(self, run) != nullptr
           || (source_find_files(self->look, run, &were_deleted, &ignored) == ERR_OK
               && !were_deleted
               && (json_object_get(run, "model") != nullptr
                   || json_object_get(first, "model") == nullptr));
}

/* Replaces *trial with the first of its runs that count, and adds the others to that.
 */
static enum err_code add_seeds(struct pinning *self, json_t **trial, struct err *err)
{
    AUTO_JSON json_t *ids = list_seeds(self, *trial);
    AUTO_JSON json_t *runs = json_array();
    for (size_t i = 0; i < json_array_size(ids); i++) {
        AUTO_JSON json_t *run = nullptr;
        const char *id = json_string_value(json_array_get(ids, i));
        if (look_ask(self->look, "show", "ref", id, &run, err) != ERR_OK) {
            return err->code;
        }
        if (strcmp(id, json_text(*trial, "run_id")) == 0
            || has_its_model(self, run, json_array_get(runs, 0))) {
            json_push(runs, mem_take(&run));
        }
    }
    size_t len = json_array_size(runs);
    if (len < json_array_size(ids) && self->earlier == nullptr
        && self->where->warn != nullptr) {
        self->where->warn("warning: %zu of the %zu seeds of %s are left out, because "
                          "their files are not stored (keep_files)",
                          json_array_size(ids) - len, json_array_size(ids),
                          json_text(*trial, "name"));
    }
    if (len > 0) {
        json_decref(*trial);
        *trial = json_incref(json_array_get(runs, 0));
        json_array_remove(runs, 0);
        json_put(*trial, "seeds", mem_take(&runs));
    }
    self->runs = MAX_OF(self->runs, len);
    return ERR_OK;
}

static enum err_code
write_repeats(const struct pinning *self, char **text, struct err *err)
{
    if (yaml_get(self->own, "repeats") != nullptr && self->request->takes_files
        && self->earlier == nullptr && self->where->warn != nullptr) {
        self->where->warn(ONE_CHECKPOINT_NOTE);
    }
    AUTO_FREE char *repeats =
        mem_printf("{max: %zu, read: %s}", self->runs,
                   node_text(spec_find(self->source_file, "repeats.read"), "mean"));
    return self->runs > 1 ? spec_text_replace(text, "repeats", repeats, err) : ERR_OK;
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
    if (self->request->takes_files && yaml_get(self->own, "repeats") == nullptr
        && add_seeds(self, &trial, err) != ERR_OK) {
        return err->code;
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
    AUTO_JSON json_t *args = json_object_with("sweep", self->sweep_ref);
    AUTO_JSON json_t *best = NULL;
    json_put_i64(args, "count", request->best);
    enum err_code code = look_query(self->look, "best", args, &best, err);
    for (size_t i = 0; code == ERR_OK && i < json_array_size(best); i++) {
        code = add_source(self, json_text(json_array_get(best, i), "run_id"), err);
    }
    if (code == ERR_OK && json_array_size(best) < request->best && self->earlier == NULL
        && self->where->warn != NULL) {
        self->where->warn("only %zu of the trials of '%s' can be ranked, instead of %u",
                          json_array_size(best), self->sweep_ref, request->best);
    }
    return code;
}

static bool is_source_cell(const struct pinning *self, const json_t *cell)
{
    AUTO_JSON json_t *values = json_loads(json_text(cell, "cell"), 0, nullptr);
    const char *key = nullptr;
    const json_t *value = nullptr;
    bool is_same = true;
    json_object_foreach(values, key, value)
    {
        is_same &= json_equal(value, json_object_get(self->cell, key));
    }
    return is_same;
}

static enum err_code find_sweep(struct pinning *self, struct err *err)
{
    AUTO_JSON json_t *cells = sweep_list(self->look, self->request->sweep);
    for (size_t i = 0; i < json_array_size(cells); i++) {
        const json_t *cell = json_array_get(cells, i);
        const char *name = json_str(cell, "name");
        if (name != nullptr && !is_source_cell(self, cell)) {
            continue;
        }
        self->sweep_ref = mem_strdup(json_text(cell, "id"));
        if (name == nullptr || json_object_get(cell, "best") != nullptr) {
            return ERR_OK;
        }
        if (self->where->warn != nullptr) {
            self->where->warn("warning: %s has no result, and is left out", name);
        }
        return err_set(err, ERR_NOTFOUND, "%s has no result", name);
    }
    return err_set(err, ERR_NOTFOUND,
                   "it is a matrix; name one of its cells, or give this file a "
                   "'matrix' with its keys and values");
}

static enum err_code select_sources(struct pinning *self, struct err *err)
{
    const struct continue_spec *request = self->request;
    enum err_code code = self->is_resumed ? ERR_OK : find_sweep(self, err);
    if (code == ERR_OK && !self->is_resumed && request->best > 0) {
        code = add_best(self, err);
    }
    size_t len = self->is_resumed ? self->earlier->sources.len : request->trials.len;
    for (size_t i = 0; code == ERR_OK && i < len; i++) {
        AUTO_FREE char *ref =
            self->is_resumed
                ? mem_strdup(self->earlier->sources.ptr[i].run)
                : mem_printf("%s/%s", self->sweep_ref, request->trials.ptr[i]);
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

/* ---- curves ---- */

static const struct yaml_node *objective_of(const struct yaml_node *file)
{
    const struct yaml_node *list = yaml_get(file, "objectives");
    return list != NULL && list->len > 0 ? list->items[0] : yaml_get(file, "objective");
}

static const char *metric_of(const struct yaml_node *file)
{
    return node_text(node_get(objective_of(file), "metric"),
                     node_text(objective_of(file), ""));
}

static const char *read_of(const struct yaml_node *file)
{
    return node_text(node_get(objective_of(file), "read"), "last");
}

/* Whether the trials run their source's command, perhaps with more arguments. */
static bool goes_on_training(const struct pinning *self)
{
    AUTO_STRBUF struct strbuf own = STRBUF_INIT(SIZE_MAX / 2);
    AUTO_STRBUF struct strbuf source = STRBUF_INIT(SIZE_MAX / 2);
    command_text_of(yaml_get(self->own, "command"), &own);
    command_text_of(yaml_get(self->source_file, "command"), &source);
    bool is_longer = str_starts(strbuf_str(&own), strbuf_str(&source))
                     || (command_line_forward(&source, nullptr) == ERR_OK
                         && str_starts(strbuf_str(&own), strbuf_str(&source)));
    return self->request->takes_files && is_longer
           && strcmp(metric_of(self->own), metric_of(self->source_file)) == 0;
}

static bool sets_other_params(const struct yaml_node *file)
{
    static const char *const sections[] = { "space", "params" };
    bool found = false;
    for (size_t s = 0; s < ARRAY_LEN(sections); s++) {
        const struct yaml_node *own = yaml_get(file, sections[s]);
        for (size_t i = 0; own != nullptr && own->kind == YAML_MAP && i < own->len;
             i++) {
            const char *name = own->keys[i]->text;
            found |= !glob_match_any("*epoch* *steps *iter* *rounds", name)
                     || glob_match_any("*warm* *decay* *accum*", name);
        }
    }
    return found;
}

/* A source's best value counts only for the same parameters, apart from the length, and
 * only together with the model that has it. Where the times do not show that, the name
 * does, or that the last step was the best. */
static bool
inherits_values(const struct pinning *self, const json_t *trial, bool ends_best)
{
    enum objective_read read = READ_LAST;
    const json_t *model = json_object_get(trial, "model");
    if (!objective_read_parse(read_of(self->own), &read) || read == READ_LAST
        || read >= READ_MEAN) {
        return true;
    }
    return self->branches == 1 && !sets_other_params(self->own)
           && (model == nullptr || json_flag(model, "is_result")
               || (json_object_get(model, "step") == nullptr
                   && (ends_best
                       || strstr(json_text(model, "path"), "best") != nullptr)));
}

/* A long curve is thinned, but keeps its ends and extremes. */
static void put_curve(struct pinning *self, const json_t *trial, struct strbuf *out)
{
    AUTO_JSON json_t *args = json_object_with("run", json_text(trial, "run_id"));
    AUTO_JSON json_t *points = NULL;
    AUTO_VEC VEC(struct source_step) curve = {};
    json_put_str(args, "key", metric_of(self->own));
    IGNORE_ERR(look_query(self->look, "metrics", args, &points, NULL),
               "it has no curve");
    size_t least = 0;
    size_t greatest = 0;
    for (size_t i = 0; i < json_array_size(points); i++) {
        const json_t *value = json_object_get(json_array_get(points, i), "value");
        struct source_step point = { json_int(json_array_get(points, i), "step"),
                                     json_number_value(value),
                                     json_int(json_array_get(points, i), "timestamp") };
        if (json_is_number(value)) {
            vec_push(&curve, point);
            least = point.value < curve.ptr[least].value ? curve.len - 1 : least;
            greatest =
                point.value > curve.ptr[greatest].value ? curve.len - 1 : greatest;
        }
    }
    bool is_max = strcmp(read_of(self->own), "max") == 0
                  || (strcmp(read_of(self->own), "min") != 0
                      && strcmp(json_text(self->sweep, "goal"), "max") == 0);
    if (curve.len > 0
        && !inherits_values(self, trial,
                            curve.ptr[is_max ? greatest : least].value
                                == curve.ptr[curve.len - 1].value)) {
        strbuf_addf(out, ", next_step: %lld",
                    (long long)MIN_OF(curve.ptr[curve.len - 1].step, INT64_MAX - 1)
                        + 1);
        return;
    }
    size_t curves = json_array_size(self->trials) * self->branches * self->runs;
    size_t share = STEPS_IN_FILE_MAX / MIN_OF(curves, CONTINUED_TRIALS_MAX);
    size_t stride = curve.len / ((MIN_OF(share, SOURCE_STEPS_MAX)) - 4) + 1;
    strbuf_adds(out, ", curve: [");
    for (size_t i = 0; i < curve.len; i++) {
        char value[NUM_TEXT_SIZE];
        if (i % stride == 0 || i == least || i == greatest || i + 1 == curve.len) {
            (void)num_format_f64(curve.ptr[i].value, value);
            strbuf_addf(out, "%s[%lld, %s, %lld]", i > 0 ? ", " : "",
                        (long long)curve.ptr[i].step, value,
                        (long long)curve.ptr[i].time_ms);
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
            && yaml_get(space->items[i], "value") == nullptr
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
    const char *model = json_str(json_object_get(trial, "model"), "path");
    if (self->earlier == nullptr && self->where->warn != nullptr && self->uses_model
        && json_is_false(
            json_object_get(json_object_get(trial, "model"), "is_result"))) {
        self->where->warn("warning: the save that has the value of %s is gone, so "
                          "{model_file} is that of step %lld",
                          json_text(trial, "name"),
                          (long long)json_int(json_object_get(trial, "model"), "step"));
    }
    if (self->request->takes_files && model != nullptr) {
        strbuf_adds(out, ", model: ");
        json_emit_str(str_from(model), out);
    }
    if (goes_on_training(self)) {
        put_curve(self, trial, out);
    }
}

static void put_seeds(struct pinning *self, const json_t *seeds, struct strbuf *out)
{
    for (size_t i = 0; i < json_array_size(seeds); i++) {
        const json_t *run = json_array_get(seeds, i);
        strbuf_adds(out, i > 0 ? ", " : ", seeds: [");
        put_source(self, run, out);
        strbuf_addf(out, ", repeat: %lld}%s", json_int(run, "repeat"),
                    i + 1 == json_array_size(seeds) ? "]" : "");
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

static bool starts_alike(const struct yaml_node *a, const struct yaml_node *b)
{
    static const char *const keys[] = { "run", "params", "seeds" };
    bool is_same = true;
    for (size_t i = 0; i < ARRAY_LEN(keys); i++) {
        const struct yaml_node *own = yaml_get(a, keys[i]);
        const struct yaml_node *other = yaml_get(b, keys[i]);
        is_same &= own == other
                   || (own != nullptr && other != nullptr && yaml_equal(own, other));
    }
    return is_same;
}

/* An earlier release described the same sources in other words, which must not make the
 * same file a new sweep. */
static void keep_earlier_points(const struct pinning *self, struct strbuf *list)
{
    AUTO_YAML struct yaml_node *file = nullptr;
    AUTO_YAML struct yaml_node *points = nullptr;
    const char *text = self->earlier_text;
    if (text == nullptr || yaml_parse(text, strlen(text), "", &file, nullptr) != ERR_OK
        || yaml_parse(strbuf_cstr(list), list->len, "", &points, nullptr) != ERR_OK) {
        return;
    }
    AUTO_STRBUF struct strbuf own = STRBUF_INIT(SIZE_MAX / 2);
    AUTO_STRBUF struct strbuf other = STRBUF_INIT(SIZE_MAX / 2);
    const struct yaml_node *earlier = spec_find(file, "continue.points");
    command_text_of(yaml_get(self->own, "command"), &own);
    command_text_of(yaml_get(file, "command"), &other);
    bool is_same = earlier != nullptr && earlier->len == points->len
                   && str_eq(strbuf_str(&own), strbuf_str(&other))
                   && strcmp(metric_of(self->own), metric_of(file)) == 0
                   && strcmp(read_of(self->own), read_of(file)) == 0;
    for (size_t i = 0; is_same && i < points->len; i++) {
        is_same = starts_alike(points->items[i], earlier->items[i]);
    }
    if (is_same) {
        strbuf_reset(list);
        spec_print_flow(earlier, list);
    }
}

static enum err_code write_points(struct pinning *self, char **text, struct err *err)
{
    AUTO_STRBUF struct strbuf list = STRBUF_INIT(SIZE_MAX / 2);
    for (size_t i = 0; i < json_array_size(self->trials); i++) {
        const json_t *trial = json_array_get(self->trials, i);
        AUTO_STRBUF struct strbuf source = STRBUF_INIT(SIZE_MAX / 2);
        if (self->request->takes_files && earlier_source(self, trial) == nullptr
            && source_check_files(self->look, trial, self->where->warn, err)
                   != ERR_OK) {
            return err->code;
        }
        if (check_active(self, trial, err) != ERR_OK) {
            return err->code;
        }
        put_source(self, trial, &source);
        put_seeds(self, json_object_get(trial, "seeds"), &source);
        for (size_t k = 0; k < self->branches; k++) {
            strbuf_addf(&list, "%s%s", list.len > 0 ? ", " : "[", strbuf_cstr(&source));
            put_params(self, trial, k, &list);
            strbuf_addc(&list, '}');
        }
    }
    strbuf_addc(&list, ']');
    keep_earlier_points(self, &list);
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

/* Another program gets `run.checkpoint` only to receive the files, and may not expect
 * those of its own earlier attempt. A sweep that has begun keeps its rule. */
static enum err_code
write_resume(const struct pinning *self, char **text, struct err *err)
{
    bool is_second_stage = self->request->takes_files && !goes_on_training(self)
                           && spec_find(self->own, "run.checkpoint") == nullptr
                           && spec_find(self->own, "continue.resume") == nullptr
                           && (self->earlier == nullptr || !self->earlier->resumes);
    return is_second_stage ? spec_text_replace(text, "continue.resume", "false", err)
                           : ERR_OK;
}

/* A second stage may use a label that its source's program did not get. */
static enum err_code pass_labels(struct pinning *self, char **text, struct err *err)
{
    enum err_code code = ERR_OK;
    const char *key = nullptr;
    const json_t *value = nullptr;
    json_object_foreach(self->cell, key, value)
    {
        AUTO_FREE char *use = mem_printf("{%s}", key);
        AUTO_FREE char *path = mem_printf("params.%s", key);
        AUTO_FREE char *label = json_dump_line(value);
        if (code == ERR_OK && strstr(*text, use) != nullptr
            && spec_find(self->source_file, path) == nullptr
            && spec_find(self->own, path) == nullptr) {
            code = spec_text_replace(text, path, label, err);
        }
    }
    yaml_free(mem_take(&self->own));
    return code == ERR_OK ? yaml_parse(*text, strlen(*text), "", &self->own, err)
                          : code;
}

enum err_code sources_pin(struct spec_file *file,
                          const struct where *where,
                          bool is_new,
                          struct err *err)
{
    return sources_pin_cell(file, "{}", where, is_new, err);
}

enum err_code sources_pin_cell(struct spec_file *file,
                               const char *values,
                               const struct where *where,
                               bool is_new,
                               struct err *err)
{
    CLEANUP(pinning_fini)
    struct pinning self = { where, .cell = json_loads(values, 0, nullptr),
                            .trials = json_array(), .runs = 1 };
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
    self.uses_model = strstr(file->text, "{model_file}") != nullptr;
    if (!is_new) {
        find_earlier(&self);
    }
    struct err why = {};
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
    bool is_done =
        count_branches(&self, err) == ERR_OK
        && pass_labels(&self, &file->text, err) == ERR_OK
        && write_repeats(&self, &file->text, err) == ERR_OK
        && continue_text_inherit(&file->text, json_text(self.sweep, "text"), err)
               == ERR_OK
        && write_resume(&self, &file->text, err) == ERR_OK
        && write_patterns(&self, &file->text, err) == ERR_OK
        && write_points(&self, &file->text, err) == ERR_OK;
    file->text_len = strlen(file->text);
    return is_done ? ERR_OK
                   : err_wrap(err, "cannot continue '%s'", self.request->sweep);
}
