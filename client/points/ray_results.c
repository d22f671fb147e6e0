/* SPDX-License-Identifier: Apache-2.0 */
/* ray_results.c – reads the directory of a Ray Tune experiment. Each trial has
 * params.json, result.json with a line per report, and error.txt if it failed. */
#include "client/points/points.h"

#include <stdlib.h>

#include "base/json_reader.h"
#include "base/loose_json.h"
#include "base/sys/fsx.h"
#include "base/sys/walk.h"
#include "core/metric_name.h"
#include "package/blob.h"

#define FILE_BYTES_MAX ((size_t)512 * 1024 * 1024)
#define ITERATION      "training_iteration"

static bool has_file(const char *directory, const char *name)
{
    AUTO_FREE char *path = fsx_path_join(directory, name);
    return fsx_exists(path);
}

json_t *ray_find_experiments(const char *path)
{
    AUTO_JSON json_t *found = json_object();
    AUTO_FREE char *root = NULL;
    if (!fsx_is_dir(path) || fsx_real_path(path, &root, NULL) != ERR_OK) {
        return NULL;
    }
    AUTO_WALK struct walk walk = walk_open(root);
    while (walk_next(&walk)) {
        bool is_trial =
            has_file(walk.path, "params.json") && has_file(walk.path, "result.json");
        if (is_trial) {
            AUTO_FREE char *parent =
                mem_strndup(walk.path, strlen(walk.path) - strlen(walk.name) - 1);
            const char *name = text_base_name(parent);
            if (json_object_get(found, name) == NULL) {
                json_put(found, name, json_array());
            }
            json_push(json_object_get(found, name), json_utf8(walk.path));
        }
        if (is_trial || walk.depth > 0) {
            walk_prune(&walk);
        }
    }
    return json_object_size(found) > 0 ? mem_take(&found) : NULL;
}

/* NOLINTNEXTLINE(misc-no-recursion): parsing limits the depth */
static void flatten(json_t *object, const char *prefix, char separator, json_t *out)
{
    const char *key = NULL;
    json_t *value = NULL;
    json_object_foreach(object, key, value)
    {
        AUTO_FREE char *name = prefix != NULL
                                   ? mem_printf("%s%c%s", prefix, separator, key)
                                   : mem_strdup(key);
        if (json_is_object(value)) {
            flatten(value, name, separator, out);
        } else {
            json_put(out, name, json_incref(value));
        }
    }
}

/* NULL if it is no JSON, such as a line that a crash cut off. */
static json_t *parse_loosely(struct str text)
{
    AUTO_STRBUF struct strbuf strict = STRBUF_INIT(2 * FILE_BYTES_MAX);
    json_t *value = NULL;
    loose_json_add(text, &strict);
    return json_parse(strbuf_cstr(&strict), strict.len, &value, NULL) == ERR_OK ? value
                                                                                : NULL;
}

/* Keeps the latest value of each metric, and the curve of one. */
static void read_reports(struct str text, const char *metric, json_t *trial)
{
    json_t *latest = json_object_get(trial, "metrics");
    for (struct str line; str_split_next(&text, '\n', &line);) {
        AUTO_JSON json_t *report = parse_loosely(line);
        AUTO_JSON json_t *flat = json_object();
        json_object_del(report, "config");
        flatten(report, NULL, '/', flat);
        json_object_update(latest, flat);
        if (json_object_get(flat, metric) != NULL) {
            json_t *curve = json_object_get(trial, "curve");
            json_int_t step = json_int(flat, ITERATION);
            size_t len = json_array_size(curve);
            /* A restored trial repeats steps. */
            while (
                len > 0
                && json_integer_value(json_array_get(json_array_get(curve, len - 1), 0))
                       >= step) {
                json_array_remove(curve, --len);
            }
            json_push(curve, json_pack("[IO]", step, json_object_get(flat, metric)));
        }
    }
}

static void put_hash(json_t *object, const char *key, struct str text)
{
    struct blob_hash hash;
    blob_of_bytes(text_or(text.ptr, ""), text.len, &hash);
    json_put(object, key, json_stringn(hash.hex, 32));
}

static enum err_code
read_trial(const char *directory, const char *metric, json_t *trials, struct err *err)
{
    AUTO_STRBUF struct strbuf params = STRBUF_INIT(FILE_BYTES_MAX);
    AUTO_STRBUF struct strbuf reports = STRBUF_INIT(FILE_BYTES_MAX);
    AUTO_FREE char *params_path = fsx_path_join(directory, "params.json");
    AUTO_FREE char *reports_path = fsx_path_join(directory, "result.json");
    if (fsx_read_text(params_path, &params, err) != ERR_OK
        || fsx_read_text(reports_path, &reports, err) != ERR_OK) {
        return err->code;
    }
    AUTO_JSON json_t *config = parse_loosely(strbuf_str(&params));
    if (!json_is_object(config)) {
        return err_set(err, ERR_INVALID, "'%s' is not a JSON object", params_path);
    }
    json_t *trial = json_pack("{s{}s{}s[]}", "params", "metrics", "curve");
    json_push(trials, trial);
    flatten(config, NULL, '.', json_object_get(trial, "params"));
    read_reports(strbuf_str(&reports), metric, trial);
    const json_t *latest = json_object_get(trial, "metrics");
    int64_t end_ms = (int64_t)(json_num(latest, "timestamp") * 1000);
    json_put_i64(trial, "end_time", end_ms);
    json_put_i64(trial, "start_time",
                 end_ms - (int64_t)(json_num(latest, "time_total_s") * 1000));
    json_put_i64(trial, "step", json_int(latest, ITERATION));
    json_put_str(trial, "state",
                 has_file(directory, "error.txt") ? "failed"
                 : json_object_size(latest) > 0   ? "finished"
                                                  : "waiting");
    put_hash(trial, "id", str_from(text_base_name(directory)));
    put_hash(trial, "digest", strbuf_str(&reports));
    return ERR_OK;
}

/* Tune sets `done` in the report at which it stops a trial, also at the longest length.
 */
static void mark_pruned(const json_t *trials)
{
    json_int_t longest = 0;
    for (size_t i = 0; i < json_array_size(trials); i++) {
        json_int_t step = json_int(json_array_get(trials, i), "step");
        longest = step > longest ? step : longest;
    }
    for (size_t i = 0; i < json_array_size(trials); i++) {
        json_t *trial = json_array_get(trials, i);
        if (json_flag(json_object_get(trial, "metrics"), "done")) {
            json_put_str(trial, "state",
                         json_int(trial, "step") < longest ? "pruned" : "finished");
        }
    }
}

static int compare_starts(const void *left, const void *right)
{
    json_int_t a = json_int(*(void *const *)left, "start_time");
    json_int_t b = json_int(*(void *const *)right, "start_time");
    return a == 0 || b == 0 ? (a == 0) - (b == 0)
                            : (a > b) - (a < b); /* waiting last */
}

/* In the order of their starts. */
static enum err_code
read_trials(const json_t *directories, const char *metric, json_t *out, struct err *err)
{
    AUTO_JSON json_t *trials = json_array();
    size_t len = json_array_size(directories);
    AUTO_FREE void **sorted = mem_alloc_array(len, sizeof *sorted);
    for (size_t i = 0; i < len; i++) {
        if (read_trial(json_string_value(json_array_get(directories, i)), metric,
                       trials, err)
            != ERR_OK) {
            return err->code;
        }
        sorted[i] = json_array_get(trials, i);
    }
    mark_pruned(trials);
    qsort(sorted, len, sizeof *sorted, compare_starts);
    for (size_t i = 0; i < len; i++) {
        json_put_i64(sorted[i], "number", (int64_t)i);
        json_push(out, json_incref(sorted[i]));
    }
    return ERR_OK;
}

static enum err_code
choose_experiment(json_t *experiments, const char **name, struct err *err)
{
    const char *first = json_object_iter_key(json_object_iter(experiments));
    *name = *name == NULL && json_object_size(experiments) == 1 ? first : *name;
    return *name != NULL && json_object_get(experiments, *name) != NULL
               ? ERR_OK
               : err_set(err, ERR_INVALID,
                         "choose one of Tune's experiments by its directory or with "
                         "--study, such as '%s'",
                         first);
}

enum err_code ray_read_rows(json_t *experiments,
                            const char *name,
                            struct strbuf *out,
                            struct err *err)
{
    AUTO_JSON json_t *trials = json_array();
    if (choose_experiment(experiments, &name, err) != ERR_OK
        || read_trials(json_object_get(experiments, name), "", trials, err) != ERR_OK) {
        return err->code;
    }
    json_emit(trials, out, false);
    return ERR_OK;
}

/* The `metric` of TuneConfig, if it had one; owned. Its `mode` is only in a pickle. */
static char *recorded_objective(const char *directory)
{
    AUTO_WALK struct walk walk = walk_open(directory);
    while (walk_next(&walk)) {
        AUTO_STRBUF struct strbuf text = STRBUF_INIT(FILE_BYTES_MAX);
        walk_prune(&walk);
        if (text_has_head(walk.name, "experiment_state", '-')
            && fsx_read_text(walk.path, &text, NULL) == ERR_OK) {
            AUTO_JSON json_t *state = parse_loosely(strbuf_str(&text));
            return mem_strdup(
                json_str(json_object_get(state, "runner_data"), "_metric"));
        }
    }
    return NULL;
}

static const char *guess_objective(const json_t *trials)
{
    const char *best = ITERATION;
    enum metric_role best_role = METRIC_ROLE_AUXILIARY;
    for (size_t i = 0; i < json_array_size(trials); i++) {
        const char *name = NULL;
        json_t *value = NULL;
        json_object_foreach(json_object_get(json_array_get(trials, i), "metrics"), name,
                            value)
        {
            enum metric_role role = metric_role_of(str_from(name));
            if (json_is_real(value) && role > best_role) {
                best = name;
                best_role = role;
            }
        }
    }
    return best;
}

enum err_code
ray_read_study(json_t *experiments, const char *name, json_t **out, struct err *err)
{
    AUTO_JSON json_t *preview = json_array();
    AUTO_JSON json_t *trials = json_array();
    if (choose_experiment(experiments, &name, err) != ERR_OK
        || read_trials(json_object_get(experiments, name), "", preview, err)
               != ERR_OK) {
        return err->code;
    }
    bool known = false;
    const char *trial =
        json_string_value(json_array_get(json_object_get(experiments, name), 0));
    AUTO_FREE char *directory =
        mem_strndup(trial, (size_t)(text_base_name(trial) - trial));
    AUTO_FREE char *recorded = recorded_objective(directory);
    const char *metric = text_or(recorded, guess_objective(preview));
    const char *goal = metric_is_max(str_from(metric), &known) ? "max" : "min";
    if (read_trials(json_object_get(experiments, name), metric, trials, err)
        != ERR_OK) {
        return err->code;
    }
    AUTO_FREE char *note =
        mem_printf("assuming the objective '%s' (%s); choose another "
                   "with --metric and --goal of `winnow best`",
                   metric, goal);
    *out =
        json_pack("{sos[{ssss}]s[s]sO}", "optuna_study", json_utf8(name), "objectives",
                  "metric", metric, "goal", goal, "notes", note, "trials", trials);
    put_hash(*out, "id", str_from(directory));
    return ERR_OK;
}
