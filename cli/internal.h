/* SPDX-License-Identifier: Apache-2.0 */
/* internal.h – the state of one local_run call. */
#ifndef CLI_INTERNAL_H
#define CLI_INTERNAL_H

#include <uv.h>

#include "cli/local_run.h"
#include "cli/term/progress.h"
#include "client/launch/launch.h"
#include "client/local_cluster/local_cluster.h"
#include "client/project/keep_project.h"
#include "client/reports/reports.h"

enum local_phase {
    LOCAL_STARTING,
    LOCAL_SWEEPING,
    LOCAL_DRAINING,
    LOCAL_ENDING
};

struct local {
    const struct local_run_config *config;
    uv_loop_t loop;
    struct end_signals signals;
    uv_timer_t timer;
    struct local_cluster cluster;
    struct local_cluster_config setup;
    struct guest guest;
    bool is_guest; /* stays set after a takeover: the agent takes only this sweep */
    char *reply_status; /* of a guest's submission, until its sweep begins */
    struct progress progress;
    struct live_warnings warnings;
    enum local_phase phase;
    uint32_t sweep;           /* key in the engine, from LOCAL_SWEEPING on */
    char *sweep_id;           /* owned; NULL until then */
    struct keep_project keep; /* of a sweep that begins here */
    bool keep_due; /* … from the next tick on: the first trial comes first */
    bool agent_closed;
    bool closing;    /* the coordinator */
    bool has_pool;   /* there is no agent here */
    bool keeps_jobs; /* they continue with the next coordinator */
    bool submitted;  /* LOCAL_RUN_SUBMIT_ONLY has done its part */
    bool did_run;    /* the sweep had work to do */
    bool warned_of_changes;
    struct local_pool pool;
    int status; /* exit status when the loop has ended */
};

/* ---- local_run.c ---- */

void local_summary(const struct local *local, struct sweep_summary *out);
void local_end(struct local *local, int status);
void local_fail(struct local *local, enum err_code code, const char *text);
void local_show(struct local *local);
void local_say_begin(struct local *local, const char *status);
bool local_warn_of_changes(struct local *local, bool has_ended);
void local_check_environment(const struct local *local);
void local_sweep_started(struct local *local, const char *name);
void local_submit(struct local *local);
enum err_code local_make_coordinator(struct local *local, struct err *err);

/* ---- local_guest.c ---- */

/* Keeps the agent, of a guest or not, apart from those of other commands. */
enum err_code local_choose_work_dir(struct local *local, struct err *err);
/* Call on each tick while a guest's agent is open. */
void local_guest_tick(struct local *local);

#endif
