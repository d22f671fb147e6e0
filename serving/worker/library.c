/* SPDX-License-Identifier: Apache-2.0 */
/* library.c – runs a model through its C library (library_ops.h), without Python.
 * Batches are predicted on the thread pool.
 *
 * The library is looked up next to the python on PATH first, since that
 * environment has the version that wrote the model, and then in the system's
 * directories. */
#include <dlfcn.h>
#include <glob.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/json.h"
#include "base/json_reader.h"
#include "base/mem.h"
#include "base/num.h"
#include "base/sys/fsx.h"
#include "base/text.h"
#include "serving/worker/library_ops.h"
#include "serving/worker/program_ops.h"
#include "serving/worker/responses.h"

static const struct library_ops *ops_of(enum model_kind kind)
{
    return kind == MODEL_XGBOOST    ? &xgboost_ops
           : kind == MODEL_LIGHTGBM ? &lightgbm_ops
                                    : NULL; /* no package has CatBoost's */
}

/* ---- finding it ---- */

struct wanted {
    const struct library_ops *ops;
    const char *release; /* that wrote the model; NULL: unknown */
};

/* It stays loaded: its threads may not survive more. NULL: it is not there, or cannot
 * read the model. */
static void *open_library(const struct wanted *wanted, const char *path)
{
    void *library = dlopen(path, RTLD_NOW | RTLD_LOCAL);
    bool is_good = library != NULL
                   && (wanted->ops->reads == NULL || wanted->release == NULL
                       || wanted->ops->reads(library, wanted->release));
    return is_good ? library : NULL;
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
    glob_t found = { 0 };
    void *library = NULL;
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): nobody changes users and places */
    if (glob(pattern, 0, NULL, &found) == 0) {
        library = open_library(wanted, found.gl_pathv[0]);
    }
    globfree(&found);
    return library;
}

static void *find_library(const struct library_ops *ops, const char *release)
{
    struct wanted wanted = { ops, release };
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

/* Files of before `model_class` hold plain boosters. */
static const char *class_of(const struct mlmodel *model)
{
    return model->class_name != NULL ? model->class_name : "core.Booster";
}

bool library_is_here(const struct mlmodel *model, enum model_kind kind)
{
    const struct library_ops *ops = ops_of(kind);
    return ops != NULL && model->data[kind] != NULL && ops->knows(class_of(model))
           && find_library(ops, model->release) != NULL;
}

/* ---- rows ---- */

struct library {
    struct program program;
    const struct library_ops *ops;
    void *model;
    uv_work_t work;
    bool is_busy;
    bool is_over;

    char *head;         /* of the last batch, parsed into the fields below */
    json_t *form;       /* owns the names */
    const char **names; /* of its columns; NULL: none */
    size_t names_len;
    struct err head_err; /* why requests with this head are rejected */

    char *rows; /* of the batch, with a NUL after them */
    VEC(uint32_t) counts;
    struct responses responses;
};

static struct library *library_of(struct program *program)
{
    return container_of(program, struct library, program);
}

static bool is_number_type(const char *type)
{
    static const char *const types[] = { "boolean", "integer", "long", "float",
                                         "double" };
    return text_is_one_of(type, types, ARRAY_LEN(types));
}

/* Names of the columns, if each has one and holds numbers. */
static enum err_code read_columns(struct library *library, struct err *err)
{
    const json_t *columns = json_object_get(library->form, "columns");
    size_t len = json_array_size(columns);
    library->names = mem_alloc_array(len, sizeof *library->names);
    library->names_len = len;
    for (size_t i = 0; i < len; i++) {
        const json_t *column = json_array_get(columns, i);
        const char *type = json_str(column, "type");
        library->names[i] = json_str(column, "name");
        if (type != NULL && !is_number_type(type)) {
            return err_set(err, ERR_USAGE,
                           "the model expects numbers, but column %zu is %s", i + 1,
                           type);
        }
        if (library->names[i] == NULL) {
            library->names_len = 0;
        }
    }
    return ERR_OK;
}

static void forget_head(struct library *library)
{
    mem_free(library->head);
    mem_free((void *)library->names);
    json_decref(library->form);
    library->head = NULL;
    library->names = NULL;
    library->names_len = 0;
    library->form = NULL;
    library->head_err = (struct err){ 0 };
}

static void read_head(struct library *library, const char *head)
{
    struct err *err = &library->head_err;
    if (library->head != NULL && strcmp(library->head, head) == 0) {
        return;
    }
    forget_head(library);
    library->head = mem_strdup(head);
    if (json_parse(head, strlen(head), &library->form, err) != ERR_OK) {
        return;
    }
    const char *form = json_str(library->form, "form");
    if (form != NULL && strcmp(form, "columns") == 0) {
        IGNORE_ERR(read_columns(library, err), "each answer says it");
    } else if (form == NULL || strcmp(form, "tensor") != 0) {
        err_set(err, ERR_USAGE, "the model expects rows of numbers");
    }
}

/* Parses a number, true, false or null, and advances *at. strtod reads 1e999 as
 * infinity, as intended. */
static bool read_cell(const char **at, double *out)
{
    static const struct {
        const char *word;
        double value;
    } words[] = { { "null", NAN }, { "true", 1 }, { "false", 0 } };
    for (size_t i = 0; i < ARRAY_LEN(words); i++) {
        size_t len = strlen(words[i].word);
        if (strncmp(*at, words[i].word, len) == 0) {
            *at += len;
            *out = words[i].value;
            return true;
        }
    }
    char *end = NULL;
    *out = strtod(*at, &end);
    bool good = end != *at;
    *at = end;
    return good;
}

static const char *skip_space(const char *at)
{
    return at + strspn(at, " \t\r");
}

typedef VEC(double) doubles;

/* One line: a list of cells. */
static bool read_row(const char **at, doubles *cells)
{
    const char *here = skip_space(*at);
    bool good = *here == '[';
    while (good && *here != ']') {
        double cell = 0;
        here = skip_space(here + 1);
        good = read_cell(&here, &cell);
        vec_push(cells, cell);
        here = skip_space(here);
        good = good && (*here == ',' || *here == ']');
    }
    *at = good ? here + strcspn(here, "\n") + 1 : here;
    return good;
}

static enum err_code
read_table(const struct library *library, struct table *out, struct err *err)
{
    const char *at = library->rows;
    doubles cells = { 0 };
    out->names = library->names_len > 0 ? library->names : NULL;
    for (size_t i = 0; i < out->rows; i++) {
        size_t before = cells.len;
        bool good = read_row(&at, &cells);
        out->columns = i == 0 ? cells.len : out->columns;
        if (!good || cells.len - before != out->columns) {
            vec_fini(&cells);
            return err_set(err, ERR_USAGE, "row %zu is not a list of %s", i + 1,
                           good ? "as many numbers as the first one" : "numbers");
        }
    }
    out->cells = cells.ptr;
    return ERR_OK;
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
    struct table table = { 0 };
    struct scores scores = { 0 };
    struct err err = library->head_err;
    for (size_t i = 0; i < library->counts.len; i++) {
        table.rows += library->counts.ptr[i];
    }
    scores.rows = table.rows;
    enum err_code code = err.code;
    if (code == ERR_OK) {
        code = read_table(library, &table, &err);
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
    mem_free(table.cells);
    mem_free(scores.values);
}

static void on_worked(uv_work_t *work, int status)
{
    struct library *library = container_of(work, struct library, work);
    const struct program_config *config = &library->program.config;
    UNUSED(status);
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

/* No thread can be ended: what it computes is waited for. */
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
    vec_fini(&library->counts);
    responses_fini(&library->responses);
    mem_free(library);
}

static const struct program_ops library_program_ops = { .submit = library_predict,
                                                        .end = library_end,
                                                        .free = library_free };

enum err_code library_start(const struct program_config *config,
                            struct program **out,
                            struct err *err)
{
    const struct mlmodel *model = config->model;
    struct library *library = mem_alloc(sizeof *library);
    AUTO_FREE char *file = fsx_path_join(config->folder, model->data[config->kind]);
    library->ops = ops_of(config->kind);
    responses_init(&library->responses);
    program_init(&library->program, config, &library_program_ops);
    void *found =
        library->ops != NULL ? find_library(library->ops, model->release) : NULL;
    enum err_code code =
        found != NULL
            ? library->ops->open(found, file, class_of(model), &library->model, err)
            : err_set(err, ERR_UNSUPPORTED, "no library for '%s' is installed", file);
    if (code == ERR_OK) {
        program_is_ready(&library->program);
        *out = &library->program;
    } else {
        program_was_nothing(&library->program);
    }
    return code;
}
