/* SPDX-License-Identifier: Apache-2.0 */
/* pace.c – estimates a sweep's rate and time left from the trials that ended last. */
#include "analysis/pace.h"

#include <math.h>

#include "base/mem.h"
#include "base/minmax.h"
#include "base/sort.h"
#include "base/times.h"

#define MINUTE_MS 60000.0
/* A gap longer than this plus twice the median duration counts as idle. */
#define IDLE_MS 10000
/* Between shorter trials, the gaps matter, and their starts may be reported late. The
 * rate describes them better, once each slot has run a few. */
#define SHORT_MS     5000
#define SHORT_ROUNDS 4
/* A century: longer estimates are cut off, so that they fit an integer. */
#define LEFT_MS_MAX 3e12

static int64_t *
sorted_starts(const int64_t *starts_ms, const int64_t *ends_ms, size_t len)
{
    int64_t *starts = mem_alloc_array(len + 1, sizeof *starts);
    for (size_t i = 0; i < len; i++) {
        starts[i] =
            starts_ms[i] > 0 && starts_ms[i] < ends_ms[i] ? starts_ms[i] : ends_ms[i];
    }
    sort_i64(starts, len);
    return starts;
}

/* The length of the union of the intervals. Like `budget.time`, it excludes pauses.
 * Both arrays are sorted. */
static int64_t busy_ms(const int64_t *starts, const int64_t *ends, size_t len)
{
    int64_t sum_ms = 0;
    for (size_t i = 0; i < len; i++) {
        bool overlaps = i > 0 && ends[i - 1] > starts[i];
        sum_ms += ends[i] - (overlaps ? ends[i - 1] : starts[i]);
    }
    return sum_ms;
}

/* The longest period without a running trial is most likely the pause before a resume,
 * so it counts only as much as the second longest, and one trial whose start may be
 * unknown. `starts` are the latest ones. */
static void shorten_pause(struct pace *pace, const int64_t *starts)
{
    int64_t longest_ms = 0;
    int64_t second_ms = 0;
    size_t before = 0;
    for (size_t i = 1; i < pace->recent_len; i++) {
        int64_t idle_ms = starts[i] - pace->recent[i - 1];
        second_ms = MAX_OF(second_ms, MIN_OF(idle_ms, longest_ms));
        if (idle_ms > longest_ms) {
            longest_ms = idle_ms;
            before = i;
        }
    }
    for (size_t i = 0; i < before; i++) {
        pace->recent[i] += MAX_OF(0, longest_ms - second_ms - pace->median_ms);
    }
}

struct pace pace_make(const int64_t *starts_ms, const int64_t *ends_ms, size_t len)
{
    struct pace pace = { .recent_len = 0 };
    int64_t took[PACE_RECENT] = {};
    AUTO_FREE int64_t *ends = mem_alloc_array(len + 1, sizeof *ends);
    for (size_t i = 0; i < len; i++) {
        ends[i] = ends_ms[i];
    }
    sort_i64(ends, len);
    AUTO_FREE int64_t *starts = sorted_starts(starts_ms, ends_ms, len);
    pace.busy_ms = busy_ms(starts, ends, len);
    for (size_t i = len > PACE_RECENT ? len - PACE_RECENT : 0; i < len; i++) {
        if (ends[i] > 0) {
            pace.recent[pace.recent_len++] = ends[i];
        }
    }
    pace.since_ms = pace.recent[0];
    for (size_t i = 0, found = 0; i < len && found < pace.recent_len; i++) {
        if (ends_ms[i] >= pace.since_ms) {
            took[found++] = starts_ms[i] > 0 ? ends_ms[i] - starts_ms[i] : 0;
        }
    }
    sort_i64(took, pace.recent_len);
    pace.median_ms = took[pace.recent_len / 2];
    if (pace.median_ms > 0) { /* Otherwise the trials' starts are unknown. */
        shorten_pause(&pace, starts + len - pace.recent_len);
    }
    return pace;
}

double pace_rate(const struct pace *pace, int64_t now_ms)
{
    int64_t most_ms = IDLE_MS + 2 * pace->median_ms;
    int64_t sum_ms = 0;
    for (size_t i = 1; i <= pace->recent_len; i++) {
        int64_t next = i < pace->recent_len ? pace->recent[i] : now_ms;
        int64_t gap_ms = next - pace->recent[i - 1];
        sum_ms += MIN_OF(gap_ms, most_ms);
    }
    return pace->recent_len > 1 && sum_ms > 0
               ? (double)(pace->recent_len - 1) * MINUTE_MS / (double)sum_ms
               : 0;
}

/* ---- the time left ---- */

struct slots {
    int64_t took_ms[PACE_RECENT]; /* durations of the recent trials */
    int64_t took_len;
    double mean_ms;
    int64_t longest_ms;
    int64_t len;
};

static bool is_running(const struct pace_sweep *sweep, size_t i)
{
    return sweep->starts_ms[i] > 0 && sweep->ends_ms[i] == 0;
}

static int64_t count_running(const struct pace_sweep *sweep, int64_t at_ms)
{
    int64_t count = 0;
    for (size_t i = 0; i < sweep->len; i++) {
        count += sweep->starts_ms[i] > 0 && sweep->starts_ms[i] <= at_ms
                 && (sweep->ends_ms[i] == 0 || sweep->ends_ms[i] >= at_ms);
    }
    return count;
}

/* Slots are briefly empty between trials, so those during the last one count too. */
static struct slots
read_slots(const struct pace_sweep *sweep, const struct pace *pace, int64_t now_ms)
{
    struct slots slots = { .len = count_running(sweep, INT64_MAX) };
    int64_t last_ms = now_ms - IDLE_MS;
    int64_t middle_ms = 0;
    for (size_t i = sweep->len; i-- > 0 && slots.took_len < PACE_RECENT;) {
        int64_t took_ms = sweep->ends_ms[i] - sweep->starts_ms[i];
        if (sweep->starts_ms[i] == 0 || took_ms < 0
            || sweep->ends_ms[i] < pace->since_ms) {
            continue;
        }
        slots.took_ms[slots.took_len++] = took_ms;
        slots.mean_ms += ((double)took_ms - slots.mean_ms) / (double)slots.took_len;
        slots.longest_ms = MAX_OF(slots.longest_ms, took_ms);
        if (sweep->ends_ms[i] > last_ms) {
            last_ms = sweep->ends_ms[i];
            middle_ms = last_ms - took_ms / 2;
        }
    }
    slots.len = MAX_OF(slots.len, count_running(sweep, middle_ms));
    return slots;
}

/* The mean rest of the trials that took longer. Without any, it is expected to overrun
 * by as much again. */
static int64_t rest_after(const struct slots *slots, int64_t elapsed_ms)
{
    int64_t sum_ms = 0;
    int64_t count = 0;
    for (int64_t i = 0; i < slots->took_len; i++) {
        sum_ms += MAX_OF(0, slots->took_ms[i] - elapsed_ms);
        count += slots->took_ms[i] > elapsed_ms;
    }
    return count > 0 ? sum_ms / count : elapsed_ms - slots->longest_ms;
}

/* Hands the trials that have not started to the slots, in the order in which those
 * become free. 0 if running trials show that the ended ones are not typical. */
static double schedule_ms(const struct pace_sweep *sweep,
                          const struct slots *slots,
                          double trials,
                          int64_t now_ms)
{
    AUTO_FREE int64_t *rests = mem_alloc_array((size_t)slots->len, sizeof *rests);
    size_t running = 0;
    int64_t overdue = 0;
    int64_t overdue_ms = 0;
    for (size_t i = 0; i < sweep->len; i++) {
        if (is_running(sweep, i)) {
            int64_t elapsed_ms = MAX_OF(0, now_ms - sweep->starts_ms[i]);
            bool is_overdue = elapsed_ms > slots->longest_ms * 5 / 4 + MS_PER_S;
            overdue += is_overdue;
            overdue_ms = MAX_OF(overdue_ms, is_overdue ? elapsed_ms : 0);
            rests[running++] = rest_after(slots, elapsed_ms);
        }
    }
    sort_i64(rests, (size_t)slots->len);
    double left_ms = (double)rests[slots->len - 1];
    double waiting = round(trials) - (double)running;
    if (waiting > 0) {
        size_t last = (size_t)fmod(waiting - 1, (double)slots->len);
        left_ms =
            fmax(left_ms, fmin((double)rests[last], slots->mean_ms)
                              + ceil(waiting / (double)slots->len) * slots->mean_ms);
    }
    bool is_unknown = 2 * overdue >= slots->took_len || left_ms < (double)overdue_ms;
    return is_unknown ? 0 : fmax(left_ms, 1);
}

static double
estimate_ms(const struct pace_sweep *sweep, const struct pace *pace, int64_t now_ms)
{
    const struct slots slots = read_slots(sweep, pace, now_ms);
    double trials = (double)(sweep->total - (uint64_t)sweep->done)
                    * (double)(sweep->done + sweep->failed) / (double)sweep->done;
    /* The first to end are the shortest. */
    if (slots.len == 0 || 2 * sweep->done < slots.len
        || 2 * slots.took_len < MIN_OF(slots.len, PACE_RECENT)) {
        return 0;
    }
    double left_ms = schedule_ms(sweep, &slots, trials, now_ms);
    double rate = pace_rate(pace, now_ms);
    bool are_short = slots.mean_ms < SHORT_MS
                     && slots.took_len >= MIN_OF(PACE_RECENT, SHORT_ROUNDS * slots.len);
    return left_ms > 0 && are_short && rate > 0
               ? fmax(left_ms, trials / rate * MINUTE_MS)
               : left_ms;
}

/* Trials that are running when the budget is spent may take longer. */
static int64_t within_budget(const struct pace *pace,
                             int64_t now_ms,
                             int64_t left_ms,
                             int64_t budget_ms)
{
    if (budget_ms == 0 || pace->recent_len == 0) {
        return left_ms;
    }
    int64_t since_ms = now_ms - pace->recent[pace->recent_len - 1];
    int64_t rest_ms = budget_ms - pace->busy_ms - (MIN_OF(since_ms, pace->median_ms));
    if (left_ms < rest_ms) {
        return left_ms;
    }
    return MAX_OF(rest_ms, 0);
}

int64_t pace_left_ms(const struct pace_sweep *sweep, int64_t now_ms)
{
    if (sweep->done == 0 || sweep->total <= (uint64_t)sweep->done) {
        return 0;
    }
    const struct pace pace = pace_make(sweep->starts_ms, sweep->ends_ms, sweep->len);
    double left_ms = fmin(estimate_ms(sweep, &pace, now_ms), LEFT_MS_MAX);
    return within_budget(&pace, now_ms, (int64_t)left_ms, sweep->budget_ms);
}
