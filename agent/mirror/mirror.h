/* SPDX-License-Identifier: Apache-2.0 */
/* mirror.h – a trial's own runs as its MLflow client sees them; pure.
 *
 * Inside a trial the agent is the tracking server. For the trial's run, and for runs
 * that its program makes below it, it answers by itself, whether or not a coordinator
 * is there, and says what has to be recorded. Everything else is for the coordinator.
 *
 * Requests have passed endpoint_check. One mirror an attempt. */
#ifndef AGENT_MIRROR_MIRROR_H
#define AGENT_MIRROR_MIRROR_H

#include <stddef.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/json.h"
#include "base/vec.h"
#include "core/ids.h"
#include "core/tracking/endpoint.h"

struct mirror;

/* Runs kept for reading; beyond it those that ended first are the coordinator's to
 * show. */
#define MIRROR_RUNS_MAX 1000u
/* One recorded request; a report must hold it. Larger ones are forwarded. */
#define MIRROR_REQUEST_BYTES_MAX ((size_t)512 * 1024)

struct mirror_text {
    const char *name;
    const char *value;
};

/* Copied. */
struct mirror_config {
    struct run_id run_id; /* of the trial */
    struct run_id sweep_id;
    const char *name;                /* "svm/17" */
    const char *experiment_id;       /* of the sweep; NULL: Default */
    const char *experiment_location; /* of its runs' artifacts; NULL: the home */
    int64_t start_ms;
    const struct mirror_text *params;
    size_t params_len;
};

/* A metric logged to the trial's own run; key is borrowed from the request. */
struct mirror_point {
    const char *key;
    int64_t step, time_ms;
    double value;
};

/* A parameter or tag of the trial's own run; borrowed likewise. */
struct mirror_note {
    bool is_tag;
    const char *key;
    const char *value;
};

/* Zeroed is empty. */
struct mirror_answer {
    bool forward; /* not ours: nothing below is set */
    enum err_code code;
    char *text; /* owned: JSON, or the error's words */
    VEC(struct mirror_point) points;
    VEC(struct mirror_note) notes;
    VEC(struct mirror_note) relogged; /* parameters that the run had; also if refused */
    char *request; /* owned: to be recorded as it is, for the store; NULL: nothing */
    enum endpoint_id recorded; /* … and what it is a request of */
};
void mirror_answer_fini(struct mirror_answer *answer);

struct mirror *mirror_create(const struct mirror_config *config) MUST_USE;
/* NULL allowed. */
void mirror_destroy(struct mirror *mirror);

struct mirror_request {
    enum endpoint_id endpoint;
    json_t *args; /* a run that is forwarded may get a parent */
    int64_t time_ms;
    struct run_id new_id; /* for a run or model that is made */
};
void mirror_ask(struct mirror *mirror,
                const struct mirror_request *request,
                struct mirror_answer *out);
/* The program's last word is that its run has FAILED, and its exit status cannot be
 * relied on to say so. NULL allowed. */
bool mirror_has_failed(const struct mirror *mirror);
/* The value of an NOTE_REQUEST (mem_free): the request, when it was made, and the
 * id of what it makes, or NULL. */
char *
mirror_note(json_t *request, int64_t time_ms, const struct run_id *new_id) MUST_USE;
/* The coordinator's answer to what was forwarded. The program now knows an experiment:
 * runs can be made in it, and the trial's is shown there, because clients start no run
 * beside the experiment that they have set. Returns the name of the experiment
 * (mem_free) if the program chose another than the sweep's before it started its run;
 * else NULL. */
char *mirror_learn(struct mirror *mirror,
                   enum endpoint_id endpoint,
                   const char *answer) MUST_USE;

/* Whether it is a run or logged model that is there and can be given files. */
bool mirror_takes_files(const struct mirror *mirror, struct str id);
/* Whether a deletion of its files can be recorded without asking the coordinator, which
 * may refuse it outside the trial's own run. */
bool mirror_drops_files(const struct mirror *mirror, struct str id, bool is_offline);
/* The coordinator has such a run or model. */
void mirror_confirm(struct mirror *mirror, struct str id);

#endif
