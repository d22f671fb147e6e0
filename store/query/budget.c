/* SPDX-License-Identifier: Apache-2.0 */
/* budget.c – reads the budget from a sweep's newest file. */
#include "store/query/budget.h"

#include "analysis/pace.h"
#include "base/sys/clock.h"
#include "pruners/registry.h"
#include "samplers/registry.h"

/* Columns of SQL_SWEEP_REVISIONS. */
enum {
    COL_TEXT = 3,
    COL_RULES = 5
};

struct sweep_spec *stored_spec(const char *text, const char *mlproject, uint32_t rules)
{
    const struct sweep_spec_input input = { .text = text,
                                            .text_len = strlen(text),
                                            .source = "",
                                            .mlproject = mlproject,
                                            .mlproject_len =
                                                strlen(text_or(mlproject, "")),
                                            .mlproject_source = "",
                                            .samplers = &sampler_registry_all,
                                            .pruners = &pruner_registry_all,
                                            .command_optional = true,
                                            .rules = &rules };
    struct sweep_spec *spec = NULL;
    return sweep_spec_parse(&input, &spec, NULL) == ERR_OK ? spec : NULL;
}

struct stored_budget stored_budget_of(const char *text, uint32_t rules)
{
    AUTO_SWEEP_SPEC struct sweep_spec *spec = stored_spec(text, NULL, rules);
    if (spec == NULL) {
        return (struct stored_budget){ .trials = 0 };
    }
    return (struct stored_budget){ sweep_spec_trials(spec), spec->budget.time_ms,
                                   spec->fidelity.name != NULL };
}

static struct stored_budget read_budget(const struct subject *subject)
{
    AUTO_FREE char *newest = NULL;
    uint32_t rules = 0;
    struct stmt *row = stmt_of(&subject->reader->db, SQL_SWEEP_REVISIONS, subject->run);
    while (stmt_next(row)) {
        mem_free(newest);
        newest = mem_strdup(text_or(col_text(row, COL_TEXT), ""));
        rules = col_u32(row, COL_RULES);
    }
    return stored_budget_of(text_or(newest, ""), rules);
}

/* A retried trial keeps its first start, which may be from before a pause. While it
 * runs, it counts as just started. */
static int64_t *read_starts(const struct columns *trials, int64_t now_ms)
{
    int64_t *starts = mem_alloc_array(trials->rows + 1, sizeof *starts);
    for (size_t i = 0; i < trials->rows; i++) {
        bool runs = trials->states[i] == TRIAL_RUNNING;
        if (trials->attempts[i] > 1) {
            starts[i] = runs ? now_ms : 0;
        } else if (runs || trials->ends[i] > 0) {
            starts[i] = trials->starts[i];
        }
    }
    return starts;
}

void summary_put_budget(struct subject *subject, json_t *summary)
{
    const struct stored_budget budget = read_budget(subject);
    if (budget.trials == 0 || budget.trials > INT64_MAX) {
        return;
    }
    json_put_i64(summary, "total", (int64_t)budget.trials);
    if (strcmp(json_text(summary, "state"), "running") != 0
        || json_flag(summary, "interrupted") || budget.has_fidelity) {
        return;
    }
    const json_t *counts = json_object_get(summary, "trials");
    const struct columns *trials = cache_peek(subject->reader, subject->run);
    trials = trials != NULL ? trials : subject_runs(subject);
    int64_t now_ms = clock_wall().ms;
    AUTO_FREE int64_t *starts = read_starts(trials, now_ms);
    const struct pace_sweep sweep = {
        .starts_ms = starts,
        .ends_ms = trials->ends,
        .len = trials->rows,
        .done = json_int(counts, "finished") + json_int(counts, "pruned"),
        .failed = json_int(counts, "failed"),
        .total = budget.trials,
        .budget_ms = budget.time_ms,
    };
    int64_t left_ms = pace_left_ms(&sweep, now_ms);
    if (left_ms > 0) {
        json_put_i64(summary, "left_ms", left_ms);
    }
}
