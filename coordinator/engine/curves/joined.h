/* SPDX-License-Identifier: Apache-2.0 */
/* joined.h – the objective's history across the attempts of one trial.
 *
 * An attempt that resumes from a checkpoint continues an earlier one. The trial's
 * history is then the newest attempt's points plus, from each earlier attempt, the
 * points below the first step of every later one. It reaches back to the newest attempt
 * that is known to have started over (continuation.c).
 *
 * With `run.checkpoint` it is kept until a trial finishes or is pruned, and otherwise
 * only while the trial runs or is interrupted. The first attempt costs about 100 bytes,
 * and later ones keep their points. If the objective is the minimum or maximum over all
 * steps, it also stores up to JOINED_BEST_MAX points that improved on all lower steps.
 * Beyond that, older points are downsampled: a resume from far back may then find a
 * value slightly worse than the best one below its first step, but never one that was
 * not reported.
 *
 * A lost attempt may have saved checkpoints beyond the points that arrived, even while
 * later attempts ran. joined_gap finds the missing steps that the value depends on.
 *
 * Points may arrive in any order, and more than once. */
#ifndef COORDINATOR_ENGINE_CURVES_JOINED_H
#define COORDINATOR_ENGINE_CURVES_JOINED_H

#include "base/base.h"
#include "base/times.h"
#include "core/record.h"
#include "core/spec/sweep_spec.h"

struct joined_point {
    uint32_t attempt;
    uint64_t seq; /* number among the attempt's entries */
    int64_t step;
    double value; /* may be NaN, which is never best */
    int64_t time_ms;
};

static inline struct report_point joined_report(struct joined_point point)
{
    return (struct report_point){ point.step, point.time_ms, point.value };
}

struct agent;

#define JOINED_BEST_MAX 512u

struct joined_best {
    int64_t step;
    double value;
};

/* Which of an attempt's reports arrived. */
enum joined_delivery {
    DELIVERY_COMPLETE, /* all, before the next attempt was assigned */
    DELIVERY_LATE,     /* all, but it may have run alongside later attempts */
    DELIVERY_PARTIAL,  /* it was given up, and its last report is missing */
    DELIVERY_RESTORED, /* all, but the home is a backup from before the next attempt:
                          the original may have run attempts that it does not know */
};

/* One attempt's points of the objective. */
struct joined_part {
    uint32_t attempt;
    bool resumed;  /* it is known to have gone on from a checkpoint */
    uint64_t upto; /* entries that came before it was given up; all: INT64_MAX */
    enum joined_delivery delivery;
    const struct agent *lost_at; /* its loss there used a retry; NULL: it did not */
    bool files_arrived;          /* although it is DELIVERY_PARTIAL */
    bool any;                    /* a point came; first … last mean something */
    int64_t first_step;          /* least */
    int64_t second_step;         /* the least above it; first_step: there is none */
    int64_t top_step;            /* greatest */
    int64_t below_top;           /* the greatest below it; top_step: there is none */
    uint64_t first_seq;          /* of one point at first_step */
    bool repeats;                /* first_step has several points */
    bool shares_steps;           /* so has any step */
    int64_t last_step, last_ms;  /* of the point numbered last, unless it was late */
    uint64_t last_seq;
    double last;
    struct joined_best peak;      /* its best point, whatever the objective reads */
    VEC(struct joined_best) best; /* by step, each better than all before */
    /* By seq: all of a later attempt, and the first one's last for a trailing mean. */
    VEC(struct joined_point) recent;
};

struct joined {
    VEC(struct joined_part) parts; /* by attempt */
    struct joined *more; /* the same of what else the sweep gathers: only their parts */
    size_t more_len;
    struct agent *holder; /* where an attempt started last; NULL: nowhere */
    bool steps_counted;   /* as in rec_ended, of any attempt */
    bool strays;          /* an attempt before the first part may still have saved */
    bool from_scratch; /* the checkpoint is unusable until an attempt starts without */
    bool is_clean_retry; /* … because the user requested it */
    bool has_directory;  /* of `run.checkpoint` */
    bool has_saved;      /* an attempt advanced or resumed since that was emptied */
    bool is_in_home;     /* as in the holder's rec_started */
                         /* not recorded: */
    bool has_files;      /* an attempt left some */
    bool let_go; /* engine_promote.c: its agent was notified that its files are not
                    needed */
    bool waits;  /* sched.c: queued, waits for the holder … */
    struct mono waits_until; /* … so long, then begins elsewhere */
};

/* more: results that are gathered besides the objective. */
struct joined *joined_create(size_t more);
/* NULL allowed, here and below. */
struct joined *joined_clone(const struct joined *joined);
void joined_destroy(struct joined *joined);

/* A newer attempt than all before. */
void joined_assigned(struct joined *joined, uint32_t attempt);
/* The attempt started; a start from scratch discards the earlier history. */
void joined_started(struct joined *joined, uint32_t attempt, bool resumed);
/* It ended; entries numbered above `upto` come late. */
void joined_ended(struct joined *joined, uint32_t attempt, uint64_t upto);
/* It ended without its last report; lost_at: see joined_part. */
void joined_given_up(struct joined *joined,
                     uint32_t attempt,
                     const struct agent *lost_at);
/* True for a part that was given up and whose last report has not arrived. */
bool joined_awaits(const struct joined *joined, uint32_t attempt);
/* That report arrived. Returns its lost_at. */
const struct agent *joined_delivered(struct joined *joined, uint32_t attempt);
/* The home was restored from a backup that ends with the newest attempt. */
void joined_restored(struct joined *joined);
/* True when some attempt has reported the objective. */
bool joined_has_points(const struct joined *joined);

/* The files of a part that was given up arrived without that report. */
void joined_files_arrived(struct joined *joined, uint32_t attempt);
/* Appends "files of attempt 2 were lost …" if the history rests on such attempts. */
void joined_print_lost_files(const struct joined *joined, struct strbuf *out);

/* Points of attempts that are not, or no longer, part of it are left out. Of other
 * results `joined` is one of its `more`, here and below. */
void joined_add(struct joined *joined,
                const struct objective *objective,
                struct joined_point point);

/* The objective, read as the sweep file specifies, over the history that ends with the
 * newest attempt. False if there is no point. *value_out may be NaN. With steps_counted
 * (see rec_ended), an attempt whose steps restart replaces no points. */
bool joined_value(const struct joined *joined,
                  const struct objective *objective,
                  bool steps_counted,
                  double *value_out,
                  int64_t *step_out);

/* The same without the points after a step that the first attempt did not pass. */
bool joined_value_at(const struct joined *joined,
                     const struct objective *objective,
                     int64_t last_step,
                     double *value_out,
                     int64_t *step_out);

/* Points that a result depends on and that may have been lost. */
struct joined_gap {
    const char *metric;
    uint32_t attempt;  /* that was given up; 0: one before the last fresh start */
    bool restored;     /* the points are missing from a backup instead */
    bool is_suspected; /* the steps do not show whether any point is missing */
    bool has_from, has_to;
    int64_t from, to; /* the steps around the gap */
};

/* The first gap in any of the spec's results, once the newest attempt has ended. One
 * that is only suspected comes last. */
bool joined_gap(const struct joined *joined,
                const struct sweep_spec *gathers,
                bool steps_counted,
                struct joined_gap *gap_out);

/* Appends "reports of 'loss' after step 2 were lost with attempt 1". */
void joined_gap_print(const struct joined_gap *gap, struct strbuf *out);

/* Whether the attempt left the checkpoint further than it found it, by its steps of the
 * objective and by what its agent saw. */
bool joined_advanced(const struct joined *joined,
                     uint32_t attempt,
                     const struct rec_ended *ended);

#endif
