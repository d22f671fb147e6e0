/* SPDX-License-Identifier: Apache-2.0 */
/* study_note.c – see study_note.h. */
#include "store/query/study_note.h"

#include "core/optuna_tags.h"

/* NULL: the sweep has all results of its study, or no study. */
static json_t *read_earlier_trials(const struct subject *subject)
{
    struct stmt *row = stmt_of(&subject->reader->db, SQL_TAG_ONE, subject->run);
    bind_text(row, TAG_OPTUNA_EARLIER);
    json_t *earlier = stmt_next(row) ? json_loads(col_text(row, 0), 0, NULL) : NULL;
    stmt_end(row);
    return earlier;
}

/* Optuna ranks only complete trials, and prefers the first of equal ones. */
static bool has_better_trial(const struct subject *subject, double value)
{
    AUTO_STANDINGS struct standings standings = subject_standings(subject, NULL, 1);
    const struct standing *best = standings_best(&standings);
    return best != NULL && !best->pruned
           && objective_better(&subject->objective, best->value, value);
}

static bool is_in_home(struct db *db, const char *trial)
{
    AUTO_FREE char *sweep = mem_strndup(trial, strcspn(trial, "/"));
    struct stmt *row = stmt_use(db, SQL_REF_NAME);
    bind_text(row, sweep);
    return stmt_u64(row) != 0;
}

static char *describe_earlier_best(struct db *db, const json_t *best)
{
    const char *trial = json_text(best, "trial");
    AUTO_FREE char *place = is_in_home(db, trial) ? mem_printf("it is trial %s", trial)
                                                  : mem_strdup("only the study has it");
    return mem_printf("the study's best value, %g, is from before this call of "
                      "optimize (number %lld in the study): %s",
                      json_num(best, "value"), (long long)json_int(best, "number"),
                      place);
}

void subject_put_study_note(const struct subject *subject, json_t *object)
{
    AUTO_JSON json_t *earlier =
        subject_is_logged(subject) ? NULL : read_earlier_trials(subject);
    if (earlier == NULL) {
        return;
    }
    const json_t *best = json_object_get(earlier, "best");
    bool has_own_objective = subject->members == NULL;
    AUTO_FREE char *note = NULL;
    if (best == NULL || !has_own_objective) {
        long long count = json_int(earlier, "count");
        note = mem_printf("only this call of optimize is ranked, without the study's "
                          "%lld earlier result%s",
                          count, count == 1 ? "" : "s");
    } else if (!has_better_trial(subject, json_num(best, "value"))) {
        note = describe_earlier_best(&subject->reader->db, best);
    }
    json_put_optional(object, "study_note", note);
}
