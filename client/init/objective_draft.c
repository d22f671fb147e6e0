/* SPDX-License-Identifier: Apache-2.0 */
/* objective_draft.c – writes the objective, and the metric source for a metric that the
 * program does not print. */
#include "client/init/internal.h"

#include <stdio.h>

#include "base/shell_word.h"
#include "core/metric_name.h"
#include "core/reduce.h"
#include "core/spec/project_path.h"

void objective_rename(struct inferred_objective *objective, const char *metric)
{
    bool known = false;
    if (strcmp(metric, objective->metric) != 0) {
        (void)snprintf(objective->metric, sizeof objective->metric, "%s", metric);
        objective->max = metric_is_max(str_from(metric), &known);
        objective->goal_known = objective->sure = false;
        objective->others[0] = '\0';
    }
}

void objective_add_source(struct inference *init,
                          const char *kind,
                          const char *directory,
                          const char *below)
{
    struct draft *draft = &init->draft;
    size_t len = strlen(directory);
    bool needs_slash = len > 0 && below[0] != '\0' && directory[len - 1] != '/';
    const char *path =
        draft_keep(draft, "%s%s%s", directory, needs_slash ? "/" : "", below);
    vec_push(&init->metrics,
             draft_keep(draft, "{%s: %s}", kind, draft_text(draft, path)));
}

/* Returns false if the path is NULL, or winnow cannot read it. */
static bool
add_path(struct inference *init, const char *kind, const char *path, const char *below)
{
    AUTO_FREE char *inner =
        path != NULL ? project_path_inside(init->workdir, path) : NULL;
    bool is_own = inner != NULL || (path != NULL && strstr(path, "{run_id}") != NULL);
    if (!is_own || path[0] == '*' || path[0] == '~' || strchr(path, '$') != NULL
        || (path[0] == '\0' && below[0] == '\0')) {
        return false;
    }
    const char *inside =
        init->hydra_changes_directory && !text_has_head(path, "{checkpoint_dir}", '/')
            ? settings_find(&init->settings, STR_LIT("hydra.run.dir"))->assigned
            : NULL;
    objective_add_source(
        init, kind,
        inside != NULL ? draft_keep(&init->draft, "%s/%s", inside, path) : path, below);
    return true;
}

static const char *directory_of(struct inference *init, const char *logger)
{
    return facts_path(init, json_str(init->facts, logger));
}

static bool add_csv(struct inference *init)
{
    const char *path = NULL;
    for (size_t i = 0; (path = facts_file(init, "written", i)) != NULL; i++) {
        if (str_ends(str_from(path), STR_LIT(".csv"))) {
            return add_path(init, "csv", path, "");
        }
    }
    return false;
}

/* For a Trainer that the script builds itself. */
static bool add_lightning(struct inference *init)
{
    if (add_path(init, "csv", directory_of(init, "lightning_csv"), "*/*/metrics.csv")
        || add_path(init, "tensorboard", directory_of(init, "lightning_tensorboard"),
                    "*")) {
        return true;
    }
    if (str_contains(strbuf_str(&init->source), "WandbLogger(")) {
        vec_push(&init->metrics, "wandb");
        return true;
    }
    const char *root = directory_of(init, "lightning");
    return add_path(init, "tensorboard", root, "lightning_logs")
           && add_path(init, "csv", root, "lightning_logs/*/metrics.csv");
}

/* Returns a comment if the user must name the source. */
static const char *add_sources(struct inference *init)
{
    switch (init->objective.origin) {
    case ORIGIN_TENSORBOARD:
        return add_path(init, "tensorboard", directory_of(init, "tensorboard"), "")
                   ? NULL
                   : "the metric goes to TensorBoard, but the directory is unknown or "
                     "outside "
                     "the project. Add `metrics: [{tensorboard: DIRECTORY}]`.";
    case ORIGIN_CSV:
        return add_csv(init)
                   ? NULL
                   : "the metric goes to a CSV file, but its path is unknown or "
                     "outside the project. Add `metrics: [{csv: PATH}]`.";
    case ORIGIN_LIGHTNING:
        return add_lightning(init) ? NULL
                                   : "the metric goes to Lightning's logger, whose "
                                     "files were not found. Add "
                                     "`metrics: [{csv: PATH}]` or `metrics: "
                                     "[{tensorboard: DIRECTORY}]`.";
    case ORIGIN_WANDB:
        vec_push(&init->metrics, "wandb");
        return NULL;
    case ORIGIN_UNKNOWN:
        return "the source names this metric, but no statement that prints or logs it "
               "was "
               "found. If `winnow plan FILE --try` does not show it, print it as "
               "`NAME=VALUE`.";
    case ORIGIN_OUTPUT:
        if (init->objective.pattern[0] != '\0') {
            objective_add_source(init, "pattern", init->objective.pattern, "");
        }
        break;
    case ORIGIN_NR:
        break;
    }
    return NULL;
}

static void write_sources(struct inference *init)
{
    struct strbuf AUTO_STRBUF list = STRBUF_INIT(YAML_BYTES_MAX);
    struct draft *draft = &init->draft;
    const char *missing = init->metrics.len == 0 ? add_sources(init) : NULL;
    if (missing != NULL) {
        vec_push(&draft->objective_notes, draft_keep(draft, DRAFT_CHECK "%s", missing));
    }
    for (size_t i = 0; i < init->metrics.len; i++) {
        strbuf_addf(&list, "%s%s", i > 0 ? ",\n          " : "", init->metrics.ptr[i]);
    }
    if (list.len > 0) {
        draft_add_key(draft, "metrics", draft_keep(draft, "[%s]", strbuf_cstr(&list)),
                      "");
    }
}

/* A condition such as `loss < best`, `is_best` or `best is None`, whose block saves or
 * copies something. */
#define SAVES_IF_BETTER                                                                \
    "(?m)^([ \\t]+)(?:el)?if "                                                         \
    "(?=[^#\\n]*(?:[<>]|==|is None|improve|(?:is|save)_best))[^#\\n]*"                 \
    "(?i:best|(?:min|max)_\\w*(?:loss|acc)"                                            \
    "|(?:loss|acc)\\w*[_ <=>]+(?:min|max)\\b).*\\n"                                    \
    "(?:(?:\\1[ \\t].*|[ \\t\\r]*)\\n){0,20}?"                                         \
    "\\1[ \\t][^#\\n]*(?:save\\w*|deepcopy|copyfile|dump)\\("

/* A program that saves every epoch chooses one when it loads it. A key of a loaded dict
 * or an option is no such choice. */
#define LOADS_BEST_EPOCH                                                               \
    "\\bload\\w*\\(.*(?<![\\w.\"'])(?:self\\.)?(?i:best_?(?:epoch|step|iter(?:ation)?" \
    "))\\b"

static bool source_keeps_best(struct str source)
{
    return finds(SAVES_IF_BETTER, source) || finds(LOADS_BEST_EPOCH, source)
           || finds("(?:restore_best_weights|load_best_model_at_end|save_best_only)"
                    "[\"']? *[=:] *True",
                    source)
           || contains_any(
               source, "early_stopping_rounds=|.early_stopping(|load_state_dict(best");
}

/* A program that keeps its best epoch ends with worse ones by design, and the return of
 * one episode is mostly noise. */
static const char *objective_read(struct inference *init, const char *metric)
{
    const json_t *seen = observed_metric(init, metric);
    json_int_t count = json_int(seen, "count");
    bool is_per_fold = json_int(seen, "fits") == count
                       || json_int(observed_metric(init, "fold"), "count") == count;
    if (is_per_fold && count > 1 && count <= READ_WINDOW_MAX
        && !init->result->is_cut_short) {
        return draft_keep(&init->draft, "mean%d", (int)count);
    }
    /* The best of several fits would be the luckiest. */
    if (json_flag(seen, "summary") || json_int(seen, "fits") > 1
        || (json_int(seen, "count") == 1 && !init->result->is_cut_short)) {
        return "last";
    }
    if (finds("(?i)reward|return", str_from(metric))
        && !finds("(?i)av(g|erage)|mean|running|eval|test", str_from(metric))) {
        return "mean20";
    }
    /* A trial shows nothing if its last epoch was the best, or is restored in memory.
     */
    return json_flag(seen, "keeps_best") || json_flag(seen, "decides_saves")
                   || trainer_loads_best(init)
                   || source_monitors(strbuf_str(&init->source), metric)
                   || source_keeps_best(strbuf_str(&init->source))
                   || source_keeps_best(strbuf_str(&init->wrapped))
               ? "best"
               : "last";
}

/* Whether `winnow best --metric` would rank by a result. A sweep separates the series
 * and folds only of its objective. */
static bool
can_rank_by(const struct inference *init, const char *name, const json_t *metric)
{
    const json_t *first = json_array_get(init->input.reports, 0);
    const char *tried = json_text(json_object_get(first, "objective"), "metric");
    /* Tables and sentences are parsed only if they have a metric of the sweep file. */
    bool is_parsed = init->metrics.len > 0 || strcmp(tried, init->draft.metric) == 0
                     || finds("[:=]", str_from(json_text(metric, "line")));
    /* Several values beside a single result may be those of its folds. */
    bool may_be_folds =
        json_int(metric, "count") > 1
        && json_int(observed_metric(init, init->objective.metric), "count") == 1;
    return is_parsed && !may_be_folds && json_str(metric, "key") != NULL
           && !json_flag(metric, "is_unread") && json_str(metric, "series") == NULL
           && json_int(metric, "fits") <= 1
           && (metric_goal_is_certain(str_from(name))
               || metric_is_duration(str_from(name)));
}

/* Asks about a guess, and names the command that ranks by the next candidate. */
static void note_guess(struct inference *init, bool is_metric_open)
{
    struct draft *draft = &init->draft;
    const struct infer_result *result = init->result;
    AUTO_STRBUF struct strbuf note = STRBUF_INIT(YAML_BYTES_MAX);
    bool known = false;
    strbuf_adds(&note, DRAFT_CHECK);
    if (is_metric_open) {
        strbuf_addf(&note, "is '%s' the metric to optimise? ", draft->metric);
    }
    if (!result->is_goal_known) {
        strbuf_addf(&note, "is a %s '%s' better? If not, set `goal: %s`. ",
                    result->max ? "higher" : "lower", draft->metric,
                    result->max ? "min" : "max");
    }
    const char *rival = NULL;
    json_t *metric = NULL;
    json_object_foreach(result->metrics, rival, metric)
    {
        if (is_metric_open && strcmp(rival, init->objective.metric) != 0
            && can_rank_by(init, rival, metric)) {
            strbuf_addf(&note, "To rank by another: winnow best %s --metric ",
                        draft->name);
            shell_word_add(rival, " ", &note);
            strbuf_addf(&note, " --goal %s",
                        metric_is_max(str_from(rival), &known) ? "max" : "min");
            break;
        }
    }
    const char *text = draft_keep(draft, "%s", strbuf_cstr(&note));
    vec_push(&draft->objective_notes, text);
    (void)metric_is_max(str_from(init->objective.metric), &known);
    /* The run time may only be all that we could read. */
    bool is_last_resort = is_metric_open && metric_is_duration(str_from(draft->metric));
    init->plausible_guess = (known || result->is_goal_known) && !is_last_resort
                                    && !init->objective.is_contested
                                ? text
                                : NULL;
}

void objective_draft(struct inference *init)
{
    const struct inferred_objective *objective = &init->objective;
    struct draft *draft = &init->draft;
    if (objective->metric[0] == '\0') {
        vec_push(&draft->objective_notes, DRAFT_CHECK
                 "set the metric to optimise and its goal (min or max). `winnow "
                 "plan FILE --try` runs one trial and shows all metrics that it "
                 "prints.");
        return;
    }
    /* Other sources than the output have names of their own. */
    const char *series =
        init->metrics.len == 0
            ? json_str(observed_metric(init, objective->metric), "series")
            : NULL;
    draft->metric = draft_keep(draft, "%s", text_or(series, objective->metric));
    const struct infer_input *input = &init->input;
    struct infer_result *result = init->result;
    if (input->metric != NULL && strcmp(draft->metric, input->metric) != 0) {
        json_pushf(result->notes,
                   "Several printed series could be '%s'. The sweep reads '%s'; for "
                   "another, change `objective` in the file.",
                   input->metric, draft->metric);
    }
    const char *name = NULL;
    json_t *candidate = NULL;
    json_object_foreach(result->metrics, name, candidate)
    {
        json_put_str(candidate, "read", objective_read(init, name));
    }
    result->max = input->has_goal ? input->max : objective->max;
    result->is_metric_known = objective->sure;
    result->is_goal_known = input->has_goal || objective->goal_known
                            || metric_goal_is_certain(str_from(objective->metric))
                            || metric_is_duration(str_from(objective->metric));
    draft->goal = result->max ? "max" : "min";
    draft->read = text_or(input->read, objective_read(init, objective->metric));
    /* A metric of unknown origin has its own comment. */
    bool is_metric_open =
        !objective->sure
        && (objective->origin != ORIGIN_UNKNOWN || init->metrics.len > 0);
    if (!input->is_confirmed && (is_metric_open || !result->is_goal_known)) {
        note_guess(init, is_metric_open);
    }
    write_sources(init);
}
