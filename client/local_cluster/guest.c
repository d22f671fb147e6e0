/* SPDX-License-Identifier: Apache-2.0 */
/* guest.c – connects a command and its agent to the coordinator of another process. */
#include "client/local_cluster/local_cluster.h"

#include "base/json_reader.h"
#include "base/sys/clock.h"
#include "client/connection/client.h"
#include "coordinator/peers/peers.h"
#include "proto/keys.h"
#include "proto/transport_zmq.h"

/* Requests block the agent's loop, so this is far below its lease. */
#define REQUEST_MS 3000
/* For a process that holds the lock to start listening, or to exit. */
#define JOIN_MS      10000
#define JOIN_POLL_MS 50
#define LINGER_MS    500

bool guest_should_retry(enum err_code code)
{
    return code == ERR_CLOSED || code == ERR_TIMEOUT;
}

static enum err_code request(struct guest *guest, const json_t *args, struct err *err)
{
    const struct client_config config = { .home = guest->home,
                                          .timeout_ms = REQUEST_MS };
    json_t *response = NULL;
    enum err_code code =
        guest->client == NULL ? client_open(&config, &guest->client, err) : ERR_OK;
    if (code == ERR_OK) {
        code = client_request(guest->client, "guest", args, &response, err);
    }
    if (code == ERR_OK) {
        json_decref(guest->response);
        guest->response = response;
    } else {
        client_close(mem_take(&guest->client));
    }
    return code;
}

enum err_code guest_join(struct guest *guest,
                         const struct coordinator_config *config,
                         struct coordinator **out,
                         struct err *err)
{
    struct mono deadline = mono_add_ms(clock_mono(), JOIN_MS);
    for (;;) {
        enum err_code code = takeover_reclaim(config, out, err);
        if (code != ERR_LOCKED
            && !(code == ERR_STATE && cluster_thread_holds(guest->home))) {
            return code;
        }
        enum err_code asked = request(guest, NULL, NULL);
        if (asked == ERR_OK) {
            return json_flag(guest->response, "users") ? code : ERR_OK;
        }
        if (!guest_should_retry(asked) || mono_before(deadline, clock_mono())) {
            return code;
        }
        clock_sleep_ms(JOIN_POLL_MS);
    }
}

enum err_code
guest_poll(struct guest *guest, const char *sweep, bool reserve, struct err *err)
{
    AUTO_JSON json_t *args = json_object_with("sweep", sweep);
    json_put_bool(args, "reserve", reserve);
    return request(guest, args, err);
}

void guest_summary(const struct guest *guest, struct sweep_summary *out)
{
    const json_t *from = guest->response;
    const json_t *best = json_object_get(from, "best");
    *out = (struct sweep_summary){ .name = json_text(from, "name"),
                                   .trials_total = (uint64_t)json_int(from, "total"),
                                   .best_trial = (uint32_t)json_int(from, "best_trial"),
                                   .registers = json_flag(from, "registers"),
                                   .live = (uint32_t)json_int(from, "live") };
    out->has_best = best != NULL && json_f64_value(best, &out->best_value) == ERR_OK;
    for (enum sweep_state state = 0; state < SWEEP_STATE_NR; state++) {
        if (strcmp(json_text(from, "state"), sweep_state_name(state)) == 0) {
            out->state = state;
        }
    }
    for (enum trial_state state = 0; state < TRIAL_STATE_NR; state++) {
        out->counts[state] = (uint32_t)json_int(from, trial_state_name(state));
    }
}

static enum err_code connect_to(struct guest *guest,
                                const struct control_address *address,
                                struct local_cluster *cluster,
                                struct err *err)
{
    struct keys_agent keys;
    struct transport *transport = NULL;
    struct transport_zmq_config config = { .hub = guest->hub,
                                           .endpoint = address->endpoint,
                                           .cb = *agent_transport_callbacks(),
                                           .ctx = cluster->agent,
                                           .client_keys =
                                               address->key_file != NULL ? &keys : NULL,
                                           .linger_ms = LINGER_MS };
    enum err_code code = address->key_file != NULL
                             ? keys_load_agent(address->key_file, &keys, err)
                             : ERR_OK;
    if (code == ERR_OK) {
        code = transport_zmq_connect(&config, &transport, err);
    }
    keys_wipe_agent(&keys);
    if (code == ERR_OK) {
        local_cluster_connect(cluster, transport);
    }
    return code;
}

enum err_code guest_connect_agent(struct guest *guest,
                                  struct uv_loop_s *loop,
                                  struct local_cluster *cluster,
                                  struct err *err)
{
    struct control_address address;
    if ((guest->hub == NULL && zmq_hub_create(loop, &guest->hub, err) != ERR_OK)
        || control_find(guest->home, &address, err) != ERR_OK) {
        return err->code;
    }
    enum err_code code = ERR_OK;
    /* To the same endpoint, the transport reconnects by itself. */
    if (strcmp(address.endpoint, text_or(guest->endpoint, "")) != 0) {
        code = connect_to(guest, &address, cluster, err);
        mem_free(guest->endpoint);
        guest->endpoint = code == ERR_OK ? mem_strdup(address.endpoint) : NULL;
    }
    control_address_fini(&address);
    return code;
}

void guest_close(struct guest *guest)
{
    client_close(guest->client);
    zmq_hub_unref(guest->hub);
    json_decref(guest->response);
    mem_free(guest->endpoint);
    *guest = (struct guest){ .home = guest->home };
}

enum err_code guest_already_running(const char *sweep_id, struct err *err)
{
    return err_set(err, ERR_STATE,
                   "sweep %.8s is already running in another process: watch it with "
                   "winnow top, or start another with --new",
                   sweep_id);
}

bool guest_is_needed(const struct where *where, const char *sweep)
{
    AUTO_JSON json_t *args = json_object();
    AUTO_JSON json_t *response = NULL;
    json_put_optional(args, "sweep", sweep);
    return where->connect == NULL
           && where_request(where, "guest", args, &response, NULL) == ERR_OK
           && json_flag(response, "needs_agent") && !json_flag(response, "users");
}
