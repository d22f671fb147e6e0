/* SPDX-License-Identifier: Apache-2.0 */
/* apply_points.c – what reported points do to the engine's state.
 * Owns the results as each attempt reports them, and the names of metrics that help
 * when it is missing. Part of apply.c, which alone calls it. Does not decide.
 */
#include "coordinator/engine/apply/apply.h"
#include "coordinator/engine/engine_state.h"
#include "coordinator/engine/trials/trials.h"

#include <string.h>

#define SWEEP_NAMES_MAX                                                                \
    200u /* names remembered to help when the objective is missing */

/* ---- results as one attempt reports them ---- */

void attempt_see(struct attempt *attempt, size_t i, struct report_point report)
{
    reducer_add(i == 0 ? &attempt->seen : &attempt->more[i - 1], report);
}

static void attempt_date_report(struct attempt *attempt, int64_t time_ms)
{
    attempt->first_report_ms =
        attempt->seen.len == 0 ? time_ms : attempt->first_report_ms;
    attempt->last_report_ms = time_ms;
}

bool attempt_told(const struct attempt *attempt,
                  size_t i,
                  double *value_out,
                  int64_t *step_out)
{
    const struct objective *of = results_at(attempt->trial->sweep->gathers->spec, i);
    const struct reducer *seen = i == 0 ? &attempt->seen : &attempt->more[i - 1];
    if (seen->len == 0) {
        return false;
    }
    *value_out = reducer_value(seen, objective_reads(of), step_out);
    return true;
}

static void sweep_remember_names(struct sweep *sweep, const struct rec_points *points)
{
    for (size_t i = 0; i < points->names_len; i++) {
        struct str name = str_from(points->names[i]);
        if (str_starts(name, STR_LIT(SYSTEM_METRICS))) {
            continue; /* nobody reported it */
        }
        if (map_str_len(&sweep->names) < SWEEP_NAMES_MAX
            && !map_str_has(&sweep->names, name)) {
            map_str_set(&sweep->names, name, sweep);
        }
    }
}

/* Points of any attempt of the trial, `attempt` if it is the live one, else NULL; of
 * the i-th result that is gathered. */
static void result_add(struct trial *trial,
                       struct attempt *attempt,
                       const struct record *record,
                       size_t i_result)
{
    const struct rec_points *points = &record->as.points;
    const struct objective *objective =
        results_at(trial->sweep->gathers->spec, i_result);
    for (size_t n = 0; n < points->names_len; n++) {
        if (strcmp(points->names[n], objective->metric) != 0) {
            continue;
        }
        for (size_t i = 0; i < points->len; i++) {
            struct joined_point point = { .attempt = record->key.attempt,
                                          .seq = points->first_seq + i,
                                          .step = points->step[i],
                                          .value = points->value[i],
                                          .time_ms = points->time_ms[i] };
            if (points->name[i] == n && attempt != NULL) {
                if (i_result == 0) {
                    attempt_date_report(attempt, points->time_ms[i]);
                }
                attempt_see(attempt, i_result, joined_report(point));
            }
            if (points->name[i] == n && trial->joined != NULL) {
                joined_add(i_result == 0 ? trial->joined
                                         : &trial->joined->more[i_result - 1],
                           objective, point);
            }
        }
    }
}

void points_take(struct trial *trial,
                 struct attempt *attempt,
                 const struct record *record)
{
    struct sweep *sweep = trial->sweep;
    for (size_t i = 0; i < results_len(sweep->gathers->spec); i++) {
        result_add(trial, attempt, record, i);
    }
    if (attempt != NULL) {
        trial_add_points(trial, &record->as.points);
    }
    if (attempt != NULL
        && sweep->counts[TRIAL_FINISHED] + sweep->counts[TRIAL_PRUNED] == 0) {
        sweep_remember_names(sweep, &record->as.points);
    }
}

uint64_t entries_in_time(const struct attempt *attempt, const struct record *record)
{
    bool known = record->seq != 0 || !attempt->started;
    /* After a power loss, an agent's made-up end may have the number of a lost point.
     */
    bool is_made_up = record->kind == REC_ENDED && record->seq > 0
                      && record->as.ended.end == END_LOST
                      && record->as.ended.exit_status < 0;
    return known ? record->seq - (is_made_up ? 1 : 0) : INT64_MAX;
}
