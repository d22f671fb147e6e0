/* SPDX-License-Identifier: Apache-2.0 */
/* pace.c – estimates the rate of a sweep from the trials that ended last. */
#include "analysis/pace.h"

#include <math.h>

#include "base/mem.h"
#include "base/minmax.h"
#include "base/sort.h"

#define MINUTE_MS 60000.0
/* A gap longer than this plus twice the median duration counts as idle. */
#define IDLE_MS 10000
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
        second_ms = max_i64(second_ms, min_i64(idle_ms, longest_ms));
        if (idle_ms > longest_ms) {
            longest_ms = idle_ms;
            before = i;
        }
    }
    for (size_t i = 0; i < before; i++) {
        pace->recent[i] += max_i64(0, longest_ms - second_ms - pace->median_ms);
    }
}

struct pace pace_make(const int64_t *starts_ms, const int64_t *ends_ms, size_t len)
{
    struct pace pace = { .recent_len = 0 };
    int64_t took[PACE_RECENT] = { 0 };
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
    for (size_t i = 0, found = 0; i < len && found < pace.recent_len; i++) {
        if (ends_ms[i] >= pace.recent[0]) {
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
        sum_ms += gap_ms < most_ms ? gap_ms : most_ms;
    }
    return pace->recent_len > 1 && sum_ms > 0
               ? (double)(pace->recent_len - 1) * MINUTE_MS / (double)sum_ms
               : 0;
}

int64_t pace_left_ms(double rate, int64_t done, int64_t failed, uint64_t total)
{
    if (rate <= 0 || done == 0 || total <= (uint64_t)done) {
        return 0;
    }
    double done_rate = rate * (double)done / (double)(done + failed);
    double left_ms = (double)(total - (uint64_t)done) / done_rate * MINUTE_MS;
    return (int64_t)fmin(left_ms, LEFT_MS_MAX);
}

int64_t pace_within_budget(const struct pace *pace,
                           int64_t now_ms,
                           int64_t left_ms,
                           int64_t budget_ms)
{
    if (budget_ms == 0 || pace->recent_len < 2) {
        return left_ms;
    }
    int64_t since_ms = now_ms - pace->recent[pace->recent_len - 1];
    int64_t rest_ms = budget_ms - pace->busy_ms
                      - (since_ms < pace->median_ms ? since_ms : pace->median_ms);
    if (left_ms < rest_ms) {
        return left_ms;
    }
    return rest_ms > 0 ? rest_ms : 0;
}
