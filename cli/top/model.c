/* SPDX-License-Identifier: Apache-2.0 */
/* model.c – handles keys, selection and prompts, and applies updates. */
#include "cli/top/internal.h"

#include "base/json_reader.h"
#include "base/minmax.h"
#include "cli/io/pages.h"

/* Of a filter or an order that is being typed. */
#define TYPED_BYTES_MAX ((size_t)4096)

/* Log buffer of the open trial; the older half is dropped when it is full. */
#define OPEN_LOG_BYTES_MAX ((size_t)512 * 1024)

/* Maximum page size. */
#define TRIALS_SHOWN_MAX 1000

static const struct sort {
    const char *name;
    const char *order;
} sorts[] = {
    { "running and newest first", RUNNING_FIRST ", start_time desc" },
    { "best first", "best" },
    { "oldest first", "number" },
    { "by state", "state, start_time desc" },
};

void top_model_init(struct top_model *model, const char *place, const char *sweep)
{
    *model = (struct top_model){ .place = place,
                                 .sweep = mem_strdup(sweep),
                                 .chosen = NO_TRIAL,
                                 .open = { .number = NO_TRIAL },
                                 .force = true,
                                 .reload = true };
    strbuf_init(&model->typed, TYPED_BYTES_MAX);
    strbuf_init(&model->open.log, OPEN_LOG_BYTES_MAX);
}

static void replace(char **text, char *with)
{
    mem_free(*text);
    *text = with;
}

static void replace_json(json_t **value, json_t **with)
{
    if (*with != NULL) {
        json_decref(*value);
        *value = *with;
        *with = NULL;
    }
}

/* Returns to the first page and clears the selection. */
static void first_page(struct top_model *model)
{
    while (model->tokens.len > 0) {
        mem_free(vec_pop(&model->tokens));
    }
    replace(&model->next, NULL);
    model->row = 0;
    model->chosen = NO_TRIAL;
    model->force = true;
}

static void open_trial(struct top_model *model, int64_t number)
{
    struct top_open *open = &model->open;
    json_decref(open->trial);
    open->trial = NULL;
    vec_reset(&open->points);
    strbuf_reset(&open->log);
    open->number = number;
    open->attempt = open->points_read = 0;
    open->log_read = -1;
    open->above = 0;
    model->force = true;
}

void top_model_fini(struct top_model *model)
{
    first_page(model);
    open_trial(model, NO_TRIAL);
    json_decref(model->sweeps);
    json_decref(model->agents);
    json_decref(model->trials);
    json_decref(model->failures);
    trend_fini(&model->trend);
    vec_fini(&model->tokens);
    vec_fini(&model->open.points);
    strbuf_fini(&model->open.log);
    strbuf_fini(&model->typed);
    mem_free(model->error);
    mem_free(model->sweep);
    mem_free(model->filter);
    mem_free(model->order);
    mem_free(model->filter_before);
    mem_free(model->order_before);
    mem_free(model->action.sweep);
    mem_free(model->message);
}

void top_model_resize(struct top_model *model, int rows, int cols)
{
    model->rows = rows;
    model->cols = cols;
    model->force = true;
}

static struct top_layout layout_of(const struct top_model *model)
{
    return top_layout(model->rows, model->cols, json_array_size(model->sweeps));
}

static void set_message(struct top_model *model, bool is_error, const char *text)
{
    replace(&model->message, mem_strdup(text));
    model->message_is_error = is_error;
}

/* ---- selection ---- */

const json_t *top_model_sweep(const struct top_model *model, size_t *at)
{
    for (size_t i = 0; i < json_array_size(model->sweeps) && model->sweep != NULL;
         i++) {
        const json_t *sweep = json_array_get(model->sweeps, i);
        if (strcmp(json_text(sweep, "id"), model->sweep) == 0) {
            *at = i;
            return sweep;
        }
    }
    *at = 0;
    return NULL;
}

int64_t top_sweep_count(const json_t *sweep, const char *state)
{
    return json_int(json_object_get(sweep, "trials"), state);
}

const char *top_model_sorted(const struct top_model *model)
{
    return model->order != NULL ? model->order : sorts[model->sort].name;
}

static const json_t *chosen_trial(const struct top_model *model)
{
    return model->open.number != NO_TRIAL ? model->open.trial
                                          : json_array_get(model->trials, model->row);
}

static void forget_sweep(struct top_model *model)
{
    json_decref(model->trials);
    json_decref(model->failures);
    model->trials = model->failures = NULL;
    trend_fini(&model->trend);
    model->total = 0;
    model->ends_ms = 0;
    model->reload = true;
}

static enum top_effect step_sweep(struct top_model *model, int by)
{
    size_t at = 0;
    size_t len = json_array_size(model->sweeps);
    if (len < 2) {
        return TOP_REDRAW;
    }
    top_model_sweep(model, &at);
    at = (at + len + (size_t)(by + (int)len)) % len;
    replace(&model->sweep,
            mem_strdup(json_text(json_array_get(model->sweeps, at), "id")));
    forget_sweep(model);
    first_page(model);
    return TOP_FETCH;
}

static void choose_row(struct top_model *model, size_t row)
{
    size_t len = json_array_size(model->trials);
    model->row = row < len ? row : len > 0 ? len - 1 : 0;
    const json_t *trial = json_array_get(model->trials, model->row);
    model->chosen = trial != NULL ? json_int(trial, "number") : NO_TRIAL;
}

static enum top_effect next_page(struct top_model *model)
{
    if (model->next == NULL) {
        choose_row(model, SIZE_MAX);
        return TOP_REDRAW;
    }
    vec_push(&model->tokens, model->next);
    model->next = NULL;
    model->row = 0;
    model->chosen = NO_TRIAL;
    model->force = true;
    return TOP_FETCH;
}

static enum top_effect page_before(struct top_model *model, size_t row)
{
    if (model->tokens.len == 0) {
        choose_row(model, 0);
        return TOP_REDRAW;
    }
    mem_free(vec_pop(&model->tokens));
    model->row = row;
    model->chosen = NO_TRIAL;
    model->force = true;
    return TOP_FETCH;
}

static enum top_effect move(struct top_model *model, uint32_t key)
{
    size_t len = json_array_size(model->trials);
    switch (key) {
    case TOP_KEY_UP:
    case 'k':
        if (model->row == 0 && model->tokens.len > 0) {
            return page_before(model, SIZE_MAX);
        }
        choose_row(model, model->row > 0 ? model->row - 1 : 0);
        return TOP_REDRAW;
    case TOP_KEY_DOWN:
    case 'j':
        if (model->row + 1 >= len) {
            return next_page(model);
        }
        choose_row(model, model->row + 1);
        return TOP_REDRAW;
    case TOP_KEY_PAGE_UP:
        return page_before(model, 0);
    case TOP_KEY_PAGE_DOWN:
    case ' ':
        return next_page(model);
    case TOP_KEY_HOME:
        first_page(model);
        return TOP_FETCH;
    case TOP_KEY_END:
        choose_row(model, SIZE_MAX);
        return TOP_REDRAW;
    default:
        return TOP_REDRAW;
    }
}

/* ---- prompts ---- */

static void
prompt_text(struct top_model *model, enum top_prompt prompt, const char *text)
{
    model->prompt = prompt;
    strbuf_reset(&model->typed);
    strbuf_adds(&model->typed, text != NULL ? text : "");
}

static void confirm_action(struct top_model *model, enum steer_verb verb, int64_t trial)
{
    size_t at = 0;
    if (top_model_sweep(model, &at) == NULL) {
        set_message(model, true, "no sweep is selected");
    } else if (verb == STEER_RESUME && !model->has_coordinator) {
        set_message(
            model, true,
            "no coordinator is running; continue the sweep with `winnow resume`");
    } else {
        replace(&model->action.sweep, mem_strdup(model->sweep));
        model->action.verb = verb;
        model->action.trial = trial;
        model->prompt = TOP_PROMPT_CONFIRM;
    }
}

static void confirm_pause(struct top_model *model)
{
    size_t at = 0;
    const char *state = json_text(top_model_sweep(model, &at), "state");
    bool can_pause = str_list_has(STR_LIT("running waiting interrupted"), ' ', state);
    confirm_action(model, can_pause ? STEER_PAUSE : STEER_RESUME, NO_TRIAL);
}

static void confirm_retry(struct top_model *model)
{
    const json_t *trial = chosen_trial(model);
    const char *state = json_text(trial, "state");
    if (strcmp(state, "failed") != 0 && strcmp(state, "cancelled") != 0) {
        set_message(model, true, "only failed and cancelled trials can be retried");
        return;
    }
    confirm_action(model, STEER_RETRY, json_int(trial, "number"));
}

static void confirm_retry_all(struct top_model *model)
{
    size_t at = 0;
    if (top_sweep_count(top_model_sweep(model, &at), "failed") == 0) {
        set_message(model, true, "no trial has failed");
        return;
    }
    confirm_action(model, STEER_RETRY, NO_TRIAL);
}

char *top_model_confirmation(const struct top_model *model)
{
    size_t at = 0;
    const json_t *sweep = top_model_sweep(model, &at);
    const char *name = json_text(sweep, "name");
    long long running = top_sweep_count(sweep, "running");
    if (model->action.verb == STEER_PAUSE) {
        return mem_printf("Pause %s? Running trials (%lld) will finish.", name,
                          running);
    }
    if (model->action.verb == STEER_RESUME) {
        return mem_printf("Resume %s?", name);
    }
    if (model->action.verb == STEER_STOP) {
        return mem_printf("Stop %s and cancel its running trials (%lld)?", name,
                          running);
    }
    if (model->action.trial != NO_TRIAL) {
        return mem_printf("Retry trial %lld of %s?", (long long)model->action.trial,
                          name);
    }
    return mem_printf("Retry all %lld failed trials of %s?",
                      (long long)top_sweep_count(sweep, "failed"), name);
}

/* The typed text becomes the filter or the order. */
static enum top_effect apply_typed(struct top_model *model)
{
    struct str text = str_trim(strbuf_str(&model->typed));
    char *given = text.len > 0 ? mem_strndup(text.ptr, text.len) : NULL;
    replace(&model->filter_before, mem_strdup(model->filter));
    replace(&model->order_before, mem_strdup(model->order));
    replace(model->prompt == TOP_PROMPT_FILTER ? &model->filter : &model->order, given);
    model->prompt = TOP_PROMPT_NONE;
    first_page(model);
    return TOP_FETCH;
}

static void erase(struct strbuf *typed)
{
    size_t len = typed->len;
    while (len > 0 && ((unsigned char)typed->ptr[len - 1] & 0xc0) == 0x80) {
        len--;
    }
    strbuf_truncate(typed, len > 0 ? len - 1 : 0);
}

static enum top_effect prompt_key(struct top_model *model, uint32_t key)
{
    if (key == TOP_KEY_ESCAPE) {
        model->prompt = TOP_PROMPT_NONE;
    } else if (model->prompt == TOP_PROMPT_CONFIRM) {
        model->prompt = TOP_PROMPT_NONE;
        model->action.wanted = key == 'y' || key == 'Y';
        return model->action.wanted ? TOP_FETCH : TOP_REDRAW;
    } else if (key == TOP_KEY_ENTER) {
        return apply_typed(model);
    } else if (key == TOP_KEY_ERASE) {
        erase(&model->typed);
    } else if (key == ('U' & 0x1f)) {
        strbuf_reset(&model->typed);
    } else if (key >= ' ' && key < TOP_KEY_UP) {
        strbuf_add_code_point(&model->typed, key);
    }
    return TOP_REDRAW;
}

/* ---- keys ---- */

static enum top_effect sweep_key(struct top_model *model, uint32_t key)
{
    switch (key) {
    case TOP_KEY_LEFT:
        return step_sweep(model, -1);
    case TOP_KEY_RIGHT:
    case TOP_KEY_TAB:
        return step_sweep(model, 1);
    case TOP_KEY_ENTER:
        choose_row(model, model->row);
        if (model->chosen == NO_TRIAL) {
            return TOP_REDRAW;
        }
        open_trial(model, model->chosen);
        model->mode = TOP_TRIAL;
        return TOP_FETCH;
    case '/':
        prompt_text(model, TOP_PROMPT_FILTER, model->filter);
        return TOP_REDRAW;
    case 'o':
        prompt_text(model, TOP_PROMPT_ORDER, model->order);
        return TOP_REDRAW;
    case 's':
        model->sort = model->order != NULL
                          ? model->sort
                          : (model->sort + 1) % (unsigned)ARRAY_LEN(sorts);
        replace(&model->order, NULL);
        first_page(model);
        return TOP_FETCH;
    default:
        return move(model, key);
    }
}

/* Up in the log, but not beyond its beginning. */
static void log_up(struct top_open *open, size_t by)
{
    size_t lines = 0;
    for (size_t i = 0; i < open->log.len; i++) {
        lines += open->log.ptr[i] == '\n' ? 1 : 0;
    }
    open->above = by < lines - open->above ? open->above + by : lines;
}

static enum top_effect trial_key(struct top_model *model, uint32_t key)
{
    size_t page = model->rows > 4 ? (size_t)model->rows / 2 : 1;
    size_t *above = &model->open.above;
    switch (key) {
    case TOP_KEY_ESCAPE:
    case TOP_KEY_ENTER:
    case TOP_KEY_ERASE:
    case TOP_KEY_LEFT:
        open_trial(model, NO_TRIAL);
        model->mode = TOP_SWEEP;
        return TOP_FETCH;
    case TOP_KEY_UP:
    case 'k':
        log_up(&model->open, 1);
        return TOP_REDRAW;
    case TOP_KEY_DOWN:
    case 'j':
        *above -= *above > 0 ? 1 : 0;
        return TOP_REDRAW;
    case TOP_KEY_PAGE_UP:
        log_up(&model->open, page);
        return TOP_REDRAW;
    case TOP_KEY_PAGE_DOWN:
    case ' ':
        *above -= MIN_OF(page, *above);
        return TOP_REDRAW;
    case TOP_KEY_HOME:
        log_up(&model->open, SIZE_MAX);
        return TOP_REDRAW;
    case TOP_KEY_END:
        *above = 0;
        return TOP_REDRAW;
    default:
        return TOP_REDRAW;
    }
}

/* Keys that work in every mode. */
static bool common_key(struct top_model *model, uint32_t key)
{
    switch (key) {
    case '?':
        model->previous_mode = model->mode;
        model->mode = TOP_HELP;
        return true;
    case 'p':
        confirm_pause(model);
        return true;
    case 'x':
        confirm_action(model, STEER_STOP, NO_TRIAL);
        return true;
    case 'r':
        confirm_retry(model);
        return true;
    case 'R':
        confirm_retry_all(model);
        return true;
    default:
        return false;
    }
}

enum top_effect top_model_key(struct top_model *model, uint32_t key)
{
    replace(&model->message, NULL);
    if (model->prompt != TOP_PROMPT_NONE) {
        return prompt_key(model, key);
    }
    if (key == 'q') {
        return TOP_QUIT;
    }
    if (model->mode == TOP_HELP) {
        model->mode = model->previous_mode;
        return TOP_REDRAW;
    }
    if (common_key(model, key)) {
        return TOP_REDRAW;
    }
    return model->mode == TOP_TRIAL ? trial_key(model, key) : sweep_key(model, key);
}

/* ---- requests and updates ---- */

void top_model_request(struct top_model *model, struct top_request *out)
{
    const char *order = sorts[model->sort].order;
    struct top_layout layout = layout_of(model);
    const struct top_open *open = &model->open;
    *out = (struct top_request){
        .sweep = mem_strdup(model->sweep),
        .force = model->force || model->action.wanted,
        .reload = model->reload,
        .filter = mem_strdup(model->filter),
        .order = mem_strdup(model->order != NULL ? model->order : order),
        .token = mem_strdup(
            model->tokens.len > 0 ? model->tokens.ptr[model->tokens.len - 1] : NULL),
        .rows = MIN_OF(layout.trials, TRIALS_SHOWN_MAX),
        .trial = open->number,
        .attempt = open->attempt,
        .points = open->points_read,
        .log = open->log_read,
    };
    if (model->action.wanted) {
        out->action = model->action;
        model->action = (struct top_action){ .wanted = false };
    }
    model->force = model->reload = false;
}

/* The selection follows its trial, except on the first row, where it stays on top. */
static void take_page(struct top_model *model, json_t *page)
{
    const char *next = json_str(page, "next_page_token");
    json_t *trials = json_incref(json_object_get(page, "trials"));
    size_t row = model->row;
    bool stays = row > 0 || model->tokens.len > 0;
    replace_json(&model->trials, &trials);
    replace(&model->next, mem_strdup(next));
    for (size_t i = 0; i < json_array_size(model->trials) && stays; i++) {
        const json_t *number =
            json_object_get(json_array_get(model->trials, i), "number");
        row = json_integer_value(number) == model->chosen ? i : row;
    }
    choose_row(model, row);
}

static void take_points(struct top_open *open, const json_t *points)
{
    size_t i = 0;
    const json_t *point = NULL;
    json_array_foreach(points, i, point)
    {
        double value = 0;
        if (json_f64_value(json_object_get(point, "value"), &value) == ERR_OK) {
            double step = json_num(point, "step");
            vec_push(&open->points, ((struct point){ step, value }));
        }
    }
    open->points_read += (int64_t)json_array_size(points);
}

static void take_log(struct top_open *open, const json_t *log)
{
    const char *data = json_text(log, "data");
    size_t len = strlen(data);
    if (len == 0) {
        return;
    }
    if (open->log.len + len > OPEN_LOG_BYTES_MAX) {
        strbuf_consume(&open->log, open->log.len / 2);
        open->above = 0;
    }
    strbuf_add(&open->log, data, len);
    open->log_read = json_int(log, "next");
    if (open->above > 0) {
        /* Keep the visible lines in place. */
        for (size_t i = 0; i < len; i++) {
            open->above += data[i] == '\n' ? 1 : 0;
        }
    }
}

static void take_trial(struct top_model *model, struct top_update *update)
{
    struct top_open *open = &model->open;
    const json_t *number = json_object_get(update->trial, "number");
    if (number == NULL || json_integer_value(number) != open->number) {
        return; /* another one was opened meanwhile */
    }
    int64_t attempt = json_int(update->trial, "attempts");
    if (attempt != open->attempt) {
        vec_reset(&open->points);
        strbuf_reset(&open->log);
        open->points_read = 0;
        open->attempt = attempt;
    }
    replace_json(&open->trial, &update->trial);
    take_points(open, update->points);
    take_log(open, update->log);
}

/* Restores the previous filter and order after a syntax error. */
static void take_rejection(struct top_model *model, const char *why)
{
    set_message(model, true, why);
    replace(&model->filter, mem_take(&model->filter_before));
    replace(&model->order, mem_take(&model->order_before));
    first_page(model);
}

void top_model_take(struct top_model *model, struct top_update *update)
{
    model->disconnected = update->disconnected;
    if (update->message != NULL) {
        set_message(model, update->message_is_error, update->message);
    }
    if (update->disconnected) {
        replace(&model->error, mem_strdup(update->error.msg));
        return;
    }
    model->has_coordinator = update->has_coordinator;
    replace_json(&model->sweeps, &update->sweeps);
    replace_json(&model->agents, &update->agents);
    bool same = model->sweep == NULL || update->sweep == NULL
                || strcmp(model->sweep, update->sweep) == 0;
    if (!same && model->force) {
        return; /* the selection has changed meanwhile; the next request covers it */
    }
    if (update->sweep != NULL) {
        replace(&model->sweep, mem_take(&update->sweep));
    }
    replace_json(&model->failures, &update->failures);
    if (update->has_trend) {
        trend_fini(&model->trend);
        model->trend = update->trend;
        update->trend = (struct trend){ .best = {} };
    }
    model->total = update->has_total ? update->total : model->total;
    model->ends_ms = update->has_total ? update->ends_ms : model->ends_ms;
    if (update->rejected) {
        take_rejection(model, update->error.msg);
    } else if (update->page != NULL && !model->force) {
        take_page(model, update->page);
    }
    take_trial(model, update);
}
