/* SPDX-License-Identifier: Apache-2.0 */
/* convert_wandb.c – converts a W&B sweep configuration to a sweep file: its method,
 * metric, early termination and budget. See
 * https://docs.wandb.ai/models/sweeps/sweep-config-keys. */
#include "client/convert/internal.h"

#include <math.h>

#include "base/base.h"

/* W&B's limit for brackets that start at min_iter. */
#define BRACKETS_MAX 100

/* A key with the value null counts as absent. */
static const struct yaml_node *setting(const struct yaml_node *map, const char *key)
{
    const struct yaml_node *node = node_get(map, key);
    bool null = node != NULL && node->kind == YAML_SCALAR
                && yaml_scalar_kind(node) == YAML_NULL;
    return null ? NULL : node;
}

static void add_method(struct conversion *c, const struct yaml_node *root)
{
    const char *method = node_text(node_get(root, "method"), "bayes");
    c->grid = strcmp(method, "grid") == 0;
    if (c->grid || strcmp(method, "random") == 0) {
        draft_add_key(&c->draft, "search",
                      c->grid ? "{sampler: grid}" : "{sampler: random}", "");
    } else if (strcmp(method, "bayes") != 0) {
        conversion_warn(c, "method",
                        "'%s' is not supported; the `auto` sampler is used instead",
                        method);
    }
}

/* ---- early termination ---- */

struct rungs {
    double min, eta;
    double max; /* 0: none */
};

/* 0 if the key is absent. */
static double
stop_number(struct conversion *c, const struct yaml_node *stop, const char *key)
{
    const struct yaml_node *node = setting(stop, key);
    return node != NULL ? conversion_number(c, "early_terminate", key, node) : 0;
}

/* With max_iter, W&B's brackets are max_iter / eta, max_iter / eta², …, rounded down.
 */
static void count_from_end(struct conversion *c, double brackets, struct rungs *rungs)
{
    double bands[BRACKETS_MAX];
    double band = rungs->max / rungs->eta;
    size_t len = 0;
    while (len < BRACKETS_MAX && (double)len < brackets && band >= 1) {
        bands[len++] = floor(band);
        band /= rungs->eta;
    }
    if (len == 0) {
        conversion_refuse(c, "early_terminate", "max_iter, s and eta leave no bracket");
        return;
    }
    rungs->min = bands[len - 1];
    double rung = rungs->min;
    bool same = true;
    while (len > 0) {
        same = bands[--len] == rung && same;
        rung *= nearbyint(rungs->eta);
    }
    rungs->max = fmin(rungs->max, rung); /* no rung beyond the last bracket */
    if (!same) {
        conversion_warn(
            c, "early_terminate",
            "the rungs are multiples of %g, and so differ from W&B's brackets",
            rungs->min);
    }
}

/* W&B's brackets are the rungs of asha, in reports of the metric. */
static void add_stop(struct conversion *c, const struct yaml_node *stop)
{
    struct rungs rungs = { .min = stop_number(c, stop, "min_iter"),
                           .eta = stop_number(c, stop, "eta"),
                           .max = stop_number(c, stop, "max_iter") };
    double brackets = stop_number(c, stop, "s");
    rungs.eta = rungs.eta > 1 ? rungs.eta : 3;
    if (strcmp(node_text(node_get(stop, "type"), "hyperband"), "hyperband") != 0
        || (rungs.min <= 0 && (rungs.max <= 0 || brackets <= 0))) {
        conversion_warn(c, "early_terminate",
                        "only hyperband with min_iter, or with max_iter and s, is "
                        "supported; the `auto` pruner is used instead");
        draft_add_key(&c->draft, "stop", "{pruner: auto}", "");
        return;
    }
    conversion_warn_unknown(c, "early_terminate.", stop,
                            "type min_iter max_iter s eta");
    if (rungs.max > 0 && brackets > 0) {
        count_from_end(c, brackets, &rungs);
    }
    double eta = fmax(2, nearbyint(rungs.eta));
    if (eta != rungs.eta) {
        conversion_warn(c, "early_terminate.eta", "rounded to %g", eta);
    }
    const char *max =
        rungs.max > rungs.min
            ? draft_keep(&c->draft, ", max: %s", range_number(c, rungs.max, true))
            : "";
    draft_add_key(&c->draft, "stop",
                  draft_keep(&c->draft,
                             "{pruner: asha, unit: reports, min: %s, eta: %s%s}",
                             range_number(c, fmax(1, rungs.min), true),
                             range_number(c, eta, true), max),
                  "");
}

/* ---- budget and objective ---- */

static void add_budget(struct conversion *c, const struct yaml_node *root)
{
    const struct yaml_node *cap = setting(root, "run_cap");
    const struct yaml_node *target = setting(node_get(root, "metric"), "target");
    bool open = cap == NULL && !c->grid;
    struct strbuf AUTO_STRBUF budget = STRBUF_INIT(1000);
    if (cap != NULL || open) {
        double trials = open ? 100 : conversion_number(c, "run_cap", "it", cap);
        strbuf_addf(&budget, ", trials: %s", range_number(c, trials, true));
    }
    if (target != NULL) {
        strbuf_addf(
            &budget, ", target: %s",
            range_number(c, conversion_number(c, "metric", "target", target), false));
    }
    conversion_add_section(c, "budget", &budget,
                           open ? "added; the W&B configuration has no run_cap" : "");
}

/* define_metric("loss", summary="min") makes W&B compute `loss.min`. */
static void convert_summary(struct conversion *c, struct converted_objective *objective)
{
    const char *name = text_or(objective->metric, "");
    const char *dot = strrchr(name, '.');
    if (dot == NULL || dot == name) {
        return;
    }
    if (str_list_has(STR_LIT("min max best last"), ' ', dot + 1)) {
        objective->metric = draft_keep(&c->draft, "%.*s", (int)(dot - name), name);
        objective->read = dot + 1;
        conversion_warn(
            c, "metric.name",
            DRAFT_CHECK
            "'%s' is taken for a summary from define_metric; if "
            "the program logs this name itself, restore it and remove `read`",
            name);
    } else if (str_list_has(STR_LIT("mean first"), ' ', dot + 1)) {
        conversion_warn(c, "metric.name",
                        DRAFT_CHECK
                        "winnow does not compute this summary of "
                        "define_metric, so the program must log '%s' itself",
                        name);
    }
}

static void add_metric(struct conversion *c, const struct yaml_node *metric)
{
    const char *name = node_text(setting(metric, "name"), node_text(metric, NULL));
    const char *goal = node_text(setting(metric, "goal"), "minimize");
    bool max = str_is_one_of(str_from(goal),
                             (const char *const[]){ "maximize", "maximise", "max" }, 3);
    if (!max && !str_starts(str_from(goal), STR_LIT("min"))) {
        conversion_refuse(c, "metric.goal",
                          "it must be minimize or maximize, not '%.40s'", goal);
    }
    conversion_add_objective(c, name, max ? "max" : "min");
    convert_summary(c, &c->objectives.ptr[c->objectives.len - 1]);
    conversion_warn_unknown(c, "metric.", metric, "name goal target");
}

/* Appends the program's source, and returns its facts. */
static json_t *read_program(const struct conversion *c,
                            const struct yaml_node *root,
                            struct strbuf *source)
{
    char *AUTO_FREE script = mem_strdup(node_text(node_get(root, "program"), ""));
    char *const words[] = { script, NULL };
    struct program program = { .words = c->request->command != NULL
                                            ? c->request->command
                                            : words };
    program.len = program_len(program.words);
    return program_source(&program, "", source);
}

/* Grid and random sweeps need no metric in W&B. */
static void find_metric(struct conversion *c, struct str source, const json_t *facts)
{
    struct inferred_objective found = source_objective(source, facts);
    if (found.metric[0] != '\0') {
        vec_reset(&c->objectives);
        conversion_add_objective(c, found.metric, found.max ? "max" : "min");
        conversion_warn(c, "metric",
                        DRAFT_CHECK "missing; '%s' was found in the program. Choose "
                                    "another with --metric",
                        found.metric);
    }
}

static void add_metrics(struct conversion *c, const struct yaml_node *root)
{
    const struct yaml_node *one = setting(root, "metric");
    const struct yaml_node *list = one != NULL ? one : setting(root, "metrics");
    if (list != NULL && list->kind != YAML_SEQ) {
        add_metric(c, list);
    }
    for (size_t i = 0; list != NULL && list->kind == YAML_SEQ && i < list->len; i++) {
        add_metric(c, list->items[i]);
    }
}

void convert_wandb(struct conversion *c, const struct yaml_node *root)
{
    draft_set_name(&c->draft, node_text(setting(root, "name"),
                                        node_text(setting(root, "program"), "sweep")));
    add_method(c, root);
    struct wandb_entry config = wandb_add_space(c, node_get(root, "parameters"));
    if (c->refused) {
        return;
    }
    wandb_add_command(c, root, &config);
    add_metrics(c, root);
    struct strbuf AUTO_STRBUF source = STRBUF_INIT(SOURCE_BYTES_MAX);
    struct strbuf AUTO_STRBUF run = STRBUF_INIT(YAML_BYTES_MAX);
    AUTO_JSON json_t *facts = read_program(c, root, &source);
    if (conversion_lacks_metric(c)) {
        find_metric(c, strbuf_str(&source), facts);
    }
    if (setting(root, "early_terminate") != NULL) {
        add_stop(c, node_get(root, "early_terminate"));
    }
    add_budget(c, root);
    conversion_add_run(c, &run, strbuf_str(&source));
    conversion_warn_unknown(
        c, "", root,
        "program method metric metrics parameters command run_cap name "
        "early_terminate kind apiVersion controller");
}
