/* SPDX-License-Identifier: Apache-2.0 */
/* job.c – reads the job's remaining time and preemption state from Slurm's variables,
 * or from `squeue`. */
#include "agent/batch/job.h"

#include <string.h>

#include "base/mem.h"
#include "base/num.h"
#include "base/str.h"
#include "base/strbuf.h"
#include "base/sys/clock.h"
#include "base/sys/command.h"
#include "base/sys/environ.h"
#include "base/times.h"

/* A controller under load answers late; an agent without an end works as before. */
#define ASK_MS 10000

/* "2-03:04:05", "3:04:05", "4:05" or "05" in milliseconds; 0: it is none, as UNLIMITED.
 */
static int64_t job_time_ms(const char *text)
{
    struct str rest = str_trim(str_from(text));
    uint64_t days = 0;
    uint64_t seconds = 0;
    struct str part;
    size_t dash = str_chr(rest, '-');
    if (dash < rest.len) {
        if (num_parse_u64(str_sub(rest, 0, dash), &days) != ERR_OK) {
            return 0;
        }
        rest = str_sub(rest, dash + 1, rest.len);
    }
    for (size_t i = 0; str_split_next(&rest, ':', &part); i++) {
        uint64_t value = 0;
        if (i > 2 || num_parse_u64(part, &value) != ERR_OK) {
            return 0;
        }
        seconds = seconds * 60 + value;
    }
    return (int64_t)(days * 86400 + seconds) * MS_PER_S;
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
    struct command command = { .argv = argv,
                               .environment = environment,
                               .timeout_ms = ASK_MS };
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(4096);
    struct err err = { 0 };
    if (job == NULL || command_run(&command, &out, &err) != ERR_OK) {
        return NULL;
    }
    struct str line = str_trim(strbuf_str(&out));
    return mem_printf("%.*s", (int)str_chr(line, '\n'), line.ptr);
}

int64_t job_left_ms(void)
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
        return job_time_ms(left);
    }
    return has_end ? 1 : 0;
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
