/* SPDX-License-Identifier: Apache-2.0 */
/* ranking.c – the standings (store/track/standings.h) of a sweep or another subject,
 * from whichever source is at hand. */
#include "store/query/internal.h"

#include "core/states.h"

void standings_add_columns(struct standings *standings,
                           const struct columns *columns,
                           bool ranks_running)
{
    for (size_t i = 0; i < columns->rows; i++) {
        uint8_t state = columns->states[i];
        standings_add(standings, columns->runs[i], columns->numbers[i],
                      ranks_running && state == TRIAL_RUNNING ? TRIAL_PRUNED : state,
                      columns->values[i]);
    }
}

/* Of a sweep with a single objective; `columns` may be NULL. */
static struct standings by_objective(struct store_reader *reader,
                                     uint64_t sweep,
                                     const struct columns *columns,
                                     size_t count)
{
    struct standings standings = standings_begin_sweep(&reader->db, sweep, count);
    columns = columns != NULL ? columns : cache_peek(reader, sweep);
    if (columns != NULL) {
        standings_add_columns(&standings, columns, false);
    } else {
        standings_add_rows(&standings, trials_of(&reader->db, SQL_COLUMNS_LIGHT,
                                                 SQL_COLUMNS_LIGHT_PASSED, sweep));
    }
    standings_sort(&standings);
    return standings;
}

struct standings
sweep_standings(struct store_reader *reader, uint64_t sweep, size_t count)
{
    AUTO_TRIAL_RANKING struct trial_ranking ranking;
    return trial_ranking_read(&reader->db, sweep, &ranking)
               ? standings_of_ranking(&ranking, count)
               : by_objective(reader, sweep, NULL, count);
}

static void
keep_split(struct db *db, enum data_phase split, struct standings *standings)
{
    size_t kept = 0;
    for (size_t i = 0; i < standings->trials.len; i++) {
        const struct standing child = standings->trials.ptr[i];
        if (stmt_u64(stmt_of(db, SQL_SPLIT_OF, child.run)) == split) {
            standings->trials.ptr[kept++] = child;
        }
    }
    standings->trials.len = kept;
}

static void follow_search(struct db *db, uint64_t parent, struct standings *standings)
{
    struct standing *trials = standings->trials.ptr;
    AUTO_VEC VEC(uint64_t) tied = {};
    for (size_t i = 0;
         i < standings->ranked && trials[i].merit.loss == trials[0].merit.loss; i++) {
        vec_push(&tied, trials[i].run);
    }
    size_t at = best_params_find(db, parent, tied.ptr, tied.len);
    if (at > 0 && at < tied.len) {
        struct standing winner = trials[at];
        memmove(trials + 1, trials, at * sizeof *trials);
        trials[0] = winner;
    }
}

/* Of data splits only the one that counts is kept, and the parent's own winner leads
 * those that tie for first place. */
static void standings_sort_children(struct db *db,
                                    uint64_t parent,
                                    const char *metric,
                                    struct standings *standings)
{
    enum data_phase split = children_split(db, parent, search_name(db, metric));
    if (split != DATA_PHASE_NONE) {
        keep_split(db, split, standings);
    }
    standings_sort(standings);
    follow_search(db, parent, standings);
}

static struct standings of_members(const struct subject *subject, size_t count)
{
    bool are_children = subject->kind == SUBJECT_RUN;
    struct standings standings =
        subject->kind == SUBJECT_SWEEP
            ? standings_begin_other(&subject->reader->db, subject->run,
                                    &subject->objective, subject->limits, count)
            : standings_begin(&subject->objective, are_children ? SIZE_MAX : count);
    if (subject->choice.goal_source != CHOICE_UNKNOWN) {
        standings_add_columns(&standings, &subject->columns,
                              members_never_end(subject->members));
    }
    if (are_children) {
        standings_sort_children(&subject->reader->db, subject->run,
                                subject->objective.metric, &standings);
    } else {
        standings_sort(&standings);
    }
    return standings;
}

struct standings subject_standings(const struct subject *subject,
                                   const struct columns *columns,
                                   size_t count)
{
    if (subject->members != NULL) {
        return of_members(subject, count);
    }
    return subject->ranking != NULL
               ? standings_of_ranking(subject->ranking, count)
               : by_objective(subject->reader, subject->run, columns, count);
}

uint32_t *standings_ranks(const struct standings *standings,
                          const struct columns *columns)
{
    uint32_t *ranks = mem_alloc_array(columns->rows + 1, sizeof *ranks);
    for (size_t i = 0; i < standings->ranked; i++) {
        const struct standing *trial = &standings->trials.ptr[i];
        if (trial->merit.missed == 0 && !trial->merit.partial) {
            ranks[columns_row(columns, trial->number)] = (uint32_t)i + 1;
        }
    }
    return ranks;
}

size_t standings_order(const struct standings *standings, json_t *numbers)
{
    struct map_u64 listed;
    map_u64_init(&listed);
    for (size_t i = 0; i < json_array_size(numbers); i++) {
        json_t *number = json_array_get(numbers, i);
        map_u64_set(&listed, (uint64_t)json_integer_value(number), number);
    }
    AUTO_JSON json_t *ordered = json_array();
    const struct standing *first = NULL;
    size_t ranked = 0;
    for (size_t i = 0; i < standings->trials.len; i++) {
        const struct standing *trial = &standings->trials.ptr[i];
        json_t *number = map_u64_del(&listed, trial->number);
        if (number != NULL) {
            first = first != NULL ? first : trial;
            ranked +=
                trial->merit.missed == 0 && trial->merit.partial == first->merit.partial
                    ? 1
                    : 0;
            json_push(ordered, json_incref(number));
        }
    }
    for (size_t i = 0; i < json_array_size(numbers); i++) {
        json_t *number = json_array_get(numbers, i);
        if (map_u64_has(&listed, (uint64_t)json_integer_value(number))) {
            json_push(ordered, json_incref(number));
        }
    }
    json_array_clear(numbers);
    json_array_extend(numbers, ordered);
    map_u64_fini(&listed);
    return ranked;
}
