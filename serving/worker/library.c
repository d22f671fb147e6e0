/* SPDX-License-Identifier: Apache-2.0 */
/* library.c – runs a model through its C library (struct library_ops), without Python.
 * Batches are predicted on the thread pool.
 *
 * The library is looked up next to the python on PATH first, since that
 * environment has the version that wrote the model, and then in the system's
 * directories. */
#include <dlfcn.h>
#include <glob.h>
#include <math.h>
#include <stdlib.h>

#include "base/ascii.h"
#include "base/minmax.h"
#include "base/plain_text.h"
#include "base/sys/fsx.h"
#include "serving/model/booster.h"
#include "serving/worker/internal.h"

#define FILE_BYTES_MAX ((size_t)16 * 1024 * 1024 * 1024)

static const struct library_ops *ops_of(enum model_kind kind)
{
    return kind == MODEL_XGBOOST    ? &xgboost_ops
           : kind == MODEL_LIGHTGBM ? &lightgbm_ops
                                    : NULL; /* no package has CatBoost's */
}

/* ---- finding it ---- */

struct wanted {
    const struct library_ops *ops;
    int64_t version; /* as in struct booster */
    struct err *why; /* of the last library that was there but unusable; may be NULL */
};

/* The library is never unloaded, because its threads may still run. NULL: it is
 * missing, or cannot read the model. */
static void *open_library(const struct wanted *wanted, const char *path)
{
    void *library = dlopen(path, RTLD_NOW | RTLD_LOCAL);
    if (library != NULL && !wanted->ops->reads(library, wanted->version)) {
        (void)err_set(wanted->why, ERR_UNSUPPORTED, "%s is older than the model",
                      wanted->ops->name);
        return NULL;
    }
    /* A conda library may need a newer libstdc++ than this process has loaded. */
    if (library == NULL && path[0] == '/' && fsx_exists(path)) {
        /* NOLINTNEXTLINE(concurrency-mt-unsafe): glibc keeps the message per thread */
        const char *cause = dlerror();
        (void)err_set(wanted->why, ERR_UNSUPPORTED, "%s cannot be loaded: %s",
                      wanted->ops->name, text_or(cause, "unknown cause"));
    }
    return library;
}

/* The environment of the python that PATH names: "/opt/env", owned; NULL: none. */
static char *find_environment(void)
{
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): nobody changes it */
    struct str rest = str_from(getenv("PATH"));
    struct str dir;
    while (str_split_next(&rest, ':', &dir)) {
        AUTO_FREE char *python = mem_printf("%.*s/python3", STR_ARG(dir));
        if (dir.len > 0 && fsx_exists(python)) {
            return mem_printf("%.*s/..", STR_ARG(dir));
        }
    }
    return NULL;
}

/* As pip installs it. */
static void *open_of_pip(const struct wanted *wanted, const char *environment)
{
    AUTO_FREE char *pattern =
        mem_printf("%s/lib/python3*/site-packages/%s/%s", environment,
                   wanted->ops->place, wanted->ops->names[0]);
    glob_t found = {};
    void *library = NULL;
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): nobody changes users and places */
    if (glob(pattern, 0, NULL, &found) == 0) {
        library = open_library(wanted, found.gl_pathv[0]);
    }
    globfree(&found);
    return library;
}

static void *
find_library(const struct library_ops *ops, int64_t version, struct err *why)
{
    struct wanted wanted = { ops, version, why };
    (void)err_set(why, ERR_UNSUPPORTED, "%s is not installed", ops->name);
    AUTO_FREE char *environment = find_environment();
    void *library = NULL;
    if (environment != NULL) {
        AUTO_FREE char *path = mem_printf("%s/lib/%s", environment, ops->names[0]);
        library = open_library(&wanted, path);
        library = library != NULL ? library : open_of_pip(&wanted, environment);
    }
    for (size_t i = 0; library == NULL && ops->names[i] != NULL; i++) {
        library = open_library(&wanted, ops->names[i]);
    }
    return library;
}

enum err_code library_functions(void *library,
                                const char *const *names,
                                size_t len,
                                void *functions,
                                struct err *err)
{
    for (size_t i = 0; i < len; i++) {
        void *function = dlsym(library, names[i]);
        if (function == NULL) {
            return err_set(err, ERR_UNSUPPORTED, "the library has no %s", names[i]);
        }
        memcpy((char *)functions + i * sizeof function, &function, sizeof function);
    }
    return ERR_OK;
}

/* ---- whether it applies ---- */

static enum err_code check_signature(const struct mlmodel *model, struct err *err)
{
    const struct library_ops *ops = ops_of(mlmodel_library(model));
    const struct signature *signature = model->signature;
    for (size_t i = 0; signature != NULL && i < signature->params_len; i++) {
        const struct field *param = &signature->params[i];
        const struct library_param *known = ops->params;
        while (known->name != NULL && strcmp(known->name, param->name) != 0) {
            known++;
        }
        if (known->name == NULL || known->type != param->type) {
            return err_set(err, ERR_UNSUPPORTED, "the parameter '%s' needs Python",
                           param->name);
        }
    }
    return booster_check_inputs(model, err);
}

/* The XGBoost release that MLmodel records, as a version of struct booster; 0: none. */
static int64_t logged_version(const struct mlmodel *model)
{
    struct str rest = str_from(model->has[MODEL_XGBOOST] ? model->release : NULL);
    struct str part;
    int64_t version = 0;
    for (size_t i = 0; i < 2; i++) {
        uint64_t number = 0;
        bool ok =
            str_split_next(&rest, '.', &part) && num_parse_u64(part, &number) == ERR_OK;
        version = version * 100 + (ok && number < 100 ? (int64_t)number : 0);
    }
    return version;
}

bool library_is_here(const struct mlmodel *model)
{
    return booster_check_loader(model, NULL) == ERR_OK
           && check_signature(model, NULL) == ERR_OK
           && find_library(ops_of(mlmodel_library(model)), logged_version(model), NULL)
                  != NULL;
}

/* ---- rows ---- */

struct library {
    struct program program;
    const struct library_ops *ops;
    void *model;
    uv_work_t work;
    bool is_busy;
    bool is_over;

    struct booster booster;

    char *head;   /* of the last batch, parsed into the fields below */
    json_t *form; /* owns the names in `input` */
    struct booster_input input;
    struct err head_err; /* why requests with this head are rejected */

    char *rows; /* of the batch, with a NUL after them */
    VEC(uint32_t) counts;
    struct responses responses;
};

static struct library *library_of(struct program *program)
{
    return container_of(program, struct library, program);
}

static void forget_head(struct library *library)
{
    mem_free(library->head);
    booster_input_fini(&library->input);
    json_decref(library->form);
    library->head = NULL;
    library->form = NULL;
    library->head_err = (struct err){};
}

static void read_head(struct library *library, const char *head)
{
    struct err *err = &library->head_err;
    if (library->head != NULL && strcmp(library->head, head) == 0) {
        return;
    }
    forget_head(library);
    library->head = mem_strdup(head);
    if (json_parse(head, strlen(head), &library->form, err) == ERR_OK) {
        IGNORE_ERR(
            booster_input_init(&library->input, &library->booster, library->form, err),
            "each response reports it");
    }
}

/* ---- responses ---- */

/* As Python writes them, so that clients see the same types: 1.0 for a number, 1 for a
 * label. */
static void print_value(double value, bool is_whole, struct strbuf *out)
{
    char text[NUM_TEXT_SIZE];
    if (!isfinite(value)) {
        strbuf_adds(out, "null");
        return;
    }
    size_t len = num_format_f64(value, text);
    strbuf_add(out, text, len);
    if (!is_whole && strcspn(text, ".e") == len) {
        strbuf_adds(out, ".0");
    }
}

static void print_row(const struct scores *scores, size_t row, struct strbuf *out)
{
    ASSERT(scores->values != NULL);
    if (scores->labels != NULL) {
        strbuf_adds(out, scores->labels[(size_t)scores->values[row]]);
        return;
    }
    if (scores->width == 0) {
        print_value(scores->values[row], scores->is_whole, out);
        return;
    }
    for (size_t i = 0; i < scores->width; i++) {
        strbuf_adds(out, i == 0 ? "[" : ", ");
        print_value(scores->values[row * scores->width + i], scores->is_whole, out);
    }
    strbuf_addc(out, ']');
}

static void print_responses(struct library *library, const struct scores *scores)
{
    struct strbuf *text = &library->responses.text;
    size_t row = 0;
    for (size_t i = 0; i < library->counts.len; i++) {
        strbuf_addc(text, '[');
        for (uint32_t k = 0; k < library->counts.ptr[i]; k++, row++) {
            strbuf_adds(text, k > 0 ? ", " : "");
            print_row(scores, row, text);
        }
        strbuf_addc(text, ']');
        responses_next(&library->responses, ERR_OK);
    }
}

/* On the thread pool. */
static void on_work(uv_work_t *work)
{
    struct library *library = container_of(work, struct library, work);
    AUTO_FREE double *cells = NULL;
    struct input_matrix table = { .params = json_object_get(library->form, "params") };
    struct scores scores = {};
    struct err err = library->head_err;
    for (size_t i = 0; i < library->counts.len; i++) {
        table.rows += library->counts.ptr[i];
    }
    enum err_code code = err.code;
    if (code == ERR_OK) {
        code = booster_input_read(&library->input, library->rows, table.rows, &cells,
                                  &err);
        table.cells = cells;
    }
    if (code == ERR_OK && table.rows > 0) {
        code = library->ops->predict(library->model, &table, &scores, &err);
    }
    if (code == ERR_OK) {
        print_responses(library, &scores);
    }
    for (size_t i = 0; code != ERR_OK && i < library->counts.len; i++) {
        responses_reject(&library->responses, code, err.msg);
    }
    mem_free(scores.values);
}

static void on_worked(uv_work_t *work, int)
{
    struct library *library = container_of(work, struct library, work);
    const struct program_config *config = &library->program.config;
    library->is_busy = false;
    mem_free(library->rows);
    library->rows = NULL;
    if (library->is_over) {
        program_is_over(&library->program, "it was stopped");
    } else {
        config->cb.completed(config->ctx, responses_list(&library->responses),
                             library->responses.list.len);
    }
}

/* ---- as a program ---- */

static void library_predict(struct program *program, const struct batch *batch)
{
    struct library *library = library_of(program);
    read_head(library, batch->head);
    responses_reset(&library->responses);
    vec_reset(&library->counts);
    for (size_t i = 0; i < batch->counts_len; i++) {
        vec_push(&library->counts, batch->counts[i]);
    }
    library->rows = mem_strndup(batch->rows.ptr, batch->rows.len);
    library->is_busy = true;
    int rc = uv_queue_work(program->config.loop, &library->work, on_work, on_worked);
    ASSERT(rc == 0);
}

/* A running prediction cannot be cancelled, so the program ends after it. */
static void library_end(struct program *program)
{
    struct library *library = library_of(program);
    bool was_over = library->is_over;
    library->is_over = true;
    if (!library->is_busy && !was_over) {
        program_is_over(program, "it was stopped");
    }
}

static void library_free(struct program *program)
{
    struct library *library = library_of(program);
    if (library->model != NULL) {
        library->ops->close(library->model);
    }
    forget_head(library);
    booster_fini(&library->booster);
    vec_fini(&library->counts);
    responses_fini(&library->responses);
    mem_free(library);
}

static void library_describe_inputs(struct program *program, json_t *layout)
{
    booster_input_describe(&library_of(program)->input, layout);
}

static const struct program_ops library_program_ops = { .submit = library_predict,
                                                        .describe_inputs =
                                                            library_describe_inputs,
                                                        .end = library_end,
                                                        .free = library_free };

/* Undoes what editors and git do to text files: a byte-order mark, UTF-16 and CRLF.
 * LightGBM finds its trees by their offsets, and aborts if they have moved. */
static enum err_code read_file(const char *path, struct strbuf *out, struct err *err)
{
    enum err_code code = fsx_read_file(path, out, err);
    if (code != ERR_OK || booster_is_legacy_xgboost(strbuf_str(out))) {
        return code;
    }
    if (plain_text(out) != ERR_OK) {
        return err_set(err, ERR_CORRUPT, "the file is not valid UTF-16");
    }
    struct str text = strbuf_str(out);
    bool is_json = !str_starts(text, STR_LIT("{L")) && str_at(str_trim(text), 0) == '{';
    if (is_json || str_starts(text, STR_LIT("tree\r\n"))) {
        size_t len = 0;
        for (size_t i = 0; i < out->len; i++) {
            /* XGBoost recognises JSON by its first two characters. */
            char c = out->ptr[i];
            out->ptr[len] = c;
            len += c == '\r' || (is_json && len < 2 && ascii_is_space(c)) ? 0u : 1u;
        }
        strbuf_truncate(out, len);
    }
    return ERR_OK;
}

/* The file is read first, since some models must be refused on the Python path too. */
static enum err_code load_model(struct library *library, struct err *err)
{
    const struct program_config *config = &library->program.config;
    const struct mlmodel *model = config->model;
    const struct library_ops *ops = library->ops;
    const char *name = model->data[mlmodel_library(model)];
    AUTO_FREE char *path = fsx_path_join(config->folder, name);
    AUTO_STRBUF struct strbuf file = STRBUF_INIT(FILE_BYTES_MAX);
    enum err_code code = read_file(path, &file, err);
    if (code == ERR_OK) {
        code = booster_read(model, strbuf_str(&file), &library->booster, err);
    }
    if (code == ERR_OK) {
        code = check_signature(model, err);
    }
    if (code != ERR_OK) {
        return code == ERR_UNSUPPORTED ? code : err_wrap(err, "'%.40s'", name);
    }
    int64_t logged = logged_version(model);
    int64_t needed = library->booster.version;
    void *found = find_library(ops, MAX_OF(logged, needed), err);
    if (found == NULL) {
        return ERR_UNSUPPORTED;
    }
    code = ops->open(found, strbuf_str(&file), &library->booster, &library->model, err);
    /* Python's package may bring a library that can load it. */
    return code == ERR_OK
               ? code
               : err_set(err, ERR_UNSUPPORTED, "%s: %s", ops->name, err->msg);
}

enum err_code library_start(const struct program_config *config,
                            struct program **out,
                            struct err *err)
{
    enum err_code code = booster_check_loader(config->model, err);
    if (code != ERR_OK) {
        return code;
    }
    struct library *library = mem_alloc(sizeof *library);
    library->ops = ops_of(mlmodel_library(config->model));
    responses_init(&library->responses);
    program_init(&library->program, config, &library_program_ops);
    code = load_model(library, err);
    if (code != ERR_OK) {
        program_was_nothing(&library->program);
        return code;
    }
    struct strbuf runtime = STRBUF_INIT(SIZE_MAX / 2);
    strbuf_addf(&runtime, "%s: the model is fully supported without Python (",
                library->ops->name);
    booster_describe(&library->booster, &runtime);
    strbuf_addc(&runtime, ')');
    library->program.runtime = strbuf_take(&runtime);
    program_is_ready(&library->program);
    *out = &library->program;
    return ERR_OK;
}
