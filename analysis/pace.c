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

/* The length of the union of the intervals. Like `budget.time`, it excludes pauses. */
static int64_t busy_ms(const int64_t *starts_ms,
                       const int64_t *ends_ms,
                       const int64_t *sorted_ends,
                       size_t len)
{
    AUTO_FREE int64_t *starts = mem_alloc_array(len + 1, sizeof *starts);
    for (size_t i = 0; i < len; i++) {
        starts[i] =
            starts_ms[i] > 0 && starts_ms[i] < ends_ms[i] ? starts_ms[i] : ends_ms[i];
    }
    sort_i64(starts, len);
    int64_t sum_ms = 0;
    for (size_t i = 0; i < len; i++) {
        bool overlaps = i > 0 && sorted_ends[i - 1] > starts[i];
        sum_ms += sorted_ends[i] - (overlaps ? sorted_ends[i - 1] : starts[i]);
    }
    return sum_ms;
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
    pace.busy_ms = busy_ms(starts_ms, ends_ms, ends, len);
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
    pace.median_ms = pace.recent_len > 0 ? took[(pace.recent_len - 1) / 2] : 0;
    return pace;
}

/* How much of the longest gap between ends is a pause, such as that before a resume.
 * The starts do not show it, because an interrupted trial keeps its first one. */
static int64_t pause_ms(const struct pace *pace, int64_t most_ms)
{
    int64_t longest_ms = 0;
    int64_t usual_ms = pace->median_ms;
    for (size_t i = 1; i < pace->recent_len; i++) {
        int64_t gap_ms = min_i64(pace->recent[i] - pace->recent[i - 1], most_ms);
        usual_ms = max_i64(usual_ms, min_i64(gap_ms, longest_ms));
        longest_ms = max_i64(longest_ms, gap_ms);
    }
    return pace->median_ms > 0 && longest_ms > 2 * usual_ms ? longest_ms - usual_ms : 0;
}

double pace_rate(const struct pace *pace, int64_t now_ms)
{
    int64_t most_ms = IDLE_MS + 2 * pace->median_ms;
    int64_t sum_ms = -pause_ms(pace, most_ms);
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
