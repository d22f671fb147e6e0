/* SPDX-License-Identifier: Apache-2.0 */
/* usage.c – what a trial uses, as points of its run.
 *
 * Owns their names (docs/reference/agents.md lists them). Where MLflow's own client has
 * a name for the same thing it is used, so that its pages draw them together. Knows the
 * news of the helper and who else measures. Does not know what becomes of points. */
#include "agent/usage.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

#include "agent/agent_internal.h"
#include "agent/saves/attempt/checkpoint.h"
#include "base/minmax.h"
#include "base/sys/clock.h"
#include "core/spec/sweep_spec.h"

#define MB 1e6
/* "system/gpu_63_memory_usage_percentage" and room. */
#define NAME_SIZE 48
/* Of the trial and the machine, and of each GPU. */
#define POINTS_MAX (5 + 4 * GPUS_PER_AGENT_MAX)

struct points {
    int64_t step;
    int64_t time_ms;
    size_t len;
    struct agent_point items[POINTS_MAX];
    char names[POINTS_MAX][NAME_SIZE];
};

static void points_init(struct points *points, uint64_t wall_ms)
{
    points->step = (int64_t)(wall_ms / MS_PER_S);
    points->time_ms = clock_wall().ms;
    points->len = 0;
}

/* What is not known is left out. */
PRINTF_LIKE(3, 4)
static void add(struct points *points, double value, const char *fmt, ...)
{
    if (isnan(value)) {
        return;
    }
    ASSERT(points->len < POINTS_MAX);
    char *name = points->names[points->len];
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(name, NAME_SIZE, fmt, args);
    va_end(args);
    points->items[points->len++] = (struct agent_point){
        .name = name, .step = points->step, .time_ms = points->time_ms, .value = value
    };
}

static void tell(struct trial *trial, const struct points *points)
{
    struct agent_event event = { .kind = AGENT_EV_POINTS, .serial = trial->serial };
    event.as.points.points = points->items;
    event.as.points.len = points->len;
    if (points->len > 0) {
        agent_feed(trial->agent, &event);
    }
}

/* Numbered as the trial sees them. */
static void add_gpus(struct points *points, const struct trial *trial)
{
    struct agent *agent = trial->agent;
    const struct gpus *gpus = &agent->resources.gpus;
    unsigned own = 0;
    for (size_t i = 0; i < gpus->len; i++) {
        if ((trial->gpu_mask >> gpus->numbers[i] & 1) == 0) {
            continue;
        }
        const struct gpu_device *device =
            gpu_sample_find(&agent->gpus.sample, gpus->names[i]);
        if (device != NULL) {
            add(points, device->busy_percent,
                SYSTEM_METRICS "gpu_%u_utilization_percentage", own);
            add(points, device->used_mib * 1024 * 1024 / MB,
                SYSTEM_METRICS "gpu_%u_memory_usage_megabytes", own);
            add(points, 100 * device->used_mib / device->total_mib,
                SYSTEM_METRICS "gpu_%u_memory_usage_percentage", own);
            add(points, device->power_w, SYSTEM_METRICS "gpu_%u_power_usage_watts",
                own);
        }
        own++;
    }
}

void usage_tell_now(struct trial *trial, const struct helper_news *news)
{
    struct agent *agent = trial->agent;
    struct points points;
    struct mono now = clock_mono();
    uint64_t cpu_ms = news->user_ms + news->system_ms;
    int64_t passed_ms = mono_diff_ms(now, trial->looked_at);
    points_init(&points, (uint64_t)mono_diff_ms(now, trial->started_at));
    bool is_measured = trial->delegated.peak_bytes == 0;
    if (is_measured && passed_ms > 0 && cpu_ms >= trial->cpu_ms) {
        add(&points, 100.0 * (double)(cpu_ms - trial->cpu_ms) / (double)passed_ms,
            SYSTEM_METRICS "cpu_percent");
    }
    trial->looked_at = now;
    trial->cpu_ms = cpu_ms;
    trial->gpus.host_mib = news->held_bytes >> 20;
    if (is_measured) {
        add(&points, (double)news->held_bytes / MB, SYSTEM_METRICS "memory_mb");
    }
    node_usage_look(&agent->node_usage, agent->usage_ms / 2);
    add(&points, agent->node_usage.cpu_percent,
        SYSTEM_METRICS "cpu_utilization_percentage");
    add(&points, agent->node_usage.memory_bytes / MB,
        SYSTEM_METRICS "system_memory_usage_megabytes");
    add(&points, agent->node_usage.memory_percent,
        SYSTEM_METRICS "system_memory_usage_percentage");
    add_gpus(&points, trial);
    tell(trial, &points);
}

static bool is_system_metric(const char *name)
{
    return name != NULL && strncmp(name, SYSTEM_METRICS, strlen(SYSTEM_METRICS)) == 0;
}

/* Somebody wants the cheapest trial, not the best one. */
static bool is_wanted(const struct sweep_spec *spec)
{
    return is_system_metric(spec->objective.metric)
           || is_system_metric(spec->stop_metric);
}

void usage_tell_all(struct trial *trial, const struct helper_news *news)
{
    struct points points;
    bool measures = trial->agent->usage_ms > 0 && news->wall_ms >= USAGE_WALL_MS_MIN;
    if (!measures && !is_wanted(trial->sweep->spec)) {
        return;
    }
    uint64_t peak = MAX_OF(news->held_bytes, news->rss_bytes);
    uint64_t wall_ms = news->wall_ms;
    uint64_t cpu_ms = news->user_ms + news->system_ms;
    if (trial->checkpoint_dir != NULL) {
        checkpoint_add_times(trial->checkpoint_dir, trial->curve.continues, &wall_ms,
                             &cpu_ms);
    }
    points_init(&points, wall_ms);
    add(&points, (double)wall_ms / 1e3, SYSTEM_METRICS "wall_seconds");
    add(&points, (double)cpu_ms / 1e3, SYSTEM_METRICS "cpu_seconds");
    add(&points, (double)peak / MB, SYSTEM_METRICS "memory_peak_mb");
    if (trial->delegated.peak_bytes == 0) {
        add(&points, (double)news->read_bytes / MB, SYSTEM_METRICS "io_read_mb");
        add(&points, (double)news->written_bytes / MB, SYSTEM_METRICS "io_write_mb");
    }
    tell(trial, &points);
}
