/* SPDX-License-Identifier: Apache-2.0 */
/* model_files.c – finds the files of a local model and stores them in a home as a
 * logged model. Each file's entry is written before its bytes are sent, because
 * unreferenced bytes may be removed at any commit (store/artifacts.c). */
#include "serving/registry/registry.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/json_reader.h"
#include "base/sys/fsx.h"
#include "base/sys/memory_file.h"
#include "client/connection/connection.h"
#include "coordinator/files/packages.h"
#include "package/scan.h"
#include "serving/model/model.h"

/* Effectively unlimited, as files are read in chunks. */
#define MODEL_BYTES_MAX    ((uint64_t)1 << 50)
#define MODEL_FILES_MAX    ((uint64_t)100000)
#define DEFAULT_EXPERIMENT "0"
#define MLMODEL_BYTES_MAX  ((size_t)4 * 1024 * 1024)

void model_files_fini(struct model_files *files)
{
    for (size_t i = 0; i < files->all.len; i++) {
        mem_free(files->all.ptr[i].path);
        mem_free(files->all.ptr[i].from);
        mem_free(files->all.ptr[i].text);
    }
    vec_fini(&files->all);
}

static void add_file(struct model_files *files, const char *path, const char *from)
{
    struct model_file file = { .path = mem_strdup(path), .from = mem_strdup(from) };
    vec_push(&files->all, file);
}

/* ---- which files ---- */

/* The MLmodel for a bare model file (owned); NULL if its format is unknown. */
static char *mlmodel_for(const struct model_file *file)
{
    char head[NATIVE_FILE_HEAD_BYTES];
    AUTO_FD int fd = open(file->from, O_RDONLY | O_CLOEXEC);
    ssize_t n = fd >= 0 ? read(fd, head, sizeof head) : -1;
    return n > 0 ? native_file_mlmodel(file->path, str_from_n(head, (size_t)n)) : NULL;
}

/* An executable at the top of the directory, for the example; else "PROGRAM". */
static const char *find_program(const struct model_files *files)
{
    for (size_t i = 0; i < files->all.len; i++) {
        const struct model_file *file = &files->all.ptr[i];
        if (strchr(file->path, '/') == NULL && access(file->from, X_OK) == 0) {
            return file->path;
        }
    }
    return "PROGRAM";
}

/* Generates the missing MLmodel if exactly one file is a model. */
static enum err_code
add_mlmodel(const char *path, warn_fn *warn, struct model_files *files, struct err *err)
{
    AUTO_FREE char *text = NULL;
    for (size_t i = 0; i < files->all.len; i++) {
        const struct model_file *file = &files->all.ptr[i];
        char *found = strchr(file->path, '/') == NULL ? mlmodel_for(file) : NULL;
        if (found != NULL && text != NULL) {
            mem_free(found);
            return err_set(err, ERR_USAGE,
                           "'%.150s' has several models and no file " MLMODEL_FILE
                           ": specify one of the model files",
                           path);
        }
        text = found != NULL ? found : text;
    }
    if (text == NULL) {
        if (warn != NULL) {
            warn("to serve a program that reads rows and prints one prediction per "
                 "line, put a file '" MLMODEL_FILE
                 "' next to it with this line: flavors: {command: {run: ./%s, rows: "
                 "json}}",
                 find_program(files));
        }
        return err_set(err, ERR_NOTFOUND, "'%.150s' has no file " MLMODEL_FILE, path);
    }
    struct model_file file = { .path = mem_strdup(MLMODEL_FILE),
                               .text = mem_take(&text) };
    vec_push(&files->all, file);
    return ERR_OK;
}

/* Symbolic links are stored as their targets. */
static enum err_code
add_entries(const char *directory, struct model_files *files, struct err *err)
{
    struct scan scan;
    const struct package_limits limits = { .bytes_max = MODEL_BYTES_MAX,
                                           .files_max = MODEL_FILES_MAX };
    enum err_code code = scan_folder(directory, &limits, &scan, err);
    if (code != ERR_OK) {
        return code;
    }
    for (size_t i = 0; i < scan.entries.len && code == ERR_OK; i++) {
        const struct scan_entry *entry = &scan.entries.ptr[i];
        AUTO_FREE char *from = fsx_path_join(directory, entry->path);
        if (entry->kind == PACKAGE_LINK && fsx_is_dir(from)) {
            code = err_set(err, ERR_UNSUPPORTED,
                           "'%.150s' is a symbolic link to a directory: replace it "
                           "with a copy of the files",
                           from);
        } else if (entry->kind != PACKAGE_FOLDER) {
            add_file(files, entry->path, from);
        }
    }
    scan_fini(&scan);
    return code;
}

static const struct model_file *find_mlmodel(const struct model_files *files)
{
    for (size_t i = 0; i < files->all.len; i++) {
        if (strcmp(files->all.ptr[i].path, MLMODEL_FILE) == 0) {
            return &files->all.ptr[i];
        }
    }
    return NULL;
}

/* A flavor that winnow cannot serve is only a warning: other tools may use the
 * model. */
static enum err_code check_mlmodel(const char *path, warn_fn *warn, struct err *err)
{
    AUTO_MLMODEL struct mlmodel model = { .run = NULL };
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(MLMODEL_BYTES_MAX);
    enum err_code code = fsx_read_text(path, &text, err);
    if (code == ERR_OK) {
        code = mlmodel_parse(strbuf_str(&text), path, &model, err);
    }
    if (code == ERR_UNSUPPORTED) {
        if (warn != NULL) {
            warn("winnow can register this model but cannot serve it: %s", err->msg);
        }
        return ERR_OK;
    }
    return code;
}

enum err_code model_files_find(const char *path,
                               warn_fn *warn,
                               struct model_files *out,
                               struct err *err)
{
    struct stat status;
    AUTO_MODEL_FILES struct model_files files = { .all = {} };
    if (stat(path, &status) != 0) {
        return err_set_errno(err, errno, "no model at '%s'", path);
    }
    if (S_ISDIR(status.st_mode)) {
        enum err_code code = add_entries(path, &files, err);
        if (code != ERR_OK) {
            return code;
        }
    } else {
        add_file(&files, text_base_name(path), path);
    }
    const struct model_file *mlmodel = find_mlmodel(&files);
    enum err_code code = mlmodel != NULL ? check_mlmodel(mlmodel->from, warn, err)
                                         : add_mlmodel(path, warn, &files, err);
    if (code == ERR_OK) {
        *out = files;
        files = (struct model_files){ .all = {} };
    }
    return code;
}

/* ---- into the home ---- */

/* An open file; -1 with errno. */
static int open_file(const struct model_file *file)
{
    if (file->from != NULL) {
        return open(file->from, O_RDONLY | O_CLOEXEC);
    }
    AUTO_FD int fd = memory_file_open(MLMODEL_FILE);
    bool written = fd >= 0
                   && fsx_write_all(fd, file->text, strlen(file->text), NULL) == ERR_OK
                   && lseek(fd, 0, SEEK_SET) == 0;
    return written ? fsx_fd_take(&fd) : -1;
}

/* Only a running coordinator has a quota. Emptying a file must always work. */
static enum err_code
check_quota(const struct where *where, uint64_t size, struct err *err)
{
    AUTO_JSON json_t *args = json_pack("{sI}", ARTIFACT_ROOM_ARG, (json_int_t)size);
    AUTO_JSON json_t *response = NULL;
    struct err why = {};
    if (size > 0
        && where_request(where, ARTIFACT_PUT_VERB, args, &response, &why) == ERR_FULL) {
        return err_set(err, ERR_FULL, "%s", why.msg);
    }
    return ERR_OK;
}

enum err_code model_file_store(const struct where *where,
                               const char *id,
                               const struct model_file *file,
                               struct err *err)
{
    AUTO_JSON json_t *request = json_object();
    AUTO_JSON json_t *response = NULL;
    AUTO_FD int fd = open_file(file);
    struct upload_file bytes = { .fd = fd };
    if (fd < 0) {
        return err_set_errno(err, errno, "cannot open the file");
    }
    enum err_code code = blob_of_fd(fd, &bytes.hash, &bytes.size, err);
    code = code == ERR_OK ? check_quota(where, bytes.size, err) : code;
    if (code != ERR_OK) {
        return code;
    }
    json_put_str(request, "run_id", id);
    json_put_str(request, "path", file->path);
    json_put_str(request, "hash", bytes.hash.hex);
    json_put_i64(request, "size", (int64_t)bytes.size);
    code = where_track(where, EP_ARTIFACT_KEEP, request, &response, err);
    if (code == ERR_STATE && where->connect != NULL) { /* see files/receipts.c */
        code = upload_file(where, ARTIFACT_PUT_VERB, &bytes, err);
        code = code == ERR_OK
                   ? where_track(where, EP_ARTIFACT_KEEP, request, &response, err)
                   : code;
    }
    return code == ERR_OK ? upload_file(where, ARTIFACT_PUT_VERB, &bytes, err) : code;
}

/* Names of logged models allow less than those of registered ones. */
static char *logged_name(const char *name)
{
    char *text = mem_strdup(name);
    for (char *c = text; *c != '\0'; c++) {
        if (strchr("/:.%\"'", *c) != NULL) {
            *c = '-';
        }
    }
    return text;
}

static enum err_code
make_model(const struct where *where, const char *name, char **id_out, struct err *err)
{
    AUTO_JSON json_t *request = json_object();
    AUTO_JSON json_t *response = NULL;
    AUTO_FREE char *logged = logged_name(name);
    AUTO_PRIVATE_EXPERIMENT struct private_experiment experiment = { .name = NULL };
    if (private_experiment_open(where, &experiment, err) != ERR_OK) {
        return err->code;
    }
    json_put_str(request, "experiment_id", text_or(experiment.id, DEFAULT_EXPERIMENT));
    json_put_str(request, "name", logged);
    enum err_code code =
        where_track(where, EP_LOGGED_MODEL_CREATE, request, &response, err);
    if (code == ERR_OK) {
        const json_t *info =
            json_object_get(json_object_get(response, "model"), "info");
        *id_out = mem_strdup(json_text(info, "model_id"));
    }
    return code;
}

/* Marks the logged model as ready, or deletes it. */
static enum err_code finish_model(const struct where *where,
                                  const char *id,
                                  enum endpoint_id endpoint,
                                  struct err *err)
{
    AUTO_JSON json_t *request = json_object();
    AUTO_JSON json_t *response = NULL;
    json_put_str(request, "model_id", id);
    if (endpoint == EP_LOGGED_MODEL_FINALIZE) {
        json_put_str(request, "status", "LOGGED_MODEL_READY");
    }
    return where_track(where, endpoint, request, &response, err);
}

enum err_code model_files_keep(const struct where *where,
                               const struct model_files *files,
                               const char *name,
                               char **id_out,
                               struct err *err)
{
    AUTO_FREE char *id = NULL;
    enum err_code code = make_model(where, name, &id, err);
    if (code != ERR_OK) {
        return code;
    }
    for (size_t i = 0; i < files->all.len && code == ERR_OK; i++) {
        struct err cause = {};
        code = model_file_store(where, id, &files->all.ptr[i], &cause);
        if (code != ERR_OK) {
            (void)err_set(err, code, "'%.100s': %s", files->all.ptr[i].path, cause.msg);
        }
    }
    if (code == ERR_OK) {
        code = finish_model(where, id, EP_LOGGED_MODEL_FINALIZE, err);
    }
    if (code != ERR_OK) {
        IGNORE_ERR(finish_model(where, id, EP_LOGGED_MODEL_DELETE, NULL),
                   "the first error is the one to tell");
        return code;
    }
    *id_out = mem_take(&id);
    return ERR_OK;
}
