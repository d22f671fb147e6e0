/* SPDX-License-Identifier: Apache-2.0 */
/* mirror.c – see mirror.h.
 *
 * Owns what the trial's client may read back: names, status, parameters, tags, latest
 * metrics. Knows MLflow's rule that parameters are written once, and that a trial's
 * state is not its program's to set. Does not know sockets, spools, or what becomes of
 * a point.
 */
#include "agent/mirror/mirror_internal.h"

#include <string.h>

#include "base/json_reader.h"
#include "base/mem.h"
#include "base/owned.h"
#include "base/text.h"
#include "core/entry.h"
#include "core/tracking/run_name.h"
#include "core/tracking/tracking.h"
#include "core/value.h"

/* Datasets and models of one run that may be read back, and the size of one. */
#define LISTED_MAX         100u
#define LISTED_BYTES_MAX   ((size_t)64 * 1024)
#define DEFAULT_EXPERIMENT "0"
/* Followed by an experiment's id. */
#define HOME_LOCATION "mlflow-artifacts:/"
/* Experiments and others' runs that are remembered; they are asked for again. */
#define REMEMBERED_MAX 1000u

/* ---- pieces ---- */

void mirror_put_pairs(json_t *object, const json_t *list)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *pair = json_array_get(list, i);
        json_put_str(object, json_text(pair, "key"), json_text(pair, "value"));
    }
}

const char *mirror_location(const struct mirror *mirror, const char *experiment)
{
    return json_str(mirror->experiments, experiment);
}

/* ---- runs ---- */

static void run_destroy(struct mirror_run *run)
{
    json_decref(run->params);
    json_decref(run->tags);
    json_decref(run->metrics);
    json_decref(run->datasets);
    json_decref(run->inputs);
    json_decref(run->outputs);
    mem_free(run->experiment);
    mem_free(run->artifact_uri);
    mem_free(run);
}

static struct mirror_run *
run_add(struct mirror *mirror, const struct run_id *id, const char *experiment)
{
    struct mirror_run *run = mem_alloc(sizeof *run);
    run->mirror = mirror;
    run->id = *id;
    run->experiment = mem_strdup(experiment);
    run->artifact_uri =
        mem_printf("%s/%s/artifacts", mirror_location(mirror, experiment), id->hex);
    run->status = STATUS_RUNNING;
    run->params = json_object();
    run->tags = json_object();
    run->metrics = json_object();
    run->datasets = json_array();
    run->inputs = json_array();
    run->outputs = json_array();
    void *old = map_str_set(&mirror->runs, str_from(run->id.hex), run);
    if (old != NULL) {
        run_destroy(old);
    }
    return run;
}

static struct mirror_run *run_of(const struct mirror *mirror, const json_t *args)
{
    const char *id = json_str(args, "run_id");
    return id != NULL ? map_str_get(&mirror->runs, str_from(id)) : NULL;
}

/* The oldest that has ended makes room. False: none has. */
static bool make_room(struct mirror *mirror)
{
    size_t pos = 0;
    const char *key = NULL;
    void *value = NULL;
    if (map_str_len(&mirror->runs) < MIRROR_RUNS_MAX) {
        return true;
    }
    while (map_str_next(&mirror->runs, &pos, &key, &value)) {
        struct mirror_run *run = value;
        if (!run->own && run->status != STATUS_RUNNING) {
            AUTO_FREE char *id = mem_strdup(key);
            map_str_del(&mirror->runs, str_from(id));
            run_destroy(run);
            return true;
        }
    }
    return false;
}

/* The trial's own artifacts go to the home, wherever the experiment has those of other
 * runs. */
static struct mirror_run *add_own_run(struct mirror *mirror,
                                      const struct mirror_config *config)
{
    AUTO_FREE char *in_home = mem_printf(HOME_LOCATION "%s", mirror->experiment);
    json_put_str(mirror->experiments, mirror->experiment, in_home);
    struct mirror_run *run = run_add(mirror, &config->run_id, mirror->experiment);
    json_put_optional(mirror->experiments, mirror->experiment,
                      config->experiment_location);
    return run;
}

struct mirror *mirror_create(const struct mirror_config *config)
{
    struct mirror *mirror = mem_alloc(sizeof *mirror);
    map_str_init(&mirror->runs);
    map_str_init(&mirror->models);
    map_str_init(&mirror->there);
    map_u64_init(&mirror->seen);
    map_u64_init(&mirror->seen_before);
    mirror->experiments = json_object();
    json_put_str(mirror->experiments, DEFAULT_EXPERIMENT,
                 HOME_LOCATION DEFAULT_EXPERIMENT);
    mirror->experiment = mem_strdup(text_or(config->experiment_id, DEFAULT_EXPERIMENT));
    mirror->own = config->run_id;
    struct mirror_run *run = add_own_run(mirror, config);
    run->own = true;
    run->start_ms = config->start_ms;
    json_put_str(run->tags, "mlflow.runName", config->name);
    json_put_str(run->tags, "mlflow.parentRunId", config->sweep_id.hex);
    for (size_t i = 0; i < config->params_len; i++) {
        json_put_str(run->params, config->params[i].name, config->params[i].value);
    }
    return mirror;
}

void mirror_destroy(struct mirror *mirror)
{
    if (mirror == NULL) {
        return;
    }
    map_str_destroy_all(&mirror->runs, run_destroy);
    mirror_models_fini(mirror);
    map_str_fini(&mirror->there);
    map_u64_fini(&mirror->seen);
    map_u64_fini(&mirror->seen_before);
    json_decref(mirror->experiments);
    mem_free(mirror->experiment);
    mem_free(mirror);
}

void mirror_answer_fini(struct mirror_answer *answer)
{
    vec_fini(&answer->points);
    vec_fini(&answer->notes);
    vec_fini(&answer->relogged);
    mem_free(answer->text);
    mem_free(answer->request);
    *answer = (struct mirror_answer){};
}

static void
mirror_refuse(struct mirror_answer *out, enum err_code code, char *words_taken)
{
    out->code = code;
    out->text = words_taken;
}

/* ---- what is logged ---- */

static bool may_log_param(const struct mirror_run *run,
                          const json_t *param,
                          struct mirror_answer *out)
{
    const char *key = json_text(param, "key");
    const char *value = json_text(param, "value");
    const char *old = json_str(run->params, key);
    if (old != NULL && run->own) {
        vec_push(&out->relogged, ((struct mirror_note){ .key = key, .value = value }));
    }
    if (old == NULL
        || (run->own ? value_text_same(old, value) : strcmp(old, value) == 0)) {
        return true;
    }
    if (out->code != ERR_OK) {
        return false; /* a batch is refused for its first conflict */
    }
    mirror_refuse(
        out, ERR_INVALID,
        mem_printf("Changing param values is not allowed. Param with key='%s' was "
                   "already logged with value='%s' for run ID='%s'. Attempted logging "
                   "new value '%s'.",
                   key, old, run->id.hex, value));
    return false;
}

static void
log_param(struct mirror_run *run, const json_t *param, struct mirror_answer *out)
{
    struct mirror_note note = { .key = json_text(param, "key"),
                                .value = json_text(param, "value") };
    if (json_object_get(run->params, note.key) != NULL) {
        return; /* the same again */
    }
    json_put_str(run->params, note.key, note.value);
    if (run->own) {
        vec_push(&out->notes, note);
    }
}

static void
log_tag(struct mirror_run *run, const json_t *tag, struct mirror_answer *out)
{
    struct mirror_note note = { .is_tag = true,
                                .key = json_text(tag, "key"),
                                .value = json_text(tag, "value") };
    json_put_str(run->tags, note.key, note.value);
    if (run->own) {
        vec_push(&out->notes, note);
    }
}

static void
log_batch(struct mirror_run *run, const json_t *args, struct mirror_answer *out)
{
    const json_t *metrics = json_object_get(args, "metrics");
    const json_t *params = json_object_get(args, "params");
    const json_t *tags = json_object_get(args, "tags");
    bool allowed = true;
    for (size_t i = 0; i < json_array_size(params); i++) {
        allowed = may_log_param(run, json_array_get(params, i), out) && allowed;
    }
    if (!allowed) {
        return;
    }
    for (size_t i = 0; i < json_array_size(params); i++) {
        log_param(run, json_array_get(params, i), out);
    }
    for (size_t i = 0; i < json_array_size(metrics); i++) {
        mirror_log_point(run, json_array_get(metrics, i), out);
    }
    for (size_t i = 0; i < json_array_size(tags); i++) {
        log_tag(run, json_array_get(tags, i), out);
    }
}

/* ---- making runs ---- */

static const char *tag_of(const json_t *args, const char *key)
{
    const json_t *tags = json_object_get(args, "tags");
    for (size_t i = 0; i < json_array_size(tags); i++) {
        const json_t *tag = json_array_get(tags, i);
        if (strcmp(json_text(tag, "key"), key) == 0) {
            return json_text(tag, "value");
        }
    }
    return NULL;
}

static void put_tag(json_t *args, const char *key, const char *value)
{
    json_t *tags = json_object_get(args, "tags");
    json_t *tag = json_object();
    if (tags == NULL) {
        tags = json_array();
        json_put(args, "tags", tags);
    }
    json_put_str(tag, "key", key);
    json_put_str(tag, "value", value);
    json_push(tags, tag);
}

static void show_in(struct mirror_run *run, const char *experiment)
{
    mem_free(run->experiment);
    run->experiment = mem_strdup(experiment);
}

static void
name_run(struct mirror_run *run, const char *name, struct mirror_answer *out)
{
    struct mirror_note note = { true, "mlflow.runName", name };
    json_put_str(run->tags, note.key, name);
    if (run->own) {
        vec_push(&out->notes, note);
    }
}

/* What the program says of the run that it makes. */
static void
describe(struct mirror_run *run, const json_t *args, struct mirror_answer *out)
{
    const char *name = json_text(args, "run_name");
    const json_t *tags = json_object_get(args, "tags");
    for (size_t i = 0; i < json_array_size(tags); i++) {
        log_tag(run, json_array_get(tags, i), out);
    }
    if (name[0] != '\0') {
        name_run(run, name, out);
    }
    out->text = mirror_render_run(run);
}

/* Tags that something is made with have any name at MLflow; those of a trial's run are
 * reported like others. */
static bool may_have_tags(const json_t *args, struct mirror_answer *out)
{
    const json_t *tags = json_object_get(args, "tags");
    for (size_t i = 0; i < json_array_size(tags); i++) {
        const char *key = json_text(json_array_get(tags, i), "key");
        const char *fault = entry_name_fault(ENTRY_TAG, str_from(key));
        if (fault != NULL) {
            mirror_refuse(out, ERR_INVALID, mem_printf("tags[%zu] %s", i, fault));
            return false;
        }
    }
    return true;
}

/* The first run that a program makes is the trial's, which it did not know of; later
 * ones stand below it. What is below a run of ours is ours, if the store will take it;
 * the rest is the coordinator's. */
static void create(struct mirror *mirror,
                   const struct mirror_request *request,
                   struct mirror_answer *out)
{
    if (json_text(request->args, "experiment_id")[0] == '\0') {
        json_put_str(request->args, "experiment_id", mirror->experiment);
    }
    const char *experiment = json_text(request->args, "experiment_id");
    const char *parent = tag_of(request->args, "mlflow.parentRunId");
    if (parent == NULL && !mirror->taken && !may_have_tags(request->args, out)) {
        return;
    }
    if (parent == NULL && !mirror->taken) {
        struct mirror_run *own = map_str_get(&mirror->runs, str_from(mirror->own.hex));
        mirror->taken = true;
        show_in(own, experiment);
        describe(own, request->args, out);
        return;
    }
    bool top_level = parent == NULL;
    if (top_level) {
        mirror->failed = false; /* the program tries again */
        put_tag(request->args, "mlflow.parentRunId", mirror->own.hex);
        parent = mirror->own.hex;
    }
    if (!map_str_has(&mirror->runs, str_from(parent))
        || mirror_location(mirror, experiment) == NULL || !make_room(mirror)) {
        out->forward = true;
        return;
    }
    struct mirror_run *run = run_add(mirror, &request->new_id, experiment);
    AUTO_FREE char *name = run_name_invent(&run->id);
    json_put_str(run->tags, "mlflow.runName", name);
    run->start_ms = json_int(request->args, "start_time");
    run->top_level = top_level;
    describe(run, request->args, out);
    mirror_record_or_forward(request, out);
    if (out->forward) { /* it gets another id there */
        map_str_del(&mirror->runs, str_from(request->new_id.hex));
        run_destroy(run);
    }
}

/* ---- changing them ---- */

static void
update(struct mirror_run *run, const json_t *args, struct mirror_answer *out)
{
    const json_t *status = json_object_get(args, "status");
    const json_t *end = json_object_get(args, "end_time");
    const char *name = json_text(args, "run_name");
    if ((run->own || run->top_level) && status != NULL) {
        run->mirror->failed = json_integer_value(status) == STATUS_FAILED;
        run->mirror->sets_running |= json_integer_value(status) == STATUS_RUNNING;
    }
    if (!run->own && status != NULL) {
        run->status = json_integer_value(status);
    }
    if (!run->own && end != NULL) {
        run->end_ms = json_integer_value(end);
    }
    if (name[0] != '\0') {
        name_run(run, name, out);
    }
    out->text = mirror_render_info(run);
}

/* What changes a run that is known here. False: the endpoint is none of these. */
static bool change(struct mirror_run *run,
                   const struct mirror_request *request,
                   struct mirror_answer *out)
{
    switch ((int)request->endpoint) {
    case EP_RUN_LOG_METRIC:
        mirror_log_point(run, request->args, out);
        return true;
    case EP_RUN_LOG_PARAMETER:
        if (may_log_param(run, request->args, out)) {
            log_param(run, request->args, out);
        }
        return true;
    case EP_RUN_SET_TAG:
        log_tag(run, request->args, out);
        return true;
    case EP_RUN_LOG_BATCH:
        log_batch(run, request->args, out);
        return true;
    case EP_RUN_UPDATE:
        update(run, request->args, out);
        return true;
    default:
        return false;
    }
}

/* Long ones are with the coordinator only. */
static void remember(json_t *list, const json_t *items)
{
    for (size_t i = 0; i < json_array_size(items); i++) {
        AUTO_JSON json_t *item = json_deep_copy(json_array_get(items, i));
        AUTO_FREE char *text = json_dump_line(item);
        if (json_array_size(list) < LISTED_MAX && strlen(text) <= LISTED_BYTES_MAX) {
            listed_put(list, item);
        }
    }
}

/* What only the store can carry out, but which the trial need not wait for. */
static bool is_left_to_the_store(struct mirror_run *run, enum endpoint_id endpoint)
{
    switch ((int)endpoint) {
    case EP_RUN_LOG_INPUTS:
    case EP_RUN_LOG_MODEL:
    case EP_RUN_OUTPUTS:
    case EP_RUN_DELETE_TAG:
        return true;
    case EP_RUN_DELETE:
    case EP_RUN_RESTORE:
        return !run->own;
    default:
        return false;
    }
}

/* What can be read back of it here. */
static void leave_to_the_store(struct mirror_run *run,
                               const struct mirror_request *request,
                               struct mirror_answer *out)
{
    const json_t *args = request->args;
    if (request->endpoint == EP_RUN_DELETE_TAG) {
        json_object_del(run->tags, json_text(args, "key"));
    } else if (request->endpoint == EP_RUN_LOG_INPUTS) {
        remember(run->datasets, json_object_get(args, "datasets"));
        remember(run->inputs, json_object_get(args, "models"));
    } else if (request->endpoint == EP_RUN_OUTPUTS) {
        remember(run->outputs, json_object_get(args, "models"));
    } else if (request->endpoint != EP_RUN_LOG_MODEL) {
        run->deleted = request->endpoint == EP_RUN_DELETE;
    }
    mirror_record_or_forward(request, out);
}

/* ---- requests ---- */

char *mirror_note(json_t *request, int64_t time_ms, const struct run_id *new_id)
{
    AUTO_JSON json_t *object = json_object();
    json_put_i64(object, "time", time_ms);
    json_put(object, "request", json_incref(request));
    if (new_id != NULL) {
        json_put_str(object, "run_id", new_id->hex);
    }
    return json_dump_line(object);
}

bool mirror_record(const struct mirror_request *request, struct mirror_answer *out)
{
    bool makes = endpoint_makes_run(request->endpoint);
    AUTO_FREE char *note =
        mirror_note(request->args, request->time_ms, makes ? &request->new_id : NULL);
    if (strlen(note) > MIRROR_REQUEST_BYTES_MAX) {
        return false;
    }
    out->request = mem_take(&note);
    out->recorded = request->endpoint;
    return true;
}

void mirror_record_or_forward(const struct mirror_request *request,
                              struct mirror_answer *out)
{
    if (!mirror_record(request, out)) {
        mem_free(mem_take(&out->text));
        out->forward = true;
    }
}

static void ask_of_run(struct mirror_run *run,
                       const struct mirror_request *request,
                       struct mirror_answer *out)
{
    if (request->endpoint == EP_RUN_GET) {
        out->text = mirror_render_run(run);
    } else if (change(run, request, out)) {
        if (out->code == ERR_OK && run->own) {
            mirror_record_measures(run, request, out);
        } else if (out->code == ERR_OK) {
            mirror_record_or_forward(request, out);
        }
    } else if (is_left_to_the_store(run, request->endpoint)) {
        leave_to_the_store(run, request, out);
    } else {
        out->forward = true;
    }
}

void mirror_ask(struct mirror *mirror,
                const struct mirror_request *request,
                struct mirror_answer *out)
{
    struct mirror_run *run = run_of(mirror, request->args);
    *out = (struct mirror_answer){ .code = ERR_OK };
    mirror->taken = mirror->taken || (run != NULL && run->own);
    if (request->endpoint == EP_RUN_CREATE) {
        create(mirror, request, out);
    } else if (run != NULL) {
        ask_of_run(run, request, out);
    } else if (!mirror_model_ask(mirror, request, out)) {
        out->forward = true;
    }
    if (!out->forward && out->text == NULL) {
        out->text = mem_strdup("{}");
    }
    mirror->failed = mirror->failed && out->points.len == 0; /* else it has gone on */
}

/* R's client catches an error in a run, ends the run as FAILED and exits with 0. A
 * client that sets the run RUNNING, as Python's does, lets errors through, and sends
 * FAILED even for sys.exit(0). */
bool mirror_has_failed(const struct mirror *mirror)
{
    return mirror != NULL && mirror->failed && !mirror->sets_running;
}

/* ---- what the coordinator told ---- */

char *mirror_learn(struct mirror *mirror, enum endpoint_id endpoint, const char *answer)
{
    AUTO_JSON json_t *said = NULL;
    if ((endpoint != EP_EXPERIMENT_GET && endpoint != EP_EXPERIMENT_GET_BY_NAME)
        || json_parse(answer, strlen(answer), &said, NULL) != ERR_OK) {
        return NULL;
    }
    const json_t *experiment = json_object_get(said, "experiment");
    const char *id = json_text(experiment, "experiment_id");
    if (strcmp(json_text(experiment, "lifecycle_stage"), "active") == 0
        && (json_object_size(mirror->experiments) < REMEMBERED_MAX
            || mirror_location(mirror, id) != NULL)) {
        json_put_str(mirror->experiments, id,
                     json_text(experiment, "artifact_location"));
        show_in(map_str_get(&mirror->runs, str_from(mirror->own.hex)), id);
    }
    bool is_other =
        strcmp(id, mirror->experiment) != 0 && strcmp(id, DEFAULT_EXPERIMENT) != 0;
    return is_other && !mirror->taken ? mem_strdup(json_text(experiment, "name"))
                                      : NULL;
}

bool mirror_takes_files(const struct mirror *mirror, struct str id)
{
    return map_str_has(&mirror->runs, id) || map_str_has(&mirror->models, id)
           || map_str_has(&mirror->there, id);
}

bool mirror_drops_files(const struct mirror *mirror, struct str id, bool is_offline)
{
    bool is_created =
        map_str_has(&mirror->runs, id) || map_str_has(&mirror->models, id);
    return str_eq_c(id, mirror->own.hex) || (is_offline && is_created);
}

void mirror_confirm(struct mirror *mirror, struct str id)
{
    if (map_str_len(&mirror->there) < REMEMBERED_MAX) {
        map_str_set(&mirror->there, id, NULL);
    }
}
