/* SPDX-License-Identifier: Apache-2.0 */
/* mirror_render.c – runs of a mirror as MLflow's server shows them. Pure. */
#include "agent/mirror/mirror_internal.h"

#include "base/json_reader.h"

static const char *const status_names[] = { "",         "RUNNING", "SCHEDULED",
                                            "FINISHED", "FAILED",  "KILLED" };

static json_t *info_of(const struct mirror_run *run)
{
    json_t *info = json_object();
    const json_t *tags = run->tags;
    json_put_str(info, "run_id", run->id.hex);
    json_put_str(info, "run_uuid", run->id.hex);
    json_put_str(info, "run_name", json_text(tags, "mlflow.runName"));
    json_put_str(info, "experiment_id", run->experiment);
    json_put_str(info, "user_id", json_text(tags, "mlflow.user"));
    json_put_str(info, "status", status_names[run->status]);
    json_put_i64(info, "start_time", run->start_ms);
    if (run->end_ms != 0) {
        json_put_i64(info, "end_time", run->end_ms);
    }
    json_put_str(info, "artifact_uri", run->artifact_uri);
    json_put_str(info, "lifecycle_stage", run->deleted ? "deleted" : "active");
    return info;
}

static json_t *data_of(const struct mirror_run *run)
{
    const char *key = NULL;
    json_t *value = NULL;
    json_t *data = json_object();
    json_t *metrics = json_array();
    json_object_foreach(run->metrics, key, value)
    {
        json_push(metrics, json_incref(value));
    }
    json_put(data, "metrics", metrics);
    json_put(data, "params", json_pairs(run->params, "key", "value"));
    json_put(data, "tags", json_pairs(run->tags, "key", "value"));
    return data;
}

/* {"inputs": {"dataset_inputs": […]}} and the like, if there is anything to say. */
static void
put_list(json_t *object, const char *name, const char *below, const json_t *list)
{
    json_t *holder = json_object_get(object, name);
    if (json_array_size(list) == 0) {
        return;
    }
    if (holder == NULL) {
        holder = json_object();
        json_put(object, name, holder);
    }
    json_put(holder, below, json_deep_copy(list));
}

char *mirror_render_run(const struct mirror_run *run)
{
    AUTO_JSON json_t *answer = json_object();
    json_t *object = json_object();
    json_put(answer, "run", object);
    json_put(object, "info", info_of(run));
    json_put(object, "data", data_of(run));
    put_list(object, "inputs", "dataset_inputs", run->datasets);
    put_list(object, "inputs", "model_inputs", run->inputs);
    put_list(object, "outputs", "model_outputs", run->outputs);
    return json_dump_line(answer);
}

char *mirror_render_info(const struct mirror_run *run)
{
    AUTO_JSON json_t *answer = json_object();
    json_put(answer, "run_info", info_of(run));
    return json_dump_line(answer);
}
