/* SPDX-License-Identifier: Apache-2.0 */
/* spec_continue.c – parses `continue`, and completes a file from its source's. */
#include "core/spec/spec_continue.h"

#include "base/json.h"
#include "base/minmax.h"
#include "base/shell_word.h"
#include "core/spec/spec_config.h"
#include "core/spec/spec_sections.h"
#include "core/spec/spec_set.h"

static const struct trial_source *first_source(const struct sweep_spec *spec,
                                               uint32_t number)
{
    uint32_t trial = run_of_number(number).trial;
    return spec->continues != NULL && trial < spec->continues->sources.len
               ? &spec->continues->sources.ptr[trial]
               : NULL;
}

bool spec_inherits_seed(const struct sweep_spec *spec, uint32_t number)
{
    const struct trial_source *first = first_source(spec, number);
    return first != nullptr && run_of_number(number).run <= first->seeds.len + 1;
}

const struct trial_source *spec_source(const struct sweep_spec *spec, uint32_t number)
{
    const struct trial_source *first = first_source(spec, number);
    uint32_t run = run_of_number(number).run;
    return run > 1 && spec_inherits_seed(spec, number) ? &first->seeds.ptr[run - 2]
                                                       : first;
}

uint32_t spec_trial_runs(const struct sweep_spec *spec, uint32_t number)
{
    const struct trial_source *first = first_source(spec, number);
    return first != nullptr && spec->continues->has_seeds
               ? MIN_OF(spec->repeats.most, (uint32_t)first->seeds.len + 1)
               : spec->repeats.most;
}

const struct trial_source *spec_source_of_files(const struct sweep_spec *spec,
                                                uint32_t number)
{
    const struct trial_source *source = spec_source(spec, number);
    return source != NULL && spec->continues->takes_files ? source : NULL;
}

bool spec_is_second_stage(const struct sweep_spec *spec)
{
    return spec->continues != nullptr && !spec->continues->resumes;
}

bool spec_resumes(const struct sweep_spec *spec)
{
    return spec->run.checkpoint != CHECKPOINT_NONE && !spec_is_second_stage(spec);
}

/* ---- parsing ---- */

static char *read_text(struct spec_item item)
{
    const char *text = NULL;
    return spec_text(item, &text) ? mem_strdup(text) : NULL;
}

static void read_curve(struct spec_item item, struct trial_source *source)
{
    for (size_t i = 0; spec_list(item, SOURCE_STEPS_MAX) && i < item.node->len; i++) {
        const struct yaml_node *pair = item.node->items[i];
        struct source_step point = {};
        if (pair->kind != YAML_SEQ || pair->len < 2 || pair->len > 3
            || yaml_as_i64(pair->items[0], &point.step) != ERR_OK
            || yaml_as_f64(pair->items[1], &point.value) != ERR_OK
            || (pair->len > 2
                && yaml_as_i64(pair->items[2], &point.time_ms) != ERR_OK)) {
            spec_fail(spec_at(item, pair), "expected [STEP, VALUE, TIME]");
            return;
        }
        vec_push(&source->curve, point);
        source->next_step = point.step < INT64_MAX ? point.step + 1 : 0;
    }
}

static struct trial_source read_run(struct spec_map *map)
{
    struct trial_source source = { read_text(spec_need(map, "trial", "")),
                                   .run = read_text(spec_need(map, "run", "")) };
    spec_u32(spec_key(map, "number"), 0, UINT32_MAX, &source.number);
    spec_u32(spec_key(map, "seed"), 0, UINT32_MAX, &source.seed);
    spec_u32(spec_key(map, "repeat"), 1, RUNS_MAX, &source.repeat);
    source.output_dir = read_text(spec_key(map, "output_dir"));
    source.model = read_text(spec_key(map, "model"));
    struct spec_item next = spec_key(map, "next_step");
    if (next.node != nullptr && yaml_as_i64(next.node, &source.next_step) != ERR_OK) {
        spec_fail(next, "expected a step");
    }
    read_curve(spec_key(map, "curve"), &source);
    return source;
}

static struct trial_source read_source(struct spec_item item)
{
    struct spec_map map = spec_map(item);
    struct trial_source source = read_run(&map);
    struct spec_item seeds = spec_key(&map, "seeds");
    for (size_t i = 0; spec_list(seeds, RUNS_MAX - 1) && i < seeds.node->len; i++) {
        struct spec_map seed = spec_map(spec_at(seeds, seeds.node->items[i]));
        vec_push(&source.seeds, read_run(&seed));
        spec_map_end(&seed);
    }
    spec_need(&map, "params", "");
    spec_map_end(&map);
    return source;
}

static void read_pinned(struct spec_map *map, struct continue_spec *self)
{
    struct spec_item patterns = spec_key(map, "patterns");
    struct spec_item points = spec_key(map, "points");
    for (size_t i = 0; spec_list(patterns, SIZE_MAX) && i < patterns.node->len; i++) {
        vec_push(&self->patterns,
                 read_text(spec_at(patterns, patterns.node->items[i])));
    }
    for (size_t i = 0; spec_list(points, CONTINUED_TRIALS_MAX) && i < points.node->len;
         i++) {
        vec_push(&self->sources, read_source(spec_at(points, points.node->items[i])));
        self->has_seeds |= self->sources.ptr[i].seeds.len > 0;
    }
}

static struct continue_spec *read_continue(struct spec_item item)
{
    struct continue_spec *self = mem_alloc(sizeof *self);
    struct spec_map map = spec_map(item);
    self->sweep =
        read_text(spec_need(&map, "sweep", ", as in {sweep: train, best: 3}"));
    struct spec_item best = spec_key(&map, "best");
    struct spec_item trials = spec_key(&map, "trials");
    self->best = trials.node == NULL ? 1 : 0;
    spec_u32(best, 1, CONTINUED_TRIALS_MAX, &self->best);
    size_t len = trials.node != NULL && spec_list(trials, CONTINUED_TRIALS_MAX)
                     ? trials.node->len
                     : 0;
    for (size_t i = 0; i < len; i++) {
        vec_push(&self->trials, read_text(spec_at(trials, trials.node->items[i])));
    }
    self->takes_files = true;
    spec_bool(spec_key(&map, "files"), &self->takes_files);
    self->resumes = true;
    spec_bool(spec_key(&map, "resume"), &self->resumes);
    read_pinned(&map, self);
    if (spec_map_end(&map) && (self->best > 0) == (self->trials.len > 0)) {
        spec_fail(item, "'continue' takes either 'best' or a list of 'trials'");
    }
    AUTO_STRBUF struct strbuf printed = STRBUF_INIT(SIZE_MAX / 2);
    spec_print_flow(item.node, &printed);
    self->printed = strbuf_take(&printed);
    return self;
}

static void check_models(struct spec_item item, const struct continue_spec *self)
{
    if (self == nullptr || !self->takes_files) {
        spec_fail(item, "{model_file} is the model of a trial that is continued with "
                        "its files; see winnow continue");
        return;
    }
    for (size_t i = 0; i < self->sources.len; i++) {
        if (self->sources.ptr[i].model == nullptr) {
            spec_fail(item,
                      "{model_file} has no value, because no file of %s looks like a "
                      "model; name the file instead",
                      self->sources.ptr[i].name);
            return;
        }
    }
}

void spec_read_continue(struct spec_item item, struct sweep_spec *spec)
{
    struct continue_spec *self = item.node != nullptr ? read_continue(item) : nullptr;
    if (spec_uses(spec, PLACEHOLDER_MODEL_FILE)) {
        check_models(item, self);
    }
    if (self == nullptr) {
        return;
    }
    spec->continues = self;
    if (spec->space == NULL || item.r->faults->len > 0) {
        return;
    }
    if (spec->enqueued_len > 0 || spec->imports_len > 0) {
        spec_fail(item,
                  "'continue' gives the sweep its trials, so it cannot be combined "
                  "with 'enqueue' or 'import'");
        return;
    }
    if (self->takes_files && spec->run.checkpoint == CHECKPOINT_NONE) {
        spec_fail(item, "'continue' needs 'run.checkpoint' to pass files on; remove "
                        "'checkpoint: none', or add 'files: false'");
    }
    if (spec->once && self->sources.len > 1) {
        spec_fail(item, "a sweep without 'space' can continue only one trial");
    }
    struct spec_item points = spec_get(item, "points");
    mem_free(spec->enqueued);
    spec->enqueued_len = self->sources.len;
    spec->enqueued =
        mem_alloc_array(spec->enqueued_len * spec->space->len + 1, sizeof(double));
    for (size_t i = 0; i < self->sources.len; i++) {
        spec_read_point(spec_get(spec_at(points, points.node->items[i]), "params"),
                        spec->space, spec->enqueued + i * spec->space->len);
    }
}

void spec_print_continue(const struct sweep_spec *spec, struct strbuf *out)
{
    if (spec->continues != NULL) {
        strbuf_adds(out, spec->continues->printed);
    }
}

enum err_code continue_spec_of_text(const char *text,
                                    const char *file_name,
                                    struct continue_spec **out,
                                    struct err *err)
{
    AUTO_YAML struct yaml_node *root = NULL;
    struct spec_faults faults = { .len = 0 };
    const struct spec_reader reader = { file_name, str_from(text), .faults = &faults };
    if (strstr(text, "continue") == NULL
        || yaml_parse(text, strlen(text), file_name, &root, NULL) != ERR_OK
        || yaml_get(root, "continue") == NULL) {
        return ERR_OK;
    }
    *out = read_continue(spec_item(&reader, yaml_get(root, "continue"), "continue"));
    if (faults.len > 0) {
        continue_spec_cleanup(out);
    }
    return spec_faults_first(&faults, err);
}

struct continue_spec *continue_spec_stored(const char *text)
{
    struct continue_spec *spec = NULL;
    IGNORE_ERR(continue_spec_of_text(text, "", &spec, NULL), "it was accepted");
    return spec;
}

static void source_fini(struct trial_source *source)
{
    mem_free(source->name);
    mem_free(source->run);
    mem_free(source->output_dir);
    mem_free(source->model);
    vec_fini(&source->curve);
    vec_fini(&source->seeds);
}

void continue_spec_cleanup(struct continue_spec **spec)
{
    struct continue_spec *self = mem_take(spec);
    if (self == NULL) {
        return;
    }
    for (size_t i = 0; i < self->sources.len; i++) {
        struct trial_source *source = &self->sources.ptr[i];
        for (size_t k = 0; k < source->seeds.len; k++) {
            source_fini(&source->seeds.ptr[k]);
        }
        source_fini(source);
    }
    vec_fini(&self->sources);
    vec_destroy_all(&self->trials, mem_free);
    vec_destroy_all(&self->patterns, mem_free);
    mem_free(self->sweep);
    mem_free(self->printed);
    mem_free(self);
}

/* ---- inheriting ---- */

void command_text_of(const struct yaml_node *command, struct strbuf *out)
{
    if (command != NULL && command->kind == YAML_SCALAR) {
        strbuf_add_str(out, str_trim(str_from(command->text)));
    }
    for (size_t i = 0; command != NULL && i < command->len; i++) {
        strbuf_adds(out, i > 0 ? " " : "");
        shell_word_add(text_or(command->items[i]->text, ""), "\n", out);
    }
}

/* Without the keys that steer a search. */
static void put_definition(const struct yaml_node *param, struct strbuf *out)
{
    if (param->kind != YAML_MAP) {
        spec_print_flow(param, out);
        return;
    }
    strbuf_addc(out, '{');
    for (size_t i = 0; i < param->len; i++) {
        if (strcmp(param->keys[i]->text, "guess") != 0
            && strcmp(param->keys[i]->text, "fidelity") != 0) {
            spec_print_key(param->keys[i]->text, out);
            spec_print_flow(param->items[i], out);
        }
    }
    strbuf_addc(out, '}');
}

static size_t map_len(const struct yaml_node *map)
{
    return map != NULL && map->kind == YAML_MAP ? map->len : 0;
}

/* `space` or `params`, with the source's entries first; owned. NULL: it is empty. */
static char *merge_params(const char *key,
                          const struct yaml_node *own_root,
                          const struct yaml_node *source_root)
{
    const struct yaml_node *inherited = yaml_get(source_root, key);
    const struct yaml_node *own = yaml_get(own_root, key);
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(SIZE_MAX / 2);
    strbuf_addc(&out, '{');
    for (size_t i = 0; i < map_len(inherited); i++) {
        const char *name = inherited->keys[i]->text;
        if (yaml_get(yaml_get(own_root, "space"), name) == NULL
            && yaml_get(yaml_get(own_root, "params"), name) == NULL) {
            spec_print_key(inherited->keys[i]->text, &out);
            put_definition(inherited->items[i], &out);
        }
    }
    for (size_t i = 0; i < map_len(own); i++) {
        spec_print_key(own->keys[i]->text, &out);
        put_definition(own->items[i], &out);
    }
    strbuf_addc(&out, '}');
    return out.len > strlen("{}") ? strbuf_take(&out) : NULL;
}

enum err_code
continue_text_inherit(char **text, const char *source_text, struct err *err)
{
    AUTO_YAML struct yaml_node *own = NULL;
    AUTO_YAML struct yaml_node *source = NULL;
    if (yaml_parse(*text, strlen(*text), "", &own, err) != ERR_OK
        || yaml_parse(source_text, strlen(source_text), "", &source, err) != ERR_OK) {
        return err->code;
    }
    AUTO_FREE char *space = merge_params("space", own, source);
    AUTO_FREE char *params = merge_params("params", own, source);
    const struct yaml_node *spelling = yaml_get(source, "spelling");
    const struct yaml_node *open = yaml_get(source, "open");
    const struct yaml_node *files = spec_find(own, "continue.files");
    bool takes_files = true;
    IGNORE_ERR(files != NULL && yaml_as_bool(files, &takes_files),
               "the parser reports it");
    const struct {
        const char *key, *value; /* NULL: the key stays as it is */
        bool replaces;
    } keys[] = {
        { "space", space, true },
        { "params", params, true },
        { "search", space != NULL ? "{sampler: random, duplicates: allow}" : NULL,
          true },
        { "spelling", spelling != NULL ? spelling->text : NULL, false },
        { "open", open != NULL ? open->text : NULL, false },
        { "run.checkpoint", takes_files ? "auto" : NULL, false },
    };
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < ARRAY_LEN(keys) && code == ERR_OK; i++) {
        if (keys[i].value != NULL
            && (keys[i].replaces || spec_find(own, keys[i].key) == NULL)) {
            code = spec_text_replace(text, keys[i].key, keys[i].value, err);
        }
    }
    return code;
}
