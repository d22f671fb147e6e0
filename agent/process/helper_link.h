/* SPDX-License-Identifier: Apache-2.0 */
/* helper_link.h – the agent's side of agent/helper/protocol.h.
 *
 * The helper is started once, and again when it is needed after it has died; attempts
 * that run then go on, each watched by its own subreaper. */
#ifndef AGENT_PROCESS_HELPER_LINK_H
#define AGENT_PROCESS_HELPER_LINK_H

#include "agent/engine/core_cpus.h"
#include "agent/process/poller.h"
#include "base/compiler.h"
#include "base/err.h"

#include <stddef.h>
#include <stdint.h>

struct helper_link;
struct helper_attempt;

enum helper_outcome {
    HELPER_OUTCOME_STARTED,
    HELPER_OUTCOME_USAGE,       /* what it has used so far; comes again and again */
    HELPER_OUTCOME_EXEC_FAILED, /* nothing ran; stage and error say why */
    HELPER_OUTCOME_ENDED,       /* over, nothing is left */
    HELPER_OUTCOME_UNKNOWN      /* over; its watcher was killed */
};

struct helper_news {
    enum helper_outcome outcome;
    uint32_t pid;           /* STARTED */
    uint32_t subreaper_pid; /* STARTED */
    uint32_t stage;         /* EXEC_FAILED: enum helper_stage */
    int error;              /* EXEC_FAILED: errno */
    bool term_sent;         /* ENDED: TERM went to it while it ran */
    bool kill_sent;         /* ENDED */
    bool signalled;         /* ENDED: somebody signalled it and its watcher */
    bool too_much;          /* ENDED: killed because it held more than memory_bytes */
    int32_t exit_code;      /* ENDED: -1 when a signal ended it */
    uint32_t signal;        /* ENDED */
    uint64_t wall_ms;       /* ENDED: how long the program ran */
    uint64_t user_ms;       /* ENDED, USAGE: CPU time of the whole tree */
    uint64_t system_ms;     /* ENDED, USAGE */
    uint64_t rss_bytes;     /* ENDED: of its largest process */
    uint64_t held_bytes; /* USAGE: of memory, now; ENDED: most that was found, or 0 */
    uint64_t read_bytes; /* ENDED: from file systems */
    uint64_t written_bytes; /* ENDED */
};

/* After any outcome but STARTED and USAGE the attempt is closed and may be used again.
 */
typedef void (*helper_news_fn)(struct helper_attempt *attempt,
                               const struct helper_news *news);

/* Selects the waiting Python process for an attempt (agent/helper/preload.h). That
 * process checks for itself whether it suits, and is replaced if not. */
struct preload_key {
    uint32_t sweep; /* its key, for all revisions; 0: the program is no launcher */
    uint64_t gpu_mask;
    struct cpu_set cpus;
};

/* Member of its owner. */
struct helper_attempt {
    struct poll_source control;
    struct helper_link *link;
    helper_news_fn fn;
    int payload_fd; /* -1 once the program runs */
    struct preload_key preload;
};

struct helper_request {
    uint64_t tag;
    int64_t grace_ms;
    const char *payload; /* working directory, argv, env; see protocol.h */
    size_t payload_len;
    uint32_t argc;
    uint32_t envc;
    int stdout_fd; /* write ends, borrowed */
    int stderr_fd;
    const struct cpu_set *cpus; /* it may run on; NULL: any */
    uint64_t memory_bytes;      /* it may hold, watched by the helper; 0: any amount */
    int group_fd;               /* control group to join, borrowed; -1: none */
    int64_t usage_ms;           /* between two HELPER_OUTCOME_USAGE; 0: none */
    struct preload_key preload;
};

/* Starts the helper program at once. Its process is noted in the file `note_path`
 * (agent/process/predecessor.h), also when it has to be started again. */
enum err_code helper_link_create(struct poller *poller,
                                 const char *path,
                                 const char *note_path,
                                 struct helper_link **link_out,
                                 struct err *err);
/* Attempts must be closed. The helper ends by itself; it is waited for (milliseconds).
 * NULL allowed. */
void helper_link_destroy(struct helper_link *link);

/* An attempt that is not open. */
void helper_attempt_init(struct helper_attempt *attempt);
/* Asks for the start; news comes from the loop. */
enum err_code helper_attempt_start(struct helper_link *link,
                                   struct helper_attempt *attempt,
                                   const struct helper_request *request,
                                   helper_news_fn fn,
                                   struct err *err);
bool helper_attempt_is_open(const struct helper_attempt *attempt);
void helper_attempt_term(struct helper_attempt *attempt, int64_t grace_ms);
void helper_attempt_kill(struct helper_attempt *attempt);
/* Lets go: what still runs gets TERM, grace, KILL by itself. No news any more. */
void helper_attempt_close(struct helper_attempt *attempt);

#endif
