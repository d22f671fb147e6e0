/* SPDX-License-Identifier: Apache-2.0 */
/* spec_run.c – parses `budget` and `run`, with their defaults. */
#include "core/spec/spec_sections.h"

#include "base/mem.h"
#include "base/num.h"
#include "core/spec/gpu_share.h"

#include <math.h>

/* The item, or nothing when it is the word that says what holds without it. */
static struct spec_item unless(struct spec_item item, const char *word)
{
    return spec_at(item, spec_is(item, word) ? NULL : item.node);
}

/* ---- budget ---- */

/* "10%", or a number from 0 to 1. */
static void read_share(struct spec_item item, double *share_out)
{
    char found[SPEC_DESCRIBE_SIZE];
    double share = -1.0;
    if (item.node == NULL) {
        return;
    }
    struct str text = str_from_n(item.node->text, item.node->text_len);
    if (item.node->kind == YAML_SCALAR && str_ends(text, STR_LIT("%"))) {
        if (num_parse_f64(str_trim(str_sub(text, 0, text.len - 1)), &share) == ERR_OK) {
            share /= 100.0;
        }
    } else if (yaml_as_f64(item.node, &share) != ERR_OK) {
        share = -1.0;
    }
    if (share >= 0.0 && share <= 1.0) {
        *share_out = share;
        return;
    }
    spec_fail(item,
              "'budget.failures.max' must be a percentage such as 10%%, or a number "
              "from 0 to 1, not %s",
              spec_describe(item.node, found));
}

/* "0.1%" of the result, or a number in the metric's own unit. Without `patience` the
 * gain has so many trials to come. */
#define PATIENCE_PRESET 50u

static void read_gain(struct spec_item item, struct patience *patience)
{
    char found[SPEC_DESCRIBE_SIZE];
    double gain = -1.0;
    if (item.node == NULL) {
        return;
    }
    struct str text = str_from_n(item.node->text, item.node->text_len);
    patience->relative = item.node->kind == YAML_SCALAR && str_ends(text, STR_LIT("%"));
    if (patience->relative) {
        struct str number = str_trim(str_sub(text, 0, text.len - 1));
        gain = num_parse_f64(number, &gain) == ERR_OK ? gain : -1.0;
    } else if (yaml_as_f64(item.node, &gain) != ERR_OK) {
        gain = -1.0;
    }
    if (!(gain > 0.0) || !isfinite(gain)) {
        spec_fail(item,
                  "'budget.gain' must be a percentage such as 0.1%% or a number above "
                  "0, not %s",
                  spec_describe(item.node, found));
        return;
    }
    patience->gain = gain;
    patience->trials = patience->trials != 0 ? patience->trials : PATIENCE_PRESET;
}

static void read_failures(struct spec_item item, struct budget *budget)
{
    struct spec_map map = spec_map(item);
    read_share(spec_key(&map, "max"), &budget->failures_share);
    spec_u32(spec_key(&map, "first"), 0, TRIALS_MAX, &budget->failures_first);
    spec_map_end(&map);
}

void spec_read_budget(struct spec_item item, struct budget *budget)
{
    struct spec_map map = spec_map(item);
    static const char *const counts[] = { "results", "all" };
    *budget = (struct budget){ .failures_share = 0.5, .failures_first = 3 };
    spec_u32(spec_key(&map, "trials"), 1, TRIALS_MAX, &budget->trials);
    budget->count_failed =
        spec_word(spec_key(&map, "count"), counts, ARRAY_LEN(counts), 0) == 1;
    spec_duration(spec_key(&map, "time"), &budget->time_ms);
    budget->has_target = spec_f64(spec_key(&map, "target"), &budget->target);
    spec_u32(spec_key(&map, "patience"), 1, TRIALS_MAX, &budget->patience.trials);
    read_gain(spec_key(&map, "gain"), &budget->patience);
    read_failures(spec_key(&map, "failures"), budget);
    spec_map_end(&map);
}

/* ---- run ---- */

static void read_gpus(struct spec_item item, struct resources *resources)
{
    char found[SPEC_DESCRIBE_SIZE];
    double gpus = 0;
    if (item.node == NULL || yaml_as_f64(item.node, &gpus) != ERR_OK
        || !(gpus > floor(gpus))) {
        spec_u32(item, 0, GPUS_PER_AGENT_MAX, &resources->gpus);
        return;
    }
    /* Rounded down, so that six trials with 0.16666 fit; but not for a binary error. */
    double parts = floor(gpus * GPU_PARTS + 1e-6);
    if (parts < 1 || parts >= GPU_PARTS) {
        spec_fail(item,
                  "'run.resources.gpus' must be an integer, or a fraction from 0.0001 "
                  "to 0.9999, not %s",
                  spec_describe(item.node, found));
        return;
    }
    resources->gpus = 1;
    resources->gpu_share = (uint32_t)parts;
}

static void read_resources(struct spec_item item, struct resources *resources)
{
    struct spec_map map = spec_map(item);
    resources->cpus_share = !spec_u32(unless(spec_key(&map, "cpus"), "share"), 0,
                                      SLOTS_PER_AGENT_MAX, &resources->cpus);
    read_gpus(spec_key(&map, "gpus"), resources);
    spec_size(spec_key(&map, "memory"), &resources->memory_bytes);
    spec_u32(spec_key(&map, "nodes"), 1, NODES_PER_AGENT_MAX, &resources->nodes);
    spec_map_end(&map);
}

/* A duration, also 0. */
static void read_backoff(struct spec_item item, int64_t *ms_out)
{
    const struct yaml_node *node = item.node;
    char found[SPEC_DESCRIBE_SIZE];
    if (node != NULL
        && (node->kind != YAML_SCALAR
            || num_parse_duration_ms(str_from_n(node->text, node->text_len), ms_out)
                   != ERR_OK)) {
        spec_fail(item,
                  "'run.retry.backoff' must be a duration with a unit, such as 500ms, "
                  "5s or 0s, not %s",
                  spec_describe(node, found));
    }
}

static void read_retry(struct spec_item item, struct retry_limits *retry)
{
    static const char *const keys[] = { "failed", "lost", "preempted", "oom",
                                        "timeout" };
    uint32_t *const limits[] = { &retry->failed, &retry->lost, &retry->preempted,
                                 &retry->oom, &retry->timeout };
    struct spec_item items[ARRAY_LEN(keys)]; /* told after `backoff` */
    struct spec_map map = spec_map(item);
    for (size_t i = 0; i < ARRAY_LEN(keys); i++) {
        items[i] = spec_key(&map, keys[i]);
    }
    read_backoff(spec_key(&map, "backoff"), &retry->backoff_ms);
    for (size_t i = 0; i < ARRAY_LEN(keys); i++) {
        spec_u32(items[i], 0, ATTEMPTS_MAX, limits[i]);
    }
    spec_map_end(&map);
}

static void read_checkpoint_path(struct spec_item item, struct run_options *run)
{
    const char *path = NULL;
    if (!spec_text(item, &path)) {
        return;
    }
    if (path[0] == '\0' || item.node->text_len > PATH_BYTES_MAX) {
        spec_fail(item, "'run.checkpoint.path' must have 1 to %d bytes",
                  PATH_BYTES_MAX);
        return;
    }
    if (spec_path_climbs(path)) { /* a relative one stays where the file is */
        spec_fail(item, "'run.checkpoint.path' must be absolute or inside the sweep "
                        "file's directory, without '..'");
        return;
    }
    run->checkpoint = CHECKPOINT_PATH;
    run->checkpoint_path = mem_strdup(path);
}

static void read_checkpoint(struct spec_item item, struct run_options *run)
{
    char found[SPEC_DESCRIBE_SIZE];
    if (item.node == NULL) {
        return;
    }
    if (spec_is(item, "local")) {
        run->checkpoint = CHECKPOINT_LOCAL;
        return;
    }
    if (item.node->kind != YAML_MAP || item.node->len == 0) {
        spec_fail(item, "'run.checkpoint' must be none, local or {path: DIR}, not %s",
                  spec_describe(item.node, found));
        return;
    }
    struct spec_map map = spec_map(item);
    read_checkpoint_path(spec_key(&map, "path"), run);
    spec_map_end(&map);
}

static void read_weight(struct spec_item item, double *weight)
{
    char found[SPEC_DESCRIBE_SIZE];
    double given = 0.0;
    if (spec_f64(item, &given)) {
        *weight = given;
        if (given < RUN_WEIGHT_MIN || given > RUN_WEIGHT_MAX) {
            spec_fail(item, "'run.weight' must be a number from %g to %g, not %s",
                      RUN_WEIGHT_MIN, RUN_WEIGHT_MAX, spec_describe(item.node, found));
        }
    }
}

static void read_priority(struct spec_item item, int32_t *priority)
{
    char found[SPEC_DESCRIBE_SIZE];
    double given = 0.0;
    if (!spec_f64(item, &given)) {
        return;
    }
    if (fabs(given) > RUN_PRIORITY_MAX || given != floor(given)) {
        spec_fail(item, "'run.priority' must be an integer from -%d to %d, not %s",
                  RUN_PRIORITY_MAX, RUN_PRIORITY_MAX, spec_describe(item.node, found));
        return;
    }
    *priority = (int32_t)given;
}

void spec_read_run(struct spec_item item, struct run_options *run)
{
    struct spec_map map = spec_map(item);
    *run = (struct run_options){
        .weight = 1.0,
        .resources = { .cpus = 1, .cpus_share = true, .nodes = 1 },
        .grace_ms = 10000,
        .retry = { .lost = 10, .preempted = 10, .backoff_ms = 1000 }
    };
    struct spec_item parallel = spec_key(&map, "parallel");
    run->parallel_auto = spec_is(parallel, "auto");
    spec_u32(unless(unless(parallel, "auto"), "all"), 1, TRIALS_MAX, &run->parallel);
    read_weight(spec_key(&map, "weight"), &run->weight);
    read_priority(spec_key(&map, "priority"), &run->priority);
    struct spec_item resources = spec_key(&map, "resources"); /* told after others */
    spec_duration(unless(spec_key(&map, "time_limit"), "none"), &run->time_limit_ms);
    spec_duration(spec_key(&map, "grace"), &run->grace_ms);
    struct spec_item retry = spec_key(&map, "retry");
    read_checkpoint(unless(spec_key(&map, "checkpoint"), "none"), run);
    read_resources(resources, &run->resources);
    read_retry(retry, &run->retry);
    spec_map_end(&map);
}
