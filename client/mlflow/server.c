/* SPDX-License-Identifier: Apache-2.0 */
/* server.c – reads what MLflow's server tells over its REST interface.
 *
 * Owns the questions: lists in pages, histories and files many at a time. A server may
 * be anybody's: an endless list ends when its pages say nothing new, and no name leads
 * out of a run's folder. Does not know how questions travel (rest.c). */
#include "client/mlflow/server_internal.h"

#include <string.h>

#include "base/json_reader.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "base/str.h"
#include "base/sys/fsx.h"
#include "base/text.h"
#include "base/vec.h"
#include "client/mlflow/registry_words.h"

/* Pages without an object, one after another. */
#define EMPTY_PAGES_MAX 8
/* Files of one call, and about so many bytes of them. */
#define FILES_MAX       64
#define FILES_BYTES_MAX ((int64_t)256 * 1024 * 1024)
/* Of a file whose size the server does not say. */
#define UNSAID_BYTES_MAX ((int64_t)1024 * 1024 * 1024)

static struct mlflow_server *server_of(struct mlflow_source *source)
{
    return (struct mlflow_server *)(void *)source;
}

/* ---- questions ---- */

static void add_field(struct strbuf *out, const char *name, const char *value)
{
    strbuf_addc(out, strchr(strbuf_cstr(out), '?') == NULL ? '?' : '&');
    strbuf_addf(out, "%s=", name);
    url_escape(str_from(value), false, out);
}

struct rest_request server_get(const char *path, const json_t *request)
{
    const char *name = NULL;
    json_t *value = NULL;
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(JSON_BYTES_MAX);
    strbuf_adds(&out, path);
    json_object_foreach((json_t *)(uintptr_t)request, name, value)
    {
        for (size_t i = 0; i < json_array_size(value); i++) {
            add_field(&out, name, json_string_value(json_array_get(value, i)));
        }
        if (json_is_string(value)) {
            add_field(&out, name, json_string_value(value));
        }
    }
    return (struct rest_request){ .path = strbuf_take(&out) };
}

struct rest_request server_post(const char *path, const json_t *request)
{
    return (struct rest_request){ .path = mem_strdup(path),
                                  .body = json_dump_line(request) };
}

/* ---- lists ---- */

struct listing {
    const char *path;
    const char *member; /* of the answer */
    bool posts;
    bool is_new; /* older servers have no such thing */
};

/* *token_out: of the next page (owned), or NULL. */
static enum err_code ask_page(struct mlflow_server *self,
                              const struct listing *listing,
                              const json_t *request,
                              json_t **page_out,
                              struct err *err)
{
    struct rest_request question = listing->posts ? server_post(listing->path, request)
                                                  : server_get(listing->path, request);
    enum err_code code = rest_send(self->rest, &question, 1, 0, err);
    if (code == ERR_OK) {
        code = rest_json(self->rest, 0, page_out, err);
    }
    rest_request_fini(&question);
    return code;
}

const char *server_next_token(const json_t *page)
{
    const char *token = json_str(page, "next_page_token");
    return token != NULL && token[0] != '\0' ? token : NULL;
}

/* Asks page after page; `request` is changed. */
static enum err_code list_pages(struct mlflow_server *self,
                                const struct listing *listing,
                                json_t *request,
                                const struct mlflow_pager *pager,
                                struct err *err)
{
    size_t empty = 0;
    for (bool first = true, more = true; more; first = false) {
        AUTO_JSON json_t *page = NULL;
        enum err_code code = ask_page(self, listing, request, &page, err);
        if (code != ERR_OK) {
            return first && listing->is_new && code == ERR_NOTFOUND ? ERR_OK : code;
        }
        json_t *objects = json_object_get(page, listing->member);
        const char *token = server_next_token(page);
        const char *last = json_str(request, "page_token");
        empty = json_array_size(objects) > 0 ? 0 : empty + 1;
        if (empty > EMPTY_PAGES_MAX
            || (token != NULL && last != NULL && strcmp(token, last) == 0)) {
            return err_set(err, ERR_INVALID,
                           "the server's list of %s does not end: it keeps returning "
                           "empty or repeated pages",
                           listing->member);
        }
        code = mlflow_pages(pager, objects, err);
        if (code != ERR_OK) {
            return code;
        }
        more = token != NULL;
        if (more) {
            json_put_str(request, "page_token", token);
        }
    }
    return ERR_OK;
}

static json_t *list_of(const char *text)
{
    json_t *list = json_array();
    json_push(list, json_string(text));
    return list;
}

static enum err_code list(struct mlflow_source *source,
                          enum mlflow_kind kind,
                          const char *experiment_id,
                          mlflow_page_fn fn,
                          void *ctx,
                          struct err *err)
{
    static const struct listing listings[] = {
        [MLFLOW_EXPERIMENTS] = { MLFLOW_API "experiments/search", "experiments",
                                 .posts = true },
        [MLFLOW_RUNS] = { MLFLOW_API "runs/search", "runs", .posts = true },
        [MLFLOW_LOGGED_MODELS] = { MLFLOW_API "logged-models/search", "models",
                                   .posts = true, .is_new = true },
        [MLFLOW_MODELS] = { MLFLOW_API "registered-models/search",
                            "registered_models" },
        [MLFLOW_VERSIONS] = { MLFLOW_API "model-versions/search", "model_versions" },
    };
    const struct mlflow_pager pager = { .fn = fn, .ctx = ctx };
    const struct listing *listing = &listings[kind];
    AUTO_JSON json_t *request = json_object();
    if (listing->posts) {
        json_put_i64(request, "max_results",
                     kind == MLFLOW_LOGGED_MODELS ? 50 : MLFLOW_PAGE);
    } else {
        json_put_str(request, "max_results", "200");
    }
    if (kind == MLFLOW_EXPERIMENTS) {
        json_put_str(request, "view_type", "ALL");
    }
    if (experiment_id != NULL) {
        json_put(request, "experiment_ids", list_of(experiment_id));
    }
    if (kind == MLFLOW_RUNS) {
        json_put_str(request, "run_view_type", "ALL");
        json_put(request, "order_by", list_of("attributes.start_time ASC"));
    }
    enum err_code code = list_pages(server_of(source), listing, request, &pager, err);
    if (code != ERR_OK || (kind != MLFLOW_MODELS && kind != MLFLOW_VERSIONS)) {
        return code;
    }
    json_object_del(request, "page_token");
    json_put_str(request, "filter", MLFLOW_PROMPT_FILTER);
    return list_pages(server_of(source), listing, request, &pager, err);
}

/* ---- files ---- */

/* A folder to be listed or a file to be fetched. */
struct place {
    size_t at; /* its holder */
    char *path;
    int64_t size;
};

struct gathering {
    struct mlflow_server *self;
    const struct mlflow_holder *holders;
    const struct mlflow_files_fns *fns;
    VEC(struct place) folders;
    VEC(struct place) files;
};

static bool is_model(const struct mlflow_holder *holder)
{
    return strncmp(holder->id, "m-", 2) == 0;
}

static struct rest_request ask_folder(const struct mlflow_holder *holder,
                                      const char *path)
{
    AUTO_JSON json_t *request = json_object();
    AUTO_FREE char *of_model =
        mem_printf(MLFLOW_API "logged-models/%s/artifacts/directories", holder->id);
    if (!is_model(holder)) {
        json_put_str(request, "run_id", holder->id);
    }
    if (path[0] != '\0') {
        json_put_str(request, is_model(holder) ? "artifact_directory_path" : "path",
                     path);
    }
    return server_get(is_model(holder) ? of_model : MLFLOW_API "artifacts/list",
                      request);
}

static struct rest_request ask_file(const struct mlflow_holder *holder,
                                    const char *path)
{
    AUTO_JSON json_t *request = json_object();
    AUTO_FREE char *of_model =
        mem_printf("/ajax-api/2.0/mlflow/logged-models/%s/artifacts/files", holder->id);
    if (!is_model(holder)) {
        json_put_str(request, "run_uuid", holder->id);
    }
    json_put_str(request, is_model(holder) ? "artifact_file_path" : "path", path);
    return server_get(is_model(holder) ? of_model : "/get-artifact", request);
}

static void
report_place(const struct gathering *all, const struct place *place, const char *why)
{
    const char *id = all->holders[place->at].id;
    AUTO_FREE char *what = place->path[0] != '\0'
                               ? mem_printf("file '%s' of %s", place->path, id)
                               : mem_printf("an artifact of %s", id);
    mlflow_report(&all->self->source, what, why);
}

/* An entry lies in its folder, directly or deeper. */
static bool is_within(const char *path, const char *folder)
{
    size_t len = strlen(folder);
    return path != NULL && strlen(path) <= ARTIFACT_PATH_BYTES_MAX
           && str_is_inner_path(str_from(path)) && strncmp(path, folder, len) == 0
           && (len == 0 || path[len] == '/');
}

static void
take_entries(struct gathering *all, const struct place *folder, const json_t *entries)
{
    size_t i = 0;
    json_t *entry = NULL;
    json_array_foreach(entries, i, entry)
    {
        struct place place = { .at = folder->at, .size = -1 };
        const char *path = json_str(entry, "path");
        if (!is_within(path, folder->path)) {
            report_place(all, folder,
                         "the server listed a path outside the artifact directory");
            continue;
        }
        IGNORE_ERR(json_opt_i64(entry, "file_size", "", &place.size, NULL),
                   "it is not known");
        bool is_dir = json_flag(entry, "is_dir");
        if (is_dir || all->fns->want(all->fns->ctx, place.at, path, place.size)) {
            place.path = mem_strdup(path);
            if (is_dir) {
                vec_push(&all->folders, place);
            } else {
                vec_push(&all->files, place);
            }
        }
    }
}

/* Lists as many folders as one call takes. */
static enum err_code list_folders(struct gathering *all, struct err *err)
{
    struct rest_request questions[REST_REQUESTS_MAX];
    struct place asked[REST_REQUESTS_MAX];
    size_t len = 0;
    while (len < REST_REQUESTS_MAX && all->folders.len > 0) {
        asked[len] = vec_pop(&all->folders);
        questions[len] = ask_folder(&all->holders[asked[len].at], asked[len].path);
        len++;
    }
    enum err_code code = rest_send(all->self->rest, questions, len, 0, err);
    for (size_t i = 0; i < len; i++) {
        struct err own = {};
        AUTO_JSON json_t *answer = NULL;
        if (code == ERR_OK && rest_json(all->self->rest, i, &answer, &own) != ERR_OK) {
            report_place(all, &asked[i], own.msg);
        }
        take_entries(all, &asked[i], json_object_get(answer, "files"));
        rest_request_fini(&questions[i]);
        mem_free(asked[i].path);
    }
    return code;
}

static enum err_code take_fetched(struct gathering *all,
                                  const struct place *place,
                                  size_t answer,
                                  struct err *err)
{
    struct err own = {};
    int fd = -1;
    if (rest_file(all->self->rest, answer, &fd, &own) != ERR_OK) {
        report_place(all, place, own.msg);
        return ERR_OK;
    }
    return all->fns->take(all->fns->ctx, place->at, place->path, fd, err);
}

/* Fetches some of the files. */
static enum err_code fetch_files(struct gathering *all, struct err *err)
{
    struct rest_request questions[FILES_MAX];
    struct place asked[FILES_MAX];
    int64_t bytes = 0;
    int64_t largest = 0;
    size_t len = 0;
    while (len < FILES_MAX && bytes < FILES_BYTES_MAX && all->files.len > 0) {
        struct place place = vec_pop(&all->files);
        int64_t size = place.size > 0 ? place.size : UNSAID_BYTES_MAX;
        largest = MAX_OF(size, largest);
        bytes += MAX_OF(place.size, 0);
        questions[len] = ask_file(&all->holders[place.at], place.path);
        asked[len++] = place;
    }
    enum err_code code = rest_send(all->self->rest, questions, len,
                                   (uint64_t)largest + JSON_BYTES_MAX, err);
    for (size_t i = 0; i < len; i++) {
        code = code == ERR_OK ? take_fetched(all, &asked[i], i, err) : code;
        rest_request_fini(&questions[i]);
        mem_free(asked[i].path);
    }
    return code;
}

static enum err_code files(struct mlflow_source *source,
                           const struct mlflow_holder *holders,
                           size_t len,
                           const struct mlflow_files_fns *fns,
                           struct err *err)
{
    struct gathering all = { .self = server_of(source),
                             .holders = holders,
                             .fns = fns };
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < len; i++) {
        if (mlflow_is_elsewhere(holders[i].uri)) {
            fns->away(fns->ctx, i, ERR_UNSUPPORTED);
            continue;
        }
        struct place top = { .at = i, .path = mem_strdup("") };
        vec_push(&all.folders, top);
    }
    while (code == ERR_OK && (all.folders.len > 0 || all.files.len > 0)) {
        code = all.files.len >= FILES_MAX || all.folders.len == 0
                   ? fetch_files(&all, err)
                   : list_folders(&all, err);
    }
    for (size_t i = 0; i < all.folders.len; i++) {
        mem_free(all.folders.ptr[i].path);
    }
    for (size_t i = 0; i < all.files.len; i++) {
        mem_free(all.files.ptr[i].path);
    }
    vec_fini(&all.folders);
    vec_fini(&all.files);
    return code;
}

/* ---- life ---- */

static void close_server(struct mlflow_source *source)
{
    rest_close(server_of(source)->rest);
    mem_free(source);
}

enum err_code mlflow_open_server(const struct mlflow_config *config,
                                 struct mlflow_source **out,
                                 struct err *err)
{
    static const struct mlflow_source_ops ops = { .survey = server_survey,
                                                  .list = list,
                                                  .points = server_points,
                                                  .files = files,
                                                  .close = close_server };
    struct mlflow_server *self = mem_alloc(sizeof *self);
    self->source.ops = &ops;
    self->source.hides_deleted = true;
    enum err_code code = rest_open(config->place, &self->rest, err);
    if (code != ERR_OK) {
        close_server(&self->source);
        return code;
    }
    *out = &self->source;
    return ERR_OK;
}
