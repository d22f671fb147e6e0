/* SPDX-License-Identifier: Apache-2.0 */
/* export_mlflow.c – a folder that MLflow opens, made of runs, models and files.
 *
 * Reads one run after another, so the memory it takes does not grow with their number.
 * Owns what is chosen and how a change is noticed. Does not know MLflow's files. */
#include "client/mlflow/export/export_mlflow.h"

#include <inttypes.h>
#include <string.h>

#include "base/json_reader.h"
#include "base/mem.h"
#include "base/str.h"
#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "client/mlflow/mlruns.h"
#include "client/mlflow/registry_words.h"
#include "core/tracking/artifact_path.h"

/* Rows of a search read at once. */
#define ROWS_PAGE 1000
/* Points read at once. */
#define POINTS_PAGE 20000
/* Text of so many points, and to spare. */
#define POINTS_BYTES_MAX ((size_t)4 * 1024 * 1024)
/* Between lines of progress. */
#define PROGRESS_MS 3000

struct job {
    struct look *look;
    const struct mlflow_export_config *config;
    struct mlruns *mlruns;
    uint64_t counts[TARGET_CHANGED + 1]; /* of runs */
    uint64_t left_out;
    uint64_t external; /* see count_external */
    bool has_default;  /* the experiment was added */
    bool has_sweeps, has_models;
    struct mono say_next; /* progress */
};

/* Everything is exported, not just some runs. */
static bool is_whole(const struct job *job)
{
    return job->config->names_len == 0 && job->config->filter == NULL;
}

static void report(void *ctx, const char *whose, const char *what, const char *why)
{
    struct job *job = ctx;
    job->left_out++;
    job->config->warn("%s: skipped %s: %s", whose, what, why);
}

static void report_modified(void *ctx, const char *kind, const char *name)
{
    const struct job *job = ctx;
    job->config->warn("%s '%s' was not updated, because it was modified in '%s'", kind,
                      name, job->config->dir);
}

/* Counts artifact directories that the export only refers to. */
static void count_external(struct job *job, const json_t *object)
{
    const char *uri = json_text(json_object_get(object, "info"), "artifact_uri");
    job->external += str_starts(str_from(uri), STR_LIT("mlflow-artifacts:")) ? 0 : 1;
}

/* ---- stamps ---- */

/* Stands for the texts of the values: 16 digits for each. */
static char *stamp_of(const json_t *const *values, size_t len)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(len * 16 + 2);
    strbuf_addc(&out, '1'); /* the form of what is written */
    for (size_t i = 0; i < len; i++) {
        AUTO_FREE char *text = json_dump_line(values[i]);
        strbuf_addf(&out, "%016" PRIx64, str_hash64(str_from(text)));
    }
    return strbuf_take(&out);
}

/* ---- files ---- */

/* Appends the files of a run or logged model: [{path, hash, state, …}, …]. */
static enum err_code
find_files(struct job *job, const char *holder, json_t *files, struct err *err)
{
    /* A sweep's trials have files of their own, which a list of it would hold too; the
     * level below its own folder has not. */
    AUTO_JSON json_t *args = json_object();
    AUTO_JSON json_t *level = NULL;
    json_put_str(args, "run", holder);
    json_put_bool(args, "level", true);
    enum err_code code = look_query(job->look, "artifacts", args, &level, err);
    json_object_del(args, "level");
    for (size_t i = 0; i < json_array_size(level) && code == ERR_OK; i++) {
        json_t *entry = json_array_get(level, i);
        AUTO_JSON json_t *below = NULL;
        if (!json_flag(entry, "folder")) {
            json_push(files, json_incref(entry));
            continue;
        }
        json_put_str(args, "path", json_text(entry, "path"));
        code = look_query(job->look, "artifacts", args, &below, err);
        if (code == ERR_OK) {
            IGNORE_ERR(json_array_extend(files, below), "fails only without memory");
        }
    }
    return code;
}

static enum err_code
write_file(struct job *job, const char *holder, const json_t *file, struct err *err)
{
    const char *path = json_text(file, "path");
    AUTO_FD int fd = -1;
    if (strcmp(json_text(file, "state"), "here") != 0) {
        report(job, holder, path, "its content is not stored in this home");
        return ERR_OK;
    }
    enum err_code code = mlruns_open_artifact(job->mlruns, path, &fd, err);
    if (code != ERR_OK || fd < 0) {
        return code;
    }
    code = look_receive(job->look, json_text(file, "hash"), fd, err);
    if (code == ERR_CORRUPT || code == ERR_NOTFOUND) {
        report(job, holder, path, err->msg);
        code = mlruns_drop_artifact(job->mlruns, path, err);
    }
    return code;
}

static enum err_code
write_files(struct job *job, const char *holder, const json_t *files, struct err *err)
{
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < json_array_size(files) && code == ERR_OK; i++) {
        code = write_file(job, holder, json_array_get(files, i), err);
    }
    return code;
}

/* ---- metrics ---- */

static enum err_code
write_points(struct job *job, const char *run, const char *key, int fd, struct err *err)
{
    AUTO_JSON json_t *args = json_object();
    AUTO_STRBUF struct strbuf lines = STRBUF_INIT(POINTS_BYTES_MAX);
    enum err_code code = ERR_OK;
    size_t len = POINTS_PAGE;
    json_put_str(args, "run", run);
    json_put_str(args, "key", key);
    json_put_i64(args, "limit", POINTS_PAGE);
    for (int64_t at = 0; code == ERR_OK && len == POINTS_PAGE; at += POINTS_PAGE) {
        AUTO_JSON json_t *points = NULL;
        json_put_i64(args, "offset", at);
        code = look_query(job->look, "metrics", args, &points, err);
        len = json_array_size(points);
        strbuf_reset(&lines);
        for (size_t i = 0; i < len; i++) {
            mlruns_add_point(json_array_get(points, i), &lines);
        }
        code = code == ERR_OK ? fsx_write_all(fd, lines.ptr, lines.len, err) : code;
    }
    return code;
}

/* A metric of one point, as most results of trials are, is its latest. */
static enum err_code write_point(const json_t *latest, int fd, struct err *err)
{
    AUTO_STRBUF struct strbuf line = STRBUF_INIT(POINTS_BYTES_MAX);
    mlruns_add_point(latest, &line);
    return fsx_write_all(fd, line.ptr, line.len, err);
}

static enum err_code
write_metrics(struct job *job, const char *run, const json_t *latest, struct err *err)
{
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < json_array_size(latest) && code == ERR_OK; i++) {
        const json_t *metric = json_array_get(latest, i);
        const char *key = json_text(metric, "key");
        bool single = json_int(metric, "count") == 1;
        AUTO_FD int fd = -1;
        code = mlruns_open_metric(job->mlruns, key, &fd, err);
        if (code == ERR_OK && fd >= 0) {
            code = single ? write_point(metric, fd, err)
                          : write_points(job, run, key, fd, err);
        }
    }
    return code;
}

/* ---- logged models ---- */

static enum err_code write_logged_model(struct job *job, json_t *model, struct err *err)
{
    AUTO_JSON json_t *files = json_array();
    enum target_found found = TARGET_SAME;
    const char *id = json_text(json_object_get(model, "info"), "model_id");
    enum err_code code = find_files(job, id, files, err);
    if (code != ERR_OK) {
        return code;
    }
    const json_t *const whole[] = { model, files };
    AUTO_FREE char *stamp = stamp_of(whole, ARRAY_LEN(whole));
    code = mlruns_begin_logged_model(job->mlruns, model, stamp, &found, err);
    count_external(job, model);
    if (found == TARGET_CHANGED) {
        report_modified(job, "logged model", id);
    }
    if (code != ERR_OK || found != TARGET_OPEN) {
        return code;
    }
    code = write_files(job, id, files, err);
    return code == ERR_OK ? mlruns_end(job->mlruns, err) : code;
}

/* Those that a run made. */
static enum err_code write_outputs(struct job *job, const json_t *run, struct err *err)
{
    const json_t *outputs =
        json_object_get(json_object_get(run, "outputs"), "model_outputs");
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < json_array_size(outputs) && code == ERR_OK; i++) {
        AUTO_JSON json_t *args = json_object();
        AUTO_JSON json_t *answer = NULL;
        json_put_str(args, "model_id",
                     json_text(json_array_get(outputs, i), "model_id"));
        code = look_track(job->look, EP_LOGGED_MODEL_GET, args, &answer, err);
        if (code == ERR_NOTFOUND) {
            code = ERR_OK; /* deleted since */
        } else if (code == ERR_OK) {
            code = write_logged_model(job, json_object_get(answer, "model"), err);
        }
    }
    return code;
}

/* ---- runs ---- */

static void tell_progress(struct job *job)
{
    struct mono now = clock_mono();
    if (!job->config->quiet && !mono_before(now, job->say_next)) {
        job->say_next = mono_add_ms(now, PROGRESS_MS);
        job->config->warn("%" PRIu64 " runs so far", job->counts[TARGET_OPEN]
                                                         + job->counts[TARGET_SAME]
                                                         + job->counts[TARGET_CHANGED]);
    }
}

static enum err_code write_run(struct job *job, const char *id, struct err *err)
{
    AUTO_JSON json_t *args = json_object();
    AUTO_JSON json_t *of = json_object();
    AUTO_JSON json_t *answer = NULL;
    AUTO_JSON json_t *latest = NULL;
    AUTO_JSON json_t *files = json_array();
    enum target_found found = TARGET_SAME;
    json_put_str(args, "run_id", id);
    json_put_str(of, "run", id);
    if (look_track(job->look, EP_RUN_GET, args, &answer, err) != ERR_OK
        || look_query(job->look, "metrics", of, &latest, err) != ERR_OK
        || find_files(job, id, files, err) != ERR_OK) {
        return err->code;
    }
    const json_t *run = json_object_get(answer, "run");
    const json_t *const whole[] = { run, latest, files };
    AUTO_FREE char *stamp = stamp_of(whole, ARRAY_LEN(whole));
    enum err_code code = mlruns_begin_run(job->mlruns, run, stamp, &found, err);
    job->counts[found]++;
    count_external(job, run);
    if (found == TARGET_CHANGED) {
        report_modified(job, "run", id);
    }
    if (code != ERR_OK || found != TARGET_OPEN) {
        return code;
    }
    if (write_metrics(job, id, latest, err) != ERR_OK
        || write_files(job, id, files, err) != ERR_OK
        || mlruns_end(job->mlruns, err) != ERR_OK) {
        return err->code;
    }
    return is_whole(job) ? ERR_OK : write_outputs(job, run, err);
}

typedef enum err_code (*object_fn)(struct job *job, json_t *object, struct err *err);

/* A search, and what to do with each row. */
struct listing {
    const char *query;         /* of store_query; NULL: … */
    enum endpoint_id endpoint; /* … this endpoint of MLflow's interface */
    const char *member;        /* of the response, with the rows */
    json_t *args;              /* owned; may be NULL */
    object_fn fn;              /* NULL: rows are appended to `rows` */
    json_t *rows;
};

/* Reads all pages. Takes listing->args. */
static enum err_code
each(struct job *job, const struct listing *listing, struct err *err)
{
    AUTO_JSON json_t *args = listing->args != NULL ? listing->args : json_object();
    json_put_i64(args, "max_results", ROWS_PAGE);
    for (;;) {
        AUTO_JSON json_t *page = NULL;
        enum err_code code =
            listing->query != NULL
                ? look_query(job->look, listing->query, args, &page, err)
                : look_track(job->look, listing->endpoint, args, &page, err);
        const json_t *rows = json_object_get(page, listing->member);
        for (size_t i = 0; i < json_array_size(rows) && code == ERR_OK; i++) {
            if (listing->fn != NULL) {
                code = listing->fn(job, json_array_get(rows, i), err);
            } else {
                json_push(listing->rows, json_incref(json_array_get(rows, i)));
            }
        }
        const char *token = json_text(page, "next_page_token");
        if (code != ERR_OK || json_array_size(rows) == 0 || token[0] == '\0') {
            return code;
        }
        json_put_str(args, "page_token", token);
    }
}

/* Arguments of the search for `of` and all runs below it; NULL: for all runs. */
static json_t *search_args(const struct job *job, const char *of)
{
    json_t *args = json_object_with("view", "all");
    json_put_optional(args, "filter", job->config->filter);
    json_put_optional(args, "below", of);
    return args;
}

static enum err_code write_found(struct job *job, json_t *run, struct err *err)
{
    enum err_code code = write_run(job, json_text(run, "run_id"), err);
    job->has_sweeps = job->has_sweeps || strcmp(json_text(run, "kind"), "run") != 0;
    tell_progress(job);
    return code;
}

static enum err_code write_runs(struct job *job, const char *of, struct err *err)
{
    const struct listing runs = { .query = "search",
                                  .member = "runs",
                                  .args = search_args(job, of),
                                  .fn = write_found };
    return each(job, &runs, err);
}

/* ---- what belongs to no run ---- */

/* With the models logged in it, if all are exported. */
static enum err_code
add_experiment(struct job *job, json_t *experiment, struct err *err)
{
    struct listing models = { .endpoint = EP_LOGGED_MODEL_SEARCH,
                              .member = "models",
                              .fn = write_logged_model };
    bool whole = is_whole(job);
    job->has_default =
        job->has_default || strcmp(json_text(experiment, "experiment_id"), "0") == 0;
    enum err_code code = mlruns_add_experiment(job->mlruns, experiment, whole, err);
    if (code != ERR_OK || !whole) {
        return code;
    }
    models.args = json_object();
    json_put(models.args, "experiment_ids",
             json_pack("[s]", json_text(experiment, "experiment_id")));
    return each(job, &models, err);
}

/* ---- the registry ---- */

/* Searches the registry twice, because prompts need a filter of their own. `filter` may
 * be NULL. */
static enum err_code each_with_prompts(struct job *job,
                                       const struct listing *listing,
                                       const char *filter,
                                       struct err *err)
{
    AUTO_FREE char *prompts =
        mem_printf("%s%s" MLFLOW_PROMPT_FILTER, filter != NULL ? filter : "",
                   filter != NULL ? " AND " : "");
    const char *const filters[] = { filter, prompts };
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < ARRAY_LEN(filters) && code == ERR_OK; i++) {
        struct listing filtered = *listing;
        filtered.args = json_object();
        json_put_optional(filtered.args, "filter", filters[i]);
        code = each(job, &filtered, err);
    }
    return code;
}

static enum err_code
report_stage_requests(struct job *job, const json_t *version, struct err *err)
{
    AUTO_JSON json_t *args = json_object_with("name", json_text(version, "name"));
    AUTO_JSON json_t *response = NULL;
    json_put_str(args, "version", json_text(version, "version"));
    AUTO_FREE char *whose =
        mem_printf("version %s of model '%s'", json_text(version, "version"),
                   json_text(version, "name"));
    enum err_code code = look_track(job->look, EP_REQUEST_LIST, args, &response, err);
    const json_t *requests = json_object_get(response, "requests");
    for (size_t i = 0; i < json_array_size(requests); i++) {
        const json_t *request = json_array_get(requests, i);
        const char *alias = json_str(request, "to_alias");
        AUTO_FREE char *what =
            mem_printf("the open request for %s %s", alias != NULL ? "alias" : "stage",
                       alias != NULL ? alias : json_text(request, "to_stage"));
        report(job, whose, what, "MLflow has no stage requests; approve or reject it");
    }
    return code;
}

/* Pinned files belong to no run, so they become a logged model in the default
 * experiment. `place` is m-ID/artifacts/PATH. */
static enum err_code
write_pinned(struct job *job, json_t *version, const char *place, struct err *err)
{
    AUTO_FREE char *id = mem_strndup(place, strcspn(place, "/"));
    AUTO_FREE char *root = mem_printf("mlflow-artifacts:/0/models/%s/artifacts", id);
    AUTO_FREE char *uri = mem_printf("mlflow-artifacts:/0/models/%s", place);
    AUTO_JSON json_t *model =
        json_pack("{s:{s:s, s:s, s:s, s:s, s:s}, s:{}}", "info", "model_id", id,
                  "experiment_id", "0", "name", "pinned", "artifact_uri", root,
                  "status", "LOGGED_MODEL_READY", "data");
    json_t *info = json_object_get(model, "info");
    json_copy_member(version, "creation_timestamp", info, "creation_timestamp_ms");
    json_copy_member(version, "creation_timestamp", info, "last_updated_timestamp_ms");
    json_put_str(version, "source", uri);
    json_put_str(version, "artifact_uri", uri);
    /* The caller may read the model without reading the default experiment. */
    AUTO_JSON json_t *experiment = json_pack(
        "{s:s, s:s, s:s, s:s}", "experiment_id", "0", "name", "Default",
        "artifact_location", "mlflow-artifacts:/0", "lifecycle_stage", "active");
    enum err_code code =
        job->has_default ? ERR_OK
                         : mlruns_add_experiment(job->mlruns, experiment, true, err);
    job->has_default = true;
    return code == ERR_OK ? write_logged_model(job, model, err) : code;
}

/* Where its files are: a source may be the address of another model. */
static enum err_code put_place(struct job *job, json_t *version, struct err *err)
{
    AUTO_JSON json_t *args = json_object();
    AUTO_JSON json_t *answer = NULL;
    json_put_str(args, "name", json_text(version, "name"));
    json_put_str(args, "version", json_text(version, "version"));
    enum err_code code = look_track(job->look, EP_VERSION_DOWNLOAD, args, &answer, err);
    const char *uri = json_text(answer, "artifact_uri");
    json_put_str(version, "artifact_uri", uri);
    return str_starts(str_from(uri), STR_LIT(ARTIFACT_PINNED_ROOT))
               ? write_pinned(job, version, uri + strlen(ARTIFACT_PINNED_ROOT), err)
               : code;
}

/* All versions of the model. */
static enum err_code
find_versions(struct job *job, const json_t *model, json_t *versions, struct err *err)
{
    AUTO_JSON json_t *found = json_array();
    const struct listing all = { .endpoint = EP_VERSION_SEARCH,
                                 .member = "model_versions",
                                 .rows = found };
    const char *name = json_text(model, "name");
    /* A name with both quotes cannot be said: then all versions are looked at. */
    char quote = strchr(name, '\'') != NULL ? '"' : '\'';
    bool can_be_said = strchr(name, quote) == NULL;
    AUTO_FREE char *filter = mem_printf("name = %c%s%c", quote, name, quote);
    enum err_code code = each_with_prompts(job, &all, can_be_said ? filter : NULL, err);
    for (size_t i = 0; i < json_array_size(found) && code == ERR_OK; i++) {
        json_t *version = json_array_get(found, i);
        if (strcmp(json_text(version, "name"), name) == 0) {
            json_push(versions, json_incref(version));
            code = put_place(job, version, err);
            code = code == ERR_OK ? report_stage_requests(job, version, err) : code;
        }
    }
    return code;
}

static enum err_code write_model(struct job *job, json_t *model, struct err *err)
{
    AUTO_JSON json_t *versions = json_array();
    enum target_found found = TARGET_SAME;
    if (json_object_get(model, "protections") != NULL) {
        report(job, json_text(model, "name"), "its protections", "MLflow has none");
    }
    enum err_code code = find_versions(job, model, versions, err);
    if (code != ERR_OK) {
        return code;
    }
    const json_t *const whole[] = { model, versions };
    AUTO_FREE char *stamp = stamp_of(whole, ARRAY_LEN(whole));
    code = mlruns_begin_model(job->mlruns, model, versions, stamp, &found, err);
    job->has_models = true;
    if (found == TARGET_CHANGED) {
        report_modified(job, "registered model", json_text(model, "name"));
    }
    if (code == ERR_UNSUPPORTED) {
        report(job, "the registry", json_text(model, "name"), err->msg);
        return ERR_OK;
    }
    return code == ERR_OK && found == TARGET_OPEN ? mlruns_end(job->mlruns, err) : code;
}

/* ---- all of it ---- */

/* Calls fn for each name on the command line, or once with NULL. */
typedef enum err_code (*chosen_fn)(struct job *job, const char *of, struct err *err);

static enum err_code each_chosen(struct job *job, chosen_fn fn, struct err *err)
{
    const struct mlflow_export_config *config = job->config;
    enum err_code code = config->names_len == 0 ? fn(job, NULL, err) : ERR_OK;
    for (size_t i = 0; i < config->names_len && code == ERR_OK; i++) {
        code = fn(job, config->names[i], err);
    }
    return code;
}

/* Whether the name and the filter mean something, before anything is made. */
static enum err_code check_runs(struct job *job, const char *of, struct err *err)
{
    AUTO_JSON json_t *args = search_args(job, of);
    AUTO_JSON json_t *first = NULL;
    json_put_i64(args, "max_results", 1);
    return look_query(job->look, "search", args, &first, err);
}

static enum err_code write_all(struct job *job, struct err *err)
{
    struct listing experiments = { .endpoint = EP_EXPERIMENT_SEARCH,
                                   .member = "experiments",
                                   .args = json_pack("{s:s}", "view_type", "ALL"),
                                   .fn = add_experiment };
    struct listing models = { .endpoint = EP_MODEL_SEARCH,
                              .member = "registered_models",
                              .fn = write_model };
    if (each(job, &experiments, err) != ERR_OK
        || each_chosen(job, write_runs, err) != ERR_OK
        || (is_whole(job) && each_with_prompts(job, &models, NULL, err) != ERR_OK)) {
        return err->code;
    }
    return mlruns_finish(job->mlruns, err);
}

/* These apply to most exports, so they do not make one incomplete. */
static void warn_of_omissions(const struct job *job)
{
    warn_fn *warn = job->config->warn;
    if (job->has_sweeps) {
        warn("MLflow has no place for sweep files, trial logs and the history of "
             "attempts: use `winnow backup` to keep them");
    }
    if (job->has_models) {
        warn("MLflow has no place for the registry's audit log: see `winnow models "
             "log`");
    }
    if (job->external > 0) {
        warn("the artifacts of %" PRIu64 " runs and logged models are stored outside "
             "this home: the export refers to them and has no copy",
             job->external);
    }
    if (!is_whole(job)) {
        warn("an export of selected runs excludes the model registry and prompts");
    }
}

static void tell(const struct job *job, const char *dir)
{
    uint64_t changed = job->counts[TARGET_CHANGED];
    warn_of_omissions(job);
    if (changed > 0) {
        job->config->warn(
            "%" PRIu64 " run%s modified in '%s' and keep%s those modifications",
            changed, changed == 1 ? " was" : "s were", dir, changed == 1 ? "s" : "");
    }
    job->config->warn("exported to '%s': %" PRIu64 " new or updated runs, %" PRIu64
                      " unchanged",
                      dir, job->counts[TARGET_OPEN], job->counts[TARGET_SAME]);
}

enum err_code mlflow_export(struct look *look,
                            const struct mlflow_export_config *config,
                            bool *complete_out,
                            struct err *err)
{
    struct job job = { .look = look,
                       .config = config,
                       .say_next = mono_add_ms(clock_mono(), PROGRESS_MS) };
    struct mlruns_config target = {
        .dir = config->dir, .report = report, .modified = report_modified, .ctx = &job
    };
    AUTO_FREE char *origin = NULL;
    enum err_code code = look_home_id(look, &origin, err);
    target.origin = origin;
    if (code == ERR_OK) {
        code = each_chosen(&job, check_runs, err);
    }
    if (code == ERR_OK) {
        code = mlruns_open(&target, &job.mlruns, err);
    }
    if (code == ERR_OK) {
        code = write_all(&job, err);
    }
    if (code == ERR_OK) {
        tell(&job, config->dir);
    } else if (job.counts[TARGET_OPEN] > 0) {
        (void)err_set(err, code, "%s; repeat the command to resume", err->msg);
    }
    *complete_out = job.left_out == 0;
    mlruns_close(job.mlruns);
    return code;
}
