/* SPDX-License-Identifier: Apache-2.0 */
/* joined.c – determines which points of earlier attempts belong to a trial's history
 * (joined.h), and which are missing. */
#include "coordinator/engine/curves/joined.h"

#include <math.h>

#include "base/minmax.h"
#include "core/cause.h"
#include "core/spec/results.h"

struct joined *joined_create(size_t more)
{
    struct joined *joined = mem_alloc(sizeof *joined);
    joined->more = mem_alloc_array(more, sizeof *joined->more);
    joined->more_len = more;
    return joined;
}

/* The objective's, then those of the others. */
static struct joined *result_at(struct joined *joined, size_t i)
{
    return i == 0 ? joined : &joined->more[i - 1];
}

/* Replaces what a shallow copy shares with its original. */
static void clone_parts(struct joined *joined)
{
    vec_unshare(&joined->parts);
    for (size_t i = 0; i < joined->parts.len; i++) {
        vec_unshare(&joined->parts.ptr[i].best);
        vec_unshare(&joined->parts.ptr[i].recent);
    }
}

struct joined *joined_clone(const struct joined *joined)
{
    if (joined == NULL) {
        return NULL;
    }
    struct joined *clone = mem_dup(joined, sizeof *joined);
    clone->more = mem_dup(joined->more, joined->more_len * sizeof *joined->more);
    clone->waits = false;
    for (size_t i = 0; i <= clone->more_len; i++) {
        clone_parts(result_at(clone, i));
    }
    return clone;
}

static void free_parts(struct joined *joined)
{
    for (size_t i = 0; i < joined->parts.len; i++) {
        vec_fini(&joined->parts.ptr[i].best);
        vec_fini(&joined->parts.ptr[i].recent);
    }
    vec_fini(&joined->parts);
}

void joined_destroy(struct joined *joined)
{
    for (size_t i = 0; joined != NULL && i <= joined->more_len; i++) {
        free_parts(result_at(joined, i));
    }
    if (joined != NULL) {
        mem_free(joined->more);
        mem_free(joined);
    }
}

static struct joined_part *part_of(const struct joined *joined, uint32_t attempt)
{
    for (size_t i = joined->parts.len; i-- > 0;) {
        if (joined->parts.ptr[i].attempt == attempt) {
            return &joined->parts.ptr[i];
        }
    }
    return NULL;
}

void joined_assigned(struct joined *joined, uint32_t attempt)
{
    ASSERT(joined->parts.len == 0
           || joined->parts.ptr[joined->parts.len - 1].attempt < attempt);
    struct joined_part part = { .attempt = attempt, .upto = INT64_MAX };
    for (size_t i = 0; i <= joined->more_len; i++) {
        vec_push(&result_at(joined, i)->parts, part);
    }
}

/* Forgets the parts before the one at `from`. */
static void forget_before(struct joined *joined, size_t from)
{
    for (size_t i = 0; i < from; i++) {
        joined->strays |= joined->parts.ptr[i].delivery != DELIVERY_COMPLETE;
        vec_fini(&joined->parts.ptr[i].best);
        vec_fini(&joined->parts.ptr[i].recent);
    }
    joined->parts.len -= from;
    memmove(joined->parts.ptr, joined->parts.ptr + from,
            joined->parts.len * sizeof *joined->parts.ptr);
}

static void part_started(struct joined *joined, uint32_t attempt, bool resumed)
{
    struct joined_part *part = part_of(joined, attempt);
    if (part == NULL) {
        return;
    }
    part->resumed = resumed;
    if (!resumed) {
        forget_before(joined, (size_t)(part - joined->parts.ptr));
    }
}

void joined_started(struct joined *joined, uint32_t attempt, bool resumed)
{
    joined->from_scratch = joined->from_scratch && resumed;
    joined->is_clean_retry &= joined->from_scratch;
    for (size_t i = 0; i <= joined->more_len; i++) {
        part_started(result_at(joined, i), attempt, resumed);
    }
}

void joined_ended(struct joined *joined, uint32_t attempt, uint64_t upto)
{
    for (size_t i = 0; i <= joined->more_len; i++) {
        struct joined_part *part = part_of(result_at(joined, i), attempt);
        if (part != NULL) {
            part->upto = upto;
        }
    }
}

/* All results have the same parts. */
static void set_delivery(struct joined *joined,
                         const struct joined_part *part,
                         enum joined_delivery delivery)
{
    for (size_t i = 0; i <= joined->more_len; i++) {
        result_at(joined, i)->parts.ptr[part - joined->parts.ptr].delivery = delivery;
    }
}

void joined_given_up(struct joined *joined,
                     uint32_t attempt,
                     const struct agent *lost_at)
{
    struct joined_part *part = part_of(joined, attempt);
    if (part != NULL) {
        part->lost_at = lost_at;
        set_delivery(joined, part, DELIVERY_PARTIAL);
    }
}

bool joined_awaits(const struct joined *joined, uint32_t attempt)
{
    const struct joined_part *part = part_of(joined, attempt);
    return part != NULL && part->delivery == DELIVERY_PARTIAL;
}

const struct agent *joined_delivered(struct joined *joined, uint32_t attempt)
{
    const struct joined_part *part = part_of(joined, attempt);
    ASSERT(part != NULL);
    bool newest = joined->parts.ptr[joined->parts.len - 1].attempt == attempt;
    set_delivery(joined, part, newest ? DELIVERY_COMPLETE : DELIVERY_LATE);
    return part->lost_at;
}

void joined_restored(struct joined *joined)
{
    const struct joined_part *newest = &joined->parts.ptr[joined->parts.len - 1];
    if (newest->delivery == DELIVERY_COMPLETE) {
        set_delivery(joined, newest, DELIVERY_RESTORED);
    }
}

/* ---- files ---- */

void joined_files_arrived(struct joined *joined, uint32_t attempt)
{
    struct joined_part *part = part_of(joined, attempt);
    ASSERT(part != NULL);
    part->files_arrived = true;
}

void joined_print_lost_files(const struct joined *joined, struct strbuf *out)
{
    AUTO_STRBUF struct strbuf list = STRBUF_INIT(CAUSE_BYTES_MAX / 4);
    size_t lost = 0;
    for (size_t i = 0; i < joined->parts.len; i++) {
        const struct joined_part *part = &joined->parts.ptr[i];
        if (part->delivery == DELIVERY_PARTIAL && !part->files_arrived && part->any) {
            strbuf_addf(&list, "%s%u", lost++ > 0 ? ", " : "", part->attempt);
        }
    }
    if (lost > 0) {
        strbuf_addf(out, "%sfiles of attempt%s %s were lost: %s",
                    out->len > 0 ? "; " : "", lost > 1 ? "s" : "", strbuf_cstr(&list),
                    cause_text(CAUSE_FILES_LOST));
    }
}

/* ---- points ---- */

bool joined_has_points(const struct joined *joined)
{
    bool any = false;
    for (size_t i = 0; i < joined->parts.len; i++) {
        any = any || joined->parts.ptr[i].any;
    }
    return any;
}

/* Keeps the two least and the two greatest steps: they show how far apart steps are. */
static void steps_add(struct joined_part *part, struct joined_point point)
{
    int64_t step = point.step;
    if (!part->any || step < part->first_step) {
        part->second_step = part->any ? part->first_step : step;
        part->first_step = step;
        part->first_seq = point.seq;
        part->repeats = false;
    } else if (step == part->first_step) {
        part->repeats = part->repeats || point.seq != part->first_seq;
    } else if (step < part->second_step || part->second_step == part->first_step) {
        part->second_step = step;
    }
    if (!part->any || step > part->top_step) {
        part->below_top = part->any ? part->top_step : step;
        part->top_step = step;
    } else if (step < part->top_step
               && (step > part->below_top || part->below_top == part->top_step)) {
        part->below_top = step;
    }
}

static bool is_better(enum objective_read read, double a, double b)
{
    return read == READ_MAX ? a > b : a < b;
}

/* Index of the first entry at this step or a later one. */
static size_t best_at(const struct joined_part *part, int64_t step)
{
    size_t low = 0;
    size_t high = part->best.len;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (part->best.ptr[middle].step < step) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

/* Drops every second entry of the older half, never the first or the last ones. */
static void best_thin(struct joined_part *part)
{
    size_t half = part->best.len / 2;
    size_t to = 0;
    for (size_t i = 0; i < part->best.len; i++) {
        if (i >= half || i % 2 == 0) {
            part->best.ptr[to++] = part->best.ptr[i];
        }
    }
    part->best.len = to;
}

static void
best_add(struct joined_part *part, enum objective_read read, int64_t step, double value)
{
    size_t at = best_at(part, step);
    struct joined_best *best = part->best.ptr;
    bool same_step = at < part->best.len && best[at].step == step;
    if ((at > 0 && !is_better(read, value, best[at - 1].value))
        || (same_step && !is_better(read, value, best[at].value))) {
        return;
    }
    size_t end = at; /* what it replaces: at this step or later, and no better */
    while (end < part->best.len && !is_better(read, best[end].value, value)) {
        end++;
    }
    if (end == at) {
        vec_push(&part->best, ((struct joined_best){}));
        best = part->best.ptr;
        memmove(best + at + 1, best + at, (part->best.len - 1 - at) * sizeof *best);
    } else {
        memmove(best + at + 1, best + end, (part->best.len - end) * sizeof *best);
        part->best.len -= end - at - 1;
    }
    best[at] = (struct joined_best){ .step = step, .value = value };
    if (part->best.len > JOINED_BEST_MAX) {
        best_thin(part);
    }
}

/* Points may arrive twice, or out of order. */
static void
recent_add(struct joined_part *part, struct joined_point point, bool keeps_all)
{
    size_t at = part->recent.len;
    while (at > 0 && part->recent.ptr[at - 1].seq > point.seq) {
        at--;
    }
    if (at > 0 && part->recent.ptr[at - 1].seq == point.seq) {
        return;
    }
    for (size_t moved = 0; at > 0 && moved < READ_WINDOW_MAX
                           && report_is_late(joined_report(point),
                                             joined_report(part->recent.ptr[at - 1]));
         moved++) {
        at--;
    }
    vec_push(&part->recent, point);
    struct joined_point *all = part->recent.ptr;
    memmove(all + at + 1, all + at, (part->recent.len - 1 - at) * sizeof *all);
    all[at] = point;
    if (part->recent.len > READ_WINDOW_MAX && !keeps_all) {
        part->recent.len--;
        memmove(all, all + 1, part->recent.len * sizeof *all);
    }
}

void joined_add(struct joined *joined,
                const struct objective *objective,
                struct joined_point point)
{
    struct joined_part *part = part_of(joined, point.attempt);
    enum objective_read read = objective_reads(objective);
    if (part == NULL) {
        return;
    }
    steps_add(part, point);
    part->shares_steps |=
        part->any && point.step == part->last_step && point.seq != part->last_seq;
    const struct report_point last = { part->last_step, part->last_ms, part->last };
    if (!part->any
        || (point.seq >= part->last_seq
            && !report_is_late(joined_report(point), last))) {
        part->last_ms = point.time_ms;
        part->last_step = point.step;
        part->last_seq = point.seq;
        part->last = point.value;
    }
    if (!part->any || objective_better(objective, point.value, part->peak.value)) {
        part->peak = (struct joined_best){ point.step, point.value };
    }
    part->any = true;
    bool is_later = part != joined->parts.ptr;
    if (read > READ_MEAN || (read == READ_LAST && is_later)) {
        recent_add(part, point, is_later);
    } else if (read != READ_LAST && !isnan(point.value)) {
        best_add(part, read, point.step, point.value);
    }
}

/* ---- reading ---- */

/* The part's steps are no positions in the trial's history: they restart in each
 * attempt, or are all 0, as MLflow's clients log them by default. */
static bool restarts_steps(const struct joined *joined,
                           const struct joined_part *part,
                           bool steps_counted)
{
    bool restarts = steps_counted;
    for (const struct joined_part *older = joined->parts.ptr; older < part; older++) {
        restarts = restarts && !(older->any && older->first_step < part->first_step);
    }
    return restarts || (part->first_step == 0 && part->top_step == 0);
}

/* What was found on the way from the newest attempt back. */
struct walk {
    enum objective_read read;
    bool any, any_best;
    struct joined_best last, best;
    bool limited; /* points at `limit` and above do not count any more */
    int64_t limit;
    bool keeps_limit; /* a step has several points, which a resume need not repeat */
    double recent[READ_WINDOW_MAX]; /* filled from the end */
    size_t recent_len;
};

/* Returns whether the point counts. The first one that does is the history's last. */
static bool walk_last(struct walk *walk, struct joined_best point)
{
    bool counts = !walk->limited || point.step < walk->limit;
    if (counts && !walk->any) {
        walk->any = true;
        walk->last = point;
    }
    return counts;
}

static void walk_part(struct walk *walk, const struct joined_part *part, bool replaces)
{
    size_t below = walk->limited ? best_at(part, walk->limit) : part->best.len;
    if (!part->any) {
        return;
    }
    if (walk->keeps_limit && below < part->best.len
        && part->best.ptr[below].step == walk->limit) {
        below++;
    }
    walk_last(walk, (struct joined_best){ part->last_step, part->last });
    for (size_t i = part->recent.len; i-- > 0 && walk->recent_len < READ_WINDOW_MAX;) {
        const struct joined_point *point = &part->recent.ptr[i];
        if (walk_last(walk, (struct joined_best){ point->step, point->value })) {
            walk->recent[READ_WINDOW_MAX - ++walk->recent_len] = point->value;
        }
    }
    if (below > 0) {
        struct joined_best best = part->best.ptr[below - 1];
        if (!walk->any_best || !is_better(walk->read, walk->best.value, best.value)) {
            walk->best = best;
        }
        walk->any_best = true;
    }
    if (replaces && (!walk->limited || part->first_step < walk->limit)) {
        walk->limit = part->first_step;
        walk->limited = true;
    }
}

static bool walk_value(const struct joined *joined,
                       struct walk walk,
                       bool steps_counted,
                       double *value_out,
                       int64_t *step_out)
{
    size_t at = joined->parts.len;
    bool resumed = at > 0 && joined->parts.ptr[at - 1].resumed;
    bool inexact = steps_counted; /* only exact steps replace an earlier best */
    for (size_t i = 0; i < at && !walk.limited; i++) {
        walk.keeps_limit |= joined->parts.ptr[i].shares_steps;
    }
    for (bool more = at > 0; more; more = resumed && at > 0) {
        const struct joined_part *part = &joined->parts.ptr[--at];
        walk_part(&walk, part,
                  !inexact && !restarts_steps(joined, part, steps_counted));
    }
    if (!walk.any && !walk.any_best) {
        return false;
    }
    struct joined_best found =
        walk.read == READ_LAST || !walk.any_best ? walk.last : walk.best;
    if (walk.read > READ_MEAN) {
        found.value = reduce_curve(walk.recent + READ_WINDOW_MAX - walk.recent_len,
                                   walk.recent_len, walk.read);
    }
    *value_out = found.value;
    *step_out = found.step;
    return true;
}

bool joined_value(const struct joined *joined,
                  const struct objective *objective,
                  bool steps_counted,
                  double *value_out,
                  int64_t *step_out)
{
    struct walk walk = { .read = objective_reads(objective) };
    return walk_value(joined, walk, steps_counted, value_out, step_out);
}

bool joined_value_at(const struct joined *joined,
                     const struct objective *objective,
                     int64_t last_step,
                     double *value_out,
                     int64_t *step_out)
{
    struct walk walk = { .read = objective_reads(objective),
                         .limited = true,
                         .limit = last_step + 1 };
    return walk_value(joined, walk, false, value_out, step_out);
}

/* ---- gaps ---- */

/* The place in a result's history where one attempt resumed. */
struct seam {
    const struct joined_part *before;  /* the last part with points; NULL: none */
    const struct joined_part *after;   /* the next one; NULL: the history ends */
    const struct joined_part *partial; /* `before` or one since, see may_miss_reports */
};

/* The checkpoint may have advanced beyond the part's last point. */
static bool may_miss_reports(const struct joined_part *part)
{
    return part->delivery == DELIVERY_PARTIAL || part->delivery == DELIVERY_RESTORED;
}

/* From a lower step to a higher one; 0 if it is not higher. */
static uint64_t distance(int64_t from, int64_t to)
{
    return to > from ? (uint64_t)to - (uint64_t)from : 0;
}

/* 0 means unknown. */
static uint64_t least_known(uint64_t a, uint64_t b)
{
    return a != 0 && (b == 0 || a < b) ? a : b;
}

/* The least distance of steps between which no report was lost; 0: unknown. */
static uint64_t least_stride(const struct joined *joined)
{
    const struct joined_part *before = NULL;
    uint64_t stride = 0;
    for (size_t i = 0; i < joined->parts.len; i++) {
        const struct joined_part *part = &joined->parts.ptr[i];
        if (part->any && before != NULL) {
            stride = least_known(stride, distance(before->top_step, part->first_step));
        }
        if (part->any) {
            stride = least_known(stride, distance(part->first_step, part->second_step));
            before = part;
        }
        before = may_miss_reports(part) ? NULL : before;
    }
    return stride;
}

/* Reports may be lost right at the seam, so the steps must show that none is missing.
 */
static bool
is_continuous(const struct joined *joined, struct seam seam, bool steps_counted)
{
    const struct joined_part *before = seam.before;
    const struct joined_part *after = seam.after;
    if (after == NULL || restarts_steps(joined, after, steps_counted)) {
        return false;
    }
    if (before == NULL) {
        return after->first_step <= 0;
    }
    uint64_t stride = least_known(distance(before->below_top, before->top_step),
                                  distance(after->first_step, after->second_step));
    stride = least_known(stride, stride == 0 ? least_stride(joined) : 0);
    if (before->delivery == DELIVERY_PARTIAL && (before->repeats || after->repeats)) {
        stride = 0; /* the rest of its last step may be missing */
    } else if (stride == 0) {
        stride = 1;
    }
    return distance(before->top_step, after->first_step) <= stride;
}

/* No report was lost at the seam, so only steps that clearly jump show that an older
 * attempt had saved the checkpoint. */
static bool jumps(const struct joined *joined, struct seam seam)
{
    const struct joined_part *after = seam.after;
    if (after == NULL || seam.before == NULL) {
        return after == NULL || (after->resumed && after->first_step > 0);
    }
    uint64_t stride = distance(seam.before->below_top, seam.before->top_step);
    uint64_t next = distance(after->first_step, after->second_step);
    stride = MAX_OF(next, stride);
    stride = stride != 0 ? stride : least_stride(joined);
    return stride != 0 && distance(seam.before->top_step, after->first_step) > stride;
}

/* An attempt older than the seam that may have got further than seam.before. */
static const struct joined_part *overtaker(const struct joined *joined,
                                           struct seam seam)
{
    for (size_t i = 0; seam.before != NULL && &joined->parts.ptr[i] < seam.before;
         i++) {
        const struct joined_part *part = &joined->parts.ptr[i];
        if (part->delivery == DELIVERY_PARTIAL
            || (part->delivery == DELIVERY_LATE && part->any
                && part->top_step > seam.before->top_step)) {
            return part;
        }
    }
    return NULL;
}

/* The history has one point only, as of a model's size. */
static bool is_reported_once(const struct joined *joined)
{
    size_t points = 0;
    for (size_t i = 0; i < joined->parts.len; i++) {
        const struct joined_part *part = &joined->parts.ptr[i];
        bool several = part->repeats || part->top_step != part->first_step;
        points += !part->any ? 0u : several ? 2u : 1u;
    }
    return points == 1;
}

static bool seam_has_gap(const struct joined *joined,
                         struct seam seam,
                         bool steps_counted,
                         struct joined_gap *gap_out)
{
    const struct joined_part *lost =
        seam.partial != NULL ? seam.partial : overtaker(joined, seam);
    bool gap = seam.partial != NULL
                   ? !is_continuous(joined, seam, steps_counted)
                   : (lost != NULL || joined->strays) && jumps(joined, seam);
    if (gap) {
        bool has_to =
            seam.after != NULL && !restarts_steps(joined, seam.after, steps_counted);
        *gap_out = (struct joined_gap){
            .attempt = lost != NULL ? lost->attempt : 0,
            .restored = lost != NULL && lost->delivery == DELIVERY_RESTORED,
            .is_suspected =
                seam.after != NULL
                && (steps_counted || !has_to || is_reported_once(joined)
                    || (seam.before != NULL
                        && distance(seam.before->top_step, seam.after->first_step)
                               <= 1)),
            .has_from = seam.before != NULL,
            .from = seam.before != NULL ? seam.before->top_step : 0,
            .has_to = has_to,
            .to = has_to ? seam.after->first_step : 0,
        };
    }
    return gap;
}

/* The first gap of one result; with only_end, one after its last point. */
static bool result_gap(const struct joined *joined,
                       bool only_end,
                       bool steps_counted,
                       struct joined_gap *gap_out)
{
    struct seam seam = { .before = NULL };
    bool found = false;
    int64_t found_from = 0; /* a later attempt that resumes here or below closes it */
    for (size_t i = 0; i < joined->parts.len; i++) {
        const struct joined_part *part = &joined->parts.ptr[i];
        if (part->any) {
            seam.after = part;
            found = found
                    && (part->first_step > found_from
                        || restarts_steps(joined, part, steps_counted));
            if ((!found || gap_out->is_suspected) && !only_end
                && seam_has_gap(joined, seam, steps_counted, gap_out)) {
                found = true;
                found_from = seam.before != NULL ? seam.before->top_step : 0;
            }
            seam = (struct seam){ .before = part };
        }
        if (may_miss_reports(part) && seam.partial == NULL) {
            seam.partial = part;
        }
    }
    bool silent = !joined->parts.ptr[joined->parts.len - 1].any;
    return (found && !gap_out->is_suspected)
           || (silent && seam_has_gap(joined, seam, steps_counted, gap_out)) || found;
}

bool joined_gap(const struct joined *joined,
                const struct sweep_spec *gathers,
                bool steps_counted,
                struct joined_gap *gap_out)
{
    if (joined->parts.len == 0 || !joined->parts.ptr[joined->parts.len - 1].resumed) {
        return false;
    }
    /* Reports arrive in order, so the objective's steps vouch for what is between. */
    struct joined_gap gap = { .metric = NULL };
    bool found = false;
    bool whole = !result_gap(joined, false, steps_counted, &gap);
    for (size_t i = gathers->no_objective ? 1 : 0; i <= joined->more_len; i++) {
        const struct joined *result = i == 0 ? joined : &joined->more[i - 1];
        const struct objective *of = results_at(gathers, i);
        if (!(whole && is_reported_once(result))
            && result_gap(result, objective_reads(of) == READ_LAST, steps_counted,
                          &gap)) {
            gap.metric = of->metric;
            *gap_out = !found || gap_out->is_suspected ? gap : *gap_out;
            found = true;
        }
    }
    return found;
}

void joined_gap_print(const struct joined_gap *gap, struct strbuf *out)
{
    strbuf_addf(out, "reports of '%s'", gap->metric);
    if (gap->has_from) {
        strbuf_addf(out, " after step %lld", (long long)gap->from);
    }
    if (gap->has_to) {
        strbuf_addf(out, "%s before step %lld", gap->has_from ? " and" : "",
                    (long long)gap->to);
    }
    const char *were = gap->is_suspected ? "may have been" : "were";
    if (gap->restored) {
        strbuf_adds(out, " are not in the backup that this home was restored from");
    } else if (gap->attempt != 0) {
        strbuf_addf(out, " %s lost with attempt %u", were, gap->attempt);
    } else {
        strbuf_addf(out, " %s lost with an earlier attempt", were);
    }
}

/* ---- progress ---- */

bool joined_advanced(const struct joined *joined,
                     uint32_t attempt,
                     const struct rec_ended *ended)
{
    const struct joined_part *part = part_of(joined, attempt);
    const struct joined_part *before = NULL;
    bool further = true;
    if (part == NULL) {
        return false;
    }
    for (const struct joined_part *older = joined->parts.ptr; older < part; older++) {
        before = older->any ? older : before;
        further = further && !(older->any && older->top_step >= part->top_step);
    }
    bool has_steps = part->any && part->top_step > 0 && !joined->steps_counted
                     && !ended->steps_counted;
    if (!has_steps || before == NULL) {
        return ended->checkpoint_changed;
    }
    /* A network file system may hide changes; a later first step proves one. */
    return further
           && (ended->checkpoint_changed || part->first_step > before->first_step);
}
