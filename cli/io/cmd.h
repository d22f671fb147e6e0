/* SPDX-License-Identifier: Apache-2.0 */
/* cmd.h – the verbs. Each carries out one parsed command line and gives the exit status
 * of the process: 0 done, 1 failed, 2 wrong usage or file, 130 interrupted. */
#ifndef CLI_IO_CMD_H
#define CLI_IO_CMD_H

#include "cli/io/opt.h"

int cmd_init(const struct opts *opts);
/* `init --from`, and whether the words after `init` ask for it. */
int cmd_convert(const struct opts *opts);
int cmd_run(const struct opts *opts);
int cmd_plan(const struct opts *opts);
int cmd_coordinator(const struct opts *opts);
int cmd_agent(const struct opts *opts);
int cmd_submit(const struct opts *opts);
int cmd_ask_tell(const struct opts *opts);
int cmd_enqueue(const struct opts *opts);
int cmd_import(const struct opts *opts);
int cmd_import_mlflow(const struct opts *opts);
int cmd_import_study(const struct opts *opts);
int cmd_pause(const struct opts *opts);
int cmd_resume(const struct opts *opts);
int cmd_retry(const struct opts *opts);
int cmd_reproduce(const struct opts *opts);
int cmd_confirm(const struct opts *opts);
int cmd_edit(const struct opts *opts);
int cmd_agents(const struct opts *opts);
int cmd_drain(const struct opts *opts);
int cmd_pool(const struct opts *opts);
int cmd_stop(const struct opts *opts);
int cmd_ls(const struct opts *opts);
int cmd_show(const struct opts *opts);
int cmd_trials(const struct opts *opts);
int cmd_top(const struct opts *opts);
int cmd_best(const struct opts *opts);
int cmd_importance(const struct opts *opts);
int cmd_failures(const struct opts *opts);
int cmd_report(const struct opts *opts);
int cmd_runs(const struct opts *opts);
int cmd_lineage(const struct opts *opts);
int cmd_compare(const struct opts *opts);
int cmd_export(const struct opts *opts);
int cmd_points_of(const struct opts *opts);
int cmd_models(const struct opts *opts);
int cmd_serve(const struct opts *opts);
/* `models check`. */
int cmd_image(const struct opts *opts);
int cmd_check(const struct opts *opts);
int cmd_score(const struct opts *opts);
int cmd_plot(const struct opts *opts);
int cmd_metrics(const struct opts *opts);
int cmd_gc(const struct opts *opts);
int cmd_backup(const struct opts *opts);
int cmd_coordinator_job(const struct opts *opts);
int cmd_move_home(const struct opts *opts);
int cmd_offload(const struct opts *opts);
int cmd_rm(const struct opts *opts);
int cmd_project(const struct opts *opts);
int cmd_explain(const struct opts *opts);
int cmd_replay(const struct opts *opts);
int cmd_artifacts(const struct opts *opts);
int cmd_logs(const struct opts *opts);
int cmd_log(const struct opts *opts);
int cmd_suggest(const struct opts *opts);
int cmd_should_stop(const struct opts *opts);
int cmd_keygen(const struct opts *opts);
int cmd_invite(const struct opts *opts);
int cmd_doctor(const struct opts *opts);
/* `plan --try`. */
int cmd_try(const struct opts *opts);
int cmd_chaos(const struct opts *opts);
int cmd_chaos_trial(const struct opts *opts);
/* For shells. */
int cmd_complete(const struct opts *opts);
/* For the build. */
int cmd_manual(const struct opts *opts);
/* Inside a trial: a model at work; prints its counts as metrics. */
int cmd_worker(const struct opts *opts);
/* Inside a trial of `models check`. */
int cmd_evaluate(const struct opts *opts);
#define PERMUTATION_OPTIONS OPT_METRIC, OPT_REPEATS, OPT_SEED, OPT_GROUP, OPT_MAX_ROWS
int cmd_feature_importance(const struct opts *opts);
/* Runs a Python with the embedded packages; returns only on failure. */
int cmd_with_python(const struct opts *opts);
int cmd_version(const struct opts *opts);

#endif
