/* SPDX-License-Identifier: Apache-2.0 */
/* model_folder.c – resolves a model reference and fetches its files.
 *
 *   NAME@ALIAS, NAME/3, … ─▶ version ─▶ artifact URI ─▶ local directory */
#include "serving/deploy/deploy.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/json_reader.h"
#include "base/sys/fsx.h"
#include "client/project/project_source.h"
#include "core/tracking/artifact_path.h"
#include "core/tracking/tracking.h"
#include "serving/registry/registry.h"
#include "serving/worker/worker.h"

#define MODELS "models:/"
#define RUNS   "runs:/"
/* Maximum length of a chain of versions that refer to other versions. */
#define STEPS_MAX          8
#define MLMODEL_BYTES_MAX  ((size_t)4 * 1024 * 1024)
#define EXECUTABLE_DIGITS  0111
#define PROGRAM_HEAD_BYTES 4

/* Where the files of a model are. */
struct source {
    char *name;      /* of the registered model; NULL: none */
    int64_t version; /* 0: none */
    char *uri;       /* a path, or an address of MLflow's */
    bool has_output_tag;
};

static void source_fini(struct source *source)
{
    mem_free(source->name);
    mem_free(source->uri);
}
#define AUTO_SOURCE CLEANUP(source_fini)

/* ---- which files are meant ---- */

/* Requests an `artifact_uri`, found under `path` in the response. Takes the request. */
static enum err_code request_uri(struct look *look,
                                 enum endpoint_id endpoint,
                                 json_t *request_taken,
                                 const char *const path[2],
                                 char **out,
                                 struct err *err)
{
    AUTO_JSON json_t *request = request_taken;
    AUTO_JSON json_t *response = NULL;
    enum err_code code = look_track(look, endpoint, request, &response, err);
    if (code == ERR_OK) {
        const json_t *object =
            path[0] != NULL ? json_object_get(response, path[0]) : response;
        object = path[1] != NULL ? json_object_get(object, path[1]) : object;
        *out = mem_strdup(json_text(object, "artifact_uri"));
    }
    return code;
}

/* Resolves runs:/RUN/PATH against the run's artifact URI. */
static enum err_code
run_uri(struct look *look, const char *text, char **out, struct err *err)
{
    static const char *const place[] = { "run", "info" };
    struct artifact_place files;
    AUTO_FREE char *root = NULL;
    enum err_code code = artifact_place_of_uri(text, &files, err);
    if (code == ERR_OK) {
        json_t *request = json_object();
        AUTO_FREE char *run = mem_strndup(files.run.ptr, files.run.len);
        json_put_str(request, "run_id", run);
        code = request_uri(look, EP_RUN_GET, request, place, &root, err);
    }
    if (code == ERR_OK) {
        *out = mem_printf("%s/%s", root, files.path);
    }
    return code;
}

static enum err_code
logged_uri(struct look *look, const char *id, char **out, struct err *err)
{
    static const char *const place[] = { "model", "info" };
    json_t *request = json_object_with("model_id", id);
    return request_uri(look, EP_LOGGED_MODEL_GET, request, place, out, err);
}

/* A coordinator from before the tag serves only versions that its upgrade will tag. It
 * is recognised by an endpoint that it lacks. */
static enum err_code read_output_tag(struct look *look,
                                     const struct model_ref *ref,
                                     bool *out,
                                     struct err *err)
{
    AUTO_JSON json_t *request = model_ref_args(ref);
    AUTO_JSON json_t *nothing = json_object();
    AUTO_JSON json_t *response = NULL;
    AUTO_JSON json_t *caller = NULL;
    enum err_code code = look_track(look, EP_WHOAMI, nothing, &caller, err);
    if (code == ERR_UNSUPPORTED) {
        *out = true;
        return ERR_OK;
    }
    if (code == ERR_OK) {
        code = look_track(look, EP_VERSION_GET, request, &response, err);
    }
    const json_t *version = json_object_get(response, "model_version");
    *out = strcmp(version_tag(version, OUTPUT_TAG), OUTPUT_TAG_BOOSTER) == 0;
    return code;
}

/* The download URI of a version. The first version of a chain names the model. */
static enum err_code version_uri(struct look *look,
                                 const char *text,
                                 struct source *source,
                                 char **out,
                                 struct err *err)
{
    static const char *const place[] = { NULL, NULL };
    AUTO_MODEL struct model_ref ref = { .model = NULL };
    enum err_code code = model_find_version(look, text, &ref, err);
    if (code == ERR_OK && source->name == NULL) {
        source->name = mem_strdup(ref.name);
        source->version = ref.version;
        code = read_output_tag(look, &ref, &source->has_output_tag, err);
    }
    return code == ERR_OK ? request_uri(look, EP_VERSION_DOWNLOAD, model_ref_args(&ref),
                                        place, out, err)
                          : code;
}

/* Resolves one level of indirection in a model URI. */
static enum err_code step(struct look *look,
                          const char *text,
                          struct source *source,
                          char **out,
                          struct err *err)
{
    if (strncmp(text, RUNS, strlen(RUNS)) == 0) {
        return run_uri(look, text, out, err);
    }
    if (strncmp(text, MODELS "m-", strlen(MODELS "m-")) == 0
        && run_id_is_valid(text + strlen(MODELS "m-"))) {
        return logged_uri(look, text + strlen(MODELS), out, err);
    }
    return version_uri(look, text, source, out, err);
}

static enum err_code
find_source(struct look *look, const char *text, struct source *out, struct err *err)
{
    AUTO_SOURCE struct source source = { .uri = mem_strdup(text) };
    bool is_first = true;
    for (int i = 0; i < STEPS_MAX; i++) {
        bool leads_on = is_first || strncmp(source.uri, MODELS, strlen(MODELS)) == 0
                        || strncmp(source.uri, RUNS, strlen(RUNS)) == 0;
        char *next = NULL;
        if (!leads_on) {
            *out = source;
            source = (struct source){ .uri = NULL };
            return ERR_OK;
        }
        enum err_code code = step(look, source.uri, &source, &next, err);
        if (code != ERR_OK) {
            return code;
        }
        mem_free(source.uri);
        source.uri = next;
        is_first = false;
    }
    return err_set(
        err, ERR_INVALID,
        "cannot resolve '%.100s': too many model versions refer to one another", text);
}

/* ---- files from the home or coordinator ---- */

/* Makes scripts and ELF files executable, because artifacts have no file modes. */
static void let_run(int fd)
{
    char head[PROGRAM_HEAD_BYTES] = "";
    struct stat status;
    bool is_program =
        pread(fd, head, sizeof head, 0) == (ssize_t)sizeof head
        && (memcmp(head, "#!", 2) == 0 || memcmp(head, "\177ELF", 4) == 0);
    if (is_program && fstat(fd, &status) == 0) {
        IGNORE_ERR(fchmod(fd, (status.st_mode & 0777) | EXECUTABLE_DIGITS),
                   "the model says so when it starts");
    }
}

static enum err_code
fetch_file(struct look *look, const json_t *file, const char *path, struct err *err)
{
    AUTO_FREE char *folder = mem_strndup(path, (size_t)(strrchr(path, '/') - path));
    enum err_code code = fsx_mkdirs(folder, 0700, err);
    if (code != ERR_OK) {
        return code;
    }
    AUTO_FD int fd = open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0) {
        return err_set_errno(err, errno, "cannot write '%s'", path);
    }
    code = look_receive(look, json_text(file, "hash"), fd, err);
    if (code == ERR_OK) {
        let_run(fd);
    }
    return code;
}

/* The path of a file below the directory `top` of its run; its name if it is `top`. */
static const char *path_below(const char *path, const char *top)
{
    size_t len = strlen(top);
    const char *slash = strrchr(path, '/');
    return len == 0           ? path
           : path[len] == '/' ? path + len + 1
           : slash != NULL    ? slash + 1
                              : path;
}

/* *files_out stays NULL for a source that is not stored in the home. */
static enum err_code list_files(struct look *look,
                                const struct source *source,
                                json_t **files_out,
                                struct blob_hash *hash_out,
                                struct err *err)
{
    struct artifact_place place;
    if (model_path(source->uri) != NULL
        || artifact_place_of_uri(source->uri, &place, NULL) != ERR_OK) {
        blob_of_bytes(source->uri, strlen(source->uri), hash_out);
        return ERR_OK;
    }
    AUTO_JSON json_t *args = json_object();
    AUTO_FREE char *run = mem_strndup(place.run.ptr, place.run.len);
    json_put_str(args, "run", run);
    json_put_str(args, "path", place.path);
    enum err_code code = look_query(look, "artifacts", args, files_out, err);
    if (code == ERR_OK && json_array_size(*files_out) == 0) {
        code = err_set(
            err, ERR_NOTFOUND,
            "the model's files are missing: run '%.60s' has no artifact '%.100s'", run,
            place.path);
    }
    struct blob_sum *sum = blob_sum_create();
    for (size_t i = 0; i < json_array_size(*files_out); i++) {
        const json_t *file = json_array_get(*files_out, i);
        const char *path = json_text(file, "path");
        const char *hash = json_text(file, "hash");
        blob_sum_add(sum, path, strlen(path) + 1);
        blob_sum_add(sum, hash, strlen(hash) + 1);
    }
    blob_sum_end(sum, hash_out);
    blob_sum_destroy(sum);
    return code;
}

static enum err_code fetch_all(struct look *look,
                               const struct artifact_place *place,
                               const json_t *files,
                               const char *to,
                               struct err *err)
{
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < json_array_size(files) && code == ERR_OK; i++) {
        const json_t *file = json_array_get(files, i);
        const char *path = json_text(file, "path");
        if (!str_is_inner_path(str_from(path))) {
            return err_set(
                err, ERR_INVALID,
                "artifact path '%.100s' points outside the model's directory", path);
        }
        AUTO_FREE char *name = fsx_path_join(to, path_below(path, place->path));
        struct err cause = {};
        code = fetch_file(look, file, name, &cause);
        if (code != ERR_OK) {
            (void)err_set(err, code, "cannot fetch '%.100s': %s", path, cause.msg);
        }
    }
    return code;
}

/* ---- a directory with an MLmodel ---- */

/* A file of this machine, copied into the directory. */
static enum err_code take_native(const char *path, const char *folder, struct err *err)
{
    struct blob_hash hash;
    uint64_t size = 0;
    const char *name = text_base_name(path);
    AUTO_FREE char *copy = fsx_path_join(folder, name);
    AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return err_set_errno(err, errno, "cannot open '%s'", path);
    }
    return blob_copy_fd(fd, copy, &hash, &size, err);
}

/* The user's own directory stays as it is. */
static enum err_code own_copy(struct model_folder *folder, struct err *err)
{
    enum err_code code = project_make_scratch(&folder->scratch, err);
    if (code != ERR_OK) {
        return code;
    }
    char *copy = fsx_path_join(folder->scratch, "model");
    code = fsx_copy_tree(folder->path, copy, NULL, 0, err);
    mem_free(folder->path);
    folder->path = copy;
    return code;
}

/* Writes the MLmodel that a file of a library lacks. */
static enum err_code
complete(const char *named, warn_fn *warn, struct model_folder *folder, struct err *err)
{
    AUTO_MODEL_FILES struct model_files files = { .all = {} };
    AUTO_FREE char *mark = fsx_path_join(folder->path, MLMODEL_FILE);
    if (fsx_exists(mark)) {
        return ERR_OK;
    }
    enum err_code code = model_files_find(folder->path, warn, &files, err);
    if (code == ERR_NOTFOUND || code == ERR_USAGE) {
        return err_set(
            err, code, "'%.150s' has no file " MLMODEL_FILE "%s", named,
            code == ERR_USAGE ? ", and several possible model files: specify one" : "");
    }
    if (code == ERR_OK && folder->scratch == NULL) {
        code = own_copy(folder, err);
    }
    if (code != ERR_OK) {
        return code;
    }
    const char *text = files.all.ptr[files.all.len - 1].text; /* the MLmodel is last */
    AUTO_FREE char *path = fsx_path_join(folder->path, MLMODEL_FILE);
    return fsx_write_atomic(path, text, strlen(text), 0600, err);
}

static enum err_code
replace_mlmodel(struct model_folder *folder, const char *text, struct err *err)
{
    if (folder->scratch == NULL && own_copy(folder, err) != ERR_OK) {
        return err->code;
    }
    AUTO_FREE char *path = fsx_path_join(folder->path, MLMODEL_FILE);
    mlmodel_fini(&folder->model);
    return fsx_write_atomic(path, text, strlen(text), 0600, err) == ERR_OK
               ? mlmodel_parse(str_from(text), path, &folder->model, err)
               : err->code;
}

/* The output tag becomes part of the files, and so reaches agents and images. */
static enum err_code
read_mlmodel(struct model_folder *folder, bool has_output_tag, struct err *err)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(MLMODEL_BYTES_MAX);
    AUTO_FREE char *path = fsx_path_join(folder->path, MLMODEL_FILE);
    if (fsx_read_text(path, &text, err) != ERR_OK
        || mlmodel_parse(strbuf_str(&text), path, &folder->model, err) != ERR_OK) {
        return err->code;
    }
    AUTO_FREE char *changed =
        has_output_tag ? mlmodel_with_base_class(&folder->model, strbuf_str(&text))
                       : NULL;
    folder->has_base_class = changed != NULL;
    return changed != NULL ? replace_mlmodel(folder, changed, err) : ERR_OK;
}

/* An image has no registry, but its model keeps its name. */
static void read_version_file(struct model_folder *folder)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(MLMODEL_BYTES_MAX);
    AUTO_FREE char *path = fsx_path_join(folder->path, MODEL_VERSION_FILE);
    const char *slash = fsx_read_file(path, &text, NULL) == ERR_OK
                            ? strrchr(strbuf_cstr(&text), '/')
                            : NULL;
    if (slash != NULL
        && num_parse_i64(str_from(slash + 1), &folder->version) == ERR_OK) {
        folder->name = mem_strndup(text.ptr, (size_t)(slash - text.ptr));
        folder->is_in_image = true;
    }
}

/* ---- opening ---- */

static enum err_code
open_path(const char *path, struct model_folder *folder, struct err *err)
{
    struct stat status;
    if (stat(path, &status) != 0) {
        return err_set_errno(err, errno, "no model at '%s'", path);
    }
    enum err_code code = fsx_real_path(path, &folder->origin, err);
    if (code != ERR_OK || S_ISDIR(status.st_mode)) {
        folder->path = mem_strdup(folder->origin);
        return code;
    }
    code = project_make_scratch(&folder->scratch, err);
    if (code == ERR_OK) {
        folder->path = mem_strdup(folder->scratch);
        code = take_native(path, folder->path, err);
    }
    return code;
}

static enum err_code open_place(struct look *look,
                                const struct artifact_place *place,
                                const json_t *files,
                                struct model_folder *folder,
                                struct err *err)
{
    enum err_code code = project_make_scratch(&folder->scratch, err);
    if (code != ERR_OK) {
        return code;
    }
    folder->path = mem_strdup(folder->scratch);
    return fetch_all(look, place, files, folder->path, err);
}

static enum err_code open_source(struct look *look,
                                 struct source *source,
                                 struct model_folder *folder,
                                 struct err *err)
{
    struct artifact_place place;
    const char *path = model_path(source->uri);
    folder->name = mem_take(&source->name);
    folder->version = source->version;
    AUTO_JSON json_t *files = NULL;
    struct blob_hash hash;
    enum err_code code = list_files(look, source, &files, &hash, err);
    if (code != ERR_OK) {
        return code;
    }
    if (source->version > 0) {
        folder->files = hash;
    }
    if (path != NULL) {
        return open_path(path, folder, err);
    }
    return artifact_place_of_uri(source->uri, &place, NULL) == ERR_OK
               ? open_place(look, &place, files, folder, err)
               : err_set(err, ERR_UNSUPPORTED,
                         "cannot read model files from '%.120s': download them and "
                         "pass the directory",
                         source->uri);
}

/* Whether a reference that was not found is an existing local path instead. */
static bool is_path(const char *text, enum err_code code)
{
    return code == ERR_NOTFOUND && strstr(text, ":/") == NULL && fsx_exists(text);
}

static enum err_code open_named(const struct where *where,
                                const char *text,
                                struct source *source,
                                struct model_folder *folder,
                                struct err *err)
{
    AUTO_LOOK struct look *look = NULL;
    enum err_code code = look_open(where, &look, err);
    if (code == ERR_OK) {
        code = find_source(look, text, source, err);
    }
    if (code != ERR_OK) {
        return is_path(text, code) ? open_path(text, folder, err) : code;
    }
    struct err cause = {};
    code = open_source(look, source, folder, &cause);
    return code == ERR_OK ? code : err_set(err, code, "'%.100s': %s", text, cause.msg);
}

enum err_code model_folder_open(const struct where *where,
                                const char *text,
                                struct model_folder *out,
                                struct err *err)
{
    const char *path = model_path(text);
    struct model_folder folder = { .name = NULL };
    AUTO_SOURCE struct source source = { .uri = NULL };
    enum err_code code = path != NULL ? open_path(path, &folder, err)
                                      : open_named(where, text, &source, &folder, err);
    if (folder.origin == NULL) {
        folder.origin = mem_strdup(text);
    }
    if (code == ERR_OK && folder.name == NULL) {
        read_version_file(&folder);
    }
    if (code == ERR_OK) {
        code = complete(text, where->warn, &folder, err);
    }
    if (code == ERR_OK) {
        code = read_mlmodel(&folder, source.has_output_tag, err);
    }
    /* A command may write in its directory, as it can outside the image. */
    if (code == ERR_OK && folder.is_in_image && folder.scratch == NULL
        && folder.model.has[MODEL_COMMAND]) {
        code = own_copy(&folder, err);
    }
    if (code != ERR_OK) {
        model_folder_close(&folder);
        return code;
    }
    *out = folder;
    return ERR_OK;
}

bool model_identity_eq(const struct model_identity *a, const struct model_identity *b)
{
    return a->version == b->version && blob_hash_eq(&a->files, &b->files);
}

enum err_code model_folder_identify(const struct where *where,
                                    const char *text,
                                    struct model_identity *out,
                                    struct err *err)
{
    AUTO_LOOK struct look *look = NULL;
    AUTO_SOURCE struct source source = { .uri = NULL };
    AUTO_JSON json_t *files = NULL;
    bool has_version = model_path(text) == NULL
                       && strncmp(text, RUNS, strlen(RUNS)) != 0
                       && strncmp(text, MODELS "m-", strlen(MODELS "m-")) != 0;
    *out = (struct model_identity){ .version = 0 };
    if (!has_version) {
        return ERR_OK;
    }
    enum err_code code = look_open(where, &look, err);
    if (code == ERR_OK) {
        code = find_source(look, text, &source, err);
    }
    if (is_path(text, code)) {
        return ERR_OK;
    }
    out->version = source.version;
    out->has_output_tag = source.has_output_tag;
    return code == ERR_OK ? list_files(look, &source, &files, &out->files, err) : code;
}

enum err_code model_folder_env(const struct model_folder *folder,
                               const char *option,
                               const char **out,
                               struct err *err)
{
    static const char *const sources[][2] = {
        { MODEL_PYTHON_ENV, "{python_env: " MODEL_PYTHON_ENV "}" },
        { MODEL_CONDA_ENV, "{conda_env: " MODEL_CONDA_ENV "}" },
        { MODEL_REQUIREMENTS,
          "{python_env: {dependencies: [-r " MODEL_REQUIREMENTS "]}}" },
    };
    *out = text_or(option, "auto");
    if (strcmp(*out, MODEL_ENV_OWN) != 0) {
        return ERR_OK;
    }
    for (size_t i = 0; i < ARRAY_LEN(sources); i++) {
        AUTO_FREE char *path = fsx_path_join(folder->path, sources[i][0]);
        if (fsx_exists(path)) {
            *out = sources[i][1];
            return ERR_OK;
        }
    }
    return err_set(err, ERR_USAGE,
                   "--env " MODEL_ENV_OWN ": the model has no " MODEL_PYTHON_ENV
                   ", " MODEL_CONDA_ENV " or " MODEL_REQUIREMENTS);
}

void model_folder_close(struct model_folder *folder)
{
    if (folder->scratch != NULL) {
        IGNORE_ERR(fsx_remove_tree(folder->scratch, NULL), "the system removes it");
    }
    mem_free(folder->name);
    mem_free(folder->origin);
    mem_free(folder->path);
    mem_free(folder->scratch);
    mlmodel_fini(&folder->model);
    *folder = (struct model_folder){ .name = NULL };
}
