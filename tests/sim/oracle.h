/* SPDX-License-Identifier: Apache-2.0 */
/* oracle.h – what must be true, judged from outside.
 *
 * The oracle sees what trials print, what agents spool and hear, what is committed and
 * what the coordinator says. It keeps books of its own on all of it and never looks
 * into the engine or the agents' cores.
 */
#ifndef TESTS_SIM_ORACLE_H
#define TESTS_SIM_ORACLE_H

#include "agent/engine/agent_core.h"
#include "coordinator/engine/effect.h"
#include "coordinator/engine/event.h"
#include "coordinator/pool/pool.h"
#include "core/record.h"
#include "core/spec/sweep_spec.h"
#include "tests/sim/files.h"
#include "tests/sim/proc.h"
#include "tests/sim/sim.h"

struct oracle *oracle_create(void);
void oracle_destroy(struct oracle *oracle);

/* At the agents. */
void oracle_started(struct sim *sim, const struct proc *proc);
/* Its program ended well, and no signal had gone to it. */
void oracle_done(struct sim *sim, const struct proc *proc);
void oracle_spooled(struct sim *sim, size_t node, const struct report *report);
/* The report is in the shared directory, where the coordinator can see it. */
void oracle_left(struct sim *sim, const struct report *report);
void oracle_trimmed(struct sim *sim, const struct report *report);
/* Its agent has it no more, acknowledged or not: there was no space and it died, or the
 * power failed. */
void oracle_lost(struct sim *sim, const struct report *report);
void oracle_acked(struct sim *sim, struct attempt_key key, uint64_t seq);
/* A later agent process reports its files, from this number on. */
void oracle_recovered(struct sim *sim, struct attempt_key key, uint64_t file);
/* The transport may lose or repeat its reports. */
void oracle_report_untidy(struct sim *sim, struct attempt_key key);
void oracle_verdict(struct sim *sim, const struct verdict *verdict);
/* TERM goes to a program, KILL follows after so long. */
void oracle_term(struct sim *sim, const struct proc *proc, int64_t grace_ms);
/* What its sweep's file says about checkpoints. */
enum checkpoint_kind oracle_checkpoint(struct sim *sim, struct attempt_key key);
/* Somebody may go on from the checkpoint that the node has of the trial. */
bool oracle_needs(struct sim *sim, size_t node, struct attempt_key key);
/* Of the key's sweep. */
struct run_id oracle_run_id(struct sim *sim, struct attempt_key key);
/* The agent throws the trial's checkpoint away. */
void oracle_dropped(struct sim *sim, size_t node, struct attempt_key key);

/* At the coordinator. */
void oracle_sent(struct sim *sim, const struct message *message);
void oracle_committed(struct sim *sim, const struct record *record);
/* What a real store has after a commit. */
void oracle_check_stored(struct sim *sim, const struct stored_file *rows, size_t len);
/* The agent says that it shuts down. */
void oracle_leaving(struct sim *sim, size_t node);
void oracle_rests(struct sim *sim, uint32_t sweep, enum sweep_state state);

/* The coordinator has been up and its disk well for longer than a lease and `slack_ms`;
 * the agent's last word came so long ago. */
void oracle_silent(struct sim *sim, size_t node, int64_t silent_ms);

/* oracle_jobs.c: a job is asked for … */
struct asked {
    uint64_t life;  /* of the coordinator */
    uint32_t known; /* jobs of that pool that the coordinator knows to be there */
    bool refuses;   /* the site refuses everything */
};
void oracle_asked(struct sim *sim,
                  const struct pool_call *call,
                  const struct asked *now);
bool oracle_has_pool(const struct sim *sim);
/* Every job has ended, by the records, and pools in files have gone with their sweeps.
 */
bool oracle_jobs_at_rest(const struct sim *sim);

/* oracle_hosts.c: the coordinator hears the agent. */
void oracle_host_heard(struct sim *sim, size_t node, bool is_hello);
/* A silent agent gets one more lease when another agent returns, and when its job ends
 * with something left on its host. */
bool oracle_lease_is_extended(const struct sim *sim, size_t node, int64_t by_ms);
/* The coordinator hears that the job on the host runs, or that it has ended. */
void oracle_host_polled(struct sim *sim, size_t node, bool is_reachable);
void oracle_host_job_ended(struct sim *sim,
                           size_t node,
                           uint32_t job,
                           const char *words);
/* … that the pool with this key has another job. */
void oracle_job_accepted(struct sim *sim, uint32_t key);
/* It calls `back` for the job on the host. */
void oracle_host_cancelled(struct sim *sim, size_t node);
/* with_all_others: nobody can take the host's trials, so they must not be repeated. */
void oracle_host_cut(struct sim *sim, size_t node, bool with_all_others);
void oracle_host_agent_ended(struct sim *sim,
                             size_t node,
                             bool exited,
                             bool has_results);
/* The pool that must start a job for the results on the host; 0: none. Fails if that
 * takes too long. */
uint32_t oracle_owing_pool(struct sim *sim, size_t node);
/* The pool has stopped, or its job went elsewhere because the host was not available.
 */
void oracle_host_passed_over(struct sim *sim, uint32_t pool, size_t node);

/* oracle_returns.c: the coordinator receives the agent's packet. */
struct packet;
void oracle_heard(struct sim *sim, size_t node, const struct packet *packet);
/* Call once a second. */
void oracle_check_idle_agents(struct sim *sim);

/* oracle_holds.c: a coordinator starts, so all holds have ended. */
void oracle_holds_reset(struct sim *sim);
/* The sweep is kept for a command, and loses its adopter. */
void oracle_holds_reserved(struct sim *sim, uint32_t sweep);
/* The coordinator has received the event, and decided on these effects. */
void oracle_holds_step(struct sim *sim,
                       const struct event *event,
                       const struct effects *effects);
/* The command gets "already running", for its hold or for the query before that. */
void oracle_holds_refused(struct sim *sim,
                          uint64_t command,
                          uint32_t sweep,
                          bool is_query);

/* A point of that step, of any metric, is on disk. */
bool oracle_has_point(struct sim *sim, struct attempt_key key, int64_t step);

/* Rules of `on_log` keep the sweep from some agent now. */
bool oracle_excludes(struct sim *sim, uint32_t sweep);

/* Everything has come to rest. */
void oracle_at_end(struct sim *sim);

#endif
