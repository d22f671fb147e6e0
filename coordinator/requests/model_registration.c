/* SPDX-License-Identifier: Apache-2.0 */
/* model_registration.c – builds the tracking request that registers a model, and passes
 * its outcome to the engine. */
#include "coordinator/requests/requests.h"

#include <unistd.h>

#include "base/sys/user.h"
#include "coordinator/access/current.h"
#include "coordinator/coordinator_internal.h"
#include "coordinator/engine/engine.h"
#include "store/store.h"

struct registered {
    struct coordinator *c;
    struct fx_register asked;
    int64_t version; /* 0: none */
    char *why;       /* owned */
};

void registered_destroy(struct registered *registered)
{
    mem_free(registered->why);
    mem_free(registered);
}

/* If the coordinator is closing, it repeats the registration after its restart. */
static void on_written(void *ctx, uint64_t, struct track_op *op)
{
    struct registered *registered = ctx;
    AUTO_JSON json_t *answer = NULL;
    if (op->code == ERR_CLOSED) {
        registered_destroy(registered);
        track_op_destroy(op);
        return;
    }
    if (op->code == ERR_OK
        && json_parse(op->text, strlen(op->text), &answer, NULL) == ERR_OK) {
        registered->version = json_int(answer, "version");
    }
    registered->why = mem_strdup(op->text);
    track_op_destroy(op);
    inbox_add(&registered->c->inbox,
              (struct item){ .kind = ITEM_REGISTERED, .as.registered = registered });
    coordinator_wake(registered->c);
}

/* The sweep's owner, with the rights that it has now. */
static struct principal registrar(const struct coordinator *c, const struct run_id *id)
{
    struct found_sweep sweep;
    if (sweep_scope_find(c, &c->owner, id->hex, &sweep, NULL) != ERR_OK) {
        return principal_make(PRINCIPAL_NONE, NULL);
    }
    return sweep.owner != NULL ? policy_key(coordinator_policy(c), sweep.owner)
                               : c->owner;
}

void model_registration_start(struct coordinator *c, const struct fx_register *fx)
{
    const struct sweep_spec *spec = engine_spec(c->engine, fx->sweep);
    struct registered *registered = mem_alloc(sizeof *registered);
    struct track_op *op = mem_alloc(sizeof *op);
    struct sweep_summary summary;
    engine_summary(c->engine, fx->sweep, &summary);
    struct run_id run = run_id_of_trial(&summary.run_id, fx->run);
    AUTO_FREE char *trial = mem_printf("%s/%u", summary.name, fx->trial);
    *registered = (struct registered){ .c = c, .asked = *fx };
    op->endpoint = EP_VERSION_BEST;
    op->user = user_name(getuid());
    op->who = registrar(c, &summary.run_id);
    op->request = json_object();
    json_put_str(op->request, "run_id", run.hex);
    json_put_str(op->request, "name", spec->model.name);
    json_put_str(op->request, "path", spec->model.path);
    json_put_str(op->request, "sweep", summary.run_id.hex);
    json_put_str(op->request, "trial", trial);
    tracking_add(c, op, on_written, registered, 0);
}

void model_registration_step(struct coordinator *c, const struct registered *registered)
{
    struct event event = coordinator_event(c, EV_REGISTERED, 0);
    event.as.registered = (struct ev_registered){ .sweep = registered->asked.sweep,
                                                  .trial = registered->asked.trial,
                                                  .version = registered->version,
                                                  .why = registered->why };
    coordinator_step(c, &event);
}
