/* SPDX-License-Identifier: Apache-2.0 */
/* test_task.c – tasks of jobs are told apart by what each batch system sets. */
#define _GNU_SOURCE /* gethostname */
#include "agent/batch/batch.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/mem.h"
#include "tests/lib/test.h"

/* One thread, which alone changes the environment.
 * NOLINTBEGIN(concurrency-mt-unsafe) */

#define VARIABLES_MAX 8

/* "NAME=value" each, until NULL. */
struct job {
    const char *task; /* NULL: it is none */
    const char *variables[VARIABLES_MAX];
};

static const struct job JOBS[] = {
    { NULL, { NULL } },
    { NULL, { "JOB_ID=from some other program" } },
    /* sbatch */
    { "17", { "SLURM_JOB_ID=17", "SLURM_PROCID=0" } },
    /* sbatch --array=0-9 */
    { "17_0",
      { "SLURM_JOB_ID=17", "SLURM_ARRAY_JOB_ID=17", "SLURM_ARRAY_TASK_ID=0",
        "SLURM_PROCID=0" } },
    { "17_1",
      { "SLURM_JOB_ID=18", "SLURM_ARRAY_JOB_ID=17", "SLURM_ARRAY_TASK_ID=1",
        "SLURM_PROCID=0" } },
    /* the same after it was requeued */
    { "17_1r2",
      { "SLURM_JOB_ID=18", "SLURM_ARRAY_JOB_ID=17", "SLURM_ARRAY_TASK_ID=1",
        "SLURM_RESTART_COUNT=2" } },
    /* srun -n 8, and a second srun beside it */
    { "17.0.7", { "SLURM_JOB_ID=17", "SLURM_STEP_ID=0", "SLURM_PROCID=7" } },
    { "17.1.7", { "SLURM_JOB_ID=17", "SLURM_STEP_ID=1", "SLURM_PROCID=7" } },
    { "17", { "SLURM_JOB_ID=17", "SLURM_STEP_ID=4294967291", "SLURM_PROCID=0" } },
    /* qsub, qsub -J 1-9, pbsdsh */
    { "17", { "PBS_JOBID=17.server.example.org" } },
    { "17_3", { "PBS_JOBID=17[3].server" } },
    { "17.2", { "PBS_JOBID=17.server", "PBS_TASKNUM=2" } },
    /* bsub, bsub -J "a[1-9]" */
    { "17", { "LSB_JOBID=17", "LSB_JOBINDEX=0" } },
    { "17_4", { "LSB_JOBID=17", "LSB_JOBINDEX=4" } },
    /* qsub and qsub -t of Grid Engine */
    { "17", { "JOB_ID=17", "SGE_TASK_ID=undefined" } },
    { "17_4", { "JOB_ID=17", "SGE_TASK_ID=4" } },
    /* a pod is called like its host, but on the node's own network */
    { "", { "KUBERNETES_SERVICE_HOST=10.0.0.1" } },
    { "agents-x2x4z", { "KUBERNETES_SERVICE_HOST=10.0.0.1", "POD_NAME=agents-x2x4z" } },
};

static void enter(const struct job *job, bool in)
{
    for (size_t i = 0; i < VARIABLES_MAX && job->variables[i] != NULL; i++) {
        const char *value = strchr(job->variables[i], '=');
        AUTO_FREE char *name =
            mem_strndup(job->variables[i], (size_t)(value - job->variables[i]));
        assert_int_equal(in ? setenv(name, value + 1, 1) : unsetenv(name), 0);
    }
}

static void tasks(void **)
{
    char host[256] = "";
    assert_int_equal(gethostname(host, sizeof host - 1), 0);
    host[strcspn(host, ".")] = '\0';
    for (size_t i = 0; i < ARRAY_LEN(JOBS); i++) {
        const char *task = JOBS[i].task;
        enter(&JOBS[i], true);
        AUTO_FREE char *found = task_find();
        AUTO_FREE char *name = task_agent_name();
        AUTO_FREE char *dir = task_work_dir(false);
        AUTO_FREE char *in_job = mem_printf("./.winnow-agent-%s", host);
        enter(&JOBS[i], false);
        assert_int_equal(found == NULL, task == NULL);
        assert_string_equal(found != NULL ? found : "", task != NULL ? task : "");
        assert_memory_equal(name, host, strlen(host));
        assert_string_equal(name[strlen(host)] == '.' ? name + strlen(host) + 1 : "",
                            task != NULL ? task : "");
        assert_string_equal(dir, task != NULL ? in_job : "./.winnow-agent");
    }
}
/* NOLINTEND(concurrency-mt-unsafe) */

int main(void)
{
    static const char *const outer[] = { "SLURM_JOB_ID", "PBS_JOBID", "LSB_JOBID",
                                         "JOB_ID", "KUBERNETES_SERVICE_HOST" };
    for (size_t i = 0; i < ARRAY_LEN(outer); i++) {
        /* NOLINTNEXTLINE(concurrency-mt-unsafe): as above */
        unsetenv(outer[i]); /* the test itself may run in a job */
    }
    const struct CMUnitTest tests[] = { TEST(tasks) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
