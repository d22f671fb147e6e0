/* SPDX-License-Identifier: Apache-2.0 */
/* control_audit.c – describes a control request for the audit log. The text of sweep
 * files and pools is left out, because it can contain the URLs of webhooks. */
#include "coordinator/requests/internal.h"

#include "base/json_reader.h"
#include "base/yaml.h"
#include "coordinator/engine/selection.h"

static const char *const steer_actions[STEER_VERB_NR] = {
    [STEER_PAUSE] = "sweeps/pause",         [STEER_RESUME] = "sweeps/resume",
    [STEER_STOP] = "sweeps/stop",           [STEER_RETRY] = "sweeps/retry",
    [STEER_ENQUEUE] = "sweeps/enqueue",     [STEER_IMPORT] = "sweeps/import",
    [STEER_EDIT] = "sweeps/edit",           [STEER_PROJECT] = "sweeps/project",
    [STEER_REPRODUCE] = "sweeps/reproduce", [STEER_CONFIRM] = "sweeps/confirm",
    [STEER_EXCLUDE] = "sweeps/exclude",
};

static const char *const pool_actions[POOL_VERB_NR] = {
    [POOL_VERB_ADD] = "pools/add",
    [POOL_VERB_START] = "pools/start",
    [POOL_VERB_STOP] = "pools/stop",
    [POOL_VERB_REMOVE] = "pools/remove",
};

/* The engine's response if it accepted the request and recorded something, or NULL. */
static json_t *response_of(const struct effects *effects, size_t from, uint64_t token)
{
    const struct fx_reply *reply = NULL;
    bool recorded = false;
    for (size_t i = from; i < effects->list.len; i++) {
        const struct effect *effect = &effects->list.ptr[i];
        recorded = recorded || effect->kind == FX_PERSIST;
        if (effect->kind == FX_REPLY && effect->as.reply.token == token) {
            reply = &effect->as.reply;
        }
    }
    if (!recorded || reply == NULL || reply->code != ERR_OK) {
        return NULL;
    }
    json_t *response = json_loads(text_or(reply->text, "{}"), 0, NULL);
    return response != NULL ? response : json_object();
}

/* A new pool has its name in its text. */
static char *pool_object(const struct ev_pool *pool)
{
    AUTO_YAML struct yaml_node *root = NULL;
    const struct yaml_node *name = NULL;
    if (pool->text != NULL
        && yaml_parse(pool->text, strlen(pool->text), "", &root, NULL) == ERR_OK) {
        name = yaml_get(root, "name");
    }
    return mem_printf("pool:%s", text_or(name != NULL ? name->text : pool->name, ""));
}

/* Fills in the details, and the object unless it is a sweep. Returns the action. */
static const char *
describe(const struct event *event, const json_t *response, json_t *request)
{
    json_t *details = json_object_get(request, "details");
    if (event->kind == EV_DRAIN || event->kind == EV_POOL) {
        AUTO_FREE char *object = event->kind == EV_POOL
                                     ? pool_object(&event->as.pool)
                                     : mem_printf("agent:%s", event->as.drain.agent);
        json_put_str(request, "object", object);
        return event->kind == EV_POOL ? pool_actions[event->as.pool.verb]
               : event->as.drain.undo ? "agents/undrain"
                                      : "agents/drain";
    }
    json_copy_member(response, "status", details, "status");
    json_copy_member(response, "revision", details, "revision");
    if (event->kind == EV_SUBMIT) {
        json_copy_member(response, "id", details, "run_id");
        return "sweeps/submit";
    }
    if (event->as.steer.verb <= STEER_STOP) {
        json_put_optional(details, "cause", event->as.steer.cause);
    }
    return steer_actions[event->as.steer.verb];
}

json_t *control_audit_step(struct engine *engine,
                           const struct event *event,
                           const struct principal *who,
                           struct effects *effects)
{
    struct sweep_summary sweep = { .sweep = 0 };
    uint32_t key = 0;
    bool steers = event->kind == EV_STEER;
    bool dry_run = steers && event->as.steer.trials.dry_run;
    /* Before the step, which may change what a name or `last` means. */
    if (steers
        && engine_find_sweep(engine, event->as.steer.sweep, &key, NULL) == ERR_OK) {
        AUTO_SWEEP_SELECTION struct sweep_selection selection =
            engine_select(engine, key, event->as.steer.sweep);
        sweep = selection.summary;
    }
    size_t from = effects->list.len;
    engine_step(engine, event, effects);
    AUTO_JSON json_t *response =
        dry_run ? NULL : response_of(effects, from, event->token);
    if (response == NULL) {
        return NULL;
    }
    json_t *request = json_object_with("user", who->name);
    json_put_i64(request, "user_kind", who->kind);
    json_put(request, "details",
             steers ? json_object_with("run_id", sweep.run_id.hex) : json_object());
    json_put_str(request, "action", describe(event, response, request));
    return request;
}
