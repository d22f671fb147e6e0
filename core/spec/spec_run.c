/* SPDX-License-Identifier: Apache-2.0 */
/* spec_run.c – reads and prints the keys of `budget` and `run` that have no plain type
 * in spec_keys.def. */
#include "core/gpu_share.h"
#include "core/metric_name.h"
#include "core/spec/results.h"
#include "core/spec/spec_sections.h"

#include <inttypes.h>
#include <math.h>

/* The item, or nothing when it is the word that says what holds without it. */
static struct spec_item unless(struct spec_item item, const char *word)
{
    return spec_at(item, spec_is(item, word) ? NULL : item.node);
}

/* ---- budget ---- */

/* "10%", or a number from 0 to 1. */
void spec_read_failure_share(struct spec_item item, struct sweep_spec *spec)
{
    char found[SPEC_DESCRIBE_SIZE];
    double share = -1.0;
    spec->budget.failures_share = 0.5;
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
        spec->budget.failures_share = share;
        return;
    }
    spec_fail(item,
              "'budget.failures.max' must be a percentage such as 10%%, or a number "
              "from 0 to 1, not %s",
              spec_describe(item.node, found));
}

void spec_print_failure_share(const struct sweep_spec *spec, struct strbuf *out)
{
    double share = spec->budget.failures_share;
    double percent = nearbyint(share * 1e8) / 1e6;
    if (percent / 100.0 == share) {
        spec_print_number(percent, out);
        strbuf_addc(out, '%');
    } else {
        spec_print_number(share, out);
    }
}

/* "0.1%" of the result, or a number in the metric's own unit. Without `patience` the
 * gain has so many trials to come. */
#define PATIENCE_PRESET 50u

void spec_read_gain(struct spec_item item, struct sweep_spec *spec)
{
    struct patience *patience = &spec->budget.patience;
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

void spec_print_gain(const struct sweep_spec *spec, struct strbuf *out)
{
    const struct patience *patience = &spec->budget.patience;
    if (patience->gain > 0.0) {
        spec_print_number(patience->gain, out);
        strbuf_adds(out, patience->relative ? "%" : "");
    }
}

void spec_read_count(struct spec_item item, struct sweep_spec *spec)
{
    static const char *const counts[] = { "results", "all" };
    spec->budget.count_failed = spec_word(item, counts, ARRAY_LEN(counts), 0) == 1;
}

void spec_print_count(const struct sweep_spec *spec, struct strbuf *out)
{
    strbuf_adds(out, spec->budget.count_failed ? "all" : "");
}

void spec_read_target(struct spec_item item, struct sweep_spec *spec)
{
    spec->budget.has_target = spec_f64(item, &spec->budget.target);
}

void spec_print_target(const struct sweep_spec *spec, struct strbuf *out)
{
    if (spec->budget.has_target) {
        spec_print_number(spec->budget.target, out);
    }
}

/* Rejects settings that need a single objective: a target for the first one would
 * ignore the others. */
void spec_check_budget(struct spec_item item, struct sweep_spec *spec)
{
    struct spec_item target = spec_get(item, "target");
    struct spec_item gain = spec_get(item, "gain");
    if (spec->more_len > 0 && target.node != NULL) {
        spec_fail(target, "'budget.target' needs a single objective; remove it, or "
                          "turn the other objectives into 'constraints'");
    }
    if (spec->more_len > 0 && gain.node != NULL && !spec->budget.patience.relative) {
        spec_fail(
            gain,
            "with several objectives 'budget.gain' must be a percentage, such as 1%%");
    }
}

/* ---- run ---- */

void spec_read_gpus(struct spec_item item, struct sweep_spec *spec)
{
    struct resources *resources = &spec->run.resources;
    char found[SPEC_DESCRIBE_SIZE];
    double gpus = 0;
    spec->run.names_gpus = item.node != NULL;
    if (spec_is(item, "auto")) {
        resources->gpus = 1;
        resources->gpu_share = GPU_SHARE_AUTO;
        return;
    }
    if (item.node == NULL || yaml_as_f64(item.node, &gpus) != ERR_OK
        || !(gpus > floor(gpus))) {
        spec_u32(item, 0, GPUS_PER_AGENT_MAX, &resources->gpus);
        return;
    }
    /* Rounded down, so that six trials with 0.16666 fit; but not for a binary error. */
    double parts = floor(gpus * GPU_PARTS + 1e-6);
    if (parts < 1 || parts >= GPU_PARTS) {
        spec_fail(item,
                  "'run.resources.gpus' must be 'auto', an integer, or a fraction from "
                  "0.0001 to 0.9999, not %s",
                  spec_describe(item.node, found));
        return;
    }
    resources->gpus = 1;
    resources->gpu_share = (uint32_t)parts;
}

static bool is_changed_by_neighbors(const char *metric)
{
    struct str name = str_from(text_or(metric, ""));
    return metric_is_duration(name) || metric_is_speed(name)
           || str_starts(name, STR_LIT(SYSTEM_METRICS));
}

void spec_finish_gpus(struct sweep_spec *spec)
{
    struct run_options *run = &spec->run;
    if (run->resources.gpu_share != GPU_SHARE_AUTO) {
        return;
    }
    bool is_timed = is_changed_by_neighbors(spec->stop_metric);
    for (size_t i = 0; i < results_len(spec); i++) {
        is_timed |= is_changed_by_neighbors(results_at(spec, i)->metric);
    }
    if (run->resources.nodes > 1) {
        run->unshared_by = "trials span several nodes";
    } else if (run->time_limit_ms > 0) {
        run->unshared_by = "sharing would use up run.time_limit";
    } else if (is_timed) {
        run->unshared_by =
            "sharing would change a result that measures time or resources";
    }
    run->resources.gpu_share = run->unshared_by != nullptr ? 0 : GPU_SHARE_AUTO;
}

void spec_print_gpus(const struct sweep_spec *spec, struct strbuf *out)
{
    const struct resources *resources = &spec->run.resources;
    if (resources->gpu_share == GPU_SHARE_AUTO || spec->run.unshared_by != nullptr) {
        strbuf_adds(out, "auto");
        return;
    }
    strbuf_addf(out, "%g",
                (double)gpu_amount(resources->gpus, resources->gpu_share) / GPU_PARTS);
}

void spec_read_cpus(struct spec_item item, struct sweep_spec *spec)
{
    struct resources *resources = &spec->run.resources;
    resources->cpus = 1;
    resources->cpus_share =
        !spec_u32(unless(item, "share"), 0, SLOTS_PER_AGENT_MAX, &resources->cpus);
}

void spec_print_cpus(const struct sweep_spec *spec, struct strbuf *out)
{
    if (spec->run.resources.cpus_share) {
        strbuf_adds(out, "share");
    } else {
        strbuf_addf(out, "%" PRIu32, spec->run.resources.cpus);
    }
}

/* A duration, also 0. */
void spec_read_backoff(struct spec_item item, struct sweep_spec *spec)
{
    const struct yaml_node *node = item.node;
    char found[SPEC_DESCRIBE_SIZE];
    spec->run.retry.backoff_ms = 1000;
    if (node != NULL
        && (node->kind != YAML_SCALAR
            || num_parse_duration_ms(str_from_n(node->text, node->text_len),
                                     &spec->run.retry.backoff_ms)
                   != ERR_OK)) {
        spec_fail(item,
                  "'run.retry.backoff' must be a duration with a unit, such as 500ms, "
                  "5s or 0s, not %s",
                  spec_describe(node, found));
    }
}

void spec_print_backoff(const struct sweep_spec *spec, struct strbuf *out)
{
    char text[NUM_TEXT_SIZE];
    strbuf_add(out, text, num_format_duration_ms(spec->run.retry.backoff_ms, text));
}

void spec_read_preload(struct spec_item item, struct sweep_spec *spec)
{
    spec_bool(item, &spec->run.preload);
}

void spec_print_preload(const struct sweep_spec *spec, struct strbuf *out)
{
    strbuf_adds(out, spec->run.preload ? "true" : "");
}

void spec_read_weight(struct spec_item item, struct sweep_spec *spec)
{
    char found[SPEC_DESCRIBE_SIZE];
    double given = 0.0;
    spec->run.weight = 1.0;
    if (spec_f64(item, &given)) {
        spec->run.weight = given;
        if (given < RUN_WEIGHT_MIN || given > RUN_WEIGHT_MAX) {
            spec_fail(item, "'run.weight' must be a number from %g to %g, not %s",
                      RUN_WEIGHT_MIN, RUN_WEIGHT_MAX, spec_describe(item.node, found));
        }
    }
}

void spec_print_weight(const struct sweep_spec *spec, struct strbuf *out)
{
    spec_print_number(spec->run.weight, out);
}

void spec_read_priority(struct spec_item item, struct sweep_spec *spec)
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
    spec->run.priority = (int32_t)given;
}

void spec_print_priority(const struct sweep_spec *spec, struct strbuf *out)
{
    strbuf_addf(out, "%" PRId32, spec->run.priority);
}

void spec_read_parallel(struct spec_item item, struct sweep_spec *spec)
{
    spec->run.parallel_auto = spec_is(item, "auto");
    spec_u32(unless(unless(item, "auto"), "all"), 1, TRIALS_MAX, &spec->run.parallel);
}

void spec_print_parallel(const struct sweep_spec *spec, struct strbuf *out)
{
    if (spec->run.parallel_auto) {
        strbuf_adds(out, "auto");
    } else if (spec->run.parallel == 0) {
        strbuf_adds(out, "all");
    } else {
        strbuf_addf(out, "%" PRIu32, spec->run.parallel);
    }
}
