/* SPDX-License-Identifier: Apache-2.0 */
/* pruner.h – the contract between the engine and a rule of early stopping.
 *
 * A rule is a pure function of its view, called after each report of a running trial
 * that brought a new step. What it may look at is what a restart and a replay can bring
 * back: the trial's own curve, the rung entries of all trials in their order of
 * arrival, and the curves of finished trials. The caller records the entries a verdict
 * names and adds them to the table.
 */
#ifndef CORE_PRUNER_H
#define CORE_PRUNER_H

#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/strbuf.h"
#include "core/curves.h"
#include "core/limit.h"
#include "core/option.h"

/* Rungs that one report can pass. */
#define PRUNE_RUNGS_MAX 64

struct pruner_ops;
struct space;

/* A rule with its options. Rules that hold others stand before them in one array, the
 * held ones side by side. */
struct stop_rule {
    const struct pruner_ops *ops;
    double *options;    /* one for each of ops->options, owned */
    const char *length; /* see `has_length`; borrowed from the space, or NULL */
    uint16_t leaf;      /* its index in the array */
    uint16_t first_child, children_len;
};

/* The rules of a sweep; rules[0] decides. Zeroed: none. */
struct stop_rules {
    struct stop_rule *rules; /* owned */
    size_t len;
};

/* The trials at a rung, as a rule compares others with them. */
struct prune_field {
    struct rung_key key;
    double *losses; /* ascending once it is in a memo; owned, room for one more */
    size_t len;
    uint32_t newest; /* greatest number among them + 1 */
    double length;   /* the rule's own figures … */
    double share;
};

/* What limits of many trials have in common, while nothing is recorded between them. */
struct prune_memo {
    VEC(struct prune_field) fields;
};

void prune_memo_fini(struct prune_memo *memo);

struct prune_view {
    const struct stop_rule *rules;       /* the whole array */
    const struct stop_rule *rule;        /* the one that is asked */
    const char *sweep;                   /* its name, for brackets */
    bool maximize;                       /* losses are the negated metric */
    uint32_t trial;                      /* number */
    const struct curve *own;             /* the trial's, not empty */
    int64_t newest;                      /* the step that came with the report */
    const struct curve *const *finished; /* of trials that finished, in order of ends */
    const uint32_t *finished_trials;     /* their numbers */
    const double *finished_losses;       /* their objective */
    size_t finished_len;
    const struct rung_table *rungs;
    struct prune_memo *memo; /* for limits; NULL: of this trial only */
    bool judged; /* the agent held the report against its limits: rules that have any
                    record their rungs, but stop nothing */
    bool like_optuna;   /* decide as Optuna's pruners do, for `winnow optuna` */
    int64_t pause_step; /* where a member of a population waits next; 0: nowhere */
    int64_t length; /* of a recorded curve, in place of the rule's parameter; 0: none */
    /* For forecasts: */
    const struct space *space;
    bool sampler_learns;
    /* Writes a trial's point. False: it cannot be compared with others, as when it ran
     * another command. `points` is the ctx. */
    bool (*point_of)(const void *ctx, uint32_t trial, double *x_out);
    const void *points;
};

struct prune_rung {
    struct rung_key key;
    double loss;
};

struct prune_verdict {
    bool stop;
    const char *rule;  /* name of the rule that decided; static */
    int32_t rung;      /* -1: it has none */
    int64_t step;      /* the step it was decided at */
    double value;      /* loss that was compared … */
    double threshold;  /* … with this; NaN: there is none (divergence) */
    uint32_t compared; /* trials it was compared with */
    bool at_last_step; /* so the trial is not stopped, see pruner_judge */
    bool has_forecast;
    double forecast; /* of the objective's loss at the trial's end */
    struct prune_rung reached[PRUNE_RUNGS_MAX]; /* to record, also when it stops */
    size_t reached_len;
};

/* Where trials that were stopped at a rung may go on from it. */
struct prune_pass {
    struct rung_key key;
    int64_t step;     /* of the rung */
    uint32_t reached; /* trials with a value there */
    uint32_t places;  /* … of which so many may go on … */
    double now;       /* … those whose loss is as good as this; -HUGE_VAL: none yet */
    double ever;      /* worse ones never will; HUGE_VAL: that cannot be said */
};

struct pruner_ops {
    const char *name;
    const char *summary; /* one line for `plan` and the docs */
    const struct option_def *options;
    size_t options_len;
    size_t children_min, children_max; /* rules it holds */

    /* A value that is not a number is for the rule to judge; otherwise it ends the
     * trial at once, whatever the rule says. */
    bool judges_nan;

    /* Steps may come in any order, so only their number shows that a trial is done. */
    bool unordered_steps;

    /* It may stop a trial at its first report even if that is a last step. A fixed
     * limit would otherwise never apply to programs that report once. */
    bool judges_single_report;

    /* Its first option, `max`, is required, and may name the parameter that gives each
     * trial's number of steps. */
    bool has_length;

    /* See core/spec/population.h. It promotes, but has no `passes`. */
    bool trains_population;

    /* Options that do not fit together; the message names them. May be NULL. */
    enum err_code (*check)(const double *options, struct err *err);

    /* *verdict_out is zeroed but for rung = -1 and rule = the name. */
    void (*decide)(const struct prune_view *view, struct prune_verdict *verdict_out);

    /* Steps at which the rule looks, ascending, at most `max` of them, for trials of
     * `longest` steps; gives their number. NULL: at each report. */
    size_t (*rungs)(const struct stop_rule *rule,
                    uint16_t bracket,
                    int64_t longest,
                    int64_t *steps_out,
                    size_t max);

    /* What an agent can decide while it is cut off: at most `max` limits; gives their
     * number. NULL: nothing. */
    size_t (*limits)(const struct prune_view *view,
                     struct limit *limits_out,
                     size_t max);

    /* It stops when any of the rules that it holds does, so agents are told of all. */
    bool tells_all;

    /* With these options trials that it stopped may go on from their checkpoints when
     * they rank high enough later. NULL: never. */
    bool (*promotes)(const double *options);

    /* … at which rungs and from which value on, the highest rung first; gives their
     * number. most: trials that can reach a rung in the end; 0: no bound. Of the view
     * only rules and rungs are read. */
    size_t (*passes)(const struct prune_view *view,
                     uint64_t most,
                     struct prune_pass *out,
                     size_t max);
};

struct pruner_registry {
    const struct pruner_ops *const *ops;
    size_t len;
};

/* The rule for which a stopped trial's last value is its forecast. */
#define PRUNER_HALVING "halving"

/* Stops nothing; always known. */
extern const struct pruner_ops pruner_none;

/* NULL when there is none of that name; registry NULL: only `none`. */
const struct pruner_ops *pruner_find(const struct pruner_registry *registry,
                                     const char *name);

/* Asks the rule of the view (zeroing the verdict first). */
void pruner_decide(const struct prune_view *view, struct prune_verdict *verdict_out);

/* As pruner_decide; but a newest value that is not a number ends the trial, by a rule
 * `diverged`, unless the rule judges such values itself. Except with `like_optuna`, a
 * number at the step where finished trials ended stops nothing. */
void pruner_judge(const struct prune_view *view, struct prune_verdict *verdict_out);

/* What the view's rule and pruner_judge demand of the trial from now on, as far as an
 * agent can tell; gives their number, at most `max`. */
size_t pruner_limits(const struct prune_view *view, struct limit *out, size_t max);

/* For `limits`: that of the rule's n-th child … */
size_t pruner_limits_child(const struct prune_view *view,
                           uint16_t n,
                           struct limit *out,
                           size_t max);
/* … and a trial's first report from `step` on must be as good as `loss`. */
struct limit pruner_rung_limit(const struct prune_view *view,
                               uint16_t rung,
                               int64_t step,
                               double loss);

/* As pruner_decide, of the rule's n-th child; entries to record are added to the
 * verdict's. */
void pruner_decide_child(const struct prune_view *view,
                         uint16_t n,
                         struct prune_verdict *verdict);

void stop_rules_fini(struct stop_rules *rules);

#endif
