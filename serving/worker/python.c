/* SPDX-License-Identifier: Apache-2.0 */
/* python.c – runs a model through runner.py, in the python on PATH, which is that of
 * the model's environment.
 *
 *   to it, at start-up     SETTINGS       a JSON object: see make_settings
 *   to it, per batch       BYTES ROWS …   size of all lines; rows of each request
 *                          HEAD           as in serving/model/work.c
 *                          the lines
 *   from it, at start-up   =              the model is loaded
 *                          !TEXT          why it cannot be loaded
 *   from it, per request   =JSON
 *                          !TEXT          why the model rejected it */

#include "serving/worker/internal.h"

/* Built with this program (serving/CMakeLists.txt). */
extern const unsigned char python_runner[];
extern const size_t python_runner_len;
/* The package winnow_runner: each file's path and text, both terminated by NUL. */
extern const unsigned char runner_package[];
extern const size_t runner_package_len;

/* Counts of a batch, and the newline. */
#define COUNTS_BYTES_MAX ((size_t)1024 * 1024)

struct python {
    struct program program;
    struct child *child;
    struct responses responses;
    size_t sent; /* requests; 0: none is open */
    bool is_ready;
};

static struct python *python_of(struct program *program)
{
    return container_of(program, struct python, program);
}

static void on_first(struct python *python, bool good, struct str rest)
{
    const struct program_config *config = &python->program.config;
    if (good) {
        python->is_ready = true;
        config->cb.ready(config->ctx);
    } else {
        AUTO_FREE char *why = mem_printf("cannot load the model: %.*s", STR_ARG(rest));
        child_end(python->child, why);
    }
}

static void on_line(void *ctx, struct str line)
{
    struct python *python = ctx;
    const struct program_config *config = &python->program.config;
    bool good = line.len > 0 && line.ptr[0] == '=';
    struct str rest = str_sub(line, 1, line.len);
    if (!python->is_ready) {
        on_first(python, good, rest);
        return;
    }
    if (python->sent == 0) {
        child_end(python->child, "it sent a response without a request");
        return;
    }
    strbuf_add_str(&python->responses.text, rest);
    responses_next(&python->responses, good ? ERR_OK : ERR_USAGE);
    if (python->responses.list.len == python->sent) {
        python->sent = 0;
        config->cb.completed(config->ctx, responses_list(&python->responses),
                             python->responses.list.len);
    }
}

static void on_ended(void *ctx, const char *why)
{
    struct python *python = ctx;
    program_is_over(&python->program, why);
}

static void python_predict(struct program *program, const struct batch *batch)
{
    struct python *python = python_of(program);
    AUTO_STRBUF struct strbuf counts = STRBUF_INIT(COUNTS_BYTES_MAX);
    strbuf_addf(&counts, "%zu", batch->rows.len);
    for (size_t i = 0; i < batch->counts_len; i++) {
        strbuf_addf(&counts, " %u", batch->counts[i]);
    }
    strbuf_addc(&counts, '\n');
    struct str parts[] = { strbuf_str(&counts), str_from(batch->head), STR_LIT("\n"),
                           batch->rows };
    responses_reset(&python->responses);
    python->sent = batch->counts_len;
    child_write(python->child, parts, ARRAY_LEN(parts));
}

static void python_end(struct program *program)
{
    child_end(python_of(program)->child, "it was stopped");
}

static void python_free(struct program *program)
{
    struct python *python = python_of(program);
    responses_fini(&python->responses);
    mem_free(python);
}

static const struct program_ops python_ops = { .submit = python_predict,
                                               .end = python_end,
                                               .free = python_free };

/* ---- settings ---- */

static void add_string(const char *before, const char *text, struct strbuf *out)
{
    strbuf_adds(out, before);
    json_emit_str(str_from(text != NULL ? text : ""), out);
}

static void add_sources(struct strbuf *out)
{
    const char *begin = (const char *)runner_package;
    strbuf_adds(out, ",\"sources\":{");
    for (const char *path = begin; path < begin + runner_package_len;) {
        const char *text = path + strlen(path) + 1;
        add_string(path > begin ? "," : "", path, out);
        add_string(":", text, out);
        path = text + strlen(text) + 1;
    }
    strbuf_addc(out, '}');
}

static void add_library(const struct mlmodel *model, struct strbuf *out)
{
    static const char *const names[MODEL_KIND_NR] = { [MODEL_XGBOOST] = "xgboost",
                                                      [MODEL_LIGHTGBM] = "lightgbm",
                                                      [MODEL_CATBOOST] = "catboost" };
    enum model_kind kind = mlmodel_library(model);
    /* `unknown` is relative to the keys of XGBoost and LightGBM. */
    bool needs_loader =
        model->loader != NULL && model->unknown != NULL && kind != MODEL_CATBOOST;
    if (kind == MODEL_PYTHON || needs_loader) {
        return;
    }
    const char *class_name = model->is_single_file ? NULL : model->class_name;
    if (class_name == NULL && kind == MODEL_XGBOOST && model->release != NULL) {
        class_name = "Booster"; /* MLflow's default */
    }
    add_string(",\"library\":{\"name\":", names[kind], out);
    add_string(",\"path\":", model->data[kind], out);
    add_string(",\"class\":", class_name, out);
    strbuf_addc(out, '}');
}

static void add_signature(const struct signature *signature, struct strbuf *out)
{
    strbuf_adds(out, ",\"columns\":[");
    for (size_t i = 0; signature != NULL && i < signature->columns_len; i++) {
        const struct field *column = &signature->columns[i];
        if (column->name != NULL) {
            add_string(i > 0 ? ",{\"name\":" : "{\"name\":", column->name, out);
            strbuf_addf(out, ",\"required\":%s,\"is_string\":%s}",
                        column->required ? "true" : "false",
                        column->type == FIELD_STRING ? "true" : "false");
        }
    }
    strbuf_adds(out, "],\"params\":[");
    for (size_t i = 0; signature != NULL && i < signature->params_len; i++) {
        const struct field *param = &signature->params[i];
        const struct field *item = param->type == FIELD_ARRAY ? param->parts : param;
        add_string(i > 0 ? ",{\"name\":" : "{\"name\":", param->name, out);
        strbuf_addf(out, ",\"default\":%s,\"is_datetime\":%s}", param->head,
                    item->type == FIELD_DATETIME ? "true" : "false");
    }
    strbuf_addc(out, ']');
}

/* One line. `loader`, `code` and `data` are those of the python_function flavor, or
 * empty; `library` is absent unless the model is a library's own file. */
static void make_settings(const struct mlmodel *model, struct strbuf *out)
{
    add_string("{\"loader\":", model->loader, out);
    add_string(",\"code\":", model->code, out);
    add_string(",\"data\":", model->data[MODEL_PYTHON], out);
    strbuf_adds(out, ",\"categories\":");
    strbuf_adds(out, model->categories != NULL ? model->categories : "{}");
    add_library(model, out);
    add_signature(model->signature, out);
    add_sources(out);
    strbuf_adds(out, "}\n");
}

/* ---- starting ---- */

static enum err_code start_child(struct python *python, struct err *err)
{
    const struct program_config *config = &python->program.config;
    AUTO_FREE char *runner =
        mem_strndup((const char *)python_runner, python_runner_len);
    char program[] = "python3";
    char option[] = "-c";
    char *argv[] = { program, option, runner, NULL };
    struct child_config child = { .loop = config->loop,
                                  .folder = config->folder,
                                  .argv = argv,
                                  .line = on_line,
                                  .ended = on_ended,
                                  .ctx = python };
    enum err_code code = child_start(&child, &python->child, err);
    if (code == ERR_OK) {
        AUTO_STRBUF struct strbuf settings = STRBUF_INIT(SIZE_MAX / 2);
        make_settings(config->model, &settings);
        struct str line = strbuf_str(&settings);
        child_write(python->child, &line, 1);
    }
    return code;
}

enum err_code
python_start(const struct program_config *config, struct program **out, struct err *err)
{
    struct python *python = mem_alloc(sizeof *python);
    responses_init(&python->responses);
    program_init(&python->program, config, &python_ops);
    enum err_code code = start_child(python, err);
    if (code == ERR_OK) {
        *out = &python->program;
    } else {
        program_was_nothing(&python->program);
    }
    return code;
}
