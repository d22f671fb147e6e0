/* SPDX-License-Identifier: Apache-2.0 */
/* reports.c – reads the curves of trials for analyses. */
#include "store/query/internal.h"

#include <math.h>

#include "analysis/findings/findings.h"
#include "store/run_metrics.h"

/* The finding reads no more points, however large the sweep is. */
#define FINDING_POINTS_MAX 100000u

struct stmt *curve_stmt(struct db *db, uint64_t run, int64_t key, bool with_times)
{
    return points_stmt(db, with_times ? SQL_CURVE_TIMED_POINTS : SQL_CURVE_POINTS, run,
                       key, -1);
}

size_t curve_len_without_result(
    struct db *db, uint64_t run, int64_t key, const int64_t *steps, size_t len)
{
    return len
           - (len > 1 && steps[len - 1] == steps[len - 2]
              && metric_ends_with_result(db, run, key));
}

size_t reports_read(const struct subject *subject,
                    uint64_t run,
                    int64_t key,
                    size_t limit,
                    report_list *reports)
{
    size_t before = reports->len;
    struct db *db = &subject->reader->db;
    struct stmt *row = reports_stmt(db, run, key, subject_is_logged(subject), limit);
    while (stmt_next(row)) {
        vec_push(reports, col_f64(row, 1));
    }
    return reports->len - before;
}

void reports_put_finding(const struct subject *subject,
                         const struct columns *columns,
                         const row_list *rows,
                         double noise,
                         json_t *findings)
{
    const struct objective *objective = &subject->objective;
    int64_t key = search_name(&subject->reader->db, objective->metric);
    AUTO_VEC VEC(struct curve_summary) curves = {};
    size_t left = FINDING_POINTS_MAX;
    for (size_t i = 0; i < rows->len; i++) {
        AUTO_VEC report_list losses = {};
        left -= reports_read(subject, columns->runs[rows->ptr[i]], key, left, &losses);
        if (left == 0 || (i == 0 && losses.len < REREADING_REPORTS_MIN)) {
            break;
        }
        for (size_t k = 0; k < losses.len; k++) {
            losses.ptr[k] = objective_loss(objective, losses.ptr[k]);
        }
        size_t window = i == 0 ? rereading_window(losses.len) : curves.ptr[0].window;
        const struct curve_summary curve =
            curve_summarize(losses.ptr, losses.len, window);
        vec_push(&curves, curve);
    }
    const struct rereading found = rereading_find(curves.ptr, curves.len, noise);
    if (found.winner > 0) {
        json_t *read = json_object_with("read", objective_read_name(found.read).text);
        json_put_i64(read, "trial", columns->numbers[rows->ptr[found.winner]]);
        json_put_f64(read, "value", objective_loss(objective, found.loss));
        json_put_f64(read, "against", objective_loss(objective, found.leader_loss));
        json_put(findings, "read", read);
    }
}
