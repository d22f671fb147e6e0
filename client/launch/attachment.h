/* SPDX-License-Identifier: Apache-2.0 */
/* attachment.h – the one way in which a command that runs something reaches the
 * coordinator of a home. All calls block, and one thread at a time makes them. */
#ifndef CLIENT_LAUNCH_ATTACHMENT_H
#define CLIENT_LAUNCH_ATTACHMENT_H

#include <sys/types.h>

#include "base/base.h"
#include "base/json.h"
#include "base/warn.h"

struct client;
struct control_address;

/* Options of a coordinator that the command starts. One that is running keeps its
 * own, but applies the quota to this command's sweeps. */
struct coordinator_options {
    uint64_t artifact_quota_bytes; /* 0: as the disk allows */
    const char *artifacts;         /* bucket for them, s3://…; NULL: as before */
    int64_t log_age_ms;            /* 0: no log is cleaned */
    uint64_t log_limit_bytes;      /* 0: the usual one */
};

/* What it points to outlives the attachment. */
struct attachment_config {
    const char *home; /* absolute */
    struct coordinator_options options;
    char *const *secrets; /* variables that the coordinator does not inherit … */
    size_t secrets_len;
    const char *http; /* address of the web page, or "none"; NULL: the default port, or
                         a free one if that is taken */
    bool is_detached; /* the coordinator serves the page even from another machine */
    bool has_pool;    /* its jobs share the working directory, and … */
    const char *listen;    /* … connect to this address; NULL: any port */
    const char *job_lines; /* … start with these shell lines; may be NULL */
    warn_fn *warn;
};

/* ---- attachment.c ---- */

struct attachment;

/* Does not connect yet. */
struct attachment *attachment_create(const struct attachment_config *config) MUST_USE;

/* Connects to the home's coordinator, and starts one if there is none. Does nothing
 * while it is connected. The first call gives up on a home that stays locked, and later
 * ones keep trying until attachment_cancel. */
enum err_code attachment_connect(struct attachment *self, struct err *err);

/* Connects if necessary, and sends one request with `data`. ERR_CLOSED: the coordinator
 * has disappeared or does not respond, and may have carried it out. ERR_AGAIN: after
 * attachment_interrupt. */
enum err_code attachment_send(struct attachment *self,
                              const char *verb,
                              const json_t *args,
                              struct str data,
                              json_t **out,
                              struct err *err);
/* The same, until it has a response. For requests that can be repeated. */
enum err_code attachment_request(struct attachment *self,
                                 const char *verb,
                                 const json_t *args,
                                 json_t **out,
                                 struct err *err);

/* A `hold` request of a command that is ending: it does not connect, and waits for a
 * limited time. */
enum err_code
attachment_send_last(struct attachment *self, const json_t *args, json_t **out);

/* Prints a line when the home's disk has become full, or has free space again. */
void attachment_report_disk(struct attachment *self, bool is_full);

/* The next two are for any thread. Ends the wait for the current or next response. */
void attachment_interrupt(struct attachment *self);
/* No further coordinator is started or waited for. */
void attachment_cancel(struct attachment *self);

/* Of the last connection; what it points to is borrowed until the next. */
struct attachment_state {
    uint64_t command;     /* see struct ev_hold */
    uint32_t connections; /* made so far */
    bool is_disk_full;    /* as last reported */
    bool has_started;     /* this command started the coordinator */
    bool is_on_demand;
    bool has_shared_pools;     /* the home has pools of `winnow coordinator` */
    bool is_remote;            /* the coordinator runs on another machine */
    const char *http;          /* "HOST:PORT" of the web page; NULL: there is none */
    const json_t *interrupted; /* sweeps that it could adopt, as {"id", "name"} */
    const struct control_address *address; /* NULL: it is not connected now */
};
struct attachment_state attachment_state(const struct attachment *self);

/* Prints those of a response; see hold_put_warnings. */
void attachment_print_warnings(const json_t *response, warn_fn *warn);

/* Ends the hold. If that ends the coordinator, waits until it has released the home,
 * and returns true. NULL allowed. */
bool attachment_close(struct attachment *self);

/* ---- coordinator_process.c: a coordinator on demand, as a child of this process. */

/* In the home: what such a coordinator prints when no command is connected to it. */
#define COORDINATOR_ERRORS_FILE "coordinator.err"

/* Returns once it listens, with its error, or when `is_cancelled` becomes true. */
enum err_code coordinator_process_start(const struct attachment_config *config,
                                        const _Atomic bool *is_cancelled,
                                        pid_t *pid_out,
                                        struct err *err);
/* In that process: lets coordinator_process_start return `result`. */
void coordinator_process_report(const char *home, const struct err *result);
/* Copies COORDINATOR_ERRORS_FILE to stderr. */
void coordinator_process_print_errors(const char *home);

#endif
