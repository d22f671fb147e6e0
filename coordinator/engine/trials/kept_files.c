/* SPDX-License-Identifier: Apache-2.0 */
/* kept_files.c – passes the ranking of trials to the store for `keep_files`
 * (core/keep_plan.h), and warns when their files do not fit. */
#include "coordinator/engine/trials/trials.h"

#include "base/minmax.h"
#include "coordinator/engine/apply/apply.h"
#include "coordinator/engine/apply/seeds.h"
#include "coordinator/engine/cells.h"
#include "coordinator/engine/curves/continuation.h"
#include "coordinator/engine/curves/overrun.h"
#include "coordinator/engine/engine_sweep.h"
#include "coordinator/engine/trials/population.h"
#include "core/spec/spec_config.h"
#include "core/work_files.h"

bool keeps_work_files(const struct revision *revision)
{
    return (revision->spec->keep_files.best > 0 || revision->spec->population != NULL)
           && project_copies(&revision->spec->project, revision->project != NULL);
}

bool keeps_checkpoints(const struct sweep_spec *spec)
{
    return (spec->keep_files.bytes > 0 || spec->population != NULL)
           && !spec->run.keeps_checkpoint_dir
           && (spec->run.checkpoint != CHECKPOINT_NONE
               || spec_uses(spec, PLACEHOLDER_CHECKPOINT_DIR));
}

/* 0: no files are deleted. The best trial keeps its checkpoint even with
 * `keep_files: false`, because that may be the only model. */
static uint32_t trials_kept(const struct sweep *sweep)
{
    const struct sweep_spec *spec = sweep->spec;
    if (spec->once
        || (!keeps_work_files(sweep_newest(sweep)) && !keeps_checkpoints(spec)
            && !sweep->writes_files)) {
        return 0;
    }
    return spec->keep_files.best > 0 ? spec->keep_files.best : 1;
}

bool attempt_discards_files(const struct attempt *attempt)
{
    const struct sweep *sweep = attempt->trial->sweep;
    const struct sweep_spec *spec = sweep->spec;
    if (attempt->stop != STOP_PRUNED || attempt_may_return(attempt)
        || sweep->best == NULL || spec->population != NULL
        || attempt_overruns(attempt)) {
        return false;
    }
    uint32_t kept = trials_kept(sweep);
    for (size_t i = 0; i < spec->artifacts_len; i++) {
        const struct artifact_rule rule = keep_rule_at(sweep, i);
        if (rule.keep != KEEP_BEST) {
            return false;
        }
        kept = MAX_OF(rule.keep_len, kept);
    }
    double value = 0;
    int64_t step = 0;
    if (!objective_keeps_best(&spec->objective)
        || !attempt_result(attempt, 0, &value, &step)) {
        return true;
    }
    /* The winner's model matters even if the program stores it elsewhere. */
    kept = kept > 0 ? kept : 1;
    return results_len(spec) == 1 && sweep->leaders.len >= kept
           && objective_better(&spec->objective, sweep->leaders.ptr[kept - 1]->value,
                               value);
}

/* ---- the ranking ---- */

struct ranking_draft {
    VEC(struct keep_entry) trials;
    const struct artifact_rule *rule; /* NULL: for `keep_files` */
    size_t first, leaders;            /* of the sweep that is being added */
    bool is_short;                    /* of space */
};

static bool has_open_repeats(const struct trial *trial)
{
    bool found = false;
    for (size_t i = 0; trial->runs != NULL && i < trial->runs->more.len; i++) {
        found |= !trial_state_is_final(trial->runs->more.ptr[i]->state);
    }
    return found;
}

static void add_trial(struct ranking_draft *ranking,
                      const struct trial *trial,
                      enum keep_standing standing)
{
    struct keep_entry ranked = {
        .run = trial->run_key,
        .sweep = trial->sweep->key,
        .rank = (uint32_t)(ranking->trials.len - ranking->first),
        .standing = has_open_repeats(trial) || member_needs_files(trial) ? STANDING_BEST
                                                                         : standing
    };
    vec_push(&ranking->trials, ranked);
}

enum repeat_kinds {
    REPEATS_OF_FILE = 1,
    REPEATS_OF_CONFIRM = 2,
    REPEATS_ALL = 3
};

/* Its further seeds. The rules of `artifacts` apply to whole trials. */
static void add_repeats(struct ranking_draft *ranking,
                        const struct trial *trial,
                        enum repeat_kinds kinds,
                        enum keep_standing standing)
{
    for (uint32_t i = 1; ranking->rule == nullptr && i < trial_run_count(trial); i++) {
        const struct trial *run = trial_run_at(trial, i);
        if (run->state == TRIAL_FINISHED
            && (kinds & (run->is_extra ? REPEATS_OF_CONFIRM : REPEATS_OF_FILE)) != 0) {
            add_trial(ranking, run, standing);
        }
    }
}

/* On a Pareto front, or without an objective, no trial is better than another. Only the
 * best trial's `repeats` get space before the first seeds of the others. The runs of
 * `winnow confirm` do not, because it may make one of those the winner. */
static void add_leaders(struct ranking_draft *ranking, const struct sweep *sweep)
{
    bool are_equal = sweep->spec->more_len > 0 || sweep->spec->no_objective;
    uint32_t kept =
        ranking->rule != NULL ? ranking->rule->keep_len : trials_kept(sweep);
    size_t len = 0;
    AUTO_FREE struct trial **best = keep_best_now(sweep, &len);
    ranking->first = ranking->trials.len;
    bool is_open = false; /* then `winnow confirm` may still make any trial win */
    for (size_t i = 0; i < len; i++) {
        is_open |= has_open_repeats(best[i]);
        add_trial(ranking, best[i],
                  i >= kept             ? STANDING_LOSER
                  : i == 0 || are_equal ? STANDING_BEST
                                        : STANDING_RUNNER_UP);
        if (i == 0) {
            add_repeats(ranking, best[i], REPEATS_OF_FILE, STANDING_RUNNER_UP);
        }
    }
    for (size_t i = 0; i < len; i++) {
        add_repeats(ranking, best[i], i == 0 ? REPEATS_OF_CONFIRM : REPEATS_ALL,
                    i < kept || is_open ? STANDING_RUNNER_UP : STANDING_LOSER);
    }
    ranking->leaders = ranking->trials.len - ranking->first;
}

/* A trial whose repeats failed or were cancelled keeps its files for a retry. One that
 * has no rank yet keeps those of its further seeds, unless space is short. */
static void add_unless_leader(struct ranking_draft *ranking, const struct trial *trial)
{
    bool adds = trial_state_is_final(trial->state) && !trial->excluded
                && (trial->runs == NULL || trial->state == TRIAL_FINISHED);
    for (size_t i = 0; adds && i < ranking->leaders; i++) {
        adds = ranking->trials.ptr[ranking->first + i].run != trial->run_key;
    }
    if (adds) {
        add_trial(ranking, trial, STANDING_LOSER);
        add_repeats(ranking, trial, REPEATS_ALL, STANDING_LOSER);
    } else if (ranking->is_short && trial_awaits_runs(trial)) {
        add_repeats(ranking, trial, REPEATS_ALL, STANDING_RUNNER_UP);
    }
}

static void add_sweep(struct ranking_draft *ranking, const struct sweep *sweep)
{
    if (ranking->rule != NULL || trials_kept(sweep) > 0) {
        add_leaders(ranking, sweep);
        for (size_t i = 0; i < sweep->trials.len; i++) {
            add_unless_leader(ranking, sweep->trials.ptr[i]);
        }
    }
}

/* The rankings of a long sweep omit most losers, so the store cannot add up their
 * files, and each gets an equal share of the size. */
static uint64_t loser_bytes(const struct sweep *sweep)
{
    const struct keep_files *keep = &sweep->spec->keep_files;
    uint64_t trials =
        MAX_OF((uint64_t)sweep->trials_total, (uint64_t)sweep->trials.len);
    if (keep->best == 0 || sweep->spec->population != nullptr) {
        return 0;
    }
    return trials > ARTIFACT_KEEP_MAX ? MIN_OF(keep->others_bytes, keep->bytes / trials)
                                      : keep->others_bytes;
}

/* Frees the ranking. `reason` has the run and the shortage. */
static void emit_ranking(struct engine *engine,
                         const struct sweep *sweep,
                         struct ranking_draft *ranking,
                         struct keep_ranking reason,
                         struct effects *effects)
{
    reason.trials = ranking->trials.ptr;
    reason.len = ranking->trials.len;
    reason.size = ranking->rule != NULL ? UINT64_MAX : sweep->spec->keep_files.bytes;
    reason.pattern = ranking->rule != NULL ? ranking->rule->path : NULL;
    reason.loser_bytes = ranking->rule != nullptr ? 0 : loser_bytes(sweep);
    struct record record = { .kind = REC_FILES_RANKED,
                             .key.sweep = sweep->key,
                             .as.files_ranked = reason };
    if (reason.len > 0) {
        engine_emit(engine, effects, &record);
    }
    vec_fini(&ranking->trials);
}

static void review_rule(struct engine *engine,
                        const struct sweep *sweep,
                        const struct artifact_rule *rule,
                        struct keep_ranking reason,
                        struct effects *effects)
{
    struct ranking_draft ranking = { .rule = rule, .is_short = reason.shortage > 0 };
    const struct cells *matrix = reason.shortage > 0 ? sweep->matrix : NULL;
    add_sweep(&ranking, sweep);
    for (size_t i = 0; matrix != NULL && i < matrix->all.len; i++) {
        if (matrix->all.ptr[i] != sweep) {
            add_sweep(&ranking, matrix->all.ptr[i]);
        }
    }
    emit_ranking(engine, sweep, &ranking, reason, effects);
}

void kept_files_review(struct engine *engine,
                       const struct sweep *sweep,
                       struct effects *effects)
{
    review_rule(engine, sweep, NULL, (struct keep_ranking){ .run = 0 }, effects);
}

static void review_all_rules(struct engine *engine,
                             const struct sweep *sweep,
                             uint64_t run,
                             uint64_t shortage,
                             struct effects *effects)
{
    const struct keep_ranking reason = { .run = run, .shortage = shortage };
    review_rule(engine, sweep, NULL, reason, effects);
    for (size_t i = 0; i < sweep->spec->artifacts_len; i++) {
        const struct artifact_rule rule = keep_rule_at(sweep, i);
        if (rule_ranks_files(&rule)) {
            review_rule(engine, sweep, &rule, reason, effects);
        }
    }
}

void kept_files_edited(struct engine *engine,
                       const struct sweep *sweep,
                       const struct keep_files *before,
                       struct effects *effects)
{
    const struct keep_files *now = &sweep->spec->keep_files;
    if (now->best < before->best || now->bytes < before->bytes
        || now->others_bytes < before->others_bytes) {
        review_all_rules(engine, sweep, 0, 0, effects);
    }
}

/* attempt: the one whose files replace them, or 0 to drop them all. */
static void drop_files(struct engine *engine,
                       const struct trial *run,
                       const char *pattern,
                       uint32_t attempt,
                       struct effects *effects)
{
    struct record record = {
        .kind = REC_ARTIFACTS_DROPPED,
        .key = { .sweep = run->sweep->key, .trial = run->number, .attempt = attempt },
        .run_key = run->run_key,
        .as.artifacts_dropped.path = pattern
    };
    engine_emit(engine, effects, &record);
}

/* A finished one keeps its files as long as its trial does. */
static void
end_repeat(struct engine *engine, const struct trial *repeat, struct effects *effects)
{
    if (keeps_work_files(sweep_newest(repeat->sweep))
        && repeat->state != TRIAL_FINISHED) {
        drop_files(engine, repeat, WORK_FILES_PATTERN, 0, effects);
    }
    if (repeat->of->state == TRIAL_FINISHED) {
        kept_files_review(engine, repeat->sweep, effects);
    }
}

/* The last attempt has stored all files that followed the trial, so the others were
 * removed by the program or half written. Only with `auto` and `pbt` do all files
 * follow a trial to another machine. */
static void drop_earlier_attempts(struct engine *engine,
                                  const struct trial *trial,
                                  struct effects *effects)
{
    const struct sweep_spec *spec = trial->sweep->spec;
    if (trial->newest > 1
        && (spec->run.checkpoint == CHECKPOINT_AUTO || spec->population != NULL)
        && (trial->state == TRIAL_FINISHED || trial->state == TRIAL_PRUNED)) {
        drop_files(engine, trial, WORK_FILES_PATTERN, trial->newest, effects);
        drop_files(engine, trial, CHECKPOINT_FILES_PATTERN, trial->newest, effects);
    }
}

void kept_files_drop_saves(struct engine *engine,
                           const struct trial *trial,
                           struct effects *effects)
{
    if (trial->sweep->spec->run.checkpoint == CHECKPOINT_AUTO) {
        drop_files(engine, trial, RESUME_FILES_PATTERN, 0, effects);
    }
}

uint32_t engine_trial_rank(const struct engine *engine, uint32_t key, uint32_t number)
{
    const struct sweep *sweep = engine_sweep(engine, key);
    size_t len = 0;
    AUTO_FREE struct trial **best = sweep != NULL ? keep_best_now(sweep, &len) : NULL;
    for (uint32_t i = 0; i < len; i++) {
        if (best[i]->number == run_of_number(number).trial) {
            return sweep->spec->more_len > 0 ? 0 : i;
        }
    }
    return UINT32_MAX;
}

void kept_files_trial_ended(struct engine *engine,
                            const struct trial *trial,
                            struct effects *effects)
{
    const struct sweep *sweep = trial->sweep;
    struct ranking_draft ranking = { .first = 0 };
    drop_earlier_attempts(engine, trial, effects);
    if (trial->state == TRIAL_FINISHED || trial->state == TRIAL_PRUNED) {
        kept_files_drop_saves(engine, trial, effects);
    }
    if (trials_kept(sweep) == 0 || member_needs_files(trial)) {
        return;
    }
    if (trial->of != NULL) {
        end_repeat(engine, trial, effects);
    } else if (sweep->trials.len <= ARTIFACT_KEEP_MAX
               || sweep->counts[TRIAL_FINISHED] == (trial->state == TRIAL_FINISHED)) {
        /* Until there is a result, failed and pruned trials may have files. */
        add_sweep(&ranking, sweep);
    } else {
        add_leaders(&ranking, sweep);
        for (size_t i = 0; i < sweep->left.len; i++) {
            add_unless_leader(&ranking, sweep->left.ptr[i]);
        }
        add_unless_leader(&ranking, trial);
    }
    emit_ranking(engine, sweep, &ranking,
                 (struct keep_ranking){ .run = trial->run_key }, effects);
}

/* ---- warnings ---- */

void keep_forward_warnings(struct engine *engine,
                           const struct trial *trial,
                           const struct rec_notes *notes,
                           struct effects *effects)
{
    static const char *const names[] = { TAG_FILES_DISCARDED,   TAG_FILES_SHARED,
                                         TAG_FILES_REPEATED,    TAG_FILES_REPLACED,
                                         TAG_FILES_LINKED,      TAG_FILES_CHANGED,
                                         TAG_SAVES_UNPROTECTED, TAG_SAVES_CUT,
                                         TAG_SAVES_UNUSED,      TAG_SAVES_OVERRUN,
                                         TAG_POPULATION_SAVES,  TAG_POPULATION_PACE };
    struct sweep *sweep = trial->sweep;
    for (size_t i = 0; i < notes->len; i++) {
        const struct rec_note *note = &notes->notes[i];
        for (size_t k = 0; note->kind == NOTE_TAG && k < ARRAY_LEN(names); k++) {
            if (strcmp(note->name, names[k]) != 0
                || (sweep->file_warnings & 1u << k) != 0) {
                continue;
            }
            struct record record = { .kind = REC_PROJECT,
                                     .key = { .sweep = sweep->key },
                                     .run_key = sweep->run_key,
                                     .as.project = { .tags = note, .tags_len = 1 } };
            sweep->file_warnings |= 1u << k;
            engine_emit(engine, effects, &record);
        }
    }
}

/* How many trials of a sweep will keep files of that size, at least. */
static uint64_t expected_keepers(const struct sweep *sweep,
                                 const struct ev_files *files)
{
    uint64_t kept = sweep->trials_total > 0 ? sweep->trials_total : ARTIFACT_KEEP_MAX;
    if (files->kept_bytes > files->bytes / 2) {
        kept = sweep->spec->keep_files.bytes / files->kept_bytes;
        return kept == 0 ? 1 : MIN_OF(kept, trials_kept(sweep));
    }
    for (size_t i = 0; i < sweep->spec->artifacts_len; i++) {
        const struct artifact_rule rule = keep_rule_at(sweep, i);
        kept = rule.keep == KEEP_BEST && rule.keep_len < kept ? rule.keep_len : kept;
    }
    return kept;
}

/* Once for a sweep or matrix, assuming that all trials write as much as this one. */
static void warn_if_too_large(struct sweep *sweep,
                              const struct ev_files *files,
                              struct effects *effects)
{
    const struct cells *matrix = sweep->matrix;
    struct sweep *first = matrix != NULL ? matrix->all.ptr[0] : sweep;
    if (first->has_size_forecast || sweep->counts[TRIAL_FINISHED] == 0
        || files->bytes == 0) {
        return;
    }
    first->has_size_forecast = true;
    uint64_t kept = expected_keepers(sweep, files);
    uint64_t further = 0; /* trials that will keep files */
    for (size_t i = 0; i < (matrix != NULL ? matrix->all.len : 1); i++) {
        const struct sweep *cell = matrix != NULL ? matrix->all.ptr[i] : sweep;
        uint64_t most = cell->trials_total > 0 && cell->trials_total < kept
                            ? cell->trials_total
                            : kept;
        uint64_t done = cell->counts[TRIAL_FINISHED];
        further += cell->state == SWEEP_RUNNING && most > done ? most - done : 0;
    }
    uint64_t room = MIN_OF(files->disk_free, files->quota_free);
    if (further * files->bytes <= room) {
        return;
    }
    char sizes[3][NUM_TEXT_SIZE];
    num_format_size_about(files->bytes, sizes[0]);
    num_format_size_about(further * files->bytes, sizes[1]);
    num_format_size_about(room, sizes[2]);
    engine_warn(
        effects, sweep->holder,
        mem_printf("the files of this %s will not fit: a trial wrote %s, so those that "
                   "it keeps need %s more, but %s has %s free",
                   matrix != NULL ? "matrix" : "sweep", sizes[0], sizes[1],
                   room == files->disk_free ? "the home's disk" : "--artifact-quota",
                   sizes[2]));
}

static void warn_of_refusal(struct sweep *sweep,
                            const struct ev_files *files,
                            struct effects *effects)
{
    const struct trial *trial = sweep_trial(sweep, files->trial);
    if (trial != NULL && sweep->refused_run != files->run
        && (trial == sweep->best || sweep->refused_run == 0)) {
        sweep->refused_run = files->run;
        engine_warn(effects, sweep->holder,
                    mem_printf("the files of trial %u are not stored: %s", files->trial,
                               files->refusal));
    }
}

void engine_on_files(struct engine *engine,
                     const struct ev_files *files,
                     struct effects *effects)
{
    struct sweep *sweep = engine_sweep(engine, files->sweep);
    if (sweep == NULL || sweep->misfit) {
        return;
    }
    sweep->writes_to_home_disk |= files->is_on_home_disk;
    review_all_rules(engine, sweep, files->run, files->shortage, effects);
    if (files->refusal != NULL) {
        warn_of_refusal(sweep, files, effects);
    }
    warn_if_too_large(sweep, files, effects);
    /* Otherwise the next trial would fail when it saves, and lose its training. */
    bool continues = sweep->state == SWEEP_RUNNING
                     || (sweep->matrix != NULL && !cells_are_at_rest(sweep->matrix));
    uint64_t needed = files->bytes * (sweep->occupying > 0 ? sweep->occupying : 1);
    if (sweep->writes_to_home_disk && continues && needed > files->disk_free) {
        review_all_rules(engine, sweep, 0, needed - files->disk_free, effects);
    }
}

void kept_files_disk_full(struct engine *engine,
                          const struct trial *trial,
                          bool fills_disks,
                          const char *why,
                          struct effects *effects)
{
    struct sweep *sweep = trial->sweep;
    if (sweep->writes_to_home_disk) {
        review_all_rules(engine, sweep, 0, UINT64_MAX, effects);
    }
    /* Further attempts would be wasted. */
    if (fills_disks && trial->state == TRIAL_QUEUED && sweep->state == SWEEP_RUNNING) {
        AUTO_FREE char *cause = mem_printf("trial %u needs more free space: %s",
                                           run_of_number(trial->number).trial, why);
        engine_set_sweep_state(engine, sweep, SWEEP_PAUSED, cause, effects);
    }
}
