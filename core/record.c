/* SPDX-License-Identifier: Apache-2.0 */
/* record.c – copying records.
 * Owns the knowledge of which members of each kind of record point elsewhere.
 * Does not know what records mean or where they are kept.
 *
 * record_clone runs the same walk twice: first to add up sizes, then to copy. So a
 * kind's pointers are listed in one place only.
 */
#include "core/record.h"

#include <math.h>
#include <string.h>

#include "base/assert.h"
#include "base/compiler.h"
#include "base/mem.h"
#include "base/num.h"
#include "core/pruner.h"

#define PACK_ALIGN ((size_t)8)

/* Room behind a record; base is NULL while sizes are added up. */
struct packer {
    unsigned char *base;
    size_t used;
};

/* Copies n bytes into the packer and gives where they lie now; in the counting pass
 * only counts and gives NULL. */
static void *pack_bytes(struct packer *packer, const void *bytes, size_t n)
{
    void *to = NULL;
    if (bytes == NULL) {
        return NULL;
    }
    if (packer->base != NULL) {
        to = packer->base + packer->used;
        memcpy(to, bytes, n);
    }
    packer->used += (n + PACK_ALIGN - 1) / PACK_ALIGN * PACK_ALIGN;
    return to;
}

static void pack_text(struct packer *packer, const char **text)
{
    const char *to =
        *text == NULL ? NULL : pack_bytes(packer, *text, strlen(*text) + 1);
    *text = to != NULL ? to : *text;
}

static void pack_notes(struct packer *packer, const struct rec_note **notes, size_t len)
{
    const struct rec_note *from = *notes;
    struct rec_note *to = pack_bytes(packer, from, len * sizeof *from);
    for (size_t i = 0; i < len; i++) {
        struct rec_note note = from[i];
        pack_text(packer, &note.name);
        pack_text(packer, &note.value);
        if (to != NULL) {
            to[i] = note;
        }
    }
    *notes = to != NULL ? to : from;
}

static void
pack_params(struct packer *packer, const struct rec_param **params, size_t len)
{
    const struct rec_param *from = *params;
    struct rec_param *to = pack_bytes(packer, from, len * sizeof *from);
    for (size_t i = 0; from != NULL && i < len; i++) {
        struct rec_param param = from[i];
        pack_text(packer, &param.name);
        pack_text(packer, &param.text);
        if (to != NULL) {
            to[i] = param;
        }
    }
    *params = to != NULL ? to : from;
}

/* A column without pointers in it. */
#define PACK_COLUMN(packer, column, n)                                                 \
    do {                                                                               \
        const void *packed_ = pack_bytes((packer), (column), (n) * sizeof *(column));  \
        (column) = packed_ != NULL ? packed_ : (column);                               \
    } while (0)

static void pack_points(struct packer *packer, struct rec_points *points)
{
    const char *const *from = points->names;
    const char **to = pack_bytes(packer, from, points->names_len * sizeof *from);
    for (size_t i = 0; i < points->names_len; i++) {
        const char *name = from[i];
        pack_text(packer, &name);
        if (to != NULL) {
            to[i] = name;
        }
    }
    points->names = to != NULL ? to : from;
    PACK_COLUMN(packer, points->name, points->len);
    PACK_COLUMN(packer, points->step, points->len);
    PACK_COLUMN(packer, points->time_ms, points->len);
    PACK_COLUMN(packer, points->value, points->len);
}

static void
pack_results(struct packer *packer, const struct rec_result **results, size_t len)
{
    const struct rec_result *from = *results;
    struct rec_result *to = pack_bytes(packer, from, len * sizeof *from);
    for (size_t i = 0; i < len; i++) {
        struct rec_result result = from[i];
        pack_text(packer, &result.metric);
        if (to != NULL) {
            to[i] = result;
        }
    }
    *results = to != NULL ? to : from;
}

static void pack_sweep_created(struct packer *packer, struct rec_sweep_created *created)
{
    pack_text(packer, &created->name);
    pack_text(packer, &created->metric);
    pack_notes(packer, &created->tags, created->tags_len);
    pack_text(packer, &created->text);
    pack_text(packer, &created->mlproject);
    pack_text(packer, &created->directory);
    pack_text(packer, &created->project);
    pack_text(packer, &created->user);
}

static void pack_sweep_edited(struct packer *packer, struct rec_sweep_edited *edited)
{
    pack_text(packer, &edited->text);
    pack_text(packer, &edited->mlproject);
    pack_notes(packer, &edited->tags, edited->tags_len);
    pack_text(packer, &edited->project);
}

static void pack_agent(struct packer *packer, struct rec_agent *agent)
{
    pack_text(packer, &agent->id);
    pack_text(packer, &agent->host);
    pack_text(packer, &agent->job);
    pack_text(packer, &agent->node);
}

static void pack_trial(struct packer *packer, struct rec_trial_created *created)
{
    PACK_COLUMN(packer, created->x, created->x_len);
    pack_params(packer, &created->params, created->params_len);
}

static void pack_prior(struct packer *packer, struct rec_prior *prior)
{
    PACK_COLUMN(packer, prior->x, prior->x_len);
    pack_results(packer, &prior->results, prior->results_len);
}

static void pack_taken(struct packer *packer, struct rec_taken *taken)
{
    pack_notes(packer, &taken->notes, taken->len);
    pack_params(packer, &taken->params, taken->len);
}

static void pack_project(struct packer *packer, struct rec_project *project)
{
    pack_text(packer, &project->project);
    pack_notes(packer, &project->tags, project->tags_len);
}

static void pack_ranking(struct packer *packer, struct keep_ranking *ranking)
{
    PACK_COLUMN(packer, ranking->trials, ranking->len);
    pack_text(packer, &ranking->pattern);
}

static void pack_state(struct packer *packer, struct rec_trial_state *state)
{
    pack_results(packer, &state->results, state->results_len);
}

static void pack_body(struct packer *packer, struct record *record)
{
    switch (record->kind) {
    case REC_SWEEP_CREATED:
        pack_sweep_created(packer, &record->as.sweep_created);
        return;
    case REC_SWEEP_EDITED:
        pack_sweep_edited(packer, &record->as.sweep_edited);
        return;
    case REC_PROJECT:
        pack_project(packer, &record->as.project);
        return;
    case REC_AGENT:
        pack_agent(packer, &record->as.agent);
        return;
    case REC_TRIAL_CREATED:
        pack_trial(packer, &record->as.trial_created);
        return;
    case REC_TAKEN:
        pack_taken(packer, &record->as.taken);
        return;
    case REC_PRIOR:
        pack_prior(packer, &record->as.prior);
        return;
    case REC_TRIAL_STATE:
        pack_state(packer, &record->as.trial_state);
        return;
    case REC_ENDED:
        pack_results(packer, &record->as.ended.results, record->as.ended.results_len);
        return;
    case REC_POINTS:
        pack_points(packer, &record->as.points);
        return;
    case REC_NOTES:
        pack_notes(packer, &record->as.notes.notes, record->as.notes.len);
        return;
    case REC_LOG:
        PACK_COLUMN(packer, record->as.log.data, record->as.log.len);
        return;
    case REC_STOP_REQUESTED:
        pack_text(packer, &record->as.stop_requested.verdict.rule);
        return;
    case REC_ASSIGNED:
        pack_text(packer, &record->as.assigned.promotion.rule);
        return;
    case REC_ARTIFACTS_DROPPED:
        pack_text(packer, &record->as.artifacts_dropped.path);
        return;
    case REC_FILES_RANKED:
        pack_ranking(packer, &record->as.files_ranked);
        return;
    case REC_POOL:
    case REC_JOB:
        pack_text(packer, record->kind == REC_POOL ? &record->as.pool.text
                                                   : &record->as.job.id);
        return;
    case REC_MODEL:
    case REC_EXCLUDED:
    case REC_POPULATION:
    case REC_PACKING:
    case REC_RUNG:
    case REC_SESSION:
    case REC_SWEEP_STATE:
    case REC_STARTED:
    case REC_REQUEUED:
    case REC_ADOPTED:
    case REC_LATE_END:
    case REC_MARK:
    case REC_AGENT_STATE:
    case RECORD_KIND_NR:
        return;
    }
}

static void pack_record(struct packer *packer, struct record *record)
{
    pack_text(packer, &record->cause);
    pack_body(packer, record);
}

struct record *record_clone(const struct record *record)
{
    struct packer packer = {};
    struct record counted = *record;
    pack_record(&packer, &counted);
    struct record *copy = mem_alloc(sizeof *copy + packer.used);
    *copy = *record;
    size_t expected = packer.used;
    packer = (struct packer){ .base = (unsigned char *)(copy + 1) };
    pack_record(&packer, copy);
    ASSERT(packer.used == expected);
    return copy;
}

void record_destroy(struct record *record)
{
    mem_free(record);
}

#define CASE_RECORD(suffix, number)                                                    \
    case REC_##suffix:                                                                 \
        return #suffix;

const char *record_kind_name(enum record_kind kind)
{
    switch (kind) {
        RECORD_KINDS(CASE_RECORD)
    case RECORD_KIND_NR:
        break;
    }
    UNREACHABLE();
}

void verdict_print(const struct rec_verdict *verdict,
                   const char *metric,
                   struct strbuf *out)
{
    char value[NUM_TEXT_SIZE];
    char limit[NUM_TEXT_SIZE];
    num_format_f64_about(verdict->value, value);
    num_format_f64_about(verdict->threshold, limit);
    if (strcmp(value, limit) == 0
        && verdict->value
               != verdict->threshold) { /* one is worse, which must be seen */
        num_format_f64(verdict->value, value);
        num_format_f64(verdict->threshold, limit);
    }
    strbuf_adds(out, verdict->rule);
    if (verdict->rung >= 0) {
        strbuf_addf(out, " at rung %d", verdict->rung);
    }
    if (strcmp(verdict->rule, "patience") == 0) { /* its value is not the step's */
        strbuf_addf(out, ": by step %lld, the best recent %s is %s, and had to beat %s",
                    (long long)verdict->step, metric, value, limit);
        return;
    }
    strbuf_addf(out, ": %s %s at step %lld", metric, value, (long long)verdict->step);
    bool by_forecast =
        verdict->has_forecast && strcmp(verdict->rule, PRUNER_HALVING) != 0;
    if (by_forecast && verdict->rung >= 0) {
        strbuf_adds(out, " is far behind the other trials and not improving");
    } else if (by_forecast && !isnan(verdict->threshold)) {
        strbuf_adds(out, " is worse than all finished trials at that point");
    } else if (by_forecast) {
        num_format_f64_about(verdict->forecast, limit);
        strbuf_addf(out, "; the forecast result %s is unlikely to be among the best",
                    limit);
    } else if (!isnan(verdict->threshold) && !isnan(verdict->value)
               && strcmp(verdict->rule, "threshold") == 0) {
        /* Its limit may be on the good side. */
        strbuf_addf(out, " is %s %s",
                    verdict->value > verdict->threshold ? "above" : "below", limit);
    } else if (!isnan(verdict->threshold)) {
        bool tied = verdict->value == verdict->threshold;
        strbuf_addf(out, " is %s than %s", tied ? "no better" : "worse", limit);
    } else if (!isnan(verdict->value) && verdict->rung >= 0) {
        strbuf_adds(out, ", where nobody goes on yet");
    }
    if (verdict->compared > 0) {
        strbuf_addf(out, " (%u compared)", verdict->compared);
    }
}
