/* SPDX-License-Identifier: Apache-2.0 */
/* local_cluster.h – a coordinator and an agent in one process. */
#ifndef CLIENT_LOCAL_CLUSTER_LOCAL_CLUSTER_H
#define CLIENT_LOCAL_CLUSTER_LOCAL_CLUSTER_H

#include "agent/agent.h"
#include "base/base.h"
#include "base/json.h"
#include "base/warn.h"
#include "client/connection/where.h"
#include "coordinator/coordinator.h"

/* ---- local_cluster.c: a coordinator and an agent of one home, in this process and on
 * one event loop. Commands use it to run trials when no coordinator is running.
 *
 * The owner creates the coordinator from local_cluster_defaults, starts the agent, and
 * closes the coordinator once the agent is closed. */

struct uv_loop_s;

/* The resources that the user gave to an agent; it detects the rest. Borrowed. */
struct offer {
    uint32_t slots; /* 0: the number of CPUs */
    struct resources_wanted resources;
    bool no_bind;     /* do not pin trials to CPUs */
    int64_t usage_ms; /* usage sampling interval; 0: the default; negative: off */
};

struct agent_dir {
    char *path;  /* owned; NULL: none was chosen */
    int lock_fd; /* passes to the agent */
};

/* Borrowed for the call. */
struct local_cluster_config {
    const char *home; /* absolute */
    const char *http; /* address of the web page, or "none"; NULL: the default port, or
                         a free one if that is taken */
    struct agent_dir work_dir; /* zeroed: HOME/agent */
    struct offer offer;
    const char *cache_dir;                 /* NULL: the default */
    const char *packaged_sweep;            /* see struct agent_config */
    uint64_t cache_bytes_max;              /* 0: the default */
    const struct trial_observer *observer; /* outlives the agent; may be NULL */
};

/* Embedded in its owner, which sets the first four fields. */
struct local_cluster {
    struct coordinator *coordinator;
    void (*message)(void *ctx, const char *text); /* from the agent, for the user */
    void (*agent_closed)(void *ctx);
    void *ctx;
    struct agent *agent; /* NULL: not started */
    bool agent_closing;
    bool is_connected; /* the agent has a transport */
};

/* The settings common to all local coordinators. Borrows the strings of `config`. */
struct coordinator_config
local_cluster_defaults(struct uv_loop_s *loop,
                       const struct local_cluster_config *config);

/* Creates the agent and connects it to the coordinator, if there is one. After an
 * error there is no agent to close. */
enum err_code local_cluster_start_agent(struct local_cluster *cluster,
                                        struct uv_loop_s *loop,
                                        const struct local_cluster_config *config,
                                        struct err *err) MUST_USE;

/* Gives the agent its first or next transport. NULL: one to cluster->coordinator. */
void local_cluster_connect(struct local_cluster *cluster, struct transport *transport);

/* Stops scheduling and terminates the running trials. The agent, if there is one,
 * reports them to the coordinator and then closes. */
void local_cluster_shutdown(struct local_cluster *cluster);

/* Closes the agent without waiting for the coordinator. May be called repeatedly. */
void local_cluster_close_agent(struct local_cluster *cluster);

/* Finds a sweep to run. ERR_DENIED: it has not ended, and the agent may not run it. */
enum err_code local_cluster_find_sweep(const struct local_cluster *cluster,
                                       const char *id,
                                       uint32_t *sweep_out,
                                       struct err *err) MUST_USE;

/* ---- agent_dirs.c: gives each command in a home its own agent work directory. */

/* Locks the one that is kept for the sweep (NULL: a new sweep), or else a free one.
 * ERR_STATE: another process is running that sweep. */
enum err_code agent_dir_choose(const char *home,
                               const char *sweep_id,
                               bool holds_home,
                               struct agent_dir *out,
                               struct err *err) MUST_USE;
/* NULL frees it for other sweeps. */
void agent_dir_keep_for(const struct agent_dir *dir, const char *sweep_id);
/* Frees those whose sweeps were stopped or deleted after their commands exited. */
void agent_dirs_release_ended(const char *home, const struct coordinator *coordinator);
/* Reserves the sweeps that directories are kept for, before their agents reconnect. */
void agent_dirs_reserve(const char *home,
                        const char *except,
                        struct coordinator *coordinator);

/* ---- guest.c: a guest is a command that runs one sweep on its own agent, through the
 * coordinator of another process. All calls block. */

/* Zeroed at first, except for `home`. */
struct guest {
    const char *home; /* absolute; borrowed */
    json_t *response; /* to the last `guest` request that succeeded */
    struct client *client;
    struct zmq_hub *hub;
    char *endpoint; /* that the agent connects to */
};

/* As takeover_reclaim, but succeeds without setting *out if the home's running
 * coordinator accepts guests. */
enum err_code guest_join(struct guest *guest,
                         const struct coordinator_config *config,
                         struct coordinator **out,
                         struct err *err) MUST_USE;
/* Updates `response`. `reserve`: see engine_reserve. */
enum err_code guest_poll(struct guest *guest,
                         const char *sweep,
                         bool reserve,
                         struct err *err) MUST_USE;
/* The progress in `response`, from which it borrows the name. */
void guest_summary(const struct guest *guest, struct sweep_summary *out);
/* Connects the agent, or reconnects it if the coordinator has moved. */
enum err_code guest_connect_agent(struct guest *guest,
                                  struct uv_loop_s *loop,
                                  struct local_cluster *cluster,
                                  struct err *err) MUST_USE;
void guest_close(struct guest *guest);
/* Whether the error means that the coordinator is starting, busy or gone. */
bool guest_should_retry(enum err_code code);
/* Sets ERR_STATE. */
enum err_code guest_already_running(const char *sweep_id, struct err *err);
/* Whether the home's coordinator would run the sweep (NULL: a new one) only if the
 * caller brought an agent. */
bool guest_is_needed(const struct where *where, const char *sweep);

/* ---- cluster_thread.c: runs a local cluster on a background thread. The caller talks
 * to it through client/connection, as to any other coordinator. */

struct cluster_thread;

/* Returns once the cluster accepts requests. `warn` is called on the cluster's thread.
 * config->http and config->offer are borrowed until cluster_thread_stop. */
enum err_code cluster_thread_start(const struct local_cluster_config *config,
                                   warn_fn *warn,
                                   struct cluster_thread **out,
                                   struct err *err) MUST_USE;
/* "HOST:PORT" of the web page; NULL: there is none. Borrowed. */
const char *cluster_thread_http(const struct cluster_thread *self);
/* Whether a process runs such a cluster in the home. Only good for messages. */
bool cluster_thread_holds(const char *home);
/* Shuts the cluster down, joins the thread and frees it. NULL allowed. */
void cluster_thread_stop(struct cluster_thread *self);

/* ---- resumed_sweeps.c: reports the sweeps that a command's coordinator continues. */

/* Records that the sweep's later trials run other files than its earlier ones. */
void resumed_sweep_tag_changed(struct coordinator *coordinator, const char *id);

/* A coordinator also continues the interrupted sweeps other than `own`. Returns an
 * array with a warning for each. If trials run `in_place`, in their project directory,
 * it also tags the sweeps whose files have changed. */
json_t *resumed_sweeps_check_others(struct coordinator *coordinator,
                                    uint32_t own,
                                    const char *home,
                                    bool in_place) MUST_USE;

/* ---- takeover.c: keeps a coordinator available to a command that uses another
 * process's.
 *
 * When that coordinator exits, one of the attached commands runs a local cluster in its
 * place, and gives the home back when a coordinator or `winnow run` starts there. The
 * user's sweeps are paused meanwhile: their owner may have interrupted them on purpose,
 * and they would take the slots of the workers. */

struct takeover;

/* What it points to is borrowed until takeover_stop. */
struct takeover_config {
    /* Needs `warn`. With `connect`, an outage is only reported. */
    const struct where *where;
    /* Without offer.slots, there are slots for the internal sweeps of the home and
     * `spare_slots` more. */
    struct local_cluster_config cluster;
    uint32_t spare_slots;
    /* The local cluster has started. Called on the takeover's thread. */
    void (*started)(const struct where *where);
};

/* Starts a thread that watches the coordinator. */
struct takeover *takeover_start(const struct takeover_config *config) MUST_USE;
/* Stops the thread and its cluster. NULL allowed. */
void takeover_stop(struct takeover *self);

/* Whether the coordinator of the home, if there is one, would give way to another. */
bool takeover_is_active(const char *home);
/* As coordinator_create, but first reclaims a home that was taken over. */
enum err_code takeover_reclaim(const struct coordinator_config *config,
                               struct coordinator **out,
                               struct err *err) MUST_USE;

#endif
