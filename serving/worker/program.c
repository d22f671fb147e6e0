/* SPDX-License-Identifier: Apache-2.0 */
/* program.c – chooses how to run a model, and implements the deferred callbacks
 * and the shutdown that all kinds share. */
#include "serving/worker/worker.h"

#include "serving/worker/internal.h"

/* ---- for the kinds ---- */

void program_init(struct program *program,
                  const struct program_config *config,
                  const struct program_ops *ops)
{
    program->ops = ops;
    program->config = *config;
    int rc = uv_timer_init(config->loop, &program->soon);
    ASSERT(rc == 0);
    program->soon.data = program;
}

static void on_ready(uv_timer_t *timer)
{
    const struct program *program = timer->data;
    program->config.cb.ready(program->config.ctx);
}

void program_is_ready(struct program *program)
{
    int rc = uv_timer_start(&program->soon, on_ready, 0, 0);
    ASSERT(rc == 0);
}

static void on_over(uv_handle_t *handle)
{
    struct program *program = handle->data;
    if (program->why != NULL) {
        program->config.cb.ended(program->config.ctx, program->why);
    }
    mem_free(program->why);
    mem_free(program->runtime);
    mem_free(program->fallback);
    program->ops->free(program);
}

void program_is_over(struct program *program, const char *why)
{
    /* If Python cannot load it either, the user needs both reasons. */
    bool has_two =
        program->fallback != NULL && str_starts(str_from(why), STR_LIT("cannot "));
    program->why = has_two ? mem_printf("%s, and Python %s", program->fallback, why)
                           : mem_strdup(why);
    uv_close((uv_handle_t *)&program->soon, on_over);
}

void program_was_nothing(struct program *program)
{
    uv_close((uv_handle_t *)&program->soon, on_over);
}

/* ---- for everybody ---- */

enum model_kind program_kind(const struct mlmodel *model)
{
    if (model->has[MODEL_COMMAND]) {
        return MODEL_COMMAND;
    }
    return library_is_here(model) ? mlmodel_library(model) : MODEL_PYTHON;
}

static enum err_code start_python(const struct program_config *config,
                                  const char *reason,
                                  struct program **out,
                                  struct err *err)
{
    struct program_config python = *config;
    python.kind = MODEL_PYTHON;
    enum err_code code = python_start(&python, out, err);
    if (code == ERR_OK) {
        (*out)->runtime = mem_printf("python: %s", reason);
        enum model_kind library = mlmodel_library(config->model);
        bool has_library = library == MODEL_XGBOOST || library == MODEL_LIGHTGBM;
        (*out)->fallback = has_library ? mem_strdup(reason) : NULL;
    }
    return code;
}

enum err_code program_start(const struct program_config *config,
                            struct program **out,
                            struct err *err)
{
    if (config->kind == MODEL_COMMAND) {
        enum err_code code = command_start(config, out, err);
        if (code == ERR_OK) {
            (*out)->runtime = mem_strdup("command: the MLmodel file specifies one");
        }
        return code;
    }
    struct err why = {};
    enum err_code code = library_start(config, out, &why);
    if (code == ERR_UNSUPPORTED) {
        return start_python(config, why.msg, out, err);
    }
    return code == ERR_OK ? code : err_set(err, code, "%s", why.msg);
}

const char *program_runtime(const struct program *program)
{
    return program->runtime;
}

char *program_compare_packages(const struct program *program)
{
    enum model_kind kind = program->config.kind;
    return kind == MODEL_COMMAND || kind == MODEL_PYTHON
               ? model_packages_compare(program->config.folder)
               : NULL;
}

void program_predict(struct program *program,
                     const char *head,
                     struct str rows,
                     const uint32_t *counts,
                     size_t counts_len)
{
    struct batch batch = { head, rows, counts, counts_len };
    program->ops->submit(program, &batch);
}

void program_describe_inputs(struct program *program, json_t *layout)
{
    if (program->ops->describe_inputs != NULL) {
        program->ops->describe_inputs(program, layout);
    }
}

void program_end(struct program *program)
{
    program->ops->end(program);
}

void program_finish(struct program *program)
{
    const struct program_ops *ops = program->ops;
    (ops->finish != NULL ? ops->finish : ops->end)(program);
}
