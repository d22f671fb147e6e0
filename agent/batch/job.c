/* SPDX-License-Identifier: Apache-2.0 */
/* job.c – reads the job's remaining time and preemption state from the batch system.
 *
 * _GNU_SOURCE for strptime. */
#define _GNU_SOURCE
#include "agent/batch/batch.h"

#include <time.h>

#include "base/minmax.h"
#include "base/sys/clock.h"
#include "base/sys/command.h"
#include "base/sys/environ.h"
#include "base/times.h"
#include "base/walltime.h"

/* A controller under load answers late; an agent without an end works as before. */
#define ASK_MS 10000
/* qstat prints the job's whole environment. */
#define OUTPUT_BYTES_MAX ((size_t)4 << 20)

/* The output of a batch system's command (mem_free); NULL: it failed. */
static char *query(const char *const *argv, const char *const *environment)
{
    struct command command = { .argv = argv,
                               .environment = environment,
                               .timeout_ms = ASK_MS };
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(OUTPUT_BYTES_MAX);
    struct err err = {};
    return command_run(&command, &out, &err) == ERR_OK ? mem_strdup(strbuf_cstr(&out))
                                                       : NULL;
}

static struct str first_line(const char *text)
{
    struct str all = str_trim(str_from(text));
    return str_trim(str_sub(all, 0, str_chr(all, '\n')));
}

/* The job's value of one field of squeue (mem_free); NULL: there is none. The last task
 * of an array has the array's id, for which squeue lists all tasks. */
static char *squeue_field(const char *option, const char *format)
{
    /* Users' defaults could filter the job out, or change how times are printed. */
    static const char *const environment[] = {
        "SQUEUE_ACCOUNT", "SQUEUE_FORMAT",    "SQUEUE_FORMAT2",    "SQUEUE_LICENSES",
        "SQUEUE_NAMES",   "SQUEUE_PARTITION", "SQUEUE_QOS",        "SQUEUE_STATES",
        "SQUEUE_USERS",   "SLURM_CLUSTERS",   "SLURM_TIME_FORMAT", NULL
    };
    const char *array = environ_or("SLURM_ARRAY_JOB_ID", NULL);
    const char *task = environ_or("SLURM_ARRAY_TASK_ID", NULL);
    AUTO_FREE char *job = array != NULL && task != NULL
                              ? mem_printf("%s_%s", array, task)
                              : mem_strdup(environ_or("SLURM_JOB_ID", NULL));
    const char *argv[] = {
        "squeue", "--noheader", "--jobs", job, option, format, NULL
    };
    AUTO_FREE char *out = job != NULL ? query(argv, environment) : NULL;
    if (out == NULL) {
        return NULL;
    }
    struct str line = first_line(out);
    return mem_strndup(line.ptr, line.len);
}

static int64_t squeue_time_ms(const char *text)
{
    AUTO_FREE char *with_hours = mem_printf("0:%s", text); /* of "4:05" */
    int64_t ms = walltime_ms(str_from(text));
    return ms > 0 ? ms : walltime_ms(str_from(with_hours));
}

int64_t job_query_left_ms(void)
{
    AUTO_FREE char *left = squeue_field("--format", "%L");
    return left != NULL ? squeue_time_ms(left) : 0;
}

static int64_t slurm_left_ms(void)
{
    const char *end =
        environ_or("SLURM_JOB_END_TIME", NULL); /* Slurm 22.05 does not set it */
    int64_t end_s = 0;
    bool has_end = end != NULL && num_parse_i64(str_from(end), &end_s) == ERR_OK;
    int64_t left_ms = has_end ? end_s * MS_PER_S - clock_wall().ms : 0;
    if (left_ms > 0) {
        return left_ms;
    }
    /* An end in the past was inherited from the submitting job, or the limit was
     * raised. */
    AUTO_FREE char *left = squeue_field("--format", "%L");
    if (left != NULL) {
        return squeue_time_ms(left);
    }
    return has_end ? 1 : 0;
}

int64_t job_age_in_step_ms(void)
{
    int64_t start_s = 0;
    if (environ_nonempty("SLURM_STEP_ID") == NULL) {
        return 0;
    }
    if (num_parse_i64(str_from(environ_or("SLURM_JOB_START_TIME", "")), &start_s)
        == ERR_OK) {
        return MAX_OF(0, clock_wall().ms - start_s * MS_PER_S);
    }
    AUTO_FREE char *age = squeue_field("--format", "%M");
    return age != NULL ? squeue_time_ms(age) : 0;
}

/* The value after `key` in the output of `qstat -f`; empty: there is none. */
static struct str qstat_field(const char *out, const char *key)
{
    const char *at = strstr(out, key);
    return first_line(at != NULL ? at + strlen(key) : "");
}

/* Counted from the start time, because resources_used.walltime lags by minutes. */
static int64_t pbs_left_ms(const char *job)
{
    const char *argv[] = { "qstat", "-f", job, NULL };
    AUTO_FREE char *out = query(argv, NULL);
    if (out == NULL) {
        return 0;
    }
    int64_t limit_ms = walltime_ms(qstat_field(out, " Resource_List.walltime = "));
    struct tm start = { .tm_isdst = -1 };
    if (limit_ms == 0
        || strptime(qstat_field(out, " stime = ").ptr, "%a %b %d %T %Y", &start)
               == NULL) {
        return limit_ms;
    }
    int64_t left_ms = (int64_t)mktime(&start) * MS_PER_S + limit_ms - clock_wall().ms;
    return MAX_OF(left_ms, 0); /* time in suspension does not count */
}

/* bjobs prints "HOURS:MINUTES L". L and X mark a limit, E a mere estimate. */
static int64_t lsf_left_ms(const char *job)
{
    const char *argv[] = { "bjobs", "-noheader", "-o", "time_left", job, NULL };
    AUTO_FREE char *out = query(argv, NULL);
    struct str line = first_line(out != NULL ? out : "");
    if (!str_ends(line, STR_LIT(" L")) && !str_ends(line, STR_LIT(" X"))) {
        return 0;
    }
    AUTO_FREE char *left = mem_printf("%.*s:0", (int)str_chr(line, ' '), line.ptr);
    return walltime_ms(str_from(left));
}

int64_t job_left_ms(void)
{
    const char *pbs = environ_nonempty("PBS_JOBID");
    const char *lsf = environ_nonempty("LSB_BATCH_JID"); /* with an array's index */
    int64_t left_ms = slurm_left_ms();
    if (left_ms == 0 && pbs != NULL) {
        left_ms = pbs_left_ms(pbs);
    }
    return left_ms == 0 && lsf != NULL ? lsf_left_ms(lsf) : left_ms;
}

static bool job_is_preempted(void)
{
    /* A date and time, or "N/A". */
    AUTO_FREE char *since = squeue_field("--Format", "PreemptTime");
    return since != NULL && since[0] >= '1' && since[0] <= '9'
           && strchr(since, 'T') != NULL;
}

job_check_fn job_preemption_check(void)
{
    return environ_or("SLURM_JOB_ID", NULL) != NULL ? job_is_preempted : NULL;
}
