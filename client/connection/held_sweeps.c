/* SPDX-License-Identifier: Apache-2.0 */
/* held_sweeps.c – a set of sweep ids with a mutex. */
#include "client/connection/connection.h"

#include <uv.h>

#include "base/sys/fsx.h"
#include "client/connection/launch_file.h"
#include "store/sweep_marks.h"

struct held_sweeps {
    int claims;
    bool is_alone;
    const struct launch *place;
    uv_mutex_t mutex; /* guards the rest */
    char *holder;
    json_t *ids; /* as the keys of an object */
};

struct held_sweeps *held_sweeps_create(const char *home)
{
    struct held_sweeps *held = mem_alloc(sizeof *held);
    int rc = uv_mutex_init(&held->mutex);
    ASSERT(rc == 0);
    held->ids = json_object();
    held->claims = sweep_marks_open(home);
    sweep_claim(held->claims, NULL); /* first, so that two never both seem alone */
    held->is_alone = !sweep_is_claimed(held->claims, NULL);
    return held;
}

void held_sweeps_destroy(struct held_sweeps *held)
{
    if (held != NULL) {
        uv_mutex_destroy(&held->mutex);
        fsx_fd_cleanup(&held->claims);
        json_decref(held->ids);
        mem_free(held->holder);
        mem_free(held);
    }
}

bool held_sweeps_is_alone(const struct held_sweeps *held)
{
    return held->is_alone;
}

bool held_sweeps_is_shared(const struct held_sweeps *held, const char *id)
{
    return sweep_is_claimed(held->claims, id);
}

void held_sweeps_name(struct held_sweeps *held, const char *holder)
{
    uv_mutex_lock(&held->mutex);
    ASSERT(held->holder == NULL);
    held->holder = mem_strdup(holder);
    uv_mutex_unlock(&held->mutex);
}

const char *held_sweeps_holder(struct held_sweeps *held)
{
    if (held == NULL) {
        return NULL;
    }
    uv_mutex_lock(&held->mutex);
    const char *holder = held->holder;
    uv_mutex_unlock(&held->mutex);
    return holder;
}

void held_sweeps_set_place(struct held_sweeps *held, const struct launch *place)
{
    held->place = place;
}

const struct launch *held_sweeps_place(const struct held_sweeps *held)
{
    return held != NULL ? held->place : NULL;
}

void held_sweeps_add(struct held_sweeps *held, const char *id)
{
    sweep_claim(held->claims, id);
    uv_mutex_lock(&held->mutex);
    json_put_bool(held->ids, id, true);
    uv_mutex_unlock(&held->mutex);
}

json_t *held_sweeps_list(struct held_sweeps *held)
{
    json_t *ids = json_array();
    const char *id = NULL;
    json_t *value = NULL;
    uv_mutex_lock(&held->mutex);
    json_object_foreach(held->ids, id, value)
    {
        json_push(ids, json_string(id));
    }
    uv_mutex_unlock(&held->mutex);
    return ids;
}

enum err_code sweep_already_running(const char *sweep_id, struct err *err)
{
    return err_set(err, ERR_STATE,
                   "sweep %.8s is already running in another process: watch it with "
                   "winnow top, continue it with fg if it is suspended, or start "
                   "another with --new",
                   sweep_id);
}
