/* SPDX-License-Identifier: Apache-2.0 */
/* pace.c – measures what a level of GPU sharing gains over the one before.
 *
 * Parameters change what a trial costs, so the best evidence is how much a trial slows
 * down when the level changes under it. Where trials report too rarely for that,
 * different trials are compared, until the difference exceeds its standard error. */
#include "coordinator/engine/schedule/packing.h"

#include <math.h>

#include "base/minmax.h"
#include "coordinator/engine/schedule/schedule.h"

/* A shorter measurement shows mostly the jitter of the program's output. */
#define PACE_MS_MIN 1000
#define PACE_MS_MAX 10000
/* Trials for a comparison of different ones; with the most, the means decide. */
#define COMPARED_MIN 4
#define COMPARED_MAX 16

static void add_log(struct log_sums *sums, double value)
{
    sums->count++;
    sums->sum += log(value);
    sums->squares += log(value) * log(value);
}

/* Whether all that the level has added to the GPU is past its imports. */
static bool has_started_up(const struct gpu_level *level, const struct attempt *attempt)
{
    bool found = level->state.from == 0 || level->state.from > level->state.level;
    LIST_FOREACH (link, &attempt->agent->attempts) {
        const struct attempt *other = container_of(link, struct attempt, agent_node);
        found |= other->gpu_mask == attempt->gpu_mask && other->seen.len > 0
                 && other->pace.began_in == level->now.number;
    }
    return found;
}

void pace_begin(struct attempt *attempt)
{
    const struct gpu_level *level =
        attempt->packing != nullptr
            ? packing_find(attempt->packing, attempt->agent, attempt_device(attempt))
            : nullptr;
    attempt->pace.began_in = level != nullptr ? level->now.number : 0;
}

/* A program that is slow to start runs for long enough to be measured better. */
static double measuring_ms(const struct attempt *attempt)
{
    double start_up_ms = attempt->start_ms > 0 ? (double)attempt->first_report_ms
                                                     - (double)attempt->start_ms
                                               : 0;
    return fmin(fmax(start_up_ms / 2, PACE_MS_MIN), PACE_MS_MAX);
}

void pace_see_report(struct gpu_level *level, struct attempt *attempt)
{
    struct pace *pace = &attempt->pace;
    if (attempt->seen.len == pace->last_reports) {
        return;
    }
    if (pace->period != level->now.number) {
        bool is_known = pace->is_counted && pace->period == level->before.number;
        *pace = (struct pace){ .began_in = pace->began_in,
                               .period = level->now.number,
                               .earlier = is_known ? pace->ms / pace->reports : 0,
                               .peak_mib = pace->peak_mib };
    }
    bool is_full =
        attempt_crowd(attempt) == level->state.level && has_started_up(level, attempt);
    if (is_full && pace->was_full && attempt->last_report_ms >= pace->last_ms) {
        pace->ms += (double)attempt->last_report_ms - (double)pace->last_ms;
        pace->reports += (double)(attempt->seen.len - pace->last_reports);
    }
    pace->was_full = is_full;
    pace->last_ms = attempt->last_report_ms;
    pace->last_reports = attempt->seen.len;
    if (!pace->is_counted && pace->ms >= measuring_ms(attempt)) {
        pace->is_counted = true;
        add_log(&level->now.paces, pace->ms / pace->reports);
        if (pace->earlier > 0) {
            add_log(&level->now.slowdowns, pace->ms / pace->reports / pace->earlier);
        }
    }
    level->now.peak_mib = MAX_OF(level->now.peak_mib, pace->peak_mib);
}

void pace_see_end(struct gpu_level *level,
                  const struct attempt *attempt,
                  const struct rec_ended *ended)
{
    struct packing *packing = attempt->packing;
    struct period *now = &level->now;
    uint32_t crowd = attempt_crowd(attempt);
    double ms = (double)attempt_ran_ms(attempt, ended);
    double reports = (double)attempt->seen.len;
    uint64_t host_mib = ended->max_rss_bytes >> 20;
    packing->host_mib = MAX_OF(packing->host_mib, host_mib);
    if (crowd > level->state.level) { /* what is left of a higher level */
        return;
    }
    now->failed += ended->gpu_was_shared;
    now->peak_mib = MAX_OF(now->peak_mib, attempt->pace.peak_mib);
    if (!ended->has_value) {
        return;
    }
    now->ended++;
    now->peak_mib_sum += attempt->pace.peak_mib;
    bool is_whole = ended->end == END_EXITED && !attempt->trial->resumed && ms > 0;
    if (is_whole && crowd == level->state.level
        && (attempt->pace.began_in == now->number || !attempt->has_shared_gpu)) {
        add_log(&now->durations, ms);
    }
    double span_ms = (double)attempt->last_report_ms - (double)attempt->first_report_ms;
    if (reports > 1 && span_ms >= PACE_MS_MIN) {
        packing->training_ms += fmin(span_ms * reports / (reports - 1), ms);
        packing->whole_ms += ms;
    }
}

void pace_see_load(const struct agent *agent)
{
    const struct gpu_load *load = &agent->gpu_load;
    LIST_FOREACH (link, &agent->attempts) {
        struct attempt *attempt = container_of(link, struct attempt, agent_node);
        if (attempt->packing != nullptr && !attempt->suspect) {
            /* Containers hide which process holds how much. */
            uint32_t mib =
                load->used_mib[attempt_device(attempt)] / attempt_crowd(attempt);
            attempt->pace.peak_mib = MAX_OF(attempt->pace.peak_mib, mib);
            attempt->packing->host_mib =
                MAX_OF(attempt->packing->host_mib, load->host_mib);
        }
    }
}

/* The first trials to finish are the cheap ones, so two rounds are needed. */
static bool has_durations(const struct gpu_level *level)
{
    return level->now.durations.count > 2.0 * level->state.level;
}

bool level_is_measured(const struct gpu_level *level)
{
    return level->now.paces.count >= level->state.level || has_durations(level);
}

bool level_lacks_baseline(const struct gpu_level *level)
{
    return level->now.slowdowns.count == 0 && level->now.paces.count > 0
           && level->before.paces.count < COMPARED_MIN;
}

/* A logarithm, and its standard error. */
struct slowdown {
    double mean, error;
};

static struct slowdown compare_trials(const struct log_sums *a,
                                      const struct log_sums *b)
{
    double squares = a->squares - a->sum * a->sum / a->count + b->squares
                     - b->sum * b->sum / b->count;
    double variance = fmax(squares, 0) / (a->count + b->count - 2);
    return (struct slowdown){
        .mean = a->sum / a->count - b->sum / b->count,
        .error = a->count < COMPARED_MAX
                     ? sqrt(variance / a->count + variance / b->count)
                     : 0,
    };
}

double level_ratio(const struct packing *packing,
                   const struct gpu_level *level,
                   double threshold)
{
    const struct period *now = &level->now;
    const struct period *before = &level->before;
    /* Only this part of a trial slows down: start-ups overlap without the GPU. */
    double part = packing->whole_ms > 0 ? packing->training_ms / packing->whole_ms : 1;
    bool has_paces = now->paces.count >= level->state.level;
    struct slowdown slowdown = {};
    if (has_paces && now->slowdowns.count > 0) {
        slowdown.mean = now->slowdowns.sum / now->slowdowns.count;
    } else if (has_paces && now->paces.count >= COMPARED_MIN
               && before->paces.count > 0) {
        slowdown = compare_trials(&now->paces, &before->paces);
    } else if (has_durations(level) && before->durations.count > 0) {
        slowdown = compare_trials(&now->durations, &before->durations);
        part = 1;
    } else {
        return 0;
    }
    double more = (double)level->state.level / level->state.from;
    double least = more / (1 - part + part * exp(slowdown.mean + slowdown.error));
    double most = more / (1 - part + part * exp(slowdown.mean - slowdown.error));
    return least < threshold && most >= threshold
               ? 0
               : more / (1 - part + part * exp(slowdown.mean));
}
