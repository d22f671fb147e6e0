/* SPDX-License-Identifier: Apache-2.0 */
/* trial_memory.c – holds an attempt to the memory it asked for, and finds out whether
 * that, or the machine's, was why it ended.
 *
 * The kernel does it where control groups can be made; elsewhere the helper looks. An
 * attempt that asked for nothing can still be killed when the machine has no more: the
 * kernel counts what it killed, and a count that grew lately beside a SIGKILL that
 * nobody here sent is taken for that.
 *
 * Owns the count. Knows groups and the helper's news. Does not know what an end is
 * called: the core says so. */
#include "agent/agent_internal.h"

#include "base/num.h"
#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "base/sys/log.h"

#define VMSTAT_BYTES_MAX ((size_t)64 * 1024)
/* A kill may be heard of so late. */
#define OOM_RECENT_MS 10000
#define SIGNAL_KILL   9

/* ---- the machine's count ----------------------------------------------------------
 */

/* False: the kernel does not tell. */
static bool kills_read(uint64_t *kills_out)
{
    AUTO_STRBUF struct strbuf buf = STRBUF_INIT(VMSTAT_BYTES_MAX);
    if (fsx_read_file("/proc/vmstat", &buf, NULL) != ERR_OK) {
        return false;
    }
    struct str label = STR_LIT("\noom_kill ");
    struct str text = strbuf_str(&buf);
    struct str rest = str_sub(text, str_find(text, label) + label.len, text.len);
    return num_parse_u64(str_sub(rest, 0, str_chr(rest, '\n')), kills_out) == ERR_OK;
}

void oom_look(struct oom_kills *kills)
{
    struct mono now = clock_mono();
    if (kills->is_known && mono_diff_ms(now, kills->read_at) < OOM_RECENT_MS) {
        return;
    }
    uint64_t count = 0;
    bool known = kills_read(&count);
    kills->before = kills->is_known ? kills->last : count;
    kills->last = count;
    kills->is_known = known;
    kills->read_at = now;
}

/* ---- one attempt ------------------------------------------------------------------
 */

void trial_memory_limit(struct trial *trial, struct helper_request *request)
{
    struct agent *agent = trial->agent;
    uint64_t bytes = trial->sweep->spec->run.resources.memory_bytes;
    struct err err = {};
    oom_look(&agent->oom_kills);
    if (bytes == 0) {
        return;
    }
    if (agent->groups != NULL
        && groups_make(agent->groups, trial->name, bytes, &request->group_fd, &err)
               == ERR_OK) {
        trial->has_group = true;
        /* The group is not charged for the libraries of a waiting process. */
        request->memory_bytes = request->preload.sweep != 0 ? bytes : 0;
        return;
    }
    if (err.code != ERR_OK) {
        log_warn("group.failed", "reason=\"%s\"", err.msg);
    }
    request->memory_bytes = bytes;
}

static enum agent_memory killed_by_machine(struct agent *agent)
{
    uint64_t count = 0;
    if (!agent->oom_kills.is_known || !kills_read(&count)) {
        return AGENT_MEMORY_UNKNOWN;
    }
    return count > agent->oom_kills.before ? AGENT_MEMORY_MACHINE : AGENT_MEMORY_FINE;
}

/* The group is ended too when a limit above it was the narrower one. */
static enum agent_memory group_verdict(const struct trial *trial, struct group_end end)
{
    uint64_t limit = trial->sweep->spec->run.resources.memory_bytes;
    if (!end.out_of_memory) {
        return AGENT_MEMORY_FINE;
    }
    return end.memory_bytes == 0 || end.memory_bytes >= limit - limit / 8
               ? AGENT_MEMORY_LIMIT
               : AGENT_MEMORY_MACHINE;
}

enum agent_memory trial_memory_end(struct trial *trial, const struct helper_news *news)
{
    enum agent_memory verdict = AGENT_MEMORY_FINE;
    if (trial->has_group) {
        struct group_end end;
        groups_end(trial->agent->groups, trial->name, &end);
        trial->has_group = false;
        verdict = group_verdict(trial, end);
    }
    if (news->too_much) {
        return AGENT_MEMORY_LIMIT;
    }
    bool was_killed = news->signal == SIGNAL_KILL && !news->kill_sent;
    return verdict == AGENT_MEMORY_FINE && was_killed ? killed_by_machine(trial->agent)
                                                      : verdict;
}
