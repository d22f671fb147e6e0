/* SPDX-License-Identifier: Apache-2.0 */
/* srun.c - finds a trial's job steps with `scontrol show step` and signals them. The
 * commands are not waited for: they belong to the trial's process tree and exit with
 * it. */
#include "agent/helper/srun.h"

#include <signal.h>
#include <stdio.h>
#include <unistd.h>

/* $1 is the pid of srun. Without a step, as while it waits for resources, srun gets the
 * signal itself. Outside a job all steps are listed, so the host must match too. */
#define SIGNAL_STEP                                                                    \
    "host=$(uname -n); host=${host%%.*}; [ -z \"$SLURM_JOB_ID\" ] || host='[^ ]*'\n"   \
    "steps=$(scontrol --oneliner show step $SLURM_JOB_ID |\n"                          \
    "  sed -n \"s/^StepId=\\([^ ]*\\) .* SrunHost:Pid=$host:$1\\( "                    \
    ".*\\)*\\$/\\1/p\")\n"                                                             \
    "[ -n \"$steps\" ] && scancel --signal=TERM $steps || kill -TERM \"$1\"\n"

/* srun forks a second process of its name, which cleans up after it. */
static bool is_cleaner(const struct tree *tree, const struct tree_proc *proc)
{
    for (const struct tree_proc *above = tree->procs; above < proc; above++) {
        if (above->pid == proc->parent) {
            return above->is_srun;
        }
    }
    return false;
}

static void signal_step(pid_t srun, char *const *env)
{
    char pid[16];
    sigset_t none;
    (void)snprintf(pid, sizeof pid, "%d", (int)srun); /* fits */
    if (fork() != 0) {
        return;
    }
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
    execle("/bin/sh", "sh", "-c", "exec >/dev/null 2>&1\n" SIGNAL_STEP, "sh", pid,
           (char *)NULL, env);
    kill(srun, SIGTERM);
    _exit(127);
}

bool srun_signal_steps(const struct tree *tree, char *const *env)
{
    bool any = false;
    for (size_t i = 0; i < tree->n; i++) {
        if (tree->procs[i].is_srun && !is_cleaner(tree, &tree->procs[i])) {
            signal_step(tree->procs[i].pid, env);
            any = true;
        }
    }
    return any;
}
