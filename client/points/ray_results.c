/* SPDX-License-Identifier: Apache-2.0 */
/* ray_results.c – reads the directory of a Ray Tune experiment. Each trial has
 * params.json, result.json with a line per report, and error.txt if it failed. Beside
 * them are Tune's snapshots, experiment_state-TIME.json, and the settings in tuner.pkl.
 */
#include "client/points/points.h"

#include <math.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "base/json_reader.h"
#include "base/loose_json.h"
#include "base/minmax.h"
#include "base/sys/fsx.h"
#include "base/sys/walk.h"
#include "core/metric_name.h"
#include "metrics/metric_line.h"
#include "package/blob.h"

#define FILE_BYTES_MAX ((size_t)512 * 1024 * 1024)
#define SETTINGS_FILE  "tuner.pkl"
#define ITERATION      "training_iteration"

/* Opcodes of Python's pickle protocol 4 and later. */
#define PICKLE_MEMOIZE      "\x94"
#define PICKLE_SHORT_STRING "\x8c"
#define PICKLE_NONE         "N"
#define PICKLE_DICT         "}"

struct experiment {
    char *directory;
    json_t *trial_directories; /* of the newest run */
    json_t *snapshots; /* its trials by the names of their directories; NULL: no file */
    size_t older_trials;
    char *metric, *mode; /* NULL: not recorded */
    /* There is a scheduler, and no stopper or function that may also end trials. */
    bool only_scheduler_stops;
    char *time_attribute; /* the scheduler's; NULL: ITERATION */
    double max_time;      /* its max_t; infinite: none */
};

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

/* Empty if the file cannot be read. */
static struct str
read_optional(const char *directory, const char *name, struct strbuf *out)
{
    AUTO_FREE char *path = fsx_path_join(directory, name);
    return fsx_read_file(path, out, NULL) == ERR_OK ? strbuf_str(out) : STR_LIT("");
}

/* ---- tuner.pkl, which is only searched: loading it would run code ---- */

/* The pickle from the value of the first attribute whose name ends in `key` and whose
 * value has that opcode: TuneConfig's attribute, or else its scheduler's. */
static struct str pickled_value(struct str pickle, const char *key, const char *opcode)
{
    AUTO_FREE char *head = mem_printf("%s" PICKLE_MEMOIZE "%s", key, opcode);
    return str_sub(pickle, str_find(pickle, str_from(head)) + strlen(head), pickle.len);
}

static char *pickled_string(struct str pickle, const char *key)
{
    struct str rest = pickled_value(pickle, key, PICKLE_SHORT_STRING);
    struct str value = str_sub(rest, 1, (uint8_t)str_at(rest, 0));
    return metric_name_is_valid(value) ? mem_strndup(value.ptr, value.len) : NULL;
}

/* Integers have 1, 2 or 4 bytes in little-endian order, and floats 8 in big-endian. */
static double pickled_number(struct str pickle, const char *key)
{
    struct str rest = pickled_value(pickle, key, "");
    char opcode = str_at(rest, 0);
    size_t len = opcode == 'K' ? 1 : opcode == 'M' ? 2 : opcode == 'J' ? 4 : 8;
    uint64_t bits = 0;
    for (size_t i = 0; i < len; i++) {
        bits = bits << 8 | (uint8_t)str_at(rest, len == 8 ? 1 + i : len - i);
    }
    double real = 0;
    memcpy(&real, &bits, sizeof real);
    return len < 8 ? (double)bits : opcode == 'G' ? real : (double)INFINITY;
}

static void read_settings(struct experiment *self)
{
    AUTO_STRBUF struct strbuf bytes = STRBUF_INIT(FILE_BYTES_MAX);
    struct str pickle = read_optional(self->directory, SETTINGS_FILE, &bytes);
    self->metric =
        self->metric != NULL ? self->metric : pickled_string(pickle, "metric");
    AUTO_FREE char *mode = pickled_string(pickle, "mode");
    if (self->metric != NULL && mode != NULL
        && (strcmp(mode, "min") == 0 || strcmp(mode, "max") == 0)) {
        self->mode = mem_take(&mode);
    }
    self->only_scheduler_stops =
        pickled_value(pickle, "scheduler", PICKLE_NONE).len == 0
        && (pickled_value(pickle, "stop", PICKLE_NONE).len > 0
            || pickled_value(pickle, "stop", PICKLE_DICT).len > 0);
    self->time_attribute = pickled_string(pickle, "_time_attr");
    self->max_time =
        fmin(pickled_number(pickle, "_max_t"), pickled_number(pickle, "_max_t_attr"));
}

/* ---- the experiment ---- */

/* Each start of Tune writes a snapshot with the time in its name. Like Tune, this takes
 * the last name. Owned; NULL: there is none. */
static char *find_newest_snapshot(const char *directory, size_t *count_out)
{
    char *newest = NULL;
    AUTO_WALK struct walk walk = walk_open(directory);
    while (walk_next(&walk)) {
        walk_prune(&walk);
        if (!text_has_head(walk.name, "experiment_state", '-')) {
            continue;
        }
        ++*count_out;
        if (newest == NULL || strcmp(walk.name, newest) > 0) {
            mem_free(newest);
            newest = mem_strdup(walk.name);
        }
    }
    return newest;
}

static enum err_code read_snapshot(struct experiment *self,
                                   const char *file,
                                   double *start_out,
                                   struct err *err)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(FILE_BYTES_MAX);
    AUTO_JSON json_t *state =
        parse_loosely(read_optional(self->directory, file, &text));
    if (!json_is_object(state)) {
        return err_set(err, ERR_INVALID,
                       "cannot read '%s/%s' as JSON: try again if Tune is writing it, "
                       "or move it away",
                       self->directory, file);
    }
    const json_t *trials = json_object_get(state, "trial_data");
    self->snapshots = json_object();
    for (size_t i = 0; i < json_array_size(trials); i++) {
        const char *entry =
            json_string_value(json_array_get(json_array_get(trials, i), 0));
        AUTO_JSON json_t *trial = parse_loosely(str_from(text_or(entry, "")));
        const char *name = json_str(trial, "relative_logdir");
        if (name != NULL) {
            json_put_i64(trial, "position", (int64_t)i + 1);
            json_put(self->snapshots, name, json_incref(trial));
        }
    }
    self->metric =
        mem_strdup(json_str(json_object_get(state, "runner_data"), "_metric"));
    *start_out = json_num(json_object_get(state, "stats"), "start_time");
    return ERR_OK;
}

/* In seconds; 0: unknown. */
static double modified_at(const char *directory, const char *name)
{
    struct stat status;
    AUTO_FREE char *path = fsx_path_join(directory, name);
    return stat(path, &status) == 0
               ? (double)status.st_mtim.tv_sec + (double)status.st_mtim.tv_nsec / 1e9
               : 0;
}

/* Keeps the trials of the newest run. Returns when the last of the others started. */
static double select_trials(struct experiment *self, const json_t *all, bool has_older)
{
    double older_start = 0;
    for (size_t i = 0; i < json_array_size(all); i++) {
        const char *path = json_string_value(json_array_get(all, i));
        if (!has_older
            || json_object_get(self->snapshots, text_base_name(path)) != NULL) {
            json_push(self->trial_directories, json_incref(json_array_get(all, i)));
        } else {
            self->older_trials++;
            older_start = fmax(older_start, modified_at(path, "params.json"));
        }
    }
    return older_start;
}

static enum err_code experiment_read(json_t *experiments,
                                     const char *name,
                                     struct experiment *out,
                                     struct err *err)
{
    const char *first = json_object_iter_key(json_object_iter(experiments));
    name = name == NULL && json_object_size(experiments) == 1 ? first : name;
    const json_t *all = name != NULL ? json_object_get(experiments, name) : NULL;
    if (all == NULL) {
        return err_set(err, ERR_INVALID,
                       "choose one of Tune's experiments by its directory or with "
                       "--study, such as '%s'",
                       first);
    }
    const char *trial = json_string_value(json_array_get(all, 0));
    out->directory = mem_strndup(trial, (size_t)(text_base_name(trial) - trial) - 1);
    out->trial_directories = json_array();
    size_t snapshots = 0;
    double start = 0;
    AUTO_FREE char *newest = find_newest_snapshot(out->directory, &snapshots);
    if (newest != NULL && read_snapshot(out, newest, &start, err) != ERR_OK) {
        return err->code;
    }
    double older_start = select_trials(out, all, snapshots > 1);
    if (json_array_size(out->trial_directories) == 0) {
        return err_set(err, ERR_INVALID,
                       "Tune's newest run has no trials: move '%s/%s' away to import "
                       "the run before it",
                       out->directory, newest);
    }
    /* Tuner writes its settings just before the start, and tune.run leaves old ones. */
    double written = modified_at(out->directory, SETTINGS_FILE);
    if (out->older_trials == 0 || (written > older_start && written <= start)) {
        read_settings(out);
    }
    return ERR_OK;
}

static void experiment_fini(struct experiment *self)
{
    mem_free(self->directory);
    json_decref(self->trial_directories);
    json_decref(self->snapshots);
    mem_free(self->time_attribute);
    mem_free(self->metric);
    mem_free(self->mode);
}

/* ---- its trials ---- */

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
    json_put_str(trial, "directory", directory);
    put_hash(trial, "id", str_from(directory));
    put_hash(trial, "digest", strbuf_str(&reports));
    return ERR_OK;
}

/* Whether a metric has reached its value in RunConfig's `stop`. */
static bool reached_target(const json_t *snapshot, const json_t *latest)
{
    const char *metric = NULL;
    json_t *target = NULL;
    json_object_foreach(json_object_get(snapshot, "stopping_criterion"), metric, target)
    {
        const json_t *value = json_object_get(latest, metric);
        if (json_is_number(value)
            && json_number_value(value) >= json_number_value(target)) {
            return true;
        }
    }
    return false;
}

static const json_t *snapshot_of(const struct experiment *self, const json_t *trial)
{
    return json_object_get(self->snapshots,
                           text_base_name(json_text(trial, "directory")));
}

/* Tune does not record why it stopped a trial, so all other causes must be ruled out.
 */
static bool
was_pruned(const struct experiment *self, const json_t *trial, json_int_t longest)
{
    const json_t *latest = json_object_get(trial, "metrics");
    return self->only_scheduler_stops && json_int(trial, "step") < longest
           && json_num(latest, text_or(self->time_attribute, ITERATION))
                  < self->max_time
           && !reached_target(snapshot_of(self, trial), latest);
}

/* Tune sets `done` in the report at which it stops a trial, for whatever reason. If the
 * function returns instead, only the snapshot tells it from an interrupted one. */
static const char *
state_of(const struct experiment *self, const json_t *trial, json_int_t longest)
{
    const json_t *latest = json_object_get(trial, "metrics");
    if (json_flag(latest, "done")) {
        return was_pruned(self, trial, longest) ? "pruned" : "finished";
    }
    const char *status =
        self->snapshots != NULL ? json_text(snapshot_of(self, trial), "status")
        : has_file(json_text(trial, "directory"), "error.txt") ? "ERROR"
                                                               : "TERMINATED";
    return strcmp(status, "ERROR") == 0        ? "failed"
           : json_object_size(latest) == 0     ? "waiting"
           : strcmp(status, "TERMINATED") == 0 ? "finished"
                                               : "running";
}

/* 0 is unknown, and comes last. */
static int compare_field(const void *left, const void *right, const char *key)
{
    json_int_t a = json_int(*(void *const *)left, key);
    json_int_t b = json_int(*(void *const *)right, key);
    return a == 0 || b == 0 ? (a == 0) - (b == 0) : (a > b) - (a < b);
}

static int compare_trials(const void *left, const void *right)
{
    int order = compare_field(left, right, "position");
    return order != 0 ? order : compare_field(left, right, "start_time");
}

/* Runs are numbered by their start, and the first of equally good trials is the best.
 * Tune's times are whole seconds, which would leave that order to chance. */
static void order_starts(const json_t *trials)
{
    json_int_t next_ms = INT64_MAX;
    for (size_t i = json_array_size(trials); i-- > 0;) {
        json_t *trial = json_array_get(trials, i);
        json_int_t start_ms = json_int(trial, "start_time");
        if (start_ms > 0) {
            next_ms = start_ms < next_ms ? start_ms : next_ms - 1;
            json_put_i64(trial, "start_time", next_ms);
        }
    }
}

/* In Tune's order. */
static enum err_code read_trials(const struct experiment *self,
                                 const char *metric,
                                 json_t *out,
                                 struct err *err)
{
    const json_t *directories = self->trial_directories;
    json_int_t longest = 0;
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
        json_copy_member(snapshot_of(self, sorted[i]), "position", sorted[i],
                         "position");
        json_int_t step = json_int(sorted[i], "step");
        longest = MAX_OF(step, longest);
    }
    qsort(sorted, len, sizeof *sorted, compare_trials);
    for (size_t i = 0; i < len; i++) {
        json_put_i64(sorted[i], "number", (int64_t)i);
        json_put_str(sorted[i], "state", state_of(self, sorted[i], longest));
        json_push(out, json_incref(sorted[i]));
    }
    order_starts(out);
    return ERR_OK;
}

static bool is_maximized(const struct experiment *self, const char *metric)
{
    bool known = false;
    return self->mode != NULL ? strcmp(self->mode, "max") == 0
                              : metric_is_max(str_from(metric), &known) && known;
}

/* As get_best_result: the first trial with the best last value, whatever its state. */
static json_t *best_of_tune(const json_t *trials, const char *metric, bool maximize)
{
    json_t *best = NULL;
    double least = (double)INFINITY;
    for (size_t i = 0; i < json_array_size(trials); i++) {
        const json_t *latest = json_object_get(json_array_get(trials, i), "metrics");
        double loss = (maximize ? -1 : 1) * json_num(latest, metric);
        if (json_is_number(json_object_get(latest, metric)) && loss < least) {
            best = json_array_get(trials, i);
            least = loss;
        }
    }
    return best;
}

#define OLDER_NOTE "skipped %zu trial%s of older runs with the same name, as Tune does"

enum err_code ray_read_rows(json_t *experiments,
                            struct study_choice choice,
                            struct strbuf *out,
                            struct err *err)
{
    AUTO_JSON json_t *trials = json_array();
    CLEANUP(experiment_fini) struct experiment experiment = { .directory = NULL };
    if (experiment_read(experiments, choice.name, &experiment, err) != ERR_OK
        || read_trials(&experiment, "", trials, err) != ERR_OK) {
        return err->code;
    }
    if (experiment.older_trials > 0 && choice.warn != NULL) {
        choice.warn(OLDER_NOTE, experiment.older_trials,
                    experiment.older_trials == 1 ? "" : "s");
    }
    const char *metric = text_or(experiment.metric, "");
    json_t *best = best_of_tune(trials, metric, is_maximized(&experiment, metric));
    if (strcmp(json_text(best, "state"), "pruned") == 0) {
        json_put_str(best, "state", "finished"); /* as in a copy */
    }
    json_emit(trials, out, false);
    return ERR_OK;
}

/* ---- as a study ---- */

/* Replaces what Tune adds to every report with the run's name, tags and error. */
static void describe_run(const struct experiment *self, json_t *trial)
{
    static const char *const added[] = { ITERATION,
                                         "iterations_since_restore",
                                         "pid",
                                         "time_since_restore",
                                         "time_this_iter_s",
                                         "timestamp",
                                         "trial_id" };
    const char *directory = json_text(trial, "directory");
    const json_t *snapshot = snapshot_of(self, trial);
    json_t *latest = json_object_get(trial, "metrics");
    json_t *tags = json_object_with("tune.directory", directory);
    json_put_optional(tags, "tune.checkpoint", json_str(latest, "checkpoint_dir_name"));
    json_copy_member(trial, "state", tags, "trial.state");
    json_put(trial, "tags", tags);
    json_put_str(trial, "name",
                 text_or(json_str(snapshot, "trial_id"), text_base_name(directory)));
    for (size_t i = 0; i < ARRAY_LEN(added); i++) {
        json_object_del(latest, added[i]);
    }
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(FILE_BYTES_MAX);
    struct str traceback = str_trim(read_optional(directory, "error.txt", &text));
    for (struct str line;
         traceback.len > 0 && str_split_next(&traceback, '\n', &line);) {
        AUTO_FREE char *last = mem_strndup(line.ptr, line.len);
        json_put(trial, "error", json_utf8(last));
    }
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

/* A pruned trial would rank after all finished ones. */
static void follow_best_of_tune(json_t *study, json_t *best)
{
    const char *state = json_text(best, "state");
    if (strcmp(state, "pruned") == 0) {
        import_report_note(study,
                           "trial %s counts as finished, because it is Tune's best; "
                           "the scheduler stopped it at iteration %lld",
                           json_text(best, "name"), (long long)json_int(best, "step"));
        json_put_str(best, "state", "finished");
        json_copy_member(best, "state", json_object_get(best, "tags"), "trial.state");
    } else if (strcmp(state, "failed") == 0) {
        import_report_note(study, "Tune's best trial, %s, failed and is not ranked",
                           json_text(best, "name"));
    }
}

static void
note_guesses(const struct experiment *self, const char *metric, json_t *study)
{
    const char *verb = is_maximized(self, metric) ? "maximized" : "minimized";
    if (self->older_trials > 0) {
        import_report_note(study, OLDER_NOTE, self->older_trials,
                           self->older_trials == 1 ? "" : "s");
    }
    if (self->metric == NULL) {
        import_report_note(study,
                           "Tune recorded no objective, so '%s' is assumed, and is %s; "
                           "choose another with --metric and --goal of `winnow best`",
                           metric, verb);
    } else if (self->mode == NULL) {
        import_report_note(
            study,
            "Tune recorded no mode for this run, so the goal is a guess: "
            "'%s' is %s; change it with --goal of `winnow best`",
            metric, verb);
    }
}

enum err_code
ray_read_study(json_t *experiments, const char *name, json_t **out, struct err *err)
{
    AUTO_JSON json_t *preview = json_array();
    AUTO_JSON json_t *trials = json_array();
    CLEANUP(experiment_fini) struct experiment experiment = { .directory = NULL };
    if (experiment_read(experiments, name, &experiment, err) != ERR_OK
        || (experiment.metric == NULL
            && read_trials(&experiment, "", preview, err) != ERR_OK)) {
        return err->code;
    }
    const char *metric = text_or(experiment.metric, guess_objective(preview));
    if (read_trials(&experiment, metric, trials, err) != ERR_OK) {
        return err->code;
    }
    for (size_t i = 0; i < json_array_size(trials); i++) {
        describe_run(&experiment, json_array_get(trials, i));
    }
    *out = json_pack("{sss[{ssss*}]s[]sO}", "optuna_study",
                     text_base_name(experiment.directory), "objectives", "metric",
                     metric, "goal", experiment.mode, "notes", "trials", trials);
    put_hash(*out, "id", str_from(experiment.directory));
    note_guesses(&experiment, metric, *out);
    follow_best_of_tune(
        *out, best_of_tune(trials, metric, is_maximized(&experiment, metric)));
    return ERR_OK;
}
