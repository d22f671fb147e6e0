/* SPDX-License-Identifier: Apache-2.0 */
/* mirror_models.c – models that a trial's client of MLflow 3 logs.
 *
 * Owns what it may read back of them. Does not know their files, nor the models of
 * others; what the store would refuse is left to it, as its words are better. */
#include "agent/mirror/mirror_internal.h"

#include <string.h>

#include "base/json_reader.h"
#include "base/mem.h"
#include "base/owned.h"

/* Models kept; beyond it new ones are the coordinator's. */
#define MODELS_MAX 1000u
/* … and points of all of them; a model that has more is the coordinator's to show. */
#define MEASURES_MAX 20000u

struct mirror_model {
    json_t *info;
    json_t *tags;    /* name → text */
    json_t *params;  /* name → text */
    json_t *metrics; /* all that makes a point one → the point, with its run */
    bool has_more;   /* points than are here */
};

static void model_destroy(struct mirror_model *model)
{
    json_decref(model->info);
    json_decref(model->tags);
    json_decref(model->params);
    json_decref(model->metrics);
    mem_free(model);
}

void mirror_models_fini(struct mirror *mirror)
{
    map_str_destroy_all(&mirror->models, model_destroy);
}

static void answer_model(struct mirror_answer *out, const struct mirror_model *model)
{
    AUTO_JSON json_t *answer = json_object();
    json_t *object = json_object();
    json_t *info = json_copy(model->info);
    json_t *data = json_object();
    json_t *metrics = json_array();
    const char *key = NULL;
    json_t *metric = NULL;
    json_put(answer, "model", object);
    json_put(object, "info", info);
    json_put(info, "tags", json_pairs(model->tags, "key", "value"));
    json_put(object, "data", data);
    json_put(data, "params", json_pairs(model->params, "key", "value"));
    json_put(data, "metrics", metrics);
    json_object_foreach(model->metrics, key, metric)
    {
        json_push(metrics, json_incref(metric));
    }
    out->text = json_dump_line(answer);
}

/* ---- making ---- */

static json_t *info_of_new(const struct mirror *mirror,
                           const struct mirror_request *request,
                           const char *id)
{
    const json_t *args = request->args;
    const char *experiment = json_text(args, "experiment_id");
    const char *name = json_text(args, "name");
    AUTO_FREE char *uri =
        mem_printf("%s/models/%s/artifacts", mirror_location(mirror, experiment), id);
    json_t *info = json_object_with("model_id", id);
    json_put_str(info, "experiment_id", experiment);
    json_put_str(info, "name", name[0] != '\0' ? name : id);
    json_put_i64(info, "creation_timestamp_ms", request->time_ms);
    json_put_i64(info, "last_updated_timestamp_ms", request->time_ms);
    json_put_str(info, "artifact_uri", uri);
    json_put_str(info, "status", "LOGGED_MODEL_PENDING");
    json_put_str(info, "model_type", json_text(args, "model_type"));
    json_put_str(info, "source_run_id", json_text(args, "source_run_id"));
    return info;
}

/* A run of ours has logged it, and the store will take it. */
static bool is_ours(const struct mirror *mirror, const json_t *args)
{
    const char *run = json_text(args, "source_run_id");
    return map_str_has(&mirror->runs, str_from(run))
           && map_str_len(&mirror->models) < MODELS_MAX
           && mirror_location(mirror, json_text(args, "experiment_id")) != NULL
           && strpbrk(json_text(args, "name"), "/:.%\"'") == NULL;
}

static bool create(struct mirror *mirror,
                   const struct mirror_request *request,
                   struct mirror_answer *out)
{
    /* Clients name no run when a model is the first thing that they log. */
    if (json_text(request->args, "source_run_id")[0] == '\0') {
        json_put_str(request->args, "source_run_id", mirror->own.hex);
    }
    if (!is_ours(mirror, request->args)) {
        return false;
    }
    AUTO_FREE char *id = mem_printf("m-%s", request->new_id.hex);
    struct mirror_model *model = mem_alloc(sizeof *model);
    model->info = info_of_new(mirror, request, id);
    model->tags = json_object();
    model->params = json_object();
    model->metrics = json_object();
    mirror_put_pairs(model->tags, json_object_get(request->args, "tags"));
    mirror_put_pairs(model->params, json_object_get(request->args, "params"));
    answer_model(out, model);
    mirror_record_or_forward(request, out);
    if (out->forward) { /* it gets another id there */
        model_destroy(model);
    } else {
        map_str_set(&mirror->models, str_from(id), model);
    }
    return true;
}

/* ---- changing ---- */

void mirror_model_measured(const struct mirror_run *run, const json_t *metric)
{
    const char *id = json_text(metric, "model_id");
    struct mirror_model *model = map_str_get(&run->mirror->models, str_from(id));
    if (model == NULL) {
        return;
    }
    AUTO_FREE char *name = mem_printf(
        "%s %lld %lld %s %s %s", json_text(metric, "key"),
        json_int(metric, "timestamp"), json_int(metric, "step"), run->id.hex,
        json_text(metric, "dataset_name"), json_text(metric, "dataset_digest"));
    if (json_object_get(model->metrics, name) == NULL) {
        if (run->mirror->measures >= MEASURES_MAX) {
            model->has_more = true;
            return;
        }
        run->mirror->measures++;
    }
    json_t *copy = json_deep_copy(metric);
    json_put_str(copy, "run_id", run->id.hex);
    json_put(model->metrics, name, copy);
}

static bool finalize(struct mirror_model *model, const struct mirror_request *request)
{
    const char *status = json_text(request->args, "status");
    if (strcmp(status, "LOGGED_MODEL_READY") != 0
        && strcmp(status, "LOGGED_MODEL_UPLOAD_FAILED") != 0) {
        return false;
    }
    json_put_str(model->info, "status", status);
    json_put_i64(model->info, "last_updated_timestamp_ms", request->time_ms);
    return true;
}

static bool change(struct mirror *mirror,
                   struct mirror_model *model,
                   const struct mirror_request *request)
{
    const json_t *args = request->args;
    switch ((int)request->endpoint) {
    case EP_LOGGED_MODEL_FINALIZE:
        return finalize(model, request);
    case EP_LOGGED_MODEL_SET_TAGS:
        mirror_put_pairs(model->tags, json_object_get(args, "tags"));
        return true;
    case EP_LOGGED_MODEL_DELETE_TAG:
        json_object_del(model->tags, json_text(args, "tag_key"));
        return true;
    case EP_LOGGED_MODEL_LOG_PARAMS:
        mirror_put_pairs(model->params, json_object_get(args, "params"));
        return true;
    case EP_LOGGED_MODEL_DELETE:
        mirror->measures -= json_object_size(model->metrics);
        map_str_del(&mirror->models, str_from(json_text(args, "model_id")));
        model_destroy(model);
        return true;
    default:
        return false;
    }
}

bool mirror_model_ask(struct mirror *mirror,
                      const struct mirror_request *request,
                      struct mirror_answer *out)
{
    if (request->endpoint == EP_LOGGED_MODEL_CREATE) {
        return create(mirror, request, out);
    }
    const char *id = json_text(request->args, "model_id");
    struct mirror_model *model = map_str_get(&mirror->models, str_from(id));
    if (model == NULL) {
        return false;
    }
    if (request->endpoint == EP_LOGGED_MODEL_GET && !model->has_more) {
        answer_model(out, model);
        return true;
    }
    if (!change(mirror, model, request)) {
        return false;
    }
    if (request->endpoint != EP_LOGGED_MODEL_DELETE) {
        answer_model(out, model);
    }
    mirror_record_or_forward(request, out);
    return true;
}
