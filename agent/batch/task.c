/* SPDX-License-Identifier: Apache-2.0 */
/* task.c – identifies the job and task from the environment variables of batch systems.
 *
 * _GNU_SOURCE for gethostname. */
#define _GNU_SOURCE
#include "agent/batch/batch.h"

#include <stdlib.h>
#include <unistd.h>

#include "base/sys/environ.h"

#define HOST_BYTES_MAX 256
#define NAME_MAX_BYTES 100
/* Slurm numbers the steps that srun did not make from the end of 32 bits. */
#define STEPS_MAX 1000000000u

/* Names of variables; NULL: it has none. */
struct batch_system {
    const char *job;
    const char *array, *index; /* of an array, the job's own number and the task's */
    const char *step, *process;
    const char *restarts;
};

static const struct batch_system SYSTEMS[] = {
    { "SLURM_JOB_ID", "SLURM_ARRAY_JOB_ID", "SLURM_ARRAY_TASK_ID", "SLURM_STEP_ID",
      "SLURM_PROCID", "SLURM_RESTART_COUNT" },
    /* Its arrays are in the id: 17[3].server */
    { "PBS_JOBID", NULL, NULL, NULL, "PBS_TASKNUM", NULL },
    { "LSB_JOBID", NULL, "LSB_JOBINDEX", NULL, "LSF_PM_TASKID", NULL },
    { "JOB_ID", NULL, "SGE_TASK_ID", NULL, NULL, NULL }, /* Grid Engine */
};

/* NULL when it is not set, or empty. */
static const char *variable(const char *name)
{
    const char *text = name != NULL ? environ_or(name, NULL) : NULL;
    return text != NULL && text[0] != '\0' ? text : NULL;
}

/* False: it is no number that says anything. */
static bool number(const char *name, uint64_t low, uint64_t *out)
{
    const char *text = variable(name);
    return text != NULL && num_parse_u64(str_from(text), out) == ERR_OK && *out >= low
           && *out < STEPS_MAX;
}

/* "17[3].server" as 17_3. */
static void add_job(const char *id, struct strbuf *out)
{
    for (const char *c = id; *c != '\0' && *c != '.' && *c != ']'; c++) {
        if (*c == '[') {
            strbuf_addc(out, '_');
        } else {
            strbuf_addc(out, *c);
        }
    }
}

static void add_task(const struct batch_system *system, struct strbuf *out)
{
    uint64_t value = 0;
    const char *array = variable(system->array);
    const char *job = array != NULL ? array : variable(system->job);
    add_job(job != NULL ? job : "", out);
    /* LSF has index 0 outside of arrays, Slurm in them, too. */
    if (number(system->index, array != NULL ? 0 : 1, &value)) {
        strbuf_addf(out, "_%llu", (unsigned long long)value);
    }
    bool has_step = number(system->step, 0, &value);
    if (has_step) {
        strbuf_addf(out, ".%llu", (unsigned long long)value);
    }
    if ((has_step || system->step == NULL) && number(system->process, 0, &value)) {
        strbuf_addf(out, ".%llu", (unsigned long long)value);
    }
    if (number(system->restarts, 1, &value)) {
        strbuf_addf(out, "r%llu", (unsigned long long)value);
    }
}

/* Up to the first dot; owned. */
static char *host_name(void)
{
    char host[HOST_BYTES_MAX] = "";
    if (gethostname(host, sizeof host - 1) != 0 || host[0] == '\0') {
        return mem_strdup("agent");
    }
    return mem_strndup(host, strcspn(host, "."));
}

char *task_find(void)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(NAME_MAX_BYTES);
    for (size_t i = 0; i < ARRAY_LEN(SYSTEMS); i++) {
        /* Others may have a variable JOB_ID. */
        bool sure =
            strcmp(SYSTEMS[i].job, "JOB_ID") != 0 || variable(SYSTEMS[i].index) != NULL;
        if (variable(SYSTEMS[i].job) != NULL && sure) {
            add_task(&SYSTEMS[i], &text);
            return mem_strdup(strbuf_cstr(&text));
        }
    }
    if (variable("KUBERNETES_SERVICE_HOST") == NULL) {
        return NULL;
    }
    const char *pod = variable("POD_NAME");
    AUTO_FREE char *host = host_name();
    return mem_strdup(pod != NULL && strcmp(pod, host) != 0 ? pod : "");
}

char *task_agent_name(void)
{
    AUTO_FREE char *host = host_name();
    AUTO_FREE char *task = task_find();
    return task != NULL && task[0] != '\0' ? mem_printf("%s.%s", host, task)
                                           : mem_take(&host);
}

char *task_work_dir(bool shared)
{
    AUTO_FREE char *host = host_name();
    AUTO_FREE char *task = task_find();
    return shared || task != NULL ? mem_printf("./" TASK_WORK_DIR_PREFIX "-%s", host)
                                  : mem_strdup("./" TASK_WORK_DIR_PREFIX);
}
