/* SPDX-License-Identifier: Apache-2.0 */
/* internal.h – declarations that only the files of serving/worker/ use. */
#ifndef SERVING_WORKER_INTERNAL_H
#define SERVING_WORKER_INTERNAL_H

#include <uv.h>

#include "base/base.h"
#include "serving/model/model.h"
#include "serving/serving.h"
#include "serving/worker/worker.h"

struct join_token;

/* ---- child.c: a subprocess with line-based input and output, whose standard error
 * goes to ours. Starting one makes this process ignore SIGPIPE. */

struct child;
struct subprocess;
struct uv_loop_s;

struct child_config {
    struct uv_loop_s *loop;
    const char *folder; /* in which it starts */
    char **argv;        /* ends in NULL; argv[0] is looked for in PATH */
    /* Without its newline; borrowed. May call the functions below. */
    void (*line)(void *ctx, struct str line);
    /* The process and its group have exited. why: "exit status 3: " and its last error
     * line, or the reason given to child_end. Called once; the child is freed
     * afterwards. */
    void (*ended)(void *ctx, const char *why);
    void *ctx;
};

/* argv and directory are borrowed for the call. */
enum err_code
child_start(const struct child_config *config, struct child **out, struct err *err);
/* Sends the parts, one after the other. */
void child_write(struct child *child, const struct str *parts, size_t len);
/* Output that no newline has followed yet; borrowed. */
struct str child_partial_line(const struct child *child);
/* Valid until `ended` returns. */
struct subprocess *child_process(const struct child *child);
/* Kills it; no more lines are delivered. `why` is passed to `ended`. */
void child_end(struct child *child, const char *why);

/* ---- connection.c: a worker's connection to the dispatcher (serving/listener.h): over
 * the local Unix socket, or else over each address of the token in turn. */

struct connection;

struct connection_config {
    struct uv_loop_s *loop;
    const struct join_token *token; /* listener_token; borrowed for the call */
    /* Connected; again after each loss. */
    void (*up)(void *ctx);
    void (*down)(void *ctx);
    /* One frame, borrowed for the call. */
    void (*recv)(void *ctx, const uint8_t *data, size_t len);
    /* A message on why there is no connection. Attempts continue. */
    void (*error)(void *ctx, const struct err *err);
    void *ctx;
};

/* ERR_INVALID: the token names no address. */
enum err_code connection_open(const struct connection_config *config,
                              struct connection **out,
                              struct err *err);

/* Takes data. ERR_NOTFOUND: not connected; else as transport_send. */
enum err_code connection_send(struct connection *connection, uint8_t *data, size_t len);

/* Stops all callbacks. Pending frames are still sent while the loop runs. */
void connection_close(struct connection *connection);

/* ---- idle_probe.c: finds out from /proc whether a program is waiting for input. If
 * so, it has printed everything that it will print for the input so far. */

/* Zeroed but for `pid`. */
struct idle_probe {
    int pid;
    /* It has been seen blocked on its input, so any other wait is part of its work. Not
     * so for an event loop, which is taken as idle unless it runs or sleeps. */
    bool reads_input;
    VEC(int) readers; /* open /proc/PID/syscall of the processes that read stdin */
};

/* Also true if /proc does not tell. */
bool idle_probe_is_idle(struct idle_probe *probe);
enum effort {
    EFFORT_WAITS,
    EFFORT_SLEEPS, /* a process that has input, and no thread that waits for it */
    EFFORT_WORKS   /* any thread runs or waits for a disk */
};

/* Of the program and its descendants. */
enum effort idle_probe_effort(const struct idle_probe *probe);
/* Forgets what it has seen, and frees its resources. */
void idle_probe_reset(struct idle_probe *probe);

/* ---- output_check.c: tells a command's predictions from its stray lines by their
 * content. Pure. */

/* Whether the line can be one row of these outputs. Programs spell missing values and
 * booleans in many ways, and all of those fit. */
bool output_fits(const struct signature *outputs, struct str line);

/* Most suspicious first. */
enum line_shape {
    LINE_SENTENCE,
    LINE_WORD,
    LINE_EMPTY,
    LINE_OBJECT,
    LINE_STRING,
    LINE_ARRAY,
    LINE_SCALAR,
    LINE_SHAPE_NR
};

#define LINE_QUOTE_BYTES 80

/* A surplus line is usually a real prediction that an earlier line has displaced. These
 * statistics find that earlier line. Zeroed: no lines yet. */
struct line_shapes {
    struct {
        uint64_t count;
        size_t len;
        char latest[LINE_QUOTE_BYTES];
    } of[LINE_SHAPE_NR];
};

void line_shapes_add(struct line_shapes *shapes, struct str line, bool is_json);
/* Whether the line is plain text that is more suspicious than every line so far, and so
 * is no prediction that one of them has displaced. */
bool line_shapes_is_message(const struct line_shapes *shapes,
                            struct str line,
                            bool is_json);
/* The start of the latest line of the rarest shape; borrowed. */
struct str line_shapes_oddest(const struct line_shapes *shapes);

/* ---- program ops: the operations of each kind of program.c. Only for their
 * implementations. */

/* All borrowed for the call. */
struct batch {
    const char *head;
    struct str rows;
    const uint32_t *counts;
    size_t counts_len;
};

struct program_ops {
    void (*submit)(struct program *program, const struct batch *batch);
    void (*end)(struct program *program);
    void (*finish)(struct program *program); /* NULL: the same as `end` */
    void (*describe_inputs)(struct program *program, json_t *layout); /* may be NULL */
    void (*free)(struct program *program);
};

/* First member of every implementation. */
struct program {
    const struct program_ops *ops;
    struct program_config config;
    uv_timer_t soon; /* defers callbacks to the loop */
    char *runtime;   /* program_runtime() */
    char *fallback;  /* why Python runs a model of a C library; NULL: it does not */
    char *why;       /* it ended */
};

void program_init(struct program *program,
                  const struct program_config *config,
                  const struct program_ops *ops);
/* Schedules `ready` on the loop. */
void program_is_ready(struct program *program);
/* Schedules `ended` and frees the program. No other work may be pending. */
void program_is_over(struct program *program, const char *why);
/* Frees a program that failed to start, without callbacks. */
void program_was_nothing(struct program *program);

/* Whether a C library is installed that supports the model, as far as MLmodel shows. */
bool library_is_here(const struct mlmodel *model);

enum err_code command_start(const struct program_config *config,
                            struct program **out,
                            struct err *err);
enum err_code python_start(const struct program_config *config,
                           struct program **out,
                           struct err *err);
/* ERR_UNSUPPORTED: Python must run the model. err must not be NULL. */
enum err_code library_start(const struct program_config *config,
                            struct program **out,
                            struct err *err);

/* ---- responses.c: collects the responses to a batch, in order. */

struct responses {
    struct strbuf text; /* append the next response here, then call responses_next */
    size_t from;        /* where that one begins */
    VEC(struct link_response) list;
};

void responses_init(struct responses *responses);
void responses_fini(struct responses *responses);
/* None yet; memory is kept. */
void responses_reset(struct responses *responses);
/* Completes the next response. If it exceeds a frame, it becomes ERR_TOOBIG. */
void responses_next(struct responses *responses, enum err_code code);
/* Completes the next response as this error, discarding what was appended. */
void responses_reject(struct responses *responses, enum err_code code, const char *why);
/* All of them; valid until the next change. */
const struct link_response *responses_list(struct responses *responses);

#endif
