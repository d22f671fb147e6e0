/* SPDX-License-Identifier: Apache-2.0 */
/* query_expected.c – ranks the trials of a sweep with noisy results by a model's
 * expected value. Converts columns to the history that the model takes. */
#include "store/query/subject.h"

#include <math.h>

#include "base/base.h"
#include "base/minmax.h"
#include "core/history.h"
#include "samplers/gp/gp.h"

/* ---- the model's training trials ---- */

/* Of a long sweep the latest that finished, and as many of those before them as there
 * is room for, evenly: the best values would be the luckiest ones, and mislead the
 * model. */
static void want_told(void *, const struct columns *columns, bool *wanted_out)
{
    size_t *AUTO_FREE rows = mem_alloc_array(columns->rows + 1, sizeof *rows);
    size_t len = 0;
    for (size_t row = 0; row < columns->rows; row++) {
        if (columns->states[row] == TRIAL_FINISHED && isfinite(columns->values[row])) {
            rows[len++] = row;
        }
    }
    size_t early = len > TRAINING_LATEST ? len - TRAINING_LATEST : 0;
    size_t some = MIN_OF(early, TRAINING_BEST);
    for (size_t i = 0; i < some; i++) {
        wanted_out[rows[i * early / some]] = true;
    }
    for (size_t i = early; i < len; i++) {
        wanted_out[rows[i]] = true;
    }
}

static void tell(struct history *history, const struct columns *columns, bool maximize)
{
    bool *AUTO_FREE wanted = mem_alloc_array(columns->rows + 1, sizeof *wanted);
    want_told(NULL, columns, wanted);
    history_init(history, columns->space->len);
    for (size_t i = 0; i < columns->rows; i++) {
        double value = columns->values[i];
        if (wanted[i]) {
            history_add(history,
                        (struct history_row){ .trial = (uint32_t)i,
                                              .state = TRIAL_FINISHED,
                                              .loss = maximize ? -value : value },
                        columns->x + i * columns->space->len);
        }
    }
}

/* ---- the answer ---- */

json_t *expected_best(struct subject *subject, int64_t count)
{
    bool maximize = subject->objective.goal == GOAL_MAX;
    json_t *best = json_array();
    const struct columns *columns = subject_columns(subject, want_told, NULL);
    if (!db_ok(&subject->reader->db) || columns->space == NULL
        || columns->space->len == 0) {
        return best;
    }
    struct history history;
    struct expected_trial *AUTO_FREE expected = NULL;
    tell(&history, columns, maximize);
    size_t len = expect_trials(columns->space, &history, &expected);
    for (size_t i = 0; i < len && (int64_t)i < count; i++) {
        uint64_t run = columns->runs[history.trial[expected[i].row]];
        double loss = expected[i].loss;
        subject_push_trial(subject, run, best);
        json_t *trial = json_array_get(best, json_array_size(best) - 1);
        if (trial != NULL) {
            json_put_f64(trial, "expected", maximize ? -loss : loss);
        }
    }
    history_fini(&history);
    return best;
}
