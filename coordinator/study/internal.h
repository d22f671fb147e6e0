/* SPDX-License-Identifier: Apache-2.0 */
/* internal.h – declarations that only the files of coordinator/study/ use. */
#ifndef COORDINATOR_STUDY_INTERNAL_H
#define COORDINATOR_STUDY_INTERNAL_H

#include "base/base.h"
#include "base/json.h"
#include "base/map.h"
#include "coordinator/engine/engine.h"
#include "coordinator/study/study.h"
#include "core/report.h"
#include "core/spec/results.h"
#include "core/suggest/suggest.h"

/* ---- shared: declarations for all files of `winnow ask-tell`. */

/* A trial that was handed out and not told. */
struct open_trial {
    struct attempt_key key;
    const struct sweep_spec *spec; /* the revision that `x` belongs to; borrowed */
    double *x;                     /* its assigned point; owned */
    struct taken_params taken;
    int64_t start_ms;
    int64_t told_ms;            /* that it ran, by its client; 0: as measured */
    uint64_t seq;               /* last entry reported */
    struct metric_names *names; /* of its metrics, with their numbers of points */
    bool reported;              /* the objective, at least once */
    uint64_t told; /* bits of the results that were, see reported_values.c */
    int64_t step;  /* of the latest of these */
    double value;
    bool stop;   /* the engine wants it to end … */
    char *cause; /* … for this reason; owned */
};

struct study_session {
    struct study_host host;
    struct effects effects; /* of the current request */
    uint32_t sweep;
    const struct sweep_spec
        *spec;           /* when it was opened; an open space may have grown */
    struct map_u64 open; /* trial → struct open_trial */
    int64_t ended;       /* trial whose end the client has not heard of; -1: none */
    char *warning;
    char *sweep_id;
    bool suggest_warned;
    /* what the last steps led to: */
    struct open_trial *assigned;
    enum err_code reply_code;
    char *reply;
};

/* ---- study.c ---- */

/* Gives the engine one event and carries out all that follows from it. */
void study_drive(struct study_session *study, struct event event);
struct open_trial *open_trial_add(struct study_session *study,
                                  const struct msg_assign *assign);
void open_trial_destroy(struct open_trial *trial);

/* ---- request_parse.c ---- */

/* A number of seconds; *ms_out is -1 if the request lacks the key. */
enum err_code study_read_seconds(const json_t *request,
                                 const char *key,
                                 int64_t *ms_out,
                                 struct err *err);

/* Parses JSON, and also accepts bare NaN and Infinity. */
enum err_code study_parse(const char *line, size_t len, json_t **out, struct err *err);

/* ---- trial_requests.c ---- */

/* Takes the parameters of earlier attempts again, which the engine would otherwise
 * drop. */
void open_trial_keep_params(struct study_session *study, struct open_trial *trial);

/* Handles a request about an open trial. Appends a response only on success. */
typedef enum err_code trial_request_fn(struct study_session *study,
                                       struct open_trial *trial,
                                       const json_t *request,
                                       struct strbuf *answers,
                                       struct err *err);
trial_request_fn study_on_report, study_on_tell, study_on_suggest, study_on_release;

/* ---- reported_values.c: the results that a client of `winnow ask-tell` sends:
 *
 *   {"tell": 3, "value": 0.1} or {"tell": 3, "values": {"error": 0.1, "latency": 12}}
 */

struct reported_values {
    bool has_first;
    double first;                           /* of the objective */
    struct agent_point points[RESULTS_MAX]; /* of the others; names are the spec's */
    size_t len;
    uint64_t told; /* bits of the results that these are */
};

/* The request's `value` as clients write it. null is what some make of a loss that is
 * not a number, and others of one that they do not have: NaN either way, never 0. */
enum err_code reported_value(const json_t *request, double *value_out, struct err *err);
/* The request's `values`, if it has any: each of a result that the sweep file names. */
enum err_code reported_values_read(const struct sweep_spec *spec,
                                   const json_t *request,
                                   struct reported_values *out,
                                   struct err *err);

/* What a `report` request brings: `value` of `metric`, or `values`, or both. */
struct reported_metrics {
    /* The pruner's metric is last, so that its verdict knows the others. */
    struct agent_point points[RESULTS_MAX + 2];
    size_t len;
    bool has_step;
    int64_t step;
};

enum err_code reported_metrics_read(const struct sweep_spec *spec,
                                    const json_t *request,
                                    struct reported_metrics *out,
                                    struct err *err);

/* Bits of the results, but the first, that a metric of that name is. */
uint64_t reported_bits(const struct sweep_spec *spec, const char *metric);
/* A finished trial needs all of them. */
enum err_code
reported_check_complete(const struct sweep_spec *spec, uint64_t told, struct err *err);

/* Appends `,"front":[3,1]` when the sweep has several objectives. */
void reported_print_pareto(const struct engine *engine,
                           uint32_t sweep,
                           struct strbuf *out);

#endif
