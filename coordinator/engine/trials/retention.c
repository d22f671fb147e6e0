/* SPDX-License-Identifier: Apache-2.0 */
/* retention.c – ranks trials, and applies `artifacts` of a sweep file.
 *
 * sweep->leaders lists the best trials (trial_ranks), best first. It holds
 * ARTIFACT_KEEP_MAX + 1 of them, so that the trial that drops out is known. With
 * several objectives the best trials are sweep->pareto instead, and one result may
 * displace many. Both lists are derived only from the records of finished attempts, so
 * they survive a restart and an edit of the rules. The store deletes the files when it
 * applies REC_ARTIFACTS_DROPPED. */
#include "coordinator/engine/trials/trials.h"

#include <inttypes.h>

#include "base/base.h"
#include "coordinator/engine/apply/apply.h"
#include "coordinator/engine/apply/seeds.h"
#include "coordinator/engine/trials/population.h"
#include "core/output_names.h"

/* ---- of one objective ---- */

/* Brings the last of the list to its place. */
static void settle_last(struct trial **list, size_t len)
{
    struct trial *trial = list[len - 1];
    size_t at = len - 1;
    while (at > 0 && trial_is_before(trial, list[at - 1])) {
        list[at] = list[at - 1];
        at--;
    }
    list[at] = trial;
}

static void lead(struct sweep *sweep, struct trial *trial)
{
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
    vec_push(&sweep->leaders, trial);
    settle_last(sweep->leaders.ptr, sweep->leaders.len);
    if (sweep->leaders.len > ARTIFACT_KEEP_MAX + 1) {
        sweep->leaders.len--;
    }
}

/* ---- several objectives: the Pareto front ---- */

static bool beats(const struct trial *a, const struct trial *b)
{
    double of_a[RESULTS_MAX];
    double of_b[RESULTS_MAX];
    trial_results(a, of_a);
    trial_results(b, of_b);
    return results_beat(a->sweep->spec, of_a, of_b);
}

static void join_pareto(struct sweep *sweep, struct trial *trial)
{
    size_t kept = 0;
    for (size_t i = 0; i < sweep->pareto.len; i++) {
        if (beats(sweep->pareto.ptr[i], trial)) {
            return; /* then it beats none of them */
        }
    }
    for (size_t i = 0; i < sweep->pareto.len; i++) {
        struct trial *other = sweep->pareto.ptr[i];
        if (beats(trial, other)) {
            /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
            vec_push(&sweep->left, other);
        } else {
            sweep->pareto.ptr[kept++] = other;
        }
    }
    sweep->pareto.len = kept;
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
    vec_push(&sweep->pareto, trial);
    settle_last(sweep->pareto.ptr, sweep->pareto.len);
}

static void find_front(struct sweep *sweep, const struct trial *without)
{
    vec_reset(&sweep->pareto);
    for (size_t i = 0; i < sweep->trials.len; i++) {
        if (sweep->trials.ptr[i] != without && trial_ranks(sweep->trials.ptr[i])) {
            join_pareto(sweep, sweep->trials.ptr[i]);
        }
    }
    vec_reset(&sweep->left);
}

/* ---- both ---- */

void keep_rank(struct trial *trial)
{
    struct sweep *sweep = trial->sweep;
    vec_reset(&sweep->left);
    if (!trial_ranks(trial)
        || (trial->state == TRIAL_PRUNED
            && !rules_keep_files_of_pruned(sweep->rules))) {
        return;
    }
    if (sweep->spec->more_len > 0) {
        join_pareto(sweep, trial);
    } else {
        lead(sweep, trial);
    }
}

bool keep_is_news(const struct trial *trial)
{
    const struct sweep *sweep = trial->sweep;
    bool found = false;
    for (size_t i = 0; i < sweep->pareto.len; i++) {
        const struct trial *other = sweep->pareto.ptr[i];
        if (other == trial) {
            found = true;
        } else if (trials_tie(other, trial)) {
            return false;
        }
    }
    return found;
}

void keep_rank_again(struct sweep *sweep)
{
    for (size_t i = 1; i < sweep->leaders.len; i++) {
        settle_last(sweep->leaders.ptr, i + 1);
    }
    if (sweep->spec->more_len > 0) {
        find_front(sweep, NULL);
    }
}

void keep_rank_all(struct sweep *sweep)
{
    vec_reset(&sweep->leaders);
    vec_reset(&sweep->pareto);
    for (size_t i = 0; i < sweep->trials.len; i++) {
        keep_rank(sweep->trials.ptr[i]);
    }
    vec_reset(&sweep->left);
}

/* True when it was in the list. */
static bool forget(struct trial **list, size_t *len, const struct trial *trial)
{
    size_t to = 0;
    size_t before = *len;
    for (size_t i = 0; i < before; i++) {
        if (list[i] != trial) {
            list[to++] = list[i];
        }
    }
    *len = to;
    return to < before;
}

void keep_forget(const struct trial *trial)
{
    struct sweep *sweep = trial->sweep;
    (void)forget(sweep->leaders.ptr, &sweep->leaders.len, trial);
    if (forget(sweep->pareto.ptr, &sweep->pareto.len, trial)) {
        find_front(sweep, trial); /* trials that it dominated may return */
    }
}

/* ---- whose files go ---- */

struct keeping {
    struct engine *engine;
    const struct artifact_rule *rule;
    struct effects *effects;
};

bool rule_ranks_files(const struct artifact_rule *rule)
{
    return rule->keep == KEEP_BEST && strcmp(rule->path, OUTPUTS_PATTERN) != 0;
}

static void drop_run(const struct keeping *keeping, const struct trial *trial)
{
    const struct artifact_rule *rule = keeping->rule;
    bool best = rule->keep == KEEP_BEST;
    if (best && member_needs_files(trial)) {
        return;
    }
    AUTO_FREE char *cause =
        mem_printf(best ? "%s: only the best %" PRIu32 " trials keep it"
                        : "%s: only the last %" PRIu32 " are kept",
                   rule->path, rule->keep_len);
    struct record record = { .kind = REC_ARTIFACTS_DROPPED,
                             .key = { .sweep = trial->sweep->key,
                                      .trial = trial->number },
                             .run_key = trial->run_key,
                             .cause = cause };
    record.as.artifacts_dropped.path = rule->path;
    record.as.artifacts_dropped.keep = best ? 0 : rule->keep_len;
    if (rule_ranks_files(rule) && trial->of == NULL && trial->sweep->best != NULL) {
        record.as.artifacts_dropped.successor = trial->sweep->best->run_key;
    }
    engine_emit(keeping->engine, keeping->effects, &record);
}

/* A ranked rule applies to all seeds. Those of a single command have no rivals. */
static void drop(const struct keeping *keeping, const struct trial *trial)
{
    bool takes_repeats = rule_ranks_files(keeping->rule) && !trial->sweep->spec->once;
    drop_run(keeping, trial);
    for (uint32_t i = 1; takes_repeats && i < trial_run_count(trial); i++) {
        if (trial_run_at(trial, i)->state == TRIAL_FINISHED) {
            drop_run(keeping, trial_run_at(trial, i));
        }
    }
}

/* Because this trial has ended: its own, or those of the one that it pushed out. */
static void drop_loser(const struct keeping *keeping, const struct trial *trial)
{
    const struct sweep *sweep = trial->sweep;
    uint32_t len = keeping->rule->keep_len;
    for (size_t i = 0; i < len && i < sweep->leaders.len; i++) {
        if (sweep->leaders.ptr[i] == trial) {
            if (sweep->leaders.len > len) {
                drop(keeping, sweep->leaders.ptr[len]);
            }
            return;
        }
    }
    drop(keeping, trial);
}

static size_t
before(const struct trial *const *list, size_t len, const struct trial *of)
{
    size_t before = 0;
    for (size_t i = 0; i < len; i++) {
        before += list[i] != of && trial_is_before(list[i], of) ? 1 : 0;
    }
    return before;
}

/* The trial was among the first `len` of the Pareto front before the newest result. */
static bool was_kept(const struct trial *trial, const struct trial *newest, size_t len)
{
    const struct sweep *sweep = trial->sweep;
    const struct trial *const *pareto = (const struct trial *const *)sweep->pareto.ptr;
    const struct trial *const *left = (const struct trial *const *)sweep->left.ptr;
    size_t place =
        before(pareto, sweep->pareto.len, trial) + before(left, sweep->left.len, trial);
    return place - (trial_is_before(newest, trial) ? 1 : 0) < len;
}

/* The same for a Pareto front, whose first trials keep their files. */
static void drop_beaten(const struct keeping *keeping, const struct trial *trial)
{
    const struct sweep *sweep = trial->sweep;
    size_t len = keeping->rule->keep_len;
    size_t at = 0;
    while (at < sweep->pareto.len && sweep->pareto.ptr[at] != trial) {
        at++;
    }
    if (at >= len || at == sweep->pareto.len) {
        drop(keeping, trial);
    } else if (sweep->pareto.len > len
               && was_kept(sweep->pareto.ptr[len], trial, len)) {
        drop(keeping, sweep->pareto.ptr[len]);
    }
    for (size_t i = 0; at < sweep->pareto.len && i < sweep->left.len; i++) {
        if (was_kept(sweep->left.ptr[i], trial, len)) {
            drop(keeping, sweep->left.ptr[i]);
        }
    }
}

struct artifact_rule keep_rule_at(const struct sweep *sweep, size_t i)
{
    const struct sweep_spec *spec = sweep->spec;
    struct artifact_rule rule = spec->artifacts[i];
    /* `model` keeps no less than `keep_files`: confirming may change the winner. */
    if (rule.implied && keeps_work_files(sweep_newest(sweep)) && !spec->once
        && rules_keep_models_of_runners_up(sweep->rules) && spec->outputs_len == 0
        && rule.keep_len < spec->keep_files.best) {
        rule.keep_len = spec->keep_files.best;
    }
    return rule;
}

static bool
is_among(struct trial *const *list, size_t len, size_t most, const struct trial *trial)
{
    for (size_t i = 0; i < len && i < most; i++) {
        if (list[i] == trial) {
            return true;
        }
    }
    return false;
}

/* A finished seed keeps what its trial keeps, or may still keep. `model` must not take
 * away the files that each seed of a single command has. */
static bool repeat_keeps_files(const struct trial *run,
                               const struct artifact_rule *rule)
{
    const struct sweep *sweep = run->sweep;
    if (run->of == nullptr) {
        return false;
    }
    size_t len = 0;
    AUTO_FREE struct trial **best = keep_best_now(sweep, &len);
    return trial_model_run(run->of) == run
           || (rule->implied && sweep->spec->once
               && keeps_work_files(sweep_newest(sweep)))
           || (run->state == TRIAL_FINISHED && rule_ranks_files(rule)
               && (trial_awaits_runs(run->of)
                   || is_among(best, len, rule->keep_len, run->of)));
}

void keep_decide(struct engine *engine,
                 const struct trial *trial,
                 struct effects *effects)
{
    const struct sweep_spec *spec = trial->sweep->spec;
    bool over = trial_state_is_final(trial->state) && !trial->excluded;
    if (over) {
        kept_files_trial_ended(engine, trial, effects);
    }
    for (size_t i = 0; i < spec->artifacts_len && over; i++) {
        const struct artifact_rule rule = keep_rule_at(trial->sweep, i);
        const struct keeping keeping = { engine, &rule, effects };
        bool is_ranked = rule.keep == KEEP_BEST && !repeat_keeps_files(trial, &rule);
        if (keeping.rule->keep == KEEP_LAST) {
            drop(&keeping, trial);
        } else if (is_ranked && spec->more_len > 0) {
            drop_beaten(&keeping, trial);
        } else if (is_ranked) {
            drop_loser(&keeping, trial);
        }
    }
}

/* ---- after an edit ---- */

struct trial **keep_best_now(const struct sweep *sweep, size_t *len_out)
{
    bool pareto = sweep->spec->more_len > 0;
    *len_out = pareto ? sweep->pareto.len : sweep->leaders.len;
    return mem_dup(pareto ? sweep->pareto.ptr : sweep->leaders.ptr,
                   *len_out * sizeof(struct trial *));
}

void keep_decide_again(struct engine *engine,
                       const struct sweep *sweep,
                       struct trial *const *before,
                       size_t len,
                       struct effects *effects)
{
    size_t now_len = 0;
    AUTO_FREE struct trial **now = keep_best_now(sweep, &now_len);
    if (len != now_len
        || (len > 0 && memcmp(before, now, len * sizeof(struct trial *)) != 0)) {
        kept_files_review(engine, sweep, effects);
    }
    for (size_t i = 0; i < sweep->spec->artifacts_len; i++) {
        const struct artifact_rule rule = keep_rule_at(sweep, i);
        const struct keeping keeping = { engine, &rule, effects };
        size_t most = keeping.rule->keep == KEEP_BEST ? keeping.rule->keep_len : 0;
        for (size_t k = 0; k < len && k < most; k++) {
            if (!is_among(now, now_len, most, before[k])) {
                drop(&keeping, before[k]);
            }
        }
    }
}
