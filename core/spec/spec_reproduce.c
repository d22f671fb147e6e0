/* SPDX-License-Identifier: Apache-2.0 */
/* spec_reproduce.c – edits a sweep file to run a single point, and lists the keys that
 * affect what a trial computes. */
#include "core/spec/spec_reproduce.h"

#include <inttypes.h>

#include "base/yaml.h"
#include "core/record.h"
#include "core/spec/spec_continue.h"
#include "core/spec/spec_keys.h"
#include "core/spec/spec_seeds.h"
#include "core/spec/spec_set.h"
#include "core/spec/sweep_spec.h"
#include "core/step_tags.h"

#define TAG_TRIAL "winnow.reproduces.trial"

/* As YAML. Reproducing a reproduction keeps the first number. */
static char *original_number(const struct spec_reproduce *of)
{
    AUTO_YAML struct yaml_node *root = NULL;
    const struct yaml_node *tags =
        yaml_parse(of->text, strlen(of->text), "", &root, NULL) == ERR_OK
            ? yaml_get(root, "tags")
            : NULL;
    const struct yaml_node *tag = tags != NULL ? yaml_get(tags, TAG_TRIAL) : NULL;
    uint64_t number =
        of->schedule != NULL ? of->origin : run_of_number(of->number).trial;
    if (tag != NULL && tag->text != NULL) {
        IGNORE_ERR(num_parse_u64(str_from(tag->text), &number), "then it is ignored");
    }
    return mem_printf("'%" PRIu64 "'", number);
}

uint32_t spec_number_for_program(const struct sweep_spec *spec, uint32_t number)
{
    struct run_of of = run_of_number(number);
    uint64_t original = 0;
    const struct trial_source *source = spec_source_of_files(spec, number);
    if (source != NULL && source->number < RUNS_TRIALS_MAX) {
        /* Its files may be named after it. */
        return run_number(source->number, source->repeat > 0 ? source->repeat : of.run);
    }
    for (size_t i = 0; i < spec->tags_len && of.trial == 0; i++) {
        if (strcmp(spec->tags[i].key, TAG_TRIAL) == 0
            && num_parse_u64(str_from(spec->tags[i].value), &original) == ERR_OK
            && original < (of.run > 1 ? RUNS_TRIALS_MAX : RUN_NUMBERS)) {
            return run_number((uint32_t)original, of.run);
        }
    }
    return number;
}

/* The rerun has none of the sweep's limits on files, but is just as isolated. That of
 * an Optuna script always is: it would replace the model with the trial's number. */
static bool keeps_files(const char *text)
{
    AUTO_YAML struct yaml_node *root = NULL;
    const struct yaml_node *key =
        yaml_parse(text, strlen(text), "", &root, NULL) == ERR_OK
            ? yaml_get(root, "keep_files")
            : NULL;
    return (key != NULL && !str_eq_nocase_c(str_from(key->text), "false"))
           || strstr(text, OPTUNA_RUNNER) != NULL;
}

/* As YAML; NULL: those of `text`. A trial's own run, and the run with the first of the
 * current seeds, stand for the whole trial. */
static char *seeds_to_run(const struct spec_reproduce *of, uint32_t seed)
{
    size_t len = of->newest != NULL ? of->newest->seeds_len : 0;
    bool is_trial =
        run_of_number(of->number).run == 1 || (len > 0 && of->newest->seeds[0] == seed);
    if (is_trial && len == 0 && of->seed == NULL) {
        return NULL;
    }
    AUTO_STRBUF struct strbuf list = STRBUF_INIT(YAML_BYTES_MAX);
    strbuf_addf(&list, "[%" PRIu32, seed);
    for (size_t i = 0; is_trial && i < len; i++) {
        if (of->newest->seeds[i] != seed) {
            strbuf_addf(&list, ", %" PRIu32, of->newest->seeds[i]);
        }
    }
    strbuf_addc(&list, ']');
    return strbuf_take(&list);
}

/* A trial with a source has its point there, instead of in `enqueue`. */
static enum err_code keep_source(const struct spec_reproduce *of,
                                 uint32_t seed,
                                 char **text,
                                 struct err *err)
{
    AUTO_YAML struct yaml_node *root = NULL;
    AUTO_STRBUF struct strbuf entry = STRBUF_INIT(YAML_BYTES_MAX);
    uint32_t trial = run_of_number(of->number).trial;
    const struct yaml_node *points =
        yaml_parse(of->text, strlen(of->text), "", &root, NULL) == ERR_OK
            ? spec_find(root, "continue.points")
            : NULL;
    if (points == NULL || trial >= points->len) {
        return ERR_OK;
    }
    AUTO_STRBUF struct strbuf params = STRBUF_INIT(YAML_BYTES_MAX);
    AUTO_CONTINUE_SPEC struct continue_spec *continues = continue_spec_stored(of->text);
    const struct yaml_node *point = points->items[trial];
    const struct yaml_node *seeds = yaml_get(point, "seeds");
    uint32_t run = run_of_number(of->number).run;
    spec_print_flow(yaml_get(point, "params"), &params);
    point = seeds != nullptr && run > 1 && run - 2 < seeds->len ? seeds->items[run - 2]
                                                                : point;
    spec_print_flow(point, &entry);
    /* Further runs would start from one checkpoint, unlike the original's. */
    IGNORE_ERR(continues != nullptr && continues->has_seeds
                   && yaml_get(point, "seeds") == nullptr
                   && spec_text_replace(text, "repeats", nullptr, nullptr),
               "the file lacks the key");
    AUTO_FREE char *list = mem_printf("[%s]", strbuf_cstr(&entry));
    AUTO_FREE char *own_seed = mem_printf("%" PRIu32, seed);
    return spec_text_replace(text, "enqueue", NULL, err) == ERR_OK
                   && spec_text_replace(text, "continue.points", list, err) == ERR_OK
                   && spec_text_replace(text, "continue.points.0.params",
                                        strbuf_cstr(&params), err)
                          == ERR_OK
               ? spec_text_replace(text, "continue.points.0.seed", own_seed, err)
               : err->code;
}

/* A population's only member restarts where the original's ancestors did. */
static enum err_code
set_pruner(const struct spec_reproduce *of, char **text, struct err *err)
{
    if (of->schedule == NULL) {
        return spec_text_replace(text, "stop", "{pruner: none}", err);
    }
    return spec_text_replace(text, "stop.population", "1", err) == ERR_OK
               ? spec_text_replace(text, "stop.schedule", of->schedule, err)
               : err->code;
}

enum err_code
spec_reproduce_text(const struct spec_reproduce *of, char **text_out, struct err *err)
{
    AUTO_FREE char *text = mem_strdup(of->text);
    AUTO_FREE char *name = mem_printf("%.*s-%u-again", NAME_BYTES_MAX - 32, of->name,
                                      run_of_number(of->number).trial);
    AUTO_FREE char *points = mem_printf("[%s]", of->point);
    bool listed = false;
    uint32_t seed =
        seed_from_tag(of->seed, spec_text_run_seed(of->text, of->number, &listed));
    AUTO_FREE char *search = mem_printf("{sampler: random, seed: %" PRIu32 "}", seed);
    AUTO_FREE char *number = original_number(of);
    const struct {
        const char *key, *value;
    } changes[] = {
        { "name", name },
        { "search", search },
        { "budget", of->schedule != NULL ? "{}" : "{trials: 1}" },
        { "enqueue", points },
        { "tags." TAG_REPRODUCES, of->run_id },
        { "tags." TAG_TRIAL, number },
    };
    enum err_code code = set_pruner(of, &text, err);
    for (size_t i = 0; i < ARRAY_LEN(changes) && code == ERR_OK; i++) {
        code = spec_text_replace(&text, changes[i].key, changes[i].value, err);
    }
    code = code == ERR_OK ? keep_source(of, seed, &text, err) : code;
    AUTO_FREE char *seeds = listed ? seeds_to_run(of, seed) : NULL;
    if (code == ERR_OK && seeds != NULL) {
        code = spec_text_replace(&text, "repeats.seeds", seeds, err);
    }
    if (code == ERR_OK) {
        const struct spec_key_names dropped = spec_keys_with(KEY_NOT_REPRODUCED);
        AUTO_CONTINUE_SPEC struct continue_spec *continues = continue_spec_stored(text);
        for (size_t i = 0; i < dropped.len; i++) {
            /* These resume even without an interruption. */
            IGNORE_ERR(((continues == NULL && of->schedule == NULL)
                        || !str_starts(str_from(dropped.ptr[i]), STR_LIT("run.resume")))
                           && spec_text_replace(&text, dropped.ptr[i], NULL, NULL),
                       "the file does not have the key");
        }
        IGNORE_ERR(spec_text_replace(&text, "tags." TAG_STEP_KEY, NULL, NULL),
                   "likewise");
        code = keeps_files(of->text)
                   ? spec_text_replace(&text, "keep_files", "true", err)
                   : ERR_OK;
    }
    if (code == ERR_OK) {
        *text_out = mem_take(&text);
    }
    return code;
}

unsigned spec_keys_changes(const char *keys)
{
    struct str rest = str_from(keys);
    struct str key;
    unsigned found = 0;
    while (str_split_next(&rest, ',', &key)) {
        found |= 1u << spec_key_change(str_trim(key)).kind;
    }
    return found;
}
