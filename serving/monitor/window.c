/* SPDX-License-Identifier: Apache-2.0 */
/* window.c – the runs, tags, metrics and artifacts of windows.
 *
 * A process saves rows/WRITER-SEEN.jsonl or profiles/WRITER-SEEN.jsonl, and then
 * removes its previous file. Readers take each writer's last complete file, so a save
 * that fails halfway loses nothing. */
#include "serving/monitor/monitor.h"

#include <inttypes.h>
#include <unistd.h>

#include "base/json_reader.h"
#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "base/sys/memory_file.h"
#include "core/access/access.h"

#define FILE_BYTES_MAX (2 * SAMPLE_BYTES_MAX)
#define PAGE_RUNS      1000
/* For its retention, a scored file counts as a window of this length. */
#define DAY_MS ((int64_t)24 * 60 * 60 * 1000)
/* A writer may replace a file between the listing and the download. */
#define READ_TRIES 3

void window_fini(struct window *window)
{
    mem_free(window->model);
    mem_free(window->id_column);
    mem_free(window->run);
    json_decref(window->stored);
}

void windows_fini(struct windows *windows)
{
    vec_fini_all(&windows->all, window_fini);
}

/* ---- requests ---- */

/* Takes the request, as does `ask`. */
static enum err_code
track(const struct where *where, enum endpoint_id id, json_t *request, struct err *err)
{
    AUTO_JSON json_t *owned = request;
    AUTO_JSON json_t *response = NULL;
    return where_track(where, id, owned, &response, err);
}

/* *out: the response's member `key`. */
static enum err_code ask(struct look *look,
                         enum endpoint_id id,
                         json_t *request,
                         const char *key,
                         json_t **out,
                         struct err *err)
{
    AUTO_JSON json_t *owned = request;
    AUTO_JSON json_t *response = NULL;
    enum err_code code = look_track(look, id, owned, &response, err);
    *out = json_incref(json_object_get(response, key));
    return code;
}

static enum err_code
find_experiment(struct look *look, const char *model, json_t **out, struct err *err)
{
    AUTO_FREE char *name = mem_printf(MONITORING_EXPERIMENT_PREFIX "%s", model);
    return ask(look, EP_EXPERIMENT_GET_BY_NAME,
               json_object_with("experiment_name", name), "experiment", out, err);
}

/* The creation time of a version, or with 0 of the model. It tells them from deleted
 * ones with the same name and number. */
static enum err_code find_created(
    struct look *look, const char *model, int64_t number, int64_t *out, struct err *err)
{
    AUTO_JSON json_t *found = NULL;
    AUTO_FREE char *text = number > 0 ? mem_printf("%" PRId64, number) : NULL;
    enum err_code code =
        ask(look, number > 0 ? EP_VERSION_GET : EP_MODEL_GET,
            json_pack("{ssss*}", "name", model, "version", text),
            number > 0 ? "model_version" : "registered_model", &found, err);
    *out = json_int(found, "creation_timestamp");
    return code;
}

/* Appends the model's windows that match the filter, newest first. */
static enum err_code search(struct look *look,
                            const struct window_query *query,
                            const char *filter,
                            json_t *runs,
                            struct err *err)
{
    AUTO_JSON json_t *experiment = NULL;
    struct err why = {};
    size_t max = query->newest;
    enum err_code code = find_experiment(look, query->model, &experiment, &why);
    if (code != ERR_OK) {
        return code == ERR_NOTFOUND ? ERR_OK : err_set(err, code, "%s", why.msg);
    }
    AUTO_JSON json_t *request =
        json_pack("{s[s]sssi}", "experiment_ids",
                  json_text(experiment, "experiment_id"), "filter", filter,
                  "max_results", max > 0 && max < PAGE_RUNS ? (int)max : PAGE_RUNS);
    if (query->by_end) {
        json_put(request, "order_by", json_pack("[s]", "attributes.end_time DESC"));
    }
    do {
        AUTO_JSON json_t *page = NULL;
        code = look_track(look, EP_RUN_SEARCH, request, &page, err);
        (void)json_array_extend(runs, json_object_get(page, "runs"));
        json_put_str(request, "page_token", json_text(page, "next_page_token"));
    } while (json_text(request, "page_token")[0] != '\0'
             && (max == 0 || json_array_size(runs) < max));
    return code;
}

/* NULL: the run does not have it. */
static const char *tag_of(const json_t *run, const char *key)
{
    const json_t *tags = json_object_get(json_object_get(run, "data"), "tags");
    for (size_t i = 0; i < json_array_size(tags); i++) {
        if (strcmp(json_text(json_array_get(tags, i), "key"), key) == 0) {
            return json_text(json_array_get(tags, i), "value");
        }
    }
    return NULL;
}

static int64_t number_tag_of(const json_t *run, const char *key)
{
    int64_t number = 0;
    IGNORE_ERR(num_parse_i64(str_from(tag_of(run, key)), &number), "it stays 0");
    return number;
}

static void put_number_tag(json_t *tags, const char *key, int64_t number)
{
    AUTO_FREE char *text = mem_printf("%" PRId64, number);
    json_put_str(tags, key, text);
}

enum err_code window_list(struct look *look,
                          const struct window_query *query,
                          struct windows *out,
                          struct err *err)
{
    AUTO_JSON json_t *runs = json_array();
    AUTO_STRBUF struct strbuf filter = STRBUF_INIT(ERR_MSG_SIZE);
    int64_t created = 0;
    enum err_code code =
        find_created(look, query->model, query->version, &created, err);
    /* The metric is logged after the first file. */
    strbuf_adds(&filter, "metrics.rows_seen > 0");
    if (query->version > 0) {
        strbuf_addf(&filter, " AND tags.`" WINDOW_TAG "version` = '%" PRId64 "'",
                    query->version);
    }
    if (query->length_ms != NULL) {
        strbuf_addf(&filter, " AND tags.`" WINDOW_TAG "length` = '%" PRId64 "'",
                    *query->length_ms);
    }
    if (code == ERR_OK) {
        code = search(look, query, strbuf_cstr(&filter), runs, err);
    }
    size_t len = json_array_size(runs);
    for (len = query->newest > 0 && query->newest < len ? query->newest : len;
         len > 0;) {
        json_t *run = json_array_get(runs, --len);
        const json_t *info = json_object_get(run, "info");
        struct window window = { .version = number_tag_of(run, WINDOW_TAG "version"),
                                 .start_ms = json_int(info, "start_time"),
                                 .length_ms = number_tag_of(run, WINDOW_TAG "length") };
        if (window.start_ms + window.length_ms > query->since_ms
            && number_tag_of(run, WINDOW_TAG "created") >= created) {
            window.model = mem_strdup(query->model);
            window.id_column = mem_strdup(tag_of(run, WINDOW_TAG "id"));
            window.run = mem_strdup(json_text(info, "run_id"));
            window.stored = json_incref(run);
            vec_push(&out->all, window);
        }
    }
    return code;
}

/* ---- files ---- */

/* By path. path: a file or a directory; NULL: all. */
static enum err_code list_files(
    struct look *look, const char *run, const char *path, json_t **out, struct err *err)
{
    AUTO_JSON json_t *args = json_object_with("run", run);
    json_put_optional(args, "path", path);
    return look_query(look, "artifacts", args, out, err);
}

static bool is_complete(const json_t *file)
{
    return strcmp(json_text(file, "state"), "here") == 0 && json_int(file, "size") > 0;
}

/* The path up to the number of rows. */
static struct str writer_of(const json_t *file)
{
    struct str path = str_from(json_text(file, "path"));
    return str_sub(path, 0, str_chr(path, '-'));
}

/* Whether it is the last complete file of its writer. */
static bool is_current(const json_t *files, size_t at)
{
    struct str writer = writer_of(json_array_get(files, at));
    bool is_last = is_complete(json_array_get(files, at));
    for (size_t i = at + 1;
         is_last && str_eq(writer, writer_of(json_array_get(files, i))); i++) {
        is_last = !is_complete(json_array_get(files, i));
    }
    return is_last;
}

static enum err_code
download(struct look *look, const json_t *file, struct strbuf *out, struct err *err)
{
    size_t size = (size_t)json_int(file, "size");
    AUTO_FD int fd = memory_file_open("window");
    char *bytes = strbuf_reserve(out, size);
    if (bytes == NULL || fd < 0) {
        return err_set(err, ERR_TOOBIG, "no memory for the artifact '%s'",
                       json_text(file, "path"));
    }
    enum err_code code = look_receive(look, json_text(file, "hash"), fd, err);
    if (code == ERR_OK && pread(fd, bytes, size, 0) != (ssize_t)size) {
        code = err_set(err, ERR_IO, "cannot read '%s'", json_text(file, "path"));
    }
    strbuf_commit(out, code == ERR_OK ? size : 0);
    return code;
}

enum err_code window_get_file(struct look *look,
                              const char *run,
                              const char *path,
                              struct strbuf *out,
                              struct err *err)
{
    AUTO_JSON json_t *files = NULL;
    enum err_code code = list_files(look, run, path, &files, err);
    if (code == ERR_OK && !is_complete(json_array_get(files, 0))) {
        return err_set(err, ERR_NOTFOUND, "run %.8s has no artifact '%s'", run, path);
    }
    return code == ERR_OK ? download(look, json_array_get(files, 0), out, err) : code;
}

enum err_code window_put_file(const struct where *where,
                              const char *run,
                              const char *path,
                              struct str content,
                              struct err *err)
{
    AUTO_FREE char *name = mem_strdup(path);
    AUTO_FREE char *text = mem_strndup(content.ptr, content.len);
    const struct model_file file = { .path = name, .text = text };
    return model_file_store(where, run, &file, err);
}

/* With EDIT, but not MANAGE, a file can only be emptied. */
static enum err_code remove_file(const struct where *where,
                                 const char *run,
                                 const json_t *file,
                                 struct err *err)
{
    const char *path = json_text(file, "path");
    if (json_int(file, "size") == 0) {
        return ERR_OK;
    }
    enum err_code code = track(where, EP_ARTIFACT_DROP,
                               json_pack("{ssss}", "run_id", run, "path", path), err);
    return code == ERR_DENIED ? window_put_file(where, run, path, STR_LIT(""), err)
                              : code;
}

/* ---- reading ---- */

static enum err_code merge_file(struct look *look,
                                const json_t *file,
                                struct sample *out,
                                json_t *profiles,
                                struct err *err)
{
    AUTO_STRBUF struct strbuf content = STRBUF_INIT(FILE_BYTES_MAX);
    bool has_rows = str_starts(writer_of(file), STR_LIT("rows/"));
    if (!has_rows && !str_starts(writer_of(file), STR_LIT("profiles/"))) {
        return ERR_OK;
    }
    enum err_code code = download(look, file, &content, err);
    struct str text = strbuf_str(&content);
    if (code == ERR_OK && !has_rows) {
        AUTO_JSON json_t *profile = NULL;
        struct str rest = text;
        (void)str_split_next(&rest, '\n', &text);
        code = json_parse(rest.ptr, rest.len, &profile, err);
        (void)json_array_append(profiles, profile);
    }
    code = code == ERR_OK ? sample_merge(out, text, err) : code;
    return code == ERR_OK ? code : err_wrap(err, "'%s'", json_text(file, "path"));
}

enum err_code window_read(struct look *look,
                          const struct window *window,
                          struct sample *out,
                          json_t *profiles,
                          struct err *err)
{
    enum err_code code = ERR_AGAIN;
    sample_init(out, 0);
    for (int tries = 0; tries < READ_TRIES && code != ERR_OK; tries++) {
        AUTO_JSON json_t *files = NULL;
        sample_fini(out);
        (void)json_array_clear(profiles);
        code = list_files(look, window->run, NULL, &files, err);
        for (size_t i = 0; i < json_array_size(files) && code == ERR_OK; i++) {
            if (is_current(files, i)) {
                code = merge_file(look, json_array_get(files, i), out, profiles, err);
            }
        }
    }
    return code;
}

/* ---- saving ---- */

static enum err_code open_experiment(const struct where *where,
                                     struct look *look,
                                     const char *model,
                                     json_t **out,
                                     struct err *err)
{
    AUTO_FREE char *name = mem_printf(MONITORING_EXPERIMENT_PREFIX "%s", model);
    enum err_code code = find_experiment(look, model, out, err);
    if (strcmp(json_text(*out, "lifecycle_stage"), "deleted") == 0) {
        return err_set(err, ERR_STATE,
                       "the experiment '%s' is deleted: restore it, or free its name "
                       "with `winnow gc --deleted 1ms`",
                       name);
    }
    if (code != ERR_NOTFOUND) {
        return code;
    }
    code = track(where, EP_EXPERIMENT_CREATE, json_object_with("name", name), err);
    if (code == ERR_OK || code == ERR_EXISTS) {
        code = find_experiment(look, model, out, err);
    }
    return code == ERR_NOTFOUND || code == ERR_DENIED ? err_set(
               err, ERR_DENIED,
               "no access to the experiment '%s': ask for EDIT on it or on the model",
               name)
                                                      : code;
}

/* The store returns the existing run if one has the same key. */
static enum err_code open_run(const struct where *where,
                              struct look *look,
                              struct window *window,
                              const struct window_part *part,
                              struct err *err)
{
    AUTO_FREE char *label = mem_printf("%s/%" PRId64, window->model, window->version);
    AUTO_JSON json_t *experiment = NULL;
    AUTO_JSON json_t *response = NULL;
    AUTO_JSON json_t *tags = json_object();
    struct model_identity now;
    int64_t created = 0;
    if (find_created(look, window->model, window->version, &created, err) != ERR_OK
        || model_folder_identify(where, label, &now, err) != ERR_OK
        || open_experiment(where, look, window->model, &experiment, err) != ERR_OK) {
        return err->code;
    }
    if (part->files->hex[0] != '\0' && !blob_hash_eq(part->files, &now.files)) {
        return err_set(err, ERR_NOTFOUND, "%s was deleted and registered again", label);
    }
    char start[NUM_TEXT_SIZE];
    (void)wall_format_iso((struct wall){ window->start_ms }, start);
    AUTO_FREE char *name = mem_printf("%s %s", label, start);
    AUTO_FREE char *key = mem_printf(
        "%" PRId64 " %" PRId64 " %" PRId64 " %" PRId64 " %s", window->version, created,
        window->length_ms, part->source != NULL ? 0 : window->start_ms,
        part->source != NULL ? part->source : "served");
    json_put_str(tags, MONITORING_KEY_TAG, key);
    put_number_tag(tags, WINDOW_TAG "version", window->version);
    put_number_tag(tags, WINDOW_TAG "created", created);
    put_number_tag(tags, WINDOW_TAG "length", window->length_ms);
    AUTO_JSON json_t *request =
        json_pack("{sssssIso}", "experiment_id", json_text(experiment, "experiment_id"),
                  "run_name", name, "start_time", (json_int_t)window->start_ms, "tags",
                  json_pairs(tags, "key", "value"));
    enum err_code code = where_track(where, EP_RUN_CREATE, request, &response, err);
    const json_t *info = json_object_get(json_object_get(response, "run"), "info");
    window->run = mem_strdup(json_str(info, "run_id"));
    window->start_ms = code == ERR_OK ? json_int(info, "start_time") : window->start_ms;
    return code;
}

static int64_t end_of(const struct window *window)
{
    return window->length_ms > 0 ? window->start_ms + window->length_ms
                                 : clock_wall().ms;
}

/* The tags come first, so that no rows are stored without their expiry. */
static enum err_code save_file(const struct where *where,
                               struct look *look,
                               const struct window *window,
                               const struct window_part *part,
                               struct err *err)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(FILE_BYTES_MAX);
    AUTO_JSON json_t *files = NULL;
    AUTO_JSON json_t *tags = json_object();
    AUTO_FREE char *path =
        mem_printf("%s/%s-%015" PRIu64 ".jsonl", part->keeps_rows ? "rows" : "profiles",
                   part->writer, part->sample->seen);
    int64_t length_ms = window->length_ms > 0 ? window->length_ms : DAY_MS;
    json_put_optional(tags, WINDOW_TAG "id", window->id_column);
    sample_print(part->sample, part->keeps_rows, &text);
    if (part->keeps_rows) {
        put_number_tag(tags, WINDOW_TAG "expires",
                       num_add_sat_i64(end_of(window),
                                       num_mul_sat_i64(WINDOW_RETENTION, length_ms)));
    } else {
        AUTO_JSON json_t *profile =
            json_pack("{sIsfsO?}", "rows", (json_int_t)map_u64_len(&part->sample->rows),
                      "rate", sample_rate(part->sample), "profile", part->profile);
        json_emit(profile, &text, false);
    }
    enum err_code code = track(where, EP_RUN_LOG_BATCH,
                               json_pack("{ssso}", "run_id", window->run, "tags",
                                         json_pairs(tags, "key", "value")),
                               err);
    if (code != ERR_OK) {
        return code;
    }
    code = window_put_file(where, window->run, path, strbuf_str(&text), err);
    IGNORE_ERR(list_files(look, window->run, NULL, &files, NULL),
               "the next save lists");
    for (size_t i = 0; i < json_array_size(files); i++) {
        const json_t *file = json_array_get(files, i);
        const char *other = json_text(file, "path");
        /* A scored file may have been saved with another --keep. */
        if (str_starts(str_from(text_base_name(other)), str_from(part->writer))
            && (code == ERR_OK ? strcmp(other, path) != 0 : !is_current(files, i))) {
            IGNORE_ERR(remove_file(where, window->run, file, NULL), "readers skip it");
        }
    }
    return code;
}

/* The step is the number of rows, so that the fullest view of racing servers wins. */
static enum err_code save_metrics(const struct where *where,
                                  struct look *look,
                                  const struct window *window,
                                  struct err *err)
{
    AUTO_JSON json_t *profiles = json_array();
    AUTO_SAMPLE struct sample all = { .seen = 0 };
    if (window_read(look, window, &all, profiles, err) != ERR_OK) {
        return err->code;
    }
    double sampled = (double)map_u64_len(&all.rows);
    for (size_t i = 0; i < json_array_size(profiles); i++) {
        sampled += (double)json_int(json_array_get(profiles, i), "rows");
    }
    AUTO_JSON json_t *values = json_pack(
        "{sfsfsfsf}", "rows_seen", (double)all.seen, "rows_sampled", sampled,
        "rows_skipped", (double)all.skipped, "sampling_rate", sample_rate(&all));
    json_t *metrics = json_pairs(values, "key", "value");
    for (size_t i = 0; i < json_array_size(metrics); i++) {
        json_put_i64(json_array_get(metrics, i), "timestamp", clock_wall().ms);
        json_put_i64(json_array_get(metrics, i), "step", (int64_t)all.seen);
    }
    return track(where, EP_RUN_LOG_BATCH,
                 json_pack("{ssso}", "run_id", window->run, "metrics", metrics), err);
}

static enum err_code finish_run(const struct where *where,
                                const char *run,
                                json_int_t end_ms,
                                struct err *err)
{
    return track(
        where, EP_RUN_UPDATE,
        json_pack("{sssssI}", "run_id", run, "status", "FINISHED", "end_time", end_ms),
        err);
}

enum err_code window_save(const struct where *where,
                          struct window *window,
                          const struct window_part *part,
                          struct err *err)
{
    AUTO_LOOK struct look *look = NULL;
    mem_free(mem_take(&window->run)); /* it may have been deleted since the last save */
    enum err_code code = look_open(where, &look, err);
    code = code == ERR_OK ? open_run(where, look, window, part, err) : code;
    code = code == ERR_OK ? save_file(where, look, window, part, err) : code;
    code = code == ERR_OK ? save_metrics(where, look, window, err) : code;
    if (code != ERR_OK || !part->is_ended) {
        return code;
    }
    return finish_run(where, window->run, end_of(window), err);
}

enum err_code window_explain_error(const struct where *where,
                                   const struct window *window,
                                   struct err *err)
{
    AUTO_LOOK struct look *look = NULL;
    struct err why = {};
    int64_t created = 0;
    /* Not ERR_NOTFOUND: the window can be saved if the change is undone. */
    if ((err->code == ERR_NOTFOUND || err->code == ERR_DENIED)
        && look_open(where, &look, &why) == ERR_OK
        && find_created(look, window->model, 0, &created, &why) == ERR_NOTFOUND) {
        return err_set(err, ERR_STATE,
                       "model '%.60s' was renamed, deleted or hidden, so no window is "
                       "saved and no alert is sent: restart with its current name",
                       window->model);
    }
    return err->code;
}

/* ---- results of a version ---- */

/* Equal results share a run, so that repeating a check adds none. */
static enum err_code share_result(const struct where *where,
                                  const struct window_result *result,
                                  char **run_out,
                                  struct err *err)
{
    AUTO_LOOK struct look *look = NULL;
    AUTO_JSON json_t *experiment = NULL;
    AUTO_JSON json_t *response = NULL;
    AUTO_FREE char *text = json_dump_line(result->content);
    AUTO_FREE char *name =
        mem_printf("%s/%" PRId64 " %s", result->model, result->version, result->kind);
    struct blob_hash hash;
    blob_of_bytes(text, strlen(text), &hash);
    if (look_open(where, &look, err) != ERR_OK
        || open_experiment(where, look, result->model, &experiment, err) != ERR_OK) {
        return err->code;
    }
    AUTO_FREE char *key =
        mem_printf(MONITORING_RESULT_KEY "%" PRId64 " %s", result->version, hash.hex);
    AUTO_JSON json_t *request = json_pack(
        "{sssssIs[{ssss}]}", "experiment_id", json_text(experiment, "experiment_id"),
        "run_name", name, "start_time", (json_int_t)clock_wall().ms, "tags", "key",
        MONITORING_KEY_TAG, "value", key);
    if (where_track(where, EP_RUN_CREATE, request, &response, err) != ERR_OK) {
        return err->code;
    }
    const char *run =
        json_text(json_object_get(json_object_get(response, "run"), "info"), "run_id");
    *run_out = mem_strdup(run);
    return window_put_file(where, run, result->path, str_from(text), err) == ERR_OK
               ? finish_run(where, run, clock_wall().ms, err)
               : err->code;
}

char *window_share_result(const struct where *where, const struct window_result *result)
{
    AUTO_FREE char *run = NULL;
    struct err err = {};
    if (share_result(where, result, &run, &err) == ERR_OK) {
        return mem_take(&run);
    }
    if (where->warn != NULL) {
        where->warn("the %s of %s/%" PRId64
                    " is only in run %.8s, which other users may not be "
                    "able to read: %s",
                    result->kind, result->model, result->version, result->run, err.msg);
    }
    return mem_strdup(result->run);
}

/* ---- retention ---- */

static enum err_code expire_run(const struct where *where,
                                struct look *look,
                                const char *run,
                                struct err *err)
{
    AUTO_JSON json_t *files = NULL;
    enum err_code code = list_files(look, run, "rows", &files, err);
    for (size_t i = 0; i < json_array_size(files) && code == ERR_OK; i++) {
        code = remove_file(where, run, json_array_get(files, i), err);
    }
    if (code == ERR_OK) {
        code =
            track(where, EP_RUN_DELETE_TAG,
                  json_pack("{ssss}", "run_id", run, "key", WINDOW_TAG "expires"), err);
    }
    return code == ERR_NOTFOUND ? ERR_OK : code; /* another server was faster */
}

enum err_code
window_expire(const struct where *where, const char *model, struct err *err)
{
    AUTO_LOOK struct look *look = NULL;
    AUTO_JSON json_t *runs = json_array();
    enum err_code code = look_open(where, &look, err);
    if (code == ERR_OK) {
        const struct window_query all = { .model = model };
        code = search(look, &all, "tags.`" WINDOW_TAG "expires` != ''", runs, err);
    }
    for (size_t i = 0; i < json_array_size(runs) && code == ERR_OK; i++) {
        const json_t *run = json_array_get(runs, i);
        if (number_tag_of(run, WINDOW_TAG "expires") <= clock_wall().ms) {
            code = expire_run(where, look,
                              json_text(json_object_get(run, "info"), "run_id"), err);
        }
    }
    return code == ERR_OK ? code : err_wrap(err, "cannot delete expired rows");
}
